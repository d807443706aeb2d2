//! Connections that have not logged in yet: together they may take only so much.
//!
//! Whoever means well logs in at once, so that the oldest of them are the ones to close when there are too many.
//!
//! That does not hold for logins that are being judged, as by a callout. If those gave way, none would ever succeed in a storm. So they
//! stay, and those that come after them are closed. They are a pool that the accounts share, and one that still waits for its turn gives way to a newer one of its
//! account. Strangers can get there too, so these logins never take more than half of the room of the others: logins that need no judge
//! still succeed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use account::AccountName;
use clock::Moment;
use memory_budget::Pools;
use monitor_api::Symptom;
use parking_lot::{Mutex, MutexGuard};
use protocol::{ClosedReason, ServerError};
use server_core::{Connection, ConnectionCommand, ConnectionId, ConnectionKind, Share, Shares, Symptoms};
use tokio::sync::oneshot;

/// What one is reckoned at, beside what it has sent.
const EACH_BYTES: usize = 16 * 1024;

/// What all may take together. Logins that are being judged count for half of it at most.
const TOTAL_BYTES_MAX: usize = 256 * 1024 * 1024;

/// A connection that has not logged in yet.
#[derive(Debug)]
struct Newcomer {
    handle: Handle,
    bytes: usize,
    /// Its bytes in the pool of logins, in [`Stage::Judged`].
    share: Option<Share>,
}

/// What closes a newcomer.
#[derive(Debug)]
enum Handle {
    Connection(Arc<Connection>),
    /// A socket that waits for its session.
    Socket(oneshot::Sender<()>),
}

impl Handle {
    fn counts_as_client(&self) -> bool {
        matches!(self, Self::Connection(connection) if connection.kind == ConnectionKind::Client)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Connected,
    /// It has sent its credentials, and waits for the server.
    Judged,
}

#[derive(Debug, Default)]
struct Waiting {
    newcomers: BTreeMap<(Stage, ConnectionId), Newcomer>,
    /// Those in [`Stage::Connected`].
    bytes: usize,
    /// Those in [`Stage::Judged`] that wait for a turn.
    in_line: BTreeSet<(AccountName, ConnectionId)>,
}

impl Waiting {
    fn remove(&mut self, id: ConnectionId) -> Option<Newcomer> {
        let newcomer =
            [Stage::Connected, Stage::Judged].into_iter().find_map(|stage| self.newcomers.remove(&(stage, id)))?;
        match &newcomer.share {
            Some(share) => _ = self.in_line.remove(&(share.account().clone(), id)),
            None => self.bytes -= newcomer.bytes,
        }
        Some(newcomer)
    }

    fn insert(&mut self, id: ConnectionId, newcomer: Newcomer) {
        let stage = if newcomer.share.is_some() { Stage::Judged } else { Stage::Connected };
        if stage == Stage::Connected {
            self.bytes += newcomer.bytes;
        }
        let old = self.newcomers.insert((stage, id), newcomer);
        debug_assert!(old.is_none(), "a connection is counted once");
    }

    /// Removes the login of an account that has waited longest for its turn.
    fn remove_first_in_line(&mut self, account: &AccountName) -> Option<Newcomer> {
        let (of, id) = self.in_line.range((account.clone(), ConnectionId(0))..).next()?.clone();
        if of == *account { self.remove(id) } else { None }
    }
}

/// Every connection that has not logged in yet.
#[derive(Debug)]
pub(crate) struct Newcomers {
    /// Its lock precedes that of `judged`.
    waiting: Mutex<Waiting>,
    bytes_max: usize,
    judged: Arc<Shares>,
    closed_total: AtomicU64,
    closed_told: AtomicU64,
}

impl Newcomers {
    pub(crate) fn new(memory_limit: u64) -> Self {
        Self::with_limits(TOTAL_BYTES_MAX, usize::try_from(Pools::of(memory_limit).login_bytes).unwrap_or(usize::MAX))
    }

    fn with_limits(bytes_max: usize, login_bytes: usize) -> Self {
        let (waiting, closed_total, closed_told) = Default::default();
        Self { waiting, bytes_max, judged: Shares::new(login_bytes), closed_total, closed_told }
    }

    /// Notes a connection that has to log in, and how many bytes it has sent that are kept; again whenever these change.
    ///
    /// A connection is not read while it is being judged, so its verdict has arrived.
    pub(crate) fn note(&self, connection: &Arc<Connection>, kept: usize) {
        let mut waiting = self.waiting.lock();
        waiting.remove(connection.id);
        let handle = Handle::Connection(Arc::clone(connection));
        waiting.insert(connection.id, Newcomer { handle, bytes: EACH_BYTES + kept, share: None });
        self.close_excess(waiting);
    }

