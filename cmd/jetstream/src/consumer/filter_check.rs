//! Filters that no message can match. Servers accept them, since the subjects of a stream can change.

use client::JetStream;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::listed;
use jetstream_api::{ConsumerConfig, ConsumerInfo, StreamConfig};
use subject::overlap::filters_overlap;

/// Warns of such filters in a consumer that was created or changed.
pub(super) async fn warn_of_filters(info: &ConsumerInfo, jetstream: &JetStream, invocation: &Invocation) {
    let Some(config) = info.config.as_ref().filter(|config| !config.filters().is_empty()) else { return };
    // The consumer exists, so a failure only costs the warning.
    if let Ok(stream) = jetstream.stream(&info.stream_name).await
        && let Some(warning) = filter_warning(config, &stream.config)
    {
        invocation.remark(&warning);
    }
}

pub(crate) fn filter_warning(consumer: &ConsumerConfig, stream: &StreamConfig) -> Option<String> {
    // The messages of these have other subjects than those in the configuration.
    if stream.mirror.is_some() || !stream.sources.is_empty() || stream.subject_transform.is_some() {
        return None;
    }
    let is_stored = |filter: &&String| stream.subjects.iter().any(|subject| filters_overlap(filter, subject));
    let filters = listed(consumer.filters().iter().filter(|filter| !is_stored(filter)));
    if filters.is_empty() || stream.subjects.is_empty() {
        return None;
    }
    let subjects = listed(&stream.subjects);
    Some(format!(
        "warning: the filter {filters} matches no subject of the stream {}, which stores {subjects}",
        stream.name
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_filter_outside_of_the_stream_gets_a_warning() {
        let mut stream = StreamConfig { name: "S".into(), subjects: vec!["orders.>".into()], ..Default::default() };
        let consumer = |filters: [&str; 2]| ConsumerConfig {
            filter_subjects: filters.map(str::to_owned).to_vec(),
            ..Default::default()
        };
        assert_eq!(filter_warning(&consumer(["*.new", "orders.paid.>"]), &stream), None);
        let mistyped = consumer(["orders.paid", "order.new"]);
        let warning = "warning: the filter order.new matches no subject of the stream S, which stores orders.>";
        assert_eq!(filter_warning(&mistyped, &stream).as_deref(), Some(warning));
        stream.sources.push(Default::default());
        assert_eq!(filter_warning(&mistyped, &stream), None);
    }
}
