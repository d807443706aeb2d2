//! [`Standalone`]: a stream without a Raft group: when it syncs, delivers and is maintained.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use disk::Gathering;
use jetstream::{
    ConsumerId, ConsumerParts, Delivered, FromMemory, Input, InputKind, StateWrites, Stream, WrittenStates,
};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_meta::StreamReport;
use raft_group::StreamId;
use store::{ConsumerStore, FileConsumerStore, MemoryConsumerStore, Position, SyncOutcome, SyncRequest};

use crate::file_jobs::{ConfigWrite, ConfigWritten, ConsumerCreation, NewConsumer};
use crate::host::{Effect, Event, Host, SyncTarget};
use crate::kept_consumers;
use crate::losses::LoggedLosses;
use crate::response::no_consumer_store;
use crate::runner::{forward_subscriptions, log_error};
use crate::starting_consumers::{StartingConsumers, delete_if_failed};
use crate::waiters::{Awaited, Waiters};

/// How long after a change the maintenance of a stream is due.
pub(crate) const MAINTENANCE_DELAY: Duration = Duration::from_secs(1);

/// The pause between two steps of maintenance, if a stream needs many.
pub(crate) const MAINTENANCE_PAUSE: Duration = Duration::from_millis(20);

/// While a request takes steps, the maintenance of the store is postponed by this much at a time, and in all.
const POSTPONEMENT: Duration = Duration::from_millis(250);
const POSTPONEMENT_MAX: Duration = Duration::from_secs(60);

/// Messages that one consumer may deliver before others get their turn.
const DELIVERY_BUDGET: usize = 256;

/// Bytes that may arrive during a sync before they are written, although they cannot be synced yet.
const UNWRITTEN_BYTES_MAX: usize = 1 << 20;

/// A sync of more bytes does not wait for further publishers: its time depends on its size.
const GATHERED_BYTES_MAX: usize = 256 << 10;

/// The state is written after so many bytes, to bound what a start after a kill reads.
const CHECKPOINT_BYTES: u64 = 128 << 20;

/// How long the timers of a stream wait after its store has failed.
const FAILED_PAUSE: Duration = Duration::from_secs(60);

/// The interval of attempts to sync changes after the disk was full.
const FULL_PAUSE: Duration = Duration::from_secs(1);

/// After so long without a change, a stream frees its caches. The allocator returns them to the system 10 s later.
const REST_DELAY_MAX: Duration = Duration::from_secs(35);

pub(crate) struct Standalone {
    pub(crate) stream: Box<Stream>,
    /// Consumers that have files and cannot run, each with the reason.
    pub(crate) offline_consumers: BTreeMap<String, String>,
    /// The configuration that is on disk, and not in force yet.
    pub(crate) written: Option<ConfigWritten>,
    /// Whether its subjects lead to it, and its mirror or sources run.
    is_started: bool,
    /// Which consumers it creates again at its start.
    pub(crate) lost: LostConsumers,
    pub(crate) past: Past,
    syncs: Syncs,
    /// A version of the configuration that is reported when its position is durable.
    unreported: Option<Box<(Position, StreamId, u64)>>,
    /// Whether a message has arrived in this round, or the stream is new. Maintenance follows.
    pub(crate) has_news: bool,
    bytes_since_checkpoint: u64,
    /// How far the store had come at the last maintenance.
    idle_since: Option<Position>,
    /// When the stream counts as idle if it stays there; `None` once its memory is freed.
    rest_at: Option<Timestamp>,
    /// When maintenance was first postponed since it last had nothing to do.
    postponed_at: Option<Timestamp>,
    losses: LoggedLosses,
}

/// Whether a stream may have assigned sequences that its store does not know of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Past {
    /// It is new, or continues from its store.
    Known,
    /// A cluster starts it with a new store under its old time of creation. If that is empty, it needs another identity.
    MayHaveRun,
}

/// The consumers that a stream may have had before, and cannot know of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LostConsumers {
    None,
    InMemory,
    All,
}

