//! Makes the list of a seed.
//!
//! No result may depend on timing, so no timer expires, and no consumer receives messages while they are published.

use serde_json::{Value, json};
use support::Random;

use super::list::{List, Operation, Publication};

const OPERATIONS: usize = 40;
const SUBJECTS: [&str; 6] = ["s.a", "s.b", "s.c", "s.a.x", "s.a.y", "s.b.x"];
const FILTERS: [&str; 9] = ["s.a", "s.b", "s.c", "s.a.x", "s.*", "s.>", "s.a.*", "s.*.x", "s.none"];
const FILTER_PAIRS: [[&str; 2]; 4] = [["s.a", "s.b"], ["s.c", "s.a.*"], ["s.*", "s.*.x"], ["s.none", "s.b"]];
const IDS: [&str; 5] = ["i0", "i1", "i2", "i3", "i4"];

/// How a list uses its stream. Consecutive seeds take the profiles in turn.
#[derive(Clone, Copy, PartialEq)]
enum Profile {
    Store,
    Bucket,
    Batches,
    Counters,
    /// Consumers of a stream that removes nothing.
    Log,
    /// Consumers of a stream with limits, purges and deletions.
    LimitedLog,
    /// Consumers of a stream with `interest` or `workqueue` retention.
    Queue,
}

pub(super) fn generate(seed: u64, is_clustered: bool) -> List {
    use Profile::{Batches, Bucket, Counters, LimitedLog, Log, Queue, Store};
    let profiles = [Store, Bucket, Batches, Counters, Log, LimitedLog, Queue];
    let mut generator = Generator {
        random: Random::new(seed + 1).fork(),
        profile: profiles[seed as usize % profiles.len()],
        is_clustered,
        consumers: Vec::new(),
        consumers_max: 3,
        last_consumer: 0,
        unused_limits: &[],
    };
    let config = generator.stream();
    let mut operations = vec![Operation::Burst(generator.messages())];
    operations.extend((1..OPERATIONS).map(|_| generator.operation()));
    if config["storage"] != "memory" && generator.percent(50) {
        // A kill may lose the latest deliveries of a consumer.
        let is_kill = !generator.has_consumers() && generator.percent(50);
        operations.insert(generator.one(&[10, 20, 30]), Operation::Restart { is_kill });
    }
    operations.extend(generator.consumers.iter().map(|&consumer| Operation::Pull { consumer, batch: 500 }));
    List { config, operations }
}

struct Generator {
    random: Random,
    profile: Profile,
    is_clustered: bool,
    consumers: Vec<u64>,
    consumers_max: usize,
    last_consumer: u64,
    /// The limits that this stream never has.
    unused_limits: &'static [&'static str],
}

impl Generator {
    fn one<T: Clone>(&mut self, choices: &[T]) -> T {
        self.random.pick(choices).expect("there is a choice").clone()
    }

    fn percent(&mut self, chance: u64) -> bool {
        self.random.chance(chance, 100)
    }

    /// Sets a field in `chance` percent of the calls.
    fn maybe<T: Clone + Into<Value>>(&mut self, chance: u64, object: &mut Value, name: &str, choices: &[T]) {
        if self.percent(chance) {
            object[name] = self.one(choices).into();
        }
    }

    fn has_consumers(&self) -> bool {
        matches!(self.profile, Profile::Log | Profile::LimitedLog | Profile::Queue)
    }

    fn sequence(&mut self) -> String {
        format!("~last {}", self.one(&[1, 0, 0, -1, -1, -2, -3, -4, -6, -9, -14]))
    }

    /// The time of a message, or just after it. One nanosecond before it may be the time of another message.
    fn time(&mut self) -> String {
        format!("~time {} {}", self.random.below(8), self.random.below(2))
    }

    fn limits(&mut self) -> Value {
        let mut limits = json!({});
        if self.profile != Profile::Log {
            self.maybe(35, &mut limits, "max_msgs", &[1, 3, 8, 20, -1]);
            self.maybe(35, &mut limits, "max_msgs_per_subject", &[1, 1, 2, 4, -1]);
            self.maybe(30, &mut limits, "max_bytes", &[600, 900, 3000, -1]);
        }
        self.maybe(10, &mut limits, "max_msg_size", &[200, -1]);
        self.without_unused_limits(limits)
    }

    fn without_unused_limits(&self, mut config: Value) -> Value {
        config.as_object_mut().expect("it is an object").retain(|name, _| !self.unused_limits.contains(&name.as_str()));
        config
    }

