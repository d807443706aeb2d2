//! A stream with one replica becomes a replica and back, also if the power fails meanwhile.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Rng};
use disk::{CrashOutcome, SimDisk};
use jetstream::{Input, InputKind, Outputs, Stream, StreamContext, store_config};
use jetstream_api::request::MsgDeleteRequest;
use jetstream_api::{StorageType, StreamConfig};
use jetstream_replica::{Applied, EntryId, FoundFiles, Group, LeaderParts, LocalFault, ReplicaFiles, StreamLeader};
use raft_group::{Assignment, BootstrapServer, GroupId, StreamId};
use store::{DirectoryKeys, Durability, FileStore, MemoryStore, Position, StoreConfig, StoreDirectory};
use store_format::cipher::{Cipher, ServerKey};

use crate::cluster::{Everybody, START, config, consumer, text};
use crate::picture::Picture;
use crate::trio::Trio;

fn replica_files(disk: &SimDisk, config: &StreamConfig, is_encrypted: bool) -> ReplicaFiles {
    let keys = DirectoryKeys { cipher: Cipher::ChaCha, current: ServerKey::new("key"), previous: None };
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), is_encrypted.then_some(keys));
    let local = StoreConfig { block_len: 400, ..store_config(config, is_encrypted, Durability::Synced) };
    ReplicaFiles { directory, account: "A".to_owned(), created: START, storage: config.storage, local }
}

