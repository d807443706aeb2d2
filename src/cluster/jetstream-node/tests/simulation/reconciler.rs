//! [`Driver`]: the thread around the [`Reconciler`] of a server. It performs actions, each some time after its decision.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::error::Error;
use std::ops::DerefMut;
use std::sync::Arc;

use clock::{Moment, Timestamp};
use jetstream_api::{ErrorCode, StorageType, StreamConfig};
use jetstream_meta::take_over::Inventories;
use jetstream_meta::{ClusterMetadata, Request, StoredStream, StreamRecord, StreamReport};
use jetstream_node::{
    Action, AnnouncedRevision, Availability, COMMIT_DELAY, EndKind, LocalState, Progress, Reconciler, Reconciliation,
    RunningStream, StaleLogs, StreamName, StreamRunner, TakeOver, creation_report, name_of,
};
use raft_group::{Assignment, HostEffect, Incarnation, LogChange, RaftLog, ServerId, StreamId, TrustRecord};
use store_backup::Prepared;

use crate::api::Requester;
use crate::backups::Backup;
use crate::operator::ACCOUNT;
use crate::owner::OwnerId;
use crate::server::{Input, Process, Task};
use crate::shell::storage;
use crate::world::{MS, World};

type Outcome<T> = Result<T, Box<dyn Error>>;

#[derive(Default)]
pub(crate) struct Driver {
    pub(crate) core: Reconciler,
    take_over: RefCell<TakeOver>,
    /// The names of a round that has not begun. Newer metadata or a restore may come first.
    planned: Option<Vec<StreamName>>,
    pass: Option<Pass>,
    /// A restore that waits for the end of the pass.
    restore: Option<Restore>,
    busy_until: u64,
}

/// Names that are reconciled with the same metadata: those of a round, or that of a restore.
struct Pass {
    metadata: Arc<ClusterMetadata>,
    names: VecDeque<StreamName>,
    /// With the action that is to be performed next.
    current: Option<(Reconciliation, Option<Action>)>,
    uncommitted: Vec<Arc<StreamRecord>>,
    is_round: bool,
    restore: Option<Restore>,
}

struct Restore {
    record: Arc<StreamRecord>,
    backup: Arc<Backup>,
    /// `None` in an undeletion.
    prepared: Option<Prepared>,
}

struct Local<'a> {
    process: &'a Process,
    now: Moment,
    name: &'a str,
}

impl Driver {
    /// Whether it has nothing to do, and waits for no response.
    pub(crate) fn is_settled(&self) -> bool {
        self.planned.is_none()
            && self.pass.is_none()
            && self.restore.is_none()
            && self.core.has_settled()
            && !self.core.has_work()
    }
}

impl LocalState for Local<'_> {
    fn id(&self) -> ServerId {
        self.process.log_trust.server()
    }

    fn incarnation(&self) -> Incarnation {
        self.process.log_trust.incarnation()
    }

    fn now(&self) -> Moment {
        self.now
    }

    fn has_account(&self) -> bool {
        true
    }

    fn running(&mut self) -> Option<RunningStream> {
        let owner = &self.process.owners[self.process.named(self.name)?.0];
        Some(RunningStream {
            created: owner.record.created,
            logged_as: owner.runner.logged_as(),
            is_retired: owner.is_retired,
            has_ended: owner.availability() == Availability::Ended,
        })
    }

    fn files(&self) -> Result<Option<StoredStream>, store::Error> {
        StoredStream::read(&self.process.settings.directory, ACCOUNT, self.name)
    }

    fn last_sequence(&self, config: &StreamConfig) -> Result<u64, store::Error> {
        storage(&self.process.settings).last_sequence(ACCOUNT, config)
    }

    fn has_logs(&self, stream: StreamId) -> bool {
        self.process.found_logs.contains_key(&stream)
    }

    fn logged_streams(&self) -> Vec<StreamId> {
        self.process.found_logs.keys().copied().collect()
    }

    fn has_own_logs(&self, assignment: &Assignment) -> bool {
        let logs = self.process.found_logs.get(&assignment.stream);
        logs.is_some_and(|logs| self.process.log_trust.has_taken_part(assignment, logs))
    }

    fn has_other_history(&self) -> bool {
        self.process.log_trust.has_other_history()
    }

    fn has_log_failed(&self) -> bool {
        self.process.has_log_failed
    }

    fn take_over(&self) -> impl DerefMut<Target = TakeOver> {
        self.process.reconciler.take_over.borrow_mut()
    }

    fn read_inventory(&self) -> Option<Inventories> {
        None
    }
}

