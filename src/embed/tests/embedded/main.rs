//! The API as a host uses it. `fixture.rs` and `edge.rs` are the examples of `docs/topics/embedding.md`.
#![cfg(test)]

mod cluster;
mod configuration;
mod edge;
mod fixture;
mod manual;
mod neighbours;
#[path = "../support/mod.rs"]
mod support;
