//! `nats-rs account tls`: the certificates that the server shows.

use std::time::Duration;

use certificates::summary;
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Fields, View};
use data_encoding::BASE64;
use serde::Serialize;

/// Characters in a line of PEM.
const PEM_LINE: usize = 64;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Fail if a certificate expires sooner than this; 0: off
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1w")]
    expire_warn: Duration,
    /// Do not print the certificates themselves
    #[arg(long)]
    no_pem: bool,
    /// Accepted for compatibility; this is the default
    #[arg(long, hide = true)]
    pem: bool,
}

/// The certificates of a server, its own first.
#[derive(Debug, Serialize)]
struct Chain(Vec<Shown>);

#[derive(Debug, Serialize)]
struct Shown {
    subject: String,
    issuer: String,
    names: Vec<String>,
    serial: String,
    expires: String,
    authority: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pem: Option<String>,
}

pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let now = clock::Clock::real().wall();
    let mut chain = Vec::new();
    let mut ends = Vec::new();
    for certificate in connection.server_certificates() {
        let Some(summary) = summary(&certificate) else { continue };
        ends.push(summary.end);
        chain.push(Shown {
            subject: summary.subject,
            issuer: summary.issuer,
            names: summary.names,
            serial: summary.serial,
            expires: summary.end.to_string(),
            authority: summary.is_authority,
            pem: (!args.no_pem).then(|| pem(&certificate)),
        });
    }
    let Some(first_end) = ends.into_iter().min() else {
        return Err(CommandError::message(CommandErrorKind::NotFound, "the connection does not use TLS")
            .hint("use a tls:// URL"));
    };
    invocation.output.show(&Chain(chain))?;
    if !args.expire_warn.is_zero() && first_end.since(now) <= args.expire_warn {
        let text = format!("a certificate expires at {first_end}");
        return Err(CommandError::message(CommandErrorKind::Findings, text));
    }
    Ok(())
}

fn pem(certificate: &[u8]) -> String {
    let mut text = "-----BEGIN CERTIFICATE-----\n".to_owned();
    let encoded = BASE64.encode(certificate);
    for line in encoded.as_bytes().chunks(PEM_LINE) {
        text += &String::from_utf8_lossy(line);
        text.push('\n');
    }
    text + "-----END CERTIFICATE-----"
}

impl View for Chain {
    fn view(&self) -> Vec<Block> {
        let mut blocks = Vec::new();
        for shown in &self.0 {
            let kind = if shown.authority { "Authority" } else { "Server" };
            let fields = Fields::titled(format!("{kind} {}", shown.subject))
                .row("Issuer", &shown.issuer)
                .row("Expires", &shown.expires)
                .row_if("Names", shown.names.join(", "))
                .row("Serial", &shown.serial);
            blocks.push(Block::Fields(fields));
            blocks.extend(shown.pem.iter().map(Block::lines));
        }
        blocks
    }
}
