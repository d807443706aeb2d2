//! The requests of a session to JetStream. They are the server's own, so no permission of the client applies.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use jetstream_api::{ApiError, ErrorCode, StoreFailure};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use server_core::{Batch, Message, publish_all};
use subject::subject::token_at;

use crate::account_sessions::AccountSessions;
use crate::mailbox::{Mail, Mailbox, Reader};
use crate::names::RESPONSES;
use crate::properties::{LINE_END, number};

/// The wait until a request that may have been lost with a leader is sent again.
pub(crate) const REPEAT_PAUSE: Duration = Duration::from_secs(1);

/// Has a consumer deliver a message again, to any member of its group.
pub(crate) const NAK: &[u8] = b"-NAK";

/// What a request is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// A step of a stored session.
    Step,
    /// Storing a message for consumers.
    Message,
    /// Storing a retained message.
    Retained,
    /// Storing a message with QoS 2 until its release.
    Unreleased,
    /// Deleting such a message after its release.
    Deletion,
    /// Storing a PUBREL.
    Release,
    /// Acknowledging the message of a PUBREL.
    Confirmation,
    /// Reading retained messages.
    Page,
    /// No response: the session's last server hands over the claim with this packet ID. The payload is its acknowledgement subject.
    Claim,
    /// Reading a message with QoS 2 for its release.
    Load,
}

impl Purpose {
    const ALL: [Self; 10] = [
        Self::Step,
        Self::Message,
        Self::Retained,
        Self::Unreleased,
        Self::Deletion,
        Self::Release,
        Self::Confirmation,
        Self::Page,
        Self::Claim,
        Self::Load,
    ];
}

/// How a response is recognized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Tag {
    pub(crate) purpose: Purpose,
    /// Tells the requests of one purpose apart.
    pub(crate) number: u64,
}

impl Purpose {
    pub(crate) const fn tag(self, number: u64) -> Tag {
        Tag { purpose: self, number }
    }
}

impl Tag {
    /// The mailbox and the tag in the last token of a reply subject.
    pub(crate) fn read(subject: &[u8]) -> Option<(u64, Self)> {
        let mut parts = subject.rsplit(|byte| matches!(byte, b'_' | b'.')).map(number::<u64>);
        let count = parts.next()??;
        let purpose = parts.next()??;
        let mailbox = parts.next()??;
        Some((mailbox, Purpose::ALL.get(usize::try_from(purpose).ok()?)?.tag(count)))
    }
}

/// The mailbox of a session on another server.
#[derive(Debug)]
pub(crate) struct RemoteMailbox {
    server_hash: Box<str>,
    id: u64,
}

impl RemoteMailbox {
    /// The mailbox that a response with this subject is for; `None` on a nats-server.
    pub(crate) fn of_response(subject: &[u8]) -> Option<Self> {
        let server_hash = std::str::from_utf8(token_at(subject, 2)?).ok()?.into();
        Some(Self { server_hash, id: Tag::read(subject)?.0 })
    }
}

/// A tag, and the kind of request that nats-server puts into reply subjects.
pub(crate) type Reply<'a> = Option<(&'a str, Tag)>;

#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) tag: Tag,
    pub(crate) headers: Vec<u8>,
    pub(crate) payload: Vec<u8>,
    /// Callers test for one error after the other, and each test would parse all of the JSON again.
    has_passed_check: Cell<bool>,
}

/// Why a request has failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("{0}")]
    Refused(ApiError),
    #[error("JetStream has not responded within js_api_timeout")]
    Timeout,
    #[error("another server or a user has changed its record")]
    Conflict,
    #[error("they are stored faster than the client reads them, so it may miss some")]
    Outpaced,
    #[error("JetStream has responded with the status {0}")]
    Status(u16),
    #[error("JetStream has responded with invalid JSON: {0}")]
    Json(#[from] serde_json::Error),
}

impl Error {
    /// Whether a stream that keeps one message for each subject has rejected a second one.
    pub(crate) fn is_subject_taken(&self) -> bool {
        matches!(self, Self::Refused(error) if error.store_failure() == Some(StoreFailure::MaxMsgsPerSubject))
    }
}

const NO_RESPONDERS: u16 = 503;

impl Response {
    pub(crate) fn new(tag: Tag, headers: &[u8], payload: &[u8]) -> Self {
        Self { tag, headers: headers.to_vec(), payload: payload.to_vec(), has_passed_check: Cell::new(false) }
    }

