//! `nats-rs auth operator|account|user`: creates and changes JWTs in a store with the layout of `nsc`.
//!
//! Claims are edited as JSON, so those that no flag covers are kept. Seeds are only read from and written to files.

pub mod accounts;
mod claims;
pub mod operators;
mod resolver;
mod sharing;
mod store;
pub mod users;

type Result<T = ()> = std::result::Result<T, cli_base::error::CommandError>;
