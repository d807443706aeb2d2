//! Remembers and logs the changes of streams and consumers, each with its requester.
//!
//! The server that carries a request out records it, so each change has one row and one line in a whole cluster.

use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb, StreamVerb};
use jetstream_api::{ConsumerConfig, StreamConfig, headers};
use monitor_api::{Change, ClientConnection, ClientInfo};
use server_core::{About, InternalMessage};

use super::answer::{Answer, Noted};
use super::audit::requester_text;
use super::call::{Api, Call};
use super::difference::difference;
use super::for_account::request_of;

/// Who has sent a request about an account.
pub(super) struct Requester {
    account: String,
    /// `None` for a request of a server.
    client: Option<ClientInfo>,
    /// See [`About::shared_requester`].
    shared: Option<String>,
}

/// What a request has changed.
#[derive(Clone, Copy)]
pub(super) struct Changed<'a> {
    pub(super) change: Change,
    /// What was done, for the log, such as `created`.
    pub(super) action: &'a str,
    pub(super) stream: &'a str,
    pub(super) consumer: &'a str,
    /// That of the messages which a purge has removed.
    pub(super) subject: &'a str,
    pub(super) detail: &'a str,
}

impl<'a> Changed<'a> {
    pub(super) const fn stream(change: Change, action: &'a str, stream: &'a str) -> Self {
        Self { change, action, stream, consumer: "", subject: "", detail: "" }
    }
}

impl Requester {
    pub(super) fn of(api: &Api, request: &InternalMessage, account: &str) -> Self {
        let client: Option<ClientInfo> = api.client_of(request).and_then(|it| serde_json::from_str(it.get()).ok());
        // A route or gateway stands for a client of a server without JetStream.
        let foreign = client.as_ref().filter(|it| it.connection.account != account && !is_link(it));
        let shared = foreign.map(|client| {
            // Only an import leads from one account into another, and it has replaced whatever the client had in this header.
            let is_imported = client.connection.account != request.account.name.as_str();
            let header = protocol::HeaderBlock::new(&request.headers).request_info().filter(|_| is_imported);
            let shared = header.and_then(|header| serde_json::from_slice::<ClientInfo>(header).ok());
            match shared.filter(|shared| !shared.connection.host.is_empty()) {
                Some(shared) => brief(&shared, account),
                None => format!("a client of account {}", client.connection.account),
            }
        });
        Self { account: account.to_owned(), client, shared }
    }

    pub(super) fn about(&self) -> About<'_> {
        let client = self.client.as_ref().filter(|it| !is_link(it)).map_or("", |it| &it.connection.name);
        About { client, shared_requester: self.shared.as_deref(), ..About::default() }
    }

    /// Describes it for the log.
    pub(super) fn text(&self) -> String {
        self.client.clone().map_or_else(|| "a server".to_owned(), requester_text)
    }

    pub(super) fn record(&self, api: &Api, Changed { change, action, stream, consumer, subject, detail }: Changed<'_>) {
        assert!(!change.is_only_counted(), "a flood must not reach the log");
        let account = self.account.as_str();
        let ending = if detail.is_empty() || detail == action { String::new() } else { format!(": {detail}") };
        if consumer.is_empty() {
            tracing::info!("Stream '{account} > {stream}' was {action} by {}{ending}", self.text());
        } else {
            tracing::info!("Consumer '{account} > {stream} > {consumer}' was {action} by {}{ending}", self.text());
        }
        let about = About { stream, consumer, subject, ..self.about() };
        let requester = self.client.as_ref().map_or_else(|| "a server".to_owned(), |client| brief(client, account));
        api.context().published.symptoms.record_change(
            change,
            (account, about),
            api.clock().mono(),
            detail,
            &requester,
        );
    }

    /// Records an update of a stream, unless it has changed nothing.
    pub(super) fn record_update(&self, api: &Api, old: &StreamConfig, new: &StreamConfig) {
        let detail = &difference(old, new);
        if !detail.is_empty() {
            self.record(api, Changed { detail, ..Changed::stream(Change::StreamChanged, "changed", &new.name) });
        }
    }
}

impl Call<'_> {
    /// Remembers and logs a change of a stream.
    pub(super) fn record(&self, account: &str, changed: Changed<'_>) {
        Requester::of(self.api, self.message, account).record(self.api, changed);
    }
}

impl Api {
    /// Records a request that has succeeded, if its subject and its response say all about the change. Handlers record the others.
    pub(super) fn record_if_change(&self, request: &InternalMessage, answer: &Answer) {
        if answer.error.is_none() && answer.noted != Noted::Refused && !answer.payload.is_empty() {
            record_granted(self, request, answer);
        }
    }
}

fn is_link(client: &ClientInfo) -> bool {
    matches!(client.credentials.kind.as_str(), "Router" | "Gateway")
}

