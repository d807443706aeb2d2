//! [`Api`], which answers requests, and [`Call`], one request while it is answered.

use std::sync::Arc;

use arc_swap::Guard;
use clock::Clock;
use jetstream::Outputs;
use jetstream_api::api_subjects::{ApiRequest, strip_domain};
use jetstream_api::headers::{self, is_api_level_met};
use jetstream_api::json::Strictness;
use jetstream_api::request::{Request, decode_request};
use jetstream_api::{API_LEVEL, ApiError, ErrorCode};
use jetstream_node::{RequestState, unavailable};
use parking_lot::RwLock;
use server_core::{AccountState, Batch, InternalMessage, Message, publish_internal};
use store::header_value;

use super::answer::{AfterRemovals, Answer, Held, Noted, Pending};
use super::audit::Audit;
use super::cluster::envelope::{Envelope, Stage};
use super::cluster::routing::{after_interest, hold, lacks_interest, route_again};
use super::cluster::survey::Surveys;
use super::context::ApiContext;
use super::for_account::request_of;
use super::queue::RequestQueue;
use super::stream_requests::StreamRequests;
use super::transfer::Transfers;
use crate::account::{JsAccount, JsAccounts};
use crate::cluster::Cluster;
use crate::settings::Settings;

/// Answers requests.
#[derive(Debug)]
pub(crate) struct Api {
    context: Arc<ApiContext>,
    accounts: Arc<RwLock<JsAccounts>>,
    transfers: Transfers,
    /// Requests that wait for the meta group: the pool is as large as what its leader takes.
    pub(super) submitted: Arc<server_core::Shares>,
    surveys: Surveys,
    pub(super) stream_requests: StreamRequests,
}

impl Api {
    pub(super) fn new(context: Arc<ApiContext>, accounts: Arc<RwLock<JsAccounts>>) -> Arc<Self> {
        Arc::new(Self {
            transfers: Transfers::new(context.streams().published.memory.limit()),
            context,
            accounts,
            submitted: server_core::Shares::new(jetstream_meta::REQUESTS_MAX / 2),
            surveys: Surveys::default(),
            stream_requests: StreamRequests::default(),
        })
    }

    /// Requests that wait.
    pub(super) fn requests(&self) -> &RequestQueue {
        &self.context.requests
    }

    /// What belongs to JetStream as a whole.
    pub(super) fn context(&self) -> Arc<ApiContext> {
        Arc::clone(&self.context)
    }

    /// The configuration in force.
    pub(super) fn settings(&self) -> Guard<Arc<Settings>> {
        self.context.settings()
    }

    /// The domain; empty for none.
    pub(super) fn domain_name(&self) -> String {
        self.settings().domain.clone().unwrap_or_default()
    }

    pub(super) fn server_name(&self) -> String {
        self.context.published.view().info.server_name.clone()
    }

    pub(super) fn clock(&self) -> &Clock {
        &self.context.clock
    }

    pub(super) fn transfers(&self) -> &Transfers {
        &self.transfers
    }

    pub(super) fn surveys(&self) -> &Surveys {
        &self.surveys
    }

    /// The cluster; `None` on a single server.
    pub(super) fn cluster(&self) -> Option<&Cluster> {
        self.context.cluster().map(Arc::as_ref)
    }

    /// The accounts with JetStream.
    pub(super) fn accounts(&self) -> &RwLock<JsAccounts> {
        &self.accounts
    }

    /// An account with JetStream.
    pub(super) fn account(&self, name: &str) -> Option<Arc<JsAccount>> {
        self.accounts.read().get(name).cloned()
    }

    /// Whether there is an account of this name, with JetStream or without.
    pub(super) fn has_account(&self, name: &str) -> bool {
        self.context.published.view().accounts.contains_key(name)
    }

    /// The system account, unless it is switched off.
    pub(super) fn system_account(&self) -> Option<Arc<AccountState>> {
        self.context.published.view().system_account.clone()
    }

    /// Whether an account is the system account.
    pub(super) fn is_system(&self, account: &Arc<AccountState>) -> bool {
        self.context.published.view().is_system_account(account)
    }

    /// Publishes a message in an account. What was touched is still to be flushed.
    pub(super) fn publish(
        &self,
        batch: &mut Batch,
        account: &Arc<AccountState>,
        (subject, reply): (&[u8], &[u8]),
        headers: &[u8],
        payload: &[u8],
    ) -> bool {
        let body = [headers, payload, b"\r\n"].concat();
        let header_length = (!headers.is_empty()).then_some(headers.len());
        let Some(message) = Message::checked(subject, reply, header_length, &body) else { return false };
        let published = &self.context.published;
        publish_internal(batch, &published.counters, &published.view(), account, &message)
    }

