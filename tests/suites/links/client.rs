//! A client that reads in the background, and the checks of delivery that all scenarios share.

use std::collections::{BTreeSet, VecDeque};
use std::net::{Shutdown, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Error, Message, Operation, Peer, Stream, login, with_keys};

use crate::links::network::{Node, PATIENCE, count, eventually};
use crate::links::scripted::merge;

/// A payload with this prefix only shows that a path works. Tests do not see such messages.
const PROBE: &str = "probe ";

pub struct Client {
    server: String,
    shared: Arc<Shared>,
}

struct Shared {
    writer: Mutex<Peer>,
    received: Mutex<Received>,
    changed: Condvar,
}

#[derive(Default)]
struct Received {
    messages: VecDeque<Message>,
    probes: BTreeSet<Vec<u8>>,
    pongs: u64,
    info: Value,
    errors: Vec<String>,
    is_closed: bool,
    /// The subscription whose requests the client responds to.
    service_sid: String,
}

/// Returns a number that no other call returns.
pub fn unique() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(1_000_000);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

pub fn text(message: &Message) -> String {
    String::from_utf8_lossy(&message.payload).into()
}

#[track_caller]
pub fn json_of(message: &Message) -> Value {
    message.expect_json()
}

pub fn is_no_responders(message: &Message) -> bool {
    message.headers.starts_with("NATS/1.0 503")
}

impl Client {
    /// Logs in, or returns the errors of the server.
    pub fn connect(server: &str, address: SocketAddr, user: &str) -> Result<Self, Vec<String>> {
        let mut options = json!({ "verbose": false, "protocol": 1, "headers": true, "no_responders": true });
        if !user.is_empty() {
            merge(&mut options, &login(user, "pw"));
        }
        let mut writer = Peer::open(address).expect("the server listens");
        writer.set_patience(PATIENCE);
        writer.begin_login(&options.to_string()).expect("the socket is open");
        let socket = writer.stream().and_then(|stream| stream.socket().try_clone().ok()).expect("the socket is open");
        let reader = Peer::over(Stream::Plain(socket), address);
        let shared = Arc::new(Shared { writer: writer.into(), received: Mutex::default(), changed: Condvar::new() });
        let client = Self { server: server.into(), shared: Arc::clone(&shared) };
        thread::spawn(move || {
            shared.read(reader);
            shared.received().is_closed = true;
            shared.changed.notify_all();
        });
        match client.within(PATIENCE, |received| (received.pongs > 0).then_some(())) {
            Some(()) => Ok(client),
            None => Err(client.errors()),
        }
    }

    #[track_caller]
    pub fn send(&self, text: &str) {
        assert!(self.shared.send(text), "{} does not read from its client: {:?}", self.server, self.errors());
    }

    /// Waits until the server has handled everything that was sent.
    #[track_caller]
    pub fn flush(&self) {
        let before = self.shared.received().pongs;
        self.send("PING\r\n");
        self.wait("PONG", |received| (received.pongs > before).then_some(()));
    }

    /// Subscribes to `subject` or `subject queue`, and returns the sid.
    #[track_caller]
    pub fn subscribe(&self, key: &str) -> String {
        let sid = unique().to_string();
        self.send(&format!("SUB {} {sid}\r\n", with_keys(key)));
        self.flush();
        sid
    }

    #[track_caller]
    pub fn unsubscribe(&self, sid: &str) {
        self.send(&format!("UNSUB {sid}\r\n"));
        self.flush();
    }

    /// Subscribes, and from now on responds to each request at once with its payload.
    pub fn serve(&self, key: &str) {
        let sid = self.subscribe(key);
        self.shared.received().service_sid = sid;
    }

    /// Publishes to `subject` or `subject reply`.
    #[track_caller]
    pub fn publish(&self, subject: &str, payload: &str) {
        self.send(&publication(subject, payload));
    }

    pub fn publish_with(&self, subject: &str, headers: &[&str], payload: &str) {
        let block = format!("NATS/1.0\r\n{}\r\n\r\n", headers.join("\r\n"));
        let bytes = support::publication(subject, "", block.as_bytes(), payload.as_bytes());
        self.send(&String::from_utf8_lossy(&bytes));
    }

    /// Subscribes to a new inbox and sends a request in the same write. Returns the sid of the inbox.
    pub fn begin_request(&self, subject: &str, payload: &str) -> String {
        let (sid, subject) = (unique(), with_keys(subject));
        self.send(&format!("SUB _INBOX.{sid} {sid}\r\n{}", publication(&format!("{subject} _INBOX.{sid}"), payload)));
        sid.to_string()
    }

    #[track_caller]
    pub fn request(&self, subject: &str, payload: &str) -> Message {
        let sid = self.begin_request(subject, payload);
        let response = self.wait(&format!("response to {subject}"), |received| received.take(&sid));
        self.send(&format!("UNSUB {sid}\r\n"));
        response
    }

