//! [`StoreRoot`]: where a store is, and what its directories hold.

use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use disk::Disk;
use store_format::cipher::{LOG_KEY_CONTEXT, LOG_KEY_FILES};

use crate::asset::Lock;
use crate::error::{InspectError, Result};
use crate::key_ring::KeyRing;
use crate::store_paths::{HOST_ACCOUNT, Layout, StorePaths};
pub use crate::store_paths::{JETSTREAM_DIR, OWN_DIR};

const STREAMS_DIR: &str = "streams";
const RAFT_DIR: &str = "_js_";

/// A store on a disk.
#[derive(Clone, Debug)]
pub struct StoreRoot {
    pub disk: Arc<dyn Disk>,
    /// The directory that a server is configured with.
    pub store_dir: PathBuf,
    /// The directory of the accounts in it.
    pub jetstream: PathBuf,
    pub layout: Layout,
}

/// The part of a store that a path names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scope {
    /// One account only.
    pub account: Option<String>,
    /// One stream of it only.
    pub stream: Option<String>,
}

/// One account's directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountEntry {
    /// The account's name, which is the directory's.
    pub name: String,
    /// Its streams, sorted by name.
    pub streams: Vec<StreamEntry>,
    /// Its consensus groups, sorted by name; only the system account has some.
    pub groups: Vec<String>,
}

/// One stream's directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamEntry {
    pub account: String,
    /// The stream's name, which is the directory's.
    pub name: String,
    /// The names of its consumers' directories, sorted.
    pub consumers: Vec<String>,
}

impl StoreRoot {
    pub fn new(disk: Arc<dyn Disk>, paths: StorePaths) -> Self {
        let StorePaths { store_dir, jetstream, layout } = paths;
        Self { disk, store_dir, jetstream, layout }
    }

    pub fn paths(&self) -> StorePaths {
        StorePaths { store_dir: self.store_dir.clone(), jetstream: self.jetstream.clone(), layout: self.layout.clone() }
    }

    /// Finds the store that `dir` is, or that it is a part of.
    ///
    /// `dir` may be the configured directory, the `jetstream` directory, an account's or a stream's.
    ///
    /// # Errors
    /// [`InspectError::NotAStore`], [`InspectError::Layout`], or the disk fails.
    pub fn find(disk: Arc<dyn Disk>, dir: &Path) -> Result<(Self, Scope)> {
        let at = |store_dir: &Path, jetstream: &Path| -> Result<Self> {
            Ok(Self::new(Arc::clone(&disk), StorePaths::find_at(&*disk, store_dir, jetstream)?))
        };
        let inner = dir.join(JETSTREAM_DIR);
        if is_dir(disk.as_ref(), &inner)? {
            return Ok((at(dir, &inner)?, Scope::default()));
        }
        if !is_dir(disk.as_ref(), dir)? {
            return Err(InspectError::NotAStore { dir: dir.to_owned() });
        }
        if let Some((jetstream, below)) = split_at_jetstream(dir) {
            let store_dir = jetstream.parent().unwrap_or(Path::new(""));
            let scope = Scope { account: below.first().cloned(), stream: below.get(2).cloned() };
            return Ok((at(store_dir, &jetstream)?, scope));
        }
        for entry in disk.list(dir)?.into_iter().filter(|entry| entry.is_dir) {
            let account = dir.join(&entry.name);
            let own = (entry.name == HOST_ACCOUNT).then_some(OWN_DIR);
            for part in [STREAMS_DIR, RAFT_DIR].into_iter().chain(own) {
                if is_dir(disk.as_ref(), &account.join(part))? {
                    return Ok((at(dir, dir)?, Scope::default()));
                }
            }
        }
        Err(InspectError::NotAStore { dir: dir.to_owned() })
    }

    /// All accounts, sorted by name. Names that begin with a dot are remains of servers and left out.
    pub fn accounts(&self) -> Result<Vec<AccountEntry>> {
        let mut accounts = Vec::new();
        for name in self.dirs(&self.jetstream)?.into_iter().filter(|name| name != OWN_DIR) {
            let dir = self.jetstream.join(&name);
            let mut streams = Vec::new();
            for stream in self.dirs(&dir.join(STREAMS_DIR))? {
                let consumers = self.dirs(&dir.join(STREAMS_DIR).join(&stream).join("obs"))?;
                streams.push(StreamEntry { account: name.clone(), name: stream, consumers });
            }
            let groups = self.dirs(&dir.join(RAFT_DIR))?;
            if !streams.is_empty() || !groups.is_empty() {
                accounts.push(AccountEntry { name, streams, groups });
            }
        }
        Ok(accounts)
    }

