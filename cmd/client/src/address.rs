//! [`ServerAddress`]: one URL of a server, with the login that it may contain.

use std::str::FromStr;

use percent_encoding::percent_decode_str;
use url::Url;

use crate::context::redact_servers;
use crate::error::Error;

const DEFAULT_PORT: u16 = 4222;

/// The user and the password of a URL, or a token alone.
pub(crate) type UrlLogin = (String, Option<String>);

/// A URL with the scheme `nats`, `tls`, `ws` or `wss`. Text without a scheme has `nats`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerAddress(Url);

impl FromStr for ServerAddress {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match parse_url(text, "nats") {
            Some(url) if matches!(url.scheme(), "nats" | "tls" | "ws" | "wss") => Ok(Self(url)),
            Some(_) | None => Err(Error::setting("url", format!("{:?} is not a server address", redact_servers(text)))),
        }
    }
}

impl ServerAddress {
    /// Reads addresses that are separated by commas.
    pub(crate) fn list(text: &str) -> Result<Vec<Self>, Error> {
        text.split(',').map(str::trim).filter(|server| !server.is_empty()).map(str::parse).collect()
    }

    /// Returns the name or IP address, without the brackets of IPv6.
    pub fn host(&self) -> &str {
        host_of(&self.0)
    }

    pub fn port(&self) -> u16 {
        self.0.port_or_known_default().unwrap_or(DEFAULT_PORT)
    }

    /// Returns `host:port`, with the brackets of IPv6.
    pub fn endpoint(&self) -> String {
        format!("{}:{}", self.0.host_str().unwrap_or_default(), self.port())
    }

    pub(crate) fn as_str(&self) -> &str {
        self.0.as_str()
    }

    pub(crate) fn is_websocket(&self) -> bool {
        matches!(self.0.scheme(), "ws" | "wss")
    }

    pub(crate) fn requires_tls(&self) -> bool {
        matches!(self.0.scheme(), "tls" | "wss")
    }

    pub(crate) fn login(&self) -> Option<UrlLogin> {
        login_of(&self.0)
    }
}

pub(crate) fn parse_url(text: &str, default_scheme: &str) -> Option<Url> {
    if text.contains("://") { text.parse().ok() } else { format!("{default_scheme}://{text}").parse().ok() }
}

pub(crate) fn host_of(url: &Url) -> &str {
    url.host_str().unwrap_or_default().trim_matches(['[', ']'])
}

pub(crate) fn login_of(url: &Url) -> Option<UrlLogin> {
    if url.username().is_empty() {
        return None;
    }
    Some((decoded(url.username()), url.password().map(decoded)))
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> ServerAddress {
        text.parse().expect("an address")
    }

    #[test]
    fn user_information_is_decoded_and_a_lone_user_is_a_token() {
        assert_eq!(address("nats://a%40b:p%3A@h").login(), Some(("a@b".to_owned(), Some("p:".to_owned()))));
        assert_eq!(address("nats://tok%zz%4@h").login(), Some(("tok%zz%4".to_owned(), None)));
        assert_eq!(address("h:1").login(), None);
    }

    #[test]
    fn each_scheme_has_its_default_port() {
        for (text, endpoint) in
            [("h", "h:4222"), ("tls://[::1]", "[::1]:4222"), ("ws://h", "h:80"), ("wss://h", "h:443")]
        {
            assert_eq!(address(text).endpoint(), endpoint);
        }
        assert_eq!(address("[::1]:1").host(), "::1");
    }

    #[test]
    fn bad_addresses_are_refused_without_their_password() {
        for bad in ["h,nats://u:secret@h:port", "http://u:secret@h"] {
            let text = ServerAddress::list(bad).expect_err("not an address").to_string();
            assert!(!text.contains("secret"), "{text}");
        }
    }
}
