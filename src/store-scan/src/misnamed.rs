//! Block files under another number than the one that they were written under: copies and restores mix names up.
//!
//! The checksum of every record contains the number of its block, and what a block's key is sealed with does too. Under another
//! number not one record is valid, though nothing is wrong with any of them.

use store_format::cipher::AssetKey;
use store_format::compression;
use store_format::home::{begins_as, possible_homes};

use crate::key_ring::Opened;
use crate::layout::read_key_file;
use crate::stream::{BLOCK_FILE_LEN_MAX, StreamReader};
use crate::{InspectError, Result};

/// This much of an encrypted file is decrypted to look at them.
const HEAD_LEN: usize = 256 << 10;

impl StreamReader {
    /// The number that the file of a block was written under, if it is another one than that in its name, and whether another file
    /// bears that by right. `others` are the numbers of all blocks, ascending.
    pub fn home_of(&self, number: u64, others: &[u64]) -> Result<Option<(u64, bool)>> {
        let Some(file) = self.block_file(number)? else { return Ok(None) };
        for home in possible_homes(number, others) {
            if self.is_written_as(&file, number, home)? {
                let resident = self.block_file(home)?;
                let is_taken = resident.map_or(Ok(false), |file| self.is_written_as(&file, home, home))?;
                return Ok(Some((home, is_taken)));
            }
        }
        Ok(None)
    }

    /// What opens a block's key file as that of another number.
    pub fn key_as(&self, number: u64, home: u64) -> Result<Option<Opened>> {
        let file = read_key_file(self.disk(), &self.path(&format!("msgs/{number}.key")))?;
        Ok(file.and_then(|file| self.keys().open(self.key_account(), &self.key_context(home), &file)))
    }

    /// A block's file with its compression undone, if it isn't encrypted.
    fn block_file(&self, number: u64) -> Result<Option<Vec<u8>>> {
        match self.disk().read_past_damage(&self.path(&format!("msgs/{number}.blk")), BLOCK_FILE_LEN_MAX) {
            Ok(file) if compression::is_compressed(&file) => Ok(Some(compression::decompress(&file).unwrap_or(file))),
            Ok(file) => Ok(Some(file)),
            Err(error) if error.is_not_found() => Ok(None),
            Err(error) => Err(InspectError::Disk(error)),
        }
    }

    fn is_written_as(&self, file: &[u8], number: u64, home: u64) -> Result<bool> {
        if begins_as(file, self.name(), home) {
            return Ok(true);
        }
        if !self.meta().is_encrypted() {
            return Ok(false);
        }
        // The key file may have been left behind where the block belongs.
        for of in [number, home] {
            if self.key_as(of, home)?.is_some_and(|opened| self.opens_as(file, &opened.key, home)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn opens_as(&self, file: &[u8], key: &AssetKey, home: u64) -> bool {
        let mut head = file.get(..HEAD_LEN).unwrap_or(file).to_vec();
        key.apply_keystream(&mut head, 0);
        if !compression::is_compressed(&head) {
            return begins_as(&head, self.name(), home);
        }
        let mut whole = file.to_vec();
        key.apply_keystream(&mut whole, 0);
        compression::decompress(&whole).is_ok_and(|plain| begins_as(&plain, self.name(), home))
    }
}
