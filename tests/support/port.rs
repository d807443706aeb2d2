//! Free ports of the loopback interface.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};

use socket2::{Domain, Socket, Type};

use crate::{Error, Result};

/// Returns a TCP port of 127.0.0.1 that is free to listen on.
///
/// The port is left in the state `TIME_WAIT`. For a minute, Linux then assigns it to no other socket, while a server can still
/// bind it with `SO_REUSEADDR`.
///
/// # Errors
/// [`Error::Io`] when the system has no free port.
pub fn free_port() -> Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).map_err(Error::io("binding to a free port"))?;
    let address = listener.local_addr().map_err(Error::io("asking for the port"))?;
    let _client = TcpStream::connect(address).map_err(Error::io("reserving the port"))?;
    // The end that closes first enters `TIME_WAIT`.
    drop(listener.accept().map_err(Error::io("reserving the port"))?);
    Ok(address.port())
}

/// A TCP port of 127.0.0.1 that the system gives to no other socket while this value exists.
///
/// The socket is bound but does not listen. Connections are refused, and a server that sets `SO_REUSEADDR`, as both
/// servers do, can listen on the port any number of times. So a configuration can name the port of a server that starts
/// later.
pub struct ReservedPort {
    _socket: Socket,
    address: SocketAddr,
}

impl ReservedPort {
    /// Reserves a free port.
    ///
    /// # Errors
    /// [`Error::Io`] when the system has no free port.
    pub fn new() -> Result<Self> {
        let reserve = || {
            let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
            socket.set_reuse_address(true)?;
            socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into())?;
            let address = socket.local_addr()?.as_socket().expect("the socket is bound to an IP address");
            Ok(Self { _socket: socket, address })
        };
        reserve().map_err(Error::io("reserving a port"))
    }

    /// Returns the address with the port.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}
