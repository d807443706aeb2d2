//! [`StoreDirectory`]: the accounts, streams and consumers under one `store_dir`.
//!
//! ```text
//! store_dir/
//! ├── jetstream/                      the layout and formats of nats-server
//! │   └── ACCOUNT/streams/
//! │       ├── STREAM/
//! │       │   ├── meta.inf, meta.sum, meta.key    its metadata: configuration, checksum and key
//! │       │   ├── msgs/                           its blocks
//! │       │   └── obs/CONSUMER/                   the metadata and state of a consumer
//! │       └── .STREAM/                a stream that is being deleted
//! └── nats-rs/                        our own files; `StorePaths` may put them elsewhere
//!     ├── ACCOUNT/streams/STREAM/
//!     │   ├── stream.meta, stream.key             second copies of the metadata
//!     │   ├── consumers/NAME.{meta,key,log}       the same for a consumer, and its latest changes
//!     │   ├── high-water, block-stamps            evidence by which a start notices a loss
//!     │   ├── lengths/, maps/                     a file for each block
//!     │   ├── message-ids, message-ids.old        for the duplicate window
//!     │   ├── positions                           of its sources
//!     │   ├── mark                                the Raft snapshot of a replica
//!     │   └── convert/, quarantine/               keys of blocks in conversion; damaged files
//!     ├── creations                   the journal of new streams and consumers
//!     ├── .journal/                   the journal of messages
//!     ├── .removed/                   own files that are being removed
//!     └── .restoring/ACCOUNT/NAME/    a staged stream, in a store directory of its own
//! ```
//!
//! `docs/internals/store.md` lists all files. In this module, *own* always means a file below `nats-rs`.
//!
//! # Rules
//!
//! **The directory in `jetstream` decides whether a stream exists.** A stream has files in both trees, and no operation changes both
//! at once. So that directory is the first to go in a deletion, and the last to arrive in a restore, each time in one step. A crash
//! leaves the whole stream or none, and [`StoreDirectory::sweep`] removes the rest at the next start.
//!
//! **A new stream first clears the own files of its name.** nats-server deletes a stream without them, so they can outlive it. A later stream
//! of that name would take them for its own: its metadata could be repaired from the old copy, and the old sequences would count as
//! lost. `clear_own` lists the files that a creation and a restore remove.
//!
//! **What is incomplete is reported, and left where it is.** A directory without usable metadata may still have all its messages.
//! It keeps its name until a deletion names it. Only a directory that a crash has kept from being made ([`is_unmade`]) is removed.

mod deleted;
mod fresh_start;
mod guard;
mod labels;
mod names;
mod replica;
mod sweep;

pub use deleted::{Deletion, KeptStream};
pub use labels::{CLUSTER_DIRECTORIES, Label};
pub use names::sync_names;
pub use sweep::is_unmade;

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::Disk;
use parking_lot::Mutex;
use store_scan::consumer::{ConsumerStoreConfig, Durability};
use store_scan::key_copy::STREAM_KEY;
use store_scan::key_ring::DirectoryKeys;
use store_scan::meta_files::MetaProblem;
use store_scan::own_name::own_name;
use store_scan::paths::{
    CONSUMER_META, CONSUMERS, HIGH_WATER, LENGTHS, MAPS, MSGS, OWN_CONSUMERS, OWN_META, RELEASING,
};
use store_scan::store_paths::StorePaths;

use crate::consumer::{ConsumerLocation, FileConsumerStore};
use crate::creation_journal::CreationJournal;
use crate::error::{Error, Result};
use crate::file::{Evidence, MESSAGE_IDS, OLD_MESSAGE_IDS, POSITIONS};
use crate::location::{StoreKeys, StoreLocation};
use crate::meta_pair::{Meta, MetaPair, create_dir, create_dir_durably};
use crate::snapshot_write::SNAPSHOT;

// Hidden names, which no account has.
const REMOVED: &str = ".removed";
const RESTORING: &str = ".restoring";
const STREAMS: &str = "streams";

/// Everything under one `store_dir`.
#[derive(Clone, Debug)]
pub struct StoreDirectory {
    disk: Arc<dyn Disk>,
    paths: Arc<StorePaths>,
    keys: Option<Arc<DirectoryKeys>>,
    durability: Durability,
    journal: Option<Arc<CreationJournal>>,
    /// Held while the directories of an account are created.
    creating_accounts: Arc<Mutex<()>>,
}

/// A stream or consumer that was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundAsset {
    /// Its name, which is that of its directory.
    pub name: String,
    /// The JSON of its `meta.inf`, or why it cannot be used. Then it is left where it is.
    pub meta: std::result::Result<Vec<u8>, MetaProblem>,
    /// Whether that comes from the second copy, because the files do not fit; see [`StoreDirectory::repair_stream`].
    pub is_from_copy: bool,
}

impl StoreDirectory {
    /// A store directory that we make ourselves. One that a user names may have another layout, see [`StorePaths::find`].
    pub fn new(disk: Arc<dyn Disk>, root: &Path, keys: Option<DirectoryKeys>) -> Self {
        Self::of(disk, StorePaths::beside(root), keys)
    }

    /// The store at these paths.
    pub fn of(disk: Arc<dyn Disk>, paths: StorePaths, keys: Option<DirectoryKeys>) -> Self {
        let paths = Arc::new(paths);
        let keys = keys.map(Arc::new);
        let creating_accounts = Arc::default();
        Self { disk, paths, keys, durability: Durability::Synced, journal: None, creating_accounts }
    }

