//! A stream with one or three replicas on disks that are nearly full: what it accepts, and how large its files stay.

use std::time::Duration;

use clock::Rng;
use disk::CrashOutcome;
use jetstream::InputKind;
use jetstream_api::request::PurgeRequest;
use jetstream_node::{EndKind, Progress};
use raft_group::LeaderEligibility;
use store::{DiskFill, DiskRoom};
use stream_model::Config;

use crate::profile::Profile;
use crate::run::Run;
use crate::servers::{Servers, TICK};

const BLOCK_LEN: usize = 20_000;
const VALUE_LEN: usize = 500;
const NO_SPACE: u64 = 10047;

/// Returns a bucket that keeps one value for each key.
fn bucket(replicas: usize) -> Run {
    let mut run = Run::single(Config::default(), BLOCK_LEN);
    run.profile = Profile { servers: replicas, has_rollups: true, ..run.profile };
    let mut config = run.profile.stream_config(Config::default(), replicas);
    config.max_msgs_per_subject = 1;
    run.servers = Servers::new(config, &vec![BLOCK_LEN; replicas], 0);
    run
}

impl Run {
    fn set_fill(&mut self, at: usize, fill: DiskFill) {
        self.servers.all[at].room = DiskRoom { fill, left_bytes: 8 << 20, awaits_rewrites: false };
    }

    /// Returns the code of the error, or 0.
    fn put(&mut self, key: u64, header: &str, len: usize) -> u64 {
        let headers = if header.is_empty() { String::new() } else { format!("NATS/1.0\r\n{header}\r\n\r\n") };
        self.send(InputKind::Publish, [&format!("s.a.{key}"), "put.", &headers], &vec![b'x'; len]);
        self.servers.advance(self.servers.leader().expect("the stream runs"));
        self.servers.settle();
        let (_, ack) = self.take("put.").pop().expect("a response");
        let ack: serde_json::Value = serde_json::from_slice(&ack.payload).expect("it is JSON");
        ack["error"]["err_code"].as_u64().unwrap_or(0)
    }

    fn purge_all(&mut self) {
        let leader = self.servers.leader().expect("the stream runs");
        let purged = self.servers.call(leader, |runner, shell| {
            runner.change(shell, |stream, context| stream.purge(&PurgeRequest::default(), context).is_ok())
        });
        assert!(purged.expect("it leads").0);
        self.servers.advance(leader);
        self.servers.pass(Duration::from_secs(1));
    }

    /// Returns what the stream takes of a flood.
    fn admit_publishes(&mut self, at: usize) -> Option<usize> {
        self.servers.call(at, |runner, shell| runner.admit_publishes(8 << 20, shell))
    }

    fn block_bytes(&self, at: usize) -> usize {
        let files = self.servers.all[at].disk.files();
        let blocks = files.iter().filter(|(path, _)| path.extension().is_some_and(|ending| ending == "blk"));
        blocks.map(|(_, bytes)| bytes.len()).sum()
    }

    fn messages_on(&mut self, follower: usize) -> u64 {
        let runner = self.servers.all[follower].runner.as_mut().expect("it runs");
        runner.applied().expect("it has files").store().state().msgs
    }
}

#[test]
fn each_stage_of_the_disk_accepts_the_same_with_one_replica_and_with_three() {
    const ROLLUP: &str = "Nats-Rollup: sub";
    // A new key, a larger value, a value of the same size, a long rollup, a short one, and a delete marker.
    let stages = [
        (DiskFill::Short, [true, true, true, true, true, true]),
        (DiskFill::Reserve, [false, false, true, true, true, true]),
        (DiskFill::SecondHalf, [false, false, false, true, true, true]),
        (DiskFill::LastQuarter, [false, false, false, false, true, true]),
        (DiskFill::Full, [false; 6]),
    ];
    for replicas in [1, 3] {
        for (fill, accepted) in stages {
            let mut run = bucket(replicas);
            for key in 1..=5 {
                assert_eq!(run.put(key, "", VALUE_LEN), 0);
            }
            run.set_fill(run.servers.leader().expect("the stream runs"), fill);
            let codes = [
                run.put(0, "", 1),
                run.put(1, "", VALUE_LEN + 1),
                run.put(2, "", VALUE_LEN),
                run.put(3, ROLLUP, 100_000),
                run.put(4, ROLLUP, 1000),
                run.put(5, "KV-Operation: DEL", 0),
            ];
            assert_eq!(codes, accepted.map(|it| if it { 0 } else { NO_SPACE }), "{fill:?}, {replicas} replicas");
        }
    }
}

