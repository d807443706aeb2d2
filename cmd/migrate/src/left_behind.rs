//! Finds what the source has stored or created since the commit, and the target therefore lacks.

use client::{ReadMethod, ReadOptions, ReadStart, Scan};
use cmd_base::error::CommandError;
use jetstream_api::StreamInfo;
use jetstream_api::headers::{MARKER_REASON, SCHEDULER, STREAM_SOURCE};

use crate::rules::consumer::{self, READER_PREFIX};
use crate::rules::state::{SavedStream, State};
use crate::rules::stream;
use crate::side::Side;
use crate::task::{for_all, refused};

/// Fails if the end of a committed migration would leave messages, streams or durable consumers on the source alone.
pub(crate) async fn check(source: &Side, state: &State) -> Result<(), CommandError> {
    let streams = source.streams().await?;
    let found =
        for_all(&streams, async |info| in_stream(source, state.streams.get(&info.config.name), info).await).await?;
    let mut found = found.concat();
    if found.is_empty() {
        return Ok(());
    }
    found.sort();
    Err(refused(format!("the target lacks what the source has received since the cutover: {}", found.join("; ")))
        .hint("copy what you need to the target, as with 'stream export' and 'stream import'")
        .hint("then delete these streams or consumers from the source, and run the command again"))
}

async fn in_stream(source: &Side, saved: Option<&SavedStream>, info: &StreamInfo) -> Result<Vec<String>, CommandError> {
    let name = &info.config.name;
    let Some(saved) = saved else { return Ok(vec![format!("the stream {name} is new")]) };
    // The server changes these streams for every device that connects, although they are fenced.
    if stream::is_mqtt(&info.config) {
        return Ok(Vec::new());
    }
    if !saved.is(info) {
        return Ok(vec![format!("the stream {name} was created again")]);
    }
    let mut found = Vec::new();
    if saved.has_strays(info) || has_published_message(source, saved, info).await? {
        found.push(format!("the stream {name} has stored messages after sequence {}", saved.final_seq));
    }
    for it in source.consumers(name).await? {
        let is_durable = it.config.as_ref().is_some_and(consumer::is_moved);
        if is_durable && !saved.consumers.contains_key(&it.name) && !it.name.starts_with(READER_PREFIX) {
            found.push(format!("the consumer {name} > {} is new", it.name));
        }
    }
    Ok(found)
}

/// Whether a client has published one of the messages after the final sequence.
///
/// Sources, schedules and expiry markers add messages to a fenced stream too. The target makes its own, so those do not count.
async fn has_published_message(source: &Side, saved: &SavedStream, info: &StreamInfo) -> Result<bool, CommandError> {
    if info.config.mirror.is_some() || info.state.last_seq <= saved.final_seq {
        return Ok(false);
    }
    let start = ReadStart::Sequence(saved.final_seq + 1);
    let options = ReadOptions { filters: Vec::new(), start, is_headers_only: true };
    let mut scan = Scan::open(&source.jetstream, info.clone(), ReadMethod::for_stream(&info.config), options).await?;
    let mut is_found = false;
    while !is_found && let Some(message) = scan.next().await? {
        is_found = [STREAM_SOURCE, SCHEDULER, MARKER_REASON].iter().all(|header| message.header(header).is_none());
    }
    scan.close().await;
    Ok(is_found)
}
