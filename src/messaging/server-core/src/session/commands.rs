//! What others ask of a connection: closing, news for the client, a changed configuration.

use account::{DenyReason, Grant, SubscribeVerdict};
use protocol::{ClosedReason, ServerError};

use super::connect::InfoCause;
use super::renewal::{Ending, Review, Verdict, recheck};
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
            ConnectionCommand::Preview(preview) => {
                if let Some(preview) = preview.upgrade() {
                    let forecast = Review::new(self, &preview.view).forecast(batch.now.wall);
                    preview.answer(self.connection.id, forecast);
                }
            }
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
        if self.phase == Phase::Active
            && let Some(verdict) = Review::new(self, &self.view).verdict(batch.now.wall)
        {
            self.follow(batch, verdict);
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

    /// Does what a new configuration means for a connected client.
    pub(super) fn follow(&mut self, batch: &mut Batch, verdict: Verdict) {
        match verdict {
            Verdict::Stays(grant) => self.take_over_grant(batch, grant),
            Verdict::NeedsCheck(check) => {
                self.identity.is_judged_anew = true;
                self.phase = Phase::CheckingPassword;
                self.outputs.push_back(SessionOutput::CheckPassword(check));
            }
            Verdict::Ends(Ending::UserRemoved) => {
                self.log(LogLine::Error("authentication error: a reload has removed the user".to_owned()));
                self.close(ClosedReason::AuthenticationFailure);
            }
            Verdict::Ends(Ending::Moved) => self.close(ClosedReason::AuthenticationFailure),
            Verdict::Ends(Ending::AccountRemoved) => self.close(ClosedReason::MissingAccount),
            Verdict::Ends(Ending::Denied(reason)) => {
                let has_token = self.identity.grant.as_ref().is_some_and(|grant| grant.token_expires().is_some());
                match expiry_error(reason) {
                    // Observed: nats-py 2.16 never reconnects after this error. Without it, it asks for a new token.
                    Some((_, closed)) if has_token && self.options.lang == "python3" => self.close(closed),
                    Some((error, closed)) => self.fail(batch, Some(error), closed),
                    None => self.deny(batch, reason),
                }
            }
        }
    }

    fn take_over_grant(&mut self, batch: &mut Batch, grant: Grant) {
        let entry = self.view.accounts.get(&grant.account).expect("a client only stays in an account of the view");
        self.throttle.renew(&self.connection, entry.allowance(&grant), batch.now.mono);
        self.find_traced();
        self.apply_grant(grant, batch.now);
        self.record_details();
        self.recheck_subscriptions(batch);
        self.renew_shadows(batch);
    }

    /// Removes subscriptions that are no longer allowed and notifies the client; the new permissions apply to the others.
    fn recheck_subscriptions(&mut self, batch: &mut Batch) {
        let Some(permissions) = &self.identity.permissions else { return };
        let verdicts: Vec<_> = recheck(&self.subscriptions, permissions).map(|(own, it)| (own.clone(), it)).collect();
        for (subscription, verdict) in verdicts {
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
