//! [`Flows`]: what was published within the last day, by account, publisher, pattern and outcome.
//!
//! The accounts share one [`Meter`], which events do not use. Publishers with a name take up to half of an account's share. The
//! other half is for the publisher *others*, which counts for all that find no room, and for those that a sweep has found idle.
//! What finds no room even there is dropped, and reports then say that they are complete only since that time.
//!
//! **Invariant:** the meter counts exactly the [`bytes()`] of all publishers.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use clock::{Moment, Now, Timestamp};
use hashbrown::HashMap;
use meter::Meter;
use monitor_api::{AccountPattern, FlowOutcome, FlowRow, FlowSelection, FlowsReport, Party, PartyKind, is_inbox};
use parking_lot::{Mutex, RwLock};

use super::series::{SPAN, Series};
use super::table::{Counts, Outcomes, Row, Table};
use crate::symptoms::rows::{Reader, before};

/// The rows take a hundredth of the memory budget, and at most this.
const HISTORY_BYTES_MAX: u64 = 8 << 20;
/// A publisher without its texts and rows, in a map that is half full.
const PUBLISHER_BYTES: usize = 2 * size_of::<(Party, Table<History>)>() + 64;
/// A row without its pattern and series, in a list that is half full.
const ROW_BYTES: usize = 2 * size_of::<Row<History>>() + 16;
/// The most that the count of one pattern and outcome adds.
const GROWTH_BYTES_MAX: u64 = (PUBLISHER_BYTES + ROW_BYTES + size_of::<Series>() + 1024) as u64;
/// A publisher without a message for this long may lose its name to make room.
const IDLE: Duration = Duration::from_mins(5);

/// The lock of the map precedes that of an account, and no other is taken under them.
#[derive(Debug)]
pub struct Flows {
    accounts: RwLock<HashMap<Box<str>, Mutex<AccountFlows>>>,
    meter: Meter,
}

#[derive(Debug)]
struct AccountFlows {
    publishers: BTreeMap<Party, Table<History>>,
    meter: Meter,
    /// The latest message that was dropped for lack of room.
    forgotten: Option<Moment>,
}

/// In the order of [`FlowOutcome::ALL`].
type History = [Option<Box<Series>>; FlowOutcome::ALL.len()];

impl Counts for History {
    fn merge(&mut self, other: Self) {
        for (own, other) in self.iter_mut().zip(other) {
            match (own.as_mut(), other) {
                (Some(own), Some(other)) => own.merge(&other),
                (None, other) => *own = other,
                (Some(_), None) => {}
            }
        }
    }
}

impl Flows {
    pub fn new(memory_budget: u64) -> Self {
        // All accounts together may take twice the limit of a meter.
        Self { accounts: RwLock::default(), meter: Meter::new((memory_budget / 100).min(HISTORY_BYTES_MAX) / 2) }
    }

    pub(super) fn add(&self, account: &str, publisher: &Party, rows: Vec<Row<Outcomes>>, time: RangeInclusive<Moment>) {
        if let Some(flows) = self.accounts.read().get(account) {
            return flows.lock().add(publisher, rows, &time);
        }
        let new = || AccountFlows { publishers: BTreeMap::new(), meter: self.meter.new_share(), forgotten: None };
        let mut accounts = self.accounts.write();
        accounts.entry(account.into()).or_insert_with(|| Mutex::new(new())).get_mut().add(publisher, rows, &time);
    }

    pub(crate) fn forget_account(&self, account: &str) {
        let Some(flows) = self.accounts.write().remove(account) else { return };
        let meter = flows.into_inner().meter;
        meter.release(meter.own());
    }

    /// Forgets what is older than a day, and makes room for new publishers and for other accounts.
    pub fn sweep(&self, now: Moment) {
        for flows in self.accounts.read().values() {
            flows.lock().sweep(now);
        }
        self.accounts.write().retain(|_, flows| {
            let flows = flows.get_mut();
            !flows.publishers.is_empty() || flows.forgotten.is_some()
        });
    }

