//! `nats-rs events --since`: what the servers remember.

use client::{Event, Events, ServerSource};
use clock::{Clock, Timestamp};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::event_readers::{check_account_exists, check_own_account, request_error};
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, OutputFormat, View};
use cmd_base::quantity::{counted, date, listed, span};
use monitor_api::EventsOptions;
use regex::Regex;
use serde::Serialize;

/// The flags that select rows.
#[derive(Debug, clap::Args)]
pub(super) struct Selection {
    /// With --since: only changes, and not what was refused, dropped, cut off or repeated
    #[arg(long, requires = "since", conflicts_with = "stream")]
    changes: bool,
    /// With --since: only this stream and its consumers
    #[arg(long, value_name = "STREAM", requires = "since", conflicts_with = "stream")]
    about: Option<String>,
    /// With --since: only this account, as a user of the system account
    #[arg(long, value_name = "NAME", requires = "since", conflicts_with = "stream")]
    account: Option<String>,
}

/// The flags that live events have too.
pub(super) struct Shared<'a> {
    pub(super) is_all: bool,
    pub(super) filter: Option<&'a Regex>,
    pub(super) count: Option<u64>,
}

#[derive(Serialize)]
#[serde(transparent)]
struct Report(Events);

/// Prints the rows since a time, oldest first.
pub(super) async fn run(
    since: Timestamp,
    selection: &Selection,
    shared: Shared<'_>,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let mut options = EventsOptions {
        // Zero would mean all.
        within: Clock::real().wall().since(since).max(std::time::Duration::from_nanos(1)).into(),
        stream: selection.about.clone().unwrap_or_default(),
        changes: selection.changes,
        routine: shared.is_all,
        ..EventsOptions::default()
    };
    let source = ServerSource::Connection(connection.clone());
    if selection.account.is_some() {
        options.account = invocation.find_account(&source, selection.account.as_deref()).await?.unwrap_or_default();
    }
    // A row that the filter wants can be older than those of one response.
    let asked = match shared.filter {
        Some(_) => Events::ask_all(&connection, &options, connection.timeout()).await,
        None => Events::ask(&connection, &options, connection.timeout()).await,
    };
    let asked = asked.map_err(request_error);
    let mut events = asked?.ok_or_else(not_kept)?;
    if events.is_of_system {
        // The table then has the names of the accounts instead of their keys.
        invocation.find_account(&source, None).await?;
        let has_rows = events.events.iter().any(|event| event.row.account == options.account);
        if !options.account.is_empty() && !has_rows && events.silent.is_empty() {
            check_account_exists(&connection, &options.account).await?;
        }
    } else {
        check_own_account(&connection, selection.account.as_ref(), "events").await?;
    }
    if let Some(filter) = shared.filter {
        let json = |event: &Event| serde_json::to_string(event).unwrap_or_default();
        events.events.retain(|event| filter.is_match(&event.what()) || filter.is_match(&json(event)));
    }
    let count = shared.count.and_then(|count| usize::try_from(count).ok()).unwrap_or(usize::MAX);
    events.events.drain(..events.events.len().saturating_sub(count));
    if invocation.output.format() != OutputFormat::Jsonl {
        return Ok(invocation.output.show(&Report(events))?);
    }
    for gap in gaps(&events) {
        invocation.remark(&gap);
    }
    Ok(invocation.output.show_list(&events.events, |_| Vec::new())?)
}

fn not_kept() -> CommandError {
    let text = "this server keeps no events: it is nats-server or nats-rs up to 0.6, or has no system account";
    CommandError::message(CommandErrorKind::Unavailable, text)
        .hint("store its advisories in a stream on $JS.EVENT.ADVISORY.>, and read them with 'nats-rs events --stream NAME --since 1h'")
}

/// Returns a sentence for each reason why rows are missing.
fn gaps(Events { silent, omitted, .. }: &Events) -> Vec<String> {
    let mut gaps = Vec::new();
    if !silent.is_empty() {
        gaps.push(format!("No response from {}, whose events are missing.", silent.join(", ")));
    }
    if *omitted > 0 {
        gaps.push(format!(
            "Left out: {}. Select fewer with --filter, --about or --since.",
            counted(*omitted, "older row")
        ));
    }
    gaps
}

impl Report {
    /// Returns the time, the reason and the object of a row, and the rest below them. A table of all that would be too wide.
    fn paragraph(&self, event: &Event) -> String {
        let row = &event.row;
        let account = if self.0.is_of_system { row.account.clone() } else { String::new() };
        let object = joined([account, event.object()], " > ");
        let mut text = wrapped(&format!("{}  ", date(Some(row.first))), &joined([event.what(), object], ": "));
        let mut repetitions = String::new();
        if row.count > 1 {
            repetitions = format!("{}, the last {} ago", counted(row.count, "time"), span(self.0.now.since(row.last)));
        }
        let servers = if self.0.servers.len() > 1 { format!("on {}", listed(&event.servers)) } else { String::new() };
        let rest = joined([repetitions, event.detail(), servers], "; ");
        if !rest.is_empty() {
            text += &wrapped("    ", &rest);
        }
        text
    }
}

fn joined<const N: usize>(parts: [String; N], separator: &str) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(separator)
}

impl View for Report {
    fn view(&self) -> Vec<Block> {
        let Events { events, servers, .. } = &self.0;
        let rows: String = events.iter().map(|event| self.paragraph(event)).collect();
        let memories = servers.iter().map(|server| format!("{} since {}", server.name, date(Some(server.since))));
        let mut notes = vec![format!("The servers remember: {}.", memories.collect::<Vec<_>>().join(", "))];
        notes.extend(gaps(&self.0));
        vec![
            if events.is_empty() { Block::sentence("No events.") } else { Block::Text(rows) },
            Block::Text(notes.iter().map(|note| wrapped("", note)).collect()),
        ]
    }
}
