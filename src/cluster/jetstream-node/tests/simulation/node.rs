//! The shell around the [`NodeCore`] of a server: its ends of links, its measurements and its effects. It decides nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now};
use jetstream_meta::Routes;
use raft_group::{
    Admission, AnnouncedLeaders, CarrierId, Claims, DiskSpace, EarlyRequests, Handshake, Hello, HostInput, Item, Lane,
    Leaders, LinkKind, LinkReader, LinkState, LogTrust, Measurements, MemoryLog, Message, NodeContext, NodeCore,
    NodeEffect, NodeObservations, RaftContext, RaftLog, Received, ServerHeartbeat, ServerId, StreamId, WriteTimer,
};

use crate::owner::OwnerId;
use crate::relay::other_end;
use crate::server::{Input, Process, Shortage};
use crate::world::{Event, MS, World};

/// How often the maintenance thread measures the free space.
const SPACE_INTERVAL: Duration = Duration::from_secs(1);

/// What `raft-node` has in the program.
pub(crate) struct Node {
    pub(crate) core: NodeCore<Link>,
    /// What each server, also this one, has announced.
    pub(crate) leaders: AnnouncedLeaders,
    pub(crate) early: EarlyRequests,
    pub(crate) write_timer: WriteTimer,
    pub(crate) ends: BTreeMap<LinkId, End>,
    /// Whether groups may start.
    pub(crate) is_ready: bool,
    pub(crate) is_drained: bool,
    pub(crate) heartbeat_due: Moment,
    space_due: Moment,
    is_exhausted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LinkId {
    Direct(CarrierId, Lane),
    Relayed(ServerId),
}

#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) id: LinkId,
    /// The connection on which its frames leave.
    pub(crate) carrier: CarrierId,
    pub(crate) state: LinkState,
}

pub(crate) struct End {
    pub(crate) link: Arc<Link>,
    reader: LinkReader,
}

struct Observed<'a> {
    log: &'a MemoryLog,
    log_trust: &'a LogTrust,
    leaders: &'a AnnouncedLeaders,
    registered: &'a BTreeMap<StreamId, OwnerId>,
}

impl raft_group::Link for Link {
    fn state(&self) -> &LinkState {
        &self.state
    }
}

impl NodeObservations for Observed<'_> {
    fn synced_position(&self) -> u64 {
        self.log.synced_position()
    }

    fn is_contradicted_by(&self, heartbeat: &ServerHeartbeat) -> bool {
        self.log_trust.is_contradicted_by(heartbeat)
    }

    fn streams_led_by(&self, server: ServerId) -> Vec<StreamId> {
        self.leaders.streams_of(server)
    }

    fn has_owner(&self, stream: StreamId) -> bool {
        stream == StreamId::META || self.registered.contains_key(&stream)
    }
}

impl Node {
    pub(crate) fn new(hello: Hello, expected_servers: usize, now: Now) -> Self {
        let mut core = NodeCore::new(hello, now);
        core.start(expected_servers, now.mono);
        Self {
            core,
            leaders: AnnouncedLeaders::default(),
            early: EarlyRequests::default(),
            write_timer: WriteTimer::default(),
            ends: BTreeMap::new(),
            is_ready: false,
            is_drained: false,
            heartbeat_due: now.mono,
            space_due: now.mono,
            is_exhausted: false,
        }
    }

    pub(crate) fn leader_of(&self, stream: StreamId, now: Moment) -> Option<ServerId> {
        self.leaders.leader(stream, RaftContext { now, servers: self.core.liveness() })
    }

    /// Returns the revision of the metadata that a server has announced as its usage.
    pub(crate) fn revision_of(&self, server: ServerId) -> u64 {
        let bytes = self.core.server(server).and_then(|state| state.usage.first_chunk());
        bytes.map_or(0, |bytes| u64::from_le_bytes(*bytes))
    }
}

