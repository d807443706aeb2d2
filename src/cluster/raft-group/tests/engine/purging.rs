//! How old files leave the log, and what that and a start cost.

use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Barrier, mpsc};
use std::time::Duration;

use clock::Moment;
use raft_group::{EngineLog, Error, LogChange, MemoryLog, PeerId, PurgeContext, Purger, RaftLog, Retention, Urgency};

use crate::files::{Place, append, change, entry, load};

fn at(second: u64) -> PurgeContext {
    let now = Moment::from_nanos(second * 1_000_000_000);
    PurgeContext {
        now,
        free_bytes: 1 << 40,
        room_bytes: 1 << 38,
        has_claims: false,
        may_grow: true,
        is_behind: false,
        sync_time: Duration::ZERO,
    }
}

fn step(purger: &mut Purger, log: &EngineLog, context: PurgeContext) -> Vec<(PeerId, Retention)> {
    purger.step(log, context, &mut |operation| operation()).unwrap()
}

/// Takes the steps that need no time, and returns the requests.
fn settle(purger: &mut Purger, log: &EngineLog, context: PurgeContext) -> Vec<(PeerId, Retention)> {
    (0..5).flat_map(|_| step(purger, log, context)).collect()
}

/// Runs one purge if the log is too large. No peer makes a snapshot.
pub(crate) fn purge(log: &EngineLog) -> Result<(), Error> {
    let mut purger = Purger::default();
    for context in (0..).map(|round| at(round * 10)) {
        purger.step(log, context, &mut |operation| operation())?;
        if !purger.is_busy(context.now) {
            break;
        }
    }
    Ok(())
}

/// Erases the compacted entries. No peer makes a snapshot.
pub(crate) fn erase(log: &EngineLog) -> Result<(), Error> {
    let mut purger = Purger::default();
    purger.request_erasure(at(0).now, Urgency::High);
    purger.finish(log, at(0), &mut |operation| operation())
}

/// Writes `count` entries for each of `peers` peers, with one entry of each in every block.
fn interleave(log: &EngineLog, peers: u64, count: u64) {
    for index in 1..=count {
        log.write(&(1..=peers).map(|peer| append(peer, index)).collect::<Vec<_>>()).unwrap();
    }
}

fn compact(log: &EngineLog, wanted: &[(PeerId, Retention)], last: u64) {
    log.write(&wanted.iter().map(|(peer, _)| change(peer.0, 1, last, last, Vec::new())).collect::<Vec<_>>()).unwrap();
}

fn holds(place: &Place, text: &[u8]) -> bool {
    place.contents("log").iter().any(|bytes| bytes.windows(text.len()).any(|it| it == text))
}

#[test]
fn many_logs_are_read_in_one_pass_within_a_limit() {
    let place = Place::new();
    let log = place.open();
    interleave(&log, 40, 10);
    let (expected, before) = (load(&log), place.switches.read_bytes.load(SeqCst));
    assert_eq!(log.load_many(&log.states(), 1, u64::MAX), expected);
    assert!(place.switches.read_bytes.load(SeqCst) - before <= log.used_bytes());
    assert_eq!(log.load_many(&log.states(), 1, 5 * expected[0].len_bytes()), expected[..5]);
    assert_eq!(log.load_many(&log.states(), 2, 0), expected[..2]);
}

#[test]
fn purging_names_the_peers_that_need_a_snapshot() {
    let (place, mut purger) = (Place::new(), Purger::default());
    let log = place.open();
    interleave(&log, 1, 100);
    log.write(&[append(2, 1)]).unwrap();
    assert_eq!(settle(&mut purger, &log, PurgeContext { has_claims: true, ..at(0) }), [], "a member catches up");
    assert_eq!(settle(&mut purger, &log, at(1)), [(PeerId(1), Retention::Nothing)]);
    let before = log.used_bytes();
    log.write(&[change(1, 1, 99, 100, Vec::new())]).unwrap();
    assert_eq!(settle(&mut purger, &log, at(1)), []);
    assert!(log.used_bytes() < before / 3);
}

