//! Text and values as people write them: in files, on the command line, in configurations.
//!
//! Owns the one reader for each of them: text files ([`text()`], [`pem`]), sizes, counts and percentages ([`size`], [`count`], [`percent`]),
//! durations and times ([`duration`], [`time()`]), lists and words ([`list()`], [`word()`]), addresses ([`host_and_port`]).
//! Each accepts what the program itself prints. What could mean
//! two things is an error that names both. [`nearest()`] finds the name that a mistyped one stands for.

mod address;
mod error;
mod list;
mod nearest;
mod number;
mod text;
mod time;

pub use address::host_and_port;
pub use error::Error;
pub use list::{list, name, word};
pub use nearest::nearest;
pub use number::{LetterUnits, count, percent, size, size_with};
pub use text::{TextError, escaped, escaped_line, is_unprintable, pasted, pem, text, text_bytes};
pub use time::{duration, time};
