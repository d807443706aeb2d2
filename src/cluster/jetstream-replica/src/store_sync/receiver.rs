//! [`Receiver`]: the transfer from the leader to this replica, and the installation of what has arrived.
//!
//! # States
//!
//! - No transfer: an `Offer` for the current peer starts one, unless the server has too many or has just had a fault.
//! - Awaiting the snapshot: it arrives as `Data`, and lists the blocks.
//! - Fetching blocks: up to three are requested at a time, and written to a staging area.
//! - Fetched: all blocks are durable, and the leader is notified. Its Raft message `Install` then replaces the store.
//!
//! Silence, a lost connection, a fault or a new peer ID ends the transfer. So does a log that has caught up with the
//! snapshot, after which no `Install` comes. The staged blocks stay for ten minutes, so
//! that the next transfer need not fetch them again. The old store is untouched until the installation: it may be
//! needed for quorum recovery if the leader dies meanwhile.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use raft_group::{DataLossCause, PeerId, RaftSnapshot, ServerId};
use store::{Base, DiskFill, Hold, Staging};
use store_format::checksum::Hasher;
use store_format::compression::BLOCK_LEN_MAX;
use store_format::snapshot::SnapshotReader;

use super::message::{Chunk, SNAPSHOT_PART, Step};
use super::settings::Slot;
use super::work::{Fetching, Job, Progressed, Stored};
use super::{Context, Progress, SyncOutput};
use crate::applied::{GroupPoint, configured, find_ids};
use crate::{Applied, LocalFault, ReplicaFiles};

/// How long the blocks of an interrupted transfer wait for the next one.
const RESUME_WAIT: Duration = Duration::from_secs(600);
/// After a local fault, such as a full disk, offers are refused for this long.
const FAULT_PAUSE: Duration = Duration::from_secs(2);
/// The same if the disk lacks its reserve, because the next attempt may take the spare file again.
const FULL_PAUSE: Duration = Duration::from_secs(30);
/// The number of the work that removes staged blocks. Transfers count from 1.
const DISCARDING: u64 = 0;
/// The most memory that the first chunk of a part takes for those that follow.
const RESERVED_MAX: u64 = 16 << 20;
/// The longest snapshot.
const SNAPSHOT_LEN_MAX: u64 = 16 << 30;

/// The incoming transfer of one replica, and what earlier ones have left.
#[derive(Debug)]
pub(super) struct Receiver {
    staging: Staging,
    incoming: Option<Incoming>,
    /// What happens to the staged blocks while there is no transfer.
    leftovers: Leftovers,
    refuses_until: Moment,
}

/// The state of the blocks that a transfer has staged.
///
/// | From | Event | To |
/// |---|---|---|
/// | `New` | a review finds no transfer | `KeptUntil` |
/// | `KeptUntil` | the time has come | `Discarding` |
/// | `Discarding` | the job that removes the blocks ends | `Discarded` |
/// | any | an offer is accepted, or the replica is in no group | `New` |
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Leftovers {
    New,
    KeptUntil(Moment),
    Discarding,
    Discarded,
}

#[derive(Debug)]
struct Incoming {
    /// The sender, and its number for the transfer.
    origin: (ServerId, u64),
    /// The number of its work on this server.
    id: u64,
    peer: PeerId,
    /// `None` once everything is fetched: the leader may have ended before it has had that installed.
    slot: Option<Slot>,
    /// The blocks of this replica that the new store takes over must stay as they are.
    hold: Option<Arc<Hold>>,
    deadline: Moment,
    /// From the first chunk of the snapshot to its last one.
    arriving: Option<Box<SnapshotReader>>,
    /// `None` until the snapshot has arrived and was read.
    fetching: Option<Arc<Fetching>>,
    /// The blocks that were requested, with what this server had of them and what has arrived.
    awaited: BTreeMap<u64, (Base, Vec<u8>)>,
    /// How many of the snapshot's blocks were begun, and how many are stored.
    blocks: (usize, usize),
    received_bytes: u64,
    progress: Progress,
    is_fetched: bool,
}

