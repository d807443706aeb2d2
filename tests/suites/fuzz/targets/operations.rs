//! What operators' tools exchange with servers: requests, advisories, and the manifest of a backup.

#[cfg(not(feature = "server-only"))]
use std::path::{Component, Path};

use jetstream_api::api_subjects::ApiRequest;
use jetstream_api::for_account::ForAccount;
use jetstream_api::json::Strictness;
use jetstream_api::leftovers::{DeletedStreamsRequest, OrphanRequest, UndeleteRequest};
use jetstream_api::pending::PendingRequest;
use jetstream_api::plan::PlanRequest;
use jetstream_api::recovery::{MetaUpgradeRequest, StreamHashRequest, StreamRescueRequest};
use jetstream_api::request::{Request, decode_request};

pub const WORDS: &[&str] = &[
    "{", "}", "[", "]", "\"", ":", ",", ".", "..", "/", "null", "-1", "1e999", "\\u001b", "\\ud800", "MSG.GET",
    "DELETE",
];

/// The first line of an input is a subject, and the rest a payload.
fn message(bytes: &[u8]) -> (String, &[u8]) {
    let mut parts = bytes.splitn(2, |byte| *byte == b'\n');
    (String::from_utf8_lossy(parts.next().unwrap_or_default()).into_owned(), parts.next().unwrap_or_default())
}

/// A request for another account is no ordinary one, and neither reads nor deletes messages.
pub fn run_request(bytes: &[u8]) {
    let (subject, body) = message(bytes);
    let ordinary = ApiRequest::parse(&subject);
    if ForAccount::parse(&subject).is_some_and(|it| it.request.is_some()) {
        assert_eq!(ordinary, None, "{subject}");
        assert!(!matches!(subject.split('.').nth(6), Some("MSG" | "GET" | "DELETE")), "{subject}");
    }
    decode::<DeletedStreamsRequest>(body);
    decode::<UndeleteRequest>(body);
    decode::<OrphanRequest>(body);
    decode::<PendingRequest>(body);
    decode::<PlanRequest>(body);
    decode::<MetaUpgradeRequest>(body);
    decode::<StreamHashRequest>(body);
    decode::<StreamRescueRequest>(body);
}

fn decode<T: Request>(body: &[u8]) {
    let [strict, lenient] = [Strictness::Strict, Strictness::Lenient].map(|it| decode_request::<T>(body, it).is_ok());
    assert!(lenient || !strict, "only a strict server accepts this {}", T::NAME);
}

/// An advisory cannot control the terminal.
#[cfg(not(feature = "server-only"))]
pub fn run_advisory(bytes: &[u8]) {
    let (subject, payload) = message(bytes);
    let text = tui::advisory_text(&subject, payload);
    assert!(!text.contains(char::is_control), "{text:?}");
}

/// A manifest names no path outside its backup.
#[cfg(not(feature = "server-only"))]
pub fn run_manifest(bytes: &[u8]) {
    for path in cmd_jetstream::backup::manifest_paths(bytes, Path::new("backup")).unwrap_or_default() {
        assert!(path.starts_with("backup") && path.components().count() == 3, "{}", path.display());
        assert!(path.components().all(|part| matches!(part, Component::Normal(_))), "{}", path.display());
    }
}
