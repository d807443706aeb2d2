//! Replicas find damage and differences, and repair them from each other.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::Rng;
use disk::{CrashOutcome, Disk, Operation};
use jetstream::{Input, InputKind};
use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, PurgeRequest};
use jetstream_api::{ConsumerConfig, Nanos, PubAckResponse};
use raft_group::{BootstrapServer, DataLossCause, GroupId, RaftLog, Settings, TrustRecord};
use store::Removal;

use crate::cluster::{START, config, consumer, text};
use crate::seeds;
use crate::trio::{Trio, payload};

/// Three replicas of 100 messages, none of which is in memory.
fn filled() -> Trio {
    let mut trio = Trio::new(config(""));
    trio.publish(100);
    trio.pass(Duration::from_secs(11));
    trio
}

/// Damages the record of a message. All three have it at the same place, which the first server's plain file shows.
fn damage(trio: &Trio, seq: u64, servers: &[usize]) {
    let wanted = payload(seq);
    let find = |number| {
        let bytes = trio.servers[0].disk.contents(&Trio::block(number))?;
        Some((number, bytes.windows(wanted.len()).position(|part| part == wanted.as_bytes())?))
    };
    let (number, offset) = (1..20).find_map(find).expect("the message is in a block");
    servers.iter().for_each(|at| assert!(trio.servers[*at].disk.flip(&Trio::block(number), offset + 20, 4)));
}

fn scrub(trio: &mut Trio, at: usize) {
    if let Some(applied) = trio.servers[at].replica.as_mut().and_then(|replica| replica.applied_mut()) {
        applied.store_mut().scrub(u64::MAX).expect("the disk works");
    }
}

#[test]
fn each_replica_gets_the_records_that_it_lacks_although_none_has_all() {
    let mut trio = filled();
    (0..3).for_each(|at| trio.stop(at));
    damage(&trio, 5, &[0, 1]);
    damage(&trio, 6, &[1, 2]);
    damage(&trio, 100, &[0, 2]);
    (0..3).for_each(|at| trio.start(at));
    (0..3).for_each(|at| scrub(&mut trio, at));
    assert_eq!([0, 1, 2].map(|at| trio.status(at).damaged_msgs), [2; 3]);
    trio.wait_until_equal();
    for at in 0..3 {
        trio.cut_power(at);
        trio.start(at);
        let picture = trio.wait_until_equal();
        assert!(
            picture
                .messages
                .iter()
                .map(|message| message.payload.clone())
                .eq((1..=100).map(|seq| payload(seq).into_bytes()))
        );
        assert!(trio.servers[at].disk.exists(Path::new("/data/nats-rs/A/streams/S/quarantine/1-1.blk")).unwrap());
    }
    assert_eq!((trio.counts.fetched, trio.counts.distrusts), (0, [0; 3]));
}

#[test]
fn a_replica_whose_last_block_does_not_fit_its_snapshot_still_supplies_the_others() {
    let mut trio = filled();
    (0..3).for_each(|at| trio.stop(at));
    damage(&trio, 5, &[0, 2]);
    let disk = trio.servers[1].disk.clone();
    let (last, bytes) = (1..20).rev().find_map(|it| Some((it, disk.contents(&Trio::block(it))?))).unwrap();
    disk.flip(&Trio::block(last), bytes.len() - 1, 1);
    (0..3).for_each(|at| trio.start(at));
    assert_eq!(trio.wait_until_equal().messages.len(), 100);
}

#[test]
fn an_erased_message_does_not_stay_in_the_copy_of_a_repaired_block() {
    let mut trio = filled();
    damage(&trio, 5, &[1]);
    scrub(&mut trio, 1);
    trio.wait_until_equal();
    let copies = |trio: &Trio| {
        let (files, secret) = (trio.servers[1].disk.files(), payload(6));
        files.iter().filter(|(_, bytes)| bytes.windows(secret.len()).any(|part| part == secret.as_bytes())).count()
    };
    assert_eq!(copies(&trio), 2);
    let request = MsgDeleteRequest { seq: 6, no_erase: false };
    trio.lead(|leader, context| leader.stream().delete_message(request, context)).unwrap();
    trio.pass(Duration::from_secs(124));
    assert_eq!(copies(&trio), 0);
}

