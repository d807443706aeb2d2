//! Replicated JetStream on real processes, one file per subject. [`support::Cluster`] starts the servers.

mod application;
mod catch_up;
mod commands;
mod conditions;
mod diagnosis;
mod draining;
mod dry_runs;
mod failover;
mod features;
mod hanging_disk;
mod healing;
mod kept_consumers;
mod levels;
mod life;
mod links;
mod load;
mod monitoring;
mod planned_changes;
mod races;
mod raft_log;
mod reading;
mod released;
mod requests;
mod steering;
mod system_user;
mod workers;
