//! [`FileConsumerStore`]: a consumer's state in `o.dat`, and in a log of ours between two writes of it.
//!
//! `obs/NAME/` holds `meta.inf`, `meta.sum`, `meta.key` in an encrypted store, and `o.dat`. Beside it, where other
//! servers do not look, [`ConsumerLocation::own_dir`] holds `NAME.log` (see [`store_scan::consumer::log`]), `NAME.meta` and `NAME.key`; a name that
//! leaves no room for the ending is cut, see [`store_scan::own_name`]. The log is
//! self-contained: it also serves as second copy of `o.dat`, which has no checksum.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use disk::{Disk, File, IdleFile, OpenFiles, OpenMode};
use store_format::FormatError;
use store_format::checksum::Checksum;
use store_format::cipher::AssetKey;
use store_format::consumer::ConsumerState;
use store_scan::consumer::change::{Change, beside_refusal, check, check_follows};
use store_scan::consumer::log::{FileStamp, Head, LogCodec, Tail};
use store_scan::consumer::recovery::{STATE, recover, stamp, state_hasher};
use store_scan::consumer::{ConsumerRecovery, ConsumerStoreConfig, Delivery, Durability};
use store_scan::meta_files::MetaProblem;

use super::fold_pace::FoldPace;
use super::location::ConsumerLocation;
use super::log::Log;
use super::log_filling::append_and_fill;
use super::memory::DELETED;
use super::replacement::{remove_if_there, replace_spare_log, replace_state_and_copy, sync_both_dirs};
use super::state_write::StateWrite;
use crate::consumer_store::ConsumerStore;
use crate::creation_journal::{CreationJournal, Removal};
use crate::error::{Error, Result};
use crate::ledger::{Ledger, Position};
use crate::meta_pair::{Meta, MetaPair, create_dir_durably};
use crate::sync_request::{SyncOutcome, SyncRequest, staging_path};

/// Maintenance replaces a log that is longer than this and than four times the state.
const LOG_LEN_LONG: u64 = 64 << 10;
/// How long a log is left alone after it was to be made shorter.
const LOG_PAUSE: Duration = Duration::from_secs(10);
/// A log is never longer than about this.
const LOG_LEN_MAX: u64 = 64 << 20;
/// Changes that could not be written gather up to this; beyond it the whole state is written instead.
const BUFFER_LEN_MAX: usize = 1 << 20;
/// The room of the buffer that stays after a write.
const BUFFER_KEPT: usize = 16 << 10;

/// A consumer's state in files.
#[derive(Debug)]
pub struct FileConsumerStore {
    location: ConsumerLocation,
    config: ConsumerStoreConfig,
    key: Option<AssetKey>,
    state: ConsumerState,
    ledger: Ledger,
    codec: LogCodec,
    log: Log,
    open_files: Arc<OpenFiles>,
    /// Whether `o.dat` is behind the state.
    is_state_file_old: bool,
    has_state_file: bool,
    /// Whether a power cut may leave the `o.dat` before.
    is_name_unsynced: bool,
    /// The same if the process that has written `o.dat` was killed. It matters only once a new log names that file alone.
    is_name_inherited: bool,
    /// When `o.dat` is to be written; `None` before maintenance has seen that it is behind.
    fold_pace: Option<FoldPace>,
    /// When maintenance last began to write it; the epoch for never.
    folded_at: Timestamp,
    /// The state that is being written aside. The log names it.
    writing: Option<Writing>,
    /// A log that could not be made shorter is left alone until then.
    log_rests_until: Timestamp,
    is_log_damaged: bool,
    /// Whether a request is creating it, whose response waits for its first sync.
    is_new: bool,
    /// The start position, written aside, until the first sync takes it.
    start_file: Option<Arc<dyn File>>,
    removal: Option<Arc<Removal>>,
}

