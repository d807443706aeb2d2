//! A socket, plain or with TLS on it.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, StreamOwned};
use socket2::{Domain, Socket, Type};

use crate::{Error, Framed, Result};

/// How long connecting may take.
const CONNECT_PATIENCE: Duration = Duration::from_secs(30);

/// What makes a connection narrow.
const NARROW_SEGMENT_BYTES: u32 = 1_000;
const NARROW_BUFFER_BYTES: usize = 32 * 1024;

/// A blocking connection to a server.
pub enum Stream {
    /// Bytes as they are.
    Plain(TcpStream),
    /// Bytes through TLS.
    Tls(Box<StreamOwned<ClientConnection, TcpStream>>),
    /// Bytes in WebSocket frames, on one of the others.
    Websocket(Box<Framed>),
}

impl Stream {
    /// Connects without TLS. Small writes are sent at once (TCP_NODELAY).
    ///
    /// # Errors
    /// [`Error::Io`] when nobody listens at the address.
    pub fn connect(address: SocketAddr) -> Result<Self> {
        let doing = || format!("connecting to {address}");
        let socket = TcpStream::connect_timeout(&address, CONNECT_PATIENCE).map_err(Error::io(doing()))?;
        socket.set_nodelay(true).map_err(Error::io(doing()))?;
        Ok(Self::Plain(socket))
    }

    /// The same with segments so small that the system keeps few bytes on their way: what the peer does not read soon stays
    /// with the server.
    pub fn connect_narrow(address: SocketAddr) -> Result<Self> {
        let connect = || {
            let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
            socket.set_tcp_mss(NARROW_SEGMENT_BYTES)?;
            socket.set_recv_buffer_size(NARROW_BUFFER_BYTES)?;
            socket.connect_timeout(&address.into(), CONNECT_PATIENCE)?;
            socket.set_tcp_nodelay(true)?;
            Ok(Self::Plain(socket.into()))
        };
        connect().map_err(Error::io(format!("connecting to {address}")))
    }

    /// Puts TLS on the connection and performs the handshake. Nothing changes if TLS or WebSocket is already on it.
    ///
    /// # Errors
    /// [`Error::Tls`] or [`Error::Io`] when the handshake fails.
    pub fn into_tls(self, config: &Arc<ClientConfig>, server_name: &str) -> Result<Self> {
        let mut socket = match self {
            Self::Plain(socket) => socket,
            other @ (Self::Tls(_) | Self::Websocket(_)) => return Ok(other),
        };
        let name = ServerName::try_from(server_name.to_owned())
            .map_err(|_| rustls::Error::General(format!("\"{server_name}\" is no server name")))?;
        let mut connection = ClientConnection::new(Arc::clone(config), name)?;
        while connection.is_handshaking() {
            connection.complete_io(&mut socket).map_err(Error::io("TLS handshake"))?;
        }
        Ok(Self::Tls(Box::new(StreamOwned::new(connection, socket))))
    }

    /// Returns the socket below, for settings and for waiting.
    pub fn socket(&self) -> &TcpStream {
        match self {
            Self::Plain(socket) => socket,
            Self::Tls(tls) => &tls.sock,
            Self::Websocket(framed) => framed.below.socket(),
        }
    }

    /// Returns the TLS session, if there is one.
    pub fn tls(&self) -> Option<&ClientConnection> {
        match self {
            Self::Plain(_) => None,
            Self::Tls(tls) => Some(&tls.conn),
            Self::Websocket(framed) => framed.below.tls(),
        }
    }
}

impl Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Plain(socket) => socket.read(buffer),
            Self::Tls(tls) => tls.read(buffer),
            Self::Websocket(framed) => framed.read(buffer),
        }
    }
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Plain(socket) => socket.write(bytes),
            Self::Tls(tls) => tls.write(bytes),
            Self::Websocket(framed) => framed.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Plain(socket) => socket.flush(),
            Self::Tls(tls) => tls.flush(),
            Self::Websocket(framed) => framed.flush(),
        }
    }
}
