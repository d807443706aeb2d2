//! SUB and UNSUB.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::{JwtUser, ShadowSubscription, SubscribeVerdict};
use protocol::ServerError;

use super::{ClientSession, LogLine, Shadow};
use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::imports::{ImportingSubscription, cancel_abandoned_pulls, end_unwanted, reuse};
use crate::peer::{HAND_OVER_PREFIX, SERVER_QUEUE};
use crate::subscription::{Receiver, Subscription, SubscriptionRef};
use crate::view::ServerView;

/// Whether only servers may join a queue group.
pub fn is_reserved_queue(name: &[u8]) -> bool {
    name == SERVER_QUEUE.as_bytes() || name.starts_with(HAND_OVER_PREFIX.as_bytes())
}

impl ClientSession {
    pub(super) fn handle_subscribe(&mut self, batch: &mut Batch, subject: &[u8], queue: Option<&[u8]>, sid: &[u8]) {
        self.read.interest_changed = true;
        let verdict = match self.subscription_verdict(subject, queue, sid, 1) {
            Ok(verdict) => verdict,
            Err(error) => return self.send_error(batch, &error),
        };
        // An id whose subscription got its last message is free again, though nobody has cleared it away yet.
        if self.subscriptions.get(sid).is_some_and(|old| old.is_closed()) {
            self.remove_subscription(batch, sid);
        }
        if self.subscriptions.get(sid).is_none() && !self.add_subscription(batch, subject, queue, sid, verdict) {
            self.send_error(batch, &ServerError::InvalidSubject);
            return;
        }
        if self.options.verbose {
            self.send_ok(batch);
        }
    }

    /// Checks the permission for a subscription, and that the limits allow `added` more. Logs a refusal.
    pub(super) fn subscription_verdict(
        &mut self,
        subject: &[u8],
        queue: Option<&[u8]>,
        sid: &[u8],
        added: usize,
    ) -> Result<SubscribeVerdict, ServerError> {
        let verdict = self.may_subscribe(subject, queue);
        if verdict == SubscribeVerdict::Denied || queue.is_some_and(is_reserved_queue) {
            return Err(self.refuse_subscribe(subject, queue, sid));
        }
        if let Some(max) = self.view.settings.subscription_tokens_max
            && subject::subject::tokens(subject).count() > max
        {
            let subject = String::from_utf8_lossy(subject).into_owned();
            let sid = String::from_utf8_lossy(sid);
            self.log(LogLine::Error(format!(
                "Subscription Violation Too Many Tokens - Subject {subject:?}, SID {sid}"
            )));
            return Err(ServerError::TooManyTokens(subject));
        }
        if self.subscriptions_max().is_some_and(|max| (self.subscription_count() + added) as u64 > max) {
            self.log(LogLine::Error("maximum subscriptions exceeded".to_owned()));
            return Err(ServerError::MaximumSubscriptionsExceeded);
        }
        Ok(verdict)
    }

    pub(super) fn may_subscribe(&self, subject: &[u8], queue: Option<&[u8]>) -> SubscribeVerdict {
        self.identity
            .permissions
            .as_ref()
            .map_or(SubscribeVerdict::Allowed, |permissions| permissions.client_may_subscribe(subject, queue))
    }

    fn refuse_subscribe(&mut self, subject: &[u8], queue: Option<&[u8]>, sid: &[u8]) -> ServerError {
        let subject = String::from_utf8_lossy(subject).into_owned();
        let queue = queue.map(|queue| String::from_utf8_lossy(queue).into_owned());
        let group = queue.as_ref().map(|queue| format!(", Queue: {queue:?}")).unwrap_or_default();
        let sid = String::from_utf8_lossy(sid);
        self.log(LogLine::Error(format!("Subscription Violation - Subject {subject:?}{group}, SID {sid}")));
        ServerError::SubscriptionViolation { subject, queue }
    }

    /// The subscriptions that count towards the limit.
    pub(super) fn subscription_count(&self) -> usize {
        if self.is_translated {
            return self.subscriptions.iter().filter(|subscription| !subscription.is_exempt()).count();
        }
        self.subscriptions.len()
    }

    pub(super) fn subscriptions_max(&self) -> Option<u64> {
        self.subscriptions_max_in(&self.view, self.jwt_user())
    }

    pub(super) fn subscriptions_max_in(&self, view: &ServerView, user: Option<&JwtUser>) -> Option<u64> {
        let server = view.settings.subscriptions_max;
        let entry = self.identity.account.as_ref().and_then(|account| view.accounts.get(&account.name));
        let account = entry.and_then(|entry| entry.limits.for_user(user).subscriptions_max);
        server.into_iter().chain(account).min()
    }

    /// `false` if the subject is malformed.
    pub(super) fn add_subscription(
        &mut self,
        batch: &mut Batch,
        subject: &[u8],
        queue: Option<&[u8]>,
        sid: &[u8],
        verdict: SubscribeVerdict,
    ) -> bool {
        let Some(account) = &self.identity.account else { return true };
        let (Ok(subject), Ok(queue)) = (std::str::from_utf8(subject), queue.map(std::str::from_utf8).transpose())
        else {
            return false;
        };
        let receiver = Receiver::Connection(Arc::clone(&self.connection));
        let subscription = Arc::new(Subscription::new(receiver, subject, queue, sid));
        subscription.set_filtered(verdict == SubscribeVerdict::AllowedFiltered);
        if !account.interest.insert_in(Some(batch), &subscription) {
            return false;
        }
        self.renew_shadows_of(batch, &subscription);
        self.subscriptions.insert(subscription);
        self.connection.counters.subscriptions.fetch_add(1, Ordering::Relaxed);
        self.published.counters.subscriptions.fetch_add(1, Ordering::Relaxed);
        true
    }

