//! The rates of users and accounts, and the connections of a user. All of them count on this server alone.
//!
//! A session asks its [`Throttle`] before it publishes a message. The message is charged to the buckets of the user and
//! the account. If one has no room, the charge is a reservation: the session keeps its bytes, and the shell reads nothing
//! until the reserved time. Connections that share a bucket therefore take turns in the order in which they asked.
//!
//! The limit applies to messages and not to reads, because one TLS record or compressed frame can hold thousands of them.
//!
//! Acknowledgements count like all messages, because an exempt subject would be an unlimited one. The price is that a
//! limited connection updates shared counters for each message, and that its pings and acknowledgements wait behind its
//! messages.

mod buckets;
#[cfg(test)]
mod tests;
mod users;

use std::collections::BTreeMap;
use std::fmt;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use account::{LimitedUser, Rates};
use clock::Moment;
use monitor_api::Symptom;
use parking_lot::Mutex;
use protocol::{ClosedReason, ServerError};

use crate::account_state::AccountState;
use crate::connection::{Connection, ConnectionCommand, ConnectionId};
use buckets::{Buckets, Debt, TURN, Waiter};
use users::{Place, Users};

/// How often a long wait is counted for monitoring, and checked for whether it is still needed.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// For this long after a wait, the connection probably has a backlog in its socket.
const BACKLOG_TIME: Duration = Duration::from_secs(1);

/// The replaced connections of one MQTT client ID that may still publish their backlogs.
const BACKLOGS_MAX: usize = 8;
/// How often their successors check whether they have ended.
const BACKLOG_POLL: Duration = Duration::from_millis(50);

/// What the connections of an account share.
#[derive(Debug, Default)]
pub struct AccountThrottle {
    buckets: Buckets,
    /// The lock is a leaf.
    users: Mutex<Users>,
    /// The replaced connections of each MQTT client ID that still publish, with their last waits. The lock is a leaf.
    backlogs: Mutex<BTreeMap<String, BTreeMap<ConnectionId, RateWait>>>,
    waited_nanos: AtomicU64,
}

impl AccountThrottle {
    /// How long the connections of the account have waited in all, for its rates and those of its users.
    pub fn waited(&self) -> Duration {
        Duration::from_nanos(self.waited_nanos.load(Ordering::Relaxed))
    }
}

/// The limits of a connection, and what they are shared with.
#[derive(Clone, Copy, Debug)]
pub struct Allowance<'a> {
    pub account: &'a Arc<AccountState>,
    pub account_rates: Rates,
    pub user: Option<&'a Arc<LimitedUser>>,
}

/// A login of a user that has all its connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("maximum user connections exceeded: the user has reached its max_connections of {max} on this server")]
pub struct TooManyConnections {
    pub max: u64,
}

/// Until when a connection waits, and for which rate.
#[derive(Clone, Copy, Debug)]
pub struct RateWait {
    until: Moment,
    /// The time before this has been counted.
    since: Moment,
    /// `user` or `account`.
    owner: &'static str,
    setting: &'static str,
    rate: NonZeroU64,
}

impl RateWait {
    /// When the shell must call [`Throttle::end_wait`].
    pub fn check_at(&self) -> Moment {
        self.until.min(self.since + CHECK_INTERVAL)
    }

    fn record(&self, connection: &Connection, now: Moment) {
        connection.record(Symptom::RateLimited, now, || format!("it waits for {self}"));
    }
}

impl fmt::Display for RateWait {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "the {}'s {} of {}", self.owner, self.setting, self.rate)
    }
}

/// The limits of one connection; empty for one that has none.
#[derive(Debug, Default)]
pub struct Throttle(Option<Box<Limited>>);

#[derive(Debug)]
struct Limited {
    connection: Arc<Connection>,
    account: Arc<AccountState>,
    account_rates: Rates,
    user: Option<(Arc<LimitedUser>, Arc<Buckets>)>,
    wait: Option<RateWait>,
    last_wait: Option<RateWait>,
    mqtt_client: String,
    /// Whether an earlier connection of that client may still publish.
    may_follow: bool,
    reserved: Option<Reserved>,
    turn_left: Duration,
}

/// The message that is published after the wait.
#[derive(Clone, Copy, Debug)]
struct Reserved {
    size: usize,
    /// The bytes that have been charged.
    paid: usize,
}

