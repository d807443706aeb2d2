//! The messages of a client on their way into streams. They are acknowledged in order, each when it is stored.

use std::collections::{BTreeSet, VecDeque};
use std::sync::atomic::Ordering;

use clock::Moment;
use jetstream_api::{ErrorCode, PubAck};
use server_core::Batch;

use super::{Failure, StoredSession};
use crate::codec::{AckKind, Reason, Version, encode};
use crate::names::{MESSAGES, RETAINED, RETAINED_STREAM, UNRELEASED, UNRELEASED_STREAM};
use crate::publication::Publication;
use crate::requests::{Error, Purpose, Requests, Response, Tag};
use crate::sparkplug;

/// Publications in progress at most; then the client's bytes wait. Also the Receive Maximum of MQTT 5.
pub(crate) const IN_PROGRESS_MAX: u16 = 1024;
const IN_PROGRESS_BYTES_MAX: usize = 4 << 20;

/// What the client receives in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Receipt {
    None,
    Ack(AckKind, u16, Reason),
    Ping,
}

#[derive(Debug)]
struct Pending {
    receipt: Receipt,
    /// One bit for each [`Purpose`] whose response is missing.
    awaited: u8,
    deadline: Moment,
    payload_bytes: usize,
    /// The sequence among the unreleased messages, to be deleted when the rest is stored.
    released: Option<u64>,
}

const fn bit(purpose: Purpose) -> u8 {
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
    /// The user that retained messages name.
    user: Box<str>,
    pending: VecDeque<Pending>,
    /// The number of the first one.
    first: u64,
    pending_bytes: usize,
    /// The packet IDs with QoS 2 that the client has used on this connection and not released.
    pub(crate) unreleased: BTreeSet<u16>,
}

impl Publications {
    pub(crate) fn new(version: Version, user: &str) -> Self {
        let (pending, unreleased) = (VecDeque::new(), BTreeSet::new());
        Self { version, user: user.into(), pending, first: 0, pending_bytes: 0, unreleased }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    #[inline]
    pub(crate) fn is_full(&self) -> bool {
        self.pending.len() >= IN_PROGRESS_MAX.into() || self.pending_bytes >= IN_PROGRESS_BYTES_MAX
    }

    pub(crate) fn deadline(&self) -> Option<Moment> {
        self.pending.iter().find(|pending| pending.awaited != 0).map(|pending| pending.deadline)
    }

    /// Whether a release of this packet ID is in progress.
    pub(crate) fn is_releasing(&self, id: u16) -> bool {
        self.pending.iter().any(|pending| pending.receipt == Receipt::Ack(AckKind::Complete, id, Reason::Success))
    }

    /// Queues a receipt for which nothing is stored.
    pub(crate) fn respond(&mut self, receipt: Receipt) {
        let pending = Pending { receipt, awaited: 0, deadline: Moment::default(), payload_bytes: 0, released: None };
        self.pending.push_back(pending);
    }

    fn tag(&self, purpose: Purpose) -> Option<(&'static str, Tag)> {
        Some(("MS", Tag(purpose, self.first + self.pending.len() as u64)))
    }

    fn push(&mut self, pending: Pending) {
        self.pending_bytes += pending.payload_bytes;
        self.pending.push_back(pending);
    }

    /// Stores a message as the retained one and for consumers, as its flags say.
    pub(crate) fn store(
        &mut self,
        batch: &mut Batch,
        session: &StoredSession,
        message: &Publication<'_>,
        receipt: Receipt,
        released: Option<u64>,
    ) {
        let (requests, now, mut awaited) = (&session.requests, batch.now.wall, 0);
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
            let headers =
                |out: &mut Vec<u8>| retained.write_retained(out, &requests.account.server.hash, &self.user, now);
            let subject = [RETAINED.as_bytes(), retained.subject];
            requests.send(batch, subject, self.tag(Purpose::Retained), headers, message.payload);
            awaited |= bit(Purpose::Retained);
        }
        if message.qos.is_acknowledged() {
            let from = (self.version == Version::V5).then_some(session.hash.as_str());
            let headers = |out: &mut Vec<u8>| message.write_stored(out, from, released, now);
            let subject = [MESSAGES.as_bytes(), message.subject];
            requests.send(batch, subject, self.tag(Purpose::Message), headers, message.payload);
            awaited |= bit(Purpose::Message);
        }
        let deadline = batch.now.mono + requests.account.server.timeout;
        self.push(Pending { receipt, awaited, deadline, payload_bytes: message.payload.len(), released });
    }

