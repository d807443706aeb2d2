//! [`Step`]: one change that `apply` makes.

use std::collections::VecDeque;

use client::{DryRun, Error, JetStream};
use cmd_base::edit::Change;
use cmd_base::error::CommandError;
use jetstream_api::request::ConsumerAction;
use jetstream_api::{ConsumerConfig, StreamConfig};
use serde::Serialize;
use subject::overlap::filters_overlap;

use crate::consumer::dead_letter_stream::{has_dead_letters, warnings};
use crate::consumer::filter_check::filter_warning;

/// What is done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Action {
    /// It is made.
    Create,
    /// Some settings change.
    Update,
    /// It goes.
    Delete,
    /// It is as described.
    Unchanged,
}

/// One thing and what is done with it.
#[derive(Debug, Serialize)]
pub(super) struct Step {
    /// `stream`, `kv`, `object-store` or `consumer`.
    pub(super) kind: &'static str,
    /// Its name; for consumers with the stream's.
    pub(super) name: String,
    pub(super) action: Action,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) changes: Vec<Change>,
    /// What it does to the stored messages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) removals: Option<String>,
    /// The subjects that its stream gives up.
    #[serde(skip)]
    pub(super) released: Vec<String>,
    #[serde(skip)]
    target: Target,
}

/// How it is done.
#[derive(Debug)]
pub(super) enum Target {
    Stream(Box<StreamConfig>),
    Consumer { stream: String, config: Box<ConsumerConfig> },
}

impl Action {
    /// The word for people.
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Update => "update",
            Self::Delete => "delete",
            Self::Unchanged => "unchanged",
        }
    }
}

impl Step {
    /// A step for an asset of the files. `changes` is `None` if it does not exist yet.
    pub(super) fn setting(
        kind: &'static str,
        name: String,
        changes: Option<Vec<Change>>,
        removals: Option<String>,
        target: Target,
    ) -> Self {
        let action = match changes.as_deref() {
            None => Action::Create,
            Some([]) => Action::Unchanged,
            Some(_) => Action::Update,
        };
        Self { kind, name, action, changes: changes.unwrap_or_default(), removals, released: Vec::new(), target }
    }

    pub(super) fn deletion(kind: &'static str, name: String, removals: Option<String>, target: Target) -> Self {
        Self { kind, name, action: Action::Delete, changes: Vec::new(), removals, released: Vec::new(), target }
    }

    /// Returns the index of the first of `others` that releases a subject which this step gives to a stream.
    fn first_needed(&self, others: &VecDeque<Self>) -> Option<usize> {
        let (Target::Stream(config), Action::Create | Action::Update) = (&self.target, self.action) else {
            return None;
        };
        let is_needed = |released: &String| config.subjects.iter().any(|subject| filters_overlap(subject, released));
        others.iter().position(|other| other.released.iter().any(is_needed))
    }

    /// Does it.
    pub(super) async fn carry_out(&self, jetstream: &JetStream) -> Result<(), Error> {
        match (&self.target, self.action) {
            (_, Action::Unchanged) => Ok(()),
            (Target::Stream(config), Action::Create) => jetstream.create_stream(config).await.map(drop),
            (Target::Stream(config), Action::Update) => jetstream.update_stream(config).await.map(drop),
            (Target::Stream(config), Action::Delete) => jetstream.delete_stream(&config.name).await,
            (Target::Consumer { stream, config }, Action::Create) => {
                jetstream.create_consumer(stream, config, ConsumerAction::Create).await.map(drop)
            }
            (Target::Consumer { stream, config }, Action::Update) => {
                // Servers ignore this setting in an update.
                if self.changes.iter().any(|change| change.setting() == "pause_until") {
                    jetstream.pause_consumer(stream, name_of(config), config.paused_until()).await?;
                }
                jetstream.create_consumer(stream, config, ConsumerAction::Update).await.map(drop)
            }
            (Target::Consumer { stream, config }, Action::Delete) => {
                jetstream.delete_consumer(stream, name_of(config)).await
            }
        }
    }

    /// Whether [`Step::warnings`] needs the streams.
    pub(super) fn can_have_warnings(&self) -> bool {
        matches!(&self.target, Target::Consumer { config, .. } if has_dead_letters(config) || !config.filters().is_empty())
    }

    /// Returns the warnings about the dead letters and filters of its consumer, beside these streams.
    pub(super) fn warnings(&self, streams: &[StreamConfig]) -> Vec<String> {
        let Target::Consumer { stream, config } = &self.target else { return Vec::new() };
        let Some(origin) = streams.iter().find(|it| it.name == *stream) else { return Vec::new() };
        warnings(origin, name_of(config), config, streams).into_iter().chain(filter_warning(config, origin)).collect()
    }

    /// Finds out whether the server would do it.
    pub(super) async fn try_out(&self, dry_run: &mut DryRun) -> Result<(), Error> {
        match (&self.target, self.action) {
            (_, Action::Unchanged) => Ok(()),
            (Target::Stream(config), Action::Create) => dry_run.create_stream(config).await,
            (Target::Stream(config), Action::Update) => dry_run.update_stream(config).await,
            (Target::Stream(config), Action::Delete) => dry_run.delete_stream(&config.name),
            (Target::Consumer { stream, config }, Action::Create) => {
                dry_run.create_consumer(stream, config, ConsumerAction::Create).await
            }
            (Target::Consumer { stream, config }, Action::Update) => {
                dry_run.create_consumer(stream, config, ConsumerAction::Update).await
            }
            (Target::Consumer { stream, config }, Action::Delete) => {
                dry_run.delete_consumer(stream, name_of(config)).await
            }
        }
    }
}

/// Moves each step that releases a subject before the one that takes it, because two streams cannot share a subject.
///
/// No order helps streams that take subjects from each other. The server rejects those steps.
pub(super) fn releases_first(steps: Vec<Step>) -> Vec<Step> {
    let mut rest = VecDeque::from(steps);
    let mut waiting = Vec::new();
    let mut ordered = Vec::new();
    while let Some(step) = waiting.pop().or_else(|| rest.pop_front()) {
        match step.first_needed(&rest).and_then(|index| rest.remove(index)) {
            Some(earlier) => waiting.extend([step, earlier]),
            None => ordered.push(step),
        }
    }
    ordered
}

fn name_of(config: &ConsumerConfig) -> &str {
    if config.name.is_empty() { &config.durable_name } else { &config.name }
}

/// Fails if the server would drop settings of a step, so that nothing is changed then.
pub(super) async fn check_supported(steps: &[Step], jetstream: &JetStream) -> Result<(), CommandError> {
    for step in steps.iter().filter(|step| matches!(step.action, Action::Create | Action::Update)) {
        let support = match &step.target {
            Target::Stream(config) => jetstream.require_for_stream(config).await,
            Target::Consumer { config, .. } => jetstream.require_for_consumer(config).await,
        };
        support.map_err(|error| {
            CommandError::from(error)
                .hint(format!("the {} {} has these settings; nothing was changed", step.kind, step.name))
        })?;
    }
    Ok(())
}
