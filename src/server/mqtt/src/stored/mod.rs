//! A session in JetStream: its record, its consumers, and the requests that change them, one after the other.
//!
//! The record says what should exist. A consumer is created after the record names it, and deleted before the record
//! drops it. So a kill leaves no consumer without a record, and a missing one is created when the session is resumed.
//!
//! A request that may have been lost with a leader is sent again, so each must do no harm if it is carried out twice or late.
//! The record is only replaced if it is still the one that was read, which decides between two servers with one client ID.

mod consumer;
mod copies;
pub(crate) mod loads;
mod log;
mod old_layout;
pub(crate) mod publications;
pub(crate) mod record;
mod remains;
pub(crate) mod resumed_releases;
mod streams;
pub(crate) mod will;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::Moment;
use jetstream_api::api_subjects::ACK_PREFIX;
use jetstream_api::headers::{EXPECTED_LAST_SUBJECT_SEQUENCE, EXPECTED_LAST_SUBJECT_SEQUENCE_SUBJECT};
use jetstream_api::{ErrorCode, PubAck, StoredMessage, short_hash};
use serde::Deserialize;
use serde_json::{Value, json};
use server_core::Batch;

use crate::names::{MESSAGES_STREAM, OUT, RELEASES_STREAM, SESSIONS_STREAM, UNRELEASED, UNRELEASED_STREAM};
use crate::properties::{FIRST_LINE, LINE_END, add};
use crate::requests::{Error, Purpose, REPEAT_PAUSE, RemoteMailbox, Requests, Response, Tag};
use consumer::Consumer;
use loads::Loads;
use log::Log;
use old_layout::Migration;
use record::Record;
use remains::Remains;
use will::StoredWill;

/// For how many further timeouts a request may wait behind those of other sessions.
const EXTENSIONS_MAX: u8 = 24;

