//! An MQTT 3.1.1 connection of the load generator: a blocking socket and a buffer.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use crate::error::BenchError;

/// The type of a PUBLISH packet.
pub const PUBLISH: u8 = 3;
/// The type of a PUBACK packet.
pub const PUBACK: u8 = 4;
const CONNACK: u8 = 2;
const SUBACK: u8 = 9;

/// Longest silence of a socket, in either direction.
const SOCKET_TIMEOUT: Duration = Duration::from_secs(60);

/// Whether the server keeps a session when its connection ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Session {
    /// It discards the session.
    Clean,
    /// It keeps the session.
    Persistent,
}

/// A connection that has received its CONNACK.
pub struct Device {
    socket: TcpStream,
    buffer: Vec<u8>,
    start: usize,
    end: usize,
    /// PUBACK packets that are sent before the next read.
    acks: Vec<u8>,
}

impl Device {
    /// Connects without a keep alive. No packet may be larger than `buffer_bytes`.
    pub fn open(address: SocketAddr, id: &str, session: Session, buffer_bytes: usize) -> Result<Self, BenchError> {
        let connect = || {
            let socket = TcpStream::connect(address)?;
            socket.set_nodelay(true)?;
            socket.set_read_timeout(Some(SOCKET_TIMEOUT))?;
            socket.set_write_timeout(Some(SOCKET_TIMEOUT))?;
            Ok(socket)
        };
        let socket = connect().map_err(BenchError::io("connecting"))?;
        let mut device = Self { socket, buffer: vec![0; buffer_bytes], start: 0, end: 0, acks: Vec::new() };
        let flags = if session == Session::Clean { 2 } else { 0 };
        device.send(&packet(0x10, &[&text("MQTT"), &[4, flags, 0, 0], &text(id)]))?;
        match device.expect(CONNACK)? {
            [_, 0] => Ok(device),
            body => Err(BenchError::protocol("the connection is rejected", body)),
        }
    }

    /// Subscribes, and waits for the SUBACK.
    ///
    /// # Errors
    /// Any error of the socket or the server, and a lower QoS than the requested one.
    pub fn subscribe(&mut self, filter: &str, qos: u8) -> Result<(), BenchError> {
        self.send(&packet(0x82, &[&[0, 1], &text(filter), &[qos]]))?;
        match self.expect(SUBACK)? {
            [0, 1, granted] if *granted == qos => Ok(()),
            body => Err(BenchError::protocol("the subscription is rejected", body)),
        }
    }

    /// Sends bytes.
    ///
    /// # Errors
    /// [`BenchError::Io`] when the socket fails or nothing moves for a minute.
    pub fn send(&mut self, bytes: &[u8]) -> Result<(), BenchError> {
        self.socket.write_all(bytes).map_err(BenchError::io("sending"))
    }

    /// Reads `count` packets of one type, and acknowledges the messages with QoS 1 among them.
    ///
    /// # Errors
    /// Any error of the socket, and a packet of another type.
    pub fn receive(&mut self, kind: u8, count: u64) -> Result<(), BenchError> {
        for _ in 0..count {
            self.expect(kind)?;
        }
        self.send_acks()
    }

    /// Reads the next packet, and returns what follows its fixed header.
    fn expect(&mut self, kind: u8) -> Result<&[u8], BenchError> {
        let (header_bytes, body_bytes) = loop {
            match sizes(&self.buffer[self.start..self.end]) {
                Some(sizes) => break sizes,
                None => self.fill()?,
            }
        };
        let whole = &self.buffer[self.start..self.start + header_bytes + body_bytes];
        self.start += whole.len();
        let (first, body) = (whole[0], &whole[header_bytes..]);
        if first >> 4 != kind {
            return Err(BenchError::protocol("an unexpected packet", whole));
        }
        if kind == PUBLISH && first & 6 != 0 {
            let id_at = 2 + usize::from(u16::from_be_bytes([body[0], body[1]]));
            self.acks.extend([PUBACK << 4, 2, body[id_at], body[id_at + 1]]);
        }
        Ok(body)
    }

    fn fill(&mut self) -> Result<(), BenchError> {
        self.send_acks()?;
        self.buffer.copy_within(self.start..self.end, 0);
        (self.start, self.end) = (0, self.end - self.start);
        match self.socket.read(&mut self.buffer[self.end..]).map_err(BenchError::io("reading"))? {
            0 => Err(BenchError::Closed { while_doing: "while more was expected" }),
            count => {
                self.end += count;
                Ok(())
            }
        }
    }

    fn send_acks(&mut self) -> Result<(), BenchError> {
        self.socket.write_all(&self.acks).map_err(BenchError::io("acknowledging"))?;
        self.acks.clear();
        Ok(())
    }
}

/// Returns a PUBLISH packet; with a packet ID, its QoS is 1.
pub fn publish(topic: &str, id: Option<u16>, is_retained: bool, payload_bytes: usize) -> Vec<u8> {
    let first = PUBLISH << 4 | u8::from(id.is_some()) << 1 | u8::from(is_retained);
    let id = id.map(|id| id.to_be_bytes().to_vec()).unwrap_or_default();
    packet(first, &[&text(topic), &id, &vec![b'x'; payload_bytes]])
}

fn packet(first: u8, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    let (mut bytes, mut rest) = (vec![first], body.len());
    while rest >= 128 {
        bytes.push(rest.to_le_bytes()[0] | 128);
        rest >>= 7;
    }
    bytes.push(rest.to_le_bytes()[0]);
    bytes.extend(body);
    bytes
}

fn text(text: &str) -> Vec<u8> {
    let length = u16::try_from(text.len()).expect("the texts of the bench are short");
    [&length.to_be_bytes(), text.as_bytes()].concat()
}

/// Returns the sizes of the fixed header and of the rest of the first packet, if it is complete.
fn sizes(bytes: &[u8]) -> Option<(usize, usize)> {
    let mut body_bytes = 0;
    for (index, byte) in bytes.iter().skip(1).take(4).enumerate() {
        body_bytes |= usize::from(byte & 127) << (7 * index);
        if byte & 128 == 0 {
            return (bytes.len() >= index + 2 + body_bytes).then_some((index + 2, body_bytes));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_packet_is_complete_with_its_last_byte() {
        let bytes = publish("a/b", Some(258), true, 200);
        assert_eq!(bytes[..10], *b"\x33\xcf\x01\x00\x03a/b\x01\x02");
        assert_eq!(sizes(&bytes), Some((3, 207)));
        assert!((0..bytes.len()).all(|length| sizes(&bytes[..length]).is_none()));
    }
}
