//! Sockets: how much the system queues for them.

use std::io;
use std::os::fd::AsFd;

/// Lets a TCP socket take no further bytes while so many are unsent. Bytes that are under way do not count.
///
/// # Errors
/// It is no TCP socket. On other systems than Linux, always [`io::ErrorKind::Unsupported`].
pub fn limit_unsent_bytes(socket: &impl AsFd, bytes: u32) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    return socket2::SockRef::from(socket).set_tcp_notsent_lowat(bytes);
    #[cfg(not(target_os = "linux"))]
    {
        let _ = (socket, bytes);
        Err(io::ErrorKind::Unsupported.into())
    }
}
