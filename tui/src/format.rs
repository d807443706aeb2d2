//! Numbers and outside text as a screen shows them.
//!
//! Sizes count in 1024, quantities in 1000, each with one decimal, as operators know them from nats-top.

use std::borrow::Cow;
use std::time::Duration;

pub(crate) use client::quantity::{span, uptime};
use clock::Timestamp;
use ratatui::text::Span;

const KIBIBYTE: f64 = 1024.0;
const THOUSAND: f64 = 1000.0;

/// Bytes: `999`, `1.5K`, `2.0M`, `3.1G`; the plain number when `is_raw`.
pub(crate) fn bytes(value: u64, is_raw: bool) -> String {
    scaled(value, is_raw, KIBIBYTE, &["K", "M", "G"])
}

/// A quantity: `999`, `1.5K`, `2.0M`, `3.1B`, `4.0T`; the plain number when `is_raw`.
pub(crate) fn count(value: u64, is_raw: bool) -> String {
    scaled(value, is_raw, THOUSAND, &["K", "M", "B", "T"])
}

#[allow(clippy::cast_precision_loss, reason = "one decimal is shown")]
fn scaled(value: u64, is_raw: bool, step: f64, units: &[&str]) -> String {
    let mut size = value as f64;
    if is_raw || size < step {
        return value.to_string();
    }
    let mut shown = "";
    for unit in units {
        if size < step {
            break;
        }
        size /= step;
        shown = unit;
    }
    format!("{size:.1}{shown}")
}

/// A rate rounded down to a whole number, so that it can be shown like a total.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "clamped to what u64 holds")]
pub(crate) fn whole(rate: f64) -> u64 {
    if rate.is_finite() && rate > 0.0 { rate.min(1e18) as u64 } else { 0 }
}

/// Bytes per second with their sign.
pub(crate) fn signed_bytes(rate: f64, is_raw: bool) -> String {
    let sign = if rate < 0.0 { "-" } else { "" };
    format!("{sign}{}", bytes(whole(rate.abs()), is_raw))
}

/// A round trip with one unit: `350µs`, `2.1ms`, `1.20s`.
pub(crate) fn round_trip(time: Duration) -> String {
    let micros = time.as_micros();
    match micros {
        0..1_000 => format!("{micros}µs"),
        1_000..1_000_000 => format!("{:.1}ms", time.as_secs_f64() * 1_000.0),
        _ => format!("{:.2}s", time.as_secs_f64()),
    }
}

/// How long ago `time` was, by the server's clock.
pub(crate) fn age(now: Option<Timestamp>, time: Option<Timestamp>) -> String {
    match (now, time) {
        // Fractions would flicker.
        (Some(now), Some(time)) => span(Duration::from_secs(now.since(time).as_secs())),
        (None, _) | (_, None) => String::new(),
    }
}

/// The time of day in UTC.
pub(crate) fn time_of_day(time: Timestamp) -> String {
    let seconds = time.nanos().div_euclid(1_000_000_000).rem_euclid(86_400);
    format!("{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

/// Replaces control characters, since names come from clients and could otherwise steer the terminal.
pub(crate) fn clean(text: &str) -> Cow<'_, str> {
    if text.chars().any(human_input::is_unprintable) {
        Cow::Owned(text.chars().map(|c| if human_input::is_unprintable(c) { '\u{fffd}' } else { c }).collect())
    } else {
        Cow::Borrowed(text)
    }
}

/// The columns that a text takes on a terminal.
pub(crate) fn width(text: &str) -> usize {
    Span::raw(text).width()
}

/// Returns as many of these characters as fit into `columns`.
fn fitting(letters: impl Iterator<Item = char>, columns: usize) -> Vec<char> {
    let mut used = 0;
    let fits = |letter: &char| {
        used += width(letter.encode_utf8(&mut [0; 4]));
        used <= columns
    };
    letters.take_while(fits).collect()
}

/// Leaves out the middle of a text that is too wide. Similar names differ at their start or at their end.
pub(crate) fn shortened(text: String, columns: usize) -> String {
    if width(&text) <= columns {
        return text;
    }
    let start = fitting(text.chars(), columns / 2);
    let end = fitting(text.chars().rev(), columns.saturating_sub(1) / 2);
    start.into_iter().chain(['…']).chain(end.into_iter().rev()).collect()
}

/// Breaks a text into rows between words, and within a word that is wider than a row.
pub(crate) fn wrap(text: &str, columns: usize) -> Vec<String> {
    let mut rows = Vec::new();
    let mut rest = text;
    loop {
        let fitting: usize = fitting(rest.chars(), columns).into_iter().map(char::len_utf8).sum();
        let end = rest.ceil_char_boundary(fitting.max(1));
        let (row, after) = rest.split_at(end);
        if after.is_empty() {
            rows.push(row.to_owned());
            return rows;
        }
        let space = row.rfind(' ').filter(|at| *at > 0 && !after.starts_with(' '));
        let (row, after) = rest.split_at(space.unwrap_or(end));
        rows.push(row.to_owned());
        rest = after.trim_start_matches(' ');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_count_in_1024_and_quantities_in_1000() {
        assert_eq!(bytes(1023, false), "1023");
        assert_eq!(bytes(1024, false), "1.0K");
        assert_eq!(bytes(5 * 1024 * 1024 * 1024 * 1024, false), "5120.0G");
        assert_eq!(bytes(2048, true), "2048");
        assert_eq!(count(999, false), "999");
        assert_eq!(count(1500, false), "1.5K");
        assert_eq!(count(2_000_000_000_000, false), "2.0T");
        assert_eq!(count(u64::MAX, false), "18446744.1T");
    }

    #[test]
    fn names_cannot_steer_the_terminal() {
        assert_eq!(clean("plain ünïcode"), "plain ünïcode");
        assert_eq!(clean("\u{1b}[2Jgone\u{202e}"), "\u{fffd}[2Jgone\u{fffd}");
    }

    #[test]
    fn texts_are_fitted_by_their_columns() {
        assert_eq!(
            wrap("one two three abcdefghi 日本語です", 7),
            ["one two", "three", "abcdefg", "hi", "日本語", "です"]
        );
        assert_eq!(wrap("日本", 0), ["日", "本"]);
        assert_eq!(shortened("ORDERS_EU_WEST".to_owned(), 10), "ORDER…WEST");
        assert_eq!(shortened("日本語です".to_owned(), 6), "日…す");
    }

    #[test]
    fn impossible_rates_become_zero() {
        assert_eq!(whole(f64::NAN), 0);
        assert_eq!(whole(-3.0), 0);
        assert_eq!(whole(12.9), 12);
    }
}
