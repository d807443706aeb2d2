//! [`Quarantine`]: the copies that a stream or the Raft log keeps of damaged files. All functions wait for the disk.
//!
//! A running stream may add or remove a copy at any time. So its directory and its unfinished files stay, and a file that is
//! gone is no error.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use jetstream_api::leftovers::{Leftover, LeftoverKind};
use serde_json::Value;
use store::{CLUSTER_DIRECTORIES, StoreDirectory};
use store_format::cipher::LOG_KEY_FILES;
use store_scan::paths::QUARANTINE;

use super::orphans::Outcome;

/// A longer note lists lost messages.
const NOTE_LEN_MAX: u64 = 1 << 20;

/// One directory of such copies. It need not exist.
pub(crate) struct Quarantine<'a> {
    store: &'a StoreDirectory,
    path: PathBuf,
    /// Empty for the Raft log, like `stream`.
    account: String,
    stream: String,
}

impl<'a> Quarantine<'a> {
    /// Returns those of all streams and of the Raft log by their directories. A request selects from these, so its text never
    /// becomes a path.
    pub(crate) fn find(store: &'a StoreDirectory) -> Outcome<BTreeMap<String, Self>> {
        let path = store.paths().resolve(CLUSTER_DIRECTORIES[0]).join(QUARANTINE);
        let mut all = vec![Self { store, path, account: String::new(), stream: String::new() }];
        for (account, stream) in store.stream_names()? {
            if let Some(own) = store.stream_location(&account, &stream).own_place() {
                all.push(Self { store, path: own.join(QUARANTINE), account, stream });
            }
        }
        Ok(all.into_iter().map(|it| (it.dir(), it)).collect())
    }

    /// Returns the names of its account and its stream.
    pub(crate) fn owner(&self) -> (String, String) {
        (self.account.clone(), self.stream.clone())
    }

    /// Returns `None` if it has no copies.
    pub(crate) fn describe(&self) -> Outcome<Option<Leftover>> {
        let files = self.files()?;
        let (account, stream) = self.owner();
        let disk_bytes = files.iter().filter_map(|file| self.store.disk().metadata(file).ok()).map(|it| it.len).sum();
        let summary = Leftover {
            account,
            stream,
            kind: LeftoverKind::SetAside,
            dir: self.dir(),
            disk_bytes,
            ..Leftover::default()
        };
        Ok((!files.is_empty()).then_some(summary))
    }

    /// Whether it has a block without a key, or a file of the Raft log that is older than the key of that log.
    pub(super) fn has_plain_text(&self) -> Outcome<bool> {
        let files = self.files()?;
        if !self.stream.is_empty() {
            let mut blocks = files.iter().filter(|file| file.extension().is_some_and(|it| it == "blk"));
            return Ok(blocks.any(|block| !files.contains(&block.with_extension("key"))));
        }
        let modified = |file: &Path| self.store.disk().metadata(file).map(|it| it.modified).ok();
        let key_written = modified(&self.path.with_file_name(LOG_KEY_FILES[0]));
        Ok(files.iter().any(|file| key_written.is_none() || modified(file) <= key_written))
    }

    /// Removes all copies. Durable on return.
    pub(crate) fn clear(&self) -> Outcome<()> {
        self.remove(&self.files()?)
    }

    /// Removes the copies of blocks that were rewritten from memory, and returns whether other blocks stay.
    ///
    /// The others may be all that is left of lost messages, even if their notes list none: the sequences in a damaged end of a
    /// block can be unknown. Their notes have the block's `first_seq`, or no list at all.
    pub(crate) fn remove_redundant(&self) -> Outcome<bool> {
        let mut has_others = false;
        for block in self.files()?.iter().filter(|file| file.extension().is_some_and(|it| it == "blk")) {
            let note = self.store.disk().read(&block.with_extension("json"), NOTE_LEN_MAX).unwrap_or_default();
            let note: Value = serde_json::from_slice(&note).unwrap_or_default();
            if note["first_seq"].is_null() && note["lost_in_stream"].as_array().is_some_and(Vec::is_empty) {
                self.remove(&["blk", "key", "json"].map(|kind| block.with_extension(kind)))?;
            } else {
                has_others = true;
            }
        }
        Ok(has_others)
    }

    fn dir(&self) -> String {
        self.path.strip_prefix(self.store.root()).unwrap_or(&self.path).to_string_lossy().into_owned()
    }

    fn files(&self) -> Outcome<Vec<PathBuf>> {
        let entries = match self.store.disk().list(&self.path) {
            Err(error) if error.is_not_found() => Vec::new(),
            listed => listed?,
        };
        Ok(entries
            .iter()
            .filter(|it| !it.is_dir && !it.name.ends_with(".tmp"))
            .map(|it| self.path.join(&it.name))
            .collect())
    }

    fn remove(&self, files: &[PathBuf]) -> Outcome<()> {
        for file in files {
            match self.store.disk().remove_file(file) {
                Err(error) if !error.is_not_found() => return Err(error.into()),
                Ok(()) | Err(_) => {}
            }
        }
        Ok(self.store.disk().sync_dir(&self.path)?)
    }
}
