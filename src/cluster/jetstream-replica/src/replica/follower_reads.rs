//! [`FollowerReads`]: whether a follower lags by less than a second, and the direct gets that wait on it.
//!
//! Raft does not tell a follower how far behind it is: a heartbeat names no entry that the follower lacks. So the
//! follower asks each new leader, and after each new connection, where the log ends. From then on, the appends show
//! whether it keeps up.
//!
//! The second counts from when the follower knows of an entry, or has last heard the leader that it has lost. A link that
//! is merely slow brings old appends that look new, so a follower that serves reads also repeats its question four times a
//! second. No read waits for the response.
//!
//! A follower learns of a commit later than the publisher does. So that a client reads its own write, a direct get
//! waits for the entries that the follower has received before it, and the leader is asked to send their commit without
//! delay. A get of one key waits only if one of them can change that key.
//!
//! | message | fields | meaning |
//! |---|---|---|
//! | `0x80` | | where does the log end? |
//! | `0x81` | index, u64, little endian | the leader's response |
//! | `0x82` | | a direct get waits for the commit |
//!
//! A server sends direct gets to its follower only while that shows that it is current. A follower notices a silence or its own
//! pause only when it runs, so some gets arrive too late. It defers those until it is current again.
//!
//! The price is one more round trip for a read after a write. A read still misses an entry that has not reached the
//! follower, for up to a second if the follower is cut off.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use jetstream::{Input, InputKind, LongGets, StreamContext};
use raft_group::{HostEffect, Lane, Liveness, LogIndex, RaftGroup, SILENCE_MAX, ServerId, Term};

use super::ReplicaOutput;
use super::changing_keys::ChangingKeys;
use crate::Applied;

const ASK_END: u8 = 0x80;
const END: u8 = 0x81;
const REQUEST_COMMIT: u8 = 0x82;

/// A follower that needs longer to apply an entry that it knows of is not current. A direct get waits no longer either.
const LAG_MAX: Duration = Duration::from_secs(1);
/// How often a follower that serves reads asks where the log ends. It has the rest of [`LAG_MAX`] to get there.
const ASK_INTERVAL: Duration = Duration::from_millis(250);
/// How often a follower looks whether a silent quorum is heard again.
const SILENCE_POLL: Duration = Duration::from_millis(100);
/// Bytes of the direct gets that wait, and of those that are deferred. Further ones are answered or turned away at once.
const WAITING_BYTES_MAX: usize = 1 << 20;
/// The goal of a follower that does not know where the log ends.
const UNKNOWN: LogIndex = LogIndex::MAX;

/// The lag of a follower, and its waiting direct gets.
#[derive(Debug, Default)]
pub(super) struct FollowerReads {
    is_current: bool,
    /// Whether it does not hear a quorum. Its leader may be cut off with it, and may have a successor already.
    lacks_quorum: bool,
    /// When it looks again, while that quorum is live.
    quorum_due: Option<Moment>,
    /// The leader that was asked.
    asked: Option<(ServerId, Term)>,
    /// When that was last done, and [`Liveness::last_lost`] of its server then.
    asked_at: (Moment, Option<Moment>),
    /// The server that has not responded yet.
    unanswered: Option<ServerId>,
    /// Whether its next response may be that to an earlier question.
    may_get_old_answer: bool,
    /// On a leader, the followers whose questions wait for a response.
    askers: Vec<ServerId>,
    /// Whether a direct get has arrived since the question.
    is_read: bool,
    /// An entry that is not applied yet, and until when the follower stays current without it.
    goal: Option<(LogIndex, Moment)>,
    gets: VecDeque<WaitingGet>,
    waiting_bytes: usize,
    deferred: VecDeque<WaitingGet>,
    deferred_bytes: usize,
    /// How many of the last gets have arrived in this round.
    new_gets: usize,
    changing: Option<Box<ChangingKeys>>,
    long_gets: LongGets,
    /// The last entry for whose commit the leader was asked.
    commit_requested: LogIndex,
}

#[derive(Debug)]
pub(super) struct WaitingGet {
    index: LogIndex,
    arrived: Moment,
    /// Subject, reply subject, headers, payload.
    parts: [Vec<u8>; 4],
}

impl WaitingGet {
    fn new(input: &Input<'_>, index: LogIndex, arrived: Moment) -> Self {
        Self { index, arrived, parts: [input.subject, input.reply, input.headers, input.payload].map(<[u8]>::to_vec) }
    }

