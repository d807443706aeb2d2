//! What becomes of a message for a local peer that cannot use it now.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::Moment;

use crate::ids::{ServerId, StreamId};
use crate::message::{Body, Message, RaftMessage};

/// How long a request waits for the owner or the leader that it is meant for.
const EARLY_PERIOD: Duration = Duration::from_secs(2);

/// Requests that wait; further ones are dropped, and their senders repeat them.
const EARLY_MAX: usize = 8192;

/// Whether a message reaches the owner of its stream, if there is one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    Deliver,
    /// A copy also waits in the [`EarlyRequests`].
    DeliverAndKeep,
    Drop,
}

impl Admission {
    /// `lacks_space`: the stream's log is on a disk that has used up its reserve and nearly all of its spare file.
    pub fn of(
        stream: StreamId,
        message: &Message,
        has_owner: bool,
        has_leader: impl FnOnce() -> bool,
        lacks_space: impl FnOnce() -> bool,
    ) -> Self {
        match message {
            Message::Join { .. } if !has_leader() => Self::DeliverAndKeep,
            Message::Query { .. } if !has_owner => Self::DeliverAndKeep,
            // A write without space would hold up all groups, so the replica lags until there is space again. The meta
            // group continues, because it carries the deletion that makes space.
            Message::Raft(RaftMessage { body: Body::Append { entries, .. }, .. })
                if !entries.is_empty() && stream != StreamId::META && lacks_space() =>
            {
                Self::Drop
            }
            Message::Raft(_) | Message::Join { .. } | Message::Absent { .. } | Message::Query { .. } => Self::Deliver,
        }
    }
}

/// The latest request of each server that has overtaken the meta log. Waiting for its repetition would delay a new stream.
#[derive(Debug, Default)]
pub struct EarlyRequests(BTreeMap<(StreamId, ServerId), (Moment, Message)>);

impl EarlyRequests {
    pub fn keep(&mut self, stream: StreamId, from: ServerId, message: Message, now: Moment) {
        // An older request must not follow the newer one that is dropped.
        if self.0.remove(&(stream, from)).is_some() || self.0.len() < EARLY_MAX {
            self.0.insert((stream, from), (now, message));
        }
    }

    pub fn drop_expired(&mut self, now: Moment) {
        self.0.retain(|_, (arrived, _)| now < *arrived + EARLY_PERIOD);
    }

    /// Returns the requests for the new owner of a stream, with their senders.
    pub fn take_for_owner(&mut self, stream: StreamId) -> Vec<(ServerId, Message)> {
        self.take(stream, |message| !matches!(message, Message::Join { .. }))
    }

    /// The same for an owner that has begun to lead.
    pub fn take_for_leader(&mut self, stream: StreamId) -> Vec<(ServerId, Message)> {
        self.take(stream, |message| matches!(message, Message::Join { .. }))
    }

    fn take(&mut self, stream: StreamId, is_wanted: impl Fn(&Message) -> bool) -> Vec<(ServerId, Message)> {
        let range = (stream, ServerId(0))..=(stream, ServerId(u64::MAX));
        let taken = self.0.extract_if(range, |_, (_, message)| is_wanted(message));
        taken.map(|((_, from), (_, message))| (from, message)).collect()
    }
}
