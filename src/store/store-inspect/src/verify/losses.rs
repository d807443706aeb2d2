//! Puts the losses that `store-scan` has decided into words.

use store_format::SequenceSet;
use store_scan::block::BlockFault;
use store_scan::block_scan::DamagedRange;
use store_scan::contents::StreamContents;
use store_scan::loss::{Cause, Certainty, Loss, limits_take_only_its_head, loses_only_its_head};
use store_scan::runs::Runs;

use super::Check;
use super::blocks::BlockSeen;
use crate::finding::{Finding, FindingKind, Severity, messages_text};

const REPAIR: &str = "repair it with 'store repair plan', which keeps everything but the damaged bytes";
const RESTORE: &str = "restore the file if there is a copy; otherwise accept the loss with 'store index rebuild'";
const RESTORE_NEWER: &str =
    "restore the file if there is a newer copy; otherwise accept the loss with 'store index rebuild'";

impl Check<'_> {
    /// Reports the losses of a stream whose blocks were read.
    pub(super) fn report_losses(&mut self, contents: &StreamContents, blocks: &[BlockSeen], mut losses: Vec<Loss>) {
        attribute_missing_end(blocks, &mut losses);
        narrow_gaps(contents, &mut losses);
        for block in blocks {
            self.block_fault(contents, block, &mut losses);
        }
        for loss in &losses {
            let block =
                blocks.binary_search_by_key(&loss.block, |block| block.number).ok().and_then(|at| blocks.get(at));
            let finding = match (&loss.cause, block) {
                (Cause::Torn(range) | Cause::Damage(range), Some(block)) => self.damage(contents, block, range, loss),
                (Cause::ShortBlock | Cause::AbsentRecords, Some(block)) => self.absent_records(block, loss),
                (Cause::MissingBlock, _) => self.missing_block(contents, loss),
                (Cause::MissingFirstBlock, _) => self.missing_first_block(loss),
                (Cause::Gap { next_block }, _) => self.gap(*next_block, loss),
                (Cause::MissingEnd { files_end, reached }, _) => self.missing_end(contents, *files_end, *reached, loss),
                // Only blocks that were read have these causes.
                (Cause::Torn(_) | Cause::Damage(_) | Cause::ShortBlock | Cause::AbsentRecords, None) => continue,
            };
            self.add(finding);
        }
    }

    /// Reports the losses that show without reading a block. Only empty files were added to `contents`.
    pub(super) fn report_losses_unread(&mut self, contents: &StreamContents, losses: Vec<Loss>) {
        // Blocks that are newer than the index may have the end.
        let is_end_known = contents.index_fits() || contents.numbers().is_empty();
        for of_block in losses.chunk_by(|loss, next| loss.block == next.block) {
            let Some(loss) = of_block.first() else { continue };
            let finding = match loss.cause {
                Cause::ShortBlock | Cause::AbsentRecords => self.empty_block(contents, loss.block, all_seqs(of_block)),
                Cause::MissingBlock => self.missing_block(contents, loss),
                Cause::MissingEnd { files_end, reached } if is_end_known => {
                    self.missing_end(contents, files_end, reached, loss)
                }
                Cause::Torn(_)
                | Cause::Damage(_)
                | Cause::MissingFirstBlock
                | Cause::Gap { .. }
                | Cause::MissingEnd { .. } => continue,
            };
            self.add(finding);
        }
    }

    /// A finding about the file of a block.
    fn about_block(&self, number: u64, severity: Severity, kind: FindingKind, message: String) -> Finding {
        let place = self.place(&format!("msgs/{number}.blk"));
        Finding { block: Some(number), ..Finding::new(severity, kind, &place, message) }
    }

    /// Reports a fault of a block as a whole, with the losses that no damaged bytes in it explain. These leave `losses`.
    fn block_fault(&mut self, contents: &StreamContents, block: &BlockSeen, losses: &mut Vec<Loss>) {
        let Some(fault) = block.fault else { return };
        let is_of_fault = |loss: &mut Loss| match loss.cause {
            _ if loss.block != block.number => false,
            Cause::Torn(_) | Cause::Damage(_) => block.is_undecodable,
            Cause::ShortBlock | Cause::AbsentRecords => loss.certainty.is_lost(),
            Cause::MissingBlock | Cause::MissingFirstBlock | Cause::Gap { .. } | Cause::MissingEnd { .. } => false,
        };
        let taken: Vec<Loss> = losses.extract_if(.., is_of_fault).collect();
        let is_listed = contents.scan().listed(block.number).is_some() || fault == BlockFault::Length;
        let is_exact = is_listed && taken.iter().all(|loss| loss.certainty == Certainty::Certain);
        let key_effect =
            "the block cannot be read; a server that rebuilds its index deletes it, or does not load the stream";
        let restore_key = "restore the key file; otherwise 'store repair plan' sets the block aside";
        let (kind, message, effect, next) = match fault {
            BlockFault::KeyMissing => (FindingKind::BlockKey, "its key file is missing", key_effect, restore_key),
            BlockFault::KeyUnusable => {
                (FindingKind::BlockKey, "no given key opens its key file", key_effect, restore_key)
            }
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
        let finding = self.about_block(block.file, Severity::Error, kind, message.to_owned()).effect(effect).next(next);
        self.add(Finding { block: Some(block.number), ..finding.losing(all_seqs(&taken), is_exact) });
    }

    fn damage(&self, contents: &StreamContents, block: &BlockSeen, range: &DamagedRange, loss: &Loss) -> Finding {
        let DamagedRange { offset, len, .. } = *range;
        let finding = |severity, kind, message| {
            self.about_block(block.file, severity, kind, message)
                .at(block.number, offset as u64, len as u64)
                .next(REPAIR)
        };
        let ends_stream = range.is_tail && contents.numbers().last() == Some(&block.number);
        if ends_stream && loss.seqs.is_empty() && range.complete == 0 {
            return if range.is_zero || range.hints.is_empty() {
                finding(
                    Severity::Note,
                    FindingKind::TailUnused,
                    format!("{len} bytes of padding after the last record"),
                )
                .effect("nothing is lost; servers remove them")
            } else {
                finding(
                    Severity::Warning,
                    FindingKind::TailTorn,
                    format!("the last {len} bytes are an incomplete record"),
                )
                .effect("an unsynced message may be lost; servers remove the bytes")
            };
        }
        let runs = loss.seqs.to_vec();
        let is_exact = loss.certainty == Certainty::Certain;
        let lost = match (runs.as_slice(), is_exact) {
            ([], _) => "no live message is lost".to_owned(),
            (runs, true) => format!("{} lost", messages_text(runs)),
            (runs, false) => format!("{} lost, unless deleted before", messages_text(runs)),
        };
        let cut = match block.live_after.get(&offset) {
            None | Some(0) => String::new(),
            Some(more) => format!("; a server that rebuilds its index from here would also remove {more} valid ones"),
        };
        let severity = if runs.is_empty() { Severity::Warning } else { Severity::Error };
        finding(severity, FindingKind::RecordDamaged, format!("invalid record: {len} bytes at offset {offset}"))
            .losing(runs, is_exact)
            .effect(format!("{lost}{cut}"))
    }

    fn absent_records(&self, block: &BlockSeen, loss: &Loss) -> Finding {
        let runs = loss.seqs.to_vec();
        let messages = messages_text(&runs);
        let (message, effect) = if loss.cause == Cause::ShortBlock {
            (
                format!("{messages} not in the block, which ends earlier than index.db says"),
                format!("{messages} lost: the block was truncated, or is an older copy"),
            )
        } else {
            (
                format!("{messages} not in the block"),
                "according to index.db they exist; the block was truncated or is an older copy".to_owned(),
            )
        };
        let finding = self.about_block(block.file, severity_of(loss), FindingKind::MessagesMissing, message);
        let finding = finding.effect(effect).next(RESTORE_NEWER).losing(runs, loss.certainty == Certainty::Certain);
        Finding { block: Some(block.number), ..finding }
    }

    fn empty_block(&self, contents: &StreamContents, number: u64, runs: Vec<(u64, u64)>) -> Finding {
        let message =
            format!("the block is empty; according to index.db it has {} messages", listed_msgs(contents, number));
        self.about_block(number, Severity::Error, FindingKind::MessagesMissing, message)
            .effect(format!("{} lost, unless deleted since index.db was written", messages_text(&runs)))
            .next(RESTORE)
            .losing(runs, contents.index_fits())
    }

    fn missing_block(&self, contents: &StreamContents, loss: &Loss) -> Finding {
        let runs = loss.seqs.to_vec();
        let severity = severity_of(loss);
        let is_sure = severity == Severity::Error;
        let unless = if is_sure { "" } else { ", unless they were removed after index.db was written" };
        let message = format!(
            "the block is missing; according to index.db it had {} messages",
            listed_msgs(contents, loss.block)
        );
        self.about_block(loss.block, severity, FindingKind::BlockMissing, message)
            .effect(format!("{} lost{unless}", messages_text(&runs)))
            .next(RESTORE)
            .losing(runs, is_sure)
    }

    fn missing_first_block(&self, loss: &Loss) -> Finding {
        let runs = loss.seqs.to_vec();
        let message = format!("the stream began with block {}, which is missing", loss.block);
        self.about_block(loss.block, Severity::Error, FindingKind::BlockMissing, message)
            .effect(format!("{} lost, unless deleted before", messages_text(&runs)))
            .next(RESTORE)
            .losing(runs, false)
    }

    /// Where nothing may be deleted from the middle of a stream, a gap is a lost file. The engine does not know these settings.
    fn gap(&self, next_block: u64, loss: &Loss) -> Finding {
        let runs = loss.seqs.to_vec();
        let message =
            format!("there are no blocks between {} and {next_block}, and no {}", loss.block - 1, messages_text(&runs));
        let is_suspect = self.reader.meta().json().is_some_and(limits_take_only_its_head);
        let (severity, effect, lost) = if self.reader.meta().json().is_some_and(loses_only_its_head) {
            (Severity::Error, "the stream denies deletes, so a file is missing", runs)
        } else if is_suspect && !self.is_replica {
            (Severity::Warning, "they are lost with a file, unless all of them were deleted or purged by subject", runs)
        } else {
            (
                Severity::Note,
                "they were deleted, or a file is missing: without index.db this cannot be determined",
                Vec::new(),
            )
        };
        let finding =
            Finding::new(severity, FindingKind::BlockGap, &self.place(&format!("msgs/{}.blk", loss.block)), message)
                .effect(effect)
                .next(RESTORE)
                .losing(lost, false);
        if is_suspect { Finding { sequences: loss.seqs.to_vec(), ..finding } } else { finding }
    }

    fn missing_end(&self, contents: &StreamContents, files_end: u64, reached: u64, loss: &Loss) -> Finding {
        let runs = loss.seqs.to_vec();
        let number = contents.numbers().last().copied();
        let place = self.place(&number.map_or_else(|| "msgs".to_owned(), |number| format!("msgs/{number}.blk")));
        let message = format!("the files end with message {files_end}, but the stream had reached message {reached}");
        let finding = Finding::new(Severity::Error, FindingKind::MessagesMissing, &place, message)
            .effect(format!("{} lost, unless deleted before; nats-server reuses these sequences", messages_text(&runs)))
            .next("restore the files if there is a copy; otherwise accept the loss with 'store index rebuild', which keeps the last sequence")
            .losing(runs, false);
        Finding { block: number, ..finding }
    }
}

