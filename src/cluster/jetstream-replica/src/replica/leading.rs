//! [`Proposals`]: when the changes of a leader's stream become entries.
//!
//! A round is proposed while fewer than two entries are in flight, or once it is large. A round that no client waits for, such as
//! deliveries and acknowledgements without a reply subject, first waits a moment for other changes: each entry costs a sync on
//! every replica.
//!
//! The price is that a new leader repeats the deliveries of the last `ROUND_DELAY`, and does not confirm their
//! acknowledgements.
//!
//! If commits are slow and clients return after each, they all share one entry at a time, see [`Gathering`]. A second entry would
//! only wait for the sync of the first.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now, Timestamp};
use disk::Gathering;
use jetstream::{Delivered, LimitStep, LimitSteps, StreamContext};
use level::Level;
use raft_group::{LogPoint, RaftGroup, Refusal};
use store::Position;

use super::{ReplicaOutput, StreamSpec};
use crate::change::level_of;
use crate::{LocalFault, StreamLeader};

/// Messages that one consumer may deliver before others get their turn.
const DELIVERY_BUDGET: usize = 256;
const ENTRIES_IN_FLIGHT_MAX: u64 = 2;
/// A round of this size is proposed at once.
const ROUND_BYTES_MAX: usize = 64 << 10;
/// How long a round is held back if no client waits for it.
const ROUND_DELAY: Duration = Duration::from_millis(10);
/// The same if only reports need it. Among many filtered consumers, such rounds would otherwise come between any two messages.
const NOTE_DELAY: Duration = Duration::from_millis(50);

/// What a [`StreamLeader`] keeps about its rounds, for the time of one leadership.
#[derive(Debug)]
pub(crate) struct Proposals {
    pub(super) since: Timestamp,
    /// The position before the first change of this leadership.
    pub(super) start: Position,
    /// Entries that the group did not take because it hands the leadership over.
    unproposed: VecDeque<Bytes>,
    /// The last change in those entries.
    taken: Position,
    /// The last entry and the last change of each round that is proposed and not applied.
    pub(crate) rounds: VecDeque<(LogPoint, Position)>,
    /// Whether an API request waits for the recorded changes.
    is_urgent: bool,
    /// The changes that API requests wait for.
    awaited: Vec<Position>,
    pub(crate) gathering: Gathering,
    /// Whether the group was handing the leadership over at the last proposal.
    was_handing_over: bool,
    /// When the recorded changes are proposed at the latest, unless entries are in flight.
    round_due: Option<Moment>,
    /// Until when they wait for the clients of the last commit.
    pause_end: Option<Moment>,
    /// The stream's own deadline, as it was last returned.
    timer_due: Option<Timestamp>,
    /// The newest version of the configuration that was recorded.
    config_version: Option<u64>,
    /// The removals that precede the next configuration.
    limit_steps: Option<Box<LimitSteps>>,
    /// What was reported in this leadership.
    reported_version: Option<u64>,
}

impl Proposals {
    /// `config_version` is that of the applied state.
    pub(crate) fn new(start: Position, config_version: Option<u64>, now: Timestamp) -> Self {
        Self {
            since: now,
            start,
            unproposed: VecDeque::new(),
            taken: start,
            rounds: VecDeque::new(),
            is_urgent: true,
            awaited: Vec::new(),
            gathering: Gathering::default(),
            was_handing_over: false,
            round_due: None,
            pause_end: None,
            timer_due: Some(now),
            config_version,
            limit_steps: None,
            reported_version: None,
        }
    }

    fn has_room(&self, group: &RaftGroup) -> bool {
        group.entries_in_flight() < if self.gathering.is_active() { 1 } else { ENTRIES_IN_FLIGHT_MAX }
    }
}

impl StreamLeader {
    pub(super) fn propose_now(&mut self) {
        self.proposals.is_urgent = true;
    }

    pub(super) fn propose_for_request(&mut self, position: Position) {
        self.proposals.awaited.push(position);
        self.propose_now();
    }

    /// Records the configuration of the meta log, unless the stream's log has it or a newer one.
    ///
    /// The first leader always does, so the log does not depend on the configuration with which a replica was created.
    /// Lower limits take their [`LimitSteps`] first. [`Delivered::More`] asks for the next one.
    pub(super) fn follow_spec(
        &mut self,
        spec: &StreamSpec,
        context: &mut StreamContext<'_>,
    ) -> Result<Delivered, LocalFault> {
        self.store().record_memory_sizes();
        if self.proposals.config_version >= Some(spec.config_version) {
            return Ok(Delivered::Idle);
        }
        let begun = self.proposals.limit_steps.take().filter(|steps| steps.lead_to(&spec.config));
        let steps = begun.or_else(|| LimitSteps::new(&spec.config, self.stream()).map(Box::new));
        // No change may precede the first configuration.
        if let Some(mut steps) = steps.filter(|_| self.proposals.config_version.is_some()) {
            let step = steps.step(self.stream(), context);
            if step != LimitStep::Done {
                self.proposals.limit_steps = Some(steps);
                self.proposals.is_urgent = true;
                return Ok(if step == LimitStep::Taken { Delivered::More } else { Delivered::Idle });
            }
        }
        self.configure((*spec.config).clone(), spec.config_version, context)?;
        self.proposals.config_version = Some(spec.config_version);
        self.proposals.is_urgent = true;
        Ok(Delivered::Idle)
    }

