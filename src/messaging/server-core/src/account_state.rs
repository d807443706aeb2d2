//! The living part of an account: its interest, its counters and the routes for replies.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use account::AccountName;
use memory_budget::{AccountMemory, MemoryBudget};
use parking_lot::Mutex;
use protocol::{Word, WordBuf};

use crate::batch::OutCount;
use crate::imported_pulls::ImportedPulls;
use crate::imports::{ReplyRoutes, secret_name};
use crate::interest::{Interest, Matches, Scope};
use crate::internal::{InternalReceiver, ResponseWatcher};
use crate::latency::AwaitedReplies;
use crate::outbound::Outbound;
use crate::peer::{LOOP_DETECTION_PREFIX, PeerTraffic, Withheld};
use crate::subscription::{Receiver, SubscriptionRef};
use crate::throttle::AccountThrottle;

/// Counters of an account; every thread adds, once per read and not per message.
#[derive(Debug, Default)]
pub struct AccountCounters {
    pub connections: AtomicU64,
    /// Client connections since the start.
    pub connections_total: AtomicU64,
    /// Messages received from the account's connections.
    pub in_messages: AtomicU64,
    pub in_bytes: AtomicU64,
    /// Messages sent to the account's connections.
    pub out_messages: AtomicU64,
    pub out_bytes: AtomicU64,
    /// Connections closed as slow consumers.
    pub slow_consumers: AtomicU64,
    pub leafnodes: AtomicU64,
    /// Client connections on other servers, as they have last reported.
    pub remote_connections: AtomicU64,
    /// Leafnode connections on other servers.
    pub remote_leafnodes: AtomicU64,
    /// The part of the messages that came from and went to peers, by [`crate::PeerKind::index`].
    pub peers: [PeerTraffic; 3],
}

impl AccountCounters {
    /// Clients and leafnodes on this server.
    pub fn local_connections(&self) -> u64 {
        self.connections.load(Ordering::Relaxed) + self.leafnodes.load(Ordering::Relaxed)
    }

    /// Counters that continue these, for an account without connections.
    pub fn continued(&self) -> Self {
        let same = |counter: &AtomicU64| AtomicU64::new(counter.load(Ordering::Relaxed));
        Self {
            connections: AtomicU64::new(0),
            connections_total: same(&self.connections_total),
            in_messages: same(&self.in_messages),
            in_bytes: same(&self.in_bytes),
            out_messages: same(&self.out_messages),
            out_bytes: same(&self.out_bytes),
            slow_consumers: same(&self.slow_consumers),
            ..Self::default()
        }
    }

    pub(crate) fn count_out(&self, out: &OutCount) {
        out.add_to(&self.out_messages, &self.out_bytes, &self.peers);
    }
}

/// Why a consumer waits for its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Congestion {
    /// It is a stream or a link whose own queue is long.
    Receiver,
    /// It is behind, and the memory budget has no room for more deliveries.
    Budget,
}

impl Congestion {
    fn of(outbound: &Outbound) -> Option<Self> {
        if outbound.is_behind() && outbound.is_budget_tight() {
            return Some(Self::Budget);
        }
        outbound.paced_queue()?.holds_consumers().then_some(Self::Receiver)
    }
}

/// Whether a subscription is that of a receiver, unlike `>` or `_INBOX.>`.
pub(crate) fn is_meant(filter: &str) -> bool {
    !filter.split('.').take(2).any(|token| token == ">") && !filter.starts_with("*.")
}

/// An account as it lives in a server; configuration changes leave it in place.
#[derive(Debug)]
pub struct AccountState {
    pub name: AccountName,
    /// The name for lines to other servers; `None` if it is empty or not a word, which only a single server allows.
    pub(crate) word: Option<WordBuf>,
    /// Who wants what.
    pub interest: Interest,
    pub counters: AccountCounters,
    pub throttle: AccountThrottle,
    /// The largest message that a hub with the same JetStream takes in this account, as it has last announced; 0 without such a hub.
    pub hub_payload_max: AtomicU64,
    /// Where answers to requests from other accounts go.
    pub reply_routes: ReplyRoutes,
    /// Set by JetStream in a cluster.
    pub response_watcher: OnceLock<Box<dyn ResponseWatcher>>,
    /// Answers of measured services that its own clients wait for; the lock is a leaf.
    pub(crate) awaited_replies: AwaitedReplies,
    pub(crate) imported_pulls: ImportedPulls,
    pub(crate) remote_latencies: crate::remote_latency::RemoteLatencies,
    /// The subscriptions that stand for service imports; the lock is a leaf but for the interest.
    pub(crate) services: Mutex<Vec<SubscriptionRef>>,
    /// What the configuration announces to leafnodes; the lock is a leaf but for the interest.
    for_leafnodes: Mutex<Vec<String>>,
    loop_subject: OnceLock<String>,
    memory: OnceLock<AccountMemory>,
    /// The lock is a leaf.
    pub(crate) withheld: Mutex<Option<Box<Withheld>>>,
    /// The same for messages above the `max_payload` of a hub.
    pub(crate) oversized: Mutex<Option<Box<Withheld>>>,
}

