//! [`OpenPulls`]: the pull requests of one account that may still wait at leaders on other servers.
//!
//! Only a leader has its waiting requests. If it dies, its successor cannot end them, and the clients wait until they miss two
//! heartbeats. So another server remembers each request. It does not see the responses, and therefore also keeps requests that
//! have ended: each until it would expire, and only the latest ones of a connection.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use clock::Moment;
use jetstream_api::Nanos;
use jetstream_api::pull::decode_next;
use jetstream_meta::ClusterMetadata;
use raft_group::{Bug, Incarnation, ServerId, StreamId};

use crate::ClusterView;

/// The requests of an account that wait, and those that are lost. The clients of further ones rely on their heartbeats.
const PULLS_MAX: usize = 65_536;
const REPLY_BYTES_MAX: usize = 512;

/// The requests for one consumer from a client, and from another server, which speaks for many clients.
const OF_CLIENT_MAX: usize = 64;
const OF_PEER_MAX: usize = 1024;

/// How long a request is remembered if it expires later, or never.
const AGE_MAX: Duration = Duration::from_hours(1);

/// How often expired requests are removed.
const SWEEP_PAUSE: Duration = Duration::from_secs(10);

/// How long a status waits for interest in its reply subject. A leafnode of the lost server must first connect to another one.
const INTEREST_WAIT_MAX: Duration = Duration::from_secs(10);

/// The process in which a request waits.
pub type Holder = (ServerId, Incarnation);

/// One pull request.
#[derive(Debug)]
pub struct Pull {
    stream: StreamId,
    reply: Box<[u8]>,
    /// `None` if it has found no leader.
    holder: Option<Holder>,
    /// When it is forgotten.
    until: Moment,
}

impl Pull {
    /// Reads a pull request that has gone to `holder`, or has found no leader. Returns `None` unless its client may wait.
    pub fn read(reply: &[u8], payload: &[u8], stream: StreamId, holder: Option<Holder>, now: Moment) -> Option<Self> {
        let request = decode_next(payload).ok()?;
        let waits = match holder {
            Some(_) => !request.no_wait || request.expires > Nanos::ZERO,
            // A client that expects heartbeats continues to wait for them after "no responders".
            None => request.idle_heartbeat > Nanos::ZERO,
        };
        let until = now + request.expires.positive().map_or(AGE_MAX, |span| span.min(AGE_MAX));
        (waits && !reply.is_empty()).then(|| Self { stream, reply: reply.into(), holder, until })
    }
}

/// A connection that pulls from one consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Puller {
    /// The ID of the connection.
    pub connection: u64,
    /// Whether it comes from another server.
    pub is_peer: bool,
    /// Consumers whose subjects have the same hash only share a limit.
    pub subject_hash: u64,
}

/// The requests of one account.
#[derive(Debug, Default)]
pub struct OpenPulls {
    /// Oldest first.
    waiting: BTreeMap<Puller, VecDeque<Pull>>,
    waiting_count: usize,
    /// The holders in `waiting`, so that finding none offline needs no look at the requests.
    holders: Vec<Holder>,
    /// Requests that wait for the next leader of their stream.
    lost: Vec<Pull>,
    sweep_at: Moment,
}

impl OpenPulls {
    /// Adds a request. It replaces an earlier one with its reply subject, since one status makes a client pull again.
    pub fn insert(&mut self, puller: Puller, pull: Pull, now: Moment, has_receiver: impl Fn(&[u8]) -> bool) {
        if now >= self.sweep_at {
            self.sweep_at = now + SWEEP_PAUSE;
            self.extract(|pull| pull.until <= now);
        }
        if pull.reply.len() > REPLY_BYTES_MAX || self.waiting_count >= PULLS_MAX {
            return;
        }
        let Some(holder) = pull.holder else { return self.keep_lost([pull]) };
        if !self.holders.contains(&holder) {
            self.holders.push(holder);
        }
        let pulls = self.waiting.entry(puller).or_default();
        self.waiting_count -= pulls.len();
        if let Some(earlier) = pulls.iter().rposition(|it| it.reply == pull.reply) {
            pulls.remove(earlier);
        }
        let max = if puller.is_peer { OF_PEER_MAX } else { OF_CLIENT_MAX };
        if pulls.len() >= max {
            // A quarter becomes free, so that few requests pay for the lookups.
            pulls.retain(|it| it.until > now && has_receiver(&it.reply));
            pulls.drain(..pulls.len().saturating_sub(max / 4 * 3));
        }
        pulls.push_back(pull);
        self.waiting_count += pulls.len();
    }

