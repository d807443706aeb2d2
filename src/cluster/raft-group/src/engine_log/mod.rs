//! The log on disk: one `raft-engine` for all groups of a server.
//!
//! Below its directory, `log/` holds the engine's files, `synced` says how far they must reach, and `quarantine/` keeps
//! every byte that recovery has removed. Each peer is a region of the engine, with its [`LogState`] under one key.

mod hook;
mod old_files;
mod plain_entries;
mod purger;
mod scan;
mod seal;
mod synced;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use disk::{Disk, OpenMode};
use parking_lot::Mutex;
use raft::eraftpb;
use raft_engine::internals::LogQueue;
use raft_engine::{Command, Config, Engine, LogBatch, MessageExt, ReadableSize, RecoveryMode};

use self::hook::{Hook, Shared, copy_tail, is_readable};
pub use self::old_files::BetweenWrites;
use self::plain_entries::PlainEntries;
pub use self::purger::{PurgeContext, Purger, Urgency};
use self::scan::Found;
pub use self::seal::Seal;
use self::synced::{FileName, RECORD_BYTES, Span};
use crate::codec::{Reader, decode_all};
use crate::error::{Error, Result};
use crate::ids::PeerId;
use crate::log::{Entry, LogChange, LogRead, LogState, RaftLog};
use crate::log_trust::DataLossCause;

const STATE_KEY: &[u8] = b"s";

/// The region of no peer. The engine does not sync an empty batch, so a mere sync writes a key here.
const NO_PEER: u64 = 0;

/// A key of that region: the number of the last file that may have entries of a removed log, as a little-endian u64, or empty.
/// It is written with the removal, so that a restart does not leave those entries in the files.
const REMOVAL_KEY: &[u8] = b"r";

/// A log without room ends its file at this size. Acknowledgements would otherwise use up the spare file before a purge could drop them.
const FILE_BYTES_WITHOUT_ROOM: u64 = 1 << 20;

/// The sizes of the log's files.
#[derive(Clone, Copy, Debug)]
pub struct EngineSettings {
    /// A file that has reached this size is followed by a new one.
    pub file_bytes: u64,
    /// Above this size, the [`Purger`] drops files.
    pub purge_bytes: u64,
}

impl Default for EngineSettings {
    fn default() -> Self {
        Self { file_bytes: 64 << 20, purge_bytes: 1 << 30 }
    }
}

/// The [`RaftLog`] of file streams and of the meta group.
pub struct EngineLog {
    engine: Engine<Hook>,
    shared: Arc<Shared>,
    /// Held for every change: when a sync fails, the engine reports success to the writers that waited with it.
    writer: Mutex<Writer>,
    /// Held while the engine moves entries. It is taken only while `writer` is held.
    moving: Mutex<()>,
    settings: EngineSettings,
    seal: Option<Box<dyn Seal>>,
    plain: PlainEntries,
}

#[derive(Default)]
struct Writer {
    batch: LogBatch,
    /// The peers of the entries that the engine moves.
    moved_peers: BTreeSet<PeerId>,
    /// The peers whose logs were removed during a move. Their states are empty, and the engine still has their entries.
    removed_peers: BTreeSet<PeerId>,
}

impl fmt::Debug for EngineLog {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("EngineLog").field("directory", &self.shared.directory).finish_non_exhaustive()
    }
}

struct Entries;

impl MessageExt for Entries {
    type Entry = eraftpb::Entry;

    fn index(entry: &eraftpb::Entry) -> u64 {
        entry.index
    }
}

