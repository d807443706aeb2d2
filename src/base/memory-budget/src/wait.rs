//! [`RoomWait`]: for how long one connection is not read, because it feeds queues that are behind.
//!
//! | Sender | Waits for a stream from | Waits for a link from |
//! |---|---|---|
//! | a client, or a route or leafnode of nats-rs, that has exceeded its [part](crate::parts) | `Behind` | `Behind` |
//! | the same within its part | `Full`; `Critical` beside a flood that is not slowed | `Critical` |
//! | other servers | `Critical` | `Critical` |
//!
//! A client gives up after 10 s without progress for a stream, and after 1 s for a link. A server gives up after 0.5 s. At `Critical`,
//! all have 10 s.
//!
//! A link also carries core NATS for other clients. So it gives up early, and is read on while a disk hangs. But if its messages
//! then fill the memory for publishes, it waits again: the alternative is to lose them. It is still read twice a second.

use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

use clock::Moment;

use crate::arrivals::{Arrival, LARGE_BYTES};
use crate::budget::{AccountMemory, MemoryBudget};
use crate::parts::Standing;
use crate::plan::Pressure;
use crate::queue::{Awaited, Fed, Goal, Queue, Receiver};
use crate::slowed::Cause;

/// One read of a client while the buffers are nearly full. Each client can get one read past every mark: 16 MB for a thousand.
const TIGHT_READ_BYTES: usize = 16 << 10;

const LINK_PAUSE_MAX: Duration = Duration::from_millis(500);

/// The other server of a link may be gone. Publishers then continue until the queue is [`Pressure::Critical`].
const PATIENCE_FOR_LINKS: Duration = Duration::from_secs(1);

/// How often a long wait is reported. It also finds room then that other streams have made.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Who is at the other end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sender {
    Client,
    /// A nats-rs of this cluster. Its publishers wait when this server stops reading.
    Route,
    /// A nats-rs that is a leafnode of this server. Its publishers wait too.
    Leafnode,
    /// A gateway, a hub, a nats-server or an earlier release. It queues what this server does not read, and closes the connection when that is too
    /// much. So this server fills its own memory first.
    Unpaced,
    /// A connection that carries the messages of Raft, which make room.
    Replication,
}

impl Sender {
    /// From which pressure on it waits for a queue.
    ///
    /// Causes have one mark wherever they connect. A flood with a higher one would keep the queue above the mark of the others, and
    /// starve them. Only an unpaced server needs a higher one, and senders within their part then share that. These also wait for a
    /// link as late as possible, because messages with several receivers may keep its queue long.
    ///
    /// The exception is a route that waits for another route, to which a stream republishes its messages. Two servers can wait for each
    /// other in this way, though only for [`LINK_PAUSE_MAX`]. Their own clients must wait from a lower mark, so that both queues get short.
    fn threshold(self, receiver: &Receiver, standing: Standing) -> Option<Pressure> {
        match (self, standing, receiver) {
            (Self::Replication, ..) => None,
            (Self::Unpaced, ..) => Some(Pressure::Critical),
            (Self::Route, Standing::Cause, Receiver::Route(_)) => Some(Pressure::Full),
            (_, Standing::Cause, _) => Some(Pressure::Behind),
            (_, Standing::WithinPart, Receiver::Stream { .. }) => Some(Pressure::Full),
            (_, Standing::WithinPart | Standing::BesideUnpaced, _) => Some(Pressure::Critical),
        }
    }

    /// How long it waits for a queue that makes no progress.
    fn patience(self, queue: &Queue) -> Duration {
        match (self, queue.receiver()) {
            _ if queue.pressure() == Pressure::Critical => queue.budget.patience(),
            (Self::Client, Receiver::Stream { .. }) => queue.budget.patience(),
            (Self::Client, Receiver::Route(_) | Receiver::Hub(_)) => PATIENCE_FOR_LINKS,
            (Self::Route | Self::Leafnode | Self::Unpaced | Self::Replication, _) => LINK_PAUSE_MAX,
        }
    }
}

/// The waits of one connection. The shell reports each read, and reads again only when [`Self::poll`] returns no `check_at`.
#[derive(Debug, Default)]
pub struct RoomWait {
    state: Option<Box<State>>,
}

#[derive(Debug, Default)]
struct State {
    queues: Vec<Awaiting>,
    /// The large message that has begun.
    arrival: Option<Arrival>,
    /// When the present wait began, and up to when it has been reported.
    span: Option<(Moment, Moment)>,
}

#[derive(Debug)]
struct Awaiting {
    queue: Arc<Queue>,
    goal: Goal,
    sender: Sender,
    connection: u64,
}

