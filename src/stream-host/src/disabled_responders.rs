//! Accounts without JetStream: whoever asks there is told that it isn't enabled.

use std::collections::BTreeMap;
use std::sync::Arc;

use jetstream_api::api_subjects::API_PREFIX;
use parking_lot::Mutex;
use server_core::{
    AccountState, Batch, InternalDelivery, InternalReceiver, OtherReceivers, Receiver, ServerView, Subscription,
    SubscriptionRef,
};

use super::JetStreamContext;

/// The subscriptions in accounts without JetStream, by account.
#[derive(Debug, Default)]
pub(super) struct DisabledResponders(Mutex<BTreeMap<String, Door>>);

/// An account and what stands in it.
type Door = (Arc<AccountState>, Vec<SubscriptionRef>);

struct ClosedDoor(Arc<JetStreamContext>);

impl InternalReceiver for ClosedDoor {
    fn receive(&self, _: &mut Batch, message: &InternalDelivery<'_>) {
        // An import of another account's JetStream answers itself.
        if message.may_command && message.others != OtherReceivers::Services {
            self.0.requests.push(None, message);
        }
    }

    fn is_announced(&self) -> bool {
        false
    }

    fn is_fallback(&self) -> bool {
        true
    }
}

fn close(state: &AccountState, subscriptions: &mut Vec<SubscriptionRef>) {
    for subscription in subscriptions.drain(..) {
        if subscription.close() {
            state.interest.remove(&subscription);
        }
    }
}

impl DisabledResponders {
    /// Answers nowhere any more.
    pub(super) fn close(&self) {
        for (state, mut subscriptions) in std::mem::take(&mut *self.0.lock()).into_values() {
            close(&state, &mut subscriptions);
        }
    }

    /// Answers in all accounts but those that `has_jetstream` names, and in no others any more.
    pub(super) fn configure(
        &self,
        context: &Arc<JetStreamContext>,
        view: &ServerView,
        has_jetstream: impl Fn(&str) -> bool,
    ) {
        let mut doors = self.0.lock();
        let states = view.accounts.values().map(|entry| &entry.state).chain([&view.global_account]);
        let states: BTreeMap<&str, &Arc<AccountState>> = states
            .chain(&view.system_account)
            .map(|state| (state.name.as_str(), state))
            .filter(|(name, _)| !has_jetstream(name))
            .collect();
        doors.retain(|name, (state, subscriptions)| {
            let stays = states.get(name.as_str()).is_some_and(|wanted| Arc::ptr_eq(wanted, state));
            if !stays {
                close(state, subscriptions);
            }
            stays
        });
        for (name, state) in states {
            doors.entry(name.to_owned()).or_insert_with(|| subscribe(context, state));
        }
    }

    /// Responds in one account if there is a `state`, and otherwise no longer.
    pub(super) fn configure_account(
        &self,
        context: &Arc<JetStreamContext>,
        name: &str,
        state: Option<&Arc<AccountState>>,
    ) {
        let mut doors = self.0.lock();
        if doors.get(name).zip(state).is_some_and(|((old, _), new)| Arc::ptr_eq(old, new)) {
            return;
        }
        if let Some((old, mut subscriptions)) = doors.remove(name) {
            close(&old, &mut subscriptions);
        }
        doors.extend(state.map(|state| (name.to_owned(), subscribe(context, state))));
    }
}

fn subscribe(context: &Arc<JetStreamContext>, state: &Arc<AccountState>) -> Door {
    let of_domain = context.settings().domain.as_ref().map(|domain| format!("$JS.{domain}.API.>"));
    let made = of_domain.into_iter().chain([format!("{API_PREFIX}.>")]).map(|subject| {
        let receiver = Receiver::Internal(Arc::new(ClosedDoor(Arc::clone(context))));
        Arc::new(Subscription::new(receiver, &subject, None, b"jetstream"))
    });
    (Arc::clone(state), made.filter(|subscription| state.interest.insert(subscription)).collect())
}
