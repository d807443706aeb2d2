//! What a request does on the server that responds to it, and what its response promises.

use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, PurgeRequest};
use jetstream_api::{ApiError, ConsumerConfig, RetentionPolicy};
use jetstream_node::{ChangeKind, Generation, NewConsumer, Receipt, not_leading, successors};
use jetstream_replica::consumer_meta;
use raft_group::StreamId;

use crate::api::{Call, Command};
use crate::consumers::{ConsumerHistory, number_of_consumer};
use crate::history::Epoch;
use crate::owner::OwnerId;
use crate::server::Input;
use crate::world::{MS, World};

/// What a successful response tells the client.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Promise {
    Removed(u64),
    RemovedBelow(u64),
    /// The number of a consumer, and its `MaxAckPending`.
    Consumer(usize, i64),
    ConsumerDeleted(usize),
}

/// The error of a request, or what it has changed.
type Executed = Result<Option<(Promise, Receipt)>, ApiError>;

impl Promise {
    fn kind(self) -> ChangeKind {
        match self {
            Self::Removed(_) | Self::RemovedBelow(_) => ChangeKind::Stream,
            Self::Consumer(..) => ChangeKind::Consumer,
            Self::ConsumerDeleted(_) => ChangeKind::ConsumerDeletion,
        }
    }
}

impl World {
    /// Runs a request on its stream.
    pub(crate) fn execute(&mut self, slot: usize, id: OwnerId, call: Box<Call>) {
        let executed = match call.command {
            Command::Read(key, floor) => self.read(slot, id, key, floor).map(|()| None).ok_or_else(not_leading),
            Command::Delete { seq, erases } => {
                let request = MsgDeleteRequest { seq, no_erase: !erases };
                self.change(slot, id, |stream, context| {
                    stream.delete_message(request, context).ok().map(|_| Promise::Removed(seq))
                })
            }
            Command::PurgeBelow(seq) => self.change(slot, id, |stream, context| {
                let purged = stream.purge(&PurgeRequest { seq, ..PurgeRequest::default() }, context);
                purged.ok().map(|_| Promise::RemovedBelow(seq))
            }),
            Command::AddConsumer(name) => match self.find_consumer(slot, id, name) {
                Ok(None) => return self.plan_consumer(slot, id, name, call),
                Ok(Some(_)) => self.change(slot, id, |stream, _| Some(exists(stream.consumer(name)?.config()))),
                Err(error) => Err(error),
            },
            Command::UpdateConsumer(name) => self.change(slot, id, |stream, context| {
                let (old, created) = stream.consumer(name).map(|it| (it.config().clone(), it.created()))?;
                let config = ConsumerConfig { max_ack_pending: old.max_ack_pending + 1, ..old };
                let (promise, meta) = (exists(&config), consumer_meta(&config, created));
                stream.update_consumer(config, &meta, context)?.ok().map(|()| promise)
            }),
            Command::DeleteConsumer(name) => match self.find_consumer(slot, id, name) {
                Ok(Some(number)) => return self.discard_consumer(slot, id, (name, number), call),
                other => other.map(|_| None),
            },
            Command::StepDown => self.step_down(slot, id, &call),
            Command::Backup => self.back_up(slot, id).map(|()| None).ok_or_else(not_leading),
            Command::Traffic(_) | Command::Meta(_) | Command::Restore(..) => Ok(None),
        };
        self.respond(slot, id, call, executed);
    }

    fn step_down(&mut self, slot: usize, id: OwnerId, call: &Call) -> Executed {
        let stream = self.owner(slot, id).record.id;
        let (view, metadata) = self.view(slot);
        let record = metadata.stream(stream).expect("the request has found it");
        let Some(successors) = successors(&view, &metadata, record, || Ok(None))? else { return Ok(None) };
        let begun = self.command(slot, id, |runner, shell| runner.step_down(&successors, shell));
        begun.map(|_| None).map_err(|refusal| call.state.step_down_error(refusal))
    }

