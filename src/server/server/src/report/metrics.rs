//! All reports as Prometheus text.

use std::sync::atomic::{AtomicU64, Ordering};

use monitor_api::metrics::{Exposition, MetricDetail, MetricKind, MetricPrefix, MetricsSource, exposition};
use monitor_api::{AccstatzOptions, ConnzOptions, HealthzOptions, Jsz, JszOptions, OrderedJson, SubszOptions};

use super::Reports;
use jetstream_server::ScrubCounts;

impl Reports {
    /// The text for a scraper; series of single accounts, streams and consumers are capped.
    pub(crate) fn metrics(&self, prefix: Option<&MetricPrefix>, detail: MetricDetail, series_max: usize) -> String {
        let mut metrics = self.exposition(detail, series_max);
        let dropped = metrics.dropped();
        if !self.drops_series.swap(dropped > 0, Ordering::Relaxed) && dropped > 0 {
            tracing::warn!(
                "/metrics omits {dropped} series above its limit of {series_max}; raise --max_metrics_series"
            );
        }
        if let Some(prefix) = prefix {
            metrics.rename(prefix);
        }
        metrics.into_text()
    }

    pub(super) fn exposition(&self, detail: MetricDetail, series_max: usize) -> Exposition {
        let mut varz = self.varz();
        // The names that start with `gnatsd_` are those of the official exporter.
        let budget = varz.jetstream.memory_budget.take();
        // Sums over all connections, hence all of them on one page.
        let connz = self.connz(&ConnzOptions { limit: i64::MAX, ..ConnzOptions::default() }).ok();
        let subsz = self.subsz(&SubszOptions::default()).ok();
        let mut jsz = self
            .jsz(&JszOptions {
                accounts: true,
                streams: true,
                consumer: detail != MetricDetail::Streams,
                config: true,
                raft_groups: true,
                disk: true,
                latency: true,
                history: true,
                is_scrape: true,
                limit: -1,
                ..JszOptions::default()
            })
            .ok();
        jsz.iter_mut().for_each(|jsz| detail.select(jsz));
        let routez = self.routez(Default::default());
        let gatewayz = self.gatewayz(&Default::default());
        let leafz = self.leafz(&Default::default());
        let healthz = self.healthz(&HealthzOptions::default());
        let accstatz = self.accstatz(&AccstatzOptions { include_unused: true, ..AccstatzOptions::default() });
        let accounts = self.account_infos();
        let source = MetricsSource {
            connz: connz.as_ref(),
            subsz: subsz.as_ref(),
            routez: Some(&routez),
            gatewayz: Some(&gatewayz),
            leafz: Some(&leafz),
            healthz: Some(&healthz),
            accstatz: Some(&accstatz),
            accounts: &accounts,
            jsz: jsz.as_ref(),
            ..MetricsSource::new(&varz)
        };
        let mut metrics = exposition(&source, series_max);
        let labels = [("server_id", varz.identity.server_id.as_str())];
        #[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
        let faults = threads::fault::reported() as f64;
        let help = "Internal faults; each closed one connection or left one request without a response";
        metrics.add("natsrs_faults", help, MetricKind::Counter, &labels, faults);
        let help = "Whether an operation on a file of JetStream has been under way for more than 2s";
        metrics.add("natsrs_disk_hangs", help, MetricKind::Gauge, &labels, f64::from(disk::hangs()));
        self.add_certificates(&mut metrics, &labels);
        self.add_newcomers(&mut metrics, &labels);
        self.add_symptoms(&mut metrics, &varz.identity.server_id);
        super::rate_waits::add(&self.shared, &mut metrics, &labels);
        #[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
        let withheld = self.shared.published.counters.withheld_messages.load(Ordering::Relaxed) as f64;
        let help = "Messages that were not sent to another server, because it could execute them as requests";
        metrics.add("natsrs_withheld_messages", help, MetricKind::Counter, &labels, withheld);
        if let Some(budget) = &budget {
            add_memory(&mut metrics, &labels, budget);
        }
        if let Some(jetstream) = self.jetstream.get() {
            add_losses(&mut metrics, &labels, jetstream.scrub_counts(), jsz.as_ref());
            jetstream.add_cluster_metrics(&mut metrics, &labels);
        }
        metrics
    }

