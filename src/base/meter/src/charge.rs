//! [`Charge`]: a part of a limit that is given back by itself.

use crate::Meter;

/// An amount that a holder has until this is dropped.
#[derive(Debug)]
pub struct Charge {
    meter: Meter,
    amount: u64,
}

impl Charge {
    /// Begins with nothing.
    pub fn new(meter: Meter) -> Self {
        Self { meter, amount: 0 }
    }

    /// See [`Meter::is_tight`].
    pub fn is_tight(&self) -> bool {
        self.meter.is_tight()
    }

    /// Changes the amount, unless it would grow beyond what the holder may have. Returns whether it did.
    #[inline]
    pub fn resize(&mut self, amount: u64) -> bool {
        if amount > self.amount && !self.meter.has_room_for(amount - self.amount) {
            return false;
        }
        if amount != self.amount {
            self.meter.change(std::mem::replace(&mut self.amount, amount), amount);
        }
        true
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.resize(0);
    }
}
