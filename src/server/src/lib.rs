//! The shell: sockets, threads, files and signals round the cores.
//!
//! First reading: [`Server::start`], then `connection.rs`, the loop of one connection.

mod accept;
mod accounts;
mod client_label;
mod client_port;
mod client_sockets;
mod connection;
mod events;
mod held_input;
mod hub;
mod hub_command;
mod identity;
mod issuers;
mod jwt_limits;
mod listen;
mod log;
mod login;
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
mod report;
mod resolver;
mod session;
mod shared;
mod signal;
mod socket_link;
mod start_error;
mod symptoms;
mod system;
#[cfg(test)]
mod tests;
mod tls;
mod websocket;
mod withheld;

pub use hub::{Reload, Server, ServerFault, Start};
pub use hub_command::HubCommand;
pub use identity::{EMULATED_VERSION, IMPLEMENTATION, IMPLEMENTATION_VERSION};
pub use jetstream_server::JetStreamError;
pub use log::LogError;
pub use monitor_http::MonitorError;
pub use publish_view::ViewError;
pub use resolver::ResolverError;
pub use start_error::StartError;
pub use threads::fault::report_faults_in_log;
pub use tls::{TlsError, check_tls};
