//! [`StoreSync`]: what the replicas of a stream do to keep their stores equal, beside applying the same log.
//!
//! | Part | Duty |
//! |---|---|
//! | `sender`, `receiver` | catch-up: the leader's present state replaces that of a member whose entries the log no longer has |
//! | `comparison` | after each check, all replicas compare their digests; one that a quorum contradicts joins again |
//! | `repair` | messages whose records are damaged are fetched from the other replicas |
//! | `missed_deletes` | after a repair, the replica removes what the limits would have removed without the damage |
//!
//! A transfer is `Offer`, `Accept`, the snapshot as `Data`, then for each block a `Want` and its `Data`, and `Fetched`.
//! A `Want` has the hash of what the receiver has under that block's number, so only the rest is sent. The Raft message
//! that follows installs it.

mod comparison;
mod message;
mod missed_deletes;
mod receiver;
mod repair;
mod sender;
mod settings;
mod spacing;
mod work;

use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use comparison::Comparison;
use raft_group::{Lane, Member, RaftGroup, RaftSnapshot, Role, ServerId};
use receiver::Receiver;
use repair::Repair;
use sender::{Part, Sender};
use store::Staging;
use store_format::SequenceSet;
use work::Job;

use crate::applied::{Digest, GroupPoint};
use crate::{Applied, LocalFault, ReplicaFiles};

pub use message::{Chunk, DeletedResponse, RepairMessage, RepairResponse, Step};
pub use settings::{SyncSettings, TransferSlots};
pub(crate) use work::{SyncDone, SyncWork};

/// How many blocks of a transfer are under way at once, at most.
const BLOCKS_AHEAD_MAX: usize = 3;
/// A transfer ends when nothing has happened for this long. A receiver with a slow disk gets more time.
const SILENCE_MAX: Duration = Duration::from_secs(30);

/// How far a transfer has come, in bytes of messages. Those that the receiver already had count too.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// What is done.
    pub done_bytes: u64,
    /// The size of the stream.
    pub total_bytes: u64,
}

/// Transfers, digests and damage of a replica, as monitoring shows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SyncStatus {
    /// Its digest at the last check since it was opened.
    pub digest: Option<Digest>,
    /// The last digests of the other members.
    pub peers: Vec<(ServerId, Digest)>,
    /// The transfers to other members.
    pub sending: Vec<(ServerId, Progress)>,
    /// The transfer to this replica.
    pub receiving: Option<Progress>,
    /// How many messages are damaged here and not fetched yet.
    pub damaged_msgs: u64,
    /// The messages that are damaged on every replica.
    pub lost: SequenceSet,
}

/// The transfers, comparisons and repairs of one replica. Inputs wait for [`StoreSync::advance`].
#[derive(Debug, Default)]
pub(crate) struct StoreSync {
    inputs: Vec<SyncInput>,
    sender: Sender,
    receiver: Option<Box<Receiver>>,
    comparison: Comparison,
    repair: Option<Box<Repair>>,
    /// Numbers incoming transfers and rounds of repair.
    count: u64,
    /// Whether the log has said that a block cannot be read.
    is_read_failing: bool,
}

#[derive(Debug)]
pub(crate) enum SyncInput {
    /// The group wants this member to get the leader's state.
    SendSnapshot(Member),
    Control(ServerId, Bytes),
    /// Control messages from or to this server may have been lost.
    Interrupted(ServerId),
    Done(SyncDone),
}

#[derive(Debug)]
pub(crate) enum SyncOutput {
    Control(ServerId, Lane, Bytes),
    Work(SyncWork),
    /// The leader writes a [`Change::Check`](crate::Change::Check).
    CheckDue,
    /// The replica makes a snapshot, also if it has one at the same entry.
    SnapshotDue,
    MaintenanceDue,
    /// The replica's state is wrong, so it joins again.
    Diverged(raft_group::DataLossCause),
    /// Publishers are now slowed down for the replica on this server, or no longer.
    SlowingFor(Option<ServerId>),
    /// No message is missing any more.
    Repaired,
}

