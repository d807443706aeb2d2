//! [`Owner`]: the inbox, the timers and the jobs around the runner of one stream.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use clock::Timestamp;
use jetstream::{Delivered, Outputs};
use jetstream_meta::StreamRecord;
use jetstream_node::{
    Availability, EndKind, Ending, Generation, MaintenanceJob, MaintenanceStep, Progress, RunnerInput, StreamRunner,
    SyncTarget,
};
use jetstream_replica::Work;
use store::SyncRequest;

use crate::clients::ClientMessage;
use crate::consumers::number_of_consumer;
use crate::copies::Shared;
use crate::history::Epoch;
use crate::server::{Input, Task};
use crate::shell::Shell;
use crate::world::{MS, World};

/// An owner in one run of a server. One that has ended stays, because timers, jobs and requests may still refer to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OwnerId(pub(crate) usize);

pub(crate) struct Owner {
    pub(crate) runner: StreamRunner,
    pub(crate) record: Arc<StreamRecord>,
    pub(crate) shown: Availability,
    pub(crate) generation: Generation,
    /// Whether requests find it.
    pub(crate) is_entered: bool,
    pub(crate) is_subscribed: bool,
    pub(crate) shared: Shared,
    pub(crate) is_retired: bool,
    /// Whether it was opened after its deletion, by a server with old metadata. Faults may have taken all copies by then, so
    /// its history promises nothing.
    pub(crate) is_obsolete: bool,
    pub(crate) has_closed_files: bool,
    pub(crate) has_ended: bool,
    /// Its leadership, while it serves.
    pub(crate) epoch: Option<Epoch>,
    pub(crate) last_epoch: Epoch,
    pub(crate) outputs: Outputs,
    /// The subscription for the responses to its dead letters.
    pub(crate) listener: Option<jetstream::Listener>,
    pub(crate) inputs: Vec<RunnerInput>,
    messages: VecDeque<ClientMessage>,
    jobs: BTreeMap<u64, Job>,
    last_job: u64,
    /// By [`Alarm`].
    alarms: [Option<u64>; 3],
}

/// What other threads do for an owner, and their results on the way back.
pub(crate) enum Job {
    Sync(SyncTarget, SyncRequest),
    Work(Work),
    Maintenance(MaintenanceJob),
    Result(RunnerInput),
    NextStep(MaintenanceStep),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Alarm {
    Deadline,
    Maintenance,
    Checkpoint,
}

impl Owner {
    pub(crate) fn availability(&self) -> Availability {
        self.shown.unless_retired(self.is_retired)
    }

    /// Whether the stream's subjects lead here.
    pub(crate) fn has_interest(&self) -> bool {
        self.is_subscribed && !self.is_retired
    }
}

impl World {
    pub(crate) fn owner(&mut self, slot: usize, id: OwnerId) -> &mut Owner {
        &mut self.process(slot).owners[id.0]
    }

    pub(crate) fn add_owner(&mut self, slot: usize, runner: StreamRunner, record: Arc<StreamRecord>) -> OwnerId {
        let is_obsolete = self.is_deleted(record.id);
        let owners = &mut self.process(slot).owners;
        owners.push(Owner {
            runner,
            record,
            shown: Availability::Serving,
            generation: Generation::default(),
            is_entered: false,
            is_subscribed: false,
            shared: Shared::default(),
            is_retired: false,
            is_obsolete,
            has_closed_files: false,
            has_ended: false,
            epoch: None,
            last_epoch: Epoch::default(),
            outputs: Outputs::default(),
            listener: None,
            inputs: Vec::new(),
            messages: VecDeque::new(),
            jobs: BTreeMap::new(),
            last_job: 0,
            alarms: [None; 3],
        });
        OwnerId(owners.len() - 1)
    }

    /// Returns how many messages then wait.
    pub(crate) fn enqueue(&mut self, slot: usize, id: OwnerId, messages: Vec<ClientMessage>) -> usize {
        self.process(slot).touched.insert(Task::Owner(id));
        let inbox = &mut self.owner(slot, id).messages;
        inbox.extend(messages);
        inbox.len()
    }

