//! [`Orphans`]: finds the leftovers of all kinds, removes them, and erases messages in them. All functions wait for the disk.

use std::collections::BTreeMap;
use std::error::Error;

use clock::Timestamp;
use jetstream_api::leftovers::{LeftoverKind, MessageStamp};
use jetstream_meta::StoredStream;
use store::{CLUSTER_DIRECTORIES, Durability, FileStore, Limits, Removal, StoreConfig};

use super::files::LeftoverFiles;
use crate::cluster::Cluster;
use crate::context::JetStreamContext;

/// Why something has failed, as a sentence.
pub(crate) type Outcome<T> = Result<T, Box<dyn Error>>;

const IS_GONE: &str = "it is gone, or the cluster may still use it";

/// The leftovers of one server.
#[derive(Clone, Copy)]
pub(crate) struct Orphans<'a> {
    pub(crate) context: &'a JetStreamContext,
    pub(crate) cluster: Option<&'a Cluster>,
}

impl Orphans<'_> {
    /// Returns all by their directories. A request selects from these, so its text never becomes a path.
    pub(crate) fn find(self) -> Outcome<BTreeMap<String, LeftoverFiles>> {
        let store = &self.context.directory;
        let mut found: Vec<_> = self.context.deleted.all().iter().map(|stream| stream.files()).collect();
        for (root, account, name) in store.streams_set_aside()? {
            found.push(LeftoverFiles { directory: store.at(&root), account, name, kind: LeftoverKind::SetAside });
        }
        for (account, name) in self.cluster.map(Cluster::orphan_names).unwrap_or_default() {
            let directory = store.clone();
            let account = account.to_string();
            found.push(LeftoverFiles { directory, account, name, kind: LeftoverKind::Orphan });
        }
        Ok(found.into_iter().map(|files| (files.dir(store), files)).collect())
    }

    /// Runs `change` while nothing else can use or move the files.
    fn with_claim<T>(self, files: &LeftoverFiles, change: impl FnOnce() -> Outcome<T>) -> Outcome<T> {
        match files.kind {
            LeftoverKind::Deleted => {
                let stream = self.context.deleted.get(&files.dir(&self.context.directory)).ok_or(IS_GONE)?;
                let _claimed = stream.claim().ok_or(IS_GONE)?;
                change()
            }
            LeftoverKind::SetAside => {
                let _claimed = self.context.set_aside.lock();
                change()
            }
            LeftoverKind::Orphan => {
                let name = (files.account.as_str().into(), files.name.clone());
                self.cluster.and_then(|cluster| cluster.with_orphan(&files.directory, name, change)).ok_or(IS_GONE)?
            }
        }
    }

    /// Removes the files. Durable on return.
    pub(crate) fn remove(self, files: &LeftoverFiles) -> Outcome<()> {
        let LeftoverFiles { directory, account, name, kind } = files;
        if *kind == LeftoverKind::Deleted {
            let stream = self.context.deleted.get(&files.dir(&self.context.directory)).ok_or(IS_GONE)?;
            return Ok(self.context.deleted.discard(stream.claim().ok_or(IS_GONE)?)?);
        }
        self.with_claim(files, || {
            directory.delete_stream(account, name)?;
            // A removed server has set its whole store aside. That Raft log has the same messages.
            if *kind == LeftoverKind::SetAside && directory.stream_names()?.is_empty() {
                for part in CLUSTER_DIRECTORIES {
                    directory.disk().remove_tree(&directory.paths().resolve(part))?;
                }
            }
            Ok(())
        })
    }

    /// Erases those of the messages that the files have, and returns their number.
    ///
    /// The files may be of another history, in which the sequence belongs to a message that exists nowhere else. So time and size
    /// must match too. Opening a store repairs it, so files without such a message are only read.
    pub(crate) fn erase(self, files: &LeftoverFiles, erased: &[MessageStamp]) -> Outcome<usize> {
        let messages = files.messages()?;
        let mut found = Vec::new();
        for wanted in erased {
            messages.visit(wanted.seq, |message| {
                found.extend((message == *wanted).then_some(message));
                false
            })?;
        }
        if found.is_empty() {
            return Ok(0);
        }
        self.with_claim(files, || {
            let LeftoverFiles { directory, account, name, .. } = files;
            let (config, _) = StoredStream::read(directory, account, name)?.ok_or(IS_GONE)?.meta?;
            let usual = self.context.storage().store_config(&config);
            let config = StoreConfig { limits: Limits::default(), durability: Durability::Synced, ..usual };
            let mut store =
                FileStore::open(directory.stream_location(account, name), config, Timestamp::EPOCH)?.boxed();
            for message in &found {
                if store.load_seq(message.seq)?.is_some_and(|it| super::files::stamp_of(&it) == *message) {
                    store.remove(message.seq, Removal::Erase)?;
                }
            }
            store.stop()?;
            Ok(found.len())
        })
    }
}
