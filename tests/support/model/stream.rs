//! [`Model`]: the messages, message IDs and consumers of one stream.
//!
//! Source: NATS documentation, "Streams" and "Consumers"; ADR-43 for times to live. Observed: the order in which nats-server
//! 2.15 applies the limits and a rollup, and that a rollup takes effect even if no consumer wants its message.

use std::collections::{BTreeMap, BTreeSet};

use crate::message::{Message, matches};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Retention {
    #[default]
    Limits,
    Interest,
    WorkQueue,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Discard {
    #[default]
    Old,
    /// The totals refuse new messages, and a full subject drops its oldest.
    New,
    /// A full subject refuses them too.
    NewPerSubject,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Config {
    pub retention: Retention,
    pub discard: Discard,
    pub msgs_max: Option<u64>,
    pub bytes_max: Option<u64>,
    pub msgs_per_subject_max: Option<u64>,
    pub age_max: Option<i64>,
    pub duplicate_window: i64,
    pub is_in_memory: bool,
}

/// The response to a publisher.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Stored(u64),
    Duplicate(u64),
    MaxMsgs,
    MaxBytes,
    MaxMsgsPerSubject,
}

/// Removes the messages of a filter below a sequence, except the newest `keep`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Purge {
    pub filter: String,
    pub below: Option<u64>,
    pub keep: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Consumer {
    pub filter: String,
    /// Whether an acknowledgement covers all earlier messages.
    pub acks_all: bool,
    /// It has delivered or skipped everything up to this sequence.
    pub position: u64,
    /// The messages of the stream that it has delivered, and that are not acknowledged.
    pub pending: BTreeSet<u64>,
}

#[derive(Clone, Debug, Default)]
pub struct Model {
    config: Config,
    messages: BTreeMap<u64, Message>,
    /// The same by subject, and the sum of their sizes.
    subjects: BTreeMap<String, BTreeSet<u64>>,
    bytes: u64,
    last_seq: u64,
    /// The sequence and the time of the last message with each ID, whether it still exists or not.
    ids: BTreeMap<String, (u64, i64)>,
    consumers: BTreeMap<String, Consumer>,
}

impl Purge {
    pub fn below(seq: u64) -> Self {
        Self { filter: ">".to_owned(), below: Some(seq), keep: 0 }
    }

    pub fn of(filter: &str) -> Self {
        Self { filter: filter.to_owned(), below: None, keep: 0 }
    }
}

impl Consumer {
    fn needs(&self, seq: u64, subject: &str) -> bool {
        self.pending.contains(&seq) || (seq > self.position && matches(&self.filter, subject))
    }
}

/// What it holds.
impl Model {
    pub fn new(config: Config) -> Self {
        Self { config, ..Self::default() }
    }

    pub fn config(&self) -> Config {
        self.config
    }

    pub fn messages(&self) -> &BTreeMap<u64, Message> {
        &self.messages
    }

    pub fn subjects(&self) -> &BTreeMap<String, BTreeSet<u64>> {
        &self.subjects
    }

    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn last_seq(&self) -> u64 {
        self.last_seq
    }

    pub fn consumers(&self) -> &BTreeMap<String, Consumer> {
        &self.consumers
    }

    pub fn matching(&self, filter: &str) -> Vec<u64> {
        self.messages.iter().filter(|(_, it)| matches(filter, &it.subject)).map(|(seq, _)| *seq).collect()
    }

    /// Returns the messages that a consumer has still to deliver, in order.
    pub fn undelivered(&self, name: &str) -> impl Iterator<Item = u64> {
        let Consumer { filter, position, .. } = &self.consumers[name];
        self.messages.range(position + 1..).filter(|(_, it)| matches(filter, &it.subject)).map(|(seq, _)| *seq)
    }

    /// Checks the sequences that a stream has.
    ///
    /// # Errors
    /// Names the first of those that are missing, and of those that must not exist.
    pub fn check(&self, found: &BTreeSet<u64>) -> Result<(), String> {
        let missing = self.messages.keys().filter(|seq| !found.contains(seq));
        describe(missing.copied(), found.iter().copied().filter(|seq| !self.messages.contains_key(seq)))
    }
}

/// Messages.
impl Model {
    pub fn publish(&mut self, message: Message) -> Outcome {
        let id = message.header("Nats-Msg-Id").map(str::to_owned);
        if let Some((seq, time)) = id.as_ref().and_then(|id| self.ids.get(id))
            && message.time < time + self.config.duplicate_window
        {
            return Outcome::Duplicate(*seq);
        }
        let seq = self.last_seq + 1;
        let is_wanted = self.config.retention != Retention::Interest || self.is_needed(seq, &message.subject);
        if is_wanted && let Some(refusal) = self.refusal(&message) {
            return refusal;
        }
        self.last_seq = seq;
        self.ids.extend(id.map(|id| (id, (seq, message.time))));
        if is_wanted {
            self.store(seq, message);
        } else {
            self.delete_all(self.replaced_by(&message));
        }
        Outcome::Stored(seq)
    }

    fn refusal(&self, message: &Message) -> Option<Outcome> {
        let Config { discard, msgs_max, bytes_max, msgs_per_subject_max, is_in_memory, .. } = self.config;
        if discard == Discard::Old {
            return None;
        }
        let full = self.subjects.get(&message.subject).filter(|it| reaches(it.len(), msgs_per_subject_max));
        if full.is_some() && discard == Discard::NewPerSubject && message.header("Nats-Rollup").is_none() {
            return Some(Outcome::MaxMsgsPerSubject);
        }
        // On a full subject, the message takes the place of the oldest.
        let replaced = full.and_then(BTreeSet::first).map(|seq| self.messages[seq].size(is_in_memory));
        if replaced.is_none() && reaches(self.messages.len(), msgs_max) {
            return Some(Outcome::MaxMsgs);
        }
        let size = message.size(is_in_memory);
        let is_over = bytes_max.is_some_and(|max| self.bytes + size > max);
        (is_over && replaced.unwrap_or(0) < size).then_some(Outcome::MaxBytes)
    }

    /// Stores a message that a stream has accepted under a sequence, and removes what it displaces.
    pub fn store(&mut self, seq: u64, message: Message) {
        let replaced = self.replaced_by(&message);
        self.store_within_limits(seq, message);
        self.delete_all(replaced);
    }

    fn replaced_by(&self, message: &Message) -> BTreeSet<u64> {
        match message.header("Nats-Rollup") {
            Some("all") => self.messages.keys().copied().collect(),
            Some(_) => self.subjects.get(&message.subject).cloned().unwrap_or_default(),
            None => BTreeSet::new(),
        }
    }

    pub(crate) fn store_within_limits(&mut self, seq: u64, message: Message) {
        let subject = message.subject.clone();
        self.last_seq = self.last_seq.max(seq);
        self.bytes += message.size(self.config.is_in_memory);
        self.subjects.entry(subject.clone()).or_default().insert(seq);
        assert!(self.messages.insert(seq, message).is_none(), "the sequence {seq} is used twice");
        self.limit_subject(&subject);
        self.limit_totals();
    }

    fn limit_subject(&mut self, subject: &str) {
        let max = self.config.msgs_per_subject_max.filter(|_| self.config.discard != Discard::NewPerSubject);
        if let Some((max, seqs)) = max.zip(self.subjects.get(subject)) {
            let surplus = seqs.len().saturating_sub(max as usize);
            self.delete_all(Vec::from_iter(seqs.iter().copied().take(surplus)));
        }
    }

    fn limit_totals(&mut self) {
        let Config { discard, msgs_max, bytes_max, .. } = self.config;
        while discard == Discard::Old
            && (msgs_max.is_some_and(|max| self.messages.len() as u64 > max)
                || bytes_max.is_some_and(|max| self.bytes > max))
        {
            self.delete(*self.messages.keys().next().expect("an empty stream is within its limits"));
        }
    }

    /// Takes other limits, which apply at once.
    pub fn configure(&mut self, config: Config) {
        self.config = config;
        self.limit_totals();
        for subject in Vec::from_iter(self.subjects.keys().cloned()) {
            self.limit_subject(&subject);
        }
    }

    /// Returns whether the message existed.
    pub fn delete(&mut self, seq: u64) -> bool {
        let Some(message) = self.messages.remove(&seq) else { return false };
        self.bytes -= message.size(self.config.is_in_memory);
        let on_subject = self.subjects.get_mut(&message.subject).expect("each message is listed");
        on_subject.remove(&seq);
        if on_subject.is_empty() {
            self.subjects.remove(&message.subject);
        }
        for consumer in self.consumers.values_mut() {
            consumer.pending.remove(&seq);
        }
        true
    }

    /// Returns how many of them existed.
    pub fn delete_all(&mut self, seqs: impl IntoIterator<Item = u64>) -> u64 {
        seqs.into_iter().filter(|seq| self.delete(*seq)).count() as u64
    }

    /// Returns the messages that a purge removes.
    pub fn purged_by(&self, purge: &Purge) -> Vec<u64> {
        let mut seqs = self.matching(&purge.filter);
        seqs.retain(|seq| purge.below.is_none_or(|below| *seq < below));
        seqs.truncate(seqs.len().saturating_sub(purge.keep as usize));
        seqs
    }

    /// Returns how many messages it has removed.
    pub fn purge(&mut self, purge: &Purge) -> u64 {
        self.delete_all(self.purged_by(purge))
    }

    /// Returns the messages that have expired at a time.
    pub fn expired_at(&self, now: i64) -> Vec<u64> {
        let is_due = |message: &Message| message.expiry(self.config.age_max).is_some_and(|at| at <= now);
        self.messages.iter().filter(|(_, message)| is_due(message)).map(|(seq, _)| *seq).collect()
    }

    /// Returns how many messages it has removed.
    pub fn expire(&mut self, now: i64) -> u64 {
        self.delete_all(self.expired_at(now))
    }

    /// Moves the end of the stream. The messages after it go.
    pub fn set_last_seq(&mut self, seq: u64) {
        self.delete_all(Vec::from_iter(self.messages.range(seq + 1..).map(|(seq, _)| *seq)));
        self.last_seq = seq;
    }
}

/// Consumers.
impl Model {
    pub fn put_consumer(&mut self, name: &str, consumer: Consumer) {
        self.consumers.insert(name.to_owned(), consumer);
    }

    pub fn delete_consumer(&mut self, name: &str) {
        self.consumers.remove(name);
        if self.config.retention == Retention::Interest {
            self.release(Vec::from_iter(self.messages.keys().copied()));
        }
    }

    /// Returns the next message of a consumer, which then waits for its acknowledgement.
    pub fn deliver(&mut self, name: &str) -> Option<u64> {
        let seq = self.undelivered(name).next()?;
        let consumer = self.consumers.get_mut(name)?;
        consumer.position = seq;
        consumer.pending.insert(seq);
        Some(seq)
    }

    pub fn acknowledge(&mut self, name: &str, seq: u64) {
        let consumer = self.consumers.get_mut(name).expect("the consumer exists");
        let first = if consumer.acks_all { 0 } else { seq };
        let covered = Vec::from_iter(consumer.pending.extract_if(first..=seq, |_| true));
        if self.config.retention != Retention::Limits {
            self.release(covered);
        }
    }

    /// Removes those of some messages that no consumer needs.
    fn release(&mut self, mut seqs: Vec<u64>) {
        seqs.retain(|seq| !self.is_needed(*seq, &self.messages[seq].subject));
        self.delete_all(seqs);
    }

    fn is_needed(&self, seq: u64, subject: &str) -> bool {
        self.consumers.values().any(|consumer| consumer.needs(seq, subject))
    }
}

fn reaches(count: usize, max: Option<u64>) -> bool {
    max.is_some_and(|max| count as u64 >= max)
}

pub(crate) fn describe(missing: impl Iterator<Item = u64>, surplus: impl Iterator<Item = u64>) -> Result<(), String> {
    match (Vec::from_iter(missing.take(10)), Vec::from_iter(surplus.take(10))) {
        (missing, surplus) if missing.is_empty() && surplus.is_empty() => Ok(()),
        (missing, surplus) if surplus.is_empty() => Err(format!("a message is lost: {missing:?}")),
        (missing, surplus) if missing.is_empty() => Err(format!("a removed message stays or is back: {surplus:?}")),
        (missing, surplus) => Err(format!("a message is lost: {missing:?}; another stays or is back: {surplus:?}")),
    }
}
