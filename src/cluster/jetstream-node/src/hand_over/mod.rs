//! [`HandOver`]: moves the messages of clients from a leader to its successor, each once and in order.
//!
//! The old leader keeps its subjects until the successor has them, so no publisher finds them without interest. Both may then
//! get a copy of a message. A queue group decides which copy counts, see [`Sharing`]. PONGs show that the other servers know of
//! a change in the group, and that what they have routed before has arrived.
//!
//! | stage | does | ends when |
//! |---|---|---|
//! | old: `Giving` | joins the group, sends `Begin`; from `Leading` on, passes on all that it takes | `Leading` and all PONGs have arrived |
//! | old: `Restricted` | sends `Restricted`, takes only the copies for which it was chosen | `Joined` arrives |
//! | old: `Leaving` | leaves the group; after all PONGs, its own clients change over | the successor has all; it sends `End` |
//! | others: `Expecting` | nothing | it wins the election, or another one does |
//! | new: `Closed` | sends `Leading`, stores what is passed on, takes no copy | `Restricted` arrives |
//! | new: `Holding` | joins the group, sends `Joined` after the first PONGs, holds its own copies | `End` arrives |
//! | both: `Ended` | the successor stores the rest of its backlog, the old leader turns it away | the backlog is empty |
//!
//! **Slowness ends no stage.** A route may be seconds behind and a sync may take as long, and the messages that wait there would
//! be lost. Both sides send ticks, so that each can tell a slow partner from one that hangs. [`Abort`] lists all other ends.
//! The rest is then as after any election: the old leader turns away what it still has. A stage continues without a slow hub.
//!
//! **No PING may wait for a hold that waits for it.** A successor with a full inbox hardly reads the routes that feed it. If the
//! clients of the old leader changed over with all others, their floods would block its routes, and two hand-overs from one server
//! to different successors would wait for each other. So they change over last, when no PONG is missing any more.
//!
//! Only the next leader accepts passed messages, and only until it takes all copies. Any other leader may have stored its own
//! copies of them.
//!
//! # Gaps
//!
//! None of these loses an acknowledged message:
//!
//! - A stream that moves to another cluster has no hand-over, so its subjects have no interest for some milliseconds.
//! - After an abort, a publisher can get "no responders" for a message that the successor has stored.
//! - A stage continues without a server that is offline, a silent route or a slow hub. What their clients publish meanwhile may
//!   reach neither leader, and gets no response.
//! - A nats-server's PONG does not cover all its threads. So messages that its clients send less than a round trip apart can
//!   change their order.
//!
//! Publishers wait for up to three round trips of the slowest route, and until the successor has stored the backlog. Consumers
//! deliver nothing meanwhile, pull requests can get "no responders", and API requests can time out.

mod backlog;
mod watch;

use clock::Moment;
use jetstream::{Input, InputKind};
use jetstream_replica::{HandOverMessage, HandOverStep, ReplicaRole, StreamReplica};
use raft_group::{Bug, GroupId, HostEffect, Lane, RaftGroup, ServerChange, ServerId, Term};

use crate::host::{Effect, Host, Sharing, Unconfirmed};
use backlog::Backlog;
use watch::{Abort, HUB_SILENCE_MAX, SILENCE_MAX, Watch};

/// The tick of an old leader that has a successor. The successor takes it as a passed message that concerns no consumer.
const PASSED_TICK: Input<'static> =
    Input { kind: InputKind::FlowReply, subject: b"", reply: b"", headers: b"", payload: b"" };

/// One replica's part in a planned change of leader.
pub(crate) struct HandOver {
    token: u64,
    /// The leadership that ends.
    of: (GroupId, Term),
    /// The term of the first entry after that leadership, once the log has one.
    next_term: Option<Term>,
    is_requested: bool,
    /// The old leader; on that one, the successor once it leads.
    partner: Option<ServerId>,
    /// The servers that have got a step for all members. They need the `End` also if this replica has stopped, and has no group.
    /// Otherwise the winner of the election would take no message until its partner has been silent for 10 s.
    notified: Vec<ServerId>,
    stage: Stage,
    watch: Watch,
    backlog: Backlog,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Giving,
    Restricted,
    Leaving,
    Expecting,
    Closed,
    Holding,
    Ended,
}

