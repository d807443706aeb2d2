//! [`Reconciliation`]: reconciles one name with one version of the cluster metadata.
//!
//! | stage | decides | next |
//! |---|---|---|
//! | `Running` | whether the running stream is updated, stopped or deleted | `Done` after an update, otherwise `Files` |
//! | `Files` | what becomes of files on which nothing runs, by [`StoredStream::decide`] | `Done` if they stay idle, otherwise `Start` |
//! | `Start` | whether logs are removed, and how the assigned stream starts | `Done` |
//!
//! A restore adds two actions after the last stage: it places its stream, and reports that.
//!
//! A stage looks at the server only when all earlier actions are done. An action that fails ends the reconciliation.

use std::collections::VecDeque;
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::{ErrorCode, StorageType};
use jetstream_meta::{ClusterMetadata, FileAction, Offer, Phase, StoredStream, StreamRecord, StreamReport};
use jetstream_replica::StreamSpec;
use level::Level;
use raft_group::{BootstrapServer, Bug, ServerId, StreamId};
use store::Label;

use super::action::{Action, LocalState, RunningStream, creation_report};
use super::take_over::{self, MAJORITY_WAIT, Step};
use super::{Idle, StreamName, WITHOUT_HUB_LOGIN, may_have_data};
use crate::{EndKind, Past};

/// Why a stream does not run, as a sentence.
pub(super) type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

/// The reconciliation of one name.
#[derive(Debug)]
#[must_use]
pub struct Reconciliation {
    name: StreamName,
    metadata: Arc<ClusterMetadata>,
    before: Option<Idle>,
    is_adopting: bool,
    /// Whether the stream of this name has run in this process before.
    pub(super) has_run: bool,
    /// Whether it has stopped a stream, and left its files.
    has_stopped: bool,
    stage: Stage,
    actions: VecDeque<Action>,
    /// What the meta leader must learn if one of the actions fails.
    on_failure: Option<Action>,
    /// The result if none of them does.
    idle: Option<Idle>,
    restore: Restore,
}

/// Whether the name is reconciled for a stream that is restored.
#[derive(Debug)]
enum Restore {
    No,
    /// Its name is being cleared.
    Waiting(Arc<StreamRecord>),
    Placing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Running,
    Files,
    Start(Files),
    Done,
}

/// The files from which a stream starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Files {
    Missing,
    WithoutSnapshot,
    WithSnapshot,
}

impl Reconciliation {
    pub(super) fn new(
        name: StreamName,
        metadata: Arc<ClusterMetadata>,
        before: Option<Idle>,
        is_adopting: bool,
        restored: Option<Arc<StreamRecord>>,
    ) -> Self {
        let stage = Stage::Running;
        let actions = VecDeque::new();
        let restore = restored.map_or(Restore::No, Restore::Waiting);
        Self {
            name,
            metadata,
            before,
            is_adopting,
            has_run: false,
            has_stopped: false,
            stage,
            actions,
            on_failure: None,
            idle: None,
            restore,
        }
    }

    /// Returns the name.
    pub fn name(&self) -> &StreamName {
        &self.name
    }

    /// Returns the next action, when the last one is done; `None` at the end.
    pub fn next_action(&mut self, local: &mut impl LocalState) -> Option<Action> {
        while self.actions.is_empty() {
            let decided = match std::mem::replace(&mut self.stage, Stage::Done) {
                Stage::Running => {
                    self.decide_running(local);
                    Ok(())
                }
                Stage::Files => self.decide_files(local),
                Stage::Start(files) => {
                    self.decide_start(files, local);
                    Ok(())
                }
                Stage::Done => break,
            };
            decided.unwrap_or_else(|reason| self.handle_failure(reason.to_string()));
        }
        if let (None, Restore::Waiting(record)) = (self.actions.front(), &self.restore) {
            let report = Action::Report(record.id, StreamReport::Restored);
            self.actions.extend([Action::PlaceRestored(Arc::clone(record)), report]);
            self.restore = Restore::Placing;
        }
        if self.actions.is_empty() {
            self.log_outcome();
        }
        self.actions.pop_front()
    }