    /// The code in the first line of the headers.
    pub(crate) fn status(&self) -> Option<u16> {
        number(self.headers.strip_prefix(b"NATS/1.0 ")?.get(..3)?)
    }

    /// Fails if the response is an error.
    pub(crate) fn check(&self) -> Result<(), Error> {
        #[derive(Deserialize)]
        struct Outcome {
            error: Option<ApiError>,
        }
        if self.has_passed_check.get() {
            return Ok(());
        }
        // The acknowledgement of a stored message; an error would come first.
        if self.payload.starts_with(b"{\"stream\":") {
            return Ok(());
        }
        if let Some(status) = self.status().filter(|_| self.payload.is_empty()) {
            return Err(Error::Status(status));
        }
        if let Some(error) = serde_json::from_slice::<Outcome>(&self.payload)?.error {
            return Err(Error::Refused(error));
        }
        self.has_passed_check.set(true);
        Ok(())
    }

    /// Whether the response is an error that an election causes, and that ends with it.
    pub(crate) fn is_temporary_error(&self) -> bool {
        const CODES: [ErrorCode; 5] = [
            ErrorCode::ClusterNotAvail,
            ErrorCode::ClusterNotLeader,
            ErrorCode::StreamOffline,
            ErrorCode::ConsumerOffline,
            ErrorCode::StreamExpectedLastSeqPerSubjectNotReady,
        ];
        match self.check() {
            // The code is also that of errors that stay, such as a subject that cannot be stored.
            Err(Error::Refused(error)) if error.is(ErrorCode::StreamStoreFailed) => {
                error.store_failure() == Some(StoreFailure::LeaderStopped)
            }
            Err(Error::Refused(error)) => CODES.into_iter().any(|code| error.is(code)),
            Err(Error::Status(status)) => status == NO_RESPONDERS,
            Ok(()) | Err(Error::Timeout | Error::Conflict | Error::Outpaced | Error::Json(_)) => false,
        }
    }

    pub(crate) fn decode<T: DeserializeOwned>(&self) -> Result<T, Error> {
        self.check()?;
        Ok(serde_json::from_slice(&self.payload)?)
    }
}

/// A message for JetStream: subject, reply subject, headers, payload and CR LF.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    bytes: Vec<u8>,
    subject_end: usize,
    reply_end: usize,
    header_length: Option<usize>,
}

impl Request {
    pub(crate) fn subject(&self) -> &[u8] {
        &self.bytes[..self.subject_end]
    }
}

/// Sends requests whose responses go to one mailbox.
#[derive(Debug)]
pub(crate) struct Requests {
    pub(crate) account: Arc<AccountSessions>,
    pub(crate) mailbox: Arc<Mailbox>,
}

impl Requests {
    pub(crate) fn new(batch: &mut Batch, account: Arc<AccountSessions>, reader: Reader) -> Self {
        let mailbox = Arc::new(Mailbox::new(batch.rng.next_u64(), reader));
        account.directory.add_mailbox(&mailbox);
        Self { account, mailbox }
    }

    /// Takes the mail that waits, and logs how much was dropped.
    pub(crate) fn take_mail(&self) -> Vec<Mail> {
        let mail = self.mailbox.take();
        // Only a full mailbox drops mail.
        let dropped = if mail.is_empty() { 0 } else { self.mailbox.take_dropped() };
        if dropped > 0 {
            let name = &self.account.state.name;
            self.account.server.report(format!(
                "MQTT in account {name}: dropped {dropped} responses and deliveries, because too many wait for a session"
            ));
        }
        mail
    }

    /// Calls the JetStream API; `request` is the subject after `$JS.API.`.
    pub(crate) fn call(&self, batch: &mut Batch, request: &str, reply: Reply<'_>, body: &[u8]) {
        self.send(batch, [self.account.location.api_prefix.as_bytes(), request.as_bytes()], reply, |_| {}, body);
    }

    /// Deletes a message from a stream.
    pub(crate) fn delete_message(&self, batch: &mut Batch, stream: &str, seq: u64, tag: Option<Tag>) {
        let body = format!("{{\"seq\":{seq},\"no_erase\":true}}");
        self.call(batch, &format!("STREAM.MSG.DELETE.{stream}"), tag.map(|tag| ("MD", tag)), body.as_bytes());
    }

