//! [`Subscriptions`]: which [`Subscriber`] or request receives each message of a wire.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::Stream;
use protocol::Word;
use tokio::sync::{OnceCell, mpsc, oneshot};

use crate::dialer::Dialer;
use crate::handshake::Link;
use crate::message::Message;
use crate::notices::NoticeKind;
use crate::wire::{self, Event, Listener, Wire};

/// With this, a silent server is left after at most three minutes.
const PING_INTERVAL: Duration = Duration::from_secs(30);
/// The unread messages of a subscription. Further ones are dropped, because waiting would hold back the responses that the reader
/// needs. Output that blocks does not fill it: the same thread reads the socket.
pub(crate) const UNREAD_MAX: usize = 65_536;
/// The same for their bytes. A message of any size fits while there are fewer.
pub(crate) const UNREAD_BYTES_MAX: usize = 64 << 20;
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
///
/// It reports missing messages when its reader arrives at their place. A reader that ends earlier has missed nothing.
pub struct Subscriber {
    owner: Arc<Subscriptions>,
    sid: u64,
    subject: String,
    entries: mpsc::UnboundedReceiver<Entry>,
    unread: Arc<Unread>,
}

/// What it means if a subscription misses messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Losses {
    /// Those that it drops are an omission.
    Dropped,
    /// Also, a lost connection is an interruption.
    All,
    /// Nothing: its reader notices that by itself, or needs only some.
    Tolerated,
    /// It drops none for their bytes. They were requested by their number, and each counts as a delivery.
    Requested,
}

enum Entry {
    /// With its size.
    Message(Message, usize),
    Dropped,
    Disconnected,
}

/// The messages in the queue of a subscriber.
#[derive(Default)]
struct Unread {
    count: AtomicUsize,
    bytes: AtomicUsize,
    has_dropped: AtomicBool,
}

/// The sending end of a subscriber's queue. It limits the messages, and puts at most one gap between two of them.
struct Route {
    entries: mpsc::UnboundedSender<Entry>,
    unread: Arc<Unread>,
    losses: Losses,
    ends_with_gap: bool,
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
    by_sid: BTreeMap<u64, Route>,
    /// By the last token of the reply subject.
    by_request: BTreeMap<u64, oneshot::Sender<Message>>,
    last_request: u64,
}

impl Subscriptions {
    /// Continues a connection that the dialer has just opened.
    pub(crate) fn over(dialer: Dialer, link: Link, inbox: String) -> Self {
        let routes = Arc::new(Routes::default());
        let known = Arc::clone(&routes);
        let listener = Listener::Direct(Box::new(move |event| known.handle(event)));
        let wire = Wire::over(dialer, link, PING_INTERVAL, listener);
        Self { wire, routes, inbox, inbox_subscribed: OnceCell::new() }
    }

    pub(crate) async fn subscribe(self: &Arc<Self>, subject: &str, queue: &Word, losses: Losses) -> Subscriber {
        let sid = self.wire.new_sid();
        let (sender, entries) = mpsc::unbounded_channel();
        let unread = Arc::new(Unread::default());
        let route = Route { entries: sender, unread: Arc::clone(&unread), losses, ends_with_gap: false };
        let replaced = self.routes.lock().by_sid.insert(sid, route);
        assert!(replaced.is_none() && sid != INBOX_SID, "an ID is used once");
        let subscriber = Subscriber { owner: Arc::clone(self), sid, subject: subject.to_owned(), entries, unread };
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
    pub fn has_unread(&self) -> bool {
        self.unread.count.load(Ordering::Relaxed) > 0
    }

    /// Whether it has ever been too full for a message.
    pub fn has_dropped(&self) -> bool {
        self.unread.has_dropped.load(Ordering::Relaxed)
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
        let Self { owner, subject, entries, unread, .. } = self.get_mut();
        loop {
            let (kind, text) = match ready!(entries.poll_recv(context)) {
                Some(Entry::Message(message, size)) => {
                    unread.count.fetch_sub(1, Ordering::Relaxed);
                    unread.bytes.fetch_sub(size, Ordering::Relaxed);
                    return Poll::Ready(Some(message));
                }
                Some(Entry::Dropped) => {
                    (NoticeKind::Omission, "were lost because this client did not read them fast enough")
                }
                Some(Entry::Disconnected) => {
                    (NoticeKind::Interruption, "may be missing because the connection was lost")
                }
                None => return Poll::Ready(None),
            };
            owner.wire.notices().report(kind, format!("messages on {subject} {text}"));
        }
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

    fn handle(&self, event: Event) {
        match event {
            Event::Message(message) => self.deliver(message),
            Event::Broken => {
                for route in self.lock().by_sid.values_mut().filter(|route| route.losses == Losses::All) {
                    route.add_gap(Entry::Disconnected);
                }
            }
            Event::Interest { .. } => {}
        }
    }

    fn deliver(&self, message: wire::Message) {
        let sid = message.sid;
        let size = message.size();
        let message = Message::from(message);
        if sid == INBOX_SID {
            let id = message.subject.rsplit('.').next().and_then(|token| token.parse().ok());
            if let Some(request) = id.and_then(|id| self.lock().by_request.remove(&id)) {
                request.send(message).ok();
            }
            return;
        }
        if let Some(route) = self.lock().by_sid.get_mut(&sid) {
            route.add(message, size);
        }
    }
}

impl Route {
    fn add(&mut self, message: Message, size: usize) {
        let Unread { count, bytes, has_dropped } = &*self.unread;
        let bytes_max = if self.losses == Losses::Requested { usize::MAX } else { UNREAD_BYTES_MAX };
        if count.load(Ordering::Relaxed) >= UNREAD_MAX || bytes.load(Ordering::Relaxed) >= bytes_max {
            has_dropped.store(true, Ordering::Relaxed);
            if self.losses != Losses::Tolerated {
                self.add_gap(Entry::Dropped);
            }
            return;
        }
        count.fetch_add(1, Ordering::Relaxed);
        bytes.fetch_add(size, Ordering::Relaxed);
        self.ends_with_gap = false;
        self.entries.send(Entry::Message(message, size)).ok();
    }

    fn add_gap(&mut self, gap: Entry) {
        if !std::mem::replace(&mut self.ends_with_gap, true) {
            self.entries.send(gap).ok();
        }
    }
}