/// A state that is being written aside.
#[derive(Clone, Copy, Debug)]
struct Writing {
    position: Position,
    checksum: Checksum,
    /// Whether the first sync makes it durable, instead of a [`StateWrite`].
    is_start: bool,
}

impl FileConsumerStore {
    /// Makes a consumer; `meta` is the JSON of its `meta.inf`. As durable on return as the configuration says.
    ///
    /// # Errors
    /// The disk fails or is full: the consumer may be there without metadata, which makes it none.
    pub fn create(location: ConsumerLocation, config: ConsumerStoreConfig, meta: &[u8]) -> Result<Self> {
        Self::create_with(location, config, meta, None)
    }

    pub(crate) fn create_with(
        location: ConsumerLocation,
        config: ConsumerStoreConfig,
        meta: &[u8],
        journal: Option<&CreationJournal>,
    ) -> Result<Self> {
        // What an earlier consumer of this name has left is none of this one's.
        let pair = MetaPair { durability: config.durability, ..location.meta_pair() };
        for path in [&location.log_path(), &pair.copy] {
            if location.disk.exists(path)? {
                remove_if_there(&*location.disk, path)?;
                location.disk.sync_dir(&location.own_dir)?;
            }
        }
        let key = pair.create(meta, &[], journal)?;
        Ok(Self { is_new: journal.is_some(), ..Self::with_state(location, config, key, ConsumerState::default()) })
    }

    /// Removes the files of a consumer that isn't open, whatever they hold. Durable on return.
    pub fn remove(location: &ConsumerLocation) -> Result<()> {
        create_dir_durably(&*location.disk, &location.own_dir)?;
        Ok(location.removal().run(&*location.disk)?)
    }

    /// The JSON of a consumer's `meta.inf`, which decides the configuration to open it with.
    ///
    /// # Errors
    /// The disk fails. What is wrong with the metadata itself is the inner error; the files are left as they are.
    pub fn read_meta(location: &ConsumerLocation) -> Result<std::result::Result<Vec<u8>, MetaProblem>> {
        Ok(location.meta_pair().read()?.map(|meta| meta.json))
    }

    /// Opens a consumer's directory.
    ///
    /// # Errors
    /// The disk fails; [`Error::Meta`] for metadata that cannot be used; [`Error::Format`] if `o.dat` is damaged and
    /// there is no second copy. No file is removed in any case.
    pub fn open(location: ConsumerLocation, config: ConsumerStoreConfig) -> Result<(Self, ConsumerRecovery)> {
        let pair = location.meta_pair();
        let file = format!("{}/meta.inf", location.name);
        let meta: Meta = pair.read()?.map_err(|problem| Error::Meta { file, problem })?;
        // On a full disk the consumer runs from the second copy, or it would stay offline until a restart.
        if meta.is_restored
            && let Err(error) = pair.repair()
            && !error.is_disk_full()
        {
            return Err(error);
        }
        let codec = LogCodec::new(&location.stream, &location.name, meta.key.clone());
        let found = recover(&location.files(), &codec, meta.key.as_ref(), pair.checksum_if_repaired()?)?;
        create_dir_durably(&*location.disk, &location.own_dir)?;
        let is_sealing = location.keys.is_some() && meta.is_plain;
        let mut store = Self::with_state(location, config, meta.key.clone(), found.state);
        store.has_state_file = found.has_state_file;
        store.is_name_inherited = found.has_state_file;
        store.is_state_file_old = found.is_state_file_old;
        store.is_log_damaged = found.is_log_damaged;
        let is_same_config =
            found.config.is_none_or(|before| before == ConsumerStoreConfig { durability: before.durability, ..config });
        store.log.tail = found.tail.filter(|_| is_same_config);
        store.log.is_torn = found.is_torn && store.log.tail.is_some();
        // The process that has created the log may have been killed before it synced the name.
        store.log.is_dir_unsynced = store.log.tail.is_some();
        store.log.lacks_state_file_time = found.lacks_state_file_time;
        let is_log_ahead = found.is_state_file_old && found.recovery != ConsumerRecovery::StateFile;
        store.log.is_only_copy = is_log_ahead && store.log.tail.is_none();
        // Heads and dying messages are only in the log, so it can be ahead of an `o.dat` with the very bytes that it names last.
        let may_be_ahead = is_log_ahead || (store.has_switches() && found.recovery != ConsumerRecovery::StateFile);
        if may_be_ahead && config.durability == Durability::Synced {
            // Nor may it have synced the last changes. A client that repeats one changes nothing, and gets its confirmation at once.
            store.disk().open(&store.location.log_path(), OpenMode::Read)?.sync_data()?;
        }
        if is_sealing && store.is_state_file_old {
            // The log names the metadata that is about to change; from here on the state does not need it.
            store.fold()?;
        }
        store.key = pair.convert(&meta)?;
        match pair.keep_copy() {
            Err(error) if !error.is_disk_full() => return Err(error),
            Ok(()) | Err(_) => {}
        }
        if is_sealing {
            store.codec = LogCodec::new(&store.location.stream, &store.location.name, store.key.clone());
            store.log.tail = None;
            if store.has_state_file {
                store.fold()?;
            }
        }
        Ok((store, found.recovery))
    }

