//! [`MetaPair`]: `meta.inf` with its checksum `meta.sum`, its key `meta.key`, and a second copy where other servers do
//! not look.
//!
//! `meta.inf` and `meta.sum` are two files, so a crash between their renames leaves two that do not fit, and the Go
//! server then leaves the stream out. The copy is one file: a change writes it first, and it decides when the two do not fit.
//! So a change has to sync the copy's bytes only; of the two it is enough that their names are. Nothing is ever removed
//! because metadata is missing.
//!
//! [`MetaFiles`] reads the files, and has the format of the copy.
//!
//! Not syncing the bytes of `meta.inf` and `meta.sum` has a price on file systems that do not write replaced files by
//! themselves. There, nats-server may reject a configuration that was changed seconds before a power failure, until a
//! start of nats-rs has repaired it. With `sync_interval`, nothing is synced.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{DirEntry, Disk, OpenMode};
use store_format::checksum::{Checksum, Hasher};
use store_format::cipher::{AssetKey, Cipher};
use store_format::meta::sum_text;
use store_scan::consumer::Durability;
use store_scan::key_copy::is_damaged;
use store_scan::meta_files::{META_LEN_MAX, MetaBytes, MetaFiles, MetaProblem, is_json};
use store_scan::paths::{META, SUM};

use crate::creation_journal::{Creation, CreationJournal, LateFile};
use crate::error::{Error, Result};
use crate::location::StoreKeys;
use crate::sync_request::staging_path;

const KEY: &str = "meta.key";
const KEY_LEN_MAX: u64 = 1024;

/// The metadata files of one stream or consumer.
#[derive(Clone, Debug)]
pub(crate) struct MetaPair {
    pub(crate) disk: Arc<dyn Disk>,
    /// The directory with `meta.inf`.
    pub(crate) dir: PathBuf,
    /// The second copy.
    pub(crate) copy: PathBuf,
    /// The second copy of `meta.key`.
    pub(crate) key_copy: PathBuf,
    /// The name that keys the checksum: `STREAM` or `STREAM/CONSUMER`.
    pub(crate) hash_name: String,
    /// The name that keys the encryption: `STREAM` or `STREAM.CONSUMER`.
    pub(crate) key_name: String,
    /// The keys of an encrypted store.
    pub(crate) keys: Option<StoreKeys>,
    /// What is there when [`MetaPair::write`] returns.
    pub(crate) durability: Durability,
}

/// The key that was found.
struct FoundKey {
    key: AssetKey,
    /// The bytes that `meta.key` is to have again: it is damaged or gone, and the key comes from the second copy.
    restores: Option<Vec<u8>>,
}

/// Metadata that was read.
#[derive(Clone, Debug)]
pub(crate) struct Meta {
    pub(crate) json: Vec<u8>,
    /// The key of the other sealed files, in an encrypted store.
    pub(crate) key: Option<AssetKey>,
    /// Whether a file is damaged or missing, and its second copy was read.
    pub(crate) is_restored: bool,
    /// Whether `meta.inf` is not sealed.
    pub(crate) is_plain: bool,
}

impl MetaPair {
    fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    fn hasher(&self) -> Hasher {
        Hasher::named(&self.hash_name)
    }

