//! [`Pass`]: answers the questions of a [`Reconciliation`] about one name, and performs its actions.

use std::ops::DerefMut;
use std::sync::Arc;

use clock::Moment;
use jetstream_api::{ApiError, StreamConfig};
use jetstream_meta::take_over::Inventories;
use jetstream_meta::{ClusterMetadata, Done, Request, StoredStream, StreamRecord};
use jetstream_node::{Action, Availability, EndKind, LocalState, Reconciliation, RunningStream, StreamName, TakeOver};
use parking_lot::{Mutex, RwLock};
use raft_group::{Assignment, HealthProblem, Incarnation, LinkKind, ServerId, StreamId};
use server_core::Batch;
use threads::fault;

use super::Cluster;
use crate::account::{JsAccount, JsAccounts};
use crate::context::JetStreamContext;
use crate::recover;
use crate::stream_owner::StreamOwner;

/// Why an action has failed, as a sentence.
type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

/// Performs [`Action::PlaceRestored`]; `None` if that fails.
type Place<'a> = &'a mut dyn FnMut(&mut Batch) -> Option<Arc<StreamOwner>>;

/// Names that are reconciled with the same metadata, and share a commit of the journal.
pub(super) struct Pass<'a> {
    pub(super) cluster: &'a Arc<Cluster>,
    pub(super) context: &'a Arc<JetStreamContext>,
    pub(super) accounts: &'a RwLock<JsAccounts>,
    pub(super) metadata: &'a Arc<ClusterMetadata>,
    /// New standalone streams, which are reported after the commit.
    pub(super) uncommitted: Mutex<Vec<Arc<StreamRecord>>>,
}

/// What this server has under one name.
struct Local<'a> {
    pass: &'a Pass<'a>,
    name: &'a StreamName,
    account: Option<Arc<JsAccount>>,
    owner: Option<Arc<StreamOwner>>,
    batch: &'a mut Batch,
}

impl Pass<'_> {
    pub(super) fn reconcile(&self, name: &StreamName, batch: &mut Batch) {
        let reconciliation = self.cluster.reconciler.core().begin(name.clone(), Arc::clone(self.metadata));
        self.perform(reconciliation, batch, &mut |_| None);
        self.context.recovery_progress.record_done();
    }

    /// Performs all actions of a reconciliation. A panic keeps only its name offline.
    pub(super) fn perform(&self, mut reconciliation: Reconciliation, batch: &mut Batch, place: Place<'_>) {
        let name = &reconciliation.name().clone();
        let account = self.accounts.read().get(&*name.0).cloned();
        let owner = account.as_ref().and_then(|account| account.stream(&name.1));
        let mut local = Local { pass: self, name, account, owner, batch };
        while let Err(fault) = fault::catch(|| {
            while let Some(action) = reconciliation.next_action(&mut local) {
                local.perform(action, place).unwrap_or_else(|error| reconciliation.handle_failure(error.to_string()));
            }
        }) {
            fault.report(format_args!("the stream '{} > {}' stays offline", name.0, name.1));
            local.batch.recover();
            reconciliation.handle_failure("internal fault".to_owned());
        }
        self.cluster.reconciler.core().finish(reconciliation);
    }
}

