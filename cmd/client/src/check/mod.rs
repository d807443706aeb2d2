//! Checks for monitoring systems: their findings, thresholds, and the forms that plugins speak.
//!
//! Owns the Nagios line, the Prometheus text and the JSON of a check, and the judgement of measured values. It
//! measures nothing itself.
//!
//! Source: Monitoring Plugins Development Guidelines (states, performance data); Prometheus text exposition format.

mod finding_series;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use clock::{Timestamp, format_duration};
use monitor_api::Varz;
use serde::{Serialize, Serializer};

use crate::health::judge_expiry;

/// The state of a checked thing, with the exit status of plugins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum CheckStatus {
    /// As it should be.
    Ok,
    /// Worth a look.
    Warning,
    /// Broken.
    Critical,
}

impl CheckStatus {
    /// Returns the state of the worse limit that is reached.
    pub fn by_limits<T>(warning: T, critical: T, is_reached: impl Fn(T) -> bool) -> Self {
        if is_reached(critical) {
            Self::Critical
        } else if is_reached(warning) {
            Self::Warning
        } else {
            Self::Ok
        }
    }

    /// The exit status of a plugin.
    pub const fn exit_status(self) -> u8 {
        match self {
            Self::Ok => 0,
            Self::Warning => 1,
            Self::Critical => 2,
        }
    }

    /// The word that a plugin prints.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ok => "OK",
            Self::Warning => "WARNING",
            Self::Critical => "CRITICAL",
        }
    }
}

/// Which values the limits of a [`Metric`] allow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Bounds {
    /// Small ones.
    #[default]
    AtMost,
    /// Large ones.
    AtLeast,
    /// Those from the first limit to the second; others are critical.
    Between,
}

/// A measured value.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Metric {
    /// What it is for people; not part of the machine forms but of Prometheus.
    #[serde(skip)]
    pub help: &'static str,
    pub name: &'static str,
    /// What was measured.
    #[serde(serialize_with = "plain_number")]
    pub value: f64,
    /// From where on it is a warning; 0 when there is no such limit.
    #[serde(serialize_with = "plain_number")]
    pub warning: f64,
    /// From where on it is critical; 0 when there is no such limit.
    #[serde(serialize_with = "plain_number")]
    pub critical: f64,
    /// `s`, `%`, or empty.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub unit: &'static str,
    /// How the limits are meant.
    #[serde(skip)]
    pub bounds: Bounds,
}

/// Whole numbers are written without a fraction.
#[allow(clippy::cast_possible_truncation, reason = "the value was found to be whole and small enough")]
fn plain_number<S: Serializer>(value: &f64, to: S) -> Result<S::Ok, S::Error> {
    const EXACT_MAX: f64 = 9_007_199_254_740_992.0;
    if value.fract() == 0.0 && value.abs() < EXACT_MAX {
        to.serialize_i64(*value as i64)
    } else {
        to.serialize_f64(*value)
    }
}

/// The findings of one check.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Check {
    status: CheckStatus,
    #[serde(rename = "check_suite")]
    suite: &'static str,
    #[serde(rename = "check_name")]
    name: String,
    #[serde(rename = "warning", skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(rename = "critical", skip_serializing_if = "Vec::is_empty")]
    criticals: Vec<String>,
    #[serde(rename = "ok", skip_serializing_if = "Vec::is_empty")]
    oks: Vec<String>,
    #[serde(rename = "perf_data")]
    metrics: Vec<Metric>,
    #[serde(skip)]
    series: finding_series::FindingCounts,
}

impl Check {
    /// A check without findings, which is OK; `suite` is the kind of check, `name` the thing checked.
    pub fn new(suite: &'static str, name: impl Into<String>) -> Self {
        Self {
            status: CheckStatus::Ok,
            suite,
            name: name.into(),
            warnings: Vec::new(),
            criticals: Vec::new(),
            oks: Vec::new(),
            metrics: Vec::new(),
            series: BTreeMap::new(),
        }
    }

    /// Adds a finding.
    pub fn add(&mut self, status: CheckStatus, text: impl Into<String>) {
        self.status = self.status.max(status);
        match status {
            CheckStatus::Ok => self.oks.push(text.into()),
            CheckStatus::Warning => self.warnings.push(text.into()),
            CheckStatus::Critical => self.criticals.push(text.into()),
        }
    }