impl World {
    /// Passes the reconciler an input, and wakes its thread.
    pub(crate) fn reconciler(&mut self, slot: usize) -> &mut Reconciler {
        let process = self.process(slot);
        process.touched.insert(Task::Reconciler);
        &mut process.reconciler.core
    }

    /// Lets the thread wake some time after an input, so that a round may skip versions of the metadata.
    pub(crate) fn delay_reconciler(&mut self, slot: usize) {
        if self.process(slot).reconciler.busy_until <= self.now {
            self.process(slot).reconciler.busy_until = self.now + self.thread_delay();
        }
    }

    pub(crate) fn run_reconciler(&mut self, slot: usize) {
        while self.now >= self.process(slot).reconciler.busy_until && !self.has_crashed(slot) {
            let Some(mut pass) = self.process(slot).reconciler.pass.take().or_else(|| self.begin_pass(slot)) else {
                return;
            };
            if pass.current.is_none() && pass.names.is_empty() {
                self.finish_pass(slot, pass);
            } else {
                self.take_step(slot, &mut pass);
                self.process(slot).reconciler.pass = Some(pass);
            }
        }
        let delay = self.process(slot).reconciler.busy_until.saturating_sub(self.now);
        self.set_timer(slot, Task::Reconciler, delay);
    }

    fn begin_pass(&mut self, slot: usize) -> Option<Pass> {
        let (own, now) = (self.servers[slot].id, self.servers[slot].clock(self.now).mono);
        let process = self.process(slot);
        let metadata = process.metadata.clone()?;
        let pass = |names, current, restore: Option<Restore>| Pass {
            metadata: metadata.clone(),
            names,
            current,
            uncommitted: Vec::new(),
            is_round: restore.is_none(),
            restore,
        };
        if let Some(restore) = process.reconciler.restore.take() {
            let stream = restore.record.id;
            let is_free = process.entered(stream).is_none();
            match process.reconciler.core.begin_restore(stream, metadata.clone(), is_free) {
                Ok(reconciliation) => return Some(pass(VecDeque::new(), Some((reconciliation, None)), Some(restore))),
                Err(error) => self.report(slot, stream, StreamReport::Failed(error)),
            }
        }
        let process = self.process(slot);
        if let Some(names) = process.reconciler.planned.take() {
            return Some(pass(names.into(), None, None));
        }
        let found =
            if process.reconciler.core.has_started() { Vec::new() } else { storage(&process.settings).stream_names() };
        let Process { reconciler: Driver { core, .. }, owners, node, .. } = self.process(slot);
        let announced = node.core.servers().map(|server| AnnouncedRevision {
            revision: node.revision_of(server.id),
            is_live: node.core.liveness().is_live(server.id),
            is_linked: server.is_linked,
        });
        let others: Vec<_> = announced.collect();
        let waits_until = if core.waits_for_metadata(&metadata, &others, now) {
            now + std::time::Duration::from_millis(10)
        } else if core.has_work() {
            now
        } else {
            core.next_retry()
        };
        if waits_until > now {
            self.set_timer(slot, Task::Reconciler, self.servers[slot].delay(waits_until.since(now)));
            return None;
        }
        let running = |stream| {
            owners
                .iter()
                .find(|owner| owner.is_entered && owner.record.id == stream)
                .map(|owner| name_of(&owner.record))
        };
        let round = core.plan(own, now, metadata.clone(), running, found);
        for (stream, report) in round.reports {
            self.count("reservations given back");
            self.report(slot, stream, report);
        }
        if round.names.is_empty() {
            return Some(pass(VecDeque::new(), None, None));
        }
        let delay = self.thread_delay();
        self.process(slot).reconciler.planned = Some(round.names);
        self.process(slot).reconciler.busy_until = self.now + delay;
        self.set_timer(slot, Task::Reconciler, delay);
        None
    }

