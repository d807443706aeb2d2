//! Plays a list on both sides, step by step, up to the first difference.

use std::time::{Duration, Instant};
use std::{fmt, slice};

use serde_json::Value;
use support::wait_until;

use super::list::{List, Operation, Publication};
use super::servers::Servers;
use super::twin::Twin;

/// The error for a condition on a subject whose last message is being removed by one in flight.
const CONFLICT: u64 = 10163;

pub(super) struct Comparison {
    ours: Servers,
    reference: Servers,
    streams_created: u64,
}

#[derive(Debug)]
pub(super) struct Difference {
    /// The path of a field without indexes, or a rule for times. It stays the same while a list shrinks.
    pub kind: String,
    step: usize,
    details: String,
}

impl Comparison {
    pub(super) fn new(ours: Servers, reference: Servers) -> Self {
        Self { ours, reference, streams_created: 0 }
    }

    /// Plays a list on new streams. After each step, their states have the time `patience` to become equal.
    pub(super) fn play(&mut self, list: &List, patience: Duration) -> Result<(), Difference> {
        self.streams_created += 1;
        let stream = format!("S{:06}", self.streams_created);
        let ours = Twin::create(&mut self.ours, &stream, &list.config)?;
        let reference = Twin::create(&mut self.reference, &stream, &list.config)?;
        let mut play = Play { ours, reference, patience, step: 0 };
        let result = play.all(list).map_err(|difference| Difference { step: play.step, ..difference });
        result.and(play.both("deletion", |twin| twin.api("STREAM.DELETE", &Value::Null)))
    }

    /// Returns the smallest list with the same kind of difference that it finds within `time_max`.
    pub(super) fn shrink(
        &mut self,
        mut list: List,
        mut difference: Difference,
        patience: Duration,
        time_max: Duration,
    ) -> (List, Difference) {
        let start = Instant::now();
        list.operations.truncate(difference.step + 1);
        let list = list.shrink(|smaller| {
            if start.elapsed() < time_max
                && let Err(found) = self.play(smaller, patience)
                && found.kind == difference.kind
            {
                difference = found;
                return true;
            }
            false
        });
        (list, difference)
    }
}

impl From<support::Error> for Difference {
    fn from(error: support::Error) -> Self {
        Self { kind: "a request failed".into(), step: 0, details: error.to_string() }
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "step {}: {}\n  {}", self.step, self.kind, self.details)
    }
}

struct Play<'a> {
    ours: Twin<'a>,
    reference: Twin<'a>,
    patience: Duration,
    step: usize,
}

impl<'a> Play<'a> {
    fn all(&mut self, list: &List) -> Result<(), Difference> {
        self.compare_states()?;
        for operation in &list.operations {
            match operation {
                Operation::Burst(messages) => self.publish(messages, false)?,
                Operation::AtomicBatch(messages) => self.publish(messages, true)?,
                // A restart must change nothing, so nats-server keeps running. It would forget the IDs of removed messages.
                Operation::Restart { is_kill } => {
                    self.ours.restart(*is_kill)?;
                    self.both("messages", Twin::read_all)?;
                }
                _ => self.both("response", |twin| twin.perform(operation))?,
            }
            if !matches!(operation, Operation::Request("STREAM.MSG.GET" | "DIRECT.GET", _)) {
                self.compare_states()?;
            }
            self.step += 1;
        }
        self.both("messages", Twin::read_all)
    }

    fn publish(&mut self, messages: &[Publication], is_atomic: bool) -> Result<(), Difference> {
        let messages = self.ours.prepare(messages, self.step, is_atomic);
        let ours = self.ours.publish(&messages)?;
        let mut reference = Vec::new();
        if !self.ours.is_clustered() {
            reference = self.reference.publish(&messages)?;
        } else if is_atomic {
            reference = self.reference.publish(&messages)?;
            self.reference.wait_applied()?;
        } else {
            // Which messages of a burst conflict in a cluster depends on timing. So nats-server gets one message after
            // another, except those that our cluster has rejected for a conflict with an earlier one.
            for (index, (message, response)) in messages.iter().zip(&ours).enumerate() {
                let may_conflict = index > 0 && message.headers.contains("Nats-Expected-Last-Subject-Sequence");
                if may_conflict && response["error"]["err_code"] == CONFLICT {
                    reference.push(response.clone());
                } else {
                    reference.extend(self.reference.publish(slice::from_ref(message))?);
                    self.reference.wait_applied()?;
                }
            }
        }
        self.compare("acknowledgements", &ours.into(), &reference.into())?;
        self.both("stored", Twin::read_new)
    }

    /// Waits for equal states: nats-server updates consumers, and removes acknowledged messages, after it has responded.
    fn compare_states(&mut self) -> Result<(), Difference> {
        let start = Instant::now();
        let (ours, reference) = wait_until("equal states", Duration::MAX, || {
            let is_last = start.elapsed() >= self.patience;
            let (ours, reference) = (self.ours.state()?, self.reference.state()?);
            Ok((is_last || ours == reference).then_some((ours, reference)))
        })?;
        self.ours.unrequested.clear();
        self.reference.unrequested.clear();
        self.compare("state", &ours, &reference)
    }

    fn compare(&mut self, what: &str, ours: &Value, reference: &Value) -> Result<(), Difference> {
        if let Some(violation) = self.ours.times.take_violation() {
            return Err(Difference { kind: violation.rule.into(), step: self.step, details: violation.details });
        }
        let Some((path, left, right)) = first_difference(ours, reference) else { return Ok(()) };
        let details = format!("{left} instead of {right}\n  nats-rs:     {ours}\n  nats-server: {reference}");
        Err(Difference { kind: format!("{what}{path}"), step: self.step, details })
    }

    fn both(&mut self, what: &str, act: impl Fn(&mut Twin<'a>) -> support::Result<Value>) -> Result<(), Difference> {
        let (ours, reference) = (act(&mut self.ours), act(&mut self.reference));
        self.compare(what, &ours?, &reference?)
    }
}

/// Returns the path of the first field that differs, and its values.
fn first_difference<'a>(left: &'a Value, right: &'a Value) -> Option<(String, &'a Value, &'a Value)> {
    if left == right {
        return None;
    }
    let inner = match (left, right) {
        (Value::Array(left), Value::Array(right)) => left.iter().zip(right).find_map(|(a, b)| first_difference(a, b)),
        (Value::Object(a), Value::Object(b)) => a.keys().chain(b.keys()).find_map(|key| {
            let (path, left, right) = first_difference(&left[key], &right[key])?;
            Some((format!(".{key}{path}"), left, right))
        }),
        _ => None,
    };
    Some(inner.unwrap_or((String::new(), left, right)))
}
