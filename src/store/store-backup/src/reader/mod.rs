//! Backups of streams, in both forms in which servers make them, looked into without a server.
//!
//! Both are read by [`crate::read_backup`]. Of the newer form one message is in memory at a time, and every question
//! reads it again; the files of the older one are unpacked first, see `unpacked.rs`.

mod archive_disk;
mod unpacked;

use std::collections::BTreeMap;
use std::io::{self, BufReader, Read};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::Timestamp;
use disk::{Disk, File, OpenMode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use store::StoredMessage;
use store_format::consumer::ConsumerState;
use store_format::consumer_switches::WHOLE_STATE;
use store_format::record::{Record, RecordKind};
use store_scan::consumer::{ConsumerReader, StateFile};
use store_scan::contents::{StreamContents, Totals};
use store_scan::key_ring::KeyRing;
use store_scan::layout::{Scope, StoreRoot, StreamEntry, read_or_none};
use store_scan::messages::{FoundMessage, Selection, for_each};
use store_scan::stream::StreamReader;
use store_scan::{InspectError, Result};

use self::archive_disk::ArchiveDisk;
use self::unpacked::{CONTENT_LEN_MAX, MEMORY_MAX, Unpacked};
use crate::backup::{
    BackupDamage, BackupItem, BackupVersion, ItemVisitor, invalid, read_backup_within, salvage_backup,
};
use crate::error::{Failure, of_inspect, store_error};

/// Our addition to a consumer, which nats-server ignores: false if its state is only a placeholder.
pub(crate) const HAS_STATE: &str = "has_state";
/// Our addition to a consumer with the policy `last_per_subject`: when it was created.
pub(crate) const CREATED: &str = "created";

/// A member that records a failure while the backup was made.
const ERRORS: &str = "errors.txt";
const BUFFER_LEN: usize = 256 << 10;
/// The account under which the files of an old backup are read; it takes part in no checksum.
const ACCOUNT: &str = "backup";

/// The form of a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BackupFormat {
    /// A tar archive of the stream's files.
    V1,
    /// Entries of messages.
    V2,
}

/// A backup, read whole.
#[derive(Debug)]
pub struct Backup {
    path: PathBuf,
    content: Content,
    sidecar: Option<Value>,
    reading: Reading,
    /// What is damaged in an archive whose files were unpacked.
    archive_damage: BackupDamage,
}

/// What is done where a backup is damaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reading {
    /// Nothing behind it is believed. At most `plain_max` bytes are decompressed.
    Strict { plain_max: u64 },
    /// It is left out.
    Partial,
}

#[derive(Debug)]
enum Content {
    Files { root: StoreRoot, entry: StreamEntry },
    Archive { disk: Arc<dyn Disk> },
}

/// A backup in figures.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BackupSummary {
    /// Its form.
    pub format: BackupFormat,
    /// The stream; the newer format names it only in the file beside the backup.
    pub stream: Option<String>,
    pub messages: u64,
    /// The lowest sequence; 0 if there is none.
    pub first_seq: u64,
    /// The highest sequence.
    pub last_seq: u64,
    pub consumers: Vec<String>,
    /// Whether it goes on to its end.
    pub is_complete: bool,
}

/// The file with the content, which has one of two names.
fn data_file(disk: &dyn Disk, dir: &Path) -> Result<PathBuf> {
    let file = dir.join("stream.tar.s2");
    let newer = dir.join("stream.arc.s2");
    if disk.metadata(&newer).is_err() {
        return Ok(file);
    }
    if disk.metadata(&file).is_ok() {
        return Err(InspectError::refused(format!("{} contains both stream.tar.s2 and stream.arc.s2", dir.display())));
    }
    Ok(newer)
}

impl Backup {
    /// Opens a backup: its file, or the directory with `stream.tar.s2` and `backup.json` that tools make.
    ///
    /// # Errors
    /// It is no backup, its files are damaged or too long, or the disk fails. Damage among messages shows when they are
    /// read.
    pub fn read(disk: Arc<dyn Disk>, path: &Path) -> Result<Self> {
        Self::read_within(disk, path, u64::MAX)
    }

    /// As [`Backup::read`], for a backup that may decompress to at most `plain_max` bytes.
    ///
    /// # Errors
    /// As there. If it has more, this or any later call fails with [`io::ErrorKind::QuotaExceeded`].
    pub fn read_within(disk: Arc<dyn Disk>, path: &Path, plain_max: u64) -> Result<Self> {
        Self::read_as(disk, path, Reading::Strict { plain_max }, MEMORY_MAX)
    }

