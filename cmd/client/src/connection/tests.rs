use futures_util::StreamExt;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpListener;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

use super::*;
use crate::context::Context;
use crate::secret::Environment;
use crate::subscriber::UNREAD_MAX;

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

/// Returns more numbered messages than a subscription can hold.
fn flood() -> String {
    (0..UNREAD_MAX + 1000).map(|number| format!("MSG {number} 1 0\r\n\r\n")).collect::<Vec<_>>().concat()
}

#[tokio::test]
async fn a_full_subscription_keeps_its_messages_reports_the_loss_and_holds_back_no_response() {
    let (connection, mut peer, _listener) = connect().await;
    let mut messages = connection.subscribe("flood", None).await.unwrap();
    let flood = flood();
    tokio::join!(connection.sync(), peer.pong_after(&flood)).0.unwrap();
    assert_eq!(connection.take_notice().map(|notice| notice.kind), Some(NoticeKind::SlowConsumer));
    for number in 0..UNREAD_MAX {
        assert_eq!(messages.next().await.unwrap().subject, number.to_string());
    }
}

#[tokio::test]
async fn a_subscriber_that_keeps_reading_loses_nothing_in_a_flood() {
    let (connection, mut peer, _listener) = connect().await;
    let mut messages = connection.subscribe("flood", None).await.unwrap();
    let _server = tokio::spawn(async move {
        peer.send(&(flood().repeat(3) + "MSG end 1 0\r\n\r\n")).await;
        peer
    });
    while messages.next().await.unwrap().subject != "end" {
        assert_eq!(connection.take_notice(), None);
    }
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
}
