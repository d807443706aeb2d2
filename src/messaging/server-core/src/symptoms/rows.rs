//! [`Rows`]: what has happened within the last day, by account, reason, client and object.
//!
//! Changes and counted rows each have a [`Meter`] that the accounts share, so a flood displaces no change, and no account takes
//! the room of the others. An account that has used up its share of changes forgets its oldest ones. What finds no room among the
//! counted rows is added to the *folded* row of its reason, so the sum of a reason stays exact.
//!
//! **Invariant:** the meters count exactly the [`Row::bytes`] of all rows.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use clock::{Moment, Now, Timestamp};
use hashbrown::HashMap;
use meter::Meter;
use monitor_api::{EventRow, EventsOptions, EventsReport, shown_subject};
use parking_lot::{Mutex, RwLock};

/// How long an occurrence is remembered.
const SPAN: Duration = Duration::from_hours(24);
/// The counted rows of one reason in one account, beside the folded one. Each occurrence searches them.
const ROWS_PER_REASON_MAX: usize = 32;
/// A row without an occurrence for this long may be folded to make room for a new one.
const IDLE: Duration = Duration::from_mins(1);
/// A change is searched among so many of the latest ones. A job that purges a stream every minute then has one row.
const CHANGES_SEARCHED: usize = 32;
/// So many occurrences of a routine reason are reported without a request for them.
const ROUTINE_COUNT_MAX: u64 = 100;
/// A row without its texts and minutes: its place in a list that is half full, and the overhead of its allocations.
const ROW_BYTES: usize = 2 * size_of::<Row>() + 128;
const NAME_BYTES_MAX: usize = 255;
const TEXT_BYTES_MAX: usize = 500;

/// The client and the object of an occurrence. What does not apply is empty.
#[derive(Clone, Copy, Debug, Default)]
pub struct About<'a> {
    pub client: &'a str,
    pub stream: &'a str,
    pub consumer: &'a str,
    /// That of a message, which the system account does not receive.
    pub subject: &'a str,
    /// Set if the client belongs to another account: all that the row's account may learn about it.
    pub shared_requester: Option<&'a str>,
}

/// Who reads rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reader<'a> {
    /// It receives the rows of all accounts, without the subjects of messages.
    System,
    Account(&'a str),
}

impl<'a> Reader<'a> {
    /// Returns the account that it reads if it asks for `requested`; `None` for all.
    pub fn only_account(self, requested: &'a str) -> Option<&'a str> {
        match self {
            Self::Account(own) => Some(own),
            Self::System => Some(requested).filter(|account| !account.is_empty()),
        }
    }
}

/// One or more occurrences at one time.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub(super) reason: &'static str,
    pub(super) is_routine: bool,
    pub(super) about: About<'a>,
    pub(super) count: u64,
    pub(super) now: Moment,
    /// Empty if a counted row keeps its example.
    pub(super) detail: &'a str,
    pub(super) requester: &'a str,
}

/// The lock of the map precedes that of an account, and no other is taken under them.
#[derive(Debug)]
pub(super) struct Rows {
    accounts: RwLock<HashMap<Box<str>, Mutex<AccountRows>>>,
    change_meter: Meter,
    counted_meter: Meter,
}

#[derive(Debug)]
struct AccountRows {
    /// In the order of their last occurrences.
    changes: VecDeque<Row>,
    counted: BTreeMap<&'static str, Vec<Row>>,
    change_meter: Meter,
    counted_meter: Meter,
    /// The latest occurrence that was dropped for lack of room.
    forgotten: Option<Moment>,
}

#[derive(Debug, Default)]
struct Row {
    reason: &'static str,
    is_routine: bool,
    is_folded: bool,
    client: Box<str>,
    stream: Box<str>,
    consumer: Box<str>,
    subject: Box<str>,
    shared_requester: Option<Box<str>>,
    requester: Box<str>,
    detail: Box<str>,
    first: Moment,
    last: Moment,
    /// The minutes that have occurrences, in order, each with their number.
    minutes: VecDeque<(u64, u64)>,
}

impl Rows {
    /// All accounts together may take twice the limit of a meter, and there are two.
    pub(super) fn new(bytes_max: u64) -> Self {
        let meter = || Meter::new(bytes_max / 4);
        Self { accounts: RwLock::default(), change_meter: meter(), counted_meter: meter() }
    }

