//! [`RequestQueue`]: requests on their way from the network threads to those that answer.
//!
//! Accounts take turns. Each has two lines, and its requests that change something go first. When the lines of one kind are too
//! long together, the longest is forgotten as a whole, since its senders would have given up before their turn. The system account
//! receives an advisory.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;
use std::sync::Arc;
use std::time::{Duration, Instant};

use account::AccountName;
use jetstream_api::api_subjects::{API_PREFIX, ApiRequest, ConsumerVerb, StreamVerb};
use jetstream_api::for_account::ForAccount;
use parking_lot::{Condvar, Mutex};
use server_core::{Batch, InternalDelivery, InternalMessage, Shares};

use super::call::Api;
use super::dropped::DroppedRequests;
use super::long_requests::{LongRequest, LongRequests, StreamKey};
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
    Step(LongRequest),
    /// So many requests were forgotten.
    Dropped(u64),
}

/// What waits for an API thread apart from new requests. Each kind has a pool that the accounts share.
#[derive(Clone, Copy, Debug)]
pub(super) enum Held {
    /// These two wait for a leader.
    Request,
    Ack,
    /// A request that waits for the interest in its reply subject.
    Interest,
    /// Surveys, advisories and the messages of other servers.
    Task,
}

/// The requests of one kind. No line is empty.
#[derive(Debug, Default)]
struct Lines {
    of: BTreeMap<AccountName, VecDeque<Queued>>,
    len: usize,
    bytes: usize,
}

impl Queued {
    /// Whether it updates or deletes a stream.
    pub(super) fn changes_stream(&self) -> bool {
        let subject = plain_subject(self.message.subject.as_bytes()).unwrap_or_default();
        matches!(ApiRequest::parse(&subject), Some(ApiRequest::Stream(StreamVerb::Update | StreamVerb::Delete, _)))
    }

    fn len_bytes(&self) -> usize {
        let InternalMessage { subject, reply, headers, payload, .. } = &self.message;
        subject.len() + reply.len() + headers.len() + payload.len()
    }
}

impl Lines {
    /// Puts a request in its place.
    fn insert(&mut self, queued: Queued) {
        self.len += 1;
        self.bytes += queued.len_bytes();
        let line = self.of.entry(queued.message.account.name.clone()).or_default();
        line.insert(line.partition_point(|other| other.number < queued.number), queued);
    }

    fn pop(&mut self, account: &AccountName) -> Option<Queued> {
        let line = self.of.get_mut(account)?;
        let queued = line.pop_front()?;
        if line.is_empty() {
            self.of.remove(account);
        }
        self.len -= 1;
        self.bytes -= queued.len_bytes();
        Some(queued)
    }

    /// Returns the account with the most requests, or with the most bytes, if there are too many of them.
    fn over_limit(&self, len_max: usize, bytes_max: usize) -> Option<AccountName> {
        let has_many_bytes = self.bytes > bytes_max;
        let size = |line: &VecDeque<Queued>| {
            if has_many_bytes { line.iter().map(Queued::len_bytes).sum() } else { line.len() }
        };
        let lines = (has_many_bytes || self.len >= len_max).then_some(&self.of)?;
        lines.iter().max_by_key(|(_, line)| size(line)).map(|(account, _)| account.clone())
    }
}

#[derive(Debug, Default)]
struct Waiting {
    threads: usize,
    changing: Lines,
    asking: Lines,
    /// The account that had the last turn.
    served: Option<AccountName>,
    tasks: Tasks,
    long: LongRequests,
    /// Whether a step had the last turn. Steps and new requests alternate.
    has_stepped: bool,
    /// Requests that were forgotten and not told of.
    dropped: u64,
    /// The account of each request that is being answered.
    at_work: Vec<AccountName>,
    /// Requests that wait for messages to become durable, or take steps.
    parked: BTreeMap<AccountName, usize>,
    /// The number of the last request.
    last_number: u64,
    has_stopped: bool,
}

