//! A stream with one replica becomes a replica and back, also if the power fails meanwhile.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Rng};
use disk::{CrashOutcome, SimDisk};
use jetstream::{Input, InputKind, Outputs, Stream, Turn, store_config};
use jetstream_api::request::MsgDeleteRequest;
use jetstream_api::{StorageType, StreamConfig};
use jetstream_cluster::{Applied, EntryId, Found, Group, Leader, LeaderParts, LocalFault, ReplicaHome};
use store::format::cipher::{Cipher, ServerKey};
use store::{DirectoryKeys, Durability, FileStore, MemoryStore, Position, StoreConfig, StoreDirectory};

use crate::cluster::{Everybody, START, config, consumer, text};
use crate::picture::Picture;

fn home(disk: &SimDisk, config: &StreamConfig, is_encrypted: bool) -> ReplicaHome {
    let keys = DirectoryKeys { cipher: Cipher::ChaCha, current: ServerKey::new("key"), previous: None };
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), is_encrypted.then_some(keys));
    let local = StoreConfig { block_len: 400, ..store_config(config, is_encrypted, Durability::Synced) };
    ReplicaHome { directory, account: "A".to_owned(), created: START, storage: config.storage, local }
}

/// Returns the result, and the payloads of the messages to clients.
fn with_turn<T>(act: impl FnOnce(&mut Turn<'_>) -> T) -> (T, String) {
    let (now, mut outputs) = (Now { wall: START, mono: Moment::default() }, Outputs::default());
    let result = act(&mut Turn { now, outputs: &mut outputs, rng: &mut Rng::seeded(1), environment: &Everybody });
    (result, outputs.iter().map(|message| text(message.payload())).collect())
}

fn publish(stream: &mut Stream, subject: &str, headers: &str, turn: &mut Turn<'_>) {
    let headers = format!("NATS/1.0\r\n{headers}\r\n\r\n");
    let (subject, headers) = (subject.as_bytes(), headers.as_bytes());
    stream.handle(&Input { kind: InputKind::Publish, subject, reply: b"r", headers, payload: b"body" }, turn);
}

fn commit(leader: &mut Leader, turn: &mut Turn<'_>) {
    for bytes in leader.take_entries(START) {
        let index = leader.applied().last().index + 1;
        leader.apply(EntryId { index, term: 0 }, &bytes, turn).expect("the disk works");
    }
}

/// A replica with a consumer that awaits acknowledgements, a schedule, a source, and the ID of a message that was erased.
fn filled(home: &ReplicaHome, config: &StreamConfig, turn: &mut Turn<'_>) -> Applied {
    let (applied, account) = (home.create(config.clone()).expect("the disk works"), "A".to_owned());
    let parts = LeaderParts { applied, created: START, account, domain: None, start: Position::default() };
    let mut leader = Leader::new(parts, turn).expect("the disk works");
    for number in 1..=12 {
        publish(leader.stream(), "s.a", &format!("Nats-Msg-Id: id{number}"), turn);
    }
    publish(leader.stream(), "s.plan", "Nats-Schedule: @at 2040-01-01T00:00:00Z\r\nNats-Schedule-Target: s.b", turn);
    leader.add_consumer(consumer("C", r#""ack_policy":"explicit""#), START, turn).expect("the disk works");
    commit(&mut leader, turn);
    leader.stream().delete_message(MsgDeleteRequest { seq: 5, no_erase: false }, turn).expect("the disk works");
    let subject = b"$JS.API.CONSUMER.MSG.NEXT.S.C";
    leader.stream().handle(&Input { kind: InputKind::Pull, subject, reply: b"r", headers: b"", payload: b"3" }, turn);
    let _ = leader.stream().deliver(50, turn);
    commit(&mut leader, turn);
    let mut applied = leader.resign(turn).0;
    applied.store_mut().set_sources(Vec::new());
    applied.store_mut().set_source(b"ORIGIN", 77, b"identity");
    applied
}

fn mark(applied: &mut Applied) -> Result<(), LocalFault> {
    let request = applied.start_mark(&Group::default(), Moment::default())?;
    request.map_or(Ok(()), |request| applied.handle_marked(request.run()).map(drop))
}

fn stream_config(storage: &str) -> StreamConfig {
    config(&format!(r#""storage":"{storage}","allow_msg_schedules":true,"allow_rollup_hdrs":true"#))
}

#[test]
fn a_stream_keeps_everything_in_both_directions() {
    for config in ["file", "memory"].map(stream_config) {
        let disk = SimDisk::new(1);
        let home = home(&disk, &config, false);
        let mut applied = with_turn(|turn| filled(&home, &config, turn)).0;
        let picture = Picture::of(&mut applied);
        assert_eq!(
            (picture.ids.len(), picture.schedules.entries.len(), picture.consumers[0].4.pending.len()),
            (12, 1, 3)
        );
        let (stream, sent) = with_turn(|turn| {
            let mut stream = home.release(applied, &Group::default(), None, turn).unwrap();
            publish(&mut stream, "s.a", "Nats-Msg-Id: id5", turn);
            stream
        });
        assert!(sent.contains(r#""duplicate""#), "{sent}");
        assert_eq!(matches!(home.find(), Found::Unmarked), config.storage == StorageType::File);
        let mut blocks = disk.files().into_iter().filter(|(path, _)| path.extension().is_some_and(|it| it == "blk"));
        assert!(blocks.all(|(_, bytes)| !text(&bytes).contains("id5\r")), "the erasure was finished");
        assert_eq!(Picture::of(&mut with_turn(|turn| home.adopt(stream, turn)).0.unwrap().0), picture);
    }
}

#[test]
fn a_stream_keeps_the_consumers_that_a_clean_stop_has_not_synced_and_ids_from_a_slow_clock() {
    let (config, disk) = (stream_config("file"), SimDisk::new(1));
    let later = |disk: &SimDisk| ReplicaHome { created: START + Duration::from_secs(1), ..home(disk, &config, false) };
    let live = later(&disk);
    let mut applied = with_turn(|turn| filled(&live, &config, turn)).0;
    let consumers = Picture::of(&mut applied).consumers;
    live.stop(applied, &Group::default()).unwrap();
    let Found::Marked(mark) = live.find() else { panic!("a clean stop makes a mark") };
    with_turn(|turn| live.release(live.open(*mark)?, &Group::default(), None, turn)).0.unwrap();
    for outcome in (0..10).map(CrashOutcome::Mixed).chain([CrashOutcome::Lost]) {
        let mut applied = with_turn(|turn| later(&disk.after_crash(outcome)).salvage(config.clone(), turn)).0.unwrap();
        let picture = Picture::of(&mut applied);
        assert_eq!((picture.ids.len(), &picture.consumers), (12, &consumers), "{outcome:?}");
    }
}

#[test]
fn a_crash_at_any_point_leaves_a_whole_replica_or_a_whole_stream() {
    let (config, mut outcomes) = (stream_config("file"), [0; 2]);
    for is_encrypted in [false, true] {
        for point in 1.. {
            let disk = SimDisk::new(point);
            let live = home(&disk, &config, is_encrypted);
            let mut applied = with_turn(|turn| filled(&live, &config, turn)).0;
            let picture = Picture::of(&mut applied);
            mark(&mut applied).unwrap();
            disk.crash_at(disk.changes() + point);
            let (converted, _) = with_turn(|turn| {
                let stream = live.release(applied, &Group::default(), None, turn)?;
                mark(&mut live.adopt(stream, turn)?.0)
            });
            assert!(converted.is_ok() || disk.is_crashed(), "{converted:?}");
            for outcome in [CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(point)] {
                let home = home(&disk.after_crash(outcome), &config, is_encrypted);
                let found = home.find();
                outcomes[usize::from(matches!(found, Found::Unmarked))] += 1;
                let mut applied = match found {
                    Found::Marked(mark) => home.open(*mark).unwrap(),
                    Found::Unmarked => with_turn(|turn| home.salvage(config.clone(), turn)).0.unwrap(),
                    Found::Nothing | Found::Damaged(_) => panic!("point {point}, {outcome:?}: {found:?}"),
                };
                assert_eq!(Picture::of(&mut applied), picture, "point {point}, {outcome:?}");
            }
            if !disk.is_crashed() {
                break;
            }
        }
    }
    assert!(outcomes.iter().all(|count| *count > 10), "{outcomes:?}");
}

#[test]
fn no_part_of_what_a_replica_adds_to_a_mark_is_accepted() {
    let (config, disk) = (stream_config("file"), SimDisk::new(1));
    let home = home(&disk, &config, false);
    let mut applied = with_turn(|turn| filled(&home, &config, turn)).0;
    mark(&mut applied).unwrap();
    let bytes = FileStore::read_mark(&home.directory.stream_location("A", "S"), "S").unwrap().unwrap().replica;
    let open = |bytes| Applied::at_mark("S", bytes, Box::new(MemoryStore::new(home.local.clone())));
    assert_eq!(open(&bytes).unwrap().digest().hash, applied.digest().hash);
    assert!((0..bytes.len()).all(|len| open(&bytes[..len]).is_err()));
}
