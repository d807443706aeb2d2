//! [`MapFiles`]: the [maps](store_format::block_map) of a stream's blocks, and the parts of blocks that are read with them.
//!
//! Nothing here is synced, and nothing returns an error. The caller reads the whole block instead, which meets the same failure and
//! reports it, or lets the map be made again.

use std::collections::BTreeMap;

use disk::OpenMode;
use store_format::block_map::{BlockMap, HEAD_LEN_MAX, Identity};
use store_format::checksum::CHECKSUM_LEN;
use store_format::cipher::AssetKey;
use store_format::compression;
use store_scan::paths::MAPS;

use super::backing::FileBacking;
use super::block_notes::BlockNotes;
use super::chunk_tables::Form;

const UNWRITTEN_LEN_MAX: usize = 8 << 20;

/// Maps that could not be written, until the stream is idle. On a full disk, each read would take a whole block otherwise, just
/// when consumers have to make room.
#[derive(Debug, Default)]
pub(super) struct UnwrittenMaps(BTreeMap<u64, Vec<u8>>);

/// The files of one stream.
#[derive(Debug)]
pub struct MapFiles<'a>(pub(super) &'a mut FileBacking);

impl MapFiles<'_> {
    fn notes(&self) -> BlockNotes<'_> {
        BlockNotes { files: self.0.files(), kind: MAPS }
    }

    fn key(&self) -> Option<&AssetKey> {
        self.0.stream_key.as_deref()
    }

    pub(crate) fn unwritten(&self, number: u64) -> Option<&Vec<u8>> {
        self.0.unwritten_maps.as_ref()?.0.get(&number)
    }

    /// The head of a block's map, whether it fits the block or not.
    pub(crate) fn read_head(&self, number: u64) -> Option<BlockMap> {
        if let Some(file) = self.unwritten(number) {
            return BlockMap::decode(file, self.key());
        }
        let file = self.0.disk().open(&self.notes().path(number)?, OpenMode::Read).ok()?;
        let mut start = [0; HEAD_LEN_MAX];
        let len = file.read_up_to(&mut start, 0).ok()?;
        BlockMap::decode(start.get(..len)?, self.key()).filter(|map| file.len().ok() == Some(map.file_len()))
    }

    /// Reads a part of a map. If that fails, it removes the map.
    pub(crate) fn read_part(&mut self, number: u64, map: &BlockMap, part: usize) -> Option<Vec<u8>> {
        let range = map.range_of(part)?;
        if let Some(file) = self.unwritten(number) {
            return map.open_part(part, file.get(range)?.to_vec(), self.key());
        }
        let file = self.0.disk().open(&self.notes().path(number)?, OpenMode::Read).ok()?;
        let mut bytes = vec![0; range.len()];
        let read = file.read_exact_at(&mut bytes, range.start as u64).ok();
        drop(file);
        let content = read.and_then(|()| map.open_part(part, bytes, self.key()));
        if content.is_none() {
            self.remove(number);
        }
        content
    }

    /// Writes the map of a verified block, unless it has one. Returns whether it has one now.
    pub(crate) fn renew(
        &mut self,
        number: u64,
        plain: &[u8],
        encode: impl FnOnce(Option<&AssetKey>) -> Option<Vec<u8>>,
    ) -> bool {
        if self.read_head(number).is_some_and(|map| Some(map.identity) == Identity::of(plain)) {
            return true;
        }
        let Some(file) = encode(self.key()) else { return false };
        debug_assert!(
            BlockMap::decode(&file, self.key()).map(|map| map.identity) == Identity::of(plain),
            "a map that does not fit its block would be written again with each read"
        );
        self.0.unwritten_maps.as_mut().and_then(|maps| maps.0.remove(&number));
        if self.notes().write(number, &file).is_none() {
            self.remove(number);
            let maps = &mut self.0.unwritten_maps.get_or_insert_default().0;
            while maps.values().map(Vec::len).sum::<usize>() > UNWRITTEN_LEN_MAX {
                maps.pop_first();
            }
            maps.insert(number, file);
        }
        true
    }

    /// Due when a block loses or gains records other than at its end.
    pub(crate) fn remove(&mut self, number: u64) {
        self.0.unwritten_maps.as_mut().and_then(|maps| maps.0.remove(&number));
        self.notes().remove(number);
    }

    /// The identity of a block according to its file. A compressed one has both of its fields in the clear.
    pub(crate) fn identity_of(&self, number: u64) -> Option<Identity> {
        let file = self.0.disk().open(&self.0.block_path(number), OpenMode::Read).ok()?;
        let key = self.block_key(number).ok()?;
        let read = |bytes: &mut [u8], offset| {
            file.read_exact_at(bytes, offset).ok()?;
            key.iter().for_each(|key| key.apply_keystream(bytes, offset));
            Some(())
        };
        let file_len = file.len().ok()?;
        let mut head = [0; 16];
        let mut checksum = [0; CHECKSUM_LEN];
        read(&mut head, 0)?;
        read(&mut checksum, file_len.checked_sub(CHECKSUM_LEN as u64)?)?;
        Some(Identity { len: u32::try_from(compression::plain_len(&head).unwrap_or(file_len)).ok()?, checksum })
    }

    /// Some of the plain bytes of a block.
    pub(crate) fn read_block(&mut self, number: u64, offset: u64, len: usize) -> Option<Vec<u8>> {
        if self.0.chunk_tables.form_of(number).is_none() {
            let is_compressed = self.0.has_compressed_head(number).ok()?;
            let file = if is_compressed { self.0.read_decrypted(number).ok()? } else { Vec::new() };
            self.0.chunk_tables.record(number, &file);
        }
        match self.0.chunk_tables.form_of(number)? {
            Form::Plain => self.read_decrypted(number, offset, len),
            Form::Chunked(table) => {
                let chunks = table.locate(offset, len)?;
                chunks.decompress(&self.read_decrypted(number, chunks.file_offset, chunks.file_len)?)
            }
            Form::Whole => None,
        }
    }

    fn read_decrypted(&self, number: u64, offset: u64, len: usize) -> Option<Vec<u8>> {
        let file = self.0.disk().open(&self.0.block_path(number), OpenMode::Read).ok()?;
        let mut bytes = vec![0; len];
        file.read_exact_at(&mut bytes, offset).ok()?;
        if let Some(key) = self.block_key(number).ok()? {
            key.apply_keystream(&mut bytes, offset);
        }
        Some(bytes)
    }

    /// Without keys there is nothing to decrypt. A block that is encrypted all the same does not fit its map.
    fn block_key(&self, number: u64) -> crate::Result<Option<AssetKey>> {
        if self.0.location.keys.is_some() { self.0.read_block_key(number) } else { Ok(None) }
    }
}
