//! [`Reconciler`]: decides how the streams of this server start, change and end, so that they match the cluster metadata.
//!
//! It works by name, since a deleted stream and its successor share a directory. The caller runs rounds:
//!
//! 1. [`Reconciler::plan`] returns the names that need attention.
//! 2. For each name, [`Reconciler::begin`] returns a [`Reconciliation`]. The caller performs its [`Action`]s in order, and passes it
//!    to [`Reconciler::finish`]. Names are independent, so it may handle many side by side, and take any time for an action.
//! 3. [`Reconciler::finish_round`] returns what is left to clean up.
//!
//! A name under which no stream runs, although one should or has files, is [`Idle`]:
//!
//! | state | entered when | reconciled again |
//! |---|---|---|
//! | `Faulty` | an action fails, or a fault ends the replica | every 5 s |
//! | `WithoutAccount` | its account has no JetStream here | every 5 s, and when the account opens |
//! | `Kept` | a leafnode would start, move or delete it, and its account has not logged in to the hub | every 5 s, and after the login |
//! | `BelowLevel` | it needs a replica, and the cluster is below the required format level | every 5 s, and when the level rises |
//! | `Undecided` | the inventories of nats-servers have not chosen a replica | every 5 s, and when one arrives |
//! | `Offered` | the files are offered for adoption | every 5 s, and on the response |
//! | `OfferFailed` | `Offered`, and the cluster was not available, or the account has not logged in to the hub | within 5 s, with a new offer |
//! | `Refused` | `Offered`, and the cluster has refused | at once; it becomes an `Orphan` |
//! | `Orphan` | the metadata neither assigns nor deletes the files | only when the metadata changes |
//!
//! Each of them is also reconciled when the metadata changes under its name, and ends when a stream runs or the files are gone.

mod action;
mod reconciliation;
mod reservations;
mod take_over;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use jetstream_api::{ApiError, ErrorCode};
use jetstream_meta::{ClusterMetadata, FileAction, Phase, StoredStream, StreamRecord, StreamReport};
use level::Level;
use raft_group::{ServerId, StreamId};

use crate::{Event, StreamName};
pub use action::{Action, LocalState, RunningStream, creation_report};
pub use reconciliation::Reconciliation;
use reservations::Reservations;
pub use take_over::{ChosenConsumers, MemoryStream, TakeOver};

/// Why the hub cannot use a stream of a leafnode.
pub const WITHOUT_HUB_LOGIN: &str = "its account has not logged in to the hub";

/// How often streams that could not start are tried again, and lost quorums are looked for.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// How long a server that was away waits for the latest metadata.
const CATCH_UP_WAIT_MAX: Duration = Duration::from_secs(5);

/// The revision of the metadata in the last server heartbeat of another server.
#[derive(Clone, Copy, Debug)]
pub struct AnnouncedRevision {
    pub revision: u64,
    pub is_live: bool,
    /// A server of another JetStream cluster can be linked, but is never live.
    pub is_linked: bool,
}

/// How long the files of new replicas may wait for their sync. Their log rebuilds them after a crash.
pub const COMMIT_DELAY: Duration = Duration::from_millis(50);

/// Why no stream runs under a name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Idle {
    /// The metadata assigns a stream to this server, and it cannot run for this reason.
    Faulty(String),
    /// The same while its account has no JetStream here.
    WithoutAccount,
    /// This leafnode does not follow the metadata, because the account has not logged in to the hub. The files stay. A stream that is
    /// to be moved to another cluster keeps running.
    Kept,
    /// The stream needs a replica here, and the cluster is below [`Level::REQUIRED`]. One that is standalone so far keeps running.
    BelowLevel,
    /// It is a stream of a nats-server, and the servers have not chosen the replica from which it continues.
    Undecided,
    /// The files were offered to the cluster, which has not responded since this time.
    Offered(Moment),
    /// The cluster was not available for the offer, which is repeated.
    OfferFailed,
    /// The cluster has refused the offer for this reason.
    Refused(String),
    /// The files stay and do not run, for this reason.
    Orphan(String),
}

