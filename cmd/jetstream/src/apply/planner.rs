//! [`Planner`]: compares the files with an account, and finds the steps between them.

use std::collections::{BTreeMap, BTreeSet};

use client::{Error, JetStream, Listed, describe_interest_removals};
use cmd_base::edit::changes;
use cmd_base::error::{CommandError, CommandErrorKind};
use jetstream_api::switches::{ACTIVE_KEY, MIGRATION_KEY, name_removed, resolve};
use jetstream_api::{
    AccountInfo, ApiError, ConsumerConfig, ConsumerInfo, ErrorCode, RetentionPolicy, StreamConfig, StreamInfo,
};
use serde_json::{Map, Value, json};

use super::Rules;
use super::defaults::{
    ConsumerDefaults, checked_stream, completed_stream, new_consumer, new_stream, over, reset_consumer, reset_stream,
};
use super::document::{Document, WantedStream, consumer_name};
use super::ownership::{Ownership, foreign};
use super::step::{Action, Step, Target, releases_first};
use crate::kv::copied_ttls;

#[derive(Default)]
pub(super) struct Plan {
    pub(super) steps: Vec<Step>,
    /// Sentences about what `--prune` leaves alone, because it has an owner.
    pub(super) kept: Vec<String>,
    /// The first step with a configuration that no server accepts.
    pub(super) mistake: Option<String>,
}

pub(super) struct Planner<'a> {
    jetstream: &'a JetStream,
    rules: &'a Rules,
    ownership: Ownership<'a>,
    account: AccountInfo,
    plan: Plan,
}

impl<'a> Planner<'a> {
    /// Compares; mirrors and streams that collect come behind those that they take from.
    pub(super) async fn plan(
        document: &Document,
        jetstream: &'a JetStream,
        rules: &'a Rules,
    ) -> Result<Plan, CommandError> {
        let there = jetstream.streams("").await?;
        if let Some(name) = there.missing.iter().chain(there.offline.keys()).next() {
            let text = format!("the stream {name} does not respond, so it cannot be compared");
            return Err(CommandError::message(CommandErrorKind::Unavailable, text));
        }
        // Its limits lower some defaults. Only a reset needs those, and the permission for this request.
        let account = if rules.exact { jetstream.account_info().await? } else { AccountInfo::default() };
        let ownership = Ownership(rules.owner.as_deref());
        let mut planner = Self { jetstream, rules, ownership, account, plan: Plan::default() };
        let mut omitted: BTreeMap<String, StreamInfo> =
            there.items.into_iter().map(|info| (info.config.name.clone(), info)).collect();
        let mut wanted: Vec<&WantedStream> = document.streams.iter().collect();
        wanted.sort_by_key(|wanted| wanted.settings.contains_key("mirror") || wanted.settings.contains_key("sources"));
        for wanted in wanted {
            let old = omitted.remove(wanted.name()).map(|info| info.config);
            let planned = planner.add_stream(wanted, old.as_ref()).await?;
            if let Some(consumers) = &wanted.consumers {
                let there = if old.is_some() { all_consumers(jetstream, wanted.name()).await? } else { Vec::new() };
                planner.add_consumers(&planned, consumers, there).await?;
            }
        }
        for info in omitted.into_values() {
            if planner.is_pruning(&info.config.name) {
                planner.prune_stream(info).await?;
            }
        }
        Ok(Plan { steps: releases_first(planner.plan.steps), ..planner.plan })
    }

    /// Servers keep the sessions and messages of MQTT clients in streams, which no file describes.
    fn is_pruning(&self, stream: &str) -> bool {
        self.rules.prune && !stream.starts_with("$MQTT_")
    }