    /// Notes a socket that has no session yet, under a new ID. The caller closes it when the result is ready.
    pub(crate) fn note_socket(&self, id: ConnectionId) -> oneshot::Receiver<()> {
        let (sender, crowded_out) = oneshot::channel();
        let mut waiting = self.waiting.lock();
        waiting.insert(id, Newcomer { handle: Handle::Socket(sender), bytes: EACH_BYTES, share: None });
        self.close_excess(waiting);
        crowded_out
    }

    /// Notes that the connection waits for a verdict of this account. Returns false if the account has no room for that.
    pub(crate) fn begin_judging(&self, id: ConnectionId, account: &AccountName) -> bool {
        let mut waiting = self.waiting.lock();
        // A client that has logged in is judged again after a reload.
        let Some(mut newcomer) = waiting.remove(id) else { return true };
        drop(newcomer.share.take());
        let mut displaced = None;
        newcomer.share = self.judged.take(account, newcomer.bytes).or_else(|| {
            let Newcomer { handle, share, .. } = waiting.remove_first_in_line(account)?;
            displaced = Some(handle);
            drop(share);
            self.judged.take(account, newcomer.bytes)
        });
        let is_judged = newcomer.share.is_some();
        if is_judged {
            waiting.insert(id, newcomer);
        } else {
            self.closed_total.fetch_add(1, Ordering::Relaxed);
        }
        drop(waiting);
        if let Some(displaced) = displaced {
            self.close(displaced);
        }
        is_judged
    }

    /// Notes whether a login still waits for its turn to be judged.
    pub(crate) fn set_in_line(&self, id: ConnectionId, is_in_line: bool) {
        let mut waiting = self.waiting.lock();
        let Some(Newcomer { share: Some(share), .. }) = waiting.newcomers.get(&(Stage::Judged, id)) else { return };
        let place = (share.account().clone(), id);
        if is_in_line {
            waiting.in_line.insert(place);
        } else {
            waiting.in_line.remove(&place);
        }
    }

    fn close_excess(&self, mut waiting: MutexGuard<'_, Waiting>) {
        let mut closed = Vec::new();
        while waiting.bytes + self.judged.used().min(self.bytes_max / 2) > self.bytes_max
            && let Some(&(stage, oldest)) = waiting.newcomers.keys().next()
        {
            debug_assert_eq!(stage, Stage::Connected, "logins that are being judged stay");
            closed.extend(waiting.remove(oldest).map(|newcomer| newcomer.handle));
        }
        drop(waiting);
        for handle in closed {
            self.close(handle);
        }
    }

    /// The connection has logged in, or is closed.
    pub(crate) fn forget(&self, id: ConnectionId) {
        self.waiting.lock().remove(id);
    }

    /// Makes room for `newest` by closing the one that has been silent longest, or else the last that is being judged; `false` if there
    /// is neither.
    pub(crate) fn give_way(&self, newest: ConnectionId) -> bool {
        let mut waiting = self.waiting.lock();
        let of = |stage| {
            // Other connections do not count towards the limit, so closing one makes no room.
            let earlier = waiting.newcomers.range((stage, ConnectionId(0))..(stage, newest));
            earlier.filter(|(_, it)| it.handle.counts_as_client()).map(|((_, id), _)| *id)
        };
        let chosen = of(Stage::Connected).next().or_else(|| of(Stage::Judged).next_back());
        let Some(chosen) = chosen.and_then(|id| waiting.remove(id)) else { return false };
        drop(waiting);
        self.close(chosen.handle);
        true
    }

    fn close(&self, handle: Handle) {
        let reason = ClosedReason::AuthenticationTimeout;
        // Counted first, so that whoever sees it closed finds it in the figures.
        self.closed_total.fetch_add(1, Ordering::Relaxed);
        match handle {
            Handle::Connection(connection) => {
                connection.send(ConnectionCommand::Refuse(ServerError::AuthenticationTimeout, reason));
            }
            Handle::Socket(sender) => _ = sender.send(()),
        }
    }

    /// How many there are now.
    pub(crate) fn count(&self) -> usize {
        self.waiting.lock().newcomers.len()
    }

    /// How many were ever closed to make room.
    pub(crate) fn closed_total(&self) -> u64 {
        self.closed_total.load(Ordering::Relaxed)
    }

