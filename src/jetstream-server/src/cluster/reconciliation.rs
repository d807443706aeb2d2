//! [`Reconciliation`]: makes what this server has under one name agree with metadata.
//!
//! [`StoredStream::decide`] decides about files. This module carries its verdicts out.

use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use jetstream_api::{ErrorCode, StorageType};
use jetstream_meta::{ClusterMetadata, FileAction, Offer, Phase, Request, StoredStream, StreamRecord, StreamReport};
use jetstream_node::{Availability, Fate};
use jetstream_replica::StreamSpec;
use parking_lot::{Mutex, RwLock};
use raft_group::{BootstrapServer, HealthProblem, StreamId};
use server_core::Batch;
use store::{FileStore, Label};
use threads::fault;

use super::Cluster;
use super::reconciler::{Idle, Name, may_have_data};
use super::take_over::Step;
use crate::account::{JsAccount, JsAccounts};
use crate::assets::{NO_STORE, stream_store_config};
use crate::context::JetStreamContext;
use crate::recover;
use crate::stream_owner::StreamOwner;

/// How long a replica of a nats-server waits for most of the others, before it is reported as an orphan.
pub(super) const MAJORITY_WAIT: Duration = Duration::from_secs(15);

/// Why a stream does not run, as a sentence.
pub(super) type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

/// One round of the reconciler.
pub(super) struct Reconciliation<'a> {
    pub(super) cluster: &'a Arc<Cluster>,
    pub(super) context: &'a Arc<JetStreamContext>,
    pub(super) accounts: &'a RwLock<JsAccounts>,
    pub(super) metadata: &'a ClusterMetadata,
    /// New streams with one replica, and the versions of their configurations. They serve after the journal's commit.
    pub(super) uncommitted: Mutex<Vec<(StreamId, u64)>>,
}

