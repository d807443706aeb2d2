//! `nats-rs server watch accounts`.

use std::time::{Duration, Instant};

use client::{AccountRow, Message, ServerAnswer, account_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use monitor_api::server_subject::ACCOUNT_PING_STATZ;
use monitor_api::{AccountConnectionsEvent, AccountStat, Accstatz, ServerApiResponse, ServerInfo};

use super::{Known, LoadOrder, WatchArgs, Watched, follow, traffic};

/// Pairs of server and account beyond this number are not remembered: 20,000 accounts on each of 100 servers.
const STATS_MAX: usize = 2_000_000;
/// The event that servers send about their accounts.
const EVENTS: &str = "$SYS.ACCOUNT.*.SERVER.CONNS";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Sort by this value, largest first
    #[arg(long, value_enum, default_value_t)]
    sort: LoadOrder,
    #[command(flatten)]
    common: WatchArgs,
}

/// The newest figures of each account on each server.
struct Accounts {
    args: Args,
    known: Known<(String, String), AccountStat>,
}

/// Watches the accounts.
pub(super) async fn run(args: Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let common = args.common.clone();
    let mut accounts = Accounts { args, known: Known::new(STATS_MAX) };
    follow(&mut accounts, ACCOUNT_PING_STATZ, EVENTS, &common, invocation).await
}

/// The figures in a message: an event about one account, or an answer about all of a server.
fn news(message: &Message) -> Option<(ServerInfo, Vec<AccountStat>)> {
    if message.subject.starts_with("$SYS.ACCOUNT.") {
        let event: AccountConnectionsEvent = serde_json::from_slice(&message.payload).ok()?;
        return Some((event.server, vec![event.stat]));
    }
    let answer: ServerApiResponse<Accstatz> = serde_json::from_slice(&message.payload).ok()?;
    Some((answer.server, answer.data.into_report()?.account_statz))
}

impl Watched for Accounts {
    fn take(&mut self, message: &Message, invocation: &mut Invocation) -> Result<u64, CommandError> {
        let Some((server, stats)) = news(message) else { return Ok(0) };
        let mut records = 0;
        if !invocation.output.is_table() {
            for row in rows_of(&server, &stats) {
                invocation.output.record(&row, |_| String::new())?;
                records += 1;
            }
        }
        for stat in stats {
            self.known.remember((server.id.clone(), stat.account.clone()), stat, Instant::now());
        }
        Ok(records)
    }

    fn view(&self) -> Vec<Block> {
        let mut rows = sums(self.known.present(Instant::now()));
        columns(&rows).order(self.args.sort).apply(&mut rows);
        let (shown, title) = self.args.common.top(&rows, "accounts");
        vec![columns(shown).titled(title)]
    }
}

/// The figures that one server tells, as rows.
fn rows_of(server: &ServerInfo, stats: &[AccountStat]) -> Vec<AccountRow> {
    let report = Accstatz { account_statz: stats.to_vec(), ..Accstatz::default() };
    account_rows(&[ServerAnswer { server: server.clone(), rtt: Duration::ZERO, report: Ok(report) }])
}

fn sums<'a>(known: impl Iterator<Item = &'a AccountStat>) -> Vec<AccountRow> {
    let report = Accstatz { account_statz: known.cloned().collect(), ..Accstatz::default() };
    account_rows(&[ServerAnswer { server: ServerInfo::default(), rtt: Duration::ZERO, report: Ok(report) }])
}

fn columns(rows: &[AccountRow]) -> Columns<'_, AccountRow, LoadOrder> {
    Columns::sortable(rows)
        .text("Account", |row| {
            if row.name.is_empty() { row.account.clone() } else { format!("{} ({})", row.account, row.name) }
        })
        .sorts_by(LoadOrder::Name, |a, b| a.account.cmp(&b.account))
        .number("Servers", |row| row.servers)
        .minor()
        .count("Connections", |row| row.connections)
        .sorts_as(LoadOrder::Conns)
        .count("Leafnodes", |row| row.leafnodes)
        .minor()
        .count("Subscriptions", |row| row.subscriptions)
        .sorts_as(LoadOrder::Subs)
        .minor()
        .count("Slow", |row| row.slow_consumers)
        .sorts_as(LoadOrder::Slow)
        .text("Sent", |row| traffic(row.out_msgs, row.out_bytes))
        .sorts_by(LoadOrder::Sentm, |a, b| b.out_msgs.cmp(&a.out_msgs))
        .sorts_by(LoadOrder::Sentb, |a, b| b.out_bytes.cmp(&a.out_bytes))
        .text("Received", |row| traffic(row.in_msgs, row.in_bytes))
        .sorts_by(LoadOrder::Recvm, |a, b| b.in_msgs.cmp(&a.in_msgs))
        .sorts_by(LoadOrder::Recvb, |a, b| b.in_bytes.cmp(&a.in_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_order_has_a_column() {
        for order in <LoadOrder as clap::ValueEnum>::value_variants() {
            columns(&[]).order(*order);
        }
    }
}
