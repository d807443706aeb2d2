//! The metrics of connections that wait for a rate.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use monitor_api::metrics::{Exposition, MetricKind};

use crate::shared::Shared;

pub(super) fn add(shared: &Shared, metrics: &mut Exposition, labels: &[(&str, &str)]) {
    for entry in shared.published.view().accounts.values() {
        let waited = entry.state.throttle.waited();
        if !waited.is_zero() {
            let labels = [labels, &[("account", entry.state.name.as_str())]].concat();
            let help = "Time that connections have waited for the rates of their users and accounts";
            metrics.add_asset("natsrs_rate_wait_seconds", help, MetricKind::Counter, &labels, waited.as_secs_f64());
        }
    }
    let mut waiting = BTreeMap::new();
    for connection in shared.account_connections() {
        if connection.counters.is_rate_limited.load(Ordering::Relaxed) {
            let details = connection.details();
            let account = details.account.map(|account| account.name.to_string()).unwrap_or_default();
            *waiting.entry((account, details.user)).or_insert(0.0) += 1.0;
        }
    }
    for ((account, user), count) in &waiting {
        let labels = [labels, &[("account", account.as_str()), ("user", user.as_str())]].concat();
        let help = "Connections that wait for the rate of their user or account";
        metrics.add_asset("natsrs_rate_limited_connections", help, MetricKind::Gauge, &labels, *count);
    }
}
