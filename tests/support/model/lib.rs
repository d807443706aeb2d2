//! A plain model of a stream, by which tests judge the real one. It uses no code of the server.
//!
//! [`Model`] keeps its messages in a map, and each change has all its effects at once. So it says exactly which messages must
//! exist, and which must not. [`Bounds`] says the same after a crash, when the outcome of some changes is unknown.
//!
//! Times and spans are nanoseconds.

mod bounds;
mod message;
mod stream;

pub use bounds::{Bounds, Requests};
pub use message::{Message, SECOND, matches};
pub use stream::{Config, Consumer, Discard, Model, Outcome, Purge, Retention};
