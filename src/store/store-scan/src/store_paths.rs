//! [`StorePaths`]: where a store has the files of nats-server, and where it has ours.
//!
//! Our state, the directory `nats-rs`, is normally beside `jetstream`. But containers often have their volume at `jetstream`,
//! which is complete for nats-server, and lose all that is beside it. Our state is then in `jetstream/$G/nats-rs`.
//!
//! No other place in the volume will do. The health check of a single nats-server fails on any entry of `jetstream` that is not
//! an account, except one that each start deletes. The global account exists in every configuration, and in the directory of an
//! account, nats-server reads only the names that it has made itself.
//!
//! Source: nats-server 2.10 to 2.15, `healthz` in `monitor.go` and `EnableJetStream` in `jetstream.go`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::Disk;

/// The directory that servers make below the configured one.
pub const JETSTREAM_DIR: &str = "jetstream";
/// The directory of our state.
pub const OWN_DIR: &str = "nats-rs";
/// The account whose directory has what we keep in a volume. All those names begin with [`OWN_DIR`].
pub const HOST_ACCOUNT: &str = "$G";
/// The file in [`OWN_DIR`] that a process locks. It is no state.
pub const LOCK: &str = "lock";
/// The file in [`OWN_DIR`] whose space a single server holds back for a full disk. It is no state, and no account can have this name.
pub const SPARE: &str = ".spare";
/// The file in [`OWN_DIR`] that names the streams which a single server has in memory. It is no state.
pub const MEMORY_STREAMS: &str = ".memory-streams";
/// A directory in [`OWN_DIR`] that exists while the state moves into the volume. Earlier releases take it for a format level that
/// they do not support, so they do not start on a part of the state either.
pub const MOVING: &str = ".levels/255";
/// The directory in [`HOST_ACCOUNT`] for streams that are set aside or deleted while the layout is [`Layout::Apart`].
const KEPT_DIR: &str = "nats-rs.kept";

/// How far above a stream's directory that of all accounts is at least.
const ACCOUNTS_DEPTH: usize = 3;

/// Where our state is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Layout {
    /// Beside `jetstream`, on the same mount.
    #[default]
    Beside,
    /// Beside `jetstream`, which is on another mount. The state may be lost while the streams stay.
    Apart,
    /// In this directory of accounts.
    Inside(Arc<Path>),
}

/// The directories of a store.
///
/// A *name* is a path that begins with `jetstream` or `nats-rs`, and means the same in every layout. Journals record names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StorePaths {
    /// The directory that a server is configured with.
    pub store_dir: PathBuf,
    /// The directory of the accounts. It is `store_dir` itself where a tool is given a volume under another name.
    pub jetstream: PathBuf,
    pub layout: Layout,
}

/// Why the place of our state is not known.
#[derive(Debug, thiserror::Error)]
pub enum LayoutError {
    #[error(
        "both {} and {} have state of nats-rs; keep the one that the server has used last, and move the other out of the store",
        beside.display(),
        inside.display()
    )]
    Both { beside: PathBuf, inside: PathBuf },
    /// The paths are those from before the move.
    #[error("a move of the state in {} was interrupted; finish it with 'nats-rs store move-state'", .0.store_dir.display())]
    Moving(Box<StorePaths>),
    #[error(transparent)]
    Disk(#[from] disk::Error),
}

impl StorePaths {
    /// Returns the paths of a store directory that we make ourselves, such as one for a stream that is set aside.
    pub fn beside(store_dir: &Path) -> Self {
        Self { store_dir: store_dir.to_owned(), jetstream: store_dir.join(JETSTREAM_DIR), layout: Layout::Beside }
    }

    /// Returns the paths of a configured store directory, which need not exist.
    ///
    /// # Errors
    /// As [`StorePaths::find_at`].
    pub fn find(disk: &dyn Disk, store_dir: &Path) -> Result<Self, LayoutError> {
        Self::find_at(disk, store_dir, &store_dir.join(JETSTREAM_DIR))
    }