impl Receiver {
    pub(super) fn new(staging: Staging) -> Self {
        Self { staging, incoming: None, leftovers: Leftovers::New, refuses_until: Moment::default() }
    }

    /// Accepts a transfer in place of any other, unless the server has too many. `id` is new for this replica.
    pub(super) fn handle_offer(&mut self, origin: (ServerId, u64), id: u64, bytes: u64, context: &mut Context<'_>) {
        self.end(context);
        let mut slot = Slot::new(&context.settings.slots.incoming, bytes, context.settings);
        let lacks_room = exceeds_room(bytes, context.disk_room.left_bytes / 4, context);
        if context.turn.now < self.refuses_until || lacks_room || !slot.try_run(context.settings) {
            return context.send_step(origin.0, origin.1, Step::Refuse);
        }
        context.send_step(origin.0, origin.1, Step::Accept);
        self.leftovers = Leftovers::New;
        self.incoming = Some(Incoming {
            origin,
            id,
            peer: context.group.identity().peer,
            slot: Some(slot),
            hold: context.applied.as_mut().map(|applied| applied.store_mut().hold_files()),
            deadline: context.silence_end(context.turn.servers.server()),
            arriving: None,
            fetching: None,
            awaited: BTreeMap::new(),
            blocks: (0, 0),
            received_bytes: 0,
            progress: Progress { done_bytes: 0, total_bytes: bytes },
            is_fetched: false,
        });
    }

    pub(super) fn handle_cancel(&mut self, origin: (ServerId, u64), context: &mut Context<'_>) {
        if self.incoming.as_ref().is_some_and(|incoming| incoming.origin == origin) {
            self.end(context);
        }
    }

    /// Ends a transfer from a server, because control messages may have been lost.
    pub(super) fn handle_interruption(&mut self, server: ServerId, context: &mut Context<'_>) {
        if self.incoming.as_ref().is_some_and(|incoming| incoming.origin.0 == server && !incoming.is_fetched) {
            self.end(context);
        }
    }

    pub(super) fn handle_data(&mut self, origin: (ServerId, u64), chunk: Chunk<'_>, context: &mut Context<'_>) {
        let Some(incoming) = self.incoming.as_mut().filter(|incoming| incoming.origin == origin) else {
            return context.send_step(origin.0, origin.1, Step::Refuse);
        };
        let is_snapshot = chunk.part == SNAPSHOT_PART;
        let is_taken =
            if is_snapshot { incoming.take_snapshot_chunk(&chunk, context) } else { incoming.take_block_chunk(&chunk) };
        if !is_taken {
            return self.end(context);
        }
        incoming.deadline = context.silence_end(context.turn.servers.server());
        incoming.received_bytes += chunk.bytes.len() as u64;
        context.send_step(origin.0, origin.1, Step::Credit(incoming.received_bytes));
        if chunk.offset + (chunk.bytes.len() as u64) < chunk.len {
            return;
        }
        if let Some(snapshot) = incoming.arriving.take() {
            let files = Box::new(context.files.clone());
            context.work(incoming.id, Job::Begin { files, access: self.staging.grant(), snapshot });
        } else if let Some((fetching, (base, rest))) =
            incoming.fetching.clone().zip(incoming.awaited.remove(&chunk.part))
        {
            context.work(incoming.id, Job::PutBlock { fetching, block: chunk.part, base, kept: chunk.kept, rest });
        }
    }

