//! [`Shell`]: passes the inbox to the runner of a stream and performs its effects, during one claim. It decides nothing.

use std::ops::Deref;
use std::sync::atomic::{AtomicU8, AtomicU32, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream::{
    BatchKind, Delivered, Environment, Footprint, InputKind, InterestWatch, Need, OutputMessage, Outputs,
    PublishLimits, StreamContext, TraceResult, unstored,
};
use jetstream_api::{ApiError, ErrorCode, PubAckResponse, StorageType, StreamConfig};
use jetstream_meta::ClusterMetadata;
use jetstream_node::{Availability, Effect, Event, Generation, Host, Storage, StreamRunner, Unconfirmed};
use jetstream_replica::{ReplicaSettings, SyncSettings};
use memory_budget::{Cause, Held, Taken};
use monitor_api::message_trace::TraceJetStream;
use raft_group::{HostEffect, Lane, Liveness, LogTrust, ServerId, StoredLog, StreamId};
use raft_node::{GroupOwner, LogKind, Node, Registration};
use server_core::{Batch, Congestion, HandOverMember, Message, PeerKind, Shares, UnconfirmedPeer, publish_all};
use threads::fault::{self, Fault};

use super::{StreamOwner, record_slowed, uncount_memory};
use crate::inbox::Inbox;
use crate::pool::{Job, Pool};

/// A part of a transfer of this size ends the rounds of a thread. A worker continues.
const BULK_BYTES_MIN: usize = 64 << 10;

/// A round with so many messages is the last one while a command waits.
const FLOOD_MIN: usize = 1024;

/// How long acknowledgements for which nothing waits stay in the inbox, unless another message takes them along.
const DEFERRAL: Duration = Duration::from_millis(5);

/// What the shell keeps between two claims.
#[derive(Default)]
pub(super) struct Workspace {
    /// What was taken from the inbox; `None` while the stream is idle.
    taken: Option<Box<Inbox>>,
    /// What that counts for in the memory budget, until the stream has counted it.
    round: Taken,
    outputs: Outputs,
    /// What is passed on at the end of the claim.
    events: Vec<Event>,
    registration: Option<Box<Registration>>,
    hand_over: Option<Box<HandOverMember>>,
    /// Whether messages wait in the inbox until the runner accepts them.
    is_holding: bool,
    /// The latest time of any thread that has held the claim.
    now: Moment,
}

/// Whether a stream has something left to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Round {
    Done,
    More,
}

/// What the holder of the claim sets and any thread reads.
#[derive(Debug, Default)]
pub(super) struct SharedStatus {
    availability: AtomicU8,
    generation: AtomicU32,
}

/// The server as the runner of a stream sees it.
pub(crate) struct Shell<'a> {
    owner: &'a StreamOwner,
    environment: StreamEnvironment<'a>,
    workspace: &'a mut Workspace,
    batch: &'a mut Batch,
    /// Whether this thread has something more urgent to do than another round.
    ends_rounds: bool,
    /// Whether it runs maintenance, whose steps may take longer than the pause between them.
    pub(super) is_maintaining: bool,
}

/// The account and the server as a stream sees them.
struct StreamEnvironment<'a> {
    owner: &'a StreamOwner,
    may_read_files: bool,
    clock_doubt: Option<Duration>,
}

/// What is known of all servers.
pub(crate) struct Servers(arc_swap::Guard<Arc<Liveness>>);

impl Workspace {
    pub(super) fn take_events(&mut self) -> Vec<Event> {
        if self.needs_disk() { Vec::new() } else { std::mem::take(&mut self.events) }
    }

    pub(super) fn is_replica(&self) -> bool {
        self.registration.is_some()
    }

    /// Whether a replica in memory has left effects to a thread that may wait for the disk.
    pub(super) fn needs_disk(&self) -> bool {
        self.registration.as_ref().is_some_and(|registration| registration.has_postponed())
    }
}

impl SharedStatus {
    /// In the order of their declaration.
    const AVAILABILITIES: [Availability; 5] = [
        Availability::Serving,
        Availability::HandingOver,
        Availability::Current,
        Availability::Behind,
        Availability::Ended,
    ];

