//! [`OrderedPublisher`]: stores many messages in their order, and knows after a failure what became of each.
//!
//! It sends through an [`AckWindow`], but the first message goes alone. Most failures, such as a subject without a stream, affect
//! every message, and so only one is sent. At any failure, it stops sending and waits for the messages that are under way.
//!
//! In a cluster, an election can take messages that are under way. They are sent again if that can neither store one twice nor
//! put one behind a later one: every message from the first lost one on must be unreceived, or have an ID and no outcome.
//! So in a cluster, a full window is confirmed whole before the next one is sent. If it moved on with each response, the late
//! responses of an election would release messages to the new leader, and these would overtake the lost ones.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use jetstream_api::PubAck;
use jetstream_api::headers::MSG_ID;

use crate::ack_window::{AckWindow, UNANSWERED_BYTES_MAX};
use crate::error::Error;
use crate::headers::HeaderMap;
use crate::jetstream::JetStream;

/// The messages that are under way at once.
pub const UNDER_WAY_MAX: usize = 256;
// A server can deny each of them, and each denial must be kept.
const _: () = assert!(UNDER_WAY_MAX < crate::notices::REJECTIONS_MAX);
/// How long responses are awaited after a signal. The process ends 5 s after it.
const INTERRUPTED_WAIT_MAX: Duration = Duration::from_secs(2);

/// A message for a stream.
#[derive(Clone, Debug)]
pub struct Outgoing {
    pub subject: String,
    pub headers: Option<HeaderMap>,
    pub payload: Bytes,
}

/// Publishes messages, each with an item by which the caller knows it.
pub struct OrderedPublisher<T> {
    jetstream: JetStream,
    window: AckWindow,
    /// In the order of sending. The first has the number `finished_count` in the window.
    under_way: VecDeque<Sent<T>>,
    under_way_bytes: usize,
    finished_count: u64,
    expects_conflicts: bool,
    is_in_cluster: bool,
    /// Whether a message under way has failed. Nothing is sent until it is known whether that stops the sending.
    has_failure: bool,
    is_stopped: bool,
    /// What the caller has not taken yet.
    confirmed: VecDeque<(T, Confirmation)>,
    /// At most one window of them, since the first stops the sending.
    failed: Vec<(T, Fate)>,
}

struct Sent<T> {
    item: T,
    message: Outgoing,
    response: Option<Result<PubAck, Error>>,
    /// Whether an earlier attempt may have stored it.
    is_in_doubt: bool,
}

/// A response after which the sending continues.
#[derive(Debug)]
pub enum Confirmation {
    Stored(PubAck),
    /// The subject has another last message than the expected one. Only the publisher of a bucket continues then.
    Conflict,
}

/// What became of a message that was not confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Rejected,
    /// It is not stored, because it met an election, an overloaded stream or no stream. It can be sent again as it is.
    Missed,
    Unknown,
}

/// The first message that was not confirmed.
#[derive(Debug)]
pub struct Unconfirmed<T> {
    pub item: T,
    pub error: Box<Error>,
}

impl<T: Clone> OrderedPublisher<T> {
    /// # Errors
    /// As of [`JetStream::ack_window`].
    pub async fn open(jetstream: &JetStream) -> Result<Self, Error> {
        Ok(Self {
            jetstream: jetstream.clone(),
            window: jetstream.ack_window(UNDER_WAY_MAX).await?,
            under_way: VecDeque::new(),
            under_way_bytes: 0,
            finished_count: 0,
            expects_conflicts: false,
            is_in_cluster: !jetstream.is_single_server(),
            has_failure: false,
            is_stopped: false,
            confirmed: VecDeque::new(),
            failed: Vec::new(),
        })
    }

    pub(crate) fn expecting_conflicts(self) -> Self {
        Self { expects_conflicts: true, ..self }
    }

    /// Waits for room in the window, and sends a message. The caller then takes what is [confirmed](Self::take_confirmed).
    ///
    /// # Errors
    /// This message or an earlier one has failed. Nothing is under way then, and nothing more may be sent.
    pub async fn publish(&mut self, item: T, message: Outgoing) -> Result<(), Unconfirmed<T>> {
        assert!(!self.is_stopped, "nothing is sent after a failure");
        self.make_room().await?;
        let sending = self.window.publish(&message.subject, message.headers.clone(), message.payload.clone());
        let refusal = sending.await.err();
        let is_refused = refusal.is_some();
        self.under_way_bytes += message.payload.len();
        self.under_way.push_back(Sent { item, message, response: refusal.map(Err), is_in_doubt: false });
        if is_refused || self.finished_count == 0 { self.settle().await } else { Ok(()) }
    }

    /// Waits for all messages that are under way.
    ///
    /// # Errors
    /// The first of them that has failed.
    pub async fn settle(&mut self) -> Result<(), Unconfirmed<T>> {
        let mut outcome = Ok(());
        while !self.under_way.is_empty() {
            outcome = outcome.and(self.finish_oldest().await);
        }
        self.has_failure = false;
        outcome
    }

