//! Finds the subject mappings of an account, with traced messages that no subscriber receives.
//!
//! A server announces the sources of its mappings to a leafnode, among the subscriptions of the account.

use std::collections::BTreeMap;

use client::HeaderMap;
use cmd_base::error::{CommandError, CommandErrorKind};
use futures_util::StreamExt;
use monitor_api::message_trace::{MessageTraceEvent, TRACE_DESTINATION, TRACE_HOP, TRACE_ONLY, TraceEvent};
use subject::overlap::filters_overlap;

use crate::follow::Follower;
use crate::rules::mapping::{BothMappings, Mapping, Mappings, sample};
use crate::rules::state::SavedStream;
use crate::rules::stream::forwarded_subjects;
use crate::side::Side;
use crate::task::warn;

/// The most samples of one filter, which find a weight of 2 % almost always, and of all filters that are tried together.
const FILTER_SAMPLES_MAX: usize = 256;
const SAMPLES_MAX: usize = 16_384;
/// What the subjects of servers, of responses and of migrations start with.
const RESERVED: [&str; 8] = ["$JS.", "$SYS.", "$LDS.", "$GR.", "_GR_.", "_R_.", "_INBOX.", "$MIGRATE."];

impl Follower<'_> {
    /// The mappings of both sides, if any of them concerns the subjects of these streams.
    pub(crate) async fn mappings(&self, streams: &BTreeMap<String, SavedStream>) -> BothMappings {
        let subjects: Vec<String> = streams.values().flat_map(|saved| forwarded_subjects(&saved.wanted)).collect();
        let mut filters = self.feeds.account_interest();
        filters.retain(|filter| !RESERVED.iter().any(|prefix| filter.starts_with(prefix)));
        let (near, far): (Vec<_>, Vec<_>) =
            filters.into_iter().partition(|filter| subjects.iter().any(|subject| filters_overlap(subject, filter)));
        let find = async |side: &Side| {
            if !side.facts.traces() {
                return None;
            }
            side.mappings(&near, &far).await.inspect_err(warn_of_unknown_mappings).ok()
        };
        let (source, target) = tokio::join!(find(self.source), find(self.target));
        // A side that cannot be examined most likely has the configuration of the other.
        let either = target.clone().or_else(|| source.clone()).unwrap_or_default();
        BothMappings { source: source.unwrap_or_else(|| either.clone()), target: either }
    }
}

pub(crate) fn warn_of_unknown_mappings(error: &CommandError) {
    warn(&format!("cannot find the account's mappings, so publishes may be mapped twice: {}", error.summary()));
}

impl Side {
    /// The `far` filters matter only as ways to subjects that one of the `near` ones would change.
    async fn mappings(&self, near: &[String], far: &[String]) -> Result<Mappings, CommandError> {
        let mut found = self.try_filters(near).await?;
        if found.iter().any(Mapping::is_change) {
            found.extend(self.try_filters(far).await?);
        }
        Ok(Mappings::new(found))
    }

    async fn try_filters(&self, filters: &[String]) -> Result<Vec<Mapping>, CommandError> {
        let connection = self.jetstream.connection();
        let inbox = connection.new_inbox();
        let mut headers = HeaderMap::new();
        headers.insert(TRACE_DESTINATION, inbox.as_str());
        headers.insert(TRACE_ONLY, "true");
        let mut reports = connection.subscribe(&inbox, None).await?;
        let count = (SAMPLES_MAX / filters.len().max(1)).clamp(2, FILTER_SAMPLES_MAX);
        let mut found = Vec::new();
        for filter in filters {
            for number in 0..count {
                connection.publish(&sample(filter, number), None, Some(headers.clone()), bytes::Bytes::new()).await?;
            }
            let mut results = Vec::new();
            while results.len() < count {
                let waiting = tokio::time::timeout(connection.timeout(), reports.next());
                let Ok(Some(report)) = connection.unless_denied(&inbox, waiting).await? else {
                    let text = format!("the server did not trace a message to {filter}");
                    return Err(CommandError::message(CommandErrorKind::Timeout, text));
                };
                results.extend(serde_json::from_slice(&report.payload).ok().and_then(traced_subjects));
            }
            found.push(Mapping::derive(filter, &results));
        }
        Ok(found)
    }
}

/// The subject of a message before and after the mappings, if this is the report of the first server on its way.
fn traced_subjects(report: MessageTraceEvent) -> Option<(String, String)> {
    let is_first = !report.request.header.keys().any(|name| name.eq_ignore_ascii_case(TRACE_HOP));
    let sent = report.ingress().filter(|_| is_first)?.subject.clone();
    // A later mapping is that of an account from which this one imports a service.
    let arrived = if let Some(TraceEvent::SubjectMapping(it)) = report.events.get(1) { &it.to } else { &sent }.clone();
    Some((sent, arrived))
}
