//! Converts between our types and those of the raft crate, field by field.

use std::fmt;
use std::sync::LazyLock;

use bytes::Bytes;
use raft::eraftpb::{
    self, ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, MessageType,
};

use crate::ids::{GroupId, LogPoint, PeerId};
use crate::log::{Entry, RaftSnapshot};
use crate::membership::{Membership, Role};
use crate::message::{Body, RaftMessage};

/// The logger of all nodes.
pub(super) static LOGGER: LazyLock<slog::Logger> = LazyLock::new(|| slog::Logger::root(ToTracing, slog::o!()));

/// Passes the raft crate's records to the trace log. They describe single messages, so none is for operators.
struct ToTracing;

impl slog::Drain for ToTracing {
    type Ok = ();
    type Err = slog::Never;

    fn log(&self, record: &slog::Record<'_>, _: &slog::OwnedKVList) -> Result<(), slog::Never> {
        // Records below this level print entries, which hold the data of clients.
        if record.level().is_at_least(slog::Level::Info) {
            let message: &fmt::Arguments<'_> = record.msg();
            tracing::trace!("Raft: {message}");
        }
        Ok(())
    }
}

pub(super) fn to_conf_state(membership: &Membership) -> ConfState {
    let peers =
        |has: fn(Role) -> bool| membership.members.iter().filter(|it| has(it.role)).map(|it| it.peer.0).collect();
    ConfState {
        voters: peers(Role::is_new_voter),
        learners: peers(|role| role == Role::Learner),
        voters_outgoing: if membership.is_joint() { peers(Role::is_old_voter) } else { Vec::new() },
        ..ConfState::default()
    }
}

/// Whether the raft crate has the same members in the same roles.
pub(super) fn is_same(membership: &Membership, mut state: ConfState) -> bool {
    let mut expected = to_conf_state(membership);
    for state in [&mut state, &mut expected] {
        for peers in [&mut state.voters, &mut state.learners, &mut state.voters_outgoing] {
            peers.sort_unstable();
        }
    }
    state == expected
}

/// Returns the steps from one membership to the next.
pub(super) fn to_changes(old: &Membership, new: &Membership) -> Vec<ConfChangeV2> {
    if old.is_joint() {
        return vec![ConfChangeV2::default()];
    }
    let single = |change_type, peer: PeerId| ConfChangeSingle { change_type, node_id: peer.0, ..Default::default() };
    let role = |membership: &Membership, peer| membership.member(peer).map(|member| member.role);
    let changed = || new.members.iter().filter(|member| role(old, member.peer) != Some(member.role));
    let voters = changed().filter(|it| it.role.is_new_voter()).map(|it| single(ConfChangeType::AddNode, it.peer));
    let learners =
        changed().filter(|it| it.role == Role::Learner).map(|it| single(ConfChangeType::AddLearnerNode, it.peer));
    let removed = old.members.iter().filter(|member| matches!(role(new, member.peer), None | Some(Role::Outgoing)));
    let singles = voters.chain(learners).chain(removed.map(|member| single(ConfChangeType::RemoveNode, member.peer)));
    let change =
        |transition, changes: Vec<_>| ConfChangeV2 { transition, changes: changes.into(), ..Default::default() };
    if new.is_joint() {
        vec![change(ConfChangeTransition::Explicit, singles.collect())]
    } else {
        // Several changes at once would enter a joint state.
        singles.map(|single| change(ConfChangeTransition::Auto, vec![single])).collect()
    }
}

pub(super) fn to_snapshot(ours: &RaftSnapshot) -> eraftpb::Snapshot {
    let mut data = Vec::new();
    ours.encode(&mut data);
    let mut snapshot = eraftpb::Snapshot { data: data.into(), ..Default::default() };
    let metadata = snapshot.mut_metadata();
    metadata.index = ours.point.index;
    metadata.term = ours.point.term;
    metadata.set_conf_state(to_conf_state(&ours.membership));
    snapshot
}

pub(super) fn from_snapshot(snapshot: &eraftpb::Snapshot) -> RaftSnapshot {
    RaftSnapshot::decode(&snapshot.data).expect("every snapshot comes from a valid one of ours")
}

pub(super) fn from_entries(entries: Vec<eraftpb::Entry>) -> Vec<Entry> {
    entries.into_iter().map(|entry| Entry::from_raft(entry).expect("every entry comes from a valid one")).collect()
}

fn to_context(read: u64) -> Bytes {
    if read == 0 { Bytes::new() } else { Bytes::copy_from_slice(&read.to_le_bytes()) }
}

