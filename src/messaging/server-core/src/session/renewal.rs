//! What another configuration means for a connected client. A reload and its preview both ask here; nothing here changes a session.

use std::fmt;

use account::{
    Decision, DenyReason, Evidence, Grant, PasswordCheck, Permissions, ProxyEvidence, Renewal, SubscribeVerdict,
};
use clock::Timestamp;
use protocol::ClosedReason;

use super::ClientSession;
use super::subscription_table::SubscriptionTable;
use crate::reload_preview::Forecast;
use crate::subscription::SubscriptionRef;
use crate::view::ServerView;

pub(super) enum Verdict {
    /// Its account is one of the view.
    Stays(Grant),
    /// The result of the check goes to [`Review::verdict_of`].
    NeedsCheck(PasswordCheck),
    Ends(Ending),
}

pub(super) enum Ending {
    Denied(DenyReason),
    /// Observed: nats-server 2.15.1 closes the connections of a removed user without an error. After one, clients give up for good,
    /// although the next reload may bring the user back.
    UserRemoved,
    /// The client has to connect again, and may be accepted then.
    Moved,
    AccountRemoved,
}

impl fmt::Display for Ending {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Denied(reason) => reason.fmt(out),
            Self::UserRemoved => out.write_str("the user is removed"),
            Self::Moved => out.write_str("its user or account has changed"),
            Self::AccountRemoved => out.write_str("the account is removed"),
        }
    }
}

/// A client, and the configuration by which it is judged.
#[derive(Clone, Copy)]
pub(super) struct Review<'a> {
    session: &'a ClientSession,
    view: &'a ServerView,
}

impl<'a> Review<'a> {
    pub(super) fn new(session: &'a ClientSession, view: &'a ServerView) -> Self {
        Self { session, view }
    }

    /// Decides whether the client stays, and with which permissions. Returns `None` if it has not logged in.
    pub(super) fn verdict(self, now: Timestamp) -> Option<Verdict> {
        let grant = self.session.identity.grant.as_ref()?;
        if self.session.identity.proxy_key.as_deref().is_some_and(|key| !self.view.trusted_proxies.contains(key)) {
            return Some(Verdict::Ends(Ending::Denied(DenyReason::ProxyNotTrusted)));
        }
        let authenticator = &self.view.authenticator;
        let ending = match authenticator.renew_jwt(grant, now).unwrap_or_else(|| authenticator.renew(grant)) {
            Renewal::Stays(grant) => return Some(stay(self.view, grant)),
            Renewal::Moved => Ending::Moved,
            Renewal::Denied(reason) => Ending::Denied(reason),
        };
        if grant.has_claims() {
            return Some(Verdict::Ends(ending));
        }
        // Where the way in has changed, the client may know the new one, too.
        let Some(decision) = self.judge_anew() else { return Some(Verdict::Ends(ending)) };
        let is_unknown = matches!(decision, Decision::Denied(DenyReason::UserUnknown))
            || matches!(&decision, Decision::NeedsPasswordCheck(check) if check.certain_denial() == Some(DenyReason::UserUnknown));
        if is_unknown && matches!(ending, Ending::Moved) {
            return Some(Verdict::Ends(Ending::UserRemoved));
        }
        Some(self.verdict_of(decision))
    }

    /// Lets a configuration judge what the client has shown when it connected; `None` if that was nothing.
    fn judge_anew(self) -> Option<Decision> {
        let secrets = self.session.identity.secrets.as_ref()?;
        let proxy =
            if self.session.identity.proxy_key.is_some() { ProxyEvidence::Trusted } else { ProxyEvidence::None };
        Some(self.view.authenticator.authenticate(&Evidence {
            user: &self.session.options.user,
            password: &secrets.password,
            token: &secrets.token,
            certificate: self.session.identity.certificate.as_deref(),
            proxy,
            ..Evidence::nothing(self.session.connection.connection_type)
        }))
    }

    /// What a decision about the credentials of a connected client means for it.
    pub(super) fn verdict_of(self, decision: Decision) -> Verdict {
        let old = self.session.identity.grant.as_ref().map(|grant| &grant.account);
        match decision {
            Decision::Allowed(grant) if old == Some(&grant.account) => stay(self.view, grant),
            Decision::Allowed(_) | Decision::NeedsAccount(_) | Decision::NeedsCallout(_) | Decision::NeedsKeys(_) => {
                Verdict::Ends(Ending::Moved)
            }
            Decision::Denied(reason) => Verdict::Ends(Ending::Denied(reason)),
            Decision::NeedsPasswordCheck(check) => Verdict::NeedsCheck(check),
        }
    }

    /// What would happen to the client if the view were published.
    pub(super) fn forecast(self, now: Timestamp) -> Forecast {
        self.verdict(now).map(|verdict| self.forecast_of(verdict)).unwrap_or_default()
    }

    fn forecast_of(self, verdict: Verdict) -> Forecast {
        let grant = match verdict {
            Verdict::Stays(grant) => grant,
            Verdict::Ends(ending) => return Forecast::closing(ending),
            Verdict::NeedsCheck(check) => {
                let if_matched = self.forecast_of(self.verdict_of(check.if_matched()));
                return Forecast { check: Some(Box::new(check)), ..if_matched };
            }
        };
        let mut subscriptions = Vec::new();
        for (subscription, verdict) in recheck(&self.session.subscriptions, &grant.permissions) {
            if verdict == SubscribeVerdict::Denied {
                let queue = subscription.queue().unwrap_or_default();
                subscriptions.push((subscription.subject().to_owned(), queue.to_owned()));
            }
        }
        let left = self.session.subscription_count().saturating_sub(subscriptions.len());
        if self.session.subscriptions_max_in(self.view, grant.jwt_user.as_deref()).is_some_and(|max| left as u64 > max)
        {
            return Forecast::closing(ClosedReason::MaxSubscriptionsExceeded);
        }
        Forecast { subscriptions, ..Forecast::default() }
    }
}

fn stay(view: &ServerView, grant: Grant) -> Verdict {
    if view.accounts.get(&grant.account).is_none() {
        return Verdict::Ends(Ending::AccountRemoved);
    }
    Verdict::Stays(grant)
}

/// What other permissions say about each subscription to which permissions apply.
pub(super) fn recheck<'a>(
    subscriptions: &'a SubscriptionTable,
    permissions: &'a Permissions,
) -> impl Iterator<Item = (&'a SubscriptionRef, SubscribeVerdict)> {
    subscriptions
        .iter()
        .filter(|own| !own.is_exempt())
        .map(|own| (own, permissions.client_may_subscribe(own.subject().as_bytes(), own.queue().map(str::as_bytes))))
}
