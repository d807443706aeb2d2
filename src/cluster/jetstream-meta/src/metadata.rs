//! [`ClusterMetadata`]: the servers and streams of a cluster, which is the replicated state of the meta group.
//!
//! Its maps are persistent: a clone shares them, and a change copies one path. So the leader's copy, the views of other
//! threads and a snapshot in the making cost nothing that grows with the number of streams.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;
use clock::Timestamp;
use jetstream_api::json::go_quote;
use jetstream_api::{ApiError, ErrorCode, Placement, StorageType};
use level::Level;
use raft_group::{GroupId, ServerId, StreamId};
use rpds::{RedBlackTreeMapSync as Map, RedBlackTreeSetSync as Set};
use subject::overlap::matches_filter;

use crate::admission::Totals;
use crate::change::{Change, Head};
use crate::record::{ClusterId, Dropped, ServerRecord, StreamRecord};

/// The servers and streams of a cluster. Cloning it is cheap.
#[derive(Clone, Default, PartialEq)]
pub struct ClusterMetadata {
    pub(crate) head: Arc<Head>,
    revision: u64,
    /// The highest number of a stream or group.
    last_number: u64,
    /// Counts the changes of servers.
    servers_version: u64,
    servers: Arc<BTreeMap<ServerId, ServerRecord>>,
    removed: Set<ServerId>,
    /// Those of `servers` that extend the cluster over a leafnode connection.
    leafnodes: Set<ServerId>,
    loads: BTreeMap<ServerId, Sums>,
    streams: Map<StreamId, Arc<StreamRecord>>,
    accounts: Map<Arc<str>, Account>,
    dropped: Map<StreamId, Arc<Dropped>>,
    dropped_by_creation: Set<(Timestamp, StreamId)>,
    /// No inner map is empty.
    consumers: Map<StreamId, Map<String, Bytes>>,
}

#[derive(Clone, Default, PartialEq)]
struct Account {
    streams: Map<String, Arc<StreamRecord>>,
    /// The mirrors with `mirror_direct`, by the name of their origin. No set is empty.
    direct_mirrors: Map<String, Set<StreamId>>,
    /// The streams by the first tokens of their subjects. No set is empty.
    by_first_token: Map<String, Set<StreamId>>,
    /// By number of replicas.
    tiers: BTreeMap<i64, Sums>,
}

/// Sums over streams. They are wide enough for any `max_bytes`, so subtracting undoes adding.
#[derive(Clone, Copy, Default, PartialEq)]
struct Sums {
    streams: i128,
    groups: i128,
    memory_bytes: i128,
    file_bytes: i128,
}

/// What the streams that should be on a server have reserved there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    pub streams: u64,
    /// Those with more than one replica.
    pub groups: u64,
    pub memory_bytes: u64,
    pub file_bytes: u64,
}

impl fmt::Debug for ClusterMetadata {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut out = out.debug_struct("ClusterMetadata");
        out.field("revision", &self.revision).field("streams", &self.stream_count()).finish_non_exhaustive()
    }
}

impl ClusterMetadata {
    /// Returns metadata with these streams and no servers, for the tests of code that follows it.
    #[doc(hidden)]
    pub fn of(streams: Vec<StreamRecord>, dropped: Vec<Dropped>) -> Self {
        let mut metadata = Self::default();
        for record in dropped {
            metadata.apply(Change::DropStream(Arc::new(record)));
        }
        for record in streams {
            metadata.apply(Change::PutStream(Arc::new(record)));
        }
        metadata.at_level(Level::SUPPORTED)
    }

    /// Returns it with another level, for the same tests.
    #[doc(hidden)]
    #[must_use]
    pub fn at_level(mut self, level: Level) -> Self {
        Arc::make_mut(&mut self.head).level = level;
        self
    }

    /// Returns the same with a leafnode, for such tests.
    #[doc(hidden)]
    #[must_use]
    pub fn with_leafnode(mut self, server: ServerId) -> Self {
        self.apply(Change::Leafnode { server, is_leafnode: true });
        self
    }

    /// Returns a number that grows with each change.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// Returns the cluster; `None` before the first start.
    pub fn cluster_id(&self) -> Option<ClusterId> {
        (self.head.group != GroupId::default()).then_some(self.head.cluster)
    }

