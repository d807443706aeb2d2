//! Mirrors and sources in their account: the subscriptions on which a stream hears others, and whose direct gets a mirror
//! answers.
//!
//! A stream says what it subscribes to; see [`jetstream::SubscriptionChange`]. What comes goes into its inbox like everything else. While the
//! stream is behind, a consumer on this server waits, and one on another server gets no response to its flow control.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use jetstream::{InputKind, Listener, SubscriptionChange, unstored};
use jetstream_node::Availability;
use parking_lot::Mutex;
use server_core::{AccountState, Batch, InternalDelivery, InternalReceiver, Receiver, Subscription, SubscriptionRef};

use super::StreamOwner;
use crate::account::JsAccount;

/// The subscriptions behind one subject: in the stream's account, and in those that it imports the subject from.
type Heard = Vec<(Arc<AccountState>, SubscriptionRef)>;

/// What a stream hears of others.
#[derive(Debug, Default)]
pub(super) struct Listening(Mutex<BTreeMap<Listener, Heard>>);

/// Hears for a stream on one subject.
#[derive(Debug)]
struct UpstreamReceiver {
    owner: Weak<StreamOwner>,
    listener: Listener,
}

impl InternalReceiver for UpstreamReceiver {
    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        if let Some(owner) = self.owner.upgrade() {
            // The user of a leafnode may be a reader. The copy must not differ from the original for that.
            let unmarked = unstored::unmarked(message.headers);
            let headers = unmarked.as_deref().unwrap_or(message.headers);
            // The subject under which the other stream has stored the message.
            let message = InternalDelivery { subject: message.shown, headers, ..*message };
            owner.take(InputKind::Heard(self.listener), batch, &message);
        }
    }

    fn holds_consumers(&self) -> bool {
        self.owner.upgrade().is_some_and(|owner| owner.memory.queue().holds_consumers())
    }

    fn reads_stream(&self) -> bool {
        true
    }
}

impl Listening {
    fn listen(&self, owner: &Arc<StreamOwner>, listener: Listener, subject: &str) {
        let receiver: Arc<dyn InternalReceiver> = Arc::new(UpstreamReceiver { owner: Arc::downgrade(owner), listener });
        let subscribe = |state: &Arc<AccountState>, subject: &str| {
            let receiver = Receiver::Internal(Arc::clone(&receiver));
            let subscription = Arc::new(Subscription::new(receiver, subject, None, owner.name().as_bytes()));
            state.interest.insert(&subscription).then(|| (Arc::clone(state), subscription))
        };
        let account = owner.account();
        let view = account.context().published.view();
        let mut heard: Heard = subscribe(account.state(), subject).into_iter().collect();
        if let Some(entry) = view.accounts.get(&account.state().name) {
            for wanted in entry.view.shadow_subscriptions(subject.as_bytes()) {
                let exporter = view.accounts.get(&wanted.import.account);
                let subject = String::from_utf8_lossy(&wanted.subject);
                heard.extend(exporter.and_then(|exporter| subscribe(&exporter.state, &subject)));
            }
        }
        self.0.lock().insert(listener, heard);
        // The imports may have changed since the view was read.
        if !Arc::ptr_eq(&view, &account.context().published.view()) {
            self.end_withdrawn_imports(owner);
        }
    }

    fn stop_listening(&self, listener: Listener) {
        let heard = self.0.lock().remove(&listener);
        close(heard.unwrap_or_default());
    }

    /// Hears nothing any more.
    pub(super) fn clear(&self) {
        let heard = std::mem::take(&mut *self.0.lock());
        for subscriptions in heard.into_values() {
            close(subscriptions);
        }
    }
}

fn close(heard: Heard) {
    for (state, subscription) in heard {
        if subscription.close() {
            state.interest.remove(&subscription);
        }
    }
}

/// The mirrors that answer direct gets for other streams, by the names of those.
#[derive(Debug, Default)]
pub(crate) struct Mirrors(Mutex<BTreeMap<String, Vec<Weak<StreamOwner>>>>);

impl Mirrors {
    fn add(&self, origin: String, owner: &Arc<StreamOwner>) {
        self.0.lock().entry(origin).or_default().push(Arc::downgrade(owner));
    }

    fn remove(&self, origin: &str, owner: &Arc<StreamOwner>) {
        let mut mirrors = self.0.lock();
        if let Some(of_origin) = mirrors.get_mut(origin) {
            of_origin.retain(|mirror| mirror.upgrade().is_some_and(|mirror| !Arc::ptr_eq(&mirror, owner)));
            if of_origin.is_empty() {
                mirrors.remove(origin);
            }
        }
    }

    /// A mirror that answers for a stream.
    pub(crate) fn any(&self, origin: &str) -> Option<Arc<StreamOwner>> {
        self.0.lock().get(origin)?.iter().find_map(Weak::upgrade)
    }
}

impl JsAccount {
    /// Who answers direct gets for a stream: itself if it does, else a mirror that has caught up, if there is one.
    ///
    /// A replica can fall behind just after the request was routed to it. It still gets the request, and defers it.
    pub(crate) fn direct_getter(&self, name: &str) -> Option<Arc<StreamOwner>> {
        let is_single = !self.context().is_clustered();
        let itself = self.stream(name).filter(|owner| is_single || owner.availability() != Availability::Ended);
        let answers =
            |owner: &Arc<StreamOwner>| owner.config().allow_direct && (is_single || owner.availability().is_current());
        itself.as_ref().filter(|owner| answers(owner)).cloned().or_else(|| self.mirrors().any(name)).or(itself)
    }
}

impl Listening {
    /// Ends the subscriptions in exporting accounts that the account's imports no longer allow.
    pub(super) fn end_withdrawn_imports(&self, owner: &StreamOwner) {
        let view = owner.account().context().published.view();
        let entry = view.accounts.get(&owner.account().state().name);
        let mut withdrawn = Vec::new();
        for heard in self.0.lock().values_mut() {
            let Some((_, own)) = heard.first() else { continue };
            let wanted = entry.map(|entry| entry.view.shadow_subscriptions(own.subject().as_bytes()));
            withdrawn.extend(heard.extract_if(1.., |(exporter, shadow)| {
                let subject = shadow.subject().as_bytes();
                !wanted.iter().flatten().any(|one| one.import.account == exporter.name && *one.subject == *subject)
            }));
        }
        close(withdrawn);
    }

    /// Applies the subscription changes of the stream before its messages are published.
    pub(super) fn apply(&self, owner: &StreamOwner, change: SubscriptionChange) {
        let Some(owner) = &owner.me.upgrade() else { return };
        let account = owner.account();
        match change {
            SubscriptionChange::Listen { listener, subject } => self.listen(owner, listener, &subject),
            SubscriptionChange::StopListening { listener } => self.stop_listening(listener),
            SubscriptionChange::AnswerFor { origin } => account.mirrors().add(origin, owner),
            SubscriptionChange::StopAnsweringFor { origin } => account.mirrors().remove(&origin, owner),
        }
    }
}