#[test]
fn a_follower_without_space_stores_a_purge_but_no_message_that_the_quorum_has() {
    let mut run = bucket(3);
    let leader = run.servers.leader().expect("the stream runs");
    let follower = (leader + 1) % 3;
    assert_eq!(run.put(0, "", VALUE_LEN), 0);
    run.servers.pass(Duration::from_secs(1));
    assert_eq!(run.messages_on(follower), 1);

    run.set_fill(follower, DiskFill::LastQuarter);
    run.purge_all();
    assert_eq!(run.messages_on(follower), 0);

    assert_eq!(run.put(0, "", VALUE_LEN), 0);
    run.servers.pass(Duration::from_secs(1));
    assert_eq!(run.messages_on(follower), 0);
    run.set_fill(follower, DiskFill::Roomy);
    run.servers.recover();
    assert_eq!(run.messages_on(follower), 1);
}

#[test]
fn a_leader_with_space_accepts_no_marker_that_its_quorum_cannot_store() {
    let mut run = bucket(3);
    let leader = run.servers.leader().expect("the stream runs");
    let stages = [(1, DiskFill::Full, 0), (2, DiskFill::LastQuarter, 0), (2, DiskFill::Full, NO_SPACE)];
    for (step, fill, code) in stages {
        run.set_fill((leader + step) % 3, fill);
        run.servers.report_lack_of_space((leader + step) % 3);
        assert_eq!(run.put(0, "KV-Operation: DEL", 0), code, "follower {step} is {fill:?}");
    }
}

/// With two replicas, the follower needs the vote of a leader whose log is longer.
#[test]
fn a_purge_does_not_wait_for_a_message_that_the_quorum_has_no_space_for() {
    for replicas in [2, 3] {
        let mut run = bucket(replicas);
        assert_eq!(run.put(0, "", VALUE_LEN), 0);
        let leader = run.servers.leader().expect("the stream runs");
        let followers = Vec::from_iter((0..replicas).filter(|at| *at != leader));
        for &at in &followers {
            run.servers.all[at].room = DiskRoom { fill: DiskFill::Full, left_bytes: 1 << 20, awaits_rewrites: false };
        }
        // The leader accepts the messages before the server heartbeats arrive.
        run.send(InputKind::Publish, ["s.a.1", "put.", ""], &[b'x'; 5000]);
        run.send(InputKind::Publish, ["s.a.2", "", ""], b"plain");
        run.servers.advance(leader);
        for &at in &followers {
            run.servers.report_lack_of_space(at);
        }
        run.servers.pass(Duration::from_secs(6));
        for at in 0..replicas {
            assert_eq!(run.messages_on(at), 1, "the acknowledged message stays");
        }
        assert_eq!(run.servers.all[leader].dropped, 1, "the plain message is reported");
        run.purge_all();
        for at in 0..replicas {
            assert_eq!(run.messages_on(at), 0, "{replicas} replicas");
        }
    }
}

/// Returns a bucket some seconds after its leader has proposed `count` long messages in one round, to followers with 6 MiB left.
fn after_long_round(replicas: usize, fill: DiskFill, count: u64) -> Run {
    let mut run = bucket(replicas);
    let leader = run.servers.leader().expect("the stream runs");
    for key in 0..count {
        run.send(InputKind::Publish, [&format!("s.a.{key}"), "", ""], &vec![b'x'; 450_000]);
    }
    run.servers.advance(leader);
    for at in (0..replicas).filter(|at| *at != leader) {
        run.servers.all[at].room = DiskRoom { fill, left_bytes: 6 << 20, awaits_rewrites: false };
        run.servers.report_lack_of_space(at);
    }
    run.servers.pass(Duration::from_secs(8));
    run
}

/// A round fills several entries, and its messages are stored only with the last one. Each entry fits on the disk, but not all.
#[test]
fn a_follower_does_not_complete_a_round_that_it_has_no_space_for() {
    let cases = [(DiskFill::Short, 4, 4), (DiskFill::Short, 16, 0), (DiskFill::LastQuarter, 16, 0)];
    for replicas in [2, 3] {
        for (fill, count, stored) in cases {
            let mut run = after_long_round(replicas, fill, count);
            for at in 0..replicas {
                assert_eq!(run.messages_on(at), stored, "{count} messages, {fill:?}, {replicas} replicas");
            }
            run.purge_all();
            for at in 0..replicas {
                assert_eq!(run.messages_on(at), 0, "{count} messages, {fill:?}, {replicas} replicas");
            }
        }
    }
}

#[test]
fn a_round_that_a_new_leader_has_abandoned_takes_no_space() {
    for replicas in [2, 3] {
        let mut run = after_long_round(replicas, DiskFill::Short, 16);
        for at in 0..replicas {
            assert_eq!(run.messages_on(at), 0, "the round is abandoned");
            run.servers.all[at].room = DiskRoom { fill: DiskFill::Short, left_bytes: 3 << 20, awaits_rewrites: false };
            run.servers.report(at, LeaderEligibility::default());
        }
        assert_eq!(run.put(0, "", 450_000), 0, "{replicas} replicas");
    }
}