/// Returns the result, and the payloads of the messages to clients.
fn with_context<T>(act: impl FnOnce(&mut StreamContext<'_>) -> T) -> (T, String) {
    let (now, mut outputs) = (Now { wall: START, mono: Moment::default() }, Outputs::default());
    let result =
        act(&mut StreamContext { now, outputs: &mut outputs, rng: &mut Rng::seeded(1), environment: &Everybody });
    (result, outputs.iter().map(|message| text(message.payload())).collect())
}

fn publish(stream: &mut Stream, subject: &str, headers: &str, context: &mut StreamContext<'_>) {
    let headers = format!("NATS/1.0\r\n{headers}\r\n\r\n");
    let (subject, headers) = (subject.as_bytes(), headers.as_bytes());
    stream.handle(&Input { kind: InputKind::Publish, subject, reply: b"r", headers, payload: b"body" }, context);
}

fn commit(leader: &mut StreamLeader, context: &mut StreamContext<'_>) {
    for bytes in leader.take_entries(START) {
        let index = leader.applied().last().index + 1;
        leader.apply(EntryId { index, term: 0 }, &bytes, context).expect("the disk works");
    }
}

/// A replica with a consumer that awaits acknowledgements, a schedule, a source, and the ID of a message that was erased.
fn filled(replica_files: &ReplicaFiles, config: &StreamConfig, context: &mut StreamContext<'_>) -> Applied {
    let (applied, account) = (replica_files.create(config.clone()).expect("the disk works"), "A".to_owned());
    let parts = LeaderParts { applied, created: START, account, domain: None, start: Position::default() };
    let mut leader = StreamLeader::new(parts, context).expect("the disk works");
    for number in 1..=12 {
        publish(leader.stream(), "s.a", &format!("Nats-Msg-Id: id{number}"), context);
    }
    publish(leader.stream(), "s.plan", "Nats-Schedule: @at 2040-01-01T00:00:00Z\r\nNats-Schedule-Target: s.b", context);
    leader.add_consumer(consumer("C", r#""ack_policy":"explicit""#), START, context).expect("the disk works");
    commit(&mut leader, context);
    leader.stream().delete_message(MsgDeleteRequest { seq: 5, no_erase: false }, context).expect("the disk works");
    let subject = b"$JS.API.CONSUMER.MSG.NEXT.S.C";
    leader
        .stream()
        .handle(&Input { kind: InputKind::Pull, subject, reply: b"r", headers: b"", payload: b"3" }, context);
    let _ = leader.stream().deliver(50, context);
    commit(&mut leader, context);
    let mut applied = leader.resign(context).0;
    applied.store_mut().set_sources(Vec::new());
    applied.store_mut().set_source(b"ORIGIN", 77, b"identity");
    applied
}

fn snapshot(applied: &mut Applied) -> Result<(), LocalFault> {
    let request = applied.start_snapshot(&Group::default(), Moment::default())?;
    request.map_or(Ok(()), |request| applied.handle_snapshot_written(request.run()).map(drop))
}

fn stream_config(storage: &str) -> StreamConfig {
    config(&format!(r#""storage":"{storage}","allow_msg_schedules":true,"allow_rollup_hdrs":true"#))
}

#[test]
fn a_stream_keeps_everything_in_both_directions() {
    for config in ["file", "memory"].map(stream_config) {
        let disk = SimDisk::new(1);
        let replica_files = replica_files(&disk, &config, false);
        let mut applied = with_context(|context| filled(&replica_files, &config, context)).0;
        // In a group, the first leader records this.
        applied.store_mut().set_memory_sizes(true);
        let picture = picture_of(&mut applied);
        assert_eq!(
            (picture.ids.len(), picture.schedules.entries.len(), picture.consumers[0].4.pending.len()),
            (12, 1, 3)
        );
        let (stream, sent) = with_context(|context| {
            let mut stream = replica_files.release(applied, &Group::default(), None, context).unwrap();
            publish(&mut stream, "s.a", "Nats-Msg-Id: id5", context);
            stream
        });
        assert!(sent.contains(r#""duplicate""#), "{sent}");
        assert_eq!(matches!(replica_files.find(), FoundFiles::WithoutSnapshot), config.storage == StorageType::File);
        let mut blocks = disk.files().into_iter().filter(|(path, _)| path.extension().is_some_and(|it| it == "blk"));
        assert!(blocks.all(|(_, bytes)| !text(&bytes).contains("id5\r")), "the erasure was finished");
        assert_eq!(picture_of(&mut with_context(|context| replica_files.adopt(stream, context)).0.unwrap().0), picture);
    }
}

#[test]
fn a_fast_batch_continues_in_both_directions() {
    let files = replica_files(&SimDisk::new(1), &config(r#""allow_batched":true"#), false);
    let send = |stream: &mut Stream, place: &str, context: &mut StreamContext<'_>| {
        let reply = format!("_I.b.10.fail.{place}.$FI");
        let input =
            Input { kind: InputKind::Publish, subject: b"s.a", reply: reply.as_bytes(), headers: b"", payload: b"x" };
        stream.handle(&input, context);
    };
    let ((), sent) = with_context(|context| {
        let applied = files.create(config(r#""allow_batched":true"#)).unwrap();
        let mut stream = files.release(applied, &Group::default(), None, context).unwrap();
        send(&mut stream, "1.0", context);
        let applied = files.adopt(stream, context).unwrap().0;
        let mut stream = files.release(applied, &Group::default(), None, context).unwrap();
        send(&mut stream, "2.1", context);
        let (applied, account) = (files.adopt(stream, context).unwrap().0, "A".to_owned());
        let parts = LeaderParts { applied, created: START, account, domain: None, start: Position::default() };
        let mut leader = StreamLeader::new(parts, context).unwrap();
        send(leader.stream(), "3.2", context);
        commit(&mut leader, context);
    });
    assert!(sent.ends_with(r#""seq":3,"batch":"b","count":3}"#), "{sent}");
}

#[test]
fn a_stream_keeps_the_consumers_that_a_clean_stop_has_not_synced_and_ids_from_a_slow_clock() {
    let (config, disk) = (stream_config("file"), SimDisk::new(1));
    let later = |disk: &SimDisk| ReplicaFiles {
        created: START + Duration::from_secs(1),
        ..replica_files(disk, &config, false)
    };
    let live = later(&disk);
    let mut applied = with_context(|context| filled(&live, &config, context)).0;
    let consumers = picture_of(&mut applied).consumers;
    live.stop(applied, &Group::default()).unwrap();
    let FoundFiles::WithSnapshot(snapshot) = live.find() else { panic!("a clean stop makes a mark") };
    with_context(|context| live.release(live.open(*snapshot)?, &Group::default(), None, context)).0.unwrap();
    for outcome in (0..10).map(CrashOutcome::Mixed).chain([CrashOutcome::Lost]) {
        let mut applied =
            with_context(|context| later(&disk.after_crash(outcome)).salvage(config.clone(), context)).0.unwrap();
        let picture = picture_of(&mut applied);
        assert_eq!((picture.ids.len(), &picture.consumers), (12, &consumers), "{outcome:?}");
    }
}

#[test]
fn a_crash_at_any_point_leaves_a_whole_replica_or_a_whole_stream() {
    let (config, mut outcomes) = (stream_config("file"), [0; 2]);
    for is_encrypted in [false, true] {
        for point in 1.. {
            let disk = SimDisk::new(point);
            let live = replica_files(&disk, &config, is_encrypted);
            let mut applied = with_context(|context| filled(&live, &config, context)).0;
            let picture = picture_of(&mut applied);
            snapshot(&mut applied).unwrap();
            disk.crash_at(disk.changes() + point);
            let (converted, _) = with_context(|context| {
                let stream = live.release(applied, &Group::default(), None, context)?;
                snapshot(&mut live.adopt(stream, context)?.0)
            });
            assert!(converted.is_ok() || disk.is_crashed(), "{converted:?}");
            for outcome in [CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(point)] {
                let replica_files = replica_files(&disk.after_crash(outcome), &config, is_encrypted);
                let found = replica_files.find();
                outcomes[usize::from(matches!(found, FoundFiles::WithoutSnapshot))] += 1;
                let mut applied = match found {
                    FoundFiles::WithSnapshot(snapshot) => replica_files.open(*snapshot).unwrap(),
                    FoundFiles::WithoutSnapshot => {
                        with_context(|context| replica_files.salvage(config.clone(), context)).0.unwrap()
                    }
                    FoundFiles::Nothing | FoundFiles::Damaged(_) => panic!("point {point}, {outcome:?}: {found:?}"),
                };
                assert_eq!(picture_of(&mut applied), picture, "point {point}, {outcome:?}");
            }
            if !disk.is_crashed() {
                break;
            }
        }
    }
    assert!(outcomes.iter().all(|count| *count > 10), "{outcomes:?}");
}

#[test]
fn the_log_of_a_group_that_a_stream_has_left_is_not_replayed_after_a_scale_up() {
    let config = stream_config("file");
    let mut trio = Trio::new(config.clone());
    trio.publish(3);
    (0..3).for_each(|server| trio.stop(server));
    // The stream continues without its group, and a power failure undoes the removal of the log.
    let files = replica_files(&trio.servers[0].disk, &config, false);
    let FoundFiles::WithSnapshot(found) = files.find() else { panic!("a clean stop writes a snapshot") };
    with_context(|context| {
        let mut stream = files.release(files.open(*found).unwrap(), &Group::default(), None, context).unwrap();
        publish(&mut stream, "s.a", "Nats-Msg-Id: alone", context);
        files.adopt(stream, context).unwrap().0.store_mut().flush().unwrap();
    });
    trio.start(0);
    let log_trust = &trio.servers[0].log_trust;
    let own = BootstrapServer { server: log_trust.server(), incarnation: log_trust.incarnation() };
    trio.spec.assignment = Arc::new(Assignment::new(StreamId(1), GroupId(2), own, vec![own.server]));
    trio.try_open(0).unwrap();
    let leader = trio.leader();
    assert_eq!(trio.applied(leader).store().state().msgs, 4);
}

#[test]
fn no_part_of_what_a_replica_adds_to_a_snapshot_is_accepted() {
    let (config, disk) = (stream_config("file"), SimDisk::new(1));
    let replica_files = replica_files(&disk, &config, false);
    let mut applied = with_context(|context| filled(&replica_files, &config, context)).0;
    snapshot(&mut applied).unwrap();
    let bytes = FileStore::read_snapshot(&replica_files.directory.stream_location("A", "S"), "S", |_| None)
        .unwrap()
        .unwrap()
        .replica;
    let open = |bytes| Applied::at_snapshot("S", bytes, Box::new(MemoryStore::new(replica_files.local.clone())));
    assert_eq!(open(&bytes).unwrap().digest().hash, applied.digest().hash);
    assert!((0..bytes.len()).all(|len| open(&bytes[..len]).is_err()));
}

/// The time of a log ends with that log.
fn picture_of(applied: &mut Applied) -> Picture {
    Picture { time: START, ..Picture::of(applied) }
}

#[test]
fn the_messages_of_a_deleted_consumer_go_after_a_change_of_replicas() {
    let leader_of = |applied, context: &mut StreamContext<'_>| {
        let parts =
            LeaderParts { applied, created: START, account: "A".to_owned(), domain: None, start: Position::default() };
        StreamLeader::new(parts, context).unwrap()
    };
    for (storage, is_scaled_up) in [("file", false), ("file", true), ("memory", false), ("memory", true)] {
        let config = config(&format!(r#""storage":"{storage}","retention":"interest""#));
        let files = replica_files(&SimDisk::new(1), &config, false);
        let files = ReplicaFiles { local: StoreConfig { block_len: 100_000, ..files.local.clone() }, ..files };
        with_context(|context| {
            let mut leader = leader_of(files.create(config.clone()).unwrap(), context);
            leader.add_consumer(consumer("goes", r#""ack_policy":"explicit""#), START, context).unwrap();
            leader
                .add_consumer(consumer("stays", r#""ack_policy":"explicit","filter_subject":"s.b""#), START, context)
                .unwrap();
            (0..3000).for_each(|number| {
                publish(leader.stream(), if number % 1000 == 0 { "s.b" } else { "s.a" }, "A: b", context)
            });
            commit(&mut leader, context);
            if !is_scaled_up {
                leader.stream().delete_consumer("goes", context).unwrap();
                commit(&mut leader, context);
            }
            let mut stream = files.release(leader.resign(context).0, &Group::default(), None, context).unwrap();
            let run_timer = |stream: &mut Stream, context: &mut StreamContext<'_>| {
                context.now.mono = context.now.mono + Duration::from_secs(1);
                stream.handle_timer(context).unwrap();
                while let Some(sync) = stream.start_sync(context) {
                    stream.handle_synced(sync.run(), context);
                }
            };
            if is_scaled_up {
                stream.delete_consumer("goes", context).unwrap();
                let mut leader = leader_of(files.adopt(stream, context).unwrap().0, context);
                leader.stream().resume_releasing();
                for _ in 0..5 {
                    run_timer(leader.stream(), context);
                    commit(&mut leader, context);
                }
                stream = files.release(leader.resign(context).0, &Group::default(), None, context).unwrap();
            } else {
                stream.resume_releasing();
                (0..5).for_each(|_| run_timer(&mut stream, context));
            }
            assert_eq!(
                (stream.store().state().msgs, stream.store().is_releasing()),
                (3, false),
                "{storage} {is_scaled_up}"
            );
        });
    }
}

#[test]
fn a_leader_has_all_replicas_remove_what_is_above_the_limit_per_subject() {
    let mut trio = Trio::new(config(r#""max_msgs_per_subject":2"#));
    trio.publish(1);
    trio.wait_until_equal();
    // As if the stream had got its replicas from a release that left these messages.
    for at in 0..3 {
        let store = trio.applied(at).store_mut();
        store.update_config(StoreConfig { limits: store::Limits::default(), ..store.config().clone() }).unwrap();
    }
    trio.publish(40);
    trio.wait_until_equal();
    let before = trio.applied(0).store().state();
    assert!(before.msgs > 2 * before.subjects);
    (0..3).for_each(|at| trio.stop(at));
    (0..3).for_each(|at| trio.start(at));
    trio.leader();
    trio.wait_until_equal();
    assert_eq!([0, 1, 2].map(|at| trio.applied(at).store().state().msgs), [2 * before.subjects; 3]);
}
