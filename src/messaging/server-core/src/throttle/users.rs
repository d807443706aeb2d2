//! The users of an account that have limits: their connections and their buckets.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Weak};

use clock::Moment;
use hashbrown::HashMap;

use super::buckets::Buckets;
use crate::connection::{Connection, ConnectionId};

/// A user is kept after its last connection until its buckets are full, or each new connection would get a new burst.
#[derive(Debug, Default)]
pub(super) struct Users {
    by_id: HashMap<Arc<str>, User>,
    /// Those whose last connection has ended, in that order. Some have connected again.
    idle: VecDeque<Arc<str>>,
}

#[derive(Debug, Default)]
struct User {
    buckets: Arc<Buckets>,
    places: BTreeMap<ConnectionId, Place>,
    is_in_idle: bool,
}

#[derive(Debug)]
pub(super) struct Place {
    pub(super) connection: Weak<Connection>,
    /// Empty for other protocols.
    pub(super) mqtt_client: String,
}

impl Users {
    /// Whether a user has fewer than `max` connections, or one that the MQTT client with this ID is about to take over.
    pub(super) fn has_room(&self, id: &str, max: u64, mqtt_client: &str) -> bool {
        let Some(user) = self.by_id.get(id) else { return max > 0 };
        (user.places.len() as u64) < max
            || (!mqtt_client.is_empty() && user.places.values().any(|place| place.mqtt_client == mqtt_client))
    }

    pub(super) fn join(&mut self, id: &Arc<str>, connection: ConnectionId, place: Place, now: Moment) -> Arc<Buckets> {
        // A connection adds at most one idle user, so forgetting two keeps up.
        self.forget_oldest(now);
        self.forget_oldest(now);
        let user = self.by_id.entry(Arc::clone(id)).or_default();
        user.places.insert(connection, place);
        Arc::clone(&user.buckets)
    }

    pub(super) fn leave(&mut self, id: &Arc<str>, connection: ConnectionId) {
        let Some(user) = self.by_id.get_mut(id) else { return };
        user.places.remove(&connection);
        if user.places.is_empty() && !user.is_in_idle {
            user.is_in_idle = true;
            self.idle.push_back(Arc::clone(id));
        }
    }

    /// Removes the newest connections of a user until `max` are left, and returns them.
    pub(super) fn take_excess(&mut self, id: &str, max: u64) -> Vec<Place> {
        let Some(user) = self.by_id.get_mut(id) else { return Vec::new() };
        let excess = (user.places.len() as u64).saturating_sub(max);
        (0..excess).filter_map(|_| user.places.pop_last()).map(|(_, place)| place).collect()
    }

    fn forget_oldest(&mut self, now: Moment) {
        let Some(id) = self.idle.pop_front() else { return };
        let Some(user) = self.by_id.get_mut(&id) else { return };
        if !user.places.is_empty() {
            user.is_in_idle = false;
        } else if user.buckets.are_full(now) {
            self.by_id.remove(&id);
        } else {
            self.idle.push_back(id);
        }
    }

    #[cfg(test)]
    pub(super) fn count(&self) -> usize {
        self.by_id.len()
    }
}
