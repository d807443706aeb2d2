//! Why a request has failed.

use std::io;

use ureq::http::StatusCode;

/// Why a request has failed. No text contains the URL, which may have a password.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The URL, or that of a redirect, is malformed or is for neither HTTP nor HTTPS.
    #[error("the address is not a valid http or https URL")]
    BadUrl,
    /// The name lookup or the connection has failed.
    #[error("{0}")]
    Unreachable(io::Error),
    /// The response was not complete in time.
    #[error("timed out")]
    TimedOut,
    /// The connection has ended before the response.
    #[error("{0}")]
    Interrupted(io::Error),
    /// The TLS settings cannot be used, or one side has rejected the other.
    #[error("{0}")]
    Tls(io::Error),
    /// The response is not HTTP.
    #[error("{0}")]
    Malformed(String),
    /// The body exceeds the limit.
    #[error("the response is too large")]
    TooLarge,
    /// The redirects do not end.
    #[error("too many redirects")]
    TooManyRedirects,
    /// The status of the response is not a success.
    #[error("the response has status {0}")]
    Status(StatusCode),
    /// The proxy has not opened a tunnel, and has responded with this status.
    #[error("the proxy has responded with status {0}")]
    Proxy(StatusCode),
}

impl Error {
    /// Whether the server cannot be reached, is too slow, or reports that it is out of service. After any other error, it may well
    /// be working.
    pub fn is_unavailable(&self) -> bool {
        match self {
            Self::Unreachable(_) | Self::TimedOut | Self::Interrupted(_) => true,
            Self::BadUrl | Self::Tls(_) | Self::Malformed(_) | Self::TooLarge | Self::TooManyRedirects => false,
            Self::Status(status) | Self::Proxy(status) => {
                let is_busy = [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS].contains(status);
                // These two reject the form of the request.
                let is_rejected =
                    [StatusCode::NOT_IMPLEMENTED, StatusCode::HTTP_VERSION_NOT_SUPPORTED].contains(status);
                is_busy || (status.is_server_error() && !is_rejected)
            }
        }
    }
}

#[allow(clippy::wildcard_enum_match_arm, reason = "both enums are open, and most of their variants cannot occur")]
pub(crate) fn from_ureq(error: ureq::Error) -> Error {
    use io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, InvalidData, UnexpectedEof};
    match error {
        ureq::Error::Io(error) => match error.kind() {
            InvalidData => Error::Tls(error),
            UnexpectedEof | ConnectionReset | ConnectionAborted | BrokenPipe => Error::Interrupted(error),
            _ => Error::Unreachable(error),
        },
        ureq::Error::Timeout(_) => Error::TimedOut,
        ureq::Error::BadUri(_) | ureq::Error::Http(_) => Error::BadUrl,
        ureq::Error::BodyExceedsLimit(_) => Error::TooLarge,
        ureq::Error::HostNotFound | ureq::Error::ConnectionFailed => Error::Unreachable(error.into_io()),
        ureq::Error::BodyStalled => Error::Interrupted(error.into_io()),
        // The status is only available as the end of the text.
        ureq::Error::ConnectProxyFailed(text) => match text.rsplit_once('/').and_then(|(_, code)| code.parse().ok()) {
            Some(status) => Error::Proxy(status),
            None => Error::Unreachable(io::Error::other(text)),
        },
        error => Error::Malformed(error.to_string()),
    }
}
