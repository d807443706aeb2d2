//! [`ReplyFilter`]: spares most other deliveries the lock of the open pull requests.

use std::sync::atomic::{AtomicU32, Ordering};

/// Counts the reply subjects of open requests by a hash of their last bytes.
#[derive(Debug)]
pub struct ReplyFilter([AtomicU32; 256]);

impl Default for ReplyFilter {
    fn default() -> Self {
        Self([const { AtomicU32::new(0) }; 256])
    }
}

impl ReplyFilter {
    #[inline]
    pub fn may_contain(&self, reply: &[u8]) -> bool {
        self.counter(reply).load(Ordering::Acquire) > 0
    }

    pub(super) fn add(&self, reply: &[u8]) {
        self.counter(reply).fetch_add(1, Ordering::Release);
    }

    pub(super) fn remove(&self, reply: &[u8]) {
        self.counter(reply).fetch_sub(1, Ordering::Release);
    }

    #[inline]
    fn counter(&self, reply: &[u8]) -> &AtomicU32 {
        let tail = reply.last_chunk().map_or(reply.len() as u64, |tail| u64::from_le_bytes(*tail));
        &self.0[usize::from(tail.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_be_bytes()[0])]
    }
}
