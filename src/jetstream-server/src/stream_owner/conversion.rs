//! A standalone stream becomes a replica, and a replica a standalone stream, in the same owner. The subjects stay subscribed, and messages wait
//! in the inbox meanwhile.

use std::sync::atomic::Ordering;
use std::time::Duration;

use jetstream::Stream;
use jetstream_replica::{LocalFault, StreamSpec};
use server_core::Batch;

use super::ending::SYNC_POLL;
use super::replica_rounds::not_leading;
use super::{Ended, MAINTENANCE_DELAY, ReplicaEvent, Role, Running, StreamOwner, give_answers, replicated};

/// How long the messages of a stream that was standalone wait for it to lead its new group.
const LEAD_WAIT_MAX: Duration = Duration::from_secs(5);

impl StreamOwner {
    /// Takes a newer record of the meta log. A standalone stream that the record gives a group becomes its first replica. A standalone stream
    /// that stays one ignores the record.
    ///
    /// Waits as [`StreamOwner::with_stream`] does.
    ///
    /// # Errors
    /// A standalone stream cannot be converted. It has ended then, and its files stay.
    pub(crate) fn follow(&self, spec: StreamSpec, batch: &mut Batch) -> Result<(), LocalFault> {
        let _changing = self.lock_changes();
        loop {
            let followed = self.with_running(batch, |running, owner, batch| {
                if let Some(hosted) = &mut running.replica {
                    hosted.replica.handle_spec(spec.clone());
                } else if running.stream.is_ok() && !spec.is_standalone {
                    // Maintenance needs the claim to finish its sync.
                    return (!running.is_maintenance_syncing)
                        .then(|| owner.become_replica(running, spec.clone(), batch));
                }
                Some(Ok(()))
            });
            if let Some(result) = followed.unwrap_or(Some(Ok(()))) {
                return result;
            }
            self.synced.wait_for(&mut self.inbox.lock(), SYNC_POLL);
        }
    }

    fn become_replica(&self, running: &mut Running, spec: StreamSpec, batch: &mut Batch) -> Result<(), LocalFault> {
        let (_, settings) = replicated::replication(&self.context, spec.assignment.stream);
        self.finish_syncs(running, batch);
        let Running { stream, outputs, answers, waiting, .. } = running;
        let Ok(mut stream) = std::mem::replace(stream, Err(Ended::Failed)) else { return Ok(()) };
        self.stream_id.store(spec.assignment.stream.0, Ordering::Relaxed);
        self.role.set(Role::Follower { is_current: false });
        give_answers(&stream, answers, outputs);
        answers.drain(..).for_each(|(_, answer)| answer(Err(not_leading()), outputs));
        waiting.clear();
        // So that no subscription is left for `adopt` to end.
        stream.stop_sourcing();
        self.apply_subscription_changes(&mut stream);
        // Its messages stay counted, or other streams could take their room meanwhile.
        self.account.usage().uncount_memory(&self.usage, stream.config().storage);
        let applied = settings.files(&spec).adopt(*stream, &mut self.turn(batch, outputs));
        let hosted = applied.and_then(|(applied, _)| replicated::host(&self.context, spec, Some(applied)));
        let mut hosted = hosted.inspect_err(|_| self.role.set(Role::Ended))?;
        self.next_tenure();
        hosted.awaits_lead_until = Some(hosted.now(batch) + LEAD_WAIT_MAX);
        self.register(&mut hosted, batch);
        (running.stream, running.replica) = (Err(Ended::Closed), Some(hosted));
        Ok(())
    }

    /// Makes everything durable that a standalone stream has taken in, while this thread keeps the claim.
    fn finish_syncs(&self, running: &mut Running, batch: &mut Batch) {
        // The outcome of a consumer's sync must not reach a later stream of this owner, whose consumers have the same IDs.
        while running.stream.is_ok() && (running.is_syncing || running.consumer_syncs > 0) {
            self.await_outcome(running, batch);
        }
        let Running { stream: Ok(stream), outputs, .. } = running else { return };
        let turn = &mut self.turn(batch, outputs);
        while let Some(request) = stream.start_sync(turn) {
            stream.handle_synced(request.run(), turn);
        }
        for (consumer, request) in stream.start_consumer_syncs(turn) {
            stream.handle_consumer_synced(consumer, request.run(), turn);
        }
    }

    /// Runs the stream that has left its group.
    pub(super) fn continue_standalone(&self, running: &mut Running, mut stream: Box<Stream>, batch: &mut Batch) {
        let Some(hosted) = running.replica.take() else { return };
        self.count_usage(&hosted, stream.footprint());
        drop(hosted);
        // The group was closed when everything was applied.
        running.waiting.clear();
        running.answers.drain(..).for_each(|(_, answer)| answer(Ok(()), &mut running.outputs));
        if let Err(error) = stream.start_sourcing(&mut self.turn(batch, &mut running.outputs)) {
            tracing::error!("JetStream stream '{} > {}': {error}", self.account.name(), self.name);
        }
        self.subscribe(&stream.config().subjects);
        running.stream = Ok(stream);
        running.events.retain(|event| !matches!(event, ReplicaEvent::Resigned { .. }));
        running.events.push(ReplicaEvent::Standalone);
        self.next_tenure();
        self.stream_id.store(0, Ordering::Relaxed);
        self.role.set(Role::Standalone);
        self.inbox.lock().hold(false);
        self.ask_maintenance(batch.now.wall + MAINTENANCE_DELAY);
    }
}
