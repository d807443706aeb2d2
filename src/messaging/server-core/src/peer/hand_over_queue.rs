//! [`HandOverQueue`]: gives each message to exactly one of two servers that subscribe for the same stream.
//!
//! While a stream changes its leader, both servers have plain interest in its subjects, and may get a copy of each message. They
//! also announce a queue group, without subscribing in it. The server at which a message enters the cluster chooses one member,
//! and names the group in the line to that one. Only that copy counts. Any server can be the sender, because all of them treat
//! queue groups so. This one chooses the member with the highest weight, so that a publisher changes over once. But a member
//! chooses itself, until it [yields](HandOverMember::yield_own_messages).
//!
//! Spokes and gateways do not learn of the group. They send one copy for the whole cluster, and its receiver chooses.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::Waker;
use std::time::Duration;

use clock::Moment;
use protocol::queue_names;
use subject::overlap::filters_overlap;

use super::{Peer, PeerKind, Ping};
use crate::account_state::AccountState;
use crate::barrier::DeliveryBarrier;
use crate::deliver::Publisher;
use crate::interest::RemoteMatch;
use crate::view::ServerView;

/// What the names of these groups start with. Clients may not use it.
pub(crate) const HAND_OVER_PREFIX: &str = "_sys_hand_over_";

const SUCCESSOR_WEIGHT: u32 = 2;

/// The name of the queue group for one change of leader.
#[derive(Clone, Debug)]
pub struct HandOverQueue(Box<str>);

/// The other servers that a message has come from or goes to.
#[derive(Clone, Copy, Debug, Default)]
pub struct Copies<'a>(pub(crate) Option<(&'a Publisher<'a>, &'a [RemoteMatch])>);

/// This server as a member of a [`HandOverQueue`]. It leaves when this is dropped.
#[derive(Debug)]
pub struct HandOverMember {
    queue: HandOverQueue,
    subjects: Vec<(Arc<AccountState>, String)>,
    weight: u32,
    /// To the peers that have not confirmed the last change.
    pings: Vec<OpenPing>,
    waker: Waker,
}

#[derive(Debug)]
struct OpenPing {
    peer: Arc<Peer>,
    ping: Ping,
    is_second: bool,
    /// The [`activity_of`] its connection at the last check, and since when it has that value.
    activity: Option<(Activity, Moment)>,
}

type Activity = [u64; 3];

/// A peer that has not confirmed the last change of a [`HandOverMember`].
#[derive(Debug)]
pub struct UnconfirmedPeer {
    pub peer: Arc<Peer>,
    /// Whether it has responded to the first PING.
    pub knows_change: bool,
    /// For how long its connection has shown no sign of life, although this server was reading it. Of a hub, only a PONG counts.
    pub silence: Duration,
}

impl HandOverQueue {
    /// Returns the group with this random number.
    pub fn new(token: u64) -> Self {
        Self(format!("{HAND_OVER_PREFIX}{token:x}").into())
    }

    /// Whether the copy on this server is the one that counts.
    pub fn chooses(&self, Copies(copies): Copies<'_>, subject: &[u8]) -> bool {
        let Some((from, remote)) = copies else { return true };
        let members = remote.iter().filter(|found| found.queue.as_deref() == Some(&self.0));
        may_choose(from, &self.0) && choose(from, subject, &self.0, members).is_none()
    }

    /// Announces this server as a member for each subject in its account. Each PONG that it awaits calls `waker`.
    ///
    /// The PINGs of a successor follow all copies for which its server has chosen the old leader.
    pub fn join(
        self,
        mut subjects: Vec<(Arc<AccountState>, String)>,
        is_successor: bool,
        view: &ServerView,
        barrier: &DeliveryBarrier,
        waker: Waker,
    ) -> HandOverMember {
        subjects.extend(sources_at_hubs(&subjects, view));
        let mut member = HandOverMember { queue: self, subjects, weight: 0, pings: Vec::new(), waker };
        member.set_choosing_itself(true);
        if is_successor {
            barrier.wait();
        }
        member.announce(if is_successor { SUCCESSOR_WEIGHT } else { 1 });
        member.ping();
        member
    }
}

impl HandOverMember {
    /// Has the other servers stop choosing this one.
    pub fn leave(&mut self) {
        self.announce(0);
        self.ping();
    }

    /// Lets the messages that enter the cluster here choose the other member. On return, all that have chosen this server have been
    /// delivered.
    pub fn yield_own_messages(&mut self, barrier: &DeliveryBarrier) {
        debug_assert_eq!(self.weight, 0, "its own clients change over last");
        self.set_choosing_itself(false);
        barrier.wait();
    }