    /// The streams of a scope, sorted by account and name.
    ///
    /// # Errors
    /// The disk fails, or the scope names what is not there.
    pub fn streams(&self, scope: &Scope) -> Result<Vec<StreamEntry>> {
        let accounts = self.accounts()?;
        if let Some(wanted) = &scope.account
            && !accounts.iter().any(|account| account.name == *wanted)
        {
            return Err(InspectError::NotFound { what: "account", name: wanted.clone() });
        }
        let of_account = |entry: &StreamEntry| scope.account.as_ref().is_none_or(|wanted| *wanted == entry.account);
        let streams: Vec<StreamEntry> =
            accounts.into_iter().flat_map(|account| account.streams).filter(of_account).collect();
        let Some(name) = &scope.stream else { return Ok(streams) };
        let named: Vec<StreamEntry> = streams.into_iter().filter(|entry| entry.name == *name).collect();
        match named.len() {
            0 => Err(InspectError::NotFound { what: "stream", name: name.clone() }),
            _ => Ok(named),
        }
    }

    /// The one stream of a scope.
    ///
    /// # Errors
    /// None or several fit, or the disk fails.
    pub fn stream(&self, scope: &Scope) -> Result<StreamEntry> {
        let mut streams = self.streams(scope)?;
        let name = scope.stream.clone().unwrap_or_default();
        match (streams.len(), streams.pop()) {
            (1, Some(stream)) => Ok(stream),
            (0, _) | (_, None) => Err(InspectError::NotFound { what: "stream", name }),
            (_, Some(last)) if scope.stream.is_some() => {
                streams.push(last);
                let accounts = streams.into_iter().map(|stream| stream.account).collect();
                Err(InspectError::Ambiguous { name, accounts })
            }
            (_, Some(_)) => Err(InspectError::refused("the store contains several streams: name one")),
        }
    }

    /// The consensus groups as `(account, group)`.
    pub fn groups(&self) -> Result<Vec<(String, String)>> {
        let of = |account: AccountEntry| {
            let name = account.name;
            account.groups.into_iter().map(move |group| (name.clone(), group)).collect::<Vec<_>>()
        };
        Ok(self.accounts()?.into_iter().flat_map(of).collect())
    }

    /// Tries keys on the Raft log of a server in a nats-rs cluster; `None` if the store has no encrypted log.
    pub fn log_lock(&self, keys: &KeyRing) -> Result<Option<Lock>> {
        let mut lock = None;
        for name in LOG_KEY_FILES {
            let Some(file) = read_key_file(&*self.disk, &self.own_dir().join("raft").join(name))? else { continue };
            match keys.open(LOG_KEY_CONTEXT.0, LOG_KEY_CONTEXT.1, &file) {
                Some(opened) => return Ok(Some(Lock::Open(opened))),
                None => lock = Some(Lock::Locked),
            }
        }
        Ok(lock)
    }

    pub fn stream_dir(&self, account: &str, stream: &str) -> PathBuf {
        self.jetstream.join(account).join(STREAMS_DIR).join(stream)
    }

    /// A consensus group's directory.
    pub fn group_dir(&self, account: &str, group: &str) -> PathBuf {
        self.jetstream.join(account).join(RAFT_DIR).join(group)
    }

    /// Where what is ours alone lies.
    pub fn own_dir(&self) -> PathBuf {
        self.paths().own_dir()
    }

    /// Where what is ours alone about a stream lies.
    pub fn own_stream_dir(&self, account: &str, stream: &str) -> PathBuf {
        self.paths().own_stream_dir(account, stream)
    }

    /// Refuses a change that would move streams to the directory of our state, if that is on another file system.
    pub fn refuse_if_apart(&self) -> Result<()> {
        if self.layout != Layout::Apart {
            return Ok(());
        }
        Err(InspectError::refused(format!(
            "this would set data aside in {}, which is on another file system than the streams; run 'nats-rs store move-state' first",
            self.own_dir().display()
        )))
    }

    /// A path as findings and plans name it: relative to the store, with `/`.
    pub fn relative(&self, path: &Path) -> String {
        path.strip_prefix(&self.store_dir).unwrap_or(path).to_string_lossy().into_owned()
    }

    /// A path as the records of changes name it, which must mean the same in every layout; see [`StorePaths`].
    pub fn name_of(&self, path: &Path) -> String {
        self.paths().name_of(path).map_or_else(|| self.relative(path), |name| name.to_string_lossy().into_owned())
    }

    /// The place of one of our own names, such as `nats-rs/raft`.
    pub fn resolve(&self, name: impl AsRef<Path>) -> PathBuf {
        self.paths().resolve(name)
    }

    /// The place of a relative path or a name.
    ///
    /// # Errors
    /// The path is absolute or leads out of the store.
    pub fn absolute(&self, relative: &str) -> Result<PathBuf> {
        let path = Path::new(relative);
        if path.components().all(|part| matches!(part, Component::Normal(_))) && !relative.is_empty() {
            return Ok(self.resolve(path));
        }
        Err(InspectError::refused(format!("{relative:?} is not in the store")))
    }

