//! Counts what a client is refused.

use account::DenyReason;
use monitor_api::{Symptom, shown_subject};
use protocol::ServerError;

use super::ClientSession;
use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::symptoms::labelled;

impl ClientSession {
    /// Counts an error after which the connection stays open. The shell counts the others by the reason of its end.
    pub fn record_error(&self, batch: &Batch, error: &ServerError) {
        let record = |symptom, action: &str, subject: &str| {
            let detail = || format!("{action} {}", shown_subject(subject.as_bytes()));
            self.connection.record_on(symptom, subject.as_bytes(), batch.now.mono, detail);
        };
        match error {
            ServerError::PublishViolation(subject) => {
                record(Symptom::of_denied_publish(subject.as_bytes()), "may not publish to", subject);
            }
            ServerError::ReplyViolation(subject) => {
                record(Symptom::PublishDenied, "may not ask for a reply on", subject)
            }
            ServerError::SubscriptionViolation { subject, .. } | ServerError::SubscriptionWithdrawn { subject, .. } => {
                record(Symptom::SubscribeDenied, "may not subscribe to", subject);
            }
            ServerError::TooManyTokens(subject) => record(Symptom::InvalidSubject, "too many tokens in", subject),
            ServerError::InvalidPublishSubject | ServerError::InvalidSubject => {
                self.connection.record(Symptom::InvalidSubject, batch.now.mono, || error.to_string());
            }
            ServerError::MaximumSubscriptionsExceeded => {
                let detail = || format!("it has {} subscriptions", self.subscription_count());
                self.connection.record(Symptom::MaxSubscriptions, batch.now.mono, detail);
            }
            ServerError::AuthorizationViolation
            | ServerError::AuthenticationTimeout
            | ServerError::UserAuthenticationExpired
            | ServerError::AccountAuthenticationExpired
            | ServerError::UserAuthenticationRevoked
            | ServerError::MaximumConnectionsExceeded
            | ServerError::MaximumAccountConnectionsExceeded
            | ServerError::MaximumPayloadViolation
            | ServerError::MaximumControlLineExceeded
            | ServerError::UnknownProtocolOperation
            | ServerError::StaleConnection
            | ServerError::TlsRequired
            | ServerError::InvalidClientProtocol
            | ServerError::NoRespondersRequiresHeaders
            | ServerError::ConnectionThrottling
            | ServerError::WrongPort(_) => {}
        }
    }

    /// Counts a login that is denied. The example has `cause`, which is the reason and its details.
    pub(super) fn record_denied(&self, batch: &Batch, reason: DenyReason, cause: &str) {
        let options = &self.options;
        let symptom = match (&self.identity.grant, reason) {
            (Some(_), _) => Symptom::CredentialsEnded,
            (None, DenyReason::AccountUnknown) => Symptom::AccountUnknown,
            (None, _) => Symptom::LoginFailed,
        };
        // A name without a password may be a token in the wrong field, and a key that begins otherwise may be a seed.
        let user = match (options.nkey.as_str(), options.pass.as_str()) {
            (nkey, _) if nkey.starts_with('U') => nkey,
            (_, "") => "",
            _ => super::authenticate::shown_user(&options.user),
        };
        self.connection.record_end(symptom, batch.now.mono, || format!("{cause}{}", labelled(", as user", user)));
    }

    pub(super) fn record_mapping_dropped(&self, batch: &Batch) {
        self.connection.record(Symptom::MappingDropped, batch.now.mono, || "one of its messages".to_owned());
    }

    pub(super) fn record_no_responders(&self, batch: &Batch, account: &AccountState, subject: &[u8]) {
        let symptom = if subject.starts_with(b"$SYS.") { Symptom::SystemRequestRefused } else { Symptom::NoResponders };
        self.connection.record_on(symptom, subject, batch.now.mono, || {
            let entry = self.view.accounts.get(&account.name);
            let import = entry.and_then(|entry| entry.view.services_for(subject).first().copied());
            let origin = import.map(|it| format!(", which it imports from account {}", it.account.as_str()));
            format!("a request to {}{}", shown_subject(subject), origin.unwrap_or_default())
        });
    }
}
