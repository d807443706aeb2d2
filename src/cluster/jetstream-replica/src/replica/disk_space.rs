//! What a replica does when its own disk, or those of its quorum, are nearly full.
//!
//! A leader whose quorum lacks space accepts only what frees some, and its followers must store that. While a quorum has space, the
//! leader accepts everything, so a follower without space has to fall behind.

use clock::Moment;
use raft_group::{Body, Entry, HostInput, Liveness, Message, Payload, RaftContext, RaftMessage};
use store::{DiskFill, DiskRoom};

use super::StreamReplica;
use crate::{Change, StreamEntry};

/// A follower that receives more committed entries at once has fallen behind. With fewer, it was only slower than the quorum.
const BACKLOG_BYTES_MIN: usize = 256 << 10;

impl StreamReplica {
    /// Whether an input may be [handled](Self::handle_host). If not, the caller drops it, and the leader sends it again later.
    pub fn has_room_for(&self, input: &HostInput, room: DiskRoom, servers: &Liveness, now: Moment) -> bool {
        if room.fill < DiskFill::LastQuarter || self.is_in_memory() {
            return true;
        }
        let HostInput::Message(leader, Message::Raft(RaftMessage { body: Body::Append { entries, commit, .. }, .. })) =
            input
        else {
            return true;
        };
        // Purges, deletions and acknowledgements may be what frees this disk.
        if !entries.iter().any(stores_message) {
            return true;
        }
        let Some(group) = self.group() else { return false };
        if group.has_space(*leader, RaftContext { now, servers }) {
            return false;
        }
        // The leader may have accepted these messages before it learned of the lack. No purge can commit before they do.
        let committed = entries.iter().filter(|entry| entry.point.index <= *commit);
        if committed.map(|entry| data_of(entry).len()).sum::<usize>() < BACKLOG_BYTES_MIN {
            return true;
        }
        !group.membership().has_quorum(|member| member.server != servers.server() && servers.is_live(member.server))
    }

    /// Lets the stream of a leader know whether this server or its quorum lacks space.
    pub(super) fn review_space(&mut self, servers: &Liveness, now: Moment) {
        let context = RaftContext { now, servers };
        let lacks_space = self.group().is_some_and(|group| !group.has_space(servers.server(), context));
        let has_lacked = std::mem::replace(&mut self.lacks_space, lacks_space);
        if (lacks_space || has_lacked)
            && let Some(leader) = self.contents.leader()
        {
            leader.store().set_quorum_lacks_space(lacks_space);
        }
    }
}

/// Whether a message for a follower has entries that store messages of clients.
pub fn adds_messages(message: &Message) -> bool {
    let Message::Raft(RaftMessage { body: Body::Append { entries, .. }, .. }) = message else { return false };
    entries.iter().any(stores_message)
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
