//! `nats-rs server report gateways`.

use client::{GatewayRow, ServerSource, gateway_rows};
use cmd_base::connection_report::password_entry;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use cmd_base::system_account::system_error;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{ConnectionInfo, GatewayzOptions};

use super::ReportArgs;

/// What rows can be ordered by.
const ORDERS: [&str; 2] = ["cluster", "server"];

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only the gateway to this cluster
    #[arg(long, value_name = "CLUSTER")]
    filter_name: Option<String>,
    /// Sort order
    #[arg(long, value_name = "FIELD", value_parser = ORDERS, default_value = "cluster")]
    sort: String,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let options = GatewayzOptions {
        name: args.filter_name.clone().unwrap_or_default(),
        accounts: true,
        ..GatewayzOptions::default()
    };
    let servers = args.common.selection();
    let answers = source.ask(ServerRequest::Gatewayz, &options, &servers, None).await;
    let mut rows = gateway_rows(answers.map_err(system_error)?);
    rows.sort_by(|a, b| (&a.at.cluster, &a.at.server, &a.name).cmp(&(&b.at.cluster, &b.at.server, &b.name)));
    columns(&rows).order(&args.sort).apply(&mut rows);
    args.common.arrange(&mut rows, usize::MAX);
    Ok(invocation.output.show_list(&rows, view)?)
}

fn view(rows: &[GatewayRow]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No gateways.")];
    }
    vec![columns(rows).titled("Super Cluster Report")]
}

fn columns(rows: &[GatewayRow]) -> Columns<'_, GatewayRow, &str> {
    let of_connection = |cell: fn(&ConnectionInfo) -> String| {
        move |row: &GatewayRow| row.gateway.connection.as_deref().map_or_else(|| cell(&ConnectionInfo::default()), cell)
    };
    Columns::sortable(rows)
        .text("Server", |row| &row.at.server)
        .sorts_as("server")
        .text("Cluster", |row| &row.at.cluster)
        .sorts_as("cluster")
        .minor()
        .text("Name", |row| &row.name)
        .text("Kind", |row| row.kind)
        .text("Connection", of_connection(|it| format!("{}:{}", it.identity.ip, it.identity.port)))
        .minor()
        .number("ID", of_connection(|it| it.identity.cid.to_string()))
        .minor()
        .text("Uptime", of_connection(|it| cmd_base::quantity::uptime(&it.activity.uptime)))
        .text("RTT", of_connection(|it| it.activity.rtt.clone()))
        .number("Password", |row| password_entry(used_entry(row)))
        .only_if(rows.iter().any(|row| used_entry(row).is_some()))
        .number(
            "Bytes",
            of_connection(|it| quantity::bytes(it.activity.in_bytes.saturating_add(it.activity.out_bytes))),
        )
        .number("Accounts", |row| row.gateway.accounts.len())
        .minor()
}

fn used_entry(row: &GatewayRow) -> Option<u32> {
    row.gateway.connection.as_ref()?.access.password_entry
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
