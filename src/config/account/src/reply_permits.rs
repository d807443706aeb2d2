//! `allow_responses`: the right to answer the requests that were delivered, counted and for a while.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use hashbrown::HashMap;
use meter::Charge;

use crate::permissions::ResponsePermission;

/// What an entry of the order takes beside its subject, with its permit and the free room of both tables.
const ENTRY_BYTES: u64 = 160;

/// Permits are charged in whole pieces, so a worker that keeps up changes no shared count.
const PIECE_BYTES: u64 = 64 << 10;

/// When its own account has used half of its room, a connection with more than [`KEPT_BYTES`] drops the permits that it will hardly use:
/// those of this age, and those before a request that it has responded to. It may ignore some requests, or be permitted any number of
/// responses.
const ABANDONED_AGE: Duration = Duration::from_mins(2);
const KEPT_BYTES: u64 = 256 << 10;

/// What is left of the right to answer one request.
#[derive(Clone, Copy, Debug)]
struct Permit {
    granted: Moment,
    /// Answers that are left; `None` is any number.
    left: Option<u64>,
}

/// The reply subjects that a connection may publish to although its permissions alone forbid it.
///
/// They count against the memory budget. Without room, a new request gets no permit: a worker that is behind needs the oldest next.
///
/// Observed: in nats-server 2.15.1 a second request with a reply subject that is still open uses up the first one's
/// right; here each request grants its own.
#[derive(Debug)]
pub struct ReplyPermits {
    permission: ResponsePermission,
    /// What the entries of `order` take.
    bytes: u64,
    charge: Charge,
    /// When the newest permit was granted that has been used.
    responded_to: Moment,
    permits: HashMap<Arc<[u8]>, Permit>,
    /// Oldest first. A permit that was used up or granted anew leaves a stale entry, at most as many as there are permits.
    order: VecDeque<(Moment, Arc<[u8]>)>,
}

impl ReplyPermits {
    /// Starts with no permits.
    pub fn new(permission: ResponsePermission, charge: Charge) -> Self {
        Self {
            permission,
            bytes: 0,
            charge,
            responded_to: Moment::default(),
            permits: HashMap::new(),
            order: VecDeque::new(),
        }
    }

    /// Takes over a new permission; answers that were granted stay so.
    pub fn set_permission(&mut self, permission: ResponsePermission) {
        self.permission = permission;
    }

    /// Grants the answers to a request that is being delivered; `reply` is its reply subject.
    ///
    /// For reply subjects that [`crate::Permissions::may_publish`] refuses; the others need no permit. Returns false if there is no room.
    #[must_use]
    pub fn grant(&mut self, reply: &[u8], now: Moment) -> bool {
        self.drop_ended(now);
        let is_abandoned =
            |granted: Moment, responded_to| granted < responded_to || now.since(granted) >= ABANDONED_AGE;
        // More than one, so that the table shrinks.
        for _ in 0..2 {
            if self.bytes > KEPT_BYTES
                && self.charge.is_tight()
                && self.order.front().is_some_and(|(granted, _)| is_abandoned(*granted, self.responded_to))
            {
                self.drop_first();
            }
        }
        if !self.charge.resize((self.bytes + entry_bytes(reply)) / PIECE_BYTES * PIECE_BYTES) {
            return false;
        }
        self.bytes += entry_bytes(reply);
        let left = match self.permission.messages_max {
            0 => Some(1),
            max => u64::try_from(max).ok(),
        };
        let key: Arc<[u8]> = reply.into();
        self.permits.insert(Arc::clone(&key), Permit { granted: now, left });
        self.order.push_back((now, key));
        true
    }

    /// Uses up one answer to a subject; false if there is none left or its time is over.
    pub fn spend(&mut self, subject: &[u8], now: Moment) -> bool {
        let Some(permit) = self.permits.get_mut(subject) else { return false };
        if is_over(self.permission, permit.granted, now) {
            self.permits.remove(subject);
            return false;
        }
        self.responded_to = self.responded_to.max(permit.granted);
        match permit.left {
            None => {}
            Some(0 | 1) => drop(self.permits.remove(subject)),
            Some(left) => permit.left = Some(left - 1),
        }
        // A worker that has caught up may get no further request for long.
        if self.bytes >= PIECE_BYTES {
            self.drop_ended(now);
            self.charge.resize(self.bytes / PIECE_BYTES * PIECE_BYTES);
        }
        true
    }

    /// How many reply subjects are open.
    pub fn len(&self) -> usize {
        self.permits.len()
    }

    /// Whether no reply subject is open.
    pub fn is_empty(&self) -> bool {
        self.permits.is_empty()
    }

    /// Keeps the permits within their time, and the order within twice the permits.
    fn drop_ended(&mut self, now: Moment) {
        while let Some(entry) = self.order.front()
            && (!is_current(&self.permits, entry) || is_over(self.permission, entry.0, now))
        {
            self.drop_first();
        }
        if self.order.len() > 2 * self.permits.len() + 64 {
            self.order.retain(|entry| is_current(&self.permits, entry));
            self.bytes = self.order.iter().map(|(_, reply)| entry_bytes(reply)).sum();
        }
        if self.order.capacity() > 8 * self.order.len() + 1024 {
            self.order.shrink_to(2 * self.order.len());
            self.permits.shrink_to(2 * self.permits.len());
        }
    }

