//! What a stream in files does on a thread that must not wait.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::SimDisk;
use jetstream_api::RetentionPolicy;
use store::{Durability, FileStore, StoreConfig, StoreLocation};

use super::Bench;
use crate::consumer::Delivered;
use crate::environment::{Environment, StreamContext};
use crate::input::{Input, InputKind};
use crate::outputs::Outputs;
use crate::{FromMemory, Need};

const PULL: &str = "$JS.API.CONSUMER.MSG.NEXT.S.C";

struct Diskless;

impl Environment for Diskless {
    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }

    fn may_read_files(&self) -> bool {
        false
    }
}

/// Six messages on `s.1` to `s.6`, two in each block, and the consumer `C`. Only the first block is in memory.
fn stream(retention: RetentionPolicy) -> (SimDisk, Bench) {
    let disk = SimDisk::new(1);
    let open = |config| -> Box<dyn store::StreamStore> {
        let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/A/streams/S"));
        let config = StoreConfig { block_len: 1000, durability: Durability::Written, ..config };
        Box::new(FileStore::open(location, config, Timestamp::EPOCH).expect("it opens"))
    };
    let configure = |config: &mut jetstream_api::StreamConfig| {
        config.retention = retention;
        config.allow_direct = true;
    };
    let mut bench = Bench::on(configure, open);
    bench.add_consumer("C", "");
    for number in 1..=6 {
        bench.publish(&format!("s.{number}"), "", &"x".repeat(400));
    }
    bench.stream.store.drop_caches();
    bench.stream.store.load_seq(1).expect("it reads");
    (disk, bench)
}

fn input<'a>(kind: InputKind, subject: &'a str, reply: &'a str, payload: &'a str) -> Input<'a> {
    Input { kind, subject: subject.as_bytes(), reply: reply.as_bytes(), headers: b"", payload: payload.as_bytes() }
}

fn need(bench: &mut Bench, input: &Input<'_>) -> Need {
    FromMemory::of(&mut bench.stream).map_or(Need::Disk, |stream| stream.need(input))
}

/// Handles an input that needs only memory. Returns whether a worker has to continue, and the reply subjects of what was sent.
fn handle(disk: &SimDisk, bench: &mut Bench, input: &Input<'_>) -> (Delivered, Vec<String>) {
    assert_eq!(need(bench, input), Need::Memory);
    let before = (disk.bytes_read(), disk.changes());
    let mut outputs = Outputs::default();
    let context =
        &mut StreamContext { now: bench.now, outputs: &mut outputs, rng: &mut bench.rng, environment: &Diskless };
    let mut stream = FromMemory::of(&mut bench.stream).expect("it is settled");
    stream.handle(input, context);
    let delivered = stream.deliver(100, context);
    assert_eq!((disk.bytes_read(), disk.changes()), before);
    (delivered, outputs.iter().map(|message| String::from_utf8_lossy(message.reply).into_owned()).collect())
}

#[test]
fn a_direct_get_needs_the_disk_unless_its_block_is_in_memory_or_its_key_is_unknown() {
    let (disk, mut bench) = stream(RetentionPolicy::Limits);
    for (key, expected) in [("s.2", Need::Memory), ("s.9", Need::Memory), ("s.3", Need::Disk), ("s.*", Need::Disk)] {
        let subject = format!("$JS.API.DIRECT.GET.S.{key}");
        let get = input(InputKind::DirectGet, &subject, "reader", "");
        assert_eq!(need(&mut bench, &get), expected, "{key}");
        if expected == Need::Memory {
            assert_eq!(handle(&disk, &mut bench, &get).1.len(), 1, "{key}");
        }
    }
}

#[test]
fn a_consumer_stops_before_a_block_that_is_not_in_memory_and_a_worker_continues() {
    let (disk, mut bench) = stream(RetentionPolicy::Limits);
    let (delivered, acks) = handle(&disk, &mut bench, &input(InputKind::Pull, PULL, "worker", "1"));
    assert_eq!((delivered, acks.len()), (Delivered::Idle, 1));
    assert_eq!(need(&mut bench, &input(InputKind::Ack, &acks[0], "worker", "+ACK")), Need::Disk);
    assert_eq!(handle(&disk, &mut bench, &input(InputKind::Ack, &acks[0], "", "+ACK")), (Delivered::Idle, vec![]));
    let (delivered, acks) = handle(&disk, &mut bench, &input(InputKind::Pull, PULL, "worker", "4"));
    assert_eq!((delivered, acks.len()), (Delivered::More, 1));
    assert_eq!(bench.context(|_, _| {}).len(), 3);
}

#[test]
fn an_acknowledgement_that_removes_a_message_can_wait_unless_a_delivery_waits_for_it() {
    let (_, mut bench) = stream(RetentionPolicy::WorkQueue);
    assert_eq!(need(&mut bench, &input(InputKind::Pull, PULL, "worker", "1")), Need::Disk);
    bench.handle(InputKind::Pull, PULL, "2");
    let ack = input(InputKind::Ack, "$JS.ACK.S.C.1.1.1.0.5", "", "");
    assert_eq!(need(&mut bench, &ack), Need::DiskLater);
    bench.context(|stream, context| {
        stream.with_consumer("C", context, |consumer, upstream, context| {
            let config = jetstream_api::ConsumerConfig { max_ack_pending: 2, ..consumer.config().clone() };
            consumer.update(config, b"{}", upstream, context).expect("memory doesn't fail");
        });
    });
    assert_eq!(need(&mut bench, &ack), Need::Disk);
}
