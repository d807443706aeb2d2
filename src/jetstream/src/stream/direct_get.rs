//! Direct gets: the requester receives messages with their origin in headers, or a status.
//!
//! Source: ADR-31, direct get of JetStream messages; NATS documentation, "JetStream wire API reference".

use jetstream_api::api_subjects::DIRECT_GET_PREFIX;
use jetstream_api::headers::{self, is_api_level_met};
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{API_LEVEL, StreamConfig, json};
use store::{Filter, LastSteps, StoredMessage, StreamStore};

use crate::environment::StreamContext;
use crate::header_block::{FieldWriter, Fields, text, write_decimal};
use crate::input::Input;

/// At most so many subjects are answered for in one request.
pub(super) const MULTI_MAX: usize = 1024;

/// Why there is nothing, or nothing more: the status line behind `NATS/1.0 `.
type Status = &'static str;

const EMPTY: Status = "408 Empty Request";
const BAD: Status = "408 Bad Request";
const MALFORMED: Status = "408 Malformed Request";
const NOT_FOUND: Status = "404 Message Not Found";
const NO_RESULTS: Status = "404 No Results";
/// A read has failed, or a replica is being repaired. The message may exist.
pub(super) const UNAVAILABLE: Status = "503";

/// How far the answer to a batch is.
#[derive(Debug, Clone, Copy, Default)]
struct Progress {
    /// Messages that are still to come.
    pending: u64,
    /// The last sequence that was sent.
    last_seq: u64,
    sent: u64,
    sent_bytes: usize,
}

/// The stream that a direct get names: this one, or the one that it is a mirror of.
fn stream_of(subject: &[u8]) -> &[u8] {
    let rest = subject.strip_prefix(DIRECT_GET_PREFIX.as_bytes()).unwrap_or_default();
    rest.get(1..).unwrap_or_default().split(|byte| *byte == b'.').next().unwrap_or_default()
}

/// The subject behind the stream's name, if the request says nothing else.
pub fn only_key<'a>(input: &Input<'a>) -> Option<&'a [u8]> {
    let rest = input.subject.strip_prefix(DIRECT_GET_PREFIX.as_bytes())?;
    let key = rest.get(1 + stream_of(input.subject).len() + 1..)?;
    let is_only = input.payload.is_empty() && !key.is_empty() && std::str::from_utf8(key).is_ok();
    is_only.then_some(key)
}

/// What direct gets are answered from. A follower has it without a [`Stream`](super::Stream).
#[derive(Debug)]
pub struct DirectGets<'a> {
    pub config: &'a StreamConfig,
    /// Its messages.
    pub store: &'a mut dyn StreamStore,
    /// A message to load into.
    pub loaded: &'a mut StoredMessage,
}

