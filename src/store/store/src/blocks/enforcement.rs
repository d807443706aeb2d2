//! The removals that follow from durable messages: by the limits of the stream, and by rollups.
//!
//! Removing a message needs its record, so it fails if its block cannot be read. The message that replaces it is durable by then, and
//! stays. Its removals are *overdue*: they wait in a queue, in the order of their messages, and are repeated with each sync and each
//! other change.
//!
//! No other removal overtakes them. Suppose a key has the values 1 and 2, and 1 is overdue. If 2 were deleted or expired first, the
//! key would be within its limit, and 1 would be its value again. So the result is the one without the failure, only later.

use std::collections::BTreeMap;

use super::full_disk::FullDisk;
use super::limit_tombstones::RemovedBy;
use super::overdue::Due;
use super::{Backing, BlockStore};
use crate::config::Limits;
use crate::error::{Error, Result};
use crate::ledger::{InFlight, Messages};
use crate::state::{Purge, Purged};

/// The messages whose turn has not come. They push no others out.
#[derive(Debug, Default)]
struct Later {
    msgs: u64,
    bytes: u64,
    /// Empty unless a subject may have to be trimmed. One with a single message may be left out.
    by_subject: BTreeMap<Vec<u8>, u64>,
}

impl Later {
    fn add(&mut self, messages: &Messages) {
        for (message, subject) in messages.iter() {
            self.msgs += 1;
            self.bytes += message.len;
            self.add_on(subject);
        }
    }

    fn add_on(&mut self, subject: &[u8]) {
        match self.by_subject.get_mut(subject) {
            Some(count) => *count += 1,
            None => _ = self.by_subject.insert(subject.to_vec(), 1),
        }
    }

    fn subtract(&mut self, message: &InFlight, subject: &[u8]) {
        self.msgs -= 1;
        self.bytes -= message.len;
        *self.by_subject.get_mut(subject).expect("the message was added") -= 1;
    }

    fn on(&self, subject: &[u8]) -> u64 {
        self.by_subject.get(subject).copied().unwrap_or(0)
    }
}

/// Decides which messages the limits remove, and when.
pub(crate) struct Enforcer<'a, B>(&'a mut BlockStore<B>);

impl<'a, B: Backing> Enforcer<'a, B> {
    #[inline]
    pub(crate) fn of(store: &'a mut BlockStore<B>) -> Self {
        Self(store)
    }

    /// Applies the limits for messages that a sync has made durable.
    pub(super) fn settle(&mut self, mut round: Messages) -> Result<()> {
        if self.0.pending.overdue.is_some() {
            if !round.is_empty() {
                self.queue(Due::Round(round));
            }
            self.repeat();
            return Ok(());
        }
        let limits = self.0.config.limits;
        let mut later =
            self.in_flight(!round.is_empty() && (limits.msgs_per_subject_max.is_some() || round.has_rollup()));
        self.enforce_round(&mut round, &mut later).or_else(|error| self.postpone(Due::Round(round), error))
    }

    /// Applies the limits for a message that is durable at once: in memory, or because a log has it.
    #[inline]
    pub(super) fn settle_at_once(&mut self, subject: &[u8], previous_seq: u64) -> Result<()> {
        if let Some(max) = self.0.config.limits.kept_per_subject() {
            self.remove_replaced(previous_seq, max, RemovedBy::Limit)?;
            self.trim_subject(subject, max, RemovedBy::Limit)?;
        }
        self.enforce_totals(&Later::default())
    }

    /// Applies the limits to everything, after a change of them or a repair.
    pub(super) fn enforce_limits(&mut self) -> Result<()> {
        let later = self.in_flight(true);
        self.enforce_all(&later).or_else(|error| self.postpone(Due::Limits, error))
    }

    /// See [`StreamStore::prepare_limits`](crate::StreamStore::prepare_limits).
    pub(crate) fn prepare_limits(&mut self, limits: &Limits) -> Result<()> {
        if B::IS_VOLATILE || self.0.is_applying() || *limits == self.0.config.limits {
            return Ok(());
        }
        self.0.ledger.check_healthy()?;
        self.check_current()?;
        let mut tombstones = self.0.pending.expired.len();
        if let Some(max) = limits.kept_per_subject().filter(|max| Some(*max) != self.0.config.limits.kept_per_subject())
        {
            // The response waits for those of the new limit too.
            tombstones += self.0.catalog.subjects().surplus(max);
        }
        FullDisk::of(self.0).check_room(tombstones)?;
        self.0.write_expiry_tombstones()?;
        self.0.sync_now().map(drop)
    }

