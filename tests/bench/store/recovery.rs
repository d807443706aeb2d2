//! Opening a large store: with its written state, after a kill, and without.

use std::path::Path;
use std::sync::Arc;

use disk::{Disk, RealDisk};
use store::{Durability, StoreConfig};
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot};
use store_inspect::verify::{Depth, verify_stream};

use crate::Setting;
use crate::append::{fill, open};
use crate::stopwatch::Stopwatch;

pub(crate) fn run(setting: &Setting) {
    let count = setting.count(5_000_000);
    let streams = setting.dir.join("jetstream/$G/streams");
    RealDisk.create_dir_all(&streams).expect("the folder can be written");
    let config = StoreConfig { durability: Durability::Written, ..StoreConfig::new("RECOVER") };
    let mut store = open(&streams, config.clone());
    fill(&mut store, count, 1000, 128, 1000);
    store.stop().expect("the disk works");
    drop(store);
    let bytes = count * (30 + 21 + 128);
    let open_timed = |what: &str| {
        let watch = Stopwatch::start();
        let store = open(&streams, config.clone());
        let lap = watch.stop();
        assert_eq!(store.state().last_seq, count);
        println!("{what:<44} {:?}, CPU {:?}, {:.0} MB/s", lap.elapsed, lap.cpu, lap.per_second(bytes) / 1e6);
        store
    };
    let mut store = open_timed("open, state written");
    let mut more = 0;
    // As a kill would leave it: messages behind the written state.
    for _ in 0..1000 {
        let message = store::NewMessage { subject: b"bench.subject.0000001", headers: b"", payload: &[7; 128] };
        store.append(message, clock::Timestamp::EPOCH).expect("the disk works");
        more += 1;
    }
    store.flush().expect("the disk works");
    drop(store);
    let watch = Stopwatch::start();
    let mut store = open(&streams, config.clone());
    let lap = watch.stop();
    assert_eq!(store.state().last_seq, count + more);
    println!("{:<44} {:?}, CPU {:?}", "open, after a kill", lap.elapsed, lap.cpu);
    store.stop().expect("the disk works");
    drop(store);
    RealDisk.remove_file(&streams.join("RECOVER/msgs/index.db")).expect("it is there");
    let watch = Stopwatch::start();
    let store = open(&streams, config.clone());
    let lap = watch.stop();
    assert_eq!(store.state().last_seq, count + more);
    let rate = lap.per_second(bytes) / 1e6;
    println!("{:<44} {:?}, CPU {:?}, {rate:.0} MB/s", "open, state missing", lap.elapsed, lap.cpu);
    drop(store);
    scrub(&streams, config, bytes);
    verify(&setting.dir, bytes);
    many_subjects(setting);
}

/// What `store verify` does, which reads the files without the engine.
fn verify(store_dir: &Path, bytes: u64) {
    let (root, _) = StoreRoot::find(Arc::new(RealDisk), store_dir).expect("a store");
    let entry = root.stream(&Scope::default()).expect("one stream");
    let keys = KeyRing::new(&[]);
    let watch = Stopwatch::start();
    let seen = verify_stream(&root, &entry, &keys, Depth::Full, &mut |_| {}).expect("readable");
    let lap = watch.stop();
    assert!(seen.records > 0);
    println!("{:<44} {:?}, CPU {:?}, {:.0} MB/s", "verify", lap.elapsed, lap.cpu, lap.per_second(bytes) / 1e6);
}

/// A million messages over half as many subjects, without a state.
fn many_subjects(setting: &Setting) {
    let count = setting.count(1_000_000);
    let config = StoreConfig { durability: Durability::Written, ..StoreConfig::new("SUBJECTS") };
    let mut store = open(&setting.dir, config.clone());
    fill(&mut store, count, count / 2, 128, 1000);
    store.flush().expect("the disk works");
    drop(store);
    let watch = Stopwatch::start();
    let store = open(&setting.dir, config);
    let lap = watch.stop();
    assert_eq!(store.state().last_seq, count);
    println!("{:<44} {:?}, CPU {:?}", "open, state missing, a subject for each two", lap.elapsed, lap.cpu);
}

fn scrub(streams: &Path, config: StoreConfig, bytes: u64) {
    let mut store = open(streams, config);
    store.drop_caches();
    let watch = Stopwatch::start();
    while !store.scrub(1 << 20).expect("the disk works").is_round_done {}
    let lap = watch.stop();
    let by_cpu = bytes as f64 / lap.cpu.as_secs_f64() / 1e6;
    println!("{:<44} {:.0} MB/s, {by_cpu:.0} MB for a second of CPU", "scrub", lap.per_second(bytes) / 1e6);
}
