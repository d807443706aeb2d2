//! [`StreamRunner`]: one stream on this server, standalone or as a replica.
//!
//! | from | to | when |
//! |---|---|---|
//! | standalone | replicated | [`StreamRunner::follow`] gives it a group, and its syncs have ended |
//! | replicated | standalone | its group is down to this server, and was closed |
//! | both | ended | [`StreamRunner::end`] or [`StreamRunner::fail`]; a conversion that fails |
//!
//! The role is private, and every command works in each of them. A caller that tested the role and acted afterwards could meet
//! another one by then: a stream that had just become standalone would survive its deletion, and overwrite the files of its successor.
//!
//! A round is [`StreamRunner::handle_input`] for all inputs; then, if [`StreamRunner::is_accepting`], the messages of clients, as far as
//! [`StreamRunner::admit_publishes`] allows; then [`StreamRunner::advance`]. A round also follows each command.

#[cfg(feature = "simulation")]
mod inspection;
mod role_changes;

use std::collections::BTreeMap;
use std::fmt;

use clock::Timestamp;
use jetstream::{
    ConsumerParts, Deletions, Delivered, FromMemory, Input, InputKind, Need, OpenedStream, Stream, StreamContext,
    StreamOnDisk, TraceResult, consumer_store_config,
};
use jetstream_api::request::MsgDeleteRequest;
use jetstream_api::{ApiError, ErrorCode, PubAckResponse, RetentionPolicy, StorageType, StreamConfig, json};
use jetstream_replica::{Applied, LocalFault, ReplicaRole, ReplicaStatus, StreamSpec, WorkDone, log_problems};
use raft_group::{Bug, HostInput, Refusal, ServerId, StreamId};
use store::{Position, ScrubStep, SyncOutcome};

use crate::disk_wait::DiskWait;
use crate::file_jobs::{ConfigWrite, ConfigWritten, ConsumerCreation, NewConsumer};
use crate::generation::Generation;
use crate::host::{Availability, Effect, Host, SyncTarget};
use crate::replicated::Replicated;
use crate::response::Receipt;
use crate::standalone::{LostConsumers, MAINTENANCE_DELAY, MaintenanceJob, MaintenanceStep, Past, Standalone};
use crate::waiters::{Answer, Awaited, Waiter, Waiters};

/// Messages to clients are published in the middle of a round when they have so many bytes.
const OUTPUT_BYTES_MAX: usize = 256 << 10;

/// Removing so many messages from memory, or storing a batch with so many bytes, takes 10 to 30 ms.
const QUICK_MESSAGES_MAX: u64 = 1 << 15;
const QUICK_BATCH_BYTES_MAX: u64 = 4 << 20;

/// Runs one stream.
pub struct StreamRunner {
    role: Role,
    storage: StorageType,
    /// The stream's ID while it has Raft logs on this server, also after it has ended.
    logged_as: Option<StreamId>,
    pub(crate) generation: Generation,
    /// Whether it has reported all its consumers since the last change of its leadership or its record.
    has_reported_consumers: bool,
    waiters: Waiters,
    disk_wait: DiskWait,
}

enum Role {
    Standalone(Box<Standalone>),
    Replicated(Box<Replicated>),
    Ended(Reason),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Reason {
    /// It was deleted or stopped, or is not opened yet. Messages get no response.
    Closed,
    /// A fault has ended it. Publishers receive an error.
    Failed,
}

/// What a runner takes even while the messages of clients wait.
#[derive(Debug)]
pub enum RunnerInput {
    /// Something from the links or the Raft log.
    Host(HostInput),
    /// The result of an [`Effect::Work`].
    Done(Box<WorkDone>),
    /// The outcome of an [`Effect::Sync`].
    Synced(SyncTarget, SyncOutcome),
    /// The time of an [`Effect::WakeAt`] has come.
    Deadline,
}

/// The result of a command that needs syncs or work to end first.
#[derive(Debug)]
#[must_use]
pub enum Progress<T> {
    /// Pass the next input to the runner, and repeat the command.
    Waits,
    Done(T),
}

impl Reason {
    fn error(self) -> ApiError {
        match self {
            Self::Closed => ErrorCode::StreamNotFound.error(),
            Self::Failed => ErrorCode::StreamStoreFailed.because("the stream has stopped after an internal fault"),
        }
    }
}

/// Returns the error that a client receives if a leadership ends before its request is done.
pub fn not_leading() -> ApiError {
    ErrorCode::ClusterNotAvail.error()
}

/// Opening and rounds.
impl StreamRunner {
    /// Returns the runner of a new standalone stream. Nothing leads to it before [`Self::start`].
    pub fn new(stream: Stream, past: Past) -> Self {
        let unopened = Self::unopened(stream.config().storage);
        let mut standalone = Standalone::new(Box::new(stream));
        // Maintenance syncs its files.
        standalone.has_news = true;
        standalone.lost = LostConsumers::All;
        standalone.past = past;
        Self { role: Role::Standalone(standalone), ..unopened }
    }

