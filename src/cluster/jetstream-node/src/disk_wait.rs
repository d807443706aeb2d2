//! [`DiskWait`]: lets publishers wait while they replace messages faster than a nearly full disk frees their space.
//!
//! On a short disk, each stream in files counts the space that its maintenance is due to free. The server adds that up, and
//! [decides](store::DiskRoom::awaits_rewrites) when the sum is too large. Messages then stay in the inboxes of all its streams in
//! files, and of the leaders that replicate to it. A disk on which little is due causes no wait, so it rejects messages at once.
//!
//! A request such as a purge makes the stream take all messages before it. Acknowledgements and pull requests queue behind them, so
//! each stream still has a [`Ration`]. A stream that stays within it does not wait for the flood of another one.

use std::time::Duration;

use clock::Moment;
use store::{DiskFill, DiskRoom};

use crate::host::{Effect, Host};
use crate::standalone::{MAINTENANCE_DELAY, MAINTENANCE_PAUSE};

/// The interval in which a stream that waits checks the disks again, and the shortest one in which it counts its blocks.
const POLL: Duration = Duration::from_millis(20);

const RATION_PERIOD: Duration = Duration::from_millis(500);

/// A larger message takes a whole ration. A hundred flooded streams take 6.5 MB/s, for which rewrites copy up to 46 MB/s.
const RATION_BYTES: usize = 32 << 10;

/// An inbox that has grown during a wait or a rewrite may have more than the reserve. So it is taken in parts of this size, until
/// [`PARTS_PERIOD`] after the last wait.
const PART_BYTES: usize = 1 << 20;
const PARTS_PERIOD: Duration = Duration::from_secs(1);

/// Space that has been due for so long without any progress no longer counts: maintenance fails, or a transfer holds the blocks.
const STUCK_AFTER: Duration = Duration::from_secs(10);

/// What a stream in files keeps while its disk is short, or its publishers wait.
#[derive(Debug, Default)]
pub(crate) struct DiskWait(Option<Box<State>>);

#[derive(Debug, Default)]
struct State {
    due_bytes: u64,
    /// What the server's sum has of that.
    counted_bytes: u64,
    next_count_at: Moment,
    /// When nothing was due last, or less than before.
    progress_at: Moment,
    ration: Ration,
    takes_parts_until: Moment,
}

/// What a stream may still take while the disk awaits rewrites.
#[derive(Debug, Default)]
struct Ration {
    bytes: usize,
    renewal_at: Moment,
}

impl Ration {
    /// Returns how many of `wanted_bytes` it grants; `None` if it is used up.
    fn take(&mut self, wanted_bytes: usize, now: Moment) -> Option<usize> {
        if now >= self.renewal_at {
            *self = Self { bytes: RATION_BYTES, renewal_at: now + RATION_PERIOD };
        }
        if self.bytes == 0 {
            return None;
        }
        let bytes = wanted_bytes.min(self.bytes);
        self.bytes -= bytes;
        Some(bytes)
    }
}

impl DiskWait {
    /// Returns about how many bytes of publishes the stream takes in this round; `None` if they wait.
    #[inline]
    pub(crate) fn admit(&mut self, inbox_bytes: usize, awaits_rewrites: bool, host: &mut impl Host) -> Option<usize> {
        if !awaits_rewrites && self.0.is_none() {
            return Some(usize::MAX);
        }
        let now = host.context().now;
        let state = self.0.get_or_insert_default();
        if !awaits_rewrites {
            let takes_part = now.mono < state.takes_parts_until || state.counted_bytes >= PART_BYTES as u64;
            return Some(if takes_part { PART_BYTES } else { usize::MAX });
        }
        state.takes_parts_until = now.mono + PARTS_PERIOD;
        let granted_bytes = state.ration.take(inbox_bytes, now.mono);
        if granted_bytes.is_none() {
            host.perform(Effect::WakeAt(now.wall + POLL));
        }
        granted_bytes
    }

    /// Lets the next [`Self::count`] look at the blocks, however recent the last one is.
    pub(crate) fn outdate_count(&mut self) {
        if let Some(state) = &mut self.0 {
            state.next_count_at = Moment::default();
        }
    }

    /// Reports the space that maintenance is due to free, and has it done. `find_due` looks at every block.
    #[inline]
    pub(crate) fn count(&mut self, host: &mut impl Host, find_due: impl FnOnce(DiskRoom) -> u64) {
        let room = host.context().environment.disk_room();
        let is_short = room.fill >= DiskFill::Short;
        if !is_short && self.0.is_none() {
            return;
        }
        let now = host.context().now;
        let state = self.0.get_or_insert_default();
        if now.mono < state.next_count_at {
            return;
        }
        state.next_count_at = now.mono + POLL;
        let due_bytes = if is_short { find_due(room) } else { 0 };
        let due_before = std::mem::replace(&mut state.due_bytes, due_bytes);
        if due_before == 0 || due_bytes < due_before {
            state.progress_at = now.mono;
        }
        let after = if now.mono.since(state.progress_at) < STUCK_AFTER { due_bytes } else { 0 };
        let before = std::mem::replace(&mut state.counted_bytes, after);
        if after != before {
            host.perform(Effect::CountDue { before, after });
        }
        if after > 0 {
            // Maintenance that fails changes nothing, and is repeated only at its usual pace.
            let is_urgent = room.awaits_rewrites && after != before;
            host.perform(Effect::MaintainAt(now.wall + if is_urgent { MAINTENANCE_PAUSE } else { MAINTENANCE_DELAY }));
        }
        if !is_short && now.mono >= state.takes_parts_until {
            self.0 = None;
        }
    }

    /// Takes a stream that has ended out of the server's sum.
    pub(crate) fn end(&mut self, host: &mut impl Host) {
        if let Some(state) = self.0.take() {
            host.perform(Effect::CountDue { before: state.counted_bytes, after: 0 });
        }
    }
}