    /// Returns the directory of a journal. Its new streams and consumers are durable after [`CreationJournal::commit`].
    pub fn with_journal(journal: &Arc<CreationJournal>, paths: StorePaths, keys: Option<DirectoryKeys>) -> Self {
        Self { journal: Some(Arc::clone(journal)), ..Self::of(Arc::<CreationJournal>::clone(journal), paths, keys) }
    }

    /// Returns the same directory, in which streams are created, changed and deleted with this durability. By default, each such
    /// call returns only after its syncs.
    pub fn with_durability(&self, durability: Durability) -> Self {
        Self { durability, ..self.clone() }
    }

    pub fn disk(&self) -> &Arc<dyn Disk> {
        &self.disk
    }

    pub fn paths(&self) -> &StorePaths {
        &self.paths
    }

    fn account_dir(&self, account: &str) -> PathBuf {
        self.paths.jetstream.join(account)
    }

    fn streams_dir(&self, account: &str) -> PathBuf {
        self.account_dir(account).join(STREAMS)
    }

    fn own_stream_dir(&self, account: &str, stream: &str) -> PathBuf {
        self.paths.own_stream_dir(account, stream)
    }

    fn store_keys(&self, account: &str) -> Option<StoreKeys> {
        let keys = self.keys.as_deref()?.clone();
        let DirectoryKeys { cipher, current, previous } = keys;
        Some(StoreKeys { cipher, current, previous, account: account.to_owned() })
    }

    /// Where a stream's files are.
    pub fn stream_location(&self, account: &str, stream: &str) -> StoreLocation {
        let dir = self.streams_dir(account).join(stream);
        StoreLocation {
            disk: Arc::clone(&self.disk),
            dir,
            layout: self.paths.layout.clone(),
            keys: self.store_keys(account),
        }
    }

    /// Where a consumer's files are.
    pub fn consumer_location(&self, account: &str, stream: &str, consumer: &str) -> ConsumerLocation {
        ConsumerLocation {
            disk: Arc::clone(&self.disk),
            stream: stream.to_owned(),
            name: consumer.to_owned(),
            dir: self.streams_dir(account).join(stream).join(CONSUMERS).join(consumer),
            own_dir: self.own_stream_dir(account, stream).join(OWN_CONSUMERS),
            keys: self.store_keys(account),
            journal: self.journal.clone(),
        }
    }

    /// The metadata files of a stream or consumer that a start would restore from their second copies, with their bytes.
    pub fn restorable_meta(
        &self,
        account: &str,
        stream: &str,
        consumer: Option<&str>,
    ) -> Result<Vec<(&'static str, Vec<u8>)>> {
        match consumer {
            None => self.stream_meta(account, stream).restorable(),
            Some(consumer) => self.consumer_location(account, stream, consumer).meta_pair().restorable(),
        }
    }

    pub(crate) fn stream_meta(&self, account: &str, stream: &str) -> MetaPair {
        MetaPair {
            disk: Arc::clone(&self.disk),
            dir: self.streams_dir(account).join(stream),
            copy: self.own_stream_dir(account, stream).join(OWN_META),
            key_copy: self.own_stream_dir(account, stream).join(STREAM_KEY),
            hash_name: stream.to_owned(),
            key_name: stream.to_owned(),
            keys: self.store_keys(account),
            durability: self.durability,
        }
    }

    /// The names of the directories in `dir` that are not hidden, sorted; none if it is missing.
    fn list(&self, dir: &Path) -> Result<Vec<String>> {
        match self.disk.list_dirs(dir) {
            Ok(names) => Ok(names.into_iter().filter(|name| !name.starts_with('.')).collect()),
            Err(error) if error.is_not_found() => Ok(Vec::new()),
            Err(error) => Err(error.into()),
        }
    }

    /// The accounts that have streams, sorted. The directories of nats-server's Raft groups have no `streams`, and are left out.
    ///
    /// # Errors
    /// The disk fails. That also applies to all following methods.
    pub fn accounts(&self) -> Result<Vec<String>> {
        let mut accounts = Vec::new();
        for name in self.list(&self.paths.jetstream)? {
            if self.disk.exists(&self.streams_dir(&name))? {
                accounts.push(name);
            }
        }
        Ok(accounts)
    }

    /// The streams of an account, sorted.
    pub fn streams(&self, account: &str) -> Result<Vec<FoundAsset>> {
        let mut streams = Vec::new();
        for name in self.list(&self.streams_dir(account))? {
            let read = self.stream_meta(account, &name).read();
            let is_missing = matches!(read, Ok(Err(MetaProblem::Missing { .. })));
            if is_missing && self.is_unmade(&self.streams_dir(account).join(&name)).unwrap_or(false) {
                // A link to an empty directory is a place that an operator has prepared for a stream.
                continue;
            }
            streams.push(found(read, name));
        }
        Ok(streams)
    }

    /// The streams of an account of which only own files are left, sorted. Their directories are lost, or nats-server has deleted them.
    pub fn missing_streams(&self, account: &str) -> Result<Vec<String>> {
        let own = self.paths.own_dir().join(account).join(STREAMS);
        let mut missing = Vec::new();
        for name in self.list(&own)? {
            if !self.disk.exists(&own.join(&name).join(OWN_META))? {
                // Without a second copy of the metadata, nothing shows that the stream has existed.
                continue;
            }
            if self.disk.exists(&self.streams_dir(account).join(&name))? {
                continue;
            }
            if self.disk.exists(&self.streams_dir(account).join(hidden_name(&name)))? {
                // A crash has interrupted its deletion, which the next start finishes.
                continue;
            }
            missing.push(name);
        }
        Ok(missing)
    }

