//! A member whose entries the leader's log no longer has gets the leader's state.

use std::time::Duration;

use jetstream::{Input, InputKind};
use jetstream_api::request::MsgDeleteRequest;
use jetstream_api::{ConsumerConfig, Nanos};
use raft_group::{HostInput, RaftLog, Settings};
use store_format::compression::is_compressed;

use crate::cluster::{START, config, consumer};
use crate::trio::{CREDIT, TICK, Trio, payload};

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
    trio.lead(|leader, context| leader.add_consumer(consumer("C", r#""ack_policy":"explicit""#), START, context))
        .unwrap();
    trio.publish(100);
    trio.pass(Duration::from_secs(2));
    assert!(is_compressed(&trio.servers[0].disk.contents(&Trio::block(23)).unwrap()));
    trio.start(2);
    let picture = trio.wait_until_equal();
    assert_eq!((picture.messages.len(), picture.consumers.len()), (500, 1));
    assert_eq!((trio.counts.fetched, trio.counts.distrusts), (1, [0; 3]));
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
fn a_transfer_ends_when_the_log_has_caught_up_first() {
    let mut trio = Trio::new(config(""));
    trio.late_responses = Some(Vec::new());
    trio.publish(40);
    trio.send(0, HostInput::SnapshotWanted);
    trio.pass(TICK);
    trio.cut_power(2);
    trio.narrow_link = Some(100);
    trio.start(2);
    trio.wait_until(|trio| trio.status(2).receiving.is_some());
    for response in trio.late_responses.take().unwrap() {
        trio.send(0, response);
    }
    trio.narrow_link = None;
    trio.pass(Duration::from_secs(2));
    assert_eq!((trio.status(0).sending, trio.status(2).receiving), (vec![], None));
    assert_eq!(trio.wait_until_equal().messages.len(), 40);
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

/// Returns a trio whose last server lacks 200 messages, and receives about five in a tick.
fn behind_a_narrow_link(storage: &str, raft: Settings) -> Trio {
    let raft = Settings { append_bytes_max: 500, ..raft };
    let mut trio = Trio::with_settings(config(&format!(r#""storage":"{storage}""#)), raft);
    trio.cut_power(2);
    trio.publish(200);
    trio.narrow_link = Some(600);
    trio.start(2);
    trio
}

/// Offers so many messages in each tick until the last server has caught up. Returns the longest time without an accepted one.
fn catch_up_beside(trio: &mut Trio, count: usize, mut each_tick: impl FnMut(&mut Trio)) -> Duration {
    let (mut held, mut longest) = (Duration::ZERO, Duration::ZERO);
    for _ in 0..1200 {
        if trio.has_last_caught_up() {
            return longest;
        }
        held = if trio.offer(count) { Duration::ZERO } else { held + TICK };
        longest = longest.max(held);
        each_tick(trio);
    }
    panic!("it has not caught up within a minute: {:?}", trio.counts);
}

#[test]
fn publishers_are_slowed_down_only_if_a_member_would_never_catch_up() {
    let impatient = || Settings { catch_up_period: Duration::from_secs(1), ..Settings::default() };
    let short_log = Settings { catch_up_period: Duration::from_secs(600), catch_up_bytes_max: 15_000, ..impatient() };
    assert_eq!(catch_up_beside(&mut behind_a_narrow_link("file", impatient()), 1, |_| {}), Duration::ZERO);
    for (storage, raft) in [("file", impatient()), ("memory", impatient()), ("file", short_log)] {
        let mut trio = behind_a_narrow_link(storage, raft);
        let held = catch_up_beside(&mut trio, 10, |_| {});
        assert!((TICK..=Duration::from_secs(2)).contains(&held), "{storage}: {held:?}");
        trio.narrow_link = None;
        trio.wait_until_equal();
        assert!((0..20).all(|_| trio.offer(10)), "{storage}: publishers are free again");
    }
}

#[test]
fn no_message_is_delivered_again_while_its_acknowledgement_may_wait_with_the_publishers() {
    let raft = Settings { catch_up_period: Duration::from_secs(1), ..Settings::default() };
    let mut trio = behind_a_narrow_link("file", raft);
    let config = consumer("C", r#""ack_policy":"explicit","max_ack_pending":1"#);
    let config = ConsumerConfig { ack_wait: Nanos::from(2 * TICK), ..config };
    trio.lead(|leader, context| leader.add_consumer(config, START, context)).unwrap();
    let subject = b"$JS.API.CONSUMER.MSG.NEXT.S.C";
    let pull = Input { kind: InputKind::Pull, subject, reply: b"r", headers: b"", payload: b"1000" };
    trio.lead(|leader, context| leader.stream().handle(&pull, context));
    // For each tick: whether it began with messages held back, and whether the first message was delivered in it.
    let ticks = [(); 100].map(|()| (!trio.offer(10), std::mem::take(&mut trio.sent).contains(&payload(1))));
    let while_held: Vec<bool> = ticks.windows(2).filter(|two| two[0].0 && two[1].0).map(|two| two[0].1).collect();
    assert!(ticks.iter().filter(|(_, is_delivered)| *is_delivered).count() > 3, "{ticks:?}");
    assert!(while_held.len() > 10 && !while_held.contains(&true), "{ticks:?}");
}

#[test]
fn a_member_that_receives_nothing_any_more_stops_slowing_down_publishers() {
    let raft = Settings { catch_up_period: Duration::from_secs(1), ..Settings::default() };
    let mut trio = behind_a_narrow_link("file", raft);
    assert!((0..100).any(|_| !trio.offer(10)));
    trio.narrow_link = Some(0);
    trio.pass(Duration::from_secs(6));
    assert!((0..20).all(|_| trio.offer(10)));
}

#[test]
fn nor_does_one_whose_replica_has_stopped() {
    let raft = Settings { catch_up_period: Duration::from_secs(1), ..Settings::default() };
    let claims = raft.claims.clone();
    let mut trio = behind_a_narrow_link("file", raft);
    assert!((0..100).any(|_| !trio.offer(10)));
    trio.fail_log(2);
    trio.narrow_link = None;
    trio.pass(Duration::from_secs(2));
    assert!(!claims.exist() && (0..20).all(|_| trio.offer(10)));
}

#[test]
fn erasures_wait_for_a_member_that_catches_up() {
    let raft = Settings::default();
    let claims = raft.claims.clone();
    let (mut trio, mut seq, mut is_claimed) = (behind_a_narrow_link("file", raft), 0, false);
    catch_up_beside(&mut trio, 2, |trio| {
        is_claimed |= claims.exist();
        seq += 1;
        let request = MsgDeleteRequest { seq, no_erase: false };
        trio.lead(|leader, context| leader.stream().delete_message(request, context)).unwrap();
    });
    trio.narrow_link = None;
    trio.wait_until_equal();
    assert_eq!((trio.counts.fetched, is_claimed), (1, true));
    trio.pass(Duration::from_secs(62));
    assert!(!claims.exist());
    let (server, secret) = (&trio.servers[0], payload(seq));
    let entries = server.log.states().into_iter().flat_map(|state| server.log.load(state).entries);
    let has_secret =
        |entry: raft_group::Entry| matches!(entry.payload, raft_group::Payload::Data(data) if contains(&data, &secret));
    assert!(trio.counts.log_erasures[0] > 0 && !entries.into_iter().any(has_secret));
    assert!(!server.disk.files().iter().any(|(_, bytes)| contains(bytes, &secret)));
}

#[test]
fn a_restart_does_not_keep_an_erased_message_in_the_log() {
    let mut trio = Trio::new(config(""));
    trio.publish(5);
    let request = MsgDeleteRequest { seq: 3, no_erase: false };
    trio.lead(|leader, context| leader.stream().delete_message(request, context)).unwrap();
    trio.wait_until_equal();
    trio.stop(1);
    assert_eq!(trio.counts.log_erasures[1], 0);
    trio.start(1);
    trio.wait_until(|trio| trio.counts.log_erasures[1] > 0);
    assert!(trio.servers[1].log.states().iter().all(|state| state.start.index == state.last));
}

#[test]
fn an_erased_message_leaves_blocks_and_logs_also_on_a_member_that_was_away() {
    check_erasure(false);
}

#[test]
fn a_message_that_was_removed_before_is_erased_on_every_replica() {
    check_erasure(true);
}

fn check_erasure(is_removed_before: bool) {
    let mut trio = Trio::new(config(""));
    trio.publish(5);
    if is_removed_before {
        let request = MsgDeleteRequest { seq: 3, no_erase: true };
        trio.lead(|leader, context| leader.stream().delete_message(request, context)).expect("it exists");
        trio.pass(Duration::from_secs(1));
    }
    trio.stop(1);
    let request = MsgDeleteRequest { seq: 3, no_erase: false };
    let deleted = trio.lead(|leader, context| leader.stream().delete_message(request, context));
    assert_eq!(deleted.is_err(), is_removed_before);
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

#[test]
fn all_replicas_in_memory_count_as_nats_server_does() {
    let mut trio = Trio::new(config(r#""storage":"memory""#));
    trio.lead(|leader, context| {
        for headers in ["", "NATS/1.0\r\nA: b\r\n\r\n"].map(str::as_bytes) {
            let kind = jetstream::InputKind::Publish;
            leader
                .stream()
                .handle(&jetstream::Input { kind, subject: b"s.a", reply: b"", headers, payload: b"v" }, context);
        }
    });
    let bytes = |trio: &mut Trio| {
        trio.pass(std::time::Duration::from_secs(3));
        [0, 1, 2].map(|at| trio.applied(at).store().state().bytes)
    };
    assert_eq!(bytes(&mut trio), [20 + 38; 3]);
    trio.stop(2);
    trio.start(2);
    assert_eq!(bytes(&mut trio), [20 + 38; 3], "after a snapshot");
}
