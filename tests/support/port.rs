//! Free ports of the loopback interface.

use std::net::{Ipv4Addr, TcpListener, TcpStream};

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
