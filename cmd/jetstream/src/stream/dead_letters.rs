//! [`DeadLetters`]: the stored dead letters of a consumer, and their way back into its stream.
//!
//! Each is published and then deleted, one at a time. So an interruption loses none, keeps their order, and leaves at most one
//! that is both back and still a dead letter. Its message ID keeps the next run from storing it again.
//!
//! A copy is deleted only if its message is back unchanged, and has replaced no unfinished one. Otherwise it stays, and the others
//! continue.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;

use client::switches::dead_letter_filter;
use client::{HeaderMap, JetStream};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::shell;
use cmd_base::stored_message::StoredRecord;
use jetstream_api::headers::MSG_ID;
use jetstream_api::request::MsgGetRequest;
use jetstream_api::switches::dead_letter;
use jetstream_api::{StreamConfig, check_message_delete};
use protocol::HeaderBlock;
use subject::overlap::matches_filter;

use super::destination::Destination;
use super::import::headers_again;

/// The most bytes of headers that a stream accepts.
const HEADERS_LEN_MAX: usize = 65_535;

/// The dead letters that a stream held at one moment. Those that arrive later are left for the next run, so a worker that still
/// fails cannot keep the command running.
#[derive(Debug)]
pub(super) struct DeadLetters {
    target: StreamConfig,
    /// The domain whose copies are moved. By default that of the target, and so of the stream that they return to.
    domain: String,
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
    /// It belongs to a stream of the same name in this domain.
    OtherDomain(String),
    /// It stays, for this reason.
    Unfit(String),
}

impl DeadLetters {
    /// Lists the dead letters of a consumer, or with `*` of all consumers. Returns one entry for each stream that can store them.
    pub(super) async fn find(stream: &str, consumer: &str, jetstream: &JetStream) -> Result<Vec<Self>, CommandError> {
        let filter = dead_letter_filter(stream, consumer);
        let mut found = Vec::new();
        for name in jetstream.stream_names(&filter).await? {
            let info = jetstream.stream_with_subjects(&name, &filter).await?;
            let copies = info.state.subjects.into_keys().filter_map(|subject| {
                let (seq, _) = subject.rsplit('.').next()?.split_once('-')?;
                Some((seq.parse().ok()?, subject))
            });
            let mut copies: Vec<(u64, String)> = copies.collect();
            copies.sort_unstable();
            found.push(Self { target: info.config, domain: info.domain, copies });
        }
        Ok(found)
    }

    /// The consumer of the first dead letter; `None` if there is none.
    pub(super) fn first_consumer(&self) -> Option<&str> {
        self.copies.first().and_then(|(_, subject)| subject.split('.').nth(2))
    }

    /// Moves the copies of this domain instead. Only the operator knows whether it is another site, or this one's earlier name.
    pub(super) fn choose_domain(&mut self, domain: &str) {
        domain.clone_into(&mut self.domain);
    }

