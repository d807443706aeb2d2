//! Who wants what in one account.
//!
//! A reader-writer lock round the sublists, and generations beside it that tell caches when to look again. Nothing is
//! decided and nothing else is locked while that lock is held. Changes take the lock of the announcer first.

mod announced;
mod announcer;
mod matches;
mod remote;

use std::sync::Arc;

use clock::Moment;
use parking_lot::{Mutex, RwLock};
use subject::{Generations, Pages, Shard, Sublist};

use crate::batch::Batch;
use crate::interest_watch::{InterestWatch, Watches};
use crate::peer::GatewayReplies;
use crate::subscription::SubscriptionRef;

use announcer::Announcer;
pub use announcer::Scope;
pub use matches::Matches;
pub(crate) use matches::RemoteMatch;
pub use remote::RemoteEntry;
use remote::RemoteList;

/// A subject, with or without a queue group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct InterestKey<'a> {
    /// The subject, which may have wildcards.
    pub subject: &'a str,
    pub queue: Option<&'a str>,
}

/// The subscriptions of an account, and the interest of other servers in it.
#[derive(Default)]
pub struct Interest {
    lists: RwLock<Lists>,
    announcer: Mutex<Announcer>,
    generations: Generations,
    watches: Arc<Watches>,
    pub(crate) gateway_replies: GatewayReplies,
}

#[derive(Default)]
struct Lists {
    local: Sublist<SubscriptionRef>,
    remote: Option<Box<RemoteList>>,
}

impl Interest {
    /// Adds a subscription, and writes that to peers at once; `false` if its subject is malformed.
    pub fn insert(&self, subscription: &SubscriptionRef) -> bool {
        self.insert_in(None, subscription)
    }

    /// The same, but a batch writes to the peers when it ends.
    pub(crate) fn insert_in(&self, batch: Option<&mut Batch>, subscription: &SubscriptionRef) -> bool {
        let subject = subscription.subject();
        let mut announcer = self.announcer.lock();
        if self.lists.write().local.insert(subject, subscription.queue(), Arc::clone(subscription)).is_err() {
            return false;
        }
        self.generations.bump(subject);
        self.gateway_replies.record_interest();
        announcer.change_subscription(batch, subscription, 1);
        drop(announcer);
        self.watches.notify(subject.as_bytes());
        true
    }

    /// Calls `notice` whenever a client subscribes to precisely `subject`, for as long as the result is kept. Who has
    /// subscribed before is to be looked for afterwards. `notice` must not wait.
    pub fn watch(&self, subject: &[u8], notice: impl Fn() + Send + Sync + 'static) -> InterestWatch {
        self.watches.watch(subject, Arc::new(notice))
    }

    /// Takes a subscription out; `false` if it was not there.
    pub fn remove(&self, subscription: &SubscriptionRef) -> bool {
        self.remove_in(None, subscription)
    }

    /// The same, but a batch writes to the peers when it ends.
    pub(crate) fn remove_in(&self, batch: Option<&mut Batch>, subscription: &SubscriptionRef) -> bool {
        let mut announcer = self.announcer.lock();
        let removed = self.lists.write().local.remove(subscription.subject(), subscription.queue(), subscription);
        if removed {
            self.generations.bump(subscription.subject());
            announcer.change_subscription(batch, subscription, -1);
        }
        removed
    }

    /// Notes that who gets messages by a subscription is judged otherwise than before.
    pub(crate) fn record_change(&self, subscription: &SubscriptionRef) {
        self.generations.bump(subscription.subject());
    }

    /// The generation of what a subject of `shard` matches: a result is good while this stays the same.
    #[inline]
    pub fn generation(&self, shard: Shard) -> u64 {
        self.generations.current(shard)
    }

    /// Puts what `subject` matches into `found`.
    pub fn matches(&self, subject: &[u8], found: &mut Matches) {
        found.remote.clear();
        self.gateway_replies.find(subject, &mut found.redirect);
        let lists = self.lists.read();
        lists.local.match_into(subject, found);
        if let Some(remote) = &lists.remote {
            remote.match_into(subject, &mut found.remote);
            drop(lists);
            found.settle(subject);
        }
    }

    /// Sends responses to `reply` under `prefixed` for a while. Returns false if the account has no room for that.
    pub(crate) fn redirect(
        &self,
        prefixed: &[u8],
        reply: &[u8],
        now: Moment,
        new_charge: impl FnOnce() -> meter::Charge,
    ) -> bool {
        let has_room = self.gateway_replies.insert(prefixed, now, new_charge);
        self.generations.bump(reply);
        has_room
    }

    /// Whether anybody wants `subject`.
    pub fn has_interest(&self, subject: &[u8]) -> bool {
        let lists = self.lists.read();
        let is_wanted = lists.local.has_interest(subject)
            || lists.remote.as_ref().is_some_and(|remote| remote.has_interest(subject));
        drop(lists);
        is_wanted || self.gateway_replies.get(subject).is_some()
    }

    /// The subscriptions that are wanted, in no particular order; `is_wanted` must not lock or wait.
    ///
    /// The lock is taken for a page at a time, some tens of microseconds, so that nobody waits for all of it. What is
    /// subscribed all the time is found once; what comes or goes meanwhile may be.
    pub fn collect(&self, is_wanted: impl Fn(&SubscriptionRef) -> bool) -> Vec<SubscriptionRef> {
        let mut found = Vec::new();
        let mut pages = Pages::default();
        let mut page_count = 1;
        let mut keep = |subscription: &SubscriptionRef| {
            if is_wanted(subscription) {
                found.push(Arc::clone(subscription));
            }
        };
        while self.lists.read().local.visit_page(&mut pages, &mut keep) {
            page_count += 1;
        }
        if page_count > 1 {
            found.sort_unstable_by_key(Arc::as_ptr);
            found.dedup_by(|one, other| Arc::ptr_eq(one, other));
        }
        found
    }

    /// Looks at the sublist under the lock; the visitor must not lock or wait.
    pub fn with_sublist<R>(&self, look: impl FnOnce(&Sublist<SubscriptionRef>) -> R) -> R {
        look(&self.lists.read().local)
    }

    /// The number of subscriptions and of remote entries.
    pub fn len(&self) -> usize {
        self.with_sublist(Sublist::len) + self.remote_len()
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl std::fmt::Debug for Interest {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Interest").field("len", &self.len()).finish_non_exhaustive()
    }
}
