//! Updates and deletions of streams on a single server. Those that wait together change their files side by side.
//!
//! The thread that gets the account's `lock_changes` carries out all that wait, in groups, and holds the lock until their files are
//! written. So no creation or restore meets a change that is half done. A group ends before a request that depends on one of its
//! members. So each response is the one that the request would get alone, and the streams fit together whichever writes of a group
//! fail or are lost in a crash.
//!
//! As in nats-server, several threads take requests, so those of a client that does not wait for its responses have no fixed order.
//! A request of another kind can pass a whole group.

use std::sync::Arc;

use jetstream_api::advisory::Action;
use jetstream_api::request::{StreamConfigRequest, check_empty};
use jetstream_api::response::{ResponseBody, StreamDeleted, StreamUpdated};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_node::{ChangeKind, EndKind, Ending, check_consumers};
use server_core::Batch;
use threads::fault;

use super::answer::{Answer, Outcome};
use super::call::{Api, Call};
use super::changes::Requester;
use super::stream::{announce_deleted, described, find, remove};
use super::stream_requests::{StreamChange, StreamRequest};
use crate::account::JsAccount;
use crate::stored_subjects::StoredSubjects;

/// The requests of a group, whose files change side by side.
pub(super) const GROUP_MAX: usize = 64;

/// `STREAM.UPDATE`. [`finish`] responds.
pub(super) fn update(call: &Call<'_>, name: &str) -> Option<Answer> {
    let decoded = StreamConfigRequest::decode(call.body(), call.strictness());
    let change = decoded.map(|request| StreamChange::Update(Box::new(request)));
    Answer::unless_deferred::<StreamUpdated>(enqueue(call, name, change))
}

/// `STREAM.DELETE`. [`finish`] responds.
pub(super) fn delete(call: &Call<'_>, name: &str) -> Option<Answer> {
    let change = check_empty(call.body()).map(|()| StreamChange::Delete);
    Answer::unless_deferred::<StreamDeleted>(enqueue(call, name, change))
}

/// Carries out the requests of an account that wait.
pub(super) fn finish(api: &Arc<Api>, account: &Arc<JsAccount>, batch: &mut Batch) {
    batch.flush();
    let locked = account.lock_changes();
    let requests = api.stream_requests.take(account);
    let mut rest = requests.as_slice();
    while let Some(first) = rest.first() {
        batch.begin(api.clock().now());
        let group = &rest[..rest.len().min(GROUP_MAX)];
        let count = match (&locked, &first.change) {
            (Ok(_), StreamChange::Update(_)) => update_group(api, account, group, batch),
            (Ok(_), StreamChange::Delete) => delete_group(api, account, group, batch),
            (Err(error), _) => {
                refuse(api, first, error.clone(), batch);
                1
            }
        };
        rest = &rest[count..];
    }
}

/// The same before a creation, if one of them is about its stream. It could get the lock before the thread of a whole group of
/// earlier deletions, and confirm a stream that is about to go.
pub(super) fn finish_for(call: &mut Call<'_>, name: &str) {
    if let Ok(account) = call.account()
        && call.api.stream_requests.contains(account, name)
    {
        finish(call.api, account, call.batch);
    }
}

fn enqueue(call: &Call<'_>, name: &str, change: Result<StreamChange, ApiError>) -> Result<(), ApiError> {
    let account = Arc::clone(call.admit()?);
    let message = Arc::clone(call.message);
    call.api.stream_requests.push(StreamRequest { account, message, name: name.to_owned(), change: change? });
    Ok(())
}

/// Carries out the first update, and those after it that are independent. Returns their number.
fn update_group(api: &Arc<Api>, account: &Arc<JsAccount>, requests: &[StreamRequest], batch: &mut Batch) -> usize {
    let owners: Vec<_> = requests.iter().map(|request| find(None, account, &request.name)).collect();
    let claimed = StoredSubjects::<u64>::default();
    let mut begun = Vec::new();
    let mut writes = Vec::new();
    for (index, (request, owner)) in requests.iter().zip(&owners).enumerate() {
        let StreamChange::Update(update) = &request.change else { break };
        let name = request.name.as_str();
        // The checks of a mirror or source read the configurations of other streams.
        let has_upstreams = update.config.mirror.is_some() || !update.config.sources.is_empty();
        if requests[..index].iter().any(|earlier| has_upstreams || earlier.name == name) {
            break;
        }
        let checked = account.admit(name, |admission| admission.update(update, name)).and_then(|config| {
            let owner = owner.as_ref().map_err(ApiError::clone)?;
            let changing = owner.lock_changes();
            let mut call = Call::new(api, batch, Some(account), &request.message);
            call.read_stream(owner, |stream| check_consumers(stream, &config))??;
            Ok((owner, changing, config))
        });
        let (owner, changing, config) = match checked {
            Ok(checked) => checked,
            // The updates before it may free the subjects or bytes that it lacks.
            Err(_) if index > 0 => break,
            Err(error) => {
                refuse(api, request, error, batch);
                return 1;
            }
        };
        if claimed.overlap(&config.subjects, |_| true) {
            break;
        }
        claimed.replace(&0, &[], &config.subjects);
        let growth = Growth::reserve(account, &owner.config(), &config);
        writes.push(owner.query(batch, |runner, shell| runner.start_config_write(&config, shell)).flatten());
        begun.push((request, owner, changing, config, growth));
    }
    let count = begun.len();
    let written = change_files(writes, |write| write?.run(), &ErrorCode::StreamUpdate.because(INTERNAL_FAULT));
    for ((request, owner, changing, config, growth), written) in begun.into_iter().zip(written) {
        drop(growth);
        respond::<StreamUpdated>(api, request, batch, |call| {
            if let Some(written) = written.transpose()? {
                owner.query(call.batch, |runner, _| runner.handle_config_written(written));
            }
            changing.remove_surplus(owner, &config, call.batch);
            let old = owner.config();
            let updated = owner.command(call.batch, |runner, shell| runner.update(&config, shell));
            let receipt = updated.ok_or_else(|| call.ended())??;
            Requester::of(api, call.message, account.name()).record_update(api, &old, &config);
            api.announce_stream(call.batch, account.state(), &request.name, Action::Modify);
            let body = StreamUpdated { info: Some(described(call, owner)?) };
            call.record_change(owner, receipt, ChangeKind::Stream);
            Ok(body.into())
        });
    }
    count
}

