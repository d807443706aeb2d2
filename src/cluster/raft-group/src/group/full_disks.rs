//! What a group does when the disks of a quorum are full.
//!
//! A follower drops entries with messages for which it has no space. If a quorum needs that follower, nothing commits behind them, not
//! even the purge that would free its disk. So a leader accepts no message once [its quorum is full](RaftGroup::is_quorum_full).
//!
//! It may have appended many before it learned of that. Raft removes entries only by electing a leader that lacks them, so after a
//! [`Stall`] the leader calls on such a follower to campaign. No client has an acknowledgement of the entries that are lost.
//!
//! Only the leader that has appended entries knows that. For a later one, they may have been committed with a member that is offline
//! now, so it must keep them. If they do not fit on the follower, the group waits until that has space or the other member returns.

use meter::Meter;

use super::RaftGroup;
use super::driver::Driver;
use crate::ids::{LogIndex, ServerId};
use crate::liveness::RaftContext;
use crate::membership::Member;
use crate::message::{Body, RaftMessage};

/// That is 2 s, in which the leader sends dropped entries again, and a follower may have freed space by itself.
const STALL_TICKS_MAX: u8 = 20;

/// What messages leave to purges, deletions and acknowledgements: a quarter of the smallest spare file.
const KEPT_BYTES: u64 = 1 << 20;

/// How long a leader has waited for a commit.
#[derive(Default)]
pub(super) struct Stall {
    ticks: u8,
    /// Whether it has called on a follower to campaign in this term.
    has_called: bool,
}

impl Stall {
    /// Counts a tick. `committed_before` is the commit index at the one before.
    pub(super) fn handle_tick(&mut self, driver: &Driver, committed_before: LogIndex) {
        let is_stalled = driver.committed() == committed_before && committed_before < driver.last();
        self.ticks = if is_stalled { self.ticks.saturating_add(1) } else { 0 };
    }

    pub(super) fn handle_idle(&mut self) {
        self.ticks = 0;
    }
}

/// The bytes that a follower has accepted on a nearly full disk, and not stored yet. No measurement shows all of them.
pub(super) struct Promise {
    all: Meter,
    bytes: u64,
}

impl Promise {
    fn resize(&mut self, bytes: u64) {
        self.all.change(std::mem::replace(&mut self.bytes, bytes), bytes);
    }
}

impl Drop for Promise {
    fn drop(&mut self) {
        self.resize(0);
    }
}

impl RaftGroup {
    /// Whether the leader's server and a quorum have the disk space for new messages. Deletions need none.
    pub fn has_space(&self, leader: ServerId, context: RaftContext<'_>) -> bool {
        let servers = context.servers;
        let membership = &self.driver.membership;
        let is_low = |member: &Member| servers.lacks_space(member.server);
        !membership.members.iter().any(is_low)
            || !servers.lacks_space(leader) && membership.has_quorum(|it| !is_low(it) && context.is_live(it.server))
    }

    /// Whether this peer leads, and needs a follower for its quorum that has no space for any message.
    pub fn is_quorum_full(&self, context: RaftContext<'_>) -> bool {
        let Some(leader) = &self.leader else { return false };
        let servers = context.servers;
        let membership = &self.driver.membership;
        let is_full = |member: &Member| member.server != servers.server() && servers.is_full(member.server);
        let can_store = |member: &Member| {
            if member.server == servers.server() {
                return true;
            }
            if is_full(member) || !context.is_live(member.server) {
                return false;
            }
            // One that has fallen behind for lack of space does not get to the new entries.
            !servers.lacks_space(member.server) || leader.is_current(&self.driver, member)
        };
        membership.members.iter().any(is_full) && !membership.has_quorum(can_store)
    }

    /// Whether the publishers of a leader wait for a member that is about to free space.
    ///
    /// A member that avoids leadership is already full, or has a disk that hangs. It may fall behind while the others have space.
    pub fn awaits_rewrites(&self, context: RaftContext<'_>) -> bool {
        let servers = context.servers;
        self.driver.membership.members.iter().any(|member| {
            if !servers.awaits_rewrites(member.server) || !context.is_live(member.server) {
                return false;
            }
            !servers.avoids_leadership(member.server) || !self.has_space(servers.server(), context)
        })
    }

    /// Returns the bytes of the entries that are appended but not applied.
    pub(super) fn bytes_in_flight(&self) -> u64 {
        self.driver.bytes_after(self.driver.applied())
    }

