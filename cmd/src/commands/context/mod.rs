//! `nats-rs context`: saved connection settings, in the files of the official tool.

mod add;
mod copy;
mod edit;
mod info;
mod ls;
mod previous;
mod rm;
mod select;
mod unselect;
mod validate;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Context subcommands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Create or update a context from the connection flags
    #[command(visible_aliases = ["create", "save"])]
    Add(add::Args),
    /// Copy a context; connection flags change the copy
    #[command(visible_alias = "cp")]
    Copy(copy::Args),
    /// Edit the file of a context with $EDITOR
    #[command(visible_alias = "vi")]
    Edit(edit::Args),
    /// List the contexts
    #[command(visible_aliases = ["list", "l"])]
    Ls(ls::Args),
    /// Remove a context
    #[command(visible_alias = "remove")]
    Rm(rm::Args),
    /// Select the default context
    #[command(visible_aliases = ["switch", "set"])]
    Select(select::Args),
    /// Select no context
    #[command(visible_alias = "unset")]
    Unselect,
    /// Show a context; default: the selected one
    #[command(visible_aliases = ["show", "view", "v"])]
    Info(info::Args),
    /// Check one or all contexts
    Validate(validate::Args),
    /// Select the previously selected context
    #[command(visible_alias = "-")]
    Previous,
}

/// Runs one of them.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Add(args) => add::run(&args, invocation).await,
        Command::Copy(args) => copy::run(&args, invocation).await,
        Command::Edit(args) => edit::run(&args, invocation).await,
        Command::Ls(args) => ls::run(&args, invocation),
        Command::Rm(args) => rm::run(&args, invocation).await,
        Command::Select(args) => select::run(&args, invocation),
        Command::Unselect => unselect::run(invocation),
        Command::Info(args) => info::run(&args, invocation).await,
        Command::Validate(args) => validate::run(&args, invocation).await,
        Command::Previous => previous::run(invocation),
    }
}
