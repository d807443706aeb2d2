//! [`Loads`]: the messages with QoS 2 that a client has released, on their way back from their stream.
//!
//! A get waits for the syncs of its stream, and so for the deletion of the last released message. One get at a time would
//! therefore cost a sync for each message. So they run side by side, and their messages leave in the order of the PUBRELs.
//! The session sends the gets, and passes in what they have found.
//!
//! Most messages need no get, because their connection still has a [`KeptMessage`].

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use clock::Moment;
use jetstream_api::StoredMessage;
use meter::{Charge, Meter};

/// What one session loads at a time; then the client's next PUBREL waits.
const WAITING_MAX: usize = 1024;
const WAITING_BYTES_MAX: usize = 4 << 20;

/// While a server has so many releases in progress, each session loads one message at a time.
///
/// Each release has a request in the queue of the stream's leader, which drops them all at 10,000. This leaves room for nine servers.
const SERVER_RELEASES_MAX: usize = 1024;

/// The kept messages of a server: enough for 1,024 in flight on each of eight connections, at 1 KiB.
const SERVER_KEPT_BYTES_MAX: u64 = 8 << 20;

/// A larger message would take the room of many small ones.
const KEPT_BYTES_MAX: usize = 16 << 10;

/// What keeping a message takes besides its bytes.
const KEPT_OVERHEAD_BYTES: usize = 256;

/// A later PUBREL does not use the kept message, because its stream may have been replaced.
const KEPT_TIME: Duration = Duration::from_secs(5);

/// What the sessions of a server have together.
#[derive(Clone, Debug)]
pub(crate) struct ReleaseCounts {
    /// The releases, each from its PUBREL until its message is deleted.
    in_progress: Arc<AtomicUsize>,
    kept_bytes: Meter,
}

impl ReleaseCounts {
    /// The kept messages count as one of the `caches` of the memory budget.
    pub(crate) fn new(caches: &Meter) -> Self {
        Self { in_progress: Arc::default(), kept_bytes: caches.new_share() }
    }
}

/// One of the releases in progress, until it is dropped.
#[derive(Debug)]
pub(crate) struct Counted(Arc<AtomicUsize>);

impl Counted {
    fn new(count: &Arc<AtomicUsize>) -> Self {
        count.fetch_add(1, Relaxed);
        Self(Arc::clone(count))
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        let before = self.0.fetch_sub(1, Relaxed);
        debug_assert!(before > 0, "a release ends once");
    }
}

/// An unreleased message as its stream has it, kept by the connection that has published it.
#[derive(Debug)]
pub(crate) struct KeptMessage {
    /// Its sequence is 0 until the stream has acknowledged it.
    pub(crate) message: Box<StoredMessage>,
    until: Moment,
    _charge: Charge,
}

impl KeptMessage {
    /// Copies a message, unless it is large or the server keeps too many.
    pub(crate) fn new(counts: &ReleaseCounts, headers: &[u8], payload: &[u8], now: Moment) -> Option<Self> {
        let bytes = headers.len() + payload.len();
        if bytes > KEPT_BYTES_MAX || counts.kept_bytes.own() >= SERVER_KEPT_BYTES_MAX {
            return None;
        }
        let mut charge = Charge::new(counts.kept_bytes.clone());
        if !charge.resize((bytes + KEPT_OVERHEAD_BYTES) as u64) {
            return None;
        }
        let message = StoredMessage { headers: headers.to_vec(), data: payload.to_vec(), ..StoredMessage::default() };
        Some(Self { message: Box::new(message), until: now + KEPT_TIME, _charge: charge })
    }
}

/// What a connection knows of a message that it has not released. Both are `None` unless it has stored the message itself.
#[derive(Debug, Default)]
pub(crate) struct Unreleased {
    pub(crate) bytes: Option<usize>,
    pub(crate) kept: Option<KeptMessage>,
}

/// What a PUBREL has found.
#[derive(Debug)]
pub(crate) enum Found {
    Message(Box<StoredMessage>),
    /// A client that has missed the PUBCOMP repeats its PUBREL after the message was published and deleted.
    Nothing,
    /// An earlier PUBREL has released the message. It is still in its stream, and loading it again would publish it twice to
    /// live subscribers.
    InProgress,
}

#[derive(Debug)]
enum State {
    Requested { deadline: Moment },
    Done(Found),
}