#[test]
fn a_message_stays_deleted_if_its_deletion_finds_it_damaged() {
    let mut trio = filled();
    trio.cut_power(2);
    damage(&trio, 5, &[0, 1]);
    damage(&trio, 6, &[0]);
    let request = MsgDeleteRequest { seq: 5, no_erase: true };
    trio.drops_supplies = true;
    trio.lead(|leader, context| leader.stream().delete_message(request, context)).unwrap();
    trio.pass(Duration::from_secs(1));
    assert_eq!([0, 1].map(|at| trio.status(at).damaged_msgs), [1, 0]);
    trio.drops_supplies = false;
    trio.start(2);
    assert!(trio.wait_until_equal().messages.iter().map(|message| message.seq).eq((1..=100).filter(|seq| *seq != 5)));
}

#[test]
fn a_consumer_skips_no_message_that_is_damaged_on_the_leader() {
    let mut trio = filled();
    damage(&trio, 30, &[0]);
    trio.lead(|leader, context| leader.add_consumer(consumer("C", r#""ack_policy":"none""#), START, context)).unwrap();
    trio.sent.clear();
    let pull = Input {
        kind: InputKind::Pull,
        subject: b"$JS.API.CONSUMER.MSG.NEXT.S.C",
        reply: b"r",
        headers: b"",
        payload: b"100",
    };
    for _ in 0..2 {
        trio.lead(|leader, context| leader.stream().handle(&pull, context));
        trio.pass(Duration::from_secs(1));
    }
    assert_eq!((1..=100).find(|seq| !trio.sent.contains(&payload(*seq))), None);
}

#[test]
fn a_direct_get_never_takes_a_damaged_message_for_a_deleted_one() {
    for (at, request) in [(0, r#"{"seq":30}"#), (1, r#"{"seq":30}"#), (1, r#"{"seq":30,"next_by_subj":"s.2"}"#)] {
        let mut trio = filled();
        damage(&trio, 30, &[at]);
        assert_eq!(trio.get(at, request), "NATS/1.0 503\r\n\r\n");
        trio.pass(Duration::from_secs(2));
        assert!(trio.get(at, request).contains("Nats-Sequence: 30\r\n"));
    }
}

#[test]
fn a_leader_neither_denies_nor_overwrites_a_message_that_it_is_fetching() {
    let mut trio = Trio::new(config(""));
    let publish = |trio: &mut Trio, headers: &[u8]| {
        let input = Input {
            kind: InputKind::Publish,
            subject: b"s.key",
            reply: b"r",
            headers,
            payload: &payload(1).into_bytes(),
        };
        trio.sent.clear();
        trio.lead(|leader, context| leader.stream().handle(&input, context));
    };
    publish(&mut trio, b"");
    trio.publish(100);
    trio.pass(Duration::from_secs(11));
    // The second server cannot help, and the one that can is away.
    damage(&trio, 1, &[0, 1]);
    trio.stop(2);
    scrub(&mut trio, 0);
    let request = MsgGetRequest { last_by_subj: "s.key".to_owned(), ..MsgGetRequest::default() };
    assert_eq!(trio.lead(|leader, _| leader.stream().message(&request)).unwrap_err().code, 503);
    publish(&mut trio, b"NATS/1.0\r\nNats-Expected-Last-Subject-Sequence: 0\r\n\r\n");
    assert!(trio.sent.concat().contains("\"error\""), "{:?}", trio.sent);
    trio.start(2);
    assert_eq!(trio.wait_until_equal().messages.len(), 101);
}

#[test]
fn a_group_that_begins_again_from_damaged_blocks_gets_their_records_from_the_earlier_replicas() {
    for is_restarted in [false, true] {
        let mut trio = filled();
        damage(&trio, 30, &[0, 1]);
        if is_restarted {
            trio.stop(0);
            trio.cut_power(2);
            let disk = trio.servers[0].disk.clone();
            let (last, bytes) = (1..20).rev().find_map(|it| Some((it, disk.contents(&Trio::block(it))?))).unwrap();
            disk.insert(&Trio::block(last), &bytes[..bytes.len() / 2]);
            disk.remove_file(&Trio::block(1)).unwrap();
            for at in [0, 2] {
                let server = &mut trio.servers[at];
                let data_loss =
                    TrustRecord::Untrusted(server.log.states()[0].identity.peer, DataLossCause::MachineRestarted);
                server.log_trust.record(&[data_loss]).unwrap();
                trio.start(at);
            }
        }
        let bootstrap_server = BootstrapServer {
            server: trio.servers[0].log_trust.server(),
            incarnation: trio.servers[0].log_trust.incarnation(),
        };
        let assignment = Arc::make_mut(&mut trio.spec.assignment);
        assignment.rebootstrap(&assignment.clone(), GroupId(11), bootstrap_server);
        trio.servers.iter_mut().flat_map(|it| &mut it.replica).for_each(|it| it.handle_spec(trio.spec.clone()));
        assert_eq!(trio.wait_until_equal().messages.len(), 100);
    }
}

#[test]
fn a_repair_leaves_no_message_that_a_limit_has_removed_elsewhere() {
    let mut trio = Trio::new(config(r#""max_msgs":100"#));
    trio.publish(100);
    trio.pass(Duration::from_secs(11));
    damage(&trio, 50, &[0, 1]);
    trio.stop(2);
    scrub(&mut trio, 1);
    // Without message 50 there is room for another one, so the first stays. The deletion then makes that permanent.
    trio.publish(1);
    trio.lead(|leader, context| leader.stream().delete_message(MsgDeleteRequest { seq: 99, no_erase: true }, context))
        .unwrap();
    trio.start(2);
    let picture = trio.wait_until_equal();
    assert_eq!((picture.state.msgs, picture.has(1), picture.has(50), trio.counts.distrusts), (99, false, true, [0; 3]));
}

fn purge(trio: &mut Trio, subject: &str, keep: u64) {
    let request = PurgeRequest { filter: subject.to_owned(), keep, ..PurgeRequest::default() };
    trio.lead(|leader, context| leader.stream().purge(&request, context)).expect("the request is valid");
}

#[test]
fn a_transfer_does_not_overwrite_the_last_copy_of_a_member_that_has_missed_a_purge() {
    let mut trio = filled();
    trio.stop(2);
    trio.publish(100);
    trio.pass(Duration::from_secs(11));
    damage(&trio, 30, &[0, 1]);
    (0..2).for_each(|at| scrub(&mut trio, at));
    purge(&mut trio, "s.3", 0);
    trio.start(2);
    let picture = trio.wait_until_equal();
    assert_eq!((picture.has(30), picture.has(31), trio.counts.fetched > 0), (true, false, true));
}

#[test]
fn a_surplus_is_found_on_a_later_page_of_the_list() {
    let mut trio = Trio::new(config(""));
    trio.publish(300);
    trio.pass(Duration::from_secs(11));
    damage(&trio, 283, &[1]);
    trio.drops_supplies = true;
    scrub(&mut trio, 1);
    // The second server counts without message 283, so it keeps 276. The 39 gaps before that fill two pages.
    purge(&mut trio, "s.3", 3);
    assert_eq!([0, 1].map(|at| trio.applied(at).store().contains(276)), [false, true]);
    trio.drops_supplies = false;
    let picture = trio.wait_until_equal();
    assert_eq!((picture.has(276), picture.has(283), trio.counts.distrusts), (false, true, [0; 3]));
    assert!(trio.counts.continued_lists >= 2);
}

#[test]
fn a_surplus_is_found_after_a_message_that_was_lost_earlier() {
    let mut trio = Trio::new(config(r#""max_msgs":100"#));
    trio.publish(100);
    trio.pass(Duration::from_secs(11));
    damage(&trio, 1, &[0, 1, 2]);
    (0..3).for_each(|at| scrub(&mut trio, at));
    trio.wait_until(|trio| (0..3).all(|at| trio.status(at).lost.contains(1)));
    trio.wait_until_equal();
    trio.publish(3);
    trio.pass(Duration::from_secs(20));
    damage(&trio, 50, &[1]);
    trio.drops_supplies = true;
    scrub(&mut trio, 1);
    assert_eq!(trio.status(1).damaged_msgs, 1);
    trio.publish(1);
    trio.lead(|leader, context| leader.stream().delete_message(MsgDeleteRequest { seq: 99, no_erase: true }, context))
        .unwrap();
    assert_eq!(
        [0, 1, 2].map(|at| (trio.applied(at).store().contains(4), trio.status(at).lost.len())),
        [(false, 1), (true, 1), (false, 1)]
    );
    trio.drops_supplies = false;
    let picture = trio.wait_until_equal();
    assert_eq!((picture.has(4), picture.has(5), picture.has(50), trio.counts.distrusts), (false, true, true, [0; 3]));
}

#[test]
fn a_limit_takes_no_other_message_in_place_of_a_damaged_one() {
    let mut trio = Trio::new(config(r#""max_msgs_per_subject":14"#));
    trio.publish(98);
    trio.pass(Duration::from_secs(11));
    damage(&trio, 1, &[1]);
    trio.publish(1);
    let picture = trio.wait_until_equal();
    assert_eq!((picture.has(1), picture.has(8), trio.counts.distrusts), (false, true, [0; 3]));
}

#[test]
fn a_new_leader_delivers_again_what_is_damaged_on_its_disk() {
    let mut trio = filled();
    let config = ConsumerConfig { ack_wait: Nanos::from_secs(20), ..consumer("C", r#""ack_policy":"explicit""#) };
    trio.lead(|leader, context| leader.add_consumer(config, START, context)).unwrap();
    let subject = b"$JS.API.CONSUMER.MSG.NEXT.S.C";
    let pull = Input { kind: InputKind::Pull, subject, reply: b"r", headers: b"", payload: b"100" };
    trio.lead(|leader, context| leader.stream().handle(&pull, context));
    trio.pass(Duration::from_secs(11));
    for seq in [1, 30] {
        damage(&trio, seq, &[1, 2]);
    }
    trio.stop(0);
    trio.leader();
    trio.start(0);
    trio.pass(Duration::from_secs(12));
    trio.sent.clear();
    trio.lead(|leader, context| leader.stream().handle(&pull, context));
    trio.pass(Duration::from_secs(1));
    assert_eq!((1..=100).find(|seq| !trio.sent.contains(&payload(*seq))), None);
}

/// Three replicas, whose consumer has delivered five messages.
fn delivering(policy: &str) -> Trio {
    let mut trio = Trio::new(config(""));
    trio.publish(5);
    let policy = format!(r#""ack_policy":"{policy}""#);
    let config = ConsumerConfig { ack_wait: Nanos::from_secs(5), ..consumer("C", &policy) };
    trio.lead(|leader, context| leader.add_consumer(config, START, context)).expect("the consumer is valid");
    pull_five(&mut trio);
    trio
}

fn pull_five(trio: &mut Trio) {
    let subject = b"$JS.API.CONSUMER.MSG.NEXT.S.C";
    let pull = Input { kind: InputKind::Pull, subject, reply: b"r", headers: b"", payload: b"5" };
    trio.sent.clear();
    trio.lead(|leader, context| leader.stream().handle(&pull, context));
    trio.pass(Duration::from_secs(1));
}

#[test]
fn a_new_leader_whose_clock_is_behind_delivers_again_after_the_usual_wait() {
    let mut trio = delivering("explicit");
    trio.stop(0);
    trio.clock_lag = Duration::from_secs(3600);
    trio.leader();
    pull_five(&mut trio);
    assert!(!trio.sent.contains(&payload(1)));
    trio.pass(Duration::from_secs(5));
    assert!(trio.sent.contains(&payload(1)));
}

#[test]
fn an_acknowledgement_of_a_deleted_message_covers_the_earlier_ones() {
    let mut trio = delivering("all");
    let request = MsgDeleteRequest { seq: 3, no_erase: true };
    trio.lead(|leader, context| leader.stream().delete_message(request, context)).unwrap();
    let subject = b"$JS.ACK.S.C.1.3.3.0.2";
    let ack = Input { kind: InputKind::Ack, subject, reply: b"r", headers: b"", payload: b"+ACK" };
    trio.lead(|leader, context| leader.stream().handle(&ack, context));
    trio.pass(Duration::from_secs(1));
    let (_, consumer) = trio.applied(1).consumers().next().unwrap();
    assert_eq!(Vec::from_iter(consumer.state().pending.keys().copied()), [4, 5]);
}

#[test]
fn a_record_is_lost_only_when_every_replica_has_found_it_damaged() {
    let mut trio = filled();
    damage(&trio, 41, &[0, 1]);
    damage(&trio, 40, &[0, 1, 2]);
    trio.stop(2);
    scrub(&mut trio, 1);
    trio.pass(Duration::from_secs(10));
    assert_eq!([0, 1].map(|at| (trio.status(at).damaged_msgs, trio.status(at).lost.len())), [(2, 0); 2]);
    trio.cut_power(1);
    [1, 2].into_iter().for_each(|at| trio.start(at));
    let picture = trio.wait_until_equal();
    assert_eq!((picture.state.msgs, picture.has(40), picture.has(41)), (99, false, true));
    trio.pass(Duration::from_secs(1));
    trio.cut_power(0);
    trio.start(0);
    trio.publish(1);
    trio.pass(Duration::from_secs(5));
    (0..3).for_each(|at| assert_eq!(Vec::from_iter(trio.status(at).lost.iter()), [40], "server {at}"));
    assert_eq!(trio.counts.distrusts, [0; 3]);
}

#[test]
fn a_replica_that_differs_is_replaced_even_if_it_leads() {
    for at in 0..3 {
        let mut trio = filled();
        let digest = trio.status(at).digest.expect("a check has followed the messages");
        assert_eq!(Vec::from_iter(trio.status(at).peers.iter().map(|peer| peer.1)), [digest; 2]);
        trio.applied(at).store_mut().remove(50, Removal::Tombstone).unwrap();
        trio.publish(1);
        assert_eq!(trio.wait_until_equal().messages.len(), 101);
        assert_eq!(trio.counts.distrusts, [0, 1, 2].map(|server| u64::from(server == at)));
        trio.pass(Duration::from_secs(5));
        let before = trio.applied(0).last();
        trio.pass(Duration::from_secs(10));
        assert_eq!(trio.applied(0).last(), before, "an idle stream has no checks");
    }
}

#[test]
fn any_damage_to_the_files_of_one_replica_heals() {
    for seed in 0..seeds(16) {
        let (rng, at) = (&mut Rng::seeded(seed), (seed % 3) as usize);
        let mut trio = Trio::new(config(["", r#""compression":"s2""#][(seed / 3 % 2) as usize]));
        trio.publish(80);
        if rng.below(2) == 0 {
            trio.stop(at)
        } else {
            trio.cut_power(at)
        }
        let (disk, odds) = (trio.servers[at].disk.clone(), 1 + rng.below(6));
        for (path, bytes) in disk.files().into_iter().filter(|(path, _)| path.starts_with("/data")) {
            let offset = rng.below(bytes.len().max(1) as u64) as usize;
            match rng.below(3 * odds) {
                0 => _ = disk.flip(&path, offset, 1 << rng.below(8)),
                1 => disk.insert(&path, &bytes[..offset]),
                2 => disk.remove_file(&path).unwrap(),
                _ => {}
            }
        }
        if seed % 8 == 7 {
            disk.remove_tree(Path::new("/data/jetstream/A/streams/S")).unwrap();
        }
        eprintln!("seed {seed}");
        trio.start(at);
        scrub(&mut trio, at);
        assert_eq!(trio.wait_until_equal().messages.len(), 80, "seed {seed}");
        trio.cut_power(at);
        trio.start(at);
        scrub(&mut trio, at);
        assert_eq!(trio.status(at).damaged_msgs, 0, "seed {seed}");
        trio.wait_until_equal();
    }
}

#[test]
fn the_replica_that_stays_alone_is_repaired_before_the_others_leave() {
    for last in 0..3 {
        let mut trio = filled();
        damage(&trio, 5, &[last]);
        Arc::make_mut(&mut trio.spec.assignment).reassign(vec![trio.servers[last].log_trust.server()], Vec::new());
        let replicas = trio.servers.iter_mut().filter_map(|server| server.replica.as_mut());
        replicas.for_each(|replica| replica.handle_spec(trio.spec.clone()));
        trio.wait_until(|trio| trio.spec.assignment.reported_membership().is_some_and(|it| it.members.len() == 1));
        scrub(&mut trio, last);
        assert_eq!(trio.applied(last).store().state().msgs, 100, "server {last}");
    }
}

#[test]
fn the_replica_that_stays_alone_pauses_between_its_blocks_while_clients_write() {
    let mut trio = filled();
    let last = trio.leader();
    Arc::make_mut(&mut trio.spec.assignment).reassign(vec![trio.servers[last].log_trust.server()], Vec::new());
    let replicas = trio.servers.iter_mut().filter_map(|server| server.replica.as_mut());
    replicas.for_each(|replica| replica.handle_spec(trio.spec.clone()));
    let read: Vec<u64> = std::iter::from_fn(|| trio.offer(1).then(|| trio.last_copy_check(last))?)
        .map(|progress| progress.done_bytes)
        .take(20)
        .collect();
    assert!((4..20).contains(&read.len()) && read.is_sorted_by(|one, next| one < next), "{read:?}");
    assert!(trio.spec.assignment.reported_membership().is_some_and(|it| it.members.len() == 1));
}

#[test]
fn a_leader_whose_log_fails_sends_an_error_for_each_message_in_flight() {
    let mut trio = Trio::new(config(""));
    let leader = trio.leader();
    (0..2).for_each(|_| trio.publish_at(leader));
    trio.fail_log(leader);
    let responses = trio.sent.iter().map(|text| PubAckResponse::decode(text.as_bytes()).unwrap().error);
    assert_eq!(responses.map(|error| error.is_some_and(|it| it.leaves_outcome_open())).collect::<Vec<_>>(), [true; 2]);
}

#[test]
fn the_last_member_continues_alone_although_it_is_in_doubt() {
    for count in [3, 100] {
        let mut trio = Trio::new(config(""));
        trio.publish(count);
        let server = &mut trio.servers[0];
        let data_loss = TrustRecord::Untrusted(server.log.states()[0].identity.peer, DataLossCause::MachineRestarted);
        server.log_trust.record(&[data_loss]).unwrap();
        Arc::make_mut(&mut trio.spec.assignment).reassign(vec![server.log_trust.server()], Vec::new());
        trio.spec.is_standalone = true;
        (0..3).for_each(|at| trio.cut_power(at));
        trio.start(0);
        trio.wait_until(|trio| trio.standalone_msgs.is_some());
        assert_eq!(trio.standalone_msgs, Some(count));
    }
}

#[test]
fn files_that_a_rescue_has_forgotten_are_set_aside_before_a_snapshot_replaces_them() {
    let mut trio = filled();
    trio.publish(3);
    (0..3).for_each(|at| trio.cut_power(at));
    // The first server starts again without the stream's files.
    trio.servers[0].log = raft_group::MemoryLog::simulated();
    let directory = store::StoreDirectory::new(Arc::new(trio.servers[0].disk.clone()), Path::new("/data"), None);
    directory.delete_stream("A", "S").unwrap();
    (0..3).for_each(|at| trio.start(at));
    let bootstrap_server = BootstrapServer {
        server: trio.servers[0].log_trust.server(),
        incarnation: trio.servers[0].log_trust.incarnation(),
    };
    let assignment = Arc::make_mut(&mut trio.spec.assignment);
    assignment.rescue(10, GroupId(10));
    assignment.rebootstrap(&assignment.clone(), GroupId(11), bootstrap_server);
    trio.servers.iter_mut().flat_map(|it| &mut it.replica).for_each(|it| it.handle_spec(trio.spec.clone()));
    assert_eq!(trio.wait_until_equal().messages.len(), 0);

    let block =
        |number| Path::new("/data/nats-rs/set-aside/1").join(Trio::block(number).strip_prefix("/data").unwrap());
    let kept: Vec<u8> = (1..20).filter_map(|number| trio.servers[1].disk.contents(&block(number))).flatten().collect();
    let kept = String::from_utf8_lossy(&kept);
    assert_eq!((1..=103).find(|seq| !kept.contains(&payload(*seq))), None);
    assert!(trio.servers[2].disk.exists(&block(1)).unwrap());
}

/// Restarts all servers, so that they elect a leader in a later term.
fn elect_again(trio: &mut Trio) {
    (0..3).for_each(|at| trio.cut_power(at));
    (0..3).for_each(|at| trio.start(at));
    trio.leader();
}

#[test]
fn a_replica_with_another_history_is_set_aside_and_rebuilt() {
    // The messages and the elections that only the second server remembers, and the messages of the others after their restore.
    let cases = [(8, 0, 3), (3, 0, 8), (1, 0, 0), (8, 1, 3), (3, 1, 8), (8, 3, 3), (2, 3, 8)];
    for ((lost, elections, new), restarts) in cases.into_iter().flat_map(|case| [(case, false), (case, true)]) {
        let case = format!("{lost} lost, {elections} elections, {new} new, {restarts}");
        let mut trio = Trio::new(config(""));
        trio.publish(2);
        trio.pass(Duration::from_millis(200));
        let images =
            [0, 2].map(|at| (at, trio.servers[at].disk.after_crash(CrashOutcome::Kept), trio.servers[at].log.clone()));
        (0..elections).for_each(|_| elect_again(&mut trio));
        trio.publish(lost);
        trio.pass(Duration::from_millis(200));
        trio.stop(1);
        for (at, disk, log) in images {
            (trio.servers[at].disk, trio.servers[at].log) = (disk, log);
            trio.start(at);
        }
        trio.leader();
        trio.publish(new);
        if restarts {
            [0, 2].into_iter().for_each(|at| trio.cut_power(at));
            [0, 2].into_iter().for_each(|at| trio.start(at));
            trio.leader();
        }
        trio.start(1);
        trio.wait_until(|trio| trio.counts.distrusts[1] > 0);
        assert_eq!(trio.wait_until_equal().messages.len() as u64, 2 + new, "{case}");
        assert_eq!(trio.counts.distrusts, [0, 1, 0], "{case}");

        let block =
            |number| Path::new("/data/nats-rs/set-aside/1").join(Trio::block(number).strip_prefix("/data").unwrap());
        let kept: Vec<u8> = (1..9).filter_map(|it| trio.servers[1].disk.contents(&block(it))).flatten().collect();
        let kept = String::from_utf8_lossy(&kept);
        assert_eq!((1..=2 + lost).find(|seq| !kept.contains(&payload(*seq))), None, "{case}");
    }
}

/// Restores two servers, which then store 3 messages. The second one returns with more elections and 100 compacted messages.
fn elect_after_a_restore(clock_lag: Duration) -> Trio {
    let mut trio = Trio::new(config(""));
    trio.publish(2);
    trio.pass(Duration::from_millis(200));
    let images =
        [0, 2].map(|at| (at, trio.servers[at].disk.after_crash(CrashOutcome::Kept), trio.servers[at].log.clone()));
    (0..3).for_each(|_| elect_again(&mut trio));
    trio.publish(100);
    trio.pass(Duration::from_millis(200));
    trio.stop(1);
    trio.clock_lag = clock_lag;
    for (at, disk, log) in images {
        (trio.servers[at].disk, trio.servers[at].log) = (disk, log);
        trio.start(at);
    }
    trio.publish(3);
    [0, 2].into_iter().for_each(|at| trio.stop(at));
    [1, 2].into_iter().for_each(|at| trio.start(at));
    trio
}

#[test]
fn a_lost_history_wins_no_election_although_it_has_had_more() {
    let mut trio = elect_after_a_restore(Duration::ZERO);
    trio.start(0);
    assert_ne!(trio.leader(), 1);
    trio.wait_until(|trio| trio.counts.distrusts[1] > 0);
    assert_eq!(trio.wait_until_equal().messages.len(), 5);
    assert!(trio.servers[1].disk.exists(Path::new("/data/nats-rs/set-aside/1/jetstream/A/streams/S")).unwrap());
}

#[test]
fn a_restored_quorum_whose_clocks_went_back_keeps_a_copy_of_its_history_if_a_compacted_log_wins() {
    let mut trio = elect_after_a_restore(Duration::from_secs(3600));
    // The log with the latest term wins. Its lineage shows each of the others that they have another history.
    // Only a meta leader, which these three lack, then bootstraps the group again.
    trio.wait_until(|trio| trio.counts.distrusts[2] > 0);
    trio.start(0);
    trio.wait_until(|trio| trio.counts.distrusts[0] > 0);
    trio.pass(Duration::from_secs(1));
    assert_eq!(trio.counts.distrusts[1], 0);
    assert_eq!(trio.applied(1).store().state().msgs, 102);
    let block = Path::new("/data/nats-rs/set-aside/1").join(Trio::block(1).strip_prefix("/data").unwrap());
    let kept = trio.servers[0].disk.contents(&block).expect("the store is set aside");
    assert!(String::from_utf8_lossy(&kept).contains(&payload(105)), "it lacks the last message after the restore");
    assert!(trio.servers[2].disk.exists(&block).unwrap());
}

#[test]
fn a_lost_history_is_set_aside_although_the_others_have_compacted_their_logs() {
    // The messages that the restore takes, and whether the log of the returning server is untrusted too.
    for (lost, is_untrusted) in [(0, false), (0, true), (5, false), (5, true)] {
        let case = format!("{lost} lost, {is_untrusted}");
        let mut trio = Trio::new(config(""));
        trio.publish(2);
        trio.pass(Duration::from_millis(200));
        let images =
            [0, 2].map(|at| (at, trio.servers[at].disk.after_crash(CrashOutcome::Kept), trio.servers[at].log.clone()));
        trio.publish(lost);
        trio.pass(Duration::from_millis(200));
        trio.cut_power(1);
        for (at, disk, log) in images {
            (trio.servers[at].disk, trio.servers[at].log) = (disk, log);
            trio.start(at);
        }
        trio.publish(100);
        [0, 2].into_iter().for_each(|at| trio.stop(at));
        [0, 2].into_iter().for_each(|at| trio.start(at));
        trio.leader();
        if is_untrusted {
            let server = &mut trio.servers[1];
            let peer = raft_group::RaftLog::states(&server.log)[0].identity.peer;
            let record = raft_group::TrustRecord::Untrusted(peer, raft_group::DataLossCause::FileDamaged);
            server.log_trust.record(&[record]).unwrap();
        }
        trio.start(1);
        trio.pass(Duration::from_secs(2));
        assert_eq!(trio.wait_until_equal().messages.len(), 102, "{case}");

        let block = Path::new("/data/nats-rs/set-aside/1").join(Trio::block(1).strip_prefix("/data").unwrap());
        let kept = trio.servers[1].disk.contents(&block);
        let has_last = kept.map(|kept| String::from_utf8_lossy(&kept).contains(&payload(2 + lost)));
        assert_eq!(has_last, (lost > 0).then_some(true), "{case}");
    }
}

#[test]
fn histories_get_their_own_terms_although_the_clocks_were_ahead_before_the_images() {
    let mut trio = Trio::new(config(""));
    trio.pass(Duration::from_secs(1));
    elect_again(&mut trio);
    trio.pass(Duration::from_millis(200));
    trio.clock_lag = Duration::from_secs(3600);
    let images =
        [0, 1, 2].map(|at| (trio.servers[at].disk.after_crash(CrashOutcome::Kept), trio.servers[at].log.clone()));
    let terms = [0, 1].map(|_| {
        for (at, (disk, log)) in images.iter().enumerate() {
            (trio.servers[at].disk, trio.servers[at].log) = (disk.after_crash(CrashOutcome::Kept), log.clone());
        }
        elect_again(&mut trio);
        let leader = trio.leader();
        trio.with(leader, |replica, _, _| replica.group().map(raft_group::RaftGroup::term))
    });
    assert_ne!(terms[0], terms[1]);
}

#[test]
fn an_update_syncs_the_metadata_only_if_entries_are_synced_and_a_power_cut_keeps_the_messages() {
    for syncs_entries in [true, false] {
        let mut trio = Trio::with_settings(config(""), Settings { syncs_entries, ..Settings::default() });
        trio.publish(100);
        trio.pass(Duration::from_secs(11));
        let before = trio.servers[1].disk.history().len();
        trio.spec.config = Arc::new(config(r#""description":"changed""#));
        trio.spec.config_version += 1;
        for replica in trio.servers.iter_mut().filter_map(|server| server.replica.as_mut()) {
            replica.handle_spec(trio.spec.clone());
        }
        let is_written = |trio: &mut Trio| {
            let meta = trio.servers[1].disk.contents(Path::new("/data/jetstream/A/streams/S/meta.inf"));
            meta.is_some_and(|meta| text(&meta).contains("changed"))
        };
        trio.wait_until(is_written);
        let operations = trio.servers[1].disk.history().split_off(before);
        let is_synced =
            operations.iter().any(|(operation, _)| matches!(operation, Operation::Sync | Operation::SyncDir));
        assert_eq!(is_synced, syncs_entries, "{operations:?}");

        trio.cut_power(1);
        trio.start(1);
        trio.wait_until_equal();
        assert_eq!(trio.applied(1).store().state().msgs, 100);
        assert!(is_written(&mut trio));
    }
}
