//! [`StepPace`]: a pause between two steps of long work, in which a stream takes and acknowledges messages.

use std::time::Duration;

use clock::Moment;

/// The pause after a step that has read a block. Most syncs and commits fit into it.
pub const STEP_PAUSE: Duration = Duration::from_millis(2);

/// The work of one step, about 20 ms. Taking a message out counts 1, and so does each consumer that is notified of it.
pub(crate) const STEP_WORK: u64 = 1 << 19;

/// The pause after the store has failed to read or write. It reports why.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// When the next step may begin.
///
/// A turn has one time, that of its beginning, and the step may take longer than the pause. So the pause begins with the first turn
/// that is later.
#[derive(Debug, Default, Clone, Copy)]
pub(crate) enum StepPace {
    #[default]
    Free,
    Stepped(Moment),
    PausedUntil(Moment),
}

impl StepPace {
    pub(crate) fn record_step(&mut self, now: Moment) {
        *self = Self::Stepped(now + STEP_PAUSE / 2);
    }

    /// Whether a step may begin.
    #[inline]
    pub(crate) fn is_due(&mut self, now: Moment) -> bool {
        match *self {
            Self::Stepped(at) if at <= now => *self = Self::PausedUntil(now + STEP_PAUSE),
            Self::PausedUntil(at) if at <= now => *self = Self::Free,
            Self::Free | Self::Stepped(_) | Self::PausedUntil(_) => {}
        }
        matches!(self, Self::Free)
    }

    /// When [`Self::is_due`] has to be called again.
    #[inline]
    pub(crate) fn deadline(self) -> Option<Moment> {
        match self {
            Self::Free => None,
            Self::Stepped(at) | Self::PausedUntil(at) => Some(at),
        }
    }
}