    /// Returns a runner for [`Self::open_standalone`] or [`Self::open_replica`].
    pub fn unopened(storage: StorageType) -> Self {
        Self {
            role: Role::Ended(Reason::Closed),
            storage,
            logged_as: None,
            generation: Generation::default(),
            has_reported_consumers: false,
            waiters: Waiters::default(),
            disk_wait: DiskWait::default(),
        }
    }

    /// Opens a standalone stream from its files, with its consumers. Nothing leads to it before [`Self::start`]. A round must follow.
    pub fn open_standalone(
        &mut self,
        (config, created): (StreamConfig, Timestamp),
        domain: Option<String>,
        host: &mut impl Host,
    ) -> Result<(), store::Error> {
        debug_assert!(matches!(self.role, Role::Ended(Reason::Closed)), "a runner opens one stream");
        let storage = host.storage();
        let account = &host.names().0.to_owned();
        let directory = &storage.directory;
        let store = storage.store_config(&config);
        let on_disk = StreamOnDisk { directory, account, config, created, domain, store, drops_expired: true };
        let opened = OpenedStream::from_disk(on_disk, &mut host.context())?;
        let consumers = opened.stream.consumers().count() + opened.offline_consumers.len();
        if consumers > 0 {
            tracing::info!("  Recovering {consumers} consumers for stream - '{account} > {}'", host.names().1);
        }
        log_problems(account, &opened);
        let mut standalone = Standalone::new(Box::new(opened.stream));
        standalone.offline_consumers = opened.offline_consumers;
        standalone.lost = LostConsumers::InMemory;
        // What is not encrypted as configured, or has many dead records, is rewritten, also where no client publishes.
        let is_disk_short = host.context().environment.disk_room().fill >= store::DiskFill::Short;
        let may_rewrite = storage.is_encrypted || is_disk_short || standalone.stream.store().has_full_blocks();
        if standalone.changing().next_consumer_maintenance().is_some() || may_rewrite {
            let now = host.context().now.wall;
            host.perform(Effect::MaintainAt(now));
        }
        self.role = Role::Standalone(standalone);
        Ok(())
    }

    /// Opens or creates the replica of a stream. It takes part in its group after [`Self::start`].
    ///
    /// # Errors
    /// The disk fails, or the files are of a newer version.
    pub fn open_replica(&mut self, spec: StreamSpec, host: &mut impl Host) -> Result<(), LocalFault> {
        debug_assert!(matches!(self.role, Role::Ended(Reason::Closed)), "a runner opens one stream");
        host.perform(Effect::Availability(Availability::Behind));
        let id = spec.assignment.stream;
        let mut replicated = Replicated::open(spec, None, host)?;
        host.perform(Effect::Configure(replicated.config()));
        self.role = Role::Replicated(replicated);
        self.logged_as = Some(id);
        Ok(())
    }

    /// Lets the stream serve, or take part in its group. Further calls do nothing.
    pub fn start(&mut self, host: &mut impl Host) {
        match &mut self.role {
            Role::Standalone(standalone) => standalone.start(host),
            Role::Replicated(replicated) => replicated.start(host),
            Role::Ended(_) => {}
        }
    }

