//! `nats-rs server check`: plugins for monitoring systems.
//!
//! Exit statuses are those of Nagios plugins (0 OK, 1 warning, 2 critical, 3 unknown), except for Prometheus, whose
//! collectors expect 0. A check that could not be made is critical: what it watches is out of reach.

mod all;
mod certs;
mod cluster;
mod connection;
mod consumer;
mod credential;
mod exporter;
mod jetstream;
mod jetstream_asset;
mod kv;
mod message;
mod request;
mod server;
mod stream;

use std::path::{Path, PathBuf};

use clap::{Subcommand, ValueEnum};
use client::Check;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile};
use cmd_base::output::{Block, Columns, Fields, OutputFormat};

use crate::audit::AssetChecks;

/// How audits judge streams and consumers.
pub(crate) const AUDITED_ASSETS: AssetChecks =
    AssetChecks { stream: stream::check_by_metadata, consumer: consumer::check_by_metadata };

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Output format; default: nagios, unless --output is given
    #[arg(long, global = true, value_enum)]
    format: Option<Format>,
    /// Prefix of Prometheus metric names
    #[arg(long, global = true, default_value = "nats_server_check")]
    namespace: String,
    /// Write the result to this file
    #[arg(long, global = true, value_name = "FILE")]
    outfile: Option<PathBuf>,
    #[command(subcommand)]
    check: Command,
}

/// The checks.
#[derive(Debug, Subcommand)]
enum Command {
    /// Everything that 'doctor' checks (system account)
    All(crate::doctor::Examination),
    /// Connect time, server round trip, and publish-to-self round trip
    #[command(visible_alias = "conn")]
    Connection(connection::Args),
    /// Load, uptime, certificates and settings of a server (system account)
    Server(server::Args),
    /// Certificate expiry on all servers (system account)
    #[command(visible_alias = "certificates")]
    Certs(certs::Args),
    /// Response of a service
    #[command(visible_alias = "req")]
    Request(Box<request::Args>),
    /// Sources, mirror, replicas, messages and subjects of a stream
    Stream(Box<stream::Args>),
    /// Backlog and activity of a consumer
    Consumer(Box<consumer::Args>),
    /// Age and content of the last message of a subject
    #[command(visible_alias = "msg")]
    Message(message::Args),
    /// JetStream usage of the account, and replicas of its streams
    #[command(visible_alias = "js")]
    Jetstream(jetstream::Args),
    /// Leader and servers of the meta group (system account)
    Meta(cluster::GroupArgs),
    /// The meta group, and the leaders and members of all other Raft groups (system account)
    Raft(cluster::GroupArgs),
    /// Number, state and content of the replicas of all streams, and orphans (system account)
    Replicas(cluster::ReplicaArgs),
    /// A key-value bucket, and a key in it
    Kv(kv::Args),
    /// Expiry of a credentials file
    Credential(credential::Args),
    /// Serve the results of configured checks to Prometheus
    Exporter(exporter::Args),
}

/// Forms of the result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// One line with state, findings and values
    Nagios,
    /// One JSON document
    Json,
    /// Prometheus metrics
    Prometheus,
    /// Tables for people
    Text,
}

/// Makes the check, tells the result and sets the exit status.
pub(crate) async fn run(args: Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let Args { format, namespace, outfile, check } = args;
    if let Command::Exporter(args) = &check {
        return exporter::run(args, &namespace, invocation).await;
    }
    let result = make(&check, invocation).await?;
    match (format, &outfile) {
        (None, None) if !invocation.output.is_table() => report_programs(&result, invocation)?,
        (format, outfile) => {
            let format = format.unwrap_or(default_format(invocation));
            let text = render(&result, format, &namespace)?;
            match outfile {
                Some(path) => write_file(path, &text)?,
                None => invocation.output.text(&text)?,
            }
        }
    }
    match result.status().exit_status() {
        0 => Ok(()),
        _ if format == Some(Format::Prometheus) => Ok(()),
        status => Err(CommandError::status(status)),
    }
}

