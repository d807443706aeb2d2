//! The retained messages of new subscriptions, read from their stream one page at a time.
//!
//! The next page is requested when the client has taken the last one, so no more than a page is in memory, and a hash of each
//! topic that has been read.
//!
//! A message that was stored after the subscription is *late*. It may have replaced one that the scan has not reached, and no
//! live message comes with it if a source or a NATS client has stored it. So it is sent too, unless its topic has been read
//! already or the client is known to get the live message.
//!
//! In a cluster, pages come from a replica, which may lag. A scan starts when it has the leader's last message.
//!
//! A lagging replica could return an older value of a topic, or none. No live message would correct that, because the
//! newer value was published before the subscription.

use std::collections::VecDeque;
use std::hash::BuildHasher;
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use data_encoding::BASE64;
use hashbrown::{HashMap, HashSet};
use jetstream_api::headers::{NUM_PENDING, SEQUENCE, STREAM_SOURCE, SUBJECT};
use protocol::HeaderBlock;
use serde::Deserialize;
use serde_json::json;
use server_core::{Batch, Connection};

use crate::codec::Qos;
use crate::names::{RETAINED, RETAINED_STREAM, header};
use crate::outgoing::{Item, Outgoing, Rule};
use crate::properties::number;
use crate::requests::{Error, Purpose, REPEAT_PAUSE, Requests, Response};

const PAGE_MESSAGES_MAX: usize = 1024;
const PAGE_BYTES_MAX: usize = 256 * 1024;

/// The wait between two pages, in which the thread serves its other connections.
const PAGE_PAUSE: Duration = Duration::from_micros(100);

/// The same pause follows this many requests for subscriptions with few messages.
const REQUESTS_PER_PAUSE: u64 = 256;

/// The wait while the client has not read the last page.
const BACKLOG_PAUSE: Duration = Duration::from_millis(5);

/// How long a scan waits for a replica that lags. The leader's last message may have been removed meanwhile.
const LAG_MAX: Duration = Duration::from_secs(1);

/// How many times the late messages that it finds first a scan reads at most. Otherwise, fast publishers would never let it end.
const LATE_ROUNDS_MAX: u64 = 8;

/// The statuses of a direct get.
const END_OF_BATCH: u16 = 204;
const NOT_FOUND: u16 = 404;

#[derive(Debug)]
struct Scan {
    rule: Arc<Rule>,
    next_seq: u64,
    /// The last sequence of the stream at the time of the subscription, once it is known.
    last_seq: Option<u64>,
    /// The hashes of the subjects that have been read.
    seen: HashSet<u64>,
    /// How many more messages may be read, once only late ones are left.
    late_left: Option<u64>,
    is_read: bool,
}

impl Scan {
    /// The message with this sequence, if the client is to get it.
    fn take(&mut self, seq: u64, response: Response, requests: &Requests) -> Option<Retained> {
        self.late_left = self.late_left.map(|left| left.saturating_sub(1));
        let is_late = self.last_seq.is_none_or(|last| seq > last);
        let message = read(response, requests, is_late)?;
        let hash = self.seen.hasher().hash_one(&message.subject);
        (self.seen.insert(hash) || !is_late).then_some(message)
    }

    /// Takes the end of a page, after which the stream has `pending` more messages for the subscription.
    fn end_page(&mut self, pending: u64) -> Result<(), Error> {
        if self.last_seq.is_some_and(|last| self.next_seq > last) {
            self.late_left.get_or_insert(pending.max(PAGE_MESSAGES_MAX as u64).saturating_mul(LATE_ROUNDS_MAX));
        }
        self.is_read = pending == 0 || self.late_left == Some(0);
        if self.is_read && pending > 0 { Err(Error::Outpaced) } else { Ok(()) }
    }
}

#[derive(Debug)]
struct Retained {
    subject: Vec<u8>,
    headers: Vec<u8>,
    payload: Vec<u8>,
    qos: Qos,
    /// It is late, and has not been compared with the live messages that wait.
    may_be_live: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Request {
    /// The last sequence according to the stream's leader.
    LeaderSequence,
    LastSequence,
    /// A page of the first scan.
    Page,
}

#[derive(Debug, Default)]
pub(crate) struct RetainedScans {
    scans: VecDeque<Scan>,
    /// By ID. A scan whose rule is not here has been cancelled; the first one never is.
    wanted: HashMap<Box<str>, Arc<Rule>>,
    /// Messages of the first scan.
    page: VecDeque<Retained>,
    /// With its deadline.
    request: Option<(Request, Moment)>,
    /// When it is sent again, and its body, if it can be lost.
    repeat: Option<(Moment, String)>,
    number: u64,
    not_before: Option<Moment>,
    /// The last sequence of the leader, and until when the replica may take to reach it.
    awaited: Option<(u64, Moment)>,
}

impl RetainedScans {
    pub(crate) fn is_empty(&self) -> bool {
        self.scans.is_empty()
    }

    /// Whether JetStream is being waited for, and not the client.
    #[inline]
    pub(crate) fn is_reading(&self) -> bool {
        self.request.is_some()
    }