/// Moves the first messages of a missing end to the damaged bytes that end the stream, as far as they can have been in those. An
/// operator then reads that the bytes took them, instead of a finding that calls the same bytes harmless.
fn attribute_missing_end(blocks: &[BlockSeen], losses: &mut Vec<Loss>) {
    let Some(mut end) = losses.pop_if(|loss| matches!(loss.cause, Cause::MissingEnd { .. })) else { return };
    let last_filled = blocks.iter().rfind(|block| block.has_messages).map_or(0, |block| block.number);
    for loss in losses.iter_mut().filter(|loss| loss.block >= last_filled) {
        let (Cause::Torn(range) | Cause::Damage(range)) = &loss.cause else { continue };
        if range.before_seq.is_some() {
            continue;
        }
        let mut moved = SequenceSet::new();
        if end.seqs.count() <= range.capacity() || blocks.iter().any(|it| it.number == loss.block && it.is_undecodable)
        {
            end.seqs.add_to(&mut moved);
        } else {
            moved = range.hints.iter().copied().filter(|seq| !end.seqs.within(*seq, *seq).is_empty()).collect();
        }
        if !moved.is_empty() {
            end.seqs = end.seqs.without(&moved);
            loss.seqs = loss.seqs.union(&moved.ranges().collect());
            loss.certainty = Certainty::Likely;
        }
    }
    if !end.seqs.is_empty() {
        losses.push(end);
    }
}