    /// Notes that the last action has failed. The name is tried again later; a report may still follow now.
    pub fn handle_failure(&mut self, reason: String) {
        if matches!(self.restore, Restore::Placing) {
            // The restore ends with an error, and leaves no stream that could be tried again.
            return self.actions.clear();
        }
        self.actions = self.on_failure.take().into_iter().collect();
        self.stage = Stage::Done;
        self.idle = Some(Idle::Faulty(reason));
    }

    pub(super) fn is_for_restore(&self) -> bool {
        !matches!(self.restore, Restore::No)
    }

    pub(super) fn stream(&self) -> Option<StreamId> {
        self.record().map(|record| record.id)
    }

    /// Returns the name, and why it is idle now.
    pub(super) fn into_outcome(self) -> (StreamName, Option<Idle>) {
        debug_assert!(self.stage == Stage::Done && self.actions.is_empty(), "all its actions were taken");
        (self.name, self.idle)
    }

    fn log_outcome(&self) {
        let (account, stream) = &self.name;
        match self.idle.as_ref().filter(|_| self.idle != self.before) {
            Some(Idle::Faulty(reason)) => tracing::error!("Stream '{account} > {stream}' stays offline: {reason}"),
            Some(Idle::Orphan(reason)) => tracing::warn!(
                "Stream '{account} > {stream}' is an orphan, because {reason}; its files stay, see 'nats-rs store adopt --help'"
            ),
            Some(Idle::Kept) => tracing::warn!(
                "Stream '{account} > {stream}' does not follow the cluster and keeps its files, because {WITHOUT_HUB_LOGIN}"
            ),
            Some(Idle::BelowLevel) => {
                tracing::info!("Stream '{account} > {stream}' waits for format level {}", Level::REQUIRED);
            }
            Some(Idle::Undecided | Idle::Offered(_) | Idle::OfferFailed | Idle::Refused(_) | Idle::WithoutAccount)
            | None => {}
        }
    }

    fn record(&self) -> Option<&Arc<StreamRecord>> {
        self.metadata.find(&self.name.0, &self.name.1)
    }

    /// Returns the record for which this server needs the name.
    fn wanted(&self, own: ServerId) -> Option<Arc<StreamRecord>> {
        self.record().filter(|record| may_have_data(record, own) && !is_deleted_early(record, own)).cloned()
    }

    /// Whether no replica may start yet. It would write formats of the required level, and count on them in the other replicas.
    fn awaits_level(&self) -> bool {
        self.metadata.level() < Level::REQUIRED
    }

    fn spec(&self, record: &StreamRecord) -> StreamSpec {
        StreamSpec {
            account: record.account.to_string(),
            created: record.created,
            config: Arc::clone(&record.config),
            config_version: record.config_version,
            level: self.metadata.level(),
            assignment: Arc::clone(&record.assignment),
            is_standalone: record.is_standalone,
        }
    }

    fn decide_running(&mut self, local: &mut impl LocalState) {
        self.stage = Stage::Files;
        let Some(running) = local.running() else { return };
        let own = local.id();
        if let Some(record) = self.wanted(own).filter(|record| can_follow(running, record, local)) {
            self.stage = Stage::Done;
            if !record.is_standalone && self.awaits_level() {
                self.idle = Some(Idle::BelowLevel);
            } else if !self.may_run(&record, true, local) {
                // It keeps its former assignment, and so sends its messages to no further server.
                self.idle = Some(Idle::Kept);
            } else if record.phase != Phase::Restoring {
                // A restored stream waits until the meta group has noted that it is in place.
                self.actions.push_back(Action::Update(Arc::clone(&record), self.spec(&record)));
            }
            return;
        }
        // Only evidence about this very stream deletes it. Metadata that merely lacks it may have been rescued from an outdated
        // server, and this may be the only copy. Without evidence it stops, and the next stage decides about its files.
        let record = self.record().filter(|record| record.created == running.created);
        let dropped = self.metadata.find_dropped(&self.name.0, &self.name.1, running.created);
        // A history that the cluster has lost may have moved the stream here, and its present servers lack those messages.
        let has_moved = |it: &StreamRecord| it.releases_unseen(own) && !local.has_other_history();
        let is_released = dropped.is_some_and(|it| it.releases(own))
            || record.is_some_and(|it| has_moved(it) || is_deleted_early(it, own));
        let is_deleted = is_released && local.has_hub_login();
        let id = record.map(|record| record.id).or(dropped.map(|dropped| dropped.id));
        self.has_stopped = !is_deleted;
        self.actions.push_back(if is_deleted {
            Action::Delete(id, self.end_kind_of(running.created))
        } else {
            Action::Stop(id)
        });
    }

