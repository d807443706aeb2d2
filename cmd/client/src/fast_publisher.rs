//! Publishing one fast batch: messages in a row, acknowledged every so often.
//!
//! Source: ADR-50, batch publishing.

use bytes::Bytes;
use clock::Rng;
use futures_util::StreamExt;
use jetstream_api::pull::FAST_BATCH_SUFFIX;
use jetstream_api::{BatchFlow, PubAck, PubAckResponse};

use crate::error::Error;
use crate::features::FAST_BATCH;
use crate::headers::HeaderMap;
use crate::jetstream::JetStream;
use crate::message::Message;
use crate::subscriber::Subscriber;

/// The operations of reply subjects.
const START: u8 = 0;
const APPEND: u8 = 1;
const END: u8 = 3;

/// A fast batch under way; the stream has to allow them.
pub struct FastPublisher {
    jetstream: JetStream,
    inbox: String,
    answers: Subscriber,
    id: String,
    /// After how many messages an acknowledgement is wanted.
    flow: u16,
    /// Acknowledgements that may be missing while messages go on.
    unanswered_max: u64,
    sent: u64,
    /// The batch sequence of the last acknowledgement.
    acknowledged: u64,
    /// After how many messages the next one comes, as the server says.
    step: u64,
    /// Where the message goes that ends the batch.
    subject: String,
}

impl JetStream {
    /// Begins a batch that is acknowledged after every `flow` messages at the least often, with so many acknowledgements
    /// outstanding at the most.
    ///
    /// # Errors
    /// [`Error::Unsupported`]; [`Error::Subscribe`] when the prefix of inboxes is not valid.
    pub async fn fast_publisher(&self, flow: u16, unanswered_max: u16) -> Result<FastPublisher, Error> {
        self.require([FAST_BATCH]).await?;
        let inbox = self.connection().new_inbox();
        let answers = self.connection().subscribe(&format!("{inbox}.>"), None).await?;
        Ok(FastPublisher {
            jetstream: self.clone(),
            inbox,
            answers,
            id: Rng::from_system().alphanumeric(22),
            flow: flow.max(1),
            unanswered_max: u64::from(unanswered_max.max(1)),
            sent: 0,
            acknowledged: 0,
            step: 1,
            subject: String::new(),
        })
    }
}

impl FastPublisher {
    /// Publishes the next message; where too many are unacknowledged, the server is awaited before. Says up to which message
    /// of the batch everything is stored.
    ///
    /// # Errors
    /// [`Error::Api`] when the stream refuses the batch or one of its messages, [`Error::BatchGap`] when messages got lost.
    pub async fn publish(&mut self, subject: &str, headers: Option<HeaderMap>, payload: Bytes) -> Result<u64, Error> {
        while self.sent > self.acknowledged.saturating_add(self.step.saturating_mul(self.unanswered_max)) {
            let answer = self.answer().await?;
            self.heed(&answer)?;
        }
        let operation = if self.sent == 0 { START } else { APPEND };
        self.send(operation, subject, headers, payload).await?;
        if self.sent == 1 {
            // The first answer tells the pace, or that there is no batch at all.
            subject.clone_into(&mut self.subject);
            let answer = self.answer().await?;
            self.heed(&answer)?;
        }
        Ok(self.acknowledged)
    }

    /// Ends the batch and waits until all of it is stored; `None` if nothing was published.
    pub async fn finish(mut self) -> Result<Option<PubAck>, Error> {
        if self.sent == 0 {
            return Ok(None);
        }
        let subject = std::mem::take(&mut self.subject);
        self.send(END, &subject, None, Bytes::new()).await?;
        loop {
            let answer = self.answer().await?;
            if let Some(ack) = self.heed(&answer)? {
                return Ok(Some(ack));
            }
        }
    }

    async fn send(
        &mut self,
        operation: u8,
        subject: &str,
        headers: Option<HeaderMap>,
        payload: Bytes,
    ) -> Result<(), Error> {
        self.sent = self.sent.saturating_add(1);
        let Self { inbox, id, flow, sent, .. } = self;
        let reply = format!("{inbox}.{id}.{flow}.fail.{sent}.{operation}{FAST_BATCH_SUFFIX}");
        self.jetstream.connection().publish(subject, Some(&reply), headers, payload).await
    }

    async fn answer(&mut self) -> Result<Message, Error> {
        let connection = self.jetstream.connection();
        let timeout = connection.timeout();
        let waiting = tokio::time::timeout(timeout, self.answers.next());
        match connection.unless_denied(&self.subject, waiting).await? {
            Ok(Some(answer)) => Ok(answer),
            Ok(None) => Err(Error::ConnectionLost),
            Err(_) => Err(Error::RequestTimeout { subject: self.subject.clone(), timeout }),
        }
    }

    /// Takes in what the server says; the acknowledgement of the whole batch is given back.
    fn heed(&mut self, answer: &Message) -> Result<Option<PubAck>, Error> {
        if answer.status.is_some() {
            return Err(Error::NoResponders { subject: self.subject.clone() });
        }
        match serde_json::from_slice::<BatchFlow>(&answer.payload) {
            Ok(BatchFlow::Ack { seq, msgs }) => {
                self.acknowledged = self.acknowledged.max(seq);
                self.step = u64::from(msgs.max(1));
                Ok(None)
            }
            Ok(BatchFlow::Gap { last_seq, seq }) => Err(Error::BatchGap { from: last_seq, to: seq }),
            Ok(BatchFlow::Err { error, .. }) => Err(Error::Api { error }),
            Err(_) => {
                let unreadable = |source| Error::ApiAnswer { subject: answer.subject.to_string(), source };
                match PubAckResponse::decode(&answer.payload).map_err(unreadable)? {
                    PubAckResponse { error: Some(error), .. } => Err(Error::Api { error }),
                    PubAckResponse { error: None, ack } => Ok(ack),
                }
            }
        }
    }
}
