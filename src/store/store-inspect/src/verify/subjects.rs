//! Messages that are not on the subject on which they were stored.
//!
//! The length of a subject is no part of a record's checksum. A changed one moves the border between subject and payload of a
//! message without headers, and nothing in the record shows it. `index.db` does: if it fits, by the number of messages on each
//! subject, else by the subjects of what was live when it was written. A message without a subject needs no index, and one
//! with an impossible subject is no valid record.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;
use std::ops::ControlFlow;

use hashbrown::{DefaultHashBuilder, HashSet};
use store_format::SequenceSet;
use store_format::record::Record;

use super::Check;
use super::blocks::MessageDetail;
use crate::contents::StreamContents;
use crate::finding::{Finding, FindingKind, Severity};
use crate::messages::{FoundMessage, Selection, for_each};
use crate::{InspectError, Result};

/// What the index knows of subjects, by hashes, so that a sound stream is read once.
#[derive(Debug, Default)]
pub(super) struct SubjectCheck {
    pub(super) hasher: DefaultHashBuilder,
    /// The hashes of the subjects of all live messages together, without those that were met; of an index that fits.
    left: Option<u64>,
    /// Of an older index: its subjects, and the last sequence that it covers.
    known: Option<(HashSet<u64>, u64)>,
    doubtful: SequenceSet,
}

impl SubjectCheck {
    pub(super) fn new(contents: &StreamContents) -> Self {
        let mut check = Self::default();
        // Some streams don't track subjects.
        let Some(index) = contents.index().filter(|index| !index.subjects.is_empty()) else { return check };
        let hashes =
            index.subjects.to_vec().into_iter().map(|of| (check.hasher.hash_one(of.subject.as_slice()), of.total));
        if contents.index_fits() {
            check.left = Some(hashes.fold(0, |sum, (hash, total)| sum.wrapping_add(hash.wrapping_mul(total))));
        } else {
            check.known = Some((hashes.map(|(hash, _)| hash).collect(), index.last_seq));
        }
        check
    }

    /// Takes the next live message.
    pub(super) fn note(&mut self, seq: u64, message: &MessageDetail) {
        self.left = self.left.map(|left| left.wrapping_sub(message.subject_hash));
        let is_unknown = self
            .known
            .as_ref()
            .is_some_and(|(known, last_seq)| seq <= *last_seq && !known.contains(&message.subject_hash));
        if is_unknown || !message.has_subject {
            self.doubtful.insert(seq);
        }
    }
}

/// A message on a wrong subject.
struct Misplaced {
    seq: u64,
    block: u64,
    offset: usize,
    len: usize,
    found: String,
    /// Where it belongs; `None` if several subjects are possible.
    right: Option<String>,
    /// How many messages like this one there are too many on the subject that it is on now.
    too_many: u64,
}

impl Check<'_> {
    /// Reports messages on wrong subjects, if there can be any.
    pub(super) fn subjects(&mut self, contents: &StreamContents) -> Result<()> {
        let SubjectCheck { left, doubtful, .. } = std::mem::take(&mut self.subject_check);
        if left.unwrap_or(0) == 0 && doubtful.is_empty() {
            return Ok(());
        }
        let found = self.misplaced(contents, left.is_some(), &doubtful)?;
        for message in &found {
            let alike = found.iter().filter(|other| other.found == message.found).count() as u64;
            let finding = self.misplaced_finding(message, alike <= message.too_many);
            self.add(finding);
        }
        Ok(())
    }

    fn misplaced(&self, contents: &StreamContents, is_counted: bool, doubtful: &SequenceSet) -> Result<Vec<Misplaced>> {
        let listed = contents.index().map(|index| index.subjects.to_vec()).unwrap_or_default();
        let mut left: BTreeMap<Vec<u8>, i64> =
            listed.iter().map(|of| (of.subject.clone(), of.total.cast_signed())).collect();
        if is_counted {
            self.each_live(contents, |message| *left.entry(message.record.subject.to_vec()).or_default() -= 1)?;
        }
        // Of an index that fits only those subjects are wanted that have too few messages.
        let wanted: BTreeSet<&[u8]> = left.iter().filter(|(_, left)| **left > 0).map(|(of, _)| of.as_slice()).collect();
        let lengths: BTreeSet<usize> = wanted.iter().map(|subject| subject.len()).collect();
        let mut found = Vec::new();
        self.each_live(contents, |message| {
            let record = message.record;
            let left = left.get(record.subject).copied().unwrap_or(0);
            let is_doubtful = doubtful.contains(record.seq);
            if !record.headers.is_empty() || !(is_doubtful || is_counted && left < 0) {
                return;
            }
            let mut right = subjects_within(&record, &wanted, &lengths);
            if right.is_empty() && !record.subject.is_empty() {
                return;
            }
            let text = |subject: &[u8]| String::from_utf8_lossy(subject).into_owned();
            found.push(Misplaced {
                seq: record.seq,
                block: message.block,
                offset: message.offset,
                len: message.len,
                found: text(record.subject),
                right: right.pop().filter(|_| right.is_empty()).map(|subject| text(&subject)),
                too_many: if is_doubtful { u64::MAX } else { left.unsigned_abs() },
            });
        })?;
        Ok(found)
    }

    fn each_live(&self, contents: &StreamContents, mut visit: impl FnMut(FoundMessage<'_>)) -> Result<()> {
        let read = for_each(&self.reader, contents, &Selection::default(), |message| {
            visit(message);
            Ok::<_, InspectError>(ControlFlow::Continue(()))
        });
        match read {
            // A read error is reported with its block.
            Err(InspectError::Disk(_)) => Ok(()),
            read => read,
        }
    }

    fn misplaced_finding(&self, message: &Misplaced, is_sure: bool) -> Finding {
        let Misplaced { seq, block, offset, len, found, right, .. } = message;
        let place = self.place(&format!("msgs/{block}.blk"));
        let (verb, sure) = if is_sure { ("is", "") } else { ("may be", ", or another similar one") };
        let right = right.as_ref().map_or_else(String::new, |right| format!("; it was stored on {right:?}"));
        let text = format!("message {seq} {verb} on a wrong subject, {found:?}{right}{sure}");
        let finding = Finding::new(Severity::Error, FindingKind::SubjectDamaged, &place, text)
            .effect("the length of its subject is damaged, so servers misread the border between subject and body")
            .next(format!("check it with 'store cat --seq {seq}'; publish it again and delete it there"))
            .at(*block, *offset as u64, *len as u64);
        Finding { sequences: vec![(*seq, *seq)], is_exact: is_sure, ..finding }
    }
}

/// The wanted subjects with which subject and payload of a record begin, but for the one that it has.
fn subjects_within(record: &Record<'_>, wanted: &BTreeSet<&[u8]>, lengths: &BTreeSet<usize>) -> Vec<Vec<u8>> {
    let longest = lengths.last().copied().unwrap_or(0);
    let body: Vec<u8> = record.subject.iter().chain(record.payload).take(longest).copied().collect();
    let parts = lengths.iter().filter_map(|len| body.get(..*len));
    parts.filter(|part| *part != record.subject && wanted.contains(part)).map(<[u8]>::to_vec).collect()
}
