//! stall: how long a publisher waits while a request concerns all 10 million messages of its stream.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::Server;

use super::load::under_load;
use super::publish::preload;
use super::replicated::LONGEST_WAIT;
use super::setup::Client;
use super::writer::Writer;
use super::{JsWork, ReplicatedTask, Storage, Sync, Task};
use crate::error::BenchError;
use crate::measure::{Figures, Span};
use crate::round::Round;
use crate::scenario::{Goal, Scenario, Work};

const MESSAGES: u64 = 10_000_000;

/// Longest time of the request, and of the work that follows it.
const BOUND: Duration = Duration::from_secs(300);

/// What is requested. The messages have the subjects `s.DIGIT.NUMBER`, 1,000 in turn.
#[derive(Clone, Copy, Debug)]
pub enum Stall {
    /// A consumer for a tenth of the subjects, from the middle of a compressed stream.
    Consumer,
    /// A first source.
    Source,
    /// A purge of a tenth of the subjects.
    Purge,
    /// The deletion of the only consumer that is interested in nine tenths of the messages.
    Interest,
}

/// Returns the rows, for one server and for three replicas.
pub fn scenarios() -> impl Iterator<Item = Scenario> {
    let goal = Goal { limits: &[(LONGEST_WAIT, 0.1)], ..Goal::default() };
    [
        ("stall.consumer", "stall.r3.consumer", Stall::Consumer),
        ("stall.source", "stall.r3.source", Stall::Source),
        ("stall.purge", "stall.r3.purge", Stall::Purge),
        ("stall.interest", "stall.r3.interest", Stall::Interest),
    ]
    .into_iter()
    .flat_map(move |(alone, replicated, stall)| {
        let task = Task::Stall(stall);
        [
            (alone, Work::JetStream(JsWork { storage: Storage::File, sync: Sync::Defaults, task })),
            (replicated, Work::Replicated(ReplicatedTask::Plain(Sync::Defaults, task))),
        ]
        .map(|(name, work)| Scenario { name, work, is_tls: false, goal })
    })
}

impl Stall {
    /// Fills the stream, and makes the request beside a steady load. Counts the messages that the stream had.
    ///
    /// # Errors
    /// Any error of a socket or a server; too slow.
    pub fn run(self, round: &Round<'_>) -> Result<Figures, BenchError> {
        let messages = round.scaled(MESSAGES);
        let mut client = Client::open(round)?;
        let mut config = json!({"name": "S", "subjects": ["s.>"], "num_replicas": round.servers().count()});
        match self {
            Self::Consumer => config["compression"] = json!("s2"),
            Self::Interest => config["retention"] = json!("interest"),
            Self::Source => client.create_stream("O", "o", Storage::File)?,
            Self::Purge => {}
        }
        client.request("$JS.API.STREAM.CREATE.S", &config.to_string())?;
        client.lead_here("STREAM", "S")?;
        if matches!(self, Self::Interest) {
            create_consumer(&mut client, "all", json!({"filter_subject": "s.*.*"}))?;
            create_consumer(&mut client, "tenth", json!({"filter_subject": "s.3.*"}))?;
        }
        client.connection.send(b"SUB _INBOX.bench1234.* 1\r\n")?;
        let subject = |number| format!("s.{}.{}", number % 10, number % 1000);
        preload(&mut client.connection, messages, 4000, subject, &"x".repeat(128))?;
        // The system still writes those messages to the disk, which would count as an effect of the request.
        rustix::fs::sync();
        // The response comes when the work is done.
        client.connection.stream.socket().set_read_timeout(Some(BOUND)).map_err(BenchError::io("setting a timeout"))?;
        let mut writer = Writer::new(round.servers().map(Server::address).collect());
        let span = Span::begin_all(round.servers())?;
        let load = under_load(&mut writer, || self.request(&mut client, config, messages))?;
        let named = vec![(LONGEST_WAIT, load.longest_seconds())];
        Ok(Figures { latency: load.latency(), named, ..span.end(messages)? })
    }

    /// Makes the request, and waits until its work is done.
    fn request(self, client: &mut Client, mut config: Value, messages: u64) -> Result<(), BenchError> {
        match self {
            Self::Consumer => {
                let middle = messages / 2 + 1;
                let config =
                    json!({"filter_subject": "s.3.*", "deliver_policy": "by_start_sequence", "opt_start_seq": middle});
                create_consumer(client, "tenth", config)?;
            }
            Self::Source => {
                config["sources"] = json!([{"name": "O"}]);
                client.request("$JS.API.STREAM.UPDATE.S", &config.to_string())?;
            }
            Self::Purge => {
                client.request("$JS.API.STREAM.PURGE.S", &json!({"filter": "s.3.*"}).to_string())?;
            }
            Self::Interest => {
                client.request("$JS.API.CONSUMER.DELETE.S.all", "")?;
                let start = Instant::now();
                while client.messages("S")? > messages.div_ceil(10) {
                    if start.elapsed() > BOUND {
                        return Err(BenchError::TooSlow { what: "removing the messages", bound: BOUND });
                    }
                    thread::sleep(Duration::from_millis(100));
                }
            }
        }
        // Followers and maintenance do their part after the response.
        thread::sleep(Duration::from_secs(2));
        Ok(())
    }
}

fn create_consumer(client: &mut Client, name: &str, mut config: Value) -> Result<(), BenchError> {
    config["durable_name"] = json!(name);
    config["ack_policy"] = json!("explicit");
    let body = json!({"stream_name": "S", "config": config}).to_string();
    client.request(&format!("$JS.API.CONSUMER.DURABLE.CREATE.S.{name}"), &body).map(drop)
}
