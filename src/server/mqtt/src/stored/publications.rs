//! The messages of a client on their way into streams. They are acknowledged in order, each when it is stored.
//!
//! When a leader changes, those without a response are sent again in order, and the client's next ones wait for them.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::Ordering;
use std::time::Duration;

use clock::Moment;
use jetstream_api::{ErrorCode, PubAck};
use server_core::Batch;

use super::copies::Copies;
use super::loads::{Counted, KeptMessage, Unreleased};
use super::resumed_releases::{LiveMessage, Outcome, ResumedReleases};
use super::{Failure, StoredSession, unreleased_prefix};
use crate::account_sessions::AccountSessions;
use crate::codec::{AckKind, Reason, Version, encode};
use crate::election::Leaders;
use crate::names::{MESSAGES, RETAINED, RETAINED_STREAM, UNRELEASED_STREAM};
use crate::publication::Publication;
use crate::requests::{Error, Purpose, REPEAT_PAUSE, Request, Requests, Response, Tag};
use crate::sparkplug;

/// Publications in progress at most; then the client's bytes wait. Also the Receive Maximum of MQTT 5.
pub(crate) const IN_PROGRESS_MAX: u16 = 1024;
const IN_PROGRESS_BYTES_MAX: usize = 4 << 20;

/// How often the leaders are looked at while a response is missing.
const CHECK_PAUSE: Duration = Duration::from_millis(250);

/// What the client receives in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Receipt {
    None,
    Ack(AckKind, u16, Reason),
    Ping,
}

/// A message among the unreleased ones, to be deleted when the rest is stored.
#[derive(Debug)]
pub(crate) struct Released {
    seq: u64,
    /// When its deletion is sent again, unless a leader changes before.
    repeat_at: Moment,
    _counted: Counted,
}

impl Released {
    pub(crate) fn new(seq: u64, counted: Counted) -> Self {
        Self { seq, repeat_at: Moment::default(), _counted: counted }
    }
}

#[derive(Debug)]
struct Pending {
    receipt: Receipt,
    /// One bit for each [`Purpose`] whose response is missing.
    awaited: u16,
    /// Its copies in importing accounts that have not ended.
    copies: usize,
    deadline: Moment,
    /// Until the release of a message with QoS 2, also the bytes of its headers.
    payload_bytes: usize,
    released: Option<Released>,
    /// A message with QoS 2 that is being stored until its release.
    kept: Option<KeptMessage>,
    /// The requests that store it, if they can be lost.
    requests: Vec<(Purpose, Request)>,
    /// When a missing response is looked into.
    check_at: Option<Moment>,
}

impl Pending {
    fn new(receipt: Receipt) -> Self {
        Self {
            receipt,
            awaited: 0,
            copies: 0,
            deadline: Moment::default(),
            payload_bytes: 0,
            released: None,
            kept: None,
            requests: Vec::new(),
            check_at: None,
        }
    }

    /// Waits for the response to a request that has just been sent.
    fn expect(&mut self, purpose: Purpose, request: Option<Request>, account: &AccountSessions, now: Moment) {
        self.awaited |= bit(purpose);
        self.requests.extend(request.map(|request| (purpose, request)));
        self.deadline = now + account.server.timeout;
        self.check_at = account.may_lose_requests.then(|| now + CHECK_PAUSE);
    }

    fn is_stored(&self) -> bool {
        self.awaited == 0 && self.copies == 0
    }

    /// Starts to delete the released message when all else is stored.
    ///
    /// It is the only copy until then: the client has its PUBREC, and repeats only the PUBREL. If the deletion came
    /// first, a kill in between would lose the message.
    fn end_release(&mut self, batch: &mut Batch, requests: &Requests, number: u64) {
        if self.is_stored() && self.released.is_some() {
            self.delete_released(batch, requests, number);
            self.expect(Purpose::Deletion, None, &requests.account, batch.now.mono);
        }
    }

    /// Deletes the released message, if there is one.
    fn delete_released(&mut self, batch: &mut Batch, requests: &Requests, number: u64) {
        if let Some(released) = &mut self.released {
            released.repeat_at = batch.now.mono + REPEAT_PAUSE;
            requests.delete_message(batch, UNRELEASED_STREAM, released.seq, Some(Purpose::Deletion.tag(number)));
        }
    }
}

