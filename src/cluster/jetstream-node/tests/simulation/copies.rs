//! Which servers get a copy of a message, and which of them take it while two leaders share the subjects of a stream.

use std::collections::BTreeMap;
use std::time::Duration;

use jetstream::InputKind;
use jetstream_node::{Intake, Sharing, Unconfirmed};
use raft_group::StreamId;

use crate::clients::ClientMessage;
use crate::owner::OwnerId;
use crate::routes::{Interest, Line};
use crate::server::{Input, Task};
use crate::world::World;

pub(crate) const ABORTS: &str = "ends of aborted hand-overs";

/// What an owner has done about [`Sharing`].
#[derive(Default)]
pub(crate) struct Shared {
    pub(crate) is_active: bool,
    /// Its queue group, and whether it is the successor.
    member: Option<(u64, bool)>,
    /// The servers that have not confirmed the last change of that.
    pings: BTreeMap<usize, OpenPing>,
    /// The queue group in which it chooses itself.
    chooses_itself_in: Option<u64>,
    /// A fence is the number of a PING to each server, and a queue group is its token.
    intake: Intake<Fence, u64>,
}

type Fence = BTreeMap<usize, u64>;

struct OpenPing {
    number: u64,
    is_second: bool,
}

/// Messages on their way to one server.
#[derive(Debug)]
pub(crate) struct Copies {
    stream: StreamId,
    messages: Vec<ClientMessage>,
    /// The queue group in which the sender has chosen this server.
    chosen_in: Option<u64>,
}

impl Shared {
    fn interest(&self, is_subscribed: bool) -> Interest {
        Interest { is_subscribed, member: self.member }
    }
}

impl World {
    pub(crate) fn set_subscribed(&mut self, slot: usize, id: OwnerId, is_subscribed: bool) {
        if std::mem::replace(&mut self.owner(slot, id).is_subscribed, is_subscribed) == is_subscribed {
            return;
        }
        if is_subscribed {
            let intake = std::mem::take(&mut self.owner(slot, id).shared.intake);
            let next = intake.after_subscribing(|| Some(self.ping_all(slot)));
            self.owner(slot, id).shared.intake = next.unwrap_or(intake);
        }
        self.announce_interest(slot, id);
    }

    pub(crate) fn share(&mut self, slot: usize, id: OwnerId, step: Sharing) {
        if step == Sharing::End && self.owner(slot, id).shared.is_active {
            let is_complete = self.is_hand_over_complete(slot, id);
            self.count(if is_complete { "ends of complete hand-overs" } else { ABORTS });
        }
        let owner = self.owner(slot, id);
        let (intake, is_subscribed) = (std::mem::take(&mut owner.shared.intake), owner.is_subscribed);
        let next = intake.after_step(step, is_subscribed, |token| token, || Some(self.ping_all(slot)));
        let shared = &mut self.owner(slot, id).shared;
        shared.intake = next.unwrap_or(intake);
        shared.is_active = step != Sharing::End;
        match step {
            Sharing::Join { token, .. } => shared.chooses_itself_in = Some(token),
            Sharing::Yield | Sharing::End => shared.chooses_itself_in = None,
            Sharing::Leave | Sharing::TakeNone | Sharing::TakeChosen(_) => {}
        }
        shared.member = match step {
            Sharing::Join { token, is_successor } => Some((token, is_successor)),
            Sharing::Leave | Sharing::End => None,
            Sharing::Yield | Sharing::TakeNone | Sharing::TakeChosen(_) => return,
        };
        self.announce_interest(slot, id);
        let mut pings = if step == Sharing::End { Fence::new() } else { self.ping_all(slot) };
        pings.retain(|other, _| self.servers[*other].process.is_some());
        let pings = pings.into_iter().map(|(other, number)| (other, OpenPing { number, is_second: false }));
        self.owner(slot, id).shared.pings = pings.collect();
    }

    /// A route that is behind keeps carrying other traffic, so only one that is cut is silent.
    pub(crate) fn unconfirmed(&self, slot: usize, id: OwnerId) -> Vec<Unconfirmed> {
        let shared = &self.servers[slot].process.as_ref().expect("the server runs").owners[id.0].shared;
        let since = |time: u64| Duration::from_micros(self.now - time);
        let describe = |(other, ping): (&usize, &OpenPing)| Unconfirmed {
            name: format!("s{other}"),
            server: Some(self.servers[*other].id),
            knows_change: ping.is_second,
            is_hub: false,
            silence: self.routes[*other][slot].cut_since.map(since).unwrap_or_default(),
        };
        shared.pings.iter().map(describe).collect()
    }

    /// Whether an owner that ends its hand-over is the old leader and has waited for all third servers, or the successor and the last.
    fn is_hand_over_complete(&self, slot: usize, id: OwnerId) -> bool {
        let owner = &self.servers[slot].process.as_ref().expect("the server runs").owners[id.0];
        let others: Vec<_> = self.sharers_of(owner.record.id).into_iter().filter(|other| *other != slot).collect();
        match owner.shared.member {
            Some((_, is_successor)) => is_successor && others.is_empty(),
            None => !owner.is_subscribed && owner.shared.pings.keys().all(|other| others.contains(other)),
        }
    }

    fn ping_all(&mut self, slot: usize) -> Fence {
        self.slots().filter(|other| *other != slot).map(|other| (other, self.ping(slot, other))).collect()
    }

