//! [`LoginTurns`]: how many logins of an account use JetStream at a time.
//!
//! A login takes a request for its record and one for each consumer. If all devices of a fleet took their steps side by side, all would
//! finish last, after their timeouts, and start over for ever. So only some have a turn, and those finish soon.
//!
//! The newest login gets the next turn. The oldest has waited for nearly its whole timeout, and would give up halfway. So a login that
//! waits ends when its client ID comes again: its client has given up, and it would later take the session from the new connection.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::Moment;
use parking_lot::Mutex;
use server_core::{Connection, ConnectionId};

/// The turns of an overloaded server.
const TURNS_MIN: usize = 16;

/// The turns before a storm, so that a burst shares its syncs from the start. If they are too many, their own slow or failed logins
/// take them down to [`TURNS_MIN`], so that costs one timeout.
const TURNS_AT_REST: usize = 128;

/// While logins are quicker, each adds a turn: more of them then share a sync, or a round trip in a cluster.
const LOGIN_TIME: Duration = Duration::from_millis(500);

/// The lock is a leaf.
#[derive(Debug, Default)]
pub(crate) struct LoginTurns(Mutex<Line<Weak<Connection>>>);

#[derive(Debug)]
struct Line<T> {
    running: usize,
    turns: usize,
    waiting: BTreeMap<ConnectionId, T>,
    /// The keys of `waiting`, by client ID.
    clients: BTreeMap<Box<str>, ConnectionId>,
}

impl<T> Default for Line<T> {
    fn default() -> Self {
        Self { running: 0, turns: TURNS_AT_REST, waiting: BTreeMap::new(), clients: BTreeMap::new() }
    }
}

impl<T> Line<T> {
    /// Returns whether the login has a turn. Otherwise it waits.
    fn ask(&mut self, id: ConnectionId, waiter: T) -> bool {
        let has_turn = self.running < self.turns;
        if has_turn {
            self.running += 1;
            self.waiting.remove(&id);
        } else {
            self.waiting.insert(id, waiter);
        }
        has_turn
    }

    /// Ends a turn. `took` is `None` if the login has not succeeded.
    fn end(&mut self, took: Option<Duration>) {
        self.running -= 1;
        if took.is_none_or(|took| took > LOGIN_TIME) {
            self.turns = TURNS_MIN.max(self.turns - 1);
        } else if self.waiting.is_empty() {
            self.turns = TURNS_AT_REST.clamp(self.turns - 1, self.turns + 1);
        } else {
            self.turns += 1;
        }
    }

    /// Returns the logins that would get a turn now.
    fn next(&self) -> impl Iterator<Item = &T> {
        self.waiting.values().rev().take(self.turns.saturating_sub(self.running))
    }
}

/// The place of one login, in line or in its turn.
#[derive(Debug)]
pub(crate) struct Turn {
    turns: Arc<LoginTurns>,
    id: ConnectionId,
    client_id: Box<str>,
    has_waited: bool,
    began: Option<Moment>,
    took: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Admission {
    Begins,
    /// Its connection is woken when it should ask again.
    Waits,
    /// A later login has its client ID.
    Superseded,
}

impl Turn {
    pub(crate) fn new(turns: &Arc<LoginTurns>, id: ConnectionId, client_id: &str) -> Self {
        Self { turns: Arc::clone(turns), id, client_id: client_id.into(), has_waited: false, began: None, took: None }
    }

    pub(crate) fn ask(&mut self, connection: Weak<Connection>, now: Moment) -> Admission {
        let mut line = self.turns.0.lock();
        if self.has_waited && !line.waiting.contains_key(&self.id) {
            return Admission::Superseded;
        }
        let earlier = line.clients.remove(&self.client_id).filter(|id| *id != self.id);
        let superseded = earlier.and_then(|id| line.waiting.remove(&id));
        if line.ask(self.id, connection) {
            self.began = Some(now);
        } else {
            self.has_waited = true;
            line.clients.insert(self.client_id.clone(), self.id);
        }
        drop(line);
        superseded.and_then(|it| it.upgrade()).inspect(|connection| connection.outbound.wake());
        if self.began.is_some() { Admission::Begins } else { Admission::Waits }
    }

