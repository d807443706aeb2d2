//! Blocks beside their index: damage, what is lost with it, and what a server would make of it.

use std::collections::BTreeSet;

use clock::Timestamp;
use serde_json::Value;
use store::is_told_right;
use store_format::SequenceSet;
use store_format::index::IndexBlock;
use store_format::record::RECORD_LEN_MIN;

use super::{Check, Depth, SubjectCheck};
use crate::block::{BlockFault, DamagedBytes};
use crate::finding::{Finding, FindingKind, Severity, messages_text};
use crate::picture::{IndexStatus, Picture, Stale, Totals};
use crate::survey::{BlockSurvey, reach};
use crate::{InspectError, Result};

/// Runs of sequences longer than this are not looked through one by one.
const RANGE_MAX: u64 = 1 << 24;
const REPAIR: &str = "repair it with 'store repair plan', which keeps everything but the damaged bytes";

/// What was seen of one block.
#[derive(Debug, Default)]
struct BlockSeen {
    number: u64,
    /// The number in its file's name.
    file: u64,
    /// The block that it is only a copy of.
    copy_of: Option<u64>,
    fault: Option<BlockFault>,
    unreadable: Option<String>,
    damage: Vec<DamagedBytes>,
    /// For each damage, how many live messages lie behind it in the block.
    live_behind: Vec<u64>,
    /// The lowest and the highest sequence of a record that is no tombstone.
    edges: Option<(u64, u64)>,
    /// What the index says is live and what is not there, as runs.
    missing: Vec<(u64, u64)>,
    /// Whether the index lists the block.
    is_listed: bool,
    /// Live messages and bytes.
    live: (u64, u64),
    /// The lowest live message.
    first_live: Option<(u64, Timestamp)>,
}

/// The books of the walk through all blocks.
#[derive(Debug, Default)]
struct Walk {
    /// Descending by number while they are read.
    blocks: Vec<BlockSeen>,
    highest: (u64, Timestamp),
    /// The highest sequence that a record in the blocks speaks of.
    on_disk: u64,
    /// The highest one that may have been given out, also if what was written under it is torn.
    used: u64,
}

