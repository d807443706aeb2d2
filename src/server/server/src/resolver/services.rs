//! The claims services in the system account, and the requests that resolvers send to each other.

use std::sync::Arc;
use std::time::Duration;

use account::AccountName;
use clock::{Moment, Rng, Timestamp};
use jwt::claims::Deletion;
use jwt::{Claims, KeyKind, is_valid_public_key};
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
    /// A response to this server's lookup.
    Found,
    /// A response to this server's `PACK`.
    Packed,
}

impl Service {
    /// For whom a waiting message counts. So neither a synchronization nor logins to unknown accounts keep updates out.
    fn holder(self, message: &InternalMessage) -> AccountName {
        match self {
            Self::Packed => AccountName::new(PACK_SUBJECT),
            Self::Lookup | Self::Found => Shares::unknown_account(),
            Self::Update | Self::List | Self::Delete | Self::Pack => {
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

/// A response to `PACK` that is being sent.
struct Pack {
    reply: String,
    keys: Vec<AccountName>,
    until: Moment,
}

pub(super) struct Services {
    shared: Arc<Shared>,
    system: Option<Arc<AccountState>>,
    batch: Batch,
    queue: (mpsc::Sender<Request>, Arc<Shares>),
    inbox: String,
    subscriptions: Vec<OwnSubscription>,
    pack_subscription: Option<OwnSubscription>,
    packs: Vec<Pack>,
    sync_at: Moment,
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
            subscriptions: Vec::new(),
            pack_subscription: None,
            packs: Vec::new(),
            sync_at: shared.clock.mono() + interval.unwrap_or(SYNC_INTERVAL).min(FIRST_SYNC_DELAY),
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
            if !message.may_command && !matches!(service, Service::Found | Service::Packed) {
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
                let deleted =
                    delete(store, text, self.shared.clock.wall()).map(|count| format!("deleted {count} accounts"));
                self.responses.push((reply.clone(), status(None, deleted, "delete accounts request failed")));
            }
            Service::List => {
                let keys: Vec<_> = store.directory()?.keys().map(AccountName::as_str).collect();
                self.respond(reply, json!({ "data": keys }));
            }
            Service::Lookup => self.send(reply, "", store.read(key?).unwrap_or_default().as_bytes()),
            Service::Pack if store.directory()?.hash() == payload[..] => self.send(reply, "", b""),
            Service::Pack if self.packs.len() < PACKS_MAX && !reply.is_empty() => {
                let keys = store.directory()?.keys().cloned().collect();
                self.packs.push(Pack { reply: reply.clone(), keys, until: self.shared.clock.mono() + PACK_TIMEOUT });
            }
            Service::Pack if reply.is_empty() => {}
            Service::Pack => {
                let example = || format!("{PACK_SUBJECT}, while {PACKS_MAX} others are served");
                self.shared.published.symptoms.record(
                    Symptom::SystemRequestDropped,
                    "",
                    self.shared.clock.mono(),
                    example,
                );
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

    /// Continues the responses to `PACK`, and sends this server's own request when it is due.
    pub(super) fn synchronize(&mut self, store: &mut AccountStore) {
        let now = self.shared.clock.mono();
        for mut pack in std::mem::take(&mut self.packs) {
            for _ in 0..PACK_STEP {
                let has_room = self
                    .system
                    .as_ref()
                    .is_some_and(|system| system.pressure(pack.reply.as_bytes()) < PACK_PRESSURE_PERCENT);
                let Some(key) = pack.keys.pop_if(|_| has_room) else { break };
                if let Some(token) = store.read(key.as_str()) {
                    self.send(&pack.reply, "", format!("{key}|{token}").as_bytes());
                }
            }
            if pack.keys.is_empty() {
                self.send(&pack.reply, "", b"");
            } else if now < pack.until {
                self.packs.push(pack);
            }
        }
        if self.sync_at <= now
            && store.is_full()
            && store.options.has_peers()
            && let Some(directory) = store.directory()
        {
            let interval = directory.options.sync_interval.unwrap_or(SYNC_INTERVAL);
            let hash = directory.hash();
            self.sync_at = now + interval;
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

fn delete(store: &mut AccountStore, token: &str, now: Timestamp) -> Result<usize, ResolverError> {
    let claims = Claims::<Deletion>::decode(token)?;
    let keys = &claims.nats.accounts;
    let is_enabled =
        store.directory().is_some_and(|directory| directory.options.allows_delete || directory.options.is_cache);
    let has_system =
        store.options.accounts.system_account.as_ref().is_some_and(|system| keys.contains(&system.to_string()));
    let conditions = [
        (is_enabled, "allow_delete is not set"),
        (claims.is_valid_at(account::unix_seconds(now)), "the request has expired"),
        (claims.issuer == claims.subject, "not self signed"),
        (store.operators.contains(&claims.issuer), "not trusted"),
        (keys.iter().all(|key| is_valid_public_key(key, KeyKind::Account)), "malformed request"),
        (!has_system, "not allowed to delete system account"),
    ];
    if let Some((_, problem)) = conditions.into_iter().find(|(holds, _)| !holds) {
        return Err(ResolverError::Refused(problem));
    }
    keys.iter().try_for_each(|key| store.delete(key)).map(|()| keys.len())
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
