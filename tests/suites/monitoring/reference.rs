//! Generates `docs/reference/metrics.md` from the text of `/metrics`, the table of `docs/reference/symptoms.md`, and the findings
//! of `docs/reference/doctor.md`. `UPDATE_GOLDEN=1` rewrites the pages.
//!
//! Many metrics appear only with a feature or while they are not 0. So recorded reports that have every field supply those
//! that come from reports, and running servers supply the rest.

use std::collections::BTreeMap;
use std::fs;

use client::diagnosis::Problem;
use monitor_api::metrics::{DEFAULT_ASSET_SERIES_MAX, MetricsSource, exposition};
use monitor_api::{Accountz, Symptom, Threshold, Varz};
use serde::de::DeserializeOwned;
use serde_json::json;
use support::{Client, Cluster, Implementation, Launch, Server, retry};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/metrics.md");
const SYMPTOMS_PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/symptoms.md");
const DOCTOR_PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/doctor.md");

/// The text before this line is written by hand.
const MARKER: &str = "<!-- The rest is generated: UPDATE_GOLDEN=1 ./tests/run -- reference_is_current -->\n";

/// Names that continue with a path or a server name, and the placeholder for it.
const OPEN_NAMES: [(&str, &str); 2] =
    [("gnatsd_varz_http_req_stats", "PATH"), ("gnatsd_varz_jetstream_meta_format_levels_servers", "SERVER")];

#[derive(Default)]
struct Metric {
    kind: String,
    help: String,
    labels: Vec<String>,
}

type Metrics = BTreeMap<String, Metric>;

/// Returns the name of the metric that a series belongs to.
fn family<'a>(metrics: &Metrics, series: &'a str) -> &'a str {
    let name = ["_bucket", "_sum", "_count"].iter().find_map(|suffix| series.strip_suffix(suffix));
    name.filter(|name| metrics.get(*name).is_some_and(|metric| metric.kind == "histogram")).unwrap_or(series)
}

fn metric<'a>(metrics: &'a mut Metrics, name: &str) -> &'a mut Metric {
    let open = OPEN_NAMES.iter().find(|(start, _)| name.starts_with(start));
    metrics.entry(open.map_or_else(|| name.to_owned(), |(start, rest)| format!("{start}_{rest}"))).or_default()
}

/// Adds the metrics of one response. No label in this test has a quote in its value.
fn add(metrics: &mut Metrics, text: &str) {
    for line in text.lines() {
        if let Some((name, help)) = line.strip_prefix("# HELP ").and_then(|rest| rest.split_once(' ')) {
            // Most help texts of the exporter only repeat a part of the name.
            let help = if name.contains(help) { "" } else { help };
            metric(metrics, name).help = help.to_owned();
        } else if let Some((name, kind)) = line.strip_prefix("# TYPE ").and_then(|rest| rest.split_once(' ')) {
            metric(metrics, name).kind = kind.to_owned();
        } else if let Some((name, rest)) = line.split_once('{') {
            let name = family(metrics, name);
            let labels = &mut metric(metrics, name).labels;
            for label in rest.split('"').step_by(2).filter_map(|part| part.trim_start_matches(',').strip_suffix('=')) {
                if !labels.iter().any(|known| known == label) {
                    labels.push(label.to_owned());
                }
            }
        }
    }
}

