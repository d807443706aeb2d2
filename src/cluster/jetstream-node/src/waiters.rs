//! [`Waiters`]: the responses and requests that wait until a change of a stream is durable.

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