    fn files(&self) -> MetaFiles<'_> {
        MetaFiles { disk: &*self.disk, dir: &self.dir, copy: &self.copy, hasher: self.hasher() }
    }

    fn read_file(&self, path: &Path, len_max: u64) -> Result<Option<Vec<u8>>> {
        Ok(self.files().read_file(path, len_max)?)
    }

    /// The checksum of `meta.inf` as it is on disk.
    pub(crate) fn checksum(&self) -> Result<Option<Checksum>> {
        Ok(self.files().checksum()?)
    }

    /// Reads the metadata, from the second copy if the files do not fit each other. Writes nothing.
    ///
    /// # Errors
    /// The disk fails. What is wrong with the metadata itself is the inner error.
    pub(crate) fn read(&self) -> Result<std::result::Result<Meta, MetaProblem>> {
        let MetaBytes { inf, is_from_copy } = match self.read_fitting()? {
            Ok(found) => found,
            Err(problem) => return Ok(Err(problem)),
        };
        let found = match self.open_key()? {
            Ok(found) => found,
            Err(problem) => return Ok(Err(problem)),
        };
        let is_restored = is_from_copy || found.as_ref().is_some_and(|found| found.restores.is_some());
        let key = found.map(|found| found.key);
        let (json, is_plain) = match &key {
            None => (inf, true),
            Some(opened) => match opened.unseal(&inf) {
                Ok(json) => (json, false),
                // A conversion to an encrypted store that was cut between the key and what it is for.
                Err(_) if is_json(&inf) => (inf, true),
                Err(_) => return Ok(Err(MetaProblem::Sealed)),
            },
        };
        Ok(Ok(Meta { json, key, is_restored, is_plain }))
    }

    /// See [`MetaFiles::read_fitting`].
    fn read_fitting(&self) -> Result<std::result::Result<MetaBytes, MetaProblem>> {
        Ok(self.files().read_fitting(|inf| self.opens(inf))?)
    }

    /// The checksum that `meta.inf` has after [`MetaPair::repair`].
    pub(crate) fn checksum_if_repaired(&self) -> Result<Option<Checksum>> {
        Ok(self.files().checksum_if_repaired(|inf| self.opens(inf))?)
    }

    /// Whether these bytes are sealed with the key.
    fn opens(&self, inf: &[u8]) -> bool {
        matches!(self.open_key(), Ok(Ok(Some(found))) if found.key.unseal(inf).is_ok())
    }

    /// Puts the files right from the second copies if some are damaged or missing; returns whether it did.
    pub(crate) fn repair(&self) -> Result<bool> {
        let files = self.restorable()?;
        for (name, bytes) in &files {
            self.disk.replace(&self.path(name), bytes)?;
        }
        Ok(!files.is_empty())
    }

    /// What [`MetaPair::repair`] would write; nothing if the files fit each other, or the second copies are of no help.
    pub(crate) fn restorable(&self) -> Result<Vec<(&'static str, Vec<u8>)>> {
        let mut files = Vec::new();
        if !self.read()?.is_ok_and(|meta| meta.is_restored) {
            return Ok(files);
        }
        if let Ok(Some(FoundKey { restores: Some(file), .. })) = self.open_key()? {
            files.push((KEY, file));
        }
        if let Ok(MetaBytes { inf, is_from_copy: true }) = self.read_fitting()? {
            let sum = sum_text(&self.hasher(), &inf).into_bytes();
            files.extend([(META, inf), (SUM, sum)]);
        }
        Ok(files)
    }

    /// Writes the second copies if there are none, or others: the files were made by another server, or written by one since.
    ///
    /// They aren't synced. Until they are on the device the files vouch for each other, and every start looks again.
    ///
    /// # Errors
    /// The disk fails or is full: there is no copy, which does no harm.
    pub(crate) fn keep_copy(&self) -> Result<()> {
        self.keep_key_copy()?;
        let Ok(MetaBytes { inf, is_from_copy: false }) = self.read_fitting()? else { return Ok(()) };
        let copy = self.files().read_copy()?;
        if copy.as_ref().is_some_and(|copy| copy.inf == inf) {
            return Ok(());
        }
        // An update was killed after it had written the copy. The files themselves may never have been synced, so a power cut could
        // empty them, and leave the copy of that update or no copy at all.
        let is_update_interrupted = copy.is_some_and(|copy| copy.follows == self.hasher().checksum(&[&inf]));
        self.write_copy(&self.copy_bytes(&inf, Checksum::default()), is_update_interrupted)
    }

    fn keep_key_copy(&self) -> Result<()> {
        let Some(keys) = &self.keys else { return Ok(()) };
        let copy = self.key_copy.clone();
        let Some(file) = self.read_file(&self.path(KEY), KEY_LEN_MAX)? else { return Ok(()) };
        let is_kept = self.read_file(&copy, KEY_LEN_MAX)?.is_some_and(|copy| copy == file);
        if is_kept || keys.open(&self.key_name, &file).is_none() {
            return Ok(());
        }
        self.write_unsynced(&copy, &file)
    }

    /// Brings what was read under the current server key: a plain pair is sealed, a key under the previous server key
    /// is wrapped again. Returns the key of the other sealed files. Without configured keys nothing changes.
    ///
    /// # Errors
    /// The disk fails or is full: the old form or the new is there, or a mixture that [`MetaPair::read`] reads.
    pub(crate) fn convert(&self, meta: &Meta) -> Result<Option<AssetKey>> {
        let Some(keys) = &self.keys else { return Ok(meta.key.clone()) };
        let Some(key) = &meta.key else { return self.write(&meta.json) };
        let file = self.read_file(&self.path(KEY), KEY_LEN_MAX)?.unwrap_or_default();
        let mut ciphers = Cipher::ALL.into_iter();
        let is_current =
            ciphers.any(|cipher| AssetKey::open(cipher, &keys.current, &keys.account, &self.key_name, &file).is_ok());
        if !is_current {
            let wrapped = key.to_file(&keys.current, &keys.account, &self.key_name);
            let wrapped = wrapped.map_err(|source| Error::Format { file: KEY.to_owned(), source })?;
            self.disk.replace(&self.path(KEY), &wrapped)?;
        }
        if meta.is_plain {
            return self.write(&meta.json);
        }
        Ok(Some(key.clone()))
    }

    /// The key in `meta.key`, or in its second copy if the file is damaged or gone; `None` without one.
    fn open_key(&self) -> Result<std::result::Result<Option<FoundKey>, MetaProblem>> {
        let file = self.read_file(&self.path(KEY), KEY_LEN_MAX)?;
        let Some(keys) = &self.keys else { return Ok(if file.is_none() { Ok(None) } else { Err(MetaProblem::NoKey) }) };
        if let Some(key) = file.as_ref().and_then(|file| keys.open(&self.key_name, file)) {
            return Ok(Ok(Some(FoundKey { key, restores: None })));
        }
        let copy = self.read_file(&self.key_copy, KEY_LEN_MAX)?;
        let opened = copy.and_then(|copy| Some((keys.open(&self.key_name, &copy)?, copy)));
        Ok(match (file, opened) {
            (Some(file), Some((key, copy))) if is_damaged(&file, &copy) => {
                Ok(Some(FoundKey { key, restores: Some(copy) }))
            }
            (Some(_), _) => Err(MetaProblem::Key),
            // Without a file the metadata may as well be plain, or not be there yet.
            (None, Some((key, copy))) if self.is_sealed_with(&key)? => Ok(Some(FoundKey { key, restores: Some(copy) })),
            (None, _) => Ok(None),
        })
    }

    /// Whether there is no `meta.key`, or one that can be opened.
    pub(crate) fn has_usable_key(&self) -> Result<bool> {
        Ok(self.open_key()?.is_ok())
    }

    fn is_sealed_with(&self, key: &AssetKey) -> Result<bool> {
        Ok(self.read_file(&self.path(META), META_LEN_MAX)?.is_some_and(|inf| key.unseal(&inf).is_ok()))
    }

    /// Checks that there is room to replace these files and two more of a consumer, if none is longer than `len`.
    ///
    /// They are replaced one after the other. If the space ended in between, the client would receive an error, and a start could find
    /// the change all the same.
    pub(crate) fn check_room(&self, len: u64) -> Result<()> {
        const FILES: u64 = 5;
        const PAGE_LEN: u64 = 4096;
        Ok(disk::check_room(&*self.disk, &self.dir, FILES * (len + PAGE_LEN))?)
    }

    /// Writes the metadata, with a new key if the store is encrypted and there is none yet. As durable on return as
    /// [`MetaPair::durability`] says.
    ///
    /// # Errors
    /// The disk fails or is full: the old metadata or the new is there. [`Error::Key`] for a key that does not open.
    pub(crate) fn write(&self, json: &[u8]) -> Result<Option<AssetKey>> {
        let is_synced = self.durability == Durability::Synced;
        let key = self.write_with(json, |copy| self.write_copy(copy, is_synced))?;
        if is_synced {
            self.disk.sync_dir(&self.dir)?;
        }
        Ok(key)
    }

    /// As [`MetaPair::write`], for a caller that has more to sync. It replaces the second copy in `write_copy`, and syncs the
    /// directory afterwards.
    pub(crate) fn write_with(
        &self,
        json: &[u8],
        write_copy: impl FnOnce(&[u8]) -> Result<()>,
    ) -> Result<Option<AssetKey>> {
        let (inf, key) = self.seal(json)?;
        let before = self.checksum()?;
        self.create_dir_of(&self.copy)?;
        write_copy(&self.copy_bytes(&inf, before.unwrap_or_default()))?;
        // File systems write out a file that replaces another by themselves, but not a new one, and other servers have no copy.
        let is_new = self.durability == Durability::Synced && before.is_none();
        self.disk.put(&self.path(META), &inf, is_new)?;
        self.disk.put(&self.path(SUM), sum_text(&self.hasher(), &inf).as_bytes(), is_new)?;
        Ok(key)
    }

    /// Creates the directory, with `subdirs` in it, and its first metadata. Unless [`MetaPair::durability`] needs no sync,
    /// they are durable after the next commit of the journal, or on return if there is no journal.
    ///
    /// A crash leaves both files, or what [`is_half_named`] recognises, or staging files only.
    pub(crate) fn create(
        &self,
        json: &[u8],
        subdirs: &[&str],
        journal: Option<&CreationJournal>,
    ) -> Result<Option<AssetKey>> {
        let disk = &*self.disk;
        let mut other_dirs: Vec<PathBuf> = subdirs.iter().map(|name| self.path(name)).collect();
        if !disk.exists(parent(&self.copy))? {
            other_dirs.push(parent(&self.copy).to_owned());
        }
        for dir in std::iter::once(&self.dir).chain(&other_dirs) {
            self.create_dir_of(dir)?;
            disk.create_dir_all(dir)?;
        }
        if self.durability == Durability::Written {
            return self.write(json);
        }
        // After a failure, the next attempt takes directories that exist as durable.
        let sync_names = |_: &Error| {
            for dir in &other_dirs {
                _ = disk.sync_dir(parent(dir));
            }
        };
        let (inf, key) = self.seal(json).inspect_err(sync_names)?;
        let copy = LateFile { path: self.copy.clone(), bytes: self.copy_bytes(&inf, Checksum::default()) };
        let hash_name = self.hash_name.clone();
        let sum = sum_text(&self.hasher(), &inf).into_bytes();
        let creation = Creation { dir: self.dir.clone(), other_dirs: other_dirs.clone(), hash_name, inf, sum };
        let created = match journal {
            Some(journal) => journal.add(creation, copy),
            None => creation.complete(disk).map(|()| copy.write(disk)),
        };
        created.map_err(Error::from).inspect_err(sync_names)?;
        Ok(key)
    }

    /// Returns the bytes of `meta.inf` and their key. Writes `meta.key` if the store is encrypted and the file is missing.
    fn seal(&self, json: &[u8]) -> Result<(Vec<u8>, Option<AssetKey>)> {
        let key = match (self.open_key()?, &self.keys) {
            (Err(_), _) => return Err(Error::Key { file: KEY.to_owned() }),
            (Ok(None), Some(keys)) => {
                let (key, file) = keys.generate(&self.key_name)?;
                self.disk.replace(&self.path(KEY), &file)?;
                // The journal would make a lost directory again with its sealed metadata, but it does not have the key.
                self.disk.sync_dir(parent(&self.dir))?;
                self.keep_key_copy()?;
                Some(key)
            }
            (Ok(Some(FoundKey { key, restores: Some(file) })), _) => {
                self.disk.replace(&self.path(KEY), &file)?;
                Some(key)
            }
            (Ok(found), _) => found.map(|found| found.key),
        };
        let sealed = key.as_ref().map(|key| key.seal(json)).transpose();
        let sealed = sealed.map_err(|source| Error::Format { file: META.to_owned(), source })?;
        Ok((sealed.unwrap_or_else(|| json.to_vec()), key))
    }

    fn copy_bytes(&self, inf: &[u8], follows: Checksum) -> Vec<u8> {
        let checksum = self.hasher().checksum(&[&follows, inf]);
        [checksum.as_slice(), &follows, inf].concat()
    }

    fn write_copy(&self, bytes: &[u8], is_synced: bool) -> Result<()> {
        if !is_synced {
            return self.write_unsynced(&self.copy, bytes);
        }
        Ok(self.disk.replace(&self.copy, bytes)?)
    }

    /// Writes a copy in its place: where only the end of the process counts, half a copy does no harm, since the files are as they
    /// were. And a file that replaces another is written out at once, which takes its time.
    fn write_unsynced(&self, path: &Path, bytes: &[u8]) -> Result<()> {
        self.create_dir_of(path)?;
        let file = self.disk.open(path, OpenMode::WriteOrCreate)?;
        file.write_end_at(bytes, 0)?;
        Ok(file.set_len(bytes.len() as u64)?)
    }

    fn create_dir_of(&self, path: &Path) -> Result<()> {
        create_dir(&*self.disk, parent(path), self.durability)
    }
}

