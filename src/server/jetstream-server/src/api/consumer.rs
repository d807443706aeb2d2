//! Requests about consumers that are there.

use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use jetstream::{Consumer, Counted, Stream, StreamContext};
use jetstream_api::history::HISTORY_HEADER;
use jetstream_api::json::Strictness;
use jetstream_api::pending::{PendingPage, PendingRequest};
use jetstream_api::request::{
    ConsumerPauseRequest, ConsumerResetRequest, ConsumerUnpinRequest, PagedRequest, check_empty, decode_request,
};
use jetstream_api::response::{
    ConsumerDeleted, ConsumerInfoGiven, ConsumerList, ConsumerNames, ConsumerPaused, ConsumerReset, ConsumerUnpinned,
    INFOS_MAX, NAMES_MAX, Page,
};
use jetstream_api::switches::ACTIVE_KEY;
use jetstream_api::time::WrittenTime;
use jetstream_api::{
    ApiError, ConsumerConfig, ConsumerInfo, ErrorCode, RetentionPolicy, add_answer_metadata, headers, is_valid_group,
    reader, set_consumer_level,
};
use jetstream_node::{ChangeKind, Receipt};

use super::answer::{AfterRemovals, Answer, Done, Noted, Outcome, header_line};
use super::call::Call;
use super::changes::{is_ephemeral, record_deleted_consumer};
use super::cluster::info::of_consumer;
use super::long_requests::LongRequest;
use super::stream::find;
use crate::account::JsAccount;
use crate::consumer_infos::{add_history, count_ahead, describe_each, described, hide_subjects};
use crate::stream_owner::{StreamOwner, yield_claim};
use protocol::EMULATED_VERSION;

/// Stream and consumer.
type Names<'a> = (&'a str, &'a str);

fn not_found() -> ApiError {
    ErrorCode::ConsumerNotFound.error()
}

/// Finds the stream of a consumer, after a deletion of that consumer which an earlier request has begun.
fn find_stream(
    call: &mut Call<'_>,
    account: &Arc<JsAccount>,
    (stream, name): Names<'_>,
) -> Result<Arc<StreamOwner>, ApiError> {
    let owner = find(call.api.cluster(), account, stream)?;
    finish_deletions_if(call, &owner, |stream| stream.consumer(name).is_some_and(jetstream::is_discarded));
    Ok(owner)
}

/// Finishes the deletions of a stream's consumers now, if a request depends on them.
pub(super) fn finish_deletions_if(call: &mut Call<'_>, owner: &StreamOwner, depends: impl FnOnce(&Stream) -> bool) {
    if owner.read_stream(call.batch, depends) != Some(true) {
        return;
    }
    call.api.context().journal.finish_removals();
    if let Some(Err(error)) = owner.with_stream(call.batch, Stream::delete_discarded) {
        tracing::error!("Cannot delete a consumer of '{} > {}': {error}", owner.account().name(), owner.name());
    }
}

/// A consumer as answers about it alone show it.
pub(super) fn described_fully(stream: &mut Stream, name: &str, turn: &mut StreamContext<'_>) -> Option<ConsumerInfo> {
    let mut info = described(stream, name, turn)?;
    if let Some(config) = &mut info.config {
        add_answer_metadata(&mut config.metadata, EMULATED_VERSION);
        config.metadata.extend(info.nats_rs.as_ref().map(|it| (ACTIVE_KEY.to_owned(), it.active.join(","))));
    }
    Some(info)
}

/// Adds where they are led to the infos of consumers, in a cluster.
pub(super) fn locate<'a>(
    call: &mut Call<'_>,
    owner: &StreamOwner,
    infos: impl IntoIterator<Item = &'a mut ConsumerInfo>,
) {
    let (Some(cluster), stream) = (call.cluster_info(owner), owner.config()) else { return };
    for info in infos {
        info.cluster = info.config.as_ref().map(|config| of_consumer(&cluster, config, &stream));
    }
}

