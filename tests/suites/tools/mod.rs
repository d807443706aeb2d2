//! The command-line tools and the dashboard, against servers of both kinds.

mod buckets;
mod changes;
mod cli;
mod dialogs;
mod domains;
mod files;
mod jetstream;
mod migration;
mod mistakes;
mod network;
mod official;
mod older_nats_servers;
mod run;
mod server;
mod service;
mod slips;
mod streams;
mod switches;
mod teams;
mod terminal;
mod text;
mod top;
mod top_sources;
