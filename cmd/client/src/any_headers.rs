//! [`AnyHeaders`]: subscriptions and requests over a [`Wire`], for messages whose headers the client library cannot read.
//!
//! Servers pass on any bytes as headers. The library drops its connection at a header that is not UTF-8 or has an odd name, and all
//! messages behind it are lost. A command that takes messages only once therefore opens its [`crate::Connection`] on a wire.
//! One that reads stored messages moves to a wire when a read has cost it the connection, and then reads again.

use std::collections::HashMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_nats::{ConnectError, ConnectErrorKind, HeaderMap, HeaderName, HeaderValue, Message, StatusCode};
use protocol::{HeaderBlock, Word, one_line};
use tokio::sync::{OnceCell, mpsc};
use tokio_util::task::AbortOnDropHandle;

use crate::connection::Notices;
use crate::raw::RawDialer;
use crate::subscriber::Received;
use crate::wire::{self, Event, Wire};

const VERSION: &str = "NATS/1.0";
/// With this, a silent server is left after 150 seconds, about as by the client library.
const PING_INTERVAL: Duration = Duration::from_secs(30);
/// The unread messages of a subscription, as in the client library. Further ones are dropped with a notice, because waiting would
/// hold back the responses that the reader needs. Output that blocks does not fill it: the same thread reads the socket.
const UNREAD_MAX: usize = 65_536;

/// A wire with its subscriptions.
pub(crate) struct AnyHeaders {
    pub(crate) wire: Wire,
    routes: Arc<Routes>,
    /// The responses to all requests arrive below this subject.
    inbox: String,
    inbox_sid: u64,
    inbox_subscribed: OnceCell<()>,
    _task: AbortOnDropHandle<()>,
}

/// Receivers by the ID of their subscription, or by the last token of a request's reply subject. Both come from one counter.
#[derive(Default)]
struct Routes(Mutex<HashMap<u64, mpsc::Sender<Received>>>);

impl Routes {
    fn lock(&self) -> MutexGuard<'_, HashMap<u64, mpsc::Sender<Received>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The messages of a subscription, or the responses to a request.
pub(crate) struct Route {
    owner: Arc<AnyHeaders>,
    id: u64,
    is_subscription: bool,
    pub(crate) messages: mpsc::Receiver<Received>,
}

impl AnyHeaders {
    /// Connects to the dialer's first server, and waits until that has accepted the login. Fails as the client library would.
    pub(crate) async fn open(
        mut dialer: RawDialer,
        inbox: String,
        notices: &Arc<Notices>,
    ) -> Result<Self, ConnectError> {
        let failed = |error: io::Error| {
            if error.kind() == io::ErrorKind::TimedOut {
                ConnectErrorKind::TimedOut.into()
            } else {
                ConnectError::from(error)
            }
        };
        let stream = dialer.dial_first().await.map_err(failed)?;
        let (wire, mut events) = Wire::over(dialer, stream, PING_INTERVAL);
        if !wire.sync().await {
            return Err(match wire.take_complaint().map(|text| text.trim_matches('\'').to_owned()) {
                Some(text) if text.eq_ignore_ascii_case("authorization violation") => {
                    ConnectErrorKind::AuthorizationViolation.into()
                }
                Some(text) => io::Error::other(format!("nats: {text}")).into(),
                None => failed(wire.take_end().unwrap_or_else(|| io::ErrorKind::TimedOut.into())),
            });
        }
        wire.report_to(Arc::clone(notices));
        let routes = Arc::new(Routes::default());
        let inbox_sid = wire.new_sid();
        let (known, notices) = (Arc::clone(&routes), Arc::clone(notices));
        let task = tokio::spawn(async move {
            while let Some(event) = events.recv().await {
                let Event::Message(message) = event else { continue };
                let sid = message.sid;
                let received = received(message);
                let id = if sid == inbox_sid { request_id(&received.message.subject) } else { Some(sid) };
                let Some(route) = id.and_then(|id| known.lock().get(&id).cloned()) else { continue };
                if matches!(route.try_send(received), Err(mpsc::error::TrySendError::Full(_))) {
                    notices.add_event(&async_nats::Event::SlowConsumer(sid));
                }
            }
        });
        Ok(Self {
            wire,
            routes,
            inbox,
            inbox_sid,
            inbox_subscribed: OnceCell::new(),
            _task: AbortOnDropHandle::new(task),
        })
    }