/// Whether `name` is one of `meta.inf` and `meta.sum` while the other only has its staging name: a crash interrupted
/// [`MetaPair::create`]. `entries` lists the directory.
pub(crate) fn is_half_named(name: &str, entries: &[DirEntry]) -> bool {
    let other = match name {
        META => Path::new(SUM),
        SUM => Path::new(META),
        _ => return false,
    };
    let exists = |path: &Path| entries.iter().any(|entry| Path::new(&entry.name) == path);
    !exists(other) && exists(&staging_path(other))
}

fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new(""))
}

/// Makes a directory and its parents; those that are new are durable on return if that is wanted.
pub(crate) fn create_dir(disk: &dyn Disk, dir: &Path, durability: Durability) -> Result<()> {
    match durability {
        Durability::Synced => create_dir_durably(disk, dir),
        Durability::Written => Ok(disk.create_dir_all(dir)?),
    }
}

/// Makes a directory and its parents; those that are new are durable on return.
///
/// One that exists counts as durable. A start has synced those that it found ([`sync_names`](crate::sync_names)), and a new one is
/// removed if its sync fails. The exception are the directories of a stream that is created without a sync: its store syncs them
/// before anything relies on them.
pub(crate) fn create_dir_durably(disk: &dyn Disk, dir: &Path) -> Result<()> {
    if dir.as_os_str().is_empty() || disk.exists(dir)? {
        return Ok(());
    }
    let parent = dir.parent().filter(|parent| !parent.as_os_str().is_empty());
    if let Some(parent) = parent {
        create_dir_durably(disk, parent)?;
    }
    disk.create_dir_all(dir)?;
    let synced = parent.map_or(Ok(()), |parent| disk.sync_dir(parent));
    Ok(synced.inspect_err(|_| _ = disk.remove_dir(dir))?)
}

