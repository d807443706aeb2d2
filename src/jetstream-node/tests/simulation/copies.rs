//! Which servers get a copy of a message, and which of them take it while two leaders share the subjects of a stream.

use jetstream::InputKind;
use jetstream_node::{Intake, Sharing};
use raft_group::StreamId;

use crate::clients::ClientMessage;
use crate::owner::OwnerId;
use crate::server::Input;
use crate::world::{MS, World};

/// The longest way of a message to a server. Senders know all interest at once, so a change is confirmed after this time.
pub(crate) const WAY_MAX: u64 = 2 * MS;

/// What an owner has done about [`Sharing`].
#[derive(Default)]
pub(crate) struct Shared {
    pub(crate) is_active: bool,
    /// Its queue group, and whether it is the successor.
    member: Option<(u64, bool)>,
    pub(crate) changed_at: u64,
    /// A fence is the time at which it was raised, and a queue group is its token.
    intake: Intake<u64, u64>,
}

/// Messages on their way to one server.
#[derive(Debug)]
pub(crate) struct Copies {
    stream: StreamId,
    messages: Vec<ClientMessage>,
    routed_at: u64,
    is_from_peer: bool,
    /// The queue group in which the sender has chosen this server.
    chosen_in: Option<u64>,
}

impl Shared {
    pub(crate) fn apply(&mut self, step: Sharing, is_subscribed: bool, now: u64) {
        if let Some(next) = self.intake.after_step(step, is_subscribed, |token| token, || Some(now)) {
            self.intake = next;
        }
        self.is_active = step != Sharing::End;
        match step {
            Sharing::Join { token, is_successor } => {
                (self.member, self.changed_at) = (Some((token, is_successor)), now)
            }
            Sharing::Leave => (self.member, self.changed_at) = (None, now),
            Sharing::TakeNone | Sharing::TakeChosen(_) => {}
            Sharing::End => self.member = None,
        }
    }

    pub(crate) fn subscribe(&mut self, now: u64) {
        if let Some(next) = self.intake.after_subscribing(|| Some(now)) {
            self.intake = next;
        }
    }
}

impl World {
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

    /// Sends a copy to each of `receivers` and of the sharers. Those of a client with a fixed `entry` keep their order.
    pub(crate) fn send_copies(
        &mut self,
        stream: StreamId,
        (entry, mut receivers): (Option<usize>, Vec<usize>),
        messages: &[ClientMessage],
    ) {
        receivers.extend(self.sharers_of(stream));
        receivers.sort_unstable();
        receivers.dedup();
        let member = |slot: &usize| Some((*slot, self.servers[*slot].owner(stream)?.shared.member?));
        let members: Vec<_> = receivers.iter().filter_map(member).collect();
        let chosen = |token| {
            let group = members.iter().filter(|(_, (other, _))| *other == token);
            group.max_by_key(|(_, (_, is_successor))| *is_successor).map(|it| it.0)
        };
        for slot in receivers.into_iter().filter(|_| !messages.is_empty()) {
            self.count_attempts(stream, messages, 1);
            let delay = entry.map_or_else(|| self.between(100, WAY_MAX), |it| if it == slot { 10 } else { WAY_MAX });
            let chosen_in = members.iter().map(|(_, (token, _))| *token).find(|token| chosen(*token) == Some(slot));
            let is_from_peer = entry != Some(slot);
            let copies = Copies { stream, messages: messages.to_vec(), routed_at: self.now, is_from_peer, chosen_in };
            self.schedule_input(slot, delay, Input::Client(copies));
        }
    }

    pub(crate) fn take_copies(&mut self, slot: usize, copies: Copies) {
        let (Copies { stream, messages, routed_at, is_from_peer, chosen_in }, process) = (copies, self.process(slot));
        let Some(id) = process.running(stream).filter(|id| process.owners[id.0].has_interest()) else { return };
        let (intake, peer) = (&process.owners[id.0].shared.intake, is_from_peer.then_some(()));
        let (dropped, taken): (Vec<_>, Vec<_>) = messages.into_iter().partition(|message| {
            intake.is_for_other(message.kind, peer, |raised, ()| routed_at < *raised, |it| chosen_in == Some(*it))
        });
        if !dropped.is_empty() {
            self.count("copies for another leader");
            self.count_attempts(stream, &dropped, -1);
        }
        self.enqueue(slot, id, taken);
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