    pub(super) fn availability(&self) -> Availability {
        Self::AVAILABILITIES[usize::from(self.availability.load(Ordering::Acquire))]
    }

    pub(super) fn generation(&self) -> Generation {
        Generation(self.generation.load(Ordering::Acquire))
    }
}

/// Makes the time of a batch that of the stream, and returns the doubt about it.
fn adjust_time(owner: &StreamOwner, workspace: &mut Workspace, batch: &mut Batch) -> Option<Duration> {
    let mut doubt = None;
    if let Some(cluster) = owner.context.membership() {
        doubt = cluster.node().clock_doubt();
        batch.now = cluster.node().correct_time(batch.now);
    }
    // Another thread may have run a replica with a later time, and its time must not go back.
    if workspace.now > batch.now.mono && workspace.registration.is_some() {
        batch.now.wall = batch.now.wall + workspace.now.since(batch.now.mono);
        batch.now.mono = workspace.now;
    }
    workspace.now = batch.now.mono;
    doubt
}

impl<'a> Shell<'a> {
    pub(super) fn new(owner: &'a StreamOwner, workspace: &'a mut Workspace, batch: &'a mut Batch) -> Self {
        let clock_doubt = adjust_time(owner, workspace, batch);
        workspace.registration.iter_mut().for_each(|registration| registration.perform_postponed(batch));
        let environment = StreamEnvironment { owner, may_read_files: true, clock_doubt };
        Self { owner, environment, workspace, batch, ends_rounds: false, is_maintaining: false }
    }

    /// Runs rounds until nothing is left, or `rounds` are over. `is_due`: the first one runs even if the inbox is empty.
    pub(super) fn run_rounds(&mut self, runner: &mut StreamRunner, rounds: usize, mut is_due: bool) -> Round {
        for _ in 0..rounds {
            if !self.feed(runner) && !is_due {
                return Round::Done;
            }
            is_due = runner.advance(self) == Delivered::More;
            self.end_round();
            if self.workspace.is_holding && runner.is_accepting(self) {
                self.workspace.is_holding = false;
                is_due = true;
                self.owner.inbox.lock().hold(false);
            }
            if std::mem::take(&mut self.ends_rounds) || (!disk::may_wait() && runner.may_take_long()) {
                break;
            }
        }
        if is_due || !self.owner.inbox.lock().is_empty() { Round::More } else { Round::Done }
    }

    /// As [`Self::run_rounds`] for a stream in files on a thread that must not wait. What needs a file is left to a worker.
    pub(super) fn run_from_memory(&mut self, runner: &mut StreamRunner, rounds: usize) -> Round {
        let queues = self.owner.context.queues;
        for _ in 0..rounds {
            let mut inbox = self.owner.inbox.lock();
            if inbox.is_empty() {
                return Round::Done;
            }
            match if inbox.has_few_requests() { runner.need(inbox.iter()) } else { Need::Disk } {
                Need::Memory => {}
                // They must not take the room of other messages.
                Need::DiskLater
                    if inbox.len() < queues.messages_max / 2 && inbox.len_bytes() < queues.bytes_max / 2 =>
                {
                    inbox.defer();
                    drop(inbox);
                    self.perform(Effect::WakeAt(self.batch.now.wall + DEFERRAL));
                    return Round::Done;
                }
                Need::DiskLater | Need::Disk => break,
            }
            let mut taken = self.workspace.taken.take().unwrap_or_default();
            taken.clear(self.owner.context.published.memory.kept_bytes());
            inbox.take_counted(&mut taken, usize::MAX, &self.owner.memory, &mut self.workspace.round);
            drop(inbox);
            self.end_round();
            self.environment.may_read_files = false;
            let delivered = runner.run_from_memory(taken.iter(), self);
            self.workspace.taken = Some(taken);
            if delivered == Delivered::More {
                break;
            }
        }
        Round::More
    }

