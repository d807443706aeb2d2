//! Connections that have not logged in yet: together they may take only so much.
//!
//! Whoever means well logs in at once, so that the oldest of them are the ones to close when there are too many.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use clock::Moment;
use monitor_api::Symptom;
use parking_lot::Mutex;
use protocol::{ClosedReason, ServerError};
use server_core::{Connection, ConnectionCommand, ConnectionId, ConnectionKind, Symptoms};

/// What one is reckoned at, beside what it has sent.
const EACH_BYTES: usize = 16 * 1024;

/// What all may take together.
const TOTAL_BYTES_MAX: usize = 256 * 1024 * 1024;

/// A connection that has not logged in yet.
#[derive(Debug)]
struct Newcomer {
    connection: Arc<Connection>,
    bytes: usize,
}

#[derive(Debug, Default)]
struct Waiting {
    /// By number, so that the oldest comes first.
    newcomers: BTreeMap<ConnectionId, Newcomer>,
    bytes: usize,
}

impl Waiting {
    fn remove(&mut self, id: ConnectionId) {
        if let Some(newcomer) = self.newcomers.remove(&id) {
            self.bytes -= newcomer.bytes;
        }
    }
}

/// Every connection that has not logged in yet.
#[derive(Debug)]
pub(crate) struct Newcomers {
    waiting: Mutex<Waiting>,
    bytes_max: usize,
    closed_total: AtomicU64,
    closed_told: AtomicU64,
}

impl Default for Newcomers {
    fn default() -> Self {
        Self::with_bytes_max(TOTAL_BYTES_MAX)
    }
}

impl Newcomers {
    fn with_bytes_max(bytes_max: usize) -> Self {
        Self { waiting: Mutex::default(), bytes_max, closed_total: AtomicU64::new(0), closed_told: AtomicU64::new(0) }
    }

    /// Notes a connection that has to log in, and how many bytes it has sent that are kept; again whenever these change.
    pub(crate) fn note(&self, connection: &Arc<Connection>, kept: usize) {
        let mut waiting = self.waiting.lock();
        waiting.remove(connection.id);
        let bytes = EACH_BYTES + kept;
        waiting.bytes += bytes;
        waiting.newcomers.insert(connection.id, Newcomer { connection: Arc::clone(connection), bytes });
        let mut closed = Vec::new();
        while waiting.bytes > self.bytes_max
            && let Some((_, oldest)) = waiting.newcomers.pop_first()
        {
            waiting.bytes -= oldest.bytes;
            closed.push(oldest.connection);
        }
        drop(waiting);
        for connection in &closed {
            self.close(connection);
        }
    }

    /// The connection has logged in, or is closed.
    pub(crate) fn forget(&self, id: ConnectionId) {
        self.waiting.lock().remove(id);
    }

    /// Makes room for `newest` by closing the one that has waited longest; `false` if nobody has waited longer.
    pub(crate) fn give_way(&self, newest: ConnectionId) -> bool {
        let mut waiting = self.waiting.lock();
        // Other connections do not count towards the limit, so closing one makes no room.
        let is_client = |_: &ConnectionId, waiting: &mut Newcomer| waiting.connection.kind == ConnectionKind::Client;
        let Some((_, oldest)) = waiting.newcomers.extract_if(..newest, is_client).next() else { return false };
        waiting.bytes -= oldest.bytes;
        drop(waiting);
        self.close(&oldest.connection);
        true
    }

    fn close(&self, connection: &Connection) {
        let reason = ClosedReason::AuthenticationTimeout;
        // Counted first, so that whoever sees it closed finds it in the figures.
        self.closed_total.fetch_add(1, Ordering::Relaxed);
        connection.send(ConnectionCommand::Refuse(ServerError::AuthenticationTimeout, reason));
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
        newcomers.waiting.lock().newcomers.keys().map(|id| id.0).collect()
    }

    #[test]
    fn the_oldest_go_when_all_take_too_much() {
        let newcomers = Newcomers::with_bytes_max(3 * EACH_BYTES);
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
    fn only_who_has_waited_longer_gives_way() {
        let newcomers = Newcomers::default();
        newcomers.note(&connection(7), 0);
        assert!(!newcomers.give_way(ConnectionId(7)) && !newcomers.give_way(ConnectionId(6)));
        assert!(newcomers.give_way(ConnectionId(8)) && !newcomers.give_way(ConnectionId(8)));
        assert_eq!((newcomers.count(), newcomers.waiting.lock().bytes), (0, 0));
    }
}
