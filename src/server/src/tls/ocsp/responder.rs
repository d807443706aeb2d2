//! Asking a responder over HTTP or HTTPS.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use certificates::{ServerTrust, ServerVerifier};
use clock::Clock;
use http_body_util::Full;
use hyper::Request;
use hyper::body::Bytes;
use hyper::header::{ACCEPT, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, HOST};
use rustls::ClientConfig;
use rustls::pki_types::{CertificateDer, ServerName};

use crate::http_client::{self, HttpTls};
use crate::tls::verifier;

/// Bytes that an answer may have.
const ANSWER_MAX: usize = 64 * 1024;

/// Why a responder has given no answer.
#[derive(Debug, thiserror::Error)]
pub(super) enum AskError {
    /// It cannot be reached, is too slow, or reports that it is out of service.
    #[error("{0}")]
    Unreachable(io::Error),
    /// It may well be running, and know of a revocation: its address, its certificate or its response is of no use.
    #[error("{url}: {reason}")]
    Unusable { url: String, reason: String },
}

/// Returns whether an address is one for HTTPS, and what follows its scheme; `None` if it is for neither HTTP nor HTTPS.
pub(super) fn split_scheme(url: &str) -> Option<(bool, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    let has_tls = scheme.eq_ignore_ascii_case("https");
    (has_tls || scheme.eq_ignore_ascii_case("http")).then_some((has_tls, rest))
}

/// Sends `request` to the responder at `url` and returns its answer. Blocks, at most about `timeout`.
///
/// With HTTPS, the responder's certificate must come from one of `roots`, or from an authority of the system.
pub(super) fn ask(
    url: &str,
    request: &[u8],
    roots: &[CertificateDer<'static>],
    timeout: Duration,
    clock: &Clock,
) -> Result<Vec<u8>, AskError> {
    let unusable = |reason: &str| AskError::Unusable { url: url.to_owned(), reason: reason.to_owned() };
    let (has_tls, rest) = split_scheme(url).ok_or_else(|| unusable("only http and https responders are asked"))?;
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    let is_plain = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
    let (name, port) = match host.rsplit_once(':').filter(|_| !host.ends_with(']')) {
        Some((name, port)) => (name, port.parse::<u16>().ok()),
        None => (host, Some(if has_tls { 443 } else { 80 })),
    };
    let name = name.trim_start_matches('[').trim_end_matches(']');
    let is_valid = is_plain(name) && !name.contains(['@', '?', '#']) && (path.is_empty() || is_plain(path));
    let port = port.filter(|_| is_valid).ok_or_else(|| unusable("the address is not valid"))?;
    let request = Request::post(format!("/{path}"))
        .header(HOST, host)
        .header(CONTENT_TYPE, "application/ocsp-request")
        .header(ACCEPT, "application/ocsp-response")
        .header(CONTENT_LENGTH, request.len())
        .header(CONNECTION, "close")
        .body(Full::new(Bytes::copy_from_slice(request)))
        .map_err(|_| unusable("the address is not valid"))?;
    let tls = has_tls.then(|| tls_for(name, roots)).transpose().map_err(|error| unusable(&error.to_string()))?;
    http_client::send((name, port), tls, request, ANSWER_MAX, timeout, clock).map_err(|error| {
        if error.kind() == io::ErrorKind::InvalidData {
            unusable(&error.to_string())
        } else {
            AskError::Unreachable(error)
        }
    })
}

fn tls_for(host: &str, roots: &[CertificateDer<'static>]) -> Result<HttpTls, rustls::Error> {
    let name = ServerName::try_from(host.to_owned()).map_err(|error| rustls::Error::General(error.to_string()))?;
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let mut trusted = verifier::read_roots(None).unwrap_or_default();
    trusted.extend_from_slice(roots);
    let trust = ServerTrust::new(trusted, &provider)?;
    let verifier = ServerVerifier::new(&provider, move |presented| trust.verify(presented));
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    Ok((Arc::new(config), name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_that_cannot_be_asked_are_refused() {
        for url in ["https:///", "http:///", "http://a b/", "http://a/\r\nX: y", "http://a:x/", "ftp://a"] {
            let error = ask(url, b"", &[], Duration::from_secs(1), &Clock::real()).expect_err("refused");
            assert!(matches!(error, AskError::Unusable { .. }), "{url}");
        }
    }
}
