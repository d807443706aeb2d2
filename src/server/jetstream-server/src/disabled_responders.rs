//! Accounts without JetStream: whoever asks there is told that it isn't enabled.

use std::collections::BTreeMap;
use std::sync::Arc;

use jetstream_api::api_subjects::API_PREFIX;
use parking_lot::Mutex;
use server_core::{
    AccountState, Batch, InternalDelivery, InternalReceiver, OtherReceivers, Receiver, ServerView, Subscription,
    SubscriptionRef,
};

use super::api::{self, ApiContext};
use super::receivers::request_queue;

/// The subscriptions in accounts without JetStream, by account.
#[derive(Debug, Default)]
pub(super) struct DisabledResponders(Mutex<BTreeMap<String, Subscribed>>);

/// An account and what stands in it.
type Subscribed = (Arc<AccountState>, Vec<SubscriptionRef>);

struct DisabledResponder {
    context: Arc<ApiContext>,
    /// Whether it is that of the system account of a cluster, whose requests other servers relay.
    is_system: bool,
    /// Whether it takes the requests to which every server of a cluster responds, and only those.
    is_for_all: bool,
}

impl InternalReceiver for DisabledResponder {
    fn receive(&self, batch: &mut Batch, message: &InternalDelivery<'_>) {
        // An import of another account's JetStream answers itself.
        let is_imported = message.others == OtherReceivers::Services && !self.is_system;
        if !message.may_command
            || is_imported
            || (self.is_system && self.is_for_all != api::is_for_all(message.subject))
        {
            return;
        }
        if self.is_system && api::is_of_other_account(message) {
            return;
        }
        if self.is_for_all || api::route(&self.context, None, batch, message) {
            self.context.enqueue(None, message);
        }
    }

    fn is_announced(&self) -> bool {
        self.is_system
    }

    fn is_fallback(&self) -> bool {
        true
    }
}

/// Whether an account uses the JetStream of another one, which it shows by importing `$JS.API.INFO`.
///
/// Clients continue if an API subject that it has not imported has no responders, but give up at "not enabled".
fn imports_jetstream(view: &ServerView, account: &str) -> bool {
    let entry = view.accounts.get(account).filter(|entry| !view.is_system_account(&entry.state));
    entry.is_some_and(|entry| !entry.view.services_for(format!("{API_PREFIX}.INFO").as_bytes()).is_empty())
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

    /// Answers in all accounts but those that `has_jetstream` names or that import it, and in no others any more.
    pub(super) fn configure(&self, context: &Arc<ApiContext>, view: &ServerView, has_jetstream: impl Fn(&str) -> bool) {
        let mut accounts = self.0.lock();
        let states = view.accounts.values().map(|entry| &entry.state).chain([&view.global_account]);
        let states: BTreeMap<&str, &Arc<AccountState>> = states
            .chain(&view.system_account)
            .map(|state| (state.name.as_str(), state))
            .filter(|(name, _)| !has_jetstream(name) && !imports_jetstream(view, name))
            .collect();
        accounts.retain(|name, (state, subscriptions)| {
            let stays = states.get(name.as_str()).is_some_and(|wanted| Arc::ptr_eq(wanted, state));
            if !stays {
                close(state, subscriptions);
            }
            stays
        });
        for (name, state) in states {
            accounts.entry(name.to_owned()).or_insert_with(|| subscribe(context, state));
        }
    }

    /// As [`Self::configure`], for one account.
    pub(super) fn configure_account(
        &self,
        context: &Arc<ApiContext>,
        view: &ServerView,
        name: &str,
        has_jetstream: bool,
    ) {
        let entry = view.accounts.get(name).filter(|_| !has_jetstream && !imports_jetstream(view, name));
        let state = entry.map(|entry| &entry.state);
        let mut accounts = self.0.lock();
        if accounts.get(name).zip(state).is_some_and(|((old, _), new)| Arc::ptr_eq(old, new)) {
            return;
        }
        if let Some((old, mut subscriptions)) = accounts.remove(name) {
            close(&old, &mut subscriptions);
        }
        accounts.extend(state.map(|state| (name.to_owned(), subscribe(context, state))));
    }
}

fn subscribe(context: &Arc<ApiContext>, state: &Arc<AccountState>) -> Subscribed {
    let is_system = context.cluster().is_some() && context.published.view().is_system_account(state);
    // In a cluster, the system account's mapping covers the domain.
    let of_domain =
        context.settings().domain.as_ref().filter(|_| !is_system).map(|domain| format!("$JS.{domain}.API.>"));
    let for_one = of_domain.into_iter().chain([format!("{API_PREFIX}.>")]).map(|subject| (subject, false));
    let for_all = ["META.RESCUE", "META.BEGIN"].map(|request| (format!("{API_PREFIX}.{request}"), true));
    let made = for_one.chain(for_all.into_iter().filter(|_| is_system)).map(|(subject, is_for_all)| {
        let receiver =
            Receiver::Internal(Arc::new(DisabledResponder { context: Arc::clone(context), is_system, is_for_all }));
        Arc::new(Subscription::new(receiver, &subject, request_queue(context).filter(|_| !is_for_all), b"jetstream"))
    });
    (Arc::clone(state), made.filter(|subscription| state.interest.insert(subscription)).collect())
}
