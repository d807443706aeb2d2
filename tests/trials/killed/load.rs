//! One client that does a bit of everything, and compares.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Error, Message, Peer, Random, Result, Server};

use crate::killed::said::Said;

/// The streams that the client uses.
pub(crate) const STREAMS: [&str; 4] = ["LOG", "KV", "HISTORY", "WORK"];
/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(20);
/// After this silence of a cluster, responses count as lost with a leader.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// How long a cluster may be without a leader.
const LEADER_PATIENCE: Duration = Duration::from_secs(120);
/// How long taking the rest of the work queue may take.
const FINISH_MAX: Duration = Duration::from_secs(60);
/// Answers that may be outstanding before some are read.
const WINDOW: usize = 300;
/// Unacknowledged messages that are sent again with one burst.
const REPEATS_MAX: usize = 40;
/// Keys of the bucket.
const KEYS: u64 = 20;
/// The name of the subscription that messages of the consumer come to.
const DELIVERIES: &str = "2";
/// What purges a key.
const PURGE: &str = "NATS/1.0\r\nKV-Operation: PURGE\r\nNats-Rollup: sub\r\n\r\n";
/// Messages asked for at once when `LOG` is compared.
const PAGE: u64 = 500;

/// A connected client, and what its server has said.
pub(crate) struct Load<'a> {
    peer: Peer,
    said: &'a mut Said,
    outstanding: usize,
    /// Where the consumer delivers to. No earlier connection has used it.
    pull_inbox: String,
}

impl<'a> Load<'a> {
    /// Connects, and listens for answers of every kind.
    pub(crate) fn connect(server: &Server, said: &'a mut Said) -> Result<Self> {
        Self::connect_to(server.address(), said)
    }

    /// Does the same without access to the server's process.
    pub(crate) fn connect_to(address: SocketAddr, said: &'a mut Said) -> Result<Self> {
        let mut peer = Peer::open(address)?;
        peer.set_patience(PATIENCE);
        peer.handshake("{\"verbose\":false,\"headers\":true,\"no_responders\":true}")?;
        let pull_inbox = said.begin_connection();
        peer.send(format!("SUB {} 1\r\nSUB {pull_inbox} 2\r\n", said.inbox(">")))?;
        Ok(Self { peer, said, outstanding: 0, pull_inbox })
    }

    /// Reads the next message. Returns `None` if a cluster stays silent: a leader that is replaced does not respond.
    fn next_message(&mut self, silence_max: Duration) -> Result<Option<Message>> {
        if !self.said.is_replicated() {
            return self.peer.read_message().map(Some);
        }
        self.peer.set_patience(silence_max);
        let message = self.peer.read_message();
        self.peer.set_patience(PATIENCE);
        match message {
            Err(Error::Deadline { .. }) => Ok(None),
            other => other.map(Some),
        }
    }

    /// Reads until at most `count` answers are outstanding.
    fn read_down_to(&mut self, count: usize) -> Result<()> {
        while self.outstanding > count {
            match self.next_message(SILENCE_MAX)? {
                Some(message) => self.take(&message)?,
                None => self.outstanding = 0,
            }
        }
        Ok(())
    }

    /// Waits until every stream has a leader, and the consumer too.
    pub(crate) fn await_leaders(&mut self) -> Result<()> {
        for name in
            ["STREAM.INFO.LOG", "STREAM.INFO.KV", "STREAM.INFO.HISTORY", "STREAM.INFO.WORK", "CONSUMER.INFO.WORK.w"]
        {
            let info = self.request(&format!("$JS.API.{name}"), "")?;
            assert!(info.get("error").is_none(), "{name}: {info}");
        }
        Ok(())
    }

    /// Makes a log with message ids, a bucket, one whose keys have a history, a work queue and its consumer.
    pub(crate) fn create_streams(&mut self) -> Result<()> {
        for name in STREAMS {
            let config = stream_config(name, self.said.replicas.max(1));
            let answer = self.request(&format!("$JS.API.STREAM.CREATE.{name}"), &config.to_string())?;
            assert!(answer.get("error").is_none(), "{answer}");
        }
        let consumer = json!({"stream_name": "WORK", "config":
            {"durable_name": "w", "ack_policy": "explicit", "ack_wait": 1_000_000_000, "max_ack_pending": 10_000}});
        let answer = self.request("$JS.API.CONSUMER.CREATE.WORK.w", &consumer.to_string())?;
        assert!(answer.get("error").is_none(), "{answer}");
        Ok(())
    }

    pub(crate) fn request(&mut self, subject: &str, body: &str) -> Result<Value> {
        Ok(serde_json::from_slice(&self.ask(subject, body)?.payload)?)
    }

