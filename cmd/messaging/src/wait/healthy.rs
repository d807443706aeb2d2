//! `nats-rs wait healthy`.

use bytes::Bytes;
use client::{Patience, gather};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::wait::{Progress, Times};
use serde::Deserialize;

use super::servers::needs_system_account;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Minimum number of servers that must respond
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    servers: u64,
    #[command(flatten)]
    times: Times,
}

/// The answer to a health question, as far as it is used.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct HealthAnswer {
    server: ServerName,
    data: Health,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct ServerName {
    name: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Health {
    status: String,
    error: String,
}

/// Waits until every server that answers is healthy and enough of them answer.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let wanted = usize::try_from(args.servers).unwrap_or(usize::MAX);
    args.times
        .wait_for("a healthy set of servers", invocation, async |invocation| {
            let connection = invocation.connect().await?;
            let subject = "$SYS.REQ.SERVER.PING.HEALTHZ";
            let answers = match gather(&connection, subject, Bytes::new(), Patience::UNTIL_QUIET).await {
                Ok(answers) => answers,
                Err(client::Error::NoResponders { .. }) => return Err(needs_system_account()),
                Err(error) => return Err(error.into()),
            };
            if answers.len() < wanted {
                return Ok(Progress::Waiting(format!("{} of {wanted} servers responded", answers.len())));
            }
            for (answer, _) in answers {
                let answer: HealthAnswer = serde_json::from_slice(&answer.payload)
                    .map_err(|source| client::Error::Answer { subject: subject.to_owned(), source })?;
                if answer.data.status != "ok" {
                    let HealthAnswer { server, data } = answer;
                    return Ok(Progress::Waiting(format!("{} is {}: {}", server.name, data.status, data.error)));
                }
            }
            Ok(Progress::Done(()))
        })
        .await
}
