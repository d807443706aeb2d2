//! The tests that start servers or tools as processes. They are one program, because each program takes seconds to link.
//!
//! `docs/internals/testing.md` describes the suites.

mod advisories;
mod cluster;
mod delivery;
mod durable;
mod earlier_release;
mod hostile;
mod jetstream;
#[path = "../trials/killed/mod.rs"]
mod killed;
mod links;
mod memory;
mod monitoring;
mod operator;
mod queues;
mod rates;
mod scripts;
mod store;
mod support_itself;
mod system;
mod tls;
mod tools;
mod websocket;
mod wire_programs;
