//! What a replica does when its own disk, or those of its quorum, are nearly full.
//!
//! A leader whose quorum lacks space accepts only what frees some, and its followers must store that. While a quorum has space, the
//! leader accepts everything, so a follower without space has to fall behind. `full_disks` in `raft-group` covers a quorum that has no
//! space for any message.

use clock::Moment;
use jetstream::StreamContext;
use raft_group::{Body, Entry, HostInput, Liveness, Member, Message, Payload, RaftContext, RaftMessage};
use store::{DiskFill, DiskRoom};

use super::StreamReplica;
use crate::{Applied, Change, LocalFault, StreamEntry};

/// A follower that receives more committed entries at once has fallen behind. With fewer, it was only slower than the quorum.
const BACKLOG_BYTES_MIN: u64 = 256 << 10;

/// With this much space left, the full windows of sixteen groups fit twice, so followers do not count what they accept.
const PLENTY_BYTES: u64 = 512 << 20;

impl StreamReplica {
    /// Whether an input may be [handled](Self::handle_host). If not, the caller drops it, and the leader sends it again later.
    pub fn take_room_for(&mut self, input: &HostInput, servers: &Liveness, context: &StreamContext<'_>) -> bool {
        let HostInput::Message(leader, Message::Raft(RaftMessage { body: Body::Append { entries, commit, .. }, .. })) =
            input
        else {
            return true;
        };
        if self.is_in_memory() {
            return true;
        }
        // A flood can bring more than the spare file holds before the first write fails, so these bytes cause measurements too.
        let bytes = bytes_of(entries.iter());
        let fill = context.environment.disk_fill_for(bytes);
        let left_bytes = context.environment.disk_room().left_bytes;
        let unstored_bytes = self.unstored_bytes();
        let unclaimed_bytes = left_bytes.saturating_sub(unstored_bytes);
        if unclaimed_bytes >= PLENTY_BYTES {
            return true;
        }
        // Purges, deletions and acknowledgements may be what frees this disk.
        let may_free_space = || !entries.iter().any(stores_message);
        let Some(group) = self.group_mut() else { return fill < DiskFill::LastQuarter || may_free_space() };
        if fill < DiskFill::LastQuarter {
            // The leader still accepts long messages, so the follower takes whatever fits, one write at a time.
            return group.promise_space(unstored_bytes + bytes, left_bytes)
                || group.fits_after_writes(bytes, unclaimed_bytes)
                || may_free_space();
        }
        if may_free_space() {
            return true;
        }
        if group.has_space(*leader, RaftContext { now: context.now.mono, servers }) {
            return false;
        }
        // The leader may have accepted these messages before it learned of the lack. No purge can commit before they do.
        let is_behind = bytes_of(entries.iter().filter(|entry| entry.point.index <= *commit)) >= BACKLOG_BYTES_MIN;
        let is_other = |member: &Member| member.server != servers.server() && servers.is_live(member.server);
        if is_behind && group.membership().has_quorum(is_other) {
            return false;
        }
        group.promise_space(unstored_bytes + bytes, left_bytes)
    }

    /// Returns the bytes that Raft counts as applied, although they will take their space in the store only later.
    fn unstored_bytes(&self) -> u64 {
        self.applied().map_or(0, Applied::incomplete_bytes)
    }

    /// Does what full disks call for, after the committed entries are applied.
    pub(super) fn review_disks(&mut self, room: DiskRoom, context: RaftContext<'_>) -> Result<(), LocalFault> {
        if self.is_in_memory() {
            return Ok(());
        }
        if room.fill >= DiskFill::Reserve
            && let Some(applied) = self.contents.applied_mut()
        {
            // No measurement shows the messages that wait in the store's buffer.
            applied.store_mut().flush()?;
        }
        let unstored_bytes = self.unstored_bytes();
        if let Some(group) = self.group_mut() {
            group.review_disks(unstored_bytes, context);
        }
        Ok(())
    }

    /// Lets the stream of a leader know whether this server or its quorum lacks space.
    pub(super) fn review_space(&mut self, servers: &Liveness, now: Moment) {
        let context = RaftContext { now, servers };
        let fill = match self.group() {
            Some(group) if group.has_space(servers.server(), context) => DiskFill::Roomy,
            Some(group) if group.is_quorum_full(context) => DiskFill::Full,
            Some(_) => DiskFill::Reserve,
            None => DiskFill::Roomy,
        };
        let has_lacked = std::mem::replace(&mut self.lacks_space, fill != DiskFill::Roomy);
        if (self.lacks_space || has_lacked)
            && let Some(leader) = self.contents.leader()
        {
            leader.store().set_quorum_fill(fill);
        }
    }
}

/// Whether a message for a follower has entries that store messages of clients.
pub fn adds_messages(message: &Message) -> bool {
    let Message::Raft(RaftMessage { body: Body::Append { entries, .. }, .. }) = message else { return false };
    entries.iter().any(stores_message)
}

fn bytes_of<'a>(entries: impl Iterator<Item = &'a Entry>) -> u64 {
    entries.map(|entry| data_of(entry).len() as u64).sum()
}

fn data_of(entry: &Entry) -> &[u8] {
    match &entry.payload {
        Payload::Data(data) => data,
        Payload::Membership(_) => &[],
    }
}

fn stores_message(entry: &Entry) -> bool {
    // The entries that Raft has for itself cannot be decoded.
    let Ok(entry) = StreamEntry::decode(data_of(entry)) else { return false };
    entry.changes.iter().any(|change| matches!(change, Change::Append { .. } | Change::AppendLater(_)))
}