    pub(crate) async fn subscribe(self: &Arc<Self>, subject: &str, queue: &Word) -> Route {
        let route = self.route(true);
        self.wire.subscribe_as(route.id, subject, queue).await;
        route
    }

    /// Returns a reply subject for one request, and its responses.
    pub(crate) async fn expect_response(self: &Arc<Self>) -> (String, Route) {
        let all = format!("{}.*", self.inbox);
        self.inbox_subscribed.get_or_init(|| self.wire.subscribe_as(self.inbox_sid, &all, Word::EMPTY)).await;
        let route = self.route(false);
        (format!("{}.{}", self.inbox, route.id), route)
    }

    fn route(self: &Arc<Self>, is_subscription: bool) -> Route {
        let id = self.wire.new_sid();
        let (sender, messages) = mpsc::channel(UNREAD_MAX);
        let replaced = self.routes.lock().insert(id, sender);
        assert!(replaced.is_none(), "an ID is used once");
        Route { owner: Arc::clone(self), id, is_subscription, messages }
    }
}

impl Route {
    /// Takes no further messages. Those that have arrived can still be read.
    pub(crate) fn end(&self) {
        let was_open = self.owner.routes.lock().remove(&self.id).is_some();
        if was_open && self.is_subscription {
            self.owner.wire.unsubscribe(self.id);
        }
    }
}

impl Drop for Route {
    fn drop(&mut self) {
        self.end();
    }
}

fn request_id(reply: &str) -> Option<u64> {
    reply.rsplit('.').next()?.parse().ok()
}

/// Whether a header block has something that headers as text cannot represent, or that the client library cannot send.
pub fn is_odd_block(block: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(block) else { return true };
    let is_field = |line: &str| {
        line.split_once(':')
            .is_some_and(|(name, value)| name.parse::<HeaderName>().is_ok() && value.parse::<HeaderValue>().is_ok())
    };
    !text.split("\r\n").skip(1).all(|line| line.is_empty() || is_field(line))
}

/// Returns the block of headers that are to be sent.
pub(crate) fn block_of(headers: Option<&HeaderMap>) -> Vec<u8> {
    let Some(headers) = headers.filter(|headers| !headers.is_empty()) else { return Vec::new() };
    let fields =
        headers.iter().flat_map(|(name, values)| values.iter().map(move |value| format!("{name}: {value}\r\n")));
    format!("{VERSION}\r\n{}\r\n", fields.collect::<String>()).into_bytes()
}

/// Converts a message to the form of the client library. What that cannot hold is replaced: in a name by `_`, and in a value by
/// U+FFFD or an escape.
fn received(message: wire::Message) -> Received {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let block = &message.headers;
    let mut headers = HeaderMap::new();
    for (name, value) in HeaderBlock::new(block).fields() {
        let name = text(name).replace(|letter: char| !letter.is_ascii_graphic(), "_");
        if let (Ok(name), Ok(value)) = (name.parse::<HeaderName>(), text(&one_line(value)).parse::<HeaderValue>()) {
            headers.append(name, value);
        }
    }
    let first_line = text(block.split(|byte| *byte == b'\n').next().unwrap_or_default());
    let after_version = first_line.strip_prefix(VERSION).unwrap_or_default().trim();
    let (code, description) = after_version.split_once(' ').unwrap_or((after_version, ""));
    let status = code.parse::<StatusCode>().ok();
    Received {
        odd_block: is_odd_block(block).then(|| block.clone()),
        message: Message {
            length: message.size(),
            subject: text(&message.subject).into(),
            reply: (!message.reply.is_empty()).then(|| text(&message.reply).into()),
            headers: (!block.is_empty()).then_some(headers),
            description: (status.is_some() && !description.is_empty()).then(|| description.trim().to_owned()),
            status,
            payload: message.payload,
        },
    }
}

#[cfg(test)]
mod tests {
    use futures_util::StreamExt;
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
    use tokio::net::TcpListener;

