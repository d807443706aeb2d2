//! [`Owner`]: runs one stream on a server, as a replica or standalone, and passes the requests of clients to it.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use jetstream::{Delivered, Environment, Outputs, Stream, StreamContext};
use jetstream_api::ConsumerConfig;
use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, PurgeRequest};
use jetstream_meta::{StreamRecord, StreamReport};
use jetstream_replica::{Applied, Maintenance, ReplicaOutput, StreamReplica, Work};
use raft_group::{Liveness, ReadId, StreamId};
use store::{Position, SyncRequest};

use crate::clients::{CONSUMER, ClientRequest, number_of};
use crate::history::Epoch;
use crate::server::{Input, Process};
use crate::world::{MS, World};

pub(crate) enum Held {
    Replica(Box<StreamReplica>),
    Standalone(Box<Stream>),
}

pub(crate) struct Owner {
    pub(crate) held: Held,
    pub(crate) record: Arc<StreamRecord>,
    /// Its leadership, while it serves.
    pub(crate) epoch: Option<Epoch>,
    /// Syncs of a standalone stream that are under way.
    pub(crate) syncs: usize,
    last_epoch: Epoch,
    inbox: VecDeque<ClientRequest>,
    /// Key and floor of each read.
    reads: BTreeMap<ReadId, Vec<(u64, u64)>>,
    /// What is confirmed when a position is durable.
    promises: Vec<(Position, Promise)>,
    outputs: Outputs,
}

#[derive(Clone, Copy, Debug)]
enum Promise {
    Removed(u64),
    RemovedBelow(u64),
    Consumer,
}

struct Everybody;

impl Environment for Everybody {
    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }
}

impl Owner {
    pub(crate) fn new(held: Held, record: Arc<StreamRecord>) -> Self {
        Self {
            held,
            record,
            epoch: None,
            syncs: 0,
            last_epoch: Epoch::default(),
            inbox: VecDeque::new(),
            reads: BTreeMap::new(),
            promises: Vec::new(),
            outputs: Outputs::default(),
        }
    }

    pub(crate) fn replica(&self) -> Option<&StreamReplica> {
        if let Held::Replica(replica) = &self.held { Some(replica) } else { None }
    }

    /// Returns the stream, if it serves requests.
    pub(crate) fn stream(&mut self, servers: &Liveness, context: &StreamContext<'_>) -> Option<&mut Stream> {
        match &mut self.held {
            Held::Replica(replica) => Some(replica.leader(servers, context.now.mono)?.stream()),
            Held::Standalone(stream) => Some(stream),
        }
    }

    fn is_accepting(&mut self, servers: &Liveness, context: &StreamContext<'_>) -> bool {
        match &mut self.held {
            Held::Replica(replica) => replica.is_accepting(servers, context.now.mono),
            Held::Standalone(_) => self.record.is_standalone,
        }
    }

    /// Passes on waiting requests. Returns the reads that need no confirmation.
    fn handle_inbox(&mut self, servers: &Liveness, context: &mut StreamContext<'_>) -> Vec<(u64, u64)> {
        let mut reads = Vec::new();
        while self.is_accepting(servers, context)
            && let Some(request) = self.inbox.pop_front()
        {
            match (&request, &mut self.held) {
                (ClientRequest::Message { kind, subject, reply, headers, payload }, held) => {
                    let [subject, reply, headers, payload] = [subject, reply, headers, payload].map(String::as_bytes);
                    let input = jetstream::Input { kind: *kind, subject, reply, headers, payload };
                    match held {
                        Held::Replica(replica) => replica.handle(&input, context),
                        Held::Standalone(stream) => stream.handle(&input, context),
                    }
                }
                (ClientRequest::Read(key, floor), _) => reads.push((*key, *floor)),
                (ClientRequest::StepDown, Held::Replica(replica)) => {
                    _ = replica.step_down(servers, context.now.mono, |_| true)
                }
                (ClientRequest::StepDown, Held::Standalone(_)) => {}
                (ClientRequest::Delete { .. } | ClientRequest::PurgeBelow(_) | ClientRequest::AddConsumer(_), _) => {
                    let promise = self.change(&request, servers, context);
                    self.promises.extend(promise);
                    if let Held::Replica(replica) = &mut self.held {
                        replica.propose_now();
                    }
                }
            }
        }
        let Held::Replica(replica) = &mut self.held else { return reads };
        if !reads.is_empty()
            && let Ok(read) = replica.request_read(servers, context.now.mono)
        {
            self.reads.entry(read).or_default().extend(reads);
        }
        Vec::new()
    }

