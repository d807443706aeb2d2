//! [`History`]: what the remaining entries of a bucket show of its keys at an earlier time. It holds no values.
//!
//! A key loses its oldest entries first. So if it has entries up to that time, the last of them was its state.
//!
//! A key with only later entries is either new, or has lost the earlier ones. A revert deletes new keys, so it must not confuse
//! the two. Revisions have no gaps until an entry is removed: if none is missing up to that time, the key is new. Otherwise it
//! is new only if its history is not full and begins with a value, the bucket removes nothing by age or size, and the full or
//! purged history of another key accounts for the gaps.

use std::collections::BTreeMap;

use client::KeyValueEntry;
use clock::Timestamp;
use jetstream_api::key_value::Operation;
use jetstream_api::{DiscardPolicy, StreamInfo};

use super::row::{Action, Reason, Row};

pub(super) struct History<'a> {
    /// The bucket before its entries were read.
    info: &'a StreamInfo,
    time: Timestamp,
    keys: BTreeMap<String, KeyHistory>,
    last_revision: u64,
    first_time: Option<Timestamp>,
    is_past_time: bool,
    /// The highest missing revision that may have been stored by `time`.
    last_gap: Option<u64>,
}

struct KeyHistory {
    first: Revision,
    then: Option<Revision>,
    last: Revision,
    count: i64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Revision {
    number: u64,
    operation: Operation,
}

/// The difference between a bucket and its earlier state.
pub(super) struct Changes {
    /// The keys that were written since, by name.
    pub(super) rows: Vec<Row>,
    pub(super) key_count: usize,
    /// Why keys may have vanished with all their entries.
    pub(super) loss: Option<Reason>,
    pub(super) has_gaps: bool,
    /// Whether any entry is old enough.
    pub(super) reaches_back: bool,
}

impl<'a> History<'a> {
    pub(super) fn new(info: &'a StreamInfo, time: Timestamp) -> Self {
        let keys = BTreeMap::new();
        Self { info, time, keys, last_revision: 0, first_time: None, is_past_time: false, last_gap: None }
    }

    pub(super) fn last_revision(&self) -> u64 {
        self.last_revision
    }

    /// Takes the entries in the order of their revisions.
    pub(super) fn add(&mut self, entry: KeyValueEntry) {
        self.skip_to(entry.revision.saturating_sub(1));
        self.last_revision = entry.revision;
        self.first_time.get_or_insert(entry.created);
        self.is_past_time |= entry.created > self.time;
        let revision = Revision { number: entry.revision, operation: entry.operation };
        let new = KeyHistory { first: revision, then: None, last: revision, count: 0 };
        let key = self.keys.entry(entry.key).or_insert(new);
        key.last = revision;
        key.count += 1;
        if !self.is_past_time {
            key.then = Some(revision);
        }
    }

    pub(super) fn into_changes(mut self, now: Timestamp) -> Changes {
        self.skip_to(self.info.state.last_seq);
        let loss = self.loss(now);
        let written = self.keys.iter().filter(|(_, key)| key.then != Some(key.last));
        let rows = written.map(|(name, key)| Row {
            key: name.clone(),
            action: self.action(key, loss),
            revision: key.last.number,
            earlier_revision: key.then.map(|then| then.number),
        });
        Changes {
            rows: rows.collect(),
            key_count: self.keys.len(),
            loss,
            has_gaps: self.last_gap.is_some(),
            reaches_back: self.reaches_back(),
        }
    }

    fn skip_to(&mut self, revision: u64) {
        if !self.is_past_time && revision > self.last_revision {
            self.last_gap = Some(revision);
        }
    }

    fn reaches_back(&self) -> bool {
        self.first_time.is_some_and(|first| first <= self.time)
    }

    fn action(&self, key: &KeyHistory, loss: Option<Reason>) -> Action {
        if key.last.number > self.info.state.last_seq {
            return Action::Leave(Reason::ChangedMeanwhile);
        }
        if key.then.is_none() && (self.last_gap.is_some() || loss.is_some()) {
            // A compaction removes the values before a delete marker.
            let compaction = (key.first.operation == Operation::Delete).then_some(Reason::Removed);
            let truncation = self.truncation(key).filter(|_| self.last_gap.is_some());
            if let Some(reason) = truncation.or(loss).or(compaction) {
                return Action::Leave(reason);
            }
        }
        match (key.then.map(|then| then.operation), key.last.operation) {
            (Some(Operation::Put), _) => Action::Restore,
            (_, Operation::Put) => Action::Delete,
            (_, Operation::Delete | Operation::Purge) => Action::Keep,
        }
    }

    /// Returns how the key's own entries can have displaced earlier ones.
    fn truncation(&self, key: &KeyHistory) -> Option<Reason> {
        if key.first.operation == Operation::Purge {
            return Some(Reason::Purged);
        }
        (1..=key.count).contains(&self.info.config.max_msgs_per_subject).then_some(Reason::HistoryLimit)
    }

    /// Returns how any key can have lost entries without a trace.
    fn loss(&self, now: Timestamp) -> Option<Reason> {
        // A restored bucket has entries from before its creation.
        let created = self.info.created.filter(|&created| self.first_time.is_none_or(|first| created <= first));
        if !self.reaches_back() && self.info.created.is_some_and(|created| created > self.time) {
            return Some(Reason::BucketNewer);
        }
        let gap = self.last_gap?;
        let config = &self.info.config;
        let max_age = config.max_age.positive();
        let has_aged = max_age.is_some_and(|max_age| created.is_none_or(|created| now.since(created) >= max_age));
        if has_aged || config.allow_msg_ttl {
            return Some(Reason::Expired);
        }
        let discards = config.discard == DiscardPolicy::Old && (config.max_bytes > 0 || config.max_msgs > 0);
        let is_explained = self.keys.values().any(|key| key.first.number > gap && self.truncation(key).is_some());
        (discards || !is_explained).then_some(Reason::Removed)
    }
}
