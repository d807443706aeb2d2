//! The ways in which messages come to subscribers: from their own account, from the other one, and from JetStream.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use support::{Message, Peer, Random};

use crate::rules::TOKENS;

/// Messages of a trial with JetStream.
const DELIVERIES: u64 = 12;

/// Where answers of the API go.
const INBOX: &str = "_INBOX.deliverer";

/// How a message comes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// Published in the account.
    Own,
    /// Published in the other account, which shares it.
    Shared,
    /// Delivered by a pull consumer to the subject of a request.
    Pull,
    /// Delivered by push consumers.
    Push,
    /// Published again by a stream.
    Republish,
    /// Read from a stream.
    DirectGet,
    /// What a stream answers to publishers.
    Acknowledge,
}

impl Way {
    /// Whether messages of a trial are sent as answers to requests that the subscribers may see.
    pub fn sends_requests(self) -> bool {
        matches!(self, Self::Pull | Self::DirectGet | Self::Acknowledge)
    }

    /// Draws one; half of the time, the own account.
    pub fn draw(random: &mut Random) -> Self {
        let others =
            [Self::Shared, Self::Shared, Self::Pull, Self::Push, Self::Republish, Self::DirectGet, Self::Acknowledge];
        random.pick(&others).copied().filter(|_| random.chance(1, 2)).unwrap_or(Self::Own)
    }
}

/// Whether a message only belongs to the making of a trial: what goes into a stream, or to and from the API.
fn is_preparation(subject: &str) -> bool {
    ["in.", "$JS.", "_INBOX."].iter().any(|start| subject.starts_with(start))
}

/// A message that was sent.
#[derive(Debug)]
pub struct Sent {
    /// Tells it from the others of the trial.
    pub number: u64,
    /// The subject that it is published to; `None` if it has no way to the account of the subscriber.
    pub to: Option<String>,
    /// The subject that receivers see.
    pub shown: String,
}

impl Sent {
    /// A message that is shown as it is published.
    pub fn plain(number: u64, to: Option<String>) -> Self {
        Self { number, shown: to.clone().unwrap_or_default(), to }
    }
}

/// The payload by which [`number_of`] knows a message.
pub fn payload(number: u64) -> String {
    format!("{{\"seq\":{number}}}")
}

/// The number of a message, if it is one of the trial: push consumers bear it as their name, all others write it into the
/// payload.
pub fn number_of(message: &Message) -> Option<u64> {
    if is_preparation(&message.subject) {
        return None;
    }
    let consumer = message.reply.strip_prefix("$JS.ACK.").and_then(|rest| rest.split('.').nth(1));
    let text = String::from_utf8_lossy(&message.payload);
    let written =
        text.split_once("\"seq\":").map(|(_, rest)| rest.trim_end_matches('}').split(',').next().unwrap_or(rest));
    consumer.and_then(|name| name.parse().ok()).or_else(|| written?.parse().ok())
}

/// Has JetStream deliver.
pub struct Deliverer {
    /// Asks.
    asker: Peer,
    /// Hears everything, and so knows when all is delivered.
    watcher: Peer,
}

impl Deliverer {
    /// Both have to be users who may do everything.
    ///
    /// # Errors
    /// Any error of a connection.
    pub fn new(mut asker: Peer, watcher: Peer) -> support::Result<Self> {
        asker.send(format!("SUB {INBOX} 1\r\n"))?;
        Ok(Self { asker, watcher })
    }

    /// Delivers to random ones of `subjects`, and waits until it is done.
    ///
    /// # Errors
    /// Any error of a connection, as when something is not delivered.
    pub fn deliver(&mut self, way: Way, subjects: &[String], random: &mut Random) -> support::Result<Vec<Sent>> {
        let mut draw = || random.pick(subjects).cloned().unwrap_or_default();
        let mut sent: Vec<Sent> =
            (1..=DELIVERIES).map(|number| Sent { number, to: Some(draw()), shown: draw() }).collect();
        let watched: BTreeSet<String> = match way {
            // They deliver where somebody subscribes to precisely that subject.
            Way::Push => sent.iter().filter_map(|one| one.to.clone()).collect(),
            _ => [">".to_owned()].into(),
        };
        for (sid, subject) in watched.iter().enumerate() {
            self.watcher.send(format!("SUB {subject} {sid}\r\n"))?;
        }
        self.watcher.expect_nothing()?;
        let mut config = json!({"name": "S", "subjects": ["in.>"], "storage": "memory", "allow_direct": true,
            "subject_transform": {"src": "in.>", "dest": ">"}});
        if way == Way::Republish {
            config["republish"] = json!({"src": ">", "dest": format!("{}.>", TOKENS[0])});
        }
        self.ask("STREAM.CREATE.S", &config)?;
        if matches!(way, Way::DirectGet | Way::Acknowledge) {
            // Answers are shown under the subject that they are sent to.
            sent.iter_mut().for_each(|one| one.shown = one.to.clone().unwrap_or_default());
        }
        match way {
            Way::Push => self.push(&mut sent)?,
            Way::Pull => {
                self.make_consumer("PULL", &json!({}))?;
                self.publish(&sent, |_| String::new())?;
                self.request(&sent, "CONSUMER.MSG.NEXT.S.PULL", |_| "1".to_owned())?;
            }
            Way::DirectGet => {
                self.publish(&sent, |_| INBOX.to_owned())?;
                for _ in &sent {
                    self.asker.read_message()?;
                }
                self.request(&sent, "DIRECT.GET.S", payload)?;
            }
            Way::Acknowledge => self.publish(&sent, |one| one.to.clone().unwrap_or_default())?,
            Way::Republish => {
                self.publish(&sent, |_| String::new())?;
                for one in &mut sent {
                    *one = Sent::plain(one.number, Some(format!("{}.{}", TOKENS[0], one.shown)));
                }
            }
            Way::Own | Way::Shared => {}
        }
        self.wait_for(sent.len())?;
        self.delete_stream("S")?;
        for sid in 0..watched.len() {
            self.watcher.send(format!("UNSUB {sid}\r\n"))?;
        }
        self.watcher.ping()?;
        Ok(sent)
    }

