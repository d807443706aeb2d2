//! PUB and HPUB: checks, then to everyone who wants the message.

use std::sync::Arc;

use account::Mapped;
use monitor_api::FlowOutcome;
use protocol::{ConnectOptions, Publish, ServerError, Word};

use subject::Shard;

use super::ClientSession;
use crate::account_state::AccountState;
use crate::batch::Batch;
use crate::connection::Connection;
use crate::deliver::{Message, Publisher, deliver};
use crate::flows::{Counting, FlowCounter};
use crate::imports::{REPLY_PREFIX, send_answer};
use crate::internal::OtherReceivers;
use crate::match_cache::{Known, MatchCache, outcome_of};
use crate::peer::GATEWAY_REPLIES;
use crate::reader_request::ReaderRequest;
use crate::run::{Receivers, Run, deliver_run};
use crate::trace::Trace;
use crate::view::{Published, ServerView};

/// Replies to requests that crossed accounts, and what a server sends to itself, are no subjects for clients.
const RESERVED_REPLIES: [&[u8]; 3] = [b"_R_.", b"$JS.ACK.", GATEWAY_REPLIES];
const RESERVED_SUBJECTS: [&[u8]; 2] = [GATEWAY_REPLIES, b"$GR."];

pub(super) const RAFT_SUBJECTS: &[u8] = b"$NRG.";

/// Whether only servers may publish to a subject.
#[inline]
pub fn is_reserved_subject(subject: &[u8], is_system_account: bool) -> bool {
    RESERVED_SUBJECTS.iter().any(|prefix| subject.starts_with(prefix))
        || (subject.starts_with(RAFT_SUBJECTS) && !is_system_account)
}

pub(super) fn log_violation(session: &mut ClientSession, subject: &[u8]) -> ServerError {
    let subject = String::from_utf8_lossy(subject).into_owned();
    let line = format!("Publish Violation - Subject {subject:?}");
    // `stream info` and other commands cannot know whether their user may read events, and do without them if not.
    let is_expected = subject == monitor_api::server_subject::ACCOUNT_PING_EVENTS;
    session.log(if is_expected { super::LogLine::Debug(line) } else { super::LogLine::Error(line) });
    ServerError::PublishViolation(subject)
}

/// Whether the match cache may have the subject of a message. A subject that it lacks is not looked up twice.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cached {
    Perhaps,
    No,
}

impl ClientSession {
    #[inline]
    pub(super) fn handle_publish(&mut self, batch: &mut Batch, publish: &Publish<'_>, input: &[u8], end: usize) {
        self.read.messages += 1;
        self.read.bytes += publish.size() as u64;
        if self.options.pedantic && !subject::subject::is_valid_literal_subject(publish.subject) {
            self.send_error(batch, &ServerError::InvalidPublishSubject);
        }
        // Moved out for the time being: cloning the handle would cost as much as parsing the message.
        let Some(account) = self.identity.account.take() else { return };
        if self.may_ask_for_trace(publish) {
            self.publish_with_trace(batch, publish, &account, input);
        } else if let Err(cached) = self.gather(batch, publish, &account, input, end) {
            self.publish_alone(batch, publish, &account, input, cached, None);
        }
        self.identity.account = Some(account);
    }

    /// Adds the message to the run that is being gathered, where nothing speaks against it.
    ///
    /// # Errors
    /// It must be published alone.
    #[inline]
    fn gather(
        &mut self,
        batch: &mut Batch,
        publish: &Publish<'_>,
        account: &Arc<AccountState>,
        input: &[u8],
        end: usize,
    ) -> Result<(), Cached> {
        if self.options.verbose || !publish.reply.is_empty() {
            return Err(Cached::Perhaps);
        }
        let Some(cache) = &mut self.cache else { return Err(Cached::No) };
        let Some(entry) = cache.find(publish.subject, &account.interest) else { return Err(Cached::No) };
        let message = Message::new(publish.subject, publish.reply, publish.header_length, publish.body);
        if !entry.may_join_run || !Run::takes(&message, &entry.known.receivers.matches) {
            return Err(Cached::Perhaps);
        }
        entry.count(true);
        let known = &entry.known;
        if known.receivers.matches.is_empty() {
            return Ok(());
        }
        if !batch.run.is_empty() && !batch.run.continues(&known.receivers) {
            deliver_run(batch, &publisher(account, &self.connection, &self.options, &self.view, None), input);
        }
        batch.run.push(&message, &known.receivers, end - publish.body.len()..end);
        Ok(())
    }

