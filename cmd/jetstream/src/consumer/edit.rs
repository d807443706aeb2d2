//! `nats-rs consumer edit`.

use std::path::PathBuf;

use client::switches;
use cmd_base::edit::{Edit, EditFlags, read_config};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::ConsumerConfig;
use jetstream_api::owner::keep_owner;
use jetstream_api::request::ConsumerAction;
use jetstream_api::switches::{ACTIVE_KEY, name_removed, resolve};

use super::config_flags::ConfigFlags;
use super::dead_letter_stream::{TargetFlag, has_dead_letters};
use super::filter_check::warn_of_filters;
use super::info::ConsumerView;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    /// JSON or YAML file with a configuration; flags override it
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Do not ask for confirmation, like --yes
    #[arg(short, long)]
    force: bool,
    #[command(flatten)]
    edit: EditFlags,
    #[command(flatten)]
    flags: ConfigFlags,
    #[command(flatten)]
    target: TargetFlag,
}

/// Changes a consumer.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.consumer(&args.stream, &args.name).await?;
    let mut old = info.config.clone().unwrap_or_default();
    old.metadata.remove(ACTIVE_KEY);
    let mut wanted = match &args.config {
        Some(path) => ConsumerConfig {
            name: old.name.clone(),
            durable_name: old.durable_name.clone(),
            ..read_config(path, invocation.personality())?
        },
        None => old.clone(),
    };
    args.flags.apply(&mut wanted)?;
    let old_metadata = old.metadata.clone();
    resolve(&mut wanted.metadata, &old_metadata);
    keep_owner(&mut wanted.metadata, &old_metadata);
    args.target.check(&wanted)?;
    if switches::dying(&info) > 0 && !has_dead_letters(&wanted) {
        let waiting = counted(switches::dying(&info), "waiting dead letter");
        invocation.remark(&format!("warning: this gives up {waiting} without a copy"));
    }
    let mut current = info.clone();
    let edit = Edit {
        name: format!("the consumer {}", args.name),
        old,
        wanted,
        unchanged: ConsumerView(info),
        is_asked: !args.force,
    };
    let change = async |mut wanted: ConsumerConfig| {
        name_removed(&mut wanted.metadata, &old_metadata);
        current = jetstream.create_consumer(&args.stream, &wanted, ConsumerAction::Update).await?;
        Ok(ConsumerView(current.clone()))
    };
    let check = async |wanted: &ConsumerConfig| {
        jetstream.dry_run_update_consumer(&args.stream, wanted).await?;
        args.target.dry_run(&args.stream, &args.name, wanted, &jetstream).await
    };
    let removals = async |old: &ConsumerConfig, new: &ConsumerConfig| {
        if old.filters() == new.filters() {
            return None;
        }
        let stream = match jetstream.stream(&args.stream).await {
            Ok(info) => info.config,
            Err(error) => return Some(format!("removes messages if the stream has interest retention: {error}")),
        };
        client::describe_interest_removals(&jetstream, &stream, &args.name, old.filters(), Some(new.filters())).await
    };
    args.edit.run(edit, invocation, removals, check, change).await?;
    if args.edit.is_dry() {
        return Ok(());
    }
    warn_of_filters(&current, &jetstream, invocation).await;
    args.target.provide(&current, !args.force, &jetstream, invocation).await
}
