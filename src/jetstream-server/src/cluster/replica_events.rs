//! What the rest of the server does when something has happened to a replica.

use std::sync::Arc;

use jetstream_meta::StreamReport;
use server_core::Batch;

use super::reconciler::Idle;
use crate::stream_owner::{ReplicaEvent, StreamOwner};

/// Passes an event on. It may run on a network or log thread, so it never waits.
pub(crate) fn handle_replica_event(owner: &Arc<StreamOwner>, event: ReplicaEvent, _: &mut Batch) {
    let Some(cluster) = owner.account().context().cluster() else { return };
    let report =
        |report| owner.stream_id().into_iter().zip([report]).for_each(|(id, report)| cluster.report(id, report));
    let name = || (owner.account().name().into(), owner.name().to_owned());
    match event {
        ReplicaEvent::Leading => crate::api::announce_leader(owner),
        ReplicaEvent::Resigned { has_quorum: false } => crate::api::announce_lost_quorum(owner),
        ReplicaEvent::Resigned { has_quorum: true } => {}
        ReplicaEvent::CommittedMembership(reported) => report(StreamReport::CommittedMembership(reported)),
        ReplicaEvent::Configured(config_version) => report(StreamReport::Serving { config_version }),
        ReplicaEvent::Standalone | ReplicaEvent::Released => cluster.reconciler.revisit(name()),
        // The name may belong to another stream by now.
        ReplicaEvent::Failed if owner.is_retired() => {}
        ReplicaEvent::Failed => {
            cluster
                .reconciler
                .idle
                .lock()
                .insert(name(), Idle::Faulty("its replica has stopped after a fault".to_owned()));
        }
    }
}
