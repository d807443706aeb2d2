//! The meta leader for one term. Nothing here outlives the leadership; what must, is in the table.

mod draft;
mod judges;
mod offers;
mod replies;
mod subjects;
mod watch;

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Rng};
use jetstream_api::{ApiError, ErrorCode};
use raft_group::{Message, Report, ServerId, StreamId};
use subject::Sublist;

use self::draft::Draft;
use self::judges::Judges;
use self::offers::Offers;
use self::replies::Replies;
use self::watch::Watch;
use crate::note::Note;
use crate::planner::{Context, Planner, label};
use crate::record::Phase;
use crate::request::{Done, Offer, Request, RequestId, StreamReport};
use crate::table::Table;

/// Requests in progress. More get 10008.
const REQUESTS_MAX: usize = 65_536;

/// How long new streams wait for those that a new server brings along.
const OFFERS_WAIT_MAX: Duration = Duration::from_secs(30);

/// The interval in which arbiters are called.
const JUDGE_TICK: Duration = Duration::from_millis(100);

/// What [`Meta`](crate::Meta) does for its leader.
#[derive(Debug)]
pub(crate) enum Effect {
    Respond(RequestId, Result<Done, ApiError>),
    Note(ServerId, Note),
    Query(ServerId, StreamId, Message),
}

pub(crate) struct Leader {
    draft: Draft,
    replies: Replies,
    judges: Judges,
    judges_due: Moment,
    offers: Offers,
    /// When a request first had to wait for the streams of a new server.
    offers_awaited_at: Option<Moment>,
    watch: Watch,
    has_server_news: bool,
    effects: VecDeque<Effect>,
}

impl Leader {
    /// Begins with a table that has all entries of earlier leaders.
    pub(crate) fn new(table: Table, now: Moment, rng: Rng) -> Self {
        Self {
            draft: Draft::new(table, rng),
            replies: Replies::default(),
            judges: Judges::default(),
            judges_due: now,
            offers: Offers::default(),
            offers_awaited_at: None,
            watch: Watch::new(now),
            has_server_news: true,
            effects: VecDeque::new(),
        }
    }

    /// Returns the table with all decisions, committed or not.
    pub(crate) fn draft(&self) -> &Table {
        &self.draft.table
    }

    /// Frees the records that its decisions have made, if `applied` has them all.
    pub(crate) fn share_table(&mut self, applied: &Table) {
        if applied.revision() == self.draft.table.revision() {
            self.draft.table = applied.clone();
        }
    }

    pub(crate) fn refused(&self) -> impl Iterator<Item = &String> {
        self.watch.refused.values()
    }

    pub(crate) fn stalled(&self) -> Vec<(StreamId, Vec<ServerId>)> {
        self.judges.stalled()
    }

    pub(crate) fn submit(&mut self, context: Context<'_>, id: RequestId, request: &Request) {
        if self.replies.open() >= REQUESTS_MAX || self.awaits_offers(context, request) {
            return self.effects.push_back(Effect::Respond(id, Err(ErrorCode::ClusterNotAvail.error())));
        }
        let (decided, table, changes) =
            self.draft.try_out(context, account_of(request), |it, all| plan(it, all, request));
        let decided = decided.and_then(|decided| self.draft.adopt(table, &changes).map(|()| decided));
        // An error also waits, because it may rest on a change that is not committed.
        let (revision, now) = (self.draft.table.revision(), context.turn.now.mono);
        let done = match decided {
            Ok(done) => done,
            Err(error) => return self.replies.after_spread(revision, Effect::Respond(id, Err(error))),
        };
        done.plan.risks.iter().for_each(|risk| tracing::warn!("JetStream cluster, on request: {risk}"));
        for record in done.streams.iter().filter(|record| self.draft.table.stream(record.id).is_none()) {
            self.replies.fail(record.id, revision, &ErrorCode::StreamNotFound.error());
        }
        if matches!(request, Request::RemoveServer(_) | Request::RescueStream { .. }) {
            self.handle_server_news(now);
        }
        let waits = matches!(request, Request::Create(_) | Request::Update(_) | Request::CancelMove { .. });
        let awaited = done.streams.first().cloned().filter(|record| {
            let is_starting = matches!(record.phase, Phase::Founding { .. }) || self.replies.is_awaited(record.id);
            waits && (done.is_changed || is_starting || done.responder.is_none())
        });
        match awaited {
            Some(record) => self.replies.when_serving(id, &record, done, revision, now),
            None => self.replies.after_spread(revision, Effect::Respond(id, Ok(done))),
        }
    }

