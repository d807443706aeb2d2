//! The small files of a store: what is read and written again is read the same.

use clock::Timestamp;
use jetstream_replica::{Applied, HandOverMessage, RepairMessage, StreamEntry};
use store::{MemoryStore, StoreConfig};
use store_format::checksum::Hasher;
use store_format::consumer::ConsumerState;
use store_format::index::Index;
use store_format::schedule::Schedules;
use store_format::snapshot::{SnapshotReader, StoreSnapshot};
use store_format::sources::Sources;
use store_format::ttl::Expiries;
use store_format::{message_ids, meta, sequence_set};
use store_scan::contents::Totals;
use store_scan::lost_record::LostRecord;

/// The input is the file without its checksum, which no mutation would hit.
pub fn run_index(body: &[u8]) {
    let hasher = Hasher::named("FUZZ");
    let _ = Index::decode(body, &hasher, None);
    let file = [body, &hasher.checksum(&[body])].concat();
    let Ok(index) = Index::decode(&file, &hasher, None) else { return };
    let again = index.encode(&hasher, None).expect("nothing is sealed");
    assert_eq!(Index::decode(&again, &hasher, None).as_ref(), Ok(&index), "the index comes back");
    let _ = index.blocks.iter().map(|block| block.msgs()).fold(0_u64, u64::saturating_add);
}

/// The input is the file without its checksum.
pub fn run_snapshot(body: &[u8]) {
    let hasher = Hasher::named("FUZZ");
    let Ok(snapshot) = StoreSnapshot::decode(&[body, &hasher.checksum(&[body])].concat(), &hasher, None) else {
        return;
    };
    let again = snapshot.encode(&hasher, None).expect("nothing is sealed");
    assert_eq!(StoreSnapshot::decode(&again, &hasher, None), Ok(snapshot.clone()), "the mark comes back");
    let mut reader =
        SnapshotReader::new(again.len() as u64, hasher, None, |replica| replica.first().copied().map(usize::from));
    again.chunks(7).for_each(|piece| reader.push(piece));
    if let Ok(apart) = reader.finish() {
        assert_eq!(apart.index, snapshot.index, "only the message IDs are kept apart");
        apart.encode(&hasher, None).expect("nothing is sealed");
    }
}

/// An entry of a stream's log.
pub fn run_entry(input: &[u8]) {
    let Ok(entry) = StreamEntry::decode(input) else { return };
    assert_eq!(StreamEntry::decode(&entry.encode()).as_ref(), Ok(&entry), "the entry comes back");
}

/// A control message of a transfer, a comparison or a repair between two replicas.
pub fn run_sync_note(input: &[u8]) {
    if let Some(message) = HandOverMessage::decode(input) {
        assert_eq!(message.encode().as_deref(), Some(input), "the message comes back");
    }
    let Ok(control) = RepairMessage::decode(input) else { return };
    assert_eq!(RepairMessage::decode(&control.encode()).as_ref(), Ok(&control), "the note comes back");
}

/// What a replica adds to a snapshot, which it also receives from its leader.
pub fn run_replica_snapshot(input: &[u8]) {
    let store = Box::new(MemoryStore::new(StoreConfig::new("FUZZ")));
    let Ok(applied) = Applied::at_snapshot("FUZZ", input, store) else { return };
    assert_eq!(applied.digest().index, applied.last().index);
    applied.consumers().for_each(|(_, consumer)| _ = consumer.config());
    applied.message_ids().for_each(drop);
}

pub fn run_meta(input: &[u8]) {
    let hasher = Hasher::named("FUZZ");
    let sum = meta::sum_text(&hasher, input);
    assert!(meta::sum_fits(&hasher, input, sum.as_bytes()));
    let (inf, other) = input.split_at(input.len() / 2);
    assert_eq!(meta::sum_fits(&hasher, inf, other), other == meta::sum_text(&hasher, inf).as_bytes());
}

pub fn run_consumer(input: &[u8]) {
    let Ok(mut state) = ConsumerState::decode(input) else { return };
    // What is at or below the floor means nothing and is not written.
    state.pending.retain(|seq, _| *seq > state.ack_floor.stream_seq);
    state.redelivered.retain(|seq, _| *seq > state.ack_floor.stream_seq);
    let now = state.pending.values().map(|pending| pending.delivered_at).max().unwrap_or(Timestamp::from_nanos(0));
    let again = ConsumerState::decode(&state.encode(now)).expect("what was written is read");
    assert_eq!(
        (again.delivered, again.ack_floor, again.redelivered.len(), again.pending.len()),
        (state.delivered, state.ack_floor, state.redelivered.len(), state.pending.len()),
        "the state comes back"
    );
}

pub fn run_ttl(input: &[u8]) {
    let Ok(mut expiries) = Expiries::decode(input) else { return };
    let mut again = Expiries::decode(&expiries.encode()).expect("what was written is read");
    expiries.entries.sort_unstable();
    again.entries.sort_unstable();
    assert_eq!(again, expiries, "the list comes back");
}

