//! `nats-rs consumer add`.

use std::path::PathBuf;
use std::time::Duration;

use clock::plain_duration;
use cmd_base::audience;
use cmd_base::edit::{read_config, save_config};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::quantity::counted;
use jetstream_api::request::ConsumerAction;
use jetstream_api::{
    AccountLimits, AckPolicy, ConsumerConfig, ConsumerContext, ConsumerInfo, ServerLimits, StreamConfig, check_consumer,
};

use super::config_flags::ConfigFlags;
use super::dead_letter_stream::TargetFlag;
use super::filter_check::warn_of_filters;
use super::info::{config_block, show};
use crate::stream::refused;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer; default for ephemeral consumers: a generated one
    name: Option<String>,
    /// JSON or YAML file with a configuration; flags override it
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Only validate and print the configuration, without a server
    #[arg(long, alias = "dry-run")]
    validate: bool,
    /// Write the configuration to this file instead of creating the consumer
    #[arg(long, value_name = "FILE", conflicts_with = "validate")]
    save: Option<PathBuf>,
    /// Accepted for compatibility: omitted settings always use defaults
    #[arg(long, hide = true)]
    defaults: bool,
    #[command(flatten)]
    flags: ConfigFlags,
    #[command(flatten)]
    target: TargetFlag,
}

/// Creates a consumer; messages have to be acknowledged one by one unless asked otherwise.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut config = match &args.config {
        Some(path) => read_config(path, invocation.personality())?,
        // Receivers of a push consumer acknowledge nothing unless asked to, where the official tool creates it.
        None if args.flags.is_push() && invocation.personality().is_official() => ConsumerConfig::default(),
        None => ConsumerConfig { ack_policy: AckPolicy::Explicit, ..ConsumerConfig::default() },
    };
    if let Some(name) = &args.name {
        config.name.clone_from(name);
        config.durable_name.clone_from(name);
    }
    args.flags.apply(&mut config)?;
    args.target.check(&config)?;
    if let Some(path) = &args.save {
        return save_config(&config, path, invocation);
    }
    if args.validate {
        return Ok(invocation.output.show(&Checked(checked(&config)?))?);
    }
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.create_consumer(&args.stream, &config, ConsumerAction::Create).await?;
    if let Some(made) = info.config.as_ref().filter(|made| !made.is_durable()) {
        let span = plain_duration(made.inactive_threshold.to_duration());
        invocation.remark(&format!(
            "The consumer {} is ephemeral: it disappears after {span} without use. One with a name stays",
            info.name
        ));
    }
    if audience::is_person() {
        let sentence = created_text(&info, invocation.timeout());
        invocation.output.blocks(&[Block::sentence(sentence)])?;
        // Warnings about the consumer follow.
        invocation.output.flush()?;
    } else {
        show(info.clone(), invocation)?;
    }
    warn_of_filters(&info, &jetstream, invocation).await;
    args.target.provide(&info, true, &jetstream, invocation).await
}

/// The response is the same if the consumer existed with this configuration. Only one that is older than the request shows that.
fn created_text(info: &ConsumerInfo, timeout: Duration) -> String {
    let config = info.config.clone().unwrap_or_default();
    let mut facts =
        vec![if config.is_pull() { "pull".to_owned() } else { format!("push to {}", config.deliver_subject) }];
    facts.extend((!config.filters().is_empty()).then(|| format!("filter {}", config.filters().join(" "))));
    facts.push(format!("ack {}", config.ack_policy));
    facts.push(format!("{} waiting", counted(info.num_pending, "message")));
    let what = format!("consumer {} > {}", info.stream_name, info.name);
    if info.ts.zip(info.created).is_some_and(|(now, created)| now.since(created) > timeout) {
        format!("The {what} already exists: {}", facts.join(", "))
    } else {
        format!("Created the {what}: {}", facts.join(", "))
    }
}

/// The configuration as a server without limits would take it, for a stream that stores what the consumer asks for.
fn checked(config: &ConsumerConfig) -> Result<ConsumerConfig, CommandError> {
    // With more subjects, no consumer could push, since the stream would store again what it sends.
    let filters = std::iter::once(&config.filter_subject).chain(&config.filter_subjects);
    let subjects = filters.filter(|filter| !filter.is_empty()).cloned().collect();
    let stream = StreamConfig { name: "ANY".to_owned(), subjects, ..StreamConfig::default() };
    let context = ConsumerContext {
        server: ServerLimits::default(),
        account: AccountLimits::UNLIMITED,
        stream: &stream,
        is_pedantic: false,
    };
    check_consumer(config, context).map_err(refused)
}

/// A configuration that was found valid.
#[derive(Debug, serde::Serialize)]
#[serde(transparent)]
struct Checked(ConsumerConfig);

impl View for Checked {
    fn view(&self) -> Vec<Block> {
        vec![Block::sentence("The configuration is valid"), config_block(&self.0)]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn push_consumers_are_valid_unless_they_feed_their_own_stream() {
        let config = |filter: &str| ConsumerConfig {
            name: "c".to_owned(),
            durable_name: "c".to_owned(),
            deliver_subject: "out.c".to_owned(),
            filter_subject: filter.to_owned(),
            ..ConsumerConfig::default()
        };
        assert!(checked(&config("")).is_ok() && checked(&config("orders.>")).is_ok());
        assert!(checked(&config("out.>")).is_err());
    }
}