    fn change(
        &mut self,
        request: &ClientRequest,
        servers: &Liveness,
        context: &mut StreamContext<'_>,
    ) -> Option<(Position, Promise)> {
        if let ClientRequest::Delete { seq, erases } = *request {
            let request = MsgDeleteRequest { seq, no_erase: !erases };
            return Some((
                self.stream(servers, context)?.delete_message(request, context).ok()?,
                Promise::Removed(seq),
            ));
        }
        if let ClientRequest::PurgeBelow(seq) = *request {
            let purged =
                self.stream(servers, context)?.purge(&PurgeRequest { seq, ..PurgeRequest::default() }, context);
            return Some((purged.ok()?.position, Promise::RemovedBelow(seq)));
        }
        let (Held::Replica(replica), ClientRequest::AddConsumer(json)) = (&mut self.held, request) else { return None };
        let leader = replica.leader(servers, context.now.mono)?;
        if leader.stream().consumer(CONSUMER).is_none() {
            let (name, config) = (CONSUMER.to_owned(), serde_json::from_str(json).expect("a configuration"));
            let config = ConsumerConfig { durable_name: name.clone(), name, ..config };
            leader.add_consumer(config, context.now.wall, context).ok()?;
        }
        Some((leader.stream().assigned(), Promise::Consumer))
    }

    /// Returns the promises that are due, and forgets those of an earlier leadership.
    fn take_kept_promises(&mut self) -> Vec<Promise> {
        let mut kept = Vec::new();
        self.promises.retain(|(position, promise)| {
            let outcome = match &mut self.held {
                Held::Replica(replica) => replica.durability(*position),
                Held::Standalone(stream) => stream.is_durable(*position).then_some(true),
            };
            kept.extend((outcome == Some(true)).then_some(*promise));
            outcome.is_none()
        });
        kept
    }
}

