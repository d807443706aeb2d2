//! [`OpenPulls`]: the pull requests of one account that may still wait, and would be lost with a leader.
//!
//! Only a leader has its waiting requests. If it dies, its successor cannot end them, and the clients wait until they miss two
//! heartbeats. So another server remembers each request until it ends, see [`EndedBy`]. In doubt, a request counts as open: a
//! needless status costs its client a request, but a missing one stalls it.
//!
//! So a request that has ended, but not expired, can get the status if:
//!
//! - it expects heartbeats, and has ended with 503 or `409 Server Shutdown`, after which clients continue to wait;
//! - it shared its reply subject with another open request, and has ended with a status or by `max_bytes`;
//! - its messages have a pin ID, and fill `max_bytes` exactly;
//! - it was relayed again during a change of leader;
//! - it came through a gateway, a leafnode or a server without JetStream, and its leader died just after serving it.
//!
//! A request on those ways gets no status if its last message was lost with the leader, but the notice of its end was
//! not. A request can also miss the status if several clients share its reply subject. Only missing heartbeats end its wait then.

mod filter;
mod owed;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use jetstream_api::Nanos;
use jetstream_api::api_subjects::ACK_PREFIX;
use jetstream_api::pull::decode_next;
use jetstream_meta::ClusterMetadata;
use raft_group::{Bug, Incarnation, ServerId, StreamId};

use crate::ClusterView;
pub use filter::ReplyFilter;
use owed::Owed;
pub use owed::PullResponse;

/// The entries of an account, and of one reply subject. The clients of further ones rely on their heartbeats.
const PULLS_MAX: usize = 65_536;
const OF_REPLY_MAX: usize = 256;
const NAME_BYTES_MAX: usize = 512;
const WITNESSES_MAX: usize = 64;

/// How long a request is remembered if it expires later, or never.
const AGE_MAX: Duration = Duration::from_hours(1);

/// How long an expired request stays, so that its status is not counted for the next one with its reply subject.
const STATUS_DELAY_MAX: Duration = Duration::from_secs(5);

/// How often expired requests are removed.
const SWEEP_PAUSE: Duration = Duration::from_secs(10);

/// How long a status waits for interest in its reply subject. A leafnode of the lost server must first connect to another one.
const INTEREST_WAIT_MAX: Duration = Duration::from_secs(10);

/// The process in which a request waits.
pub type Holder = (ServerId, Incarnation);

/// The process that leads each stream, if one does. Deleted streams are missing.
pub type StreamLeaders = BTreeMap<StreamId, Option<Holder>>;

/// How this server learns that a request has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndedBy {
    /// The client is connected here, so the responses arrive here.
    ReceivedResponses,
    /// The responses may take another way. This server is a [`Witness`].
    Notice,
    /// This server is the leader, and counts for the witnesses.
    OwnResponses,
}

/// A server that remembers a request, and needs the leader's notice of its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Witness {
    /// It has relayed the request on the route connection with this ID.
    Sender(u64),
    /// It has relayed the request from another cluster.
    Entrance(ServerId),
    /// The leader has sent it a copy.
    Copy(ServerId),
}

/// Where a request comes from, and where it goes.
#[derive(Clone, Copy, Debug)]
pub struct PullPath<'a> {
    /// The ID of the connection that has brought it.
    pub connection: u64,
    pub stream: StreamId,
    /// `STREAM.CONSUMER`.
    pub consumer: &'a [u8],
    /// `None` if it has found no leader, or has found it here.
    pub holder: Option<Holder>,
    pub ended_by: EndedBy,
}

/// The requests for one consumer that share a reply subject. One status makes their client pull again.
#[derive(Debug)]
pub struct Pull {
    connection: u64,
    stream: StreamId,
    consumer: Box<[u8]>,
    holder: Option<Holder>,
    ended_by: EndedBy,
    owed: Owed,
    expects_heartbeats: bool,
    /// Whether it waits for the next leader of its stream.
    is_lost: bool,
    /// When its client stops waiting.
    until: Moment,
    /// Higher for later requests.
    number: u64,
    /// Each with the number of requests that it knows.
    witnesses: Vec<(Witness, u64)>,
}

