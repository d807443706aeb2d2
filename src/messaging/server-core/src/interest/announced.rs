//! The interest that this server announces, and which peer learns of which part.
//!
//! Nothing records what a peer has received. That follows from the sources of a key, the peer's rules and its cursor, so
//! each change sends exactly the difference. nats-server counts a repeated `RS+` twice and never forgets it.

use std::cell::OnceCell;
use std::hash::BuildHasher;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::{AccountName, PeerRules};
use hashbrown::{DefaultHashBuilder, HashTable};
use protocol::{PeerInterest, Word};
use smallvec::SmallVec;

use super::InterestKey;
use crate::batch::Batch;
use crate::outbound::BufferPool;
use crate::peer::{
    Destination, HAND_OVER_PREFIX, LOOP_DETECTION_PREFIX, OriginSupport, Peer, PeerKind, is_link_subject,
};
use crate::wire_trace;

/// Keys that a new peer receives at a time.
const PAGE_KEYS: usize = 1024;
/// Up to this, leafnodes are sent exact weights. Higher ones are rounded by at most 3 %, so that with thousands of leafnodes in one
/// queue group, most further members cost no lines.
const EXACT_WEIGHT_MAX: u64 = 256;
/// A leafnode's weight leaves out its own members. With so many other sources, it gets the sum of all, which is the same for each.
const SOURCES_COUNTED_MAX: usize = 64;
/// The highest weight that is sent; nats-server allocates memory in proportion to it.
const WEIGHT_MAX: u64 = 1_000_000;

/// What a line has besides its words: verb, blanks, weight and line end.
const LINE_REST_BYTES_MAX: usize = 20;

/// Who has an interest.
#[derive(Clone, Debug)]
pub(super) enum Source {
    /// Clients and parts of this server.
    Local,
    /// Service imports, mappings and the like, which routes and gateways have themselves.
    ForLeafnodes,
    /// Another server.
    Peer(Arc<Destination>),
}

impl PartialEq for Source {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Peer(one), Self::Peer(other)) => Arc::ptr_eq(one, other),
            (one, other) => std::mem::discriminant(one) == std::mem::discriminant(other),
        }
    }
}

/// An interest key with its sources and their weights.
#[derive(Debug, Default)]
struct Entry {
    /// The subject, and the queue group directly after it.
    text: Box<str>,
    subject_length: usize,
    /// Empty in a free slot.
    sources: SmallVec<(Source, u32), 1>,
}

impl Entry {
    fn key(&self) -> InterestKey<'_> {
        let (subject, queue) = self.text.split_at(self.subject_length);
        InterestKey { subject, queue: Some(queue).filter(|queue| !queue.is_empty()) }
    }
}

/// A peer that receives the interest of an account.
#[derive(Debug)]
pub(super) struct Audience {
    pub(super) peer: Arc<Peer>,
    account: AccountName,
    rules: PeerRules,
    /// It has received the keys in the slots before this one.
    cursor: usize,
}

impl Audience {
    pub(super) fn new(peer: &Arc<Peer>, account: &AccountName, rules: &PeerRules) -> Self {
        Self { peer: Arc::clone(peer), account: account.clone(), rules: rules.clone(), cursor: 0 }
    }

