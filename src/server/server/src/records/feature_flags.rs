//! The feature flags that `/varz` and the server block of events show.

use std::collections::BTreeMap;

use options::Options;

/// Optional features of JetStream that configurations may name, and whether they are on by themselves.
///
/// Source: NATS documentation, "Configuring NATS Server": feature flags.
const FEATURE_FLAGS: [(&str, bool); 4] = [
    ("js_ack_fc_v2", false),
    ("js_api_reply_v2", false),
    ("js_raft_delete_range", true),
    ("js_snapshot_sources", false),
];

/// Those that are known, as the configuration has them.
pub(crate) fn feature_flags(options: &Options) -> BTreeMap<String, bool> {
    let configured = &options.server.feature_flags;
    FEATURE_FLAGS.into_iter().map(|(name, is_on)| (name.to_owned(), *configured.get(name).unwrap_or(&is_on))).collect()
}