    /// Passes the runner what waits, then a command, and runs a round.
    pub(crate) fn command<T>(
        &mut self,
        slot: usize,
        id: OwnerId,
        act: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> T,
    ) -> T {
        self.process(slot).touched.remove(&Task::Owner(id));
        let owner = self.owner(slot, id);
        let (inputs, mut messages) = (std::mem::take(&mut owner.inputs), std::mem::take(&mut owner.messages));
        let (result, is_due) = self.call(slot, id, |runner, shell| {
            inputs.into_iter().for_each(|input| runner.handle_input(input, shell));
            if !messages.is_empty() && runner.is_accepting(shell) {
                messages.drain(..).for_each(|message| pass_message(runner, shell, &message));
            }
            let result = act(runner, shell);
            (result, runner.advance(shell) == Delivered::More || (!messages.is_empty() && runner.is_accepting(shell)))
        });
        self.owner(slot, id).messages = messages;
        self.check_sharing(slot, id);
        while let Ok(call) = self.process(slot).resumed.1.try_recv() {
            let delay = self.thread_delay();
            self.schedule_input(slot, delay, Input::Handle(call));
        }
        if is_due {
            self.set_timer(slot, Task::Owner(id), 0);
        }
        result
    }

    /// Tries to end a stream. The caller repeats that while it waits.
    pub(crate) fn end(&mut self, slot: usize, id: OwnerId, end_kind: EndKind, is_overdue: bool) -> Progress<Ending> {
        self.owner(slot, id).is_retired = true;
        let progress = self.command(slot, id, |runner, shell| runner.end(end_kind, is_overdue, shell));
        self.owner(slot, id).has_ended = matches!(progress, Progress::Done(_));
        progress
    }

    pub(crate) fn add_job(&mut self, slot: usize, id: OwnerId, job: Job) {
        let delay = match job {
            Job::Sync(..) | Job::Maintenance(_) => self.disk_delay(slot),
            Job::Work(_) => self.disk_delay(slot) + self.between(0, 20 * MS),
            Job::Result(_) | Job::NextStep(_) => self.thread_delay(),
        };
        let owner = self.owner(slot, id);
        owner.last_job += 1;
        let number = owner.last_job;
        owner.jobs.insert(number, job);
        self.schedule_input(slot, delay, Input::Job(id, number));
    }

    pub(crate) fn run_job(&mut self, slot: usize, id: OwnerId, number: u64) {
        // The others sync their own blocks, as on a server with few busy streams.
        if !number.is_multiple_of(5) && matches!(self.owner(slot, id).jobs.get(&number), Some(Job::Sync(..))) {
            self.share_syncs(slot);
        }
        let owner = self.owner(slot, id);
        let next = match owner.jobs.remove(&number) {
            None => return,
            Some(Job::Result(input)) => {
                owner.inputs.push(input);
                return self.command(slot, id, |_, _| ());
            }
            Some(Job::NextStep(step)) => return self.maintain(slot, id, step),
            Some(_) if owner.has_closed_files => return self.count("jobs of ended streams"),
            Some(Job::Sync(target, request)) => Job::Result(RunnerInput::Synced(target, request.run())),
            Some(Job::Work(work)) => Job::Result(RunnerInput::Done(Box::new(work.run()))),
            Some(Job::Maintenance(job)) => Job::NextStep(job.run()),
        };
        self.add_job(slot, id, next);
    }

    /// Commits the syncs that wait on a server to its journal, also those of streams that have ended.
    fn share_syncs(&mut self, slot: usize) {
        let process = self.process(slot);
        let jobs = process.owners.iter_mut().flat_map(|owner| owner.jobs.values_mut());
        let requests = jobs.filter_map(|job| if let Job::Sync(_, request) = job { Some(request) } else { None });
        let mut requests = Vec::from_iter(requests.filter(|request| request.can_be_shared()));
        process.message_journal.commit(&mut requests);
        if requests.iter().any(|request| request.is_done()) {
            self.count("shared syncs");
        }
    }