    /// Delivers the messages that were gathered from `input`.
    #[inline]
    pub fn finish_run(&mut self, batch: &mut Batch, input: &[u8]) {
        if batch.run.is_empty() {
            return;
        }
        if let Some(account) = &self.identity.account {
            deliver_run(batch, &publisher(account, &self.connection, &self.options, &self.view, None), input);
        }
    }

    pub(super) fn publish_alone(
        &mut self,
        batch: &mut Batch,
        publish: &Publish<'_>,
        account: &Arc<AccountState>,
        input: &[u8],
        mut cached: Cached,
        trace: Option<&Trace>,
    ) {
        if !batch.run.is_empty() {
            deliver_run(batch, &publisher(account, &self.connection, &self.options, &self.view, None), input);
        }
        if publish.reply.is_empty() && publish.subject.starts_with(b"_") {
            // As in `_INBOX`, and in the subjects for responses through imports and gateways.
            self.connection.counters.has_responded.store(true, std::sync::atomic::Ordering::Relaxed);
        }
        let published: &[u8] = publish.subject;
        let mut counting = if trace.is_some_and(Trace::is_only) { Counting::Off } else { Counting::AsRouted };
        let mut publish = *publish;
        let mapped = self.map_subject(batch, publish.subject, account);
        match &mapped {
            Mapped::Unchanged => {}
            Mapped::To(subject) => {
                let Some(subject) = Word::required(subject) else { return };
                publish.subject = subject;
                cached = Cached::Perhaps;
                if matches!(counting, Counting::AsRouted) {
                    counting = Counting::As(published);
                }
                if let Some(trace) = trace {
                    trace.mapped(batch.now.wall, subject);
                }
            }
            Mapped::Dropped => {
                self.record_mapping_dropped(batch);
                return self.create_cache(batch, account).count(counting, published, FlowOutcome::MappingDropped);
            }
        }
        let publish = &publish;
        if self.publish_reserved(batch, publish, account, trace) {
            return self.create_cache(batch, account).count(counting, published, FlowOutcome::Denied);
        }
        let message = Message::new(publish.subject, publish.reply, publish.header_length, publish.body);
        let Some(is_delivered) = self.publish_message(batch, account, &message, cached, counting, trace) else {
            return self.create_cache(batch, account).count(counting, published, FlowOutcome::Denied);
        };
        if !is_delivered && !publish.reply.is_empty() {
            self.record_no_responders(batch, account, publish.subject);
            if self.options.no_responders {
                self.send_no_responders(batch, account, publish);
            }
        }
    }

    #[inline]
    pub(super) fn map_subject(&mut self, batch: &mut Batch, subject: &[u8], account: &AccountState) -> Mapped {
        let may_be_mapped = self.identity.mappings.is_some() && !self.is_known_unmapped(subject, account);
        match &self.identity.mappings {
            Some(entry) if may_be_mapped => entry.mappings().map(subject, self.view.cluster(), batch.rng.next_u64()),
            Some(_) | None => Mapped::Unchanged,
        }
    }

    /// Whether the cache says that no mapping concerns a subject, which spares looking for one with each message.
    #[inline]
    fn is_known_unmapped(&mut self, subject: &[u8], account: &AccountState) -> bool {
        let entry = self.cache.as_mut().and_then(|cache| cache.find(subject, &account.interest));
        entry.is_some_and(|entry| !entry.known.is_mapped)
    }

    /// Refuses subjects and replies that belong to servers.
    #[inline]
    pub(super) fn publish_reserved(
        &mut self,
        batch: &mut Batch,
        publish: &Publish<'_>,
        account: &Arc<AccountState>,
        trace: Option<&Trace>,
    ) -> bool {
        // Only subjects that start with one of these letters can be reserved.
        if matches!(publish.subject.first(), Some(b'_' | b'$'))
            && is_reserved_subject(publish.subject, self.view.is_system_account(account))
        {
            self.refuse_publish(batch, publish.subject, trace);
            return true;
        }
        if matches!(publish.reply.first(), Some(b'_' | b'$'))
            && (RESERVED_REPLIES.iter().any(|prefix| publish.reply.starts_with(prefix))
                || self.identity.permissions.as_ref().is_some_and(|rules| !rules.client_may_ask_for(publish.reply)))
        {
            let reply = String::from_utf8_lossy(publish.reply).into_owned();
            self.log(super::LogLine::Error(format!("Publish Violation - Reply {reply:?}")));
            let error = ServerError::ReplyViolation(reply);
            Self::record_refusal(trace, &error);
            self.send_error(batch, &error);
            return true;
        }
        false
    }

