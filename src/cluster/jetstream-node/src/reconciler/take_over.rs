//! [`TakeOver`]: collects the inventories of a cluster of nats-servers, and turns the choices of [`jetstream_meta::take_over`] into
//! steps of a reconciliation.
//!
//! | from | to | when |
//! |---|---|---|
//! | idle | fetching | a stream needs this server's inventory |
//! | fetching | ready | all inventories have arrived, or 5 s have passed and no connected server still sends one |
//! | both | idle | no stream waits any more; the inventories are dropped |

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream::consumer_store_config;
use jetstream_api::{ConsumerConfig, StreamConfig, read_stored_consumer, read_stored_stream};
use jetstream_meta::take_over::{Beginning, Choice, ChosenConsumer, Fetches, Inventories, InventoryMessage};
use jetstream_meta::{ClusterMetadata, Offer, StoredStream};
use raft_group::{ServerId, StreamId};
use serde_json::{Map, Value};
use store::{ConsumerStore, Durability, FileConsumerStore, StoreDirectory};
use store_format::consumer::ConsumerState;
use store_format::inventory::{Assigned, Inventory};

use super::StreamName;
use super::action::{Action, LocalState};
use super::reconciliation::Outcome;
use crate::{Availability, ClusterView, Host, StreamRunner};

/// How long a replica of a nats-server waits for most of the others, before it is reported as an orphan.
pub(super) const MAJORITY_WAIT: Duration = Duration::from_secs(15);

/// How long choices wait for servers of the old cluster that are not connected.
const TIMEOUT: Duration = Duration::from_secs(5);

/// How long the consumers of a memory stream wait for this server to lead it.
const LEAD_WAIT_MAX: Duration = Duration::from_secs(60);

/// The take-over on one server.
#[derive(Debug, Default)]
pub struct TakeOver {
    running: Option<Running>,
    fetches: Fetches,
    /// The memory streams that this server has offered, until their consumers exist.
    memory_streams: BTreeMap<StreamName, MemoryStream>,
}

#[derive(Debug)]
struct Running {
    inventories: Arc<Inventories>,
    began: Moment,
    /// Since when no inventory is expected any more.
    ready_at: Option<Moment>,
    waiting: BTreeSet<StreamName>,
}

/// A memory stream of a nats-server that this server has offered.
#[derive(Clone, Debug)]
pub struct MemoryStream {
    created: Timestamp,
    /// The consumers that are still to be created.
    consumers: Vec<ConsumerConfig>,
    until: Moment,
}

/// The consumers with which the files of a nats-server's stream continue.
#[derive(Debug)]
pub struct ChosenConsumers {
    deleted: Vec<String>,
    kept: Vec<KeptConsumer>,
}

#[derive(Debug)]
struct KeptConsumer {
    name: String,
    assigned: Assigned,
    state: Option<ConsumerState>,
    is_current: bool,
}

/// What a reconciliation does next with a stream of the inventory.
pub(super) enum Step {
    /// It asks again later.
    Wait,
    /// The same, and it reports the files as an orphan for this reason.
    Report(String),
    /// It keeps the files as an orphan, because nats-server has deleted the stream.
    Abandon,
    Offer(Box<Offer>),
}

impl TakeOver {
    /// Returns the memory streams of this server's inventory. `read` is [`LocalState::read_inventory`].
    pub fn memory_stream_names(&mut self, read: impl FnOnce() -> Option<Inventories>, now: Moment) -> Vec<StreamName> {
        self.load(read, now);
        let streams = self.running.iter().flat_map(|running| &running.inventories.own().streams);
        let in_memory = streams.filter(|stream| stream.assigned.is_volatile);
        in_memory.map(|stream| (stream.account.as_str().into(), stream.name.clone())).collect()
    }

    /// Takes a part of another server's inventory, and returns the request for the next one.
    pub fn handle_part(
        &mut self,
        from: ServerId,
        offset: u64,
        total: u64,
        part: &[u8],
        now: Moment,
    ) -> Option<InventoryMessage> {
        self.fetches.handle_part(from, offset, total, part, now)
    }

