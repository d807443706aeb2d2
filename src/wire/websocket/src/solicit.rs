//! The request of a leafnode for an upgrade, and before that for a tunnel through an HTTP proxy.

use data_encoding::BASE64;

use crate::frame::{Framing, Role};
use crate::http::{
    DEFLATE_LINE, HEAD_BYTES_MAX, HEADERS_MAX, Headers, NO_MASKING_LINE, NO_TAKEOVER, accept_key, has_small_window,
};

/// A response that cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ResponseError {
    /// It is not HTTP, or too large.
    #[error("the response is not HTTP")]
    NotHttp,
    /// It has another status.
    #[error("the response has the status {0}")]
    Status(u16),
    /// It does not confirm the upgrade or the key.
    #[error("the response does not confirm the upgrade")]
    NotConfirmed,
    /// It has compression that was not offered.
    #[error("the response has a kind of compression that was not offered")]
    Compression,
}

/// One attempt to upgrade a connection to a hub.
#[derive(Clone, Debug)]
pub struct Solicitation {
    /// Random bytes.
    pub key: [u8; 16],
    pub offers_deflate: bool,
    /// Whether to offer frames without masks.
    pub declines_masks: bool,
    /// Returns the key for a frame.
    pub new_mask: fn() -> [u8; 4],
}

impl Solicitation {
    /// The request to `host`. `/leafnode` is appended to `path`, which is that of a reverse proxy or empty.
    pub fn request(&self, host: &str, path: &str) -> Vec<u8> {
        let path = path.split(['?', '#']).next().unwrap_or_default().trim_end_matches('/').replace(' ', "%20");
        let request = format!(
            "GET {path}/leafnode HTTP/1.1\r\nHost: {host}\r\nUser-Agent: nats-rs\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
             Sec-WebSocket-Key: {}\r\nSec-WebSocket-Version: 13\r\n{}{}\r\n",
            BASE64.encode(&self.key),
            if self.offers_deflate { DEFLATE_LINE } else { "" },
            if self.declines_masks { NO_MASKING_LINE } else { "" },
        );
        request.into_bytes()
    }

    /// Reads the response at the front of `input`, and returns the agreement and its size; `None` if it is incomplete.
    ///
    /// # Errors
    /// It is not the upgrade that was requested.
    pub fn response(&self, input: &[u8]) -> Result<Option<(Framing, usize)>, ResponseError> {
        read_response(input, 101, |headers| {
            if !headers.contains("Upgrade", "websocket")
                || !headers.contains("Connection", "Upgrade")
                || headers.first("Sec-WebSocket-Accept") != accept_key(&BASE64.encode(&self.key))
            {
                return Err(ResponseError::NotConfirmed);
            }
            let deflate = headers.deflate_parameters().next();
            let is_offered = |agreed: &Vec<String>| {
                self.offers_deflate
                    && NO_TAKEOVER.iter().all(|wanted| agreed.iter().any(|parameter| parameter == wanted))
                    && !has_small_window(agreed, "client_max_window_bits")
            };
            if !deflate.as_ref().is_none_or(is_offered) {
                return Err(ResponseError::Compression);
            }
            let has_masks = !(self.declines_masks && headers.declines_masks());
            Ok(Framing { has_deflate: deflate.is_some(), has_masks, ..Framing::new(Role::Soliciting(self.new_mask)) })
        })
    }
}

/// The request to an HTTP proxy for a tunnel to `target`, which is `host:port`. `login` is a user and a password.
pub fn tunnel_request(target: &str, login: Option<(&str, &str)>) -> Vec<u8> {
    let authorization = login.map(|(user, password)| {
        format!("Proxy-Authorization: Basic {}\r\n", BASE64.encode(format!("{user}:{password}").as_bytes()))
    });
    format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{}\r\n", authorization.unwrap_or_default()).into_bytes()
}

/// Whether `input` is the complete response of a proxy that has opened the tunnel.
///
/// # Errors
/// The proxy has refused.
pub fn tunnel_response(input: &[u8]) -> Result<bool, ResponseError> {
    read_response(input, 200, |_| Ok(())).map(|response| response.is_some())
}

fn read_response<T>(
    input: &[u8],
    status: u16,
    read: impl FnOnce(&Headers<'_>) -> Result<T, ResponseError>,
) -> Result<Option<(T, usize)>, ResponseError> {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut response = httparse::Response::new(&mut headers);
    match response.parse(&input[..input.len().min(HEAD_BYTES_MAX)]) {
        Ok(httparse::Status::Complete(taken)) if response.code == Some(status) => {
            Ok(Some((read(&Headers(response.headers))?, taken)))
        }
        Ok(httparse::Status::Complete(_)) => Err(ResponseError::Status(response.code.unwrap_or_default())),
        Ok(httparse::Status::Partial) if input.len() < HEAD_BYTES_MAX => Ok(None),
        Ok(httparse::Status::Partial) | Err(_) => Err(ResponseError::NotHttp),
    }
}
