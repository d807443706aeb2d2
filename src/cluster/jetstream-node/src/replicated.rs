//! [`Replicated`]: a replica of a stream, and what follows from its role: subscriptions, reports, reads and responses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream::{Delivered, Input, Stream};
use jetstream_api::StreamConfig;
use jetstream_meta::StreamReport;
use jetstream_replica::{
    Applied, LocalFault, Maintenance, ReplicaOutput, ReplicaParts, ReplicaRole, StreamLeader, StreamReplica, StreamSpec,
};
use raft_group::{Bug, HostEffect, HostInput, RaftContext, ReadId, ServerId};

use crate::generation::Generation;
use crate::hand_over::HandOver;
use crate::host::{Availability, Effect, Event, Host};
use crate::kept_consumers;
use crate::runner::not_leading;
use crate::standalone::{MAINTENANCE_DELAY, MAINTENANCE_PAUSE};
use crate::waiters::{Awaited, Waiter, Waiters};

/// How long the messages of a stream that was standalone wait for it to lead its new group.
///
/// Its first snapshot and the group take about twenty syncs in series, which is a minute if each takes 3 s.
const LEAD_WAIT_MAX: Duration = Duration::from_secs(90);

pub(crate) struct Replicated {
    pub(crate) replica: StreamReplica,
    /// The consumers that it could not run when it last led, each with the reason.
    pub(crate) offline_consumers: BTreeMap<String, String>,
    /// Until then it takes no part in its group, and messages wait.
    pub(crate) is_started: bool,
    /// Requests that wait for a read that is under way, and those that came after it began.
    reading: Option<Box<(ReadId, Vec<Waiter>)>>,
    pub(crate) next_reads: Vec<Waiter>,
    /// A stream that was standalone keeps its subjects until this time, and its messages wait for it to lead.
    pub(crate) awaits_lead_until: Option<Moment>,
    /// What the configuration and the subscriptions of the host were last derived from.
    compared: Option<ConfigBasis>,
    pub(crate) hand_over: Option<Box<HandOver>>,
    /// Whether a client has asked for the step-down that begins in this round.
    pub(crate) is_step_down_requested: bool,
    /// Whether it leads because of such a request.
    pub(crate) leads_on_request: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct ConfigBasis {
    applied_version: Option<u64>,
    wanted_version: u64,
    leads: bool,
}

impl Replicated {
    /// Opens a replica with the logs that this server has of its stream. `contents` is a stream that was standalone until now.
    pub(crate) fn open(
        spec: StreamSpec,
        contents: Option<Applied>,
        host: &mut impl Host,
    ) -> Result<Box<Self>, LocalFault> {
        let stream = spec.assignment.stream;
        let now = host.context().now.mono;
        let awaits_lead_until = contents.is_some().then(|| now + LEAD_WAIT_MAX);
        let settings = host.replica_settings(stream);
        let log_trust = &host.log_trust();
        let logs = host.take_logs(stream);
        let states = logs.iter().map(|log| log.state).filter(|_| !Bug::FailedOpenForgetsLogs.is_on()).collect();
        let opened =
            StreamReplica::open(ReplicaParts { settings, spec, log_trust, logs, contents }, host.context().rng);
        // A full disk is a reason to try again. Without its logs, the replica would then report that it has no entries, and quorum
        // recovery would continue without messages that only this server has.
        let replica = opened.inspect_err(|_| host.keep_logs(states))?;
        Ok(Box::new(Self {
            replica,
            offline_consumers: BTreeMap::new(),
            is_started: false,
            reading: None,
            next_reads: Vec::new(),
            awaits_lead_until,
            compared: None,
            hand_over: None,
            is_step_down_requested: false,
            leads_on_request: false,
        }))
    }

    pub(crate) fn start(&mut self, host: &mut impl Host) {
        if !std::mem::replace(&mut self.is_started, true) {
            let spec = self.replica.spec();
            host.perform(Effect::Register(spec.assignment.stream, spec.config.storage));
            // A server heartbeat may have shown a loss since the replica was opened.
            self.replica.handle_log_trust(&host.log_trust());
            self.find_first_consumers(host);
        }
    }