    fn announce_interest(&mut self, slot: usize, id: OwnerId) {
        let owner = self.owner(slot, id);
        let (stream, interest) = (owner.record.id, owner.shared.interest(owner.is_subscribed));
        for other in self.slots().filter(|other| *other != slot) {
            self.send_line(slot, other, Line::Interest(stream, interest));
        }
    }

    /// Lets the owners of a server see that `other` has answered a PING, or has closed its route.
    pub(crate) fn take_pong(&mut self, slot: usize, other: usize) {
        let (answered, is_closed) = (self.routes[slot][other].answered, self.servers[other].process.is_none());
        for id in self.running_owners(slot) {
            let pings = &mut self.owner(slot, id).shared.pings;
            let Some(ping) = pings.get(&other).filter(|ping| ping.number <= answered) else { continue };
            if ping.is_second || is_closed {
                pings.remove(&other);
            } else {
                let number = self.ping(slot, other);
                self.owner(slot, id).shared.pings.insert(other, OpenPing { number, is_second: true });
            }
            self.set_timer(slot, Task::Owner(id), 0);
        }
    }

    /// Returns the servers that share the subjects of a stream.
    pub(crate) fn sharers_of(&self, stream: StreamId) -> Vec<usize> {
        let shares =
            |slot: &usize| self.servers[*slot].owner(stream).is_some_and(|it| it.shared.is_active && it.has_interest());
        self.slots().filter(shares).collect()
    }

    /// Checks that an old leader has ended its hand-over if it knows that its successor has been replaced too.
    pub(crate) fn check_sharing(&mut self, slot: usize, id: OwnerId) {
        let (has_crashed, owner) = (self.has_crashed(slot), self.owner(slot, id));
        // The oracle does not follow the leadership of an obsolete owner, so one that leads would count as an old leader.
        let has_resigned = owner.epoch.is_none() && !owner.is_obsolete;
        let is_giving = owner.shared.is_active && owner.is_subscribed && has_resigned && !has_crashed;
        if let Some(group) = owner.runner.replica().and_then(|it| it.local_peer()?.group()).filter(|_| is_giving) {
            let later = group.term_after(owner.last_epoch.1).and_then(|next| group.term_after(next));
            assert!(later.is_none(), "an old leader shares its subjects with a later one than its successor");
        }
    }

    /// Sends a copy to each of `receivers` and of the sharers, if the server of the client knows its interest. Those of a client
    /// with a fixed `entry` keep their order.
    pub(crate) fn send_copies(
        &mut self,
        stream: StreamId,
        (entry, mut receivers): (Option<usize>, Vec<usize>),
        messages: &[ClientMessage],
    ) {
        let running: Vec<_> = self.slots().filter(|slot| self.servers[*slot].is_running()).collect();
        let Some(entry) = entry.or_else(|| self.pick(running)).filter(|_| !messages.is_empty()) else { return };
        let known = |slot: usize| {
            let own = || self.servers[slot].owner(stream).map(|it| it.shared.interest(it.is_subscribed));
            if slot == entry { own() } else { self.routes[slot][entry].interest.get(&stream).copied() }
        };
        let known: Vec<Interest> = self.slots().map(|slot| known(slot).unwrap_or_default()).collect();
        let own_choice = self.servers[entry].owner(stream).and_then(|it| it.shared.chooses_itself_in);
        receivers.extend(self.sharers_of(stream));
        for slot in self.slots().filter(|slot| receivers.contains(slot) && known[*slot].is_subscribed) {
            self.count_attempts(stream, messages, 1);
            let has_successor = |token| known.iter().any(|it| it.member == Some((token, true)));
            let chosen = known[slot].member.filter(|(token, is_successor)| *is_successor || !has_successor(*token));
            let chosen_in = match own_choice {
                Some(token) if slot == entry => Some(token),
                Some(_) | None => chosen.map(|(token, _)| token).filter(|token| own_choice != Some(*token)),
            };
            let copies = Copies { stream, messages: messages.to_vec(), chosen_in };
            if slot == entry {
                self.take_copies(slot, None, copies);
                self.schedule_input(slot, 10, Input::Client);
            } else {
                self.send_line(entry, slot, Line::Copies(copies));
            }
        }
    }

    /// Takes the copies that `peer` or an own client has sent. Returns how many messages then wait; 0 if it has taken none.
    pub(crate) fn take_copies(&mut self, slot: usize, peer: Option<usize>, copies: Copies) -> usize {
        let Copies { stream, messages, chosen_in } = copies;
        let process = self.servers[slot].process.as_ref().expect("the server runs");
        let Some(id) = process.running(stream).filter(|id| process.owners[id.0].has_interest()) else { return 0 };
        let intake = &process.owners[id.0].shared.intake;
        let stops = |fence: &Fence, peer: usize| self.routes[slot][peer].answered < fence[&peer];
        let (dropped, taken): (Vec<_>, Vec<_>) = messages
            .into_iter()
            .partition(|message| intake.is_for_other(message.kind, peer, stops, |it| chosen_in == Some(*it)));
        if !dropped.is_empty() {
            self.count("copies for another leader");
            self.count_attempts(stream, &dropped, -1);
        }
        if taken.is_empty() { 0 } else { self.enqueue(slot, id, taken) }
    }

    fn count_attempts(&mut self, stream: StreamId, messages: &[ClientMessage], more: i64) {
        let history = self.history(stream);
        for message in messages.iter().filter(|message| message.kind == InputKind::Publish) {
            let number = history.number_of(message.payload.as_bytes());
            let attempts = &mut history.publishes[number].attempts;
            *attempts = attempts.saturating_add_signed(more);
        }
    }
}
