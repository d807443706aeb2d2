//! How far each source was taken: as the store has recorded, and as the headers of messages say that the record does not cover.
//!
//! The record has an entry for each source from the moment it is added, with the sequence 0 until it sends a message, and keeps it when
//! the source is removed. Its entry [`SOURCES_SINCE`] and its stamp say which messages it covers. None of those is ever read for a
//! position.
//!
//! A backup that nats-server has made or restored has no record. If the stream has no message of a source left either, the
//! source starts at the time at which the stream last stored a message, and skips what its origin had before. An
//! `opt_start_seq`, or a later `opt_start_time`, takes precedence.

use std::collections::BTreeMap;
use std::ops::Range;

use clock::Timestamp;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::headers::{self, SourceHeader};
use jetstream_api::{StreamConfig, StreamSource};
use store::{Filter, SOURCES_SINCE, StreamState, StreamStore, header_value, supersedes};
use store_format::sources::SourceEntry;

use super::origin;
use super::record::Record;
use super::request::{Role, Start, start_at};
use super::upstream::{Progress, Upstream};
use crate::header_block::text;

/// The positions of removed sources are forgotten when they take more bytes. Their messages may still show them.
const REMOVED_BYTES_MAX: usize = 1 << 20;

/// An added source is looked for among so many of the newest messages, with about so many bytes. Another server may have removed
/// it, or a restore may have lost its record. Older messages are not read: most added sources have none.
const RECENT_MSGS_MAX: u64 = 1024;
const RECENT_BYTES_MAX: u64 = 1 << 20;

/// Fewer messages are all read. A search by subject could pass their beginning, and read old blocks.
const FILTERED_MSGS_MIN: u64 = 4096;

/// What is known of the position of a source.
///
/// | From | Event | To |
/// |---|---|---|
/// | `Unread` | the record or a message has its position, or it is not `Opened`, or the guess is its configured start | `Recorded` |
/// | `Unread` | otherwise | `Guessed` |
/// | `Guessed` | its consumer begins | `Recorded` |
/// | `Recorded` | a full disk revokes messages | `Unread` |
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    /// It has yet to be looked up, and the source requests nothing.
    Unread(Unread),
    /// Another server may have taken messages that are gone by now, so it starts at this time.
    Guessed(Timestamp),
    /// The store has it.
    Recorded,
}

/// Why the position of a source has to be looked up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unread {
    /// The stream was opened with it.
    Opened,
    /// An update has added it.
    Added,
    /// The store has taken messages back.
    Revoked,
}

/// What the header of a stored message says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Origin<'a> {
    /// The other stream, or what tells it from others of the name.
    stream: &'a str,
    /// Filters and destinations; absent in headers of servers before 2.10, which go for every source of the name.
    rules: Option<(&'a str, &'a str)>,
    seq: u64,
    identity: &'a str,
}

impl<'a> Origin<'a> {
    fn parse(value: &'a str) -> Option<Self> {
        if let Some(AckSubject { stream, stream_seq, .. }) = AckSubject::parse(value) {
            return Some(Self { stream, rules: None, seq: stream_seq, identity: "" });
        }
        let SourceHeader { index_name, seq, filter, destination, identity, .. } = SourceHeader::parse(value)?;
        let rules = (value.split(' ').count() > 3).then_some((filter, destination));
        Some(Self { stream: index_name, rules, seq, identity: identity.unwrap_or_default() })
    }

    fn is_of(&self, index_name: &str) -> bool {
        let mut parts = index_name.split(' ');
        let is_stream = parts.next() == Some(self.stream);
        is_stream
            && self
                .rules
                .is_none_or(|(filter, destination)| parts.next() == Some(filter) && parts.next() == Some(destination))
    }
}

/// Sources by their names in the record, with their configurations unless they are removed.
type Wanted<'a> = BTreeMap<String, Option<&'a StreamSource>>;

fn wanted_entry(upstream: &Upstream) -> (String, Option<&StreamSource>) {
    (upstream.index_name.clone(), Some(&upstream.config))
}

/// The positions of sources in a store. Without them, a restart would take messages of a source twice, or leave some out.
pub(super) struct Positions<'a> {
    config: &'a StreamConfig,
    store: &'a mut dyn StreamStore,
}

impl<'a> Positions<'a> {
    pub(super) fn new(config: &'a StreamConfig, store: &'a mut dyn StreamStore) -> Self {
        Self { config, store }
    }

