//! What a request does on the server that responds to it, and what its response promises.

use std::sync::Arc;
use std::sync::mpsc::SyncSender;

use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, PurgeRequest};
use jetstream_api::{ConsumerConfig, RetentionPolicy};
use jetstream_node::{NewConsumer, Receipt, Tenure};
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

/// A request that waits for a stream. It returns to its server when this is dropped.
struct Parked(Option<Box<Call>>, SyncSender<Box<Call>>);

impl Drop for Parked {
    fn drop(&mut self) {
        let _fails_after_a_kill = self.0.take().map(|call| self.1.try_send(call));
    }
}

impl World {
    /// Runs a request on its stream. Returns it if the stream does not serve here.
    pub(crate) fn execute(&mut self, slot: usize, id: OwnerId, mut call: Box<Call>) -> Option<Box<Call>> {
        let is_read = matches!(call.command, Command::Read(..));
        let settles =
            is_read || matches!(call.command, Command::Delete { .. } | Command::AddConsumer(_) | Command::Backup);
        if settles
            && !std::mem::replace(&mut call.is_settled, true)
            && self.command(slot, id, |runner, shell| runner.must_settle(is_read, shell))
        {
            let parked = Arc::new(Parked(Some(call), self.process(slot).resumed.0.clone()));
            self.command(slot, id, |runner, shell| runner.when_settled(parked, is_read, shell));
            return None;
        }
        let done = match call.command {
            Command::Read(key, floor) => self.read(slot, id, key, floor),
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
            Command::AddConsumer(name) => self.check_new_consumer(slot, id, name),
            Command::UpdateConsumer(name) => self.change(slot, id, |stream, context| {
                let (old, created) = stream.consumer(name).map(|it| (it.config().clone(), it.created()))?;
                let config = ConsumerConfig { max_ack_pending: old.max_ack_pending + 1, ..old };
                let (promise, meta) = (exists(&config), consumer_meta(&config, created));
                stream.update_consumer(config, &meta, context)?.ok().map(|()| promise)
            }),
            Command::DeleteConsumer(name) => self.delete_consumer(slot, id, name),
            Command::StepDown => {
                self.command(slot, id, |runner, shell| runner.step_down(|_| true, shell).ok().map(drop))
            }
            Command::Backup => self.back_up(slot, id),
            Command::Traffic(_) | Command::Meta(_) | Command::Restore(..) => Some(()),
        };
        done.is_none().then_some(call)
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
    ) -> Option<()> {
        let (promise, receipt) = self.command(slot, id, |runner, shell| runner.change(shell, act))?;
        promise.into_iter().for_each(|promise| self.promise(slot, id, promise, receipt));
        Some(())
    }

    /// The first half of a creation. The stream can change its role or its leader before the second one.
    fn check_new_consumer(&mut self, slot: usize, id: OwnerId, name: &'static str) -> Option<()> {
        let tenure = self.owner(slot, id).tenure;
        if self.find_consumer(slot, id, name)?.is_some() {
            return self.change(slot, id, |stream, _| Some(exists(stream.consumer(name)?.config())));
        }
        let is_slow = self.profile.manages && self.chaos.contains(&self.now) && self.one_in(2);
        let delay = if is_slow { self.between(20 * MS, 200 * MS) } else { self.thread_delay() };
        self.schedule_input(slot, delay, Input::AddConsumer(id, name, tenure));
        Some(())
    }

    pub(crate) fn add_consumer(&mut self, slot: usize, id: OwnerId, name: &'static str, checked_in: Tenure) {
        // A server checks and creates one consumer of a stream at a time.
        if self.find_consumer(slot, id, name).flatten().is_some() {
            return;
        }
        let (profile, owner) = (self.profile, self.owner(slot, id));
        let (record, is_outdated) = (owner.record.clone(), owner.tenure != checked_in);
        let history = self.history(record.id);
        let first_owed = if name == crate::consumers::IDLE { history.publishes.len() } else { 0 };
        let acks_all = profile.acks_all && record.config.retention != RetentionPolicy::WorkQueue;
        let consumer = ConsumerHistory::new(name, first_owed, acks_all, profile.deliver_max);
        let config = consumer.config(history.consumers.len());
        history.consumers.push(consumer);
        let promise = exists(&config);
        let added = self.command(slot, id, |runner, shell| {
            let mut new = NewConsumer::from((config, checked_in));
            runner.start_consumer_creation(&new, shell).map_or(Ok(()), |creation| creation.run(&mut new))?;
            runner.add_consumer(new, shell, |_, _| ())
        });
        added.into_iter().for_each(|((), receipt)| self.promise(slot, id, promise, receipt));
        if is_outdated {
            self.count("consumers checked in an earlier tenure");
        }
    }

    fn delete_consumer(&mut self, slot: usize, id: OwnerId, name: &str) -> Option<()> {
        let (stream, found) = (self.owner(slot, id).record.id, self.find_consumer(slot, id, name)?);
        let Some(number) = found else { return Some(()) };
        self.history(stream).consumers[number].is_doomed = true;
        self.change(slot, id, |stream, context| {
            stream.delete_consumer(name, context).ok()?.then_some(Promise::ConsumerDeleted(number))
        })
    }

    /// Returns the number of the consumer of a name; `None` if the stream does not serve here.
    fn find_consumer(&mut self, slot: usize, id: OwnerId, name: &str) -> Option<Option<usize>> {
        let find = |stream: &jetstream::Stream| stream.consumer(name).map(|it| number_of_consumer(it.config()));
        self.command(slot, id, |runner, shell| runner.read(shell, find))
    }

    /// Has a response sent when its change is durable.
    fn promise(&mut self, slot: usize, id: OwnerId, promise: Promise, receipt: Receipt) {
        let owner = self.owner(slot, id);
        let promised = (owner.record.id, owner.last_epoch, promise);
        let number = self.promises.len();
        self.promises.push(promised);
        match promise {
            _ if self.has_crashed(slot) => {}
            // A standalone stream has written the files of its consumer when the call returns.
            Promise::ConsumerDeleted(_) if !receipt.is_replicated() => self.confirm(number),
            Promise::Consumer(..) if !receipt.is_replicated() => {
                let delay = self.disk_delay(slot);
                self.schedule_input(slot, delay, Input::CommitConsumer(number));
            }
            Promise::Removed(_) | Promise::RemovedBelow(_) | Promise::Consumer(..) | Promise::ConsumerDeleted(_) => {
                let answer = Box::new(move |result: Result<(), _>, outputs: &mut jetstream::Outputs| {
                    if result.is_ok() {
                        outputs.send(format!("done.{number}").as_bytes(), b"", b"", b"");
                    }
                });
                self.command(slot, id, |runner, shell| runner.when_durable(receipt, answer, shell));
            }
        }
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
