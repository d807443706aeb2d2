//! The tests that start servers or tools as processes. They are one program, because each program takes seconds to link.
//!
//! `docs/internals/testing.md` describes the suites.

mod advisories;
mod black_box;
mod cluster;
mod delivery;
mod durable;
mod earlier_releases;
mod hostile;
mod jetstream;
mod killed;
mod links;
mod memory;
mod monitoring;
mod operator;
mod queues;
mod rates;
mod scripts;
mod sides;
mod starting;
mod store;
mod system;
mod tls;
mod tools;
mod websocket;
