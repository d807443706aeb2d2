//! Reading on behind damage in a backup.
//!
//! Every chunk of the compressed stream has a checksum, and after a damaged one the next is found again. What is in between counts
//! as lost: the entries of the newer form have no checksums of their own. Where entries go on is recognised by several that follow
//! each other; in the older form the heads of the archive have checksums, and so have the records in its files.

mod chunks;
mod files;
mod messages;

use std::io::Read;

use store::{Error, Result};
use store_format::SequenceSet;

use self::chunks::Chunks;
use super::archive::MAGIC;
use super::{BackupVersion, ItemVisitor};

/// What damage has taken from a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupDamage {
    /// Sequences that are missing where the damage is. Some may have been deleted before.
    pub seqs: SequenceSet,
    /// Bytes of the uncompressed backup that are damaged or missing.
    pub bytes: u64,
    /// Whether the end is missing.
    pub is_cut: bool,
}

/// As [`read_backup`](super::read_backup), but leaves out what is damaged, and reports it.
///
/// In the older format, damage within files is not reported here: they have zeros or arbitrary bytes in its place.
///
/// # Errors
/// [`Error::Backup`] if it can't be read, or its format is not recognised. Errors of `visit` end it.
pub(crate) fn salvage_backup(
    input: impl Read,
    content_len_max: usize,
    visit: &mut ItemVisitor<'_>,
) -> Result<(BackupVersion, BackupDamage)> {
    let mut chunks = Chunks::new(input);
    let first = chunks.next().map_err(Error::Backup)?.unwrap_or_default();
    if first.bytes.starts_with(&MAGIC) || !files::is_head(&first.bytes) && messages::has_entries(&first.bytes) {
        let damage = messages::read(chunks, first, visit)?;
        return Ok((BackupVersion::Messages, damage));
    }
    let damage = files::read(chunks, first, content_len_max, visit)?;
    Ok((BackupVersion::Files, damage))
}

#[cfg(test)]
mod tests;
