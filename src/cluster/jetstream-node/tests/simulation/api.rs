//! The way of a request: it enters at any server, and is relayed or held until it is where [`Routing`] wants it.

use std::sync::Arc;
use std::sync::mpsc::SyncSender;

use clock::Moment;
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb, SystemVerb};
use jetstream_api::{ApiError, StreamConfig};
use jetstream_meta::{ClusterMetadata, Done, Request, RequestId, StreamRecord};
use jetstream_node::{
    Availability, ClusterView, RequestState, Responder, Routing, Settling, Stage, StreamName, Submission, UpdateCheck,
    UpdateStep, creation_failure, not_leading, unavailable, visible,
};
use raft_group::{ServerId, StreamId};

use crate::backups::Backup;
use crate::clients::ClientMessage;
use crate::operator::ACCOUNT;
use crate::owner::OwnerId;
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
    pub(crate) state: RequestState,
    is_settled: bool,
    /// Counts the requests to the meta group that are under way.
    _token: Option<Arc<()>>,
}

/// Who waits for a response of the meta group.
#[derive(Debug)]
pub(crate) enum Requester {
    Client(Box<Call>, Submission),
    Reconciler(StreamName),
}

/// A request that waits for a stream. It returns to its server when this is dropped.
struct Parked(Option<Box<Call>>, SyncSender<Box<Call>>);

impl Drop for Parked {
    fn drop(&mut self) {
        let _fails_after_a_kill = self.0.take().map(|call| self.1.try_send(call));
    }
}

pub(crate) struct View<'a>(&'a Process, Moment);

impl ClusterView for View<'_> {
    fn id(&self) -> ServerId {
        self.0.log_trust.server()
    }

    fn is_live(&self, server: ServerId) -> bool {
        self.0.node.core.liveness().is_live(server)
    }

    fn meta_leader(&self) -> Option<ServerId> {
        self.0.meta_leader
    }

    fn announced_leader(&self, stream: StreamId) -> Option<ServerId> {
        self.0.node.leader_of(stream, self.1)
    }

    fn availability(&self, stream: StreamId) -> Option<Availability> {
        Some(self.0.owners[self.0.entered(stream)?.0].availability())
    }

    fn fault_of(&self, record: &StreamRecord) -> Option<String> {
        self.0.reconciler.core.fault_of(record)
    }

    fn adoption(&self) -> jetstream_meta::Adoption {
        jetstream_meta::Adoption::default()
    }

    fn awaited_streams(&self) -> Option<std::sync::Arc<jetstream_meta::take_over::AwaitedStreams>> {
        None
    }
}

