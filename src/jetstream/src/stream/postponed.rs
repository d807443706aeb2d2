//! [`PostponedRequests`]: direct gets and pull requests that wait for the messages before them.
//!
//! Requests see messages that are durable. A request whose response would miss a message that the stream received before
//! it waits until that message is durable. All others get their responses at once.

use std::collections::VecDeque;

use store::Position;

use super::Stream;
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};

/// The limits of waiting requests. Above them, responses contain what is durable.
const REQUESTS_MAX: usize = 10_000;
const BYTES_MAX: usize = 8 << 20;

/// A request, and the position of the last message before it.
#[derive(Debug)]
struct Postponed {
    position: Position,
    kind: InputKind,
    subject: Box<[u8]>,
    reply: Box<[u8]>,
    headers: Box<[u8]>,
    payload: Box<[u8]>,
}

impl Postponed {
    fn input(&self) -> Input<'_> {
        let Self { kind, subject, reply, headers, payload, .. } = self;
        Input { kind: *kind, subject, reply, headers, payload }
    }
}

fn len_bytes(input: &Input<'_>) -> usize {
    [input.subject, input.reply, input.headers, input.payload].iter().map(|part| part.len()).sum()
}

/// Requests that wait, in order.
#[derive(Debug, Default)]
pub(super) struct PostponedRequests {
    waiting: VecDeque<Postponed>,
    bytes: usize,
    pub(super) long_gets: super::long_gets::LongGets,
}

impl PostponedRequests {
    fn has_room_for(requests: Option<&Self>, input: &Input<'_>) -> bool {
        let bytes = requests.map_or(0, |it| it.bytes) + len_bytes(input);
        requests.is_none_or(|it| it.waiting.len() < REQUESTS_MAX) && bytes <= BYTES_MAX
    }

    fn push(&mut self, position: Position, input: &Input<'_>) {
        self.bytes += len_bytes(input);
        let Input { kind, subject, reply, headers, payload } = *input;
        let [subject, reply, headers, payload] = [subject, reply, headers, payload].map(Box::from);
        self.waiting.push_back(Postponed { position, kind, subject, reply, headers, payload });
    }

    fn take(&mut self, is_settled: impl Fn(Position) -> bool) -> Vec<Postponed> {
        let count = self.waiting.partition_point(|request| is_settled(request.position));
        let settled: Vec<Postponed> = self.waiting.drain(..count).collect();
        self.bytes -= settled.iter().map(|request| len_bytes(&request.input())).sum::<usize>();
        debug_assert!(!self.waiting.is_empty() || self.bytes == 0, "a request frees the bytes that it took");
        settled
    }
}

impl Stream {
    /// The position of the last message that is not durable yet; `None` if there is none.
    pub fn last_unsettled(&self) -> Option<Position> {
        self.in_flight.last_position()
    }

    /// Whether all messages up to a position are durable or refused.
    pub fn is_settled(&self, position: Position) -> bool {
        self.in_flight.first_position().is_none_or(|first| first > position)
    }

    /// Lets a request wait if `misses` finds that its response would miss messages before it. Returns whether it waits.
    pub(super) fn postpone(
        &mut self,
        input: &Input<'_>,
        misses: impl Fn(&mut Self, &Input<'_>) -> bool,
        context: &mut StreamContext<'_>,
    ) -> bool {
        if self.in_flight.is_empty()
            || !PostponedRequests::has_room_for(self.postponed.as_deref(), input)
            || !misses(self, input)
        {
            return false;
        }
        // The store may have made messages durable since.
        self.handle_durable(context);
        match self.last_unsettled() {
            Some(position) if misses(self, input) => {
                self.postponed.get_or_insert_default().push(position, input);
                true
            }
            Some(_) | None => false,
        }
    }

    /// Responds to the requests whose messages are settled.
    pub(super) fn answer_postponed(&mut self, context: &mut StreamContext<'_>) {
        let Some(postponed) = self.postponed.as_mut().filter(|it| !it.waiting.is_empty()) else { return };
        let in_flight = &self.in_flight;
        let settled = postponed.take(|position| in_flight.first_position().is_none_or(|first| first > position));
        for request in settled {
            if request.kind == InputKind::DirectGet {
                self.answer_direct_get(&request.input(), context);
            } else {
                self.take_consumer_input(&request.input(), context);
            }
        }
    }
}