    /// Whether this is a leafnode on which the account has no JetStream. Such an account needs no login at the hub, so the hub may
    /// mean another tenant by its name.
    fn is_local_account(&self, local: &impl LocalState) -> bool {
        self.metadata.is_leafnode(local.id()) && local.is_account_unknown()
    }

    /// Whether the metadata may remove files on which nothing runs.
    ///
    /// Releases up to 0.6.0 filed the streams of a leafnode under the hub's account of the same name, even if that belonged to another
    /// tenant. That tenant may have deleted such a stream, and the metadata on this disk may say so already. So a leafnode removes
    /// files only after a login, which shows that the account means the same tenant on both sides.
    fn may_remove_files(&self, local: &impl LocalState) -> bool {
        !self.is_local_account(local) && local.has_hub_login()
    }

    /// Whether the login of its account lets a stream run as its record says. `was_here`: it has run on this server before.
    ///
    /// A leafnode must keep serving without a login. But the hub's account may then belong to another tenant, who must not bring a
    /// stream here or take one away.
    fn may_run(&self, record: &StreamRecord, was_here: bool, local: &impl LocalState) -> bool {
        if local.has_hub_login() {
            return true;
        }
        let is_moving = record.origin.as_ref().is_some_and(|origin| origin.cluster != record.cluster);
        if !was_here || is_moving {
            return false;
        }
        let mut servers = record.assignment.servers_with_data.iter().filter_map(|it| self.metadata.server(*it));
        servers.all(|server| *server.info.cluster == *record.cluster)
    }

    /// Returns how a stream ends that this server deletes. If it has only moved, other servers have it.
    fn end_kind_of(&self, created: Timestamp) -> EndKind {
        self.metadata.find_dropped(&self.name.0, &self.name.1, created).map_or(EndKind::Delete, |_| EndKind::Drop)
    }

