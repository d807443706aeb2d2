//! A random log, and what a stream holds after each of its entries, worked out without a store.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::{Rng, Timestamp};
use jetstream_api::{StreamConfig, json};
use jetstream_replica::{Change, StreamEntry};
use store::{Filter, NewMessage, Purge, Removal, StoredMessage};

use crate::cluster::{START, config};

const TTL: &[u8] = b"NATS/1.0\r\nNats-TTL: 9\r\n\r\n";

/// What a stream holds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Model {
    pub(crate) config: StreamConfig,
    pub(crate) messages: BTreeMap<u64, StoredMessage>,
    pub(crate) last_seq: u64,
    /// The payloads of the messages that were erased.
    pub(crate) erased: Vec<Vec<u8>>,
}

impl Model {
    fn apply(&mut self, change: &Change<'_>, now: Timestamp) {
        let messages = &mut self.messages;
        if let Change::Append { message, .. } = change {
            self.last_seq += 1;
            let [subject, headers, payload] = [message.subject, message.headers, message.payload].map(<[u8]>::to_vec);
            messages
                .insert(self.last_seq, StoredMessage { seq: self.last_seq, timestamp: now, subject, headers, payload });
            self.limit_subjects();
        } else if let Change::Skip { count, .. } = change {
            self.last_seq += count;
        } else if let Change::Remove(seq, how) = change {
            self.erased.extend(messages.remove(seq).filter(|_| *how == Removal::Erase).map(|message| message.payload));
        } else if let Change::Expire { time, last_seq, .. } = change {
            let is_old = |message: &StoredMessage, span| message.timestamp + span <= *time;
            messages.retain(|seq, message| {
                let is_due = !message.headers.is_empty() && is_old(message, Duration::from_secs(9));
                seq > last_seq || !(is_due || self.config.max_age.positive().is_some_and(|age| is_old(message, age)))
            });
        } else if let Change::Config(json) = change {
            self.config = serde_json::from_slice(json).expect("a configuration");
            self.limit_total();
            self.limit_subjects();
        } else if let Change::Purge(what) = change {
            self.purge(what);
        }
        self.limit_total();
    }

    fn purge(&mut self, what: &Purge) {
        match what {
            Purge::All => self.messages.clear(),
            Purge::Below(below) => {
                self.messages.retain(|seq, _| seq >= below);
                self.last_seq = self.last_seq.max(below.saturating_sub(1));
            }
            Purge::Matching { filter, below } => {
                self.messages.retain(|seq, message| {
                    !filter.matches(&message.subject) || below.is_some_and(|below| *seq >= below)
                });
            }
            Purge::Keeping { filter, keep } => self.keep_newest(filter, *keep),
        }
    }

    fn keep_newest(&mut self, filter: &Filter, keep: u64) {
        let matching = self.messages.values().rev().filter(|message| filter.matches(&message.subject));
        let old: Vec<u64> =
            matching.skip(usize::try_from(keep).unwrap_or(usize::MAX)).map(|message| message.seq).collect();
        self.messages.retain(|seq, _| !old.contains(seq));
    }

    fn limit_subjects(&mut self) {
        for subject in SUBJECTS {
            self.keep_newest(&Filter::new(subject), self.config.msgs_per_subject_max().unwrap_or(u64::MAX));
        }
    }

    fn limit_total(&mut self) {
        self.keep_newest(&Filter::all(), self.config.msgs_max().unwrap_or(u64::MAX));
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
pub(crate) fn random_log(seed: u64, rounds: u64) -> (Vec<Vec<u8>>, Vec<Model>) {
    let rng = &mut Rng::seeded(seed);
    let mut model = Model { config: random_config(rng), ..Model::default() };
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
                let (seq, filter) = ((model.last_seq + 1).saturating_sub(rng.below(20)), Filter::new(subject));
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
                model.apply(&change, time);
                changes.push(change);
            }
            log.push(StreamEntry { is_continued: part < parts, time, changes }.encode());
            models.push(if part < parts { before.clone() } else { model.clone() });
        }
    }
    (log, models)
}