/// The wait after an error that an election causes.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// One request.
#[derive(Clone, Debug)]
enum Step {
    FindStream(&'static str),
    CreateStream(&'static str),
    UpdateStream(&'static str, Value),
    Migrate(Box<Migration>),
    /// Reads one message into [`Findings::message`].
    Load(&'static str, Value),
    /// Finds the last message of a filter, so that a purge which arrives late spares the newer ones.
    FindPurged(&'static str, String),
    /// Removes the messages of a filter, if given only those below a sequence.
    Purge(&'static str, String, Option<u64>),
    SaveRecord(Vec<u8>),
    /// Stores an entry of the log under this subject.
    SaveEntry(String, Vec<u8>),
    /// Finds out who has written the record after this step was refused: this session in an earlier attempt, or another server.
    VerifyRecord(Box<Step>),
    /// Finds the log of a record that does not name one.
    FindLog,
    /// Applies the next entry of the log to the record, and so on to the last one.
    LoadEntry,
    /// Finds out whether another server has the session by now.
    CheckHolder,
    DeleteRecord,
    SaveRemains(Box<Remains>),
    /// Stores the headers and the payload of a will.
    SaveWill(Box<[Vec<u8>; 2]>),
    /// Creates the consumer unless it exists.
    FindConsumer(Box<Consumer>),
    CreateConsumer(Box<Consumer>),
    DeleteConsumer(Box<Consumer>),
    /// Notes the session as a member of a shared subscription.
    Join(Box<Consumer>),
    /// Deletes the consumer of a shared subscription without members. Afterwards, restores it for one that has just joined.
    FindMember {
        config: Box<Consumer>,
        is_deleted: bool,
    },
}

impl Step {
    fn prepares_stream(&self) -> bool {
        matches!(self, Self::FindStream(_) | Self::CreateStream(_) | Self::UpdateStream(..) | Self::Migrate(_))
    }

    fn action(&self) -> String {
        match self {
            Self::FindStream(name) | Self::CreateStream(name) | Self::UpdateStream(name, _) => {
                format!("prepare the stream {name}")
            }
            Self::Migrate(_) => "move the retained messages to subjects of their own".to_owned(),
            Self::Load(name, _) => format!("read from {name}"),
            Self::FindPurged(name, _) | Self::Purge(name, ..) => format!("purge from {name}"),
            Self::SaveRecord(_) | Self::SaveEntry(..) | Self::VerifyRecord(_) | Self::Join(_) => {
                "store the session".to_owned()
            }
            Self::CheckHolder | Self::FindLog | Self::LoadEntry => format!("read from {SESSIONS_STREAM}"),
            Self::SaveWill(_) => "store the delayed will".to_owned(),
            Self::DeleteRecord | Self::SaveRemains(_) => "delete the session".to_owned(),
            Self::FindConsumer(config) | Self::CreateConsumer(config) => {
                format!("create the consumer for {:?}", config.filter_subject)
            }
            Self::DeleteConsumer(config) | Self::FindMember { config, .. } => {
                format!("delete the consumer for {:?}", config.filter_subject)
            }
        }
    }
}

/// A request has failed.
#[derive(Debug, thiserror::Error)]
#[error("unable to {action}: {source}")]
pub(crate) struct Failure {
    pub(crate) action: String,
    pub(crate) source: Error,
}

/// What the steps have found out.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    /// The message that was loaded, if it exists.
    pub(crate) message: Option<StoredMessage>,
    /// Consumers that could not be created, by name.
    pub(crate) refused: Vec<(String, Failure)>,
    /// Consumers that have no unacknowledged message.
    pub(crate) settled: Vec<String>,
    /// The session's own consumers of messages, if deliveries can be lost.
    pub(crate) positions: Vec<Position>,
    /// The last sequence of the session records, if their stream was looked up and has some.
    pub(crate) last_record: Option<u64>,
    /// Lines for the log about the streams that were looked up.
    pub(crate) warnings: Vec<String>,
}

/// How far a consumer was before the session subscribed to it.
#[derive(Debug)]
pub(crate) struct Position {
    pub(crate) consumer: String,
    pub(crate) consumer_seq: u64,
    pub(crate) unacknowledged: u64,
}

impl Findings {
    fn record_consumer(&mut self, config: &Consumer, info: &Progress, may_lose_deliveries: bool) {
        if may_lose_deliveries && !is_shared(config) && stream_of(config) == MESSAGES_STREAM {
            let consumer_seq = info.delivered.consumer_seq;
            let unacknowledged = info.num_ack_pending.unwrap_or(0);
            self.positions.push(Position { consumer: config.durable_name.clone(), consumer_seq, unacknowledged });
        }
    }
}

/// The part of a consumer's info that a session needs.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Progress {
    delivered: Delivered,
    num_ack_pending: Option<u64>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Delivered {
    consumer_seq: u64,
}

#[derive(Deserialize)]
struct Loaded {
    message: StoredMessage,
}

#[derive(Debug)]
pub(crate) struct StoredSession {
    pub(crate) requests: Requests,
    /// The hash of the client ID.
    pub(crate) hash: String,
    pub(crate) record: Record,
    pub(crate) log: Log,
    /// The sequence of the stored record; 0 if there is none.
    pub(crate) seq: u64,
    /// The highest sequence under which another server has stored the record.
    seq_elsewhere: u64,
    pub(crate) successor: Option<Box<RemoteMailbox>>,
    findings: Option<Box<Findings>>,
    /// The first one is running if there is a deadline.
    steps: VecDeque<Step>,
    deadline: Option<Moment>,
    /// When the running step is sent again; without a deadline, when the first one may start.
    send_at: Option<Moment>,
    /// What pauses and their failed requests have taken since the session was last idle, in units of [`RETRY_PAUSE`].
    retries: u32,
    /// How often the deadline of the running step has been extended.
    extensions: u8,
    number: u64,
}

fn stream_of(config: &Consumer) -> &'static str {
    if config.filter_subject.starts_with(OUT) { RELEASES_STREAM } else { MESSAGES_STREAM }
}

fn is_shared(config: &Consumer) -> bool {
    !config.deliver_group.is_empty()
}

/// The subject of a client's unreleased messages, without the packet ID.
///
/// An ID that is not one token has its hash there, and one more token, so that it cannot be taken for another ID.
fn unreleased_prefix(client_id: &str) -> String {
    if client_id.is_empty() || client_id.bytes().any(|byte| matches!(byte, 0..=b' ' | 0x7f | b'.' | b'*' | b'>')) {
        return format!("{UNRELEASED}{}.hash.", short_hash(client_id));
    }
    format!("{UNRELEASED}{client_id}.")
}

fn is_refused(response: &Response, code: ErrorCode) -> bool {
    matches!(response.check(), Err(Error::Refused(error)) if error.is(code))
}

/// Whether a stream has rejected a message because a subject does not have the expected sequence.
fn is_unexpected(response: &Response) -> bool {
    is_refused(response, ErrorCode::StreamWrongLastSequence)
        || is_refused(response, ErrorCode::StreamWrongLastSequenceConstant)
}

/// Appends the headers with which a message is only stored if a subject, by default its own, has this last sequence.
fn write_guard(out: &mut Vec<u8>, seq: u64, subject: Option<&str>) {
    out.extend_from_slice(FIRST_LINE);
    add(out, EXPECTED_LAST_SUBJECT_SEQUENCE, seq.to_string().as_bytes());
    if let Some(subject) = subject {
        add(out, EXPECTED_LAST_SUBJECT_SEQUENCE_SUBJECT, subject.as_bytes());
    }
    out.extend_from_slice(LINE_END);
}

/// The consumers of a record that another one lacks.
fn consumers_beyond(record: &Record, other: &Record) -> Vec<Consumer> {
    let names: BTreeSet<_> = other.consumers().map(|config| &config.durable_name).collect();
    record.consumers().filter(|config| !names.contains(&config.durable_name)).cloned().collect()
}

/// The message that a request has read, if it exists.
fn loaded(response: &Response) -> Result<Option<StoredMessage>, Error> {
    if is_refused(response, ErrorCode::NoMessageFound) {
        return Ok(None);
    }
    Ok(Some(response.decode::<Loaded>()?.message))
}

impl StoredSession {
    pub(crate) fn new(requests: Requests, hash: String) -> Self {
        Self {
            requests,
            hash,
            record: Record::default(),
            log: Log::default(),
            seq: 0,
            seq_elsewhere: 0,
            successor: None,
            findings: None,
            steps: VecDeque::new(),
            deadline: None,
            send_at: None,
            retries: 0,
            extensions: 0,
            number: 0,
        }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.steps.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Moment> {
        self.deadline.into_iter().chain(self.send_at).min()
    }

    pub(crate) fn record_stored_elsewhere(&mut self, seq: u64, successor: Option<RemoteMailbox>) {
        if seq > self.seq_elsewhere {
            self.seq_elsewhere = seq;
            self.successor = successor.map(Box::new);
        }
    }

    /// Whether another server has stored the record after this one. While this one stores it, the outcome of that decides.
    #[inline]
    pub(crate) fn is_superseded(&self) -> bool {
        self.seq_elsewhere > self.seq
            && !self.steps.iter().any(|step| matches!(step, Step::SaveRecord(_) | Step::VerifyRecord(_)))
    }

    /// Makes sure of [`Self::is_superseded`], for a server that may have missed the other one's record.
    pub(crate) fn check_holder(&mut self) {
        self.steps.push_back(Step::CheckHolder);
    }

    /// Drops the steps, which would remove what the session's next server creates. Other members of a group keep their consumer.
    pub(crate) fn abandon(&mut self) {
        let restores = |step: &Step| matches!(step, Step::FindMember { is_deleted: true, .. });
        if !self.steps.iter().take(2).any(restores) {
            self.clear();
        }
    }

    fn clear(&mut self) {
        self.steps = VecDeque::new();
        self.deadline = None;
        self.send_at = None;
        self.retries = 0;
    }

    pub(crate) fn take_findings(&mut self) -> Findings {
        self.findings.take().map(|findings| *findings).unwrap_or_default()
    }

    /// Loads the record, after creating the streams if they are not known to exist.
    pub(crate) fn load_record(&mut self) {
        let account = &self.requests.account;
        if !account.has_streams.load(Ordering::Relaxed) {
            self.steps.extend(streams::ALL.map(Step::FindStream));
        }
        self.steps.push_back(Step::Load(SESSIONS_STREAM, self.record_request()));
    }

    fn record_request(&self) -> Value {
        json!({"last_by_subj": self.record_subject()})
    }

    fn record_subject(&self) -> String {
        format!("{}{}", self.requests.account.location.record_prefix, self.hash)
    }

    /// Loads the first record of any session from a sequence on.
    pub(crate) fn load_next_record(&mut self, seq: u64) {
        let filter = format!("{}*", self.requests.account.location.record_prefix);
        self.steps.push_back(Step::Load(SESSIONS_STREAM, json!({"seq": seq, "next_by_subj": filter})));
    }

    /// Loads the newest record of any session. No stream is created for that.
    pub(crate) fn load_last_record(&mut self) {
        let filter = format!("{}*", self.requests.account.location.record_prefix);
        self.steps.push_back(Step::Load(SESSIONS_STREAM, json!({"last_by_subj": filter})));
    }

    pub(crate) fn load_message(&mut self, seq: u64) {
        self.steps.push_back(Step::Load(MESSAGES_STREAM, json!({"seq": seq})));
    }

    /// Loads the first will that this server has stored, from a sequence on.
    pub(crate) fn load_next_will(&mut self, seq: u64) {
        let filter = will::subject("*", &self.requests.account.server.hash);
        self.steps.push_back(Step::Load(UNRELEASED_STREAM, json!({"seq": seq, "next_by_subj": filter})));
    }

    /// Replaces or removes the session's stored will.
    pub(crate) fn replace_will(&mut self, new: Option<&StoredWill<'_>>) {
        let subject = will::subject(&self.hash, &self.requests.account.server.hash);
        self.steps.push_back(Step::Purge(UNRELEASED_STREAM, subject, None));
        self.steps.extend(new.map(|new| Step::SaveWill(Box::new([new.headers(), new.message.payload.to_vec()]))));
    }

    /// Sends a get of [`Loads`]. It is no step, so it waits for no other request.
    pub(crate) fn get_unreleased(&self, batch: &mut Batch, id: u16, number: u64) {
        let body = json!({"last_by_subj": format!("{}{id}", unreleased_prefix(&self.record.client_id))}).to_string();
        let reply = Some(("ML", Purpose::Load.tag(number)));
        self.requests.call(batch, &format!("STREAM.MSG.GET.{UNRELEASED_STREAM}"), reply, body.as_bytes());
    }

    /// Takes the response to such a get.
    pub(crate) fn handle_unreleased(&self, loads: &mut Loads, response: &Response, now: Moment) -> Result<(), Failure> {
        if self.requests.account.may_lose_requests && response.is_temporary_error() {
            loads.repeat_by(now + RETRY_PAUSE);
        } else {
            loads.finish(response.tag.number, loaded(response).map_err(|source| self.fail_get(source))?);
        }
        Ok(())
    }

    /// Repeats the gets that may have been lost, and fails if a response is overdue.
    pub(crate) fn check_gets(&self, batch: &mut Batch, loads: &mut Loads) -> Result<(), Failure> {
        let now = batch.now.mono;
        if loads.timeout().is_some_and(|at| at <= now) {
            return Err(self.fail_get(Error::Timeout));
        }
        for (id, number) in loads.take_repeats(now) {
            self.get_unreleased(batch, id, number);
        }
        Ok(())
    }

    /// The next login looks for the streams, since one may have been deleted.
    fn fail_get(&self, source: Error) -> Failure {
        self.requests.account.has_streams.store(false, Ordering::Relaxed);
        Failure { action: format!("read from {UNRELEASED_STREAM}"), source }
    }

    /// Removes the client's unreleased messages, which would be taken for later ones with the same packet IDs.
    pub(crate) fn purge_unreleased(&mut self) {
        if crate::session::is_valid_client_id(&self.record.client_id) {
            self.purge(UNRELEASED_STREAM, format!("{}*", unreleased_prefix(&self.record.client_id)));
        }
    }

    fn purge(&mut self, stream: &'static str, filter: String) {
        self.steps.push_back(if self.requests.account.may_lose_requests {
            Step::FindPurged(stream, filter)
        } else {
            Step::Purge(stream, filter, None)
        });
    }

    /// Stores another record, and deletes and creates the consumers in which it differs.
    pub(crate) fn replace(&mut self, new: Record) {
        let old = std::mem::replace(&mut self.record, new);
        for config in &consumers_beyond(&old, &self.record) {
            self.leave(config);
        }
        self.save_all();
        for config in consumers_beyond(&self.record, &old) {
            self.enter(config);
        }
    }

    /// The same for a record that has been changed in place. `old` and `new` are its [`Record::state_of`] these keys.
    pub(crate) fn change(&mut self, keys: &[String], [old, new]: [&Record; 2], now: Moment) {
        for config in &consumers_beyond(old, new) {
            self.leave(config);
        }
        if old.releases == new.releases {
            self.save_changes(keys, now);
        } else {
            self.save_all();
        }
        for config in consumers_beyond(new, old) {
            self.enter(config);
        }
    }

    /// Deletes the consumers, then the record.
    pub(crate) fn delete(&mut self) {
        for config in std::mem::take(&mut self.record).consumers() {
            self.leave(config);
        }
        self.delete_log();
        self.steps.push_back(Step::DeleteRecord);
    }

    fn enter(&mut self, config: Consumer) {
        let config = Box::new(config);
        if is_shared(&config) {
            self.steps.extend([Step::Join(config.clone()), Step::FindConsumer(config)]);
        } else {
            self.steps.push_back(Step::CreateConsumer(config));
        }
    }

    fn leave(&mut self, config: &Consumer) {
        let config = Box::new(config.clone());
        if is_shared(&config) {
            self.purge(SESSIONS_STREAM, self.member_subject(&config, &self.hash));
            self.steps.push_back(Step::FindMember { config, is_deleted: false });
        } else {
            self.steps.push_back(Step::DeleteConsumer(config));
        }
    }

    /// Creates the consumers that are missing, and has the others deliver again what is not acknowledged.
    pub(crate) fn resume(&mut self) {
        for config in self.record.consumers() {
            if is_shared(config) {
                self.steps.push_back(Step::Join(Box::new(config.clone())));
            }
            self.steps.push_back(Step::FindConsumer(Box::new(config.clone())));
        }
    }

    /// Has the consumer of PUBRELs deliver again what is not acknowledged.
    pub(crate) fn redeliver_releases(&self, batch: &mut Batch) {
        if let Some(config) = &self.record.releases {
            self.redeliver(batch, config);
        }
    }

    /// Has a consumer deliver again what is not acknowledged. A nats-server waits for `ack_wait` instead.
    fn redeliver(&self, batch: &mut Batch, config: &Consumer) {
        let subject = format!("{ACK_PREFIX}{}.{}.0.0.0.0.0", stream_of(config), config.durable_name);
        self.requests.acknowledge(batch, subject.as_bytes(), None, jetstream::REDELIVER_ALL);
    }

    fn member_subject(&self, config: &Consumer, member: &str) -> String {
        format!("{}share.{}.{member}", self.requests.account.location.record_prefix, config.durable_name)
    }

    /// Starts the next request unless one is running, and repeats one that may have been lost.
    pub(crate) fn advance(&mut self, batch: &mut Batch) {
        let account = &self.requests.account;
        let now = batch.now.mono;
        let is_running = self.deadline.is_some();
        if self.steps.is_empty() || self.send_at.map_or(is_running, |at| at > now) {
            return;
        }
        self.send_at = account.may_lose_requests.then(|| now + REPEAT_PAUSE);
        if !is_running {
            self.deadline = Some(now + account.server.timeout);
            self.number += 1;
            self.extensions = 0;
        } else if self.extensions == 0 && now.since(account.directory.last_step_response()) < REPEAT_PAUSE {
            // It is probably waiting for its turn, and copies would only lengthen the queue.
            return;
        } else if self.extensions > 0 {
            self.send_at = None;
        }
        self.send(batch);
    }

    fn send(&self, batch: &mut Batch) {
        let Some(step) = self.steps.front() else { return };
        let requests = &self.requests;
        let account = &self.requests.account;
        let tag = Purpose::Step.tag(self.number);
        let load = |stream: &str, request: Value| ("ML", format!("STREAM.MSG.GET.{stream}"), Some(request));
        let of_consumer = |verb, config| format!("CONSUMER.{verb}.{}.{}", stream_of(config), config.durable_name);
        let (kind, request, body) = match step {
            Step::FindStream(name) => ("SL", format!("STREAM.INFO.{name}"), None),
            Step::CreateStream(name) => ("SC", format!("STREAM.CREATE.{name}"), Some(streams::config(name, account))),
            Step::UpdateStream(name, config) => ("SU", format!("STREAM.UPDATE.{name}"), Some(config.clone())),
            Step::Load(name, request) => load(name, request.clone()),
            Step::VerifyRecord(_) | Step::CheckHolder => load(SESSIONS_STREAM, self.record_request()),
            Step::FindLog => load(SESSIONS_STREAM, json!({"last_by_subj": self.log_filter()})),
            Step::LoadEntry => load(SESSIONS_STREAM, json!({"last_by_subj": self.next_entry_subject()})),
            Step::FindPurged(name, filter) => load(name, json!({"last_by_subj": filter})),
            Step::Purge(name, filter, below) => {
                ("MD", format!("STREAM.PURGE.{name}"), Some(json!({"filter": filter, "seq": below.unwrap_or(0)})))
            }
            Step::FindConsumer(config) => {
                // The response makes sure that this has taken effect before new messages are delivered.
                if !is_shared(config) {
                    self.redeliver(batch, config);
                }
                ("CL", of_consumer("INFO", config), None)
            }
            Step::CreateConsumer(config) => {
                let body = json!({"stream_name": stream_of(config), "config": config});
                ("CC", of_consumer("DURABLE.CREATE", config), Some(body))
            }
            Step::DeleteConsumer(config) => ("CD", of_consumer("DELETE", config), None),
            Step::FindMember { config, .. } => {
                load(SESSIONS_STREAM, json!({"last_by_subj": self.member_subject(config, "*")}))
            }
            Step::Join(config) => {
                let subject = self.member_subject(config, &self.hash);
                return requests.send(batch, [subject.as_bytes(), b""], Some(("MS", tag)), |_| {}, b"{}");
            }
            Step::SaveWill(parts) => {
                let subject = will::subject(&self.hash, &account.server.hash);
                let [headers, payload] = &**parts;
                let write_headers = |out: &mut Vec<u8>| out.extend_from_slice(headers);
                return requests.send(batch, [subject.as_bytes(), b""], Some(("MS", tag)), write_headers, payload);
            }
            Step::DeleteRecord => return requests.delete_message(batch, SESSIONS_STREAM, self.seq, Some(tag)),
            Step::SaveRecord(body) => return self.save(batch, tag, body),
            Step::SaveEntry(subject, body) => return self.save_entry(batch, tag, subject, body),
            Step::SaveRemains(remains) => return self.save_remains(batch, tag, remains),
            Step::Migrate(migration) => return migration.send(batch, requests, tag),
        };
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        requests.call(batch, &request, Some((kind, tag)), body.as_bytes());
    }

    fn save(&self, batch: &mut Batch, tag: Tag, body: &[u8]) {
        let subject = self.record_subject();
        let guard = |out: &mut Vec<u8>| write_guard(out, self.seq, None);
        // Other servers see the hash in the response, and close their connection with the same client ID.
        self.requests.send(batch, [subject.as_bytes(), b""], Some((&format!("SP.{}", self.hash), tag)), guard, body);
    }

    /// Takes the response to the running request. After a failure, the other steps are dropped.
    pub(crate) fn handle_response(&mut self, response: &Response, now: Moment) -> Result<(), Failure> {
        let Some(deadline) = self.deadline.take_if(|_| response.tag.number == self.number) else { return Ok(()) };
        self.send_at = None;
        let is_temporary = self.requests.account.may_lose_requests && response.is_temporary_error();
        if (is_temporary || self.waits_for_room(response, now)) && self.pause(now) {
            // A stream without a leader holds each request for seconds. If only the pauses counted, a login would hang for minutes.
            let waited = (now + self.requests.account.server.timeout).since(deadline);
            let pauses = u32::try_from(waited.as_millis() / RETRY_PAUSE.as_millis()).unwrap_or(0);
            self.retries = self.retries.saturating_add(pauses);
            return Ok(());
        }
        let Some(step) = self.steps.pop_front() else { return Ok(()) };
        let result = self.complete(&step, response, now).map_err(|source| self.fail(&step, source));
        if self.steps.is_empty() {
            self.clear();
        }
        result
    }

    /// Delays the next step; `false` if the retries have taken `js_api_timeout`.
    fn pause(&mut self, now: Moment) -> bool {
        self.retries += 1;
        self.send_at = (RETRY_PAUSE * self.retries <= self.requests.account.server.timeout).then(|| now + RETRY_PAUSE);
        self.send_at.is_some()
    }

    /// Fails an overdue request. While JetStream responds to other sessions, this one is probably waiting for its turn.
    pub(crate) fn check_deadline(&mut self, now: Moment) -> Result<(), Failure> {
        let account = &self.requests.account;
        let extended = account.directory.last_step_response() + account.server.timeout;
        if self.deadline.is_some_and(|at| at <= now) && extended > now && self.extensions < EXTENSIONS_MAX {
            self.deadline = Some(now + account.server.timeout);
            self.extensions += 1;
            self.send_at = account.may_lose_requests.then_some(now);
        }
        let overdue = self.deadline.take_if(|at| *at <= now).and_then(|_| self.steps.pop_front());
        overdue.map_or(Ok(()), |step| Err(self.fail(&step, Error::Timeout)))
    }

    fn fail(&mut self, step: &Step, source: Error) -> Failure {
        self.clear();
        self.log.forget_changes();
        self.requests.account.has_streams.fetch_and(matches!(source, Error::Conflict), Ordering::Relaxed);
        Failure { action: step.action(), source }
    }

    /// Notes a record if another server has stored it.
    fn note_writer(&mut self, message: &StoredMessage) {
        if Record::read(&message.data).unwrap_or_default().origin != self.requests.account.server.hash {
            self.record_stored_elsewhere(message.seq, None);
        }
    }

    /// A refused write may be this session's own repetition, whose first attempt was stored without a response. Taking
    /// that for another server's record would end the connection for no reason. Taking another server's record for ours
    /// would leave two connections with one client ID. So the stored bytes decide.
    fn verify_record(&mut self, refused: &Step, message: Option<&StoredMessage>, now: Moment) -> Result<(), Error> {
        let seq = message.map_or(0, |message| message.seq);
        if seq == self.seq && self.pause(now) {
            // The record that was in the way is not committed yet, or never will be.
            self.steps.push_front(refused.clone());
            return Ok(());
        }
        let message = message.filter(|_| seq != self.seq).ok_or(Error::Conflict)?;
        if !matches!(refused, Step::SaveRecord(body) if *body == message.data) {
            self.note_writer(message);
            return Err(Error::Conflict);
        }
        self.seq = seq;
        Ok(())
    }

    fn complete(&mut self, step: &Step, response: &Response, now: Moment) -> Result<(), Error> {
        let is_refused = |code| is_refused(response, code);
        let account = Arc::clone(&self.requests.account);
        let has_streams = &account.has_streams;
        let findings = self.findings.get_or_insert_default();
        let mut next = Vec::new();
        match step {
            Step::FindStream(name) if is_refused(ErrorCode::StreamNotFound) => next.push(Step::CreateStream(name)),
            Step::FindStream(name) => {
                let mut info: serde_json::Map<String, Value> = response.decode()?;
                if *name == SESSIONS_STREAM {
                    let state = info.get("state").filter(|state| state["messages"] != 0);
                    findings.last_record = state.and_then(|state| state["last_seq"].as_u64());
                }
                let mut config = info.remove("config").unwrap_or_default();
                findings.warnings.extend(streams::compare_replicas(name, &config, &account));
                if streams::upgrade(name, &mut config) | old_layout::replace_subject(name, &mut config) {
                    next.push(Step::UpdateStream(name, config.clone()));
                }
                next.extend(Migration::begin(name, config).map(Step::Migrate));
            }
            Step::Migrate(migration) => {
                next.extend(migration.advance(response, &mut findings.warnings).map(Step::Migrate))
            }
            Step::CreateStream(_) if is_refused(ErrorCode::StreamNameExist) => {}
            // The streams have been deleted since they were looked up.
            Step::Load(SESSIONS_STREAM, request)
                if is_refused(ErrorCode::StreamNotFound) && has_streams.swap(false, Ordering::Relaxed) =>
            {
                next.extend(streams::ALL.map(Step::FindStream));
                next.push(Step::Load(SESSIONS_STREAM, request.clone()));
            }
            Step::Load(..) => findings.message = loaded(response)?,
            Step::FindPurged(name, filter) => {
                next.extend(loaded(response)?.map(|last| Step::Purge(name, filter.clone(), Some(last.seq + 1))));
            }
            Step::SaveRecord(_) | Step::SaveEntry(..) if is_unexpected(response) => {
                next.push(Step::VerifyRecord(Box::new(step.clone())));
            }
            Step::SaveRecord(_) => self.seq = response.decode::<PubAck>()?.seq,
            Step::VerifyRecord(refused) => self.verify_record(refused, loaded(response)?.as_ref(), now)?,
            Step::CheckHolder => {
                if let Some(message) = loaded(response)? {
                    self.note_writer(&message);
                }
            }
            Step::SaveRemains(remains) => self.take_remains(remains, response, now),
            Step::FindLog => self.take_log(loaded(response)?.as_ref()),
            Step::LoadEntry => self.take_entry(loaded(response)?.as_ref())?,
            // It fails if the record is gone, or another server has replaced it.
            Step::DeleteRecord => {
                self.seq = 0;
                self.seq_elsewhere = 0;
            }
            Step::FindConsumer(config) if is_refused(ErrorCode::ConsumerNotFound) => {
                findings.settled.push(config.durable_name.clone());
                next.push(Step::CreateConsumer(config.clone()));
            }
            Step::FindConsumer(config) => {
                let info: Progress = response.decode()?;
                findings.record_consumer(config, &info, account.may_lose_requests);
                if info.num_ack_pending == Some(0) {
                    findings.settled.push(config.durable_name.clone());
                }
            }
            Step::CreateConsumer(config) => match response.check() {
                Ok(()) if account.may_lose_requests => findings.record_consumer(config, &response.decode()?, true),
                Ok(()) => {}
                Err(source) => {
                    has_streams.fetch_and(!is_refused(ErrorCode::StreamNotFound), Ordering::Relaxed);
                    findings.refused.push((config.durable_name.clone(), Failure { action: step.action(), source }));
                }
            },
            Step::DeleteConsumer(_)
                if is_refused(ErrorCode::ConsumerNotFound) || is_refused(ErrorCode::StreamNotFound) => {}
            Step::FindMember { config, is_deleted } if is_refused(ErrorCode::NoMessageFound) => {
                if !is_deleted {
                    next.push(Step::DeleteConsumer(config.clone()));
                    next.push(Step::FindMember { config: config.clone(), is_deleted: true });
                }
            }
            Step::FindMember { config, is_deleted } => {
                response.check()?;
                next.extend(is_deleted.then(|| Step::FindConsumer(config.clone())));
            }
            Step::SaveWill(_) if response.check().is_err_and(|error| error.is_subject_taken()) => {}
            Step::CreateStream(_)
            | Step::SaveEntry(..)
            | Step::SaveWill(_)
            | Step::UpdateStream(..)
            | Step::Purge(..)
            | Step::DeleteConsumer(_)
            | Step::Join(_) => {
                response.check()?;
            }
        }
        for step in next.into_iter().rev() {
            self.steps.push_front(step);
        }
        if step.prepares_stream() && !self.steps.front().is_some_and(Step::prepares_stream) {
            has_streams.store(true, Ordering::Relaxed);
        }
        Ok(())
    }
}
