//! The messages between the [`Meta`](crate::Meta)s of two servers, besides those of Raft. Any message may be lost.
//!
//! Servers of different versions meet during an upgrade. A receiver ignores unknown kinds, and bytes after the fields
//! that it knows. So a later level may add kinds, and a later version optional fields at the end of a control message,
//! but must not change the existing ones.

use std::sync::Arc;

use bytes::Bytes;
use jetstream_api::ApiError;
use level::Level;
use raft_group::{GroupId, Incarnation, LogPoint, RaftSnapshot, StreamId};
use store_format::cursor::Cursor;

use crate::codec::{Decoded, Field, structs, variants};
use crate::record::{ClusterId, ServerInfo};
use crate::request::{Offer, RequestId, StreamReport};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MetaMessage {
    /// Sent when a connection begins and when the content changes. `is_request`: the sender lacks the receiver's.
    Hello {
        hello: Arc<Hello>,
        is_request: bool,
    },
    /// The sender is about to bootstrap the cluster, or to rescue it without an operator, and asks all others once more.
    MayBootstrap {
        round: u64,
    },
    /// The sender sees the same need, and lets no other server do that for a while.
    Agreed {
        round: u64,
    },
    /// The receiver has the most up-to-date metadata of this cluster, and an operator wants it to bootstrap a new meta
    /// group.
    Rescue(ClusterId),
    /// The meta leader does not admit the receiver. To a server of another cluster: a member has the receiver's name.
    Refused(String),
    /// The receiver was removed from this cluster.
    Removed(ClusterId),
    /// The sender has given its server the metadata of this revision.
    Applied(u64),
    Reports {
        batch: u64,
        reports: Vec<(StreamId, StreamReport)>,
    },
    /// The consequences of these reports are committed.
    Reported {
        batch: u64,
    },
    Offer {
        request: RequestId,
        offer: Arc<Offer>,
    },
    /// The offered stream is in the metadata, unless there is an error.
    Adopted {
        request: RequestId,
        error: Option<ApiError>,
    },
    /// A part of the metadata, as an entry. The last one has the snapshot.
    Piece {
        transfer: u64,
        number: u64,
        entry: Bytes,
        snapshot: Option<RaftSnapshot>,
    },
    /// The sender has this piece.
    Received {
        transfer: u64,
        number: u64,
    },
    /// The sender is a leafnode that wants to join with these streams.
    Brings(Arc<Offers>),
    /// The meta leader does not admit the receiver, because it could not adopt one of those.
    Collides(String),
}

impl MetaMessage {
    /// Whether a server sends it that neither leads nor founds the meta group. No other message of a leafnode counts.
    pub(crate) fn is_of_learner(&self) -> bool {
        matches!(
            self,
            Self::Hello { .. }
                | Self::Applied(_)
                | Self::Reports { .. }
                | Self::Offer { .. }
                | Self::Received { .. }
                | Self::Brings(_)
        )
    }

    /// Returns the message for a server of another cluster, which has the name of a member of `cluster`.
    pub(crate) fn claim(name: &str, cluster: ClusterId) -> Self {
        Self::Refused(format!("server {name} is a member of the JetStream cluster {cluster}"))
    }

    pub(crate) fn decode(bytes: &[u8]) -> Decoded<Self> {
        Self::read(&mut Cursor::new(bytes))
    }
}

/// A list of offers. Each follows its length, because an offer alone ends with an optional field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Offers(pub(crate) Vec<Offer>);

impl Field for Offers {
    fn put(&self, out: &mut Vec<u8>) {
        Vec::from_iter(self.0.iter().map(|offer| Bytes::from(crate::codec::encode(offer)))).put(out);
    }

    fn read(input: &mut Cursor<'_>) -> Decoded<Self> {
        let read = |bytes: &Bytes| Offer::read(&mut Cursor::new(bytes));
        Vec::<Bytes>::read(input)?.iter().map(read).collect::<Decoded<_>>().map(Self)
    }
}

/// A server's description of itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hello {
    pub(crate) info: ServerInfo,
    /// The highest level that it supports.
    pub(crate) level: Level,
    pub(crate) incarnation: Incarnation,
    /// The cluster that it belongs to or joins.
    pub(crate) cluster: Option<ClusterIdentity>,
    /// Whether its server follows the metadata.
    pub(crate) is_current: bool,
    /// Whether an operator has told it not to wait for missing routes.
    pub(crate) is_forced: bool,
    /// While it knows no leader: where its meta log ends.
    pub(crate) end: Option<LogPoint>,
    /// See [`Observations::brings_streams`](crate::Observations::brings_streams).
    pub(crate) brings_streams: bool,
}

/// The cluster of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClusterIdentity {
    pub(crate) id: ClusterId,
    pub(crate) group: GroupId,
    pub(crate) former: Vec<ClusterId>,
    /// False while the server joins.
    pub(crate) has_metadata: bool,
    /// Whether the server is alone and has no streams, so that it would join another cluster.
    pub(crate) is_provisional: bool,
}

structs! {
    Hello { info, level, incarnation, cluster, is_current, is_forced, end, brings_streams }
    ClusterIdentity { id, group, former, has_metadata, is_provisional }
}

variants! { MetaMessage:
    1 => Hello { hello, is_request },
    2 => MayBootstrap { round },
    3 => Agreed { round },
    4 => Rescue(cluster),
    5 => Refused(reason),
    6 => Removed(cluster),
    7 => Applied(revision),
    8 => Reports { batch, reports },
    9 => Reported { batch },
    10 => Offer { request, offer },
    11 => Adopted { request, error },
    13 => Piece { transfer, number, entry, snapshot },
    14 => Received { transfer, number },
    15 => Brings(streams),
    16 => Collides(reason),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::encode;

    #[test]
    fn the_bytes_of_a_hello_stay_and_a_later_version_may_extend_them() {
        let (name, cluster, tags) = ("n".to_owned(), "C".to_owned(), vec!["t".to_owned()]);
        let hello = Hello {
            info: ServerInfo { name, cluster, tags, memory_bytes_max: 2, file_bytes_max: 3, ..ServerInfo::default() },
            level: Level(1),
            incarnation: Incarnation(4),
            cluster: Some(ClusterIdentity {
                id: ClusterId(5),
                group: GroupId(6),
                former: vec![ClusterId(7)],
                has_metadata: true,
                is_provisional: false,
            }),
            is_current: true,
            is_forced: false,
            end: Some(LogPoint { index: 8, term: 9 }),
            brings_streams: true,
        };
        let control = MetaMessage::Hello { hello: hello.into(), is_request: true };
        let bytes = [1, 1, b'n', 1, b'C', 0, 1, 1, b't', 2, 3, 1, 4, 1, 5, 6, 1, 7, 1, 0, 1, 0, 1, 9, 8, 1, 1];
        assert_eq!(encode(&control), bytes);
        assert_eq!(MetaMessage::decode(&[bytes.as_slice(), b"later"].concat()), Ok(control));
        assert!((0..bytes.len()).all(|len| MetaMessage::decode(&bytes[..len]).is_err()));
    }
}