    /// The consumers of a stream of which only own files are left, sorted. Their directories are lost, or nats-server has deleted them.
    pub fn missing_consumers(&self, account: &str, stream: &str) -> Result<Vec<String>> {
        let own = match self.disk.list(&self.own_stream_dir(account, stream).join(OWN_CONSUMERS)) {
            Err(error) if error.is_not_found() => return Ok(Vec::new()),
            entries => entries?,
        };
        let existing = self.list(&self.streams_dir(account).join(stream).join(CONSUMERS))?;
        let copies_of_existing: BTreeSet<String> = existing.iter().map(|name| own_name(name, CONSUMER_META)).collect();
        let mut missing = Vec::new();
        for entry in &own {
            if entry.is_dir || copies_of_existing.contains(&entry.name) {
                continue;
            }
            // Only a second copy of the metadata counts, not a key or a log.
            if let Some(name) = entry.name.strip_suffix(CONSUMER_META) {
                missing.push(name.to_owned());
            }
        }
        missing.sort_unstable();
        Ok(missing)
    }

    /// The consumers of a stream, sorted.
    pub fn consumers(&self, account: &str, stream: &str) -> Result<Vec<FoundAsset>> {
        let mut consumers = Vec::new();
        for name in self.list(&self.streams_dir(account).join(stream).join(CONSUMERS))? {
            let read = self.consumer_location(account, stream, &name).meta_pair().read();
            consumers.push(found(read, name));
        }
        Ok(consumers)
    }

    /// Makes a stream's directory with its metadata; `meta` is the JSON of `meta.inf`. As durable on return as
    /// [`StoreDirectory::with_durability`] and [`StoreDirectory::with_journal`] say.
    ///
    /// # Errors
    /// [`Error::BadName`]; [`Error::AlreadyThere`], also for a directory that has files but no usable metadata.
    pub fn create_stream(&self, account: &str, stream: &str, meta: &[u8]) -> Result<StoreLocation> {
        check_name(account)?;
        check_name(stream)?;
        let location = self.stream_location(account, stream);
        if self.disk.exists(&location.dir)? {
            let was_unmade = self.remove_unmade(&location.dir)?;
            if !was_unmade {
                return Err(Error::AlreadyThere { name: stream.to_owned() });
            }
        }
        self.clear_own(account, stream)?;
        // Also for a stream that is not synced: the next one of the account takes these directories as durable.
        self.create_account_dirs(account)?;
        if let Err(error) = self.stream_meta(account, stream).create(meta, &[MSGS], self.journal.as_deref()) {
            // An incomplete directory would block the name.
            let _ = self.delete_stream(account, stream);
            return Err(error);
        }
        Ok(location)
    }

    /// Creates a consumer as [`FileConsumerStore::create`] does, but through the journal if there is one. The caller knows
    /// that no consumer has this name, not even an offline one.
    pub fn create_consumer(
        &self,
        location: ConsumerLocation,
        config: ConsumerStoreConfig,
        meta: &[u8],
    ) -> Result<FileConsumerStore> {
        // A deletion that has failed leaves the files of an earlier consumer with this name. The new one would continue at their
        // position. And after a power failure, the journal would find their metadata valid, and keep it. So they are removed first.
        if self.disk.exists(&location.dir)? || self.disk.exists(&location.removal().aside)? {
            FileConsumerStore::remove(&location)?;
        }
        let dir = location.dir.clone();
        let created = FileConsumerStore::create_with(location, config, meta, self.journal.as_deref());
        if created.as_ref().is_err_and(Error::is_disk_full) {
            // Clients try again under other names. What cannot be removed now goes at the next start.
            let _ = self.remove_unmade(&dir);
        }
        created
    }

    /// Replaces the metadata of a stream, as durably as [`StoreDirectory::with_durability`] says. A crash leaves the old or the new.
    ///
    /// # Errors
    /// [`Error::Key`] for an encrypted stream whose key does not open.
    pub fn update_stream(&self, account: &str, stream: &str, meta: &[u8]) -> Result<()> {
        let pair = self.stream_meta(account, stream);
        pair.check_room(meta.len() as u64)?;
        pair.write(meta).map(|_| ())
    }

    /// Gives metadata that another server has written a second copy, and seals it if the store is encrypted by now.
    ///
    /// Returns whether it has sealed it. A caller that has opened the stream's messages must then reopen them, because their state is
    /// sealed with the same key.
    ///
    /// # Errors
    /// The disk fails or is full: the metadata is as it was, or as it should be.
    pub fn secure_stream(&self, account: &str, stream: &str) -> Result<bool> {
        let pair = self.stream_meta(account, stream);
        let Ok(meta) = pair.read()? else { return Ok(false) };
        let needs_seal = self.keys.is_some() && meta.is_plain;
        if needs_seal {
            pair.convert(&meta)?;
        }
        pair.keep_copy()?;
        Ok(needs_seal)
    }

    /// Repairs a stream's metadata from the second copy if its files do not fit each other. Returns whether it did.
    pub fn repair_stream(&self, account: &str, stream: &str) -> Result<bool> {
        let pair = self.stream_meta(account, stream);
        let is_repaired = pair.repair()?;
        if is_repaired {
            // If this fails, a later loss may go unnoticed. That is no reason to keep the stream offline.
            let _ = Evidence::new(&self.paths.layout, &pair.dir, stream).follow_restored_meta(&*self.disk);
        }
        Ok(is_repaired)
    }

