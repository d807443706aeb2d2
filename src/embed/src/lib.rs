//! A NATS server inside a Rust program: for tests, or to ship one binary.
//!
//! ```
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let directory = tempfile::tempdir()?;
//! let server = nats_rs_embed::Server::builder().jetstream(&directory).start()?;
//! let client = async_nats::connect(server.client_url()).await?;
//! # Ok(())
//! # }
//! ```
//!
//! The server runs on threads of its own. All calls block, and work inside and outside a Tokio runtime. The library never exits,
//! handles no signal, and sets no allocator, panic hook, limit or global subscriber.
//!
//! # Your profile applies
//!
//! - The program `nats-rs` is built with `overflow-checks = true`, so that an arithmetic bug panics instead of continuing with a
//!   wrong number. Cargo's release profile lacks these checks. The decoders are also tested without them; we recommend them anyway.
//! - The server confines a panic to its connection or stream. With `panic = "abort"`, a panic ends your program instead.
//!
//! `docs/topics/embedding.md` in the repository has examples and the limits.
#![deny(missing_docs)]

mod builder;
mod config;
mod error;
mod running;

pub use builder::Builder;
pub use error::Error;
pub use running::Server;
