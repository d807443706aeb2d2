//! The claims services in the system account, and the requests that resolvers send to each other.

use std::sync::Arc;
use std::time::Duration;

use account::AccountName;
use clock::{Moment, Rng};
use memory_budget::Pools;
use monitor_api::Symptom;
use serde_json::{Value, json};
use server_core::{AccountState, Batch, InternalMessage, Share, Shares};
use tokio::sync::mpsc;

use super::ResolverError;
use super::store::{AccountStore, Source};
use crate::events::asking_account;
use crate::own_subscription::{OwnMessage, OwnSubscription, new_inbox};
use crate::shared::Shared;

const PACK_SUBJECT: &str = "$SYS.REQ.CLAIMS.PACK";

/// As `PACK`, for [deletions](super::deletions). nats-server and release 0.7.0 do not subscribe to it. They could not tell a kept
/// request from a new one, and would delete accounts that were pushed since.
const DELETIONS_SUBJECT: &str = "$SYS.REQ.CLAIMS.DELETIONS";

/// A waiting message counts for at least so many bytes. One without room is dropped, and its sender times out.
const REQUEST_BYTES_MIN: usize = 1024;

/// Responses to `PACK` at a time, and how long each may take. Further requests are dropped.
const PACKS_MAX: usize = 16;
const PACK_TIMEOUT: Duration = Duration::from_mins(5);

/// A response to `PACK` pauses after this number of JWTs, and while the receiver's queue is fuller than this.
const PACK_STEP: usize = 128;
const PACK_PRESSURE_PERCENT: u8 = 10;

/// How often full resolvers compare their accounts by default.
const SYNC_INTERVAL: Duration = Duration::from_mins(1);

/// When they first compare them at the latest: soon after the routes have connected, because revocations may have been missed.
const FIRST_SYNC_DELAY: Duration = Duration::from_secs(2);

/// The number of this thread's batch.
const RESOLVER_BATCH: u16 = u16::MAX - 3;

#[derive(Clone, Copy)]
enum Service {
    Update,
    Lookup,
    List,
    Delete,
    Pack,
    Deletions,
    /// A response to this server's lookup.
    Found,
    /// A response to this server's `PACK`.
    Packed,
    /// A response to this server's `DELETIONS`.
    Decided,
}

impl Service {
    /// For whom a waiting message counts. So neither a synchronization nor logins to unknown accounts keep updates out.
    fn holder(self, message: &InternalMessage) -> AccountName {
        match self {
            Self::Packed => AccountName::new(PACK_SUBJECT),
            Self::Decided => AccountName::new(DELETIONS_SUBJECT),
            Self::Lookup | Self::Found => Shares::unknown_account(),
            Self::Update | Self::List | Self::Delete | Self::Pack | Self::Deletions => {
                asking_account(message).map_or_else(|| message.account.name.clone(), |name| AccountName::new(&name))
            }
        }
    }

    /// Returns the request for the queue, unless its holder has no room.
    fn admit(self, message: InternalMessage, room: &Arc<Shares>) -> Option<Request> {
        let bytes = message.subject.len() + message.reply.len() + message.headers.len() + message.payload.len();
        let share = room.take(&self.holder(&message), bytes.max(REQUEST_BYTES_MIN))?;
        Some(Request { service: self, message, _bytes: share })
    }
}

pub(super) struct Request {
    service: Service,
    message: InternalMessage,
    _bytes: Share,
}

/// A response to `PACK` or `DELETIONS` that is being sent.
struct Pack {
    reply: String,
    parts: Vec<Part>,
    until: Moment,
}

/// One message of a [`Pack`].
enum Part {
    /// Its JWT is read when it is sent.
    Account(AccountName),
    Text(String),
}

pub(super) struct Services {
    shared: Arc<Shared>,
    system: Option<Arc<AccountState>>,
    batch: Batch,
    queue: (mpsc::Sender<Request>, Arc<Shares>),
    inbox: String,
    deletions_inbox: String,
    subscriptions: Vec<OwnSubscription>,
    pack_subscription: Option<OwnSubscription>,
    packs: Vec<Pack>,
    sync_at: Moment,
    /// Whether this server had heard of no other one at the last check.
    was_alone: bool,
    /// Reply subjects and responses that wait until the changes are published.
    responses: Vec<(String, Value)>,
}