/// The syncs of a stream that are under way or due.
#[derive(Default)]
struct Syncs {
    is_syncing: bool,
    has_synced: bool,
    gathering: Gathering,
    consumers: u32,
    starting: StartingConsumers,
    is_maintaining: bool,
    /// The write of a large state, until maintenance takes it. Nothing is lost if it never runs.
    state_write: Option<Box<SyncRequest>>,
    /// Whether a request has changed something that must be synced although no message waits for it.
    has_changes: bool,
    unwritten_bytes: usize,
    /// Whether no further sync may begin, see [`Standalone::drain`].
    is_draining: bool,
}

/// The next step of a stream's maintenance.
#[derive(Debug)]
pub struct MaintenanceStep {
    is_checkpoint: bool,
    stage: Stage,
}

/// How far one run of maintenance is. Each stage but `First` has the result of a job.
///
/// | From | Event | To |
/// |---|---|---|
/// | `First` | consumers have states to write: `Job::WriteStates` | `StatesWritten` |
/// | `First`, `StatesWritten` | otherwise, the store needs a sync: `Job::Sync` | `Synced` |
/// | `First`, `StatesWritten` | no job is needed | the end |
/// | `Synced` | always | the end |
///
/// The last step maintains the consumers, and the store unless it is `Synced`, and schedules the next run. A stream
/// that drains only takes the result of its job: it starts no other, and schedules nothing.
#[derive(Debug)]
enum Stage {
    First,
    StatesWritten(WrittenStates),
    Synced(SyncOutcome),
}

/// A part of the maintenance that waits for the disk. The runner takes messages meanwhile.
#[derive(Debug)]
pub struct MaintenanceJob {
    is_checkpoint: bool,
    job: Job,
}

#[derive(Debug)]
enum Job {
    WriteStates(StateWrites),
    Sync(SyncRequest),
}

impl MaintenanceStep {
    /// Returns the first step. `is_checkpoint`: the time of an [`Effect::CheckpointAt`] has come.
    pub fn first(is_checkpoint: bool) -> Self {
        Self { is_checkpoint, stage: Stage::First }
    }
}

impl MaintenanceJob {
    /// Does the job. The caller passes the result to the runner, unless it has seen [`Effect::CloseFiles`].
    pub fn run(self) -> MaintenanceStep {
        let stage = match self.job {
            Job::WriteStates(writes) => Stage::StatesWritten(writes.run()),
            Job::Sync(request) => Stage::Synced(request.run()),
        };
        MaintenanceStep { is_checkpoint: self.is_checkpoint, stage }
    }
}

impl Standalone {
    pub(crate) fn new(stream: Box<Stream>) -> Box<Self> {
        Box::new(Self {
            stream,
            offline_consumers: BTreeMap::new(),
            written: None,
            is_started: false,
            lost: LostConsumers::None,
            past: Past::Known,
            syncs: Syncs::default(),
            unreported: None,
            has_news: false,
            bytes_since_checkpoint: 0,
            idle_since: None,
            rest_at: None,
            postponed_at: None,
            losses: LoggedLosses::default(),
        })
    }

    /// Lets its subjects lead to it, and starts its mirror or sources, once.
    pub(crate) fn start(&mut self, host: &mut impl Host) {
        if std::mem::replace(&mut self.is_started, true) {
            return;
        }
        if self.lost != LostConsumers::None {
            self.create_lost_consumers(host);
        }
        if self.past == Past::MayHaveRun {
            self.stream.renew_identity(host.context().now.wall);
        }
        self.stream.resume_releasing();
        let config = Arc::clone(self.stream.shared_config());
        self.syncs.has_changes |= config.mirror.is_some() || !config.sources.is_empty();
        host.perform(Effect::Subscribe(config));
        // A stream without sources may have the positions of removed ones to keep.
        if let Err(error) = self.stream.start_sourcing(&mut host.context()) {
            log_error(host, error);
        }
    }