    /// Returns the level of the cluster. No server writes anything above it.
    pub fn level(&self) -> Level {
        self.head.level
    }

    /// Finds a stream by its number.
    pub fn stream(&self, id: StreamId) -> Option<&Arc<StreamRecord>> {
        self.streams.get(&id)
    }

    /// Finds a stream by its name.
    pub fn find(&self, account: &str, name: &str) -> Option<&Arc<StreamRecord>> {
        self.accounts.get(account)?.streams.get(name)
    }

    /// Returns all streams, oldest first.
    pub fn streams(&self) -> impl Iterator<Item = &Arc<StreamRecord>> {
        self.streams.values()
    }

    /// Returns the streams of an account, ordered by name.
    pub fn streams_of<'a>(&'a self, account: &str) -> impl Iterator<Item = &'a Arc<StreamRecord>> + use<'a> {
        self.accounts.get(account).into_iter().flat_map(|account| account.streams.values())
    }

    /// Whether a stream of an account stores the messages on a subject. It reads only the streams whose subjects begin alike.
    pub fn has_stream_on(&self, account: &str, subject: &str) -> bool {
        let Some(account) = self.accounts.get(account) else { return false };
        let ids = [first_token(subject), "*", ">"].into_iter().filter_map(|token| account.by_first_token.get(token));
        let records = ids.flatten().filter_map(|id| self.stream(*id));
        records.flat_map(|record| &record.config.subjects).any(|filter| matches_filter(subject, filter))
    }

    /// Returns the mirrors of an account that may respond to direct gets for the stream `origin`, oldest first.
    pub fn direct_mirrors<'a>(
        &'a self,
        account: &str,
        origin: &str,
    ) -> impl Iterator<Item = &'a Arc<StreamRecord>> + use<'a> {
        let ids = self.accounts.get(account).and_then(|account| account.direct_mirrors.get(origin));
        ids.into_iter().flatten().filter_map(move |id| self.stream(*id))
    }

    /// Returns the names and definitions of the consumers that are [kept](StreamRecord::keeps_consumers) for a stream.
    pub fn consumers(&self, stream: StreamId) -> impl Iterator<Item = (&String, &Bytes)> {
        self.consumers.get(&stream).into_iter().flatten()
    }

    /// Returns one of these definitions.
    pub fn consumer(&self, stream: StreamId, name: &str) -> Option<&Bytes> {
        self.consumers.get(&stream)?.get(name)
    }

    /// Returns the number of all streams.
    pub fn stream_count(&self) -> usize {
        self.streams.size()
    }

    /// Returns the accounts that have streams, ordered by name.
    pub fn accounts(&self) -> impl Iterator<Item = &str> {
        self.accounts.keys().map(|name| &**name)
    }

    /// Returns what an account's streams with `tier` replicas have reserved. Without a tier, every replica counts.
    pub fn totals(&self, account: &str, tier: Option<i64>) -> Totals {
        self.totals_beside(account, "", tier)
    }

    /// As [`Self::totals`], without the stream `name`.
    pub(crate) fn totals_beside(&self, account: &str, name: &str, tier: Option<i64>) -> Totals {
        let Some(account) = self.accounts.get(account) else { return Totals::default() };
        let own = account.streams.get(name);
        let mut all = Sums::default();
        for (&replicas, &(mut sums)) in account.tiers.iter().filter(|(it, _)| tier.is_none_or(|tier| tier == **it)) {
            if let Some(own) = own.filter(|own| own.config.num_replicas == replicas) {
                sums.add(own, -1);
            }
            let copies = if tier.is_some() { 1 } else { i128::from(replicas) };
            all.streams += sums.streams;
            all.memory_bytes = all.memory_bytes.saturating_add(sums.memory_bytes.saturating_mul(copies));
            all.file_bytes = all.file_bytes.saturating_add(sums.file_bytes.saturating_mul(copies));
        }
        let Load { streams, memory_bytes, file_bytes, .. } = all.to_load();
        Totals { streams, memory_bytes, file_bytes }
    }

    /// Returns the evidence that a stream was deleted. It is kept for 30 days.
    pub fn dropped(&self, id: StreamId) -> Option<&Dropped> {
        self.dropped.get(&id).map(Arc::as_ref)
    }

    /// Returns the same for a stream of which only its files are known.
    pub fn find_dropped(&self, account: &str, name: &str, created: Timestamp) -> Option<&Dropped> {
        let candidates = self.dropped_by_creation.range((created, StreamId(0))..=(created, StreamId(u64::MAX)));
        candidates.filter_map(|(_, id)| self.dropped(*id)).find(|it| *it.account == *account && it.name == name)
    }

    /// Finds a server by its ID.
    pub fn server(&self, id: ServerId) -> Option<&ServerRecord> {
        self.servers.get(&id)
    }

    /// Finds a server by its name or its peer ID.
    pub fn server_named(&self, name: &str) -> Option<&ServerRecord> {
        self.servers().find(|it| it.info.name == name).or_else(|| self.servers().find(|it| it.peer_id() == name))
    }

    /// Returns all servers, ordered by ID.
    pub fn servers(&self) -> impl Iterator<Item = &ServerRecord> {
        self.servers.values()
    }

    /// Whether a server is a member that extends the cluster over a leafnode connection. It never votes in the meta group.
    pub fn is_leafnode(&self, id: ServerId) -> bool {
        self.leafnodes.contains(&id)
    }

    /// Returns what is placed on a server.
    pub fn load(&self, server: ServerId) -> Load {
        self.loads.get(&server).copied().unwrap_or_default().to_load()
    }

    /// Returns the members that may succeed `leader` when it is asked to step down.
    ///
    /// # Errors
    /// 10005 if `placement` leaves none.
    pub fn successors(
        &self,
        members: &[ServerId],
        leader: ServerId,
        placement: Option<&Placement>,
        is_live: impl Fn(ServerId) -> bool,
    ) -> Result<Vec<ServerId>, ApiError> {
        let mut others = members.iter().copied().filter(|server| *server != leader && is_live(*server));
        let Some(placement) = placement else { return Ok(others.collect()) };
        let info = |server: &ServerId| self.server(*server).map(|record| &record.info);
        let found: Vec<_> = if placement.preferred.is_empty() {
            let fits = |server: &ServerId| {
                info(server).is_some_and(|info| {
                    (placement.cluster.is_empty() || placement.cluster == info.cluster)
                        && placement.tags.iter().all(|tag| info.has_tag(tag))
                })
            };
            others.filter(fits).collect()
        } else {
            let refuse = |what| {
                let name = go_quote(&placement.preferred);
                Err(ErrorCode::ClusterNoPeers.because(format_args!("preferred server {name} {what}")))
            };
            match members.iter().find(|server| info(server).is_some_and(|info| info.name == placement.preferred)) {
                None => return refuse("not known"),
                Some(server) if *server == leader => return refuse("is already leader"),
                Some(server) => others.find(|other| other == server).into_iter().collect(),
            }
        };
        if found.is_empty() {
            Err(ErrorCode::ClusterNoPeers.because("no replacement peer connected"))
        } else {
            Ok(found)
        }
    }

    pub(crate) fn last_number(&self) -> u64 {
        self.last_number
    }

    pub(crate) fn servers_version(&self) -> u64 {
        self.servers_version
    }

    /// Whether an operator has removed this server, which never joins again with the same disk.
    pub(crate) fn has_removed(&self, server: ServerId) -> bool {
        self.removed.contains(&server)
    }

    pub(crate) fn all_dropped(&self) -> impl ExactSizeIterator<Item = &Arc<Dropped>> {
        self.dropped.values()
    }

    /// Returns the name of a server for people, or its ID if the metadata no longer has it.
    pub fn name_of(&self, server: ServerId) -> String {
        self.server(server).map_or_else(|| server.to_string(), |record| record.info.name.clone())
    }

    /// Makes a change. It rejects nothing: the leader has decided on metadata that was equal to this one.
    pub(crate) fn apply(&mut self, change: Change) {
        self.revision = self.revision.saturating_add(1);
        match change {
            Change::Head(head) => self.head = head,
            Change::Counters { revision, last_number, servers_version } => {
                self.revision = revision;
                self.last_number = last_number;
                self.servers_version = servers_version;
            }
            Change::PutServer(server) => {
                self.servers_version = self.servers_version.saturating_add(1);
                Arc::make_mut(&mut self.servers).insert(server.id, server);
            }
            Change::DropServer { server, is_removed } => {
                self.servers_version = self.servers_version.saturating_add(1);
                Arc::make_mut(&mut self.servers).remove(&server);
                self.leafnodes.remove_mut(&server);
                if is_removed {
                    self.removed.insert_mut(server);
                }
            }
            Change::Leafnode { server, is_leafnode: true } => self.leafnodes.insert_mut(server),
            Change::Leafnode { server, is_leafnode: false } => _ = self.leafnodes.remove_mut(&server),
            Change::PutStream(record) => self.put(record),
            Change::MembershipChange(place) => {
                if let Some(record) = self.stream(place.assignment.stream) {
                    self.put(Arc::new(place.onto(record)));
                }
            }
            Change::DropStream(dropped) => {
                self.forget(dropped.id);
                debug_assert!(self.stream(dropped.id).is_none(), "a stream exists or is dropped, never both");
                self.dropped_by_creation.insert_mut((dropped.created, dropped.id));
                self.dropped.insert_mut(dropped.id, dropped);
                debug_assert!(self.dropped.size() == self.dropped_by_creation.size(), "each dropped stream is indexed");
            }
            Change::Forget(id) => self.forget(id),
            Change::Consumer { stream, name, definition } => {
                let mut all = self.consumers.get(&stream).cloned().unwrap_or_default();
                self.consumers.remove_mut(&stream);
                match definition {
                    Some(definition) => all.insert_mut(name, definition),
                    None => _ = all.remove_mut(&name),
                }
                if !all.is_empty() && self.stream(stream).is_some() {
                    self.consumers.insert_mut(stream, all);
                }
            }
        }
    }

    /// Returns changes that build this metadata from an empty one, starting after `position`.
    pub(crate) fn changes_after(&self, position: Position) -> impl Iterator<Item = (Position, Change)> {
        let (streams, dropped, (first, written)) = match position {
            Position::Start => (Some(Bound::Unbounded), Some(Bound::Unbounded), (StreamId(0), 0)),
            Position::Stream(id) => (Some(Bound::Excluded(id)), Some(Bound::Unbounded), (StreamId(0), 0)),
            Position::Dropped(id) => (None, Some(Bound::Excluded(id)), (StreamId(0), 0)),
            Position::Consumers(id, written) => (None, None, (id, written)),
        };
        let streams = streams.into_iter().flat_map(|start| self.streams.range((start, Bound::Unbounded)));
        let dropped = dropped.into_iter().flat_map(|start| self.dropped.range((start, Bound::Unbounded)));
        let consumers = self.consumers.range(first..).flat_map(|(id, all)| all.iter().zip(1..).map(|it| (*id, it)));
        let consumers = consumers.skip(written).map(|(stream, ((name, definition), count))| {
            let name = name.clone();
            let definition = Some(definition.clone());
            (Position::Consumers(stream, count), Change::Consumer { stream, name, definition })
        });
        streams
            .map(|(id, record)| (Position::Stream(*id), Change::PutStream(record.clone())))
            .chain(dropped.map(|(id, dropped)| (Position::Dropped(*id), Change::DropStream(dropped.clone()))))
            .chain(consumers)
    }

    /// Returns the changes that follow those of [`Self::changes_after`].
    pub(crate) fn last_changes(&self) -> impl Iterator<Item = Change> {
        let Self { revision, last_number, servers_version, .. } = *self;
        let removed = self.removed.iter().map(|&server| Change::DropServer { server, is_removed: true });
        let rest = [Change::Head(self.head.clone()), Change::Counters { revision, last_number, servers_version }];
        let leafnodes = self.leafnodes.iter().map(|&server| Change::Leafnode { server, is_leafnode: true });
        removed.chain(self.servers().cloned().map(Change::PutServer)).chain(leafnodes).chain(rest)
    }

    fn put(&mut self, record: Arc<StreamRecord>) {
        let namesake = self.find(&record.account, record.name()).map(|it| it.id).filter(|id| *id != record.id);
        if let Some(id) = namesake {
            self.take(id);
        }
        match self.stream(record.id).cloned() {
            Some(old) if old.account == record.account && old.name() == record.name() => self.count(&old, -1),
            Some(_) => self.take(record.id),
            None => {}
        }
        debug_assert!(
            self.find(&record.account, record.name()).is_none_or(|it| it.id == record.id),
            "a name has one stream"
        );
        self.last_number = self.last_number.max(record.id.0).max(record.assignment.group.0);
        if !self.accounts.contains_key(&record.account) {
            self.accounts.insert_mut(record.account.clone(), Account::default());
        }
        self.count(&record, 1);
        if let Some(account) = self.accounts.get_mut(&record.account) {
            account.streams.insert_mut(record.name().to_owned(), record.clone());
        }
        if !record.keeps_consumers() {
            self.consumers.remove_mut(&record.id);
        }
        self.streams.insert_mut(record.id, record);
    }

    fn take(&mut self, id: StreamId) {
        let Some(record) = self.stream(id).cloned() else { return };
        debug_assert!(
            self.find(&record.account, record.name()).is_some_and(|it| it.id == id),
            "each stream is indexed by its name"
        );
        self.streams.remove_mut(&id);
        self.consumers.remove_mut(&id);
        self.count(&record, -1);
        if let Some(account) = self.accounts.get_mut(&record.account) {
            account.streams.remove_mut(record.name());
            if account.streams.is_empty() {
                debug_assert!(account.tiers.is_empty(), "an account without streams has reserved nothing");
                self.accounts.remove_mut(&record.account);
            }
        }
    }

    fn count(&mut self, record: &StreamRecord, sign: i128) {
        fn add<K: Ord + Copy>(all: &mut BTreeMap<K, Sums>, key: K, record: &StreamRecord, sign: i128) {
            let sums = all.entry(key).or_default();
            sums.add(record, sign);
            debug_assert!((0..=sums.streams).contains(&sums.groups), "a stream is subtracted as it was added");
            if sums.streams == 0 {
                debug_assert!(sums.memory_bytes == 0 && sums.file_bytes == 0, "reservations end with their streams");
                all.remove(&key);
            }
        }
        for server in &record.assignment.voters {
            add(&mut self.loads, *server, record, sign);
        }
        if let Some(account) = self.accounts.get_mut(&record.account) {
            add(&mut account.tiers, record.config.num_replicas, record, sign);
            if let Some(mirror) = record.config.mirror.as_ref().filter(|_| record.config.mirror_direct) {
                list(&mut account.direct_mirrors, &mirror.name, record.id, sign);
            }
            for subject in &record.config.subjects {
                list(&mut account.by_first_token, first_token(subject), record.id, sign);
            }
        }
    }

    fn forget(&mut self, id: StreamId) {
        self.take(id);
        if let Some(created) = self.dropped(id).map(|dropped| dropped.created) {
            self.dropped.remove_mut(&id);
            self.dropped_by_creation.remove_mut(&(created, id));
        }
    }
}

