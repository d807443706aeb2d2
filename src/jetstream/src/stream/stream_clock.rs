//! [`StreamClock`]: the time that a stream gives its messages, and the time by which they expire. Mostly both are the wall clock's.
//!
//! Expiry deletes, so every rule here prefers a message that stays too long to one that goes too early.
//!
//! # A stream ahead of the wall clock
//!
//! Searches by time need each message to be later than the one before, also after a clock was set back. If the stream's time stood
//! still until the wall clock arrives, nothing would expire meanwhile. So it continues from an [`Anchor`] by monotonic time, a tenth
//! slower, until the wall clock has caught up (`follow`) or the stream is empty (`recover`).
//!
//! # Clocks in doubt
//!
//! The clocks are in doubt while no majority of the servers confirms the time.
//!
//! | State | New messages get | Messages expire by | It ends when |
//! |---|---|---|---|
//! | no [`Doubt`] | the stream's time | the stream's time | the clocks come into doubt |
//! | [`Phase::Open`] | the latest clock's time | monotonic time | a majority confirms the time |
//! | [`Phase::Ended`] | the stream's time | that, less the [`Reprieve`] | the reprieve has passed, or a doubt opens |
//!
//! In doubt, this server's clock may be hours ahead, and expiry by it would empty the stream. It may also be behind, and a replica,
//! mirror or backup with the right time would expire messages with its stamps early. If even the latest clock turns out to have been
//! behind, the messages are younger than their times say, and the reprieve delays their expiry by the difference.
//!
//! These gaps remain:
//!
//! - If the latest clock was right, the duplicate window of the messages from the doubt can end as soon as the doubt does.
//! - Mirrors have no reprieve, so those messages can expire early there. So can they if `max_age` is changed afterwards, or if
//!   the server of a stream with one replica restarts.
//! - While a stream is ahead, no message expires before those with earlier sequences, which wait for the wall clock.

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
    anchor: Anchor,
    /// Whether messages may expire by the anchor. Otherwise one message with a wrong time would make all earlier ones expire.
    is_trusted: bool,
    doubt: Option<Box<Doubt>>,
}

/// A time of the stream, and when it had it.
#[derive(Debug)]
struct Anchor(Now);

/// A doubt, or what is left of one.
#[derive(Debug, Default)]
struct Doubt {
    phase: Phase,
    /// Covers the messages of this doubt, and those of earlier ones that have not expired.
    reprieve: Option<Reprieve>,
    /// The reprieve that the store has.
    recorded: Option<Reprieve>,
}

#[derive(Debug, Default)]
enum Phase {
    Open(OpenDoubt),
    /// The time is confirmed, and only the reprieve is left.
    #[default]
    Ended,
}

#[derive(Debug)]
struct OpenDoubt {
    /// A time that has certainly passed, and when that was known. Messages age from there.
    passed: Now,
    /// The first message with a lifetime that was stamped in this doubt. At the end, it shows how far the stamps were behind.
    first_stamp: Option<Now>,
}

impl StreamClock {
    pub(super) fn of(store: &dyn StreamStore) -> Self {
        let last = store.state().last_time;
        let reprieve = store.reprieve();
        Self {
            last,
            anchor: Anchor(Now { wall: last.max(store.log_time()), mono: UNANCHORED }),
            // A last message far after the time that leaders have trusted may be from a wrong clock.
            is_trusted: store.log_time() + TOLERANCE >= last,
            doubt: reprieve.map(|_| Box::new(Doubt { phase: Phase::Ended, reprieve, recorded: reprieve })),
        }
    }

