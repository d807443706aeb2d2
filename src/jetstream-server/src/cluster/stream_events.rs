//! What the rest of the server does when something has happened to a stream.

use std::sync::Arc;

use jetstream_node::Event;

use super::reconciler::Idle;
use crate::stream_owner::StreamOwner;

/// Passes an event on. It may run on a network or log thread, so it never waits.
pub(crate) fn handle_stream_event(owner: &Arc<StreamOwner>, event: Event) {
    let Some(cluster) = owner.account().context().cluster() else { return };
    let name = || (owner.account().name().into(), owner.name().to_owned());
    match event {
        Event::Leading => crate::api::announce_leader(owner),
        Event::LostQuorum => crate::api::announce_lost_quorum(owner),
        Event::Report(stream, report) => cluster.report(stream, report),
        Event::LeftGroup => cluster.reconciler.revisit(name()),
        // The name may belong to another stream by now.
        Event::Failed if owner.subjects().is_retired() => {}
        Event::Failed => {
            let idle = Idle::Faulty("its replica has stopped after a fault".to_owned());
            cluster.reconciler.idle.lock().insert(name(), idle);
        }
    }
}