/// Decides about the streams of one server.
#[derive(Debug, Default)]
pub struct Reconciler {
    has_metadata: bool,
    /// Whether every stream of the first metadata was started or has its reason in `idle`.
    has_started: bool,
    /// Whether this server is new in the cluster, and the streams on its disk are not adopted or refused yet.
    is_adopting: bool,
    work: Work,
    /// The metadata of the last round.
    metadata: Arc<ClusterMetadata>,
    idle: BTreeMap<StreamName, Idle>,
    /// The names that are being reconciled.
    in_progress: BTreeMap<StreamName, Deferred>,
    /// The streams of the metadata that have run in this process. One in memory is lost if its account loses JetStream.
    have_run: BTreeSet<StreamId>,
    reservations: Reservations,
    waits_until: Option<Moment>,
    retry_at: Moment,
    /// This server, during a round that looks for stale logs.
    seeks_stale_logs: Option<ServerId>,
}

/// The inputs for a name that have come during its reconciliation. They take effect after it, or its outcome would overwrite them.
#[derive(Debug, Default)]
struct Deferred {
    offer_response: Option<Result<(), ApiError>>,
    has_failed: bool,
}

/// Each set has an element at most once, so the streams and accounts bound it.
#[derive(Debug, Default)]
struct Work {
    streams: BTreeSet<StreamId>,
    names: BTreeSet<StreamName>,
    accounts: BTreeSet<String>,
}

/// What the caller does in one round.
#[derive(Debug)]
pub struct ReconcileRound {
    /// Whether to call [`QuorumWatch::review`](crate::QuorumWatch::review).
    pub reviews_quorums: bool,
    /// The reports to send to the meta leader.
    pub reports: Vec<(StreamId, StreamReport)>,
    pub names: Vec<StreamName>,
}

/// What the caller does after a round.
#[derive(Debug)]
pub struct RoundEnd {
    /// The logs to remove; `None` if this round does not look for any.
    ///
    /// They go after the names are reconciled. A power failure can leave a new replica with unreadable metadata, and then only its log
    /// shows that the files are not those of the next stream of the name.
    pub stale_logs: Option<StaleLogs>,
    /// Whether to call [`Storage::end_adoption`](crate::Storage::end_adoption).
    pub has_adoption_ended: bool,
}

/// The streams that were dropped, perhaps while this server was away. No name leads to their Raft logs and closed groups.
#[derive(Debug)]
pub struct StaleLogs {
    metadata: Arc<ClusterMetadata>,
    own: ServerId,
    /// The names whose files may still need them.
    faulty: BTreeSet<StreamName>,
}

impl Idle {
    fn is_being_adopted(&self) -> bool {
        matches!(self, Self::Undecided | Self::Offered(_) | Self::OfferFailed)
    }
}

impl StaleLogs {
    /// Whether the logs of this stream that no runner has taken are removed.
    pub fn contains(&self, stream: StreamId) -> bool {
        let dropped = self.metadata.dropped(stream).filter(|dropped| dropped.releases(self.own));
        dropped.is_some_and(|dropped| !self.faulty.contains(&(Arc::clone(&dropped.account), dropped.name.clone())))
    }
}

/// Inputs.
impl Reconciler {
    /// Takes the result of [`Storage::begin_adoption`](crate::Storage::begin_adoption).
    pub fn handle_start(&mut self, is_adopting: bool) {
        debug_assert!(!self.has_started, "the first round depends on it");
        self.is_adopting = is_adopting;
    }

    /// Notes that metadata was published in which these streams have changed.
    pub fn handle_metadata(&mut self, changed: impl IntoIterator<Item = StreamId>) {
        self.has_metadata = true;
        self.work.streams.extend(changed);
    }

    /// Notes that an account has got or lost JetStream.
    pub fn handle_account(&mut self, account: &str) {
        self.work.accounts.insert(account.to_owned());
    }

    /// Queues a name for the next round.
    pub fn revisit(&mut self, name: StreamName) {
        self.work.names.insert(name);
    }

    /// Takes an event of the stream that ran under a name. `is_retired`: see [`retires`].
    pub fn handle_event(&mut self, name: StreamName, event: &Event, is_retired: bool) {
        match event {
            Event::LeftGroup => self.revisit(name),
            // The name of a retired stream may belong to another one by now.
            Event::Failed if !is_retired => self.handle_stream_failure(name),
            Event::Failed | Event::Leading | Event::LostQuorum | Event::Report(..) => {}
        }
    }

