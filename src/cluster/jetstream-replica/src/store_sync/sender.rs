//! [`Sender`]: the transfers from a leader to members whose entries its log no longer has.
//!
//! # States
//!
//! - `Queued`: waits for one of the server's transfer slots, then sends `Offer`.
//! - `Offered`: waits for `Accept`.
//! - `Accepted`: waits until the store is between two rounds and needs no repair, then holds a snapshot of it.
//! - `Sending`: sends the snapshot and the requested blocks, within the receiver's credit, until `Fetched` arrives.
//! - `Ended`: the result goes to the Raft group, which has the snapshot installed or requests another transfer.
//!
//! Any state leads to `Ended` without a snapshot if the leadership ends, the member is removed or goes offline, or its
//! connection is interrupted. So do a timeout, a log that has outrun the transfer, and a member that the log can serve
//! after all.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use raft_group::{Member, RaftSnapshot, ServerId, Term};
use store::HeldSnapshot;
use store_format::snapshot::SnapshotPieces;

use super::message::{Chunk, SNAPSHOT_PART, Step};
use super::repair::Repair;
use super::settings::Slot;
use super::spacing::Spacing;
use super::work::Job;
use super::{BLOCKS_AHEAD_MAX, Context, Progress, SyncOutput};
use crate::{Group, LocalFault};

/// The interval in which a transfer that waits looks for a free place.
const QUEUE_POLL: Duration = Duration::from_millis(100);
/// How long an offer waits for its response.
const OFFER_WAIT: Duration = Duration::from_secs(2);

/// One step of the replica sends no further chunk after this many bytes, because the stream's clients wait meanwhile.
const STEP_BYTES_MAX: u64 = 256 << 10;

/// The outgoing transfers of one replica.
#[derive(Debug, Default)]
pub(super) struct Sender {
    transfers: Vec<Outgoing>,
    count: u64,
    /// Whether publishers were slowed down at the last review.
    is_slowing: bool,
}

#[derive(Debug)]
struct Outgoing {
    id: u64,
    to: Member,
    term: Term,
    slot: Slot,
    deadline: Moment,
    phase: Phase,
    progress: Progress,
}

#[derive(Debug)]
enum Phase {
    Queued,
    Offered,
    /// It waits for the end of a round.
    Accepted,
    Sending(Box<Sending>),
    /// With the snapshot that the member has fetched, or without one after a failure.
    Ended(Option<RaftSnapshot>),
}

#[derive(Debug)]
struct Sending {
    snapshot: RaftSnapshot,
    held: Arc<HeldSnapshot>,
    spacing: Spacing,
    /// How many parts are being read.
    reading: usize,
    parts: VecDeque<Part>,
    sent_bytes: u64,
    credited_bytes: u64,
}

/// The snapshot or a block, as far as the receiver lacks it.
#[derive(Debug)]
pub(super) struct Part {
    number: u64,
    kept: u64,
    len: u64,
    /// How many bytes are sent.
    offset: u64,
    /// The next bytes; of a block, all that are left.
    ready: Bytes,
    /// Those of a snapshot that follow.
    pieces: Option<Box<SnapshotPieces>>,
}

impl Part {
    pub(super) fn of_snapshot(pieces: Box<SnapshotPieces>) -> Self {
        let len = pieces.file_len();
        Self { number: SNAPSHOT_PART, kept: 0, len, offset: 0, ready: Bytes::new(), pieces: Some(pieces) }
    }

    pub(super) fn of_block(number: u64, kept: u64, rest: Bytes) -> Self {
        Self { number, kept, len: rest.len() as u64, offset: 0, ready: rest, pieces: None }
    }

    /// Returns up to `len_max` of the bytes that are not sent yet.
    fn take(&mut self, len_max: usize) -> Bytes {
        if self.ready.is_empty()
            && let Some(piece) = self.pieces.as_mut().and_then(Iterator::next)
        {
            self.ready = piece.into();
        }
        let bytes = self.ready.split_to(len_max.min(self.ready.len()));
        self.offset += bytes.len() as u64;
        bytes
    }
}

impl Sender {
    pub(super) fn clear(&mut self) {
        self.transfers.clear();
    }

    /// Queues a transfer, in place of an earlier one to the same peer.
    pub(super) fn begin(&mut self, to: Member, context: &mut Context<'_>) {
        let total_bytes = context.applied.as_ref().map_or(0, |applied| applied.store().held_bytes());
        self.transfers.retain(|transfer| transfer.to.peer != to.peer);
        self.count += 1;
        self.transfers.push(Outgoing {
            id: self.count,
            to,
            term: context.group.term(),
            slot: Slot::new(&context.settings.slots.outgoing, total_bytes, context.settings),
            deadline: context.turn.now,
            phase: Phase::Queued,
            progress: Progress { done_bytes: 0, total_bytes },
        });
    }