    /// Sends an answer now or once it may be sent, counts it and tells of it.
    pub(super) fn send(
        self: &Arc<Self>,
        batch: &mut Batch,
        account: Option<&Arc<JsAccount>>,
        message: &Arc<InternalMessage>,
        mut answer: Answer,
    ) {
        self.record_if_change(message, &answer);
        if let Some(error) = answer.error.take().filter(|_| self.cluster().is_some()) {
            let request = message.as_delivery();
            let envelope = Envelope::of(&self.context, &request);
            if envelope.state.is_repeated_after(&error) {
                return hold(&self.context, account, &request, envelope);
            }
        }
        self.record_answer(message, &answer, batch.now.mono);
        if account.is_some_and(|account| account.stores_reply_of_reader(&message.as_delivery())) {
            answer.headers = jetstream::unstored::mark(&answer.headers);
        }
        let pending = answer.waits_for.take();
        let held = answer.holds.take();
        let audit = (answer.noted != Noted::Silently).then(|| self.audit(batch, message)).flatten();
        let detour = self.response_detour(message, answer.headers.len() + answer.payload.len());
        let sending = Sending { message: Arc::clone(message), account: account.cloned(), answer, audit, detour };
        let needs_api_thread = detour.is_some() || lacks_interest(&self.context, &message.as_delivery());
        match pending {
            // A stream publishes in its own account, which must not receive the response to the system account.
            Some((owner, receipt)) if needs_api_thread || owner.account().name() != message.account.name.as_str() => {
                let context = self.context();
                let finish = move |result, _: &mut Outputs| {
                    context.requests.complete(move |api, batch| sending.publish(result, held, api, batch));
                };
                owner.when_durable(batch, receipt, Box::new(finish));
            }
            Some((owner, receipt)) => {
                let context = self.context();
                let finish = move |result, outputs: &mut Outputs| {
                    sending.finish(result, outputs);
                    if let Some(held) = held {
                        context.requests.complete(move |_, batch| release(&held, batch));
                    }
                };
                owner.when_durable(batch, receipt, Box::new(finish));
            }
            None => sending.publish(Ok(()), held, self, batch),
        }
    }
}

/// Lets a consumer send messages, now that the response is on its way.
fn release((owner, name): &Held, batch: &mut Batch) {
    owner.follow_up(batch, |stream, turn| stream.with_consumer(name, turn, |consumer, _, _| consumer.release()));
}

/// A request that gets its response after its handler has returned.
pub(super) struct Deferred {
    api: Arc<Api>,
    account: Option<Arc<JsAccount>>,
    message: Arc<InternalMessage>,
}

impl Deferred {
    /// As [`Api::send`]. It waits only if the answer waits for a stream.
    pub(super) fn send(self, batch: &mut Batch, answer: Answer) {
        self.api.send(batch, self.account.as_ref(), &self.message, answer);
    }

