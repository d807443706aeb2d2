//! [`Outbox`]: what a wire has not written yet.
//!
//! Senders encode their operations straight into the last [`Batch`], and the wire's task writes one batch with one system call. So a
//! small message costs no allocation and no switch of tasks, and a large payload is not copied.

use std::collections::VecDeque;
use std::io::IoSlice;

use bytes::Bytes;
use tokio::sync::oneshot;

/// At either of these limits, senders wait. They exceed the window of unacknowledged messages, so that a publisher notices a lost
/// server by the missing responses instead of waiting here for ever.
const OPERATIONS_MAX: usize = 2048;
pub(crate) const QUEUED_LEN_MAX: usize = 32 << 20;
/// A batch takes no further operation once it has copied this much, so that it stays in the processor's cache.
const COPIED_LEN_MAX: usize = 64 << 10;
/// Or once it is this long. Pings go between batches, and at 64 kbit/s one of this length takes a minute.
const BATCH_LEN_MAX: usize = 512 << 10;
/// Shorter payloads are copied, which is cheaper than a further slice in the system call.
const SHARED_LEN_MIN: usize = 4096;

#[derive(Default)]
pub(super) struct Outbox {
    batches: VecDeque<Batch>,
    /// The sums over `batches`.
    operations: usize,
    len: usize,
    owes_pong: bool,
    /// The memory of a batch that was written.
    spare: Vec<u8>,
}

/// Operations that are written together.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) copied: Vec<u8>,
    /// Large parts, each with the offset in `copied` before which it belongs.
    shared: Vec<(usize, Bytes)>,
    shared_len: usize,
    operations: usize,
    /// Who waits for the response to each `PING` of the batch.
    pub(super) pings: Vec<oneshot::Sender<()>>,
}

/// Where the next operation would go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Room {
    Free,
    /// Behind a batch that is complete.
    InNextBatch,
    None,
}

impl Outbox {
    pub(super) fn room(&self) -> Room {
        if self.operations >= OPERATIONS_MAX || self.len >= QUEUED_LEN_MAX {
            return Room::None;
        }
        match self.batches.back() {
            Some(last) if last.is_complete() => Room::InNextBatch,
            Some(_) | None => Room::Free,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    /// Adds one operation, also without room.
    pub(super) fn add(&mut self, write: impl FnOnce(&mut Batch)) {
        if self.batches.back().is_none_or(Batch::is_complete) {
            self.batches.push_back(Batch { copied: std::mem::take(&mut self.spare), ..Batch::default() });
        }
        let batch = self.batches.back_mut().expect("there is an open batch");
        let len_before = batch.len();
        write(batch);
        batch.operations += 1;
        self.operations += 1;
        self.len += batch.len() - len_before;
    }

    /// Puts a `PONG` before all batches. One responds to any number of the server's pings.
    pub(super) fn owe_pong(&mut self) {
        self.owes_pong = true;
    }

    pub(super) fn take(&mut self) -> Option<Batch> {
        if std::mem::take(&mut self.owes_pong) {
            return Some(Batch { copied: b"PONG\r\n".to_vec(), ..Batch::default() });
        }
        let batch = self.batches.pop_front()?;
        self.operations -= batch.operations;
        self.len -= batch.len();
        Some(batch)
    }

    /// Keeps the memory of a batch that was written for a later one.
    pub(super) fn recycle(&mut self, mut copied: Vec<u8>) {
        // A buffer doubles when it grows. One that is still larger had a single long operation.
        if copied.capacity() <= 4 * COPIED_LEN_MAX {
            copied.clear();
            self.spare = copied;
        }
    }
}

impl Batch {
    pub(super) fn push(&mut self, bytes: Bytes) {
        if bytes.len() < SHARED_LEN_MIN {
            self.copied.extend_from_slice(&bytes);
        } else {
            self.shared_len += bytes.len();
            self.shared.push((self.copied.len(), bytes));
        }
    }

    pub(super) fn ping(&mut self, waiter: oneshot::Sender<()>) {
        self.copied.extend_from_slice(b"PING\r\n");
        self.pings.push(waiter);
    }

    /// Returns all bytes in their order.
    pub(super) fn slices(&self) -> Vec<IoSlice<'_>> {
        let mut slices = Vec::with_capacity(2 * self.shared.len() + 1);
        let mut start = 0;
        for (offset, bytes) in &self.shared {
            slices.push(IoSlice::new(&self.copied[start..*offset]));
            slices.push(IoSlice::new(bytes));
            start = *offset;
        }
        slices.push(IoSlice::new(&self.copied[start..]));
        slices.retain(|slice| !slice.is_empty());
        slices
    }

    fn len(&self) -> usize {
        self.copied.len() + self.shared_len
    }

    fn is_complete(&self) -> bool {
        self.copied.len() >= COPIED_LEN_MAX || self.len() >= BATCH_LEN_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operations_of_any_length_leave_in_order_and_fill_a_bounded_queue() {
        for lengths in [&[1][..], &[0, 100, 4095, 4096, 4096, 70_000], &[3 << 20]] {
            let mut outbox = Outbox::default();
            let mut sent = Vec::new();
            for (number, len) in lengths.iter().cycle().enumerate() {
                if outbox.room() == Room::None {
                    break;
                }
                assert!(number < OPERATIONS_MAX && sent.len() < QUEUED_LEN_MAX);
                let operation = vec![number as u8; *len];
                sent.extend_from_slice(&operation);
                outbox.add(|batch| batch.push(operation.into()));
            }
            outbox.owe_pong();
            let mut written = Vec::new();
            while let Some(batch) = outbox.take() {
                batch.slices().iter().for_each(|slice| written.extend_from_slice(slice));
            }
            assert!(written.strip_prefix(b"PONG\r\n") == Some(&sent[..]), "{lengths:?}");
            assert_eq!(outbox.room(), Room::Free);
        }
    }
}
