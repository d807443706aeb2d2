//! Which number a block was written under, where copies and restores have mixed up the names of files.
//!
//! The checksum of every record contains the number of its block. Under another one not one record is valid, though nothing is
//! wrong with any of them.

use std::collections::BTreeSet;

use crate::checksum::Hasher;
use crate::record::Record;

/// Numbers that are no further away are tried.
const NEAR: u64 = 256;
/// So are numbers that no file has, but no more of them than this.
const GAPS_MAX: usize = 1024;
/// All records that begin in this many bytes are tried, so that damage to one of them doesn't hide the number.
const TRIED_LEN: usize = 4096;

/// Whether one of the first records of a block, decrypted and decompressed, is valid under a number.
pub fn begins_as(plain: &[u8], stream: &str, number: u64) -> bool {
    let hasher = Hasher::for_block(stream, number);
    let mut at = 0;
    while at < TRIED_LEN {
        let rest = plain.get(at..).unwrap_or_default();
        let Ok((_, len)) = Record::frame(rest) else { return false };
        if Record::read(rest, &hasher).is_ok() {
            return true;
        }
        at += len;
    }
    false
}

/// The numbers that a file called `number` may have been written under: those near it, and those that others have or that are
/// missing among them. `others` ascend.
pub fn possible_homes(number: u64, others: &[u64]) -> BTreeSet<u64> {
    let near = number.saturating_sub(NEAR).max(1)..=number.saturating_add(NEAR);
    let missing = (1..others.last().copied().unwrap_or(0)).filter(|home| others.binary_search(home).is_err());
    near.chain(others.iter().copied()).chain(missing.take(GAPS_MAX)).filter(|home| *home != number).collect()
}
