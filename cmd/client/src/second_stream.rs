//! [`SecondStream`]: finds out whether two streams store a subject, such as one here and one behind a leafnode.
//!
//! No API lists the streams of linked servers. So this traces a message, which servers neither store nor deliver.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use jetstream_api::Feature;
use jetstream_api::headers::EXPECTED_STREAM;
use monitor_api::message_trace::{MessageTraceEvent, TRACE_DESTINATION, TRACE_ONLY, TraceEvent};

use crate::error::Error;
use crate::headers::HeaderMap;
use crate::jetstream::JetStream;
use crate::message_trace::TraceCollector;

/// Older servers would deliver the message.
const TRACES: Feature = Feature { name: "message traces", level: 1 };

/// Each subject costs a round trip, so only the first ones are traced.
const SUBJECTS_MAX: usize = 256;

/// How long the reports of all servers may take.
const TRACE_WAIT: Duration = Duration::from_secs(2);

/// Remembers the subjects that were traced.
#[derive(Debug, Default)]
pub struct SecondStream {
    traced: BTreeSet<String>,
    /// Whether the server or the user's permissions allow no complete trace.
    is_blind: bool,
}

impl SecondStream {
    /// Whether a trace shows a second stream for a subject that was not traced before.
    ///
    /// # Errors
    /// As of [`crate::Connection::subscribe`] and [`crate::Connection::publish`].
    pub async fn stores(&mut self, jetstream: &JetStream, subject: &str) -> Result<bool, Error> {
        if self.is_blind || self.traced.len() >= SUBJECTS_MAX || !self.traced.insert(subject.to_owned()) {
            return Ok(false);
        }
        self.is_blind = true;
        if jetstream.require([TRACES]).await.is_err() {
            return Ok(false);
        }
        let connection = jetstream.connection();
        let mut headers = HeaderMap::new();
        let inbox = connection.new_inbox();
        let mut reports = connection.subscribe(&inbox, None).await?;
        headers.insert(TRACE_DESTINATION, inbox.as_str());
        headers.insert(TRACE_ONLY, "true");
        // A server that ignores the trace must not store the message. No name of a stream has a dot.
        headers.insert(EXPECTED_STREAM, "no.stream");
        connection.publish(subject, None, Some(headers), Bytes::new()).await?;
        let until = tokio::time::Instant::now() + TRACE_WAIT;
        let mut trace = TraceCollector::default();
        let mut streams = 0;
        while !trace.is_complete()
            && let Ok(Ok(Some(report))) =
                connection.unless_denied(&inbox, tokio::time::timeout_at(until, reports.next())).await
            && trace.add(&report.payload).is_ok()
        {
            let events = serde_json::from_slice::<MessageTraceEvent>(&report.payload).unwrap_or_default().events;
            streams += events.iter().filter(|event| matches!(event, TraceEvent::JetStream(_))).count();
        }
        self.is_blind = !trace.is_complete();
        Ok(streams > 1)
    }
}