impl DirectGets<'_> {
    /// Responds to a direct get that has a reply subject.
    pub fn answer(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        if !self.is_allowed(input) {
            return send_no_responders(input, context);
        }
        if let Err(status) = self.answer_get(input, context) {
            send_status(input.reply, status, context);
        }
    }

    fn is_allowed(&self, input: &Input<'_>) -> bool {
        let is_for_itself = stream_of(input.subject) == self.config.name.as_bytes();
        if is_for_itself { self.config.allow_direct } else { self.config.mirror_direct }
    }

    /// The search that a valid request for the last messages of many subjects needs.
    #[inline]
    pub(super) fn search_of(&mut self, input: &Input<'_>) -> Option<LastSteps> {
        // No other request has a list.
        if !input.payload.contains(&b'[') || !self.is_allowed(input) {
            return None;
        }
        self.plan_multi(&Self::read_get(input).ok()?).ok()
    }

    fn answer_get(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) -> Result<(), Status> {
        let level = Fields::read(input.headers).required_level;
        if !is_api_level_met(Some(text(level)), API_LEVEL) {
            return Err("412 Required Api Level");
        }
        if let Some(key) = only_key(input) {
            return self.get_last(key, input.reply, context);
        }
        let request = Self::read_get(input)?;
        if !request.multi_last.is_empty() {
            return self.get_multi(&request, input.reply, context);
        }
        if request.batch != 0 {
            self.get_batch(&request, input.reply, context)
        } else {
            self.get_one(&request, input.reply, context)
        }
    }

    /// The last message of one subject, as readers of buckets ask for it.
    fn get_last(&mut self, key: &[u8], reply: &[u8], context: &mut StreamContext<'_>) -> Result<(), Status> {
        if !is_found(self.store.load_last_into(&Filter::new(key), self.loaded))? {
            return Err(NOT_FOUND);
        }
        self.send_loaded(reply, None, false, context);
        Ok(())
    }

    pub(super) fn read_get(input: &Input<'_>) -> Result<MsgGetRequest, Status> {
        let rest = input.subject.strip_prefix(DIRECT_GET_PREFIX.as_bytes()).unwrap_or_default();
        let prefix = 1 + stream_of(input.subject).len() + 1;
        let subject = rest.get(prefix..);
        let has_key = rest.len() >= prefix;
        let mut request = MsgGetRequest::default();
        if !input.payload.is_empty() {
            request = json::decode_fields(input.payload, "JSApiMsgGetRequest").map_err(|_| MALFORMED)?;
        }
        if has_key {
            let key = subject.and_then(|key| std::str::from_utf8(key).ok()).filter(|key| !key.is_empty());
            let is_bare = request
                == MsgGetRequest { no_hdr: request.no_hdr, max_bytes: request.max_bytes, ..MsgGetRequest::default() };
            request.last_by_subj = key.filter(|_| is_bare).ok_or(BAD)?.to_owned();
            return Ok(request);
        }
        if input.payload.is_empty() {
            return Err(EMPTY);
        }
        check_request(&request).map(|()| request)
    }

    fn get_one(
        &mut self,
        request: &MsgGetRequest,
        reply: &[u8],
        context: &mut StreamContext<'_>,
    ) -> Result<(), Status> {
        let seq = self.start_of(request)?;
        let has_next = !request.next_by_subj.is_empty();
        let found = if has_next {
            let filter = Filter::new(request.next_by_subj.as_bytes());
            is_found(self.store.load_next_into(&[filter], seq, self.loaded))?
        } else if seq > 0 {
            is_found(self.store.load_seq_into(seq, self.loaded))?
        } else {
            let filter = Filter::new(request.last_by_subj.as_bytes());
            is_found(self.store.load_last_into(&filter, self.loaded))?
        };
        if !found {
            return Err(NOT_FOUND);
        }
        self.send_loaded(reply, None, request.no_hdr, context);
        Ok(())
    }

    /// The sequence to begin at; 0 if none is asked for.
    pub(super) fn start_of(&mut self, request: &MsgGetRequest) -> Result<u64, Status> {
        match request.start_time {
            Some(time) => self.store.seq_from_time(time).map_err(|_| UNAVAILABLE),
            None => Ok(request.seq),
        }
    }

    fn get_batch(
        &mut self,
        request: &MsgGetRequest,
        reply: &[u8],
        context: &mut StreamContext<'_>,
    ) -> Result<(), Status> {
        let mut seq = self.start_of(request)?;
        let filters = [Filter::new(request.next_by_subj.as_bytes())];
        let bytes_max = bytes_max(request, context);
        let pending = self.store.count_matches(&filters, seq).map_err(|_| UNAVAILABLE)?;
        let mut progress = Progress { pending, ..Progress::default() };
        while progress.sent < u64::try_from(request.batch).unwrap_or(0) {
            if !is_found(self.store.load_next_into(&filters, seq, self.loaded))? {
                if progress.sent > 0 && request.batch > 1 {
                    break;
                }
                return Err(NOT_FOUND);
            }
            seq = self.loaded.seq + 1;
            progress.pending = progress.pending.saturating_sub(1);
            if self.send_step(reply, &mut progress, request.no_hdr, context) >= bytes_max {
                break;
            }
        }
        send_end(reply, &progress, None, context);
        Ok(())
    }

    fn plan_multi(&mut self, request: &MsgGetRequest) -> Result<LastSteps, Status> {
        let mut to = request.up_to_seq;
        if let Some(time) = request.up_to_time {
            let behind = self.store.seq_from_time(time).map_err(|_| UNAVAILABLE)?;
            if behind <= self.store.state().first_seq {
                return Err(NO_RESULTS);
            }
            to = behind - 1;
        }
        if to == 0 {
            to = self.store.state().last_seq;
        }
        // Here no subject is none, not all.
        let subjects = request.multi_last.iter().filter(|subject| !subject.is_empty());
        let filters: Vec<Filter> = subjects.map(|subject| Filter::new(subject.as_bytes())).collect();
        if filters.is_empty() {
            return Err(NO_RESULTS);
        }
        Ok(LastSteps::new(filters, to))
    }

    fn get_multi(
        &mut self,
        request: &MsgGetRequest,
        reply: &[u8],
        context: &mut StreamContext<'_>,
    ) -> Result<(), Status> {
        let LastSteps { filters, to, .. } = self.plan_multi(request)?;
        let mut seqs = match self.store.multi_last(&filters, to, MULTI_MAX) {
            Ok(seqs) => seqs,
            Err(store::Error::TooManyResults { .. }) => return Err("413 Too Many Results"),
            Err(_) => return Err(UNAVAILABLE),
        };
        if seqs.is_empty() {
            return Err(NO_RESULTS);
        }
        // The page after the last result is an empty batch.
        seqs.retain(|seq| *seq >= request.seq);
        let bytes_max = bytes_max(request, context);
        let mut progress = Progress { pending: seqs.len() as u64, ..Progress::default() };
        for seq in seqs {
            if !is_found(self.store.load_seq_into(seq, self.loaded))? {
                return Err(NOT_FOUND);
            }
            progress.pending -= 1;
            let is_full = self.send_step(reply, &mut progress, false, context) >= bytes_max;
            if is_full || (request.batch > 0 && progress.sent >= request.batch.unsigned_abs()) {
                break;
            }
        }
        send_end(reply, &progress, Some(to), context);
        Ok(())
    }

    /// Sends the loaded message of a batch; returns how many bytes were sent so far.
    fn send_step(
        &self,
        reply: &[u8],
        progress: &mut Progress,
        no_headers: bool,
        context: &mut StreamContext<'_>,
    ) -> usize {
        self.send_loaded(reply, Some(progress), no_headers, context);
        let loaded = &self.loaded;
        progress.last_seq = loaded.seq;
        progress.sent += 1;
        progress.sent_bytes += loaded.subject.len() + loaded.headers.len() + loaded.payload.len();
        progress.sent_bytes
    }

    fn send_loaded(
        &self,
        reply: &[u8],
        progress: Option<&Progress>,
        no_headers: bool,
        context: &mut StreamContext<'_>,
    ) {
        let loaded = &self.loaded;
        let name = self.config.name.as_bytes();
        context.outputs.send_with(reply, b"", |body| {
            let start = body.len();
            if !no_headers {
                let mut fields = FieldWriter::begin(body, &loaded.headers);
                fields.add_text(headers::STREAM, name);
                fields.add_text(headers::SUBJECT, &loaded.subject);
                fields.add_number(headers::SEQUENCE, loaded.seq);
                fields.add_text(headers::TIME_STAMP, loaded.timestamp.to_text().as_bytes());
                if let Some(progress) = progress {
                    fields.add_number(headers::NUM_PENDING, progress.pending);
                    fields.add_number(headers::LAST_SEQUENCE, progress.last_seq);
                }
                fields.end();
            }
            let length = body.len() - start;
            body.extend_from_slice(&loaded.payload);
            length
        });
    }
}

