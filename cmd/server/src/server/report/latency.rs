//! `nats-rs server report latency`.

use std::collections::BTreeSet;
use std::time::Duration;

use client::ServerSource;
use client::survey::Survey;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity::{listed, span};
use cmd_base::system_account::{no_answer, system_error};
use jetstream_api::Nanos;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{JszOptions, ReplicaLag, ServerLatency};
use serde::Serialize;

use super::ReportArgs;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Cover the time since each server's start, not the last 5 to 10 s
    #[arg(long)]
    total: bool,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

#[derive(Serialize)]
struct Report<'a> {
    since_start: bool,
    latencies: Vec<Durations<'a>>,
    /// The servers with replicas that are not current.
    lagging: Vec<Lag<'a>>,
}

/// The durations of one kind on one server. Percentiles are the upper bounds of their buckets.
#[derive(Serialize)]
struct Durations<'a> {
    kind: &'static str,
    server: &'a str,
    count: u64,
    mean_ns: Nanos,
    p50_ns: Nanos,
    p99_ns: Nanos,
}

#[derive(Serialize)]
struct Lag<'a> {
    server: &'a str,
    lag_bytes: u64,
    lag_ns: Nanos,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let options = JszOptions { assignments: false, config: false, ..Survey::stream_options() };
    let answers = source.ask(ServerRequest::Jsz, &options, &args.common.selection(), None).await;
    let survey = Survey::new(answers.map_err(system_error)?);
    if survey.is_empty() {
        return Err(no_answer());
    }
    let mut latencies = Vec::new();
    let mut silent = Vec::new();
    for (server, jsz) in survey.servers() {
        let Some(ServerLatency { log_sync, store_sync, commit, timer_delay, .. }) = &jsz.latency else {
            silent.push(&server.name);
            continue;
        };
        let kinds =
            [("commit", commit), ("log_sync", log_sync), ("store_sync", store_sync), ("timer_delay", timer_delay)];
        latencies.extend(kinds.into_iter().filter_map(|(kind, latency)| {
            let all = if args.total { &latency.total } else { &latency.recent };
            let [mean_ns, p50_ns, p99_ns] = [all.mean()?, all.percentile(50)?, all.percentile(99)?].map(Nanos::from);
            Some(Durations { kind, server: &server.name, count: all.count(), mean_ns, p50_ns, p99_ns })
        }));
    }
    if silent.len() == survey.servers().len() {
        let error = CommandError::message(CommandErrorKind::Unavailable, "no server reports latencies");
        return Err(
            error.hint("only the JetStream of nats-rs measures them; try 'nats-rs server ping' and 'nats-rs raft ls'")
        );
    } else if !silent.is_empty() {
        invocation.remark(&format!("No latencies are reported by {}", listed(silent)));
    }
    latencies.sort_by_key(|row| row.kind);
    args.common.arrange(&mut latencies, usize::MAX);
    let reports = || survey.servers().iter().map(|(_, jsz)| jsz);
    let peers = reports().flat_map(|jsz| &jsz.meta_cluster).flat_map(|meta| &meta.replicas);
    let peers: BTreeSet<&str> = peers.map(|peer| peer.name.as_str()).collect();
    let lagging = peers.into_iter().filter_map(|server| match ReplicaLag::of_server(server, reports()) {
        (0, Duration::ZERO) => None,
        (lag_bytes, time) => Some(Lag { server, lag_bytes, lag_ns: time.into() }),
    });
    Ok(invocation.output.show(&Report { since_start: args.total, latencies, lagging: lagging.collect() })?)
}

impl View for Report<'_> {
    fn view(&self) -> Vec<Block> {
        let period = if self.since_start { "since the start" } else { "in the last 5 to 10 s" };
        let time = |time: Nanos| span(time.to_duration());
        let latencies = Columns::of(&self.latencies)
            .text("Of", |it| it.kind.replace('_', " "))
            .text("Server", |it| it.server)
            .count("Count", |it| it.count)
            .number("Average", |it| time(it.mean_ns))
            .number("50% Within", |it| time(it.p50_ns))
            .number("99% Within", |it| time(it.p99_ns));
        let lags = Columns::of(&self.lagging)
            .text("Server", |it| it.server)
            .bytes("Bytes", |it| it.lag_bytes)
            .number("Longest Time", |it| time(it.lag_ns));
        vec![
            if self.latencies.is_empty() {
                Block::sentence(format!("No syncs {period}"))
            } else {
                latencies.titled(format!("Latency {period}"))
            },
            if self.lagging.is_empty() {
                Block::sentence("No leader reports a lagging replica")
            } else {
                lags.titled("Lag of Replicas")
            },
        ]
    }
}