/// The names of consumers that are shown: those that feed mirrors and sources are not.
pub(crate) fn public_names(stream: &Stream) -> Vec<String> {
    stream.consumers().filter(|consumer| !consumer.config().direct).map(|consumer| consumer.name().to_owned()).collect()
}

/// Holds a consumer until the answer is sent, see [`jetstream::Consumer::hold`].
pub(super) fn hold(stream: &mut Stream, name: &str, turn: &mut StreamContext<'_>) -> bool {
    stream.with_consumer(name, turn, |consumer, _, turn| consumer.hold(turn)).unwrap_or(false)
}

/// `CONSUMER.NAMES`.
pub(super) fn names(call: &mut Call<'_>, stream: &str) -> Outcome<ConsumerNames> {
    let account = call.admit()?;
    let request: PagedRequest = call.decode_optional()?;
    let owner = find(call.api.cluster(), account, stream)?;
    let mut names = call.read_stream(&owner, public_names)?;
    names.extend(owner.offline_consumers(call.batch).into_keys());
    names.sort_unstable();
    let (range, Page { total, offset, limit }) = Page::cut(names.len(), request.offset, NAMES_MAX);
    let consumers = names.get(range).unwrap_or_default().to_vec();
    Ok(ConsumerNames { total, offset, limit, consumers }.into())
}

/// `CONSUMER.LIST`.
pub(super) fn list(call: &mut Call<'_>, stream: &str) -> Outcome<ConsumerList> {
    let account = call.admit()?;
    let request: PagedRequest = call.decode_optional()?;
    let owner = find(call.api.cluster(), account, stream)?;
    let offline = owner.offline_consumers(call.batch);
    let names = call.read_stream(&owner, public_names)?;
    let (range, Page { total, offset, limit }) = Page::cut(names.len(), request.offset, INFOS_MAX);
    let shown = names.get(range).unwrap_or_default();
    let history = call.header(HISTORY_HEADER).map(|_| jetstream::Lookup::InFiles);
    let consumers = describe_each(&owner, shown, history, call.batch).ok_or_else(|| call.ended())?;
    let total = total + offline.len() as u64;
    let mut list =
        ConsumerList { total, offset, limit, consumers, missing: offline.keys().cloned().collect(), offline };
    locate(call, &owner, &mut list.consumers);
    if !call.may_see_subjects() {
        for consumer in &mut list.consumers {
            hide_subjects(consumer);
        }
    }
    Ok(list.into())
}

/// `CONSUMER.INFO`.
pub(super) fn info(call: &mut Call<'_>, (stream, name): Names<'_>) -> Outcome<ConsumerInfoGiven> {
    check_empty(call.body())?;
    let account = call.admit()?;
    let owner = find_stream(call, account, (stream, name))?;
    if let Some(reason) = owner.offline_consumers(call.batch).remove(name) {
        return Err(ErrorCode::ConsumerOfflineReason.because(reason));
    }
    let with_history = call.header(HISTORY_HEADER).is_some();
    count_ahead(&owner, Counted::Existing(name), call.batch);
    let mut info = call.run(&owner, |stream, turn| {
        let mut info = described_fully(stream, name, turn)?;
        if with_history {
            add_history(&mut info, jetstream::Lookup::InFiles, stream, turn);
        }
        Some(info)
    })?;
    locate(call, &owner, &mut info);
    let mut info = info.ok_or_else(not_found)?;
    if !call.may_see_subjects() {
        hide_subjects(&mut info);
    }
    Ok(ConsumerInfoGiven { info: Some(info) }.into())
}

/// A page of unacknowledged messages ends after this many messages or bytes were read, because it occupies an API thread.
const PENDING_MESSAGES_MAX: u64 = 256;
const PENDING_BYTES_MAX: usize = 4 << 20;

