//! [`StreamClock`]: the time that a stream gives its messages, and the time by which they expire. Mostly both are the wall clock's.
//!
//! **A stream ahead of the wall clock.** Each message is later than the one before, also after a clock was set back. If the stream's
//! time stood still until the wall clock arrives, nothing would expire meanwhile. So it continues by monotonic time, a tenth slower,
//! until the wall clock has caught up or the stream is empty.
//!
//! **Clocks in doubt.** While no majority of the servers confirms the time, messages age by monotonic time only. New ones get the
//! time of the latest clock, with which no replica, mirror or backup expires them early. If all known clocks were behind, they are
//! younger than their times say, and a [`Reprieve`] delays their expiry by the difference.

use std::time::Duration;

use clock::{Moment, Now, Timestamp};
use store::{Reprieve, StreamStore};

use crate::environment::StreamContext;

const NANOSECOND: Duration = Duration::from_nanos(1);

/// A smaller difference between two times does not show that one is wrong. Clocks in doubt differ by twice as much.
const TOLERANCE: Duration = Duration::from_secs(5);

/// How often a stream checks whether the doubt has ended, once a message has expired by any of the clocks.
const DOUBT_POLL: Duration = Duration::from_secs(1);

/// A stream is opened without the monotonic time.
const UNANCHORED: Moment = Moment::from_nanos(u64::MAX);

#[derive(Debug)]
pub(super) struct StreamClock {
    /// The time of the last message.
    last: Timestamp,
    /// A time of the stream, and when it had it.
    anchor: Now,
    /// Whether messages may expire by the anchor. Otherwise one message with a wrong time would make all earlier ones expire.
    is_trusted: bool,
    doubt: Option<Box<Doubt>>,
}

/// A doubt, or what is left of one.
#[derive(Debug, Default)]
struct Doubt {
    /// While it lasts: the time up to which messages had aged when it began.
    began: Option<Now>,
    /// The first message with a lifetime that was stamped in it.
    stamped: Option<Now>,
    reprieve: Option<Reprieve>,
    recorded: Option<Reprieve>,
}

impl StreamClock {
    pub(super) fn of(store: &dyn StreamStore) -> Self {
        let last = store.state().last_time;
        let reprieve = store.reprieve();
        Self {
            last,
            anchor: Now { wall: last.max(store.log_time()), mono: UNANCHORED },
            is_trusted: store.log_time() + TOLERANCE >= last,
            doubt: reprieve.map(|_| Box::new(Doubt { reprieve, recorded: reprieve, ..Doubt::default() })),
        }
    }

    /// Returns to the wall clock if the stream is empty and far ahead of `next`, the right time for its next message. Returns whether
    /// it has.
    #[inline]
    pub(super) fn recover(
        &mut self,
        next: Timestamp,
        store: &mut dyn StreamStore,
        context: &StreamContext<'_>,
    ) -> Result<bool, store::Error> {
        let time = self.last.max(self.anchor.wall);
        let is_due = time.nanos().saturating_sub(next.nanos()) > 2 * TOLERANCE.as_nanos() as i64
            && store.held_bytes() == 0
            && context.environment.clock_doubt().is_none();
        if !is_due || !store.set_time_back(context.now.wall)? {
            return Ok(false);
        }
        self.last = context.now.wall;
        self.anchor = context.now;
        Ok(true)
    }

    /// Returns the time for the next message, and whether earlier ones may expire by it.
    #[inline]
    pub(super) fn stamp(&mut self, context: &StreamContext<'_>) -> (Timestamp, bool) {
        let wall = self.review(context);
        let time = self.follow(Now { wall, ..context.now });
        (time.max(Timestamp::from_nanos(self.last.nanos().saturating_add(1))), self.is_trusted)
    }

    /// Takes the time of a message that has got its sequence.
    #[inline]
    pub(super) fn record(&mut self, time: Timestamp) {
        self.last = time;
    }

    /// Lets the last message keep its `lifetime`, if it was stamped in doubt.
    #[inline]
    pub(super) fn protect(
        &mut self,
        lifetime: impl FnOnce() -> Option<Duration>,
        store: &mut dyn StreamStore,
        context: &StreamContext<'_>,
    ) {
        let Some(doubt) = &mut self.doubt else { return };
        if let Some(lifetime) = doubt.began.and_then(|_| lifetime()) {
            let due = self.last + lifetime;
            let reprieve =
                doubt.reprieve.get_or_insert(Reprieve { first_due: due, last_due: due, delay: Duration::ZERO });
            reprieve.first_due = reprieve.first_due.min(due);
            reprieve.last_due = reprieve.last_due.max(due);
            doubt.stamped.get_or_insert(Now { wall: self.last, ..context.now });
        }
        self.keep_reprieve(store);
    }

    /// Returns the time by which messages expire now.
    pub(super) fn expiry_time(&mut self, store: &mut dyn StreamStore, context: &StreamContext<'_>) -> Timestamp {
        self.review(context);
        let time = self.aged_to(store, context.now);
        self.keep_reprieve(store);
        match self.reprieve().filter(|it| it.first_due <= time && time < it.last_due + it.delay) {
            Some(reprieve) => (time - reprieve.delay).max(reprieve.first_due - NANOSECOND),
            None => time,
        }
    }