#[cfg(test)]
mod tests {
    use disk::{CrashOutcome, SimDisk};
    use store_format::cipher::ServerKey;

    use super::*;

    const DIR: &str = "/d/jetstream/A/streams/S";

    fn pair(disk: &SimDisk, keys: Option<StoreKeys>) -> MetaPair {
        MetaPair {
            disk: Arc::new(disk.clone()),
            dir: DIR.into(),
            copy: "/d/nats-rs/A/streams/S/stream.meta".into(),
            key_copy: "/d/nats-rs/A/streams/S/stream.key".into(),
            hash_name: "S".to_owned(),
            key_name: "S".to_owned(),
            keys,
            durability: Durability::Synced,
        }
    }

    fn json(meta: std::result::Result<Meta, MetaProblem>) -> std::result::Result<Vec<u8>, MetaProblem> {
        meta.map(|meta| meta.json)
    }

    fn written(keys: Option<StoreKeys>) -> (SimDisk, MetaPair) {
        let disk = SimDisk::new(1);
        create_dir_durably(&disk, Path::new(DIR)).expect("an empty disk");
        let pair = pair(&disk, keys);
        pair.write(b"{\"name\":\"S\"}").expect("there is space");
        (disk, pair)
    }

    #[test]
    fn a_file_that_is_missing_or_flipped_is_put_right_from_the_copy() {
        for (name, flip) in [(META, true), (SUM, true), (META, false), (SUM, false)] {
            let (disk, pair) = written(None);
            let path = pair.path(name);
            let before = disk.contents(&path);
            if flip {
                assert!(disk.flip(&path, 3, 1));
            } else {
                disk.remove_file(&path).expect("it is there");
            }
            let meta = pair.read().expect("the disk works").expect("the copy helps");
            assert!(meta.is_restored && pair.repair().expect("the disk works"));
            assert_eq!((meta.json, disk.contents(&path)), (b"{\"name\":\"S\"}".to_vec(), before));
        }
    }

