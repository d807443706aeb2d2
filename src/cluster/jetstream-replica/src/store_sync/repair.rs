//! [`Repair`]: fetching messages whose records are damaged from the other replicas.
//!
//! A round asks the other replicas in turn, also those that have not joined the group yet. A message is lost only if
//! all of them are members and respond that it is damaged there too, and if the snapshots of all replicas have recorded
//! that.
//!
//! A message that comes back counts for the limits at once, and [`MissedDeletes`] cannot undo what they remove then. So
//! a replica takes no message that a purge may have removed: it waits until the supplier has applied that purge, unless
//! it never will.
//!
//! # States
//!
//! - Awaiting a snapshot: the store rewrites some damaged blocks only after the next snapshot.
//! - Asking: a round is under way. A message that arrives is written back. One that a member has deleted is no longer
//!   missing.
//! - Paused: the last round made no progress, and the next one starts after a second.
//! - Replaying deletions: no message is missing, and [`MissedDeletes`] asks the voters. New damage leads back to
//!   asking.
//!
//! The repair ends when the store is exact again, or when a transfer is about to replace it.

use std::time::Duration;

use clock::Moment;
use raft_group::{GroupId, Lane, ServerId};
use store::StoredMessage;
use store_format::SequenceSet;

use super::message::{RepairMessage, RepairResponse};
use super::missed_deletes::MissedDeletes;
use super::{Context, SyncOutput};
use crate::Applied;

/// One round asks for at most this many messages.
const ASKED_MAX: usize = 65_536;
/// A response ends after about this many chunks.
const RESPONSE_CHUNKS: usize = 16;
pub(super) const RESPONSE_WAIT: Duration = Duration::from_secs(3);
/// The pause after a round that has changed nothing, and between two requests for a snapshot.
const PAUSE: Duration = Duration::from_secs(1);

/// The repair of one replica, while its store has damage.
#[derive(Debug, Default)]
pub(super) struct Repair {
    round: Option<Round>,
    /// Nothing is tried before this, unless it has waited for a snapshot that is there now.
    paused_until: Moment,
    awaits_snapshot: bool,
    has_lacked_messages: bool,
    /// The servers whose last response had none of the missing messages, and the messages that were missing then.
    drained: (Vec<ServerId>, SequenceSet),
    /// The last part of the repair, when no message is missing any more.
    pub(super) missed_deletes: Option<MissedDeletes>,
}

#[derive(Debug)]
struct Round {
    number: u64,
    asked: SequenceSet,
    /// Those of them that are damaged on every server that has responded.
    hopeless: SequenceSet,
    /// The latest entry in a response.
    index: u64,
    /// The servers that have not responded; the last one is being asked.
    servers: Vec<ServerId>,
    deadline: Moment,
    /// How many messages were missing when it began.
    missing_msgs: u64,
}

/// Responds to a request for messages. Reading them may show that they are damaged here too.
pub(super) fn repair_response(group: GroupId, seqs: &SequenceSet, context: &mut Context<'_>) -> RepairResponse {
    let is_trusted = context.is_member() && context.group.identity().group == group;
    let is_usable = is_trusted || (context.is_related && context.group.identity().group == group);
    let mut repair_response =
        RepairResponse { is_member: true, index: context.applied_index(), ..RepairResponse::default() };
    let Some(applied) = context.applied.as_deref_mut().filter(|_| is_usable) else { return RepairResponse::default() };
    let store = applied.store_mut();
    let mut len = 0;
    store.set_allows_gaps(true);
    for seq in seqs.iter().take(ASKED_MAX) {
        if seq > store.last_seq() || len >= context.settings.chunk_len.saturating_mul(RESPONSE_CHUNKS) {
            break;
        }
        match store.load_seq(seq) {
            Ok(Some(message)) => {
                len += message.subject.len() + message.headers.len() + message.payload.len();
                repair_response.messages.push(message);
            }
            Ok(None) if store.contains(seq) || store.lost().seqs.contains(seq) => {
                _ = repair_response.damaged.insert(seq)
            }
            Ok(None) => {}
            Err(_) => break,
        }
        repair_response.covered = seq;
    }
    store.set_allows_gaps(false);
    // Report a message as damaged only after a snapshot has recorded the damage. The requester declares it lost when
    // all replicas report it, so the report must survive our restart, after which the log could restore the message.
    // End the response before the first unrecorded one, and request a snapshot.
    let unsnapshotted =
        repair_response.damaged.iter().find(|seq| is_trusted && !applied.is_snapshotted_as_damaged(*seq));
    if let Some(seq) = unsnapshotted {
        repair_response.damaged.remove_range(seq, u64::MAX);
        repair_response.covered = seq.saturating_sub(1);
        context.outputs.push(SyncOutput::SnapshotDue);
    }
    // A replica that is not a member has an outdated store. Its messages are good, but the requester must not conclude
    // from a gap that a message was deleted or lost.
    if is_trusted {
        repair_response
    } else {
        RepairResponse { messages: repair_response.messages, ..RepairResponse::default() }
    }
}

