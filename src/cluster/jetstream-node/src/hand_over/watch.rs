//! [`Watch`]: all times of a hand-over, and the reasons for an [`Abort`].

use std::fmt;
use std::time::Duration;

use clock::Moment;

/// How often each side shows that it works. Twenty ticks fit into [`SILENCE_MAX`].
const TICK: Duration = Duration::from_millis(500);

/// For how long the partner, or a route that owes a PONG, may send nothing.
pub(super) const SILENCE_MAX: Duration = Duration::from_secs(10);

/// For how long a hub may owe a PONG. It is outside the cluster, whose consumers get nothing meanwhile.
pub(super) const HUB_SILENCE_MAX: Duration = Duration::from_millis(1500);

/// For how long both sides may tick without a step or a passed message.
const STANDSTILL_MAX: Duration = Duration::from_secs(60);

/// A PONG does not cover all threads of a nats-server. The old leader waits this long for their messages. So it also reads its
/// inbox once more after the last PONG.
const GRACE: Duration = Duration::from_millis(10);

/// Why a hand-over ends before its last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Abort {
    BrokenLink,
    /// The term or the role does not fit, or Raft has abandoned the transfer.
    OtherLeader,
    NoQuorum,
    Silence,
    Standstill,
    PartnerEnded,
}

impl fmt::Display for Abort {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::BrokenLink => write!(out, "the connection between the two leaders was interrupted"),
            Self::OtherLeader => write!(out, "the leader has changed again, or this replica has stopped"),
            Self::NoQuorum => write!(out, "too many replicas are offline"),
            Self::Silence => write!(out, "the other leader has sent nothing for {}s", SILENCE_MAX.as_secs()),
            Self::Standstill => write!(out, "it has made no progress for {}s", STANDSTILL_MAX.as_secs()),
            Self::PartnerEnded => write!(out, "the other leader has ended it"),
        }
    }
}

pub(super) struct Watch {
    /// The last message of the partner.
    heard_at: Moment,
    /// The last step, or message of a client that has moved on.
    progress_at: Moment,
    tick_due: Moment,
    /// When the present stage had all its PONGs.
    confirmed_at: Option<Moment>,
}

impl Watch {
    pub(super) fn new(now: Moment) -> Self {
        Self { heard_at: now, progress_at: now, tick_due: now + TICK, confirmed_at: None }
    }

    pub(super) fn begin_stage(&mut self, now: Moment) {
        self.progress_at = now;
        self.confirmed_at = None;
    }

    pub(super) fn record_heard(&mut self, now: Moment) {
        self.heard_at = now;
    }

    pub(super) fn record_progress(&mut self, now: Moment) {
        self.progress_at = now;
    }

    pub(super) fn record_confirmation(&mut self, now: Moment) {
        debug_assert!(self.confirmed_at.is_none(), "a stage is confirmed once");
        self.confirmed_at = Some(now);
        self.progress_at = now;
    }

    pub(super) fn is_confirmed(&self) -> bool {
        self.confirmed_at.is_some()
    }

    /// Whether all copies that were routed before this stage have arrived.
    pub(super) fn is_quiet(&self, now: Moment) -> bool {
        self.confirmed_at.is_some_and(|confirmed| now >= confirmed + GRACE)
    }

    /// Returns whether a tick is due, which the caller then sends.
    pub(super) fn take_tick(&mut self, now: Moment) -> bool {
        if now < self.tick_due {
            return false;
        }
        self.tick_due = now + TICK;
        true
    }

    /// Returns the limit that has passed. Silence counts only once the successor `is_elected`.
    pub(super) fn expiry(&self, is_elected: bool, now: Moment) -> Option<Abort> {
        if is_elected && now >= self.heard_at + SILENCE_MAX {
            Some(Abort::Silence)
        } else if now >= self.progress_at + STANDSTILL_MAX {
            Some(Abort::Standstill)
        } else {
            None
        }
    }

    /// The limits need no deadlines of their own, since each tick checks them.
    pub(super) fn next_deadline(&self, now: Moment) -> Moment {
        let quiet = self.confirmed_at.map(|confirmed| confirmed + GRACE).filter(|quiet| *quiet > now);
        quiet.map_or(self.tick_due, |quiet| quiet.min(self.tick_due))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns when and why a hand-over ends whose partner does `each_tick`, within an hour.
    fn run(is_elected: bool, each_tick: impl Fn(&mut Watch, Moment)) -> Option<(u64, Abort)> {
        let start = Moment::default();
        let (mut watch, mut now) = (Watch::new(start), start);
        while now < start + Duration::from_mins(60) {
            now = watch.next_deadline(now);
            assert!(watch.take_tick(now));
            each_tick(&mut watch, now);
            if let Some(reason) = watch.expiry(is_elected, now) {
                return Some((now.since(start).as_secs(), reason));
            }
        }
        None
    }

    #[test]
    fn only_silence_and_a_standstill_end_a_hand_over() {
        assert_eq!(run(true, |_, _| ()), Some((10, Abort::Silence)));
        assert_eq!(run(false, |_, _| ()), Some((60, Abort::Standstill)));
        assert_eq!(run(true, Watch::record_heard), Some((60, Abort::Standstill)));
        let works = |watch: &mut Watch, now| {
            watch.record_heard(now);
            watch.record_progress(now);
        };
        assert_eq!(run(true, works), None);
    }
}
