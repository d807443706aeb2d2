//! [`Link`]: where a queue writes its bytes.

use std::io::{self, IoSlice};

/// The socket side of a connection, reachable from every thread.
pub trait Link: Send + Sync {
    /// Writes what the peer takes without waiting.
    ///
    /// # Errors
    /// `WouldBlock` when the peer takes nothing now; anything else ends the connection.
    fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize>;

    /// Pushes out what the link itself still holds (an encrypted record, say).
    fn try_flush(&self) -> io::Result<()>;

    /// Wakes the owner of the connection: there is something to write later, or the connection is to be closed.
    fn wake(&self);

    /// How many waiting bytes make a run worth a write of its own, before its batch ends.
    fn write_at_once_min(&self) -> usize {
        WRITE_AT_ONCE_MIN
    }
}

/// Enough for a link whose writes cost only a system call.
pub const WRITE_AT_ONCE_MIN: usize = 8 * 1024;
