//! Peers that start and stop receiving the interest of an account, and interest that is not a subscription.
//!
//! A peer must receive a subscription before the next message of its client, and the changes of a key in their true
//! order. So each change holds the lock of the account's `Announcer` and appends its lines to the peers' queues at
//! once. Publishers never take this lock, whereas a log of changes that is announced later would need a check for each
//! message.
//!
//! The price is that a subscription which ends within the same read still costs two lines. And the first peer of an
//! account delays its subscribers while the existing keys are collected.

use std::collections::BTreeMap;
use std::sync::Arc;

use account::{AccountName, PeerRules};
use clock::Timestamp;
use parking_lot::MutexGuard;

use super::announced::{AnnouncedInterest, Audience, Source};
use super::{Interest, InterestKey, Matches};
use crate::batch::Batch;
use crate::peer::{Peer, PeerKind};
use crate::subscription::{Receiver, Subscription};

/// Which peers learn of a subject that this server wants without a subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    AllPeers,
    /// Only those on leafnode connections.
    Leafnodes,
}

impl From<Scope> for Source {
    fn from(scope: Scope) -> Self {
        match scope {
            Scope::AllPeers => Self::Local,
            Scope::Leafnodes => Self::ForLeafnodes,
        }
    }
}

/// Announces the changes of an account's interest. Its lock is held around each change, which puts them in one order.
#[derive(Debug, Default)]
pub(super) struct Announcer {
    /// `None` while no peer receives the interest.
    announced: Option<Box<AnnouncedInterest>>,
    /// Subjects that are wanted without a subscription, and by how many.
    standing: BTreeMap<(Box<str>, Scope), u32>,
    /// The weights in queue groups that have no subscription, by subject and group.
    members: BTreeMap<(Box<str>, Box<str>), i64>,
}

impl Announcer {
    #[inline]
    pub(super) fn change(&mut self, batch: Option<&mut Batch>, key: InterestKey<'_>, source: &Source, difference: i64) {
        if let Some(announced) = &mut self.announced {
            announced.change(batch, key, source, difference);
        }
    }

    #[inline]
    pub(super) fn change_subscription(
        &mut self,
        batch: Option<&mut Batch>,
        subscription: &Subscription,
        difference: i64,
    ) {
        let Some(announced) = &mut self.announced else { return };
        let source = match &subscription.receiver {
            Receiver::Internal(receiver) if !receiver.is_announced() => return,
            Receiver::Service(_) if account::is_unlisted_service(subscription.subject()) => return,
            Receiver::Connection(_) | Receiver::Internal(_) => Source::Local,
            Receiver::Service(_) => Source::ForLeafnodes,
        };
        announced.change(
            batch,
            InterestKey { subject: subscription.subject(), queue: subscription.queue() },
            &source,
            difference,
        );
    }
}

impl Interest {
    /// Announces a subject that this server wants without a subscription, until [`Interest::withdraw`].
    pub fn announce(&self, subject: &str, scope: Scope) {
        let mut announcer = self.announcer.lock();
        *announcer.standing.entry((subject.into(), scope)).or_default() += 1;
        self.gateway_replies.record_interest();
        announcer.change(None, InterestKey { subject, queue: None }, &scope.into(), 1);
    }

    /// Undoes one [`Interest::announce`].
    pub fn withdraw(&self, subject: &str, scope: Scope) {
        let mut announcer = self.announcer.lock();
        let Some((key, count)) = announcer.standing.remove_entry(&(subject.into(), scope)) else { return };
        if count > 1 {
            announcer.standing.insert(key, count - 1);
        }
        announcer.change(None, InterestKey { subject, queue: None }, &scope.into(), -1);
    }

    /// Changes the weight of this server in a queue group in which it does not subscribe.
    pub(crate) fn announce_member(&self, subject: &str, queue: &str, difference: i64) {
        let mut announcer = self.announcer.lock();
        let key = (subject.into(), queue.into());
        let weight = announcer.members.remove(&key).unwrap_or(0) + difference;
        announcer.members.extend((weight > 0).then_some((key, weight)));
        announcer.change(None, InterestKey { subject, queue: Some(queue) }, &Source::Local, difference);
    }

