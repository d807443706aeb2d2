//! The rates of users and accounts and the connections of users, and the tags of a JWT that set them.

use std::num::NonZeroU64;
use std::sync::Arc;

/// What may be published in a second on one server; `None` means no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rates {
    pub messages: Option<NonZeroU64>,
    /// Bytes of headers and payloads.
    pub bytes: Option<NonZeroU64>,
}

/// What all connections of a user share on one server; `None` means no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UserLimits {
    pub rates: Rates,
    pub connections_max: Option<u64>,
}

/// A user that has at least one limit.
#[derive(Debug, PartialEq, Eq)]
pub struct LimitedUser {
    /// Connections of an account that have the same ID share the limits.
    pub id: Arc<str>,
    pub limits: UserLimits,
}

/// A tag has the name of a limit, and a value that the limit cannot have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InvalidTag<'a>(pub(crate) &'a str);

impl Rates {
    /// The name of [`Self::messages`] in the configuration, in tags and in the log.
    pub const MESSAGES: &'static str = "msgs_per_second";
    /// That of [`Self::bytes`].
    pub const BYTES: &'static str = "bytes_per_second";

    pub(crate) fn from_tags(tags: &[String]) -> Result<Self, InvalidTag<'_>> {
        Ok(Self {
            messages: lowest_tag(tags, Self::MESSAGES, |text| NonZeroU64::new(human_input::count(text).ok()?))?,
            bytes: lowest_tag(tags, Self::BYTES, |text| NonZeroU64::new(human_input::size(text).ok()?))?,
        })
    }
}

impl UserLimits {
    /// The user with these limits, or `None` if there are none. `source` says who has named the user, such as the
    /// configuration or an issuer of tokens, because users of different sources may have the same name.
    pub fn of_user(self, source: &str, name: &str) -> Option<Arc<LimitedUser>> {
        (self != Self::default())
            .then(|| Arc::new(LimitedUser { id: format!("{source:?} {name}").into(), limits: self }))
    }

    pub(crate) fn from_tags(tags: &[String]) -> Result<Self, InvalidTag<'_>> {
        let connections_max = lowest_tag(tags, "max_connections", |text| human_input::count(text).ok())?;
        Ok(Self { rates: Rates::from_tags(tags)?, connections_max })
    }
}

/// The lowest value of the tags `name:value`. As in the configuration, -1 means no limit.
fn lowest_tag<'a, T: Ord>(
    tags: &'a [String],
    name: &str,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<Option<T>, InvalidTag<'a>> {
    let mut lowest = None;
    for tag in tags {
        let (key, value) = tag.split_once([':', '=']).unwrap_or((tag, ""));
        if key.trim().eq_ignore_ascii_case(name) && value.trim() != "-1" {
            let value = parse(value.trim()).ok_or(InvalidTag(tag))?;
            lowest = lowest.into_iter().chain([value]).min();
        }
    }
    Ok(lowest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_set_the_lowest_limit_that_they_name() {
        let tags =
            ["team:a", "msgs_per_second:2k", "MSGS_PER_SECOND: 100", "bytes_per_second:1mb", "max_connections:0"];
        let rates = Rates { messages: NonZeroU64::new(100), bytes: NonZeroU64::new(1 << 20) };
        assert_eq!(UserLimits::from_tags(&tags.map(String::from)), Ok(UserLimits { rates, connections_max: Some(0) }));
        let tags = ["max_connections:-1", "max_connections_note:x"].map(String::from);
        assert_eq!(UserLimits::from_tags(&tags), Ok(UserLimits::default()));
    }

    #[test]
    fn a_malformed_limit_is_not_ignored() {
        for tag in ["msgs_per_second:0", "msgs_per_second", "bytes_per_second:fast", "max_connections:-2"] {
            assert_eq!(UserLimits::from_tags(&[tag.to_owned()]), Err(InvalidTag(tag)));
        }
    }
}
