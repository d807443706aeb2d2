//! [`Destination`]: the stream that dead letters return to, and whether it can take one without a loss.
//!
//! An acknowledgement does not prove that. A stream with `discard: old` acknowledges a message for which it has removed another,
//! and an interest stream acknowledges one that it drops because no consumer wants it. So both are checked before each message.
//! Another client can still fill the stream between the check and the message, as it could with its own next message.

use std::collections::BTreeMap;

use client::JetStream;
use cmd_base::error::{CommandError, CommandErrorKind};
use jetstream_api::{DiscardPolicy, RetentionPolicy, StorageType, StreamConfig, key_value, object_store};
use subject::overlap::matches_filter;
use subject::transform::SubjectTransform;

/// What a dry run would have added so far.
#[derive(Debug, Default)]
struct Planned {
    by_subject: BTreeMap<String, u64>,
    messages: u64,
    bytes: u64,
}

/// The stream that stores the messages of a redrive.
#[derive(Debug)]
pub(super) struct Destination {
    config: StreamConfig,
    transform: Option<SubjectTransform>,
    planned: Planned,
    /// The limit at which a stream with limits retention removes its oldest messages.
    reached: Option<&'static str>,
}

impl Destination {
    /// Returns `origin`, or the stream that listens on `to`.
    pub(super) async fn find(
        origin: &StreamConfig,
        to: Option<&str>,
        jetstream: &JetStream,
    ) -> Result<Self, CommandError> {
        let config = match to {
            None => origin.clone(),
            Some(to) => {
                let name = jetstream.stream_names(to).await?.pop().ok_or_else(|| {
                    let text = format!("no stream of this account and domain listens on {to}");
                    CommandError::message(CommandErrorKind::NotFound, text)
                })?;
                jetstream.stream(&name).await?.config
            }
        };
        let is_bucket =
            [key_value::STREAM_PREFIX, object_store::STREAM_PREFIX].iter().any(|it| config.name.starts_with(*it));
        let faults = [
            (is_bucket && to.is_none(), "is a bucket, in which old messages would overwrite newer values"),
            (config.no_ack, "has no_ack, so it would not confirm the messages"),
            (config.allow_msg_counter, "has counters, which would count an increment a second time"),
        ];
        if let Some((_, fault)) = faults.into_iter().find(|(applies, _)| *applies) {
            let text = format!("the dead letters stay, because the stream {} {fault}", config.name);
            return Err(CommandError::message(CommandErrorKind::Refused, text)
                .hint("choose a subject of another stream with --to"));
        }
        let transform = config.subject_transform.as_ref().filter(|it| !it.dest.is_empty()).map(|it| {
            SubjectTransform::new(if it.src.is_empty() { ">" } else { &it.src }, &it.dest).map_err(|error| {
                let text = format!("cannot read the subject transform of the stream {}: {error}", config.name);
                CommandError::message(CommandErrorKind::Failed, text)
            })
        });
        let transform = transform.transpose()?;
        Ok(Self { config, transform, planned: Planned::default(), reached: None })
    }

    pub(super) fn config(&self) -> &StreamConfig {
        &self.config
    }

    /// Returns the subject under which the stream stores a message; `None` if its transform chooses one at random.
    pub(super) fn stored_subject(&self, subject: &str) -> Option<String> {
        let Some(transform) = self.transform.as_ref().filter(|it| it.is_match(subject)) else {
            return Some(subject.to_owned());
        };
        let mut is_random = false;
        let stored = transform.apply(subject, &mut || {
            is_random = true;
            0
        });
        (!is_random).then_some(stored)
    }

    /// Returns why a message with `len` bytes of headers and body must not be stored under `subject` now.
    pub(super) async fn obstacle(
        &mut self,
        subject: &str,
        len: usize,
        jetstream: &JetStream,
    ) -> Result<Option<String>, client::Error> {
        let name = &self.config.name;
        if self.config.retention == RetentionPolicy::Interest {
            let consumers = jetstream.consumers(name).await?.items;
            let wants = |filters: &[String]| filters.is_empty() || filters.iter().any(|it| matches_filter(subject, it));
            if !consumers.iter().filter_map(|it| it.config.as_ref()).any(|it| wants(it.filters())) {
                return Ok(Some(format!(
                    "no consumer of the interest stream {name} wants {subject}, so it would be dropped"
                )));
            }
        }
        // With `discard: new`, the server rejects the message, except at the limit of a subject.
        let discards_old = self.config.discard == DiscardPolicy::Old;
        let [msgs_max, bytes_max] =
            [self.config.msgs_max(), self.config.bytes_max()].map(|it| it.filter(|_| discards_old));
        let subject_max = self.config.msgs_per_subject_max().filter(|_| !self.config.discard_new_per_subject);
        if self.reached.is_some() || msgs_max.or(bytes_max).or(subject_max).is_none() {
            return Ok(None);
        }
        let state = jetstream.stream_with_subjects(name, subject).await?.state;
        let Planned { by_subject, messages, bytes } = &self.planned;
        let of_subject = |counts: &BTreeMap<String, u64>| counts.get(subject).copied().unwrap_or(0);
        let limits = [
            ("max_msgs", msgs_max, state.messages, messages + 1),
            ("max_bytes", bytes_max, state.bytes, bytes + self.stored_bytes(subject, len)),
            ("max_msgs_per_subject", subject_max, of_subject(&state.subjects), of_subject(by_subject) + 1),
        ];
        let exceeded =
            limits.into_iter().find(|(_, max, used, more)| max.is_some_and(|max| used.saturating_add(*more) > max));
        let Some((limit, ..)) = exceeded else { return Ok(None) };
        // A message above `max_bytes` would not only remove all others, but also itself.
        if self.config.retention == RetentionPolicy::Limits
            && bytes_max.is_none_or(|max| self.stored_bytes(subject, len) <= max)
        {
            self.reached = Some(limit);
            return Ok(None);
        }
        Ok(Some(format!("the stream {name} is at its {limit}, and would discard a message that is not finished")))
    }

    /// Counts a message of a dry run towards the limits.
    pub(super) fn plan(&mut self, subject: &str, len: usize) {
        self.planned.bytes += self.stored_bytes(subject, len);
        self.planned.messages += 1;
        *self.planned.by_subject.entry(subject.to_owned()).or_default() += 1;
    }

    /// Returns a note if the messages replace older ones.
    pub(super) fn note(&self) -> Option<String> {
        let name = &self.config.name;
        let limit = self.reached?;
        Some(format!(
            "note: the stream {name} is at its {limit}, so new messages replace its oldest ones, even redriven ones"
        ))
    }

    /// Returns what a message with headers counts towards `max_bytes`.
    fn stored_bytes(&self, subject: &str, len: usize) -> u64 {
        let overhead = if self.config.storage == StorageType::Memory { 16 } else { 34 };
        (overhead + subject.len() + len) as u64
    }
}
