//! What a server has refused, dropped, cut off or repeated: the member `symptoms` of `VARZ`.
//!
//! Each reason brings its description, its advice and its thresholds, so `doctor` also judges reasons that it does not know.

mod catalogue;
mod events;
mod history;
mod of_errors;
#[cfg(test)]
mod tests;

use std::time::Duration;

use clock::Timestamp;
use go_json::time::time_or_epoch;
use go_json::{duration, is_empty};
use serde::{Deserialize, Serialize};

pub use catalogue::Symptom;
pub use events::{Change, EventRow, EventsOptions, EventsReport, SizeKind, SizeSamples};
pub use history::SymptomHistory;
pub use of_errors::{shown_subject, without_quoted};

use crate::error::Error;
use crate::query::Query;

/// The body of `VARZ`. nats-server has no such options, and ignores them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VarzOptions {
    /// Adds [`crate::Varz::symptoms`] and [`crate::Varz::sizes`].
    pub symptoms: bool,
}

impl VarzOptions {
    /// Reads the options of an HTTP request.
    ///
    /// # Errors
    /// An option cannot be read.
    pub fn from_query(query: &Query) -> Result<Self, Error> {
        Ok(Self { symptoms: query.boolean("symptoms")? })
    }
}

/// One reason with its counts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SymptomReport {
    /// Its label in `/metrics`.
    pub reason: String,
    /// What happens, and why.
    pub summary: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub advice: String,
    pub next: NextReport,
    /// Without this and `warning`, it is part of normal operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notice: Option<Threshold>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<Threshold>,
    /// The sum of all accounts.
    pub total: u64,
    pub accounts: Vec<SymptomCount>,
}

/// How often a reason has occurred in one account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SymptomCount {
    /// Empty if it is unknown or there is none; [`SymptomCount::OTHER_ACCOUNTS`] above the limit of accounts.
    pub account: String,
    /// Since the server started.
    pub total: u64,
    #[serde(flatten)]
    pub recent: RecentCount,
    #[serde(with = "time_or_epoch")]
    pub last: Timestamp,
    /// The latest occurrence. Only the system account receives it.
    #[serde(skip_serializing_if = "is_empty")]
    pub example: String,
}

impl SymptomCount {
    pub const OTHER_ACCOUNTS: &'static str = "*";
}

/// The occurrences within [`SymptomHistory::SPAN`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecentCount {
    #[serde(rename = "recent")]
    pub count: u64,
    /// The number of seconds that had any. It tells a lasting state from one burst.
    #[serde(rename = "recent_seconds")]
    pub seconds: u64,
    /// The most in one second.
    #[serde(rename = "recent_peak")]
    pub peak: u64,
}

/// What a [`RecentCount`] must reach to be a finding.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Threshold {
    pub count: u64,
    pub seconds: u64,
    pub peak: u64,
    /// The finding ends this long after the last occurrence.
    #[serde(with = "duration")]
    pub age_max: Duration,
    /// A restart causes it too, so it is no finding if it has ended with one.
    pub follows_restarts: bool,
}

impl Threshold {
    /// `age` is the time since the last occurrence.
    pub fn is_reached(&self, recent: RecentCount, age: Duration) -> bool {
        recent.count >= self.count.max(1)
            && recent.seconds >= self.seconds
            && recent.peak >= self.peak
            && age <= self.age_max
    }
}

/// The report that shows more. It is a name and not a command line, because operators paste what `doctor` suggests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NextReport {
    Connections,
    ClosedConnections,
    Account,
    Servers,
    Routes,
    Gateways,
    Leafnodes,
    #[serde(rename = "jetstream")]
    JetStream,
    Storage,
    Latency,
    Streams,
    Consumers,
    /// The server's log; also a name that this version does not know.
    #[default]
    #[serde(other)]
    Log,
}
