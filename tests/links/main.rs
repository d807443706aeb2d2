//! Routes, leafnodes and gateways, over real processes and sockets.
//!
//! Each scenario runs with our servers only and in both mixes with nats-server, all at the same time. Tests wait for
//! conditions; a message that must not arrive is followed by one that must ([`client::sync`]).
//!
//! | Variable | Effect |
//! |---|---|
//! | `LINKS_MIX` | runs one mix only, such as `ours,2.10.26`. `go` checks the tests themselves, with nats-server in every role |
//! | `LINKS_FULL` | uses large counts of messages, subscriptions and accounts, and more mixes |
//! | `LINKS_PATIENCE` | seconds to wait for a condition (60) |
//! | `LINKS_LOG` | lines of each server's log that a failed test prints (15) |
//! | `OPERATOR_MODE` | replaces the accounts with JWTs; `tests/operator_mode.py` sets it |
//! | `MESH_SECONDS`, `MESH_SEED` | duration and seed of the mesh test |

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
mod replicated;
mod routes;
mod samples;
mod system;
mod text;
mod tls;
mod websocket;
mod wire;