    /// Passes the runner what waits in the inbox, or a part of a long one. Returns whether there was anything.
    ///
    /// A leader checks its window only between rounds, and each replica copies a round several times. But a hand-over ends when a round
    /// has left nothing to pass on, so it takes all.
    pub(super) fn feed(&mut self, runner: &mut StreamRunner) -> bool {
        let takes_part = self.workspace.is_replica() && self.workspace.hand_over.is_none();
        let part_bytes = || self.owner.context.published.memory.replication().max() as usize / 4;
        self.feed_up_to(runner, if takes_part { part_bytes() } else { usize::MAX }, true)
    }

    /// The same with all messages, also those that wait for the disk. A request must not overtake them: they would survive a purge.
    pub(crate) fn feed_all(&mut self, runner: &mut StreamRunner) {
        self.feed_up_to(runner, usize::MAX, false);
    }

    /// Passes at most about so many bytes of messages.
    fn feed_up_to(&mut self, runner: &mut StreamRunner, bytes_max: usize, may_await_disk: bool) -> bool {
        let mut inbox = self.owner.inbox.lock();
        if inbox.has_nothing() {
            return false;
        }
        let mut taken = self.workspace.taken.take().unwrap_or_default();
        taken.clear(self.owner.context.published.memory.kept_bytes());
        let has_messages = inbox.take_inputs(&mut taken);
        let has_payloads = inbox.has_payloads();
        let inbox_bytes = inbox.len_bytes();
        drop(inbox);
        let mut is_fed = !taken.inputs.is_empty();
        for input in taken.inputs.drain(..) {
            runner.handle_input(input, self);
        }
        let is_accepting = has_messages && runner.is_accepting(self);
        let admitted_bytes = if !is_accepting {
            None
        } else if may_await_disk && has_payloads && !self.owner.subjects.is_retired() {
            runner.admit_publishes(inbox_bytes, self)
        } else {
            // Requests need no space, and a stream that ends has no later round for its messages.
            Some(usize::MAX)
        };
        if let Some(admitted_bytes) = admitted_bytes {
            let bytes_max = bytes_max.min(admitted_bytes);
            self.owner.inbox.lock().take_counted(&mut taken, bytes_max, &self.owner.memory, &mut self.workspace.round);
            // They may have arrived while this thread waited for the claim. A reader from the time of sending would miss them.
            self.batch.now = self.owner.context.clock.now();
            self.environment.clock_doubt = adjust_time(self.owner, self.workspace, self.batch);
            self.workspace.is_holding = false;
            is_fed = true;
            self.ends_rounds |= taken.len() >= FLOOD_MIN && self.owner.callers.are_present();
            if let Err(fault) = fault::catch(|| self.pass_messages(runner, &mut taken)) {
                // A failed runner rejects each of them.
                self.fail(runner, &fault);
                self.pass_messages(runner, &mut taken);
            }
            taken.clear(self.owner.context.published.memory.kept_bytes());
        } else if has_messages {
            // The step that follows ends the hold if the reason is over. A wait for the disk ends with a timer instead.
            self.workspace.is_holding = !is_accepting;
            is_fed |= !self.owner.inbox.lock().hold(true);
        }
        self.workspace.taken = Some(taken);
        is_fed
    }

    fn pass_messages(&mut self, runner: &mut StreamRunner, taken: &mut Inbox) {
        let owner = self.owner;
        let published = &self.owner.context.published;
        for reply in &taken.refused {
            let response = PubAckResponse::refused(&owner.name, ErrorCode::StreamTooManyRequests.error());
            let body = jetstream_api::json::encode(&response);
            self.workspace.outputs.send(reply, b"", b"NATS/1.0 429 Too Many Requests\r\n\r\n", &body);
        }
        for consumer in &taken.listened_to {
            runner.handle_interest(consumer);
        }
        // A follower turns publishes away, unless it passes them on in a hand-over. Only those with a reply subject learn of that.
        // So does a stream that has ended with its server.
        let turns_away = match owner.status.availability() {
            Availability::Current | Availability::Behind => self.workspace.hand_over.is_none(),
            Availability::Ended => owner.context.is_stopping(),
            Availability::Serving | Availability::HandingOver => false,
        };
        if turns_away {
            for _ in taken.iter().filter(|input| input.kind == InputKind::Publish && input.reply.is_empty()) {
                record_slowed(owner, Cause::LostLeadership);
            }
        }
        let mut awaited = std::mem::take(&mut taken.traced).into_iter().peekable();
        let mut results = Vec::new();
        for (place, input) in taken.iter().enumerate() {
            match awaited.next_if(|awaited| awaited.place == place) {
                Some(awaited) => results.push((awaited.verdict, runner.handle_traced(&input, awaited.is_only, self))),
                None => runner.handle_message(&input, self),
            }
        }
        for (verdict, result) in results {
            let event = traced(&owner.name, self.batch.now.wall, result);
            verdict.tell(self.batch, published, &published.view(), event);
        }
    }

