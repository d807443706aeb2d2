//! Copies a stream by reading its messages and publishing them to the copy.

use std::collections::HashSet;
use std::time::{Duration, Instant};

use client::{JetStream, NumberedAck, UNDER_WAY_MAX, UnfinishedStream, same_stream};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::quantity::counted;
use jetstream_api::headers::{MSG_ID, ROLLUP, SCHEDULE_SOURCE, SCHEDULE_TARGET, TTL};
use jetstream_api::{StreamConfig, StreamInfo, SubjectTransformConfig};
use subject::overlap::matches_filter;

use super::{Cloning, refused, settings};
use crate::stream::import::any_headers_again;
use crate::stream::reading::{Reading, SelectFlags};

pub(super) async fn copy(cloning: &Cloning<'_>, mut unfinished: UnfinishedStream) -> Result<StreamInfo, CommandError> {
    let Cloning { args, to, wanted, .. } = cloning;
    check_schedules(cloning).await?;
    let prefix = private_prefix(to).await?;
    if prefix.is_none() && cloning.source.state.messages > 0 {
        let text =
            "the messages cannot reach the copy privately, and subscribers would receive them on their own subjects";
        return Err(refused(text.to_owned())
            .hint("use a user of the copy's account who may publish on _INBOX.>")
            .hint("'nats-rs backup create' and 'backup restore' copy a stream without publishing its messages"));
    }
    let loading = loading_config(wanted, prefix.as_deref());
    let created = if unfinished.is_new() {
        unfinished.create(&loading).await?
    } else {
        if to.create_stream(wanted).await?.0.state.messages > 0 {
            return Err(refused(format!("the stream {} already exists and has messages", args.destination)));
        }
        unfinished.return_to(wanted);
        to.update_stream(&loading).await?
    };
    let copying = async {
        // Without a prefix, the original was empty at the start.
        if let Some(prefix) = &prefix {
            load(cloning, &created.config, prefix).await?;
        }
        cloning.check_count(&same_stream(to, &created).await?).await?;
        Ok(to.update_stream(wanted).await?)
    };
    let info = copying.await.map_err(|error| cloning.abandoned(error, unfinished.is_new()))?;
    unfinished.finish();
    Ok(info)
}

/// Servers accept a schedule only if the stream stores its target and its source.
async fn check_schedules(cloning: &Cloning<'_>) -> Result<(), CommandError> {
    let Cloning { from, source, wanted, .. } = cloning;
    if !source.config.allow_msg_schedules || source.config.subjects == wanted.subjects {
        return Ok(());
    }
    let mut reading = Reading::of(from, source.clone(), &SelectFlags::default(), None).await?;
    while let Some(record) = reading.next().await? {
        let mut needed =
            [SCHEDULE_TARGET, SCHEDULE_SOURCE].into_iter().filter_map(|it| record.headers.get(it)?.first());
        if let Some(subject) = needed.find(|it| !wanted.subjects.iter().any(|filter| matches_filter(it, filter))) {
            let text = format!("message {} is a schedule for {subject:?}, which the copy would not store", record.seq);
            return Err(refused(text).hint("clone it to another account with --to-context, and keep its subjects"));
        }
    }
    reading.close().await;
    Ok(())
}

/// Returns a prefix below which no other stream or client listens; `None` if the user cannot reach the copy there.
async fn private_prefix(to: &JetStream) -> Result<Option<String>, CommandError> {
    if client::is_imported(to) {
        return Ok(None);
    }
    let connection = to.connection();
    let prefix = connection.new_inbox();
    let subject = format!("{prefix}.permission");
    let denial = connection.expect_denial(&subject);
    connection.publish(&subject, None, None, bytes::Bytes::new()).await?;
    connection.sync().await?;
    Ok(denial.check().is_ok().then_some(prefix))
}

