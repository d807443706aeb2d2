//! `nats-rs kv revert --to`: returns all keys of a bucket to their state at an earlier time.

use std::collections::BTreeMap;
use std::pin::pin;

use client::{JetStream, KeyValue, KeyValueScope};
use clock::{Clock, Timestamp};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::plan::{Plan, listed};
use cmd_base::quantity::counted;
use cmd_base::question::Question;
use futures_util::FutureExt;
use futures_util::future::{join_all, try_join_all};

use super::history::{Changes, History};
use super::key;
use super::row::{Action, Reason, Row, table};

/// The keys whose requests are under way together. Only their values are in memory.
const KEYS_AT_ONCE_MAX: u64 = 32;
/// Fewer keys are taken if their values would exceed this on average, or requests would time out on a slow line.
const BYTES_AT_ONCE_MAX: u64 = 128 * 1024;

pub(super) async fn run(
    name: &str,
    time: Timestamp,
    guard: Guard,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    if time > Clock::real().wall() {
        return Err(CommandError::usage(format!("{time} is in the future")).hint("a time without a zone is UTC"));
    }
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, name).await?;
    let refuse = |fact: &str| CommandError::message(CommandErrorKind::Refused, format!("the bucket {name} {fact}"));
    if bucket.info().config.mirror.is_some() {
        return Err(refuse("is a mirror").hint("revert the bucket that it mirrors"));
    }
    if bucket.info().config.sealed {
        return Err(refuse("is sealed"));
    }
    let mut changes = read_changes(&jetstream, &bucket, time).await?;
    let plan = plan(&changes);
    let question = Question::of_ours(format!("Revert the bucket {name} to {time}?"));
    let has_writes = changes.rows.iter().any(|row| row.action.is_write());
    let mut written = Ok(());
    if has_writes && plan.is_approved(guard, question, invocation).await? {
        // The revisions of the plan would mean other entries in a new bucket.
        if KeyValue::open(&jetstream, name).await?.info().created != bucket.info().created {
            return Err(refuse("was created again after the plan was made"));
        }
        written = write(&bucket, &mut changes.rows, invocation).await;
    }
    if let Some(warning) = loss_warning(&changes) {
        incomplete::warn(&warning);
    }

    let mut report = summary(name, time, &changes, guard);
    if invocation.output.is_table() {
        let shown: Vec<&Row> = changes.rows.iter().filter(|row| guard.is_dry() || !row.action.is_write()).collect();
        if !shown.is_empty() {
            invocation.output.blocks(&[table(&shown)])?;
        }
    } else {
        report = report.with("keys", changes.rows.iter().map(Row::to_json).collect::<Vec<_>>());
    }
    plan.report(report, invocation)?;
    written.and_then(|()| check_complete(&changes, time))
}

async fn read_changes(jetstream: &JetStream, bucket: &KeyValue, time: Timestamp) -> Result<Changes, CommandError> {
    let info = bucket.info();
    let mut history = History::new(info, time);
    let mut watch = bucket.watch(&[], KeyValueScope::History, true).await?;
    while let Some(entry) = watch.next_present().await? {
        history.add(entry);
    }
    watch.close().await;
    // The reader may run on a replica that lacks the latest writes, which are those to undo.
    if history.last_revision() < info.state.last_seq {
        let request = client::next_from(history.last_revision() + 1, &format!("$KV.{}.>", bucket.name()));
        if jetstream.message(&info.config.name, &request).await?.is_some_and(|next| next.seq <= info.state.last_seq) {
            let text = "the history was read from a replica that is behind; nothing was changed";
            return Err(CommandError::message(CommandErrorKind::Unavailable, text).hint("repeat the command"));
        }
    }
    let mut changes = history.into_changes(Clock::real().wall());
    for rows in changes.rows.chunks_mut(keys_at_once(bucket)) {
        try_join_all(rows.iter_mut().map(|row| key::compare(bucket, row))).await?;
    }
    changes.rows.retain(|row| row.action != Action::Keep);
    Ok(changes)
}

fn keys_at_once(bucket: &KeyValue) -> usize {
    let state = &bucket.info().state;
    let average_bytes = (state.bytes / state.messages.max(1)).max(1);
    usize::try_from((BYTES_AT_ONCE_MAX / average_bytes).clamp(1, KEYS_AT_ONCE_MAX)).expect("it is small")
}

