//! `nats-rs rtt`: the round-trip time to each configured server.

use std::time::Duration;

use clock::Timestamp;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::official::round_trip::{self, Target};
use cmd_base::output::{Block, Columns};
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Number of round trips to measure per address
    #[arg(default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    iterations: u32,
}

/// The result for one address of one server.
#[derive(Debug, Serialize)]
struct RoundTrip {
    /// The configured server.
    url: String,
    /// One of the addresses behind its name.
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    server_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    min_ns: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    mean_ns: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_ns: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    /// When it was measured.
    #[serde(skip)]
    time: Timestamp,
}

/// Measures every address of every configured server.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let context = invocation.context()?;
    let servers: Vec<String> = context.servers().split(',').map(|server| server.trim().to_owned()).collect();
    let mut results = Vec::new();
    let mut failures = Vec::new();
    for server in &servers {
        for address in addresses(server, &context, invocation.timeout()).await? {
            let measured = measure_times(server, &address, args.iterations, invocation).await;
            let result = RoundTrip::new(server, address);
            results.push(match measured {
                Ok((name, times)) => result.measured(name, &times),
                Err(error) => {
                    let result = RoundTrip { error: Some(error.summary()), ..result };
                    failures.push(error);
                    result
                }
            });
        }
    }
    invocation.output.show_list_as(&results, view, || targets(&results))?;
    // The official tool only shows which ones failed.
    CommandError::of_many(failures, results.len(), "no round trip could be measured", "addresses failed")
        .map_err(CommandError::of_ours)
}

impl RoundTrip {
    /// A result without times, yet.
    fn new(server: &str, address: String) -> Self {
        Self {
            url: client::redact_servers(server),
            address,
            server_name: None,
            min_ns: None,
            mean_ns: None,
            max_ns: None,
            error: None,
            time: clock::Clock::real().wall(),
        }
    }

    fn measured(self, server_name: String, times: &[Duration]) -> Self {
        let nanos = |time: Duration| u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        let count = u32::try_from(times.len()).unwrap_or(u32::MAX).max(1);
        Self {
            server_name: Some(server_name),
            min_ns: times.iter().min().copied().map(nanos),
            max_ns: times.iter().max().copied().map(nanos),
            mean_ns: Some(nanos(times.iter().sum::<Duration>() / count)),
            ..self
        }
    }
}

/// The results as the official tool shapes them.
fn targets(results: &[RoundTrip]) -> Vec<Target> {
    Target::join(results.iter().map(|result| {
        let address = round_trip::RoundTrip::new(&result.url, &result.address, result.time, result.mean_ns);
        (result.url.clone(), address)
    }))
}

/// All addresses behind the name of a server.
async fn addresses(server: &str, context: &client::Context, timeout: Duration) -> Result<Vec<String>, CommandError> {
    let invalid = || CommandError::usage("invalid server address");
    let parsed: client::ServerAddress = server.parse().map_err(|_| invalid())?;
    // A proxy resolves the name, which may be unknown here.
    if !context.socks_proxy.is_empty() {
        return Ok(vec![parsed.endpoint()]);
    }
    let host = parsed.host().to_owned();
    let looking = tokio::time::timeout(timeout, tokio::net::lookup_host((host.as_str(), parsed.port())));
    let found = looking.await.unwrap_or_else(|_| Err(std::io::ErrorKind::TimedOut.into())).map_err(|error| {
        CommandError::new(
            CommandErrorKind::Unreachable,
            anyhow::Error::from(error).context(format!("cannot look up {host:?}")),
        )
    })?;
    Ok(found.map(|address| address.to_string()).collect())
}

async fn measure_times(
    server: &str,
    address: &str,
    iterations: u32,
    invocation: &Invocation,
) -> Result<(String, Vec<Duration>), CommandError> {
    let mut settings = invocation.connection_settings()?;
    // The others may have a login for this one.
    settings.context.url = format!("{server},{}", settings.context.servers());
    settings.address = Some(address.to_owned());
    let connection = invocation.connect_with(settings).await?;
    let mut times = Vec::new();
    for _ in 0..iterations {
        times.push(connection.sync().await?);
    }
    Ok((connection.server_info().server_name, times))
}

fn view(results: &[RoundTrip]) -> Vec<Block> {
    let time = |nanos: Option<u64>| nanos.map(Duration::from_nanos).map_or_else(String::new, cmd_base::quantity::span);
    let table = Columns::of(results)
        .text("Server", |result| &result.url)
        .minor()
        .text("Address", |result| &result.address)
        .text("Name", |result| result.server_name.as_deref().unwrap_or_default())
        .number("Min", |result| time(result.min_ns))
        .number("Mean", |result| time(result.mean_ns))
        .number("Max", |result| time(result.max_ns))
        .text("Error", |result| result.error.as_deref().unwrap_or_default())
        .untitled();
    vec![table]
}
