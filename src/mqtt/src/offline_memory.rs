//! The memory that sessions keep without a connection, and that no limit on connections bounds.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::account_sessions::AccountSessions;

/// What an account may use for each [`Kept`], however little memory storage it has.
const ACCOUNT_BYTES_MIN: u64 = 32 << 20;

/// The same for the server, and what it may use without `max_memory_store`.
const SERVER_BYTES_MIN: u64 = 8 * ACCOUNT_BYTES_MIN;
const SERVER_BYTES_DEFAULT: u64 = 2 << 30;

/// What is kept. Each has its own limit, so that sessions which never return cannot lock out clients with wills.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Kept {
    DelayedWill,
    PacketIds,
}

/// The bytes of an account or of the server, by [`Kept`].
#[derive(Debug, Default)]
pub(crate) struct OfflineMemory([Arc<AtomicU64>; 2]);

/// Bytes that count for an account and the server until this is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    counters: [Arc<AtomicU64>; 2],
    bytes: u64,
}

impl Reservation {
    /// Reserves memory, unless the account or the server would then have more than its limit of memory storage.
    pub(crate) fn new(account: &AccountSessions, kept: Kept, bytes: usize) -> Option<Box<Self>> {
        let server = &account.server;
        let bytes = bytes as u64;
        let counters = [&account.memory, &server.memory].map(|memory| Arc::clone(&memory.0[kept as usize]));
        let [of_account, of_server] = counters.each_ref().map(|it| it.fetch_add(bytes, Ordering::Relaxed) + bytes);
        let reservation = Box::new(Self { counters, bytes });
        let server_max = server.options().jetstream.memory_bytes_max.unwrap_or(SERVER_BYTES_DEFAULT);
        let fits = of_server <= server_max.max(SERVER_BYTES_MIN)
            && memory_max(account).is_none_or(|max| of_account <= max.max(ACCOUNT_BYTES_MIN));
        fits.then_some(reservation)
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        for counter in &self.counters {
            _ = counter.fetch_sub(self.bytes, Ordering::Relaxed);
        }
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
