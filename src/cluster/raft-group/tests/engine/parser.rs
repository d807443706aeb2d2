//! The parser of entries, which `packaging/protobuf-build` generates.

use raft::eraftpb::{Entry, EntryType};
use raft_engine::{Config, Engine, LogBatch};

#[test]
fn an_entry_of_an_unknown_type_is_rejected() {
    let directory = tempfile::tempdir().unwrap();
    let config = Config { dir: directory.path().to_str().unwrap().to_owned(), ..Config::default() };
    let engine = Engine::open(config).unwrap();
    let parse = |entry_type: u8| {
        let mut batch = LogBatch::default();
        // Field 1, the type, as a varint.
        batch.put(1, b"entry".to_vec(), vec![0x08, entry_type]).unwrap();
        engine.write(&mut batch, false).unwrap();
        engine.get_message::<Entry>(1, b"entry")
    };
    assert_eq!(parse(2).unwrap().unwrap().entry_type, EntryType::EntryConfChangeV2);
    assert!(matches!(parse(3), Err(raft_engine::Error::Protobuf(_))));
}
