//! Routes, leafnodes and gateways, over real processes and sockets.
//!
//! Each scenario runs with our servers only and in both mixes with nats-server, all at the same time. A sample has the
//! mixes only in one scenario for each part of the protocol between servers; the others use [`network::long_mixes`].
//!
//! Tests wait for conditions; a message that must not arrive is followed by one that must ([`client::sync`]).
//!
//! `TEST_SERVERS` runs one mix only, such as `ours,2.10.26`. `go` checks the tests themselves, with nats-server in every role.

mod client;
mod comparison;
mod config;
mod network;
mod scripted;

mod advisories;
mod conditions;
mod delivery;
mod domains;
mod gateways;
mod imports;
mod leafnodes;
mod mesh;
mod monitoring;
mod queue_groups;
mod replicated;
mod responses;
mod routes;
mod rules;
mod samples;
mod system;
mod text;
mod tls;
mod websocket;
mod wire;
