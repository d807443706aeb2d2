//! [`Subscriptions`]: which [`Subscriber`] or request receives each message of a wire.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::Stream;
use protocol::Word;
use tokio::sync::{OnceCell, mpsc, oneshot};

use crate::dialer::Dialer;
use crate::handshake::Link;
use crate::message::Message;
use crate::notices::{NoticeKind, Notices};
use crate::wire::{self, Listener, Wire};

/// With this, a silent server is left after at most three minutes.
const PING_INTERVAL: Duration = Duration::from_secs(30);
/// The unread messages of a subscription. Further ones are dropped with a notice, because waiting would hold back the responses
/// that the reader needs. Output that blocks does not fill it: the same thread reads the socket.
pub(crate) const UNREAD_MAX: usize = 65_536;
/// The subscription to the responses of all requests. A wire numbers the others from 1.
const INBOX_SID: u64 = 0;

/// A wire with the receivers of its messages.
pub(crate) struct Subscriptions {
    pub(crate) wire: Wire,
    routes: Arc<Routes>,
    /// The responses to all requests arrive below this subject.
    inbox: String,
    inbox_subscribed: OnceCell<()>,
}

/// A stream of messages. Dropping it ends the subscription.
pub struct Subscriber {
    owner: Arc<Subscriptions>,
    sid: u64,
    messages: mpsc::Receiver<Message>,
}

/// The place for the first response to a request.
pub(crate) struct Response<'a> {
    routes: &'a Routes,
    id: u64,
    pub(crate) message: oneshot::Receiver<Message>,
}

#[derive(Default)]
struct Routes(Mutex<Receivers>);

#[derive(Default)]
struct Receivers {
    by_sid: BTreeMap<u64, mpsc::Sender<Message>>,
    /// By the last token of the reply subject.
    by_request: BTreeMap<u64, oneshot::Sender<Message>>,
    last_request: u64,
}

impl Subscriptions {
    /// Continues a connection that the dialer has just opened.
    pub(crate) fn over(dialer: Dialer, link: Link, inbox: String) -> Self {
        let routes = Arc::new(Routes::default());
        let known = Arc::clone(&routes);
        let listener = Listener::Direct(Box::new(move |message, notices| known.deliver(message, notices)));
        let wire = Wire::over(dialer, link, PING_INTERVAL, listener);
        Self { wire, routes, inbox, inbox_subscribed: OnceCell::new() }
    }

    pub(crate) async fn subscribe(self: &Arc<Self>, subject: &str, queue: &Word) -> Subscriber {
        let sid = self.wire.new_sid();
        let (sender, messages) = mpsc::channel(UNREAD_MAX);
        let replaced = self.routes.lock().by_sid.insert(sid, sender);
        assert!(replaced.is_none() && sid != INBOX_SID, "an ID is used once");
        let subscriber = Subscriber { owner: Arc::clone(self), sid, messages };
        self.wire.subscribe_as(sid, subject, queue).await;
        subscriber
    }

    /// Returns a reply subject for one request, and its response.
    pub(crate) async fn expect_response(&self) -> (String, Response<'_>) {
        let subscribe = || async {
            let subject = format!("{}.*", self.inbox);
            self.wire.notices().watch_shared_inbox(&subject);
            self.wire.subscribe_as(INBOX_SID, &subject, Word::EMPTY).await;
        };
        self.inbox_subscribed.get_or_init(subscribe).await;
        let (sender, message) = oneshot::channel();
        let mut receivers = self.routes.lock();
        receivers.last_request += 1;
        let id = receivers.last_request;
        receivers.by_request.insert(id, sender);
        drop(receivers);
        (format!("{}.{id}", self.inbox), Response { routes: &self.routes, id, message })
    }
}

impl Subscriber {
    pub(crate) fn has_unread(&self) -> bool {
        !self.messages.is_empty()
    }

    /// Takes no further messages. Those that have arrived can still be read.
    pub(crate) fn unsubscribe(&self) {
        let was_open = self.owner.routes.lock().by_sid.remove(&self.sid).is_some();
        if was_open {
            self.owner.wire.unsubscribe(self.sid);
        }
    }
}

impl Stream for Subscriber {
    type Item = Message;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Message>> {
        self.get_mut().messages.poll_recv(context)
    }
}

impl Drop for Subscriber {
    fn drop(&mut self) {
        self.unsubscribe();
    }
}

impl Drop for Response<'_> {
    fn drop(&mut self) {
        self.routes.lock().by_request.remove(&self.id);
    }
}

impl Routes {
    fn lock(&self) -> MutexGuard<'_, Receivers> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn deliver(&self, message: wire::Message, notices: &Notices) {
        let sid = message.sid;
        let message = Message::from(message);
        if sid == INBOX_SID {
            let id = message.subject.rsplit('.').next().and_then(|token| token.parse().ok());
            if let Some(request) = id.and_then(|id| self.lock().by_request.remove(&id)) {
                request.send(message).ok();
            }
            return;
        }
        let is_full = match self.lock().by_sid.get(&sid) {
            Some(subscriber) => matches!(subscriber.try_send(message), Err(mpsc::error::TrySendError::Full(_))),
            None => false,
        };
        if is_full {
            notices.add(NoticeKind::SlowConsumer, format!("slow consumers for subscription {sid}"));
        }
    }
}
