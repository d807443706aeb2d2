//! [`CacheBudget`]: the memory that all stores together may use for bytes that they could read again.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// A store with less is not counted, so that small streams do not shrink the shares of others.
const COUNTED_LEN_MIN: usize = 64 << 10;

/// While the stores are within the limit, each may grow. Above it, each returns to an equal share at its next read or maintenance.
#[derive(Debug)]
pub struct CacheBudget {
    len_max: AtomicUsize,
    len: AtomicUsize,
    stores: AtomicUsize,
}

/// What one store has taken of a budget.
#[derive(Debug)]
pub(crate) struct CacheShare {
    budget: &'static CacheBudget,
    len: usize,
}

impl CacheBudget {
    pub const fn new(len_max: usize) -> Self {
        Self { len_max: AtomicUsize::new(len_max), len: AtomicUsize::new(0), stores: AtomicUsize::new(0) }
    }

    /// The budget that stores have by default. It has no limit until a server sets one.
    pub fn of_process() -> &'static Self {
        static BUDGET: CacheBudget = CacheBudget::new(usize::MAX);
        &BUDGET
    }

    pub fn set_len_max(&self, len_max: usize) {
        self.len_max.store(len_max, Relaxed);
    }

    /// The bytes that the stores have reported.
    pub fn used_len(&self) -> usize {
        self.len.load(Relaxed)
    }
}

impl PartialEq for CacheBudget {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Eq for CacheBudget {}

impl CacheShare {
    pub(crate) const fn new(budget: &'static CacheBudget) -> Self {
        Self { budget, len: 0 }
    }

    pub(crate) fn set(&mut self, len: usize) {
        let len = if len < COUNTED_LEN_MIN { 0 } else { len };
        let before = std::mem::replace(&mut self.len, len);
        if before != len {
            self.budget.len.fetch_add(len.wrapping_sub(before), Relaxed);
            self.budget.stores.fetch_add(usize::from(len > 0).wrapping_sub(usize::from(before > 0)), Relaxed);
        }
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.len > self.len_max()
    }

    /// The most that this store may have now: what the others leave, or its equal share.
    pub(crate) fn len_max(&self) -> usize {
        let len_max = self.budget.len_max.load(Relaxed);
        let stores = self.budget.stores.load(Relaxed) + usize::from(self.len == 0);
        let of_others = self.budget.used_len().saturating_sub(self.len);
        len_max.saturating_sub(of_others).max(len_max / stores.max(1))
    }
}

impl Drop for CacheShare {
    fn drop(&mut self) {
        self.set(0);
    }
}
