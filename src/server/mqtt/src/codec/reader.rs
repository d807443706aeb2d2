//! The fields of a packet, each checked against the bytes that are left.

use super::{Error, Properties, Version, property};

/// Reads a variable byte integer, and returns it with its length; `None` if it is incomplete.
#[inline]
pub(super) fn variable(bytes: &[u8]) -> Result<Option<(u32, usize)>, Error> {
    let mut number = 0;
    for (index, byte) in bytes.iter().take(4).enumerate() {
        number |= u32::from(byte & 0x7f) << (7 * index);
        if byte & 0x80 == 0 {
            return Ok(Some((number, index + 1)));
        }
    }
    if bytes.len() < 4 { Ok(None) } else { Err(Error::Malformed("a length has more than four bytes")) }
}

const TOO_SHORT: Error = Error::Malformed("a field ends after the packet");

/// The unread bytes of a packet.
pub(super) struct Reader<'a>(pub(super) &'a [u8]);

impl<'a> Reader<'a> {
    #[inline]
    fn array<const N: usize>(&mut self) -> Result<[u8; N], Error> {
        let (first, rest) = self.0.split_first_chunk().ok_or(TOO_SHORT)?;
        self.0 = rest;
        Ok(*first)
    }

    #[inline]
    fn take(&mut self, length: usize) -> Result<&'a [u8], Error> {
        self.0.split_off(..length).ok_or(TOO_SHORT)
    }

    pub(super) fn byte(&mut self) -> Result<u8, Error> {
        self.array().map(u8::from_be_bytes)
    }

    #[inline]
    pub(super) fn short(&mut self) -> Result<u16, Error> {
        self.array().map(u16::from_be_bytes)
    }

    fn long(&mut self) -> Result<u32, Error> {
        self.array().map(u32::from_be_bytes)
    }

    fn flag(&mut self) -> Result<bool, Error> {
        let byte = self.byte()?;
        if byte > 1 { Err(Error::Protocol("a property is neither 0 nor 1")) } else { Ok(byte == 1) }
    }

    fn variable(&mut self) -> Result<u32, Error> {
        let (number, length) = variable(self.0)?.ok_or(TOO_SHORT)?;
        self.take(length).map(|_| number)
    }

    #[inline]
    pub(super) fn packet_id(&mut self) -> Result<u16, Error> {
        let id = self.short()?;
        if id == 0 { Err(Error::Protocol("packet identifier cannot be 0")) } else { Ok(id) }
    }

    #[inline]
    pub(super) fn binary(&mut self) -> Result<&'a [u8], Error> {
        let length = self.short()?;
        self.take(length.into())
    }

    #[inline]
    pub(super) fn text(&mut self) -> Result<&'a str, Error> {
        as_text(self.binary()?).ok_or(Error::Malformed("a text is not UTF-8, or contains NUL"))
    }

    /// Reads the properties of MQTT 5; `None` if there are none. User properties are allowed everywhere.
    #[inline]
    pub(super) fn properties(
        &mut self,
        version: Version,
        allowed: &[u8],
    ) -> Result<Option<Box<Properties<'a>>>, Error> {
        let length = if version == Version::V5 { self.variable()? } else { 0 };
        if length == 0 {
            return Ok(None);
        }
        Reader(self.take(length as usize)?).all_properties(allowed).map(Some)
    }

    fn all_properties(mut self, allowed: &[u8]) -> Result<Box<Properties<'a>>, Error> {
        let mut found = Box::<Properties<'a>>::default();
        let mut seen = 0_u64;
        while !self.0.is_empty() {
            let name = self.byte()?;
            if name == property::USER {
                found.user.push((self.text()?, self.text()?));
                continue;
            }
            if !allowed.contains(&name) {
                return Err(Error::Malformed("a property does not belong to this packet"));
            }
            if seen & (1 << name) != 0 {
                return Err(Error::Protocol("a property is repeated"));
            }
            seen |= 1 << name;
            match name {
                property::PAYLOAD_FORMAT => found.is_text = self.flag()?,
                property::MESSAGE_EXPIRY => found.message_expiry = Some(self.long()?),
                property::CONTENT_TYPE => found.content_type = Some(self.text()?),
                property::RESPONSE_TOPIC => found.response_topic = Some(self.text()?),
                property::CORRELATION => found.correlation = Some(self.binary()?),
                property::SUBSCRIPTION_ID => found.subscription_id = positive(self.variable()?)?,
                property::SESSION_EXPIRY => found.session_expiry = Some(self.long()?),
                property::WILL_DELAY => found.will_delay = self.long()?,
                property::RECEIVE_MAX => found.receive_max = Some(positive(self.short()?)?),
                property::TOPIC_ALIAS_MAX => found.topic_alias_max = self.short()?,
                property::TOPIC_ALIAS => found.topic_alias = Some(self.short()?),
                property::PACKET_BYTES_MAX => found.packet_bytes_max = Some(positive(self.long()?)?),
                property::AUTHENTICATION_METHOD => found.has_authentication_method = self.text().map(|_| true)?,
                property::AUTHENTICATION_DATA => self.binary().map(|_| ())?,
                property::REQUEST_PROBLEM | property::REQUEST_RESPONSE => self.flag().map(|_| ())?,
                _ => self.text().map(|_| ())?,
            }
        }
        Ok(found)
    }
}

/// Bytes as a text of MQTT, which is UTF-8 without NUL.
#[inline]
pub(crate) fn as_text(bytes: &[u8]) -> Option<&str> {
    std::str::from_utf8(bytes).ok().filter(|_| !bytes.contains(&0))
}

fn positive<T: Copy + Into<u32>>(number: T) -> Result<T, Error> {
    if number.into() == 0 { Err(Error::Protocol("a property cannot be 0")) } else { Ok(number) }
}
