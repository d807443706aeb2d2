//! The terminal dashboard of a running server: an overview, its connections, streams and consumers, and all servers
//! that it is connected to, with their Raft groups.
//!
//! Data flows one way. [`conn`] asks a server, over its monitoring port or its system account, and hands
//! over [`Sample`]s; [`App`] turns samples and keys into state, without clock, socket or terminal; [`view`]
//! draws that state into a frame. [`terminal`] is the only part that owns a terminal, and [`snapshot`]
//! writes one sample as text for scripts. What a screen shows can therefore be tested without a terminal
//! and without a server.
//!
//! Previews and confirmed changes leave the [`App`] as requests, which a task performs with the [`Logins`].

mod account;
mod advisories;
mod columns;
pub mod conn;
mod dns;
mod error;
mod findings;
#[cfg(test)]
mod fixture;
mod flows;
mod format;
mod http;
mod input;
mod logins;
mod options;
mod readings;
mod requests;
mod secret;
pub mod snapshot;
mod state;
mod style;
mod system;
pub mod terminal;
pub mod view;
mod warnings;

pub use account::AccountSource;
pub use conn::{AssetDepth, Query, Sample, Source};
pub use error::Error;
pub use findings::{Findings, observe_port};
pub use http::HttpSource;
pub use input::{Action, Key};
pub use logins::Logins;
pub use options::{Options, StartView};
pub use secret::read_secret;
pub use state::advisories::advisory_text;
pub use state::app::App;
pub use state::assets::{Assets, Consumer, ConsumerId, ConsumerRates, Stream, StreamId, StreamRates, Totals, Writes};
pub use state::connection::{Connection, ConnectionState, Connections};
pub use state::server::{Identity, Load, Server};
pub use state::servers::{Latencies, ServerLinks, ServerReport, ServersSample};
pub use state::sort::{SortKey, UnknownSortKey};
pub use state::traffic::{Rates, Traffic};
pub use style::{ColorChoice, Theme};
pub use system::SystemSource;
pub use warnings::{Severity, Warning};