    /// Runs the stream's timers, and lets its consumers deliver.
    pub(super) fn run(&mut self, context: &mut StreamContext<'_>) -> Result<Delivered, LocalFault> {
        if self.proposals.timer_due.take_if(|due| *due <= context.now.wall).is_some() {
            let before = self.stream().store().assigned();
            self.stream().handle_timer(context)?;
            // The next step of an expiry waits for this one.
            self.proposals.is_urgent |= self.stream().store().assigned() != before;
        }
        let stream = self.stream();
        if stream.has_waiting() {
            // Neither store returns a request. The calls respond to duplicates and acknowledgements that change nothing.
            stream.start_sync(context);
            stream.start_consumer_syncs(context);
        }
        Ok(stream.deliver(DELIVERY_BUDGET, context))
    }

    /// Proposes the round if it is due; with `must`, whenever it has changes. `allowed` is the level of the cluster.
    pub(super) fn propose(
        &mut self,
        group: &mut RaftGroup,
        allowed: Level,
        context: &StreamContext<'_>,
        must: bool,
    ) -> Result<(), LocalFault> {
        let now = context.now;
        // The successor may have started from a snapshot, which has no batches.
        let was_handing_over = std::mem::replace(&mut self.proposals.was_handing_over, group.is_handing_over());
        if group.is_handing_over() && !was_handing_over {
            self.stream().fast_batches().repeat_all();
        }
        let has_batches = self.has_fast_batch_changes();
        let bytes = self.recorded_bytes() + usize::from(has_batches);
        let (messages, durable) = (self.stream().messages_in_flight(), self.stream().store().durable());
        let Proposals { awaited, gathering, .. } = &mut self.proposals;
        awaited.retain(|position| *position > durable);
        gathering.count(now.mono, || messages + awaited.len());
        self.proposals.pause_end = None;
        if bytes == 0 {
            self.proposals.is_urgent = false;
        } else {
            let is_only_notes = bytes == self.store().note_bytes();
            let latest = now.mono + if is_only_notes { NOTE_DELAY } else { ROUND_DELAY };
            let due = self.proposals.round_due.map_or(latest, |due| due.min(latest));
            self.proposals.round_due = Some(due);
            self.proposals.pause_end = self.proposals.gathering.pause_end(now.mono);
            let has_room = self.proposals.has_room(group) && self.proposals.pause_end.is_none();
            // While entries are in flight, clients wait for those, and not for notes.
            let is_awaited = !(is_only_notes && group.entries_in_flight() > 0) && self.stream().has_waiting();
            if must
                || bytes >= ROUND_BYTES_MAX
                || (has_room && (self.proposals.is_urgent || due <= now.mono || is_awaited))
            {
                if group.entries_in_flight() == 0 {
                    self.proposals.gathering.begin(now.mono);
                }
                if has_batches {
                    self.record_fast_batches();
                }
                let time = self.stream().round_time(context);
                let entries = self.take_entries(time);
                self.proposals.taken = self.stream().store().assigned();
                self.proposals.unproposed.extend(entries.into_iter().map(Bytes::from));
                self.proposals.is_urgent = false;
                self.proposals.round_due = None;
            }
        }
        while let Some(entry) = self.proposals.unproposed.front() {
            if level_of(entry) > allowed {
                return Err(LocalFault::AboveLevel { needed: level_of(entry), allowed });
            }
            match group.propose(entry.clone()) {
                Ok(point) => {
                    let Proposals { unproposed, rounds, taken, .. } = &mut self.proposals;
                    unproposed.pop_front();
                    while rounds.pop_front_if(|(_, position)| *position <= durable).is_some() {}
                    if unproposed.is_empty() {
                        rounds.push_back((point, *taken));
                    }
                }
                Err(Refusal::TooLarge) => return Err(LocalFault::Stopped { reason: Refusal::TooLarge.to_string() }),
                // Either the leadership ends, or the transfer does and they are proposed then.
                Err(_) => break,
            }
        }
        Ok(())
    }

    /// Whether all changes are applied, and so is the configuration of the meta log.
    pub(super) fn is_idle(&mut self, spec: &StreamSpec) -> bool {
        let assigned = self.stream().store().assigned();
        self.proposals.config_version >= Some(spec.config_version)
            && self.recorded_bytes() == 0
            && self.stream().is_durable(assigned)
    }

    /// Passes on the subscriptions of mirrors and sources, and what the meta group must learn.
    pub(super) fn report(&mut self, outputs: &mut VecDeque<ReplicaOutput>) {
        let version = self.applied().config_version();
        let stream = self.stream();
        outputs.extend(std::iter::from_fn(|| stream.next_subscription_change()).map(ReplicaOutput::Subscription));
        if std::mem::replace(&mut self.proposals.reported_version, version) != version {
            outputs.extend(version.map(ReplicaOutput::Configured));
        }
    }

    /// Returns when [`Self::run`] or [`Self::propose`] is due without an input.
    pub(super) fn next_deadline(&mut self, group: &RaftGroup, now: Now) -> Option<Timestamp> {
        self.proposals.timer_due = self.stream().next_deadline(now).map(|(at, _)| at);
        let round = self.proposals.pause_end.or(self.proposals.round_due).filter(|_| self.proposals.has_room(group));
        self.proposals.timer_due.into_iter().chain(round.map(|due| now.wall + due.since(now.mono))).min()
    }
}