impl Services {
    pub(super) fn new(shared: &Arc<Shared>, store: &AccountStore) -> (Self, mpsc::Receiver<Request>) {
        let bytes_max =
            usize::try_from(Pools::of(shared.published.memory.limit()).resolver_bytes).unwrap_or(usize::MAX);
        // The pool is full before the channel is.
        let (sender, requests) = mpsc::channel(bytes_max / REQUEST_BYTES_MIN * 2);
        let interval =
            if let Source::Directory(directory) = &store.source { directory.options.sync_interval } else { None };
        let mut services = Self {
            shared: Arc::clone(shared),
            system: shared.published.view().system_account.clone(),
            batch: Batch::new(RESOLVER_BATCH, Rng::from_system()),
            queue: (sender, Shares::new(bytes_max)),
            inbox: new_inbox(),
            deletions_inbox: new_inbox(),
            subscriptions: Vec::new(),
            pack_subscription: None,
            packs: Vec::new(),
            sync_at: shared.clock.mono() + interval.unwrap_or(SYNC_INTERVAL).min(FIRST_SYNC_DELAY),
            was_alone: true,
            responses: Vec::new(),
        };
        let has_directory = matches!(store.source, Source::Directory(_));
        let found = format!("{}.*", services.inbox);
        let subjects = [
            ("$SYS.REQ.ACCOUNT.*.CLAIMS.UPDATE", Service::Update, true),
            ("$SYS.ACCOUNT.*.CLAIMS.UPDATE", Service::Update, true),
            ("$SYS.REQ.CLAIMS.UPDATE", Service::Update, has_directory),
            ("$SYS.REQ.CLAIMS.LIST", Service::List, has_directory),
            ("$SYS.REQ.CLAIMS.DELETE", Service::Delete, has_directory),
            (&found, Service::Found, has_directory),
            ("$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP", Service::Lookup, store.is_full()),
            (&services.inbox, Service::Packed, store.is_full()),
            (DELETIONS_SUBJECT, Service::Deletions, store.is_full() && store.allows_delete()),
            (&services.deletions_inbox, Service::Decided, store.allows_delete()),
        ];
        let offered = subjects.into_iter().filter(|(_, _, is_offered)| *is_offered);
        services.subscriptions =
            offered.filter_map(|(subject, service, _)| services.subscribe(subject, service)).collect();
        if store.is_full() {
            services.pack_subscription = services.subscribe(PACK_SUBJECT, Service::Pack);
        }
        (services, requests)
    }

    fn subscribe(&self, subject: &str, service: Service) -> Option<OwnSubscription> {
        let (sender, room) = self.queue.clone();
        let symptoms = Arc::clone(&self.shared.published.symptoms);
        let clock = self.shared.clock.clone();
        let queue = matches!(service, Service::Pack).then_some("responder");
        Some(OwnSubscription::new(self.system.as_ref()?, subject, queue, move |message| {
            if !message.may_command && !matches!(service, Service::Found | Service::Packed | Service::Decided) {
                return;
            }
            if let Some(request) = service.admit(message.to_message(), &room)
                && sender.try_send(request).is_ok()
            {
                return;
            }
            symptoms.record(Symptom::SystemRequestDropped, "", clock.mono(), || "a message to the resolver".to_owned());
        }))
    }