    /// Returns the configuration that the stream has after its step.
    async fn add_stream(
        &mut self,
        wanted: &WantedStream,
        old: Option<&StreamConfig>,
    ) -> Result<StreamConfig, CommandError> {
        let name = wanted.name().to_owned();
        let title = format!("the {} {name}", wanted.kind);
        let new = over(&new_stream(), &wanted.defaults, "StreamConfig")?;
        let base = match old {
            Some(old) if self.rules.exact => reset_stream(old, new, &wanted.settings),
            Some(old) => old.clone(),
            None => new,
        };
        let mut config = over(&base, &wanted.settings, "StreamConfig")?;
        if wanted.kind == "kv" {
            config.allow_msg_ttl |= copied_ttls::are_missing(&config, self.jetstream).await;
        }
        let old_metadata = old.map(|old| old.metadata.clone()).unwrap_or_default();
        self.ownership.claim(&title, &old_metadata, &mut config.metadata)?;
        let mut changed = None;
        let mut removals = None;
        if let Some(old) = old {
            keep_what_servers_decide(old, &mut config);
            changed = Some(changes(&completed_stream(old, &self.account), &completed_stream(&config, &self.account))?);
            removals = client::describe_removals(self.jetstream, old, &config).await;
        }
        let mistake = checked_stream(&config).err();
        let planned = completed_stream(&config, &self.account);
        let mut step = Step::setting(wanted.kind, name, changed, removals, Target::Stream(Box::new(config)));
        let old_subjects = old.iter().flat_map(|old| &old.subjects);
        step.released = old_subjects.filter(|subject| !planned.subjects.contains(subject)).cloned().collect();
        self.add(step, mistake);
        Ok(planned)
    }

    async fn add_consumers(
        &mut self,
        stream: &StreamConfig,
        wanted: &[Map<String, Value>],
        there: Vec<ConsumerInfo>,
    ) -> Result<(), CommandError> {
        let first_step = self.plan.steps.len();
        for settings in wanted {
            let old = there.iter().find(|info| info.name == consumer_name(settings));
            self.add_consumer(stream, settings.clone(), old.map(|info| info.config.clone().unwrap_or_default()))
                .await?;
        }
        if !self.is_pruning(&stream.name) {
            return Ok(());
        }
        let setting_count = self.plan.steps.len() - first_step;
        let names: BTreeSet<&str> = wanted.iter().map(consumer_name).collect();
        for info in there.into_iter().filter(|info| !names.contains(info.name.as_str())) {
            let Some(old) = info.config.filter(is_declarable) else { continue };
            let name = format!("{} > {}", stream.name, info.name);
            if !self.prunes(&format!("the consumer {name}"), &old.metadata) {
                continue;
            }
            let removals = describe_interest_removals(self.jetstream, stream, &info.name, old.filters(), None).await;
            let config = Box::new(ConsumerConfig { name: info.name, ..ConsumerConfig::default() });
            let target = Target::Consumer { stream: stream.name.clone(), config };
            self.plan.steps.push(Step::deletion("consumer", name, removals, target));
        }
        // A work queue allows no second consumer for a subject, so the deletions come first. An interest stream would lose
        // messages in that order.
        if stream.retention == RetentionPolicy::WorkQueue {
            self.plan.steps[first_step..].rotate_left(setting_count);
        }
        Ok(())
    }

    async fn add_consumer(
        &mut self,
        stream: &StreamConfig,
        mut settings: Map<String, Value>,
        mut old: Option<ConsumerConfig>,
    ) -> Result<(), CommandError> {
        let consumer = consumer_name(&settings).to_owned();
        let name = format!("{} > {consumer}", stream.name);
        if let Some(old) = &mut old {
            old.metadata.remove(ACTIVE_KEY);
        }
        settings.entry("durable_name").or_insert_with(|| Value::String(consumer.clone()));
        // The two are forms of one setting, so a filter in one form replaces that in the other.
        for (form, other) in [("filter_subject", "filter_subjects"), ("filter_subjects", "filter_subject")] {
            if settings.get(form).is_some_and(|filter| !filter.is_null() && *filter != "" && *filter != json!([])) {
                settings.entry(other).or_insert(Value::Null);
            }
        }
        let base = match &old {
            Some(old) if self.rules.exact => reset_consumer(old),
            Some(old) => old.clone(),
            None => new_consumer(),
        };
        let mut config = over(&base, &settings, "ConsumerConfig")?;
        let old_metadata = old.as_ref().map(|old| old.metadata.clone()).unwrap_or_default();
        self.ownership.claim(&format!("the consumer {name}"), &old_metadata, &mut config.metadata)?;
        resolve(&mut config.metadata, &old_metadata);
        let defaults = ConsumerDefaults { stream, account: &self.account };
        let mut changed = None;
        let mut removals = None;
        if let Some(old) = &old {
            keep_own_notes(&old.metadata, &mut config.metadata);
            // Exported files keep the end of an earlier pause. Applying that would lift the pause that an operator has set since.
            if config.paused_until().is_some_and(|until| until <= clock::Clock::real().wall()) {
                config.pause_until = old.pause_until;
            }
            changed = Some(changes(&defaults.completed(old), &defaults.completed(&config))?);
            let filters = Some(config.filters());
            removals = describe_interest_removals(self.jetstream, stream, &consumer, old.filters(), filters).await;
        }
        let mistake = defaults.checked(&config).err();
        name_removed(&mut config.metadata, &old_metadata);
        let target = Target::Consumer { stream: stream.name.clone(), config: Box::new(config) };
        self.add(Step::setting("consumer", name, changed, removals, target), mistake);
        Ok(())
    }