fn plan(changes: &Changes) -> Plan {
    let keys = |action| changes.rows.iter().filter(move |row| row.action == action).map(|row| row.key.as_str());
    let mut plan = Plan::default();
    for (action, verb) in [(Action::Restore, "restore the earlier value of"), (Action::Delete, "delete")] {
        let count = keys(action).count() as u64;
        if count > 0 {
            plan.step(format!("{verb} {}: {}", counted(count, "key"), listed(keys(action))));
        }
    }
    let mut left = BTreeMap::<Reason, u64>::new();
    for reason in changes.rows.iter().filter_map(|row| row.action.reason()) {
        *left.entry(reason).or_default() += 1;
    }
    for (reason, count) in left {
        let names = listed(keys(Action::Leave(reason)));
        plan.step(format!("leave {} alone ({}): {names}", counted(count, "key"), reason.text()));
    }
    if let Some(warning) = loss_warning(changes) {
        plan.warn(warning);
    }
    let is_new = |row: &Row| row.action == Action::Delete && row.earlier_revision.is_none();
    if changes.has_gaps && changes.rows.iter().any(is_new) {
        plan.warn(
            "if the bucket was compacted, purged as a stream or edited since then, an older key can look new; \
             the values of deleted keys stay in their history",
        );
    }
    plan
}

fn loss_warning(changes: &Changes) -> Option<String> {
    // The full history of one key does not prove that no other key has lost revisions.
    let cause = changes.loss.map(Reason::text).or(changes.has_gaps.then_some("some earlier revisions are gone"))?;
    Some(format!("{cause}; a key without any revision is neither listed nor restored"))
}

/// Continues after a rejected write. After any other error or a signal, it only awaits the requests that are under way.
async fn write(bucket: &KeyValue, rows: &mut [Row], invocation: &Invocation) -> Result<(), CommandError> {
    let mut rows: Vec<&mut Row> = rows.iter_mut().filter(|row| row.action.is_write()).collect();
    let progress = invocation.progress(true);
    let bar = progress.bar("Reverting", rows.len() as u64);
    let mut interrupted = pin!(invocation.interrupted());
    let mut stop = None;
    let mut rejection = None;
    for rows in rows.chunks_mut(keys_at_once(bucket)) {
        stop = stop.or_else(|| interrupted.as_mut().now_or_never().map(CommandError::interrupted));
        if stop.is_some() {
            for row in rows {
                row.action = Action::Leave(Reason::NotReached);
            }
            continue;
        }
        let results = join_all(rows.iter_mut().map(|row| key::revert(bucket, row))).await;
        for (row, result) in rows.iter().zip(results) {
            let Err(error) = result.map_err(CommandError::from) else { continue };
            let text = format!("the key {}: {}", row.key, error.summary());
            if row.action == Action::Leave(Reason::Rejected) {
                rejection.get_or_insert(CommandError::message(CommandErrorKind::Partial, text));
            } else {
                let hint = "repeat the command with the time that it has printed; it skips the keys that are reverted";
                stop.get_or_insert(CommandError::message(error.kind(), text).hint(hint));
            }
        }
        bar.inc(rows.len() as u64);
    }
    progress.clear();
    stop.or(rejection).map_or(Ok(()), Err)
}

fn summary(name: &str, time: Timestamp, changes: &Changes, guard: Guard) -> ChangeReport {
    let count = |action| changes.rows.iter().filter(|row| row.action == action).count();
    let [restored, deleted, unknown] = [Action::Restore, Action::Delete, Action::Unknown].map(count);
    let left = changes.rows.len() - restored - deleted - unknown;
    let unchanged = changes.key_count - changes.rows.len();
    let doubt = if unknown > 0 { format!(", {unknown} with an unknown outcome") } else { String::new() };
    let sentence = format!(
        "reverted {} of the bucket {name} to {time}: \
         {restored} restored, {deleted} deleted, {unchanged} unchanged, {left} left alone{doubt}",
        counted((restored + deleted) as u64, "key"),
    );
    ChangeReport::new("revert", guard.is_dry(), sentence)
        .with("bucket", name)
        .with("to", time.to_string())
        .with("restored", restored)
        .with("deleted", deleted)
        .with("unchanged", unchanged)
        .with("left_alone", left)
        .with("unknown", unknown)
}

fn check_complete(changes: &Changes, time: Timestamp) -> Result<(), CommandError> {
    let left: Vec<&str> = changes.rows.iter().filter(|row| !row.action.is_write()).map(|row| &*row.key).collect();
    let text = if !left.is_empty() {
        format!("{} cannot be reverted: {}", counted(left.len() as u64, "key"), listed(left))
    } else if changes.loss.is_some() && !changes.reaches_back {
        format!("the history of the bucket does not reach back to {time}")
    } else {
        return Ok(());
    };
    Err(CommandError::message(CommandErrorKind::Partial, text)
        .hint("'nats-rs kv history' shows the remaining values of a key; older ones are only in a backup"))
}
