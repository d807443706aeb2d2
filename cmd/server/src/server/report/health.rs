//! `nats-rs server report health`.

use client::{HealthRow, ServerSource, health_rows};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::system_account::{no_answer, system_error};
use monitor_api::HealthzOptions;
use monitor_api::server_subject::ServerRequest;

use super::ReportArgs;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Fail if JetStream is disabled
    #[arg(short = 'J', long)]
    js_enabled: bool,
    /// Check only JetStream itself, not streams and consumers
    #[arg(short = 'S', long)]
    server_only: bool,
    /// Only this account
    #[arg(long)]
    account: Option<String>,
    /// Only this stream of the account
    #[arg(long, requires = "account")]
    stream: Option<String>,
    /// Only this consumer of the stream
    #[arg(long, requires = "stream")]
    consumer: Option<String>,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let options = HealthzOptions {
        js_enabled_only: args.js_enabled,
        js_server_only: args.server_only,
        account: invocation.find_account(source, args.account.as_deref()).await?.unwrap_or_default(),
        stream: args.stream.clone().unwrap_or_default(),
        consumer: args.consumer.clone().unwrap_or_default(),
        details: true,
        ..HealthzOptions::default()
    };
    let servers = args.common.selection();
    let answers = source.ask(ServerRequest::Healthz, &options, &servers, None).await;
    let mut rows = health_rows(&answers.map_err(system_error)?);
    if rows.is_empty() {
        return Err(no_answer());
    }
    rows.sort_by(|a, b| (a.is_ok(), &a.at.cluster, &a.at.server).cmp(&(b.is_ok(), &b.at.cluster, &b.at.server)));
    args.common.arrange(&mut rows, usize::MAX);
    invocation.output.show_list(&rows, view)?;
    match rows.iter().filter(|row| !row.is_ok()).count() {
        0 => Ok(()),
        bad => Err(CommandError::message(CommandErrorKind::Findings, format!("{bad} health problems"))),
    }
}

fn view(rows: &[HealthRow]) -> Vec<Block> {
    let table = Columns::of(rows)
        .text("Server", |row| &row.at.server)
        .text("Cluster", |row| &row.at.cluster)
        .minor()
        .text("Domain", |row| &row.domain)
        .minor()
        .text("Status", |row| &row.status)
        .text("Type", |row| row.kind)
        .text("Asset", |row| &row.asset)
        .text("Error", |row| &row.error)
        .titled("Health Report");
    vec![table]
}
