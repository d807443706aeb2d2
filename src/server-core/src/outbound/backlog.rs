//! [`Backlog`]: the bytes that wait for all connections of the process, and the limits that its memory budget sets for them.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// Queues count in whole pieces, so a connection that keeps up causes no shared write.
pub(super) const PIECE_BYTES: usize = 128 << 10;

#[derive(Debug)]
pub struct Backlog {
    bytes: AtomicUsize,
    hold_bytes: AtomicUsize,
    close_bytes: AtomicUsize,
}

impl Backlog {
    /// It has no limits until a server with JetStream sets them.
    pub fn of_process() -> &'static Self {
        static BACKLOG: Backlog = Backlog {
            bytes: AtomicUsize::new(0),
            hold_bytes: AtomicUsize::new(usize::MAX),
            close_bytes: AtomicUsize::new(usize::MAX),
        };
        &BACKLOG
    }

    /// Above `hold_bytes`, consumers wait for connections that are behind. What other servers and publishers send cannot wait, so
    /// above `close_bytes`, clients that fall further behind are closed.
    pub fn set_limits(&self, hold_bytes: usize, close_bytes: usize) {
        self.hold_bytes.store(hold_bytes, Relaxed);
        self.close_bytes.store(close_bytes, Relaxed);
    }

    pub fn bytes(&self) -> usize {
        self.bytes.load(Relaxed)
    }

    #[inline]
    pub fn holds_deliveries(&self) -> bool {
        self.bytes() > self.hold_bytes.load(Relaxed)
    }

    /// By how many per cent it exceeds the limit for consumers, up to 250.
    pub(crate) fn excess_percent(&self) -> Option<u8> {
        let limit = self.hold_bytes.load(Relaxed);
        Some((self.bytes().checked_sub(limit)? / (limit / 100).max(1)).min(250) as u8)
    }

    /// Whether a queue has to go. One alone may always use its `max_pending`.
    pub(super) fn closes(&self, pending: usize, pending_max: usize) -> bool {
        let limit = self.close_bytes.load(Relaxed).max(pending_max);
        self.bytes() > limit && pending > limit / 32
    }

    pub(super) fn record(&self, pieces_before: usize, pieces: usize) {
        self.bytes.fetch_add(pieces.wrapping_sub(pieces_before).wrapping_mul(PIECE_BYTES), Relaxed);
    }
}