    /// One that fails stays offline, so that its definition is kept.
    fn create_lost_consumers(&mut self, host: &mut impl Host) {
        for (config, created) in kept_consumers::read(self.stream.created(), host) {
            let name = config.name.clone();
            let is_lost = self.lost == LostConsumers::All || config.mem_storage;
            let exists = self.stream.consumer(&name).is_some() || self.offline_consumers.contains_key(&name);
            let new = NewConsumer { config, checked_in: Default::default(), created: Some(created), files: None };
            if is_lost
                && !exists
                && let Err(error) = self.add_consumer(new, host)
            {
                log_error(host, format_args!("cannot create the consumer {name:?} again: {error}"));
                self.offline_consumers.insert(name, error.description);
            }
        }
    }

    /// See [`kept_consumers::report`]. Returns false before the start, when it may still lack consumers.
    pub(crate) fn report_consumers(&mut self, is_complete: bool, host: &mut impl Host) -> bool {
        if self.is_started {
            kept_consumers::report(&mut self.stream, &self.offline_consumers, is_complete, host);
        }
        self.is_started
    }

    /// Returns the stream for a change, which the next round syncs.
    pub(crate) fn changing(&mut self) -> &mut Stream {
        self.syncs.has_changes = true;
        &mut self.stream
    }

    #[inline]
    pub(crate) fn count_message(&mut self, input: &Input<'_>) {
        let len = input.subject.len() + input.reply.len() + input.headers.len() + input.payload.len();
        self.syncs.unwritten_bytes += len;
        self.bytes_since_checkpoint += len as u64;
        self.has_news = true;
    }

    pub(crate) fn handle_synced(&mut self, target: SyncTarget, outcome: SyncOutcome, host: &mut impl Host) {
        match target {
            SyncTarget::Messages => {
                self.syncs.is_syncing = false;
                self.syncs.gathering.end(host.context().now.mono);
                self.stream.handle_synced(outcome, &mut host.context());
            }
            SyncTarget::Consumer(id) => {
                debug_assert!(self.syncs.consumers > 0, "each outcome belongs to a sync of this stream");
                self.syncs.consumers = self.syncs.consumers.saturating_sub(1);
                self.stream.handle_consumer_synced(id, outcome, &mut host.context());
                if let Err(error) = self.syncs.starting.handle_synced(id, &mut self.stream, &mut host.context()) {
                    log_error(host, format_args!("cannot create a consumer: {error}"));
                }
            }
        }
    }

    /// Starts no further sync. Returns whether the outcomes of all syncs have arrived. The caller makes the rest durable.
    ///
    /// A stream must wait for them before it stops or becomes a replica. A state that is written earlier does not say what a sync
    /// covers. And a late outcome would reach the next stream of this runner, whose consumers have the same IDs, and confirm
    /// changes that were never synced.
    pub(crate) fn drain(&mut self) -> bool {
        self.syncs.is_draining = true;
        !self.syncs.is_syncing && self.syncs.consumers == 0 && !self.syncs.is_maintaining
    }

    /// Makes everything durable on this thread, after [`Self::drain`].
    pub(crate) fn finish_syncs(&mut self, waiters: &mut Waiters, host: &mut impl Host) {
        let stream = &mut self.stream;
        let context = &mut host.context();
        while let Some(request) = stream.start_sync(context) {
            stream.handle_synced(request.run(), context);
        }
        for (consumer, request) in stream.start_consumer_syncs(context) {
            stream.handle_consumer_synced(consumer, request.run(), context);
        }
        self.answer(waiters, host);
    }

