//! [`Offers`]: the replicas of a stream from nats-server, collected until the best one is known; and [`Refusals`].
//!
//! Servers that have an inventory choose among themselves (`take_over`). This is for stores that were converted without one.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream_api::ApiError;
use raft_group::{Incarnation, ServerId};

use crate::request::{Offer, RequestId};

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

/// The offers that this leader has refused, each with the time of its last repetition.
///
/// A server repeats its offer until the response arrives, and the reason for a refusal can end meanwhile, for example because the
/// other stream of the name is deleted. The server sets its files aside when it gets the refusal. If a repetition were adopted, the
/// stream would start empty. So an offer gets the same response each time.
#[derive(Default)]
pub(super) struct Refusals(BTreeMap<(ServerId, Incarnation, RequestId), (ApiError, Moment)>);

impl Refusals {
    /// Returns the earlier refusal of an offer, or else the result of its check.
    pub(super) fn settle<T>(
        &mut self,
        offer: (ServerId, Incarnation, RequestId),
        checked: Result<T, ApiError>,
        now: Moment,
    ) -> Result<T, ApiError> {
        let result = self.0.remove(&offer).map_or(checked, |(error, _)| Err(error));
        result.inspect_err(|error| _ = self.0.insert(offer, (error.clone(), now)))
    }

    pub(super) fn expire(&mut self, now: Moment) {
        self.0.retain(|_, (_, last)| now < *last + SILENCE_MAX);
    }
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
        let offered = gathering.last_sequences.len();
        let all = offer.servers.len();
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

#[cfg(test)]
mod tests {
    use jetstream_api::ErrorCode;

    use super::*;

    #[test]
    fn a_refused_offer_stays_refused_while_it_is_repeated() {
        let (mut refusals, offer) = (Refusals::default(), |request| (ServerId(1), Incarnation(1), RequestId(request)));
        let (refused, mut now) = (Err(ErrorCode::StreamNameExist.error()), Moment::default());
        assert_eq!(refusals.settle(offer(1), refused.clone(), now), refused);
        for _ in 0..3 {
            now = now + SILENCE_MAX / 2;
            refusals.expire(now);
            assert_eq!(refusals.settle(offer(1), Ok(()), now), refused);
        }
        assert_eq!(refusals.settle(offer(2), Ok(()), now), Ok(()));
        refusals.expire(now + SILENCE_MAX);
        assert!(refusals.0.is_empty());
    }
}
