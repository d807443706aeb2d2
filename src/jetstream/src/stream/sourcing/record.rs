//! [`Record`]: what a stream keeps in its store's list of sources.
//!
//! Replicas and transfers of all format levels carry that list, so the time at which the stream was emptied is encoded as an entry
//! too. Only this file knows that. nats-server and earlier releases drop the entry.

use store::{PREDECESSOR, StreamStore};
use store_format::sources::{SourceEntry, Sources};

use crate::header_block::text;

/// It cannot be the name of a source, which contains spaces.
const EMPTIED: &[u8] = b"emptied";

pub(super) struct Record {
    /// The first sequence that the entries do not cover. The store sets it.
    pub(super) stamp: u64,
    /// When the stream last started again without its messages. It stays text, because it is hashed into the identity.
    pub(super) emptied: Option<String>,
    /// See [`PREDECESSOR`].
    pub(super) predecessor: Option<SourceEntry>,
    /// The positions of sources, or the origin of a mirror.
    pub(super) entries: Vec<SourceEntry>,
}

impl Record {
    pub(super) fn read(store: &dyn StreamStore) -> Self {
        let Sources { stamp, mut entries } = store.sources();
        let index = entries.iter().position(|entry| entry.name == EMPTIED);
        let emptied = index.map(|index| text(&entries.remove(index).identity).to_owned());
        let predecessor = entries.iter().position(|entry| entry.name == PREDECESSOR).map(|index| entries.remove(index));
        Self { stamp, emptied, predecessor, entries }
    }

    pub(super) fn write(self, store: &mut dyn StreamStore) {
        // The store drops entries with the sequence 0.
        let emptied =
            self.emptied.map(|time| SourceEntry { name: EMPTIED.to_vec(), seq: 1, identity: time.into_bytes() });
        store.set_sources(emptied.into_iter().chain(self.predecessor).chain(self.entries).collect());
    }
}