    /// Prepares the replica to begin a stream that has lost its state. One that was standalone until now has lost nothing.
    pub(crate) fn find_first_consumers(&mut self, host: &impl Host) {
        if self.awaits_lead_until.is_none() {
            let created = self.replica.spec().created;
            self.replica.set_first_consumers(|| kept_consumers::read(created, host));
        }
    }

    /// See [`kept_consumers::report`]. Returns false on a follower.
    pub(crate) fn report_consumers(&mut self, is_complete: bool, host: &mut impl Host) -> bool {
        let Some(stream) = self.replica.led_stream() else { return false };
        kept_consumers::report(stream, &self.offline_consumers, is_complete, host);
        true
    }

    /// Returns the leader, if it may respond to requests.
    pub(crate) fn leader(&mut self, host: &mut impl Host) -> Option<&mut StreamLeader> {
        self.replica.leader(&host.servers(), host.context().now.mono)
    }

    /// Returns the configuration in force. Mostly it is that of the cluster metadata, which needs no memory of its own.
    pub(crate) fn config(&mut self) -> Arc<StreamConfig> {
        let wanted = Arc::clone(&self.replica.spec().config);
        let config = self.replica.config();
        if *config == *wanted { wanted } else { Arc::new(config.clone()) }
    }

    pub(crate) fn is_accepting(&mut self, host: &mut impl Host) -> bool {
        self.is_started
            && self.awaits_lead_until.is_none()
            && !self.hand_over.as_ref().is_some_and(|it| it.holds_messages())
            && self.replica.is_accepting(&host.servers(), host.context().now.mono)
    }

    /// Whether the publishers of this replica wait for a disk to free space.
    pub(crate) fn awaits_rewrites(&self, host: &mut impl Host) -> bool {
        let Some(group) = self.replica.group() else { return false };
        if self.replica.role() != ReplicaRole::Leading {
            return false;
        }
        let servers = host.servers();
        let context = host.context();
        context.environment.disk_room().awaits_rewrites
            || group.awaits_rewrites(RaftContext { now: context.now.mono, servers: &servers })
    }

    /// Takes something from the links or the log.
    pub(crate) fn handle_host(&mut self, input: HostInput, host: &mut impl Host) {
        if let HostInput::Control(from, control) = &input
            && HandOver::handle_control(&mut self.hand_over, *from, control, &mut self.replica, host)
        {
            return;
        }
        if let (HostInput::Server(change), Some(hand_over)) = (&input, &mut self.hand_over) {
            hand_over.handle_server(*change, &self.replica, host);
        }
        let servers = host.servers();
        let context = host.context();
        if self.replica.take_room_for(&input, &servers, &context) {
            self.replica.handle_host(input, &servers, context.now.mono);
        }
    }

    /// Takes a message of a client.
    #[inline]
    pub(crate) fn handle_message(&mut self, input: &Input<'_>, host: &mut impl Host) {
        if !self.hand_over.as_mut().is_some_and(|it| it.pass_on(input, host)) {
            self.replica.handle(input, &mut host.context());
        }
    }

    /// Lets the replica take a step. Its outputs wait for [`Self::perform_outputs`].
    pub(crate) fn advance(&mut self, host: &mut impl Host) -> Delivered {
        let servers = host.servers();
        if self.has_due_reads() {
            // After a refusal the replica does not serve, so the requests fail.
            let waiting = std::mem::take(&mut self.next_reads);
            let read = self.replica.request_read();
            self.reading = read.ok().map(|read| Box::new((read, waiting)));
        }
        if let Some(hand_over) = &mut self.hand_over {
            hand_over.feed(&mut self.replica, host);
        }
        let delivered = self.replica.advance(&servers, &mut host.context());
        if self.review_hand_over(host) { Delivered::More } else { delivered }
    }