    /// Returns the rows of a server that has run since `start`. `only` is the account that the system account has selected.
    pub fn report(
        &self,
        reader: Reader<'_>,
        only: &str,
        selection: &FlowSelection,
        start: Timestamp,
        now: Now,
    ) -> FlowsReport {
        let only = reader.only_account(only);
        let within = selection.within.positive().map_or(SPAN, |within| within.min(SPAN));
        let mut report = FlowsReport { since: start.max(before(now, SPAN)), ..FlowsReport::default() };
        let mut rows = Vec::new();
        for (account, flows) in self.accounts.read().iter().filter(|(name, _)| only.is_none_or(|it| it == &***name)) {
            let flows = flows.lock();
            if let Some(forgotten) = flows.forgotten {
                report.since = report.since.max(before(now, now.mono.since(forgotten)));
            }
            flows.list(account, within, now, &mut rows);
        }
        // First, or the filter would reveal the other tokens.
        if reader == Reader::System {
            rows = with_first_tokens(rows);
        }
        rows.retain(|row| is_selected(row, selection));
        rows.sort_by(|a, b| (b.last, &a.to, &a.from).cmp(&(a.last, &b.to, &b.from)));
        report.omitted = rows.len().saturating_sub(FlowsReport::ROWS_MAX) as u64;
        rows.truncate(FlowsReport::ROWS_MAX);
        FlowsReport { rows, ..report }
    }
}

impl AccountFlows {
    fn add(&mut self, publisher: &Party, rows: Vec<Row<Outcomes>>, time: &RangeInclusive<Moment>) {
        for row in rows {
            for (outcome, messages) in FlowOutcome::ALL.into_iter().zip(row.counts).filter(|(_, count)| *count > 0) {
                let is_reply = outcome == FlowOutcome::NoSubscriber && is_inbox(&row.pattern);
                let outcome = if is_reply { FlowOutcome::ReplyDropped } else { outcome };
                if let Some(series) = self.series(publisher, &row, outcome) {
                    series.add(messages, time);
                    continue;
                }
                let mut counts = History::default();
                counts[outcome as usize] = Some(Box::new(Series::new(messages, time)));
                let has_room = self.meter.has_room_for(GROWTH_BYTES_MAX);
                let added = Row { pattern: row.pattern.clone(), is_folded: row.is_folded, counts };
                if has_room && !self.meter.is_tight() {
                    self.insert(publisher, added);
                } else if has_room || self.series(&others(), &row, outcome).is_some() {
                    self.insert(&others(), added);
                } else {
                    self.forgotten = self.forgotten.max(Some(*time.end()));
                }
            }
        }
    }

    fn series(&mut self, publisher: &Party, row: &Row<Outcomes>, outcome: FlowOutcome) -> Option<&mut Series> {
        let table = self.publishers.get_mut(publisher)?;
        let place = table.find(&row.pattern, row.is_folded)?;
        table.counts_mut(place)[outcome as usize].as_deref_mut()
    }

    fn insert(&mut self, publisher: &Party, row: Row<History>) {
        let before = self.publishers.get(publisher).map_or(0, |table| bytes(publisher, table));
        let table = self.publishers.entry(publisher.clone()).or_default();
        let place = table.find_or_add(&row.pattern, row.is_folded);
        table.counts_mut(place).merge(row.counts);
        self.meter.change(before, bytes(publisher, table));
    }

    fn remove(&mut self, publisher: &Party) -> Vec<Row<History>> {
        let Some(table) = self.publishers.remove(publisher) else { return Vec::new() };
        self.meter.release(bytes(publisher, &table));
        table.into_rows()
    }

