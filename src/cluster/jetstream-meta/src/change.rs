//! The entries of the meta log.
//!
//! An entry is a level (1 byte), followed by changes up to its end. The level is the highest of its changes. A server
//! stops at a level or a kind that it does not know; it never skips one.
//!
//! A skipped change would leave this server with other metadata than the rest, and it would keep or delete replicas by
//! that.

use std::borrow::Borrow;
use std::sync::Arc;

use bytes::Bytes;
use level::Level;
use raft_group::{Assignment, GroupId, ServerId, StreamId};
use store_format::FormatError;
use store_format::cursor::Cursor;

use crate::codec::{Decoded, Field, structs, variants};
use crate::record::{ClusterId, Dropped, Origin, Phase, ServerRecord, StreamRecord};

/// One change of the metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Head(Arc<Head>),
    /// In snapshots after all other changes, and with the purge of an account.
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
    MembershipChange(MembershipChange),
    DropStream(Arc<Dropped>),
    /// Removes all that is known of a stream, so that any files of it become orphans.
    Forget(StreamId),
    /// Sets or removes the definition of a durable consumer, which has the form of its `meta.inf`.
    Consumer {
        stream: StreamId,
        name: String,
        definition: Option<Bytes>,
    },
    /// Sets whether a server is a leafnode, which never votes in the meta group.
    Leafnode {
        server: ServerId,
        is_leafnode: bool,
    },
}

/// The metadata of the cluster as a whole.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Head {
    pub(crate) cluster: ClusterId,
    /// The meta group; 0 before the first start.
    pub(crate) group: GroupId,
    /// The IDs that the cluster had before it was rescued.
    pub(crate) former: Vec<ClusterId>,
    /// The level that all servers read. No entry is above it.
    pub(crate) level: Level,
}

/// The parts of a record that change without its configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MembershipChange {
    pub(crate) assignment: Arc<Assignment>,
    group_name: Arc<str>,
    cluster: Arc<str>,
    is_standalone: bool,
    phase: Phase,
    origin: Option<Arc<Origin>>,
}

impl MembershipChange {
    pub(crate) fn of(record: StreamRecord) -> Self {
        let StreamRecord { assignment, group_name, cluster, is_standalone, phase, origin, .. } = record;
        Self { assignment, group_name, cluster, is_standalone, phase, origin }
    }

    pub(crate) fn onto(self, record: &StreamRecord) -> StreamRecord {
        let Self { assignment, group_name, cluster, is_standalone, phase, origin } = self;
        StreamRecord { assignment, group_name, cluster, is_standalone, phase, origin, ..record.clone() }
    }
}

impl Change {
    /// Returns the lowest level that can express the change.
    pub(crate) fn level(&self) -> Level {
        match self {
            // A server that lacks the cluster's level stops here, and does not open a snapshot that includes this change.
            Self::Head(head) => head.level.max(Level::FIRST),
            Self::Counters { .. }
            | Self::PutServer(_)
            | Self::DropServer { .. }
            | Self::PutStream(_)
            | Self::MembershipChange(_)
            | Self::DropStream(_)
            | Self::Forget(_) => Level::FIRST,
            Self::Consumer { .. } | Self::Leafnode { .. } => Level::SECOND,
        }
    }

    /// Returns the stream whose record changes.
    pub(crate) fn stream(&self) -> Option<StreamId> {
        match self {
            Self::PutStream(record) => Some(record.id),
            Self::MembershipChange(place) => Some(place.assignment.stream),
            Self::DropStream(dropped) => Some(dropped.id),
            Self::Forget(stream) => Some(*stream),
            Self::Head(_)
            | Self::Counters { .. }
            | Self::PutServer(_)
            | Self::DropServer { .. }
            | Self::Consumer { .. }
            | Self::Leafnode { .. } => None,
        }
    }
}

/// The bytes of an entry while changes are added to it.
pub(crate) struct EntryWriter(Vec<u8>);

impl EntryWriter {
    pub(crate) fn of(changes: impl IntoIterator<Item = impl Borrow<Change>>) -> Self {
        let mut entry = Self(vec![Level::FIRST.0]);
        for change in changes {
            entry.push(change.borrow());
        }
        entry
    }

    pub(crate) fn push(&mut self, change: &Change) {
        self.0[0] = self.0[0].max(change.level().0);
        change.put(&mut self.0);
    }

    /// Adds the changes of another entry.
    pub(crate) fn append(&mut self, other: &Self) {
        self.0[0] = self.0[0].max(other.0[0]);
        self.0.extend_from_slice(&other.0[1..]);
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0
    }
}

/// Returns all changes of an entry, or none. `supported` is the highest level of this server.
pub(crate) fn decode_entry(bytes: &[u8], supported: Level) -> Decoded<Vec<Change>> {
    let check = |level: Level| {
        supported.reads(level).then_some(()).ok_or(FormatError::Version { got: level.0, known_max: supported.0 })
    };
    let mut input = Cursor::new(bytes);
    check(Level::read(&mut input)?)?;
    let mut changes = Vec::new();
    while input.remaining() > 0 {
        let change = Change::read(&mut input)?;
        check(change.level())?;
        changes.push(change);
    }
    Ok(changes)
}

structs! {
    Head { cluster, group, former, level }
    MembershipChange { assignment, group_name, cluster, is_standalone, phase, origin }
}

variants! { Change:
    1 => Head(head),
    2 => Counters { revision, last_number, servers_version },
    3 => PutServer(server),
    4 => DropServer { server, is_removed },
    5 => PutStream(record),
    6 => MembershipChange(place),
    7 => DropStream(dropped),
    8 => Forget(stream),
    9 => Consumer { stream, name, definition },
    10 => Leafnode { server, is_leafnode },
}