    /// Returns to the wall clock if the stream is empty and far ahead of `next`, the right time for its next message. Returns whether
    /// it has.
    ///
    /// Otherwise one message from next year would keep the stream ahead for ten years. A stream with messages cannot return, because
    /// their times must ascend. Nor can one in doubt, because the wall clock may be the wrong one.
    #[inline]
    pub(super) fn recover(
        &mut self,
        next: Timestamp,
        store: &mut dyn StreamStore,
        context: &StreamContext<'_>,
    ) -> Result<bool, store::Error> {
        let time = self.last.max(self.anchor.0.wall);
        let is_due = time.nanos().saturating_sub(next.nanos()) > 2 * TOLERANCE.as_nanos() as i64
            && store.held_bytes() == 0
            && context.environment.clock_doubt().is_none();
        if !is_due || !store.set_time_back(context.now.wall)? {
            return Ok(false);
        }
        self.last = context.now.wall;
        self.anchor = Anchor(context.now);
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
        if let Phase::Open(open) = &mut doubt.phase
            && let Some(lifetime) = lifetime()
        {
            let due = self.last + lifetime;
            let reprieve =
                doubt.reprieve.get_or_insert(Reprieve { first_due: due, last_due: due, delay: Duration::ZERO });
            reprieve.first_due = reprieve.first_due.min(due);
            reprieve.last_due = reprieve.last_due.max(due);
            open.first_stamp.get_or_insert(Now { wall: self.last, ..context.now });
        }
        self.keep_reprieve(store);
    }

    /// Returns the time by which messages expire now.
    pub(super) fn expiry_time(&mut self, store: &mut dyn StreamStore, context: &StreamContext<'_>) -> Timestamp {
        self.review(context);
        let time = self.aged_to(store, context.now);
        self.keep_reprieve(store);
        let Some(reprieve) = self.reprieve().filter(|it| it.first_due <= time && time < it.last_due + it.delay) else {
            return time;
        };
        // Messages that are due before the first reprieved one have right times, and must not be delayed.
        let delayed = (time - reprieve.delay).max(reprieve.first_due - NANOSECOND);
        assert!(delayed <= time, "a reprieve lets no message expire earlier");
        delayed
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
        // Timers run by the wall clock, from which the time of expiry may differ in either direction.
        let at = if time >= now.wall { due - time.since(now.wall) } else { due + now.wall.since(time) };
        // The end of a doubt wakes no stream, unless it moves the wall clock past its timer.
        Some((at.min(due.max(now.wall + DOUBT_POLL)), reason))
    }

    /// Returns the time up to which the oldest messages have aged.
    fn aged_to(&mut self, store: &dyn StreamStore, now: Now) -> Timestamp {
        let (first_time, last_time) = store.times();
        if let Some(Doubt { phase: Phase::Open(open), .. }) = self.doubt.as_deref_mut() {
            return open.aged_to(first_time, now.mono);
        }
        let time = if self.is_trusted { now.wall.max(self.anchor.continued(now.mono)) } else { now.wall };
        if first_time <= time {
            return time;
        }
        // The oldest message is from the future. If the origin of a mirror has returned to the right time, messages with right
        // times follow it. By the clock of the oldest, they would all expire at once.
        let has_origin_returned = last_time + TOLERANCE < first_time;
        if has_origin_returned {
            return time;
        }
        // The oldest may be from a right clock that is a little ahead. By the wrong clock of later ones, it would expire at once.
        let is_only_oldest_near = (first_time..last_time).contains(&(time + 2 * TOLERANCE));
        if is_only_oldest_near {
            return time;
        }
        // All messages are from the future, and would stay until the wall clock gets there. So they age by the clock that has
        // stamped them. In a mirror, that is the origin's, which the anchor has not followed.
        if last_time > self.anchor.continued(now.mono) + TOLERANCE {
            self.anchor = Anchor(Now { wall: last_time, ..now });
            self.is_trusted = false;
        }
        self.anchor.continued(now.mono).max(now.wall)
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
        // The wall clock may already have jumped, so only a trusted anchor shows what time has passed.
        let wall = if self.is_trusted { self.anchor.continued(now.mono) } else { Timestamp::EPOCH };
        let doubt = self.doubt.get_or_insert_default();
        if !doubt.is_open() {
            doubt.phase = Phase::Open(OpenDoubt { passed: Now { wall, ..now }, first_stamp: None });
        }
        now.wall + spread
    }

