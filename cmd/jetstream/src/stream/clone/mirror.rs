//! Lets the server copy a stream through a mirror, and then makes the mirror a stream of its own.

use std::time::Duration;

use client::{
    MIRROR_PROMOTION, UnfinishedStream, next_from, removed_count, replaces_by_subject, same_stream, stored_subjects,
};
use cmd_base::error::{CommandError, CommandErrorKind};
use jetstream_api::{Nanos, StreamConfig, StreamInfo, StreamSource};
use tokio::time::Instant;

use super::{Cloning, LOOK_INTERVAL, refused, settings, sources};

/// How long the server may be refused the messages before this counts as the last word.
const REFUSED_MAX: Duration = Duration::from_secs(3);

pub(super) async fn copy(cloning: &Cloning<'_>, mut unfinished: UnfinishedStream) -> Result<StreamInfo, CommandError> {
    let Cloning { args, to, wanted, source, .. } = cloning;
    if !args.follow {
        to.require([MIRROR_PROMOTION]).await.map_err(|error| {
            CommandError::from(error)
                .hint("--follow creates a permanent mirror instead")
                .hint("'nats-rs backup create' and 'backup restore' copy a stream on any server")
        })?;
    }
    // A repeated --follow finds the finished mirror.
    let is_repeated = args.follow && !unfinished.is_new();
    let republish = if is_repeated { to.stream(&args.destination).await?.config.republish } else { None };
    // What a mirror cannot have comes when it is a stream of its own.
    let config = StreamConfig {
        mirror: Some(Box::new(StreamSource { name: args.source.clone(), ..StreamSource::default() })),
        subjects: Vec::new(),
        duplicate_window: Nanos::ZERO,
        republish,
        first_seq: 0,
        allow_atomic: false,
        allow_batched: false,
        allow_msg_schedules: false,
        subject_delete_marker_ttl: Nanos::ZERO,
        ..settings::loading(wanted)
    };
    let created = unfinished.create(&config).await?;
    let copying = async {
        let mut copy = reach(cloning, &created, source.state.last_seq).await?;
        if replaces_by_subject(&source.config) && settings::keeps_all(&source.config, &copy) {
            copy = reach_replaced(cloning, copy).await?;
        }
        cloning.check_count(&copy).await?;
        Ok(match (args.follow, &wanted.republish) {
            (false, _) if !wanted.sources.is_empty() => {
                // A position that the original has reported can include messages that it was still storing.
                reach(cloning, &copy, same_stream(&cloning.from, source).await?.state.last_seq).await?;
                to.update_stream(&StreamConfig { mirror: None, mirror_direct: false, ..config }).await?;
                to.update_stream(&StreamConfig { sources: sources::continued(cloning).await?, ..wanted.clone() })
                    .await?
            }
            (false, _) => to.update_stream(wanted).await?,
            (true, Some(_)) => {
                to.update_stream(&StreamConfig { republish: wanted.republish.clone(), ..copy.config }).await?
            }
            (true, None) => copy,
        })
    };
    let info = copying.await.map_err(|error| cloning.abandoned(error, unfinished.is_new()))?;
    unfinished.finish();
    Ok(info)
}

/// Waits until the mirror has all messages up to a sequence that the original still has.
async fn reach(cloning: &Cloning<'_>, copy: &StreamInfo, last_seq: u64) -> Result<StreamInfo, CommandError> {
    let Cloning { args, to, invocation, .. } = cloning;
    let progress = invocation.progress(true);
    let bar = progress.bar("clone", last_seq);
    let mut seen = None;
    let mut since = Instant::now();
    loop {
        let info = same_stream(to, copy).await?;
        let position = info.state.last_seq;
        bar.set_position(position);
        let has_advanced = seen.replace(position) != Some(position);
        if position >= last_seq || (!has_advanced && is_rest_gone(cloning, position, last_seq).await?) {
            progress.clear();
            return Ok(info);
        }
        if has_advanced {
            since = Instant::now();
        }
        let refusal = info.mirror.and_then(|mirror| mirror.error);
        let patience =
            if position == 0 && refusal.is_some() { args.idle_timeout.min(REFUSED_MAX) } else { args.idle_timeout };
        if since.elapsed() > patience {
            progress.clear();
            if let Some(error) = refusal {
                return Err(refused(format!("the server could not read the messages of {}: {error}", args.source)));
            }
            let text =
                format!("the server copied nothing for {} after sequence {position}", clock::plain_duration(patience));
            return Err(CommandError::message(CommandErrorKind::Timeout, text));
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}

/// Whether the original is known to have no message after `position` and up to `last_seq`.
async fn is_rest_gone(cloning: &Cloning<'_>, position: u64, last_seq: u64) -> Result<bool, client::Error> {
    match cloning.from.message(&cloning.args.source, &next_from(position + 1, ">")).await {
        Ok(Some(next)) if next.seq <= last_seq => Ok(false),
        Ok(_) => same_stream(&cloning.from, &cloning.source).await.map(|_| true),
        Err(error) if error.is_transient() || matches!(error, client::Error::PermissionDenied { .. }) => Ok(false),
        Err(error) => Err(error),
    }
}

/// Waits for the subjects whose messages were replaced by newer ones before the mirror had them.
async fn reach_replaced(cloning: &Cloning<'_>, mut copy: StreamInfo) -> Result<StreamInfo, CommandError> {
    let Cloning { args, from, to, source, .. } = cloning;
    if removed_count(&source.state, &same_stream(from, source).await?.state) == 0 {
        return Ok(copy);
    }
    let mut missing = stored_subjects(from, &args.source, &[]).await?;
    let mut since = Instant::now();
    loop {
        let count = missing.len();
        copy = reach(cloning, &copy, same_stream(from, source).await?.state.last_seq).await?;
        missing = &missing - &stored_subjects(to, &args.destination, &[]).await?;
        if !missing.is_empty() {
            missing = &missing & &stored_subjects(from, &args.source, &[]).await?;
        }
        if missing.is_empty() {
            return Ok(copy);
        }
        if missing.len() < count {
            since = Instant::now();
        } else if since.elapsed() > args.idle_timeout {
            return Err(client::Error::StreamTooBusy { stream: args.source.clone() }.into());
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}
