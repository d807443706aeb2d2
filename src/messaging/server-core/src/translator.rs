//! Deliveries to clients that speak another protocol than NATS.

use std::sync::Arc;

use crate::batch::Batch;
use crate::connection::Connection;
use crate::deliver::{Message, Publisher};
use crate::subscription::Subscription;

/// Writes the messages of a connection in its protocol, with [`Batch::append_translated`].
pub trait Translator: Send + Sync {
    /// Takes messages that the client may receive, on the publisher's thread; `false` if the client wants none of them.
    /// It neither waits nor publishes.
    fn deliver(&self, batch: &mut Batch, to: &Recipient<'_>, messages: &mut dyn Iterator<Item = Message<'_>>) -> bool;
}

/// The subscription that messages are for, and where they come from.
#[derive(Debug)]
pub struct Recipient<'a> {
    /// The client's connection.
    pub connection: &'a Arc<Connection>,
    /// The ID of the subscription.
    pub sid: &'a [u8],
    /// Whether the client has published them itself.
    pub is_publisher: bool,
    /// Whether they were published in another account.
    pub is_imported: bool,
    /// In a queue group: how often all members have declined the message.
    pub offer: Offer,
}

/// The rounds in which the members of a queue group are offered a message, until one takes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Offer {
    /// For a client that can receive it now.
    First,
    /// For one that has to let it wait.
    Second,
    /// For one that has to discard it.
    Last,
}

/// Hands messages that the publisher has admitted to the translator of a connection.
pub(crate) fn translate<'a>(
    batch: &mut Batch,
    from: &Publisher<'_>,
    subscription: &Subscription,
    connection: &Arc<Connection>,
    messages: impl Iterator<Item = Message<'a>>,
    offer: Offer,
) -> bool {
    let is_foreign = || connection.account().is_some_and(|own| !Arc::ptr_eq(&own, from.account));
    let to = Recipient {
        connection,
        sid: subscription.sid(),
        is_publisher: from.connection.is_some_and(|publisher| Arc::ptr_eq(publisher, connection)),
        is_imported: from.import_chain.is_some() || (subscription.has_shadows() && is_foreign()),
        offer,
    };
    let mut messages = messages.filter(|_| offer != Offer::First || subscription.claim_delivery());
    connection.translator().is_some_and(|translator| translator.deliver(batch, &to, &mut messages))
}
