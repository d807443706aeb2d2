//! `/metrics?detail=consumers`: which consumers have series of their own. Each MQTT device has several consumers.

use crate::error::Error;
use crate::jsz::Jsz;
use crate::query::Query;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MetricDetail {
    /// No consumer has any.
    Streams,
    /// Those of MQTT sessions have none.
    Consumers,
    #[default]
    All,
}

impl MetricDetail {
    /// Reads the option `detail`.
    ///
    /// # Errors
    /// [`Error::MetricDetail`] if it has another value.
    pub fn from_query(query: &Query) -> Result<Self, Error> {
        match query.text("detail").as_str() {
            "streams" => Ok(Self::Streams),
            "consumers" => Ok(Self::Consumers),
            "" | "all" => Ok(Self::All),
            _ => Err(Error::MetricDetail),
        }
    }

    /// Removes the consumers that get no series.
    pub fn select(self, jsz: &mut Jsz) {
        for stream in jsz.account_details.iter_mut().flat_map(|account| &mut account.streams) {
            if self == Self::Streams || (self == Self::Consumers && stream.name.starts_with("$MQTT_")) {
                stream.consumer_detail = Vec::new();
                stream.consumer_raft_groups = Vec::new();
            }
        }
    }
}
