//! [`ReceiveBuffer`]: what the kernel may keep for a client that waits for room.
//!
//! A client that is not read fills the receive buffer of its socket, and a cgroup of version 2 charges that to the server. The kernel
//! enlarges the buffer whenever a read is quick, up to megabytes, so hundreds of waiting publishers could exceed the budget.
//!
//! The buffers of waiting clients are therefore a pool. One for which it has no room stops growing, until its account has room again.
//! It never shrinks: a client with a long round trip keeps the rate that it has, and the kernel drops nothing that is under way.

use meter::Meter;

use crate::budget::AccountMemory;

/// What the shell must do with the buffer of the socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Growth {
    Stop,
    Resume,
}

/// Most clients never wait, and need no state.
#[derive(Debug, Default)]
pub struct ReceiveBuffer(Option<Box<State>>);

#[derive(Debug)]
struct State {
    meter: Meter,
    /// What it is counted with; 0 unless the client waits.
    bytes: u64,
    is_fixed: bool,
}

impl ReceiveBuffer {
    /// Whether the client is counted as waiting.
    pub fn is_counted(&self) -> bool {
        self.0.as_ref().is_some_and(|state| state.bytes > 0)
    }

    /// Counts a client that begins to wait, and whose buffer can take `bytes`. It takes them whether or not there is room.
    pub fn begin_wait(&mut self, account: &AccountMemory, bytes: u64) {
        debug_assert!(!self.is_counted(), "a wait is counted once");
        let new = || Box::new(State { meter: account.sockets.clone(), bytes: 0, is_fixed: false });
        let state = self.0.get_or_insert_with(new);
        state.meter.change(std::mem::replace(&mut state.bytes, bytes), bytes);
    }

    /// Notes that the client does not wait. The shell also calls it after each read, so that a fixed buffer can grow again.
    ///
    /// One read can enlarge a buffer twentyfold. So what counts is the crowd at the end of the wait, not that at its beginning.
    #[inline]
    pub fn end_wait(&mut self) -> Option<Growth> {
        let state = self.0.as_mut()?;
        let must_be_fixed = if state.is_fixed { state.meter.is_tight() } else { !state.meter.has_room_for(0) };
        state.meter.release(std::mem::take(&mut state.bytes));
        if must_be_fixed {
            let was_fixed = std::mem::replace(&mut state.is_fixed, true);
            return (!was_fixed).then_some(Growth::Stop);
        }
        self.0.take()?.is_fixed.then_some(Growth::Resume)
    }
}

impl Drop for State {
    fn drop(&mut self) {
        self.meter.release(self.bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::budget::MemoryBudget;

    const MIB: u64 = 1 << 20;

    #[test]
    fn buffers_stop_growing_only_in_a_crowd_of_their_own_account_and_until_it_is_gone() {
        let budget = MemoryBudget::new(256 * MIB, "", None);
        let [busy, other] = [(); 2].map(|()| budget.new_account());
        let mut crowd: Vec<_> = (0..20).map(|_| ReceiveBuffer::default()).collect();
        crowd.iter_mut().for_each(|buffer| buffer.begin_wait(&busy, 3 * MIB / 4));
        let mut distant = ReceiveBuffer::default();
        distant.begin_wait(&other, 4 * MIB);
        assert_eq!(distant.end_wait(), None);

        let mut first = crowd.remove(0);
        assert_eq!([first.end_wait(), first.end_wait()], [Some(Growth::Stop), None]);
        drop(crowd);
        assert_eq!([first.end_wait(), first.end_wait()], [Some(Growth::Resume), None]);
        assert_eq!(busy.sockets.used(), 0);
    }
}
