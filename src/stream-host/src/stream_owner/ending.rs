//! How a stream ends: it is deleted, the server stops, or a fault takes it.

use std::time::Duration;

use jetstream::{InputKind, Outputs, Stream};
use jetstream_api::{ApiError, ErrorCode, PubAckResponse};
use jetstream_cluster::Replica;
use server_core::Batch;

use super::{Ended, ROUNDS_MAX, ReplicaEvent, Running, StreamOwner};
use crate::inbox::Inbox;
use threads::fault;

/// How long a stream that is to stop waits for the device, and how often it looks.
const SYNC_WAIT_MAX: Duration = Duration::from_secs(60);
pub(super) const SYNC_LOOK: Duration = Duration::from_millis(10);

impl StreamOwner {
    /// Takes the stream out, with all that it uses: nobody is answered any more. `None` if it has ended already.
    ///
    /// Waits as [`StreamOwner::with_stream`] does.
    pub(crate) fn take_stream(&self) -> Option<Stream> {
        self.unsubscribe();
        let mut running = self.running.lock();
        let mut stream = std::mem::replace(&mut running.stream, Err(Ended::Gone)).ok()?;
        self.release_buffers(&mut running);
        running.waiting.clear();
        drop(running);
        stream.stop_sourcing();
        stream.abandon_batches(self);
        self.apply_subscription_changes(&mut stream);
        self.listening.clear();
        self.account.usage().uncount(&self.usage, stream.config().storage);
        Some(*stream)
    }

    /// Stops the stream: everything is durable on return, and written so that a start need not read it all.
    pub(crate) fn stop(&self, batch: &mut Batch) {
        self.unsubscribe();
        self.wait_for_syncs(batch);
        self.end_replica(batch, Replica::stop);
        let stopped = self.with_running(batch, |running, owner, batch| {
            let Running { stream, outputs, .. } = running;
            let result = match stream {
                Ok(stream) => stream.stop(&mut owner.turn(batch, outputs)),
                Err(_) => return Ok(()),
            };
            owner.publish(outputs, batch);
            owner.listening.clear();
            *stream = Err(Ended::Gone);
            result
        });
        self.release_buffers(&mut self.running.lock());
        self.account.usage().uncount(&self.usage, self.config().storage);
        if let Some(Err(error)) = stopped {
            tracing::error!(
                "JetStream stream '{} > {}' stopped with an error: {error}",
                self.account.name(),
                self.name
            );
        }
    }

    /// Waits until no sync of messages is under way: what it covers is not durable before its outcome is known, and a state that
    /// is written before that says nothing of it.
    fn wait_for_syncs(&self, batch: &mut Batch) {
        let end = self.context.clock.mono() + SYNC_WAIT_MAX;
        // Nobody takes the outcome for a stream that a fault has ended.
        let is_awaited = || {
            let running = self.running.lock();
            ((running.is_syncing || running.is_upkeep_syncing) && running.stream.is_ok())
                || running.replica.as_ref().is_some_and(|hosted| hosted.replica.is_working())
        };
        while self.context.clock.mono() < end && is_awaited() {
            let mut inbox = self.inbox.lock();
            if inbox.synced.is_empty() {
                // Whoever brings the outcome may also have handled it by now.
                self.synced.wait_for(&mut inbox, SYNC_LOOK);
            }
            drop(inbox);
            self.run_claimed(ROUNDS_MAX, batch);
        }
    }

    /// Ends the stream after a fault in it; its files stay as they are.
    pub(super) fn fail(&self, running: &mut Running, fault: &fault::Fault, batch: &mut Batch) {
        fault.report(format_args!("the JetStream stream '{} > {}' has ended", self.account.name(), self.name));
        // Dropping what is in a state that nobody knows may fail once more.
        let stream = std::mem::replace(&mut running.stream, Err(Ended::Failed));
        running.events.extend(running.replica.is_some().then_some(ReplicaEvent::Failed));
        let let_go = || {
            self.drop_replica(running);
            if let Ok(mut stream) = stream {
                stream.abandon_batches(self);
            }
        };
        if fault::catch(let_go).is_err() {
            tracing::error!(
                "What was left of the JetStream stream '{} > {}' could not be let go",
                self.account.name(),
                self.name
            );
        }
        self.listening.clear();
        running.outputs = Outputs::default();
        running.waiting.clear();
        let taken = running.taken.take().unwrap_or_default();
        self.refuse_all(&taken, &mut running.outputs);
        for (_, answer) in std::mem::take(&mut running.answers) {
            answer(Err(ended_error()), &mut running.outputs);
        }
        self.publish(&mut running.outputs, batch);
    }

    /// Tells publishers that the stream has failed.
    pub(super) fn refuse_all(&self, taken: &Inbox, outputs: &mut Outputs) {
        let body = jetstream_api::json::encode(&PubAckResponse::refused(&self.name, ended_error()));
        for input in taken.iter().filter(|input| input.kind == InputKind::Publish && !input.reply.is_empty()) {
            outputs.send(input.reply, b"", b"", &body);
        }
    }
}

/// What is said of a stream that a fault has ended.
pub(super) fn ended_error() -> ApiError {
    ErrorCode::StreamStoreFailed.because("the stream has stopped after an internal fault")
}

impl Ended {
    /// What is said to those who still wait for an answer.
    pub(super) fn error(self) -> ApiError {
        match self {
            Self::Gone => ErrorCode::StreamNotFound.error(),
            Self::Failed => ended_error(),
        }
    }
}
