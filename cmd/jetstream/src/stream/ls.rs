//! `nats-rs stream ls`.

use cmd_base::account_flag::{AccountsFlag, Row};
use cmd_base::argument;
use cmd_base::condition::ExpressionFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use jetstream_api::StreamInfo;

use super::is_internal;
use crate::official;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only streams that store any of these subjects
    #[arg(long, value_name = "SUBJECT", default_value = "", value_parser = argument::one_subject)]
    subject: String,
    /// Print only names
    #[arg(short, long)]
    names: bool,
    #[command(flatten)]
    condition: ExpressionFlag,
    /// Include the streams of buckets and of the server
    #[arg(short, long)]
    all: bool,
    #[command(flatten)]
    accounts: AccountsFlag,
}

/// Lists the streams.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    // The official tool names all streams, and leaves out internal ones only where it says more of them.
    let is_complete = args.all || (args.names && invocation.personality().is_official());
    let is_shown = |name: &str| is_complete || !is_internal(name);
    if args.names && !args.condition.is_given() && !args.accounts.all_accounts {
        let mut names = args.accounts.one.jetstream(invocation).await?.stream_names(&args.subject).await?;
        names.retain(|name| is_shown(name));
        return Ok(invocation.output.show_names(&names)?);
    }
    let mut listed = args.accounts.streams(&args.subject, invocation).await?;
    let total = listed.len();
    listed.retain(|info| is_shown(&info.config.name));
    let are_all_hidden = total > 0 && listed.is_empty();
    args.condition.retain(&mut listed)?;
    if args.names {
        let names: Vec<String> = listed.iter().map(|info| info.qualified(&info.config.name)).collect();
        return Ok(invocation.output.show_names(&names)?);
    }
    let view = |streams: &[Row<StreamInfo>]| {
        if are_all_hidden {
            vec![Block::sentence("Only streams of buckets or of the server; list them with --all")]
        } else {
            blocks(streams)
        }
    };
    invocation.output.show_list_as(&listed, view, || official::stream_names(&listed))?;
    Ok(())
}

/// Streams for people.
pub(super) fn blocks(streams: &[Row<StreamInfo>]) -> Vec<Block> {
    if streams.is_empty() {
        return vec![Block::sentence("No streams")];
    }
    let now = clock::Clock::real().wall();
    let table = Columns::of(streams)
        .text("Name", |info| info.qualified(&info.config.name))
        .text("Description", |info| &info.config.description)
        .text("Created", |info| quantity::date(info.created))
        .minor()
        .count("Messages", |info| info.state.messages)
        .bytes("Size", |info| info.state.bytes)
        .text("Last Message", |info| {
            info.state.last_ts.map_or_else(|| "never".to_owned(), |time| quantity::span(now.since(time)))
        })
        .titled("Streams");
    vec![table]
}