    /// Decides where our state is, for the server and all tools. It changes nothing.
    ///
    /// Existing state decides. The mounts decide only if there is none, because they differ between a container, its host and a copy.
    ///
    /// # Errors
    /// Both places have state, a move is unfinished, or the disk fails.
    pub fn find_at(disk: &dyn Disk, store_dir: &Path, jetstream: &Path) -> Result<Self, LayoutError> {
        let mut paths =
            Self { store_dir: store_dir.to_owned(), jetstream: jetstream.to_owned(), layout: Layout::Beside };
        let beside = paths.own_dir();
        let inside = paths.inside().own_dir();
        if exists(disk, &beside.join(MOVING))? {
            return Err(LayoutError::Moving(Box::new(paths)));
        }
        let place = if exists(disk, &beside)? { beside.as_path() } else { store_dir };
        let is_apart = exists(disk, jetstream)? && !disk.is_same_mount(place, jetstream)?;
        match (has_state(disk, &beside)?, has_state(disk, &inside)?) {
            (true, true) => return Err(LayoutError::Both { beside, inside }),
            (true, false) if is_apart => paths.layout = Layout::Apart,
            (true, false) => {}
            (false, true) => paths = paths.inside(),
            // A server that has stored nothing yet has only its lock, and a tool on its host does not see its mounts.
            (false, false) if is_apart || store_dir == jetstream || exists(disk, &inside)? => paths = paths.inside(),
            (false, false) => {}
        }
        Ok(paths)
    }

    /// Returns the same store with our state in the volume.
    pub fn inside(&self) -> Self {
        Self { layout: Layout::Inside(self.jetstream.as_path().into()), ..self.clone() }
    }

    /// Returns the directory that contains [`OWN_DIR`].
    pub fn own_parent(&self) -> PathBuf {
        match &self.layout {
            Layout::Beside | Layout::Apart => self.store_dir.clone(),
            Layout::Inside(jetstream) => jetstream.join(HOST_ACCOUNT),
        }
    }

    /// Returns the directory of our state.
    pub fn own_dir(&self) -> PathBuf {
        self.own_parent().join(OWN_DIR)
    }

    /// Returns the directory of our state about a stream.
    pub fn own_stream_dir(&self, account: &str, stream: &str) -> PathBuf {
        self.own_dir().join(account).join("streams").join(stream)
    }

    /// Returns the directory `kind` for streams that are set aside or deleted. It is always on the mount of the streams.
    pub fn kept_dir(&self, kind: &str) -> PathBuf {
        let [own, in_volume] = self.places_to_keep(kind);
        if self.layout == Layout::Apart { in_volume } else { own }
    }

    /// Returns the existing directories that [`StorePaths::kept_dir`] has been in any layout.
    ///
    /// # Errors
    /// The disk fails.
    pub fn kept_dirs(&self, disk: &dyn Disk, kind: &str) -> disk::Result<Vec<PathBuf>> {
        let mut dirs = Vec::new();
        for dir in self.places_to_keep(kind) {
            if exists(disk, &dir)? {
                dirs.push(dir);
            }
        }
        Ok(dirs)
    }

    fn places_to_keep(&self, kind: &str) -> [PathBuf; 2] {
        [self.own_dir().join(kind), self.jetstream.join(HOST_ACCOUNT).join(KEPT_DIR).join(kind)]
    }

    /// Whether this store directory is one in which another has set streams aside.
    pub fn is_set_aside(&self) -> bool {
        let above = self.store_dir.parent().unwrap_or(&self.store_dir);
        [OWN_DIR, KEPT_DIR].iter().any(|own| above.ends_with(Path::new(own).join("set-aside")))
    }