fn recorded<T: DeserializeOwned>(name: &str) -> T {
    let path = format!("{}/../src/wire/monitor-api/testdata/{name}.json", env!("CARGO_MANIFEST_DIR"));
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

/// A report with the numbers that `/varz` leaves out while they are 0.
fn optional_numbers() -> Varz {
    let limits = json!({
        "max_request_batch": 1, "max_ack_pending": 1, "max_ha_assets": 1, "max_duplicate_window": 1,
        "max_batch_inflight_per_stream": 1, "max_batch_inflight_total": 1, "max_batch_size": 1, "max_batch_timeout": 1,
    });
    let jetstream = json!({
        "config": { "domain": "d" }, "stats": { "api": { "inflight": 1 } }, "limits": limits,
        "meta": { "format_levels": { "cluster": 1, "servers": { "a": 1 } } },
    });
    serde_json::from_value(json!({
        "max_subscriptions": 1, "jetstream": jetstream,
        "cluster": { "write_deadline": 1 }, "gateway": { "write_deadline": 1 },
        "mqtt": { "port": 1, "auth_timeout": 1, "tls_timeout": 1, "ack_wait": 1, "max_ack_pending": 1 },
        "websocket": { "port": 1, "auth_timeout": 1, "handshake_timeout": 1 },
    }))
    .unwrap()
}

fn add_recorded(metrics: &mut Metrics) {
    let accounts = [*recorded::<Accountz>("accountz_system").account_detail.unwrap()];
    let (gatewayz, mut leafz) = (recorded("gatewayz_detail"), recorded::<monitor_api::Leafz>("leafz_subs"));
    // The server asks for no lists of subscriptions.
    leafz.leafs.iter_mut().for_each(|leaf| leaf.activity.subscriptions_list.clear());
    let reports =
        [(recorded("varz_cluster"), "jsz_all_1"), (optional_numbers(), "jsz_all_2"), (Varz::default(), "jsz_all_3")];
    for (varz, jsz) in reports {
        let mut jsz = recorded(jsz);
        add_history(&mut jsz);
        let source = MetricsSource {
            gatewayz: Some(&gatewayz),
            leafz: Some(&leafz),
            accounts: &accounts,
            jsz: Some(&jsz),
            ..MetricsSource::new(&varz)
        };
        add(metrics, &exposition(&source, DEFAULT_ASSET_SERIES_MAX).into_text());
    }
}

/// Gives each consumer one event of each kind.
fn add_history(jsz: &mut monitor_api::Jsz) {
    let streams = jsz.account_details.iter_mut().flat_map(|account| &mut account.streams);
    for consumer in streams.flat_map(|stream| &mut stream.consumer_detail) {
        let mut value = serde_json::to_value(&*consumer).unwrap();
        for kind in ["removed_unread", "timeouts", "late_acks", "given_up", "dead_letters"] {
            value["nats_rs_history"][kind] = serde_json::json!({"count": 1, "last": value["ts"]});
        }
        value["nats_rs_history"]["oldest_waiting"] = value["ts"].clone();
        *consumer = serde_json::from_str(&value.to_string()).unwrap();
    }
}

/// Adds the metrics of a server, once it has the one called `name`.
fn add_running(metrics: &mut Metrics, server: &Server, name: &str) {
    let scraped = retry(name, || {
        let text = server.monitor("/metrics")?.text();
        Ok(text.contains(name).then_some(text).ok_or("it is missing")?)
    });
    add(metrics, &scraped.unwrap());
}

/// Starts a server whose stream has a damaged message, and a consumer with order by key.
fn damaged_server() -> Server {
    let config = "http: 127.0.0.1:@HTTP_PORT@\njetstream: { store_dir: \"@DIR@/js\" }";
    let launch = Launch::new(Implementation::NatsRs).config(config).argument("--scrub_interval").argument("100ms");
    let mut server = launch.start().unwrap();
    let mut client = Client::connect_with(server.address(), "").unwrap();
    client.api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["s"] })).unwrap();
    let config =
        json!({ "durable_name": "c", "ack_policy": "explicit", "metadata": { "nats-rs.order_by": "subject" } });
    client.api("CONSUMER.CREATE.S.c", &json!({ "stream_name": "S", "config": config })).unwrap();
    for payload in ["first", "second", "third"] {
        client.request("s", &[], payload.as_bytes()).unwrap();
    }
    server.stop().unwrap();
    let path = server.folder().join("js/jetstream/$G/streams/S/msgs/1.blk");
    let mut block = fs::read(&path).unwrap();
    let at = block.windows(6).position(|bytes| bytes == b"second").unwrap();
    block[at] ^= 1;
    fs::write(path, block).unwrap();
    server.restart().unwrap();
    Client::connect_with(server.address(), "").unwrap().request("nobody", &[], b"").unwrap();
    server
}

fn add_rate_limited(metrics: &mut Metrics) {
    let config = "http: 127.0.0.1:@HTTP_PORT@\nauthorization { users: [{ user: u, password: u, limits { msgs_per_second: 2 } }] }";
    let server = Launch::new(Implementation::NatsRs).config(config).start().unwrap();
    let mut client = Client::connect(server.address(), "u").unwrap();
    client.peer().send("PUB a 0\r\n\r\n".repeat(1000)).unwrap();
    add_running(metrics, &server, "natsrs_rate_limited_connections");
    add_running(metrics, &server, "natsrs_rate_wait_seconds");
}

fn add_certificate(metrics: &mut Metrics) {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/suites/tools/cli/certificates");
    let tls = format!("tls {{ cert_file: \"{folder}/server.pem\", key_file: \"{folder}/server-key.pem\" }}");
    let config = format!("http: 127.0.0.1:@HTTP_PORT@\n{tls}");
    let server = Launch::new(Implementation::NatsRs).config(&config).start().unwrap();
    add_running(metrics, &server, "natsrs_certificate_expiry_timestamp_seconds");
}