    pub(crate) fn deadline(&self) -> Option<Moment> {
        let repeat_at = self.repeat.as_ref().map(|(at, _)| *at);
        self.request.map(|(_, at)| repeat_at.map_or(at, |repeat_at| repeat_at.min(at))).or(self.not_before)
    }

    pub(crate) fn start(&mut self, rule: Arc<Rule>) {
        self.cancel(&rule.id);
        // A sequence that was asked for earlier could miss messages.
        self.request.take_if(|(request, _)| *request != Request::Page);
        self.awaited = None;
        self.wanted.insert(rule.id.clone(), Arc::clone(&rule));
        self.scans.push_back(Scan {
            rule,
            next_seq: 1,
            last_seq: None,
            seen: HashSet::new(),
            late_left: None,
            is_read: false,
        });
    }

    pub(crate) fn cancel(&mut self, id: &str) {
        if self.scans.front().is_some_and(|scan| *scan.rule.id == *id) {
            self.page = VecDeque::new();
            self.request = None;
            self.not_before = None;
        }
        self.end_scan(id);
    }

    fn end_scan(&mut self, id: &str) {
        self.wanted.remove(id);
        let is_wanted = |scan: &Scan| self.wanted.get(&scan.rule.id).is_some_and(|rule| Arc::ptr_eq(rule, &scan.rule));
        while self.scans.pop_front_if(|scan| !is_wanted(scan)).is_some() {}
        if self.scans.len() > 2 * self.wanted.len() {
            self.scans.retain(is_wanted);
        }
        if self.scans.is_empty() {
            *self = Self { number: self.number, ..Self::default() };
        }
    }

    fn abandon(&mut self, error: Error) -> Error {
        *self = Self { number: self.number, ..Self::default() };
        error
    }

    /// Repeats a request that may have been lost, and ends all scans if its response is overdue.
    pub(crate) fn check_deadline(&mut self, batch: &mut Batch, requests: &Requests) -> Result<(), Error> {
        let Some((request, deadline)) = self.request else { return Ok(()) };
        let now = batch.now.mono;
        if deadline <= now {
            return Err(self.abandon(Error::Timeout));
        }
        if let Some((_, body)) = self.repeat.take_if(|(at, _)| *at <= now) {
            self.call(batch, requests, request, body);
        }
        Ok(())
    }

    /// Sends what the client takes, and requests more.
    pub(crate) fn advance(
        &mut self,
        batch: &mut Batch,
        requests: &Requests,
        outgoing: &Outgoing,
        connection: &Arc<Connection>,
    ) {
        self.not_before.take_if(|at| *at <= batch.now.mono);
        while self.request.is_none()
            && let Some(scan) = self.scans.front()
        {
            if self.scans.back().is_some_and(|last| last.last_seq.is_none()) {
                if self.awaited.is_some() && self.not_before.is_some() {
                    return;
                }
                let asks_leader = self.awaited.is_none() && requests.account.server.is_clustered();
                let request = if asks_leader { Request::LeaderSequence } else { Request::LastSequence };
                return self.send(batch, requests, request, &json!({"last_by_subj": format!("{RETAINED}>")}));
            }
            if self.page.back().is_some_and(|last| last.may_be_live) {
                let deliveries = outgoing.lock();
                let live = deliveries.waiting_retained(&scan.rule, batch.now.wall);
                self.page
                    .retain_mut(|it| !(std::mem::take(&mut it.may_be_live) && live.contains(it.subject.as_slice())));
            }
            let items = self.page.iter().map(|Retained { subject, headers, payload, qos, .. }| {
                (Item { subject, reply: b"", headers, payload, ack: b"" }, *qos)
            });
            let done = outgoing.lock().send_retained(batch, connection, &scan.rule, items);
            self.page.drain(..done);
            if !self.page.is_empty() || self.not_before.is_some() {
                return;
            }
            if scan.is_read || scan.last_seq == Some(0) {
                let rule = Arc::clone(&scan.rule);
                self.end_scan(&rule.id);
            } else if scan.next_seq > 1
                && connection.outbound.pending_bytes() > PAGE_BYTES_MAX.min(connection.outbound.stall_mark() / 2)
            {
                self.not_before = Some(batch.now.mono + BACKLOG_PAUSE);
                return;
            } else {
                let filter = format!("{RETAINED}{}", scan.rule.subject);
                let bytes_max = PAGE_BYTES_MAX.min(connection.outbound.pending_max() / 4);
                let body = json!({"seq": scan.next_seq, "next_by_subj": filter, "batch": PAGE_MESSAGES_MAX, "max_bytes": bytes_max});
                self.send(batch, requests, Request::Page, &body);
            }
        }
    }

    fn send(&mut self, batch: &mut Batch, requests: &Requests, request: Request, body: &serde_json::Value) {
        self.number += 1;
        self.request = Some((request, batch.now.mono + requests.account.server.timeout));
        self.call(batch, requests, request, body.to_string());
    }

