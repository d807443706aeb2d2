//! Order by key and dead letters on real servers, used through the official Rust client.
//!
//! `cargo test` runs small samples. `QUEUES_PERCENT=100` selects all variants at their full sizes, `QUEUES_KILLS` another
//! number of kills, and `QUEUES_SEED` other keys and verdicts.

mod application;
mod dead_letters;
// Only a debug build can claim a lower level than it has.
#[cfg(debug_assertions)]
mod levels;
mod order;
mod servers;
mod state;
mod switches;
mod workers;

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name} is not a number")))
}

/// Returns the selected part of the full size, but at least the sample.
fn size(sample: u64, full: u64) -> u64 {
    sample.max(full * variable("QUEUES_PERCENT").unwrap_or(0) / 100)
}

/// Whether the run is more than the sample, and so has all variants.
fn is_long() -> bool {
    size(0, 100) > 0
}

fn kills() -> u64 {
    variable("QUEUES_KILLS").unwrap_or_else(|| size(1, 20))
}

fn random() -> support::Random {
    support::Random::new(variable("QUEUES_SEED").unwrap_or(1)).fork()
}
