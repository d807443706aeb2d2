//! [`Subjects`]: the subscriptions through which messages reach a stream, in its account and in those that export to it.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::Wake;

use ::account::{ImportedStream, ShadowSubscription};
use arc_swap::ArcSwapOption;
use clock::Timestamp;
use jetstream::InputKind;
use jetstream_node::{RunnerInput, Sharing};
use parking_lot::Mutex;
use server_core::{
    AccountState, Batch, Fence, HandOverMember, HandOverQueue, InternalDelivery, InternalReceiver, Receiver, Scope,
    Subscription, SubscriptionRef, Traced,
};

use super::StreamOwner;
use crate::consumer_subjects::consumer_subjects;

/// The subscriptions of one stream.
#[derive(Default)]
pub(crate) struct Subjects {
    subscriptions: Mutex<Vec<SubscriptionRef>>,
    /// Locked after `subscriptions`.
    imported: Mutex<Vec<ImportedSubject>>,
    /// Whether other servers must not learn of the subscriptions; changed under their lock.
    is_withdrawn: AtomicBool,
    is_retired: AtomicBool,
    /// What it has announced to other servers for its consumers.
    announced: Mutex<Option<Box<[String; 4]>>>,
    /// Which copies it takes in a cluster; `None` for all.
    intake: ArcSwapOption<Intake>,
    /// A copy of [`Intake::is_shared`], which spares the messages of this server's clients the load.
    is_shared: AtomicBool,
}

type Intake = jetstream_node::Intake<Fence, HandOverQueue>;

/// One subscription in an exporting account.
struct ImportedSubject {
    exporter: Arc<AccountState>,
    import: Arc<ImportedStream>,
    subscription: SubscriptionRef,
}

struct ImportReceiver {
    owner: Arc<StreamOwner>,
    import: Arc<ImportedStream>,
}

impl InternalReceiver for ImportReceiver {
    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        // A trace ends at the border of the account.
        if message.trace.is_some_and(|trace| trace.is_only()) || !self.import.carries(message.subject) {
            return;
        }
        if is_for_reader(message) {
            return;
        }
        let local = self.import.local_subject(message.subject);
        let subject = if message.shown == message.subject { &*local } else { message.shown };
        if !self.import.may_be_stored(&local) || !self.import.may_be_stored(subject) {
            return;
        }
        self.owner.take(InputKind::Publish, batch, &InternalDelivery { subject, trace: None, ..*message });
    }

    fn holds_consumers(&self) -> bool {
        self.owner.memory.queue().holds_consumers()
    }

    fn is_importer(&self) -> bool {
        true
    }

    fn trace(&self, _message: &InternalDelivery<'_>, _now: Timestamp) -> Traced {
        Traced::Followed
    }
}

/// Whether JetStream sends a message to a reader, who must not write to streams that way. No client can publish such a message.
fn is_for_reader(message: &InternalDelivery<'_>) -> bool {
    !message.may_command && jetstream::unstored::is_marked(message.headers)
}

/// Has a worker run a stream whose hand-over has received a PONG.
struct PongWaker(Weak<StreamOwner>);

impl Wake for PongWaker {
    fn wake(self: Arc<Self>) {
        if let Some(owner) = self.0.upgrade() {
            owner.hand_over_result(RunnerInput::Deadline);
        }
    }
}

impl Subjects {
    /// Ends all subscriptions for good.
    pub(super) fn retire(&self, owner: &StreamOwner) {
        self.is_retired.store(true, Ordering::Release);
        self.unsubscribe(owner);
    }

    /// Whether the stream has ended, or is about to.
    pub(crate) fn is_retired(&self) -> bool {
        self.is_retired.load(Ordering::Acquire)
    }

    /// Lets the stream's subjects lead here, and no others; none once it has retired.
    pub(crate) fn subscribe(&self, owner: &StreamOwner, subjects: &[String]) {
        let mut announced = self.announced.lock();
        if announced.is_none() && !self.is_retired() {
            if owner.context.is_clustered() {
                self.change_intake(|intake| intake.after_subscribing(|| raise_fence(owner, subjects)));
            }
            let wanted =
                consumer_subjects(owner.context.settings().domain.as_deref(), owner.account.name(), &owner.name);
            for subject in &wanted {
                owner.account.state().interest.announce(subject, Scope::AllPeers);
            }
            *announced = Some(Box::new(wanted));
        }
        drop(announced);
        self.set_subjects(owner, subjects);
    }

