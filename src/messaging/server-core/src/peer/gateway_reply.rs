//! Replies that find their way to another cluster before the interest in them has arrived.
//!
//! The requesting server turns the reply subject into `_GR_.<cluster>.<server>.<reply>`. The server that delivers the
//! request removes the prefix, remembers it, and sends the response to that server.
//!
//! The account remembers the prefixes, because a response may come from another connection than the one that received
//! the request. It returns them with the match, so other messages pay nothing. Requests get the prefix for 2 s after
//! any new subscription in their account. If its subscriptions change all the time, all its requests therefore have it.

use std::collections::VecDeque;
use std::ops::{Index, RangeFrom};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use clock::Moment;
use hashbrown::HashMap;
use jetstream_api::api_subjects::ACK_PREFIX;
use jetstream_api::short_hash;
use memory_budget::Fanout;
use meter::Charge;
use parking_lot::Mutex;
use protocol::{Queues, Word, WordBuf};

use super::{Ingress, Peer, PeerKind, to_peer};
use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::deliver::{Message, Publisher, deliver};
use crate::imports::deliver_matching;

pub(crate) const GATEWAY_REPLIES: &[u8] = b"_GR_.";
/// What a server with gateways announces to its leafnodes.
pub(crate) const GATEWAY_REPLY_INTEREST: &str = "_GR_.>";

const HASH_LENGTH: usize = 6;
const PREFIX_LENGTH: usize = GATEWAY_REPLIES.len() + 2 * (HASH_LENGTH + 1);
/// How long interest may take to reach another cluster.
const PROPAGATION: Duration = Duration::from_secs(2);
/// What a remembered prefix takes in the two tables, beside its reply subject.
const REDIRECT_BYTES: usize = 128;

/// Identifies a cluster or a server in reply subjects.
pub type NameHash = [u8; HASH_LENGTH];

/// The hash of a cluster's name or a server's ID.
pub fn name_hash(name: &str) -> NameHash {
    short_hash(name).as_bytes().first_chunk().copied().unwrap_or_default()
}

/// This server among the clusters of a supercluster.
#[derive(Debug)]
pub struct Gateways {
    cluster: NameHash,
    server: NameHash,
    /// What the reply subjects that lead to this server start with.
    prefix: WordBuf,
    outbound: ArcSwap<Vec<Arc<Peer>>>,
}

impl Gateways {
    /// A server that has no connection to another cluster yet.
    pub fn new(cluster: &str, server_id: &str) -> Self {
        let cluster = name_hash(cluster);
        let server = name_hash(server_id);
        let prefix = Word::escaped(&[GATEWAY_REPLIES, &cluster, b".", &server, b"."].concat()).into_owned();
        Self { cluster, server, prefix, outbound: ArcSwap::default() }
    }

    /// Adds an outbound connection.
    pub fn add(&self, peer: &Arc<Peer>) {
        self.outbound.rcu(|known| known.iter().chain([peer]).cloned().collect::<Vec<_>>());
    }

    /// Returns the outbound connection to a cluster.
    pub fn to(&self, cluster: &str) -> Option<Arc<Peer>> {
        let hash = name_hash(cluster);
        self.outbound.load().iter().find(|peer| peer.traits.hash == hash && !peer.is_closed()).cloned()
    }

    /// Whether a request with this reply subject has just come from a cluster to which there is no outbound connection, so that a
    /// response would be lost.
    pub fn lacks_way_back(&self, account: &AccountState, reply: &[u8]) -> bool {
        account.interest.gateway_replies.get(reply).is_some_and(|redirect| {
            let is_from = |cluster: &NameHash| redirect.prefix[GATEWAY_REPLIES.len()..].starts_with(cluster);
            !is_from(&self.cluster)
                && !self.outbound.load().iter().any(|peer| is_from(&peer.traits.hash) && !peer.is_closed())
        })
    }

    pub fn remove(&self, peer: &Arc<Peer>) {
        self.outbound.rcu(|known| known.iter().filter(|other| !Arc::ptr_eq(other, peer)).cloned().collect::<Vec<_>>());
    }
}

/// The prefix that a response gets, and until when.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Redirect {
    prefix: [u8; PREFIX_LENGTH],
    pub(crate) until: Moment,
}

