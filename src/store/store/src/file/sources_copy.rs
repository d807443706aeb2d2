//! A copy of `sources.db` beside `jetstream`. The file has no checksum, and a position that is too high makes a source skip
//! messages unnoticed.
//!
//! The copy counts as long as the state is there with which it was written: checksum, last bytes of that state, the file.

use disk::OpenMode;
use store_format::checksum::{CHECKSUM_LEN, Checksum, Hasher};
use store_format::sources::Sources;
use store_scan::files::StreamFiles;

use super::evidence::create_place;

const COPY: &str = "sources";
/// Longer files are none of ours.
const FILE_LEN_MAX: u64 = 64 << 20;

/// Keeps a copy of the file that was written with a state. Not synced: a torn copy has a wrong checksum and counts for nothing.
pub(super) fn keep(files: StreamFiles<'_>, state: Checksum, file: &[u8]) -> Result<(), disk::Error> {
    let StreamFiles { disk, name: stream, .. } = files;
    let Some(place) = files.own_place() else { return Ok(()) };
    create_place(disk, &place)?;
    let checksum = Hasher::named(stream).checksum(&[&state, file]);
    disk.open(&place.join(COPY), OpenMode::CreateOrEmpty)?.write_all_at(&[&checksum, &state, file].concat(), 0)
}

/// What `sources.db` said when it was written, if it says something else now although no server has written it since. A server that writes it
/// after more messages have come gives it another stamp.
pub fn before_damage(files: StreamFiles<'_>, file: &[u8]) -> Option<Sources> {
    let StreamFiles { disk, name: stream, .. } = files;
    let copy = disk.read(&files.own_place()?.join(COPY), FILE_LEN_MAX).ok()?;
    let (checksum, summed) = copy.split_first_chunk::<CHECKSUM_LEN>()?;
    let (state, kept) = summed.split_first_chunk::<CHECKSUM_LEN>()?;
    if kept == file || *checksum != Hasher::named(stream).checksum(&[summed]) {
        return None;
    }
    let index = disk.read(&files.index_path(), FILE_LEN_MAX).ok()?;
    let kept = Sources::decode(kept).ok()?;
    let is_rewritten = Sources::decode(file).is_ok_and(|now| now.stamp != kept.stamp);
    (index.ends_with(state) && !is_rewritten).then_some(kept)
}