pub fn run_schedule(input: &[u8]) {
    let Ok(schedules) = Schedules::decode(input) else { return };
    assert_eq!(Schedules::decode(&schedules.encode()), Ok(schedules), "the list comes back");
}

pub fn run_sources(input: &[u8]) {
    let Ok(sources) = Sources::decode(input) else { return };
    assert_eq!(Sources::decode(&sources.encode()), Ok(sources), "the list comes back");
}

/// The input is the body of a frame; the rest of a file has checksums, which no mutation would hit.
pub fn run_message_ids(body: &[u8]) {
    let hasher = message_ids::hasher("FUZZ");
    let (_, end) = message_ids::frames(body, &hasher);
    assert!(end <= body.len() as u64);
    let file = message_ids::frame(body, &hasher).expect("a short frame");
    assert_eq!(message_ids::frames(&file, &hasher), (vec![body], file.len() as u64), "the frame comes back");
    let Ok(read) = message_ids::decode(body) else { return };
    assert_eq!(message_ids::decode(&message_ids::encode(&read.ids, read.written)), Ok(read), "the ids come back");
}

/// The input is the body of a record, because no mutation would hit its checksum.
pub fn run_journal(body: &[u8]) {
    let (disk, root) = (disk::SimDisk::new(1), std::path::Path::new("/data"));
    let record = [&(body.len() as u32).to_le_bytes(), &crc32c::crc32c(body).to_le_bytes(), body].concat();
    disk.insert(&root.join("nats-rs/creations"), &record);
    disk.insert(&root.join("jetstream/A/streams/OLD/meta.inf"), b"{}");
    let journal = store::CreationJournal::new(std::sync::Arc::new(disk.clone()), &store::StorePaths::beside(root));
    // A record may name a file as a directory.
    let _ = journal.recover();
    assert!(disk.files().iter().all(|(path, _)| path.starts_with(root)), "nothing is written outside of the store");
}

/// The input is the body of an entry, and also what follows it in the file.
pub fn run_message_journal(body: &[u8]) {
    const BLOCK: &[u8] = b"a recordchecksum";
    let (disk, root) = (disk::SimDisk::new(1), std::path::Path::new("/data"));
    let head = [(body.len() as u32).to_le_bytes(), crc32c::crc32c(body).to_le_bytes()].concat();
    let file = [b"jetstrea", head.as_slice(), body, body].concat();
    // The marker is the start of a block's name, so that the search finds it in the wrong places too.
    disk.insert(&root.join(store::JOURNAL_DIRECTORY).join("0-6a65747374726561"), &file);
    let block = root.join("jetstream/A/streams/S/msgs/1.blk");
    disk.insert(&block, BLOCK);
    // The entry may be of a newer kind.
    let _ = store::MessageJournal::open(std::sync::Arc::new(disk.clone()), &store::StorePaths::beside(root));
    assert!(disk.contents(&block).is_some_and(|bytes| bytes.starts_with(BLOCK)), "a block only grows");
    let is_ours = |path: &std::path::Path| path == block || path.starts_with(root.join("nats-rs"));
    assert!(disk.files().iter().all(|(path, _)| is_ours(path)), "no other file is written");
}

pub fn run_sequence_set(input: &[u8]) {
    let Ok((set, taken)) = sequence_set::decode(input) else { return };
    assert!(taken <= input.len());
    let ranges: Vec<(u64, u64)> = set.ranges().collect();
    assert!(ranges.iter().all(|(first, last)| first <= last), "a range is not empty: {ranges:?}");
    assert!(ranges.windows(2).all(|pair| pair[0].1 < pair[1].0), "ranges are in order: {ranges:?}");
    let counted = ranges.iter().fold(0_u64, |sum, (first, last)| sum.saturating_add(last - first + 1));
    assert_eq!(counted, set.len(), "the length is that of its ranges");
    if set.len() > 1 << 20 {
        return;
    }
    let mut again = Vec::new();
    sequence_set::encode(&set, &mut again);
    assert_eq!(again.len() as u64, sequence_set::encoded_len(&set));
    let (same, length) = sequence_set::decode(&again).expect("what was written is read");
    assert_eq!((same, length), (set, again.len()), "the set comes back");
}

/// The input is the first line of the file, without the checksum.
pub fn run_lost_record(json: &[u8]) {
    let _ = LostRecord::decode(json, "FUZZ");
    let file = [json, b"\n", meta::sum_text(&Hasher::named("FUZZ"), json).as_bytes()].concat();
    let Ok(mut record) = LostRecord::decode(&file, "FUZZ") else { return };
    assert_eq!(LostRecord::decode(record.encode("FUZZ").as_bytes(), "FUZZ").as_ref(), Ok(&record), "it comes back");
    let now = Totals { first_seq: 8, last_seq: 20, msgs: 5, ..Totals::default() };
    record.check(&now, false);
    record.advance_to(&now);
}
