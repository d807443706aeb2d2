//! `nats-rs health`: one request to a probe of the monitoring port, which needs no credentials.

use std::path::PathBuf;

use client::TlsFiles;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use serde::de::IgnoredAny;
use tui::HttpSource;

/// The text of `--help`.
pub(super) const LONG_ABOUT: &str = "Check a server's health at its monitoring port, for containers and scripts

Prints nothing and exits with 0 if the server is healthy. Otherwise, it prints the reason and exits with 1, as container engines expect.";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Endpoint with its options, such as readyz, livez or 'healthz?js-enabled-only=1'
    #[arg(default_value = "healthz")]
    endpoint: String,
    /// URL of the monitoring port, with its base path
    #[arg(long, value_name = "URL", default_value = "http://127.0.0.1:8222")]
    http: String,
    /// Trusted authorities for the monitoring port
    #[arg(long, value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// Do not verify the certificate of the monitoring port
    #[arg(short = 'k', long)]
    insecure: bool,
}

/// Succeeds if the endpoint responds with status 200.
pub(crate) async fn run(args: &Args, invocation: &Invocation) -> Result<(), CommandError> {
    let files =
        TlsFiles { authorities: args.cacert.clone(), certificate: None, key: None, is_unverified: args.insecure };
    let port = HttpSource::new(&args.http, &files, invocation.timeout()).map_err(CommandError::usage_of)?;
    let response = port.get::<IgnoredAny>(&format!("/{}", args.endpoint.trim_start_matches('/'))).await;
    response.map(drop).map_err(|error| CommandError::message(CommandErrorKind::Failed, error.to_string()))
}