/// Whether the parts of a request go together.
fn check_request(request: &MsgGetRequest) -> Result<(), Status> {
    let has_seq = request.seq > 0;
    let has_last = !request.last_by_subj.is_empty();
    let has_next = !request.next_by_subj.is_empty();
    let has_multi = !request.multi_last.is_empty();
    let has_start = request.start_time.is_some();
    if !(has_seq || has_last || has_next || has_multi || has_start) {
        return Err(EMPTY);
    }
    let is_bad = (has_seq && (has_last || has_start))
        || (has_last && (has_start || has_next || has_multi || request.batch > 0))
        || (has_next && has_multi)
        || (request.up_to_seq > 0 && request.up_to_time.is_some());
    if is_bad { Err(BAD) } else { Ok(()) }
}

fn bytes_max(request: &MsgGetRequest, context: &StreamContext<'_>) -> usize {
    match usize::try_from(request.max_bytes) {
        Ok(0) => context.environment.publish_limits().get_bytes_max,
        Ok(max) => max,
        // A negative limit is reached with the first message.
        Err(_) => 0,
    }
}

fn is_found(loaded: store::Result<bool>) -> Result<bool, Status> {
    loaded.map_err(|_| UNAVAILABLE)
}

/// Tells who asks that nobody is there to answer, as a server does for subjects without subscriptions.
pub(super) fn send_no_responders(input: &Input<'_>, context: &mut StreamContext<'_>) {
    if input.reply.is_empty() {
        return;
    }
    context.outputs.send_with(input.reply, b"", |bytes| {
        let start = bytes.len();
        for part in [b"NATS/1.0 503\r\nNats-Subject: ", input.subject, b"\r\n\r\n"] {
            bytes.extend_from_slice(part);
        }
        bytes.len() - start
    });
}

pub(super) fn send_status(reply: &[u8], status: Status, context: &mut StreamContext<'_>) {
    context.outputs.send_with(reply, b"", |body| {
        for part in ["NATS/1.0 ", status, "\r\n\r\n"] {
            body.extend_from_slice(part.as_bytes());
        }
        "NATS/1.0 \r\n\r\n".len() + status.len()
    });
}

fn send_end(reply: &[u8], progress: &Progress, up_to: Option<u64>, context: &mut StreamContext<'_>) {
    context.outputs.send_with(reply, b"", |body| {
        let start = body.len();
        body.extend_from_slice(b"NATS/1.0 204 EOB\r\n");
        let up_to = up_to.map(|seq| (headers::UP_TO_SEQUENCE, seq));
        let fields = [(headers::NUM_PENDING, progress.pending), (headers::LAST_SEQUENCE, progress.last_seq)];
        for (name, value) in fields.into_iter().chain(up_to) {
            body.extend_from_slice(name.as_bytes());
            body.extend_from_slice(b": ");
            write_decimal(body, value);
            body.extend_from_slice(b"\r\n");
        }
        body.extend_from_slice(b"\r\n");
        body.len() - start
    });
}
