//! Replicated JetStream on real processes, one file per subject. [`support::Cluster`] starts the servers.

mod failover;
mod life;
mod reading;
mod requests;
mod steering;