    /// Whether a request for a new stream comes too early: it could take the name or a subject of a stream that a server brings along.
    fn awaits_offers(&mut self, context: Context<'_>, request: &Request) -> bool {
        let (Request::Create(new) | Request::Restore(new)) = request else { return false };
        let (table, now) = (&self.draft.table, context.turn.now.mono);
        let is_member = |server| table.server(server).is_some() && context.turn.is_live(server);
        if !context.peers.iter().any(|(server, hello)| hello.brings_streams && is_member(server)) {
            self.offers_awaited_at = None;
            return false;
        }
        table.find(&new.account, &new.name).is_none()
            && now < *self.offers_awaited_at.get_or_insert(now) + OFFERS_WAIT_MAX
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
        for (stream, report) in reports {
            let Some(record) = self.draft.table.stream(stream).cloned() else { continue };
            let is_founder = record.assignment.founder.server == from;
            match report {
                StreamReport::Placed(placed) => self.draft.decide(context, |it| it.note_placed(&record, placed)),
                StreamReport::Serving { config_version } => {
                    self.replies.handle_serving(&record, from, config_version, context.turn.now.mono);
                }
                StreamReport::Restored if is_founder && record.phase == Phase::Restoring => {
                    self.draft.decide(context, |planner| planner.finish_restore(&record));
                }
                StreamReport::Failed(error) => {
                    let has_not_served = match record.phase {
                        Phase::Restoring | Phase::Founding { is_empty: true } => true,
                        Phase::Running => record.is_solo && self.replies.is_new(stream),
                        Phase::Founding { is_empty: false } | Phase::Closing => false,
                    };
                    if is_founder && has_not_served {
                        tracing::warn!("JetStream cluster drops the new stream {}: {error}", label(&record));
                        self.draft.decide(context, |planner| planner.drop_stream(&record));
                    }
                    if record.is_solo || (is_founder && has_not_served) {
                        self.replies.fail(stream, self.draft.table.revision(), &error);
                    }
                }
                StreamReport::Restored => {}
            }
            self.review_waiting(context, stream);
        }
        self.replies.after_commit(self.draft.table.revision(), Effect::Note(from, Note::Reported { batch }));
    }

    /// Takes a stream that `from` brings along. It repeats the offer until it has a response.
    pub(crate) fn handle_offer(&mut self, context: Context<'_>, from: ServerId, request: RequestId, offer: &Offer) {
        if self.draft.table.server(from).is_none_or(|server| server.is_leaving) {
            return;
        }
        let check = |planner: &mut Planner<'_>, subjects: &Sublist<u64>| planner.check_offer(from, offer, subjects);
        let checked = self.draft.try_out(context, Some(&offer.account), check).0;
        if checked == Ok(false) {
            let best = self.offers.add(from, offer, context.turn.now.mono);
            let Some(founder) = best.and_then(|best| context.peers.founder(best, context.turn)) else { return };
            self.draft.decide(context, |planner| planner.adopt(founder, offer));
        }
        let note = Note::Entered { request, error: checked.err() };
        self.replies.after_spread(self.draft.table.revision(), Effect::Note(from, note));
    }

    pub(crate) fn handle_arbiter_report(&mut self, context: Context<'_>, report: (StreamId, ServerId, Report)) {
        self.judges.handle_report((&mut self.draft, &mut self.replies), context, report);
    }

    /// Notes that a server has come, gone or changed.
    pub(crate) fn handle_server_news(&mut self, now: Moment) {
        self.has_server_news = true;
        self.watch.handle_news(now);
    }

    /// Does what is due. `members`: the servers of the meta group, unless they are changing.
    pub(crate) fn review(&mut self, context: Context<'_>, members: impl FnOnce() -> Option<Vec<ServerId>>) {
        let now = context.turn.now.mono;
        let is_due = now >= self.watch.due;
        if std::mem::take(&mut self.has_server_news) || is_due {
            self.watch.review_servers(&mut self.draft, context, &mut self.effects);
        }
        if is_due {
            let leaderless = self.watch.review_streams(&mut self.draft, context, members().as_deref());
            self.judges.set(&leaderless, &mut self.draft, context);
            self.watch.review_slowly(&mut self.draft, context);
            self.replies.awaited().into_iter().for_each(|stream| self.review_waiting(context, stream));
            self.offers.expire(now);
        }
        if now >= self.judges_due {
            self.judges_due = now + JUDGE_TICK;
            self.judges.handle_deadline(&mut self.draft, &mut self.replies, context);
        }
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
        let judges = Some(self.judges_due).filter(|_| !self.judges.is_empty());
        [judges, self.replies.next_deadline()].into_iter().flatten().fold(self.watch.due, Moment::min)
    }

    /// Ends the leadership, and with it all requests.
    pub(crate) fn end(self, applied: u64) -> impl Iterator<Item = Effect> {
        self.effects.into_iter().chain(self.replies.end(applied))
    }

    fn review_waiting(&mut self, context: Context<'_>, stream: StreamId) {
        let has_replicas = self.draft.table.stream(stream).is_some_and(|record| {
            let mut live = record.assignment.voters.iter().filter(|server| context.turn.is_live(**server));
            record.is_solo || live.all(|server| record.has_placed_voter(*server))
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
        Request::Delete { account, stream } => planner.delete(account, stream)?,
        Request::PurgeAccount { account } => planner.purge_account(account),
        Request::RemovePeer { account, stream, peer } => planner.remove_peer(account, stream, peer, true)?,
        Request::EvacuatePeer { account, stream, peer } => planner.remove_peer(account, stream, peer, false)?,
        Request::Move { account, stream, request } => planner.move_stream(account, stream, request)?,
        Request::CancelMove { account, stream } => planner.cancel_move(account, stream)?,
        Request::RemoveServer(request) => planner.remove_server(request)?,
        Request::EvacuateServer(request) => planner.evacuate_server(request)?,
        Request::RescueStream { account, stream } => planner.rescue_stream(account, stream)?,
        Request::Upgrade(level) => planner.upgrade(*level)?,
        // They change no table, and `Meta` handles them.
        Request::StepDown(_) | Request::RescueMeta | Request::Begin | Request::Adopt(_) => {
            return Err(ErrorCode::BadRequest.error());
        }
    };
    Ok(done)
}
