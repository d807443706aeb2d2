//! [`ResumedReleases`]: released messages with QoS 2 that live subscribers may have received already.
//!
//! A client that has missed its PUBCOMP repeats the PUBREL on its next connection. If that goes to another server, the first one may
//! have published the message, and not deleted it yet. Both store it with the same message ID, so the acknowledgement shows which
//! was first. A connection therefore publishes a message of an earlier one only when that acknowledgement reports no duplicate.
//!
//! The first connection publishes at once. If it also waited for the acknowledgement, its server could die after the message is
//! stored, and no connection would publish it. The price is a second copy if that server stalls until the other has stored it.
//!
//! If the outcome is unknown, the message is published: live subscribers may then get it twice, but do not miss it.

use std::collections::VecDeque;

use crate::codec::Qos;
use crate::publication::Publication;

/// A released message, as live subscribers receive it.
#[derive(Debug)]
pub(crate) struct LiveMessage {
    subject: Vec<u8>,
    is_retained: bool,
    lines: Vec<u8>,
    payload: Vec<u8>,
    pub(crate) reply: Vec<u8>,
}

impl LiveMessage {
    /// `line` is the header line that names the importing accounts.
    pub(crate) fn new(message: &Publication<'_>, line: &[u8], reply: Vec<u8>) -> Self {
        Self {
            subject: message.subject.to_vec(),
            is_retained: message.is_retained,
            lines: [message.lines, line].concat(),
            payload: message.payload.to_vec(),
            reply,
        }
    }

    pub(crate) fn publication(&self) -> Publication<'_> {
        let Self { subject, is_retained, lines, payload, .. } = self;
        Publication { subject, qos: Qos::ExactlyOnce, is_retained: *is_retained, lines, payload }
    }
}

/// The final response to storing a message for consumers.
#[derive(Clone, Copy, Debug)]
pub(super) enum Outcome {
    Stored,
    Duplicate,
    Rejected,
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// It waits for the acknowledgement.
    Storing,
    /// The same after its request was sent again, so that it may be a duplicate of itself.
    Repeated,
    /// It waits only for the earlier ones.
    Due,
}

/// In the order of their PUBRELs. Each belongs to a publication in progress, whose limits therefore apply.
#[derive(Debug, Default)]
pub(crate) struct ResumedReleases {
    /// With the numbers of those publications.
    waiting: VecDeque<(u64, State, LiveMessage)>,
}

impl ResumedReleases {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Adds a message. One that is not `is_resumed` only keeps its place after the others.
    pub(super) fn push(&mut self, number: u64, message: LiveMessage, is_resumed: bool) {
        self.waiting.push_back((number, if is_resumed { State::Storing } else { State::Due }, message));
    }

    /// Notes that the requests without a response were sent again.
    pub(super) fn record_repeat(&mut self) {
        for (_, state, _) in &mut self.waiting {
            if *state == State::Storing {
                *state = State::Repeated;
            }
        }
    }

    pub(super) fn handle_outcome(&mut self, number: u64, outcome: Outcome) {
        let Ok(place) = self.waiting.binary_search_by_key(&number, |(number, ..)| *number) else { return };
        let state = &mut self.waiting[place].1;
        let is_published = match outcome {
            Outcome::Stored | Outcome::Unknown => true,
            Outcome::Duplicate => *state != State::Storing,
            // The client repeats its PUBREL, which is not a duplicate then.
            Outcome::Rejected => *state == State::Due,
        };
        if is_published {
            *state = State::Due;
        } else {
            self.waiting.remove(place);
        }
    }

    /// Waits for no more responses.
    pub(super) fn end_waiting(&mut self) {
        for (_, state, _) in &mut self.waiting {
            *state = State::Due;
        }
    }

    /// Returns the next message that is to be published.
    #[inline]
    pub(crate) fn pop_due(&mut self) -> Option<LiveMessage> {
        let (_, _, message) = self.waiting.pop_front_if(|(_, state, _)| *state == State::Due)?;
        if self.waiting.is_empty() {
            self.waiting = VecDeque::new();
        }
        Some(message)
    }
}
