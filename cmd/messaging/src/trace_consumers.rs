//! The end of a trace: the consumers that would get a message from the streams that store it.

use std::time::Duration;

use client::quantity::{counted, span};
use client::{Connection, ContextJetStream, JetStream};
use jetstream_api::ConsumerInfo;
use monitor_api::message_trace::{MessageTraceEvent, TraceEvent, TraceJetStream};
use serde::Serialize;
use subject::overlap::matches_filter;

/// A worker that has pulled or acknowledged within this time is busy with a batch.
const BUSY_MAX: Duration = Duration::from_secs(30);
/// The consumers of one stream that the text lists.
const SHOWN_MAX: usize = 20;

/// A stream that stores the message.
#[derive(Debug, Serialize)]
pub(crate) struct Storing {
    pub(crate) stream: String,
    pub(crate) server: String,
    /// Those whose filters match.
    consumers: Vec<Receiving>,
    /// Why consumers may be missing.
    #[serde(skip_serializing_if = "String::is_empty")]
    unknown: String,
}

#[derive(Debug, Serialize)]
struct Receiving {
    name: String,
    /// Whether a client reads it.
    reading: bool,
    paused: bool,
    /// The messages that it delivers before this one.
    pending: u64,
    #[serde(skip)]
    state: String,
}

/// Lists the consumers of each stream in a trace.
pub(crate) async fn follow(connection: &Connection, subject: &str, root: &MessageTraceEvent) -> Vec<Storing> {
    let mut found = Vec::new();
    let mut open = vec![(root, false)];
    while let Some((report, was_imported)) = open.pop() {
        let is_import = |step: &TraceEvent| matches!(step, TraceEvent::ServiceImport(_) | TraceEvent::StreamExport(_));
        let is_imported = was_imported || report.events.iter().any(is_import);
        open.extend(report.egresses().filter_map(|egress| egress.link.as_deref()).map(|next| (next, is_imported)));
        let is_near = connection.server_info().domain.unwrap_or_default() == report.server.domain;
        let domain = if is_near { String::new() } else { report.server.domain.clone() };
        let jetstream = JetStream::new(connection.clone(), &ContextJetStream { domain, ..Default::default() });
        for step in &report.events {
            let TraceEvent::JetStream(stored) = step else { continue };
            if !stored.error.is_empty() || stored.no_interest {
                continue;
            }
            let listed = list(&jetstream.with_history(), subject, stored, is_imported).await;
            let (consumers, unknown) = listed.unwrap_or_else(|error| (Vec::new(), error.to_string()));
            found.push(Storing {
                stream: stored.stream.clone(),
                server: report.server.name.clone(),
                consumers,
                unknown,
            });
        }
    }
    found
}

async fn list(
    jetstream: &JetStream,
    subject: &str,
    stored: &TraceJetStream,
    is_imported: bool,
) -> Result<(Vec<Receiving>, String), client::Error> {
    // A trace does not name the account of a stream, and the user's own account may have another one of that name.
    if is_imported && !jetstream.stream_names(subject).await?.contains(&stored.stream) {
        return Ok((Vec::new(), "the stream is in another account".to_owned()));
    }
    let subject = if stored.subject.is_empty() { subject } else { &stored.subject };
    let listed = jetstream.consumers(&stored.stream).await?;
    let is_matching = |info: &&ConsumerInfo| {
        let filters = info.config.as_ref().map(|config| config.filters()).unwrap_or_default();
        filters.is_empty() || filters.iter().any(|filter| matches_filter(subject, filter))
    };
    let missing = listed.missing.len() as u64;
    let unknown =
        if missing == 0 { String::new() } else { format!("{} did not respond", counted(missing, "consumer")) };
    Ok((listed.items.iter().filter(is_matching).map(Receiving::of).collect(), unknown))
}

impl Receiving {
    fn of(info: &ConsumerInfo) -> Self {
        let is_pull = info.config.as_ref().is_none_or(|config| config.is_pull());
        let last_pull = info.history.as_ref().and_then(|history| history.last_pull);
        let last_use = last_pull.max(info.delivered.last_active).max(info.ack_floor.last_active);
        let idle = info.ts.zip(last_use).map(|(now, last)| now.since(last));
        let (reading, state) = match idle {
            _ if !is_pull && info.push_bound => (true, "a client subscribes".to_owned()),
            _ if !is_pull => (false, "no client subscribes".to_owned()),
            _ if info.num_waiting > 0 => (true, "a client is waiting".to_owned()),
            Some(idle) if idle <= BUSY_MAX => (true, format!("a client was reading {} ago", span(idle))),
            Some(idle) => (false, format!("no client has been reading for {}", span(idle))),
            None => (false, "no client is reading".to_owned()),
        };
        Self { name: info.name.clone(), reading, paused: info.paused, pending: info.num_pending, state }
    }
}

impl Storing {
    /// Returns the lines below the stream, the consumers without a client first.
    pub(crate) fn lines(&self) -> Vec<String> {
        let mut consumers: Vec<&Receiving> = self.consumers.iter().collect();
        consumers.sort_by_key(|consumer| consumer.reading && !consumer.paused);
        let line = |it: &&Receiving| {
            let paused = if it.paused { "it is paused; " } else { "" };
            format!("Consumer {:?}: {paused}{}; {} pending", it.name, it.state, counted(it.pending, "message"))
        };
        let mut lines: Vec<String> = consumers.iter().take(SHOWN_MAX).map(line).collect();
        if consumers.len() > SHOWN_MAX {
            lines.push(format!("and {} more", consumers.len() - SHOWN_MAX));
        }
        if !self.unknown.is_empty() {
            lines.push(format!("Consumers not known: {}", self.unknown));
        } else if consumers.is_empty() {
            lines.push("No consumer would get it".to_owned());
        }
        lines
    }
}