    /// The caller holds the stream's claim.
    fn change_intake(&self, change: impl FnOnce(&Intake) -> Option<Intake>) {
        if let Some(next) = change(self.intake.load().as_deref().unwrap_or(&Intake::default())) {
            let is_shared = next.is_shared();
            self.intake.store(Some(Arc::new(next)));
            self.is_shared.store(is_shared, Ordering::Release);
        }
    }

    /// See [`Intake::is_for_other`].
    #[inline]
    pub(super) fn is_for_other(&self, kind: InputKind, message: &InternalDelivery<'_>) -> bool {
        let peer = message.from.filter(|from| from.kind.peer_index().is_some());
        let chooses = |queue: &HandOverQueue| queue.chooses(message.copies, message.subject);
        (peer.is_some() || self.is_shared.load(Ordering::Acquire))
            && self
                .intake
                .load()
                .as_ref()
                .is_some_and(|it| it.is_for_other(kind, peer, |fence, peer| fence.stops(peer), chooses))
    }

    /// Takes a step in sharing the subjects with another leader. The caller keeps `member` between the steps.
    pub(super) fn share(&self, owner: &StreamOwner, step: Sharing, member: &mut Option<Box<HandOverMember>>) {
        let fence = || raise_fence(owner, &owner.config().subjects);
        self.change_intake(|intake| intake.after_step(step, self.is_subscribed(), HandOverQueue::new, fence));
        let barrier = &owner.context.published.counters.barrier;
        match step {
            Sharing::Join { token, is_successor } => {
                let own = |subject: &str| (Arc::clone(owner.account.state()), subject.to_owned());
                let imported = |it: &ImportedSubject| (Arc::clone(&it.exporter), it.subscription.subject().to_owned());
                let mut subjects: Vec<_> = self.subscriptions.lock().iter().map(|it| own(it.subject())).collect();
                subjects.extend(self.announced.lock().iter().flat_map(|all| all.iter()).map(|subject| own(subject)));
                subjects.extend(self.imported.lock().iter().map(imported));
                let view = owner.context.published.view();
                let waker = Arc::new(PongWaker(Weak::clone(&owner.me))).into();
                *member = Some(Box::new(HandOverQueue::new(token).join(subjects, is_successor, &view, barrier, waker)));
            }
            Sharing::Leave => {
                if let Some(member) = member.as_mut() {
                    member.leave();
                }
            }
            Sharing::Yield => {
                if let Some(member) = member.as_mut() {
                    member.yield_own_messages(barrier);
                }
            }
            Sharing::TakeNone | Sharing::TakeChosen(_) => {}
            Sharing::End => *member = None,
        }
    }

    /// Whether its subjects lead here, and what arrives will be handled: by this server, or by the next leader.
    pub(crate) fn is_open(&self) -> bool {
        self.is_subscribed() && !self.is_withdrawn.load(Ordering::Relaxed)
    }

    /// Whether its subjects lead here.
    pub(crate) fn is_subscribed(&self) -> bool {
        self.announced.lock().is_some()
    }

    /// Lets nothing lead here any more.
    pub(super) fn unsubscribe(&self, owner: &StreamOwner) {
        self.set_subjects(owner, &[]);
        self.set_withdrawn(owner, false);
        for subject in self.announced.lock().take().into_iter().flat_map(|subjects| *subjects) {
            owner.account.state().interest.withdraw(&subject, Scope::AllPeers);
        }
    }

    /// Has other servers stop sending to the stream's subjects, or send again. A leader that hands over and cannot pass messages
    /// on does this first, so that those under way still find its subscriptions and get a response.
    pub(super) fn set_withdrawn(&self, owner: &StreamOwner, is_withdrawn: bool) {
        if self.is_withdrawn.load(Ordering::Relaxed) == is_withdrawn {
            return;
        }
        let installed = self.subscriptions.lock();
        for subscription in installed.iter() {
            self.announce_subject(owner, subscription.subject(), false);
        }
        self.is_withdrawn.store(is_withdrawn, Ordering::Relaxed);
        for subscription in installed.iter() {
            self.announce_subject(owner, subscription.subject(), true);
        }
    }

    /// Adds or removes the announcement of a subscription that has none of its own. The caller holds the lock of the subscriptions.
    fn announce_subject(&self, owner: &StreamOwner, subject: &str, is_added: bool) {
        if !owner.is_announced() && !self.is_withdrawn.load(Ordering::Relaxed) {
            let interest = &owner.account.state().interest;
            if is_added {
                interest.announce(subject, Scope::AllPeers)
            } else {
                interest.withdraw(subject, Scope::AllPeers)
            }
        }
    }

