//! [`StateWrites`]: the states of many consumers, written together while the stream is in use.

use clock::Timestamp;
use store::StateWrite;

use super::Stream;
use super::consumer_set::{ConsumerId, ConsumerSet};

/// Consumers whose states are written at once, and about how many bytes that may be.
const STATES_MAX: usize = 1024;
const BYTES_MAX: usize = 16 << 20;

/// States to be written for other servers, by a thread that may wait for the device.
#[derive(Debug, Default)]
pub struct StateWrites {
    consumers: Vec<ConsumerId>,
    writes: Vec<StateWrite>,
}

/// What has become of [`StateWrites`]; to be handed to [`Stream::handle_state_writes`].
#[derive(Debug)]
pub struct WrittenStates(Vec<(ConsumerId, bool)>);

impl StateWrites {
    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.writes.is_empty()
    }

    /// Writes them; several at a time, since a device takes syncs that come together in one go.
    pub fn run(self) -> WrittenStates {
        WrittenStates(self.consumers.into_iter().zip(StateWrite::run_all(&self.writes)).collect())
    }
}

impl ConsumerSet {
    /// Starts writing the states of the next consumers as far as they are due, or all without a time. As many are taken as may be
    /// written at once.
    fn start_state_writes(
        &mut self,
        consumers: &mut impl Iterator<Item = ConsumerId>,
        now: Option<Timestamp>,
    ) -> StateWrites {
        let mut started = StateWrites::default();
        let mut bytes = 0;
        while started.writes.len() < STATES_MAX && bytes < BYTES_MAX {
            let Some(id) = consumers.next() else { break };
            if let Some(write) = self.give_out(id).and_then(|consumer| consumer.start_state_write(now)) {
                bytes += write.len_bytes();
                started.consumers.push(id);
                started.writes.push(write);
            }
        }
        started
    }

    /// Writes all states that are not written yet, for a stop.
    pub(super) fn write_states(&mut self) {
        let mut consumers = self.ids().into_iter();
        while !consumers.as_slice().is_empty() {
            let started = self.start_state_writes(&mut consumers, None);
            self.handle_state_writes(started.run());
        }
    }

    fn handle_state_writes(&mut self, written: WrittenStates) {
        for (id, is_written) in written.0 {
            if let Some(consumer) = self.give_out(id) {
                consumer.handle_state_written(is_written);
            }
        }
    }
}

impl Stream {
    /// Starts writing what other servers read of consumers, as far as it is due; see [`store::ConsumerStore::start_state_write`].
    pub fn start_state_writes(&mut self, now: Timestamp) -> StateWrites {
        let mut due = self.consumers.set.due_for_maintenance(now).into_iter();
        self.consumers.set.start_state_writes(&mut due, Some(now))
    }

    /// Takes the outcome of that. [`Stream::maintain_consumers`] reports failures and tries again.
    pub fn handle_state_writes(&mut self, written: WrittenStates) {
        self.consumers.set.handle_state_writes(written);
    }
}
