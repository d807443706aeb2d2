//! [`Subscriber`]: the messages of one subscription, from the client library or from the connection that replaces it.

use std::pin::Pin;
use std::task::{Context, Poll};

use async_nats::Message;
use bytes::Bytes;
use futures_util::{Stream, StreamExt};

use crate::any_headers::Route;

/// A stream of messages. Dropping it ends the subscription.
pub struct Subscriber(pub(crate) Source);

pub(crate) enum Source {
    Library(async_nats::Subscriber),
    Wire(Route),
}

/// A message, with its header block if the message's own headers are only an approximation of it.
pub(crate) struct Received {
    pub(crate) message: Message,
    pub(crate) odd_block: Option<Bytes>,
}

impl From<Message> for Received {
    fn from(message: Message) -> Self {
        Self { message, odd_block: None }
    }
}

impl Subscriber {
    pub(crate) async fn receive(&mut self) -> Option<Received> {
        std::future::poll_fn(|context| self.poll_receive(context)).await
    }

    pub(crate) fn is_on_wire(&self) -> bool {
        matches!(self.0, Source::Wire(_))
    }

    pub(crate) async fn unsubscribe(&mut self) {
        match &mut self.0 {
            Source::Library(subscriber) => drop(subscriber.unsubscribe().await),
            Source::Wire(route) => route.end(),
        }
    }

    fn poll_receive(&mut self, context: &mut Context<'_>) -> Poll<Option<Received>> {
        match &mut self.0 {
            Source::Library(subscriber) => subscriber.poll_next_unpin(context).map(|next| next.map(Received::from)),
            Source::Wire(route) => route.messages.poll_recv(context),
        }
    }
}

impl Stream for Subscriber {
    type Item = Message;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Message>> {
        self.get_mut().poll_receive(context).map(|next| next.map(|received| received.message))
    }
}