    /// Takes an input. One that was meant for an earlier role is dropped.
    pub fn handle_input(&mut self, input: RunnerInput, host: &mut impl Host) {
        match (input, &mut self.role) {
            (RunnerInput::Synced(target, outcome), Role::Standalone(it)) => it.handle_synced(target, outcome, host),
            (RunnerInput::Host(input), Role::Replicated(it)) => it.handle_host(input, host),
            (RunnerInput::Deadline, _) => self.handle_deadline(host),
            (RunnerInput::Done(done), Role::Replicated(it)) => {
                let now = host.context().now;
                let was_working = it.replica.is_working();
                it.replica.handle_done(*done, now.mono);
                if was_working && !it.replica.is_working() {
                    // Dead blocks have waited for this snapshot, and a stream at its limit may need their space.
                    host.perform(Effect::MaintainAt(now.wall));
                }
            }
            _ => {}
        }
    }

    /// Whether the next round may take so long that no network or timer thread may run it.
    ///
    /// A leadership that begins or ends takes time for each consumer. A rollup, a purge or the search for a filter takes time for
    /// each message, and any input may cause one. An atomic batch is stored in one round. A hand-over waits for the
    /// deliveries of other threads.
    #[must_use]
    #[inline]
    pub fn may_take_long(&mut self) -> bool {
        let (messages, footprint) = match &mut self.role {
            Role::Standalone(standalone) => (standalone.stream.state(false).messages, standalone.stream.footprint()),
            Role::Replicated(replicated) => {
                let replica = &mut replicated.replica;
                let is_leading = replica.role() == ReplicaRole::Leading;
                let may_change_leader = replica.group().is_some_and(|it| {
                    if is_leading { it.is_handing_over() } else { it.leader().is_none() || it.leadership().is_some() }
                });
                if may_change_leader
                    || replicated.hand_over.is_some()
                    || replica.applied().is_some_and(Applied::has_incomplete_round)
                {
                    return true;
                }
                (replica.applied().map_or(0, |applied| applied.store().state().msgs), replica.footprint())
            }
            Role::Ended(_) => return false,
        };
        messages > QUICK_MESSAGES_MAX || footprint.batch_bytes > QUICK_BATCH_BYTES_MAX
    }

    /// Returns what messages of clients need, for a stream in files on a thread that must not wait. No round may be due.
    pub fn need<'a>(&mut self, mut inputs: impl Iterator<Item = Input<'a>>) -> Need {
        let Role::Standalone(standalone) = &mut self.role else { return Need::Disk };
        // The timers of a stream that has failed must pause, which only a whole round sees to.
        let has_failed = standalone.stream.store().failure().is_some();
        let Some(stream) = FromMemory::of(&mut standalone.stream).filter(|_| !has_failed) else { return Need::Disk };
        let first = inputs.next().map_or(Need::Disk, |input| stream.need(&input));
        // A request that needs only memory must not overtake an earlier acknowledgement, nor wait with it.
        if first != Need::Disk && inputs.all(|input| stream.need(&input) == first) { first } else { Need::Disk }
    }