    /// Removes a stream with its consumers, and its account's directory if it was the last. As durable on return as
    /// [`StoreDirectory::with_durability`] says.
    ///
    /// | After this step | A start after a crash finds |
    /// |---|---|
    /// | 1. The directory is renamed to `.NAME` | no stream. It takes the other steps; nats-server also removes `.NAME` |
    /// | 2. The own files are removed | no stream, and removes `.NAME` |
    /// | 3. `.NAME` is removed | nothing |
    ///
    /// `.NAME` must go last. Own files without it would be reported as a [lost stream](StoreDirectory::missing_streams).
    ///
    /// # Errors
    /// The disk fails. A stream that is not there is no error.
    pub fn delete_stream(&self, account: &str, stream: &str) -> Result<()> {
        check_name(account)?;
        check_name(stream)?;
        let streams = self.streams_dir(account);
        let hidden = streams.join(hidden_name(stream));
        // An earlier deletion may have failed, and its rest would make the rename fail.
        self.disk.remove_tree(&hidden)?;
        if self.disk.exists(&streams.join(stream))? {
            self.disk.rename(&streams.join(stream), &hidden)?;
            self.sync_dir(&streams)?;
        }
        self.remove_own(account, stream)?;
        self.disk.remove_tree(&hidden)?;
        self.remove_account_if_empty(account)
    }

    fn remove_account_if_empty(&self, account: &str) -> Result<()> {
        for part in [self.streams_dir(account), self.account_dir(account)] {
            match self.disk.remove_dir(&part) {
                // The attempt shows this at once. A list would read the names of all other streams.
                Err(error) if error.source.kind() == ErrorKind::DirectoryNotEmpty => return Ok(()),
                // Another deletion may be removing the directories at the same time.
                Err(error) if error.is_not_found() => return Ok(()),
                // A link to a place on another disk, which is to stay in use.
                Err(error) if error.source.kind() == ErrorKind::NotADirectory => return Ok(()),
                // A mount point, or a parent without the permission to write, fails before the entries are looked at.
                Err(_) if self.disk.list(&part).is_ok_and(|entries| !entries.is_empty()) => return Ok(()),
                removed => removed?,
            }
        }
        self.sync_dir(&self.paths.jetstream)
    }

    /// Syncs a directory, unless [`StoreDirectory::with_durability`] has waived that.
    fn sync_dir(&self, dir: &Path) -> Result<()> {
        if self.durability == Durability::Synced {
            self.disk.sync_dir(dir)?;
        }
        Ok(())
    }

    /// Removes all own files of a stream.
    fn remove_own(&self, account: &str, stream: &str) -> Result<()> {
        self.remove_own_dir(&self.own_stream_dir(account, stream), &format!("{account}.{stream}"))
    }

    /// Removes the own files that a new stream must not inherit from an earlier one of its name. The quarantine stays.
    fn clear_own(&self, account: &str, stream: &str) -> Result<()> {
        let own = self.own_stream_dir(account, stream);
        if !self.disk.exists(&own)? {
            return Ok(());
        }
        self.remove_own_dir(&own.join(OWN_CONSUMERS), &format!("{account}.{stream}"))?;
        self.disk.remove_tree(&own.join(LENGTHS))?;
        self.disk.remove_tree(&own.join(MAPS))?;
        // The new stream has neither the sequences nor the message ids of the old one.
        for name in [SNAPSHOT, OWN_META, STREAM_KEY, HIGH_WATER, MESSAGE_IDS, OLD_MESSAGE_IDS, RELEASING] {
            let file = own.join(name);
            if self.disk.exists(&file)? {
                self.disk.remove_file(&file)?;
                self.sync_dir(&own)?;
            }
        }
        // Nor has it left a group. With this label, a new replica would not replay its log after a crash, although only the log
        // has its state until the first snapshot.
        self.set_label(account, stream, Label::Standalone, None)
    }

    /// Removes a directory of own files, by way of `.removed/NAME`.
    ///
    /// A crash during the removal of a tree leaves some of its files, and a later stream of the same name could take such a second copy
    /// for its own. So the directory first leaves its place in one rename.
    fn remove_own_dir(&self, dir: &Path, name: &str) -> Result<()> {
        if !self.disk.exists(dir)? {
            return Ok(());
        }
        let removed = self.paths.own_dir().join(REMOVED);
        let gone = removed.join(own_name(name, ""));
        let moved = create_dir(&*self.disk, &removed, self.durability).and_then(|()| {
            self.disk.remove_tree(&gone)?;
            Ok(self.disk.rename(dir, &gone)?)
        });
        match moved {
            // The rename needs space, but a deletion must work on a full disk. After a crash, the next start or creation removes the rest.
            Err(Error::Disk(error)) if error.is_out_of_space() => self.disk.remove_tree(dir)?,
            moved => moved?,
        }
        if let Some(parent) = dir.parent() {
            self.sync_dir(parent)?;
        }
        Ok(self.disk.remove_tree(&gone)?)
    }