/// What the replica asks.
impl HandOver {
    /// Whether the group of a replica can change its leader this way. The queue group does not reach other clusters.
    pub(crate) fn is_possible(replica: &StreamReplica, host: &impl Host) -> bool {
        let Some(metadata) = host.metadata() else { return false };
        let mut clusters = members(replica).filter_map(|server| Some(&metadata.server(server)?.info.cluster));
        clusters.next().is_some_and(|first| clusters.all(|other| other == first))
    }

    /// Whether this is the old leader, which keeps its subjects.
    pub(crate) fn is_giving(&self) -> bool {
        matches!(self.stage, Stage::Giving | Stage::Restricted | Stage::Leaving)
    }

    /// Whether messages may be on their way between this replica and its partner. Requests wait meanwhile, or they would
    /// overtake them.
    pub(crate) fn is_active(&self) -> bool {
        self.stage != Stage::Expecting && !self.is_over()
    }

    /// Whether nothing is left to do.
    pub(crate) fn is_over(&self) -> bool {
        self.stage == Stage::Ended && self.backlog.is_empty()
    }

    /// Whether this replica has just become the leader because a client asked for a change.
    pub(crate) fn was_requested(&self) -> bool {
        self.is_requested && self.stage == Stage::Closed
    }

    /// Counts the messages that wait here, and whose publishers would not learn of their loss.
    pub(crate) fn waiting_count(&self) -> usize {
        self.backlog.iter().filter_map(passed_in).filter(is_plain).count()
    }

    /// The memory of the messages that wait here.
    pub(crate) fn waiting_bytes(&self) -> u64 {
        self.backlog.waiting_bytes()
    }

    /// Whether the messages in the inbox must wait.
    ///
    /// The old leader may still be passing on earlier messages of the same publisher. A successor that stored its own copies
    /// first would change their order.
    pub(crate) fn holds_messages(&self) -> bool {
        match self.stage {
            Stage::Giving | Stage::Restricted | Stage::Leaving => self.partner.is_none() || self.backlog.is_full(),
            Stage::Expecting | Stage::Closed => false,
            Stage::Holding => !Bug::SuccessorOvertakes.is_on(),
            Stage::Ended => !self.backlog.is_empty(),
        }
    }

    /// Whether [`Self::feed`] would do anything.
    pub(crate) fn can_feed(&self, replica: &mut StreamReplica, host: &mut impl Host) -> bool {
        !self.backlog.is_empty() && !self.is_giving() && replica.is_accepting(&host.servers(), host.context().now.mono)
    }

    /// Returns when [`Self::review`] is due without an input.
    pub(crate) fn next_deadline(&self, now: Moment) -> Option<Moment> {
        (self.stage != Stage::Ended).then(|| self.watch.next_deadline(now))
    }
}

/// Inputs.
impl HandOver {
    /// Begins one if the replica transfers its leadership. It must precede the replica's outputs, which start the election.
    pub(crate) fn begin(replica: &StreamReplica, is_requested: bool, host: &mut impl Host) -> Option<Box<Self>> {
        let group = replica.group().filter(|group| group.is_handing_over() && leads(replica))?;
        if !Self::is_possible(replica, host) {
            return None;
        }
        let token = host.context().rng.next_u64();
        let of = (group.identity().group, group.term());
        let mut begun = Self::new(token, of, is_requested, None, host.context().now.mono);
        host.perform(Effect::Share(Sharing::Join { token, is_successor: false }));
        begun.send_tick(replica, host);
        Some(begun)
    }

    fn new(token: u64, of: (GroupId, Term), is_requested: bool, partner: Option<ServerId>, now: Moment) -> Box<Self> {
        let stage = if partner.is_some() { Stage::Expecting } else { Stage::Giving };
        let (watch, backlog) = (Watch::new(now), Backlog::default());
        Box::new(Self {
            token,
            of,
            next_term: None,
            is_requested,
            partner,
            notified: Vec::new(),
            stage,
            watch,
            backlog,
        })
    }

