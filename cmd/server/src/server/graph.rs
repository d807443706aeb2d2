//! `nats-rs server graph`.

use std::time::Duration;

use client::{Connection, ServerAnswer, ServerSelection, ask_servers};
use cmd_base::audience;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::graph::Charts;
use cmd_base::invocation::Invocation;
use cmd_base::live::{LiveFlags, Sample, follow};
use cmd_base::lookup::Lookup;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{NoOptions, ServerStats};
use serde::Serialize;

use super::system_error;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name or ID of the server; default: the connected one
    name: Option<String>,
    /// Graph JetStream activity instead
    #[arg(long)]
    jetstream: bool,
    #[command(flatten)]
    live: LiveFlags,
}

/// What a server did since the last sample.
#[derive(Debug, Serialize)]
struct ServerSample {
    time: String,
    cpu_percent: f64,
    memory_bytes: u64,
    connections: u64,
    subscriptions: u64,
    /// Received and sent.
    messages_per_second: f64,
    bytes_per_second: f64,
    /// What JetStream keeps; 0 without it.
    jetstream_memory_bytes: u64,
    jetstream_storage_bytes: u64,
    api_requests_per_second: f64,
    /// Which of them are drawn.
    #[serde(skip)]
    is_jetstream: bool,
}

/// Draws how busy a server is.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let name = args.name.clone().unwrap_or_else(|| connection.server_info().server_id);
    let mut before = stats(&connection, &name).await?;
    let labels: &[&str] = if args.jetstream {
        &["CPU %", "Stream bytes in memory", "Stream bytes on disk", "API requests per second"]
    } else {
        &["CPU %", "Bytes of memory", "Connections", "Subscriptions", "Messages per second", "Bytes per second"]
    };
    let charts = Charts::new(format!("Statistics of the server {name}"), labels);
    follow(args.live, charts, invocation, async |span| {
        let now = stats(&connection, &name).await?;
        let sample = ServerSample { is_jetstream: args.jetstream, ..ServerSample::between(&before, &now, span) };
        before = now;
        Ok(sample)
    })
    .await
}

async fn stats(connection: &Connection, name: &str) -> Result<ServerStats, CommandError> {
    let server = ServerSelection::One(name.to_owned());
    let answers = ask_servers(connection, ServerRequest::Statsz, &NoOptions {}, &server, Some(1)).await;
    let answer: Option<ServerAnswer<ServerStats>> = answers.map_err(system_error)?.into_iter().next();
    let answer = answer.ok_or_else(|| {
        CommandError::message(CommandErrorKind::NotFound, format!("no server named {name:?} responded"))
            .look_up(Lookup::Server(name.to_owned()))
            .hint("list the servers with 'nats-rs server ls'")
    })?;
    answer.report.map_err(|error| CommandError::message(CommandErrorKind::Failed, error.description))
}

impl ServerSample {
    #[allow(clippy::cast_precision_loss, reason = "rates are rounded")]
    fn between(before: &ServerStats, now: &ServerStats, span: Duration) -> Self {
        let moved = |stats: &ServerStats| {
            let received = &stats.traffic.received;
            let sent = &stats.traffic.sent;
            (received.messages.saturating_add(sent.messages), received.bytes.saturating_add(sent.bytes))
        };
        let (messages_before, bytes_before) = moved(before);
        let (messages, bytes) = moved(now);
        let jetstream = |stats: &ServerStats| {
            stats.topology.jetstream.as_ref().and_then(|jetstream| jetstream.stats).unwrap_or_default()
        };
        let used_before = jetstream(before);
        let used = jetstream(now);
        let rate = |before: u64, now: u64| now.saturating_sub(before) as f64 / span.as_secs_f64();
        Self {
            time: clock::Clock::real().wall().to_string(),
            cpu_percent: now.usage.cpu_percent,
            memory_bytes: now.usage.memory_bytes,
            connections: now.traffic.connections,
            subscriptions: now.traffic.subscriptions,
            messages_per_second: rate(messages_before, messages),
            bytes_per_second: rate(bytes_before, bytes),
            jetstream_memory_bytes: used.memory_bytes,
            jetstream_storage_bytes: used.storage_bytes,
            api_requests_per_second: rate(used_before.api.total, used.api.total),
            is_jetstream: false,
        }
    }
}

impl Sample for ServerSample {
    #[allow(clippy::cast_precision_loss, reason = "charts are coarse")]
    fn figures(&self) -> Vec<f64> {
        if self.is_jetstream {
            let memory = self.jetstream_memory_bytes as f64;
            let storage = self.jetstream_storage_bytes as f64;
            return vec![self.cpu_percent, memory, storage, self.api_requests_per_second];
        }
        let counts = [self.memory_bytes, self.connections, self.subscriptions].map(|count| count as f64);
        let rates = [self.messages_per_second, self.bytes_per_second];
        [self.cpu_percent].into_iter().chain(counts).chain(rates).collect()
    }

    fn line(&self) -> String {
        let Self { time, cpu_percent, connections, subscriptions, messages_per_second, .. } = self;
        let time = audience::time_text(time);
        let bytes = cmd_base::quantity::bytes;
        if self.is_jetstream {
            let memory = bytes(self.jetstream_memory_bytes);
            let storage = bytes(self.jetstream_storage_bytes);
            let requests = self.api_requests_per_second;
            return format!(
                "[{time}] {cpu_percent:.1} % CPU, {memory} in memory, {storage} on disk, {requests:.1} API requests/s"
            );
        }
        let memory = bytes(self.memory_bytes);
        format!(
            "[{time}] {cpu_percent:.1} % CPU, {memory}, {connections} connections, {subscriptions} subscriptions, \
             {messages_per_second:.1} messages/s"
        )
    }
}
