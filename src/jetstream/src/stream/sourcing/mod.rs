//! [`Sourcing`]: the streams that this one is a copy of, or collects from.
//!
//! Another stream sends its messages through a consumer of its own, which is asked for with a request of the API like any
//! other: the other stream may be of another account or domain, and of another server. What comes in is stored like what
//! clients publish, but for most checks, which it has passed already. `upstream` is the conversation with one other stream,
//! `request` what is sent to it, `mirror` and `source` what becomes of its messages, `positions` how far it was taken,
//! `origin` whether a mirror still reaches the same stream, `identity` how others recognise this one, `flow` the answers
//! to flow control, `silence` whether a silent consumer is gone, `record` what the store keeps of all that.
//!
//! Source: NATS documentation, "Source and mirror streams".

mod flow;
pub(crate) mod identity;
mod mirror;
mod origin;
mod positions;
mod record;
mod request;
mod silence;
mod skips;
mod source;
mod subscription_change;
#[cfg(test)]
mod tests;
mod upstream;

use std::collections::BTreeSet;

use clock::Moment;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::headers::{self, BATCH_PREFIX, EXPECTED_PREFIX};
use jetstream_api::{ApiError, StreamConfig, StreamSource, StreamSourceInfo};

use mirror::MirrorEnd;
use positions::{Positions, Standing, Unread};
use request::{Asker, Role};
use subscription_change::SubscriptionChanges;
use upstream::{Arrival, Ask, Upstream};

use super::Stream;
use super::message::{Refused, store_error};
use crate::environment::StreamContext;
use crate::header_block::{self, text};
use crate::input::Input;

pub use subscription_change::{Listener, SubscriptionChange};

/// A mirror that lacks fewer messages than this answers direct gets for its origin.
const CAUGHT_UP_BELOW: u64 = 10;

/// The streams that feed one stream.
#[derive(Debug, Default)]
pub(super) struct Sourcing {
    sourcing: Vec<Upstream>,
    subscription_changes: SubscriptionChanges,
    is_running: bool,
    /// Whose direct gets the stream answers, too.
    answers_for: Option<String>,
    /// Where a full disk took back messages of a mirror, which are to be stored under the same sequences.
    revoked_from: Option<u64>,
    /// Whether the store has an identity of the stream, or of a mirror's origin, that it has not written yet.
    has_unsaved_identity: bool,
}

impl Sourcing {
    /// Has the stream's owner subscribe to a subject.
    pub(super) fn listen(&mut self, subject: String) -> Listener {
        self.subscription_changes.listen(subject)
    }

    /// When something is due.
    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.sourcing.iter().map(Upstream::deadline).min()
    }

    /// Whether a flow control request waits for something to become durable.
    pub(super) fn has_open_flow(&self) -> bool {
        self.sourcing.iter().any(Upstream::has_open_flow)
    }

    /// Answers flow control where what was taken is durable.
    pub(super) fn answer_flow(&mut self, durable: store::Position, context: &mut StreamContext<'_>) {
        for upstream in &mut self.sourcing {
            upstream.answer_flow(durable, context);
        }
    }

    /// Looks up the positions that are not known. If the store can't be read, those sources show the error, and wait.
    fn recover(
        &mut self,
        mut positions: Positions<'_>,
        identity: &str,
        context: &mut StreamContext<'_>,
    ) -> Result<(), store::Error> {
        let recovered = positions.recover(&mut self.sourcing, identity);
        if let Err(error) = &recovered {
            for upstream in self.sourcing.iter_mut().filter(|upstream| upstream.is_unread()) {
                upstream.back_off(store_error(error), &mut self.subscription_changes, context);
            }
        }
        recovered
    }

    pub(super) fn mirror_info(&self, now: Moment) -> Option<StreamSourceInfo> {
        self.sourcing.iter().find(|upstream| upstream.role == Role::Mirror).map(|upstream| upstream.info(now))
    }

    pub(super) fn source_infos(&self, now: Moment) -> Vec<StreamSourceInfo> {
        self.sourcing
            .iter()
            .filter(|upstream| upstream.role == Role::Source)
            .map(|upstream| upstream.info(now))
            .collect()
    }

    fn answer_for(&mut self, origin: Option<String>) {
        if self.answers_for == origin {
            return;
        }
        if let Some(origin) = self.answers_for.take() {
            self.subscription_changes.queue.push_back(SubscriptionChange::StopAnsweringFor { origin });
        }
        if let Some(origin) = origin {
            self.subscription_changes.queue.push_back(SubscriptionChange::AnswerFor { origin: origin.clone() });
            self.answers_for = Some(origin);
        }
    }

    fn stop(&mut self) {
        for upstream in &mut self.sourcing {
            upstream.stop(&mut self.subscription_changes);
        }
        self.sourcing.clear();
        self.answer_for(None);
        self.is_running = false;
    }
}