/// The result of [`RoomWait::poll`].
#[derive(Debug)]
pub struct Waited {
    /// When to poll again, unless the waker is called before. `None` if the connection may be read.
    pub check_at: Option<Moment>,
    /// The time that it has waited since the last poll.
    pub more: Duration,
    /// What it still waits for; `None` for room for a large message.
    pub queue: Option<Arc<Queue>>,
}

impl RoomWait {
    /// Whether the shell must poll before it reads.
    #[inline]
    pub fn is_due(&self) -> bool {
        self.state.as_ref().is_some_and(|state| {
            !state.queues.is_empty() || state.arrival.as_ref().is_some_and(|arrival| !arrival.is_admitted())
        })
    }

    /// The most that the next read of a client may bring.
    #[inline]
    pub fn read_bytes_max(&self, budget: &MemoryBudget) -> usize {
        if !budget.is_tight() {
            return usize::MAX;
        }
        let arrival = self.state.as_ref().and_then(|state| state.arrival.as_ref());
        TIGHT_READ_BYTES + arrival.map_or(0, |arrival| arrival.bytes.saturating_sub(arrival.kept))
    }

    /// Takes the queues that a read has fed. `connection` is a number that no other connection of the server has.
    #[inline]
    pub fn handle_read(&mut self, awaited: &mut Awaited, connection: u64, sender: Sender) {
        for Fed { queue, bytes, .. } in awaited.0.drain(..) {
            let standing = match bytes {
                0 => Standing::WithinPart,
                _ => queue.add_to_part(connection, bytes, sender == Sender::Unpaced),
            };
            let threshold = sender.threshold(queue.receiver(), standing);
            let Some(threshold) = threshold.filter(|threshold| queue.pressure() >= *threshold) else { continue };
            let queues = &mut self.state.get_or_insert_default().queues;
            if !queues.iter().any(|known| Arc::ptr_eq(&known.queue, &queue)) {
                queues.push(Awaiting { goal: queue.goal(threshold), queue, sender, connection });
            }
        }
    }

    /// Takes what a client has left after a read: `kept` of the `bytes` of its next message; 0 if that size is not known.
    #[inline]
    pub fn handle_incomplete(
        &mut self,
        (kept, bytes): (usize, usize),
        now: Moment,
        budget: &Arc<MemoryBudget>,
        account: impl FnOnce() -> Option<AccountMemory>,
    ) {
        if let Some(state) = &mut self.state {
            state.arrival.take_if(|arrival| arrival.bytes != bytes || kept < arrival.kept);
            if let Some(arrival) = &mut state.arrival {
                arrival.handle_read(kept, now);
                return;
            }
            self.state.take_if(|state| state.queues.is_empty() && state.span.is_none());
        }
        if bytes >= LARGE_BYTES
            && let Some(account) = account()
        {
            self.state.get_or_insert_default().arrival = Some(Arrival::new(budget, account, kept, bytes));
        }
    }

    /// Ends the wait, or has `waker` called when it may end.
    pub fn poll(&mut self, now: Moment, waker: &Waker) -> Waited {
        let Some(state) = &mut self.state else { return Waited { check_at: None, more: Duration::ZERO, queue: None } };
        let (began, reported) = state.span.unwrap_or((now, now));
        let mut until: Option<Moment> = None;
        state.queues.retain(|awaiting| {
            if now > began {
                let millis = u64::try_from(now.since(began).as_millis()).unwrap_or(u64::MAX);
                awaiting.queue.record(Cause::PublishersWait, millis, now);
            }
            let own = awaiting.poll(began, now, waker);
            until = until.into_iter().chain(own).min();
            own.is_some()
        });
        let until = until.or_else(|| state.arrival.as_mut()?.poll(now, waker));
        let queue = state.queues.first().map(|awaiting| Arc::clone(&awaiting.queue));
        state.span = until.map(|_| (began, now));
        self.state.take_if(|state| state.span.is_none() && state.arrival.is_none());
        Waited { check_at: until.map(|until| until.min(now + CHECK_INTERVAL)), more: now.since(reported), queue }
    }
}

impl Awaiting {
    /// Returns when the wait ends at the latest if the queue makes no progress; `None` if it is over.
    fn poll(&self, began: Moment, now: Moment, waker: &Waker) -> Option<Moment> {
        self.queue.add_waiter(self.connection, self.goal, waker);
        if self.queue.has_reached(self.goal) {
            return None;
        }
        let mut until = now + self.sender.patience(&self.queue).saturating_sub(self.queue.idle_for(now));
        if self.sender != Sender::Client {
            // Between two slow syncs, a link looks at a queue without progress, and its flood passes the mark of the others.
            if until <= now {
                self.queue.record_given_up(self.goal);
            }
            until = until.min(began + LINK_PAUSE_MAX);
        }
        Some(until).filter(|until| *until > now)
    }
}

impl Drop for Awaiting {
    fn drop(&mut self) {
        self.queue.remove_waiter(self.connection);
    }
}