    /// Ends the stream after a panic in it. What it was about to publish is dropped.
    pub(super) fn fail(&mut self, runner: &mut StreamRunner, fault: &Fault) {
        let account = self.owner.account.name();
        let name = &self.owner.name;
        fault.report(format_args!("the JetStream stream '{account} > {name}' has ended"));
        if fault::catch(|| runner.fail(self)).is_err() {
            tracing::error!("What was left of the JetStream stream '{account} > {name}' could not be released");
        }
        self.workspace.outputs = Outputs::default();
        self.workspace.is_holding = false;
        self.owner.inbox.lock().hold(false);
        let _ = runner.advance(self);
        self.end_round();
    }

    fn end_round(&mut self) {
        self.owner.memory.end_round(std::mem::take(&mut self.workspace.round));
    }

    /// Gives back the room of messages that came and went. Many streams that are used in turn would each keep their own.
    pub(super) fn release_buffers(&mut self) {
        self.workspace.taken = None;
        if self.workspace.outputs.is_empty() {
            self.workspace.outputs = Outputs::default();
        }
        self.owner.inbox.lock().release();
    }

    fn node(&self) -> &'a Arc<Node> {
        self.owner.context.membership().expect("only a cluster assigns replicas").node()
    }

    fn start_job(&mut self, pool: &Pool, job: Job) {
        self.ends_rounds |= self.owner.me.upgrade().is_some_and(|me| pool.push(me, job, self.batch));
    }

    fn publish(&mut self) {
        let outputs = &mut self.workspace.outputs;
        let published = &self.owner.context.published;
        if outputs.is_empty() {
            return;
        }
        let messages = outputs.iter().filter_map(|output| {
            let header_length = (output.header_length > 0).then_some(output.header_length);
            let OutputMessage { to, subject, reply, body, is_request, .. } = output;
            let message = Message::checked(unstored::untagged(to), reply, header_length, body)?;
            Some((Message { shown: protocol::Word::required(unstored::untagged(subject))?, ..message }, is_request))
        });
        // The connection whose thread runs the stream is not the sender of these messages.
        let of_connection = std::mem::take(&mut self.batch.awaited);
        publish_all(self.batch, &published.counters, &published.view(), self.owner.account.state(), messages);
        let awaited = std::mem::replace(&mut self.batch.awaited, of_connection);
        if !awaited.is_empty() && self.owner.config.load().republish.is_some() {
            self.owner.memory.queue().add_downstream(&awaited);
        }
        outputs.clear(self.owner.context.published.memory.kept_bytes());
    }

    fn configure(&self, config: Arc<StreamConfig>) {
        let owner = self.owner;
        let old = self.owner.config();
        if !Arc::ptr_eq(&old, &config) && !old.is_written_as(&config) {
            owner.config.store(Arc::clone(&config));
            // An owner that is not in the account has no reservation.
            if let Some(me) = owner.account.stream(&owner.name).filter(|listed| std::ptr::eq(&**listed, owner)) {
                owner.account.record_updated(&me, &old, &config);
            }
        }
    }

    fn report_slowing(&self, server: Option<ServerId>) {
        let (account, stream) = self.names();
        let Some(id) = server else {
            return tracing::info!("JetStream stream '{account} > {stream}' no longer slows down its publishers");
        };
        let name = self.node().server(id).map_or_else(|| id.to_string(), |server| server.name.clone());
        tracing::warn!(
            "JetStream stream '{account} > {stream}' slows down its publishers, so that its replica on {name:?} can catch up"
        );
    }
}

