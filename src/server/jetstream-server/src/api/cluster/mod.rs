//! The API in a cluster: which server responds, and the requests that need the meta group or several servers.
//!
//! Requests about the content of a stream and about its consumers use the handlers of a single server, on the stream's leader.

pub(super) mod acknowledgements;
pub(super) mod advisories;
mod balancing;
pub(super) mod envelope;
pub(super) mod hash;
pub(super) mod info;
mod leafnodes;
mod listener;
pub(super) mod lists;
pub(super) mod members;
mod pulls;
pub(super) mod routing;
mod slow_workers;
pub(super) mod streams;
pub(super) mod survey;