impl AccountState {
    /// An account without subscriptions.
    pub fn new(name: AccountName) -> Arc<Self> {
        Self::continuing(name, &AccountCounters::default())
    }

    /// An account without subscriptions that continues the counters it had before it was removed.
    pub fn continuing(name: AccountName, counters: &AccountCounters) -> Arc<Self> {
        Arc::new(Self {
            hub_payload_max: AtomicU64::new(0),
            word: Word::required(name.as_str()).map(Word::to_owned),
            name,
            interest: Interest::default(),
            counters: counters.continued(),
            throttle: AccountThrottle::default(),
            reply_routes: ReplyRoutes::default(),
            response_watcher: OnceLock::new(),
            awaited_replies: AwaitedReplies::default(),
            imported_pulls: ImportedPulls::default(),
            remote_latencies: Default::default(),
            services: Mutex::new(Vec::new()),
            for_leafnodes: Mutex::default(),
            loop_subject: OnceLock::new(),
            memory: OnceLock::new(),
            withheld: Mutex::default(),
            oversized: Mutex::default(),
        })
    }

    /// Its part of the server's `budget`.
    pub fn memory(&self, budget: &MemoryBudget) -> AccountMemory {
        self.memory.get_or_init(|| budget.new_account()).clone()
    }

    /// Returns an empty charge for its part of the tables, see [`AccountMemory::tables`].
    pub fn table_charge(&self, budget: &MemoryBudget) -> meter::Charge {
        meter::Charge::new(self.memory.get_or_init(|| budget.new_account()).tables.clone())
    }

    /// Returns what was withheld from other servers since the last call.
    pub fn take_withheld(&self) -> Option<Withheld> {
        self.withheld.lock().take().map(|withheld| *withheld)
    }

    /// Returns what was too large for a hub since the last call.
    pub fn take_oversized(&self) -> Option<Withheld> {
        self.oversized.lock().take().map(|withheld| *withheld)
    }

    /// Takes one of at most `max` places for a connection; `false` if all are taken.
    pub fn take_connection(&self, max: Option<u64>) -> bool {
        let max = max.map(|max| max.saturating_sub(self.counters.remote_connections.load(Ordering::Relaxed)));
        let taken = self.counters.connections.try_update(Ordering::AcqRel, Ordering::Relaxed, |now| {
            (max.is_none_or(|max| now < max)).then_some(now + 1)
        });
        if taken.is_ok() {
            self.counters.connections_total.fetch_add(1, Ordering::Relaxed);
        }
        taken.is_ok()
    }

    /// Returns the number of subscriptions that reports leave out, see [`account::is_unlisted_service`].
    pub fn unlisted_subscriptions(&self) -> usize {
        usize::from(self.services.lock().iter().rev().any(|service| account::is_unlisted_service(service.subject())))
    }

    /// Returns the number of subscriptions as reports show it.
    pub fn listed_subscriptions(&self) -> usize {
        self.interest.len().saturating_sub(self.unlisted_subscriptions())
    }

    /// Whether a client, another account or another server receives a request on `subject`, and so may respond.
    pub fn has_responder(&self, subject: &[u8]) -> bool {
        let mut matches = Matches::default();
        self.interest.matches(subject, &mut matches);
        let members = matches.queues.iter().flat_map(|group| &group.members);
        !matches.remote.is_empty()
            || matches.plain.iter().chain(members).any(|found| !matches!(found.receiver, crate::Receiver::Internal(_)))
    }

    /// Whether a message on `subject` would reach anybody, here or in an account that waits for this answer.
    pub fn has_receiver(&self, subject: &[u8]) -> bool {
        self.interest.has_interest(subject) || self.reply_routes.is_awaited(subject)
    }

