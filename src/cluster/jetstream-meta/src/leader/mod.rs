//! The meta leader for one term. Nothing here outlives the leadership; what must, is in the metadata.

mod candidates;
mod draft;
mod failed_starts;
mod offers;
mod recoveries;
mod replies;
mod subjects;
mod watch;

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Rng};
use jetstream_api::{ApiError, ErrorCode};
use raft_group::{LinkKind, Message, Report, ServerId, StreamId};
use subject::Sublist;

use self::draft::Draft;
use self::failed_starts::FailedStarts;
use self::offers::{Offers, Refusals};
use self::recoveries::QuorumRecoveries;
use self::replies::Replies;
use self::watch::Watch;
use crate::message::MetaMessage;
use crate::metadata::ClusterMetadata;
use crate::planner::{Context, Planner, label};
use crate::record::{Phase, StreamRecord};
use crate::request::{Done, Offer, Request, RequestId, StreamReport};

/// Requests in progress at the meta leader. More get 10008.
pub const REQUESTS_MAX: usize = 65_536;

/// How long new streams wait for those that a new leafnode brings along. A slow edge must not hold up its hub.
const OFFERS_WAIT_MAX: Duration = Duration::from_secs(30);

/// The interval in which quorum recoveries are called.
const RECOVERY_TICK: Duration = Duration::from_millis(100);

/// An effect that [`Meta`](crate::Meta) performs for its leader.
#[derive(Debug)]
pub(crate) enum Effect {
    Respond(RequestId, Result<Done, ApiError>),
    Control(ServerId, MetaMessage),
    Query(ServerId, StreamId, Message),
}

pub(crate) struct MetaLeader {
    draft: Draft,
    replies: Replies,
    recoveries: QuorumRecoveries,
    recoveries_due: Moment,
    offers: Offers,
    refusals: Refusals,
    failed_starts: FailedStarts,
    /// When a request first had to wait for the streams of a new server.
    offers_awaited_at: Option<Moment>,
    watch: Watch,
    has_server_events: bool,
    effects: VecDeque<Effect>,
}

impl MetaLeader {
    /// Begins with metadata that has all entries of earlier leaders.
    pub(crate) fn new(metadata: ClusterMetadata, now: Moment, rng: Rng) -> Self {
        Self {
            draft: Draft::new(metadata, rng),
            replies: Replies::default(),
            recoveries: QuorumRecoveries::default(),
            recoveries_due: now,
            offers: Offers::default(),
            refusals: Refusals::default(),
            failed_starts: FailedStarts::default(),
            offers_awaited_at: None,
            watch: Watch::new(now),
            has_server_events: true,
            effects: VecDeque::new(),
        }
    }

    /// Returns the metadata with all decisions, committed or not.
    pub(crate) fn draft(&self) -> &ClusterMetadata {
        &self.draft.metadata
    }

    /// Frees the records that its decisions have made, if `applied` has them all.
    pub(crate) fn share_metadata(&mut self, applied: &ClusterMetadata) {
        if applied.revision() == self.draft.metadata.revision() {
            self.draft.metadata = applied.clone();
        }
    }

    pub(crate) fn refused(&self) -> impl Iterator<Item = &String> {
        self.watch.refused.values()
    }

    pub(crate) fn has_refused(&self, server: ServerId) -> bool {
        self.watch.refused.contains_key(&server)
    }

    /// Whether the newest stream that a request waits for has not reported its members.
    pub(crate) fn awaits_bootstrap(&self) -> bool {
        let newest = self.replies.newest_awaited().and_then(|stream| self.draft.metadata.stream(stream));
        newest.is_some_and(|record| matches!(record.phase, Phase::Bootstrapping { .. }))
    }

    pub(crate) fn stalled(&self) -> Vec<(StreamId, Vec<ServerId>)> {
        self.recoveries.stalled()
    }