impl Call {
    pub(crate) fn waits_for_journal(&self) -> bool {
        creation_failure(&self.request(&mut String::new())).is_some()
    }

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
        let call = Call { name, stream, command, state: RequestState::default(), is_settled: false, _token };
        self.schedule_input(slot, delay, Input::Route(Box::new(call)));
    }

    /// Returns a server to which a client can connect.
    fn any_entry(&mut self) -> usize {
        let running: Vec<_> = self.slots().filter(|slot| self.servers[*slot].process.is_some()).collect();
        self.pick(running).unwrap_or(0)
    }

    /// Returns what a server knows of its cluster.
    pub(crate) fn view(&self, slot: usize) -> (View<'_>, Arc<ClusterMetadata>) {
        let server = &self.servers[slot];
        let process = server.process.as_ref().expect("the server runs");
        (View(process, server.clock(self.now).mono), process.metadata.clone().unwrap_or_default())
    }

    pub(crate) fn route(&mut self, slot: usize, mut call: Box<Call>) {
        call.is_settled = false;
        let (own, (view, metadata), mut subject) = (self.servers[slot].id, self.view(slot), String::new());
        let request = call.request(&mut subject);
        let is_system = matches!(request, ApiRequest::System(_));
        let routing = Routing {
            cluster: &view,
            metadata: &metadata,
            account: ACCOUNT,
            has_jetstream: !is_system,
            is_system,
            is_copy: false,
            is_relayed: false,
            has_mirror: &|_| false,
            payload: b"",
        };
        let other = match routing.responder(request, call.state.stage()) {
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
        let hop = call.state.count_hop();
        match other.filter(|other| hop.is_some() && self.is_linked(slot, *other)) {
            Some(other) if !self.neighbours(slot).contains(&other) => self.carry(slot, other, call),
            Some(other) if self.links[slot][other].is_cut => {}
            Some(other) => {
                self.count("relayed requests");
                let delay = self.network_delay(slot, other);
                self.schedule_input(other, delay, Input::Route(call));
            }
            None => self.hold(slot, call),
        }
    }

    fn is_linked(&self, slot: usize, other: usize) -> bool {
        if self.neighbours(slot).contains(&other) {
            return self.links[slot][other].is_connected;
        }
        self.view(slot).0.0.node.core.server(self.servers[other].id).is_some_and(|server| server.is_linked)
    }

    fn hold(&mut self, slot: usize, mut call: Box<Call>) {
        if !call.state.was_held() {
            self.count("held requests");
        }
        let View(process, now) = self.view(slot).0;
        if let Some(pause) = call.state.hold(process.node.core.liveness().has_silent_server(now)) {
            return self.schedule_input(slot, self.servers[slot].delay(pause), Input::Route(call));
        }
        call.state.give_up();
        let delay = self.thread_delay();
        self.schedule_input(slot, delay, Input::Handle(call));
    }

    /// Ends a request with an error, which promises nothing.
    pub(crate) fn reject(&mut self, slot: usize, call: Box<Call>, error: &ApiError) {
        if call.state.is_repeated_after(error) {
            self.hold(slot, call);
        }
    }

    /// Returns a request unless it waits for earlier messages.
    fn settle_call(&mut self, slot: usize, mut call: Box<Call>) -> Option<Box<Call>> {
        let mut subject = String::new();
        let Settling::Stream { name, is_read } = Settling::of(call.request(&mut subject), true) else {
            return Some(call);
        };
        let owner = self.process(slot).named(name).filter(|_| !call.is_settled);
        call.is_settled = true;
        match owner.filter(|id| self.command(slot, *id, |runner, shell| runner.must_settle(is_read, shell))) {
            Some(id) => {
                let parked = Arc::new(Parked(Some(call), self.process(slot).resumed.0.clone()));
                self.command(slot, id, |runner, shell| runner.when_settled(parked, is_read, shell));
                None
            }
            None => Some(call),
        }
    }

    /// Handles a request on the server that responds to it.
    pub(crate) fn handle_call(&mut self, slot: usize, call: Box<Call>) {
        let Some(call) = self.settle_call(slot, call) else { return };
        let (view, metadata) = self.view(slot);
        let record = visible(&metadata, ACCOUNT, &call.name);
        let is_meant = call.stream.is_none_or(|stream| record.is_some_and(|record| record.id == stream));
        match (&call.command, call.state.stage()) {
            (_, Stage::Overdue) => {
                let error = unavailable(&view, &metadata, ACCOUNT, Some(call.request(&mut String::new())));
                self.count("overdue requests");
                self.reject(slot, call, &error);
            }
            (Command::Restore(_, backup), Stage::Restoring { .. }) => {
                let own = self.servers[slot].id;
                let stream = call.state.reserved_stream();
                let reserved = self.reconciler(slot).take_reservation(&metadata, own, (ACCOUNT, &call.name), stream);
                let Some(record) = reserved else { return self.reject(slot, call, &not_leading()) };
                let delay = self.disk_delay(slot) + self.thread_delay();
                self.schedule_input(slot, delay, Input::Uploaded(record, backup.clone()));
            }
            (_, Stage::Deleted { stream, .. }) => {
                if let Some(id) = call.state.deleted_stream().and_then(|stream| view.0.entered(stream)) {
                    self.owner(slot, id).is_retired = true;
                }
                let serves = self.servers[slot].owner(StreamId(stream)).is_some_and(|owner| owner.has_interest());
                assert!(!serves, "a server confirms a deletion, and still takes messages for the stream");
                self.count("confirmed deletions");
            }
            (_, Stage::Done { .. }) => {}
            _ if !is_meant => {}
            (Command::Meta(Request::Update(update)), _) => {
                let old = metadata.find(ACCOUNT, &call.name).map(Arc::as_ref);
                let (step, new) = (call.state.plan_update(&view, old, &update.body.config), update.body.config.clone());
                match step {
                    UpdateStep::PassOn(state) => self.pass_on(slot, call, state),
                    UpdateStep::Check => self.check_update(slot, call, record, &new),
                    UpdateStep::Submit => self.submit_call(slot, call),
                }
            }
            (Command::Meta(_) | Command::Restore(..), _) => self.submit_call(slot, call),
            (command, _) => match (record.map(|record| self.find_owner(slot, record)), command) {
                (None, _) => {}
                (Some(Err(error)), _) => self.reject(slot, call, &error),
                (Some(Ok(id)), _) if self.owner(slot, id).is_obsolete => {}
                (Some(Ok(id)), Command::Traffic(message)) => _ = self.enqueue(slot, id, vec![message.clone()]),
                (Some(Ok(id)), _) => self.execute(slot, id, call),
            },
        }
    }

    fn find_owner(&self, slot: usize, record: &StreamRecord) -> Result<OwnerId, ApiError> {
        let (view, _) = self.view(slot);
        view.0.entered(record.id).ok_or_else(|| view.why_absent(record))
    }

    fn pass_on(&mut self, slot: usize, mut call: Box<Call>, state: RequestState) {
        call.state = state;
        self.schedule_input(slot, 0, Input::Route(call));
    }

    fn check_update(&mut self, slot: usize, call: Box<Call>, record: Option<&Arc<StreamRecord>>, new: &StreamConfig) {
        let Some(record) = record else { return };
        let checked = self.find_owner(slot, record).and_then(|id| {
            let check = self.call(slot, id, |runner, shell| UpdateCheck::begin(runner, new, shell))?;
            check.finish(&self.process(slot).settings.directory, (ACCOUNT, record.name()))
        });
        self.count(if checked.is_ok() { "updates checked by the leader" } else { "updates rejected by the leader" });
        match checked {
            Ok(state) => self.pass_on(slot, call, state),
            Err(error) => self.reject(slot, call, &error),
        }
    }

    fn submit_call(&mut self, slot: usize, mut call: Box<Call>) {
        let (Command::Meta(request) | Command::Restore(request, _)) = &call.command else { return };
        let (mut request, (view, metadata)) = (request.clone(), self.view(slot));
        // Requests are told apart by their times. Unlike a real clock, this one stands still while several are handled.
        let now = self.servers[slot].clock(self.now).wall
            + std::time::Duration::from_nanos(self.operator.last_request % 1000);
        let submission = call.state.submit(&mut request, &view, &metadata, now);
        if matches!(request, Request::Delete { attempt: Some(attempt), .. } if attempt.is_repeated) {
            self.count("repeated deletions");
        }
        self.submit_to(slot, request, Requester::Client(call, submission));
    }

    pub(crate) fn submit_to(&mut self, slot: usize, request: Request, requester: Requester) {
        self.operator.last_request += 1;
        let (id, delay) = (RequestId(self.operator.last_request), self.thread_delay());
        self.process(slot).requests.insert(id, requester);
        self.schedule_input(slot, delay, Input::Submit(id, request));
    }

    pub(crate) fn take_response(&mut self, slot: usize, id: RequestId, response: Result<Done, ApiError>) {
        let (call, submission) = match self.process(slot).requests.remove(&id).expect("a request gets two responses") {
            Requester::Reconciler(name) => {
                return self.reconciler(slot).handle_offer_response(name, response.map(drop));
            }
            Requester::Client(call, submission) => (call, submission),
        };
        self.count(if response.is_ok() {
            "requests to the meta group done"
        } else {
            "requests to the meta group rejected"
        });
        let done = match response {
            Ok(done) => done,
            Err(error) => return self.reject(slot, call, &error),
        };
        let next = submission.next(&done);
        match (&call.command, done.streams.first()) {
            (Command::Meta(Request::Create(_)), Some(record)) => {
                self.record_creation(record, next.stage() == Stage::Done { is_changed: true });
            }
            (Command::Meta(Request::Delete { .. }), None) => self.count("deletions that an earlier attempt has made"),
            _ => {}
        }
        self.pass_on(slot, call, next);
    }

    /// Returns a request to the meta group, or a change of a stream, that is still under way.
    pub(crate) fn unanswered(&self) -> Option<String> {
        let mut waiting = self.servers.iter().flat_map(|server| &server.process).flat_map(|it| it.requests.values());
        let relayed = || (Arc::strong_count(&self.operator.under_way) > 1).then(|| "a request is under way".to_owned());
        waiting.next().map(|requester| format!("the meta group has not responded to {requester:?}")).or_else(relayed)
    }
}
