//! [`HandOver`]: moves the messages of clients from a leader to its successor, each once and in order.
//!
//! The old leader keeps its subjects until the successor has them, so no publisher finds them without interest. Both may then
//! get a copy of a message. A queue group decides which copy counts, see [`Sharing`].
//!
//! | old leader | sends | successor |
//! |---|---|---|
//! | `Giving`: joins the group; messages wait | `Begin` → | `Expecting`, like all other members |
//! | passes on all that it takes from now on | ← `Leading` | `Closed`: has won the election, and takes no copy |
//! | `Restricted`, when all servers know the group | `Restricted` → | `Joining`: its own copies wait |
//! | `Leaving` the group | ← `Joined` | `Joined`, when all servers know that |
//! | unsubscribes, when all servers know that | `End` → | `Ended`: stores what was passed on, then its own copies |
//!
//! The successor reports with `Taken` what it has accepted, and the old leader stays a few megabytes ahead of that. So any backlog
//! passes at the speed of the successor's disk, without filling the link.
//!
//! Only the next leader accepts passed messages, and only until it takes all copies. Any other leader may have
//! stored its own copies of them. Either side ends the hand-over if the other is offline or a step takes too long. The rest is
//! then as after any election: the old leader turns away what it still has.

use std::collections::VecDeque;
use std::time::Duration;

use clock::Moment;
use jetstream::{Input, InputKind};
use jetstream_replica::{HandOverMessage, HandOverStep, ReplicaRole, StreamReplica};
use raft_group::{Bug, GroupId, HostEffect, Lane, LogIndex, RaftGroup, ServerId, Term};

use crate::host::{Effect, Host, Sharing};
use crate::request::HOLD_TIMEOUT;

/// While so much waits to be passed on, further messages stay in the inbox. Without flow control, it is all that a leader passes on.
const WAITING_BYTES_MAX: u64 = 64 << 20;

/// How far a leader is ahead of what its successor has taken.
const WINDOW_BYTES: u64 = 4 << 20;

/// How long a successor may take nothing of a backlog, and how long a confirmation may wait behind one in a route.
const BACKLOG_WAIT_MAX: Duration = Duration::from_secs(30);

/// An election takes several syncs, and slow disks are a cause of hand-overs. So it gets more time than the other steps.
const ELECTION_WAIT_MAX: Duration = Duration::from_secs(30);

/// For how long without progress the timeouts of the steps stand still, while the disks of the members are slow.
const SLOW_DISKS_WAIT_MAX: Duration = Duration::from_secs(60);

/// How long a step waits for a silent server to confirm a change of the queue group.
const CONFIRMATION_WAIT_MAX: Duration = Duration::from_millis(1500);
const CONFIRMATION_POLL_MIN: Duration = Duration::from_millis(1);

/// A server reports a sync for a second, so no slow one is missed.
const POLL_MAX: Duration = Duration::from_millis(750);

/// A confirmation does not cover all threads of a nats-server. The old leader waits this long for their messages.
const GRACE: Duration = Duration::from_millis(10);

/// One replica's part in a planned change of leader.
pub(crate) struct HandOver {
    token: u64,
    /// The leadership that ends.
    of: (GroupId, Term),
    /// The term of the first entry after that leadership, once the log has one.
    next_term: Option<Term>,
    /// The end of the log at that moment.
    next_entry: Option<LogIndex>,
    was_electing: bool,
    is_requested: bool,
    /// The old leader; on that one, the successor once it leads.
    partner: Option<ServerId>,
    stage: Stage,
    since: Moment,
    /// When this stage has taken too long.
    until: Moment,
    began: Moment,
    /// When this replica has last told the others that it still waits.
    announced_at: Moment,
    /// When a confirmation was last found to wait in a route that is behind.
    delayed_at: Moment,
    /// When slow disks have last stopped the timeouts.
    excused_at: Moment,
    longest_allowance: Duration,
    /// When the other servers had confirmed what this stage has changed.
    confirmed: Option<Moment>,
    backlog: Backlog,
}

/// Encoded messages of clients that wait: on the old leader until they are sent, on the successor until it accepts them.
#[derive(Default)]
struct Backlog {
    messages: VecDeque<Box<[u8]>>,
    waiting_bytes: u64,
    /// The bytes that have left the queue.
    done_bytes: u64,
    /// The last [`HandOverStep::Taken`]; `None` without flow control.
    taken_bytes: Option<u64>,
    /// When the last message or `Taken` has arrived.
    moved_at: Moment,
    /// Whether the old leader has reached its limit without flow control.
    is_cut: bool,
}