    /// Begins, continues or ends a planned change of leader. Returns whether another round is due.
    pub(crate) fn review_hand_over(&mut self, host: &mut impl Host) -> bool {
        let mut is_due = false;
        if let Some(hand_over) = &mut self.hand_over {
            hand_over.review(&self.replica, host);
            self.leads_on_request |= hand_over.was_requested();
            is_due = hand_over.is_over() || hand_over.can_feed(&mut self.replica, host);
            if !hand_over.is_over() {
                return is_due;
            }
            self.replica.set_taking_over(false);
        }
        self.hand_over = HandOver::begin(&self.replica, std::mem::take(&mut self.is_step_down_requested), host);
        is_due
    }

    /// Hands the leadership to a server for the sake of balance, if that voter is current and no client has chosen this leader.
    pub(crate) fn yield_to(&mut self, server: ServerId, host: &mut impl Host) -> bool {
        let servers = host.servers();
        let now = host.context().now.mono;
        let status = self.replica.status(&servers, now).raft;
        !self.leads_on_request
            && HandOver::is_possible(&self.replica, host)
            && status.is_some_and(|group| group.next_in_turn(|it| it == server).is_some())
            && self.replica.step_down(&servers, now, |it| it == server).is_ok()
    }

    pub(crate) fn has_due_reads(&self) -> bool {
        self.reading.is_none() && !self.next_reads.is_empty()
    }

    pub(crate) fn next_deadline(&mut self, host: &mut impl Host) -> Option<Timestamp> {
        let now = host.context().now;
        let hand_over = self.hand_over.as_ref().and_then(|it| it.next_deadline(now.mono));
        let waits = self.awaits_lead_until.into_iter().chain(hand_over).map(|until| now.wall + until.since(now.mono));
        self.replica.next_deadline(now).into_iter().chain(waits).min()
    }

    /// Passes on the outputs of the replica, then what follows from its role. Returns the stream if it has left its group.
    pub(crate) fn perform_outputs(
        &mut self,
        generation: &mut Generation,
        waiters: &mut Waiters,
        host: &mut impl Host,
    ) -> Option<Box<Stream>> {
        let id = self.replica.spec().assignment.stream;
        let now = host.context().now;
        let mut standalone = None;
        while let Some(output) = self.replica.poll_output() {
            let effect = match output {
                ReplicaOutput::Host(HostEffect::Send(to, message))
                    if self.replica.may_delay(&message, &host.servers(), now.mono) =>
                {
                    Effect::SendSoon(to, message)
                }
                ReplicaOutput::Host(effect) => Effect::Raft(effect),
                ReplicaOutput::Work(work) => Effect::Work(work),
                ReplicaOutput::Subscription(change) => Effect::Subscription(change),
                ReplicaOutput::EraseLog(urgency) => Effect::EraseLog(urgency),
                ReplicaOutput::Dropped(count) => Effect::Dropped(count),
                ReplicaOutput::SlowingFor(server) => Effect::SlowingFor(server),
                ReplicaOutput::MaintenanceDue => Effect::MaintainAt(now.wall + MAINTENANCE_DELAY),
                ReplicaOutput::CommittedMembership(members) => {
                    Effect::Event(Event::Report(id, StreamReport::CommittedMembership(members)))
                }
                ReplicaOutput::Configured(config_version) => {
                    Effect::Event(Event::Report(id, StreamReport::Serving { config_version }))
                }
                ReplicaOutput::Released => Effect::Event(Event::LeftGroup),
                ReplicaOutput::Failed(_) => Effect::Event(Event::Failed),
                ReplicaOutput::Leading => {
                    generation.end(host);
                    let offline = self.replica.offline_consumers();
                    self.offline_consumers = offline.map(|(name, why)| (name.into(), why.into())).collect();
                    Effect::Event(Event::Leading)
                }
                ReplicaOutput::Resigned { has_quorum } => {
                    generation.end(host);
                    self.reading = None;
                    self.leads_on_request = false;
                    if has_quorum {
                        continue;
                    }
                    Effect::Event(Event::LostQuorum)
                }
                ReplicaOutput::ReadReady(read) => {
                    self.reading.take_if(|awaited| awaited.0 == read);
                    continue;
                }
                ReplicaOutput::Standalone(stream) => {
                    standalone = Some(stream);
                    continue;
                }
            };
            host.perform(effect);
        }
        if standalone.is_none() {
            self.follow_role(host);
            let replica = &mut self.replica;
            let mut memory = replica.memory();
            memory.unsynced_bytes += self.hand_over.as_deref().map_or(0, HandOver::waiting_bytes);
            host.perform(Effect::Count(replica.spec().config.storage, replica.footprint(), memory));
            waiters.release(|position| replica.durability(position).is_some());
            waiters.answer(host.context().outputs, |awaited| {
                let Awaited::Change(position) = awaited else { return Some(Err(not_leading())) };
                replica.durability(position).map(|is_durable| if is_durable { Ok(()) } else { Err(not_leading()) })
            });
        }
        standalone
    }

