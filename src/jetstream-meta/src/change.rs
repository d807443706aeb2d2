//! The entries of the meta log.
//!
//! An entry is a level (1 byte), followed by changes up to its end. A server stops at a level or a kind that it does
//! not know; it never skips one.

use std::sync::Arc;

use raft_group::{Assignment, GroupId, ServerId, StreamId};
use store::format::FormatError;
use store::format::cursor::Cursor;

use crate::codec::{Decoded, Field, structs, variants};
use crate::record::{ClusterId, Dropped, Origin, Phase, ServerRecord, StreamRecord};

/// The highest level of entries that this version reads and writes.
pub(crate) const LEVEL: u8 = 1;

/// One change of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Head(Arc<Head>),
    /// Only in marks, after all other changes.
    Counters {
        revision: u64,
        last_number: u64,
        servers_version: u64,
    },
    PutServer(ServerRecord),
    /// `is_removed`: an operator removed it. Otherwise a server with the same name has replaced it.
    DropServer {
        server: ServerId,
        is_removed: bool,
    },
    PutStream(Arc<StreamRecord>),
    Place(Place),
    DropStream(Arc<Dropped>),
    /// Removes all that is known of a stream, so that any files of it become orphans.
    Forget(StreamId),
}

/// What the table says of the cluster as a whole.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Head {
    pub(crate) cluster: ClusterId,
    /// The meta group; 0 before the first start.
    pub(crate) group: GroupId,
    /// The IDs that the cluster had before it was rescued.
    pub(crate) former: Vec<ClusterId>,
    /// The level that all servers read. No entry is above it.
    pub(crate) level: u8,
}

/// The parts of a record that change without its configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) assignment: Arc<Assignment>,
    group_name: Arc<str>,
    cluster: Arc<str>,
    is_solo: bool,
    phase: Phase,
    origin: Option<Arc<Origin>>,
}

impl Place {
    pub(crate) fn of(record: StreamRecord) -> Self {
        let StreamRecord { assignment, group_name, cluster, is_solo, phase, origin, .. } = record;
        Self { assignment, group_name, cluster, is_solo, phase, origin }
    }

    pub(crate) fn onto(self, record: &StreamRecord) -> StreamRecord {
        let Self { assignment, group_name, cluster, is_solo, phase, origin } = self;
        StreamRecord { assignment, group_name, cluster, is_solo, phase, origin, ..record.clone() }
    }
}

impl Change {
    /// Returns the stream whose record changes.
    pub(crate) fn stream(&self) -> Option<StreamId> {
        match self {
            Self::PutStream(record) => Some(record.id),
            Self::Place(place) => Some(place.assignment.stream),
            Self::DropStream(dropped) => Some(dropped.id),
            Self::Forget(stream) => Some(*stream),
            Self::Head(_) | Self::Counters { .. } | Self::PutServer(_) | Self::DropServer { .. } => None,
        }
    }
}

/// Returns an entry without changes, to which [`Field::put`] appends them.
pub(crate) fn new_entry() -> Vec<u8> {
    vec![LEVEL]
}

/// Returns all changes of an entry, or none.
pub(crate) fn decode_entry(bytes: &[u8]) -> Decoded<Vec<Change>> {
    let mut input = Cursor::new(bytes);
    let level = input.u8("the level")?;
    if !(1..=LEVEL).contains(&level) {
        return Err(FormatError::Version { got: level, known_max: LEVEL });
    }
    let mut changes = Vec::new();
    while input.remaining() > 0 {
        changes.push(Change::read(&mut input)?);
    }
    Ok(changes)
}

structs! {
    Head { cluster, group, former, level }
    Place { assignment, group_name, cluster, is_solo, phase, origin }
}

variants! { Change:
    1 => Head(head),
    2 => Counters { revision, last_number, servers_version },
    3 => PutServer(server),
    4 => DropServer { server, is_removed },
    5 => PutStream(record),
    6 => Place(place),
    7 => DropStream(dropped),
    8 => Forget(stream),
}
