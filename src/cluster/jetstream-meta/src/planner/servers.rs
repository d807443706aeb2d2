//! Admitting, replacing, evacuating and removing servers, which of them vote in the meta group, and the level that they share.

use std::sync::Arc;

use jetstream_api::request::ServerRemoveRequest;
use jetstream_api::{ApiError, ErrorCode};
use level::{Level, Upgrade};
use raft_group::{LinkKind, ServerId};

use super::{Planner, label};
use crate::change::{Change, Head};
use crate::message::Hello;
use crate::metadata::ClusterMetadata;
use crate::record::{Phase, ServerRecord, StreamRecord};
use crate::request::Done;

/// The voters of the meta group. Further servers are learners.
pub(crate) const VOTERS_MAX: usize = 5;

/// No further leafnode joins a cluster with so many servers. The rest of a group's 1,024 members is kept for the hub.
const SERVERS_WITH_LEAFNODES_MAX: usize = 512;

impl ClusterMetadata {
    /// Returns the server that a request names.
    pub(crate) fn find_server(&self, request: &ServerRemoveRequest) -> Result<&ServerRecord, ApiError> {
        let is_named = |server: &&ServerRecord| {
            if request.peer_id.is_empty() {
                server.info.name == request.peer
            } else {
                server.peer_id() == request.peer_id
            }
        };
        self.servers().find(is_named).ok_or_else(|| ErrorCode::ClusterServerNotMember.error())
    }

    /// Returns whether `META.UPGRADE` can raise the cluster to [`Level::REQUIRED`].
    pub(crate) fn required_upgrade(&self) -> Upgrade {
        let members: Vec<_> = self.servers().map(|server| (server.info.name.as_str(), server.level)).collect();
        Upgrade::to(Level::REQUIRED, self.level(), &members)
    }
}

