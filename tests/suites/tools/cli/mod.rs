//! The tools from outside: their output, messages and exit statuses, against nats-server.

mod auditing;
mod cluster_store;
mod config;
mod connecting;
mod contexts;
mod every_store;
mod installation;
mod logins;
mod measuring;
mod messaging;
mod observing;
mod output;
mod store;
mod transport;
