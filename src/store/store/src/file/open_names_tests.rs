//! Removals on a file system where open files keep a name.

use std::path::Path;

use disk::{Disk, OpenMode, SimDisk};

use super::unreadable_tests::{block, directory};
use super::*;
use crate::{ConsumerStoreConfig, FileConsumerStore, NewMessage, Purge, StoreDirectory};

const MESSAGE: NewMessage<'static> = NewMessage { subject: b"s.a", headers: b"", payload: b"old" };

fn open(directory: &StoreDirectory) -> FileStore {
    FileStore::open(directory.stream_location("A", "S"), StoreConfig::new("S"), Timestamp::EPOCH).expect("it opens")
}

#[test]
fn a_purge_does_not_wait_for_the_files_of_a_sync() {
    let disk = SimDisk::new(1);
    disk.keep_names_of_open_files();
    let directory = directory(&disk, false);
    let dir = directory.create_stream("A", "S", br#"{"name":"S"}"#).expect("there is space").dir;
    let mut store = open(&directory);
    store.append(MESSAGE, Timestamp::EPOCH).expect("there is space");
    let sync = store.start_sync().expect("there is space").expect("a message waits");
    for _ in 0..2 {
        store.purge(&Purge::All).expect("open files are no obstacle");
        store.append(MESSAGE, Timestamp::EPOCH).expect("the store continues");
    }
    store.handle_synced(sync.run()).and_then(|_| store.stop()).expect("the store continues");
    drop(store);
    let state = open(&directory).state();
    assert_eq!((state.msgs, state.last_seq), (1, 3));
    assert_eq!(disk.list_dirs(&dir).expect("it exists"), ["msgs"]);
}

#[test]
fn streams_and_consumers_are_deleted_while_their_files_are_open() {
    let disk = SimDisk::new(1);
    disk.keep_names_of_open_files();
    let (directory, mut handles) = (directory(&disk, false), Vec::new());
    for _ in 0..2 {
        directory.create_stream("A", "S", br#"{"name":"S"}"#).expect("the name is free");
        let mut store = open(&directory);
        store.append(MESSAGE, Timestamp::EPOCH).and_then(|_| store.stop()).expect("there is space");
        let consumer = directory.consumer_location("A", "S", "C");
        for _ in 0..2 {
            FileConsumerStore::create(consumer.clone(), ConsumerStoreConfig::new(crate::AckPolicy::Explicit), b"{}")
                .expect("the name is free");
            handles.push(disk.open(&consumer.dir.join("meta.inf"), OpenMode::Read).expect("it exists"));
            FileConsumerStore::remove(&consumer).expect("open files are no obstacle");
        }
        handles.push(disk.open(&block(1), OpenMode::Read).expect("it exists"));
        directory.delete_stream("A", "S").expect("open files are no obstacle");
        assert!(directory.streams("A").expect("the disk works").is_empty());
    }
    drop(handles);
    assert_eq!(disk.files(), []);
    assert!(directory.sweep().is_empty());
    assert_eq!(disk.list(Path::new("/data/jetstream/A/streams")).expect("it exists"), []);
}
