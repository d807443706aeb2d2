//! [`PendingCounts`]: counts the pending messages of consumers for which that takes long, a little in each turn.
//!
//! A count is out of date after a start, a change of the leader and a purge. For a filter such as `orders.*.7`, the store looks
//! at all subjects below `orders`, and hundreds of workers ask at the same moment. One scan of the messages serves all of them
//! instead, and can pause anywhere. Only if it would take longer does the store count for each, one at a time,
//! and in steps if it has to read many blocks.

use std::collections::VecDeque;

use clock::Moment;
use jetstream_api::ConsumerConfig;
use store::{CountSteps, Filter, RemovedMessage, StoredMessage, StreamStore};
use subject::MatchResult;

use super::consumer_set::{ConsumerId, ConsumerSet};
use super::filter_index::FilterIndex;
use crate::step_pace::StepPace;

/// The work of one turn. A message counts 1, and so does each KiB of it and each consumer that it matches.
const STEP_WORK: usize = 1024;

/// No turn stores more messages. A mirror may skip more sequences.
const ADDED_MAX: u64 = 1 << 17;

/// Consumers share a scan if their backlogs differ by at most this factor, so that one that is far behind delays no others.
const BACKLOG_SPREAD: u64 = 16;

/// Reading a message takes as long as looking at so many subjects, and at one more for each [`BYTES_PER_SUBJECT`].
const SUBJECTS_PER_MESSAGE: u64 = 4;
const BYTES_PER_SUBJECT: u64 = 128;

/// The consumers that wait for their counts.
#[derive(Debug, Default)]
pub(super) struct PendingCounts {
    /// The longest waiting first. Entries whose consumers are no longer queued are ignored.
    queue: VecDeque<ConsumerId>,
    scan: Option<Scan>,
    /// The consumer for which the store counts.
    counting: Option<(ConsumerId, CountSteps)>,
    pace: StepPace,
    /// Whether the last scan was given up. The store then counts for one consumer, so that frequent purges starve none.
    was_interrupted: bool,
    /// When the store has last counted. A thread runs many turns with one time, and must then attend to its other duties.
    counted_at: Option<Moment>,
}

/// One pass over the messages.
#[derive(Debug)]
struct Scan {
    members: Vec<ConsumerId>,
    filters: FilterIndex,
    found: MatchResult<ConsumerId>,
    /// The members have tallied the messages before this one.
    next_seq: u64,
    /// The end of the stream in the last turn.
    last_seq: u64,
}

impl PendingCounts {
    /// Takes a consumer whose count is now queued.
    pub(super) fn push(&mut self, id: ConsumerId) {
        self.queue.push_back(id);
    }

    /// Takes note of a message that has left the stream.
    pub(super) fn handle_removed(&mut self, set: &mut ConsumerSet, removed: &RemovedMessage) {
        if let Some(scan) = self.scan.as_mut().filter(|scan| removed.seq < scan.next_seq) {
            scan.tally(set, removed.seq, &removed.subject, -1);
        }
    }

    /// Gives up the scan, because it cannot tell which of its messages are left.
    pub(super) fn interrupt(&mut self, set: &mut ConsumerSet) {
        for id in self.scan.take().into_iter().flat_map(|scan| scan.members).rev() {
            self.was_interrupted = true;
            if set.give_out(id).is_some_and(|consumer| consumer.cursor().leave_scan()) {
                self.queue.push_front(id);
            }
        }
    }

    /// Does the work of one turn, and sets the consumers ready that have their counts. Returns whether any work is left.
    ///
    /// The consumers must know of all messages up to `durable_seq`, and of all removals.
    pub(super) fn step(
        &mut self,
        set: &mut ConsumerSet,
        store: &mut dyn StreamStore,
        loaded: &mut StoredMessage,
        durable_seq: u64,
        now: Moment,
    ) -> bool {
        if self.scan.is_none() && self.counting.is_none() && self.counted_at != Some(now) {
            self.start(set, store, durable_seq);
        }
        // After a failure, the count itself reports it.
        if let Some((id, steps)) = &mut self.counting
            && self.pace.is_due(now)
        {
            if store.prepare_count(steps).unwrap_or(false) {
                self.pace.record_step(now);
                return true;
            }
            if let Some(consumer) = set.give_out(*id) {
                consumer.count_now(store, now);
            }
            set.set_ready(*id);
            self.counting = None;
            self.counted_at = Some(now);
        }
        if let Some(scan) = &mut self.scan {
            match scan.read(set, store, loaded, durable_seq) {
                Ok(false) => {}
                Ok(true) => {
                    for id in &scan.members {
                        if let Some(it) = set.give_out(*id) {
                            it.cursor().finish_scan(scan.next_seq);
                        }
                        set.set_ready(*id);
                    }
                    self.scan = None;
                }
                // The count of the store then reports the failure, unless it can do without that block.
                Err(_) => self.interrupt(set),
            }
        }
        self.scan.is_some() || self.counting.is_some() || !self.queue.is_empty()
    }

