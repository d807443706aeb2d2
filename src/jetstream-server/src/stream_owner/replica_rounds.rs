//! How the owner runs a [`StreamReplica`]: inputs of links and log, then messages of clients, then one step and its effects.
//!
//! The inputs are always taken. Messages stay in the inbox while the replica accepts none, and a full inbox rejects further ones.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use clock::Moment;
use jetstream::{Delivered, Footprint, Outputs, StreamContext, TraceResult};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_replica::{ReplicaOutput, ReplicaRole, StreamLeader, StreamReplica, WorkDone};
use raft_group::{CommittedMembership, HostEffect, HostInput, Lane, ReadId};
use raft_node::{GroupOwner, Node, Registration};
use server_core::Batch;

use super::entrance::refuse;
use super::{MAINTENANCE_DELAY, OUTPUT_BYTES_MAX, Role, Round, Running, StreamOwner};
use crate::inbox::ReplicaInput;
use crate::sync_pool::Job;

/// A control message of this size ends the rounds of a thread. A worker continues.
const BULK_BYTES_MIN: usize = 64 << 10;

/// What has happened to a replica. The owner passes it on after it has released its claim, so the role may have changed again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ReplicaEvent {
    /// It serves as the leader, and has subscribed to the stream's subjects.
    Leading,
    /// It no longer does.
    Resigned {
        /// False if too many servers are gone.
        has_quorum: bool,
    },
    /// A membership for the meta group. It is repeated until the assignment shows it.
    CommittedMembership(CommittedMembership),
    /// The leader serves the configuration of this version. Each new leader reports it once more.
    Configured(u64),
    /// The stream has left its group, and the owner runs it as a standalone stream.
    Standalone,
    /// The meta log has placed the stream elsewhere, and the files are deleted.
    Released,
    /// A local fault has ended it.
    Failed,
}

/// A replica, and what its owner keeps for it.
pub(super) struct Hosted {
    pub(super) replica: StreamReplica,
    pub(super) node: Arc<Node>,
    /// `None` until the owner is started.
    pub(super) registration: Option<Registration>,
    /// Requests that wait for a read that is under way, and those that came after it began.
    reading: Option<(ReadId, Vec<Arc<dyn Send + Sync>>)>,
    pub(super) next_reads: Vec<Arc<dyn Send + Sync>>,
    /// A stream that was standalone keeps its subjects until this time, and its messages wait for it to lead.
    pub(super) awaits_lead_until: Option<Moment>,
    /// The versions of the applied and of the wanted configuration, and whether it led, when the configuration was last compared.
    compared: Option<(Option<u64>, u64, bool)>,
    /// Whether it has sent a large part of a transfer in this round.
    has_sent_bulk: bool,
    /// The latest time of any thread that has run it.
    now: Moment,
}

impl Hosted {
    pub(super) fn new(replica: StreamReplica, node: Arc<Node>) -> Box<Self> {
        Box::new(Self {
            replica,
            node,
            registration: None,
            reading: None,
            next_reads: Vec::new(),
            awaits_lead_until: None,
            compared: None,
            has_sent_bulk: false,
            now: Moment::default(),
        })
    }

    /// Returns the time of a batch. Another thread may have run the replica with a later one, and time must not go back.
    pub(super) fn now(&mut self, batch: &mut Batch) -> Moment {
        if self.now > batch.now.mono {
            batch.now.wall = batch.now.wall + self.now.since(batch.now.mono);
            batch.now.mono = self.now;
        }
        self.now = batch.now.mono;
        self.now
    }

    /// Returns the leader, if it may respond to requests.
    pub(super) fn leader(&mut self, batch: &mut Batch) -> Option<&mut StreamLeader> {
        let now = self.now(batch);
        self.replica.leader(&self.node.liveness(), now)
    }

    /// Returns the configuration in force. Mostly it is that of the meta log, which needs no memory of its own.
    pub(super) fn config(&mut self) -> Arc<StreamConfig> {
        let wanted = Arc::clone(&self.replica.spec().config);
        let config = self.replica.config();
        if *config == *wanted { wanted } else { Arc::new(config.clone()) }
    }

