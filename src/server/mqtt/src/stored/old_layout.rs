//! [`Migration`]: moves retained messages from the one subject that early nats-servers gave them all to one for each topic.
//!
//! Observed: nats-server 2.15.1 does so if the stream has no limit of one message for each subject, and sets that limit last.
//!
//! Every login that finds such a stream takes part, on any server. So a copy never replaces a message, which may be newer, and
//! the newest message of a topic is moved first.

use serde::Deserialize;
use serde_json::{Value, json};
use server_core::Batch;
use subject::subject::is_valid_publish_subject;

use super::publications::is_gone;
use super::{is_unexpected, loaded, write_guard};
use crate::names::{RETAINED, RETAINED_STREAM};
use crate::requests::{Error, Requests, Response, Tag};

const OLD_SUBJECT: &str = "$MQTT.rmsgs";
const LIMIT: &str = "max_msgs_per_subject";

#[derive(Clone, Debug)]
pub(super) struct Migration {
    /// The configuration of the stream at the end.
    config: Value,
    stage: Stage,
}

/// `Find`, `Copy` and `Delete` repeat for each message. `Limit` is the last request.
#[derive(Clone, Debug)]
enum Stage {
    Find,
    Copy { seq: u64, subject: String, body: Vec<u8> },
    Delete(u64),
    Limit,
}

#[derive(Deserialize)]
struct Old {
    subject: String,
}

/// Gives the stream of retained messages its present subjects; `false` if it does not have the old one.
pub(super) fn replace_subject(name: &str, config: &mut Value) -> bool {
    let is_old = name == RETAINED_STREAM && config["subjects"] == json!([OLD_SUBJECT]);
    if is_old {
        config["subjects"] = json!([format!("{RETAINED}>")]);
    }
    is_old
}

impl Migration {
    /// `None` unless the stream with this name and configuration needs it.
    pub(super) fn begin(name: &str, mut config: Value) -> Option<Box<Self>> {
        let old = config.as_object_mut().filter(|_| name == RETAINED_STREAM)?.insert(LIMIT.to_owned(), json!(1));
        (old != Some(json!(1))).then(|| Box::new(Self { config, stage: Stage::Find }))
    }

    pub(super) fn send(&self, batch: &mut Batch, requests: &Requests, tag: Tag) {
        let (kind, verb, body) = match &self.stage {
            Stage::Find => ("ML", "MSG.GET", json!({"last_by_subj": OLD_SUBJECT}).to_string()),
            Stage::Limit => ("SU", "UPDATE", self.config.to_string()),
            Stage::Delete(seq) => return requests.delete_message(batch, RETAINED_STREAM, *seq, Some(tag)),
            Stage::Copy { subject, body, .. } => {
                let subject = [RETAINED.as_bytes(), subject.as_bytes()];
                return requests.send(batch, subject, Some(("MS", tag)), |out| write_guard(out, 0, None), body);
            }
        };
        requests.call(batch, &format!("STREAM.{verb}.{RETAINED_STREAM}"), Some((kind, tag)), body.as_bytes());
    }

    /// Takes a response, and returns what follows. After an error, the rest stays in the stream and clients can log in.
    pub(super) fn advance(&self, response: &Response, warnings: &mut Vec<String>) -> Option<Box<Self>> {
        let stage = self.next_stage(response, warnings).unwrap_or_else(|error| {
            warnings.push(format!(
                "unable to move all retained messages from the subject {OLD_SUBJECT}; the next start tries again: {error}"
            ));
            None
        })?;
        Some(Box::new(Self { config: self.config.clone(), stage }))
    }

    fn next_stage(&self, response: &Response, warnings: &mut Vec<String>) -> Result<Option<Stage>, Error> {
        Ok(match (&self.stage, response.check()) {
            (Stage::Find, _) => {
                let Some(message) = loaded(response)? else { return Ok(Some(Stage::Limit)) };
                let seq = message.seq;
                let old = serde_json::from_slice::<Old>(&message.data).ok();
                let is_valid = |subject: &str| is_valid_publish_subject(subject) && !subject.contains(char::is_control);
                if let Some(Old { subject }) = old.filter(|old| is_valid(&old.subject)) {
                    Some(Stage::Copy { seq, subject, body: message.data })
                } else {
                    warnings.push(format!("deleting message {seq} of {RETAINED_STREAM}, which has no valid topic"));
                    Some(Stage::Delete(seq))
                }
            }
            (Stage::Copy { seq, .. }, result) if result.is_ok() || is_unexpected(response) => Some(Stage::Delete(*seq)),
            (Stage::Delete(_), Ok(())) => Some(Stage::Find),
            (Stage::Delete(_), Err(Error::Refused(error))) if is_gone(&error) => Some(Stage::Find),
            (Stage::Copy { .. } | Stage::Delete(_) | Stage::Limit, result) => result.map(|()| None)?,
        })
    }
}