    #[test]
    fn without_a_copy_nothing_is_touched() {
        let (disk, pair) = written(None);
        disk.remove_file(&pair.copy).expect("it is there");
        assert!(disk.flip(&pair.path(META), 3, 1));
        let before = disk.files();
        assert_eq!(json(pair.read().expect("the disk works")), Err(MetaProblem::Mismatch));
        assert_eq!(disk.files(), before);
        disk.remove_file(&pair.path(META)).expect("it is there");
        assert_eq!(json(pair.read().expect("the disk works")), Err(MetaProblem::Missing { file: META }));
    }

    #[test]
    fn what_another_server_wrote_gets_a_copy() {
        let (disk, pair) = written(None);
        disk.remove_file(&pair.copy).expect("it is there");
        for other in [b"{\"name\":\"S\"}".as_slice(), b"{\"name\":\"S\",\"max_msgs\":5}"] {
            disk.insert(&pair.path(META), other);
            disk.insert(&pair.path(SUM), sum_text(&pair.hasher(), other).as_bytes());
            pair.keep_copy().expect("there is space");
            let changes = disk.changes();
            pair.keep_copy().expect("there is space");
            assert_eq!(disk.changes(), changes, "it is there");
            assert!(disk.flip(&pair.path(META), 3, 1));
            pair.keep_copy().expect("a damaged file is not copied");
            assert_eq!(json(pair.read().expect("the disk works")), Ok(other.to_vec()));
        }
    }