    pub(super) fn add_change(&self, account: &str, entry: Entry<'_>) {
        self.with_account(account, |rows| rows.add_change(entry.cut()));
    }

    pub(super) fn count(&self, account: &str, entry: Entry<'_>) {
        self.with_account(account, |rows| rows.count(entry.cut()));
    }

    fn with_account(&self, account: &str, act: impl FnOnce(&mut AccountRows)) {
        if let Some(rows) = self.accounts.read().get(account) {
            return act(&mut rows.lock());
        }
        let new = || {
            Mutex::new(AccountRows {
                changes: VecDeque::new(),
                counted: BTreeMap::new(),
                change_meter: self.change_meter.new_share(),
                counted_meter: self.counted_meter.new_share(),
                forgotten: None,
            })
        };
        act(self.accounts.write().entry(account.into()).or_insert_with(new).get_mut());
    }

    pub(super) fn forget_account(&self, account: &str) {
        let Some(rows) = self.accounts.write().remove(account) else { return };
        let AccountRows { change_meter, counted_meter, .. } = rows.into_inner();
        for meter in [change_meter, counted_meter] {
            meter.release(meter.own());
        }
    }

    /// Forgets what is older than a day, and what an account has above its share since others have taken theirs.
    pub(super) fn sweep(&self, now: Moment) {
        for rows in self.accounts.read().values() {
            rows.lock().sweep(now);
        }
        self.accounts.write().retain(|_, rows| !rows.get_mut().is_unused());
    }

    /// `start` is that of the server. The caller adds what is known of other servers.
    pub(super) fn report(
        &self,
        reader: Reader<'_>,
        options: &EventsOptions,
        start: Timestamp,
        now: Now,
    ) -> EventsReport {
        let within = options.within.positive().map_or(SPAN, |within| within.min(SPAN));
        let only = reader.only_account(&options.account);
        let mut report = EventsReport { since: start.max(before(now, SPAN)), ..EventsReport::default() };
        for (account, rows) in self.accounts.read().iter().filter(|(name, _)| only.is_none_or(|it| it == &***name)) {
            let rows = rows.lock();
            if let Some(forgotten) = rows.forgotten {
                report.since = report.since.max(before(now, now.mono.since(forgotten)));
            }
            let counted = rows.counted.values().flatten().filter(|_| !options.changes).map(|row| (row, false));
            for (row, is_change) in rows.changes.iter().map(|row| (row, true)).chain(counted) {
                if now.mono.since(row.last) > within || (!options.stream.is_empty() && *row.stream != options.stream) {
                    continue;
                }
                let shown = row.report(reader, within, now);
                if options.routine || !row.is_routine || shown.count >= ROUTINE_COUNT_MAX {
                    report.rows.push(EventRow { account: account.to_string(), is_change, ..shown });
                }
            }
        }
        report.rows.sort_by(|a, b| (b.last, &b.account).cmp(&(a.last, &a.account)));
        report.rows.drain(..options.offset.min(report.rows.len()));
        report.omitted = report.rows.len().saturating_sub(EventsReport::ROWS_MAX) as u64;
        report.rows.truncate(EventsReport::ROWS_MAX);
        report
    }
}

impl AccountRows {
    fn add_change(&mut self, entry: Entry<'_>) {
        let is_same = |row: &Row| {
            (row.reason, &*row.detail, &*row.requester) == (entry.reason, entry.detail, entry.requester)
                && row.about() == entry.about
        };
        let age = self.changes.iter().rev().take(CHANGES_SEARCHED).position(is_same);
        if let Some(mut row) = age.and_then(|age| self.changes.remove(self.changes.len() - 1 - age)) {
            row.add(entry, &self.change_meter);
            return self.changes.push_back(row);
        }
        let row = Row::new(entry);
        while !self.change_meter.has_room_for(row.bytes()) {
            if !self.forget_oldest_change() {
                self.forgotten = Some(entry.now);
                return;
            }
        }
        self.change_meter.take(row.bytes());
        self.changes.push_back(row);
    }

