//! `nats-rs audit`: collects what servers say about themselves in an archive, and checks such archives for known problems.
//!
//! Archives, codes of checks and reports are those of the official tool, which reads and writes the same ones. Owns no command that
//! changes anything.

mod analysis;
mod analyze;
mod checks;
mod deployment;
mod gather;

use clap::Subcommand;
use client::Check;
use clock::Timestamp;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::{ConsumerInfo, StreamInfo};

use crate::server::AUDITED_ASSETS;

/// Audit subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Collect monitoring data of all servers in an archive (system account)
    #[command(visible_aliases = ["capture", "cap"])]
    Gather(gather::Args),
    /// Check an archive for known problems
    Analyze(analyze::Args),
    /// List the checks
    #[command(visible_alias = "ls")]
    Checks,
}

/// How streams and consumers are judged by the thresholds in their metadata, as monitoring does.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AssetChecks {
    /// Judges a stream.
    pub(crate) stream: fn(&StreamInfo) -> Check,
    /// Judges a consumer; the time is that of its figures.
    pub(crate) consumer: fn(&ConsumerInfo, Timestamp) -> Check,
}

/// Runs one of them.
///
/// # Errors
/// Archives and servers that cannot be used; checks that fail.
pub async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Gather(args) => gather::run(args, invocation).await,
        Command::Analyze(args) => analyze::run(args, AUDITED_ASSETS, invocation),
        Command::Checks => Ok(invocation.output.show_list(&checks::ALL, checks::view)?),
    }
}