    /// Runs the next job of an owner before its time. Returns whether there was one.
    pub(crate) fn hasten_job(&mut self, slot: usize, id: OwnerId) -> bool {
        let number = self.owner(slot, id).jobs.keys().next().copied();
        number.inspect(|number| self.run_job(slot, id, *number)).is_some()
    }

    pub(crate) fn set_alarm(&mut self, slot: usize, id: OwnerId, alarm: Alarm, at: Timestamp) {
        let server = &self.servers[slot];
        let delay = server.delay(at.since(server.clock(self.now).wall));
        // A message of a standalone stream expires only when it is durable, and a sync takes virtual time.
        let is_replica = self.owner(slot, id).runner.replica().is_some();
        self.set_alarm_in(slot, id, alarm, if is_replica { delay } else { delay.max(MS) });
    }

    fn set_alarm_in(&mut self, slot: usize, id: OwnerId, alarm: Alarm, delay: u64) {
        let due = self.now + delay;
        let scheduled = &mut self.owner(slot, id).alarms[alarm as usize];
        if scheduled.is_none_or(|scheduled| due < scheduled) {
            *scheduled = Some(due);
            self.schedule_input(slot, delay, Input::Alarm(id, alarm));
        }
    }

    pub(crate) fn ring(&mut self, slot: usize, id: OwnerId, alarm: Alarm) {
        let now = self.now;
        let owner = self.owner(slot, id);
        if owner.alarms[alarm as usize].take_if(|due| *due <= now).is_none() {
            return;
        }
        if alarm == Alarm::Deadline {
            self.command(slot, id, |runner, shell| runner.handle_deadline(shell));
        } else if owner.jobs.values().any(|job| matches!(job, Job::Maintenance(_) | Job::NextStep(_))) {
            // One thread does all maintenance.
            self.set_alarm_in(slot, id, alarm, 20 * MS);
        } else {
            let _fails_on_a_bad_disk = self.process(slot).journal.flush();
            let _fails_on_a_bad_disk = self.process(slot).message_journal.flush();
            self.maintain(slot, id, MaintenanceStep::first(alarm == Alarm::Checkpoint));
        }
    }

    fn maintain(&mut self, slot: usize, id: OwnerId, step: MaintenanceStep) {
        let steps = Cell::new(self.below(8));
        let has_time = || steps.replace(steps.get().saturating_sub(1)) > 0;
        if let Some(job) = self.command(slot, id, |runner, shell| runner.maintain(step, has_time, shell)) {
            self.add_job(slot, id, Job::Maintenance(job));
        }
    }

    pub(crate) fn scrub(&mut self, slot: usize) {
        for id in self.running_owners(slot) {
            self.command(slot, id, |runner, _| {
                while runner.scrub(1 << 20).is_some_and(|step| step.is_ok_and(|step| !step.is_round_done)) {}
            });
        }
    }

    pub(crate) fn running_owners(&mut self, slot: usize) -> Vec<OwnerId> {
        let owners = self.process(slot).owners.iter().enumerate();
        owners.filter(|(_, owner)| !owner.has_ended).map(|(place, _)| OwnerId(place)).collect()
    }
}

/// Leaves out pulls and acknowledgements for another consumer of the same name: no client could tell what they have done.
fn pass_message(runner: &mut StreamRunner, shell: &mut Shell<'_>, message: &ClientMessage) {
    if let Some((name, number)) = message.consumer {
        let found = runner.read(shell, |stream| stream.consumer(name).map(|it| number_of_consumer(it.config())));
        if found.flatten().is_some_and(|found| found != number) {
            return;
        }
    }
    let ClientMessage { kind, subject, reply, headers, payload, .. } = message;
    let [subject, reply, headers, payload] = [subject, reply, headers, payload].map(String::as_bytes);
    runner.handle_message(&jetstream::Input { kind: *kind, subject, reply, headers, payload }, shell);
}
