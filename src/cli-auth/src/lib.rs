//! `nats-rs auth operator|account|user|callout`: creates and changes JWTs in a store with the layout of `nsc`.
//!
//! Claims are edited as JSON, so those that no flag covers are kept. Seeds are only read from and written to files.

mod account_limits;
pub mod accounts;
mod backup;
pub mod callout;
mod claims;
mod listing;
mod location;
mod mappings;
pub mod operators;
mod overview;
mod resolver;
mod revocations;
mod sharing;
mod signing_keys;
mod store;
pub mod users;

type Result<T = ()> = std::result::Result<T, cli_base::error::CommandError>;
