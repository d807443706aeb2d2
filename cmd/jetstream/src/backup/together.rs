//! [`Together`]: streams that are restored by one command, so that their sources continue where they were.
//!
//! A restored stream has a new identity, and a source starts over when its origin has one. That is right if only the origin
//! is restored, which may then use sequences again that the source has passed. If both are restored, the source would get
//! every message twice. So its position loses the old identity. And because the two were saved at different moments, the
//! origin's last sequence is raised to that position, or the source would skip new messages.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;

use super::order::{self, InAccount, Link};
use super::restorable::Restorable;
use super::restore::HowArgs;

/// A position that is further ahead of its origin is none of that stream, and must not use up its sequences.
const RAISE_MAX: u64 = 1 << 36;

pub(super) struct Member<'a> {
    /// Any name for its account and domain.
    pub(super) account: &'a str,
    pub(super) invocation: &'a Invocation,
    pub(super) backup: Restorable,
    /// Whether it is skipped because the stream exists.
    pub(super) exists: bool,
}

pub(super) struct Together<'a> {
    pub(super) members: Vec<Member<'a>>,
    /// The indexes of the members, in the order in which to restore them.
    pub(super) order: Vec<usize>,
    /// Sources with their positions in other members.
    positions: Vec<(Link, u64)>,
    failed: Vec<usize>,
}

impl<'a> Together<'a> {
    pub(super) fn new(mut members: Vec<Member<'a>>) -> Self {
        let streams: Vec<InAccount<'_>> = members.iter().map(|it| (it.account, &it.backup.config)).collect();
        let order = order::for_restore(&streams);
        let links = order::links(&streams);
        let mut positions = Vec::new();
        let mut reached: Vec<u64> = members.iter().map(|it| it.backup.adaptation.last_seq).collect();
        let (mirrors, sources): (Vec<Link>, Vec<Link>) = links.into_iter().partition(|link| link.is_mirror);
        for link in sources {
            let [copy, origin] = [link.copy, link.origin].map(|index| &members[index].backup.adaptation);
            let position = copy.position_in(&link.source.index_name(), origin);
            if let Some(seq) = position.filter(|seq| seq.saturating_sub(origin.last_seq) <= RAISE_MAX) {
                reached[link.origin] = reached[link.origin].max(seq);
                positions.push((link, seq));
            }
        }
        // A mirror has the sequences of its origin. It would skip those to which it is raised, so it passes them on.
        for link in order.iter().rev().flat_map(|index| mirrors.iter().filter(move |link| link.copy == *index)) {
            // Only the name says that a stream of another account is the origin.
            let is_guessed = members[link.copy].account != members[link.origin].account;
            let max = if is_guessed { members[link.origin].backup.adaptation.last_saved_seq() } else { u64::MAX };
            reached[link.origin] = reached[link.origin].max(reached[link.copy].min(max));
        }
        for (member, seq) in members.iter_mut().zip(reached).filter(|(it, _)| it.backup.config.mirror.is_none()) {
            member.backup.adaptation.raise_last_seq(seq);
        }
        Self { members, order, positions, failed: Vec::new() }
    }

    /// Restores a member, and returns the number of its messages; `None` if it exists.
    pub(super) async fn restore(&mut self, index: usize, how: &HowArgs) -> Result<Option<u64>, CommandError> {
        if self.members[index].exists {
            return Ok(None);
        }
        self.failed.push(index);
        for (link, seq) in self.positions.iter().filter(|(link, _)| link.copy == index) {
            let origin = &self.members[link.origin];
            if self.failed.contains(&link.origin) {
                // Its source would start over once the origin follows.
                let text = format!("its origin {} was not restored; continue with --resume", origin.backup.config.name);
                return Err(CommandError::message(CommandErrorKind::Failed, text));
            }
            if !origin.exists || was_restored(origin, *seq).await? {
                self.members[index].backup.adaptation.continue_source(&link.source.index_name());
            }
        }
        let Member { backup, invocation, .. } = &self.members[index];
        let messages = backup.restore(how, invocation).await?;
        self.failed.pop();
        Ok(Some(messages))
    }
}

/// Whether an existing origin comes from an interrupted run of this command: it has messages that are older than itself.
///
/// Otherwise the identity decides. The source continues in the original, and starts over in a stream that is new.
async fn was_restored(origin: &Member<'_>, position: u64) -> Result<bool, CommandError> {
    let info = origin.invocation.jetstream().await?.stream(&origin.backup.config.name).await?;
    Ok(info.state.messages > 0 && info.state.first_ts < info.created && info.state.last_seq >= position)
}