    /// Looks up the positions of the sources that are [`Standing::Unread`], and gives the store its complete record. For a mirror, that
    /// is the identity of its origin. `identity` is the first one of the stream itself.
    ///
    /// # Errors
    /// The store can't be read; nothing has changed.
    pub(super) fn recover(&mut self, sourcing: &mut [Upstream], identity: &str) -> Result<(), store::Error> {
        let Record { stamp, emptied, mut predecessor, entries } = Record::read(self.store);
        let had_entries = !entries.is_empty() || emptied.is_some() || predecessor.is_some();
        if self.config.mirror.is_none() {
            // After a kill, the stream may have messages of its own from the stamp on.
            let mirrored_seq = self.store.state().last_seq.min(stamp.saturating_sub(1));
            predecessor = origin::as_predecessor(&entries, mirrored_seq).or(predecessor);
        }
        let mut since = entries.iter().find(|entry| entry.name == SOURCES_SINCE).map(|entry| entry.seq);
        let (of_sources, own): (Vec<_>, Vec<_>) = entries.into_iter().partition(|entry| entry.name.contains(&b' '));
        let mut times: BTreeMap<_, _> = own.into_iter().map(|entry| (entry.name.clone(), entry)).collect();
        let mut known: BTreeMap<String, SourceEntry> =
            of_sources.into_iter().map(|entry| (text(&entry.name).to_owned(), entry)).collect();
        let mirror = sourcing.iter().find(|upstream| upstream.role == Role::Mirror);
        if mirror.is_some() || (sourcing.is_empty() && known.is_empty()) {
            let entries = Vec::from_iter(mirror.and_then(|mirror| mirror.origin.entry()));
            if had_entries || !entries.is_empty() {
                Record { stamp, emptied, predecessor, entries }.write(self.store);
            }
            return Ok(());
        }

        let state = self.store.state();
        let end = state.last_seq + 1;
        let (added, others): (Vec<&Upstream>, Vec<&Upstream>) = sourcing
            .iter()
            .partition(|it| it.standing == Standing::Unread(Unread::Added) && !known.contains_key(&it.index_name));
        let mut wanted: Wanted<'_> = known.keys().map(|name| (name.clone(), None)).collect();
        wanted.extend(others.iter().copied().map(wanted_entry));
        for (name, newer) in self.search(wanted, stamp..end)? {
            if known.get(&name).is_none_or(|recorded| supersedes(&newer, recorded)) {
                known.insert(name, newer);
            }
        }
        let unknown = others.into_iter().filter(|it| it.is_unread() && !known.contains_key(&it.index_name));
        let wanted = unknown.map(wanted_entry).collect();
        known.append(&mut self.search(wanted, 1..stamp.min(since.unwrap_or(u64::MAX)))?);
        let recent = (RECENT_BYTES_MAX / (state.bytes / state.msgs.max(1)).max(1)).clamp(1, RECENT_MSGS_MAX);
        let recent_seq = end.saturating_sub(recent);
        known.append(&mut self.search(added.iter().copied().map(wanted_entry).collect(), recent_seq..end)?);
        // Neither the record nor the search covers the messages before this sequence.
        let covered_seq = recent_seq.min(since.unwrap_or(u64::MAX));
        for upstream in added.into_iter().filter(|it| !known.contains_key(&it.index_name)) {
            let StreamSource { name, opt_start_seq, opt_start_time, .. } = &upstream.config;
            if state.msgs > 0 && state.first_seq < covered_seq && *opt_start_seq == 0 && opt_start_time.is_none() {
                tracing::warn!(
                    "JetStream stream '{}' starts the added source {name:?} at its first message. If it had this source before \
                     sequence {covered_seq}, it stores those messages again",
                    self.config.name
                );
            }
        }

        let mut entries = Vec::new();
        for upstream in sourcing {
            let mut entry = known.remove(&upstream.index_name);
            if let Standing::Unread(unread) = upstream.standing {
                // Earlier releases also give the sequence 0 to a source of which they know nothing.
                entry.take_if(|entry| entry.seq == 0 && since.is_none());
                let time = guess(&upstream.config, &state).filter(|_| entry.is_none() && unread == Unread::Opened);
                upstream.standing = time.map_or(Standing::Recorded, Standing::Guessed);
                if time.is_none() {
                    let name = upstream.index_name.clone().into_bytes();
                    upstream.progress =
                        Progress::at(entry.get_or_insert(SourceEntry { name, seq: 0, identity: Vec::new() }));
                }
            }
            if let Some(time) = times.remove(&upstream.time_name).filter(|it| it.seq == upstream.progress.stream_seq) {
                upstream.progress.newest_ns = time.identity.as_slice().try_into().ok().map(i64::from_le_bytes);
                entries.push(time);
            }
            entries.extend(entry);
        }
        let bytes = |entry: &SourceEntry| size_of::<SourceEntry>() + entry.name.len() + entry.identity.len();
        if known.values().map(bytes).sum::<usize>() > REMOVED_BYTES_MAX {
            tracing::warn!(
                "JetStream stream '{}' forgets the positions of {} removed sources",
                self.config.name,
                known.len()
            );
            known.clear();
            since = None;
        }
        entries.extend(known.into_values());
        let seq = since.unwrap_or(stamp.max(state.last_seq + 1));
        entries.push(SourceEntry { name: SOURCES_SINCE.to_vec(), seq, identity: identity.as_bytes().to_vec() });
        Record { stamp, emptied, predecessor, entries }.write(self.store);
        Ok(())
    }