    /// As [`Backup::read`], but leaves out what is damaged, now and in everything that is asked of it.
    ///
    /// # Errors
    /// It is no backup, its files are too long, or the disk fails.
    pub fn read_partial(disk: Arc<dyn Disk>, path: &Path) -> Result<Self> {
        Self::read_as(disk, path, Reading::Partial, MEMORY_MAX)
    }

    /// Whether damage is left out.
    pub fn is_partial(&self) -> bool {
        self.reading == Reading::Partial
    }

    fn read_as(disk: Arc<dyn Disk>, path: &Path, reading: Reading, memory_max: usize) -> Result<Self> {
        let is_dir = disk.metadata(path)?.is_dir;
        let file = if is_dir { data_file(&*disk, path)? } else { path.to_owned() };
        let beside = file.parent().unwrap_or(path).join("backup.json");
        let sidecar = read_or_none(&*disk, &beside, 64 << 20)?.and_then(|text| serde_json::from_slice(&text).ok());
        let mut unpacked = Unpacked::of(Arc::clone(&disk), &file, memory_max);
        let mut room = Ok(ControlFlow::Continue(()));
        let (version, archive_damage) = walk(&*disk, &file, reading, &mut |item| match item {
            BackupItem::File { path, bytes } => {
                room = unpacked.add(path, bytes);
                if matches!(room, Ok(ControlFlow::Continue(()))) {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            }
            BackupItem::State(_) | BackupItem::Consumer { .. } | BackupItem::Message(_) => ControlFlow::Break(()),
        })?;
        if room?.is_break() {
            return Err(InspectError::refused(format!(
                "{} contains more than {CONTENT_LEN_MAX} bytes, and its directory can't be written to unpack it there",
                file.display()
            )));
        }
        let content = match version {
            BackupVersion::Messages => Content::Archive { disk },
            BackupVersion::Files => files_of(&unpacked, &file)?,
        };
        Ok(Self { path: file, content, sidecar, reading, archive_damage })
    }

    /// The file with the content.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The files of the older form, as a store with one stream.
    pub const fn files(&self) -> Option<(&StoreRoot, &StreamEntry)> {
        match &self.content {
            Content::Files { root, entry } => Some((root, entry)),
            Content::Archive { .. } => None,
        }
    }

    /// What is damaged in the archive itself. In the older form, the files in it may have more damage.
    ///
    /// # Errors
    /// The disk fails, or the backup can't be read at all.
    pub fn archive_damage(&self) -> Result<BackupDamage> {
        match &self.content {
            Content::Archive { disk } => {
                Ok(walk(&**disk, &self.path, Reading::Partial, &mut |_| ControlFlow::Continue(()))?.1)
            }
            Content::Files { .. } => Ok(self.archive_damage.clone()),
        }
    }

    /// Its form.
    pub const fn format(&self) -> BackupFormat {
        match self.content {
            Content::Files { .. } => BackupFormat::V1,
            Content::Archive { .. } => BackupFormat::V2,
        }
    }

    /// The stream's configuration, from the backup or from `backup.json` beside it.
    pub fn config(&self) -> Option<Value> {
        let beside = || self.sidecar.as_ref().and_then(|sidecar| sidecar.get("config")).cloned();
        match &self.content {
            Content::Files { root, entry } => {
                let reader = StreamReader::open(root, entry, &KeyRing::default()).ok()?;
                reader.meta().json().cloned().or_else(beside)
            }
            Content::Archive { .. } => beside(),
        }
    }

    /// Whether there is a `backup.json` beside it.
    pub const fn has_head(&self) -> bool {
        self.sidecar.is_some()
    }

    /// The consumers: configuration and state by name.
    ///
    /// # Errors
    /// The backup is damaged.
    pub fn consumers(&self) -> Result<BTreeMap<String, Value>> {
        let mut found = BTreeMap::new();
        match &self.content {
            Content::Archive { disk } => {
                walk(&**disk, &self.path, self.reading, &mut |item| match item {
                    BackupItem::Consumer { name, json } => {
                        found.insert(name, serde_json::from_slice(&json).unwrap_or(Value::Null));
                        ControlFlow::Continue(())
                    }
                    BackupItem::State(_) | BackupItem::File { .. } => ControlFlow::Continue(()),
                    // Consumers come before all messages.
                    BackupItem::Message(_) => ControlFlow::Break(()),
                })?;
            }
            Content::Files { root, entry } => {
                for name in &entry.consumers {
                    let reader = ConsumerReader::open(root, entry, name, &KeyRing::default())?;
                    found.insert(name.clone(), consumer_value(&reader, None)?);
                }
            }
        }
        Ok(found)
    }

    /// Visits the selected messages in order, until `visit` breaks.
    ///
    /// # Errors
    /// The backup is damaged, or `visit` fails.
    pub fn for_each<E: From<InspectError>>(
        &self,
        selection: &Selection,
        mut visit: impl FnMut(FoundMessage<'_>) -> std::result::Result<ControlFlow<()>, E>,
    ) -> std::result::Result<(), E> {
        match &self.content {
            Content::Files { root, entry } => {
                let reader = StreamReader::open(root, entry, &KeyRing::default())?;
                let contents = StreamContents::load(&reader)?;
                for_each(&reader, &contents, selection, visit)
            }
            Content::Archive { disk } => {
                let mut outcome = Ok(());
                walk(&**disk, &self.path, self.reading, &mut |item| {
                    let BackupItem::Message(message) = item else { return ControlFlow::Continue(()) };
                    let found = found_message(&message);
                    if !selection.admits(&found.record) {
                        return ControlFlow::Continue(());
                    }
                    visit(found).unwrap_or_else(|error| {
                        outcome = Err(error);
                        ControlFlow::Break(())
                    })
                })?;
                outcome
            }
        }
    }

    /// The backup in figures.
    ///
    /// # Errors
    /// The backup is damaged.
    pub fn summary(&self) -> Result<BackupSummary> {
        let mut messages = 0;
        let mut first_seq = 0;
        let mut last_seq = 0;
        let read = self.for_each(&Selection::default(), |found| {
            first_seq = if messages == 0 { found.record.seq } else { first_seq };
            messages += 1;
            last_seq = found.record.seq;
            Ok::<_, InspectError>(ControlFlow::Continue(()))
        });
        let is_cut = match read {
            Ok(()) => false,
            Err(InspectError::Backup { source, .. }) if source.kind() == io::ErrorKind::UnexpectedEof => true,
            Err(error) => return Err(error),
        };
        let name = self.config().and_then(|config| config.get("name").and_then(Value::as_str).map(str::to_owned));
        let is_complete = match &self.content {
            Content::Files { root, entry } => !has_errors(root, entry)?,
            Content::Archive { .. } => !is_cut,
        };
        let consumers = self.consumers()?.into_keys().collect();
        Ok(BackupSummary { format: self.format(), stream: name, messages, first_seq, last_seq, consumers, is_complete })
    }

    /// Visits the state, the consumers and the messages, also of the older form, until `visit` breaks.
    ///
    /// # Errors
    /// The backup is damaged or cut, or `visit` fails.
    pub fn items(&self, visit: &mut ItemVisitor<'_>) -> store::Result<()> {
        match &self.content {
            Content::Files { root, entry } => items_of_files(self, root, entry, visit).map_err(|failure| failure.0),
            Content::Archive { disk } => {
                let mut outcome = Ok(());
                let walked = walk(&**disk, &self.path, self.reading, &mut |item| {
                    visit(item).unwrap_or_else(|error| {
                        outcome = Err(error);
                        ControlFlow::Break(())
                    })
                });
                walked.map_err(of_inspect).and(outcome)
            }
        }
    }
}

fn items_of_files(
    backup: &Backup,
    root: &StoreRoot,
    entry: &StreamEntry,
    visit: &mut ItemVisitor<'_>,
) -> std::result::Result<(), Failure> {
    if has_errors(root, entry)? {
        return Err(invalid("the backup was cut short").into());
    }
    let reader = StreamReader::open(root, entry, &KeyRing::default())?;
    let contents = StreamContents::load(&reader)?;
    let consumers = backup.consumers()?;
    let state = archive_state(&contents.totals, 0, consumers.len() as u64);
    let consumers = consumers.into_iter().map(|(name, it)| BackupItem::Consumer { name, json: it.to_string().into() });
    for item in std::iter::once(BackupItem::State(state.to_string().into())).chain(consumers) {
        if visit(item)?.is_break() {
            return Ok(());
        }
    }
    for_each(&reader, &contents, &Selection::default(), |found| {
        Ok(visit(BackupItem::Message(StoredMessage::from_record(&found.record)))?)
    })
}

fn has_errors(root: &StoreRoot, entry: &StreamEntry) -> Result<bool> {
    Ok(root.disk.exists(&root.stream_dir(&entry.account, &entry.name).join(ERRORS))?)
}

/// Reads a file's items until `visit` breaks.
fn walk(
    disk: &dyn Disk,
    path: &Path,
    reading: Reading,
    visit: &mut dyn FnMut(BackupItem) -> ControlFlow<()>,
) -> Result<(BackupVersion, BackupDamage)> {
    let file = FileBytes { file: disk.open(path, OpenMode::Read)?, position: 0 };
    let file = BufReader::with_capacity(BUFFER_LEN, file);
    let visit = &mut |item| Ok(visit(item));
    let read = match reading {
        Reading::Strict { plain_max } => {
            read_backup_within(file, plain_max, visit).map(|version| (version, BackupDamage::default()))
        }
        Reading::Partial => salvage_backup(file, CONTENT_LEN_MAX, visit),
    };
    read.map_err(store_error(path.display().to_string()))
}

/// A file from its beginning on.
#[derive(Debug)]
struct FileBytes {
    file: Arc<dyn File>,
    position: u64,
}

impl Read for FileBytes {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.file.read_at(buffer, self.position).map_err(|error| error.source)?;
        self.position += len as u64;
        Ok(len)
    }
}

fn found_message(message: &StoredMessage) -> FoundMessage<'_> {
    let StoredMessage { seq, timestamp, subject, headers, payload } = message;
    let kind = RecordKind::Message;
    let seq = *seq;
    let timestamp = *timestamp;
    let record = Record { kind, seq, timestamp, subject, headers, payload };
    FoundMessage { block: 0, offset: 0, len: record.encoded_len(), record, is_live: true }
}

