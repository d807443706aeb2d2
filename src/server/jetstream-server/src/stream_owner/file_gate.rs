//! [`FileGate`]: ends the work that other threads do on the files of a stream.
//!
//! Syncs, snapshots, states and the blocks of a transfer are written outside the claim, and find their files by path. The next stream
//! of the same name has the same paths. A job that ran after its stream had ended would put the old stream's state or blocks among
//! the files of the new one. So every such job passes this gate, and a stream has ended only when the gate is closed.

use parking_lot::RwLock;

/// Lets work pass until it is closed.
#[derive(Debug, Default)]
pub(super) struct FileGate {
    is_closed: RwLock<bool>,
}

impl FileGate {
    /// Runs `work`, unless the gate is closed. `work` must not wait for the claim.
    pub(super) fn pass<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        let is_closed = self.is_closed.read();
        (!*is_closed).then(work)
    }

    /// Waits for the work that is running. Work that has not begun never runs.
    pub(super) fn close(&self) {
        *self.is_closed.write() = true;
    }
}

#[cfg(test)]
mod tests {
    use super::FileGate;

    #[test]
    fn closing_waits_for_running_work_and_turns_later_work_away() {
        let gate = FileGate::default();
        assert_eq!(gate.pass(|| gate.is_closed.try_write().is_none()), Some(true));
        gate.close();
        assert_eq!(gate.pass(|| ()), None);
    }
}
