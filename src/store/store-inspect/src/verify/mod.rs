//! Looking for everything that is wrong with a stream.
//!
//! `Fast` reads metadata, indexes and consumer states, and the last bytes of the last block. `Full` reads every record
//! of every block too, from the last to the first, because what deletes a message lies in the same or a later block;
//! several blocks are read at once where the disk allows.

mod blocks;
mod consumer;
mod kept;
mod losses;
mod metadata;
mod subjects;
mod surplus;

pub(super) use losses::runs_of;
use std::collections::BTreeMap;

use clock::Timestamp;
use store_format::SequenceSet;
use store_scan::lost_record::LostRecord;
use store_scan::runs::Runs;
use subjects::SubjectCheck;
use surplus::Surplus;

use super::Result;
use super::contents::{StreamContents, Totals};
use super::finding::{Finding, FindingKind, FindingPlace};
use super::key_ring::KeyRing;
use super::layout::{StoreRoot, StreamEntry};
use super::stream::StreamReader;

/// How much is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Depth {
    /// Everything but the blocks' records.
    Fast,
    /// Everything.
    Full,
}

/// What was seen of a stream.
#[derive(Clone, Debug)]
pub struct VerifiedStream {
    /// What is wrong, by file and place.
    pub findings: Vec<Finding>,
    pub blocks: u64,
    /// Bytes of blocks that were read.
    pub bytes_read: u64,
    /// Valid records that were read.
    pub records: u64,
    /// The stream in figures; `None` if it is locked, or `Fast` and without an index that fits.
    pub totals: Option<Totals>,
    /// What it has given up earlier. `Fast` does not read that.
    pub lost_record: Option<LostRecord>,
}

/// A stream being verified.
struct Check<'a> {
    entry: &'a StreamEntry,
    reader: StreamReader,
    depth: Depth,
    is_replica: bool,
    /// The messages that it has given up as lost.
    given_up: Runs,
    seen: VerifiedStream,
    /// When messages expire by `thw.db`, and those of them that say otherwise themselves.
    listed_expiries: BTreeMap<u64, Timestamp>,
    wrong_expiries: SequenceSet,
    subject_check: SubjectCheck,
    surplus: Surplus,
}

impl Check<'_> {
    fn place(&self, file: &str) -> FindingPlace<'_> {
        FindingPlace {
            account: &self.entry.account,
            stream: &self.entry.name,
            consumer: None,
            file: self.reader.rel(file),
        }
    }

    fn add(&mut self, finding: Finding) {
        self.seen.findings.push(finding);
    }
}

/// Verifies one stream; `on_bytes` hears of every block's length after it was read.
///
/// # Errors
/// The disk fails. What is wrong with the store is no error but a finding.
pub fn verify_stream(
    root: &StoreRoot,
    entry: &StreamEntry,
    keys: &KeyRing,
    depth: Depth,
    on_bytes: &mut dyn FnMut(u64),
) -> Result<VerifiedStream> {
    let reader = StreamReader::open(root, entry, keys)?;
    let seen =
        VerifiedStream { findings: Vec::new(), blocks: 0, bytes_read: 0, records: 0, totals: None, lost_record: None };
    let is_replica = crate::replica::is_replicated(root, entry, keys)?;
    let mut check = Check {
        entry,
        is_replica,
        given_up: Runs::default(),
        reader,
        depth,
        seen,
        listed_expiries: BTreeMap::new(),
        wrong_expiries: SequenceSet::new(),
        subject_check: SubjectCheck::default(),
        surplus: Surplus::default(),
    };
    let is_locked = check.metadata()?;
    check.leftovers()?;
    if !is_locked {
        let contents = StreamContents::of_index(&check.reader)?;
        check.seen.blocks = contents.numbers().len() as u64;
        check.read_given_up()?;
        check.snapshot(root)?;
        check.read_listed_expiries()?;
        let totals = check.blocks(contents, on_bytes)?;
        check.surplus();
        check.small_files(totals.as_ref())?;
        check.seen.totals = totals;
    }
    for name in &entry.consumers {
        check.consumer(root, name)?;
    }
    let mut seen = check.seen;
    if is_replica {
        // Its server reads the snapshot instead.
        seen.findings.retain(|finding| finding.kind != FindingKind::IndexMissing);
        for finding in seen.findings.iter_mut().filter(|finding| finding.is_repaired_by_cluster()) {
            let next = if finding.is_damaged_block() {
                "start the server, which repairs this replica from the others; if they are lost, run 'store adopt' first"
            } else {
                "start the server, which writes it again from the Raft snapshot and log"
            };
            next.clone_into(&mut finding.next);
        }
    }
    seen.findings.sort_by(|a, b| {
        let key = |finding: &Finding| (finding.consumer.clone(), finding.block, finding.offset, finding.kind);
        key(a).cmp(&key(b)).then_with(|| a.file.cmp(&b.file))
    });
    Ok(seen)
}
