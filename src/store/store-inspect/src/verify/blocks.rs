//! Reads the blocks of a stream, and compares them with its index. [`super::losses`] reports the lost messages.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;

use clock::Timestamp;
use store::{is_listed_expiry_right, own_expiry};
use store_format::SequenceSet;
use store_format::record::Record;
use store_scan::block::{BlockFault, ScannedBlock};
use store_scan::contents::{StreamContents, Totals};
use store_scan::index_status::IndexStatus;
use store_scan::runs::Runs;

use super::{Check, Depth, SubjectCheck, Surplus};
use crate::finding::{Finding, FindingKind, Severity};
use crate::{InspectError, Result};

/// What the checks need of each message, beside its place.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageDetail {
    pub(super) subject_hash: u64,
    pub(super) has_subject: bool,
    /// When it expires, if it has a time to live.
    expires_at: Option<Timestamp>,
}

/// What was seen of one block.
#[derive(Debug, Default)]
pub(super) struct BlockSeen {
    pub(super) number: u64,
    /// The number in its file's name.
    pub(super) file: u64,
    pub(super) fault: Option<BlockFault>,
    /// Whether nothing of its file could be decrypted or decompressed.
    pub(super) is_undecodable: bool,
    /// By the offset of damaged bytes: how many live messages follow them in the block.
    pub(super) live_after: BTreeMap<usize, u64>,
    /// Whether it has a record that is not a tombstone.
    pub(super) has_messages: bool,
    /// Why its file cannot be read.
    read_error: Option<String>,
    /// Whether the file has bytes, but not one valid record.
    may_be_misnamed: bool,
    file_len: u64,
    records: u64,
    live_msgs: u64,
    live_bytes: u64,
    /// Its messages that are recorded as lost, and not live.
    given_up: Runs,
}