    /// Adds a critical finding.
    pub fn critical(&mut self, text: impl Into<String>) {
        self.add(CheckStatus::Critical, text);
    }

    /// Adds a good finding, unless there is a bad one.
    pub fn ok_if_clean(&mut self, text: impl Into<String>) {
        if self.status == CheckStatus::Ok {
            self.add(CheckStatus::Ok, text);
        }
    }

    /// Adds a measured value.
    pub fn metric(&mut self, metric: Metric) {
        self.metrics.push(metric);
    }

    /// Adds a measured value, and a finding in the state that the value's limits give it. Without limits, it adds no finding.
    pub fn judge(&mut self, metric: Metric, text: impl Into<String>) {
        let limits = Limits { warning: metric.warning, critical: metric.critical };
        if limits.is_set() {
            self.add(limits.judge(metric.value, metric.bounds), text);
        }
        self.metric(metric);
    }

    /// The worst finding.
    pub const fn status(&self) -> CheckStatus {
        self.status
    }

    /// The thing checked.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The measured values.
    pub fn metrics(&self) -> &[Metric] {
        &self.metrics
    }

    /// The findings: good ones, then warnings, then critical ones.
    pub fn findings(&self) -> impl Iterator<Item = (CheckStatus, &str)> {
        let oks = self.oks.iter().map(|text| (CheckStatus::Ok, text.as_str()));
        let warnings = self.warnings.iter().map(|text| (CheckStatus::Warning, text.as_str()));
        oks.chain(warnings).chain(self.criticals.iter().map(|text| (CheckStatus::Critical, text.as_str())))
    }

    /// The line of a Nagios plugin, without a line break: state, name, findings, and the values behind a bar.
    pub fn to_nagios(&self) -> String {
        let mut line = format!("{} {}", self.status.name(), one_line(&self.name));
        for (mark, texts) in [("Crit", &self.criticals), ("Warn", &self.warnings), ("OK", &self.oks)] {
            for text in texts {
                // Writing to a String cannot fail.
                let _ = write!(line, " {mark}:{}", one_line(text));
            }
        }
        if !self.metrics.is_empty() {
            let values: Vec<String> = self.metrics.iter().map(Metric::to_nagios).collect();
            let _ = write!(line, " | {}", values.join(" "));
        }
        line
    }

    /// Renames the thing checked.
    #[must_use]
    pub fn named(self, name: impl Into<String>) -> Self {
        Self { name: name.into(), ..self }
    }

    /// Gauges in the text format of Prometheus, named `<namespace>_<suite>_<metric>` and sorted by that.
    pub fn to_prometheus(&self, namespace: &str) -> String {
        Self::all_to_prometheus(std::slice::from_ref(self), namespace)
    }

    /// The gauges of several checks. The samples of one gauge stay together, since collectors reject a text that describes it twice.
    pub fn all_to_prometheus(checks: &[Self], namespace: &str) -> String {
        let prefix = if namespace.is_empty() { String::new() } else { format!("{namespace}_") };
        let mut gauges: BTreeMap<String, Gauge> = BTreeMap::new();
        for check in checks {
            let item = label_value(&check.name.replace('"', "."));
            for metric in &check.metrics {
                let name = format!("{prefix}{}_{}", check.suite, metric.name);
                let sample = format!("{name}{{item=\"{item}\"}} {}\n", metric.value);
                gauges.entry(name).or_insert_with(|| Gauge::new(metric.help)).samples += &sample;
            }
            let name = format!("{prefix}{}_status_code", check.suite);
            let status = check.status.name();
            let code = check.status.exit_status();
            let sample = format!("{name}{{item=\"{item}\",status=\"{status}\"}} {code}\n");
            let help = || Gauge::new(format!("Nagios compatible status code for {}", check.suite));
            gauges.entry(name).or_insert_with(help).samples += &sample;
        }
        let text = |(name, gauge): (String, Gauge)| {
            format!("# HELP {name} {}\n# TYPE {name} gauge\n{}", gauge.help, gauge.samples)
        };
        gauges.into_iter().map(text).collect::<String>() + &finding_series::text(checks)
    }
}

/// The lines of one gauge.
struct Gauge {
    help: String,
    samples: String,
}

impl Gauge {
    fn new(help: impl Into<String>) -> Self {
        Self { help: help.into(), samples: String::new() }
    }
}

