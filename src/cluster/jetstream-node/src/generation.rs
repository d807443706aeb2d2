//! [`Generation`]: what tells one run of a stream from the next.

use crate::host::{Effect, Host};

/// Counts the times in which a runner runs one [`Stream`](jetstream::Stream): standalone, or during one leadership.
///
/// Between two generations, other servers may change the stream, and the positions of its store start again. So a check or a position
/// holds only for its own generation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Generation(pub u32);

impl Generation {
    pub(crate) fn end(&mut self, host: &mut impl Host) {
        self.0 = self.0.wrapping_add(1);
        host.perform(Effect::Generation(*self));
    }
}
