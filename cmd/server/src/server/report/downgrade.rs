//! `nats-rs server report downgrade`: what an older server would not run.

use std::collections::BTreeSet;

use client::{ReportPaging, ServerAnswer, ServerSelection, ServerSource};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::system_account::system_error;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{Jsz, JszOptions};
use serde::Serialize;
use serde_json::Value;

use super::ReportArgs;

/// Accounts asked for at once.
const ACCOUNTS_PAGE: u16 = 1024;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// API level of the older server: 0 for 2.10, 1 for 2.11, 2 for 2.12
    #[arg(value_name = "LEVEL")]
    api_level: u64,
    /// Include all consumers of these streams
    #[arg(short, long)]
    all: bool,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

/// What needs a newer server.
#[derive(Debug, Default, Serialize)]
struct Downgrade {
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    streams: BTreeSet<StreamRow>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    consumers: BTreeSet<ConsumerRow>,
    /// The consumers with switches, which nats-server runs without them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    nats_rs_only: BTreeSet<ConsumerRow>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct StreamRow {
    account: String,
    name: String,
    api_level: u64,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct ConsumerRow {
    account: String,
    stream: String,
    name: String,
    api_level: u64,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    invocation.find_account(source, None).await?;
    let mut found = Downgrade::default();
    let page = |offset| JszOptions {
        accounts: true,
        streams: true,
        consumer: true,
        config: true,
        offset,
        limit: ACCOUNTS_PAGE.into(),
        ..JszOptions::default()
    };
    let first: Vec<ServerAnswer<Jsz>> =
        source.ask(ServerRequest::Jsz, &page(0), &args.common.selection(), None).await.map_err(system_error)?;
    for ServerAnswer { server, report, .. } in first {
        let unreported = |reason: String| client::Error::Unreported { server: server.name.clone(), reason };
        let one = ServerSelection::One(server.id.clone());
        let mut report = report.map_err(|error| unreported(error.description))?;
        let mut paging = ReportPaging::default();
        while paging.add(&mut report.account_details, ACCOUNTS_PAGE.into(), |account| account.id.clone())? {
            found.add(&report, args);
            let mut next: Vec<ServerAnswer<Jsz>> =
                source.ask(ServerRequest::Jsz, &page(paging.offset()), &one, Some(1)).await?;
            let next = next.pop().and_then(|answer| answer.report.ok());
            report = next.ok_or_else(|| unreported("it has sent only a part of its accounts".to_owned()))?;
        }
        found.add(&report, args);
    }
    Ok(invocation.output.show(&found)?)
}

impl Downgrade {
    /// Adds what a server has; copies on several servers count once.
    fn add(&mut self, report: &Jsz, args: &Args) {
        for account in &report.account_details {
            for stream in &account.streams {
                let level = level(&serde_json::to_value(&stream.config).unwrap_or_default());
                let is_too_new = level > args.api_level;
                if is_too_new {
                    let account = account.name.clone();
                    let name = stream.name.clone();
                    self.streams.insert(StreamRow { account, name, api_level: level });
                }
                for consumer in &stream.consumer_detail {
                    let consumer = serde_json::to_value(consumer).unwrap_or_default();
                    let api_level = self::level(&consumer["config"]);
                    let row = || ConsumerRow {
                        account: account.name.clone(),
                        stream: stream.name.clone(),
                        name: consumer["name"].as_str().unwrap_or_default().to_owned(),
                        api_level,
                    };
                    if api_level > args.api_level || (is_too_new && args.all) {
                        self.consumers.insert(row());
                    }
                    self.nats_rs_only.extend(consumer["nats_rs"].is_object().then(row));
                }
            }
        }
    }
}

/// The API level that a configuration needs, as servers note it.
fn level(config: &Value) -> u64 {
    config["metadata"]["_nats.req.level"].as_str().and_then(|level| level.parse().ok()).unwrap_or(0)
}

impl View for Downgrade {
    fn view(&self) -> Vec<Block> {
        let mut blocks = Vec::new();
        if !self.streams.is_empty() {
            let rows: Vec<_> = self.streams.iter().collect();
            let columns = Columns::of(&rows)
                .text("Account", |row| &row.account)
                .text("Stream", |row| &row.name)
                .number("API Level", |row| row.api_level);
            blocks.push(columns.titled("Streams"));
        }
        let own = "Consumers whose order by key, dead letters or NAK backoff nats-server ignores";
        let lists = [("Consumers", &self.consumers), (own, &self.nats_rs_only)];
        for (title, rows) in lists.into_iter().filter(|(_, rows)| !rows.is_empty()) {
            let rows: Vec<_> = rows.iter().collect();
            let columns = Columns::of(&rows)
                .text("Account", |row| &row.account)
                .text("Stream", |row| &row.stream)
                .text("Consumer", |row| &row.name)
                .number("API Level", |row| row.api_level);
            blocks.push(columns.titled(title));
        }
        if blocks.is_empty() {
            blocks.push(Block::sentence("A server of this API level runs all streams and consumers"));
        }
        blocks
    }
}
