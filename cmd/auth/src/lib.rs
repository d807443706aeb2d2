//! `nats-rs auth`: creates nkeys, and creates and changes JWTs in a store with the layout of `nsc`.
//!
//! Claims are edited as JSON, so those that no flag covers are kept. Seeds are only read from and written to files.

mod account_limits;
mod accounts;
mod backup;
mod callout;
mod claims;
mod command;
mod listing;
mod location;
mod mappings;
mod nkey;
mod operators;
mod overview;
mod resolver;
mod revocations;
mod sharing;
mod signing_keys;
mod store;
mod users;

pub use command::{Command, run};
pub use location::StoreArgs;
pub use store::read_token;

type Result<T = ()> = std::result::Result<T, cmd_base::error::CommandError>;