const fn severity_of(loss: &Loss) -> Severity {
    match loss.certainty {
        Certainty::Certain | Certainty::IfStoppedCleanly => Severity::Error,
        Certainty::Likely => Severity::Warning,
        Certainty::Possible => Severity::Note,
    }
}

fn all_seqs(losses: &[Loss]) -> Vec<(u64, u64)> {
    losses.iter().fold(Runs::default(), |all, loss| all.union(&loss.seqs)).to_vec()
}

fn listed_msgs(contents: &StreamContents, number: u64) -> u64 {
    contents.scan().listed(number).map_or(0, |listed| listed.msgs())
}

/// A set as runs that do not touch.
pub(crate) fn runs_of(set: &SequenceSet) -> Vec<(u64, u64)> {
    set.ranges().collect::<Runs>().to_vec()
}

/// A block without a valid record also leaves a gap. Its messages must not count twice.
fn narrow_gaps(contents: &StreamContents, losses: &mut Vec<Loss>) {
    let is_gap = |loss: &Loss| matches!(loss.cause, Cause::Gap { .. });
    let mut explained = SequenceSet::new();
    for loss in losses.iter().filter(|loss| !is_gap(loss)) {
        loss.seqs.add_to(&mut explained);
    }
    for gap in losses.iter_mut().filter(|loss| is_gap(loss)) {
        gap.seqs = gap.seqs.without(&explained);
    }
    losses.retain(|loss| !is_gap(loss) || !loss.seqs.without(contents.scan().tombstones()).is_empty());
}