    fn is_accepting(&mut self) -> bool {
        self.awaits_lead_until.is_none() && self.replica.is_accepting(&self.node.liveness(), self.now)
    }
}

/// What a client receives if the leadership ends before its request is done.
pub(crate) fn not_leading() -> ApiError {
    ErrorCode::ClusterNotAvail.error()
}

impl GroupOwner for StreamOwner {
    fn receive(self: Arc<Self>, input: HostInput, batch: &mut Batch) {
        if self.inbox.lock().push_input(ReplicaInput::Host(input)) {
            batch.touch_owner(self);
        }
    }
}

impl StreamOwner {
    /// Takes the result of slow work and continues.
    pub(crate) fn handle_done(&self, done: WorkDone, batch: &mut Batch) {
        self.inbox.lock().push_input(ReplicaInput::Done(Box::new(done)));
        self.synced.notify_all();
        self.run_claimed(super::ROUNDS_MAX, batch);
    }

    /// Takes the result of slow work, and lets a worker continue.
    pub(crate) fn hand_over_done(self: Arc<Self>, done: WorkDone) {
        if self.inbox.lock().push_input(ReplicaInput::Done(Box::new(done))) {
            self.context.workers.push(Job::Run(Arc::clone(&self)));
        }
    }

    /// As [`StreamOwner::run_rounds`], for a replica.
    pub(super) fn run_replica(
        &self,
        running: &mut Running,
        rounds: usize,
        mut is_due: bool,
        batch: &mut Batch,
    ) -> Round {
        for _ in 0..rounds {
            match &running.replica {
                None => return Round::More,
                Some(hosted) if hosted.registration.is_none() => return Round::Done,
                Some(_) => {}
            }
            if !self.feed_replica(running, batch) && !is_due {
                return Round::Done;
            }
            is_due = self.step_replica(running, batch) == Delivered::More;
            // Entries and acknowledgements leave when the batch is flushed, and must not wait for the next parts.
            if running.replica.as_mut().is_some_and(|hosted| std::mem::take(&mut hosted.has_sent_bulk)) {
                break;
            }
        }
        if is_due || !self.inbox.lock().is_empty() { Round::More } else { Round::Done }
    }

    /// Hands the replica what waits in the inbox. Returns whether there was anything.
    pub(super) fn feed_replica(&self, running: &mut Running, batch: &mut Batch) -> bool {
        let Running { replica: Some(hosted), taken, outputs, .. } = running else { return false };
        let now = hosted.now(batch);
        let taken = taken.get_or_insert_default();
        taken.clear();
        let has_messages = self.inbox.lock().take_inputs(taken);
        let has_inputs = !taken.inputs.is_empty();
        let servers = hosted.node.liveness();
        for input in taken.inputs.drain(..) {
            match input {
                ReplicaInput::Host(input) => hosted.replica.handle_host(input, &servers, now),
                ReplicaInput::Done(done) => hosted.replica.handle_done(*done, now),
            }
        }
        if !has_messages {
            return has_inputs;
        }
        if !hosted.is_accepting() {
            // The step that follows ends the hold if the reason is over.
            return !self.inbox.lock().hold(true) || has_inputs;
        }
        self.inbox.lock().take_messages(taken);
        for reply in &taken.refused {
            refuse(&self.name, reply, outputs);
        }
        if let Some(leader) = hosted.leader(batch) {
            taken.listened_to.iter().for_each(|consumer| leader.stream().handle_interest(consumer));
        }
        let (mut traced, mut losses) = (std::mem::take(&mut taken.traced).into_iter().peekable(), Vec::new());
        for (place, input) in taken.iter().enumerate() {
            if let Some(awaited) = traced.next_if(|awaited| awaited.place == place) {
                let result = match hosted.leader(batch) {
                    Some(leader) => {
                        leader.stream().handle_traced(&input, awaited.is_only, &mut self.turn(batch, outputs))
                    }
                    None => TraceResult { refusal: not_leading().to_string(), ..TraceResult::default() },
                };
                losses.push((awaited.verdict, result));
            } else {
                hosted.replica.handle(&input, &mut self.turn(batch, outputs));
            }
            if outputs.len_bytes() >= OUTPUT_BYTES_MAX
                && let Some(leader) = hosted.leader(batch)
            {
                self.apply_subscription_changes(leader.stream());
                self.publish(outputs, batch);
            }
        }
        self.report_traces(losses, batch);
        true
    }

