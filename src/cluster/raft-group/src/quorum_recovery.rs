//! Replaces a group whose trusted voters are no longer a quorum.
//!
//! The recovery queries the stream's servers, has them close the group, and names the one with the most up-to-date log
//! as the bootstrap server of a new group.
//!
//! A standalone stream has no log, but a server that was away may have one from before that time. So the files of a
//! committed voter outrank the replicas of earlier groups, also without a snapshot. The price is that if its snapshot
//! was damaged instead, its consumers are those of its last clean stop.
//!
//! # States
//!
//! - `Pausing`: waits a second, so that the group can elect a leader by itself. Then `Querying`.
//! - `Querying`: asks all servers with data for reports. If the group has a leader or can elect one, it returns to
//!   `Pausing`. It also does so, and lists the missing servers, if the reports are not enough. Otherwise `Closing`.
//! - `Closing`: asks the servers to close the group durably and to report again. With enough reports it names the
//!   bootstrap server. Then `Pausing`.
//!
//! Reports are enough if they come from all servers with data, or from a quorum of voters with trusted logs. With
//! fewer, the only copy of an acknowledged entry could be on a missing server.
//!
//! Only reports made after the closing count for the choice. An open group can still acknowledge entries, so a log that
//! was the longest at the first query may no longer be.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Rng};

use crate::assignment::{Assignment, BootstrapServer};
use crate::bugs::Bug;
use crate::ids::{GroupId, ServerId};
use crate::membership::Member;
use crate::message::{LogSummary, Message, Report};

/// The time before each query, in which a group can be bootstrapped or elect a leader.
const PAUSE: Duration = Duration::from_secs(1);

/// How long the quorum recovery waits for all reports before it decides with those that it has.
const TIMEOUT: Duration = Duration::from_millis(500);

/// An effect of a [`QuorumRecovery`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecoveryOutput {
    /// Send a query to the local peer on a server, which may be this one. A server without one creates it.
    Send(ServerId, Message),
    /// Propose [`Assignment::rebootstrap`] to the meta log.
    Bootstrap {
        /// The server with the most up-to-date log.
        bootstrap_server: BootstrapServer,
        /// Whether a quorum was trusted. Otherwise entries are lost if no copy of them was left.
        is_lossless: bool,
    },
    /// The group has no leader, and cannot be bootstrapped again without these servers.
    Missing(Vec<ServerId>),
}

/// Checks repeatedly whether the group of one assignment must be replaced. The meta leader runs one while a stream has
/// no leader or lacks replicas, and replaces it when the assignment changes.
#[derive(Debug)]
pub struct QuorumRecovery {
    assignment: Arc<Assignment>,
    phase: Phase,
    round: u64,
    deadline: Moment,
    reports: BTreeMap<ServerId, Report>,
    outputs: VecDeque<RecoveryOutput>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Pausing,
    Querying,
    Closing,
}

impl QuorumRecovery {
    /// Creates a quorum recovery that sends its first query after a second.
    #[must_use]
    pub fn new(assignment: Arc<Assignment>, now: Moment, rng: &mut Rng) -> Self {
        let round = rng.next_u64();
        let deadline = now + PAUSE;
        Self { assignment, phase: Phase::Pausing, round, deadline, reports: BTreeMap::new(), outputs: VecDeque::new() }
    }

    /// Returns the assignment that this quorum recovery checks.
    pub fn assignment(&self) -> &Arc<Assignment> {
        &self.assignment
    }

    /// Takes the response of a server.
    pub fn handle_report(&mut self, now: Moment, from: ServerId, report: Report) {
        if self.phase == Phase::Pausing
            || report.round != self.round
            || !self.assignment.servers_with_data.contains(&from)
        {
            return;
        }
        self.reports.insert(from, report);
        if self.missing().is_empty() {
            self.advance(now);
        }
    }

    /// Begins or ends a round, if it is due.
    pub fn handle_deadline(&mut self, now: Moment) {
        if now >= self.deadline {
            self.advance(now);
        }
    }

    /// Returns when to call [`Self::handle_deadline`].
    pub fn next_deadline(&self) -> Moment {
        self.deadline
    }

    /// Returns the next effect.
    pub fn poll_output(&mut self) -> Option<RecoveryOutput> {
        self.outputs.pop_front()
    }

