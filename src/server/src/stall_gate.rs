//! [`StallGate`]: how long a connection is not read, because it sends faster than its receivers take.

use std::time::Duration;

use server_core::Stall;

/// For a producer whose only receiver has enough to do.
const PAUSE: Duration = Duration::from_millis(1);
const STALL_SHORT: Duration = Duration::from_millis(2);
const STALL_LONG: Duration = Duration::from_millis(5);

/// For each byte, when the memory for waiting messages is used up. That leaves a connection 500 KB a second.
const PAUSE_PER_BYTE: Duration = Duration::from_micros(2);
const CLIENT_PAUSE_MAX: Duration = Duration::from_millis(500);
/// The connection of a server also carries the messages of other clients, and what frees memory.
const PEER_PAUSE_MAX: Duration = Duration::from_millis(10);
/// If pauses of this length have made no room, acknowledgements and PINGs must not wait any longer behind refused messages.
const FUTILE_MILLIS_MAX: u16 = 2000;

#[derive(Debug, Default)]
pub(crate) struct StallGate {
    /// The pauses since the memory is used up.
    futile_millis: u16,
}

impl StallGate {
    /// Returns the pause after `bytes` of input.
    #[inline]
    pub(crate) fn pause(&mut self, stall: Stall, bytes: usize, is_peer: bool) -> Option<Duration> {
        match stall {
            Stall::None => None,
            Stall::Pause => Some(PAUSE),
            Stall::Short => Some(STALL_SHORT),
            Stall::Long => Some(STALL_LONG),
            Stall::Memory(100..) if self.futile_millis >= FUTILE_MILLIS_MAX => Some(STALL_SHORT),
            Stall::Memory(percent) => {
                // The square keeps the first pauses short, and still stops many publishers before the limit.
                let pause =
                    PAUSE_PER_BYTE * u32::try_from(bytes).unwrap_or(u32::MAX) * u32::from(percent).pow(2) / 10_000;
                let pause = pause.clamp(PAUSE, if is_peer { PEER_PAUSE_MAX } else { CLIENT_PAUSE_MAX });
                self.futile_millis = if percent < 100 { 0 } else { self.futile_millis + pause.as_millis() as u16 };
                Some(pause)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_for_memory_grow_with_the_shortage_and_end_if_they_make_no_room() {
        let mut gate = StallGate::default();
        let mut pause =
            |percent, bytes, is_peer| gate.pause(Stall::Memory(percent), bytes, is_peer).unwrap().as_millis();
        assert_eq!([pause(99, 100, false), pause(99, 250_000, true)], [1, 10]);
        let pauses = [10, 50, 100, 100, 100, 100, 100, 50, 100].map(|percent| pause(percent, 250_000, false));
        assert_eq!(pauses, [5, 125, 500, 500, 500, 500, 2, 125, 500]);
    }
}
