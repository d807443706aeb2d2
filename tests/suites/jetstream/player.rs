//! Plays a conversation on one server, and writes down what it says.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use serde_json::Value;
use support::{Message, Result, Server};

use crate::jetstream::normal;
use crate::jetstream::script::{Conversation, Sent, Step};

/// How long an answer may take, and how long silence has to last to count as none.
const PATIENCE: Duration = Duration::from_secs(30);
const SILENCE: Duration = Duration::from_millis(600);

/// The time between two looks at a state that has not been reached yet.
const LOOK_INTERVAL: Duration = Duration::from_millis(50);

/// The users whose accounts have JetStream.
const USERS: [&str; 5] = ["a", "l", "r", "x", "i"];

/// Makes the inboxes of all clients different.
static CLIENTS: AtomicU64 = AtomicU64::new(0);

/// A client that separates responses from the messages of a conversation's subscriptions.
pub(crate) struct Client {
    pub(crate) connection: support::Client,
    /// What came for subscriptions while an answer was awaited.
    heard: VecDeque<Message>,
}

fn is_response(message: &Message) -> bool {
    message.sid == support::Client::INBOX_SID
}

impl Client {
    /// `user` may have a `/` and a number behind it, which tells clients of the same user apart.
    pub(crate) fn connect(server: &Server, user: &str) -> Result<Self> {
        let user = user.split('/').next().unwrap_or_default();
        let login = format!(
            r#","user":"{user}","pass":"{user}","name":"probe","lang":"raw","version":"1","pedantic":false,"protocol":1"#
        );
        let inbox = format!("_I.{}.>", CLIENTS.fetch_add(1, Ordering::Relaxed));
        let connection = support::Client::connect_with_inbox(server.address(), &login, &inbox)?;
        Ok(Self { connection, heard: VecDeque::new() })
    }

    fn send(&mut self, message: &Sent, reply: &str) -> Result<()> {
        let Sent { subject, body, headers } = message;
        let block =
            if headers.is_empty() { String::new() } else { format!("NATS/1.0\r\n{}\r\n\r\n", headers.join("\r\n")) };
        self.connection.publish_with_block(subject, reply, &block, body.as_bytes())
    }

    /// Asks; returns the subject of the answer.
    pub(crate) fn ask(&mut self, message: &Sent) -> Result<String> {
        let reply = self.connection.new_reply();
        self.send(message, &reply)?;
        Ok(reply)
    }

    /// The next message of any subscription; `None` for silence.
    fn next(&mut self, patience: Duration) -> Result<Option<Message>> {
        self.connection.set_patience(patience);
        match self.connection.next_message() {
            Err(support::Error::Deadline { .. }) => Ok(None),
            other => other.map(Some),
        }
    }

    /// The next message on `subject`; others are kept for later.
    pub(crate) fn answer(&mut self, subject: &str, patience: Duration) -> Result<Option<Message>> {
        while let Some(message) = self.next(patience)? {
            if message.subject == subject || (is_response(&message) && !message.reply.is_empty()) {
                return Ok(Some(message));
            }
            if !is_response(&message) {
                self.heard.push_back(message);
            } else if message.headers.starts_with("NATS/1.0 ") {
                return Ok(Some(message));
            }
        }
        Ok(None)
    }

    /// The next answer, whatever it answers.
    fn got(&mut self, patience: Duration) -> Result<Option<Message>> {
        while let Some(message) = self.next(patience)? {
            if is_response(&message) {
                return Ok(Some(message));
            }
            self.heard.push_back(message);
        }
        Ok(None)
    }

    /// The next message of the subscriptions of the conversation.
    pub(crate) fn heard(&mut self, patience: Duration) -> Result<Option<Message>> {
        if let Some(message) = self.heard.pop_front() {
            return Ok(Some(message));
        }
        loop {
            match self.next(patience)? {
                Some(message) if is_response(&message) => {}
                found => return Ok(found),
            }
        }
    }
}

/// Plays conversations on one server.
pub(crate) struct Player<'a> {
    server: &'a Server,
    clients: BTreeMap<String, Client>,
    user: String,
    known: BTreeMap<&'static str, String>,
    fetched: VecDeque<String>,
    said: Vec<String>,
    /// What nats-server has said, and the fields of it that are not compared.
    expected: (&'a [String], &'a [String]),
    should_differ: bool,
    expects_silence: bool,
    /// Whether time has passed, and nothing was changed since.
    has_waited: bool,
}

impl<'a> Player<'a> {
    /// Empties all accounts.
    pub(crate) fn new(server: &'a Server) -> Result<Self> {
        Self::clearing(server, USERS.into_iter())
    }

    /// Empties the accounts that these conversations use. The others must be empty already.
    pub(crate) fn after(server: &'a Server, played: &[&Conversation]) -> Result<Self> {
        let is_used = |user: &&str| {
            let mut steps = played.iter().flat_map(|conversation| &conversation.steps);
            *user == "a" || steps.any(|step| matches!(step, Step::As(name) if name.starts_with(user)))
        };
        Self::clearing(server, USERS.into_iter().filter(is_used))
    }

