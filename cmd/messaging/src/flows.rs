//! `nats-rs flows`: who publishes to which subjects, what becomes of the messages, and who receives them.

use std::time::Duration;

use client::ServerSource;
use client::flows::{Flow, Flows, last_seen_text, receivers_text};
use clock::{Clock, Timestamp};
use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::event_readers::{check_account_exists, check_own_account, request_error};
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use monitor_api::FlowSelection;
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only this subject, which may have wildcards; '>' adds replies and JetStream requests
    subject: Option<String>,
    /// Count from this time (UTC by default), or of this age; at most a day
    #[arg(long, value_name = "TIME", value_parser = argument::past, default_value = "1h")]
    since: Timestamp,
    /// Only clients whose name or user contains this
    #[arg(long, value_name = "TEXT")]
    from: Option<String>,
    /// Only this account, as a user of the system account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
}

#[derive(Serialize)]
#[serde(transparent)]
struct Report(Flows);

/// Prints the flows of all servers.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    if let Some(subject) = args.subject.as_ref().filter(|subject| !subject::subject::is_valid_text_subject(subject)) {
        return Err(CommandError::usage(format!("{subject:?} is not a valid subject")));
    }
    let selection = FlowSelection {
        // Zero would mean all.
        within: Clock::real().wall().since(args.since).max(Duration::from_nanos(1)).into(),
        subject: args.subject.clone().unwrap_or_default(),
        from: args.from.clone().unwrap_or_default(),
    };
    let connection = invocation.connect().await?;
    let source = ServerSource::Connection(connection.clone());
    let mut account = String::new();
    if args.account.is_some() {
        account = invocation.find_account(&source, args.account.as_deref()).await?.unwrap_or_default();
    }
    let asked = Flows::ask(&connection, &account, &selection, connection.timeout()).await;
    let flows = asked.map_err(request_error)?.ok_or_else(not_counted)?;
    if flows.is_of_system {
        // The table then has the names of the accounts instead of their keys.
        invocation.find_account(&source, None).await?;
        if !account.is_empty() && flows.flows.is_empty() && flows.has_all_servers() {
            check_account_exists(&connection, &account).await?;
        }
    } else {
        check_own_account(&connection, args.account.as_ref(), "flows").await?;
    }
    Ok(invocation.output.show(&Report(flows))?)
}

fn not_counted() -> CommandError {
    let text = "this server counts no flows: it is nats-server or nats-rs up to 0.7.0, or has no system account";
    CommandError::message(CommandErrorKind::Unavailable, text).hint(
        "'nats-rs sub SUBJECT' shows whether messages arrive, 'nats-rs trace SUBJECT' who receives them, and 'nats-rs account \
         report connections' how many each client sends",
    )
}

impl View for Report {
    fn view(&self) -> Vec<Block> {
        let Flows { flows, receivers, is_of_system, now, .. } = &self.0;
        let table = Columns::of(flows)
            .text("Account", |flow| &flow.row.to.account)
            .only_if(*is_of_system)
            .text("From", Flow::publisher_text)
            .text("Subject", Flow::subject_text)
            .count("Messages", |flow| flow.row.messages)
            .number("Rate", Flow::rate_text)
            .number("Last", |flow| last_seen_text(flow.row.last, *now))
            .minor()
            .text("Outcome", |flow| flow.row.outcome.text())
            .text("Receivers now", |flow| receivers_text(&flow.receivers))
            .untitled();
        let (no_messages, no_receiver) = if self.0.has_all_servers() {
            ("No such messages were published.", "The subject has no receiver now.")
        } else {
            ("The servers that reported have no such messages.", "The subject has no receiver on those servers.")
        };
        let mut blocks = vec![if flows.is_empty() { Block::sentence(no_messages) } else { table }];
        match receivers.as_deref() {
            None => {}
            Some([]) => blocks.push(Block::sentence(no_receiver)),
            Some(receivers) => blocks.push(Block::sentence(format!("Receivers now: {}", receivers_text(receivers)))),
        }
        let notes = self.0.notes();
        if !notes.is_empty() {
            blocks.push(Block::Text(notes.iter().map(|note| wrapped("", note)).collect()));
        }
        blocks
    }
}