    /// Waits for the next message of a subscription.
    #[track_caller]
    pub fn next(&self, sid: &str) -> Message {
        self.wait("message", |received| received.take(sid))
    }

    /// Takes the messages that have arrived.
    pub fn take(&self) -> Vec<Message> {
        self.shared.received().messages.drain(..).collect()
    }

    pub fn take_subjects(&self) -> Vec<String> {
        self.take().into_iter().map(|message| message.subject).collect()
    }

    /// Returns the latest INFO.
    pub fn info(&self) -> Value {
        self.shared.received().info.clone()
    }

    pub fn errors(&self) -> Vec<String> {
        self.shared.received().errors.clone()
    }

    /// Publishes probes on `subject` until one reaches an existing subscription of `receiver`.
    #[track_caller]
    pub fn reach(&self, receiver: &Self, subject: &str) {
        let (probe, start) = (format!("{PROBE}{}", unique()), Instant::now());
        while start.elapsed() < PATIENCE && !receiver.shared.received().is_closed {
            self.publish(subject, &probe);
            let pause = start.elapsed().clamp(Duration::from_millis(2), Duration::from_millis(50));
            if receiver.within(pause, |received| received.probes.take(probe.as_bytes())).is_some() {
                return;
            }
        }
        panic!("{subject} does not get from {} to {}", self.server, receiver.server);
    }

    #[track_caller]
    fn wait<T>(&self, what: &str, look: impl FnMut(&mut Received) -> Option<T>) -> T {
        let Some(found) = self.within(PATIENCE, look) else {
            panic!("a client of {} receives no {what}; errors: {:?}", self.server, self.errors())
        };
        found
    }

    fn within<T>(&self, duration: Duration, mut look: impl FnMut(&mut Received) -> Option<T>) -> Option<T> {
        let mut found = None;
        drop(self.shared.changed.wait_timeout_while(self.shared.received(), duration, |received| {
            found = look(received);
            found.is_none() && !received.is_closed
        }));
        found
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        // The server may have closed the connection already.
        let _ = self.shared.writer.lock().map(|writer| writer.stream().map(|it| it.socket().shutdown(Shutdown::Both)));
    }
}

impl Received {
    fn take(&mut self, sid: &str) -> Option<Message> {
        self.messages.remove(self.messages.iter().position(|message| message.sid == sid)?)
    }
}

impl Shared {
    fn received(&self) -> MutexGuard<'_, Received> {
        self.received.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn send(&self, text: &str) -> bool {
        self.writer.lock().is_ok_and(|mut writer| writer.send(text).is_ok())
    }

    /// Reads until the connection ends.
    fn read(&self, mut reader: Peer) -> Option<()> {
        loop {
            match reader.read_operation(PATIENCE) {
                Ok(Operation::Message(message)) => self.handle_message(message),
                Ok(Operation::Line(line)) => match line.split_whitespace().next()? {
                    "PING" => drop(self.send("PONG\r\n")),
                    "PONG" => self.received().pongs += 1,
                    "INFO" => self.received().info = serde_json::from_str(&line[5..]).ok()?,
                    _ => self.received().errors.push(line),
                },
                Err(Error::Deadline { .. }) => {}
                Err(_) => return None,
            }
            self.changed.notify_all();
        }
    }

    fn handle_message(&self, message: Message) {
        if message.payload.starts_with(PROBE.as_bytes()) {
            self.received().probes.insert(message.payload);
        } else if message.sid == self.received().service_sid {
            self.send(&publication(&message.reply, &text(&message)));
        } else {
            self.received().messages.push_back(message);
        }
    }
}

pub fn publication(subject: &str, payload: &str) -> String {
    format!("PUB {subject} {}\r\n{payload}\r\n", payload.len())
}

/// Waits until the server of `from` knows the interest of `to`, and `to` has received all that `from` has published.
///
/// Interest and messages of an account travel in order, so a message to a new subscription proves both. The exception
/// is the interest that a new connection starts with, which has no order: hence two rounds.
#[track_caller]
pub fn sync(from: &Client, to: &Client) {
    for _ in 0..2 {
        let subject = format!("sync.{}", unique());
        let sid = to.subscribe(&subject);
        from.reach(to, &subject);
        to.send(&format!("UNSUB {sid}\r\n"));
    }
}

