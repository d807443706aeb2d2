//! Block files under another number than the one that they were written under: copies and restores mix names up.
//!
//! The checksum of every record contains the number of its block, and what a block's key is sealed with does too. Under another
//! number not one record is valid, so the block would count as lost although nothing is wrong with it.

use store_format::cipher::AssetKey;
use store_format::compression;
use store_format::home::{begins_as, possible_homes};

use crate::files::{FILE_LEN_MAX, StreamFiles};

/// This much of an encrypted file is decrypted to look at its first records.
const HEAD_LEN: usize = 256 << 10;

/// The number that a misnamed block was written under.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Home {
    pub number: u64,
    /// Whether another file has that number by right, so that this one is a copy.
    pub is_taken: bool,
}

/// Returns where the file of the block `number` belongs, if that is elsewhere. `others` are the numbers of all blocks, ascending.
///
/// `key_as` opens the key file with the first number as the key of the block with the second one.
pub fn home_of<E: From<disk::Error>>(
    files: StreamFiles<'_>,
    number: u64,
    others: &[u64],
    key_as: impl Fn(u64, u64) -> Result<Option<AssetKey>, E>,
) -> Result<Option<Home>, E> {
    let is_written_as = |file: &[u8], name: u64, home: u64| -> Result<bool, E> {
        if begins_as(file, files.name, home) {
            return Ok(true);
        }
        // The key file may have been left behind where the block belongs.
        for key_name in [name, home] {
            if key_as(key_name, home)?.is_some_and(|key| opens_as(files, file, &key, home)) {
                return Ok(true);
            }
        }
        Ok(false)
    };
    let Some(file) = read_file(files, number)? else { return Ok(None) };
    if begins_as(&file, files.name, number) {
        return Ok(None);
    }
    for home in possible_homes(number, others) {
        if is_written_as(&file, number, home)? {
            let is_taken =
                read_file(files, home)?.map_or(Ok(false), |resident| is_written_as(&resident, home, home))?;
            return Ok(Some(Home { number: home, is_taken }));
        }
    }
    Ok(None)
}

/// A block's file with its compression undone, if it isn't encrypted.
fn read_file(files: StreamFiles<'_>, number: u64) -> disk::Result<Option<Vec<u8>>> {
    match files.disk.read_past_damage(&files.block_path(number), FILE_LEN_MAX) {
        Ok(file) if compression::is_compressed(&file) => Ok(Some(compression::salvage(&file).0)),
        Ok(file) => Ok(Some(file)),
        Err(error) if error.is_not_found() => Ok(None),
        Err(error) => Err(error),
    }
}

fn opens_as(files: StreamFiles<'_>, file: &[u8], key: &AssetKey, home: u64) -> bool {
    let mut head = file.get(..HEAD_LEN).unwrap_or(file).to_vec();
    key.apply_keystream(&mut head, 0);
    if !compression::is_compressed(&head) {
        return begins_as(&head, files.name, home);
    }
    let mut whole = file.to_vec();
    key.apply_keystream(&mut whole, 0);
    compression::decompress(&whole).is_ok_and(|plain| begins_as(&plain, files.name, home))
}