impl Throttle {
    /// Takes the limits of a login, instead of those of an earlier one.
    ///
    /// # Errors
    /// The user may have no further connection.
    pub fn log_in(
        &mut self,
        connection: &Arc<Connection>,
        allowance: Allowance<'_>,
        now: Moment,
    ) -> Result<(), TooManyConnections> {
        self.0 = None;
        if allowance.user.is_none() && allowance.account_rates == Rates::default() {
            return Ok(());
        }
        let mut limited = Limited::new(connection, allowance);
        if let Some(user) = allowance.user {
            let place = place_of(connection);
            let mut users = allowance.account.throttle.users.lock();
            let is_reached = |max: &u64| !users.has_room(&user.id, *max, &place.mqtt_client);
            if let Some(max) = user.limits.connections_max.filter(is_reached) {
                return Err(TooManyConnections { max });
            }
            limited.user = Some((Arc::clone(user), users.join(&user.id, connection.id, place, now)));
        }
        self.0 = Some(limited);
        Ok(())
    }

    /// Takes the limits that a reload or a new account JWT gives to an open connection. If they have changed, a wait ends.
    /// If the user now has too many connections, the newest are closed.
    pub fn renew(&mut self, connection: &Arc<Connection>, allowance: Allowance<'_>, now: Moment) {
        let is_unlimited = allowance.user.is_none() && allowance.account_rates == Rates::default();
        if is_unlimited && self.wait().is_none() {
            self.0 = None;
            return;
        }
        let limited = self.0.get_or_insert_with(|| Limited::new(connection, allowance));
        let user = limited.user.as_ref().map(|(user, _)| user);
        if limited.account_rates == allowance.account_rates && user == allowance.user {
            return;
        }
        limited.refund();
        if let Some(wait) = &mut limited.wait {
            wait.until = now;
            // The debts of the other connections were computed from the old rates.
            for (_, buckets, _) in limited.shares() {
                buckets.cancel_debts(now);
            }
        }
        limited.account_rates = allowance.account_rates;
        limited.change_user(allowance.user, now);
    }

    /// Whether messages need [`Self::admits`].
    #[inline]
    pub fn is_on(&self) -> bool {
        self.0.is_some()
    }

    /// Whether a message with this many bytes of headers and payload may be published now. If not, the session must offer
    /// the same message again after [`Self::end_wait`].
    #[inline]
    pub fn admits(&mut self, size: usize, now: Moment) -> bool {
        self.0.as_mut().is_none_or(|limited| limited.admits(size, now))
    }

    #[inline]
    pub fn wait(&self) -> Option<&RateWait> {
        match &self.0 {
            Some(limited) => limited.wait.as_ref(),
            None => None,
        }
    }

    /// The present wait, or one that has just ended. Messages of the client are then probably still in the sockets.
    pub fn recent_wait(&self, now: Moment) -> Option<RateWait> {
        let limited = self.0.as_ref()?;
        limited.wait.or(limited.last_wait.filter(|wait| now.since(wait.since) < BACKLOG_TIME))
    }

    /// Returns whether a connection that has lost its MQTT client ID should still publish its backlog. The messages of later
    /// connections with that ID then wait for its end, so that an old reading does not follow a new one.
    pub fn keep_backlog(&self, now: Moment) -> bool {
        let Some((limited, wait)) = self.0.as_ref().zip(self.recent_wait(now)) else { return false };
        let mut backlogs = limited.account.throttle.backlogs.lock();
        let of_client = backlogs.entry(limited.mqtt_client.clone()).or_default();
        of_client.len() < BACKLOGS_MAX && of_client.insert(limited.connection.id, wait).is_none()
    }

    /// Counts the time that has been waited, and returns whether the wait has ended now.
    pub fn end_wait(&mut self, now: Moment) -> bool {
        let Some(limited) = &mut self.0 else { return false };
        let paid_at = limited.shares().map(|(_, buckets, _)| buckets.paid_at()).fold(now, Moment::max);
        let Some(wait) = &mut limited.wait else { return false };
        // A connection with an earlier turn may have been closed, and its message refunded.
        if !limited.may_follow {
            wait.until = wait.until.min(paid_at);
        }
        let counters = &limited.connection.counters;
        let nanos = now.nanos().saturating_sub(wait.since.nanos());
        counters.rate_wait.fetch_add(nanos, Ordering::Relaxed);
        limited.account.throttle.waited_nanos.fetch_add(nanos, Ordering::Relaxed);
        wait.since = now;
        if now < wait.until {
            // A long wait must not become old news.
            wait.record(&limited.connection, now);
            return false;
        }
        limited.last_wait = limited.wait.take();
        let has_ended = limited.reserved.is_none_or(|reserved| limited.pay(reserved.size, now));
        limited.connection.counters.is_rate_limited.store(!has_ended, Ordering::Relaxed);
        has_ended
    }
}

impl Limited {
    fn new(connection: &Arc<Connection>, allowance: Allowance<'_>) -> Box<Self> {
        let mqtt_client = connection.details().mqtt_client;
        Box::new(Self {
            may_follow: !mqtt_client.is_empty(),
            mqtt_client,
            last_wait: None,
            connection: Arc::clone(connection),
            account: Arc::clone(allowance.account),
            account_rates: allowance.account_rates,
            user: None,
            wait: None,
            reserved: None,
            turn_left: Duration::ZERO,
        })
    }