/// The start that a metric shares with the others of its section.
fn prefix(name: &str) -> &str {
    let words = if name.starts_with("natsrs_") { 1 } else { 2 };
    name.match_indices('_').nth(words - 1).map_or(name, |(end, _)| &name[..end])
}

fn quoted<'a>(labels: impl Iterator<Item = &'a String>) -> String {
    labels.map(|label| format!("`{label}`")).collect::<Vec<_>>().join(", ")
}

fn sections(metrics: &Metrics) -> String {
    let mut all: Vec<_> = metrics.iter().collect();
    all.sort_by_key(|(name, _)| (prefix(name) != "natsrs", !name.starts_with("jetstream_")));
    let mut text = String::new();
    for section in all.chunk_by(|a, b| prefix(a.0) == prefix(b.0)) {
        let (name, first) = section[0];
        let is_shared = |label: &&String| section.iter().all(|(_, metric)| metric.labels.contains(label));
        text += &format!("\n## `{}_*`\n\nLabels: {}.\n\n", prefix(name), quoted(first.labels.iter().filter(is_shared)));
        text += "| Metric | Type | Further labels | Help |\n|---|---|---|---|\n";
        for (name, Metric { kind, help, labels }) in section {
            let labels = quoted(labels.iter().filter(|label| !is_shared(label)));
            text += &format!("| `{name}` | {kind} | {labels} | {help} |\n");
        }
    }
    text
}

#[test]
fn the_metrics_reference_is_current() {
    let mut metrics = Metrics::new();
    add_recorded(&mut metrics);
    add_rate_limited(&mut metrics);
    add_certificate(&mut metrics);
    add_running(&mut metrics, &damaged_server(), "natsrs_stream_lost_messages");
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    add_running(&mut metrics, cluster.server(0), "natsrs_replica_lag_bytes");
    check_page(PAGE, &sections(&metrics));
}

fn check_page(path: &str, generated: &str) {
    let page = fs::read_to_string(path).unwrap();
    let (head, _) = page.split_once(MARKER).expect("the page has the marker");
    let current = format!("{head}{MARKER}{generated}");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(path, &current).unwrap();
    } else {
        let missing: Vec<_> = current.lines().filter(|line| !page.contains(line)).collect();
        assert!(page == current, "{path} is not current; it lacks {missing:#?}. {MARKER}");
    }
}

#[test]
fn the_symptoms_reference_is_current() {
    let cell = |threshold: Option<Threshold>| {
        let Some(Threshold { count, seconds, peak, age_max, .. }) = threshold else { return String::new() };
        let seconds = if seconds > 0 { format!(" in {seconds} s") } else { String::new() };
        let peak = if peak > 0 { format!(", {peak}/s") } else { String::new() };
        format!("{count}{seconds}{peak}; {} s", age_max.as_secs())
    };
    let mut table = "\n| Reason | Notice | Warning | What happens |\n|---|---|---|---|\n".to_owned();
    for report in Symptom::ALL.iter().map(|symptom| symptom.report(Vec::new())) {
        table += &format!(
            "| `{}` | {} | {} | {} |\n",
            report.reason,
            cell(report.notice),
            cell(report.warning),
            report.summary
        );
    }
    check_page(SYMPTOMS_PAGE, &table);
}

#[test]
fn the_doctor_reference_is_current() {
    let mut problems: Vec<Problem> = Problem::all().collect();
    problems.sort_by_key(|problem| problem.rule);
    let mut text = String::new();
    for of_rule in problems.chunk_by(|a, b| a.rule == b.rule) {
        let rule = json!(of_rule[0].rule);
        text += &format!("\n### `{}`\n", rule.as_str().unwrap());
        for problem in of_rule {
            text += &format!("\n#### {}\n\n", problem.title);
            for line in problem.description {
                text += &format!("{}\n", line.trim());
            }
            if !problem.cause.is_empty() {
                text += &format!("The cause is `{}`.\n", problem.cause);
            }
            if !problem.advice.is_empty() {
                text += &format!("\n> {}\n", problem.advice);
            }
            if !problem.page.is_empty() {
                text += &format!("\n[Details](../{})\n", problem.page);
            }
        }
    }
    check_page(DOCTOR_PAGE, &text);
}

#[test]
fn a_flag_limits_the_series_and_the_log_says_so() {
    let launch = Launch::new(Implementation::NatsRs).config("http: 127.0.0.1:@HTTP_PORT@");
    let server = launch.argument("--max_metrics_series=1").start().unwrap();
    let text = server.monitor("/metrics").unwrap().text();
    let dropped = text.lines().find(|line| line.starts_with("natsrs_metrics_series_dropped{")).unwrap();
    assert!(!dropped.ends_with(" 0"), "{dropped}");
    server.wait_for_log("raise --max_metrics_series").unwrap();
}