    /// Handles a message. Returns key and JWT if it is a response to [`Self::look_up`].
    pub(super) fn handle(
        &mut self,
        request: &Request,
        store: &mut AccountStore,
        is_awaited: impl Fn(&str) -> bool,
    ) -> Option<(String, String)> {
        let InternalMessage { subject, reply, payload, .. } = &request.message;
        let key = subject.split('.').skip_while(|token| *token != "ACCOUNT").nth(1);
        let text = std::str::from_utf8(payload).unwrap_or_default().trim();
        match request.service {
            Service::Found => return Some((subject.rsplit('.').next()?.to_owned(), text.to_owned())),
            Service::Update => self.responses.push((reply.clone(), update(store, key, text, is_awaited))),
            Service::Delete => {
                let deleted = store.delete(text).map(|count| format!("deleted {count} accounts"));
                self.responses.push((reply.clone(), status(None, deleted, "delete accounts request failed")));
            }
            Service::List => {
                let keys: Vec<_> = store.directory()?.keys().map(AccountName::as_str).collect();
                self.respond(reply, json!({ "data": keys }));
            }
            Service::Lookup => self.send(reply, "", store.read(key?).unwrap_or_default().as_bytes()),
            Service::Pack if store.directory()?.hash() == payload[..] => self.send(reply, "", b""),
            Service::Pack => {
                let keys = store.directory()?.keys();
                self.begin_pack(&request.message, || keys.cloned().map(Part::Account).collect());
            }
            Service::Deletions if store.deletions.hash() == payload[..] => self.send(reply, "", b""),
            Service::Deletions => {
                self.begin_pack(&request.message, || {
                    store.deletions.to_messages().into_iter().map(Part::Text).collect()
                });
            }
            Service::Decided if text.is_empty() => {}
            Service::Decided => {
                let entry = serde_json::from_str(text).map_err(|_| ResolverError::Refused("malformed request"));
                match entry.and_then(|entry| store.merge_decision(entry)) {
                    Ok(()) => {}
                    Err(ResolverError::Io(error)) => tracing::error!("Cannot store a deletion of accounts: {error}"),
                    // It returns at each synchronization, for example if the operator has removed the key that signed it.
                    Err(error) => tracing::debug!("Ignoring a deletion of accounts from another server: {error}"),
                }
            }
            Service::Packed => {
                for (key, token) in text.lines().filter_map(|line| line.split_once('|')) {
                    match store.merge(key, token, false) {
                        Ok(()) => {}
                        Err(ResolverError::Io(error)) => {
                            tracing::error!("Cannot store the JWT of account {key}: {error}")
                        }
                        // nats-server keeps JWTs of other operators, and sends them at each synchronization.
                        Err(error) => tracing::debug!("Ignoring an account JWT of another server: {error}"),
                    }
                }
            }
        }
        None
    }

    fn begin_pack(&mut self, request: &InternalMessage, parts: impl FnOnce() -> Vec<Part>) {
        let now = self.shared.clock.mono();
        if request.reply.is_empty() {
            return;
        }
        if self.packs.len() >= PACKS_MAX {
            let example = || format!("{}, while {PACKS_MAX} others are served", request.subject);
            self.shared.published.symptoms.record(Symptom::SystemRequestDropped, "", now, example);
            return;
        }
        self.packs.push(Pack { reply: request.reply.clone(), parts: parts(), until: now + PACK_TIMEOUT });
    }

    /// Responds to the changes that have been handled, if they are in effect.
    pub(super) fn send_responses(&mut self, is_applied: bool) {
        for (reply, response) in std::mem::take(&mut self.responses) {
            let stopping =
                || status(None, Err(ResolverError::Refused("the server is stopping")), "jwt update is not in effect");
            self.respond(&reply, if is_applied { response } else { stopping() });
        }
    }

    /// Requests an account from the full resolvers.
    pub(super) fn look_up(&mut self, key: &AccountName) {
        self.send(&format!("$SYS.REQ.ACCOUNT.{key}.CLAIMS.LOOKUP"), &format!("{}.{key}", self.inbox), b"");
    }

    /// Whether a lookup would reach a full resolver.
    pub(super) fn can_look_up(&self) -> bool {
        self.system.as_ref().is_some_and(|system| system.interest.has_interest(b"$SYS.REQ.ACCOUNT.A.CLAIMS.LOOKUP"))
    }

    pub(super) fn is_packing(&self) -> bool {
        !self.packs.is_empty()
    }