impl World {
    /// Calls the core, and performs its effects.
    pub(crate) fn with_node<T>(
        &mut self,
        slot: usize,
        call: impl FnOnce(&mut NodeCore<Link>, NodeContext<'_>) -> T,
    ) -> T {
        let server = &mut self.servers[slot];
        let now = server.system_clock(self.now);
        let Process { node, log_trust, registered, .. } = server.process.as_mut().expect("the server runs");
        let observations = &Observed { log: &server.files.log, log_trust, leaders: &node.leaders, registered };
        let result = call(&mut node.core, NodeContext { now, observations });
        for effect in node.core.take_effects() {
            self.perform_node_effect(slot, effect);
        }
        result
    }

    fn perform_node_effect(&mut self, slot: usize, effect: NodeEffect<Link>) {
        let own = self.servers[slot].id;
        match effect {
            NodeEffect::Send(link, item) => self.send_on_link(slot, &link, item),
            NodeEffect::Close(link) => {
                if link.state.close() {
                    self.break_connection(slot, link.carrier);
                }
            }
            NodeEffect::Admit(link) => {
                let leaders = self.process(slot).node.leaders.of(own);
                self.send_on_link(slot, &link, Item::Leaders(leaders));
                link.state.open_for_groups();
            }
            NodeEffect::Server(change) => {
                self.log_line(format_args!("s{slot} {change:?}"));
                self.pass_all(slot, || HostInput::Server(change));
            }
            NodeEffect::StopGroups => {
                let none = self.process(slot).node.leaders.resign_all(own);
                self.announce(slot, &none);
                self.pass_all(slot, || HostInput::LogFailed);
            }
            NodeEffect::RecordLoss(heartbeat) => {
                let delay = self.disk_delay(slot);
                self.schedule_input(slot, delay, Input::RecordLoss(heartbeat));
            }
            NodeEffect::Ready => self.process(slot).node.is_ready = true,
            NodeEffect::ServersChanged => self.report_routes(slot),
            NodeEffect::HeartbeatDue => self.process(slot).node.heartbeat_due = Moment::default(),
        }
    }

    pub(crate) fn record_loss(&mut self, slot: usize, heartbeat: &ServerHeartbeat) {
        match self.process(slot).log_trust.handle_heartbeat(heartbeat) {
            Ok(false) => {}
            Ok(true) => {
                self.count("old images exposed");
                self.pass_all(slot, || HostInput::EarlierLogsUntrusted);
            }
            Err(_) => self.fail_log(slot),
        }
        self.with_node(slot, |core, context| core.handle_loss_recorded(context.now.mono));
    }

    pub(crate) fn report_routes(&mut self, slot: usize) {
        let core = &self.servers[slot].process.as_ref().expect("the server runs").node.core;
        let linked = || core.servers().filter(|server| server.is_linked);
        let names = self.neighbours(slot).filter(|other| *other != slot).map(|other| format!("s{other}"));
        let missing = names.filter(|name| linked().all(|server| server.name != *name));
        // A hub counts as missing for good, so that its leafnodes never begin a cluster.
        let missing = missing.chain(self.is_leafnode(slot).then(|| "the hub".to_owned())).collect();
        let routes = Routes { linked: linked().map(|server| server.id).collect(), missing };
        self.with_meta(slot, |meta, _| meta.handle_routes(routes));
    }

    /// Runs a round of server heartbeats if one is due.
    pub(crate) fn wake(&mut self, slot: usize) {
        let now = self.servers[slot].clock(self.now).mono;
        let process = self.process(slot);
        process.wake_due.take_if(|due| *due <= now);
        if now < process.node.heartbeat_due {
            return;
        }
        if now >= process.node.space_due {
            self.measure_space(slot, now);
        }
        let hang = self.servers[slot].hang.filter(|hang| self.now < hang.until).map_or(0, |hang| self.now - hang.since);
        let cluster = self.cluster_of(slot);
        let Process { node, metadata, .. } = self.process(slot);
        let revision = metadata.as_ref().map_or(0, |metadata| metadata.revision());
        node.core.set_usage(Bytes::from_iter(revision.to_le_bytes()));
        node.early.drop_expired(now);
        let measurements = Measurements {
            writes: node.write_timer.take_latencies(now),
            operation: Duration::from_micros(hang),
            is_drained: node.is_drained,
            cluster,
        };
        let problem = node.core.health_problem();
        let round = self.with_node(slot, |core, context| core.run_heartbeats(context, measurements));
        self.process(slot).node.heartbeat_due = round.next;
        self.check_health(slot, problem);
        if round.steps_down {
            let own = self.servers[slot].id;
            for stream in self.process(slot).node.leaders.streams_of(own) {
                self.pass(slot, stream, HostInput::StepDown);
            }
        }
        if let Some(claims) = round.claims {
            self.repeat_leaderships(slot, claims);
        }
        self.review_relay(slot);
        self.balance(slot);
    }

    fn measure_space(&mut self, slot: usize, now: Moment) {
        let shortage = self.servers[slot].shortage;
        let total_bytes = 1 << 30;
        let free_bytes = if shortage == Some(Shortage::Space) { 0 } else { total_bytes };
        let space = DiskSpace { total_bytes, free_bytes };
        let node = &mut self.process(slot).node;
        node.space_due = now + SPACE_INTERVAL;
        node.is_exhausted = free_bytes == 0;
        let free_inodes = (shortage == Some(Shortage::Inodes)).then_some(0);
        self.with_node(slot, |core, _| core.handle_space(space, free_bytes == 0, free_inodes));
    }

    pub(crate) fn announce(&mut self, slot: usize, leaders: &Leaders) {
        let links = Arc::clone(self.process(slot).node.core.links());
        for (_, link) in links.members() {
            self.send_on_link(slot, link, Item::Leaders(leaders.clone()));
        }
    }

    pub(crate) fn repeat_leaderships(&mut self, slot: usize, claims: Claims) {
        let own = self.servers[slot].id;
        let leaders = self.process(slot).node.leaders.repeat(own, claims);
        if claims == Claims::Withdrawn && !leaders.groups.is_empty() {
            self.log_line(format_args!("s{slot} withdraws its claims"));
            self.count("withdrawn claims");
        }
        self.announce(slot, &leaders);
    }

    /// Begins the two links of a new connection within a cluster.
    pub(crate) fn open_direct_links(&mut self, slot: usize, other: usize) {
        if !self.links[slot][other].is_connected {
            return;
        }
        let carrier = self.carrier(slot, other);
        for lane in [Lane::Log, Lane::Bulk] {
            let handshake = Handshake {
                kind: LinkKind::Direct,
                lane,
                serial: self.links[slot][other].connection,
                ..Handshake::relayed(self.reachable(other))
            };
            self.open_link(slot, Link { id: LinkId::Direct(carrier, lane), carrier, state: LinkState::new(handshake) });
        }
    }

    pub(crate) fn open_link(&mut self, slot: usize, link: Link) {
        let reader = LinkReader::new(self.servers[slot].clock(self.now).mono);
        let hello = self.process(slot).node.core.hello();
        self.send_on_link(slot, &link, hello);
        self.process(slot).node.ends.insert(link.id, End { link: Arc::new(link), reader });
    }

    pub(crate) fn close_link(&mut self, slot: usize, id: LinkId) {
        let Some(End { link, reader }) = self.process(slot).node.ends.remove(&id) else { return };
        link.state.close();
        if let Some(server) = reader.server() {
            self.with_node(slot, |core, _| core.handle_closed(&link, server));
        }
    }

    /// Lets a server find that another one refuses a new connection. By then it has noticed the end of the old ones.
    pub(crate) fn take_refusal(&mut self, slot: usize, other: usize, nats_id: &str) {
        let carriers: Vec<_> = self.process(slot).node.ends.values().map(|end| end.link.carrier).collect();
        for carrier in carriers {
            if other_end(carrier) == other && !self.is_open(slot, carrier) {
                self.close_connection(slot, carrier);
            }
        }
        self.with_node(slot, |core, context| core.handle_refused(context, nats_id));
    }

    /// Lets a server notice that a connection has closed.
    pub(crate) fn close_connection(&mut self, slot: usize, carrier: CarrierId) {
        self.close_link(slot, LinkId::Direct(carrier, Lane::Log));
        self.close_link(slot, LinkId::Direct(carrier, Lane::Bulk));
        self.remove_carrier(slot, carrier);
    }

    /// Takes a frame of a link.
    ///
    /// # Errors
    /// The link has failed.
    pub(crate) fn take_items(&mut self, slot: usize, id: LinkId, items: Vec<Item>) -> Result<(), ()> {
        let now = self.servers[slot].clock(self.now).mono;
        let Some(End { link, reader }) = self.process(slot).node.ends.get_mut(&id) else { return Ok(()) };
        let link = Arc::clone(link);
        let sender = reader.server();
        if let Some(server) = reader.handle_traffic(&link.state, now) {
            self.with_node(slot, |core, context| core.handle_traffic(context, &link.state, server));
        }
        if let Some(sender) = sender {
            self.oracle.heard.insert((slot, sender), self.now);
        }
        for item in items {
            if let Err(cause) = self.take_item(slot, &link, item) {
                self.log_line(format_args!("s{slot} closes {id:?}: {cause}"));
                return Err(());
            }
        }
        Ok(())
    }

    fn take_item(&mut self, slot: usize, link: &Arc<Link>, item: Item) -> Result<(), String> {
        let now = self.servers[slot].clock(self.now).mono;
        let reader = &mut self.process(slot).node.ends.get_mut(&link.id).expect("its items are read").reader;
        match reader.handle_item(&link.state, item, now)? {
            Received::Dropped if reader.server().is_none() => self.count("frames of links that have ended"),
            Received::Dropped => {}
            Received::Hello { hello, is_first } => {
                let is_new_carrier = is_first && link.state.is_carrier();
                self.with_node(slot, |core, context| core.handle_hello(context, link, hello, is_first))?;
                if link.state.is_foreign() {
                    self.count("greetings from another cluster");
                }
                if is_new_carrier && link.state.is_open() {
                    self.add_direct_carrier(slot, link.carrier);
                }
            }
            Received::Heartbeat(server, heartbeat) => {
                self.with_node(slot, |core, context| core.handle_heartbeat(context, &link.state, server, &heartbeat))?;
            }
            Received::Item(server, item) => self.deliver(slot, server, item),
        }
        Ok(())
    }

    /// Passes an item of this or another server to the owner that it is for.
    pub(crate) fn deliver(&mut self, slot: usize, sender: ServerId, item: Item) {
        match item {
            Item::ServerHeartbeat(_) | Item::Hello(_) => {}
            Item::Control(None, control) => self.take_carried(slot, &control),
            Item::Leaders(leaders) => self.deliver_leaders(slot, sender, leaders),
            Item::Message(stream, message) => self.deliver_message(slot, sender, stream, message),
            Item::Control(Some(stream), control) => self.pass(slot, stream, HostInput::Control(sender, control)),
            Item::Report(stream, report) => {
                self.with_meta(slot, |meta, context| meta.handle_recovery_report(context, stream, sender, report));
            }
        }
    }

    fn deliver_leaders(&mut self, slot: usize, sender: ServerId, leaders: Leaders) {
        self.process(slot).node.leaders.record(sender, &leaders);
        let is_resignation = !leaders.is_complete && leaders.groups.first().is_some_and(|it| !it.leads);
        if is_resignation && self.profile.loses_resignations {
            return;
        }
        let leaders = Arc::new(leaders);
        let input = || HostInput::Leaders(sender, leaders.clone());
        match leaders.recipients() {
            Some(streams) => streams.for_each(|stream| self.pass(slot, stream, input())),
            None => self.pass_all(slot, input),
        }
    }

    fn deliver_message(&mut self, slot: usize, sender: ServerId, stream: StreamId, message: Message) {
        let now = self.servers[slot].clock(self.now).mono;
        let is_on_disk = !self.oracle.memory_streams.contains(&stream);
        let Process { node, registered, .. } = self.process(slot);
        let has_owner = stream == StreamId::META || registered.contains_key(&stream);
        let has_leader = || node.leader_of(stream, now).is_some();
        match Admission::of(stream, &message, has_owner, has_leader, || node.is_exhausted && is_on_disk) {
            Admission::Deliver => {}
            Admission::DeliverAndKeep => node.early.keep(stream, sender, message.clone(), now),
            Admission::Drop => return self.count("entries dropped on a full disk"),
        }
        self.pass_message(slot, sender, stream, message);
    }

    /// Delivers requests that have waited for an owner or a leader.
    pub(crate) fn deliver_early(&mut self, slot: usize, stream: StreamId, requests: Vec<(ServerId, Message)>) {
        for (sender, message) in requests {
            self.count("early requests");
            self.pass_message(slot, sender, stream, message);
        }
    }

    fn pass_message(&mut self, slot: usize, sender: ServerId, stream: StreamId, message: Message) {
        self.oracle.record_received(self.servers[slot].id, stream, &message);
        self.pass(slot, stream, HostInput::Message(sender, message));
    }

    /// Closes a connection from one end. Both servers solicit a new one; a leafnode does when it notices the end.
    pub(crate) fn break_connection(&mut self, slot: usize, carrier: CarrierId) {
        let other = other_end(carrier);
        if self.is_open(slot, carrier) {
            self.disconnect(slot, other);
            if self.neighbours(slot).contains(&other) {
                let delay = self.between(MS, 30 * MS);
                self.schedule(delay, Event::Connect(slot, other));
            }
        }
    }
}
