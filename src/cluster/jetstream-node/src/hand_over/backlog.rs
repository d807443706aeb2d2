//! [`Backlog`]: the encoded messages of clients that wait in a hand-over.
//!
//! They wait on the old leader until they are sent, and on the successor until it accepts them. The successor reports with `Taken`
//! what it has accepted, and the old leader stays a window ahead of that. So any backlog passes at the speed of the successor's
//! disk, without filling the link.

use std::collections::VecDeque;

/// While so much waits to be passed on, further messages stay in the inbox.
const WAITING_BYTES_MAX: u64 = 64 << 20;

/// How far a leader is ahead of what its successor has taken.
const WINDOW_BYTES: u64 = 4 << 20;

#[derive(Default)]
pub(super) struct Backlog {
    messages: VecDeque<Box<[u8]>>,
    waiting_bytes: u64,
    /// The bytes that have left the queue. Both sides count the ticks of the old leader among them.
    done_bytes: u64,
    /// Their value after the last message that was no tick of this replica.
    owed_bytes: u64,
    /// The last `Taken`.
    taken_bytes: u64,
}

impl Backlog {
    pub(super) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.waiting_bytes >= WAITING_BYTES_MAX
    }

    pub(super) fn waiting_bytes(&self) -> u64 {
        self.waiting_bytes
    }

    pub(super) fn done_bytes(&self) -> u64 {
        self.done_bytes
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &[u8]> {
        self.messages.iter().map(|message| &**message)
    }

    /// Whether the successor has all messages.
    pub(super) fn has_arrived(&self) -> bool {
        self.is_empty() && self.taken_bytes >= self.owed_bytes
    }

    pub(super) fn push(&mut self, message: Box<[u8]>) {
        self.waiting_bytes += message.len() as u64;
        self.messages.push_back(message);
    }

    pub(super) fn pop(&mut self) -> Option<Box<[u8]>> {
        let message = self.messages.pop_front()?;
        self.waiting_bytes -= message.len() as u64;
        self.done_bytes += message.len() as u64;
        self.owed_bytes = self.done_bytes;
        debug_assert_eq!(self.is_empty(), self.waiting_bytes == 0, "the count follows the queue");
        Some(message)
    }

    pub(super) fn pop_within_window(&mut self) -> Option<Box<[u8]>> {
        if self.done_bytes.saturating_sub(self.taken_bytes) >= WINDOW_BYTES {
            return None;
        }
        self.pop()
    }

    /// Counts a tick of this length, which was sent past the queue.
    pub(super) fn record_tick(&mut self, len: usize) {
        self.done_bytes += len as u64;
    }

    pub(super) fn handle_taken(&mut self, bytes: u64) {
        self.taken_bytes = bytes;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_arrived_when_the_successor_has_taken_them_although_ticks_are_under_way() {
        let (mut old, mut successor) = (Backlog::default(), Backlog::default());
        (0..6).for_each(|_| old.push(vec![0; 1 << 20].into()));
        for expected in [4, 2] {
            let sent: Vec<_> = std::iter::from_fn(|| old.pop_within_window()).collect();
            assert_eq!(sent.len(), expected);
            assert!(!old.has_arrived());
            sent.into_iter().for_each(|message| successor.push(message));
            while successor.pop().is_some() {}
            old.record_tick(42);
            old.handle_taken(successor.done_bytes());
            successor.push(vec![0; 42].into());
        }
        assert!(old.has_arrived());
    }
}
