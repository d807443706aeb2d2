//! `nats-rs stream undelete`.

use std::time::Duration;

use client::JetStream;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::plan::{Plan, listed, require_nats_rs};
use cmd_base::quantity::{self, counted};
use jetstream_api::ErrorCode;
use jetstream_api::leftovers::{Leftover, Leftovers};
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The deleted stream; without it, list those that are kept
    #[arg(value_name = "NAME")]
    deleted: Option<String>,
    /// Which one, if several deleted streams have this name; see the list
    #[arg(long, requires = "deleted")]
    id: Option<String>,
    /// Continue although a server that may have a later replica is offline
    #[arg(long, requires = "deleted")]
    allow_offline: bool,
    #[command(flatten)]
    guard: Guard,
}

#[derive(Serialize)]
struct Row {
    id: String,
    #[serde(flatten)]
    stream: Leftover,
}

/// Lists the deleted streams, or brings one back.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    require_nats_rs(&jetstream, "keep deleted streams")?;
    let Leftovers { streams, missing } = jetstream.deleted_streams(args.deleted.as_deref()).await?;
    let id = |it: &Leftover| format!("{:08x}", it.created.map_or(0, |time| time.nanos() & 0xffff_ffff));
    let mut rows: Vec<_> = streams.into_iter().map(|stream| Row { id: id(&stream), stream }).collect();
    if !missing.is_empty() {
        invocation.remark(&format!("warning: no response from {}", listed(&missing)));
    }
    let Some(name) = &args.deleted else { return Ok(invocation.output.show_list(&rows, view)?) };
    if rows.is_empty() {
        // The list only serves the suggestion.
        let others = jetstream.deleted_streams(None).await.map(|all| all.streams).unwrap_or_default();
        return Err(not_kept(name).did_you_mean(name, others.iter().map(|other| &other.stream)));
    }
    rows.retain(|row| args.id.as_ref().is_none_or(|id| *id == row.id));
    let deleted = only(name, &rows)?;
    let refuse = |text: String| CommandError::message(CommandErrorKind::Refused, text);
    let Some(config) = &deleted.config else {
        let error = refuse(format!("server {} cannot read the configuration of {name}", deleted.server));
        return Err(error.hint(format!("inspect {} in its store with 'nats-rs store verify'", deleted.dir)));
    };
    match jetstream.stream(name).await {
        Err(client::Error::Api { error }) if error.is(ErrorCode::StreamNotFound) => {}
        Err(error) => return Err(error.into()),
        Ok(_) => {
            let error = refuse(format!("another stream has the name {name} now"));
            return Err(error.hint("save its messages with 'nats-rs stream export', and delete it first"));
        }
    }
    if config.num_replicas > 1 && !missing.is_empty() && !args.allow_offline {
        let error = refuse(format!("{} may have later messages of {name}", listed(&missing)));
        return Err(error.hint("start the missing servers, or accept that with --allow-offline"));
    }
    let mut plan = Plan::default();
    let mut counts = (deleted.state.unwrap_or_default().messages, deleted.consumers);
    let contents =
        |(messages, consumers)| format!("{} and {}", counted(messages, "message"), counted(consumers, "consumer"));
    plan.step(format!("{name} was deleted at {}", quantity::date(deleted.deleted)));
    plan.step(format!("it returns with {}", contents(counts)));
    if config.num_replicas > 1 {
        plan.step(format!("its other replicas copy it from {}", deleted.server));
    }
    if deleted.is_outdated {
        plan.warn(
            "it may lack its last changes, so it returns as a new stream: mirrors may stop, and sources read it again",
        );
    } else if config.num_replicas > 1 && deleted.applied.is_none() && deleted.log_end.is_none() {
        plan.warn("this replica did not run at the deletion, and may be outdated");
    }
    if !config.max_age.is_zero() {
        plan.warn("messages that have passed max_age expire at once");
    }
    if plan.is_approved(args.guard, &format!("Undelete the stream {name}?"), invocation).await? {
        if config.num_replicas > 1 && invocation.output.is_table() {
            invocation.remark("Waiting for the replicas");
        }
        let state = tokio::select! {
            biased;
            info = jetstream.undelete_stream(deleted) => info?.state,
            () = Box::pin(until_lasting(PROBE_PAUSE, || is_source_missing(&jetstream, deleted))) => {
                let text = format!("server {} has stopped responding during the undeletion", deleted.server);
                return Err(CommandError::message(CommandErrorKind::Unavailable, text)
                    .hint("start it again; if 'nats-rs stream ls' then lacks the stream, repeat this command"));
            }
        };
        counts = (state.messages, state.consumer_count);
    }
    let sentence = format!("undeleted the stream {name} with {}", contents(counts));
    let change = ChangeReport::new("undelete", args.guard.is_dry(), sentence).with("stream", name.clone());
    plan.report(change.with("messages", counts.0).with("consumers", counts.1), invocation)
}

/// The server that has the files is the one that responds. It counts as stopped after it has missed this many lists in a row.
const MISSES_MAX: usize = 3;
const PROBE_PAUSE: Duration = Duration::from_secs(1);

/// A list that fails counts too: the source may be the only server, or the only one that this tool knows.
async fn is_source_missing(jetstream: &JetStream, deleted: &Leftover) -> bool {
    let list = jetstream.deleted_streams(Some(deleted.stream.as_str())).await;
    list.ok().is_none_or(|list| list.missing.contains(&deleted.server))
}

async fn until_lasting<F: Future<Output = bool>>(pause: Duration, mut is_missing: impl FnMut() -> F) {
    let mut misses = 0;
    while misses < MISSES_MAX {
        tokio::time::sleep(pause).await;
        misses = if is_missing().await { misses + 1 } else { 0 };
    }
}

fn only<'a>(name: &str, rows: &'a [Row]) -> Result<&'a Leftover, CommandError> {
    match rows {
        [row] => Ok(&row.stream),
        [] => Err(not_kept(name)),
        _ => Err(CommandError::usage(format!("{} deleted streams have the name {name}", rows.len()))
            .hint("list them with 'nats-rs stream undelete', and choose one with --id")),
    }
}

fn not_kept(name: &str) -> CommandError {
    CommandError::message(CommandErrorKind::NotFound, format!("no server keeps such a stream {name}"))
        .hint("'nats-rs stream undelete' lists those that the setting keep_deleted has kept")
}

fn view(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No deleted streams are kept. Servers keep them with the setting keep_deleted.")];
    }
    let table = Columns::of(rows)
        .text("Stream", |row| &row.stream.stream)
        .text("ID", |row| &row.id)
        .count("Messages", |row| row.stream.state.map(|state| state.messages))
        .count("Consumers", |row| row.stream.consumers)
        .minor()
        .text("Deleted", |row| quantity::date(row.stream.deleted))
        .text("Kept until", |row| quantity::date(row.stream.expires))
        .minor()
        .untitled();
    vec![table]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_misses_in_a_row_end_the_wait() {
        let mut probes = [true, true, false, true, true, true, false].into_iter();
        until_lasting(Duration::ZERO, || std::future::ready(probes.next().expect("a probe"))).await;
        assert_eq!(probes.len(), 1);
    }
}
