//! `nats-rs server check all`: the findings of `doctor` for monitoring systems.

use client::diagnosis::{About, Finding, Severity};
use client::{Check, CheckStatus};
use cmd_base::invocation::Invocation;

use super::cluster::gauge;
use crate::doctor::{Examination, coverage};

/// The findings that are named; the metrics count all.
const NAMED_MAX: usize = 10;

pub(super) async fn check(args: &Examination, invocation: &Invocation) -> Check {
    let mut check = Check::new("all", "Installation");
    let diagnosis = match args.diagnose(invocation).await {
        Ok(diagnosis) => diagnosis,
        Err(error) => {
            check.critical(error.summary());
            // Without this series, the alerts about earlier findings would just end.
            count_unread(&mut check, Severity::Critical, "check_failed");
            return check;
        }
    };
    for finding in diagnosis.findings.iter().take(NAMED_MAX) {
        match finding.severity {
            Severity::Critical => check.critical(&finding.summary),
            Severity::Warning => check.add(CheckStatus::Warning, &finding.summary),
            Severity::Notice => {}
        }
    }
    for Finding { rule, severity, about, .. } in &diagnosis.findings {
        let About { server, account, stream, consumer, cause } = about;
        let rule = serde_json::to_value(rule).unwrap_or_default();
        let rule = rule.as_str().unwrap_or_default();
        check.count_finding([rule, cause, severity.name(), server, account, stream, consumer]);
    }
    gauge(&mut check, "servers", "Servers that responded", diagnosis.servers.len());
    gauge(&mut check, "findings_critical", "Critical findings", diagnosis.count(Severity::Critical));
    gauge(&mut check, "findings_warning", "Warnings", diagnosis.count(Severity::Warning));
    check.ok_if_clean(format!("no problems in {}", coverage(&diagnosis)));
    if !diagnosis.not_checked.is_empty() {
        count_unread(&mut check, Severity::Notice, "needs_system_account");
        check.ok_if_clean(format!("only the system account can check {}", diagnosis.not_checked));
    }
    check
}

fn count_unread(check: &mut Check, severity: Severity, cause: &str) {
    check.count_finding(["unread", cause, severity.name(), "", "", "", ""]);
}