/// `CONSUMER.PENDING`. The stream continues between two messages, which may have to be read from the disk.
pub(super) fn pending(call: &mut Call<'_>, (stream, name): Names<'_>) -> Outcome<PendingPage> {
    let account = call.admit()?;
    let PendingRequest { mut first_seq, limit } = call.decode_optional()?;
    let limit = if limit == 0 { PENDING_MESSAGES_MAX } else { limit.min(PENDING_MESSAGES_MAX) };
    let owner = find_stream(call, account, (stream, name))?;
    if let Some(reason) = owner.offline_consumers(call.batch).remove(name) {
        return Err(ErrorCode::ConsumerOfflineReason.because(reason));
    }
    let mut messages = Vec::new();
    let mut read_bytes = 0;
    let next_seq = loop {
        let found = call.run(&owner, |stream, turn| {
            stream.with_consumer(name, turn, |it, upstream, turn| it.next_unacknowledged(first_seq, upstream, turn))
        })?;
        let Some((mut message, bytes)) = found.ok_or_else(not_found)? else { break 0 };
        if messages.len() as u64 == limit || read_bytes >= PENDING_BYTES_MAX {
            break message.stream_seq;
        }
        if !call.may_see_subjects() {
            message.subject.clear();
        }
        first_seq = message.stream_seq.saturating_add(1);
        read_bytes += bytes;
        messages.push(message);
    };
    Ok(PendingPage { messages, next_seq }.into())
}

/// How long the response to a deletion waits for the removal of the messages that only this consumer needed.
///
/// Applications may rely on nats-server, which responds only afterwards unless there are about 100,000 or more.
const RELEASE_WAIT_MAX: Duration = Duration::from_millis(700);

/// `CONSUMER.DELETE`.
pub(super) fn delete(call: &mut Call<'_>, (stream, name): Names<'_>) -> Option<Answer> {
    let found = call.admit().and_then(|account| {
        check_empty(call.body())?;
        let owner = find_stream(call, account, (stream, name))?;
        if call.is_of_reader() {
            // An offline consumer may be durable.
            owner.query(call.batch, |runner, _| runner.check_consumer_name(name)).transpose()?;
            call.read_stream(&owner, |stream| check_for_reader(stream, name))??;
        }
        Ok(owner)
    });
    let owner = match found {
        Ok(owner) => owner,
        Err(error) => return Some(Answer::of::<ConsumerDeleted>(Err(error))),
    };
    let failed_removals = call.api.context().journal.failed_removals();
    let is_of_reader = call.is_of_reader();
    let discard = |stream: &mut Stream, _: &mut StreamContext<'_>| {
        if is_of_reader && check_for_reader(stream, name).is_err() {
            return None;
        }
        stream.discard_consumer(name)
    };
    let created = owner.follow_up(call.batch, discard).flatten();
    let Some(created) = created else { return finish_deletion(call, owner, name, None) };
    let (deferred, name) = (call.defer(), name.to_owned());
    call.after_removals = Some(AfterRemovals(Box::new(move |batch| {
        deferred
            .resume(batch, |call| finish_deletion(call, owner, &name, Some(Discarded { created, failed_removals })));
    })));
    None
}

/// Checks that a reader may delete the consumer of this name, if there is one. Each step of the deletion repeats this, because
/// a durable consumer may have taken the name in between.
fn check_for_reader(stream: &Stream, name: &str) -> Result<(), ApiError> {
    stream.consumer(name).map_or(Ok(()), |consumer| reader::check_consumer(consumer.config()))
}

/// A consumer whose deletion has begun. Another request may finish that, and give its name to a new one.
#[derive(Clone, Copy)]
struct Discarded {
    created: Timestamp,
    /// That request also gets the error. So any removal that has failed since may be this one.
    failed_removals: usize,
}

