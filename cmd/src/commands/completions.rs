//! `nats-rs completions SHELL`.

use clap_complete::Shell;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use crate::completion;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The shell
    #[arg(value_enum)]
    shell: Shell,
}

/// Prints the script.
pub(crate) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    Ok(invocation.output.bytes(&completion::script(args.shell))?)
}