    /// The one place that decides whether the peer learns of a source's interest. Returns the leafnode cluster under which
    /// it does, which is empty for none.
    fn should_announce<'a>(&self, source: &'a Source, subject: &str) -> Option<&'a str> {
        use PeerKind::{Gateway, Hub, Route, Spoke};
        let to = self.peer.kind;
        let traits = &self.peer.traits;
        let from = match source {
            Source::Local => return Some(""),
            Source::ForLeafnodes => return to.is_leafnode().then_some(""),
            Source::Peer(from) => from,
        };
        if from.is_in(traits.cluster.as_bytes()) {
            return (self.is_second_way(&from.peer) && subject.starts_with(LOOP_DETECTION_PREFIX)).then_some("");
        }
        if Arc::ptr_eq(&from.peer, &self.peer) || traits.is_isolated && from.origin.is_some() {
            return None;
        }
        match (from.peer.kind, to) {
            (Spoke, Route) => Some(match (traits.origins, from.origin.as_deref().unwrap_or_default()) {
                (OriginSupport::None, _) => "",
                (OriginSupport::All, "") => "_",
                (OriginSupport::All | OriginSupport::Clusters, cluster) => cluster,
            }),
            (Spoke, _) | (_, Spoke) | (Route, Gateway) => Some(""),
            (Route | Gateway | Hub, Hub) => subject.starts_with(LOOP_DETECTION_PREFIX).then_some(""),
            (Route | Gateway | Hub, Route) | (Gateway | Hub, Gateway) => None,
        }
    }

    /// Whether the peer's cluster, whose interest has come through `from`, is also connected in the opposite direction.
    ///
    /// Messages then take both ways and arrive twice. The cluster only finds that loop if its own subject for loop detection
    /// returns. Connections in the same direction are no loop: they belong to the servers of one cluster, or one is about to
    /// replace the other.
    fn is_second_way(&self, from: &Peer) -> bool {
        let to = &self.peer;
        match from.kind {
            PeerKind::Spoke | PeerKind::Hub => {
                from.kind != to.kind || from.traits.is_solicited != to.traits.is_solicited
            }
            // They only pass on the interest of spokes.
            PeerKind::Route | PeerKind::Gateway => to.kind == PeerKind::Hub,
        }
    }

    fn allows(&self, rules: &PeerRules, key: InterestKey<'_>) -> bool {
        let subject = key.subject.as_bytes();
        let queue = key.queue.map(str::as_bytes);
        if !self.peer.kind.sends_copies() && key.queue.is_some_and(|queue| queue.starts_with(HAND_OVER_PREFIX)) {
            false
        } else if self.peer.kind.is_leafnode() {
            is_link_subject(key.subject) || rules.allow_part_of(subject, queue)
        } else {
            rules.allow_interest(subject, queue)
        }
    }

    fn weight_max(&self, key: InterestKey<'_>) -> u64 {
        match (key.queue, self.peer.kind) {
            (None, _) | (_, PeerKind::Gateway) => 1,
            (Some(_), PeerKind::Route | PeerKind::Spoke | PeerKind::Hub) => WEIGHT_MAX,
        }
    }

    /// The weight that the peer is sent for so many members.
    fn shown(&self, key: InterestKey<'_>, members: u64) -> u64 {
        let weight = members.min(self.weight_max(key));
        if weight <= EXACT_WEIGHT_MAX || !self.peer.kind.is_leafnode() {
            return weight;
        }
        weight - weight % (1 << (weight.ilog2() - 5))
    }

    /// The weight that `sources` have for the peer under one leafnode cluster. `total` keeps the sum of all of them.
    fn weight(&self, key: InterestKey<'_>, origin: &str, sources: &[(Source, u32)], total: &OnceCell<u64>) -> u64 {
        let max = self.weight_max(key);
        let announced = sources.iter().filter(|(source, _)| self.should_announce(source, key.subject) == Some(origin));
        let mut sum = 0;
        for (count, (_, weight)) in announced.enumerate() {
            sum += u64::from(*weight);
            if sum >= max {
                return max;
            }
            if count >= SOURCES_COUNTED_MAX
                && sum.max(sources.len() as u64) > EXACT_WEIGHT_MAX
                && self.peer.kind.is_leafnode()
            {
                return *total.get_or_init(|| sources.iter().map(|(_, weight)| u64::from(*weight)).sum());
            }
        }
        sum
    }

    /// Writes the lines that add or remove all of an entry.
    fn write_entry(&self, entry: &Entry, is_added: bool, text: &mut Vec<u8>) {
        let key = entry.key();
        // Only routes tell the clusters apart. Others need not visit the thousands of leafnodes that may share a subject.
        if self.peer.kind != PeerKind::Route {
            let weight = self.weight(key, "", &entry.sources, &OnceCell::new());
            if weight > 0 {
                self.write(key, "", if is_added { self.shown(key, weight) } else { 0 }, text);
            }
            return;
        }
        let announced = |(source, weight): &'_ (Source, u32)| {
            self.should_announce(source, key.subject).map(|origin| (origin.to_owned(), *weight))
        };
        let mut parts: SmallVec<(String, u32), 2> = entry.sources.iter().filter_map(announced).collect();
        parts.sort_unstable();
        for of_origin in parts.chunk_by(|one, other| one.0 == other.0) {
            let weight: u64 = of_origin.iter().map(|(_, weight)| u64::from(*weight)).sum();
            self.write(key, &of_origin[0].0, if is_added { self.shown(key, weight) } else { 0 }, text);
        }
    }

    /// Writes nothing for interest that no line can express. That is the same when it ends, so the peer's state stays consistent.
    fn write(&self, key: InterestKey<'_>, origin: &str, weight: u64, text: &mut Vec<u8>) {
        let omits_origin = weight == 0 && self.peer.traits.omits_origin_in_removals;
        let account = self.peer.account_word(Word::required(self.account.as_str()));
        let words = (Word::new(origin), account, Word::required(key.subject), Word::new(key.queue.unwrap_or_default()));
        let (Some(origin), Some(account), Some(subject), Some(queue)) = words else { return };
        if !self.peer.takes_line(origin.len() + account.len() + subject.len() + queue.len() + LINE_REST_BYTES_MAX) {
            return;
        }
        let interest = PeerInterest {
            origin: if omits_origin { Word::EMPTY } else { origin },
            account,
            subject,
            queue,
            weight: u32::try_from(weight).unwrap_or(u32::MAX),
        };
        interest.write(self.peer.kind.is_leafnode() || !origin.is_empty(), text);
    }

    /// Appends lines to the peer's queue. Without a batch, they are written at once.
    fn send(&self, batch: Option<&mut Batch>, text: &[u8]) {
        let connection = &self.peer.connection;
        if connection.traced.load(Ordering::Relaxed) {
            for line in String::from_utf8_lossy(text).lines() {
                connection.log_trace(&wire_trace::operation("->>", line, b""));
            }
        }
        match batch {
            _ if text.is_empty() => {}
            Some(batch) => batch.append_protocol(connection, text),
            None => {
                let mut pool = BufferPool::default();
                connection.outbound.append_protocol(text, 0, &mut pool);
                connection.outbound.flush(&mut pool);
            }
        }
    }
}

