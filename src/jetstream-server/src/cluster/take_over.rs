//! [`TakeOver`]: exchanges the inventories of a cluster of nats-servers, and carries out the choices of
//! [`jetstream_meta::take_over`].
//!
//! It holds inventories only while a stream of this server waits. The file stays, since a server that starts late needs it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Timestamp};
use disk::OpenMode;
use jetstream::consumer_store_config;
use jetstream_api::{ConsumerConfig, StreamConfig, read_stored_consumer, read_stored_stream};
use jetstream_meta::take_over::{
    Beginning, Choice, ChosenConsumer, Fetches, Inventories, InventoryMessage, PART_BYTES_MAX,
};
use jetstream_meta::{Offer, StoredStream};
use parking_lot::Mutex;
use raft_group::ServerId;
use serde_json::{Map, Value};
use server_core::Batch;
use store::{ConsumerStore, Durability, FileConsumerStore, StoreDirectory};
use store_format::inventory::{INVENTORY, Inventory};

use super::Cluster;
use super::reconciler::Name;
use super::reconciliation::{MAJORITY_WAIT, Outcome};
use crate::context::JetStreamContext;

/// How long choices wait for servers of the old cluster that are not connected.
const TIMEOUT: Duration = Duration::from_secs(5);

/// How long the consumers of a memory stream wait for this server to lead it.
const LEAD_WAIT_MAX: Duration = Duration::from_secs(60);

/// The take-over on this server. Its locks are leaves.
#[derive(Default)]
pub(super) struct TakeOver {
    /// It is used only under the reconciler's lock `following`.
    running: Mutex<Option<Running>>,
    fetches: Mutex<Fetches>,
    /// The memory streams that this server has offered, until their consumers exist.
    memory_streams: Mutex<BTreeMap<Name, MemoryStream>>,
}

struct Running {
    inventories: Arc<Inventories>,
    began: Moment,
    /// Since when no inventory is expected any more.
    ready_at: Option<Moment>,
    waiting: BTreeSet<Name>,
}

struct MemoryStream {
    created: Timestamp,
    consumers: Vec<ConsumerConfig>,
    until: Moment,
}