impl Redirect {
    /// The reply subject as it has arrived.
    pub(crate) fn prefixed(&self, reply: &Word) -> WordBuf {
        WordBuf::concat([&Word::escaped(&self.prefix), reply])
    }
}

/// What an account remembers for replies across gateways. The locks are leaves.
#[derive(Debug, Default)]
pub(crate) struct GatewayReplies {
    has_redirects: AtomicBool,
    redirects: Mutex<Redirects>,
    has_new_interest: AtomicBool,
    prefixes_until: Mutex<Moment>,
}

#[derive(Debug, Default)]
struct Redirects {
    by_reply: HashMap<Arc<[u8]>, Redirect>,
    oldest_first: VecDeque<(Moment, Arc<[u8]>)>,
    /// Those of `oldest_first`.
    bytes: usize,
    charge: Option<Charge>,
}

impl GatewayReplies {
    /// Remembers the prefix of a reply subject. Returns false if there is no room: the earlier ones are needed first.
    pub(crate) fn insert(&self, prefixed: &[u8], now: Moment, new_charge: impl FnOnce() -> Charge) -> bool {
        let Some((prefix, reply)) = prefixed.split_first_chunk() else { return true };
        let reply: Arc<[u8]> = reply.into();
        let until = now + PROPAGATION;
        let mut redirects = self.redirects.lock();
        redirects.expire(now);
        let bytes = redirects.bytes + REDIRECT_BYTES + reply.len();
        if !redirects.charge.get_or_insert_with(new_charge).resize(bytes as u64) {
            return false;
        }
        redirects.bytes = bytes;
        redirects.by_reply.insert(Arc::clone(&reply), Redirect { prefix: *prefix, until });
        redirects.oldest_first.push_back((until, reply));
        self.has_redirects.store(true, Ordering::Release);
        true
    }

    #[inline]
    pub(crate) fn get(&self, reply: &[u8]) -> Option<Redirect> {
        if !self.has_redirects.load(Ordering::Acquire) {
            return None;
        }
        self.redirects.lock().by_reply.get(reply).copied()
    }

    /// [`Self::get`] for each message without a cached match. Copying a returned `None` of this size would stall the processor.
    #[inline]
    pub(crate) fn find(&self, reply: &[u8], found: &mut Option<Redirect>) {
        *found = None;
        if self.has_redirects.load(Ordering::Acquire) {
            *found = self.get(reply);
        }
    }

    /// Forgets prefixes that have expired, and frees the tables after the last one.
    pub(crate) fn sweep(&self, now: Moment) {
        let mut redirects = self.redirects.lock();
        redirects.expire(now);
        if redirects.oldest_first.is_empty() {
            *redirects = Redirects::default();
            self.has_redirects.store(false, Ordering::Release);
        }
    }

    /// Notes interest that other clusters may not know yet.
    pub(crate) fn record_interest(&self) {
        self.has_new_interest.store(true, Ordering::Release);
    }

    fn has_recent_interest(&self, now: Moment) -> bool {
        let mut until = self.prefixes_until.lock();
        if self.has_new_interest.swap(false, Ordering::AcqRel) {
            *until = now + PROPAGATION;
        }
        now < *until
    }
}

impl Redirects {
    fn expire(&mut self, now: Moment) {
        while let Some((until, reply)) = self.oldest_first.pop_front_if(|(until, _)| *until <= now) {
            self.bytes -= REDIRECT_BYTES + reply.len();
            if self.by_reply.get(&reply).is_some_and(|redirect| redirect.until == until) {
                self.by_reply.remove(&reply);
            }
        }
        // The charge follows the entries, so the tables must not keep the room of a burst.
        if self.oldest_first.capacity() > 4 * self.oldest_first.len() + 1024 {
            self.oldest_first.shrink_to(2 * self.oldest_first.len());
            self.by_reply.shrink_to_fit();
        }
    }
}

/// Whether a subject has the prefix, and something after it.
#[inline]
pub(crate) fn has_prefix(subject: &[u8]) -> bool {
    subject.len() > PREFIX_LENGTH && subject.starts_with(GATEWAY_REPLIES)
}