    async fn prune_stream(&mut self, info: StreamInfo) -> Result<(), CommandError> {
        let name = info.config.name.clone();
        let kind = kind_of(&name);
        if !self.prunes(&format!("the {kind} {name}"), &info.config.metadata) {
            return Ok(());
        }
        // Its consumers would be deleted with it.
        let consumers =
            if info.state.consumer_count > 0 { all_consumers(self.jetstream, &name).await? } else { Vec::new() };
        for consumer in &consumers {
            let Some(config) = &consumer.config else { continue };
            let Some(other) = self.ownership.other_owner(&config.metadata) else { continue };
            if self.rules.owner.is_some() {
                return Err(foreign(&format!("the consumer {name} > {}", consumer.name), other));
            }
            self.plan
                .kept
                .push(format!("Keeping the {kind} {name}, whose consumer {} belongs to {other:?}", consumer.name));
            return Ok(());
        }
        let released = info.config.subjects.clone();
        let mut step = Step::deletion(kind, name, None, Target::Stream(Box::new(info.config)));
        step.released = released;
        self.plan.steps.push(step);
        Ok(())
    }

    /// Decides about an asset that the files omit. A team expects that others have assets, so only a run without one names them.
    fn prunes(&mut self, title: &str, metadata: &BTreeMap<String, String>) -> bool {
        if self.rules.owner.is_none()
            && let Some(owner) = self.ownership.other_owner(metadata)
        {
            self.plan.kept.push(format!("Keeping {title}, which belongs to {owner:?}"));
        }
        self.ownership.prunes(metadata)
    }

    fn add(&mut self, step: Step, mistake: Option<ApiError>) {
        if let Some(error) = mistake
            && step.action != Action::Unchanged
        {
            self.plan
                .mistake
                .get_or_insert(format!("the {} {} is not valid: {}", step.kind, step.name, error.description));
        }
        self.plan.steps.push(step);
    }
}

/// Returns all consumers of a stream, or fails if one does not respond. A cluster also lists those as missing that end meanwhile.
pub(super) async fn all_consumers(jetstream: &JetStream, stream: &str) -> Result<Vec<ConsumerInfo>, Error> {
    let Listed { mut items, missing, offline } = jetstream.consumers(stream).await?;
    for name in missing.iter().filter(|name| !offline.contains_key(*name)).chain(offline.keys()) {
        match jetstream.consumer(stream, name).await {
            Err(Error::Api { error }) if error.is(ErrorCode::ConsumerNotFound) => {}
            info => items.push(info?),
        }
    }
    Ok(items)
}

/// Whether a file decides about a consumer. Ephemeral ones belong to their clients, and those of mirrors and sources to the server.
pub(super) fn is_declarable(config: &ConsumerConfig) -> bool {
    !config.durable_name.is_empty() && !config.direct && !config.sourcing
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

fn keep_what_servers_decide(old: &StreamConfig, new: &mut StreamConfig) {
    keep_own_notes(&old.metadata, &mut new.metadata);
    if let Some(mark) = old.metadata.get(MIGRATION_KEY) {
        new.metadata.entry(MIGRATION_KEY.to_owned()).or_insert_with(|| mark.clone());
    }
    // A mirror takes this from an origin in its account, and it means nothing without a mirror.
    let has_external_origin = new.mirror.as_ref().is_some_and(|mirror| mirror.external.is_some());
    if new.mirror == old.mirror && !has_external_origin {
        new.mirror_direct = old.mirror_direct;
    }
}

/// What servers note themselves is no business of a file.
fn keep_own_notes(old: &BTreeMap<String, String>, new: &mut BTreeMap<String, String>) {
    new.retain(|key, _| !key.starts_with("_nats."));
    let own = old.iter().filter(|(key, _)| key.starts_with("_nats."));
    new.extend(own.map(|(key, value)| (key.clone(), value.clone())));
}
