//! The copy of a block that an operator has put back, see [`super::put_back`].

use store_format::checksum::Hasher;
use store_format::meta::sum_text;
use store_scan::files::{FILE_LEN_MAX, StreamFiles};
use store_scan::paths::{PUT_BACK, QUARANTINE};
use store_scan::quarantine::Note;

/// Copies a block to the quarantine durably, unless an earlier start has. Only a secure erase removes such a copy.
pub(super) fn keep(files: StreamFiles<'_>, number: u64, note: &Note) -> disk::Result<()> {
    let Some(place) = files.own_place().map(|own| own.join(QUARANTINE)) else { return Ok(()) };
    let disk = files.disk;
    let bytes = disk.read_past_damage(&files.block_path(number), FILE_LEN_MAX)?;
    let checksum = sum_text(&Hasher::named(files.name), &bytes);
    let path = |kind: &str| place.join(format!("{number}-{PUT_BACK}-{checksum}.{kind}"));
    if disk.exists(&path("json"))? && disk.exists(&path("blk"))? {
        return Ok(());
    }
    disk.create_dir_all(&place)?;
    disk::sync_path(disk, &place)?;
    match disk.read_past_damage(&files.key_path(number), FILE_LEN_MAX) {
        Err(error) if error.is_not_found() => {}
        key => disk.replace(&path("key"), &key?)?,
    }
    disk.replace(&path("blk"), &bytes)?;
    disk.replace(&path("json"), &serde_json::to_vec(note).expect("it has only numbers"))?;
    disk.sync_dir(&place)
}