/// The parts of a replica that transfers, comparison and repair use. The local peer has no outputs left, and may have
/// new ones afterwards.
pub(crate) struct Context<'a> {
    pub(crate) settings: &'a SyncSettings,
    pub(crate) files: &'a ReplicaFiles,
    /// All servers that may have a replica, also those that are not members yet or any more.
    pub(crate) servers_with_data: &'a [ServerId],
    /// Whether the store is from before the present peer, and has a part of the same history.
    pub(crate) is_related: bool,
    /// The last committed entry with data that the store has, or the log of an earlier peer.
    pub(crate) last_committed: Option<GroupPoint>,
    pub(crate) disk_room: store::DiskRoom,
    pub(crate) group: &'a mut RaftGroup,
    pub(crate) applied: Option<&'a mut Applied>,
    pub(crate) turn: raft_group::RaftContext<'a>,
    pub(crate) outputs: &'a mut Vec<SyncOutput>,
}

impl StoreSync {
    /// Continues from the blocks that an earlier incarnation has fetched, if there are any.
    pub(crate) fn open(files: &ReplicaFiles) -> Self {
        let staging = Some(Staging::new(files.name(), files.location())).filter(Staging::has_files);
        Self { receiver: staging.map(|staging| Box::new(Receiver::new(staging))), ..Self::default() }
    }

    pub(crate) fn push(&mut self, input: SyncInput) {
        self.inputs.push(input);
    }

    /// Whether a request for damaged messages waits.
    pub(crate) fn is_asked(&self) -> bool {
        self.inputs
            .iter()
            .any(|input| matches!(input, SyncInput::Control(_, bytes) if message::is_repair_request(bytes)))
    }

    /// Whether a server has none of the messages that are missing here.
    pub(crate) fn has_drained(&self, server: ServerId) -> bool {
        self.repair.as_ref().is_some_and(|repair| repair.has_drained(server))
    }

    /// Does what the inputs, the store and the time call for.
    pub(crate) fn advance(&mut self, context: &mut Context<'_>) {
        for input in std::mem::take(&mut self.inputs) {
            self.handle(input, context);
        }
        self.sender.review(self.repair.as_deref(), context);
        if self.receiver.as_mut().is_some_and(|receiver| !receiver.review(context)) {
            self.receiver = None;
        }
        self.comparison.review(context);
        self.review_repair(context);
        let failure = context.applied.as_deref().and_then(|applied| applied.store().lost().read_failure.as_ref());
        if !std::mem::replace(&mut self.is_read_failing, failure.is_some())
            && let Some((_, reason)) = failure
        {
            tracing::error!("JetStream stream '{}' cannot read its messages: {reason}", context.label());
        }
    }

    /// Ends everything while the replica is in no group. Blocks that were fetched stay for the next transfer.
    pub(crate) fn pause(&mut self) {
        self.inputs.clear();
        self.sender.clear();
        if let Some(receiver) = &mut self.receiver {
            receiver.pause();
        }
        self.comparison.pause();
        self.repair = None;
    }