    /// Stops with the state in `o.dat` alone, and syncs nothing. For a copy of a state that is durable elsewhere.
    pub fn stop_unsynced(self) -> Result<()> {
        if self.is_state_file_old {
            self.disk().put(&self.location.dir.join(STATE), &self.state_file()?, false)?;
            remove_if_there(self.disk(), &self.location.log_path())?;
        }
        Ok(())
    }

    fn with_state(
        location: ConsumerLocation,
        config: ConsumerStoreConfig,
        key: Option<AssetKey>,
        state: ConsumerState,
    ) -> Self {
        let codec = LogCodec::new(&location.stream, &location.name, key.clone());
        let open_files = location.disk.open_files();
        Self {
            location,
            config,
            key,
            state,
            ledger: Ledger::default(),
            codec,
            log: Log::default(),
            open_files,
            is_state_file_old: false,
            has_state_file: false,
            is_name_unsynced: false,
            is_name_inherited: false,
            fold_pace: None,
            folded_at: Timestamp::EPOCH,
            writing: None,
            log_rests_until: Timestamp::EPOCH,
            is_log_damaged: false,
            is_new: false,
            start_file: None,
            removal: None,
        }
    }

    fn disk(&self) -> &dyn Disk {
        &*self.location.disk
    }

    /// Whether the log has more of the state than `o.dat`. A crash must then never leave that file without a log that fits it.
    fn has_switches(&self) -> bool {
        self.state.switches.is_some()
    }

    /// Whether a new log must be durable before it replaces the one that is there.
    fn needs_log(&self) -> bool {
        self.has_switches() || self.log.is_only_copy
    }

    fn commit(&mut self, change: &Change) -> Result<Position> {
        self.ledger.check_healthy()?;
        let had_switches = self.has_switches();
        if change.apply(&mut self.state, &self.config)? {
            self.is_state_file_old = true;
            // The log gets another version.
            self.log.has_dropped |= had_switches != self.has_switches();
            if !self.log.has_dropped {
                change.encode(&mut self.log.buffer);
            }
            if self.log.buffer.len() > BUFFER_LEN_MAX {
                self.log.buffer = Vec::new();
                self.log.has_dropped = true;
            }
            self.ledger.assign();
        }
        Ok(self.ledger.assigned())
    }

    fn poison_unless_full(&mut self, error: Error) -> Error {
        if !error.is_disk_full() {
            self.ledger.poison(error.to_string());
        }
        error
    }

    fn write_buffered(&mut self) -> Result<()> {
        let is_written = self.log.buffer.is_empty() && !self.log.has_dropped;
        match self.log.tail {
            _ if is_written => Ok(()),
            _ if self.log.has_dropped => self.fold(),
            Some(tail) if tail.len > LOG_LEN_MAX => self.fold(),
            Some(tail) => self.continue_log(tail),
            None if self.needs_log() => self.fold(),
            None => self.begin_log(),
        }
    }

