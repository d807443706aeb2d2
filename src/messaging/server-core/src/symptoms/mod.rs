//! [`Symptoms`]: counts what a server refuses, drops, cuts off or repeats, by reason and account, and
//! remembers that and the changes for a day.
//!
//! Code with a client or a peer calls [`Connection::record`] or [`Connection::record_end`], other code
//! [`Symptoms::record`]. Examples go to the system account, so they must have no password, token, payload or subject of a
//! message: see `shown_subject` and `without_quoted` in `monitor_api`.
//!
//! A new reason needs a row in `symptom/catalogue.rs` of `monitor-api`. Streams record it with `Environment::record`.

pub(crate) mod rows;
mod sizes;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use clock::{Moment, Now, Timestamp};
use hashbrown::HashMap;
use monitor_api::{Change, EventsOptions, EventsReport, Symptom, SymptomCount, SymptomHistory, SymptomReport};
use parking_lot::{Mutex, RwLock};

pub use self::rows::{About, Reader};
use self::rows::{Entry, Rows};
use self::sizes::Sizes;
use crate::connection::Connection;

/// The rows and sizes take a fiftieth of the memory budget, and at most this.
const HISTORY_BYTES_MAX: u64 = 8 << 20;
/// The accounts that one reason has counts for. Further ones share [`SymptomCount::OTHER_ACCOUNTS`].
const ACCOUNTS_MAX: usize = 128;
/// The occurrences in one second that replace the example. The others of a flood are only counted.
const EXAMPLES_PER_SECOND: u64 = 16;
const EXAMPLE_BYTES_MAX: usize = 500;
/// Characters of a name that a client has chosen, so that it cannot displace the rest of an example.
const NAME_LENGTH_MAX: usize = 64;

/// The counts of one server. The lock of a reason precedes that of an account, and no other is taken under them.
#[derive(Debug)]
pub struct Symptoms {
    /// In the order of [`Symptom::ALL`].
    reasons: Box<[RwLock<Tallies>]>,
    rows: Rows,
    pub sizes: Sizes,
}

/// By account.
type Tallies = HashMap<Box<str>, Arc<Tally>>;

#[derive(Debug, Default)]
struct Tally {
    total: AtomicU64,
    /// The latest second with an occurrence, and the total before it. Both change only under the lock.
    second: AtomicU64,
    total_before: AtomicU64,
    details: Mutex<Details>,
}

#[derive(Debug, Default)]
struct Details {
    /// Without the latest second.
    history: SymptomHistory,
    last: Moment,
    example: String,
}

impl Symptoms {
    pub fn new(memory_budget: u64) -> Self {
        let bytes_max = (memory_budget / 50).min(HISTORY_BYTES_MAX);
        let reasons = Symptom::ALL.iter().map(|_| RwLock::default()).collect();
        // A sixteenth holds 170 series of each kind. As much is left for the tables of the accounts.
        Self { reasons, rows: Rows::new(bytes_max / 8 * 7), sizes: Sizes::new(bytes_max / 16) }
    }

    /// Counts one occurrence. `account` is empty if there is none. In a flood, `example` is rarely called.
    pub fn record(&self, symptom: Symptom, account: &str, now: Moment, example: impl FnOnce() -> String) {
        self.record_many(symptom, account, 1, now, example);
    }

    pub fn record_many(
        &self,
        symptom: Symptom,
        account: &str,
        count: u64,
        now: Moment,
        example: impl FnOnce() -> String,
    ) {
        self.record_about(symptom, (account, About::default()), count, now, example);
    }

