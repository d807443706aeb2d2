//! The files in the directory of a stream's backup, and how backups are found.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use clock::Timestamp;
use cmd_base::error::CommandError;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use store_inspect::backup::BackupSummary;
use store_inspect::digest::sha256_of;

/// The file with a stream's content in the directory of a backup, in both forms.
pub const DATA_FILE: &str = "stream.tar.s2";
/// Its name in backups of the newer form by newer tools.
const DATA_FILE_NEWER: &str = "stream.arc.s2";
/// The file with its configuration and state.
pub const HEAD_FILE: &str = "backup.json";
/// The file with the hashes of both.
pub const MANIFEST_FILE: &str = "nats-rs-manifest.json";

/// The directory beside them in which the next backup is written.
pub const STAGING: &str = ".nats-rs.partial";

const JSON_LEN_MAX: u64 = 64 << 20;

/// The hashes of a backup's files, by which damage on the way to another place shows.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamManifest {
    schema_version: u32,
    /// When the backup began.
    pub(super) created: String,
    pub(super) files: Vec<ListedFile>,
    /// What the check of the new backup has found. Releases before 0.5.0 do not write it.
    pub summary: Option<BackupSummary>,
    /// How many messages were erased during the backup. Only the live stream shows that these are not lost by damage.
    #[serde(skip_serializing_if = "jetstream_api::json::is_empty")]
    erased: u64,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ListedFile {
    pub(super) file: String,
    #[serde(default)]
    pub(super) bytes: u64,
    pub(super) sha256: String,
}

impl StreamManifest {
    /// Hashes the files in a directory, and writes its manifest.
    pub fn write(directory: &Path, created: Timestamp, summary: BackupSummary, erased: u64) -> io::Result<()> {
        let mut files = Vec::new();
        for path in [data_file(directory), directory.join(HEAD_FILE)] {
            let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            files.push(ListedFile { file, bytes: path.metadata()?.len(), sha256: sha256_of(&mut File::open(path)?)? });
        }
        let manifest = Self { schema_version: 1, created: created.to_string(), files, summary: Some(summary), erased };
        write_json(&directory.join(MANIFEST_FILE), &manifest)
    }

    /// When the backup began.
    pub fn created(&self) -> Option<Timestamp> {
        Timestamp::parse(&self.created)
    }

    /// Returns how many of the messages that a backup lacks are known to have been erased.
    pub(super) fn erased_in(backup: &Path) -> u64 {
        Self::read(backup).ok().flatten().map_or(0, |manifest| manifest.erased)
    }

    /// Reads the manifest of a backup; `None` if it has none, or is named by its data file.
    pub fn read(backup: &Path) -> io::Result<Option<Self>> {
        if backup.is_dir() { read_json(&backup.join(MANIFEST_FILE)) } else { Ok(None) }
    }
}

/// Reads a file; `None` if it does not exist.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    let mut text = Vec::new();
    match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        file => file?.take(JSON_LEN_MAX).read_to_end(&mut text)?,
    };
    // An editor may have added a byte order mark.
    Ok(Some(serde_json::from_slice(text.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(&text))?))
}

/// Writes a file, and syncs it.
pub fn write_json(path: &Path, value: &impl Serialize) -> io::Result<()> {
    let mut file = File::create(path)?;
    file.write_all(&serde_json::to_vec_pretty(value)?)?;
    file.sync_all()
}

/// Returns the file with the stream's content, of a backup that is named by that file or by its directory.
pub fn data_file(backup: &Path) -> PathBuf {
    if backup.exists() && !backup.is_dir() {
        return backup.to_owned();
    }
    let newer = backup.join(DATA_FILE_NEWER);
    if newer.exists() { newer } else { backup.join(DATA_FILE) }
}

/// Whether a directory has any file of a backup. One that has lost the others must be reported, and not overlooked.
pub fn has_backup(directory: &Path) -> bool {
    [DATA_FILE, DATA_FILE_NEWER, HEAD_FILE, MANIFEST_FILE, STAGING].iter().any(|name| directory.join(name).exists())
}

/// Returns the sorted entries of a directory, without what interrupted backups have left.
pub fn entries_of(directory: &Path) -> Result<Vec<PathBuf>, CommandError> {
    let entries = std::fs::read_dir(directory).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> = entries.map_err(|error| CommandError::unreadable(directory, &error))?;
    // Earlier releases moved a backup aside to replace it. After a crash, that can be the only one.
    let is_replaced =
        |path: &Path| path.extension().is_some_and(|it| it == "replaced") && path.with_extension("").exists();
    paths.retain(|path| path.extension().is_none_or(|it| it != "partial") && !is_replaced(path));
    paths.sort_unstable();
    Ok(paths)
}

/// Whether a name stays inside the directory that it is joined to.
pub fn is_file_name(name: &str) -> bool {
    Path::new(name).file_name().is_some_and(|last| last == name)
}