impl Host for Shell<'_> {
    type Servers = Servers;

    #[inline]
    fn context(&mut self) -> StreamContext<'_> {
        let outputs = &mut self.workspace.outputs;
        let environment = &self.environment;
        StreamContext { now: self.batch.now, outputs, rng: &mut self.batch.rng, environment }
    }

    fn perform(&mut self, effect: Effect) {
        let owner = self.owner;
        let context = &self.owner.context;
        let registration = self.workspace.registration.as_deref_mut();
        match effect {
            Effect::Publish => self.publish(),
            Effect::Subscribe(config) => owner.subjects.subscribe(owner, &config.subjects),
            Effect::Unsubscribe => owner.subjects.unsubscribe(owner),
            Effect::Withdraw(is_withdrawn) => owner.subjects.set_withdrawn(owner, is_withdrawn),
            Effect::Share(step) => owner.subjects.share(owner, step, &mut self.workspace.hand_over),
            Effect::Subscription(change) => owner.listening.apply(owner, change),
            Effect::StopListening => owner.listening.clear(),
            Effect::Configure(config) => self.configure(config),
            Effect::Count(storage, footprint, memory) => {
                owner.account.usage().count(&owner.usage, storage, footprint);
                let indexes =
                    memory.index_bytes + footprint.id_bytes + footprint.batch_bytes + footprint.batch_list_bytes;
                let (messages, unsynced) = (memory.message_bytes, memory.unsynced_bytes);
                owner.memory.count(Held { messages, indexes, ids: footprint.id_bytes, unsynced });
            }
            Effect::CountDue { before, after } => context.disk_reserve.count_due(before, after),
            Effect::UncountMemory(storage) => {
                owner.account.usage().uncount_memory(&owner.usage, storage);
                uncount_memory(owner);
            }
            Effect::Availability(availability) => {
                owner.status.availability.store(availability as u8, Ordering::Release)
            }
            Effect::Generation(generation) => owner.status.generation.store(generation.0, Ordering::Release),
            Effect::Sync(target, request) => self.start_job(&context.workers, Job::Sync(target, request)),
            Effect::Work(work) if work.is_transfer() => self.start_job(&context.transfer_pool, Job::Work(work)),
            Effect::Work(work) => self.start_job(&context.workers, Job::Work(work)),
            Effect::CloseFiles => owner.files.close(),
            Effect::WakeAt(at) if owner.deadline.set(at) => context.timers.push(at, Weak::clone(&owner.me)),
            Effect::CheckpointAt(at) if owner.checkpoint.set(at) => {
                context.maintenance.push(at, Weak::clone(&owner.me))
            }
            Effect::WakeAt(_) | Effect::CheckpointAt(_) => {}
            // The runner counts from the beginning of the step, but publishers need the pause after its end.
            Effect::MaintainAt(at) if self.is_maintaining => {
                owner.ask_maintenance(at + context.clock.mono().since(self.batch.now.mono))
            }
            Effect::MaintainAt(at) => owner.ask_maintenance(at),
            Effect::Register(stream, storage) => {
                let kind = if storage == StorageType::Memory { LogKind::Memory } else { LogKind::Disk };
                let me: Weak<dyn GroupOwner> = Weak::<StreamOwner>::clone(&owner.me);
                self.workspace.registration = Some(Box::new(self.node().register(stream, kind, me, self.batch)));
            }
            Effect::Unregister => self.workspace.registration = None,
            Effect::Raft(effect) => {
                // Entries and acknowledgements leave when the batch is flushed, and must not wait for the next parts.
                self.ends_rounds |=
                    matches!(&effect, HostEffect::Control(_, Lane::Bulk, bytes) if bytes.len() >= BULK_BYTES_MIN);
                if let Some(registration) = registration {
                    registration.perform(effect, self.batch);
                }
            }
            Effect::SendSoon(to, message) => {
                if let Some(registration) = registration {
                    registration.send_soon(to, message, self.batch);
                }
            }
            Effect::EraseLog(urgency) => {
                if let Some(it) = registration {
                    it.erase_compacted(urgency);
                }
            }
            Effect::Holding => owner.memory.queue().record_held(self.batch.now.mono),
            Effect::Dropped(count) => (0..count).for_each(|_| record_slowed(owner, Cause::LostLeadership)),
            Effect::SlowingFor(server) => self.report_slowing(server),
            Effect::Event(event) => {
                debug_assert!(disk::may_wait() || !matches!(event, Event::Leading), "a network thread builds a leader");
                self.workspace.events.push(event);
            }
        }
    }

    fn names(&self) -> (&str, &str) {
        (self.owner.account.name(), &self.owner.name)
    }

    fn storage(&self) -> Storage {
        self.owner.context.storage()
    }

    fn servers(&self) -> Servers {
        Servers(self.node().liveness())
    }

    fn metadata(&self) -> Option<Arc<ClusterMetadata>> {
        self.owner.context.membership().map(|cluster| cluster.metadata())
    }

    fn unconfirmed_sharing(&mut self) -> Vec<Unconfirmed> {
        let metadata = self.metadata().unwrap_or_default();
        let Some(member) = &mut self.workspace.hand_over else { return Vec::new() };
        let describe = |UnconfirmedPeer { peer, knows_change, silence }| {
            let name = peer.traits.name.clone();
            let server = metadata.server_named(&name).filter(|_| peer.kind == PeerKind::Route).map(|it| it.id);
            Unconfirmed { name, server, knows_change, is_hub: peer.kind == PeerKind::Hub, silence }
        };
        member.unconfirmed(self.batch.now.mono).into_iter().map(describe).collect()
    }

    fn replica_settings(&self, stream: StreamId) -> Arc<ReplicaSettings> {
        let context = &self.owner.context;
        let settings = self.owner.account.replica_settings.get_or_init(|| {
            let server = context.settings();
            let memory_bytes = context.published.memory.replication().max();
            let bytes_in_transit_max = server.catchup_bytes_max.min(memory_bytes);
            let transfers = || SyncSettings { bytes_in_transit_max, memory_bytes, ..Default::default() };
            Arc::new(ReplicaSettings {
                raft: self.node().group_settings(stream),
                directory: context.directory.clone(),
                is_encrypted: server.keys.is_some(),
                domain: server.domain.clone(),
                block_len: None,
                cache_budget: Some(context.published.memory.caches().clone()),
                snapshot_bytes: None,
                sync: context.transfers.get_or_init(transfers).clone(),
            })
        });
        Arc::clone(settings)
    }

    /// A copy, because threads that read links must not wait for this one's disk.
    fn log_trust(&self) -> LogTrust {
        self.node().log_trust().clone()
    }

    fn take_logs(&mut self, stream: StreamId) -> Vec<StoredLog> {
        self.node().take_logs(stream)
    }

    fn keep_logs(&mut self, logs: Vec<raft_group::LogState>) {
        self.node().keep_logs(logs);
    }
}