    /// When the next step is due, if that is not the next turn.
    pub(super) fn deadline(&self) -> Option<Moment> {
        self.pace.deadline()
    }

    /// Starts a scan for the consumers with the shortest backlogs, or has the store count for the one that has waited longest.
    fn start(&mut self, set: &mut ConsumerSet, store: &mut dyn StreamStore, durable_seq: u64) {
        let state = store.state();
        let backlog = |from: u64| (durable_seq + 1).saturating_sub(from).min(state.msgs);
        let queued = |id| {
            let cursor = set.give_out(id)?.cursor();
            cursor.is_queued().then(|| (id, cursor.count_from()))
        };
        let waiting: Vec<(ConsumerId, u64)> = self.queue.drain(..).filter_map(queued).collect();
        let Some(shortest) = waiting.iter().map(|(_, from)| backlog(*from)).min() else { return };
        let backlog_max = shortest.max(STEP_WORK as u64).saturating_mul(BACKLOG_SPREAD);
        let (near, far): (Vec<_>, Vec<_>) =
            waiting.iter().copied().partition(|(_, from)| backlog(*from) <= backlog_max);
        let next_seq = near.iter().map(|(_, from)| *from).min().unwrap_or(1);
        let message_cost = SUBJECTS_PER_MESSAGE + state.bytes / state.msgs.max(1) / BYTES_PER_SUBJECT;
        let is_slower =
            backlog(next_seq).saturating_mul(message_cost) > state.subjects.saturating_mul(near.len() as u64);
        if std::mem::take(&mut self.was_interrupted) || is_slower {
            self.queue.extend(waiting.iter().map(|(id, _)| *id));
            self.counting = self.queue.pop_front().and_then(|id| {
                let consumer = set.give_out(id)?;
                let from = consumer.cursor().count_from();
                Some((id, steps_for(consumer.config(), from)))
            });
            return;
        }
        self.queue.extend(far.iter().map(|(id, _)| *id));
        let mut members = Vec::new();
        let mut filters = FilterIndex::default();
        for (id, _) in near {
            let Some(consumer) = set.give_out(id) else { continue };
            // A consumer that was reset while it waited is in the queue twice.
            if consumer.cursor().join_scan() {
                filters.insert(id, consumer.config().filters());
                members.push(id);
            }
        }
        self.scan = Some(Scan { members, filters, found: MatchResult::new(), next_seq, last_seq: durable_seq });
    }
}

/// Returns the steps for the messages of a consumer from a sequence on.
pub(super) fn steps_for(config: &ConsumerConfig, from: u64) -> CountSteps {
    CountSteps::new(config.filters().iter().map(|filter| Filter::new(filter.as_bytes())).collect(), from)
}

impl Scan {
    /// Reads the next messages. Returns whether it has reached the end of the stream.
    fn read(
        &mut self,
        set: &mut ConsumerSet,
        store: &mut dyn StreamStore,
        loaded: &mut StoredMessage,
        durable_seq: u64,
    ) -> store::Result<bool> {
        // It reads as many more as were stored since the last turn, or fast publishers would keep it from ending.
        let mut added = durable_seq.saturating_sub(std::mem::replace(&mut self.last_seq, durable_seq)).min(ADDED_MAX);
        let mut work = 0;
        while work < STEP_WORK {
            if !store.load_next_into(&[], self.next_seq, loaded)? || loaded.seq > durable_seq {
                return Ok(true);
            }
            self.next_seq = loaded.seq + 1;
            let matched = self.tally(set, loaded.seq, &loaded.subject, 1);
            if added == 0 {
                work += 1 + matched + (loaded.headers.len() + loaded.payload.len()) / 1024;
            }
            added = added.saturating_sub(1);
        }
        Ok(false)
    }

    /// Passes a message to the members that may want it. Returns how many they are.
    fn tally(&mut self, set: &mut ConsumerSet, seq: u64, subject: &[u8], change: i64) -> usize {
        self.filters.find_filtered(subject, &mut self.found);
        for id in self.filters.unfiltered().iter().chain(&self.found.plain) {
            if let Some(consumer) = set.give_out(*id) {
                consumer.tally(seq, subject, change);
            }
        }
        self.filters.unfiltered().len() + self.found.plain.len()
    }
}
