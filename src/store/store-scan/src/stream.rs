//! [`StreamReader`]: the files of one stream, or of one consensus log, which has the same form.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{Buffers, Disk};
use store_format::block_file::BlockFile;
use store_format::checksum::{CHECKSUM_LEN, Hasher};
use store_format::cipher::AssetKey;
use store_format::index::Index;
use store_format::record::Record;
use store_format::{FormatError, compression};

use crate::asset::{AssetMeta, AssetNames, Lock};
use crate::block::{BlockBytes, BlockFault, ScannedBlock};
use crate::block_names::{Home, home_of};
use crate::error::{InspectError, Result};
use crate::files::StreamFiles;
use crate::index_status::IndexStatus;
use crate::key_ring::{KeyRing, Opened};
use crate::layout::{StoreRoot, StreamEntry, list_or_none, read_key_file, read_or_none};
use crate::store_paths::Layout;
use crate::witness::{Witness, witnesses};

/// The longest block file that is read.
pub const BLOCK_FILE_LEN_MAX: u64 = 1 << 30;
/// Buffers that wait for the next block; one for each that is worked on is enough.
const BUFFERS_MAX: usize = 16;
/// No server makes larger blocks, but of one record.
const BUFFER_LEN_MAX: usize = 16 << 20;
const INDEX_LEN_MAX: u64 = 4 << 30;
const SMALL_FILE_LEN_MAX: u64 = 1 << 30;

/// Reads the files of a stream; changes nothing.
#[derive(Clone, Debug)]
pub struct StreamReader {
    disk: Arc<dyn Disk>,
    dir: PathBuf,
    layout: Layout,
    /// The directory of our own files, relative to the store.
    own_rel: String,
    rel: String,
    names: AssetNames,
    keys: KeyRing,
    meta: AssetMeta,
}

/// What `index.db` turned out to be.
#[derive(Debug)]
pub enum IndexFile {
    /// It is not there.
    Missing,
    /// It can't be believed.
    Damaged(FormatError),
    /// It decodes, checksum and totals included.
    Decoded(Box<Index>),
}

