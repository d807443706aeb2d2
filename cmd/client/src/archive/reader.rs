//! Reading an archive.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use serde::de::DeserializeOwned;
use zip::ZipArchive;

use super::{MANIFEST, Tags};
use crate::error::Error;

/// Bytes of the longest file in an archive that is read.
const FILE_BYTES_MAX: u64 = 512 * 1024 * 1024;

/// An archive that was made by this program or by the official tool.
pub struct Archive {
    path: PathBuf,
    zip: Mutex<ZipArchive<File>>,
    /// The files with their tags, by path, so that numbered ones are in order.
    files: BTreeMap<String, Tags>,
}

impl Archive {
    /// Opens an archive.
    ///
    /// # Errors
    /// [`Error::File`] if it cannot be read or is not such an archive.
    pub fn open(path: &Path) -> Result<Self, Error> {
        let zip = File::open(path).and_then(|file| Ok(ZipArchive::new(file)?));
        let zip = zip.map_err(|source| Error::file("cannot read the archive", path, source))?;
        let mut archive = Self { path: path.to_owned(), zip: Mutex::new(zip), files: BTreeMap::new() };
        archive.files = archive.read_json(MANIFEST)?;
        Ok(archive)
    }

    /// The paths and tags of the files that a condition selects, numbered ones in order.
    pub fn find(&self, is_wanted: impl Fn(&Tags) -> bool) -> impl Iterator<Item = (&str, &Tags)> {
        let files = self.files.iter().filter(move |(_, tags)| is_wanted(tags));
        files.map(|(path, tags)| (path.as_str(), tags))
    }

    /// Reads a file as JSON.
    ///
    /// # Errors
    /// [`Error::File`] when it is missing, longer than 512 MiB or not what was expected.
    pub fn read_json<T: DeserializeOwned>(&self, file: &str) -> Result<T, Error> {
        let bytes = self.read_bytes(file)?;
        serde_json::from_slice(&bytes).map_err(|error| self.failed(file, error.into()))
    }

    /// Reads a file.
    pub fn read_bytes(&self, file: &str) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::new();
        let mut zip = self.zip.lock().unwrap_or_else(PoisonError::into_inner);
        let read = zip.by_name(file).map_err(io::Error::from);
        let read = read.and_then(|entry| entry.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes));
        let read = read.and_then(|_| match bytes.len() as u64 {
            0..=FILE_BYTES_MAX => Ok(()),
            _ => Err(io::Error::new(io::ErrorKind::FileTooLarge, "it is longer than 512 MiB")),
        });
        read.map_err(|error| self.failed(file, error))?;
        Ok(bytes)
    }

    fn failed(&self, file: &str, source: io::Error) -> Error {
        let source = io::Error::new(source.kind(), format!("{file}: {source}"));
        Error::file("cannot read the archive", &self.path, source)
    }
}
