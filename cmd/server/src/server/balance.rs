//! `nats-rs server cluster balance`: closes connections of servers that have more than their share.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Connection, ConnectionRow, ServerAnswer, ServerSelection, ServerSource, connection_rows, order_server};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::plan::Plan;
use cmd_base::system_account::{no_answer, system_error};
use cmd_base::{argument, quantity};
use monitor_api::server_subject::{ServerRequest, kick_request};
use monitor_api::{ConnectionRequest, ConnzOptions, NoOptions, ServerInfo, ServerStats};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Spread the disconnections over this time
    #[arg(value_parser = argument::duration, default_value = "2m")]
    duration: Duration,
    /// Only disconnect from this server
    #[arg(long, value_name = "SERVER")]
    server_name: Option<String>,
    /// Only servers of this cluster
    #[arg(long, value_name = "CLUSTER")]
    cluster: Option<String>,
    /// Only connections that have been idle for this long
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    idle: Option<Duration>,
    /// Only connections of this account
    #[arg(long)]
    account: Option<String>,
    /// Only connections of that account that subscribe to this subject
    #[arg(long, requires = "account")]
    subject: Option<String>,
    /// Only connections of this kind; may be repeated
    #[arg(long, value_parser = ["Client", "Leafnode"], ignore_case = true, default_value = "Client")]
    kind: Vec<String>,
    #[command(flatten)]
    guard: Guard,
}

pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let own = connection.server_info();
    let source = ServerSource::Connection(connection.clone());
    let all = ServerSelection::All;
    let servers: Vec<ServerAnswer<ServerStats>> =
        source.ask(ServerRequest::Statsz, &NoOptions {}, &all, None).await.map_err(system_error)?;
    if servers.is_empty() {
        return Err(no_answer());
    }
    let account = invocation.find_account(&source, args.account.as_deref()).await?.unwrap_or_default();
    let filter_subject = args.subject.clone().unwrap_or_default();
    let options = ConnzOptions { account, filter_subject, ..ConnzOptions::default() };
    let mut rows = connection_rows(&source, &options, &all).await.map_err(system_error)?;
    rows.retain(|row| {
        let identity = &row.connection.identity;
        let is_own = row.at.server_id == own.server_id && identity.cid == own.client_id;
        !is_own && args.kind.iter().any(|kind| kind.eq_ignore_ascii_case(&identity.kind))
    });
    let servers = servers.iter().filter(|answer| !is_drained(answer)).map(|answer| &answer.server);
    let servers = servers.filter(|server| args.cluster.as_ref().is_none_or(|name| *name == server.cluster));
    let may_close = |row: &ConnectionRow| {
        args.server_name.as_ref().is_none_or(|name| *name == row.server.name)
            && args.idle.is_none_or(|least| idle(row) >= least)
    };
    let mut plan = Plan::default();
    let closing = plan_shares(servers, &rows, may_close, &mut plan);
    if closing.is_empty() {
        let sentence = "closed no connection: no server has matching ones beyond its share";
        return plan.report(ChangeReport::new("balance", args.guard.is_dry(), sentence).with("closed", 0), invocation);
    }
    plan.warn(format!("the clients reconnect to a server of their choice, within {}", quantity::span(args.duration)));
    plan.warn("messages on their way to or from these clients may be lost");
    let mut closed = closing.len() as u64;
    if plan.is_approved(args.guard, &format!("Close {}?", quantity::counted(closed, "connection")), invocation).await? {
        closed = close(&connection, &closing, args.duration).await?;
    }
    let sentence = format!("closed {}", quantity::counted(closed, "connection"));
    plan.report(ChangeReport::new("balance", args.guard.is_dry(), sentence).with("closed", closed), invocation)
}

/// Whether a server rejects new clients.
pub(super) fn is_drained(answer: &ServerAnswer<ServerStats>) -> bool {
    answer.report.as_ref().is_ok_and(|stats| stats.topology.drained)
}

/// Returns the connections that servers have beyond their share in their cluster, and adds them to the plan.
pub(super) fn plan_shares<'a, 's>(
    servers: impl Iterator<Item = &'s ServerInfo>,
    rows: &'a [ConnectionRow],
    may_close: impl Fn(&ConnectionRow) -> bool,
    plan: &mut Plan,
) -> Vec<&'a ConnectionRow> {
    let mut clusters: BTreeMap<&str, BTreeMap<&str, Vec<&ConnectionRow>>> = BTreeMap::new();
    for server in servers.filter(|server| !server.cluster.is_empty()) {
        let held = rows.iter().filter(|row| row.at.server_id == server.id).collect();
        clusters.entry(&server.cluster).or_default().insert(&server.name, held);
    }
    let mut closing = Vec::new();
    for servers in clusters.values() {
        let share = servers.values().map(Vec::len).sum::<usize>().div_ceil(servers.len().max(1));
        for (name, held) in servers {
            let mut chosen = held.clone();
            chosen.retain(|row| may_close(row));
            chosen.sort_by_key(|row| std::cmp::Reverse(idle(row)));
            chosen.truncate(held.len().saturating_sub(share));
            if !chosen.is_empty() {
                plan.step(format!(
                    "{name} closes {} of its {} connections, the idlest first",
                    chosen.len(),
                    held.len()
                ));
            }
            closing.extend(chosen);
        }
    }
    closing
}

/// Closes connections evenly over `span`, and returns how many were still open.
pub(super) async fn close(
    connection: &Connection,
    rows: &[&ConnectionRow],
    span: Duration,
) -> Result<u64, CommandError> {
    let start = tokio::time::Instant::now();
    let pause = span / u32::try_from(rows.len().max(1)).unwrap_or(u32::MAX);
    let mut closed = 0;
    for (row, place) in rows.iter().zip(0_u32..) {
        tokio::time::sleep_until(start + pause * place).await;
        let request = ConnectionRequest { cid: row.connection.identity.cid };
        let answer =
            order_server(connection, &kick_request(&row.at.server_id), &request).await.map_err(system_error)?;
        closed += u64::from(answer.report.is_ok());
    }
    Ok(closed)
}

fn idle(row: &ConnectionRow) -> Duration {
    row.server.time.since(row.connection.identity.last_activity)
}