    /// Takes a control message of another replica. Returns false if it is of another kind.
    pub(crate) fn handle_control(
        current: &mut Option<Box<Self>>,
        from: ServerId,
        control: &[u8],
        replica: &mut StreamReplica,
        host: &mut impl Host,
    ) -> bool {
        let Some(HandOverMessage { token, step }) = HandOverMessage::decode(control) else { return false };
        if let HandOverStep::Begin { group, term, is_requested } = step {
            if current.as_ref().is_some_and(|it| it.token == token && !it.is_over()) {
                return true;
            }
            let is_late = replica.group().is_none_or(|it| it.term() > term.saturating_add(1));
            // Over a slow link, the `Begin` of the leader before can follow that of the present one. If it replaced that, this replica
            // would win the election without expecting any message.
            let is_taken = current.as_ref().is_some_and(|it| it.is_active() || (it.of.0 == group && it.of.1 > term));
            if is_late || is_taken || leads(replica) {
                send(from, HandOverMessage { token, step: HandOverStep::End }, host);
            } else {
                *current = Some(Self::new(token, (group, term), is_requested, Some(from), host.context().now.mono));
                replica.set_taking_over(true);
            }
        } else if let Some(it) = current.as_mut().filter(|it| it.token == token && it.partner.unwrap_or(from) == from) {
            it.handle_step(from, step, control, replica, host);
        } else if let HandOverStep::Passed(input) = step {
            record_dropped(&input, host);
        }
        true
    }

    /// Steps that do not fit the stage are repetitions, or have crossed an `End`.
    fn handle_step(
        &mut self,
        from: ServerId,
        step: HandOverStep<'_>,
        encoded: &[u8],
        replica: &StreamReplica,
        host: &mut impl Host,
    ) {
        let now = host.context().now.mono;
        self.watch.record_heard(now);
        match (step, self.stage) {
            (HandOverStep::Leading, Stage::Giving) if self.partner.is_none() => {
                self.partner = Some(from);
                self.watch.record_progress(now);
            }
            (HandOverStep::Passed(input), Stage::Closed | Stage::Holding) if self.backlog.is_full() => {
                record_dropped(&input, host);
            }
            (HandOverStep::Passed(_), Stage::Closed | Stage::Holding) => self.backlog.push(encoded.into()),
            (HandOverStep::Passed(input), Stage::Ended) => record_dropped(&input, host),
            (HandOverStep::Taken(bytes), Stage::Giving | Stage::Restricted | Stage::Leaving) => {
                self.backlog.handle_taken(bytes);
                self.send_backlog(host);
            }
            (HandOverStep::Restricted, Stage::Closed) => {
                host.perform(Effect::Share(Sharing::TakeChosen(self.token)));
                host.perform(Effect::Share(Sharing::Join { token: self.token, is_successor: true }));
                self.enter(Stage::Holding, host);
            }
            (HandOverStep::Joined, Stage::Restricted) => {
                host.perform(Effect::Share(Sharing::Leave));
                self.enter(Stage::Leaving, host);
            }
            // Only the refusal of the winner matters. If that is not known yet, it repeats its refusal at the next `Begin`.
            (HandOverStep::End, Stage::Giving)
                if self.partner.is_none() && replica.group().and_then(RaftGroup::leader) != Some(from) => {}
            (HandOverStep::End, Stage::Holding) if self.watch.is_confirmed() => self.end(replica, host),
            (HandOverStep::End, _) => self.abort(Abort::PartnerEnded, replica, host),
            _ => {}
        }
    }

    /// Takes an event about another server.
    pub(crate) fn handle_server(&mut self, change: ServerChange, replica: &StreamReplica, host: &mut impl Host) {
        match change {
            // After a broken link, steps and passed messages may be missing, and the window would never open again.
            ServerChange::Offline(server) | ServerChange::Restarted(server) | ServerChange::Connected(server)
                if self.partner == Some(server) =>
            {
                self.abort(Abort::BrokenLink, replica, host);
            }
            ServerChange::Offline(_)
            | ServerChange::Restarted(_)
            | ServerChange::Connected(_)
            | ServerChange::Heard(_)
            | ServerChange::Congested(_) => {}
        }
    }

