//! The way of a request: it enters at any server, and is relayed or held until it is where [`Routing`] wants it.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb, SystemVerb};
use jetstream_api::{ApiError, ErrorCode};
use jetstream_meta::{Done, Request, RequestId, StreamRecord};
use jetstream_node::{
    Availability, ClusterView, HOLD_TIMEOUT, HOPS_MAX, Responder, Routing, Stage, StreamName, pause_after, visible,
};
use raft_group::{ServerId, StreamId};

use crate::backups::Backup;
use crate::clients::ClientMessage;
use crate::operator::ACCOUNT;
use crate::server::{Input, Process};
use crate::world::{MS, World};

/// What a request asks for.
#[derive(Clone, Debug)]
pub(crate) enum Command {
    /// `STREAM.MSG.GET` for the last message of a key, with the floor at its invocation.
    Read(u64, u64),
    Delete {
        seq: u64,
        erases: bool,
    },
    PurgeBelow(u64),
    StepDown,
    AddConsumer(&'static str),
    UpdateConsumer(&'static str),
    DeleteConsumer(&'static str),
    Backup,
    /// A pull request or a direct get.
    Traffic(ClientMessage),
    Meta(Request),
    /// [`Request::Restore`] with its backup.
    Restore(Request, Arc<Backup>),
}

#[derive(Debug)]
pub(crate) struct Call {
    name: String,
    /// The stream that the client means. Requests about its messages and its configuration make no sense for a successor.
    stream: Option<StreamId>,
    pub(crate) command: Command,
    stage: Stage,
    held: Duration,
    hops: u8,
    /// The leader of the stream when the meta leader took the request.
    leader: Option<ServerId>,
    pub(crate) is_settled: bool,
    /// Counts the requests to the meta group that are under way.
    _token: Option<Arc<()>>,
}

/// Who waits for a response of the meta group.
#[derive(Debug)]
pub(crate) enum Requester {
    Client(Box<Call>),
    Reconciler(StreamName),
}

struct View<'a>(&'a Process, Moment);

impl ClusterView for View<'_> {
    fn id(&self) -> ServerId {
        self.0.log_trust.server()
    }

    fn is_live(&self, server: ServerId) -> bool {
        server == self.id() || self.0.liveness.is_live(server, self.1)
    }

    fn meta_leader(&self) -> Option<ServerId> {
        self.0.meta_leader
    }

    fn announced_leader(&self, stream: StreamId) -> Option<ServerId> {
        crate::server::announced_leader(&self.0.leaders, stream).filter(|server| self.is_live(*server))
    }

    fn availability(&self, stream: StreamId) -> Option<Availability> {
        Some(self.0.owners[self.0.entered(stream)?.0].availability())
    }

    fn has_fault(&self, record: &StreamRecord) -> bool {
        self.0.reconciler.core.fault_of(record).is_some()
    }
}

impl Call {
    /// Returns what its subject says. `subject` holds one that is parsed.
    fn request<'a>(&'a self, subject: &'a mut String) -> ApiRequest<'a> {
        let to_stream = |verb| ApiRequest::Stream(verb, &self.name);
        match &self.command {
            Command::Read(..) => to_stream(StreamVerb::MsgGet),
            Command::Delete { .. } => to_stream(StreamVerb::MsgDelete),
            Command::PurgeBelow(_) => to_stream(StreamVerb::Purge),
            Command::StepDown => to_stream(StreamVerb::LeaderStepDown),
            Command::Backup => to_stream(StreamVerb::Snapshot),
            Command::AddConsumer(consumer) | Command::UpdateConsumer(consumer) => {
                *subject = format!("$JS.API.CONSUMER.CREATE.{}.{consumer}", self.name);
                ApiRequest::parse(subject).expect("it is valid")
            }
            Command::DeleteConsumer(consumer) => ApiRequest::Consumer(ConsumerVerb::Delete, &self.name, consumer),
            Command::Traffic(message) => ApiRequest::parse(&message.subject).expect("it is valid"),
            Command::Meta(request) | Command::Restore(request, _) => match request {
                Request::Create(_) => to_stream(StreamVerb::Create),
                Request::Update(_) => to_stream(StreamVerb::Update),
                Request::Restore(_) => to_stream(StreamVerb::Restore),
                Request::Delete { .. } => to_stream(StreamVerb::Delete),
                Request::RemovePeer { .. } => to_stream(StreamVerb::PeerRemove),
                Request::EvacuatePeer { .. } => to_stream(StreamVerb::PeerEvacuate),
                Request::CancelMove { .. } => to_stream(StreamVerb::CancelMove),
                Request::RescueStream { .. } => to_stream(StreamVerb::Rescue),
                Request::Move { .. } => ApiRequest::AccountStreamMove(ACCOUNT, &self.name),
                Request::StepDown(_) => ApiRequest::System(SystemVerb::MetaLeaderStepDown),
                Request::RemoveServer(_) => ApiRequest::System(SystemVerb::ServerRemove),
                Request::EvacuateServer(_) => ApiRequest::System(SystemVerb::ServerEvacuate),
                Request::Upgrade(_) => ApiRequest::System(SystemVerb::MetaUpgrade),
                Request::RescueMeta => ApiRequest::System(SystemVerb::MetaRescue),
                Request::PurgeAccount { .. } | Request::Bootstrap | Request::Adopt(_) => {
                    unreachable!("no client sends it")
                }
            },
        }
    }
}

impl World {
    /// Sends a request about a stream through any server.
    pub(crate) fn request(&mut self, record: &StreamRecord, command: Command) {
        let (slot, delay) = (self.any_entry(), self.between(100, 2 * MS));
        self.request_through(slot, delay, record, command);
    }

