//! Durations and times: `1h30m`, `2 days`, `2024-02-14 18:00`.

use std::time::Duration;

use clock::Timestamp;

use crate::error::Error;
use crate::number::Decimal;

const DURATION: &str = "a duration such as 300ms, 5s, 1h30m or 2d";
const TIME: &str = "a time such as 2024-02-14 or 2024-02-14T18:00:00Z";
const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// Reads a duration: Go's units and `d`, `w`, `M` (30 days), `y` (365 days), or their names.
///
/// # Errors
/// It is not one, or its unit is missing.
pub fn duration(text: &str) -> Result<Duration, Error> {
    let unlike = || Error::Unlike { text: text.to_owned(), expected: DURATION };
    let mut rest = text.trim();
    if rest == "0" {
        return Ok(Duration::ZERO);
    }
    if rest.is_empty() {
        return Err(unlike());
    }
    let mut total = Duration::ZERO;
    while !rest.is_empty() {
        let number_end = rest.find(char::is_alphabetic).unwrap_or(rest.len());
        let (number, after) = rest.split_at(number_end);
        let unit_end = after.find(|c: char| !c.is_alphabetic()).unwrap_or(after.len());
        let (unit, next) = after.split_at(unit_end);
        let number = Decimal::read(text, number.trim_end())?.ok_or_else(unlike)?;
        if unit.is_empty() {
            return Err(Error::NoUnit { text: text.trim().to_owned() });
        }
        let unit = unit_nanos(unit).ok_or_else(unlike)?;
        // Long units are counted in seconds, so that thousands of years fit.
        let part = match unit % NANOS_PER_SECOND {
            0 if unit >= 86_400 * NANOS_PER_SECOND => number.times(unit / NANOS_PER_SECOND).map(Duration::from_secs),
            _ => number.times(unit).map(Duration::from_nanos),
        };
        let sum = part.and_then(|part| total.checked_add(part));
        total = sum.ok_or_else(|| Error::TooLarge { text: text.to_owned() })?;
        rest = next.trim_start();
    }
    Ok(total)
}

fn unit_nanos(unit: &str) -> Option<u64> {
    const HOUR: u64 = 3_600 * NANOS_PER_SECOND;
    if unit == "M" {
        return Some(30 * 24 * HOUR);
    }
    Some(match unit.to_lowercase().as_str() {
        "ns" => 1,
        "us" | "µs" | "μs" => 1_000,
        "ms" => 1_000_000,
        "s" | "sec" | "secs" | "second" | "seconds" => NANOS_PER_SECOND,
        "m" | "min" | "mins" | "minute" | "minutes" => 60 * NANOS_PER_SECOND,
        "h" | "hr" | "hrs" | "hour" | "hours" => HOUR,
        "d" | "day" | "days" => 24 * HOUR,
        "w" | "week" | "weeks" => 7 * 24 * HOUR,
        "month" | "months" => 30 * 24 * HOUR,
        "y" | "year" | "years" => 365 * 24 * HOUR,
        _ => return None,
    })
}

