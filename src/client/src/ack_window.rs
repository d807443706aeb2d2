//! Publishing many messages, with a bounded number of unanswered ones.

use std::collections::BTreeMap;

use async_nats::{HeaderMap, Message, StatusCode, Subscriber};
use bytes::Bytes;
use futures_util::StreamExt;
use jetstream_api::{PubAck, PubAckResponse};

use crate::error::Error;
use crate::jetstream::JetStream;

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