impl World {
    /// Calls something with a server's time and a place for messages to clients.
    pub(crate) fn with_context<T>(
        &mut self,
        slot: usize,
        call: impl FnOnce(&mut Process, &mut StreamContext<'_>) -> T,
    ) -> T {
        let (now, outputs) = (self.servers[slot].clock(self.now), &mut Outputs::default());
        let process = self.servers[slot].process.as_mut().expect("the server runs");
        call(process, &mut StreamContext { now, outputs, rng: &mut self.rng, environment: &Everybody })
    }

    /// Calls an owner, which runs afterwards.
    pub(crate) fn with_owner<T>(
        &mut self,
        slot: usize,
        stream: StreamId,
        call: impl FnOnce(&mut Owner, &Liveness, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        let now = self.servers[slot].clock(self.now);
        let Process { owners, liveness, touched, .. } = self.servers[slot].process.as_mut()?;
        let owner = owners.get_mut(&stream)?;
        touched.insert(stream);
        let mut outputs = std::mem::take(&mut owner.outputs);
        let result = call(
            owner,
            liveness,
            &mut StreamContext { now, outputs: &mut outputs, rng: &mut self.rng, environment: &Everybody },
        );
        owner.outputs = outputs;
        Some(result)
    }

    pub(crate) fn with_replica<T>(
        &mut self,
        slot: usize,
        stream: StreamId,
        call: impl FnOnce(&mut StreamReplica, &Liveness, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        self.with_owner(slot, stream, |owner, servers, context| {
            if let Held::Replica(replica) = &mut owner.held { Some(call(replica, servers, context)) } else { None }
        })?
    }

    pub(crate) fn enqueue(&mut self, slot: usize, stream: StreamId, requests: Vec<ClientRequest>) {
        self.with_owner(slot, stream, |owner, _, _| owner.inbox.extend(requests));
    }

    pub(crate) fn finish_work(&mut self, slot: usize, stream: StreamId, work: Work) {
        let done = work.run();
        self.with_replica(slot, stream, |replica, _, context| replica.handle_done(done, context.now.mono));
    }

    pub(crate) fn finish_sync(
        &mut self,
        slot: usize,
        stream: StreamId,
        consumer: Option<jetstream::ConsumerId>,
        request: SyncRequest,
    ) {
        let outcome = request.run();
        self.with_owner(slot, stream, |owner, _, context| {
            let Held::Standalone(standalone) = &mut owner.held else { return };
            owner.syncs -= 1;
            match consumer {
                Some(id) => standalone.handle_consumer_synced(id, outcome, context),
                None => standalone.handle_synced(outcome, context),
            }
        });
    }

    pub(crate) fn maintain(&mut self, slot: usize, stream: StreamId) {
        let now = self.servers[slot].clock(self.now);
        let delay = match self.with_replica(slot, stream, |replica, _, _| replica.maintain(now)) {
            Some(Maintenance::More) => MS,
            Some(Maintenance::At(time)) => self.servers[slot].delay(time.since(now.wall)).max(MS),
            Some(Maintenance::Done) | None => return,
        };
        self.schedule_input(slot, delay, Input::Maintenance(stream));
    }

    pub(crate) fn scrub(&mut self, slot: usize) {
        for stream in Vec::from_iter(self.process(slot).owners.keys().copied()) {
            self.with_replica(slot, stream, |replica, _, _| {
                let Some(store) = replica.applied_mut().map(Applied::store_mut) else { return };
                while store.scrub(1 << 20).is_ok_and(|step| !step.is_round_done) {}
            });
        }
    }

    /// Runs one round of an owner.
    pub(crate) fn run_owner(&mut self, slot: usize, stream: StreamId) {
        let round = self.with_owner(slot, stream, |owner, servers, context| {
            let reads = owner.handle_inbox(servers, context);
            match &mut owner.held {
                Held::Replica(replica) => (replica.advance(servers, context), reads, Vec::new()),
                Held::Standalone(standalone) => {
                    // A fault shows as missing acknowledgements.
                    let _ = standalone.handle_timer(context);
                    let delivered = standalone.deliver(64, context);
                    let mut syncs = Vec::from_iter(standalone.start_sync(context).map(|request| (None, request)));
                    syncs.extend(standalone.start_consumer_syncs(context).into_iter().map(|(id, it)| (Some(id), it)));
                    owner.syncs += syncs.len();
                    (delivered, reads, syncs)
                }
            }
        });
        let Some((delivered, reads, syncs)) = round.filter(|_| !self.has_crashed(slot)) else { return };
        for (consumer, request) in syncs {
            let delay = self.disk_delay(slot);
            self.schedule_input(slot, delay, Input::Sync(stream, consumer, request));
        }
        self.check_applied(slot, stream);
        self.flush_owner(slot, stream);
        self.respond_to_reads(slot, stream, reads);
        let next = self.with_owner(slot, stream, |owner, servers, context| {
            let (now, has_requests) = (context.now, !owner.inbox.is_empty() && owner.is_accepting(servers, context));
            let due = match &mut owner.held {
                Held::Replica(replica) => replica.next_deadline(now),
                Held::Standalone(standalone) if standalone.failure().is_some() => {
                    Some(now.wall + Duration::from_secs(1))
                }
                // A message expires only when it is durable, and a sync takes virtual time.
                Held::Standalone(standalone) if owner.syncs > 0 => {
                    standalone.next_deadline(now).map(|(due, _)| due.max(now.wall + Duration::from_millis(1)))
                }
                Held::Standalone(standalone) => standalone.next_deadline(now).map(|(due, _)| due),
            };
            if has_requests || delivered == Delivered::More { Some(now.wall) } else { due }
                .map(|due| due.since(now.wall))
        });
        self.process(slot).touched.remove(&stream);
        if let Some(span) = next.flatten() {
            self.set_timer(slot, stream, self.servers[slot].delay(span));
        }
        self.review_standalone(slot, stream);
    }

    /// Performs the outputs of a replica, then sends what is due to clients.
    pub(crate) fn flush_owner(&mut self, slot: usize, stream: StreamId) {
        while let Some(output) = self.with_replica(slot, stream, |replica, _, _| replica.poll_output()).flatten() {
            self.perform_output(slot, stream, output);
        }
        if self.has_crashed(slot) {
            return;
        }
        let Some(owner) = self.process(slot).owners.get_mut(&stream) else { return };
        let (epoch, outputs, promises) =
            (owner.last_epoch, std::mem::take(&mut owner.outputs), owner.take_kept_promises());
        outputs.iter().for_each(|message| self.take_message(slot, stream, epoch, &message));
        for promise in promises {
            self.log_line(format_args!("s{slot} {} confirms {promise:?}", self.oracle.name(stream)));
            let history = self.history(stream);
            let removed = match promise {
                Promise::Removed(seq) => seq..seq + 1,
                Promise::RemovedBelow(seq) => 1..seq,
                Promise::Consumer => {
                    history.consumer.get_or_insert(epoch);
                    continue;
                }
            };
            removed.for_each(|seq| _ = history.removed.entry(seq).or_insert(epoch));
            self.count("removals");
        }
    }

    fn perform_output(&mut self, slot: usize, stream: StreamId, output: ReplicaOutput) {
        if self.has_crashed(slot) {
            return;
        }
        if self.is_verbose && !matches!(output, ReplicaOutput::Host(_)) {
            self.log_line(format_args!("s{slot} {} {:.150}", self.oracle.name(stream), format!("{output:?}")));
        }
        match output {
            ReplicaOutput::Host(effect) => self.perform(slot, stream, effect),
            ReplicaOutput::Work(work) => {
                let delay = self.disk_delay(slot) + self.between(0, 20 * MS);
                self.schedule_input(slot, delay, Input::Work(stream, work));
            }
            ReplicaOutput::Leading => {
                if let Some(it) = self.servers[slot].local_peer(stream).and_then(|it| it.group()?.leadership()) {
                    self.begin_serving(slot, stream, (it.group, it.term));
                }
            }
            ReplicaOutput::Resigned { .. } => {
                self.with_owner(slot, stream, |owner, _, _| (owner.epoch, owner.reads) = (None, BTreeMap::new()));
            }
            ReplicaOutput::Subscription(_) | ReplicaOutput::EraseLog | ReplicaOutput::SlowingFor(_) => {}
            ReplicaOutput::CommittedMembership(reported) => {
                self.check_reported(stream, &reported);
                self.report(slot, stream, StreamReport::CommittedMembership(reported));
            }
            ReplicaOutput::Configured(config_version) => {
                self.report(slot, stream, StreamReport::Serving { config_version })
            }
            ReplicaOutput::ReadReady(read) => {
                let reads = self.with_owner(slot, stream, |owner, _, _| owner.reads.remove(&read));
                self.respond_to_reads(slot, stream, reads.flatten().unwrap_or_default());
            }
            ReplicaOutput::MaintenanceDue => {
                let delay = self.between(20 * MS, 1000 * MS);
                self.schedule_input(slot, delay, Input::Maintenance(stream));
            }
            ReplicaOutput::Standalone(standalone) => {
                self.count("groups ended");
                self.with_owner(slot, stream, |owner, _, _| {
                    (owner.held, owner.promises) = (Held::Standalone(standalone), Vec::new())
                });
                self.begin_standalone(slot, stream);
            }
            ReplicaOutput::Released => self.check_deletion(slot, stream),
            ReplicaOutput::Failed(reason) => {
                let has_cause = self.servers[slot].is_disk_bad || self.process(slot).has_log_failed;
                assert!(has_cause, "a replica stops without a cause: {reason}");
                self.count("stopped replicas");
            }
        }
    }

    pub(crate) fn report(&mut self, slot: usize, stream: StreamId, report: StreamReport) {
        self.with_meta(slot, |meta, _| meta.report(stream, report));
    }

    pub(crate) fn begin_serving(&mut self, slot: usize, stream: StreamId, epoch: Epoch) {
        self.with_owner(slot, stream, |owner, _, _| (owner.epoch, owner.last_epoch) = (Some(epoch), epoch));
        self.check_serving(slot, stream, epoch);
    }

    fn respond_to_reads(&mut self, slot: usize, stream: StreamId, reads: Vec<(u64, u64)>) {
        for (key, floor) in reads {
            let response = self.with_owner(slot, stream, |owner, servers, context| {
                let request =
                    MsgGetRequest { last_by_subj: format!("{}.{key}", owner.record.name()), ..Default::default() };
                Some((owner.stream(servers, context)?.message(&request), owner.epoch?))
            });
            let (now, history) = (self.now, self.history(stream));
            match response.flatten() {
                Some((Ok(message), epoch)) => {
                    history.acknowledge(message.seq, number_of(&message.data), epoch, now);
                    history.record_read(key, floor, message.seq);
                }
                Some((Err(error), _)) if error.code == 404 => history.record_read(key, floor, 0),
                Some((Err(_), _)) | None => continue,
            }
            self.count("linearizable reads");
        }
    }
}
