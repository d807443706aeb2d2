//! The interest on a leafnode connection: in its account, and in the accounts whose streams that one imports.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use server_core::{AccountState, Batch, Destination, InterestKey, Peer, ServerView, is_link_subject};

/// Keys that are removed in one turn.
const PAGE_KEYS: usize = 1024;

/// A server may have thousands of leafnodes, so each lists its keys instead of searching its account for them.
#[derive(Debug)]
pub(crate) struct LeafInterest {
    weights: BTreeMap<(Box<str>, Option<Box<str>>), u32>,
    own: Place,
    imports: Vec<Place>,
}

/// An account, and the leafnode's destination in it.
#[derive(Debug)]
struct Place {
    account: Arc<AccountState>,
    destination: Arc<Destination>,
}

impl Place {
    /// Several keys may need the same subject in an exporting account, so weights add up.
    fn change(&self, batch: &mut Batch, key: InterestKey<'_>, old: u32, new: u32) {
        let exported = match &self.destination.import {
            None => None,
            Some(import) => match import.remote_subscription(key.subject.as_bytes()) {
                Some(subject) if !is_link_subject(key.subject) => Some(String::from_utf8_lossy(&subject).into_owned()),
                Some(_) | None => return,
            },
        };
        let key = InterestKey { subject: exported.as_deref().unwrap_or(key.subject), ..key };
        self.account
            .interest
            .change_remote(batch, &self.destination, key, |weight| weight.saturating_sub(old).saturating_add(new));
    }
}

impl LeafInterest {
    pub(crate) fn new(peer: &Arc<Peer>, account: Arc<AccountState>) -> Self {
        let destination = Arc::new(Destination {
            peer: Arc::clone(peer),
            origin: Some(peer.traits.cluster.as_str().into()),
            import: None,
        });
        Self { weights: BTreeMap::new(), own: Place { account, destination }, imports: Vec::new() }
    }

    /// Sets the weight of a key; 0 removes it. `false` if that would be more than `keys_max` keys.
    pub(crate) fn set(&mut self, batch: &mut Batch, key: InterestKey<'_>, weight: u32, keys_max: Option<u64>) -> bool {
        let owned = (key.subject.into(), key.queue.map(Box::from));
        if weight > 0
            && keys_max.is_some_and(|max| self.weights.len() as u64 >= max)
            && !self.weights.contains_key(&owned)
        {
            return false;
        }
        let old = if weight > 0 { self.weights.insert(owned, weight) } else { self.weights.remove(&owned) };
        for place in self.imports.iter().chain([&self.own]) {
            place.change(batch, key, old.unwrap_or(0), weight);
        }
        self.own.destination.peer.connection.counters.subscriptions.store(self.weights.len() as u64, Ordering::Relaxed);
        true
    }

    /// Follows the stream imports of the account. Those that are unchanged stay in place and lose no message.
    pub(crate) fn follow_imports(&mut self, batch: &mut Batch, view: &ServerView) {
        let mut old = std::mem::take(&mut self.imports);
        let keys = || {
            self.weights
                .iter()
                .map(|((subject, queue), weight)| (InterestKey { subject, queue: queue.as_deref() }, *weight))
        };
        for import in
            view.accounts.get(&self.own.account.name).into_iter().flat_map(|entry| entry.view.stream_imports())
        {
            if let Some(at) = old.iter().position(|place| place.destination.import.as_ref() == Some(import)) {
                self.imports.push(old.swap_remove(at));
            } else if let Some(exporter) = view.accounts.get(&import.account) {
                let own = &self.own.destination;
                // For the exporting account, the receivers are in no cluster: they also get what their own has published.
                let origin = if own.peer.kind.gets_imports_back() { Some(Box::default()) } else { own.origin.clone() };
                let destination =
                    Arc::new(Destination { peer: Arc::clone(&own.peer), origin, import: Some(Arc::clone(import)) });
                let place = Place { account: Arc::clone(&exporter.state), destination };
                for (key, weight) in keys() {
                    place.change(batch, key, 0, weight);
                }
                self.imports.push(place);
            }
        }
        for place in old {
            for (key, weight) in keys() {
                place.change(batch, key, weight, 0);
            }
        }
    }

    /// Makes publishers match again, after the permissions of the connection have changed.
    pub(crate) fn invalidate_matches(&self) {
        for place in self.imports.iter().chain([&self.own]) {
            place.account.interest.invalidate_matches();
        }
    }

    /// Removes up to a thousand keys of a closed connection; `false` if none were left.
    pub(crate) fn remove_page(&mut self, batch: &mut Batch) -> bool {
        let page: Vec<_> = self.weights.keys().take(PAGE_KEYS).cloned().collect();
        for (subject, queue) in &page {
            self.set(batch, InterestKey { subject, queue: queue.as_deref() }, 0, None);
        }
        !page.is_empty()
    }
}
