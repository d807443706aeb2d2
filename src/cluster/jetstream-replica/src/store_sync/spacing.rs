//! [`Spacing`]: while clients write to a stream, the chunks of its transfer leave one by one, so that they delay no client.

use std::time::Duration;

use clock::Moment;

/// A stream counts as busy for this long after an entry.
const BUSY_TIME: Duration = Duration::from_secs(1);
/// A transfer of a busy stream may always send this many times the bytes that clients write.
const LEAD_FACTOR: u64 = 4;

/// When the next chunk of one transfer may leave.
#[derive(Debug, Default)]
pub(super) struct Spacing {
    /// How many bytes of entries the replica had applied when the transfer began.
    start_bytes: u64,
    /// How many it has applied since.
    written_bytes: u64,
    busy_until: Moment,
    /// Whether the pauses between chunks apply.
    is_spaced: bool,
    /// The end of the pause after the last chunk.
    chunk_due: Moment,
    is_chunk_waiting: bool,
}

impl Spacing {
    pub(super) fn new(applied_bytes: u64) -> Self {
        Self { start_bytes: applied_bytes, ..Self::default() }
    }

    /// Begins a step of the transfer.
    pub(super) fn review(&mut self, applied_bytes: u64, sent_bytes: u64, now: Moment) {
        let written_bytes = applied_bytes.saturating_sub(self.start_bytes);
        if written_bytes > self.written_bytes {
            self.written_bytes = written_bytes;
            self.busy_until = now + BUSY_TIME;
        }
        self.is_spaced = now < self.busy_until && written_bytes.saturating_mul(LEAD_FACTOR) < sent_bytes;
        self.is_chunk_waiting = false;
    }

    /// Returns whether a chunk that is ready must wait until [`Spacing::next_deadline`].
    pub(super) fn hold_back(&mut self, now: Moment) -> bool {
        self.is_chunk_waiting = self.is_spaced && now < self.chunk_due;
        self.is_chunk_waiting
    }

    /// Records that a chunk has left, and when its pause ends.
    pub(super) fn record_chunk(&mut self, pause_end: Moment) {
        self.chunk_due = pause_end;
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.is_chunk_waiting.then_some(self.chunk_due)
    }
}
