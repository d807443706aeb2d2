//! The shapes that the official tool gives to the JSON of servers, contexts and connections.
//!
//! Only functions from our results to its shapes; which one is printed is decided by [`crate::output::Output`].
//! `tests/suites/tools/official/shapes.txt` lists the keys.

pub mod context;
pub mod round_trip;
pub mod server;

/// A list; without items there is none.
pub fn list<T>(items: &[T]) -> Option<&[T]> {
    (!items.is_empty()).then_some(items)
}
