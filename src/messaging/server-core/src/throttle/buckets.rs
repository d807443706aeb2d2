//! What the connections of a user or an account have published lately, as times.

use std::num::NonZeroU64;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use account::Rates;
use clock::Moment;
use parking_lot::Mutex;

/// After a wait, a connection may publish what the rate allows in this time, and pays for it in its next wait. Timers are
/// no finer, so with shorter turns the connection that wakes first would take most of a high rate.
pub(super) const TURN: Duration = Duration::from_millis(1);

/// A full bucket holds what its rate allows in this time.
const BURST: Duration = Duration::from_secs(1);
const BURST_NANOS: u64 = BURST.as_secs() * NANOS_PER_SECOND;
const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// Two token buckets, for messages and for bytes. Each is the moment at which it is full again.
///
/// They do not know their rates: a message costs the time that it takes at the rate of its connection.
#[derive(Debug, Default)]
pub(super) struct Buckets {
    full_at: [AtomicU64; 2],
    /// The smallest message that has waited lately. The lock is a leaf.
    smallest: Mutex<Option<Waiter>>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Waiter {
    pub(super) connection: u64,
    pub(super) size: usize,
    pub(super) until: Moment,
}

/// A message for which a bucket had no room.
#[derive(Clone, Copy, Debug)]
pub(super) struct Debt {
    /// When the bucket has room for it, after all messages that were charged earlier.
    pub(super) until: Moment,
    pub(super) cost: Duration,
    /// The name of the rate.
    pub(super) setting: &'static str,
    pub(super) rate: NonZeroU64,
}

impl Buckets {
    /// Takes a message out of the buckets, even if they are empty. Returns the longer debt, if there is one.
    pub(super) fn charge(&self, rates: Rates, size: usize, now: Moment) -> Option<Debt> {
        let debts = self.costs(rates, size).filter_map(|(full_at, setting, rate, cost)| {
            let add = |at: u64| at.max(now.nanos()).saturating_add(cost);
            let (Ok(old) | Err(old)) = full_at.try_update(Ordering::Relaxed, Ordering::Relaxed, |at| Some(add(at)));
            let until = Moment::from_nanos(add(old).saturating_sub(BURST_NANOS));
            (until > now).then_some(Debt { until, cost: Duration::from_nanos(cost), setting, rate })
        });
        debts.max_by_key(|debt| debt.until)
    }

    pub(super) fn record_waiter(&self, waiter: Waiter, now: Moment) {
        let mut smallest = self.smallest.lock();
        if smallest.is_none_or(|it| waiter.size <= it.size || it.until + BURST < now) {
            *smallest = Some(waiter);
        }
    }

    /// Returns how many of a message's `unpaid` bytes a connection may be charged in one turn.
    ///
    /// Connections take turns, so with whole messages the one with the largest would get most of the bytes. It pays in pieces
    /// of the others' size instead. Without such others, pieces would only cost timers.
    pub(super) fn piece(&self, rates: Rates, unpaid: usize, connection: u64, now: Moment) -> usize {
        let Some(rate) = rates.bytes else { return unpaid };
        let per_turn = u128::from(rate.get()) * TURN.as_nanos() / u128::from(NANOS_PER_SECOND);
        let least = usize::try_from(per_turn).unwrap_or(usize::MAX).max(1);
        if unpaid <= least {
            return unpaid;
        }
        let other = self.smallest.lock().filter(|it| it.connection != connection && now <= it.until + BURST);
        other.map_or(unpaid, |other| other.size.clamp(least, unpaid))
    }

    /// Returns a message that was charged and not published.
    pub(super) fn refund(&self, rates: Rates, size: usize) {
        for (full_at, _, _, cost) in self.costs(rates, size) {
            let _ = full_at.try_update(Ordering::Relaxed, Ordering::Relaxed, |at| Some(at.saturating_sub(cost)));
        }
    }

    /// Leaves the buckets at worst empty.
    pub(super) fn cancel_debts(&self, now: Moment) {
        for full_at in &self.full_at {
            full_at.fetch_min((now + BURST).nanos(), Ordering::Relaxed);
        }
    }

    /// When the buckets have room for all messages that have been charged.
    pub(super) fn paid_at(&self) -> Moment {
        let [messages, bytes] = self.full_at.each_ref().map(|full_at| full_at.load(Ordering::Relaxed));
        Moment::from_nanos(messages.max(bytes).saturating_sub(BURST_NANOS))
    }

    pub(super) fn are_full(&self, now: Moment) -> bool {
        self.full_at.iter().all(|full_at| full_at.load(Ordering::Relaxed) <= now.nanos())
    }

    /// Each bucket that has a rate, with the name and value of the rate, and the nanoseconds that a message costs.
    fn costs(&self, rates: Rates, size: usize) -> impl Iterator<Item = (&AtomicU64, &'static str, NonZeroU64, u64)> {
        let amounts = [(Rates::MESSAGES, rates.messages, 1), (Rates::BYTES, rates.bytes, size as u64)];
        self.full_at.iter().zip(amounts).filter_map(|(full_at, (setting, rate, amount))| {
            let rate = rate.filter(|_| amount > 0)?;
            Some((full_at, setting, rate, amount.saturating_mul(NANOS_PER_SECOND).div_ceil(rate.get())))
        })
    }
}
