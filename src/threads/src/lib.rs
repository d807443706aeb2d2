//! The threads and tasks of the server, and the panics that they contain.

pub mod fault;
pub mod tasks;
