//! [`Stall`]: when a mirror that makes no progress is given up.

use std::time::Duration;

/// How long a mirror may lack a message that was sent on its request, that it has refused, or that cannot be read.
const TRIED_MAX: Duration = Duration::from_secs(25);
/// How long it may stay behind otherwise. After an interruption, a mirror of nats-server may take minutes to connect.
const WAITED_MAX: Duration = Duration::from_secs(300);
/// A longer time between two observations was spent waiting for servers, which says nothing about the mirror.
const STEP_MAX: Duration = Duration::from_secs(2);

/// How long one mirror has been behind at the same sequence.
#[derive(Debug, Default)]
pub(crate) struct Stall {
    last_seq: u64,
    observed_at: Duration,
    waited: Duration,
    tried: Duration,
    /// The message for whose absence the mirror has last started over.
    lost_seq: Option<u64>,
}

impl Stall {
    /// Notes where a mirror and its source are, and whether the next message has been tried. Returns whether it is stuck.
    pub(crate) fn observe(&mut self, now: Duration, last_seq: u64, source_seq: u64, is_tried: bool) -> bool {
        let step = now.saturating_sub(self.observed_at).min(STEP_MAX);
        if last_seq != self.last_seq || last_seq >= source_seq {
            self.waited = Duration::ZERO;
            self.tried = Duration::ZERO;
        } else {
            self.waited += step;
            self.tried += if is_tried { step } else { Duration::ZERO };
        }
        self.last_seq = last_seq;
        self.observed_at = now;
        self.tried >= TRIED_MAX || self.waited >= WAITED_MAX
    }

    /// Notes that the mirror has passed a message without keeping it. Returns whether it has done that before it started over.
    pub(crate) fn loses_again(&mut self, seq: u64) -> bool {
        self.lost_seq.replace(seq) == Some(seq)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The second in which a mirror is stuck, if it is observed each second with these sequences.
    fn stuck_at(seqs: impl Fn(u64) -> (u64, u64, bool)) -> Option<u64> {
        let mut stall = Stall::default();
        (0..1000).find(|second| {
            let (last_seq, source_seq, is_tried) = seqs(*second);
            stall.observe(Duration::from_secs(*second), last_seq, source_seq, is_tried)
        })
    }

    #[test]
    fn only_a_mirror_that_stays_behind_at_one_sequence_is_stuck() {
        assert_eq!(stuck_at(|_| (7, 9, true)), Some(25));
        assert_eq!(stuck_at(|_| (7, 9, false)), Some(300));
        assert_eq!(stuck_at(|_| (7, 7, true)), None);
        assert_eq!(stuck_at(|second| (second / 20, 1000, true)), None);
    }

    #[test]
    fn an_outage_is_no_stall_and_one_lost_message_is_copied_again() {
        let mut stall = Stall::default();
        assert!([0, 1, 3600].into_iter().all(|second| !stall.observe(Duration::from_secs(second), 7, 9, true)));
        assert_eq!([3, 4, 4].map(|seq| stall.loses_again(seq)), [false, false, true]);
    }
}