    /// The next retry opens the stream again.
    fn handle_stream_failure(&mut self, name: StreamName) {
        if let Some(deferred) = self.in_progress.get_mut(&name) {
            deferred.has_failed = true;
            return;
        }
        self.idle.insert(name, Idle::Faulty("its replica has stopped after a fault".to_owned()));
    }

    /// Returns the record under which server `own` may begin to receive the backup of a stream. The caller continues with
    /// [`Self::begin_restore`], and reports [`StreamReport::Failed`] if any step fails.
    ///
    /// Returns `None` if the name was deleted since the request has reserved it. It may be reserved for another restore by now, and a
    /// request that went by the name alone would put its messages under the other one's configuration. So the record must be the one
    /// of [`RequestState::reserved_stream`](crate::RequestState::reserved_stream).
    pub fn take_reservation(
        &mut self,
        metadata: &ClusterMetadata,
        own: ServerId,
        (account, stream): (&str, &str),
        reserved: Option<StreamId>,
    ) -> Option<Arc<StreamRecord>> {
        let record = metadata.find(account, stream).filter(|record| reserved == Some(record.id))?;
        self.reservations.take(record, own).then(|| Arc::clone(record))
    }

    /// Takes the response to an [`Action::Offer`].
    pub fn handle_offer_response(&mut self, name: StreamName, response: Result<(), ApiError>) {
        if let Some(deferred) = self.in_progress.get_mut(&name) {
            deferred.offer_response = Some(response);
            return;
        }
        if let (Err(error), Some(idle @ Idle::Offered(_))) = (response, self.idle.get_mut(&name)) {
            if error.is(ErrorCode::ClusterNotAvail) {
                *idle = Idle::OfferFailed;
                return;
            }
            *idle = Idle::Refused(error.description);
        }
        self.revisit(name);
    }
}

/// Rounds.
impl Reconciler {
    /// Whether any metadata was published. No round runs before that.
    pub fn has_metadata(&self) -> bool {
        self.has_metadata
    }

    /// Whether a round is due now. Otherwise the next one is due at [`Self::next_retry`].
    pub fn has_work(&self) -> bool {
        let Work { streams, names, accounts } = &self.work;
        self.has_metadata && !(self.has_started && streams.is_empty() && names.is_empty() && accounts.is_empty())
    }

    /// Returns when idle names are tried again, or a reservation is given back.
    pub fn next_retry(&self) -> Moment {
        self.reservations.deadlines().fold(self.retry_at, Moment::min)
    }

    /// Whether the first round must wait, given what the `others` have announced.
    ///
    /// A server that was away starts from the metadata on its disk. A standalone stream that was deleted meanwhile would serve
    /// again, and acknowledge messages that are deleted with it a moment later. The wait is bounded, because the newer metadata
    /// may never arrive while the meta group has no quorum.
    ///
    /// After a rescue, the other servers are not live until this one has joined their new cluster, but they count too. Servers
    /// that return together would otherwise form the old quorum of a stream again, and acknowledge messages that it loses.
    pub fn waits_for_metadata(
        &mut self,
        metadata: &ClusterMetadata,
        others: &[AnnouncedRevision],
        now: Moment,
    ) -> bool {
        let is_newer = |other: &AnnouncedRevision| {
            (other.is_live && other.revision > metadata.revision())
                || (other.is_linked && metadata.may_be_rescued_as(other.revision))
        };
        !self.has_started
            && now < *self.waits_until.get_or_insert(now + CATCH_UP_WAIT_MAX)
            && others.iter().any(is_newer)
    }

