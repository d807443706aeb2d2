//! [`RequestQueue`]: requests on their way from the network threads to those that answer.
//!
//! There are two lines, and those who change something go first. A line that has become too long is forgotten as a whole, since
//! whoever stands in it has given up by the time that it would be their turn; the system account is told.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use jetstream_api::api_subjects::{API_PREFIX, ApiRequest, ConsumerVerb, StreamVerb};
use jetstream_api::for_account::ForAccount;
use parking_lot::{Condvar, Mutex};
use server_core::{Batch, InternalDelivery, InternalMessage};

use super::call::Api;
use super::tasks::{Task, TaskKey, Tasks};
use crate::account::JsAccount;
use crate::settings::Queues;

/// A request and the account that is asked.
#[derive(Debug)]
pub(super) struct Queued {
    /// `None` if it has no JetStream.
    pub(super) account: Option<Arc<JsAccount>>,
    pub(super) message: InternalMessage,
    /// Its place among all requests.
    number: u64,
    /// Whether it has waited for the messages before it, see [`super::settle`].
    pub(super) is_settled: bool,
}

/// What comes out of the queue.
#[derive(Debug)]
pub(super) enum Next {
    Request(Box<Queued>),
    Task(Task),
    /// So many requests were forgotten.
    Dropped(u64),
}

/// Requests that wait for the same, and their bytes.
#[derive(Debug, Default)]
struct Line {
    requests: VecDeque<Queued>,
    bytes: usize,
}

impl Queued {
    fn len_bytes(&self) -> usize {
        let InternalMessage { subject, reply, headers, payload, .. } = &self.message;
        subject.len() + reply.len() + headers.len() + payload.len()
    }
}

impl Line {
    fn push(&mut self, queued: Queued) {
        self.bytes += queued.len_bytes();
        self.requests.push_back(queued);
    }

    fn pop(&mut self) -> Option<Queued> {
        let queued = self.requests.pop_front()?;
        self.bytes -= queued.len_bytes();
        Some(queued)
    }
}

#[derive(Debug, Default)]
struct Waiting {
    changing: Line,
    asking: Line,
    tasks: Tasks,
    /// Requests that were forgotten and not told of.
    dropped: u64,
    /// Requests that are being answered.
    at_work: u64,
    /// Requests that wait for messages to become durable, and return.
    parked: usize,
    /// The number of the last request.
    last_number: u64,
    has_stopped: bool,
}

/// Requests that wait.
#[derive(Debug)]
pub(crate) struct RequestQueue {
    waiting: Mutex<Waiting>,
    arrived: Condvar,
    requests_max: usize,
    infos_max: usize,
    /// Bytes of a line.
    bytes_max: usize,
}

/// Returns the subject of a request without its domain.
fn plain_subject(subject: &[u8]) -> Option<String> {
    let (_, rest) = std::str::from_utf8(subject).ok()?.split_once(".API.")?;
    Some(format!("{API_PREFIX}.{rest}"))
}

/// Whether a request only asks; `subject` may be one of a domain.
fn only_asks(subject: &[u8]) -> bool {
    let subject = plain_subject(subject).unwrap_or_default();
    match ApiRequest::parse(&subject).or_else(|| ForAccount::parse(&subject)?.request) {
        Some(
            ApiRequest::AccountInfo
            | ApiRequest::StreamNames
            | ApiRequest::StreamList
            | ApiRequest::DeletedStreams
            | ApiRequest::Stream(StreamVerb::Info | StreamVerb::MsgGet, _)
            | ApiRequest::ConsumerNames(_)
            | ApiRequest::ConsumerList(_)
            | ApiRequest::Consumer(ConsumerVerb::Info | ConsumerVerb::Pending, ..),
        ) => true,
        Some(_) | None => false,
    }
}

impl RequestQueue {
    /// A queue of the configured lengths.
    pub(crate) fn new(queues: Queues) -> Self {
        let Queues { requests_max, infos_max, bytes_max, .. } = queues;
        Self { waiting: Mutex::default(), arrived: Condvar::new(), requests_max, infos_max, bytes_max }
    }

    /// Takes a request in, or forgets all of its line if too many wait: their senders time out.
    pub(crate) fn push(&self, account: Option<&Arc<JsAccount>>, message: &InternalDelivery<'_>) {
        let (account, message) = (account.cloned(), message.to_message());
        let is_asking = only_asks(message.subject.as_bytes());
        let mut waiting = self.waiting.lock();
        waiting.last_number += 1;
        let queued = Queued { account, message, number: waiting.last_number, is_settled: false };
        let parked = waiting.parked;
        let (line, max) =
            if is_asking { (&mut waiting.asking, self.infos_max) } else { (&mut waiting.changing, self.requests_max) };
        line.push(queued);
        if line.requests.len() + parked >= max || line.bytes > self.bytes_max {
            let forgotten = std::mem::take(line).requests.len();
            waiting.dropped += forgotten as u64;
            tracing::warn!("JetStream API queue limit reached, dropping {forgotten} requests");
        }
        drop(waiting);
        self.arrived.notify_one();
    }