    /// Performs the next action if there is one, and lets the core decide the one after it.
    fn take_step(&mut self, slot: usize, pass: &mut Pass) {
        let (mut reconciliation, action) = pass.current.take().unwrap_or_else(|| {
            let name = pass.names.pop_front().expect("the pass has not ended");
            (self.process(slot).reconciler.core.begin(name, pass.metadata.clone()), None)
        });
        let name = reconciliation.name().1.clone();
        if let Some(action) = action {
            match self.perform_action(slot, &name, &action, pass) {
                Ok(Progress::Waits) => {
                    self.count("actions that wait for a stream");
                    self.process(slot).reconciler.busy_until = self.now + 3 * MS;
                    return pass.current = Some((reconciliation, Some(action)));
                }
                Ok(Progress::Done(())) => {}
                Err(error) => {
                    if let Action::PlaceRestored(record) = &action {
                        self.report(slot, record.id, StreamReport::Failed(ErrorCode::StreamRestore.because(&error)));
                    } else {
                        self.check_failure(slot, &*error);
                    }
                    reconciliation.handle_failure(error.to_string());
                }
            }
        }
        let now = self.servers[slot].clock(self.now).mono;
        let Some(action) = reconciliation.next_action(&mut Local { process: self.process(slot), now, name: &name })
        else {
            self.process(slot).reconciler.core.finish(reconciliation);
            return self.check_idle(slot, &name, &pass.metadata);
        };
        if self.is_verbose {
            self.log_line(format_args!("s{slot} reconciles {name}: {:.60}", format!("{action:?}")));
        }
        self.process(slot).reconciler.busy_until = self.now + self.thread_delay();
        pass.current = Some((reconciliation, Some(action)));
    }

    fn finish_pass(&mut self, slot: usize, pass: Pass) {
        if !pass.uncommitted.is_empty() {
            let is_committed = self.process(slot).journal.commit().is_ok();
            pass.uncommitted
                .iter()
                .for_each(|record| self.report(slot, record.id, creation_report(record, is_committed)));
        } else if self.process(slot).journal.has_uncommitted() {
            self.schedule_input(slot, self.servers[slot].delay(COMMIT_DELAY), Input::Commit);
        }
        if pass.is_round {
            let end = self.process(slot).reconciler.core.finish_round(false);
            end.stale_logs.iter().for_each(|stale| self.remove_stale_logs(slot, stale));
            if end.has_adoption_ended {
                storage(&self.process(slot).settings).end_adoption();
            }
        }
    }

