//! [`ExpiryPace`]: when messages expire next, and how many at once.
//!
//! A *round* removes all that has expired, in as many *steps* as that takes. The stream takes messages between two steps. A pause
//! follows each round, so a message may stay that much too long, and never goes early.

use std::time::Duration;

use clock::Timestamp;
use jetstream_api::StreamConfig;
use store::ExpiryStep;

use super::marker::Markers;
use crate::step_pace::{RETRY_PAUSE, STEP_WORK};

/// Without it, each message of a steady stream would need a wake-up, each marker a sync, and each expiry of a leader a commit.
const ROUND_PAUSE: Duration = Duration::from_millis(100);

/// What a message counts for in [`STEP_WORK`], so that a step takes 32,768 of them.
const PLAIN_WORK: u64 = 16;
/// One with a time to live may be anywhere in the stream, and needs a tombstone: 8,192 in a step.
const TTL_WORK: u64 = 64;
/// One that gets a marker: 2,048 in a step.
const MARKER_WORK: u64 = 256;

/// Thousands of consumers mostly have different filters, so few of them are notified of a message.
const STEP_MSGS_MIN: u64 = 256;

#[derive(Debug, Default)]
pub(super) struct ExpiryPace {
    phase: Phase,
    pub(super) markers: Markers,
    /// Whether the last attempt has failed, so that the next one waits.
    pub(super) has_failed: bool,
}

#[derive(Clone, Copy, Debug, Default)]
enum Phase {
    #[default]
    Idle,
    /// A round needs further steps. The stream ended with this sequence after the last one.
    Stepping { last_seq: u64 },
    /// A round has ended at this time of the wall clock, by which timers run.
    Paused { since: Timestamp },
}

impl ExpiryPace {
    /// Returns when the timer is due for a message that expires at `due_at`.
    pub(super) fn delay(&self, due_at: Timestamp, now: Timestamp) -> Timestamp {
        if self.has_failed {
            return due_at.max(now + RETRY_PAUSE);
        }
        // The messages that needed no marker belong to the round that has put the markers.
        if self.markers.are_put() {
            return due_at;
        }
        due_at.max(self.pause_end(now).unwrap_or(now))
    }

    pub(super) fn is_paused(&self, now: Timestamp) -> bool {
        self.pause_end(now).is_some()
    }

    /// A clock that is set back ends the pause too.
    fn pause_end(&self, now: Timestamp) -> Option<Timestamp> {
        let Phase::Paused { since } = self.phase else { return None };
        Some(since + ROUND_PAUSE).filter(|end| (since..*end).contains(&now))
    }

    /// Lets a new configuration take effect at once.
    pub(super) fn restart(&mut self) {
        self.phase = Phase::Idle;
        // Under a lower maximum age, more messages have expired by that time than have got markers.
        self.markers.take_put_at();
    }

    /// Returns the size of the next step, in a stream that ends with `last_seq`.
    ///
    /// It grows by the messages that have arrived since the last step. Publishers can send more during one sync or commit than a step
    /// takes, and the stream would grow without end.
    pub(super) fn next_step(&self, config: &StreamConfig, consumers: u64, last_seq: u64) -> ExpiryStep {
        let work = if !config.subject_delete_marker_ttl.is_zero() {
            MARKER_WORK
        } else if config.allow_msg_ttl {
            TTL_WORK
        } else {
            PLAIN_WORK
        };
        let arrived = match self.phase {
            Phase::Stepping { last_seq: before } => last_seq.saturating_sub(before),
            Phase::Idle | Phase::Paused { .. } => 0,
        };
        let msgs = (STEP_WORK / (work + consumers)).max(STEP_MSGS_MIN);
        ExpiryStep { msgs_min: arrived, msgs_max: arrived + msgs }
    }

    /// Notes a step that is not the last of its round.
    pub(super) fn record_step(&mut self, last_seq: u64) {
        self.phase = Phase::Stepping { last_seq };
    }

    /// Notes the last step of a round.
    pub(super) fn record_round(&mut self, now: Timestamp) {
        self.phase = Phase::Paused { since: now };
    }
}