    /// Runs a round for messages with [`Need::Memory`], without using a file. [`Delivered::More`] asks for a round on another thread.
    pub fn run_from_memory<'a>(&mut self, inputs: impl Iterator<Item = Input<'a>>, host: &mut impl Host) -> Delivered {
        let Role::Standalone(standalone) = &mut self.role else { return Delivered::More };
        standalone.run_from_memory(inputs, host)
    }

    /// Whether the caller may pass the messages of clients in this round. Otherwise they wait.
    pub fn is_accepting(&mut self, host: &mut impl Host) -> bool {
        match &mut self.role {
            Role::Replicated(replicated) => replicated.is_accepting(host),
            Role::Standalone(_) | Role::Ended(_) => true,
        }
    }

    /// Returns about how many bytes of messages the caller passes in this round, if some of them are to be stored. With `None`, they
    /// wait for the disk to free space, and the runner asks to be woken.
    #[inline]
    pub fn admit_publishes(&mut self, inbox_bytes: usize, host: &mut impl Host) -> Option<usize> {
        if self.storage != StorageType::File {
            return Some(usize::MAX);
        }
        let awaits_rewrites = match &self.role {
            Role::Standalone(_) => host.context().environment.disk_room().awaits_rewrites,
            // A hand-over ends when a round has left nothing to pass on.
            Role::Replicated(replicated) if replicated.hand_over.is_some() => return Some(usize::MAX),
            Role::Replicated(replicated) => replicated.awaits_rewrites(host),
            Role::Ended(_) => false,
        };
        self.disk_wait.admit(inbox_bytes, awaits_rewrites, host)
    }

    /// Takes a message of a client.
    #[inline]
    pub fn handle_message(&mut self, input: &Input<'_>, host: &mut impl Host) {
        match &mut self.role {
            Role::Standalone(standalone) => {
                standalone.count_message(input);
                standalone.stream.handle(input, &mut host.context());
            }
            Role::Replicated(replicated) => replicated.handle_message(input, host),
            Role::Ended(Reason::Failed) if input.kind == InputKind::Publish && !input.reply.is_empty() => {
                host.context().environment.record(jetstream::Occurrence::Rejected(&Reason::Failed.error()));
                let body = json::encode(&PubAckResponse::refused(host.names().1, Reason::Failed.error()));
                host.context().outputs.send(input.reply, b"", b"", &body);
            }
            Role::Ended(_) => {}
        }
        if host.context().outputs.len_bytes() >= OUTPUT_BYTES_MAX {
            if let Some(stream) = self.running_stream() {
                forward_subscriptions(stream, host);
            }
            host.perform(Effect::Publish);
        }
    }

    /// Takes a message that is traced. `is_only`: it is not to be stored.
    pub fn handle_traced(&mut self, input: &Input<'_>, is_only: bool, host: &mut impl Host) -> TraceResult {
        let refusal = match &mut self.role {
            Role::Standalone(standalone) => {
                standalone.count_message(input);
                return standalone.stream.handle_traced(input, is_only, &mut host.context());
            }
            Role::Replicated(replicated) => {
                if !is_only && replicated.hand_over.as_mut().is_some_and(|it| it.pass_on(input, host)) {
                    return TraceResult::default();
                }
                match replicated.replica.running_leader() {
                    Some(leader) => return leader.stream().handle_traced(input, is_only, &mut host.context()),
                    None => not_leading(),
                }
            }
            &mut Role::Ended(reason) => {
                self.handle_message(input, host);
                reason.error()
            }
        };
        TraceResult { refusal: refusal.to_string(), ..TraceResult::default() }
    }

    /// Notes that the deliver subject of a consumer has a new subscriber.
    pub fn handle_interest(&mut self, consumer: &str) {
        if let Some(stream) = self.running_stream() {
            stream.handle_interest(consumer);
        }
    }

    /// Runs the timers. A replica finds what is due in the round that follows.
    pub fn handle_deadline(&mut self, host: &mut impl Host) {
        let Role::Standalone(standalone) = &mut self.role else { return };
        let at = host.context().now.wall + MAINTENANCE_DELAY;
        host.perform(Effect::MaintainAt(at));
        if let Err(error) = standalone.stream.handle_timer(&mut host.context()) {
            log_error(host, error);
        }
    }

    /// Ends a round: syncs or replicates, delivers, responds. [`Delivered::More`] asks for another round.
    pub fn advance(&mut self, host: &mut impl Host) -> Delivered {
        let (delivered, deadline) = match &mut self.role {
            Role::Standalone(standalone) => standalone.advance(&mut self.waiters, host),
            Role::Replicated(replicated) if !replicated.is_started => (Delivered::Idle, None),
            Role::Replicated(replicated) => {
                let delivered = replicated.advance(host);
                if let Some(stream) = replicated.perform_outputs(&mut self.generation, &mut self.waiters, host) {
                    let offline_consumers = std::mem::take(&mut replicated.offline_consumers);
                    self.become_standalone(stream, offline_consumers, host);
                    return Delivered::More;
                }
                (if replicated.has_due_reads() { Delivered::More } else { delivered }, replicated.next_deadline(host))
            }
            Role::Ended(reason) => {
                self.waiters.finish(host.context().outputs, &Err(reason.error()));
                (Delivered::Idle, None)
            }
        };
        self.has_reported_consumers = match &mut self.role {
            Role::Standalone(standalone) => standalone.report_consumers(!self.has_reported_consumers, host),
            Role::Replicated(replicated) => replicated.report_consumers(!self.has_reported_consumers, host),
            Role::Ended(_) => false,
        };
        host.perform(Effect::Publish);
        if let Some(at) = deadline {
            host.perform(Effect::WakeAt(at));
        }
        if self.storage == StorageType::File {
            self.count_due(host);
        }
        delivered
    }

    #[inline]
    fn count_due(&mut self, host: &mut impl Host) {
        match &self.role {
            Role::Standalone(standalone) => {
                self.disk_wait.count(host, |room| standalone.stream.store().due_bytes(room))
            }
            Role::Replicated(replicated) => {
                let replica = &replicated.replica;
                self.disk_wait.count(host, |room| replica.applied().map_or(0, |it| it.store().due_bytes(room)));
            }
            Role::Ended(_) => self.disk_wait.end(host),
        }
    }

    /// Takes a step of maintenance, which continues while `has_time`. Returns a job that leads to the next step.
    pub fn maintain(
        &mut self,
        step: MaintenanceStep,
        has_time: impl Fn() -> bool,
        host: &mut impl Host,
    ) -> Option<MaintenanceJob> {
        self.disk_wait.outdate_count();
        match &mut self.role {
            Role::Standalone(standalone) => return standalone.maintain(step, has_time, host),
            Role::Replicated(replicated) => replicated.maintain(has_time, host),
            Role::Ended(_) => {}
        }
        None
    }

    /// Returns the stream, if it may respond to requests here.
    fn stream(&mut self, host: &mut impl Host) -> Option<&mut Stream> {
        match &mut self.role {
            Role::Standalone(standalone) => Some(&mut standalone.stream),
            Role::Replicated(replicated) => Some(replicated.leader(host)?.stream()),
            Role::Ended(_) => None,
        }
    }

    /// Returns the stream also while its quorum is silent.
    fn running_stream(&mut self) -> Option<&mut Stream> {
        match &mut self.role {
            Role::Standalone(standalone) => Some(&mut standalone.stream),
            Role::Replicated(replicated) => Some(replicated.replica.running_leader()?.stream()),
            Role::Ended(_) => None,
        }
    }
}