    /// Lets the replica advance, performs its effects, and publishes.
    fn step_replica(&self, running: &mut Running, batch: &mut Batch) -> Delivered {
        let Running { replica: Some(hosted), outputs, .. } = running else { return Delivered::Idle };
        let (now, servers) = (hosted.now(batch), hosted.node.liveness());
        if hosted.reading.is_none() && !hosted.next_reads.is_empty() {
            // After a refusal the replica does not serve, so the requests fail.
            let waiting = std::mem::take(&mut hosted.next_reads);
            hosted.reading = hosted.replica.request_read(&servers, now).ok().map(|read| (read, waiting));
        }
        let mut delivered = hosted.replica.advance(&servers, &mut self.turn(batch, outputs));
        drop(servers);
        self.perform_replica_outputs(running, batch);
        let Running { replica: Some(hosted), outputs, .. } = running else { return Delivered::More };
        let waits = hosted.awaits_lead_until.map(|until| batch.now.wall + until.since(now));
        if let Some(at) = hosted.replica.next_deadline(batch.now).into_iter().chain(waits).min()
            && self.deadline.set(at)
        {
            self.context.timers.push(at, Weak::clone(&self.me));
        }
        let has_reads = hosted.reading.is_none() && !hosted.next_reads.is_empty();
        if (hosted.is_accepting() && self.inbox.lock().hold(false)) || has_reads {
            delivered = Delivered::More;
        }
        self.publish(outputs, batch);
        delivered
    }

    /// Performs the replica's effects, and brings the owner in line with its role, configuration and size.
    pub(super) fn perform_replica_outputs(&self, running: &mut Running, batch: &mut Batch) {
        let Running { replica: Some(hosted), outputs, answers, waiting, events, .. } = running else { return };
        let mut standalone = None;
        while let Some(output) = hosted.replica.poll_output() {
            match output {
                ReplicaOutput::Host(HostEffect::Send(to, message))
                    if hosted.replica.may_delay(&message, &hosted.node.liveness(), hosted.now) =>
                {
                    if let Some(registration) = &hosted.registration {
                        registration.send_soon(to, message, batch);
                    }
                }
                ReplicaOutput::Host(effect) => {
                    hosted.has_sent_bulk |= matches!(&effect, HostEffect::Control(_, Lane::Bulk, control) if control.len() >= BULK_BYTES_MIN);
                    if let Some(registration) = &hosted.registration {
                        registration.perform(effect, batch);
                    }
                }
                ReplicaOutput::Work(work) => match self.me.upgrade() {
                    Some(me) if work.is_transfer() => self.context.transfer_pool.push(Job::Transfer(me, work)),
                    Some(me) => self.context.sync_pool.push(Job::Work(me, work)),
                    None => {}
                },
                ReplicaOutput::Subscription(change) => {
                    if let Some(me) = self.me.upgrade() {
                        me.fulfil(change);
                    }
                }
                ReplicaOutput::ReadReady(read) => _ = hosted.reading.take_if(|(awaited, _)| *awaited == read),
                ReplicaOutput::EraseLog => hosted.registration.iter().for_each(|it| it.erase_compacted()),
                ReplicaOutput::SlowingFor(server) => report_slowing(hosted, server),
                ReplicaOutput::MaintenanceDue => self.ask_maintenance(batch.now.wall + MAINTENANCE_DELAY),
                ReplicaOutput::Leading => {
                    self.next_tenure();
                    let offline = hosted.replica.offline_consumers();
                    *self.offline_consumers.lock() = offline.map(|(name, why)| (name.into(), why.into())).collect();
                    events.push(ReplicaEvent::Leading);
                }
                ReplicaOutput::Resigned { has_quorum } => {
                    self.next_tenure();
                    hosted.reading = None;
                    events.push(ReplicaEvent::Resigned { has_quorum });
                }
                ReplicaOutput::CommittedMembership(reported) => {
                    events.push(ReplicaEvent::CommittedMembership(reported))
                }
                ReplicaOutput::Configured(version) => events.push(ReplicaEvent::Configured(version)),
                ReplicaOutput::Released => events.push(ReplicaEvent::Released),
                ReplicaOutput::Failed(_) => events.push(ReplicaEvent::Failed),
                ReplicaOutput::Standalone(stream) => standalone = Some(stream),
            }
        }
        if let Some(stream) = standalone {
            return self.continue_standalone(running, stream, batch);
        }
        self.follow_role(hosted);
        let footprint = hosted.replica.footprint();
        self.count_usage(hosted, footprint);
        let replica = &mut hosted.replica;
        waiting.retain(|(position, _)| replica.durability(*position).is_none());
        for (position, answer) in std::mem::take(answers) {
            match replica.durability(position) {
                Some(is_durable) => answer(if is_durable { Ok(()) } else { Err(not_leading()) }, outputs),
                None => answers.push((position, answer)),
            }
        }
    }

