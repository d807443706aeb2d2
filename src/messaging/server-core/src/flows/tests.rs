use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use account::AccountName;
use clock::{Moment, Now, Timestamp};
use monitor_api::{FlowOutcome, FlowSelection, FlowsReport, Party, PartyKind};
use proptest::prelude::*;

use super::pattern::write_pattern;
use super::shape::Shape;
use super::table::ROWS_MAX;
use super::{FlowCounter, Flows};
use crate::Reader;

fn at(second: u64) -> Now {
    let span = Duration::from_secs(second);
    Now { wall: Timestamp::EPOCH + span, mono: Moment::default() + span }
}

fn pattern_of(subject: &str) -> String {
    let mut pattern = Vec::new();
    write_pattern(subject.as_bytes(), &mut pattern);
    String::from_utf8(pattern).expect("tokens stay whole")
}

fn publish<S: AsRef<str>>(
    flows: &Arc<Flows>,
    [account, name]: [&str; 2],
    second: u64,
    subjects: impl IntoIterator<Item = S>,
) {
    let mut counter = FlowCounter::new(flows, &AccountName::new(account), Party::client(name, ""), at(second).mono);
    for subject in subjects {
        counter.count(subject.as_ref().as_bytes(), FlowOutcome::Delivered, 1);
    }
    counter.hand_over();
}

fn read(flows: &Flows, reader: Reader<'_>, subject: &str, within: u64, second: u64) -> FlowsReport {
    let selection =
        FlowSelection { within: Duration::from_secs(within).into(), subject: subject.to_owned(), from: String::new() };
    flows.report(reader, "", &selection, Timestamp::EPOCH, at(second))
}

fn by_subject(report: &FlowsReport) -> BTreeMap<&str, u64> {
    let mut sums = BTreeMap::new();
    for row in &report.rows {
        *sums.entry(row.to.subject.as_str()).or_default() += row.messages;
    }
    sums
}

/// A token without digits for each number.
fn word(number: u64) -> String {
    number.to_string().bytes().map(|digit| char::from(digit - b'0' + b'a')).collect()
}

#[test]
fn patterns_keep_names() {
    for (subject, pattern) in [
        ("orders.new", "orders.new"),
        ("orders.v2.17.x", "orders.v2.*.x"),
        ("_INBOX.abc.def", "_INBOX.>"),
        ("$JS.ACK.S.C.1.2.3.4.5", "$JS.ACK.>"),
        ("$KV.2024.user.name", "$KV.2024.>"),
        ("a..>.b", "a.*.*.b"),
        ("a.b.c.d.e.f.g.h.i.j.k.l.m.n", "a.b.c.d.e.f.g.h.i.j.k.l.>"),
    ] {
        assert_eq!(pattern_of(subject), pattern);
    }
}

proptest! {
    #[test]
    fn a_subject_that_fits_a_shape_has_its_pattern(
        subject in "(_INBOX\\.|\\$KV\\.)?[ab01.]{1,40}",
        changes in prop::collection::vec((any::<prop::sample::Index>(), "[ab01.]"), 0..4),
    ) {
        let pattern = pattern_of(&subject);
        let shape = Shape::new(subject.as_bytes(), pattern.as_bytes(), false).expect("it is short");
        prop_assert!(shape.fits(subject.as_bytes()));
        let mut other = subject.clone();
        for (place, letter) in changes {
            let place = place.index(subject.len());
            other.replace_range(place..=place, &letter);
        }
        prop_assert!(!shape.fits(other.as_bytes()) || pattern_of(&other) == pattern, "{other}");
    }
}

#[test]
fn the_next_id_fits_the_shape_of_the_last() {
    for [one, next] in [
        ["orders.104711.x", "orders.999999.x"],
        ["s.17", "s.42"],
        ["orders.f81d4fae-7dec-11d0-a765-00a0c91e6bf6", "orders.0c2e9b1d-aa41-4f07-9d3e-5b7f12c4e8a0"],
        ["$JS.ACK.S.C.1.19.19.17.5", "$JS.ACK.S.C.1.20.20.18.4"],
    ] {
        let shape = Shape::new(one.as_bytes(), pattern_of(one).as_bytes(), false).expect("it is short");
        assert!(shape.fits(next.as_bytes()), "{next}");
    }
}