    /// Returns the position in the newest message of each wanted source, among the messages with these sequences.
    fn search(
        &mut self,
        mut wanted: Wanted<'_>,
        mut seqs: Range<u64>,
    ) -> Result<BTreeMap<String, SourceEntry>, store::Error> {
        let mut found = BTreeMap::new();
        let mut filters = self.filters_of(&wanted);
        while seqs.end > seqs.start.max(1) && !wanted.is_empty() {
            let is_long = seqs.end - seqs.start >= FILTERED_MSGS_MIN;
            let message = self.store.load_previous(if is_long { &filters } else { &[] }, seqs.end - 1)?;
            let Some(message) = message.filter(|message| message.seq >= seqs.start) else { break };
            seqs.end = message.seq;
            let Some(value) = header_value(&message.headers, headers::STREAM_SOURCE) else { continue };
            let Some(origin) = Origin::parse(text(value)) else { continue };
            let names: Vec<String> = wanted.keys().filter(|name| origin.is_of(name)).cloned().collect();
            for name in &names {
                let identity = origin.identity.as_bytes().to_vec();
                found.insert(name.clone(), SourceEntry { name: name.as_bytes().to_vec(), seq: origin.seq, identity });
                wanted.remove(name);
            }
            if !names.is_empty() {
                filters = self.filters_of(&wanted);
            }
        }
        Ok(found)
    }

    /// Records where the consumer of a source has begun, if that was a guess. Another guess would be later, and skip more.
    pub(super) fn keep_guess(&mut self, upstream: &mut Upstream) {
        if matches!(upstream.standing, Standing::Guessed(_)) {
            upstream.standing = Standing::Recorded;
            self.keep(upstream);
        }
    }

    /// Tells the store how far a source was taken.
    pub(super) fn keep(&mut self, upstream: &Upstream) {
        let Progress { stream_seq, identity, .. } = &upstream.progress;
        if upstream.role == Role::Source {
            self.store.set_source(upstream.index_name.as_bytes(), *stream_seq, identity.as_bytes());
            if let Some(newest) = upstream.progress.newest_ns {
                self.store.set_source(&upstream.time_name, *stream_seq, &newest.to_le_bytes());
            }
        }
    }

    /// Tells the store the identity of the origin; whether it had another one.
    pub(super) fn keep_origin(&mut self, upstream: &Upstream) -> bool {
        let kept = Record::read(self.store);
        let entries = Vec::from_iter(upstream.origin.entry());
        let is_new = kept.entries != entries;
        if is_new {
            Record { entries, ..kept }.write(self.store);
        }
        is_new
    }

    /// The subjects under which messages of these sources are stored; none stands for all.
    fn filters_of(&self, wanted: &Wanted<'_>) -> Vec<Filter> {
        if self.config.subject_transform.is_some() {
            return Vec::new();
        }
        let mut filters = Vec::new();
        for config in wanted.values() {
            let Some(config) = config else { return Vec::new() };
            if config.subject_transforms.is_empty() {
                filters.push(config.filter_subject.as_str());
            }
            for rule in &config.subject_transforms {
                // A destination made of parts of the source may be anything.
                let is_made_up = rule.dest.contains(['{', '$']);
                let kept = if rule.dest.is_empty() { rule.src.as_str() } else { rule.dest.as_str() };
                filters.push(if is_made_up { "" } else { kept });
            }
        }
        if filters.iter().any(|filter| filter.is_empty()) {
            return Vec::new();
        }
        filters.into_iter().map(|filter| Filter::new(filter.as_bytes())).collect()
    }
}

/// Where nats-server starts a source without a position, if not where its configuration says: at the time of the last message.
fn guess(source: &StreamSource, state: &StreamState) -> Option<Timestamp> {
    let is_later = match start_at(source.opt_start_seq, source.opt_start_time) {
        Start::Beginning => state.first_seq > 1,
        Start::Time(time) => time < state.last_time,
        Start::Seq(_) => false,
    };
    // A stream that begins at a later sequence has no last message.
    (is_later && state.last_seq > 0 && state.last_time != Timestamp::EPOCH).then_some(state.last_time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_of_all_versions_are_understood() {
        let old = Origin::parse("$JS.ACK.O.C.1.17.3.1700000000000000000.0").expect("an acknowledgement");
        assert_eq!(old, Origin { stream: "O", rules: None, seq: 17, identity: "" });
        assert_eq!(Origin::parse("O 5").map(|origin| (origin.seq, origin.rules)), Some((5, None)));
        let full = Origin::parse("O:12345678 5 a.* > a.b Ident123").expect("a header");
        assert_eq!(full, Origin { stream: "O:12345678", rules: Some(("a.*", ">")), seq: 5, identity: "Ident123" });
        assert_eq!(Origin::parse("O x > >"), None);
    }
}