    pub(crate) fn request_through(&mut self, slot: usize, delay: u64, record: &StreamRecord, command: Command) {
        self.send_call(slot, delay, (record.name(), Some(record.id)), command);
    }

    /// Sends a request that concerns whichever stream has this name, or the cluster.
    pub(crate) fn submit(&mut self, name: &str, command: Command) {
        let (slot, delay) = (self.any_entry(), self.between(100, 2 * MS));
        self.send_call(slot, delay, (name, None), command);
    }

    pub(crate) fn send_call(&mut self, slot: usize, delay: u64, to: (&str, Option<StreamId>), command: Command) {
        let is_management = !matches!(command, Command::Read(..) | Command::Traffic(_));
        let (name, stream, _token) = (to.0.to_owned(), to.1, is_management.then(|| self.operator.under_way.clone()));
        let (stage, held) = (Stage::New, Duration::ZERO);
        let call = Call { name, stream, command, stage, held, hops: 0, leader: None, is_settled: false, _token };
        self.schedule_input(slot, delay, Input::Route(Box::new(call)));
    }

    /// Returns a server to which a client can connect.
    fn any_entry(&mut self) -> usize {
        let running: Vec<_> = self.slots().filter(|slot| self.servers[*slot].process.is_some()).collect();
        self.pick(running).unwrap_or(0)
    }

    pub(crate) fn route(&mut self, slot: usize, mut call: Box<Call>) {
        let (own, now) = (self.servers[slot].id, self.servers[slot].clock(self.now).mono);
        let (process, mut subject) = (&*self.process(slot), String::new());
        let request = call.request(&mut subject);
        let is_system = matches!(request, ApiRequest::System(_));
        let routing = Routing {
            cluster: &View(process, now),
            metadata: &process.metadata.clone().unwrap_or_default(),
            account: ACCOUNT,
            has_jetstream: !is_system,
            is_system,
            is_copy: false,
            has_mirror: &|_| false,
            payload: b"",
        };
        let other = match routing.responder(request, call.stage) {
            Responder::Server(server) if server != own => self.slot_of(server),
            Responder::Nobody => None,
            // A stream takes traffic on the thread that has read it.
            Responder::Anyone | Responder::Server(_) if matches!(call.command, Command::Traffic(_)) => {
                return self.handle_call(slot, call);
            }
            Responder::Anyone | Responder::Server(_) => {
                let delay = self.thread_delay();
                return self.schedule_input(slot, delay, Input::Handle(call));
            }
        };
        call.hops += 1;
        match other.filter(|other| call.hops <= HOPS_MAX && self.links[slot][*other].is_connected) {
            Some(other) if self.links[slot][other].is_cut => {}
            Some(other) => {
                self.count("relayed requests");
                let delay = self.network_delay(slot, other);
                self.schedule_input(other, delay, Input::Route(call));
            }
            None => self.hold(slot, call),
        }
    }

    /// Routes a request again after a pause, unless it has waited too long.
    fn hold(&mut self, slot: usize, mut call: Box<Call>) {
        if call.held.is_zero() {
            self.count("held requests");
        }
        if call.held < HOLD_TIMEOUT {
            let pause = pause_after(call.held);
            (call.held, call.hops) = (call.held + pause, 0);
            self.schedule_input(slot, self.servers[slot].delay(pause), Input::Route(call));
        }
    }