/// Returns a text such as `"shop" (user app, 10.0.0.7)`. It is the same for each connection of one process.
fn brief(client: &ClientInfo, served: &str) -> String {
    let ClientConnection { name, user, host, account, .. } = &client.connection;
    if is_link(client) {
        return "a client of a server without JetStream".to_owned();
    }
    let who = match (client.credentials.kind.as_str(), name.chars().take(64).collect::<String>()) {
        ("Leafnode", _) => "a client behind a leafnode".to_owned(),
        (_, name) if name.is_empty() => "a client".to_owned(),
        (_, name) => format!("{name:?}"),
    };
    let user = if user.is_empty() { String::new() } else { format!("user {}, ", user.escape_debug()) };
    let account = if account == served { String::new() } else { format!("account {account}, ") };
    format!("{who} ({user}{account}{host})")
}

/// Counts a change that gets neither a requester nor a line in the log.
pub(super) fn count(api: &Api, account: &str, change: Change, stream: &str, detail: &str) {
    let about = About { stream, ..About::default() };
    api.context().published.symptoms.record_change(change, (account, about), api.clock().mono(), detail, "");
}

/// Whether the changes of a consumer are only counted. Libraries, mirrors and MQTT sessions create such consumers all the time.
pub(super) fn is_ephemeral(stream: &str, config: &ConsumerConfig) -> bool {
    !config.is_durable() || config.sourcing || stream.starts_with("$MQTT_")
}

/// Records that a consumer was created, or changed if it had the configuration `old`.
pub(super) fn record_consumer(
    api: &Api,
    request: &InternalMessage,
    (account, stream): (&str, &str),
    old: Option<&ConsumerConfig>,
    new: &ConsumerConfig,
) {
    let detail = &old.map(|old| difference(old, new)).unwrap_or_default();
    let (change, counted, action) = match old {
        None => (Change::ConsumerCreated, Change::EphemeralCreated, "created"),
        Some(_) if detail.is_empty() => return,
        Some(_) => (Change::ConsumerChanged, Change::EphemeralChanged, "changed"),
    };
    if is_ephemeral(stream, new) {
        return count(api, account, counted, stream, "");
    }
    let changed = Changed { consumer: &new.name, detail, ..Changed::stream(change, action, stream) };
    Requester::of(api, request, account).record(api, changed);
}

pub(super) fn record_deleted_consumer(
    api: &Api,
    request: &InternalMessage,
    (account, stream, consumer): (&str, &str, &str),
    is_ephemeral: bool,
) {
    if is_ephemeral {
        return count(api, account, Change::EphemeralDeleted, stream, "");
    }
    let changed = Changed { consumer, ..Changed::stream(Change::ConsumerDeleted, "deleted", stream) };
    Requester::of(api, request, account).record(api, changed);
}

/// The part of the response to a pause or reset that says what it has done.
#[derive(Default, serde::Deserialize)]
#[serde(default)]
struct Effect {
    paused: bool,
    pause_until: String,
    reset_seq: u64,
}

fn record_granted(api: &Api, request: &InternalMessage, answer: &Answer) {
    let effect = || serde_json::from_slice::<Effect>(&answer.payload).unwrap_or_default();
    let (own, Some(parsed)) = request_of(&api.context(), &request.as_delivery()) else { return };
    let record = |account, changed: Changed<'_>| Requester::of(api, request, account).record(api, changed);
    let of_consumer = |change, action, (stream, consumer), detail: &str| {
        record(own, Changed { consumer, detail, ..Changed::stream(change, action, stream) });
    };
    let of_replicas = |account, stream, detail| {
        record(account, Changed { detail, ..Changed::stream(Change::StreamChanged, "changed", stream) });
    };
    // Mirrors and sources reset their consumers whenever they connect.
    let is_of_source = || store::header_value(&request.headers, headers::STREAM_IDENTITY).is_some();
    if let ApiRequest::Consumer(ConsumerVerb::Pause, stream, consumer) = parsed {
        let Effect { paused, pause_until, .. } = effect();
        if paused {
            let until =
                pause_until.split_once('.').map_or_else(|| pause_until.clone(), |(seconds, _)| format!("{seconds}Z"));
            of_consumer(Change::ConsumerPaused, "paused", (stream, consumer), &format!("until {until}"));
        } else {
            of_consumer(Change::ConsumerResumed, "resumed", (stream, consumer), "");
        }
    } else if let ApiRequest::Consumer(ConsumerVerb::Reset, stream, consumer) = parsed
        && !is_of_source()
    {
        of_consumer(Change::ConsumerReset, "reset", (stream, consumer), &format!("to sequence {}", effect().reset_seq));
    } else if let ApiRequest::Stream(StreamVerb::MsgDelete, stream) = parsed {
        count(api, own, Change::MessageDeleted, stream, "");
    } else if let ApiRequest::Stream(StreamVerb::PeerRemove | StreamVerb::PeerEvacuate, stream) = parsed {
        of_replicas(own, stream, "a replica leaves its server");
    } else if let ApiRequest::Stream(StreamVerb::CancelMove, stream) = parsed {
        of_replicas(own, stream, "its move is cancelled");
    } else if let ApiRequest::AccountStreamCancelMove(account, stream) = parsed {
        of_replicas(account, stream, "its move is cancelled");
    } else if let ApiRequest::AccountStreamMove(account, stream) = parsed {
        of_replicas(account, stream, "it moves to other servers");
    }
}
