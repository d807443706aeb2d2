//! `SERVER.ORPHAN.*`: the system account lists, compares and removes the leftovers of one server. It never gets their contents.

use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use jetstream_api::api_subjects::OrphanVerb;
use jetstream_api::leftovers::{Leftover, LeftoverKind, Leftovers, MessageStamp, MessageStamps, OrphanRequest};
use jetstream_api::response::ResponseBody;
use jetstream_api::{ApiError, ErrorCode};
use server_core::Batch;

use super::answer::{Answer, Noted};
use super::call::{Api, Call};
use crate::leftovers::files::stamp_of;
use crate::leftovers::orphans::{Orphans, Outcome};
use crate::leftovers::quarantine::Quarantine;

/// A page of the list ends after this many streams or this time. A stream without a current index is read in full.
const PAGE_STREAMS_MAX: usize = 256;
const PAGE_TIME_MAX: Duration = Duration::from_secs(1);

/// A page of stamps ends after this many messages or bytes.
const PAGE_MESSAGES_MAX: usize = 8192;
const PAGE_BYTES_MAX: u64 = 64 << 20;

/// How much is read from a running stream while it does nothing else.
const LOADED_BYTES_MAX: usize = 256 << 10;

const NOT_FOUND: &str = "the server has no such orphan";

/// Responds on the server that the request names, from a thread of its own.
pub(super) fn answer(call: &mut Call<'_>, verb: OrphanVerb) -> Option<Answer> {
    match verb {
        OrphanVerb::List => {
            start(call, |api, request, _| if request.damaged { list_damaged(api, request) } else { list(api, request) })
        }
        OrphanVerb::Messages => start(call, messages),
        OrphanVerb::Remove => {
            let who = call.requester();
            start(call, move |api, request, _| remove(api, request, &who))
        }
    }
}

fn start<T: ResponseBody>(
    call: &mut Call<'_>,
    work: impl FnOnce(&Api, &OrphanRequest, &mut Batch) -> Outcome<T> + Send + 'static,
) -> Option<Answer> {
    let api = Arc::clone(call.api);
    let deferred = call.defer();
    Answer::unless_deferred::<T>(decode(call).and_then(|request| {
        let is_started = call.api.transfers().start(call.message, call.api.clock(), move |batch| {
            let outcome = work(&api, &request, batch).map_err(|error| ErrorCode::StreamGeneral.because(error));
            batch.begin(api.clock().now());
            deferred.send(batch, Answer::of::<T>(outcome.map(Into::into)).noted(Noted::Silently));
        });
        is_started.then_some(()).ok_or_else(|| ErrorCode::StreamGeneral.because(super::transfer::TOO_MANY))
    }))
}

fn decode(call: &Call<'_>) -> Result<OrphanRequest, ApiError> {
    call.check_level()?;
    call.check_not_empty()?;
    let request: OrphanRequest = call.decode()?;
    if request.server == call.api.server_name() { Ok(request) } else { Err(ErrorCode::ClusterServerNotMember.error()) }
}

fn list(api: &Api, request: &OrphanRequest) -> Outcome<Leftovers> {
    let context = api.context();
    let until = api.clock().mono() + PAGE_TIME_MAX;
    let mut page = Leftovers::default();
    let found = Orphans { context: &context, cluster: api.cluster() }.find()?;
    let rest = found.range::<str, _>((Bound::Excluded(request.dir.as_str()), Bound::Unbounded));
    for (dir, files) in rest.filter(|(_, it)| request.all || it.kind != LeftoverKind::Deleted).take(PAGE_STREAMS_MAX) {
        let deleted = context.deleted.get(dir).map(|stream| stream.describe(api.settings().keep_deleted));
        let summary = deleted.unwrap_or_else(|| files.describe(&context.directory));
        page.streams.push(Leftover { server: request.server.clone(), config: None, ..summary });
        if api.clock().mono() >= until {
            break;
        }
    }
    Ok(page)
}

fn list_damaged(api: &Api, request: &OrphanRequest) -> Outcome<Leftovers> {
    let context = api.context();
    let mut page = Leftovers::default();
    for (dir, quarantine) in Quarantine::find(&context.directory)? {
        if dir > request.dir && page.streams.len() < PAGE_STREAMS_MAX {
            page.streams.extend(quarantine.describe()?.map(|it| Leftover { server: request.server.clone(), ..it }));
        }
    }
    Ok(page)
}

fn remove(api: &Api, request: &OrphanRequest, who: &str) -> Outcome<Leftovers> {
    let orphans = Orphans { context: &api.context(), cluster: api.cluster() };
    if request.damaged {
        Quarantine::find(&orphans.context.directory)?.get(&request.dir).ok_or(NOT_FOUND)?.clear()?;
    } else {
        orphans.remove(orphans.find()?.get(&request.dir).ok_or(NOT_FOUND)?)?;
    }
    tracing::info!("The files in {} were removed by {who}", request.dir);
    Ok(Leftovers::default())
}

fn messages(api: &Api, request: &OrphanRequest, batch: &mut Batch) -> Outcome<MessageStamps> {
    let context = api.context();
    let mut page = MessageStamps::default();
    let mut bytes = 0;
    let mut add = |message: MessageStamp| {
        page.messages.push(message);
        bytes += message.bytes;
        page.messages.len() < PAGE_MESSAGES_MAX && bytes < PAGE_BYTES_MAX
    };
    if request.dir.is_empty() {
        let owner = api.account(&request.account).and_then(|it| it.stream(&request.stream));
        let mut next = request.first_seq;
        if owner.is_none() && api.cluster().is_none() {
            return Ok(page);
        }
        loop {
            batch.begin(api.clock().now());
            let loaded = owner.as_ref().and_then(|owner| {
                owner.with_stream(batch, |stream, _| stream.messages_between(next, u64::MAX, LOADED_BYTES_MAX))
            });
            batch.flush();
            let loaded = loaded.ok_or("the server does not lead that stream")??;
            match loaded.last().and_then(|last| last.seq.checked_add(1)) {
                Some(after) if loaded.iter().map(stamp_of).all(&mut add) => next = after,
                Some(_) | None => return Ok(page),
            }
        }
    }
    let opened = context.compared.lock().take().filter(|(dir, _)| *dir == request.dir && request.first_seq > 0);
    let messages = match opened {
        Some((_, messages)) => messages,
        None => {
            let found = Orphans { context: &context, cluster: api.cluster() }.find()?;
            found.get(&request.dir).ok_or(NOT_FOUND)?.messages()?
        }
    };
    messages.visit(request.first_seq, add)?;
    *context.compared.lock() = (!page.messages.is_empty()).then(|| (request.dir.clone(), messages));
    Ok(page)
}
