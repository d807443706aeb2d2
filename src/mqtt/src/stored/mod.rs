//! A session in JetStream: its record, its consumers, and the requests that change them, one after the other.
//!
//! The record says what should exist. A consumer is created after the record names it, and deleted before the record
//! drops it. So a kill leaves no consumer without a record, and a missing one is created when the session is resumed.

mod consumer;
pub(crate) mod publications;
pub(crate) mod record;
mod streams;

use std::collections::{BTreeSet, VecDeque};
use std::sync::atomic::Ordering;

use clock::Moment;
use jetstream_api::api_subjects::ACK_PREFIX;
use jetstream_api::headers::EXPECTED_LAST_SUBJECT_SEQUENCE;
use jetstream_api::{ErrorCode, PubAck, StoredMessage};
use serde::Deserialize;
use serde_json::{Value, json};
use server_core::Batch;

use crate::names::{MESSAGES_STREAM, OUT, RELEASES_STREAM, SESSIONS_STREAM, UNRELEASED, UNRELEASED_STREAM};
use crate::properties::{FIRST_LINE, LINE_END, add};
use crate::requests::{Error, Purpose, Requests, Response, Tag};
use consumer::Consumer;
use record::Record;

/// For how many further timeouts a request may wait behind those of other sessions.
const EXTENSIONS_MAX: u8 = 24;

