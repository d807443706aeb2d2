//! [`Shared`]: what the users of a wire and its task both see. No thread holds both of its locks.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rustls::pki_types::CertificateDer;
use tokio::sync::{Notify, oneshot};

use super::codec::Role;
use super::outbox::{Batch, Outbox, Room};
use crate::handshake::Link;
use crate::notices::Notices;
use crate::server_info::ServerInfo;

pub(super) struct Shared {
    pub(super) role: Role,
    pub(super) ping_interval: Duration,
    pub(super) notices: Arc<Notices>,
    pub(super) connects: AtomicU64,
    pub(super) received_bytes: AtomicU64,
    /// That of the latest `INFO`. Each message is checked against it.
    pub(super) payload_max: AtomicUsize,
    state: Mutex<State>,
    outbox: Mutex<Outbox>,
    /// Wakes the task when the outbox is no longer empty.
    filled: Notify,
    /// Wakes the senders when it is no longer full.
    drained: Notify,
}

#[derive(Default)]
pub(super) struct State {
    /// The lines that subscribe, by subscription. Each new connection begins with them.
    pub(super) subscriptions: BTreeMap<u64, Vec<u8>>,
    pub(super) last_sid: u64,
    /// The last `-ERR`, until a relay takes it. It outlasts its connection, whose end may have lost messages.
    pub(super) complaint: Option<String>,
    pub(super) is_connected: bool,
    /// Who waits for each outstanding `PONG` of this connection.
    pub(super) pings: VecDeque<oneshot::Sender<()>>,
    /// The first `INFO` of this connection.
    pub(super) greeting: ServerInfo,
    /// Its latest further `INFO`.
    pub(super) update: Option<ServerInfo>,
    pub(super) certificates: Vec<CertificateDer<'static>>,
}

impl Shared {
    pub(super) fn new(role: Role, ping_interval: Duration) -> Self {
        Self {
            role,
            ping_interval,
            notices: Arc::default(),
            connects: AtomicU64::new(0),
            received_bytes: AtomicU64::new(0),
            payload_max: AtomicUsize::new(0),
            state: Mutex::default(),
            outbox: Mutex::default(),
            filled: Notify::new(),
            drained: Notify::new(),
        }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn outbox(&self) -> MutexGuard<'_, Outbox> {
        self.outbox.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Notes a new connection.
    pub(super) fn begin(&self, link: &Link) {
        let mut state = self.state();
        state.is_connected = true;
        // No caller waits for the `PONG` of the handshake.
        state.pings = VecDeque::from([oneshot::channel().0]);
        state.greeting = link.greeting.clone();
        state.update = None;
        state.certificates.clone_from(&link.certificates);
        self.payload_max.store(link.greeting.max_payload, Ordering::Relaxed);
        self.connects.fetch_add(1, Ordering::Relaxed);
    }

    /// Waits for room, and queues one operation. If the future is dropped, nothing was queued.
    pub(super) async fn queue(&self, write: impl FnOnce(&mut Batch)) {
        let mut has_yielded = false;
        loop {
            let drained = self.drained.notified();
            let is_full = {
                let outbox = self.outbox();
                match outbox.room() {
                    Room::None => true,
                    Room::InNextBatch if !has_yielded => false,
                    Room::InNextBatch | Room::Free => return self.add(outbox, write),
                }
            };
            if is_full {
                drained.await;
            } else {
                // The task may be on this thread. It gets a turn for each complete batch.
                tokio::task::yield_now().await;
            }
            has_yielded = true;
        }
    }

    /// Queues one operation, also without room.
    pub(super) fn queue_now(&self, write: impl FnOnce(&mut Batch)) {
        self.add(self.outbox(), write);
    }

    fn add(&self, mut outbox: MutexGuard<'_, Outbox>, write: impl FnOnce(&mut Batch)) {
        let was_empty = outbox.is_empty();
        outbox.add(write);
        drop(outbox);
        if was_empty {
            self.filled.notify_one();
        }
    }

    pub(super) fn owe_pong(&self) {
        self.outbox().owe_pong();
        self.filled.notify_one();
    }

    /// Waits for the next batch to write.
    pub(super) async fn next_batch(&self) -> Batch {
        loop {
            let (was_full, batch) = {
                let mut outbox = self.outbox();
                (outbox.room() == Room::None, outbox.take())
            };
            if was_full {
                self.drained.notify_waiters();
            }
            match batch {
                Some(batch) => return batch,
                None => self.filled.notified().await,
            }
        }
    }
}