    /// Every file below a directory with its length, sorted; a missing directory has none. Accounts and streams that are links
    /// to other places belong to it, and our directories in a volume do not.
    pub fn files_below(&self, dir: &Path) -> Result<Vec<(PathBuf, u64)>> {
        let mut found = Vec::new();
        let mut open = vec![dir.to_owned()];
        let paths = self.paths();
        while let Some(dir) = open.pop() {
            for entry in list_or_none(self.disk.as_ref(), &dir)? {
                let path = dir.join(&entry.name);
                if entry.is_dir {
                    open.extend(Some(path).filter(|path| !paths.is_own_in_volume(path)));
                    continue;
                }
                match self.disk.metadata(&path) {
                    Ok(found) if found.is_dir && !self.is_asset_dir(&path) => {}
                    Ok(linked) if linked.is_dir => open.push(path),
                    Ok(file) => found.push((path, file.len)),
                    Err(error) if error.is_not_found() => {}
                    Err(error) => return Err(error.into()),
                }
            }
        }
        found.sort();
        Ok(found)
    }

    /// What belongs to streams in our state, such as the logs of consumers, with lengths and sorted. Damaged
    /// blocks in quarantine are left out.
    pub fn files_of_streams_beside(&self) -> Result<Vec<(PathBuf, u64)>> {
        let own = self.own_dir();
        let mut files = self.files_below(&own)?;
        files.retain(|(path, _)| {
            let below = path.strip_prefix(&own).unwrap_or(path);
            let parts: Vec<&std::ffi::OsStr> = below.iter().collect();
            parts.get(1).is_some_and(|part| *part == STREAMS_DIR)
                && parts.get(3).is_none_or(|part| *part != "quarantine")
        });
        Ok(files)
    }

    /// Whether a path is that of an account or stream, or of what is between them. These may be links to other disks; further
    /// below none is followed, which could lead in a circle.
    fn is_asset_dir(&self, path: &Path) -> bool {
        path.strip_prefix(&self.jetstream).is_ok_and(|below| below.components().count() <= 3)
    }

    fn dirs(&self, dir: &Path) -> Result<Vec<String>> {
        match self.disk.list_dirs(dir) {
            Ok(names) => Ok(names.into_iter().filter(|name| !name.starts_with('.')).collect()),
            Err(error) if error.is_not_found() => Ok(Vec::new()),
            // The guard against nats-server may be in the place of the groups.
            Err(error) if dir.ends_with(RAFT_DIR) && error.source.kind() == std::io::ErrorKind::NotADirectory => {
                Ok(Vec::new())
            }
            Err(error) => Err(error.into()),
        }
    }
}

/// The names in a directory; none if it is missing.
pub fn list_or_none(disk: &dyn Disk, dir: &Path) -> Result<Vec<disk::DirEntry>> {
    match disk.list(dir) {
        Ok(entries) => Ok(entries),
        Err(error) if error.is_not_found() => Ok(Vec::new()),
        Err(error) => Err(error.into()),
    }
}

/// A file's bytes; `None` if it is missing.
pub fn read_or_none(disk: &dyn Disk, path: &Path, len_max: u64) -> Result<Option<Vec<u8>>> {
    match disk.read_past_damage(path, len_max) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.is_not_found() => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Key files and checksums are short; anything longer is none.
pub const KEY_FILE_LEN_MAX: u64 = 4096;

/// Reads a key file, or a checksum. One that is longer than any is read as one that fits nothing.
pub fn read_key_file(disk: &dyn Disk, path: &Path) -> Result<Option<Vec<u8>>> {
    match read_or_none(disk, path, KEY_FILE_LEN_MAX) {
        Err(InspectError::Disk(error)) if error.source.kind() == std::io::ErrorKind::FileTooLarge => {
            Ok(Some(Vec::new()))
        }
        read => read,
    }
}

fn is_dir(disk: &dyn Disk, path: &Path) -> Result<bool> {
    match disk.metadata(path) {
        Ok(found) => Ok(found.is_dir),
        Err(error) if error.is_not_found() || error.source.kind() == std::io::ErrorKind::NotADirectory => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Splits a path behind its last component `jetstream`.
fn split_at_jetstream(dir: &Path) -> Option<(PathBuf, Vec<String>)> {
    let parts: Vec<Component<'_>> = dir.components().collect();
    let at = parts.iter().rposition(|part| part.as_os_str() == JETSTREAM_DIR)?;
    let (head, tail) = parts.split_at_checked(at + 1)?;
    let below = tail.iter().map(|part| part.as_os_str().to_string_lossy().into_owned()).collect();
    Some((head.iter().collect(), below))
}
