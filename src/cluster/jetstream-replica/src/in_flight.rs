//! [`InFlight`]: what the changes of a leader will add and remove once they are applied.

use std::collections::{BTreeSet, VecDeque};
use std::hash::BuildHasher;

use hashbrown::hash_map::Entry;
use hashbrown::{DefaultHashBuilder, HashMap};
use store::{Ahead, Filter, Occupancy, Position, Purge};
use subject::overlap::filters_overlap;

/// What a message takes under the limits.
#[derive(Clone, Copy, Debug)]
struct Share {
    /// The hash of its subject.
    subject: u64,
    len: i64,
}

#[derive(Debug)]
struct Removing {
    position: Position,
    seq: u64,
    /// The room that it frees, if that is counted.
    share: Option<Share>,
}

#[derive(Debug)]
struct Purging {
    filter: Filter,
    /// No message after this one is affected.
    last_seq: u64,
    position: Position,
    is_requested: bool,
}

/// The changes that are recorded and not applied.
///
/// The room that purges, expiry and limits will free is not counted, so a limit may refuse a message a little early, but is never
/// exceeded.
#[derive(Debug, Default)]
pub(crate) struct InFlight {
    hasher: DefaultHashBuilder,
    messages: VecDeque<(Position, Share)>,
    removals: VecDeque<Removing>,
    removed_seqs: BTreeSet<u64>,
    purges: VecDeque<Purging>,
    added: Totals,
    freed: Totals,
}

#[derive(Debug, Default)]
struct Totals {
    msgs: i64,
    bytes: i64,
    by_subject: HashMap<u64, i64>,
}

impl Totals {
    fn add(&mut self, share: Share) {
        self.msgs += 1;
        self.bytes += share.len;
        *self.by_subject.entry(share.subject).or_default() += 1;
    }

    fn subtract(&mut self, share: Share) {
        debug_assert!(self.msgs > 0 && self.bytes >= share.len, "a share is subtracted once");
        debug_assert!(self.on(share.subject) > 0, "the share was added under this subject");
        self.msgs -= 1;
        self.bytes -= share.len;
        if let Entry::Occupied(mut count) = self.by_subject.entry(share.subject) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }

    fn on(&self, subject: u64) -> i64 {
        self.by_subject.get(&subject).copied().unwrap_or(0)
    }
}

impl InFlight {
    fn share(&self, subject: &[u8], len: u64) -> Share {
        Share { subject: self.hasher.hash_one(subject), len: len.cast_signed() }
    }

    pub(crate) fn add_message(&mut self, position: Position, subject: &[u8], len: u64) {
        let share = self.share(subject, len);
        self.added.add(share);
        debug_assert!(self.messages.back().is_none_or(|(last, _)| *last < position), "messages are in order");
        self.messages.push_back((position, share));
    }

    /// Records a removal; with the message's subject and length, if the room that it frees is to be counted.
    pub(crate) fn add_removal(&mut self, position: Position, seq: u64, message: Option<(&[u8], u64)>) {
        let share = message.map(|(subject, len)| self.share(subject, len));
        if let Some(share) = share {
            self.freed.add(share);
        }
        debug_assert!(!self.has_removal(seq), "the room of a message is freed once");
        debug_assert!(self.removals.back().is_none_or(|last| last.position < position), "removals are in order");
        self.removals.push_back(Removing { position, seq, share });
        self.removed_seqs.insert(seq);
    }

    /// Records a purge of a stream that ends with `last_seq`.
    pub(crate) fn add_purge(&mut self, position: Position, what: &Purge, last_seq: u64, is_requested: bool) {
        let (filter, below) = match what {
            Purge::All => (Filter::all(), None),
            Purge::Below(seq) => (Filter::all(), Some(*seq)),
            Purge::Matching { filter, below } => (filter.clone(), *below),
            // Conditions are about the last message of a subject, and a purge of that subject keeps it.
            Purge::Keeping { filter, keep: 1.. } if filter.literal().is_some() => (filter.clone(), Some(0)),
            Purge::Keeping { filter, keep } => (filter.clone(), Some((last_seq + 1).saturating_sub(*keep))),
        };
        let last_seq = below.map_or(last_seq, |below| last_seq.min(below.saturating_sub(1)));
        debug_assert!(self.purges.back().is_none_or(|last| last.position < position), "purges are in order");
        self.purges.push_back(Purging { filter, last_seq, position, is_requested });
    }

