//! The threads and tasks of the server, and the panics that they contain.
//!
//! A panic ends only its task: the server closes that connection, or does not respond to that request. If a network,
//! monitor or system thread ends, the server stops. `natsrs_faults` counts the panics.
//!
//! Release builds keep the assertions that precede a write, a deletion or a vote. A violation ends a stream, which
//! keeps its files. On the meta thread it stops the meta replica, so `/healthz` fails. The reconciler gives up its
//! round, and the streams of a commit of the journal sync their own files.
//!
//! **Invariant:** this crate starts the server's threads. The exceptions are in the lower crate `disk`, and in
//! `recover.rs` of `jetstream-server`, which joins its threads before it returns.

pub mod fault;
pub mod polling;
pub mod spare_thread;
pub mod tasks;
