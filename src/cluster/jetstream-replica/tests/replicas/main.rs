//! Replicas of one stream over a log that the tests commit as they like.

mod catch_up;
mod clients;
mod cluster;
mod conversion;
mod deletion;
mod failover;
mod fast_batches;
mod formats;
mod healing;
mod in_flight;
mod installation;
mod lower_limits;
mod model;
mod picture;
mod sizes;
mod skipped;
mod snapshots;
mod time;
mod trio;
mod unreadable;

/// How many seeds a test runs.
fn seeds(usual: u64) -> u64 {
    usual * test_size::size(1, 8, 100)
}