    /// Whether a path is one of our directories in the volume. Work on the whole directory of an account must leave these out.
    pub fn is_own_in_volume(&self, path: &Path) -> bool {
        path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(OWN_DIR))
            && path.parent() == Some(&self.jetstream.join(HOST_ACCOUNT))
    }

    /// Whether the directory of an account contains any of ours.
    ///
    /// # Errors
    /// The disk fails.
    pub fn hosts_own(&self, disk: &dyn Disk, account: &str) -> disk::Result<bool> {
        let dir = self.jetstream.join(account);
        Ok(account == HOST_ACCOUNT && list(disk, &dir)?.iter().any(|it| self.is_own_in_volume(&dir.join(&it.name))))
    }

    /// Returns what must move when the directory of an account does: that directory, or its entries that are not ours.
    ///
    /// # Errors
    /// The disk fails.
    pub fn parts_of_account(&self, disk: &dyn Disk, account: &str) -> disk::Result<Vec<PathBuf>> {
        let dir = self.jetstream.join(account);
        if !self.hosts_own(disk, account)? {
            return Ok(vec![dir]);
        }
        let entries = disk.list(&dir)?.into_iter().map(|entry| dir.join(entry.name));
        Ok(entries.filter(|path| !self.is_own_in_volume(path)).collect())
    }

    /// Returns the path of a name. Any other relative path is below `store_dir`.
    pub fn resolve(&self, name: impl AsRef<Path>) -> PathBuf {
        let name = name.as_ref();
        match name.strip_prefix(JETSTREAM_DIR) {
            Ok(below) => self.jetstream.join(below),
            Err(_) if name.starts_with(OWN_DIR) => self.own_parent().join(name),
            Err(_) => self.store_dir.join(name),
        }
    }

    /// Returns the name of a path; `None` if it is not in the store.
    pub fn name_of(&self, path: &Path) -> Option<PathBuf> {
        let below = |dir: &Path, name: &str| Some(Path::new(name).join(path.strip_prefix(dir).ok()?));
        below(&self.own_dir(), OWN_DIR).or_else(|| below(&self.jetstream, JETSTREAM_DIR))
    }
}

impl Layout {
    /// Returns the directory of our state about a stream, from the stream's directory; `None` if that is not in a store.
    pub fn own_place(&self, dir: &Path) -> Option<PathBuf> {
        let below = dir.strip_prefix(self.jetstream_above(dir)?).ok()?;
        Some(self.own_parent(dir)?.join(OWN_DIR).join(below))
    }

    /// As [`StorePaths::own_parent`], from the directory of a stream.
    pub fn own_parent(&self, dir: &Path) -> Option<PathBuf> {
        match self {
            Self::Beside | Self::Apart => self.jetstream_above(dir)?.parent().map(Path::to_owned),
            Self::Inside(jetstream) => Some(jetstream.join(HOST_ACCOUNT)),
        }
    }

    /// Accounts and streams may be called `jetstream` too.
    fn jetstream_above<'a>(&'a self, dir: &'a Path) -> Option<&'a Path> {
        match self {
            Self::Beside | Self::Apart => dir.ancestors().skip(ACCOUNTS_DEPTH).find(|it| it.ends_with(JETSTREAM_DIR)),
            Self::Inside(jetstream) => Some(jetstream),
        }
    }
}

/// Whether a directory has a file at any depth, other than a lock. Images and mounts may bring empty directories along.
///
/// # Errors
/// The disk fails.
pub fn has_state(disk: &dyn Disk, own_dir: &Path) -> disk::Result<bool> {
    let mut unlisted = vec![own_dir.to_owned()];
    while let Some(dir) = unlisted.pop() {
        let entries = list(disk, &dir)?;
        let is_state = |name: &str| name != LOCK && name != SPARE && !name.starts_with(MEMORY_STREAMS);
        if entries.iter().any(|entry| !entry.is_dir && is_state(&entry.name)) {
            return Ok(true);
        }
        // Only root may read the directory that ext4 has at the top of a volume.
        unlisted.extend(entries.iter().filter(|it| it.is_dir && it.name != "lost+found").map(|it| dir.join(&it.name)));
    }
    Ok(false)
}

/// A file may be in the place of a directory above the path, as the guard against nats-server is.
fn is_absent(error: &disk::Error) -> bool {
    error.is_not_found() || error.source.kind() == ErrorKind::NotADirectory
}