    /// Lets a peer receive the interest of `account` that `rules` allow. [`Interest::announce_page`] sends what exists.
    pub fn add_audience(&self, peer: &Arc<Peer>, account: &AccountName, rules: &PeerRules) {
        let announcer = &mut *self.announcer.lock();
        if announcer.announced.is_none() {
            let announced = announcer.announced.insert(Box::default());
            for ((subject, scope), count) in &announcer.standing {
                announced.change(None, InterestKey { subject, queue: None }, &(*scope).into(), (*count).into());
            }
            for ((subject, queue), weight) in &announcer.members {
                announced.change(None, InterestKey { subject, queue: Some(queue) }, &Source::Local, *weight);
            }
            self.fill_from_peers(announced, true);
            for subscription in self.collect(|_| true) {
                announcer.change_subscription(None, &subscription, 1);
            }
        }
        let announced = announcer.announced.get_or_insert_default();
        if peer.kind != PeerKind::Route && !std::mem::replace(&mut announced.forwards, true) {
            self.fill_from_peers(announced, false);
        }
        announced.audiences.push(Audience::new(peer, account, rules));
    }

    /// Adds the interest of spokes, or that of all other peers.
    fn fill_from_peers(&self, announced: &mut AnnouncedInterest, of_spokes: bool) {
        for entry in self.collect_remote(|from| (from.peer.kind == PeerKind::Spoke) == of_spokes) {
            announced.change(None, entry.key(), &Source::Peer(Arc::clone(&entry.destination)), entry.weight.into());
        }
    }

    /// Sends a new peer up to a thousand keys. Returns how many were examined, or `None` if it has received all.
    pub fn announce_page(&self, batch: &mut Batch, peer: &Arc<Peer>) -> Option<usize> {
        let mut announcer = self.announcer.lock();
        let examined = announcer.announced.as_mut()?.send_page(batch, peer);
        // The next page follows at once. A network thread whose client subscribes must not wait for all of them.
        MutexGuard::unlock_fair(announcer);
        examined
    }

    /// Changes which interest a peer may receive, and sends it the difference.
    pub fn set_audience_rules(&self, batch: &mut Batch, peer: &Arc<Peer>, rules: &PeerRules) {
        if let Some(announced) = &mut self.announcer.lock().announced {
            announced.set_rules(batch, peer, rules);
        }
    }

    /// Sends a peer no further interest.
    pub fn remove_audience(&self, peer: &Arc<Peer>) {
        let unused = self.announcer.lock().announced.take_if(|announced| {
            announced.audiences.retain(|audience| !Arc::ptr_eq(&audience.peer, peer));
            announced.audiences.is_empty()
        });
        drop(unused);
    }

    /// The peers that receive the interest of this account, as far as they are wanted.
    pub(crate) fn audiences(&self, is_wanted: impl Fn(&Peer) -> bool) -> Vec<Arc<Peer>> {
        let announcer = self.announcer.lock();
        let audiences = announcer.announced.iter().flat_map(|announced| &announced.audiences);
        audiences.map(|audience| &audience.peer).filter(|peer| is_wanted(peer)).cloned().collect()
    }

    /// Whether a route carries this account to a server, and [has brought](Self::has_arrived) that server's interest in `subjects`.
    pub fn has_route_to(&self, server: &str, subjects: &[String], now: Timestamp) -> bool {
        let routes = self.audiences(|peer| peer.kind == PeerKind::Route && peer.traits.name == server);
        routes.iter().find(|route| !route.is_closed()).is_some_and(|route| self.has_arrived(route, subjects, now))
    }

    /// Returns whether a server can send the messages of this account here.
    ///
    /// It registers a new route later than this server may. So this sends a PING on a new route, which counts after its PONG.
    pub fn probe_route_from(&self, server: &str, now: Timestamp) -> bool {
        let routes = self.audiences(|peer| peer.kind == PeerKind::Route && peer.traits.name == server);
        let Some(route) = routes.iter().find(|route| !route.is_closed()) else { return false };
        if !route.is_new(now) {
            return !route.is_in_doubt();
        }
        route.send_first_ping();
        route.has_responded()
    }

    /// Whether a connection has brought its interest in `subjects`.
    ///
    /// Nothing marks the end of the interest that a new connection brings. On an older one, what is missing is missing for another
    /// reason, such as permissions, and does not count. But its changes may be stuck after an outage of the network.
    pub fn has_arrived(&self, from: &Arc<Peer>, subjects: &[String], now: Timestamp) -> bool {
        let is_wanted = |subject: &String| {
            let mut matches = Matches::default();
            self.matches(subject.as_bytes(), &mut matches);
            matches.remote.iter().any(|found| Arc::ptr_eq(&found.destination.peer, from))
        };
        if from.is_new(now) { subjects.iter().all(is_wanted) } else { !from.is_in_doubt() }
    }

    /// The route that carries this account to the server with a hash.
    pub(crate) fn route_to(&self, server: &[u8]) -> Option<Arc<Peer>> {
        let announcer = self.announcer.lock();
        let mut peers = announcer.announced.as_ref()?.audiences.iter().map(|audience| &audience.peer);
        peers.find(|peer| peer.kind == PeerKind::Route && peer.traits.hash == server).cloned()
    }
}
