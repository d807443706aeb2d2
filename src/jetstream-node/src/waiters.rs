//! [`Waiters`]: the responses and requests that wait until a change of a stream is durable.

use std::sync::Arc;

use jetstream::Outputs;
use jetstream_api::ApiError;
use store::Position;

/// Responds when a change is durable, or cannot become so.
pub type Answer = Box<dyn FnOnce(Result<(), ApiError>, &mut Outputs) + Send>;

/// A request that continues when this is dropped.
pub type Waiter = Arc<dyn Send + Sync>;

/// The requests in progress bound both lists.
#[derive(Default)]
pub(crate) struct Waiters {
    answers: Vec<(Position, Answer)>,
    requests: Vec<(Position, Waiter)>,
}

impl Waiters {
    pub(crate) fn add_answer(&mut self, position: Position, answer: Answer) {
        self.answers.push((position, answer));
    }

    pub(crate) fn add_request(&mut self, position: Position, waiter: Waiter) {
        self.requests.push((position, waiter));
    }

    pub(crate) fn has_answers(&self) -> bool {
        !self.answers.is_empty()
    }

    /// Gives the answers whose positions have an outcome.
    pub(crate) fn answer(
        &mut self,
        outputs: &mut Outputs,
        mut outcome: impl FnMut(Position) -> Option<Result<(), ApiError>>,
    ) {
        for (position, answer) in std::mem::take(&mut self.answers) {
            match outcome(position) {
                Some(result) => answer(result, outputs),
                None => self.answers.push((position, answer)),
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
