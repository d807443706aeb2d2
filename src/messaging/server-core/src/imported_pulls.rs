//! [`ImportedPulls`]: the pull requests of an account that wait in the consumers of other accounts.
//!
//! A consumer drops a request when its reply subject has no interest. A request that has passed an import has a reply subject
//! of this server, and other servers know only the wildcard that covers all of those. A consumer there would continue to deliver
//! to a worker that has left, and each such message would wait for `ack_wait`. So this server cancels the request.
//!
//! It does so at once when a client unsubscribes or closes. The sweep finds the other cases: a worker behind a leafnode or
//! another import, and a reply that is overdue. Requests that are no pull requests never come here.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use account::AccountName;
use jetstream_api::pull::decode_next;
use parking_lot::Mutex;

/// The requests of one account; further ones are not cancelled. That is the default `max_waiting` of 32 consumers.
const PULLS_MAX: usize = 16_384;

/// Longer subjects are not kept, so that the table of an account stays below 16,384 x 2 KiB = 32 MiB.
const SUBJECT_BYTES_MAX: usize = 512;

/// The requests of one account.
#[derive(Debug, Default)]
pub(crate) struct ImportedPulls {
    /// By [`key`], so that the requests of one subscription are neighbours. The lock is a leaf.
    open: Mutex<BTreeMap<Vec<u8>, OpenPull>>,
    count: AtomicUsize,
}

#[derive(Debug)]
struct OpenPull {
    place: Arc<PullPlace>,
    /// How many messages it may still receive.
    messages: i64,
}

/// Where a request comes from, and where it waits.
#[derive(Debug)]
pub(crate) struct PullPlace {
    /// Its reply subject in the importing account.
    pub(crate) inbox: Box<[u8]>,
    pub(crate) exporter: AccountName,
    /// Its subject in the exporting account.
    pub(crate) subject: Box<[u8]>,
    /// Its reply subject there.
    pub(crate) reply: Box<[u8]>,
}

impl ImportedPulls {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.count.load(Ordering::Relaxed) == 0
    }

    /// Adds a request, before its first response.
    pub(crate) fn insert(&self, place: PullPlace, payload: &[u8]) {
        let Ok(request) = decode_next(payload) else { return };
        if place.inbox.len().max(place.subject.len()) > SUBJECT_BYTES_MAX {
            return;
        }
        let key = key(&place.inbox, &place.reply);
        let mut open = self.open.lock();
        if open.len() < PULLS_MAX {
            open.insert(key, OpenPull { place: Arc::new(place), messages: request.batch.max(1) });
            self.count.store(open.len(), Ordering::Relaxed);
        }
    }

    /// Counts a response, and forgets its request if that has ended. `status` is the header block of a response that is no message.
    pub(crate) fn handle_response(&self, inbox: &[u8], reply: &[u8], status: Option<&[u8]>) {
        if status.is_some_and(|status| status.starts_with(b"NATS/1.0 100")) {
            return;
        }
        let key = key(inbox, reply);
        let mut open = self.open.lock();
        let Some(pull) = open.get_mut(&key) else { return };
        pull.messages -= 1;
        if status.is_some() || pull.messages == 0 {
            open.remove(&key);
            self.count.store(open.len(), Ordering::Relaxed);
        }
    }

    pub(crate) fn remove(&self, place: &PullPlace) {
        let mut open = self.open.lock();
        open.remove(&key(&place.inbox, &place.reply));
        self.count.store(open.len(), Ordering::Relaxed);
    }

    /// Returns the requests whose inboxes begin as `filter` does before its first wildcard.
    pub(crate) fn candidates(&self, filter: &[u8]) -> Vec<Arc<PullPlace>> {
        let start = filter.split(|byte| matches!(byte, b'*' | b'>')).next().unwrap_or_default();
        let open = self.open.lock();
        let following = open.range::<[u8], _>((Bound::Included(start), Bound::Unbounded));
        let matching = following.take_while(|(key, _)| key.starts_with(start));
        matching.map(|(_, pull)| Arc::clone(&pull.place)).collect()
    }
}

/// Joins the reply subjects of a request in the importing and the exporting account.
fn key(inbox: &[u8], reply: &[u8]) -> Vec<u8> {
    [inbox, b" ", reply].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_open_until_its_last_message_or_a_final_status() {
        let pulls = ImportedPulls::default();
        for (inbox, reply) in [("in.a", "_R_.1"), ("in.a", "_R_.2"), ("other", "_R_.3")] {
            let place = PullPlace {
                inbox: inbox.as_bytes().into(),
                exporter: AccountName::new("A"),
                subject: Box::default(),
                reply: reply.as_bytes().into(),
            };
            pulls.insert(place, br#"{"batch":2}"#);
        }
        let respond = |reply: &str, status: Option<&str>| {
            pulls.handle_response(b"in.a", reply.as_bytes(), status.map(str::as_bytes));
            pulls.candidates(b"in.*").len()
        };
        assert_eq!(respond("_R_.1", None), 2);
        assert_eq!(respond("_R_.1", Some("NATS/1.0 100 Idle Heartbeat")), 2);
        assert_eq!(respond("_R_.1", None), 1);
        assert_eq!(respond("_R_.2", Some("NATS/1.0 408 Request Timeout")), 0);
        assert_eq!(pulls.candidates(b">").len(), 1);
    }
}
