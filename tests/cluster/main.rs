//! Replicated JetStream on real processes, one file per subject. [`support::Cluster`] starts the servers.

mod commands;
mod conditions;
mod failover;
mod life;
mod links;
mod monitoring;
mod reading;
mod requests;
mod steering;