    /// Sends a message of a client to the successor. Returns false if it is left to this replica.
    pub(crate) fn pass_on(&mut self, input: &Input<'_>, host: &mut impl Host) -> bool {
        if self.partner.is_none() || !self.is_giving() {
            return false;
        }
        let Some(bytes) = self.message(HandOverStep::Passed(*input)).encode() else { return false };
        self.backlog.push(bytes.into());
        self.send_backlog(host);
        true
    }

    /// Gives the replica the messages of the backlog, if it accepts them.
    pub(crate) fn feed(&mut self, replica: &mut StreamReplica, host: &mut impl Host) {
        if !self.can_feed(replica, host) {
            return;
        }
        while let Some(bytes) = self.backlog.pop() {
            let Some(input) = passed_in(&bytes).filter(|input| !is_tick(input)) else { continue };
            if !leads(replica) {
                record_dropped(&input, host);
            }
            replica.handle(&input, &mut host.context());
            self.watch.record_progress(host.context().now.mono);
        }
        if self.stage != Stage::Ended {
            self.report_taken(host);
        }
    }

    /// Takes the step that is due. It must precede the subscriptions of a new leader.
    pub(crate) fn review(&mut self, replica: &StreamReplica, host: &mut impl Host) {
        if self.stage == Stage::Ended {
            return;
        }
        let now = host.context().now.mono;
        self.next_term = self.next_term.or_else(|| replica.group()?.term_after(self.of.1));
        if let Some(reason) = self.reason_to_abort(replica, host) {
            return self.abort(reason, replica, host);
        }
        let awaits_routes = matches!(self.stage, Stage::Giving | Stage::Leaving | Stage::Holding);
        if awaits_routes && !self.watch.is_confirmed() && self.have_routes_confirmed(replica, host) {
            self.watch.record_confirmation(now);
            if self.stage == Stage::Holding {
                self.send_to_partner(HandOverStep::Joined, host);
            } else if self.stage == Stage::Leaving {
                host.perform(Effect::Share(Sharing::Yield));
            }
        }
        match self.stage {
            Stage::Expecting if leads(replica) => {
                // Senders that do not know the queue group yet send a copy to both leaders. The old one passes its copy on, so
                // the message would be stored twice.
                if !Bug::SuccessorTakesAllCopies.is_on() {
                    host.perform(Effect::Share(Sharing::TakeNone));
                }
                self.report_taken(host);
                self.send_to_partner(HandOverStep::Leading, host);
                self.watch.record_heard(now);
                self.enter(Stage::Closed, host);
            }
            Stage::Giving if self.partner.is_some() && self.watch.is_quiet(now) => {
                host.perform(Effect::Share(Sharing::TakeChosen(self.token)));
                self.send_to_partner(HandOverStep::Restricted, host);
                self.enter(Stage::Restricted, host);
            }
            // Until all senders know that it has left, some still choose the old leader, and no other server takes their copy.
            // A server that stops closes its links next, with all that they still carry.
            Stage::Leaving
                if (self.watch.is_quiet(now) && self.backlog.has_arrived()) || Bug::HandOverEndsEarly.is_on() =>
            {
                return self.end(replica, host);
            }
            Stage::Giving
            | Stage::Restricted
            | Stage::Leaving
            | Stage::Expecting
            | Stage::Closed
            | Stage::Holding
            | Stage::Ended => {}
        }
        if self.watch.take_tick(now) && self.stage != Stage::Expecting {
            self.send_tick(replica, host);
            host.perform(Effect::Holding);
        }
    }
}

/// Decisions and steps.
impl HandOver {
    fn reason_to_abort(&self, replica: &StreamReplica, host: &mut impl Host) -> Option<Abort> {
        let now = host.context().now.mono;
        if !self.fits(replica, host) {
            return Some(Abort::OtherLeader);
        }
        let servers = host.servers();
        if !replica.group().is_some_and(|group| group.membership().has_quorum(|it| servers.is_live(it.server))) {
            return Some(Abort::NoQuorum);
        }
        // An election can take many slow syncs, and no replica knows before its end who must respond.
        let is_elected = self.partner.is_some() && self.stage != Stage::Expecting;
        self.watch.expiry(is_elected, now)
    }