/// Reads a time: a date, or one with a time of day and, if it is not UTC, a zone.
///
/// # Errors
/// It is not one, or the month and the day could be swapped.
pub fn time(text: &str) -> Result<Timestamp, Error> {
    let unlike = || Error::Unlike { text: text.to_owned(), expected: TIME };
    let trimmed = text.trim();
    // Our own tables print how long ago a time was.
    let stamp = trimmed.split_once(" (").filter(|_| trimmed.ends_with(')')).map_or(trimmed, |(stamp, _)| stamp);
    let (date, rest) = stamp.split_at_checked("0000-00-00".len()).unwrap_or((stamp, ""));
    let fits = |pattern: &str| {
        let same = |(a, b): (u8, u8)| if b == b'0' { a.is_ascii_digit() } else { a == b };
        date.len() == pattern.len() && date.bytes().zip(pattern.bytes()).all(same)
    };
    if ["00/00/0000", "00.00.0000", "00-00-0000"].into_iter().any(fits) || is_short_date(stamp) {
        return Err(Error::DateOrder { text: text.to_owned() });
    }
    if !fits("0000-00-00") && !fits("0000/00/00") {
        return Err(unlike());
    }
    let date = date.replace('/', "-");
    let mut parts = rest.strip_prefix(['T', 't']).unwrap_or(rest).split_whitespace();
    let of_day = parts.next().unwrap_or("00:00:00");
    let zone_at = of_day.find(['Z', 'z', '+', '-']).unwrap_or(of_day.len());
    let (of_day, zone) = of_day.split_at(zone_at);
    let zone = if zone.is_empty() { parts.next().unwrap_or("Z") } else { zone };
    let zone = if ["z", "utc", "gmt"].contains(&zone.to_ascii_lowercase().as_str()) { "Z" } else { zone };
    // Go prints the name of the zone after its offset.
    let is_over = parts.next().is_none_or(|name| name.chars().all(char::is_alphabetic)) && parts.next().is_none();
    let seconds = if of_day.len() == "00:00".len() { ":00" } else { "" };
    let time = Timestamp::parse(&format!("{date}T{of_day}{seconds}{zone}"));
    time.filter(|_| is_over).ok_or_else(unlike)
}

/// `1/2/2024`, `14.2.24`.
fn is_short_date(text: &str) -> bool {
    let date = text.split_whitespace().next().unwrap_or_default();
    ['/', '.'].into_iter().any(|separator| {
        let parts: Vec<&str> = date.split(separator).collect();
        let is_part = |part: &&str| matches!(part.len(), 1 | 2 | 4) && part.bytes().all(|byte| byte.is_ascii_digit());
        parts.len() == 3 && parts.first().is_some_and(|first| first.len() <= 2) && parts.iter().all(is_part)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_units() {
        for (text, seconds) in [
            ("1d3h5m2s", 86_400.0 + 3.0 * 3_600.0 + 302.0),
            ("300ms", 0.3),
            ("1.5h", 5_400.0),
            ("1.5d", 129_600.0),
            ("1h 30m", 5_400.0),
            ("2 days", 172_800.0),
            ("5min", 300.0),
            ("1w", 604_800.0),
            ("1M", 2_592_000.0),
            ("12.35ms", 0.012_35),
            ("2d4h1m0s", 187_260.0),
            ("0", 0.0),
            ("1000y", 31_536_000_000.0),
        ] {
            assert_eq!(duration(text), Ok(Duration::from_secs_f64(seconds)), "{text}");
        }
        assert_eq!(duration("350µs"), Ok(Duration::from_micros(350)));
        assert_eq!(duration("30"), Err(Error::NoUnit { text: "30".to_owned() }));
        for bad in ["", "d", "1x", "99999999999999999999y", "-1s", "1h,", "1,5h", "1h30", "s5"] {
            assert!(duration(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn times_without_a_zone_are_utc() {
        let wanted = Timestamp::parse("2030-01-02T10:00:00Z");
        for text in [
            "2030-01-02T10:00:00Z",
            "2030-01-02T12:00:00+02:00",
            "2030-01-02 10:00:00",
            "2030-01-02 10:00:00Z",
            "2030-01-02 10:00",
            "2030-01-02T10:00",
            "2030/01/02 10:00:00.000000",
            "2030-01-02 10:00:00 UTC",
            "2030-01-02 12:00:00 +0200 CEST",
            "2030-01-02T10:00:00Z (3m5s ago)",
        ] {
            assert_eq!(time(text).ok(), wanted, "{text}");
        }
        assert_eq!(time("2024-02-14").ok(), Timestamp::parse("2024-02-14T00:00:00Z"));
        for bad in ["", "10:00:00", "2030-13-01 10:00:00", "1h", "2030-02-30", "2030-01-02 noon", "20300102", "é"] {
            assert!(time(bad).is_err(), "{bad}");
        }
        for unclear in ["01/02/2024", "1/2/2024", "14.02.2024 10:00", "1.2.24"] {
            assert!(matches!(time(unclear), Err(Error::DateOrder { .. })), "{unclear}");
        }
    }
}