    /// Takes a trusted time that goes into the log. The next leader continues from there, so this one must too.
    pub(super) fn follow_log(&mut self, context: &StreamContext<'_>) {
        self.review(context);
        self.follow(context.now);
    }

    /// Returns when the next message expires, by the wall clock.
    pub(super) fn next_expiry(&mut self, store: &dyn StreamStore, now: Now) -> Option<(Timestamp, &'static str)> {
        let (mut due, reason) = store.next_deadline()?;
        if let Some(reprieve) = self.reprieve().filter(|it| it.first_due <= due) {
            due = due.max(due.min(reprieve.last_due) + reprieve.delay);
        }
        let time = self.aged_to(store, now);
        let at = if time >= now.wall { due - time.since(now.wall) } else { due + now.wall.since(time) };
        // The end of a doubt wakes no stream, unless it moves the wall clock past its timer.
        Some((at.min(due.max(now.wall + DOUBT_POLL)), reason))
    }

    /// Returns the time up to which the oldest messages have aged.
    fn aged_to(&mut self, store: &dyn StreamStore, now: Now) -> Timestamp {
        let state = store.state();
        if let Some(Doubt { began: Some(began), stamped, .. }) = self.doubt.as_deref_mut() {
            let aged = |since: Now| since.wall + now.mono.since(since.mono);
            // The time of the oldest message has passed, whichever clock is right.
            let oldest =
                stamped.filter(|it| it.wall <= state.first_time).map_or(state.first_time, aged).max(state.first_time);
            if oldest > aged(*began) {
                *began = Now { wall: oldest, ..now };
            }
            return aged(*began);
        }
        let time = if self.is_trusted { now.wall.max(self.continued(now.mono)) } else { now.wall };
        // A mirror has messages with right times after those from the future, if its origin has returned.
        if state.first_time <= time || state.last_time + TOLERANCE < state.first_time {
            return time;
        }
        // The oldest is from a right clock that is a little ahead, so it must not age by the wrong clock of later ones.
        if (state.first_time..state.last_time).contains(&(time + 2 * TOLERANCE)) {
            return time;
        }
        // All messages are from after that time, so they age by the clock that has stamped them. In a mirror, that is another.
        if state.last_time > self.continued(now.mono) + TOLERANCE {
            self.anchor = Now { wall: state.last_time, ..now };
            self.is_trusted = false;
        }
        self.continued(now.mono).max(now.wall)
    }

    /// Follows the beginning and the end of a doubt. Returns the time of the latest clock.
    #[inline]
    fn review(&mut self, context: &StreamContext<'_>) -> Timestamp {
        let now = context.now;
        let Some(spread) = context.environment.clock_doubt() else {
            if let Some(doubt) = &mut self.doubt {
                doubt.end(now);
            }
            return now.wall;
        };
        let wall = if self.is_trusted { self.continued(now.mono) } else { Timestamp::EPOCH };
        self.doubt.get_or_insert_default().began.get_or_insert(Now { wall, ..now });
        now.wall + spread
    }

    /// Returns the stream's time, which is that of a clock unless the stream is ahead of it.
    #[inline]
    fn follow(&mut self, now: Now) -> Timestamp {
        if now != self.anchor {
            let continued = self.continued(now.mono);
            if continued > now.wall {
                return continued;
            }
            self.anchor = now;
            self.is_trusted = self.doubt_began().is_none();
        }
        now.wall
    }

    #[inline]
    fn continued(&mut self, now: Moment) -> Timestamp {
        if self.anchor.mono == UNANCHORED {
            self.anchor.mono = now;
        }
        let elapsed = now.nanos().saturating_sub(self.anchor.mono.nanos());
        Timestamp::from_nanos(self.anchor.wall.nanos().saturating_add_unsigned(elapsed - elapsed / 10))
    }

    fn doubt_began(&self) -> Option<Now> {
        self.doubt.as_ref()?.began
    }

    /// During the doubt, messages age by the time that has stamped them, and need none.
    fn reprieve(&self) -> Option<Reprieve> {
        self.doubt.as_ref().filter(|doubt| doubt.began.is_none())?.reprieve
    }

    fn keep_reprieve(&mut self, store: &mut dyn StreamStore) {
        if let Some(doubt) =
            self.doubt.as_mut().filter(|doubt| doubt.began.is_none() && doubt.recorded != doubt.reprieve)
        {
            store.record_reprieve(doubt.reprieve);
            doubt.recorded = doubt.reprieve;
        }
        self.doubt.take_if(|doubt| doubt.began.is_none() && doubt.reprieve.is_none());
    }
}

impl Doubt {
    /// Takes a time that is confirmed, and keeps only the reprieve that messages still need.
    fn end(&mut self, now: Now) {
        self.began = None;
        if let Some((reprieve, stamped)) = self.reprieve.as_mut().zip(self.stamped.take()) {
            reprieve.delay = reprieve.delay.max((now.wall - now.mono.since(stamped.mono)).since(stamped.wall));
        }
        self.reprieve.take_if(|it| it.delay < DOUBT_POLL || it.last_due + it.delay <= now.wall);
    }
}
