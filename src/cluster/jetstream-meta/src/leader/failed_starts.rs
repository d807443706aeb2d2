//! [`FailedStarts`]: the servers that could not create their replica of a new stream, so that another one bootstraps its group.

use std::collections::BTreeMap;

use raft_group::{ServerId, StreamId};

use super::draft::Draft;
use crate::metadata::ClusterMetadata;
use crate::planner::{Context, label};
use crate::record::{Phase, StreamRecord};

/// An entry ends when its stream serves or is dropped. A new leader begins without any, and may try a server again.
#[derive(Default)]
pub(super) struct FailedStarts(BTreeMap<StreamId, Vec<ServerId>>);

impl FailedStarts {
    /// Takes the failure of a stream's bootstrap server. Returns whether another one takes its place.
    ///
    /// That needs a new and empty stream, and other live servers that are a quorum of it. The server that has failed stays assigned,
    /// and joins when it can.
    pub(super) fn try_another(&mut self, draft: &mut Draft, context: Context<'_>, record: &StreamRecord) -> bool {
        if record.phase != (Phase::Bootstrapping { is_empty: true }) {
            return false;
        }
        let assignment = &record.assignment;
        let failed = self.0.entry(record.id).or_default();
        failed.push(assignment.bootstrap_server.server);
        let is_left = |server: &ServerId| !failed.contains(server) && context.turn.is_live(*server);
        let others: Vec<_> = assignment.voters.iter().copied().filter(is_left).collect();
        if others.len() * 2 <= assignment.voters.len() {
            return false;
        }
        draft.decide(context, |planner| {
            let Some(next) = planner.choose_bootstrap_server(&others) else { return false };
            let [from, to] = [assignment.bootstrap_server, next].map(|it| planner.metadata.name_of(it.server));
            tracing::warn!("JetStream cluster starts the new stream {} on {to}, because {from} cannot", label(record));
            planner.rebootstrap(record, next);
            true
        })
    }

    pub(super) fn expire(&mut self, metadata: &ClusterMetadata) {
        self.0.retain(|stream, _| metadata.stream(*stream).is_some_and(|it| it.phase != Phase::Running));
    }
}
