//! The file `mark`: the metadata at one index of the meta log.
//!
//! | Bytes | Content |
//! |---|---|
//! | 1 | 1 if the content is plain, 2 if it is encrypted |
//! | counted, if encrypted | a key for this file alone, wrapped with the server's key |
//! | rest | the content: the Raft snapshot, then one entry that builds the metadata |
//! | 4 | crc32c of all bytes before, little-endian |

use std::path::PathBuf;
use std::sync::Arc;

use disk::Disk;
use level::Level;
use raft_group::{Payload, RaftLog, RaftSnapshot, StreamId};
use store::DirectoryKeys;
use store_format::FormatError;
use store_format::cipher::{AssetKey, Cipher};
use store_format::cursor::{Cursor, put_counted};

use crate::change::{EntryWriter, decode_entry};
use crate::codec::{Decoded, Field, encode};
use crate::error::Error;
use crate::message::MetaMessage;
use crate::metadata::{ClusterMetadata, Position};

const SNAPSHOT: &str = "mark";
/// A snapshot that another thread writes. It is renamed only if no newer one was installed meanwhile.
const STAGED: &str = "mark.next";
/// The snapshot that the leader has sent, until Raft installs it.
const RECEIVED: &str = "mark.received";
const FILE_BYTES_MAX: u64 = 16 << 30;
const PLAIN: u8 = 1;
const ENCRYPTED: u8 = 2;
/// Take the places of account and stream in the derivation of the wrapping key.
const KEY_CONTEXT: (&str, &str) = ("$SYS", "_meta_");

/// Where a server keeps its snapshot.
#[derive(Clone, Debug)]
pub struct MetaFiles {
    pub disk: Arc<dyn Disk>,
    /// A directory for the meta group alone. It is created if it is missing.
    pub directory: PathBuf,
    /// JetStream's keys, if it encrypts.
    pub keys: Option<DirectoryKeys>,
}

/// A snapshot that is to be written.
#[derive(Debug)]
pub struct SnapshotJob {
    pub(crate) files: MetaFiles,
    pub(crate) snapshot: RaftSnapshot,
    pub(crate) metadata: Box<ClusterMetadata>,
}

/// The result of a [`SnapshotJob`].
#[derive(Debug)]
pub struct SnapshotWritten {
    pub(crate) snapshot: RaftSnapshot,
    /// The size of the file.
    pub(crate) result: Result<u64, Error>,
}

impl SnapshotJob {
    /// Encodes, writes and syncs the snapshot.
    pub fn run(self) -> SnapshotWritten {
        let Self { files, snapshot, metadata } = self;
        let result = files.encode(&snapshot, &metadata).and_then(|bytes| {
            files.disk.put(&files.directory.join(STAGED), &bytes, true)?;
            Ok(bytes.len() as u64)
        });
        SnapshotWritten { snapshot, result }
    }
}

/// The snapshot that a server has found at its start.
pub(crate) struct SnapshotFile {
    pub(crate) snapshot: RaftSnapshot,
    pub(crate) metadata: ClusterMetadata,
    pub(crate) bytes: u64,
    /// Whether it is not encrypted with the current key and cipher.
    pub(crate) is_outdated: bool,
}

