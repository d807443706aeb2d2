//! Mutations of the entries and snapshots that the `raft` commands print.

use store_format::checksum::Hasher;
use store_format::compression::compress_stream;
use store_format::cursor::put_uvarint;
use store_format::{SequenceSet, sequence_set};

use super::{AppendEntry, META_GROUP, Snapshot, operation, state_json};
use crate::mutate::fuzz;

/// Separates the entries of a log in one input. Lengths would not survive most mutations.
pub(super) const SEPARATOR: u8 = 0xfe;

/// A consumer that has delivered two messages, of which the second is pending.
pub(super) const CONSUMER_STATE: &[u8] = &[22, 2, 1, 1, 2, 2, 1, 0, 1, 1, 0, 0];

/// A cluster of one server.
const PEERS: &[u8] = b"\x01\0\0\0\x01\0\0\0server-1\0\0";

/// Returns an S2 block with one literal of at most 256 bytes.
pub(super) fn s2_block(content: &[u8]) -> Vec<u8> {
    let mut block = Vec::new();
    put_uvarint(&mut block, content.len() as u64);
    block.extend_from_slice(&[60 << 2, u8::try_from(content.len() - 1).unwrap()]);
    block.extend_from_slice(content);
    block
}

/// Returns the length in four bytes, and then the bytes.
fn with_len(bytes: &[u8]) -> Vec<u8> {
    [&u32::try_from(bytes.len()).unwrap().to_le_bytes()[..], bytes].concat()
}

#[test]
fn a_mutated_operation_is_shown_or_has_an_error() {
    let message = [&[0_u8; 16][..], b"\x01\0k\0\0\0\0", &with_len(b"hi")].concat();
    let mut compressed = Vec::new();
    compress_stream(br#"{"name":"C"}"#, &mut compressed);
    let operations: [(u8, Vec<u8>); 8] = [
        (0, br#"{"stream":{"name":"S"}}"#.to_vec()),
        (7, vec![1, 2, 3, 4]),
        (8, vec![1, 2]),
        (9, compressed),
        (14, s2_block(&message)),
        (16, [&b"\x01\0b\x01\x04"[..], &message].concat()),
        (18, b"\x05\0\0\0\0\0\0\0reply".to_vec()),
        (4, message),
    ];
    let seeds = operations.map(|(code, data)| [vec![code], data].concat());
    fuzz(seeds.to_vec(), &["\x10\0\0\x01", "\x0e"], 4000, |input| {
        let shown = operation(input);
        assert_eq!(shown["operation"].is_string(), !input.is_empty());
        shown["error"].is_null() && shown["carries"]["error"].is_null()
    });
}

#[test]
fn a_mutated_record_of_a_log_is_rejected_or_shown() {
    let entries = [with_len(b"\0\x08\x01\x02"), with_len(&[&[2_u8][..], PEERS].concat()), with_len(b"\x03server-2")];
    let seed = [&b"server-1"[..], &[1; 32], &[3, 0], &entries.concat()].concat();
    fuzz(vec![seed], &[], 4000, |input| {
        let Ok(record) = AppendEntry::decode(input) else { return false };
        let len: usize = 42 + record.entries.iter().map(|entry| 5 + entry.data.len()).sum::<usize>();
        assert!(AppendEntry::decode(&input[..len - 1]).is_err());
        assert_eq!(AppendEntry::decode(&input[..len]).as_ref(), Ok(&record));
        assert!(record.entries.iter().all(|entry| entry.to_json()["kind"] == entry.kind.name()));
        true
    });
}

#[test]
fn a_mutated_snapshot_is_rejected_or_shown() {
    let mut deleted = SequenceSet::new();
    deleted.insert(7);
    // One source, then a range and a set of deleted sequences.
    let mut stream = vec![42, 2, 5, 99, 1, 8, 0, 1, 1, b'O', 4, 1, b'i', 3, 33, 2, 2];
    sequence_set::encode(&deleted, &mut stream);
    let meta = s2_block(br#"[{"stream":{"name":"S"}}]"#);
    for (group, state) in [("S", &stream[..]), ("C", CONSUMER_STATE), (META_GROUP, &meta[..])] {
        let hasher = Hasher::named(group);
        // The input is the file without its checksum, which no mutation would hit.
        fuzz(vec![[&[1_u8; 16][..], &with_len(PEERS), state].concat()], &[], 1000, |body| {
            let file = [body, &hasher.checksum(&[body])].concat();
            let Ok(snapshot) = Snapshot::decode(&file, &hasher) else { return false };
            assert!(body.ends_with(&snapshot.state));
            state_json(group, &snapshot.state).is_ok()
        });
    }
}