const fn bit(purpose: Purpose) -> u16 {
    1 << purpose as u8
}

/// A message was not stored.
#[derive(Debug)]
pub(crate) struct Problem {
    pub(crate) failure: Failure,
    /// The client cannot be told, and must not receive an acknowledgement.
    pub(crate) is_fatal: bool,
}

#[derive(Debug)]
pub(crate) struct Publications {
    version: Version,
    /// Whether stored messages name their session, because its subscriptions can have No Local.
    pub(crate) names_sender: bool,
    /// The user that retained messages name.
    user: Box<str>,
    pending: VecDeque<Pending>,
    /// The number of the first one.
    first: u64,
    pending_bytes: usize,
    copies: Copies,
    leaders: Leaders,
    /// Whether the leaders have changed, or one has rejected a request for its election, since the requests were last sent.
    may_be_lost: bool,
    /// The packet IDs with QoS 2 that the client has used on this connection and not released.
    pub(crate) unreleased: BTreeMap<u16, Unreleased>,
    pub(crate) resumed: ResumedReleases,
}

impl Publications {
    pub(crate) fn new(version: Version, user: &str) -> Self {
        Self {
            version,
            names_sender: version == Version::V5,
            user: user.into(),
            pending: VecDeque::new(),
            first: 0,
            pending_bytes: 0,
            copies: Copies::default(),
            leaders: Leaders::default(),
            may_be_lost: false,
            unreleased: BTreeMap::new(),
            resumed: ResumedReleases::default(),
        }
    }