impl MetaFiles {
    /// Reads the snapshot. A damaged one counts as missing, and is kept under another name.
    pub(crate) fn read(&self, supported: Level) -> Result<Option<SnapshotFile>, Error> {
        let path = self.directory.join(SNAPSHOT);
        let file = match self.disk.read_past_damage(&path, FILE_BYTES_MAX) {
            Ok(file) => file,
            Err(error) if error.is_not_found() => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        let checked = file.split_last_chunk().filter(|(body, sum)| crc32c::crc32c(body) == u32::from_le_bytes(**sum));
        let Some((body, _)) = checked.filter(|(body, _)| !body.is_empty()) else {
            tracing::warn!("JetStream cluster metadata in {} is damaged; it is fetched from a peer", path.display());
            self.disk.rename(&path, &path.with_extension("damaged"))?;
            return Ok(None);
        };
        let mut input = Cursor::new(body);
        let ((snapshot, metadata), is_outdated) = match input.u8("the format")? {
            PLAIN => (decode_content(input.rest(), supported)?, self.keys.is_some()),
            ENCRYPTED => {
                let (key, is_outdated) = self.unwrap_key(input.counted("the key")?).ok_or(Error::WrongKey { path })?;
                (decode_content(&key.unseal(input.rest())?, supported)?, is_outdated)
            }
            got => return Err(FormatError::Version { got, known_max: ENCRYPTED }.into()),
        };
        Ok(Some(SnapshotFile { snapshot, metadata, bytes: file.len() as u64, is_outdated }))
    }

    /// Returns the snapshot for the offline commands; `None` if it is missing or damaged. A damaged one is renamed.
    ///
    /// # Errors
    /// It cannot be read, or needs another key or version.
    pub fn last_snapshot(&self) -> Result<Option<(RaftSnapshot, ClusterMetadata)>, Error> {
        Ok(self.read(Level::SUPPORTED)?.map(|file| (file.snapshot, file.metadata)))
    }

    /// Returns the metadata after the last entry of the meta log, committed or not; `None` without a snapshot. It is for the offline
    /// commands, which call it on a copy, because a damaged snapshot is renamed.
    ///
    /// # Errors
    /// The snapshot or an entry cannot be read, or needs another key or version.
    pub fn last_metadata(&self, log: &dyn RaftLog) -> Result<Option<ClusterMetadata>, Error> {
        let Some(SnapshotFile { snapshot, mut metadata, .. }) = self.read(Level::SUPPORTED)? else { return Ok(None) };
        let logs = log
            .states()
            .into_iter()
            .filter(|it| (it.identity.stream, it.identity.group) == (StreamId::META, snapshot.group));
        let continuing = logs.filter(|it| it.start.index <= snapshot.point.index).max_by_key(|it| it.last);
        for entry in continuing.map(|state| log.load(state).entries).unwrap_or_default() {
            if let Payload::Data(data) = &entry.payload
                && entry.point.index > snapshot.point.index
                && !data.is_empty()
            {
                for change in decode_entry(data, Level::SUPPORTED)? {
                    metadata.apply(change);
                }
            }
        }
        Ok(Some(metadata))
    }

    /// Replaces the snapshot durably, and returns its size.
    pub(crate) fn write(&self, snapshot: &RaftSnapshot, metadata: &ClusterMetadata) -> Result<u64, Error> {
        self.write_as(SNAPSHOT, snapshot, metadata)
    }

    /// Writes the snapshot that the leader has sent beside the present one, and returns its size.
    pub(crate) fn write_received(&self, snapshot: &RaftSnapshot, metadata: &ClusterMetadata) -> Result<u64, Error> {
        self.write_as(RECEIVED, snapshot, metadata)
    }

    fn write_as(&self, name: &str, snapshot: &RaftSnapshot, metadata: &ClusterMetadata) -> Result<u64, Error> {
        let bytes = self.encode(snapshot, metadata)?;
        self.disk.create_dir_all(&self.directory)?;
        self.disk.replace(&self.directory.join(name), &bytes)?;
        self.directory.parent().map_or(Ok(()), |parent| self.disk.sync_dir(parent))?;
        Ok(bytes.len() as u64)
    }

    /// Makes the file of a [`SnapshotJob`] the snapshot.
    pub(crate) fn accept_staged(&self) -> Result<(), Error> {
        self.accept(STAGED)
    }

    /// Makes the file of [`Self::write_received`] the snapshot.
    pub(crate) fn accept_received(&self) -> Result<(), Error> {
        self.accept(RECEIVED)
    }

    fn accept(&self, name: &str) -> Result<(), Error> {
        self.disk.rename(&self.directory.join(name), &self.directory.join(SNAPSHOT))?;
        Ok(self.disk.sync_dir(&self.directory)?)
    }

    fn encode(&self, snapshot: &RaftSnapshot, metadata: &ClusterMetadata) -> Result<Vec<u8>, Error> {
        let content = encode_content(snapshot, metadata);
        let mut out = Vec::new();
        if let Some(keys) = &self.keys {
            let key = AssetKey::generate(keys.cipher);
            out.push(ENCRYPTED);
            put_counted(&mut out, &key.to_file(&keys.current, KEY_CONTEXT.0, KEY_CONTEXT.1)?);
            out.extend(key.seal(&content)?);
        } else {
            out.push(PLAIN);
            out.extend(content);
        }
        out.extend(crc32c::crc32c(&out).to_le_bytes());
        Ok(out)
    }

    /// Returns the key of a file, and whether it was wrapped with the previous key or another cipher.
    fn unwrap_key(&self, wrapped: &[u8]) -> Option<(AssetKey, bool)> {
        let keys = self.keys.as_ref()?;
        let open = |key| {
            Cipher::ALL.into_iter().find_map(|it| AssetKey::open(it, key, KEY_CONTEXT.0, KEY_CONTEXT.1, wrapped).ok())
        };
        match open(&keys.current) {
            Some(key) => Some((key.clone(), key.cipher() != keys.cipher)),
            None => Some((open(keys.previous.as_ref()?)?, true)),
        }
    }
}

pub(crate) fn encode_content(snapshot: &RaftSnapshot, metadata: &ClusterMetadata) -> Vec<u8> {
    let changes = metadata.changes_after(Position::Start).map(|(_, change)| change);
    [&encode(snapshot), EntryWriter::of(changes.chain(metadata.last_changes())).bytes()].concat()
}

pub(crate) fn decode_content(bytes: &[u8], supported: Level) -> Decoded<(RaftSnapshot, ClusterMetadata)> {
    let mut input = Cursor::new(bytes);
    let snapshot = RaftSnapshot::read(&mut input)?;
    let mut metadata = ClusterMetadata::default();
    for change in decode_entry(input.rest(), supported)? {
        metadata.apply(change);
    }
    Ok((snapshot, metadata))
}

/// Decodes `bytes` as a control message, as an entry and as the content of a snapshot, and encodes each again if it is valid.
///
/// It exists for fuzzing: no input may cause a panic, and each result must be its own result.
pub fn reencode(bytes: &[u8]) -> [Option<Vec<u8>>; 3] {
    let entry = decode_entry(bytes, Level::SUPPORTED).map(|changes| {
        let entry = EntryWriter::of(&changes);
        let mut metadata = ClusterMetadata::default();
        for change in changes {
            metadata.apply(change);
        }
        entry.bytes().to_vec()
    });
    let content =
        decode_content(bytes, Level::SUPPORTED).map(|(snapshot, metadata)| encode_content(&snapshot, &metadata));
    [MetaMessage::decode(bytes).map(|control| encode(&control)).ok(), entry.ok(), content.ok()]
}