/// What the reconciler does next with a stream of the inventory.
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
    /// Returns the memory streams of this server's inventory.
    pub(super) fn memory_stream_names(&self, cluster: &Cluster, context: &JetStreamContext) -> Vec<Name> {
        let mut running = self.running.lock();
        let streams = load(&mut running, cluster, context).map(|running| &running.inventories.own().streams);
        let in_memory = streams.into_iter().flatten().filter(|stream| stream.assigned.is_volatile);
        in_memory.map(|stream| (stream.account.as_str().into(), stream.name.clone())).collect()
    }

    /// Decides about a stream that the metadata does not have: one with the files `stored`, or one in memory. `None` if the
    /// inventory does not list it as such, or if a memory stream begins on another server.
    ///
    /// # Errors
    /// The consumers cannot be written, or a configuration is not supported.
    pub(super) fn decide(
        &self,
        (cluster, context): (&Cluster, &JetStreamContext),
        name: &Name,
        stored: Option<&StoredStream>,
        now: Moment,
    ) -> Outcome<Option<Step>> {
        let mut guard = self.running.lock();
        let running = if stored.is_some() { load(&mut guard, cluster, context) } else { guard.as_mut() };
        let Some(running) = running else { return Ok(None) };
        let listed = running.inventories.own().stream(&name.0, &name.1);
        if !listed.is_some_and(|it| if stored.is_some() { it.files.is_some() } else { it.assigned.is_volatile }) {
            return Ok(None);
        }
        running.waiting.insert(name.clone());
        let (inventories, Some(ready_at)) = (Arc::clone(&running.inventories), running.ready_at) else {
            return Ok(Some(Step::Wait));
        };
        drop(guard);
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
                write_consumers(&context.directory, name, &beginning)?;
                (if beginning.is_changed { stream_config(&beginning)? } else { config }, created)
            }
            None => {
                let created = Timestamp::parse(&beginning.assigned.created).unwrap_or_default();
                let consumers = beginning.consumers.iter().filter_map(consumer_config).collect();
                let stream = MemoryStream { created, consumers, until: now + LEAD_WAIT_MAX };
                self.memory_streams.lock().insert(name.clone(), stream);
                (stream_config(&beginning)?, created)
            }
        };
        if let Some(reason) = beginning.obstacle {
            return Ok(wait(reason));
        }
        let (account, servers) = (name.0.to_string(), beginning.assigned.peers.clone());
        Ok(Some(Step::Offer(Box::new(Offer { account, config, created, servers, last_sequence: 0, is_chosen: true }))))
    }

    /// Gives up the consumers of a memory stream that the cluster has refused.
    pub(super) fn forget_memory_stream(&self, name: &Name) {
        self.memory_streams.lock().remove(name);
    }

    /// Whether the consumers of a memory stream are still to be created.
    pub(super) fn has_consumers_to_create(&self) -> bool {
        !self.memory_streams.lock().is_empty()
    }

    /// Fetches inventories and creates consumers, between two rounds of the reconciler. Returns the names to decide about again.
    pub(super) fn review(&self, cluster: &Cluster, batch: &mut Batch) -> Vec<Name> {
        let (node, now) = (&cluster.node, batch.now.mono);
        self.create_consumers(cluster, batch);
        let Some(mut running) = self.running.lock().take() else { return Vec::new() };
        let idle = cluster.reconciler.idle.lock();
        running.waiting.retain(|name| idle.contains_key(name));
        drop(idle);
        if running.waiting.is_empty() {
            *self.fetches.lock() = Fetches::default();
            return Vec::new();
        }
        let servers = node.servers();
        let connected: Vec<_> =
            servers.iter().filter(|it| it.is_linked && it.id != node.id()).map(|it| it.id).collect();
        let mut fetches = self.fetches.lock();
        let (due, arrived) = (fetches.take_due(&connected, now), fetches.take_complete());
        let is_waiting = fetches.is_waiting(&connected, now);
        drop(fetches);
        for (server, control) in due {
            node.send_control(server, &control.encode(), batch);
        }
        let mut has_news = false;
        let inventories = Arc::get_mut(&mut running.inventories).expect("they are shared only within a round");
        for (server, bytes) in arrived.into_iter().filter(|(_, bytes)| !bytes.is_empty()) {
            let name = servers.iter().find(|it| it.id == server).map_or("", |it| &it.name);
            match Inventory::decode(&bytes) {
                Ok(inventory) => inventories.insert(server, name, inventory),
                Err(error) => tracing::error!("JetStream cannot read the inventory of {name}: {error}"),
            }
            has_news = true;
        }
        if running.ready_at.is_none() && (inventories.is_complete() || (!is_waiting && now >= running.began + TIMEOUT))
        {
            (running.ready_at, has_news) = (Some(now), true);
        }
        let names = running.waiting.iter().filter(|_| has_news).cloned().collect();
        *self.running.lock() = Some(running);
        names
    }

    fn create_consumers(&self, cluster: &Cluster, batch: &mut Batch) {
        let (metadata, streams) = (cluster.metadata(), self.memory_streams.lock().keys().cloned().collect::<Vec<_>>());
        for name in streams {
            let Some(mut stream) = self.memory_streams.lock().remove(&name) else { continue };
            let record = metadata.find(&name.0, &name.1).filter(|record| record.created == stream.created);
            if let Some(owner) = record.and_then(|record| cluster.owner(record.id)).filter(|owner| owner.is_serving()) {
                let changing = owner.lock_changes();
                stream.consumers.retain(|config| {
                    match owner.read_stream(batch, |it| it.consumer(&config.name).is_some()) {
                        Some(exists) => {
                            !exists && owner.create_consumer(&changing, config.clone(), batch, |_, _| ()).is_err()
                        }
                        None => true,
                    }
                });
            }
            if batch.now.mono >= stream.until {
                for config in stream.consumers {
                    tracing::error!(
                        "Memory consumer '{} > {} > {}' was not created again",
                        name.0,
                        name.1,
                        config.name
                    );
                }
            } else if !stream.consumers.is_empty() {
                self.memory_streams.lock().insert(name, stream);
            }
        }
    }
}