impl Pull {
    /// Reads a pull request. Returns `None` if it has found no leader, and its client does not wait for one.
    pub fn read(path: PullPath<'_>, payload: &[u8], now: Moment) -> Option<Self> {
        let PullPath { connection, stream, consumer, holder, ended_by } = path;
        // A request that is rejected or does not wait counts too, or its responses would end another one.
        let (request, is_valid) = decode_next(payload).map_or_else(|_| (Default::default(), false), |it| (it, true));
        let without_expiry = if is_valid && !request.no_wait { AGE_MAX } else { Duration::ZERO };
        let until = now + request.expires.positive().map_or(without_expiry, |span| span.min(AGE_MAX));
        let expects_heartbeats = request.idle_heartbeat > Nanos::ZERO;
        let is_lost = holder.is_none() && ended_by != EndedBy::OwnResponses;
        // A client that expects heartbeats continues to wait for them after "no responders".
        (!is_lost || expects_heartbeats).then(|| Self {
            connection,
            stream,
            consumer: consumer.into(),
            holder,
            ended_by,
            owed: Owed::of(&request),
            expects_heartbeats,
            is_lost,
            until,
            number: 0,
            witnesses: Vec::new(),
        })
    }

    /// Notes that a witness knows `count` more of the requests.
    pub fn add_witness(&mut self, witness: Witness, count: u64) {
        if let Some((_, known)) = self.witnesses.iter_mut().find(|(it, _)| *it == witness) {
            *known += count;
        } else if self.witnesses.len() < WITNESSES_MAX {
            self.witnesses.push((witness, count));
        }
    }

    /// The witnesses, each with the number of requests that it knows.
    pub fn witnesses(&self) -> &[(Witness, u64)] {
        &self.witnesses
    }

    /// `STREAM.CONSUMER`.
    pub fn consumer(&self) -> &[u8] {
        &self.consumer
    }

    fn is_continued_by(&self, next: &Self) -> bool {
        (self.stream, self.ended_by, &self.consumer) == (next.stream, next.ended_by, &next.consumer)
            && (self.holder == next.holder || !(self.is_lost || next.is_lost))
    }

    fn continue_with(&mut self, next: Self) {
        self.owed.add(next.owed);
        self.holder = next.holder;
        self.number = next.number;
        self.until = self.until.max(next.until);
        self.expects_heartbeats |= next.expects_heartbeats;
        for (witness, count) in next.witnesses {
            self.add_witness(witness, count);
        }
    }

    fn may_get(&self, response: PullResponse<'_>) -> bool {
        if self.is_lost && self.holder.is_none() {
            return false;
        }
        let PullResponse::Delivery { ack_subject, .. } = response else { return true };
        let is_named = |tokens: &[u8]| tokens.strip_prefix(&*self.consumer).is_some_and(|rest| rest.starts_with(b"."));
        let tokens = ack_subject.strip_prefix(ACK_PREFIX.as_bytes()).unwrap_or_default();
        // The long form begins with a domain and the hash of the account.
        is_named(tokens) || tokens.splitn(3, |byte| *byte == b'.').nth(2).is_some_and(is_named)
    }
}

/// The requests of one account.
#[derive(Debug, Default)]
pub struct OpenPulls {
    by_reply: BTreeMap<Box<[u8]>, Vec<Pull>>,
    filter: Arc<ReplyFilter>,
    count: usize,
    last_number: u64,
    /// The holders of the requests that are not lost, so that finding none offline needs no look at the requests.
    holders: Vec<Holder>,
    /// The reply subjects that may have lost requests.
    lost: BTreeSet<Box<[u8]>>,
    sweep_at: Moment,
}

