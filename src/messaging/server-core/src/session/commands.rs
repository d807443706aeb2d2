//! What others ask of a connection: closing, news for the client, a changed configuration.

use account::{Decision, DenyReason, Grant, Renewal, SubscribeVerdict};
use protocol::{ClosedReason, ServerError};

use super::connect::InfoCause;
use super::{ClientSession, Phase, SessionOutput};
use crate::LogLine;
use crate::batch::Batch;
use crate::connection::ConnectionCommand;

/// The reason that reports show for a connection whose login is denied.
pub fn closed_reason_of(reason: DenyReason) -> ClosedReason {
    if reason == DenyReason::ProxyNotTrusted {
        ClosedReason::ProxyNotTrusted
    } else if reason == DenyReason::ProxyRequired {
        ClosedReason::ProxyRequired
    } else {
        ClosedReason::AuthenticationFailure
    }
}

/// What a connected user receives when its JWT or account is no longer valid; `None` for an authorization violation.
pub fn expiry_error(reason: DenyReason) -> Option<(ServerError, ClosedReason)> {
    if reason == DenyReason::UserRevoked {
        Some((ServerError::UserAuthenticationRevoked, ClosedReason::Revocation))
    } else if reason == DenyReason::UserExpired {
        Some((ServerError::UserAuthenticationExpired, ClosedReason::AuthenticationExpired))
    } else {
        (reason == DenyReason::AccountExpired)
            .then_some((ServerError::AccountAuthenticationExpired, ClosedReason::AuthenticationExpired))
    }
}

impl ClientSession {
    /// Carries out what waits in the connection's mailbox.
    pub fn handle_mail(&mut self, batch: &mut Batch) {
        if !self.connection.take_mail_mark() {
            return;
        }
        self.drop_ended_subscriptions(batch);
        for command in self.connection.take_commands() {
            if self.phase != Phase::Closed {
                self.handle_command(batch, command);
            }
        }
    }

    fn handle_command(&mut self, batch: &mut Batch, command: ConnectionCommand) {
        match command {
            ConnectionCommand::Close(reason) => self.close(reason),
            ConnectionCommand::Refuse(error, reason) => self.refuse(batch, error, reason),
            ConnectionCommand::SendInfo => {
                self.refresh_view(batch);
                // Clients expect PONG first; the INFO that follows it is up to date.
                if self.identity.first_pong_sent {
                    self.send_info_if_taken(batch, InfoCause::Update);
                }
            }
            ConnectionCommand::LameDuck => {
                self.refresh_view(batch);
                self.send_info_if_taken(batch, InfoCause::LameDuck);
            }
            ConnectionCommand::Reauthorize => self.refresh_view(batch),
        }
    }

    fn send_info_if_taken(&mut self, batch: &mut Batch, cause: InfoCause) {
        if self.phase == Phase::Active && self.options.protocol >= 1 {
            self.send_info(batch, cause);
        }
    }

    /// Takes over a newly published state of the server.
    pub(super) fn refresh_view(&mut self, batch: &mut Batch) {
        self.view_generation = self.published.generation();
        let old = std::mem::replace(&mut self.view, self.published.view());
        // In operator mode, most views only differ in other accounts.
        if self.identity.account.as_ref().is_some_and(|account| old.is_same_for(&self.view, account))
            && !self.timers.has_expired(batch.now.mono)
        {
            return;
        }
        self.apply_view(batch);
    }

    /// Checks the client, its subscriptions and its limits against the view.
    pub(super) fn apply_view(&mut self, batch: &mut Batch) {
        if let Some(cache) = &mut self.cache {
            cache.clear();
        }
        if self.phase == Phase::Active {
            self.renew_grant(batch);
        }
        let old_payload_max = self.limits.payload_max;
        self.apply_limits();
        // Clients check sizes themselves. Before the first PONG, the INFO that follows it has the new limit.
        let takes_info = self.identity.first_pong_sent && self.options.protocol >= 1 && self.phase != Phase::Closed;
        if takes_info && self.limits.payload_max != old_payload_max {
            self.send_info(batch, InfoCause::Update);
        }
        let has_too_many = self.subscriptions_max().is_some_and(|max| self.subscription_count() as u64 > max);
        if self.phase == Phase::Active && has_too_many {
            let told = Some(ServerError::MaximumSubscriptionsExceeded);
            self.fail(batch, told, ClosedReason::MaxSubscriptionsExceeded);
        }
    }