    fn forget_oldest_change(&mut self) -> bool {
        let Some(oldest) = self.changes.pop_front() else { return false };
        self.change_meter.release(oldest.bytes());
        self.forgotten = self.forgotten.max(Some(oldest.last));
        true
    }

    fn count(&mut self, entry: Entry<'_>) {
        let meter = &self.counted_meter;
        let rows = self.counted.entry(entry.reason).or_default();
        if let Some(row) = rows.iter_mut().find(|row| !row.is_folded && row.about() == entry.about) {
            return row.add(entry, meter);
        }
        // A new row leaves room for the folded one.
        let has_room = |rows: &[Row]| {
            rows.iter().filter(|row| !row.is_folded).count() < ROWS_PER_REASON_MAX
                && meter.has_room_for(entry.bytes() + 2 * ROW_BYTES as u64)
        };
        // Only the row with the fewest minutes may go, so the rows of a flood replace each other, and not those of a long incident.
        let own = rows.iter().enumerate().filter(|(_, row)| !row.is_folded);
        let mut folded = None;
        // In a flood no row is idle, which is quicker to find out.
        if own.clone().any(|(_, row)| entry.now.since(row.last) >= IDLE)
            && !has_room(rows)
            && let Some((place, least)) = own.min_by_key(|(_, row)| (row.minutes.len(), row.minutes[0].1, row.last))
            && entry.now.since(least.last) >= IDLE
        {
            let row = rows.swap_remove(place);
            meter.release(row.bytes());
            folded = Some(row);
        }
        let mut lost = folded.and_then(|row| fold(rows, &row, meter));
        if has_room(rows) {
            let row = Row::new(entry);
            meter.take(row.bytes());
            rows.push(row);
        } else {
            lost = lost.max(fold(rows, &Row::new(Entry { about: About::default(), detail: "", ..entry }), meter));
        }
        debug_assert!(rows.len() <= ROWS_PER_REASON_MAX + 1, "all further rows are folded into one");
        self.forgotten = self.forgotten.max(lost);
    }

    fn sweep(&mut self, now: Moment) {
        self.forgotten = self.forgotten.filter(|forgotten| now.since(*forgotten) < SPAN);
        self.changes.retain_mut(|row| row.expire(now, &self.change_meter));
        while !self.change_meter.has_room_for(0) && self.forget_oldest_change() {}
        for rows in self.counted.values_mut() {
            rows.retain_mut(|row| row.expire(now, &self.counted_meter));
        }
        while !self.counted_meter.has_room_for(0) {
            let oldest = |rows: &[Row]| rows.iter().map(|row| row.last).zip(0..).min();
            let lists = self.counted.values_mut().filter_map(|rows| Some((oldest(rows)?, rows)));
            let Some(((last, place), rows)) = lists.min_by_key(|(oldest, _)| *oldest) else { break };
            self.counted_meter.release(rows.swap_remove(place).bytes());
            self.forgotten = self.forgotten.max(Some(last));
        }
        self.counted.retain(|_, rows| !rows.is_empty());
        self.counted.values_mut().for_each(|rows| rows.shrink_to(2 * rows.len()));
        self.changes.shrink_to(2 * self.changes.len());
        debug_assert_eq!(self.change_meter.own(), self.changes.iter().map(Row::bytes).sum::<u64>());
        debug_assert_eq!(self.counted_meter.own(), self.counted.values().flatten().map(Row::bytes).sum::<u64>());
    }

    fn is_unused(&self) -> bool {
        self.changes.is_empty() && self.counted.is_empty() && self.forgotten.is_none()
    }
}

/// Adds the occurrences of `row` to the folded row among `rows`. If there is no room for that, returns the time of the last one.
fn fold(rows: &mut Vec<Row>, row: &Row, meter: &Meter) -> Option<Moment> {
    let place = rows.iter().position(|row| row.is_folded).unwrap_or(rows.len());
    if place == rows.len() {
        let Row { reason, is_routine, first, last, .. } = *row;
        let minutes = VecDeque::with_capacity(1);
        let folded = Row { reason, is_routine, is_folded: true, first, last, minutes, ..Row::default() };
        if !meter.has_room_for(folded.bytes()) {
            return Some(last);
        }
        meter.take(folded.bytes());
        rows.push(folded);
    }
    let folded = &mut rows[place];
    folded.first = folded.first.min(row.first);
    folded.last = folded.last.max(row.last);
    for (minute, count) in &row.minutes {
        folded.add_to_minute(*minute, *count, meter);
    }
    None
}

