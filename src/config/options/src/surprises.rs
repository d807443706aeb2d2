//! Valid settings that do not do what their names suggest.

use crate::error::Warning;
use crate::options::Options;
use crate::origin::Origins;
use crate::server::LONG_ACK_SUBJECTS;

/// Keys that tune parts of nats-server which this server does not have, by the end of their path, with the reason.
const TUNING: [(&str, &str); 6] = [
    ("jetstream.meta_compact", COMPACTION),
    ("jetstream.meta_compact_size", COMPACTION),
    ("jetstream.meta_compact_sync", COMPACTION),
    ("jetstream.max_concurrent_io", "the server's pools of threads limit the disk operations"),
    ("jetstream.cluster_traffic", "replication has its own connections"),
    ("ocsp_cache.save_interval", "each response is saved when it arrives"),
];
const COMPACTION: &str = "the server decides when it compacts the meta log";

/// Returns a warning for each such setting. A server logs them at its start and after a reload.
pub fn surprises(options: &Options, origins: &Origins) -> Vec<Warning> {
    let mut warnings = Vec::new();
    let mut warn = |key: &str, message: String| {
        warnings.push(Warning { position: origins.first_of(&[key]).cloned(), message, fails_check: false });
    };
    if options.limits.connections_max == 0 {
        let remedy = "remove it, or set the number of clients to accept";
        warn("max_connections", format!("\"max_connections\" is 0 or negative, so no client can connect; {remedy}"));
    }
    let process = &options.process;
    for (key, is_on) in
        [("prof_port", process.profile_port.is_some()), ("prof_block_rate", process.profile_block_rate > 0)]
    {
        if is_on {
            warn(key, format!("{key:?} is enabled, but has no effect: it profiles the Go runtime of nats-server"));
        }
    }
    for (name, _) in options.server.feature_flags.iter().filter(|(name, is_on)| **is_on && *name != LONG_ACK_SUBJECTS) {
        warn("feature_flags", format!("the feature flag {name:?} is enabled, but has no effect in this server"));
    }
    for (path, _) in origins.iter() {
        if let Some((_, reason)) = TUNING.iter().find(|(end, _)| path.ends_with(end)) {
            warn(path, format!("{path:?} has no effect: {reason}"));
        }
    }
    // The server still starts, so that the streams which it has keep serving its clients.
    if options.will_extend()
        && let Some(message) = crate::missing_remotes(options)
    {
        let position = origins.first_of(&["leafnodes.remotes", "leafnodes"]).cloned();
        warnings.push(Warning { position, message, fails_check: true });
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::surprises;
    use crate::{ConfigInputs, load_text, unbuilt};

    fn warnings(text: &str) -> Vec<String> {
        let inputs = ConfigInputs { read_file: &|_| Err(std::io::ErrorKind::NotFound.into()), environment: &|_| None };
        let loaded = load_text("a.conf", text.as_bytes(), inputs).expect(text);
        assert_eq!(unbuilt(&loaded.options, &loaded.origins), [], "the server starts with {text}");
        surprises(&loaded.options, &loaded.origins).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn settings_in_blocks_that_have_no_effect_are_named() {
        for (block, setting, end) in [
            ("jetstream {", "meta_compact: 5", "}"),
            ("jetstream {", "meta_compact_size: 5MB", "}"),
            ("jetstream {", "meta_compact_sync: true", "}"),
            ("jetstream {", "max_concurrent_io: 8", "}"),
            ("accounts { A { jetstream {", "cluster_traffic: owner", "} } }"),
            ("ocsp_cache { type: local,", "save_interval: 60", "}"),
        ] {
            let (found, key) = (warnings(&format!("{block}\n{setting}\n{end}")), setting.split(':').next());
            let [warning] = found.as_slice() else { panic!("{setting}: {found:?}") };
            assert!(warning.starts_with("a.conf:2:") && warning.contains("has no effect"), "{warning}");
            assert!(key.is_some_and(|key| warning.contains(key)), "{warning}");
        }
    }

    #[test]
    fn each_warning_names_its_setting_and_place() {
        for (text, start) in [
            ("max_conn: 0", "\"max_connections\" is 0 or negative"),
            ("max_connections: -1", "\"max_connections\" is 0 or negative"),
            ("prof_port: 6060", "\"prof_port\" is enabled, but has no effect"),
            ("prof_block_rate: 1", "\"prof_block_rate\" is enabled, but has no effect"),
            ("feature_flags { js_snapshot_sources: true }", "the feature flag \"js_snapshot_sources\""),
        ] {
            let found = warnings(text);
            assert!(found.len() == 1 && found[0].starts_with(&format!("a.conf:1:1: {start}")), "{found:?}");
        }
        assert!(
            warnings("max_connections: 1, prof_port: 0, feature_flags { js_ack_fc_v2: true, x: false }").is_empty()
        );
    }
}
