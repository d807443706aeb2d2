//! Numbers for people: bytes with binary units, counts with separators, spans with few units.
//!
//! Programs get plain numbers; nothing here is used for JSON.

use std::time::Duration;

const KIBIBYTE: f64 = 1024.0;
/// A list of names shows at most this many.
const NAMES_MAX: usize = 10;

/// Bytes with a binary unit, two digits: `512 B`, `1.5 KiB`, `14 MiB`.
#[allow(clippy::cast_precision_loss, reason = "two digits are shown")]
pub fn bytes(value: u64) -> String {
    const UNITS: [&str; 6] = ["KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
    let mut size = value as f64;
    if size < KIBIBYTE {
        return format!("{value} B");
    }
    let mut shown = "B";
    for unit in UNITS {
        if size < KIBIBYTE {
            break;
        }
        size /= KIBIBYTE;
        shown = unit;
    }
    if size < 10.0 { format!("{size:.1} {shown}") } else { format!("{size:.0} {shown}") }
}

/// A size that someone has set, exactly: `1 GiB`, `1.5 MiB`, `1,000,000 B`.
pub fn exact_bytes(value: u64) -> String {
    const UNITS: [(u64, &str); 4] = [(1 << 40, "TiB"), (1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];
    for (unit, name) in UNITS.into_iter().filter(|(unit, _)| value >= *unit) {
        if value.is_multiple_of(unit) {
            return format!("{} {name}", count(value / unit));
        }
        if value.is_multiple_of(unit / 2) {
            return format!("{}.5 {name}", count(value / unit));
        }
    }
    format!("{} B", count(value))
}

/// A count with commas: `1,234,567`.
pub fn count(value: u64) -> String {
    let digits = value.to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3);
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// A count with its noun: `1 server`, `2 servers`.
pub fn counted(value: u64, noun: &str) -> String {
    format!("{} {noun}{}", count(value), if value == 1 { "" } else { "s" })
}

/// Joins names; of a long list, only the first ones.
pub fn listed<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    let mut names = names.into_iter();
    let first: Vec<String> = names.by_ref().take(NAMES_MAX).map(|name| name.as_ref().to_owned()).collect();
    match names.count() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}

/// A text of a user with escapes for its control characters and direction marks, so that it stays in its line or cell.
pub fn one_line(text: &str) -> String {
    text.chars()
        .map(|it| if human_input::is_unprintable(it) { it.escape_debug().to_string() } else { it.to_string() })
        .collect()
}

/// A span that was measured, with two units at most: `350µs`, `12.35ms`, `1.5s`, `42s`, `3m5s`, `2d4h`. Settings are written by
/// [`clock::plain_duration`].
pub fn span(value: Duration) -> String {
    let seconds = value.as_secs();
    match seconds {
        0 if value.is_zero() => "0s".to_owned(),
        0 if value < Duration::from_millis(1) => format!("{}µs", value.as_micros()),
        0 if value < Duration::from_millis(100) => format!("{:.2}ms", value.as_secs_f64() * 1000.0),
        0 => format!("{}ms", value.as_millis()),
        1..10 if value.subsec_millis() >= 100 => format!("{seconds}.{}s", value.subsec_millis() / 100),
        _ => two_units(seconds),
    }
}

/// An uptime that a server has written, as a [`span`]. Any other text stays as it is.
pub fn uptime(text: &str) -> String {
    monitor_api::parse_uptime(text).map_or_else(|| text.to_owned(), span)
}

fn two_units(seconds: u64) -> String {
    const UNITS: [(u64, char); 5] = [(31_536_000, 'y'), (86_400, 'd'), (3_600, 'h'), (60, 'm'), (1, 's')];
    let mut parts = UNITS.into_iter().scan(seconds, |rest, (unit, name)| {
        let part = (*rest / unit, name);
        *rest %= unit;
        Some(part)
    });
    let first = parts.find(|(number, _)| *number > 0);
    let second = parts.next().filter(|(number, _)| *number > 0);
    first.into_iter().chain(second).map(|(number, name)| format!("{number}{name}")).collect()
}

/// A limit: its value by `text`, or that there is none.
pub fn limit(value: i64, text: impl Fn(u64) -> String) -> String {
    u64::try_from(value).ok().filter(|value| *value > 0).map_or_else(|| "unlimited".to_owned(), text)
}

/// A time to the second, for tables: `2024-05-06 07:08:09Z`; nothing for none.
pub fn date(time: Option<clock::Timestamp>) -> String {
    let Some(time) = time else { return String::new() };
    let text = time.to_string();
    let seconds: String = text.chars().take("2024-05-06T07:08:09".len()).collect();
    seconds.replace('T', " ") + "Z"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_have_two_digits() {
        assert_eq!(bytes(0), "0 B");
        assert_eq!(bytes(1023), "1023 B");
        assert_eq!(bytes(1536), "1.5 KiB");
        assert_eq!(bytes(14_086_144), "13 MiB");
        assert_eq!(bytes(u64::MAX), "16 EiB");
    }

    #[test]
    fn sizes_that_were_set_are_exact() {
        let sizes = [0, 512, 1_000_000, 1 << 20, 3 << 29, (1 << 30) + 1, 250 << 40].map(exact_bytes);
        assert_eq!(sizes, ["0 B", "512 B", "1,000,000 B", "1 MiB", "1.5 GiB", "1,073,741,825 B", "250 TiB"]);
    }

    #[test]
    fn counts_have_commas() {
        assert_eq!([1, 2].map(|number| counted(number, "server")), ["1 server", "2 servers"]);
        assert_eq!([0, 999, 1_000, 1_234_567].map(count), ["0", "999", "1,000", "1,234,567"]);
    }

    #[test]
    fn dates_end_with_the_seconds() {
        let time = clock::Timestamp::parse("2024-05-06T07:08:09.123456789Z");
        assert_eq!((date(time).as_str(), date(None).as_str()), ("2024-05-06 07:08:09Z", ""));
    }

    #[test]
    fn what_is_printed_can_be_read() {
        for value in [0, 999, 1_536, 14_086_144, 5 << 40] {
            let read = human_input::size(&bytes(value)).expect("a size");
            assert!(read.abs_diff(value) <= value / 20, "{value}: {read}");
            assert_eq!(human_input::count(&count(value)), Ok(value));
            assert_eq!(human_input::size(&exact_bytes(value)), Ok(value));
        }
        for millis in [1, 1_500, 185_000, 187_260_000] {
            let value = Duration::from_millis(millis);
            assert_eq!(human_input::duration(&clock::plain_duration(value)), Ok(value));
            let rounded = human_input::duration(&span(value)).expect("a duration");
            assert!(rounded.abs_diff(value) <= value / 20, "{value:?}: {rounded:?}");
        }
        let time = clock::Timestamp::parse("2024-05-06T07:08:09Z");
        assert_eq!(human_input::time(&date(time)).ok(), time);
    }

    #[test]
    fn spans_have_few_units() {
        assert_eq!(span(Duration::from_micros(350)), "350µs");
        assert_eq!(span(Duration::from_micros(12_345)), "12.35ms");
        assert_eq!(span(Duration::from_millis(1_500)), "1.5s");
        assert_eq!([850, 2_000, 42_700].map(|millis| span(Duration::from_millis(millis))), ["850ms", "2s", "42s"]);
        assert_eq!(["1d2h3m4s", "0s", "soon"].map(uptime), ["1d2h", "0s", "soon"]);
        assert_eq!(span(Duration::from_secs(185)), "3m5s");
        assert_eq!(span(Duration::from_secs(180)), "3m");
        assert_eq!(span(Duration::from_secs(2 * 86_400 + 4 * 3_600 + 61)), "2d4h");
        assert_eq!(span(Duration::from_secs(366 * 86_400 + 3_600)), "1y1d");
    }
}