fn finish_deletion(
    call: &mut Call<'_>,
    owner: Arc<StreamOwner>,
    name: &str,
    discarded: Option<Discarded>,
) -> Option<Answer> {
    let until = call.batch.now.mono + RELEASE_WAIT_MAX;
    let done = || Answer::of(Ok(Done::from(ConsumerDeleted::DONE)));
    let receipt = match delete_now(call, &owner, name, discarded) {
        Ok(Some(releasing)) => releasing,
        Ok(None) => return Some(done()),
        Err(error) => return Some(Answer::of::<ConsumerDeleted>(Err(error))),
    };
    // With the name of the stream alone, it would wait for the purges of that stream.
    let stream = (call.state().name.clone(), format!("{} consumers", owner.name()));
    let deferred = call.defer();
    let step = move |batch: &mut server_core::Batch| {
        let waits = batch.now.mono < until && owner.read_stream(batch, Stream::is_releasing) == Some(true);
        if !waits {
            deferred.resume(batch, |call| {
                call.record_change(&owner, receipt, ChangeKind::ConsumerDeletion);
                Some(done())
            });
        }
        waits
    };
    call.api.requests().continue_in_steps(LongRequest { stream, step: Box::new(step) });
    None
}

/// Returns the change instead of recording it, if the stream is still removing the messages.
fn delete_now(
    call: &mut Call<'_>,
    owner: &Arc<StreamOwner>,
    name: &str,
    discarded: Option<Discarded>,
) -> Result<Option<Receipt>, ApiError> {
    let is_of_reader = call.is_of_reader();
    let is_meant = |stream: &Stream| match discarded {
        Some(discarded) => stream.consumer(name).map(Consumer::created) == Some(discarded.created),
        None => !is_of_reader || check_for_reader(stream, name).is_ok(),
    };
    let names = (owner.account().name(), owner.name(), name);
    let offline = owner.command(call.batch, |runner, shell| runner.delete_offline_consumer(name, shell));
    if let Some(receipt) = offline.transpose()?.flatten() {
        record_deleted_consumer(call.api, call.message, names, false);
        call.record_change(owner, receipt, ChangeKind::Consumer);
        return Ok(None);
    }
    let judge = |stream: &Stream| stream.consumer(name).is_some_and(|it| is_ephemeral(owner.name(), it.config()));
    let was_ephemeral = call.read_stream(owner, judge)?;
    // The stream may finish a long deletion by itself. No new consumer may take the name before this request has noticed that.
    let changing = (owner.config().retention == RetentionPolicy::Interest).then(|| owner.lock_changes());
    let mut was_found = discarded.is_some();
    while changing.is_some()
        && call.run(owner, |stream, turn| is_meant(stream) && stream.prepare_consumer_deletion(name, turn))?
    {
        was_found = true;
        yield_claim(owner, call.batch);
    }
    let ((deleted, is_releasing), receipt) = call.run_with_receipt(owner, |stream, turn| {
        let deleted = if is_meant(stream) { stream.delete_consumer(name, turn) } else { Ok(false) };
        (deleted, stream.is_releasing())
    })?;
    drop(changing);
    if deleted.as_ref().is_ok_and(|is_deleted| *is_deleted || was_found) {
        record_deleted_consumer(call.api, call.message, names, was_ephemeral);
    }
    if is_releasing && matches!(deleted, Ok(true)) {
        return Ok(Some(receipt));
    }
    if matches!(deleted, Ok(false))
        && discarded.is_some_and(|it| it.failed_removals != call.api.context().journal.failed_removals())
    {
        return Err(ErrorCode::StreamGeneral.because("the files of the consumer may not have been removed"));
    }
    let deleted = deleted.map(|is_deleted| is_deleted || was_found);
    let kind = if matches!(deleted, Ok(true)) { ChangeKind::ConsumerDeletion } else { ChangeKind::Consumer };
    call.record_change(owner, receipt, kind);
    match deleted {
        Ok(true) => Ok(None),
        Ok(false) => Err(not_found()),
        Err(error) => Err(ErrorCode::StreamGeneral.because(error)),
    }
}