    /// Responds to the delivery of a consumer.
    pub(crate) fn acknowledge(&self, batch: &mut Batch, subject: &[u8], tag: Option<Tag>, body: &[u8]) {
        self.send(batch, [subject, b""], tag.map(|tag| ("MA", tag)), |_| {}, body);
    }

    /// Keeps consumers from giving the deliveries with these acknowledgement subjects to other members of their groups.
    pub(crate) fn renew_claims(&self, batch: &mut Batch, claimed: &[Box<[u8]>]) {
        for subject in claimed {
            self.acknowledge(batch, subject, None, b"+WPI");
        }
    }

    /// Gives the claim with this packet ID and acknowledgement subject to the session's next server.
    pub(crate) fn hand_over_claim(&self, batch: &mut Batch, to: &RemoteMailbox, id: u16, ack: &[u8]) {
        let subject = format!("{RESPONSES}{}.CM.{}_{}_{id}", to.server_hash, to.id, Purpose::Claim as u64);
        self.send(batch, [subject.as_bytes(), b""], None, |_| {}, ack);
    }

    /// Publishes to a subject in two parts. `write_headers` appends a header block, or nothing.
    pub(crate) fn send(
        &self,
        batch: &mut Batch,
        subject: [&[u8]; 2],
        reply: Reply<'_>,
        write_headers: impl FnOnce(&mut Vec<u8>),
        payload: &[u8],
    ) {
        let request = self.prepare(batch, subject, reply, write_headers, payload);
        self.publish(batch, &request, true);
        batch.pool.put(request.bytes);
    }

    /// As [`Self::send`]. Returns a copy for [`Self::repeat`] if the request can be lost.
    pub(crate) fn send_repeatable(
        &self,
        batch: &mut Batch,
        subject: [&[u8]; 2],
        reply: Reply<'_>,
        write_headers: impl FnOnce(&mut Vec<u8>),
        payload: &[u8],
    ) -> Option<Request> {
        let request = self.prepare(batch, subject, reply, write_headers, payload);
        self.publish(batch, &request, true);
        let copy = self.account.may_lose_requests.then(|| request.clone());
        batch.pool.put(request.bytes);
        copy
    }

    pub(crate) fn repeat(&self, batch: &mut Batch, request: &Request) {
        self.publish(batch, request, true);
    }

    /// Publishes to a subject that a client has chosen, so that JetStream and the system account do not obey it.
    pub(crate) fn announce(
        &self,
        batch: &mut Batch,
        subject: &[u8],
        write_headers: impl FnOnce(&mut Vec<u8>),
        payload: &[u8],
    ) {
        let message = self.prepare(batch, [subject, b""], None, write_headers, payload);
        self.publish(batch, &message, false);
        batch.pool.put(message.bytes);
    }

    #[inline]
    fn prepare(
        &self,
        batch: &mut Batch,
        subject: [&[u8]; 2],
        reply: Reply<'_>,
        write_headers: impl FnOnce(&mut Vec<u8>),
        payload: &[u8],
    ) -> Request {
        let server = &self.account.server;
        let mut bytes = batch.pool.take();
        for part in subject {
            bytes.extend_from_slice(part);
        }
        let subject_end = bytes.len();
        if let Some((kind, Tag { purpose, number: count })) = reply {
            for part in [RESPONSES, server.hash.as_str(), ".", kind] {
                bytes.extend_from_slice(part.as_bytes());
            }
            for (separator, part) in [(b'.', self.mailbox.id), (b'_', purpose as u64), (b'_', count)] {
                bytes.push(separator);
                bytes.extend_from_slice(itoa::Buffer::new().format(part).as_bytes());
            }
        }
        let reply_end = bytes.len();
        write_headers(&mut bytes);
        let header_length = Some(bytes.len() - reply_end).filter(|length| *length > 0);
        bytes.extend_from_slice(payload);
        bytes.extend_from_slice(LINE_END);
        Request { bytes, subject_end, reply_end, header_length }
    }

    fn publish(&self, batch: &mut Batch, request: &Request, is_request: bool) {
        let &Request { ref bytes, subject_end, reply_end, header_length } = request;
        let message =
            Message::checked(&bytes[..subject_end], &bytes[subject_end..reply_end], header_length, &bytes[reply_end..]);
        let published = &self.account.server.published;
        let messages = message.into_iter().zip([is_request]);
        publish_all(batch, &published.counters, &published.view(), &self.account.state, messages);
    }
}

impl Drop for Requests {
    fn drop(&mut self) {
        self.account.directory.remove_mailbox(&self.mailbox);
    }
}
