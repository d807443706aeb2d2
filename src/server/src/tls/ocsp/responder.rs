//! Asking a responder over plain HTTP. Answers are signed, so the way they come need not be secret.

use std::io;
use std::time::Duration;

use clock::Clock;
use http_body_util::Full;
use hyper::Request;
use hyper::body::Bytes;
use hyper::header::{ACCEPT, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, HOST};

use crate::http_client;

/// Bytes that an answer may have.
const ANSWER_MAX: usize = 64 * 1024;

/// Sends `request` to the responder at `url` and returns its answer. Blocks, at most about `timeout`.
///
/// # Errors
/// An address that is not `http://`, a responder that can't be reached, is too slow, or answers anything but 200.
pub(super) fn ask(url: &str, request: &[u8], timeout: Duration, clock: &Clock) -> io::Result<Vec<u8>> {
    let invalid = |text: &str| io::Error::new(io::ErrorKind::InvalidInput, format!("{url}: {text}"));
    let rest = url.strip_prefix("http://").ok_or_else(|| invalid("only http responders are asked"))?;
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    let is_plain = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
    if !is_plain(host) || !(path.is_empty() || is_plain(path)) {
        return Err(invalid("the address is not valid"));
    }
    let has_port = host.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    let address = if has_port { host.to_owned() } else { format!("{host}:80") };
    let request = Request::post(format!("/{path}"))
        .header(HOST, host)
        .header(CONTENT_TYPE, "application/ocsp-request")
        .header(ACCEPT, "application/ocsp-response")
        .header(CONTENT_LENGTH, request.len())
        .header(CONNECTION, "close")
        .body(Full::new(Bytes::copy_from_slice(request)))
        .map_err(|_| invalid("the address is not valid"))?;
    http_client::send(address, None, request, ANSWER_MAX, timeout, clock)
        .map_err(|error| if error.kind() == io::ErrorKind::InvalidData { invalid(&error.to_string()) } else { error })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_that_cannot_be_asked_are_refused() {
        for url in ["https://a/", "http:///", "http://a b/", "http://a/\r\nX: y", "ftp://a"] {
            let error = ask(url, b"", Duration::from_secs(1), &Clock::real()).expect_err("refused");
            assert_eq!(error.kind(), io::ErrorKind::InvalidInput, "{url}");
        }
    }
}
