//! Maintenance of a stream: writing states, rewriting blocks, and freeing the memory of an idle one.

use std::sync::Weak;
use std::time::Duration;

use clock::Timestamp;
use jetstream::Outputs;
use server_core::Batch;

use super::{CHECKPOINT_BYTES, Role, Round, Running, StreamOwner};

/// After so long without a change, a stream frees its caches. The allocator returns them to the system 10 s later.
const REST_DELAY_MAX: Duration = Duration::from_secs(35);

/// How long maintenance may hold a stream before others get at it.
pub(super) const MAINTENANCE_SPAN_MAX: Duration = Duration::from_millis(20);

/// The pause between two spells of maintenance of a stream that needs much.
pub(super) const MAINTENANCE_PAUSE: Duration = Duration::from_millis(20);

impl Running {
    /// Frees memory that only makes reading faster: when nothing has changed for `delay`, and after that at each checkpoint.
    /// Returns when to call again.
    fn rest_if_idle(&mut self, now: Timestamp, delay: Duration, is_checkpoint: bool) -> Option<Timestamp> {
        let is_due = self.rest_at.map_or(is_checkpoint, |at| at <= now);
        let position = self.stream.as_mut().ok()?.rest_if_idle(self.idle_since.filter(|_| is_due));
        if self.idle_since.replace(position) != Some(position) {
            self.rest_at = Some(now + delay);
        } else if is_due {
            self.rest_at = None;
        }
        self.rest_at
    }
}

impl StreamOwner {
    /// Does maintenance for a while.
    pub(crate) fn maintain(&self, at: Timestamp, batch: &mut Batch) {
        let (is_maintenance, is_checkpoint) = (self.maintenance.ring(at), self.checkpoint.ring(at));
        if !is_maintenance && !is_checkpoint {
            return;
        }
        if let Err(error) = self.context.journal.flush() {
            tracing::warn!("Cannot sync the files of new streams and consumers: {error}");
        }
        // Each step looks again under the claim, and a conversion asks for maintenance.
        if self.role() != Role::Standalone {
            return self.maintain_replica(batch);
        }
        self.write_consumer_states(batch);
        let was_slow = self.do_slow_maintenance(batch);
        let clock = &self.context.clock;
        let end = clock.mono() + MAINTENANCE_SPAN_MAX;
        let maintained = self.with_standalone(batch, |stream, turn| {
            for (consumer, error) in stream.maintain_consumers(turn.now.wall) {
                tracing::error!("JetStream consumer '{} > {} > {consumer}': {error}", self.account.name(), self.name);
            }
            if let Some(at) = stream.next_consumer_maintenance() {
                self.ask_maintenance(at.max(turn.now.wall + MAINTENANCE_PAUSE));
            }
            // As long as something can be done while others have the stream, the rest waits.
            if was_slow {
                return Ok(true);
            }
            loop {
                match stream.maintain(turn.now.wall) {
                    Ok(true) if clock.mono() < end => {}
                    // The log has the reason already.
                    Err(error) if error.is_disk_full() && stream.obstacle().is_some() => return Ok(false),
                    result => return result,
                }
            }
        });
        if let Some(mut running) = self.running.try_lock() {
            self.write_checkpoint_if_due(&mut running);
            let delay = self.context.settings().checkpoint_interval.min(REST_DELAY_MAX);
            if let Some(at) = running.rest_if_idle(batch.now.wall, delay, is_checkpoint) {
                self.ask_maintenance(at);
            }
            self.release_buffers(&mut running);
            self.release(running, Round::Done, batch);
        }
        match maintained {
            Some(Ok(true)) => self.ask_maintenance(batch.now.wall + MAINTENANCE_PAUSE),
            Some(Ok(false)) => self.ask_checkpoint(batch),
            Some(Err(error)) => {
                tracing::error!("JetStream stream '{} > {}': {error}", self.account.name(), self.name);
                self.ask_checkpoint(batch);
            }
            None => {}
        }
    }

    /// Gives back the room of messages that came and went. It is needed again as soon as there are others, but many streams
    /// that are used in turn would each keep their own.
    pub(super) fn release_buffers(&self, running: &mut Running) {
        // What was taken from the inbox has been handled by whoever held the claim.
        running.taken = None;
        if running.outputs.is_empty() {
            running.outputs = Outputs::default();
        }
        self.inbox.lock().release();
    }

    /// Has the states of consumers written that are due, together, and lets others have the stream meanwhile.
    fn write_consumer_states(&self, batch: &mut Batch) {
        let started = self.with_running(batch, |running, _, batch| {
            let Running { stream: Ok(stream), is_maintenance_syncing, .. } = running else { return None };
            let writes = Some(stream.start_state_writes(batch.now.wall)).filter(|writes| !writes.is_empty());
            *is_maintenance_syncing = writes.is_some();
            writes
        });
        let Some(written) = started.flatten().and_then(|writes| self.use_files(|| writes.run())) else { return };
        self.with_running(batch, |running, _, _| {
            running.is_maintenance_syncing = false;
            if let Ok(stream) = &mut running.stream {
                stream.handle_state_writes(written);
            }
        });
    }

    /// Has the state or a block of a stream written that waits for no device otherwise, and lets others have the stream meanwhile;
    /// whether there was something of that kind to do.
    fn do_slow_maintenance(&self, batch: &mut Batch) -> bool {
        let started = self.with_running(batch, |running, owner, batch| {
            let Running { stream: Ok(stream), outputs, is_maintenance_syncing, bytes_since_checkpoint, .. } = running
            else {
                return None;
            };
            let has_much = *bytes_since_checkpoint >= CHECKPOINT_BYTES;
            let request = stream.start_maintenance_sync(has_much, &mut owner.turn(batch, outputs));
            *is_maintenance_syncing = request.is_some();
            if has_much && request.is_some() {
                *bytes_since_checkpoint = 0;
            }
            request
        });
        let Some(outcome) = started.flatten().and_then(|sync| self.use_files(|| sync.run())) else { return false };
        self.with_running(batch, |running, owner, batch| {
            let Running { stream, outputs, is_maintenance_syncing, .. } = running;
            *is_maintenance_syncing = false;
            if let Ok(stream) = stream {
                stream.handle_synced(outcome, &mut owner.turn(batch, outputs));
            }
        });
        true
    }

    /// Asks for maintenance at a time.
    pub(crate) fn ask_maintenance(&self, at: Timestamp) {
        if self.maintenance.set(at) {
            self.context.maintenance.push(at, Weak::clone(&self.me));
        }
    }

    /// Asks for maintenance when the state of the stream is to be written, should nothing happen before.
    fn ask_checkpoint(&self, batch: &Batch) {
        let at = batch.now.wall + self.context.settings().checkpoint_interval;
        if self.checkpoint.set(at) {
            self.context.maintenance.push(at, Weak::clone(&self.me));
        }
    }
}
