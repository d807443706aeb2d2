//! Several `Meta`s in one thread, with logs in memory and simulated time.
//!
//! Streams are bare local peers without content, so groups are really bootstrapped, moved and recovered.

#![allow(clippy::unwrap_used, reason = "a panic fails the test")]

mod decoders;
mod healing;
mod levels;
mod moves;
mod network;
mod server;
mod start;
mod streams;