impl Planner<'_> {
    /// Adds a server, or what has changed about it. It takes the place of a server with its name that is offline.
    ///
    /// # Errors
    /// Why it cannot join.
    pub(crate) fn admit_server(&mut self, id: ServerId, hello: &Hello) -> Result<(), String> {
        let name = &hello.info.name;
        if hello.level < self.metadata.head.level {
            let its = hello.level;
            let level = self.metadata.level();
            return Err(format!(
                "server {name} supports format level {its}, and the cluster has level {level}; use a newer build"
            ));
        }
        let namesake = self.metadata.servers().find(|other| other.id != id && other.info.name == *name).cloned();
        // The replicas of a replaced server count as lost. If it is live, two servers share a name by mistake, and the
        // newcomer would displace intact replicas.
        if namesake.as_ref().is_some_and(|other| self.is_live(other.id)) {
            return Err(format!("another server has the name {name}"));
        }
        let is_leafnode = self.context.peers.kind(id) == Some(LinkKind::Leafnode);
        if is_leafnode {
            self.check_leafnode(id, hello)?;
        }
        let known = self.metadata.server(id);
        let earlier = known.or(namesake.as_ref());
        let is_voter = earlier.is_some_and(|it| it.is_voter);
        let is_leaving = earlier.is_some_and(|it| it.is_leaving);
        let record = ServerRecord { id, info: hello.info.clone(), level: hello.level, is_voter, is_leaving };
        let was_renamed = known.is_some_and(|known| known.info.cluster != hello.info.cluster);
        if known != Some(&record) {
            self.change(Change::PutServer(record));
        }
        if self.metadata.is_leafnode(id) != is_leafnode {
            self.change(Change::Leafnode { server: id, is_leafnode });
        }
        for record in if was_renamed { self.streams_on(id) } else { Vec::new() } {
            let is_there =
                |voter: &ServerId| self.metadata.server(*voter).is_some_and(|it| it.info.cluster == hello.info.cluster);
            if record.assignment.voters.iter().all(is_there) {
                self.put(StreamRecord { cluster: hello.info.cluster.as_str().into(), ..(*record).clone() });
            }
        }
        if let Some(lost) = namesake {
            tracing::warn!("JetStream cluster server {name} has a new disk; its replicas are rebuilt");
            for record in self.streams_on(lost.id) {
                self.replace_server(&record, lost.id, id);
            }
            self.change(Change::DropServer { server: lost.id, is_removed: false });
        }
        Ok(())
    }

    /// Checks that a leafnode takes nothing from a server of the hub: its place, its replicas, or the streams of its cluster.
    fn check_leafnode(&self, id: ServerId, hello: &Hello) -> Result<(), String> {
        self.metadata.check_leafnode(id)?;
        let name = &hello.info.name;
        let cluster = &hello.info.cluster;
        let of_hub = || self.metadata.servers().filter(|server| !self.metadata.is_leafnode(server.id));
        if of_hub().any(|server| server.info.name == *name) {
            Err(format!("the leafnode {name} has the name of a server of its hub; give it another server_name"))
        } else if of_hub().any(|server| server.info.cluster == *cluster) {
            Err(format!("the leafnode {name} has the cluster name of its hub, {cluster}; give it another one"))
        } else if !self.metadata.is_leafnode(id)
            && self.metadata.server_named(name).is_none()
            && self.metadata.servers().count() >= SERVERS_WITH_LEAFNODES_MAX
        {
            Err(format!("the cluster has no room for the leafnode {name}; remove leafnodes that no longer exist"))
        } else {
            Ok(())
        }
    }

    /// Fills the places of voters, and replaces those that are `lost`.
    ///
    /// Only a live server gets a vote. One that is offline could raise the quorum, and would not help to reach it.
    pub(crate) fn review_servers(&mut self, lost: &[ServerId]) {
        loop {
            let voters: Vec<_> = self.metadata.servers().filter(|server| server.is_voter).collect();
            let learners = self.metadata.servers().filter(|it| !it.is_voter && !it.is_leaving && self.is_live(it.id));
            let learners = learners.filter(|it| !self.metadata.is_leafnode(it.id));
            // The voters of a supercluster are spread over its clusters.
            let neighbours =
                |it: &&ServerRecord| voters.iter().filter(|voter| voter.info.cluster == it.info.cluster).count();
            let Some(learner) = learners.min_by_key(neighbours).cloned() else { break };
            if voters.len() >= VOTERS_MAX {
                let Some(&voter) = voters.iter().find(|voter| lost.contains(&voter.id)) else { break };
                self.change(Change::PutServer(ServerRecord { is_voter: false, ..voter.clone() }));
            }
            self.change(Change::PutServer(ServerRecord { is_voter: true, ..learner }));
        }
    }

    /// Raises a cluster that is below [`Level::REQUIRED`].
    ///
    /// Unlike `META.UPGRADE`, it does not wait for offline members that last ran an older build. After a full stop, the metadata
    /// has that build for every server that has not returned yet, and no replicated stream would run until the last one has.
    pub(crate) fn raise_to_required_level(&mut self) {
        let level = self.metadata.level();
        if level < Level::REQUIRED {
            tracing::info!("JetStream cluster raises its format level from {level} to {}", Level::REQUIRED);
            self.set_level(Level::REQUIRED);
        }
    }

    fn set_level(&mut self, level: Level) {
        self.change(Change::Head(Arc::new(Head { level, ..(*self.metadata.head).clone() })));
    }

    /// `META.UPGRADE`. A server that is offline counts with the level that it had when it was last connected.
    pub(crate) fn upgrade(&mut self, level: Level) -> Result<Done, ApiError> {
        // A server that has just returned with an older build is not in the metadata with its level yet.
        let supported =
            |it: &ServerRecord| self.context.peers.hello(it.id).map_or(it.level, |now| now.level.min(it.level));
        let members: Vec<_> = self.metadata.servers().map(|it| (it.info.name.as_str(), supported(it))).collect();
        match Upgrade::to(level, self.metadata.level(), &members) {
            Upgrade::Possible(level) => {
                self.plan
                    .risks
                    .push(format!("the format level rises to {level}; builds without it can no longer be used"));
                self.set_level(level);
            }
            Upgrade::Unneeded(current) if current == level => {}
            refused @ (Upgrade::Unneeded(_) | Upgrade::Blocked(..)) => {
                return Err(ErrorCode::ClusterNoPeers.because(refused));
            }
        }
        Ok(self.done(Vec::new()))
    }

    /// `SERVER.EVACUATE`. A stream for which no other server qualifies stays.
    pub(crate) fn evacuate_server(&mut self, request: &ServerRemoveRequest) -> Result<Done, ApiError> {
        let server = self.metadata.find_server(request)?.id;
        let mut moved = Vec::new();
        for old in self.streams_on(server).iter().filter(|it| it.assignment.wants(server) && it.involves(server)) {
            let mut record = (**old).clone();
            let outcome = self.check_reachable(old).and_then(|()| {
                let voters = self.substitute(old, &[server])?;
                self.reassign(old, &mut record, voters, None)
            });
            match outcome {
                Ok(()) => moved.push(self.put(record)),
                Err(error) => {
                    let voters = &old.assignment.voters;
                    self.add_step(old, voters, voters, &format!("it stays: {}", error.description));
                }
            }
        }
        Ok(self.done(moved))
    }

    /// `SERVER.REMOVE`. A live server hands over its replicas first; those of a server that is offline count as lost.
    pub(crate) fn remove_server(&mut self, request: &ServerRemoveRequest) -> Result<Done, ApiError> {
        let server = self.metadata.find_server(request)?.clone();
        let id = server.id;
        let name = server.info.name.clone();
        let voters: Vec<_> = self.metadata.servers().filter(|it| it.is_voter && it.id != id).map(|it| it.id).collect();
        // If most remaining voters are offline, the meta group could commit nothing more, not even the return of this
        // vote.
        if voters.iter().filter(|voter| self.is_live(**voter)).count() * 2 <= voters.len() {
            return Err(ErrorCode::ClusterNoPeers.because(format_args!("the meta group has no quorum without {name}")));
        }
        self.change(Change::PutServer(ServerRecord { is_voter: false, is_leaving: true, ..server }));
        self.plan
            .notes
            .push(format!("server {name} leaves the cluster and switches JetStream off; it keeps its files"));
        let mut moved = Vec::new();
        for old in self.streams_on(id) {
            let stuck = |error: ApiError| {
                ErrorCode::ClusterNoPeers.because(format_args!(
                    "stream {}: {}; add a server to its cluster {}, or delete the stream",
                    label(&old),
                    error.description,
                    old.cluster
                ))
            };
            if old.phase == Phase::Restoring {
                self.drop_stream(&old);
            } else if self.is_disconnected(id) {
                moved.push(self.give_up(&old, &[id]).map_err(stuck)?);
            } else if old.assignment.wants(id) {
                let others: Vec<_> = old.assignment.voters.iter().copied().filter(|other| *other != id).collect();
                let voters = match self.substitute(&old, &[id]) {
                    Ok(voters) => voters,
                    Err(reasons) if others.is_empty() => return Err(stuck(reasons.into())),
                    Err(_) => others,
                };
                let mut record = (*old).clone();
                self.reassign(&old, &mut record, voters, None).map_err(stuck)?;
                moved.push(self.put(record));
            }
        }
        Ok(self.done(moved))
    }

    fn streams_on(&self, server: ServerId) -> Vec<Arc<StreamRecord>> {
        self.metadata
            .streams()
            .filter(|record| record.assignment.servers_with_data.contains(&server))
            .cloned()
            .collect()
    }

    fn replace_server(&mut self, old: &StreamRecord, lost: ServerId, new: ServerId) {
        let mut record = old.clone();
        let assignment = Arc::make_mut(&mut record.assignment);
        if old.is_standalone {
            assignment.voters = vec![new];
            assignment.servers_with_data = vec![new];
        } else {
            assignment.replace_server(lost, new);
            // If only the server's ID was lost, it still has the store, which the quorum recovery must know of.
            if !assignment.servers_with_data.contains(&new) {
                assignment.servers_with_data.push(new);
            }
        }
        if let Some(origin) = &mut record.origin {
            for server in Arc::make_mut(origin).servers.iter_mut().filter(|server| **server == lost) {
                *server = new;
            }
        }
        self.put(record);
    }
}
