//! The clients of a round. They send random requests, and write what is confirmed into the ledger.

use std::net::SocketAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use support::{Client, Cluster, Random, Result};

use super::NAMES;
use super::ledger::{LIFE_SEQUENCES, Ledger};
use crate::killed::faults::SERVERS;

/// How long a client waits for a response before it connects again.
const PATIENCE: Duration = Duration::from_secs(3);

/// The errors that end a creation or deletion: the name is taken, or is free.
const REJECTIONS: [u64; 3] = [10058, 10130, 10059];

/// What all clients share.
#[derive(Clone, Copy)]
pub(super) struct Scene<'a> {
    pub(super) ledger: &'a Ledger,
    /// A single server that makes the backups.
    pub(super) backups: &'a Mutex<SocketAddr>,
    pub(super) is_finished: &'a AtomicBool,
}

/// A client on one server.
pub(super) struct Manager<'a> {
    scene: Scene<'a>,
    client: Client,
    random: Random,
    name: &'static str,
}

impl<'a> Manager<'a> {
    /// Repeats `act` with random names until the round ends. The pauses only limit the load.
    pub(super) fn work(scene: Scene<'a>, server: SocketAddr, mut random: Random, act: fn(&mut Self) -> Result<()>) {
        while !scene.is_finished.load(Ordering::Relaxed) {
            thread::sleep(Duration::from_millis(20));
            let Ok(mut client) = Client::connect(server, "") else { continue };
            client.set_patience(PATIENCE);
            let mut manager = Self { scene, client, random: random.fork(), name: "" };
            while !scene.is_finished.load(Ordering::Relaxed) {
                manager.name = NAMES[random.below(NAMES.len() as u64) as usize];
                if act(&mut manager).is_err() {
                    break;
                }
                thread::sleep(Duration::from_millis(random.below(40)));
            }
        }
    }

    pub(super) fn publish(&mut self) -> Result<()> {
        let (payload, sent) = (self.scene.ledger.next_number().to_string(), SystemTime::now());
        let response = self.client.request(self.name, &[], payload.as_bytes()).map(|it| it.json());
        self.scene.ledger.count("publish", &response);
        let response = response?;
        if let Some(seq) = response["seq"].as_u64().filter(|_| is_success(&response)) {
            let note =
                |life: &mut super::ledger::Life| life.messages.entry(seq).or_default().push((payload, Some(sent)));
            self.scene.ledger.with_life(self.name, seq / LIFE_SEQUENCES, note);
        }
        Ok(())
    }

    pub(super) fn manage(&mut self) -> Result<()> {
        let name = self.name;
        match self.random.below(40) {
            0..=3 => self.create(),
            4..=7 => self.restore(),
            8 | 9 => self.delete(),
            10..=15 => self.update(),
            16..=18 => {
                let verb = if self.random.chance(1, 2) { "REMOVE" } else { "EVACUATE" };
                let peer = json!({"peer": Cluster::name(self.random.below(SERVERS as u64) as usize)});
                self.request("move", &format!("STREAM.PEER.{verb}.{name}"), &peer).map(drop)
            }
            19 => self.request("step down", &format!("STREAM.LEADER.STEPDOWN.{name}"), &Value::Null).map(drop),
            20..=25 => self.add_lasting_consumer(),
            _ => self.use_changing_consumer(),
        }
    }

    fn request(&mut self, kind: &'static str, request: &str, body: &Value) -> Result<Value> {
        let response = self.client.api(request, body);
        self.scene.ledger.count(kind, &response);
        response
    }

    fn replicas(&mut self) -> u64 {
        [1, 1, 3, 3, 5][self.random.below(5) as usize]
    }

    fn new_life(&mut self) -> (u64, Value) {
        let (life, name) = (self.scene.ledger.next_number(), self.name);
        (life, json!({"name": name, "subjects": [name], "first_seq": life * LIFE_SEQUENCES, "max_bytes": 4 << 20}))
    }

    fn create(&mut self) -> Result<()> {
        let ((life, mut config), sent) = (self.new_life(), SystemTime::now());
        config["num_replicas"] = self.replicas().into();
        let response = self.request("create", &format!("STREAM.CREATE.{}", self.name), &config);
        self.scene.ledger.with_name(self.name, |name| name.record_creation(life, sent, outcome(&response, life)));
        response.map(drop)
    }

    fn delete(&mut self) -> Result<()> {
        let sent = SystemTime::now();
        let response = self.request("delete", &format!("STREAM.DELETE.{}", self.name), &Value::Null);
        self.scene.ledger.with_name(self.name, |name| name.deletions.note(sent, outcome(&response, 0)));
        response.map(drop)
    }

