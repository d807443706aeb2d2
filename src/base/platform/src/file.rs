//! Files: their space, the page cache, and how many may be open.
//!
//! Syncs are not here. The standard library's `sync_data` and `sync_all` use `F_FULLFSYNC` on macOS, where `fsync` leaves the
//! bytes in the drive's cache.

use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Allocates the first `len` bytes of a file, unless they are, so that no other file can take that space.
///
/// # Errors
/// The disk is full, or its file system cannot do that. On other systems, always [`io::ErrorKind::Unsupported`].
pub fn reserve_space(file: &File, len: u64) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        Ok(rustix::fs::fallocate(file, rustix::fs::FallocateFlags::empty(), 0, len)?)
    }
    #[cfg(not(target_os = "linux"))]
    {
        let _ = (file, len);
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Returns the device of a path, and the ID of its mount. Only that ID shows a bind mount of the same device; it is `None` before
/// Linux 5.8 and on other systems.
///
/// # Errors
/// The path is missing.
pub fn mount_of(path: &Path) -> io::Result<(u64, Option<u64>)> {
    let device = path.metadata()?.dev();
    #[cfg(target_os = "linux")]
    {
        use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
        let found = statx(CWD, path, AtFlags::empty(), StatxFlags::MNT_ID).ok();
        Ok((device, found.filter(|it| it.stx_mask & StatxFlags::MNT_ID.bits() != 0).map(|it| it.stx_mnt_id)))
    }
    #[cfg(not(target_os = "linux"))]
    Ok((device, None))
}

/// How a file is going to be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Advice {
    /// All of it is read soon, so the system can begin.
    ReadSoon,
    /// Reads through this handle fetch no more than they ask for.
    NoReadAhead,
    /// Its synced bytes are not read soon, and need not take the place of others in the system's cache.
    NotCached,
}

/// Gives the page cache a hint. Other systems get none.
pub fn advise(file: &File, advice: Advice) {
    #[cfg(target_os = "linux")]
    {
        let advice = match advice {
            Advice::ReadSoon => rustix::fs::Advice::WillNeed,
            Advice::NoReadAhead => rustix::fs::Advice::Random,
            Advice::NotCached => rustix::fs::Advice::DontNeed,
        };
        let _ = rustix::fs::fadvise(file, 0, None, advice);
    }
    #[cfg(not(target_os = "linux"))]
    let _ = (file, advice);
}

/// Whether the file system has found its own structures damaged. Other systems have no error of their own for that.
pub fn is_damaged_file_system(error: &io::Error) -> bool {
    #[cfg(target_os = "linux")]
    {
        rustix::io::Errno::from_io_error(error) == Some(rustix::io::Errno::UCLEAN)
    }
    #[cfg(not(target_os = "linux"))]
    {
        let _ = error;
        false
    }
}

/// Lets the process have as many open files as the system allows it.
pub fn raise_open_file_limit() -> io::Result<()> {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let limit = getrlimit(Resource::Nofile);
    let mut current = limit.maximum;
    // macOS has no hard limit by default, but refuses a soft one above this setting, or does not honour it.
    if cfg!(target_os = "macos")
        && let Some(allowed) = crate::memory::number_from("/usr/sbin/sysctl", &["-n", "kern.maxfilesperproc"])
    {
        current = Some(current.map_or(allowed, |maximum| maximum.min(allowed)));
    }
    if limit.current == current {
        return Ok(());
    }
    Ok(setrlimit(Resource::Nofile, Rlimit { current, maximum: limit.maximum })?)
}
