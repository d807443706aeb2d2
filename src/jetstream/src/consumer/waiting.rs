//! [`Waiting`]: pull requests in the order in which they are served.

use std::collections::VecDeque;
use std::time::Duration;

use clock::Moment;
use jetstream_api::PriorityPolicy;

use super::clients::ClientId;

/// What a request of a priority group says.
#[derive(Debug, Default)]
pub(super) struct GroupRequest {
    pub(super) group: String,
    pub(super) min_pending: u64,
    pub(super) min_ack_pending: u64,
    pub(super) id: String,
    /// 0 to 9, the lowest is served first.
    pub(super) priority: i64,
    /// The length of `group` and `id` as the client sent them. Pinning changes `id` while the request waits.
    pub(super) text_bytes: usize,
}

/// A pull request.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) client: ClientId,
    pub(super) reply: Box<[u8]>,
    /// How many messages are still wanted; at least one is sent, whatever was asked for.
    pub(super) batch: i64,
    pub(super) delivered: u64,
    /// How many bytes are still wanted; 0 without a limit.
    pub(super) bytes: i64,
    pub(super) expires: Option<Moment>,
    pub(super) no_wait: bool,
    pub(super) heartbeat: Duration,
    pub(super) heartbeat_at: Option<Moment>,
    /// The round in which somebody was seen to listen on `reply`.
    pub(super) seen_in: u64,
    /// Until then, its client is too far behind for further messages.
    pub(super) held_until: Moment,
    pub(super) group: Option<Box<GroupRequest>>,
}

/// What a request has not received.
#[derive(Debug, Clone, Copy)]
pub(super) struct Rest<'a> {
    pub(super) reply: &'a [u8],
    pub(super) messages: i64,
    pub(super) bytes: i64,
}

/// The memory that the requests of one consumer may take, whatever its `max_waiting` is: about 100,000 usual ones.
const BYTES_MAX: usize = 16 << 20;

impl Request {
    pub(super) fn rest(&self) -> Rest<'_> {
        Rest { reply: &self.reply, messages: self.batch, bytes: self.bytes }
    }

    fn len_bytes(&self) -> usize {
        let group = self.group.as_ref().map_or(0, |it| size_of::<GroupRequest>() + it.text_bytes);
        size_of::<Self>() + self.reply.len() + group
    }

    fn priority(&self) -> i64 {
        self.group.as_ref().map_or(i64::MAX, |group| group.priority)
    }

    /// The pin id that the request names; empty for none.
    pub(super) fn pin_id(&self) -> &str {
        self.group.as_ref().map_or("", |group| &group.id)
    }
}

/// Requests in the order in which they are served.
#[derive(Debug, Default)]
pub(super) struct Waiting {
    queue: VecDeque<Request>,
    /// Requests with `no_wait`.
    no_wait: usize,
    bytes: usize,
    /// When the first may expire or want a heartbeat; not later than that.
    check_at: Option<Moment>,
}

impl Waiting {
    pub(super) fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    pub(super) fn len(&self) -> usize {
        self.queue.len()
    }

    /// Whether the requests take all the memory that they may.
    pub(super) fn is_full(&self) -> bool {
        self.bytes >= BYTES_MAX
    }

    /// How many messages are wanted by all.
    pub(super) fn wanted(&self) -> u64 {
        let wanted = self.queue.iter().map(|request| u64::try_from(request.batch).unwrap_or(0));
        wanted.fold(0, u64::saturating_add)
    }

    /// Returns the client of each request.
    pub(super) fn clients(&self) -> impl Iterator<Item = ClientId> {
        self.queue.iter().map(|request| request.client)
    }

    /// Whether requests wait that go when there is nothing.
    pub(super) fn has_no_wait(&self) -> bool {
        self.no_wait > 0
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.check_at
    }

    /// Adds a request: behind all, or behind those of its priority.
    pub(super) fn add(&mut self, request: Request, policy: PriorityPolicy) {
        self.no_wait += usize::from(request.no_wait);
        self.bytes += request.len_bytes();
        for at in [request.expires, request.heartbeat_at].into_iter().flatten() {
            self.check_by(at);
        }
        self.place(request, policy);
    }

