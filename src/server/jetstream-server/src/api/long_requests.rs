//! [`LongRequests`]: requests that take many steps, and hold no thread between them.

use std::collections::{BTreeMap, VecDeque};
use std::time::Instant;

use account::AccountName;
use jetstream::STEP_PAUSE;
use server_core::Batch;

/// So many requests of one stream take steps at a time. More would leave its publishers no pause, and evict each other's blocks.
const ACTIVE_MAX: usize = 2;

/// A stream, by its account and name.
pub(super) type StreamKey = (AccountName, String);

pub(super) struct LongRequest {
    pub(super) stream: StreamKey,
    /// Returns whether another step is due.
    pub(super) step: Box<dyn FnMut(&mut Batch) -> bool + Send>,
}

#[derive(Debug, Default)]
pub(super) struct LongRequests {
    /// Ascending by the time of the next step.
    paused: VecDeque<(Instant, LongRequest)>,
    /// For each stream, how many requests are active, and those that wait for them.
    streams: BTreeMap<StreamKey, (usize, VecDeque<LongRequest>)>,
    /// The steps that threads are taking.
    running: usize,
}

impl std::fmt::Debug for LongRequest {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("LongRequest").field("stream", &self.stream).finish_non_exhaustive()
    }
}

impl LongRequests {
    pub(super) fn push(&mut self, request: LongRequest, now: Instant) {
        let (active, waiting) = self.streams.entry(request.stream.clone()).or_default();
        if *active == ACTIVE_MAX {
            return waiting.push_back(request);
        }
        *active += 1;
        self.paused.push_back((now + STEP_PAUSE, request));
    }

    /// When the next step is due, unless `running_max` threads are taking steps.
    pub(super) fn next_due(&self, running_max: usize) -> Option<Instant> {
        self.paused.front().filter(|_| self.running < running_max).map(|(at, _)| *at)
    }

    /// Takes the next request for a step. [`Self::end_step`] is due afterwards.
    pub(super) fn pop(&mut self) -> Option<LongRequest> {
        let (_, request) = self.paused.pop_front()?;
        self.running += 1;
        Some(request)
    }

    /// Takes a request back, unless it has ended.
    pub(super) fn end_step(&mut self, stream: &StreamKey, unfinished: Option<LongRequest>, now: Instant) {
        let Some((active, waiting)) = self.streams.get_mut(stream) else { return };
        self.running -= 1;
        match unfinished.or_else(|| waiting.pop_front()) {
            Some(next) => self.paused.push_back((now + STEP_PAUSE, next)),
            None if *active > 1 => *active -= 1,
            None => _ = self.streams.remove(stream),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_requests_of_one_stream_take_neither_all_threads_nor_the_turns_of_another() {
        let now = Instant::now();
        let mut requests = LongRequests::default();
        for name in ["a", "a", "a", "a", "b"] {
            requests.push(LongRequest { stream: (AccountName::new("A"), name.into()), step: Box::new(|_| false) }, now);
        }
        let mut order = String::new();
        while let Some(request) = requests.pop() {
            assert_eq!(requests.next_due(1), None);
            order += &request.stream.1;
            requests.end_step(&request.stream, None, now);
        }
        assert_eq!((order.as_str(), requests.streams.len()), ("aabaa", 0));
    }
}