    pub(super) fn input(&self) -> Input<'_> {
        let [subject, reply, headers, payload] = &self.parts;
        Input { kind: InputKind::DirectGet, subject, reply, headers, payload }
    }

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
        self.is_current && !self.lacks_quorum
    }

    /// Records that this replica leads. It stays current afterwards only if it hands the leadership over: otherwise it cannot
    /// know for how long another server has led.
    pub(super) fn handle_leading(&mut self, is_handing_over: bool, now: Moment) {
        self.is_current = is_handing_over;
        self.quorum_due = None;
        self.asked = None;
        self.goal = is_handing_over.then(|| (UNKNOWN, now + LAG_MAX));
    }

    /// Notices that the leader was absent since it was asked, and that the time is up. Due before direct gets are handled: after
    /// a pause of the process, they may arrive before any event.
    pub(super) fn check_leader(&mut self, servers: &Liveness, now: Moment) {
        let lost = self.asked.and_then(|(leader, _)| servers.last_lost(leader, now));
        if let Some(heard) = lost.filter(|_| lost != self.asked_at.1) {
            self.asked = None;
            self.forget_goal(heard + LAG_MAX);
        }
        self.is_current &= self.goal.is_none_or(|(_, until)| now < until);
    }

    /// Notices whether a quorum is heard. It is due with [`Self::check_leader`].
    pub(super) fn check_quorum(&mut self, group: Option<&RaftGroup>, servers: &Liveness, now: Moment) {
        self.quorum_due = None;
        let Some(members) = group.map(RaftGroup::membership) else { return };
        self.lacks_quorum = !members.has_quorum(|it| servers.is_heard(it.server, now));
        if self.lacks_quorum && members.has_quorum(|it| servers.is_live(it.server)) {
            self.quorum_due = Some(now + SILENCE_POLL);
        }
    }

    /// Records that the end of the log is unknown. A follower that is current stays so no longer than it would have.
    fn forget_goal(&mut self, until: Moment) {
        let earlier = self.goal.filter(|_| self.is_current);
        self.goal = Some((UNKNOWN, earlier.map_or(until, |(_, earlier)| earlier.min(until))));
    }

    /// Records that the connection to a server is new, so messages may have been lost.
    pub(super) fn handle_connected(&mut self, server: ServerId) {
        self.asked.take_if(|(leader, _)| *leader == server);
    }

    /// Records the commit index in an append.
    pub(super) fn handle_append(&mut self, commit: LogIndex, now: Moment) {
        if self.is_current {
            self.goal.get_or_insert((commit, now + LAG_MAX));
        }
    }

    /// Takes a control message, on a leader or a follower. Returns the response.
    pub(super) fn handle_control(
        &mut self,
        group: &mut RaftGroup,
        from: ServerId,
        bytes: &[u8],
    ) -> Option<ReplicaOutput> {
        match bytes {
            [ASK_END] if !self.askers.contains(&from) => self.askers.push(from),
            [END, index @ ..] => {
                self.unanswered.take_if(|server| *server == from)?;
                let (goal, _) = self.goal.as_mut().filter(|_| self.asked.is_some_and(|(leader, _)| leader == from))?;
                if self.may_get_old_answer {
                    // It may have waited out a partition. The earlier question may also be lost, so no second one is certain.
                    self.unanswered = Some(from);
                    self.may_get_old_answer = false;
                    return Some(control(from, Bytes::from_static(&[ASK_END])));
                }
                *goal = u64::from_le_bytes(index.try_into().ok()?);
            }
            [REQUEST_COMMIT] => group.request_commit(),
            _ => {}
        }
        None
    }

    /// Tells the followers that have asked where the log ends, if this replica leads. Not due while it may have a successor.
    pub(super) fn answer_askers(&mut self, group: &RaftGroup) -> impl Iterator<Item = ReplicaOutput> {
        let end = group.leadership().map(|_| group.last_index().to_le_bytes());
        self.askers.drain(..).filter_map(move |to| Some(control(to, [&[END][..], &end?].concat().into())))
    }

    /// Decides whether a follower is current. `leader` is `None` unless it has a live one. Returns a question for that leader.
    pub(super) fn review(
        &mut self,
        leader: Option<(ServerId, Term)>,
        applied: LogIndex,
        servers: &Liveness,
        now: Moment,
    ) -> Option<ReplicaOutput> {
        self.check_leader(servers, now);
        if let Some((_, until)) = self.goal.take_if(|(index, _)| applied >= *index) {
            self.is_current = now < until;
            self.asked.take_if(|_| now >= until);
        }
        if leader.is_none() || leader != self.asked {
            // It stays current for a second, which covers an election.
            self.forget_goal(now + LAG_MAX);
            self.asked = leader;
            self.commit_requested = 0;
        } else if self.is_read && self.goal.is_none() && now >= self.asked_at.0 + ASK_INTERVAL {
            self.forget_goal(now + LAG_MAX.saturating_sub(ASK_INTERVAL));
        } else {
            return None;
        }
        let (server, _) = leader?;
        self.asked_at = (now, servers.last_lost(server, now));
        self.is_read = false;
        self.may_get_old_answer = self.unanswered == Some(server);
        self.unanswered = Some(server);
        Some(control(server, Bytes::from_static(&[ASK_END])))
    }

    /// Responds to a direct get, or lets it wait for the entries up to `last`. Returns a request to the leader.
    pub(super) fn handle_get(
        &mut self,
        applied: &mut Applied,
        input: &Input<'_>,
        is_behind: bool,
        last: LogIndex,
        context: &mut StreamContext<'_>,
    ) -> Option<ReplicaOutput> {
        self.is_read = true;
        let leader = self.asked.filter(|_| is_behind && self.waiting_bytes < WAITING_BYTES_MAX);
        let Some((leader, _)) = leader else {
            applied.answer_direct_get(input, &mut self.long_gets, context);
            return None;
        };
        let get = WaitingGet::new(input, last, context.now.mono);
        self.waiting_bytes += get.len_bytes();
        self.gets.push_back(get);
        self.new_gets += 1;
        (std::mem::replace(&mut self.commit_requested, last) != last)
            .then(|| control(leader, Bytes::from_static(&[REQUEST_COMMIT])))
    }

    /// Whether a get may wait for the follower to become current.
    pub(super) fn can_defer(&self) -> bool {
        !self.is_current() && self.deferred_bytes < WAITING_BYTES_MAX
    }

    pub(super) fn defer(&mut self, input: &Input<'_>, now: Moment) {
        let get = WaitingGet::new(input, UNKNOWN, now);
        self.deferred_bytes += get.len_bytes();
        self.deferred.push_back(get);
    }

    pub(super) fn has_deferred(&self) -> bool {
        !self.deferred.is_empty()
    }

    /// Returns the oldest deferred get if the replica `may_respond`, or if a silent leader would have been replaced by now.
    pub(super) fn take_deferred(&mut self, may_respond: bool, now: Moment) -> Option<WaitingGet> {
        let get = self.deferred.pop_front_if(|get| may_respond || now >= get.arrived + SILENCE_MAX)?;
        self.deferred_bytes -= get.len_bytes();
        Some(get)
    }

    /// Responds to the gets of this round whose keys no entry in flight can change.
    pub(super) fn answer_quiet_keys(
        &mut self,
        applied: &mut Applied,
        group: &RaftGroup,
        context: &mut StreamContext<'_>,
    ) {
        let count = std::mem::take(&mut self.new_gets).min(self.gets.len());
        // The entries of an incomplete round count as applied, and have not changed the store yet.
        if count == 0 || applied.has_incomplete_round() {
            return;
        }
        let Some(unapplied) = group.all_unapplied() else { return };
        let changing = self.changing.get_or_insert_default();
        changing.follow(unapplied);
        let limits = applied.store().config().limits;
        let pushes_out = !limits.refuses_new && limits.msgs_max.or(limits.bytes_max).is_some();
        for get in self.gets.split_off(self.gets.len() - count) {
            let key = jetstream::only_key(&get.input());
            if key.is_some_and(|key| changing.last_change(key, pushes_out) <= group.applied_index()) {
                self.waiting_bytes -= get.len_bytes();
                applied.answer_direct_get(&get.input(), &mut self.long_gets, context);
            } else {
                self.gets.push_back(get);
            }
        }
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
            if let Some(applied) = &mut applied {
                applied.answer_direct_get(&get.input(), &mut self.long_gets, context);
            }
        }
        if self.long_gets.deadline().is_some() {
            match applied.and_then(Applied::direct_gets) {
                Some(mut gets) => self.long_gets.advance(&mut gets, context),
                None => self.long_gets.reject_all(context),
            }
        }
    }

    pub(super) fn shrink(&mut self) {
        self.gets.shrink_to_fit();
        self.deferred.shrink_to_fit();
        self.changing = None;
    }

    /// Returns when a review is due without an input.
    pub(super) fn next_deadline(&self) -> Option<Moment> {
        let lag = self.goal.filter(|_| self.is_current).map(|(_, until)| until);
        let waiting = self.gets.front().map(|get| get.arrived + LAG_MAX);
        let deferred = self.deferred.front().map(|get| get.arrived + SILENCE_MAX);
        [lag, waiting, deferred, self.quorum_due, self.long_gets.deadline()].into_iter().flatten().min()
    }
}