    /// Runs a further part of its handler, and sends the answer if that returns one.
    pub(super) fn resume(&self, batch: &mut Batch, handle: impl FnOnce(&mut Call<'_>) -> Option<Answer>) {
        let mut call = Call::new(&self.api, batch, self.account.as_ref(), &self.message);
        if let Some(answer) = handle(&mut call) {
            let answer = Answer { waits_for: call.changed, ..answer };
            self.api.send(batch, self.account.as_ref(), &self.message, answer);
        }
    }

    /// On a single server, takes the account's next request out of the queue, if `read` accepts it with its body. Only a request
    /// that passes [`Call::admit`] is taken. It has not [settled](super::settle). `read` must take no lock.
    pub(super) fn take_following<T>(&self, read: impl FnOnce(ApiRequest<'_>, &[u8]) -> Option<T>) -> Option<(Self, T)> {
        /// The queue is locked while a body is read.
        const BODY_LEN_MAX: usize = 128;
        let account = self.account.as_ref().filter(|_| self.api.cluster().is_none())?;
        let domain = self.api.domain_name();
        let (queued, (subject, accepted)) = self.api.requests().next_if(&self.message.account.name, |queued| {
            let message = &queued.message;
            if !Arc::ptr_eq(queued.account.as_ref()?, account)
                || message.payload.len() > BODY_LEN_MAX
                || header_value(&message.headers, headers::REQUIRED_API_LEVEL).is_some()
            {
                return None;
            }
            let subject = strip_domain(&message.subject, &domain).unwrap_or_else(|| message.subject.clone());
            let accepted = read(ApiRequest::parse(&subject)?, &message.payload)?;
            Some((subject, accepted))
        })?;
        let mut message = queued.message;
        message.subject = subject;
        Some((Self { api: Arc::clone(&self.api), account: queued.account, message: Arc::new(message) }, accepted))
    }

    /// Repeats the request with this state after a pause. Never waits.
    pub(super) fn hold(self, state: RequestState) {
        let context = &self.api.context;
        let request = self.message.as_delivery();
        hold(context, self.account.as_ref(), &request, Envelope { state, ..Envelope::of(context, &request) });
    }

    /// Passes the request to the server that handles its next stage. Never waits.
    pub(super) fn pass_on(self, batch: &mut Batch, state: RequestState) {
        let context = &self.api.context;
        let request = self.message.as_delivery();
        let envelope = Envelope { state, ..Envelope::of(context, &request) };
        route_again(context, self.account.as_ref(), batch, &envelope.around(&request));
    }
}

/// An answer on its way.
struct Sending {
    message: Arc<InternalMessage>,
    account: Option<Arc<JsAccount>>,
    answer: Answer,
    /// What is told of it, but for the answer itself.
    audit: Option<Audit>,
    /// The server that publishes it instead of this one.
    detour: Option<raft_group::ServerId>,
}

impl Sending {
    /// Publishes it in the account of the request.
    fn publish(self, result: Result<(), ApiError>, held: Option<Held>, api: &Api, batch: &mut Batch) {
        let request = Arc::clone(&self.message);
        let detour = self.detour;
        let mut outputs = Outputs::default();
        self.finish(result, &mut outputs);
        for output in outputs.iter() {
            let headers = output.headers();
            let payload = output.payload();
            let is_response = output.subject == request.reply.as_bytes();
            match detour.filter(|_| is_response) {
                Some(server) => api.send_response(server, &request, headers, payload, batch),
                None if is_response && lacks_interest(&api.context, &request.as_delivery()) => {
                    let headers = headers.to_vec();
                    let payload = payload.to_vec();
                    let bytes = output.body.len();
                    after_interest(
                        &api.context,
                        Arc::clone(&request),
                        bytes,
                        batch.now.mono,
                        move |api, batch, request| {
                            api.publish(batch, &request.account, (request.reply.as_bytes(), b""), &headers, &payload);
                        },
                    );
                }
                None => _ = api.publish(batch, &request.account, (output.subject, output.reply), headers, payload),
            }
        }
        if let Some(held) = &held {
            release(held, batch);
        }
    }

    fn finish(mut self, result: Result<(), ApiError>, outputs: &mut Outputs) {
        if let Err(error) = result {
            self.answer.payload = (self.answer.refuse)(error);
            self.answer.noted = Noted::Refused;
        }
        let Answer { payload, headers, noted, .. } = self.answer;
        if noted != Noted::Silently
            && let Some(account) = &self.account
        {
            account.count_request(noted == Noted::Refused);
        }
        if !self.message.reply.is_empty() {
            outputs.send(self.message.reply.as_bytes(), b"", &headers, &payload);
        }
        if let Some(audit) = self.audit {
            audit.send(&payload, outputs);
        }
    }
}

/// One request while it is answered.
#[derive(Debug)]
pub(super) struct Call<'a> {
    pub(super) api: &'a Arc<Api>,
    pub(super) batch: &'a mut Batch,
    pub(super) message: &'a Arc<InternalMessage>,
    /// How far it has come in a cluster.
    pub(super) envelope: Envelope,
    /// The change that the response waits for, see [`Call::record_change`].
    pub(super) changed: Option<Pending>,
    pub(super) after_removals: Option<AfterRemovals>,
    account: Option<&'a Arc<JsAccount>>,
}

impl<'a> Call<'a> {
    pub(super) fn new(
        api: &'a Arc<Api>,
        batch: &'a mut Batch,
        account: Option<&'a Arc<JsAccount>>,
        message: &'a Arc<InternalMessage>,
    ) -> Self {
        let envelope = api.cluster().map(|_| Envelope::of(&api.context, &message.as_delivery())).unwrap_or_default();
        Self { api, batch, message, envelope, changed: None, after_removals: None, account }
    }

    /// The means to respond later. The handler then returns no answer.
    pub(super) fn defer(&self) -> Deferred {
        Deferred { api: Arc::clone(self.api), account: self.own_account().cloned(), message: Arc::clone(self.message) }
    }

