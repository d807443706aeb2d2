//! [`Client`]: a request and its redirects.
//!
//! Source: Go's documentation of `net/http.Client`.

use std::time::{Duration, Instant};

use ureq::http::header::{ACCEPT, CONNECTION, CONTENT_TYPE, LOCATION};
use ureq::http::{self, StatusCode, Uri};
use ureq::unversioned::resolver::DefaultResolver;
use ureq::{Agent, Body};
use url::Url;

use crate::connectors::{self, TlsSettings};
use crate::error::{Error, from_ureq};
use crate::proxies::Proxies;

const REDIRECTS_MAX: usize = 10;

/// Sends requests over HTTP/1.1. A user and a password in a URL are sent as basic authentication.
#[derive(Clone)]
pub struct Client {
    /// Also for the target of a redirect, and for a proxy with HTTPS.
    pub tls: TlsSettings,
    /// Chosen again after each redirect.
    pub proxies: Proxies,
    /// Bytes that the body of a response may have.
    pub body_bytes_max: usize,
}

/// The content of a POST request.
#[derive(Clone, Copy, Debug)]
pub struct Upload<'a> {
    /// The media type of `body`.
    pub content_type: &'a str,
    /// The media type that the response should have.
    pub accept: &'a str,
    /// Sent again after a redirect with status 307 or 308.
    pub body: &'a [u8],
}

/// The response at the end of all redirects.
#[derive(Debug)]
pub struct Response {
    /// Any status, also that of a failure.
    pub status: StatusCode,
    /// If the response states no length, a body that is cut off looks complete.
    pub body: Vec<u8>,
}

impl Response {
    /// Returns the body of a success.
    ///
    /// # Errors
    /// [`Error::Status`].
    pub fn into_success(self) -> Result<Vec<u8>, Error> {
        if self.status.is_success() { Ok(self.body) } else { Err(Error::Status(self.status)) }
    }
}

impl Client {
    /// Sends a GET request, or a POST request with `upload`. Blocks for up to `timeout`, which includes name lookups and redirects.
    ///
    /// # Errors
    /// Why there is no complete response.
    pub fn send(&self, url: &str, upload: Option<Upload<'_>>, timeout: Duration) -> Result<Response, Error> {
        self.follow(url, upload, |_| true, timeout)
    }

    /// As [`Self::send`] with GET, for a response that must not be replaced on its way.
    ///
    /// # Errors
    /// Also [`Error::Tls`], if `is_protected` rejects the URL or that of a redirect.
    pub fn get_protected(
        &self,
        url: &str,
        is_protected: fn(&str) -> bool,
        timeout: Duration,
    ) -> Result<Response, Error> {
        self.follow(url, None, is_protected, timeout)
    }

    fn follow(
        &self,
        url: &str,
        mut upload: Option<Upload<'_>>,
        is_protected: fn(&str) -> bool,
        timeout: Duration,
    ) -> Result<Response, Error> {
        let start = Instant::now();
        let mut url = url.to_owned();
        // `ureq` would keep the first proxy for all redirects, and does not repeat a POST request.
        for _ in 0..=REDIRECTS_MAX {
            // `Uri` ignores a port that is not a number, and `Url` repairs too much.
            let (Ok(uri), Ok(base)) = (url.parse::<Uri>(), Url::parse(&url)) else { return Err(Error::BadUrl) };
            if !matches!(base.scheme(), "http" | "https") {
                return Err(Error::BadUrl);
            }
            if !is_protected(&url) {
                return Err(Error::Tls(std::io::Error::other("the URL, or that of a redirect, does not use HTTPS")));
            }
            let response = self.send_once(uri, upload, timeout.saturating_sub(start.elapsed())).map_err(from_ureq)?;
            let location = match (response.status().as_u16(), response.headers().get(LOCATION)) {
                (301..=303, Some(location)) => {
                    upload = None;
                    location
                }
                (307 | 308, Some(location)) => location,
                _ => return self.read(response),
            };
            // Only a relative location keeps the user and the password.
            url = base.join(&String::from_utf8_lossy(location.as_bytes())).map_err(|_| Error::BadUrl)?.into();
        }
        Err(Error::TooManyRedirects)
    }

    fn send_once(
        &self,
        uri: Uri,
        upload: Option<Upload<'_>>,
        timeout: Duration,
    ) -> Result<http::Response<Body>, ureq::Error> {
        let config = Agent::config_builder()
            .proxy(self.proxies.for_url(&uri))
            .timeout_global(Some(timeout))
            .max_redirects(0)
            .http_status_as_error(false)
            .user_agent("nats-rs")
            .build();
        let agent = Agent::with_parts(config, connectors::chain(self.tls.clone()), DefaultResolver::default());
        match upload {
            None => agent.get(uri).header(CONNECTION, "close").call(),
            Some(upload) => agent
                .post(uri)
                .header(CONNECTION, "close")
                .header(CONTENT_TYPE, upload.content_type)
                .header(ACCEPT, upload.accept)
                .send(upload.body),
        }
    }

    fn read(&self, mut response: http::Response<Body>) -> Result<Response, Error> {
        let status = response.status();
        match response.body_mut().with_config().limit(self.body_bytes_max as u64).read_to_vec() {
            Ok(body) => Ok(Response { status, body }),
            Err(error) if status.is_success() => Err(from_ureq(error)),
            // The status says more than that the page with its explanation is too large or incomplete.
            Err(_) => Err(Error::Status(status)),
        }
    }
}

impl std::fmt::Debug for Client {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Client").field("body_bytes_max", &self.body_bytes_max).finish_non_exhaustive()
    }
}
