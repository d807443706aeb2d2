//! What a server has promised so far.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What was acknowledged, by the server and to it; numbers are the payloads, each used once.
#[derive(Debug, Default)]
pub(crate) struct Said {
    /// The number of replicas of the streams; 0 on a single server.
    pub(crate) replicas: usize,
    /// Distinguishes the inboxes and payloads of clients that work at the same time.
    client: usize,
    /// For each number that was sent to `LOG`: the highest sequence that the client knew by then.
    sent_after: BTreeMap<u64, u64>,
    /// The number of the last inbox.
    last_inbox: u64,
    /// What will count as `done` from the next connection on.
    confirmed: BTreeSet<u64>,
    /// The number of the last payload.
    pub(crate) last_number: u64,
    /// Numbers in the stream `LOG` by sequence.
    pub(crate) log: BTreeMap<u64, u64>,
    /// Numbers that were sent to `LOG` and not acknowledged.
    pub(crate) log_waiting: BTreeSet<u64>,
    /// The sequences up to which `LOG` was compared.
    pub(crate) log_checked: u64,
    /// Key to revision and number in the stream `KV`.
    pub(crate) keys: BTreeMap<u64, (u64, u64)>,
    /// Key to the revision of its last purge in the stream `HISTORY`.
    pub(crate) purged: BTreeMap<u64, u64>,
    /// Numbers in the work queue by sequence.
    pub(crate) work: BTreeMap<u64, u64>,
    /// Sequences of the work queue whose acknowledgement was confirmed.
    pub(crate) done: BTreeSet<u64>,
    /// Sequences of the work queue that were delivered.
    pub(crate) delivered: BTreeSet<u64>,
    /// Acknowledgements of the server that said "duplicate".
    pub(crate) duplicates: u64,
}

impl Said {
    /// Begins the record of a cluster.
    pub(crate) fn of_cluster(replicas: usize) -> Self {
        Self { replicas, ..Self::default() }
    }

    /// Begins the record of another client of the same cluster. They are numbered from 1.
    pub(crate) fn of_client(&self, client: usize) -> Self {
        Self { client, last_number: (client as u64) << 32, ..Self::of_cluster(self.replicas) }
    }

    /// Adds the record of another client, which must not contradict this one.
    pub(crate) fn absorb(&mut self, other: Self) {
        self.sent_after.extend(other.sent_after);
        self.log_waiting.extend(other.log_waiting);
        other.log.into_iter().for_each(|(seq, number)| self.record_log(seq, number));
        other.keys.into_iter().for_each(|(key, (revision, number))| self.record_key(key, revision, number));
        other.purged.into_iter().for_each(|(key, revision)| self.record_purge(key, revision));
        other.work.into_iter().for_each(|(seq, number)| self.record_work(seq, number));
        self.confirmed.extend(other.done.into_iter().chain(other.confirmed));
        self.delivered.extend(other.delivered);
        self.duplicates += other.duplicates;
    }

    /// Whether leaders change.
    pub(crate) fn is_replicated(&self) -> bool {
        self.replicas > 1
    }

    /// Returns the subject in the client's inbox that ends with `rest`.
    pub(crate) fn inbox(&self, rest: &str) -> String {
        format!("_I{}.{rest}", self.client)
    }

    /// Returns a reply subject that was never used.
    pub(crate) fn next_inbox(&mut self) -> String {
        self.last_inbox += 1;
        self.inbox(&format!("r.{}", self.last_inbox))
    }

    /// Returns the inbox for the pull requests of a new connection.
    pub(crate) fn begin_connection(&mut self) -> String {
        self.done.append(&mut self.confirmed);
        self.next_inbox().replace("_I", "_P")
    }

    /// Takes note of a confirmed acknowledgement.
    ///
    /// In a cluster, it can overtake a delivery of the leader before, so it binds only later connections.
    pub(crate) fn record_done(&mut self, seq: u64) {
        if self.is_replicated() { &mut self.confirmed } else { &mut self.done }.insert(seq);
    }

    /// The next payload.
    pub(crate) fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    /// Takes note that a number is sent to `LOG` for the first time.
    pub(crate) fn record_sent(&mut self, number: u64) {
        self.log_waiting.insert(number);
        self.sent_after.insert(number, self.log.last_key_value().map_or(0, |(seq, _)| *seq));
    }

    /// Takes note of a message in `LOG`: acknowledged, or seen after a restart.
    pub(crate) fn record_log(&mut self, seq: u64, number: u64) {
        let earlier = *self.sent_after.get(&number).unwrap_or_else(|| panic!("{number} at {seq} was never sent"));
        assert!(seq > earlier, "{number} has the sequence {seq}, but was sent after {earlier} was acknowledged");
        self.log_waiting.remove(&number);
        let before = self.log.insert(seq, number);
        assert!(before.is_none_or(|before| before == number), "sequence {seq} was given to {before:?} and to {number}");
    }

    /// Takes note of a key's new value.
    pub(crate) fn record_key(&mut self, key: u64, revision: u64, number: u64) {
        let (last, value) = self.keys.entry(key).or_default();
        assert!(*last != revision || *value == number, "revision {revision} was given twice");
        if revision > *last {
            (*last, *value) = (revision, number);
        }
    }

    /// Takes note that a key was purged.
    pub(crate) fn record_purge(&mut self, key: u64, revision: u64) {
        let last = self.purged.entry(key).or_default();
        *last = revision.max(*last);
    }

    /// Takes note of a message in the work queue.
    pub(crate) fn record_work(&mut self, seq: u64, number: u64) {
        let before = self.work.insert(seq, number);
        assert!(before.is_none_or(|before| before == number), "sequence {seq} was given to {before:?} and to {number}");
    }

    /// Takes note of a delivery.
    pub(crate) fn record_delivery(&mut self, seq: u64, number: u64) {
        assert!(!self.done.contains(&seq), "{seq} was delivered after its acknowledgement was confirmed");
        let expected = self.work.get(&seq);
        assert!(expected.is_none_or(|expected| *expected == number), "{seq}: {number} instead of {expected:?}");
        self.work.insert(seq, number);
        self.delivered.insert(seq);
    }

    /// Each number stands in `LOG` once, as its message ids promise.
    pub(crate) fn check_log_is_complete(&self) {
        let numbers: BTreeSet<u64> = self.log.values().copied().collect();
        assert_eq!(numbers.len(), self.log.len(), "a message id was stored twice");
        assert!(self.log_waiting.is_empty(), "never acknowledged: {:?}", self.log_waiting);
    }
}

impl fmt::Display for Said {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { log, keys, work, done, duplicates, .. } = self;
        write!(out, "{} logged ({duplicates} repeated), {} keys, ", log.len(), keys.len())?;
        write!(out, "{} tasks, {} of them done before the last end", work.len(), done.len())
    }
}