/// Adds a stream to an index under `key`, or removes it if `sign` is negative.
fn list(index: &mut Map<String, Set<StreamId>>, key: &str, id: StreamId, sign: i128) {
    let ids = index.get(key).cloned().unwrap_or_default();
    let ids = if sign > 0 { ids.insert(id) } else { ids.remove(&id) };
    if ids.is_empty() {
        index.remove_mut(key);
    } else {
        index.insert_mut(key.to_owned(), ids);
    }
}

fn first_token(subject: &str) -> &str {
    subject.split('.').next().unwrap_or_default()
}

/// How far metadata has been written out.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Position {
    Start,
    Stream(StreamId),
    Dropped(StreamId),
    /// So many consumers of this stream.
    Consumers(StreamId, usize),
}

impl Sums {
    fn add(&mut self, record: &StreamRecord, sign: i128) {
        self.streams += sign;
        self.groups += sign * i128::from(record.assignment.voters.len() > 1);
        let bytes = sign * i128::from(record.config.max_bytes.max(0));
        match record.config.storage {
            StorageType::Memory => self.memory_bytes += bytes,
            StorageType::File => self.file_bytes += bytes,
        }
    }

    fn to_load(self) -> Load {
        let [streams, groups, memory_bytes, file_bytes] =
            [self.streams, self.groups, self.memory_bytes, self.file_bytes]
                .map(|sum| u64::try_from(sum.max(0)).unwrap_or(u64::MAX));
        Load { streams, groups, memory_bytes, file_bytes }
    }
}
