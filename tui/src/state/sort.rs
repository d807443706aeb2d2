//! The names of orders, and how servers are asked for an order of connections. The columns compare the rows.

use std::fmt;
use std::str::FromStr;

pub(crate) use monitor_api::SortKey as ServerKey;

/// A field that connections are ordered by.
///
/// Numbers are listed largest first and texts from A to Z, except for `cid` and `start`, oldest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SortKey {
    /// One that servers know, too.
    Server(ServerKey),
    /// Name that the client gave itself.
    Name,
    Account,
    /// Messages per second in both directions.
    MsgRate,
    /// Bytes per second in both directions.
    ByteRate,
}

impl Default for SortKey {
    fn default() -> Self {
        Self::Server(ServerKey::default())
    }
}

impl SortKey {
    /// Every key, in the order in which help lists them.
    pub const ALL: [Self; 18] = [
        Self::Server(ServerKey::Cid),
        Self::Server(ServerKey::Subscriptions),
        Self::Server(ServerKey::Pending),
        Self::Server(ServerKey::MessagesTo),
        Self::Server(ServerKey::MessagesFrom),
        Self::Server(ServerKey::BytesTo),
        Self::Server(ServerKey::BytesFrom),
        Self::Server(ServerKey::Idle),
        Self::Server(ServerKey::Last),
        Self::Server(ServerKey::Start),
        Self::Server(ServerKey::Uptime),
        Self::Server(ServerKey::Rtt),
        Self::Server(ServerKey::Stop),
        Self::Server(ServerKey::Reason),
        Self::Name,
        Self::Account,
        Self::MsgRate,
        Self::ByteRate,
    ];

    pub(crate) const NAMES: [&'static str; Self::ALL.len()] = {
        let mut names = [""; Self::ALL.len()];
        let mut at = 0;
        while at < names.len() {
            names[at] = Self::ALL[at].name();
            at += 1;
        }
        names
    };

    /// The name in flags, prompts and requests.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Server(key) => key.name(),
            Self::Name => "name",
            Self::Account => "account",
            Self::MsgRate => "msg_rate",
            Self::ByteRate => "byte_rate",
        }
    }

    /// What the server is asked for, so that a limited answer holds the right connections.
    ///
    /// Orders that the server doesn't know are made here from the connections with the lowest ids.
    pub const fn server_name(self) -> &'static str {
        match self {
            Self::Server(key) => key.name(),
            Self::Name | Self::Account => ServerKey::Cid.name(),
            Self::MsgRate => ServerKey::MessagesTo.name(),
            Self::ByteRate => ServerKey::BytesTo.name(),
        }
    }

    /// Whether the server takes this order only when closed connections alone are asked for.
    pub const fn needs_closed(self) -> bool {
        match self {
            Self::Server(key) => key.needs_closed(),
            Self::Name | Self::Account | Self::MsgRate | Self::ByteRate => false,
        }
    }
}

impl fmt::Display for SortKey {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.name())
    }
}

/// The text names no sort key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid sort order: {given}; use one of {}", .known.join(", "))]
pub struct UnknownSortKey {
    given: String,
    known: &'static [&'static str],
}

impl FromStr for SortKey {
    type Err = UnknownSortKey;

    /// Reads a name, or the beginning of exactly one name.
    fn from_str(text: &str) -> Result<Self, UnknownSortKey> {
        position(text.trim(), &Self::NAMES).map(|at| Self::ALL[at])
    }
}

/// Returns the one of `known` that is `text`, or that alone begins with it.
pub(crate) fn order_named(text: &str, known: &'static [&'static str]) -> Result<&'static str, UnknownSortKey> {
    position(text, known).map(|at| known[at])
}

fn position(text: &str, known: &'static [&'static str]) -> Result<usize, UnknownSortKey> {
    let wanted = text.trim();
    if let Some(exact) = known.iter().position(|name| *name == wanted) {
        return Ok(exact);
    }
    let mut matching = known.iter().enumerate().filter(|(_, name)| !wanted.is_empty() && name.starts_with(wanted));
    match (matching.next(), matching.next()) {
        (Some((only, _)), None) => Ok(only),
        _ => Err(UnknownSortKey { given: text.to_owned(), known }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_unambiguous_beginnings_are_read() {
        for key in SortKey::ALL {
            assert_eq!(key.name().parse(), Ok(key));
        }
        assert_eq!("pen".parse(), Ok(SortKey::Server(ServerKey::Pending)));
        assert_eq!("s".parse::<SortKey>(), Err(UnknownSortKey { given: "s".to_owned(), known: &SortKey::NAMES }));
        assert!("".parse::<SortKey>().is_err());
        assert_eq!(order_named("in", &["in", "inner"]), Ok("in"));
        let error = order_named("s", &["subjects", "stored"]).expect_err("several");
        assert_eq!(error.to_string(), "invalid sort order: s; use one of subjects, stored");
    }
}