    /// Returns the dead letters with these original sequences, or all, to `origin` or the subject `to`.
    pub(super) async fn redrive(
        mut self,
        origin: &StreamConfig,
        to: Option<&str>,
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
        if self.target.subject_transform.is_some() {
            invocation.remark(&format!(
                "warning: {target} transforms subjects; dead letters with a changed subject are not found"
            ));
        }
        let mut destination = Destination::find(origin, to, jetstream).await?;
        self.copies.retain(|(seq, _)| seqs.is_empty() || seqs.contains(seq));
        let mut missing: Vec<u64> = seqs.to_vec();
        missing.retain(|seq| self.copies.binary_search_by_key(seq, |(seq, _)| *seq).is_err());
        for seq in &missing {
            incomplete::warn(&format!("message {seq} is not a dead letter in {target}"));
        }
        let place = to.map_or_else(|| format!("the stream {}", origin.name), |to| format!("the subject {to}"));
        let what = |count: usize| format!("{} from {target} to {place}", counted(count as u64, "dead letter"));
        let question = format!("Move {}?", what(self.copies.len()));
        let is_done = !self.copies.is_empty() && guard.allows(invocation, &question).await?;
        let mut moved = Vec::new();
        let mut duplicates = Vec::new();
        let mut failures = Vec::new();
        let mut skipped = Vec::new();
        let mut other_domains = BTreeSet::new();
        let mut interrupted = pin!(invocation.interrupted());
        let mut signal = None;
        for (seq, subject) in &self.copies {
            let mut moving = pin!(self.move_one(subject, &mut destination, to, is_done, jetstream));
            // A signal waits for the deletion, so that the next run does not depend on the duplicate window.
            let outcome = tokio::select! {
                biased;
                received = &mut interrupted => {
                    signal = Some(received);
                    moving.await
                }
                outcome = &mut moving => outcome,
            };
            // Such an error is not about this message, and leaves open whether it is stored.
            let stopped = |error: CommandError| {
                error.hint(format!("moved {} before message {seq}; repeat the command for the rest", what(moved.len())))
            };
            match outcome.map_err(stopped)? {
                Outcome::Returned => moved.push(*seq),
                Outcome::Duplicate => duplicates.push(*seq),
                Outcome::Gone => missing.push(*seq),
                Outcome::OtherDomain(domain) => {
                    skipped.push(*seq);
                    other_domains.insert(domain);
                }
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
        if let Some(note) = destination.note() {
            invocation.remark(&note);
        }
        if !duplicates.is_empty() {
            let count = counted(duplicates.len() as u64, "dead letter");
            invocation.remark(&format!("{count} only deleted, because an earlier run had published the message"));
        }
        report_skipped(skipped.len(), &other_domains, invocation);
        let sentence = format!("moved {}", what(moved.len()));
        let own_count = self.copies.len() - skipped.len();
        // As with advisories, the sequences include the duplicates.
        moved.extend(&duplicates);
        moved.sort_unstable();
        let report = ChangeReport::new("redrive", guard.is_dry(), sentence)
            .with("stream", origin.name.clone())
            .with("dead_letter_stream", target.clone())
            .with("sequences", moved)
            .with("duplicates", duplicates)
            .with("missing", missing)
            .with("other_domains", skipped);
        invocation.output.show(&report)?;
        CommandError::of_many(failures, own_count, "no dead letter was moved", "dead letters were not moved")
    }

    /// Publishes the copy with this subject, and deletes it. Unless `is_done`, it only checks the copy.
    async fn move_one(
        &self,
        copy_subject: &str,
        destination: &mut Destination,
        to: Option<&str>,
        is_done: bool,
        jetstream: &JetStream,
    ) -> Result<Outcome, CommandError> {
        let last = |subject: &str| MsgGetRequest { last_by_subj: subject.to_owned(), ..MsgGetRequest::default() };
        let copy = match jetstream.message(&self.target.name, &last(copy_subject)).await {
            Ok(Some(copy)) => copy,
            Ok(None) => return Ok(Outcome::Gone),
            Err(error) => return unfit(error),
        };
        let own_domain = dead_letter::domain_name(&self.domain).as_bytes();
        if let Some(other) = HeaderBlock::new(&copy.headers).get(dead_letter::DOMAIN).filter(|it| *it != own_domain) {
            return Ok(Outcome::OtherDomain(String::from_utf8_lossy(other).into_owned()));
        }
        // A replacement character would change the subject.
        let block = copy.headers.clone();
        let is_subject_odd =
            |(name, value): (&[u8], &[u8])| name == dead_letter::SUBJECT.as_bytes() && str::from_utf8(value).is_err();
        if to.is_none() && HeaderBlock::new(&block).fields().any(is_subject_odd) {
            return Ok(Outcome::Unfit("its subject is not UTF-8; choose one with --to".to_owned()));
        }
        let mut copy = StoredRecord::of(&self.target.name, copy);
        let subject = match to.map_or_else(|| original_subject(&copy, destination), |to| Ok(to.to_owned())) {
            Ok(subject) => subject,
            Err(reason) => return Ok(Outcome::Unfit(reason)),
        };
        let stream = destination.config().name.clone();
        let Some(stored_subject) = destination.stored_subject(&subject) else {
            return Ok(Outcome::Unfit(format!("the stream {stream} would store it under a random subject")));
        };
        let earlier = subject.starts_with(dead_letter::SUBJECT_PREFIX).then(|| earlier_origin(&copy.headers));
        let earlier = earlier.unwrap_or_default();
        let block = returning_block(&block, &earlier);
        copy.headers.retain(|name, _| !is_for_jetstream(name));
        copy.headers.extend(earlier);
        let id = format!("redrive:{}:{}:{}", copy.stream, copy.seq, copy.time);
        let payload_max = jetstream.connection().payload_max().await;
        let len_max = destination.config().msg_len_max().map_or(payload_max, |max| max.min(payload_max));
        let (headers, len) = match headers_that_fit(&copy, block, &id, len_max) {
            Ok(fitting) => fitting,
            Err(reason) => return Ok(Outcome::Unfit(reason)),
        };
        // The stream forgets an ID after its duplicate window, but may still have the message.
        let latest = match jetstream.message(&stream, &last(&stored_subject)).await {
            Ok(latest) => latest,
            Err(error) => return unfit(error),
        };
        let mut is_duplicate =
            latest.is_some_and(|it| HeaderBlock::new(&it.headers).get(MSG_ID) == Some(id.as_bytes()));
        if !is_duplicate && let Some(reason) = destination.obstacle(&stored_subject, len, jetstream).await? {
            return Ok(Outcome::Unfit(reason));
        }
        if !is_done {
            destination.plan(&stored_subject, len);
            return Ok(Outcome::Returned);
        }
        if !is_duplicate {
            // `Nats-Expected-Stream` would be stored and republished, and a stream that receives it from there would reject it.
            let publishing = async {
                jetstream.check_sole_receiver(&subject).await?;
                jetstream.publish(&subject, headers, std::mem::take(&mut copy.body)).await
            };
            match publishing.await {
                Ok(ack) if ack.stream == stream => is_duplicate = ack.duplicate,
                Ok(ack) => {
                    let reason = format!(
                        "{:?} has acknowledged it instead of the stream {stream}; check the mappings of {subject}",
                        ack.stream
                    );
                    return Ok(Outcome::Unfit(reason));
                }
                Err(error) => return unfit(error),
            }
        }
        match jetstream.delete_message(&self.target.name, copy.seq, false).await.map_err(CommandError::from) {
            Err(error) if error.kind() != CommandErrorKind::NotFound => Err(error),
            Ok(()) | Err(_) => Ok(if is_duplicate { Outcome::Duplicate } else { Outcome::Returned }),
        }
    }
}

/// Names the domains of the copies that were skipped, and how to move those.
fn report_skipped(count: usize, domains: &BTreeSet<String>, invocation: &Invocation) {
    if count > 0 {
        let count = counted(count as u64, "dead letter");
        let domains = shell::words(domains);
        invocation.remark(&format!("Skipped {count} of other domains: {domains}"));
        invocation
            .remark("hint: if these streams had that domain before, repeat the command with --from-domain DOMAIN");
    }
}

/// Keeps a dead letter after an error that may concern only this message. Any other error ends the run.
fn unfit(error: client::Error) -> Result<Outcome, CommandError> {
    use client::Error::{Api, NoResponders, OtherDomain, PermissionDenied, SecondStream, Send};
    let is_open = error.is_leaderless() || matches!(&error, Api { error } if error.leaves_outcome_open());
    if !is_open
        && matches!(
            error,
            Api { .. }
                | NoResponders { .. }
                | OtherDomain { .. }
                | PermissionDenied { .. }
                | SecondStream { .. }
                | Send { .. }
        )
    {
        return Ok(Outcome::Unfit(error.to_string()));
    }
    Err(error.into())
}

/// Returns the header block with which a message returns: its own fields in their bytes, and the `earlier` ones.
fn returning_block(stored: &[u8], earlier: &BTreeMap<String, Vec<String>>) -> Vec<u8> {
    let own = HeaderBlock::new(stored).fields().filter(|(name, _)| !is_for_jetstream(&String::from_utf8_lossy(name)));
    let earlier =
        earlier.iter().flat_map(|(name, values)| values.iter().map(move |value| (name.as_bytes(), value.as_bytes())));
    let mut block = b"NATS/1.0\r\n".to_vec();
    for (name, value) in own.chain(earlier) {
        block.extend([name, b": ", value, b"\r\n"].concat());
    }
    block.extend_from_slice(b"\r\n");
    block
}

/// Returns the headers to publish, and the length of the message with them. `block` has the headers of `copy` as bytes.
///
/// The original may have just fitted a limit. It then returns without an ID, at the risk of a duplicate after a kill.
fn headers_that_fit(
    copy: &StoredRecord,
    block: Vec<u8>,
    id: &str,
    len_max: usize,
) -> Result<(Option<HeaderMap>, usize), String> {
    // What follows a line break could become a header for JetStream, such as `Nats-Rollup`.
    if HeaderBlock::new(&block).fields().any(|(name, value)| name.iter().chain(value).any(|it| b"\r\n".contains(it))) {
        return Err("one of its headers contains a line break".to_owned());
    }
    let with_id = protocol::set_header(&block, MSG_ID, id.as_bytes());
    let has_id = with_id.len() <= HEADERS_LEN_MAX && with_id.len() + copy.body.len() <= len_max;
    let block = if has_id { with_id } else { block };
    let has_fields = HeaderBlock::new(&block).fields().next().is_some();
    let len = copy.body.len() + if has_fields { block.len() } else { 0 };
    if len > len_max {
        return Err(format!("it has {len} bytes, and max_payload or max_msg_size allows {len_max}"));
    }
    if client::is_odd_block(&block) {
        return Ok((Some(HeaderMap::from_block(block)), len));
    }
    let mut headers = headers_again(copy)?;
    if has_id {
        headers.insert(MSG_ID, id);
    }
    Ok((has_fields.then_some(headers), len))
}

/// Reads the subject of the original from a copy.
///
/// Any client with permissions on `$DLQ.>` can write that header. Unless the subject belongs to the stream, this command would
/// publish that client's message elsewhere with the permissions of its own user, for example to the JetStream API.
fn original_subject(copy: &StoredRecord, destination: &Destination) -> Result<String, String> {
    let origin = destination.config();
    let subject = copy.headers.get(dead_letter::SUBJECT).and_then(|values| values.last());
    let subject = subject.ok_or_else(|| format!("it has no header {}", dead_letter::SUBJECT))?;
    let is_one_word = !subject.contains(|letter: char| letter.is_ascii_whitespace() || letter.is_control());
    if !is_one_word || !origin.subjects.iter().any(|filter| matches_filter(subject, filter)) {
        return Err(format!(
            "the stream {} does not listen on its subject {subject:?}; choose one with --to",
            origin.name
        ));
    }
    if destination.stored_subject(subject).as_ref() != Some(subject) {
        return Err(format!(
            "the stream {} would transform its subject {subject:?} again; choose one with --to",
            origin.name
        ));
    }
    Ok(subject.clone())
}

/// Returns the headers that described a dead letter before it failed in a consumer of its target. It needs them when it returns
/// there, or its first subject would be lost.
fn earlier_origin(headers: &BTreeMap<String, Vec<String>>) -> BTreeMap<String, Vec<String>> {
    let mut restored = BTreeMap::new();
    for (name, values) in headers {
        let own_name = name.strip_prefix(dead_letter::ORIGINAL_PREFIX).filter(|name| name.starts_with("Nats-Dead-"));
        if let Some((own_name, (last, older))) = own_name.zip(values.split_last()) {
            restored.insert(own_name.to_owned(), vec![last.clone()]);
            restored.insert(name.clone(), older.to_vec());
        }
    }
    restored
}

/// Whether a header describes the dead letter, or has told JetStream how to store the original.
fn is_for_jetstream(name: &str) -> bool {
    let name = name.strip_prefix(dead_letter::ORIGINAL_PREFIX).unwrap_or(name);
    name.trim_start().get(..5).is_some_and(|start| start.eq_ignore_ascii_case("Nats-"))
}