impl Waiting {
    /// An account leaves one thread to the others, because a request may search a large stream or wait for one that does.
    fn next_account(&self) -> Option<AccountName> {
        let has_room =
            |account: &AccountName| self.at_work.iter().filter(|it| *it == account).count() + 1 < self.threads;
        let first = |from: Bound<&AccountName>| {
            let firsts = [&self.changing, &self.asking].map(|lines| {
                lines.of.range::<AccountName, _>((from, Bound::Unbounded)).find(|(account, _)| has_room(account))
            });
            firsts.into_iter().flatten().map(|(account, _)| account).min().cloned()
        };
        self.served.as_ref().and_then(|served| first(Bound::Excluded(served))).or_else(|| first(Bound::Unbounded))
    }

    fn unpark(&mut self, account: &AccountName) {
        match self.parked.get_mut(account) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = self.parked.remove(account),
        }
    }

    fn take_turn(&mut self, account: AccountName) -> Option<Next> {
        let request = self.changing.pop(&account).or_else(|| self.asking.pop(&account))?;
        self.at_work.push(account.clone());
        self.served = Some(account);
        Some(Next::Request(Box::new(request)))
    }
}

/// Requests that wait.
#[derive(Debug)]
pub(crate) struct RequestQueue {
    waiting: Mutex<Waiting>,
    arrived: Condvar,
    requests_max: usize,
    infos_max: usize,
    /// For each kind of [`Held`].
    held: [Arc<Shares>; 4],
    /// Bytes of the lines of one kind.
    bytes_max: usize,
    pub(crate) dropped_relayed: DroppedRequests,
}

