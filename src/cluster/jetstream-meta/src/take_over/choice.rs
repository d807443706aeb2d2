//! [`Inventories`]: what the stopped nats-servers had, and the choices that follow from it.
//!
//! Each choice is separate, because each part had its own Raft group. The latest metadata says which streams and
//! consumers exist. The messages of a stream, and the position of each consumer, come from the replica with the latest
//! Raft log.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use jetstream_api::short_hash;
use raft_group::ServerId;
use store_format::consumer::ConsumerState;
use store_format::cursor::Cursor;
use store_format::inventory::{Assigned, Inventory, ListedConsumer, ListedStream, LogEnd};

/// The inventories that one server knows, including its own.
#[derive(Debug)]
pub struct Inventories {
    own: ServerId,
    known: BTreeMap<ServerId, Known>,
}

#[derive(Debug)]
struct Known {
    name: String,
    /// The ID that nats-server derives from the name.
    peer: String,
    inventory: Inventory,
}

/// What a server does with its replica of a stream.
#[derive(Debug, PartialEq, Eq)]
pub enum Choice<'a> {
    /// The stream was deleted after this server had stopped.
    Deleted,
    /// It waits, for this reason.
    Wait(String),
    /// It has the best store.
    Begin(Beginning<'a>),
}

/// What the server with the best store makes of it.
#[derive(Debug, PartialEq, Eq)]
pub struct Beginning<'a> {
    /// The latest assignment.
    pub assigned: &'a Assigned,
    /// Whether its configuration differs from the one that this server knew.
    pub is_changed: bool,
    pub consumers: Vec<ChosenConsumer<'a>>,
    /// The consumers that were deleted after this server had stopped.
    pub deleted: Vec<&'a str>,
    /// Why the stream cannot be offered yet. Its consumers are written all the same, for an operator who ends the wait.
    pub obstacle: Option<String>,
}

/// A consumer with its best state.
#[derive(Debug, PartialEq, Eq)]
pub struct ChosenConsumer<'a> {
    pub name: &'a str,
    /// Its latest assignment.
    pub assigned: &'a Assigned,
    /// Its state; `None` if no server has one.
    pub state: Option<ConsumerState>,
    /// Whether this server's files of it, if they exist, are as good as any.
    pub is_current: bool,
}

impl Inventories {
    /// Begins with the inventory of this server.
    pub fn new(own: ServerId, name: &str, inventory: Inventory) -> Self {
        let known = Known { name: name.to_owned(), peer: short_hash(name), inventory };
        Self { own, known: [(own, known)].into() }
    }

    /// Adds the inventory of another server, unless that belonged to another cluster of nats-servers.
    pub fn insert(&mut self, server: ServerId, name: &str, inventory: Inventory) {
        let own = &self.own().servers;
        if own.is_empty() || inventory.servers.is_empty() || inventory.servers.iter().any(|it| own.contains(it)) {
            self.known.insert(server, Known { name: name.to_owned(), peer: short_hash(name), inventory });
        }
    }

    /// Returns the inventory of this server.
    pub fn own(&self) -> &Inventory {
        &self.known.get(&self.own).expect("it is never removed").inventory
    }

    /// Whether there is one of every server of the old cluster.
    pub fn is_complete(&self) -> bool {
        let servers = self.latest().servers.len();
        servers > 0 && self.known.len() >= servers
    }

