//! The last sequence of a damaged stream stays used: for its server, in the report of `verify`, and after a repair.

use std::path::Path;
use std::sync::Arc;

use disk::{Disk, SimDisk};
use store::{FileStore, StoreConfig, StoreLocation};
use store_format::consumer::{ConsumerState, SequencePair};

use super::tests::{NOW, changer, findings, killed_stream};
use super::{Extent, apply, plan_index, plan_repair};
use crate::finding::{FindingKind, Severity};
use crate::fixtures::Fixture;
use crate::key_ring::KeyRing;
use crate::layout::{Scope, StoreRoot};
use crate::tests::{key_ring, root};
use crate::verify::{Depth, VerifiedStream, verify_stream};

fn verified(root: &StoreRoot) -> VerifiedStream {
    let (entry, keys) = (root.streams(&Default::default()).expect("reads").remove(0), KeyRing::default());
    verify_stream(root, &entry, &keys, Depth::Full, &mut |_| {}).expect("reads")
}

fn lost(seen: &VerifiedStream) -> Vec<(u64, u64)> {
    seen.findings.iter().flat_map(|finding| finding.sequences.clone()).collect()
}

/// What a server makes of the store: the last sequence, and what it reports as lost.
fn served(disk: &SimDisk, location: &StoreLocation, config: &StoreConfig) -> (u64, Vec<(u64, u64)>) {
    let disk = disk.after_crash(disk::CrashOutcome::Kept);
    let here = StoreLocation { disk: Arc::new(disk), ..location.clone() };
    let store = FileStore::open(here, config.clone(), NOW).expect("opens");
    (store.state().last_seq, store.lost().seqs.ranges().collect())
}

/// Checks what a server and `verify` make of the store: the last sequence, and what is lost.
fn assert_told(
    disk: &SimDisk,
    (location, config): (&StoreLocation, &StoreConfig),
    told: &(u64, Vec<(u64, u64)>),
    what: &str,
) {
    assert_eq!(&served(disk, location, config), told, "{what}");
    let (root, _) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
    let seen = verified(&root);
    assert_eq!(lost(&seen), told.1, "{what}: {:?}", seen.findings);
    assert_eq!(seen.totals.map(|totals| totals.last_seq), Some(told.0), "{what}");
}

/// A copy of a killed store: only its block records the last sequence. The last of 20 messages is damaged or torn.
#[test]
fn a_damaged_last_message_is_told_from_a_torn_one_and_no_sequence_is_given_twice() {
    type Harm = fn(&mut Vec<u8>);
    // What is lost, and what the last sequence is.
    let harms: [(&str, Harm, bool, u64); 7] = [
        ("a flipped bit in the payload", |block| *block.iter_mut().nth_back(8).expect("there") ^= 1, true, 20),
        ("a flipped bit in the checksum", |block| *block.last_mut().expect("there") ^= 1, true, 20),
        ("a flipped bit in the sequence", |block| *block.iter_mut().nth_back(56).expect("there") ^= 1, true, 21),
        ("a length that is too short", |block| *block.iter_mut().nth_back(60).expect("there") ^= 1, true, 20),
        ("a length that is too long", |block| *block.iter_mut().nth_back(59).expect("there") ^= 1, true, 20),
        ("cut off", |block| block.truncate(block.len() - 1), false, 20),
        (
            "its end never reached the device",
            |block| block.iter_mut().rev().take(9).for_each(|byte| *byte = 0),
            false,
            20,
        ),
    ];
    for (what, harm, is_lost, last) in harms {
        for (repairs, filling) in [(true, 0), (false, 0), (true, 500), (false, 5000)] {
            let (disk, location, config, block) = killed_stream(0);
            let mut bytes = disk.contents(&block).expect("it is there");
            assert_eq!(bytes.len(), 20 * 61);
            harm(&mut bytes);
            bytes.resize(bytes.len() + filling, 0);
            disk.insert(&block, &bytes);
            disk.remove_tree(Path::new("/js/nats-rs")).expect("it is there");
            let expected = if is_lost { vec![(20, 20)] } else { Vec::new() };
            assert_told(&disk, (&location, &config), &(last, expected), what);

            let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
            let (streams, keys) = (root.streams(&scope).expect("reads"), KeyRing::default());
            let plan = if repairs {
                plan_repair(&root, &streams, &keys, Extent::ForGo, NOW, &mut |_| {})
            } else {
                plan_index(&root, &streams, &keys, NOW)
            };
            apply(&changer(&root, &keys), &plan.expect("plans")).expect("applies");
            assert_eq!(verified(&root).totals.map(|totals| totals.last_seq), Some(last), "{what}");
            assert!(!repairs || findings(&root, &keys).is_empty(), "{what}: {:?}", findings(&root, &keys));
            assert_eq!(served(&disk, &location, &config).0, last, "{what}");
            disk.remove_file(&block.with_file_name("index.db")).expect("it was written");
            assert_eq!(served(&disk, &location, &config).0, last, "{what}");
        }
    }
}

