//! The alert rules and the dashboard, as Prometheus feeds them with and without the Helm values.

use std::collections::BTreeSet;
use std::fs;

use serde_json::json;
use support::{Cluster, Implementation, Server, retry};

/// The starts of the names that a query can have.
const PREFIXES: [&str; 4] = ["natsrs_", "gnatsd_", "jetstream_", "nats_"];

fn shipped(path: &str) -> String {
    fs::read_to_string(format!("{}/../{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// Returns each selector of the rules and panels as the names that it matches.
fn selectors() -> Vec<Vec<String>> {
    let dashboard = shipped("configs/grafana-dashboard.json");
    serde_json::from_str::<serde_json::Value>(&dashboard).unwrap();
    let queries = shipped("configs/prometheus-alerts.yaml") + &dashboard;
    let mut selectors = Vec::new();
    for pattern in queries.split("__name__=~").skip(1) {
        let (prefixes, rest) = pattern.split_once('(').unwrap().1.split_once(')').unwrap();
        let (end, _) = rest.split_once(['"', '\\']).unwrap();
        selectors.push(prefixes.split('|').map(|prefix| format!("{prefix}{end}")).collect());
    }
    let words = queries.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    let names = words.filter(|word| PREFIXES.iter().any(|prefix| word.starts_with(prefix)));
    // That one comes from `server check exporter`.
    let names = names.filter(|name| *name != "natsrs_finding");
    selectors.extend(names.map(|name| vec![name.to_owned()]));
    selectors
}

fn scraped(server: &Server, query: &str) -> BTreeSet<String> {
    let text = server.monitor(&format!("/metrics?{query}")).unwrap().text();
    text.lines().filter_map(|line| line.split_once('{')).map(|(name, _)| name.to_owned()).collect()
}

#[test]
fn rules_and_panels_find_their_metrics_with_and_without_the_helm_values() {
    let values = shipped("packaging/kubernetes/values.yaml");
    let annotations = values.lines().filter_map(|line| line.trim().strip_prefix("prometheus.io/param_"));
    let of_the_values = annotations.map(|line| line.replace(": ", "=")).collect::<Vec<_>>().join("&");

    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    cluster.create_stream(&json!({"name": "M", "mirror": {"name": "S"}, "num_replicas": 3})).unwrap();
    let metadata = json!({"nats-rs.dead_letter": "term"});
    let config = json!({"durable_name": "c", "ack_policy": "explicit", "max_deliver": 2, "metadata": metadata});
    cluster.api("CONSUMER.CREATE.S.c", &json!({"stream_name": "S", "config": config})).unwrap();

    for query in ["", &of_the_values] {
        let found = retry("all metrics", || {
            let names: BTreeSet<_> = (0..3).flat_map(|index| scraped(cluster.server(index), query)).collect();
            let mut missing = selectors();
            missing.retain(|selector| !selector.iter().any(|name| names.contains(name)));
            Ok(missing.is_empty().then_some(()).ok_or(format!("/metrics?{query} lacks {missing:?}"))?)
        });
        found.unwrap();
    }
}