/// Returns the subject of a request without its domain.
fn plain_subject(subject: &[u8]) -> Option<String> {
    let (_, rest) = std::str::from_utf8(subject).ok()?.split_once(".API.")?;
    // The domain may be called API.
    let rest = rest.strip_prefix("API.").unwrap_or(rest);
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
    pub(crate) fn new(queues: Queues, threads: u16) -> Self {
        let Queues { requests_max, infos_max, bytes_max, .. } = queues;
        let held = [requests_max, requests_max / 2, requests_max / 2, requests_max].map(Shares::new);
        let waiting = Mutex::new(Waiting { threads: threads.into(), ..Waiting::default() });
        let (arrived, dropped_relayed) = Default::default();
        Self { waiting, arrived, requests_max, infos_max, held, bytes_max, dropped_relayed }
    }

    /// Takes a request in, and forgets a line if too many wait: their senders time out. Returns the account and the
    /// length of that line.
    pub(super) fn push(
        &self,
        account: Option<&Arc<JsAccount>>,
        message: &InternalDelivery<'_>,
    ) -> Option<(AccountName, u64)> {
        let account = account.cloned();
        let message = message.to_message();
        let is_asking = only_asks(message.subject.as_bytes());
        let mut waiting = self.waiting.lock();
        waiting.last_number += 1;
        let queued = Queued { account, message, number: waiting.last_number, is_settled: false };
        let own = queued.message.account.name.clone();
        let parked = waiting.parked.get(&own).copied().unwrap_or(0);
        let (lines, max) =
            if is_asking { (&mut waiting.asking, self.infos_max) } else { (&mut waiting.changing, self.requests_max) };
        lines.insert(queued);
        let has_too_many = lines.of.get(&own).map_or(0, VecDeque::len) + parked >= max;
        let mut dropped = None;
        if let Some(account) = has_too_many.then_some(own).or_else(|| lines.over_limit(max, self.bytes_max)) {
            let forgotten = std::iter::from_fn(|| lines.pop(&account)).count();
            waiting.dropped += forgotten as u64;
            tracing::warn!("JetStream API queue limit reached, dropping {forgotten} requests");
            dropped = Some((account, forgotten as u64));
        }
        drop(waiting);
        self.arrived.notify_one();
        dropped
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
            // Half of the threads stay free for other requests.
            let step_at = waiting.long.next_due(waiting.threads / 2);
            let account = waiting.next_account();
            if step_at.is_some_and(|at| at <= Instant::now()) && (account.is_none() || !waiting.has_stepped) {
                waiting.has_stepped = true;
                // This thread may have been woken for a request.
                self.arrived.notify_one();
                return waiting.long.pop().map(Next::Step);
            }
            if let Some(account) = account {
                waiting.has_stepped = false;
                return waiting.take_turn(account);
            }
            match waiting.tasks.next_due().into_iter().chain(step_at).min() {
                Some(due) => _ = self.arrived.wait_until(&mut waiting, due),
                None => self.arrived.wait(&mut waiting),
            }
        }
    }

    /// Has an API thread run a task of an account that holds `bytes`, after a delay. `None` if it has no room; it is dropped then.
    pub(super) fn hold(
        &self,
        kind: Held,
        account: &AccountName,
        delay: Duration,
        bytes: usize,
        run: impl FnOnce(&Arc<Api>, &mut Batch) + Send + 'static,
    ) -> Option<TaskKey> {
        // A large message counts as several, so that one limit bounds the bytes, too. Even the largest can find room.
        let more = bytes.saturating_mul(self.requests_max) / self.bytes_max.max(1);
        let share = self.held[kind as usize].take(account, 1 + more.min(self.requests_max / 2))?;
        self.insert_task(delay, move |api, batch| {
            drop(share);
            run(api, batch);
        })
    }

    /// Has an API thread complete a request that has waited for its stream. The number of those requests bounds these tasks.
    pub(super) fn complete(&self, run: impl FnOnce(&Arc<Api>, &mut Batch) + Send + 'static) {
        self.complete_after(Duration::ZERO, run);
    }

    /// As [`Self::hold`] for a task that must not be dropped. The caller bounds the number of these tasks.
    pub(super) fn complete_after(&self, delay: Duration, run: impl FnOnce(&Arc<Api>, &mut Batch) + Send + 'static) {
        self.insert_task(delay, run);
    }

    fn insert_task(
        &self,
        delay: Duration,
        run: impl FnOnce(&Arc<Api>, &mut Batch) + Send + 'static,
    ) -> Option<TaskKey> {
        let mut waiting = self.waiting.lock();
        if waiting.has_stopped {
            return None;
        }
        self.arrived.notify_one();
        Some(waiting.tasks.insert(delay, Task { run: Box::new(run) }))
    }

    /// Drops a task, unless it has run.
    pub(super) fn cancel(&self, key: TaskKey) {
        let task = self.waiting.lock().tasks.remove(key);
        drop(task);
    }

    /// Returns the next request if it can share the syncs of the journal, without waiting. [`RequestQueue::done`] is due after it.
    pub(super) fn next_sharing(&self, shares_syncs: fn(&ApiRequest<'_>) -> bool) -> Option<Next> {
        let mut waiting = self.waiting.lock();
        let account = waiting.next_account()?;
        let subject = plain_subject(waiting.changing.of.get(&account)?.front()?.message.subject.as_bytes())?;
        ApiRequest::parse(&subject).filter(|request| shares_syncs(request) && !waiting.has_stopped)?;
        waiting.take_turn(account)
    }

    /// Returns the next request of an account if it updates or deletes a stream. The caller has a turn of that account.
    pub(super) fn next_stream_change(&self, account: &Arc<JsAccount>) -> Option<Box<Queued>> {
        // A reload may have closed the account and opened it again.
        let read =
            |next: &Queued| (Arc::ptr_eq(next.account.as_ref()?, account) && next.changes_stream()).then_some(());
        self.next_if(&account.state().name, read).map(|(next, ())| Box::new(next))
    }

    /// Takes an account's next request that changes something, if `read` accepts it. The caller answers it together with the one
    /// that it is answering. `read` must take no lock.
    pub(super) fn next_if<T>(
        &self,
        account: &AccountName,
        read: impl FnOnce(&Queued) -> Option<T>,
    ) -> Option<(Queued, T)> {
        let mut waiting = self.waiting.lock();
        if waiting.has_stopped {
            return None;
        }
        let accepted = read(waiting.changing.of.get(account)?.front()?)?;
        Some((waiting.changing.pop(account)?, accepted))
    }

    /// Counts a request that waits elsewhere until [`RequestQueue::resume`].
    pub(super) fn park(&self, queued: &Queued) {
        *self.waiting.lock().parked.entry(queued.message.account.name.clone()).or_default() += 1;
    }

    /// Puts a request that has waited elsewhere back in its place.
    pub(super) fn resume(&self, queued: Queued) {
        let is_asking = only_asks(queued.message.subject.as_bytes());
        let mut waiting = self.waiting.lock();
        waiting.unpark(&queued.message.account.name);
        if is_asking { &mut waiting.asking } else { &mut waiting.changing }.insert(queued);
        drop(waiting);
        self.arrived.notify_one();
    }

    /// Has the threads take the further steps of a request. Until its end, it counts as a waiting request of its account.
    pub(super) fn continue_in_steps(&self, request: LongRequest) {
        let mut waiting = self.waiting.lock();
        if !waiting.has_stopped {
            *waiting.parked.entry(request.stream.0.clone()).or_default() += 1;
            waiting.long.push(request, Instant::now());
            self.arrived.notify_one();
        }
    }

    /// Due after each [`Next::Step`].
    pub(super) fn end_step(&self, stream: &StreamKey, unfinished: Option<LongRequest>) {
        let mut waiting = self.waiting.lock();
        if unfinished.is_none() {
            waiting.unpark(&stream.0);
        }
        if !waiting.has_stopped {
            waiting.long.end_step(stream, unfinished, Instant::now());
            self.arrived.notify_one();
        }
    }

    /// A request was answered.
    pub(super) fn done(&self, account: &AccountName) {
        let mut waiting = self.waiting.lock();
        if let Some(index) = waiting.at_work.iter().position(|it| it == account) {
            waiting.at_work.swap_remove(index);
        }
    }

    /// Requests that wait or are being answered.
    pub(crate) fn inflight(&self) -> u64 {
        let waiting = self.waiting.lock();
        let waits = waiting.changing.len + waiting.asking.len + waiting.parked.values().sum::<usize>();
        (waits + waiting.at_work.len()) as u64
    }

    /// Ends the threads that answer; what still waits is not answered.
    pub(crate) fn stop(&self) {
        let mut waiting = self.waiting.lock();
        waiting.has_stopped = true;
        // Tasks hold responses and streams, which may hold this queue.
        let tasks = std::mem::take(&mut waiting.tasks);
        let long = std::mem::take(&mut waiting.long);
        drop((waiting, tasks, long));
        self.arrived.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use account::AccountName;
    use server_core::{AccountState, InternalDelivery, OtherReceivers};

    use super::{Held, Next, RequestQueue, only_asks};
    use crate::settings::Queues;

    const QUEUES: Queues = Queues { messages_max: 1, bytes_max: 200, requests_max: 3, infos_max: 3, batches_max: 1 };

    fn push(queue: &RequestQueue, subject: &str) {
        push_with(queue, subject, b"");
    }

    fn push_with(queue: &RequestQueue, subject: &str, payload: &[u8]) {
        push_of(queue, "A", subject, payload);
    }

    fn push_of(queue: &RequestQueue, account: &str, subject: &str, payload: &[u8]) {
        let account: Arc<AccountState> = AccountState::new(AccountName::new(account));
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
            Some(Next::Task(_)) => "a task".to_owned(),
            Some(Next::Step(request)) => format!("a step in {}", request.stream.1),
            None => "the end".to_owned(),
        }
    }

    #[test]
    fn a_line_that_is_too_long_is_forgotten_and_told_of() {
        let queue = RequestQueue::new(QUEUES, 16);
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
        let queue = RequestQueue::new(QUEUES, 16);
        for _ in 0..3 {
            push_with(&queue, "$JS.API.STREAM.CREATE.S", &[b'x'; 150]);
            assert_eq!(next(&queue), "$JS.API.STREAM.CREATE.S", "what left the line counts no longer");
        }
        push_with(&queue, "$JS.API.STREAM.CREATE.S", &[b'x'; 150]);
        push_with(&queue, "$JS.API.STREAM.CREATE.S", &[b'x'; 150]);
        assert_eq!(next(&queue), "2 dropped");
    }

    #[test]
    fn accounts_take_turns_and_only_the_longest_line_is_forgotten() {
        let queue = RequestQueue::new(Queues { requests_max: 5, ..QUEUES }, 16);
        ["a1", "a2", "a3"].into_iter().for_each(|subject| push(&queue, subject));
        push_of(&queue, "B", "$JS.API.INFO", b"");
        assert_eq!([(); 3].map(|()| next(&queue)), ["a1", "$JS.API.INFO", "a2"]);
        ["a4", "a5", "a6"].into_iter().for_each(|subject| push(&queue, subject));
        push_of(&queue, "B", "b1", b"");
        assert_eq!([(); 2].map(|()| next(&queue)), ["4 dropped", "b1"]);
    }

    #[test]
    fn an_account_leaves_a_thread_to_the_others() {
        let queue = RequestQueue::new(Queues { requests_max: 9, ..QUEUES }, 3);
        ["a1", "a2", "a3"].into_iter().for_each(|subject| push(&queue, subject));
        assert_eq!([(); 2].map(|()| next(&queue)), ["a1", "a2"]);
        assert_eq!(queue.waiting.lock().next_account(), None);
        push_of(&queue, "B", "b1", b"");
        assert_eq!(next(&queue), "b1");
        queue.done(&AccountName::new("A"));
        assert_eq!(next(&queue), "a3");
    }

    #[test]
    fn what_one_account_holds_leaves_room_for_other_accounts_and_other_kinds() {
        let queue = RequestQueue::new(Queues { requests_max: 32, ..QUEUES }, 16);
        for (kind, max) in [(Held::Request, 32), (Held::Ack, 16), (Held::Interest, 16), (Held::Task, 32)] {
            let hold = |account| queue.hold(kind, &AccountName::new(account), Duration::ZERO, 1, |_, _| {}).is_some();
            assert_eq!(["A", "B"].map(|account| (0..99).filter(|_| hold(account)).count()), [max, max / 2]);
        }
    }

    #[test]
    fn tasks_run_when_they_are_due_and_are_limited() {
        let queue = RequestQueue::new(QUEUES, 16);
        let hold = |delay, bytes| queue.hold(Held::Task, &AccountName::new("A"), delay, bytes, |_, _| {});
        let never = hold(Duration::from_hours(1), 1).expect("there is room");
        assert!(hold(Duration::from_millis(1), 2).is_some() && hold(Duration::from_hours(1), 3).is_some());
        assert!(hold(Duration::ZERO, 4).is_none(), "three tasks wait");
        assert_eq!(next(&queue), "a task");
        queue.cancel(never);
        assert!(hold(Duration::ZERO, 2000).is_some());
        assert!(hold(Duration::ZERO, 5).is_none(), "a large one counts as several");
        assert_eq!(next(&queue), "a task");
    }

    #[test]
    fn requests_are_told_apart() {
        assert!(only_asks(b"$JS.API.INFO") && only_asks(b"$JS.hub.API.STREAM.INFO.S"));
        assert!(only_asks(b"$JS.API.CONSUMER.LIST.S") && only_asks(b"$JS.API.STREAM.MSG.GET.S"));
        assert!(!only_asks(b"$JS.API.STREAM.CREATE.S") && !only_asks(b"$JS.API.FOO"));
    }
}
