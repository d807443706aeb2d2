//! `nats-rs account report statistics`.

use client::{ServerAnswer, ask_about_accounts};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use monitor_api::Accstatz;
use serde::Serialize;

/// Where every account may ask about itself.
const SUBJECT: &str = "$SYS.REQ.ACCOUNT.PING.STATZ";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {}

/// The account on one server.
#[derive(Debug, Serialize)]
struct Row {
    server: String,
    cluster: String,
    connections: u64,
    leafnodes: u64,
    subscriptions: u64,
    in_msgs: u64,
    in_bytes: u64,
    out_msgs: u64,
    out_bytes: u64,
    slow_consumers: u64,
}

/// Shows the statistics.
pub(super) async fn run(Args {}: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let answers: Vec<ServerAnswer<Accstatz>> = ask_about_accounts(&connection, SUBJECT, &serde_json::json!({})).await?;
    let mut rows = Vec::new();
    for answer in answers {
        let statz = answer.report.map_err(|error| client::Error::Refused {
            server: answer.server.name.clone(),
            description: error.description,
        })?;
        for stat in statz.account_statz {
            rows.push(Row {
                server: answer.server.name.clone(),
                cluster: answer.server.cluster.clone(),
                connections: stat.connections,
                leafnodes: stat.leafnodes,
                subscriptions: stat.num_subscriptions,
                in_msgs: stat.received.messages,
                in_bytes: stat.received.bytes,
                out_msgs: stat.sent.messages,
                out_bytes: stat.sent.bytes,
                slow_consumers: stat.slow_consumers,
            });
        }
    }
    rows.sort_by(|a, b| (&a.cluster, &a.server).cmp(&(&b.cluster, &b.server)));
    Ok(invocation.output.show_list(&rows, blocks)?)
}

fn blocks(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No server knows this account")];
    }
    let table = Columns::of(rows)
        .text("Server", |row| &row.server)
        .text("Cluster", |row| &row.cluster)
        .count("Connections", |row| row.connections)
        .count("Leafnodes", |row| row.leafnodes)
        .count("Subs", |row| row.subscriptions)
        .count("In Msgs", |row| row.in_msgs)
        .bytes("In Bytes", |row| row.in_bytes)
        .count("Out Msgs", |row| row.out_msgs)
        .bytes("Out Bytes", |row| row.out_bytes)
        .count("Slow", |row| row.slow_consumers)
        .titled("Account on each server");
    vec![table]
}
