//! `nats-rs server check connection`.

use std::time::{Duration, Instant};

use client::{Check, CheckStatus, Limits, Metric};
use clock::format_duration;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use futures_util::StreamExt;

/// Length of the message that goes there and back.
const MESSAGE_CHARS: usize = 100;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Warn if connecting takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "500ms")]
    connect_warn: Duration,
    /// Critical if connecting takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1s")]
    connect_critical: Duration,
    /// Warn if the server round trip takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "500ms")]
    rtt_warn: Duration,
    /// Critical if the server round trip takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1s")]
    rtt_critical: Duration,
    /// Warn if a publish-to-self round trip takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "500ms")]
    req_warn: Duration,
    /// Critical if a publish-to-self round trip takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1s")]
    req_critical: Duration,
}

pub(super) async fn check(args: &Args, invocation: &Invocation) -> Check {
    let mut check = Check::new("connections", "Connection");
    // What fails on the way is a finding, not an error of the command.
    if let Err(error) = measure(args, invocation, &mut check).await {
        check.critical(error.summary());
    }
    check
}

async fn measure(args: &Args, invocation: &Invocation, check: &mut Check) -> Result<(), CommandError> {
    let settings = invocation.connection_settings()?;
    let servers = settings.context.servers_redacted();
    let start = Instant::now();
    let connection = match invocation.connect_with(settings).await {
        Ok(connection) => connection,
        Err(error) => {
            check.critical(format!("connection failed: {}", error.summary()));
            return Ok(());
        }
    };
    let connected = start.elapsed();
    let limits = Limits::seconds(args.connect_warn, args.connect_critical);
    check.metric(Metric::seconds("connect_time", "Time taken to connect to NATS", connected).at_most(limits));
    let status = limits.judge_span(connected);
    check.add(
        status,
        match exceeded(status, limits) {
            Some(limit) => format!("connected to {servers}, connect time exceeded {limit}"),
            None => format!("connected to {servers} in {}", format_duration(connected)),
        },
    );
    let rtt = connection.sync().await?;
    let limits = Limits::seconds(args.rtt_warn, args.rtt_critical);
    check.metric(Metric::seconds("rtt", "The round-trip-time of the connection", rtt).at_most(limits));
    let status = limits.judge_span(rtt);
    check.add(
        status,
        match exceeded(status, limits) {
            Some(limit) => format!("rtt time exceeded {limit}"),
            None => format!("rtt time {}", format_duration(rtt)),
        },
    );
    measure_message(args, &connection, check).await
}

async fn measure_message(args: &Args, connection: &client::Connection, check: &mut Check) -> Result<(), CommandError> {
    let message = clock::Rng::from_system().alphanumeric(MESSAGE_CHARS);
    let inbox = connection.new_inbox();
    let denial = connection.expect_denial(&inbox);
    let mut back = connection.subscribe(&inbox, None).await?;
    let start = Instant::now();
    connection.publish(&inbox, None, None, message.clone().into()).await?;
    let Ok(Some(received)) = tokio::time::timeout(connection.timeout(), back.next()).await else {
        denial.check()?;
        check.critical(format!("did not receive from {inbox}"));
        return Ok(());
    };
    let taken = start.elapsed();
    let limits = Limits::seconds(args.req_warn, args.req_critical);
    check.metric(
        Metric::seconds("request_time", "Time taken for a full Request-Reply operation", taken).at_most(limits),
    );
    if received.payload != message.as_bytes() {
        check.critical("did not receive expected message");
    }
    let status = limits.judge_span(taken);
    let words = if status == CheckStatus::Ok { "round trip took" } else { "round trip request took" };
    check.add(status, format!("{words} {:.6}s", taken.as_secs_f64()));
    Ok(())
}

/// The limit that a bad state exceeds, in seconds.
fn exceeded(status: CheckStatus, limits: Limits) -> Option<f64> {
    match status {
        CheckStatus::Ok => None,
        CheckStatus::Warning => Some(limits.warning),
        CheckStatus::Critical => Some(limits.critical),
    }
}