    fn call(&mut self, batch: &mut Batch, requests: &Requests, request: Request, body: String) {
        let reply = Some(("MG", Purpose::Page.tag(self.number)));
        let verb = if request == Request::LeaderSequence { "STREAM.MSG.GET" } else { "DIRECT.GET" };
        requests.call(batch, &format!("{verb}.{RETAINED_STREAM}"), reply, body.as_bytes());
        self.repeat = requests.account.may_lose_requests.then(|| (batch.now.mono + REPEAT_PAUSE, body));
    }

    /// Takes a message or the end of a page. After an error of JetStream, all scans have ended.
    pub(crate) fn handle_response(
        &mut self,
        response: Response,
        requests: &Requests,
        now: Moment,
    ) -> Result<(), Error> {
        let Some((request, _)) = self.request.filter(|_| response.tag.number == self.number) else { return Ok(()) };
        if request == Request::LeaderSequence {
            // Without a message or a leader, the replica has to do.
            let seq = response.decode::<serde_json::Value>().ok().and_then(|body| body["message"]["seq"].as_u64());
            self.request = None;
            self.not_before = None;
            self.awaited = Some((seq.unwrap_or(0), now + LAG_MAX));
            return Ok(());
        }
        let headers = HeaderBlock::new(&response.headers);
        let status = response.status();
        let seq = headers.appended(SEQUENCE).and_then(number::<u64>);
        if !matches!(status, Some(END_OF_BATCH | NOT_FOUND)) && seq.is_none() {
            if self.repeat.is_some() && response.is_temporary_error() {
                return Ok(());
            }
            return Err(self.abandon(response.check().err().unwrap_or(Error::Status(status.unwrap_or_default()))));
        }
        if request == Request::LastSequence {
            self.request = None;
            if self.awaited.is_some_and(|(awaited, until)| seq.unwrap_or(0) < awaited && now < until) {
                self.not_before = Some(now + BACKLOG_PAUSE);
                return Ok(());
            }
            self.awaited = None;
            for scan in &mut self.scans {
                scan.last_seq = scan.last_seq.or(Some(seq.unwrap_or(0)));
            }
            return Ok(());
        }
        let Some(scan) = self.scans.front_mut() else { return Ok(()) };
        if let Some(seq) = seq {
            // A repeated request returns messages a second time.
            let is_new = seq >= scan.next_seq;
            scan.next_seq = scan.next_seq.max(seq.saturating_add(1));
            if is_new && self.page.len() < PAGE_MESSAGES_MAX {
                self.page.extend(scan.take(seq, response, requests));
            }
            return Ok(());
        }
        self.request = None;
        let pending = headers.get(NUM_PENDING).and_then(number::<u64>).unwrap_or(0);
        self.not_before = (pending > 0 || self.number.is_multiple_of(REQUESTS_PER_PAUSE)).then(|| now + PAGE_PAUSE);
        scan.end_page(pending)
    }
}

/// A retained message as nats-server has stored it before it used headers.
#[derive(Deserialize)]
struct Legacy {
    msg: String,
    #[serde(default)]
    flags: u8,
}

/// The message in a response; `None` if it marks a deletion, its publisher has lost the permission for it, or this server has
/// published it since the subscription.
fn read(response: Response, requests: &Requests, is_late: bool) -> Option<Retained> {
    let Response { headers, mut payload, .. } = response;
    let subject = HeaderBlock::new(&headers).appended(SUBJECT)?.strip_prefix(RETAINED.as_bytes())?.to_vec();
    let mut flags = None;
    let mut origin = None;
    let mut cluster = None;
    let mut user = None;
    for (name, value) in HeaderBlock::new(&headers).fields() {
        match std::str::from_utf8(name).unwrap_or_default() {
            header::RETAINED_FLAGS => flags = std::str::from_utf8(value).ok(),
            header::RETAINED_ORIGIN => origin = Some(value),
            header::RETAINED_CLUSTER => cluster = std::str::from_utf8(value).ok(),
            header::RETAINED_SOURCE => user = std::str::from_utf8(value).ok(),
            _ => {}
        }
    }
    let server = &requests.account.server;
    if is_late && origin == Some(server.hash.as_bytes()) && HeaderBlock::new(&headers).get(STREAM_SOURCE).is_none() {
        return None;
    }
    let view = server.published.view();
    // The servers of a cluster have the same users; a leafnode or another cluster may have others under the same names.
    let knows_user = origin == Some(server.hash.as_bytes()) || (cluster.is_some() && cluster == view.cluster());
    if let Some(user) = user.filter(|_| knows_user) {
        // A certificate is published for the topic of its birth message.
        let published = subject.strip_prefix(crate::sparkplug::CERTIFICATES).unwrap_or(&subject);
        view.authenticator.may_still_publish(user, published).then_some(())?;
    }
    let flags = match flags {
        Some(flags) => u8::from_str_radix(flags, 16).ok()?,
        None => {
            let legacy: Legacy = serde_json::from_slice(&payload).ok()?;
            payload = BASE64.decode(legacy.msg.as_bytes()).ok()?;
            legacy.flags
        }
    };
    let qos = Qos::from_number(flags >> 1 & 3).filter(|_| !payload.is_empty())?;
    Some(Retained { subject, headers, payload, qos, may_be_live: is_late })
}
