//! The tunnel through an HTTP proxy to the WebSocket port of a hub.

use std::io;

use options::{LeafProxyOptions, ServerUrl};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Asks the proxy at the other end of `socket` to connect it to `hub`. The proxy resolves the name.
pub(super) async fn open(socket: &mut TcpStream, proxy: &LeafProxyOptions, hub: &ServerUrl) -> io::Result<()> {
    let login = proxy.user.as_deref().zip(proxy.password.as_deref());
    socket.write_all(&websocket::tunnel_request(&hub.authority(), login)).await?;
    // The hub waits for the first bytes, so nothing follows the response.
    let mut response = Vec::new();
    let mut piece = vec![0; 1024];
    while !websocket::tunnel_response(&response).map_err(io::Error::other)? {
        match socket.read(&mut piece).await? {
            0 => return Err(io::Error::other("the proxy has closed the connection")),
            count => response.extend_from_slice(&piece[..count]),
        }
    }
    Ok(())
}