/// The files of a tar archive as a store of one stream.
fn files_of(unpacked: &Unpacked, path: &Path) -> Result<Content> {
    let not_a_backup = || InspectError::refused(format!("{} is not a stream backup", path.display()));
    let meta = unpacked.files.get("meta.inf").ok_or_else(not_a_backup)?;
    let mut text = vec![0; usize::try_from(meta.len()).map_err(|_| not_a_backup())?];
    let len = meta.read_at(&mut text, 0)?;
    let meta: Value = serde_json::from_slice(text.get(..len).unwrap_or_default()).map_err(|_| not_a_backup())?;
    let name = meta.get("name").and_then(Value::as_str).ok_or_else(not_a_backup)?;
    store::check_name(name).map_err(|_| not_a_backup())?;
    let base = Path::new("/jetstream").join(ACCOUNT).join("streams").join(name);
    let files = unpacked.files.iter().map(|(name, content)| (base.join(name), content.clone())).collect();
    let (root, _) = StoreRoot::find(Arc::new(ArchiveDisk::new(files)), Path::new("/"))?;
    let scope = Scope { account: Some(ACCOUNT.to_owned()), stream: Some(name.to_owned()) };
    let entry = root.stream(&scope)?;
    Ok(Content::Files { root, entry })
}

/// A consumer as backups of the newer form hold it. `replicated` replaces the state in its files.
pub fn consumer_value(reader: &ConsumerReader, replicated: Option<ConsumerState>) -> Result<Value> {
    let mut config = reader.meta().json().cloned().unwrap_or(Value::Null);
    let mut created = None;
    if let Some(fields) = config.as_object_mut() {
        created = fields.remove("Created");
        fields.remove("Name");
    }
    let found = match replicated {
        Some(state) => StateFile::Decoded(state),
        None => reader.state()?,
    };
    let StateFile::Decoded(whole) = found else {
        let none = json!({ "consumer_seq": 0, "stream_seq": 0 });
        return Ok(json!({ "config": config, "state": { "delivered": none, "ack_floor": none }, HAS_STATE: false }));
    };
    let state = whole.without_switches();
    let pair = |pair: store_format::consumer::SequencePair| json!({ "consumer_seq": pair.consumer_seq, "stream_seq": pair.stream_seq });
    let mut shown = json!({ "delivered": pair(state.delivered), "ack_floor": pair(state.ack_floor) });
    let pending: serde_json::Map<String, Value> = state
        .pending
        .iter()
        .map(|(seq, of)| {
            (seq.to_string(), json!({ "Sequence": of.consumer_seq, "Timestamp": of.delivered_at.nanos() }))
        })
        .collect();
    let redelivered: serde_json::Map<String, Value> =
        state.redelivered.iter().map(|(seq, times)| (seq.to_string(), json!(times))).collect();
    if !pending.is_empty() {
        shown["pending"] = Value::Object(pending);
    }
    if !redelivered.is_empty() {
        shown["redelivered"] = Value::Object(redelivered);
    }
    let created = created.filter(|_| config["deliver_policy"] == "last_per_subject");
    let mut value = json!({ "config": config, "state": shown });
    if let Some(created) = created {
        value[CREATED] = created;
    }
    if let Some(text) = whole.to_backup_text() {
        value[WHOLE_STATE] = text.into();
    }
    Ok(value)
}