/// The parts of a configuration that name a mirror or sources.
fn configured(config: &StreamConfig) -> impl Iterator<Item = (Role, &StreamSource)> {
    let mirror = config.mirror.as_deref().into_iter().map(|mirror| (Role::Mirror, mirror));
    mirror.chain(config.sources.iter().map(|source| (Role::Source, source)))
}

/// Whether a stream has several sources of a name, so that the name alone doesn't tell their consumers apart.
fn needs_index(config: &StreamConfig, source: &StreamSource) -> bool {
    config.sources.iter().filter(|other| other.name == source.name).count() > 1
}

impl Asker<'_> {
    /// Deletes the consumer that feeds the stream from a source, unless a user has made it.
    fn leave_origin(self, role: Role, source: &StreamSource, config: &StreamConfig, context: &mut StreamContext<'_>) {
        if source.consumer.is_none() {
            let consumer = request::consumer_name(role, self, source, needs_index(config, source));
            let subject = request::delete_subject(source, &consumer);
            let reply = request::reply_subject(context.rng);
            context.outputs.request(subject.as_bytes(), reply.as_bytes(), b"", b"");
        }
    }

    /// Deletes the consumers that fed the stream under its old configuration and don't under the new one.
    fn leave_unused(self, old: &StreamConfig, new: &StreamConfig, context: &mut StreamContext<'_>) {
        let subject = |config: &StreamConfig, (role, source): (Role, &StreamSource)| {
            let name = request::consumer_name(role, self, source, needs_index(config, source));
            request::delete_subject(source, &name)
        };
        let own = configured(new).filter(|(_, source)| source.consumer.is_none());
        let used: BTreeSet<String> = own.map(|feeding| subject(new, feeding)).collect();
        for (role, source) in configured(old) {
            if !used.contains(&subject(old, (role, source))) {
                self.leave_origin(role, source, old, context);
            }
        }
    }
}

impl Stream {
    /// Begins to take messages of the mirror's origin or of the sources, from where the stream is. To be called once the
    /// stream can be reached; [`Stream::next_subscription_change`] and [`Stream::next_deadline`] are due afterwards.
    ///
    /// # Errors
    /// The store can't be read. The sources try again later.
    pub fn start_sourcing(&mut self, context: &mut StreamContext<'_>) -> Result<(), store::Error> {
        self.sourcing.stop();
        self.sourcing.sourcing =
            configured(&self.config).map(|(role, source)| Upstream::new(role, source.clone(), context)).collect();
        if let Some(mirror) = self.sourcing.sourcing.iter_mut().find(|upstream| upstream.role == Role::Mirror) {
            mirror.origin = origin::Origin::read(&self.store.sources());
        }
        self.sourcing.is_running = true;
        let identity = self.first_identity();
        self.sourcing.recover(Positions::new(&self.config, self.store.as_mut()), &identity, context)
    }

