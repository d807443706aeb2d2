//! [`Role`]: what the owner of a stream does for clients, for threads that must not wait for it.

use std::sync::atomic::{AtomicU8, Ordering};

use jetstream_replica::ReplicaRole;

/// What the owner of a stream does for clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// It runs a stream that has no group.
    Standalone,
    /// It runs the stream as the leader of its group.
    Leader,
    /// It applies the entries of a leader, or waits for one.
    Follower {
        /// Whether it lags by less than a second.
        is_current: bool,
    },
    /// Its replica was deleted, stopped or ended by a fault.
    Ended,
}

impl From<ReplicaRole> for Role {
    fn from(role: ReplicaRole) -> Self {
        match role {
            ReplicaRole::Leading => Self::Leader,
            ReplicaRole::Following { is_current } => Self::Follower { is_current },
            ReplicaRole::Released | ReplicaRole::Failed => Self::Ended,
        }
    }
}

const ROLES: [Role; 5] = [
    Role::Standalone,
    Role::Leader,
    Role::Follower { is_current: true },
    Role::Follower { is_current: false },
    Role::Ended,
];

/// A role that the holder of the claim sets and any thread reads. It begins as [`Role::Standalone`].
#[derive(Debug, Default)]
pub(super) struct SharedRole(AtomicU8);

impl SharedRole {
    pub(super) fn get(&self) -> Role {
        ROLES[usize::from(self.0.load(Ordering::Acquire))]
    }

    pub(super) fn set(&self, role: Role) {
        let number = (0..).zip(ROLES).find_map(|(number, known)| (known == role).then_some(number));
        self.0.store(number.expect("every role is listed"), Ordering::Release);
    }
}