/// The restarted leader cannot know whether the offline replica has completed a quorum for its last message, so it must keep that.
#[test]
fn after_a_restart_the_only_follower_stores_what_fits_and_the_rest_waits_for_space() {
    for (len, fits) in [(5000, true), (500_000, false)] {
        let mut run = bucket(3);
        assert_eq!(run.put(0, "", VALUE_LEN), 0);
        let leader = run.servers.leader().expect("the stream runs");
        let (full, offline) = ((leader + 1) % 3, (leader + 2) % 3);
        run.servers.restart(offline, None);
        run.servers.all[offline].is_offline = true;
        run.servers.pass(Duration::from_secs(6));

        // The follower has not reported its lack yet, so it expects the quorum to do without it.
        run.servers.all[full].room = DiskRoom { fill: DiskFill::Full, left_bytes: 2 << 20, awaits_rewrites: false };
        run.send(InputKind::Publish, ["s.a.1", "put.", ""], &vec![b'x'; len]);
        run.servers.advance(leader);
        run.servers.settle();
        run.servers.restart(leader, Some(CrashOutcome::Killed));
        run.servers.open(leader).expect("the disk works");
        for _ in 0..15 {
            run.servers.report_lack_of_space(full);
            run.servers.pass(Duration::from_secs(1));
        }
        assert_eq!(run.servers.leader().is_some(), fits, "{len} bytes");

        if !fits {
            run.set_fill(full, DiskFill::Roomy);
            run.servers.report(full, LeaderEligibility::default());
            run.servers.pass(Duration::from_secs(6));
        }
        assert_eq!([leader, full].map(|at| run.messages_on(at)), [2, 2], "{len} bytes");
        run.purge_all();
        assert_eq!([leader, full].map(|at| run.messages_on(at)), [0, 0], "{len} bytes");
    }
}

#[test]
fn replicas_report_the_space_that_is_due_until_they_have_freed_it_or_ended() {
    for (replicas, ends) in [(1, false), (3, false), (1, true), (3, true)] {
        let mut run = bucket(replicas);
        for at in 0..replicas {
            run.set_fill(at, DiskFill::Short);
        }
        for key in 0..200 {
            assert_eq!(run.put(key, "", VALUE_LEN), 0);
        }
        run.servers.pass(Duration::from_secs(2));
        assert!(run.servers.all.iter().all(|server| server.due_bytes == 0), "nothing was replaced");

        for key in 0..100 {
            assert_eq!(run.put(2 * key, "", VALUE_LEN), 0);
        }
        run.servers.pass(TICK);
        for at in 0..replicas {
            run.servers.advance(at);
            let values = run.servers.all[at].due_bytes / VALUE_LEN as u64;
            assert!((80..120).contains(&values), "{values} values are due, {replicas} replicas");
        }
        if ends {
            run.servers.call(0, |runner, shell| {
                assert!(matches!(runner.end(EndKind::Delete, true, shell), Progress::Done(_)));
                let _ = runner.advance(shell);
            });
        } else {
            run.servers.pass(Duration::from_secs(4));
        }
        assert_eq!(run.servers.all[0].due_bytes, 0, "{replicas} replicas");
    }
}

#[test]
fn publishers_wait_for_rewrites_but_not_for_long_and_are_then_taken_in_parts() {
    for replicas in [1, 3] {
        let mut run = bucket(replicas);
        let leader = run.servers.leader().expect("the stream runs");
        assert_eq!(run.admit_publishes(leader), Some(usize::MAX));

        run.set_fill(leader, DiskFill::Short);
        run.servers.all[leader].room.awaits_rewrites = true;
        assert!(run.admit_publishes(leader).is_some_and(|bytes| bytes <= 32 << 10));
        assert_eq!(run.admit_publishes(leader), None);
        run.servers.pass(TICK);
        assert_eq!(run.admit_publishes(leader), None);
        run.purge_all();
        assert!(run.admit_publishes(leader).is_some_and(|bytes| bytes < 1 << 20), "a second has passed");
        assert_eq!(run.admit_publishes(leader), None);

        run.set_fill(leader, DiskFill::Short);
        assert!(run.admit_publishes(leader).is_some_and(|bytes| bytes <= 1 << 20));
        run.servers.pass(Duration::from_secs(2));
        assert_eq!(run.admit_publishes(leader), Some(usize::MAX));
    }
}

