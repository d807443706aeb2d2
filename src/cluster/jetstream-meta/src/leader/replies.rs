//! [`Replies`]: responses that wait for a commit, for the other servers, or for a stream.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use jetstream_api::{ApiError, ErrorCode};
use raft_group::{ServerId, StreamId};

use super::Effect;
use crate::record::StreamRecord;
use crate::request::{Done, RequestId};

/// How long a response waits for servers that have not applied its change.
const SPREAD_MAX: Duration = Duration::from_millis(500);

/// How long a request waits for its stream to serve. The stream stays in the metadata after that.
const SERVING_MAX: Duration = Duration::from_secs(30);

/// How long the response to a creation waits for replicas on live servers after the stream serves. A client that has
/// the response expects the stream to survive the loss of any server.
const REPLICAS_MAX: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Replies {
    /// Effects, by the revision that must be committed.
    committed: BTreeMap<u64, Vec<Effect>>,
    /// Effects, by the revision that all live servers should have.
    spread: BTreeMap<u64, Vec<Effect>>,
    /// Recent revisions, and when waiting for them ends.
    recent: VecDeque<(u64, Moment)>,
    /// The latest revision for which waiting has ended.
    overdue: u64,
    waiting: BTreeMap<StreamId, Vec<Waiter>>,
    removals: Vec<Removal>,
    /// The number of requests without a response.
    open: usize,
}

/// A request that ends when its stream serves.
struct Waiter {
    request: RequestId,
    config_version: u64,
    revision: u64,
    deadline: Moment,
    /// Whether the stream serves, and only replicas are missing.
    is_served: bool,
    done: Done,
}

/// A request that ends when a server no longer votes in the meta group.
///
/// Until then the server counts for the quorum, and an operator who stops the next one on the response could lose that.
struct Removal {
    server: ServerId,
    revision: u64,
    response: Effect,
}

impl Replies {
    pub(super) fn open(&self) -> usize {
        self.open
    }

    pub(super) fn after_commit(&mut self, revision: u64, effect: Effect) {
        debug_assert!(!matches!(effect, Effect::Respond(..)), "responses wait in `spread`, where they are counted");
        self.committed.entry(revision).or_default().push(effect);
    }

    pub(super) fn after_spread(&mut self, revision: u64, effect: Effect) {
        self.open += usize::from(matches!(effect, Effect::Respond(..)));
        self.spread.entry(revision).or_default().push(effect);
    }

    pub(super) fn when_serving(
        &mut self,
        request: RequestId,
        record: &StreamRecord,
        done: Done,
        revision: u64,
        now: Moment,
    ) {
        let config_version = record.config_version;
        let deadline = now + SERVING_MAX;
        let mut waiter = Waiter { request, config_version, revision, deadline, is_served: false, done };
        let waiters = self.waiting.entry(record.id).or_default();
        // A leader reports each version once. A repeated creation that comes after the report would wait for it in vain.
        if let Some(first) = waiters.iter().find(|it| it.is_served && it.config_version >= config_version) {
            waiter.is_served = true;
            waiter.deadline = first.deadline;
            waiter.done.responder = first.done.responder;
        }
        self.open += 1;
        waiters.push(waiter);
    }

    pub(super) fn when_removed(&mut self, server: ServerId, revision: u64, request: RequestId, done: Done) {
        self.open += 1;
        self.removals.push(Removal { server, revision, response: Effect::Respond(request, Ok(done)) });
    }

    /// Ends the removals of the servers for which `is_removed` holds.
    pub(super) fn review_removals(&mut self, is_removed: impl Fn(ServerId) -> bool) {
        for removal in self.removals.extract_if(.., |removal| is_removed(removal.server)) {
            self.spread.entry(removal.revision).or_default().push(removal.response);
        }
    }

    pub(super) fn is_awaited(&self, stream: StreamId) -> bool {
        self.waiting.contains_key(&stream)
    }

    /// Whether the request that has created `stream` still waits.
    pub(super) fn is_new(&self, stream: StreamId) -> bool {
        self.waiting
            .get(&stream)
            .into_iter()
            .flatten()
            .any(|it| it.config_version == 1 && it.done.is_changed && !it.is_served)
    }