impl Entry<'_> {
    fn cut(self) -> Self {
        fn cut(text: &str, bytes_max: usize) -> &str {
            &text[..text.floor_char_boundary(bytes_max)]
        }
        let About { client, stream, consumer, subject, shared_requester } = self.about;
        let [client, stream, consumer, subject] = [client, stream, consumer, subject].map(|it| cut(it, NAME_BYTES_MAX));
        let shared_requester = shared_requester.map(|text| cut(text, TEXT_BYTES_MAX));
        let about = About { client, stream, consumer, subject, shared_requester };
        Self { about, detail: cut(self.detail, TEXT_BYTES_MAX), requester: cut(self.requester, TEXT_BYTES_MAX), ..self }
    }

    /// The bytes of its texts.
    fn bytes(&self) -> u64 {
        (self.about.bytes() + self.detail.len() + self.requester.len()) as u64
    }
}

impl PartialEq for About<'_> {
    /// Each occurrence is compared with all rows of its reason, which mostly differ in their subjects.
    fn eq(&self, other: &Self) -> bool {
        let Self { client, stream, consumer, subject, shared_requester } = *self;
        is_same_text(subject, other.subject)
            && is_same_text(consumer, other.consumer)
            && is_same_text(stream, other.stream)
            && is_same_text(client, other.client)
            && shared_requester == other.shared_requester
    }
}

/// As `==`, but does not pass empty texts to `memcmp`.
///
/// An empty text points to no memory. With AVX-512, glibc still loads from there under a mask, and the processor takes over 100 ns
/// to suppress the fault. With 32 rows, that made a request without responders take 18 µs.
fn is_same_text(one: &str, other: &str) -> bool {
    one.len() == other.len() && (one.is_empty() || one == other)
}

impl About<'_> {
    fn bytes(&self) -> usize {
        let texts = [self.client, self.stream, self.consumer, self.subject, self.shared_requester.unwrap_or_default()];
        texts.iter().map(|text| text.len()).sum()
    }
}

impl Row {
    fn new(entry: Entry<'_>) -> Self {
        Self {
            reason: entry.reason,
            is_routine: entry.is_routine,
            is_folded: false,
            client: entry.about.client.into(),
            stream: entry.about.stream.into(),
            consumer: entry.about.consumer.into(),
            subject: entry.about.subject.into(),
            shared_requester: entry.about.shared_requester.map(Into::into),
            requester: entry.requester.into(),
            detail: entry.detail.into(),
            first: entry.now,
            last: entry.now,
            minutes: VecDeque::from([(minute_of(entry.now), entry.count)]),
        }
    }

