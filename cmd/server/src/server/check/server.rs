//! `nats-rs server check server`.

use std::time::Duration;

use client::{Check, Limits, ServerAnswer, ServerDemands, ServerSelection, ask_servers, is_server_id, judge_server};
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::system_account::system_error;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{NoOptions, Varz};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name or ID of the server
    #[arg(long)]
    name: String,
    /// Warn at this CPU usage in percent
    #[arg(long, value_name = "PERCENT")]
    cpu_warn: Option<f64>,
    /// Critical at this CPU usage in percent
    #[arg(long, value_name = "PERCENT")]
    cpu_critical: Option<f64>,
    /// Warn at this memory usage, in bytes or with a unit
    #[arg(long, value_name = "SIZE", value_parser = argument::size)]
    mem_warn: Option<u64>,
    /// Critical at this memory usage, in bytes or with a unit
    #[arg(long, value_name = "SIZE", value_parser = argument::size)]
    mem_critical: Option<u64>,
    /// Warn at this number of connections, or at fewer if the critical value is lower
    #[arg(long, value_name = "NUMBER")]
    conn_warn: Option<u32>,
    /// Critical at this number of connections
    #[arg(long, value_name = "NUMBER")]
    conn_critical: Option<u32>,
    /// Warn at this number of subscriptions, or at fewer if the critical value is lower
    #[arg(long, value_name = "NUMBER")]
    subs_warn: Option<u32>,
    /// Critical at this number of subscriptions
    #[arg(long, value_name = "NUMBER")]
    subs_critical: Option<u32>,
    #[command(flatten)]
    times: TimeArgs,
}

/// Demands on age, certificates and settings.
#[derive(Debug, clap::Args)]
struct TimeArgs {
    /// Warn if the server has run for less than this time
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    uptime_warn: Option<Duration>,
    /// Critical if the server has run for less than this time
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    uptime_critical: Option<Duration>,
    /// Warn if a certificate expires sooner than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    tls_cert_warn: Option<Duration>,
    /// Critical if a certificate expires sooner than this
    #[arg(long, alias = "tls-cert-critical", value_name = "DURATION", value_parser = argument::duration)]
    tls_cert_crit: Option<Duration>,
    /// Fail if clients need not authenticate
    #[arg(long)]
    auth_required: bool,
    /// Fail if clients need not use TLS
    #[arg(long)]
    tls_required: bool,
    /// Fail if JetStream is disabled
    #[arg(long)]
    js_required: bool,
}

pub(super) async fn check(args: &Args, invocation: &Invocation) -> Check {
    let mut check = Check::new("server", args.name.clone());
    match varz(args, invocation).await {
        Err(error) => check.critical(error.summary()),
        Ok(None) => check.critical("no data received"),
        Ok(Some(varz)) if varz.identity.server_name != args.name && !is_server_id(&args.name) => {
            check.critical(format!("result from wrong server {:?}", varz.identity.server_name));
        }
        Ok(Some(varz)) => judge_server(&mut check, &varz, &demands(args)),
    }
    check
}

async fn varz(args: &Args, invocation: &Invocation) -> Result<Option<Varz>, CommandError> {
    let connection = invocation.connect().await?;
    let servers = ServerSelection::One(args.name.clone());
    let answers = ask_servers(&connection, ServerRequest::Varz, &NoOptions {}, &servers, Some(1)).await;
    let answers: Vec<ServerAnswer<Varz>> = answers.map_err(system_error)?;
    Ok(answers.into_iter().next().and_then(|answer| answer.report.ok()))
}

#[allow(clippy::cast_precision_loss, reason = "thresholds that people typed")]
fn demands(args: &Args) -> ServerDemands {
    let times = &args.times;
    let limits = |warning: Option<f64>, critical: Option<f64>| Limits {
        warning: warning.unwrap_or_default(),
        critical: critical.unwrap_or_default(),
    };
    let spans = |warning: Option<Duration>, critical: Option<Duration>| {
        Limits::seconds(warning.unwrap_or_default(), critical.unwrap_or_default())
    };
    ServerDemands {
        cpu: limits(args.cpu_warn, args.cpu_critical),
        memory: limits(args.mem_warn.map(|bytes| bytes as f64), args.mem_critical.map(|bytes| bytes as f64)),
        connections: limits(args.conn_warn.map(f64::from), args.conn_critical.map(f64::from)),
        subscriptions: limits(args.subs_warn.map(f64::from), args.subs_critical.map(f64::from)),
        uptime: spans(times.uptime_warn, times.uptime_critical),
        certificate: spans(times.tls_cert_warn, times.tls_cert_crit),
        is_auth_required: times.auth_required,
        is_tls_required: times.tls_required,
        is_jetstream_required: times.js_required,
    }
}