impl Backlog {
    fn push(&mut self, message: Box<[u8]>) {
        self.waiting_bytes += message.len() as u64;
        self.messages.push_back(message);
    }

    fn pop(&mut self) -> Option<Box<[u8]>> {
        let message = self.messages.pop_front()?;
        self.waiting_bytes -= message.len() as u64;
        self.done_bytes += message.len() as u64;
        Some(message)
    }

    fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    /// Sends what fits into the window.
    fn send(&mut self, successor: ServerId, host: &mut impl Host) {
        while self.taken_bytes.is_none_or(|taken| self.done_bytes.saturating_sub(taken) < WINDOW_BYTES)
            && let Some(message) = self.pop()
        {
            host.perform(Effect::Raft(HostEffect::Control(successor, Lane::Log, message.into())));
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Giving,
    Restricted,
    Leaving,
    Expecting,
    Closed,
    Joining,
    Joined,
    Ended,
}

impl HandOver {
    /// Whether the group of a replica can change its leader this way. The queue group does not reach other clusters.
    pub(crate) fn is_possible(replica: &StreamReplica, host: &impl Host) -> bool {
        let Some(metadata) = host.metadata().filter(|it| it.level() >= HandOverMessage::LEVEL) else { return false };
        let mut clusters = members(replica).filter_map(|server| Some(&metadata.server(server)?.info.cluster));
        clusters.next().is_some_and(|first| clusters.all(|other| other == first))
    }

    /// Begins one if the replica transfers its leadership. It must precede the replica's outputs, which start the election.
    pub(crate) fn begin(replica: &StreamReplica, is_requested: bool, host: &mut impl Host) -> Option<Box<Self>> {
        let group = replica.group().filter(|group| group.is_handing_over() && leads(replica))?;
        if !Self::is_possible(replica, host) {
            return None;
        }
        let token = host.context().rng.next_u64();
        let begun = Self::new(token, leadership(group), is_requested, None, host.context().now.mono);
        host.perform(Effect::Share(Sharing::Join { token, is_successor: false }));
        begun.send_to_members(replica, begun.begin_step(), host);
        Some(begun)
    }

    fn new(token: u64, of: (GroupId, Term), is_requested: bool, partner: Option<ServerId>, since: Moment) -> Box<Self> {
        let stage = if partner.is_some() { Stage::Expecting } else { Stage::Giving };
        Box::new(Self {
            token,
            of,
            next_term: None,
            next_entry: None,
            was_electing: false,
            is_requested,
            partner,
            stage,
            since,
            until: since + HOLD_TIMEOUT,
            began: since,
            announced_at: since,
            delayed_at: since,
            excused_at: since,
            longest_allowance: Duration::ZERO,
            confirmed: None,
            backlog: Backlog::default(),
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
            if is_late || leads(replica) || current.as_ref().is_some_and(|it| it.is_active()) {
                send(from, HandOverMessage { token, step: HandOverStep::End }, host);
            } else {
                *current = Some(Self::new(token, (group, term), is_requested, Some(from), host.context().now.mono));
                replica.set_taking_over(true);
            }
        } else if let Some(it) = current.as_mut().filter(|it| it.token == token && it.partner.unwrap_or(from) == from) {
            match (step, it.stage) {
                (HandOverStep::Leading, Stage::Giving) => it.partner = Some(from),
                (HandOverStep::Passed(_), Stage::Closed | Stage::Joining | Stage::Joined) => {
                    if it.backlog.waiting_bytes < WAITING_BYTES_MAX {
                        it.backlog.push(control.into());
                    }
                    it.backlog.moved_at = host.context().now.mono;
                }
                (HandOverStep::Taken(bytes), Stage::Giving | Stage::Restricted | Stage::Leaving) => {
                    it.backlog.taken_bytes = Some(bytes);
                    it.backlog.moved_at = host.context().now.mono;
                    it.backlog.send(from, host);
                }
                (HandOverStep::Restricted, Stage::Closed) => {
                    host.perform(Effect::Share(Sharing::TakeChosen(token)));
                    host.perform(Effect::Share(Sharing::Join { token, is_successor: true }));
                    it.enter(Stage::Joining, host);
                }
                (HandOverStep::Joined, Stage::Restricted) => {
                    host.perform(Effect::Share(Sharing::Leave));
                    it.enter(Stage::Leaving, host);
                }
                // A leader that still serves would begin again at once. It learns from Raft if it has been replaced.
                (HandOverStep::End, Stage::Giving) if it.partner.is_none() && leads(replica) => {}
                (HandOverStep::End, _) => it.end(replica, host),
                _ => {}
            }
        }
        true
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

    pub(crate) fn waiting_count(&self) -> usize {
        self.backlog.messages.len()
    }

    /// The memory of the messages that wait here.
    pub(crate) fn waiting_bytes(&self) -> u64 {
        self.backlog.waiting_bytes
    }

    /// Whether the messages in the inbox must wait.
    ///
    /// The old leader may still be passing on earlier messages of the same publisher. A successor that stored its own copies
    /// first would change their order.
    pub(crate) fn holds_messages(&self) -> bool {
        match self.stage {
            Stage::Giving | Stage::Restricted | Stage::Leaving => {
                self.partner.is_none() || self.backlog.waiting_bytes >= WAITING_BYTES_MAX
            }
            Stage::Expecting | Stage::Closed => false,
            Stage::Joining | Stage::Joined => !Bug::SuccessorOvertakes.is_on(),
            Stage::Ended => !self.backlog.is_empty(),
        }
    }

    /// Sends a message of a client to the successor. Returns false if it is left to this replica.
    pub(crate) fn pass_on(&mut self, input: &Input<'_>, host: &mut impl Host) -> bool {
        let Some(successor) = self.partner.filter(|_| self.is_giving()) else { return false };
        let message = HandOverMessage { token: self.token, step: HandOverStep::Passed(*input) };
        let Some(bytes) = message.encode() else { return false };
        let backlog = &mut self.backlog;
        backlog.is_cut |= backlog.taken_bytes.is_none() && backlog.done_bytes + bytes.len() as u64 > WAITING_BYTES_MAX;
        if backlog.is_cut {
            return false;
        }
        backlog.push(bytes.into());
        backlog.send(successor, host);
        true
    }

    /// Whether [`Self::feed`] would do anything.
    pub(crate) fn can_feed(&self, replica: &mut StreamReplica, host: &mut impl Host) -> bool {
        !self.backlog.is_empty() && !self.is_giving() && replica.is_accepting(&host.servers(), host.context().now.mono)
    }

    /// Gives the replica the messages that were passed to it, if it accepts them.
    pub(crate) fn feed(&mut self, replica: &mut StreamReplica, host: &mut impl Host) {
        if self.can_feed(replica, host) {
            while let Some(bytes) = self.backlog.pop() {
                if let Some(HandOverMessage { step: HandOverStep::Passed(input), .. }) = HandOverMessage::decode(&bytes)
                {
                    if !leads(replica) && input.kind == InputKind::Publish && input.reply.is_empty() {
                        host.perform(Effect::Dropped(1));
                    }
                    replica.handle(&input, &mut host.context());
                }
            }
            self.report_taken(host);
        }
    }

    fn report_taken(&mut self, host: &mut impl Host) {
        if let Some(partner) = self.partner.filter(|_| has_flow_control(host) && self.stage != Stage::Ended) {
            self.until = self.until.max(host.context().now.mono + HOLD_TIMEOUT);
            send(
                partner,
                HandOverMessage { token: self.token, step: HandOverStep::Taken(self.backlog.done_bytes) },
                host,
            );
        }
    }

    /// Takes the step that the role and the time call for. It must precede the subscriptions of a new leader.
    pub(crate) fn review(&mut self, replica: &StreamReplica, host: &mut impl Host) {
        let now = host.context().now.mono;
        self.next_term = self.next_term.or_else(|| replica.group()?.term_after(self.of.1));
        self.next_entry = self.next_entry.or(self.next_term.and(replica.group()).map(RaftGroup::last_index));
        let is_electing = self.is_electing(replica, host);
        if std::mem::replace(&mut self.was_electing, is_electing) || is_electing {
            self.until = (now + HOLD_TIMEOUT).min(self.since + ELECTION_WAIT_MAX);
        }
        // A step may wait behind passed messages on the link.
        let is_passing =
            !self.backlog.is_empty() || self.backlog.taken_bytes.is_some_and(|it| it < self.backlog.done_bytes);
        let until = if is_passing {
            (now + HOLD_TIMEOUT).min(self.backlog.moved_at + BACKLOG_WAIT_MAX)
        } else {
            self.backlog.moved_at + HOLD_TIMEOUT
        };
        // With slow disks, the transfer and the election wait for syncs, and the confirmations wait in routes that are behind.
        let allowances = members(replica).map(|server| host.servers().disk_allowance(server, now));
        let allowance = allowances.max().unwrap_or_default();
        self.longest_allowance = self.longest_allowance.max(allowance);
        if !allowance.is_zero() && now < self.began.max(self.backlog.moved_at) + SLOW_DISKS_WAIT_MAX {
            self.excused_at = now;
        }
        self.until = self.until.max(until).max(self.excused_at + HOLD_TIMEOUT);
        let is_alone = self.partner.is_some_and(|partner| !host.servers().is_live(partner, now));
        if is_alone || now >= self.until || !self.fits(replica, host) {
            return self.end(replica, host);
        }
        if self.awaits_confirmation() {
            self.review_confirmation(replica, host);
        }
        let is_quiet = self.confirmed.is_some_and(|confirmed| now >= confirmed + GRACE);
        let Some(partner) = self.partner else { return self.announce_again(replica, host) };
        let (stage, step) = match self.stage {
            Stage::Expecting if leads(replica) => {
                // Senders that do not know the queue group yet send a copy to both leaders. The old one passes its copy on, so
                // the message would be stored twice.
                if !Bug::SuccessorTakesAllCopies.is_on() {
                    host.perform(Effect::Share(Sharing::TakeNone));
                }
                self.report_taken(host);
                (Stage::Closed, HandOverStep::Leading)
            }
            Stage::Giving if is_quiet => {
                host.perform(Effect::Share(Sharing::TakeChosen(self.token)));
                (Stage::Restricted, HandOverStep::Restricted)
            }
            Stage::Joining if self.confirmed.is_some() => (Stage::Joined, HandOverStep::Joined),
            // A step is lost if its connection breaks, and passed messages would then extend this stage for ever.
            Stage::Restricted if now >= self.since + HOLD_TIMEOUT => (Stage::Restricted, HandOverStep::Restricted),
            Stage::Joined if now >= self.since + HOLD_TIMEOUT => (Stage::Joined, HandOverStep::Joined),
            // Until all senders know that it has left, some still choose the old leader, and no other server takes their copy.
            Stage::Leaving if (is_quiet && self.backlog.is_empty()) || Bug::HandOverEndsEarly.is_on() => {
                return self.end(replica, host);
            }
            Stage::Giving
            | Stage::Restricted
            | Stage::Leaving
            | Stage::Expecting
            | Stage::Closed
            | Stage::Joining
            | Stage::Joined
            | Stage::Ended => return,
        };
        send(partner, HandOverMessage { token: self.token, step }, host);
        self.enter(stage, host);
    }

    /// Waits for the other servers to confirm this stage. If it goes on without one, that server's copies may name no leader, or
    /// one that has left, and no server takes them. So it gives up early only on a server that is silent.
    fn review_confirmation(&mut self, replica: &StreamReplica, host: &mut impl Host) {
        let now = host.context().now.mono;
        let Some(unconfirmed) = host.unconfirmed_sharing() else {
            self.confirmed = Some(now);
            return;
        };
        // The successor holds its own copies until the end, so the routes to it may pause for the hand-over itself. What waits
        // there is safe, and neither side waits for it.
        let is_delayed = (unconfirmed.has_unaware_server && self.stage != Stage::Leaving)
            || (unconfirmed.has_paused_reading && self.is_giving());
        // A server may never confirm, while passed messages renew the excuse.
        let excused_at = self.excused_at.clamp(self.since, self.since + self.longest_allowance);
        // Without flow control, the partner cannot be asked to wait.
        if is_delayed && now < excused_at + BACKLOG_WAIT_MAX && has_flow_control(host) {
            self.delayed_at = now;
        }
        if now >= excused_at.max(self.delayed_at) + CONFIRMATION_WAIT_MAX {
            self.confirmed = Some(now);
            if self.stage == Stage::Giving || is_delayed {
                tracing::warn!(
                    "JetStream stream '{}' changes its leader although a server does not respond, whose latest messages may be lost",
                    replica.label()
                );
            }
        }
        if self.partner.is_some() && now >= self.since.max(self.announced_at) + HOLD_TIMEOUT / 4 {
            self.ask_partner_to_wait(host);
        }
    }

    /// Renews the timeouts of both sides, with a message that changes nothing else, also in release 0.5.0.
    fn ask_partner_to_wait(&mut self, host: &mut impl Host) {
        self.announced_at = host.context().now.mono;
        self.until = self.until.max(self.announced_at + HOLD_TIMEOUT);
        if self.is_giving() {
            let for_nobody = Input { kind: InputKind::FlowReply, subject: b"", reply: b"", headers: b"", payload: b"" };
            self.pass_on(&for_nobody, host);
        } else {
            self.report_taken(host);
        }
    }

    fn begin_step(&self) -> HandOverStep<'static> {
        let (group, term) = self.of;
        HandOverStep::Begin { group, term, is_requested: self.is_requested }
    }

    /// A transfer on slow disks takes longer than a member of release 0.5.0 expects it. As the successor, it would accept nothing
    /// that is passed on.
    fn announce_again(&mut self, replica: &StreamReplica, host: &mut impl Host) {
        let now = host.context().now.mono;
        if self.is_giving() && leads(replica) && now >= self.announced_at + HOLD_TIMEOUT / 2 {
            self.announced_at = now;
            self.send_to_members(replica, self.begin_step(), host);
        }
    }

    /// Returns when [`Self::review`] is due without an input.
    pub(crate) fn next_deadline(&self, now: Moment) -> Option<Moment> {
        if self.awaits_confirmation() {
            return Some(now + (now.since(self.since) / 2).clamp(CONFIRMATION_POLL_MIN, POLL_MAX));
        }
        let quiet = self.confirmed.map(|confirmed| confirmed + GRACE).filter(|quiet| *quiet > now);
        (self.stage != Stage::Ended).then(|| quiet.unwrap_or(self.until.min(now + POLL_MAX)))
    }

    /// Whether this stage waits for a successor that can be elected, and does not serve yet.
    fn is_electing(&self, replica: &StreamReplica, host: &mut impl Host) -> bool {
        let lacks_successor = self.stage == Stage::Expecting || (self.stage == Stage::Giving && self.partner.is_none());
        let Some(group) = replica.group().filter(|_| lacks_successor) else { return false };
        let now = host.context().now.mono;
        let servers = host.servers();
        let has_old_leader = group.term() == self.of.1 && group.leader().is_some();
        !has_old_leader
            && self.next_entry.is_none_or(|index| group.applied_index() < index)
            && group.membership().has_quorum(|it| it.server == servers.server() || servers.is_live(it.server, now))
    }

    fn awaits_confirmation(&self) -> bool {
        self.confirmed.is_none() && matches!(self.stage, Stage::Giving | Stage::Joining | Stage::Leaving)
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

    fn end(&mut self, replica: &StreamReplica, host: &mut impl Host) {
        if matches!(self.stage, Stage::Expecting | Stage::Ended) {
            return self.enter(Stage::Ended, host);
        }
        if !leads(replica) {
            host.perform(Effect::Unsubscribe);
            if self.backlog.is_cut || !self.backlog.is_empty() || (self.is_giving() && self.stage != Stage::Leaving) {
                tracing::warn!(
                    "JetStream stream '{}' could not finish a change of leader, and turns away the messages that still wait",
                    replica.label()
                );
            }
        }
        host.perform(Effect::Share(Sharing::End));
        self.send_to_members(replica, HandOverStep::End, host);
        self.enter(Stage::Ended, host);
    }

    fn enter(&mut self, stage: Stage, host: &mut impl Host) {
        self.stage = stage;
        self.since = host.context().now.mono;
        self.until = self.since + HOLD_TIMEOUT;
        self.confirmed = None;
    }

    fn send_to_members(&self, replica: &StreamReplica, step: HandOverStep<'_>, host: &mut impl Host) {
        let own = host.servers().server();
        let others = members(replica).filter(|server| *server != own && Some(*server) != self.partner);
        for to in others.chain(self.partner) {
            send(to, HandOverMessage { token: self.token, step }, host);
        }
    }
}

fn send(to: ServerId, message: HandOverMessage<'_>, host: &mut impl Host) {
    if let Some(bytes) = message.encode() {
        host.perform(Effect::Raft(HostEffect::Control(to, Lane::Log, bytes.into())));
    }
}

fn has_flow_control(host: &impl Host) -> bool {
    host.metadata().is_some_and(|it| it.level() >= HandOverMessage::FLOW_CONTROL_LEVEL)
}

fn leads(replica: &StreamReplica) -> bool {
    replica.role() == ReplicaRole::Leading
}

fn leadership(group: &RaftGroup) -> (GroupId, Term) {
    (group.identity().group, group.term())
}

fn members(replica: &StreamReplica) -> impl Iterator<Item = ServerId> {
    replica.group().into_iter().flat_map(|group| &group.membership().members).map(|member| member.server)
}
