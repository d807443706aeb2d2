//! Messages that cross accounts: requests to imported services, their answers, and imported streams.
//!
//! A service import is a subscription of the importing account whose receiver is a [`ServiceRoute`]. A request gets a
//! reply subject of its own in the exporting account; what is published there finds its way back through the account's
//! [`ReplyRoutes`]. A stream import is a second subscription, in the exporting account, for each one that wants it.

use std::borrow::Cow;
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use account::{AccountName, ExportedService, ImportedService, ImportedStream, Mapped, ResponseKind};
use arc_swap::ArcSwap;
use clock::{Moment, Rng};
use hashbrown::HashMap;
use jetstream_api::api_subjects::{ACK_PREFIX, AckRoute, AckSubject};
use jetstream_api::pull::{CANCEL, is_pull_subject};
use jetstream_api::short_hash;
use meter::Charge;
use monitor_api::message_trace::TRACE_DESTINATION;
use monitor_api::{ClientInfo, LatencyStatus, Symptom, shown_subject};
use parking_lot::Mutex;
use protocol::{Word, has_header, set_header};

use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::deliver::{Message, Publisher, deliver};
use crate::imported_pulls::PullPlace;
use crate::interest::{Matches, Scope};
use crate::latency::{self, Measured, Outcome};
use crate::peer::{Ingress, without_prefix};
use crate::publish_internal::{count_at_once, publish_all};
use crate::subscription::{Receiver, SubscriptionRef};
use crate::view::{ServerCounters, ServerView};
use crate::{remote_latency, trace};

/// What the subjects of replies across accounts start with.
pub(crate) const REPLY_PREFIX: &[u8] = b"_R_.";

/// The header that tells a service who asks; only servers may set it.
const REQUEST_INFO: &str = "Nats-Request-Info";

/// How many imports a message may pass through.
pub const CROSSINGS_MAX: u8 = 16;

/// What a route takes beside its two subjects, with the free room of its table.
const ROUTE_BYTES: usize = 192;

/// A sweep reads a whole shard, so a large one is swept less often: all 16 together read at most 320,000 routes a second.
const SWEEP_PAUSE_PER_ROUTE: Duration = Duration::from_micros(50);

/// Tables that replies are spread over.
const SHARDS: usize = 16;

/// How long a reply may take where the export says nothing.
const THRESHOLD: Duration = Duration::from_mins(2);
/// How long the acknowledgements of a fast batch may follow its last message.
const BATCH_THRESHOLD: Duration = Duration::from_secs(30);
/// How long other servers may take to send their part of a trace.
const TRACE_THRESHOLD: Duration = Duration::from_secs(10);

/// The way of requests into an exporting account.
#[derive(Debug)]
pub struct ServiceRoute {
    pub import: Arc<ImportedService>,
    pub exporter: Arc<AccountState>,
}

/// What a subscription in an exporting account stands for.
#[derive(Debug)]
pub struct ImportingSubscription {
    /// The import; a new configuration exchanges it.
    pub(crate) import: ArcSwap<ImportedStream>,
    /// The subscription in the importing account; limits and ends are counted there.
    pub(crate) original: SubscriptionRef,
}

impl ImportingSubscription {
    pub(crate) fn new(import: Arc<ImportedStream>, original: &SubscriptionRef) -> Self {
        Self { import: ArcSwap::new(import), original: Arc::clone(original) }
    }
}

/// The exports that a message has passed through, newest first.
#[derive(Debug, Clone, Copy)]
pub struct ImportChain<'a> {
    export: Option<&'a Arc<ExportedService>>,
    earlier: Option<&'a ImportChain<'a>>,
    count: u8,
    /// The account that the message was first published in.
    origin: &'a Arc<AccountState>,
    /// Whether the first import shares the client's identity with the service; `None` while the message was only a reply.
    shares: Option<bool>,
}

impl<'a> ImportChain<'a> {
    /// The chain of a request through one more import; `None` if the message goes in a circle or has come too far.
    fn request(from: &Publisher<'a>, import: &'a ImportedService) -> Option<Self> {
        let chain = Self::add(from, import.export.as_ref())?;
        // The account behind an import shares its own clients, not those that have answered them.
        let shares = chain.shares.unwrap_or(import.share && from.import_chain.is_none());
        Some(Self { shares: Some(shares), ..chain })
    }