#[test]
fn an_erasure_asks_for_a_few_snapshots_at_a_time_and_copies_no_entry() {
    let (place, mut purger) = (Place::new(), Purger::default());
    let log = place.open_with(raft_group::EngineSettings::default());
    interleave(&log, 200, 2);
    let before = place.switches.read_bytes.load(SeqCst);
    purger.request_erasure(at(0).now, Urgency::High);
    for count in [3; 66].into_iter().chain([2, 0]) {
        let wanted = settle(&mut purger, &log, at(0));
        assert_eq!(wanted.len(), count);
        compact(&log, &wanted, 2);
    }
    assert!(!holds(&place, b"<001/") && !purger.is_busy(at(0).now));
    assert_eq!(place.switches.read_bytes.load(SeqCst), before);
    drop(log);
    let log = place.open();
    assert_eq!((log.loss(), log.states().len()), (None, 200));
}

#[test]
fn an_erasure_spares_members_that_lag_and_waits_for_space() {
    let (place, mut purger) = (Place::filled(), Purger::default());
    let log = place.open();
    log.write(&[change(1, 1, 10, 28, Vec::new())]).unwrap();
    purger.request_erasure(at(0).now, Urgency::High);
    assert_eq!(settle(&mut purger, &log, at(0)), [(PeerId(1), Retention::ForMembers)]);
    let claimed = PurgeContext { has_claims: true, ..at(1) };
    assert_eq!(settle(&mut purger, &log, claimed), [(PeerId(1), Retention::ForMembers)]);
    assert_eq!(settle(&mut purger, &log, at(2)), [(PeerId(1), Retention::Nothing)]);
    settle(&mut purger, &log, PurgeContext { free_bytes: 50_000, ..at(10) });
    assert!(holds(&place, b"<001/0010>"));
    settle(&mut purger, &log, at(20));
    settle(&mut purger, &log, at(30));
    assert!(!holds(&place, b"<001/0010>"));
    assert_eq!(load(&log)[0].entries, (11..=28).map(|index| entry(1, index)).collect::<Vec<_>>());
}

/// Takes the steps of one second as a server does. Every peer that is asked makes a snapshot at entry 2.
fn maintain(purger: &mut Purger, log: &EngineLog, context: PurgeContext) {
    for _ in 0..10 {
        purger.review_removed_logs(log, context, context.now);
        let wanted = step(purger, log, context);
        if !wanted.is_empty() {
            compact(log, &wanted, 2);
        }
    }
}

fn write_secret(log: &EngineLog, peer: u64) -> Vec<u8> {
    let secret = format!("secret of {peer}.").into_bytes();
    let entry = raft_group::Entry { payload: raft_group::Payload::Data(secret.clone().into()), ..entry(1, 1) };
    log.write(&[change(peer, 1, 0, 1, vec![entry])]).unwrap();
    secret
}

#[test]
fn removed_logs_share_one_erasure_and_a_restart_does_not_forget_them() {
    let (place, mut purger) = (Place::new(), Purger::default());
    let log = place.open();
    let write_and_remove = |peer| {
        let secret = write_secret(&log, peer);
        log.write(&[LogChange::Remove(PeerId(peer))]).unwrap();
        secret
    };
    let first = write_and_remove(1);
    maintain(&mut purger, &log, PurgeContext { has_claims: true, ..at(0) });
    assert!(holds(&place, &first), "a member catches up");
    // The second log is removed while the erasure of the first one is under way.
    purger.review_removed_logs(&log, at(0), at(0).now);
    step(&mut purger, &log, at(0));
    assert!(purger.is_busy(at(0).now));
    let later = [2, 3].map(write_and_remove);
    maintain(&mut purger, &log, at(29));
    assert!(!holds(&place, &first) && later.iter().all(|secret| holds(&place, secret)));
    maintain(&mut purger, &log, at(30));
    assert!(!later.iter().any(|secret| holds(&place, secret)));
    let files = place.files("raftlog");
    maintain(&mut purger, &log, at(90));
    assert_eq!(place.files("raftlog"), files, "nothing is left to erase");

    let last = write_and_remove(4);
    drop(log);
    maintain(&mut Purger::default(), &place.open(), at(0));
    assert!(!holds(&place, &last));
}

