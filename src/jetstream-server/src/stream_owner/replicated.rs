//! What others ask of the owner of a replica, from opening it to its end.
//!
//! All of it waits for the claim, as [`StreamOwner::with_stream`] does.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

use clock::Rng;
use jetstream::{Stream, StreamContext};
use jetstream_api::{ApiError, ConsumerConfig, StorageType};
use jetstream_replica::{
    Applied, LocalFault, Maintenance, ReplicaParts, ReplicaSettings, ReplicaStatus, StreamReplica, StreamSpec,
    SyncSettings,
};
use raft_group::{Refusal, ServerId, StreamId};
use raft_node::{GroupOwner, LogKind, Node};
use server_core::Batch;

use super::maintenance::{MAINTENANCE_PAUSE, MAINTENANCE_SPAN_MAX};
use super::replica_rounds::{Hosted, not_leading};
use super::{Changing, Ended, Role, Running, StreamOwner};
use crate::JetStreamContext;
use crate::account::JsAccount;

impl StreamOwner {
    /// Opens or creates the replica of a stream. The caller enters the owner in the account, then calls [`StreamOwner::start`].
    ///
    /// # Errors
    /// As [`StreamReplica::open`].
    pub(crate) fn open_replica(
        spec: StreamSpec,
        account: Arc<JsAccount>,
        context: Arc<JetStreamContext>,
    ) -> Result<Arc<Self>, LocalFault> {
        let (created, id) = (spec.created, spec.assignment.stream);
        let mut hosted = host(&context, spec, None)?;
        let owner = Self::with(Err(Ended::Closed), (hosted.config(), created), account, context);
        owner.role.set(Role::Follower { is_current: false });
        owner.stream_id.store(id.0, Ordering::Relaxed);
        // Until the start.
        owner.inbox.lock().hold(true);
        owner.running.lock().replica = Some(hosted);
        Ok(owner)
    }

    /// Lets a replica take part in its group.
    pub(crate) fn start(&self, batch: &mut Batch) {
        self.with_replica(batch, |hosted, batch| self.register(hosted, batch));
    }

    pub(super) fn register(&self, hosted: &mut Hosted, batch: &mut Batch) {
        let spec = hosted.replica.spec();
        let kind = if spec.config.storage == StorageType::Memory { LogKind::Memory } else { LogKind::Disk };
        let owner: Weak<dyn GroupOwner> = Weak::<Self>::clone(&self.me);
        hosted.registration = Some(hosted.node.register(spec.assignment.stream, kind, owner, batch));
        // A server heartbeat may have shown a loss since the replica was opened.
        hosted.replica.handle_log_trust(&hosted.node.log_trust());
    }

    /// The stream's ID in the meta log, unless it is standalone or has removed its logs. Does not wait for the stream.
    pub(crate) fn stream_id(&self) -> Option<StreamId> {
        Some(StreamId(self.stream_id.load(Ordering::Relaxed))).filter(|id| *id != StreamId::META)
    }

    /// What it does for clients. Does not wait for the stream, so the result is for reports and for choosing a server.
    pub(crate) fn role(&self) -> Role {
        self.role.get()
    }

    /// Whether it runs the stream, and is not about to hand it to another server.
    pub(crate) fn is_serving(&self) -> bool {
        let role = self.role();
        let leads = role == Role::Standalone || (role == Role::Leader && !self.is_handing_over.load(Ordering::Relaxed));
        leads && !self.is_retired()
    }

    /// Whether it has the stream's messages, or lags by less than a second.
    pub(crate) fn serves_direct_gets(&self) -> bool {
        matches!(self.role(), Role::Standalone | Role::Leader | Role::Follower { is_current: true })
            && !self.is_retired()
    }

    /// Describes the replica; `None` for a standalone stream.
    pub(crate) fn replica_status(&self, batch: &mut Batch) -> Option<ReplicaStatus> {
        self.read_replica(batch, |hosted, batch| {
            let now = hosted.now(batch);
            Some(hosted.replica.status(&hosted.node.liveness(), now))
        })
    }

    /// Lets `act` read the applied state of a leader or follower; `None` for a standalone stream, and while the files are closed.
    pub(crate) fn with_applied<T>(&self, batch: &mut Batch, act: impl FnOnce(&mut Applied) -> T) -> Option<T> {
        let (result, is_damaged) = self.read_replica(batch, |hosted, _| {
            let applied = hosted.replica.applied_mut()?;
            Some((act(applied), applied.store().has_damaged_blocks()))
        })?;
        if is_damaged {
            // The read may have found it, and an idle replica takes no step by itself.
            self.with_replica(batch, |_, _| ());
        }
        Some(result)
    }

    /// Verifies blocks. A replica then repairs what is damaged. `None` while its files are closed.
    pub(crate) fn scrub(&self, bytes_max: u64, batch: &mut Batch) -> Option<store::Result<store::ScrubStep>> {
        self.with_running(batch, |running, owner, batch| match &mut running.replica {
            Some(hosted) => Some(hosted.replica.applied_mut()?.store_mut().scrub(bytes_max)),
            None => owner.act_on_standalone(running, batch, |stream, _| stream.scrub(bytes_max)),
        })?
    }

    /// Drops `waiting` when the stream includes all that was acknowledged before this call, or when it no longer serves.
    pub(crate) fn when_current(&self, batch: &mut Batch, waiting: Arc<dyn Send + Sync>) {
        self.with_replica(batch, |hosted, _| hosted.next_reads.push(waiting));
    }

