//! Whether this server does all that the cluster expects of it.

use clock::Timestamp;
use jetstream_meta::{MemberState, Phase, StreamRecord};
use jetstream_node::{Availability, ClusterView, Idle, name_of};
use raft_group::{GroupStatus, ServerId, StreamId};
use server_core::{Batch, ServerView};

use super::{Cluster, Orphan};
use crate::account::JsAccounts;
use crate::stream_owner::is_occupied;

impl Cluster {
    /// Returns the streams on disk that the cluster does not assign to this server, also those that were moved aside.
    /// A thread that must not wait for the disk does not get the latter.
    pub(crate) fn orphans(&self) -> Vec<Orphan> {
        let context = self.context.upgrade().filter(|_| disk::may_wait());
        let aside = context.and_then(|context| context.directory.streams_set_aside().ok());
        let aside = aside.into_iter().flatten().map(|(dir, account, name)| Orphan {
            account,
            name,
            reason: format!("its files were moved to {}", dir.display()),
        });
        let reconciler = self.reconciler.core();
        let orphans = reconciler.idle().iter().filter_map(|((account, name), idle)| {
            let Idle::Orphan(reason) = idle else { return None };
            Some(Orphan { account: account.to_string(), name: name.clone(), reason: reason.clone() })
        });
        orphans.chain(aside).collect()
    }

    /// Returns why a stream that is assigned to this server does not run, once that is known; also why this version
    /// cannot run a stream of other servers.
    pub(crate) fn local_fault(&self, stream: StreamId) -> Option<String> {
        let metadata = self.metadata();
        self.reconciler.core().fault_of(metadata.stream(stream)?)
    }

    /// Whether a stream does not run because its account has expired, was deleted, or has no JetStream.
    /// That is the state of a tenant and equal on all servers, so it must not make probes take them away.
    pub(crate) fn lacks_account(&self, record: &StreamRecord) -> bool {
        let is_loading = self.context.upgrade().is_some_and(|context| self.reconciler.is_loading(context.clock.mono()));
        let reconciler = self.reconciler.core();
        let idle = reconciler.idle().get(&name_of(record));
        idle == Some(&Idle::Kept) || (!is_loading && idle == Some(&Idle::WithoutAccount))
    }

    /// Returns why a client of this server cannot reach a leader in its cluster, or behind a gateway.
    ///
    /// Replication has its own connections. After a partition, they may be open before those that carry messages. That of a
    /// leafnode does not count, because only some accounts have a connection to it.
    pub(crate) fn check_routes(&self, accounts: &JsAccounts, view: &ServerView, now: Timestamp) -> Result<(), String> {
        let own = self.node.id();
        let metadata = self.metadata();
        let own_cluster = metadata.server(own).map(|own| &own.info.cluster);
        let neighbours: Vec<_> =
            metadata.servers().filter(|server| server.id != own && Some(&server.info.cluster) == own_cluster).collect();
        for (name, account) in accounts {
            let interest = &account.state().interest;
            for record in metadata.streams_of(name).filter(|record| record.phase != Phase::Restoring) {
                // Right after a start, the leader in another cluster may not have been heard yet. Any replica there needs the same links.
                let replica_behind_new_gateway = || {
                    let replica = metadata.server(*record.assignment.voters.first()?)?;
                    view.gateways.as_ref()?.to(&replica.info.cluster)?.is_new(now).then_some(replica.id)
                };
                let leader = self
                    .leader_of(record)
                    .or_else(replica_behind_new_gateway)
                    .filter(|leader| *leader != own)
                    .and_then(|it| metadata.server(it));
                let Some(leader) = leader else { continue };
                let info = &leader.info;
                let subjects = &record.config.subjects;
                let gateways =
                    view.gateways.as_ref().filter(|_| !metadata.is_leafnode(leader.id) && !metadata.is_leafnode(own));
                let missing = if Some(&info.cluster) == own_cluster {
                    (!interest.has_route_to(&info.name, subjects, now)).then_some(("route", &info.name))
                } else if let Some(gateways) = gateways {
                    if let Some(gateway) =
                        gateways.to(&info.cluster).filter(|it| interest.has_arrived(it, subjects, now))
                    {
                        // The response enters this cluster at the server that the leader has dialled, which may be any.
                        // Right after a start, a server that was not heard yet may well be running.
                        let running = neighbours.iter().filter(|server| gateway.is_new(now) || self.is_live(server.id));
                        let mut names = running.map(|server| &server.info.name);
                        names.find(|name| !interest.probe_route_from(name, now)).map(|name| ("route", name))
                    } else {
                        Some(("gateway", &info.cluster))
                    }
                } else {
                    None
                };
                if let Some((kind, to)) = missing {
                    return Err(format!("JetStream stream '{name} > {}' has no {kind} to {to} yet", record.name()));
                }
            }
        }
        Ok(())
    }

    /// Returns why the meta replica does not run, if it has failed.
    pub(crate) fn meta_failure(&self) -> Option<String> {
        self.meta.failure()
    }

    /// Returns why this server cannot stand in for another one yet. If all servers are ready, any one may stop.
    pub(crate) fn readiness(&self, batch: &mut Batch) -> Result<(), String> {
        if let Some(reason) =
            self.meta_failure().or_else(|| self.node.health_problem().map(|health_problem| health_problem.to_string()))
        {
            return Err(reason);
        }
        if self.is_draining() {
            return Err("JetStream is handing its leaderships to other servers".to_owned());
        }
        let status = self.meta_status().ok_or("JetStream has not read the metadata of its cluster")?;
        if status.member_state != MemberState::Current {
            return Err(status.member_state.to_string());
        }
        if !self.reconciler.core().has_settled() {
            return Err("JetStream is starting its streams".to_owned());
        }
        let own = self.node.id();
        let metadata = self.metadata();
        if metadata.server(own).is_none_or(|server| server.is_voter && !votes(status.group.as_ref(), own)) {
            return Err("JetStream does not vote in the meta group yet".to_owned());
        }
        let assigned = metadata.streams().filter(|record| record.assignment.wants(own));
        for record in assigned
            .filter(|record| !matches!(record.phase, Phase::Restoring | Phase::Bootstrapping { is_empty: true }))
        {
            let owner = self.owner(record.id);
            let fault = match owner.as_ref().map(|owner| owner.availability()) {
                Some(Availability::Serving) if record.is_standalone => continue,
                Some(Availability::Serving | Availability::HandingOver | Availability::Current) => {
                    let status =
                        owner.filter(|owner| !is_occupied(owner, batch)).and_then(|owner| owner.replica_status(batch));
                    if status.is_none_or(|status| votes(status.raft.as_ref(), own)) {
                        continue;
                    }
                    "does not vote yet".to_owned()
                }
                Some(Availability::Behind) => monitor_api::HealthFinding::NOT_CURRENT.to_owned(),
                Some(Availability::Ended) => "has stopped".to_owned(),
                None if self.lacks_account(record) => continue,
                None => {
                    self.local_fault(record.id).map_or("is starting".to_owned(), |why| format!("is offline: {why}"))
                }
            };
            return Err(format!("JetStream stream '{} > {}' {fault}", record.account, record.name()));
        }
        Ok(())
    }
}

/// Whether a server counts for the quorum of a group. While a new peer replaces an old one, the server has both.
fn votes(group: Option<&GroupStatus>, server: ServerId) -> bool {
    let members = group.iter().flat_map(|group| &group.members).map(|status| status.member);
    members.filter(|member| member.server == server).map(|member| member.role).eq([raft_group::Role::Voter])
}