    /// Returns the stream's time, which is that of a clock unless the stream is ahead of it.
    #[inline]
    fn follow(&mut self, now: Now) -> Timestamp {
        if now != self.anchor.0 {
            let continued = self.anchor.continued(now.mono);
            if continued > now.wall {
                return continued;
            }
            self.anchor = Anchor(now);
            self.is_trusted = !self.doubt.as_deref().is_some_and(Doubt::is_open);
        }
        now.wall
    }

    /// During the doubt, messages age by the time that has stamped them, and need none.
    fn reprieve(&self) -> Option<Reprieve> {
        self.doubt.as_ref().filter(|doubt| !doubt.is_open())?.reprieve
    }

    /// Records the reprieve of a doubt that has ended. A new leader that lacked it would expire the messages by their wrong times.
    ///
    /// The doubt is forgotten only here, so that the store also learns when the reprieve has passed.
    fn keep_reprieve(&mut self, store: &mut dyn StreamStore) {
        let Some(doubt) = self.doubt.as_mut().filter(|doubt| !doubt.is_open()) else { return };
        if doubt.recorded != doubt.reprieve {
            store.record_reprieve(doubt.reprieve);
            doubt.recorded = doubt.reprieve;
        }
        if doubt.reprieve.is_none() {
            self.doubt = None;
        }
    }
}

impl Anchor {
    /// Returns the stream's time at `now`. It runs a tenth slower than the wall clock, which so makes up a minute in ten.
    #[inline]
    fn continued(&mut self, now: Moment) -> Timestamp {
        let Self(anchor) = self;
        if anchor.mono == UNANCHORED {
            anchor.mono = now;
        }
        let elapsed = now.nanos().saturating_sub(anchor.mono.nanos());
        Timestamp::from_nanos(anchor.wall.nanos().saturating_add_unsigned(elapsed - elapsed / 10))
    }
}

impl Doubt {
    #[inline]
    fn is_open(&self) -> bool {
        matches!(self.phase, Phase::Open(_))
    }

    /// Takes a time that is confirmed, and keeps only the reprieve that messages still need.
    fn end(&mut self, now: Now) {
        let phase = std::mem::replace(&mut self.phase, Phase::Ended);
        if let Phase::Open(OpenDoubt { first_stamp: Some(stamp), .. }) = phase {
            debug_assert!(self.reprieve.is_some(), "a message that was stamped in doubt has a reprieve");
            if let Some(reprieve) = &mut self.reprieve {
                let right_time = now.wall - now.mono.since(stamp.mono);
                // The messages of an earlier doubt may need a longer delay.
                reprieve.delay = reprieve.delay.max(right_time.since(stamp.wall));
            }
        }
        self.reprieve.take_if(|it| it.delay < DOUBT_POLL || it.last_due + it.delay <= now.wall);
    }
}

impl OpenDoubt {
    /// Returns the time up to which messages have aged, if the oldest has `first_time`.
    ///
    /// The time of the oldest message has passed, whichever clock is right. Without that rule, nothing would expire in a stream that
    /// has no trusted time, or whose messages were all stamped by a clock that is far ahead.
    fn aged_to(&mut self, first_time: Timestamp, now: Moment) -> Timestamp {
        let aged = |since: Now| since.wall + now.since(since.mono);
        let by_oldest = match self.first_stamp {
            // No message from before the doubt is left, so the clock of the stamps takes none early.
            Some(stamp) if stamp.wall <= first_time => aged(stamp).max(first_time),
            Some(_) | None => first_time,
        };
        if by_oldest > aged(self.passed) {
            self.passed = Now { wall: by_oldest, mono: now };
        }
        aged(self.passed)
    }
}