    /// Applies the limits to a store that was opened.
    ///
    /// The limit per subject comes first. A crash may have taken the tombstones of replaced messages, and the totals would
    /// remove others in their place. `are_tombstones_in_order`: none is missing before one that exists.
    pub(crate) fn enforce_at_start(&mut self, are_tombstones_in_order: bool) -> Result<()> {
        let replayed = if are_tombstones_in_order { self.replay_replacements()? } else { 0 };
        let surplus = replayed + self.trim_subjects(&Later::default())?;
        if surplus > 0 {
            self.0.lost.removed_surplus = surplus;
        }
        self.enforce_totals(&Later::default())
    }

    /// Repeats the replacements whose tombstones a crash has taken, each after the totals of its time. Returns their number.
    ///
    /// Suppose a large message has pushed the oldest one out of `max_bytes`, and a small one has then replaced it. With the limit per
    /// subject first, the oldest would fit again. Only the last tombstones may be missing. If a replaced message seemed live and its
    /// successor did not, it would count for too long, and push out a message that has stayed.
    fn replay_replacements(&mut self) -> Result<u64> {
        let store = &mut *self.0;
        let limits = store.config.limits;
        let is_above = !limits.refuses_new && limits.bytes_max.is_some_and(|max| store.held_bytes() > max);
        let Some(max) = limits.kept_per_subject().filter(|_| is_above) else { return Ok(0) };
        // The newest messages of these subjects have each replaced one. The values count those that the search has passed.
        let mut open = BTreeMap::from_iter(store.catalog.subjects().above(max).into_iter().map(|subject| (subject, 0)));
        let mut replacements = Vec::new();
        let (mut msgs, mut bytes) = (0, 0);
        let mut next = u64::MAX;
        while !open.is_empty()
            && let Some(message) = store.reader().load_previous(&[], next)?
        {
            next = message.seq - 1;
            msgs += 1;
            bytes += store.config.counted_len(message.contents());
            let Some(newer) = open.get_mut(&message.subject) else { continue };
            let kept = max + *newer;
            *newer += 1;
            if store.catalog.subjects().get(&message.subject).is_none_or(|share| share.total <= kept + 1) {
                open.remove(&message.subject);
            }
            replacements.push((Later { msgs, bytes, ..Later::default() }, message.subject, kept));
        }
        if !open.is_empty() {
            // The search has met damage.
            return Ok(0);
        }
        let mut replaced = 0;
        for (later, subject, kept) in replacements.into_iter().rev() {
            self.enforce_totals(&later)?;
            let before = self.0.catalog.msgs();
            self.trim_subject(&subject, kept, RemovedBy::LimitInTurn)?;
            replaced += before - self.0.catalog.msgs();
        }
        Ok(replaced)
    }

    /// See [`StreamStore::purge_replaced`](crate::StreamStore::purge_replaced).
    pub(crate) fn purge_replaced(&mut self, what: &Purge) -> Result<Option<Purged>> {
        if self.0.pending.overdue.is_some() {
            self.queue(Due::Purge(what.clone()));
            return Ok(None);
        }
        self.0.purge(what).map(Some).or_else(|error| self.postpone(Due::Purge(what.clone()), error).map(|()| None))
    }

    /// Checks that no removal is overdue, after another attempt.
    #[inline]
    pub(super) fn check_current(&mut self) -> Result<()> {
        if self.0.pending.overdue.as_ref().is_none_or(|overdue| overdue.is_running) {
            return Ok(());
        }
        self.repeat();
        self.0.lost.removal_failure.clone().map_or(Ok(()), |reason| Err(Error::Overdue { reason }))
    }

    /// Checks that the queue has room for another message.
    #[inline]
    pub(super) fn check_room(&mut self) -> Result<()> {
        let is_full = self.0.pending.overdue.as_ref().is_some_and(|overdue| overdue.is_full());
        if is_full { self.check_current() } else { Ok(()) }
    }

