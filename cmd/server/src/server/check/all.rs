//! `nats-rs server check all`: the findings of `doctor` for monitoring systems.

use client::diagnosis::Severity;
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
            check.add_failure_series();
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
    check.add_series(&diagnosis);
    gauge(&mut check, "servers", "Servers that responded", diagnosis.servers.len());
    gauge(&mut check, "findings_critical", "Critical findings", diagnosis.count(Severity::Critical));
    gauge(&mut check, "findings_warning", "Warnings", diagnosis.count(Severity::Warning));
    check.ok_if_clean(format!("no problems in {}", coverage(&diagnosis)));
    if !diagnosis.not_checked.is_empty() {
        check.ok_if_clean(format!("only the system account can check {}", diagnosis.not_checked));
    }
    check
}