    /// One message, delivered by one consumer to each subject.
    fn push(&mut self, sent: &mut [Sent]) -> support::Result<()> {
        let shown = sent.first().map(|one| one.shown.clone()).unwrap_or_default();
        for one in &mut *sent {
            one.shown.clone_from(&shown);
            self.make_consumer(&one.number.to_string(), &json!({"deliver_subject": one.to}))?;
        }
        self.publish(sent.get(..1).unwrap_or_default(), |_| String::new())
    }

    /// Makes a stream whose messages wait for acknowledgements.
    pub fn make_stream(&mut self, name: &str) -> support::Result<()> {
        let config = json!({"name": name, "subjects": [format!("in.{name}")], "storage": "memory"});
        self.ask(&format!("STREAM.CREATE.{name}"), &config)?;
        let config = json!({"name": "C", "durable_name": "C", "ack_policy": "explicit"});
        self.ask(&format!("CONSUMER.CREATE.{name}.C"), &json!({"stream_name": name, "config": config}))?;
        Ok(())
    }

    pub fn delete_stream(&mut self, name: &str) -> support::Result<()> {
        self.ask(&format!("STREAM.DELETE.{name}"), &Value::Null)?;
        // The response can arrive before the request has reached its other subscribers.
        self.asker.expect_nothing()
    }

    /// Stores a message and gets it; returns what follows the stream in the subject of its acknowledgement.
    pub fn next_unacknowledged(&mut self, stream: &str) -> support::Result<String> {
        self.asker.send(format!("PUB in.{stream} 0\r\n\r\n"))?;
        let delivered = self.ask(&format!("CONSUMER.MSG.NEXT.{stream}.C"), &json!(1))?;
        let rest = delivered.reply.strip_prefix(&format!("$JS.ACK.{stream}."));
        Ok(rest.unwrap_or_else(|| panic!("{delivered:?}")).to_owned())
    }

    /// Whether no message waits for an acknowledgement. If so is expected, that may take a moment. Whatever waits is
    /// acknowledged in the end.
    pub fn is_acknowledged(&mut self, stream: &str, expected: bool) -> support::Result<bool> {
        for _ in 0..if expected { 100 } else { 1 } {
            let info = self.ask(&format!("CONSUMER.INFO.{stream}.C"), &Value::Null)?;
            let info: Value = serde_json::from_slice(&info.payload)?;
            if info["num_ack_pending"] == 0 {
                return Ok(true);
            }
        }
        self.ask(&format!("STREAM.PURGE.{stream}"), &Value::Null)?;
        Ok(false)
    }

    fn make_consumer(&mut self, name: &str, config: &Value) -> support::Result<()> {
        let mut config = config.clone();
        config["name"] = json!(name);
        config["ack_policy"] = json!("none");
        self.ask(&format!("CONSUMER.CREATE.S.{name}"), &json!({"stream_name": "S", "config": config}))?;
        Ok(())
    }

    /// Stores messages under the subjects that they show.
    fn publish(&mut self, sent: &[Sent], reply: impl Fn(&Sent) -> String) -> support::Result<()> {
        sent.iter().try_for_each(|one| {
            let body = payload(one.number);
            self.asker.send(format!("PUB in.{} {} {}\r\n{body}\r\n", one.shown, reply(one), body.len()))
        })
    }

    /// Has one message delivered to each subject.
    fn request(&mut self, sent: &[Sent], request: &str, body: impl Fn(u64) -> String) -> support::Result<()> {
        sent.iter().try_for_each(|one| {
            let (to, body) = (one.to.as_deref().unwrap_or_default(), body(one.number));
            self.asker.send(format!("PUB $JS.API.{request} {to} {}\r\n{body}\r\n", body.len()))
        })
    }

    /// A request to the API that has to succeed.
    fn ask(&mut self, request: &str, body: &Value) -> support::Result<Message> {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.asker.send(format!("PUB $JS.API.{request} {INBOX} {}\r\n{body}\r\n", body.len()))?;
        let answer = self.asker.read_message()?;
        let text = String::from_utf8_lossy(&answer.payload).into_owned();
        assert!(!text.contains("\"error\""), "{request} {body}: {text}");
        Ok(answer)
    }

    /// Waits until so many messages were delivered, leaving out those on their way into the stream and JetStream's own.
    fn wait_for(&mut self, count: usize) -> support::Result<()> {
        let mut left = count;
        while left > 0 {
            let message = self.watcher.read_message()?;
            left -= usize::from(!is_preparation(&message.subject));
        }
        Ok(())
    }
}
