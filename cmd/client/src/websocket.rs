//! The bytes of a WebSocket connection.

use std::future::ready;
use std::io;

use bytes::Bytes;
use futures_util::{SinkExt, TryStreamExt};
use tokio_util::io::{CopyToBytes, SinkWriter, StreamReader};
use tokio_websockets::{ClientBuilder, Message, WebSocketStream};

use crate::address::ServerAddress;
use crate::handshake::ByteStream;

/// Upgrades a connection to `address`. If it needs TLS, it must have that already.
pub(crate) async fn upgrade(stream: Box<dyn ByteStream>, address: &ServerAddress) -> io::Result<Box<dyn ByteStream>> {
    let builder = ClientBuilder::new().uri(address.as_str()).map_err(io::Error::other)?;
    let (messages, _response) = builder.connect_on(stream).await.map_err(io::Error::other)?;
    Ok(as_bytes(messages))
}

/// Each write becomes one message. Where a message ends means nothing to the NATS protocol.
fn as_bytes(messages: WebSocketStream<Box<dyn ByteStream>>) -> Box<dyn ByteStream> {
    let bytes = messages
        .try_filter(|message: &Message| ready(message.is_binary() || message.is_text()))
        .map_ok(|message: Message| Bytes::from(message.into_payload()))
        .map_err(io::Error::other)
        .sink_map_err(io::Error::other)
        .with(|bytes: Bytes| ready(Ok::<_, io::Error>(Message::binary(bytes))));
    Box::new(SinkWriter::new(StreamReader::new(CopyToBytes::new(bytes))))
}