    /// Fetches inventories, between two rounds. Returns the messages to send, and the names to reconcile again.
    ///
    /// `is_idle` looks into [`Reconciler::idle`](super::Reconciler::idle). `connected` are the other servers that have a link.
    pub fn review(
        &mut self,
        is_idle: impl Fn(&StreamName) -> bool,
        connected: &[ServerId],
        name_of: impl Fn(ServerId) -> String,
        now: Moment,
    ) -> (Vec<(ServerId, InventoryMessage)>, Vec<StreamName>) {
        let Some(running) = &mut self.running else { return Default::default() };
        running.waiting.retain(is_idle);
        if running.waiting.is_empty() {
            self.running = None;
            self.fetches = Fetches::default();
            return Default::default();
        }
        let due = self.fetches.take_due(connected, now);
        let arrived = self.fetches.take_complete();
        let mut has_news = false;
        let inventories = Arc::get_mut(&mut running.inventories).expect("they are shared only within a round");
        for (server, bytes) in arrived.into_iter().filter(|(_, bytes)| !bytes.is_empty()) {
            let name = name_of(server);
            match Inventory::decode(&bytes) {
                Ok(inventory) => inventories.insert(server, &name, inventory),
                Err(error) => tracing::error!("JetStream cannot read the inventory of {name}: {error}"),
            }
            has_news = true;
        }
        let is_overdue = !self.fetches.is_waiting(connected, now) && now >= running.began + TIMEOUT;
        if running.ready_at.is_none() && (inventories.is_complete() || is_overdue) {
            running.ready_at = Some(now);
            has_news = true;
        }
        (due, running.waiting.iter().filter(|_| has_news).cloned().collect())
    }

    /// Whether the consumers of a memory stream are still to be created.
    pub fn has_consumers_to_create(&self) -> bool {
        !self.memory_streams.is_empty()
    }

    /// Takes the memory streams whose consumers are still to be created. The caller returns each to [`Self::put_back`].
    pub fn take_memory_streams(&mut self) -> BTreeMap<StreamName, MemoryStream> {
        std::mem::take(&mut self.memory_streams)
    }

    /// Keeps the consumers that could not be created for another attempt, unless they have waited too long.
    pub fn put_back(&mut self, name: StreamName, stream: MemoryStream, now: Moment) {
        if now >= stream.until {
            for config in stream.consumers {
                tracing::error!("Memory consumer '{} > {} > {}' was not created again", name.0, name.1, config.name);
            }
        } else if !stream.consumers.is_empty() {
            self.memory_streams.insert(name, stream);
        }
    }

    /// Gives up the consumers of a memory stream that the cluster has refused.
    pub(super) fn forget_memory_stream(&mut self, name: &StreamName) {
        self.memory_streams.remove(name);
    }

    /// Without a readable inventory, replicas are compared by their last sequences.
    fn load(&mut self, read: impl FnOnce() -> Option<Inventories>, began: Moment) {
        if self.running.is_none() {
            self.running =
                read().map(|it| Running { inventories: Arc::new(it), began, ready_at: None, waiting: BTreeSet::new() });
        }
    }
}

/// Decides about a stream that the metadata does not have: one with the files `stored`, or one in memory. `None` if the inventory
/// does not list it as such, or if a memory stream begins on another server. What must precede the step goes into `actions`.
///
/// # Errors
/// A configuration is not supported.
pub(super) fn decide(
    local: &impl LocalState,
    name: &StreamName,
    stored: Option<&StoredStream>,
    actions: &mut VecDeque<Action>,
) -> Outcome<Option<Step>> {
    let now = local.now();
    let mut take_over = local.take_over();
    if stored.is_some() {
        take_over.load(|| local.read_inventory(), now);
    }
    let Some(running) = &mut take_over.running else { return Ok(None) };
    let listed = running.inventories.own().stream(&name.0, &name.1);
    if !listed.is_some_and(|it| if stored.is_some() { it.files.is_some() } else { it.assigned.is_volatile }) {
        return Ok(None);
    }
    running.waiting.insert(name.clone());
    let inventories = Arc::clone(&running.inventories);
    let Some(ready_at) = running.ready_at else {
        return Ok(Some(Step::Wait));
    };
    // Other names need it while this one compares its consumers.
    drop(take_over);
    let wait = |reason| Some(if now < ready_at + MAJORITY_WAIT { Step::Wait } else { Step::Report(reason) });
    let beginning = match (inventories.choose(&name.0, &name.1), stored) {
        (Some(Choice::Begin(beginning)), _) => beginning,
        (None, _) | (_, None) => return Ok(None),
        (Some(Choice::Deleted), _) => return Ok(Some(Step::Abandon)),
        (Some(Choice::Wait(reason)), _) => return Ok(wait(reason)),
    };
    let (config, created) = match stored {
        Some(stored) => {
            let (config, created) = stored.meta.clone()?;
            actions.push_back(Action::WriteConsumers(ChosenConsumers::of(&beginning)));
            (if beginning.is_changed { stream_config(&beginning)? } else { config }, created)
        }
        None => {
            let created = Timestamp::parse(&beginning.assigned.created).unwrap_or_default();
            let consumers = beginning.consumers.iter().filter_map(consumer_config).collect();
            let stream = MemoryStream { created, consumers, until: now + LEAD_WAIT_MAX };
            local.take_over().memory_streams.insert(name.clone(), stream);
            (stream_config(&beginning)?, created)
        }
    };
    if let Some(reason) = beginning.obstacle {
        return Ok(wait(reason));
    }
    let account = name.0.to_string();
    let servers = beginning.assigned.peers.clone();
    Ok(Some(Step::Offer(Box::new(Offer { account, config, created, servers, last_sequence: 0, is_chosen: true }))))
}