    fn stream(&mut self) -> Value {
        let mut config = self.limits();
        self.maybe(35, &mut config, "storage", &["memory"]);
        self.maybe(10, &mut config, "first_seq", &[100]);
        self.maybe(10, &mut config, "subject_transform", &[json!({"src": "s.*.x", "dest": "s.{{wildcard(1)}}"})]);
        let headers_only = json!({"src": "s.*", "dest": "re.{{wildcard(1)}}", "headers_only": true});
        self.maybe(40, &mut config, "republish", &[json!({"src": ">", "dest": "re.>"}), headers_only]);
        match self.profile {
            Profile::Store | Profile::Batches => {
                self.maybe(80, &mut config, "allow_rollup_hdrs", &[true]);
                self.maybe(35, &mut config, "discard", &["new"]);
                if config["discard"] == "new" && config["max_msgs_per_subject"].as_i64() > Some(0) {
                    self.maybe(50, &mut config, "discard_new_per_subject", &[true]);
                }
            }
            Profile::Bucket => {
                config["allow_rollup_hdrs"] = true.into();
                config["discard"] = "new".into();
                config["max_msgs_per_subject"] = self.one(&[1, 1, 2, 5]).into();
            }
            Profile::Counters => config["allow_msg_counter"] = true.into(),
            Profile::Queue => config["retention"] = self.one(&["interest", "workqueue"]).into(),
            Profile::Log | Profile::LimitedLog => {}
        }
        // Listed: "a message that replaces another one in a full stream with `discard: new`", and "an atomic batch with
        // `discard_new_per_subject`".
        if (self.is_clustered && config["discard"] == "new")
            || (self.profile == Profile::Batches && config["discard_new_per_subject"] == true)
        {
            let limits_subjects = config["max_msgs_per_subject"].as_i64() > Some(0);
            self.unused_limits = if limits_subjects { &["max_msgs", "max_bytes"] } else { &["max_msgs_per_subject"] };
        }
        // Listed: "a consumer that a work queue rejects".
        if self.is_clustered && config["retention"] == "workqueue" {
            self.consumers_max = 1;
        }
        self.without_unused_limits(config)
    }

    fn operation(&mut self) -> Operation {
        if self.has_consumers() && self.percent(55) {
            return self.consumer_operation();
        }
        let removes = self.profile != Profile::Log;
        match self.random.below(20) {
            0..4 if matches!(self.profile, Profile::Batches | Profile::Counters) => {
                Operation::AtomicBatch(self.messages())
            }
            0..7 => Operation::Burst(self.messages()),
            7..11 => Operation::Burst(vec![self.message(25)]),
            11 if removes => {
                let choices = [json!({}), json!({"seq": self.sequence()}), json!({"keep": self.one(&[1, 2, 5])})];
                let mut body = self.one(&choices);
                self.maybe(60, &mut body, "filter", &FILTERS);
                Operation::Request("STREAM.PURGE", body)
            }
            12..14 if removes => {
                Operation::Request("STREAM.MSG.DELETE", json!({"seq": self.sequence(), "no_erase": self.percent(80)}))
            }
            14 => Operation::Update(self.limits()),
            _ => self.get(),
        }
    }

    fn messages(&mut self) -> Vec<Publication> {
        let chance = self.one(&[0, 8, 25]);
        (0..self.one(&[2, 3, 5, 12])).map(|_| self.message(chance)).collect()
    }

    /// Makes a message that has each common header in `chance` percent of the calls.
    fn message(&mut self, chance: u64) -> Publication {
        let is_counter = self.profile == Profile::Counters;
        let conditions = if self.has_consumers() { 0 } else { chance };
        // A cluster of nats-servers stalls after a message that expects the wrong ID.
        let expected_ids = if self.is_clustered { 0 } else { conditions / 4 };
        let choices: [(u64, &str, &[&str]); 8] = [
            (chance, "Nats-Msg-Id", &IDS),
            (chance, "X-User", &["v", "a: b"]),
            (conditions, "Nats-Expected-Last-Subject-Sequence", &["~subject", "~subject", "0"]),
            (conditions / 2, "Nats-Expected-Last-Sequence", &["~last 0", "~last 0", "~last -1"]),
            (expected_ids, "Nats-Expected-Last-Msg-Id", &IDS),
            (conditions / 8, "Nats-Expected-Stream", &["OTHER"]),
            (conditions, "Nats-Rollup", &["sub", "sub", "sub", "sub", "all"]),
            (if is_counter { 97 } else { 0 }, "Nats-Incr", &["+1", "+5", "-3", "0", "+99999999999999999999"]),
        ];
        let mut headers = Vec::new();
        for (chance, name, values) in choices {
            if self.percent(chance) {
                headers.push((name, self.one(values)));
            }
        }
        // Listed: "a message that fails several checks".
        if self.is_clustered && is_counter && !headers.iter().any(|(name, _)| *name == "Nats-Incr") {
            headers.clear();
        }
        if self.is_clustered && headers.iter().any(|(name, _)| *name == "Nats-Expected-Last-Subject-Sequence") {
            headers.retain(|(name, _)| *name != "Nats-Expected-Last-Sequence");
        }
        let subjects = self.one(&[&SUBJECTS[..2], &SUBJECTS]);
        let payload_bytes = if is_counter { 0 } else { self.one(&[0, 8, 8, 8, 20, 90, 250]) };
        Publication { subject: self.one(subjects), headers, payload_bytes }
    }

