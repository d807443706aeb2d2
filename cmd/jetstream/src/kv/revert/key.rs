//! The requests that compare one key with its earlier revision, and that revert it.

use std::time::Duration;

use client::{Error, KeyValue, KeyValueEntry};
use clock::{Clock, Timestamp};
use jetstream_api::headers::{MessageTtl, parse_ttl};
use jetstream_api::key_value::Operation;

use super::row::{Action, Reason, Row};

/// A restored value expires a little later than its original. A repeated revert must not take that for a change.
const EXPIRY_TOLERANCE: Duration = Duration::from_secs(5);

/// Drops a planned write that would change nothing.
pub(super) async fn compare(bucket: &KeyValue, row: &mut Row) -> Result<(), Error> {
    if row.action != Action::Restore {
        return Ok(());
    }
    let earlier = bucket.entry(&row.key, row.earlier_revision).await?;
    let latest = bucket.entry(&row.key, Some(row.revision)).await?;
    row.action = match earlier.zip(latest) {
        Some((earlier, latest)) if is_equivalent(&earlier, &latest) => Action::Keep,
        Some(_) => Action::Restore,
        None => Action::Leave(Reason::ChangedMeanwhile),
    };
    Ok(())
}

/// Performs the planned write, unless the key has changed. Also after an error, the row has the outcome.
pub(super) async fn revert(bucket: &KeyValue, row: &mut Row) -> Result<(), Error> {
    let planned = std::mem::replace(&mut row.action, Action::Leave(Reason::NotReached));
    let revision = if planned == Action::Restore { row.earlier_revision } else { Some(row.revision) };
    let Some(mut entry) = bucket.entry(&row.key, revision).await? else {
        row.action = Action::Leave(Reason::ChangedMeanwhile);
        return Ok(());
    };
    if planned == Action::Delete {
        entry.operation = Operation::Delete;
    } else if let Some(expiry) = expiry(&entry) {
        entry.ttl = Some(format!("{}s", expiry.since(Clock::real().wall()).as_secs() + 1));
    }
    let written = bucket.store_if(&entry, Some(row.revision)).await;
    row.action = match &written {
        Ok(Some(_)) => planned,
        Ok(None) => Action::Leave(Reason::ChangedMeanwhile),
        Err(Error::Api { error }) if !error.leaves_outcome_open() => Action::Leave(Reason::Rejected),
        Err(_) => Action::Unknown,
    };
    written.map(drop)
}

fn is_equivalent(earlier: &KeyValueEntry, latest: &KeyValueEntry) -> bool {
    let has_same_life = match expiry(earlier).zip(expiry(latest)) {
        Some((one, other)) => one.max(other).since(one.min(other)) <= EXPIRY_TOLERANCE,
        None => earlier.ttl == latest.ttl,
    };
    latest.operation == Operation::Put && earlier.value == latest.value && has_same_life
}

fn expiry(entry: &KeyValueEntry) -> Option<Timestamp> {
    match parse_ttl(entry.ttl.as_deref()?).ok()? {
        MessageTtl::After(ttl) => Some(entry.created + ttl),
        MessageTtl::Unset | MessageTtl::Never => None,
    }
}