    fn continue_log(&mut self, tail: Tail) -> Result<()> {
        debug_assert!(!self.log.has_dropped, "a log with a gap would replay to a wrong state");
        let (frame, after) = self.codec.frame(tail, &self.log.buffer).map_err(|source| self.log_error(source))?;
        let idle = self.log.idle.take().and_then(IdleFile::wake);
        let file = match self.log.file.take().or(idle) {
            Some(file) => file,
            None => self.disk().open(&self.location.log_path(), OpenMode::Write)?,
        };
        if self.log.is_torn {
            // If this frame equals the torn one, the old frames after it would be valid again.
            file.set_len(tail.len)?;
            file.sync_data()?;
            self.log.is_torn = false;
        }
        if self.config.durability == Durability::Synced {
            append_and_fill(&*file, &frame, tail.len)?;
        } else {
            file.write_all_at(&frame, tail.len)?;
        }
        self.log.tail = Some(after);
        self.log.buffer.clear();
        self.log.buffer.shrink_to(BUFFER_KEPT);
        self.keep_written(file)
    }

    /// Starts a log with the state as it is, which covers what is buffered.
    fn begin_log(&mut self) -> Result<()> {
        debug_assert!(self.log.tail.is_none(), "a log that is in use is continued");
        let path = self.location.log_path();
        let (bytes, tail) = self.new_log()?;
        // A file of its own, so that a crash leaves the old log or the new one and never a mixture.
        remove_if_there(self.disk(), &path)?;
        let file = self.disk().open(&path, OpenMode::CreateNew)?;
        file.write_all_at(&bytes, 0)?;
        self.log.tail = Some(tail);
        self.log.buffer.clear();
        self.log.is_dir_unsynced = true;
        self.keep_written(file)
    }

    /// Keeps the log's file for the next write, and for the next sync if the store is synced.
    fn keep_written(&mut self, file: Arc<dyn File>) -> Result<()> {
        if self.config.durability == Durability::Synced {
            if !self.open_files.is_crowded() {
                self.log.file = Some(Arc::clone(&file));
                self.log.record_unsynced(file);
                return Ok(());
            }
            self.log.is_closed_unsynced = true;
        }
        self.log.idle = Some(self.open_files.rest(file));
        Ok(())
    }

    fn new_log(&mut self) -> Result<(Vec<u8>, Tail)> {
        // It only knows the `o.dat` that is there, which has to stay then.
        self.writing = None;
        self.is_name_unsynced |= std::mem::take(&mut self.is_name_inherited);
        self.sync_name()?;
        let state_file = self.location.files().read(&self.location.dir.join(STATE))?.filter(|bytes| !bytes.is_empty());
        // Reading the metadata would wait for the commit.
        let staged = self.location.journal.as_ref().and_then(|journal| journal.staged_checksum(&self.location.dir));
        let head = Head {
            state_file: state_file.map(|bytes| stamp(&self.location.files(), &bytes)).transpose()?,
            meta: if staged.is_some() { staged } else { self.location.meta_pair().checksum_if_repaired()? },
            config: self.config,
            has_wall_times: true,
            state: self.state.clone(),
        };
        self.codec.begin(&head).map_err(|source| self.log_error(source))
    }

    fn log_error(&self, source: FormatError) -> Error {
        Error::Format { file: format!("{}.log", self.location.name), source }
    }

    /// Lets `o.dat` stay what it is after a power cut.
    fn sync_name(&mut self) -> Result<()> {
        if self.is_name_unsynced {
            self.disk().sync_dir(&self.location.dir)?;
            self.is_name_unsynced = false;
        }
        Ok(())
    }

