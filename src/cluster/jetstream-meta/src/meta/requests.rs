//! Requests: those that go to the leader's planner, and those about the meta group itself.

use jetstream_api::plan::Plan;
use jetstream_api::{ApiError, ErrorCode, Placement};
use level::Level;
use raft_group::{Refusal, Role};

use super::{Meta, bootstrap};
use crate::change::Head;
use crate::message::MetaMessage;
use crate::output::Adoption;
use crate::output::MetaOutput;
use crate::planner::Context;
use crate::record::ClusterId;
use crate::request::{Done, Request, RequestId};
use crate::settings::MetaContext;

/// The IDs of earlier clusters that a rescued one remembers.
const FORMER_MAX: usize = 16;

impl Meta {
    /// Returns how far the servers are with entering their streams.
    pub fn adoption(&self, turn: MetaContext<'_>) -> Adoption {
        let is_running_here = turn.observations.brings_streams();
        let mut adoption = Adoption { is_running_here, is_running: is_running_here, settled_servers: 0 };
        let metadata = &self.replica.metadata;
        for (server, hello) in self.discovery.peers.direct().filter(|(server, _)| turn.is_live(*server)) {
            let is_member = metadata.server(server).is_some();
            // The leader is about to admit a server that it has not refused.
            let is_joining = || self.leader.as_ref().is_some_and(|leader| !leader.has_refused(server));
            let is_of_cluster = hello.cluster.as_ref().is_none_or(|its| Some(its.id) == self.cluster_id());
            if hello.brings_streams {
                adoption.is_running |= is_member || (is_of_cluster && !metadata.has_removed(server) && is_joining());
            } else if is_member {
                adoption.settled_servers += 1;
            }
        }
        adoption
    }

    /// Takes a request. It gets exactly one [`MetaOutput::Response`]; with 10008, its outcome is unknown.
    pub fn submit(&mut self, turn: MetaContext<'_>, id: RequestId, request: Request) {
        let result = if self.replica.local_peer.is_none() {
            Err(unavailable())
        } else if let Request::Adopt(offer) = request {
            return self.outbox.add_offer(id, *offer);
        } else if let Some(result) = self.handle_own(turn, &request, false) {
            result
        } else if self.steps_down_for(turn, &request) {
            Err(unavailable())
        } else if let Some(leader) = self.leader.as_mut().filter(|_| self.reported.leader == Some(turn.own())) {
            return leader.submit(
                Context { settings: &self.settings, peers: &self.discovery.peers, turn },
                id,
                &request,
            );
        } else {
            Err(unavailable())
        };
        self.outputs.push_back(MetaOutput::Response(id, result));
    }

    /// Hands the leadership over if a valid request removes this server. The request is repeated on the successor, which alone can
    /// see when this server no longer counts for the quorum.
    fn steps_down_for(&mut self, turn: MetaContext<'_>, request: &Request) -> bool {
        let Request::RemoveServer(named) = request else { return false };
        self.replica.metadata.find_server(named).is_ok_and(|server| server.id == turn.own())
            && self.preview(turn, request.clone()).is_ok()
            && !self.step_down(turn, None, false).is_err_and(|error| error.is(ErrorCode::ClusterNoPeers))
    }

    /// Returns what a request would do, without doing it.
    ///
    /// # Errors
    /// What the request would get.
    pub fn preview(&mut self, turn: MetaContext<'_>, request: Request) -> Result<Done, ApiError> {
        if let Some(result) = self.handle_own(turn, &request, true) {
            return result;
        }
        let leader =
            self.leader.as_mut().filter(|_| self.reported.leader == Some(turn.own())).ok_or_else(unavailable)?;
        leader.preview(Context { settings: &self.settings, peers: &self.discovery.peers, turn }, &request)
    }

    /// Bootstraps a new meta group from this server's metadata, if that is still one of `cluster` and has no leader.
    pub(super) fn rescue(&mut self, turn: MetaContext<'_>, cluster: ClusterId) {
        let old = self.discovery.head.as_ref().filter(|head| head.cluster == cluster && self.discovery.has_metadata);
        let Some(old) = old.filter(|_| self.end.is_some() && !self.follows_hub(turn)) else { return };
        tracing::warn!("JetStream cluster {cluster} is rescued: the meta group is bootstrapped again from this server");
        let former = [cluster].into_iter().chain(old.former.iter().copied()).take(FORMER_MAX).collect();
        self.discovery.record_rescue(turn.now.mono);
        self.bootstrap(former);
    }

    /// Whether this server must leave a rescue to its hub. A leafnode that is only cut off would begin a second cluster.
    fn follows_hub(&self, turn: MetaContext<'_>) -> bool {
        self.is_leafnode() && turn.observations.has_hub()
    }

    /// Bootstraps a meta group. Its metadata is made when the local peer asks for the first snapshot.
    pub(super) fn bootstrap(&mut self, former: Vec<ClusterId>) {
        let group = bootstrap::new_group(&self.replica.metadata, self.replica.group_max, &mut self.rng);
        let head = Head { cluster: ClusterId(self.rng.next_u64()), group, former, level: Level::FIRST };
        self.discovery.head = Some(head);
        self.discovery.has_metadata = false;
        self.replica.bootstrap(group);
        self.replica.follow(&self.discovery);
    }

