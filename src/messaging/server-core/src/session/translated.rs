//! The session of a client with another protocol. Its own session decodes the bytes and calls these functions, so that
//! logins, permissions, limits, mappings and imports are decided as for NATS clients. Nothing of NATS is sent to it.

use std::sync::Arc;

use account::{Grant, Login, Mapped, SubscribeVerdict};
use clock::Now;
use jwt::Claims;
use jwt::claims::User;
use monitor_api::FlowOutcome;
use protocol::{Publish, ServerError, Word, WordBuf};

use super::{ClientSession, Phase};
use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::connection::Connection;
use crate::deliver::Message;
use crate::flows::Counting;
use crate::view::Published;

/// Where a message of the client may go.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Admission {
    /// To its subject.
    Unchanged,
    /// To this subject.
    Mapped(WordBuf),
    /// Nowhere, because of a mapping.
    Dropped,
    /// Nowhere, because the client may not publish it. That has been logged.
    Denied,
}

impl ClientSession {
    /// A session for a connection that has just been accepted. It has no account before [`Self::log_in`].
    pub fn translated(published: Arc<Published>, connection: Arc<Connection>, now: Now) -> Self {
        let mut session = Self::new(published, connection, String::new(), now);
        session.is_translated = true;
        session.identity.account = None;
        session.options.verbose = false;
        session.options.pedantic = false;
        session
    }

    /// Authenticates the client. The password may also be a token, or a bearer JWT.
    pub fn log_in(&mut self, batch: &mut Batch, user: &str, password: &str) {
        self.connect_received(batch);
        let is_jwt = self.view.authenticator.takes_jwts() && Claims::<User>::decode(password).is_ok();
        let options = &mut self.options;
        options.user = user.to_owned();
        options.pass = password.to_owned();
        options.auth_token = password.to_owned();
        options.jwt = if is_jwt { password.to_owned() } else { String::new() };
        self.record_description();
        self.authenticate(batch);
        if self.phase == Phase::Active {
            self.finish_connect(batch);
        }
    }

    /// The account, once the client has logged in.
    pub fn account(&self) -> Option<&Arc<AccountState>> {
        self.identity.account.as_ref()
    }

    /// What the login has given the client.
    pub fn grant(&self) -> Option<&Grant> {
        self.identity.grant.as_deref()
    }

    /// The name of the configured user, or else the one that the client has sent. Beside an OIDC token, that means nothing.
    pub fn user_name(&self) -> &str {
        match self.identity.grant.as_ref().map(|grant| &grant.login) {
            Some(Login::Certificate(name) | Login::NoAuthUser(name)) => name,
            Some(Login::Oidc(_)) => "",
            Some(_) | None => &self.options.user,
        }
    }

    /// Whether the session has ended, or asked the shell to end it.
    pub fn is_closed(&self) -> bool {
        self.phase == Phase::Closed
    }

    /// Bytes of the headers and payload of a message, at most.
    #[inline]
    pub fn payload_max(&self) -> usize {
        self.limits.payload_max
    }

    /// Publishes a message whose body is the end of `bodies`. It may wait there until [`Self::finish_run`].
    #[inline]
    pub fn publish_in_run(&mut self, batch: &mut Batch, message: &Message<'_>, bodies: &[u8]) {
        self.handle_publish(batch, &as_publish(message), bodies, bodies.len());
    }

    /// Counts a message that is not passed to [`Self::publish_in_run`].
    pub fn count_received(&mut self, size: usize) {
        self.read.messages += 1;
        self.read.bytes += size as u64;
    }