    /// Of two certificates with the same labels, the one that expires first has the series.
    fn add_certificates(&self, metrics: &mut Exposition, labels: &[(&str, &str)]) {
        let name = "natsrs_certificate_expiry_timestamp_seconds";
        let help = "When a certificate that the server presents or trusts expires, in seconds since 1970";
        for end in &self.configured.load().certificate_ends {
            let is_authority = end.is_authority.to_string();
            let own = [("file", end.file.as_str()), ("subject", &end.subject), ("is_authority", &is_authority)];
            let seconds = end.not_after.since(clock::Timestamp::EPOCH).as_secs_f64();
            metrics.add(name, help, MetricKind::Gauge, &[labels, &own].concat(), seconds);
        }
    }

    #[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
    fn add_newcomers(&self, metrics: &mut Exposition, labels: &[(&str, &str)]) {
        let newcomers = &self.shared.newcomers;
        let name = "natsrs_unauthenticated_connections";
        let help = "Connections that are not authenticated yet";
        metrics.add(name, help, MetricKind::Gauge, labels, newcomers.count() as f64);
        let name = "natsrs_unauthenticated_closed";
        let help = "Connections closed before authentication, to make room for others";
        metrics.add(name, help, MetricKind::Counter, labels, newcomers.closed_total() as f64);
    }
}

#[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
fn add_memory(metrics: &mut Exposition, labels: &[(&str, &str)], budget: &monitor_api::MemoryBudgetVarz) {
    let help = "Memory that the server may use";
    metrics.add("natsrs_memory_budget_bytes", help, MetricKind::Gauge, labels, budget.limit as f64);
    for (name, bytes) in budget.uses() {
        let labels = [labels, &[("use", name)]].concat();
        metrics.add(
            "natsrs_memory_used_bytes",
            "Estimated use of the memory budget",
            MetricKind::Gauge,
            &labels,
            bytes as f64,
        );
    }
}

/// What damage on disk has taken, by stream where it has, and what was done to find it.
#[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
fn add_losses(metrics: &mut Exposition, labels: &[(&str, &str)], counts: &ScrubCounts, jsz: Option<&Jsz>) {
    let count = |counter: &AtomicU64| counter.load(Ordering::Relaxed) as f64;
    let counters = [
        ("scrubbed_bytes", "Bytes of stores verified in the background", count(&counts.bytes)),
        ("scrub_rounds", "Number of times all stores were verified in the background", count(&counts.rounds)),
        ("mended_blocks", "Blocks damaged on disk that were rewritten from memory", count(&counts.mended)),
        ("unreadable_reads", "Reads of JetStream's files that met unreadable sectors", disk::unreadable_reads() as f64),
    ];
    for (name, help, value) in counters {
        metrics.add(&format!("natsrs_{name}"), help, MetricKind::Counter, labels, value);
    }
    let Some(jsz) = jsz else { return };
    let kinds = [
        ("lost_messages", "Messages lost to disk damage"),
        ("lost_bytes", "Damaged bytes on disk that contained no message"),
        ("store_faults", "Blocks that cannot be read, and damaged files of consumers and sources"),
    ];
    let mut sums = [0.0; 3];
    let accounts = jsz.account_details.iter();
    for (account, stream) in accounts.flat_map(|account| account.streams.iter().map(move |stream| (account, stream))) {
        let Some(lost) = stream.state.get("lost") else { continue };
        let count = |name| match lost.get(name) {
            Some(OrderedJson::Array(items)) => items.len() as f64,
            _ => 0.0,
        };
        let number = |name| lost.get(name).and_then(OrderedJson::as_f64).unwrap_or_default();
        let found = [count("msgs") + number("omitted"), number("bytes"), count("faults")];
        let mut labels = labels.to_vec();
        labels.extend([("account", account.name.as_str()), ("stream_name", stream.name.as_str())]);
        for ((kind, help), (value, sum)) in kinds.iter().zip(found.iter().zip(&mut sums)) {
            metrics.add(&format!("natsrs_stream_{kind}"), help, MetricKind::Gauge, &labels, *value);
            *sum += value;
        }
    }
    for ((kind, help), sum) in kinds.iter().zip(sums) {
        metrics.add(&format!("natsrs_{kind}"), help, MetricKind::Gauge, labels, sum);
    }
}
