//! [`AckReplies`]: clients that wait until their acknowledgement is durable.
//!
//! A client takes the response for the promise that the message never comes again. If the response left before the
//! sync, a power failure could lose the acknowledgement, and the consumer would deliver a finished message again. With
//! interest or work queue retention, the response also waits for the removal of the message, which another store
//! records.

use std::collections::VecDeque;

use store::{Position, StreamStore};

use crate::outputs::Outputs;

/// At most this many clients wait; beyond it an acknowledgement counts, but is not answered.
const WAITING_MAX: usize = 100_000;

/// Who waits; the reply subject stands in the queue's bytes.
#[derive(Debug)]
struct Waiting {
    /// The acknowledgement in the consumer's store.
    position: Position,
    /// The removal that it caused in the stream's store, as soon as that has been made.
    removal: Option<Position>,
    reply_length: usize,
}

/// Answers to acknowledgements, in order.
#[derive(Debug, Default)]
pub(crate) struct AckReplies {
    waiting: VecDeque<Waiting>,
    replies: Vec<u8>,
    /// Bytes of `replies` that are done with.
    done: usize,
}

impl AckReplies {
    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Lets a client wait for an acknowledgement; and for what the stream does next, if that removes messages.
    pub(super) fn push(&mut self, reply: &[u8], position: Position, removes: bool) {
        if self.waiting.len() >= WAITING_MAX {
            return;
        }
        let removal = (!removes).then(Position::default);
        self.waiting.push_back(Waiting { position, removal, reply_length: reply.len() });
        self.replies.extend_from_slice(reply);
    }

    /// Leaves the responses to a former leader, whose last change is `assigned`.
    pub(crate) fn leave(&self, assigned: Position, late: &mut crate::late_responses::LateResponses) {
        let mut rest = &self.replies[self.done..];
        for waiting in &self.waiting {
            let reply = rest.split_off(..waiting.reply_length).unwrap_or_default();
            late.push(waiting.position.max(waiting.removal.unwrap_or(assigned)), reply, b"", b"");
        }
    }

    /// Responds to the clients whose acknowledgements are `durable`, and whose removals are durable in `stream`.
    pub(super) fn release(&mut self, durable: Position, stream: &dyn StreamStore, outputs: &mut Outputs) {
        let assigned = stream.assigned();
        let stream_durable = stream.durable();
        for waiting in self.waiting.iter_mut().rev() {
            if waiting.removal.is_some() {
                break;
            }
            waiting.removal = Some(assigned);
        }
        while let Some(first) = self.waiting.front() {
            let is_removed = first.removal.is_some_and(|removal| removal <= stream_durable);
            if first.position > durable || !is_removed {
                break;
            }
            let end = self.done + first.reply_length;
            outputs.send(self.replies.get(self.done..end).unwrap_or_default(), b"", b"", b"");
            self.done = end;
            self.waiting.pop_front();
        }
        if self.waiting.is_empty() {
            self.replies.clear();
            self.done = 0;
        } else if self.done > self.replies.len() / 2 {
            self.replies.drain(..self.done);
            self.done = 0;
        }
    }
}
