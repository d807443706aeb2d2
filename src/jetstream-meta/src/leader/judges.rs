//! [`Judges`]: the arbiters of the streams that have no leader.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raft_group::{Arbiter, ArbiterOutput, Message, Report, ServerId, StreamId};

use super::Effect;
use super::draft::Draft;
use super::replies::Replies;
use crate::planner::{Context, label};
use crate::record::{Phase, StreamRecord};

/// How much longer the founder of a new group has to begin it. A server that starts many streams at once is slow, and a
/// group that is closed before it has begun makes it slower.
const FOUNDER_PATIENCE: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Judges(BTreeMap<StreamId, Judge>);

struct Judge {
    arbiter: Arbiter,
    /// The servers without which the group cannot begin again.
    missing: Vec<ServerId>,
}

impl Judges {
    /// Keeps an arbiter for exactly these streams.
    pub(super) fn set(&mut self, records: &[Arc<StreamRecord>], draft: &mut Draft, context: Context<'_>) {
        let mut old = std::mem::take(&mut self.0);
        for StreamRecord { id, assignment, .. } in records.iter().map(Arc::as_ref) {
            let judge = old.remove(id).filter(|judge| judge.arbiter.assignment() == assignment).unwrap_or_else(|| {
                let is_beginning = assignment.placed_membership().is_none_or(|placed| placed.index == 0)
                    && context.peers.founder(assignment.founder.server, context.turn) == Some(assignment.founder);
                let start = context.turn.now.mono + if is_beginning { FOUNDER_PATIENCE } else { Duration::ZERO };
                Judge { arbiter: Arbiter::new(assignment.clone(), start, &mut draft.rng), missing: Vec::new() }
            });
            self.0.insert(*id, judge);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn stalled(&self) -> Vec<(StreamId, Vec<ServerId>)> {
        let stalled = self.0.iter().filter(|(_, judge)| !judge.missing.is_empty());
        stalled.map(|(stream, judge)| (*stream, judge.missing.clone())).collect()
    }

    pub(super) fn handle_report(
        &mut self,
        (draft, replies): (&mut Draft, &mut Replies),
        context: Context<'_>,
        (stream, from, report): (StreamId, ServerId, Report),
    ) {
        if let Some(judge) = self.0.get_mut(&stream) {
            judge.missing.retain(|server| *server != from);
            judge.arbiter.handle_report(context.turn.now.mono, from, report);
            judge.drain(draft, replies, context);
        }
    }

    pub(super) fn handle_deadline(&mut self, draft: &mut Draft, replies: &mut Replies, context: Context<'_>) {
        self.0.retain(|stream, _| {
            let is_closing = || draft.table.stream(*stream).is_some_and(|record| record.phase == Phase::Closing);
            context.turn.observations.leader(*stream).is_none() || is_closing()
        });
        for judge in self.0.values_mut() {
            judge.arbiter.handle_deadline(context.turn.now.mono);
            judge.drain(draft, replies, context);
        }
    }
}

impl Judge {
    fn drain(&mut self, draft: &mut Draft, replies: &mut Replies, context: Context<'_>) {
        while let Some(output) = self.arbiter.poll_output() {
            let judged = self.arbiter.assignment();
            let record = draft.table.stream(judged.stream).filter(|it| it.assignment == *judged && !it.is_solo);
            let Some(record) = record.cloned() else { continue };
            match output {
                ArbiterOutput::Send(to, query) => {
                    // A server that has closed a group never joins it again, although the group may still find a
                    // leader. The phase makes every later meta leader continue until the group is replaced.
                    if matches!(query, Message::Query { closes: true, .. }) && record.phase == Phase::Running {
                        draft.decide(context, |it| it.put(StreamRecord { phase: Phase::Closing, ..(*record).clone() }));
                    }
                    replies.after_commit(draft.table.revision(), Effect::Query(to, record.id, query));
                }
                ArbiterOutput::Begin { founder, is_lossless } => {
                    let (stream, server) = (label(&record), draft.table.name_of(founder.server));
                    let caveat = if is_lossless { "" } else { "; messages of which no copy is left are lost" };
                    tracing::warn!("JetStream cluster stream {stream} begins again on {server}{caveat}");
                    draft.decide(context, |planner| planner.begin_again(&record, founder));
                }
                ArbiterOutput::Missing(missing) => self.missing = missing,
            }
        }
    }
}