    /// Whether the log and the role of the replica are what this stage expects.
    ///
    /// Elections may fail. A leader in between has left an entry of its term, which a replica has before it can win. The old leader
    /// may receive that entry together with those of a later leader, who takes all copies. If it kept its subjects then, it would turn
    /// away messages that the other one has stored.
    fn fits(&self, replica: &StreamReplica, host: &mut impl Host) -> bool {
        let group = replica.group().filter(|group| group.identity().group == self.of.0);
        let status = replica.status(&host.servers(), host.context().now.mono).raft;
        let Some((group, status)) = group.zip(status) else { return false };
        let is_vacant = status.last_term <= self.of.1;
        match (self.is_giving(), leads(replica)) {
            (true, true) => status.term == self.of.1 && group.is_handing_over(),
            (true, false) if Bug::InterimLeaderOverlooked.is_on() => is_vacant || status.last_term == status.term,
            (true, false) => is_vacant || self.next_term == Some(status.term),
            (false, true) => status.term > self.of.1,
            (false, false) => self.stage == Stage::Expecting && (is_vacant || group.leadership().is_some()),
        }
    }

    /// Whether this stage has all PONGs that it needs.
    ///
    /// If it goes on without one, the copies of that server may name no leader, or one that has left, and no server takes them.
    /// So it gives up only on a server that is offline or silent, and on a slow hub.
    fn have_routes_confirmed(&self, replica: &StreamReplica, host: &mut impl Host) -> bool {
        let mut open = host.unconfirmed_sharing();
        open.retain(|route| self.needs_pong(route));
        let servers = host.servers();
        let is_lost = |route: &Unconfirmed| {
            let silence_max = if route.is_hub { HUB_SILENCE_MAX } else { SILENCE_MAX };
            route.silence >= silence_max || route.server.is_some_and(|server| !servers.is_live(server))
        };
        if !open.iter().all(is_lost) {
            return false;
        }
        for Unconfirmed { name, .. } in open {
            tracing::warn!(
                "JetStream stream '{}' changes its leader although the server {name:?} does not respond, whose latest messages may be lost",
                replica.label()
            );
        }
        true
    }

    fn needs_pong(&self, route: &Unconfirmed) -> bool {
        if self.stage == Stage::Holding {
            // The second PONG is about the last copies for the old leader, which waits for those itself.
            return !route.knows_change;
        }
        // `Joined` has shown that the old leader has read all copies for which the successor had chosen it. The PING could wait for
        // the hold of a stream that the successor takes from a third server, and the PING of that one for this hold.
        self.stage != Stage::Leaving || route.server != self.partner
    }

    fn abort(&mut self, reason: Abort, replica: &StreamReplica, host: &mut impl Host) {
        let label = replica.label();
        match self.stage {
            Stage::Ended => return,
            Stage::Expecting => {}
            Stage::Giving if self.partner.is_none() && leads(replica) => {
                tracing::info!("JetStream stream '{label}' keeps its leader, because no other replica has taken over");
            }
            Stage::Giving | Stage::Restricted | Stage::Leaving => tracing::warn!(
                "JetStream stream '{label}' could not finish a change of leader, and turns away the messages that still wait: {reason}"
            ),
            Stage::Closed | Stage::Holding => tracing::warn!(
                "JetStream stream '{label}' could not finish a change of leader, and may lack messages that were sent to the previous one: {reason}"
            ),
        }
        self.end(replica, host);
    }

    fn end(&mut self, replica: &StreamReplica, host: &mut impl Host) {
        if self.stage != Stage::Expecting {
            if !leads(replica) {
                host.perform(Effect::Unsubscribe);
            }
            host.perform(Effect::Share(Sharing::End));
            self.send_to_members(replica, HandOverStep::End, host);
        }
        self.enter(Stage::Ended, host);
    }

