//! [`ConsumerReader`]: the files of one consumer.

use std::path::{Path, PathBuf};

use store_format::FormatError;
use store_format::consumer::ConsumerState;

use super::{ConsumerFiles, ConsumerRecovery, read_consumer_state};
use crate::asset::{AssetMeta, AssetNames, Lock};
use crate::error::{FileError, InspectError, Result};
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry};
use crate::paths::OWN_CONSUMERS;

/// Reads the files of a consumer; changes nothing.
#[derive(Clone, Debug)]
pub struct ConsumerReader {
    root: StoreRoot,
    dir: PathBuf,
    meta: AssetMeta,
    stream: String,
    name: String,
    own_dir: PathBuf,
}

/// What `o.dat` turned out to be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateFile {
    /// It is not there: a consumer without state.
    Missing,
    /// It is encrypted and no given key opens it.
    Locked,
    /// It can't be read.
    Damaged(FormatError),
    /// The positions.
    Decoded(ConsumerState),
}

impl ConsumerReader {
    /// Opens a consumer.
    ///
    /// # Errors
    /// It is missing, or the disk fails.
    pub fn open(root: &StoreRoot, stream: &StreamEntry, name: &str, keys: &KeyRing) -> Result<Self> {
        if !stream.consumers.iter().any(|consumer| consumer == name) {
            return Err(InspectError::NotFound { what: "consumer", name: name.to_owned() });
        }
        let names = AssetNames::of_consumer(&stream.account, &stream.name, name);
        let dir = root.stream_dir(&stream.account, &stream.name).join("obs").join(name);
        let meta = AssetMeta::read(root, &dir, &names, keys)?;
        let own_dir = root.own_stream_dir(&stream.account, &stream.name).join(OWN_CONSUMERS);
        Ok(Self { root: root.clone(), dir, meta, stream: stream.name.clone(), name: name.to_owned(), own_dir })
    }

    fn files(&self) -> ConsumerFiles<'_> {
        let Self { root, dir, stream, name, own_dir, .. } = self;
        ConsumerFiles { disk: &*root.disk, stream, name, dir, own_dir }
    }

    /// Its metadata.
    pub const fn meta(&self) -> &AssetMeta {
        &self.meta
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// A file of it as findings name it.
    pub fn rel(&self, name: &str) -> String {
        self.root.relative(&self.dir.join(name))
    }

    /// Where a file of it is.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// The log of ours with its latest changes, relative to the store, if there is one.
    pub fn log_rel(&self) -> Result<Option<String>> {
        let path = self.files().log_path();
        Ok(self.root.disk.exists(&path)?.then(|| self.root.relative(&path)))
    }

    /// Reads the state: `o.dat`, with what a log of ours adds to it.
    pub fn state(&self) -> Result<StateFile> {
        let key = match &self.meta.lock {
            Lock::Plain => None,
            Lock::Locked => return Ok(StateFile::Locked),
            Lock::Open(opened) => Some(&opened.key),
        };
        match read_consumer_state(&self.files(), key) {
            Ok(found) if found.recovery == ConsumerRecovery::StateFile && !self.has_state_file()? => {
                Ok(StateFile::Missing)
            }
            Ok(found) => Ok(StateFile::Decoded(found.state)),
            Err(FileError::Format { source, .. }) => Ok(StateFile::Damaged(source)),
            Err(FileError::Disk(error)) => Err(error.into()),
        }
    }

    /// Whether a log of ours knows more than `o.dat`, which is all that other servers read.
    pub fn is_ahead_of_file(&self) -> Result<bool> {
        let key = match &self.meta.lock {
            Lock::Plain => None,
            Lock::Locked => return Ok(false),
            Lock::Open(opened) => Some(&opened.key),
        };
        match read_consumer_state(&self.files(), key) {
            Ok(found) => Ok(found.recovery != ConsumerRecovery::StateFile && found.is_state_file_old),
            Err(FileError::Format { .. }) => Ok(false),
            Err(FileError::Disk(error)) => Err(error.into()),
        }
    }

    fn has_state_file(&self) -> Result<bool> {
        match self.root.disk.metadata(&self.path("o.dat")) {
            Ok(found) => Ok(found.len > 0),
            Err(error) if error.is_not_found() => Ok(false),
            Err(error) => Err(error.into()),
        }
    }
}
