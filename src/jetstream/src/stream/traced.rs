//! Published messages whose way is traced: what a stream makes of them.
//!
//! Source: NATS ADR-41, "Message path tracing".

use jetstream_api::headers;

use super::Stream;
use super::fast_batch::FastReply;
use super::in_flight::DUPLICATE_TAIL;
use super::message::{Message, Refused, stored_headers};
use crate::environment::StreamContext;
use crate::input::Input;

/// What became of a traced message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TraceResult {
    /// The subject that it was stored under, or would have been; empty if it was refused.
    pub subject: String,
    /// Whether no consumer wants it, so that nothing is kept.
    pub has_no_interest: bool,
    /// Why it was refused, as the publisher is told; empty if it was not.
    pub refusal: String,
}

impl Stream {
    /// Takes a traced message as [`Stream::handle`] does and says what became of it. One that is only to be traced is checked,
    /// and its publisher answered if it would be refused, but nothing is stored.
    ///
    /// Messages of batches are judged when the batch is complete, which no trace waits for.
    pub fn handle_traced(&mut self, input: &Input<'_>, is_only: bool, context: &mut StreamContext<'_>) -> TraceResult {
        let block = stored_headers(input.headers);
        let mut message = Message::published(input, &block);
        if !message.fields.batch.id.is_empty() || FastReply::read(message.reply).is_some() {
            if !is_only {
                self.handle(input, context);
            }
            return TraceResult { subject: text(input.subject), ..TraceResult::default() };
        }
        self.rules.transform_subject(&mut message, context);
        let subject = text(&message.subject);
        let reply = message.reply;
        let has_no_interest = !self.wants(&message);
        let taken = if is_only {
            self.check_single(&mut message, context).and_then(|_| Ok(self.admit_message(&mut message, context)?))
        } else {
            self.take_single(message, context)
        };
        let refusal = match &taken {
            Ok(()) => return TraceResult { subject, has_no_interest, refusal: String::new() },
            Err(Refused::Because(error)) => error.to_string(),
            Err(Refused::Duplicate(seq)) => format!("{} is that of message {seq}", headers::MSG_ID),
        };
        // A trace without a publisher that waits is no rejected publish. Tools probe subjects in this way.
        if !is_only || !reply.is_empty() {
            self.answer_refused(reply, taken, context);
        }
        TraceResult { refusal, ..TraceResult::default() }
    }

    /// Tells the publisher of a message that was not stored.
    pub(super) fn answer_refused(&mut self, reply: &[u8], taken: Result<(), Refused>, context: &mut StreamContext<'_>) {
        match taken {
            Ok(()) => {}
            Err(Refused::Duplicate(seq)) => self.acknowledge_duplicate(reply, seq, DUPLICATE_TAIL, context),
            Err(Refused::Because(error)) => self.refuse(reply, error, context),
        }
    }
}

fn text(subject: &[u8]) -> String {
    String::from_utf8_lossy(subject).into_owned()
}
