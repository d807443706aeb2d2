//! Compares what our servers and nats-server do in the same scenario. `docs/reference/differences-reference.md` lists the
//! exceptions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::path::Path;
use std::{fs, thread};

use serde_json::Value;
use support::matches_pattern;

use crate::links::network::{Network, run};

/// Keys whose values differ from run to run. Only their presence is compared.
const MASKED: &str = "server_id remote_id id cid rid gwid client_id now time ts start last_activity uptime idle port \
    cluster_port nonce xkey go seq mem cpu update_time pending pending_size pending_bytes sid";

/// Keys that depend on timing or on the build.
const IGNORED: &str = "rtt git_commit implementation implementation_version";

/// Values by path. The elements of a list share one path.
#[derive(Default)]
pub struct Observations(BTreeMap<String, Vec<String>>);

impl Observations {
    pub fn add(&mut self, path: &str, text: String) {
        let values = self.0.entry(path.into()).or_default();
        values.push(text);
        values.sort();
    }

    /// Adds every key of `value`. `masked` names further keys whose values differ from run to run.
    pub fn add_json(&mut self, network: &Network, path: &str, value: &Value, masked: &str) {
        match value {
            Value::Object(members) if !members.is_empty() => {
                for (key, member) in members {
                    let is_in = |list: &str| list.split_whitespace().any(|word| word == key);
                    if is_in(MASKED) || is_in(masked) {
                        self.add(&format!("{path}.{key}"), "present".into());
                    } else if !is_in(IGNORED) {
                        self.add_json(network, &format!("{path}.{key}"), member, masked);
                    }
                }
            }
            Value::Array(items) if !items.is_empty() => {
                items.iter().for_each(|item| self.add_json(network, &format!("{path}[]"), item, masked));
            }
            Value::String(text) if text.len() == 56 && text.starts_with('N') => self.add(path, "a server ID".into()),
            Value::String(text) => {
                let random = ["$LDS.", "_GR_.", "_R_."].into_iter().find(|prefix| text.starts_with(prefix));
                self.add(path, format!("'{}'", network.name_addresses(random.unwrap_or(text))));
            }
            other => self.add(path, other.to_string()),
        }
    }

    /// Returns a line for each path that differs and is not listed as `links.PATH`, where `*` stands for any text.
    pub fn differences(&self, reference: &Self) -> Vec<String> {
        let list = fs::read_to_string(
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/differences-reference.md"),
        )
        .unwrap();
        let ids = list.lines().filter_map(|line| line.split('|').nth(1)).flat_map(|cell| cell.split('`'));
        let intended: Vec<&str> = ids.filter_map(|id| id.strip_prefix("links.")).collect();
        let paths: BTreeSet<&String> = self.0.keys().chain(reference.0.keys()).collect();
        let shown = |side: &Self, path: &str| side.0.get(path).map_or("nothing".into(), |values| values.join(", "));
        paths
            .into_iter()
            .filter(|path| self.0.get(*path) != reference.0.get(*path))
            .filter(|path| !intended.iter().any(|pattern| matches_pattern(pattern, path)))
            .map(|path| format!("{path}: {} / nats-server: {}", shown(self, path), shown(reference, path)))
            .collect()
    }
}

/// Runs `observe` for each mix and case, and again with nats-server only.
pub fn compare<C: Copy + Debug + Send + Sync>(
    mixes: &[&str],
    cases: &[C],
    observe: impl Fn(&Network, C) -> Observations + Sync,
) {
    run(mixes, cases, |network, case| {
        let differences = thread::scope(|scope| {
            let reference = scope.spawn(|| observe(&Network::new("go"), case));
            observe(network, case).differences(&reference.join().expect("the scenario works with nats-server"))
        });
        assert!(differences.is_empty(), "{}", differences.join("\n"));
    });
}