    /// The state as the bytes of `o.dat`.
    fn state_file(&self) -> Result<Vec<u8>> {
        let latest = self.state.pending.values().map(|pending| pending.delivered_at).max();
        let plain = self.state.encode(latest.unwrap_or(Timestamp::EPOCH));
        let Some(key) = &self.key else { return Ok(plain) };
        key.seal(&plain).map_err(|source| Error::Format { file: STATE.to_owned(), source })
    }

    /// Writes `o.dat`, then a log that begins with it. Everything is durable on return.
    fn fold(&mut self) -> Result<()> {
        if self.has_switches() {
            return self.fold_log_first();
        }
        self.replace_state_file()?;
        self.finish_fold(None)
    }

    /// As [`Self::fold`], with other metadata.
    fn fold_with_meta(&mut self, config: ConsumerStoreConfig, meta: &[u8]) -> Result<()> {
        let pair = self.location.meta_pair();
        self.key = pair.write_with(meta, |copy| {
            let is_name_unsynced = self.is_name_unsynced || self.is_name_inherited;
            replace_state_and_copy(&self.location, &self.state_file()?, copy, is_name_unsynced)?;
            // The log no longer fits, so it must not be continued after a passing error.
            self.log.has_dropped = true;
            self.is_name_unsynced = true;
            sync_both_dirs(&self.location)?;
            self.handle_state_replaced();
            Ok(())
        })?;
        self.config = config;
        self.finish_fold(Some(&pair.dir))
    }

    /// Writes the log as second copy of an `o.dat` that has just become durable.
    fn finish_fold(&mut self, meta_dir: Option<&Path>) -> Result<()> {
        let (bytes, tail) = self.new_log()?;
        self.log.tail = replace_spare_log(&self.location, &bytes, meta_dir)?.then_some(tail);
        Ok(())
    }

    /// Writes `o.dat` durably, for a state without switches. The log no longer fits it, so the next change begins another one.
    fn replace_state_file(&mut self) -> Result<()> {
        self.disk().replace(&self.location.dir.join(STATE), &self.state_file()?)?;
        self.handle_state_replaced();
        Ok(())
    }

    fn handle_state_replaced(&mut self) {
        self.is_name_unsynced = false;
        self.is_name_inherited = false;
        self.log = Log::default();
        self.is_state_file_old = false;
        self.has_state_file = true;
        self.fold_pace = None;
        self.writing = None;
        self.ledger.advance(self.ledger.assigned());
    }

    /// Writes a log that fits both the present `o.dat` and the next one, then that one.
    fn fold_log_first(&mut self) -> Result<()> {
        let path = self.location.dir.join(STATE);
        let state_file = self.state_file()?;
        let checksum = state_hasher(&self.location.files()).checksum(&[&state_file]);
        let (head, tail) = self.new_log()?;
        let mut body = Vec::new();
        Change::StateFile(FileStamp { checksum, modified: FileStamp::NOT_THERE }).encode(&mut body);
        let (frame, tail) = self.codec.frame(tail, &body).map_err(|source| self.log_error(source))?;
        self.disk().replace(&self.location.log_path(), &[head, frame].concat())?;
        self.log = Log { tail: Some(tail), ..Log::default() };
        self.ledger.advance(self.ledger.assigned());
        self.disk().replace(&path, &state_file)?;
        self.is_state_file_old = false;
        self.has_state_file = true;
        self.fold_pace = None;
        let modified = self.disk().metadata(&path)?.modified;
        self.record_state_file(FileStamp { checksum, modified })?;
        self.log.close_unsynced();
        Ok(())
    }

