//! `nats-rs events --since`: what the servers remember.

use client::{Event, Events, ServerSource};
use clock::{Clock, Timestamp};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::event_readers::{check_own_account, request_error};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity::{counted, date, listed};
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
    let asked = Events::ask(&connection, &options, connection.timeout()).await.map_err(request_error);
    let mut events = asked?.ok_or_else(not_kept)?;
    if events.is_of_system {
        // The table then has the names of the accounts instead of their keys.
        invocation.find_account(&source, None).await?;
    } else {
        check_own_account(&connection, selection.account.as_ref(), "events").await?;
    }
    if let Some(filter) = shared.filter {
        let json = |event: &Event| serde_json::to_string(event).unwrap_or_default();
        events.events.retain(|event| filter.is_match(&event.what()) || filter.is_match(&json(event)));
    }
    let count = shared.count.and_then(|count| usize::try_from(count).ok()).unwrap_or(usize::MAX);
    events.events.drain(..events.events.len().saturating_sub(count));
    Ok(invocation.output.show(&Report(events))?)
}

fn not_kept() -> CommandError {
    let text = "this server keeps no events: it is nats-server or nats-rs up to 0.6, or has no system account";
    CommandError::message(CommandErrorKind::Unavailable, text)
        .hint("store its advisories in a stream on $JS.EVENT.ADVISORY.>, and read them with 'nats-rs events --stream NAME --since 1h'")
}

impl View for Report {
    fn view(&self) -> Vec<Block> {
        let Events { events, servers, silent, omitted, now, is_of_system, .. } = &self.0;
        let today = date(Some(*now));
        // The date is shown only for another day.
        let time = |time: Timestamp| {
            let text = date(Some(time));
            let (day, time) = text.split_once(' ').unwrap_or_default();
            let time = time.trim_end_matches('Z');
            if today.starts_with(day) { time.to_owned() } else { format!("{day} {time}") }
        };
        let detail = |event: &Event| {
            let (first, last) = (time(event.row.first), time(event.row.last));
            let parts = [event.detail(), if first == last { String::new() } else { format!("last at {last}") }];
            parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("; ")
        };
        let table = Columns::of(events)
            .text("Time", |event| time(event.row.first))
            .text("What", Event::what)
            .text("Account", |event| &event.row.account)
            .only_if(*is_of_system)
            .text("Object", Event::object)
            .count("Count", |event| event.row.count)
            .text("Server", |event| listed(&event.servers))
            .only_if(servers.len() > 1)
            .minor()
            .text("Detail", detail)
            .untitled();
        let mut blocks = vec![if events.is_empty() { Block::sentence("No events.") } else { table }];
        let memories = servers.iter().map(|server| format!("{} since {}", server.name, time(server.since)));
        let mut notes =
            vec![format!("Times are UTC. The servers remember: {}.", memories.collect::<Vec<_>>().join(", "))];
        if !silent.is_empty() {
            notes.push(format!("No response from {}, whose events are missing.", silent.join(", ")));
        }
        if *omitted > 0 {
            notes.push(format!("Left out: {}. Select fewer with --since or --about.", counted(*omitted, "older row")));
        }
        blocks.push(Block::Text(notes.iter().map(|note| cmd_base::findings::wrapped("", note)).collect()));
        blocks
    }
}
