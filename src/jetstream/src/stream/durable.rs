//! From assigned to durable: syncs, and what follows them.
//!
//! Everything that others see comes from here, in the order of the messages: what a message replaces goes, it is
//! republished, consumers hear of it, and its publisher gets the acknowledgement.
//!
//! A sync starts only if a client waits for it. Limits and acknowledgements remove messages all the time, and each
//! removal would need a sync of its own. So removals wait for the sync of the next message, or for the maintenance a
//! second later. The price is that an unconfirmed removal of the last second can be undone by a crash.

use clock::{Moment, Timestamp};
use jetstream_api::headers::Rollup;
use jetstream_api::{ApiError, DiscardPolicy};
use store::{Filter, Position, Purge, SyncOutcome, SyncRequest};

use super::Stream;
use super::batch::StreamNames;
use super::in_flight::{Entry, Extra, HeldAck, InFlight, OVERDUE, Outcome};
use super::message::store_error;
use crate::environment::StreamContext;
use crate::step_pace::RETRY_PAUSE;

/// Scheduled messages that are published in one turn.
const SCHEDULED_PER_TURN: usize = 256;

impl Stream {
    /// Starts making everything so far durable; returns what has to be synced for that, to be run by anyone and handed to
    /// [`Stream::handle_synced`]. `None` if there is nothing, or while a sync is under way.
    pub fn start_sync(&mut self, context: &mut StreamContext<'_>) -> Option<SyncRequest> {
        loop {
            // First the ids, then the removals: the other way round, a kill in between would let duplicates in.
            self.left_ids.keep(self.store.as_mut(), self.created, context.now.wall, false);
            let before = self.store.durable();
            match self.store.start_sync() {
                Ok(request) => {
                    self.handle_durable(context);
                    // What messages have replaced by now still has to be written, unless that waits for the device.
                    let is_stuck = self.store.durable() == before;
                    if request.is_some() || is_stuck || self.is_durable(self.removed) {
                        return request;
                    }
                }
                Err(error) => {
                    self.refuse_waiting(&error, context);
                    return None;
                }
            }
        }
    }

    /// Takes the outcome of a sync.
    pub fn handle_synced(&mut self, outcome: SyncOutcome, context: &mut StreamContext<'_>) {
        match self.store.handle_synced(outcome) {
            Ok(_) => self.handle_durable(context),
            Err(error) => self.refuse_waiting(&error, context),
        }
    }

    /// Whether a change is durable, so that whoever asked for it may be told.
    pub fn is_durable(&self, position: Position) -> bool {
        position <= self.store.durable()
    }

    /// When [`Stream::handle_timer`] has something to do, and why.
    #[must_use]
    pub fn next_deadline(&mut self, now: clock::Now) -> Option<(Timestamp, &'static str)> {
        let batches = [self.publishing.atomic.next_deadline(), self.publishing.fast.next_deadline()];
        // What is measured in monotonic time waits for the same span of the wall clock's.
        let wall = |due_at: Moment| now.wall + due_at.since(now.mono);
        let batch = batches.into_iter().flatten().min().map(|due_at| (wall(due_at), "batch timeout"));
        let schedule =
            self.publishing.schedules.next_deadline(self.durable_seq, now.wall).map(|due_at| (due_at, "schedule"));
        // Ids are forgotten by the second, so that they don't wake anybody one by one.
        let ids = self.dedupe.next_deadline().map(|due_at| (due_at + IDS_STEP, "message ids"));
        let expiry = self.rounds.clock.next_expiry(self.store.as_ref(), now).and_then(|(due_at, reason)| {
            let Some(pace) = &self.rounds.expiry else { return Some((due_at, reason)) };
            // What markers replace is gone when they are durable.
            let is_awaited = pace.markers.are_awaited(self.durable_seq, &self.in_flight);
            (!is_awaited).then(|| (pace.delay(due_at, now.wall), reason))
        });
        let overdue = self.store.has_overdue_removals().then(|| (now.wall + RETRY_PAUSE, "overdue removals"));
        let upstream = self.sourcing.next_deadline().map(|due_at| (wall(due_at), "upstream"));
        let consumer = self.consumers.next_deadline().map(|due_at| (wall(due_at), "consumer"));
        let get =
            self.postponed.as_ref().and_then(|it| it.long_gets.deadline()).map(|due_at| (wall(due_at), "direct get"));
        [expiry, overdue, batch, schedule, ids, upstream, consumer, get].into_iter().flatten().min()
    }

