//! `nats-rs consumer copy`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::owner::OWNER_KEY;
use jetstream_api::request::ConsumerAction;

use super::config_flags::ConfigFlags;
use super::dead_letter_stream::TargetFlag;
use super::filter_check::warn_of_filters;
use super::info::show;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Consumer to take the configuration from
    #[arg(id = "copied", value_name = "SOURCE")]
    source: String,
    /// Name of the new consumer
    destination: String,
    #[command(flatten)]
    flags: ConfigFlags,
    #[command(flatten)]
    target: TargetFlag,
}

/// Creates a consumer like another.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let mut config = jetstream.consumer(&args.stream, &args.source).await?.config.unwrap_or_default();
    if config.is_durable() {
        config.durable_name.clone_from(&args.destination);
    }
    config.name.clone_from(&args.destination);
    // What the server notes about its own consumer is not copied. Nor is the owner, whose `apply --prune` would delete the copy.
    config.metadata.retain(|key, _| !key.starts_with("_nats.") && key != OWNER_KEY);
    args.flags.apply(&mut config)?;
    args.target.check(&config)?;
    let info = jetstream.create_consumer(&args.stream, &config, ConsumerAction::Create).await?;
    show(info.clone(), invocation)?;
    warn_of_filters(&info, &jetstream, invocation).await;
    args.target.provide(&info, true, &jetstream, invocation).await
}
