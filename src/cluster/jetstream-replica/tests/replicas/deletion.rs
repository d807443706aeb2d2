//! What a purge leaves in the log, and what the log adds to the files of a deleted stream.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use jetstream_api::request::PurgeRequest;
use jetstream_replica::StoredReplica;
use raft_group::{RaftLog, Urgency};
use store::{FileStore, StoreConfig, StoreDirectory};

use crate::cluster::{START, config, consumer};
use crate::trio::{Trio, payload};

fn purge(trio: &mut Trio, filter: &str) {
    let request = PurgeRequest { filter: filter.to_owned(), ..PurgeRequest::default() };
    trio.lead(|leader, context| leader.stream().purge(&request, context)).expect("the leader purges");
}

/// Returns the first entry that a server's log has.
fn first_entry(trio: &Trio, at: usize) -> u64 {
    trio.servers[at].log.states()[0].start.index + 1
}

#[test]
fn purged_messages_leave_the_log_also_if_no_block_is_emptied_or_a_server_restarts() {
    for filter in ["", "s.3", "s.none"] {
        let mut trio = Trio::new(config(""));
        trio.publish(5);
        let last = trio.applied(0).last().index;
        purge(&mut trio, filter);
        trio.pass(Duration::from_secs(1));
        trio.stop(1);
        trio.pass(Duration::from_secs(62));
        assert_eq!((trio.counts.log_erasures, trio.counts.urgency), ([1, 0, 1], Some(Urgency::Low)), "{filter}");
        trio.start(1);
        trio.wait_until(|trio| trio.counts.log_erasures[1] > 0);
        assert!((0..3).all(|at| first_entry(&trio, at) > last), "{filter}");
    }
}

/// Returns a group whose stream has a consumer and five messages, and no snapshot with them.
fn filled() -> Trio {
    let mut trio = Trio::new(config(""));
    trio.lead(|leader, context| leader.add_consumer(consumer("C", r#""ack_policy":"explicit""#), START, context))
        .expect("the consumer is valid");
    trio.publish(5);
    trio
}

fn directory(trio: &Trio, at: usize) -> StoreDirectory {
    StoreDirectory::new(Arc::new(trio.servers[at].disk.clone()), Path::new("/data"), None)
}

/// Counts the messages and consumers that a server's files have without their log.
fn filed(trio: &Trio, at: usize) -> (u64, usize) {
    let directory = directory(trio, at);
    let store =
        FileStore::open(directory.stream_location("A", "S"), StoreConfig::new("S"), START).expect("the store opens");
    (store.state().msgs, directory.consumers("A", "S").expect("the consumers are listed").len())
}

#[test]
fn a_deleted_follower_keeps_the_entries_whose_commit_it_has_not_heard_of() {
    let mut trio = filled();
    assert!(trio.applied(1).store().state().msgs < 5);
    let last = trio.applied(0).last();
    let (_, log_end) = trio.with(1, |replica, servers, context| replica.delete_logs(servers, context)).unwrap();
    assert_eq!((filed(&trio, 1), log_end), ((5, 1), Some([1, last.term, last.index])));
}

#[test]
fn a_replica_that_is_deleted_while_it_does_not_run_keeps_what_only_its_log_has() {
    for has_snapshot in [false, true] {
        let mut trio = filled();
        if has_snapshot {
            trio.publish(40);
        }
        let (messages, last) = (trio.applied(0).store().state().msgs, trio.applied(0).last());
        trio.cut_power(0);
        let (server, spec) = (&trio.servers[0], &trio.spec);
        server.log.reopen();
        let logs = server.log.states().into_iter().map(|state| server.log.load(state)).collect();
        let stored = StoredReplica::find(directory(&trio, 0), "A", &spec.config, START, &server.log_trust, logs);
        assert_eq!(stored.snapshot().is_some_and(|it| it.entry.index > 10), has_snapshot);
        assert_eq!(stored.complete(&server.log_trust, START).unwrap(), Some([1, last.term, last.index]));
        assert_eq!(filed(&trio, 0), (messages, 1));
    }
}

#[test]
fn purged_messages_leave_blocks_that_have_others_also_if_a_server_restarts() {
    let mut trio = Trio::new(config(""));
    // The first and the last block keep most of their messages.
    trio.publish(40);
    purge(&mut trio, "s.3");
    let below = PurgeRequest { seq: 2, ..PurgeRequest::default() };
    trio.lead(|leader, context| leader.stream().purge(&below, context)).unwrap();
    trio.pass(Duration::from_secs(1));
    trio.stop(1);
    trio.start(1);
    trio.pass(Duration::from_secs(310));
    // The last server encrypts its files.
    for (at, server) in trio.servers.iter().enumerate().take(2) {
        let bytes: Vec<u8> = server.disk.files().into_iter().flat_map(|(_, bytes)| bytes).collect();
        let text = String::from_utf8_lossy(&bytes);
        for number in 1..=40 {
            assert_eq!(text.contains(&payload(number)), number > 1 && number % 7 != 3, "{number} on server {at}");
        }
    }
    assert_eq!(trio.applied(1).store().state().msgs, 33);
}
