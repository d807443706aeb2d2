//! [`InstantLog`]: a log that commits at once, so that tests run on the stores of a leader too.

use std::cell::Cell;

use clock::Timestamp;
use jetstream_api::StreamConfig;
use jetstream_replica::{Applied, EntryId, LeaderStore};
use store::{Durability, MemoryStore};

use crate::environment::StreamContext;
use crate::stream::{Stream, store_config};

thread_local! {
    static IS_LEADER: Cell<bool> = const { Cell::new(false) };
}

/// Runs a test with [`InstantLog::if_leader`] returning logs.
pub(crate) fn as_leader<T>(test: impl FnOnce() -> T) -> T {
    IS_LEADER.set(true);
    let result = test();
    IS_LEADER.set(false);
    result
}

#[derive(Debug)]
pub(crate) struct InstantLog {
    config: StreamConfig,
    entries: Vec<(EntryId, Vec<u8>)>,
    term: u64,
}

impl InstantLog {
    /// An empty log, within [`as_leader`].
    pub(crate) fn if_leader(config: &StreamConfig) -> Option<Self> {
        IS_LEADER.get().then(|| Self { config: config.clone(), entries: Vec::new(), term: 0 })
    }

    /// The store of the next leader, which knows nothing but the log.
    pub(crate) fn elect(&mut self) -> Box<LeaderStore> {
        self.term += 1;
        self.push(Vec::new());
        let store = MemoryStore::new(store_config(&self.config, false, Durability::Synced));
        let mut applied = Applied::new(self.config.clone(), store.boxed()).expect("memory");
        for (id, bytes) in &self.entries {
            _ = applied.apply(*id, bytes).expect("a leader has written it");
        }
        Box::new(LeaderStore::new(applied))
    }

    /// Commits one round; whether there was one.
    pub(crate) fn commit(&mut self, store: &mut LeaderStore) -> bool {
        let entries = store.take_entries(Timestamp::EPOCH);
        let has_entries = !entries.is_empty();
        for bytes in entries {
            let (id, bytes) = self.push(bytes);
            store.apply(*id, bytes).expect("its own entry");
        }
        has_entries
    }

    /// Commits rounds until the stream changes nothing more.
    pub(crate) fn settle(&mut self, stream: &mut Stream, context: &mut StreamContext<'_>) {
        loop {
            stream.end_round();
            if !self.commit(stream.store_as_mut().expect("a leader")) {
                return;
            }
            stream.handle_applied(context);
        }
    }

    /// Returns the bytes of all entries.
    pub(crate) fn len_bytes(&self) -> usize {
        self.entries.iter().map(|(_, bytes)| bytes.len()).sum()
    }

    fn push(&mut self, bytes: Vec<u8>) -> &(EntryId, Vec<u8>) {
        self.entries.push((EntryId { index: self.entries.len() as u64 + 1, term: self.term }, bytes));
        &self.entries[self.entries.len() - 1]
    }
}