    /// The chain of an answer on its way back; `None` as in [`ImportChain::request`].
    fn answer(from: &Publisher<'a>) -> Option<Self> {
        Self::add(from, None)
    }

    fn add(from: &Publisher<'a>, export: Option<&'a Arc<ExportedService>>) -> Option<Self> {
        let earlier = from.import_chain;
        let count = earlier.map_or(0, |earlier| earlier.count) + 1;
        let mut before = earlier;
        while let Some(importing) = before {
            if let (Some(export), Some(passed)) = (export, importing.export)
                && Arc::ptr_eq(export, passed)
            {
                return None;
            }
            before = importing.earlier;
        }
        let origin = earlier.map_or(from.account, |earlier| earlier.origin);
        let shares = earlier.and_then(|earlier| earlier.shares);
        (count <= CROSSINGS_MAX).then_some(Self { export, earlier, count, origin, shares })
    }
}

/// Where the answers to one request go.
#[derive(Debug, Clone)]
struct ReplyRoute {
    importer: Arc<AccountState>,
    reply: Arc<[u8]>,
    terms: ReplyTerms,
    until: Moment,
    /// Whether the server itself has chosen the reply subject, see [`Publisher::may_command`].
    may_command: bool,
    /// Set if the request is measured.
    measured: Option<Box<Measured>>,
    /// Whether `reply` is only the start of the subjects, see [`ReplyRoutes::insert_batch`].
    is_batch: bool,
}

/// What an export says about answers.
#[derive(Debug, Clone, Copy)]
struct ReplyTerms {
    response: ResponseKind,
    threshold: Duration,
    /// Whether they go to a pull request that may wait on another server, see [`crate::imported_pulls`].
    is_pull: bool,
}

/// A route that has been taken out, or may be used again.
enum Followed {
    /// The way of the answer.
    Route(ReplyRoute),
    /// The answer comes too late.
    Overdue(ReplyRoute),
}

impl ReplyRoute {
    /// Its account waits for the answer no more.
    fn end(&self, subject: &[u8]) {
        if self.measured.is_some() {
            self.importer.awaited_replies.remove(&self.reply, subject);
        }
    }
}

/// A reply that an exporting account owes to another one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OwedReply {
    /// Where the service answers.
    pub subject: String,
    /// The account that has asked.
    pub importer: AccountName,
    /// Where it listens for the answer.
    pub reply: String,
    /// Whether the request is measured.
    pub is_measured: bool,
}

/// A part of [`ReplyRoutes`].
#[derive(Debug, Default)]
struct Shard {
    /// Each counts for its importer, so those whose requests get no responses leave room for the others.
    routes: HashMap<Box<[u8]>, (ReplyRoute, Charge)>,
    sweep_at: Moment,
}

/// The replies that an exporting account owes to others.
#[derive(Debug, Default)]
pub struct ReplyRoutes {
    shards: [Mutex<Shard>; SHARDS],
    count: AtomicUsize,
    /// What their subjects start with. It is announced to peers when it is first used.
    prefix: OnceLock<String>,
    /// The secret from which the subjects of fast batches are derived.
    batch_secret: RandomState,
}

impl ReplyRoutes {
    fn shard(&self, subject: &[u8]) -> &Mutex<Shard> {
        &self.shards[usize::from(subject.last().copied().unwrap_or_default()) % SHARDS]
    }

    /// Adds or renews a route. Returns false if its importer has no room for another one.
    fn store(&self, subject: &[u8], route: ReplyRoute, view: &ServerView) -> bool {
        let mut charge = route.importer.table_charge(&view.memory);
        let mut shard = self.shard(subject).lock();
        if route.is_batch
            && let Some((known, _)) = shard.routes.get_mut(subject)
        {
            *known = route;
            return true;
        }
        if !charge.resize((ROUTE_BYTES + subject.len() + route.reply.len()) as u64) {
            return false;
        }
        // Under the lock, so that the route's removal cannot be counted first.
        let is_new = shard.routes.insert(subject.into(), (route, charge)).is_none();
        self.count.fetch_add(usize::from(is_new), Ordering::Relaxed);
        true
    }

