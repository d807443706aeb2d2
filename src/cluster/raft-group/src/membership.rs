//! Who belongs to a group, on which server, and who votes.

use crate::codec::{Decoded, Reader, decode_all, put};
use crate::error::WireError;
use crate::ids::{GroupId, LogIndex, PeerId, ServerId};

/// Members of one group. Only the meta group, in which every server is at least a learner, can come near this.
pub(crate) const MEMBERS_MAX: usize = 1024;

/// The part that a member has in quorums.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It votes.
    Voter,
    /// It receives the log and does not vote.
    Learner,
    /// In a joint state, it votes among the new voters only.
    Incoming,
    /// In a joint state, it votes among the old voters only.
    Outgoing,
}

impl Role {
    pub(crate) fn is_new_voter(self) -> bool {
        matches!(self, Self::Voter | Self::Incoming)
    }

    pub(crate) fn is_old_voter(self) -> bool {
        matches!(self, Self::Voter | Self::Outgoing)
    }
}

/// One member of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    pub peer: PeerId,
    /// Its server. While a replica replaces its peer ID, two members have the same server.
    pub server: ServerId,
    /// Whether it votes.
    pub role: Role,
}

/// All members of a group. An entry that changes them holds the complete new membership.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The entry that holds it; 0 for the membership with which a group is bootstrapped.
    pub index: LogIndex,
    /// The [`Assignment::version`](crate::Assignment::version) that the leader followed.
    pub version: u64,
    /// The members, in the order in which they campaign. Empty until a joining replica has learned them.
    pub members: Vec<Member>,
}

impl Membership {
    /// Returns the membership with which `server` bootstraps `group`.
    pub fn initial(group: GroupId, server: ServerId) -> Self {
        Self {
            index: 0,
            version: 0,
            members: vec![Member { peer: PeerId::bootstrap_server(group), server, role: Role::Voter }],
        }
    }

    /// Finds a member.
    pub fn member(&self, peer: PeerId) -> Option<&Member> {
        self.members.iter().find(|member| member.peer == peer)
    }

    /// Whether the group is between two sets of voters.
    pub fn is_joint(&self) -> bool {
        self.members.iter().any(|member| matches!(member.role, Role::Incoming | Role::Outgoing))
    }

    /// Whether the members that count are a majority of the voters; in a joint state, of the old and of the new ones.
    pub fn has_quorum(&self, counts: impl Fn(&Member) -> bool) -> bool {
        let mut old = 0;
        let mut new = 0;
        for member in &self.members {
            let weight = if counts(member) { 1 } else { -1 };
            old += if member.role.is_old_voter() { weight } else { 0 };
            new += if member.role.is_new_voter() { weight } else { 0 };
        }
        old > 0 && new > 0
    }

    /// Appends `index, version, count`, then `peer, server, role` of each member, all as varints.
    pub fn encode(&self, out: &mut Vec<u8>) {
        put(out, &[self.index, self.version, self.members.len() as u64]);
        for member in &self.members {
            put(out, &[member.peer.0, member.server.0, member.role as u64]);
        }
    }

    /// Reverses [`Self::encode`].
    ///
    /// # Errors
    /// The bytes are malformed, name a peer twice, or describe a group without voters.
    pub fn decode(bytes: &[u8]) -> Result<Self, WireError> {
        decode_all(bytes, Self::read)
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Decoded<Self> {
        let index = reader.counter()?;
        let version = reader.number()?;
        let members = reader.list(MEMBERS_MAX, |reader| {
            let peer = PeerId(reader.number()?);
            let server = ServerId(reader.number()?);
            let role = match reader.number()? {
                0 => Role::Voter,
                1 => Role::Learner,
                2 => Role::Incoming,
                3 => Role::Outgoing,
                _ => return Err(WireError::Invalid("role")),
            };
            Ok(Member { peer, server, role })
        })?;
        let are_distinct = members
            .iter()
            .enumerate()
            .all(|(at, member)| member.peer.0 != 0 && members[..at].iter().all(|other| other.peer != member.peer));
        let membership = Self { index, version, members };
        if are_distinct && (membership.members.is_empty() || membership.has_quorum(|_| true)) {
            Ok(membership)
        } else {
            Err(WireError::Invalid("membership"))
        }
    }
}