    fn decide_files(&mut self, local: &impl LocalState) -> Outcome<()> {
        if let Some(unsupported) = self.wanted(local.id()).and_then(|record| record.unsupported.clone()) {
            return Err(unsupported.reason.clone().into());
        }
        let Some(stored) = local.files()? else {
            if self.record().is_none() && self.is_adopting {
                return self.offer_memory_stream(local);
            }
            self.stage = Stage::Start(Files::Missing);
            return Ok(());
        };
        let has_taken_part = self.record().is_some_and(|record| local.has_own_logs(&record.assignment));
        // Files that the metadata does not know stay, as an orphan. The metadata may be outdated after a rescue of the meta
        // group, and then they are the only copy of a stream that no user has deleted.
        let mut decided = stored.decide(&self.metadata, local.id(), has_taken_part);
        if Bug::UnknownFilesDeleted.is_on() && matches!(decided, FileAction::Orphan(_)) {
            decided = FileAction::Delete;
        }
        if matches!(decided, FileAction::SetAside | FileAction::Orphan(_)) && self.may_have_open_offer(&stored) {
            decided = FileAction::Offer;
        }
        if matches!(decided, FileAction::Offline(_))
            && stored.meta.is_err()
            && (self.has_never_run(local) || self.is_of_earlier_replica(&stored, local))
        {
            decided = FileAction::SetAside;
        }
        match decided {
            FileAction::Delete | FileAction::SetAside if !self.may_remove_files(local) => self.idle = Some(Idle::Kept),
            FileAction::Offer if self.is_local_account(local) => self.idle = Some(Idle::Kept),
            // Unlike `Kept`, this lets the adoption last until the login.
            FileAction::Offer if !local.has_hub_login() => self.idle = Some(Idle::OfferFailed),
            FileAction::Follow => {
                self.actions.extend([Label::Adopt, Label::Orphan].map(|label| Action::Label(label, None)));
                self.stage =
                    Stage::Start(if stored.has_snapshot { Files::WithSnapshot } else { Files::WithoutSnapshot });
            }
            FileAction::Delete => {
                let (account, stream) = &self.name;
                tracing::info!("Deleting stream '{account} > {stream}', which the cluster has deleted or moved");
                let created = stored.meta.ok().map(|(_, created)| created);
                let dropped = created.and_then(|created| self.metadata.find_dropped(account, stream, created));
                let end_kind = created.map_or(EndKind::Delete, |created| self.end_kind_of(created));
                self.actions.push_back(Action::DeleteFiles(dropped.map(|dropped| dropped.id), end_kind));
                self.stage = Stage::Start(Files::Missing);
            }
            FileAction::SetAside => {
                self.actions.push_back(Action::SetAside);
                self.stage = Stage::Start(Files::Missing);
            }
            FileAction::Offer => self.offer_files(&stored, local)?,
            FileAction::Orphan(reason) => self.keep_as_orphan(reason),
            // No stream is to run yet. The restore clears the name itself, and its end changes the metadata in any case.
            FileAction::Offline(_)
                if !self.is_for_restore() && self.record().is_some_and(|record| record.phase == Phase::Restoring) => {}
            FileAction::Offline(problem) => return Err(problem.into()),
        }
        Ok(())
    }

    /// Whether the stream of this name was placed here since this server has started, and this is the first attempt to start it.
    ///
    /// Files whose metadata cannot be read may be the only copy of a standalone stream, and keep it offline. But a power failure
    /// also leaves such files of a new replica. If that was deleted, they must not block the next stream of the name.
    fn has_never_run(&self, local: &impl LocalState) -> bool {
        let own = BootstrapServer { server: local.id(), incarnation: local.incarnation() };
        self.record().is_some_and(|record| record.assignment.bootstrap_server == own)
            && self.before.is_none()
            && !self.has_stopped
            && local.has_account()
    }

    /// Whether files with unreadable metadata are those of a replica of an earlier stream of this name.
    ///
    /// [`Self::has_never_run`] does not help if this server has restarted since the standalone stream was placed on it. But the
    /// creation of a stream removes any snapshot, and one that has never had a group writes none. And a replica without a snapshot
    /// has a log, which goes only after its files: see [`RoundEnd::stale_logs`](super::RoundEnd::stale_logs).
    ///
    /// Nothing identifies the unreadable files of an earlier standalone stream. They keep the new stream offline, until a user deletes
    /// it and creates it again.
    fn is_of_earlier_replica(&self, stored: &StoredStream, local: &impl LocalState) -> bool {
        let Some(record) = self.record().filter(|record| !local.has_logs(record.id)) else { return false };
        let has_had_group = record.assignment.version > 0 || record.assignment.reported.is_some();
        let is_predecessor = |stream| {
            let dropped = self.metadata.dropped(stream).filter(|dropped| dropped.releases(local.id()));
            dropped.is_some_and(|dropped| dropped.account == self.name.0 && dropped.name == self.name.1)
        };
        (stored.has_snapshot && !has_had_group) || local.logged_streams().into_iter().any(is_predecessor)
    }

    /// Whether the cluster may still adopt these files, although this metadata has another stream under their name.
    ///
    /// The meta leader decides about an offer with newer metadata, in which that stream may be deleted already. If the files were set
    /// aside meanwhile, the adopted stream would start empty. So they get their label before they are offered, and keep their place
    /// until the cluster has refused them. The label also reveals an offer from before a restart.
    fn may_have_open_offer(&self, stored: &StoredStream) -> bool {
        let is_other = |created| self.record().is_some_and(|record| record.created != created);
        stored.adoption.as_ref().is_some_and(Vec::is_empty)
            && stored.unsupported.is_none()
            && stored.meta.as_ref().is_ok_and(|(_, created)| is_other(*created))
    }