    /// Waits for a request; `None` when there will be none any more. [`RequestQueue::done`] is due after each.
    pub(super) fn next(&self) -> Option<Next> {
        let mut waiting = self.waiting.lock();
        loop {
            if waiting.has_stopped {
                return None;
            }
            if waiting.dropped > 0 {
                return Some(Next::Dropped(std::mem::take(&mut waiting.dropped)));
            }
            if let Some(task) = waiting.tasks.pop_due() {
                return Some(Next::Task(task));
            }
            let request = waiting.changing.pop();
            if let Some(request) = request.or_else(|| waiting.asking.pop()) {
                waiting.at_work += 1;
                return Some(Next::Request(Box::new(request)));
            }
            match waiting.tasks.next_due() {
                Some(due) => _ = self.arrived.wait_until(&mut waiting, due),
                None => self.arrived.wait(&mut waiting),
            }
        }
    }

    /// Has an API thread run a task that holds `bytes` after a delay. `None` if too many tasks wait; it is dropped then.
    pub(super) fn schedule(
        &self,
        delay: Duration,
        bytes: usize,
        run: impl FnOnce(&Arc<Api>, &mut Batch) + Send + 'static,
    ) -> Option<TaskKey> {
        let mut waiting = self.waiting.lock();
        if waiting.has_stopped || !waiting.tasks.has_room(self.requests_max, self.bytes_max) {
            return None;
        }
        let key = waiting.tasks.insert(delay, Task { run: Box::new(run), bytes });
        drop(waiting);
        self.arrived.notify_one();
        Some(key)
    }

    /// Whether the tasks that wait use less than half of their limits.
    pub(super) fn has_spare_room(&self) -> bool {
        self.waiting.lock().tasks.has_room(self.requests_max / 2, self.bytes_max / 2)
    }

    /// Has an API thread complete a request that has waited for its stream. The number of those requests bounds these tasks.
    pub(super) fn complete(&self, run: impl FnOnce(&Arc<Api>, &mut Batch) + Send + 'static) {
        self.complete_after(Duration::ZERO, run);
    }

    /// As [`Self::schedule`] for a task that must not be dropped. The caller bounds the number of these tasks.
    pub(super) fn complete_after(&self, delay: Duration, run: impl FnOnce(&Arc<Api>, &mut Batch) + Send + 'static) {
        let mut waiting = self.waiting.lock();
        if !waiting.has_stopped {
            waiting.tasks.insert(delay, Task { run: Box::new(run), bytes: 0 });
            self.arrived.notify_one();
        }
    }

    /// Drops a task, unless it has run.
    pub(super) fn cancel(&self, key: TaskKey) {
        let task = self.waiting.lock().tasks.remove(key);
        drop(task);
    }

