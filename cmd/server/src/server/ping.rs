//! `nats-rs server ping`: how fast each server answers.

use std::time::Duration;

use client::{ServerAnswer, ServerSelection, ServerSource};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::Block;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{NoOptions, OrderedJson};
use serde::Serialize;

use super::{expect_servers, no_answer, system_error, warn_of_missing_servers};

/// Columns of the bar of the slowest answer.
const BAR_WIDTH: u64 = 40;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Number of servers that must respond; fewer are an error
    expected: Option<usize>,
    /// Also show server IDs
    #[arg(long)]
    id: bool,
    /// Draw a bar for each response time
    #[arg(long)]
    graph: bool,
}

/// The answer of one server.
#[derive(Debug, Serialize)]
struct Pong {
    server: String,
    server_id: String,
    cluster: String,
    rtt_ns: u64,
}

/// Pings all servers.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let source = ServerSource::Connection(invocation.connect().await?);
    let answers: Result<Vec<ServerAnswer<OrderedJson>>, client::Error> =
        source.ask(ServerRequest::Statsz, &NoOptions {}, &ServerSelection::All, args.expected).await;
    let pong = |answer: ServerAnswer<OrderedJson>| Pong {
        server: answer.server.name,
        server_id: answer.server.id,
        cluster: answer.server.cluster,
        rtt_ns: u64::try_from(answer.rtt.as_nanos()).unwrap_or(u64::MAX),
    };
    let pongs: Vec<Pong> = answers.map_err(system_error)?.into_iter().map(pong).collect();
    if pongs.is_empty() {
        return Err(no_answer());
    }
    warn_of_missing_servers(&source, invocation);
    invocation.output.show_list(&pongs, |pongs| vec![Block::lines(lines(pongs, args))])?;
    expect_servers(args.expected, pongs.len())
}

fn lines(pongs: &[Pong], args: &Args) -> String {
    let slowest = pongs.iter().map(|pong| pong.rtt_ns).max().unwrap_or(0).max(1);
    // Bars need the room that the official tool leaves empty.
    let names = if args.graph { pongs.iter().map(|pong| pong.server.len()).max().unwrap_or(0) } else { 60 };
    let mut text = String::new();
    for pong in pongs {
        let rtt = clock::format_duration(Duration::from_nanos(pong.rtt_ns));
        let id = if args.id { format!("{} ", pong.server_id) } else { String::new() };
        let width = usize::try_from(pong.rtt_ns.saturating_mul(BAR_WIDTH) / slowest).unwrap_or(0);
        let time = if args.graph { format!("{rtt:<12} {}", "█".repeat(width.max(1))) } else { rtt };
        text += &format!("{id}{:<names$} rtt={time}\n", pong.server);
    }
    text + &statistics(pongs)
}

#[allow(clippy::cast_precision_loss, reason = "two decimals of milliseconds are shown")]
fn statistics(pongs: &[Pong]) -> String {
    let millis: Vec<f64> = pongs.iter().map(|pong| pong.rtt_ns as f64 / 1e6).collect();
    let max = millis.iter().copied().fold(0.0, f64::max);
    let min = millis.iter().copied().fold(f64::INFINITY, f64::min);
    let mean = millis.iter().sum::<f64>() / millis.len().max(1) as f64;
    format!("\n---- ping statistics ----\n{} replies max: {max:.2} min: {min:.2} avg: {mean:.2}\n", pongs.len())
}