    /// Returns an empty store directory in which a stream can be built. It stays invisible until [`StoreDirectory::take_staged`].
    ///
    /// # Errors
    /// [`Error::BadName`]; [`Error::AlreadyThere`].
    pub fn stage(&self, account: &str, stream: &str) -> Result<Self> {
        check_name(account)?;
        check_name(stream)?;
        if self.disk.exists(&self.stream_location(account, stream).dir)? {
            return Err(Error::AlreadyThere { name: stream.to_owned() });
        }
        self.stage_as(account, stream)
    }

    /// As [`StoreDirectory::stage`], under any `name`. So the same stream can be made twice at the same time.
    pub fn stage_as(&self, account: &str, name: &str) -> Result<Self> {
        check_name(account)?;
        check_name(name)?;
        let root = self.paths.own_dir().join(RESTORING).join(account).join(name);
        self.disk.remove_tree(&root)?;
        create_dir_durably(&*self.disk, &root)?;
        Ok(self.at(&root))
    }

    /// Removes what was staged.
    ///
    /// # Errors
    /// The disk fails; the next sweep removes it.
    pub fn discard(&self, staged: &Self) -> Result<()> {
        Ok(self.disk.remove_tree(staged.root())?)
    }

    /// Moves a staged stream into this store.
    ///
    /// Its own files come first. Its directory in `jetstream` comes last and in one step, so a crash leaves the whole stream or none.
    ///
    /// # Errors
    /// [`Error::AlreadyThere`], or the disk fails.
    pub fn take_staged(&self, staged: &Self, account: &str, stream: &str) -> Result<StoreLocation> {
        let location = self.stream_location(account, stream);
        if self.disk.exists(&location.dir)? {
            return Err(Error::AlreadyThere { name: stream.to_owned() });
        }
        self.clear_own(account, stream)?;
        self.create_account_dirs(account)?;
        // It may have been built without syncs. After a power failure, the stream would then exist with incomplete files.
        disk::sync_tree(&*self.disk, staged.root(), 0)?;

        let from = staged.own_stream_dir(account, stream);
        let own = self.own_stream_dir(account, stream);
        create_dir_durably(&*self.disk, &own)?;
        for part in [OWN_META, STREAM_KEY, OWN_CONSUMERS, MESSAGE_IDS, OLD_MESSAGE_IDS, POSITIONS, LENGTHS, MAPS] {
            if self.disk.exists(&from.join(part))? {
                self.disk.move_tree(&from.join(part), &own.join(part))?;
            }
        }
        self.disk.sync_dir(&own)?;

        let streams = self.streams_dir(account);
        self.disk.move_tree(&staged.stream_location(account, stream).dir, &location.dir)?;
        self.disk.sync_dir(&streams)?;
        self.discard(staged)?;
        Ok(location)
    }
}

/// What was found of one stream or consumer. Unreadable files are reported for it alone and do not affect others.
fn found(read: Result<std::result::Result<Meta, MetaProblem>>, name: String) -> FoundAsset {
    let read = read.unwrap_or_else(|error| Err(MetaProblem::Unreadable { reason: error.to_string() }));
    let is_from_copy = read.as_ref().is_ok_and(|meta| meta.is_restored);
    FoundAsset { name, meta: read.map(|meta| meta.json), is_from_copy }
}

/// What the directory of a stream is called while it is removed.
fn hidden_name(stream: &str) -> String {
    own_name(&format!(".{stream}"), "")
}