    /// Asks the new authenticator whether the client stays, and with which permissions.
    fn renew_grant(&mut self, batch: &mut Batch) {
        let Some(grant) = &self.identity.grant else { return };
        if self.identity.proxy_key.as_deref().is_some_and(|key| !self.view.trusted_proxies.contains(key)) {
            self.deny(batch, DenyReason::ProxyNotTrusted);
            return;
        }
        let authenticator = &self.view.authenticator;
        let renewal = authenticator.renew_jwt(grant, batch.now.wall).unwrap_or_else(|| authenticator.renew(grant));
        // Where the way in has changed, the client may know the new one, too.
        if !matches!(renewal, Renewal::Stays(_))
            && !grant.has_claims()
            && let Some(decision) = self.judge_anew()
        {
            // Observed: nats-server 2.15.1 closes the connections of a removed user without an error. After one, clients give up for
            // good, although the next reload may bring the user back.
            let is_unknown = matches!(decision, Decision::Denied(DenyReason::UserUnknown))
                || matches!(&decision, Decision::NeedsPasswordCheck(check) if check.certain_denial() == Some(DenyReason::UserUnknown));
            if is_unknown && matches!(renewal, Renewal::Moved) {
                self.log(LogLine::Error("authentication error: a reload has removed the user".to_owned()));
                return self.close(ClosedReason::AuthenticationFailure);
            }
            self.judged_anew(batch, decision);
            return;
        }
        match renewal {
            Renewal::Stays(grant) => self.take_over_grant(batch, grant),
            Renewal::Moved => self.close(ClosedReason::AuthenticationFailure),
            Renewal::Denied(reason) => match expiry_error(reason) {
                // Observed: nats-py 2.16 never reconnects after this error. Without it, it asks for a new token.
                Some((_, closed)) if grant.token_expires().is_some() && self.options.lang == "python3" => {
                    self.close(closed);
                }
                Some((error, closed)) => self.fail(batch, Some(error), closed),
                None => self.deny(batch, reason),
            },
        }
    }

    /// What a new configuration says of the credentials that a connected client has shown.
    pub(super) fn judged_anew(&mut self, batch: &mut Batch, decision: Decision) {
        let old = self.identity.grant.as_ref().map(|grant| &grant.account);
        match decision {
            Decision::Allowed(grant) if old == Some(&grant.account) => self.take_over_grant(batch, grant),
            // It is to connect anew.
            Decision::Allowed(_) | Decision::NeedsAccount(_) | Decision::NeedsCallout(_) | Decision::NeedsKeys(_) => {
                self.close(ClosedReason::AuthenticationFailure)
            }
            Decision::Denied(reason) => self.deny(batch, reason),
            Decision::NeedsPasswordCheck(check) => {
                self.identity.is_judged_anew = true;
                self.phase = Phase::CheckingPassword;
                self.outputs.push_back(SessionOutput::CheckPassword(check));
            }
        }
    }

    fn take_over_grant(&mut self, batch: &mut Batch, grant: Grant) {
        let Some(entry) = self.view.accounts.get(&grant.account) else {
            self.close(ClosedReason::MissingAccount);
            return;
        };
        self.throttle.renew(&self.connection, entry.allowance(&grant), batch.now.mono);
        self.find_traced();
        self.apply_grant(grant, batch.now);
        self.recheck_subscriptions(batch);
        self.renew_shadows(batch);
    }

    /// Removes subscriptions that are no longer allowed and notifies the client; the new permissions apply to the others.
    fn recheck_subscriptions(&mut self, batch: &mut Batch) {
        let subscriptions: Vec<_> = self.subscriptions.iter().filter(|own| !own.is_exempt()).cloned().collect();
        for subscription in subscriptions {
            let queue = subscription.queue().map(str::as_bytes);
            let verdict = self.may_subscribe(subscription.subject().as_bytes(), queue);
            if verdict == SubscribeVerdict::Denied {
                self.remove_subscription(batch, subscription.sid());
                let error = ServerError::SubscriptionWithdrawn {
                    subject: subscription.subject().to_owned(),
                    queue: subscription.queue().map(str::to_owned),
                    sid: String::from_utf8_lossy(subscription.sid()).into_owned(),
                };
                self.send_error(batch, &error);
            } else if subscription.set_filtered(verdict == SubscribeVerdict::AllowedFiltered)
                && let Some(account) = &self.identity.account
            {
                account.interest.record_change(&subscription);
            }
        }
    }
}
