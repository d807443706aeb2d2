//! `nats-rs server report leafnodes`.

use client::{LeafRow, ServerSource, leaf_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table};
use cmd_base::quantity;
use cmd_base::system_account::system_error;
use monitor_api::LeafzOptions;
use monitor_api::server_subject::ServerRequest;

use super::ReportArgs;

/// What rows can be ordered by.
const ORDERS: [&str; 8] = ["server", "name", "account", "subs", "in-bytes", "out-bytes", "in-msgs", "out-msgs"];

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only leafnodes of this account
    #[arg(long)]
    account: Option<String>,
    /// Sort order
    #[arg(long, value_name = "FIELD", value_parser = ORDERS, default_value = "server")]
    sort: String,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let options = LeafzOptions { account: args.account.clone().unwrap_or_default(), ..LeafzOptions::default() };
    let servers = args.common.selection();
    let answers = source.ask(ServerRequest::Leafz, &options, &servers, None).await;
    let mut rows = leaf_rows(answers.map_err(system_error)?);
    rows.sort_by(|a, b| (&a.at.server, &a.leaf.identity.name).cmp(&(&b.at.server, &b.leaf.identity.name)));
    ReportArgs::sort(&mut rows, &args.sort);
    args.common.arrange(&mut rows, usize::MAX);
    Ok(invocation.output.show_list(&rows, view)?)
}

fn view(rows: &[LeafRow]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No leafnodes.")];
    }
    let mut table = Table::titled("Leafnode Report")
        .text("Server")
        .text("Name")
        .text("Account")
        .text("Address")
        .minor()
        .text("RTT")
        .number("Msgs In")
        .number("Msgs Out")
        .number("Bytes In")
        .minor()
        .number("Bytes Out")
        .minor()
        .number("Subs")
        .text("Compressed")
        .minor()
        .text("Spoke")
        .minor();
    let yes_no = |is: bool| if is { "yes" } else { "no" }.to_owned();
    for row in rows {
        let (identity, activity) = (&row.leaf.identity, &row.leaf.activity);
        table.push([
            row.at.server.clone(),
            identity.name.clone(),
            identity.account.clone(),
            format!("{}:{}", identity.ip, identity.port),
            activity.rtt.clone(),
            quantity::count(activity.in_msgs),
            quantity::count(activity.out_msgs),
            quantity::bytes(activity.in_bytes),
            quantity::bytes(activity.out_bytes),
            quantity::count(activity.subscriptions),
            activity.compression.clone(),
            yes_no(identity.is_spoke),
        ]);
    }
    vec![Block::Table(table)]
}