/// Makes one check. What fails on the way is a finding, except for wrong arguments.
async fn make(check: &Command, invocation: &Invocation) -> Result<Check, CommandError> {
    Ok(match check {
        Command::All(args) => all::check(args, invocation).await,
        Command::Connection(args) => connection::check(args, invocation).await,
        Command::Server(args) => server::check(args, invocation).await,
        Command::Certs(args) => certs::check(args, invocation).await,
        Command::Request(args) => request::check(args, invocation).await?,
        Command::Stream(args) => stream::check(args, invocation).await,
        Command::Consumer(args) => consumer::check(args, invocation).await,
        Command::Message(args) => message::check(args, invocation).await,
        Command::Jetstream(args) => jetstream::check(args, invocation).await,
        Command::Meta(args) => cluster::meta(args, invocation).await,
        Command::Raft(args) => cluster::raft(args, invocation).await,
        Command::Replicas(args) => cluster::replicas(args, invocation).await,
        Command::Kv(args) => kv::check(args, invocation).await,
        Command::Credential(args) => credential::check(args),
        Command::Exporter(_) => return Err(CommandError::usage("the exporter is not a check")),
    })
}

fn default_format(invocation: &Invocation) -> Format {
    match invocation.output.format() {
        OutputFormat::Table => Format::Nagios,
        OutputFormat::Json | OutputFormat::Yaml | OutputFormat::Jsonl => Format::Json,
    }
}

/// The result in the form that --output asks for.
fn report_programs(result: &Check, invocation: &mut Invocation) -> std::io::Result<()> {
    invocation.output.show(&Told(result))
}

/// The text of the result, with a line break at its end.
fn render(result: &Check, format: Format, namespace: &str) -> Result<String, CommandError> {
    Ok(match format {
        Format::Nagios => result.to_nagios() + "\n",
        Format::Prometheus => result.to_prometheus(namespace),
        Format::Json => serde_json::to_string_pretty(result).map_err(std::io::Error::other)? + "\n",
        Format::Text => blocks(result).iter().map(Block::plain).collect::<Vec<_>>().join("\n"),
    })
}

/// A result for the common output.
#[derive(serde::Serialize)]
#[serde(transparent)]
struct Told<'a>(&'a Check);

impl cmd_base::output::View for Told<'_> {
    fn view(&self) -> Vec<Block> {
        blocks(self.0)
    }
}

fn blocks(result: &Check) -> Vec<Block> {
    let mut blocks = vec![Block::Fields(Fields::default().row(result.name(), result.status().name()))];
    let findings: Vec<_> = result.findings().collect();
    if !findings.is_empty() {
        let columns =
            Columns::of(&findings).text("Status", |(status, _)| status.name()).text("Message", |(_, text)| text);
        blocks.push(columns.titled("Status Detail"));
    }
    if !result.metrics().is_empty() {
        let columns = Columns::of(result.metrics())
            .text("Metric", |metric| metric.name)
            .number("Value", |metric| number(metric.value))
            .text("Unit", |metric| metric.unit)
            .number("Critical Threshold", |metric| number(metric.critical))
            .number("Warning Threshold", |metric| number(metric.warning))
            .text("Description", |metric| metric.help);
        blocks.push(columns.titled("Check Metrics"));
    }
    blocks
}

/// At most three decimals, none for whole numbers.
fn number(value: f64) -> String {
    let text = format!("{value:.3}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Replaces a file as a whole, so that a collector never reads half a result. Only its owner may read a new one.
fn write_file(path: &Path, text: &str) -> Result<(), CommandError> {
    path.file_name().ok_or_else(|| CommandError::usage("--outfile needs a file name"))?;
    LocalFile::replace(path, Access::Private).and_then(|file| file.finish_with(text)).map_err(|error| {
        CommandError::from(std::io::Error::new(error.kind(), format!("cannot write {}: {error}", path.display())))
    })
}
