//! Failures that only their text tells apart. This module writes and recognises those texts.
//!
//! nats-server and older releases send the same bytes, so none of them can be reworded.

use crate::api_error::ApiError;
use crate::error_code::ErrorCode;

/// The causes of error 10077 on which somebody decides. All others are faults of a disk or a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreFailure {
    MaxMsgs,
    MaxBytes,
    MaxMsgsPerSubject,
    TooLarge,
    /// The next leader may still store the message.
    LeaderStopped,
}

impl StoreFailure {
    const ALL: [Self; 5] =
        [Self::MaxMsgs, Self::MaxBytes, Self::MaxMsgsPerSubject, Self::TooLarge, Self::LeaderStopped];

    const fn text(self) -> &'static str {
        match self {
            Self::MaxMsgs => "maximum messages exceeded",
            Self::MaxBytes => "maximum bytes exceeded",
            Self::MaxMsgsPerSubject => "maximum messages per subject exceeded",
            Self::TooLarge => "message too large",
            Self::LeaderStopped => "the stream leader has stopped after a fault; the message may or may not be stored",
        }
    }

    pub fn error(self) -> ApiError {
        ErrorCode::StreamStoreFailed.because(self.text())
    }
}

impl ApiError {
    pub fn store_failure(&self) -> Option<StoreFailure> {
        let found = StoreFailure::ALL.into_iter().find(|failure| self.description == failure.text());
        found.filter(|_| self.is(ErrorCode::StreamStoreFailed))
    }

    /// Whether a message may be stored although its publisher got this error: a disk or a leader has failed, and no limit was the cause.
    pub fn leaves_outcome_open(&self) -> bool {
        self.is(ErrorCode::StreamStoreFailed)
            && matches!(self.store_failure(), None | Some(StoreFailure::LeaderStopped))
    }
}

/// The causes of error 10005 whose remedies differ. One error can have both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlacementFailure {
    NoSuitablePeers,
    /// A server has reached its limit of Raft groups.
    TooManyGroups,
}

impl PlacementFailure {
    /// The words of the description that identify it.
    pub const fn words(self) -> &'static str {
        match self {
            Self::NoSuitablePeers => "no suitable peers",
            Self::TooManyGroups => "miscellaneous",
        }
    }

    pub fn is_cause_of(self, error: &ApiError) -> bool {
        error.is(ErrorCode::ClusterNoPeers) && error.description.contains(self.words())
    }
}

/// Why a dead letter was not copied, as far as the remedies differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopyFailure {
    NoStorage,
    SubjectTaken,
    DiedTooOften,
    TooLarge,
}

const SUBJECT_TAKEN: &str = "the target already has a message on";
const DIED_TOO_OFTEN: &str = "times, and is not copied again";
const TOO_LARGE: &str = "bytes, and max_payload is";

impl CopyFailure {
    pub fn subject_taken(subject: &str, problem: &str) -> String {
        format!("{SUBJECT_TAKEN} {subject}, but {problem}")
    }

    pub fn died_too_often(seq: u64, deaths: u64) -> String {
        format!("message {seq} has been a dead letter {deaths} {DIED_TOO_OFTEN}")
    }

    pub fn too_large(seq: u64, len: usize, payload_max: usize) -> String {
        format!("the copy of message {seq} has {len} {TOO_LARGE} {payload_max}")
    }

    /// Recognises the `last_error` of a consumer.
    pub fn of(text: &str) -> Option<Self> {
        let no_storage = [
            ErrorCode::AccountResourcesExceeded,
            ErrorCode::InsufficientResources,
            ErrorCode::MemoryResourcesExceeded,
            ErrorCode::StorageResourcesExceeded,
        ];
        if no_storage.into_iter().any(|code| text.contains(&code.error().description)) {
            return Some(Self::NoStorage);
        }
        let parts =
            [(SUBJECT_TAKEN, Self::SubjectTaken), (DIED_TOO_OFTEN, Self::DiedTooOften), (TOO_LARGE, Self::TooLarge)];
        parts.into_iter().find(|(part, _)| text.contains(part)).map(|(_, failure)| failure)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_store_failures_of_older_servers_are_recognised() {
        let stopped = "the stream leader has stopped after a fault; the message may or may not be stored";
        for (text, failure, is_open) in [
            ("maximum messages exceeded", Some(StoreFailure::MaxMsgs), false),
            ("maximum bytes exceeded", Some(StoreFailure::MaxBytes), false),
            ("maximum messages per subject exceeded", Some(StoreFailure::MaxMsgsPerSubject), false),
            ("message too large", Some(StoreFailure::TooLarge), false),
            (stopped, Some(StoreFailure::LeaderStopped), true),
            ("cannot write /data/one per subject/1.blk", None, true),
        ] {
            let error = ErrorCode::StreamStoreFailed.because(text);
            assert_eq!((error.store_failure(), error.leaves_outcome_open()), (failure, is_open), "{text}");
        }
    }

    #[test]
    fn the_placement_failures_of_other_servers_are_recognised() {
        for (reason, has_too_many) in [("peer offline", false), ("miscellaneous issue", true)] {
            let error = ErrorCode::ClusterNoPeers.because(format!("no suitable peers for placement, {reason}"));
            assert!(PlacementFailure::NoSuitablePeers.is_cause_of(&error));
            assert_eq!(PlacementFailure::TooManyGroups.is_cause_of(&error), has_too_many);
        }
    }

    #[test]
    fn the_copy_failures_of_older_servers_are_recognised() {
        for (text, failure) in [
            ("the stream D rejects the copy: resource limits exceeded for account", Some(CopyFailure::NoStorage)),
            ("the stream D rejects the copy: insufficient resources", Some(CopyFailure::NoStorage)),
            ("the target already has a message on a, but it is not the copy", Some(CopyFailure::SubjectTaken)),
            ("message 1 has been a dead letter 3 times, and is not copied again", Some(CopyFailure::DiedTooOften)),
            ("the copy of message 1 has 9 bytes, and max_payload is 8", Some(CopyFailure::TooLarge)),
            ("no stream listens on $DLQ.max_payload.c.*", None),
        ] {
            assert_eq!(CopyFailure::of(text), failure, "{text}");
        }
    }
}