impl OpenPulls {
    /// Returns a filter that follows the reply subjects of this table.
    pub fn filter(&self) -> Arc<ReplyFilter> {
        Arc::clone(&self.filter)
    }

    /// Adds a request. This must precede its first response.
    pub fn insert(&mut self, reply: &[u8], mut pull: Pull, now: Moment) {
        if reply.is_empty() || reply.len().max(pull.consumer.len()) > NAME_BYTES_MAX {
            return;
        }
        if now >= self.sweep_at {
            self.sweep_at = now + SWEEP_PAUSE;
            self.retain(|pull| now < pull.until + STATUS_DELAY_MAX);
        }
        if self.count >= PULLS_MAX {
            self.make_room();
        }
        self.last_number += 1;
        pull.number = self.last_number;
        if pull.is_lost {
            self.lost.insert(reply.into());
        }
        if let Some(holder) = pull.holder.filter(|holder| !self.holders.contains(holder)) {
            self.holders.push(holder);
        }
        let pulls = self.by_reply.entry(reply.into()).or_insert_with(|| {
            self.filter.add(reply);
            Vec::with_capacity(1)
        });
        if let Some(earlier) = pulls.iter_mut().find(|it| it.is_continued_by(&pull)) {
            earlier.continue_with(pull);
        } else if pulls.len() < OF_REPLY_MAX {
            pulls.push(pull);
            self.count += 1;
        }
    }

    /// Undoes the insertion of a request that could not be sent.
    pub fn withdraw(&mut self, reply: &[u8], pull: &Pull) {
        let find = |pulls: &[Pull]| pulls.iter().position(|it| it.is_continued_by(pull));
        self.reduce(reply, find, |it| it.owed.subtract(pull.owed));
    }

    /// Counts a response. Returns the requests that it ends.
    pub fn handle_response(&mut self, reply: &[u8], ended_by: EndedBy, response: PullResponse<'_>) -> Option<Pull> {
        let find = |pulls: &[Pull]| {
            let is_meant = |it: &Pull| it.ended_by == ended_by && it.may_get(response);
            let last = pulls.iter().rposition(is_meant)?;
            // A status does not name its consumer.
            pulls[..last].iter().all(|it| !is_meant(it) || it.consumer == pulls[last].consumer).then_some(last)
        };
        self.reduce(reply, find, |it| it.owed.count(response, it.expects_heartbeats))
    }

    /// Takes a leader's notice that `count` requests have ended. Later ones with their reply subject may be on their way to it.
    pub fn handle_notice(&mut self, reply: &[u8], consumer: &[u8], count: u64) {
        let is_meant = |it: &Pull| it.ended_by == EndedBy::Notice && *it.consumer == *consumer;
        self.reduce(reply, |pulls| pulls.iter().position(is_meant), |it| it.owed.end_requests(count));
    }

    /// Marks the requests whose holders are gone. Returns the streams of all lost requests.
    pub fn find_lost(&mut self, is_running: impl Fn(Holder) -> bool) -> BTreeSet<StreamId> {
        let gone: Vec<_> = self.holders.extract_if(.., |holder| !is_running(*holder)).collect();
        if !gone.is_empty() {
            for (reply, pulls) in &mut self.by_reply {
                for pull in pulls.iter_mut().filter(|it| it.holder.is_some_and(|holder| gone.contains(&holder))) {
                    pull.is_lost = true;
                    self.lost.insert(reply.clone());
                }
            }
        }
        let pulls = self.lost.iter().filter_map(|reply| self.by_reply.get(reply)).flatten();
        pulls.filter(|it| it.is_lost).map(|it| it.stream).collect()
    }

