//! Spans that monitoring responses contain as text: uptimes such as `1d2h3m4s`, and round-trip times.

use std::time::Duration;

use clock::format_duration;

const SECOND_IN_MINUTE: u64 = 60;
const SECOND_IN_HOUR: u64 = 3_600;
const SECOND_IN_DAY: u64 = 86_400;
const SECOND_IN_YEAR: u64 = 365 * SECOND_IN_DAY;

/// Spells how long something has lasted: `1y2d3h4m5s`, from the largest unit that is not zero, cut to whole seconds.
///
/// A year has 365 days.
///
/// ```
/// assert_eq!(monitor_api::uptime_text(std::time::Duration::from_secs(93_784)), "1d2h3m4s");
/// ```
pub fn uptime_text(span: Duration) -> String {
    let total = span.as_secs();
    let years = total / SECOND_IN_YEAR;
    let days = total / SECOND_IN_DAY % 365;
    let hours = total / SECOND_IN_HOUR % 24;
    let minutes = total / SECOND_IN_MINUTE % 60;
    let seconds = total % SECOND_IN_MINUTE;
    if years > 0 {
        format!("{years}y{days}d{hours}h{minutes}m{seconds}s")
    } else if days > 0 {
        format!("{days}d{hours}h{minutes}m{seconds}s")
    } else if hours > 0 {
        format!("{hours}h{minutes}m{seconds}s")
    } else if minutes > 0 {
        format!("{minutes}m{seconds}s")
    } else {
        format!("{seconds}s")
    }
}

/// Reads what [`uptime_text`] wrote; `None` for anything else.
pub fn parse_uptime(text: &str) -> Option<Duration> {
    let mut total: u64 = 0;
    let mut rest = text;
    let mut units = [('y', SECOND_IN_YEAR), ('d', SECOND_IN_DAY), ('h', SECOND_IN_HOUR), ('m', 60), ('s', 1)].iter();
    while !rest.is_empty() {
        let end = rest.find(|c: char| !c.is_ascii_digit())?;
        let (number, tail) = rest.split_at(end);
        let unit = tail.chars().next()?;
        let (_, seconds) = units.find(|(name, _)| *name == unit)?;
        total = total.checked_add(number.parse::<u64>().ok()?.checked_mul(*seconds)?)?;
        rest = tail.get(1..)?;
    }
    (!text.is_empty()).then(|| Duration::from_secs(total))
}

/// Spells a round-trip time as `/connz` does: cut to microseconds when between a microsecond and a millisecond.
pub fn rtt_text(rtt: Duration) -> String {
    let below_millisecond = rtt > Duration::from_micros(1) && rtt < Duration::from_millis(1);
    let shown = if below_millisecond { Duration::from_micros(u64::from(rtt.subsec_micros())) } else { rtt };
    format_duration(shown)
}

#[cfg(test)]
mod tests {
    use super::{parse_uptime, rtt_text, uptime_text};
    use proptest::prelude::{prop_assert_eq, proptest};
    use std::time::Duration;

    #[test]
    fn uptimes_start_at_the_largest_unit() {
        let cases = [
            (0, "0s"),
            (59, "59s"),
            (60, "1m0s"),
            (3_600, "1h0m0s"),
            (86_399, "23h59m59s"),
            (86_400, "1d0h0m0s"),
            (366 * 86_400 + 61, "1y1d0h1m1s"),
        ];
        for (seconds, text) in cases {
            assert_eq!(uptime_text(Duration::from_secs(seconds)), text);
        }
        for bad in ["", "5", "s", "1s1m", "1x", "99999999999999999999s"] {
            assert_eq!(parse_uptime(bad), None, "{bad}");
        }
    }

    proptest! {
        #[test]
        fn uptimes_read_back(seconds in proptest::num::u64::ANY) {
            let span = Duration::from_secs(seconds);
            prop_assert_eq!(parse_uptime(&uptime_text(span)), Some(span));
        }
    }

    #[test]
    fn round_trip_times_lose_nanoseconds_only_below_a_millisecond() {
        assert_eq!(rtt_text(Duration::from_nanos(478_123)), "478µs");
        assert_eq!(rtt_text(Duration::from_nanos(1_234_567)), "1.234567ms");
        assert_eq!(rtt_text(Duration::from_nanos(900)), "900ns");
        assert_eq!(rtt_text(Duration::ZERO), "0s");
    }
}
