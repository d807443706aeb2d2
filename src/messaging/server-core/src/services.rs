//! Keeps the subscriptions that stand for service imports in line with the configuration.

use std::sync::Arc;

use arc_swap::ArcSwap;

use crate::account_state::AccountState;
use crate::imports::{ServiceRoute, reuse};
use crate::subscription::{Receiver, Subscription, SubscriptionRef};
use crate::view::ServerView;

/// Brings the service imports of every account in line with `view`.
pub fn install_services(view: &ServerView) {
    for entry in view.accounts.values() {
        install_services_of(view, entry);
    }
}

/// Brings the service imports of one account in line with `view`.
pub fn install_services_of(view: &ServerView, entry: &crate::view::AccountEntry) {
    let wanted: Vec<_> = entry
        .view
        .service_imports()
        .iter()
        .filter_map(|import| {
            let exporter = Arc::clone(&view.accounts.get(&import.account)?.state);
            Some(Arc::new(ServiceRoute { import: Arc::clone(import), exporter }))
        })
        .collect();
    replace_services(&entry.state, wanted);
    let mapped = entry.view.config().mappings.iter().map(|mapping| mapping.source.clone());
    entry.state.announce_to_leafnodes(
        mapped.chain(view.gateways.as_ref().map(|_| crate::peer::GATEWAY_REPLY_INTEREST.to_owned())).collect(),
    );
}

/// Ends the service imports of an account that has been removed.
pub fn remove_services(account: &AccountState) {
    replace_services(account, Vec::new());
}

/// Subscriptions under a local subject that is still wanted stay where they are, or requests would be lost that are just
/// being delivered.
fn replace_services(account: &AccountState, wanted: Vec<Arc<ServiceRoute>>) {
    let mut installed = account.services.lock();
    let mut old = std::mem::take(&mut *installed);
    let is_alike = |route: &Arc<ServiceRoute>, old: &SubscriptionRef| old.subject() == route.import.local;
    let is_same = |route: &Arc<ServiceRoute>, old: &SubscriptionRef| match &old.receiver {
        Receiver::Service(old) if old.load().import.local == route.import.local => {
            let old = old.load();
            *old.import == *route.import && Arc::ptr_eq(&old.exporter, &route.exporter)
        }
        Receiver::Service(_) | Receiver::Connection(_) | Receiver::Internal(_) => false,
    };
    let kept = reuse(&wanted, &mut old, is_same, is_alike);
    for (route, kept) in wanted.into_iter().zip(kept) {
        if let Some(subscription) = kept {
            if let Receiver::Service(old) = &subscription.receiver {
                old.store(route);
            }
            installed.push(subscription);
            continue;
        }
        let local = route.import.local.clone();
        let subscription =
            Arc::new(Subscription::new(Receiver::Service(ArcSwap::new(route)), &local, None, b"service"));
        if account.interest.insert(&subscription) {
            installed.push(subscription);
        }
    }
    for subscription in old {
        if subscription.close() {
            account.interest.remove(&subscription);
        }
    }
}
