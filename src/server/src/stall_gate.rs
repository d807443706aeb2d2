//! [`StallGate`]: how long a connection is not read, because it sends faster than its receivers take.

use std::time::Duration;

use server_core::Stall;

/// For a producer whose only receiver has enough to do.
const PAUSE: Duration = Duration::from_millis(1);
const STALL_SHORT: Duration = Duration::from_millis(2);
const STALL_LONG: Duration = Duration::from_millis(5);

/// For each byte, when the memory for waiting messages is used up. That leaves a connection 500 KB a second.
const PAUSE_PER_BYTE: Duration = Duration::from_micros(2);
const CLIENT_PAUSE_MAX: Duration = Duration::from_secs(2);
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
            Stall::None => {
                // Not at once: reads with and without refused messages may alternate.
                self.futile_millis = self.futile_millis.saturating_sub(1);
                None
            }
            Stall::Pause => Some(PAUSE),
            Stall::Short => Some(STALL_SHORT),
            Stall::Long => Some(STALL_LONG),
            Stall::Rejected if self.futile_millis >= FUTILE_MILLIS_MAX => Some(STALL_SHORT),
            Stall::Rejected => {
                let pause = pause_for_memory(100, bytes, is_peer);
                self.futile_millis += pause.as_millis() as u16;
                Some(pause)
            }
            Stall::Memory(percent) => {
                self.futile_millis = 0;
                Some(pause_for_memory(percent, bytes, is_peer))
            }
        }
    }
}

/// The square keeps the first pauses short, and still stops many publishers before the limit.
fn pause_for_memory(percent: u8, bytes: usize, is_peer: bool) -> Duration {
    let pause = PAUSE_PER_BYTE * u32::try_from(bytes).unwrap_or(u32::MAX) * u32::from(percent).pow(2) / 10_000;
    pause.clamp(PAUSE, if is_peer { PEER_PAUSE_MAX } else { CLIENT_PAUSE_MAX })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_for_memory_grow_with_the_shortage_and_end_if_they_make_no_room() {
        let mut gate = StallGate::default();
        let mut pause = |stall, bytes, is_peer| gate.pause(stall, bytes, is_peer).unwrap().as_millis();
        assert_eq!([pause(Stall::Memory(99), 100, false), pause(Stall::Memory(99), 250_000, true)], [1, 10]);
        assert_eq!([Stall::Rejected; 5].map(|stall| pause(stall, 250_000, false)), [500, 500, 500, 500, 2]);
        let pauses = [10, 50, 250, 250].map(|percent| pause(Stall::Memory(percent), 250_000, false));
        assert_eq!((pauses, pause(Stall::Rejected, 250_000, false)), ([5, 125, 2000, 2000], 500));
    }
}
