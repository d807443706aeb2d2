//! Publishing many messages, with a bounded number of unanswered ones.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use futures_util::StreamExt;
use jetstream_api::{PubAck, PubAckResponse};

use crate::error::Error;
use crate::headers::HeaderMap;
use crate::jetstream::JetStream;
use crate::message::{Message, StatusCode};
use crate::notices::{Expectation, Expected, Mark, Notices, Rejection};
use crate::subscriber::Subscriber;

/// Limits the memory that large messages take on a slow line.
pub(crate) const UNANSWERED_BYTES_MAX: usize = 16 << 20;
// A publisher that waited for room in the wire's queue would not notice that the responses are overdue.
const _: () = assert!(UNANSWERED_BYTES_MAX < crate::wire::QUEUED_LEN_MAX);

/// Messages on their way into streams.
pub struct AckWindow {
    jetstream: JetStream,
    inbox: String,
    acks: Subscriber,
    unanswered: BTreeMap<u64, Sent>,
    unanswered_max: usize,
    unanswered_bytes: usize,
    /// Responses that the caller has not taken yet; at most `unanswered_max`.
    answered: VecDeque<NumberedAck>,
    number: u64,
    /// A denial is the answer to its message.
    _denials: Expectation,
}

struct Sent {
    subject: String,
    len: usize,
    /// The connection that it was sent on.
    connects: u64,
    mark: Mark,
}

/// The answer to one of the messages.
#[derive(Debug)]
pub struct NumberedAck {
    /// Which message it is about, counted from 0.
    pub number: u64,
    /// Where it was stored, or why it was refused.
    pub ack: Result<PubAck, Error>,
}

impl JetStream {
    /// Begins to publish with at most so many unanswered messages.
    ///
    /// # Errors
    /// [`Error::Subscribe`] when the prefix of inboxes is not valid.
    pub async fn ack_window(&self, unanswered_max: usize) -> Result<AckWindow, Error> {
        let inbox = self.connection().new_inbox();
        let acks = self.connection().subscribe(&format!("{inbox}.*"), None).await?;
        Ok(AckWindow {
            jetstream: self.clone(),
            inbox,
            acks,
            unanswered: BTreeMap::new(),
            unanswered_max: unanswered_max.max(1),
            unanswered_bytes: 0,
            answered: VecDeque::new(),
            number: 0,
            _denials: self.connection().wire().notices().expect(Expected::PublishFrom("")),
        })
    }
}

impl AckWindow {
    /// Publishes a message; where the window is full, an answer is awaited before and given back.
    ///
    /// # Errors
    /// [`Error::Send`], [`Error::ConnectionClosed`], [`Error::RequestTimeout`], [`Error::Unsupported`]. What the stream refuses is an
    /// answer.
    pub async fn publish(
        &mut self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: Bytes,
    ) -> Result<Option<NumberedAck>, Error> {
        self.jetstream.require_headers(headers.as_ref()).await?;
        while self.is_full() {
            let ack = self.next_ack().await?;
            self.answered.push_back(ack);
        }
        let connection = self.jetstream.connection();
        let reply = [self.inbox.as_str(), ".", itoa::Buffer::new().format(self.number)].concat();
        let sent = Sent {
            subject: subject.to_owned(),
            len: payload.len(),
            connects: connection.wire().connects(),
            mark: connection.mark(),
        };
        connection.publish(subject, Some(&reply), headers, payload).await?;
        self.unanswered_bytes += sent.len;
        self.unanswered.insert(self.number, sent);
        self.number = self.number.saturating_add(1);
        debug_assert!(self.answered.len() <= self.unanswered_max, "each call returns one response");
        Ok(self.answered.pop_front())
    }

    /// The window begins at the oldest unanswered message. So few messages are stored after one that was lost.
    pub(crate) fn is_full(&self) -> bool {
        self.unanswered.first_key_value().is_some_and(|(oldest, sent)| {
            self.number - oldest >= self.unanswered_max as u64
                || self.unanswered_bytes >= UNANSWERED_BYTES_MAX
                || sent.connects != self.jetstream.connection().wire().connects()
        })
    }

