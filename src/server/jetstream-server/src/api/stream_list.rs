//! The lists of an account's streams, page by page.

use std::sync::Arc;

use jetstream_api::StreamConfig;
use jetstream_api::json::Strictness;
use jetstream_api::request::{StreamListRequest, StreamNamesRequest, decode_request};
use jetstream_api::response::{INFOS_MAX, NAMES_MAX, Page, StreamList, StreamNames};
use subject::overlap::filters_overlap;
use subject::subject::is_valid_shape;

use super::answer::Outcome;
use super::call::Call;
use crate::account::JsAccount;
use crate::stream_owner::StreamOwner;

/// A stream of a list.
enum Entry {
    Running(Arc<StreamOwner>),
    /// Its name, and why it is kept offline.
    Offline(String, String),
}

impl Entry {
    fn name(&self) -> &str {
        match self {
            Self::Running(owner) => owner.name(),
            Self::Offline(name, _) => name,
        }
    }
}

/// Whether a stream belongs in a list with this filter, which may be empty.
pub(super) fn stores_part_of(config: &StreamConfig, filter: &str) -> bool {
    filter.is_empty() || config.subjects.iter().any(|subject| filters_overlap(filter, subject))
}

/// The streams that store something on subjects of a filter, by name; all of them if it is empty.
fn matching(account: &JsAccount, filter: &str) -> Vec<Entry> {
    let stores = |config: &StreamConfig| stores_part_of(config, filter);
    // Clients look up the stream of a subject for each subscription, so that must not take longer with more streams.
    let candidates = if is_valid_shape(filter) { account.streams_on(filter) } else { account.streams() };
    let running = candidates.into_iter().filter(|owner| stores(&owner.config()));
    let mut found: Vec<Entry> = running.map(Entry::Running).collect();
    let is_wanted = |config: &Option<StreamConfig>| config.as_ref().map_or(filter.is_empty(), stores);
    let offline = account.offline_streams().into_iter().filter(|(_, stream)| is_wanted(&stream.config));
    found.extend(offline.map(|(name, stream)| Entry::Offline(name, stream.reason)));
    found.sort_by(|one, other| one.name().cmp(other.name()));
    found
}

/// `STREAM.NAMES`.
pub(super) fn names(call: &mut Call<'_>) -> Outcome<StreamNames> {
    let account = call.admit()?;
    let request: StreamNamesRequest = call.decode_optional()?;
    let found = matching(account, &request.subject);
    let (range, page) = Page::cut(found.len(), request.offset, NAMES_MAX);
    let Page { total, offset, limit } = page;
    let shown = found.get(range).unwrap_or_default();
    let streams = shown.iter().map(|entry| entry.name().to_owned()).collect();
    Ok(StreamNames { total, offset, limit, streams }.into())
}

/// The running streams that the response to a `STREAM.LIST` describes.
pub(super) fn described(account: &JsAccount, body: &[u8]) -> Vec<Arc<StreamOwner>> {
    let request: StreamListRequest = decode_request(body, Strictness::Lenient).unwrap_or_default();
    let running = page(account, &request).1.into_iter().filter_map(|entry| match entry {
        Entry::Running(owner) => Some(owner),
        Entry::Offline(..) => None,
    });
    running.take(INFOS_MAX).collect()
}

/// The streams from the offset of a request on.
fn page(account: &JsAccount, request: &StreamListRequest) -> (Page, Vec<Entry>) {
    let mut found = matching(account, &request.subject);
    let (range, page) = Page::cut(found.len(), request.offset, INFOS_MAX);
    (page, found.split_off(range.start))
}

/// `STREAM.LIST`. Streams that are kept offline are named with the reason.
pub(super) fn list(call: &mut Call<'_>) -> Outcome<StreamList> {
    let account = call.admit()?;
    let request: StreamListRequest = call.decode_optional()?;
    let (Page { total, offset, limit }, entries) = page(account, &request);
    let mut list = StreamList { total, offset, limit, ..StreamList::default() };
    for entry in entries {
        if list.streams.len() >= INFOS_MAX {
            break;
        }
        match entry {
            Entry::Offline(name, reason) => {
                list.missing.push(name.clone());
                list.offline.insert(name, reason);
            }
            // One that has ended since it was found is left out.
            Entry::Running(owner) => {
                let now = call.batch.now;
                list.streams.extend(call.read_stream(&owner, |stream| stream.info(false, now)));
            }
        }
    }
    Ok(list.into())
}
