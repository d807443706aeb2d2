//! `natsrs_finding`: the findings of `doctor` as series, so that one alert rule covers all of them.

use std::collections::BTreeMap;

use monitor_api::metrics::{Exposition, MetricKind};

use super::Check;
use crate::diagnosis::{About, Diagnosis, Rule, Severity};

/// The labels of one finding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FindingLabels {
    severity: Severity,
    rule: Rule,
    about: About,
}

impl Check {
    /// Gives each finding a series. What needs the system account is a notice.
    pub fn add_series(&mut self, diagnosis: &Diagnosis) {
        for finding in &diagnosis.findings {
            self.series.push(FindingLabels {
                severity: finding.severity,
                rule: finding.rule,
                about: finding.about.clone(),
            });
        }
        if !diagnosis.not_checked.is_empty() {
            self.add_unread(Severity::Notice, "needs_system_account");
        }
    }

    /// Adds the series of a diagnosis that could not be made. Without it, the alerts about earlier findings would just end.
    pub fn add_failure_series(&mut self) {
        self.add_unread(Severity::Critical, "check_failed");
    }

    fn add_unread(&mut self, severity: Severity, cause: &str) {
        let about = About { cause: cause.to_owned(), ..About::default() };
        self.series.push(FindingLabels { severity, rule: Rule::Unread, about });
    }
}

/// Returns the text of the gauge, which counts equal findings. Several diagnoses differ by the label `item`.
pub(super) fn text(checks: &[Check]) -> String {
    let has_several = checks.iter().filter(|check| check.suite == "all").count() > 1;
    let mut metrics = Exposition::new(0);
    for check in checks {
        let mut counts: BTreeMap<_, f64> = BTreeMap::new();
        for FindingLabels { severity, rule, about } in &check.series {
            let About { server, account, stream, consumer, cause } = about;
            *counts.entry((rule, severity, [cause, server, account, stream, consumer])).or_default() += 1.0;
        }
        for ((rule, severity, [cause, server, account, stream, consumer]), count) in counts {
            let rule = serde_json::to_value(rule).unwrap_or_default();
            let mut labels = vec![
                ("rule", rule.as_str().unwrap_or_default()),
                ("cause", cause),
                ("severity", severity.name()),
                ("server", server),
                ("account", account),
                ("stream", stream),
                ("consumer", consumer),
            ];
            if has_several {
                labels.push(("item", &check.name));
            }
            metrics.add("natsrs_finding", "Findings of doctor with these labels", MetricKind::Gauge, &labels, count);
        }
    }
    metrics.into_text()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_findings_are_counted_for_each_installation() {
        let failed = |name: &str, times| {
            let mut check = Check::new("all", name);
            (0..times).for_each(|_| check.add_failure_series());
            check
        };
        let labels =
            r#"rule="unread",cause="check_failed",severity="critical",server="",account="",stream="",consumer="""#;
        assert!(text(&[failed("a", 2)]).ends_with(&format!("\nnatsrs_finding{{{labels}}} 2\n")));
        assert!(text(&[failed("a", 0), failed("b", 1)]).ends_with(&format!("{labels},item=\"b\"}} 1\n")));
    }
}
