//! How a leader serves members that lag: old entries, snapshots, and the log that it keeps for them.
//!
//! The data of a snapshot goes first. Until the member has it, the raft crate finds the snapshot "temporarily
//! unavailable"; then a small message installs it.

use std::time::Duration;

use clock::Moment;
use raft::{ProgressState, SnapshotStatus};

use super::RaftGroup;
use super::driver::Driver;
use super::throttle::CatchUpThrottle;
use crate::ids::{LogIndex, PeerId, ServerId};
use crate::liveness::RaftContext;
use crate::log::{Entry, LogRead, RaftSnapshot};
use crate::output::Output;
use crate::settings::LogClaim;

/// The pause after a transfer, so that one that fails at once is not repeated at once.
const TRANSFER_PAUSE: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct CatchUp {
    transfers: Vec<Transfer>,
    is_reading: bool,
    /// How many bytes of entries stay in memory during transfers.
    pub(super) window_bytes: u64,
}

/// A member from the request for a snapshot until it has caught up.
struct Transfer {
    peer: PeerId,
    /// The member continues at or after this entry.
    index: LogIndex,
    /// `None` while the caller transfers the data.
    ended: Option<Moment>,
    /// The last entry that it has, once it has fetched the snapshot, and the bytes of the log up to there.
    reached: Option<(LogIndex, u64)>,
    throttle: CatchUpThrottle,
    /// Held while the member is likely to catch up.
    claim: Option<LogClaim>,
}

impl RaftGroup {
    /// Whether a member cannot continue from this leader's log. A late response can show that it has more than the leader had
    /// assumed when it asked for a transfer.
    pub fn lacks_snapshot(&self, peer: PeerId) -> bool {
        let node = &self.driver.node;
        let Some(progress) = node.raft.prs().get(peer.0) else { return false };
        progress.pending_request_snapshot != raft::INVALID_INDEX || progress.matched < node.store().start().index
    }
}

