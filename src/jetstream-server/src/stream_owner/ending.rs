//! How a stream ends: it is deleted, the server stops, or a fault takes it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::Moment;
use jetstream::{InputKind, Outputs};
use jetstream_api::{ApiError, ErrorCode, PubAckResponse, StorageType};
use jetstream_replica::LocalFault;
use server_core::Batch;

use super::{Ended, ReplicaEvent, Role, Running, StreamOwner};
use crate::inbox::Inbox;
use threads::fault;

/// How long a stream that is to stop waits for the device, and how often it looks.
const SYNC_WAIT_MAX: Duration = Duration::from_secs(60);
pub(super) const SYNC_POLL: Duration = Duration::from_millis(10);

/// What becomes of a stream that ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// Everything is made durable, and written so that a start need not read it all.
    Stop,
    /// Its files stay as they are. For a stream that could not be opened as a whole.
    Abandon,
    /// Its consumers are dismissed, and its files and logs are removed.
    Delete,
}

impl StreamOwner {
    /// Turns clients away for good: the subjects no longer lead here, and it does not serve. Never waits.
    ///
    /// Ending a stream waits for the disk, so it may come long after the cluster has confirmed the deletion. Until then the stream
    /// would acknowledge messages, which are lost with it.
    pub(crate) fn retire(&self) {
        self.is_retired.store(true, Ordering::Release);
        self.unsubscribe();
    }

    /// Whether it has ended, or is about to.
    pub(crate) fn is_retired(&self) -> bool {
        self.is_retired.load(Ordering::Acquire)
    }

    /// Ends whatever the owner runs, a standalone stream or a replica, and takes it out of its account. On return no thread uses its
    /// files, so the name is free for another stream. Waits as [`StreamOwner::with_stream`] does.
    ///
    /// # Errors
    /// The files cannot be removed. The stream has ended all the same.
    pub(crate) fn end(&self, fate: Fate, batch: &mut Batch) -> Result<(), LocalFault> {
        self.retire();
        let _changing = self.lock_changes();
        let until = self.context.clock.mono() + SYNC_WAIT_MAX;
        let deleted = loop {
            // `None` after a fault, which has ended the stream too.
            match self.with_running(batch, |running, owner, batch| owner.try_end(running, (fate, until), batch)) {
                Some(Ending::Waits) => _ = self.synced.wait_for(&mut self.inbox.lock(), SYNC_POLL),
                Some(Ending::DeletedReplica(result)) => break Some(result),
                Some(Ending::Done) | None => break None,
            }
        };
        self.files.close();
        self.role.set(Role::Ended);
        self.release_buffers(&mut self.running.lock());
        let storage = self.config().storage;
        self.account.usage().uncount(&self.usage, storage);
        self.account.remove(self);
        match deleted {
            Some(result) => result,
            None if fate == Fate::Delete && storage == StorageType::File => {
                Ok(self.context.directory().delete_stream(self.account.name(), &self.name)?)
            }
            None => Ok(()),
        }
    }

    fn try_end(&self, running: &mut Running, (fate, until): (Fate, Moment), batch: &mut Batch) -> Ending {
        // A replica with inputs that no step has followed could make no snapshot.
        if running.replica.is_none() {
            self.catch_up(running, batch);
        }
        if fate == Fate::Stop {
            // A state that is written before the outcome of a sync or a snapshot is known says nothing of what that covers.
            while running.is_syncing && running.stream.is_ok() && self.context.clock.mono() < until {
                self.await_outcome(running, batch);
            }
            let is_marking = running.replica.as_ref().is_some_and(|hosted| hosted.replica.is_working());
            let needs_claim = is_marking || (running.is_maintenance_syncing && running.stream.is_ok());
            if needs_claim && self.context.clock.mono() < until {
                return Ending::Waits;
            }
        }
        self.files.close();
        let Running { replica: Some(hosted), outputs, .. } = running else {
            self.end_standalone(running, fate, batch);
            return Ending::Done;
        };
        hosted.awaits_lead_until = None;
        // A replica that a fault has stopped cannot remove its logs.
        if fate == Fate::Delete && hosted.replica.local_peer().is_some() {
            self.stream_id.store(0, Ordering::Relaxed);
        }
        let turn = &mut self.turn(batch, outputs);
        let ending = match fate {
            Fate::Delete => Ending::DeletedReplica(hosted.replica.delete(turn)),
            Fate::Stop | Fate::Abandon => {
                hosted.replica.stop(turn);
                Ending::Done
            }
        };
        self.perform_replica_outputs(running, batch);
        self.drop_replica(running);
        ending
    }

    fn end_standalone(&self, running: &mut Running, fate: Fate, batch: &mut Batch) {
        if fate == Fate::Delete {
            self.act_on_standalone(running, batch, |stream, turn| {
                stream.leave_origins(turn);
                // Their files go with those of the stream, in one step.
                stream.dismiss_consumers(turn);
            });
            // Without consumers, nothing is left to deliver.
            let _ = self.settle(running, batch);
        }
        let Ok(mut stream) = std::mem::replace(&mut running.stream, Err(Ended::Closed)) else { return };
        if fate == Fate::Stop
            && let Err(error) = stream.stop(&mut self.turn(batch, &mut running.outputs))
        {
            let (account, name) = (self.account.name(), &self.name);
            tracing::error!("JetStream stream '{account} > {name}' stopped with an error: {error}");
        }
        stream.stop_sourcing();
        stream.abandon_batches(self);
        self.apply_subscription_changes(&mut stream);
        self.listening.clear();
    }

    /// Waits a moment for the outcome of a standalone stream's sync. This thread keeps the claim, so no further one begins.
    pub(super) fn await_outcome(&self, running: &mut Running, batch: &mut Batch) {
        let mut inbox = self.inbox.lock();
        if inbox.synced.is_empty() {
            self.synced.wait_for(&mut inbox, SYNC_POLL);
        }
        drop(inbox);
        self.catch_up(running, batch);
    }

    /// Ends the stream after a fault in it; its files stay as they are.
    pub(super) fn fail(&self, running: &mut Running, fault: &fault::Fault, batch: &mut Batch) {
        fault.report(format_args!("the JetStream stream '{} > {}' has ended", self.account.name(), self.name));
        // Dropping what is in a state that nobody knows may fail once more.
        let stream = std::mem::replace(&mut running.stream, Err(Ended::Failed));
        running.events.extend(running.replica.is_some().then_some(ReplicaEvent::Failed));
        let release = || {
            self.drop_replica(running);
            if let Ok(mut stream) = stream {
                stream.abandon_batches(self);
            }
        };
        if fault::catch(release).is_err() {
            tracing::error!(
                "What was left of the JetStream stream '{} > {}' could not be let go",
                self.account.name(),
                self.name
            );
        }
        self.account.usage().uncount_memory(&self.usage, self.config().storage);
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

/// How far one attempt to end a stream has come.
enum Ending {
    /// Other work needs the claim to finish.
    Waits,
    Done,
    /// A replica removes its own files.
    DeletedReplica(Result<(), LocalFault>),
}

/// What is said of a stream that a fault has ended.
pub(super) fn ended_error() -> ApiError {
    ErrorCode::StreamStoreFailed.because("the stream has stopped after an internal fault")
}

impl Ended {
    /// What is said to those who still wait for an answer.
    pub(super) fn error(self) -> ApiError {
        match self {
            Self::Closed => ErrorCode::StreamNotFound.error(),
            Self::Failed => ended_error(),
        }
    }
}