impl EngineLog {
    /// Opens or creates the log in `directory`. Damage is no error: the log ends before it, and reports a
    /// [`loss`](RaftLog::loss). `disk` must reach the operating system's files, because the engine lists them itself.
    ///
    /// # Errors
    /// Another process has the log open, a file operation fails, or the log is [newer](Error::Newer).
    pub fn open(disk: Arc<dyn Disk>, directory: &Path, settings: EngineSettings) -> Result<Self> {
        disk.create_dir_all(&directory.join("log"))?;
        let record = disk.open(&directory.join("synced"), OpenMode::WriteOrCreate)?;
        record.try_lock()?;
        if synced::is_newer(&*record)? {
            return Err(Error::Newer { path: directory.join("synced") });
        }
        let shared = Arc::new(Shared::new(disk, directory, record));
        let mut files = check_files(&shared)?;
        let not_utf8 = || Error::Open { source: format!("{} is not UTF-8", directory.display()).into() };
        let config = Config {
            dir: shared.directory.to_str().ok_or_else(not_utf8)?.to_owned(),
            recovery_mode: RecoveryMode::TolerateTailCorruption,
            target_file_size: ReadableSize(settings.file_bytes),
            purge_threshold: ReadableSize(settings.purge_bytes),
            batch_compression_threshold: ReadableSize(0),
            enable_log_recycle: false,
            ..Config::default()
        };
        let engine = loop {
            let open = || Engine::open_with_file_system(config.clone(), Arc::new(Hook(shared.clone())));
            let source: Box<dyn std::error::Error + Send + Sync> = match catch_unwind(AssertUnwindSafe(open)) {
                Ok(Ok(engine)) => break engine,
                Ok(Err(error @ (raft_engine::Error::Io(_) | raft_engine::Error::Other(_)))) => {
                    return Err(Error::Open { source: error.into() });
                }
                Ok(Err(error)) => error.into(),
                Err(_) => "the engine panicked".into(),
            };
            shared.check()?;
            // The engine does not name the damaged file. It accepts that file once it is the last one.
            let newest = files.iter_mut().find_map(Vec::pop).ok_or(Error::Open { source })?;
            shared.record_loss(DataLossCause::FileDamaged)?;
            shared.move_to_quarantine(newest)?;
        };
        shared.check()?;
        if engine.raft_groups().into_iter().filter_map(|region| engine.get(region, STATE_KEY)).any(is_newer_state) {
            return Err(Error::Newer { path: shared.directory.clone() });
        }
        settle_spans(&shared)?;
        shared.disk.sync_dir(directory)?;
        let peers = engine.raft_groups().into_iter().map(PeerId);
        let removed_peers = peers.filter(|peer| is_removed(&engine, *peer)).collect();
        let writer = Mutex::new(Writer { removed_peers, ..Writer::default() });
        Ok(Self {
            engine,
            shared,
            writer,
            moving: Mutex::default(),
            settings,
            seal: None,
            plain: PlainEntries::default(),
        })
    }

    /// Encrypts the data of entries from now on, and decrypts that of entries that were encrypted.
    pub fn set_seal(&mut self, seal: Box<dyn Seal>) {
        self.seal = Some(seal);
        self.plain = PlainEntries::find(self);
    }

    /// Syncs the record of the synced position. The caller does this once a second.
    pub fn sync_position(&self) -> Result<()> {
        self.shared.check()?;
        self.shared.record.sync_data().map_err(|error| self.shared.fail(&error))
    }

    /// Returns the size of the log's files.
    pub fn used_bytes(&self) -> u64 {
        self.shared.bytes(0) + self.shared.bytes(1)
    }

    /// Returns the state of one log.
    pub fn state(&self, peer: PeerId) -> Option<LogState> {
        decode_all(&self.engine.get(peer.0, STATE_KEY)?, LogState::read).ok()
    }

    /// Whether the files of new writes exceed [`EngineSettings::purge_bytes`].
    pub fn needs_purge(&self) -> bool {
        self.shared.bytes(0) > self.settings.purge_bytes
    }

    /// Whether new writes take more than this, and more than the one file that a purge leaves.
    pub fn exceeds(&self, room_bytes: u64) -> bool {
        let file_bytes = self.settings.file_bytes;
        let kept_bytes = if room_bytes == 0 { file_bytes.min(FILE_BYTES_WITHOUT_ROOM) } else { file_bytes };
        self.shared.bytes(0) > room_bytes.max(kept_bytes)
    }

    /// Whether a write of this size fits into the current file. Beginning the next one takes syncs.
    pub fn has_room_for(&self, bytes: u64) -> bool {
        self.shared.active_bytes.load(Ordering::Relaxed).saturating_add(bytes) < self.settings.file_bytes
    }

