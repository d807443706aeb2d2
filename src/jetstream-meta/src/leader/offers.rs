//! [`Offers`]: the replicas of a stream from nats-server, collected until the best one is known.
//!
//! Servers that have an inventory choose among themselves (`take_over`). This is for stores that were converted without one.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::{Moment, Timestamp};
use raft_group::ServerId;

use crate::request::Offer;

/// After this time a majority of the replicas is enough, since one of them has every acknowledged message.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Servers repeat their offers. One that is not repeated for this long is forgotten.
const SILENCE_MAX: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct Offers(BTreeMap<(String, String, Timestamp), Gathering>);

struct Gathering {
    first: Moment,
    last: Moment,
    last_sequences: BTreeMap<ServerId, u64>,
}

impl Offers {
    /// Records an offer, and returns the server with the best store once that is known.
    pub(super) fn add(&mut self, from: ServerId, offer: &Offer, now: Moment) -> Option<ServerId> {
        if offer.is_chosen {
            return Some(from);
        }
        let key = (offer.account.clone(), offer.config.name.clone(), offer.created);
        let new = || Gathering { first: now, last: now, last_sequences: BTreeMap::new() };
        let gathering = self.0.entry(key.clone()).or_insert_with(new);
        gathering.last = now;
        gathering.last_sequences.insert(from, offer.last_sequence);
        let (offered, all) = (gathering.last_sequences.len(), offer.servers.len());
        if offered < all && (offered * 2 <= all || now < gathering.first + TIMEOUT) {
            return None;
        }
        let sequences = self.0.remove(&key)?.last_sequences;
        sequences.into_iter().max_by_key(|(_, sequence)| *sequence).map(|(server, _)| server)
    }

    pub(super) fn expire(&mut self, now: Moment) {
        self.0.retain(|_, gathering| now < gathering.last + SILENCE_MAX);
    }
}
