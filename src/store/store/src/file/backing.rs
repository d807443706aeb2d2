//! [`FileBacking`]: block files, encrypted and compressed as configured, and when they are synced.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::Timestamp;
use disk::{Buffers, Disk, File, IdleFile, OpenFiles, OpenMode};
use store_format::block_file::BlockFile;
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::high_water::HighWater;
use store_format::index::Index;
use store_format::message_ids::{KeptMessageIds, MessageId};
use store_format::schedule::Schedules;
use store_format::snapshot::StoreSnapshot;
use store_format::sources::Sources;
use store_format::ttl::Expiries;
use store_scan::files::{FILE_LEN_MAX, StreamFiles};
use store_scan::paths::{INDEX, META, MSGS, SUM};

use super::block_notes::BlockNotes;
use super::chunk_tables::ChunkTables;
use super::current_block::CurrentBlock;
use super::evidence::{Evidence, is_lasting};
use super::first_key::StateForm;
use super::maps::{MapFiles, UnwrittenMaps};
use super::message_ids::IdFile;
use super::sources_copy::before_damage;
use super::state_files::StateFiles;
use crate::blocks::{Backing, IdSync, SideFiles};
use crate::error::{Error, Result};
use crate::location::StoreLocation;
use crate::meta_pair::create_dir_durably;
use crate::permit::Permit;
use crate::snapshot_write::{SnapshotWrite, snapshot_dir};
use crate::staged::{Staged, sealed};
use crate::sync_request::{SyncRequest, put_in_new_dir, staging_path, sync_at_once, sync_closed};

/// Key files are short; anything longer is none.
pub(super) const KEY_FILE_LEN_MAX: u64 = 1024;

/// At most this many files that wait for a sync stay open in a store that is synced seldom.
const LAZY_FILES_MAX: usize = 8;
/// In other stores, the files that hold this many bytes, and at most this many files. Beyond that, the writer waits for
/// the device: nothing else keeps a publisher from running ahead of it.
const UNSYNCED_LEN_MAX: usize = 64 << 20;
const UNSYNCED_FILES_MAX: usize = 256;
/// At most this many closed files wait.
const CLOSED_FILES_MAX: usize = 4096;

/// Buffers that are kept for the next blocks, and how large they may be.
const BUFFERS_MAX: usize = 8;
const BUFFER_LEN_MAX: usize = 16 << 20;

/// A file with a higher number is no block.
pub(crate) const BLOCK_NUMBER_MAX: u64 = 1 << 62;

pub(super) const EXPIRIES: &str = "thw.db";
pub(super) const SCHEDULES: &str = "sched.db";
pub(super) const SOURCES: &str = "sources.db";
const MSGS_NEW: &str = "__new_msgs__";
const MSGS_OLD: &str = "__msgs__";

/// The files of one stream.
#[derive(Debug)]
pub struct FileBacking {
    pub(super) location: StoreLocation,
    stream: Box<str>,
    /// The key of the stream's state, in an encrypted store.
    pub(super) stream_key: Option<Box<AssetKey>>,
    current: CurrentBlock,
    pub(super) chunk_tables: ChunkTables,
    pub(super) unwritten_maps: Option<Box<UnwrittenMaps>>,
    /// Files with writes that no sync has covered.
    unsynced: Vec<Arc<dyn File>>,
    /// The same of those that were closed, since too many were open.
    closed_unsynced: Vec<PathBuf>,
    open_files: Arc<OpenFiles>,
    pub(super) is_dir_unsynced: bool,
    /// Whether a block has taken the place of another since the last removal, without a sync of its own.
    has_unsynced_rewrite: bool,
    /// Whether the stream's directory and metadata may have been created without a sync.
    pub(super) is_creation_unsynced: bool,
    pub(super) evidence: Box<Evidence>,
    pub(super) id_file: IdFile,
    /// A state that is written aside, until something happens that it must not outlive.
    pub(super) staged: Option<Box<StateFiles>>,
    /// Memory for blocks: while the store is opened, and from the eviction of one to the read of the next.
    pub(super) buffers: Buffers,
    /// Whether other servers have the messages too.
    pub(super) is_replica: bool,
}