    /// Takes out the requests that are lost, now or since an earlier call.
    pub fn take_lost(&mut self, is_running: impl Fn(Holder) -> bool) -> Vec<Pull> {
        let gone: Vec<_> = self.holders.extract_if(.., |holder| !is_running(*holder)).collect();
        if !gone.is_empty() {
            let lost = self.extract(|pull| pull.holder.is_some_and(|holder| gone.contains(&holder)));
            self.keep_lost(lost);
        }
        std::mem::take(&mut self.lost)
    }

    /// Keeps lost requests for the next call of [`Self::take_lost`].
    pub fn keep_lost(&mut self, pulls: impl IntoIterator<Item = Pull>) {
        let room = PULLS_MAX.saturating_sub(self.lost.len());
        self.lost.extend(pulls.into_iter().take(room));
    }

    fn extract(&mut self, is_taken: impl Fn(&Pull) -> bool) -> Vec<Pull> {
        let mut taken = Vec::new();
        self.waiting.retain(|_, pulls| {
            if pulls.iter().any(&is_taken) {
                let (gone, kept): (VecDeque<_>, _) = std::mem::take(pulls).into_iter().partition(&is_taken);
                taken.extend(gone);
                *pulls = kept;
            }
            !pulls.is_empty()
        });
        self.waiting_count -= taken.len();
        taken
    }
}

/// Returns the reply subjects of the requests whose streams have a new leader, which must get `409 Leadership Change`. It leaves
/// those in `lost` that still wait. `process_of` returns the present process of a live server.
pub fn end_lost_pulls(
    lost: &mut Vec<Pull>,
    (cluster, metadata): (&impl ClusterView, &ClusterMetadata),
    now: Moment,
    process_of: impl Fn(ServerId) -> Option<Holder>,
    has_receiver: impl Fn(&[u8]) -> bool,
) -> BTreeSet<Box<[u8]>> {
    let mut leaders: BTreeMap<StreamId, Option<Holder>> = BTreeMap::new();
    let mut ended = BTreeSet::new();
    lost.retain_mut(|pull| {
        let Some(record) = metadata.stream(pull.stream).filter(|_| now < pull.until) else { return false };
        let leader = *leaders.entry(record.id).or_insert_with(|| process_of(cluster.leader_of(record)?));
        // A leader that was only silent for a while still has the request.
        if leader.is_none() || leader == pull.holder {
            return !Bug::LostPullsForgotten.is_on();
        }
        if !has_receiver(&pull.reply) {
            pull.until = pull.until.min(now + INTEREST_WAIT_MAX);
            return true;
        }
        ended.insert(std::mem::take(&mut pull.reply));
        false
    });
    ended
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLIENT: Puller = Puller { connection: 1, is_peer: false, subject_hash: 0 };

    fn pull(reply: &str, server: u64) -> Pull {
        let (holder, until) = (Some((ServerId(server), Incarnation(1))), Moment::default() + SWEEP_PAUSE);
        Pull { stream: StreamId(1), reply: reply.as_bytes().into(), holder, until }
    }

    fn lost_with(pulls: &mut OpenPulls, server: u64) -> Vec<String> {
        let lost = pulls.take_lost(|holder| holder.0 != ServerId(server));
        lost.iter().map(|pull| String::from_utf8_lossy(&pull.reply).into_owned()).collect()
    }

    #[test]
    fn a_request_is_lost_once_and_only_with_the_server_of_its_latest_repetition() {
        let mut pulls = OpenPulls::default();
        for (reply, server) in [("a", 1), ("b", 1), ("a", 2), ("b", 1)] {
            pulls.insert(CLIENT, pull(reply, server), Moment::default(), |_| true);
        }
        assert!(lost_with(&mut pulls, 3).is_empty());
        assert_eq!(lost_with(&mut pulls, 1), ["b"]);
        assert!(lost_with(&mut pulls, 1).is_empty());
        assert_eq!(lost_with(&mut pulls, 2), ["a"]);
    }

    #[test]
    fn requests_that_have_ended_do_not_displace_one_that_waits() {
        let mut pulls = OpenPulls::default();
        for number in 0..10 * OF_CLIENT_MAX {
            pulls.insert(CLIENT, pull(&number.to_string(), 1), Moment::default(), |reply| reply == b"0");
        }
        let lost = lost_with(&mut pulls, 1);
        assert!(lost.len() <= OF_CLIENT_MAX && lost[0] == "0", "{lost:?}");
    }

    #[test]
    fn the_table_is_bounded_and_expired_requests_make_room() {
        let mut pulls = OpenPulls::default();
        for connection in 0..=PULLS_MAX as u64 {
            pulls.insert(Puller { connection, ..CLIENT }, pull("old", 1), Moment::default(), |_| true);
        }
        assert_eq!(pulls.waiting.len(), PULLS_MAX);
        pulls.insert(CLIENT, pull("new", 1), Moment::default() + SWEEP_PAUSE, |_| true);
        assert_eq!(lost_with(&mut pulls, 1), ["new"]);
    }
}
