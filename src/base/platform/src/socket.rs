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

/// Keeps the kernel from enlarging the receive buffer of a socket, or lets it continue. `SO_RCVBUF` would stop it for good.
///
/// # Errors
/// Linux before 5.14 does not know the option. On other systems, always [`io::ErrorKind::Unsupported`].
///
/// Source: `include/uapi/linux/socket.h` of Linux, for the bits of `SO_BUF_LOCK`.
#[allow(unsafe_code, reason = "neither rustix nor socket2 offers this option")]
pub fn fix_receive_buffer(socket: &impl AsFd, is_fixed: bool) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        use std::os::fd::AsRawFd;
        const RECEIVE_BUFFER_LOCK: libc::c_int = 2;
        let locks = if is_fixed { RECEIVE_BUFFER_LOCK } else { 0 };
        let (value, len) = ((&raw const locks).cast(), size_of_val(&locks) as libc::socklen_t);
        // SAFETY: the descriptor is borrowed for the call, and the kernel only reads the `len` bytes of `locks`.
        let status =
            unsafe { libc::setsockopt(socket.as_fd().as_raw_fd(), libc::SOL_SOCKET, libc::SO_BUF_LOCK, value, len) };
        if status == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
    }
    #[cfg(not(target_os = "linux"))]
    {
        let _ = (socket, is_fixed);
        Err(io::ErrorKind::Unsupported.into())
    }
}