    fn get(&mut self) -> Operation {
        let filter = self.one(&FILTERS);
        // Listed: "a read by time after a message that no consumer wants".
        let has_times = self.profile != Profile::Queue;
        let mut body = match self.random.below(if has_times { 5 } else { 3 }) {
            0 => json!({"seq": self.sequence()}),
            1 => json!({"last_by_subj": filter}),
            2 => json!({"next_by_subj": filter, "seq": self.sequence()}),
            3 => json!({"next_by_subj": filter, "start_time": self.time()}),
            _ => json!({"start_time": self.time()}),
        };
        // Listed: "a direct get" in a cluster. The replica that nats-server chooses may be behind.
        if self.is_clustered || self.percent(35) {
            return Operation::Request("STREAM.MSG.GET", body);
        }
        if self.percent(25) {
            // Listed: `multi_last` "up to a sequence that does not exist yet".
            let back = self.random.below(6);
            body = self.one(
                &[
                    json!({}),
                    json!({"up_to_seq": format!("~last -{back}")}),
                    json!({"up_to_time": format!("~time {back} 0")}),
                ][..2 + usize::from(has_times)],
            );
            body["multi_last"] = json!(self.one(&FILTER_PAIRS));
        } else if body["last_by_subj"].is_null() {
            self.maybe(60, &mut body, "batch", &[1, 2, 5, 50]);
        }
        Operation::Request("DIRECT.GET", body)
    }

    fn consumer_operation(&mut self) -> Operation {
        if self.consumers.is_empty() || (self.consumers.len() < self.consumers_max && self.percent(12)) {
            self.last_consumer += 1;
            self.consumers.push(self.last_consumer);
            return Operation::CreateConsumer(self.last_consumer, self.consumer());
        }
        let consumer = self.one(&self.consumers.clone());
        match self.random.below(25) {
            0 => {
                self.consumers.retain(|other| *other != consumer);
                Operation::DeleteConsumer(consumer)
            }
            1..12 => Operation::Pull { consumer, batch: self.one(&[1, 2, 3, 10]) },
            _ => {
                let body = self.one(&["+ACK", "+ACK", "", "-NAK", "+TERM", "+WPI"]);
                Operation::Acknowledge { consumer, index: self.one(&[0, 0, 1, 2, 5]), body }
            }
        }
    }

    fn consumer(&mut self) -> Value {
        let mut config = match self.random.below(4) {
            0 => json!({"filter_subject": self.one(&FILTERS)}),
            1 => json!({"filter_subjects": self.one(&FILTER_PAIRS)}),
            _ => json!({}),
        };
        config["ack_policy"] = "explicit".into();
        self.maybe(15, &mut config, "headers_only", &[true]);
        // Listed: "messages before the start position of every consumer of an interest stream".
        if self.profile == Profile::Queue {
            return config;
        }
        self.maybe(15, &mut config, "ack_policy", &["none"]);
        self.maybe(60, &mut config, "deliver_policy", &["last", "new", "by_start_sequence", "by_start_time"]);
        // Listed: "deleting a message for which a consumer with ack policy `all` waits", and `last_per_subject` "after a purge".
        if self.profile == Profile::Log {
            self.maybe(25, &mut config, "ack_policy", &["all"]);
            self.maybe(15, &mut config, "deliver_policy", &["last_per_subject"]);
        }
        match config["deliver_policy"].as_str() {
            Some("by_start_sequence") => config["opt_start_seq"] = self.sequence().into(),
            Some("by_start_time") => config["opt_start_time"] = self.time().into(),
            _ => {}
        }
        config
    }
}
