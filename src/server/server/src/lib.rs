//! The shell: sockets, threads and files round the cores.
//!
//! **Invariants:** nothing here decides about messages, and nothing changes the process. Signals, limits, the panic
//! hook and the subscriber of `tracing` belong to the caller: `nats-rs serve`, or a program that embeds the server.
//! `Shared` is what all threads see; its parts, such as `Events`, are never passed `Shared` itself.
//!
//! First reading: [`Server::start`], then `connection.rs`, the loop of one connection.

mod accept;
mod accounts;
mod admission;
mod callout_window;
mod client_label;
mod client_port;
mod client_sockets;
mod closing;
mod connection;
mod events;
mod handle;
mod held_input;
mod hub;
mod hub_command;
mod identity;
mod issuers;
mod jwt_limits;
mod listen;
mod login;
mod login_wait;
mod memory;
mod monitor_http;
mod network;
mod newcomers;
mod opening;
mod operator;
mod own_subscription;
mod peers;
mod process_files;
mod process_stats;
mod publish_view;
mod readiness;
mod records;
mod registry;
mod reload;
mod reload_preview;
mod report;
mod resolver;
mod room_wait;
mod session;
mod shared;
mod slices;
mod socket_link;
mod start;
mod start_error;
mod symptoms;
mod system;
#[cfg(test)]
mod tests;
mod tls;
mod turns;
mod user_access;
mod websocket;
mod withheld;

pub use handle::{Listeners, Server};
pub use hub::{FATAL, ServerFault};
pub use hub_command::{HubCommand, JetStreamState};
pub use identity::{EMULATED_VERSION, IMPLEMENTATION, IMPLEMENTATION_VERSION};
pub use jetstream_server::JetStreamError;
pub use listen::address_of;
pub use monitor_http::MonitorError;
pub use publish_view::ViewError;
pub use resolver::ResolverError;
pub use start::{ConfigSource, Reload, Start, load_config};
pub use start_error::StartError;
pub use tls::{TlsError, check_tls};
pub use user_access::{AccessError, AccessVerdict, UserAccess};
