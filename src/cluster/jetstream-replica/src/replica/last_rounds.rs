//! [`LastRounds`]: the rounds that a leader had in flight when it resigned.
//!
//! A leader with a slow disk hands over before it has applied them. The others commit them all the same, but only this server knows who
//! waits for them.

use std::collections::VecDeque;

use jetstream::{LateResponses, Outputs};
use raft_group::{LogIdentity, LogPoint, RaftGroup};
use store::Position;

#[derive(Debug)]
pub(super) struct LastRounds {
    pub(super) log: LogIdentity,
    /// The last entry and the last change of each.
    pub(super) rounds: VecDeque<(LogPoint, Position)>,
    pub(super) responses: LateResponses,
}

impl LastRounds {
    /// Sends the responses for the rounds that are committed. Returns `None` while any other may still be, and then how many
    /// messages without a reply subject are lost.
    pub(super) fn review(&mut self, group: Option<&RaftGroup>, outputs: &mut Outputs) -> Option<usize> {
        let Some(group) = group.filter(|group| group.identity() == self.log) else { return Some(0) };
        // A committed entry shows that those before it are, which may be compacted by now.
        if let Some(last) = self.rounds.iter().rposition(|(point, _)| group.is_committed(*point) == Some(true)) {
            self.responses.release(self.rounds[last].1, outputs);
            self.rounds.drain(..=last);
        }
        let is_open = self.rounds.back().is_some_and(|(point, _)| group.is_committed(*point).is_none());
        (!is_open).then(|| self.responses.plain_count())
    }
}