impl Local<'_> {
    fn perform(&mut self, action: Action, place: Place<'_>) -> Outcome<()> {
        let Pass { cluster, context, .. } = self.pass;
        let (account, stream) = self.name;
        match action {
            Action::OpenReplica(record, spec) => {
                let account = self.account()?;
                let identity = (Arc::clone(&spec.config), spec.created);
                let owner = StreamOwner::open(identity, Arc::clone(&account), self.batch, |runner, shell| {
                    runner.open_replica(spec, shell)
                })?;
                cluster.enter(&owner, &record);
                account.insert(Arc::clone(&owner));
                owner.start(self.batch);
            }
            Action::Open(_) => {
                let found = context.directory.stream(account, stream)?.ok_or("its directory is gone")?;
                let opened = recover::open_found(context, &self.account()?, &found, self.batch);
                self.owner = Some(opened.map_err(|offline| offline.reason)?);
            }
            Action::Create(record, past) => {
                let created =
                    self.account()?.create_stream(((*record.config).clone(), record.created), past, self.batch);
                cluster.enter(&created.map_err(|error| error.description)?, &record);
                self.pass.uncommitted.lock().push(record);
            }
            Action::PlaceRestored(record) => {
                let account = self.account()?;
                let owner = place(self.batch).ok_or("the restore has failed")?;
                account.insert(Arc::clone(&owner));
                cluster.enter(&owner, &record);
            }
            Action::Update(record, spec) => {
                let owner = self.owner.as_ref().ok_or("it does not run")?;
                cluster.enter(owner, &record);
                owner.follow(&spec, self.batch)?;
            }
            Action::Stop(id) => self.end(id, EndKind::Stop)?,
            Action::Delete(id, end_kind) => self.end(id, end_kind)?,
            Action::DeleteFiles(id, end_kind) => {
                let log_end = id.filter(|_| context.storage().keeps(end_kind)).and_then(|id| self.apply_logs(id));
                context.end_files((account, stream), end_kind, log_end)?;
            }
            Action::SetAside => {
                let place = context.directory().set_aside(account, stream)?;
                tracing::warn!(
                    "The files of '{account} > {stream}' are not those of the cluster's stream of this name, or are damaged; they were moved to {}",
                    place.display()
                );
            }
            Action::Label(label, text) => context.directory().set_label(account, stream, label, text.as_deref())?,
            Action::RemoveLogs(id) => cluster.node.remove_logs(id, self.batch),
            Action::LoadAccount => cluster.load_account(account),
            Action::WriteConsumers(consumers) => consumers.write(&context.directory, self.name)?,
            Action::Offer(offer) => {
                let weak = Arc::downgrade(cluster);
                let name = self.name.clone();
                let done = move |response: Result<Done, ApiError>, _: &mut Batch| {
                    if let Some(cluster) = weak.upgrade() {
                        cluster.reconciler.input(|core| core.handle_offer_response(name, response.map(drop)));
                    }
                };
                cluster.submit(Request::Adopt(offer), self.batch, Box::new(done));
            }
            Action::Report(id, report) => cluster.report(id, report),
        }
        Ok(())
    }

    fn account(&self) -> Outcome<Arc<JsAccount>> {
        Ok(self.account.clone().ok_or("its account has no JetStream on this server")?)
    }

    fn apply_logs(&self, id: StreamId) -> Option<[u64; 3]> {
        let Pass { cluster, context, .. } = self.pass;
        let (account, stream) = self.name;
        let logs = cluster.node.take_logs(id);
        cluster.node.keep_logs(logs.iter().map(|log| log.state).collect());
        let log_trust = cluster.node.log_trust().clone();
        context.storage().apply_logs(account, stream, logs, &log_trust, context.stream_clock()().wall)
    }

    fn end(&mut self, id: Option<StreamId>, end_kind: EndKind) -> Outcome<()> {
        let (cluster, Some(owner)) = (self.pass.cluster, self.owner.take()) else { return Ok(()) };
        let ended = owner.end(end_kind, self.batch);
        if let Some(stream) = owner.logged_as(self.batch) {
            self.batch.flush();
            cluster.node.find_logs_again(&[stream].into());
        }
        // Only now: the response to a deletion waits for this, and must follow the end of the stream's interest.
        let mut owners = cluster.owners.write();
        match id {
            Some(id) if owners.get(&id).is_some_and(|(known, _)| Arc::ptr_eq(known, &owner)) => _ = owners.remove(&id),
            Some(_) | None => owners.retain(|_, (known, _)| !Arc::ptr_eq(known, &owner)),
        }
        Ok(ended?)
    }
}

impl LocalState for Local<'_> {
    fn id(&self) -> ServerId {
        self.pass.cluster.node.id()
    }

    fn incarnation(&self) -> Incarnation {
        self.pass.cluster.node.incarnation()
    }

    fn now(&self) -> Moment {
        self.batch.now.mono
    }

    fn has_account(&self) -> bool {
        self.account.is_some()
    }

    fn is_account_unknown(&self) -> bool {
        self.account.is_none() && !self.pass.context.settings().has_resolver
    }

    fn has_hub_login(&self) -> bool {
        self.pass.cluster.has_hub_login(self.pass.context, &self.name.0, LinkKind::Direct)
    }

    fn running(&mut self) -> Option<RunningStream> {
        let owner = self.owner.as_ref()?;
        Some(RunningStream {
            created: owner.created(),
            logged_as: owner.logged_as(self.batch),
            is_retired: owner.subjects().is_retired(),
            has_ended: owner.availability() == Availability::Ended,
        })
    }

    fn files(&self) -> Result<Option<StoredStream>, store::Error> {
        StoredStream::read(&self.pass.context.directory, &self.name.0, &self.name.1)
    }

    fn last_sequence(&self, config: &StreamConfig) -> Result<u64, store::Error> {
        self.pass.context.storage().last_sequence(&self.name.0, config)
    }

    fn has_logs(&self, stream: StreamId) -> bool {
        self.pass.cluster.node.has_logs(stream)
    }

    fn logged_streams(&self) -> Vec<StreamId> {
        self.pass.cluster.node.logged_streams()
    }

    fn has_own_logs(&self, assignment: &Assignment) -> bool {
        self.pass.cluster.node.has_own_logs(assignment)
    }

    fn has_other_history(&self) -> bool {
        self.pass.cluster.node.log_trust().has_other_history()
    }

    fn has_log_failed(&self) -> bool {
        matches!(self.pass.cluster.node.health_problem(), Some(HealthProblem::LogFailed(_)))
    }

    fn take_over(&self) -> impl DerefMut<Target = TakeOver> {
        self.pass.cluster.take_over.lock()
    }

    fn read_inventory(&self) -> Option<Inventories> {
        self.pass.cluster.read_inventory(self.pass.context)
    }
}
