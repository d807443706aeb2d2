//! Measures the CPU time that replication costs for one message of 128 bytes, on three servers together.
//!
//! `cargo run --release -p nats-rs-raft-group --example cost [ROUNDS]`; `TMPDIR` chooses the disk. In each round, every stream
//! proposes one entry and every server writes once. Sockets, wake-ups and the stores are not included.
#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a program that measures and prints")]

#[path = "../tests/engine/cluster.rs"]
mod cluster;

use std::time::Duration;

use bytes::Bytes;
use raft_group::{EngineLog, EngineSettings, LogChange, LogPoint, RaftLog, Settings};
use rustix::time::{ClockId, clock_gettime};

use self::cluster::{Cluster, Observer};

/// The payload, a subject and their lengths.
const MESSAGE_BYTES: usize = 128 + 16;

fn cpu_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().expect("CPU time is not negative")
}

#[derive(Default)]
struct Meter {
    messages: usize,
    writes: usize,
    in_log: Duration,
}

impl Observer for Meter {
    fn acknowledged(&mut self, _: usize, _: LogPoint, data: &[u8]) {
        self.messages += data.len() / MESSAGE_BYTES;
    }

    fn write(&mut self, log: &EngineLog, changes: &[LogChange]) {
        let before = cpu_time();
        log.write(changes).expect("the disk works");
        self.in_log += cpu_time() - before;
        self.writes += 1;
    }
}

fn main() {
    let rounds: usize = std::env::args().nth(1).map_or(1000, |text| text.parse().expect("ROUNDS is a number"));
    println!("synced  streams  messages/entry  writes/round  log µs/message  all µs/message");
    for syncs_entries in [true, false] {
        for (streams, batch) in [(1, 1), (1, 64), (1, 256), (16, 1), (16, 64)] {
            let root = tempfile::tempdir().expect("the disk works");
            let settings = Settings { syncs_entries, ..Settings::default() };
            let mut cluster = Cluster::open(root.path(), streams, &settings, EngineSettings::default());
            cluster.elect(&mut Meter::default());
            let (data, mut meter, before) = (vec![b'x'; batch * MESSAGE_BYTES], Meter::default(), cpu_time());
            for _ in 0..rounds {
                for stream in 0..streams {
                    cluster.lead(stream, |group, _| group.propose(Bytes::copy_from_slice(&data)).expect("it leads"));
                }
                cluster.run(Duration::from_micros(200), &mut meter);
                cluster.make_snapshots(64 << 20);
            }
            assert_eq!(meter.messages, rounds * streams * batch);
            let each = |time: Duration| time.as_secs_f64() * 1e6 / meter.messages as f64;
            let (log, all, writes) =
                (each(meter.in_log), each(cpu_time() - before), meter.writes as f64 / rounds as f64);
            println!("{syncs_entries:<6}  {streams:>7}  {batch:>14}  {writes:>12.1}  {log:>14.2}  {all:>14.2}");
        }
    }
}