    /// Reviews the lost requests for `streams`. Returns the reply subjects of those whose streams have a new leader, which must get
    /// `409 Leadership Change`.
    pub fn end_lost(
        &mut self,
        streams: &BTreeSet<StreamId>,
        leaders: &StreamLeaders,
        now: Moment,
        has_receiver: impl Fn(&[u8]) -> bool,
    ) -> BTreeSet<Box<[u8]>> {
        let mut ended = BTreeSet::new();
        self.lost.retain(|reply| {
            let Some(pulls) = self.by_reply.get_mut(reply) else { return false };
            self.count -= pulls.len();
            pulls.retain_mut(|pull| {
                if !pull.is_lost || !streams.contains(&pull.stream) {
                    return true;
                }
                let Some(leader) = leaders.get(&pull.stream).filter(|_| now < pull.until) else { return false };
                // A leader that was only silent for a while still has the request.
                if leader.is_none() || *leader == pull.holder {
                    return !Bug::LostPullsForgotten.is_on();
                }
                if !has_receiver(reply) {
                    pull.until = pull.until.min(now + INTEREST_WAIT_MAX);
                    return true;
                }
                ended.insert(reply.clone());
                false
            });
            self.count += pulls.len();
            let has_lost = pulls.iter().any(|it| it.is_lost);
            if pulls.is_empty() {
                self.by_reply.remove(reply);
                self.filter.remove(reply);
            }
            has_lost
        });
        ended
    }

    /// Changes the entry that `find` chooses, and takes it out if nothing is owed to it any more.
    fn reduce(
        &mut self,
        reply: &[u8],
        find: impl FnOnce(&[Pull]) -> Option<usize>,
        change: impl FnOnce(&mut Pull),
    ) -> Option<Pull> {
        let pulls = self.by_reply.get_mut(reply)?;
        let index = find(pulls)?;
        change(&mut pulls[index]);
        if !pulls[index].owed.is_nothing() {
            return None;
        }
        let ended = pulls.remove(index);
        self.count -= 1;
        if pulls.is_empty() {
            self.by_reply.remove(reply);
            self.lost.remove(reply);
            self.filter.remove(reply);
        }
        Some(ended)
    }

    /// Forgets a quarter: the entries that have the most successors from their connection for their consumer. Requests whose end
    /// goes unnoticed, as with a leader that sends no notices, therefore do not displace those of a quiet client.
    fn make_room(&mut self) {
        let mut pulls: Vec<_> = self.by_reply.values().flatten().collect();
        pulls.sort_unstable_by_key(|&it| (it.connection, &it.consumer, Reverse(it.number)));
        let groups = pulls.chunk_by(|one, other| one.connection == other.connection && one.consumer == other.consumer);
        let mut ranked: Vec<_> =
            groups.flat_map(|group| group.iter().map(|it| Reverse(it.number)).enumerate()).collect();
        ranked.sort_unstable();
        let dropped: BTreeSet<_> = ranked.iter().skip(PULLS_MAX / 4 * 3).map(|(_, number)| number.0).collect();
        self.retain(|pull| !dropped.contains(&pull.number));
    }

    fn retain(&mut self, is_kept: impl Fn(&Pull) -> bool) {
        self.count = 0;
        self.by_reply.retain(|reply, pulls| {
            pulls.retain(&is_kept);
            self.count += pulls.len();
            if pulls.is_empty() {
                self.lost.remove(reply);
                self.filter.remove(reply);
            }
            !pulls.is_empty()
        });
    }
}

/// Looks up the leaders for [`OpenPulls::end_lost`]. `process_of` returns the present process of a live server.
pub fn stream_leaders(
    streams: &BTreeSet<StreamId>,
    cluster: &impl ClusterView,
    metadata: &ClusterMetadata,
    process_of: impl Fn(ServerId) -> Option<Holder>,
) -> StreamLeaders {
    let records = streams.iter().filter_map(|stream| metadata.stream(*stream));
    records.map(|record| (record.id, cluster.leader_of(record).and_then(&process_of))).collect()
}
