//! How a leader serves members that lag: old entries, marks, and the log that it keeps for them.
//!
//! The data of a mark goes first. Until the member has it, the raft crate finds the snapshot "temporarily
//! unavailable"; then a small message installs it.

use std::time::Duration;

use clock::Moment;
use raft::{ProgressState, SnapshotStatus};

use super::driver::Driver;
use crate::ids::{LogIndex, PeerId};
use crate::log::{Entry, LogRead, Mark};
use crate::output::Output;

/// The pause after a transfer, so that one that fails at once is not repeated at once.
const TRANSFER_PAUSE: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct CatchUp {
    transfers: Vec<Transfer>,
    is_reading: bool,
    /// How many bytes of entries stay in memory during transfers.
    pub(super) window_bytes: u64,
}

/// A member from the request for a mark until it has caught up.
struct Transfer {
    peer: PeerId,
    /// The member continues at or after this entry.
    index: LogIndex,
    /// `None` while the caller transfers the data.
    ended: Option<Moment>,
}

impl CatchUp {
    /// Turns what the raft crate has missed into outputs.
    pub(super) fn review(&mut self, driver: &mut Driver, now: Moment) {
        let window = driver.node.store();
        let (start, in_memory) = (window.start().index, window.first_in_memory());
        let (missed, behind) = (window.missed.take(), window.behind.take());
        if let Some(first) = missed.filter(|_| !self.is_reading) {
            self.is_reading = true;
            let bytes_max = driver.settings.append_bytes_max;
            driver.outputs.push_back(Output::Read(LogRead {
                peer: driver.peer(),
                first,
                last: in_memory - 1,
                bytes_max,
            }));
        }
        for peer in behind {
            let is_busy = |it: &Transfer| it.peer == peer && it.ended.is_none_or(|ended| now < ended + TRANSFER_PAUSE);
            if let Some(&to) = driver.membership.member(peer).filter(|_| !self.transfers.iter().any(is_busy)) {
                // A follower drops a mark whose membership does not include it.
                let index_min = start.max(driver.membership.index);
                self.transfers.retain(|transfer| transfer.peer != peer);
                self.transfers.push(Transfer { peer, index: index_min, ended: None });
                driver.outputs.push_back(Output::SendMark { to, index_min });
            }
        }
        let progress = |peer: PeerId| driver.node.raft.prs().get(peer.0);
        self.transfers
            .retain(|it| progress(it.peer).is_some_and(|its| it.ended.is_none() || its.matched < driver.committed()));
    }

    pub(super) fn handle_read(&mut self, driver: &mut Driver, entries: Vec<Entry>) {
        self.is_reading = false;
        let in_memory = driver.node.store().first_in_memory();
        driver.node.mut_store().fetched = entries;
        for member in &driver.membership.members {
            let lags = driver.node.raft.prs().get(member.peer.0).is_some_and(|progress| progress.next_idx < in_memory);
            if lags && member.peer != driver.peer() {
                driver.node.raft.send_append(member.peer.0);
            }
        }
        driver.node.mut_store().fetched = Vec::new();
    }

    pub(super) fn handle_mark_sent(&mut self, driver: &mut Driver, now: Moment, peer: PeerId, mark: Option<Mark>) {
        let Some(transfer) = self.transfers.iter_mut().find(|transfer| transfer.peer == peer) else { return };
        transfer.ended = Some(now);
        let group = driver.identity().group;
        let Some(mark) = mark.filter(|mark| mark.group == group && mark.membership.member(peer).is_some()) else {
            return;
        };
        let Some(progress) = driver.node.raft.mut_prs().get_mut(peer.0) else { return };
        transfer.index = mark.point.index;
        progress.recent_active = true;
        progress.resume();
        driver.node.mut_store().offered = Some(Box::new((peer, mark)));
        driver.node.raft.send_append(peer.0);
        driver.node.mut_store().offered = None;
        // The leader probes after the mark. If the message is lost, the member rejects that and another pass begins.
        if driver.node.raft.prs().get(peer.0).is_some_and(|progress| progress.state == ProgressState::Snapshot) {
            driver.node.report_snapshot(peer.0, SnapshotStatus::Finish);
            driver.node.ping();
        }
    }

    pub(super) fn window_bytes(&self) -> u64 {
        if self.transfers.is_empty() { 0 } else { self.window_bytes }
    }

    /// Returns how far the log may be compacted after a mark at `marked`.
    pub(super) fn compaction_limit(&self, driver: &Driver, marked: LogIndex) -> LogIndex {
        let limit = |(&peer, progress): (&u64, &raft::Progress)| {
            let (needed, bytes) = match self.transfers.iter().find(|transfer| transfer.peer.0 == peer) {
                Some(transfer) => (progress.matched.max(transfer.index), driver.settings.catch_up_bytes_max),
                None => (progress.matched, driver.settings.lag_bytes_max),
            };
            needed.max(driver.node.store().index_keeping(marked, bytes))
        };
        driver.node.raft.prs().iter().map(limit).fold(marked, LogIndex::min)
    }
}
