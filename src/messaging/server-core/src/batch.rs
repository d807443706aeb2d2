//! What one read of one connection brings about, gathered before it is carried out.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use clock::{Now, Rng};
use memory_budget::Awaited;
use protocol::MessageHeads;

use crate::account_state::{AccountCounters, AccountState};
use crate::connection::Connection;
use crate::interest::Matches;
use crate::internal::Owner;
use crate::outbound::{Appended, BufferPool, CHUNK_BYTES, Flushed};
use crate::peer::PeerTraffic;
use crate::run::Run;
use crate::view::ServerCounters;

/// Bytes that all queues touched by one batch may hold together before they are written earlier than at a full chunk.
const BATCH_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The least that is worth a write of its own while a batch is being filled.
const FLUSH_AT_MIN: usize = 8 * 1024;

/// The reusable working space of one thread.
///
/// A batch covers one read: deliveries append to queues and list each touched one here once; afterwards the thread
/// writes them all. It also lends buffers, scratch space and random numbers.
pub struct Batch {
    number: u64,
    /// The time of the read that is being handled.
    pub now: Now,
    /// Lends buffers to queues.
    pub pool: BufferPool,
    /// Random numbers for queue groups and weighted mappings.
    pub rng: Rng,
    /// Set when a peer has joined or left a [`crate::HandOverQueue`]. Before its next read, all other threads must have sent
    /// the messages that they have matched until now.
    pub awaits_other_threads: bool,
    pub(crate) heads: MessageHeads,
    pub(crate) run: Run,
    /// The line of a message to another server.
    pub(crate) peer_line: Vec<u8>,
    pub(crate) matches: Matches,
    pub(crate) import_matches: Matches,
    touched: Vec<Arc<Connection>>,
    /// Owners whose inboxes were filled.
    owners: Vec<Arc<dyn Owner>>,
    /// What was delivered and not yet counted, in the account of the reader.
    pub(crate) out: OutCount,
    /// What was delivered and not yet counted for the server; accounts have it already.
    pub(crate) out_elsewhere: OutCount,
    /// How full the fullest receiver is that was met.
    pub(crate) stall: Stall,
    /// The streams and links that the producer has to wait for.
    pub awaited: Awaited,
    /// Receivers of messages of the current batch.
    receivers: usize,
}

/// Messages delivered and the bytes of their headers and payloads.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct MessageCount {
    pub(crate) messages: u64,
    pub(crate) bytes: u64,
}

/// What was delivered in all, and the part of it that went to each kind of peer.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct OutCount {
    pub(crate) all: MessageCount,
    pub(crate) to_peers: [MessageCount; 3],
}

impl OutCount {
    #[inline]
    pub(crate) fn add(&mut self, messages: u64, bytes: u64) {
        self.all.add(messages, bytes);
    }

    fn merge(&mut self, other: &Self) {
        self.all.add(other.all.messages, other.all.bytes);
        for (own, other) in self.to_peers.iter_mut().zip(other.to_peers) {
            own.add(other.messages, other.bytes);
        }
    }

    /// Adds it to the counters of an account or of the server.
    pub(crate) fn add_to(&self, messages: &AtomicU64, bytes: &AtomicU64, peers: &[PeerTraffic; 3]) {
        self.all.add_to(messages, bytes);
        for (count, traffic) in self.to_peers.iter().zip(peers) {
            count.add_to(&traffic.out_messages, &traffic.out_bytes);
        }
    }
}

impl MessageCount {
    #[inline]
    fn add_to(self, messages: &AtomicU64, bytes: &AtomicU64) {
        if self.messages > 0 {
            messages.fetch_add(self.messages, Ordering::Relaxed);
            bytes.fetch_add(self.bytes, Ordering::Relaxed);
        }
    }

    #[inline]
    pub(crate) fn add(&mut self, messages: u64, bytes: u64) {
        self.messages += messages;
        self.bytes += bytes;
    }
}

/// How much the producer of a batch has to wait for its receivers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stall {
    /// Not at all.
    #[default]
    None,
    /// The only receiver has more than enough for now.
    Pause,
    /// A receiver is above three quarters of what it may hold.
    Short,
    /// A receiver is full.
    Long,
}

