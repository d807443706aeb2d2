//! A random log, and what a stream holds after each of its entries, according to the model of `tests/support/model`.

use std::time::Duration;

use clock::Rng;
use jetstream_api::{StreamConfig, json};
use jetstream_replica::{Change, StreamEntry};
use store::{Filter, NewMessage, Purge, Removal};
use stream_model::{Config, Message, Model};

use crate::cluster::{START, config, text};

const TTL: &[u8] = b"NATS/1.0\r\nNats-TTL: 9\r\n\r\n";

/// What a replica holds after an entry.
#[derive(Clone, Debug)]
pub(crate) struct Expected {
    pub(crate) config: StreamConfig,
    pub(crate) stream: Model,
    /// The payloads of the messages that were erased.
    pub(crate) erased: Vec<Vec<u8>>,
}

impl Expected {
    pub(crate) fn new(config: StreamConfig) -> Self {
        Self { stream: Model::new(limits(&config)), config, erased: Vec::new() }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the random log has no other changes")]
    fn apply(&mut self, change: &Change<'_>, time: i64) {
        let stream = &mut self.stream;
        match change {
            Change::Append { message: NewMessage { subject, headers, payload }, .. } => {
                stream.publish(Message {
                    subject: text(subject),
                    headers: text(headers),
                    payload: payload.to_vec(),
                    time,
                });
            }
            Change::Skip { count, .. } => stream.set_last_seq(stream.last_seq() + count),
            Change::Remove(seq, how) => {
                let erased = stream.messages().get(seq).filter(|_| *how == Removal::Erase);
                self.erased.extend(erased.map(|message| message.payload.clone()));
                stream.delete(*seq);
            }
            Change::Expire { time, last_seq, .. } => {
                stream.delete_all(stream.expired_at(time.nanos()).into_iter().filter(|seq| seq <= last_seq));
            }
            Change::Config(json) => {
                self.config = serde_json::from_slice(json).expect("a configuration");
                stream.configure(limits(&self.config));
            }
            Change::Purge(Purge::All) => _ = stream.purge(&stream_model::Purge::of(">")),
            Change::Purge(Purge::Below(below)) => {
                stream.purge(&stream_model::Purge::below(*below));
                stream.set_last_seq(stream.last_seq().max(below.saturating_sub(1)));
            }
            Change::Purge(Purge::Matching { filter, below }) => {
                stream.purge(&stream_model::Purge { filter: text(filter.as_ref()), below: *below, keep: 0 });
            }
            Change::Purge(Purge::Keeping { filter, keep }) => {
                stream.purge(&stream_model::Purge { filter: text(filter.as_ref()), below: None, keep: *keep });
            }
            other => unreachable!("{other:?}"),
        }
    }
}

fn limits(config: &StreamConfig) -> Config {
    Config {
        msgs_max: config.msgs_max(),
        msgs_per_subject_max: config.msgs_per_subject_max(),
        age_max: config.max_age.positive().map(|age| age.as_nanos() as i64),
        ..Config::default()
    }
}

const SUBJECTS: [&[u8]; 3] = [b"s.a", b"s.b", b"s.c"];

fn random_config(rng: &mut Rng) -> StreamConfig {
    let mut one_of =
        |choices: &[&'static str]| choices[usize::try_from(rng.below(choices.len() as u64)).expect("small")];
    let (msgs, per_subject) = (one_of(&["-1", "12", "25"]), one_of(&["-1", "-1", "5"]));
    let (age, compression) = (one_of(&["0", "20000000000"]), one_of(&["none", "s2"]));
    config(&format!(
        r#""allow_msg_ttl":true,"max_msgs":{msgs},"max_msgs_per_subject":{per_subject},"max_age":{age},"compression":"{compression}""#
    ))
}

/// Entries of one term, and the model after each; the first model is that before any.
pub(crate) fn random_log(seed: u64, rounds: u64) -> (Vec<Vec<u8>>, Vec<Expected>) {
    let rng = &mut Rng::seeded(seed);
    let mut model = Expected::new(random_config(rng));
    let (mut log, mut models) = (Vec::new(), vec![model.clone()]);
    for round in 0..rounds {
        let time = START + Duration::from_secs(round);
        let (before, parts) = (model.clone(), 1 + u64::from(rng.below(6) == 0));
        for part in 1..=parts {
            let json = json::encode(&random_config(rng));
            let payloads: Vec<String> = (0..=rng.below(5)).map(|_| rng.alphanumeric(30)).collect();
            let mut changes = Vec::new();
            for payload in &payloads {
                let subject = SUBJECTS[usize::try_from(rng.below(3)).expect("small")];
                let (seq, filter) = ((model.stream.last_seq() + 1).saturating_sub(rng.below(20)), Filter::new(subject));
                let headers = if rng.below(5) == 0 { TTL } else { b"" };
                let change = match rng.below(100) {
                    0..66 => Change::Append {
                        message: NewMessage { subject, headers, payload: payload.as_bytes() },
                        place: None,
                    },
                    66..74 => Change::Remove(seq, Removal::Tombstone),
                    74..85 => Change::Remove(seq, Removal::Erase),
                    85 => Change::Purge(Purge::All),
                    86 => Change::Purge(Purge::Below(seq + 6)),
                    87 => Change::Purge(Purge::Below(seq)),
                    88 => Change::Purge(Purge::Matching { filter, below: Some(seq) }),
                    89 => Change::Purge(Purge::Keeping { filter, keep: 2 }),
                    90..92 => Change::Skip { count: 1 + rng.below(3), time },
                    92..94 => Change::Config(&json),
                    _ => Change::Expire { time, msgs_max: u64::MAX, last_seq: seq + 9 },
                };
                model.apply(&change, time.nanos());
                changes.push(change);
            }
            log.push(StreamEntry { is_continued: part < parts, time, changes }.encode());
            models.push(if part < parts { before.clone() } else { model.clone() });
        }
    }
    (log, models)
}
