//! What a connection remembers of the subjects it publishes to.
//!
//! A slot for the last subject stands before a bounded table. An entry is good as long as the generation of its subject's
//! first token stands still; nothing is shared, so nothing is locked.
//!
//! All threads would compete for a cache in the sublist, and subscriptions to inboxes would invalidate it all the time.
//! The price is memory for each publisher. A change of a subscription whose first token is a wildcard invalidates all
//! entries.
//!
//! An entry also counts the messages to its subject, and passes that number to the connection's [`FlowCounter`] when it ends.

use clock::Moment;
use hashbrown::HashMap;
use monitor_api::FlowOutcome;
use subject::Shard;

use crate::flows::{Counting, FlowCounter, last_word};
use crate::interest::{Interest, Matches};
use crate::run::Receivers;
use crate::subscription::{Receiver, SubscriptionRef};

/// Subjects remembered at the most.
const ENTRIES_MAX: usize = 512;

/// Marks of subjects seen once; only what comes a second time is worth an entry. Subjects that share a set take turns:
/// with a single place for each, two that alternate would drive each other out for ever.
const MARK_SETS: usize = 128;
const MARKS_OF_SET: usize = 4;

/// What is known of a subject, looked up at `generation`.
#[derive(Debug)]
pub(crate) struct Known {
    pub(crate) shard: Shard,
    pub(crate) generation: u64,
    /// Whether the connection may publish to it.
    pub(crate) allowed: bool,
    /// Whether a mapping of the account may lead messages elsewhere that are published to it.
    pub(crate) is_mapped: bool,
    /// Who wants it.
    pub(crate) receivers: Receivers,
}

/// A subject in the cache.
#[derive(Debug)]
pub(crate) struct Entry {
    pub(crate) known: Known,
    /// Whether it is allowed and not mapped, and the outcome of a message is certain before its delivery.
    pub(crate) may_join_run: bool,
    /// The messages that were not delivered, and those that were, since they were last passed on.
    messages: [u64; 2],
}

impl Entry {
    /// Counts a message. One that joins a run counts as delivered.
    #[inline]
    pub(crate) fn count(&mut self, is_delivered: bool) {
        let messages = &mut self.messages[usize::from(is_delivered)];
        *messages = messages.wrapping_add(1);
    }

    fn pass_counts_on(&mut self, subject: &[u8], counter: &mut FlowCounter) {
        let matches = &self.known.receivers.matches;
        for (is_delivered, messages) in [false, true].into_iter().zip(std::mem::take(&mut self.messages)) {
            if messages > 0 {
                counter.count(subject, outcome_of(is_delivered && !matches.is_empty(), matches), messages);
            }
        }
    }
}

/// Returns the outcome of a message that was offered to `matches`.
#[inline]
pub(crate) fn outcome_of(is_delivered: bool, matches: &Matches) -> FlowOutcome {
    let is_stream = |found: &SubscriptionRef| matches!(&found.receiver, Receiver::Internal(it) if it.is_stream());
    if !is_delivered {
        FlowOutcome::NoSubscriber
    } else if matches.plain.iter().any(is_stream) {
        FlowOutcome::Stored
    } else if matches.plain.is_empty() && matches.queues.is_empty() && !matches.is_local() {
        FlowOutcome::Forwarded
    } else {
        FlowOutcome::Delivered
    }
}

/// The subjects a connection publishes to.
#[derive(Debug)]
pub(crate) struct MatchCache {
    last_subject: Vec<u8>,
    last: usize,
    entries: Vec<Entry>,
    places: HashMap<Box<[u8]>, usize>,
    marks: Box<[[u16; MARKS_OF_SET]; MARK_SETS]>,
    /// A pseudo-random number, whose highest bits choose the mark that a full set loses.
    chance: u32,
    /// `None` where messages have been counted before, as on a route.
    counter: Option<FlowCounter>,
}

impl MatchCache {
    pub(crate) fn new(counter: Option<FlowCounter>) -> Self {
        Self {
            last_subject: Vec::new(),
            last: 0,
            entries: Vec::new(),
            places: HashMap::new(),
            marks: Box::new([[0; MARKS_OF_SET]; MARK_SETS]),
            chance: 0,
            counter,
        }
    }

    /// Forgets everything, after permissions or accounts changed.
    pub(crate) fn clear(&mut self) {
        self.pass_counts_on();
        self.last_subject.clear();
        self.entries.clear();
        self.places.clear();
    }

    /// Whether an entry no longer holds. It keeps alive whatever wanted its subject then, such as closed connections.
    pub(crate) fn is_outdated(&self, interest: &Interest) -> bool {
        self.entries.iter().any(|Entry { known, .. }| interest.generation(known.shard) != known.generation)
    }

    /// What is known of `subject`, if it still holds.
    #[inline]
    pub(crate) fn find(&mut self, subject: &[u8], interest: &Interest) -> Option<&mut Entry> {
        if self.last_subject != subject {
            self.last = *self.places.get(subject)?;
            self.last_subject.clear();
            self.last_subject.extend_from_slice(subject);
        }
        self.entries.get_mut(self.last).filter(|it| interest.generation(it.known.shard) == it.known.generation)
    }