impl Check<'_> {
    /// Looks at index and blocks; returns the stream's figures if they are known.
    pub(super) fn blocks(
        &mut self,
        mut contents: StreamContents,
        on_bytes: &mut dyn FnMut(u64),
    ) -> Result<Option<Totals>> {
        self.index(&contents);
        if self.depth == Depth::Fast {
            for number in contents.numbers().to_vec().into_iter().rev() {
                let has_listed_messages = contents.scan().listed(number).is_some_and(|listed| listed.msgs() > 0);
                if has_listed_messages && self.reader.block_file_len(number)? == 0 {
                    contents.add_block(number, &ScannedBlock::<()>::default());
                }
            }
            let losses = contents.conclude();
            self.report_losses_unread(&contents, losses);
            self.surplus = Surplus::new(self.reader.meta().json());
            self.surplus.note_index(&contents);
            return Ok(contents.index_fits().then_some(contents.totals));
        }
        let as_named: Vec<(u64, u64)> = contents.numbers().iter().map(|number| (*number, *number)).collect();
        let mut blocks = self.read_blocks(&mut contents, &as_named, on_bytes)?;
        self.seen.bytes_read = blocks.iter().map(|block| block.file_len).sum();
        let renamed = self.find_names(&contents, &blocks)?;
        if renamed != as_named {
            // What is live depends on the order of the blocks.
            contents = StreamContents::of_index(&self.reader)?;
            contents.set_numbers(renamed.iter().map(|(number, _)| *number).collect());
            blocks = self.read_blocks(&mut contents, &renamed, &mut |_| {})?;
        }
        self.seen.records = blocks.iter().map(|block| block.records).sum();
        for block in &blocks {
            self.block_findings(&contents, block);
        }
        let losses = contents.conclude();
        self.report_losses(&contents, &blocks, losses);
        self.subjects(&contents)?;
        let dead = blocks.into_iter().filter(|block| !block.given_up.is_empty() && block.number == block.file);
        self.kept_blocks(&contents, dead.map(|block| (block.number, block.given_up)).collect())?;
        Ok(Some(contents.totals))
    }

    /// Whether nothing was ever stored: servers write no index then.
    fn is_unused(&self, contents: &StreamContents) -> bool {
        let is_empty = |number: &u64| self.reader.block_file_len(*number).is_ok_and(|len| len == 0);
        contents.totals.last_seq == 0 && contents.numbers().iter().all(is_empty)
    }

    fn index(&mut self, contents: &StreamContents) {
        let place = self.place("msgs/index.db");
        let rebuild = "rebuild it with 'store index rebuild'; servers do the same at startup";
        let comes_back = "servers read every block at startup; messages removed by limits may reappear";
        let finding = match contents.status() {
            IndexStatus::Fits => return,
            IndexStatus::Missing if self.is_unused(contents) => return,
            IndexStatus::Missing => {
                Finding::new(Severity::Note, FindingKind::IndexMissing, &place, "index.db is missing")
            }
            IndexStatus::Stale(why) => {
                let message = format!("index.db is older than the blocks: {why}; normal after a kill");
                Finding::new(Severity::Note, FindingKind::IndexStale, &place, message)
            }
            IndexStatus::Damaged(error) => {
                let message = format!("index.db cannot be used: {error}");
                Finding::new(Severity::Warning, FindingKind::IndexDamaged, &place, message)
            }
        };
        self.add(finding.effect(comes_back).next(rebuild));
    }

    /// Reads blocks into `contents`. `names` has the number of each and that in its file's name; they ascend, like the result.
    fn read_blocks(
        &mut self,
        contents: &mut StreamContents,
        names: &[(u64, u64)],
        on_bytes: &mut dyn FnMut(u64),
    ) -> Result<Vec<BlockSeen>> {
        self.subject_check = SubjectCheck::new(contents);
        self.surplus = Surplus::new(self.reader.meta().json());
        self.wrong_expiries = SequenceSet::new();
        let hasher = self.subject_check.hasher.clone();
        let detail = |record: &Record<'_>| MessageDetail {
            subject_hash: hasher.hash_one(record.subject),
            has_subject: !record.subject.is_empty(),
            expires_at: own_expiry(record.headers, record.timestamp),
        };
        let descending: Vec<(u64, u64)> = names.iter().rev().copied().collect();
        let last_indexed_block = contents.scan().last_indexed_block();
        let mut blocks = Vec::new();
        self.reader.clone().scan_blocks(&descending, last_indexed_block, detail, |number, file, scanned| {
            let mut seen = BlockSeen { number, file, ..BlockSeen::default() };
            match scanned {
                Ok(scanned) => {
                    on_bytes(scanned.file_len);
                    contents.add_block(number, &scanned);
                    self.examine(contents, &scanned, &mut seen);
                }
                // A server that has the store open may have removed it meanwhile.
                Err(InspectError::Disk(error)) if error.is_not_found() => return Ok(()),
                // One bad file must not hide what is wrong with the others.
                Err(InspectError::Disk(error)) => seen.read_error = Some(error.to_string()),
                Err(error) => return Err(error),
            }
            blocks.push(seen);
            Ok(())
        })?;
        blocks.reverse();
        Ok(blocks)
    }

    fn examine(&mut self, contents: &StreamContents, scanned: &ScannedBlock<MessageDetail>, seen: &mut BlockSeen) {
        seen.fault = scanned.fault;
        seen.is_undecodable = scanned.is_undecodable;
        seen.has_messages = scanned.scan.lowest.is_some();
        seen.may_be_misnamed = scanned.scan.records == 0 && scanned.file_len > 0;
        seen.file_len = scanned.file_len;
        seen.records = scanned.scan.records;
        let view = contents.block(seen.number);
        let live = || scanned.messages.iter().filter(|message| view.is_live(message.seq));
        for message in live() {
            seen.live_msgs += 1;
            seen.live_bytes += u64::from(message.len);
            self.subject_check.note(message.seq, &message.detail);
            self.surplus.note(message.detail.subject_hash);
            if self
                .listed_expiries
                .get(&message.seq)
                .is_some_and(|listed| !is_listed_expiry_right(*listed, message.detail.expires_at))
            {
                self.wrong_expiries.insert(message.seq);
            }
        }
        let seqs = scanned.messages.iter().map(|message| message.seq);
        seen.given_up =
            seqs.filter(|seq| self.given_up.contains(*seq) && !view.is_live(*seq)).map(|seq| (seq, seq)).collect();
        for range in &scanned.scan.damage {
            let count = live().filter(|message| message.offset as usize > range.offset).count();
            seen.live_after.insert(range.offset, count as u64);
        }
    }

    /// Returns the right number of each block with that in its file's name, ascending. Files that are copies of other blocks are
    /// reported and left out.
    fn find_names(&mut self, contents: &StreamContents, blocks: &[BlockSeen]) -> Result<Vec<(u64, u64)>> {
        let listed = contents.index().into_iter().flat_map(|index| &index.blocks).map(|block| block.number);
        let known: Vec<u64> =
            listed.chain(contents.numbers().iter().copied()).collect::<BTreeSet<u64>>().into_iter().collect();
        let mut names: BTreeMap<u64, u64> = contents.numbers().iter().map(|file| (*file, *file)).collect();
        let mut homes = BTreeSet::new();
        for block in blocks.iter().rev().filter(|block| block.may_be_misnamed) {
            let Some(home) = self.reader.home_of(block.file, &known)? else { continue };
            // Of several copies of a block, one can have its name.
            if !home.is_taken && homes.insert(home.number) {
                names.insert(block.file, home.number);
                continue;
            }
            names.remove(&block.file);
            let message = format!("the file is a copy of block {}, which is there", home.number);
            let place = self.place(&format!("msgs/{}.blk", block.file));
            let finding = Finding::new(Severity::Warning, FindingKind::BlockCopied, &place, message)
                .effect("nothing is lost; nats-server takes it for damaged")
                .next("remove it with 'store repair plan'");
            self.add(Finding { block: Some(block.file), ..finding });
        }
        let mut names: Vec<(u64, u64)> = names.into_iter().map(|(file, number)| (number, file)).collect();
        names.sort_unstable();
        Ok(names)
    }

    /// What is wrong with a block without a loss of messages.
    fn block_findings(&mut self, contents: &StreamContents, seen: &BlockSeen) {
        let place = self.place(&format!("msgs/{}.blk", seen.file));
        let mut found = Vec::new();
        if seen.number != seen.file {
            let message = format!("the file is block {} under a wrong name", seen.number);
            let finding = Finding::new(Severity::Error, FindingKind::BlockMisnamed, &place, message)
                .effect(format!("none of its {} messages can be found; servers treat them as damaged", seen.live_msgs))
                .next("restore its name with 'store repair plan'");
            found.push(finding);
        }
        if let Some(reason) = &seen.read_error {
            let finding = Finding::new(Severity::Error, FindingKind::BlockUnreadable, &place, reason.clone())
                .effect("the block could not be read")
                .next("check the disk; copy the store to another disk first");
            found.push(finding);
        } else if contents.index_fits() {
            let listed = contents.scan().listed(seen.number);
            if listed.is_none() && seen.has_messages {
                let finding = Finding::new(
                    Severity::Note,
                    FindingKind::BlockUnlisted,
                    &place,
                    "index.db does not list the block",
                )
                .effect("its messages count as deleted")
                .next("show them with 'store cat --deleted'");
                found.push(finding);
            }
            let differs =
                listed.is_some_and(|listed| listed.msgs() == seen.live_msgs && listed.bytes != seen.live_bytes);
            if differs && seen.live_after.is_empty() {
                let message = format!("index.db has a wrong size for block {}", seen.number);
                let finding =
                    Finding::new(Severity::Warning, FindingKind::IndexDiffers, &self.place("msgs/index.db"), message)
                        .effect("size limits apply too early or too late")
                        .next("rebuild it with 'store index rebuild'");
                found.push(finding);
            }
        }
        self.seen.findings.extend(found.into_iter().map(|finding| Finding { block: Some(seen.number), ..finding }));
    }
}
