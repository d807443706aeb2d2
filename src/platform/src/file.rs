//! Space on a disk.

use std::fs::File;
use std::io;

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
