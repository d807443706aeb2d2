//! `/metrics?prefix=nats`: the names that the exporter has with its flag `-prefix`, as the official Helm chart runs it.
//!
//! It is an option of the request, so that the configuration stays valid for nats-server, and two scrapers can differ.
//!
//! Source: nats-io/prometheus-nats-exporter, flag `-prefix` and the dashboards for Helm.

use crate::error::Error;
use crate::query::Query;

/// The exporter's own prefixes.
const REPLACED: [&str; 2] = ["gnatsd_", "jetstream_"];

/// Every line of the response repeats the prefix.
const PREFIX_BYTES_MAX: usize = 64;

/// A valid start of a metric's name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MetricPrefix(String);

impl MetricPrefix {
    /// Reads the option `prefix`; `None` if it is missing or empty.
    ///
    /// # Errors
    /// [`Error::MetricPrefix`] if it is too long, or names cannot start with it.
    pub fn from_query(query: &Query) -> Result<Option<Self>, Error> {
        let prefix = query.text("prefix");
        if prefix.is_empty() {
            return Ok(None);
        }
        let is_valid = prefix.len() <= PREFIX_BYTES_MAX
            && prefix.starts_with(|letter: char| letter.is_ascii_alphabetic())
            && prefix.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        if is_valid { Ok(Some(Self(prefix))) } else { Err(Error::MetricPrefix) }
    }

    /// Returns the name with this prefix. Names that the exporter does not have stay as they are.
    pub(super) fn apply(&self, name: String) -> String {
        match REPLACED.iter().find_map(|replaced| name.strip_prefix(replaced)) {
            Some(rest) => format!("{}_{rest}", self.0),
            None => name,
        }
    }
}
