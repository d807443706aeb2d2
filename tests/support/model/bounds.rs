//! [`Bounds`]: what a stream must hold, and must not, when the outcome of some changes is unknown.
//!
//! A change in doubt also puts in doubt what the limits make of it: a new message may have pushed out an old one, and a deletion
//! may have made room for one. So two models take the changes. The crowded one has every message in doubt, and what stays in it
//! must exist. The sparse one has none of them, and what leaves it must be gone. Without a doubt, both are the same.

use std::collections::{BTreeMap, BTreeSet};

use crate::message::Message;
use crate::stream::{Config, Model, describe};

#[derive(Clone, Debug, Default)]
pub struct Bounds {
    crowded: Model,
    sparse: Model,
    /// The messages that may exist or not; `None` until they are stored.
    doubtful: BTreeMap<u64, Option<Message>>,
}

/// The changes that were asked of a stream before a crash, in order. A receipt `R` of each shows whether it was confirmed.
#[derive(Clone, Debug)]
pub struct Requests<R> {
    changes: Vec<Change<R>>,
}

#[derive(Clone, Debug)]
enum Change<R> {
    Store(u64, Message, R),
    Doubt(Vec<u64>),
    Delete(Vec<u64>, R),
}

impl Bounds {
    /// Takes the lowest and the highest limits that may have been in force.
    pub fn new(lowest: Config, highest: Config) -> Self {
        Self { crowded: Model::new(lowest), sparse: Model::new(highest), doubtful: BTreeMap::new() }
    }

    /// Takes the messages in the order of their sequences.
    pub fn store(&mut self, seq: u64, message: Message) {
        self.crowded.store(seq, message.clone());
        match self.doubtful.get_mut(&seq) {
            Some(doubtful) => *doubtful = Some(message),
            None => self.sparse.store(seq, message),
        }
    }

    /// Notes that a message may be gone from now on. If it comes later, it may never have been stored.
    pub fn doubt(&mut self, seq: u64) {
        let message = self.sparse.messages().get(&seq).cloned();
        if message.is_some() || seq > self.crowded.last_seq() {
            self.doubtful.insert(seq, message);
            self.sparse.delete(seq);
        }
    }

    pub fn delete(&mut self, seq: u64) {
        self.crowded.delete(seq);
        self.sparse.delete(seq);
        self.doubtful.remove(&seq);
    }

    /// Notes that what has expired by a time may be gone.
    pub fn expire_perhaps(&mut self, time: i64) {
        self.crowded.expire(time);
    }

    pub fn expire(&mut self, time: i64) {
        self.crowded.expire(time);
        self.sparse.expire(time);
    }

    pub fn must_exist(&self, seq: u64) -> bool {
        self.crowded.messages().contains_key(&seq) && !self.doubtful.contains_key(&seq)
    }

    /// Returns a message, unless it must not exist.
    pub fn possible(&self, seq: u64) -> Option<&Message> {
        self.sparse.messages().get(&seq).or_else(|| self.doubtful.get(&seq)?.as_ref())
    }

    /// Checks the sequences that a stream has. Whatever the outcomes were, they must also be within the limits. Returns the
    /// model of a stream with these messages.
    ///
    /// # Errors
    /// As [`Model::check`].
    pub fn check(&self, found: &BTreeSet<u64>) -> Result<Model, String> {
        let mut model = Model::new(self.sparse.config());
        for (seq, message) in found.iter().filter_map(|seq| Some((*seq, self.possible(*seq)?))) {
            // A crash may come between a rollup and its removals.
            if self.doubtful.contains_key(&seq) {
                model.store_within_limits(seq, message.clone());
            } else {
                model.store(seq, message.clone());
            }
        }
        let missing = self.crowded.messages().keys().filter(|seq| self.must_exist(**seq) && !found.contains(seq));
        describe(missing.copied(), found.iter().copied().filter(|seq| !model.messages().contains_key(seq)))?;
        Ok(model)
    }
}

impl<R> Default for Requests<R> {
    fn default() -> Self {
        Self { changes: Vec::new() }
    }
}

impl<R> Requests<R> {
    pub fn store(&mut self, seq: u64, message: Message, receipt: R) {
        self.changes.push(Change::Store(seq, message, receipt));
    }

    /// Notes that a removal begins. It may overtake the messages that are not confirmed now, because limits act on those only
    /// when they are durable.
    pub fn begin_removal(&mut self, seqs: Vec<u64>, is_confirmed: impl Fn(&R) -> bool) {
        let is_in_flight =
            |change: &Change<R>| matches!(change, Change::Store(_, _, receipt) if !is_confirmed(receipt));
        let place = self.changes.iter().position(is_in_flight).unwrap_or(self.changes.len());
        self.changes.insert(place, Change::Doubt(seqs));
    }

    /// Notes that the stream has accepted it.
    pub fn end_removal(&mut self, seqs: Vec<u64>, receipt: R) {
        self.changes.push(Change::Delete(seqs, receipt));
    }

    /// Returns all messages that were sent, each with its receipt.
    pub fn stored(&self) -> impl DoubleEndedIterator<Item = (u64, &Message, &R)> {
        self.changes.iter().filter_map(|change| match change {
            Change::Store(seq, message, receipt) => Some((*seq, message, receipt)),
            Change::Doubt(_) | Change::Delete(..) => None,
        })
    }

    /// Returns the bounds of a stream that ends at `last_seq`. Later messages have had no effect, unless they were confirmed.
    pub fn bounds(&self, config: Config, last_seq: u64, is_confirmed: impl Fn(&R) -> bool) -> Bounds {
        let mut bounds = Bounds::new(config, config);
        for change in &self.changes {
            match change {
                Change::Store(seq, message, receipt) if is_confirmed(receipt) => bounds.store(*seq, message.clone()),
                Change::Store(seq, message, _) if *seq <= last_seq => {
                    bounds.doubt(*seq);
                    bounds.store(*seq, message.clone());
                }
                Change::Doubt(seqs) => seqs.iter().for_each(|seq| bounds.doubt(*seq)),
                Change::Delete(seqs, receipt) if is_confirmed(receipt) => {
                    seqs.iter().for_each(|seq| bounds.delete(*seq))
                }
                Change::Store(..) | Change::Delete(..) => {}
            }
        }
        bounds
    }
}
