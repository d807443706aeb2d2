//! [`DeadLetters`]: the stored dead letters of a consumer, and their way back into its stream.
//!
//! Each is published and then deleted, one at a time. So an interruption loses none, keeps their order, and leaves at most one
//! that is both back and still a dead letter. Its message ID keeps the next run from storing it again.

use std::pin::pin;

use client::JetStream;
use client::switches::dead_letter_filter;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::stored_message::StoredRecord;
use jetstream_api::headers::{EXPECTED_STREAM, MSG_ID};
use jetstream_api::request::MsgGetRequest;
use jetstream_api::switches::dead_letter;
use jetstream_api::{StreamConfig, check_message_delete};
use protocol::HeaderBlock;
use subject::overlap::matches_filter;

use super::import::headers_again;

/// The dead letters that a stream held at one moment. Those that arrive later are left for the next run, so a worker that still
/// fails cannot keep the command running.
#[derive(Debug)]
pub(super) struct DeadLetters {
    target: StreamConfig,
    /// The sequence of each original, and the subject of its copy, in the order of the originals.
    copies: Vec<(u64, String)>,
}

/// What became of a dead letter.
enum Outcome {
    Returned,
    /// An earlier run has published it.
    Duplicate,
    /// Another client has deleted it.
    Gone,
    /// It stays, for this reason.
    Unfit(String),
}

impl DeadLetters {
    /// Lists the dead letters of a consumer, or with `*` of all consumers. Returns one entry for each stream that can store them.
    pub(super) async fn find(stream: &str, consumer: &str, jetstream: &JetStream) -> Result<Vec<Self>, CommandError> {
        let (filter, mut found) = (dead_letter_filter(stream, consumer), Vec::new());
        for name in jetstream.stream_names(&filter).await? {
            let info = jetstream.stream_with_subjects(&name, &filter).await?;
            let copies = info.state.subjects.into_keys().filter_map(|subject| {
                let (seq, _) = subject.rsplit('.').next()?.split_once('-')?;
                Some((seq.parse().ok()?, subject))
            });
            let mut copies: Vec<(u64, String)> = copies.collect();
            copies.sort_unstable();
            found.push(Self { target: info.config, copies });
        }
        Ok(found)
    }

    /// The consumer of the first dead letter; `None` if there is none.
    pub(super) fn first_consumer(&self) -> Option<&str> {
        self.copies.first().and_then(|(_, subject)| subject.split('.').nth(2))
    }

    /// Returns the dead letters with these original sequences, or all, to `origin` or the subject `to`.
    pub(super) async fn redrive(
        mut self,
        (origin, to): (&StreamConfig, Option<&str>),
        seqs: &[u64],
        guard: Guard,
        jetstream: &JetStream,
        invocation: &mut Invocation,
    ) -> Result<(), CommandError> {
        let target = &self.target.name;
        if let Err(error) = check_message_delete(&self.target) {
            let text =
                format!("the dead letters cannot be deleted from {target}, so each run would repeat them: {error}");
            return Err(CommandError::message(CommandErrorKind::Refused, text));
        }
        self.copies.retain(|(seq, _)| seqs.is_empty() || seqs.contains(seq));
        let mut missing: Vec<u64> = seqs.to_vec();
        missing.retain(|seq| self.copies.binary_search_by_key(seq, |(seq, _)| *seq).is_err());
        missing.iter().for_each(|seq| invocation.remark(&format!("message {seq} is not a dead letter in {target}")));
        let place = to.map_or_else(|| format!("the stream {}", origin.name), |to| format!("the subject {to}"));
        let what = |count: usize| format!("{} from {target} to {place}", counted(count as u64, "dead letter"));
        let question = format!("Move {}?", what(self.copies.len()));
        let is_done = !self.copies.is_empty() && guard.allows(invocation, &question).await?;
        let (mut moved, mut duplicates, mut failures) = (Vec::new(), Vec::new(), Vec::new());
        let (mut interrupted, mut signal) = (pin!(invocation.interrupted()), None);
        for (seq, subject) in &self.copies {
            let mut moving = pin!(self.move_one(subject, (origin, to), is_done, jetstream));
            // A signal waits for the deletion, so that the next run does not depend on the duplicate window.
            let outcome = tokio::select! {
                biased;
                received = &mut interrupted => {
                    signal = Some(received);
                    moving.await
                }
                outcome = &mut moving => outcome,
            };
            // The later dead letters of its key must not overtake one that has failed.
            let stopped = |error: CommandError| {
                error.hint(format!("moved {} before message {seq}; repeat the command for the rest", what(moved.len())))
            };
            match outcome.map_err(stopped)? {
                Outcome::Returned => moved.push(*seq),
                Outcome::Duplicate => duplicates.push(*seq),
                Outcome::Gone => missing.push(*seq),
                Outcome::Unfit(reason) => {
                    let text = format!("the dead letter of message {seq} stays in {target}: {reason}");
                    invocation.remark(&text);
                    failures.push(CommandError::message(CommandErrorKind::Refused, text));
                }
            }
            if let Some(signal) = signal {
                invocation.remark(&format!("Moved {}; repeat the command for the rest", what(moved.len())));
                return Err(CommandError::interrupted(signal));
            }
        }
        if !duplicates.is_empty() {
            let count = counted(duplicates.len() as u64, "dead letter");
            invocation.remark(&format!("{count} only deleted, because an earlier run had published the message"));
        }
        let sentence = format!("moved {}", what(moved.len()));
        // As with advisories, the sequences include the duplicates.
        moved.extend(&duplicates);
        moved.sort_unstable();
        let report = ChangeReport::new("redrive", guard.is_dry(), sentence)
            .with("stream", origin.name.clone())
            .with("dead_letter_stream", target.clone())
            .with("sequences", moved)
            .with("duplicates", duplicates)
            .with("missing", missing);
        invocation.output.show(&report)?;
        CommandError::of_many(failures, self.copies.len(), "no dead letter was moved", "dead letters were not moved")
    }