    /// Whether `subject` came before; asking marks it.
    pub(crate) fn comes_again(&mut self, subject: &[u8]) -> bool {
        let (set, mark) = fingerprint(subject);
        let marks = &mut self.marks[set];
        if marks.contains(&mark) {
            return true;
        }
        if marks[MARKS_OF_SET - 1] == 0 {
            marks.rotate_right(1);
            marks[0] = mark;
        } else {
            // If the oldest mark went, five subjects of one set that take turns would each lose theirs just before they return.
            self.chance = self.chance.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            marks[usize::from(self.chance.to_be_bytes()[0]) * MARKS_OF_SET / 256] = mark;
        }
        false
    }

    /// Remembers a subject. A full table is emptied: what is still used comes back with its next message.
    ///
    /// `is_delivered` is the result of the message that was just offered to its receivers.
    pub(crate) fn insert(&mut self, subject: &[u8], known: Known, is_delivered: bool) {
        // A run does not say what became of each message. That is open if the subscribers may refuse it, or another account decides.
        let matches = &known.receivers.matches;
        let has_import = matches.plain.iter().any(|found| matches!(found.receiver, Receiver::Service(_)));
        let is_certain = self.counter.is_none() || matches.is_empty() || (is_delivered && !has_import);
        let entry = Entry { may_join_run: known.allowed && !known.is_mapped && is_certain, known, messages: [0; 2] };
        if let Some(place) = self.places.get(subject).copied() {
            let mut outdated = std::mem::replace(&mut self.entries[place], entry);
            if let Some(counter) = &mut self.counter {
                outdated.pass_counts_on(subject, counter);
            }
            return;
        }
        if self.entries.len() >= ENTRIES_MAX {
            self.clear();
        }
        self.places.insert(subject.into(), self.entries.len());
        self.entries.push(entry);
    }

    /// Counts a message that no entry counts.
    #[inline]
    pub(crate) fn count(&mut self, counting: Counting<'_>, routed: &[u8], outcome: FlowOutcome) {
        let subject = match counting {
            Counting::AsRouted => routed,
            Counting::As(published) => published,
            Counting::Off => return,
        };
        if let Some(counter) = &mut self.counter {
            counter.count(subject, outcome, 1);
        }
    }

    /// Notes a read that had messages.
    #[inline]
    pub(crate) fn record_read(&mut self, now: Moment) {
        if let Some(counter) = &mut self.counter {
            counter.record_read(now);
        }
    }

    /// When [`Self::handle_deadline`] is due.
    #[inline]
    pub(crate) fn deadline(&self) -> Option<Moment> {
        self.counter.as_ref()?.deadline()
    }

    pub(crate) fn handle_deadline(&mut self, now: Moment) {
        if self.deadline().is_some_and(|at| at <= now) {
            self.hand_over_counts();
        }
    }

    fn hand_over_counts(&mut self) {
        self.pass_counts_on();
        if let Some(counter) = &mut self.counter {
            counter.hand_over();
        }
    }

    fn pass_counts_on(&mut self) {
        let Some(counter) = &mut self.counter else { return };
        for (subject, place) in &self.places {
            self.entries[*place].pass_counts_on(subject, counter);
        }
    }
}

/// A cache ends with its connection, its login or its view. None of these may lose counts.
impl Drop for MatchCache {
    fn drop(&mut self) {
        self.hand_over_counts();
    }
}

/// Returns a set of marks, and a mark that is never 0. It takes 8 bytes at a time, because each new subject pays for it.
fn fingerprint(subject: &[u8]) -> (usize, u16) {
    const FACTOR: u64 = 0x9E37_79B9_7F4A_7C15;
    let (chunks, _) = subject.as_chunks::<8>();
    let mut hash = last_word(subject).wrapping_mul(FACTOR);
    for chunk in chunks {
        hash = (hash.rotate_left(32) ^ u64::from_le_bytes(*chunk)).wrapping_mul(FACTOR);
    }
    // Only the highest bits of a product depend on all bits of its factors.
    let [high, middle, low, ..] = (hash ^ hash >> 32).wrapping_mul(FACTOR).to_be_bytes();
    (usize::from(low) % MARK_SETS, u16::from_be_bytes([high, middle]) | 1)
}

#[cfg(test)]
mod tests {
    use super::MatchCache;

    #[test]
    fn subjects_that_take_turns_are_all_remembered() {
        let mut cache = MatchCache::new(None);
        let subjects: Vec<String> =
            (0..200).map(|number| format!("wc.{}.{}.t", 10_000 + number * 7, 24_000 - number)).collect();
        let new = subjects.iter().filter(|subject| !cache.comes_again(subject.as_bytes())).count();
        assert!(new >= 198, "{new} are taken for new ones");
        let seen = subjects.iter().filter(|subject| cache.comes_again(subject.as_bytes())).count();
        assert!(seen >= 180, "{seen} are recognized");
    }

    #[test]
    fn more_subjects_than_a_set_has_marks_get_their_entries_too() {
        let mut cache = MatchCache::new(None);
        // 500 subjects in 128 sets overfill many of them.
        let mut without_entry: Vec<String> = (0..500).map(|number| format!("orders.{number}.new")).collect();
        for _ in 0..30 {
            without_entry.retain(|subject| !cache.comes_again(subject.as_bytes()));
        }
        assert!(without_entry.is_empty(), "{without_entry:?}");
    }
}