    fn set_subjects(&self, owner: &StreamOwner, subjects: &[String]) {
        let Some(me) = owner.me.upgrade() else { return };
        let interest = &owner.account.state().interest;
        let mut installed = self.subscriptions.lock();
        let subjects = if self.is_retired() { &[] } else { subjects };
        let wanted: BTreeSet<&str> = subjects.iter().map(String::as_str).collect();
        installed.retain(|subscription| {
            let is_wanted = wanted.contains(subscription.subject());
            if !is_wanted && subscription.close() {
                self.announce_subject(owner, subscription.subject(), false);
                interest.remove(subscription);
            }
            is_wanted
        });
        let known: BTreeSet<String> = installed.iter().map(|known| known.subject().to_owned()).collect();
        for subject in subjects.iter().filter(|subject| !known.contains(*subject)) {
            let receiver = Receiver::Internal(Arc::<StreamOwner>::clone(&me));
            let subscription = Arc::new(Subscription::new(receiver, subject, None, owner.name.as_bytes()));
            if interest.insert(&subscription) {
                self.announce_subject(owner, subject, true);
                installed.push(subscription);
            }
        }
        drop(installed);
        self.renew_imports(owner);
    }

    /// Brings the subscriptions in exporting accounts in line with the stream's subjects and the account's imports.
    pub(super) fn renew_imports(&self, owner: &StreamOwner) {
        let Some(me) = owner.me.upgrade() else { return };
        // The view is read under the lock, so that the last caller applies the newest one.
        let own = self.subscriptions.lock();
        let view = owner.context.published.view();
        let mut wanted: Vec<ShadowSubscription> = Vec::new();
        if let Some(entry) = view.accounts.get(&owner.account.state().name) {
            for subscription in own.iter() {
                wanted.extend(entry.view.shadow_subscriptions(subscription.subject().as_bytes()));
            }
        }
        let mut installed = self.imported.lock();
        installed.retain(|old| {
            let place = wanted.iter().position(|new| {
                *new.import == *old.import
                    && *new.subject == *old.subscription.subject().as_bytes()
                    && view.accounts.get(&new.import.account).is_some_and(|now| Arc::ptr_eq(&now.state, &old.exporter))
            });
            if let Some(place) = place {
                wanted.swap_remove(place);
            } else if old.subscription.close() {
                old.exporter.interest.remove(&old.subscription);
            }
            place.is_some()
        });
        for new in wanted {
            let Some(entry) = view.accounts.get(&new.import.account) else { continue };
            let receiver = ImportReceiver { owner: Arc::clone(&me), import: Arc::clone(&new.import) };
            let receiver = Receiver::Internal(Arc::new(receiver));
            let subject = String::from_utf8_lossy(&new.subject);
            let subscription = Arc::new(Subscription::new(receiver, &subject, None, owner.name.as_bytes()));
            if entry.state.interest.insert(&subscription) {
                let exporter = Arc::clone(&entry.state);
                let import = Arc::clone(&new.import);
                installed.push(ImportedSubject { exporter, import, subscription });
            }
        }
    }
}

/// Raises a [`Fence`] on the connections that carry the stream's subjects, in its account and in those that export them.
fn raise_fence(owner: &StreamOwner, subjects: &[String]) -> Option<Fence> {
    let own = owner.account.state();
    let view = owner.context.published.view();
    let imported = view
        .accounts
        .get(&own.name)
        .into_iter()
        .flat_map(|entry| subjects.iter().flat_map(|subject| entry.view.shadow_subscriptions(subject.as_bytes())));
    let exporters = imported.filter_map(|shadow| Some(&view.accounts.get(&shadow.import.account)?.state));
    Fence::raise(exporters.chain([own]))
}

impl InternalReceiver for StreamOwner {
    /// In a cluster, the owner announces its subjects itself, see [`Subjects::set_withdrawn`].
    fn is_announced(&self) -> bool {
        !self.context.is_clustered()
    }

    fn is_stream(&self) -> bool {
        true
    }

    fn holds_consumers(&self) -> bool {
        self.memory.queue().holds_consumers()
    }

    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        if is_for_reader(message) {
            return;
        }
        // A stream stores what clients would see, also of what a consumer of another stream delivers to its subjects.
        self.take(InputKind::Publish, batch, &InternalDelivery { subject: message.shown, ..*message });
    }

    fn trace(&self, _message: &InternalDelivery<'_>, _now: Timestamp) -> Traced {
        Traced::Followed
    }
}