/// Raises the acknowledgement floor of a consumer (see [`consumer_value`]) to what lies before the stream's first message,
/// as far as it was delivered: nats-server 2.15 forgets the state of a consumer whose floor is below that.
pub fn raise_floor(consumer: &mut Value, first_seq: u64) {
    let number = |value: &Value| value["stream_seq"].as_u64().unwrap_or(0);
    let Some(state) = consumer.get_mut("state").filter(|state| state.is_object()) else { return };
    let delivered = number(&state["delivered"]);
    let floor = number(&state["ack_floor"]);
    let waiting = state.get("pending").and_then(Value::as_object).into_iter().flatten();
    let lowest_waiting = waiting.filter_map(|(seq, _)| seq.parse::<u64>().ok()).min().unwrap_or(u64::MAX);
    let raised = first_seq.min(lowest_waiting).saturating_sub(1).min(delivered);
    if raised > floor && state["ack_floor"].is_object() {
        state["ack_floor"]["stream_seq"] = json!(raised);
    }
}

/// The state of a stream as the newer form begins with it.
pub fn archive_state(totals: &Totals, subjects: u64, consumers: u64) -> Value {
    json!({
        "messages": totals.msgs,
        "bytes": totals.bytes,
        "first_seq": totals.first_seq,
        "first_ts": totals.first_time.to_string(),
        "last_seq": totals.last_seq,
        "last_ts": totals.last_time.to_string(),
        "num_subjects": subjects,
        "consumer_count": consumers,
    })
}