impl Deref for Servers {
    type Target = Liveness;

    fn deref(&self) -> &Liveness {
        &self.0
    }
}

impl StreamEnvironment<'_> {
    fn open_batches(&self, kind: BatchKind) -> &Shares {
        let [atomic, fast] = &self.owner.context.batches;
        match kind {
            BatchKind::Atomic => atomic,
            BatchKind::Fast => fast,
        }
    }
}

impl Environment for StreamEnvironment<'_> {
    fn is_reachable(&self, subject: &[u8]) -> bool {
        self.has_interest(subject)
    }

    fn has_interest(&self, subject: &[u8]) -> bool {
        self.owner.account.state().has_receiver(unstored::untagged(subject))
    }

    fn client_of(&self, inbox: &[u8], headers: &[u8]) -> Option<jetstream::ClientOrigin> {
        crate::consumer_clients::client_of(self.owner.account.state(), inbox, headers)
    }

    fn is_clustered(&self) -> bool {
        self.owner.context.is_clustered()
    }

    fn clock_doubt(&self) -> Option<Duration> {
        self.clock_doubt
    }

    fn has_stream_on(&self, subject: &str) -> bool {
        self.owner.account.has_stream_on(subject)
    }

    fn has_listener(&self, subject: &[u8], group: &[u8]) -> bool {
        let state = self.owner.account.state();
        let untagged = unstored::untagged(subject);
        // A stream listens with wildcards too. If it ignores the deliveries, it must not keep the consumer after its reader has left.
        state.has_listener(untagged, group) && (untagged == subject || state.has_exact_subscriber(untagged))
    }

    fn watch_interest(&self, subject: &[u8], stream: &str, consumer: &str) -> Option<InterestWatch> {
        let (owner, consumer) = (Arc::downgrade(&self.owner.account.stream(stream)?), consumer.to_owned());
        let notice = move || owner.upgrade().into_iter().for_each(|owner| owner.record_listener(&consumer));
        Some(Box::new(self.owner.account.state().interest.watch(subject, notice)))
    }

    fn pressure(&self, subject: &[u8]) -> u8 {
        if self.owner.context.published.may_be_congested() {
            self.owner.account.state().pressure(unstored::untagged(subject))
        } else {
            0
        }
    }

    fn holds_deliveries(&self, subject: &[u8]) -> bool {
        if !self.owner.context.published.may_be_congested() {
            return false;
        }
        let congestion = self.owner.account.state().congestion(unstored::untagged(subject));
        if congestion == Some(Congestion::Budget) {
            record_slowed(self.owner, Cause::ConsumersWait);
        }
        congestion.is_some()
    }

    fn admit_to_memory(&self, replaces: &dyn Fn() -> bool) -> Result<(), ApiError> {
        if self.owner.memory.is_exhausted() && !self.owner.context.settings().has_memory_store_limit && !replaces() {
            record_slowed(self.owner, Cause::Exhausted);
            return Err(ErrorCode::InsufficientResources.error());
        }
        Ok(())
    }

    fn disk_room(&self) -> store::DiskRoom {
        self.owner.context.disk_reserve.room()
    }

    fn disk_fill_for(&self, bytes: u64) -> store::DiskFill {
        self.owner.context.disk_reserve.fill_for(bytes)
    }

    fn admit(&self, storage: StorageType, held: Footprint, more: Footprint) -> Result<(), ApiError> {
        let reserved = || self.owner.account.usage().unused_memory_of_others();
        if more.id_bytes > 0 && !self.owner.memory.has_room_for_id(held.plus(more).id_bytes, reserved()) {
            record_slowed(self.owner, Cause::Exhausted);
            return Err(ErrorCode::InsufficientResources.error());
        }
        if more.message_bytes > 0
            && let Some(cluster) = self.owner.context.membership()
            && cluster.has_overfull_replica(self.owner.account.name(), &self.owner.name, storage)
        {
            return Err(ErrorCode::InsufficientResources.error());
        }
        self.owner.account.admit_bytes(&self.owner.usage, storage, (held, more))
    }

    fn may_read_files(&self) -> bool {
        self.may_read_files
    }

    fn has_long_ack_subjects(&self) -> bool {
        self.owner.context.settings().has_long_ack_subjects
    }

    fn publish_limits(&self) -> PublishLimits {
        self.owner.context.settings().publish
    }

    fn open_batch(&self, kind: BatchKind) -> bool {
        self.open_batches(kind).add(&self.owner.account.state().name, 1)
    }

    fn record(&self, occurrence: jetstream::Occurrence<'_>) {
        let (context, names) = (&self.owner.context, (&**self.owner.account.state(), self.owner.name.as_str()));
        crate::symptoms::record_of_stream(&context.published.symptoms, names, context.clock.mono(), occurrence);
    }

    fn close_batch(&self, kind: BatchKind) {
        self.open_batches(kind).remove(&self.owner.account.state().name, 1);
    }
}

/// Returns the event in the trace of a message that has reached a stream.
pub(super) fn traced(stream: &str, timestamp: Timestamp, result: TraceResult) -> TraceJetStream {
    let TraceResult { subject, has_no_interest: no_interest, refusal: error } = result;
    TraceJetStream { timestamp, stream: stream.to_owned(), subject, no_interest, error }
}