    fn write_and_sync(&self, batch: &mut LogBatch) -> raft_engine::Result<()> {
        batch.put(NO_PEER, STATE_KEY.to_vec(), Vec::new())?;
        self.engine.write(batch, true).map(drop)
    }

    /// Runs one change at a time. Any failure stops the log.
    fn change<T>(&self, operation: impl FnOnce(&mut Writer) -> raft_engine::Result<T>) -> Result<T> {
        let mut writer = self.writer.lock();
        self.guard(|| operation(&mut writer))
    }

    /// Runs an operation that changes files. Any failure stops the log.
    fn guard<T>(&self, operation: impl FnOnce() -> raft_engine::Result<T>) -> Result<T> {
        self.shared.check()?;
        self.shared.is_recovering.store(false, Ordering::Relaxed);
        match catch_unwind(AssertUnwindSafe(operation)) {
            Ok(Ok(value)) => self.shared.check().map(|()| value),
            Ok(Err(error)) => Err(self.shared.fail(&error)),
            Err(_) => Err(self.shared.fail(&"the engine panicked")),
        }
    }
}

/// Whether a log was removed during a move, and the engine still has it.
fn is_removed(engine: &Engine<Hook>, peer: PeerId) -> bool {
    peer.0 != NO_PEER && engine.get(peer.0, STATE_KEY).is_some_and(|state| state.is_empty())
}

/// Whether a state has more fields than this build knows. Without its state, a log would count as lost.
fn is_newer_state(state: Vec<u8>) -> bool {
    let state = Bytes::from(state);
    let mut reader = Reader::new(&state);
    LogState::read(&mut reader).is_ok() && !reader.is_empty()
}

fn list_files(shared: &Shared) -> disk::Result<[Vec<FileName>; 2]> {
    let mut files = [Vec::new(), Vec::new()];
    for name in shared.disk.list(&shared.directory)?.iter().filter_map(|entry| FileName::parse(Path::new(&entry.name)))
    {
        files[name.queue].push(name);
    }
    for queue in &mut files {
        queue.sort_unstable();
    }
    Ok(files)
}

/// Compares the files with `synced` before the engine sees them, and returns those that remain.
fn check_files(shared: &Shared) -> disk::Result<[Vec<FileName>; 2]> {
    let mut files = list_files(shared)?;
    let mut bytes = [0; RECORD_BYTES];
    if !is_readable(&*shared.record, 0)? {
        // A write to a part of an unreadable page would fail too. Beside log files, an empty record counts as damaged.
        shared.record.set_len(0)?;
    }
    let is_new = shared.record.read_up_to(&mut bytes, 0)? == 0 && files.iter().all(Vec::is_empty);
    let spans = synced::decode(&bytes);
    *shared.spans.lock() = spans.unwrap_or_default();
    if is_new {
        shared.store_spans()?;
        shared.record.sync_all()?;
    } else if spans.is_none() {
        shared.record_loss(DataLossCause::FileDamaged)?;
    }
    for (queue, span) in files.iter_mut().zip(spans.unwrap_or_default()) {
        // The engine would silently drop all files before a gap. Keep those, and set aside the files after it: a log
        // that ends early is still a valid prefix.
        if let Some(gap) = queue.windows(2).position(|pair| pair[0].number + 1 != pair[1].number) {
            shared.record_loss(DataLossCause::FileMissing)?;
            queue.drain(gap + 1..).rev().try_for_each(|name| shared.move_to_quarantine(name))?;
        }
        let numbers = queue.first().zip(queue.last()).map(|(first, last)| (first.number, last.number));
        if span.end.0 > 0 && numbers.is_none_or(|(first, last)| first > span.first || last < span.end.0) {
            shared.record_loss(DataLossCause::FileMissing)?;
        }
        for name in queue.iter().filter(|name| name.number >= span.end.0) {
            let file = shared.disk.open(&name.path(&shared.directory), OpenMode::Write)?;
            let synced = if name.number == span.end.0 { span.end.1 } else { 0 };
            if file.len()? < synced {
                shared.record_loss(DataLossCause::LogTruncated)?;
            }
            // `synced` may lag, so unreadable bytes after its position are not known to be a torn tail.
            if !is_readable(&*file, synced)? {
                shared.record_loss(DataLossCause::FileDamaged)?;
                continue;
            }
            // Write the unsynced tail again. After a failed sync, the page cache may return data that the device never
            // received, and another sync alone would not write it.
            copy_tail(&*file, synced, &*file, synced)?;
        }
    }
    Ok(files)
}