    /// Whether somebody subscribes to precisely `subject`, in the queue group `queue` unless that is empty; parts of this server
    /// may do so with wildcards, and an account that waits for this answer counts too.
    pub fn has_listener(&self, subject: &[u8], queue: &[u8]) -> bool {
        let mut matches = Matches::default();
        self.interest.matches(subject, &mut matches);
        let is_meant = |subscription: &SubscriptionRef| {
            (subscription.subject().as_bytes() == subject || subscription.connection().is_none())
                && !subscription.is_closed()
        };
        let is_heard = if queue.is_empty() {
            matches.plain.iter().any(is_meant)
        } else {
            let of_queue = |member: &SubscriptionRef| member.queue().is_some_and(|name| name.as_bytes() == queue);
            matches.queues.iter().flat_map(|group| &group.members).any(|member| of_queue(member) && is_meant(member))
        };
        let remote = matches
            .remote
            .iter()
            .filter(|found| found.is_permitted && found.queue.as_deref().unwrap_or_default().as_bytes() == queue);
        is_heard
            || !matches.remote.is_empty() && self.interest.has_exact_remote(subject, remote)
            || self.reply_routes.is_awaited(subject)
    }

    /// Whether a client here or on another server subscribes to precisely `subject`. No wildcard counts, also not that of an import.
    pub fn has_exact_subscriber(&self, subject: &[u8]) -> bool {
        let mut matches = Matches::default();
        self.interest.matches(subject, &mut matches);
        let members = matches.queues.iter().flat_map(|group| &group.members);
        let is_exact = |found: &SubscriptionRef| found.subject().as_bytes() == subject && !found.is_closed();
        matches.plain.iter().chain(members).any(is_exact)
            || !matches.remote.is_empty() && self.interest.has_exact_remote(subject, matches.remote.iter())
    }

    /// How full the fullest queue is in front of those who listen on `subject`, in per cent of what it may hold.
    ///
    /// A subscription such as `>` or `_INBOX.>` only looks on, and must not set the pace of workers.
    pub fn pressure(&self, subject: &[u8]) -> u8 {
        self.highest_of_receivers(subject, is_meant, Outbound::fill_percent, Outbound::fill_percent, |_| 0)
    }

    /// Why a consumer must not deliver to `subject` now, if one of those who listen there is behind.
    ///
    /// If its receiver is on this server, a subscription on another one only looks on. Its link must not set the pace.
    pub fn congestion(&self, subject: &[u8]) -> Option<Congestion> {
        self.highest_of_receivers(
            subject,
            |_| true,
            Congestion::of,
            |link| Congestion::of(link).filter(|cause| *cause == Congestion::Budget),
            |it| it.holds_consumers().then_some(Congestion::Receiver),
        )
    }

    fn highest_of_receivers<T: Ord + Default>(
        &self,
        subject: &[u8],
        counts: fn(&str) -> bool,
        of_queue: fn(&Outbound) -> T,
        of_onlooking_link: fn(&Outbound) -> T,
        of_internal: fn(&dyn InternalReceiver) -> T,
    ) -> T {
        let mut matches = Matches::default();
        self.interest.matches(subject, &mut matches);
        let members = matches.queues.iter().flat_map(|group| &group.members);
        let local = matches.plain.iter().chain(members).filter(|subscription| counts(subscription.subject()));
        let of_link = if local.clone().any(|it| is_meant(it.subject())) { of_onlooking_link } else { of_queue };
        let local = local.map(|subscription| match &subscription.receiver {
            Receiver::Connection(connection) => of_queue(&connection.outbound),
            Receiver::Internal(receiver) => of_internal(receiver.as_ref()),
            Receiver::Service(_) => T::default(),
        });
        let peers = matches.remote.iter().map(|found| of_link(&found.destination.peer.connection.outbound));
        local.chain(peers).max().unwrap_or_default()
    }

    /// The subject by which this server recognises its own interest at the end of a loop of leafnode connections. The first
    /// call announces it.
    pub fn loop_subject(&self) -> &str {
        self.loop_subject.get_or_init(|| {
            let subject = format!("{LOOP_DETECTION_PREFIX}{}", String::from_utf8_lossy(&secret_name::<22>()));
            self.interest.announce(&subject, Scope::Leafnodes);
            subject
        })
    }

    /// Replaces the subjects that the configuration announces to leafnodes.
    pub(crate) fn announce_to_leafnodes(&self, subjects: Vec<String>) {
        let mut announced = self.for_leafnodes.lock();
        for subject in &subjects {
            self.interest.announce(subject, Scope::Leafnodes);
        }
        let old = std::mem::replace(&mut *announced, subjects);
        for subject in &old {
            self.interest.withdraw(subject, Scope::Leafnodes);
        }
    }

    /// Gives a connection's place back.
    pub fn release_connection(&self) {
        self.counters.connections.fetch_sub(1, Ordering::AcqRel);
    }
}
