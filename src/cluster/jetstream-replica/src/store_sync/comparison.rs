//! [`Comparison`]: the digests of all replicas after the last check, and what follows if they differ.

use clock::Moment;
use raft_group::{DataLossCause, GroupId, Lane, ServerId};

use super::message::RepairMessage;
use super::{Context, SyncOutput};
use crate::applied::Digest;

/// The checksum of a state takes time for each gap between its messages, so the interval grows by its length for this
/// many gaps.
const GAPS_PER_INTERVAL: u64 = 50_000;

/// What a replica knows of the checks in its group.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    group: GroupId,
    /// The last digest that this replica has sent.
    own: Option<Digest>,
    /// The last digest of each other member, by server.
    others: Vec<(ServerId, Digest)>,
    /// On a leader whose stream has changed: when it writes the next check.
    check_at: Option<Moment>,
}

impl Comparison {
    pub(super) fn handle_digest(&mut self, from: ServerId, group: GroupId, digest: Digest, context: &mut Context<'_>) {
        self.follow_group(context);
        let is_member = |server| context.group.membership().members.iter().any(|member| member.server == server);
        if group == self.group && is_member(from) {
            self.others.retain(|(server, _)| *server != from && is_member(*server));
            self.others.reserve_exact(1);
            self.others.insert(self.others.partition_point(|(server, _)| *server < from), (from, digest));
            self.compare(context);
        }
    }

    /// Sends a new digest to the other members, and asks the leader for a check when one is due.
    pub(super) fn review(&mut self, context: &mut Context<'_>) {
        let Some(applied) = context.applied.as_deref() else { return };
        let checked = applied.checked();
        let now = context.turn.now;
        if !applied.has_unchecked_changes() || context.group.leadership().is_none() {
            self.check_at = None;
        } else if self.check_at.is_none_or(|at| at <= now) {
            let state = applied.store().state();
            let factor = u32::try_from(1 + state.deleted.min(state.msgs) / GAPS_PER_INTERVAL).unwrap_or(u32::MAX);
            let is_due = self.check_at.replace(now + context.settings.check_interval.saturating_mul(factor)).is_some();
            context.outputs.extend(is_due.then_some(SyncOutput::CheckDue));
        }
        // A replica that joins again still has its old state.
        if let Some(digest) = checked.filter(|digest| Some(*digest) != self.own && context.is_member()) {
            self.follow_group(context);
            self.own = Some(digest);
            for server in context.other_servers() {
                context.send(server, Lane::Log, &RepairMessage::Digest(self.group, digest));
            }
            self.compare(context);
        }
    }

    fn follow_group(&mut self, context: &Context<'_>) {
        let group = context.group.identity().group;
        if group != self.group {
            self.group = group;
            self.others = Vec::new();
        }
    }

    /// Finds out whether a quorum agrees on another digest than this replica's.
    fn compare(&self, context: &mut Context<'_>) {
        let checked = context.applied.as_ref().and_then(|applied| applied.checked());
        let Some(own) = checked.filter(|_| context.is_member()) else { return };
        let is_agreed = |digest: &Digest| {
            context.group.membership().has_quorum(|member| self.others.contains(&(member.server, *digest)))
        };
        if let Some((_, agreed)) = self.others.iter().find(|(_, digest)| own.contradicts(digest) && is_agreed(digest)) {
            tracing::error!(
                "JetStream stream '{}' differs from its other replicas at entry {}",
                context.label(),
                own.index
            );
            // With other entries, it may have messages that no other replica has.
            let cause = if own.hash == agreed.hash { DataLossCause::StateDiffers } else { DataLossCause::OtherHistory };
            context.outputs.push(SyncOutput::Diverged(cause));
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.check_at
    }

    /// Stops the timer of a replica that takes no part.
    pub(super) fn pause(&mut self) {
        self.check_at = None;
    }

    pub(super) fn others(&self) -> &[(ServerId, Digest)] {
        &self.others
    }
}