    fn drop_first(&mut self) {
        let Some(entry) = self.order.pop_front() else { return };
        self.bytes -= entry_bytes(&entry.1);
        if is_current(&self.permits, &entry) {
            self.permits.remove(&entry.1);
        }
    }
}

fn entry_bytes(reply: &[u8]) -> u64 {
    ENTRY_BYTES + reply.len() as u64
}

fn is_current(permits: &HashMap<Arc<[u8]>, Permit>, (granted, reply): &(Moment, Arc<[u8]>)) -> bool {
    permits.get(reply).is_some_and(|permit| permit.granted == *granted)
}

fn is_over(permission: ResponsePermission, granted: Moment, now: Moment) -> bool {
    permission.expires.is_some_and(|expires| now.since(granted) > expires)
}

#[cfg(test)]
mod tests {
    use meter::Meter;

    use super::*;

    fn at(seconds: u64) -> Moment {
        Moment::default() + Duration::from_secs(seconds)
    }

    fn permits(messages_max: i64, expires: Option<u64>) -> ReplyPermits {
        let permission = ResponsePermission { messages_max, expires: expires.map(Duration::from_secs) };
        ReplyPermits::new(permission, Charge::new(Meter::new(1 << 20)))
    }

    #[test]
    fn a_request_grants_its_number_of_answers() {
        let mut one = permits(1, None);
        assert!(one.grant(b"r", at(0)));
        assert!(!one.spend(b"other", at(0)));
        assert!(one.spend(b"r", at(0)) && !one.spend(b"r", at(0)) && one.is_empty());
        let mut three = permits(3, None);
        assert!(three.grant(b"r", at(0)));
        assert_eq!((0..5).filter(|_| three.spend(b"r", at(9))).count(), 3);
        let mut many = permits(-1, None);
        assert!(many.grant(b"r", at(0)));
        assert_eq!((0..50).filter(|_| many.spend(b"r", at(9))).count(), 50);
    }

    #[test]
    fn permits_end_with_their_time() {
        let mut permits = permits(-1, Some(10));
        assert!(permits.grant(b"r", at(0)));
        assert!(permits.spend(b"r", at(10)) && !permits.spend(b"r", at(11)));
        assert!(permits.grant(b"a", at(20)));
        assert!(permits.grant(b"b", at(40)));
        assert_eq!(permits.len(), 1);
    }

    #[test]
    fn a_reused_reply_subject_is_granted_anew() {
        let mut permits = permits(1, Some(10));
        assert!(permits.grant(b"r", at(0)));
        assert!(permits.spend(b"r", at(5)));
        assert!(permits.grant(b"r", at(8)));
        assert!(permits.grant(b"s", at(12)));
        assert!(permits.spend(b"r", at(18)));
    }

    #[test]
    fn a_worker_whose_backlog_has_no_room_responds_to_all_that_were_admitted() {
        let meter = Meter::new(1 << 20);
        let permission = ResponsePermission { messages_max: 1, expires: None };
        let mut permits = ReplyPermits::new(permission, Charge::new(meter.clone()));
        let reply = |number: usize| format!("r{number}").into_bytes();
        let admitted = (0..10_000).filter(|number| permits.grant(&reply(*number), at(0))).count();
        assert!((5000..10_000).contains(&admitted), "{admitted}");
        assert!((0..admitted).all(|number| permits.spend(&reply(number), at(60))));
        assert_eq!(meter.used(), 0);

        while permits.grant(&reply(permits.len()), at(60)) {}
        assert!(permits.grant(b"later", at(600)) && permits.spend(b"later", at(600)), "abandoned permits give way");
    }

    #[test]
    fn a_worker_that_keeps_up_is_never_refused_for_the_permits_that_it_leaves() {
        let meter = Meter::new(1 << 20);
        let permission = ResponsePermission { messages_max: -1, expires: None };
        let mut permits = ReplyPermits::new(permission, Charge::new(meter.clone()));
        for number in 0..20_000 {
            let (reply, now) = (format!("r{number}"), at(0) + Duration::from_millis(number));
            assert!(permits.grant(reply.as_bytes(), now) && permits.spend(reply.as_bytes(), now));
        }
        assert!(meter.has_room_for(300_000), "imports of the account still have room");
    }

    #[test]
    fn no_permit_is_dropped_for_the_sake_of_another_account() {
        let busy = Meter::new(4 << 20);
        busy.take(busy.max());
        let permission = ResponsePermission { messages_max: 1, expires: None };
        let mut permits = ReplyPermits::new(permission, Charge::new(busy.new_share()));
        let reply = |number: usize| format!("r{number}").into_bytes();
        assert!((0..3000).all(|number| permits.grant(&reply(number), at(0))));
        assert!(
            (3000..4000).all(|number| permits.grant(&reply(number), at(1)) && permits.spend(&reply(number), at(1)))
        );
        assert!((0..3000).all(|number| permits.spend(&reply(number), at(2))));
    }

    #[test]
    fn permits_that_are_used_up_leave_nothing_behind() {
        let mut reused = permits(1, None);
        for round in 0..1000 {
            assert!(reused.grant(b"r", at(round)));
            assert!(reused.grant(format!("x{round}").as_bytes(), at(round)));
            assert!(reused.spend(format!("x{round}").as_bytes(), at(round)));
        }
        assert!(reused.order.len() <= 66 && reused.len() == 1);
    }
}
