//! The bytes of a WebSocket connection, for [`crate::raw::RawDialer`].

use std::future::ready;
use std::io;

use async_nats::ServerAddr;
use bytes::Bytes;
use futures_util::{SinkExt, TryStreamExt};
use tokio_util::io::{CopyToBytes, SinkWriter, StreamReader};
use tokio_websockets::{ClientBuilder, Message, WebSocketStream};

use crate::raw::RawStream;

/// Upgrades a connection to `address`. For `wss://`, it must have TLS already.
pub(crate) async fn upgrade(stream: Box<dyn RawStream>, address: &ServerAddr) -> io::Result<Box<dyn RawStream>> {
    let builder = ClientBuilder::new().uri(address.as_url_str()).map_err(io::Error::other)?;
    let (messages, _response) = builder.connect_on(stream).await.map_err(io::Error::other)?;
    Ok(as_bytes(messages))
}

/// Each write becomes one message. Where a message ends means nothing to the NATS protocol.
fn as_bytes(messages: WebSocketStream<Box<dyn RawStream>>) -> Box<dyn RawStream> {
    let bytes = messages
        .try_filter(|message: &Message| ready(message.is_binary() || message.is_text()))
        .map_ok(|message: Message| Bytes::from(message.into_payload()))
        .map_err(io::Error::other)
        .sink_map_err(io::Error::other)
        .with(|bytes: Bytes| ready(Ok::<_, io::Error>(Message::binary(bytes))));
    Box::new(SinkWriter::new(StreamReader::new(CopyToBytes::new(bytes))))
}
