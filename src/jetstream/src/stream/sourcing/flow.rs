//! [`Flow`]: the flow control requests of the consumer that feeds a stream, and their answers.
//!
//! A consumer that waits for an answer says so in its heartbeats. On a slow line, many of those arrive after the answer has left,
//! and do not mean that it was lost. Their number has a limit: the consumer sends at most one a second, and has not made this
//! request before it had the previous answer.

use clock::Moment;
use jetstream_api::api_subjects::FLOW_CONTROL_PREFIX;
use jetstream_api::headers;
use store::Position;

use super::silence::REPORTED_AFTER;
use crate::environment::StreamContext;

/// Of the heartbeats that may be older than the answer, one in so many repeats it.
const REPEATED_EVERY: u64 = 4;

/// A shorter wait for the disk is not reported.
const HELD_MILLIS_MIN: u128 = 10;

/// A flow control request: answered when everything before it is durable.
#[derive(Debug)]
pub(super) struct FlowRequest {
    pub(super) reply: Vec<u8>,
    pub(super) position: Position,
    pub(super) consumer_seq: u64,
    pub(super) stream_seq: u64,
    pub(super) arrived_at: Moment,
}

/// The answers that the consumer waits for.
#[derive(Debug, Default)]
pub(super) struct Flow {
    pub(super) open: Option<FlowRequest>,
    /// The subject of the last answer.
    answered: Vec<u8>,
    /// When that was first given; before, when the consumer was requested. `None` if the origin is on this server.
    answered_at: Option<Moment>,
    /// The heartbeats that have waited for it since, and when the first arrived.
    stalls: Option<(u64, Moment)>,
    /// How many of them may be older than the answer.
    older_max: u64,
}

impl Flow {
    /// For a consumer that was requested at that time from what may be another server.
    pub(super) fn since(requested_at: Option<Moment>) -> Self {
        Self { answered_at: requested_at, ..Self::default() }
    }

    /// Takes a heartbeat that waits for an answer. The request or the answer may be lost, so the answer is given again. Returns
    /// whether that has not helped either.
    pub(super) fn take_stall(&mut self, request: FlowRequest, now: Moment) -> bool {
        if self.open.as_ref().is_some_and(|open| open.reply == request.reply) {
            return false;
        }
        if self.answered != request.reply {
            self.open = Some(request);
            return false;
        }
        let (count, first_at) = self.stalls.get_or_insert((0, now));
        *count += 1;
        if *count > self.older_max || *count % REPEATED_EVERY == 1 {
            self.open = Some(request);
        }
        *count > self.older_max + 1 || now.since(*first_at) >= REPORTED_AFTER
    }

    pub(super) fn answer(&mut self, request: FlowRequest, context: &mut StreamContext<'_>) {
        let FlowRequest { reply, consumer_seq, stream_seq, arrived_at, .. } = request;
        let consumer = headers::LAST_CONSUMER;
        let stream = headers::LAST_STREAM;
        // The origin would take a slow disk for a full line, and send less and less.
        let millis = context.now.mono.since(arrived_at).as_millis();
        let held =
            if millis < HELD_MILLIS_MIN { String::new() } else { format!("{}: {millis}\r\n", headers::HELD_MILLIS) };
        let headers = format!("NATS/1.0\r\n{consumer}: {consumer_seq}\r\n{stream}: {stream_seq}\r\n{held}\r\n");
        // The other stream has named the subject. If that is no answer to flow control, it must not become a request of ours.
        if reply.starts_with(FLOW_CONTROL_PREFIX.as_bytes()) {
            context.outputs.request(&reply, b"", headers.as_bytes(), b"");
        } else {
            context.outputs.send(&reply, b"", headers.as_bytes(), b"");
        }
        if self.answered != reply {
            self.answered = reply;
            self.stalls = None;
            if let Some(answered_at) = &mut self.answered_at {
                self.older_max = context.now.mono.since(*answered_at).as_secs();
                *answered_at = context.now.mono;
            }
        }
    }
}
