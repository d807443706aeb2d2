//! Replicated JetStream on real processes, one file per subject. [`support::Cluster`] starts the servers.

mod commands;
mod failover;
mod life;
mod monitoring;
mod reading;
mod requests;
mod steering;
