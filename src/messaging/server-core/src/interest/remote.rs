//! The interest that other servers have announced: one entry for each destination and interest key.

use std::sync::Arc;

use hashbrown::{HashMap, HashSet};
use subject::{Item, Pages, Sublist};

use super::announced::Source;
use super::{Interest, InterestKey, RemoteMatch};
use crate::batch::Batch;
use crate::peer::{Destination, Peer, PeerKind};

/// An entry of the remote interest, for reports and for its removal.
#[derive(Clone, Debug)]
pub struct RemoteEntry {
    /// Who has the interest.
    pub destination: Arc<Destination>,
    pub subject: String,
    pub queue: Option<String>,
    /// The members of the queue group.
    pub weight: u32,
}

impl RemoteEntry {
    /// Its subject and queue group.
    pub fn key(&self) -> InterestKey<'_> {
        InterestKey { subject: &self.subject, queue: self.queue.as_deref() }
    }
}

/// A destination with a weight. All entries of a destination with weight 1 share one, so that each takes a pointer.
#[derive(Clone)]
struct Weighted(Arc<(Arc<Destination>, u32)>);

impl Item for Weighted {
    fn identity(&self) -> u64 {
        self.0.0.identity()
    }
}

/// The remote interest of an account.
#[derive(Default)]
pub(super) struct RemoteList {
    entries: Sublist<Weighted>,
    /// The shared item of each destination that has entries with weight 1.
    units: HashMap<u64, Weighted>,
    of_gateways: usize,
    /// Queue groups whose members on other servers match nothing.
    ignored_queues: HashSet<Box<str>>,
}

impl RemoteList {
    pub(super) fn has_interest(&self, subject: &[u8]) -> bool {
        self.entries.has_interest(subject)
    }

    pub(super) fn match_into(&self, subject: &[u8], found: &mut Vec<RemoteMatch>) {
        self.entries.visit_matches(subject, |queue, item| {
            if queue.is_some_and(|queue| self.ignored_queues.contains(&**queue)) {
                return;
            }
            let (destination, weight) = (*item.0).clone();
            found.push(RemoteMatch { destination, queue: queue.cloned(), weight, is_permitted: false });
        });
    }

    /// Changes a weight, where 0 means no entry. Returns the old and the new one.
    fn change(
        &mut self,
        destination: &Arc<Destination>,
        key: InterestKey<'_>,
        change: impl FnOnce(u32) -> u32,
    ) -> (u32, u32) {
        let identity = destination.identity();
        let known = self.entries.get(key.subject, key.queue, identity).cloned();
        let old = known.as_ref().map_or(0, |item| item.0.1);
        let new = change(old);
        if old == new {
            return (old, new);
        }
        if let Some(item) = known {
            self.entries.remove(key.subject, key.queue, &item);
        }
        let weighted = || Weighted(Arc::new((Arc::clone(destination), new)));
        let item = match new {
            0 => None,
            1 => Some(self.units.entry(identity).or_insert_with(weighted).clone()),
            _ => Some(weighted()),
        };
        let is_stored = item.is_some_and(|item| self.entries.insert(key.subject, key.queue, item).is_ok());
        if destination.peer.kind == PeerKind::Gateway {
            self.of_gateways = self.of_gateways + usize::from(is_stored) - usize::from(old > 0);
        }
        if self.units.get(&identity).is_some_and(|unit| Arc::strong_count(&unit.0) == 1) {
            self.units.remove(&identity);
        }
        (old, if is_stored { new } else { 0 })
    }
}

impl Interest {
    /// Has messages on `subject` pass over the members that a queue group has on other servers, or reach them again.
    pub(crate) fn set_queue_ignored(&self, subject: &str, queue: &str, is_ignored: bool) {
        if let Some(remote) = &mut self.lists.write().remote {
            if is_ignored {
                remote.ignored_queues.insert(queue.into());
            } else {
                remote.ignored_queues.remove(queue);
            }
        }
        self.generations.bump(subject);
    }

