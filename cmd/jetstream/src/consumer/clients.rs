//! `nats-rs consumer clients`.

use client::flows::last_seen_text;
use client::{ConsumerClients, Worker};
use clock::Timestamp;
use cmd_base::account_flag::AccountFlag;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::event_readers::request_error;
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity::listed;
use monitor_api::PartyKind;
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    #[command(flatten)]
    account: AccountFlag,
}

#[derive(Debug, Serialize)]
struct Report<'a> {
    stream: &'a str,
    consumer: &'a str,
    #[serde(flatten)]
    found: ConsumerClients,
}

/// Lists the last few clients of a consumer.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream(invocation).await?;
    if client::is_imported(&jetstream) {
        let text = "only the account that owns a consumer can list its clients";
        return Err(CommandError::message(CommandErrorKind::Denied, text));
    }
    let found = ConsumerClients::of(&jetstream, &args.stream, &args.name).await.map_err(request_error)?;
    let Some(found) = found.filter(|found| found.leader.is_some()) else {
        // This has the error for a consumer that does not exist, or has no leader.
        jetstream.consumer(&args.stream, &args.name).await?;
        let text = "the leader of this consumer does not report its clients: it is nats-server or nats-rs up to 0.7.0, has no \
                    system account, or is behind a leafnode connection";
        return Err(CommandError::message(CommandErrorKind::Unavailable, text).hint(
            "'nats-rs consumer info' counts the pull requests that wait, and 'nats-rs events --js-advisory' shows NAKs and terminations",
        ));
    };
    Ok(invocation.output.show(&Report { stream: &args.stream, consumer: &args.name, found })?)
}

impl View for Report<'_> {
    fn view(&self) -> Vec<Block> {
        let ConsumerClients { leader, clients, silent, older, now } = &self.found;
        let last_seen = |worker: &Worker| match worker.counts.last_seen {
            Timestamp::EPOCH => String::new(),
            last => last_seen_text(last, *now),
        };
        let table = Columns::of(clients)
            .text("Client", Worker::name_text)
            .text("Address", Worker::address_text)
            .count("Pulls", |worker| worker.counts.pulls)
            .count("Delivered", |worker| worker.counts.delivered)
            .count("Acknowledged", |worker| worker.counts.acknowledged)
            .count("NAK", |worker| worker.counts.naks)
            .count("Terminated", |worker| worker.counts.terminated)
            .number("Last seen", last_seen)
            .untitled();
        let leader = leader.as_deref().unwrap_or_default();
        let mut notes = vec![format!("The counts began when {leader} last started to lead the consumer.")];
        if clients.iter().flat_map(|worker| &worker.who).any(|party| party.kind == PartyKind::Unknown) {
            notes.push("An unknown client has left, is behind a leafnode, or got its messages before that.".to_owned());
        }
        if clients.iter().flat_map(|worker| &worker.who).any(|party| party.kind == PartyKind::Others) {
            notes.push("(others) stands for the clients that found no row of their own, or have lost it.".to_owned());
        }
        if !silent.is_empty() || !older.is_empty() {
            notes.push(format!("The clients of {} could not be named.", listed(silent.union(older))));
        }
        let first = if clients.is_empty() { Block::sentence("No client has used it.") } else { table };
        vec![first, Block::Text(notes.iter().map(|note| wrapped("", note)).collect())]
    }
}