    /// Ends after a signal: sends nothing again, and waits only briefly. What has no response by then is unknown.
    pub async fn abandon(&mut self) {
        self.is_stopped = true;
        tokio::time::timeout(INTERRUPTED_WAIT_MAX, self.settle()).await.ok();
        while !self.under_way.is_empty() {
            self.record_oldest().ok();
        }
    }

    /// Returns the oldest confirmation that was not taken yet.
    pub fn take_confirmed(&mut self) -> Option<(T, Confirmation)> {
        self.confirmed.pop_front()
    }

    /// The messages that were sent and not confirmed, in their order.
    pub fn failed(&self) -> &[(T, Fate)] {
        &self.failed
    }

    /// Waits until another message may be sent.
    async fn make_room(&mut self) -> Result<(), Unconfirmed<T>> {
        loop {
            while self.window.has_answer() {
                self.receive().await;
            }
            if self.has_failure || (self.is_in_cluster && self.is_full()) {
                return self.settle().await;
            }
            if !self.is_full() {
                return Ok(());
            }
            if let Err(failure) = self.finish_oldest().await {
                self.settle().await.ok();
                return Err(failure);
            }
        }
    }

    /// While this is false, the window has room too, so it never keeps a response for itself.
    fn is_full(&self) -> bool {
        self.under_way.len() >= UNDER_WAY_MAX || self.under_way_bytes >= UNANSWERED_BYTES_MAX || self.window.is_full()
    }

    async fn finish_oldest(&mut self) -> Result<(), Unconfirmed<T>> {
        while self.under_way.front().is_some_and(|sent| sent.response.is_none()) {
            self.receive().await;
        }
        let is_repeatable = self.under_way.front().is_some_and(Sent::is_repeatable);
        if !is_repeatable || self.is_stopped || !self.is_in_cluster {
            return self.record_oldest();
        }
        while self.under_way.iter().any(|sent| sent.response.is_none()) {
            self.receive().await;
        }
        if !self.under_way.iter().all(Sent::is_repeatable) {
            return self.record_oldest();
        }
        // One at a time, since each may have to wait for the election.
        while let Some(sent) = self.under_way.front_mut() {
            sent.is_in_doubt = matches!(sent.response.take(), Some(Err(error)) if error.leaves_outcome_open());
            let Outgoing { subject, headers, payload } = sent.message.clone();
            sent.response = Some(Box::pin(self.jetstream.publish(&subject, headers, payload)).await);
            self.record_oldest()?;
        }
        Ok(())
    }

    /// Waits for one response. If none comes, it gives up on all of them.
    async fn receive(&mut self) {
        let mut cause = match self.window.take().await {
            Ok(Some(response)) => {
                let place = usize::try_from(response.number - self.finished_count).expect("it is within the window");
                self.has_failure |= response.ack.is_err();
                self.under_way[place].response = Some(response.ack);
                return;
            }
            // A signal has ended the wait for a message that was sent again.
            Ok(None) => None,
            Err(error) => Some(error),
        };
        self.has_failure = true;
        self.window.forget_unanswered();
        for sent in self.under_way.iter_mut().filter(|sent| sent.response.is_none()) {
            sent.is_in_doubt = true;
            sent.response = Some(Err(cause.take().unwrap_or(Error::ConnectionLost)));
        }
    }

    fn record_oldest(&mut self) -> Result<(), Unconfirmed<T>> {
        let Some(Sent { item, message, response, is_in_doubt }) = self.under_way.pop_front() else { return Ok(()) };
        self.under_way_bytes -= message.payload.len();
        self.finished_count += 1;
        let confirmation = match response.unwrap_or(Err(Error::ConnectionLost)) {
            Ok(ack) => Confirmation::Stored(ack),
            Err(error) if self.expects_conflicts && error.is_conflict() => Confirmation::Conflict,
            Err(error) => {
                self.is_stopped = true;
                self.failed.push((item.clone(), if is_in_doubt { Fate::Unknown } else { Fate::of(&error) }));
                return Err(Unconfirmed { item, error: Box::new(error) });
            }
        };
        self.confirmed.push_back((item, confirmation));
        Ok(())
    }
}

impl<T> Sent<T> {
    /// Whether it has failed in a way that an election explains, and another attempt cannot store it twice.
    fn is_repeatable(&self) -> bool {
        let Some(Err(error)) = &self.response else { return false };
        let has_id = self.message.headers.as_ref().is_some_and(|headers| headers.get(MSG_ID).is_some());
        matches!(error, Error::NoResponders { .. }) || (has_id && error.leaves_outcome_open())
    }
}

impl Fate {
    fn of(error: &Error) -> Self {
        let is_overload = matches!(error, Error::Api { error } if error.code == 429);
        if error.leaves_outcome_open() {
            Self::Unknown
        } else if error.is_transient() || is_overload {
            Self::Missed
        } else {
            Self::Rejected
        }
    }
}
