//! The response to a request for an upgrade.

use std::fmt::{self, Write};
use std::net::IpAddr;

use data_encoding::BASE64;

use crate::frame::{Framing, Role};
use crate::http::{DEFLATE_LINE, HEAD_BYTES_MAX, HEADERS_MAX, Headers, NO_MASKING_LINE, accept_key, has_small_window};
use crate::origin::OriginRules;

/// The largest payload of a frame to a browser, as in nats-server.
const BROWSER_FRAME_MAX: usize = 4096;

/// What the path of a request selects. Only its end counts, so that reverse proxies may put anything before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endpoint {
    /// Any other path.
    Client,
    Leafnode,
    Mqtt,
}

impl Endpoint {
    /// All of them.
    pub const ALL: [Self; 3] = [Self::Client, Self::Leafnode, Self::Mqtt];

    fn of(target: &str) -> Self {
        match target.split('?').next().and_then(|path| path.rsplit_once('/')) {
            Some((_, "leafnode")) => Self::Leafnode,
            Some((_, "mqtt")) => Self::Mqtt,
            Some(_) | None => Self::Client,
        }
    }
}

/// The names of the cookies that contain credentials, or their values. Those that are absent are empty.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Cookies {
    /// The JWT of the user.
    pub jwt: String,
    pub user: String,
    pub password: String,
    pub token: String,
}

impl fmt::Debug for Cookies {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Cookies([redacted])")
    }
}

impl Cookies {
    /// The values that a request has for these names. The last valid one counts.
    fn values(&self, headers: &Headers<'_>) -> Self {
        let pairs = headers.all("Cookie").flat_map(|line| line.split(|byte| *byte == b';'));
        let pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));
        let mut values = Self::default();
        for (name, value) in pairs.map(|(name, value)| (name.trim_end(), value)).filter(|(name, _)| !name.is_empty()) {
            let value = value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(value);
            let is_valid = value.bytes().all(|byte| matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b'\\'));
            let places = [
                (&self.jwt, &mut values.jwt),
                (&self.user, &mut values.user),
                (&self.password, &mut values.password),
                (&self.token, &mut values.token),
            ];
            if let Some((_, place)) = places.into_iter().find(|(known, _)| is_valid && *known == name) {
                value.clone_into(place);
            }
        }
        values
    }
}

/// What a port accepts, and what it responds.
#[derive(Clone, Debug, Default)]
pub struct Acceptor {
    pub endpoints: Vec<Endpoint>,
    /// The pages that may connect.
    pub origins: OriginRules,
    /// Whether it agrees to compression.
    pub allows_deflate: bool,
    pub cookies: Cookies,
    /// Additional headers of the response.
    pub headers: Vec<(String, String)>,
}

/// A request that is accepted.
#[derive(Debug)]
pub struct Upgrade {
    /// The size of the request; frames follow it.
    pub taken: usize,
    /// What its path selects.
    pub endpoint: Endpoint,
    /// What is agreed on.
    pub framing: Framing,
    /// The values of the cookies.
    pub cookies: Cookies,
    /// The address in `X-Forwarded-For`, which any client can claim.
    pub forwarded_for: Option<IpAddr>,
    /// What to send before the first frame.
    pub response: Vec<u8>,
}

/// Why a request is rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// It is not HTTP, or a header is missing or wrong.
    #[error("{0}")]
    Malformed(&'static str),
    /// It has too many bytes or headers.
    #[error("the request is too large")]
    TooLarge,
    /// Its method is not GET.
    #[error("request method must be GET")]
    Method,
    /// Its page may not connect.
    #[error("origin not allowed: {reason} ({origin:.200})")]
    Origin {
        /// The origin, with special characters escaped.
        origin: String,
        /// The rule that it fails.
        reason: &'static str,
    },
    /// Its path selects something that is not configured.
    #[error("{} websocket endpoint not enabled", if *.0 == Endpoint::Mqtt { "mqtt" } else { "leafnode" })]
    Endpoint(Endpoint),
}

impl Rejection {
    /// The response, after which the connection is closed. It does not reveal the reason.
    pub fn response(&self) -> Vec<u8> {
        let (status, text) = match self {
            Self::Malformed(_) => (400, "Bad Request"),
            Self::Origin { .. } => (403, "Forbidden"),
            Self::Endpoint(_) => (404, "Not Found"),
            Self::Method => (405, "Method Not Allowed"),
            Self::TooLarge => (431, "Request Header Fields Too Large"),
        };
        let response = format!(
            "HTTP/1.1 {status} {text}\r\nContent-Type: text/plain; charset=utf-8\r\nSec-Websocket-Version: 13\r\n\
             X-Content-Type-Options: nosniff\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{text}\n",
            text.len() + 1
        );
        response.into_bytes()
    }
}

