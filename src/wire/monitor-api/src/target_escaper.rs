//! [`TargetEscaper`]: percent-encodes the bytes of a URL that nats-server takes literally, and the HTTP library does not.
//!
//! `curl` sends `/subsz?test=a.>` as it is. Only request lines change, and no line break or blank is added or removed, so the library
//! still decides alone where a request ends and whether it is valid.

/// Header lines are compared up to this length, without their blanks.
const HEADER_BYTES_MAX: usize = 64;

/// Follows the requests of one connection.
#[derive(Debug, Default)]
pub struct TargetEscaper {
    state: State,
    /// The start of the present header line, in lower case.
    header: Vec<u8>,
    body_bytes: u64,
}

/// The parts of a request, in their order.
#[derive(Clone, Copy, Debug, Default)]
enum State {
    #[default]
    Method,
    /// The rest of the request line.
    Target,
    Headers,
    Body,
    /// A body has no known length, so nothing is changed any more.
    Unframed,
}

impl TargetEscaper {
    /// Appends the next bytes of the connection to `out`, each as one byte or three.
    pub fn escape(&mut self, input: &[u8], out: &mut Vec<u8>) {
        for &byte in input {
            match (self.state, byte) {
                (State::Method, b' ') => self.state = State::Target,
                (State::Target, b'"' | b'#' | b'<' | b'>' | b'`' | 0x80..) => {
                    out.extend_from_slice(percent_encoding::percent_encode_byte(byte).as_bytes());
                    continue;
                }
                (State::Target, b'\n') => self.state = State::Headers,
                (State::Headers, b'\n') => {
                    self.state = self.end_header();
                    self.header.clear();
                }
                (State::Headers, _) if !byte.is_ascii_whitespace() && self.header.len() < HEADER_BYTES_MAX => {
                    self.header.push(byte.to_ascii_lowercase());
                }
                (State::Body, _) => {
                    self.body_bytes -= 1;
                    if self.body_bytes == 0 {
                        self.state = State::Method;
                    }
                }
                _ => {}
            }
            out.push(byte);
        }
    }

    fn end_header(&mut self) -> State {
        if self.header.is_empty() {
            return if self.body_bytes == 0 { State::Method } else { State::Body };
        }
        if let Some(digits) = self.header.strip_prefix(b"content-length:") {
            let length = str::from_utf8(digits).ok().and_then(|digits| digits.parse().ok());
            let Some(length) = length.filter(|_| self.header.len() < HEADER_BYTES_MAX) else { return State::Unframed };
            self.body_bytes = length;
        }
        if self.header.starts_with(b"transfer-encoding:") { State::Unframed } else { State::Headers }
    }
}

/// Decodes the escapes of a path, except those of `/`, which is no separator then.
pub fn unescape_path(path: &str) -> String {
    let with_slashes_escaped_twice = path.replace("%2F", "%252F").replace("%2f", "%252f");
    percent_encoding::percent_decode_str(&with_slashes_escaped_twice).decode_utf8_lossy().into_owned()
}