    /// Adds a route under a new subject; `None` if there are too many. `exporter` is the account that owes the answer.
    fn insert(
        &self,
        exporter: &Arc<AccountState>,
        route: ReplyRoute,
        suffix: &[u8],
        view: &ServerView,
    ) -> Option<Box<[u8]>> {
        let subject = new_reply_subject(exporter, suffix);
        let measured = route.measured.as_ref().map(|_| (Arc::clone(&route.importer), Arc::clone(&route.reply)));
        if !self.store(&subject, route, view) {
            return None;
        }
        if let Some((importer, reply)) = measured {
            importer.awaited_replies.insert(&reply, exporter, &subject);
        }
        Some(subject)
    }

    /// Adds or renews the one route of a fast batch, and returns its subject; `None` if there are too many.
    ///
    /// Most messages of a batch get no response, so a route for each would soon fill the table. The subject ends with the
    /// batch's ID, which the stream reads from it.
    fn insert_batch(&self, exporter: &AccountState, route: ReplyRoute, view: &ServerView) -> Option<Box<[u8]>> {
        let [one, two] =
            [1, 2].map(|part| self.batch_secret.hash_one((part, route.importer.name.as_str(), &route.reply)));
        let mut subject = format!("{}{one:016X}{two:016X}.", reply_prefix(exporter)).into_bytes();
        subject.extend_from_slice(route.reply.rsplit(|byte| *byte == b'.').next()?);
        self.store(&subject, route, view).then(|| subject.into())
    }

    /// The route of a reply; it is taken out if no further reply may follow.
    fn follow(&self, subject: &[u8], is_last: bool, now: Moment) -> Option<Followed> {
        let route = {
            let mut shard = self.shard(subject).lock();
            let route = shard.routes.get(subject)?.0.clone();
            if !(is_last || route.until <= now || route.terms.response == ResponseKind::Singleton) {
                return Some(Followed::Route(route));
            }
            shard.routes.remove(subject);
            route
        };
        self.count.fetch_sub(1, Ordering::Relaxed);
        route.end(subject);
        Some(if route.until <= now { Followed::Overdue(route) } else { Followed::Route(route) })
    }

    /// Lets the threshold of a route count from `now`, unless its response has ended.
    fn renew(&self, subject: &[u8], now: Moment) {
        if let Some((route, _)) = self.shard(subject).lock().routes.get_mut(subject) {
            route.until = route.until.max(now + route.terms.threshold);
        }
    }

    /// Takes a route out; returns what its request was measured for, if it was.
    fn remove(&self, subject: &[u8]) -> Option<Box<Measured>> {
        let (route, _) = self.shard(subject).lock().routes.remove(subject)?;
        self.count.fetch_sub(1, Ordering::Relaxed);
        route.end(subject);
        route.measured
    }

    /// Takes out the routes that are overdue; returns the measured requests among them.
    ///
    /// Of an importer that has used half of its room, it also takes out those whose requester has left. Interest in reply subjects does not
    /// cross gateways, so that is only known without them.
    fn sweep(&self, now: Moment, view: &ServerView) -> Vec<Measured> {
        let mut overdue = Vec::new();
        for shard in self.shards.iter().filter(|_| !self.is_empty()) {
            let mut shard = shard.lock();
            if now < shard.sweep_at {
                continue;
            }
            let removed: Vec<_> = shard.routes.extract_if(|_, (route, _)| route.until <= now).collect();
            let len = shard.routes.len();
            shard.sweep_at = now + SWEEP_PAUSE_PER_ROUTE * u32::try_from(len).unwrap_or(u32::MAX);
            shard.routes.shrink_to(4 * len);
            let mut suspects = Vec::new();
            if view.gateways.is_none() {
                let plain = shard.routes.iter().filter(|(_, (route, _))| !route.is_batch && route.measured.is_none());
                let tight = plain.filter(|(_, (_, charge))| charge.is_tight());
                suspects.extend(tight.map(|(subject, _)| subject.clone()));
            }
            drop(shard);
            self.count.fetch_sub(removed.len(), Ordering::Relaxed);
            for (subject, (route, _)) in removed {
                route.end(&subject);
                overdue.extend(route.measured.map(|measured| *measured));
            }
            for subject in suspects.iter().filter(|subject| !self.is_awaited(subject)) {
                self.remove(subject);
            }
        }
        overdue
    }