    /// What comes before the next message on a subject.
    pub(crate) fn ahead(&self, subject: &[u8]) -> Ahead {
        let Self { added, freed, .. } = self;
        let subject = self.hasher.hash_one(subject);
        let on_subject = added.on(subject) - freed.on(subject);
        Ahead { msgs: added.msgs - freed.msgs, bytes: added.bytes - freed.bytes, on_subject }
    }

    /// Adds the messages in flight to those that are `applied`.
    pub(crate) fn occupancy(&self, applied: Occupancy, subject: &[u8]) -> Occupancy {
        Occupancy {
            msgs: applied.msgs + self.added.msgs.cast_unsigned(),
            bytes: applied.bytes + self.added_bytes(),
            on_subject: applied.on_subject + self.added.on(self.hasher.hash_one(subject)).cast_unsigned(),
        }
    }

    /// See [`store::StreamStore::removals_after`].
    pub(crate) fn removals_after(&self, position: Position) -> Vec<(Position, u64)> {
        let start = self.removals.partition_point(|removal| removal.position <= position);
        self.removals.range(start..).map(|removal| (removal.position, removal.seq)).collect()
    }

    pub(crate) fn added_bytes(&self) -> u64 {
        self.added.bytes.cast_unsigned()
    }

    /// Whether a message on a subject may be in flight.
    pub(crate) fn may_add_to(&self, subject: &[u8]) -> bool {
        self.added.msgs > 0 && self.added.on(self.hasher.hash_one(subject)) > 0
    }

    pub(crate) fn has_removal(&self, seq: u64) -> bool {
        self.removed_seqs.contains(&seq)
    }

    /// See [`store::StreamStore::is_removing`].
    pub(crate) fn is_removing(&self, seq: u64, subject: &Filter) -> bool {
        let is_affected = |purge: &Purging| seq <= purge.last_seq && filters_overlap(&purge.filter, subject);
        self.has_removal(seq) || self.purges.iter().any(is_affected)
    }

    /// Takes the first purge, which was applied; returns its position if a request waits for it.
    pub(crate) fn pop_purge(&mut self) -> Option<Position> {
        self.purges.pop_front().filter(|purge| purge.is_requested).map(|purge| purge.position)
    }

    /// Forgets the messages and removals up to a position. `exists` says whether the applied state has a message.
    pub(crate) fn settle(&mut self, applied: Position, exists: impl Fn(u64) -> bool) {
        while let Some((_, share)) = self.messages.pop_front_if(|(position, _)| *position <= applied) {
            self.added.subtract(share);
        }
        debug_assert!(usize::try_from(self.added.msgs) == Ok(self.messages.len()), "the totals count each message");
        debug_assert!(
            self.added.msgs > 0 || (self.added.bytes == 0 && self.added.by_subject.is_empty()),
            "applied messages take no room in flight"
        );
        if self.freed.msgs > 0 {
            // Also release the share if a limit or purge has removed the message first. Otherwise its room would count
            // twice.
            let deleted = self.removals.iter_mut().filter(|removal| !exists(removal.seq));
            for share in deleted.filter_map(|removal| removal.share.take()) {
                self.freed.subtract(share);
            }
        }
        debug_assert!(self.removed_seqs.len() == self.removals.len(), "each removal can be found by its sequence");
        while let Some(removal) = self.removals.pop_front_if(|removal| removal.position <= applied) {
            self.removed_seqs.remove(&removal.seq);
        }
    }
}