    fn place(&mut self, request: Request, policy: PriorityPolicy) {
        match policy {
            PriorityPolicy::Prioritized => {
                let priority = request.priority();
                let index = self.queue.partition_point(|other| other.priority() <= priority);
                self.queue.insert(index, request);
            }
            PriorityPolicy::None | PriorityPolicy::Overflow | PriorityPolicy::PinnedClient => {
                self.queue.push_back(request);
            }
        }
    }

    fn check_by(&mut self, at: Moment) {
        self.check_at = Some(self.check_at.map_or(at, |held| held.min(at)));
    }

    pub(super) fn hold(&mut self, reply: &[u8], until: Moment) {
        for request in self.queue.iter_mut().filter(|request| crate::unstored::untagged(&request.reply) == reply) {
            request.held_until = until;
        }
    }

    pub(super) fn front(&self) -> Option<&Request> {
        self.queue.front()
    }

    pub(super) fn front_mut(&mut self) -> Option<&mut Request> {
        self.queue.front_mut()
    }

    /// Takes the first request out.
    pub(super) fn remove_front(&mut self) -> Option<Request> {
        let request = self.queue.pop_front()?;
        self.no_wait -= usize::from(request.no_wait);
        self.bytes -= request.len_bytes();
        debug_assert!(self.no_wait <= self.queue.len(), "only waiting requests are counted");
        debug_assert!(self.queue.is_empty() == (self.bytes == 0), "a request frees the bytes that it took");
        Some(request)
    }

    /// Puts the first request behind all others.
    pub(super) fn cycle(&mut self) {
        if self.queue.len() > 1 {
            self.queue.rotate_left(1);
        }
    }

    /// Counts a message for the first request, and lets the next have its turn. Returns the request if it is done.
    pub(super) fn record_delivered(&mut self, now: Moment, policy: PriorityPolicy) -> Option<Request> {
        let request = self.queue.front_mut()?;
        request.batch -= 1;
        request.delivered += 1;
        if request.batch <= 0 {
            return self.remove_front();
        }
        if request.heartbeat_at.is_some() {
            request.heartbeat_at = Some(now + request.heartbeat);
        }
        if self.queue.len() > 1
            && let Some(request) = self.queue.pop_front()
        {
            self.place(request, policy);
        }
        None
    }

    /// Looks at every request: `keep` says whether it stays. Then the next look is due when the first that stayed expires
    /// or wants a heartbeat.
    pub(super) fn retain(&mut self, mut keep: impl FnMut(&mut Request) -> bool) {
        self.queue.retain_mut(|request| keep(request));
        self.no_wait = self.queue.iter().filter(|request| request.no_wait).count();
        self.bytes = self.queue.iter().map(Request::len_bytes).sum();
        let times = self.queue.iter().flat_map(|request| [request.expires, request.heartbeat_at]);
        self.check_at = times.flatten().min();
    }

    /// Takes all requests out.
    pub(super) fn drain(&mut self, mut tell: impl FnMut(&Request)) {
        for request in self.queue.drain(..) {
            tell(&request);
        }
        self.no_wait = 0;
        self.bytes = 0;
        self.check_at = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(name: &str, batch: i64, priority: i64) -> Request {
        let group = Some(Box::new(GroupRequest { priority, ..GroupRequest::default() }));
        Request {
            client: ClientId::default(),
            reply: name.as_bytes().into(),
            batch,
            delivered: 0,
            bytes: 0,
            expires: None,
            no_wait: false,
            heartbeat: Duration::ZERO,
            heartbeat_at: None,
            seen_in: 0,
            held_until: Moment::default(),
            group,
        }
    }

    fn served(policy: PriorityPolicy) -> String {
        let mut waiting = Waiting::default();
        for (name, batch, priority) in [("a", 2, 1), ("b", 2, 0), ("c", 1, 1), ("d", 0, 2)] {
            waiting.add(request(name, batch, priority), policy);
        }
        let mut order = String::new();
        while let Some(front) = waiting.front() {
            order += std::str::from_utf8(&front.reply).expect("text");
            waiting.record_delivered(Moment::default(), policy);
        }
        order
    }

    #[test]
    fn requests_take_turns() {
        assert_eq!(served(PriorityPolicy::None), "abcdab");
    }

    #[test]
    fn the_lowest_priority_is_served_first_and_equals_take_turns() {
        assert_eq!(served(PriorityPolicy::Prioritized), "bbacad");
    }
}