    /// Does the removals that are overdue, as far as they succeed.
    pub(crate) fn repeat(&mut self) {
        let Some(overdue) = self.0.pending.overdue.as_mut().filter(|overdue| !overdue.is_running) else { return };
        overdue.is_running = true;
        match self.run_queue() {
            Ok(()) => {
                self.0.pending.overdue = None;
                self.0.lost.removal_failure = None;
            }
            Err(error) => {
                self.0.pending.overdue.get_or_insert_default().is_running = false;
                self.0.lost.removal_failure = Some(error.to_string());
            }
        }
    }

    fn run_queue(&mut self) -> Result<()> {
        self.0.ledger.check_healthy()?;
        let failing_block = self.0.pending.overdue.as_ref().and_then(|overdue| overdue.failing_block);
        // While the failure lasts, each sync would otherwise count the whole queue.
        if let Some(index) = failing_block.and_then(|number| self.0.catalog.index_of(number)) {
            self.0.ensure_loaded(index)?;
        }
        let mut later = self.in_flight(true);
        for due in self.0.pending.overdue.iter().flat_map(|overdue| &overdue.queue) {
            if let Due::Round(round) = due {
                later.add(round);
            }
        }
        while let Some(mut due) = self.0.pending.overdue.as_mut().and_then(|overdue| overdue.queue.pop_front()) {
            let done = match &mut due {
                Due::Round(round) => {
                    round.iter().for_each(|(message, subject)| later.subtract(message, subject));
                    self.enforce_round(round, &mut later)
                }
                Due::Purge(what) => self.0.purge(what).map(drop),
                Due::Limits => self.enforce_all(&later),
            };
            if let Err(error) = done {
                self.0.pending.overdue.get_or_insert_default().queue.push_front(due);
                self.record_failing_block();
                return Err(error);
            }
        }
        Ok(())
    }

    /// Begins the queue with removals that have failed. A replica stops instead, and applies its log again.
    fn postpone(&mut self, due: Due, error: Error) -> Result<()> {
        if self.0.is_applying() || self.0.ledger.failure().is_some() {
            return Err(error);
        }
        // The sync of a purge may have begun the queue meanwhile, with later messages.
        self.queue(due);
        self.0.pending.overdue.get_or_insert_default().queue.rotate_right(1);
        self.record_failing_block();
        self.0.lost.removal_failure = Some(error.to_string());
        Ok(())
    }

    fn record_failing_block(&mut self) {
        let number = self.0.lost.read_failure.as_ref().map(|(number, _)| *number);
        self.0.pending.overdue.get_or_insert_default().failing_block = number;
    }

    fn queue(&mut self, due: Due) {
        self.0.pending.overdue.get_or_insert_default().push(due);
    }

    /// Limits count only durable messages. If a message in flight pushed out an acknowledged one, a crash could lose both.
    fn in_flight(&self, needs_subjects: bool) -> Later {
        let (msgs, bytes) = self.0.ledger.in_flight();
        let mut later = Later { msgs, bytes, ..Later::default() };
        if needs_subjects {
            // Limits and rollups keep at least one message, so a new key needs no entry.
            let subjects = self.0.catalog.subjects();
            let has_others = |subject: &&[u8]| subjects.get(subject).is_some_and(|share| share.total > 1);
            self.0.ledger.subjects_in_flight().filter(has_others).for_each(|subject| later.add_on(subject));
        }
        later
    }

    /// After a failure, `round` has the messages that are left. Repeating a part of the work removes nothing more.
    fn enforce_round(&mut self, round: &mut Messages, later: &mut Later) -> Result<()> {
        let limits = self.0.config.limits;
        let is_above = !limits.refuses_new && limits.are_exceeded_by(self.0.catalog.msgs(), self.0.held_bytes());
        if is_above && (limits.msgs_per_subject_max.is_some() || round.has_rollup()) {
            self.enforce_in_turn(round, later)?;
        } else if let Some(max) = limits.kept_per_subject() {
            for (message, _) in round.iter() {
                self.remove_replaced(message.previous_seq, max, RemovedBy::Limit)?;
            }
            for (_, subject) in round.iter() {
                self.trim_subject(subject, max.saturating_add(later.on(subject)), RemovedBy::Limit)?;
            }
        }
        self.enforce_totals(later)
    }