pub(super) fn from_context(context: &[u8]) -> u64 {
    context.try_into().map_or(0, u64::from_le_bytes)
}

pub(super) fn to_raft(message: RaftMessage) -> eraftpb::Message {
    let mut out = eraftpb::Message { from: message.from.0, to: message.to.0, term: message.term, ..Default::default() };
    out.msg_type = match message.body {
        Body::Append { previous, commit, entries } => {
            out.log_term = previous.term;
            out.index = previous.index;
            out.commit = commit;
            out.entries = entries.iter().map(Entry::to_raft).collect();
            MessageType::MsgAppend
        }
        Body::Appended { index, commit } => {
            out.index = index;
            out.commit = commit;
            MessageType::MsgAppendResponse
        }
        Body::Rejected { index, hint, commit, needs_snapshot } => {
            out.reject = true;
            out.index = index;
            out.commit = commit;
            out.request_snapshot = needs_snapshot.into();
            out.log_term = hint.term;
            out.reject_hint = hint.index;
            MessageType::MsgAppendResponse
        }
        Body::Heartbeat { commit, read } => {
            out.commit = commit;
            out.context = to_context(read);
            MessageType::MsgHeartbeat
        }
        Body::HeartbeatResponse { commit, read } => {
            out.commit = commit;
            out.context = to_context(read);
            MessageType::MsgHeartbeatResponse
        }
        Body::VoteRequest { is_pre_vote, is_transfer, last, commit } => {
            out.log_term = last.term;
            out.index = last.index;
            out.commit_term = commit.term;
            out.commit = commit.index;
            if is_transfer {
                out.context = Bytes::from_static(raft::CAMPAIGN_TRANSFER);
            }
            if is_pre_vote { MessageType::MsgRequestPreVote } else { MessageType::MsgRequestVote }
        }
        Body::Vote { is_pre_vote, is_granted, commit } => {
            out.reject = !is_granted;
            out.commit_term = commit.term;
            out.commit = commit.index;
            if is_pre_vote { MessageType::MsgRequestPreVoteResponse } else { MessageType::MsgRequestVoteResponse }
        }
        Body::Install(ours) => {
            out.set_snapshot(to_snapshot(&ours));
            MessageType::MsgSnapshot
        }
        Body::TimeoutNow => MessageType::MsgTimeoutNow,
    };
    out
}

/// Returns `None` for the kinds that never leave a server.
pub(super) fn from_raft(group: GroupId, mut message: eraftpb::Message) -> Option<RaftMessage> {
    let index = message.index;
    let commit = message.commit;
    let point = LogPoint { term: message.log_term, index };
    let committed = LogPoint { term: message.commit_term, index: commit };
    let body = match message.msg_type {
        MessageType::MsgAppend => {
            Body::Append { previous: point, commit, entries: from_entries(message.take_entries().into()) }
        }
        MessageType::MsgAppendResponse if message.reject => {
            let hint = LogPoint { term: message.log_term, index: message.reject_hint };
            Body::Rejected { index, hint, commit, needs_snapshot: false }
        }
        MessageType::MsgAppendResponse => Body::Appended { index, commit },
        MessageType::MsgHeartbeat => Body::Heartbeat { commit, read: from_context(&message.context) },
        MessageType::MsgHeartbeatResponse => Body::HeartbeatResponse { commit, read: from_context(&message.context) },
        kind @ (MessageType::MsgRequestVote | MessageType::MsgRequestPreVote) => Body::VoteRequest {
            is_pre_vote: kind == MessageType::MsgRequestPreVote,
            is_transfer: message.context == raft::CAMPAIGN_TRANSFER,
            last: point,
            commit: committed,
        },
        kind @ (MessageType::MsgRequestVoteResponse | MessageType::MsgRequestPreVoteResponse) => Body::Vote {
            is_pre_vote: kind == MessageType::MsgRequestPreVoteResponse,
            is_granted: !message.reject,
            commit: committed,
        },
        MessageType::MsgSnapshot => Body::Install(from_snapshot(message.get_snapshot())),
        MessageType::MsgTimeoutNow => Body::TimeoutNow,
        MessageType::MsgHup
        | MessageType::MsgBeat
        | MessageType::MsgPropose
        | MessageType::MsgUnreachable
        | MessageType::MsgSnapStatus
        | MessageType::MsgCheckQuorum
        | MessageType::MsgTransferLeader
        | MessageType::MsgReadIndex
        | MessageType::MsgReadIndexResp => return None,
    };
    Some(RaftMessage { group, from: PeerId(message.from), to: PeerId(message.to), term: message.term, body })
}
