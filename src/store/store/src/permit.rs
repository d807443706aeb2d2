//! [`Permits`]: ends the work that other threads still have to do on a store's files.

use std::sync::Arc;

use parking_lot::RwLock;

use crate::error::{Error, Result};

/// The owner's side. Dropping it waits for work that has begun, and no other work begins afterwards.
#[derive(Debug, Default)]
pub(crate) struct Permits(Permit);

/// The side of a request that another thread runs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Permit {
    is_revoked: Arc<RwLock<bool>>,
}

impl Permits {
    pub(crate) fn grant(&self) -> Permit {
        self.0.clone()
    }
}

impl Drop for Permits {
    fn drop(&mut self) {
        *self.0.is_revoked.write() = true;
    }
}

impl Permit {
    /// Does the work, unless the owner has dropped its side.
    pub(crate) fn run<T>(&self, work: impl FnOnce() -> Result<T>) -> Result<T> {
        let is_revoked = self.is_revoked.read();
        if *is_revoked { Err(Error::Poisoned { reason: "the work was abandoned".to_owned() }) } else { work() }
    }
}
