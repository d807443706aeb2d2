//! Finds out whether a change fits on the disk, before any part of it is made.

use std::io::ErrorKind;
use std::path::Path;

use crate::access::{Disk, OpenMode};
use crate::error::{Error, Operation, Result};

/// A file that is written for a moment.
const PROBE: &str = "room.tmp";
/// More is not tried, since it is written.
const PROBE_LEN_MAX: u64 = 4 << 20;
/// With so much free space beside what is needed, nothing is tried.
const PLENTY: u64 = 256 << 20;

/// Checks that `len` more bytes could be written in `dir` now. Other programs may still take them. No other thread may check that
/// directory meanwhile.
///
/// Near the end, only an attempt shows it: a file system keeps some space for root, and may promise more than it has.
///
/// # Errors
/// The disk is full, or fails.
pub fn check_room(disk: &dyn Disk, dir: &Path, len: u64) -> Result<()> {
    if disk.free_bytes(dir).is_some_and(|free| free > len.saturating_add(PLENTY)) {
        return Ok(());
    }
    let path = dir.join(PROBE);
    let bytes = vec![0; len.min(PROBE_LEN_MAX) as usize];
    let written = disk.open(&path, OpenMode::CreateOrEmpty).and_then(|file| file.write_all_at(&bytes, 0));
    match disk.remove_file(&path) {
        Err(error) if !error.is_not_found() => return Err(error),
        Ok(()) | Err(_) => written?,
    }
    if len > PROBE_LEN_MAX && disk.free_bytes(dir).is_some_and(|free| free < len) {
        return Err(Error::new(Operation::Write, &path, ErrorKind::StorageFull.into()));
    }
    Ok(())
}
