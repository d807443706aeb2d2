//! The headers of an upgrade, which both sides read.

use data_encoding::BASE64;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

/// The largest request or response. Browsers add all cookies of the site.
pub const HEAD_BYTES_MAX: usize = 32 * 1024;
pub(crate) const HEADERS_MAX: usize = 128;

pub(crate) const EXTENSIONS: &str = "Sec-WebSocket-Extensions";
pub(crate) const DEFLATE: &str = "permessage-deflate";
pub(crate) const NO_TAKEOVER: [&str; 2] = ["server_no_context_takeover", "client_no_context_takeover"];
pub(crate) const DEFLATE_LINE: &str =
    "Sec-WebSocket-Extensions: permessage-deflate; server_no_context_takeover; client_no_context_takeover\r\n";
pub(crate) const NO_MASKING_LINE: &str = "Nats-No-Masking: true\r\n";

pub(crate) struct Headers<'a>(pub(crate) &'a [httparse::Header<'a>]);

impl<'a> Headers<'a> {
    pub(crate) fn all(&self, name: &'a str) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        self.0.iter().filter(move |header| header.name.eq_ignore_ascii_case(name)).map(|header| header.value)
    }

    /// The first value; empty if there is none. One that is not UTF-8 becomes a text that equals no valid value.
    pub(crate) fn first(&self, name: &'a str) -> &'a str {
        self.all(name).next().map_or("", |value| str::from_utf8(value).unwrap_or("\u{fffd}"))
    }

    /// The items of all lists with this name.
    fn items(&self, name: &'a str) -> impl Iterator<Item = &'a str> + use<'a> {
        self.all(name).filter_map(|value| str::from_utf8(value).ok()).flat_map(|list| list.split(',')).map(str::trim)
    }

    pub(crate) fn contains(&self, name: &'a str, wanted: &str) -> bool {
        self.items(name).any(|item| item.eq_ignore_ascii_case(wanted))
    }

    /// The parameters of each mention of permessage-deflate, in lower case.
    pub(crate) fn deflate_parameters(&self) -> impl Iterator<Item = Vec<String>> + use<'a> {
        self.items(EXTENSIONS).filter_map(|extension| {
            let mut words = extension.split(';').map(|word| word.trim().to_ascii_lowercase());
            (words.next()? == DEFLATE).then(|| words.collect())
        })
    }

    pub(crate) fn declines_masks(&self) -> bool {
        self.first("Nats-No-Masking") == "true"
    }
}

/// Whether the parameter `name` asks for a smaller window than the 32 KiB that this server compresses with.
pub(crate) fn has_small_window(parameters: &[String], name: &str) -> bool {
    let mut pairs = parameters.iter().filter_map(|parameter| parameter.split_once('='));
    pairs.any(|(key, bits)| key.trim() == name && bits.trim().trim_matches('"') != "15")
}

/// The value of `Sec-WebSocket-Accept` for a key.
pub(crate) fn accept_key(key: &str) -> String {
    let text = format!("{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
    BASE64.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, text.as_bytes()).as_ref())
}
