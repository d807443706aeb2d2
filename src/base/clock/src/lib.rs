//! Time and random numbers as values: `Moment` is monotonic, `Timestamp` is the wall clock's, and `Now` has both.
//!
//! Cores take a [`Now`] and an [`Rng`] as inputs, so that a test can repeat a run exactly.
//!
//! **Invariant:** cores get time and random numbers in no other way. Shells and tools also read the system's clock for
//! their own timeouts.

#[cfg(windows)]
compile_error!("nats-rs does not support Windows; build it for Linux or macOS, for example in WSL");

mod duration;
mod rng;
mod time_text;
mod timestamp;

pub use duration::{format_duration, parse_duration, plain_duration};
pub use rng::Rng;
pub use time_text::TimeText;
pub use timestamp::{Clock, Moment, Now, Timestamp};