    /// Whether a missing answer, or a denial in its place, seems to have arrived.
    pub(crate) fn has_answer(&self) -> bool {
        !self.unanswered.is_empty()
            && (self.acks.has_unread() || self.jetstream.connection().wire().notices().has_denial())
    }

    /// Waits for an answer, if one is missing.
    pub async fn take(&mut self) -> Result<Option<NumberedAck>, Error> {
        match self.answered.pop_front() {
            None if !self.unanswered.is_empty() => self.next_ack().await.map(Some),
            answered => Ok(answered),
        }
    }

    /// Stops waiting for the missing answers, and ignores them if they still come.
    pub(crate) fn forget_unanswered(&mut self) {
        self.unanswered.clear();
        self.unanswered_bytes = 0;
    }

    /// Waits until every message is stored.
    ///
    /// # Errors
    /// As of [`AckWindow::publish`], and what a stream has refused.
    pub async fn finish(&mut self) -> Result<(), Error> {
        while let Some(ack) = self.take().await? {
            ack.ack?;
        }
        Ok(())
    }

    async fn next_ack(&mut self) -> Result<NumberedAck, Error> {
        let timeout = self.jetstream.connection().timeout();
        loop {
            let oldest = self.unanswered.values().next();
            let sent_bytes = oldest.map_or(0, |sent| sent.len);
            let connection = self.jetstream.connection();
            let waiting = connection.patiently(timeout, sent_bytes, self.acks.next());
            let notices = connection.wire().notices();
            let denied = notices.wait(|| first_denied(&self.unanswered, notices));
            // The connection may have been closed while the caller was publishing.
            let closed = notices.wait(|| notices.closing_since(oldest?.mark));
            let answer = tokio::select! {
                biased;
                answer = connection.unless_denied(&self.inbox, waiting) => answer?,
                (number, denial) = denied => {
                    self.unanswered_bytes -= self.unanswered.remove(&number).map_or(0, |sent| sent.len);
                    let ack = Err(denial.into_error(false));
                    return Ok(NumberedAck { number, ack });
                }
                error = closed => return Err(error),
            };
            let answer = match answer {
                Some(Some(answer)) => answer,
                Some(None) => return Err(Error::ConnectionLost),
                None => {
                    let subject = oldest.map(|sent| sent.subject.clone()).unwrap_or_default();
                    return Err(Error::RequestTimeout { subject, timeout });
                }
            };
            self.jetstream.connection().show_answer(&answer);
            let number = answer.subject.rsplit('.').next().and_then(|number| number.parse().ok());
            // Whoever else listens on the subject may answer, too; the first answer counts.
            if let Some((number, Sent { subject, len, .. })) =
                number.and_then(|number| self.unanswered.remove_entry(&number))
            {
                self.unanswered_bytes -= len;
                let ack = ack_of(&subject, &answer).and_then(|ack| self.jetstream.check_domain(&subject, ack));
                return Ok(NumberedAck { number, ack });
            }
        }
    }
}

/// Finds a message whose subject the user may not publish on. The server says so with an error that is not an answer, and
/// names only the subject. Permissions can be withdrawn meanwhile, so only the latest message of that subject is sure to be denied.
fn first_denied(unanswered: &BTreeMap<u64, Sent>, notices: &Notices) -> Option<(u64, Rejection)> {
    if !notices.has_denial() {
        return None;
    }
    unanswered.iter().rev().find_map(|(number, sent)| Some((*number, notices.take_denial(&sent.subject)?)))
}

/// What a stream answered to a message that was sent to `subject`.
fn ack_of(subject: &str, answer: &Message) -> Result<PubAck, Error> {
    if answer.status == Some(StatusCode::NO_RESPONDERS) {
        return Err(Error::NoResponders { subject: subject.to_owned() });
    }
    let unreadable = |source| Error::ApiAnswer { subject: answer.subject.to_string(), source };
    match PubAckResponse::decode(&answer.payload).map_err(unreadable)? {
        PubAckResponse { error: Some(error), .. } => Err(Error::Api { error }),
        PubAckResponse { error: None, ack } => Ok(ack.unwrap_or_default()),
    }
}