/// The keys of an account in a slab, and the peers that receive them.
#[derive(Debug, Default)]
pub(super) struct AnnouncedInterest {
    entries: Vec<Entry>,
    free: Vec<usize>,
    slots: HashTable<usize>,
    hasher: DefaultHashBuilder,
    pub(super) audiences: Vec<Audience>,
    /// Whether it contains the interest of all peers. Routes only learn that of spokes.
    pub(super) forwards: bool,
    line: Vec<u8>,
}

impl AnnouncedInterest {
    /// Changes the weight of a source, and sends each peer what that changes for it.
    pub(super) fn change(
        &mut self,
        mut batch: Option<&mut Batch>,
        key: InterestKey<'_>,
        source: &Source,
        difference: i64,
    ) {
        if matches!(source, Source::Peer(from) if !self.forwards && from.peer.kind != PeerKind::Spoke) {
            return;
        }
        let hash = self.hasher.hash_one(key);
        let slot = self.slot_of(hash, key);
        let sources = &mut self.entries[slot].sources;
        let old = sources.iter().position(|(known, _)| known == source).map_or(0, |at| sources.swap_remove(at).1);
        let new = u32::try_from(i64::from(old) + difference).unwrap_or_default();
        let total = OnceCell::new();
        for audience in self.audiences.iter().filter(|audience| slot < audience.cursor) {
            let Some(origin) = audience.should_announce(source, key.subject) else { continue };
            let others = audience.weight(key, origin, sources, &total);
            let [before, after] = [old, new].map(|own| audience.shown(key, others + u64::from(own)));
            if before != after && audience.allows(&audience.rules, key) {
                self.line.clear();
                audience.write(key, origin, after, &mut self.line);
                audience.send(batch.as_deref_mut(), &self.line);
            }
        }
        if new > 0 {
            sources.push((source.clone(), new));
        } else if sources.is_empty() {
            self.release(hash, slot);
        }
    }