    fn sweep(&mut self, now: Moment) {
        self.forgotten = self.forgotten.filter(|forgotten| now.since(*forgotten) < SPAN);
        self.forget(|series| now.since(series.last) > SPAN);
        // With a fifth of their half free, publishers that are new get rows of their own.
        let is_crowded = |meter: &Meter| !meter.has_room_for(meter.own() + meter.own() / 2);
        if is_crowded(&self.meter) {
            let named = self.publishers.iter().filter(|(publisher, _)| publisher.kind != PartyKind::Others);
            let mut by_age: Vec<_> = named.map(|(it, table)| (lasts(table).max(), it.clone())).collect();
            by_age.sort();
            for (last, publisher) in by_age {
                let is_idle = last.is_none_or(|last| now.since(last) >= IDLE);
                if self.meter.has_room_for(0) && !(is_idle && is_crowded(&self.meter)) {
                    break;
                }
                for row in self.remove(&publisher) {
                    self.insert(&others(), row);
                }
            }
        }
        // Other accounts have taken their shares since.
        while !self.meter.has_room_for(0) {
            let Some(oldest) = self.publishers.values().flat_map(lasts).min() else { break };
            self.forget(|series| series.last <= oldest);
            self.forgotten = self.forgotten.max(Some(oldest));
        }
        debug_assert_eq!(self.meter.own(), self.publishers.iter().map(|(it, table)| bytes(it, table)).sum::<u64>());
    }

    fn forget(&mut self, is_forgotten: impl Fn(&Series) -> bool) {
        self.publishers.retain(|publisher, table| {
            let before = bytes(publisher, table);
            table.retain(|history| {
                for series in &mut *history {
                    series.take_if(|series| is_forgotten(series));
                }
                history.iter().any(Option::is_some)
            });
            let is_kept = !table.rows().is_empty();
            self.meter.change(before, if is_kept { bytes(publisher, table) } else { 0 });
            is_kept
        });
    }

    fn list(&self, account: &str, within: Duration, now: Now, rows: &mut Vec<FlowRow>) {
        for (publisher, table) in &self.publishers {
            for row in table.rows() {
                for (outcome, series) in FlowOutcome::ALL.into_iter().zip(&row.counts) {
                    let Some(series) = series else { continue };
                    let Some((messages, first)) = series.within(within, now.mono) else { continue };
                    let subject = String::from_utf8_lossy(&row.pattern).into_owned();
                    rows.push(FlowRow {
                        from: publisher.clone(),
                        to: AccountPattern { account: account.to_owned(), subject, is_folded: row.is_folded },
                        outcome,
                        messages,
                        first: before(now, now.mono.since(first)),
                        last: before(now, now.mono.since(series.last)),
                    });
                }
            }
        }
    }
}

fn others() -> Party {
    Party::named(PartyKind::Others, "")
}

fn bytes(publisher: &Party, table: &Table<History>) -> u64 {
    let of_row =
        |row: &Row<History>| ROW_BYTES + row.pattern.len() + row.counts.iter().flatten().count() * size_of::<Series>();
    let rows: usize = table.rows().iter().map(of_row).sum();
    (PUBLISHER_BYTES + publisher.name.len() + publisher.user.len() + rows) as u64
}

/// Returns the time of the last message of each series.
fn lasts(table: &Table<History>) -> impl Iterator<Item = Moment> {
    table.rows().iter().flat_map(|row| row.counts.iter().flatten()).map(|series| series.last)
}

/// Replaces all but the first token of each subject by `>`, and adds up the rows that become equal.
fn with_first_tokens(rows: Vec<FlowRow>) -> Vec<FlowRow> {
    let mut merged = BTreeMap::<_, FlowRow>::new();
    for mut row in rows {
        if let Some((first, _)) = row.to.subject.split_once('.') {
            row.to.is_folded &= first == "*";
            row.to.subject = format!("{first}.>");
        }
        let key = (row.to.clone(), row.from.clone(), row.outcome);
        merged.entry(key).and_modify(|known| known.add(&row)).or_insert(row);
    }
    merged.into_values().collect()
}

fn is_selected(row: &FlowRow, selection: &FlowSelection) -> bool {
    let is_named = row.from.name.contains(&selection.from) || row.from.user.contains(&selection.from);
    // The selected publisher may be among those without a name.
    if !is_named && row.from.kind != PartyKind::Others {
        return false;
    }
    if selection.subject.is_empty() { !row.is_routine() } else { row.to.overlaps(&selection.subject) }
}

#[cfg(test)]
impl Flows {
    pub(super) fn used_bytes(&self) -> u64 {
        self.meter.used()
    }
}