    /// Starts syncs, and lets consumers deliver. Returns also when the next round is due without an input.
    pub(crate) fn advance(&mut self, waiters: &mut Waiters, host: &mut impl Host) -> (Delivered, Option<Timestamp>) {
        self.write_checkpoint_if_due(host);
        let pause_end = if self.syncs.is_draining { None } else { self.start_sync(waiters.has_answers(), host) };
        self.answer(waiters, host);
        let stream = &mut self.stream;
        let now = host.context().now;
        let mut delivered = stream.deliver(DELIVERY_BUDGET, &mut host.context());
        if !self.syncs.is_draining {
            let requests = stream.start_consumer_syncs(&mut host.context());
            for (consumer, request) in requests {
                self.syncs.consumers += 1;
                host.perform(Effect::Sync(SyncTarget::Consumer(consumer), request));
            }
            if stream.has_ready_consumers() {
                delivered = Delivered::More;
            }
        }
        // Maintenance rewrites damaged blocks, so that a start after a kill loses nothing more.
        let has_damage = self.losses.report(host.names().0, stream);
        if std::mem::take(&mut self.has_news) || has_damage {
            host.perform(Effect::MaintainAt(now.wall + MAINTENANCE_DELAY));
        }
        host.perform(Effect::Count(stream.config().storage, stream.footprint(), stream.store().memory()));
        let mut deadline = stream.next_deadline(now).map(|(at, _)| at);
        if let Some(at) = deadline.as_mut().filter(|_| stream.store().failure().is_some()) {
            // What is due cannot be done, now or soon, and each attempt is logged.
            *at = (*at).max(now.wall + FAILED_PAUSE);
        }
        if stream.store().obstacle().is_some()
            && (!stream.is_durable(stream.store().assigned())
                || waiters.has_answers()
                || self.unreported.is_some()
                || stream.has_waiting())
        {
            // Only another attempt shows that there is space again.
            deadline = deadline.into_iter().chain([now.wall + FULL_PAUSE]).min();
        }
        forward_subscriptions(stream, host);
        (delivered, deadline.into_iter().chain(pause_end).min())
    }

