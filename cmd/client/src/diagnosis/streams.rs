//! Rules about the contents of streams: losses, limits, mirrors and sources.

use std::time::Duration;

use jetstream_api::{DiscardPolicy, LostStreamData, StreamSourceInfo};

use super::backlog::without_consumer;
use super::{Finding, Observation, Problem, Severity};
use crate::health::{LIMIT_PERCENT, full_percent};
use crate::quantity::{counted, span};
use crate::survey::LedStream;

/// An upstream sends heartbeats, so one that is silent for longer is not connected.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// A new stream, or a new leader, needs a moment to reach its upstreams.
const CONNECTING_MAX: Duration = Duration::from_secs(2);

/// Leaders whose clocks differ by less are normal.
const FUTURE_MAX: Duration = Duration::from_secs(30);

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for stream in &now.streams {
        let state = &stream.info.state;
        let mut add = |finding: Finding| {
            found.push(finding.of_stream(stream).run(now.stream_info(stream)).in_domain(now, now.domain_of(stream)));
        };
        let lost = state.lost.as_ref().map_or(0, LostStreamData::count);
        if lost > 0 {
            let summary = format!("stream {} lost {} to disk damage", stream.title(), counted(lost, "message"));
            add(Finding::new(Severity::Warning, Problem::LOST_MESSAGES, summary));
        }
        if let Some((first, others)) = state.lost.as_ref().and_then(|lost| lost.faults.split_first()) {
            let summary = format!("stream {} {first}", stream.title());
            add(Finding::new(Severity::Warning, Problem::STORE_FAULT, summary).because(others.to_vec()));
        }
        let latest = state.first_ts.max(state.last_ts).filter(|_| state.messages > 0);
        let ahead = latest.map(|latest| latest.since(stream.now));
        if let Some(ahead) = ahead.filter(|ahead| *ahead > FUTURE_MAX) {
            let summary = format!("stream {} has messages from {} in the future", stream.title(), span(ahead));
            add(Finding::new(Severity::Warning, Problem::FUTURE_MESSAGES, summary));
        }
        if let Some(percent) = rejecting_percent(stream) {
            let summary = format!("stream {} is {percent}% full and rejects messages at its limit", stream.title());
            add(Finding::new(Severity::Warning, Problem::FULL_STREAM, summary).because(without_consumer(stream)));
        }
        let before = earlier.map(|earlier| earlier.stream(stream));
        for (kind, upstream) in upstreams(stream).filter(|_| stream.is_led) {
            let was_broken = |before: &LedStream| {
                upstreams(before).any(|(_, it)| it.name == upstream.name && fault(before, it).is_some())
            };
            if let Some(fault) = fault(stream, upstream).filter(|_| before.is_none_or(|it| it.is_some_and(was_broken)))
            {
                let summary = format!("stream {} receives nothing from its {kind} {}", stream.title(), upstream.name);
                let advice = if upstream.external.is_some() {
                    "Check that the other stream exists and has a leader, and that the exports, imports or leafnodes that lead to it still exist."
                } else {
                    Problem::SILENT_UPSTREAM.advice
                };
                let finding = Finding::new(Severity::Critical, Problem::SILENT_UPSTREAM, summary).because([fault]);
                add(finding.advise(advice));
            }
        }
    }
}

/// Returns how full a stream is that will soon reject messages. Others drop their oldest ones, as they are meant to.
pub(super) fn rejecting_percent(stream: &LedStream) -> Option<u64> {
    let config = &stream.info.config;
    let rejects = config.discard == DiscardPolicy::New && !config.sealed;
    full_percent(config, &stream.info.state).filter(|percent| rejects && *percent >= LIMIT_PERCENT)
}

fn upstreams(stream: &LedStream) -> impl Iterator<Item = (&'static str, &StreamSourceInfo)> {
    let mirror = stream.info.mirror.iter().map(|mirror| ("origin", mirror));
    mirror.chain(stream.info.sources.iter().map(|source| ("source", source)))
}

fn fault(stream: &LedStream, upstream: &StreamSourceInfo) -> Option<String> {
    let is_new = stream.info.created.is_some_and(|created| stream.now.since(created) < CONNECTING_MAX);
    match (&upstream.error, upstream.active.to_duration()) {
        (Some(error), _) => Some(error.description.clone()),
        (None, _) if upstream.active.is_negative() => (!is_new).then(|| "it has not responded yet".to_owned()),
        (None, silence) => (silence > SILENCE_MAX).then(|| format!("its last response was {} ago", span(silence))),
    }
}
