//! The forms in which the log is stored, and what it does with newer ones.

use disk::RealDisk;

use super::*;
use crate::codec::with_checksum;
use crate::{GroupId, Incarnation, LogIdentity, StreamId};

fn open(directory: &Path) -> Result<EngineLog> {
    EngineLog::open(Arc::new(RealDisk), directory, EngineSettings::default())
}

#[test]
fn the_bytes_of_the_synced_position_stay() {
    let spans = [Span { first: 1, end: (2, 3) }, Span { first: 4, end: (5, 6) }];
    let bytes = with_checksum((1..=6_u64).flat_map(u64::to_le_bytes).collect());
    assert_eq!(synced::encode(&spans), bytes);
    assert_eq!(synced::decode(&bytes.try_into().expect("its length")), Some(spans));
}

#[test]
fn a_newer_record_of_the_synced_position_is_no_damage() {
    let root = tempfile::tempdir().expect("a directory");
    drop(open(root.path()).expect("a new log"));
    let (path, newer) = (root.path().join("synced"), with_checksum(vec![1; 56]));
    RealDisk.replace(&path, &newer).expect("a disk");
    assert!(matches!(open(root.path()), Err(Error::Newer { .. })));
    assert_eq!(RealDisk.read(&path, 100).expect("a disk"), newer);
}

#[test]
fn a_log_with_a_newer_state_does_not_count_as_missing() {
    let root = tempfile::tempdir().expect("a directory");
    let log = open(root.path()).expect("a new log");
    let state = LogState::empty(LogIdentity {
        stream: StreamId(1),
        group: GroupId(1),
        peer: PeerId(1),
        incarnation: Incarnation(1),
    });
    let written = log.change(|Writer { batch, .. }| {
        batch.put(1, b"s".to_vec(), [state.encode(), vec![7]].concat())?;
        log.write_and_sync(batch)
    });
    written.expect("a disk");
    drop(log);
    assert!(matches!(open(root.path()), Err(Error::Newer { .. })));
}