    #[test]
    fn what_another_server_wrote_wins_over_the_copy() {
        let (disk, pair) = written(None);
        let other = b"{\"name\":\"S\",\"max_msgs\":5}";
        disk.insert(&pair.path(META), other);
        disk.insert(&pair.path(SUM), sum_text(&pair.hasher(), other).as_bytes());
        assert_eq!(json(pair.read().expect("the disk works")), Ok(other.to_vec()));
        assert!(disk.flip(&pair.path(META), 3, 1));
        assert_eq!(json(pair.read().expect("the disk works")), Err(MetaProblem::Mismatch));
    }

    #[test]
    fn a_power_cut_leaves_the_old_metadata_or_the_new() {
        let key = || {
            let current = ServerKey::new("k");
            StoreKeys { cipher: Cipher::ChaCha, current, previous: None, account: "A".to_owned() }
        };
        let versions: [&[u8]; 3] =
            [b"{\"name\":\"S\"}", b"{\"name\":\"S\",\"max_msgs\":2}", b"{\"name\":\"S\",\"max\":3}"];
        let cases = [(None, Durability::Synced), (Some(key()), Durability::Synced), (None, Durability::Written)];
        for (keys, durability) in cases {
            let written = |keys| {
                let (disk, pair) = written(keys);
                (disk, MetaPair { durability, ..pair })
            };
            let (whole, of_whole) = written(keys.clone());
            let before = whole.changes();
            versions[1..].iter().for_each(|version| _ = of_whole.write(version).expect("there is space"));
            for crash_at in before + 1..=whole.changes() + 1 {
                let (disk, of_disk) = written(keys.clone());
                disk.crash_at(crash_at);
                let done = versions[1..].iter().take_while(|version| of_disk.write(version).is_ok()).count();
                let power_cuts = [CrashOutcome::Lost].into_iter().chain((0..20).map(CrashOutcome::Mixed));
                let power_cuts = power_cuts.filter(|_| durability == Durability::Synced);
                for outcome in power_cuts.chain([CrashOutcome::Kept]) {
                    let after = pair(&disk.after_crash(outcome), keys.clone());
                    let found = json(after.read().expect("the disk works")).expect("it is readable");
                    let is_right = versions[done..].iter().take(2).any(|version| found == *version);
                    assert!(is_right, "{crash_at} {outcome:?}: {done} written, {}", String::from_utf8_lossy(&found));
                    after.repair().expect("there is space");
                    assert_eq!(json(after.read().expect("the disk works")), Ok(found));
                }
            }
        }
    }