impl Repair {
    /// Takes a response. `receivers` are the servers whose stores this replica is about to replace.
    pub(super) fn handle_response(
        &mut self,
        from: ServerId,
        number: u64,
        repair_response: RepairResponse,
        receivers: &[ServerId],
        context: &mut Context<'_>,
    ) {
        let is_awaited = |round: &&mut Round| round.number == number && round.servers.last() == Some(&from);
        let Some((round, applied)) = self.round.as_mut().filter(is_awaited).zip(context.applied.as_deref_mut()) else {
            return;
        };
        let is_supplied = |seq: &u64| repair_response.messages.binary_search_by_key(seq, |message| message.seq).is_ok();
        let covered = round.asked.iter().take_while(|seq| *seq <= repair_response.covered);
        let removed = set_of(covered.filter(|seq| !is_supplied(seq) && !repair_response.damaged.contains(*seq)));
        if !removed.is_empty() {
            applied.store_mut().forget_missing(&removed, false);
            // The responder may be ahead of us, so these messages may exist, and count for the limits, until that
            // entry.
            applied.record_inexact_up_to(repair_response.index);
        }
        round.index = round.index.max(repair_response.index);
        round.hopeless = set_of(round.hopeless.iter().filter(|seq| repair_response.damaged.contains(*seq)));
        // A replica that waits for a transfer never applies the purge, and is about to lose what may be the last copy.
        let awaits_purge =
            repair_response.is_member && !receivers.contains(&from) && repair_response.index < applied.purged_index();
        self.drained.0.retain(|server| *server != from);
        if repair_response.messages.is_empty() {
            self.drained.0.push(from);
        } else if !awaits_purge && !mend(&repair_response.messages, context) {
            self.round = None;
            self.paused_until = context.turn.now + PAUSE;
            return;
        }
        round.servers.pop();
        round.ask(context);
    }

    /// Takes the next step. `rounds` counts those of the replica.
    pub(super) fn review(&mut self, rounds: &mut u64, receivers: &[ServerId], context: &mut Context<'_>) {
        let now = context.turn.now;
        if let Some(round) = self.round.as_mut().filter(|round| now >= round.deadline && !round.servers.is_empty()) {
            round.hopeless = SequenceSet::new();
            round.servers.pop();
            round.ask(context);
        }
        if let Some(round) = self.round.take_if(|round| round.servers.is_empty()) {
            self.finish(&round, context);
        }
        let Some(applied) = context.applied.as_deref().filter(|_| self.round.is_none()) else { return };
        let needs_snapshot = applied.store().is_mending_after_snapshot();
        let has_damaged_blocks = applied.store().has_damaged_blocks();
        if !has_damaged_blocks && applied.store().missing().is_none() {
            self.has_lacked_messages = true;
            return self.missed_deletes.get_or_insert_default().review(rounds, context);
        }
        self.missed_deletes = None;
        if now < self.paused_until && (needs_snapshot || !self.awaits_snapshot) {
            return;
        }
        self.paused_until = now + PAUSE;
        self.awaits_snapshot = needs_snapshot;
        if needs_snapshot {
            return context.outputs.push(SyncOutput::SnapshotDue);
        }
        if has_damaged_blocks && !mend(&[], context) {
            return;
        }
        let Some(missing) = context.applied.as_deref().and_then(|applied| applied.store().missing()) else {
            self.paused_until = now;
            return;
        };
        *rounds += 1;
        self.has_lacked_messages = true;
        let asked = set_of(missing.iter().take(ASKED_MAX));
        let missing_msgs = missing.len();
        if asked.iter().any(|seq| !self.drained.1.contains(seq)) {
            self.drained = (Vec::new(), asked.clone());
        }
        let mut servers = context.other_servers_and(context.servers_with_data);
        // The leader has applied the most entries, so it is asked first. Receivers have applied the fewest.
        servers.sort_by_key(|server| (Some(*server) == context.group.leader(), !receivers.contains(server)));
        let mut round =
            Round { number: *rounds, hopeless: asked.clone(), asked, index: 0, servers, deadline: now, missing_msgs };
        round.ask(context);
        self.round = Some(round);
    }

