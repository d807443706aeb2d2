//! The tar archive of a backup's older form, with damage in it.

use std::io::Read;
use std::ops::ControlFlow;

use store::{Error, Result};

use super::BackupDamage;
use super::chunks::{Chunks, Plain};
use crate::backup::{BackupItem, FILE_LEN_MAX, ItemVisitor, invalid};

const BLOCK_LEN: usize = 512;
/// Where a head has its own checksum, as octal digits.
const SUM: std::ops::Range<usize> = 148..156;

/// Whether bytes begin with the head of a file.
pub(super) fn is_head(bytes: &[u8]) -> bool {
    let Some(head) = bytes.get(..BLOCK_LEN) else { return false };
    let told = head.get(SUM).and_then(|digits| std::str::from_utf8(digits).ok()).unwrap_or_default();
    let told = u32::from_str_radix(told.trim_matches(['\0', ' ']), 8).ok();
    let sum = |(at, byte): (usize, &u8)| if SUM.contains(&at) { u32::from(b' ') } else { u32::from(*byte) };
    told == Some(head.iter().enumerate().map(sum).sum())
}

pub(super) fn read(
    mut chunks: Chunks<impl Read>,
    first: Plain,
    content_len_max: usize,
    visit: &mut ItemVisitor<'_>,
) -> Result<BackupDamage> {
    let mut damage = BackupDamage::default();
    let mut content = Vec::new();
    let mut next = Some(first);
    while let Some(Plain { bytes, is_whole }) = next {
        damage.bytes += if is_whole { 0 } else { bytes.len() as u64 };
        content.extend_from_slice(&bytes);
        if content.len() > content_len_max {
            return Err(invalid("it is too long to be held in memory"));
        }
        next = chunks.next().map_err(Error::Backup)?;
    }
    if damage.bytes > 0 && !content.chunks(BLOCK_LEN).any(is_head) {
        return Err(invalid("nothing can be had of it: the damage reaches from its beginning to its end"));
    }
    let mut rest = content.as_slice();
    while let Some(start) = rest.chunks(BLOCK_LEN).position(is_head) {
        let mut archive = tar::Archive::new(rest.get(start * BLOCK_LEN..).unwrap_or_default());
        if read_until_damage(&mut archive, visit)?.is_break() {
            return Ok(damage);
        }
        // Behind what could not be read, where the next file may begin.
        let left = archive.into_inner().len() / BLOCK_LEN * BLOCK_LEN;
        rest = rest.get(rest.len() - left.min(rest.len())..).unwrap_or_default();
    }
    damage.is_cut = !content.ends_with(&[0; BLOCK_LEN]);
    Ok(damage)
}

/// Hands over files up to the first head that is damaged, or the end.
fn read_until_damage(archive: &mut tar::Archive<&[u8]>, visit: &mut ItemVisitor<'_>) -> Result<ControlFlow<()>> {
    let Ok(entries) = archive.entries() else { return Ok(ControlFlow::Continue(())) };
    for entry in entries {
        let Ok(mut entry) = entry else { break };
        let path = String::from_utf8(entry.path_bytes().into_owned()).unwrap_or_default();
        let is_usable = entry.header().entry_type().is_file()
            && path.split('/').all(|name| store::check_name(name).is_ok())
            && entry.size() <= FILE_LEN_MAX;
        if !is_usable {
            continue;
        }
        // One that is cut is handed over as far as it goes.
        let mut bytes = Vec::new();
        let _ = entry.read_to_end(&mut bytes);
        if visit(BackupItem::File { path, bytes })?.is_break() {
            return Ok(ControlFlow::Break(()));
        }
    }
    Ok(ControlFlow::Continue(()))
}