    fn clearing(server: &'a Server, users: impl Iterator<Item = &'static str>) -> Result<Self> {
        let mut player = Self {
            server,
            clients: BTreeMap::new(),
            user: "a".to_owned(),
            known: BTreeMap::new(),
            fetched: VecDeque::new(),
            said: Vec::new(),
            expected: (&[], &[]),
            should_differ: false,
            expects_silence: false,
            has_waited: false,
        };
        for user in users {
            player.clear(user)?;
        }
        Ok(player)
    }

    /// Lets it wait for the messages and states that nats-server has shown, apart from the fields that are `left_out`.
    pub(crate) fn expecting(self, said: &'a [String], left_out: &'a [String]) -> Self {
        Self { expected: (said, left_out), ..self }
    }

    /// Lets it wait for the opposite: responses that nats-server does not send, and states that it has not shown.
    pub(crate) fn differing(self, should_differ: bool) -> Self {
        Self { should_differ, ..self }
    }

    /// How long it waits for the next thing that is written down.
    fn patience(&self) -> Duration {
        let is_expected = self.expected.0.get(self.said.len()).is_some_and(|said| !said.ends_with(" -> silence"));
        if self.expects_silence && !is_expected { SILENCE } else { PATIENCE }
    }

    /// Whether the last response is not yet what is waited for.
    fn is_behind(&self) -> bool {
        let (expected, left_out) = self.expected;
        let last = self.said.len() - 1;
        let is_equal = |go| normal::differences(&self.said[last..], go, left_out).is_empty();
        expected.get(last..=last).is_some_and(|go| is_equal(go) == self.should_differ)
    }

    /// Removes every stream of a user's account.
    fn clear(&mut self, user: &str) -> Result<()> {
        user.clone_into(&mut self.user);
        let names = Sent { subject: "$JS.API.STREAM.NAMES".to_owned(), ..Sent::default() };
        let reply = self.client()?.ask(&names)?;
        let answer = self.client()?.answer(&reply, PATIENCE)?;
        let answer: Value = answer.and_then(|answer| serde_json::from_slice(&answer.payload).ok()).unwrap_or_default();
        let streams = answer["streams"].as_array().cloned().unwrap_or_default();
        for name in streams.iter().filter_map(Value::as_str) {
            let delete = Sent { subject: format!("$JS.API.STREAM.DELETE.{name}"), ..Sent::default() };
            let reply = self.client()?.ask(&delete)?;
            self.client()?.answer(&reply, PATIENCE)?;
        }
        "a".clone_into(&mut self.user);
        Ok(())
    }

    fn client(&mut self) -> Result<&mut Client> {
        if !self.clients.contains_key(&self.user) {
            let client = Client::connect(self.server, &self.user)?;
            self.clients.insert(self.user.clone(), client);
        }
        Ok(self.clients.get_mut(&self.user).expect("it was just entered"))
    }

    /// Plays a conversation; returns one text for each thing that was said.
    pub(crate) fn play(&mut self, conversation: &Conversation) -> Result<Vec<String>> {
        self.play_with(conversation, |_| Ok(()))
    }

    /// The same, and calls `before` with each step.
    pub(crate) fn play_with(
        &mut self,
        conversation: &Conversation,
        mut before: impl FnMut(&Step) -> Result<()>,
    ) -> Result<Vec<String>> {
        for step in &conversation.steps {
            before(step)?;
            self.expects_silence = matches!(step, Step::None | Step::Quiet)
                || (matches!(step, Step::Unanswered(_)) && !self.should_differ);
            self.has_waited = matches!(step, Step::Wait(_) | Step::None | Step::Quiet)
                || (self.has_waited && matches!(step, Step::Request(request) if request.only_reads()))
                || (self.has_waited && matches!(step, Step::As(_) | Step::Read(_)));
            self.step(step)?;
        }
        Ok(std::mem::take(&mut self.said))
    }

