//! Durations in Go's notation: `1h2m3.5s`, `250ms`, `1m`.

use std::time::Duration;

const NANOS_PER_SECOND: u128 = 1_000_000_000;

/// Reads a duration such as `2m30s`, `1.5h` or `100ms`; `0` needs no unit.
///
/// Units: `ns us µs ms s m h`. Negative durations and overflow give `None`.
///
/// Source: Go standard library, `time.ParseDuration`.
pub fn parse_duration(text: &str) -> Option<Duration> {
    let mut rest = text.strip_prefix('+').unwrap_or(text);
    if rest == "0" {
        return Some(Duration::ZERO);
    }
    if rest.is_empty() {
        return None;
    }
    let mut total: u128 = 0;
    while !rest.is_empty() {
        let number_end = rest.find(|c: char| !c.is_ascii_digit() && c != '.')?;
        let (number, after) = rest.split_at(number_end);
        let unit_end = after.find(|c: char| c.is_ascii_digit() || c == '.').unwrap_or(after.len());
        let (unit, next) = after.split_at(unit_end);
        total = total.checked_add(scaled_nanos(number, unit_nanos(unit)?)?)?;
        rest = next;
    }
    u64::try_from(total).ok().filter(|nanos| i64::try_from(*nanos).is_ok()).map(Duration::from_nanos)
}

fn unit_nanos(unit: &str) -> Option<u128> {
    Some(match unit {
        "ns" => 1,
        "us" | "µs" | "μs" => 1_000,
        "ms" => 1_000_000,
        "s" => NANOS_PER_SECOND,
        "m" => 60 * NANOS_PER_SECOND,
        "h" => 3_600 * NANOS_PER_SECOND,
        _ => return None,
    })
}

fn scaled_nanos(number: &str, unit: u128) -> Option<u128> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if whole.is_empty() && fraction.is_empty() {
        return None;
    }
    let mut nanos = if whole.is_empty() { 0 } else { whole.parse::<u128>().ok()?.checked_mul(unit)? };
    let mut place = unit;
    for digit in fraction.bytes() {
        if !digit.is_ascii_digit() {
            return None;
        }
        place /= 10;
        nanos = nanos.checked_add(u128::from(digit - b'0') * place)?;
    }
    Some(nanos)
}

/// Writes a duration as Go prints it: `2m0s`, `1h0m0s`, `1.5s`, `250ms`, `0s`.
///
/// Source: Go standard library, `time.Duration.String`.
pub fn format_duration(span: Duration) -> String {
    let nanos = span.as_nanos();
    if nanos == 0 {
        return "0s".to_owned();
    }
    if nanos < NANOS_PER_SECOND {
        let (unit, name) = match nanos {
            0..1_000 => (1, "ns"),
            1_000..1_000_000 => (1_000, "µs"),
            _ => (1_000_000, "ms"),
        };
        return format!("{}{name}", with_fraction(nanos, unit));
    }
    let seconds_nanos = nanos % (60 * NANOS_PER_SECOND);
    let minutes = nanos / (60 * NANOS_PER_SECOND);
    let seconds = with_fraction(seconds_nanos, NANOS_PER_SECOND);
    match (minutes / 60, minutes % 60) {
        (0, 0) => format!("{seconds}s"),
        (0, minutes) => format!("{minutes}m{seconds}s"),
        (hours, minutes) => format!("{hours}h{minutes}m{seconds}s"),
    }
}

/// Writes a duration as people do: `7d`, `1h30m`, `1.5s`, `0s`. Days have 24 hours; parts that are zero are left out.
pub fn plain_duration(span: Duration) -> String {
    const UNITS: [(u64, char); 3] = [(86_400, 'd'), (3_600, 'h'), (60, 'm')];
    let mut text = String::new();
    let mut seconds = span.as_secs();
    for (unit, name) in UNITS {
        if seconds >= unit {
            text.push_str(&format!("{}{name}", seconds / unit));
            seconds %= unit;
        }
    }
    let rest = Duration::new(seconds, span.subsec_nanos());
    if text.is_empty() || !rest.is_zero() {
        text.push_str(&format_duration(rest));
    }
    text
}

fn with_fraction(nanos: u128, unit: u128) -> String {
    let whole = nanos / unit;
    let rest = nanos % unit;
    if rest == 0 {
        return whole.to_string();
    }
    let width = unit.ilog10() as usize;
    let digits = format!("{rest:0width$}");
    format!("{whole}.{}", digits.trim_end_matches('0'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_read_as_go_reads_them() {
        assert_eq!(parse_duration("2m30s"), Some(Duration::from_secs(150)));
        assert_eq!(parse_duration("1.5h"), Some(Duration::from_secs(5400)));
        assert_eq!(parse_duration("100ms"), Some(Duration::from_millis(100)));
        assert_eq!(parse_duration("0"), Some(Duration::ZERO));
        for bad in ["", "1", "1x", ".s", "-1s", "1m2", "99999999999h"] {
            assert_eq!(parse_duration(bad), None, "{bad}");
        }
    }

    #[test]
    fn durations_print_as_go_prints_them() {
        for text in ["0s", "2m0s", "1h0m0s", "1.5s", "250ms", "1.5µs", "10ns", "26h3m0.25s"] {
            let span = parse_duration(text).expect("the list holds valid durations");
            assert_eq!(format_duration(span), text);
        }
    }

    #[test]
    fn people_leave_out_what_is_zero() {
        let minute = Duration::from_secs(60);
        let spans = [168 * 60, 90, 1, 25 * 60 + 1, 0].map(|minutes| plain_duration(minute * minutes));
        assert_eq!(spans, ["7d", "1h30m", "1m", "1d1h1m", "0s"]);
        let short = [1_500, 61_250, 20].map(|millis| plain_duration(Duration::from_millis(millis)));
        assert_eq!(short, ["1.5s", "1m1.25s", "20ms"]);
    }
}