#[derive(Debug)]
struct Load {
    id: u16,
    /// The most that its message can have.
    bytes: usize,
    state: State,
    counted: Counted,
}

#[derive(Debug)]
pub(crate) struct Loads {
    waiting: VecDeque<Load>,
    /// The number of the first one.
    first: u64,
    waiting_bytes: usize,
    counts: ReleaseCounts,
    /// Set if gets can be lost.
    repeat_pause: Option<Duration>,
    /// When the gets without a response are sent again.
    repeat_at: Option<Moment>,
}

impl Loads {
    pub(crate) fn new(counts: ReleaseCounts, repeat_pause: Option<Duration>) -> Self {
        Self { waiting: VecDeque::new(), first: 0, waiting_bytes: 0, counts, repeat_pause, repeat_at: None }
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(crate) fn contains(&self, id: u16) -> bool {
        self.waiting.iter().any(|load| load.id == id)
    }

    pub(crate) fn has_room(&self) -> bool {
        self.waiting.is_empty()
            || (self.waiting.len() < WAITING_MAX && self.waiting_bytes < WAITING_BYTES_MAX && !self.is_server_busy())
    }

    /// Takes a PUBREL whose message has at most so many `bytes`. Returns the number of its get, which fails at `deadline`.
    pub(crate) fn start(&mut self, id: u16, bytes: usize, now: Moment, deadline: Moment) -> u64 {
        assert!(!self.contains(id), "a message is loaded once");
        let number = self.first + self.waiting.len() as u64;
        self.repeat_at = self.repeat_at.or(self.repeat_pause.map(|pause| now + pause));
        self.push(id, bytes, State::Requested { deadline });
        number
    }

    /// Takes a PUBREL whose message is kept. Returns `false` if it needs a get all the same: it is late, or the server is busy,
    /// and gets slow its sessions.
    pub(crate) fn start_kept(&mut self, id: u16, kept: KeptMessage, now: Moment) -> bool {
        assert!(kept.message.seq > 0 && !self.contains(id), "a stored message is released once");
        if kept.until <= now || self.is_server_busy() {
            return false;
        }
        self.push(id, kept.message.data.len(), State::Done(Found::Message(kept.message)));
        true
    }

    /// Takes a PUBREL whose release is in progress, so that its PUBCOMP keeps its place.
    pub(crate) fn skip(&mut self, id: u16) {
        self.push(id, 0, State::Done(Found::InProgress));
    }

    fn push(&mut self, id: u16, bytes: usize, state: State) {
        self.waiting_bytes += bytes;
        self.waiting.push_back(Load { id, bytes, state, counted: Counted::new(&self.counts.in_progress) });
    }

    fn is_server_busy(&self) -> bool {
        self.counts.in_progress.load(Relaxed) >= SERVER_RELEASES_MAX
    }

    /// Takes the response to a get. That of a repetition may come when its PUBREL has left.
    pub(crate) fn finish(&mut self, number: u64, message: Option<StoredMessage>) {
        let index = number.checked_sub(self.first).and_then(|index| usize::try_from(index).ok());
        if let Some(load) = index.and_then(|index| self.waiting.get_mut(index))
            && matches!(load.state, State::Requested { .. })
        {
            load.state = State::Done(message.map_or(Found::Nothing, |message| Found::Message(Box::new(message))));
        }
    }

    /// Repeats the gets without a response at this time, or earlier.
    pub(crate) fn repeat_by(&mut self, at: Moment) {
        self.repeat_at = self.repeat_at.map(|planned| planned.min(at));
    }

    /// Returns the oldest PUBREL's packet ID and what it has found, if that is known.
    pub(crate) fn pop(&mut self, now: Moment) -> Option<(u16, Found, Counted)> {
        let Load { id, bytes, state: State::Done(found), counted } =
            self.waiting.pop_front_if(|load| matches!(load.state, State::Done(_)))?
        else {
            unreachable!("only a load that is done leaves");
        };
        self.first += 1;
        self.waiting_bytes -= bytes;
        // While responses arrive, the other gets are probably waiting for their turn.
        self.repeat_at = self.repeat_pause.map(|pause| now + pause);
        if self.waiting.is_empty() {
            assert_eq!(self.waiting_bytes, 0);
            self.waiting = VecDeque::new();
            self.repeat_at = None;
        }
        Some((id, found, counted))
    }

    pub(crate) fn deadline(&self) -> Option<Moment> {
        let timeout = self.timeout()?;
        Some(self.repeat_at.map_or(timeout, |at| at.min(timeout)))
    }

    /// When the oldest get without a response fails.
    pub(crate) fn timeout(&self) -> Option<Moment> {
        self.waiting.iter().find_map(|load| match load.state {
            State::Requested { deadline } => Some(deadline),
            State::Done(_) => None,
        })
    }

    /// Returns the packet IDs and the numbers of the gets that are to be sent again.
    pub(crate) fn take_repeats(&mut self, now: Moment) -> Vec<(u16, u64)> {
        if self.repeat_at.is_none_or(|at| at > now) {
            return Vec::new();
        }
        self.repeat_at = self.repeat_pause.map(|pause| now + pause);
        let loads = self.waiting.iter().zip(self.first..);
        loads
            .filter(|(load, _)| matches!(load.state, State::Requested { .. }))
            .map(|(load, number)| (load.id, number))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAUSE: Duration = Duration::from_secs(1);

    fn counts() -> ReleaseCounts {
        ReleaseCounts::new(&Meter::new(1 << 30))
    }

    fn start(loads: &mut Loads, id: u16, bytes: usize) -> u64 {
        loads.start(id, bytes, Moment::default(), Moment::default() + 5 * PAUSE)
    }

    #[test]
    fn releases_keep_their_order_when_gets_are_lost_or_repeated() {
        let (mut loads, now) = (Loads::new(counts(), Some(PAUSE)), Moment::default());
        let [lost, second] = [7, 3].map(|id| start(&mut loads, id, 10));
        loads.skip(7);
        loads.finish(second, None);
        assert!(loads.pop(now).is_none() && loads.take_repeats(now).is_empty());
        assert_eq!(loads.take_repeats(loads.deadline().unwrap()), [(7, lost)]);
        loads.finish(lost, None);
        assert_eq!(Vec::from_iter(std::iter::from_fn(|| Some(loads.pop(now)?.0))), [7, 3, 7]);
        start(&mut loads, 7, 10);
        loads.finish(lost, None);
        assert!(loads.pop(now).is_none(), "a late response is not that of the next message with the ID");
    }

    #[test]
    fn a_session_always_loads_one_message_and_more_only_within_the_limits() {
        let count = counts();
        let fill = |bytes| {
            let mut loads = Loads::new(count.clone(), None);
            while loads.has_room() {
                let id = u16::try_from(loads.waiting.len()).unwrap();
                start(&mut loads, id, bytes);
            }
            loads
        };
        let sessions = [fill(1 << 20), fill(10), fill(10)];
        assert_eq!(sessions.each_ref().map(|loads| loads.waiting.len()), [4, SERVER_RELEASES_MAX - 4, 1]);
        drop(sessions);
        assert_eq!(count.in_progress.load(Relaxed), 0);
    }

    #[test]
    fn a_server_keeps_only_small_messages_and_only_so_many() {
        let counts = counts();
        let keep = |bytes| KeptMessage::new(&counts, b"", &vec![0; bytes], Moment::default());
        assert!(keep(100_000).is_none());
        let kept = Vec::from_iter(std::iter::from_fn(|| keep(10_000)));
        assert!((500..1000).contains(&kept.len()));
        drop(kept);
        assert!(keep(10_000).is_some());
    }

    #[test]
    fn kept_messages_count_among_the_caches_and_stay_within_a_small_budget() {
        let caches = Meter::new(1 << 20);
        let counts = ReleaseCounts::new(&caches);
        let kept = Vec::from_iter(std::iter::from_fn(|| KeptMessage::new(&counts, b"", &[0; 1000], Moment::default())));
        assert!((caches.max() / 2..=caches.max()).contains(&caches.used()), "{}", caches.used());
        drop(kept);
        assert_eq!(caches.used(), 0);
    }

    #[test]
    fn a_late_release_does_not_trust_its_kept_message() {
        let (counts, stored_at) = (counts(), Moment::default());
        let is_used = |released_at| {
            let mut kept = KeptMessage::new(&counts, b"", b"x", stored_at).unwrap();
            kept.message.seq = 1;
            Loads::new(counts.clone(), None).start_kept(7, kept, released_at)
        };
        assert!(is_used(stored_at + PAUSE));
        assert!(!is_used(stored_at + 60 * PAUSE));
    }
}