    /// Decides about a stream of this server's inventory; `None` if that does not list it.
    ///
    /// A replica whose log has a known end contains that whole log, committed or not. If another one ends in a later term, that has
    /// all committed entries, and the rest may have been replaced. Among the others, the last sequence counts before the end of
    /// the log, because that end is unknown where the log could not be applied.
    pub fn choose(&self, account: &str, name: &str) -> Option<Choice<'_>> {
        let own = self.own().stream(account, name)?;
        let Some(latest) = self.latest().stream(account, name).filter(|it| it.assigned.is_same_asset(&own.assigned))
        else {
            return Some(Choice::Deleted);
        };
        let assigned = &latest.assigned;
        let listed =
            self.known.iter().filter_map(|(id, known)| Some((*id, known, known.inventory.stream(account, name)?)));
        let listed: Vec<_> = listed.filter(|(_, _, stream)| stream.assigned.is_same_asset(assigned)).collect();
        let servers_with_data =
            || listed.iter().filter(|(_, _, stream)| stream.files.is_some() || assigned.is_volatile);
        if !assigned.is_volatile && !self.has_enough(assigned, servers_with_data().map(|(_, known, _)| *known)) {
            return Some(Choice::Wait(format!(
                "most of its {} replicas are missing; start their servers, or adopt this one and lose what only they have",
                assigned.peers.len()
            )));
        }
        let end_of =
            |stream: &ListedStream| comparable(stream.files.unwrap_or_default().end, &stream.assigned, assigned);
        let peers = servers_with_data().filter(|(_, known, _)| self.is_peer(known, assigned));
        let last_term = peers.map(|(.., stream)| end_of(stream).term).max().unwrap_or_default();
        let (best, known, _) = servers_with_data().max_by_key(|(id, known, stream)| {
            let files = stream.files.unwrap_or_default();
            let end = end_of(stream);
            let rank = (self.is_peer(known, assigned), end.term == 0 || end.term >= last_term);
            (rank, files.last_seq, end, Reverse(files.messages), known.inventory.end, *id)
        })?;
        if *best != self.own {
            return Some(Choice::Wait(format!(
                "it continues from the replica on {}, which has not entered it",
                known.name
            )));
        }
        let deleted = own.consumers.iter().map(|it| it.name.as_str()).filter(|name| latest.consumer(name).is_none());
        let mut beginning = Beginning {
            assigned,
            is_changed: own.assigned.config != assigned.config,
            consumers: Vec::new(),
            deleted: deleted.collect(),
            obstacle: None,
        };
        for consumer in &latest.consumers {
            let (chosen, has_enough) = self.choose_consumer(consumer, own, &listed);
            beginning.consumers.push(chosen);
            if !has_enough && !consumer.assigned.is_volatile && !assigned.is_volatile {
                beginning.obstacle = Some(format!(
                    "the servers of its consumer {} are missing; start them, or adopt this replica and lose what only they have",
                    consumer.name
                ));
            }
        }
        Some(Choice::Begin(beginning))
    }

    /// Returns the best state of a consumer, and whether no missing server can have a better one.
    fn choose_consumer<'a>(
        &self,
        latest: &'a ListedConsumer,
        own: &ListedStream,
        listed: &[(ServerId, &Known, &ListedStream)],
    ) -> (ChosenConsumer<'a>, bool) {
        let name = latest.name.as_str();
        let assigned = &latest.assigned;
        let same = |stream: &ListedStream| stream.consumer(name).is_some_and(|it| it.assigned.is_same_asset(assigned));
        let servers_with_data =
            listed.iter().filter(|(_, _, stream)| same(stream)).filter_map(|(id, known, stream)| {
                let consumer = stream.consumer(name)?;
                let files = consumer.files.as_ref()?;
                let state =
                    files.state.as_deref().and_then(|it| ConsumerState::decode_exact(&mut Cursor::new(it)).ok());
                Some((*id, *known, comparable(files.end, &consumer.assigned, assigned), state))
            });
        let servers_with_data: Vec<_> = servers_with_data.collect();
        let has_enough = self.has_enough(assigned, servers_with_data.iter().map(|(_, known, ..)| *known));
        let best = servers_with_data.into_iter().max_by_key(|(id, known, end, state)| {
            let progress = state
                .as_ref()
                .map(|it| (it.delivered.stream_seq, it.delivered.consumer_seq, Reverse(it.pending.len())));
            (state.is_some(), self.is_peer(known, assigned), *end, progress, *id == self.own)
        });
        let is_unchanged = same(own) && own.consumer(name).is_some_and(|it| it.assigned.config == assigned.config);
        let is_current = is_unchanged && best.as_ref().is_none_or(|(id, ..)| *id == self.own);
        (ChosenConsumer { name, assigned, state: best.and_then(|(.., state)| state), is_current }, has_enough)
    }

    /// Returns the inventory with the latest assignments.
    fn latest(&self) -> &Inventory {
        self.known.values().map(|known| &known.inventory).max_by_key(|it| it.end).expect("this server has one")
    }

    /// Whether an assignment names a server. One that has changed its name counts for all of them.
    fn is_peer(&self, known: &Known, assigned: &Assigned) -> bool {
        assigned.peers.contains(&known.peer) || !known.inventory.servers.contains(&known.peer)
    }

    /// Whether one of `servers_with_data` has all that was acknowledged: they are a majority, or no server of the assignment is missing.
    fn has_enough<'a>(&self, assigned: &Assigned, servers_with_data: impl Iterator<Item = &'a Known>) -> bool {
        let peers = assigned.peers.len();
        let is_peer = |known: &&Known| self.is_peer(known, assigned);
        servers_with_data.filter(is_peer).count() * 2 > peers
            || self.known.values().filter(is_peer).count() >= peers
            || self.is_complete()
    }
}

/// Returns the end of a log if it is one of the latest group. Terms and indexes of different groups say nothing about each other.
fn comparable(end: LogEnd, assigned: &Assigned, latest: &Assigned) -> LogEnd {
    if assigned.group == latest.group { end } else { LogEnd::default() }
}