    /// Changes the weight of a destination's interest, where 0 means none, and announces that to other peers.
    /// Returns the old and the new weight; a malformed subject keeps 0.
    pub fn change_remote(
        &self,
        batch: &mut Batch,
        destination: &Arc<Destination>,
        key: InterestKey<'_>,
        change: impl FnOnce(u32) -> u32,
    ) -> (u32, u32) {
        let mut announcer = self.announcer.lock();
        let (old, new) = self.lists.write().remote.get_or_insert_default().change(destination, key, change);
        if old == new {
            return (old, new);
        }
        batch.awaits_other_threads |= key.queue.is_some_and(|queue| queue.starts_with(crate::peer::HAND_OVER_PREFIX));
        self.generations.bump(key.subject);
        if old == 0 && destination.peer.kind.is_leafnode() {
            self.gateway_replies.record_interest();
        }
        announcer.change(Some(batch), key, &Source::Peer(Arc::clone(destination)), i64::from(new) - i64::from(old));
        drop(announcer);
        if old == 0 {
            self.watches.notify(key.subject.as_bytes());
        }
        (old, new)
    }

    /// Appends the wanted ones of the next thousand remote entries to `found`; `false` after the last page.
    pub fn remote_page(
        &self,
        pages: &mut Pages,
        is_wanted: impl Fn(&Destination) -> bool,
        found: &mut Vec<RemoteEntry>,
    ) -> bool {
        let lists = self.lists.read();
        let Some(remote) = &lists.remote else { return false };
        remote.entries.visit_page_with_keys(pages, |subject, queue, item| {
            if is_wanted(&item.0.0) {
                let (destination, weight) = (*item.0).clone();
                found.push(RemoteEntry {
                    destination,
                    subject: subject.to_owned(),
                    queue: queue.map(str::to_owned),
                    weight,
                });
            }
        })
    }

    /// All remote entries that are wanted, in no particular order.
    pub fn collect_remote(&self, is_wanted: impl Fn(&Destination) -> bool) -> Vec<RemoteEntry> {
        let mut pages = Pages::default();
        let mut found = Vec::new();
        while self.remote_page(&mut pages, &is_wanted, &mut found) {}
        found
    }

    /// Whether one of `matches` wants `subject` itself, and not only through a wildcard; imports may use one.
    pub(crate) fn has_exact_remote<'a>(
        &self,
        subject: &[u8],
        mut matches: impl Iterator<Item = &'a RemoteMatch> + Clone,
    ) -> bool {
        if subject.starts_with(crate::imports::REPLY_PREFIX) {
            return matches.next().is_some();
        }
        let Ok(filter) = std::str::from_utf8(subject) else { return false };
        // A match stands for all destinations of its line, such as the clients of a server and its leafnodes.
        self.has_remote_entry(subject, filter, |destination, queue| {
            let line = destination.line_key();
            matches.clone().any(|found| found.queue.as_deref() == queue && found.destination.line_key() == line)
        })
    }

    /// Whether another server wants `subject` through precisely `filter`, in a queue group or not.
    pub fn has_remote_filter(&self, subject: &[u8], filter: &str) -> bool {
        self.has_remote_entry(subject, filter, |_, _| true)
    }

    /// Whether `subject` is wanted through precisely `filter` by a destination and queue group that `is_meant`.
    pub fn has_remote_entry(
        &self,
        subject: &[u8],
        filter: &str,
        is_meant: impl Fn(&Destination, Option<&str>) -> bool,
    ) -> bool {
        let lists = self.lists.read();
        let Some(remote) = &lists.remote else { return false };
        let mut is_found = false;
        remote.entries.visit_matches(subject, |queue, item| {
            let queue = queue.map(|name| &**name);
            is_found =
                is_found || remote.entries.get(filter, queue, item.identity()).is_some() && is_meant(&item.0.0, queue);
        });
        is_found
    }

    /// Returns the name of a server of this cluster that wants `subject`, and whose route `is_meant`.
    pub fn find_route(&self, subject: &[u8], is_meant: impl Fn(&Peer) -> bool) -> Option<String> {
        let mut name = None;
        self.lists.read().remote.as_ref()?.entries.visit_matches(subject, |_, item| {
            let peer = &item.0.0.peer;
            if name.is_none() && peer.kind == PeerKind::Route && is_meant(peer) {
                name = Some(peer.traits.name.clone());
            }
        });
        name
    }

    /// Whether any peer has interest in the account.
    pub(crate) fn has_remote(&self) -> bool {
        self.lists.read().remote.as_ref().is_some_and(|remote| !remote.entries.is_empty())
    }

    /// The number of entries of routes and leafnodes, which reports count as subscriptions.
    pub fn remote_len(&self) -> usize {
        self.lists.read().remote.as_ref().map_or(0, |remote| remote.entries.len() - remote.of_gateways)
    }

    /// Makes publishers match again, after the permissions of a peer have changed.
    pub fn invalidate_matches(&self) {
        self.generations.bump_all();
    }
}
