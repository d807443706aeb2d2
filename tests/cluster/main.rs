//! Replicated JetStream on real processes, one file per subject. [`support::Cluster`] starts the servers.

mod application;
mod commands;
mod conditions;
mod failover;
mod features;
mod healing;
mod life;
mod links;
mod load;
mod monitoring;
mod reading;
mod requests;
mod steering;
