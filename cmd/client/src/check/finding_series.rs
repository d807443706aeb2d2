//! `natsrs_finding`: the findings of `doctor` as series, so that one alert rule covers all of them.

use std::collections::BTreeMap;

use monitor_api::metrics::{Exposition, MetricKind};

use super::Check;

const LABELS: [&str; 7] = ["rule", "cause", "severity", "server", "account", "stream", "consumer"];

/// The number of findings, by the values of their [`LABELS`].
pub(super) type FindingCounts = BTreeMap<[String; 7], u32>;

impl Check {
    /// Counts a finding by its rule, cause, severity, server, account, stream and consumer.
    pub fn count_finding(&mut self, labels: [&str; 7]) {
        *self.series.entry(labels.map(str::to_owned)).or_default() += 1;
    }
}

/// Returns the text of the gauge. Several diagnoses differ by the label `item`.
pub(super) fn text(checks: &[Check]) -> String {
    let has_several = checks.iter().filter(|check| check.suite == "all").count() > 1;
    let mut metrics = Exposition::new(0);
    for check in checks {
        for (values, count) in &check.series {
            let mut labels: Vec<_> = LABELS.into_iter().zip(values.iter().map(String::as_str)).collect();
            if has_several {
                labels.push(("item", check.name.as_str()));
            }
            let help = "Findings of doctor with these labels";
            metrics.add("natsrs_finding", help, MetricKind::Gauge, &labels, f64::from(*count));
        }
    }
    metrics.into_text()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_findings_are_counted_for_each_installation() {
        let found = |name: &str, times| {
            let mut check = Check::new("all", name);
            for _ in 0..times {
                check.count_finding(["disk", "", "warning", "n1", "", "", ""]);
            }
            check
        };
        let labels = r#"rule="disk",cause="",severity="warning",server="n1",account="",stream="",consumer="""#;
        assert!(text(&[found("a", 2)]).ends_with(&format!("\nnatsrs_finding{{{labels}}} 2\n")));
        assert!(text(&[found("a", 0), found("b", 1)]).ends_with(&format!("{labels},item=\"b\"}} 1\n")));
    }
}