/// Plugins speak one line, in which a bar separates the values.
fn one_line(text: &str) -> String {
    text.chars()
        .map(|c| {
            if human_input::is_unprintable(c) {
                ' '
            } else if c == '|' {
                '/'
            } else {
                c
            }
        })
        .collect()
}

fn label_value(text: &str) -> String {
    text.replace('\\', "\\\\").replace('\n', "\\n")
}

impl Metric {
    /// A number of things, without limits.
    pub fn count(name: &'static str, help: &'static str, value: u64) -> Self {
        Self { name, help, value: float(value), ..Self::default() }
    }

    /// A time, without limits.
    pub fn seconds(name: &'static str, help: &'static str, value: Duration) -> Self {
        Self { name, help, value: value.as_secs_f64(), unit: "s", ..Self::default() }
    }

    #[must_use]
    pub const fn in_unit(self, unit: &'static str) -> Self {
        Self { unit, ..self }
    }

    #[must_use]
    pub const fn limited(self, bounds: Bounds, limits: Limits) -> Self {
        Self { bounds, warning: limits.warning, critical: limits.critical, ..self }
    }

    /// Sets limits for a value that should be small.
    #[must_use]
    pub const fn at_most(self, limits: Limits) -> Self {
        self.limited(Bounds::AtMost, limits)
    }

    /// Sets limits for a value that should be large.
    #[must_use]
    pub const fn at_least(self, limits: Limits) -> Self {
        self.limited(Bounds::AtLeast, limits)
    }

    /// `name=value[unit][;warning[;critical]]`; seconds with four decimals, others without. Limits are ranges of good values:
    /// `10` is 0 to 10, `10:` is 10 and more.
    fn to_nagios(&self) -> String {
        let decimals = if self.unit == "s" { 4 } else { 0 };
        let text = |limit: f64| if limit == 0.0 { String::new() } else { format!("{limit:.decimals$}") };
        let from = |limit: f64| if limit == 0.0 { String::new() } else { format!("{limit:.decimals$}:") };
        let (warning, critical) = match self.bounds {
            Bounds::AtMost => (text(self.warning), text(self.critical)),
            Bounds::AtLeast => (from(self.warning), from(self.critical)),
            Bounds::Between => (String::new(), from(self.warning) + &text(self.critical)),
        };
        let limits = format!(";{warning};{critical}");
        format!("{}={:.decimals$}{}{}", self.name, self.value, self.unit, limits.trim_end_matches(';'))
    }
}

#[expect(clippy::cast_precision_loss, reason = "monitoring systems count in floating point")]
const fn float(number: u64) -> f64 {
    number as f64
}

/// Two limits for a value; 0 means that there is none.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Limits {
    /// From where on it is a warning.
    pub warning: f64,
    /// From where on it is critical.
    pub critical: f64,
}

impl Limits {
    /// Limits of a span, in seconds.
    pub fn seconds(warning: Duration, critical: Duration) -> Self {
        Self { warning: warning.as_secs_f64(), critical: critical.as_secs_f64() }
    }

    pub const fn counts(warning: u64, critical: u64) -> Self {
        Self { warning: float(warning), critical: float(critical) }
    }

    /// Whether there is any limit.
    pub fn is_set(self) -> bool {
        self != Self::default()
    }

    /// Judges a value. One that equals a limit has reached it, except that a range includes its ends.
    pub fn judge(self, value: f64, bounds: Bounds) -> CheckStatus {
        let Self { warning, critical } = self;
        match bounds {
            Bounds::AtMost => CheckStatus::by_limits(warning, critical, |limit| limit != 0.0 && value >= limit),
            Bounds::AtLeast => CheckStatus::by_limits(warning, critical, |limit| limit != 0.0 && value <= limit),
            Bounds::Between if value < warning || (critical != 0.0 && value > critical) => CheckStatus::Critical,
            Bounds::Between => CheckStatus::Ok,
        }
    }

    /// Judges a span that should be short.
    pub fn judge_span(self, span: Duration) -> CheckStatus {
        self.judge(span.as_secs_f64(), Bounds::AtMost)
    }

    /// Whether the critical limit is below the warning; one alone isn't.
    fn is_inverted(self) -> bool {
        self.critical != 0.0 && self.critical < self.warning
    }
}