    /// Returns the account, unless the system account acts for it.
    fn own_account(&self) -> Option<&'a Arc<JsAccount>> {
        self.account.filter(|account| account.name() == self.state().name.as_str())
    }

    /// Whether the response may have the subjects of messages. They are content, such as the keys of a bucket.
    pub(super) fn may_see_subjects(&self) -> bool {
        self.own_account().is_some()
    }

    /// Returns how far the request has come in a cluster.
    pub(super) fn stage(&self) -> Stage {
        self.envelope.state.stage()
    }

    /// Rejects a request that has waited for a leader in vain.
    fn check_in_time(&self) -> Result<(), ApiError> {
        match self.api.cluster().filter(|_| self.stage() == Stage::Overdue) {
            Some(cluster) => {
                let (account, request) = request_of(&self.api.context, &self.message.as_delivery());
                // The usual causes would describe the streams of the hub's account, which may belong to another tenant.
                let has_login = cluster.has_hub_login(&self.api.context, account, raft_group::LinkKind::Direct);
                if !has_login && jetstream_node::ClusterView::meta_leader(cluster).is_some() {
                    let mut error = ErrorCode::ClusterNotAvail.error();
                    error.description.push_str(": the account has not logged in to the hub");
                    return Err(error);
                }
                Err(unavailable(cluster, &cluster.metadata(), account, request))
            }
            None => Ok(()),
        }
    }

    /// The account.
    ///
    /// # Errors
    /// 10039 if it has no JetStream; 10008 while streams are still being recovered; 10008 or 10118 if no leader was found.
    pub(super) fn account(&self) -> Result<&'a Arc<JsAccount>, ApiError> {
        self.check_in_time()?;
        let is_recovered = self.api.context.is_recovered();
        let missing = if is_recovered { ErrorCode::NotEnabledForAccount } else { ErrorCode::ClusterNotAvail };
        self.account.ok_or_else(|| missing.error())
    }

    /// The account of a request that asks for no higher API level than this server's.
    ///
    /// # Errors
    /// 10185; 10039.
    pub(super) fn admit(&self) -> Result<&'a Arc<JsAccount>, ApiError> {
        self.check_level()?;
        self.account()
    }

    /// Whether this server's API level is as high as the request asks for.
    ///
    /// # Errors
    /// 10185; 10008 or 10118 if no leader was found.
    pub(super) fn check_level(&self) -> Result<(), ApiError> {
        self.check_in_time()?;
        let level = self.header(headers::REQUIRED_API_LEVEL);
        let level = level.map(|value| String::from_utf8_lossy(value).into_owned());
        if is_api_level_met(level.as_deref(), API_LEVEL) { Ok(()) } else { Err(ErrorCode::RequiredApiLevel.error()) }
    }

    /// A header of the request.
    pub(super) fn header(&self, name: &str) -> Option<&'a [u8]> {
        header_value(&self.message.headers, name)
    }

    /// Whether only a reading role allows the request, see [`jetstream_api::reader`].
    pub(super) fn is_of_reader(&self) -> bool {
        self.header(jetstream_api::reader::MARK).is_some()
    }

    /// The body of the request.
    pub(super) fn body(&self) -> &'a [u8] {
        &self.message.payload
    }

    /// How strictly bodies are read.
    pub(super) fn strictness(&self) -> Strictness {
        self.api.settings().strictness
    }

    /// Reads the body.
    ///
    /// # Errors
    /// 10025.
    pub(super) fn decode<T: Request>(&self) -> Result<T, ApiError> {
        decode_request(self.body(), self.strictness())
    }

    /// Reads the body if it is an object or a list; whatever else is there counts as nothing.
    ///
    /// # Errors
    /// 10025.
    pub(super) fn decode_optional<T: Request>(&self) -> Result<T, ApiError> {
        match self.body().trim_ascii_start().first() {
            Some(b'{' | b'[') => self.decode(),
            Some(_) | None => Ok(T::default()),
        }
    }

    /// Refuses a request without a body where one is needed.
    ///
    /// # Errors
    /// 10003.
    pub(super) fn check_not_empty(&self) -> Result<(), ApiError> {
        match jetstream_api::request::check_empty(self.body()) {
            Ok(()) => Err(ErrorCode::BadRequest.error()),
            Err(_) => Ok(()),
        }
    }

    /// The account in which the request was made, JetStream or not.
    pub(super) fn state(&self) -> &'a Arc<AccountState> {
        &self.message.account
    }
}
