//! Publishing many messages, with a bounded number of unanswered ones.

use std::collections::BTreeMap;
use std::time::Duration;

use async_nats::{HeaderMap, Message, StatusCode, Subscriber};
use bytes::Bytes;
use futures_util::StreamExt;
use jetstream_api::headers::EXPECTED_STREAM;
use jetstream_api::{PubAck, PubAckResponse};

use crate::error::Error;
use crate::jetstream::JetStream;

/// How long [`JetStream::has_second_receiver`] waits for a second response after the first.
const SECOND_RESPONSE_WAIT: Duration = Duration::from_millis(500);

/// Messages on their way into streams.
pub struct AckWindow {
    jetstream: JetStream,
    inbox: String,
    acks: Subscriber,
    /// The subjects of unanswered messages by their numbers.
    unanswered: BTreeMap<u64, String>,
    unanswered_max: usize,
    number: u64,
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
    /// Whether two streams would store a message, such as one here and one behind a leafnode.
    ///
    /// No API lists the streams of linked servers. So this publishes the message for a stream that cannot exist: each stream
    /// that receives it responds with an error, and stores nothing. Subscribers receive it.
    ///
    /// # Errors
    /// [`Error::Send`] when the connection is closed.
    pub async fn has_second_receiver(&self, subject: &str, payload: Bytes) -> Result<bool, Error> {
        let (connection, mut headers) = (self.connection(), HeaderMap::new());
        let inbox = connection.client().new_inbox();
        let mut responses = connection.subscribe(&inbox, None).await?;
        // No name of a stream has a dot.
        headers.insert(EXPECTED_STREAM, "no.stream");
        connection.publish(subject, Some(&inbox), Some(headers), payload).await?;
        let (mut until, mut has_first) = (tokio::time::Instant::now() + connection.timeout(), false);
        while let Ok(Some(response)) = tokio::time::timeout_at(until, responses.next()).await {
            match ack_of(subject, &response) {
                Err(Error::NoResponders { .. }) => break,
                Err(Error::Api { .. }) if has_first => return Ok(true),
                Err(Error::Api { .. }) => {
                    (until, has_first) = (tokio::time::Instant::now() + SECOND_RESPONSE_WAIT, true)
                }
                Ok(_) | Err(_) => {}
            }
        }
        Ok(false)
    }

    /// Begins to publish with at most so many unanswered messages.
    ///
    /// # Errors
    /// [`Error::Send`] when the connection is closed.
    pub async fn ack_window(&self, unanswered_max: usize) -> Result<AckWindow, Error> {
        let inbox = self.connection().client().new_inbox();
        let acks = self.connection().subscribe(&format!("{inbox}.*"), None).await?;
        Ok(AckWindow {
            jetstream: self.clone(),
            inbox,
            acks,
            unanswered: BTreeMap::new(),
            unanswered_max: unanswered_max.max(1),
            number: 0,
        })
    }
}

impl AckWindow {
    /// Publishes a message; where the window is full, an answer is awaited before and given back.
    ///
    /// # Errors
    /// [`Error::Send`], [`Error::ConnectionLost`], [`Error::RequestTimeout`], [`Error::Unsupported`]. What the stream refuses is an answer.
    pub async fn publish(
        &mut self,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: Bytes,
    ) -> Result<Option<NumberedAck>, Error> {
        self.jetstream.require_headers(headers.as_ref()).await?;
        let ack = if self.unanswered.len() >= self.unanswered_max { Some(self.next_ack().await?) } else { None };
        let reply = format!("{}.{}", self.inbox, self.number);
        self.jetstream.connection().publish(subject, Some(&reply), headers, payload).await?;
        self.unanswered.insert(self.number, subject.to_owned());
        self.number = self.number.saturating_add(1);
        Ok(ack)
    }

    /// Waits for an answer, if one is missing.
    ///
    /// # Errors
    /// As of [`AckWindow::publish`].
    pub async fn take(&mut self) -> Result<Option<NumberedAck>, Error> {
        if self.unanswered.is_empty() { Ok(None) } else { self.next_ack().await.map(Some) }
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
            let answer = match tokio::time::timeout(timeout, self.acks.next()).await {
                Ok(Some(answer)) => answer,
                Ok(None) => return Err(Error::ConnectionLost),
                Err(_) => return Err(Error::RequestTimeout { subject: format!("{}.*", self.inbox), timeout }),
            };
            self.jetstream.connection().show_answer(&answer);
            let number = answer.subject.rsplit('.').next().and_then(|number| number.parse().ok());
            // Whoever else listens on the subject may answer, too; the first answer counts.
            if let Some((number, subject)) = number.and_then(|number| self.unanswered.remove_entry(&number)) {
                let ack = ack_of(&subject, &answer).and_then(|ack| self.jetstream.check_domain(&subject, ack));
                return Ok(NumberedAck { number, ack });
            }
        }
    }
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
