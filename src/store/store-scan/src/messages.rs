//! Reading the live messages of a stream in order, also of a damaged one.

use std::ops::ControlFlow;

use clock::Timestamp;
use store_format::record::Record;

use crate::block_scan::Step;
use crate::contents::{BlockView, StreamContents};
use crate::error::InspectError;
use crate::filter::Filter;
use crate::shortfall::DamageWatch;
use crate::stream::StreamReader;

/// Which messages are wanted.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// From this sequence on.
    pub first_seq: u64,
    /// Up to this sequence.
    pub last_seq: Option<u64>,
    /// Stored at this time or later.
    pub since: Option<Timestamp>,
    /// Stored before this time.
    pub until: Option<Timestamp>,
    /// On subjects that one of these stands for; empty stands for all.
    pub filters: Vec<Filter>,
    /// Deleted messages too, whose records are still there.
    pub with_deleted: bool,
}

impl Selection {
    pub fn admits(&self, record: &Record<'_>) -> bool {
        record.seq >= self.first_seq
            && self.last_seq.is_none_or(|last| record.seq <= last)
            && self.since.is_none_or(|since| record.timestamp >= since)
            && self.until.is_none_or(|until| record.timestamp < until)
            && (self.filters.is_empty() || self.filters.iter().any(|filter| filter.matches(record.subject)))
    }

    /// Whether a block that an index describes may hold a wanted message.
    fn may_be_in(&self, view: BlockView<'_>) -> bool {
        match view {
            BlockView::Listed(block) if !self.with_deleted => {
                block.last_seq >= self.first_seq && self.last_seq.is_none_or(|last| block.first_seq <= last)
            }
            BlockView::Unlisted => self.with_deleted,
            BlockView::Listed(_) | BlockView::Scanned(_) => true,
        }
    }
}

/// A message that was found.
#[derive(Clone, Copy, Debug)]
pub struct FoundMessage<'a> {
    pub block: u64,
    /// Where its record starts in the decrypted and decompressed block.
    pub offset: usize,
    /// The length of its record.
    pub len: usize,
    pub record: Record<'a>,
    /// Whether it is live; only a selection with deleted messages shows others.
    pub is_live: bool,
}

/// Visits the selected messages, ascending by sequence, until `visit` breaks. Damage is stepped over, and so is a block that
/// cannot be read, or that a server at work has removed meanwhile. A command that hands out the messages uses [`salvage`].
///
/// # Errors
/// The disk fails, after everything else was visited if that goes for blocks only; or `visit` does.
pub fn for_each<E: From<InspectError>>(
    reader: &StreamReader,
    contents: &StreamContents,
    selection: &Selection,
    visit: impl FnMut(FoundMessage<'_>) -> Result<ControlFlow<()>, E>,
) -> Result<(), E> {
    salvage(reader, contents, selection, visit)?.into_failure().map_or(Ok(()), |error| Err(error.into()))
}

/// Visits every selected message that can be read, and returns what knows the missing ones. If `visit` breaks, the wanted range ends
/// with that message.
///
/// # Errors
/// The stream is locked, or `visit` fails.
pub fn salvage<'a, E: From<InspectError>>(
    reader: &'a StreamReader,
    contents: &'a StreamContents,
    selection: &Selection,
    mut visit: impl FnMut(FoundMessage<'_>) -> Result<ControlFlow<()>, E>,
) -> Result<DamageWatch<'a>, E> {
    let mut watch = DamageWatch::new(reader, contents);
    let mut last_seq = 0;
    let mut last_wanted = selection.last_seq.unwrap_or(u64::MAX);
    let mut window = TimeWindow::default();
    for number in contents.numbers().iter().copied() {
        let view = contents.block(number);
        if !selection.may_be_in(view) {
            continue;
        }
        let Some(block) = watch.read(number)? else { continue };
        let mut outcome = Ok(ControlFlow::Continue(()));
        watch.walk(&block, |step| {
            let Step::Message { offset, len, record } = step else { return };
            if record.seq <= last_seq || !matches!(outcome, Ok(ControlFlow::Continue(()))) {
                return;
            }
            window.add(selection, &record);
            let is_live = view.is_live(record.seq);
            if (is_live || selection.with_deleted) && selection.admits(&record) {
                last_seq = record.seq;
                outcome = visit(FoundMessage { block: number, offset, len, record, is_live });
            }
        });
        if outcome?.is_break() {
            last_wanted = last_seq;
        }
        // Sequences ascend over blocks.
        if last_seq >= last_wanted {
            break;
        }
    }
    let before_late = window.first_late.map_or(u64::MAX, |seq| seq.saturating_sub(1));
    watch.range = (selection.first_seq.max(window.last_early.saturating_add(1)), last_wanted.min(before_late));
    Ok(watch)
}

/// The sequences that the times of a selection stand for. The time of a lost message is between those of its neighbours.
#[derive(Default)]
struct TimeWindow {
    /// The last of the messages at the beginning that are too early.
    last_early: u64,
    has_begun: bool,
    /// The first of the messages at the end that are too late.
    first_late: Option<u64>,
}

impl TimeWindow {
    fn add(&mut self, selection: &Selection, record: &Record<'_>) {
        self.has_begun |= selection.since.is_none_or(|since| record.timestamp >= since);
        if !self.has_begun {
            self.last_early = record.seq;
        }
        let is_late = selection.until.is_some_and(|until| record.timestamp >= until);
        self.first_late = is_late.then(|| self.first_late.unwrap_or(record.seq));
    }
}
