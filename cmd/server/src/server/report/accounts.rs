//! `nats-rs server report accounts`.

use clap::ValueEnum;
use client::{AccountRow, Connection, ConnectionRow, ServerSource, account_rows, ask_about_accounts, connection_rows};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::official;
use cmd_base::output::{Block, Columns};
use cmd_base::system_account::system_error;
use monitor_api::server_subject::{ACCOUNT_PING_STATZ, ServerRequest};
use monitor_api::{AccstatzOptions, ConnzOptions, NoOptions, OrderedJson};

use super::ReportArgs;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only this account
    account: Option<String>,
    /// Sort by this value, largest first
    #[arg(long, value_enum, default_value_t)]
    sort: Order,
    /// Maximum number of accounts
    #[arg(long, default_value_t = 1000)]
    top: usize,
    /// Also show accounts without connections
    #[arg(long)]
    unused: bool,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

/// What accounts are ordered by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum Order {
    /// Subscriptions
    #[default]
    Subs,
    /// Connections
    Conns,
    /// Messages received
    InMsgs,
    /// Messages sent
    OutMsgs,
    /// Bytes received
    InBytes,
    /// Bytes sent
    OutBytes,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    if args.account.is_some() {
        invocation.find_account(source, None).await?;
    }
    if invocation.output.is_official_document() {
        return by_connections(args, source, invocation).await;
    }
    let mut rows = match source {
        ServerSource::Connection(connection) => {
            statistics(args, invocation.account_key(args.account.as_deref())?, connection, source).await?
        }
        ServerSource::Archive(_) => {
            from_connections(&connections(args, invocation.account_key(args.account.as_deref())?, source).await?)
        }
    };
    columns(&rows).order(args.sort).apply(&mut rows);
    args.common.arrange(&mut rows, args.top);
    Ok(invocation.output.show_list(&rows, view)?)
}

/// What servers say about accounts.
async fn statistics(
    args: &Args,
    account: Option<String>,
    connection: &Connection,
    source: &ServerSource,
) -> Result<Vec<AccountRow>, CommandError> {
    let options =
        AccstatzOptions { accounts: Vec::from_iter(account), include_unused: args.unused || args.account.is_some() };
    let mut answers = ask_about_accounts(connection, ACCOUNT_PING_STATZ, &options).await.map_err(system_error)?;
    if args.common.host.is_some() || args.common.cluster.is_some() || !args.common.tags.is_empty() {
        // This request has no filter of its own, so the servers that are meant are asked for first.
        let servers: Vec<client::ServerAnswer<OrderedJson>> = source
            .ask(ServerRequest::Statsz, &NoOptions {}, &args.common.selection(), None)
            .await
            .map_err(system_error)?;
        answers.retain(|answer| servers.iter().any(|server| server.server.id == answer.server.id));
    }
    Ok(account_rows(&answers))
}

/// The connections of all accounts, or of the one asked for.
async fn connections(
    args: &Args,
    account: Option<String>,
    source: &ServerSource,
) -> Result<Vec<ConnectionRow>, CommandError> {
    let options = ConnzOptions {
        auth: true,
        subscriptions: true,
        account: account.unwrap_or_default(),
        ..ConnzOptions::default()
    };
    connection_rows(source, &options, &args.common.selection()).await.map_err(system_error)
}

/// Accounts summed over their connections, for archives, which have no statistics of accounts.
fn from_connections(connections: &[ConnectionRow]) -> Vec<AccountRow> {
    let row = |account: official::server::Account<'_>| AccountRow {
        account: account.name().to_owned(),
        servers: account.server_count(),
        connections: account.connections,
        subscriptions: account.subscriptions,
        in_msgs: account.in_msgs,
        out_msgs: account.out_msgs,
        in_bytes: account.in_bytes,
        out_bytes: account.out_bytes,
        ..AccountRow::default()
    };
    official::server::accounts(connections).into_iter().map(row).collect()
}

/// Reports as the official tool does, which sums up connections: smallest first, or one account alone.
async fn by_connections(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let rows = connections(args, invocation.account_key(args.account.as_deref())?, source).await?;
    let mut accounts = official::server::accounts(&rows);
    if let Some(name) = &args.account {
        let account = accounts.pop().ok_or_else(|| {
            CommandError::message(
                CommandErrorKind::NotFound,
                format!("no server has connections of the account {name:?}"),
            )
            .look_up(Lookup::Account(name.clone()))
        })?;
        return Ok(invocation.output.show_official(&account)?);
    }
    accounts.sort_by_key(|account| match args.sort {
        Order::Subs => account.subscriptions,
        Order::Conns => account.connections,
        Order::InMsgs => account.in_msgs,
        Order::OutMsgs => account.out_msgs,
        Order::InBytes => account.in_bytes,
        Order::OutBytes => account.out_bytes,
    });
    accounts.drain(..accounts.len().saturating_sub(args.top));
    if args.common.reverse {
        accounts.reverse();
    }
    Ok(invocation.output.show_official(&accounts)?)
}

fn view(rows: &[AccountRow]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No account has connections. Show all accounts with --unused.")];
    }
    vec![columns(rows).titled(format!("{} Accounts Overview", rows.len()))]
}

fn columns(rows: &[AccountRow]) -> Columns<'_, AccountRow, Order> {
    Columns::sortable(rows)
        .text("Account", |row| {
            if row.name.is_empty() { row.account.clone() } else { format!("{} ({})", row.account, row.name) }
        })
        .count("Connections", |row| row.connections)
        .sorts_as(Order::Conns)
        .count("In Msgs", |row| row.in_msgs)
        .sorts_as(Order::InMsgs)
        .count("Out Msgs", |row| row.out_msgs)
        .sorts_as(Order::OutMsgs)
        .bytes("In Bytes", |row| row.in_bytes)
        .sorts_as(Order::InBytes)
        .bytes("Out Bytes", |row| row.out_bytes)
        .sorts_as(Order::OutBytes)
        .count("Subs", |row| row.subscriptions)
        .sorts_as(Order::Subs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_order_has_a_column() {
        for order in Order::value_variants() {
            columns(&[]).order(*order);
        }
    }
}