/// Does what [`sync`] does for all pairs, at the same time.
#[track_caller]
pub fn sync_all(clients: &[Client]) {
    for _ in 0..2 {
        let subjects: Vec<String> = clients.iter().map(|_| format!("sync.{}", unique())).collect();
        let receivers = || clients.iter().zip(&subjects);
        receivers().for_each(|(to, subject)| to.send(&format!("SUB {subject} {subject}\r\n")));
        let pairs = clients.iter().flat_map(|from| receivers().map(move |(to, subject)| (from, to, subject)));
        let mut open: Vec<_> = pairs.map(|pair| (pair, format!("{PROBE}{}", unique()))).collect();
        eventually("paths that do not work", [""; 0], || {
            open.retain(|((_, to, _), probe)| !to.shared.received().probes.remove(probe.as_bytes()));
            open.iter().for_each(|((from, _, subject), probe)| from.publish(subject, probe));
            open.iter().map(|((from, to, _), _)| format!("{} to {}", from.server, to.server)).collect::<Vec<_>>()
        });
        receivers().for_each(|(to, subject)| to.send(&format!("UNSUB {subject}\r\n")));
    }
}

/// Publishes one message on each subject, and returns the subjects of the messages that `to` receives.
#[track_caller]
pub fn delivered(from: &Client, to: &Client, subjects: &[&str]) -> Vec<String> {
    sync(from, to);
    for subject in subjects {
        from.publish(subject, "x");
    }
    sync(from, to);
    to.take_subjects()
}

/// Publishes `count` messages, and returns how many of them each member receives.
#[track_caller]
pub fn shares<const N: usize>(from: &Client, subject: &str, count: usize, members: [&Client; N]) -> [usize; N] {
    members.iter().for_each(|member| sync(from, member));
    from.send(&publication(subject, "x").repeat(count));
    members.map(|member| {
        sync(from, member);
        member.take().len()
    })
}

/// Runs [`exchange`] with one client of `user` on each server.
#[track_caller]
pub fn exchange_as(user: &str, nodes: &[&Node]) {
    exchange(&nodes.iter().map(|node| node.client(user)).collect::<Vec<_>>());
}

/// Checks that messages of every form get from each client to each client: unchanged, in order, once for each of two
/// overlapping subscriptions, and once for each of two queue groups.
#[track_caller]
pub fn exchange(clients: &[Client]) {
    let prefix = format!("x.{}", unique());
    let subscribe = |client: &Client, key| client.subscribe(&format!("{prefix}.{key}"));
    let sids: Vec<_> = clients.iter().map(|it| ["*", ">", "* everywhere"].map(|key| subscribe(it, key))).collect();
    subscribe(&clients[0], "> first");
    sync_all(clients);
    let large = "0123456789".repeat(count(700, 7_000));
    let header = "NATS/1.0\r\nKey: value\r\n\r\n";
    let forms = [("", "", "plain"), ("", "", ""), ("r.1", "", "a\r\nb"), ("", header, ""), ("r.2", header, &large)];
    for (index, client) in clients.iter().enumerate() {
        for (reply, headers, payload) in forms {
            let subject = format!("{prefix}.{index} {reply}");
            if headers.is_empty() {
                client.publish(&subject, payload);
            } else {
                client.publish_with(&subject, &["Key: value"], payload);
            }
        }
    }
    sync_all(clients);
    let mut queued = 0;
    for (client, sids) in clients.iter().zip(&sids) {
        let messages = client.take();
        for (index, sender) in clients.iter().enumerate() {
            let (subject, way) = (format!("{prefix}.{index}"), format!("from {} to {}", sender.server, client.server));
            for sid in &sids[..2] {
                let got: Vec<_> = messages.iter().filter(|it| it.sid == *sid && it.subject == subject).collect();
                assert_eq!(got.len(), forms.len(), "messages {way}");
                for (message, (reply, headers, payload)) in got.iter().zip(forms) {
                    assert_eq!((&*message.reply, &*message.headers), (reply, headers), "{way}");
                    assert!(message.payload == payload.as_bytes(), "a payload has changed {way}");
                }
            }
        }
        queued += messages.iter().filter(|message| !sids[..2].contains(&message.sid)).count();
    }
    assert_eq!(queued, 2 * forms.len() * clients.len(), "messages to queue groups");
}

/// Sends requests with a new inbox each, 20 at a time, to a service that [`Client::serve`] has started.
#[track_caller]
pub fn request_many(requester: &Client, subject: &str, count: usize) {
    for round in 0..count.div_ceil(20) {
        let payloads: Vec<String> = (0..count.min(20)).map(|index| format!("{round}.{index}")).collect();
        let sids: Vec<String> = payloads.iter().map(|payload| requester.begin_request(subject, payload)).collect();
        for (sid, payload) in sids.iter().zip(payloads) {
            assert_eq!(text(&requester.next(sid)), payload);
        }
        requester.send(&sids.iter().map(|sid| format!("UNSUB {sid}\r\n")).collect::<String>());
    }
    assert_eq!(requester.take(), [], "responses arrive once");
}
