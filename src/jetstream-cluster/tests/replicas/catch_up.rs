//! A member whose entries the leader's log no longer has gets the leader's state.

use std::time::Duration;

use jetstream_api::request::MsgDeleteRequest;
use raft_group::RaftLog;
use store::format::compression::is_compressed;

use crate::cluster::{START, config, consumer};
use crate::trio::{CREDIT, Trio, payload};

/// About what 100 messages take in blocks.
const HUNDRED_LEN: u64 = 10_200;

fn contains(bytes: &[u8], text: &str) -> bool {
    bytes.windows(text.len()).any(|part| part == text.as_bytes())
}

#[test]
fn only_what_a_member_lacks_is_sent_and_it_stores_that_in_its_own_form() {
    let mut trio = Trio::new(config(r#""compression":"s2""#));
    trio.publish(400);
    trio.stop(2);
    trio.lead(|leader, turn| leader.add_consumer(consumer("C", r#""ack_policy":"explicit""#), START, turn)).unwrap();
    trio.publish(100);
    trio.pass(Duration::from_secs(2));
    assert!(is_compressed(&trio.servers[0].disk.contents(&Trio::block(23)).unwrap()));
    trio.start(2);
    let picture = trio.wait_until_equal();
    assert_eq!((picture.messages.len(), picture.consumers.len()), (500, 1));
    assert_eq!((trio.counts.fetched, trio.counts.doubts), (1, [0; 3]));
    assert!(trio.counts.block_bytes.abs_diff(HUNDRED_LEN) < 300, "{:?}", trio.counts);
    assert!((CREDIT / 2..=CREDIT).contains(&trio.counts.in_transit_max), "{:?}", trio.counts);
    let files = trio.servers[2].disk.files();
    assert!(
        files
            .iter()
            .all(|(path, bytes)| !contains(bytes, "payload")
                && !contains(path.as_os_str().as_encoded_bytes(), "catch-up"))
    );
    assert!(trio.servers[2].disk.contents(&Trio::block(23)).unwrap().len() < 1200, "it is compressed");
    trio.cut_power(2);
    trio.start(2);
    assert_eq!(trio.wait_until_equal().messages, picture.messages);
    assert_eq!(trio.counts.fetched, 1);
}

#[test]
fn an_interrupted_transfer_resumes() {
    for server in [1, 2] {
        let mut trio = Trio::new(config(""));
        trio.stop(server);
        trio.publish(600);
        trio.cut_at = Some(4 * HUNDRED_LEN);
        trio.start(server);
        trio.wait_until(|trio| trio.cut_at.is_none());
        trio.pass(Duration::from_secs(2));
        assert_eq!(trio.status(0).sending, []);
        trio.start(server);
        assert_eq!(trio.wait_until_equal().messages.len(), 600);
        assert!(trio.counts.block_bytes < 7 * HUNDRED_LEN, "{:?}", trio.counts);
    }
}

#[test]
fn a_transfer_ends_although_the_stream_drops_its_blocks_meanwhile() {
    for storage in ["file", "memory"] {
        for limit in [r#""max_msgs":200"#, r#""max_msgs_per_subject":30"#] {
            let mut trio = Trio::new(config(&format!(r#""storage":"{storage}",{limit}"#)));
            trio.publish(50);
            trio.cut_power(1);
            trio.publish(300);
            trio.load = 5;
            trio.start(1);
            let picture = trio.wait_until_equal();
            assert!(picture.state.first_seq > 350, "all that the transfer began with has left: {:?}", picture.state);
            assert_eq!(trio.counts.fetched, 1, "{storage} {limit}");
            trio.publish(50);
            trio.wait_until_equal();
        }
    }
}

#[test]
fn an_erased_message_leaves_blocks_and_logs_also_on_a_member_that_was_away() {
    let mut trio = Trio::new(config(""));
    trio.publish(5);
    trio.stop(1);
    let request = MsgDeleteRequest { seq: 3, no_erase: false };
    trio.lead(|leader, turn| leader.stream().delete_message(request, turn)).unwrap();
    let holds = |trio: &Trio, at: usize| {
        let (server, secret) = (&trio.servers[at], payload(3));
        let logs = server.log.states().into_iter().map(|state| server.log.load(state));
        let is_logged = logs
            .flat_map(|log| log.entries)
            .any(|entry| matches!(entry.payload, raft_group::Payload::Data(data) if contains(&data, &secret)));
        is_logged || server.disk.files().iter().any(|(_, bytes)| contains(bytes, &secret))
    };
    assert!(holds(&trio, 0) && holds(&trio, 1));
    trio.pass(Duration::from_secs(62));
    trio.start(1);
    trio.wait_until_equal();
    trio.pass(Duration::from_secs(62));
    assert!(!(0..3).any(|at| holds(&trio, at)));
    assert_eq!(trio.counts.log_erasures, [1; 3]);
}
