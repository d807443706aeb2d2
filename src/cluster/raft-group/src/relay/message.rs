//! [`RelayMessage`]: the content of an `NRF` frame of the second kind.
//!
//! | Width | Field |
//! |---|---|
//! | varint | length of the head |
//! | that length | the head: kind and fields as varints, then their crc32c, little-endian |
//! | the rest | in a [`RelayMessage::Frame`], the content of a frame of the first kind, which has its own checksum |
//!
//! Texts and lists begin with their length.

use bytes::Bytes;

use crate::codec::{Decoded, Reader, checked, decode_all, put, put_bytes, with_checksum};
use crate::error::WireError;
use crate::ids::{Incarnation, ServerId};
use crate::membership::MEMBERS_MAX;

/// The kind of the `NRF` frames that have this content.
pub const RELAY_FRAME_KIND: u8 = 2;

/// Bytes of a name or a reason. Longer ones are cut.
const TEXT_BYTES_MAX: usize = 1024;

/// A server that the sender of a list passes frames to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reachable {
    pub server: ServerId,
    /// Set for a leafnode: the incarnation and the number of its [`RelayMessage::Attach`].
    pub attachment: Option<(Incarnation, u64)>,
    /// Changes whenever a connection on the way to it is replaced, because frames may have been lost.
    pub path: u64,
    /// Its `server_name`.
    pub name: String,
    /// The `server_id` in its INFO.
    pub nats_id: String,
    pub cluster: String,
}

/// What a leafnode and its hub send each other, and what the servers of the hub pass on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RelayMessage {
    /// A leafnode asks its hub to relay. It repeats this until it has [`Self::Servers`].
    Attach {
        server: ServerId,
        incarnation: Incarnation,
        /// Rises with each connection, so that all servers prefer the latest one to one that has broken unnoticed.
        number: u64,
    },
    /// The hub does not relay for the leafnode. The text has the cause and the remedy.
    Refused(String),
    /// To a leafnode: all servers that the sender reaches. To a server of the hub: the leafnodes of the sender.
    Servers(Vec<Reachable>),
    /// The hub has dropped a claim to a leadership, and has newer metadata by now. The leafnode announces its leaderships again.
    RepeatLeaderships,
    /// A frame of the link between two servers.
    Frame {
        /// The sender. A hub replaces what its leafnode has written here.
        from: ServerId,
        to: ServerId,
        /// Checksum and items.
        content: Bytes,
    },
}

impl RelayMessage {
    /// Returns the bytes that precede the content of a [`Self::Frame`], and all bytes of any other message.
    pub fn head(&self) -> Vec<u8> {
        let mut fields = Vec::new();
        match self {
            Self::Attach { server, incarnation, number } => put(&mut fields, &[1, server.0, incarnation.0, *number]),
            Self::Refused(reason) => {
                put(&mut fields, &[2]);
                put_text(&mut fields, reason);
            }
            Self::Servers(servers) => {
                put(&mut fields, &[3, servers.len().min(MEMBERS_MAX) as u64]);
                for Reachable { server, attachment, path, name, nats_id, cluster } in servers.iter().take(MEMBERS_MAX) {
                    put(&mut fields, &[server.0, *path, attachment.is_some().into()]);
                    if let Some((incarnation, number)) = attachment {
                        put(&mut fields, &[incarnation.0, *number]);
                    }
                    for text in [name, nats_id, cluster] {
                        put_text(&mut fields, text);
                    }
                }
            }
            Self::RepeatLeaderships => put(&mut fields, &[4]),
            Self::Frame { from, to, .. } => put(&mut fields, &[5, from.0, to.0]),
        }
        let mut head = Vec::new();
        put_bytes(&mut head, &with_checksum(fields));
        head
    }

    /// Returns the bytes that follow the head.
    pub fn content(&self) -> &[u8] {
        if let Self::Frame { content, .. } = self { content } else { &[] }
    }

    /// Reverses [`Self::head`] and [`Self::content`]. The content shares the memory of `bytes`.
    ///
    /// # Errors
    /// The bytes are malformed; the caller closes the connection.
    pub fn decode(bytes: &Bytes) -> Result<Self, WireError> {
        let mut whole = Reader::new(bytes);
        let head = whole.bytes()?;
        let content = whole.into_rest();
        let message = decode_all(checked(&head)?, |reader| {
            Ok(match reader.number()? {
                1 => Self::Attach {
                    server: ServerId(reader.number()?),
                    incarnation: Incarnation(reader.number()?),
                    number: reader.number()?,
                },
                2 => Self::Refused(read_text(reader)?),
                3 => Self::Servers(reader.list(MEMBERS_MAX, read_reachable)?),
                4 => Self::RepeatLeaderships,
                5 => {
                    let from = ServerId(reader.number()?);
                    let to = ServerId(reader.number()?);
                    Self::Frame { from, to, content: content.clone() }
                }
                _ => return Err(WireError::UnknownKind("relayed message")),
            })
        })?;
        if message.content().len() == content.len() { Ok(message) } else { Err(WireError::Invalid("length")) }
    }
}

fn put_text(out: &mut Vec<u8>, text: &str) {
    put_bytes(out, &text.as_bytes()[..text.floor_char_boundary(TEXT_BYTES_MAX)]);
}

fn read_text(reader: &mut Reader<'_>) -> Decoded<String> {
    let bytes = Some(reader.bytes()?).filter(|bytes| bytes.len() <= TEXT_BYTES_MAX);
    bytes.and_then(|bytes| String::from_utf8(bytes.to_vec()).ok()).ok_or(WireError::Invalid("text"))
}

fn read_reachable(reader: &mut Reader<'_>) -> Decoded<Reachable> {
    Ok(Reachable {
        server: ServerId(reader.number()?),
        path: reader.number()?,
        attachment: reader.optional(|reader| Ok((Incarnation(reader.number()?), reader.number()?)))?,
        name: read_text(reader)?,
        nats_id: read_text(reader)?,
        cluster: read_text(reader)?,
    })
}