    fn step(&mut self, step: &Step) -> Result<()> {
        match step {
            Step::As(user) => self.user.clone_from(user),
            Step::Request(message) => {
                let begun = Instant::now();
                self.request(message)?;
                while self.has_waited && self.is_behind() && begun.elapsed() < PATIENCE {
                    std::thread::sleep(LOOK_INTERVAL);
                    self.said.pop();
                    self.request(message)?;
                }
            }
            Step::Put(message) => {
                let message = self.filled(message);
                self.client()?.send(&message, "")?;
                self.client()?.connection.flush()?;
            }
            Step::Many(count, message) => {
                for number in 1..=*count {
                    let mut message = message.clone();
                    message.subject = message.subject.replace('#', &number.to_string());
                    let reply = self.client()?.ask(&message)?;
                    self.client()?.answer(&reply, PATIENCE)?;
                }
            }
            Step::Listen(subject) => drop(self.client()?.connection.subscribe(subject)?),
            Step::Read(count) => {
                for _ in 0..*count {
                    self.take_heard()?;
                }
            }
            Step::None => self.take_heard()?,
            Step::Answer(body) => {
                let client = self.client()?;
                if let Some(Message { reply: subject, .. }) = client.heard(PATIENCE)? {
                    client.send(&Sent { subject, body: body.clone(), ..Sent::default() }, "")?;
                }
            }
            Step::Fetch(pull) => self.fetch(pull)?,
            Step::Ack(body) => {
                let Some(subject) = self.fetched.pop_front() else { return Ok(()) };
                let reply = self.client()?.ask(&Sent { subject, body: body.clone(), ..Sent::default() })?;
                let answer = self.response(&reply)?;
                self.note(&format!("ack {body}"), answer.as_ref());
            }
            Step::Pass => drop(self.fetched.pop_front()),
            Step::Pull(pull) => {
                let pull = self.filled(pull);
                self.client()?.ask(&pull)?;
                self.client()?.connection.flush()?;
            }
            Step::To(ending, message) => {
                let message = self.filled(message);
                let client = self.client()?;
                let reply = format!("{}.{ending}", client.connection.inbox());
                client.send(&message, &reply)?;
            }
            Step::Got(count) => {
                for _ in 0..*count {
                    self.take_answer()?;
                }
            }
            Step::Quiet => self.take_answer()?,
            Step::Unanswered(step) => self.step(step)?,
            Step::Wait(millis) => std::thread::sleep(Duration::from_millis(*millis)),
        }
        Ok(())
    }

    fn response(&mut self, reply: &str) -> Result<Option<Message>> {
        let patience = self.patience();
        self.client()?.answer(reply, patience)
    }

    fn filled(&self, message: &Sent) -> Sent {
        let mut filled = message.clone();
        for (name, value) in &self.known {
            let mark = format!("${name}");
            filled.subject = filled.subject.replace(&mark, value);
            filled.body = filled.body.replace(&mark, value);
        }
        filled
    }

    fn request(&mut self, message: &Sent) -> Result<()> {
        let filled = self.filled(message);
        let reply = self.client()?.ask(&filled)?;
        let answer = self.response(&reply)?;
        if let Some(answer) = &answer
            && let Ok(Value::Object(members)) = serde_json::from_slice::<Value>(&answer.payload)
        {
            for (name, field) in [("name", "name"), ("deliver", "deliver_subject")] {
                if let Some(value) = members.get(field).and_then(Value::as_str) {
                    self.known.insert(name, value.to_owned());
                }
            }
        }
        self.note(&format!("{} {}", message.subject, message.body), answer.as_ref());
        Ok(())
    }

    fn fetch(&mut self, pull: &Sent) -> Result<()> {
        let pull = self.filled(pull);
        let batch = serde_json::from_str::<Value>(&pull.body).ok().and_then(|body| body["batch"].as_u64()).unwrap_or(1);
        let reply = self.client()?.ask(&pull)?;
        let mut count = 0;
        while count < batch {
            let Some(message) = self.response(&reply)? else {
                self.note("fetched", None);
                break;
            };
            let is_status = message.headers.starts_with("NATS/1.0 ");
            self.note("fetched", Some(&message));
            if is_status {
                break;
            }
            self.fetched.push_back(message.reply);
            count += 1;
        }
        Ok(())
    }

    /// Writes down the next message of the subscriptions.
    fn take_heard(&mut self) -> Result<()> {
        let patience = self.patience();
        let heard = self.client()?.heard(patience)?;
        self.note("heard", heard.as_ref());
        Ok(())
    }

    /// Writes down the next answer to what was not waited for.
    fn take_answer(&mut self) -> Result<()> {
        let patience = self.patience();
        let message = self.client()?.got(patience)?;
        self.note("got", message.as_ref());
        if let Some(message) = message
            && message.reply.starts_with("$JS.ACK.")
        {
            self.fetched.push_back(message.reply);
        }
        Ok(())
    }

    fn note(&mut self, what: &str, message: Option<&Message>) {
        let said = match message {
            None => "silence".to_owned(),
            Some(Message { subject, reply, headers, payload, .. }) => {
                // Which message of a fast batch is answered counts; other names of inboxes differ.
                let subject = match subject.strip_prefix("_I.") {
                    Some(inbox) if inbox.ends_with(".$FI") => inbox.split_once('.').map_or("", |(_, ending)| ending),
                    Some(_) => "",
                    None => subject.as_str(),
                };
                let text = normal::message(subject, reply, headers, payload, &self.known);
                if text.is_empty() { "empty".to_owned() } else { text }
            }
        };
        self.said.push(format!("{what} -> {said}"));
    }
}
