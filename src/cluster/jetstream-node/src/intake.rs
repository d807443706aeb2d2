//! [`Intake`]: which copies of a message a stream takes on this server.
//!
//! A message goes to every server that has announced interest in its subject. Around a change of leader that can be two servers, and
//! both could store their copy. So each drops the copies that are meant for the other.
//!
//! | state | takes | entered by |
//! |---|---|---|
//! | `All` | every copy | the start, and a fence that has no connection to guard |
//! | `Fenced` | all but the publishes that other servers have routed before the fence, unless the queue group has chosen it | subscribing, and [`Sharing::End`] |
//! | `Chosen` | those for which the queue group of a hand-over chooses it | [`Sharing::TakeChosen`] |
//! | `Nothing` | none | [`Sharing::TakeNone`] |
//!
//! The fence guards only the last connection on a message's way, and no gateway. If a gateway, or a route inside the hub of a
//! leafnode, stalls during a change of leader, a message can arrive after its publisher has repeated it. Only a message ID then
//! keeps the stream from storing both.

use jetstream::InputKind;

use crate::host::Sharing;

/// The rule for one stream. The caller provides a fence `F`, which knows the messages that were routed before it was raised, and a
/// queue group `Q`.
#[derive(Debug)]
pub struct Intake<F, Q> {
    taken: Taken<F, Q>,
    is_shared: bool,
}

#[derive(Debug)]
enum Taken<F, Q> {
    All,
    Fenced(F, Option<Q>),
    Chosen(Q),
    Nothing,
}

impl<F, Q> Default for Intake<F, Q> {
    fn default() -> Self {
        Self { taken: Taken::All, is_shared: false }
    }
}

impl<F, Q: Clone> Intake<F, Q> {
    /// Whether it can drop messages of this server's own clients. Otherwise the caller need not ask about those.
    pub fn is_shared(&self) -> bool {
        self.is_shared
    }

    /// Returns the rule for a stream that announces its subjects now; `None` if it stays, because a hand-over decides.
    pub fn after_subscribing(&self, raise_fence: impl FnOnce() -> Option<F>) -> Option<Self> {
        (!self.is_shared).then(|| Self::fenced(raise_fence(), None))
    }

    /// Returns the rule after a step of a hand-over; `None` if it stays. `queue` returns the group with a token.
    ///
    /// The caller leaves the group only after [`Sharing::End`] has raised the fence, so that the fence precedes all that is routed
    /// without the group.
    pub fn after_step(
        &self,
        step: Sharing,
        is_subscribed: bool,
        queue: impl FnOnce(u64) -> Q,
        raise_fence: impl FnOnce() -> Option<F>,
    ) -> Option<Self> {
        let (taken, is_shared) = match (step, &self.taken) {
            (Sharing::Join { .. } | Sharing::Leave | Sharing::Yield, _)
            | (Sharing::End, Taken::All | Taken::Fenced(..)) => return None,
            (Sharing::TakeNone, _) => (Taken::Nothing, true),
            (Sharing::TakeChosen(token), _) => (Taken::Chosen(queue(token)), true),
            (Sharing::End, Taken::Chosen(queue)) if is_subscribed => {
                return Some(Self::fenced(raise_fence(), Some(queue.clone())));
            }
            (Sharing::End, Taken::Nothing) if is_subscribed => return Some(Self::fenced(raise_fence(), None)),
            // A thread may still deliver a copy to the subscriptions that have just ended.
            (Sharing::End, Taken::Chosen(queue)) => (Taken::Chosen(queue.clone()), false),
            (Sharing::End, Taken::Nothing) => (Taken::Nothing, false),
        };
        Some(Self { taken, is_shared })
    }

    fn fenced(fence: Option<F>, queue: Option<Q>) -> Self {
        Self { taken: fence.map_or(Taken::All, |fence| Taken::Fenced(fence, queue)), is_shared: false }
    }

    /// Whether a message is meant for another leader, which may store it or have stored it. `peer` is the server that has sent it.
    #[inline]
    pub fn is_for_other<P>(
        &self,
        kind: InputKind,
        peer: Option<P>,
        stops: impl FnOnce(&F, P) -> bool,
        chooses: impl FnOnce(&Q) -> bool,
    ) -> bool {
        let follows_interest = matches!(kind, InputKind::Publish | InputKind::Ack | InputKind::FlowReply);
        if !follows_interest || (peer.is_none() && !self.is_shared) {
            return false;
        }
        match &self.taken {
            Taken::All => false,
            Taken::Fenced(fence, queue) => {
                kind == InputKind::Publish
                    && peer.is_some_and(|peer| stops(fence, peer))
                    && !queue.as_ref().is_some_and(chooses)
            }
            Taken::Chosen(queue) => !chooses(queue),
            Taken::Nothing => true,
        }
    }
}
