//! `--expression`: streams and consumers that meet a condition.

use client::Expression;
use serde::Serialize;
use serde_json::Value;

use crate::error::{CommandError, CommandErrorKind};

/// The configuration of something that has none.
static NOTHING: Value = Value::Null;

/// A condition on what `info` shows.
#[derive(Clone, Debug, clap::Args)]
pub struct ExpressionFlag {
    /// Only those that match an expression on 'config', 'state' and 'info', for example 'state.messages > 10 and
    /// "a.b" in config.subjects'
    #[arg(long, value_name = "CONDITION")]
    expression: Option<Expression>,
}

impl ExpressionFlag {
    /// Whether there is a condition at all.
    pub fn is_given(&self) -> bool {
        self.expression.is_some()
    }

    /// Whether a stream or consumer meets the condition, given as the API shows it.
    ///
    /// # Errors
    /// `Usage` when the condition makes no sense for it.
    pub fn is_met(&self, info: &impl Serialize) -> Result<bool, CommandError> {
        let Some(expression) = &self.expression else { return Ok(true) };
        let info = to_value(info)?;
        // A consumer's state stands among its other fields.
        let config = info.get("config").unwrap_or(&NOTHING);
        let state = info.get("state").unwrap_or(&info);
        is_met(expression, &[("config", config), ("state", state), ("info", &info), ("Info", &info)])
    }

    /// Keeps those that meet the condition.
    pub fn retain<T: Serialize>(&self, items: &mut Vec<T>) -> Result<(), CommandError> {
        retain(items, |item| self.is_met(item))
    }
}

/// Whether things meet a condition.
///
/// # Errors
/// `Usage` when the condition makes no sense for them.
pub fn is_met(expression: &Expression, things: &[(&str, &Value)]) -> Result<bool, CommandError> {
    expression.is_met(things, clock::Clock::real().wall()).map_err(CommandError::usage_of)
}

/// Keeps what passes a check that can fail.
///
/// # Errors
/// The first one of the check.
pub fn retain<T>(
    items: &mut Vec<T>,
    mut keeps: impl FnMut(&T) -> Result<bool, CommandError>,
) -> Result<(), CommandError> {
    let mut kept = Vec::with_capacity(items.len());
    for item in items.drain(..) {
        if keeps(&item)? {
            kept.push(item);
        }
    }
    *items = kept;
    Ok(())
}

/// The JSON of something, as programs get it.
///
/// # Errors
/// Never for the shapes of the API.
pub fn to_value(item: &impl Serialize) -> Result<Value, CommandError> {
    serde_json::to_value(item).map_err(|error| CommandError::new(CommandErrorKind::Failed, error))
}