    /// Ends the transfers to a server, because control messages may have been lost.
    pub(super) fn handle_interruption(&mut self, server: ServerId) {
        let interrupted = self.transfers.iter_mut().filter(|transfer| transfer.to.server == server);
        for transfer in interrupted {
            transfer.phase = Phase::Ended(None);
        }
    }

    pub(super) fn handle_step(&mut self, from: ServerId, id: u64, step: Step<'_>, context: &mut Context<'_>) {
        let Some(transfer) = self.transfers.iter_mut().find(|it| it.id == id && it.to.server == from) else {
            return context.send_step(from, id, Step::Cancel);
        };
        transfer.deadline = context.silence_end(transfer.to.server);
        match (step, &mut transfer.phase) {
            (Step::Accept, Phase::Offered) => transfer.phase = Phase::Accepted,
            (Step::Credit(bytes), Phase::Sending(sending)) => {
                let news = bytes.saturating_sub(std::mem::replace(&mut sending.credited_bytes, bytes));
                context.group.handle_snapshot_progress(transfer.to.peer, news);
            }
            (Step::Want { block, len, hash }, Phase::Sending(sending))
                if sending.reading + sending.parts.len() < BLOCKS_AHEAD_MAX =>
            {
                sending.reading += 1;
                let copy = context.applied.as_ref().and_then(|applied| applied.store().copy_block(block));
                context.work(id, Job::ReadBlock { held: Arc::clone(&sending.held), block, copy, had: (len, hash) });
            }
            (Step::Fetched, Phase::Sending(sending)) => transfer.phase = Phase::Ended(Some(sending.snapshot.clone())),
            _ => transfer.phase = Phase::Ended(None),
        }
    }

    pub(super) fn handle_read(
        &mut self,
        id: u64,
        number: u64,
        read: Result<Part, LocalFault>,
        context: &mut Context<'_>,
    ) {
        let Some(transfer) = self.transfers.iter_mut().find(|transfer| transfer.id == id) else { return };
        let Phase::Sending(sending) = &mut transfer.phase else { return };
        match read {
            Ok(part) => {
                sending.reading -= 1;
                context.group.handle_snapshot_progress(transfer.to.peer, part.kept);
                sending.parts.push_back(part);
                transfer.progress.add(sending.held.snapshot(), number);
                transfer.deadline = context.silence_end(transfer.to.server);
            }
            Err(fault) => {
                tracing::warn!("JetStream stream '{}' cannot be sent to another server: {fault}", context.label());
                // The store finds the damage too, so it is repaired before the next attempt. A failure was just logged.
                let _ = context.applied.as_mut().map(|applied| applied.store_mut().scrub_number(number));
                transfer.phase = Phase::Ended(None);
            }
        }
    }

    /// Takes the next step of each transfer, and removes those that have ended.
    pub(super) fn review(&mut self, repair: Option<&Repair>, context: &mut Context<'_>) {
        self.transfers.retain_mut(|transfer| {
            let is_leading = context.group.leadership().is_some_and(|leadership| leadership.term == transfer.term);
            let is_wanted = is_leading && context.group.lacks_snapshot(transfer.to.peer);
            if is_wanted && context.is_live(transfer.to.server) {
                transfer.advance(repair, context);
            } else {
                transfer.phase = Phase::Ended(None);
            }
            let Phase::Ended(snapshot) = &mut transfer.phase else { return true };
            if snapshot.is_none() {
                context.send_step(transfer.to.server, transfer.id, Step::Cancel);
            }
            if is_leading {
                context.group.handle_snapshot_sent(context.turn, transfer.to.peer, snapshot.take());
            }
            context.outputs.push(SyncOutput::MaintenanceDue);
            false
        });
        let slow = context.group.slows_publishers_for(context.turn.now);
        let was_slowing = std::mem::replace(&mut self.is_slowing, slow.is_some());
        if was_slowing != self.is_slowing {
            context.outputs.push(SyncOutput::SlowingFor(slow));
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        let deadline = |transfer: &Outgoing| match &transfer.phase {
            Phase::Sending(sending) => {
                sending.spacing.next_deadline().map_or(transfer.deadline, |at| at.min(transfer.deadline))
            }
            Phase::Queued | Phase::Offered | Phase::Accepted | Phase::Ended(_) => transfer.deadline,
        };
        self.transfers.iter().map(deadline).min()
    }

    pub(super) fn progress(&self) -> Vec<(ServerId, Progress)> {
        self.transfers.iter().map(|transfer| (transfer.to.server, transfer.progress)).collect()
    }
}

impl Outgoing {
    fn advance(&mut self, repair: Option<&Repair>, context: &mut Context<'_>) {
        let now = context.turn.now;
        match &mut self.phase {
            Phase::Ended(_) => {}
            Phase::Queued if now < self.deadline => {}
            Phase::Queued if self.slot.try_run(context.settings) => {
                let offer = Step::Offer { peer: self.to.peer, bytes: self.progress.total_bytes };
                context.send_step(self.to.server, self.id, offer);
                self.phase = Phase::Offered;
                self.deadline = now + OFFER_WAIT;
            }
            Phase::Queued => self.deadline = now + QUEUE_POLL,
            Phase::Offered | Phase::Accepted | Phase::Sending(_) if now >= self.deadline => {
                self.phase = Phase::Ended(None)
            }
            Phase::Offered => {}
            Phase::Accepted => self.hold(repair, context),
            // The leader no longer keeps the log after this snapshot, so the member could not continue from it. Ending
            // the transfer releases its blocks.
            Phase::Sending(_) if context.group.has_outrun(self.to.peer) => self.phase = Phase::Ended(None),
            Phase::Sending(sending) => sending.send(self.to.server, self.id, context),
        }
    }