    /// Begins a round on server `own`. `metadata` has all changes that [`Self::handle_metadata`] has got.
    ///
    /// `running` returns the name under which a stream runs. `found` are the names on disk, and while the server
    /// [adopts](Self::is_adopting), those of [`TakeOver::memory_stream_names`]; they are needed only until [`Self::has_started`].
    pub fn plan(
        &mut self,
        own: ServerId,
        now: Moment,
        metadata: Arc<ClusterMetadata>,
        running: impl Fn(StreamId) -> Option<StreamName>,
        found: Vec<StreamName>,
    ) -> ReconcileRound {
        assert!(self.has_metadata, "without metadata, all files would look unknown");
        let work = std::mem::take(&mut self.work);
        let last = std::mem::replace(&mut self.metadata, metadata);
        let metadata = &self.metadata;
        let mut names = work.names;
        // The metadata may be newer than the list of changes, so a stream may be in neither this metadata nor the last one.
        names.extend(work.streams.iter().copied().filter_map(running));
        for deleted in work.streams.iter().filter(|id| metadata.stream(**id).is_none()) {
            self.have_run.remove(deleted);
        }
        self.reservations.follow(metadata, &work.streams, own, now);
        let changed = work.streams.iter().filter_map(|id| metadata.stream(*id).or_else(|| last.stream(*id)));
        for record in changed.chain(work.accounts.iter().flat_map(|account| metadata.streams_of(account))) {
            let is_involved = |it: &ClusterMetadata| it.stream(record.id).is_some_and(|it| may_have_data(it, own));
            let name = name_of(record);
            if is_involved(metadata) || is_involved(&last) || self.idle.contains_key(&name) {
                names.insert(name);
            }
        }
        // A stream that came and went between two metadata may have been this server's before its log was lost.
        if work.streams.iter().any(|id| metadata.stream(*id).is_none() && last.stream(*id).is_none()) {
            names.extend(self.idle.keys().cloned());
        }
        if !self.has_started {
            names.extend(found);
            names.extend(metadata.streams().filter(|record| may_have_data(record, own)).map(|record| name_of(record)));
        }
        let is_retry = now >= self.retry_at || !self.has_started;
        if is_retry {
            self.retry_at = now + RETRY_INTERVAL;
            let waiting = self.idle.iter().filter(|(_, idle)| !matches!(idle, Idle::Refused(_) | Idle::Orphan(_)));
            names.extend(waiting.map(|(name, _)| name.clone()));
        }
        self.seeks_stale_logs = is_retry.then_some(own);
        ReconcileRound {
            // At the start, the other servers may not be connected yet.
            reviews_quorums: is_retry && self.has_started,
            reports: self.reservations.expire(now),
            names: names.into_iter().collect(),
        }
    }

    /// Begins to reconcile a name. `metadata` is the latest: a restore may have entered a stream that the round's does not know.
    pub fn begin(&mut self, name: StreamName, metadata: Arc<ClusterMetadata>) -> Reconciliation {
        self.begin_for(name, metadata, None)
    }

    /// Begins the reconciliation that ends with [`Action::PlaceRestored`]. The caller keeps all others out meanwhile. `is_free`: the
    /// account is still open, and no stream runs as `reserved`.
    ///
    /// The server may still run a deleted stream of this name, or already the next one if the reservation was deleted. So the name is
    /// reconciled with the latest metadata before the files move into place.
    ///
    /// # Errors
    /// 10062 if the name is no longer reserved for this restore.
    pub fn begin_restore(
        &mut self,
        reserved: StreamId,
        metadata: Arc<ClusterMetadata>,
        is_free: bool,
    ) -> Result<Reconciliation, ApiError> {
        let record = metadata.stream(reserved).filter(|record| is_free && record.phase == Phase::Restoring).cloned();
        let record =
            record.ok_or_else(|| ErrorCode::StreamRestore.because("the stream was deleted during the restore"))?;
        Ok(self.begin_for(name_of(&record), metadata, Some(record)))
    }

    fn begin_for(
        &mut self,
        name: StreamName,
        metadata: Arc<ClusterMetadata>,
        restored: Option<Arc<StreamRecord>>,
    ) -> Reconciliation {
        let other = self.in_progress.insert(name.clone(), Deferred::default());
        debug_assert!(other.is_none(), "two reconciliations of one name would share a directory");
        let before = self.idle.get(&name).cloned();
        let mut reconciliation = Reconciliation::new(name, metadata, before, self.is_adopting, restored);
        reconciliation.has_run = reconciliation.stream().is_some_and(|stream| self.have_run.contains(&stream));
        reconciliation
    }

    /// Notes why no stream runs under the name, if one should or has files.
    pub fn finish(&mut self, reconciliation: Reconciliation) {
        if reconciliation.is_for_restore() {
            // A round may have taken the news of a deletion before the stream ran.
            self.revisit(reconciliation.name().clone());
        }
        let stream = reconciliation.stream();
        let (name, idle) = reconciliation.into_outcome();
        self.have_run.extend(stream.filter(|_| idle.is_none()));
        match idle {
            Some(idle) => _ = self.idle.insert(name.clone(), idle),
            None => _ = self.idle.remove(&name),
        }
        let deferred = self.in_progress.remove(&name);
        debug_assert!(deferred.is_some(), "this reconciler has begun it");
        let Deferred { offer_response, has_failed } = deferred.unwrap_or_default();
        if let Some(response) = offer_response {
            self.handle_offer_response(name.clone(), response);
        }
        if has_failed {
            self.handle_stream_failure(name);
        }
    }

