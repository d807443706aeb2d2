//! Finding addresses and opening ports.
//!
//! Each network thread has its own listening socket (`SO_REUSEPORT`), because handing sockets over from one accepting
//! thread is a large part of the cost of a connection. The kernel spreads connections by hash and not evenly, so a
//! thread that has too many still hands some over.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs};

/// Connections that the kernel may hold before they are accepted. It lowers this to its own limit, `somaxconn`.
const BACKLOG: i32 = 65_535;

/// The address to use for a host: its first IPv4 address if it has one, as in nats-server.
///
/// # Errors
/// It has none. What looks like an IP address and is none fails at once: no name server knows it, and asking one may take long.
pub fn address_of(host: &str, port: u16) -> io::Result<SocketAddr> {
    preferred(addresses_of(host, port)?).ok_or_else(|| io::ErrorKind::NotFound.into())
}

fn preferred(addresses: impl Iterator<Item = SocketAddr>) -> Option<SocketAddr> {
    addresses.min_by_key(SocketAddr::is_ipv6)
}

/// All addresses of a host.
pub(crate) fn addresses_of(host: &str, port: u16) -> io::Result<std::vec::IntoIter<SocketAddr>> {
    if is_wrong_address(host) {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "it is not an IP address, nor the name of a host"));
    }
    (host, port).to_socket_addrs()
}

/// Whether a text has numbers like an IPv4 address, of which one is too large or too many are given. Systems also accept fewer
/// than four numbers, of which the last fills the rest.
fn is_wrong_address(host: &str) -> bool {
    let numbers: Option<Vec<u32>> = host
        .split('.')
        .map(|part| part.bytes().all(|byte| byte.is_ascii_digit()).then(|| part.parse().unwrap_or(u32::MAX)))
        .collect();
    let Some(numbers) = numbers.filter(|numbers| !host.is_empty() && numbers.len() > 1) else { return false };
    let is_byte = |number: &u32| *number <= 255;
    match numbers.split_last() {
        Some((_, first)) if numbers.len() < 4 => !first.iter().all(is_byte),
        Some(_) | None => numbers.len() > 4 || !numbers.iter().all(is_byte),
    }
}

/// An address that is taken and still closed: whoever connects is refused.
#[derive(Debug)]
pub(crate) struct ClosedPort {
    socket: socket2::Socket,
    address: SocketAddr,
}

impl ClosedPort {
    /// Takes an address, which must be free; port 0 becomes one that is.
    pub(crate) fn take(address: SocketAddr) -> io::Result<Self> {
        let socket = bind(address, false)?;
        let address = with_port_of(address, &socket)?;
        Ok(Self { socket, address })
    }

    /// The address, with the port that was found.
    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Opens it with a single listening socket.
    pub(crate) fn open_alone(self) -> io::Result<std::net::TcpListener> {
        self.socket.listen(BACKLOG)?;
        Ok(self.socket.into())
    }

    /// Opens it with `count` listening sockets, one for each thread: the kernel spreads connections over them.
    ///
    /// Sharing is for the threads of one server, not for two servers: the first socket listens before it may be shared, and
    /// of two that try, the second fails.
    pub(crate) fn open(self, count: usize) -> io::Result<Vec<std::net::TcpListener>> {
        self.socket.listen(BACKLOG)?;
        self.socket.set_reuse_port(true)?;
        let mut listeners = vec![self.socket.into()];
        for _ in 1..count {
            let socket = bind(self.address, true)?;
            socket.listen(BACKLOG)?;
            listeners.push(socket.into());
        }
        Ok(listeners)
    }
}

/// Opens a listening socket; also gives the address, with the port that was found.
pub(crate) fn open(address: SocketAddr) -> io::Result<(std::net::TcpListener, SocketAddr)> {
    let socket = bind(address, false)?;
    let address = with_port_of(address, &socket)?;
    socket.listen(BACKLOG)?;
    Ok((socket.into(), address))
}