    /// See [`StreamRunner::run_from_memory`](crate::StreamRunner::run_from_memory).
    pub(crate) fn run_from_memory<'a>(
        &mut self,
        inputs: impl Iterator<Item = Input<'a>>,
        host: &mut impl Host,
    ) -> Delivered {
        let mut stream = FromMemory::of(&mut self.stream).expect("the inputs were checked under the same claim");
        let context = &mut host.context();
        let mut has_changed = false;
        for input in inputs {
            has_changed |= input.kind != InputKind::DirectGet;
            stream.handle(&input, context);
        }
        let delivered = stream.deliver(DELIVERY_BUDGET, context);
        let now = context.now;
        host.perform(Effect::Publish);
        host.perform(Effect::MaintainAt(now.wall + MAINTENANCE_DELAY));
        if has_changed && let Some((at, _)) = self.stream.next_deadline(now) {
            host.perform(Effect::WakeAt(at));
        }
        delivered
    }

    /// Returns when to call again, if the sync waits for further publishers.
    fn start_sync(&mut self, has_answers: bool, host: &mut impl Host) -> Option<Timestamp> {
        let now = host.context().now;
        let syncs = &mut self.syncs;
        let is_wanted = syncs.has_changes || has_answers || self.unreported.is_some() || self.stream.has_waiting();
        syncs.gathering.count(now.mono, || self.stream.messages_in_flight());
        if syncs.unwritten_bytes > UNWRITTEN_BYTES_MAX || (is_wanted && !syncs.is_syncing) {
            if let Some(end) =
                syncs.gathering.pause_end(now.mono).filter(|_| syncs.unwritten_bytes <= GATHERED_BYTES_MAX)
            {
                return Some(now.wall + end.since(now.mono));
            }
            syncs.has_changes &= syncs.is_syncing;
            syncs.unwritten_bytes = 0;
            let request = self.stream.start_sync(&mut host.context());
            if let Some(request) = request {
                syncs.is_syncing = true;
                syncs.has_synced = true;
                syncs.gathering.begin(now.mono);
                host.perform(Effect::Sync(SyncTarget::Messages, request));
            }
        }
        None
    }

    /// Ends the waiting for changes that are durable, and for all of them if nothing becomes durable any more.
    pub(crate) fn answer(&mut self, waiters: &mut Waiters, host: &mut impl Host) {
        let stream = &self.stream;
        let outcome = |position| {
            let failed = || Some(Err(ErrorCode::StreamStoreFailed.because(stream.store().failure()?)));
            if stream.is_durable(position) { Some(Ok(())) } else { failed() }
        };
        if waiters.has_answers() {
            waiters.answer(host.context().outputs, |awaited| match awaited {
                Awaited::Change(position) => outcome(position),
                Awaited::Start(id) => {
                    Some(self.syncs.starting.has_started(id, stream)?.then_some(()).ok_or_else(no_consumer_store))
                }
            });
        }
        waiters.release(|position| stream.is_settled(position));
        if let Some(unreported) = self.unreported.take_if(|unreported| outcome(unreported.0).is_some()) {
            let (_, id, config_version) = *unreported;
            host.perform(Effect::Event(Event::Report(id, StreamReport::Serving { config_version })));
        }
    }

    /// Takes the configuration of the cluster metadata, and reports its version when that is durable.
    pub(crate) fn follow(
        &mut self,
        id: StreamId,
        config: &StreamConfig,
        config_version: u64,
        host: &mut impl Host,
    ) -> Result<(), ApiError> {
        self.start(host);
        if self.stream.config().is_written_as(config) {
            host.perform(Effect::Event(Event::Report(id, StreamReport::Serving { config_version })));
            return Ok(());
        }
        self.update(config, host)?;
        // Only the removals that lower limits cause are still to be synced; the next start repeats them.
        self.unreported = Some(Box::new((self.stream.store().assigned(), id, config_version)));
        Ok(())
    }

    /// Prepares the write of a configuration. `None` if the stream has no files, or has this configuration: applications declare their
    /// streams at each start.
    pub(crate) fn config_write(
        &mut self,
        config: &StreamConfig,
        host: &mut impl Host,
    ) -> Option<Result<ConfigWrite, ApiError>> {
        let write = ConfigWrite::of(config, self.stream.created(), host)?;
        if self.stream.config().is_written_as(config) {
            return None;
        }
        Some(self.changing().prepare_update(config, host.context().now.wall).map(|()| write))
    }

    /// Writes another configuration and puts it in force. After an error, the old one stays.
    pub(crate) fn update(&mut self, config: &StreamConfig, host: &mut impl Host) -> Result<(), ApiError> {
        let old = Arc::clone(self.stream.shared_config());
        let created = self.stream.created();
        if self.written.take().is_none_or(|written| *written.0 != *config) {
            drop(self.config_write(config, host).map(|write| write?.run()).transpose()?);
        }
        if let Err(error) = self.changing().update(config.clone(), &mut host.context()) {
            if let Some(Err(error)) = ConfigWrite::of(&old, created, host).map(ConfigWrite::run) {
                let (account, name) = host.names();
                tracing::error!(
                    "JetStream stream '{account} > {name}' has a new configuration on disk: {}",
                    error.description
                );
            }
            return Err(error);
        }
        host.perform(Effect::Configure(Arc::clone(self.stream.shared_config())));
        host.perform(Effect::Subscribe(Arc::clone(self.stream.shared_config())));
        Ok(())
    }

    /// Creates a consumer with its files. They are durable after the next commit of the journal.
    pub(crate) fn add_consumer(&mut self, mut new: NewConsumer, host: &mut impl Host) -> Result<(), ApiError> {
        if let Some(creation) = ConsumerCreation::of(&new, self.stream.config(), host) {
            creation.run(&mut new)?;
        }
        let has_files = new.files.is_some();
        let (created, store): (_, Box<dyn ConsumerStore>) = match new.files.take() {
            Some((created, files)) => (created, Box::new(files)),
            None => {
                let in_memory = MemoryConsumerStore::new(new.store_config(self.stream.config(), host));
                (new.created.unwrap_or(host.context().now.wall), Box::new(in_memory))
            }
        };
        let name = new.config.name.clone();
        let config = new.config;
        // It may deliver everything at once, and nothing may follow.
        host.perform(Effect::MaintainAt(created + MAINTENANCE_DELAY));
        // No response waits for a consumer that is created again after a loss.
        let syncs_here = new.created.is_some() || self.syncs.is_draining;
        let added = self.start_consumer(ConsumerParts { config, created, store }, syncs_here, host);
        if added.is_err() && has_files {
            let (account, stream) = host.names();
            let location = host.storage().directory.consumer_location(account, stream, &name);
            if let Err(error) = FileConsumerStore::remove(&location) {
                tracing::warn!("Cannot remove the rejected consumer '{account} > {stream} > {name}': {error}");
            }
        }
        added
    }

    /// Adds a consumer and has its start position synced.
    fn start_consumer(&mut self, parts: ConsumerParts, syncs_here: bool, host: &mut impl Host) -> Result<(), ApiError> {
        let name = parts.config.name.clone();
        let stream = self.changing();
        let context = &mut host.context();
        stream.add_consumer(parts, context)?;
        let request = stream.with_consumer(&name, context, |consumer, upstream, context| {
            let mut request = consumer.start_sync(upstream, context);
            if let Some(request) = request.take_if(|_| syncs_here) {
                consumer.handle_synced(request.run(), upstream, context);
            }
            request
        });
        delete_if_failed(&name, stream, context)?;
        if let Some((request, id)) = request.flatten().zip(stream.consumer_id(&name)) {
            self.syncs.consumers += 1;
            self.syncs.starting.insert(id, name);
            host.perform(Effect::Sync(SyncTarget::Consumer(id), request));
        }
        Ok(())
    }

    /// Returns the consumer of this name, if its start position is being synced.
    pub(crate) fn starting_consumer(&self, name: &str) -> Option<ConsumerId> {
        self.stream.consumer_id(name).filter(|id| self.syncs.starting.contains(*id))
    }

    /// Removes the files of a consumer that cannot run, durably. Returns whether there was one.
    pub(crate) fn delete_offline_consumer(&mut self, name: &str, host: &mut impl Host) -> Result<bool, ApiError> {
        if !self.offline_consumers.contains_key(name) {
            return Ok(false);
        }
        let (account, stream) = host.names();
        let location = host.storage().directory.consumer_location(account, stream, name);
        FileConsumerStore::remove(&location).map_err(|error| ErrorCode::StreamGeneral.because(error))?;
        self.offline_consumers.remove(name);
        if self.offline_consumers.is_empty() {
            self.changing().record_no_absent_consumer(&mut host.context());
        }
        Ok(true)
    }

    /// Takes a step of maintenance: the states of consumers, then a slow part of the store or several quick ones.
    pub(crate) fn maintain(
        &mut self,
        MaintenanceStep { is_checkpoint, stage }: MaintenanceStep,
        has_time: impl Fn() -> bool,
        host: &mut impl Host,
    ) -> Option<MaintenanceJob> {
        let now = host.context().now.wall;
        let was_slow = matches!(stage, Stage::Synced(_));
        let mut job = None;
        match stage {
            Stage::First if self.syncs.is_draining => {}
            Stage::First => {
                job = Some(self.stream.start_state_writes(now)).filter(|it| !it.is_empty()).map(Job::WriteStates);
            }
            Stage::StatesWritten(written) => self.stream.handle_state_writes(written),
            Stage::Synced(outcome) => self.stream.handle_synced(outcome, &mut host.context()),
        }
        if job.is_none() && !was_slow && !self.syncs.is_draining {
            let has_much = self.bytes_since_checkpoint >= CHECKPOINT_BYTES;
            let state_write = self.syncs.state_write.take().map(|request| *request);
            job = state_write
                .or_else(|| self.stream.start_maintenance_sync(has_much, &mut host.context()))
                .map(Job::Sync);
            if has_much && job.is_some() {
                self.bytes_since_checkpoint = 0;
            }
        }
        self.syncs.is_maintaining = job.is_some();
        if job.is_some() || self.syncs.is_draining {
            return job.map(|job| MaintenanceJob { is_checkpoint, job });
        }

        for (consumer, error) in self.changing().maintain_consumers(now) {
            let (account, stream) = host.names();
            tracing::error!("JetStream consumer '{account} > {stream} > {consumer}': {error}");
            if error.is_disk_full() && self.stream.has_waiting() {
                // Acknowledgements wait, and only another attempt shows that there is space again.
                host.perform(Effect::MaintainAt(now + FULL_PAUSE));
            }
        }
        if let Some(at) = self.stream.next_consumer_maintenance() {
            host.perform(Effect::MaintainAt(at.max(now + MAINTENANCE_PAUSE)));
        }
        // As long as something can be done while the stream takes messages, the rest waits.
        let is_postponed = !was_slow && self.postpone_maintenance(now);
        let has_more = was_slow || is_postponed || self.maintain_store(now, has_time, host);
        self.postponed_at = self.postponed_at.filter(|_| has_more);
        if host.context().environment.disk_room().fill >= store::DiskFill::Short {
            // The files of the blocks that have just become empty go with the next sync.
            self.syncs.has_changes |= !self.stream.is_durable(self.stream.store().assigned());
        }
        self.write_checkpoint_if_due(host);
        let interval = host.storage().checkpoint_interval;
        if let Some(at) = self.rest_if_idle(now, interval.min(REST_DELAY_MAX), is_checkpoint) {
            host.perform(Effect::MaintainAt(at));
        }
        // A store that has failed does not sweep.
        if let Some(at) = self.stream.store().cache_state().sweep_at.filter(|at| *at > now) {
            host.perform(Effect::MaintainAt(at));
        }
        let pause = if is_postponed { POSTPONEMENT } else { MAINTENANCE_PAUSE };
        host.perform(if has_more { Effect::MaintainAt(now + pause) } else { Effect::CheckpointAt(now + interval) });
        None
    }

    /// Returns whether the maintenance of the store waits for the steps of a request. Each would otherwise use the pause of the
    /// other, and a message would wait for both. A full disk needs the space that maintenance frees.
    fn postpone_maintenance(&mut self, now: Timestamp) -> bool {
        self.stream.take_stepped()
            && self.stream.store().obstacle().is_none()
            && now.since(*self.postponed_at.get_or_insert(now)) < POSTPONEMENT_MAX
    }

    /// Returns whether there is more to do.
    fn maintain_store(&mut self, now: Timestamp, has_time: impl Fn() -> bool, host: &impl Host) -> bool {
        loop {
            match self.stream.maintain(now) {
                Ok(true) if has_time() => {}
                Ok(has_more) => return has_more,
                // The log has the reason already.
                Err(error) if error.is_disk_full() && self.stream.store().obstacle().is_some() => return false,
                Err(error) => {
                    log_error(host, error);
                    return false;
                }
            }
        }
    }

    /// Writes the state between two syncs, if much has arrived. The next sync reports what that has made durable.
    /// A stream without syncs has much to write, and leaves that to maintenance.
    #[inline]
    fn write_checkpoint_if_due(&mut self, host: &mut impl Host) {
        let syncs = &mut self.syncs;
        let is_busy = syncs.is_syncing || syncs.is_maintaining || syncs.is_draining || syncs.state_write.is_some();
        if self.bytes_since_checkpoint < CHECKPOINT_BYTES || !syncs.has_synced || is_busy {
            return;
        }
        self.bytes_since_checkpoint = 0;
        syncs.state_write = self.stream.start_maintenance_sync(true, &mut host.context()).map(Box::new);
        if syncs.state_write.is_some() {
            let now = host.context().now.wall;
            host.perform(Effect::MaintainAt(now));
        } else if let Err(error) = self.stream.checkpoint() {
            log_error(host, error);
        }
    }

    /// Frees memory that only makes reading faster: when nothing has changed for `delay`, and after that at each checkpoint.
    /// Returns when to call again.
    fn rest_if_idle(&mut self, now: Timestamp, delay: Duration, is_checkpoint: bool) -> Option<Timestamp> {
        let is_due = self.rest_at.map_or(is_checkpoint, |at| at <= now);
        let position = self.stream.rest_if_idle(self.idle_since.filter(|_| is_due));
        if self.idle_since.replace(position) != Some(position) {
            self.rest_at = Some(now + delay);
        } else if is_due {
            self.rest_at = None;
        }
        self.rest_at
    }
}