    /// Subscribes to the stream's subjects while the replica leads, and shows its role and configuration.
    ///
    /// A leader is shown only after its subscriptions exist, and anything else before they end. Otherwise a client could learn of
    /// a leader from a response, and then find no responder for its message.
    fn follow_role(&mut self, host: &mut impl Host) {
        let hand_over = self.hand_over.as_deref();
        let is_sharing = hand_over.is_some_and(HandOver::is_active);
        let is_giving = hand_over.is_some_and(HandOver::is_giving);
        let is_transferring = self.replica.group().is_some_and(|group| group.is_handing_over());
        let availability = match self.replica.role() {
            ReplicaRole::Leading if is_transferring || is_sharing => Availability::HandingOver,
            ReplicaRole::Leading => Availability::Serving,
            ReplicaRole::Following { is_current: true } => Availability::Current,
            ReplicaRole::Following { is_current: false } => Availability::Behind,
            ReplicaRole::Released | ReplicaRole::Failed => Availability::Ended,
        };
        let leads = self.replica.role() == ReplicaRole::Leading;
        let now = host.context().now.mono;
        let leader =
            self.replica.group().filter(|_| self.awaits_lead_until.is_some()).and_then(raft_group::RaftGroup::leader);
        let is_decided = leads || leader.is_some_and(|leader| leader != host.servers().server());
        let has_waited = self.awaits_lead_until.take_if(|until| is_decided || *until <= now).is_some();
        if availability != Availability::Serving {
            host.perform(Effect::Availability(availability));
        }
        if leads {
            host.perform(Effect::Withdraw(is_transferring && !is_sharing));
        }
        let basis = ConfigBasis {
            applied_version: self.replica.applied().and_then(Applied::config_version),
            wanted_version: self.replica.spec().config_version,
            leads,
        };
        if self.compared.replace(basis) != Some(basis) || has_waited {
            let config = self.config();
            host.perform(Effect::Configure(Arc::clone(&config)));
            if leads {
                host.perform(Effect::Subscribe(config));
            } else if self.awaits_lead_until.is_none() && !is_giving {
                host.perform(Effect::Unsubscribe);
            }
        }
        if availability == Availability::Serving {
            host.perform(Effect::Availability(availability));
        }
    }

    pub(crate) fn maintain(&mut self, has_time: impl Fn() -> bool, host: &mut impl Host) {
        let now = host.context().now;
        self.replica.set_disk_room(host.context().environment.disk_room());
        loop {
            match self.replica.maintain(now) {
                Maintenance::More if has_time() => {}
                Maintenance::More => return host.perform(Effect::MaintainAt(now.wall + 2 * MAINTENANCE_PAUSE)),
                Maintenance::At(at) => return host.perform(Effect::MaintainAt(at)),
                Maintenance::Done => return,
            }
        }
    }
}
