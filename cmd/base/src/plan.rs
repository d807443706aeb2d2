//! What a command is going to change, printed before it asks.

use std::collections::BTreeMap;

use client::JetStream;
use jetstream_api::plan::PlanRequest;

use crate::change_report::{ChangeReport, Guard};
use crate::error::{CommandError, CommandErrorKind};
use crate::invocation::Invocation;
use crate::output::{Block, escaped_line};
use crate::question::Question;

pub use client::quantity::listed;

/// The steps of a change and its risks.
#[derive(Debug, Default)]
pub struct Plan {
    steps: Vec<String>,
    warnings: Vec<String>,
    /// The streams for which the meta leader finds no other server.
    pub staying: Vec<String>,
}

impl Plan {
    /// Adds a step.
    pub fn step(&mut self, text: impl Into<String>) {
        self.steps.push(text.into());
    }

    /// Adds a risk.
    pub fn warn(&mut self, text: impl Into<String>) {
        self.warnings.push(text.into());
    }

    /// Adds what the meta leader would do when `peer` is removed or evacuated. Returns false on nats-server.
    pub async fn add_removal(
        &mut self,
        jetstream: &JetStream,
        stream: Option<&str>,
        peer: &str,
        evacuate: bool,
    ) -> Result<bool, CommandError> {
        let request = PlanRequest { peer: peer.to_owned(), evacuate, update: None };
        let Some(plan) = jetstream.plan_removal(stream, &request).await? else { return Ok(false) };
        let mut arrivals = BTreeMap::<_, Vec<_>>::new();
        let mut remarks = BTreeMap::<_, Vec<_>>::new();
        for step in &plan.steps {
            let title =
                if stream.is_some() { step.stream.clone() } else { format!("{} > {}", step.account, step.stream) };
            for server in step.to.iter().filter(|server| !step.from.contains(server)) {
                arrivals.entry(server).or_default().push(title.clone());
            }
            if step.from == step.to {
                self.staying.push(title.clone());
            }
            if !step.note.is_empty() {
                remarks.entry(&step.note).or_default().push(title);
            }
        }
        for (server, all) in &arrivals {
            self.step(format!("{server} gets a new replica of {}", listed(all)));
        }
        for (note, all) in &remarks {
            self.warn(format!("{}: {note}", listed(all)));
        }
        self.warnings.extend(plan.risks);
        Ok(true)
    }

    /// Prints the plan for people, and asks. Returns whether to carry it out, which is false in a dry run.
    pub async fn is_approved(
        &self,
        guard: Guard,
        question: impl Into<Question>,
        invocation: &mut Invocation,
    ) -> Result<bool, CommandError> {
        if invocation.output.is_table() {
            let steps = self.steps.iter().map(|step| format!("  - {}\n", escaped_line(&invocation.suggesting(step))));
            let warnings = self
                .warnings
                .iter()
                .map(|warning| format!("Warning: {}\n", escaped_line(&invocation.suggesting(warning))));
            let text: String = steps.chain(warnings).collect();
            invocation.output.blocks(&[Block::Text(format!("Plan:\n{text}\n"))])?;
            invocation.output.flush()?;
        }
        guard.allows(invocation, question).await
    }

    /// Prints the result; programs get the plan with it.
    pub fn report(self, change: ChangeReport, invocation: &mut Invocation) -> Result<(), CommandError> {
        Ok(invocation.output.show(&change.with("plan", self.steps).with("warnings", self.warnings))?)
    }
}

/// Fails on nats-server, which does not respond to requests that it does not know.
pub fn require_nats_rs(jetstream: &JetStream, action: &str) -> Result<(), CommandError> {
    if jetstream.is_nats_rs() {
        return Ok(());
    }
    Err(CommandError::message(
        CommandErrorKind::Failed,
        format!("nats-server cannot {action}; only nats-rs servers can"),
    ))
}