    /// Puts a log that begins now in the place of the one before, as second copy of the state.
    fn replace_log(&mut self) -> Result<()> {
        let (bytes, tail) = self.new_log()?;
        match self.disk().replace(&self.location.log_path(), &bytes) {
            Ok(()) => {
                self.log = Log { tail: Some(tail), ..Log::default() };
                Ok(())
            }
            // The log that is there does not fit `o.dat`; the next change begins another one.
            Err(error) if error.is_disk_full() => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Writes `o.dat` if it is behind.
    fn fold_if_old(&mut self) -> Result<()> {
        self.ledger.check_healthy()?;
        if !self.is_state_file_old {
            return Ok(());
        }
        self.fold().map_err(|error| self.poison_unless_full(error))
    }

    /// Whether a log that begins now would be much shorter.
    #[inline]
    fn is_log_long(&self) -> bool {
        self.log.tail.is_some_and(|tail| tail.len > LOG_LEN_LONG && tail.len > 4 * state_len(&self.state))
    }

    /// Lets the log name the state before it is written aside. Until that has its place, the log also fits what is there.
    fn begin_state_write(&mut self) -> Result<Option<StateWrite>> {
        self.write_buffered()?;
        if !self.is_state_file_old {
            return Ok(None);
        }
        if self.log.tail.is_none() {
            if self.needs_log() {
                return self.fold().map(|()| None);
            }
            self.begin_log()?;
        }
        let bytes = self.state_file()?;
        let checksum = state_hasher(&self.location.files()).checksum(&[&bytes]);
        self.record_state_file(FileStamp { checksum, modified: FileStamp::NOT_THERE })?;
        self.writing = Some(Writing { position: self.ledger.assigned(), checksum, is_start: false });
        Ok(Some(StateWrite::new(Arc::clone(&self.location.disk), self.location.dir.join(STATE), bytes)))
    }

    fn record_state_file(&mut self, stamp: FileStamp) -> Result<()> {
        Change::StateFile(stamp).encode(&mut self.log.buffer);
        self.write_buffered()
    }

    fn commit_creation(&self) -> Result<()> {
        Ok(self.location.journal.as_ref().map_or(Ok(()), |journal| journal.commit_dir(&self.location.dir))?)
    }

    /// Gives a state that was written aside its place, without a sync: the log fits the one before, too.
    fn put_state_file(&mut self, written: Writing) -> Result<()> {
        debug_assert!(written.position <= self.ledger.assigned());
        let path = self.location.dir.join(STATE);
        let modified = self.disk().metadata(&staging_path(&path))?.modified;
        if self.has_switches() {
            self.disk().open(&self.location.log_path(), OpenMode::Write)?.sync_data()?;
        }
        // After a crash, a state without metadata would look like a damaged consumer.
        self.commit_creation()?;
        self.disk().rename(&staging_path(&path), &path)?;
        self.has_state_file = true;
        self.is_name_unsynced = true;
        self.is_state_file_old = self.ledger.assigned() != written.position;
        self.fold_pace = None;
        if self.log.lacks_state_file_time {
            // Once the log has the time of this file, it fits an earlier one only by its time. So that must not return.
            self.sync_name()?;
            self.log.lacks_state_file_time = false;
        }
        self.record_state_file(FileStamp { checksum: written.checksum, modified })?;
        if !self.is_state_file_old && !self.ledger.is_syncing() {
            self.log.close_unsynced();
        }
        Ok(())
    }
}

/// About how many bytes a state takes in the log's head.
fn state_len(state: &ConsumerState) -> u64 {
    let with_texts = state.switches.as_ref().map_or(0, |switches| switches.heads.len() + switches.dying.len());
    (state.pending.len() + state.redelivered.len()) as u64 * 16 + with_texts as u64 * 64
}

impl ConsumerStore for FileConsumerStore {
    fn config(&self) -> &ConsumerStoreConfig {
        &self.config
    }

    fn update_config(&mut self, config: ConsumerStoreConfig, meta: &[u8]) -> Result<Position> {
        self.ledger.check_healthy()?;
        // Applications declare their consumers at each start, often all at once.
        let is_stored = |found: Meta| found.json == meta && !found.is_restored;
        if config == self.config && self.location.meta_pair().read().is_ok_and(|found| found.is_ok_and(is_stored)) {
            return Ok(self.ledger.assigned());
        }
        self.location.meta_pair().check_room(state_len(&self.state).max(meta.len() as u64))?;
        if self.has_state_file && !self.needs_log() && config.durability == Durability::Synced {
            self.fold_with_meta(config, meta).map_err(|error| self.poison_unless_full(error))?;
            return Ok(self.ledger.assigned());
        }
        if self.is_state_file_old {
            // The log is replaced below, when it can name the new metadata.
            let written = if self.has_switches() { self.fold() } else { self.replace_state_file() };
            written.map_err(|error| self.poison_unless_full(error))?;
        }
        // The log names the old metadata. If a power cut took the first `o.dat`, nothing would tie the log to this consumer.
        self.is_name_unsynced |= std::mem::take(&mut self.is_name_inherited);
        self.sync_name().map_err(|error| self.poison_unless_full(error))?;
        let pair = MetaPair { durability: config.durability, ..self.location.meta_pair() };
        self.key = pair.write(meta).map_err(|error| self.poison_unless_full(error))?;
        self.config = config;
        self.log.tail = None;
        if self.has_state_file {
            self.replace_log().map_err(|error| self.poison_unless_full(error))?;
        }
        Ok(self.ledger.assigned())
    }

    fn state(&self) -> &ConsumerState {
        &self.state
    }

    fn is_log_damaged(&self) -> bool {
        self.is_log_damaged
    }

    fn has_state(&self) -> bool {
        // Every change makes `o.dat` old, also one that leads to position 0.
        self.has_state_file || self.is_state_file_old
    }

    changes_by_commit!();

    fn flush(&mut self) -> Result<()> {
        self.ledger.check_healthy()?;
        self.write_buffered().map_err(|error| self.poison_unless_full(error))?;
        if self.config.durability == Durability::Written {
            self.ledger.advance(self.ledger.assigned());
        }
        Ok(())
    }

    fn start_sync(&mut self) -> Result<Option<SyncRequest>> {
        self.flush()?;
        // The first sync runs beside the commit, and the response waits for both. Later ones confirm acknowledgements by themselves.
        if !std::mem::take(&mut self.is_new) {
            self.commit_creation()?;
        }
        if self.ledger.is_syncing() || self.config.durability == Durability::Written {
            return Ok(None);
        }
        debug_assert!(self.log.buffer.is_empty() && !self.log.has_dropped, "the sync covers every change");
        let assigned = self.ledger.assigned();
        let mut files = std::mem::take(&mut self.log.unsynced);
        let is_dir_unsynced = std::mem::take(&mut self.log.is_dir_unsynced);
        let dirs = if is_dir_unsynced { vec![self.location.own_dir.clone()] } else { Vec::new() };
        // Whatever was in the file is synced with what came later.
        let is_closed_unsynced = std::mem::take(&mut self.log.is_closed_unsynced) && files.is_empty();
        let closed = if is_closed_unsynced { vec![self.location.log_path()] } else { Vec::new() };
        files.extend(self.start_file.take());
        if files.is_empty() && dirs.is_empty() && closed.is_empty() {
            self.ledger.advance(assigned);
            return Ok(None);
        }
        self.ledger.set_syncing(true);
        let request = SyncRequest::new(Arc::clone(&self.location.disk), files, dirs);
        Ok(Some(request.with_closed(closed).covering(assigned)))
    }

    fn handle_synced(&mut self, outcome: SyncOutcome) -> Result<Position> {
        self.ledger.set_syncing(false);
        if let Err(error) = outcome.result {
            self.ledger.poison(error.to_string());
            return Err(error.into());
        }
        self.ledger.advance(outcome.position);
        if let Some(start) = self.writing.take_if(|writing| writing.is_start) {
            self.put_state_file(start).map_err(|error| self.poison_unless_full(error))?;
        }
        if self.log.unsynced.is_empty()
            && let Some(file) = self.log.file.take()
        {
            self.log.idle = Some(self.open_files.rest(file));
        }
        Ok(self.ledger.durable())
    }

    fn assigned(&self) -> Position {
        self.ledger.assigned()
    }

    fn durable(&self) -> Position {
        self.ledger.durable()
    }

    fn start_state_write(&mut self, now: Option<Timestamp>) -> Result<Option<StateWrite>> {
        if !self.is_state_file_old {
            return Ok(None);
        }
        self.ledger.check_healthy()?;
        if let Some(now) = now {
            let position = self.ledger.assigned();
            let pace = FoldPace::look(self.fold_pace, position, self.folded_at, now);
            if pace.due_at() > now {
                self.fold_pace = Some(pace);
                return Ok(None);
            }
            self.fold_pace = Some(FoldPace::retry(position, now));
            self.folded_at = now;
        }
        self.begin_state_write().map_err(|error| self.poison_unless_full(error))
    }

    fn handle_state_written(&mut self, is_written: bool) -> Result<()> {
        match self.writing.take().filter(|_| is_written) {
            Some(written) => self.put_state_file(written),
            // It is tried again later.
            None => remove_if_there(self.disk(), &staging_path(&self.location.dir.join(STATE))),
        }
    }

    fn maintain(&mut self, now: Timestamp) -> Result<bool> {
        if !self.is_log_long() || self.log_rests_until > now {
            return Ok(false);
        }
        self.ledger.check_healthy()?;
        self.log_rests_until = now + LOG_PAUSE;
        self.replace_log().map_err(|error| self.poison_unless_full(error))?;
        Ok(true)
    }

    fn next_maintenance(&self) -> Option<Timestamp> {
        self.ledger.check_healthy().ok()?;
        let state = self.is_state_file_old.then(|| self.fold_pace.map_or(Timestamp::EPOCH, FoldPace::due_at));
        let log = self.is_log_long().then_some(self.log_rests_until);
        [state, log].into_iter().flatten().min()
    }

    fn drop_caches(&mut self) {
        self.log.file = None;
        self.log.idle = None;
    }

    fn stop(&mut self) -> Result<()> {
        if self.is_discarded() {
            return self.delete();
        }
        self.fold_if_old()?;
        if self.has_state_file && self.log.tail.is_none() {
            // Another server has written the state, and it has no second copy yet.
            self.replace_log()?;
        }
        self.sync_name()?;
        self.drop_caches();
        Ok(())
    }

    fn write_start(&mut self) -> Result<()> {
        if !self.is_new {
            return self.stop();
        }
        let Some(write) = self.begin_state_write()? else { return Ok(()) };
        let file = write.write_aside()?;
        match self.config.durability {
            Durability::Synced => {
                self.start_file = Some(file);
                self.writing = self.writing.map(|writing| Writing { is_start: true, ..writing });
                Ok(())
            }
            // Its metadata is not synced either, so a sync here would not let the consumer survive a power cut.
            Durability::Written => self.handle_state_written(true),
        }
    }

    fn check_room(&self) -> Result<()> {
        self.location.meta_pair().check_room(state_len(&self.state))
    }

    fn discard(&mut self) {
        let location = &self.location;
        let Some(journal) = location.journal.as_ref().filter(|_| self.removal.is_none()) else { return };
        // After an error, the deletion tries again and reports it.
        self.removal = journal.begin_removal(location.removal()).ok();
        if self.is_discarded() {
            self.ledger.poison(DELETED.to_owned());
            self.writing = None;
            self.log = Log::default();
        }
    }

    fn is_discarded(&self) -> bool {
        self.removal.is_some()
    }

    fn delete(&mut self) -> Result<()> {
        self.discard();
        self.ledger.poison(DELETED.to_owned());
        self.drop_caches();
        match self.location.journal.as_ref().zip(self.removal.as_ref()) {
            Some((journal, removal)) => Ok(journal.await_removal(removal)?),
            None => Self::remove(&self.location),
        }
    }
}
