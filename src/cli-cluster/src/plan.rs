//! What a command is going to change, printed before it asks.

use cli_base::change_report::{ChangeReport, Guard};
use cli_base::error::CommandError;
use cli_base::invocation::Invocation;
use cli_base::output::{Block, escaped};
use cli_base::question::Question;

/// A list of names shows at most this many.
const NAMES_MAX: usize = 10;

/// The steps of a change and its risks.
#[derive(Debug, Default)]
pub(crate) struct Plan {
    steps: Vec<String>,
    warnings: Vec<String>,
}

impl Plan {
    pub(crate) fn step(&mut self, text: impl Into<String>) {
        self.steps.push(text.into());
    }

    pub(crate) fn warn(&mut self, text: impl Into<String>) {
        self.warnings.push(text.into());
    }

    /// Prints the plan for people, and asks. Returns whether to carry it out, which is false in a dry run.
    pub(crate) async fn is_approved(
        &self,
        guard: Guard,
        question: impl Into<Question>,
        invocation: &mut Invocation,
    ) -> Result<bool, CommandError> {
        if invocation.output.is_table() {
            let steps = self.steps.iter().map(|step| format!("  - {}\n", escaped(step)));
            let warnings = self.warnings.iter().map(|warning| format!("Warning: {}\n", escaped(warning)));
            let text: String = steps.chain(warnings).collect();
            invocation.output.blocks(&[Block::Text(format!("Plan:\n{text}\n"))])?;
            invocation.output.flush()?;
        }
        guard.allows(invocation, question).await
    }

    /// Prints the result; programs get the plan with it.
    pub(crate) fn report(self, change: ChangeReport, invocation: &mut Invocation) -> Result<(), CommandError> {
        Ok(invocation.output.show(&change.with("plan", self.steps).with("warnings", self.warnings))?)
    }
}

/// Joins names; of a long list, only the first ones.
pub(crate) fn listed<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    let mut names = names.into_iter();
    let first: Vec<String> = names.by_ref().take(NAMES_MAX).map(|name| name.as_ref().to_owned()).collect();
    match names.count() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}