    /// Applies the limits for one message after another.
    ///
    /// The order decides what stays. If the totals acted on the whole round first, they would push out the messages of other
    /// subjects, for the sake of messages that are about to be replaced.
    fn enforce_in_turn(&mut self, round: &mut Messages, later: &mut Later) -> Result<()> {
        later.add(round);
        let failure = round.iter().find_map(|(message, subject)| {
            later.subtract(message, subject);
            self.enforce_message(message, subject, later).err().map(|error| (message.seq, error))
        });
        let Some((seq, error)) = failure else { return Ok(()) };
        round.take_while(|message| message.seq < seq);
        Err(error)
    }

    fn enforce_message(&mut self, message: &InFlight, subject: &[u8], later: &Later) -> Result<()> {
        let limits = self.0.config.limits;
        let removed_by = if limits.bytes_max.is_some() { RemovedBy::LimitInTurn } else { RemovedBy::Limit };
        if let Some(max) = limits.kept_per_subject() {
            self.remove_replaced(message.previous_seq, max, removed_by)?;
            self.trim_subject(subject, max.saturating_add(later.on(subject)), removed_by)?;
        }
        self.enforce_totals(later)?;
        if message.is_rollup { self.trim_subject(subject, 1 + later.on(subject), removed_by) } else { Ok(()) }
    }

    /// Observed: nats-server 2.15.1 applies lowered totals before a lowered limit per subject.
    fn enforce_all(&mut self, later: &Later) -> Result<()> {
        self.enforce_totals(later)?;
        self.trim_subjects(later).map(drop)
    }

    /// Returns how many messages it has removed.
    fn trim_subjects(&mut self, later: &Later) -> Result<u64> {
        let Some(max) = self.0.config.limits.kept_per_subject() else { return Ok(0) };
        let before = self.0.catalog.msgs();
        for subject in self.0.catalog.subjects().above(max) {
            self.trim_subject(&subject, max.saturating_add(later.on(&subject)), RemovedBy::Limit)?;
        }
        self.0.catalog.record_trimmed();
        Ok(before - self.0.catalog.msgs())
    }

    /// Removes the predecessor of a durable message on its subject, if subjects keep one message, as in most buckets.
    /// [`Self::trim_subject`] would search for it, which needs an index of each block and takes most of the time of a put.
    fn remove_replaced(&mut self, previous_seq: u64, msgs_per_subject_max: u64, removed_by: RemovedBy) -> Result<()> {
        if msgs_per_subject_max == 1
            && let Some(index) = self.0.catalog.live_index(previous_seq)
        {
            self.0.remove_with_tombstone(removed_by, index, previous_seq)?;
            self.0.ledger.assign();
        }
        Ok(())
    }

    /// Removes the oldest messages of a subject down to `max`.
    ///
    /// Unlike those that the stream's totals push out, they can be anywhere in the stream. So each gets a tombstone, or
    /// a start from the blocks could bring it back.
    fn trim_subject(&mut self, subject: &[u8], max: u64, removed_by: RemovedBy) -> Result<()> {
        let store = &mut *self.0;
        while let Some(share) = store.catalog.subjects().get(subject).filter(|share| share.total > max) {
            let before = store.catalog.msgs();
            let Some((index, seq)) = store.reader().first_of(subject, share)? else { return Ok(()) };
            if store.catalog.msgs() != before {
                // The search has found damage, which may have taken the message that had to go.
                continue;
            }
            store.remove_with_tombstone(removed_by, index, seq)?;
            store.ledger.assign();
            if share.total == max + 1 {
                return Ok(());
            }
        }
        Ok(())
    }

    /// Removes the oldest messages until the stream is within its limits.
    fn enforce_totals(&mut self, later: &Later) -> Result<()> {
        let store = &mut *self.0;
        let limits = store.config.limits;
        if limits.refuses_new {
            return Ok(());
        }
        loop {
            let msgs = store.catalog.msgs().saturating_sub(later.msgs);
            if !limits.are_exceeded_by(msgs, store.held_bytes().saturating_sub(later.bytes)) {
                return Ok(());
            }
            let first = store.catalog.first().seq;
            if first > store.visible_last() {
                return Ok(());
            }
            let Some(index) = store.reader().live_block(first)? else { continue };
            store.remove_by_limit(index, first)?;
            store.ledger.assign();
        }
    }
}