    /// Returns the next request if it creates a stream or consumer, without waiting. [`RequestQueue::done`] is due after it.
    pub(super) fn next_creation(&self, is_creation: fn(&ApiRequest<'_>) -> bool) -> Option<Next> {
        let mut waiting = self.waiting.lock();
        let subject = plain_subject(waiting.changing.requests.front()?.message.subject.as_bytes())?;
        ApiRequest::parse(&subject).filter(|request| is_creation(request) && !waiting.has_stopped)?;
        waiting.at_work += 1;
        waiting.changing.pop().map(|request| Next::Request(Box::new(request)))
    }

    /// Counts a request that waits elsewhere until [`RequestQueue::resume`].
    pub(super) fn park(&self) {
        self.waiting.lock().parked += 1;
    }

    /// Puts a request that has waited elsewhere back in its place.
    pub(super) fn resume(&self, queued: Queued) {
        let is_asking = only_asks(queued.message.subject.as_bytes());
        let mut waiting = self.waiting.lock();
        waiting.parked = waiting.parked.saturating_sub(1);
        let line = if is_asking { &mut waiting.asking } else { &mut waiting.changing };
        line.bytes += queued.len_bytes();
        let place = line.requests.partition_point(|other| other.number < queued.number);
        line.requests.insert(place, queued);
        drop(waiting);
        self.arrived.notify_one();
    }

    /// A request was answered.
    pub(super) fn done(&self) {
        let mut waiting = self.waiting.lock();
        waiting.at_work = waiting.at_work.saturating_sub(1);
    }

    /// Requests that wait or are being answered.
    pub(crate) fn inflight(&self) -> u64 {
        let waiting = self.waiting.lock();
        let waits = waiting.changing.requests.len() + waiting.asking.requests.len() + waiting.parked;
        waits as u64 + waiting.at_work
    }

    /// Ends the threads that answer; what still waits is not answered.
    pub(crate) fn stop(&self) {
        let mut waiting = self.waiting.lock();
        waiting.has_stopped = true;
        // Tasks hold responses and streams, which may hold this queue.
        let tasks = std::mem::take(&mut waiting.tasks);
        drop((waiting, tasks));
        self.arrived.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use account::AccountName;
    use server_core::{AccountState, InternalDelivery, OtherReceivers};

    use super::{Next, RequestQueue, only_asks};
    use crate::settings::Queues;

    const QUEUES: Queues = Queues { messages_max: 1, bytes_max: 200, requests_max: 3, infos_max: 3, batches_max: 1 };

    fn push(queue: &RequestQueue, subject: &str) {
        push_with(queue, subject, b"");
    }

    fn push_with(queue: &RequestQueue, subject: &str, payload: &[u8]) {
        let account: Arc<AccountState> = AccountState::new(AccountName::new("A"));
        let (subject, reply, headers) = (subject.as_bytes(), b"".as_slice(), b"".as_slice());
        queue.push(
            None,
            &InternalDelivery {
                subject,
                shown: subject,
                reply,
                headers,
                payload,
                account: &account,
                from: None,
                may_command: true,
                others: OtherReceivers::None,
                arrival: server_core::Arrival::First,
                copies: Default::default(),
                trace: None,
            },
        );
    }

    fn next(queue: &RequestQueue) -> String {
        match queue.next() {
            Some(Next::Request(queued)) => queued.message.subject,
            Some(Next::Dropped(count)) => format!("{count} dropped"),
            Some(Next::Task(task)) => format!("a task of {} bytes", task.bytes),
            None => "the end".to_owned(),
        }
    }

    #[test]
    fn a_line_that_is_too_long_is_forgotten_and_told_of() {
        let queue = RequestQueue::new(QUEUES);
        push(&queue, "$JS.API.INFO");
        push(&queue, "$JS.API.STREAM.CREATE.S");
        assert_eq!(next(&queue), "$JS.API.STREAM.CREATE.S");
        assert_eq!((next(&queue).as_str(), queue.inflight()), ("$JS.API.INFO", 2));
        (0..3).for_each(|_| push(&queue, "$JS.API.STREAM.DELETE.S"));
        push(&queue, "$JS.API.STREAM.NAMES");
        assert_eq!(next(&queue), "3 dropped");
        assert_eq!(next(&queue), "$JS.API.STREAM.NAMES");
        queue.stop();
        assert_eq!(next(&queue), "the end");
    }

    #[test]
    fn a_line_of_too_many_bytes_is_forgotten_as_well() {
        let queue = RequestQueue::new(QUEUES);
        for _ in 0..3 {
            push_with(&queue, "$JS.API.STREAM.CREATE.S", &[b'x'; 150]);
            assert_eq!(next(&queue), "$JS.API.STREAM.CREATE.S", "what left the line counts no longer");
        }
        push_with(&queue, "$JS.API.STREAM.CREATE.S", &[b'x'; 150]);
        push_with(&queue, "$JS.API.STREAM.CREATE.S", &[b'x'; 150]);
        assert_eq!(next(&queue), "2 dropped");
    }

    #[test]
    fn tasks_run_when_they_are_due_and_are_limited() {
        let queue = RequestQueue::new(QUEUES);
        let schedule = |delay, bytes| queue.schedule(delay, bytes, |_, _| {});
        let never = schedule(Duration::from_hours(1), 1).expect("there is room");
        assert!(schedule(Duration::from_millis(1), 2).is_some() && schedule(Duration::from_hours(1), 3).is_some());
        assert!(schedule(Duration::ZERO, 4).is_none(), "three tasks wait");
        assert_eq!(next(&queue), "a task of 2 bytes");
        queue.cancel(never);
        assert!(schedule(Duration::ZERO, 200).is_some());
        assert!(schedule(Duration::ZERO, 5).is_none(), "200 bytes wait");
        assert_eq!(next(&queue), "a task of 200 bytes");
    }

    #[test]
    fn requests_are_told_apart() {
        assert!(only_asks(b"$JS.API.INFO") && only_asks(b"$JS.hub.API.STREAM.INFO.S"));
        assert!(only_asks(b"$JS.API.CONSUMER.LIST.S") && only_asks(b"$JS.API.STREAM.MSG.GET.S"));
        assert!(!only_asks(b"$JS.API.STREAM.CREATE.S") && !only_asks(b"$JS.API.FOO"));
    }
}
