//! [`MemoryStore`]: a stream's messages in memory only.

use std::collections::{BTreeMap, VecDeque};

use store_format::checksum::CHECKSUM_LEN;
use store_format::snapshot::StoreSnapshot;
use store_format::{FormatError, SequenceSet};
use store_scan::block_scan::Edge;

use crate::blocks::{Block, BlockStore, Content, NoBacking, RecoveredState};
use crate::config::StoreConfig;
use crate::error::{Error, Result};
use crate::replica_store::ReplicaStore;
use crate::snapshot_write::SNAPSHOT;

/// A stream's messages in memory only: durable at once, gone with the process.
pub type MemoryStore = BlockStore<NoBacking>;

/// The size of the pieces in which memory is taken and given back.
const BLOCK_LEN: usize = 1 << 20;

impl MemoryStore {
    /// An empty store.
    pub fn new(config: StoreConfig) -> Self {
        let config = StoreConfig { block_len: BLOCK_LEN.min(config.block_len), ..config };
        let blocks = VecDeque::from([Block::with_content(1, Edge::default(), Content::in_memory(0))]);
        Self::from_recovered(config, NoBacking, RecoveredState { blocks, ..RecoveredState::default() })
    }

    /// As [`crate::FileStore::boxed`].
    #[inline(never)]
    pub fn boxed(self) -> Box<dyn ReplicaStore> {
        Box::new(self)
    }

    /// A store in the state of a snapshot, to which a log is applied. `contents` has the snapshot's blocks.
    pub(crate) fn at_snapshot(
        config: StoreConfig,
        snapshot: StoreSnapshot,
        mut contents: BTreeMap<u64, Content>,
    ) -> Result<Self> {
        let config = StoreConfig { block_len: BLOCK_LEN.min(config.block_len), ..config };
        let mut state = RecoveredState::from_index(&snapshot.index);
        for block in &mut state.blocks {
            let source = FormatError::Inconsistent { what: "a block that it lists is missing" };
            let content = contents.remove(&block.number).ok_or(Error::Format { file: SNAPSHOT.to_owned(), source })?;
            block.raw_len = Some(content.bytes().len() + content.slots().len() * CHECKSUM_LEN);
            block.content = Some(content);
            block.tombstones = Some(SequenceSet::new());
        }
        let mut store = Self::from_recovered(config, NoBacking, state);
        store.resume_applying(snapshot);
        Ok(store)
    }
}
