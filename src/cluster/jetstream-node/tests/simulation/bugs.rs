//! Known bugs that are put back one at a time, to prove that the simulation finds them.
//!
//! Each is found by its recorded seed. When a change of the cores has moved it, the test searches all short seeds
//! and prints the one to record.

use raft_group::Bug;

use crate::trials::FIRST_TRIAL_SEED;
use crate::{SEEDS, attempt, side_by_side};

/// A bug, a seed that finds it, and the violations of which one must result. Two more do no harm that clients see here, and are
/// found by the simulation of `raft-group`.
const BUGS: [(Bug, u64, &[&str]); 40] = [
    (Bug::RespondsBeforeSync, 0, &["before its sync"]),
    (Bug::VoteNotStored, 0, &["vote before its sync"]),
    (Bug::CommitNotStored, 0, &["no quorum knows"]),
    (Bug::DistrustIgnored, 16, &["should be in doubt"]),
    (Bug::OfflineLeaderIgnored, 1, &["too late"]),
    (Bug::ReadsWithoutQuorum, 28, &["a read of key"]),
    (Bug::ServesBeforeOwnTerm, 3, &["is lost", "assigned twice", "is back"]),
    (Bug::ServesBeforeReport, 0, &["before it is placed"]),
    (Bug::JointStateKept, 0, &["too late"]),
    (Bug::ReportsTooEarly, 0, &["no quorum knows"]),
    (Bug::CompactsBeyondSnapshot, 3, &["doubt without a cause"]),
    (Bug::ClosingNotStored, 16, &["closing is reported before", "that it has closed"]),
    (Bug::BootstrapsWithoutClosing, 16, &["is still open"]),
    (Bug::ShortestLogBootstraps, 25, &["is lost", "assigned twice"]),
    (Bug::TailNotApplied, 26, &["is lost", "assigned twice"]),
    (Bug::ServesWithoutQuorum, 72, &["without a quorum"]),
    (Bug::DeletesBeforeReport, 6, &["without evidence"]),
    (Bug::OlderMetadataFollowed, 1, &["older metadata"]),
    (Bug::CompactsBeforeSnapshotIsDurable, 5, &["doubt without a cause"]),
    (Bug::IdsNotInSnapshot, 17, &["stored twice"]),
    (Bug::ConsumersNotInSnapshot, 0, &["replicas differ", "consumer is lost"]),
    (Bug::AcknowledgementsNotApplied, 0, &["is forgotten"]),
    (Bug::ExpiresByOwnClock, 12, &["replicas differ"]),
    (Bug::UnknownFilesDeleted, 29, &["without evidence"]),
    (Bug::LeavingReplicaDeleted, 6, &["without evidence"]),
    (Bug::DeletedStreamRuns, 74, &["keeps running"]),
    (Bug::ConsumerAddedInEarlierRole, 29, &["consumer is lost"]),
    (Bug::PositionZeroIsNoState, 10, &["is not delivered by d"]),
    (Bug::SuccessorTakesAllCopies, 4, &["stored twice"]),
    (Bug::SuccessorOvertakes, 8, &["reorders messages"]),
    (Bug::HandOverEndsEarly, 38, &["acknowledgements after a step-down"]),
    (Bug::InterimLeaderOverlooked, 1, &["shares its subjects with a later"]),
    (Bug::SuccessorNotAwaited, 44, &["acknowledgements after a step-down"]),
    (Bug::LostPullsForgotten, 1, &["silent worker"]),
    (Bug::RedeliversBeforeCommit, FIRST_TRIAL_SEED + 5, &["before its commit"]),
    (Bug::ConsumersNotKept, 25, &["consumer is lost"]),
    (Bug::FailedOpenForgetsLogs, 4, &["forgets its logs"]),
    (Bug::HangingLeaderKeepsClaims, 2, &["while the leader hangs"]),
    (Bug::ClockJumpFollowed, 15, &["the jump of one clock"]),
    (Bug::OldImageTrusted, 56, &["should be in doubt"]),
];

#[test]
fn every_known_bug_is_found() {
    let bugs: Vec<_> = BUGS.iter().filter(|(bug, ..)| test_size::is_chosen(&format!("{bug:?}"))).collect();
    assert!(!bugs.is_empty(), "TEST_ONLY names no known bug");
    let found = side_by_side(0..bugs.len() as u64, |place| {
        let (bug, recorded, symptoms) = *bugs[place as usize];
        let fails_with = |seed| {
            Bug::put_back(Some(bug));
            attempt(seed, false).is_err_and(|violation| symptoms.iter().any(|symptom| violation.contains(symptom)))
        };
        let first = if recorded < FIRST_TRIAL_SEED { 0 } else { FIRST_TRIAL_SEED };
        let seed = [recorded].into_iter().chain(first..first + SEEDS).find(|seed| fails_with(*seed));
        if seed != Some(recorded) {
            eprintln!("{bug:?} is found by seed {seed:?}");
        }
        seed
    });
    let missed: Vec<_> =
        bugs.iter().zip(found.values()).filter(|(_, seed)| seed.is_none()).map(|(it, _)| it.0).collect();
    assert!(missed.is_empty(), "not found: {missed:?}");
}
