//! [`Placement`]: a stream that was restored or undeleted takes its name, and begins to serve.

use std::sync::Arc;
use std::time::{Duration, Instant};

use jetstream_api::response::StreamCreated;
use jetstream_api::{ApiError, ClusterInfo, ErrorCode, StreamConfig, StreamInfo, add_answer_metadata};
use jetstream_meta::{Phase, StreamRecord, StreamReport};
use jetstream_node::confirms_restore;
use parking_lot::MutexGuard;
use protocol::EMULATED_VERSION;
use server_core::Batch;

use super::call::Api;
use super::cluster::info::cluster_info;
use crate::account::JsAccount;
use crate::cluster::Cluster;
use crate::quota::{RestoreRoom, no_room};
use crate::restored::{PreparedStream, RestoreError};
use crate::stream_owner::StreamOwner;

/// How long a restored stream may take to get a quorum of replicas, and how often that is checked.
const PLACEMENT_MAX: Duration = Duration::from_hours(1);
const PLACEMENT_POLL: Duration = Duration::from_millis(5);

/// How long the error of a restore waits until the name is free. The official clients wait for 5 s.
const RELEASE_MAX: Duration = Duration::from_secs(3);

/// One such stream. The functions wait, so they run on the thread of a transfer.
pub(super) struct Placement {
    pub(super) api: Arc<Api>,
    pub(super) account: Arc<JsAccount>,
    pub(super) config: StreamConfig,
    /// What the meta group has reserved, in a cluster.
    pub(super) record: Option<Arc<StreamRecord>>,
}

impl Placement {
    /// Checks that a single server can still take the stream. In a cluster, the reservation ensures that.
    pub(super) fn check(&self) -> Result<(), ApiError> {
        match &self.record {
            Some(_) => Ok(()),
            None => self.account.admit(&self.config.name, |admission| {
                admission.restore(&self.config, &self.config.name).and_then(|config| admission.check_overlap(&config))
            }),
        }
    }

    /// Checks that the servers of the other replicas have room for the messages.
    pub(super) fn check_room_of_others(&self, bytes: u64) -> Result<(), ApiError> {
        let have_room =
            self.api.cluster().zip(self.record.as_ref()).is_none_or(|(it, record)| it.have_room(record, bytes));
        have_room.then_some(()).ok_or_else(|| no_room(self.config.storage))
    }

    /// Moves the stream into place, and returns when it serves. `restoring` is the lock of the account's restores.
    pub(super) fn finish(
        &self,
        prepared: PreparedStream,
        room: RestoreRoom<'_>,
        restoring: MutexGuard<'_, ()>,
        batch: &mut Batch,
    ) -> Result<StreamCreated, ApiError> {
        let account = &self.account;
        let failed = |error: RestoreError| error.for_client(self.config.storage);
        let context = self.api.context();
        let info = if let (Some(cluster), Some(record)) = (context.cluster(), &self.record) {
            let place = |batch: &mut Batch| {
                let owner = account.place_restored(prepared, batch).map_err(failed)?;
                let now = batch.now;
                room.pass_to(owner.usage());
                Ok((Arc::clone(&owner), owner.read_stream(batch, |stream| stream.info(false, now))))
            };
            let (owner, info) = cluster.enter_restored((self.api.accounts(), account), record, batch, place)?;
            drop(restoring);
            let members = self.await_placement(cluster, record, &owner, batch);
            info.zip(members).map(|(info, members)| StreamInfo { cluster: Some(members), ..info })
        } else {
            // Others can have created streams meanwhile.
            let _changing = account.lock_changes()?;
            self.check()?;
            let owner = account.place_restored(prepared, batch).map_err(failed)?;
            room.pass_to(owner.usage());
            account.insert(Arc::clone(&owner));
            owner.start(batch);
            owner.with_stream(batch, |stream, turn| stream.info(false, turn.now))
        };
        let mut info = info.ok_or_else(|| ErrorCode::StreamRestore.because("the stream has ended"))?;
        add_answer_metadata(&mut info.config.metadata, EMULATED_VERSION);
        info.domain = String::new();
        Ok(StreamCreated { info: Some(info), did_create: false })
    }

    /// Gives the name back to the meta group, and waits until it is free: the client's next attempt may follow its error at once.
    pub(super) fn release(&self, error: &ApiError) {
        let (Some(cluster), Some(record)) = (self.api.cluster(), &self.record) else { return };
        cluster.report(record.id, StreamReport::Failed(error.clone()));
        let until = Instant::now() + RELEASE_MAX;
        while Instant::now() < until
            && cluster.metadata().stream(record.id).is_some_and(|it| it.phase == Phase::Restoring)
        {
            std::thread::sleep(PLACEMENT_POLL);
        }
    }

    /// Waits until the stream serves, so until a quorum of its replicas has the messages, and until requests through any
    /// server find it. `None` if it has ended.
    fn await_placement(
        &self,
        cluster: &Cluster,
        reserved: &StreamRecord,
        owner: &StreamOwner,
        batch: &mut Batch,
    ) -> Option<ClusterInfo> {
        let until = Instant::now() + PLACEMENT_MAX;
        while Instant::now() < until && cluster.owner(reserved.id).is_some() {
            batch.begin(self.api.clock().now());
            let metadata = cluster.metadata();
            let record = metadata.stream(reserved.id)?;
            let is_published = || cluster.has_finished_restore(record.id);
            if confirms_restore(record, owner.availability(), owner.subjects().is_subscribed(), is_published) {
                return Some(cluster_info(cluster, record, owner.replica_status(batch).as_ref()));
            }
            std::thread::sleep(PLACEMENT_POLL);
        }
        None
    }
}
