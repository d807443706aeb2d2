//! A process with three servers is killed at full load. Its logs must hold every vote and acknowledgement that it sent.
//!
//! The child is this test itself, and reports on its standard error.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use clock::Rng;
use disk::RealDisk;
use raft_group::{Body, EngineLog, EngineSettings, LogPoint, Message, Payload, RaftLog, Settings, StoredLog};

use crate::cluster::{Cluster, Observer, read_snapshot};
use crate::purging::purge;

const STREAMS: usize = 4;

/// Small, so that kills also hit rotations and purges.
const SIZES: EngineSettings = EngineSettings { file_bytes: 64 << 10, purge_bytes: 256 << 10 };

struct Reporter;

/// One write, so that a kill leaves no half line. It fails, and so ends the child, when the parent is gone.
fn report(kind: &str, numbers: [u64; 4]) {
    let [a, b, c, d] = numbers;
    std::io::stderr().write_all(format!("{kind} {a} {b} {c} {d}\n").as_bytes()).unwrap();
}

impl Observer for Reporter {
    fn sent(&mut self, server: usize, message: &Message) {
        let Message::Raft(message) = message else { return };
        let sender = |kind, number| report(kind, [server as u64, message.from.0, message.term, number]);
        if let Body::Appended { index, .. } = message.body {
            sender("appended", index);
        } else if let Body::Vote { is_pre_vote: false, is_granted: true, .. } = message.body {
            sender("vote", message.to.0);
        } else if let Body::VoteRequest { is_pre_vote: false, .. } = message.body {
            sender("vote", message.from.0);
        }
    }

    fn acknowledged(&mut self, stream: usize, point: LogPoint, data: &[u8]) {
        report("acknowledged", [stream as u64, point.term, point.index, crc32c::crc32c(data).into()]);
    }
}

fn run_child(root: &Path) -> ! {
    let mut cluster = Cluster::open(root, STREAMS, &Settings::default(), SIZES);
    let mut rng = Rng::from_system();
    cluster.elect(&mut Reporter);
    loop {
        for stream in 0..STREAMS {
            let data = rng.next_u64().to_le_bytes().repeat(1 + rng.below(1000) as usize);
            cluster.lead(stream, |group, _| group.propose(data.into()).unwrap());
            if rng.below(10) == 0 {
                cluster.lead(stream, |group, context| group.transfer_leadership(context, |_| true));
            }
        }
        cluster.run(Duration::from_millis(10), &mut Reporter);
        cluster.make_snapshots(30_000);
        let log = &cluster.servers[rng.below(3) as usize].log;
        std::thread::scope(|scope| drop(scope.spawn(|| purge(log).unwrap())));
    }
}

/// Returns the child's reports, up to the moment of its death.
fn run_and_kill(root: &Path, rng: &mut Rng) -> Vec<String> {
    let mut child = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "killed::a_killed_process_loses_no_vote_and_no_entry", "--nocapture"])
        .env("RAFT_KILLED_IN", root)
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut output = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let (mut lines, mut left) = (Vec::new(), 1 + rng.below(80));
    while left > 0
        && let Some(line) = output.next()
    {
        left -= u64::from(line.starts_with("acknowledged"));
        lines.push(line);
    }
    // Only to spread the kills over the steps of a round.
    std::thread::sleep(Duration::from_micros(rng.below(10_000)));
    child.kill().unwrap();
    lines.extend(output);
    assert_eq!(child.wait().unwrap().code(), None, "the child ended by itself:\n{}", lines.join("\n"));
    lines
}

/// In a thread of its own, because the engine caches one block for each thread without noting its log.
fn load(directory: &Path) -> BTreeMap<u64, StoredLog> {
    let load = || {
        let log = EngineLog::open(Arc::new(RealDisk), directory, SIZES).unwrap();
        assert_eq!(log.loss(), None, "a kill is no reason for doubt");
        log.states().into_iter().map(|state| (state.identity.peer.0, log.load(state))).collect()
    };
    std::thread::scope(|scope| scope.spawn(load).join().unwrap())
}

#[test]
fn a_killed_process_loses_no_vote_and_no_entry() {
    if let Some(root) = std::env::var_os("RAFT_KILLED_IN") {
        run_child(Path::new(&root));
    }
    let kills = test_size::size(8, 50, 200);
    let (root, mut rng) = (tempfile::tempdir().unwrap(), Rng::seeded(kills));
    let (mut counts, mut acknowledged) = (BTreeMap::new(), BTreeMap::new());
    for _ in 0..kills {
        let lines = run_and_kill(root.path(), &mut rng);
        let directories = [0, 1, 2].map(|server| root.path().join(server.to_string()));
        let servers = directories.each_ref().map(|directory| load(directory));
        for line in &lines {
            let (kind, numbers) = line.split_once(' ').unwrap();
            let numbers: Vec<u64> = numbers.split(' ').map(|number| number.parse().expect(line)).collect();
            let [a, b, c, d] = numbers[..] else { panic!("{line}") };
            *counts.entry(kind.to_owned()).or_insert(0) += 1;
            if kind == "acknowledged" {
                assert_eq!(acknowledged.insert((a, c), (b, d)), None, "an index is acknowledged twice");
                continue;
            }
            let state = servers[a as usize][&b].state;
            let is_kept = if kind == "vote" { state.vote.is_some_and(|vote| vote.0 == d) } else { state.last >= d };
            assert!(state.term > c || (state.term == c && is_kept), "{line} is lost: {state:?}");
        }
        let mut copies: BTreeMap<_, u32> = BTreeMap::new();
        for (directory, log) in
            directories.iter().zip(&servers).flat_map(|(at, logs)| logs.values().map(move |log| (at, log)))
        {
            let stream = log.state.identity.stream.0;
            let snapshotted = read_snapshot(directory, stream as usize).map_or(0, |snapshot| snapshot.point.index);
            assert!(log.end().index == log.state.last && log.state.start.index <= snapshotted, "a log has a gap");
            for (&(_, index), &(term, checksum)) in acknowledged.range((stream, 0)..(stream + 1, 0)) {
                let entry = index.checked_sub(log.state.start.index + 1).and_then(|at| log.entries.get(at as usize));
                let is_held = entry.map_or(index <= snapshotted, |entry| {
                    entry.point.term == term
                        && matches!(&entry.payload, Payload::Data(data) if u64::from(crc32c::crc32c(data)) == checksum)
                });
                *copies.entry((stream, index)).or_default() += u32::from(is_held);
            }
        }
        assert!(acknowledged.keys().all(|entry| copies[entry] >= 2), "an acknowledged entry is not on a quorum");
    }
    eprintln!("{kills} kills: {counts:?}");
    assert_eq!(counts.len(), 3);
}