    /// Begins to hand the leadership to the most up-to-date voter that qualifies, and returns its server.
    ///
    /// # Errors
    /// As [`StreamReplica::step_down`]. A standalone stream has no successor.
    pub(crate) fn step_down(
        &self,
        batch: &mut Batch,
        qualifies: impl Fn(ServerId) -> bool,
    ) -> Result<ServerId, Refusal> {
        let begun = self.with_replica(batch, |hosted, batch| {
            let now = hosted.now(batch);
            hosted.replica.step_down(&hosted.node.liveness(), now, qualifies)
        });
        begun.unwrap_or(Err(Refusal::NoSuccessor))
    }

    /// Drops the replica, if there is one, with all that it uses.
    pub(super) fn drop_replica(&self, running: &mut Running) {
        let Some(hosted) = running.replica.take() else { return };
        self.role.set(Role::Ended);
        self.unsubscribe();
        self.listening.clear();
        self.count_usage(&hosted, jetstream::Footprint::default());
        self.inbox.lock().hold(false);
    }

    /// As [`StreamOwner::create_consumer`], on a leader. The consumer is durable with its [`StreamOwner::receipt`].
    ///
    /// # Errors
    /// As [`Stream::add_consumer`]; 10008 if the replica does not serve, or has not led since the checks.
    pub(crate) fn create_replicated_consumer<T>(
        &self,
        changing: &Changing<'_>,
        config: ConsumerConfig,
        batch: &mut Batch,
        then: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Result<T, ApiError> {
        let made = self.with_running(batch, |running, owner, batch| {
            owner.feed_replica(running, batch);
            changing.is_current().then_some(())?;
            let Running { replica: Some(hosted), outputs, .. } = running else { return None };
            owner.act_on_leader((hosted, outputs), batch, |leader, turn| {
                leader.add_consumer(config, turn.now.wall, turn)?;
                Ok(then(leader.stream(), turn))
            })
        });
        made.flatten().unwrap_or_else(|| Err(not_leading()))
    }

    /// Deletes a consumer that a leader cannot run. That is durable with the receipt.
    ///
    /// # Errors
    /// 10008 if the replica does not serve.
    pub(crate) fn delete_replicated_offline_consumer(
        &self,
        name: &str,
        batch: &mut Batch,
    ) -> Result<super::Receipt, ApiError> {
        let deleted = self.with_running(batch, |running, owner, batch| {
            let Running { replica: Some(hosted), outputs, .. } = running else { return None };
            owner.act_on_leader((hosted, outputs), batch, |leader, turn| {
                leader.delete_offline_consumer(name, turn);
                owner.forget_offline_consumer(name);
                owner.receipt(leader.stream())
            })
        });
        deleted.flatten().ok_or_else(not_leading)
    }

    /// Does maintenance of a replica for a while.
    pub(super) fn maintain_replica(&self, batch: &mut Batch) {
        let clock = &self.context.clock;
        let maintenance = self.with_replica(batch, |hosted, _| {
            let end = clock.mono() + MAINTENANCE_SPAN_MAX;
            loop {
                let now = clock.now();
                match hosted.replica.maintain(now) {
                    Maintenance::More if clock.mono() < end => {}
                    Maintenance::More => return Some(clock.wall() + MAINTENANCE_PAUSE),
                    Maintenance::At(at) => return Some(at),
                    Maintenance::Done => return None,
                }
            }
        });
        maintenance.flatten().into_iter().for_each(|at| self.ask_maintenance(at));
        if let Some(mut running) = self.running.try_lock() {
            self.release_buffers(&mut running);
            self.release(running, super::Round::Done, batch);
        }
    }

    /// Runs `act` on the replica, then all that may be due; `None` if there is no replica.
    pub(super) fn with_replica<T>(
        &self,
        batch: &mut Batch,
        act: impl FnOnce(&mut Hosted, &mut Batch) -> T,
    ) -> Option<T> {
        self.with_running(batch, |running, _, batch| running.replica.as_mut().map(|hosted| act(hosted, batch)))
            .flatten()
    }

    fn read_replica<T>(&self, batch: &mut Batch, act: impl FnOnce(&mut Hosted, &mut Batch) -> Option<T>) -> Option<T> {
        self.read_running(batch, |running, batch| act(running.replica.as_mut()?, batch))
    }
}

/// Returns the node, and the settings that the replicas of this server share.
pub(super) fn replication(context: &JetStreamContext, stream: StreamId) -> (Arc<Node>, Arc<ReplicaSettings>) {
    let node = context.cluster().expect("only a cluster assigns replicas").node();
    let settings = context.replica_settings.get_or_init(|| {
        let server = context.settings();
        Arc::new(ReplicaSettings {
            raft: node.group_settings(stream),
            directory: context.directory.clone(),
            is_encrypted: server.keys.is_some(),
            domain: server.domain.clone(),
            block_len: None,
            snapshot_bytes: None,
            sync: SyncSettings { bytes_in_transit_max: server.catchup_bytes_max, ..SyncSettings::default() },
        })
    });
    (Arc::clone(node), Arc::clone(settings))
}

/// Opens a replica with the logs that this server has of its stream.
pub(super) fn host(
    context: &JetStreamContext,
    spec: StreamSpec,
    contents: Option<Applied>,
) -> Result<Box<Hosted>, LocalFault> {
    let (node, settings) = replication(context, spec.assignment.stream);
    // A copy, because threads that read links must not wait for this one's disk.
    let log_trust = node.log_trust().clone();
    let logs = node.take_logs(spec.assignment.stream);
    let parts = ReplicaParts { settings, spec, log_trust: &log_trust, logs, contents };
    Ok(Hosted::new(StreamReplica::open(parts, &mut Rng::from_system())?, node))
}