    use super::*;
    use crate::connection::{Connection, ConnectionSettings, NoticeKind, Reception};
    use crate::context::Context;
    use crate::mutate::fuzz;

    /// Acts as a server that sends `count` numbered messages to each subscription.
    async fn flood(listener: TcpListener, count: usize) {
        let (reading, mut writing) = listener.accept().await.unwrap().0.into_split();
        writing.write_all(b"INFO {}\r\n").await.unwrap();
        let mut lines = BufReader::new(reading).lines();
        while let Ok(Some(line)) = lines.next_line().await {
            if let Some(sid) = line.strip_prefix("SUB flood ") {
                let messages: Vec<_> = (0..count).map(|number| format!("MSG {number} {sid} 0\r\n\r\n")).collect();
                writing.write_all(messages.concat().as_bytes()).await.unwrap();
            } else if line == "PING" {
                writing.write_all(b"PONG\r\n").await.unwrap();
            }
        }
    }

    #[tokio::test]
    async fn a_full_subscription_keeps_its_messages_reports_the_loss_and_holds_back_no_response() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let settings = ConnectionSettings {
            context: Context { url: format!("nats://{}", listener.local_addr().unwrap()), ..Context::default() },
            address: None,
            name: String::new(),
            timeout: Duration::from_mins(2),
            echo: true,
            trace: None,
            farewells: tokio_util::task::TaskTracker::new(),
        };
        // The excess is larger than the queue of the wire, so a subscription that waited would keep the PONG from being read.
        let _server = AbortOnDropHandle::new(tokio::spawn(flood(listener, UNREAD_MAX + 1000)));
        let connection =
            Connection::open_for(settings, &crate::secret::Environment, Reception::AnyHeaders).await.unwrap();
        let mut messages = connection.subscribe("flood", None).await.unwrap();
        connection.sync().await.unwrap();
        assert_eq!(connection.take_notice().map(|notice| notice.kind), Some(NoticeKind::SlowConsumer));
        for number in 0..UNREAD_MAX {
            assert_eq!(messages.next().await.unwrap().subject.as_str(), number.to_string());
        }
    }

    fn with_block(block: &[u8]) -> Received {
        received(wire::Message { headers: block.to_vec().into(), ..wire::Message::default() })
    }

    #[test]
    fn an_odd_block_is_kept_beside_its_approximation() {
        let block = b"NATS/1.0\r\nFile Name: r\xe9\r\nno field\r\nB: 1\r2\r\n\r\n";
        let Received { message, odd_block } = with_block(block);
        assert_eq!(odd_block.as_deref(), Some(&block[..]));
        assert_eq!(message.headers.unwrap().get("File_Name").unwrap().as_str(), "r\u{fffd}");
        let status = with_block(b"NATS/1.0 408 Request Timeout\r\nA: b\r\n\r\n");
        assert!(status.odd_block.is_none());
        assert_eq!(status.message.status, Some(StatusCode::TIMEOUT));
        assert_eq!(status.message.description.as_deref(), Some("Request Timeout"));
    }

    #[test]
    fn any_block_becomes_headers_that_can_be_sent() {
        let seed = b"NATS/1.0 100 Idle\r\nA: b\r\nA: c\r\n\r\n".to_vec();
        fuzz(vec![seed], &["\r", "\n", "\r\n", ":", " ", "\u{e9}"], 1000, |input| {
            let Received { message, odd_block } = with_block(input);
            assert!(!is_odd_block(&block_of(message.headers.as_ref())));
            odd_block.is_none()
        });
    }
}