    fn keep_as_orphan(&mut self, reason: String) {
        self.actions.push_back(Action::Label(Label::Orphan, Some(reason.clone())));
        self.idle = Some(Idle::Orphan(reason));
    }

    /// Takes the next step with the files of a stream that the cluster does not know.
    fn offer_files(&mut self, stored: &StoredStream, local: &impl LocalState) -> Outcome<()> {
        let replicas = stored.adoption.as_ref().map_or(0, Vec::len);
        if let Some(Idle::Offered(since)) = self.before {
            self.idle = Some(Idle::Offered(since));
            // The offer stays open, so the stream still starts if the other replicas appear.
            if replicas > 1 && local.now() >= since + MAJORITY_WAIT {
                self.keep_as_orphan(format!(
                    "most of its {replicas} replicas are missing; start their servers, or adopt this one and lose what only they have"
                ));
            }
            return Ok(());
        } else if let Some(Idle::Refused(reason)) = &self.before {
            let reason = format!("the cluster has refused it: {reason}");
            self.actions.push_back(Action::Label(Label::Adopt, None));
            if self.record().is_some() {
                // The other stream may need the name.
                self.stage = Stage::Files;
            } else {
                self.keep_as_orphan(reason);
            }
            return Ok(());
        }
        // An operator who adopts one replica gives it a label without servers.
        let step =
            if replicas > 0 { take_over::decide(local, &self.name, Some(stored), &mut self.actions)? } else { None };
        match step {
            Some(Step::Wait) => self.idle = Some(Idle::Undecided),
            Some(Step::Report(reason)) => self.keep_as_orphan(reason),
            Some(Step::Abandon) => {
                // In this order: a stream with one replica and no label would be offered again after a crash.
                self.keep_as_orphan("nats-server has deleted it".to_owned());
                self.actions.push_back(Action::Label(Label::Adopt, None));
            }
            Some(Step::Offer(offer)) => self.offer(offer, local),
            None => {
                let mut offer = stored.offer(0).ok_or("its metadata cannot be read")?;
                if offer.servers.len() > 1 {
                    offer.last_sequence = local.last_sequence(&offer.config)?;
                }
                self.actions
                    .extend(stored.adoption.is_none().then(|| Action::Label(Label::Adopt, Some(String::new()))));
                self.offer(Box::new(offer), local);
            }
        }
        Ok(())
    }

    /// Creates a memory stream of a nats-server again, if this server is the one to do so.
    fn offer_memory_stream(&mut self, local: &impl LocalState) -> Outcome<()> {
        if let Some(Idle::Offered(since)) = self.before {
            self.idle = Some(Idle::Offered(since));
        } else if let Some(Idle::Refused(reason)) = &self.before {
            tracing::warn!("Memory stream '{} > {}' is not created again: {reason}", self.name.0, self.name.1);
            local.take_over().forget_memory_stream(&self.name);
        } else if self.is_local_account(local) {
            self.idle = Some(Idle::Kept);
        } else if !local.has_hub_login() {
            self.idle = Some(Idle::OfferFailed);
        } else {
            match take_over::decide(local, &self.name, None, &mut self.actions)? {
                Some(Step::Offer(offer)) => self.offer(offer, local),
                Some(Step::Wait) => self.idle = Some(Idle::Undecided),
                Some(Step::Report(_) | Step::Abandon) | None => {}
            }
        }
        Ok(())
    }

    fn offer(&mut self, offer: Box<Offer>, local: &impl LocalState) {
        let is_known = self.record().is_some_and(|record| record.created == offer.created);
        debug_assert!(!is_known, "only streams that the cluster does not know are offered");
        tracing::info!("Offering stream '{} > {}' to the cluster for adoption", self.name.0, self.name.1);
        self.actions.push_back(Action::Offer(offer));
        self.idle = Some(Idle::Offered(local.now()));
    }

