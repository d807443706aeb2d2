//! Subscriptions and messages of the resolver and of auth callouts.

use std::sync::Arc;

use account::CALLOUT_INBOX_PREFIX;
use clock::Rng;
use data_encoding::BASE32_NOPAD;
use server_core::{
    AccountState, Batch, InternalDelivery, InternalReceiver, Message, Receiver, Subscription, SubscriptionRef,
    publish_all,
};

use crate::shared::Shared;

/// A subscription of this server that ends when it is dropped. It ignores the server's own responses.
pub(crate) struct OwnSubscription(Arc<AccountState>, SubscriptionRef);

impl OwnSubscription {
    /// `receive` runs on the publisher's thread and must not wait.
    pub(crate) fn new(
        account: &Arc<AccountState>,
        subject: &str,
        queue: Option<&str>,
        receive: impl Fn(&InternalDelivery<'_>) + Send + Sync + 'static,
    ) -> Self {
        let subscription =
            Arc::new(Subscription::new(Receiver::Internal(Arc::new(Callback(receive))), subject, queue, b"auth"));
        account.interest.insert(&subscription);
        Self(Arc::clone(account), subscription)
    }
}

impl Drop for OwnSubscription {
    fn drop(&mut self) {
        self.1.close();
        self.0.interest.remove(&self.1);
    }
}

struct Callback<F>(F);

impl<F: Fn(&InternalDelivery<'_>) + Send + Sync> InternalReceiver for Callback<F> {
    fn receive(&self, _: &mut Batch, message: &InternalDelivery<'_>) {
        if message.may_inform() {
            self.0(message);
        }
    }
}

/// A message of this server; `reply` and `headers` may be empty.
#[derive(Default)]
pub(crate) struct OwnMessage<'a> {
    pub(crate) subject: &'a str,
    pub(crate) reply: &'a str,
    pub(crate) headers: &'a str,
    pub(crate) payload: &'a [u8],
}

impl OwnMessage<'_> {
    pub(crate) fn publish(&self, shared: &Shared, batch: &mut Batch, account: &Arc<AccountState>) {
        let body = [self.headers.as_bytes(), self.payload, b"\r\n"].concat();
        let header_length = Some(self.headers.len()).filter(|length| *length > 0);
        let Some(message) = Message::checked(self.subject.as_bytes(), self.reply.as_bytes(), header_length, &body)
        else {
            return;
        };
        batch.begin(shared.clock.now());
        // The subject of a response is chosen by others, so it must not count as a request.
        let is_request = !self.reply.is_empty();
        publish_all(
            batch,
            &shared.published.counters,
            &shared.published.view(),
            account,
            std::iter::once((message, is_request)),
        );
        batch.flush();
    }
}

/// A reply subject that cannot be guessed. It has the form of nats-server's, which permissions may rely on.
pub(crate) fn new_inbox() -> String {
    format!("{CALLOUT_INBOX_PREFIX}{}.{}", BASE32_NOPAD.encode(&secret::<5>()), BASE32_NOPAD.encode(&secret::<10>()))
}

/// Bytes from the system's secure random source.
pub(crate) fn secret<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    Rng::secret_bytes(&mut bytes);
    bytes
}