/// Takes the files that recovery has left as the synced state.
fn settle_spans(shared: &Shared) -> disk::Result<()> {
    for queue in list_files(shared)? {
        let (Some(first), Some(last)) = (queue.first(), queue.last()) else { continue };
        let file = shared.disk.open(&last.path(&shared.directory), OpenMode::Write)?;
        file.sync_all()?;
        let span = Span { first: first.number, end: (last.number, file.len()?) };
        shared.spans.lock()[first.queue] = span;
    }
    if shared.loss.get().is_none() { shared.store_spans() } else { Ok(()) }
}

/// A longer write is split into batches, which share its sync. The engine copies a whole batch, and so does each thread that reads one
/// of its entries.
const BATCH_BYTES: usize = 2 << 20;

impl RaftLog for EngineLog {
    fn write(&self, changes: &[LogChange]) -> Result<()> {
        self.change(|writer| {
            if self.moving.is_locked() && self.disturb_move(changes, writer) {
                drop(self.moving.lock());
            }
            // No move begins while `writer` is held.
            let is_moving = self.moving.is_locked();
            let Writer { batch, moved_peers, removed_peers } = writer;
            for change in changes {
                if batch.approximate_size() >= BATCH_BYTES {
                    self.engine.write(batch, false)?;
                }
                match change {
                    LogChange::Remove(peer) => {
                        if is_moving {
                            batch.put(peer.0, STATE_KEY.to_vec(), Vec::new())?;
                            removed_peers.insert(*peer);
                        } else {
                            batch.add_command(peer.0, Command::Clean);
                            removed_peers.remove(peer);
                        }
                        let (_, file) = self.engine.file_span(LogQueue::Append);
                        batch.put(NO_PEER, REMOVAL_KEY.to_vec(), file.to_le_bytes().to_vec())?;
                    }
                    LogChange::Write(write) => {
                        let peer @ PeerId(region) = write.state.identity.peer;
                        if removed_peers.remove(&peer) {
                            batch.add_command(region, Command::Clean);
                        }
                        // A start brings compacted entries back if a purge has moved them, and another has removed the
                        // file with their compaction. They go first, because the engine panics on entries after a gap.
                        let is_compacted = |first| first <= write.state.start.index;
                        let compacts = write.compacts || self.engine.first_index(region).is_some_and(is_compacted);
                        if compacts && !(is_moving && moved_peers.contains(&peer)) {
                            batch.add_command(region, Command::Compact { index: write.state.start.index + 1 });
                        }
                        let entries = write.entries.iter().map(|entry| seal::to_stored(entry, self.seal.as_deref()));
                        let entries = entries.collect::<raft_engine::Result<Vec<_>>>()?;
                        batch.add_entries::<Entries>(region, &entries)?;
                        batch.put(region, STATE_KEY.to_vec(), write.state.encode())?;
                    }
                }
            }
            self.engine.write(batch, changes.iter().any(LogChange::must_sync)).map(drop)
        })
    }

    fn sync(&self) -> Result<()> {
        self.change(|writer| self.write_and_sync(&mut writer.batch))
    }

    fn read(&self, read: &LogRead) -> Result<Vec<Entry>> {
        read.collect(|index| {
            let Found::Entry(stored) = self.fetch(read.peer, index) else { return None };
            seal::from_stored(stored, self.seal.as_deref())
        })
    }

    fn states(&self) -> Vec<LogState> {
        self.peers().into_iter().filter_map(|peer| self.state(peer)).collect()
    }

    fn synced_position(&self) -> u64 {
        let (file, length) = self.shared.spans.lock()[0].end;
        (file << 32).saturating_add(length)
    }

    fn loss(&self) -> Option<DataLossCause> {
        self.shared.loss.get().copied()
    }
}
