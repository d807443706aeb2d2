//! `nats-rs server report gateways`.

use client::{GatewayRow, ServerSource, gateway_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table};
use cmd_base::quantity;
use cmd_base::system_account::system_error;
use monitor_api::GatewayzOptions;
use monitor_api::server_subject::ServerRequest;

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
    ReportArgs::sort(&mut rows, &args.sort);
    args.common.arrange(&mut rows, usize::MAX);
    Ok(invocation.output.show_list(&rows, view)?)
}

fn view(rows: &[GatewayRow]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No gateways.")];
    }
    let mut table = Table::titled("Super Cluster Report")
        .text("Server")
        .text("Cluster")
        .minor()
        .text("Name")
        .text("Kind")
        .text("Connection")
        .minor()
        .number("ID")
        .minor()
        .text("Uptime")
        .text("RTT")
        .number("Bytes")
        .number("Accounts")
        .minor();
    for row in rows {
        let connection = row.gateway.connection.as_deref().cloned().unwrap_or_default();
        let activity = &connection.activity;
        table.push([
            row.at.server.clone(),
            row.at.cluster.clone(),
            row.name.clone(),
            row.kind.to_owned(),
            format!("{}:{}", connection.identity.ip, connection.identity.port),
            connection.identity.cid.to_string(),
            activity.uptime.clone(),
            activity.rtt.clone(),
            quantity::bytes(activity.in_bytes.saturating_add(activity.out_bytes)),
            row.gateway.accounts.len().to_string(),
        ]);
    }
    vec![Block::Table(table)]
}
