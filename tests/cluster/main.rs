//! Replicated JetStream on real processes, one file per subject. [`support::Cluster`] starts the servers.

mod application;
mod commands;
mod conditions;
mod failover;
mod healing;
mod life;
mod links;
mod monitoring;
mod reading;
mod requests;
mod steering;