    /// Handles a request about the meta group itself; returns `None` for any other.
    fn handle_own(&mut self, turn: MetaContext<'_>, request: &Request, is_dry: bool) -> Option<Result<Done, ApiError>> {
        if let Request::StepDown(placement) = request {
            Some(self.step_down(turn, placement.as_ref(), is_dry))
        } else if matches!(request, Request::RescueMeta) {
            Some(self.request_rescue(turn, is_dry))
        } else {
            matches!(request, Request::Bootstrap).then(|| self.request_bootstrap(turn, is_dry))
        }
    }

    fn step_down(
        &mut self,
        turn: MetaContext<'_>,
        placement: Option<&Placement>,
        is_dry: bool,
    ) -> Result<Done, ApiError> {
        let group =
            self.replica.group().filter(|_| self.reported.leader == Some(turn.own())).ok_or_else(unavailable)?;
        let members = &group.membership().members;
        let votes = |server| members.iter().any(|member| member.server == server && member.role == Role::Voter);
        let servers: Vec<_> = members.iter().map(|member| member.server).collect();
        let mut successors =
            self.replica.metadata.successors(&servers, turn.own(), placement, |it| turn.is_live(it) && votes(it))?;
        if successors.iter().any(|server| !turn.servers.avoids_leadership(*server)) {
            successors.retain(|server| !turn.servers.avoids_leadership(*server));
        }
        if let Some(next) = group.status(turn.raft()).next_in_turn(|server| successors.contains(&server)) {
            successors = vec![next];
        }
        let successor = match self.replica.group_mut().filter(|_| !is_dry) {
            Some(group) => group.transfer_leadership(turn.raft(), |server| successors.contains(&server)),
            None => successors.first().copied().ok_or(Refusal::NoSuccessor),
        };
        match successor {
            Ok(server) => Ok(Done { responder: Some(server), is_changed: true, ..Done::default() }),
            Err(Refusal::NoSuccessor) => Err(ErrorCode::ClusterNoPeers.because("no replacement peer connected")),
            Err(_) => Err(unavailable()),
        }
    }

    fn request_bootstrap(&mut self, turn: MetaContext<'_>, is_dry: bool) -> Result<Done, ApiError> {
        // The request reaches all servers, and the first ones may have bootstrapped the cluster already.
        let is_requested = self.discovery.peers.direct().any(|(_, hello)| hello.is_forced);
        if self.discovery.metadata_versions().next().is_some() && !is_requested {
            return Err(ErrorCode::ClusterRescue.because("a connected server has a cluster already"));
        }
        let mut names: Vec<_> = self.discovery.peers.direct().map(|(_, hello)| hello.info.name.as_str()).collect();
        names.sort_unstable();
        let notes = vec![format!("a new cluster begins with {}", names.join(", "))];
        let missing = self.discovery.missing();
        let risk = |route| format!("if the server at {route} has a cluster, it cannot join this one");
        let plan = Plan { risks: missing.iter().map(risk).collect(), missing, notes, ..Plan::default() };
        if !is_dry {
            self.discovery.force(turn.now.mono);
        }
        Ok(Done { is_changed: true, plan, ..Done::default() })
    }

    fn request_rescue(&mut self, turn: MetaContext<'_>, is_dry: bool) -> Result<Done, ApiError> {
        if self.discovery.is_just_rescued(turn.now.mono) && !is_dry {
            return Ok(Done::default());
        }
        let refuse = |reason| ErrorCode::ClusterRescue.because(reason);
        if self.follows_hub(turn) {
            return Err(refuse("this server is a leafnode; send the request to a server of its hub"));
        }
        let cluster = self.discovery.head.as_ref().map(|head| head.cluster);
        let candidates = self.discovery.log_ends(turn).ok_or_else(|| refuse("the meta group has a leader"))?;
        let (Some(cluster), Some((_, bootstrap_server))) = (cluster, candidates.iter().max().copied()) else {
            return Err(refuse("no connected server has the cluster's metadata"));
        };
        let name = |server| self.discovery.peers.hello(server).map(|hello| hello.info.name.clone());
        let present: Vec<_> =
            self.discovery.peers.iter().filter_map(|(it, _)| name(it).filter(|_| turn.is_live(it))).collect();
        let names = self.replica.metadata.servers().map(|server| server.info.name.clone());
        let missing: Vec<_> = names.filter(|name| !present.contains(name)).collect();
        let notes = vec![format!(
            "the meta group is bootstrapped again from the metadata on {}",
            name(bootstrap_server).unwrap_or_default()
        )];
        let risks = vec![
            "the latest changes to streams are undone if only lost servers stored them; the files of streams that are \
             then unknown are kept as orphans"
                .to_owned(),
            "a stream whose latest move or scaling is undone may continue with older messages or none; its newer \
             replicas are kept as orphans or in nats-rs/set-aside, unless they are in memory"
                .to_owned(),
        ];
        if !is_dry {
            self.send(bootstrap_server, MetaMessage::Rescue(cluster));
        }
        Ok(Done {
            responder: Some(bootstrap_server),
            is_changed: true,
            plan: Plan { missing, notes, risks, steps: vec![] },
            streams: vec![],
        })
    }
}

pub(super) fn unavailable() -> ApiError {
    ErrorCode::ClusterNotAvail.error()
}