    /// Does what is due: expiry, schedules, batches that nothing came for, other streams, consumers. Returns the names of consumers that were
    /// unused for too long and are deleted. [`Stream::deliver`] and [`Stream::start_sync`] are due afterwards.
    pub fn handle_timer(&mut self, context: &mut StreamContext<'_>) -> Result<Vec<String>, store::Error> {
        let names = StreamNames { stream: &self.config.name, domain: self.domain.as_deref() };
        self.publishing.atomic.expire(names, context);
        self.publishing.fast.expire(context);
        self.dedupe.expire(context.now.wall);
        self.left_ids.age(self.store.as_mut(), &self.dedupe, self.created, context.now.wall);
        self.advance_long_gets(context);
        self.repeat_removals(context);
        // A block that cannot be read must not stop redeliveries, schedules and sources.
        let expired = self.expire_messages(context);
        self.run_schedules(SCHEDULED_PER_TURN, context);
        self.run_upstream_timers(context);
        expired.and(self.run_consumer_timers(context))
    }

    /// Makes another attempt at the removals that are overdue, so that no request sees what they replace once it can be read.
    #[inline]
    pub(super) fn repeat_removals(&mut self, context: &mut StreamContext<'_>) {
        if self.store.has_overdue_removals() {
            self.store.repeat_removals();
            self.handle_durable(context);
        }
    }

    /// Tells what became durable.
    pub(super) fn handle_durable(&mut self, context: &mut StreamContext<'_>) {
        let durable = self.store.durable();
        if (self.removed == OVERDUE || self.held_acks.are_overdue()) && !self.store.has_overdue_removals() {
            self.removed = self.store.assigned();
            self.held_acks.await_position(self.removed);
        }
        while let Some(held) = self.held_acks.pop_durable(durable) {
            self.acknowledge(held.seq, &held.reply, Some(&held.extra), context);
        }
        let mut in_flight = std::mem::take(&mut self.in_flight);
        // The purge of a rollup may sync later messages. Consumers must hear of those before they hear of their removal, or they
        // would count them as pending for good.
        while let Some(entry) = in_flight.pop_durable(self.store.durable()) {
            self.handle_entry(&in_flight, entry, context);
        }
        in_flight.forget_done();
        debug_assert!(self.in_flight.is_empty(), "a message that was added meanwhile would get no response");
        self.rounds.forecast.take_if(|_| in_flight.is_empty());
        self.in_flight = in_flight;
        // After the messages: consumers count again what is left, and must not be told of any of it later.
        while let Some(purge) = self.rounds.pop_purge(durable) {
            self.finish_purge(&purge.filter, purge.kind, context);
        }
        while let Some(seq) = self.publishing.schedules.pop_ended(self.durable_seq) {
            self.consumers.release_schedule(seq, &self.config);
        }
        self.handle_released(context);
        self.left_ids.keep(self.store.as_mut(), self.created, context.now.wall, false);
        self.answer_acks(context);
        self.sourcing.answer_flow(durable, context);
        if !self.counters.is_empty() {
            let durable_seq = self.durable_seq;
            self.counters.retain(|_, counter| counter.seq > durable_seq);
        }
        self.answer_postponed(context);
    }

    /// Does what follows a durable message, then acknowledges it: not before everything is gone for good that was replaced, since
    /// a crash would bring it back.
    fn handle_entry(&mut self, in_flight: &InFlight, entry: Entry, context: &mut StreamContext<'_>) {
        debug_assert!(self.is_durable(entry.position), "a message is acknowledged only when it is durable");
        let seq = entry.seq;
        let reply = in_flight.reply(&entry);
        if entry.outcome != Outcome::Duplicate
            && let Err(error) = self.follow_up(in_flight, &entry, context)
        {
            return self.refuse(reply, store_error(&error), context);
        }
        // An overdue removal may take long, so it holds only the acknowledgements that can stand for it.
        let may_replace = |extra: &Extra| {
            let ends_batch = extra.batch_first.is_some() || extra.fast_batch.is_some();
            extra.rollup.is_some()
                || !extra.ended_schedule.is_empty()
                || ends_batch
                || entry.outcome == Outcome::Duplicate
        };
        match entry.extra {
            // Messages without extras replace nothing, and end no batch that does.
            Some(extra) if !self.is_durable(self.removed) && (self.removed != OVERDUE || may_replace(&extra)) => {
                self.held_acks.push(HeldAck { position: self.removed, seq, reply: reply.to_vec(), extra });
            }
            extra => self.acknowledge(seq, reply, extra.as_deref(), context),
        }
    }

    pub(super) fn acknowledge(
        &mut self,
        seq: u64,
        reply: &[u8],
        extra: Option<&Extra>,
        context: &mut StreamContext<'_>,
    ) {
        match extra.and_then(|extra| extra.fast_batch.as_ref()) {
            Some(fast_batch) => self.publishing.fast.handle_durable(fast_batch, seq, reply, &self.ack_text, context),
            None => {
                self.ack_text.send(reply, seq, extra.map_or(b"", |extra| extra.ack_tail.as_slice()), context.outputs)
            }
        }
    }

