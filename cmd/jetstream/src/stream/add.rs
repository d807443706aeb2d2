//! `nats-rs stream add`.

use std::path::PathBuf;

use cmd_base::edit::{read_config, save_config};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use jetstream_api::{
    AccountLimits, ApiError, RetentionPolicy, ServerLimits, StreamConfig, StreamContext, check_stream,
};

use super::config_flags::{ConfigFlags, FileFlag};
use super::info::{StreamView, created_text};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Stream name; may come from --config
    name: Option<String>,
    #[command(flatten)]
    file: FileFlag,
    /// Only validate and print the configuration, without a server
    #[arg(long, alias = "dry-run")]
    validate: bool,
    /// Write the configuration to this file instead of creating the stream
    #[arg(long, value_name = "FILE", conflicts_with = "validate")]
    save: Option<PathBuf>,
    /// Accepted for compatibility: omitted settings always use defaults
    #[arg(long, hide = true)]
    defaults: bool,
    #[command(flatten)]
    flags: ConfigFlags,
}

/// Creates a stream.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut config = match &args.file.config {
        Some(path) => read_config(path, invocation.personality())?,
        None => StreamConfig { num_replicas: 1, max_consumers: -1, allow_direct: true, ..unlimited() },
    };
    if let Some(name) = &args.name {
        config.name.clone_from(name);
    }
    if config.name.is_empty() {
        return Err(CommandError::usage("the stream needs a name"));
    }
    args.flags.apply(&mut config)?;
    if args.validate {
        return Ok(invocation.output.show(&Checked(checked(&config)?))?);
    }
    if let Some(path) = &args.save {
        return save_config(&config, path, invocation);
    }
    let is_its_own_subject = config.subjects.is_empty() && config.mirror.is_none() && config.sources.is_empty();
    let jetstream = invocation.jetstream().await?;
    let (info, is_new) = jetstream.create_stream(&config).await?;
    if is_its_own_subject {
        invocation.remark(&format!("The stream stores the subject {}; choose others with --subjects", config.name));
    }
    if !is_new {
        invocation.remark(&format!("The stream {} already exists with the same configuration", config.name));
    }
    invocation.output.announce(&format!("Created the stream {}", config.name))?;
    let made = &info.config;
    let mut facts = Vec::new();
    facts.extend((!made.subjects.is_empty()).then(|| format!("subjects {}", made.subjects.join(" "))));
    facts.extend((made.retention != RetentionPolicy::Limits).then(|| format!("{} retention", made.retention)));
    let sentence = is_new.then(|| created_text(&format!("the stream {}", made.name), facts, made));
    Ok(invocation.output.show_or_say(&StreamView(info), sentence)?)
}

/// A configuration without limits.
pub(crate) fn unlimited() -> StreamConfig {
    StreamConfig { max_msgs: -1, max_bytes: -1, max_msgs_per_subject: -1, max_msg_size: -1, ..StreamConfig::default() }
}

/// The configuration as a server without limits would take it.
pub(super) fn checked(config: &StreamConfig) -> Result<StreamConfig, CommandError> {
    let context = StreamContext {
        server: ServerLimits::default(),
        account: AccountLimits::UNLIMITED,
        find: &|_| None,
        is_pedantic: false,
    };
    check_stream(config, context).map_err(refused)
}

/// What a check says of a configuration that no server would take.
pub(crate) fn refused(error: ApiError) -> CommandError {
    let hint = error.error_code().and_then(jetstream_api::ErrorCode::help);
    let made = CommandError::new(CommandErrorKind::Findings, error);
    match hint {
        Some(hint) => made.hint(hint),
        None => made,
    }
}

/// A configuration that was found valid.
#[derive(Debug, serde::Serialize)]
#[serde(transparent)]
struct Checked(StreamConfig);

impl View for Checked {
    fn view(&self) -> Vec<Block> {
        let mut blocks = vec![Block::sentence("The configuration is valid")];
        blocks.extend(super::info::config_blocks(&self.0));
        blocks
    }
}