    /// Replaces the store by the one that was fetched for `snapshot`, durably. The old [`Applied`] must be dropped.
    ///
    /// # Errors
    /// The disk fails. A start then finds the old store or the new one.
    pub(crate) fn install(&mut self, files: &ReplicaFiles, snapshot: &RaftSnapshot) -> Result<Applied, LocalFault> {
        self.repair = None;
        let installed = self.receiver.take().and_then(|receiver| receiver.install(files, snapshot));
        installed.unwrap_or_else(|| {
            Err(LocalFault::Stopped { reason: "a snapshot is installed before it was fetched".to_owned() })
        })
    }

    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        let receiver = self.receiver.as_ref().and_then(|receiver| receiver.next_deadline());
        let repair = self.repair.as_ref().map(|repair| repair.next_deadline());
        [self.sender.next_deadline(), receiver, self.comparison.next_deadline(), repair].into_iter().flatten().min()
    }

    pub(crate) fn status(&self, applied: Option<&Applied>) -> SyncStatus {
        SyncStatus {
            digest: applied.and_then(Applied::checked),
            peers: self.comparison.others().to_vec(),
            sending: self.sender.progress(),
            receiving: self.receiver.as_ref().and_then(|receiver| receiver.progress()),
            damaged_msgs: applied.and_then(|applied| applied.store().missing()).map_or(0, SequenceSet::len),
            lost: applied.map(|applied| applied.store().lost().seqs.clone()).unwrap_or_default(),
        }
    }

    fn handle(&mut self, input: SyncInput, context: &mut Context<'_>) {
        match input {
            SyncInput::SendSnapshot(to) => self.sender.begin(to, context),
            SyncInput::Control(from, bytes) => match RepairMessage::decode(&bytes) {
                Ok(control) => self.handle_control(from, control, context),
                Err(error) => {
                    tracing::warn!("JetStream stream '{}' ignores a message of server {from}: {error}", context.label())
                }
            },
            SyncInput::Interrupted(server) => {
                self.sender.handle_interruption(server);
                if let Some(receiver) = &mut self.receiver {
                    receiver.handle_interruption(server, context);
                }
            }
            SyncInput::Done(SyncDone::Encoded(id, pieces)) => {
                self.sender.handle_read(id, message::SNAPSHOT_PART, pieces.map(Part::of_snapshot), context)
            }
            SyncInput::Done(SyncDone::Read(id, block, read)) => {
                self.sender.handle_read(id, block, read.map(|(kept, rest)| Part::of_block(block, kept, rest)), context)
            }
            SyncInput::Done(SyncDone::Stored(id, stored)) => {
                if let Some(receiver) = &mut self.receiver {
                    receiver.handle_stored(id, stored, context);
                }
            }
        }
    }

    fn handle_control(&mut self, from: ServerId, control: RepairMessage<'_>, context: &mut Context<'_>) {
        match (control, &mut self.receiver) {
            (RepairMessage::Transfer(id, Step::Offer { peer, bytes }), receiver)
                if peer == context.group.identity().peer =>
            {
                self.count += 1;
                let new = || Box::new(Receiver::new(Staging::new(context.files.name(), context.files.location())));
                receiver.get_or_insert_with(new).handle_offer((from, id), self.count, bytes, context);
            }
            (RepairMessage::Transfer(id, Step::Data(chunk)), Some(receiver)) => {
                receiver.handle_data((from, id), chunk, context)
            }
            (RepairMessage::Transfer(id, Step::Cancel), Some(receiver)) => receiver.handle_cancel((from, id), context),
            (RepairMessage::Transfer(id, Step::Offer { .. } | Step::Data(_)), _) => {
                context.send_step(from, id, Step::Refuse)
            }
            (RepairMessage::Transfer(_, Step::Cancel), None) => {}
            (RepairMessage::Transfer(id, step), _) => self.sender.handle_step(from, id, step, context),
            (RepairMessage::Digest(group, digest), _) => self.comparison.handle_digest(from, group, digest, context),
            (RepairMessage::RepairRequest { group, round, seqs }, _) => {
                let repair_response = repair::repair_response(group, &seqs, context);
                context.send(from, Lane::Bulk, &RepairMessage::RepairResponse(round, repair_response));
            }
            (RepairMessage::DeletedRequest { group, round, from: seq }, _) => {
                let deleted = missed_deletes::list_deleted(group, seq, context);
                context.send(from, Lane::Bulk, &RepairMessage::DeletedResponse(round, deleted));
            }
            (RepairMessage::DeletedResponse(round, deleted), _) => {
                if let Some(missed_deletes) = self.repair.as_mut().and_then(|repair| repair.missed_deletes.as_mut()) {
                    missed_deletes.handle_deleted(from, round, deleted);
                }
            }
            (RepairMessage::RepairResponse(round, repair_response), _) => {
                let receivers = self.receivers();
                if let Some(repair) = &mut self.repair {
                    repair.handle_response(from, round, repair_response, &receivers, context);
                }
            }
        }
    }

    /// Returns the servers to which a transfer is under way or waits.
    fn receivers(&self) -> Vec<ServerId> {
        self.sender.progress().into_iter().map(|(server, _)| server).collect()
    }

    fn review_repair(&mut self, context: &mut Context<'_>) {
        let is_damaged = |context: &Context<'_>| {
            context.applied.as_ref().is_some_and(|it| it.store().has_damaged_blocks() || !it.is_exact())
        };
        if is_damaged(context) {
            // A transfer replaces the damage anyway, and relies on the blocks as they are.
            if !context.is_member() || self.receiver.as_ref().is_some_and(|receiver| receiver.progress().is_some()) {
                self.repair = None;
                return;
            }
            if self.repair.is_none() {
                tracing::warn!(
                    "JetStream stream '{}' has damaged blocks, and repairs them from its other replicas",
                    context.label()
                );
            }
            let receivers = self.receivers();
            self.repair.get_or_insert_default().review(&mut self.count, &receivers, context);
        }
        if let Some(repair) = self.repair.take_if(|_| !is_damaged(context)) {
            tracing::info!("JetStream stream '{}' has no damaged blocks any more", context.label());
            context.outputs.push(SyncOutput::SnapshotDue);
            context.outputs.extend(repair.has_lacked_messages().then_some(SyncOutput::Repaired));
        }
    }
}