/// One request.
#[derive(Debug)]
enum Step {
    FindStream(&'static str),
    CreateStream(&'static str),
    UpdateStream(&'static str, Value),
    /// Reads one message into [`Findings::message`].
    Load(&'static str, Value),
    Purge(&'static str, String),
    SaveRecord,
    DeleteRecord,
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
    fn action(&self) -> String {
        match self {
            Self::FindStream(name) | Self::CreateStream(name) | Self::UpdateStream(name, _) => {
                format!("prepare the stream {name}")
            }
            Self::Load(name, _) => format!("read from {name}"),
            Self::Purge(name, _) => format!("purge from {name}"),
            Self::SaveRecord | Self::Join(_) => "store the session".to_owned(),
            Self::DeleteRecord => "delete the session".to_owned(),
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
    /// The last sequence of the session records, if their stream was looked up and has some.
    pub(crate) last_record: Option<u64>,
}

#[derive(Debug)]
pub(crate) struct StoredSession {
    pub(crate) requests: Requests,
    /// The hash of the client ID.
    pub(crate) hash: String,
    pub(crate) record: Record,
    /// The sequence of the stored record; 0 if there is none.
    pub(crate) seq: u64,
    findings: Option<Box<Findings>>,
    /// The first one is running if there is a deadline.
    steps: VecDeque<Step>,
    deadline: Option<Moment>,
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

impl StoredSession {
    pub(crate) fn new(requests: Requests, hash: String) -> Self {
        let (record, steps) = (Record::default(), VecDeque::new());
        Self { requests, hash, record, seq: 0, findings: None, steps, deadline: None, extensions: 0, number: 0 }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.steps.is_empty()
    }

    pub(crate) fn deadline(&self) -> Option<Moment> {
        self.deadline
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
        let subject = format!("{}{}", account.record_prefix, self.hash);
        self.steps.push_back(Step::Load(SESSIONS_STREAM, json!({"last_by_subj": subject})));
    }

    /// Loads the first record of any session from a sequence on.
    pub(crate) fn load_next_record(&mut self, seq: u64) {
        let filter = format!("{}*", self.requests.account.record_prefix);
        self.steps.push_back(Step::Load(SESSIONS_STREAM, json!({"seq": seq, "next_by_subj": filter})));
    }

    pub(crate) fn load_unreleased(&mut self, id: u16) {
        let subject = format!("{UNRELEASED}{}.{id}", self.record.client_id);
        self.steps.push_back(Step::Load(UNRELEASED_STREAM, json!({"last_by_subj": subject})));
    }

    /// Removes the client's unreleased messages, which would be taken for later ones with the same packet IDs.
    pub(crate) fn purge_unreleased(&mut self) {
        let client_id = &self.record.client_id;
        if crate::session::is_valid_client_id(client_id) {
            self.steps.push_back(Step::Purge(UNRELEASED_STREAM, format!("{UNRELEASED}{client_id}.*")));
        }
    }

    /// Stores another record, and deletes and creates the consumers in which it differs.
    pub(crate) fn replace(&mut self, new: Record) {
        let old = std::mem::replace(&mut self.record, new);
        let names =
            |record: &Record| record.consumers().map(|config| config.durable_name.clone()).collect::<BTreeSet<_>>();
        let (old_names, new_names) = (names(&old), names(&self.record));
        old.consumers()
            .filter(|config| !new_names.contains(&config.durable_name))
            .for_each(|config| self.leave(config));
        self.steps.push_back(Step::SaveRecord);
        for config in self.record.consumers().filter(|config| !old_names.contains(&config.durable_name)) {
            if is_shared(config) {
                self.steps.extend([Step::Join, Step::FindConsumer].map(|step| step(Box::new(config.clone()))));
            } else {
                self.steps.push_back(Step::CreateConsumer(Box::new(config.clone())));
            }
        }
    }

    /// Deletes the consumers, then the record.
    pub(crate) fn delete(&mut self) {
        std::mem::take(&mut self.record).consumers().for_each(|config| self.leave(config));
        self.steps.push_back(Step::DeleteRecord);
    }

    fn leave(&mut self, config: &Consumer) {
        let config = Box::new(config.clone());
        if is_shared(&config) {
            self.steps.push_back(Step::Purge(SESSIONS_STREAM, self.member_subject(&config, &self.hash)));
            self.steps.push_back(Step::FindMember { config, is_deleted: false });
        } else {
            self.steps.push_back(Step::DeleteConsumer(config));
        }
    }

    /// Creates the consumers that are missing, and has the others deliver again what is not acknowledged.
    pub(crate) fn resume(&mut self, batch: &mut Batch) {
        // The lookup that follows makes sure that this has taken effect before new messages are delivered.
        self.redeliver(batch);
        for config in self.record.consumers() {
            if is_shared(config) {
                self.steps.push_back(Step::Join(Box::new(config.clone())));
            }
            self.steps.push_back(Step::FindConsumer(Box::new(config.clone())));
        }
    }

    /// Has the session's own consumers deliver again what is not acknowledged. A nats-server waits for `ack_wait` instead.
    fn redeliver(&self, batch: &mut Batch) {
        for config in self.record.consumers().filter(|config| !is_shared(config)) {
            let subject = format!("{ACK_PREFIX}{}.{}.0.0.0.0.0", stream_of(config), config.durable_name);
            self.requests.acknowledge(batch, subject.as_bytes(), None, jetstream::REDELIVER_ALL);
        }
    }

    fn member_subject(&self, config: &Consumer, member: &str) -> String {
        format!("{}share.{}.{member}", self.requests.account.record_prefix, config.durable_name)
    }

    /// Starts the next request, unless one is running.
    pub(crate) fn advance(&mut self, batch: &mut Batch) {
        let Some(step) = self.steps.front().filter(|_| self.deadline.is_none()) else { return };
        let (requests, account) = (&self.requests, &self.requests.account);
        self.deadline = Some(batch.now.mono + account.server.timeout);
        (self.number, self.extensions) = (self.number + 1, 0);
        let tag = Tag(Purpose::Step, self.number);
        let of_consumer = |verb, config| format!("CONSUMER.{verb}.{}.{}", stream_of(config), config.durable_name);
        let (kind, request, body) = match step {
            Step::FindStream(name) => ("SL", format!("STREAM.INFO.{name}"), None),
            Step::CreateStream(name) => ("SC", format!("STREAM.CREATE.{name}"), Some(streams::config(name, account))),
            Step::UpdateStream(name, config) => ("SU", format!("STREAM.UPDATE.{name}"), Some(config.clone())),
            Step::Load(name, request) => ("ML", format!("STREAM.MSG.GET.{name}"), Some(request.clone())),
            Step::Purge(name, filter) => ("MD", format!("STREAM.PURGE.{name}"), Some(json!({"filter": filter}))),
            Step::FindConsumer(config) => ("CL", of_consumer("INFO", config), None),
            Step::CreateConsumer(config) => {
                let body = json!({"stream_name": stream_of(config), "config": config});
                ("CC", of_consumer("DURABLE.CREATE", config), Some(body))
            }
            Step::DeleteConsumer(config) => ("CD", of_consumer("DELETE", config), None),
            Step::FindMember { config, .. } => {
                let body = json!({"last_by_subj": self.member_subject(config, "*")});
                ("ML", format!("STREAM.MSG.GET.{SESSIONS_STREAM}"), Some(body))
            }
            Step::Join(config) => {
                let subject = self.member_subject(config, &self.hash);
                return requests.send(batch, [subject.as_bytes(), b""], Some(("MS", tag)), |_| {}, b"{}");
            }
            Step::DeleteRecord => return requests.delete_message(batch, SESSIONS_STREAM, self.seq, Some(tag)),
            Step::SaveRecord => return self.save(batch, tag),
        };
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        requests.call(batch, &request, Some((kind, tag)), body.as_bytes());
    }

    fn save(&self, batch: &mut Batch, tag: Tag) {
        let body = serde_json::to_vec(&self.record).expect("texts, numbers and times can always be written");
        let guard = |out: &mut Vec<u8>| {
            if self.seq > 0 {
                out.extend_from_slice(FIRST_LINE);
                add(out, EXPECTED_LAST_SUBJECT_SEQUENCE, self.seq.to_string().as_bytes());
                out.extend_from_slice(LINE_END);
            }
        };
        let subject = [self.requests.account.record_prefix.as_bytes(), self.hash.as_bytes()];
        // Other servers see the hash in the response, and close their connection with the same client ID.
        self.requests.send(batch, subject, Some((&format!("SP.{}", self.hash), tag)), guard, &body);
    }

    /// Takes the response to the running request. After a failure, the other steps are dropped.
    pub(crate) fn handle_response(&mut self, response: &Response) -> Result<(), Failure> {
        if response.tag.1 != self.number || self.deadline.take().is_none() {
            return Ok(());
        }
        let Some(step) = self.steps.pop_front() else { return Ok(()) };
        let result = self.complete(&step, response).map_err(|source| self.fail(&step, source));
        if self.steps.is_empty() {
            self.steps = VecDeque::new();
        }
        result
    }

    /// Fails an overdue request. While JetStream responds to other sessions, this one is probably waiting for its turn.
    pub(crate) fn check_deadline(&mut self, now: Moment) -> Result<(), Failure> {
        let account = &self.requests.account;
        let extended = account.directory.last_step_response() + account.server.timeout;
        if self.deadline.is_some_and(|at| at <= now) && extended > now && self.extensions < EXTENSIONS_MAX {
            (self.deadline, self.extensions) = (Some(now + account.server.timeout), self.extensions + 1);
        }
        let overdue = self.deadline.take_if(|at| *at <= now).and_then(|_| self.steps.pop_front());
        overdue.map_or(Ok(()), |step| Err(self.fail(&step, Error::Timeout)))
    }

    fn fail(&mut self, step: &Step, source: Error) -> Failure {
        self.steps.clear();
        self.requests.account.has_streams.store(false, Ordering::Relaxed);
        Failure { action: step.action(), source }
    }

    fn complete(&mut self, step: &Step, response: &Response) -> Result<(), Error> {
        #[derive(Deserialize)]
        struct Loaded {
            message: StoredMessage,
        }
        let is_refused = |code| matches!(response.check(), Err(Error::Refused(error)) if error.is(code));
        let has_streams = &self.requests.account.has_streams;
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
                if streams::upgrade(name, &mut config) {
                    next.push(Step::UpdateStream(name, config));
                }
            }
            Step::CreateStream(_) if is_refused(ErrorCode::StreamNameExist) => {}
            // The streams have been deleted since they were looked up.
            Step::Load(SESSIONS_STREAM, request)
                if is_refused(ErrorCode::StreamNotFound) && has_streams.swap(false, Ordering::Relaxed) =>
            {
                next.extend(streams::ALL.map(Step::FindStream));
                next.push(Step::Load(SESSIONS_STREAM, request.clone()));
            }
            Step::Load(..) if is_refused(ErrorCode::NoMessageFound) => {}
            Step::Load(..) => findings.message = Some(response.decode::<Loaded>()?.message),
            Step::SaveRecord => self.seq = response.decode::<PubAck>()?.seq,
            // It fails if the record is gone, or another server has replaced it.
            Step::DeleteRecord => self.seq = 0,
            Step::FindConsumer(config) if is_refused(ErrorCode::ConsumerNotFound) => {
                findings.settled.push(config.durable_name.clone());
                next.push(Step::CreateConsumer(config.clone()));
            }
            Step::FindConsumer(config) => {
                if response.decode::<Value>()?["num_ack_pending"] == 0 {
                    findings.settled.push(config.durable_name.clone());
                }
            }
            Step::CreateConsumer(config) => {
                if let Err(source) = response.check() {
                    has_streams.fetch_and(!is_refused(ErrorCode::StreamNotFound), Ordering::Relaxed);
                    findings.refused.push((config.durable_name.clone(), Failure { action: step.action(), source }));
                }
            }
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
            Step::CreateStream(_)
            | Step::UpdateStream(..)
            | Step::Purge(..)
            | Step::DeleteConsumer(_)
            | Step::Join(_) => {
                response.check()?;
            }
        }
        let is_preparing =
            |step: &Step| matches!(step, Step::FindStream(_) | Step::CreateStream(_) | Step::UpdateStream(..));
        next.into_iter().rev().for_each(|step| self.steps.push_front(step));
        if is_preparing(step) && !self.steps.front().is_some_and(is_preparing) {
            has_streams.store(true, Ordering::Relaxed);
        }
        Ok(())
    }
}
