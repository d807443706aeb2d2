//! The file `synced`: which files the log must have, and how far they are synced.
//!
//! It holds, as six little-endian u64, `first file, last file, length` of the engine's two queues, then their crc32c.
//! It is overwritten after each sync of the log, so it never claims too much, and is itself synced less often.

use std::path::{Path, PathBuf};

use bytes::Buf;

use crate::codec::{checked, with_checksum};

pub(super) const RECORD_BYTES: usize = 52;
/// No later form is longer.
const FILE_BYTES_MAX: usize = 4096;

/// The endings of the files of new writes, and of old entries that the engine has moved.
const SUFFIXES: [&str; 2] = [".raftlog", ".rewrite"];

/// A file of the engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FileName {
    /// An index into `SUFFIXES`.
    pub(super) queue: usize,
    pub(super) number: u64,
}

impl FileName {
    pub(super) fn parse(path: &Path) -> Option<Self> {
        let (number, suffix) = path.file_name()?.to_str()?.split_at_checked(16)?;
        Some(Self { queue: SUFFIXES.iter().position(|known| *known == suffix)?, number: number.parse().ok()? })
    }

    pub(super) fn path(self, directory: &Path) -> PathBuf {
        directory.join(format!("{:016}{}", self.number, SUFFIXES[self.queue]))
    }
}

/// What must exist of one queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Span {
    /// Earlier files were purged.
    pub(super) first: u64,
    /// The last synced file, or 0, and its synced length.
    pub(super) end: (u64, u64),
}

pub(super) fn encode(spans: &[Span; 2]) -> Vec<u8> {
    with_checksum(
        spans.iter().flat_map(|span| [span.first, span.end.0, span.end.1]).flat_map(u64::to_le_bytes).collect(),
    )
}

/// Whether the file has more fields than this build knows, under a right checksum.
pub(super) fn is_newer(file: &dyn disk::File) -> disk::Result<bool> {
    let mut bytes = [0; FILE_BYTES_MAX];
    let len = disk::read_past_damage(file, &mut bytes, 0)?.len;
    Ok(len > RECORD_BYTES && bytes.get(..len).is_some_and(|bytes| checked(bytes).is_ok()))
}

pub(super) fn decode(bytes: &[u8; RECORD_BYTES]) -> Option<[Span; 2]> {
    let mut fields = checked(bytes).ok()?;
    Some([(); 2].map(|()| Span { first: fields.get_u64_le(), end: (fields.get_u64_le(), fields.get_u64_le()) }))
}
