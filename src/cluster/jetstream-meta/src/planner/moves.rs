//! Changes the desired replicas of a stream. Its leader then changes the members and reports them.

use std::sync::Arc;

use jetstream_api::request::StreamMoveRequest;
use jetstream_api::{ApiError, ErrorCode};
use raft_group::{CommittedMembership, Member, Membership, Role, ServerId};

use super::placement::{Reasons, Wanted};
use super::streams::started;
use super::{Planner, label};
use crate::change::Change;
use crate::record::{Origin, Phase, StreamRecord};
use crate::request::Done;

impl Planner<'_> {
    /// Moves `record` to where its new placement says. Servers that qualify keep their replicas.
    pub(super) fn follow_placement(
        &mut self,
        old: &StreamRecord,
        record: &mut StreamRecord,
        stored_bytes: u64,
    ) -> Result<(), ApiError> {
        check_settled(old)?;
        let wanted = Wanted { current: &old.assignment.voters, stored_bytes, ..Wanted::new(&record.config) };
        let (cluster, voters) = self.select_anywhere(wanted, &old.cluster)?;
        record.cluster = cluster;
        self.reassign(old, record, voters, Some(true))
    }

    /// Gives `record` its new number of replicas. The leader and live servers keep theirs first.
    pub(super) fn scale(
        &mut self,
        old: &StreamRecord,
        record: &mut StreamRecord,
        stored_bytes: u64,
    ) -> Result<(), ApiError> {
        if old.origin.as_ref().is_some_and(|origin| origin.is_move) {
            return Err(ErrorCode::StreamMoveInProgress.error());
        }
        let mut voters = old.assignment.voters.clone();
        if record.replicas() > voters.len() {
            let wanted = Wanted {
                kept: &voters,
                current: &old.assignment.servers_with_data,
                stored_bytes,
                ..Wanted::new(&record.config)
            };
            voters = self.select(wanted, &old.cluster)?;
        } else {
            let leader = self.leader_of(old);
            voters.sort_by_key(|it| (Some(*it) != leader, !self.is_live(*it), !old.has_reported_voter(*it)));
            voters.truncate(record.replicas());
        }
        self.reassign(old, record, voters, Some(false))
    }

    /// `STREAM.PEER.REMOVE` and, unless `evicts`, `STREAM.PEER.EVACUATE`.
    pub(crate) fn remove_peer(
        &mut self,
        account: &str,
        name: &str,
        peer: &str,
        evicts: bool,
    ) -> Result<Done, ApiError> {
        if peer.is_empty() {
            return Err(ErrorCode::BadRequest.error());
        }
        let old = self.find(account, name)?;
        let server = self.metadata.server_named(peer).map(|server| server.id).filter(|server| old.involves(*server));
        let server = server.ok_or_else(|| ErrorCode::ClusterPeerNotMember.error())?;
        self.check_reachable(&old)?;
        let voters = self.substitute(&old, &[server]).map_err(|_| ErrorCode::PeerRemap.error())?;
        let mut record = (*old).clone();
        self.reassign(&old, &mut record, voters, None)?;
        if evicts {
            evict(&mut record, server);
        }
        let lost = if evicts { self.abandoned_servers(&record) } else { Vec::new() };
        let record = if lost.contains(&server) {
            // The plan shows one step for a stream.
            self.plan.steps.clear();
            self.give_up(&record, &lost)?
        } else {
            self.put(record)
        };
        Ok(self.done(vec![record]))
    }

    /// Returns the missing servers of a stream without a quorum, if an operator has scaled it down and removed them all by name.
    ///
    /// That is how nats-server continues a stream from a minority. No leader could carry the removals out, so they count as a
    /// rescue. Removals alone do not: they are also used for servers that return, and must then lose no message.
    fn abandoned_servers(&self, record: &StreamRecord) -> Vec<ServerId> {
        let assignment = &record.assignment;
        let Some(reported) = assignment.reported_membership() else { return Vec::new() };
        let missing: Vec<_> =
            assignment.servers_with_data.iter().copied().filter(|it| self.is_disconnected(*it)).collect();
        let voters = || reported.members.iter().filter(|member| member.role == Role::Voter);
        let is_abandoned = self.leader_of(record).is_none()
            && record.replicas() < voters().count()
            && !reported.has_quorum(|member| !missing.contains(&member.server))
            && voters().any(|member| self.is_live(member.server))
            && missing.iter().all(|server| assignment.evicted.contains(server));
        if is_abandoned { missing } else { Vec::new() }
    }

    /// `ACCOUNT.STREAM.MOVE`: replaces one server or, if its cluster has no other, moves to another cluster.
    pub(crate) fn move_stream(
        &mut self,
        account: &str,
        name: &str,
        request: &StreamMoveRequest,
    ) -> Result<Done, ApiError> {
        let old = self.find(account, name)?;
        let mut kept = old.assignment.voters.clone();
        let at = if request.server.is_empty() {
            0
        } else {
            let fits = |wanted: &str, its: &str| wanted.is_empty() || wanted == its;
            let server = self.metadata.server_named(&request.server);
            let server =
                server.filter(|it| fits(&request.cluster, &it.info.cluster) && fits(&request.domain, &it.info.domain));
            let server = server.ok_or_else(|| ErrorCode::ClusterServerNotMember.error())?.id;
            kept.iter().position(|it| *it == server).ok_or_else(|| ErrorCode::ClusterPeerNotMember.error())?
        };
        let excluded: Vec<_> = kept.get(at).copied().into_iter().collect();
        kept.retain(|server| !excluded.contains(server));
        let wanted = Wanted { tags: &request.tags, excluded: &excluded, ..Wanted::new(&old.config) };
        let mut reasons = Reasons::default();
        let found = match self.try_select(Wanted { kept: &kept, ..wanted }, &old.cluster, &mut reasons) {
            Some(voters) => Some((old.cluster.clone(), voters)),
            None => self
                .clusters_beside(&old.cluster)
                .iter()
                .find_map(|cluster| Some((cluster.as_str().into(), self.try_select(wanted, cluster, &mut reasons)?))),
        };
        let (cluster, voters) = found.ok_or(reasons)?;
        self.check_reachable(&old)?;
        check_settled(&old)?;
        let mut record = StreamRecord { cluster, ..(*old).clone() };
        self.reassign(&old, &mut record, voters, Some(true))?;
        let record = self.put(record);
        Ok(self.done(vec![record]))
    }

    /// `CANCEL_MOVE`: the servers, the number of replicas and the placement become what they were.
    pub(crate) fn cancel_move(&mut self, account: &str, name: &str) -> Result<Done, ApiError> {
        let old = self.find(account, name)?;
        old.check_supported()?;
        let origin = old.origin.clone().ok_or_else(|| ErrorCode::StreamReconfigureNotInProgress.error())?;
        let is_member = |server: &ServerId| self.metadata.server(*server).is_some_and(|it| !it.is_leaving);
        let voters: Vec<_> = origin.servers.iter().copied().filter(is_member).collect();
        if voters.is_empty() {
            return Err(ErrorCode::ClusterNoPeers.because("the servers that the stream came from were removed"));
        }
        let mut record = StreamRecord { cluster: origin.cluster.clone(), ..(*old).clone() };
        let config = Arc::make_mut(&mut record.config);
        config.num_replicas = origin.replicas;
        config.placement = origin.placement.clone();
        record.config_version = record.config_version.saturating_add(1);
        self.reassign(&old, &mut record, voters, None)?;
        let record = self.put(record);
        Ok(self.done(vec![record]))
    }

    /// Gives up the servers that a stream without a leader waits for.
    ///
    /// They may have the only copies of acknowledged messages, which is why quorum recovery waits for them. So only an
    /// operator can give them up, and only while they are disconnected and the stream has no leader.
    pub(crate) fn rescue_stream(&mut self, account: &str, name: &str) -> Result<Done, ApiError> {
        let old = self.find(account, name)?;
        let missing: Vec<_> =
            old.assignment.servers_with_data.iter().copied().filter(|it| self.is_disconnected(*it)).collect();
        if self.leader_of(&old).is_some() || old.phase == Phase::Restoring {
            return Err(ErrorCode::ClusterRescue.because("the stream has a leader"));
        }
        if missing.is_empty() {
            return Err(
                ErrorCode::ClusterRescue.because("all servers of the stream are connected; it recovers by itself")
            );
        }
        self.plan.missing = self.names(&missing);
        self.plan.missing.sort();
        let record = self.give_up(&old, &missing)?;
        Ok(self.done(vec![record]))
    }

    /// Takes servers whose disks count as lost out of a stream, and finds others as far as there are any.
    pub(super) fn give_up(&mut self, old: &StreamRecord, lost: &[ServerId]) -> Result<Arc<StreamRecord>, ApiError> {
        let assignment = &old.assignment;
        let left: Vec<_> = assignment.servers_with_data.iter().copied().filter(|it| !lost.contains(it)).collect();
        let mut kept: Vec<_> = assignment.voters.iter().copied().filter(|it| !lost.contains(it)).collect();
        if kept.is_empty() {
            kept.extend(left.iter().take(old.replicas()));
        }
        // The group is bootstrapped again only when its servers have responded, so no new one may be missing.
        let absent =
            self.metadata.servers().map(|it| it.id).filter(|it| !left.contains(it) && self.is_disconnected(*it));
        let excluded: Vec<_> = absent.chain(lost.iter().copied()).collect();
        let wanted = Wanted { kept: &kept, current: &left, excluded: &excluded, ..Wanted::new(&old.config) };
        let voters = match self.select_most(wanted, &old.cluster) {
            Some(voters) => voters,
            None if kept.is_empty() => self.select(Wanted { count: 1, ..wanted }, &old.cluster)?,
            None => kept,
        };
        debug_assert!(voters.iter().all(|server| !lost.contains(server)), "a lost server gets no replica");
        self.add_step(old, &assignment.servers_with_data, &voters, shortage(old, &voters));
        let mut record = old.clone();
        let names = self.names(lost).join(", ");
        if left.is_empty() {
            self.plan.risks.push(format!(
                "stream {} has no replica but on {names}, and is recreated without messages",
                label(old)
            ));
            let bootstrap_server =
                self.choose_bootstrap_server(&voters).expect("placement has found a majority online");
            // It is another stream, so that the files on a server that does return are kept as orphans.
            self.change(Change::Forget(old.id));
            let record =
                self.new_record(&old.account, (*old.config).clone(), old.cluster.clone(), bootstrap_server, voters);
            let record = StreamRecord { unsupported: old.unsupported.clone(), ..record };
            return Ok(self.put(started(record, true)));
        }
        let reported = assignment.reported.as_ref().map(|reported| &reported.membership);
        let is_left = |member: &Member| member.role == Role::Voter && left.contains(&member.server);
        if reported.is_some_and(|reported| !reported.members.iter().any(is_left)) {
            self.plan.risks.push(format!(
                "stream {} has no complete replica but on {names}, and may lose all messages",
                label(old)
            ));
        } else if reported.is_some_and(|reported| !reported.has_quorum(|member| !lost.contains(&member.server))) {
            self.plan
                .risks
                .push(format!("stream {} loses the latest messages if only {names} stored them", label(old)));
        }
        let assignment = Arc::make_mut(&mut record.assignment);
        assignment.reassign(voters, Vec::new());
        assignment.servers_with_data.retain(|server| !lost.contains(server));
        for server in lost.iter() {
            evict(&mut record, *server);
        }
        Ok(self.put(record))
    }

    /// Adds replicas to a stream that has fewer than configured, if servers qualify now.
    pub(crate) fn refill(&mut self, old: &StreamRecord) {
        let kept = &old.assignment.voters;
        let away: Vec<_> = self.metadata.servers().map(|server| server.id).filter(|it| !self.is_live(*it)).collect();
        let wanted = Wanted { kept, excluded: &away, ..Wanted::new(&old.config) };
        let mut record = old.clone();
        if let Some(voters) = self.select_most(wanted, &old.cluster)
            && self.reassign(old, &mut record, voters, None).is_ok()
        {
            self.put(record);
        }
    }

    /// Lets members that should leave do so without a successor, because their servers are lost.
    pub(crate) fn evict_lost(&mut self, old: &StreamRecord, lost: &[ServerId]) {
        let mut record = old.clone();
        for server in lost.iter().filter(|server| old.involves(**server)) {
            evict(&mut record, *server);
        }
        self.put(record);
    }

    /// Returns the desired servers with others in the places of those that leave.
    pub(super) fn substitute(&self, record: &StreamRecord, leaving: &[ServerId]) -> Result<Vec<ServerId>, Reasons> {
        let voters = &record.assignment.voters;
        let kept: Vec<_> = voters.iter().copied().filter(|server| !leaving.contains(server)).collect();
        let wanted = Wanted { count: voters.len(), kept: &kept, excluded: leaving, ..Wanted::new(&record.config) };
        self.select(wanted, &record.cluster)
    }

    /// Makes `voters` the desired servers of `record`, which follows `old`. A standalone stream gets a group.
    ///
    /// With `is_move`, the change can be cancelled, and it is a move or a scaling.
    pub(super) fn reassign(
        &mut self,
        old: &StreamRecord,
        record: &mut StreamRecord,
        voters: Vec<ServerId>,
        is_move: Option<bool>,
    ) -> Result<(), ApiError> {
        debug_assert!(record.id == old.id, "both records describe one stream");
        let before = &old.assignment.voters;
        let away: Vec<_> = voters.iter().copied().filter(|it| !before.contains(it) && !self.is_live(*it)).collect();
        let waits = format!("the new replica waits until {} is online", self.names(&away).join(" and "));
        self.add_step(old, before, &voters, if away.is_empty() { shortage(record, &voters) } else { &waits });
        // A group that is down to one voter still needs a report of its members before it ends.
        let is_same = voters.len() == before.len() && voters.iter().all(|server| before.contains(server));
        if is_same && (old.is_standalone || record.replicas() == old.replicas()) {
            return Ok(());
        }
        if let Some(server) = old.standalone_server() {
            let bootstrap_server = self.incarnation_of(server).ok_or_else(|| ErrorCode::StreamOffline.error())?;
            let group = self.next_group();
            let assignment = Arc::make_mut(&mut record.assignment);
            assignment.rebootstrap(&old.assignment, group, bootstrap_server);
            // It has acknowledged messages alone, and continues to do so while the others join.
            assignment.apply_reported(CommittedMembership { group, membership: Membership::initial(group, server) });
            record.is_standalone = false;
            record.group_name = self.group_name(&record.config);
        }
        Arc::make_mut(&mut record.assignment).reassign(voters, Vec::new());
        if let (None, Some(is_move)) = (&old.origin, is_move) {
            let replicas = old.config.num_replicas;
            let placement = old.config.placement.clone();
            let servers = before.clone();
            let cluster = old.cluster.clone();
            record.origin = Some(Arc::new(Origin { servers, cluster, replicas, placement, is_move }));
        }
        Ok(())
    }

    /// Chooses as many of the wanted servers as there are; `None` if none can be added to the kept ones.
    fn select_most(&self, wanted: Wanted<'_>, cluster: &str) -> Option<Vec<ServerId>> {
        (wanted.kept.len() + 1..=wanted.count)
            .rev()
            .find_map(|count| self.select(Wanted { count, ..wanted }, cluster).ok())
    }
}

/// Lets the voter on a server that is no longer desired leave without waiting for a successor.
///
/// Any other voter stays until its successor has caught up, so that a move which cannot end keeps all copies. That is
/// given up only for a server that an operator has named, or that counts as lost.
fn evict(record: &mut StreamRecord, server: ServerId) {
    if !record.is_standalone && !record.assignment.wants(server) && !record.assignment.evicted.contains(&server) {
        let assignment = Arc::make_mut(&mut record.assignment);
        assignment.evicted.push(server);
        assignment.version = assignment.version.saturating_add(1);
    }
}

fn shortage(record: &StreamRecord, voters: &[ServerId]) -> &'static str {
    if voters.len() < record.replicas() { "it has fewer replicas than configured until a server qualifies" } else { "" }
}

/// Checks that no move or scaling is under way.
fn check_settled(record: &StreamRecord) -> Result<(), ApiError> {
    match &record.origin {
        None => Ok(()),
        Some(origin) if origin.is_move => Err(ErrorCode::StreamMoveInProgress.error()),
        Some(_) => Err(ErrorCode::StreamReconfigureInProgress.error()),
    }
}
