//! The memory that sessions keep without a connection, and that no limit on connections bounds.

use meter::Meter;

use crate::account_sessions::AccountSessions;

/// What an account may use for each [`Kept`], however little memory storage it has.
const ACCOUNT_BYTES_MIN: u64 = 32 << 20;

/// The same for the server, and its limit without `max_memory_store`.
const SERVER_BYTES_MIN: u64 = 8 * ACCOUNT_BYTES_MIN;
const SERVER_BYTES_DEFAULT: u64 = 2 << 30;

/// What is kept. Each has its own limit, so that sessions which never return cannot lock out clients with wills.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Kept {
    DelayedWill,
    PacketIds,
}

/// The pools of the server or an account's part of them, by [`Kept`].
#[derive(Debug)]
pub(crate) struct OfflineMemory([Meter; 2]);

impl Default for OfflineMemory {
    /// The meters only count. Each reservation brings the limits, which a reload can change.
    fn default() -> Self {
        Self([(); 2].map(|()| Meter::new(0)))
    }
}

impl OfflineMemory {
    pub(crate) fn new_share(&self) -> Self {
        Self(self.0.each_ref().map(Meter::new_share))
    }

    /// The bytes are counted before they are compared with the limits, so that two threads never get the same room.
    fn reserve(&self, kept: Kept, bytes: u64, limits: Limits) -> Option<Box<Reservation>> {
        let meter = &self.0[kept as usize];
        meter.take(bytes);
        let reservation = Box::new(Reservation { meter: meter.clone(), bytes });
        let own = meter.own();
        let fits = own <= limits.account && meter::has_room_within(own, meter.used(), limits.server, limits.bound);
        fits.then_some(reservation)
    }
}

/// In bytes, for each [`Kept`].
#[derive(Clone, Copy, Debug)]
struct Limits {
    account: u64,
    server: u64,
    /// How far the pool may be doubled.
    bound: u64,
}

/// Bytes that count for an account and the server until this is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    meter: Meter,
    bytes: u64,
}

impl Reservation {
    /// Reserves memory, unless the account would then have more than its limit of memory storage, or than its part of the pool.
    pub(crate) fn new(account: &AccountSessions, kept: Kept, bytes: usize) -> Option<Box<Self>> {
        let options = account.server.options();
        let (server, bound) = match options.jetstream.memory_bytes_max {
            Some(max) => (max.max(SERVER_BYTES_MIN), max),
            None => (SERVER_BYTES_DEFAULT, account.server.published.memory.usable()),
        };
        let limits = Limits {
            account: memory_max(account).map_or(u64::MAX, |max| max.max(ACCOUNT_BYTES_MIN)),
            server,
            // The only account of a server never reaches the second half of a doubled pool.
            bound: if options.has_tenants() { bound } else { u64::MAX },
        };
        account.memory.reserve(kept, bytes as u64, limits)
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.meter.release(self.bytes);
    }
}

/// The account's limit of memory storage, in its highest tier; `None` if it has none. Its JetStream may be on another server.
fn memory_max(account: &AccountSessions) -> Option<u64> {
    let server = &account.server;
    let name = &account.state.name;
    let view = server.published.view();
    let Some(trusted) = view.authenticator.trusted_account(name.as_str()) else {
        return server.options().accounts.jetstream.get(name)?.memory_bytes_max;
    };
    let limits = &trusted.claims.nats.limits;
    let mut tiers = limits.tiered_limits.values().chain([&limits.jetstream]);
    tiers.try_fold(0, |max, tier| Some(u64::try_from(tier.mem_storage).ok()?.max(max)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_that_fills_a_pool_leaves_room_for_another_account_and_in_the_other_pool() {
        let server = OfflineMemory::default();
        let accounts = [(); 2].map(|()| server.new_share());
        let limits = Limits { account: u64::MAX, server: 160, bound: 160 };
        let fill = |kept| {
            let each = accounts.each_ref();
            each.map(|account| Vec::from_iter(std::iter::from_fn(|| account.reserve(kept, 1, limits))))
        };
        // The second round needs the room that the first has given back.
        for _ in 0..2 {
            let held = [Kept::PacketIds, Kept::DelayedWill].map(fill);
            for [busy, quiet] in &held {
                assert_eq!([busy.len(), quiet.len()], [140, 10]);
            }
        }
    }
}