    /// Ends the turn of a login that has succeeded.
    pub(crate) fn finish(mut self, now: Moment) {
        self.took = self.began.map(|began| now.since(began));
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut line = self.turns.0.lock();
        if self.began.is_some() {
            line.end(self.took);
        } else if line.waiting.remove(&self.id).is_some() {
            line.clients.remove(&self.client_id);
        }
        let next: Vec<_> = line.next().filter_map(Weak::upgrade).collect();
        drop(line);
        next.iter().for_each(|connection| connection.outbound.wake());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns after how many ticks of 10 ms all devices are in. Each login takes ten steps, and the server takes so many steps in a tick,
    /// at most one of each login. A device gives up after 4 s, and tries again.
    fn storm(devices: usize, steps_per_tick: usize) -> u64 {
        let mut line = Line::default();
        let mut last_id = 0;
        // When each login began to wait, and those with a turn: also when that began, and their remaining steps.
        let mut waiting = BTreeMap::new();
        let mut running = std::collections::VecDeque::new();
        let (mut outside, mut inside) = (devices, 0);
        for tick in 0..100_000_u64 {
            for (id, _) in waiting.extract_if(.., |_, asked| tick - *asked >= 400) {
                line.waiting.remove(&id);
                outside += 1;
            }
            let new = (0..std::mem::take(&mut outside)).map(|_| {
                last_id += 1;
                ConnectionId(last_id)
            });
            for id in Vec::from_iter(line.next().copied().chain(new)) {
                let asked = waiting.remove(&id).unwrap_or(tick);
                if line.ask(id, id) {
                    running.push_back((asked, tick, 10));
                } else {
                    waiting.insert(id, asked);
                }
            }
            for _ in 0..steps_per_tick.min(running.len()) {
                let (asked, began, steps) = running.pop_front().expect("it has one");
                if steps > 1 {
                    running.push_back((asked, began, steps - 1));
                    continue;
                }
                line.end(Some(Duration::from_millis(10 * (tick - began))));
                *if tick - asked < 400 { &mut inside } else { &mut outside } += 1;
            }
            if inside == devices {
                return tick;
            }
        }
        panic!("the storm does not end");
    }

    #[test]
    fn a_storm_that_lasts_ten_timeouts_ends_within_twice_the_time_of_its_work() {
        assert!(storm(2000, 5) < 2 * 4000);
    }

    #[test]
    fn a_login_that_waits_ends_when_its_client_comes_again() {
        let (turns, now) = (Arc::default(), Moment::default());
        let ask = |id: u64, client_id: &str| {
            let mut turn = Turn::new(&turns, ConnectionId(id), client_id);
            (turn.ask(Weak::new(), now), turn)
        };
        let running = Vec::from_iter((0..TURNS_AT_REST as u64).map(|id| ask(id, &id.to_string())));
        let [(first, mut abandoned), (second, mut again)] = [1000, 1001].map(|id| ask(id, "device"));
        assert_eq!([first, second], [Admission::Waits; 2]);
        drop(running);
        assert_eq!(abandoned.ask(Weak::new(), now), Admission::Superseded);
        drop(abandoned);
        assert_eq!(again.ask(Weak::new(), now), Admission::Begins);
        assert!(turns.0.lock().clients.is_empty());
    }

    #[test]
    fn a_burst_takes_as_long_as_one_login() {
        assert_eq!(storm(100, 100), storm(1, 100));
    }

    #[test]
    fn a_server_that_only_waits_for_its_disk_takes_many_logins_at_once() {
        assert!(storm(5000, 5000) < 150);
    }
}