    pub(super) fn handle_stored(&mut self, id: u64, stored: Result<Stored, LocalFault>, context: &mut Context<'_>) {
        if id == DISCARDING && self.leftovers == Leftovers::Discarding {
            self.leftovers = Leftovers::Discarded;
        }
        let Some(incoming) = self.incoming.as_mut().filter(|incoming| incoming.id == id) else { return };
        let (from, transfer) = incoming.origin;
        incoming.deadline = context.silence_end(context.turn.servers.server());
        match (stored.map(|stored| stored.0), &incoming.fetching) {
            (Ok(Progressed::Begun(fetching)), _) => {
                let end = GroupPoint { group: fetching.snapshot.group, point: fetching.snapshot.point };
                if context.last_committed.is_some_and(|own| fetching.lineage.excludes(own, end)) {
                    self.end(context);
                    context.outputs.push(SyncOutput::Diverged(DataLossCause::OtherHistory));
                } else {
                    incoming.fetching = Some(fetching);
                }
            }
            (Ok(Progressed::Base(block, base, hash)), _) => {
                context.send_step(from, transfer, Step::Want { block, len: base.bytes.len() as u64, hash });
                incoming.awaited.insert(block, (base, Vec::new()));
            }
            (Ok(Progressed::Put(block)), Some(fetching)) => {
                incoming.progress.add(fetching.fetch.snapshot(), block);
                incoming.blocks.1 += 1;
                if incoming.blocks.1 == fetching.fetch.snapshot().index.blocks.len() {
                    context.work(id, Job::Finish(Arc::clone(fetching)));
                }
            }
            (Ok(Progressed::Finished), Some(fetching)) => {
                incoming.is_fetched = true;
                incoming.slot = None;
                context.group.handle_snapshot_fetched(fetching.snapshot.clone());
                context.send_step(from, transfer, Step::Fetched);
            }
            (Ok(Progressed::Put(_) | Progressed::Finished), None) => {}
            (Err(fault), _) => {
                tracing::warn!("JetStream stream '{}' cannot be fetched from its leader: {fault}", context.label());
                self.refuses_until = context.turn.now + FAULT_PAUSE;
                if context.disk_room.fill >= DiskFill::Reserve {
                    self.refuses_until = context.turn.now + FULL_PAUSE;
                    self.leftovers = Leftovers::KeptUntil(context.turn.now);
                }
                self.end(context);
            }
        }
    }

    /// Requests more blocks, or ends the transfer. Returns whether there is a transfer or something that the next one can use.
    pub(super) fn review(&mut self, context: &mut Context<'_>) -> bool {
        let now = context.turn.now;
        if self.incoming.as_ref().is_some_and(|incoming| incoming.is_over(context)) {
            self.end(context);
        }
        let unfinished = self.incoming.as_ref().filter(|incoming| !incoming.is_fetched);
        if unfinished.is_some_and(|it| exceeds_room(it.progress.total_bytes, context.disk_room.left_bytes, context)) {
            self.end(context);
        }
        let Some(incoming) = &mut self.incoming else {
            match self.leftovers {
                Leftovers::New => self.leftovers = Leftovers::KeptUntil(now + RESUME_WAIT),
                Leftovers::KeptUntil(end) if end <= now => {
                    self.leftovers = Leftovers::Discarding;
                    context.work(DISCARDING, Job::Discard(self.staging.grant()));
                }
                Leftovers::KeptUntil(_) | Leftovers::Discarding | Leftovers::Discarded => {}
            }
            return self.leftovers != Leftovers::Discarded;
        };
        if incoming.hold.is_none() {
            incoming.hold = context.applied.as_mut().map(|applied| applied.store_mut().hold_files());
        }
        while let Some(fetching) = incoming.fetching.clone()
            && incoming.blocks.0 - incoming.blocks.1 < context.settings.blocks_ahead()
            && let Some(block) =
                fetching.fetch.snapshot().index.blocks.get(incoming.blocks.0).map(|listed| listed.number)
        {
            incoming.blocks.0 += 1;
            let copy = context.applied.as_ref().and_then(|applied| applied.store().copy_block(block));
            context.work(incoming.id, Job::FindBase { fetching, block, copy });
        }
        true
    }

    /// Ends the transfer and all timers of a replica that is in no group.
    pub(super) fn pause(&mut self) {
        self.incoming = None;
        self.leftovers = Leftovers::New;
    }

