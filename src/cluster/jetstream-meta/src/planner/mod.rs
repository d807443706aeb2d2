//! The meta leader's decisions. Each one changes a copy of the metadata, which the leader adopts or, for a dry run or
//! after an error, discards.

mod moves;
mod placement;
mod servers;
mod streams;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use clock::Rng;
use jetstream_api::plan::{Plan, PlanStep};
use jetstream_api::{ApiError, ErrorCode, StorageType, StreamConfig};
use raft_group::{BootstrapServer, GroupId, ServerId, StreamId};

pub(crate) use self::servers::VOTERS_MAX;
use crate::change::{Change, MembershipChange};
use crate::incoming::IncomingReplicas;
use crate::metadata::ClusterMetadata;
use crate::peers::Peers;
use crate::record::{Dropped, StreamRecord, replicas_of};
use crate::request::Done;
use crate::settings::{MetaContext, MetaSettings, ServerUsage};

/// The leader's inputs besides the metadata.
#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    pub(crate) settings: &'a MetaSettings,
    pub(crate) peers: &'a Peers,
    pub(crate) turn: MetaContext<'a>,
}

/// One decision in the making.
pub(crate) struct Planner<'a> {
    /// The metadata with all earlier decisions and with `changes`.
    pub(crate) metadata: ClusterMetadata,
    pub(crate) changes: Vec<Change>,
    pub(crate) plan: Plan,
    /// The lowest number of a new stream or group.
    first_number: u64,
    /// About how many groups each server leads.
    leads: &'a mut BTreeMap<ServerId, u64>,
    incoming: &'a IncomingReplicas,
    /// See [`StreamRequest::usage`](crate::StreamRequest::usage).
    usage: BTreeMap<ServerId, ServerUsage>,
    context: Context<'a>,
    rng: &'a mut Rng,
}

impl<'a> Planner<'a> {
    pub(crate) fn new(
        metadata: ClusterMetadata,
        first_number: u64,
        context: Context<'a>,
        leads: &'a mut BTreeMap<ServerId, u64>,
        incoming: &'a IncomingReplicas,
        rng: &'a mut Rng,
    ) -> Self {
        let usage = BTreeMap::new();
        Self {
            metadata,
            changes: Vec::new(),
            plan: Plan::default(),
            first_number,
            leads,
            incoming,
            usage,
            context,
            rng,
        }
    }

    pub(crate) fn change(&mut self, change: Change) {
        self.metadata.apply(change.clone());
        self.changes.push(change);
    }

    /// Stores a record, without its configuration if that is unchanged.
    pub(crate) fn put(&mut self, record: StreamRecord) -> Arc<StreamRecord> {
        debug_assert!(
            self.metadata.stream(record.id).is_none_or(|old| old.config_version <= record.config_version),
            "leaders ignore a configuration with an older version"
        );
        let shared = Arc::new(record.clone());
        match self.metadata.stream(record.id) {
            Some(old) if **old == record => {}
            Some(old) if old.config_version == record.config_version => {
                self.change(Change::MembershipChange(MembershipChange::of(record)))
            }
            Some(_) | None => self.change(Change::PutStream(shared.clone())),
        }
        shared
    }

    /// Stores the definitions of consumers that a server reports. A late report of an earlier leader is ignored, because it
    /// could undo one of its successor.
    pub(crate) fn keep_consumers(&mut self, record: &StreamRecord, from: ServerId, all: Vec<(String, Option<Bytes>)>) {
        let is_latest = record.involves(from) && self.leader_of(record).is_none_or(|leader| leader == from);
        if !is_latest || !record.keeps_consumers() {
            return;
        }
        for (name, definition) in all {
            if self.metadata.consumer(record.id, &name) != definition.as_ref() {
                self.change(Change::Consumer { stream: record.id, name, definition });
            }
        }
    }

    pub(crate) fn drop_stream(&mut self, record: &StreamRecord) {
        self.drop_stream_at(record, self.context.turn.now.wall);
    }

    fn drop_stream_at(&mut self, record: &StreamRecord, time: clock::Timestamp) {
        let id = record.id;
        let account = record.account.clone();
        let name = record.name().to_owned();
        let only_on = record.assignment.forgotten.is_some().then(|| record.assignment.servers_with_data.clone());
        self.change(Change::DropStream(Arc::new(Dropped {
            id,
            account,
            name,
            created: record.created,
            time,
            only_on,
        })));
    }

    /// Returns the result of a request that concerned these streams.
    pub(crate) fn done(&mut self, streams: Vec<Arc<StreamRecord>>) -> Done {
        let responder = if let [record] = streams.as_slice() { self.leader_of(record) } else { None };
        Done { streams, responder, is_changed: !self.changes.is_empty(), plan: std::mem::take(&mut self.plan) }
    }

    fn find(&self, account: &str, name: &str) -> Result<Arc<StreamRecord>, ApiError> {
        self.metadata.find(account, name).cloned().ok_or_else(|| ErrorCode::StreamNotFound.error())
    }

    fn is_live(&self, server: ServerId) -> bool {
        self.context.turn.is_live(server)
    }

    /// Whether a server may be given up. One that is only silent, with its connections open, may just be slow.
    fn is_disconnected(&self, server: ServerId) -> bool {
        !self.is_live(server) && self.context.peers.hello(server).is_none()
    }

    /// Returns the current incarnation of a live server.
    fn incarnation_of(&self, server: ServerId) -> Option<BootstrapServer> {
        self.context.peers.bootstrap_server(server, self.context.turn)
    }

    fn leader_of(&self, record: &StreamRecord) -> Option<ServerId> {
        match record.standalone_server() {
            Some(server) => self.is_live(server).then_some(server),
            None => self.context.turn.observations.leader(record.id),
        }
    }

    /// Returns a number that no stream or group has. The caller stores it before it asks again.
    fn next_group(&self) -> GroupId {
        GroupId(self.metadata.last_number().saturating_add(1).max(self.first_number))
    }

    fn next_stream(&self) -> StreamId {
        StreamId(self.next_group().0)
    }

    fn group_name(&mut self, config: &StreamConfig) -> Arc<str> {
        let storage = if config.storage == StorageType::File { 'F' } else { 'M' };
        format!("S-R{}{storage}-{}", replicas_of(config), self.rng.alphanumeric(8)).into()
    }

    fn names(&self, servers: &[ServerId]) -> Vec<String> {
        servers.iter().map(|server| self.metadata.name_of(*server)).collect()
    }

    fn add_step(&mut self, record: &StreamRecord, from: &[ServerId], to: &[ServerId], note: &str) {
        let account = record.account.to_string();
        let stream = record.name().to_owned();
        let from = self.names(from);
        let to = self.names(to);
        self.plan.steps.push(PlanStep { account, stream, from, to, note: note.to_owned() });
    }
}

/// Names a stream as the log does.
pub(crate) fn label(record: &StreamRecord) -> String {
    format!("'{} > {}'", record.account, record.name())
}
