//! Valid settings that do not do what their names suggest.

use account::{Export, ExportKind, ResponseKind};
use subject::overlap::filters_overlap;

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
    let system = options.system_account();
    for account in options.accounts.accounts.iter().filter(|account| Some(&account.name) != system.as_ref()) {
        for (at, export) in single_pull_exports(&account.exports) {
            let message = format!(
                "the export {:?} allows one response for each request, so a pull request of another account gets only its first \
                 message; add \"response_type: stream\"",
                export.subject
            );
            warn(&format!("accounts.{}.exports.{at}", account.name), message);
        }
    }
    // It is no error of `validate`, which also judges reloads: a server that runs can do without its routes.
    if options.lacks_jetstream_routes() {
        let message = "JetStream cluster requires configured routes, or the server cannot start; list the servers of the cluster \
                       in cluster.routes";
        let position = origins.first_of(&["cluster", "gateway"]).cloned();
        warnings.push(Warning { position, message: message.to_owned(), fails_check: true });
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

/// Returns the exports of an account that give a pull request only one response, with their indexes.
fn single_pull_exports(exports: &[Export]) -> Vec<(usize, &Export)> {
    // Workers can import that one instead.
    if exports.iter().filter_map(pull_responses).any(|kind| kind != ResponseKind::Singleton) {
        return Vec::new();
    }
    let mut found: Vec<_> = exports.iter().enumerate().filter(|(_, export)| pull_responses(export).is_some()).collect();
    // Mirrors and sources need this export too, and they neither pull nor acknowledge.
    if !exports.iter().any(|export| export.subject.starts_with("$JS.ACK.")) {
        found.retain(|(_, export)| !export.subject.ends_with(".API.CONSUMER.>"));
    }
    found
}

/// Returns the kind of responses of an export of the JetStream API, if it includes pull requests.
fn pull_responses(export: &Export) -> Option<ResponseKind> {
    let ExportKind::Service(service) = &export.kind else { return None };
    let rest = export.subject.strip_prefix("$JS.")?;
    let without_domain = match rest.split_once('.') {
        Some((_, api)) if api.starts_with("API.") => api,
        Some(_) | None => rest,
    };
    filters_overlap(without_domain, "API.CONSUMER.MSG.NEXT.*.*").then_some(service.response)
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
    fn an_export_of_pull_requests_needs_a_stream_of_responses() {
        let of = |exports: &str| warnings(&format!("accounts {{ A {{ exports: [\n{exports}] }} }}"));
        for subject in ["$JS.API.>", "$JS.>", "$JS.hub.API.>", "$JS.API.CONSUMER.MSG.NEXT.S.C"] {
            let found = of(&format!("{{service: {subject:?}}}"));
            assert!(found.len() == 1 && found[0].starts_with("a.conf:2:") && found[0].contains(subject), "{found:?}");
            assert_eq!(of(&format!("{{service: {subject:?}, response_type: stream}}")), [""; 0]);
        }
        for subject in
            [">", "$JS.ACK.>", "$JS.FC.>", "$JS.API.STREAM.>", "$JS.API.CONSUMER.>", "$JS.API.CONSUMER.INFO.>"]
        {
            assert_eq!(of(&format!("{{service: {subject:?}}}")), [""; 0]);
        }
        assert_eq!(of(r#"{service: "$JS.API.CONSUMER.>"}, {service: "$JS.ACK.>"}"#).len(), 1);
        let both = r#"{service: "$JS.API.>"}, {service: "$JS.API.CONSUMER.MSG.NEXT.>", response_type: stream}"#;
        assert_eq!(of(both), [""; 0]);
    }

    #[test]
    fn a_jetstream_cluster_needs_routes() {
        for peers in ["cluster { name: C, port: 1 }", "gateway { name: C, port: 1 }"] {
            let found = warnings(&format!("jetstream: true\n{peers}"));
            assert!(found.len() == 1 && found[0].starts_with("a.conf:2:") && found[0].contains("routes"), "{found:?}");
            assert_eq!(warnings(peers), [""; 0]);
        }
        assert_eq!(warnings("jetstream: true\ncluster { name: C, port: 1, routes: [\"nats://a:1\"] }"), [""; 0]);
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