    pub(super) fn handle_serving(
        &mut self,
        record: &Arc<StreamRecord>,
        server: ServerId,
        config_version: u64,
        now: Moment,
    ) {
        let waiters = self.waiting.get_mut(&record.id).into_iter().flatten();
        for waiter in waiters.filter(|waiter| waiter.config_version <= config_version) {
            waiter.done.streams = vec![record.clone()];
            waiter.done.responder = Some(server);
            let timeout = if config_version == 1 { REPLICAS_MAX } else { Duration::ZERO };
            waiter.is_served = true;
            waiter.deadline = waiter.deadline.min(now + timeout);
        }
    }

    /// Ends the requests for a stream that have all they wait for, or have waited long enough.
    pub(super) fn review(&mut self, stream: StreamId, has_replicas: bool, now: Moment) {
        for waiter in self.take(stream, |waiter| (waiter.is_served && has_replicas) || now >= waiter.deadline) {
            let result = if waiter.is_served { Ok(waiter.done) } else { Err(ErrorCode::ClusterNotLeader.error()) };
            self.after_spread(waiter.revision, Effect::Respond(waiter.request, result));
        }
    }

    pub(super) fn newest_awaited(&self) -> Option<StreamId> {
        self.waiting.keys().next_back().copied()
    }

    pub(super) fn awaited(&self) -> Vec<StreamId> {
        self.waiting.keys().copied().collect()
    }

    /// Ends the requests that wait for a stream which `revision` drops.
    pub(super) fn fail(&mut self, stream: StreamId, revision: u64, error: &ApiError) {
        for waiter in self.take(stream, |_| true) {
            self.after_spread(revision, Effect::Respond(waiter.request, Err(error.clone())));
        }
    }

    /// Returns the effects that are due when this server has applied `own`, and all other live ones `others`.
    pub(super) fn release(&mut self, own: u64, others: u64, now: Moment, effects: &mut VecDeque<Effect>) {
        if own > self.recent.back().map_or(self.overdue, |(revision, _)| *revision) {
            self.recent.push_back((own, now + SPREAD_MAX));
        }
        while let Some((revision, _)) = self.recent.pop_front_if(|(revision, end)| *revision <= others || now >= *end) {
            self.overdue = revision;
        }
        debug_assert!(
            self.open == 0 || !self.spread.is_empty() || !self.waiting.is_empty() || !self.removals.is_empty(),
            "each open request waits for something"
        );
        debug_assert!(
            self.recent.iter().all(|(revision, _)| *revision > self.overdue),
            "waiting ends in the order of revisions"
        );
        for (all, reached) in [(&mut self.committed, own), (&mut self.spread, self.overdue)] {
            while let Some(due) = all.first_entry().filter(|first| *first.key() <= reached) {
                self.open -= due.get().iter().filter(|effect| matches!(effect, Effect::Respond(..))).count();
                effects.extend(due.remove());
            }
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.recent.front().map(|(_, end)| *end)
    }

    /// Ends all requests when the leadership ends. Those whose changes are committed keep their results.
    pub(super) fn end(self, applied: u64) -> impl Iterator<Item = Effect> {
        let unknown = |request| Effect::Respond(request, Err(ErrorCode::ClusterNotAvail.error()));
        let spread = self.spread.into_iter().flat_map(|(revision, all)| all.into_iter().map(move |it| (revision, it)));
        // No revision shows that a removal is complete.
        let spread = spread.chain(self.removals.into_iter().map(|removal| (u64::MAX, removal.response)));
        let spread = spread.filter_map(move |(revision, effect)| match effect {
            effect if revision <= applied => Some(effect),
            Effect::Respond(request, _) => Some(unknown(request)),
            Effect::Control(..) | Effect::Query(..) => None,
        });
        spread.chain(self.waiting.into_values().flatten().map(move |waiter| unknown(waiter.request)))
    }

    fn take(&mut self, stream: StreamId, is_due: impl Fn(&Waiter) -> bool) -> Vec<Waiter> {
        let Some(waiters) = self.waiting.get_mut(&stream) else { return Vec::new() };
        debug_assert!(!waiters.is_empty(), "a stream is awaited only while a request waits");
        let due: Vec<_> = waiters.extract_if(.., |waiter| is_due(waiter)).collect();
        if waiters.is_empty() {
            self.waiting.remove(&stream);
        }
        self.open -= due.len();
        due
    }
}