/// The bytes that an update adds to `max_bytes`. They are reserved while it is written, so that the next check counts them.
struct Growth<'a> {
    account: &'a JsAccount,
    added: StreamConfig,
}

impl<'a> Growth<'a> {
    fn reserve(account: &'a JsAccount, old: &StreamConfig, new: &StreamConfig) -> Self {
        let max_bytes = (new.max_bytes.max(0) - old.max_bytes.max(0)).max(0);
        let added = StreamConfig { storage: new.storage, max_bytes, ..StreamConfig::default() };
        account.usage().reserve(&added);
        Self { account, added }
    }
}

impl Drop for Growth<'_> {
    fn drop(&mut self) {
        self.account.usage().release(&self.added);
    }
}

/// Carries out the first deletion, and those after it whose streams run. Returns their number.
fn delete_group(api: &Arc<Api>, account: &Arc<JsAccount>, requests: &[StreamRequest], batch: &mut Batch) -> usize {
    let context = account.context();
    let mut ended = Vec::new();
    let mut endings = Vec::new();
    for request in requests.iter().take_while(|request| matches!(request.change, StreamChange::Delete)) {
        // A stream that is kept syncs the directory of its account after leaving it. Another deletion could remove that first.
        if context.storage().keeps(EndKind::Drop) || account.offline_stream(&request.name).is_some() {
            break;
        }
        let Some(owner) = account.stream(&request.name) else { break };
        endings.push(owner.end_runner(EndKind::Drop, batch).0);
        ended.push((request, owner));
    }
    if ended.is_empty() {
        respond::<StreamDeleted>(api, &requests[0], batch, |call| {
            remove(call, account, &requests[0].name)?;
            Ok(StreamDeleted::DONE.into())
        });
        return 1;
    }
    let remove_files = |ending: Ending| ending.finish().map_err(|error| error.to_string());
    let removed = change_files(endings, remove_files, &INTERNAL_FAULT.to_owned());
    for ((request, owner), removed) in ended.iter().zip(removed) {
        respond::<StreamDeleted>(api, request, batch, |call| {
            if let Some(kept) = removed.transpose().map_err(|error| account.keep_undeletable(owner, &error))?.flatten()
            {
                context.deleted.add(kept, &context.directory);
            }
            announce_deleted(call, account, &request.name);
            Ok(StreamDeleted::DONE.into())
        });
    }
    ended.len()
}

const INTERNAL_FAULT: &str = "internal fault";

/// Returns the outcome of each job in its place. One that panics fails with `after_panic`.
fn change_files<J: Send, T: Send, E: Clone + Send + Sync>(
    jobs: Vec<Option<J>>,
    run: impl Fn(J) -> Result<T, E> + Sync,
    after_panic: &E,
) -> Vec<Option<Result<T, E>>> {
    let at_once = jobs.iter().flatten().count();
    let work = |job: Option<J>| {
        fault::catch(|| job.map(&run)).unwrap_or_else(|fault| {
            fault.report("the change of a stream fails");
            Some(Err(after_panic.clone()))
        })
    };
    disk::side_by_side(at_once, jobs, work).collect()
}

fn refuse(api: &Arc<Api>, request: &StreamRequest, error: ApiError, batch: &mut Batch) {
    match request.change {
        StreamChange::Update(_) => respond::<StreamUpdated>(api, request, batch, |_| Err(error)),
        StreamChange::Delete => respond::<StreamDeleted>(api, request, batch, |_| Err(error)),
    }
}

fn respond<T: ResponseBody>(
    api: &Arc<Api>,
    request: &StreamRequest,
    batch: &mut Batch,
    handle: impl FnOnce(&mut Call<'_>) -> Outcome<T>,
) {
    let deferred = Call::new(api, batch, Some(&request.account), &request.message).defer();
    deferred.resume(batch, |call| Some(Answer::of(handle(call))));
    batch.flush();
}
