//! The limits of accounts and the JWTs of users, as far as connections depend on them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use account::ConnectionLimits;
use clock::Timestamp;
use jwt::Claims;
use jwt::claims::User;
use monitor_api::{Inventory, LimitUse, UserJwt};
use options::{LeafIdentity, RemoteLeafOptions};
use server_core::{AccountState, SubscriptionRef};

use super::Reports;

/// A JWT that is issued for no longer is renewed by a program, so its expiry is routine.
const ROUTINE_LIFETIME: Duration = Duration::from_hours(24);

/// The subjects of services that are reported for one account.
const SERVED_MAX: usize = 1000;

impl Reports {
    /// It visits all connections, and reads the credentials files of remotes.
    pub(super) fn inventory(&self) -> Inventory {
        let view = self.shared.published.view();
        let options = self.options();
        let mut limits = BTreeMap::new();
        let mut note = |account: &str, setting: &'static str, used: u64, limit: Option<u64>| {
            let Some(limit) = limit.filter(|limit| used > 0 && used >= limit / 2) else { return };
            let fullest = limits.entry((account.to_owned(), setting)).or_insert((used, limit));
            if limit.saturating_sub(used) < fullest.1.saturating_sub(fullest.0) {
                *fullest = (used, limit);
            }
        };
        let sum = |counters: [&AtomicU64; 2]| counters.iter().map(|it| it.load(Ordering::Relaxed)).sum();
        for (name, entry) in view.accounts.iter() {
            let counters = &entry.state.counters;
            let connections = sum([&counters.connections, &counters.remote_connections]);
            note(name.as_str(), "max_connections", connections, entry.limits.connections_max);
            let leafnodes = sum([&counters.leafnodes, &counters.remote_leafnodes]);
            note(name.as_str(), "max_leafnodes", leafnodes, entry.limits.leafnodes_max);
        }
        let of_server =
            ConnectionLimits { subscriptions_max: options.limits.subscriptions_max, ..ConnectionLimits::default() };
        let mut first_jwts: BTreeMap<String, UserJwt> = BTreeMap::new();
        let mut served_subjects = BTreeMap::new();
        for connection in self.shared.account_connections() {
            let details = connection.details();
            let Some(entry) = details.account.as_ref().and_then(|it| view.accounts.get(&it.name)) else { continue };
            let account = entry.state.name.as_str();
            if connection.counters.has_responded.load(Ordering::Relaxed) {
                served_subjects.entry(account.to_owned()).or_insert_with(|| served(&entry.state));
            }
            let user = details.jwt_user.as_deref();
            let limit =
                ConnectionLimits::resolve(of_server, &entry.limits, user.map(|it| it.limits).unwrap_or_default());
            let subscriptions = connection.counters.subscriptions.load(Ordering::Relaxed);
            note(account, "max_subscriptions", subscriptions, limit.subscriptions_max);
            if let Some(jwt) = user.and_then(|user| expiring(user.claims()))
                && first_jwts.get(account).is_none_or(|first| jwt.expires < first.expires)
            {
                first_jwts.insert(account.to_owned(), UserJwt { account: view.name_tag(account).to_owned(), ..jwt });
            }
        }
        let limits = limits.into_iter().map(|((account, setting), (used, limit))| LimitUse {
            account_name: view.name_tag(&account).to_owned(),
            account,
            setting: setting.to_owned(),
            used,
            limit,
        });
        let mut served_subjects_omitted = BTreeMap::new();
        for (account, subjects) in &mut served_subjects {
            if let Some(first_omitted) = subjects.iter().nth(SERVED_MAX).cloned() {
                served_subjects_omitted.insert(account.clone(), subjects.split_off(&first_omitted).len());
            }
        }
        let remotes = options.leafnodes.remotes.iter().filter(|remote| !remote.is_disabled && disk::may_wait());
        Inventory {
            limits: limits.collect(),
            user_jwts: first_jwts.into_values().chain(remotes.filter_map(remote_jwt)).collect(),
            served_subjects,
            served_subjects_omitted,
            access: super::access::access(&options),
        }
    }
}

fn served(account: &AccountState) -> BTreeSet<String> {
    let is_served = |subscription: &SubscriptionRef| {
        subscription.connection().is_some_and(|it| it.counters.has_responded.load(Ordering::Relaxed))
            && subscription.delivered() > 0
            && !subscription.subject().starts_with(['$', '_', '>'])
    };
    account.interest.collect(is_served).iter().map(|it| it.subject().to_owned()).collect()
}

fn expiring(claims: &Claims<User>) -> Option<UserJwt> {
    let time = |seconds: i64| Timestamp::from_nanos(seconds.saturating_mul(1_000_000_000));
    let expires = time(claims.expires);
    (expires.since(time(claims.issued_at)) > ROUTINE_LIFETIME).then(|| UserJwt {
        user: if claims.name.is_empty() { &claims.subject } else { &claims.name }.clone(),
        expires,
        ..UserJwt::default()
    })
}

/// A file that cannot be read is left out: the next attempt to connect logs that.
fn remote_jwt(remote: &RemoteLeafOptions) -> Option<UserJwt> {
    let Some(LeafIdentity::Credentials(file)) = &remote.identity else { return None };
    let bytes = std::fs::read(file).ok()?;
    let text = human_input::text(&bytes).ok()?;
    let jwt = expiring(&Claims::decode(jwt::find_token(text)?).ok()?)?;
    Some(UserJwt { file: file.clone(), ..jwt })
}
