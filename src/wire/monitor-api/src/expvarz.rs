//! `/debug/vars`, `EXPVARZ` and `PROFILEZ`: variables and profiles of the process.

use std::collections::BTreeMap;
use std::time::Duration;

use go_json::{OrderedJson, duration, go_quote, is_empty, to_compact_json};
use serde::{Deserialize, Serialize};

/// The body of `EXPVARZ`. nats-server has no such options, and ignores them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExpvarzOptions {
    /// Adds [`Expvarz::metrics`].
    pub metrics: bool,
    /// Adds [`Expvarz::config`].
    pub config: bool,
    /// Adds [`Expvarz::inventory`].
    pub inventory: bool,
}

impl ExpvarzOptions {
    /// The limit of series in [`Expvarz::metrics`]. The response is one message, which must not fill the buffer of a route.
    pub const ASSET_SERIES_MAX: usize = 20_000;
}

/// The answer to `EXPVARZ`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Expvarz {
    /// Memory figures; which ones depends on the implementation.
    pub memstats: OrderedJson,
    pub cmdline: Vec<String>,
    /// The text of `/metrics`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metrics: Option<String>,
    /// The settings of the configuration file as it was last loaded, one per line, without secrets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inventory: Option<crate::Inventory>,
}

impl Expvarz {
    /// Makes the answer from what the allocator tells, in bytes and counts by name.
    pub fn new(memory: &BTreeMap<&str, u64>, command_line: Vec<String>) -> Self {
        let figures = memory.iter().map(|(name, value)| ((*name).to_owned(), OrderedJson::Number((*value).into())));
        Self { memstats: OrderedJson::Object(figures.collect()), cmdline: command_line, ..Self::default() }
    }

    /// The body of `/debug/vars`: one variable a line.
    ///
    /// # Errors
    /// None in practice; see [`to_compact_json`].
    pub fn to_debug_vars(&self) -> Result<Vec<u8>, serde_json::Error> {
        let mut body = b"{\n\"cmdline\": ".to_vec();
        body.extend(to_compact_json(&self.cmdline)?);
        body.extend(b",\n\"memstats\": ");
        body.extend(to_compact_json(&self.memstats)?);
        body.extend(b"\n}\n");
        Ok(body)
    }
}

/// The body of `PROFILEZ`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProfilezOptions {
    pub name: String,
    /// How detailed it is.
    pub debug: i64,
    /// How long to measure; `cpu` only, at most 15 seconds.
    #[serde(with = "duration", skip_serializing_if = "is_empty")]
    pub duration: Duration,
}

/// The answer to `PROFILEZ`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Profilez {
    /// The profile in base 64; `null` when there is none.
    pub profile: Option<String>,
    pub error: String,
}

impl Profilez {
    /// The answer of a server that has no profile of that name.
    pub fn not_found(options: &ProfilezOptions) -> Self {
        let error = if options.name.is_empty() {
            "Profile name not specified".to_owned()
        } else {
            format!("Profile {} not found", go_quote(&options.name))
        };
        Self { profile: None, error }
    }
}

#[cfg(test)]
mod tests {
    use super::{Expvarz, Profilez, ProfilezOptions};
    use std::collections::BTreeMap;

    #[test]
    fn debug_vars_have_one_variable_a_line() {
        let vars = Expvarz::new(&BTreeMap::from([("Alloc", 5)]), vec!["nats-rs".into(), "<a>".into()]);
        let body = vars.to_debug_vars().expect("a plain value");
        assert_eq!(body, b"{\n\"cmdline\": [\"nats-rs\",\"\\u003ca\\u003e\"],\n\"memstats\": {\"Alloc\":5}\n}\n");
    }

    #[test]
    fn missing_profiles_are_told_in_the_words_of_the_go_server() {
        let named =
            |name: &str| Profilez::not_found(&ProfilezOptions { name: name.into(), ..Default::default() }).error;
        assert_eq!(
            (named("").as_str(), named("nope").as_str()),
            ("Profile name not specified", "Profile \"nope\" not found")
        );
    }
}