    /// Removes what a durable message replaces, republishes it, and lets consumers know.
    fn follow_up(
        &mut self,
        in_flight: &InFlight,
        entry: &Entry,
        context: &mut StreamContext<'_>,
    ) -> Result<(), store::Error> {
        let subject = in_flight.subject(entry);
        let seq = entry.seq;
        self.durable_seq = self.durable_seq.max(seq);
        let extra = entry.extra.as_deref();
        let replacing = extra.filter(|_| !self.rounds.are_held());
        if replacing.is_some_and(|extra| extra.rollup == Some(Rollup::All)) {
            self.keep_ids_below(seq, context.now.wall, false);
        }
        let replaced = replacing.map_or(Ok(()), |extra| self.replace(seq, subject, extra));
        if entry.outcome == Outcome::Skipped {
            self.record_left(seq);
        }
        if let Some(republished) = extra.and_then(|extra| extra.republished.as_ref()) {
            republished.send(context);
        }
        if entry.outcome == Outcome::Stored {
            self.consumers.set.handle_stored(seq, subject);
        }
        replaced
    }

    /// Purges what a message replaces. Unless the store holds rounds together, that waits until the message is durable: else a
    /// crash could leave neither.
    pub(super) fn replace(&mut self, seq: u64, subject: &[u8], extra: &Extra) -> Result<(), store::Error> {
        let rollup = extra.rollup.map(|rollup| match rollup {
            Rollup::Subject => Purge::Matching { filter: Filter::new(subject), below: Some(seq) },
            Rollup::All => Purge::Below(seq),
        });
        let schedule = Some(&extra.ended_schedule).filter(|subject| !subject.is_empty());
        // A later message on that subject may be a new schedule.
        let schedule = schedule.map(|subject| Purge::Matching { filter: Filter::new(subject), below: Some(seq) });
        // Near its totals, the store has removed them already, and that is not durable either.
        let has_totals = self.config.msgs_max().or(self.config.bytes_max()).is_some();
        let may_have_removed = has_totals && self.config.discard == DiscardPolicy::Old && !self.rounds.are_held();
        for purge in [rollup, schedule].into_iter().flatten() {
            match self.store.purge_replaced(&purge)? {
                Some(purged) if purged.msgs > 0 || may_have_removed => self.removed = purged.position,
                Some(_) => {}
                None => self.removed = OVERDUE,
            }
        }
        if extra.rollup == Some(Rollup::All) {
            self.publishing.schedules.remove_below(seq);
        }
        Ok(())
    }

    /// Tells everybody who waits for what was not stored; what the store still holds is durable as before.
    pub(super) fn refuse_waiting(&mut self, error: &store::Error, context: &mut StreamContext<'_>) {
        self.handle_durable(context);
        let from = if let store::Error::Full { revoked_from, .. } = error {
            *revoked_from
        } else if error.is_disk_full() || self.store.failure().is_none() {
            // The messages are written, or will be. A removal or the maintenance has failed, and is repeated.
            return;
        } else {
            0
        };
        if from > 0 && self.last.seq >= from {
            self.last.advance(from - 1, b"");
            self.publishing.schedules.revoke_from(from, context.now.wall);
        }
        // The publishers of these messages receive an error and try again. If the IDs stayed, they would receive the
        // acknowledgement of a duplicate for a message that is not stored. Likewise, the next increment must not build
        // on a revoked one.
        self.dedupe.revoke_from(from.max(self.durable_seq + 1));
        self.counters.retain(|_, counter| counter.seq < from);
        let refusal = store_error(error);
        // The disk may have taken the beginning of an atomic batch, in the block before. Its publisher receives an
        // error, so that part must go too, or readers would see half a batch.
        let torn_batch = self.in_flight.batch_across(from);
        self.refuse_in_flight(from, &refusal, context);
        if let Some(first) = torn_batch {
            self.counters.retain(|_, counter| counter.seq < first);
            self.take_back(first);
        }
        let revoked_from = Some(from).filter(|from| *from > 0);
        self.restart_sourcing(revoked_from, &refusal, context);
        self.answer_postponed(context);
    }

    /// Sends an error to the publishers of the messages from sequence `from` on; with 0, to all that wait.
    pub(super) fn refuse_in_flight(&mut self, from: u64, refusal: &ApiError, context: &mut StreamContext<'_>) {
        if from == 0 {
            for held in self.held_acks.take() {
                self.refuse(&held.reply, refusal.clone(), context);
            }
        }
        let mut in_flight = std::mem::take(&mut self.in_flight);
        while let Some(entry) = in_flight.pop_from(from) {
            self.refuse(in_flight.reply(&entry), refusal.clone(), context);
        }
        in_flight.forget_done();
        self.in_flight = in_flight;
    }
}

/// How long ids may be remembered beyond their time on an idle stream.
const IDS_STEP: std::time::Duration = std::time::Duration::from_secs(1);