impl Acceptor {
    /// Decides about the request at the front of `input`; `None` if it is incomplete.
    ///
    /// `seen` bytes of it were incomplete in the previous call. They are parsed again only if a line has ended since.
    ///
    /// # Errors
    /// Why it is rejected.
    pub fn respond(&self, input: &[u8], seen: usize, has_tls: bool) -> Result<Option<Upgrade>, Rejection> {
        const NOT_HTTP: Rejection =
            Rejection::Malformed("the request is not HTTP/1.1; connect with a ws:// or wss:// URL");
        let input = &input[..input.len().min(HEAD_BYTES_MAX)];
        let incomplete = if input.len() < HEAD_BYTES_MAX { Ok(None) } else { Err(Rejection::TooLarge) };
        if input.first().is_some_and(|first| !first.is_ascii_alphabetic()) {
            return Err(NOT_HTTP);
        }
        if !input.get(seen..).unwrap_or_default().contains(&b'\n') {
            return incomplete;
        }
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut request = httparse::Request::new(&mut headers);
        let taken = match request.parse(input) {
            Ok(httparse::Status::Complete(taken)) => taken,
            Ok(httparse::Status::Partial) => return incomplete,
            Err(httparse::Error::TooManyHeaders) => return Err(Rejection::TooLarge),
            Err(_) => return Err(NOT_HTTP),
        };
        let endpoint = Endpoint::of(request.path.unwrap_or_default());
        let headers = Headers(request.headers);
        if !self.endpoints.contains(&endpoint) {
            return Err(Rejection::Endpoint(endpoint));
        }
        if request.method != Some("GET") {
            return Err(Rejection::Method);
        }
        let key = check_headers(&headers).map_err(Rejection::Malformed)?;
        let origin = Some(headers.first("Origin")).filter(|origin| !origin.is_empty());
        let origin = origin.unwrap_or_else(|| headers.first("Sec-WebSocket-Origin"));
        self.origins
            .check(origin, headers.first("Host"), has_tls)
            .map_err(|reason| Rejection::Origin { origin: origin.escape_default().to_string(), reason })?;
        let framing = self.framing(&headers, endpoint);
        Ok(Some(Upgrade {
            taken,
            endpoint,
            framing,
            cookies: self.cookies.values(&headers),
            forwarded_for: headers.first("X-Forwarded-For").parse().ok(),
            response: self.response(key, &framing, endpoint),
        }))
    }

    fn framing(&self, headers: &Headers<'_>, endpoint: Endpoint) -> Framing {
        let has_deflate = self.allows_deflate
            && headers.deflate_parameters().any(|offer| !has_small_window(&offer, "server_max_window_bits"));
        let mut framing =
            Framing { has_deflate, has_masks: !headers.declines_masks(), ..Framing::new(Role::Accepting) };
        let agent = headers.first("User-Agent");
        if endpoint != Endpoint::Leafnode && agent.starts_with("Mozilla/") {
            framing.plain_frame_max = BROWSER_FRAME_MAX;
            // Safari fails on compressed messages in several frames.
            if !(agent.contains("Version/") && agent.contains("Safari/")) {
                framing.compressed_frame_max = BROWSER_FRAME_MAX;
            }
        }
        framing
    }

    fn response(&self, key: &str, framing: &Framing, endpoint: Endpoint) -> Vec<u8> {
        let mut response = format!(
            "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: {}\r\n",
            accept_key(key)
        );
        let optional = [
            (framing.has_deflate, DEFLATE_LINE),
            (!framing.has_masks, NO_MASKING_LINE),
            (endpoint == Endpoint::Mqtt, "Sec-Websocket-Protocol: mqtt\r\n"),
        ];
        response.extend(optional.into_iter().filter_map(|(applies, line)| applies.then_some(line)));
        for (name, value) in &self.headers {
            let line = format!("{name}: {value}").replace(['\r', '\n'], " ");
            write!(response, "{line}\r\n").expect("a string takes everything");
        }
        (response + "\r\n").into_bytes()
    }
}

/// Returns the key of a request that has all required headers.
fn check_headers<'a>(headers: &Headers<'a>) -> Result<&'a str, &'static str> {
    let key = headers.first("Sec-WebSocket-Key");
    let checks = [
        (headers.all("Host").count() == 1 && !headers.first("Host").is_empty(), "'Host' missing in request"),
        (headers.contains("Upgrade", "websocket"), "invalid value for header 'Upgrade'"),
        (headers.contains("Connection", "Upgrade"), "invalid value for header 'Connection'"),
        (!key.is_empty(), "key missing"),
        (is_key(key), "invalid websocket key"),
        (headers.contains("Sec-WebSocket-Version", "13"), "invalid version"),
    ];
    checks.into_iter().find(|(passes, _)| !passes).map_or(Ok(key), |(_, problem)| Err(problem))
}

/// Whether it is 16 bytes in base64. The unused bits of the last digit may have any value.
fn is_key(key: &str) -> bool {
    key.len() == 24
        && key.strip_suffix("==").is_some_and(|digits| BASE64.decode(format!("{digits}AA").as_bytes()).is_ok())
}