    /// Publishes the copy with this subject, and deletes it. Unless `is_done`, it only checks the copy.
    async fn move_one(
        &self,
        copy_subject: &str,
        (origin, to): (&StreamConfig, Option<&str>),
        is_done: bool,
        jetstream: &JetStream,
    ) -> Result<Outcome, CommandError> {
        let last = |subject: &str| MsgGetRequest { last_by_subj: subject.to_owned(), ..MsgGetRequest::default() };
        let Some(copy) = jetstream.message(&self.target.name, &last(copy_subject)).await? else {
            return Ok(Outcome::Gone);
        };
        let mut copy = StoredRecord::of(&self.target.name, copy);
        let subject = match to.map_or_else(|| original_subject(&copy, origin), |to| Ok(to.to_owned())) {
            Ok(subject) => subject,
            Err(reason) => return Ok(Outcome::Unfit(reason)),
        };
        copy.headers.retain(|name, _| !is_for_jetstream(name));
        let mut headers = match headers_again(&copy) {
            Ok(headers) => headers,
            Err(reason) => return Ok(Outcome::Unfit(reason)),
        };
        if !is_done {
            return Ok(Outcome::Returned);
        }
        let id = format!("redrive:{}:{}:{}", copy.stream, copy.seq, copy.time);
        headers.insert(MSG_ID, id.as_str());
        if to.is_none() {
            headers.insert(EXPECTED_STREAM, origin.name.as_str());
        }
        jetstream.check_sole_receiver(&subject).await?;
        // The stream forgets an ID after its duplicate window, but may still have the message.
        let latest = jetstream.message(&origin.name, &last(&subject)).await?.filter(|it| !it.headers.is_empty());
        let is_duplicate = latest.is_some_and(|it| HeaderBlock::new(&it.headers).get(MSG_ID) == Some(id.as_bytes()))
            || jetstream.publish(&subject, Some(headers), copy.body.into()).await?.duplicate;
        match jetstream.delete_message(&self.target.name, copy.seq, false).await.map_err(CommandError::from) {
            Err(error) if error.kind() != CommandErrorKind::NotFound => Err(error),
            Ok(()) | Err(_) => Ok(if is_duplicate { Outcome::Duplicate } else { Outcome::Returned }),
        }
    }
}

/// Reads the subject of the original from a copy.
///
/// Any client with permissions on `$DLQ.>` can write that header. Unless the subject belongs to the stream, this command would
/// publish that client's message elsewhere with the permissions of its own user, for example to the JetStream API.
fn original_subject(copy: &StoredRecord, origin: &StreamConfig) -> Result<String, String> {
    let subject = copy.headers.get(dead_letter::SUBJECT).and_then(|values| values.last());
    let subject = subject.ok_or_else(|| format!("it has no header {}", dead_letter::SUBJECT))?;
    let is_one_word = !subject.contains(|letter: char| letter.is_ascii_whitespace() || letter.is_control());
    if is_one_word && origin.subjects.iter().any(|filter| matches_filter(subject, filter)) {
        return Ok(subject.clone());
    }
    Err(format!("the stream {} does not listen on its subject {subject:?}; choose one with --to", origin.name))
}

/// Whether a header describes the dead letter, or has told JetStream how to store the original.
fn is_for_jetstream(name: &str) -> bool {
    let name = name.strip_prefix(dead_letter::ORIGINAL_PREFIX).unwrap_or(name);
    name.trim_start().get(..5).is_some_and(|start| start.eq_ignore_ascii_case("Nats-"))
}