#[test]
fn erasures_of_low_urgency_are_minutes_apart() {
    let (place, mut purger) = (Place::new(), Purger::default());
    let log = place.open();
    for (peer, requested, due) in [(1, 5, 5), (2, 6, 305)] {
        let secret = write_secret(&log, peer);
        log.write(&[change(peer, 1, 1, 1, Vec::new())]).unwrap();
        purger.request_erasure(at(requested).now, Urgency::Low);
        maintain(&mut purger, &log, at(due - 1));
        assert!(holds(&place, &secret));
        maintain(&mut purger, &log, at(due));
        assert!(!holds(&place, &secret));
    }
}

#[test]
fn the_space_of_a_large_file_is_freed_in_steps_unless_the_disk_needs_it() {
    for (free_bytes, expected) in [(1 << 40, &[9, 5, 1][..]), (1 << 30, &[9])] {
        let (place, mut purger) = (Place::new(), Purger::default());
        let log = place.open_with(raft_group::EngineSettings::default());
        let large = raft_group::Entry { payload: raft_group::Payload::Data(vec![0; 9 << 20].into()), ..entry(1, 1) };
        log.write(&[change(1, 1, 0, 1, vec![large])]).unwrap();
        log.write(&[change(1, 1, 1, 1, Vec::new())]).unwrap();
        let context = PurgeContext { free_bytes, ..at(0) };
        purger.request_erasure(context.now, Urgency::High);
        let mut lengths = Vec::new();
        let file = std::fs::File::open(&place.files("raftlog")[0]).unwrap();
        while lengths.is_empty() || purger.is_busy(context.now) {
            step(&mut purger, &log, context);
            lengths.push(file.metadata().unwrap().len() >> 20);
        }
        lengths.dedup();
        assert_eq!(lengths, expected);
        assert!(log.used_bytes() < 1000);
    }
}

#[test]
fn a_purge_on_a_slow_disk_waits_for_a_slow_snapshot_and_copies_nothing() {
    let (place, mut purger) = (Place::new(), Purger::default());
    let log = place.open();
    interleave(&log, 1, 100);
    let slow = |second| PurgeContext { sync_time: Duration::from_secs(3), ..at(second) };
    let (used, read) = (log.used_bytes(), place.switches.read_bytes.load(SeqCst));
    let wanted = settle(&mut purger, &log, slow(0));
    assert_eq!(settle(&mut purger, &log, slow(20)), wanted);
    compact(&log, &wanted, 100);
    settle(&mut purger, &log, slow(20));
    assert!(log.used_bytes() < used / 3);
    assert_eq!(place.switches.read_bytes.load(SeqCst), read);
}

#[test]
fn an_idle_log_shrinks() {
    let (place, mut purger) = (Place::new(), Purger::default());
    let sizes = raft_group::EngineSettings { file_bytes: 64 << 10, purge_bytes: 1 << 20 };
    let log = place.open_with(sizes);
    log.write(&[change(1, 1, 0, 300, (1..=300).map(|index| entry(1, index)).collect())]).unwrap();
    assert_eq!(settle(&mut purger, &log, at(0)), [], "it has just grown");
    assert_eq!(settle(&mut purger, &log, PurgeContext { is_behind: true, ..at(5) }), [], "its disk is slow");
    let wanted = settle(&mut purger, &log, at(10));
    assert_eq!(wanted, [(PeerId(1), Retention::ForMembers)]);
    compact(&log, &wanted, 300);
    settle(&mut purger, &log, at(10));
    assert!(log.used_bytes() < 1000);
}