    pub(crate) fn submit(&mut self, context: Context<'_>, id: RequestId, request: &Request) {
        if self.replies.open() >= REQUESTS_MAX || self.awaits_offers(context, request) || self.awaits_start(request) {
            return self.effects.push_back(Effect::Respond(id, Err(ErrorCode::ClusterNotAvail.error())));
        }
        let (decided, metadata, changes) =
            self.draft.try_out(context, account_of(request), |it, all| plan(it, all, request));
        let decided = decided.and_then(|decided| self.draft.adopt(metadata, &changes).map(|()| decided));
        // An error also waits for the commit. It may rest on an earlier decision in the draft, such as a stream of the
        // same name, which a change of leader could still undo.
        let revision = self.draft.metadata.revision();
        let now = context.turn.now.mono;
        let done = match decided {
            Ok(done) => done,
            Err(error) => return self.replies.after_spread(revision, Effect::Respond(id, Err(error))),
        };
        if let Request::Update(request) | Request::Restore(request) = request
            && let [record] = done.streams.as_slice()
            && request.stored_bytes > 0
        {
            self.draft.incoming.admit(&self.draft.metadata, record.id, request.stored_bytes);
        }
        for risk in &done.plan.risks {
            tracing::warn!("JetStream cluster, on request: {risk}");
        }
        for record in done.streams.iter().filter(|record| self.draft.metadata.stream(record.id).is_none()) {
            self.replies.fail(record.id, revision, &ErrorCode::StreamNotFound.error());
        }
        if matches!(request, Request::RemoveServer(_) | Request::RescueStream { .. }) {
            self.handle_server_events(now);
        }
        // A leader removes itself only if it has no successor yet. It cannot see the end, because that one completes the change.
        if let Request::RemoveServer(request) = request
            && let Ok(server) = self.draft.metadata.find_server(request).map(|server| server.id)
            && server != context.turn.own()
        {
            return self.replies.when_removed(server, revision, id, done);
        }
        let waits = matches!(request, Request::Create(_) | Request::Update(_) | Request::CancelMove { .. });
        let awaited = done
            .streams
            .first()
            .cloned()
            .filter(|record| waits && (done.is_changed || self.is_starting(record) || done.responder.is_none()));
        match awaited {
            Some(record) => self.replies.when_serving(id, &record, done, revision, now),
            None => self.replies.after_spread(revision, Effect::Respond(id, Ok(done))),
        }
    }

    /// Whether the stream may not serve with this record yet.
    fn is_starting(&self, record: &StreamRecord) -> bool {
        matches!(record.phase, Phase::Bootstrapping { .. }) || self.replies.is_awaited(record.id)
    }

    /// Whether an update comes too early. A new stream begins at the `first_seq` that its record has when it starts, and an update
    /// must not move that. It still can if the creation has timed out, or the meta leader has changed since.
    fn awaits_start(&self, request: &Request) -> bool {
        let Request::Update(update) = request else { return false };
        let record = self.draft.metadata.find(&update.account, &update.name);
        record.is_some_and(|record| record.config.first_seq != update.body.config.first_seq && self.is_starting(record))
    }

    /// Whether a request for a new stream comes too early: it could take the name or a subject of a stream that a server brings along.
    fn awaits_offers(&mut self, context: Context<'_>, request: &Request) -> bool {
        let (Request::Create(new) | Request::Restore(new)) = request else { return false };
        let metadata = &self.draft.metadata;
        let now = context.turn.now.mono;
        let is_member = |server| metadata.server(server).is_some() && context.turn.is_live(server);
        let bringing = || context.peers.iter().filter(|(server, hello)| hello.brings_streams && is_member(*server));
        if bringing().next().is_none() {
            self.offers_awaited_at = None;
            return false;
        }
        metadata.find(&new.account, &new.name).is_none()
            && (bringing().any(|(server, _)| !metadata.is_leafnode(server))
                || now < *self.offers_awaited_at.get_or_insert(now) + OFFERS_WAIT_MAX)
    }

    pub(crate) fn preview(&mut self, context: Context<'_>, request: &Request) -> Result<Done, ApiError> {
        self.draft.try_out(context, account_of(request), |it, all| plan(it, all, request)).0
    }