    fn perform_action(&mut self, slot: usize, name: &str, action: &Action, pass: &mut Pass) -> Outcome<Progress<()>> {
        let (storage, running) = (storage(&self.process(slot).settings), self.process(slot).named(name));
        let directory = storage.directory.with_durability(storage.durability);
        match action {
            Action::OpenReplica(record, spec) => {
                let id = self.add_owner(slot, StreamRunner::unopened(record.config.storage), record.clone());
                let logs = self.process(slot).found_logs.get(&record.id).cloned();
                let opened = self.call(slot, id, |runner, shell| runner.open_replica(spec.clone(), shell));
                let are_kept = self.process(slot).found_logs.get(&record.id) == logs.as_ref();
                assert!(
                    opened.is_ok() || are_kept || self.has_crashed(slot),
                    "a replica that cannot be opened forgets its logs"
                );
                opened.inspect_err(|_| self.owner(slot, id).has_ended = true)?;
                self.enter(slot, id, record);
                self.command(slot, id, |runner, shell| runner.start(shell));
            }
            Action::Open(record) => {
                let found = directory.stream(ACCOUNT, name)?.ok_or("its directory is gone")?;
                let identity = storage.admit_found(ACCOUNT, &found).map_err(|offline| offline.reason)?;
                let id = self.open_standalone(slot, record, identity)?;
                self.command(slot, id, |_, _| ());
            }
            Action::Create(record, past) => {
                let now = self.servers[slot].clock(self.now).wall;
                let stream = storage.create_stream(ACCOUNT, ((*record.config).clone(), record.created), None, now)?;
                let id = self.add_owner(slot, StreamRunner::new(stream, *past), record.clone());
                self.command(slot, id, |runner, shell| runner.start(shell));
                self.enter(slot, id, record);
                pass.uncommitted.push(record.clone());
            }
            Action::PlaceRestored(record) => self.place(slot, record, pass.restore.take().expect("it is a restore"))?,
            Action::Update(record, spec) => {
                let id = running.expect("only a stream that runs is updated");
                self.enter(slot, id, record);
                // A message arrives just before a standalone stream gets a group, and its sync is under way.
                let is_scaled_up = !spec.is_standalone && self.owner(slot, id).runner.standalone().is_some();
                if is_scaled_up
                    && self.chaos.contains(&self.now)
                    && self.leaders_of(record.id) == [slot]
                    && self.one_in(2)
                {
                    self.publish_now(slot, id, record);
                }
                if let Some(write) = self.call(slot, id, |runner, shell| runner.start_following(spec, shell)) {
                    let written =
                        write.and_then(jetstream_node::ConfigWrite::run).map_err(|error| error.description)?;
                    self.owner(slot, id).runner.handle_config_written(written);
                }
                match self.command(slot, id, |runner, shell| runner.follow(spec, shell)) {
                    Progress::Waits => return Ok(Progress::Waits),
                    Progress::Done(followed) => followed?,
                }
            }
            Action::Stop(_) => return self.end_running(slot, running.expect("it runs"), EndKind::Stop),
            Action::Delete(_, end_kind) => return self.end_running(slot, running.expect("it runs"), *end_kind),
            Action::DeleteFiles(stream, end_kind) => {
                self.check_deletion_of_files(slot, name);
                let (now, log) = (self.servers[slot].clock(self.now).wall, &self.servers[slot].files.log);
                let process = self.servers[slot].process.as_ref().expect("the server runs");
                let states = stream.filter(|_| storage.keeps(*end_kind)).and_then(|it| process.found_logs.get(&it));
                let logs = states.into_iter().flatten().map(|state| log.load(*state)).collect();
                let log_end = storage.apply_logs(ACCOUNT, name, logs, &process.log_trust, now);
                log_end.iter().for_each(|_| self.count("deleted streams completed from their logs"));
                let deletion = store::Deletion { time: Timestamp::EPOCH, applied: None, log_end };
                storage.end_files((ACCOUNT, name), *end_kind, deletion)?;
            }
            Action::SetAside => {
                self.count("files set aside");
                directory.set_aside(ACCOUNT, name)?;
            }
            Action::Label(label, text) => directory.set_label(ACCOUNT, name, *label, text.as_deref())?,
            Action::RemoveLogs(stream) => self.remove_logs(slot, *stream),
            Action::Offer(offer) => {
                self.submit_to(
                    slot,
                    Request::Adopt(offer.clone()),
                    Requester::Reconciler((ACCOUNT.into(), name.to_owned())),
                );
            }
            Action::Report(stream, report) => self.report(slot, *stream, report.clone()),
            Action::LoadAccount | Action::WriteConsumers(_) => unreachable!("the account exists, and no inventory"),
        }
        Ok(Progress::Done(()))
    }

    fn open_standalone(
        &mut self,
        slot: usize,
        record: &Arc<StreamRecord>,
        stored: (StreamConfig, Timestamp),
    ) -> Outcome<OwnerId> {
        let id = self.add_owner(slot, StreamRunner::unopened(StorageType::File), record.clone());
        let opened = self.call(slot, id, |runner, shell| runner.open_standalone(stored, None, shell));
        self.owner(slot, id).has_ended = opened.is_err();
        self.count("standalone streams opened");
        Ok(opened.map(|()| id)?)
    }