impl MemoryStream {
    /// Returns the stream that the cluster has made of it, if this server serves that.
    pub fn served_as(
        &self,
        name: &StreamName,
        cluster: &impl ClusterView,
        metadata: &ClusterMetadata,
    ) -> Option<StreamId> {
        let record = metadata.find(&name.0, &name.1).filter(|record| record.created == self.created)?;
        (cluster.availability(record.id) == Some(Availability::Serving)).then_some(record.id)
    }

    /// Creates the consumers on that stream, unless a client was quicker. Those that fail stay for the next attempt.
    pub fn create_consumers(&mut self, runner: &mut StreamRunner, host: &mut impl Host) {
        self.consumers.retain(|config| match runner.read(host, |stream| stream.consumer(&config.name).is_some()) {
            Some(exists) => {
                !exists && runner.add_consumer((config.clone(), runner.generation), host, |_, _| ()).is_err()
            }
            None => true,
        });
    }
}

impl ChosenConsumers {
    fn of(beginning: &Beginning<'_>) -> Self {
        let kept = beginning.consumers.iter().map(|consumer| KeptConsumer {
            name: consumer.name.to_owned(),
            assigned: consumer.assigned.clone(),
            state: consumer.state.clone(),
            is_current: consumer.is_current,
        });
        Self { deleted: beginning.deleted.iter().map(|name| (*name).to_owned()).collect(), kept: kept.collect() }
    }

    /// Makes the consumers on disk the chosen ones, durably. After a crash, the same choices complete it.
    ///
    /// # Errors
    /// The disk fails, or a name or a configuration cannot be used.
    pub fn write(
        self,
        directory: &StoreDirectory,
        (account, stream): &StreamName,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let location = |name: &str| -> Outcome<_> {
            store::check_name(name)?;
            Ok(directory.consumer_location(account, stream, name))
        };
        for name in &self.deleted {
            FileConsumerStore::remove(&location(name)?)?;
        }
        for consumer in self.kept {
            let location = location(&consumer.name)?;
            if consumer.is_current && location.disk.exists(&location.dir)? {
                continue;
            }
            // The JSON is kept as it is. A consumer with settings that this version does not know then stays offline alone.
            let mut meta: Map<String, Value> = serde_json::from_str(&consumer.assigned.config)?;
            meta.insert("Created".to_owned(), consumer.assigned.created.as_str().into());
            meta.insert("Name".to_owned(), consumer.name.into());
            let meta = serde_json::to_vec(&meta)?;
            let config = read_stored_consumer(&meta).map_err(|problem| problem.to_string())?.config;
            FileConsumerStore::remove(&location)?;
            let mut store =
                FileConsumerStore::create(location, consumer_store_config(&config, Durability::Synced), &meta)?;
            if let Some(state) = consumer.state {
                store.force_update(state)?;
            }
            store.stop()?;
        }
        Ok(())
    }
}

fn stream_config(beginning: &Beginning<'_>) -> Outcome<StreamConfig> {
    let stored = read_stored_stream(beginning.assigned.config.as_bytes()).map_err(|problem| problem.to_string())?;
    stored.unsupported.map_or(Ok(stored.config), |reason| Err(reason.into()))
}

/// Returns the configuration of a memory stream's consumer; `None` if it is not supported.
fn consumer_config(consumer: &ChosenConsumer<'_>) -> Option<ConsumerConfig> {
    let stored = read_stored_consumer(consumer.assigned.config.as_bytes()).ok().filter(|it| it.unsupported.is_none());
    if stored.is_none() {
        tracing::error!(
            "Memory consumer '{}' has settings that are not supported, and is not created again",
            consumer.name
        );
    }
    Some(ConsumerConfig { name: consumer.name.to_owned(), ..stored?.config })
}
