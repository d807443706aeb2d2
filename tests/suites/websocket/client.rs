//! Two kinds of client: one that sees frames, and one that only sees the bytes in them.

use std::sync::Arc;

use rustls::ClientConfig;
use support::{Frame, Peer, Received, Result, Stream, inflate, upgrade_request};

use crate::websocket::{PATIENCE, Running};

pub const CONNECT: &str = "CONNECT {\"verbose\":false}\r\n";
pub const ACCEPTED: &str = "PONG";
pub const REJECTED: &str = "-ERR 'Authorization Violation'";

/// A last frame with binary data.
pub fn binary(data: impl AsRef<[u8]>) -> Vec<u8> {
    Frame::masked(0x82, data.as_ref())
}

/// A connection that sends and receives frames.
pub struct Socket {
    pub peer: Peer,
    unread: Vec<u8>,
}

impl Socket {
    /// Upgrades a connection, and reads INFO.
    pub fn open(server: &Running, headers: &str) -> Result<Self> {
        Self::upgrade(Peer::open(server.address())?, headers)
    }

    pub fn upgrade(mut peer: Peer, headers: &str) -> Result<Self> {
        peer.set_patience(PATIENCE);
        peer.send(upgrade_request("/", headers))?;
        peer.expect("HTTP/1.1 101 ")?;
        peer.read_until(b"\r\n\r\n")?;
        let mut socket = Self { peer, unread: Vec::new() };
        socket.data_until("\r\n")?;
        Ok(socket)
    }

    /// The next frame; `None` when the server has closed the connection.
    pub fn frame(&mut self) -> Result<Option<Frame>> {
        loop {
            if let Some((frame, size)) = Frame::parse(&self.unread) {
                self.unread.drain(..size);
                return Ok(Some(frame));
            }
            match self.peer.read_more(PATIENCE)? {
                Received::Bytes(bytes) => self.unread.extend(bytes),
                Received::Nothing => panic!("no frame has come"),
                Received::End => return Ok(None),
            }
        }
    }

    /// The frames of the next message or control frame, and its content.
    pub fn message(&mut self) -> Result<Option<(Vec<Frame>, Vec<u8>)>> {
        let mut frames: Vec<Frame> = Vec::new();
        while frames.last().is_none_or(|frame| frame.first & 0x80 == 0) {
            let Some(frame) = self.frame()? else { return Ok(None) };
            assert!(frames.is_empty() || frame.first & 0x7f == 0, "{:#x} continues no message", frame.first);
            frames.push(frame);
        }
        let content: Vec<u8> = frames.iter().flat_map(|frame| frame.payload.iter().copied()).collect();
        let content = if frames[0].first & 0x40 == 0 { content } else { inflate(&content).expect("a valid message") };
        Ok(Some((frames, content)))
    }

    /// Reads messages until their data contains `end`, and returns their frames.
    pub fn data_until(&mut self, end: &str) -> Result<Vec<Frame>> {
        let (mut all, mut data) = (Vec::new(), Vec::new());
        while memchr::memmem::find(&data, end.as_bytes()).is_none() {
            let (frames, content) = self.message()?.expect("the connection stays open");
            all.extend(frames);
            data.extend(content);
        }
        Ok(all)
    }

    /// Everything up to the end of the connection: the lines of data except PING, then the control frames.
    pub fn transcript(&mut self) -> Result<String> {
        let (mut data, mut controls) = (Vec::new(), Vec::new());
        while let Some((frames, content)) = self.message()? {
            match (frames[0].first, content.split_first_chunk()) {
                (0x88, Some((status, text))) => {
                    controls.push(format!("close {} {}", u16::from_be_bytes(*status), String::from_utf8_lossy(text)));
                }
                (0x88, None) => controls.push("close".to_owned()),
                (0x8a, _) => controls.push(format!("pong {}", content.escape_ascii())),
                _ => data.extend(content),
            }
        }
        let data = String::from_utf8_lossy(&data);
        let lines = data.lines().filter(|line| *line != "PING").chain(controls.iter().map(String::as_str));
        Ok(lines.map(str::trim_end).collect::<Vec<_>>().join(" | "))
    }
}

/// A connection whose frames are hidden. It has not read INFO.
pub fn stream(server: &Running, tls: Option<&Arc<ClientConfig>>, headers: &str) -> Result<Peer> {
    let mut stream = Stream::connect(server.address())?;
    stream.socket().set_read_timeout(Some(PATIENCE)).expect("a socket takes a timeout");
    if let Some(config) = tls {
        stream = stream.into_tls(config, "localhost")?;
    }
    let mut peer = Peer::over(stream.into_websocket("/", headers)?, server.address());
    peer.set_patience(PATIENCE);
    Ok(peer)
}

/// Sends CONNECT with these fields and PING, and returns the response.
pub fn log_in(peer: &mut Peer, fields: &str) -> Result<String> {
    peer.set_patience(PATIENCE);
    peer.info()?;
    let comma = if fields.is_empty() { "" } else { "," };
    peer.begin_login(&format!(r#"{{{fields}{comma}"verbose":false}}"#))?;
    peer.next_line()
}

/// Waits until the server has handled everything that was sent.
pub fn flush(peer: &mut Peer) -> Result<()> {
    peer.send("PING\r\n")?;
    assert_eq!(peer.next_line()?, "PONG");
    Ok(())
}
