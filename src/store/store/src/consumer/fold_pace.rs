//! [`FoldPace`]: when a consumer's `o.dat` is written while the server runs.
//!
//! Other servers read `o.dat` alone, and a kill leaves it as it is. So it is not to stay behind for long; but it takes
//! a sync, which the device has better uses for as long as the consumer is busy. One that gets a message every few seconds
//! counts as busy too: the file would cost more writes than its messages.

use std::time::Duration;

use clock::Timestamp;

use crate::ledger::Position;

/// A consumer that has not changed for this long is idle.
const IDLE: Duration = Duration::from_secs(1);
/// The least time between two writes of `o.dat`.
const PAUSE: Duration = Duration::from_secs(30);
/// How long `o.dat` may stay behind while the consumer is busy, and how long one that could not be written waits.
const BEHIND_MAX: Duration = Duration::from_secs(60);

/// When `o.dat` is to be written, as long as it is behind.
#[derive(Clone, Copy, Debug)]
pub(super) struct FoldPace {
    /// How far the consumer had come when it was looked at last.
    position: Position,
    idle_at: Timestamp,
    latest: Timestamp,
}

impl FoldPace {
    /// Looks at a consumer that is at a position, and whose file was last written at `written_at`.
    pub(super) fn look(before: Option<Self>, position: Position, written_at: Timestamp, now: Timestamp) -> Self {
        // The clock may have been set back.
        let latest = before.map_or(now + BEHIND_MAX, |pace| pace.latest.min(now + BEHIND_MAX));
        let unchanged = before.filter(|pace| pace.position == position);
        let wait =
            if written_at == Timestamp::EPOCH { IDLE } else { IDLE.max(PAUSE.saturating_sub(now.since(written_at))) };
        let idle_at = unchanged.map_or(now + wait, |pace| pace.idle_at.min(now + BEHIND_MAX));
        Self { position, idle_at, latest }
    }

    /// After a try that may fail.
    pub(super) fn retry(position: Position, now: Timestamp) -> Self {
        Self { position, idle_at: now + BEHIND_MAX, latest: now + BEHIND_MAX }
    }

    /// When the file is to be written, if nothing changes until then.
    pub(super) fn due_at(self) -> Timestamp {
        self.idle_at.min(self.latest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_idle_consumer_is_written_after_a_second_unless_it_was_written_lately() {
        let at = |seconds| Timestamp::EPOCH + Duration::from_secs(seconds);
        let due = |written| FoldPace::look(None, Position::default(), at(written), at(100)).due_at();
        assert_eq!([0, 50, 96, 9000].map(due), [101, 101, 126, 130].map(at));
    }
}
