//! The shapes that the official tool gives to the JSON of streams, consumers and counters.
//!
//! Only functions from our results to its shapes; which one is printed is decided by [`cmd_base::output::Output`].
//! `tests/suites/tools/official/shapes.txt` lists the keys.

use std::collections::BTreeMap;

use cmd_base::account_flag::Row;
use jetstream_api::{ConsumerConfig, ConsumerInfo, StreamInfo};
use serde::Serialize;

/// What Go writes for a time that is not set.
const NO_TIME: &str = "0001-01-01T00:00:00Z";

/// Names alone; without any, there is no list either.
pub(crate) fn names<T>(items: &[T], name: impl Fn(&T) -> &str) -> Option<Vec<&str>> {
    let names: Vec<&str> = items.iter().map(name).collect();
    (!names.is_empty()).then_some(names)
}

/// Streams by name.
pub(crate) fn stream_names(streams: &[Row<StreamInfo>]) -> Option<Vec<&str>> {
    names(streams, |info| &info.config.name)
}

/// Consumers by name.
pub(crate) fn consumer_names(consumers: &[Row<ConsumerInfo>]) -> Option<Vec<&str>> {
    names(consumers, |info| &info.name)
}

/// How many messages each subject has, by subject.
pub(crate) fn subjects<T>(rows: &[T], subject: impl Fn(&T) -> (&str, u64)) -> BTreeMap<&str, u64> {
    rows.iter().map(subject).collect()
}

/// Gaps as pairs of sequences; an empty object where there is none.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum Gaps {
    Some(Vec<[u64; 2]>),
    None {},
}

impl Gaps {
    /// Gaps from their first and last sequences.
    pub(crate) fn of(gaps: Vec<[u64; 2]>) -> Self {
        if gaps.is_empty() { Self::None {} } else { Self::Some(gaps) }
    }
}

/// A consumer whose configuration always says until when it is paused.
#[derive(Debug, Serialize)]
pub(crate) struct Consumer {
    config: PausedConfig,
    #[serde(flatten)]
    info: ConsumerInfo,
}

#[derive(Debug, Serialize)]
struct PausedConfig {
    #[serde(flatten)]
    config: ConsumerConfig,
    #[serde(skip_serializing_if = "Option::is_none")]
    pause_until: Option<&'static str>,
}

impl Consumer {
    /// A consumer as the API shows it.
    pub(crate) fn of(info: &ConsumerInfo) -> Self {
        let mut info = info.clone();
        let config = info.config.take().unwrap_or_default();
        let pause_until = config.pause_until.is_none().then_some(NO_TIME);
        Self { config: PausedConfig { config, pause_until }, info }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn shape(value: impl Serialize) -> serde_json::Value {
        serde_json::to_value(value).expect("JSON")
    }

    #[test]
    fn lists_without_items_are_what_go_makes_of_them() {
        assert_eq!(shape(stream_names(&[])), json!(null));
        assert_eq!(shape(Gaps::of(Vec::new())), json!({}));
        assert_eq!(shape(Gaps::of(vec![[2, 3], [5, 5]])), json!([[2, 3], [5, 5]]));
    }

    #[test]
    fn a_consumer_that_is_not_paused_has_the_zero_time() {
        let info = ConsumerInfo { config: Some(ConsumerConfig::default()), ..ConsumerInfo::default() };
        assert_eq!(shape(Consumer::of(&info))["config"]["pause_until"], NO_TIME);
    }
}