    /// Takes the present state as the one to be sent, unless a round is incomplete or the store is being repaired.
    fn hold(&mut self, repair: Option<&Repair>, context: &mut Context<'_>) {
        debug_assert!(matches!(self.phase, Phase::Accepted), "a transfer sends one snapshot");
        let Some(applied) = context.applied.as_deref_mut().filter(|it| !it.store().has_damaged_blocks()) else {
            return;
        };
        // The transfer replaces the member's store, which may have the last copy of a message that is missing here.
        // Wait until the repair has asked that member.
        if applied.store().missing().is_some() && !repair.is_some_and(|repair| repair.has_drained(self.to.server)) {
            return;
        }
        let Some(snapshot) = context.group.snapshot().filter(|snapshot| applied.settles_at(snapshot)) else { return };
        let spacing = Spacing::new(applied.applied_bytes());
        match applied.hold_snapshot(&Group::of(&snapshot)) {
            Ok((held, ids)) => {
                let held = Arc::new(held);
                let parts = VecDeque::new();
                self.progress.total_bytes = held.snapshot().index.bytes;
                context.work(self.id, Job::EncodeSnapshot(Arc::clone(&held), ids));
                self.phase = Phase::Sending(Box::new(Sending {
                    snapshot,
                    held,
                    spacing,
                    reading: 1,
                    parts,
                    sent_bytes: 0,
                    credited_bytes: 0,
                }));
            }
            Err(fault) => {
                tracing::warn!("JetStream stream '{}' cannot be sent to another server: {fault}", context.label());
                self.phase = Phase::Ended(None);
            }
        }
    }
}

impl Sending {
    /// Sends chunks for as long as the credit lasts. Any chunk causes another step, which sends the rest.
    fn send(&mut self, to: ServerId, id: u64, context: &mut Context<'_>) {
        debug_assert!(self.reading + self.parts.len() <= BLOCKS_AHEAD_MAX, "the blocks in memory are limited");
        let now = context.turn.now;
        let step_end = self.sent_bytes + STEP_BYTES_MAX;
        let applied_bytes = context.applied.as_ref().map_or(0, |applied| applied.applied_bytes());
        self.spacing.review(applied_bytes, self.sent_bytes, now);
        while let Some(part) = self.parts.front_mut().filter(|_| self.sent_bytes < step_end) {
            if self.spacing.hold_back(now) {
                return;
            }
            let credit =
                context.settings.credit_bytes().saturating_sub(self.sent_bytes.saturating_sub(self.credited_bytes));
            let len_max = context.settings.chunk_len.max(1).min(usize::try_from(credit).unwrap_or(usize::MAX));
            if len_max == 0 {
                return;
            }
            let Part { len, offset, .. } = *part;
            let bytes = &part.take(len_max)[..];
            context.send_step(to, id, Step::Data(Chunk { part: part.number, kept: part.kept, len, offset, bytes }));
            debug_assert!(bytes.len() as u64 <= credit, "a chunk stays within the receiver's credit");
            self.sent_bytes += bytes.len() as u64;
            self.spacing.record_chunk(now + context.settings.busy_pause(bytes.len()));
            self.parts.pop_front_if(|part| part.offset == part.len);
        }
    }
}

impl Progress {
    /// Counts the messages of a block as done.
    pub(super) fn add(&mut self, snapshot: &store_format::snapshot::StoreSnapshot, block: u64) {
        let blocks = &snapshot.index.blocks;
        let place = blocks.binary_search_by_key(&block, |listed| listed.number).ok().filter(|_| block != SNAPSHOT_PART);
        self.done_bytes = self.done_bytes.saturating_add(place.map_or(0, |place| blocks[place].bytes));
    }
}