    /// Whether the requester still waits for a reply under this subject, however many imports its request has passed.
    pub fn is_awaited(&self, subject: &[u8]) -> bool {
        let mut next = self.next_hop(subject);
        for _ in 0..CROSSINGS_MAX {
            let Some((importer, reply)) = next else { break };
            if importer.interest.has_interest(&reply) {
                return true;
            }
            next = importer.reply_routes.next_hop(&reply);
        }
        false
    }

    /// The account and the subject that a reply is passed to.
    fn next_hop(&self, subject: &[u8]) -> Option<(Arc<AccountState>, Arc<[u8]>)> {
        let shard = subject.starts_with(REPLY_PREFIX).then(|| self.shard(subject).lock())?;
        shard.routes.get(subject).map(|(route, _)| (Arc::clone(&route.importer), Arc::clone(&route.reply)))
    }

    /// The replies that are waited for: their subjects here, who gets them, and under which subject.
    pub fn list(&self) -> Vec<OwedReply> {
        let mut owed = Vec::new();
        for shard in &self.shards {
            owed.extend(shard.lock().routes.iter().map(|(subject, (route, _))| OwedReply {
                subject: String::from_utf8_lossy(subject).into_owned(),
                importer: route.importer.name.clone(),
                reply: String::from_utf8_lossy(&route.reply).into_owned(),
                is_measured: route.measured.is_some(),
            }));
        }
        owed
    }