    fn finish(&mut self, round: &Round, context: &mut Context<'_>) {
        let label = context.label();
        let now = context.turn.now;
        let Some(applied) = context.applied.as_deref_mut() else { return };
        let hopeless = set_of(round.hopeless.iter().filter(|seq| is_missing(applied, *seq)));
        let lost = set_of(hopeless.iter().filter(|seq| applied.is_snapshotted_as_damaged(*seq)));
        context.outputs.extend((lost.len() < hopeless.len()).then_some(SyncOutput::SnapshotDue));
        applied.store_mut().forget_missing(&lost, true);
        if let Some((first, last)) = lost.first().zip(lost.last()) {
            // The limits of the other replicas may have counted them until then.
            applied.record_inexact_up_to(round.index);
            tracing::error!(
                "JetStream stream '{label}' has lost {} messages from sequence {first} to {last}: they are damaged on every replica",
                lost.len()
            );
        }
        let has_progressed = applied.store().missing().map_or(0, SequenceSet::len) < round.missing_msgs;
        self.paused_until = if has_progressed { now } else { now + PAUSE };
    }

    /// Whether a server has responded, and has nothing more to supply.
    pub(super) fn has_drained(&self, server: ServerId) -> bool {
        self.drained.0.contains(&server)
    }

    pub(super) fn has_lacked_messages(&self) -> bool {
        self.has_lacked_messages
    }

    pub(super) fn next_deadline(&self) -> Moment {
        let missed_deletes = self.missed_deletes.as_ref().map(MissedDeletes::next_deadline);
        self.round.as_ref().map(|round| round.deadline).or(missed_deletes).unwrap_or(self.paused_until)
    }
}

impl Round {
    /// Asks the next server that is live for what is still missing.
    fn ask(&mut self, context: &mut Context<'_>) {
        let applied = context.applied.as_deref();
        self.asked = set_of(self.asked.iter().filter(|seq| applied.is_some_and(|applied| is_missing(applied, *seq))));
        while self.servers.pop_if(|server| self.asked.is_empty() || !context.is_live(*server)).is_some() {
            self.hopeless = SequenceSet::new();
        }
        if let Some(server) = self.servers.last() {
            let ask = RepairMessage::RepairRequest {
                group: context.group.identity().group,
                round: self.number,
                seqs: self.asked.clone(),
            };
            context.send(*server, Lane::Bulk, &ask);
            self.deadline = context.turn.now + RESPONSE_WAIT;
        }
    }
}

/// Rewrites damaged blocks, with these messages. Returns whether it has succeeded.
fn mend(messages: &[StoredMessage], context: &mut Context<'_>) -> bool {
    let mended = context.applied.as_mut().map_or(Ok(()), |applied| applied.store_mut().mend_blocks(messages));
    mended
        .inspect_err(|error| tracing::warn!("JetStream stream '{}' cannot be repaired: {error}", context.label()))
        .is_ok()
}

fn is_missing(applied: &Applied, seq: u64) -> bool {
    applied.store().missing().is_some_and(|missing| missing.contains(seq))
}

fn set_of(seqs: impl Iterator<Item = u64>) -> SequenceSet {
    let mut set = SequenceSet::new();
    for seq in seqs {
        set.insert(seq);
    }
    set
}