    /// Whether a follower has written all its entries, so that `left_bytes` shows them, and these and `bytes` more fit.
    ///
    /// Beside their two writes, they need as much again: a purge of the log may copy them before they are applied.
    pub fn fits_after_writes(&self, bytes: u64, left_bytes: u64) -> bool {
        self.driver.is_log_written() && 2 * self.bytes_in_flight() + 3 * bytes + KEPT_BYTES <= left_bytes
    }

    /// Returns whether a follower may accept entries of `bytes` on a disk that has `left_bytes`, and if so counts them.
    ///
    /// A write without space would hold up the log of all groups, and with it every purge and deletion. Each message is written
    /// twice, and the followers of this server together take at most half of the space that is not kept for those.
    pub fn promise_space(&mut self, bytes: u64, left_bytes: u64) -> bool {
        let wanted_bytes = self.bytes_in_flight() + bytes;
        let all = &self.driver.settings.promised;
        let promise = self.promise.get_or_insert_with(|| Box::new(Promise { all: all.clone(), bytes: 0 }));
        let before = promise.bytes;
        // It counts first, so that two threads cannot take the same space.
        promise.resize(wanted_bytes);
        let fits = all.used() <= left_bytes.saturating_sub(KEPT_BYTES) / 4;
        if !fits {
            promise.resize(before);
        }
        fits
    }

    /// Ends the promise of space for entries that are stored, and lets a leader give up those for which its quorum has none.
    /// A group with a log on disk needs this after each input.
    ///
    /// `unstored_bytes` are applied, but wait in memory for further entries.
    pub fn review_disks(&mut self, unstored_bytes: u64, context: RaftContext<'_>) {
        if let Some(mut promise) = self.promise.take() {
            promise.resize(promise.bytes.min(self.bytes_in_flight() + unstored_bytes));
            self.promise = (promise.bytes > 0).then_some(promise);
        }
        self.review_stall(unstored_bytes, context);
    }

    fn review_stall(&mut self, unstored_bytes: u64, context: RaftContext<'_>) {
        let Some(leader) = &mut self.leader else { return };
        if leader.stall.ticks < STALL_TICKS_MAX {
            return;
        }
        let driver = &mut self.driver;
        let servers = context.servers;
        // On a small disk, the entries can be too large for a follower that still has its reserve.
        let needed_bytes = 3 * driver.bytes_after(driver.committed()) + unstored_bytes;
        let lacks_space = |member: &Member| {
            member.peer != driver.peer()
                && (servers.lacks_space(member.server) || servers.has_less_free(member.server, needed_bytes))
        };
        if driver.membership.has_quorum(|member| !lacks_space(member) && context.is_live(member.server)) {
            return;
        }
        let mut best = None;
        for member in driver.membership.members.iter().filter(|member| lacks_space(member)) {
            let Some(progress) = driver.node.raft.prs().get(member.peer.0) else { continue };
            // A new leader knows no match yet, but the rejections have shown where each log ends.
            let has_committed = progress.next_idx > driver.committed();
            let can_win = has_committed && member.role.is_new_voter() && context.is_heard(member.server);
            if can_win && progress.matched < driver.last() {
                best = best.max(Some((progress.matched, progress.next_idx, member.peer)));
            }
        }
        let Some((_, _, successor)) = best else { return };
        leader.stall = Stall { ticks: 0, has_called: true };
        // A follower whose disk is only slow ignores this, since its log is not written.
        driver.node.raft.send_timeout_now(successor.0);
    }

    /// Lets a leader vote for the follower that it has called, although its own log is longer. With two replicas, or while a third
    /// is offline, that follower cannot win otherwise.
    ///
    /// A voter compares logs so that the winner has every committed entry. This candidate has an entry of the leader's term, and
    /// so all that earlier terms have committed. Only the leader commits in its own term, so it knows exactly how far that has come,
    /// and this request ends the term. Its further entries therefore protect nothing. The raft crate compares the last entries, so
    /// the request gets that of the leader.
    pub(super) fn excuse_shorter_log(&self, request: &mut RaftMessage) {
        let Body::VoteRequest { is_pre_vote: false, is_transfer: true, last, .. } = &mut request.body else { return };
        let Some(leader) = &self.leader else { return };
        let still_leads = self.driver.is_leader() && leader.term == self.term();
        if !still_leads || !leader.stall.has_called || request.term <= leader.term {
            return;
        }
        if last.term == leader.term && last.index >= self.driver.committed() {
            last.index = self.driver.last();
        }
    }
}
