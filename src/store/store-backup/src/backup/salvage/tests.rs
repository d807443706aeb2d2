//! Backups of both forms with flipped bits, holes and missing ends: intact data is recovered, and losses are reported.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use clock::{Rng, Timestamp};
use store::StoredMessage;

use super::*;
use crate::BackupWriter;
use crate::backup::BackupItem;
use crate::backup::s2_stream::S2Writer;

const MESSAGES: u64 = 4000;

/// Bytes that can't be compressed, so that chunks are many and long.
fn payload(seq: u64) -> Vec<u8> {
    let mut rng = Rng::seeded(seq);
    (0..900).map(|_| rng.below(256) as u8).collect()
}

/// A backup of messages, of which every tenth was deleted.
fn messages_backup() -> Vec<u8> {
    let now = Timestamp::from_nanos(1_700_000_000_000_000_000);
    let state = format!("{{\"messages\":{},\"last_seq\":{MESSAGES}}}", MESSAGES / 10 * 9);
    let mut writer = BackupWriter::begin(Vec::new(), state.as_bytes(), now).expect("a vector");
    for seq in (1..=MESSAGES).filter(|seq| seq % 10 != 5) {
        let message = StoredMessage {
            seq,
            timestamp: now,
            subject: format!("s.{}", seq % 7).into_bytes(),
            headers: Vec::new(),
            payload: payload(seq),
        };
        writer.put_message(message).expect("a vector");
    }
    writer.finish().expect("a vector")
}

fn salvage(bytes: &[u8]) -> (BTreeMap<u64, Vec<u8>>, BackupDamage) {
    let mut found = BTreeMap::new();
    let (_, damage) = salvage_backup(bytes, usize::MAX, &mut |item| {
        if let BackupItem::Message(message) = item {
            assert!(found.insert(message.seq, message.payload).is_none());
        }
        Ok(ControlFlow::Continue(()))
    })
    .expect("it can be read");
    (found, damage)
}

/// Everything that was found is right, and everything else was reported as lost.
fn check(bytes: &[u8], what: &str) -> u64 {
    let (found, damage) = salvage(bytes);
    for (seq, read) in &found {
        assert!(*read == payload(*seq), "{what}: {seq}");
    }
    for seq in (1..=MESSAGES).filter(|seq| seq % 10 != 5) {
        assert_ne!(found.contains_key(&seq), damage.seqs.contains(seq), "{what}: {seq}");
    }
    MESSAGES / 10 * 9 - found.len() as u64
}

#[test]
fn damage_costs_a_chunk_of_messages_and_no_more() {
    let whole = messages_backup();
    assert!(whole.len() > 3 << 20, "{}", whole.len());
    assert_eq!((check(&whole, "whole"), salvage(&whole).1), (0, BackupDamage::default()));
    // A chunk holds at most so many.
    let in_chunk = (1 << 20) / 900 + 2;
    let mut rng = Rng::seeded(1);
    for round in 0..12 {
        let mut damaged = whole.clone();
        let at = rng.below(whole.len() as u64) as usize;
        let len = if round % 2 == 0 { 1 } else { 5000.min(whole.len() - at) };
        damaged[at..at + len].iter_mut().for_each(|byte| *byte ^= 0x41);
        let lost = check(&damaged, &format!("{len} at {at}"));
        assert!(lost <= in_chunk * if len == 1 { 1 } else { 2 }, "{len} at {at}: {lost}");
    }
    // The kind and the length of a chunk in the middle, which lead to the next one.
    let heads: Vec<usize> = whole
        .windows(10)
        .enumerate()
        .filter(|(_, part)| *part == b"\xff\x06\x00\x00S2sTwO")
        .map(|(at, _)| at)
        .collect();
    for at in [heads[1] + 10, heads[1] + 11, heads[1] + 12, heads[1] + 13] {
        let mut damaged = whole.clone();
        damaged[at] ^= 0x55;
        assert!(check(&damaged, &format!("head at {at}")) <= 2 * in_chunk);
    }
    let between_messages = &whole[..heads[1]];
    assert!(check(between_messages, "cut after a chunk") > 0 && salvage(between_messages).1.is_cut);
    let cut = &whole[..whole.len() / 2];
    let lost = check(cut, "cut");
    assert!(salvage(cut).1.is_cut && lost <= MESSAGES / 10 * 9 / 2 + in_chunk, "{lost}");
}

#[test]
fn one_flipped_bit_in_a_small_backup_costs_nothing() {
    let now = Timestamp::from_nanos(5);
    let mut writer = BackupWriter::begin(Vec::new(), b"{\"messages\":3,\"last_seq\":3}", now).expect("a vector");
    for seq in 1..=3 {
        let (subject, payload) = (b"a.b".to_vec(), vec![b'x'; 40]);
        writer
            .put_message(StoredMessage { seq, timestamp: now, subject, headers: Vec::new(), payload })
            .expect("a vector");
    }
    let whole = writer.finish().expect("a vector");
    let (expected, _) = salvage(&whole);
    // After the stream identifier and the head of the only chunk.
    for bit in 14 * 8..whole.len() * 8 {
        let mut damaged = whole.clone();
        damaged[bit / 8] ^= 1 << (bit % 8);
        assert_eq!(salvage(&damaged).0, expected, "bit {bit}");
    }
}

#[test]
fn files_behind_damage_are_found() {
    let mut archive = tar::Builder::new(S2Writer::new(Vec::new()));
    let contents: BTreeMap<String, Vec<u8>> = (1..=6_u64)
        .map(|number| (format!("msgs/{number}.blk"), (0..400).flat_map(|part| payload(number * 1000 + part)).collect()))
        .collect();
    for (path, bytes) in &contents {
        let mut header = tar::Header::new_ustar();
        header.set_size(bytes.len() as u64);
        archive.append_data(&mut header, path, bytes.as_slice()).expect("a vector");
    }
    let whole = archive.into_inner().and_then(S2Writer::finish).expect("a vector");
    let read = |bytes: &[u8]| {
        let mut found = BTreeMap::new();
        let (version, damage) = salvage_backup(bytes, usize::MAX, &mut |item| {
            if let BackupItem::File { path, bytes } = item {
                found.insert(path, bytes);
            }
            Ok(ControlFlow::Continue(()))
        })
        .expect("it can be read");
        assert_eq!(version, BackupVersion::Files);
        (found, damage)
    };
    assert_eq!(read(&whole), (contents.clone(), BackupDamage::default()));
    for at in (2000..whole.len()).step_by(whole.len() / 9) {
        let mut damaged = whole.clone();
        let len = 3000.min(whole.len() - at);
        damaged[at..at + len].fill(0);
        let (found, damage) = read(&damaged);
        let unharmed = contents.iter().filter(|(path, bytes)| found.get(*path) == Some(bytes)).count();
        // The damage is in one chunk, whose bytes lie in as many files at the most.
        assert!(unharmed >= 2 && damage.bytes > 0, "{at}: {unharmed}");
    }
}