impl Reconciliation<'_> {
    /// Handles one name, and notes why no stream runs under it, if one should or has files.
    pub(super) fn follow(&self, name: &Name, batch: &mut Batch) {
        let before = self.cluster.reconciler.idle.lock().get(name).cloned();
        let idle = match fault::catch(|| self.reconcile(name, before.as_ref(), batch).map_err(|it| it.to_string())) {
            Ok(outcome) => outcome.unwrap_or_else(|reason| Some(Idle::Faulty(reason))),
            Err(fault) => {
                fault.report(format_args!("the stream '{} > {}' stays offline", name.0, name.1));
                batch.recover();
                Some(Idle::Faulty("internal fault".to_owned()))
            }
        };
        if idle == before {
            return;
        }
        let (account, stream) = name;
        match &idle {
            Some(Idle::Faulty(reason)) => tracing::error!("Stream '{account} > {stream}' stays offline: {reason}"),
            Some(Idle::Orphan(reason)) => tracing::warn!(
                "Stream '{account} > {stream}' is an orphan, because {reason}; its files stay, see 'nats-rs store adopt --help'"
            ),
            Some(Idle::Undecided | Idle::Offered(_) | Idle::OfferFailed | Idle::Refused(_) | Idle::WithoutAccount)
            | None => {}
        }
        let mut known = self.cluster.reconciler.idle.lock();
        match idle {
            // The response may have come already.
            Some(Idle::Offered(_)) => {}
            Some(idle) => _ = known.insert(name.clone(), idle),
            None => _ = known.remove(name),
        }
    }

    fn reconcile(&self, name: &Name, before: Option<&Idle>, batch: &mut Batch) -> Outcome<Option<Idle>> {
        let (own, record) = (self.cluster.node.id(), self.metadata.find(&name.0, &name.1));
        let account = self.accounts.read().get(&*name.0).cloned();
        let wanted = record.filter(|record| may_have_data(record, own));
        if let Some(owner) = account.as_ref().and_then(|account| account.stream(&name.1)) {
            match wanted.filter(|record| self.runs(&owner, record, batch)) {
                Some(record) => return self.update(&owner, record, batch).map(|()| None),
                None => self.end(&owner, batch)?,
            }
        }
        if let Some(unsupported) = wanted.and_then(|record| record.unsupported.as_ref()) {
            return Err(unsupported.reason.clone().into());
        }
        let stored = match StoredStream::read(&self.context.directory, &name.0, &name.1)? {
            Some(stored) => match self.settle_files(name, stored, before, batch)? {
                Files::Followed(stored) => Some(stored),
                Files::Removed => None,
                Files::Idle(idle) => return Ok(Some(idle)),
            },
            None if record.is_none() && self.cluster.is_adopting_streams() => {
                return self.offer_memory_stream(name, before, batch);
            }
            None => None,
        };
        if let Some(record) = record.filter(|record| record.releases(own))
            && (record.releases_unseen(own) || self.cluster.node.has_own_logs(&record.assignment))
        {
            self.cluster.node.remove_logs(record.id, batch);
        }
        let Some(record) = wanted.filter(|record| record.phase != Phase::Restoring) else { return Ok(None) };
        let Some(account) = account else {
            self.cluster.load_account(&name.0);
            return Ok(Some(Idle::WithoutAccount));
        };
        let is_new = stored.is_none()
            && (record.is_standalone || matches!(record.phase, Phase::Bootstrapping { .. }))
            && record.assignment.bootstrap_server
                == BootstrapServer { server: own, incarnation: self.cluster.node.incarnation() };
        self.start(&account, record, stored.as_deref(), batch).inspect_err(|_| {
            if is_new {
                self.cluster.report(record.id, StreamReport::Failed(ErrorCode::StreamCreate.because(NO_STORE)));
            }
        })?;
        Ok(None)
    }

    /// Whether an owner is that of a record, and can go on following it.
    fn runs(&self, owner: &StreamOwner, record: &StreamRecord, batch: &mut Batch) -> bool {
        // After a local fault, a replica is opened again. Nothing helps if the log has failed.
        let may_recover = || !matches!(self.cluster.node.health_problem(), Some(HealthProblem::LogFailed(_)));
        owner.created() == record.created
            && record.unsupported.is_none()
            && owner.logged_as(batch).is_none_or(|id| id == record.id)
            && !owner.subjects().is_retired()
            && !(owner.availability() == Availability::Ended && may_recover())
    }

    /// Ends an owner that has no place here. Its files are deleted on evidence; otherwise they are left to be judged.
    fn end(&self, owner: &Arc<StreamOwner>, batch: &mut Batch) -> Outcome<()> {
        let (account, name, created) = (owner.account(), owner.name(), owner.created());
        let record = self.metadata.find(account.name(), name).filter(|record| record.created == created);
        let dropped = self.metadata.find_dropped(account.name(), name, created);
        let own = self.cluster.node.id();
        let is_deleted = dropped.is_some_and(|it| it.releases(own)) || record.is_some_and(|it| it.releases_unseen(own));
        let ended = owner.end(if is_deleted { Fate::Delete } else { Fate::Stop }, batch);
        if let Some(stream) = owner.logged_as(batch) {
            batch.flush();
            self.cluster.node.find_logs_again(&[stream].into());
        }
        // Only now: the response to a deletion waits for this, and must follow the end of the stream's interest.
        let mut owners = self.cluster.owners.write();
        match record.map(|record| record.id).or(dropped.map(|dropped| dropped.id)) {
            Some(id) if owners.get(&id).is_some_and(|(known, _)| Arc::ptr_eq(known, owner)) => _ = owners.remove(&id),
            Some(_) | None => owners.retain(|_, (known, _)| !Arc::ptr_eq(known, owner)),
        }
        Ok(ended?)
    }

    /// Carries out the verdict on files that no owner has.
    fn settle_files(
        &self,
        name: &Name,
        stored: StoredStream,
        before: Option<&Idle>,
        batch: &mut Batch,
    ) -> Outcome<Files> {
        let (directory, node, (account, stream)) = (self.context.directory(), &self.cluster.node, name);
        let has_taken_part =
            self.metadata.find(account, stream).is_some_and(|record| node.has_own_logs(&record.assignment));
        let reason = match (stored.decide(self.metadata, node.id(), has_taken_part), before) {
            (FileAction::Follow, _) => {
                for label in [Label::Adopt, Label::Orphan] {
                    directory.set_label(account, stream, label, None)?;
                }
                return Ok(Files::Followed(Box::new(stored)));
            }
            (FileAction::Delete, _) => {
                tracing::info!("Deleting stream '{account} > {stream}', which the cluster has deleted or moved");
                directory.delete_stream(account, stream)?;
                return Ok(Files::Removed);
            }
            (FileAction::SetAside, _) => {
                let place = directory.set_aside(account, stream)?;
                tracing::warn!(
                    "The files of '{account} > {stream}' are not those of the cluster's stream of this name, or are damaged; they were moved to {}",
                    place.display()
                );
                return Ok(Files::Removed);
            }
            (FileAction::Offer, Some(&Idle::Offered(since))) => match &stored.adoption {
                // The offer stays open, so the stream still starts if the other replicas appear.
                Some(servers) if servers.len() > 1 && batch.now.mono >= since + MAJORITY_WAIT => format!(
                    "most of its {} replicas are missing; start their servers, or adopt this one and lose what only they have",
                    servers.len()
                ),
                Some(_) | None => return Ok(Files::Idle(Idle::Offered(since))),
            },
            (FileAction::Offer, Some(Idle::Refused(reason))) => {
                directory.set_label(account, stream, Label::Adopt, None)?;
                format!("the cluster has refused it: {reason}")
            }
            (FileAction::Offer, _) => match self.next_step(name, &stored, batch)? {
                Step::Wait => return Ok(Files::Idle(Idle::Undecided)),
                Step::Offer(offer) => return Ok(Files::Idle(self.offer(name, offer, batch))),
                Step::Report(reason) => reason,
                Step::Abandon => {
                    let reason = "nats-server has deleted it";
                    // A stream with one replica and no label would be offered again.
                    directory.set_label(account, stream, Label::Orphan, Some(reason))?;
                    directory.set_label(account, stream, Label::Adopt, None)?;
                    reason.to_owned()
                }
            },
            (FileAction::Orphan(reason), _) => reason,
            (FileAction::Offline(problem), _) => return Err(problem.into()),
        };
        directory.set_label(account, stream, Label::Orphan, Some(&reason))?;
        Ok(Files::Idle(Idle::Orphan(reason)))
    }

    /// Decides how the files of a stream that the cluster does not know get into it.
    fn next_step(&self, name: &Name, stored: &StoredStream, batch: &Batch) -> Outcome<Step> {
        // An operator who adopts one replica gives it a label without servers.
        if stored.adoption.as_ref().is_some_and(|servers| !servers.is_empty())
            && let Some(step) =
                self.cluster.take_over.decide((self.cluster, self.context), name, Some(stored), batch.now.mono)?
        {
            return Ok(step);
        }
        let mut offer = stored.offer(0).ok_or("its metadata cannot be read")?;
        if offer.servers.len() > 1 {
            let location = self.context.directory.stream_location(&name.0, &name.1);
            let config = stream_store_config(&offer.config, &self.context.settings());
            offer.last_sequence = FileStore::open(location, config, Timestamp::EPOCH)?.state().last_seq;
        }
        Ok(Step::Offer(Box::new(offer)))
    }

    /// Creates a memory stream of a nats-server again, if this server is the one to do so.
    fn offer_memory_stream(&self, name: &Name, before: Option<&Idle>, batch: &mut Batch) -> Outcome<Option<Idle>> {
        if let Some(Idle::Offered(_)) = before {
            return Ok(before.cloned());
        } else if let Some(Idle::Refused(reason)) = before {
            tracing::warn!("Memory stream '{} > {}' is not created again: {reason}", name.0, name.1);
            self.cluster.take_over.forget_memory_stream(name);
            return Ok(None);
        }
        Ok(match self.cluster.take_over.decide((self.cluster, self.context), name, None, batch.now.mono)? {
            Some(Step::Offer(offer)) => Some(self.offer(name, offer, batch)),
            Some(Step::Wait) => Some(Idle::Undecided),
            Some(Step::Report(_) | Step::Abandon) | None => None,
        })
    }

    /// Asks the cluster to take over a stream that it does not know.
    fn offer(&self, name: &Name, offer: Box<Offer>, batch: &mut Batch) -> Idle {
        tracing::info!("Offering stream '{} > {}' to the cluster for adoption", name.0, name.1);
        let offered = Idle::Offered(batch.now.mono);
        self.cluster.reconciler.idle.lock().insert(name.clone(), offered.clone());
        let (cluster, name) = (Arc::downgrade(self.cluster), name.clone());
        let done = move |response: Result<_, jetstream_api::ApiError>, _: &mut Batch| {
            let Some(cluster) = cluster.upgrade() else { return };
            if let (Err(error), Some(idle @ Idle::Offered(_))) =
                (response, cluster.reconciler.idle.lock().get_mut(&name))
            {
                let is_final = !error.is(ErrorCode::ClusterNotAvail);
                *idle = if is_final { Idle::Refused(error.description) } else { Idle::OfferFailed };
                if !is_final {
                    return;
                }
            }
            cluster.reconciler.revisit(name);
        };
        self.cluster.submit(Request::Adopt(offer), batch, Box::new(done));
        offered
    }

    /// Opens or creates the store of a record, and starts its owner.
    fn start(
        &self,
        account: &Arc<JsAccount>,
        record: &Arc<StreamRecord>,
        stored: Option<&StoredStream>,
        batch: &mut Batch,
    ) -> Outcome<()> {
        let (context, node) = (self.context, &self.cluster.node);
        // A stream that has just become standalone may still have the files of its last group, or only its log.
        if !record.is_standalone || node.has_logs(record.id) || stored.is_some_and(|stored| stored.has_snapshot) {
            let owner = StreamOwner::open_replica(spec(record, self.metadata), Arc::clone(account), batch)?;
            self.cluster.enter(&owner, record);
            account.insert(Arc::clone(&owner));
            owner.start(batch);
            return Ok(());
        }
        node.remove_logs(record.id, batch);
        if stored.is_some() {
            let found = context.directory.stream(account.name(), record.name())?.ok_or("its directory is gone")?;
            let owner = recover::open_found(context, account, &found, batch).map_err(|offline| offline.reason)?;
            return self.update(&owner, record, batch);
        }
        if record.assignment.bootstrap_server.incarnation != node.incarnation()
            && record.config.storage == StorageType::File
        {
            tracing::error!(
                "Stream '{} > {}' has lost its only replica and starts empty",
                account.name(),
                record.name()
            );
        }
        let created = account.create_stream_at((*record.config).clone(), record.created, batch);
        let owner = created.map_err(|error| error.description)?;
        self.cluster.enter(&owner, record);
        self.uncommitted.lock().push((record.id, record.config_version));
        Ok(())
    }

    /// Gives an owner its latest record.
    fn update(&self, owner: &Arc<StreamOwner>, record: &Arc<StreamRecord>, batch: &mut Batch) -> Outcome<()> {
        if record.phase == Phase::Restoring {
            return Ok(());
        }
        self.cluster.enter(owner, record);
        Ok(owner.follow(&spec(record, self.metadata), batch)?)
    }
}

/// What is left of files after their verdict.
enum Files {
    Followed(Box<StoredStream>),
    Removed,
    Idle(Idle),
}

fn spec(record: &StreamRecord, metadata: &ClusterMetadata) -> StreamSpec {
    StreamSpec {
        account: record.account.to_string(),
        created: record.created,
        config: Arc::clone(&record.config),
        config_version: record.config_version,
        level: metadata.level(),
        assignment: Arc::clone(&record.assignment),
        is_standalone: record.is_standalone,
    }
}
