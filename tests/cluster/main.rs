//! Replicated JetStream on real processes, one file per subject. [`support::Cluster`] starts the servers.

mod conditions;
mod failover;
mod links;
mod reading;
mod requests;
mod steering;