    /// Delivers; `None` if the client may not publish this.
    #[inline]
    fn publish_message(
        &mut self,
        batch: &mut Batch,
        account: &Arc<AccountState>,
        message: &Message<'_>,
        cached: Cached,
        counting: Counting<'_>,
        trace: Option<&Trace>,
    ) -> Option<bool> {
        let verbose = self.options.verbose;
        self.create_cache(batch, account);
        let from = publisher(account, &self.connection, &self.options, &self.view, trace);
        if cached == Cached::Perhaps
            && let Some(entry) = self.cache.as_mut().and_then(|cache| cache.find(message.subject, &account.interest))
        {
            if entry.known.allowed {
                if verbose {
                    batch.append_protocol(&self.connection, b"+OK\r\n");
                }
                let is_delivered = deliver(batch, &from, message, &entry.known.receivers.matches);
                if matches!(counting, Counting::AsRouted) {
                    entry.count(is_delivered);
                } else {
                    let outcome = outcome_of(is_delivered, &entry.known.receivers.matches);
                    self.create_cache(batch, account).count(counting, message.subject, outcome);
                }
                return Some(is_delivered);
            }
        } else if self.may_publish_uncached(message.subject) {
            if verbose {
                self.send_ok(batch);
            }
            return Some(self.publish_uncached(batch, account, message, counting, trace));
        }
        if self.spend_reply_permit(batch, message.subject) {
            if verbose {
                self.send_ok(batch);
            }
            return Some(self.publish_uncached(batch, account, message, counting, trace));
        }
        self.publish_as_reader(batch, account, message, counting, trace)
    }

    /// Delivers a message that the client may not publish as it is, if a reading role allows it with a mark.
    ///
    /// These subjects are never cached as allowed, so the messages of other users pass no check for them.
    #[inline(never)]
    fn publish_as_reader(
        &mut self,
        batch: &mut Batch,
        account: &Arc<AccountState>,
        message: &Message<'_>,
        counting: Counting<'_>,
        trace: Option<&Trace>,
    ) -> Option<bool> {
        let &Message { subject, reply, header_length, body, .. } = message;
        let Some(user) = self.identity.permissions.as_ref().filter(|user| user.is_only_for_reading(subject)) else {
            self.refuse_publish(batch, subject, trace);
            return None;
        };
        let request = ReaderRequest { subject, reply, header_length, body };
        match request.mark(user, self.view.settings.payload_max) {
            Ok((body, header_length)) => {
                if self.options.verbose {
                    self.send_ok(batch);
                }
                let marked = Message { body: &body, header_length: Some(header_length), ..*message };
                Some(self.publish_uncached(batch, account, &marked, counting, trace))
            }
            Err(denied) => {
                let subject = String::from_utf8_lossy(subject);
                self.log(super::LogLine::Error(format!("Publish Violation - Subject {subject:?}: {denied}")));
                let error = request.violation(denied);
                Self::record_refusal(trace, &error);
                self.send_error(batch, &error);
                None
            }
        }
    }

    /// Returns the match cache, which also has the counts for flows. The first message creates it.
    #[inline]
    pub(super) fn create_cache(&mut self, batch: &Batch, account: &AccountState) -> &mut MatchCache {
        self.cache.get_or_insert_with(|| {
            self.timers.cache_created(batch.now.mono);
            new_cache(&self.published, &self.connection, account, batch)
        })
    }

    /// Delivers a message whose permission has been checked.
    pub(super) fn deliver_permitted(
        &mut self,
        batch: &mut Batch,
        account: &Arc<AccountState>,
        message: &Message<'_>,
        counting: Counting<'_>,
    ) {
        self.create_cache(batch, account);
        let from = publisher(account, &self.connection, &self.options, &self.view, None);
        match self.cache.as_mut().and_then(|cache| cache.find(message.subject, &account.interest)) {
            Some(entry) => {
                let matches = &entry.known.receivers.matches;
                let outcome = outcome_of(deliver(batch, &from, message, matches), matches);
                self.create_cache(batch, account).count(counting, message.subject, outcome);
            }
            None => _ = self.publish_uncached(batch, account, message, counting, None),
        }
        // It may have been received with an earlier read.
        if let Some(cache) = &mut self.cache {
            cache.record_read(batch.now.mono);
        }
    }

