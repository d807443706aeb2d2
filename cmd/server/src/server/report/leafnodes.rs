//! `nats-rs server report leafnodes`.

use client::{LeafRow, ServerSource, leaf_rows};
use cmd_base::connection_report::password_entry;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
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
    let options = LeafzOptions {
        account: invocation.find_account(source, args.account.as_deref()).await?.unwrap_or_default(),
        ..LeafzOptions::default()
    };
    let servers = args.common.selection();
    let answers = source.ask(ServerRequest::Leafz, &options, &servers, None).await;
    let mut rows = leaf_rows(answers.map_err(system_error)?);
    rows.sort_by(|a, b| (&a.at.server, &a.leaf.identity.name).cmp(&(&b.at.server, &b.leaf.identity.name)));
    columns(&rows).order(&args.sort).apply(&mut rows);
    args.common.arrange(&mut rows, usize::MAX);
    Ok(invocation.output.show_list(&rows, view)?)
}

fn view(rows: &[LeafRow]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No leafnodes.")];
    }
    vec![columns(rows).titled("Leafnode Report")]
}

fn columns(rows: &[LeafRow]) -> Columns<'_, LeafRow, &str> {
    Columns::sortable(rows)
        .text("Server", |row| &row.at.server)
        .sorts_as("server")
        .text("Name", |row| &row.leaf.identity.name)
        .sorts_as("name")
        .text("Account", |row| &row.leaf.identity.account)
        .sorts_as("account")
        .text("Address", |row| format!("{}:{}", row.leaf.identity.ip, row.leaf.identity.port))
        .minor()
        .text("RTT", |row| &row.leaf.activity.rtt)
        .number("Password", |row| password_entry(row.leaf.identity.password_entry))
        .only_if(rows.iter().any(|row| row.leaf.identity.password_entry.is_some()))
        .count("Msgs In", |row| row.leaf.activity.in_msgs)
        .sorts_as("in-msgs")
        .count("Msgs Out", |row| row.leaf.activity.out_msgs)
        .sorts_as("out-msgs")
        .bytes("Bytes In", |row| row.leaf.activity.in_bytes)
        .sorts_as("in-bytes")
        .minor()
        .bytes("Bytes Out", |row| row.leaf.activity.out_bytes)
        .sorts_as("out-bytes")
        .minor()
        .count("Subs", |row| row.leaf.activity.subscriptions)
        .sorts_as("subs")
        .text("Compressed", |row| &row.leaf.activity.compression)
        .minor()
        .text("Spoke", |row| if row.leaf.identity.is_spoke { "yes" } else { "no" })
        .minor()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_order_has_a_column() {
        for order in ORDERS {
            columns(&[]).order(order);
        }
    }
}
