//! `nats-rs server report routes`.

use client::{RouteRow, ServerSource, route_rows};
use cmd_base::connection_report::password_entry;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::system_account::system_error;
use monitor_api::RoutezOptions;
use monitor_api::server_subject::ServerRequest;

use super::ReportArgs;

/// What rows can be ordered by.
const ORDERS: [&str; 7] = ["cluster", "server", "name", "account", "subs", "in-bytes", "out-bytes"];

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Sort order
    #[arg(long, value_name = "FIELD", value_parser = ORDERS, default_value = "cluster")]
    sort: String,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    invocation.find_account(source, None).await?;
    let servers = args.common.selection();
    let answers = source.ask(ServerRequest::Routez, &RoutezOptions::default(), &servers, None).await;
    let mut rows = route_rows(answers.map_err(system_error)?);
    let key = |row: &RouteRow| {
        (row.at.cluster.clone(), row.at.server.clone(), row.route.identity.remote_name.clone(), row.route.identity.rid)
    };
    rows.sort_by_cached_key(key);
    columns(&rows).order(&args.sort).apply(&mut rows);
    args.common.arrange(&mut rows, usize::MAX);
    Ok(invocation.output.show_list(&rows, view)?)
}

fn view(rows: &[RouteRow]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No routes.")];
    }
    vec![columns(rows).titled("Cluster Report")]
}

fn columns(rows: &[RouteRow]) -> Columns<'_, RouteRow, &str> {
    Columns::sortable(rows)
        .text("Server", |row| &row.at.server)
        .sorts_as("server")
        .text("Cluster", |row| &row.at.cluster)
        .sorts_as("cluster")
        .minor()
        .text("Name", |row| &row.route.identity.remote_name)
        .sorts_as("name")
        .text("Account", |row| &row.route.activity.account)
        .sorts_as("account")
        .text("Address", |row| format!("{}:{}", row.route.identity.ip, row.route.identity.port))
        .minor()
        .number("ID", |row| row.route.identity.rid)
        .minor()
        .text("Uptime", |row| cmd_base::quantity::uptime(&row.route.identity.uptime))
        .minor()
        .text("RTT", |row| &row.route.identity.rtt)
        .number("Password", |row| password_entry(row.route.identity.password_entry))
        .only_if(rows.iter().any(|row| row.route.identity.password_entry.is_some()))
        .count("Subs", |row| row.route.activity.subscriptions)
        .sorts_as("subs")
        .minor()
        .bytes("Bytes In", |row| row.route.activity.in_bytes)
        .sorts_as("in-bytes")
        .bytes("Bytes Out", |row| row.route.activity.out_bytes)
        .sorts_as("out-bytes")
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
