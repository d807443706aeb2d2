//! What a hub relays for a leafnode that extends its JetStream.
//!
//! A leafnode is trusted less than a server of the hub, because it often runs where others can reach its disk. The server that
//! it connects to checks each item against the cluster metadata, so that it takes part only in its own groups, and in the meta
//! group only as a learner.

use std::collections::BTreeMap;

use raft_group::{
    Body, CarrierId, Incarnation, Item, Message, RaftMessage, Reachable, RelayTable, ServerId, ServerStats, StreamId,
};

use crate::metadata::ClusterMetadata;

impl ClusterMetadata {
    /// Checks that a hub with this metadata may relay for a leafnode.
    ///
    /// # Errors
    /// Why not, with the remedy.
    pub(crate) fn check_leafnode(&self, server: ServerId) -> Result<(), String> {
        match self.server(server).filter(|_| !self.is_leafnode(server)) {
            Some(member) => Err(format!(
                "the leafnode has the store directory of the hub's server {}; start it with an empty store directory",
                member.info.name
            )),
            None => Ok(()),
        }
    }

    /// Takes a [`Attach`](raft_group::RelayMessage::Attach) into the table of the server `own`, which follows this metadata.
    ///
    /// # Errors
    /// Why it does not relay for the leafnode, with the remedy. The caller sends that in a [`Refused`](raft_group::RelayMessage::Refused).
    pub fn attach_leafnode(
        &self,
        own: ServerId,
        table: &mut RelayTable,
        carrier: CarrierId,
        leafnode: Reachable,
    ) -> Result<(), String> {
        let checked = self.check_leafnode(leafnode.server);
        checked
            .and_then(|()| table.add_leafnode(carrier, leafnode, self.is_leafnode(own)))
            .inspect_err(|_| table.remove(carrier))
    }

    /// Removes the items that a leafnode must not send, and its claims to lead the groups of others. The sender is the one that
    /// has attached on the connection, whatever its frame says.
    ///
    /// This metadata may be older than the leafnode's. Raft repeats what is dropped then, but a leadership is announced only
    /// once. So the caller records [`DroppedClaims`].
    ///
    /// # Errors
    /// The other servers would not accept an item. The caller closes the connection, because only it can make the link begin again.
    pub fn filter_items(
        &self,
        leafnode: ServerId,
        incarnation: Incarnation,
        items: &mut Vec<Item>,
    ) -> Result<Filtered, String> {
        if !items.iter().all(|item| is_of_incarnation(item, incarnation)) {
            return Err("it has sent an invalid greeting or heartbeat".to_owned());
        }
        let is_member = |stream: StreamId| {
            self.stream(stream).is_some_and(|record| record.assignment.servers_with_data.contains(&leafnode))
        };
        let count = items.len();
        let mut has_dropped_claims = false;
        items.retain_mut(|item| match item {
            Item::Hello(hello) => hello.server == leafnode,
            // It needs these to join.
            Item::ServerHeartbeat(_) | Item::Control(Some(StreamId::META), _) => true,
            Item::Leaders(leaders) => {
                let claims = leaders.groups.len();
                leaders.groups.retain(|claim| !claim.leads || is_member(claim.stream));
                has_dropped_claims |= leaders.groups.len() < claims;
                true
            }
            Item::Message(StreamId::META, message) => is_of_learner(message),
            // Only the meta leader recovers quorums.
            Item::Message(_, Message::Query { .. }) => false,
            Item::Message(stream, _) | Item::Report(stream, _) | Item::Control(Some(stream), _) => is_member(*stream),
            Item::Control(None, _) => self.is_leafnode(leafnode),
        });
        Ok(Filtered { is_changed: has_dropped_claims || items.len() < count, has_dropped_claims })
    }
}

/// What [`ClusterMetadata::filter_items`] has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Filtered {
    /// Whether it has removed anything.
    pub is_changed: bool,
    /// Whether that includes a claim to a leadership.
    pub has_dropped_claims: bool,
}

/// The leafnodes whose claims a server has dropped, each with the revision of the metadata that has decided it.
#[derive(Debug, Default)]
pub struct DroppedClaims(BTreeMap<CarrierId, u64>);

impl DroppedClaims {
    /// Notes that `metadata` has dropped a claim of the leafnode on a connection.
    pub fn record(&mut self, carrier: CarrierId, metadata: &ClusterMetadata) {
        self.0.entry(carrier).or_insert(metadata.revision());
    }

    /// Forgets a connection that has closed.
    pub fn forget(&mut self, carrier: CarrierId) {
        self.0.remove(&carrier);
    }

    /// Returns the leafnodes that get a [`RepeatLeaderships`](raft_group::RelayMessage::RepeatLeaderships), because the metadata
    /// has changed since.
    pub fn take_due(&mut self, metadata: &ClusterMetadata) -> Vec<CarrierId> {
        self.0.extract_if(.., |_, decided| *decided != metadata.revision()).map(|(carrier, _)| carrier).collect()
    }
}

fn is_of_incarnation(item: &Item, incarnation: Incarnation) -> bool {
    match item {
        Item::Hello(hello) => hello.incarnation == incarnation,
        Item::ServerHeartbeat(it) => it.incarnation == incarnation && ServerStats::decode(&it.stats).is_ok(),
        Item::Leaders(_) | Item::Message(..) | Item::Report(..) | Item::Control(..) => true,
    }
}

fn is_of_learner(message: &Message) -> bool {
    match message {
        Message::Join { .. } | Message::Absent { .. } => true,
        Message::Raft(RaftMessage { body, .. }) => {
            matches!(body, Body::Appended { .. } | Body::Rejected { .. } | Body::HeartbeatResponse { .. })
        }
        Message::Query { .. } => false,
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use raft_group::{GroupId, Leaders, Leadership, PeerId};

    use super::*;

    #[test]
    fn a_leafnode_speaks_only_in_its_own_groups_and_as_a_learner_of_the_meta_group() {
        let record = crate::tests::record();
        let (stream, member, stranger) = (record.id, record.assignment.servers_with_data[0], ServerId(999));
        let metadata = ClusterMetadata::of(vec![record], Vec::new());
        let passes = |from, item: &Item| {
            metadata.filter_items(from, Incarnation(1), &mut vec![item.clone()]).is_ok_and(|it| !it.is_changed)
        };
        let raft = |stream, body| {
            let message = RaftMessage { group: GroupId(1), from: PeerId(1), to: PeerId(2), term: 1, body };
            Item::Message(stream, Message::Raft(message))
        };
        let claim = |stream| {
            let groups = vec![Leadership { stream, group: GroupId(1), term: 1, leads: true }];
            Item::Leaders(Leaders { is_complete: false, groups })
        };
        for item in [raft(stream, Body::TimeoutNow), claim(stream), Item::Control(Some(stream), Bytes::new())] {
            assert!(passes(member, &item) && !passes(stranger, &item), "{item:?}");
        }
        for item in [raft(StreamId::META, Body::Heartbeat { commit: 1, read: 0 }), claim(StreamId::META)] {
            assert!(!passes(member, &item), "{item:?}");
        }
        assert!(passes(stranger, &raft(StreamId::META, Body::Appended { index: 1, commit: 1 })));
        assert!(!passes(stranger, &Item::Control(None, Bytes::new())));
    }
}
