//! [`Turns`]: how many logins have their credentials checked at a time.
//!
//! The newest login gets the next turn. In the order of arrival, each login of a storm would get its turn after its client's timeout, and
//! none would ever succeed.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::oneshot;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Urgency {
    Login,
    /// A route or gateway. After a restart, it arrives in the storm of the clients.
    Server,
    /// The check of a connected client after a reload. Strangers must not prolong the use of a withdrawn password.
    Recheck,
}

type Rank = (Urgency, u64);

/// The lock is a leaf.
#[derive(Debug)]
pub(crate) struct Turns(Mutex<Line>);

#[derive(Debug, Default)]
struct Line {
    max: usize,
    running: usize,
    last_number: u64,
    /// At most one for each connection. Dropping the sender gives the turn.
    waiting: BTreeMap<Rank, oneshot::Sender<()>>,
}

impl Line {
    fn give_turns(&mut self) {
        while self.running < self.max && self.waiting.pop_last().is_some() {
            self.running += 1;
        }
    }
}

/// A place in the line, and later its turn.
#[derive(Debug)]
pub(crate) struct Turn {
    turns: Arc<Turns>,
    rank: Rank,
    given: oneshot::Receiver<()>,
}

impl Turns {
    pub(crate) fn new(max: usize) -> Arc<Self> {
        Arc::new(Self(Mutex::new(Line { max, ..Line::default() })))
    }

    pub(crate) fn set_max(&self, max: usize) {
        let mut line = self.0.lock();
        line.max = max;
        line.give_turns();
    }

    pub(crate) fn has_waiting(&self) -> bool {
        !self.0.lock().waiting.is_empty()
    }

    pub(crate) fn join(self: &Arc<Self>, urgency: Urgency) -> Turn {
        let (sender, given) = oneshot::channel();
        let mut line = self.0.lock();
        line.last_number += 1;
        let rank = (urgency, line.last_number);
        line.waiting.insert(rank, sender);
        line.give_turns();
        Turn { turns: Arc::clone(self), rank, given }
    }
}

impl Turn {
    /// Waits until it is given. It may be cancelled and called again.
    pub(crate) async fn given(&mut self) {
        if !self.given.is_terminated() {
            let _dropped = (&mut self.given).await;
        }
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut line = self.turns.0.lock();
        if line.waiting.remove(&self.rank).is_none() {
            line.running -= 1;
            line.give_turns();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rechecks_go_first_and_then_the_newest_login_that_is_still_there() {
        use Urgency::{Login, Recheck};
        let turns = Turns::new(1);
        let mut line = Vec::from([Login, Login, Recheck, Login, Login].map(|urgency| turns.join(urgency)));
        line.pop();
        for expected in [1, 3, 4, 2] {
            let given = Vec::from_iter(line.extract_if(.., |turn| !turns.0.lock().waiting.contains_key(&turn.rank)));
            assert_eq!(Vec::from_iter(given.iter().map(|turn| turn.rank.1)), [expected]);
        }
    }
}