    /// Lets requests find an owner.
    fn enter(&mut self, slot: usize, id: OwnerId, record: &Arc<StreamRecord>) {
        let owner = self.owner(slot, id);
        assert!(owner.record.id == record.id, "a stream runs on the files of another one");
        (owner.record, owner.is_entered) = (record.clone(), true);
        self.process(slot).retire_if_dropped(record.id);
    }

    fn end_running(&mut self, slot: usize, id: OwnerId, end_kind: EndKind) -> Outcome<Progress<()>> {
        let owner = self.owner(slot, id);
        let (stream, was_replica) = (owner.record.id, owner.generation != Default::default());
        if end_kind != EndKind::Stop {
            if was_replica && owner.runner.standalone().is_some() {
                self.count("deletions of streams that have left their group");
            }
            self.check_deletion(slot, stream);
        }
        let Progress::Done(ending) = self.end(slot, id, end_kind, false) else { return Ok(Progress::Waits) };
        if let Some(stream) = self.owner(slot, id).runner.logged_as() {
            self.flush_log(slot);
            let mut states = self.servers[slot].files.log.states();
            states.retain(|state| state.identity.stream == stream);
            self.process(slot).found_logs.extend((!states.is_empty()).then_some((stream, states)));
        }
        self.owner(slot, id).is_entered = false;
        if ending.finish()?.is_some() {
            self.count("deleted streams kept");
        }
        Ok(Progress::Done(()))
    }

    fn remove_logs(&mut self, slot: usize, stream: StreamId) {
        for state in self.process(slot).found_logs.remove(&stream).unwrap_or_default() {
            self.perform(slot, stream, HostEffect::Log(LogChange::Remove(state.identity.peer)));
        }
    }

    fn remove_stale_logs(&mut self, slot: usize, stale: &StaleLogs) {
        let process = self.process(slot);
        let logged: Vec<_> = process.found_logs.keys().copied().filter(|stream| stale.contains(*stream)).collect();
        let closed: Vec<_> = process.log_trust.closed_streams().filter(|stream| stale.contains(*stream)).collect();
        logged.into_iter().for_each(|stream| self.remove_logs(slot, stream));
        closed.into_iter().for_each(|it| self.perform(slot, it, HostEffect::Record(TrustRecord::Dropped(it))));
    }

    /// Writes the stream of a backup that has arrived aside, one at a time.
    pub(crate) fn prepare_restore(&mut self, slot: usize, record: Arc<StreamRecord>, backup: Arc<Backup>) {
        let (now, process) = (self.servers[slot].clock(self.now).wall, self.process(slot));
        let driver = &mut process.reconciler;
        if driver.restore.is_some() || driver.pass.as_ref().is_some_and(|pass| !pass.is_round) {
            return self.schedule_input(slot, 5 * MS, Input::Uploaded(record, backup));
        }
        let prepare = || backup.prepare(&process.settings.directory, (&record.config, record.created), now);
        match backup.kept.is_none().then(prepare).transpose() {
            Ok(prepared) => {
                driver.restore = Some(Restore { record, backup, prepared });
                process.touched.insert(Task::Reconciler);
            }
            Err(error) => self.report(slot, record.id, StreamReport::Failed(ErrorCode::StreamRestore.because(error))),
        }
    }

    fn place(
        &mut self,
        slot: usize,
        record: &Arc<StreamRecord>,
        Restore { backup, prepared, .. }: Restore,
    ) -> Outcome<()> {
        prepared.map(Prepared::place).transpose()?;
        if let Some(kept) = &backup.kept {
            storage(&self.process(slot).settings).undelete(kept, ACCOUNT, &record.config, record.created)?;
        }
        self.histories.insert(record.id, backup.history.clone());
        self.history(record.id).record_config(&record.config);
        let id = self.open_standalone(slot, record, ((*record.config).clone(), record.created))?;
        self.command(slot, id, |_, _| ());
        self.enter(slot, id, record);
        self.await_restore(slot, id);
        Ok(())
    }
}
