//! [`StagedChanges`]: updates, pauses and resets of consumers on a single server, which wait to be written side by side.
//!
//! A staged change is checked, and has had no effect yet. All those of a stream are written and put in force under one claim, so
//! no client sees one that is not durable. That happens when no further request can share the syncs, or before a request that
//! depends on one of them.
//!
//! Staging and finishing both need the stream's `lock_changes`. Its holder finishes the change of a consumer before it checks the
//! next one, and all changes before it updates the stream. So the checks still hold, and a consumer has at most one change.

use std::convert::Infallible;
use std::sync::{Arc, OnceLock};

use disk::{Disk, RealDisk};
use jetstream::{Consumer, ConsumerChange, ConsumerId, Stream, StreamContext};
use jetstream_api::{ApiError, StorageType};
use parking_lot::Mutex;
use server_core::Batch;

use super::answer::Answer;
use crate::stream_owner::{Changing, StreamOwner};

/// The changes of one stream that are written at once. Each has a thread, so its messages wait for the syncs of about one.
const CHANGES_MAX: usize = 64;

/// Makes the response from the outcome of a change, before the consumer delivers. The number is where a reset starts.
pub(super) type Describe = Box<dyn FnOnce(Result<u64, ApiError>, &mut Stream, &mut StreamContext<'_>) -> Answer + Send>;

/// Sends the response. Without one, the consumer or the stream has gone before the change, and the request is repeated.
type Respond = Box<dyn FnOnce(&mut Batch, Option<Answer>) + Send>;

pub(super) struct StagedChange {
    pub(super) owner: Arc<StreamOwner>,
    pub(super) name: String,
    pub(super) id: ConsumerId,
    pub(super) change: ConsumerChange,
    pub(super) describe: Describe,
    pub(super) respond: Respond,
}

/// In the order of their requests. The responses that wait in each API thread bound them.
#[derive(Default)]
pub(super) struct StagedChanges(Mutex<Vec<StagedChange>>);

impl std::fmt::Debug for StagedChanges {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("StagedChanges")
    }
}

/// Returns the ID of a consumer if it has files, and is not being deleted.
pub(super) fn stageable(stream: &Stream, name: &str) -> Option<ConsumerId> {
    let consumer = stream.consumer(name)?;
    let config = consumer.config();
    let has_files = stream.config().storage == StorageType::File && !config.mem_storage && !config.direct;
    stream.consumer_id(name).filter(|_| has_files && !consumer.is_leaving() && !jetstream::is_discarded(consumer))
}

impl StagedChanges {
    pub(super) fn push(&self, change: StagedChange, changing: &Changing<'_>, batch: &mut Batch) {
        let owner = Arc::clone(&change.owner);
        debug_assert!(!self.contains(&owner, Some(&change.name)));
        self.0.lock().push(change);
        let count = self.0.lock().iter().filter(|it| Arc::ptr_eq(&it.owner, &owner)).count();
        if count >= CHANGES_MAX {
            self.finish(&owner, changing, batch);
        }
    }

    /// Finishes the changes of a stream if one is for this consumer, or for any without a name.
    pub(super) fn finish_for(&self, owner: &Arc<StreamOwner>, name: Option<&str>, batch: &mut Batch) {
        if self.contains(owner, name) {
            drop(self.lock_changes(owner, name, batch));
        }
    }

    /// The same for a caller that goes on to change that consumer, or the stream.
    pub(super) fn lock_changes<'a>(
        &self,
        owner: &'a Arc<StreamOwner>,
        name: Option<&str>,
        batch: &mut Batch,
    ) -> Changing<'a> {
        let changing = owner.lock_changes();
        if self.contains(owner, name) {
            self.finish(owner, &changing, batch);
        }
        changing
    }

    fn contains(&self, owner: &Arc<StreamOwner>, name: Option<&str>) -> bool {
        self.0.lock().iter().any(|it| Arc::ptr_eq(&it.owner, owner) && name.is_none_or(|name| name == it.name))
    }

    fn take(&self, owner: &Arc<StreamOwner>) -> Vec<StagedChange> {
        self.0.lock().extract_if(.., |it| Arc::ptr_eq(&it.owner, owner)).collect()
    }

    fn finish(&self, owner: &Arc<StreamOwner>, _changing: &Changing<'_>, batch: &mut Batch) {
        // They are taken under the claim, so a request that no longer finds them here waits for their effects.
        let applied = owner.with_stream(batch, |stream, turn| apply(self.take(owner), stream, turn));
        for (respond, answer) in applied.unwrap_or_default() {
            respond(batch, answer);
        }
        // These are left if the stream has ended.
        for staged in self.take(owner) {
            (staged.respond)(batch, None);
        }
        batch.flush();
    }
}

fn apply(
    changes: Vec<StagedChange>,
    stream: &mut Stream,
    turn: &mut StreamContext<'_>,
) -> Vec<(Respond, Option<Answer>)> {
    let mut responses = Vec::new();
    let mut begun = Vec::new();
    for staged in changes {
        let start = if stageable(stream, &staged.name) == Some(staged.id) {
            stream.with_consumer(&staged.name, turn, |consumer, upstream, _| staged.change.begin(consumer, upstream))
        } else {
            None
        };
        match start {
            Some(Ok(start)) => begun.push(Begun { staged, start, written: OnceLock::new() }),
            Some(Err(error)) => responses.push((staged.respond, Some((staged.describe)(Err(error), stream, turn)))),
            None => responses.push((staged.respond, None)),
        }
    }
    write_side_by_side(&begun, stream);
    for Begun { staged, start, written } in begun {
        let StagedChange { name, change, describe, respond, .. } = staged;
        let finished = match written.into_inner() {
            Some(Ok(())) => stream.with_consumer(&name, turn, |it, upstream, turn| change.finish(it, upstream, turn)),
            failed => failed,
        };
        responses.push((respond, finished.map(|finished| describe(finished.map(|()| start), stream, turn))));
    }
    responses
}

struct Begun {
    staged: StagedChange,
    start: u64,
    written: Written,
}

type Written = OnceLock<Result<(), ApiError>>;

type Write<'a> = (Mutex<&'a mut Consumer>, &'a ConsumerChange, &'a Written);

fn write_side_by_side(begun: &[Begun], stream: &mut Stream) {
    let ids: Vec<ConsumerId> = begun.iter().map(|it| it.staged.id).collect();
    let mut writes: Vec<Write<'_>> = Vec::new();
    for (id, consumer) in stream.consumers_to_write(&ids) {
        if let Some(it) = begun.iter().find(|it| it.staged.id == id) {
            writes.push((Mutex::new(consumer), &it.staged.change, &it.written));
        }
    }
    // Each thread opens two files, and other streams need their part of the reserve.
    let threads = RealDisk.open_files().reserve() / 8;
    // A change that runs its own syncs side by side opens up to four.
    let is_busy = writes.len() > threads / 2;
    let write = |(consumer, change, written): &Write<'_>| {
        let run = || change.write(&mut consumer.lock());
        written.get_or_init(|| if is_busy { disk::in_busy_pool(run) } else { run() });
    };
    let Ok(()) = disk::work_in_order(threads, &writes, write, Ok::<(), Infallible>);
}