impl FileBacking {
    pub(super) fn new(location: StoreLocation, stream: &str, stream_key: Option<AssetKey>) -> Self {
        let evidence = Box::new(Evidence::new(&location.layout, &location.dir, stream));
        let open_files = location.disk.open_files();
        Self {
            location,
            stream: stream.into(),
            stream_key: stream_key.map(Box::new),
            current: CurrentBlock::default(),
            chunk_tables: ChunkTables::default(),
            unwritten_maps: None,
            unsynced: Vec::new(),
            closed_unsynced: Vec::new(),
            open_files,
            is_dir_unsynced: false,
            has_unsynced_rewrite: false,
            is_creation_unsynced: false,
            evidence,
            id_file: IdFile::default(),
            staged: None,
            buffers: Buffers::new(BUFFERS_MAX, BUFFER_LEN_MAX),
            is_replica: false,
        }
    }

    pub(super) fn disk(&self) -> &dyn Disk {
        &*self.location.disk
    }

    pub(super) fn stream(&self) -> &str {
        &self.stream
    }

    pub(crate) fn files(&self) -> StreamFiles<'_> {
        StreamFiles { disk: self.disk(), dir: &self.location.dir, layout: &self.location.layout, name: &self.stream }
    }

    pub(super) fn msgs_dir(&self) -> PathBuf {
        self.location.dir.join(MSGS)
    }

    pub(super) fn block_path(&self, number: u64) -> PathBuf {
        self.files().block_path(number)
    }

    pub(super) fn key_path(&self, number: u64) -> PathBuf {
        self.files().key_path(number)
    }

    pub(super) fn key_context(&self, number: u64) -> String {
        format!("{}:{number}", self.stream)
    }

    /// The numbers of the block files, ascending.
    pub(super) fn list_blocks(&self) -> Result<Vec<u64>> {
        let entries = self.disk().list(&self.msgs_dir())?;
        let files = entries.iter().filter(|entry| !entry.is_dir);
        let numbers = files.filter_map(|entry| entry.name.strip_suffix(".blk")?.parse().ok());
        // Numbers only grow, so none comes near this by itself.
        let mut numbers: Vec<u64> = numbers.filter(|number| *number < BLOCK_NUMBER_MAX).collect();
        numbers.sort_unstable();
        Ok(numbers)
    }

    /// Makes the directories, and finishes a purge that a crash has cut.
    pub(super) fn prepare_dirs(&self) -> Result<()> {
        let dir = &self.location.dir;
        let new = self.location.dir.join(MSGS_NEW);
        let old = self.location.dir.join(MSGS_OLD);
        if self.disk().exists(&new)? {
            let entries = self.disk().list(&new)?;
            // A block gets its name there only once its bytes are durable: from then on the purge has happened.
            if entries.iter().any(|entry| entry.name.ends_with(".blk")) {
                self.disk().remove_tree(&self.msgs_dir())?;
                self.disk().rename(&new, &self.msgs_dir())?;
                self.disk().sync_dir(dir)?;
            } else {
                self.disk().remove_tree(&new)?;
            }
        }
        self.disk().remove_tree(&old)?;
        create_dir_durably(self.disk(), &self.msgs_dir())?;
        Ok(disk::remove_left_open(self.disk(), dir)?)
    }

    /// The key of a block; `None` if the block is not encrypted. One that is damaged is replaced, see
    /// [`FileBacking::replace_damaged_key`].
    pub(super) fn block_key(&self, number: u64) -> Result<Option<AssetKey>> {
        match self.read_block_key(number) {
            Err(Error::Key { .. }) if self.is_key_damaged(number)? => self.replace_damaged_key(number).map(Some),
            read => read,
        }
    }

    /// The key of a block as it is on disk.
    pub(super) fn read_block_key(&self, number: u64) -> Result<Option<AssetKey>> {
        let refused = || Error::Key { file: format!("{MSGS}/{number}.key") };
        let file = match self.disk().read_past_damage(&self.key_path(number), KEY_FILE_LEN_MAX) {
            Ok(file) => file,
            Err(error) if error.is_not_found() => return Ok(None),
            Err(error) if error.source.kind() == std::io::ErrorKind::FileTooLarge => return Err(refused()),
            Err(error) => return Err(error.into()),
        };
        let keys = self.location.keys.as_ref().ok_or_else(refused)?;
        keys.open(&self.key_context(number), &file).map(Some).ok_or_else(refused)
    }

    /// Lets a block be fetched from the device while others are worked on.
    pub(super) fn read_block_ahead(&self, number: u64) {
        self.disk().read_ahead(&self.block_path(number));
    }

    /// The state that was written last, unless it is missing, damaged or out of reach for good.
    ///
    /// # Errors
    /// It cannot be read now. Only it records what limits have removed, so the blocks alone could bring messages back.
    pub(super) fn read_index(&self) -> Result<(Option<Index>, StateForm)> {
        let file = match self.disk().read_past_damage(&self.msgs_dir().join(INDEX), FILE_LEN_MAX) {
            Err(error) if is_lasting(&error) => return Ok((None, StateForm::Unknown)),
            read => read?,
        };
        let hasher = Hasher::named(&self.stream);
        if let Ok(index) = Index::decode(&file, &hasher, self.stream_key.as_deref()) {
            return Ok((Some(index), StateForm::AsConfigured));
        }
        match Index::decode(&file, &hasher, None) {
            Ok(index) => Ok((Some(index), StateForm::Plain)),
            Err(_) => Ok((None, StateForm::Unknown)),
        }
    }

    /// How far the store had come, if that is known and the store is still the same.
    pub(super) fn read_high_water(&mut self) -> Option<HighWater> {
        let Self { location, evidence, .. } = self;
        evidence.read_high_water(&*location.disk)
    }

    /// The expiries that were written at the last clean stop, if they are there and whole.
    pub(super) fn read_expiries(&self) -> Result<Option<Expiries>> {
        Ok(self.read_unchecked(&self.msgs_dir().join(EXPIRIES))?.and_then(|file| Expiries::decode(&file).ok()))
    }

    /// The schedules and the positions of sources that were written with the state, if they are there and whole.
    pub(super) fn read_side_files(&self) -> Result<(Option<Schedules>, Option<Sources>)> {
        let read = |path: PathBuf| self.read_unchecked(&path);
        let schedules = read(self.msgs_dir().join(SCHEDULES))?;
        let sources = read(self.location.dir.join(SOURCES))?;
        Ok((
            schedules.and_then(|file| Schedules::decode(&file).ok()),
            sources.and_then(|file| before_damage(self.files(), &file).or_else(|| Sources::decode(&file).ok())),
        ))
    }

    pub(super) fn remove_if_there(&self, path: &Path) -> Result<bool> {
        match self.disk().remove_file(path) {
            Ok(()) => Ok(true),
            Err(error) if error.is_not_found() => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    pub(super) fn block_len(&self, number: u64) -> Result<usize> {
        let len = self.disk().metadata(&self.block_path(number))?.len;
        Ok(usize::try_from(len).unwrap_or(usize::MAX))
    }

    fn current_file(&mut self) -> Result<Arc<dyn File>> {
        if let Some(file) = &self.current.file {
            return Ok(Arc::clone(file));
        }
        let file = match self.current.idle.take().and_then(IdleFile::wake) {
            Some(file) => file,
            None => self.disk().open(&self.block_path(self.current.number), OpenMode::Write)?,
        };
        self.current.file = Some(Arc::clone(&file));
        Ok(file)
    }

    fn record_unsynced(&mut self, file: Arc<dyn File>) {
        if !self.unsynced.iter().any(|known| Arc::ptr_eq(known, &file)) {
            self.unsynced.push(file);
        }
    }

    /// Notes a file that is about to be closed and still has to be synced.
    pub(super) fn record_closed(&mut self, file: &dyn File) {
        if !self.closed_unsynced.iter().any(|path| path == file.path()) {
            self.closed_unsynced.push(file.path().to_owned());
        }
    }

    /// Has the next sync cover blocks that a killed process may have only written.
    pub(super) fn record_inherited(&mut self, numbers: &[u64]) {
        // The operating system has long written older ones, and a full list would make an append sync them.
        let newest = &numbers[numbers.len().saturating_sub(CLOSED_FILES_MAX / 2)..];
        self.closed_unsynced = newest.iter().map(|number| self.block_path(*number)).collect();
        self.is_dir_unsynced |= !newest.is_empty();
    }

    fn make_current(&mut self) -> Result<()> {
        if self.current.is_to_be_made { self.create_block(self.current.number, false) } else { Ok(()) }
    }

    /// A sync without anything to be synced, which can write files aside.
    pub(super) fn nothing_to_sync(&self) -> SyncRequest {
        SyncRequest::new(Arc::clone(&self.location.disk), Vec::new(), Vec::new())
    }

    /// Makes a key file if the store is encrypted.
    fn create_key(&self, dir: &Path, number: u64) -> Result<Option<AssetKey>> {
        let Some(keys) = &self.location.keys else { return Ok(None) };
        let (key, file) = keys.generate(&self.key_context(number))?;
        self.disk().replace(&dir.join(format!("{number}.key")), &file)?;
        Ok(Some(key))
    }

    /// The bytes as the block's file is to have them.
    fn encrypted(&self, number: u64, mut bytes: Vec<u8>) -> Result<Vec<u8>> {
        if let Some(key) = self.block_key(number)? {
            key.apply_keystream(&mut bytes, 0);
        }
        Ok(bytes)
    }

    fn put_block(&mut self, number: u64, bytes: Vec<u8>) -> Result<()> {
        self.sync_message_ids()?;
        self.make_current()?;
        self.current.revoke_copies_of(number);
        self.chunk_tables.remove(number);
        let bytes = self.encrypted(number, bytes)?;
        if std::mem::take(&mut self.is_dir_unsynced) {
            // What took its place without a sync comes first, since this may rely on it.
            self.disk().sync_dir(&self.msgs_dir())?;
        }
        self.replace_verified(&self.block_path(number), &bytes)?;
        if number == self.current.number {
            self.current.replaced(bytes.len());
        }
        Ok(())
    }
}

impl Backing for FileBacking {
    const IS_VOLATILE: bool = false;

    fn create_block(&mut self, number: u64, is_lazy: bool) -> Result<()> {
        debug_assert!(number >= self.current.number, "a start orders the blocks by number");
        self.current.copies.revoke();
        let key = self.create_key(&self.msgs_dir(), number)?;
        let file = self.disk().open(&self.block_path(number), OpenMode::CreateNew)?;
        self.is_dir_unsynced = true;
        if is_lazy && self.unsynced.len() >= LAZY_FILES_MAX {
            for file in std::mem::take(&mut self.unsynced).iter() {
                self.record_closed(&**file);
            }
        }
        let files_max =
            (UNSYNCED_LEN_MAX / self.current.written_len().max(1)).clamp(LAZY_FILES_MAX, UNSYNCED_FILES_MAX);
        while self.unsynced.len() >= files_max {
            sync_at_once(&*self.unsynced.remove(0))?;
        }
        while self.closed_unsynced.len() >= CLOSED_FILES_MAX {
            let path = self.closed_unsynced.remove(0);
            sync_closed(self.disk(), &path)?;
        }
        self.record_unsynced(Arc::clone(&file));
        self.current = CurrentBlock::new(number, key, 0);
        self.current.file = Some(file);
        Ok(())
    }

    /// A stream that never holds anything needs neither syncs nor files.
    fn begin_unmade(&mut self, number: u64) {
        self.current = CurrentBlock::new(number, None, 0);
        self.current.is_to_be_made = true;
    }

    fn is_begun(&self) -> bool {
        !self.current.is_to_be_made
    }

    fn written_len(&self) -> usize {
        self.current.written_len()
    }

    fn write(&mut self, bytes: &[u8], is_lazy: bool) -> Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        self.make_current()?;
        let file = self.current_file()?;
        if is_lazy {
            self.current.copies.revoke();
        }
        self.current.append(&*file, bytes)?;
        assert!(!is_lazy || !self.current.copies.is_copying(), "a store that waits for no sync uses no journal");
        self.record_unsynced(file);
        Ok(())
    }

    fn cut_to_written(&mut self) -> Result<()> {
        if self.current.is_to_be_made {
            return Ok(());
        }
        self.current.copies.revoke();
        let file = self.current_file()?;
        file.set_len(self.current.written_len() as u64)?;
        self.record_unsynced(file);
        Ok(())
    }

    fn read_block(&mut self, number: u64, buffer: Option<Vec<u8>>) -> Result<BlockFile> {
        if number != self.current.number {
            if let Some(buffer) = buffer {
                self.buffers.give(buffer);
            }
            return self.load_full_block(number);
        }
        if self.current.is_to_be_made {
            return Ok(BlockFile::default());
        }
        let mut plain = self.read_decrypted(number)?;
        plain.truncate(self.current.written_len());
        let is_damaged = self.length_files().restore_durably(number, &mut plain);
        Ok(BlockFile { plain, is_compressed: false, is_damaged })
    }

    fn maps(&mut self) -> Option<MapFiles<'_>> {
        Some(MapFiles(self))
    }

    fn replace_block(&mut self, number: u64, bytes: &[u8]) -> Result<()> {
        self.put_block(number, bytes.to_vec()).inspect(|()| self.renew_lengths(number, bytes))
    }

    fn replace_all(&mut self, number: u64, bytes: &[u8]) -> Result<()> {
        self.sync_message_ids()?;
        self.staged = None;
        self.current.copies.revoke();
        let dir = &self.location.dir;
        let new = self.location.dir.join(MSGS_NEW);
        let old = self.location.dir.join(MSGS_OLD);
        self.disk().remove_tree(&new)?;
        self.disk().create_dir_all(&new)?;
        let key = self.create_key(&new, number)?;
        let mut encrypted = bytes.to_vec();
        if let Some(key) = &key {
            key.apply_keystream(&mut encrypted, 0);
        }
        let make_way = || {
            put_in_new_dir(self.disk(), &new, &format!("{number}.blk"), &encrypted)?;
            // From here on a crash finishes the purge; see `prepare_dirs`.
            self.disk().remove_tree(&old)?;
            self.disk().rename(&self.msgs_dir(), &old)
        };
        if let Err(error) = make_way() {
            // On a full disk the store continues in the old directory. The next start must not replace that, with later messages.
            self.disk().remove_tree(&new)?;
            self.disk().sync_dir(dir)?;
            return Err(error.into());
        }
        self.disk().rename(&new, &self.msgs_dir())?;
        self.disk().sync_dir(dir)?;
        // The old files are closed first, because some file systems do not remove open ones.
        self.unsynced.clear();
        self.closed_unsynced.clear();
        self.is_dir_unsynced = false;
        self.current = CurrentBlock::new(number, key, bytes.len());
        BlockNotes::retain(self.files(), &[]);
        Ok(self.disk().remove_tree(&old)?)
    }

    fn overwrite(&mut self, number: u64, parts: &[(usize, &[u8])]) -> Result<bool> {
        if self.has_compressed_head(number)? {
            return Ok(false);
        }
        self.sync_message_ids()?;
        if number != self.current.number {
            // The tombstone may be in a new block, whose name only a sync that is still under way would cover.
            self.disk().sync_dir(&self.msgs_dir())?;
        }
        self.current.revoke_copies_of(number);
        let key = self.block_key(number)?;
        let file = self.disk().open(&self.block_path(number), OpenMode::Write)?;
        for (offset, mut bytes) in parts.iter().map(|(offset, bytes)| (*offset as u64, bytes.to_vec())) {
            if let Some(key) = &key {
                key.apply_keystream(&mut bytes, offset);
            }
            file.write_all_at(&bytes, offset)?;
        }
        file.sync_data()?;
        Ok(true)
    }

    fn wipe_copies(&mut self, number: u64) -> Result<()> {
        self.current.revoke_copies_of(number);
        Ok(self.disk().wipe_copies(&self.block_path(number))?)
    }

    fn check_room(&self, len: u64) -> Result<()> {
        Ok(disk::check_room(self.disk(), &self.msgs_dir(), len)?)
    }

    fn stored_len(&self, number: u64) -> Result<u64> {
        self.block_len(number).map(|len| len as u64)
    }

    fn plain_len(&self, number: u64) -> Result<u64> {
        let mut head = [0; 16];
        let got = self.disk().open(&self.block_path(number), OpenMode::Read)?.read_up_to(&mut head, 0)?;
        // A damaged key is left to the read of the block.
        if let Some(key) = self.read_block_key(number)? {
            key.apply_keystream(&mut head, 0);
        }
        store_format::compression::plain_len(&head[..got]).map_or_else(|| self.stored_len(number), Ok)
    }

    fn record_emptied(&mut self, number: u64, blocks: &mut dyn Iterator<Item = u64>) -> Result<()> {
        super::state_files::remove_stamp(self, number, blocks)
    }

    fn remove_block(&mut self, number: u64) -> Result<()> {
        self.sync_message_ids()?;
        self.current.revoke_copies_of(number);
        if self.has_unsynced_rewrite {
            // The tombstones in this block are needed if a power cut brings back the records that the rewrite has dropped.
            self.disk().sync_dir(&self.msgs_dir())?;
            self.has_unsynced_rewrite = false;
        }
        self.remove_if_there(&self.block_path(number))?;
        self.chunk_tables.remove(number);
        BlockNotes::all(self.files()).iter().for_each(|notes| notes.remove(number));
        if self.location.keys.is_some() {
            // A block that outlives its key in a crash would look like damage.
            self.disk().sync_dir(&self.msgs_dir())?;
            self.remove_if_there(&self.key_path(number))?;
        }
        self.is_dir_unsynced = true;
        Ok(())
    }

    fn close_idle(&mut self) {
        self.chunk_tables = ChunkTables::default();
        self.unwritten_maps = None;
        self.current.close();
    }

    fn rest(&mut self) {
        self.current.copies.end_sync();
        if self.unsynced.is_empty()
            && let Some(file) = self.current.file.take()
        {
            self.current.idle = Some(self.open_files.rest(file));
        }
    }

    fn yield_files(&mut self, is_lazy: bool) -> Result<()> {
        if self.unsynced.is_empty() || !self.open_files.is_crowded() {
            return Ok(());
        }
        self.current.close();
        for file in std::mem::take(&mut self.unsynced) {
            if is_lazy {
                self.record_closed(&*file);
            } else {
                sync_at_once(&*file)?;
            }
        }
        Ok(())
    }

    fn take_unsynced(&mut self) -> Option<SyncRequest> {
        let files = std::mem::take(&mut self.unsynced);
        let mut closed = std::mem::take(&mut self.closed_unsynced);
        let is_dir_unsynced = std::mem::take(&mut self.is_dir_unsynced);
        let mut dirs = if is_dir_unsynced { vec![self.msgs_dir()] } else { Vec::new() };
        let has_work = !files.is_empty() || !closed.is_empty() || !dirs.is_empty();
        if has_work && std::mem::take(&mut self.is_creation_unsynced) {
            add_creation(&self.location.dir, &mut closed, &mut dirs);
        }
        let is_current = |file: &Arc<dyn File>| self.current.file.as_ref().is_some_and(|it| Arc::ptr_eq(it, file));
        let is_only_current = matches!(files.as_slice(), [file] if is_current(file));
        let copy = self.current.copies.offer(self.current.written_len()).filter(|_| is_only_current);
        let disk = Arc::clone(&self.location.disk);
        has_work.then(|| SyncRequest::new(disk, files, dirs).with_closed(closed).with_copy(copy))
    }

    fn write_state(&mut self, index: &Index, side: &SideFiles) -> Result<()> {
        self.sync_message_ids()?;
        self.make_current()?;
        self.put_state(index, side)
    }

    fn stage_state(
        &mut self,
        index: &Index,
        side: &SideFiles,
        sync: Option<SyncRequest>,
    ) -> Result<Option<SyncRequest>> {
        self.make_current()?;
        Ok(Some(self.stage(index, side, sync)))
    }

    fn put_staged_state(&mut self) -> Result<bool> {
        self.sync_message_ids()?;
        self.put_staged()
    }

    fn request_snapshot(&mut self, snapshot: StoreSnapshot, is_first: bool) -> Result<Option<SnapshotWrite>> {
        let disk = Arc::clone(&self.location.disk);
        let dir = snapshot_dir(&self.location)?;
        let stream = self.stream.to_string();
        let key = self.stream_key.as_deref().cloned();
        let permit = Permit::default();
        // The first snapshot syncs that and more.
        self.is_creation_unsynced = false;
        let stream_dir = self.location.dir.clone();
        let blocks = self.take_unsynced();
        Ok(Some(SnapshotWrite { disk, dir, stream_dir, stream, key, blocks, snapshot, is_first, permit }))
    }

    fn location(&self) -> Option<&StoreLocation> {
        Some(&self.location)
    }

    fn drop_staged_state(&mut self) {
        self.staged = None;
    }

    fn read_ahead(&self, number: u64) {
        self.read_block_ahead(number);
    }

    fn keep_tail_lengths(&mut self, offset: usize, plain: &[u8], is_final: bool) {
        let CurrentBlock { number, lengths_len, lengths_end, .. } = self.current;
        let written = plain.get(..self.current.written_len().saturating_sub(offset)).unwrap_or(plain);
        let end = written.last_chunk().copied();
        let is_due = end.is_some() && (end != lengths_end || (is_final && lengths_len < offset + written.len()));
        if is_due && let Some(len) = self.length_files().extend(number, lengths_len, (offset, written), is_final) {
            self.current.lengths_end = end;
            self.current.lengths_len = len;
        }
    }

    fn renew_lengths(&self, number: u64, plain: &[u8]) {
        self.length_files().renew(number, plain);
    }

    fn needs_encryption(&self, number: u64) -> Result<bool> {
        Ok(!self.current.is_to_be_made && self.is_to_convert(number)?)
    }

    fn encrypt_block(&mut self, number: u64) -> Result<()> {
        self.wipe_copies(number)?;
        MapFiles(self).remove(number);
        self.convert(number)
    }

    fn is_compressed(&self, number: u64) -> Result<bool> {
        self.has_compressed_head(number)
    }

    fn record_high_water(&mut self, mark: HighWater, blocks: &[u64], is_synced: bool) -> Result<()> {
        let stamps = blocks.iter().filter_map(|number| self.files().block_stamp(*number).ok());
        let anchors = stamps.map(|stamp| (stamp.number, stamp.inode)).collect();
        let Self { location, evidence, .. } = self;
        Ok(evidence.write_high_water(&*location.disk, HighWater { anchors, ..mark }, is_synced)?)
    }

    fn sync_high_water(&mut self) {
        let path = self.evidence.high_water_path();
        self.closed_unsynced.extend(path.filter(|path| !self.closed_unsynced.contains(path)));
    }

    fn forget_high_water(&mut self) -> Result<()> {
        let Self { location, evidence, .. } = self;
        Ok(evidence.forget_high_water(&*location.disk)?)
    }

    fn append_message_ids(&mut self, ids: &[MessageId], now: Timestamp, sync: IdSync) -> Result<()> {
        self.put_message_ids(ids, now, sync)
    }

    fn age_message_ids(&mut self) -> Result<()> {
        self.replace_old_message_ids()
    }

    fn message_ids(&mut self, from: Timestamp) -> Result<KeptMessageIds> {
        self.read_message_ids(from)
    }

    fn remove_side_files(&mut self) -> Result<()> {
        self.staged = None;
        self.remove_if_there(&self.msgs_dir().join(EXPIRIES))?;
        self.remove_if_there(&self.msgs_dir().join(SCHEDULES))?;
        self.disk().sync_dir(&self.msgs_dir())?;
        if self.remove_if_there(&self.location.dir.join(SOURCES))? {
            self.disk().sync_dir(&self.location.dir)?;
        }
        Ok(())
    }

    fn remove_state(&mut self) -> Result<()> {
        self.staged = None;
        self.remove_if_there(&self.msgs_dir().join(INDEX))?;
        Ok(self.disk().sync_dir(&self.msgs_dir())?)
    }

    fn turn_to(&mut self, number: u64, written_len: usize) -> Result<()> {
        let key = self.block_key(number)?;
        self.current = CurrentBlock::new(number, key, written_len);
        Ok(())
    }

    fn quarantine(&mut self, number: u64, note: &str) -> Result<bool> {
        self.keep_damaged(number, note)
    }

    fn clear_quarantine(&mut self) -> Result<()> {
        self.discard_damaged()
    }

    fn seal_block(&mut self, number: u64, plain: &[u8]) -> Result<()> {
        self.put_block(number, sealed(plain)).inspect(|()| self.renew_lengths(number, plain))
    }

    fn stage_block(
        &mut self,
        number: u64,
        plain: &[u8],
        is_compressed: bool,
        sync: Option<SyncRequest>,
    ) -> Result<Option<SyncRequest>> {
        let block = Staged::Block { plain: plain.to_vec(), is_compressed, key: self.block_key(number)? };
        let file = (self.block_path(number), block);
        self.renew_lengths(number, plain);
        Ok(Some(sync.unwrap_or_else(|| self.nothing_to_sync()).staging(vec![file])))
    }

    fn put_staged_block(&mut self, number: u64) -> Result<()> {
        self.sync_message_ids()?;
        let path = self.block_path(number);
        self.disk().rename(&staging_path(&path), &path)?;
        self.chunk_tables.remove(number);
        self.has_unsynced_rewrite = true;
        self.is_dir_unsynced = true;
        Ok(())
    }
}

/// Adds the files and directories of a stream's creation in `dir` to those of a sync, whose blocks would be lost without them.
fn add_creation(dir: &Path, files: &mut Vec<PathBuf>, dirs: &mut Vec<PathBuf>) {
    files.extend([META, SUM].map(|name| dir.join(name)));
    dirs.extend(dir.ancestors().take(2).filter(|dir| !dir.as_os_str().is_empty()).map(Path::to_owned));
}
