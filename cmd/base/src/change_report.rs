//! What a changing command did, or would do: asking before, telling afterwards.

use serde::Serialize;
use serde::ser::SerializeMap;
use serde_json::Value;

use crate::error::CommandError;
use crate::invocation::Invocation;
use crate::output::{Block, View};
use crate::question::Question;

/// Flags of commands that take something away.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct Guard {
    /// Do not ask for confirmation, like --yes
    #[arg(short, long)]
    force: bool,
    /// Only print what would change
    #[arg(long)]
    dry_run: bool,
}

impl Guard {
    /// Whether only talk is wanted.
    pub fn is_dry(self) -> bool {
        self.dry_run
    }

    /// Asks unless that is not wanted; returns whether to make the change, which is false in a dry run.
    ///
    /// # Errors
    /// `Refused` when the answer is no or nobody can be asked.
    pub async fn allows(self, invocation: &Invocation, question: impl Into<Question>) -> Result<bool, CommandError> {
        if self.dry_run {
            return Ok(false);
        }
        if !self.force {
            invocation.confirm(question).await?;
        }
        Ok(true)
    }
}

/// One change, told to people as a sentence and to programs as an object with `action`, `dry_run` and its facts.
#[derive(Debug)]
pub struct ChangeReport {
    action: &'static str,
    is_dry: bool,
    facts: Vec<(&'static str, Value)>,
    sentence: String,
    /// Whether the official tool says anything about it.
    is_official: bool,
}

impl ChangeReport {
    /// A change that was made, or in a dry run would be.
    pub fn new(action: &'static str, is_dry: bool, sentence: impl Into<String>) -> Self {
        Self { action, is_dry, facts: Vec::new(), sentence: sentence.into(), is_official: true }
    }

    /// Says it under our own name only: the official tool prints nothing when this change succeeds.
    #[must_use]
    pub fn of_ours(mut self) -> Self {
        self.is_official = false;
        self
    }

    /// Adds what it concerns.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        self.facts.push((name, value.into()));
        self
    }
}

impl Serialize for ChangeReport {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut map = to.serialize_map(None)?;
        map.serialize_entry("action", self.action)?;
        map.serialize_entry("dry_run", &self.is_dry)?;
        for (name, value) in &self.facts {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

impl View for ChangeReport {
    fn view(&self) -> Vec<Block> {
        let prefix = if self.is_dry { "Dry run, nothing was changed: would have " } else { "" };
        vec![Block::sentence(format!("{prefix}{}", self.sentence))]
    }

    fn official_view(&self) -> Option<Vec<Block>> {
        (!self.is_official && !self.is_dry).then(Vec::new)
    }
}