    fn read(&mut self, slot: usize, id: OwnerId, key: u64, floor: u64) -> Option<()> {
        let record = self.owner(slot, id).record.clone();
        let request = MsgGetRequest { last_by_subj: format!("{}.{key}", record.name()), ..Default::default() };
        let (response, _) =
            self.command(slot, id, |runner, shell| runner.change(shell, |stream, _| stream.message(&request)))?;
        let (now, epoch) = (self.now, self.owner(slot, id).last_epoch);
        let history = self.histories.get_mut(&record.id).filter(|_| !self.servers[slot].files.disk.is_crashed())?;
        match response {
            Ok(message) => {
                history.acknowledge(message.seq, history.number_of(&message.data), epoch, now);
                history.record_read(key, floor, message.seq);
            }
            Err(error) if error.code == 404 => history.record_read(key, floor, 0),
            Err(_) => return None,
        }
        self.count("linearizable reads");
        Some(())
    }

    /// Lets `act` change a stream. It returns what the response will promise, or `None` for an error.
    fn change(
        &mut self,
        slot: usize,
        id: OwnerId,
        act: impl FnOnce(&mut jetstream::Stream, &mut jetstream::StreamContext<'_>) -> Option<Promise>,
    ) -> Executed {
        let changed = self.command(slot, id, |runner, shell| runner.change(shell, act));
        changed.map(|(promise, receipt)| promise.zip(Some(receipt))).ok_or_else(not_leading)
    }

    /// Ends the first half of a creation. The stream can change its role or its leader before the second one.
    fn plan_consumer(&mut self, slot: usize, id: OwnerId, name: &'static str, call: Box<Call>) {
        let (generation, stream) = (self.owner(slot, id).generation, self.owner(slot, id).record.id);
        // Otherwise a quick request would mostly create the consumer before a slow one meets the new role.
        let is_scaling = self.operator.scaled_at.get(&stream).is_some_and(|at| self.now < at + 100 * MS);
        let is_slow = self.profile.manages && self.chaos.contains(&self.now) && (is_scaling || self.one_in(2));
        let delay = if is_slow { self.between(20 * MS, 200 * MS) } else { self.thread_delay() };
        self.schedule_input(slot, delay, Input::AddConsumer(id, name, generation, call));
    }

    pub(crate) fn add_consumer(
        &mut self,
        slot: usize,
        id: OwnerId,
        name: &'static str,
        checked_in: Generation,
    ) -> Executed {
        // A server checks and creates one consumer of a stream at a time.
        if self.find_consumer(slot, id, name).is_ok_and(|found| found.is_some()) {
            return Ok(None);
        }
        let (profile, owner) = (self.profile, self.owner(slot, id));
        let (record, is_outdated) = (owner.record.clone(), owner.generation != checked_in);
        let history = self.history(record.id);
        let first_owed = if name == crate::consumers::IDLE { history.publishes.len() } else { 0 };
        let acks_all = profile.acks_all && record.config.retention != RetentionPolicy::WorkQueue;
        let mut consumer = ConsumerHistory::new(name, first_owed, acks_all, profile.deliver_max);
        if name == crate::consumers::BUSY {
            (consumer.order_by, consumer.has_dead_letters) = (profile.order_by, profile.has_dead_letters);
        }
        let config = consumer.config(history.consumers.len());
        history.consumers.push(consumer);
        let promise = exists(&config);
        let added = self.command(slot, id, |runner, shell| {
            let mut new = NewConsumer::from((config, checked_in));
            runner.start_consumer_creation(&new, shell).map_or(Ok(()), |creation| creation.run(&mut new))?;
            runner.add_consumer(new, shell, |_, _| ())
        });
        if is_outdated {
            self.count("consumers checked in an earlier generation");
        }
        added.map(|((), receipt)| Some((promise, receipt)))
    }

    /// Begins a deletion. The stream can take messages, change its role or end while the files are removed.
    fn discard_consumer(&mut self, slot: usize, id: OwnerId, consumer: (&'static str, usize), call: Box<Call>) {
        let (stream, (name, number)) = (self.owner(slot, id).record.id, consumer);
        self.history(stream).consumers[number].is_doomed = true;
        let discarded = self.command(slot, id, |runner, shell| runner.change(shell, |it, _| it.discard_consumer(name)));
        if self.has_crashed(slot) {
            return;
        }
        if discarded.is_some_and(|(created, _)| created.is_some()) {
            let delay = self.disk_delay(slot);
            self.schedule_input(slot, delay, Input::DeleteConsumer(id, consumer, call));
        } else {
            self.delete_consumer(slot, id, consumer, call);
        }
    }

    pub(crate) fn delete_consumer(&mut self, slot: usize, id: OwnerId, (name, number): (&str, usize), call: Box<Call>) {
        let deleted = self.change(slot, id, |stream, context| {
            if stream.consumer(name).is_some_and(|it| number_of_consumer(it.config()) == number) {
                stream.delete_consumer(name, context).ok()?;
                return Some(Promise::ConsumerDeleted(number));
            }
            None
        });
        self.respond(slot, id, call, deleted);
    }

    /// Returns the number of the consumer of a name.
    fn find_consumer(&mut self, slot: usize, id: OwnerId, name: &str) -> Result<Option<usize>, ApiError> {
        let find = |stream: &jetstream::Stream| stream.consumer(name).map(|it| number_of_consumer(it.config()));
        self.command(slot, id, |runner, shell| runner.read(shell, find)).ok_or_else(not_leading)
    }

    /// Has the response to a request sent when it may be.
    pub(crate) fn respond(&mut self, slot: usize, id: OwnerId, call: Box<Call>, executed: Executed) {
        let (promise, receipt) = match executed {
            Ok(Some(changed)) if !self.has_crashed(slot) => changed,
            Ok(_) => return,
            Err(error) => return self.reject(slot, call, &error),
        };
        let owner = self.owner(slot, id);
        let promised = (owner.record.id, owner.last_epoch, promise);
        let number = self.promises.len();
        self.promises.push(promised);
        if call.waits_for_journal() && self.process(slot).journal.has_uncommitted() {
            let delay = self.disk_delay(slot);
            return self.schedule_input(slot, delay, Input::CommitCreation(id, number, receipt));
        }
        self.send_promise(slot, id, number, receipt);
    }

    pub(crate) fn send_promise(&mut self, slot: usize, id: OwnerId, number: usize, receipt: Receipt) {
        if !receipt.is_awaited(self.promises[number].2.kind()) {
            return self.confirm(number);
        }
        let answer = Box::new(move |result: Result<(), _>, outputs: &mut jetstream::Outputs| {
            if result.is_ok() {
                outputs.send(format!("done.{number}").as_bytes(), b"", b"", b"");
            }
        });
        self.command(slot, id, |runner, shell| runner.when_durable(receipt, answer, shell));
    }

    pub(crate) fn confirm(&mut self, number: usize) {
        let (stream, epoch, promise): (StreamId, Epoch, _) = self.promises[number];
        self.log_line(format_args!("{} confirms {promise:?} of {epoch:?}", self.oracle.name(stream)));
        let history = self.history(stream);
        let mut remove = |seqs: std::ops::Range<u64>| {
            seqs.for_each(|seq| _ = history.removed.entry(seq).or_insert(epoch));
            "removals"
        };
        let name = match promise {
            Promise::Removed(seq) => remove(seq..seq + 1),
            Promise::RemovedBelow(seq) => remove(1..seq),
            Promise::Consumer(number, version) => {
                let is_repeated =
                    |it: &ConsumerHistory| it.deleted.is_some() && it.name == history.consumers[number].name;
                let follows_another = history.consumers[..number].iter().any(is_repeated);
                let versions = &mut history.consumers[number].versions;
                let before = versions.iter().map(|(_, version)| *version).max();
                versions.insert((epoch, version));
                match before {
                    None if follows_another => "consumers created again",
                    None => "consumers created",
                    Some(before) if before < version => "consumers updated",
                    Some(_) => return,
                }
            }
            Promise::ConsumerDeleted(number) => {
                history.consumers[number].deleted.get_or_insert(epoch);
                "consumers deleted"
            }
        };
        self.count(name);
    }
}

fn exists(config: &ConsumerConfig) -> Promise {
    Promise::Consumer(number_of_consumer(config), config.max_ack_pending)
}
