//! [`FollowerReads`]: whether a follower lags by less than a second, and the direct gets that wait on it.
//!
//! Raft does not tell a follower how far behind it is: a heartbeat names no entry that the follower lacks. So the
//! follower asks each new leader, and after each new connection, where the log ends. From then on, the appends show
//! whether it keeps up.
//!
//! The second counts from when the follower knows of an entry, or has lost its leader. A silent leader is offline only
//! after another second, so a follower that is cut off serves reads for about two seconds.
//!
//! A follower learns of a commit later than the publisher does. So that a client reads its own write, a direct get
//! waits for the entries that the follower has received before it, and the leader is asked to send their commit without
//! delay.
//!
//! | message | fields | meaning |
//! |---|---|---|
//! | `0x80` | | where does the log end? |
//! | `0x81` | index, u64, little endian | the leader's response |
//! | `0x82` | | a direct get waits for the commit |

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use jetstream::{Input, InputKind, StreamContext};
use raft_group::{HostEffect, Lane, LogIndex, RaftGroup, ServerId, Term};

use super::ReplicaOutput;
use crate::Applied;

const ASK_END: u8 = 0x80;
const END: u8 = 0x81;
const REQUEST_COMMIT: u8 = 0x82;

/// A follower that needs longer to apply an entry that it knows of is not current. A direct get waits no longer either.
const LAG_MAX: Duration = Duration::from_secs(1);
/// Bytes of the direct gets that wait. Further ones are answered at once.
const WAITING_BYTES_MAX: usize = 1 << 20;
/// The goal of a follower that does not know where the log ends.
const UNKNOWN: LogIndex = LogIndex::MAX;

/// The lag of a follower, and its waiting direct gets.
#[derive(Debug, Default)]
pub(super) struct FollowerReads {
    is_current: bool,
    /// The leader that was asked.
    asked: Option<(ServerId, Term)>,
    /// An entry that is not applied yet, and since when that is known.
    goal: Option<(LogIndex, Moment)>,
    gets: VecDeque<WaitingGet>,
    waiting_bytes: usize,
    /// The last entry for whose commit the leader was asked.
    commit_requested: LogIndex,
}

#[derive(Debug)]
struct WaitingGet {
    index: LogIndex,
    arrived: Moment,
    /// Subject, reply subject, headers, payload.
    parts: [Vec<u8>; 4],
}

impl WaitingGet {
    fn len_bytes(&self) -> usize {
        size_of::<Self>() + self.parts.iter().map(Vec::len).sum::<usize>()
    }
}

/// Whether a control message between two replicas is for [`FollowerReads::handle_control`].
pub(super) fn is_own_control(control: &[u8]) -> bool {
    control.first().is_some_and(|kind| *kind >= ASK_END)
}

fn control(to: ServerId, bytes: Bytes) -> ReplicaOutput {
    ReplicaOutput::Host(HostEffect::Control(to, Lane::Log, bytes))
}

impl FollowerReads {
    pub(super) fn is_current(&self) -> bool {
        self.is_current
    }

    /// Records that this replica leads, so it has everything.
    pub(super) fn handle_leading(&mut self) {
        (self.is_current, self.asked, self.goal) = (true, None, None);
    }

    /// Records that the connection to a server is new, so messages may have been lost.
    pub(super) fn handle_connected(&mut self, server: ServerId) {
        self.asked.take_if(|(leader, _)| *leader == server);
    }

    /// Records the commit index in an append.
    pub(super) fn handle_append(&mut self, commit: LogIndex, now: Moment) {
        if self.is_current {
            self.goal.get_or_insert((commit, now));
        }
    }

    /// Takes a control message, on a leader or a follower. Returns the response.
    pub(super) fn handle_control(
        &mut self,
        group: &mut RaftGroup,
        (from, bytes): (ServerId, &[u8]),
        now: Moment,
    ) -> Option<ReplicaOutput> {
        match bytes {
            [ASK_END] if group.leadership().is_some() => {
                return Some(control(from, [&[END][..], &group.last_index().to_le_bytes()].concat().into()));
            }
            [END, index @ ..] if self.asked.is_some_and(|(leader, _)| leader == from) => {
                let since = self.goal.filter(|_| self.is_current).map_or(now, |(_, since)| since);
                self.goal = Some((u64::from_le_bytes(index.try_into().ok()?), since));
            }
            [REQUEST_COMMIT] => group.request_commit(),
            _ => {}
        }
        None
    }

    /// Decides whether a follower is current. `leader` is `None` unless it has a live one. Returns a question for that leader.
    pub(super) fn review(
        &mut self,
        leader: Option<(ServerId, Term)>,
        applied: LogIndex,
        now: Moment,
    ) -> Option<ReplicaOutput> {
        if let Some((index, since)) = self.goal {
            let is_late = now >= since + LAG_MAX;
            if applied >= index {
                (self.is_current, self.goal) = (!is_late, None);
                self.asked.take_if(|_| is_late);
            } else if is_late {
                self.is_current = false;
            }
        }
        if leader.is_some() && leader == self.asked {
            return None;
        }
        // It stays current for a second, which covers an election.
        self.goal = Some((UNKNOWN, self.goal.map_or(now, |(_, since)| since)));
        (self.asked, self.commit_requested) = (leader, 0);
        leader.map(|(server, _)| control(server, Bytes::from_static(&[ASK_END])))
    }

    /// Responds to a direct get, or lets it wait for the entries up to `last`. Returns a request to the leader.
    pub(super) fn handle_get(
        &mut self,
        applied: &mut Applied,
        (input, is_behind, last): (&Input<'_>, bool, LogIndex),
        context: &mut StreamContext<'_>,
    ) -> Option<ReplicaOutput> {
        let leader = self.asked.filter(|_| is_behind && self.waiting_bytes < WAITING_BYTES_MAX);
        let Some((leader, _)) = leader else {
            applied.answer_direct_get(input, context);
            return None;
        };
        let parts = [input.subject, input.reply, input.headers, input.payload].map(<[u8]>::to_vec);
        let get = WaitingGet { index: last, arrived: context.now.mono, parts };
        self.waiting_bytes += get.len_bytes();
        self.gets.push_back(get);
        (std::mem::replace(&mut self.commit_requested, last) != last)
            .then(|| control(leader, Bytes::from_static(&[REQUEST_COMMIT])))
    }

    /// Responds to the direct gets that wait for no entry after `index`, or have waited too long. Without a store, drops them.
    pub(super) fn answer_gets(
        &mut self,
        mut applied: Option<&mut Applied>,
        index: LogIndex,
        context: &mut StreamContext<'_>,
    ) {
        let now = context.now.mono;
        while let Some(get) = self.gets.pop_front_if(|get| get.index <= index || now >= get.arrived + LAG_MAX) {
            self.waiting_bytes -= get.len_bytes();
            debug_assert!(self.gets.is_empty() == (self.waiting_bytes == 0), "the bytes are those of the waiting gets");
            let [subject, reply, headers, payload] = &get.parts;
            if let Some(applied) = &mut applied {
                applied.answer_direct_get(
                    &Input { kind: InputKind::DirectGet, subject, reply, headers, payload },
                    context,
                );
            }
        }
    }

    pub(super) fn shrink(&mut self) {
        self.gets.shrink_to_fit();
    }

    /// Returns when a review is due without an input.
    pub(super) fn next_deadline(&self) -> Option<Moment> {
        let lag = self.goal.filter(|_| self.is_current).map(|(_, since)| since);
        lag.into_iter().chain(self.gets.front().map(|get| get.arrived)).min().map(|since| since + LAG_MAX)
    }
}
