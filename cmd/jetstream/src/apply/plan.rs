//! What has to be done so that a server has what a file describes.

use std::collections::BTreeSet;

use client::{DryRun, Error, JetStream, describe_interest_removals};
use cmd_base::edit::{Change, changes};
use cmd_base::error::{CommandError, CommandErrorKind};
use jetstream_api::request::ConsumerAction;
use jetstream_api::switches::{ACTIVE_KEY, name_removed, resolve};
use jetstream_api::{
    AccountLimits, ConsumerConfig, ConsumerContext, ServerLimits, StreamConfig, StreamContext, check_consumer,
    check_stream,
};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::document::{Document, WantedStream, consumer_name};
use crate::consumer::dead_letter_stream::{has_dead_letters, warnings};
use crate::consumer::filter_check::filter_warning;
use crate::kv::copied_ttls;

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
    #[serde(skip)]
    target: Target,
}

/// How it is done.
#[derive(Debug)]
enum Target {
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

fn name_of(config: &ConsumerConfig) -> &str {
    if config.name.is_empty() { &config.durable_name } else { &config.name }
}

/// Compares; mirrors and streams that collect come behind those that they take from.
pub(super) async fn plan(
    document: &Document,
    jetstream: &JetStream,
    is_pruning: bool,
) -> Result<Vec<Step>, CommandError> {
    if is_pruning && document.is_blank {
        let refused = CommandError::usage("a file describes nothing, so --prune would delete everything that it had");
        return Err(refused.hint("if that is what you want, write \"streams: []\" into the file"));
    }
    let there = jetstream.streams("").await?;
    if let Some(name) = there.missing.iter().chain(there.offline.keys()).next() {
        let text = format!("the stream {name} does not respond, so it cannot be compared");
        return Err(CommandError::message(CommandErrorKind::Unavailable, text));
    }
    let mut steps = Vec::new();
    let mut wanted: Vec<&WantedStream> = document.streams.iter().collect();
    wanted.sort_by_key(|wanted| wanted.settings.contains_key("mirror") || wanted.settings.contains_key("sources"));
    let mut names = BTreeSet::new();
    for wanted in wanted {
        let name = wanted.name().to_owned();
        names.insert(name.clone());
        let old = there.items.iter().find(|info| info.config.name == name).map(|info| &info.config);
        let (step, new) = stream_step(wanted, &name, old, jetstream).await?;
        steps.push(step);
        if let Some(consumers) = &wanted.consumers {
            steps.extend(consumer_steps(jetstream, &new, consumers, old, is_pruning && !is_of_server(&name)).await?);
        }
    }
    if is_pruning {
        let extra = there
            .items
            .into_iter()
            .filter(|info| !names.contains(&info.config.name) && !is_of_server(&info.config.name));
        steps.extend(extra.map(|info| Step {
            kind: kind_of(&info.config.name),
            name: info.config.name.clone(),
            action: Action::Delete,
            changes: Vec::new(),
            removals: None,
            target: Target::Stream(Box::new(info.config)),
        }));
    }
    Ok(steps)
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

/// Whether a file decides about a consumer. Ephemeral ones belong to their clients, and those of mirrors and sources to the server.
pub(super) fn is_declarable(config: &ConsumerConfig) -> bool {
    !config.durable_name.is_empty() && !config.direct && !config.sourcing
}

/// Whether the server keeps the sessions and messages of MQTT clients in a stream.
fn is_of_server(stream: &str) -> bool {
    stream.starts_with("$MQTT_")
}

/// What a stream holds, by its name.
fn kind_of(stream: &str) -> &'static str {
    if jetstream_api::key_value::BucketName::of_stream(stream).is_some() {
        "kv"
    } else if jetstream_api::object_store::bucket_of_stream(stream).is_some() {
        "object-store"
    } else {
        "stream"
    }
}

/// Returns the step, and the configuration that the stream has after it.
async fn stream_step(
    wanted: &WantedStream,
    name: &str,
    old: Option<&StreamConfig>,
    jetstream: &JetStream,
) -> Result<(Step, StreamConfig), CommandError> {
    let unlimited = StreamConfig {
        num_replicas: 1,
        max_consumers: -1,
        max_msgs: -1,
        max_bytes: -1,
        max_msgs_per_subject: -1,
        max_msg_size: -1,
        allow_direct: true,
        ..StreamConfig::default()
    };
    let new: StreamConfig = over(&unlimited, &wanted.defaults, "StreamConfig")?;
    let mut config: StreamConfig = over(old.unwrap_or(&new), &wanted.settings, "StreamConfig")?;
    if wanted.kind == "kv" {
        config.allow_msg_ttl |= copied_ttls::are_missing(&config, jetstream).await;
    }
    if let Some(old) = old {
        keep_own_notes(&old.metadata, &mut config.metadata);
    }
    let changes = match old {
        Some(old) => changes(&completed_stream(old), &completed_stream(&config))?,
        None => Vec::new(),
    };
    let action = action(old.is_some(), &changes);
    let removals = if let Some(old) = old { client::describe_removals(jetstream, old, &config).await } else { None };
    let target = Target::Stream(Box::new(config.clone()));
    Ok((Step { kind: wanted.kind, name: name.to_owned(), action, changes, removals, target }, config))
}

/// A configuration as servers store it, so that a setting in another spelling, such as a limit of 0 for none, is no difference.
/// What is not valid stays as it is, for the server to reject.
fn completed_stream(config: &StreamConfig) -> StreamConfig {
    let context = StreamContext {
        server: ServerLimits::default(),
        account: AccountLimits::UNLIMITED,
        find: &|_| None,
        is_pedantic: false,
    };
    check_stream(config, context).unwrap_or_else(|_| config.clone())
}

/// As [`completed_stream`].
fn completed_consumer(config: &ConsumerConfig, stream: &StreamConfig) -> ConsumerConfig {
    let context = ConsumerContext {
        server: ServerLimits::default(),
        account: AccountLimits::UNLIMITED,
        stream,
        is_pedantic: false,
    };
    check_consumer(config, context).unwrap_or_else(|_| config.clone())
}

/// What servers note themselves is no business of a file.
fn keep_own_notes(
    old: &std::collections::BTreeMap<String, String>,
    new: &mut std::collections::BTreeMap<String, String>,
) {
    new.retain(|key, _| !key.starts_with("_nats."));
    let own = old.iter().filter(|(key, _)| key.starts_with("_nats."));
    new.extend(own.map(|(key, value)| (key.clone(), value.clone())));
}

fn action(is_there: bool, changes: &[Change]) -> Action {
    match (is_there, changes.is_empty()) {
        (false, _) => Action::Create,
        (true, true) => Action::Unchanged,
        (true, false) => Action::Update,
    }
}

async fn consumer_steps(
    jetstream: &JetStream,
    planned: &StreamConfig,
    wanted: &[Map<String, Value>],
    stream_config: Option<&StreamConfig>,
    is_pruning: bool,
) -> Result<Vec<Step>, CommandError> {
    let stream = planned.name.as_str();
    let there = if stream_config.is_some() { jetstream.consumers(stream).await?.items } else { Vec::new() };
    let stream_config = stream_config.cloned().unwrap_or_default();
    let mut steps = Vec::new();
    let mut names = BTreeSet::new();
    for settings in wanted {
        let name = consumer_name(settings).to_owned();
        if !names.insert(name.clone()) {
            return Err(CommandError::usage(format!("the consumer {stream} > {name} is defined twice")));
        }
        let mut old = there.iter().find(|info| info.name == name).map(|info| info.config.clone().unwrap_or_default());
        if let Some(old) = &mut old {
            old.metadata.remove(ACTIVE_KEY);
        }
        let mut settings = settings.clone();
        settings.entry("durable_name").or_insert_with(|| Value::String(name.clone()));
        // The two are forms of one setting, so a filter in one form replaces that in the other.
        for (form, other) in [("filter_subject", "filter_subjects"), ("filter_subjects", "filter_subject")] {
            if settings.get(form).is_some_and(|filter| !filter.is_null() && *filter != "" && *filter != json!([])) {
                settings.entry(other).or_insert(Value::Null);
            }
        }
        let default = ConsumerConfig { ack_policy: jetstream_api::AckPolicy::Explicit, ..ConsumerConfig::default() };
        let mut config: ConsumerConfig = over(old.as_ref().unwrap_or(&default), &settings, "ConsumerConfig")?;
        if let Some(old) = &old {
            keep_own_notes(&old.metadata, &mut config.metadata);
        }
        let old_metadata = &old.as_ref().unwrap_or(&default).metadata;
        resolve(&mut config.metadata, old_metadata);
        let changes = match &old {
            Some(old) => {
                changes(&completed_consumer(old, &stream_config), &completed_consumer(&config, &stream_config))?
            }
            None => Vec::new(),
        };
        name_removed(&mut config.metadata, old_metadata);
        let action = action(old.is_some(), &changes);
        let removals = match &old {
            Some(old) => {
                describe_interest_removals(jetstream, planned, &name, old.filters(), Some(config.filters())).await
            }
            None => None,
        };
        let target = Target::Consumer { stream: stream.to_owned(), config: Box::new(config) };
        steps.push(Step { kind: "consumer", name: format!("{stream} > {name}"), action, changes, removals, target });
    }
    let declarable = there.into_iter().filter(|info| info.config.as_ref().is_some_and(is_declarable));
    for info in declarable.filter(|info| is_pruning && !names.contains(&info.name)) {
        let filters = info.config.as_ref().map(ConsumerConfig::filters).unwrap_or_default();
        let removals = describe_interest_removals(jetstream, planned, &info.name, filters, None).await;
        let config = ConsumerConfig { name: info.name.clone(), ..ConsumerConfig::default() };
        let target = Target::Consumer { stream: stream.to_owned(), config: Box::new(config) };
        let name = format!("{stream} > {}", info.name);
        steps.push(Step { kind: "consumer", name, action: Action::Delete, changes: Vec::new(), removals, target });
    }
    Ok(steps)
}

/// A configuration with the named settings over it.
fn over<T: Serialize + serde::de::DeserializeOwned + Default>(
    base: &T,
    settings: &Map<String, Value>,
    kind: &'static str,
) -> Result<T, CommandError> {
    let mut value = serde_json::to_value(base).map_err(std::io::Error::other)?;
    if let Some(fields) = value.as_object_mut() {
        fields.extend(settings.iter().map(|(name, value)| (name.clone(), value.clone())));
    }
    cmd_base::settings::decode_api_form(&value, kind).map_err(CommandError::usage)
}
