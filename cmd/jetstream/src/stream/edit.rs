//! `nats-rs stream edit`.

use cmd_base::edit::{Edit, EditFlags, read_config};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::StreamConfig;
use jetstream_api::owner::keep_owner;

use super::config_flags::{ConfigFlags, FileFlag};
use super::info::StreamView;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    #[command(flatten)]
    file: FileFlag,
    /// Do not ask for confirmation, like --yes
    #[arg(short, long)]
    force: bool,
    #[command(flatten)]
    edit: EditFlags,
    #[command(flatten)]
    flags: ConfigFlags,
}

/// Changes a stream.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.stream(&args.name).await?;
    let mut wanted = match &args.file.config {
        Some(path) => StreamConfig { name: args.name.clone(), ..read_config(path, invocation.personality())? },
        None => info.config.clone(),
    };
    args.flags.apply(&mut wanted)?;
    keep_owner(&mut wanted.metadata, &info.config.metadata);
    let edit = Edit {
        name: format!("the stream {}", args.name),
        old: info.config.clone(),
        wanted,
        unchanged: StreamView(info),
        is_asked: !args.force,
    };
    let change = async |wanted: StreamConfig| Ok(StreamView(jetstream.update_stream(&wanted).await?));
    let check = async |wanted: &StreamConfig| jetstream.dry_run_update_stream(wanted).await;
    let removals = async |old: &StreamConfig, new: &StreamConfig| client::describe_removals(&jetstream, old, new).await;
    args.edit.run(edit, invocation, removals, check, change).await
}