    /// Scales the stream and changes its description.
    fn update(&mut self) -> Result<()> {
        let mut config = self.info()?["config"].take();
        if config.is_object() {
            config["num_replicas"] = self.replicas().into();
            config["description"] = self.scene.ledger.next_number().to_string().into();
            self.request("update", &format!("STREAM.UPDATE.{}", self.name), &config)?;
        }
        Ok(())
    }

    fn info(&mut self) -> Result<Value> {
        self.client.api(&format!("STREAM.INFO.{}", self.name), &Value::Null)
    }

    fn add_consumer(&mut self, consumer: &str) -> Result<Value> {
        let request = format!("CONSUMER.CREATE.{}.{consumer}", self.name);
        self.request("create consumer", &request, &consumer_request(self.name, consumer))
    }

    fn add_lasting_consumer(&mut self) -> Result<()> {
        let (consumer, sent) = (format!("k{}", self.scene.ledger.next_number()), SystemTime::now());
        let response = self.add_consumer(&consumer)?;
        // A new consumer stands before the first message, which shows the life.
        if let Some(before) = response["delivered"]["stream_seq"].as_u64().filter(|_| is_success(&response)) {
            let life = (before + 1) / LIFE_SEQUENCES;
            self.scene.ledger.with_life(self.name, life, |life| _ = life.consumers.insert((consumer, Some(sent))));
        }
        Ok(())
    }

    /// Creates, reads or deletes one of two consumers.
    fn use_changing_consumer(&mut self) -> Result<()> {
        let (name, consumer) = (self.name, ["x", "y"][self.random.below(2) as usize]);
        match self.random.below(5) {
            0 | 1 => self.add_consumer(consumer).map(drop),
            2 => self.request("delete consumer", &format!("CONSUMER.DELETE.{name}.{consumer}"), &Value::Null).map(drop),
            _ => {
                let message = self.client.pull(name, consumer, &json!({"no_wait": true}))?;
                if message.reply.is_empty() {
                    Ok(())
                } else {
                    self.client.send_request(&message.reply, &[], b"").map(drop)
                }
            }
        }
    }

    /// Restores a new life, with messages and a consumer.
    fn restore(&mut self) -> Result<()> {
        if self.info()?["error"]["err_code"] != 10059 {
            return Ok(());
        }
        let (life, config) = self.new_life();
        let (mut request, chunks) = self.make_backup(life, &config).expect("the single server makes a backup");
        request["config"]["num_replicas"] = self.replicas().into();
        let sent = SystemTime::now();
        let response = self.client.api(&format!("STREAM.RESTORE.{}", self.name), &request).and_then(|response| {
            let Some(subject) = response["deliver_subject"].as_str().filter(|_| is_success(&response)) else {
                return Ok(response);
            };
            chunks.iter().try_for_each(|chunk| self.client.request(subject, &[], chunk).map(drop))?;
            Ok(self.client.request(subject, &[], b"")?.json())
        });
        self.scene.ledger.count("restore", &response);
        self.scene.ledger.with_name(self.name, |name| name.record_creation(life, sent, outcome(&response, life)));
        response.map(drop)
    }

    /// Returns the request that restores a backup, and its chunks.
    fn make_backup(&mut self, life: u64, config: &Value) -> Result<(Value, Vec<Vec<u8>>)> {
        let (server, name) = (self.scene.backups.lock().expect("no client has panicked"), self.name);
        let mut client = Client::connect(*server, "")?;
        client.api(&format!("STREAM.CREATE.{name}"), config)?;
        client.api(&format!("CONSUMER.CREATE.{name}.restored"), &consumer_request(name, "restored"))?;
        self.scene.ledger.with_life(name, life, |life| _ = life.consumers.insert(("restored".to_owned(), None)));
        for payload in ["one", "two", "three"] {
            let seq = client.request(name, &[], payload.as_bytes())?.json()["seq"].as_u64().expect("a sequence");
            self.scene.ledger.with_life(name, life, |life| _ = life.messages.insert(seq, vec![(payload.into(), None)]));
        }
        let backup = client.back_up(name)?;
        client.api(&format!("STREAM.DELETE.{name}"), &Value::Null)?;
        Ok(backup)
    }
}

fn consumer_request(stream: &str, consumer: &str) -> Value {
    json!({"stream_name": stream, "config": {"durable_name": consumer, "ack_policy": "explicit"}})
}

fn is_success(response: &Value) -> bool {
    response.is_object() && response["error"].is_null()
}

/// The outcome of a creation or deletion, as the ledger takes it.
fn outcome(response: &Result<Value>, life: u64) -> std::result::Result<Option<u64>, ()> {
    match response {
        Ok(response) if is_success(response) => Ok(Some(life)),
        Ok(response) if REJECTIONS.iter().any(|code| response["error"]["err_code"] == *code) => Ok(None),
        Ok(_) | Err(_) => Err(()),
    }
}