    #[inline(never)]
    fn admits(&mut self, size: usize, now: Moment) -> bool {
        if self.may_follow && self.wait.is_none() {
            match self.wait_of_predecessor() {
                Some(wait) => self.begin_wait(RateWait { until: now + BACKLOG_POLL, since: now, ..wait }),
                None => self.may_follow = false,
            }
        }
        let is_paid = self.wait.is_none() && self.pay(size, now);
        if is_paid {
            self.reserved = None;
        }
        is_paid
    }

    /// Charges what is left of a message. Returns false if a wait begins.
    fn pay(&mut self, size: usize, now: Moment) -> bool {
        let connection = self.connection.id.0;
        while self.reserved.is_none_or(|reserved| reserved.paid < size) {
            let paid = self.reserved.map_or(0, |reserved| reserved.paid);
            let piece = self
                .shares()
                .fold(size - paid, |most, (_, buckets, rates)| buckets.piece(rates, most, connection, now));
            let debts = self.shares().filter_map(|(owner, buckets, rates)| {
                let messages = rates.messages.filter(|_| self.reserved.is_none());
                Some((owner, buckets, buckets.charge(Rates { messages, ..rates }, piece, now)?))
            });
            let longest = debts.max_by_key(|(.., debt)| debt.until).map(|(owner, buckets, debt)| {
                if debt.cost > self.turn_left && debt.setting == Rates::BYTES {
                    buckets.record_waiter(Waiter { connection, size, until: debt.until }, now);
                }
                (owner, debt)
            });
            self.reserved = Some(Reserved { size, paid: paid + piece });
            let Some((owner, Debt { until, cost, setting, rate })) = longest else { continue };
            if cost > self.turn_left {
                self.turn_left = TURN.saturating_sub(cost);
                self.begin_wait(RateWait { until, since: now, owner, setting, rate });
                return false;
            }
            self.turn_left -= cost;
        }
        true
    }

    fn wait_of_predecessor(&self) -> Option<RateWait> {
        let backlogs = self.account.throttle.backlogs.lock();
        backlogs.get(&self.mqtt_client)?.range(..self.connection.id).next().map(|(_, wait)| *wait)
    }

    fn begin_wait(&mut self, wait: RateWait) {
        wait.record(&self.connection, wait.since);
        self.wait = Some(wait);
        self.connection.counters.is_rate_limited.store(true, Ordering::Relaxed);
    }

    /// The buckets that the connection draws from, each with its owner and rates.
    fn shares(&self) -> impl Iterator<Item = (&'static str, &Buckets, Rates)> {
        let of_user = self.user.as_ref().map(|(user, buckets)| ("user", &**buckets, user.limits.rates));
        of_user.into_iter().chain([("account", &self.account.throttle.buckets, self.account_rates)])
    }

    fn refund(&mut self) {
        if let Some(Reserved { paid, .. }) = self.reserved.take() {
            for (_, buckets, rates) in self.shares() {
                buckets.refund(rates, paid);
            }
        }
    }

    fn change_user(&mut self, new: Option<&Arc<LimitedUser>>, now: Moment) {
        let place = place_of(&self.connection);
        let mut users = self.account.throttle.users.lock();
        if let Some((old, _)) = self.user.take() {
            users.leave(&old.id, self.connection.id);
        }
        let Some(new) = new else { return };
        self.user = Some((Arc::clone(new), users.join(&new.id, self.connection.id, place, now)));
        let excess = users.take_excess(&new.id, new.limits.connections_max.unwrap_or(u64::MAX));
        drop(users);
        for connection in excess.iter().filter_map(|place| place.connection.upgrade()) {
            connection.record_end(Symptom::UserMaxConnections, now, || "its limit has been lowered".to_owned());
            connection.send(ConnectionCommand::Refuse(
                ServerError::MaximumAccountConnectionsExceeded,
                ClosedReason::MaxAccountConnectionsExceeded,
            ));
        }
    }
}

impl Drop for Limited {
    fn drop(&mut self) {
        self.refund();
        let mut backlogs = self.account.throttle.backlogs.lock();
        if let Some(of_client) = backlogs.get_mut(&self.mqtt_client) {
            of_client.remove(&self.connection.id);
            if of_client.is_empty() {
                backlogs.remove(&self.mqtt_client);
            }
        }
        drop(backlogs);
        self.connection.counters.is_rate_limited.store(false, Ordering::Relaxed);
        if let Some((user, _)) = &self.user {
            self.account.throttle.users.lock().leave(&user.id, self.connection.id);
        }
    }
}

fn place_of(connection: &Arc<Connection>) -> Place {
    Place { connection: Arc::downgrade(connection), mqtt_client: connection.details().mqtt_client }
}