    /// Ends a round, also one that a fault has cut short. The argument is [`TakeOver::has_consumers_to_create`].
    pub fn finish_round(&mut self, has_consumers_to_create: bool) -> RoundEnd {
        self.has_started = true;
        let has_adoption_ended = self.is_adopting && self.has_settled() && !has_consumers_to_create;
        self.is_adopting &= !has_adoption_ended;
        let stale_logs = self.seeks_stale_logs.take().map(|own| {
            let faulty = self.idle.iter().filter(|(_, idle)| matches!(idle, Idle::Faulty(_) | Idle::Kept));
            StaleLogs { metadata: Arc::clone(&self.metadata), own, faulty: faulty.map(|(it, _)| it.clone()).collect() }
        });
        RoundEnd { stale_logs, has_adoption_ended }
    }
}

/// Questions.
impl Reconciler {
    /// Whether the first round has ended.
    pub fn has_started(&self) -> bool {
        self.has_started
    }

    /// Whether the first round has ended, and no offer waits for its response.
    pub fn has_settled(&self) -> bool {
        self.has_started && !self.idle.values().any(Idle::is_being_adopted)
    }

    /// Whether this server is new in the cluster, and the streams on its disk are not adopted or refused yet.
    pub fn is_adopting(&self) -> bool {
        self.is_adopting
    }

    /// Returns the names under which no stream runs, although one should or has files.
    pub fn idle(&self) -> &BTreeMap<StreamName, Idle> {
        &self.idle
    }

    /// Whether an operator may change or remove files on server `own`. The caller keeps all reconciliations out meanwhile.
    ///
    /// They must be an orphan by the latest metadata too. The cluster may still accept an open offer, and the stream would then
    /// start empty.
    pub fn is_unused(&self, stored: &StoredStream, metadata: &ClusterMetadata, own: ServerId) -> bool {
        matches!(self.idle.get(&(stored.account.as_str().into(), stored.name.clone())), Some(Idle::Orphan(_)))
            && stored.adoption.is_none()
            && matches!(stored.decide(metadata, own, false), FileAction::Orphan(_))
    }

    /// Returns why a stream that is assigned to this server does not run, once that is known; also why this version cannot run a
    /// stream of other servers.
    pub fn fault_of(&self, record: &StreamRecord) -> Option<String> {
        if let Some(unsupported) = &record.unsupported {
            return Some(unsupported.reason.clone());
        }
        match self.idle.get(&name_of(record))? {
            Idle::Faulty(reason) => Some(reason.clone()),
            Idle::BelowLevel => Some(format!("its cluster is below format level {}", Level::REQUIRED)),
            Idle::WithoutAccount => Some("its account has no JetStream on this server".to_owned()),
            Idle::Kept => Some(WITHOUT_HUB_LOGIN.to_owned()),
            Idle::Undecided | Idle::Offered(_) | Idle::OfferFailed | Idle::Refused(_) | Idle::Orphan(_) => None,
        }
    }
}

/// Whether a running stream turns clients away for good. The server asks for each stream that new metadata changes, before any
/// round, and for each stream that it enters: the metadata may have come while that was starting.
///
/// Ending a stream waits for the disk, so it may come long after the cluster has confirmed the deletion. Until then the stream
/// would acknowledge messages, which are lost with it. The response to a deletion waits until the live servers have the metadata.
pub fn retires(metadata: &ClusterMetadata, stream: StreamId) -> bool {
    metadata.stream(stream).is_none()
}

/// Returns the name under which a stream is reconciled.
pub fn name_of(record: &StreamRecord) -> StreamName {
    (Arc::clone(&record.account), record.name().to_owned())
}

/// Whether a server needs the name of a stream, also while the stream is restored.
fn may_have_data(record: &StreamRecord, server: ServerId) -> bool {
    record.assignment.servers_with_data.contains(&server) && !record.releases(server)
}
