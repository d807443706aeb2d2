//! [`FlowCounter`]: the recent messages of one connection in one account, by pattern and outcome.

use std::sync::Arc;

use account::AccountName;
use clock::Moment;
use monitor_api::{FlowOutcome, FlowsReport, Party};

use super::history::Flows;
use super::pattern::write_pattern;
use super::shape::Shapes;
use super::table::{Outcomes, Table};

/// Under which subject a message counts.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Counting<'a> {
    AsRouted,
    /// A mapping has changed the subject. The publisher has used this one.
    As(&'a [u8]),
    /// It is only traced.
    Off,
}

#[derive(Debug)]
pub(crate) struct FlowCounter {
    flows: Arc<Flows>,
    account: AccountName,
    publisher: Party,
    table: Table<Outcomes>,
    shapes: Shapes,
    /// The first and the last read with messages since the last hand-over.
    first: Moment,
    last: Moment,
    has_reads: bool,
}

impl FlowCounter {
    /// A counter for a publisher whose first message has just arrived.
    pub(crate) fn new(flows: &Arc<Flows>, account: &AccountName, publisher: Party, now: Moment) -> Self {
        Self {
            flows: Arc::clone(flows),
            account: account.clone(),
            publisher,
            table: Table::default(),
            shapes: Shapes::default(),
            first: now,
            last: now,
            has_reads: true,
        }
    }

    #[inline]
    pub(crate) fn count(&mut self, subject: &[u8], outcome: FlowOutcome, messages: u64) {
        let place = self.shapes.find(subject).unwrap_or_else(|| self.find_row(subject));
        let count = &mut self.table.counts_mut(place)[outcome as usize];
        *count = count.wrapping_add(messages);
    }

    #[inline(never)]
    fn find_row(&mut self, subject: &[u8]) -> usize {
        let mut pattern = Vec::with_capacity(subject.len().min(128));
        write_pattern(subject, &mut pattern);
        let place = self.table.find(&pattern, false).unwrap_or_else(|| {
            // A new row moves the others.
            self.shapes = Shapes::default();
            self.table.find_or_add(&pattern, false)
        });
        let row = &self.table.rows()[place];
        self.shapes.add(subject, &row.pattern, row.is_folded, place);
        place
    }

    /// Notes a read that had messages.
    #[inline]
    pub(crate) fn record_read(&mut self, now: Moment) {
        if !self.has_reads {
            self.has_reads = true;
            self.first = now;
        }
        self.last = now;
    }

    /// When [`Self::hand_over`] is due. A connection that does not publish is never woken for it.
    #[inline]
    pub(crate) fn deadline(&self) -> Option<Moment> {
        self.has_reads.then(|| self.first + FlowsReport::DELAY)
    }

    /// Moves the counts to the history of the server.
    pub(crate) fn hand_over(&mut self) {
        self.has_reads = false;
        self.shapes = Shapes::default();
        let rows = std::mem::take(&mut self.table).into_rows();
        if !rows.is_empty() {
            self.flows.add(self.account.as_str(), &self.publisher, rows, self.first..=self.last);
        }
    }
}