    /// Stores a message with QoS 2 until its release. The stream rejects a repeated one.
    pub(crate) fn store_unreleased(
        &mut self,
        batch: &mut Batch,
        session: &StoredSession,
        (message, original): (&Publication<'_>, &[u8]),
        id: u16,
    ) {
        let (requests, name) = (&session.requests, format!("{}.{id}", session.record.client_id));
        let headers = |out: &mut Vec<u8>| message.write_unreleased(out, original);
        requests.send(
            batch,
            [UNRELEASED.as_bytes(), name.as_bytes()],
            self.tag(Purpose::Unreleased),
            headers,
            message.payload,
        );
        self.unreleased.insert(id);
        self.push(Pending {
            receipt: Receipt::Ack(AckKind::Received, id, Reason::Success),
            awaited: bit(Purpose::Unreleased),
            deadline: batch.now.mono + requests.account.server.timeout,
            payload_bytes: message.payload.len(),
            released: None,
        });
    }

    /// Deletes an unreleased message without publishing it.
    pub(crate) fn discard(&mut self, batch: &mut Batch, requests: &Requests, seq: u64, receipt: Receipt) {
        requests.delete_message(batch, UNRELEASED_STREAM, seq, self.tag(Purpose::Deletion).map(|(_, tag)| tag));
        let deadline = batch.now.mono + requests.account.server.timeout;
        self.push(Pending { receipt, awaited: bit(Purpose::Deletion), deadline, payload_bytes: 0, released: None });
    }

    pub(crate) fn handle_response(
        &mut self,
        batch: &mut Batch,
        requests: &Requests,
        response: &Response,
    ) -> Option<Problem> {
        let Tag(purpose, number) = response.tag;
        let index = usize::try_from(number.checked_sub(self.first)?).ok()?;
        let pending = self.pending.get_mut(index).filter(|pending| pending.awaited & bit(purpose) != 0)?;
        pending.awaited &= !bit(purpose);
        let mut problem = None;
        match response.check() {
            Ok(()) if purpose == Purpose::Retained && pending.payload_bytes == 0 => {
                // The marker has replaced the retained message, and other servers have seen it.
                if let Ok(PubAck { seq, .. }) = response.decode() {
                    requests.delete_message(batch, RETAINED_STREAM, seq, None);
                }
            }
            Ok(()) => {}
            Err(Error::Refused(error)) if is_harmless(purpose, &error) => {}
            Err(source) => {
                // A reason code would free the packet ID, and the next message with that ID would release this one.
                let is_open = matches!(&source, Error::Refused(error) if error.leaves_outcome_open());
                let mut is_fatal = is_open || purpose != Purpose::Retained;
                if let Receipt::Ack(kind, id, reason) = &mut pending.receipt
                    && !is_open
                    && self.version == Version::V5
                    && *kind != AckKind::Complete
                {
                    (*reason, is_fatal) = (Reason::Unspecified, false);
                    self.unreleased.remove(id);
                }
                if is_fatal {
                    // The client sends it again, and its release then finds the message.
                    (pending.receipt, pending.released) = (Receipt::None, None);
                }
                let action = if purpose == Purpose::Retained { "store a retained message" } else { "store a message" };
                problem = Some(Problem { failure: Failure { action: action.to_owned(), source }, is_fatal });
            }
        }
        if let Some(seq) = pending.released.take_if(|_| pending.awaited == 0) {
            requests.delete_message(batch, UNRELEASED_STREAM, seq, Some(Tag(Purpose::Deletion, number)));
            (pending.awaited, pending.deadline) =
                (bit(Purpose::Deletion), batch.now.mono + requests.account.server.timeout);
        }
        problem
    }

    /// Drops all publications if a response is overdue.
    pub(crate) fn check_deadline(&mut self, now: Moment, requests: &Requests) -> Result<(), Failure> {
        if self.pending.is_empty() {
            self.pending = VecDeque::new();
        }
        if self.deadline().is_none_or(|at| at > now) {
            return Ok(());
        }
        self.first += self.pending.len() as u64;
        (self.pending, self.pending_bytes) = (VecDeque::new(), 0);
        requests.account.has_streams.store(false, Ordering::Relaxed);
        Err(Failure { action: "store a message".to_owned(), source: Error::Timeout })
    }

    /// Appends the packets that are due, and passes each receipt to `note`.
    pub(crate) fn write_receipts(&mut self, out: &mut Vec<u8>, note: impl Fn(Receipt)) {
        while let Some(pending) = self.pending.pop_front_if(|pending| pending.awaited == 0) {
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

/// Whether an error only says that the request has been carried out before.
fn is_harmless(purpose: Purpose, error: &jetstream_api::ApiError) -> bool {
    let is_repeated = error.is(ErrorCode::StreamStoreFailed) && error.description.contains("per subject");
    let is_gone = error.is(ErrorCode::SequenceNotFound)
        || (error.is(ErrorCode::StreamMsgDeleteFailed) && error.description.contains("no message found"));
    (purpose == Purpose::Unreleased && is_repeated) || (purpose == Purpose::Deletion && is_gone)
}