    /// Handles a request on the server that responds to it.
    pub(crate) fn handle_call(&mut self, slot: usize, mut call: Box<Call>) {
        let (own, metadata) = (self.servers[slot].id, self.process(slot).metadata.clone().unwrap_or_default());
        let record = visible(&metadata, ACCOUNT, &call.name);
        let is_meant = call.stream.is_none_or(|stream| record.is_some_and(|record| record.id == stream));
        match (&call.command, call.stage) {
            (Command::Meta(request) | Command::Restore(request, _), Stage::New) if is_meant => {
                let (request, now) = (request.clone(), self.servers[slot].clock(self.now).mono);
                call.leader = record.and_then(|record| View(self.process(slot), now).leader_of(record));
                return self.submit_to(slot, request, Requester::Client(call));
            }
            (Command::Restore(_, backup), Stage::Restoring { .. }) => {
                let reserved = self.reconciler(slot).take_reservation(&metadata, own, (ACCOUNT, &call.name));
                let Some(record) = reserved else { return self.hold(slot, call) };
                let delay = self.disk_delay(slot) + self.thread_delay();
                return self.schedule_input(slot, delay, Input::Uploaded(record, backup.clone()));
            }
            (_, Stage::Deleted { stream, .. }) => {
                let serves = self.servers[slot].owner(StreamId(stream)).is_some_and(|owner| owner.has_interest());
                assert!(!serves, "a server confirms a deletion, and still takes messages for the stream");
                return self.count("confirmed deletions");
            }
            (Command::Meta(_) | Command::Restore(..), _) => return,
            _ => {}
        }
        let Some(record) = record.filter(|_| is_meant) else { return };
        let unavailable = match (self.process(slot).entered(record.id), &call.command) {
            (None, _) => Some(call),
            (Some(id), _) if self.owner(slot, id).is_obsolete => None,
            (Some(id), Command::Traffic(message)) => return self.enqueue(slot, id, vec![message.clone()]),
            (Some(id), _) => self.execute(slot, id, call),
        };
        unavailable.into_iter().for_each(|call| self.hold(slot, call));
    }

    pub(crate) fn submit_to(&mut self, slot: usize, request: Request, requester: Requester) {
        self.operator.last_request += 1;
        let (id, delay) = (RequestId(self.operator.last_request), self.thread_delay());
        self.process(slot).requests.insert(id, requester);
        self.schedule_input(slot, delay, Input::Submit(id, request));
    }

    pub(crate) fn take_response(&mut self, slot: usize, id: RequestId, response: Result<Done, ApiError>) {
        let mut call = match self.process(slot).requests.remove(&id).expect("a request gets two responses") {
            Requester::Reconciler(name) => {
                return self.reconciler(slot).handle_offer_response(name, response.map(drop));
            }
            Requester::Client(call) => call,
        };
        self.count(if response.is_ok() {
            "requests to the meta group done"
        } else {
            "requests to the meta group rejected"
        });
        let (Command::Meta(request) | Command::Restore(request, _)) = &call.command else { return };
        let is_deletion = matches!(request, Request::Delete { .. });
        let done = match response {
            Ok(done) => done,
            // The client of a deletion gets the error, so that each request deletes at most one stream.
            Err(error) if error.is(ErrorCode::ClusterNotAvail) && !is_deletion => return self.hold(slot, call),
            Err(_) => return,
        };
        let Some(record) = done.streams.first() else { return };
        call.stage = if is_deletion {
            Stage::Deleted { stream: record.id.0, leader: call.leader.map(|server| server.0) }
        } else if let (Request::Restore(_), Some(server)) = (request, done.responder) {
            Stage::Restoring { server: server.0 }
        } else {
            if matches!(request, Request::Create(_)) {
                self.note_creation(record, done.is_changed);
            }
            Stage::Done { is_changed: done.is_changed }
        };
        (call.held, call.hops) = (Duration::ZERO, 0);
        self.schedule_input(slot, 0, Input::Route(call));
    }

    /// Returns a request to the meta group, or a change of a stream, that is still under way.
    pub(crate) fn unanswered(&self) -> Option<String> {
        let mut waiting = self.servers.iter().flat_map(|server| &server.process).flat_map(|it| it.requests.values());
        let relayed = || (Arc::strong_count(&self.operator.under_way) > 1).then(|| "a request is under way".to_owned());
        waiting.next().map(|requester| format!("the meta group has not responded to {requester:?}")).or_else(relayed)
    }
}