    /// Sends a peer the next keys that it has not received. Returns how many slots that covered, or `None` if it has all.
    pub(super) fn send_page(&mut self, batch: &mut Batch, peer: &Arc<Peer>) -> Option<usize> {
        let audience = self.audiences.iter_mut().rfind(|audience| Arc::ptr_eq(&audience.peer, peer))?;
        let rest = self.entries.get(audience.cursor..)?;
        let mut text = Vec::new();
        for entry in rest
            .iter()
            .take(PAGE_KEYS)
            .filter(|entry| !entry.sources.is_empty() && audience.allows(&audience.rules, entry.key()))
        {
            audience.write_entry(entry, true, &mut text);
        }
        audience.send(Some(batch), &text);
        audience.cursor = if rest.len() > PAGE_KEYS { audience.cursor + PAGE_KEYS } else { usize::MAX };
        Some(rest.len().min(PAGE_KEYS))
    }

    /// Gives a peer new rules, and sends it the difference.
    pub(super) fn set_rules(&mut self, batch: &mut Batch, peer: &Arc<Peer>, rules: &PeerRules) {
        let Some(audience) = self.audiences.iter_mut().find(|audience| Arc::ptr_eq(&audience.peer, peer)) else {
            return;
        };
        let old = std::mem::replace(&mut audience.rules, rules.clone());
        let mut text = Vec::new();
        for entry in self.entries.iter().take(audience.cursor).filter(|entry| !entry.sources.is_empty()) {
            let is_allowed = audience.allows(rules, entry.key());
            if is_allowed != audience.allows(&old, entry.key()) {
                audience.write_entry(entry, is_allowed, &mut text);
            }
        }
        audience.send(Some(batch), &text);
    }

    /// The slot of a key; a new one has no sources.
    fn slot_of(&mut self, hash: u64, key: InterestKey<'_>) -> usize {
        if let Some(slot) = self.slots.find(hash, |slot| self.entries[*slot].key() == key) {
            return *slot;
        }
        let slot = self.free.pop().unwrap_or_else(|| {
            self.entries.push(Entry::default());
            self.entries.len() - 1
        });
        let text = [key.subject, key.queue.unwrap_or_default()].concat().into();
        self.entries[slot] = Entry { text, subject_length: key.subject.len(), sources: SmallVec::new() };
        self.slots.insert_unique(hash, slot, |slot| self.hasher.hash_one(self.entries[*slot].key()));
        slot
    }

    fn release(&mut self, hash: u64, slot: usize) {
        if let Ok(found) = self.slots.find_entry(hash, |other| *other == slot) {
            found.remove();
        }
        self.entries[slot] = Entry::default();
        self.free.push(slot);
        // A slab that is mostly empty returns its memory. Keys may only move while no cursor is among them.
        if self.free.len() > PAGE_KEYS.max(7 * self.slots.len())
            && self.audiences.iter().all(|audience| audience.cursor == usize::MAX)
        {
            self.entries.retain(|entry| !entry.sources.is_empty());
            self.entries.shrink_to_fit();
            self.free = Vec::new();
            self.slots = HashTable::with_capacity(self.entries.len());
            let hash_of = |slot: &usize| self.hasher.hash_one(self.entries[*slot].key());
            for slot in 0..self.entries.len() {
                self.slots.insert_unique(hash_of(&slot), slot, hash_of);
            }
        }
    }
}
