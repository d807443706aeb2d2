//! What a leader does while changes are in flight.

use jetstream::{InputKind, Purged};
use jetstream_api::request::{MsgDeleteRequest, PurgeRequest};
use jetstream_replica::{EntryId, LocalFault};

use crate::cluster::{Cluster, config, consumer};

fn publish(cluster: &mut Cluster, subject: &str, headers: &str) {
    cluster.handle(InputKind::Publish, (subject, "r"), headers, "");
}

/// The responses so far.
fn responses(cluster: &mut Cluster) -> String {
    cluster.sent.drain(..).filter(|sent| sent.to == "r").map(|sent| sent.payload).collect()
}

fn settled(cluster: &mut Cluster) -> String {
    cluster.settle();
    responses(cluster)
}

fn purge(cluster: &mut Cluster, filter: &str, seq: u64) -> Purged {
    let request = PurgeRequest { filter: filter.to_owned(), seq, keep: 0 };
    cluster.lead(|leader, context| leader.stream().purge(&request, context)).expect("allowed")
}

fn delete(cluster: &mut Cluster, seq: u64) {
    let request = MsgDeleteRequest { seq, no_erase: true };
    cluster.lead(|leader, context| leader.stream().delete_message(request, context)).expect("it exists");
}

#[test]
fn a_purge_is_counted_when_it_takes_effect() {
    let cluster = &mut Cluster::new(&config(r#""allow_rollup_hdrs":true"#), 1);
    publish(cluster, "s.a", "");
    publish(cluster, "s.b", "");
    cluster.settle();
    publish(cluster, "s.b", "Nats-Rollup: sub");
    publish(cluster, "s.a", "");
    let purges = [purge(cluster, "s.a", 0), purge(cluster, "", 1), purge(cluster, "", 10)];
    publish(cluster, "s.a", "");
    assert!(!cluster.stream().is_durable(purges[0].position));
    assert_eq!(cluster.stream().state(false).messages, 2);
    assert!(settled(cluster).ends_with(r#""seq":10}"#));
    assert_eq!(purges.map(|purged| cluster.stream().purged_msgs(purged)), [2, 0, 1]);
    assert_eq!(cluster.picture().state.msgs, 1);
}

#[test]
fn a_condition_waits_for_the_removal_of_its_message() {
    let removals: [fn(&mut Cluster); 3] =
        [|cluster| delete(cluster, 2), |cluster| _ = purge(cluster, "s.b", 0), |cluster| _ = purge(cluster, "s.b", 3)];
    for remove in removals {
        let cluster = &mut Cluster::new(&config(""), 1);
        publish(cluster, "s.a", "");
        publish(cluster, "s.b", "");
        settled(cluster);
        remove(cluster);
        publish(cluster, "s.b", "Nats-Expected-Last-Subject-Sequence: 2");
        assert!(responses(cluster).contains("10163"));
        publish(cluster, "s.a", "Nats-Expected-Last-Subject-Sequence: 1");
        publish(cluster, "s.a", "Nats-Expected-Last-Subject-Sequence: 1");
        assert!(responses(cluster).contains("wrong last sequence: 3"));
        assert_eq!(settled(cluster), r#"{"stream":"S","seq":3}"#);
        publish(cluster, "s.b", "Nats-Expected-Last-Subject-Sequence: 0");
        assert_eq!(settled(cluster), r#"{"stream":"S","seq":4}"#);
    }
}

#[test]
fn a_counter_starts_again_after_a_purge_in_flight() {
    let cluster = &mut Cluster::new(&config(r#""allow_msg_counter":true"#), 1);
    publish(cluster, "s.a", "Nats-Incr: 5");
    settled(cluster);
    purge(cluster, "s.a", 0);
    publish(cluster, "s.a", "Nats-Incr: 1");
    assert_eq!(settled(cluster), r#"{"stream":"S","seq":2,"val":"1"}"#);
}

#[test]
fn a_removal_in_flight_makes_room_once() {
    let cluster = &mut Cluster::new(&config(r#""discard":"new","max_msgs":2"#), 1);
    (0..3).for_each(|_| publish(cluster, "s.a", ""));
    assert!(responses(cluster).contains("maximum messages exceeded"));
    settled(cluster);
    purge(cluster, "", 2);
    cluster.propose();
    delete(cluster, 1);
    publish(cluster, "s.a", "");
    assert_eq!(responses(cluster), "");
    // The purge has taken the message that the deletion names.
    cluster.commit();
    publish(cluster, "s.a", "");
    assert!(responses(cluster).contains("maximum messages exceeded"));
    assert_eq!(settled(cluster), r#"{"stream":"S","seq":3}"#);
}

#[test]
fn the_ids_of_a_batch_that_was_taken_back_do_not_count_on_the_next_leader() {
    let cluster = &mut Cluster::new(&config(r#""allow_atomic":true"#), 1);
    publish(cluster, "s.a", "Nats-Msg-Id: first\r\nNats-Batch-Id: b\r\nNats-Batch-Sequence: 1");
    publish(cluster, "s.\x01", "Nats-Batch-Id: b\r\nNats-Batch-Sequence: 2\r\nNats-Batch-Commit: 1");
    assert!(settled(cluster).contains("the subject cannot be stored"));
    cluster.fail_over(0, 2);
    publish(cluster, "s.a", "Nats-Msg-Id: first");
    assert_eq!(settled(cluster), r#"{"stream":"S","seq":2}"#);
}

#[test]
fn a_batch_of_several_entries_is_stored_completely_or_not_at_all() {
    for (kept, msgs) in [(1, 1), (2, 3)] {
        let (cluster, payload) = (&mut Cluster::new(&config(r#""allow_atomic":true"#), 0), "x".repeat(530_000));
        for place in ["1", "2\r\nNats-Batch-Commit: 1"] {
            let headers = format!("Nats-Batch-Id: b\r\nNats-Batch-Sequence: {place}");
            cluster.handle(InputKind::Publish, ("s.a", ""), &headers, &payload);
        }
        cluster.propose();
        cluster.fail_over(kept, 0);
        publish(cluster, "s.b", "");
        cluster.propose();
        cluster.commit();
        assert_eq!((cluster.picture().state.msgs, cluster.cut_rounds), (msgs, u64::from(kept == 1)));
    }
}

#[test]
fn a_follower_responds_to_direct_gets() {
    let cluster = &mut Cluster::new(&config(""), 1);
    cluster.handle(InputKind::Publish, ("s.a", "r"), "", "it");
    assert_eq!(cluster.get_from_follower(r#"{"seq":1}"#), ["NATS/1.0 404 Message Not Found\r\n\r\n"]);
    cluster.settle();
    let found = cluster.get_from_follower(r#"{"last_by_subj":"s.a"}"#).concat();
    assert!(found.contains("Nats-Sequence: 1\r\n") && found.ends_with("it"), "{found}");
}

#[test]
fn a_stream_begins_at_its_first_sequence_and_a_new_consumer_stays_where_it_began() {
    for first_seq in [1, 50] {
        let cluster = &mut Cluster::new(&config(""), 1);
        cluster.stream().begin_at(first_seq).expect("it is recorded");
        cluster.settle();
        let (config, now) = (consumer("c", r#""ack_policy":"explicit","deliver_policy":"new""#), cluster.now().wall);
        cluster.lead(|leader, context| leader.add_consumer(config, now, context)).expect("it is recorded");
        publish(cluster, "s.a", "");
        assert_eq!(settled(cluster), format!(r#"{{"stream":"S","seq":{first_seq}}}"#));
        cluster.fail_over(0, 0);
        cluster.handle(
            InputKind::Pull,
            ("$JS.API.CONSUMER.MSG.NEXT.S.c", "pulled"),
            "",
            r#"{"batch":1,"no_wait":true}"#,
        );
        assert!(cluster.sent[0].reply.starts_with(&format!("$JS.ACK.S.c.1.{first_seq}.1.")), "{:?}", cluster.sent);
    }
}

#[test]
fn a_replica_skips_no_entry_and_a_leader_takes_only_its_own() {
    let cluster = &mut Cluster::new(&config(""), 1);
    let foreign = cluster.lead(|leader, context| leader.apply(EntryId { index: 2, term: 2 }, b"", context));
    assert!(matches!(foreign, Err(LocalFault::OtherLeader { index: 2 })));
    let gap = cluster.lead(|leader, context| leader.apply(EntryId { index: 3, term: 1 }, b"", context));
    assert!(matches!(gap, Err(LocalFault::OutOfOrder { got: 3, last: 1 })));
    let next = cluster.lead(|leader, context| leader.apply(EntryId { index: 2, term: 1 }, b"", context));
    assert!(matches!(next, Err(LocalFault::Stopped { .. })));
}
