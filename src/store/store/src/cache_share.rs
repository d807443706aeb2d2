//! [`CacheShare`]: what one store has of the memory that all stores of a server may use for bytes that they could read again.

use meter::Meter;

/// A store with less is not counted, so that small streams do not shrink the shares of others.
const COUNTED_LEN_MIN: usize = 64 << 10;

/// While the stores are within the limit, each may grow. Above it, each returns to an equal share at its next read or maintenance.
#[derive(Debug)]
pub(crate) struct CacheShare(Option<Meter>);

impl CacheShare {
    pub(crate) fn new(budget: Option<&Meter>) -> Self {
        Self(budget.map(Meter::new_share))
    }

    pub(crate) fn set(&mut self, len: usize) {
        let len = if len < COUNTED_LEN_MIN { 0 } else { len as u64 };
        if let Some(meter) = self.0.as_ref().filter(|meter| meter.own() != len) {
            meter.change(meter.own(), len);
        }
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.0.as_ref().is_some_and(|meter| meter.own() > meter.room())
    }

    /// The most that this store may have now.
    pub(crate) fn len_max(&self) -> usize {
        self.0.as_ref().and_then(|meter| usize::try_from(meter.room()).ok()).unwrap_or(usize::MAX)
    }
}

impl Drop for CacheShare {
    fn drop(&mut self) {
        self.set(0);
    }
}