fn with_port_of(address: SocketAddr, socket: &socket2::Socket) -> io::Result<SocketAddr> {
    let bound = socket.local_addr()?.as_socket().ok_or(io::ErrorKind::Unsupported)?;
    Ok(SocketAddr::new(address.ip(), bound.port()))
}

/// Takes an address. All interfaces are those of both families, however they are written.
fn bind(address: SocketAddr, is_shared: bool) -> io::Result<socket2::Socket> {
    if address.ip() == IpAddr::V4(Ipv4Addr::UNSPECIFIED) {
        match bind_to((Ipv6Addr::UNSPECIFIED, address.port()).into(), is_shared) {
            // Without IPv6 there is one family.
            Err(error) if error.kind() != io::ErrorKind::AddrInUse => {}
            bound => return bound,
        }
    }
    bind_to(address, is_shared)
}

fn bind_to(address: SocketAddr, is_shared: bool) -> io::Result<socket2::Socket> {
    let domain = socket2::Domain::for_address(address);
    let socket = socket2::Socket::new(domain, socket2::Type::STREAM, Some(socket2::Protocol::TCP))?;
    socket.set_reuse_address(true)?;
    socket.set_reuse_port(is_shared)?;
    // Accepted sockets inherit it.
    socket.set_tcp_nodelay(true)?;
    if address.is_ipv6() && address.ip().is_unspecified() {
        socket.set_only_v6(false)?;
    }
    socket.bind(&address.into())?;
    socket.set_nonblocking(true)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_that_are_no_address_are_not_looked_up() {
        for wrong in ["999.999.999.999", "1.2.3.4.5", "127.0.0.256", "256.1", "1..2"] {
            assert_eq!(address_of(wrong, 1).expect_err(wrong).kind(), io::ErrorKind::InvalidInput);
        }
        for (host, address) in [("127.0.0.1", "127.0.0.1:1"), ("127.1", "127.0.0.1:1"), ("::1", "[::1]:1")] {
            assert_eq!(address_of(host, 1).expect(host).to_string(), address);
        }
        assert!(!is_wrong_address("10.example") && !is_wrong_address("localhost") && !is_wrong_address(""));
    }

    #[test]
    fn a_name_with_addresses_of_both_families_means_its_first_ipv4_address() {
        let [six, four, other] = ["[::1]:1", "127.0.0.2:1", "127.0.0.1:1"].map(|text| text.parse().expect(text));
        assert_eq!(preferred([six, four, other].into_iter()), Some(four));
        assert_eq!(preferred([six].into_iter()), Some(six));
    }

    #[test]
    fn all_interfaces_are_those_of_both_families() {
        for all in [IpAddr::V4(Ipv4Addr::UNSPECIFIED), IpAddr::V6(Ipv6Addr::UNSPECIFIED)] {
            let (_listener, address) = open((all, 0).into()).expect("a free port");
            assert_eq!(address.ip(), all);
            std::net::TcpStream::connect((Ipv4Addr::LOCALHOST, address.port())).expect("it listens");
            if std::net::TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_ok() {
                std::net::TcpStream::connect((Ipv6Addr::LOCALHOST, address.port())).expect("it listens");
            }
        }
    }

    #[test]
    fn a_port_is_shared_by_the_threads_of_one_server_only() {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let (first, other) = (ClosedPort::take(any).expect("a free port"), ClosedPort::take(any).expect("another one"));
        assert_ne!(first.address(), other.address());
        let address = first.address();
        // A server that starts at the same moment finds the port still closed.
        let second = ClosedPort::take(address).expect("nobody listens");
        let refused = std::net::TcpStream::connect(address).expect_err("nobody listens");
        assert_eq!(refused.kind(), io::ErrorKind::ConnectionRefused);
        let listeners = first.open(3).expect("it is ours");
        assert_eq!(listeners.len(), 3);
        assert_eq!(second.open(2).expect_err("it is taken").kind(), io::ErrorKind::AddrInUse);
        assert_eq!(ClosedPort::take(address).expect_err("it is taken").kind(), io::ErrorKind::AddrInUse);
    }
}
