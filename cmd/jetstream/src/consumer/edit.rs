//! `nats-rs consumer edit`.

use std::path::PathBuf;

use cmd_base::edit::{Edit, EditFlags, read_config};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::ConsumerConfig;
use jetstream_api::request::ConsumerAction;

use super::config_flags::ConfigFlags;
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
}

/// Changes a consumer.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.consumer(&args.stream, &args.name).await?;
    let old = info.config.clone().unwrap_or_default();
    let mut wanted = match &args.config {
        Some(path) => {
            ConsumerConfig { name: old.name.clone(), durable_name: old.durable_name.clone(), ..read_config(path)? }
        }
        None => old.clone(),
    };
    args.flags.apply(&mut wanted)?;
    let edit = Edit {
        name: format!("the consumer {}", args.name),
        old,
        wanted,
        unchanged: ConsumerView(info),
        is_asked: !args.force,
    };
    let change = async |wanted: ConsumerConfig| {
        Ok(ConsumerView(jetstream.create_consumer(&args.stream, &wanted, ConsumerAction::Update).await?))
    };
    let check =
        async |wanted: &ConsumerConfig| jetstream.dry_run_update_consumer(&args.stream, wanted).await.map(|()| None);
    args.edit.run(edit, invocation, check, change).await
}