/// The subject as clients know it.
#[inline]
pub(crate) fn without_prefix<S: AsRef<[u8]> + Index<RangeFrom<usize>, Output = S> + ?Sized>(subject: &S) -> &S {
    if has_prefix(subject.as_ref()) { &subject[PREFIX_LENGTH..] } else { subject }
}

/// The reply subject for another cluster, if it needs a prefix.
pub(crate) fn prefixed(from: &Publisher<'_>, reply: &Word, now: Moment) -> Option<WordBuf> {
    let own = from.view.gateways.as_ref()?;
    let is_exempt = reply.is_empty() || has_prefix(reply) || reply.starts_with(ACK_PREFIX.as_bytes());
    let is_needed = !is_exempt
        && from.account.interest.gateway_replies.has_recent_interest(now)
        && from.account.has_receiver(reply);
    is_needed.then(|| WordBuf::concat([&own.prefix, reply]))
}

/// Passes a message whose subject has the prefix towards the server that it names, or delivers it here.
pub(crate) fn forward(batch: &mut Batch, from: &Publisher<'_>, message: &Message<'_>) -> bool {
    // A leafnode leaves it to its hub, which has announced the prefix.
    let Some(own) = &from.view.gateways else { return to_interested_peers(batch, from, message) };
    let hashes: &[u8] = &message.subject[GATEWAY_REPLIES.len()..PREFIX_LENGTH];
    let cluster = &hashes[..HASH_LENGTH];
    let server = &hashes[HASH_LENGTH + 1..][..HASH_LENGTH];
    let came_by = from.ingress.map(|ingress| ingress.peer.kind);
    let next = if cluster != own.cluster {
        let gateway = own.outbound.load().iter().find(|peer| peer.traits.hash == cluster).cloned();
        match gateway {
            _ if came_by.is_some_and(|kind| !kind.is_leafnode()) => return false,
            None => return to_interested_peers(batch, from, message),
            Some(gateway) => Some(gateway),
        }
    } else if server != own.server && came_by != Some(PeerKind::Route) {
        from.account.interest.route_to(server)
    } else {
        None
    };
    if let Some(peer) = next {
        return to_peer(batch, from, message, &peer, Queues::NONE, Fanout::One);
    }
    // Without a peer, the response of a client has found this very server; it must not be redirected again.
    let ingress = from.ingress.map(|ingress| Ingress { queues: None, is_redirected: true, ..*ingress });
    let from = Publisher { ingress: ingress.as_ref(), follows_redirects: false, ..*from };
    deliver_matching(batch, &from, &message.moved_to(without_prefix(message.subject)))
}

/// Passes a message whose subject has the prefix to the servers with interest in it.
///
/// A subscription to `>` matches that subject too, but must not receive it: its deny rules name subjects without the prefix.
/// It receives the response when the requesting server publishes it, which also serves the queue groups.
fn to_interested_peers(batch: &mut Batch, from: &Publisher<'_>, message: &Message<'_>) -> bool {
    let mut matches = std::mem::take(&mut batch.import_matches);
    matches.clear();
    from.account.interest.matches(message.subject, &mut matches);
    matches.keep_remote_plain();
    let delivered = batch.count_in(from.account, |batch| deliver(batch, from, message, &matches));
    matches.clear();
    batch.import_matches = matches;
    delivered
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_are_those_of_nats_server() {
        assert_eq!(&name_hash("GB"), b"u4xB6R");
    }

    #[test]
    fn requests_without_responses_take_bounded_memory_and_expire() {
        let (replies, start) = (GatewayReplies::default(), Moment::default());
        let meter = meter::Meter::new(8 << 20);
        let is_kept = |number: &u32| {
            replies.insert(format!("_GR_.aaaaaa.bbbbbb.r{number}").as_bytes(), start, || Charge::new(meter.clone()))
        };
        let kept = (0..100_000).filter(is_kept).count();
        assert!((50_000..70_000).contains(&kept), "{kept}");
        assert!((0..kept).all(|number| replies.get(format!("r{number}").as_bytes()).is_some()));
        replies.sweep(start + PROPAGATION);
        assert_eq!(meter.used(), 0);
        assert_eq!(replies.redirects.lock().by_reply.capacity(), 0);
    }
}
