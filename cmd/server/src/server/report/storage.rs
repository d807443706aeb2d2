//! `nats-rs server report storage`.

use std::time::Duration;

use client::ServerSource;
use client::diagnosis::{Storage, growth_text, report_options};
use client::survey::Survey;
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::output::{Block, Table, View};
use cmd_base::quantity::{bytes, count, limit, span};
use cmd_base::system_account::{no_answer, system_error};
use monitor_api::JszOptions;
use monitor_api::server_subject::ServerRequest;
use serde::Serialize;

use super::ReportArgs;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only streams of this account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    /// Number of streams to list, the largest first; 0: all
    #[arg(long, value_name = "COUNT", default_value_t = 20)]
    top: usize,
    /// Sampling interval for growth; 0: no growth
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1s")]
    interval: Duration,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    storage: Storage,
    streams_total: usize,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let (servers, is_live) = (args.common.selection(), matches!(source, ServerSource::Connection(_)));
    let options = JszOptions { assignments: false, disk: is_live, latency: false, ..report_options() };
    let answers = source.ask(ServerRequest::Jsz, &options, &servers, None).await.map_err(system_error)?;
    let responses = answers.len();
    if responses == 0 {
        return Err(no_answer());
    }
    let (mut now, mut earlier) = (Survey::new(answers), None);
    if is_live && !args.interval.is_zero() && !now.servers().is_empty() {
        tokio::time::sleep(args.interval).await;
        let answers = source.ask(ServerRequest::Jsz, &options, &servers, Some(responses)).await;
        earlier = Some(std::mem::replace(&mut now, Survey::new(answers.map_err(system_error)?)));
    }
    if now.servers().is_empty() {
        return Err(CommandError::message(CommandErrorKind::Unavailable, "no server that responded runs JetStream"));
    }
    let mut storage = Storage::new(&now, earlier.as_ref());
    if let Some(account) = &args.account {
        storage.accounts.retain(|it| it.account == *account);
        storage.streams.retain(|it| it.account == *account);
        if storage.accounts.is_empty() {
            return Err(CommandError::message(
                CommandErrorKind::NotFound,
                format!("no stream of the account {account:?} was found"),
            )
            .look_up(Lookup::Account(account.clone())));
        }
    }
    let streams_total = storage.streams.len();
    args.common.arrange(&mut storage.streams, if args.top == 0 { usize::MAX } else { args.top });
    Ok(invocation.output.show(&Report { storage, streams_total })?)
}

impl View for Report {
    fn view(&self) -> Vec<Block> {
        let growth = |rate: Option<f64>| rate.map(growth_text).unwrap_or_default();
        let mut servers = Table::titled("Servers").text("Server").number("Files").number("Limit").number("Growth");
        servers = servers.number("Full In").number("Disk Free").number("Raft Log").number("Memory").minor();
        let has_deleted = self.storage.servers.iter().any(|it| it.deleted_bytes > 0);
        if has_deleted {
            servers = servers.number("Deleted");
        }
        for it in &self.storage.servers {
            let full_in = it.full_in_seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds.ceil()).ok());
            let cells = [
                it.server.clone(),
                bytes(it.file_bytes),
                limit(it.file_bytes_max, bytes),
                growth(it.bytes_per_second),
                full_in.map(span).unwrap_or_default(),
                it.disk.map_or_else(|| "?".to_owned(), |disk| bytes(disk.free_bytes)),
                it.disk.map_or_else(|| "?".to_owned(), |disk| bytes(disk.raft_log_bytes)),
                bytes(it.memory_bytes),
            ];
            servers.push(cells.into_iter().chain(has_deleted.then(|| bytes(it.deleted_bytes))));
        }
        let mut accounts = Table::titled("Accounts, with all replicas").text("Account").number("Streams");
        accounts = accounts.number("Files").number("Memory").number("Growth");
        for it in &self.storage.accounts {
            let sizes = [bytes(it.file_bytes), bytes(it.memory_bytes), growth(it.bytes_per_second)];
            accounts.push([it.account.clone(), count(it.streams)].into_iter().chain(sizes));
        }
        let title = match self.storage.streams.len() {
            shown if shown < self.streams_total => format!("The {shown} largest of {} streams", self.streams_total),
            _ => "Streams".to_owned(),
        };
        let mut streams = Table::titled(title).text("Account").text("Stream").number("Size").number("Growth");
        streams = streams.number("Limit").text("Storage").minor().text("Servers").minor();
        for it in &self.storage.streams {
            streams.push([
                it.account.clone(),
                it.stream.clone(),
                bytes(it.bytes),
                growth(it.bytes_per_second),
                it.bytes_max.map(bytes).unwrap_or_default(),
                if it.is_in_memory { "memory" } else { "file" }.to_owned(),
                it.servers.join(", "),
            ]);
        }
        let tables = if self.storage.streams.is_empty() { vec![servers] } else { vec![servers, accounts, streams] };
        tables.into_iter().map(Block::Table).collect()
    }
}