    /// Subscribes to the stream's subjects while the replica leads, and publishes its role and configuration.
    fn follow_role(&self, hosted: &mut Hosted) {
        let role = hosted.replica.role();
        let (leads, now) = (role == ReplicaRole::Leading, hosted.now);
        let has_waited = hosted.awaits_lead_until.take_if(|until| leads || *until <= now).is_some();
        let group = hosted.replica.local_peer().and_then(|local_peer| local_peer.group());
        self.is_handing_over.store(group.is_some_and(|group| group.is_handing_over()), Ordering::Relaxed);
        if leads {
            self.set_withdrawn(self.is_handing_over.load(Ordering::Relaxed));
        } else {
            self.role.set(role.into());
        }
        let applied = hosted.replica.applied().and_then(|applied| applied.config_version());
        let state = Some((applied, hosted.replica.spec().config_version, leads));
        if std::mem::replace(&mut hosted.compared, state) == state && !has_waited {
            return;
        }
        let (old, config) = (self.config(), hosted.config());
        if old != config {
            self.config.store(Arc::clone(&config));
            // An owner that has left the account has given its reservation back.
            if let Some(me) = self.account.stream(&self.name).filter(|owner| std::ptr::eq(&**owner, self)) {
                self.account.record_updated(&me, &old, &config);
            }
        }
        if leads {
            self.subscribe(&config.subjects);
            self.role.set(Role::Leader);
        } else if hosted.awaits_lead_until.is_none() {
            self.unsubscribe();
        }
    }

    /// Sets what the replica counts for in the usage of its account.
    pub(super) fn count_usage(&self, hosted: &Hosted, footprint: Footprint) {
        self.account.usage().count(&self.usage, hosted.replica.spec().config.storage, footprint);
    }

    /// Runs `act` on the leader, if the replica may respond to requests. Its changes are proposed without delay.
    pub(super) fn act_on_leader<T>(
        &self,
        (hosted, outputs): (&mut Hosted, &mut Outputs),
        batch: &mut Batch,
        act: impl FnOnce(&mut StreamLeader, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        let leader = hosted.leader(batch)?;
        let before = leader.stream().assigned();
        let acted = act(leader, &mut self.turn(batch, outputs));
        if leader.stream().assigned() != before {
            hosted.replica.propose_now();
        }
        Some(acted)
    }
}

fn report_slowing(hosted: &Hosted, server: Option<raft_group::ServerId>) {
    let label = hosted.replica.label();
    let Some(id) = server else {
        return tracing::info!("JetStream stream '{label}' no longer slows down its publishers");
    };
    let name = hosted.node.server(id).map_or_else(|| id.to_string(), |server| server.name.clone());
    tracing::warn!(
        "JetStream stream '{label}' slows down its publishers, so that its replica on {name:?} can catch up"
    );
}