    /// Updates what represents a subscription in exporting accounts to the imported streams that it matches.
    ///
    /// A shadow that is still wanted stays where it is, or messages would be lost that are just being delivered.
    fn renew_shadows_of(&mut self, batch: &mut Batch, subscription: &SubscriptionRef) {
        let view = Arc::clone(&self.view);
        let entry = self.identity.account.as_ref().and_then(|account| view.accounts.get(&account.name));
        let wanted = entry.map(|entry| entry.view.shadow_subscriptions(subscription.subject().as_bytes()));
        let wanted: Vec<(&Arc<AccountState>, ShadowSubscription)> = wanted
            .into_iter()
            .flatten()
            .filter_map(|wanted| Some((&view.accounts.get(&wanted.import.account)?.state, wanted)))
            .collect();
        let mut old = self.shadows.remove(subscription.sid()).unwrap_or_default();
        if wanted.is_empty() && old.is_empty() {
            return;
        }
        let is_alike = |(exporter, wanted): &(&Arc<AccountState>, ShadowSubscription), (old, shadow): &Shadow| {
            Arc::ptr_eq(exporter, old) && shadow.subject().as_bytes() == &*wanted.subject
        };
        let is_same = |wanted: &(&Arc<AccountState>, ShadowSubscription), old: &Shadow| {
            let importing = old.1.importing.as_ref();
            is_alike(wanted, old)
                && importing.is_some_and(|importing| *importing.import.load_full() == *wanted.1.import)
        };
        let kept = reuse(&wanted, &mut old, is_same, is_alike);
        let mut shadows = Vec::new();
        for ((exporter, wanted), kept) in wanted.into_iter().zip(kept) {
            if let Some(kept) = kept {
                if let Some(importing) = &kept.1.importing {
                    importing.import.store(wanted.import);
                }
                shadows.push(kept);
                continue;
            }
            let subject = String::from_utf8_lossy(&wanted.subject);
            let receiver = Receiver::Connection(Arc::clone(&self.connection));
            let mut shadow = Subscription::new(receiver, &subject, subscription.queue(), subscription.sid());
            shadow.importing = Some(Box::new(ImportingSubscription::new(wanted.import, subscription)));
            let shadow = Arc::new(shadow);
            if exporter.interest.insert_in(Some(batch), &shadow) {
                shadows.push((Arc::clone(exporter), shadow));
            }
        }
        close_shadows(batch, old);
        if !shadows.is_empty() {
            subscription.record_shadows();
            self.shadows.insert(subscription.sid().into(), shadows);
        }
    }

    /// Brings the subscriptions in exporting accounts in line with changed imports.
    pub(super) fn renew_shadows(&mut self, batch: &mut Batch) {
        let subscriptions: Vec<_> = self.subscriptions.iter().cloned().collect();
        for subscription in &subscriptions {
            self.renew_shadows_of(batch, subscription);
        }
    }

    pub(super) fn handle_unsubscribe(&mut self, batch: &mut Batch, sid: &[u8], max: Option<u64>) {
        self.read.interest_changed = true;
        let stays = match (self.subscriptions.get(sid), max) {
            (Some(subscription), Some(max)) if max > 0 => {
                self.connection.outbound.while_locked(|| subscription.limit_deliveries(max))
            }
            (Some(_), _) => false,
            (None, _) => true,
        };
        if !stays {
            self.remove_subscription(batch, sid);
        }
        if self.options.verbose {
            self.send_ok(batch);
        }
    }

    /// Takes a subscription out, wherever it ended.
    pub(super) fn remove_subscription(&mut self, batch: &mut Batch, sid: &[u8]) {
        if let Some(subscription) = self.subscriptions.remove(sid) {
            self.forget(batch, &subscription);
        }
    }

    fn forget(&mut self, batch: &mut Batch, subscription: &SubscriptionRef) {
        close_shadows(batch, self.shadows.remove(subscription.sid()).unwrap_or_default());
        if let Some(account) = &self.identity.account {
            if subscription.close() {
                account.interest.remove_in(Some(batch), subscription);
            }
            let subject = subscription.subject().as_bytes();
            if !account.awaited_replies.is_empty() {
                end_unwanted(batch, &self.published.counters, &self.view, account, subject);
            }
            cancel_abandoned_pulls(batch, &self.published.counters, &self.view, account, subject);
        }
        self.connection.counters.subscriptions.fetch_sub(1, Ordering::Relaxed);
        self.published.counters.subscriptions.fetch_sub(1, Ordering::Relaxed);
    }

    /// Takes every subscription out and returns them.
    pub fn remove_all_subscriptions(&mut self, batch: &mut Batch) -> Vec<SubscriptionRef> {
        let subscriptions = self.subscriptions.take_all();
        for subscription in &subscriptions {
            self.forget(batch, subscription);
        }
        subscriptions
    }

    /// Forgets subscriptions that got their last message from some other thread.
    pub(super) fn drop_ended_subscriptions(&mut self, batch: &mut Batch) {
        for sid in self.connection.take_ended() {
            // The id may have been used again since.
            if self.subscriptions.get(&sid).is_some_and(|subscription| subscription.is_closed()) {
                self.remove_subscription(batch, &sid);
            }
        }
    }
}

/// Takes subscriptions out of exporting accounts.
fn close_shadows(batch: &mut Batch, shadows: Vec<Shadow>) {
    for (exporter, shadow) in shadows {
        shadow.close();
        exporter.interest.remove_in(Some(batch), &shadow);
    }
}