    /// Returns the first response. The request is repeated while a cluster has no leader for it.
    fn ask(&mut self, subject: &str, body: &str) -> Result<Message> {
        let deadline = Instant::now() + LEADER_PATIENCE;
        for attempt in 1.. {
            let reply = self.said.next_inbox();
            self.peer.send(format!("PUB {subject} {reply} {}\r\n{body}\r\n", body.len()))?;
            let response = self.read_response(&reply, SILENCE_MAX * attempt.min(10))?;
            match response {
                Some(response) if !self.is_unavailable(&response) => return Ok(response),
                _ => assert!(Instant::now() < deadline, "{subject} has no leader: {response:?}"),
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        unreachable!("the deadline comes first")
    }

    fn read_response(&mut self, reply: &str, silence_max: Duration) -> Result<Option<Message>> {
        while let Some(message) = self.next_message(silence_max)? {
            if message.subject == reply {
                return Ok(Some(message));
            }
            self.take(&message)?;
        }
        Ok(None)
    }

    /// Whether a cluster has no leader now (no responders, 10008, 10118), or is still storing the first attempt (10158).
    fn is_unavailable(&self, response: &Message) -> bool {
        let code =
            || serde_json::from_slice::<Value>(&response.payload).unwrap_or_default()["error"]["err_code"].as_u64();
        self.said.is_replicated()
            && (response.headers.starts_with("NATS/1.0 503") || matches!(code(), Some(10008 | 10118 | 10158)))
    }

    /// Sends so many bursts; the answers to the last ones are left unread.
    pub(crate) fn work(&mut self, bursts: u64, random: &mut Random) -> Result<()> {
        for _ in 0..bursts {
            let mut bytes = Vec::new();
            for _ in 0..random.below(40) {
                let number = self.said.next_number();
                self.said.record_sent(number);
                self.publish_log(number, &mut bytes);
            }
            for _ in 0..random.below(4) {
                let (key, number) = (random.below(KEYS), self.said.next_number());
                self.publish(&format!("kv.{key}"), &format!("k.{key}.{number}"), "", number, &mut bytes);
            }
            for _ in 0..random.below(8) {
                let (key, number) = (random.below(KEYS), self.said.next_number());
                let (kind, headers) = if random.below(4) == 0 { ("p", PURGE) } else { ("h", "") };
                self.publish(&format!("history.{key}"), &format!("{kind}.{key}"), headers, number, &mut bytes);
            }
            for _ in 0..random.below(10) {
                let number = self.said.next_number();
                self.publish("work", &format!("w.{number}"), "", number, &mut bytes);
            }
            let pull = "{\"batch\":8,\"no_wait\":true}";
            let head = format!("PUB $JS.API.CONSUMER.MSG.NEXT.WORK.w {} {}\r\n{pull}\r\n", self.pull_inbox, pull.len());
            bytes.extend_from_slice(head.as_bytes());
            self.peer.send(bytes)?;
            self.read_down_to(WINDOW)?;
        }
        Ok(())
    }

    /// Sends one burst and the oldest unacknowledged messages of the log, and reads for the rest of `duration`.
    pub(crate) fn work_for(&mut self, duration: Duration, random: &mut Random) -> Result<()> {
        let (end, mut bytes) = (Instant::now() + duration, Vec::new());
        for number in Vec::from_iter(self.said.log_waiting.iter().copied().take(REPEATS_MAX)) {
            self.publish_log(number, &mut bytes);
        }
        self.peer.send(bytes)?;
        // Responses that are lost must not hold up the burst.
        self.outstanding = 0;
        self.work(1, random)?;
        while let Some(rest) = end.checked_duration_since(Instant::now()) {
            let Some(message) = self.next_message(rest)? else { break };
            self.take(&message)?;
        }
        Ok(())
    }

    fn publish_log(&mut self, number: u64, bytes: &mut Vec<u8>) {
        let headers = format!("NATS/1.0\r\nNats-Msg-Id: {number}\r\n\r\n");
        self.publish(&format!("log.{}", number % 7), &format!("l.{number}"), &headers, number, bytes);
    }

    fn publish(&mut self, subject: &str, reply: &str, headers: &str, number: u64, bytes: &mut Vec<u8>) {
        self.outstanding += 1;
        let reply = self.said.inbox(reply);
        // Sizes differ, so that records end anywhere in a page.
        let payload = format!("{number} {}", "x".repeat(usize::try_from(number % 700).unwrap_or_default()));
        let line = match headers {
            "" => format!("PUB {subject} {reply} {}\r\n", payload.len()),
            _ => format!("HPUB {subject} {reply} {} {}\r\n{headers}", headers.len(), headers.len() + payload.len()),
        };
        bytes.extend_from_slice(line.as_bytes());
        bytes.extend_from_slice(payload.as_bytes());
        bytes.extend_from_slice(b"\r\n");
    }

    /// Takes note of what is left to be read of a server that has ended.
    pub(crate) fn read_rest(&mut self) {
        while let Ok(message) = self.peer.read_message() {
            // Acknowledging is over; what was confirmed counts.
            drop(self.take(&message));
        }
    }

    fn take(&mut self, message: &Message) -> Result<()> {
        if message.sid == DELIVERIES {
            return self.take_delivery(message);
        }
        let words: Vec<&str> = message.subject.split('.').collect();
        let word = |place: usize| words.get(place).and_then(|word| word.parse::<u64>().ok()).unwrap_or_default();
        match words.get(1).copied() {
            Some(kind) if self.is_unavailable(message) => {
                self.outstanding = self.outstanding.saturating_sub(usize::from(!matches!(kind, "d" | "r")));
            }
            Some("l") => {
                let (seq, is_duplicate) = self.acknowledged(message)?;
                self.said.duplicates += u64::from(is_duplicate);
                self.said.record_log(seq, word(2));
            }
            Some("k") => {
                let (revision, _) = self.acknowledged(message)?;
                self.said.record_key(word(2), revision, word(3));
            }
            Some("h") => _ = self.acknowledged(message)?,
            Some("p") => {
                let (revision, _) = self.acknowledged(message)?;
                self.said.record_purge(word(2), revision);
            }
            Some("w") => {
                let (seq, _) = self.acknowledged(message)?;
                self.said.record_work(seq, word(2));
            }
            Some("d") => self.said.record_done(word(2)),
            _ => {}
        }
        Ok(())
    }

    /// The sequence of an acknowledgement, and whether the message was there before.
    fn acknowledged(&mut self, message: &Message) -> Result<(u64, bool)> {
        self.outstanding = self.outstanding.saturating_sub(1);
        let answer: Value = serde_json::from_slice(&message.payload)?;
        assert!(answer.get("error").is_none(), "{}: {answer}", message.subject);
        Ok((answer["seq"].as_u64().unwrap_or_default(), answer["duplicate"] == true))
    }

    /// Most deliveries are acknowledged, and the server asked to confirm that.
    fn take_delivery(&mut self, message: &Message) -> Result<()> {
        let Some(seq) = message.reply.split('.').nth(5).and_then(|word| word.parse::<u64>().ok()) else {
            return Ok(());
        };
        let number = number_of(&message.payload);
        self.said.record_delivery(seq, number);
        if number.is_multiple_of(5) && number > self.said.last_number.saturating_sub(200) {
            return Ok(());
        }
        self.peer.send(format!("PUB {} {} 4\r\n+ACK\r\n", message.reply, self.said.inbox(&format!("d.{seq}"))))
    }

    /// Compares what is there after a start with what was said before, and publishes again what was not acknowledged.
    pub(crate) fn check(&mut self) -> Result<()> {
        // Some of these were stored before the end, and are found to be there by their ids.
        let waiting = self.said.log_waiting.clone();
        self.compare()?;
        self.said.log_waiting.extend(waiting);
        self.repeat_unacknowledged()
    }

    /// Compares the keys, and the part of the log that is new, with what was said before.
    pub(crate) fn compare(&mut self) -> Result<()> {
        self.check_keys()?;
        self.check_log()
    }

    /// Publishes the messages of the log that were not acknowledged, until they are.
    pub(crate) fn repeat_unacknowledged(&mut self) -> Result<()> {
        let deadline = Instant::now() + LEADER_PATIENCE;
        loop {
            let mut bytes = Vec::new();
            for number in self.said.log_waiting.clone() {
                self.publish_log(number, &mut bytes);
            }
            self.peer.send(bytes)?;
            self.read_down_to(0)?;
            if self.said.log_waiting.is_empty() {
                return Ok(());
            }
            assert!(Instant::now() < deadline, "never acknowledged: {:?}", self.said.log_waiting);
            self.await_leaders()?;
        }
    }

    fn check_log(&mut self) -> Result<()> {
        let info = self.request("$JS.API.STREAM.INFO.LOG", "")?;
        let last = info["state"]["last_seq"].as_u64().unwrap_or_default();
        let highest = self.said.log.last_key_value().map_or(0, |(seq, _)| *seq);
        assert!(last >= highest, "the log ends at {last}, before {highest}");
        // Damaged bytes may be what was on its way when the power went; messages are not.
        assert!(info["state"]["lost"]["msgs"].is_null(), "{info}");
        let mut from = self.said.log_checked + 1;
        while from <= last {
            from = self.check_page(from)?;
        }
        self.said.log_checked = last;
        Ok(())
    }

    /// Compares a page of the log; returns where the next one begins.
    fn check_page(&mut self, from: u64) -> Result<u64> {
        let ask = json!({"seq": from, "batch": PAGE}).to_string();
        let mut message = self.ask("$JS.API.DIRECT.GET.LOG", &ask)?;
        let mut next = from;
        while let Ok(seq) = message.header("Nats-Sequence").parse::<u64>() {
            self.expect_gap(next, seq);
            self.said.record_log(seq, number_of(&message.payload));
            next = seq + 1;
            message = self.read_response(&message.subject, PATIENCE)?.expect("the page is completed");
        }
        if next == from {
            self.expect_gap(from, u64::MAX);
            return Ok(u64::MAX);
        }
        Ok(next)
    }

    /// Nothing between two sequences was acknowledged.
    fn expect_gap(&self, from: u64, to: u64) {
        if let Some((seq, number)) = self.said.log.range(from..to).next() {
            panic!("sequence {seq}, acknowledged for {number}, is lost");
        }
    }

    fn check_keys(&mut self) -> Result<()> {
        let (keys, purged) = (self.said.keys.clone(), self.said.purged.clone());
        for (key, (revision, number)) in keys {
            let found = self.get(&format!("KV.kv.{key}"), "")?;
            let seq: u64 = found.header("Nats-Sequence").parse().unwrap_or_default();
            assert!(seq >= revision, "key {key} is at revision {seq}, before {revision}");
            assert!(seq > revision || number_of(&found.payload) == number, "key {key} has another value");
            // Another replica may not have an unacknowledged value yet.
            if !self.said.is_replicated() {
                self.said.record_key(key, seq, number_of(&found.payload));
            }
        }
        for (key, purged_at) in purged {
            let ask = json!({"seq": 1, "next_by_subj": format!("history.{key}")}).to_string();
            let first: u64 = self.get("HISTORY", &ask)?.header("Nats-Sequence").parse().unwrap_or_default();
            assert!(first >= purged_at, "revision {first} of key {key} is back, which was purged at {purged_at}");
        }
        Ok(())
    }

    fn get(&mut self, from: &str, ask: &str) -> Result<Message> {
        self.ask(&format!("$JS.API.DIRECT.GET.{from}"), ask)
    }

    /// Takes everything that is left in the work queue: what was acknowledged by the server comes, what was acknowledged
    /// to it doesn't. Then compares the whole log once more.
    pub(crate) fn finish(&mut self) -> Result<()> {
        let deadline = Instant::now() + FINISH_MAX;
        loop {
            let info = self.request("$JS.API.STREAM.INFO.WORK", "")?;
            if info["state"]["messages"] == 0 {
                break;
            }
            assert!(Instant::now() < deadline, "the work queue keeps what nobody is given: {}", info["state"]);
            let pull = json!({"batch": PAGE, "expires": 1_200_000_000}).to_string();
            self.peer.send(format!(
                "PUB $JS.API.CONSUMER.MSG.NEXT.WORK.w {} {}\r\n{pull}\r\n",
                self.pull_inbox,
                pull.len()
            ))?;
            let mut is_status = false;
            let mut deliveries = 0;
            while !is_status && deliveries < PAGE {
                let Some(message) = self.next_message(3 * SILENCE_MAX)? else { break };
                self.take(&message)?;
                if message.sid != DELIVERIES {
                    continue;
                }
                is_status = message.reply.is_empty();
                if !is_status {
                    // By now everything is acknowledged.
                    deliveries += 1;
                    self.peer.send(format!("PUB {} 4\r\n+ACK\r\n", message.reply))?;
                }
            }
        }
        let info = self.request("$JS.API.CONSUMER.INFO.WORK.w", "")?;
        assert!(info["num_pending"] == 0 && info["num_ack_pending"] == 0, "nothing is left, and yet: {info}");
        let missing = self.said.work.keys().find(|seq| !self.said.delivered.contains(seq));
        assert_eq!(missing, None, "acknowledged by the server, and never delivered");
        self.said.log_checked = 0;
        self.check_log()
    }
}

/// Returns the configuration of one of [`STREAMS`].
pub(crate) fn stream_config(name: &str, replicas: usize) -> Value {
    let mut config = match name {
        "LOG" => json!({"subjects": ["log.>"], "allow_direct": true, "duplicate_window": 3_600_000_000_000_u64}),
        "KV" => json!({"subjects": ["kv.*"], "max_msgs_per_subject": 1, "allow_direct": true}),
        "HISTORY" => {
            json!({"subjects": ["history.*"], "max_msgs_per_subject": 3, "allow_direct": true, "allow_rollup_hdrs": true})
        }
        _ => json!({"subjects": ["work"], "retention": "workqueue"}),
    };
    (config["name"], config["num_replicas"]) = (json!(name), json!(replicas));
    config
}

/// The number in front of a payload.
fn number_of(payload: &[u8]) -> u64 {
    let text = String::from_utf8_lossy(payload);
    text.split(' ').next().and_then(|word| word.parse().ok()).unwrap_or_default()
}
