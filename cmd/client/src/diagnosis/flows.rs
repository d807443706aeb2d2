//! Rules about the ways of messages between the streams of an account: filters that nothing passes, and loops.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jetstream_api::{StreamConfig, StreamSource};
use subject::overlap::{filters_overlap, matches_filter};
use subject::transform::destination_filter;
use subject::{MatchResult, SubjectTransform, Sublist};

use super::{Finding, Observation, Problem, Severity};
use crate::quantity::{counted, listed};
use crate::survey::LedStream;

/// A message that comes back to its stream so often will always do so.
const ROUNDS: usize = 3;
/// The streams through which one message is followed.
const STEPS_MAX: usize = 200;

/// Whether a stream can get messages whose stored subjects match a filter. That is assumed of one with upstreams.
pub(super) fn may_store(config: &StreamConfig, filter: &str) -> bool {
    if config.mirror.is_some() || !config.sources.is_empty() || config.subjects.is_empty() {
        return true;
    }
    let Some(transform) = config.subject_transform.as_ref().filter(|it| !it.dest.is_empty()) else {
        return config.subjects.iter().any(|subject| filters_overlap(subject, filter));
    };
    // A function can make any number of tokens, so only what precedes the first one is certain.
    let literal = transform.dest.split('.').take_while(|token| !token.contains(['{', '$', '*', '>']));
    let pattern = literal.chain([">"]).collect::<Vec<_>>().join(".");
    let is_transformed =
        |subject: &str| transform.src.is_empty() || subject::overlap::is_subset(subject, &transform.src);
    filters_overlap(&pattern, filter)
        || filters_overlap(destination_filter(&transform.dest).0, filter)
        || config.subjects.iter().any(|subject| !is_transformed(subject) && filters_overlap(subject, filter))
}

pub(super) fn find(now: &Observation, earlier: Option<&Observation>, found: &mut Vec<Finding>) {
    for streams in now.streams.chunk_by(|a, b| a.place == b.place && a.account == b.account) {
        for stream in streams {
            found.extend(upstreams(&stream.info.config).filter_map(|it| unmatched(now, streams, stream, it)));
        }
        if streams.iter().any(|stream| stream.info.config.republish.is_some()) {
            loops(now, earlier, streams, found);
        }
    }
}

/// Returns the mirror and the sources in the same account and domain.
fn upstreams(config: &StreamConfig) -> impl Iterator<Item = &StreamSource> {
    config.mirror.as_deref().into_iter().chain(&config.sources).filter(|upstream| upstream.external.is_none())
}

fn unmatched(now: &Observation, streams: &[LedStream], stream: &LedStream, upstream: &StreamSource) -> Option<Finding> {
    let origin = &streams[streams.binary_search_by(|it| it.info.config.name.cmp(&upstream.name)).ok()?].info.config;
    let filters = upstream.subject_transforms.iter().map(|it| &it.src).chain([&upstream.filter_subject]);
    let filters: Vec<&String> = filters.filter(|filter| !filter.is_empty() && !may_store(origin, filter)).collect();
    if filters.is_empty() {
        return None;
    }
    let kind = if stream.info.config.mirror.is_some() { "origin" } else { "source" };
    let title = stream.title();
    let name = &origin.name;
    let summary =
        format!("stream {title} has a filter that matches no subject of its {kind} {name}: {}", listed(filters));
    let finding = Finding::new(Severity::Warning, Problem::UNMATCHED_UPSTREAM, summary)
        .of_stream(stream)
        .because([format!("{name} has the subjects {}", listed(&origin.subjects))])
        .because(origin.subject_transform.as_ref().map(|it| format!("it stores them as {}", it.dest)));
    Some(finding.run(now.stream_info(stream)).in_domain(now, now.domain_of(stream)))
}

/// Where the streams of an account pass their messages. Streams are named by their index.
struct Flows<'a> {
    streams: &'a [LedStream],
    listeners: Sublist<Arc<usize>>,
    /// The mirrors and sources of each stream, by its name.
    readers: BTreeMap<&'a str, Vec<(usize, &'a StreamSource)>>,
}

/// A stream, and the subject with which a message reaches it.
type Arrival = (usize, String);

