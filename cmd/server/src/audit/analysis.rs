//! The report of an analysis, in the form that the official tool saves and loads.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use client::diagnosis::{Finding, Severity};
use clock::Timestamp;
use cmd_base::output::{Block, Fields, View};
use serde::{Deserialize, Serialize};

use crate::audit::AssetChecks;
use crate::audit::checks::{self, Description, Findings, Outcome};
use crate::audit::deployment::Deployment;

/// What a saved report calls itself.
pub(crate) const ANALYSIS_TYPE: &str = "io.nats.audit.v1.analysis";

/// The outcome of all checks.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Analysis {
    #[serde(rename = "type")]
    pub(crate) kind: String,
    time: String,
    pub(crate) metadata: Metadata,
    skipped_checks: Option<Vec<String>>,
    skipped_suites: Option<Vec<String>>,
    checks: Vec<CheckResult>,
    outcomes: BTreeMap<String, usize>,
    /// What `doctor` finds beyond the checks. The official tool has no such field.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    findings: Vec<Finding>,
}

/// Where an archive comes from.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Metadata {
    pub(crate) capture_timestamp: String,
    pub(crate) connected_server_name: String,
    pub(crate) connected_server_version: String,
    pub(crate) connect_url: String,
    pub(crate) user_name: String,
    pub(crate) version: String,
}

#[derive(Debug, Serialize, Deserialize)]
struct CheckResult {
    check: Description,
    /// The place of the outcome in [`Outcome::ALL`].
    outcome: usize,
    outcome_string: String,
    examples: Examples,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Examples {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    examples: Vec<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    error: String,
    #[serde(skip)]
    left_out: usize,
}

impl Analysis {
    /// Runs all checks except those to skip, with a maximum number of examples of each problem; 0 for all.
    pub(crate) fn make(
        found: &Deployment,
        metadata: Metadata,
        assets: AssetChecks,
        skipped: &[String],
        examples_max: usize,
    ) -> Self {
        let mut outcomes: BTreeMap<String, usize> = Outcome::ALL.map(|outcome| (outcome.word().to_owned(), 0)).into();
        let mut results = Vec::new();
        for check in &checks::ALL {
            let is_skipped = skipped.iter().any(|code| code.eq_ignore_ascii_case(check.code));
            let mut findings = Findings::new(examples_max);
            let judged = if is_skipped { Ok(Outcome::Skipped) } else { (check.judge)(found, assets, &mut findings) };
            let (outcome, error) = match judged {
                Ok(outcome) => (outcome, String::new()),
                Err(error) => (Outcome::Skipped, error),
            };
            *outcomes.entry(outcome.word().to_owned()).or_default() += 1;
            let left_out = findings.left_out();
            results.push(CheckResult {
                check: check.describe(),
                outcome: Outcome::ALL.iter().position(|known| *known == outcome).unwrap_or_default(),
                outcome_string: outcome.word().to_owned(),
                examples: Examples { examples: findings.examples, error, left_out },
            });
        }
        let has_no_check = |finding: &&Finding| !checks::RULES.contains(&finding.rule);
        Self {
            findings: found.findings().iter().filter(has_no_check).cloned().collect(),
            kind: ANALYSIS_TYPE.to_owned(),
            time: clock::Clock::real().wall().to_string(),
            metadata,
            skipped_checks: Some(skipped.to_vec()),
            skipped_suites: Some(Vec::new()),
            checks: results,
            outcomes,
        }
    }

    /// Returns the JSON with only the fields of the official tool.
    pub(crate) fn without_findings(&self) -> serde_json::Value {
        let mut document = serde_json::to_value(self).unwrap_or_default();
        if let Some(fields) = document.as_object_mut() {
            fields.retain(|name, _| name != "findings");
        }
        document
    }

    /// How many checks have failed; each critical finding counts as one.
    pub(crate) fn failures(&self) -> usize {
        let critical = self.findings.iter().filter(|finding| finding.severity == Severity::Critical).count();
        self.outcomes.get(Outcome::Failure.word()).copied().unwrap_or_default().saturating_add(critical)
    }

    /// The report as a Markdown document.
    pub(crate) fn to_markdown(&self) -> String {
        let Metadata { capture_timestamp, connect_url, user_name, .. } = &self.metadata;
        let mut text = format!("# NATS audit of {connect_url}\n\nCollected by {user_name} at {capture_timestamp}.\n");
        text += "\n| Outcome | Checks |\n|---|---|\n";
        for outcome in Outcome::ALL.map(Outcome::word) {
            // Writing to a String cannot fail.
            let _ = writeln!(text, "| {outcome} | {} |", self.outcomes.get(outcome).copied().unwrap_or_default());
        }
        for result in &self.checks {
            let CheckResult { check, outcome_string, examples, .. } = result;
            let _ = writeln!(text, "\n## {}: {}\n\n{} ({})", outcome_string, check.name, check.description, check.code);
            if !examples.examples.is_empty() || !examples.error.is_empty() {
                text.push('\n');
            }
            for line in examples.lines() {
                let _ = writeln!(text, "- {}", line.replace(['\n', '\r'], " "));
            }
        }
        if !self.findings.is_empty() {
            text += "\n## Further findings\n\n";
        }
        for finding in &self.findings {
            let _ = writeln!(text, "- {}: {}", finding.severity.name(), finding.summary.replace(['\n', '\r'], " "));
        }
        text
    }
}

impl Examples {
    fn lines(&self) -> impl Iterator<Item = String> {
        let error = Some(&self.error).filter(|error| !error.is_empty()).map(|error| format!("Error: {error}"));
        let more = (self.left_out > 0).then(|| format!("{} more", self.left_out));
        error.into_iter().chain(self.examples.iter().cloned()).chain(more)
    }
}

impl View for Analysis {
    fn view(&self) -> Vec<Block> {
        let mut lines = String::new();
        for CheckResult { check, outcome_string, examples, .. } in &self.checks {
            let _ = writeln!(lines, "[{outcome_string}] [{}] {}", check.code, check.description);
            for line in examples.lines() {
                let _ = writeln!(lines, "  - {}", cmd_base::output::escaped_line(&line));
            }
        }
        let metadata = &self.metadata;
        let mut summary = Fields::titled("Summary")
            .row_if("Server", &metadata.connect_url)
            .row_if("Version", &metadata.connected_server_version)
            .row_if("Collected At", &metadata.capture_timestamp)
            .row_if("Collected By", &metadata.user_name);
        for outcome in Outcome::ALL.map(Outcome::word) {
            summary = summary.row(outcome, self.outcomes.get(outcome).copied().unwrap_or_default());
        }
        let findings = cmd_base::findings::blocks(&self.findings, false);
        [Block::lines(lines.trim_end())].into_iter().chain(findings).chain([Block::Fields(summary)]).collect()
    }
}

/// The time at which an archive was made; now if it does not say.
pub(crate) fn capture_time(metadata: &Metadata) -> Timestamp {
    Timestamp::parse(&metadata.capture_timestamp).unwrap_or_else(|| clock::Clock::real().wall())
}
