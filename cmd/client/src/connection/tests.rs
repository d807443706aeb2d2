use futures_util::{FutureExt, StreamExt};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpListener;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

use super::*;
use crate::context::Context;
use crate::notices::Notice;
use crate::secret::Environment;
use crate::subscriber::{UNREAD_BYTES_MAX, UNREAD_MAX};

/// The server's end of a connection.
struct Peer {
    lines: Lines<BufReader<OwnedReadHalf>>,
    writing: OwnedWriteHalf,
}

impl Peer {
    /// Accepts a connection, and responds to its login with these lines.
    async fn accept(listener: &TcpListener, response: &str) -> Self {
        let (reading, writing) = listener.accept().await.unwrap().0.into_split();
        let mut peer = Self { lines: BufReader::new(reading).lines(), writing };
        peer.send("INFO {\"max_payload\":1000}\r\n").await;
        peer.lines_before("PING").await;
        peer.send(response).await;
        peer
    }

    async fn send(&mut self, text: &str) {
        self.writing.write_all(text.as_bytes()).await.unwrap();
    }

    async fn lines_before(&mut self, last: &str) -> Vec<String> {
        let mut lines = Vec::new();
        loop {
            match self.lines.next_line().await.unwrap().expect("the client stays") {
                line if line == last => return lines,
                line => lines.push(line),
            }
        }
    }

    /// Waits for a `PING`, and sends a text before the `PONG`.
    async fn pong_after(&mut self, text: &str) {
        self.lines_before("PING").await;
        self.send(&format!("{text}PONG\r\n")).await;
    }
}

async fn connect() -> (Connection, Peer, TcpListener) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let settings = ConnectionSettings {
        context: Context { url: format!("nats://{}", listener.local_addr().unwrap()), ..Context::default() },
        address: None,
        name: String::new(),
        timeout: Duration::from_mins(2),
        echo: true,
        trace: None,
        farewells: TaskTracker::new(),
    };
    let (connection, peer) =
        tokio::join!(Connection::open(settings, &Environment), Peer::accept(&listener, "PONG\r\n"));
    (connection.unwrap(), peer, listener)
}

/// Returns a function that takes the notices so far.
fn notices_of(connection: &Connection) -> impl Fn() -> Vec<Notice> + use<> {
    let (sender, receiver) = std::sync::mpsc::channel();
    connection.report_to(Arc::new(move |notice| drop(sender.send(notice))));
    move || receiver.try_iter().collect()
}

fn kinds(notices: &[Notice]) -> Vec<NoticeKind> {
    notices.iter().map(|notice| notice.kind).collect()
}

/// Takes the messages that have arrived, and returns their number.
fn drain(messages: &mut Subscriber) -> usize {
    std::iter::from_fn(|| tokio::task::unconstrained(messages.next()).now_or_never().flatten()).count()
}

const LARGE_LEN: usize = 4 << 20;

fn large_message(sid: u64) -> String {
    format!("MSG large {sid} {LARGE_LEN}\r\n{}\r\n", "x".repeat(LARGE_LEN))
}

/// Returns more numbered messages than a subscription can hold.
fn flood() -> String {
    (0..UNREAD_MAX + 1000).map(|number| format!("MSG {number} 1 0\r\n\r\n")).collect::<Vec<_>>().concat()
}

#[tokio::test]
async fn a_full_subscription_keeps_its_messages_reports_the_loss_and_holds_back_no_response() {
    let (connection, mut peer, _listener) = connect().await;
    let mut messages = connection.subscribe("flood", None).await.unwrap();
    let notices = notices_of(&connection);
    let flood = flood();
    tokio::join!(connection.sync(), peer.pong_after(&flood)).0.unwrap();
    for number in 0..UNREAD_MAX {
        assert_eq!(messages.next().await.unwrap().subject, number.to_string());
    }
    assert_eq!(notices(), [], "a reader that ends here has missed nothing");
    assert_eq!(drain(&mut messages), 0);
    assert_eq!(kinds(&notices()), [NoticeKind::Omission]);
}

#[tokio::test]
async fn large_messages_fill_a_subscription_by_their_bytes_unless_they_were_requested() {
    let (connection, mut peer, _listener) = connect().await;
    let notices = notices_of(&connection);
    let fitting = UNREAD_BYTES_MAX / LARGE_LEN;
    for (sid, losses, kept, reported) in [
        (1, Losses::Dropped, fitting, &[NoticeKind::Omission][..]),
        (2, Losses::Tolerated, fitting, &[]),
        (3, Losses::Requested, fitting + 2, &[]),
    ] {
        let mut messages = connection.subscribe_with("large", None, losses).await.unwrap();
        let flood = large_message(sid).repeat(fitting + 2);
        tokio::join!(connection.sync(), peer.pong_after(&flood)).0.unwrap();
        assert_eq!(drain(&mut messages), kept, "{losses:?}");
        assert_eq!(kinds(&notices()), reported, "{losses:?}");
        let next = large_message(sid);
        tokio::join!(connection.sync(), peer.pong_after(&next)).0.unwrap();
        assert_eq!(drain(&mut messages), 1, "reading has made room");
    }
}

#[tokio::test]
async fn a_lost_connection_interrupts_a_subscription_that_needs_all_messages() {
    let (connection, mut peer, listener) = connect().await;
    let mut all = connection.subscribe_with("all", None, Losses::All).await.unwrap();
    let mut other = connection.subscribe("other", None).await.unwrap();
    tokio::join!(connection.sync(), peer.pong_after("MSG all 1 0\r\n\r\n")).0.unwrap();
    drop(peer);
    let _next = Peer::accept(&listener, "").await;
    let notices = notices_of(&connection);
    all.next().await.unwrap();
    drain(&mut other);
    assert_eq!(notices(), []);
    drain(&mut all);
    assert_eq!(kinds(&notices()), [NoticeKind::Interruption]);
}