/// `CONSUMER.PAUSE`. Without a time, or with one that has passed, it goes on.
pub(super) fn pause(call: &mut Call<'_>, (stream, name): Names<'_>) -> Outcome<ConsumerPaused> {
    let request: ConsumerPauseRequest = call.decode_optional()?;
    let account = call.admit()?;
    let owner = find_stream(call, account, (stream, name))?;
    let pause_until = request.pause_until.map(WrittenTime::in_utc);
    let paused = call.change(&owner, |stream, turn| {
        stream.with_consumer(name, turn, |consumer, upstream, turn| {
            let mut config = consumer.config().clone();
            config.pause_until = pause_until;
            set_consumer_level(&mut config);
            let meta = crate::assets::consumer_meta(&config, consumer.created());
            consumer.update(config, &meta, upstream, turn)?;
            Ok::<_, store::Error>((consumer.pause_state(turn.now.wall), consumer.hold(turn)))
        })
    })?;
    let (pause, is_held) =
        paused.ok_or_else(not_found)?.map_err(|error| ErrorCode::ConsumerStoreFailed.because(error))?;
    let pause_remaining = pause.remaining;
    let holds = is_held.then(|| (owner, name.to_owned()));
    Ok(Done { holds, ..ConsumerPaused { paused: pause.is_paused, pause_until, pause_remaining }.into() })
}

/// `CONSUMER.UNPIN`.
pub(super) fn unpin(call: &mut Call<'_>, (stream, name): Names<'_>) -> Outcome<ConsumerUnpinned> {
    call.check_level()?;
    let request: ConsumerUnpinRequest = decode_single(call)?;
    if request.group.is_empty() {
        return Err(ErrorCode::InvalidJson.because("consumer group not specified"));
    }
    if !is_valid_group(&request.group) {
        return Err(ErrorCode::ConsumerInvalidGroupName.error());
    }
    let account = call.account()?;
    let owner = find_stream(call, account, (stream, name))?;
    let unpinned = call.run(&owner, |stream, turn| {
        stream.with_consumer(name, turn, |consumer, upstream, turn| consumer.unpin(&request.group, upstream, turn))
    })?;
    unpinned.ok_or_else(not_found)??;
    Ok(ConsumerUnpinned {}.into())
}

/// Reads a body that may hold unknown fields in any case, but has to be there.
fn decode_single<T: jetstream_api::request::Request>(call: &Call<'_>) -> Result<T, ApiError> {
    if call.body().is_empty() {
        return Err(ErrorCode::InvalidJson.because("unexpected end of JSON input"));
    }
    decode_request(call.body(), Strictness::Lenient).map_err(|mut error: ApiError| {
        // What reads these bodies in nats-server has other words for a text that is cut.
        error.description = error.description.replace("unexpected EOF", "unexpected end of JSON input");
        error
    })
}

/// `CONSUMER.RESET`. Neither counted nor told of.
pub(super) fn reset(call: &mut Call<'_>, names: Names<'_>) -> Answer {
    Answer::of(start_again(call, names)).noted(Noted::Silently)
}

fn start_again(call: &mut Call<'_>, (stream, name): Names<'_>) -> Outcome<ConsumerReset> {
    let account = call.admit()?;
    let request: ConsumerResetRequest =
        if call.body().is_empty() { ConsumerResetRequest::default() } else { decode_single(call)? };
    let owner = find_stream(call, account, (stream, name))?;
    let wants_identity = call.header(headers::STREAM_IDENTITY).is_some();
    count_ahead(&owner, Counted::Reset(name, request.seq), call.batch);
    let reset = call.change(&owner, |stream, turn| {
        let start = stream.reset_consumer(name, request.seq, turn)?;
        Some(start.map(|reset_seq| {
            let info = described_fully(stream, name, turn);
            (reset_seq, info, stream.identity(), hold(stream, name, turn))
        }))
    })?;
    let (reset_seq, mut info, identity, is_held) = reset.ok_or_else(not_found)??;
    locate(call, &owner, &mut info);
    let holds = is_held.then(|| (owner, name.to_owned()));
    let headers = if wants_identity { header_line(headers::STREAM_IDENTITY, identity) } else { Vec::new() };
    Ok(Done { headers, holds, ..ConsumerReset { info, reset_seq }.into() })
}

/// Whether a consumer counts for limits: those that feed mirrors and sources don't.
pub(super) fn is_limitable(config: &ConsumerConfig) -> bool {
    !config.direct && !config.sourcing
}
