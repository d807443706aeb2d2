//! [`Waiters`]: the responses and requests that wait until a change of a stream is durable.
//!
//! On a disk without a free byte, acknowledgements count at once, but are durable only when they have emptied a block or the
//! stream. A restart before then delivers their messages again. Until all removals are recorded, other responses wait too: to
//! the deletion of a consumer, to a request that changes nothing, and to a publisher whose message has just fitted. So does
//! that to a purge of the whole stream, if it has freed less than a new file needs. On XFS, that can be more than a small
//! stream has.

use std::sync::Arc;

use jetstream::{ConsumerId, Outputs};
use jetstream_api::ApiError;
use store::Position;

/// Responds when a change is durable, or cannot become so.
pub type Answer = Box<dyn FnOnce(Result<(), ApiError>, &mut Outputs) + Send>;

/// A request that continues when this is dropped.
pub type Waiter = Arc<dyn Send + Sync>;

/// What must be durable before a response.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Awaited {
    Change(Position),
    /// The start position of a new consumer of a standalone stream.
    Start(ConsumerId),
}

/// The requests in progress bound both lists.
#[derive(Default)]
pub(crate) struct Waiters {
    answers: Vec<(Awaited, Answer)>,
    requests: Vec<(Position, Waiter)>,
}

impl Waiters {
    pub(crate) fn add_answer(&mut self, awaited: Awaited, answer: Answer) {
        self.answers.push((awaited, answer));
    }

    pub(crate) fn add_request(&mut self, position: Position, waiter: Waiter) {
        self.requests.push((position, waiter));
    }

    pub(crate) fn has_answers(&self) -> bool {
        !self.answers.is_empty()
    }

    /// Gives the answers that have an outcome.
    pub(crate) fn answer(
        &mut self,
        outputs: &mut Outputs,
        mut outcome: impl FnMut(Awaited) -> Option<Result<(), ApiError>>,
    ) {
        for (awaited, answer) in std::mem::take(&mut self.answers) {
            match outcome(awaited) {
                Some(result) => answer(result, outputs),
                None => self.answers.push((awaited, answer)),
            }
        }
    }

    /// Lets the requests continue whose positions are settled.
    pub(crate) fn release(&mut self, mut is_settled: impl FnMut(Position) -> bool) {
        self.requests.retain(|(position, _)| !is_settled(*position));
    }

    /// Ends all waiting with one result.
    pub(crate) fn finish(&mut self, outputs: &mut Outputs, result: &Result<(), ApiError>) {
        self.requests.clear();
        self.answer(outputs, |_| Some(result.clone()));
    }
}