impl Context<'_> {
    fn send(&mut self, to: ServerId, lane: Lane, control: &RepairMessage<'_>) {
        self.outputs.push(SyncOutput::Control(to, lane, control.encode().into()));
    }

    fn send_step(&mut self, to: ServerId, transfer: u64, step: Step<'_>) {
        self.send(to, Lane::Bulk, &RepairMessage::Transfer(transfer, step));
    }

    fn work(&mut self, transfer: u64, job: Job) {
        self.outputs.push(SyncOutput::Work(SyncWork(transfer, job)));
    }

    /// Returns when a transfer to `receiver` ends if nothing happens from now on.
    fn silence_end(&self, receiver: ServerId) -> Moment {
        self.turn.now + SILENCE_MAX + self.turn.servers.allowance_if_needed(receiver, self.turn.now)
    }

    fn is_live(&self, server: ServerId) -> bool {
        self.turn.servers.is_live(server)
    }

    /// Whether the store follows from the log of the present peer.
    fn is_member(&self) -> bool {
        self.group.membership().member(self.group.identity().peer).is_some()
    }

    /// Returns the entry after which the store is as it is now.
    fn applied_index(&self) -> u64 {
        let Some(applied) = self.applied.as_deref() else { return 0 };
        // The log's own entries count too, except within a round.
        let own = if applied.last() == applied.settled() { self.group.applied_index() } else { 0 };
        applied.settled().index.max(own)
    }

    /// Returns the servers of the other voters.
    fn other_voters(&self) -> Vec<ServerId> {
        let is_voter = |server: &ServerId| {
            self.group.membership().members.iter().any(|it| it.server == *server && it.role != Role::Learner)
        };
        self.other_servers().into_iter().filter(is_voter).collect()
    }

    /// Returns the servers of the other members, each once.
    fn other_servers(&self) -> Vec<ServerId> {
        self.other_servers_and(&[])
    }

    /// The same with some more servers.
    fn other_servers_and(&self, more: &[ServerId]) -> Vec<ServerId> {
        let members = self.group.membership().members.iter().map(|member| member.server);
        let mut servers: Vec<ServerId> = members.chain(more.iter().copied()).collect();
        servers.retain(|server| *server != self.turn.servers.server());
        servers.sort_unstable();
        servers.dedup();
        servers
    }

    fn label(&self) -> String {
        format!("{} > {}", self.files.account, self.files.name())
    }
}
