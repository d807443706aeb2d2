//! [`Ledger`]: which changes are assigned, which are durable, and what is in between.
//!
//! A message is *in flight* from [`Ledger::assign_message`] until it becomes *durable* ([`Ledger::advance`]) or is *revoked*
//! ([`Ledger::revoke_from`]). The store is *idle* or *syncing*, and in both states can become *poisoned*, which is final: after a
//! failed sync, the kernel may have dropped the dirty pages, so a later sync could succeed although the bytes are not on disk.

use std::collections::{BTreeMap, VecDeque};

use crate::error::{Error, Result};

/// A point in the order of a store's changes since it was opened: every change moves it on by one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position(u64);

impl Position {
    pub(crate) const fn next(self) -> Self {
        Self(self.0 + 1)
    }

    /// The position after so many changes.
    pub const fn after(count: u64) -> Self {
        Self(count)
    }

    /// How many changes it counts.
    pub const fn count(self) -> u64 {
        self.0
    }
}

/// A message that has a sequence but is not durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InFlight {
    pub(crate) position: Position,
    pub(crate) seq: u64,
    pub(crate) len: u64,
    /// The message before it on its subject; 0 if there is none, or it is not known.
    pub(crate) previous_seq: u64,
    /// Whether it replaces the earlier messages of its subject.
    pub(crate) is_rollup: bool,
    /// Whether it was removed before it became durable.
    is_removed: bool,
    subject_len: u16,
}

/// Messages with their subjects, ascending. The limits need the subjects after the sync, when the records may have left the cache.
#[derive(Debug, Default)]
pub(crate) struct Messages {
    entries: VecDeque<InFlight>,
    /// One after the other.
    subjects: Vec<u8>,
}

impl Messages {
    /// Those that are live.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&InFlight, &[u8])> {
        let mut rest = self.subjects.as_slice();
        self.entries.iter().filter_map(move |message| {
            let subject = rest.split_off(..usize::from(message.subject_len)).expect("each entry has its subject");
            (!message.is_removed).then_some((message, subject))
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) fn has_rollup(&self) -> bool {
        self.entries.iter().any(|message| message.is_rollup)
    }

    /// Takes out the first messages, up to one for which `is_taken` no longer holds.
    pub(crate) fn take_while(&mut self, is_taken: impl Fn(&InFlight) -> bool) -> Self {
        let count = self.entries.partition_point(is_taken);
        if count == 0 {
            return Self::default();
        }
        let entries = VecDeque::from(Vec::from_iter(self.entries.drain(..count)));
        let len = entries.iter().map(|message| usize::from(message.subject_len)).sum();
        let subjects = self.subjects[..len].to_vec();
        self.subjects.drain(..len);
        Self { entries, subjects }
    }
}

/// The positions of a store and its messages in flight.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    assigned: Position,
    durable: Position,
    /// Idle streams and consumers have none.
    in_flight: Option<Box<Messages>>,
    in_flight_msgs: u64,
    in_flight_bytes: u64,
    poison: Option<Box<str>>,
    /// Whether a sync is under way; there is one at a time, so that positions become durable in order.
    is_syncing: bool,
}

impl Ledger {
    pub(crate) fn assigned(&self) -> Position {
        self.assigned
    }

    pub(crate) fn durable(&self) -> Position {
        self.durable
    }

    pub(crate) fn check_healthy(&self) -> Result<()> {
        match &self.poison {
            None => Ok(()),
            Some(reason) => Err(Error::Poisoned { reason: reason.to_string() }),
        }
    }

    /// Why every change is refused, if it is.
    pub(crate) fn failure(&self) -> Option<String> {
        self.poison.as_deref().map(str::to_owned)
    }

    pub(crate) fn is_syncing(&self) -> bool {
        self.is_syncing
    }

    pub(crate) fn set_syncing(&mut self, is_syncing: bool) {
        self.is_syncing = is_syncing;
    }

    /// Refuses every later change; the first reason stays.
    pub(crate) fn poison(&mut self, reason: String) {
        self.poison.get_or_insert(reason.into());
    }

    /// Counts a change.
    pub(crate) fn assign(&mut self) -> Position {
        self.assigned = self.assigned.next();
        self.assigned
    }

    /// Counts a change that stores a message.
    pub(crate) fn assign_message(&mut self, seq: u64, subject: &[u8], len: u64, previous_seq: u64) -> Position {
        debug_assert!(
            self.messages().entries.back().is_none_or(|last| last.seq < seq),
            "messages in flight are searched by sequence"
        );
        let position = self.assign();
        self.in_flight_msgs += 1;
        self.in_flight_bytes += len;
        let subject_len = u16::try_from(subject.len()).expect("a record has the length of its subject in two bytes");
        let message = InFlight { position, seq, len, previous_seq, is_rollup: false, is_removed: false, subject_len };
        let in_flight = self.in_flight.get_or_insert_default();
        in_flight.entries.push_back(message);
        in_flight.subjects.extend_from_slice(subject);
        position
    }