    fn advance(&mut self, now: Moment) {
        debug_assert!(self.phase != Phase::Pausing || self.reports.is_empty(), "reports count only for their round");
        self.phase = match self.phase {
            Phase::Pausing => Phase::Querying,
            Phase::Querying if self.is_viable() => Phase::Pausing,
            Phase::Querying | Phase::Closing if !self.missing().is_empty() && !self.has_trusted_quorum() => {
                self.outputs.push_back(RecoveryOutput::Missing(self.missing()));
                Phase::Pausing
            }
            Phase::Querying if !Bug::BootstrapsWithoutClosing.is_on() => Phase::Closing,
            Phase::Querying | Phase::Closing => {
                self.name_bootstrap_server();
                Phase::Pausing
            }
        };
        self.reports.clear();
        self.round = self.round.wrapping_add(1);
        if self.phase == Phase::Pausing {
            self.deadline = now + PAUSE;
            return;
        }
        self.deadline = now + TIMEOUT;
        let query =
            Message::Query { group: self.assignment.group, round: self.round, closes: self.phase == Phase::Closing };
        self.outputs.extend(
            self.assignment.servers_with_data.iter().map(|server| RecoveryOutput::Send(*server, query.clone())),
        );
    }

    fn missing(&self) -> Vec<ServerId> {
        self.assignment.servers_with_data.iter().filter(|server| !self.reports.contains_key(server)).copied().collect()
    }

    /// Whether the group has a leader or can elect one, and can regain all its replicas.
    fn is_viable(&self) -> bool {
        // A server that has closed the group never joins it again.
        if self.reports.iter().any(|(server, report)| report.is_closed && self.assignment.wants(*server)) {
            return false;
        }
        let takes_part =
            |member: &Member| self.reports.get(&member.server).is_some_and(|it| it.peer == Some(member.peer));
        self.reports.values().any(|report| report.leads)
            || self
                .best_log(self.assignment.group)
                .is_some_and(|log| log.memberships.iter().all(|it| it.has_quorum(takes_part)))
    }

    /// Whether one of the reports must hold every acknowledged entry.
    ///
    /// The members may have changed since they were reported. Each change was in the log of a quorum of the members
    /// before it, so a quorum of all memberships in the best log has missed none.
    fn has_trusted_quorum(&self) -> bool {
        let Some(reported) = &self.assignment.reported else { return false };
        let is_trusted = |member: &Member| {
            let log = self.reports.get(&member.server).and_then(|report| report.log.as_ref());
            log.is_some_and(|log| log.is_trusted && log.group >= reported.group)
        };
        let later = self.best_log(reported.group).into_iter().flat_map(|log| &log.memberships);
        reported.membership.has_quorum(is_trusted)
            && later.filter(|it| it.index > reported.membership.index).all(|it| it.has_quorum(is_trusted))
    }

    fn best_log(&self, group: GroupId) -> Option<&LogSummary> {
        let logs = self.reports.values().filter_map(|report| report.log.as_ref());
        logs.filter(|log| log.group == group).max_by_key(|log| log.end)
    }

    fn name_bootstrap_server(&mut self) {
        debug_assert!(
            self.phase == Phase::Closing || Bug::BootstrapsWithoutClosing.is_on(),
            "an open group can still acknowledge entries"
        );
        debug_assert!(
            self.missing().is_empty() || self.has_trusted_quorum(),
            "a missing server may have the only copy"
        );
        // A store without a snapshot names no group. On a reported voter it is newer than the replicas of all earlier
        // groups: the stream may have run alone there since they ended.
        let group_of = |server: ServerId, log: &LogSummary| {
            let votes = |member: &Member| member.server == server && member.role.is_new_voter();
            let reported =
                self.assignment.reported.as_ref().filter(|reported| reported.membership.members.iter().any(votes));
            reported.filter(|_| log.group == GroupId::default()).map_or(log.group, |reported| reported.group)
        };
        let rank = |(server, report): &(&ServerId, &Report)| {
            (report.log.as_ref().map(|log| (group_of(**server, log), log.end)), self.assignment.voters.contains(server))
        };
        // The log that would win an election has every entry that a trusted quorum has stored. The other servers replace
        // their stores with that of the chosen one, so whatever it lacks is lost.
        let reports = self.reports.iter();
        let best = if Bug::ShortestLogBootstraps.is_on() { reports.min_by_key(rank) } else { reports.max_by_key(rank) };
        if let Some((&server, report)) = best {
            let is_lossless = self.assignment.reported.is_none() || self.has_trusted_quorum();
            self.outputs.push_back(RecoveryOutput::Bootstrap {
                bootstrap_server: BootstrapServer { server, incarnation: report.incarnation },
                is_lossless,
            });
        }
    }
}