impl Cluster {
    /// Takes a control message about an inventory. It reads a file, so it is not for network threads.
    pub(crate) fn handle_inventory_message(
        &self,
        context: &JetStreamContext,
        from: ServerId,
        control: InventoryMessage,
        batch: &mut Batch,
    ) {
        let response = match control {
            InventoryMessage::Want(offset) => read_part(context, offset)
                .inspect_err(|error| tracing::warn!("JetStream cannot send its inventory: {error}"))
                .ok(),
            InventoryMessage::Part { offset, total, bytes } => {
                self.take_over.fetches.lock().handle_part(from, (offset, total), &bytes, batch.now.mono)
            }
        };
        if let Some(response) = response {
            self.node.send_control(from, &response.encode(), batch);
        }
    }
}

/// Whether this server's store was converted from that of a nats-server.
pub(super) fn has_inventory(context: &JetStreamContext) -> bool {
    context.directory.disk().exists(&context.settings().store_dir.join(INVENTORY)).unwrap_or(false)
}

/// Reads this server's inventory, unless that was done. Without a readable one, replicas are compared by their last sequences.
fn load<'a>(
    running: &'a mut Option<Running>,
    cluster: &Cluster,
    context: &JetStreamContext,
) -> Option<&'a mut Running> {
    if running.is_none() && has_inventory(context) {
        let path = context.settings().store_dir.join(INVENTORY);
        let read = || -> Outcome<_> { Ok(Inventory::decode(&context.directory.disk().read(&path, u64::MAX)?)?) };
        let inventory =
            read().inspect_err(|error| tracing::error!("JetStream cannot read {}: {error}", path.display())).ok()?;
        let inventories =
            Inventories::new(cluster.node.id(), &context.published.view().info.server_name, inventory).into();
        *running = Some(Running { inventories, began: context.clock.mono(), ready_at: None, waiting: BTreeSet::new() });
    }
    running.as_mut()
}

fn read_part(context: &JetStreamContext, offset: u64) -> Result<InventoryMessage, disk::Error> {
    let (disk, path) = (context.directory.disk(), context.settings().store_dir.join(INVENTORY));
    if !disk.exists(&path)? {
        return Ok(InventoryMessage::Part { offset, total: 0, bytes: Default::default() });
    }
    let mut bytes = vec![0; PART_BYTES_MAX];
    let len = disk.open(&path, OpenMode::Read)?.read_at(&mut bytes, offset)?;
    bytes.truncate(len);
    Ok(InventoryMessage::Part { offset, total: disk.metadata(&path)?.len, bytes: bytes.into() })
}

/// Makes the consumers on disk the chosen ones, durably. After a crash, the same choices complete it.
fn write_consumers(directory: &StoreDirectory, (account, stream): &Name, beginning: &Beginning<'_>) -> Outcome<()> {
    let location = |name: &str| -> Outcome<_> {
        store::rules::check_name(name)?;
        Ok(directory.consumer_location(account, stream, name))
    };
    for name in &beginning.deleted {
        FileConsumerStore::remove(&location(name)?)?;
    }
    for consumer in &beginning.consumers {
        let location = location(consumer.name)?;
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
        let mut store = FileConsumerStore::create(location, consumer_store_config(&config, Durability::Synced), &meta)?;
        if let Some(state) = &consumer.state {
            store.force_update(state.clone())?;
        }
        store.stop()?;
    }
    Ok(())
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