    pub(crate) fn user(&self) -> &str {
        &self.user
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    #[inline]
    pub(crate) fn is_full(&self) -> bool {
        self.pending.len() >= IN_PROGRESS_MAX.into() || self.pending_bytes >= IN_PROGRESS_BYTES_MAX
    }

    pub(crate) fn deadline(&self) -> Option<Moment> {
        let oldest = self.pending.iter().find(|pending| pending.awaited != 0);
        let own = oldest.map(|oldest| oldest.check_at.map_or(oldest.deadline, |at| at.min(oldest.deadline)));
        own.into_iter().chain(self.copies.deadline()).min()
    }

    /// Whether another message could reach a new leader, and overtake those that were lost with the old one.
    #[inline]
    pub(crate) fn could_be_overtaken(&self, account: &AccountSessions) -> bool {
        !self.pending.is_empty() && (self.may_be_lost || self.leaders.may_have_changed(account))
    }

    /// Sends none of the present messages again. The client does that, and a late copy would follow its newer ones.
    pub(crate) fn end_repeats(&mut self) {
        self.copies = Copies::default();
        for pending in &mut self.pending {
            pending.requests = Vec::new();
            if std::mem::take(&mut pending.copies) > 0 {
                pending.receipt = Receipt::None;
                pending.released = None;
            }
        }
    }

    /// Whether a release of this packet ID is in progress.
    pub(crate) fn is_releasing(&self, id: u16) -> bool {
        self.pending.iter().any(|pending| pending.receipt == Receipt::Ack(AckKind::Complete, id, Reason::Success))
    }

    /// Queues a receipt for which nothing is stored.
    pub(crate) fn respond(&mut self, receipt: Receipt) {
        self.pending.push_back(Pending::new(receipt));
    }

    /// Starts a publication whose requests are about to be sent.
    fn begin(&mut self, account: &AccountSessions, receipt: Receipt) -> Pending {
        if self.pending.iter().all(|pending| pending.awaited == 0) {
            self.leaders.note(account);
            self.may_be_lost = false;
        }
        Pending::new(receipt)
    }

    fn tag(&self, purpose: Purpose) -> Option<(&'static str, Tag)> {
        Some(("MS", purpose.tag(self.first + self.pending.len() as u64)))
    }

    fn push(&mut self, pending: Pending) {
        self.pending_bytes += pending.payload_bytes;
        self.pending.push_back(pending);
    }

    /// Stores a message as the retained one and for consumers, as its flags say; the latter also in importing accounts.
    ///
    /// Returns the header line that names those accounts, for the live message. It is empty if there are none.
    pub(crate) fn store(
        &mut self,
        batch: &mut Batch,
        session: &StoredSession,
        message: &Publication<'_>,
        receipt: Receipt,
        released: Option<Released>,
    ) -> Vec<u8> {
        let requests = &session.requests;
        let now = batch.now.wall;
        let mut pending = self.begin(&requests.account, receipt);
        // The ID keeps a repeated release from storing the message twice, and from replacing a newer retained message. The message
        // also reaches the streams of other domains, which have the same sequences.
        let seq = released.as_ref().map(|released| released.seq);
        let id = seq.map(|seq| match requests.account.location.domain.as_str() {
            "" => format!("q2-{seq}"),
            domain => format!("q2-{seq}-{domain}"),
        });
        let certificate;
        let mut retained = message.is_retained.then_some(*message);
        if sparkplug::is_birth(message.subject) {
            certificate = [sparkplug::CERTIFICATES, message.subject].concat();
            // Observed: nats-server 2.15.1 retains nothing of a birth that has the RETAIN flag, which Sparkplug forbids.
            retained =
                (!message.is_retained).then_some(Publication { subject: &certificate, is_retained: true, ..*message });
            if retained.is_some() && !message.payload.is_empty() {
                requests.announce(batch, &certificate, |_| {}, message.payload);
            }
        }
        if let Some(retained) = retained {
            let server = &requests.account.server;
            let view = server.published.view();
            let headers = |out: &mut Vec<u8>| {
                retained.write_retained(out, &server.hash, view.cluster(), &self.user, id.as_deref(), now)
            };
            let subject = [RETAINED.as_bytes(), retained.subject];
            let request =
                requests.send_repeatable(batch, subject, self.tag(Purpose::Retained), headers, message.payload);
            pending.expect(Purpose::Retained, request, &requests.account, batch.now.mono);
        }
        let mut line = Vec::new();
        if message.qos.is_acknowledged() {
            let from = self.names_sender.then_some(session.hash.as_str());
            let headers = |out: &mut Vec<u8>| message.write_stored(out, from, id.as_deref(), now);
            let subject = [MESSAGES.as_bytes(), message.subject];
            let request =
                requests.send_repeatable(batch, subject, self.tag(Purpose::Message), headers, message.payload);
            pending.expect(Purpose::Message, request, &requests.account, batch.now.mono);
            let number = self.first + self.pending.len() as u64;
            (pending.copies, line) = self.copies.store(batch, requests, message, number, seq);
        }
        self.push(Pending { payload_bytes: message.payload.len(), released, ..pending });
        line
    }

    /// Keeps the message of the last [`Self::store`] from live subscribers, as [`ResumedReleases`] describes.
    pub(crate) fn hold_live(&mut self, message: LiveMessage, is_resumed: bool) {
        self.resumed.push(self.first + self.pending.len() as u64 - 1, message, is_resumed);
    }

    /// Takes the responses of importing accounts, and repeats or drops the copies without one.
    #[inline]
    pub(crate) fn advance_copies(&mut self, batch: &mut Batch, requests: &Requests) {
        for number in self.copies.advance(batch) {
            let index = number.checked_sub(self.first).and_then(|index| usize::try_from(index).ok());
            if let Some(pending) = index.and_then(|index| self.pending.get_mut(index)) {
                pending.copies -= 1;
                pending.end_release(batch, requests, number);
            }
        }
    }

    /// Stores a message with QoS 2 until its release.
    ///
    /// A client that misses the PUBREC sends the message again with the same packet ID. The ID is part of the subject,
    /// and the stream keeps one message on each, so the repetition is rejected instead of being published a second
    /// time.
    pub(crate) fn store_unreleased(
        &mut self,
        batch: &mut Batch,
        session: &StoredSession,
        message: &Publication<'_>,
        original: &[u8],
        id: u16,
    ) {
        let requests = &session.requests;
        let subject = format!("{}{id}", unreleased_prefix(&session.record.client_id));
        let mut pending = self.begin(&requests.account, Receipt::Ack(AckKind::Received, id, Reason::Success));
        let mut block = Vec::new();
        message.write_unreleased(&mut block, original);
        pending.kept = KeptMessage::new(&requests.account.server.releases, &block, message.payload, batch.now.mono);
        let headers = |out: &mut Vec<u8>| out.extend_from_slice(&block);
        let tag = self.tag(Purpose::Unreleased);
        let request = requests.send_repeatable(batch, [subject.as_bytes(), b""], tag, headers, message.payload);
        pending.expect(Purpose::Unreleased, request, &requests.account, batch.now.mono);
        self.unreleased.entry(id).or_default();
        self.push(Pending { payload_bytes: block.len() + message.payload.len(), ..pending });
    }

    /// Deletes an unreleased message without publishing it.
    pub(crate) fn discard(&mut self, batch: &mut Batch, requests: &Requests, released: Released, receipt: Receipt) {
        let mut pending = Pending { released: Some(released), ..self.begin(&requests.account, receipt) };
        pending.delete_released(batch, requests, self.first + self.pending.len() as u64);
        pending.expect(Purpose::Deletion, None, &requests.account, batch.now.mono);
        self.push(pending);
    }

    pub(crate) fn handle_response(
        &mut self,
        batch: &mut Batch,
        requests: &Requests,
        response: &Response,
    ) -> Option<Problem> {
        let Tag { purpose, number } = response.tag;
        let index = usize::try_from(number.checked_sub(self.first)?).ok()?;
        let pending = self.pending.get_mut(index).filter(|pending| pending.awaited & bit(purpose) != 0)?;
        let is_kept = pending.requests.iter().any(|(of_request, _)| *of_request == purpose);
        if (is_kept || (purpose == Purpose::Deletion && pending.check_at.is_some())) && response.is_temporary_error() {
            self.may_be_lost |= is_kept;
            if let Some(released) = &mut pending.released {
                released.repeat_at = batch.now.mono;
            }
            return None;
        }
        pending.awaited &= !bit(purpose);
        pending.requests.retain(|(of_request, _)| *of_request != purpose);
        if purpose == Purpose::Message && !self.resumed.is_empty() {
            self.resumed.handle_outcome(number, outcome_of(response));
        }
        let mut problem = None;
        match response.check() {
            Ok(()) if purpose == Purpose::Retained && pending.payload_bytes == 0 => {
                // The marker has replaced the retained message, and other servers have seen it.
                if let Ok(PubAck { seq, .. }) = response.decode() {
                    requests.delete_message(batch, RETAINED_STREAM, seq, None);
                }
            }
            Ok(()) if purpose == Purpose::Unreleased => {
                if let Receipt::Ack(_, id, _) = pending.receipt
                    && let Some(unreleased) = self.unreleased.get_mut(&id)
                {
                    let kept = pending.kept.take().and_then(|kept| with_sequence(kept, response, &requests.account));
                    *unreleased = Unreleased { bytes: Some(pending.payload_bytes), kept };
                }
            }
            Ok(()) => {}
            Err(error) if purpose == Purpose::Unreleased && error.is_subject_taken() => {}
            Err(Error::Refused(error)) if purpose == Purpose::Deletion && is_gone(&error) => {}
            Err(source) => {
                // A reason code would free the packet ID, and the next message with that ID would release this one.
                let is_open = matches!(&source, Error::Refused(error) if error.leaves_outcome_open());
                let mut is_fatal = is_open || purpose != Purpose::Retained;
                if let Receipt::Ack(kind, id, reason) = &mut pending.receipt
                    && !is_open
                    && self.version == Version::V5
                    && *kind != AckKind::Complete
                {
                    *reason = Reason::Unspecified;
                    is_fatal = false;
                    self.unreleased.remove(id);
                }
                if is_fatal {
                    // The client sends it again, and its release then finds the message.
                    pending.receipt = Receipt::None;
                    pending.released = None;
                }
                let action = if purpose == Purpose::Retained { "store a retained message" } else { "store a message" };
                problem = Some(Problem { failure: Failure { action: action.to_owned(), source }, is_fatal });
            }
        }
        if purpose != Purpose::Deletion {
            pending.end_release(batch, requests, number);
        }
        problem
    }

    /// Sends again what may have been lost. A message is only repeated after an election, because the same leader would store it
    /// twice.
    fn repeat(&mut self, batch: &mut Batch, requests: &Requests) {
        let account = &requests.account;
        self.may_be_lost |= self.leaders.have_changed(account);
        let mut all = self.pending.iter().flat_map(|pending| &pending.requests);
        let repeats =
            self.may_be_lost && all.all(|(_, request)| account.state.interest.has_interest(request.subject()));
        self.may_be_lost &= !repeats;
        if repeats {
            self.resumed.record_repeat();
        }
        for (number, pending) in (self.first..).zip(&mut self.pending) {
            for (_, request) in pending.requests.iter().filter(|_| repeats) {
                requests.repeat(batch, request);
            }
            let is_due = pending.released.as_ref().is_some_and(|released| released.repeat_at <= batch.now.mono);
            if pending.awaited == bit(Purpose::Deletion) && (repeats || is_due) {
                pending.delete_released(batch, requests, number);
            }
            pending.check_at = Some(batch.now.mono + CHECK_PAUSE);
        }
    }

    /// Repeats the requests that may have been lost, or drops all publications if a response is overdue.
    ///
    /// Dropped ones get no receipt, because they may not be stored. A client keeps what is not acknowledged, and sends
    /// it again when it resumes its session.
    pub(crate) fn check_deadline(&mut self, batch: &mut Batch, requests: &Requests) -> Result<(), Failure> {
        let now = batch.now.mono;
        if self.pending.is_empty() {
            self.pending = VecDeque::new();
            self.copies.release_memory();
        }
        let Some(oldest) = self.pending.iter().find(|pending| pending.awaited != 0) else { return Ok(()) };
        if oldest.deadline > now {
            if oldest.check_at.is_some_and(|at| at <= now) {
                self.repeat(batch, requests);
            }
            return Ok(());
        }
        self.first += self.pending.len() as u64;
        self.pending = VecDeque::new();
        self.pending_bytes = 0;
        self.resumed.end_waiting();
        self.copies = Copies::default();
        requests.account.has_streams.store(false, Ordering::Relaxed);
        Err(Failure { action: "store a message".to_owned(), source: Error::Timeout })
    }

    /// Appends the packets that are due, and passes each receipt to `note`.
    ///
    /// A client forgets a message when it has its PUBACK or PUBREC. If that left before the stream's own
    /// acknowledgement, a crash would lose a message that the client never sends again. MQTT also requires the order of
    /// the packets, so a later receipt waits for an earlier one.
    pub(crate) fn write_receipts(&mut self, out: &mut Vec<u8>, note: impl Fn(Receipt)) {
        while let Some(pending) = self.pending.pop_front_if(|pending| pending.is_stored()) {
            self.first += 1;
            self.pending_bytes -= pending.payload_bytes;
            match pending.receipt {
                Receipt::None => {}
                Receipt::Ack(kind, id, reason) => encode::ack(out, self.version, kind, id, reason),
                Receipt::Ping => out.extend_from_slice(&encode::PING_RESPONSE),
            }
            note(pending.receipt);
        }
    }
}

fn outcome_of(response: &Response) -> Outcome {
    match response.check() {
        Ok(()) if response.decode::<PubAck>().is_ok_and(|ack| ack.duplicate) => Outcome::Duplicate,
        Ok(()) => Outcome::Stored,
        Err(Error::Refused(error)) if !error.leaves_outcome_open() => Outcome::Rejected,
        Err(_) => Outcome::Unknown,
    }
}

/// Gives a kept message the sequence of its acknowledgement. The stream of another domain may have responded first, and deleting
/// that sequence here would remove the message of another client.
fn with_sequence(mut kept: KeptMessage, response: &Response, account: &AccountSessions) -> Option<KeptMessage> {
    let ack: PubAck = response.decode().ok()?;
    kept.message.seq = ack.seq;
    (ack.seq > 0 && ack.stream == UNRELEASED_STREAM && ack.domain == account.location.domain).then_some(kept)
}

/// Whether an error only says that the message has been deleted before.
pub(super) fn is_gone(error: &jetstream_api::ApiError) -> bool {
    error.is(ErrorCode::SequenceNotFound)
        || (error.is(ErrorCode::StreamMsgDeleteFailed) && error.description.contains("no message found"))
}
