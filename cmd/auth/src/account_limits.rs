//! The flags of `auth account add` and `edit`.

use cmd_base::error::CommandError;
use serde_json::{Value, json};

use crate::Result;
use crate::claims::{Labels, Permissions, count, entries, field, set, size};

/// Limits and other settings of an account.
#[derive(Debug, clap::Args)]
pub(crate) struct Settings {
    #[command(flatten)]
    labels: Labels,
    /// Maximum number of clients; for all limits, -1 means none
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    connections: Option<i64>,
    /// Maximum number of leafnodes
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    leafnodes: Option<i64>,
    /// Maximum number of subscriptions of a connection
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    subscriptions: Option<i64>,
    /// Maximum size of a message
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    payload: Option<i64>,
    /// Maximum number of imports
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    imports: Option<i64>,
    /// Maximum number of exports
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    exports: Option<i64>,
    /// Accept bearer users
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    bearer: Option<bool>,
    /// Subject for traces of messages with a sampled traceparent header; '' turns them off
    #[arg(long, value_name = "SUBJECT")]
    trace_subject: Option<String>,
    /// Percentage of these messages that are traced
    #[arg(long, value_name = "PERCENT", requires = "trace_subject", value_parser = clap::value_parser!(u8).range(1..=100))]
    trace_sampling: Option<u8>,
    #[command(flatten, next_help_heading = "JetStream")]
    jetstream: JetStream,
    #[command(flatten, next_help_heading = "Permissions of users that have none")]
    defaults_of_users: Permissions,
}

#[derive(Debug, clap::Args)]
struct JetStream {
    /// Enable JetStream, without limits unless --js-disk or --js-memory is set; or disable it
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    jetstream: Option<bool>,
    /// Disk space for streams; this or --js-memory enables JetStream
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    js_disk: Option<i64>,
    /// Memory for streams
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    js_memory: Option<i64>,
    /// Maximum number of streams
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    js_streams: Option<i64>,
    /// Maximum number of consumers
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    js_consumers: Option<i64>,
    /// Maximum size of one stream on disk
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    js_disk_stream: Option<i64>,
    /// Maximum size of one stream in memory
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    js_memory_stream: Option<i64>,
    /// Maximum number of unacknowledged messages of a consumer
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true, value_parser = count())]
    js_max_pending: Option<i64>,
    /// Require a maximum size of each stream
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    js_stream_size_required: Option<bool>,
    /// Apply these flags to streams with this number of replicas
    #[arg(long, value_name = "REPLICAS", value_parser = clap::value_parser!(u8).range(1..=5))]
    js_tier: Option<u8>,
    /// Account that carries the replication of streams
    #[arg(long, value_name = "ACCOUNT", value_parser = ["system", "owner"])]
    js_cluster_traffic: Option<String>,
}

impl Settings {
    pub(crate) fn apply(&self, claims: &mut Value) -> Result {
        self.labels.apply(claims);
        let body = &mut claims["nats"];
        self.defaults_of_users.apply(&mut body["default_permissions"]);
        let sampling = self.trace_sampling.unwrap_or(100);
        let trace = |subject: &String| (!subject.is_empty()).then(|| json!({ "dest": subject, "sampling": sampling }));
        set(body, "trace", self.trace_subject.as_ref().map(trace));
        set(body, "cluster_traffic", self.jetstream.js_cluster_traffic.as_deref());
        let limits = &mut body["limits"];
        for (name, value) in [
            ("conn", self.connections),
            ("leaf", self.leafnodes),
            ("subs", self.subscriptions),
            ("payload", self.payload),
            ("imports", self.imports),
            ("exports", self.exports),
        ] {
            set(limits, name, value);
        }
        set(limits, "disallow_bearer", self.bearer.map(|is_allowed| !is_allowed));
        self.jetstream.apply(limits)
    }
}

impl JetStream {
    fn apply(&self, limits: &mut Value) -> Result {
        let numbers = [
            ("disk_storage", self.js_disk),
            ("mem_storage", self.js_memory),
            ("streams", self.js_streams),
            ("consumer", self.js_consumers),
            ("disk_max_stream_bytes", self.js_disk_stream),
            ("mem_max_stream_bytes", self.js_memory_stream),
            ("max_ack_pending", self.js_max_pending),
        ];
        let is_set = |limits: &Value, name: &str| limits[name].as_i64().is_some_and(|limit| limit != 0);
        let tier = self.js_tier.map(|replicas| format!("R{replicas}"));
        if self.jetstream == Some(false) {
            let (parent, names) = match &tier {
                Some(tier) => (field(limits, "tiered_limits"), vec![tier.as_str()]),
                None => {
                    (limits, [&numbers.map(|(name, _)| name)[..], &["max_bytes_required", "tiered_limits"]].concat())
                }
            };
            if let Some(fields) = parent.as_object_mut() {
                fields.retain(|name, _| !names.contains(&name.as_str()));
            }
            return Ok(());
        }
        let own = match &tier {
            Some(tier) => field(field(limits, "tiered_limits"), tier),
            None => &mut *limits,
        };
        for (name, value) in numbers {
            set(own, name, value);
        }
        set(own, "max_bytes_required", self.js_stream_size_required);
        if self.jetstream == Some(true) && !is_set(own, "disk_storage") && !is_set(own, "mem_storage") {
            set(own, "disk_storage", Some(-1));
            set(own, "mem_storage", Some(-1));
        }
        if entries(&limits["tiered_limits"]).next().is_some() && numbers.iter().any(|(name, _)| is_set(limits, name)) {
            return Err(CommandError::usage("an account cannot have JetStream limits both with and without --js-tier")
                .hint("remove the earlier limits with --jetstream=false"));
        }
        Ok(())
    }
}
