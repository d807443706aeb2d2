//! Reading the files of blocks. Pages that the device cannot return are damage in the plain bytes, unless a function says otherwise.

use disk::OpenMode;
use store_format::block_file::BlockFile;
use store_format::checksum::Hasher;
use store_format::compression;
use store_scan::files::FILE_LEN_MAX;

use super::backing::FileBacking;
use crate::error::Result;

impl FileBacking {
    /// A block's file decrypted but as compressed as it is.
    pub(super) fn read_decrypted(&self, number: u64) -> Result<Vec<u8>> {
        self.decrypt(number, self.disk().read_into(&self.block_path(number), FILE_LEN_MAX, self.buffers.take())?)
    }

    /// As [`Self::read_whole_block`], for a block of which parts may be read later.
    pub(super) fn load_full_block(&mut self, number: u64) -> Result<BlockFile> {
        let decrypted = self.read_decrypted(number)?;
        self.chunk_tables.record(number, &decrypted);
        Ok(self.unpack(number, decrypted))
    }

    /// As [`Self::read_whole_block`], for work that must not delay clients.
    pub(super) fn read_block_in_pieces(&self, number: u64, piece_len: usize) -> Result<BlockFile> {
        let bytes = self.disk().read_in_pieces(&self.block_path(number), FILE_LEN_MAX, piece_len)?;
        Ok(self.unpack(number, self.decrypt(number, bytes)?))
    }

    pub(super) fn decrypt(&self, number: u64, mut bytes: Vec<u8>) -> Result<Vec<u8>> {
        if let Some(key) = self.block_key(number)? {
            key.apply_keystream(&mut bytes, 0);
        }
        Ok(bytes)
    }

    /// Whether a block's file claims to be compressed. It fails if the first bytes are unreadable.
    pub(super) fn has_compressed_head(&self, number: u64) -> Result<bool> {
        let file = self.disk().open(&self.block_path(number), OpenMode::Read)?;
        let mut head = [0; 8];
        let got = file.read_up_to(&mut head, 0)?;
        if let Some(key) = self.block_key(number)? {
            key.apply_keystream(&mut head, 0);
        }
        Ok(head.get(..got).is_some_and(compression::is_compressed))
    }

    /// The plain bytes of a block, whichever is the current one.
    pub(crate) fn read_whole_block(&self, number: u64) -> Result<BlockFile> {
        Ok(self.unpack(number, self.read_decrypted(number)?))
    }

    /// Unpacks a decrypted block, and corrects its lengths. The file counts as damaged if one was wrong, so it is rewritten.
    fn unpack(&self, number: u64, decrypted: Vec<u8>) -> BlockFile {
        let mut file = BlockFile::unpack(decrypted, &Hasher::for_block(self.stream(), number));
        file.is_damaged |= self.length_files().restore_durably(number, &mut file.plain);
        file
    }
}