fn deliver(disk: &SimDisk, stream_dir: &Path, consumer_seq: u64, stream_seq: u64) {
    let delivered = SequencePair { consumer_seq, stream_seq };
    let state = ConsumerState { delivered, ..ConsumerState::default() };
    disk.insert(&stream_dir.join("obs/C/o.dat"), &state.encode(NOW));
}

/// Only a consumer's state shows that the stream had 18 messages: it has delivered the eighteenth.
#[test]
fn an_emptied_stream_goes_on_behind_what_its_consumers_were_delivered() {
    // Deliveries of the consumer, and what is the last sequence then.
    for (consumer_seq, stream_seq, last) in [(18, 18, 18), (1, 900, 900), (18, 1 << 40, 0), (0, 18, 0)] {
        let (disk, location, config, block) = killed_stream(0);
        disk.insert(&block, b"");
        disk.remove_tree(Path::new("/js/nats-rs")).expect("it is there");
        deliver(&disk, &location.dir, consumer_seq, stream_seq);
        let what = format!("{consumer_seq} {stream_seq}");
        let expected = if last > 0 { vec![(1, last)] } else { Vec::new() };
        let told = (last, expected);
        assert_told(&disk, (&location, &config), &told, &what);
        let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
        let (streams, keys) = (root.streams(&scope).expect("reads"), KeyRing::default());
        let plan = plan_repair(&root, &streams, &keys, Extent::All, NOW, &mut |_| {}).expect("plans");
        assert_eq!(plan.is_empty(), last == 0, "{what}");
        apply(&changer(&root, &keys), &plan).expect("applies");
        disk.remove_tree(&location.dir.join("obs")).expect("it is there");
        assert_eq!(served(&disk, &location, &config), told, "{what}: the repair has noted it");
    }
}

/// After a purge, or where a server has set a consumer back, its file may name later sequences; the stream's own files count.
#[test]
fn a_consumer_that_is_behind_or_whose_stream_is_told_by_its_index_changes_nothing() {
    let (disk, location, config, _) = killed_stream(0);
    deliver(&disk, &location.dir, 7, 7);
    assert_eq!(served(&disk, &location, &config), (20, Vec::new()));
    let here = StoreLocation { disk: Arc::new(disk.clone()), ..location.clone() };
    FileStore::open(here, config.clone(), NOW).expect("opens").stop().expect("there is space");
    deliver(&disk, &location.dir, 25, 25);
    assert_eq!(served(&disk, &location, &config), (20, Vec::new()));
}

/// Without an index a lost file looks like one whose messages were deleted, unless the stream forbids deletions.
#[test]
fn a_gap_in_blocks_and_sequences_is_a_warning_and_an_error_where_nothing_can_be_deleted() {
    let fixture = Fixture::unpack("go-store-plain");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    let dir = root.stream_dir("$G", "PLAIN");
    for file in ["5.blk", "index.db"] {
        root.disk.remove_file(&dir.join("msgs").join(file)).expect("it is there");
    }
    let gap = |root: &StoreRoot| {
        let entry = root.stream(&Scope { account: None, stream: Some("PLAIN".to_owned()) }).expect("it is there");
        let seen = verify_stream(root, &entry, &keys, Depth::Full, &mut |_| {}).expect("reads");
        let found = seen.findings.into_iter().find(|finding| finding.kind == FindingKind::BlockGap).expect("a gap");
        (found.severity, found.lost, found.sequences, found.message)
    };
    let message = "there are no blocks between 4 and 6, and no messages 255-312";
    assert_eq!(gap(&root), (Severity::Warning, 58, vec![(255, 312)], message.to_owned()));
    let meta = root.disk.read(&dir.join("meta.inf"), 1 << 20).expect("it is there");
    let mut config: serde_json::Value = serde_json::from_slice(&meta).expect("JSON");
    (config["deny_delete"], config["deny_purge"]) = (true.into(), true.into());
    fixture.disk.insert(&dir.join("meta.inf"), config.to_string().as_bytes());
    assert_eq!(gap(&root), (Severity::Error, 58, vec![(255, 312)], message.to_owned()));
}

#[test]
fn damage_to_the_first_message_after_a_purge_takes_no_purged_ones() {
    let ((disk, location, ..), config) = (killed_stream(0), StoreConfig::new("S"));
    let mut store = FileStore::open(location.clone(), config.clone(), NOW).expect("opens");
    store.purge(&store::Purge::All).expect("there is space");
    for payload in [&[7; 900][..], b"next"] {
        store.append(store::NewMessage { subject: b"a", headers: b"", payload }, NOW).expect("there is space");
    }
    store.sync_now().expect("the disk works");
    drop(store);
    let _ = disk.remove_file(&location.dir.join("msgs/index.db"));
    assert!(disk.flip(&location.dir.join("msgs/2.blk"), 500, 1));
    assert_told(&disk, (&location, &config), &(22, vec![(21, 21)]), "after a purge");
}