    pub(super) fn may_publish_uncached(&self, subject: &[u8]) -> bool {
        self.identity.permissions.as_ref().is_none_or(|permissions| permissions.client_may_publish(subject))
    }

    /// Uses a temporary right to answer a request, if there is one.
    pub(super) fn spend_reply_permit(&self, batch: &Batch, subject: &[u8]) -> bool {
        let mut permits = self.connection.reply_permits.lock();
        permits.as_mut().is_some_and(|permits| permits.spend(subject, batch.now.mono))
    }

    /// Matches anew; subjects that come a second time are remembered.
    fn publish_uncached(
        &mut self,
        batch: &mut Batch,
        account: &Arc<AccountState>,
        message: &Message<'_>,
        counting: Counting<'_>,
        trace: Option<&Trace>,
    ) -> bool {
        let from = publisher(account, &self.connection, &self.options, &self.view, trace);
        let shard = Shard::of(message.subject);
        let generation = account.interest.generation(shard);
        let mut matches = std::mem::take(&mut batch.matches);
        account.interest.matches(message.subject, &mut matches);
        let mut delivered = deliver(batch, &from, message, &matches);
        let is_answer = message.subject.starts_with(REPLY_PREFIX);
        if is_answer {
            delivered |= send_answer(batch, &from, message);
        }
        let mut comes_again = false;
        if let Some(cache) = &mut self.cache {
            cache.count(counting, message.subject, outcome_of(delivered, &matches));
            comes_again = !is_answer && self.view.settings.has_match_cache && cache.comes_again(message.subject);
        }
        // A reply permit or a reading role may have let the message pass. Neither holds for the next one.
        if comes_again && self.may_publish_uncached(message.subject) {
            let receivers = Receivers::new(Arc::new(std::mem::take(&mut matches)));
            let mappings = self.identity.mappings.as_ref().map(|entry| entry.mappings());
            let is_mapped = mappings.is_some_and(|mappings| mappings.concern(message.subject));
            let known = Known { shard, generation, allowed: true, is_mapped, receivers };
            self.create_cache(batch, account).insert(message.subject, known, delivered);
        }
        matches.clear();
        batch.matches = matches;
        delivered
    }

    pub(super) fn refuse_publish(&mut self, batch: &mut Batch, subject: &[u8], trace: Option<&Trace>) {
        let error = log_violation(self, subject);
        Self::record_refusal(trace, &error);
        self.send_error(batch, &error);
    }

    /// Tells the requester that nobody listens, through its own subscription to the reply subject.
    fn send_no_responders(&mut self, batch: &mut Batch, account: &Arc<AccountState>, publish: &Publish<'_>) {
        let mut matches = std::mem::take(&mut batch.matches);
        matches.clear();
        account.interest.matches(publish.reply, &mut matches);
        let own = matches
            .plain
            .iter()
            .find(|subscription| subscription.connection().is_some_and(|to| Arc::ptr_eq(to, &self.connection)));
        if let Some(subscription) = own {
            let mut line = Vec::new();
            protocol::write_no_responders(&mut line, publish.reply, subscription.sid(), publish.subject);
            batch.append_protocol(&self.connection, &line);
        }
        matches.clear();
        batch.matches = matches;
    }
}

#[cold]
fn new_cache(published: &Published, connection: &Connection, account: &AccountState, batch: &Batch) -> Box<MatchCache> {
    let counter = FlowCounter::new(&published.flows, &account.name, connection.party(), batch.now.mono);
    Box::new(MatchCache::new(Some(counter)))
}

/// The session as it publishes; a function of its parts, so that others of them may be borrowed beside it.
#[inline]
fn publisher<'a>(
    account: &'a Arc<AccountState>,
    connection: &'a Arc<Connection>,
    options: &ConnectOptions,
    view: &'a ServerView,
    trace: Option<&'a Trace>,
) -> Publisher<'a> {
    let no_stall = view.settings.no_fast_producer_stall;
    Publisher {
        account,
        connection: Some(connection),
        echo: options.echo,
        no_stall,
        may_command: true,
        others: OtherReceivers::None,
        import_chain: None,
        ingress: None,
        follows_redirects: true,
        trace,
        view,
    }
}
