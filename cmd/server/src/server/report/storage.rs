//! `nats-rs server report storage`.

use std::time::Duration;

use client::ServerSource;
use client::diagnosis::{Storage, growth_text, report_options};
use client::survey::Survey;
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity::{bytes, limit, span};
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
    let servers = args.common.selection();
    let is_live = matches!(source, ServerSource::Connection(_));
    let options = JszOptions { assignments: false, disk: is_live, latency: false, ..report_options() };
    let answers = source.ask(ServerRequest::Jsz, &options, &servers, None).await.map_err(system_error)?;
    let responses = answers.len();
    if responses == 0 {
        return Err(no_answer());
    }
    let mut now = Survey::new(answers);
    let mut earlier = None;
    if is_live && !args.interval.is_zero() && !now.servers().is_empty() {
        tokio::time::sleep(args.interval).await;
        let answers = source.ask(ServerRequest::Jsz, &options, &servers, Some(responses)).await;
        earlier = Some(std::mem::replace(&mut now, Survey::new(answers.map_err(system_error)?)));
    }
    if now.servers().is_empty() {
        return Err(CommandError::message(CommandErrorKind::Unavailable, "no server that responded runs JetStream"));
    }
    let accounts = now.servers().iter().flat_map(|(_, jsz)| &jsz.account_details);
    invocation.learn_account_names(|| accounts.map(|it| (it.id.as_str(), it.name.as_str())).collect());
    let mut storage = Storage::new(&now, earlier.as_ref());
    if let Some(account) = &args.account {
        let key = invocation.account_key(Some(account))?.unwrap_or_default();
        let names = [account.clone(), invocation.account_name(&key), key];
        storage.accounts.retain(|it| names.contains(&it.account));
        storage.streams.retain(|it| names.contains(&it.account));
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
        let full_in = |seconds: Option<f64>| {
            let time = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds.ceil()).ok());
            time.map(span).unwrap_or_default()
        };
        let servers = Columns::of(&self.storage.servers)
            .unknown_as("?")
            .text("Server", |it| &it.server)
            .bytes("Files", |it| it.file_bytes)
            .number("Limit", |it| limit(it.file_bytes_max, bytes))
            .number("Growth", |it| growth(it.bytes_per_second))
            .number("Full In", |it| full_in(it.full_in_seconds))
            .bytes("Disk Free", |it| Some(it.disk?.free_bytes))
            .bytes("Raft Log", |it| Some(it.disk?.raft_log_bytes))
            .bytes("Memory", |it| it.memory_bytes)
            .minor()
            .bytes("Deleted", |it| it.deleted_bytes)
            .only_if(self.storage.servers.iter().any(|it| it.deleted_bytes > 0))
            .titled("Servers");
        if self.storage.streams.is_empty() {
            return vec![servers];
        }
        let accounts = Columns::of(&self.storage.accounts)
            .text("Account", |it| &it.account)
            .count("Streams", |it| it.streams)
            .bytes("Files", |it| it.file_bytes)
            .bytes("Memory", |it| it.memory_bytes)
            .number("Growth", |it| growth(it.bytes_per_second))
            .titled("Accounts, with all replicas");
        let title = match self.storage.streams.len() {
            shown if shown < self.streams_total => format!("The {shown} largest of {} streams", self.streams_total),
            _ => "Streams".to_owned(),
        };
        let streams = Columns::of(&self.storage.streams)
            .text("Account", |it| &it.account)
            .text("Stream", |it| &it.stream)
            .bytes("Size", |it| it.bytes)
            .number("Growth", |it| growth(it.bytes_per_second))
            .bytes("Limit", |it| it.bytes_max)
            .text("Storage", |it| if it.is_in_memory { "memory" } else { "file" })
            .minor()
            .text("Servers", |it| it.servers.join(", "))
            .minor()
            .titled(title);
        vec![servers, accounts, streams]
    }
}