impl<'a> Flows<'a> {
    fn new(streams: &'a [LedStream]) -> Self {
        let mut flows = Self { streams, listeners: Sublist::new(), readers: BTreeMap::new() };
        for (index, config) in streams.iter().map(|stream| &stream.info.config).enumerate() {
            for subject in &config.subjects {
                // No message arrives on an invalid subject.
                let _ = flows.listeners.insert(subject, None, Arc::new(index));
            }
            for upstream in upstreams(config) {
                flows.readers.entry(&upstream.name).or_default().push((index, upstream));
            }
        }
        flows
    }

    fn next(&self, (index, subject): &Arrival) -> Vec<Arrival> {
        let config = &self.streams[*index].info.config;
        let stored = config.subject_transform.as_ref().and_then(|it| transformed(&it.src, &it.dest, subject));
        let stored = stored.as_ref().unwrap_or(subject);
        let mut next = Vec::new();
        let republish = config.republish.as_ref().filter(|it| !it.dest.is_empty());
        if let Some(subject) = republish.and_then(|it| transformed(&it.src, &it.dest, stored)) {
            let mut matches = MatchResult::new();
            self.listeners.match_into(&subject, &mut matches);
            next.extend(matches.plain.iter().map(|index| (**index, subject.clone())));
        }
        for (reader, upstream) in self.readers.get(config.name.as_str()).into_iter().flatten() {
            let subject = if upstream.subject_transforms.is_empty() {
                transformed(&upstream.filter_subject, "", stored)
            } else {
                upstream.subject_transforms.iter().find_map(|it| transformed(&it.src, &it.dest, stored))
            };
            next.extend(subject.map(|subject| (*reader, subject)));
        }
        next
    }

    /// Follows one message, and returns its first round if it keeps coming back.
    fn round(&self, start: Arrival) -> Option<Vec<Arrival>> {
        let first = start.0;
        let mut paths = vec![vec![start]];
        for _ in 0..STEPS_MAX {
            let mut path = paths.pop()?;
            let returns: Vec<usize> = (1..path.len()).filter(|at| path[*at].0 == first).collect();
            if returns.len() == ROUNDS {
                path.truncate(returns[0] + 1);
                return Some(path);
            }
            paths.extend(self.next(path.last()?).into_iter().map(|next| [&path[..], &[next]].concat()));
        }
        None
    }
}

/// Returns what a transform makes of a subject that matches. An empty source is any subject, and an empty destination the same.
fn transformed(source: &str, destination: &str, subject: &str) -> Option<String> {
    let source = if source.is_empty() { ">" } else { source };
    if !matches_filter(subject, source) {
        return None;
    }
    if destination.is_empty() {
        return Some(subject.to_owned());
    }
    Some(SubjectTransform::new(source, destination).ok()?.apply(subject, &mut || 0))
}

/// Returns a subject that matches a filter.
fn example(filter: &str) -> String {
    filter.split('.').map(|token| if matches!(token, "*" | ">") { "x" } else { token }).collect::<Vec<_>>().join(".")
}

/// A server rejects a stream that republishes to itself, but not a loop through several.
fn loops(now: &Observation, earlier: Option<&Observation>, streams: &[LedStream], found: &mut Vec<Finding>) {
    let flows = Flows::new(streams);
    let mut reported = BTreeSet::new();
    for (index, stream) in streams.iter().enumerate() {
        let config = &stream.info.config;
        let Some(republish) = config.republish.as_ref().filter(|_| !reported.contains(&index)) else { continue };
        let mut subjects = config.subjects.iter().chain([&republish.src]).filter(|subject| !subject.is_empty());
        let Some(round) = subjects.find_map(|subject| flows.round((index, example(subject)))) else { continue };
        reported.extend(round.iter().map(|(index, _)| *index));
        let before = earlier.and_then(|earlier| earlier.stream(stream));
        let added = before.map_or(0, |before| stream.info.state.last_seq.saturating_sub(before.info.state.last_seq));
        let name = |(index, _): &Arrival| streams[*index].info.config.name.as_str();
        let others = listed(round[1..round.len() - 1].iter().map(name));
        let summary = format!("stream {} republishes in a loop through {others}", stream.title());
        let way: Vec<String> = round.iter().map(|arrival| format!("{} in {}", arrival.1, name(arrival))).collect();
        let finding =
            Finding::new(if added > 0 { Severity::Critical } else { Severity::Warning }, Problem::LOOP, summary)
                .of_stream(stream)
                .because([format!("a message is stored as {}, and so on", way.join(", then "))])
                .because((added > 0).then(|| format!("it has stored {} during this check", counted(added, "message"))));
        found.push(finding.run(now.stream_info(stream)).in_domain(now, now.domain_of(stream)));
    }
}