    fn about(&self) -> About<'_> {
        let Self { client, stream, consumer, subject, .. } = self;
        About { client, stream, consumer, subject, shared_requester: self.shared_requester.as_deref() }
    }

    fn bytes(&self) -> u64 {
        let texts = self.about().bytes() + self.requester.len() + self.detail.len();
        (ROW_BYTES + texts + self.minutes.capacity() * size_of::<(u64, u64)>()) as u64
    }

    fn add(&mut self, entry: Entry<'_>, meter: &Meter) {
        self.last = self.last.max(entry.now);
        self.add_to_minute(minute_of(entry.now), entry.count, meter);
        let (before, after) = (self.detail.len() as u64, entry.detail.len() as u64);
        if after > 0 && meter.has_room_for(after.saturating_sub(before)) {
            meter.change(before, after);
            self.detail = entry.detail.into();
        }
    }

    /// Without room for another minute, the two oldest ones become one.
    fn add_to_minute(&mut self, minute: u64, mut count: u64, meter: &Meter) {
        let place = |minutes: &VecDeque<(u64, u64)>| minutes.partition_point(|(known, _)| *known < minute);
        let found = place(&self.minutes);
        if let Some((_, sum)) = self.minutes.get_mut(found).filter(|(known, _)| *known == minute) {
            *sum = sum.saturating_add(count);
            return;
        }
        let len = self.minutes.len();
        if len == self.minutes.capacity() {
            let before = self.bytes();
            if meter.has_room_for((len * size_of::<(u64, u64)>()) as u64) {
                self.minutes.reserve_exact(len);
                meter.change(before, self.bytes());
            } else if let Some((_, oldest)) = self.minutes.pop_front() {
                let next = self.minutes.front_mut().map_or(&mut count, |(_, next)| next);
                *next = next.saturating_add(oldest);
            }
        }
        assert!(self.minutes.len() < self.minutes.capacity(), "the minutes grow only with the meter");
        self.minutes.insert(place(&self.minutes), (minute, count));
    }

    /// Forgets the minutes before the last day. Returns whether any are left, and otherwise releases the row's bytes.
    fn expire(&mut self, now: Moment, meter: &Meter) -> bool {
        let oldest = minute_of(now).saturating_sub(SPAN.as_secs() / 60);
        while self.minutes.front().is_some_and(|(minute, _)| *minute < oldest) {
            self.minutes.pop_front();
        }
        if self.minutes.is_empty() {
            meter.release(self.bytes());
        }
        !self.minutes.is_empty()
    }

    fn report(&self, reader: Reader<'_>, within: Duration, now: Now) -> EventRow {
        let oldest = now.mono.nanos().saturating_sub(within.as_secs() * 1_000_000_000) / MINUTE_NANOS;
        let recent = || self.minutes.iter().filter(|(minute, _)| *minute >= oldest);
        let first = recent().next().map_or(self.last, |(minute, _)| Moment::from_nanos(minute * MINUTE_NANOS));
        let mut row = EventRow {
            reason: self.reason.to_owned(),
            stream: self.stream.to_string(),
            consumer: self.consumer.to_string(),
            client: self.client.to_string(),
            is_folded: self.is_folded,
            count: recent().fold(0, |sum, (_, count)| sum.saturating_add(*count)),
            first: before(now, now.mono.since(first.max(self.first))),
            last: before(now, now.mono.since(self.last)),
            detail: self.detail.to_string(),
            requester: self.requester.to_string(),
            mark: self.first.nanos(),
            ..EventRow::default()
        };
        if reader == Reader::System {
            return row;
        }
        if !self.subject.is_empty() {
            row.subject = self.subject.to_string();
            row.detail = row.detail.replace(&shown_subject(self.subject.as_bytes()), &self.subject);
        }
        if let Some(shared) = &self.shared_requester {
            // The example of a symptom names the client, and the difference of a change does not.
            if row.requester.is_empty() {
                row.detail.clear();
            }
            row.client.clear();
            row.requester = shared.to_string();
        }
        row
    }
}

const MINUTE_NANOS: u64 = 60_000_000_000;

fn minute_of(now: Moment) -> u64 {
    now.nanos() / MINUTE_NANOS
}