    pub(crate) fn handle_reports(
        &mut self,
        context: Context<'_>,
        from: ServerId,
        batch: u64,
        reports: Vec<(StreamId, StreamReport)>,
    ) {
        let is_stranger = context.peers.kind(from).is_none_or(|kind| kind == LinkKind::Leafnode)
            && self.draft.metadata.server(from).is_none();
        for (stream, report) in reports.into_iter().filter(|_| !is_stranger) {
            let Some(record) = self.draft.metadata.stream(stream).cloned() else { continue };
            if self.draft.metadata.is_leafnode(from) && !record.assignment.servers_with_data.contains(&from) {
                continue;
            }
            let is_bootstrap_server = record.assignment.bootstrap_server.server == from;
            match report {
                StreamReport::CommittedMembership(reported) => {
                    self.draft.decide(context, |it| it.record_membership(&record, reported))
                }
                StreamReport::Serving { config_version } => {
                    self.replies.handle_serving(&record, from, config_version, context.turn.now.mono);
                }
                StreamReport::Restored if is_bootstrap_server && record.phase == Phase::Restoring => {
                    self.draft.decide(context, |planner| planner.finish_restore(&record));
                }
                StreamReport::Failed(error) => {
                    if is_bootstrap_server && self.failed_starts.try_another(&mut self.draft, context, &record) {
                        continue;
                    }
                    let has_not_served = match record.phase {
                        Phase::Restoring | Phase::Bootstrapping { is_empty: true } => true,
                        Phase::Running => record.is_standalone && self.replies.is_new(stream),
                        Phase::Bootstrapping { is_empty: false } | Phase::Closing => false,
                    };
                    if is_bootstrap_server && has_not_served {
                        tracing::warn!("JetStream cluster drops the new stream {}: {error}", label(&record));
                        self.draft.decide(context, |planner| planner.drop_stream(&record));
                    }
                    if record.is_standalone || (is_bootstrap_server && has_not_served) {
                        self.replies.fail(stream, self.draft.metadata.revision(), &error);
                    }
                }
                StreamReport::Restored => {}
                StreamReport::Consumers(definitions) => {
                    self.draft.decide(context, |planner| planner.keep_consumers(&record, from, definitions));
                }
            }
            self.review_waiting(context, stream);
        }
        self.replies
            .after_commit(self.draft.metadata.revision(), Effect::Control(from, MetaMessage::Reported { batch }));
    }

    /// Takes a stream that `from` brings along. It repeats the offer until it has a response.
    pub(crate) fn handle_offer(&mut self, context: Context<'_>, from: ServerId, request: RequestId, offer: &Offer) {
        let Some(is_leaving) = self.draft.metadata.server(from).map(|server| server.is_leaving) else { return };
        let Some(incarnation) = context.peers.hello(from).map(|hello| hello.incarnation) else { return };
        let check = |planner: &mut Planner<'_>, subjects: &Sublist<u64>| planner.check_offer(from, offer, subjects);
        let checked = self.draft.try_out(context, Some(&offer.account), check).0;
        let checked = self.refusals.settle((from, incarnation, request), checked, context.turn.now.mono);
        if checked == Ok(false) {
            // A server that leaves brings nothing along. It still gets refusals: its files may block another stream of the name,
            // which it has to hand over.
            if is_leaving {
                return;
            }
            let best = self.offers.add(from, offer, context.turn.now.mono);
            let Some(bootstrap_server) = best.and_then(|best| context.peers.bootstrap_server(best, context.turn))
            else {
                return;
            };
            self.draft.decide(context, |planner| planner.adopt(bootstrap_server, offer));
        }
        let control = MetaMessage::Adopted { request, error: checked.err() };
        self.replies.after_spread(self.draft.metadata.revision(), Effect::Control(from, control));
    }

    /// Takes the streams of a leafnode that wants to join.
    pub(crate) fn handle_candidate(&mut self, context: Context<'_>, from: ServerId, streams: &[Offer]) {
        self.watch.candidates.check(&mut self.draft, context, from, streams);
        self.has_server_events = true;
    }

    pub(crate) fn handle_recovery_report(
        &mut self,
        context: Context<'_>,
        stream: StreamId,
        from: ServerId,
        report: Report,
    ) {
        self.recoveries.handle_report(&mut self.draft, &mut self.replies, context, stream, from, report);
    }

    /// Records that a server has connected, gone offline or changed.
    pub(crate) fn handle_server_events(&mut self, now: Moment) {
        self.has_server_events = true;
        self.watch.handle_news(now);
    }