    /// Maps a subject and checks the permission for it, for a message that is stored before or instead of its delivery.
    pub fn admit(&mut self, batch: &mut Batch, subject: &Word, reply: &Word) -> Admission {
        let Some(account) = self.identity.account.take() else { return Admission::Denied };
        let published = subject;
        let mapped = self.map_subject(batch, subject, &account);
        let subject = if let Mapped::To(subject) = &mapped { Word::new(subject).unwrap_or_default() } else { subject };
        let publish = as_publish(&Message::new(subject, reply, None, b""));
        let admission = match mapped {
            Mapped::Dropped => {
                self.record_mapping_dropped(batch);
                Admission::Dropped
            }
            _ if subject.is_empty() => Admission::Dropped,
            _ if self.publish_reserved(batch, &publish, &account, None) => Admission::Denied,
            _ if !self.may_publish_uncached(subject) && !self.spend_reply_permit(batch, subject) => {
                self.refuse_publish(batch, subject, None);
                Admission::Denied
            }
            Mapped::Unchanged => Admission::Unchanged,
            Mapped::To(_) => Admission::Mapped(subject.to_owned()),
        };
        if matches!(admission, Admission::Denied | Admission::Dropped) {
            let outcome =
                if admission == Admission::Denied { FlowOutcome::Denied } else { FlowOutcome::MappingDropped };
            self.create_cache(batch, &account).count(Counting::AsRouted, published, outcome);
        }
        self.identity.account = Some(account);
        admission
    }

    /// Whether a subject that [`Self::admit`] has let through earlier is not denied by now. A response stays permitted.
    pub fn may_still_publish(&self, subject: &[u8]) -> bool {
        let may_respond = self.identity.permissions.as_ref().is_some_and(|rules| rules.config().responses.is_some());
        may_respond || self.may_publish_uncached(subject)
    }

    /// Delivers a message to the subject that [`Self::admit`] has returned for `published`. No run may wait.
    pub fn publish_admitted(&mut self, batch: &mut Batch, message: &Message<'_>, published: &[u8]) {
        let Some(account) = self.identity.account.take() else { return };
        self.deliver_permitted(batch, &account, message, Counting::As(published));
        self.identity.account = Some(account);
    }

    /// Checks the permission for a subscription, and that the limits allow `added` more.
    ///
    /// # Errors
    /// What a NATS client would receive. It has been logged.
    pub fn check_subscription(&mut self, subject: &str, queue: Option<&str>, added: usize) -> Result<(), ServerError> {
        self.subscription_verdict(subject.as_bytes(), queue.map(str::as_bytes), subject.as_bytes(), added).map(|_| ())
    }

    /// Adds a subscription that [`Self::check_subscription`] has accepted, unless it exists or is denied by now.
    pub fn subscribe(&mut self, batch: &mut Batch, subject: &str, queue: Option<&str>, sid: &str) {
        let verdict = self.may_subscribe(subject.as_bytes(), queue.map(str::as_bytes));
        if verdict != SubscribeVerdict::Denied && self.subscriptions.get(sid.as_bytes()).is_none() {
            self.read.interest_changed = true;
            self.add_subscription(batch, subject.as_bytes(), queue.map(str::as_bytes), sid.as_bytes(), verdict);
        }
    }

    /// Adds a subscription that the server needs for the client, unless it exists. No permission or limit applies to it,
    /// now or after a reload. Its ID is its subject.
    pub fn subscribe_unchecked(&mut self, batch: &mut Batch, subject: &str, queue: Option<&str>) {
        let sid = subject.as_bytes();
        if self.subscriptions.get(sid).is_none() {
            self.add_subscription(batch, sid, queue.map(str::as_bytes), sid, SubscribeVerdict::Allowed);
            self.subscriptions.get(sid).inspect(|subscription| subscription.exempt_from_permissions());
        }
    }

    /// Removes a subscription, if it exists.
    pub fn unsubscribe(&mut self, batch: &mut Batch, sid: &str) {
        self.read.interest_changed = true;
        self.remove_subscription(batch, sid.as_bytes());
    }
}

fn as_publish<'a>(message: &Message<'a>) -> Publish<'a> {
    let &Message { subject, reply, header_length, body, .. } = message;
    Publish { subject, reply, header_length, body, arguments: b"" }
}
