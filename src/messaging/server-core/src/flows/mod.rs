//! Counts who publishes to which subjects, and what becomes of the messages.
//!
//! A count moves through three places, each of which is written more rarely than the one before:
//!
//! | Place | Written | Cost |
//! |---|---|---|
//! | the entry of a subject in the connection's match cache | for each message to a subject that repeats | one addition |
//! | the connection's [`FlowCounter`], by pattern | for each other message, and when an entry ends | a masked comparison of each 8 bytes with a recent subject |
//! | the server's [`Flows`], by publisher | a few seconds after a connection's first count, and when it closes | the lock of the account's rows |
//!
//! A message counts where it enters: for a client or a leafnode connection, and never for a route or a gateway.

mod counter;
mod history;
mod pattern;
mod receivers;
mod series;
mod shape;
mod table;
#[cfg(test)]
mod tests;

pub(crate) use counter::{Counting, FlowCounter};
pub use history::Flows;
pub(crate) use shape::last_word;