    /// Tells the log how many were closed since the last time.
    pub(crate) fn report(&self, symptoms: &Symptoms, now: Moment) {
        let total = self.closed_total();
        let closed = total - self.closed_told.swap(total, Ordering::Relaxed);
        if closed > 0 {
            tracing::warn!("Closed {closed} unauthenticated connections to make room for others");
            symptoms.record_many(Symptom::CrowdedOut, "", closed, now, || format!("{closed} connections"));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, SocketAddr};

    use clock::Timestamp;
    use server_core::{Link, Outbound};

    use super::*;

    struct Nowhere;

    impl Link for Nowhere {
        fn try_write(&self, _parts: &[std::io::IoSlice<'_>]) -> std::io::Result<usize> {
            Ok(0)
        }

        fn try_flush(&self) -> std::io::Result<()> {
            Ok(())
        }

        fn wake(&self) {}
    }

    fn connection(id: u64) -> Arc<Connection> {
        let remote = SocketAddr::from((Ipv4Addr::LOCALHOST, 1));
        let outbound = Outbound::new(Box::new(Nowhere), 1024);
        let (id, start) = (ConnectionId(id), Timestamp::from_nanos(0));
        Arc::new(Connection::new(id, ConnectionKind::Client, remote, start, outbound))
    }

    fn waiting(newcomers: &Newcomers) -> Vec<u64> {
        newcomers.waiting.lock().newcomers.keys().map(|(_, id)| id.0).collect()
    }

    #[test]
    fn the_oldest_go_when_all_take_too_much() {
        let newcomers = Newcomers::with_limits(3 * EACH_BYTES, 0);
        let all: Vec<_> = (1..=4).map(connection).collect();
        all.iter().for_each(|connection| newcomers.note(connection, 0));
        assert_eq!((waiting(&newcomers), newcomers.closed_total()), (vec![2, 3, 4], 1));
        newcomers.forget(ConnectionId(3));
        newcomers.note(&all[3], EACH_BYTES);
        assert_eq!(waiting(&newcomers), [2, 4], "what one has sent counts");
        newcomers.note(&all[3], EACH_BYTES + 1);
        assert_eq!(waiting(&newcomers), [4]);
        newcomers.note(&all[3], 3 * EACH_BYTES);
        assert_eq!((waiting(&newcomers).len(), newcomers.waiting.lock().bytes), (0, 0));
    }

    #[test]
    fn logins_that_are_being_judged_outlast_a_storm() {
        let newcomers = Newcomers::with_limits(6 * EACH_BYTES, 3 * EACH_BYTES);
        for id in 1..=100 {
            newcomers.note(&connection(id), 0);
            assert_eq!(newcomers.begin_judging(ConnectionId(id), &AccountName::new("A")), id <= 3);
        }
        (101..=110).for_each(|id| newcomers.note(&connection(id), 0));
        assert_eq!(waiting(&newcomers), [108, 109, 110, 1, 2, 3], "logins that need no judge have room");
        assert!((0..4).all(|_| newcomers.give_way(ConnectionId(111))));
        assert_eq!(waiting(&newcomers), [1, 2]);
    }

    #[test]
    fn logins_that_wait_for_a_slow_service_do_not_keep_others_out() {
        let newcomers = Newcomers::with_limits(6 * EACH_BYTES, 3 * EACH_BYTES);
        let all: Vec<_> = (1..=10).map(connection).collect();
        for connection in &all {
            newcomers.note(connection, 0);
            assert!(newcomers.begin_judging(connection.id, &AccountName::new("A")));
            newcomers.set_in_line(connection.id, connection.id.0 > 1);
        }
        let open = all.iter().filter(|it| it.pending_close().is_none()).map(|it| it.id.0);
        assert_eq!(Vec::from_iter(open), [1, 9, 10]);
        for (id, has_room) in [(11, true), (12, false)] {
            newcomers.note(&connection(id), 0);
            assert_eq!(newcomers.begin_judging(ConnectionId(id), &AccountName::new("0")), has_room);
        }
        assert_eq!(waiting(&newcomers), [1, 9, 10, 11], "a login displaces none of another account");
    }

    #[test]
    fn only_who_has_waited_longer_gives_way() {
        let newcomers = Newcomers::new(0);
        newcomers.note(&connection(7), 0);
        assert!(!newcomers.give_way(ConnectionId(7)) && !newcomers.give_way(ConnectionId(6)));
        assert!(newcomers.give_way(ConnectionId(8)) && !newcomers.give_way(ConnectionId(8)));
        assert_eq!((newcomers.count(), newcomers.waiting.lock().bytes), (0, 0));
    }
}