#[test]
fn a_quiet_publisher_never_waits_for_rewrites() {
    for replicas in [1, 3] {
        let mut run = bucket(replicas);
        let leader = run.servers.leader().expect("the stream runs");
        run.set_fill(leader, DiskFill::Short);
        run.servers.all[leader].room.awaits_rewrites = true;
        // That is 46 KB a second.
        for _ in 0..20 {
            assert_eq!(run.servers.call(leader, |runner, shell| runner.admit_publishes(8000, shell)), Some(8000));
            run.servers.pass(TICK);
        }
    }
}

#[test]
fn publishers_wait_for_the_rewrites_of_a_follower_unless_it_is_full_and_not_needed() {
    let mut run = bucket(3);
    let leader = run.servers.leader().expect("the stream runs");
    let short = LeaderEligibility { awaits_rewrites: true, ..LeaderEligibility::default() };
    let full = LeaderEligibility { avoids_leadership: true, lacks_space: true, ..short };
    for (step, eligibility, waits) in [(1, short, true), (1, full, false), (2, full, true)] {
        let follower = (leader + step) % 3;
        run.servers.report(follower, eligibility);
        // The first round may take a small part.
        run.admit_publishes(leader);
        assert_eq!(run.admit_publishes(leader).is_none(), waits, "follower {step} is {eligibility:?}");
        assert!(run.admit_publishes(follower).is_some(), "a follower turns publishers away at once");
    }
}

#[test]
fn a_follower_without_space_fetches_a_stream_that_has_shrunk() {
    let mut run = bucket(3);
    let follower = (run.servers.leader().expect("the stream runs") + 1) % 3;
    for key in 0..5 {
        assert_eq!(run.put(key, "", 5000), 0);
    }
    run.servers.pass(Duration::from_secs(1));
    run.set_fill(follower, DiskFill::LastQuarter);
    run.servers.report_lack_of_space(follower);

    assert_eq!(run.put(5, "", 1), 0);
    run.servers.pass(Duration::from_secs(8));
    assert_eq!(run.messages_on(follower), 5);

    for key in 0..5 {
        assert_eq!(run.put(key, "", 1), 0);
    }
    run.servers.pass(Duration::from_secs(8));
    assert_eq!(run.messages_on(follower), 6);
}

/// The bucket with three keys fits into its last block many times.
#[test]
fn replaced_values_take_little_of_a_short_disk() {
    for (replicas, keys) in [(1, 300), (3, 300), (1, 3), (3, 3)] {
        let mut run = bucket(replicas);
        let mut rng = Rng::seeded(1);
        for key in 0..keys {
            assert_eq!(run.put(key, "", VALUE_LEN), 0);
        }
        run.servers.pass(Duration::from_secs(2));
        let live_bytes = run.block_bytes(0);
        for at in 0..replicas {
            run.set_fill(at, DiskFill::Short);
        }
        for _ in 0..keys / 2 + 20 {
            assert_eq!(run.put(rng.below(keys), "", VALUE_LEN), 0);
        }
        run.servers.pass(Duration::from_secs(6));
        for at in 0..replicas {
            let bytes = run.block_bytes(at);
            assert!(bytes < live_bytes / 4 * 5 + 1000, "{bytes} bytes for {live_bytes}, {replicas} replicas");
        }
    }
}

#[test]
fn a_start_finds_the_blocks_that_were_due() {
    for (replicas, crash) in [(1, None), (1, Some(CrashOutcome::Killed)), (3, None)] {
        let mut run = bucket(replicas);
        // No time passes, so no maintenance runs. Each block keeps about four of its 37 values.
        for number in 0..600 {
            assert_eq!(run.put(if number % 10 == 0 { number } else { 1 }, "", VALUE_LEN), 0);
        }
        for at in 0..replicas {
            run.servers.restart(at, crash);
        }
        assert!(run.block_bytes(0) > 600 * VALUE_LEN, "the stop has rewritten the blocks");
        run.servers.recover();
        run.servers.pass(Duration::from_secs(if replicas == 1 { 3 } else { 75 }));
        for at in 0..replicas {
            let bytes = run.block_bytes(at);
            assert!(bytes < 2 * 61 * VALUE_LEN + BLOCK_LEN, "{bytes} bytes, {replicas} replicas, after {crash:?}");
        }
    }
}

fn play_on_short_disks(seed: u64, is_verbose: bool) -> Run {
    let mut run = Run::new(seed, is_verbose);
    for at in 0..run.servers.all.len() {
        run.set_fill(at, DiskFill::Short);
    }
    run.play();
    run
}

#[test]
fn a_stream_on_a_short_disk_equals_the_model() {
    crate::play_seeds(test_size::seeds(20, 1000, 10_000), &crate::PATHS, play_on_short_disks);
}

/// A publisher repeats the ID of a removed message after a power cut. That follows its erasure, or an update just after its expiry.
#[test]
fn rare_seeds_on_a_short_disk_equal_the_model() {
    for seed in [295, 942] {
        play_on_short_disks(seed, false);
    }
}