/// Returns the time of day that is `age` ago.
pub(crate) fn before(now: Now, age: Duration) -> Timestamp {
    Timestamp::from_nanos(now.wall.nanos().saturating_sub(i64::try_from(age.as_nanos()).unwrap_or(i64::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: u64) -> Now {
        let span = Duration::from_secs(second);
        Now { wall: Timestamp::EPOCH + span, mono: Moment::default() + span }
    }

    fn entry<'a>(about: About<'a>, second: u64) -> Entry<'a> {
        Entry { reason: "r", is_routine: false, about, count: 1, now: at(second).mono, detail: "d", requester: "" }
    }

    fn on(subject: &str) -> About<'_> {
        About { subject, ..About::default() }
    }

    fn read(rows: &Rows, reader: Reader<'_>, within: u64, second: u64) -> EventsReport {
        let options = EventsOptions { within: Duration::from_secs(within).into(), ..EventsOptions::default() };
        rows.report(reader, &options, Timestamp::EPOCH, at(second))
    }

    #[test]
    fn a_flood_of_subjects_is_counted_exactly_and_displaces_neither_changes_nor_long_incidents() {
        let rows = Rows::new(1 << 20);
        rows.add_change("A", entry(About { stream: "S", ..About::default() }, 1));
        for second in [1, 61, 121] {
            rows.count("A", entry(on("incident"), second));
        }
        for number in 0..6000 {
            rows.count("A", entry(on(&format!("flood.{number}")), 200 + number / 10));
        }
        rows.count("A", entry(on("later"), 900));
        rows.sweep(at(900).mono);
        let report = read(&rows, Reader::Account("A"), 0, 900);
        assert_eq!((report.since, report.rows.len()), (Timestamp::EPOCH, ROWS_PER_REASON_MAX + 2));
        assert_eq!(report.rows.iter().map(|row| row.count).sum::<u64>(), 1 + 3 + 6000 + 1);
        assert_eq!(report.rows.last().unwrap().stream, "S");
        for subject in ["incident", "later"] {
            assert!(report.rows.iter().any(|row| row.subject == subject), "{subject}");
        }
    }

    #[test]
    fn accounts_stay_within_the_size_and_leave_room_for_a_quiet_one() {
        let rows = Rows::new(1 << 18);
        for number in 0..5000 {
            let (account, name) = (format!("busy{}", number % 5), number.to_string());
            rows.add_change(&account, entry(on(&name), number));
            rows.count(&account, entry(on(&name[..1]), number * 60));
            assert!(rows.change_meter.used() + rows.counted_meter.used() <= 1 << 18);
        }
        rows.add_change("quiet", entry(on("own"), 5000));
        rows.sweep(at(5000).mono);
        assert_eq!(read(&rows, Reader::Account("quiet"), 0, 5000).rows.len(), 1);
        let busy = read(&rows, Reader::Account("busy4"), 0, 5000);
        let latest = busy.rows.iter().find(|row| row.is_change).unwrap();
        assert!(busy.since > at(4000).wall && latest.subject == "4999", "{:?}", busy.since);
        rows.sweep(at(500_000).mono);
        assert_eq!((rows.accounts.read().len(), rows.change_meter.used(), rows.counted_meter.used()), (0, 0, 0));
    }

    #[test]
    fn a_response_has_the_latest_rows_of_any_kind_and_an_offset_leads_to_the_others() {
        let rows = Rows::new(1 << 24);
        rows.count("A", entry(on("early"), 1));
        for number in 0..1200 {
            rows.add_change("A", entry(on(&number.to_string()), 2));
        }
        rows.count("A", entry(on("late"), 3));
        let page = |offset| {
            let options = EventsOptions { offset, ..EventsOptions::default() };
            rows.report(Reader::Account("A"), &options, Timestamp::EPOCH, at(4))
        };
        assert_eq!((page(0).rows[0].subject.as_str(), page(0).omitted), ("late", 202));
        assert_eq!((page(1000).rows[201].subject.as_str(), page(1000).omitted), ("early", 0));
        assert_eq!(page(usize::MAX).rows, []);
    }

    #[test]
    fn a_row_counts_only_the_requested_minutes() {
        let rows = Rows::new(1 << 20);
        for second in [10, 3000, 3590] {
            rows.count("A", entry(on("s"), second));
        }
        let counted = |within| read(&rows, Reader::System, within, 3600).rows.pop().map(|row| (row.count, row.first));
        assert_eq!([counted(0), counted(900), counted(5)], [Some((3, at(10).wall)), Some((2, at(3000).wall)), None]);
    }

    #[test]
    fn each_reader_receives_only_what_is_its_own() {
        let rows = Rows::new(1 << 20);
        let foreign = About { client: "secret", shared_requester: Some("account B"), ..on("patients.smith") };
        rows.count("A", Entry { detail: "from secret", ..entry(foreign, 1) });
        rows.add_change("A", Entry { requester: "secret", ..entry(foreign, 1) });
        let text = |reader| format!("{:?}", read(&rows, reader, 0, 2).rows);
        let (own, system) = (text(Reader::Account("A")), text(Reader::System));
        assert!(own.contains("smith") && own.contains("account B") && !own.contains("secret"), "{own}");
        assert!(system.contains("secret") && !system.contains("smith"), "{system}");
        let other = EventsOptions { account: "A".to_owned(), ..EventsOptions::default() };
        assert_eq!(rows.report(Reader::Account("B"), &other, Timestamp::EPOCH, at(2)).rows, []);
    }
}
