//! The directory of a `full` or `cache` resolver: one file `KEY.jwt` for each account, as nats-server has it.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use account::AccountName;
use jwt::{KeyKind, TOKEN_BYTES_MAX, is_valid_public_key};
use options::FolderResolverOptions;
use sha2::{Digest, Sha256};

/// The accounts of a cache without `limit`.
const CACHE_DEFAULT_MAX: u64 = 1000;

/// JWTs contain the activation tokens, limits and revocations of all tenants, so only the server's user may read them.
const DIRECTORY_MODE: u32 = 0o700;
pub(super) const FILE_MODE: u32 = 0o600;

pub(super) struct Directory {
    pub(super) options: FolderResolverOptions,
    /// Only valid keys, each with the SHA-256 of its file once that is known.
    files: BTreeMap<AccountName, Option<[u8; 32]>>,
    /// The keys of a cache, in the order in which they are evicted.
    oldest_first: VecDeque<AccountName>,
}

impl Directory {
    /// Lists the files, and reads none.
    pub(super) fn open(options: &FolderResolverOptions) -> io::Result<Self> {
        DirBuilder::new().recursive(true).mode(DIRECTORY_MODE).create(&options.dir)?;
        // A pushed JWT is only as durable as the path to it.
        if !options.is_cache
            && let Err(error) = disk::sync_path(&disk::RealDisk, Path::new(&options.dir))
        {
            tracing::warn!("A power failure may lose the account JWTs in {}: {error}", options.dir);
        }
        let mut files = BTreeMap::new();
        for entry in fs::read_dir(&options.dir)? {
            let name = entry?.file_name();
            let key = name.to_str().and_then(|name| name.strip_suffix(".jwt"));
            files.extend(
                key.filter(|key| is_valid_public_key(key, KeyKind::Account)).map(|key| (AccountName::new(key), None)),
            );
        }
        let mut directory = Self { options: options.clone(), files, oldest_first: VecDeque::new() };
        if let Err(error) = directory.make_private() {
            tracing::warn!("Other users can read the account JWTs in {}: {error}", options.dir);
        }
        let mut keys: Vec<_> = directory.keys().take_while(|_| options.is_cache).cloned().collect();
        keys.sort_by_cached_key(|key| directory.modified(key.as_str()));
        directory.oldest_first = keys.into();
        Ok(directory)
    }

    /// Takes the rights of others from files that nats-server or an older build has written.
    ///
    /// The first file stands for all and is changed last, so that a start with many accounts looks at only one.
    fn make_private(&self) -> io::Result<()> {
        let path = |key: &AccountName| path_of(&self.options.dir, key.as_str());
        let Some(first) = self.keys().next() else { return Ok(()) };
        if fs::metadata(path(first)?)?.mode() & 0o007 == 0 {
            return Ok(());
        }
        self.files.keys().rev().try_for_each(|key| fs::set_permissions(path(key)?, Permissions::from_mode(FILE_MODE)))
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &AccountName> {
        self.files.keys()
    }

    pub(super) fn read(&self, key: &str) -> Option<String> {
        read_file(&self.options.dir, key)
    }

    /// How long a cached JWT may still be used; `None` without a `ttl`.
    pub(super) fn time_left(&self, key: &str) -> Option<Duration> {
        let ttl = self.options.ttl?;
        Some(
            self.modified(key)
                .and_then(|time| time.elapsed().ok())
                .map_or(Duration::ZERO, |age| ttl.saturating_sub(age)),
        )
    }

    /// Replaces a file in one step. A cache at its limit removes its oldest file; a full resolver fails.
    ///
    /// A new or cached file is not synced, because the other servers have it as well.
    pub(super) fn write(&mut self, key: &AccountName, token: &str) -> io::Result<()> {
        let is_cache = self.options.is_cache;
        let max = self.options.count_max.filter(|max| *max > 0).or(is_cache.then_some(CACHE_DEFAULT_MAX));
        let is_new = !self.files.contains_key(key);
        while is_new && max.is_some_and(|max| self.files.len() as u64 >= max) {
            let oldest = self.oldest_first.pop_front();
            self.remove(oldest.ok_or_else(|| io::Error::other("jwt store is full"))?.as_str())?;
        }
        let path = path_of(&self.options.dir, key.as_str())?;
        let temporary = path.with_extension("new");
        let mut file = File::options().write(true).create(true).truncate(true).mode(FILE_MODE).open(&temporary)?;
        file.write_all(token.as_bytes())?;
        if !is_new && !is_cache {
            file.sync_data()?;
        }
        fs::rename(temporary, path)?;
        if is_new && is_cache {
            self.oldest_first.push_back(key.clone());
        }
        self.files.insert(key.clone(), Some(Sha256::digest(token).into()));
        Ok(())
    }

    pub(super) fn remove(&mut self, key: &str) -> io::Result<()> {
        let path = path_of(&self.options.dir, key)?;
        let is_hard = self.options.deletes_hard || self.options.is_cache;
        let removed =
            if is_hard { fs::remove_file(&path) } else { fs::rename(&path, path.with_extension("jwt.deleted")) };
        removed.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })?;
        self.files.remove(key);
        // An evicted key has left the queue already.
        if self.oldest_first.len() > self.files.len() {
            self.oldest_first.retain(|other| other.as_str() != key);
        }
        Ok(())
    }

    /// Makes the content of a file durable.
    pub(super) fn sync_file(&self, key: &AccountName) -> io::Result<()> {
        File::open(path_of(&self.options.dir, key.as_str())?)?.sync_data()
    }

    /// Makes the earlier writes and removals durable.
    pub(super) fn sync(&self) -> io::Result<()> {
        File::open(&self.options.dir)?.sync_all()
    }

    /// The XOR of the SHA-256 of all JWTs. The first call reads all files.
    pub(super) fn hash(&mut self) -> [u8; 32] {
        let mut total = [0; 32];
        for (key, hash) in &mut self.files {
            *hash =
                hash.or_else(|| read_file(&self.options.dir, key.as_str()).map(|token| Sha256::digest(token).into()));
            for (total, byte) in total.iter_mut().zip(hash.unwrap_or_default()) {
                *total ^= byte;
            }
        }
        total
    }

    fn modified(&self, key: &str) -> Option<SystemTime> {
        path_of(&self.options.dir, key).and_then(|path| path.metadata()?.modified()).ok()
    }
}

/// Only valid keys become file names.
fn path_of(directory: &str, key: &str) -> io::Result<PathBuf> {
    let path = is_valid_public_key(key, KeyKind::Account).then(|| Path::new(directory).join(format!("{key}.jwt")));
    path.ok_or_else(|| io::Error::other("not an account key"))
}

pub(super) fn read_file(directory: &str, key: &str) -> Option<String> {
    let path = path_of(directory, key).ok()?;
    let read = File::open(&path).and_then(|file| io::read_to_string(file.take(TOKEN_BYTES_MAX as u64)));
    if let Some(error) = read.as_ref().err().filter(|error| error.kind() != io::ErrorKind::NotFound) {
        tracing::error!("Cannot read {}: {error}", path.display());
    }
    Some(read.ok()?.trim().to_owned())
}