    /// Does what is due. `members`: the servers of the meta group, unless they are changing.
    pub(crate) fn review(&mut self, context: Context<'_>, members: impl FnOnce() -> Option<Vec<ServerId>>) {
        let now = context.turn.now.mono;
        let is_due = now >= self.watch.due;
        if std::mem::take(&mut self.has_server_events) || is_due {
            self.watch.review_servers(&mut self.draft, context, &mut self.effects);
        }
        if is_due {
            let leaderless = self.watch.review_streams(&mut self.draft, context, members().as_deref());
            self.recoveries.set(&leaderless, &mut self.draft, context);
            self.watch.review_slowly(&mut self.draft, context);
            for stream in self.replies.awaited() {
                self.review_waiting(context, stream);
            }
            self.offers.expire(now);
            self.refusals.expire(now);
            self.failed_starts.expire(&self.draft.metadata);
        }
        if now >= self.recoveries_due {
            self.recoveries_due = now + RECOVERY_TICK;
            self.recoveries.handle_deadline(&mut self.draft, &mut self.replies, context);
        }
    }

    /// Responds to the removals of servers. `has_no_vote`: a quorum knows durably that the server is no voter.
    pub(crate) fn review_removals(&mut self, has_no_vote: impl Fn(ServerId) -> bool) {
        self.replies.review_removals(has_no_vote);
    }

    /// Proposes the queued entries in order, as far as `propose` accepts them.
    pub(crate) fn propose(&mut self, propose: impl FnMut(Bytes) -> bool) {
        self.draft.propose(propose);
    }

    /// Returns the effects that are due when this server has applied the revision `applied`.
    pub(crate) fn take_effects(&mut self, context: Context<'_>, applied: u64) -> VecDeque<Effect> {
        let others = context.peers.applied_everywhere(context.turn);
        self.replies.release(applied, others, context.turn.now.mono, &mut self.effects);
        std::mem::take(&mut self.effects)
    }

    pub(crate) fn next_deadline(&self) -> Moment {
        let recoveries = (!self.recoveries.is_empty()).then_some(self.recoveries_due);
        [recoveries, self.replies.next_deadline()].into_iter().flatten().fold(self.watch.due, Moment::min)
    }

    /// Ends the leadership, and with it all requests.
    pub(crate) fn end(self, applied: u64) -> impl Iterator<Item = Effect> {
        self.effects.into_iter().chain(self.replies.end(applied))
    }

    fn review_waiting(&mut self, context: Context<'_>, stream: StreamId) {
        let has_replicas = self.draft.metadata.stream(stream).is_some_and(|record| {
            let mut live = record.assignment.voters.iter().filter(|server| context.turn.is_live(**server));
            record.is_standalone || live.all(|server| record.has_reported_voter(*server))
        });
        self.replies.review(stream, has_replicas, context.turn.now.mono);
    }
}

/// Returns the account whose subjects a request is checked against.
fn account_of(request: &Request) -> Option<&str> {
    if let Request::Create(it) | Request::Update(it) | Request::Restore(it) = request {
        Some(&it.account)
    } else {
        None
    }
}

fn plan(planner: &mut Planner<'_>, subjects: &Sublist<u64>, request: &Request) -> Result<Done, ApiError> {
    let done = match request {
        Request::Create(request) => planner.create(request, subjects)?,
        Request::Update(request) => planner.update(request, subjects)?,
        Request::Restore(request) => planner.restore(request, subjects)?,
        Request::Delete { account, stream, attempt } => planner.delete(account, stream, *attempt)?,
        Request::PurgeAccount { account } => planner.purge_account(account),
        Request::RemovePeer { account, stream, peer } => planner.remove_peer(account, stream, peer, true)?,
        Request::EvacuatePeer { account, stream, peer } => planner.remove_peer(account, stream, peer, false)?,
        Request::Move { account, stream, request } => planner.move_stream(account, stream, request)?,
        Request::CancelMove { account, stream } => planner.cancel_move(account, stream)?,
        Request::RemoveServer(request) => planner.remove_server(request)?,
        Request::EvacuateServer(request) => planner.evacuate_server(request)?,
        Request::RescueStream { account, stream } => planner.rescue_stream(account, stream)?,
        Request::Upgrade(level) => planner.upgrade(*level)?,
        // They change no metadata, and `Meta` handles them.
        Request::StepDown(_) | Request::RescueMeta | Request::Bootstrap | Request::Adopt(_) => {
            return Err(ErrorCode::BadRequest.error());
        }
    };
    Ok(done)
}
