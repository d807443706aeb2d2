//! Varints, lists and checksums: the parts of the wire format and of this crate's files.

use bytes::Bytes;

use crate::error::WireError;
use crate::ids::LogPoint;

pub(crate) type Decoded<T> = Result<T, WireError>;

/// No real term or index reaches this, so sums of decoded ones cannot overflow.
pub(crate) const COUNTER_MAX: u64 = 1 << 62;

/// Appends numbers as LEB128 varints.
pub(crate) fn put(out: &mut Vec<u8>, numbers: &[u64]) {
    for &number in numbers {
        let mut rest = number;
        while rest >= 0x80 {
            out.push(rest as u8 | 0x80);
            rest >>= 7;
        }
        out.push(rest as u8);
    }
}

pub(crate) fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put(out, &[bytes.len() as u64]);
    out.extend_from_slice(bytes);
}

/// Returns the bytes followed by their crc32c, little-endian.
pub(crate) fn with_checksum(mut bytes: Vec<u8>) -> Vec<u8> {
    let checksum = crc32c::crc32c(&bytes);
    bytes.extend_from_slice(&checksum.to_le_bytes());
    bytes
}

/// Reverses [`with_checksum`].
pub(crate) fn checked(bytes: &[u8]) -> Decoded<&[u8]> {
    let (content, checksum) = bytes.split_last_chunk().ok_or(WireError::Truncated)?;
    if crc32c::crc32c(content) == u32::from_le_bytes(*checksum) { Ok(content) } else { Err(WireError::Checksum) }
}

/// Reads fields from the front of a buffer.
pub(crate) struct Reader<'a> {
    whole: &'a Bytes,
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(crate) fn new(whole: &'a Bytes) -> Self {
        Self { whole, rest: whole }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// Returns the bytes that were not read, without a copy.
    pub(crate) fn into_rest(self) -> Bytes {
        self.whole.slice(self.whole.len() - self.rest.len()..)
    }

    pub(crate) fn skip(&mut self, count: usize) {
        self.rest = self.rest.get(count..).unwrap_or_default();
    }

    pub(crate) fn number(&mut self) -> Decoded<u64> {
        let mut number = 0;
        let mut shift = 0;
        loop {
            let [byte, rest @ ..] = self.rest else { return Err(WireError::Truncated) };
            self.rest = rest;
            if shift == 63 && *byte > 1 {
                return Err(WireError::Invalid("number"));
            }
            number |= u64::from(*byte & 0x7f) << shift;
            if *byte < 0x80 {
                return Ok(number);
            }
            shift += 7;
        }
    }

    /// Reads a term or an index.
    pub(crate) fn counter(&mut self) -> Decoded<u64> {
        let number = self.number()?;
        if number < COUNTER_MAX { Ok(number) } else { Err(WireError::Invalid("term or index")) }
    }

    pub(crate) fn flag(&mut self) -> Decoded<bool> {
        match self.number()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(WireError::Invalid("flag")),
        }
    }

    pub(crate) fn point(&mut self) -> Decoded<LogPoint> {
        Ok(LogPoint { term: self.counter()?, index: self.counter()? })
    }

    /// Reads a length and as many bytes, without a copy.
    pub(crate) fn bytes(&mut self) -> Decoded<Bytes> {
        let length = usize::try_from(self.number()?).map_err(|_| WireError::Truncated)?;
        let (bytes, rest) = self.rest.split_at_checked(length).ok_or(WireError::Truncated)?;
        self.rest = rest;
        Ok(self.whole.slice_ref(bytes))
    }

    /// Reads a count and as many elements. The count alone reserves no memory.
    pub(crate) fn list<T>(
        &mut self,
        count_max: usize,
        mut one: impl FnMut(&mut Self) -> Decoded<T>,
    ) -> Decoded<Vec<T>> {
        let count = self.number()?;
        if count > count_max as u64 {
            return Err(WireError::Invalid("count"));
        }
        // Lists of members stay in memory for each stream, so short ones get no spare room.
        let mut list = Vec::with_capacity(count.min(8) as usize);
        for _ in 0..count {
            list.push(one(self)?);
        }
        Ok(list)
    }

    pub(crate) fn optional<T>(&mut self, one: impl FnOnce(&mut Self) -> Decoded<T>) -> Decoded<Option<T>> {
        if self.flag()? { one(self).map(Some) } else { Ok(None) }
    }
}

/// Decodes a buffer that holds exactly one value.
pub(crate) fn decode_all<T>(bytes: &[u8], one: impl FnOnce(&mut Reader<'_>) -> Decoded<T>) -> Decoded<T> {
    let bytes = Bytes::copy_from_slice(bytes);
    let mut reader = Reader::new(&bytes);
    let value = one(&mut reader)?;
    if reader.is_empty() { Ok(value) } else { Err(WireError::Invalid("length")) }
}