fn exists(disk: &dyn Disk, path: &Path) -> disk::Result<bool> {
    disk.exists(path).or_else(|error| if is_absent(&error) { Ok(false) } else { Err(error) })
}

fn list(disk: &dyn Disk, dir: &Path) -> disk::Result<Vec<disk::DirEntry>> {
    disk.list(dir).or_else(|error| if is_absent(&error) { Ok(Vec::new()) } else { Err(error) })
}

#[cfg(test)]
mod tests {
    use disk::{RealDisk, SimDisk};

    use super::*;

    /// Returns the directory of our state relative to the store, and whether it is apart from the streams.
    fn decide(is_volume: bool, files: &[&str]) -> Result<(String, bool), LayoutError> {
        let store = tempfile::tempdir().unwrap();
        let volume = tempfile::tempdir_in("/dev/shm").unwrap();
        if is_volume {
            std::os::unix::fs::symlink(volume.path(), store.path().join("jetstream")).unwrap();
        }
        for file in files {
            let (dir, name) = file.rsplit_once('/').unwrap();
            RealDisk.create_dir_all(&store.path().join(dir)).unwrap();
            if !name.is_empty() {
                RealDisk.put(&store.path().join(file), b"", false).unwrap();
            }
        }
        let paths = StorePaths::find(&RealDisk, store.path())?;
        Ok((paths.own_dir().strip_prefix(store.path()).unwrap().display().to_string(), paths.layout == Layout::Apart))
    }

    #[test]
    fn existing_state_decides_and_the_mounts_only_without_it() {
        let (beside, inside) = ("nats-rs", "jetstream/$G/nats-rs");
        let cases: [(bool, &[&str], &str, bool); 10] = [
            (false, &[], beside, false),
            (false, &["jetstream/$G/streams/S/meta.inf"], beside, false),
            (false, &["jetstream/$G", "nats-rs/level"], beside, false),
            (false, &["jetstream/$G/nats-rs/raft/doubt", "nats-rs/lock"], inside, false),
            (false, &["jetstream/$G/nats-rs/lock"], inside, false),
            (true, &[], inside, false),
            (true, &["jetstream/A/streams/S/meta.inf", "nats-rs/lock", "nats-rs/A/streams/"], inside, false),
            (true, &["nats-rs/A/streams/S/stream.meta"], beside, true),
            (true, &["nats-rs/level", "jetstream/$G/nats-rs/lock"], beside, true),
            (true, &["nats-rs/level", "jetstream/$G/nats-rs.kept/set-aside/1/file"], beside, true),
        ];
        for (is_volume, files, place, is_apart) in cases {
            assert_eq!(decide(is_volume, files).unwrap(), (place.to_owned(), is_apart), "{is_volume} {files:?}");
        }
        for is_volume in [false, true] {
            let both = decide(is_volume, &["nats-rs/level", "jetstream/$G/nats-rs/A/streams/S/stream.meta"]);
            assert!(matches!(both, Err(LayoutError::Both { .. })), "{both:?}");
        }
    }

    #[test]
    fn a_name_means_the_same_file_in_a_container_and_on_its_host() {
        let disk = SimDisk::new(1);
        for (store_dir, jetstream) in [("/c", "/c/jetstream"), ("/volume", "/volume")] {
            let own = Path::new(jetstream).join("$G/nats-rs/jetstream/streams/streams");
            disk.insert(&own.join("mark"), b"");
            let paths = StorePaths::find_at(&disk, Path::new(store_dir), Path::new(jetstream)).unwrap();
            let stream = Path::new(jetstream).join("jetstream/streams/streams");
            assert_eq!(paths.layout.own_place(&stream).as_ref(), Some(&own));
            for (name, path) in
                [("nats-rs/jetstream/streams/streams", own), ("jetstream/jetstream/streams/streams", stream)]
            {
                assert_eq!((paths.name_of(&path), paths.resolve(name)), (Some(name.into()), path));
            }
        }
    }
}