    /// The same with the client and the object, which get a row of their own.
    #[cold]
    pub fn record_about(
        &self,
        symptom: Symptom,
        (account, about): (&str, About<'_>),
        count: u64,
        now: Moment,
        example: impl FnOnce() -> String,
    ) {
        let (reason, is_routine) = (symptom.reason(), symptom.is_routine());
        let entry = Entry { reason, is_routine, about, count, now, detail: "", requester: "" };
        let tally = self.tally(symptom, account);
        let second = second_of(now);
        if second > tally.second.load(Ordering::Acquire) {
            tally.begin_second(second);
        }
        let before = tally.total.load(Ordering::Relaxed);
        if before.saturating_sub(tally.total_before.load(Ordering::Relaxed)) >= EXAMPLES_PER_SECOND {
            tally.total.fetch_add(count, Ordering::Relaxed);
            return self.rows.count(account, entry);
        }
        let example = example();
        let example = example[..example.floor_char_boundary(EXAMPLE_BYTES_MAX)].to_owned();
        self.rows.count(account, Entry { detail: &example, ..entry });
        // Under the lock, so that no report has the count without its time and example.
        let mut details = tally.details.lock();
        tally.total.fetch_add(count, Ordering::Relaxed);
        details.last = details.last.max(now);
        details.example = example;
    }

    /// Remembers a change with the difference that it has made. `requester` is empty unless a client has requested it.
    pub fn record_change(
        &self,
        change: Change,
        (account, about): (&str, About<'_>),
        now: Moment,
        detail: &str,
        requester: &str,
    ) {
        let entry = Entry { reason: change.reason(), is_routine: false, about, count: 1, now, detail, requester };
        if change.is_only_counted() {
            self.rows.count(account, entry);
        } else {
            self.rows.add_change(account, entry);
        }
    }

    /// Returns what has happened on a server that has run since `start`.
    pub fn events(&self, reader: Reader<'_>, options: &EventsOptions, start: Timestamp, now: Now) -> EventsReport {
        let mut report = self.rows.report(reader, options, start, now);
        if options.sizes {
            report.sizes = self.sizes.report(if let Reader::Account(account) = reader { Some(account) } else { None });
        }
        report
    }

    pub(crate) fn forget_rows_of(&self, account: &str) {
        self.rows.forget_account(account);
    }

    /// Forgets the rows that are too old, or above the share of their account.
    pub fn sweep_rows(&self, now: Moment) {
        self.rows.sweep(now);
    }

    fn tally(&self, symptom: Symptom, account: &str) -> Arc<Tally> {
        let key_in = |tallies: &Tallies| {
            let has_room = tallies.len() < ACCOUNTS_MAX || tallies.contains_key(account);
            if has_room { account } else { SymptomCount::OTHER_ACCOUNTS }
        };
        let reason = &self.reasons[symptom as usize];
        let tallies = reason.read();
        if let Some(tally) = tallies.get(key_in(&tallies)) {
            return Arc::clone(tally);
        }
        drop(tallies);
        let mut tallies = reason.write();
        let key = key_in(&tallies);
        Arc::clone(tallies.entry(key.into()).or_default())
    }

    /// Forgets the recent occurrences of a reason, because their cause is known to be over. The totals stay.
    pub fn resolve(&self, symptom: Symptom) {
        for tally in self.reasons[symptom as usize].read().values() {
            let mut details = tally.details.lock();
            details.history = SymptomHistory::default();
            tally.total_before.store(tally.total.load(Ordering::Relaxed), Ordering::Relaxed);
        }
    }

    /// Makes room for other accounts where a reason has none left, by forgetting those without recent occurrences.
    pub fn make_room(&self, now: Moment) {
        let oldest = second_of(now).saturating_sub(SymptomHistory::SPAN.as_secs());
        for reason in self.reasons.iter().filter(|reason| reason.read().len() >= ACCOUNTS_MAX) {
            let mut tallies = reason.write();
            let quiet = tallies.extract_if(|_, tally| tally.second.load(Ordering::Relaxed) < oldest);
            let (total, last) = quiet.fold((0, Moment::default()), |(total, last), (_, tally)| {
                (total + tally.total.load(Ordering::Relaxed), last.max(tally.details.lock().last))
            });
            // The sum of a reason must not go back, and these are not recent.
            let others = tallies.entry(SymptomCount::OTHER_ACCOUNTS.into()).or_default();
            let mut details = others.details.lock();
            details.last = details.last.max(last);
            others.total.fetch_add(total, Ordering::Relaxed);
            others.total_before.fetch_add(total, Ordering::Relaxed);
        }
    }

    /// Returns every reason, each with its accounts in the order of their names.
    pub fn report(&self, now: Now) -> Vec<SymptomReport> {
        let report = |(symptom, reason): (&Symptom, &RwLock<Tallies>)| {
            let mut counts: Vec<_> = reason.read().iter().map(|(account, tally)| tally.count(account, now)).collect();
            // A tally exists before its first occurrence is counted.
            counts.retain(|count| count.total > 0);
            counts.sort_by(|a, b| a.account.cmp(&b.account));
            symptom.report(counts)
        };
        Symptom::ALL.iter().zip(&self.reasons).map(report).collect()
    }
}

impl Tally {
    fn begin_second(&self, second: u64) {
        let mut details = self.details.lock();
        let latest = self.second.load(Ordering::Relaxed);
        if second > latest {
            let total = self.total.load(Ordering::Relaxed);
            details.history.add(latest, total - self.total_before.swap(total, Ordering::Relaxed));
            self.second.store(second, Ordering::Release);
        }
    }

    fn count(&self, account: &str, now: Now) -> SymptomCount {
        let details = self.details.lock();
        let total = self.total.load(Ordering::Relaxed);
        let mut history = details.history.clone();
        history.add(self.second.load(Ordering::Relaxed), total - self.total_before.load(Ordering::Relaxed));
        SymptomCount {
            account: account.to_owned(),
            total,
            recent: history.recent(second_of(now.mono)),
            last: rows::before(now, now.mono.since(details.last)),
            example: details.example.clone(),
        }
    }
}

fn second_of(now: Moment) -> u64 {
    Duration::from_nanos(now.nanos()).as_secs()
}

impl Connection {
    /// Counts an occurrence in the account of this connection. The example names the connection, and then has `detail`.
    pub fn record(&self, symptom: Symptom, now: Moment, detail: impl FnOnce() -> String) {
        self.record_on(symptom, b"", now, detail);
    }

    /// The same with the subject of a message or subscription.
    #[cold]
    pub(crate) fn record_on(&self, symptom: Symptom, subject: &[u8], now: Moment, detail: impl FnOnce() -> String) {
        let Some(symptoms) = &self.symptoms else { return };
        let (account, client) = self.account_and_name();
        let about = About { client: &client, subject: &String::from_utf8_lossy(subject), ..About::default() };
        let account = account.as_ref().map_or("", |account| account.name.as_str());
        symptoms.record_about(symptom, (account, about), 1, now, || format!("{}: {}", self.description(), detail()));
    }

    /// The same for the cause of its end. Only the first call counts, so code that knows the cause precedes the shell, which
    /// only knows the [`protocol::ClosedReason`].
    pub fn record_end(&self, symptom: Symptom, now: Moment, detail: impl FnOnce() -> String) {
        if !self.is_end_recorded.swap(true, Ordering::Relaxed) {
            self.record(symptom, now, detail);
        }
    }

    /// Names the user only after its login: until then, the name may be a secret in the wrong field.
    fn description(&self) -> String {
        let details = self.details();
        let kind = if self.kind.peer_index().is_some() { "server" } else { "client" };
        let name = if details.mqtt_client.is_empty() { &details.name } else { &details.mqtt_client };
        let user = if details.account.is_some() { details.user.as_str() } else { "" };
        format!("{kind}{}{} at {}", labelled("", name), labelled(" of user", user), self.remote)
    }
}

/// Returns a name that a client has chosen after a label; nothing for an empty name.
pub(crate) fn labelled(label: &str, name: &str) -> String {
    let name: String = name.chars().take(NAME_LENGTH_MAX).collect();
    if name.is_empty() { name } else { format!("{label} {name:?}") }
}

#[cfg(test)]
mod tests {
    use monitor_api::RecentCount;

    use super::*;

    fn at(second: u64) -> Now {
        let mono = Moment::default() + Duration::from_secs(second);
        Now { wall: Timestamp::EPOCH + Duration::from_secs(second), mono }
    }

    fn counts(symptoms: &Symptoms, second: u64) -> Vec<SymptomCount> {
        symptoms.report(at(second)).swap_remove(Symptom::LoginFailed as usize).accounts
    }

    #[test]
    fn a_flood_from_many_threads_is_counted_exactly_and_makes_few_examples() {
        let (symptoms, examples) = (Symptoms::new(1 << 30), AtomicU64::new(0));
        let flood = || {
            for _ in 0..1000 {
                symptoms.record(Symptom::LoginFailed, "A", at(3).mono, || {
                    examples.fetch_add(1, Ordering::Relaxed);
                    "ä".repeat(EXAMPLE_BYTES_MAX)
                });
            }
        };
        std::thread::scope(|scope| (0..4).for_each(|_| drop(scope.spawn(flood))));
        // When one thread counts the last example, each of the others may have begun one.
        let examples = examples.into_inner();
        assert!((EXAMPLES_PER_SECOND..EXAMPLES_PER_SECOND + 4).contains(&examples), "{examples}");
        assert_eq!(counts(&symptoms, 3)[0].example.len(), EXAMPLE_BYTES_MAX);
        symptoms.record(Symptom::LoginFailed, "A", at(70).mono, || "latest".to_owned());
        let recent = RecentCount { count: 4001, seconds: 2, peak: 4000 };
        let (account, example) = ("A".to_owned(), "latest".to_owned());
        assert_eq!(counts(&symptoms, 80), [SymptomCount { account, total: 4001, recent, last: at(70).wall, example }]);
        assert_eq!(counts(&symptoms, 600)[0].recent.count, 1);
        symptoms.resolve(Symptom::LoginFailed);
        assert_eq!((counts(&symptoms, 80)[0].total, counts(&symptoms, 80)[0].recent.count), (4001, 0));
    }

    #[test]
    fn a_report_shows_an_occurrence_only_with_its_time_and_example() {
        let symptoms = Symptoms::new(1 << 30);
        for second in [3, 70] {
            let before = counts(&symptoms, 80);
            symptoms.record(Symptom::LoginFailed, "A", at(second).mono, || {
                assert_eq!(counts(&symptoms, 80), before);
                format!("at {second}")
            });
            let count = counts(&symptoms, 80).remove(0);
            assert_eq!((count.last, count.example), (at(second).wall, format!("at {second}")));
        }
    }

    #[test]
    fn accounts_above_the_limit_share_a_count_until_others_are_quiet() {
        let symptoms = Symptoms::new(1 << 30);
        for number in 0..ACCOUNTS_MAX + 5 {
            symptoms.record(Symptom::LoginFailed, &format!("A{number}"), at(1).mono, String::new);
        }
        symptoms.make_room(at(2).mono);
        let all = counts(&symptoms, 2);
        assert_eq!((all.len(), all[0].account.as_str(), all[0].total), (ACCOUNTS_MAX + 1, "*", 5));
        symptoms.make_room(at(700).mono);
        symptoms.record(Symptom::LoginFailed, "B", at(700).mono, String::new);
        let all: Vec<_> =
            counts(&symptoms, 700).into_iter().map(|it| (it.account, it.total, it.recent.count)).collect();
        assert_eq!(all, [("*".to_owned(), ACCOUNTS_MAX as u64 + 5, 0), ("B".to_owned(), 1, 1)]);
        assert_eq!(counts(&symptoms, 700)[0].last, at(1).wall);
    }
}