    fn decide_start(&mut self, files: Files, local: &impl LocalState) {
        let own = local.id();
        // The logs go after the files: they are the proof that the files are this server's, should a crash come in between.
        if let Some(record) = self.record().filter(|record| record.releases(own))
            && (record.releases_unseen(own) || local.has_own_logs(&record.assignment))
        {
            self.actions.push_back(Action::RemoveLogs(record.id));
        }
        let Some(record) = self.wanted(own).filter(|record| record.phase != Phase::Restoring) else { return };
        debug_assert!(self.actions.is_empty(), "a stream that is released does not start");
        let bootstrap_server = record.assignment.bootstrap_server;
        let incarnation = local.incarnation();
        // A failure drops the record, so it is reported only for a stream that cannot have acknowledged anything.
        let may_fail = files == Files::Missing
            && (record.is_standalone || matches!(record.phase, Phase::Bootstrapping { .. }))
            && bootstrap_server == (BootstrapServer { server: own, incarnation });
        if !local.has_account() {
            self.actions.push_back(Action::LoadAccount);
            // The servers of a cluster get an account one after the other, but a leafnode may never have it.
            if may_fail && self.is_local_account(local) {
                self.actions.push_back(Action::Report(record.id, StreamReport::Failed(ErrorCode::NoAccount.error())));
            }
            self.idle = Some(Idle::WithoutAccount);
            return;
        }
        let has_had_group = record.assignment.version > 0 || record.assignment.reported.is_some();
        let is_new = may_fail && !self.has_run && !(record.is_standalone && has_had_group);
        if !local.has_hub_login() {
            // A stream in memory leaves nothing on the disk. Its record shows that it has begun, unless this server is to begin it.
            let has_begun = !is_new && record.phase != (Phase::Bootstrapping { is_empty: true });
            let was_here = files != Files::Missing
                || local.has_logs(record.id)
                || (record.config.storage == StorageType::Memory && has_begun);
            if !self.may_run(&record, was_here, local) {
                if is_new && !was_here {
                    self.actions
                        .push_back(Action::Report(record.id, StreamReport::Failed(ErrorCode::NoAccount.error())));
                }
                self.idle = Some(Idle::Kept);
                return;
            }
        }
        if may_fail {
            self.on_failure = Some(Action::Report(record.id, creation_report(&record, false)));
        }
        let spec = self.spec(&record);
        // A stream that has just become standalone may still have the files of its last group, or only its log.
        if !record.is_standalone || local.has_logs(record.id) || files == Files::WithSnapshot {
            if self.awaits_level() {
                self.idle = Some(Idle::BelowLevel);
            } else {
                self.actions.push_back(Action::OpenReplica(record, spec));
            }
        } else if files == Files::WithoutSnapshot {
            self.actions.extend([Action::Open(Arc::clone(&record)), Action::Update(record, spec)]);
        } else {
            if bootstrap_server.incarnation != incarnation && record.config.storage == StorageType::File {
                tracing::error!(
                    "Stream '{} > {}' has lost its only replica and starts empty",
                    self.name.0,
                    self.name.1
                );
            }
            let is_first_start = may_fail
                && record.assignment.version == 0
                && !self.has_run
                && !self.is_adopting
                && !self.before.as_ref().is_some_and(Idle::is_being_adopted);
            let past = if is_first_start { Past::Known } else { Past::MayHaveRun };
            self.actions.push_back(Action::Create(record, past));
        }
    }
}

/// Whether a running stream is that of a record, and can continue.
fn can_follow(running: RunningStream, record: &StreamRecord, local: &impl LocalState) -> bool {
    running.created == record.created
        && record.unsupported.is_none()
        && running.logged_as.is_none_or(|id| id == record.id)
        && !running.is_retired
        // After a local fault, a replica is opened again. Nothing helps if the log has failed.
        && (!running.has_ended || local.has_log_failed())
}

/// The known bug that deletes a replica as soon as it should leave, before other servers have its messages.
fn is_deleted_early(record: &StreamRecord, own: ServerId) -> bool {
    Bug::LeavingReplicaDeleted.is_on() && !record.assignment.wants(own)
}