#[tokio::test]
async fn an_error_goes_to_the_sink_unless_an_operation_fails_with_it() {
    let (connection, mut peer, _listener) = connect().await;
    let notices = notices_of(&connection);
    let denial = |subject: &str| format!("-ERR 'Permissions Violation for Publish to \"{subject}\"'\r\n");
    let denying = async {
        peer.lines_before("body").await;
        peer.send(&(denial("other") + &denial("asked"))).await;
    };
    let (response, ()) = tokio::join!(connection.request("asked", None, Bytes::from("body")), denying);
    assert!(matches!(response, Err(Error::PermissionDenied { .. })), "{response:?}");
    let text = "the server reports: Permissions Violation for Publish to \"other\"".to_owned();
    assert_eq!(notices(), [Notice { kind: NoticeKind::Warning, text }]);

    let rejection = "-ERR 'maximum subscriptions exceeded'\r\n";
    let (confirmed, ()) = tokio::join!(connection.confirm_subscriptions(), peer.pong_after(rejection));
    assert!(matches!(confirmed, Err(Error::Rejected { .. })), "{confirmed:?}");

    let withdrawal = denial("reply") + "-ERR 'Permissions Violation for Subscription to \"a\" (sid \"1\")'\r\n";
    let (lost, ()) = tokio::join!(connection.lost_subscription(), peer.send(&withdrawal));
    assert!(lost.to_string().contains("Subscription to"), "{lost}");
    assert_eq!(kinds(&notices()), [NoticeKind::Warning], "only the denied reply");
}

#[tokio::test]
async fn an_open_request_fails_with_the_error_that_ends_its_connection_and_a_later_one_does_not() {
    let (connection, mut peer, listener) = connect().await;
    let jetstream = crate::JetStream::new(connection.clone(), &crate::ContextJetStream::default());
    let mut window = jetstream.ack_window(1).await.unwrap();
    window.publish("stored", None, Bytes::new()).await.unwrap();
    let closing = async move {
        peer.lines_before("first").await;
        peer.send("-ERR 'User Authentication Expired'\r\n").await;
    };
    let (response, ()) = tokio::join!(connection.request("a", None, Bytes::from("first")), closing);
    for error in [response.unwrap_err(), window.take().await.unwrap_err()] {
        assert_eq!(error.to_string(), "the server closed the connection: User Authentication Expired");
        assert!(error.leaves_outcome_open() && error.is_transient());
    }

    let responding = async {
        let mut peer = Peer::accept(&listener, "PONG\r\n").await;
        let request = peer.lines_before("second").await.pop().unwrap();
        peer.send(&format!("MSG {} 0 0\r\n\r\n", request.split(' ').nth(2).unwrap())).await;
        peer
    };
    tokio::join!(connection.request("a", None, Bytes::from("second")), responding).0.unwrap();
}

#[tokio::test]
async fn a_subscriber_that_keeps_reading_loses_nothing_in_a_flood() {
    let (connection, mut peer, _listener) = connect().await;
    let mut messages = connection.subscribe("flood", None).await.unwrap();
    let _server = tokio::spawn(async move {
        peer.send(&large_message(1).repeat(2 * UNREAD_BYTES_MAX / LARGE_LEN)).await;
        peer.send(&(flood().repeat(3) + "MSG end 1 0\r\n\r\n")).await;
        peer
    });
    while messages.next().await.unwrap().subject != "end" {}
    assert!(!messages.has_dropped());
}

#[tokio::test]
async fn what_is_queued_during_an_outage_waits_for_a_server_that_accepts_the_login() {
    let (connection, mut peer, listener) = connect().await;
    let _messages = connection.subscribe("kept", None).await.unwrap();
    drop(connection.subscribe("ended", None).await.unwrap());
    let (synced, ()) = tokio::join!(connection.sync(), async move { drop(peer.lines_before("PING").await) });
    assert!(matches!(synced, Err(Error::ConnectionLost)), "{synced:?}");

    connection.publish("queued", None, None, Bytes::from("body")).await.unwrap();
    let _refusing = Peer::accept(&listener, "-ERR 'Authorization Violation'\r\n").await;
    let mut peer = Peer::accept(&listener, "").await;
    assert_eq!(connection.refusal().as_deref(), Some("cannot reconnect: authorization violation"));
    peer.send("PONG\r\n").await;
    assert_eq!(peer.lines_before("body").await, ["SUB kept 1", "PUB queued 4"]);
    assert_eq!(connection.refusal(), None);
    peer.send("PING\r\n").await;
    peer.lines_before("PONG").await;
}

#[tokio::test]
async fn the_limit_of_the_login_comes_from_a_later_info() {
    let (connection, mut peer, _listener) = connect().await;
    let (payload_max, ()) = tokio::join!(connection.payload_max(), peer.pong_after("INFO {\"max_payload\":100}\r\n"));
    assert_eq!(payload_max, 100);
    let publish = |len| connection.publish("a", None, None, vec![0; len].into());
    assert!(publish(101).await.unwrap_err().to_string().contains("the limit is 100 bytes"));
    tokio::join!(connection.sync(), peer.pong_after("INFO {\"max_payload\":2000}\r\n")).0.unwrap();
    publish(2000).await.unwrap();
}
