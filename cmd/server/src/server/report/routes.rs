//! `nats-rs server report routes`.

use client::{RouteRow, ServerSource, route_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table};
use cmd_base::quantity;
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
    let servers = args.common.selection();
    let answers = source.ask(ServerRequest::Routez, &RoutezOptions::default(), &servers, None).await;
    let mut rows = route_rows(answers.map_err(system_error)?);
    let key = |row: &RouteRow| {
        (row.at.cluster.clone(), row.at.server.clone(), row.route.identity.remote_name.clone(), row.route.identity.rid)
    };
    rows.sort_by_key(key);
    ReportArgs::sort(&mut rows, &args.sort);
    args.common.arrange(&mut rows, usize::MAX);
    Ok(invocation.output.show_list(&rows, view)?)
}

fn view(rows: &[RouteRow]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No routes.")];
    }
    let mut table = Table::titled("Cluster Report")
        .text("Server")
        .text("Cluster")
        .minor()
        .text("Name")
        .text("Account")
        .text("Address")
        .minor()
        .number("ID")
        .minor()
        .text("Uptime")
        .minor()
        .text("RTT")
        .number("Subs")
        .minor()
        .number("Bytes In")
        .number("Bytes Out");
    for row in rows {
        let (identity, activity) = (&row.route.identity, &row.route.activity);
        table.push([
            row.at.server.clone(),
            row.at.cluster.clone(),
            identity.remote_name.clone(),
            activity.account.clone(),
            format!("{}:{}", identity.ip, identity.port),
            identity.rid.to_string(),
            identity.uptime.clone(),
            identity.rtt.clone(),
            quantity::count(activity.subscriptions),
            quantity::bytes(activity.in_bytes),
            quantity::bytes(activity.out_bytes),
        ]);
    }
    vec![Block::Table(table)]
}
