//! A list of operations on one stream, and how a failing list shrinks.
//!
//! Every part of a list can run, because values that depend on the state are placeholders:
//!
//! | Placeholder | Value |
//! |---|---|
//! | `~last N` | the last sequence plus N; in a burst, as if all earlier messages were stored |
//! | `~subject` | the last sequence of the message's subject |
//! | `~time N D` | the time of the Nth newest message that was read, plus D nanoseconds |

use std::fmt;

use serde_json::Value;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct List {
    /// The configuration of the stream, without its name, subjects and replicas.
    pub config: Value,
    pub operations: Vec<Operation>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Operation {
    /// Publishes messages in one write.
    Burst(Vec<Publication>),
    AtomicBatch(Vec<Publication>),
    /// Sends this body to `$JS.API.<request>.<stream>`.
    Request(&'static str, Value),
    /// Changes these fields of the stream's configuration.
    Update(Value),
    CreateConsumer(u64, Value),
    DeleteConsumer(u64),
    Pull {
        consumer: u64,
        batch: u64,
    },
    /// Responds to one of the unacknowledged deliveries. After a `-NAK`, it pulls the message again.
    Acknowledge {
        consumer: u64,
        index: usize,
        body: &'static str,
    },
    Restart {
        is_kill: bool,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Publication {
    pub subject: &'static str,
    pub headers: Vec<(&'static str, &'static str)>,
    pub payload_bytes: usize,
}

impl List {
    /// Removes operations, messages, headers and settings for as long as the list still `fails`.
    pub(super) fn shrink(mut self, mut fails: impl FnMut(&Self) -> bool) -> Self {
        loop {
            let before = self.clone();
            for length in [16, 4, 1] {
                for start in (0..self.operations.len()).step_by(length).rev() {
                    let mut shorter = self.clone();
                    shorter.operations.drain(start..self.operations.len().min(start + length));
                    if fails(&shorter) {
                        self = shorter;
                    }
                }
            }
            let mut index = 0;
            while let Some(simpler) = self.simplifications().into_iter().nth(index) {
                if fails(&simpler) {
                    self = simpler;
                } else {
                    index += 1;
                }
            }
            if self == before {
                return self;
            }
        }
    }

    fn simplifications(&self) -> Vec<Self> {
        let mut lists: Vec<Self> =
            without_one_field(&self.config).map(|config| Self { config, ..self.clone() }).collect();
        for (index, operation) in self.operations.iter().enumerate() {
            let simpler = match operation {
                Operation::Burst(messages) => without_one_part(messages).map(Operation::Burst).collect(),
                Operation::AtomicBatch(messages) => without_one_part(messages).map(Operation::AtomicBatch).collect(),
                Operation::Update(fields) => without_one_field(fields).map(Operation::Update).collect(),
                _ => Vec::new(),
            };
            for operation in simpler {
                let mut list = self.clone();
                list.operations[index] = operation;
                lists.push(list);
            }
        }
        lists
    }
}

impl fmt::Display for List {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "  stream {}", self.config)?;
        for (step, operation) in self.operations.iter().enumerate() {
            match operation {
                Operation::Request(request, body) => writeln!(out, "  {step}: {request} {body}")?,
                Operation::Update(fields) => writeln!(out, "  {step}: Update {fields}")?,
                Operation::CreateConsumer(id, config) => writeln!(out, "  {step}: CreateConsumer({id}) {config}")?,
                _ => writeln!(out, "  {step}: {operation:?}")?,
            }
        }
        Ok(())
    }
}

fn without_one_field(object: &Value) -> impl Iterator<Item = Value> {
    let fields = object.as_object().expect("a configuration is an object");
    fields.keys().map(|name| fields.clone().into_iter().filter(|(other, _)| other != name).collect())
}

fn without_one_part(messages: &[Publication]) -> impl Iterator<Item = Vec<Publication>> {
    let mut variants = Vec::new();
    for (index, message) in messages.iter().enumerate() {
        variants.push([&messages[..index], &messages[index + 1..]].concat());
        for header in 0..message.headers.len() {
            let mut variant = messages.to_vec();
            variant[index].headers.remove(header);
            variants.push(variant);
        }
    }
    variants.into_iter().filter(|variant| !variant.is_empty())
}
