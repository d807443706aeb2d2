//! [`StoredReplica`]: the files and the log of a replica that does not run, for its deletion and for the offline commands.

use clock::Timestamp;
use jetstream::{consumer_store_config, store_config};
use jetstream_api::{StorageType, StreamConfig};
use raft_group::{ChosenLog, Entry, LogTrust, Payload, RaftSnapshot, StoredLog};
use store::{ConsumerStore, Durability, FileConsumerStore, StoreDirectory};

use super::contents::Contents;
use crate::{Applied, Digest, EntryId, FoundFiles, FoundSnapshot, Group, LocalFault, ReplicaFiles, consumer_meta};

/// A replica as a start finds it. Like a start, it writes to the files, so an offline command gives it a disk that keeps
/// them unchanged.
#[derive(Debug)]
pub struct StoredReplica {
    /// The log from which it continues.
    pub log: Option<ChosenLog>,
    /// Why its snapshot cannot be read.
    pub fault: Option<LocalFault>,
    files: ReplicaFiles,
    config: StreamConfig,
    contents: Contents,
}

impl StoredReplica {
    /// Looks at the files of a stream, and chooses among its logs.
    pub fn find(
        directory: StoreDirectory,
        account: &str,
        config: &StreamConfig,
        created: Timestamp,
        log_trust: &LogTrust,
        logs: Vec<StoredLog>,
    ) -> Self {
        let is_encrypted = directory.stream_location(account, &config.name).keys.is_some();
        let local = store_config(config, is_encrypted, Durability::Written);
        let files = ReplicaFiles { directory, account: account.to_owned(), created, storage: StorageType::File, local };
        let contents = Contents::find(&files, &logs).unwrap_or(Contents::WithoutSnapshot);
        let found = (!matches!(contents, Contents::WithSnapshot(_))).then(|| files.find());
        let fault = if let Some(FoundFiles::Damaged(fault)) = found { Some(fault) } else { None };
        let log = ChosenLog::choose(log_trust, contents.store(), logs);
        Self { log, fault, files, config: config.clone(), contents }
    }

    /// Returns its snapshot, if it has one that a start uses.
    pub fn snapshot(&self) -> Option<&FoundSnapshot> {
        if let Contents::WithSnapshot(found) = &self.contents { Some(found) } else { None }
    }

    /// Opens the files, and applies the log.
    ///
    /// Entries count even if this replica did not learn of their commit: the leader may have acknowledged them.
    ///
    /// # Errors
    /// No log continues the files, they do not fit their snapshot, or an entry cannot be applied.
    pub fn apply_log(mut self) -> Result<(Applied, ReplicaFiles), LocalFault> {
        let no_log = || LocalFault::Stopped { reason: "no log continues its files".to_owned() };
        let log = self.log.filter(|log| log.base.is_some()).ok_or_else(no_log)?;
        self.contents.open_known(&self.files, &self.config)?;
        let mut applied = self.contents.take().ok_or_else(no_log)?;
        for Entry { point, payload } in log.into_unapplied() {
            let bytes: &[u8] = if let Payload::Data(data) = &payload { data } else { &[] };
            applied.apply(EntryId { index: point.index, term: point.term }, bytes)?;
        }
        Ok((applied, self.files))
    }

    /// Applies the log of a deleted stream, so that the files are complete without it. Returns the
    /// [`log_end`](store::Deletion::log_end) of its deletion.
    ///
    /// Files that no whole log continues stay as they are, because their blocks may have more than the log.
    pub fn complete(self, log_trust: &LogTrust, now: Timestamp) -> Result<Option<[u64; 3]>, LocalFault> {
        let whole = self.log.as_ref().filter(|log| log.loss().is_none());
        let Some(ChosenLog { log, base: Some((point, membership)) }) = whole else { return Ok(None) };
        let identity = log.state.identity;
        let group = Group::of(&RaftSnapshot { group: identity.group, point: *point, membership: membership.clone() });
        let (applied, files) = self.apply_log()?;
        let EntryId { index, term } = applied.last();
        files.complete(applied, &group, now)?;
        Ok((!log_trust.distrusts(&identity)).then_some([identity.group.0, term, index]))
    }

    /// Applies the log, and leaves the files as a clean stop does. Returns the digest and the number of messages.
    pub fn replay(self) -> Result<(Digest, u64), LocalFault> {
        let (applied, files) = self.apply_log()?;
        let state = (applied.digest(), applied.store().state().msgs);
        let in_memory: Vec<_> = applied
            .consumers()
            .filter_map(|(_, it)| {
                Some((it.config().ok().filter(|config| config.mem_storage && !config.direct)?, it.clone()))
            })
            .collect();
        files.stop(applied, &Group::default())?;
        // A stop writes no files for these, but a start has them from the snapshot and the log.
        for (config, consumer) in in_memory {
            let location = files.directory.consumer_location(&files.account, files.name(), &consumer.name);
            let rules = consumer_store_config(&config, Durability::Written);
            let meta = consumer_meta(&config, consumer.created);
            let mut store = FileConsumerStore::create(location, rules, &meta)?;
            if consumer.has_state() {
                store.force_update(consumer.state().clone())?;
            }
            store.stop()?;
        }
        Ok(state)
    }
}