/// Requests. Those that return an `Option` give `None` if the stream has ended, or its replica does not serve as the leader.
impl StreamRunner {
    /// Lets `act` read the stream. No round needs to follow.
    pub fn read<T>(&mut self, host: &mut impl Host, act: impl FnOnce(&Stream) -> T) -> Option<T> {
        self.stream(host).map(|stream| act(stream))
    }

    /// Lets `act` change the stream. The change is synced or proposed without delay.
    pub fn change<T>(
        &mut self,
        host: &mut impl Host,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<(T, Receipt)> {
        let stream = self.stream(host)?;
        let before = stream.store().assigned();
        let acted = act(stream, &mut host.context());
        let position = stream.store().assigned();
        let has_interest_retention = stream.config().retention == RetentionPolicy::Interest;
        match &mut self.role {
            Role::Standalone(standalone) => _ = standalone.changing(),
            Role::Replicated(replicated) if position != before => replicated.replica.propose_now(),
            Role::Replicated(_) | Role::Ended(_) => {}
        }
        let is_replicated = matches!(self.role, Role::Replicated(_));
        let awaited = Awaited::Change(position);
        Some((acted, Receipt { generation: self.generation, is_replicated, has_interest_retention, awaited }))
    }

    /// Lets `act` finish what a request has begun. Unlike a new request, that cannot be repeated, so a silent quorum does not
    /// prevent it.
    pub fn follow_up<T>(
        &mut self,
        host: &mut impl Host,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        if let Role::Standalone(standalone) = &mut self.role {
            standalone.changing();
        }
        Some(act(self.running_stream()?, &mut host.context()))
    }

    /// As [`Self::change`] for a request that declares a consumer. Its response also waits for a creation that is under way.
    pub fn declare_consumer<T>(
        &mut self,
        name: &str,
        host: &mut impl Host,
        act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Option<(T, Receipt)> {
        let (acted, mut receipt) = self.change(host, act)?;
        if let Role::Standalone(standalone) = &self.role
            && let Some(id) = standalone.starting_consumer(name)
        {
            receipt.awaited = Awaited::Start(id);
        }
        Some((acted, receipt))
    }

    /// Returns the file work that [`Self::update`] would do, if there is any, or the error of that update.
    pub fn start_config_write(
        &mut self,
        config: &StreamConfig,
        host: &mut impl Host,
    ) -> Option<Result<ConfigWrite, ApiError>> {
        let Role::Standalone(standalone) = &mut self.role else { return None };
        standalone.config_write(config, host)
    }

    /// The same for [`Self::follow`].
    pub fn start_following(
        &mut self,
        spec: &StreamSpec,
        host: &mut impl Host,
    ) -> Option<Result<ConfigWrite, ApiError>> {
        spec.is_standalone.then(|| self.start_config_write(&spec.config, host))?
    }

    /// Takes the result of that work. The update must follow.
    pub fn handle_config_written(&mut self, written: ConfigWritten) {
        if let Role::Standalone(standalone) = &mut self.role {
            standalone.written = Some(written);
        }
    }

    /// Returns the file work that [`Self::add_consumer`] would do, if there is any.
    pub fn start_consumer_creation(&self, new: &NewConsumer, host: &mut impl Host) -> Option<ConsumerCreation> {
        let Role::Standalone(standalone) = &self.role else { return None };
        let is_allowed = new.checked_in == self.generation && self.check_consumer_name(&new.config.name).is_ok();
        ConsumerCreation::of(new, standalone.stream.config(), host).filter(|_| is_allowed)
    }

    /// Checks that a name is not that of an offline consumer, whose files a new one would replace.
    ///
    /// # Errors
    /// 10195, with the reason why it is offline.
    pub fn check_consumer_name(&self, name: &str) -> Result<(), ApiError> {
        self.offline_consumers()
            .remove(name)
            .map_or(Ok(()), |reason| Err(ErrorCode::ConsumerOfflineReason.because(reason)))
    }

    /// Gives the stream of a single server another configuration, which the caller has checked. It is durable on return, and
    /// what follows from lower limits with the receipt.
    ///
    /// # Errors
    /// 10069 if it cannot be written; the old one stays in force. 10059 if the stream has ended.
    pub fn update(&mut self, config: &StreamConfig, host: &mut impl Host) -> Result<Receipt, ApiError> {
        let Role::Standalone(standalone) = &mut self.role else { return Err(Reason::Closed.error()) };
        standalone.update(config, host)?;
        self.change(host, |_, _| ()).map(|((), receipt)| receipt).ok_or_else(|| Reason::Closed.error())
    }

    /// Creates a consumer, and lets `then` see it before it delivers anything.
    ///
    /// # Errors
    /// As [`Stream::add_consumer`]; 10104 if its store cannot be created; 10059 if the stream has ended; 10008 if the replica does
    /// not serve, or the request was checked in an earlier generation; as [`Self::check_consumer_name`].
    pub fn add_consumer<T>(
        &mut self,
        new: impl Into<NewConsumer>,
        host: &mut impl Host,
        then: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Result<(T, Receipt), ApiError> {
        let new: NewConsumer = new.into();
        let name = new.config.name.clone();
        self.check_consumer_name(&name)?;
        // The checks of an earlier generation say nothing: another leader may have created a consumer of this name since, and
        // this one would replace it with its position.
        match &mut self.role {
            Role::Standalone(standalone) if new.checked_in == self.generation => standalone.add_consumer(new, host)?,
            Role::Replicated(replicated) if new.checked_in == self.generation => {
                let leader = replicated.leader(host).ok_or_else(not_leading)?;
                let context = &mut host.context();
                leader.add_consumer(new.config, context.now.wall, context)?;
                replicated.replica.propose_now();
            }
            Role::Replicated(replicated) if Bug::ConsumerAddedInEarlierRole.is_on() => {
                let leader = replicated.leader(host).ok_or_else(not_leading)?;
                let context = &mut host.context();
                let store =
                    store::MemoryConsumerStore::new(consumer_store_config(&new.config, store::Durability::Written));
                let parts = ConsumerParts { config: new.config, created: context.now.wall, store: Box::new(store) };
                leader.stream().add_consumer(parts, context)?;
            }
            Role::Ended(_) if self.logged_as.is_none() => return Err(Reason::Closed.error()),
            Role::Standalone(_) | Role::Replicated(_) | Role::Ended(_) => return Err(not_leading()),
        }
        self.declare_consumer(&name, host, then).ok_or_else(not_leading)
    }

    /// Returns the consumers that cannot run, each with the reason.
    pub fn offline_consumers(&self) -> BTreeMap<String, String> {
        match &self.role {
            Role::Standalone(standalone) => standalone.offline_consumers.clone(),
            Role::Replicated(replicated) => replicated.offline_consumers.clone(),
            Role::Ended(_) => BTreeMap::new(),
        }
    }

    /// Returns the offline consumers that exist only as files on this server, and not in the state of a group.
    pub(crate) fn local_offline_consumers(&self) -> Vec<String> {
        let Role::Standalone(standalone) = &self.role else { return Vec::new() };
        standalone.offline_consumers.keys().cloned().collect()
    }

    /// Deletes a consumer that cannot run; `None` if there is none of this name.
    ///
    /// # Errors
    /// 10051 if its files cannot be removed; 10008 if the replica does not serve.
    pub fn delete_offline_consumer(&mut self, name: &str, host: &mut impl Host) -> Result<Option<Receipt>, ApiError> {
        self.has_reported_consumers &= !self.offline_consumers().contains_key(name);
        let is_deleted = match &mut self.role {
            Role::Standalone(standalone) => standalone.delete_offline_consumer(name, host)?,
            Role::Replicated(it) => {
                let is_offline = it.offline_consumers.contains_key(name);
                if is_offline {
                    it.leader(host).ok_or_else(not_leading)?.delete_offline_consumer(name, &mut host.context());
                    it.offline_consumers.remove(name);
                    it.replica.propose_now();
                }
                is_offline
            }
            Role::Ended(_) => false,
        };
        is_deleted
            .then(|| self.change(host, |_, _| ()).map(|((), receipt)| receipt).ok_or_else(not_leading))
            .transpose()
    }

    /// Calls `answer` when a change is durable, or when this server can no longer know.
    pub fn when_durable(&mut self, receipt: Receipt, answer: Answer, host: &mut impl Host) {
        if receipt.generation != self.generation {
            // A standalone stream has made everything durable before it became a replica.
            return answer(if receipt.is_replicated { Err(not_leading()) } else { Ok(()) }, host.context().outputs);
        }
        self.waiters.add_answer(receipt.awaited, answer);
        if let (Role::Replicated(replicated), Awaited::Change(position)) = (&mut self.role, receipt.awaited) {
            replicated.replica.propose_for_request(position);
        }
    }

    /// Whether [`Self::when_settled`] would wait.
    pub fn must_settle(&mut self, is_read: bool, host: &mut impl Host) -> bool {
        (is_read && matches!(self.role, Role::Replicated(_))) || self.last_unsettled(host).is_some()
    }

    /// Whether a deletion need not wait for [`Self::when_settled`], see [`Deletions::is_independent`].
    pub fn can_delete_at_once(&mut self, request: MsgDeleteRequest, host: &mut impl Host) -> bool {
        self.stream(host).is_some_and(|stream| Deletions::is_independent(request, stream))
    }

    /// Drops `waiter` when the messages so far are durable or rejected. A read also waits until a quorum has confirmed the leader.
    pub fn when_settled(&mut self, waiter: Waiter, is_read: bool, host: &mut impl Host) {
        let position = self.last_unsettled(host);
        if let Role::Replicated(replicated) = &mut self.role {
            if is_read {
                replicated.next_reads.push(Waiter::clone(&waiter));
            }
            if let Some(position) = position {
                replicated.replica.propose_for_request(position);
            }
        }
        if let Some(position) = position {
            self.waiters.add_request(position, waiter);
        }
    }

    /// Returns the last message that is not durable; on a leader, the last change of any kind, since it takes effect only then.
    fn last_unsettled(&mut self, host: &mut impl Host) -> Option<Position> {
        if let Role::Standalone(standalone) = &self.role {
            return standalone.stream.last_unsettled();
        }
        let stream = self.stream(host)?;
        Some(stream.store().assigned()).filter(|position| !stream.is_durable(*position))
    }

    /// Describes the replica; `None` if there is none.
    pub fn replica_status(&self, host: &mut impl Host) -> Option<ReplicaStatus> {
        let Role::Replicated(replicated) = &self.role else { return None };
        Some(replicated.replica.status(&host.servers(), host.context().now.mono))
    }

    /// Returns the applied state of a leader or follower, for reads. A round must follow, since a read may find damage.
    pub fn applied(&mut self) -> Option<&mut Applied> {
        if let Role::Replicated(replicated) = &mut self.role { replicated.replica.applied_mut() } else { None }
    }

    /// Verifies blocks. A replica then repairs what is damaged. `None` while the files are closed.
    pub fn scrub(&mut self, bytes_max: u64) -> Option<store::Result<ScrubStep>> {
        match &mut self.role {
            Role::Standalone(standalone) => Some(standalone.changing().scrub(bytes_max)),
            Role::Replicated(replicated) => Some(replicated.replica.applied_mut()?.store_mut().scrub(bytes_max)),
            Role::Ended(_) => None,
        }
    }

    /// Begins to hand the leadership to one of the [`successors`](crate::successors), and returns it. They take turns; if none is
    /// current and willing, it is the most up-to-date one.
    ///
    /// # Errors
    /// As [`jetstream_replica::StreamReplica::step_down`]. A standalone stream has no successor.
    pub fn step_down(&mut self, successors: &[ServerId], host: &mut impl Host) -> Result<ServerId, Refusal> {
        let Role::Replicated(replicated) = &mut self.role else { return Err(Refusal::NoSuccessor) };
        let servers = host.servers();
        let now = host.context().now.mono;
        let is_willing = |server| successors.contains(&server) && !servers.avoids_leadership(server);
        let next = replicated.replica.status(&servers, now).raft.and_then(|group| group.next_in_turn(is_willing));
        let qualifies = |it| next.map_or(successors.contains(&it), |next| next == it);
        replicated.replica.step_down(&servers, now, qualifies).inspect(|_| replicated.is_step_down_requested = true)
    }

    /// Begins a move that the [`Balancer`](crate::Balancer) proposes. Returns whether it does.
    pub fn yield_to(&mut self, server: ServerId, host: &mut impl Host) -> bool {
        if let Role::Replicated(replicated) = &mut self.role { replicated.yield_to(server, host) } else { false }
    }
}

impl fmt::Debug for StreamRunner {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("StreamRunner").field("generation", &self.generation).finish_non_exhaustive()
    }
}

/// Passes on the subscriptions of a mirror or source. They must exist before the stream's requests are published.
pub(crate) fn forward_subscriptions(stream: &mut Stream, host: &mut impl Host) {
    while let Some(change) = stream.next_subscription_change() {
        host.perform(Effect::Subscription(change));
    }
}

pub(crate) fn log_error(host: &impl Host, error: impl fmt::Display) {
    let (account, name) = host.names();
    tracing::error!("JetStream stream '{account} > {name}': {error}");
}

#[cfg(test)]
mod tests {
    /// The limit is a size class of the allocator. What most streams do not use belongs in a `Box`.
    #[test]
    fn an_idle_replica_stays_in_its_size_class() {
        let size = size_of::<super::Replicated>();
        assert!(size <= 2560, "it takes {size} bytes");
    }
}