    fn enter(&mut self, stage: Stage, host: &mut impl Host) {
        let is_next = match (self.stage, stage) {
            (Stage::Giving, Stage::Restricted) => self.watch.is_confirmed() && self.partner.is_some(),
            (Stage::Expecting, Stage::Closed) => self.backlog.is_empty(),
            (Stage::Restricted, Stage::Leaving) | (Stage::Closed, Stage::Holding) => true,
            (before, after) => before != Stage::Ended && after == Stage::Ended,
        };
        assert!(is_next, "a hand-over cannot go from {:?} to {stage:?}", self.stage);
        self.stage = stage;
        self.watch.begin_stage(host.context().now.mono);
    }

    /// Shows the other side that this one works, with a message that changes nothing else.
    fn send_tick(&mut self, replica: &StreamReplica, host: &mut impl Host) {
        debug_assert!(self.is_active() && self.stage != Stage::Ended, "only the two leaders tick");
        if self.partner.is_none() {
            let (group, term) = self.of;
            self.send_to_members(replica, HandOverStep::Begin { group, term, is_requested: self.is_requested }, host);
        } else if self.is_giving() {
            // It must not wait for the window.
            let bytes = self.send_to_partner(HandOverStep::Passed(PASSED_TICK), host);
            self.backlog.record_tick(bytes);
        } else {
            self.report_taken(host);
        }
    }

    /// Sends what fits into the window.
    fn send_backlog(&mut self, host: &mut impl Host) {
        debug_assert!(self.is_giving(), "only the old leader passes messages on");
        while let Some(successor) = self.partner
            && let Some(message) = self.backlog.pop_within_window()
        {
            host.perform(Effect::Raft(HostEffect::Control(successor, Lane::Log, message.into())));
            self.watch.record_progress(host.context().now.mono);
        }
    }

    fn report_taken(&self, host: &mut impl Host) {
        debug_assert!(!self.is_giving(), "only the successor takes passed messages");
        self.send_to_partner(HandOverStep::Taken(self.backlog.done_bytes()), host);
    }

    /// Returns the length of the message.
    fn send_to_partner(&self, step: HandOverStep<'_>, host: &mut impl Host) -> usize {
        send(self.partner.expect("only `Giving` can lack a partner"), self.message(step), host)
    }

    fn send_to_members(&mut self, replica: &StreamReplica, step: HandOverStep<'_>, host: &mut impl Host) {
        let own = host.servers().server();
        for server in members(replica) {
            if server != own && !self.notified.contains(&server) {
                self.notified.push(server);
            }
        }
        let others = self.notified.iter().copied().filter(|server| Some(*server) != self.partner);
        for to in others.chain(self.partner) {
            send(to, self.message(step), host);
        }
    }

    fn message<'a>(&self, step: HandOverStep<'a>) -> HandOverMessage<'a> {
        HandOverMessage { token: self.token, step }
    }
}

/// Returns the length of the message.
fn send(to: ServerId, message: HandOverMessage<'_>, host: &mut impl Host) -> usize {
    let bytes = message.encode().expect("only the messages of clients can be of a kind that is not passed on");
    let len = bytes.len();
    host.perform(Effect::Raft(HostEffect::Control(to, Lane::Log, bytes.into())));
    len
}

fn passed_in(encoded: &[u8]) -> Option<Input<'_>> {
    if let HandOverStep::Passed(input) = HandOverMessage::decode(encoded)?.step { Some(input) } else { None }
}

fn is_tick(input: &Input<'_>) -> bool {
    input.kind == PASSED_TICK.kind && input.subject.is_empty()
}

/// Whether it is a publish that gets no response.
fn is_plain(input: &Input<'_>) -> bool {
    input.kind == InputKind::Publish && input.reply.is_empty()
}

fn record_dropped(input: &Input<'_>, host: &mut impl Host) {
    if is_plain(input) {
        host.perform(Effect::Dropped(1));
    }
}

fn leads(replica: &StreamReplica) -> bool {
    replica.role() == ReplicaRole::Leading
}

fn members(replica: &StreamReplica) -> impl Iterator<Item = ServerId> {
    replica.group().into_iter().flat_map(|group| &group.membership().members).map(|member| member.server)
}
