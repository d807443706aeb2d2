//! Metrics of JetStream: the server, accounts, streams, consumers, sources and mirrors.

use std::collections::BTreeMap;

use clock::Timestamp;
use go_json::OrderedJson;

use super::exposition::{Exposition, MetricKind};
use super::float;
use crate::jsz::{AccountDetail, Jsz, StreamDetail};
use crate::varz::Varz;

/// The name that stands for all ephemeral consumers of a stream.
const EPHEMERAL: &str = "(ephemeral)";

/// What is counted of a consumer, by its name in the report.
const COUNTS: [(&str, &str); 4] = [
    ("num_ack_pending", "Number of pending acks from a consumer"),
    ("num_redelivered", "Number of redelivered messages from a consumer"),
    ("num_waiting", "Number of inflight fetch requests from a pull consumer"),
    ("num_pending", "Number of pending messages from a consumer"),
];

type OwnedLabels = Vec<(&'static str, String)>;

/// All of a report; what it does not list is left out.
pub(super) fn add(metrics: &mut Exposition, varz: &Varz, jsz: &Jsz) {
    let server_name = varz.identity.server_name.as_str();
    let labels = server_labels(varz, jsz);
    let figures = [
        ("jetstream_disabled", "JetStream disabled or not", if jsz.disabled { 1.0 } else { 0.0 }),
        ("max_memory", "JetStream Max Memory", signed(jsz.config.memory_bytes_max)),
        ("max_storage", "JetStream Max Storage", signed(jsz.config.storage_bytes_max)),
        ("total_streams", "Total number of streams in JetStream", float(jsz.assets.streams)),
        ("total_consumers", "Total number of consumers in JetStream", float(jsz.assets.consumers)),
        ("total_messages", "Total number of stored messages in JetStream", float(jsz.assets.messages)),
        ("total_message_bytes", "Total number of bytes stored in JetStream", float(jsz.assets.bytes)),
    ];
    for (name, help, value) in figures {
        metrics.add(&format!("jetstream_server_{name}"), help, MetricKind::Gauge, &borrowed(&labels), value);
    }
    if let Some(disk) = jsz.disk {
        let labels = [("server_id", varz.identity.server_id.as_str())];
        for (name, help, value) in [
            ("natsrs_disk_free_bytes", "Free space on the disk of the store directory", disk.free_bytes),
            ("natsrs_disk_total_bytes", "Size of the disk of the store directory", disk.total_bytes),
            ("natsrs_disk_free_inodes", "Free inodes on the disk of the store directory", disk.free_inodes),
            (
                "natsrs_disk_total_inodes",
                "Inodes of the disk of the store directory; 0 without a limit",
                disk.total_inodes,
            ),
        ] {
            metrics.add(name, help, MetricKind::Gauge, &labels, float(value));
        }
    }
    // Consumers come last, so that the cap drops them before any account or stream.
    let mut streams = Vec::new();
    for account in &jsz.account_details {
        let labels = add_account(metrics, &labels, account);
        for stream in &account.streams {
            streams.push((stream, add_stream(metrics, server_name, &labels, stream)));
        }
    }
    for (stream, labels) in streams {
        let (ephemeral, lasting): (Vec<_>, Vec<_>) =
            stream.consumer_detail.iter().partition(|consumer| is_ephemeral(consumer));
        for consumer in lasting {
            add_consumer(metrics, server_name, &labels, consumer);
        }
        add_ephemeral(metrics, &labels, &ephemeral);
    }
}

fn server_labels(varz: &Varz, jsz: &Jsz) -> OwnedLabels {
    let meta = jsz.meta_cluster.as_ref();
    let leader = meta.map(|meta| meta.leader.clone()).unwrap_or_default();
    let is_leader = meta.is_none_or(|meta| meta.leader == varz.identity.server_name);
    vec![
        ("server_id", varz.identity.server_id.clone()),
        ("server_name", varz.identity.server_name.clone()),
        ("cluster", meta.map(|meta| meta.name.clone()).unwrap_or_default()),
        ("domain", jsz.config.domain.clone()),
        ("meta_leader", leader),
        ("is_meta_leader", is_leader.to_string()),
    ]
}

fn borrowed(labels: &OwnedLabels) -> Vec<(&str, &str)> {
    labels.iter().map(|(name, value)| (*name, value.as_str())).collect()
}

fn extended<const N: usize>(labels: &OwnedLabels, more: [(&'static str, &str); N]) -> OwnedLabels {
    let more = more.into_iter().map(|(name, value)| (name, value.to_owned()));
    labels.iter().cloned().chain(more).collect()
}

fn add_all(metrics: &mut Exposition, labels: &OwnedLabels, kind: &str, figures: &[(&str, &str, f64)]) {
    metrics.add_whole_asset(&format!("jetstream_{kind}_"), &borrowed(labels), figures);
}

/// Returns the labels of the account.
fn add_account(metrics: &mut Exposition, labels: &OwnedLabels, account: &AccountDetail) -> OwnedLabels {
    let name = account.name.as_str();
    let id = account.id.as_str();
    let labels = extended(labels, [("account", name), ("account_name", name), ("account_id", id)]);
    let stats = &account.stats;
    let figures = [
        ("max_storage", "JetStream Account Max Storage in bytes", float(stats.reserved_storage_bytes)),
        ("max_memory", "JetStream Account Max Memory in bytes", float(stats.reserved_memory_bytes)),
        ("storage_used", "Total number of bytes used by JetStream storage", float(stats.storage_bytes)),
        ("memory_used", "Total number of bytes used by JetStream memory", float(stats.memory_bytes)),
    ];
    add_all(metrics, &labels, "account", &figures);
    labels
}

/// Returns the labels of the stream.
fn add_stream(metrics: &mut Exposition, server_name: &str, labels: &OwnedLabels, stream: &StreamDetail) -> OwnedLabels {
    let (leader, is_leader) = leader(stream.cluster.as_ref(), server_name);
    let labels = extended(
        labels,
        [
            ("stream_name", &stream.name),
            ("stream_leader", leader),
            ("is_stream_leader", is_leader),
            ("stream_raft_group", &stream.stream_raft_group),
        ],
    );
    let state = |name: &str| number(&stream.state, &[name]);
    let mut figures = vec![
        ("total_messages", "Total number of messages from a stream", state("messages")),
        ("total_bytes", "Total stored bytes from a stream", state("bytes")),
        ("first_seq", "First sequence from a stream", state("first_seq")),
        ("last_seq", "Last sequence from a stream", state("last_seq")),
        ("consumer_count", "Total number of consumers from a stream", state("consumer_count")),
        ("subject_count", "Total number of subjects in a stream", state("num_subjects")),
    ];
    if let Some(config) = &stream.config {
        let bytes =
            "The maximum configured storage limit (in bytes) for a JetStream stream. A value of -1 indicates no limit.";
        let messages = "The maximum number of messages allowed in a JetStream stream as per its configuration. \
                        A value of -1 indicates no limit.";
        figures.push(("limit_bytes", bytes, number(config, &["max_bytes"])));
        figures.push(("limit_messages", messages, number(config, &["max_msgs"])));
    }
    add_all(metrics, &labels, "stream", &figures);
    let mut origins: BTreeMap<_, usize> = BTreeMap::new();
    for source in &stream.sources {
        *origins.entry(origin(source)).or_default() += 1;
    }
    for source in &stream.sources {
        // The exporter has no such label, so only the sources that need it get it.
        let is_shared = origins.get(&origin(source)).is_some_and(|count| *count > 1);
        let labels =
            if is_shared { extended(&labels, [("source_filter", &selection(source))]) } else { labels.clone() };
        add_upstream(metrics, &labels, "source", ["source_name", "source_api", "source_deliver"], source);
    }
    if let Some(mirror) = &stream.mirror {
        add_upstream(metrics, &labels, "mirror", ["mirror_name", "mirror_api", "mirror_deliver"], mirror);
    }
    labels
}

/// Returns the name of a source's or mirror's origin, and the prefixes that lead to it.
fn origin(upstream: &OrderedJson) -> [&str; 3] {
    [text(upstream, &["name"]), text(upstream, &["external", "api"]), text(upstream, &["external", "deliver"])]
}

/// Returns what tells sources of one origin apart: a filter, or transforms such as `a.> -> b.>, c.>`.
fn selection(source: &OrderedJson) -> String {
    let Some(OrderedJson::Array(transforms)) = source.get("subject_transforms") else {
        return text(source, &["filter_subject"]).to_owned();
    };
    let shown = transforms.iter().map(|transform| match (text(transform, &["src"]), text(transform, &["dest"])) {
        (filter, "") => filter.to_owned(),
        (filter, destination) => format!("{filter} -> {destination}"),
    });
    shown.collect::<Vec<_>>().join(", ")
}

/// Whether a consumer disappears when it is unused. Its name seldom comes again, and a series by that name neither.
fn is_ephemeral(consumer: &OrderedJson) -> bool {
    consumer.get("config").is_some() && text(consumer, &["config", "durable_name"]).is_empty()
}

/// The sums of a stream's ephemeral consumers, under one name. Sequences have no sum.
fn add_ephemeral(metrics: &mut Exposition, labels: &OwnedLabels, consumers: &[&OrderedJson]) {
    if consumers.is_empty() {
        return;
    }
    let labels = extended(labels, [("consumer_name", EPHEMERAL)]);
    let figures = COUNTS
        .map(|(name, help)| (name, help, consumers.iter().map(|consumer| number(consumer, &[name])).sum::<f64>()));
    add_all(metrics, &labels, "consumer", &figures);
    add_switches(metrics, &labels, consumers);
}

fn add_upstream(
    metrics: &mut Exposition,
    labels: &OwnedLabels,
    kind: &str,
    names: [&'static str; 3],
    upstream: &OrderedJson,
) {
    let values = origin(upstream);
    let labels = extended::<3>(labels, std::array::from_fn(|index| (names[index], values[index])));
    let figures = [
        (format!("{kind}_lag"), format!("Number of messages a stream {kind} is behind"), "lag"),
        (
            format!("{kind}_active_duration_ns"),
            format!("Stream {kind} active duration in nanoseconds (-1 indicates inactive)"),
            "active",
        ),
    ];
    for (name, help, member) in &figures {
        add_all(metrics, &labels, "stream", &[(name, help, number(upstream, &[member]))]);
    }
    let help = format!("Whether a stream {kind} has an error, which the stream's information shows");
    let failing = [(&*format!("{kind}_failing"), &*help, f64::from(upstream.get("error").is_some()))];
    metrics.add_whole_asset("natsrs_stream_", &borrowed(&labels), &failing);
}

fn add_consumer(metrics: &mut Exposition, server_name: &str, labels: &OwnedLabels, consumer: &OrderedJson) {
    let (leader, is_leader) = leader(consumer.get("cluster"), server_name);
    let labels = extended(
        labels,
        [
            ("consumer_name", text(consumer, &["name"])),
            ("consumer_leader", leader),
            ("is_consumer_leader", is_leader),
            ("consumer_desc", text(consumer, &["config", "description"])),
        ],
    );
    let of = |path: &[&str]| number(consumer, path);
    let mut figures = vec![
        ("delivered_consumer_seq", "Latest sequence number of a stream consumer", of(&["delivered", "consumer_seq"])),
        ("delivered_stream_seq", "Latest sequence number of a stream", of(&["delivered", "stream_seq"])),
        ("ack_floor_stream_seq", "Number of ack floor stream seq from a consumer", of(&["ack_floor", "stream_seq"])),
        (
            "ack_floor_consumer_seq",
            "Number of ack floor consumer seq from a consumer",
            of(&["ack_floor", "consumer_seq"]),
        ),
    ];
    figures.extend(COUNTS.map(|(name, help)| (name, help, of(&[name]))));
    if let Some(seconds) = seconds_since(consumer, &["delivered", "last_active"]) {
        figures.push(("last_delivery_seconds", "Seconds since last message delivery to consumer", seconds));
    }
    if let Some(seconds) = seconds_since(consumer, &["ack_floor", "last_active"]) {
        figures.push(("last_ack_seconds", "Seconds since last ack from consumer", seconds));
    }
    add_all(metrics, &labels, "consumer", &figures);
    add_switches(metrics, &labels, &[consumer]);
    add_history(metrics, &labels, consumer);
}

/// Adds what has happened to the messages of a consumer. Most consumers have none of these series.
fn add_history(metrics: &mut Exposition, labels: &OwnedLabels, consumer: &OrderedJson) {
    const TALLIES: [(&str, &str); 5] = [
        ("removed_unread", "Messages that left the stream before their delivery, not by a request"),
        ("timeouts", "Deliveries that were not acknowledged in time"),
        ("late_acks", "Acknowledgements that came after the timeout of their delivery"),
        ("given_up", "Messages that exceeded max_deliver without becoming dead letters"),
        ("dead_letters", "Dead letters that were stored"),
    ];
    let is_recent = |name: &str| {
        let seconds = seconds_since(consumer, &["nats_rs_history", name, "last"]);
        seconds.is_some_and(|seconds| seconds < jetstream_api::history::Tally::PAUSE.as_secs_f64())
    };
    if let Some(age) = seconds_since(consumer, &["nats_rs_history", "oldest_waiting"]) {
        let help = "Age of the next message to deliver; it can be too low while that message is only on disk";
        metrics.add_whole_asset("natsrs_consumer_", &borrowed(labels), &[("oldest_waiting_age_seconds", help, age)]);
    }
    for (name, help) in TALLIES.into_iter().filter(|(name, _)| is_recent(name)) {
        let count = number(consumer, &["nats_rs_history", name, "count"]);
        metrics.add_whole_asset("natsrs_consumer_recent_", &borrowed(labels), &[(name, help, count)]);
    }
}

/// Adds the state of order by key and dead letters, for the consumers that share these labels. Keys are no labels, because
/// publishers choose them without a limit.
fn add_switches(metrics: &mut Exposition, labels: &OwnedLabels, consumers: &[&OrderedJson]) {
    let switched = || consumers.iter().filter(|consumer| consumer.get("nats_rs").is_some());
    if switched().next().is_none() {
        return;
    }
    let sum = |name: &str| switched().map(|consumer| number(consumer, &["nats_rs", name])).sum::<f64>();
    let deliveries = switched().map(|consumer| number(consumer, &["nats_rs", "oldest_key", "deliveries"]));
    let ages = switched().filter_map(|consumer| seconds_since(consumer, &["nats_rs", "oldest_key", "time"]));
    let gauges = [
        ("active_keys", "Keys with an unfinished message, with order by key", sum("active_keys")),
        ("oldest_key_deliveries", "Deliveries of the message of the oldest active key", deliveries.fold(0.0, f64::max)),
        (
            "oldest_key_age_seconds",
            "Age of the message of the oldest active key; 0 on followers",
            ages.fold(0.0, f64::max),
        ),
        ("dead_letters_waiting", "Dead letters whose copies are not stored yet", sum("dying")),
    ];
    metrics.add_whole_asset("natsrs_consumer_", &borrowed(labels), &gauges);
}

/// The leader of a group, and whether it is this server; what has no group is led by whoever has it.
fn leader<'a>(cluster: Option<&'a OrderedJson>, server_name: &str) -> (&'a str, &'static str) {
    let Some(cluster) = cluster else { return ("", "true") };
    let leader = text(cluster, &["leader"]);
    (leader, if leader == server_name { "true" } else { "false" })
}

fn seconds_since(consumer: &OrderedJson, path: &[&str]) -> Option<f64> {
    let last = Timestamp::parse(text(consumer, path))?;
    let told = Timestamp::parse(text(consumer, &["ts"]))?;
    Some(told.since(last).as_secs_f64())
}

fn member<'a>(value: &'a OrderedJson, path: &[&str]) -> Option<&'a OrderedJson> {
    path.iter().try_fold(value, |value, name| value.get(name))
}

fn number(value: &OrderedJson, path: &[&str]) -> f64 {
    member(value, path).and_then(OrderedJson::as_f64).unwrap_or_default()
}

fn text<'a>(value: &'a OrderedJson, path: &[&str]) -> &'a str {
    member(value, path).and_then(OrderedJson::as_str).unwrap_or_default()
}

#[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
const fn signed(count: i64) -> f64 {
    count as f64
}