    /// Messages and bytes that are assigned, live and not durable.
    pub(crate) fn in_flight(&self) -> (u64, u64) {
        (self.in_flight_msgs, self.in_flight_bytes)
    }

    /// The lowest sequence that is not durable.
    pub(crate) fn first_in_flight(&self) -> Option<u64> {
        self.in_flight.as_ref()?.entries.front().map(|message| message.seq)
    }

    /// The subject of each live message in flight.
    pub(crate) fn subjects_in_flight(&self) -> impl Iterator<Item = &[u8]> {
        self.messages().iter().map(|(_, subject)| subject)
    }

    /// How many messages are in flight on each subject. It visits all of them, so no loop over messages or subjects may call it.
    pub(crate) fn in_flight_by_subject(&self) -> BTreeMap<&[u8], u64> {
        let mut counts = BTreeMap::new();
        for subject in self.subjects_in_flight() {
            *counts.entry(subject).or_default() += 1;
        }
        counts
    }

    /// Frees the room that earlier messages needed.
    pub(crate) fn shrink(&mut self) {
        self.in_flight.take_if(|in_flight| in_flight.is_empty());
    }

    fn messages(&self) -> &Messages {
        static NONE: Messages = Messages { entries: VecDeque::new(), subjects: Vec::new() };
        self.in_flight.as_deref().unwrap_or(&NONE)
    }

    /// Notes that the last message is a rollup, in case it is in flight.
    pub(crate) fn mark_rollup(&mut self) {
        if let Some(message) = self.in_flight.as_mut().and_then(|in_flight| in_flight.entries.back_mut()) {
            message.is_rollup = true;
        }
    }

    /// Notes that a message was removed, in case it is in flight.
    pub(crate) fn record_removed(&mut self, seq: u64) {
        let Some(in_flight) = &mut self.in_flight else { return };
        let Ok(index) = in_flight.entries.binary_search_by_key(&seq, |message| message.seq) else { return };
        if let Some(message) = in_flight.entries.get_mut(index)
            && !message.is_removed
        {
            message.is_removed = true;
            self.in_flight_msgs -= 1;
            self.in_flight_bytes -= message.len;
        }
    }

    /// Moves the durable position on; returns the messages that became durable.
    #[inline]
    pub(crate) fn advance(&mut self, to: Position) -> Messages {
        self.durable = self.durable.max(to.min(self.assigned));
        let Some(in_flight) = &mut self.in_flight else { return Messages::default() };
        let settled = in_flight.take_while(|message| message.position <= self.durable);
        for message in settled.entries.iter().filter(|message| !message.is_removed) {
            self.in_flight_msgs -= 1;
            self.in_flight_bytes -= message.len;
        }
        debug_assert!(self.in_flight_msgs <= in_flight.entries.len() as u64);
        debug_assert!(self.in_flight_msgs > 0 || self.in_flight_bytes == 0);
        settled
    }

    /// Takes back the messages from `seq` on, which could not be written.
    pub(crate) fn revoke_from(&mut self, seq: u64) {
        let Some(Messages { entries, subjects }) = self.in_flight.as_deref_mut() else { return };
        while let Some(message) = entries.pop_back_if(|message| message.seq >= seq) {
            debug_assert!(message.position > self.durable, "a durable message is never revoked");
            subjects.truncate(subjects.len() - usize::from(message.subject_len));
            if !message.is_removed {
                self.in_flight_msgs -= 1;
                self.in_flight_bytes -= message.len;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_settle_in_order_and_removed_ones_silently() {
        let mut ledger = Ledger::default();
        let first = ledger.assign_message(1, b"a", 10, 0);
        let second = ledger.assign_message(2, b"bb", 20, 0);
        ledger.assign();
        ledger.assign_message(3, b"ccc", 30, 0);
        assert_eq!((ledger.in_flight(), ledger.first_in_flight()), ((3, 60), Some(1)));
        ledger.record_removed(2);
        ledger.record_removed(2);
        assert_eq!(ledger.in_flight(), (2, 40));
        let settled = ledger.advance(second);
        assert_eq!(Vec::from_iter(settled.iter().map(|(message, subject)| (message.seq, subject))), [(1, &b"a"[..])]);
        assert_eq!(Vec::from_iter(ledger.subjects_in_flight()), [b"ccc"]);
        assert!(ledger.durable() > first && ledger.first_in_flight() == Some(3));
        ledger.revoke_from(3);
        assert_eq!(ledger.in_flight(), (0, 0));
    }

    #[test]
    fn the_first_failure_stays() {
        let mut ledger = Ledger::default();
        ledger.poison("one".into());
        ledger.poison("two".into());
        assert_eq!(ledger.check_healthy().expect_err("poisoned").to_string().matches("one").count(), 1);
    }
}