    /// Replies that are waited for.
    pub fn len(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    /// Whether no reply is waited for.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// A subject that nobody can guess: whoever knows it can answer.
fn new_reply_subject(exporter: &AccountState, suffix: &[u8]) -> Box<[u8]> {
    reply_prefix(exporter).bytes().chain(secret_name::<19>()).chain(suffix.iter().copied()).collect()
}

fn reply_prefix(exporter: &AccountState) -> &str {
    exporter.reply_routes.prefix.get_or_init(|| {
        let prefix = format!("_R_.{}.", String::from_utf8_lossy(&secret_name::<6>()));
        exporter.interest.announce(&format!("{prefix}>"), Scope::AllPeers);
        prefix
    })
}

/// Splits the reply subject of a fast batch into what all its messages share, and `.<flow>.<gaps>.<sequence>.<operation>.$FI`.
///
/// Source: ADR-50, batch publishing.
fn split_batch_reply(reply: &[u8]) -> Option<(&[u8], &[u8])> {
    let shared = reply.strip_suffix(b".$FI")?.rsplitn(5, |byte| *byte == b'.').nth(4)?;
    shared.contains(&b'.').then(|| reply.split_at(shared.len()))
}

/// Random letters and digits.
pub(crate) fn secret_name<const N: usize>() -> [u8; N] {
    const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKLMNPQRSTVWXY";
    let mut random = [0; N];
    Rng::secret_bytes(&mut random);
    random.map(|byte| ALPHABET[usize::from(byte % 32)])
}

/// Sends a request of an importing account into the exporting one. Returns whether anyone received it.
pub(crate) fn send_request(
    batch: &mut Batch,
    from: &Publisher<'_>,
    message: &Message<'_>,
    route: &ServiceRoute,
) -> bool {
    if !route.import.carries(message.subject) {
        return false;
    }
    let Some(import_chain) = ImportChain::request(from, &route.import) else { return false };
    let subject = route.import.remote_subject(message.subject);
    if !route.import.reaches(without_prefix(&*subject)) {
        return false;
    }
    let measured = latency::begin(batch, from, message, route);
    if message.reply.is_empty()
        && let Some(measured) = &measured
    {
        let outcome = Outcome::Failed(LatencyStatus::BadRequest);
        latency::report(batch, from.view, &route.exporter, measured, outcome);
    }
    let export = route.import.export.as_ref();
    let terms = ReplyTerms {
        response: export.map(|export| export.response).unwrap_or_default(),
        threshold: export.map_or(THRESHOLD, |export| export.threshold),
        // A reply subject without interest from the start may have its subscriber behind a gateway.
        is_pull: is_pull_subject(&subject)
            && from.may_command
            && route.exporter.interest.has_remote()
            && from.account.has_receiver(message.reply),
    };
    let Some(reply) = reply_in(batch, from, message, &route.exporter, terms, measured) else {
        if let Some(connection) = from.connection {
            let detail = || format!("a request to {}", shown_subject(message.subject));
            connection.record(Symptom::TooManyReplies, batch.now.mono, detail);
        }
        return false;
    };
    let mapped = match from.view.accounts.get(&route.exporter.name).map(|entry| entry.view.mappings()) {
        Some(mappings) => mappings.map(&subject, from.view.cluster(), batch.rng.next_u64()),
        None => Mapped::Unchanged,
    };
    let subject: Cow<'_, [u8]> = match mapped {
        Mapped::Unchanged => subject,
        Mapped::To(subject) => subject.into(),
        Mapped::Dropped => return false,
    };
    let (body, header_length) = with_request_info(from, message, &import_chain, route.import.share);
    // A service relies on the tokens of its subject, which an export may tie to the account that asks. So it is shown the
    // subject of the import, also for what a stream has stored under another one.
    let Some(mut request) = Message::checked(&subject, &reply, Some(header_length), &body) else { return false };
    let ingress = from.ingress.map(Ingress::after_import);
    let mut publisher =
        Publisher { account: &route.exporter, ingress: ingress.as_ref(), import_chain: Some(&import_chain), ..*from };
    let allows_trace = route.import.export.as_ref().is_some_and(|export| export.allow_trace);
    let crossed = cross_traced(batch, &mut publisher, message.subject, &request, allows_trace);
    if let Some((body, header_length)) = &crossed {
        request = Message { body, header_length: Some(*header_length), ..request };
    }
    let is_only_traced = from.trace.is_some_and(trace::Trace::is_only);
    let ends_here = is_only_traced && publisher.trace.is_none();
    if terms.is_pull && !reply.is_empty() && !is_only_traced {
        let place = PullPlace {
            inbox: (**message.reply).into(),
            exporter: route.exporter.name.clone(),
            subject: (*subject).into(),
            reply: reply.clone(),
        };
        from.account.imported_pulls.insert(place, &body[header_length..]);
    }
    let delivered = !ends_here && deliver_matching(batch, &publisher, &request);
    if (!delivered || is_only_traced) && !reply.is_empty() {
        let measured = route.exporter.reply_routes.remove(&reply);
        if let Some(measured) = measured.filter(|_| !delivered) {
            let outcome = Outcome::Failed(LatencyStatus::ServiceUnavailable);
            latency::report(batch, from.view, &route.exporter, &measured, outcome);
        }
    }
    delivered
}

/// A traced message goes into the account of `publisher` under the subject of `message`; `subject` is what it had before.
///
/// Where the trace may not follow, it is taken from `publisher`. Returns the body, and the length of its headers, that tell
/// the other side so. Where it may, the destination in the message is one of the other account, which must not learn
/// ours. It only leads somewhere if other servers may have something to add.
fn cross_traced(
    batch: &Batch,
    publisher: &mut Publisher<'_>,
    subject: &[u8],
    message: &Message<'_>,
    is_allowed: bool,
) -> Option<(Vec<u8>, usize)> {
    let trace = publisher.trace?;
    trace.service_import(batch.now.wall, publisher.account, subject, message.subject);
    let (headers, rest) = message.body.split_at(message.header_length.unwrap_or(0));
    let headers = if is_allowed {
        set_header(headers, TRACE_DESTINATION, &trace_destination(batch, trace, publisher))
    } else {
        publisher.trace = None;
        trace::disable(headers)
    };
    let header_length = headers.len();
    Some(([&headers, rest].concat(), header_length))
}

/// The subject in an exporting account by which other servers reach the destination of a trace.
fn trace_destination(batch: &Batch, trace: &trace::Trace, publisher: &Publisher<'_>) -> Box<[u8]> {
    let exporter = publisher.account;
    let (importer, destination) = trace.destination();
    let route = exporter.interest.has_remote().then(|| ReplyRoute {
        importer: Arc::clone(importer),
        reply: destination.as_bytes().into(),
        terms: ReplyTerms { response: ResponseKind::Stream, threshold: TRACE_THRESHOLD, is_pull: false },
        until: batch.now.mono + TRACE_THRESHOLD,
        may_command: false,
        measured: None,
        is_batch: false,
    });
    route
        .and_then(|route| exporter.reply_routes.insert(exporter, route, b"", publisher.view))
        .unwrap_or_else(|| new_reply_subject(exporter, b""))
}

/// The reply subject of a message in the account `to`, where it goes; empty if no reply is wanted, `None` if too many are
/// waited for.
fn reply_in(
    batch: &Batch,
    from: &Publisher<'_>,
    message: &Message<'_>,
    to: &Arc<AccountState>,
    terms: ReplyTerms,
    measured: Option<Box<Measured>>,
) -> Option<Box<[u8]>> {
    if message.reply.is_empty() {
        return Some(Box::default());
    }
    if let Some(reply) = acknowledgement(from, to, message.reply) {
        return Some(reply);
    }
    let route_to = |reply: &[u8], terms: ReplyTerms, measured| ReplyRoute {
        importer: Arc::clone(from.account),
        reply: reply.into(),
        terms,
        until: batch.now.mono + terms.threshold,
        // The server publishes an acknowledgement again that has waited for a leader, with the reply subject of its client.
        may_command: from.connection.is_none() && !message.subject.starts_with(ACK_PREFIX.as_bytes()),
        measured,
        is_batch: false,
    };
    if let Some((shared, place)) = split_batch_reply(message.reply) {
        let terms =
            ReplyTerms { response: ResponseKind::Stream, threshold: terms.threshold.min(BATCH_THRESHOLD), ..terms };
        let subject = to.reply_routes.insert_batch(
            to,
            ReplyRoute { is_batch: true, ..route_to(shared, terms, None) },
            from.view,
        )?;
        return Some([&*subject, place].concat().into());
    }
    let reply_route = route_to(message.reply, terms, measured);
    let is_tracked = reply_route.measured.is_some() && to.interest.has_remote();
    to.reply_routes.insert(
        to,
        reply_route,
        &if is_tracked { remote_latency::tracked_suffix(from.view) } else { Vec::new() },
        from.view,
    )
}

/// The reply subject, in the account `to`, of a message that a consumer has delivered; `None` for all others.
///
/// It needs an import that leads back, as with nats-server: unacknowledged messages would fill the table of
/// routes. Without an import, an acknowledgement would reach the JetStream of `to`, and a consumer of the same name there.
/// So the subject then names the account that it belongs to, and JetStream in `to` ignores it.
fn acknowledgement(from: &Publisher<'_>, to: &AccountState, reply: &[u8]) -> Option<Box<[u8]>> {
    let reply = std::str::from_utf8(reply).ok().filter(|reply| reply.starts_with(ACK_PREFIX))?;
    let ack = AckSubject::parse(reply)?;
    let mut matches = Matches::default();
    to.interest.matches(reply.as_bytes(), &mut matches);
    let leads_back = matches.plain.iter().any(|subscription| {
        matches!(&subscription.receiver, Receiver::Service(route) if Arc::ptr_eq(&route.load().exporter, from.account))
    });
    if leads_back || ack.route.is_some() {
        return Some(reply.as_bytes().into());
    }
    let account_hash = short_hash(from.account.name.as_str());
    let route = Some(AckRoute { domain: "_", account_hash: &account_hash });
    Some(AckSubject { route, ..ack }.to_string().into_bytes().into())
}

/// Body and header length with the one header that says who asks; what is there already, a client may have written.
fn with_request_info(
    from: &Publisher<'_>,
    message: &Message<'_>,
    import_chain: &ImportChain<'_>,
    share: bool,
) -> (Vec<u8>, usize) {
    let server = &from.view.info;
    let mut info = publisher_info(from, import_chain.origin, import_chain.shares == Some(true));
    if import_chain.earlier.is_some() {
        from.account.name.as_str().clone_into(&mut info.connection.service);
    }
    if share && info.connection.server.is_empty() {
        info.connection.server.clone_from(&server.server_name);
        info.connection.cluster.clone_from(&server.cluster);
    }
    with_info(message, &info)
}

/// Who has published a message, in the account `origin`.
fn publisher_info(from: &Publisher<'_>, origin: &AccountState, shares: bool) -> ClientInfo {
    let name = origin.name.as_str();
    match from.connection {
        Some(connection) => connection.client_info(name, shares.then_some(&from.view.info)),
        None => {
            let mut info = ClientInfo::default();
            name.clone_into(&mut info.connection.account);
            info
        }
    }
}

/// Body and header length with `info` in the place of every header of that name.
fn with_info(message: &Message<'_>, info: &ClientInfo) -> (Vec<u8>, usize) {
    let (headers, rest) = message.body.split_at(message.header_length.unwrap_or(0));
    let info = monitor_api::to_compact_json(info).expect("texts, numbers and times can always be written");
    let headers = set_header(headers, REQUEST_INFO, &info);
    let header_length = headers.len();
    ([&headers, rest].concat(), header_length)
}

/// An answer that says who has sent it, if its sender claims to.
pub(crate) fn with_true_info(from: &Publisher<'_>, message: &Message<'_>) -> Option<(Vec<u8>, usize)> {
    let headers = &message.body[..message.header_length?];
    let origin = from.import_chain.map_or(from.account, |chain| chain.origin);
    has_header(headers, REQUEST_INFO).then(|| with_info(message, &publisher_info(from, origin, false)))
}

/// Sends an answer back to the account that asked. Returns whether anyone received it.
pub(crate) fn send_answer(batch: &mut Batch, from: &Publisher<'_>, message: &Message<'_>) -> bool {
    let is_last = message.header_length.is_none() && message.size() == 0;
    let (key, place) = split_batch_reply(message.subject).unwrap_or((message.subject, b""));
    let route = match from.account.reply_routes.follow(key, is_last, batch.now.mono) {
        None => {
            remote_latency::report_response(batch, from, message.subject);
            return false;
        }
        Some(Followed::Route(route)) => route,
        Some(Followed::Overdue(route)) => {
            if let Some(measured) = &route.measured {
                let outcome = Outcome::Failed(LatencyStatus::ServiceTimeout);
                latency::report(batch, from.view, from.account, measured, outcome);
            }
            return false;
        }
    };
    // Otherwise a service could choose the end of any reply subject.
    if route.is_batch == place.is_empty() {
        return false;
    }
    if route.terms.is_pull {
        let status = message.reply.is_empty().then_some(message.body);
        route.importer.imported_pulls.handle_response(&route.reply, key, status);
    }
    let Some(import_chain) = ImportChain::answer(from) else { return false };
    // An answer may itself ask for one. Where too many are waited for, it arrives all the same.
    let reply = reply_in(batch, from, message, &route.importer, route.terms, None).unwrap_or_default();
    let subject = if place.is_empty() { Cow::Borrowed(&*route.reply) } else { [&*route.reply, place].concat().into() };
    let (Some(subject), Some(reply)) = (Word::required(&*subject), Word::new(&*reply)) else { return false };
    let mut answer = Message { reply, ..message.moved_to(subject) };
    let rewritten = with_true_info(from, message);
    if let Some((body, header_length)) = &rewritten {
        answer = Message { body, header_length: Some(*header_length), ..answer };
    }
    // Only this server has the answer, wherever it came from.
    let mut publisher = Publisher {
        account: &route.importer,
        ingress: None,
        follows_redirects: true,
        import_chain: Some(&import_chain),
        may_command: route.may_command,
        ..*from
    };
    // Answers are never traced into the account that asked.
    let crossed = cross_traced(batch, &mut publisher, message.subject, &answer, false);
    if let Some((body, header_length)) = &crossed {
        answer = Message { body, header_length: Some(*header_length), ..answer };
    }
    let is_only_traced = from.trace.is_some_and(trace::Trace::is_only);
    let delivered = !is_only_traced && deliver_matching(batch, &publisher, &answer);
    // A part that nobody receives does not count, or a service could keep the route of a requester that has gone.
    if delivered && route.terms.response != ResponseKind::Singleton {
        from.account.reply_routes.renew(key, batch.now.mono);
    }
    if !delivered && !reply.is_empty() {
        route.importer.reply_routes.remove(reply);
    }
    if let Some(measured) = &route.measured {
        latency::report_answer(batch, from, message.subject, measured);
    }
    delivered
}

/// Forgets the replies of `account` that are overdue, and tells of those that were measured; the hub calls this now and
/// then. What was touched is still to be flushed.
pub fn sweep_replies(batch: &mut Batch, counters: &ServerCounters, view: &ServerView, account: &Arc<AccountState>) {
    account.interest.gateway_replies.sweep(batch.now.mono);
    remote_latency::sweep(batch, counters, view, account);
    for measured in account.reply_routes.sweep(batch.now.mono, view) {
        let outcome = Outcome::Failed(LatencyStatus::ServiceTimeout);
        count_at_once(batch, counters, |batch| latency::report(batch, view, account, &measured, outcome));
    }
    cancel_abandoned_pulls(batch, counters, view, account, b">");
}

/// Cancels the pull requests of `account` whose inboxes have no subscriber, among those that may match `filter`. What
/// was touched is still to be flushed.
pub(crate) fn cancel_abandoned_pulls(
    batch: &mut Batch,
    counters: &ServerCounters,
    view: &ServerView,
    account: &AccountState,
    filter: &[u8],
) {
    if account.imported_pulls.is_empty() {
        return;
    }
    for place in account.imported_pulls.candidates(filter) {
        let exporter = view.accounts.get(&place.exporter).map(|entry| &entry.state);
        if exporter.is_some_and(|exporter| exporter.reply_routes.is_awaited(&place.reply)) {
            continue;
        }
        account.imported_pulls.remove(&place);
        let body = [CANCEL, &place.reply, b"\r\n"].concat();
        if let (Some(exporter), Some(message)) = (exporter, Message::checked(&place.subject, b"", None, &body)) {
            publish_all(batch, counters, view, exporter, std::iter::once((message, true)));
        }
    }
}

/// Ends the measured requests of `account` whose answers nobody wants any more, now that a subscription to `subject` has
/// gone. What was touched is still to be flushed.
pub(crate) fn end_unwanted(
    batch: &mut Batch,
    counters: &ServerCounters,
    view: &ServerView,
    account: &AccountState,
    subject: &[u8],
) {
    let interest = &account.interest;
    for unwanted in account.awaited_replies.take_unwanted(subject, |reply| interest.has_interest(reply)) {
        if let Some(measured) = unwanted.exporter.reply_routes.remove(&unwanted.route) {
            let outcome = Outcome::Failed(LatencyStatus::RequestTimeout);
            let report = |batch: &mut Batch| latency::report(batch, view, &unwanted.exporter, &measured, outcome);
            count_at_once(batch, counters, report);
        }
    }
}

/// Delivers to the subscribers in the publisher's account, and to the account that waits for the message as a reply.
pub(crate) fn deliver_matching(batch: &mut Batch, publisher: &Publisher<'_>, message: &Message<'_>) -> bool {
    let mut matches = std::mem::take(&mut batch.import_matches);
    matches.clear();
    publisher.account.interest.matches(message.subject, &mut matches);
    let delivered = batch.count_in(publisher.account, |batch| deliver(batch, publisher, message, &matches));
    matches.clear();
    batch.import_matches = matches;
    delivered | (message.subject.starts_with(REPLY_PREFIX) && send_answer(batch, publisher, message))
}

/// Takes out of `old` what each of `wanted` can reuse: one that is the same already, else one that is alike.
pub(crate) fn reuse<W, O>(
    wanted: &[W],
    old: &mut Vec<O>,
    is_same: impl Fn(&W, &O) -> bool,
    is_alike: impl Fn(&W, &O) -> bool,
) -> Vec<Option<O>> {
    let mut take = |is_it: &dyn Fn(&O) -> bool| old.iter().position(is_it).map(|place| old.remove(place));
    let mut kept: Vec<Option<O>> = wanted.iter().map(|wanted| take(&|old| is_same(wanted, old))).collect();
    for (wanted, kept) in wanted.iter().zip(&mut kept) {
        if kept.is_none() {
            *kept = take(&|old| is_alike(wanted, old));
        }
    }
    kept
}