    /// Returns the peers that may not know that this server has joined or left, or from which earlier messages may still arrive.
    ///
    /// A confirmation takes two PINGs. When a server responds to the first one, another of its threads may still hold a message that
    /// it has matched before the change. It waits for those threads before it reads the second one.
    pub fn unconfirmed(&mut self, now: Moment) -> Vec<UnconfirmedPeer> {
        self.pings.retain(|open| !(open.peer.is_closed() || (open.is_second && open.ping.is_answered())));
        let check = |open: &mut OpenPing| {
            if !open.is_second && open.ping.is_answered() {
                open.is_second = true;
                open.activity = None;
                open.ping = open.peer.ping_for(Some(&self.waker));
            }
            let activity = activity_of(&open.peer);
            open.activity.take_if(|(before, _)| *before != activity || open.peer.connection.is_paused());
            let silence = now.since(open.activity.get_or_insert((activity, now)).1);
            UnconfirmedPeer { peer: Arc::clone(&open.peer), knows_change: open.is_second, silence }
        };
        self.pings.iter_mut().map(check).collect()
    }

    fn announce(&mut self, weight: u32) {
        let difference = i64::from(weight) - i64::from(std::mem::replace(&mut self.weight, weight));
        for (account, subject) in self.subjects.iter().filter(|_| difference != 0) {
            account.interest.announce_member(subject, &self.queue.0, difference);
        }
    }

    fn set_choosing_itself(&self, chooses_itself: bool) {
        for (account, subject) in &self.subjects {
            account.interest.set_queue_ignored(subject, &self.queue.0, chooses_itself);
        }
    }

    fn ping(&mut self) {
        let peers = super::fence::senders_of_copies(self.subjects.iter().map(|(account, _)| account));
        // The silence of a peer continues, so that no step waits for it again.
        let earlier = |peer: &Arc<Peer>| {
            self.pings.iter().find(|open| Arc::ptr_eq(&open.peer, peer) && !open.ping.is_answered())?.activity
        };
        let open = |peer: Arc<Peer>| OpenPing {
            ping: peer.ping_for(Some(&self.waker)),
            is_second: false,
            activity: earlier(&peer),
            peer,
        };
        self.pings = peers.into_iter().map(open).collect();
    }
}

impl Drop for HandOverMember {
    fn drop(&mut self) {
        self.announce(0);
        self.set_choosing_itself(false);
    }
}

/// Returns what changes when bytes of a peer arrive, when this server pauses reading them, and when the peer reads some of a
/// backlog that the PING may be waiting behind. A socket that is not full also takes bytes for a peer that is gone.
///
/// The other traffic of a hub does not count: its line can be minutes behind, and the clients of a site must not depend on it.
fn activity_of(peer: &Peer) -> Activity {
    let (counters, outbound) = (&peer.connection.counters, &peer.connection.outbound);
    if peer.kind == PeerKind::Hub {
        return [0, counters.room_wait.load(Relaxed), 0];
    }
    let written = if outbound.is_blocked() { outbound.written_bytes() } else { 0 };
    [counters.reads.load(Relaxed), counters.room_wait.load(Relaxed), written]
}

/// Returns the other subjects that mappings and service imports lead to `subjects`, in accounts that have a hub. A hub chooses the
/// copy that counts before those apply, so it must know the queue group under these subjects, too.
fn sources_at_hubs(subjects: &[(Arc<AccountState>, String)], view: &ServerView) -> Vec<(Arc<AccountState>, String)> {
    let mut open: Vec<_> = subjects.iter().map(|(account, subject)| (&account.name, subject)).collect();
    let mut known: BTreeSet<_> = open.iter().copied().collect();
    let mut found = Vec::new();
    while let Some((account, subject)) = open.pop() {
        let Some(entry) = view.accounts.get(account) else { continue };
        let config = entry.view.config();
        let mapped = config.mappings.iter().filter(|it| it.may_lead_to(subject)).map(|it| (&entry.state, &it.source));
        let importers = (!config.exports.is_empty()).then(|| view.accounts.values()).into_iter().flatten();
        let imported = importers.flat_map(|importer| {
            let imports = importer.view.service_imports().iter();
            let leading = imports.filter(|it| it.account == *account && filters_overlap(&it.remote, subject));
            leading.map(|it| (&importer.state, &it.local))
        });
        for (state, source) in mapped.chain(imported).filter(|(state, source)| known.insert((&state.name, source))) {
            open.push((&state.name, source));
            if !state.interest.audiences(|peer| peer.kind == PeerKind::Hub).is_empty() {
                found.push((Arc::clone(state), source.clone()));
            }
        }
    }
    found
}

/// Returns the other server whose copy counts, if this one has to choose it.
pub(super) fn choose<'a>(
    from: &Publisher<'_>,
    subject: &[u8],
    queue: &str,
    members: impl Iterator<Item = &'a RemoteMatch>,
) -> Option<&'a RemoteMatch> {
    let usable = members.filter(|member| member.is_permitted && from.reaches(&member.destination, subject));
    usable.max_by_key(|member| member.weight).filter(|_| may_choose(from, queue))
}

/// Whether the message enters the cluster here, or its sender has chosen this server.
fn may_choose(from: &Publisher<'_>, queue: &str) -> bool {
    from.ingress.is_none_or(|ingress| {
        ingress.is_redirected
            || !ingress.peer.kind.sends_copies()
            || queue_names(ingress.named_queues).any(|name| name == queue.as_bytes())
    })
}
