//! Sockets: how much the system queues for them, and when it retransmits.

use std::io;
use std::os::fd::AsFd;
use std::time::Duration;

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
pub fn fix_receive_buffer(socket: &impl AsFd, is_fixed: bool) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        const RECEIVE_BUFFER_LOCK: libc::c_int = 2;
        set_option(socket, libc::SOL_SOCKET, libc::SO_BUF_LOCK, if is_fixed { RECEIVE_BUFFER_LOCK } else { 0 })
    }
    #[cfg(not(target_os = "linux"))]
    {
        let _ = (socket, is_fixed);
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Limits the time between two retransmissions of a TCP socket, to no less than 1 s and no more than the usual 120 s.
///
/// The kernel gives a connection up after a number of retransmissions, so the limit alone would end it after about 15 s of
/// silence. A timeout keeps that time at the usual 15 minutes. It must not be short, since it also ends a connection whose
/// receiver responds but does not read.
///
/// # Errors
/// Linux before 6.15 does not know the option, and nothing changes. On other systems, always [`io::ErrorKind::Unsupported`].
///
/// Source: `TCP_RTO_MAX_MS` in `include/uapi/linux/tcp.h` of Linux; `tcp_rto_max_ms` and `tcp_retries2` in its `ip-sysctl.rst`.
pub fn limit_retransmission_pause(socket: &impl AsFd, pause: Duration) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        const TCP_RTO_MAX_MS: libc::c_int = 44;
        let millis = libc::c_int::try_from(pause.as_millis()).unwrap_or(libc::c_int::MAX);
        set_option(socket, libc::IPPROTO_TCP, TCP_RTO_MAX_MS, millis.clamp(1000, 120_000))?;
        socket2::SockRef::from(socket).set_tcp_user_timeout(Some(Duration::from_mins(15)))
    }
    #[cfg(not(target_os = "linux"))]
    {
        let _ = (socket, pause);
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Returns the round trip of a TCP socket as the kernel measures it. Unlike that of a PING, it includes no wait in a process.
///
/// # Errors
/// It is no TCP socket. On other systems than Linux, always [`io::ErrorKind::Unsupported`].
#[allow(unsafe_code, reason = "neither rustix nor socket2 offers this option")]
pub fn round_trip(socket: &impl AsFd) -> io::Result<Duration> {
    #[cfg(target_os = "linux")]
    {
        use std::os::fd::AsRawFd;
        // SAFETY: the struct has only integers, for which zero is a valid value.
        let mut info: libc::tcp_info = unsafe { std::mem::zeroed() };
        let mut len = size_of_val(&info) as libc::socklen_t;
        let descriptor = socket.as_fd().as_raw_fd();
        let value = (&raw mut info).cast();
        // SAFETY: the descriptor is borrowed for the call, and the kernel writes at most `len` bytes to `info`.
        let status = unsafe { libc::getsockopt(descriptor, libc::IPPROTO_TCP, libc::TCP_INFO, value, &raw mut len) };
        if status == 0 { Ok(Duration::from_micros(info.tcpi_rtt.into())) } else { Err(io::Error::last_os_error()) }
    }
    #[cfg(not(target_os = "linux"))]
    {
        let _ = socket;
        Err(io::ErrorKind::Unsupported.into())
    }
}

#[cfg(target_os = "linux")]
#[allow(unsafe_code, reason = "neither rustix nor socket2 offers these options")]
fn set_option(socket: &impl AsFd, level: libc::c_int, name: libc::c_int, value: libc::c_int) -> io::Result<()> {
    use std::os::fd::AsRawFd;
    let len = size_of_val(&value) as libc::socklen_t;
    // SAFETY: the descriptor is borrowed for the call, and the kernel only reads the `len` bytes of `value`.
    let status = unsafe { libc::setsockopt(socket.as_fd().as_raw_fd(), level, name, (&raw const value).cast(), len) };
    if status == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn a_socket_gets_a_timeout_exactly_if_its_retransmissions_are_limited() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        for pause in [Duration::ZERO, Duration::from_secs(3), Duration::MAX] {
            let socket = TcpStream::connect(listener.local_addr().expect("it is bound")).expect("it listens");
            assert!(round_trip(&socket).expect("it is TCP") > Duration::ZERO);
            let limited = limit_retransmission_pause(&socket, pause);
            let timeout = socket2::SockRef::from(&socket).tcp_user_timeout().expect("it is TCP");
            assert_eq!(timeout.is_some(), limited.is_ok());
            assert!(limited.err().is_none_or(|error| error.raw_os_error() == Some(libc::ENOPROTOOPT)), "{pause:?}");
        }
    }
}