/// Returns the configuration under which a stream stores the messages of `PREFIX.SUBJECT` as `SUBJECT`.
///
/// The two contexts may be linked by a leafnode, a gateway or an import. A message on its original subject would then also reach
/// the stream that it was read from, and every subscriber.
fn loading_config(wanted: &StreamConfig, prefix: Option<&str>) -> StreamConfig {
    let mut config = StreamConfig { no_ack: false, ..settings::loading(wanted) };
    if let Some(prefix) = prefix {
        // Servers accept a schedule only if the stream stores its target.
        if !config.allow_msg_schedules {
            config.subjects.clear();
        }
        config.subjects.push(format!("{prefix}.>"));
        config.subject_transform = Some(SubjectTransformConfig { src: format!("{prefix}.>"), dest: ">".to_owned() });
    }
    config
}

/// Publishes every message under `prefix`.
async fn load(cloning: &Cloning<'_>, copy: &StreamConfig, prefix: &str) -> Result<(), CommandError> {
    let Cloning { from, to, source, invocation, .. } = cloning;
    let mut reading = Reading::of(from, same_stream(from, source).await?, &SelectFlags::default(), None).await?;
    let progress = invocation.progress(true);
    let bar = progress.bar("clone", reading.last_seq());
    let mut window = to.ack_window(UNDER_WAY_MAX).await?;
    let mut ids = RecentIds::new(copy.duplicate_window.positive().unwrap_or_default());
    let mut repeated = 0;
    let mut dropped = HashSet::new();
    while let Some(mut record) = reading.next().await? {
        if record.headers.get(MSG_ID).and_then(|values| values.first()).is_some_and(|id| !ids.insert(id)) {
            record.headers.remove(MSG_ID);
            repeated += 1;
        }
        // A source stores these headers also in a stream that rejects them from publishers. They have had no effect there.
        for (name, is_allowed) in
            [(TTL, source.config.allow_msg_ttl), (ROLLUP, source.config.allow_rollup_hdrs || source.config.sealed)]
        {
            if !is_allowed && record.headers.remove(name).is_some() && dropped.insert(name) {
                invocation.remark(&format!("Copying messages without {name}, which the stream does not allow"));
            }
        }
        let headers =
            any_headers_again(&record, None).map_err(|text| CommandError::message(CommandErrorKind::Failed, text))?;
        bar.set_position(record.seq);
        let subject = format!("{prefix}.{}", record.subject);
        if let Some(ack) = window.publish(&subject, Some(headers), record.body).await? {
            check_stored(ack)?;
        }
    }
    while let Some(ack) = window.take().await? {
        check_stored(ack)?;
    }
    reading.close().await;
    progress.clear();
    if repeated > 0 {
        invocation.remark(&format!(
            "Copied {} without {MSG_ID}, because an earlier message has the same ID",
            counted(repeated, "message")
        ));
    }
    Ok(())
}

fn check_stored(ack: NumberedAck) -> Result<(), CommandError> {
    if ack.ack?.duplicate {
        return Err(CommandError::message(CommandErrorKind::Failed, "the copy has dropped a message as a duplicate"));
    }
    Ok(())
}

/// The message IDs that the copy may still remember.
///
/// The original can have an ID twice, days apart. The copy receives both within its duplicate window, and would drop the second.
struct RecentIds {
    span: Duration,
    since: Instant,
    current: HashSet<String>,
    previous: HashSet<String>,
}

impl RecentIds {
    fn new(duplicate_window: Duration) -> Self {
        // Messages wait on the line, and servers forget IDs a little late.
        let span = duplicate_window.saturating_add(Duration::from_secs(30));
        Self { span, since: Instant::now(), current: HashSet::new(), previous: HashSet::new() }
    }

    /// Returns whether an ID is new.
    fn insert(&mut self, id: &str) -> bool {
        if self.since.elapsed() > self.span {
            self.previous = std::mem::take(&mut self.current);
            self.since = Instant::now();
        }
        !self.previous.contains(id) && self.current.insert(id.to_owned())
    }
}