impl Check<'_> {
    /// Looks at index and blocks; returns the stream's figures if they are known.
    pub(super) fn blocks(&mut self, mut picture: Picture, on_bytes: &mut dyn FnMut(u64)) -> Result<Option<Totals>> {
        self.index(&picture);
        let fits = picture.status == IndexStatus::Fits;
        if self.depth == Depth::Fast {
            self.missing_blocks(&picture);
            self.empty_blocks(&picture)?;
            if fits || picture.numbers.is_empty() {
                let told = picture.index().map_or((0, Timestamp::EPOCH), |index| (index.last_seq, index.last_time));
                self.missing_tail(&picture, told);
            }
            return Ok(fits.then_some(picture.totals));
        }
        let mut walk = Walk::default();
        let descending: Vec<u64> = picture.numbers.iter().rev().copied().collect();
        let reader = self.reader.clone();
        self.subject_check = SubjectCheck::new(&picture);
        let hasher = self.subject_check.hasher.clone();
        reader.survey(&descending, Some((&hasher, store::own_expiry)), |number, survey| {
            let seen = self.block(&mut picture, number, survey, &mut walk.highest, on_bytes)?;
            walk.blocks.push(seen);
            Ok::<(), InspectError>(())
        })?;
        for (file, original) in walk.blocks.iter().filter_map(|seen| Some((seen.file, seen.copy_of?))) {
            self.copied_block(file, original);
        }
        walk.blocks.retain(|seen| seen.copy_of.is_none());
        walk.blocks.sort_by_key(|block| block.number);
        picture.numbers = walk.blocks.iter().map(|block| block.number).collect();
        walk.on_disk = walk.highest.0;
        if let Some(index) = picture.index() {
            reach(&mut walk.highest, (index.last_seq, index.last_time));
        }
        let open_damage =
            walk.blocks.last().and_then(|last| last.damage.last()).filter(|damage| damage.is_tail).cloned();
        walk.used = open_damage.as_ref().map_or(0, |tail| tail.used_to(walk.highest.0));
        walk.highest.0 = open_damage.map_or(walk.highest.0, |tail| tail.written_to(walk.highest.0));
        let told = walk.highest;
        walk.highest = picture.beyond(told).unwrap_or(told);
        self.block_findings(&picture, &walk);
        self.missing_blocks(&picture);
        self.missing_first(&picture, &walk);
        self.block_gaps(&picture, &walk);
        self.missing_tail(&picture, told);
        self.subjects(&picture)?;
        Ok(Some(if fits { picture.totals } else { walk.totals() }))
    }

    /// Whether nothing was ever stored: servers write no index then.
    fn is_unused(&self, picture: &Picture) -> bool {
        let is_empty = |number: &u64| self.reader.block_file_len(*number).is_ok_and(|len| len == 0);
        picture.totals.last_seq == 0 && picture.numbers.iter().all(is_empty)
    }

    fn index(&mut self, picture: &Picture) {
        let place = self.place("msgs/index.db");
        let rebuild = "rebuild it with 'store index rebuild'; servers do the same at startup";
        let comes_back = "servers read every block at startup; messages removed by limits may reappear";
        let finding = match &picture.status {
            IndexStatus::Fits => return,
            IndexStatus::Missing if self.is_unused(picture) => return,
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

    /// Blocks that the index lists and that are not there.
    fn missing_blocks(&mut self, picture: &Picture) {
        let Some(index) = picture.index() else { return };
        for block in &index.blocks {
            if picture.numbers.binary_search(&block.number).is_ok() || block.msgs() == 0 {
                continue;
            }
            let mut live = live_set(block);
            for (first, last) in live.ranges().collect::<Vec<_>>() {
                for seq in (first..=last).take(RANGE_MAX as usize) {
                    if picture.is_known_deleted(seq) {
                        live.remove(seq);
                    }
                }
            }
            // A newer block holds nothing of an older one: all of it is gone, unless it was deleted since.
            let runs = runs_of(&live);
            if runs.is_empty() {
                continue;
            }
            let place = self.place(&format!("msgs/{}.blk", block.number));
            let message = format!("the block is missing; according to index.db it had {} messages", block.msgs());
            // Servers remove whole blocks without a trace; with an older index, that looks like a loss.
            let is_noted = picture.missing_first().is_some_and(|(number, _)| number <= block.number);
            let is_head = !is_noted && picture.numbers.first().is_none_or(|first| block.number < *first);
            let (severity, is_sure) = match picture.status {
                IndexStatus::Fits | IndexStatus::Stale(Stale::BlockMissing) => (Severity::Error, true),
                IndexStatus::Stale(Stale::LastBlockMissing) if picture.numbers.last() < Some(&index.last_block) => {
                    (Severity::Error, true)
                }
                IndexStatus::Stale(_) | IndexStatus::Missing | IndexStatus::Damaged(_) if is_head => {
                    (Severity::Note, false)
                }
                IndexStatus::Stale(_) | IndexStatus::Missing | IndexStatus::Damaged(_) => (Severity::Warning, false),
            };
            let unless = if is_sure { "" } else { ", unless they were removed after index.db was written" };
            let mut finding = Finding::new(severity, FindingKind::BlockMissing, &place, message)
                .effect(format!("{} lost{unless}", messages_text(&runs)))
                .next("restore the file if there is a copy; otherwise accept the loss with 'store index rebuild'")
                .losing(runs, is_sure);
            finding.block = Some(block.number);
            self.add(finding);
        }
    }

    /// The first blocks, if no index lists them and the server has noted that the stream began there.
    fn missing_first(&mut self, picture: &Picture, walk: &Walk) {
        let Some((number, first)) = picture.missing_first() else { return };
        // A purge has removed the block, and the damage after its tombstone is reported by itself.
        let damage = walk.blocks.iter().find(|block| block.number > number).and_then(|block| block.damage.first());
        if damage.is_some_and(|damage| damage.purged_to > 0 && damage.purged_to.saturating_add(1) == first) {
            return;
        }
        let next = walk.blocks.iter().filter(|block| block.number > number).find_map(|block| block.edges);
        let Some((next, _)) = next.filter(|(next, _)| picture.index().is_none() && first < *next) else { return };
        let mut missing = SequenceSet::new();
        missing.insert_range(first, next - 1);
        let deleted: Vec<u64> = bounded(&missing).filter(|seq| picture.is_known_deleted(*seq)).collect();
        deleted.into_iter().for_each(|seq| _ = missing.remove(seq));
        if missing.is_empty() {
            return;
        }
        let (runs, place) = (runs_of(&missing), self.place(&format!("msgs/{number}.blk")));
        let message = format!("the stream began with block {number}, which is missing");
        let finding = Finding::new(Severity::Error, FindingKind::BlockMissing, &place, message)
            .effect(format!("{} lost, unless deleted before", messages_text(&runs)))
            .next("restore the file if there is a copy; otherwise accept the loss with 'store index rebuild'");
        self.add(Finding { block: Some(number), ..finding.losing(runs, false) });
    }

    /// Blocks that are not there although no index lists them: servers remove those whose messages are all deleted, and the
    /// tombstones for these in time. Where nothing may be deleted from the middle of a stream, a file is lost.
    fn block_gaps(&mut self, picture: &Picture, walk: &Walk) {
        if picture.index().is_some() {
            return;
        }
        let is_append_only = self.reader.meta().json().is_some_and(loses_only_its_head);
        let filled: Vec<(u64, (u64, u64))> =
            walk.blocks.iter().filter_map(|block| Some((block.number, block.edges?))).collect();
        for (before, behind) in filled.iter().zip(filled.iter().skip(1)) {
            let (numbers, seqs) =
                ((before.0 + 1, behind.0 - 1), (before.1.1.saturating_add(1), behind.1.0.saturating_sub(1)));
            let is_deleted = || (seqs.0..=seqs.1).take(RANGE_MAX as usize).all(|seq| picture.is_known_deleted(seq));
            if numbers.0 > numbers.1 || seqs.0 > seqs.1 || is_deleted() {
                continue;
            }
            let place = self.place(&format!("msgs/{}.blk", numbers.0));
            let message =
                format!("there are no blocks between {} and {}, and no {}", before.0, behind.0, messages_text(&[seqs]));
            let (severity, effect) = if is_append_only {
                (Severity::Error, "the stream denies deletes, so a file is missing")
            } else {
                (Severity::Note, "they were deleted, or a file is missing: without index.db this cannot be determined")
            };
            let finding = Finding::new(severity, FindingKind::BlockGap, &place, message)
                .effect(effect)
                .next("restore the file if there is a copy; a replica or a backup shows what it contained");
            let lost = if is_append_only { vec![seqs] } else { Vec::new() };
            self.add(finding.losing(lost, false));
        }
    }

    /// Reports messages that the server had after the last sequence of blocks and index, unless damage accounts for them.
    fn missing_tail(&mut self, picture: &Picture, told: (u64, Timestamp)) {
        let Some((last, _)) = picture.beyond(told) else { return };
        let mut missing = vec![(told.0.saturating_add(1), last)];
        let found = self.seen.findings.iter().filter(|finding| finding.consumer.is_none());
        found.flat_map(|finding| &finding.sequences).for_each(|run| _ = take_within(&mut missing, *run));
        if missing.is_empty() {
            return;
        }
        let number = picture.numbers.last().copied();
        let place = self.place(&number.map_or_else(|| "msgs".to_owned(), |number| format!("msgs/{number}.blk")));
        let message = format!("the files end with message {}, but the stream had reached message {last}", told.0);
        let finding = Finding::new(Severity::Error, FindingKind::MessagesMissing, &place, message)
            .effect(format!("{} lost, unless deleted before; nats-server reuses these sequences", messages_text(&missing)))
            .next("restore the files if there is a copy; otherwise accept the loss with 'store index rebuild', which keeps the last sequence")
            .losing(missing, false);
        self.add(Finding { block: number, ..finding });
    }

    /// Blocks without a byte of which the index lists messages.
    fn empty_blocks(&mut self, picture: &Picture) -> Result<()> {
        let listed = picture.index().map_or(&[][..], |index| &index.blocks);
        for block in listed.iter().filter(|block| block.msgs() > 0) {
            if picture.numbers.binary_search(&block.number).is_err() || self.reader.block_file_len(block.number)? > 0 {
                continue;
            }
            let runs = runs_of(&live_set(block));
            let place = self.place(&format!("msgs/{}.blk", block.number));
            let message = format!("the block is empty; according to index.db it has {} messages", block.msgs());
            let mut finding = Finding::new(Severity::Error, FindingKind::MessagesMissing, &place, message)
                .effect(format!("{} lost, unless deleted since index.db was written", messages_text(&runs)))
                .next("restore the file if there is a copy; otherwise accept the loss with 'store index rebuild'")
                .losing(runs, picture.status == IndexStatus::Fits);
            finding.block = Some(block.number);
            self.add(finding);
        }
        Ok(())
    }

    fn block(
        &mut self,
        picture: &mut Picture,
        file: u64,
        survey: Result<BlockSurvey>,
        highest: &mut (u64, Timestamp),
        on_bytes: &mut dyn FnMut(u64),
    ) -> Result<BlockSeen> {
        let mut seen = BlockSeen { number: file, file, ..BlockSeen::default() };
        let mut survey = match survey {
            Ok(survey) => survey,
            // One bad file must not hide what is wrong with the others.
            Err(InspectError::Disk(error)) => {
                // A server that has the store open may have removed it meanwhile.
                seen.unreadable = (!error.is_not_found()).then(|| error.to_string());
                return Ok(seen);
            }
            Err(error) => return Err(error),
        };
        if survey.records == 0 && survey.file_len > 0 {
            let listed = picture.index().into_iter().flat_map(|index| &index.blocks).map(|block| block.number);
            let known: BTreeSet<u64> = listed.chain(picture.numbers.iter().copied()).collect();
            let known: Vec<u64> = known.into_iter().collect();
            // Of several copies of a block one can have its name.
            if let Some((home, is_taken)) = self.reader.home_of(file, &known)? {
                if is_taken || !self.misnamed.insert(home) {
                    self.seen.bytes_read += survey.file_len;
                    on_bytes(survey.file_len);
                    seen.copy_of = Some(home);
                    return Ok(seen);
                }
                let hasher = Some((&self.subject_check.hasher, store::own_expiry as fn(&[u8], _) -> _));
                (seen.number, survey) = (home, self.reader.survey_block_as(file, home, hasher)?);
            }
        }
        let number = seen.number;
        self.seen.bytes_read += survey.file_len;
        self.seen.records += survey.records;
        on_bytes(survey.file_len);
        reach(highest, survey.highest);
        survey.dead.iter().for_each(|seq| picture.record_dead(*seq));
        let messages = survey.messages;
        (seen.fault, seen.damage, seen.edges) = (survey.fault, survey.damage, survey.edges);
        let view = picture.block(number);
        let live = |seq: u64| view.is_live(seq);
        for message in messages.iter().filter(|message| live(message.seq)) {
            seen.live = (seen.live.0 + 1, seen.live.1 + u64::from(message.len));
            seen.first_live.get_or_insert((message.seq, message.time));
            self.subject_check.note(message);
        }
        let (first, last) = seen.edges.unwrap_or_default();
        for (seq, told) in self.told_expiries.range(first..=last) {
            let is_there = messages.binary_search_by_key(seq, |message| message.seq).is_ok() && live(*seq);
            let own = survey.expiries.binary_search_by_key(seq, |(seq, _)| *seq).ok();
            let own = own.and_then(|at| survey.expiries.get(at)).map(|(_, at)| *at);
            if is_there && !is_told_right(*told, own) {
                self.told_wrong.insert(*seq);
            }
        }
        let behind = |damage: &DamagedBytes| {
            messages.iter().filter(|message| message.offset as usize > damage.offset && live(message.seq)).count()
                as u64
        };
        seen.live_behind = seen.damage.iter().map(behind).collect();
        let listed = picture.index().and_then(|index| index.blocks.iter().find(|listed| listed.number == number));
        if let Some(listed) = listed {
            seen.is_listed = true;
            if listed.msgs() != seen.live.0 || picture.status != IndexStatus::Fits {
                let mut missing = live_set(listed);
                messages.iter().for_each(|message| _ = missing.remove(message.seq));
                let gone: Vec<u64> = bounded(&missing).filter(|seq| picture.is_known_deleted(*seq)).collect();
                gone.into_iter().for_each(|seq| _ = missing.remove(seq));
                seen.missing = runs_of(&missing);
            }
        }
        Ok(seen)
    }

    fn copied_block(&mut self, file: u64, original: u64) {
        let message = format!("the file is a copy of block {original}, which is there");
        let place = self.place(&format!("msgs/{file}.blk"));
        let finding = Finding::new(Severity::Warning, FindingKind::BlockCopied, &place, message)
            .effect("nothing is lost; nats-server takes it for damaged")
            .next("remove it with 'store repair plan'");
        self.add(Finding { block: Some(file), ..finding });
    }

    fn block_findings(&mut self, picture: &Picture, walk: &Walk) {
        for (at, seen) in walk.blocks.iter().enumerate() {
            let before = walk.blocks.iter().take(at).rev().find_map(|block| block.edges).map_or(0, |edges| edges.1);
            let behind = walk.blocks.iter().skip(at + 1).find_map(|block| block.edges).map(|edges| edges.0);
            let bounds = Bounds {
                before,
                behind,
                is_last: at + 1 == walk.blocks.len(),
                highest: walk.highest.0,
                on_disk: walk.on_disk,
            };
            let mut missing = seen.missing.clone();
            let file = format!("msgs/{}.blk", seen.file);
            if seen.number != seen.file {
                let message = format!("the file is block {} under a wrong name", seen.number);
                let finding = Finding::new(Severity::Error, FindingKind::BlockMisnamed, &self.place(&file), message)
                    .effect(format!("none of its {} messages can be found; servers treat them as damaged", seen.live.0))
                    .next("restore its name with 'store repair plan'");
                self.add(Finding { block: Some(seen.number), ..finding });
            }
            if let Some(reason) = &seen.unreadable {
                let place = self.place(&file);
                let finding = Finding::new(Severity::Error, FindingKind::BlockUnreadable, &place, reason.clone())
                    .effect("the block could not be read")
                    .next("check the disk; copy the store to another disk first");
                self.add(Finding { block: Some(seen.number), ..finding });
                continue;
            }
            let mut reported = Vec::new();
            for (damage, live_behind) in seen.damage.iter().zip(&seen.live_behind) {
                let lost = if seen.is_listed && picture.status == IndexStatus::Fits {
                    (take_within(&mut missing, bounds.range_of(damage)), true)
                } else {
                    lost_in(picture, damage, &bounds, &mut missing)
                };
                reported.extend(lost.0.iter().copied());
                let finding = self.damage_finding(&file, damage, &bounds, lost, *live_behind);
                self.add(finding);
            }
            self.whole_block(&file, seen, picture, &bounds, missing, &reported);
        }
    }

    fn damage_finding(
        &self,
        file: &str,
        damage: &DamagedBytes,
        bounds: &Bounds,
        (runs, is_exact): (Vec<(u64, u64)>, bool),
        live_behind: u64,
    ) -> Finding {
        let place = self.place(file);
        let is_open_end = damage.is_tail && bounds.is_last;
        let (offset, len) = (damage.offset, damage.len);
        let at = |finding: Finding| finding.at(damage.block, offset as u64, len as u64);
        if is_open_end && runs.is_empty() && damage.written == 0 {
            let (severity, kind, message, effect) = if damage.is_zero || damage.hints.is_empty() {
                let message = format!("{len} bytes of padding after the last record");
                (Severity::Note, FindingKind::TailUnused, message, "nothing is lost; servers remove them")
            } else {
                let message = format!("the last {len} bytes are an incomplete record");
                let effect = "an unsynced message may be lost; servers remove the bytes";
                (Severity::Warning, FindingKind::TailTorn, message, effect)
            };
            return at(Finding::new(severity, kind, &place, message)).effect(effect).next(REPAIR);
        }
        let message = format!("invalid record: {len} bytes at offset {offset}");
        let lost = match (runs.as_slice(), is_exact) {
            ([], _) => "no live message is lost".to_owned(),
            (runs, true) => format!("{} lost", messages_text(runs)),
            (runs, false) => format!("{} lost, unless deleted before", messages_text(runs)),
        };
        let cut = match live_behind {
            0 => String::new(),
            more => format!("; a server that rebuilds its index from here would also remove {more} valid ones"),
        };
        let severity = if runs.is_empty() { Severity::Warning } else { Severity::Error };
        at(Finding::new(severity, FindingKind::RecordDamaged, &place, message))
            .losing(runs, is_exact)
            .effect(format!("{lost}{cut}"))
            .next(REPAIR)
    }

    /// What concerns a block as a whole, and live messages that are gone without damage. Sequences in `reported` are not
    /// counted again.
    fn whole_block(
        &mut self,
        file: &str,
        seen: &BlockSeen,
        picture: &Picture,
        bounds: &Bounds,
        mut missing: Vec<(u64, u64)>,
        reported: &[(u64, u64)],
    ) {
        let place = self.place(file);
        let whole = |finding: Finding| Finding { block: Some(seen.number), ..finding };
        let mut found = Vec::new();
        if let Some(fault) = seen.fault {
            let is_exact = seen.is_listed || fault == BlockFault::Length;
            if !is_exact {
                missing = bounds.all_of(seen, picture);
                reported.iter().for_each(|run| _ = take_within(&mut missing, *run));
            }
            let (kind, message, effect, next) = match fault {
                BlockFault::KeyMissing | BlockFault::KeyUnusable => (
                    FindingKind::BlockKey,
                    if fault == BlockFault::KeyMissing {
                        "its key file is missing"
                    } else {
                        "no given key opens its key file"
                    },
                    "the block cannot be read; a server that rebuilds its index deletes it, or does not load the stream",
                    "restore the key file; otherwise 'store repair plan' sets the block aside",
                ),
                BlockFault::Length => (
                    FindingKind::LengthDamaged,
                    "the length of a subject or of headers is damaged",
                    "nats-rs reads it from its second copy; nats-server misreads the message or drops it",
                    REPAIR,
                ),
                BlockFault::Compression => (
                    FindingKind::BlockCompression,
                    "its compressed data is damaged",
                    "all messages not listed as lost can be read; nats-server does not serve the block, and without index.db not the stream",
                    REPAIR,
                ),
            };
            let finding = whole(Finding::new(Severity::Error, kind, &place, message)).effect(effect).next(next);
            found.push(finding.losing(std::mem::take(&mut missing), is_exact));
        }
        // Blocks that end before the index does are no newer than it: what it has beyond them is gone.
        let cut = take_within(&mut missing, (bounds.on_disk.saturating_add(1), u64::MAX));
        if !cut.is_empty() {
            let message = format!("{} not in the block, which ends earlier than index.db says", messages_text(&cut));
            let finding = Finding::new(Severity::Error, FindingKind::MessagesMissing, &place, message)
                .effect(format!("{} lost: the block was truncated, or is an older copy", messages_text(&cut)))
                .next(
                    "restore the file if there is a newer copy; otherwise accept the loss with 'store index rebuild'",
                );
            found.push(whole(finding.losing(cut, true)));
        }
        if !missing.is_empty() {
            let message = format!("{} not in the block", messages_text(&missing));
            // After a kill, a compaction since the index was written looks the same.
            let fits = picture.status == IndexStatus::Fits;
            let severity = if fits { Severity::Error } else { Severity::Note };
            let finding = Finding::new(severity, FindingKind::MessagesMissing, &place, message)
                .effect("according to index.db they exist; the block was truncated or is an older copy")
                .next(
                    "restore the file if there is a newer copy; otherwise accept the loss with 'store index rebuild'",
                );
            found.push(whole(finding.losing(missing, fits)));
        }
        let listed = picture.index().and_then(|index| index.blocks.iter().find(|block| block.number == seen.number));
        let fits = picture.status == IndexStatus::Fits;
        if fits && listed.is_none() && seen.edges.is_some() {
            let finding =
                Finding::new(Severity::Note, FindingKind::BlockUnlisted, &place, "index.db does not list the block")
                    .effect("its messages count as deleted")
                    .next("show them with 'store cat --deleted'");
            found.push(whole(finding));
        }
        let differs = listed.is_some_and(|listed| fits && listed.msgs() == seen.live.0 && listed.bytes != seen.live.1);
        if differs && seen.damage.is_empty() {
            let message = format!("index.db has a wrong size for block {}", seen.number);
            let place = self.place("msgs/index.db");
            let finding = Finding::new(Severity::Warning, FindingKind::IndexDiffers, &place, message)
                .effect("size limits apply too early or too late")
                .next("rebuild it with 'store index rebuild'");
            found.push(whole(finding));
        }
        self.seen.findings.extend(found);
    }
}

impl Walk {
    fn totals(&self) -> Totals {
        let first = self.blocks.iter().find_map(|block| block.first_live);
        let last_seq = self.highest.0.max(self.used);
        Totals {
            msgs: self.blocks.iter().map(|block| block.live.0).sum(),
            bytes: self.blocks.iter().map(|block| block.live.1).sum(),
            first_seq: first.map_or(last_seq.saturating_add(1), |(seq, _)| seq),
            first_time: first.map(|(_, time)| time).unwrap_or_default(),
            last_seq,
            last_time: self.highest.1,
        }
    }
}

/// Whether a stream's configuration lets messages go from its beginning only.
fn loses_only_its_head(config: &Value) -> bool {
    let is_on = |name: &str| config[name] == Value::Bool(true);
    let is_unlimited = config["max_msgs_per_subject"].as_i64().is_none_or(|max| max <= 0);
    config["retention"] == "limits"
        && is_unlimited
        && is_on("deny_delete")
        && is_on("deny_purge")
        && !is_on("allow_msg_ttl")
        && !is_on("allow_rollup_hdrs")
}

/// The sequences around a block.
#[derive(Clone, Copy, Debug)]
struct Bounds {
    /// The highest sequence of the blocks before.
    before: u64,
    /// The lowest of the blocks behind.
    behind: Option<u64>,
    is_last: bool,
    /// The highest sequence that anything speaks of, and that a record does.
    highest: u64,
    on_disk: u64,
}

impl Bounds {
    /// The sequences that damaged bytes may have held.
    fn range_of(&self, damage: &DamagedBytes) -> (u64, u64) {
        let first = damage.after_seq.max(damage.purged_to).max(self.before).saturating_add(1);
        let end = damage.before_seq.or(self.behind).map_or(self.highest, |next| next.saturating_sub(1));
        (first, end)
    }

    /// Every sequence that a whole block may have held and that is not there, without what is known to be deleted.
    fn all_of(&self, seen: &BlockSeen, picture: &Picture) -> Vec<(u64, u64)> {
        let first = seen.edges.map_or(self.before, |edges| edges.1).saturating_add(1);
        let end = self.behind.map_or(self.highest, |next| next.saturating_sub(1));
        let live = (first..=end).take(RANGE_MAX as usize).filter(|seq| !picture.is_known_deleted(*seq));
        runs_of(&live.collect())
    }
}

/// The sequences that were lost with damaged bytes, and whether something vouches for them.
fn lost_in(
    picture: &Picture,
    damage: &DamagedBytes,
    bounds: &Bounds,
    missing: &mut Vec<(u64, u64)>,
) -> (Vec<(u64, u64)>, bool) {
    let (first, end) = bounds.range_of(damage);
    let covered = picture.index().map_or(0, |index| index.last_seq);
    let vouched = take_within(missing, (first, end));
    if end <= covered {
        return (vouched, true);
    }
    // Above what the index covers, the only evidence is the bytes, and how many records fit into them.
    let first = first.max(covered.saturating_add(1));
    let fitting = (damage.len / RECORD_LEN_MIN).max(1) as u64;
    let not_deleted = |seq: &u64| !picture.is_known_deleted(*seq);
    let is_cut = damage.is_cut && bounds.behind.is_some();
    let mut lost: SequenceSet = if end.saturating_sub(first) < fitting || is_cut {
        (first..=end).take(RANGE_MAX as usize).filter(not_deleted).collect()
    } else {
        let hinted = damage.hints.iter().copied().filter(|seq| (first..=end).contains(seq));
        hinted.filter(not_deleted).collect()
    };
    let is_exact = lost.is_empty();
    for (first, last) in vouched {
        lost.insert_range(first, last);
    }
    (runs_of(&lost), is_exact)
}

/// Takes the part of the runs that lies within a range.
fn take_within(runs: &mut Vec<(u64, u64)>, (first, end): (u64, u64)) -> Vec<(u64, u64)> {
    let mut taken = Vec::new();
    let mut kept = Vec::new();
    for (start, last) in std::mem::take(runs) {
        if last < first || start > end {
            kept.push((start, last));
            continue;
        }
        if start < first {
            kept.push((start, first - 1));
        }
        taken.push((start.max(first), last.min(end)));
        if last > end {
            kept.push((end + 1, last));
        }
    }
    *runs = kept;
    taken
}

/// What an index says is live in a block.
fn live_set(block: &IndexBlock) -> SequenceSet {
    let mut live = SequenceSet::new();
    if block.msgs() == 0 {
        return live;
    }
    live.insert_range(block.first_seq, block.last_seq);
    for seq in block.deleted.iter() {
        live.remove(seq);
    }
    live
}

fn bounded(set: &SequenceSet) -> impl Iterator<Item = u64> + '_ {
    set.iter().take(RANGE_MAX as usize)
}

/// A set as runs that do not touch.
pub(crate) fn runs_of(set: &SequenceSet) -> Vec<(u64, u64)> {
    let mut runs: Vec<(u64, u64)> = Vec::new();
    for (first, last) in set.ranges() {
        match runs.last_mut() {
            Some(run) if run.1.checked_add(1) == Some(first) => run.1 = last,
            Some(_) | None => runs.push((first, last)),
        }
    }
    runs
}
