//! [`Row`]: what the revert of a bucket does with one key.

use cmd_base::output::{Block, Columns};
use serde_json::{Value, json};

pub(super) struct Row {
    pub(super) key: String,
    pub(super) action: Action,
    /// The last revision when the plan was made, which is the condition of the write.
    pub(super) revision: u64,
    /// The revision at the chosen time.
    pub(super) earlier_revision: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Restore,
    Delete,
    /// The key already has its earlier state.
    Keep,
    Leave(Reason),
    /// The write got no response.
    Unknown,
}

/// Why a key is not reverted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reason {
    HistoryLimit,
    Purged,
    Expired,
    Removed,
    BucketNewer,
    ChangedMeanwhile,
    Rejected,
    NotReached,
}

impl Action {
    pub(super) fn is_write(self) -> bool {
        matches!(self, Self::Restore | Self::Delete)
    }

    pub(super) fn reason(self) -> Option<Reason> {
        if let Self::Leave(reason) = self { Some(reason) } else { None }
    }

    fn code(self) -> &'static str {
        match self {
            Self::Restore => "restore",
            Self::Delete => "delete",
            Self::Keep => "keep",
            Self::Leave(_) => "leave",
            Self::Unknown => "unknown",
        }
    }
}

impl Reason {
    pub(super) fn text(self) -> &'static str {
        match self {
            Self::HistoryLimit => "later revisions fill the history",
            Self::Purged => "a purge or an expiry has removed the history",
            Self::Expired => "earlier revisions may have expired",
            Self::Removed => "earlier revisions may have been removed",
            Self::BucketNewer => "the bucket was created later",
            Self::ChangedMeanwhile => "changed since this command began",
            Self::Rejected => "the write was rejected",
            Self::NotReached => "this command ended early",
        }
    }

    fn code(self) -> &'static str {
        match self {
            Self::HistoryLimit => "history-limit",
            Self::Purged => "purged",
            Self::Expired => "expired",
            Self::Removed => "removed",
            Self::BucketNewer => "bucket-newer",
            Self::ChangedMeanwhile => "changed-meanwhile",
            Self::Rejected => "rejected",
            Self::NotReached => "not-reached",
        }
    }
}

impl Row {
    pub(super) fn to_json(&self) -> Value {
        json!({
            "key": self.key,
            "action": self.action.code(),
            "reason": self.action.reason().map(Reason::code),
            "revision": self.revision,
            "earlier_revision": self.earlier_revision,
        })
    }
}

pub(super) fn table(rows: &[&Row]) -> Block {
    Columns::of(rows)
        .text("Key", |row| &row.key)
        .text("Action", |row| row.action.code())
        .number("Revision", |row| row.revision.to_string())
        .number("Earlier Revision", |row| row.earlier_revision.map_or_else(String::new, |it| it.to_string()))
        .text("Reason", |row| row.action.reason().map_or("", Reason::text))
        .untitled()
}