impl Stall {
    /// For how long the producer is not read.
    #[inline]
    pub const fn pause(self) -> Option<Duration> {
        match self {
            Self::None => None,
            Self::Pause => Some(Duration::from_millis(1)),
            Self::Short => Some(Duration::from_millis(2)),
            Self::Long => Some(Duration::from_millis(5)),
        }
    }
}

impl Batch {
    /// The batch of thread number `thread`.
    pub fn new(thread: u16, rng: Rng) -> Self {
        Self {
            number: u64::from(thread) << 48,
            now: Now::default(),
            pool: BufferPool::default(),
            rng,
            awaits_other_threads: false,
            heads: MessageHeads::default(),
            run: Run::default(),
            peer_line: Vec::new(),
            matches: Matches::default(),
            import_matches: Matches::default(),
            touched: Vec::new(),
            owners: Vec::new(),
            out: OutCount::default(),
            out_elsewhere: OutCount::default(),
            stall: Stall::None,
            awaited: Awaited::default(),
            receivers: 0,
        }
    }

    /// Starts a new batch.
    pub fn begin(&mut self, now: Now) {
        self.number += 1;
        self.now = now;
        self.stall = Stall::None;
        self.awaited.clear();
        self.receivers = 0;
    }

    /// Puts the working space in order after a read that was cut short: nothing of it is left for the next one but what is
    /// queued already, and that is written.
    pub fn recover(&mut self) {
        self.run = Run::default();
        self.matches = Matches::default();
        self.import_matches = Matches::default();
        self.heads = MessageHeads::default();
        self.out = OutCount::default();
        self.out_elsewhere = OutCount::default();
        self.flush();
    }

    /// The number of the current batch, never that of another thread's.
    #[inline]
    pub fn number(&self) -> u64 {
        self.number
    }

    /// The number of its thread.
    #[inline]
    pub fn thread(&self) -> u16 {
        (self.number >> 48) as u16
    }

    /// Has the producer wait after this batch, for a receiver that is not a connection.
    pub fn slow_down(&mut self, stall: Stall) {
        self.stall = self.stall.max(stall);
    }

    /// How many waiting bytes make a queue worth writing before the batch ends.
    #[inline]
    pub(crate) fn flush_at(&self) -> usize {
        (BATCH_BYTES_MAX / (self.touched.len() + 1)).clamp(FLUSH_AT_MIN, CHUNK_BYTES)
    }

    /// Runs deliveries in another account than that of the reader, and counts them there.
    pub(crate) fn count_in<R>(&mut self, account: &AccountState, deliver: impl FnOnce(&mut Self) -> R) -> R {
        let before = std::mem::take(&mut self.out);
        let result = deliver(self);
        let there = std::mem::replace(&mut self.out, before);
        if there.all.messages > 0 {
            account.counters.count_out(&there);
            self.out_elsewhere.merge(&there);
        }
        result
    }

    /// Counts what a read has received, and what was delivered because of it.
    pub(crate) fn count_read(
        &mut self,
        received: MessageCount,
        connection: &Connection,
        server: &ServerCounters,
        account: Option<&AccountCounters>,
    ) {
        received.add_to(&connection.counters.in_messages, &connection.counters.in_bytes);
        received.add_to(&server.in_messages, &server.in_bytes);
        let mut out = std::mem::take(&mut self.out);
        if let Some(account) = account {
            received.add_to(&account.in_messages, &account.in_bytes);
            account.count_out(&out);
        }
        out.merge(&std::mem::take(&mut self.out_elsewhere));
        out.add_to(&server.out_messages, &server.out_bytes, &server.peers);
    }

    /// Takes over the writing of what was just appended to a connection's queue under this batch's number: at once if the
    /// queue is `full`, and at the end of the batch.
    ///
    /// A queue is listed with its `first` bytes even if it is written at once: what is appended later counts on it.
    #[inline]
    pub(crate) fn record_appended(&mut self, connection: &Arc<Connection>, first: bool, full: bool) {
        if first {
            self.touched.push(Arc::clone(connection));
        }
        if full {
            connection.outbound.flush(&mut self.pool);
        }
    }