impl CatchUp {
    /// Turns what the raft crate has missed into outputs. A member that has the entry `goal` has caught up; `absent` ones never will.
    pub(super) fn review(&mut self, driver: &mut Driver, goal: LogIndex, absent: &[PeerId], context: RaftContext<'_>) {
        let window = driver.node.store();
        let now = context.now;
        let start = window.start().index;
        let in_memory = window.first_in_memory();
        let missed = window.missed.take();
        let behind = window.behind.take();
        if let Some(first) = missed.filter(|_| !self.is_reading) {
            debug_assert!(first < in_memory, "entries in memory are not read from disk");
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
                // A follower drops a snapshot whose membership does not include it.
                let index_min = start.max(driver.membership.index);
                let earlier = self.transfers.extract_if(.., |transfer| transfer.peer == peer).last();
                let throttle = earlier.map_or_else(CatchUpThrottle::default, |earlier| earlier.next_pass(driver));
                debug_assert!(self.transfers.iter().all(|it| it.peer != peer), "a member has one transfer");
                self.transfers.push(Transfer {
                    peer,
                    index: index_min,
                    ended: None,
                    reached: None,
                    throttle,
                    claim: None,
                });
                driver.outputs.push_back(Output::SendSnapshot { to, index_min });
            }
        }
        self.transfers.retain_mut(|transfer| {
            let Some(progress) = driver.node.raft.prs().get(transfer.peer.0) else { return false };
            let is_able = |server| context.is_live(server) && !context.servers.lacks_space(server);
            let is_able = !absent.contains(&transfer.peer) && driver.server_of(transfer.peer).is_some_and(is_able);
            transfer.review(driver, progress.matched, is_able, now);
            transfer.ended.is_none() || progress.matched < goal.max(transfer.index).min(driver.committed())
        });
    }

    pub(super) fn handle_received(&mut self, peer: PeerId, bytes: u64) {
        for it in self.transfers.iter_mut().filter(|it| it.peer == peer) {
            it.throttle.handle_received(bytes);
        }
    }

    pub(super) fn is_outrun(&self, driver: &Driver, peer: PeerId) -> bool {
        self.transfers.iter().any(|it| it.peer == peer && it.throttle.is_outrun(&driver.settings))
    }

    /// Whether new messages wait for a member.
    pub(super) fn is_holding(&self) -> bool {
        self.transfers.iter().any(|transfer| transfer.throttle.is_holding())
    }

    pub(super) fn has_claim(&self) -> bool {
        self.transfers.iter().any(|transfer| transfer.claim.is_some())
    }

    /// Returns the server of a member for which publishers are slowed down.
    pub(super) fn slowing(&self, driver: &Driver, now: Moment) -> Option<ServerId> {
        driver.server_of(self.transfers.iter().find(|transfer| transfer.throttle.is_slowing(now))?.peer)
    }

    pub(super) fn handle_read(&mut self, driver: &mut Driver, entries: Vec<Entry>) {
        self.is_reading = false;
        let in_memory = driver.node.store().first_in_memory();
        debug_assert!(driver.node.store().fetched.is_empty(), "old entries are kept only while they are sent");
        driver.node.mut_store().fetched = entries;
        for member in &driver.membership.members {
            let lags = driver.node.raft.prs().get(member.peer.0).is_some_and(|progress| progress.next_idx < in_memory);
            if lags && member.peer != driver.peer() {
                driver.node.raft.send_append(member.peer.0);
            }
        }
        driver.node.mut_store().fetched = Vec::new();
    }

    pub(super) fn handle_snapshot_sent(
        &mut self,
        driver: &mut Driver,
        now: Moment,
        peer: PeerId,
        snapshot: Option<RaftSnapshot>,
    ) {
        let Some(transfer) = self.transfers.iter_mut().find(|transfer| transfer.peer == peer) else { return };
        transfer.ended = Some(now);
        let group = driver.identity().group;
        let Some(snapshot) =
            snapshot.filter(|snapshot| snapshot.group == group && snapshot.membership.member(peer).is_some())
        else {
            return;
        };
        transfer.reached = Some((snapshot.point.index, driver.node.store().bytes_through(snapshot.point.index)));
        let Some(progress) = driver.node.raft.mut_prs().get_mut(peer.0) else { return };
        transfer.index = snapshot.point.index;
        progress.recent_active = true;
        progress.resume();
        debug_assert!(driver.node.store().offered.is_none(), "a snapshot is offered only while its message is sent");
        driver.node.mut_store().offered = Some(Box::new((peer, snapshot)));
        driver.node.raft.send_append(peer.0);
        driver.node.mut_store().offered = None;
        // The leader probes after the snapshot. If the message is lost, the member rejects that and another pass begins.
        if driver.node.raft.prs().get(peer.0).is_some_and(|progress| progress.state == ProgressState::Snapshot) {
            driver.node.report_snapshot(peer.0, SnapshotStatus::Finish);
            driver.node.ping();
        }
    }

    pub(super) fn window_bytes(&self) -> u64 {
        if self.transfers.is_empty() { 0 } else { self.window_bytes }
    }

    /// Returns how far the log may be compacted after a snapshot at `snapshotted`.
    pub(super) fn compaction_limit(&self, driver: &Driver, snapshotted: LogIndex) -> LogIndex {
        let limit = |(&peer, progress): (&u64, &raft::Progress)| {
            let (needed, bytes) = match self.transfers.iter().find(|transfer| transfer.peer.0 == peer) {
                Some(transfer) => (progress.matched.max(transfer.index), driver.settings.catch_up_bytes_max),
                None => (progress.matched, driver.settings.lag_bytes_max),
            };
            needed.max(driver.node.store().index_keeping(snapshotted, bytes))
        };
        driver.node.raft.prs().iter().map(limit).fold(snapshotted, LogIndex::min)
    }
}

impl Transfer {
    /// Returns the throttle for the pass that follows this one.
    fn next_pass(mut self, driver: &Driver) -> CatchUpThrottle {
        let is_compacted = self.reached.is_some_and(|(index, _)| index < driver.node.store().start().index);
        self.throttle.begin_pass(is_compacted || self.throttle.is_outrun(&driver.settings));
        self.throttle
    }

    fn review(&mut self, driver: &Driver, matched: LogIndex, is_able: bool, now: Moment) {
        let window = driver.node.store();
        if let Some((index, bytes)) = self.reached.as_mut().filter(|(index, _)| matched > *index) {
            let before = std::mem::replace(bytes, window.bytes_through(matched));
            // The sizes of old entries are known only in large steps.
            self.throttle.handle_received(bytes.saturating_sub(before).max(1));
            *index = matched;
        }
        self.throttle.review(window.bytes_through(window.last()), &driver.settings, now);
        if !is_able {
            self.throttle.give_up();
        }
        let add = || driver.settings.claims.add();
        self.claim = self.throttle.is_promising(now).then(|| self.claim.take().unwrap_or_else(add));
    }
}
