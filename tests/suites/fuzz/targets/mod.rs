//! What is fuzzed: every decoder of bytes that come from outside, each as a plain function that panics when it finds a fault.
//!
//! The functions know no fuzzer. `tests/suites/fuzz/main.rs` replays the corpus and mutates it on stable Rust; `tests/suites/fuzz/guided/` hands
//! them to `cargo fuzz`.

mod backups;
mod blocks;
mod client;
mod cluster_metadata;
mod config;
mod connect;
#[cfg(not(feature = "server-only"))]
mod documents;
mod frames;
mod headers;
mod http_target;
mod json;
mod mqtt_packets;
mod nkeys;
mod oidc;
mod operations;
mod peers;
mod proxy;
mod state_files;
mod subjects;
mod tokens;
mod transform;
mod websocket;

/// A function to be fuzzed.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// Its name, which is also the folder of its corpus and the name for `cargo fuzz run`.
    pub name: &'static str,
    /// Judges one input; panics when something is wrong with the code under test.
    pub run: fn(&[u8]),
    /// What inputs are made of, for mutation.
    pub words: &'static [&'static str],
}

/// Every target.
pub const TARGETS: &[Target] = &[
    Target { name: "client", run: client::run, words: client::WORDS },
    Target { name: "peer", run: peers::run_operations, words: peers::WORDS },
    Target { name: "s2", run: peers::run_chunks, words: &[] },
    Target { name: "nrf", run: frames::run_frames, words: frames::WORDS },
    Target { name: "raft_items", run: frames::run_items, words: &[] },
    Target { name: "relayed", run: frames::run_relayed, words: &[] },
    Target { name: "websocket_frames", run: websocket::run_frames, words: &[] },
    Target { name: "websocket_upgrade", run: websocket::run_upgrade, words: websocket::WORDS },
    Target { name: "headers", run: headers::run, words: headers::WORDS },
    Target { name: "connect", run: connect::run, words: connect::WORDS },
    Target { name: "json", run: json::run, words: connect::WORDS },
    Target { name: "config", run: config::run, words: config::WORDS },
    Target { name: "subjects", run: subjects::run, words: subjects::WORDS },
    Target { name: "transform", run: transform::run, words: transform::WORDS },
    Target { name: "proxy", run: proxy::run, words: proxy::WORDS },
    Target { name: "http_target", run: http_target::run, words: http_target::WORDS },
    Target { name: "mqtt", run: mqtt_packets::run, words: mqtt_packets::WORDS },
    Target { name: "nkeys", run: nkeys::run, words: nkeys::WORDS },
    Target { name: "jwt", run: tokens::run, words: tokens::WORDS },
    Target { name: "oidc_token", run: oidc::run_token, words: oidc::WORDS },
    Target { name: "oidc_keys", run: oidc::run_keys, words: oidc::WORDS },
    Target { name: "oidc_discovery", run: oidc::run_discovery, words: oidc::WORDS },
    #[cfg(not(feature = "server-only"))]
    Target { name: "value", run: documents::run_value, words: documents::VALUE_WORDS },
    #[cfg(not(feature = "server-only"))]
    Target { name: "document", run: documents::run_document, words: documents::DOCUMENT_WORDS },
    Target { name: "request", run: operations::run_request, words: operations::WORDS },
    #[cfg(not(feature = "server-only"))]
    Target { name: "advisory", run: operations::run_advisory, words: operations::WORDS },
    #[cfg(not(feature = "server-only"))]
    Target { name: "manifest", run: operations::run_manifest, words: operations::WORDS },
    Target { name: "backup", run: backups::run, words: &[] },
    Target { name: "block", run: blocks::run_block, words: &[] },
    Target { name: "block_map", run: blocks::run_block_map, words: &[] },
    Target { name: "lengths", run: blocks::run_lengths, words: &[] },
    Target { name: "compression", run: blocks::run_compression, words: &[] },
    Target { name: "index", run: state_files::run_index, words: &[] },
    Target { name: "meta", run: state_files::run_meta, words: &[] },
    Target { name: "consumer", run: state_files::run_consumer, words: &[] },
    Target { name: "ttl", run: state_files::run_ttl, words: &[] },
    Target { name: "schedule", run: state_files::run_schedule, words: &[] },
    Target { name: "sources", run: state_files::run_sources, words: &[] },
    Target { name: "message_ids", run: state_files::run_message_ids, words: &[] },
    Target { name: "journal", run: state_files::run_journal, words: &[] },
    Target { name: "message_journal", run: state_files::run_message_journal, words: &[] },
    Target { name: "mark", run: state_files::run_snapshot, words: &[] },
    Target { name: "lost_record", run: state_files::run_lost_record, words: &[] },
    Target { name: "sync_note", run: state_files::run_sync_note, words: &[] },
    Target { name: "replica_mark", run: state_files::run_replica_snapshot, words: &[] },
    Target { name: "entry", run: state_files::run_entry, words: &[] },
    Target { name: "cluster_metadata", run: cluster_metadata::run, words: &[] },
    Target { name: "inventory", run: cluster_metadata::run_inventory, words: &["0", "18446744073709551615", "null"] },
    Target { name: "sequence_set", run: state_files::run_sequence_set, words: &[] },
];

/// Runs the target of a name, for `cargo fuzz`; an unknown name is a mistake in the caller.
#[allow(dead_code, reason = "the test goes through the list")]
pub fn run(name: &str, input: &[u8]) {
    let target = TARGETS.iter().find(|target| target.name == name).expect("a target of this name");
    (target.run)(input);
}
