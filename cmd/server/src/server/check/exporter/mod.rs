//! `nats-rs server check exporter`: makes configured checks whenever Prometheus asks for them.

mod http;
mod properties;

use std::path::PathBuf;

use clap::Parser;
use client::Check;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use futures_util::StreamExt;
use serde::Deserialize;
use serde_json::{Map, Value};
use tokio::sync::Mutex;

use self::http::Listener;
use super::Command;

/// Checks that are made at the same time.
const CHECKS_AT_ONCE: usize = 8;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// File with the checks, in YAML or JSON; without it, the findings of 'doctor'
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Address to listen on [default: 127.0.0.1]
    #[arg(long, value_name = "ADDRESS")]
    host: Option<std::net::IpAddr>,
    /// Port to listen on; 0 for any free one
    #[arg(long, default_value_t = 8080)]
    port: u16,
    /// Certificate for HTTPS
    #[arg(long, value_name = "FILE", requires = "https_key")]
    https_certificate: Option<PathBuf>,
    /// Private key for HTTPS
    #[arg(long, value_name = "FILE", requires = "https_certificate")]
    https_key: Option<PathBuf>,
}

/// The file with the checks.
#[derive(Debug, Deserialize)]
struct Config {
    /// The context of checks that name none.
    #[serde(default)]
    context: String,
    checks: Vec<Entry>,
}

/// One check of the file.
#[derive(Debug, Default, Deserialize)]
struct Entry {
    name: String,
    kind: String,
    #[serde(default)]
    context: String,
    /// Keeps the connection for the next time.
    #[serde(default)]
    reuse_connection: bool,
    #[serde(default)]
    properties: Option<Map<String, Value>>,
}

/// A check as its command line.
#[derive(Debug, Parser)]
#[command(no_binary_name = true)]
struct Line {
    #[command(subcommand)]
    check: Command,
}

/// A check that can be made again and again.
struct PreparedCheck {
    name: String,
    command: Command,
    invocation: Invocation,
}

/// Serves the results of the checks at `/metrics` until a signal comes.
pub(super) async fn run(args: &Args, namespace: &str, invocation: &Invocation) -> Result<(), CommandError> {
    let config = match &args.config {
        Some(path) => read(path)?,
        None => {
            let all = Entry { name: "Installation".to_owned(), kind: "all".to_owned(), ..Entry::default() };
            Config { context: String::new(), checks: vec![all] }
        }
    };
    let checks = prepare(config, invocation)?;
    let tls = args.https_certificate.as_deref().zip(args.https_key.as_deref());
    // Results name servers, streams and users: only the official tool shows them to other hosts by itself.
    let is_public = invocation.personality().is_official();
    let host = args.host.unwrap_or(if is_public { [0, 0, 0, 0].into() } else { [127, 0, 0, 1].into() });
    let listener = Listener::open((host, args.port).into(), tls).await?;
    invocation.remark(&format!(
        "Serving {} on {}",
        cmd_base::quantity::counted(checks.len() as u64, "check"),
        listener.url()
    ));
    // Two collectors at a time would double the load on the servers.
    let turn = Mutex::new(());
    let page = async || {
        let _turn = turn.lock().await;
        Check::all_to_prometheus(&make_all(&checks).await, namespace)
    };
    listener.serve(page).await
}

async fn make_all(checks: &[PreparedCheck]) -> Vec<Check> {
    let made = futures_util::stream::iter(checks).map(PreparedCheck::make).buffered(CHECKS_AT_ONCE);
    made.collect().await
}

impl PreparedCheck {
    async fn make(&self) -> Check {
        let made = super::make(&self.command, &self.invocation).await;
        let check = made.unwrap_or_else(|error| {
            let mut check = Check::new("request", "");
            check.critical(error.summary());
            check
        });
        check.named(self.name.as_str())
    }
}

fn read(path: &std::path::Path) -> Result<Config, CommandError> {
    let wrong = |problem: String| CommandError::usage(format!("{}: {problem}", path.display()));
    let document = cmd_base::document::parse(&cmd_base::document::read_text(path)?).map_err(wrong)?;
    serde_json::from_value(document).map_err(|error| wrong(error.to_string()))
}

/// Turns the entries into commands; those of a kind that is not supported are left out with a warning.
fn prepare(config: Config, invocation: &Invocation) -> Result<Vec<PreparedCheck>, CommandError> {
    let mut checks = Vec::new();
    for entry in config.checks {
        let Entry { name, kind, context, reuse_connection, properties } = entry;
        let Some(known) = properties::of_kind(&kind) else {
            invocation.remark(&format!("Skipping the check {name:?}: checks of kind {kind:?} are not supported"));
            continue;
        };
        let properties = properties.unwrap_or_default();
        for unknown in properties.keys().filter(|key| known.iter().all(|property| property.name != key.as_str())) {
            invocation.remark(&format!(
                "Ignoring the property {unknown:?} of the check {name:?}, which {kind} checks do not have"
            ));
        }
        let wrong = |problem: String| CommandError::usage(format!("the check {name:?}: {problem}"));
        let words = properties::command_line(&kind, known, &properties).map_err(wrong)?;
        let Line { check } = Line::try_parse_from(words).map_err(|error| wrong(first_sentence(&error)))?;
        let context = [context, config.context.clone()].into_iter().find(|context| !context.is_empty());
        let invocation = invocation.for_later(context.as_deref(), reuse_connection);
        checks.push(PreparedCheck { name, command: check, invocation });
    }
    if checks.is_empty() {
        return Err(CommandError::message(CommandErrorKind::Usage, "the configuration has no checks"));
    }
    Ok(checks)
}

/// What is wrong, without the usage that follows it.
fn first_sentence(error: &clap::Error) -> String {
    let text = error.to_string();
    let sentence: Vec<&str> = text.lines().map(str::trim).take_while(|line| !line.is_empty()).collect();
    let sentence = sentence.join(" ");
    sentence.strip_prefix("error: ").unwrap_or(&sentence).to_owned()
}
