//! The HTTP client of the server and the tools: `ureq` with our TLS settings, and with the rules of Go's `net/http` for proxies,
//! redirects and the addresses of a host.
//!
//! Requests block, have a limit on their time and on the size of the response, and reuse no connections. The caller decides
//! which servers are trusted.
//!
//! A task must not block its thread, so it makes a request through `run_alone` or `run_blocking`.

mod client;
mod connectors;
mod error;
mod proxies;

pub use client::{Client, Response, Upload};
pub use connectors::TlsSettings;
pub use error::Error;
pub use proxies::Proxies;
pub use ureq::http::StatusCode;

#[cfg(test)]
mod tests;
