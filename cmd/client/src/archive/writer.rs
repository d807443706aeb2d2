//! Writing an archive.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use clock::Timestamp;
use serde::Serialize;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::{MANIFEST, Tags};
use crate::error::Error;
use crate::local_file::{Access, LocalFile, private_directory};

const SPOOL: &str = "archive.zip";

/// An archive that is being written. It gets its name when it is complete, so that no program reads half of one.
pub struct ArchiveWriter {
    zip: ZipWriter<LocalFile>,
    options: SimpleFileOptions,
    manifest: BTreeMap<String, Tags>,
    /// Numbered files of each directory.
    pages: BTreeMap<String, u32>,
    target: PathBuf,
    /// A target that cannot seek, as ZIP files need. It gets a copy of a temporary file.
    pipe: Option<(LocalFile, tempfile::TempDir)>,
}

impl ArchiveWriter {
    /// Begins an archive, which replaces a file of this name. Only its owner may read it. `now` becomes the time of its files.
    ///
    /// # Errors
    /// [`Error::File`].
    pub fn create(target: &Path, now: Timestamp) -> Result<Self, Error> {
        let failed = |source| Error::file("cannot create", target, source);
        let mut file = LocalFile::replace(target, Access::Secret).map_err(failed)?;
        let mut pipe = None;
        if file.is_direct() {
            let directory = private_directory(&std::env::temp_dir()).map_err(failed)?;
            let spool = LocalFile::create(&directory.path().join(SPOOL), Access::Secret).map_err(failed)?;
            pipe = Some((std::mem::replace(&mut file, spool), directory));
        }
        Ok(Self {
            zip: ZipWriter::new(file),
            options: SimpleFileOptions::default()
                .compression_method(CompressionMethod::Deflated)
                .last_modified_time(zip_time(now))
                .unix_permissions(0o600),
            manifest: BTreeMap::new(),
            pages: BTreeMap::new(),
            target: target.to_owned(),
            pipe,
        })
    }

    /// Adds a value as JSON; further ones with the same tags are numbered.
    ///
    /// # Errors
    /// [`Error::File`], and [`Error::Setting`] when a name cannot be part of a path.
    pub fn add(&mut self, tags: Tags, value: &impl Serialize) -> Result<(), Error> {
        let bytes = serde_json::to_vec_pretty(value).map_err(|error| self.failed(error.into()))?;
        self.add_bytes(tags, "json", &bytes)
    }

    /// Adds a file as it is.
    pub fn add_bytes(&mut self, tags: Tags, extension: &str, bytes: &[u8]) -> Result<(), Error> {
        let path = tags.path()?;
        let path = if tags.is_single() {
            format!("{path}.{extension}")
        } else {
            let page = self.pages.entry(path.clone()).or_default();
            *page += 1;
            format!("{path}/{page:04}.{extension}")
        };
        self.write(&path, bytes)?;
        self.manifest.insert(path, tags);
        Ok(())
    }

    /// Writes the manifest and gives the archive its name.
    ///
    /// # Errors
    /// [`Error::File`].
    pub fn finish(mut self) -> Result<(), Error> {
        let manifest = serde_json::to_vec_pretty(&self.manifest).map_err(|error| self.failed(error.into()))?;
        self.write(MANIFEST, &manifest)?;
        let Self { zip, target, pipe, .. } = self;
        let moved = zip.finish().map_err(io::Error::from).and_then(|file| {
            file.finish()?;
            let Some((mut pipe, directory)) = pipe else { return Ok(()) };
            io::copy(&mut File::open(directory.path().join(SPOOL))?, &mut pipe).map(drop)
        });
        moved.map_err(|source| Error::file("cannot write", target, source))
    }

    fn write(&mut self, path: &str, bytes: &[u8]) -> Result<(), Error> {
        let started = self.zip.start_file(path, self.options).map_err(io::Error::from);
        started.and_then(|()| self.zip.write_all(bytes)).map_err(|error| self.failed(error))
    }

    fn failed(&self, source: io::Error) -> Error {
        Error::file("cannot write", &self.target, source)
    }
}

/// The time as ZIP files store it; years before 1980 cannot be stored.
fn zip_time(time: Timestamp) -> DateTime {
    let text = time.to_text();
    let mut parts =
        text.as_str().split(|c: char| !c.is_ascii_digit()).map(|part| part.parse::<u16>().unwrap_or_default());
    let year = parts.next().unwrap_or_default();
    let mut small = || parts.next().and_then(|part| u8::try_from(part).ok()).unwrap_or_default();
    let month = small();
    let day = small();
    let hour = small();
    let minute = small();
    let second = small();
    DateTime::from_date_and_time(year, month, day, hour, minute, second).unwrap_or_default()
}