#[test]
fn names_stay_apart_beside_a_flood_of_any_kind_of_id() {
    type Subjects = fn(u64) -> String;
    let floods: [(Subjects, &str); 4] = [
        (|number| format!("orders.{number}.x"), "orders.*.x"),
        (|number| format!("orders.{number}"), "orders.*"),
        (|number| format!("orders.{}.x", word(number)), "orders.*.x"),
        (|number| format!("orders.{0}.{0}", word(number)), "orders.*.*"),
    ];
    for (subject, pattern) in floods {
        // The history folds what each of many hand-overs has too little of.
        for hand_overs in [1, 200] {
            let flows = Arc::new(Flows::new(1 << 30));
            let each = 10_000 / hand_overs;
            for part in 0..hand_overs {
                let flood = (part * each..(part + 1) * each).map(subject);
                let subjects = ["orders.new".to_owned()].into_iter().chain(flood).chain(["orders.paid".to_owned()]);
                publish(&flows, ["A", "shop"], part, subjects);
            }
            let report = read(&flows, Reader::Account("A"), "", 0, 200);
            let expected = [(pattern, 10_000), ("orders.new", hand_overs), ("orders.paid", hand_overs)];
            assert_eq!(by_subject(&report), BTreeMap::from(expected));
            let is_folded = report.rows.iter().any(|row| row.to.is_folded);
            assert_eq!(is_folded, pattern_of(&subject(1)) != pattern, "{pattern}");
        }
    }
}

#[test]
fn more_patterns_than_shapes_take_turns_and_keep_their_counts() {
    let flows = Arc::new(Flows::new(1 << 30));
    publish(&flows, ["A", "shop"], 0, (0..10_000).map(|it| format!("orders.{it}.{}", word(it % 100))));
    let report = read(&flows, Reader::Account("A"), "", 0, 0);
    assert_eq!(Vec::from_iter(by_subject(&report).into_values()), [100; 100]);
}

#[test]
fn subjects_without_any_likeness_are_counted_exactly() {
    let flows = Arc::new(Flows::new(1 << 30));
    publish(&flows, ["A", "shop"], 0, (0..3000).map(|it| vec![word(it); 1 + it as usize % 14].join(".")));
    let report = read(&flows, Reader::Account("A"), "", 0, 0);
    assert!(report.rows.len() <= ROWS_MAX);
    assert_eq!(by_subject(&report).values().sum::<u64>(), 3000);
}

#[test]
fn a_row_counts_the_requested_minutes_or_hours_and_ends_after_a_day() {
    const HOUR: u64 = 3600;
    let flows = Arc::new(Flows::new(1 << 30));
    for second in [10, 20 * HOUR, 25 * HOUR + 60, 26 * HOUR - 30] {
        publish(&flows, ["A", "shop"], second, ["a"]);
    }
    let counted = |within| read(&flows, Reader::Account("A"), "", within, 26 * HOUR).rows.pop().map(|row| row.messages);
    assert_eq!([10, 60, HOUR, 5 * HOUR, 0].map(counted), [None, Some(1), Some(2), Some(2), Some(3)]);
    flows.sweep(at(51 * HOUR).mono);
    assert_eq!(flows.used_bytes(), 0);
}

#[test]
fn fleets_stay_within_the_size_and_leave_room_for_new_publishers_and_accounts() {
    const BYTES_MAX: u64 = 1 << 18;
    let flows = Arc::new(Flows::new(100 * BYTES_MAX));
    for number in 0..3000 {
        publish(&flows, [["A", "B", "C"][number % 3], &format!("device {number}")], 1, [format!("t.{number}")]);
        assert!(flows.used_bytes() <= BYTES_MAX);
    }
    publish(&flows, ["quiet", "own"], 2, ["a"]);
    flows.sweep(at(600).mono);
    publish(&flows, ["A", "later"], 600, ["b"]);
    let busy = read(&flows, Reader::Account("A"), "", 0, 600);
    assert_eq!((by_subject(&busy), busy.since), (BTreeMap::from([("b", 1), ("t.*", 1000)]), Timestamp::EPOCH));
    assert_eq!(busy.rows[0].from.name, "later");
    assert!(busy.rows.iter().any(|row| row.from.kind == PartyKind::Others));
    assert_eq!(read(&flows, Reader::Account("quiet"), "", 0, 600).rows[0].from.name, "own");
}

#[test]
fn a_report_says_since_when_nothing_was_dropped() {
    let flows = Arc::new(Flows::new(100 * 16_000));
    publish(&flows, ["A", "shop"], 7, (0..100).map(word));
    assert_eq!(read(&flows, Reader::Account("A"), "", 0, 10).since, at(7).wall);
}

#[test]
fn each_reader_receives_only_what_is_its_own() {
    let flows = Arc::new(Flows::new(1 << 30));
    publish(&flows, ["A", "clinic"], 1, ["patients.smith", "patients.jones"]);
    // A filter must not tell the system account which guess is right.
    for guess in ["", "patients.smith", "patients.miller"] {
        assert_eq!(by_subject(&read(&flows, Reader::System, guess, 0, 2)), BTreeMap::from([("patients.>", 2)]));
    }
    assert_eq!(read(&flows, Reader::Account("A"), "*.smith", 0, 2).rows.len(), 1);
    assert_eq!(flows.report(Reader::Account("B"), "A", &FlowSelection::default(), Timestamp::EPOCH, at(2)).rows, []);
}
