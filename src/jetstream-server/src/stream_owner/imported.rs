//! The subscriptions in exporting accounts through which a stream receives the subjects that its account imports.

use std::sync::Arc;

use ::account::{ImportedStream, ShadowSubscription};
use clock::Timestamp;
use jetstream::InputKind;
use server_core::{
    AccountState, Batch, InternalDelivery, InternalReceiver, Receiver, Subscription, SubscriptionRef, Traced,
};

use super::StreamOwner;

/// One subscription in an exporting account.
pub(super) struct ImportedSubject {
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
        if message.trace.is_some_and(|trace| trace.is_only()) {
            return;
        }
        let local = self.import.local_subject(message.subject);
        let subject = if message.shown == message.subject { &*local } else { message.shown };
        self.owner.take(InputKind::Publish, batch, &InternalDelivery { subject, trace: None, ..*message });
    }

    fn is_importer(&self) -> bool {
        true
    }

    fn trace(&self, _message: &InternalDelivery<'_>, _now: Timestamp) -> Traced {
        Traced::Followed
    }
}

impl StreamOwner {
    /// Brings the subscriptions in exporting accounts in line with the stream's subjects and the account's imports.
    pub(crate) fn renew_imports(&self) {
        let Some(me) = self.me.upgrade() else { return };
        // The view is read under the lock, so that the last caller applies the newest one.
        let own = self.subscriptions.lock();
        let view = self.context.published.view();
        let mut wanted: Vec<ShadowSubscription> = Vec::new();
        if let Some(entry) = view.accounts.get(&self.account.state().name) {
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
            let (receiver, subject) = (Receiver::Internal(Arc::new(receiver)), String::from_utf8_lossy(&new.subject));
            let subscription = Arc::new(Subscription::new(receiver, &subject, None, self.name.as_bytes()));
            if entry.state.interest.insert(&subscription) {
                let (exporter, import) = (Arc::clone(&entry.state), Arc::clone(&new.import));
                installed.push(ImportedSubject { exporter, import, subscription });
            }
        }
    }
}
