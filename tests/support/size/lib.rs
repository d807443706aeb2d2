//! How much a test does: its repetitions, sizes and limits on time.
//!
//! | Variable | Values | Meaning |
//! |---|---|---|
//! | `TEST_SIZE` | `sample` (the default) | each feature and kind of fault at least once; time is only a deadline against hanging |
//! | | `long` | what `./tests/run long` does, with the limits on latency |
//! | | `soak` | the largest sizes; single tests take hours |
//! | `TEST_SEED` | `7`, or a range such as `100..350` | the seeds of a random test |
//! | `TEST_ONLY` | a part of a name | the cases of a test that has many: scripts, fuzz targets, known bugs, mixes of servers |

use std::env;
use std::ops::Range;
use std::time::Duration;

/// Returns the value for the size of this run.
///
/// # Panics
/// If `TEST_SIZE` names no size.
pub fn size<T>(sample: T, long: T, soak: T) -> T {
    match variable("TEST_SIZE").as_deref() {
        None | Some("sample") => sample,
        Some("long") => long,
        Some("soak") => soak,
        Some(other) => panic!("TEST_SIZE is sample, long or soak, not {other:?}"),
    }
}

/// Returns whether this run is larger than a sample.
pub fn is_long() -> bool {
    size(false, true, true)
}

/// Returns the seeds of `TEST_SEED`, or else as many from 0 as the size of this run has.
pub fn seeds(sample: u64, long: u64, soak: u64) -> Range<u64> {
    chosen_seeds().unwrap_or_else(|| 0..size(sample, long, soak))
}

/// Returns the seed for a test that has only one: the first of `TEST_SEED`, or else 1.
pub fn seed() -> u64 {
    chosen_seeds().map_or(1, |seeds| seeds.start)
}

/// Returns the seeds of `TEST_SEED`, if it is set.
///
/// # Panics
/// If it is neither a number nor a range with at least one number.
pub fn chosen_seeds() -> Option<Range<u64>> {
    let text = variable("TEST_SEED")?;
    Some(parse_seeds(&text).unwrap_or_else(|| panic!("TEST_SEED is a number or a range such as 5..10, not {text:?}")))
}

/// Returns the part of a name that `TEST_ONLY` has, if it is set.
pub fn only() -> Option<String> {
    variable("TEST_ONLY")
}

/// Returns whether the case with this name runs.
pub fn is_chosen(name: &str) -> bool {
    only().is_none_or(|part| name.contains(&part))
}

/// Checks a limit on latency in a long run. In a sample, other tests share the CPU and the code is not optimised, so it only prints.
///
/// A test that calls this must be listed as timed in `.config/nextest.toml`, so that it runs alone.
///
/// # Panics
/// If the run is long and `took` is above `limit`.
#[track_caller]
pub fn assert_in_time(what: &str, took: Duration, limit: Duration) {
    eprintln!("{what}: {took:.1?}; the limit of a long run is {limit:?}");
    if is_long() {
        let is_alone = variable("NEXTEST_TEST_GROUP").is_none_or(|group| group == "timed");
        assert!(is_alone, "list this test as timed in .config/nextest.toml");
        assert!(took <= limit, "{what}: {took:?} is more than {limit:?}");
    }
}

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|text| !text.is_empty())
}

fn parse_seeds(text: &str) -> Option<Range<u64>> {
    let seeds = match text.split_once("..") {
        Some((first, end)) => first.parse().ok()?..end.parse().ok()?,
        None => {
            let seed: u64 = text.parse().ok()?;
            seed..seed.checked_add(1)?
        }
    };
    (!seeds.is_empty()).then_some(seeds)
}

#[cfg(test)]
mod tests {
    use super::parse_seeds;

    #[test]
    fn a_choice_of_seeds_is_never_empty() {
        assert_eq!(parse_seeds("7"), Some(7..8));
        assert_eq!(parse_seeds("100..350"), Some(100..350));
        for text in ["5..5", "9..2", "..4", "4..", "-1", "seven", "18446744073709551615"] {
            assert_eq!(parse_seeds(text), None, "{text}");
        }
    }
}