#[test]
fn the_log_is_appended_to_replaced_compacted_and_removed_while_entries_are_moved() {
    let (place, model, is_done) = (Place::new(), MemoryLog::default(), AtomicBool::new(false));
    let sizes = raft_group::EngineSettings { file_bytes: 256 << 10, purge_bytes: 1 << 30 };
    let log = place.open_with(sizes);
    let write = |change: LogChange| {
        let changes = [change];
        log.write(&changes).unwrap();
        model.write(&changes).unwrap();
    };
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            // The engine moves so many entries in several parts.
            for peer in 1..=8 {
                write(change(peer, 1, 0, 300, (1..=300).map(|index| entry(1, index)).collect()));
                (301..=303).for_each(|index| write(append(peer, index)));
                write(change(peer, 2, 0, 280, (50..=280).map(|index| entry(2, index)).collect()));
                write(change(peer, 2, 100, 280, Vec::new()));
                if peer % 2 == 0 {
                    write(LogChange::Remove(PeerId(peer - 1)));
                }
            }
        });
        scope.spawn(|| {
            while !is_done.load(SeqCst) {
                erase(&log).unwrap();
            }
        });
        let written = writer.join();
        is_done.store(true, SeqCst);
        written.unwrap();
    });
    drop(log);
    let log = place.open_with(sizes);
    assert!(log.loss().is_none() && load(&log) == load(&model));
}

#[test]
fn no_write_waits_for_a_move_because_of_a_removal_or_a_compaction() {
    for is_killed in [false, true] {
        let (place, model, barrier) = (Place::new(), MemoryLog::default(), Arc::new(Barrier::new(2)));
        let log = place.open();
        let secret = write_secret(&log, 1);
        let first = [change(2, 1, 0, 20, (1..=20).map(|index| entry(1, index)).collect())];
        let during = [LogChange::Remove(PeerId(1)), change(2, 1, 10, 21, vec![entry(1, 21)]), append(3, 1)];
        log.write(&first).unwrap();
        [&first[..], &during].iter().for_each(|changes| model.write(changes).unwrap());
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let (mut purger, mut turns) = (Purger::default(), 0);
                purger.request_erasure(at(0).now, Urgency::High);
                let finished = purger.finish(&log, at(0), &mut |operation| {
                    turns += 1;
                    // The second turn begins the move, and the third one follows it.
                    place.switches.is_full.store(is_killed && turns > 2, SeqCst);
                    operation();
                    *place.switches.pauses_read.lock().unwrap() = (turns == 2).then(|| barrier.clone());
                });
                assert_eq!(finished.is_err(), is_killed);
            });
            barrier.wait();
            let (done, written) = mpsc::channel();
            let (log, during) = (&log, &during);
            scope.spawn(move || done.send(log.write(during)));
            let written = written.recv_timeout(Duration::from_secs(20));
            barrier.wait();
            written.expect("the write waits for the move").unwrap();
        });
        drop(log);
        place.switches.is_full.store(false, SeqCst);
        let log = place.open();
        assert_eq!(log.loss(), None, "killed: {is_killed}");
        assert!(load(&log) == load(&model), "killed: {is_killed}");
        erase(&log).unwrap();
        assert!(!holds(&place, &secret) && load(&log) == load(&model), "killed: {is_killed}");
    }
}

#[test]
fn a_log_within_its_size_makes_room_for_the_streams() {
    let (place, mut purger) = (Place::new(), Purger::default());
    let log = place.open_with(raft_group::EngineSettings { file_bytes: 4096, purge_bytes: 1 << 30 });
    interleave(&log, 1, 100);
    assert_eq!(settle(&mut purger, &log, at(0)), []);
    let (tight, before) = (PurgeContext { room_bytes: 0, ..at(0) }, log.used_bytes());
    let wanted = step(&mut purger, &log, tight);
    assert_eq!(wanted, [(PeerId(1), Retention::ForMembers)], "a member that is a moment behind needs no transfer");
    compact(&log, &wanted, 100);
    settle(&mut purger, &log, tight);
    assert!(log.used_bytes() < before / 3);
}

#[test]
fn a_log_without_room_does_not_wait_for_the_end_of_its_file() {
    let place = Place::new();
    let mut purger = Purger::default();
    let log = place.open_with(raft_group::EngineSettings::default());
    let last = 1200;
    log.write(&[change(1, 1, 0, last, (1..=last).map(|index| entry(1, index)).collect())]).unwrap();
    assert!(log.used_bytes() > 1 << 20);
    let tight = PurgeContext { room_bytes: 0, ..at(0) };
    let wanted = step(&mut purger, &log, tight);
    compact(&log, &wanted, last);
    settle(&mut purger, &log, tight);
    assert!(log.used_bytes() < 100_000, "{} bytes", log.used_bytes());
}