/// What the check of a server demands.
#[derive(Clone, Debug, Default)]
pub struct ServerDemands {
    /// CPU in percent.
    pub cpu: Limits,
    pub memory: Limits,
    /// Connections; may be inverted.
    pub connections: Limits,
    /// Subscriptions; may be inverted.
    pub subscriptions: Limits,
    /// Time since the start, in seconds; critical below warning.
    pub uptime: Limits,
    /// Time until certificates end, in seconds; critical below warning.
    pub certificate: Limits,
    pub is_auth_required: bool,
    /// Whether clients must use TLS.
    pub is_tls_required: bool,
    /// Whether JetStream must be on.
    pub is_jetstream_required: bool,
}

/// Judges a server; adds its values to the check.
pub fn judge_server(check: &mut Check, varz: &Varz, demands: &ServerDemands) {
    if demands.is_jetstream_required {
        judge_switch(check, varz.jetstream.config.is_some(), "JetStream enabled", "JetStream not enabled");
    }
    if demands.is_tls_required {
        judge_switch(check, varz.listener.tls_required, "TLS required", "TLS not required");
    }
    if demands.is_auth_required {
        judge_switch(check, varz.listener.auth_required, "Authentication required", "Authentication not required");
    }
    judge_certificates(check, varz, demands.certificate);
    judge_uptime(check, varz.process.now.since(varz.process.start), demands.uptime);

    let cpu = Metric::count("cpu", "NATS Server CPU usage in percentage", 0).in_unit("%");
    judge_usage(check, "CPU", Metric { value: varz.process.cpu_percent, ..cpu }, demands.cpu);
    let memory = Metric::count("mem", "NATS Server memory usage in bytes", varz.process.memory_bytes);
    judge_usage(check, "Memory", memory, demands.memory);
    let connections = Metric::count("connections", "Active connections", varz.traffic.connections.connections);
    judge_number(check, "Connections", connections, demands.connections);
    let subscriptions = Metric::count("subscriptions", "Active subscriptions", varz.traffic.subscriptions);
    judge_number(check, "Subscriptions", subscriptions, demands.subscriptions);
}

fn judge_switch(check: &mut Check, is_on: bool, good: &str, bad: &str) {
    if is_on {
        check.add(CheckStatus::Ok, good);
    } else {
        check.critical(bad);
    }
}

/// Judges a value that should be small, or large if the critical limit is below the warning.
fn judge_number(check: &mut Check, title: &str, metric: Metric, limits: Limits) {
    let text = format!("{title} {:.2}", metric.value);
    check.judge(if limits.is_inverted() { metric.at_least(limits) } else { metric.at_most(limits) }, text);
}

/// Judges a value that is never too small.
fn judge_usage(check: &mut Check, title: &str, metric: Metric, limits: Limits) {
    if limits.is_inverted() {
        check.critical(format!("{title} invalid thresholds"));
        check.metric(metric.at_most(limits));
    } else {
        judge_number(check, title, metric, limits);
    }
}

fn judge_uptime(check: &mut Check, uptime: Duration, limits: Limits) {
    let metric = Metric::seconds("uptime", "NATS Server uptime in seconds", uptime).at_least(limits);
    if limits.warning != 0.0 && limits.critical > limits.warning {
        check.critical("Up invalid thresholds");
        check.metric(metric);
    } else {
        check.judge(metric, format!("Up {}", format_duration(Duration::from_secs(uptime.as_secs()))));
    }
}

fn judge_certificates(check: &mut Check, varz: &Varz, limits: Limits) {
    if !limits.is_set() {
        return;
    }
    if limits.warning == 0.0 || limits.critical == 0.0 {
        check.critical("TLS certificate expiry requires both warning and critical thresholds");
        return;
    }
    let ends = varz.certificate_ends();
    if ends.is_empty() {
        check.critical("TLS certificate expiry thresholds configured but no TLS certificates found");
    }
    for (listener, end) in ends {
        judge_certificate(check, listener, end, varz.process.now, limits);
    }
}

/// Judges the end of one certificate, which belongs to `listener`; both limits are times that must be left.
pub fn judge_certificate(check: &mut Check, listener: &str, end: Timestamp, now: Timestamp, limits: Limits) {
    let left = Duration::from_secs(end.since(now).as_secs());
    let text = if left.is_zero() {
        format!("{listener} TLS certificate expired (expired_at={end})")
    } else {
        format!("{listener} TLS certificate expires in {} (expires_at={end})", format_duration(left))
    };
    check.add(judge_expiry(left, limits), text);
}

#[cfg(test)]
mod tests;
