//! Asking a responder over HTTP or HTTPS.
//!
//! Source: RFC 6960, appendix A.1.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use certificates::{ServerTrust, ServerVerifier};
use clock::Clock;
use data_encoding::BASE64;
use http_client::{Client, Error, Proxies, Response, Upload};
use rustls::ClientConfig;
use rustls::pki_types::CertificateDer;

use crate::tls::verifier;

/// Bytes that an answer may have.
const ANSWER_MAX: usize = 64 * 1024;

/// How a request is sent. Many responders accept only one of the two.
#[derive(Clone, Copy, Debug)]
pub(super) enum Method {
    Get,
    Post,
}

/// Why a responder has given no valid answer.
#[derive(Debug, thiserror::Error)]
pub(super) enum AskError<Invalid> {
    /// It cannot be reached, is too slow, or reports that it is out of service.
    #[error("{0}")]
    Unreachable(Error),
    /// It may well be running, and know of a revocation: its address, its certificate or its response is of no use.
    #[error("{0}")]
    Unusable(Error),
    /// It has sent something that proves nothing.
    #[error("{0}")]
    Invalid(Invalid),
}

/// Whether an address is one for HTTP or HTTPS.
pub(super) fn is_web_address(url: &str) -> bool {
    url.split_once("://").is_some_and(|(scheme, _)| ["http", "https"].contains(&scheme.to_ascii_lowercase().as_str()))
}

/// How responders are asked.
pub(super) struct Asking<'a> {
    /// The second is tried if the first brings no valid answer.
    pub(super) methods: [Method; 2],
    /// With HTTPS, the responder's certificate must come from one of these, or from an authority of the system.
    pub(super) roots: &'a [CertificateDer<'static>],
    /// For both methods together.
    pub(super) timeout: Duration,
    pub(super) clock: &'a Clock,
}

impl Asking<'_> {
    /// Sends `request` to the responder at `url`, and returns the first answer that `read` accepts, with its bytes. Blocks.
    pub(super) fn ask<Answer, Invalid>(
        &self,
        url: &str,
        request: &[u8],
        read: impl Fn(&[u8]) -> Result<Answer, Invalid>,
    ) -> Result<(Vec<u8>, Answer), AskError<Invalid>> {
        let roots = self.roots.to_vec();
        let until = self.clock.mono() + self.timeout;
        let client = Client {
            tls: Arc::new(move || tls_settings(&roots).map_err(io::Error::other)),
            proxies: Proxies::from_environment(),
            body_bytes_max: ANSWER_MAX,
        };
        let attempt = |method: Method| {
            let time_left = until.since(self.clock.mono());
            let response = match method {
                Method::Get => client.send(&url_with(url, request), None, time_left),
                Method::Post => {
                    let content_type = "application/ocsp-request";
                    let accept = "application/ocsp-response";
                    client.send(url, Some(Upload { content_type, accept, body: request }), time_left)
                }
            };
            match response.and_then(Response::into_success) {
                Ok(bytes) => read(&bytes).map(|answer| (bytes, answer)).map_err(AskError::Invalid),
                Err(error) if error.is_unavailable() => Err(AskError::Unreachable(error)),
                Err(error) => Err(AskError::Unusable(error)),
            }
        };
        attempt(self.methods[0]).or_else(|first| match first {
            AskError::Unreachable(Error::TimedOut) | AskError::Unusable(Error::Tls(_)) => Err(first),
            AskError::Unreachable(_) | AskError::Unusable(_) | AskError::Invalid(_) => {
                attempt(self.methods[1]).map_err(|second| if weight(&second) > weight(&first) { second } else { first })
            }
        })
    }
}

/// Decides which of two failures describes the responder.
///
/// One that has sent anything as an answer is running. But a status that rejects one method says nothing: it may come from a
/// proxy in front of a responder that is down.
fn weight<Invalid>(error: &AskError<Invalid>) -> u8 {
    match error {
        AskError::Unusable(Error::Status(_)) => 0,
        AskError::Unreachable(_) => 1,
        AskError::Unusable(_) => 2,
        AskError::Invalid(_) => 3,
    }
}

/// The URL of a GET request.
fn url_with(url: &str, request: &[u8]) -> String {
    let escaped = BASE64.encode(request).replace('+', "%2B").replace('/', "%2F").replace('=', "%3D");
    format!("{}/{escaped}", url.strip_suffix('/').unwrap_or(url))
}

fn tls_settings(roots: &[CertificateDer<'static>]) -> Result<Arc<ClientConfig>, rustls::Error> {
    let provider = Arc::new(certificates::provider());
    let mut trusted = verifier::read_roots(None).unwrap_or_default();
    trusted.extend_from_slice(roots);
    let trust = ServerTrust::new(trusted, &provider)?;
    let verifier = ServerVerifier::new(&provider, move |presented| trust.verify(presented));
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    Ok(Arc::new(config))
}
