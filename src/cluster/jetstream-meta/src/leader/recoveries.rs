//! [`QuorumRecoveries`]: the quorum recoveries of the streams that have no leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raft_group::{Message, QuorumRecovery, RecoveryOutput, Report, ServerId, StreamId};

use super::Effect;
use super::draft::Draft;
use super::replies::Replies;
use crate::planner::{Context, label};
use crate::record::{Phase, StreamRecord};

/// How much longer the bootstrap server of a new group has to start it. A server that starts many streams at once is
/// slow, and a group that is closed before it has started makes it slower.
const BOOTSTRAP_SERVER_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct QuorumRecoveries(BTreeMap<StreamId, Recovery>);

struct Recovery {
    quorum_recovery: QuorumRecovery,
    /// The servers without which the group cannot be bootstrapped again.
    missing: Vec<ServerId>,
}

impl QuorumRecoveries {
    /// Keeps a quorum recovery for exactly these streams.
    pub(super) fn set(&mut self, records: &[Arc<StreamRecord>], draft: &mut Draft, context: Context<'_>) {
        let mut old = std::mem::take(&mut self.0);
        for StreamRecord { id, assignment, .. } in records.iter().map(Arc::as_ref) {
            let decide = old
                .remove(id)
                .filter(|decide| decide.quorum_recovery.assignment() == assignment)
                .unwrap_or_else(|| {
                    let is_beginning = assignment.reported_membership().is_none_or(|reported| reported.index == 0)
                        && context.peers.bootstrap_server(assignment.bootstrap_server.server, context.turn)
                            == Some(assignment.bootstrap_server);
                    let start =
                        context.turn.now.mono + if is_beginning { BOOTSTRAP_SERVER_TIMEOUT } else { Duration::ZERO };
                    Recovery {
                        quorum_recovery: QuorumRecovery::new(assignment.clone(), start, &mut draft.rng),
                        missing: Vec::new(),
                    }
                });
            self.0.insert(*id, decide);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn stalled(&self) -> Vec<(StreamId, Vec<ServerId>)> {
        let stalled = self.0.iter().filter(|(_, decide)| !decide.missing.is_empty());
        stalled.map(|(stream, decide)| (*stream, decide.missing.clone())).collect()
    }

    pub(super) fn handle_report(
        &mut self,
        draft: &mut Draft,
        replies: &mut Replies,
        context: Context<'_>,
        stream: StreamId,
        from: ServerId,
        report: Report,
    ) {
        if let Some(decide) = self.0.get_mut(&stream) {
            decide.missing.retain(|server| *server != from);
            decide.quorum_recovery.handle_report(context.turn.now.mono, from, report);
            decide.drain(draft, replies, context);
        }
    }

    pub(super) fn handle_deadline(&mut self, draft: &mut Draft, replies: &mut Replies, context: Context<'_>) {
        self.0.retain(|stream, _| {
            let is_closing = || draft.metadata.stream(*stream).is_some_and(|record| record.phase == Phase::Closing);
            context.turn.observations.leader(*stream).is_none() || is_closing()
        });
        for decide in self.0.values_mut() {
            decide.quorum_recovery.handle_deadline(context.turn.now.mono);
            decide.drain(draft, replies, context);
        }
    }
}

impl Recovery {
    fn drain(&mut self, draft: &mut Draft, replies: &mut Replies, context: Context<'_>) {
        while let Some(output) = self.quorum_recovery.poll_output() {
            // A recovery has asked the servers of one assignment. If that has changed, its result could overlook a
            // server with acknowledged entries.
            let decided_on = self.quorum_recovery.assignment();
            let record =
                draft.metadata.stream(decided_on.stream).filter(|it| it.assignment == *decided_on && !it.is_standalone);
            let Some(record) = record.cloned() else { continue };
            match output {
                RecoveryOutput::Send(to, query) => {
                    // A server that has closed a group never joins it again, although the group may still find a
                    // leader. The phase makes every later meta leader continue until the group is replaced.
                    if matches!(query, Message::Query { closes: true, .. }) && record.phase == Phase::Running {
                        draft.decide(context, |it| it.put(StreamRecord { phase: Phase::Closing, ..(*record).clone() }));
                    }
                    replies.after_commit(draft.metadata.revision(), Effect::Query(to, record.id, query));
                }
                RecoveryOutput::Bootstrap { bootstrap_server, is_lossless } => {
                    let stream = label(&record);
                    let server = draft.metadata.name_of(bootstrap_server.server);
                    let caveat = if is_lossless { "" } else { "; messages of which no copy is left are lost" };
                    tracing::warn!("JetStream cluster stream {stream} is bootstrapped again on {server}{caveat}");
                    draft.decide(context, |planner| planner.rebootstrap(&record, bootstrap_server));
                }
                RecoveryOutput::Missing(missing) => self.missing = missing,
            }
        }
    }
}