    #[test]
    fn an_encrypted_pair_opens_with_its_key_alone() {
        let keys = |text: &str, previous: Option<&str>| StoreKeys {
            cipher: Cipher::Aes,
            current: ServerKey::new(text),
            previous: previous.map(ServerKey::new),
            account: "A".to_owned(),
        };
        let (disk, sealed) = written(Some(keys("k", None)));
        assert!(!disk.files().iter().any(|(_, bytes)| bytes.windows(4).any(|part| part == b"name")));
        assert_eq!(json(sealed.read().expect("the disk works")), Ok(b"{\"name\":\"S\"}".to_vec()));
        for (wrong, problem) in [(None, MetaProblem::NoKey), (Some(keys("other", None)), MetaProblem::Key)] {
            let before = disk.files();
            assert_eq!(json(pair(&disk, wrong).read().expect("the disk works")), Err(problem));
            assert_eq!(disk.files(), before);
        }
        let rotated = pair(&disk, Some(keys("new", Some("k"))));
        let meta = rotated.read().expect("the disk works").expect("the previous key fits");
        rotated.convert(&meta).expect("there is space");
        let after = pair(&disk, Some(keys("new", None)));
        assert_eq!(json(after.read().expect("the disk works")), Ok(b"{\"name\":\"S\"}".to_vec()));
    }

    #[test]
    fn a_damaged_key_is_put_right_from_its_copy_and_one_under_another_key_stays() {
        let keys = |text: &str| StoreKeys {
            cipher: Cipher::ChaCha,
            current: ServerKey::new(text),
            previous: None,
            account: "A".to_owned(),
        };
        let (disk, pair_of_k) = written(Some(keys("k")));
        let path = pair_of_k.path(KEY);
        let whole = disk.contents(&path).expect("it was written");
        let flipped = [&[whole[0] ^ 1], &whole[1..]].concat();
        for damaged in [None, Some(flipped), Some(vec![0; whole.len()]), Some(Vec::new()), Some(vec![7; 5000])] {
            match &damaged {
                Some(bytes) => disk.insert(&path, bytes),
                None => disk.remove_file(&path).expect("it is there"),
            }
            let meta = pair_of_k.read().expect("the disk works").expect("the copy helps");
            assert!(meta.is_restored && pair_of_k.repair().expect("there is space"), "{damaged:?}");
            assert_eq!((meta.json, disk.contents(&path)), (b"{\"name\":\"S\"}".to_vec(), Some(whole.clone())));
        }
        // Another server has sealed it again, so the copy is that of before.
        let key = pair_of_k.read().expect("the disk works").expect("it is whole").key.expect("it is sealed");
        disk.insert(&path, &key.to_file(&ServerKey::new("new"), "A", "S").expect("it seals"));
        let before = disk.files();
        assert_eq!(json(pair_of_k.read().expect("the disk works")), Err(MetaProblem::Key));
        assert!(!pair_of_k.repair().expect("the disk works") && disk.files() == before);
        let renewed = pair(&disk, Some(keys("new")));
        renewed.keep_copy().expect("there is space");
        assert!(disk.flip(&path, 40, 1) && renewed.repair().expect("the copy is that of now"));
    }

    #[test]
    fn a_plain_pair_is_sealed_wherever_a_crash_cuts_the_conversion() {
        let current = ServerKey::new("k");
        let keys = StoreKeys { cipher: Cipher::ChaCha, current, previous: None, account: "A".to_owned() };
        let convert = |disk: &SimDisk| -> Result<()> {
            let pair = pair(disk, Some(keys.clone()));
            let meta = pair.read()?.expect("readable at every point");
            assert_eq!(meta.json, b"{\"name\":\"S\"}");
            pair.convert(&meta).map(|_| ())
        };
        let (whole, _) = written(None);
        let before = whole.changes();
        convert(&whole).expect("there is space");
        let changes = whole.changes();
        assert!(changes > before + 5);
        for crash_at in before + 1..=changes {
            let (disk, _) = written(None);
            disk.crash_at(crash_at);
            assert!(convert(&disk).is_err());
            for outcome in [disk::CrashOutcome::Lost, disk::CrashOutcome::Kept, disk::CrashOutcome::Mixed(crash_at)] {
                let after = disk.after_crash(outcome);
                convert(&after).expect("the disk works again");
                let meta = pair(&after, Some(keys.clone())).read().expect("the disk works").expect("readable");
                assert!(!meta.is_plain && meta.key.is_some());
            }
        }
    }
}