    /// Takes no more messages of other streams, nor their responses to dead letters.
    pub fn stop_sourcing(&mut self) {
        if let Some(inbox) = self.consumers.copy_inbox.take() {
            self.sourcing.subscription_changes.stop_listening(inbox.listener);
        }
        self.sourcing.stop();
    }

    /// What is to be done in the account, in order, until it is `None`. Due after every call that takes a turn, before the
    /// turn's outputs are published.
    pub fn next_subscription_change(&mut self) -> Option<SubscriptionChange> {
        self.sourcing.subscription_changes.queue.pop_front()
    }

    /// Asks the servers of other streams to delete the consumers that feed this one, which is about to be deleted. Those that
    /// users have made stay.
    pub fn leave_origins(&mut self, context: &mut StreamContext<'_>) {
        for (role, source) in configured(&self.config) {
            self.asker().leave_origin(role, source, &self.config, context);
        }
    }

    fn asker(&self) -> Asker<'_> {
        Asker { stream: &self.config.name, account: self.consumers.account(), domain: self.domain.as_deref() }
    }

    fn ask_for(&self, upstream: &Upstream) -> Ask<'_> {
        let start = match upstream.role {
            Role::Mirror => upstream.mirror_start(self.last.seq),
            Role::Source => upstream.source_start(),
        };
        Ask { asker: self.asker(), needs_index: needs_index(&self.config, &upstream.config), start }
    }

    /// Takes what came on a subject that the stream listens to.
    pub(super) fn handle_heard(&mut self, listener: Listener, input: &Input<'_>, context: &mut StreamContext<'_>) {
        let mut sourcing = std::mem::take(&mut self.sourcing);
        let Sourcing { sourcing: all, subscription_changes, has_unsaved_identity, .. } = &mut sourcing;
        let mut is_caught_up = false;
        let mut is_in_doubt = false;
        if let Some(upstream) = all.iter_mut().find(|upstream| upstream.listens(listener))
            && !upstream.take_end_of_wait(listener, subscription_changes, context)
        {
            let checks_origin =
                upstream.role == Role::Mirror && (upstream.is_asking() || upstream.origin.awaited.is_some());
            if upstream.is_resting() {
                upstream.handle_probe(subscription_changes, context);
            } else if upstream.is_asking() {
                let ask = self.ask_for(upstream);
                let lacked_identity = upstream.progress.identity.is_empty() && upstream.progress.stream_seq > 0;
                let answer = upstream.take_answer(input, &ask, subscription_changes, context);
                if let Some((accepted, info)) = answer {
                    let taken_seq =
                        if upstream.role == Role::Mirror { self.last.seq } else { upstream.progress.stream_seq };
                    let begun =
                        match upstream.role {
                            Role::Mirror => MirrorEnd::new(self.store.as_mut(), &mut self.last, &mut self.in_flight)
                                .begin(upstream, accepted.delivered_seq, context),
                            Role::Source => Ok(upstream.progress.stream_seq.max(accepted.delivered_seq)),
                        };
                    match begun {
                        Ok(seq) => {
                            upstream.skips.record_start(&upstream.config.name, taken_seq, &info);
                            upstream.follow(info, seq, subscription_changes, context);
                            let mut positions = Positions::new(&self.config, self.store.as_mut());
                            positions.keep_guess(upstream);
                            // A restored position fits any origin. It must not fit the one that replaces this one.
                            if lacked_identity && !upstream.progress.identity.is_empty() {
                                positions.keep(upstream);
                            }
                        }
                        Err(error) if upstream.origin.is_in_doubt() => {
                            upstream.back_off(error, subscription_changes, context)
                        }
                        Err(error) => upstream.refuse(error, subscription_changes, context),
                    }
                    is_caught_up = upstream.role == Role::Mirror && accepted.pending < CAUGHT_UP_BELOW;
                }
            } else {
                upstream.record_heard(context.now.mono, subscription_changes);
                is_caught_up = self.take_fed(upstream, input, subscription_changes, context);
            }
            *has_unsaved_identity |=
                checks_origin && Positions::new(&self.config, self.store.as_mut()).keep_origin(upstream);
            is_in_doubt = upstream.origin.is_in_doubt();
            upstream.log_problems(self.asker(), context);
        }
        if is_in_doubt {
            sourcing.answer_for(None);
        } else if is_caught_up && self.config.mirror_direct {
            sourcing.answer_for(self.config.mirror.as_ref().map(|mirror| mirror.name.clone()));
        }
        self.sourcing = sourcing;
    }

    /// Takes a message of a consumer; whether a mirror has caught up.
    fn take_fed(
        &mut self,
        upstream: &mut Upstream,
        input: &Input<'_>,
        subscription_changes: &mut SubscriptionChanges,
        context: &mut StreamContext<'_>,
    ) -> bool {
        if Upstream::is_control(input) {
            if upstream.take_control(input, self.store.assigned(), context.now.mono) {
                upstream.retry(subscription_changes, context);
            }
            upstream.answer_flow(self.store.durable(), context);
            return false;
        }
        let Some(ack) = AckSubject::parse(text(input.reply)) else { return false };
        let was_in_doubt = upstream.origin.is_in_doubt();
        if upstream.role == Role::Mirror {
            upstream.progress.stream_seq = self.last.seq;
            if let Err(error) = upstream.origin.handle_delivery(&ack) {
                upstream.back_off(error, subscription_changes, context);
                return false;
            }
        }
        match upstream.classify(&ack) {
            // The message that ends the doubt may be the only one.
            Arrival::Old => return was_in_doubt && ack.pending < CAUGHT_UP_BELOW,
            Arrival::TooFar | Arrival::Restarted => {
                upstream.retry(subscription_changes, context);
                return false;
            }
            Arrival::Reused if upstream.role == Role::Mirror => {
                let error = upstream.origin.diverge();
                upstream.back_off(error, subscription_changes, context);
                return false;
            }
            Arrival::Next | Arrival::Reused => {}
        }
        let stored = match upstream.role {
            Role::Mirror => self.take_mirrored(upstream, input, &ack, context),
            Role::Source => self.take_sourced(upstream, input, &ack, context),
        };
        match stored {
            // What was there already under its message id needs no storing.
            Ok(_) | Err(Refused::Duplicate(_)) => {
                upstream.advance(&ack);
                Positions::new(&self.config, self.store.as_mut()).keep(upstream);
            }
            Err(Refused::Because(error)) => upstream.refuse(error, subscription_changes, context),
        }
        upstream.role == Role::Mirror && ack.pending < CAUGHT_UP_BELOW
    }

    /// Sends requests that are due, and gives up on what doesn't come.
    pub(super) fn run_upstream_timers(&mut self, context: &mut StreamContext<'_>) {
        if self.sourcing.next_deadline().is_none_or(|due_at| due_at > context.now.mono) {
            return;
        }
        let mut sourcing = std::mem::take(&mut self.sourcing);
        if sourcing.sourcing.iter().any(|upstream| upstream.is_unread() && upstream.deadline() <= context.now.mono) {
            let identity = self.first_identity();
            // After a failure, those sources are no longer due.
            let _ = sourcing.recover(Positions::new(&self.config, self.store.as_mut()), &identity, context);
        }
        for upstream in &mut sourcing.sourcing {
            if !upstream.is_due(&mut sourcing.subscription_changes, context) || upstream.is_unread() {
                continue;
            }
            if !upstream.is_resting() {
                upstream.handle_silence(&mut sourcing.subscription_changes, context);
                continue;
            }
            if upstream.role == Role::Mirror
                && let Err(error) = MirrorEnd::new(self.store.as_mut(), &mut self.last, &mut self.in_flight)
                    .prepare(upstream, &mut sourcing.revoked_from)
            {
                upstream.refuse(store_error(&error), &mut sourcing.subscription_changes, context);
                continue;
            }
            upstream.ask(&self.ask_for(upstream), &mut sourcing.subscription_changes, context);
        }
        for upstream in &mut sourcing.sourcing {
            upstream.log_problems(self.asker(), context);
        }
        self.sourcing = sourcing;
    }

    /// Begins again from what the store holds, after it has refused or revoked messages.
    ///
    /// The positions in memory count those messages as taken. Continuing from there would skip them for good.
    pub(super) fn restart_sourcing(
        &mut self,
        revoked_from: Option<u64>,
        error: &ApiError,
        context: &mut StreamContext<'_>,
    ) {
        let mut sourcing = std::mem::take(&mut self.sourcing);
        if self.config.mirror.is_some() {
            sourcing.revoked_from = [sourcing.revoked_from, revoked_from].into_iter().flatten().min();
        }
        for upstream in &mut sourcing.sourcing {
            if upstream.role == Role::Source && upstream.standing == Standing::Recorded {
                upstream.standing = Standing::Unread(Unread::Revoked);
            }
        }
        if sourcing.is_running {
            let identity = self.first_identity();
            // The sources show the first error.
            let _ = sourcing.recover(Positions::new(&self.config, self.store.as_mut()), &identity, context);
        }
        for upstream in &mut sourcing.sourcing {
            upstream.refuse(error.clone(), &mut sourcing.subscription_changes, context);
        }
        self.sourcing = sourcing;
    }

    /// Takes over what an update changes; `old` is the configuration that was in force.
    pub(super) fn update_sourcing(&mut self, old: &StreamConfig, context: &mut StreamContext<'_>) {
        // Before the start, the first sources of a stream begin here, so that they count as added.
        self.sourcing.is_running |= configured(old).next().is_none() && configured(&self.config).next().is_some();
        if !self.sourcing.is_running {
            return;
        }
        self.asker().leave_unused(old, &self.config, context);
        let mut sourcing = std::mem::take(&mut self.sourcing);
        let mut before = std::mem::take(&mut sourcing.sourcing);
        for (role, source) in configured(&self.config) {
            let index_name = source.index_name();
            let known = before.iter().position(|upstream| upstream.role == role && upstream.index_name == index_name);
            sourcing.sourcing.push(match known {
                Some(place) => {
                    let mut upstream = before.swap_remove(place);
                    if std::mem::replace(&mut upstream.config, source.clone()).consumer != source.consumer {
                        upstream.retry(&mut sourcing.subscription_changes, context);
                    }
                    upstream
                }
                None => {
                    let mut upstream = Upstream::new(role, source.clone(), context);
                    if role == Role::Source {
                        upstream.standing = Standing::Unread(Unread::Added);
                    }
                    upstream
                }
            });
        }
        for mut upstream in before {
            upstream.stop(&mut sourcing.subscription_changes);
        }
        let identity = self.first_identity();
        // The update holds all the same. The new sources show the error, and try again.
        let _ = sourcing.recover(Positions::new(&self.config, self.store.as_mut()), &identity, context);
        if self.config.mirror.is_none() || !self.config.mirror_direct {
            sourcing.answer_for(None);
        } else if !old.mirror_direct {
            sourcing.answer_for(self.config.mirror.as_ref().map(|mirror| mirror.name.clone()));
        }
        self.sourcing = sourcing;
    }
}

/// Headers that were meant for the other stream, or say how the message came here.
fn is_of_origin(name: &[u8]) -> bool {
    name.starts_with(EXPECTED_PREFIX.as_bytes())
        || name.starts_with(BATCH_PREFIX.as_bytes())
        || name == headers::CLIENT_INFO.as_bytes()
}

/// The header block as it is stored, with headers left out whose name `is_unwanted`.
fn stored_block<'a>(block: &'a [u8], is_unwanted: impl Fn(&[u8]) -> bool) -> std::borrow::Cow<'a, [u8]> {
    if header_block::has_any(block, &is_unwanted) {
        header_block::without(block, is_unwanted).into()
    } else {
        block.into()
    }
}