impl StreamReader {
    /// Opens a stream.
    pub fn open(root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> Result<Self> {
        let names = AssetNames::of_stream(&entry.account, &entry.name);
        Self::open_dir(root, root.stream_dir(&entry.account, &entry.name), names, keys)
    }

    /// Opens a consensus group's log.
    pub fn open_group(root: &StoreRoot, account: &str, group: &str, keys: &KeyRing) -> Result<Self> {
        Self::open_dir(root, root.group_dir(account, group), AssetNames::of_group(group), keys)
    }

    fn open_dir(root: &StoreRoot, dir: PathBuf, names: AssetNames, keys: &KeyRing) -> Result<Self> {
        let meta = AssetMeta::read(root, &dir, &names, keys)?;
        let rel = root.relative(&dir);
        let own_rel = root.layout.own_place(&dir).map(|own| root.relative(&own)).unwrap_or_default();
        Ok(Self {
            disk: Arc::clone(&root.disk),
            dir,
            layout: root.layout.clone(),
            own_rel,
            rel,
            names,
            keys: keys.clone(),
            meta,
        })
    }

    /// The stream's name, under which its files are hashed.
    pub fn name(&self) -> &str {
        &self.names.hashed
    }

    /// The account, or the group's name.
    pub fn key_account(&self) -> &str {
        &self.names.key_account
    }

    /// Its metadata.
    pub const fn meta(&self) -> &AssetMeta {
        &self.meta
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The disk that it is on.
    pub fn disk(&self) -> &dyn Disk {
        self.disk.as_ref()
    }

    /// One of our own files of the stream, as findings name it.
    pub fn own_name(&self, name: &str) -> String {
        format!("{}/{name}", self.own_rel)
    }

    pub fn files(&self) -> StreamFiles<'_> {
        StreamFiles { disk: self.disk(), dir: &self.dir, layout: &self.layout, name: self.name() }
    }

    /// The keys that it is read with.
    pub const fn keys(&self) -> &KeyRing {
        &self.keys
    }

    /// A file of it as findings name it.
    pub fn rel(&self, name: &str) -> String {
        format!("{}/{name}", self.rel)
    }

    /// Where a file of it is.
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// The key of `index.db` and `meta.inf`; `None` in a plain stream.
    ///
    /// # Errors
    /// [`InspectError::Key`].
    pub fn state_key(&self) -> Result<Option<&AssetKey>> {
        match &self.meta.lock {
            Lock::Plain => Ok(None),
            Lock::Open(opened) => Ok(Some(&opened.key)),
            Lock::Locked => Err(InspectError::Key { file: self.rel("meta.key") }),
        }
    }

    /// What block `number` is hashed with.
    pub fn hasher(&self, number: u64) -> Hasher {
        Hasher::for_block(self.name(), number)
    }

    /// The names in `msgs/`, sorted.
    pub fn message_files(&self) -> Result<Vec<String>> {
        let entries = list_or_none(self.disk.as_ref(), &self.path("msgs"))?;
        Ok(entries.into_iter().map(|entry| entry.name).collect())
    }

    /// The numbers of the blocks, ascending.
    pub fn block_numbers(&self) -> Result<Vec<u64>> {
        let mut numbers: Vec<u64> = self.message_files()?.iter().filter_map(|name| block_number(name)).collect();
        numbers.sort_unstable();
        Ok(numbers)
    }

    /// The length of a block's file.
    ///
    /// # Errors
    /// The disk fails, or the block is missing.
    pub fn block_file_len(&self, number: u64) -> Result<u64> {
        Ok(self.disk.metadata(&self.path(&format!("msgs/{number}.blk")))?.len)
    }

    /// A file of the stream; `None` if it is missing.
    pub fn small_file(&self, name: &str) -> Result<Option<Vec<u8>>> {
        read_or_none(self.disk.as_ref(), &self.path(name), SMALL_FILE_LEN_MAX)
    }

    /// Reads a block: decrypted, decompressed, and with everything that can be saved of it.
    ///
    /// # Errors
    /// The disk fails, or the block is missing.
    pub fn read_block(&self, number: u64) -> Result<BlockBytes> {
        self.read_block_as(number, number, Vec::new())
    }

    /// Reads the file `file` as the block `number`, into the memory of `buffer`.
    fn read_block_as(&self, file: u64, number: u64, buffer: Vec<u8>) -> Result<BlockBytes> {
        let path = self.path(&format!("msgs/{file}.blk"));
        let moved = if file == number { None } else { self.key_as(file, number)? };
        let key = moved.map_or_else(|| self.block_key(number), |opened| Ok(BlockKey::Open(opened)))?;
        self.read_file(&path, key, number, buffer)
    }

    /// Scans blocks, several at once where the disk allows, and hands them to `take` in the order of `names`. Both have the number
    /// of a block, and that in its file's name. At most a few blocks are in memory at once.
    ///
    /// # Errors
    /// What `take` fails with.
    pub fn scan_blocks<T: Send>(
        &self,
        names: &[(u64, u64)],
        last_indexed_block: u64,
        detail: impl Fn(&Record<'_>) -> T + Sync,
        mut take: impl FnMut(u64, u64, Result<ScannedBlock<T>>) -> Result<()>,
    ) -> Result<()> {
        let buffers = Buffers::new(BUFFERS_MAX, BUFFER_LEN_MAX);
        let scan = |number: u64, file: u64| -> Result<ScannedBlock<T>> {
            let block = self.read_block_as(file, number, buffers.take())?;
            let mut scanned = block.scan_messages(&self.hasher(number), &detail);
            buffers.give(block.plain);
            scanned.scan.count_unreadable(self.files(), file, last_indexed_block)?;
            Ok(scanned)
        };
        let work = |&(number, file): &(u64, u64)| (number, file, scan(number, file));
        disk::work_in_order(self.disk.workers(), names, work, |(number, file, scanned)| take(number, file, scanned))
    }

    /// Where the file of a block belongs, if it has a wrong number. `others` are the numbers of all blocks, ascending.
    pub fn home_of(&self, number: u64, others: &[u64]) -> Result<Option<Home>> {
        home_of(self.files(), number, others, |name, home| {
            let opened = if self.meta.is_encrypted() { self.key_as(name, home)? } else { None };
            Ok(opened.map(|opened| opened.key))
        })
    }

    /// What opens a block's key file as that of another number.
    pub fn key_as(&self, number: u64, home: u64) -> Result<Option<Opened>> {
        let file = read_key_file(self.disk(), &self.files().key_path(number))?;
        Ok(file.and_then(|file| self.keys.open(self.key_account(), &self.key_context(home), &file)))
    }

    /// A block that a server has set aside under a name; `None` if its file is missing.
    pub(crate) fn read_kept(&self, name: &str, number: u64) -> Result<Option<BlockBytes>> {
        let Some(place) = self.quarantine() else { return Ok(None) };
        let key = self.open_block_key(&place.join(format!("{name}.key")), number)?;
        match self.read_file(&place.join(format!("{name}.blk")), key, number, Vec::new()) {
            Err(InspectError::Disk(error)) if error.is_not_found() => Ok(None),
            read => read.map(Some),
        }
    }

    fn read_file(&self, path: &Path, key: BlockKey, number: u64, buffer: Vec<u8>) -> Result<BlockBytes> {
        let mut file = self.disk.read_into(path, BLOCK_FILE_LEN_MAX, buffer)?;
        let file_len = file.len() as u64;
        let mut block = BlockBytes::new(number, file_len);
        match key {
            BlockKey::Open(opened) => {
                opened.key.apply_keystream(&mut file, 0);
                block.key = Some(opened);
            }
            BlockKey::Unusable if !file.is_empty() => {
                block.fault = Some(BlockFault::KeyUnusable);
                return Ok(block);
            }
            BlockKey::Missing if self.meta.is_encrypted() && !file.is_empty() && !self.is_plain(&file, number) => {
                block.fault = Some(BlockFault::KeyMissing);
                return Ok(block);
            }
            BlockKey::Unusable | BlockKey::Missing => {}
        }
        let file = BlockFile::unpack(file, &self.hasher(number));
        block.plain = file.plain;
        block.is_compressed = file.is_compressed;
        let key = self.state_key().ok().flatten();
        let is_restored = self.files().restore_lengths(number, key, &mut block.plain);
        block.fault = file.is_damaged.then_some(BlockFault::Compression).or(is_restored.then_some(BlockFault::Length));
        Ok(block)
    }

    fn starts_with_record(&self, bytes: &[u8], number: u64) -> bool {
        Record::read(bytes, &self.hasher(number)).is_ok()
    }

    fn is_plain(&self, file: &[u8], number: u64) -> bool {
        self.starts_with_record(file, number) || compression::decompress(file).is_ok()
    }

    /// What the key of a block is sealed with besides the account.
    pub fn key_context(&self, number: u64) -> String {
        format!("{}:{number}", self.names.key_context)
    }

    fn block_key(&self, number: u64) -> Result<BlockKey> {
        self.open_block_key(&self.path(&format!("msgs/{number}.key")), number)
    }

    fn open_block_key(&self, path: &Path, number: u64) -> Result<BlockKey> {
        let file = read_key_file(self.disk.as_ref(), path)?;
        let Some(file) = file else { return Ok(BlockKey::Missing) };
        Ok(self
            .keys
            .open(&self.names.key_account, &self.key_context(number), &file)
            .map_or(BlockKey::Unusable, BlockKey::Open))
    }

    /// Whether the key file of any block opens.
    pub fn opens_blocks(&self) -> Result<bool> {
        Ok(self.opened_block()?.is_some())
    }

    fn opened_block(&self) -> Result<Option<Opened>> {
        for number in self.block_numbers()? {
            if let BlockKey::Open(opened) = self.block_key(number)? {
                return Ok(Some(opened));
            }
        }
        Ok(None)
    }

    /// A key of the stream that opens: its own, or that of a block. A file that is sealed again uses the same settings.
    pub fn other_key(&self) -> Result<Option<Opened>> {
        match &self.meta.lock {
            Lock::Open(opened) => Ok(Some(opened.clone())),
            Lock::Plain | Lock::Locked => self.opened_block(),
        }
    }

    /// Returns the last sequences that the files beside the blocks record.
    pub(crate) fn witnesses(&self) -> Vec<Witness> {
        let open = |context: &str, file: &[u8]| Some(self.keys.open(&self.names.key_account, context, file)?.key);
        witnesses(self.files(), &open)
    }

    /// Reads `index.db`.
    ///
    /// # Errors
    /// The disk fails, or the stream is locked.
    pub fn read_index(&self) -> Result<IndexFile> {
        let Some(file) = read_or_none(self.disk.as_ref(), &self.path("msgs/index.db"), INDEX_LEN_MAX)? else {
            return if self.opens_blocks()? {
                Ok(IndexFile::Missing)
            } else {
                self.state_key().map(|_| IndexFile::Missing)
            };
        };
        // Each block has a key file of its own: without the stream's only the index is lost.
        if matches!(self.meta.lock, Lock::Locked) && self.opens_blocks()? {
            return Ok(IndexFile::Damaged(FormatError::Decrypt));
        }
        Ok(match Index::decode(&file, &Hasher::named(self.name()), self.state_key()?) {
            Ok(index) => IndexFile::Decoded(Box::new(index)),
            Err(error) => IndexFile::Damaged(error),
        })
    }

    pub(crate) fn index_status(&self, index: &Index, numbers: &[u64]) -> Result<IndexStatus> {
        IndexStatus::of(self.files(), index, numbers, |number| match self.block_key(number)? {
            BlockKey::Open(opened) => Ok(Some(opened.key)),
            BlockKey::Missing | BlockKey::Unusable => Ok(None),
        })
    }

    /// Whether a block has records, and a key file that no given key opens.
    ///
    /// # Errors
    /// The disk fails, or the block is missing.
    pub fn is_block_locked(&self, number: u64) -> Result<bool> {
        let has_bytes = self.block_file_len(number)? >= CHECKSUM_LEN as u64;
        Ok(has_bytes && matches!(self.block_key(number)?, BlockKey::Unusable))
    }
}

enum BlockKey {
    Missing,
    Unusable,
    Open(Opened),
}

/// The number in a block's name: `12.blk` is 12.
pub fn block_number(name: &str) -> Option<u64> {
    let digits = name.strip_suffix(".blk")?;
    if digits.bytes().all(|byte| byte.is_ascii_digit()) { digits.parse().ok() } else { None }
}