    /// Replaces the store by the one that was fetched for `snapshot`; `None` if there is none.
    pub(super) fn install(
        mut self,
        files: &ReplicaFiles,
        snapshot: &RaftSnapshot,
    ) -> Option<Result<Applied, LocalFault>> {
        let incoming = self.incoming.take().filter(|incoming| incoming.is_fetched)?;
        let Fetching { fetch, config, .. } = &*incoming.fetching.filter(|fetching| fetching.snapshot == *snapshot)?;
        let store = self.staging.install(fetch, configured(&files.local, config)).map_err(LocalFault::from);
        Some(store.and_then(|store| Applied::at_fetched(files.name(), fetch.snapshot(), store)))
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        let kept_until = if let Leftovers::KeptUntil(end) = self.leftovers { Some(end) } else { None };
        self.incoming.as_ref().map(|incoming| incoming.deadline).or(kept_until)
    }

    pub(super) fn progress(&self) -> Option<Progress> {
        self.incoming.as_ref().map(|incoming| incoming.progress)
    }

    fn end(&mut self, context: &mut Context<'_>) {
        let Some(Incoming { origin: (from, transfer), .. }) = self.incoming.take() else { return };
        context.group.forget_fetched_snapshot();
        context.send_step(from, transfer, Step::Refuse);
        context.outputs.push(SyncOutput::MaintenanceDue);
    }
}

/// Whether the disk lacks its reserve, and a store of `bytes` exceeds the present one by more than `growth_max`.
///
/// A smaller store is always fetched. A replica that has fallen behind on a full disk has no other way to learn of a purge.
fn exceeds_room(bytes: u64, growth_max: u64, context: &Context<'_>) -> bool {
    let held_bytes = context.applied.as_ref().map_or(0, |applied| applied.store().held_bytes());
    context.disk_room.fill >= DiskFill::Reserve && bytes.saturating_sub(held_bytes) > growth_max
}

impl Incoming {
    /// Returns false if the chunk is not the next one of the snapshot, which precedes all blocks.
    fn take_snapshot_chunk(&mut self, chunk: &Chunk<'_>, context: &Context<'_>) -> bool {
        if chunk.bytes.is_empty() || !continues(chunk, self.received_bytes, SNAPSHOT_LEN_MAX) {
            return false;
        }
        if chunk.offset == 0 {
            let hasher = Hasher::named(context.files.name());
            self.arriving = Some(Box::new(SnapshotReader::new(chunk.len, hasher, None, find_ids)));
        }
        let Some(reader) = &mut self.arriving else { return false };
        reader.push(chunk.bytes);
        true
    }

    /// Returns false if the chunk is not the next one of a block that was requested.
    fn take_block_chunk(&mut self, chunk: &Chunk<'_>) -> bool {
        let Some((base, rest)) = self.awaited.get_mut(&chunk.part) else { return false };
        if !continues(chunk, rest.len() as u64, BLOCK_LEN_MAX as u64) || chunk.kept > base.bytes.len() as u64 {
            return false;
        }
        // Growing step by step would copy the block again and again, on a thread that clients need.
        if rest.is_empty() {
            rest.reserve_exact(chunk.len.min(RESERVED_MAX) as usize);
        }
        rest.extend_from_slice(chunk.bytes);
        true
    }

    /// Whether the transfer can no longer end with an installation.
    fn is_over(&self, context: &Context<'_>) -> bool {
        if let Some(Fetching { snapshot, .. }) = self.fetching.as_deref()
            && snapshot.group == context.group.identity().group
            && snapshot.point.index <= context.group.applied_index()
        {
            return true;
        }
        let is_abandoned = context.turn.now >= self.deadline || !context.is_live(self.origin.0);
        is_abandoned || self.peer != context.group.identity().peer
    }
}

/// Whether a chunk follows the first `arrived_len` bytes of its part, and that part has at most `len_max`.
fn continues(chunk: &Chunk<'_>, arrived_len: u64, len_max: u64) -> bool {
    chunk.offset == arrived_len && (chunk.offset + chunk.bytes.len() as u64..=len_max).contains(&chunk.len)
}
