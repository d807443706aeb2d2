//! Order by key, dead letters and the backoff of NAKs on real servers, used through the official Rust client.

mod application;
mod copies;
mod dead_letters;
mod nak_backoff;
mod order;
mod servers;
mod state;
mod switches;
mod workers;

use test_size::is_long;

/// Returns the size of a sample, a fifth of the full size in a long run, and the full size in a soak.
fn size(sample: u64, full: u64) -> u64 {
    test_size::size(sample, sample.max(full / 5), full)
}

fn kills() -> u64 {
    size(1, 20)
}

fn random() -> support::Random {
    support::Random::new(test_size::seed()).fork()
}