    /// Appends protocol bytes to a connection's queue, to be written with the batch.
    pub fn append_protocol(&mut self, connection: &Arc<Connection>, bytes: &[u8]) {
        self.append_protocol_parts(connection, &[bytes]);
    }

    /// The same for one operation in several parts.
    #[inline]
    pub fn append_protocol_parts(&mut self, connection: &Arc<Connection>, parts: &[&[u8]]) {
        let appended = connection.outbound.append_protocol_parts(parts, self.number, &mut self.pool);
        if let Appended::Queued { first, full } = appended {
            self.record_appended(connection, first, full);
        }
    }

    /// Appends the two parts of what a [`crate::Translator`] has written: so many messages, with so many bytes of headers
    /// and payloads.
    pub fn append_translated(&mut self, connection: &Arc<Connection>, parts: [&[u8]; 2], messages: u64, bytes: u64) {
        let count = MessageCount { messages, bytes };
        let flush_at = self.flush_at();
        if let Appended::Queued { first, full } =
            connection.outbound.append_translated(parts, count, self.number, flush_at, &mut self.pool)
        {
            self.out.add(messages, bytes);
            self.record_delivered(connection, first, full);
        }
    }

    /// Lists an owner whose inbox was empty and now holds something.
    #[inline]
    pub fn touch_owner(&mut self, owner: Arc<dyn Owner>) {
        self.owners.push(owner);
    }

    /// Lists an owner that collects the output of the others, so that it runs after them.
    pub fn touch_owner_last(&mut self, owner: Arc<dyn Owner>) {
        self.owners.insert(0, owner);
    }

    /// Whether queues wait to be written, or owners to be run.
    pub fn has_touched(&self) -> bool {
        !self.touched.is_empty() || !self.owners.is_empty()
    }

    /// As [`Batch::record_appended`] for messages, whose receiver counts as active.
    #[inline]
    pub(crate) fn record_delivered(&mut self, connection: &Arc<Connection>, first: bool, full: bool) {
        if first {
            connection.record_activity(self.now.wall);
            self.receivers += 1;
        }
        self.record_appended(connection, first, full);
    }

    /// How long the producer has to wait for its receivers.
    ///
    /// It pauses for a single one only, or a peer that takes little would slow down the others.
    pub fn stall(&self) -> Stall {
        if self.stall == Stall::Pause && self.receivers > 1 { Stall::None } else { self.stall }
    }

    /// Hands over what was touched, to be finished later.
    pub fn move_touched(&mut self, to: &mut Touched) {
        to.connections.append(&mut self.touched);
        to.owners.append(&mut self.owners);
    }

    /// Takes over what was touched earlier.
    pub fn take_touched(&mut self, from: &mut Touched) {
        self.touched.append(&mut from.connections);
        self.owners.append(&mut from.owners);
    }

    /// Runs every listed owner, then writes every touched queue.
    ///
    /// What is listed is taken out one by one, so that the rest is still there if a fault cuts this short.
    pub fn flush(&mut self) {
        while let Some(owner) = self.owners.pop() {
            owner.run(self);
        }
        self.write_touched();
    }

    /// Writes every touched queue.
    pub(crate) fn write_touched(&mut self) {
        self.touched.reverse();
        while let Some(connection) = self.touched.pop() {
            let _: Flushed = connection.outbound.end_batch(&mut self.pool);
        }
    }
}

impl std::fmt::Debug for Batch {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Batch")
            .field("number", &self.number)
            .field("touched", &self.touched.len())
            .finish_non_exhaustive()
    }
}

/// What the reads of one turn have touched and left to its end.
#[derive(Default)]
pub struct Touched {
    connections: Vec<Arc<Connection>>,
    owners: Vec<Arc<dyn Owner>>,
}

impl std::fmt::Debug for Touched {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Touched").field("connections", &self.connections.len()).finish_non_exhaustive()
    }
}
