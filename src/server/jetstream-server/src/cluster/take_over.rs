//! Reads and exchanges the inventories of a cluster of nats-servers for [`TakeOver`](jetstream_node::TakeOver), and creates the
//! consumers of their memory streams.
//!
//! The file of the inventory stays, since a server that starts late needs it.

use std::sync::Arc;

use disk::OpenMode;
use jetstream_meta::take_over::{AwaitedStreams, Inventories, InventoryMessage, PART_BYTES_MAX};
use jetstream_node::StreamName;
use raft_group::ServerId;
use server_core::Batch;
use store_format::inventory::{INVENTORY, Inventory};

use super::Cluster;
use crate::context::JetStreamContext;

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
                self.take_over.lock().handle_part(from, offset, total, &bytes, batch.now.mono)
            }
        };
        if let Some(response) = response {
            self.node.send_control(from, &response.encode(), batch);
        }
    }

    /// Reads this server's inventory, if it has one.
    pub(super) fn read_inventory(&self, context: &JetStreamContext) -> Option<Inventories> {
        let path = has_inventory(context).then(|| context.directory.paths().resolve(INVENTORY))?;
        let read = || -> Result<_, Box<dyn std::error::Error>> {
            Ok(Inventory::decode(&context.directory.disk().read(&path, u64::MAX)?)?)
        };
        let inventory =
            read().inspect_err(|error| tracing::error!("JetStream cannot read {}: {error}", path.display())).ok()?;
        Some(Inventories::new(self.node.id(), &context.published.view().info.server_name, inventory))
    }

    /// Makes requests wait for the streams of servers that have not been taken over yet. It is called at the start.
    pub(super) fn await_streams(&self, context: &JetStreamContext) {
        if context.directory.is_taking_over().unwrap_or(true) {
            let awaited = self.read_inventory(context).map(|it| Arc::new(AwaitedStreams::of(it.own())));
            self.awaited_streams.store(awaited);
        }
    }

    /// Ends that for good when all servers have entered their streams, or an operator has given up on them and deleted the inventory.
    pub(super) fn review_awaited_streams(&self, context: &JetStreamContext) {
        let Some(awaited) = self.awaited_streams.load_full() else { return };
        let adoption = **self.adoption.load();
        let is_complete = !adoption.is_running && awaited.is_complete_with(adoption.settled_servers);
        let inventory = context.directory.paths().resolve(INVENTORY);
        if is_complete || context.directory.disk().exists(&inventory).is_ok_and(|exists| !exists) {
            self.awaited_streams.store(None);
            if let Err(error) = context.directory.set_taking_over(false) {
                tracing::warn!("JetStream cannot record the end of the take-over: {error}");
            }
        }
    }

    /// Fetches inventories and creates consumers, between two rounds of the reconciler. Returns the names to reconcile again.
    pub(super) fn review_take_over(&self, batch: &mut Batch) -> Vec<StreamName> {
        self.create_memory_consumers(batch);
        let servers = self.node.servers();
        let own = self.node.id();
        let connected: Vec<_> = servers.iter().filter(|it| it.is_linked && it.id != own).map(|it| it.id).collect();
        let name_of = |server| servers.iter().find(|it| it.id == server).map(|it| it.name.clone()).unwrap_or_default();
        let is_idle = |name: &StreamName| self.reconciler.core().idle().contains_key(name);
        let (due, names) = self.take_over.lock().review(is_idle, &connected, name_of, batch.now.mono);
        for (server, control) in due {
            self.node.send_control(server, &control.encode(), batch);
        }
        names
    }

    fn create_memory_consumers(&self, batch: &mut Batch) {
        let metadata = self.metadata();
        let streams = self.take_over.lock().take_memory_streams();
        for (name, mut stream) in streams {
            if let Some(owner) = stream.served_as(&name, self, &metadata).and_then(|id| self.owner(id)) {
                let _changing = owner.lock_changes();
                owner.command(batch, |runner, shell| stream.create_consumers(runner, shell));
            }
            self.take_over.lock().put_back(name, stream, batch.now.mono);
        }
    }
}

/// Whether this server's store was converted from that of a nats-server.
pub(super) fn has_inventory(context: &JetStreamContext) -> bool {
    context.directory.disk().exists(&context.directory.paths().resolve(INVENTORY)).unwrap_or(false)
}

fn read_part(context: &JetStreamContext, offset: u64) -> Result<InventoryMessage, disk::Error> {
    let disk = context.directory.disk();
    let path = context.directory.paths().resolve(INVENTORY);
    if !disk.exists(&path)? {
        return Ok(InventoryMessage::Part { offset, total: 0, bytes: Default::default() });
    }
    let mut bytes = vec![0; PART_BYTES_MAX];
    let len = disk.open(&path, OpenMode::Read)?.read_at(&mut bytes, offset)?;
    bytes.truncate(len);
    Ok(InventoryMessage::Part { offset, total: disk.metadata(&path)?.len, bytes: bytes.into() })
}