/// Checks the name of an account, stream or consumer. It becomes a directory, which must not be elsewhere or hidden.
///
/// # Errors
/// [`Error::BadName`].
pub fn check_name(name: &str) -> Result<()> {
    /// The limit of common file systems, in bytes.
    const NAME_LEN_MAX: usize = 255;

    let is_one_file_name = (1..=NAME_LEN_MAX).contains(&name.len()) && !name.contains(['/', '\\', '\0']);
    // That includes `..`, and the names of streams that are being deleted.
    let is_hidden = name.starts_with('.');
    if !is_one_file_name || is_hidden {
        return Err(Error::BadName { name: name.to_owned() });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;
    use disk::{CrashOutcome, Operation, SimDisk};
    use store_format::cipher::{Cipher, ServerKey};

    use super::*;
    use crate::fixtures::Fixture;
    use crate::{AckPolicy, ConsumerStore, FileStore, NewMessage, StoreConfig};

    const META: &[u8] = b"{\"name\":\"S\"}";

    fn directory(disk: &SimDisk) -> StoreDirectory {
        StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None)
    }

    fn names(list: &[FoundAsset]) -> Vec<&str> {
        list.iter().map(|asset| asset.name.as_str()).collect()
    }

    #[test]
    fn the_streams_and_consumers_of_other_servers_are_listed() {
        for name in ["go-store-plain", "go-store-wq", "go-store-chacha", "go-store-aes", "go-store-old210"] {
            let fixture = Fixture::unpack(name);
            let keys = fixture.keys().map(|StoreKeys { cipher, current, previous, .. }| DirectoryKeys {
                cipher,
                current,
                previous,
            });
            let directory = StoreDirectory::new(Arc::new(fixture.disk.clone()), Path::new("/"), keys);
            let before = fixture.disk.files();
            let account = fixture.truth["account"].as_str().expect("a name");
            assert!(directory.accounts().expect("readable").iter().any(|known| known == account));
            let streams = directory.streams(account).expect("readable");
            for (stream, truth) in fixture.streams() {
                if truth["config"]["storage"] == "memory" {
                    continue;
                }
                let found = streams.iter().find(|found| found.name == stream).expect("it is listed");
                let json =
                    serde_json::from_slice::<serde_json::Value>(found.meta.as_ref().expect("fits")).expect("JSON");
                assert_eq!(json["name"], stream.as_str());
                let consumers = directory.consumers(account, &stream).expect("readable");
                assert!(consumers.iter().all(|consumer| consumer.meta.is_ok()), "{consumers:?}");
            }
            assert_eq!(fixture.disk.files(), before, "listing changes nothing");
        }
    }

    #[test]
    fn what_has_no_usable_metadata_is_reported_and_stays() {
        let disk = SimDisk::new(1);
        let directory = directory(&disk);
        directory.create_stream("A", "S", META).expect("there is space");
        disk.insert(Path::new("/data/jetstream/A/streams/BARE/msgs/1.blk"), b"");
        let found = directory.streams("A").expect("readable");
        assert_eq!(names(&found), ["BARE", "S"]);
        assert_eq!(found[0].meta, Err(MetaProblem::Missing { file: "meta.inf" }));
        assert_eq!(found[1].meta, Ok(META.to_vec()));
        let path = Path::new("/data/jetstream/A/streams/S/meta.inf");
        assert!(disk.flip(path, 2, 1));
        let found = directory.streams("A").expect("readable");
        assert_eq!((&found[1].meta, found[1].is_from_copy), (&Ok(META.to_vec()), true));
        assert!(directory.repair_stream("A", "S").expect("there is space"));
        assert_eq!(disk.contents(path), Some(META.to_vec()));
        assert!(disk.contents(Path::new("/data/jetstream/A/streams/BARE/msgs/1.blk")).is_some());
        assert!(matches!(directory.create_stream("A", "BARE", META), Err(Error::AlreadyThere { .. })));
        for bad in ["", "..", ".x", "a/b", "a\\b"] {
            assert!(matches!(directory.create_stream("A", bad, META), Err(Error::BadName { .. })), "{bad}");
            assert!(matches!(directory.delete_stream("A", bad), Err(Error::BadName { .. })), "{bad}");
        }
    }

    #[test]
    fn what_was_never_made_whole_is_gone_at_the_next_start() {
        let disk = SimDisk::new(1);
        let directory = directory(&disk);
        fill(&directory).expect("there is space");
        let streams = Path::new("/data/jetstream/A/streams");
        for unmade in ["EMPTY", "KEYED", "S/obs/EMPTY"] {
            disk.create_dir_all(&streams.join(unmade)).expect("there is space");
        }
        disk.insert(&streams.join("KEYED/meta.key"), b"key");
        disk.insert(&streams.join("LOST/msgs/1.blk"), b"what is left of one");
        directory.create_stream("A", "EMPTY", META).expect("nothing is there");
        assert!(directory.sweep().is_empty(), "the disk works");
        assert_eq!(names(&directory.streams("A").expect("readable")), ["EMPTY", "LOST", "S"]);
        assert_eq!(names(&directory.consumers("A", "S").expect("readable")), ["C"]);
    }

    #[test]
    fn a_stream_that_is_refused_for_lack_of_space_leaves_its_name_free() {
        let disk = SimDisk::new(1);
        let directory = directory(&disk);
        directory.create_stream("A", "OTHER", META).expect("there is space");
        disk.set_capacity(Some(disk.files().iter().map(|(_, bytes)| bytes.len() as u64).sum::<u64>() + 4));
        assert!(directory.create_stream("A", "S", META).expect_err("there is none").is_disk_full());
        disk.heal();
        directory.create_stream("A", "S", META).expect("there is space again");
    }

    #[test]
    fn streams_and_accounts_may_be_links_to_other_places() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().join("data");
        let directory = StoreDirectory::new(Arc::new(disk::RealDisk), &root, None);
        for name in ["S", "T"] {
            directory.create_stream("A", name, META).expect("there is space");
        }
        let link = |place: &Path| {
            let elsewhere = folder.path().join(place.file_name().expect("a name"));
            std::fs::rename(place, &elsewhere).expect("moved");
            std::os::unix::fs::symlink(&elsewhere, place).expect("linked");
            elsewhere
        };
        let account = root.join("jetstream/A");
        let (stream, account) = (link(&account.join("streams/S")), link(&account));
        std::os::unix::fs::symlink(folder.path().join("nowhere"), root.join("jetstream/DANGLING")).expect("linked");
        assert!(directory.sweep().is_empty(), "the disk works");
        assert_eq!(directory.accounts().expect("readable"), ["A"]);
        assert_eq!(names(&directory.streams("A").expect("readable")), ["S", "T"]);
        assert!(matches!(directory.create_stream("A", "S", META), Err(Error::AlreadyThere { .. })));
        for name in ["S", "T"] {
            directory.delete_stream("A", name).expect("the disk works");
        }
        assert!(std::fs::read_dir(stream).expect("the operator made it").next().is_none(), "nothing is left in it");
        assert!(account.exists() && directory.streams("A").expect("readable").is_empty());
        // A place that was prepared for a stream is used.
        let place = folder.path().join("place");
        std::fs::create_dir_all(&place).expect("made");
        std::fs::create_dir_all(account.join("streams")).expect("made");
        std::os::unix::fs::symlink(&place, account.join("streams/P")).expect("linked");
        assert!(directory.sweep().is_empty(), "the disk works");
        assert_eq!(names(&directory.streams("A").expect("readable")), [""; 0]);
        directory.create_stream("A", "P", META).expect("there is space");
        assert!(place.join("meta.inf").exists());
    }

    #[test]
    fn a_plain_stream_is_sealed_once_the_store_is_encrypted() {
        let disk = SimDisk::new(1);
        let plain = directory(&disk);
        fill(&plain).expect("there is space");
        let keys = DirectoryKeys { cipher: Cipher::Aes, current: ServerKey::new("k"), previous: None };
        let sealed = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), Some(keys));
        assert!(!plain.secure_stream("A", "S").expect("the disk works"), "there is no key");
        assert!(sealed.secure_stream("A", "S").expect("the disk works"));
        assert!(!sealed.secure_stream("A", "S").expect("the disk works"), "it is done");
        let path = Path::new("/data/jetstream/A/streams/S/meta.inf");
        assert_ne!(disk.contents(path).expect("it is there"), META);
        assert_eq!(sealed.streams("A").expect("readable")[0].meta, Ok(META.to_vec()));
        assert_eq!(plain.streams("A").expect("readable")[0].meta, Err(MetaProblem::NoKey));
        let location = sealed.stream_location("A", "S");
        FileStore::open(location, StoreConfig::new("S"), Timestamp::EPOCH).expect("opens").stop().expect("writes");
    }

    fn fill(directory: &StoreDirectory) -> Result<()> {
        let location = directory.create_stream("A", "S", META)?;
        FileStore::open(location, StoreConfig::new("S"), Timestamp::EPOCH)?.stop()?;
        let consumer = directory.consumer_location("A", "S", "C");
        FileConsumerStore::create(consumer, ConsumerStoreConfig::new(AckPolicy::Explicit), b"{}")?.stop()
    }

    #[test]
    fn a_young_stream_that_lost_its_block_knows_what_it_had_also_with_restored_metadata() {
        for is_meta_lost in [false, true] {
            let disk = SimDisk::new(1);
            let directory = directory(&disk);
            let location = directory.create_stream("A", "S", META).expect("there is space");
            let mut store = FileStore::create(location.clone(), StoreConfig::new("S")).expect("there is space");
            for _ in 0..8 {
                let message = NewMessage { subject: b"s", headers: b"", payload: b"it" };
                store.append(message, Timestamp::EPOCH).expect("there is space");
                store.sync_now().expect("the disk works");
            }
            let disk = disk.after_crash(CrashOutcome::Kept);
            let directory = StoreDirectory { disk: Arc::new(disk.clone()), ..directory };
            disk.remove_file(&location.dir.join("msgs/1.blk")).expect("it is there");
            if is_meta_lost {
                disk.remove_file(&location.dir.join("meta.inf")).expect("it is there");
            }
            assert_eq!(directory.repair_stream("A", "S").expect("there is space"), is_meta_lost);
            let location = directory.stream_location("A", "S");
            let store = FileStore::open(location, StoreConfig::new("S"), Timestamp::EPOCH).expect("readable");
            assert_eq!((store.lost().seqs.len(), store.state().last_seq), (8, 8), "{is_meta_lost}");
        }
    }

    #[test]
    fn a_deleted_stream_leaves_nothing_behind() {
        let disk = SimDisk::new(1);
        let directory = directory(&disk);
        fill(&directory).expect("there is space");
        assert_eq!(names(&directory.consumers("A", "S").expect("readable")), ["C"]);
        directory.delete_stream("A", "S").expect("the disk works");
        directory.delete_stream("A", "S").expect("a second time is no error");
        assert_eq!((disk.files(), directory.accounts().expect("readable")), (Vec::new(), Vec::new()));
    }

    #[test]
    fn a_deletion_neither_lists_the_other_streams_nor_has_to_remove_their_directory() {
        for operation in [Operation::List, Operation::RemoveDir] {
            let disk = SimDisk::new(1);
            let directory = directory(&disk);
            directory.create_stream("A", "S", META).expect("there is space");
            let (path_part, kind) = ("jetstream/A/streams".to_owned(), disk::FaultKind::Device);
            // The first two lists look for what an earlier deletion has left in `.T`.
            let skip = if operation == Operation::List { 2 } else { 0 };
            disk.add_fault(disk::Fault { operation, path_part, skip, times: u64::MAX, kind });
            directory.delete_stream("A", "T").expect("another stream is left");
            disk.heal();
            assert_eq!(names(&directory.streams("A").expect("readable")), ["S"]);
        }
    }

    #[test]
    fn a_stream_is_deleted_where_no_directory_can_be_made() {
        let disk = SimDisk::new(1);
        let directory = directory(&disk);
        fill(&directory).expect("there is space");
        let (operation, kind) = (Operation::CreateDir, disk::FaultKind::Full);
        disk.add_fault(disk::Fault { operation, path_part: String::new(), skip: 0, times: u64::MAX, kind });
        disk.set_capacity(Some(0));
        directory.delete_stream("A", "S").expect("it needs no space");
        assert_eq!(disk.files(), Vec::new());
    }

    #[test]
    fn the_longest_names_are_made_and_deleted_on_a_real_disk() {
        let folder = tempfile::tempdir().expect("a folder");
        let directory = StoreDirectory::new(Arc::new(disk::RealDisk), folder.path(), None);
        let name = "x".repeat(255);
        for _ in 0..2 {
            directory.create_stream("A", &name, META).expect("nothing is there");
            let consumer = directory.consumer_location("A", &name, &name);
            let config = ConsumerStoreConfig::new(AckPolicy::Explicit);
            let mut store = FileConsumerStore::create(consumer.clone(), config, b"{}").expect("there is space");
            store.stop().expect("there is space");
            FileConsumerStore::remove(&consumer).expect("the disk works");
            directory.delete_stream("A", &name).expect("the disk works");
        }
        assert!(directory.accounts().expect("readable").is_empty());
    }

    #[test]
    fn a_stream_begins_in_its_new_directory() {
        let disk = SimDisk::new(1);
        let location = directory(&disk).create_stream("A", "S", META).expect("there is space");
        let mut store = FileStore::create(location.clone(), StoreConfig::new("S")).expect("there is space");
        let message = NewMessage { subject: b"s", headers: b"", payload: b"it" };
        store.append(message, Timestamp::EPOCH).expect("there is space");
        store.stop().expect("the disk works");
        drop(store);
        let store = FileStore::open(location, StoreConfig::new("S"), Timestamp::EPOCH).expect("readable");
        assert_eq!((store.state().msgs, store.state().last_seq), (1, 1));
    }

    #[test]
    fn a_creation_without_a_journal_waits_for_the_device_twice_and_other_servers_find_it_after_a_power_cut() {
        let disk = SimDisk::new(1);
        let live = directory(&disk);
        fill(&live).expect("there is space");
        let before = disk.history().len();
        live.create_stream("A", "T", META).expect("there is space");
        let config = ConsumerStoreConfig::new(AckPolicy::Explicit);
        FileConsumerStore::create(live.consumer_location("A", "S", "D"), config, META).expect("there is space");
        let history = disk.history().split_off(before);
        let is_sync = |(operation, _): &(Operation, PathBuf)| matches!(operation, Operation::Sync | Operation::SyncDir);
        let steps = history.split(|(operation, _)| matches!(operation, Operation::Write | Operation::Rename));
        assert_eq!(steps.filter(|together| together.iter().any(is_sync)).count(), 4, "{history:?}");
        let after = directory(&disk.after_crash(CrashOutcome::Lost));
        for found in [after.streams("A"), after.consumers("A", "S")] {
            let found = &found.expect("readable")[1];
            assert_eq!((&found.meta, found.is_from_copy), (&Ok(META.to_vec()), false));
        }
    }

    #[test]
    fn a_crash_leaves_a_whole_stream_or_none() {
        let whole = SimDisk::new(1);
        fill(&directory(&whole)).expect("there is space");
        let filled = whole.changes();
        directory(&whole).delete_stream("A", "S").expect("the disk works");
        let changes = whole.changes();
        for crash_at in 1..=changes {
            let disk = SimDisk::new(1);
            disk.crash_at(crash_at);
            let is_filled = fill(&directory(&disk)).is_ok();
            assert!(is_filled || crash_at <= filled);
            let _ = directory(&disk).delete_stream("A", "S");
            let mixed = (0..32).map(|seed| CrashOutcome::Mixed(crash_at * 32 + seed));
            for outcome in [CrashOutcome::Lost, CrashOutcome::Kept].into_iter().chain(mixed) {
                let after = disk.after_crash(outcome);
                let directory = directory(&after);
                let seen_offline = directory.missing_streams("A").expect("readable");
                assert!(!is_filled || seen_offline.is_empty(), "{crash_at} {outcome:?}");
                assert!(directory.sweep().is_empty(), "the disk works");
                let streams = directory.streams("A").expect("readable");
                let lost = [directory.missing_streams("A"), directory.missing_consumers("A", "S")];
                assert!(lost.into_iter().all(|lost| lost.expect("readable").is_empty()), "{crash_at} {outcome:?}");
                if streams.is_empty() {
                    assert!(!is_filled || after.files().is_empty(), "{crash_at} {outcome:?}: {:?}", after.files());
                    directory.create_stream("A", "S", META).expect("its name is free");
                    continue;
                }
                assert_eq!(streams[0].meta, Ok(META.to_vec()), "{crash_at} {outcome:?}");
                let consumers = directory.consumers("A", "S").expect("readable");
                if is_filled {
                    assert_eq!(names(&consumers), ["C"], "{crash_at} {outcome:?}");
                }
                assert!(consumers.iter().all(|consumer| consumer.meta.is_ok()), "{crash_at} {outcome:?}");
                directory.delete_stream("A", "S").expect("the disk works");
                directory.create_stream("A", "S", META).expect("there is space");
            }
        }
    }

    #[test]
    fn what_cannot_be_read_is_told_of_it_alone() {
        let disk = SimDisk::new(1);
        let directory = directory(&disk);
        fill(&directory).expect("there is space");
        let streams = Path::new("/data/jetstream/A/streams");
        for taken in ["T/meta.inf", "S/obs/D/meta.inf"] {
            disk.insert(&streams.join(taken).join("file"), b"a directory in its place");
        }
        disk.insert(Path::new("/data/jetstream/B/streams"), b"a file in the place of a directory");
        assert_eq!(directory.sweep().len(), 1);
        let told = |found: Vec<FoundAsset>| -> Vec<_> {
            let is_told = |asset: &FoundAsset| matches!(asset.meta, Err(MetaProblem::Unreadable { .. }));
            found.into_iter().map(|asset| (is_told(&asset), asset.name)).collect()
        };
        let named = |is_told, name: &str| (is_told, name.to_owned());
        assert_eq!(told(directory.streams("A").expect("readable")), [named(false, "S"), named(true, "T")]);
        assert_eq!(told(directory.consumers("A", "S").expect("readable")), [named(false, "C"), named(true, "D")]);
    }
}