impl Backup {
    /// The figures of the stream in the backup, gaps at its end included; `None` if it has none.
    ///
    /// # Errors
    /// The backup is damaged.
    pub fn totals(&self) -> Result<Option<Totals>> {
        match &self.content {
            Content::Files { root, entry } => {
                let reader = StreamReader::open(root, entry, &KeyRing::default())?;
                Ok(Some(StreamContents::load(&reader)?.totals))
            }
            Content::Archive { disk } => {
                let mut state = None;
                walk(&**disk, &self.path, self.reading, &mut |item| {
                    if let BackupItem::State(json) = item {
                        state = serde_json::from_slice(&json).ok();
                    }
                    ControlFlow::Break(())
                })?;
                Ok(state.as_ref().and_then(totals_of))
            }
        }
    }
}

/// The figures in the JSON of a stream's state.
pub(crate) fn totals_of(state: &Value) -> Option<Totals> {
    let number = |name: &str| state.get(name).and_then(Value::as_u64);
    let time = |name: &str| {
        let text = state.get(name).and_then(Value::as_str).unwrap_or_default();
        Timestamp::parse(text).unwrap_or(Timestamp::EPOCH)
    };
    Some(Totals {
        msgs: number("messages")?,
        bytes: number("bytes")?,
        first_seq: number("first_seq")?,
        first_time: time("first_ts"),
        last_seq: number("last_seq")?,
        last_time: time("last_ts"),
    })
}

#[cfg(test)]
mod tests {
    use disk::RealDisk;

    use super::*;
    use crate::fixtures::backup_fixture;

    fn messages(backup: &Backup) -> Vec<(u64, i64, [Vec<u8>; 3])> {
        let mut found = Vec::new();
        backup
            .for_each(&Selection::default(), |message| {
                let record = message.record;
                let parts = [record.subject, record.headers, record.payload].map(<[u8]>::to_vec);
                found.push((record.seq, record.timestamp.nanos(), parts));
                Ok::<_, InspectError>(ControlFlow::Continue(()))
            })
            .expect("reads");
        found
    }

    #[test]
    fn the_files_of_a_long_backup_are_unpacked_on_disk() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("stream.tar.s2");
        std::fs::copy(backup_fixture("go-backup-v1").0.join("stream.s2"), &path).expect("copied");
        let read = |memory_max| {
            Backup::read_as(Arc::new(RealDisk), &path, Reading::Strict { plain_max: u64::MAX }, memory_max)
                .expect("reads")
        };
        let backup = read(1000);
        let Content::Files { root, .. } = &backup.content else { panic!("it has files") };
        assert!(format!("{root:?}").contains("unpacked-0"), "some are on disk");
        assert_eq!(std::fs::read_dir(folder.path()).expect("a folder").count(), 1, "the file has no name");
        assert_eq!(messages(&backup), messages(&read(usize::MAX)));
        let (root, entry) = backup.files().expect("it has files");
        let reader = StreamReader::open(root, entry, &KeyRing::default()).expect("reads");
        assert_eq!(StreamContents::load(&reader).expect("reads").totals.msgs, 80);
    }
}