    /// Continues the responses to `PACK` and `DELETIONS`, and sends this server's own requests when they are due.
    pub(super) fn synchronize(&mut self, store: &mut AccountStore) {
        let now = self.shared.clock.mono();
        for mut pack in std::mem::take(&mut self.packs) {
            for _ in 0..PACK_STEP {
                let has_room = self
                    .system
                    .as_ref()
                    .is_some_and(|system| system.pressure(pack.reply.as_bytes()) < PACK_PRESSURE_PERCENT);
                match pack.parts.pop_if(|_| has_room) {
                    None => break,
                    Some(Part::Text(text)) => self.send(&pack.reply, "", text.as_bytes()),
                    Some(Part::Account(key)) => {
                        if let Some(token) = store.read(key.as_str()) {
                            self.send(&pack.reply, "", format!("{key}|{token}").as_bytes());
                        }
                    }
                }
            }
            if pack.parts.is_empty() {
                self.send(&pack.reply, "", b"");
            } else if now < pack.until {
                self.packs.push(pack);
            }
        }
        if !store.options.has_peers() {
            return;
        }
        // A server that returns serves the deleted accounts until it has asked, so it does not wait for the interval.
        let is_alone = self.shared.events.active_servers() == 1;
        let has_joined = std::mem::replace(&mut self.was_alone, is_alone) && !is_alone;
        let is_due = self.sync_at <= now;
        if (is_due || has_joined) && store.allows_delete() {
            self.send(DELETIONS_SUBJECT, &self.deletions_inbox.clone(), &store.deletions.hash());
        }
        if is_due && let Some(directory) = store.directory() {
            self.sync_at = now + directory.options.sync_interval.unwrap_or(SYNC_INTERVAL);
            if directory.options.is_cache {
                return;
            }
            let hash = directory.hash();
            // A queue group prefers local members, so this server would receive its own request.
            self.pack_subscription = None;
            self.send(PACK_SUBJECT, &self.inbox.clone(), &hash);
            self.pack_subscription = self.subscribe(PACK_SUBJECT, Service::Pack);
        }
    }

    fn respond(&mut self, reply: &str, mut response: Value) {
        response["server"] = json!(self.shared.published.event_source.next_server_info(self.shared.clock.wall()));
        self.send(reply, "", response.to_string().as_bytes());
    }

    fn send(&mut self, subject: &str, reply: &str, payload: &[u8]) {
        if let Some(system) = self.system.as_ref().filter(|_| !subject.is_empty()) {
            OwnMessage { subject, reply, headers: "", payload }.publish(&self.shared, &mut self.batch, system);
        }
    }
}

fn update(store: &mut AccountStore, named: Option<&str>, token: &str, is_awaited: impl Fn(&str) -> bool) -> Value {
    let verified = store.operators.verify(token).map_err(ResolverError::from);
    let key = named.or(verified.as_ref().ok().map(|account| account.key().as_str())).unwrap_or("n/a").to_owned();
    let cache = if store.directory().is_some() && !store.is_full() { " cache" } else { "" };
    let updated = verified.and_then(|account| {
        if account.key().as_str() != key {
            return Err(ResolverError::OtherAccount);
        }
        let is_kept = store.update(account, is_awaited(&key))?;
        Ok(if is_kept { format!("jwt updated{cache}") } else { format!("jwt update{cache} skipped") })
    });
    status(Some(&key), updated, "jwt update resulted in error")
}

/// The response to a change; also logs a failure.
fn status(account: Option<&str>, result: Result<String, ResolverError>, failure: &str) -> Value {
    let (field, mut body) = match result {
        Ok(message) => ("data", json!({ "code": 200, "message": message })),
        Err(error) => {
            tracing::error!("{failure} - {} - {error}", account.unwrap_or("n/a"));
            ("error", json!({ "code": 500, "description": format!("{failure} - {error}") }))
        }
    };
    if let Some(account) = account {
        body["account"] = json!(account);
    }
    json!({ field: body })
}

#[cfg(test)]
mod tests {
    use server_core::{Arrival, OtherReceivers};

    use super::*;

    #[test]
    fn neither_a_synchronization_nor_lookups_nor_a_tenant_keep_the_updates_of_the_operator_out() {
        let system = AccountState::new(AccountName::new("SYS"));
        let message = |headers: &str| InternalMessage {
            subject: "s".to_owned(),
            reply: String::new(),
            headers: headers.as_bytes().to_vec(),
            payload: Vec::new(),
            account: Arc::clone(&system),
            from: None,
            others: OtherReceivers::None,
            arrival: Arrival::First,
        };
        let room = Shares::new(32 * REQUEST_BYTES_MIN);
        let imported = "NATS/1.0\r\nNats-Request-Info: {\"acc\":\"A\"}\r\n\r\n";
        let senders = [
            (Service::Packed, ""),
            (Service::Lookup, ""),
            (Service::Found, ""),
            (Service::Update, imported),
            (Service::Update, ""),
        ];
        let waiting = senders
            .map(|(service, headers)| Vec::from_iter(std::iter::from_fn(|| service.admit(message(headers), &room))));
        assert_eq!(waiting.map(|requests| requests.len()), [32, 16, 0, 8, 4]);
    }
}
