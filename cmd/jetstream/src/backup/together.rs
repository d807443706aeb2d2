//! [`Together`]: streams that are restored by one command, so that their sources continue where they were.
//!
//! A restored stream has a new identity, and a source of nats-server starts over when its origin has one. If both are
//! restored, the source would get every message twice. So its position loses the old identity. And because the two were saved at different moments, the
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
    /// Whether the existing stream is deleted first, see [`super::early_devices`].
    pub(super) replaces: bool,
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
            let source = link.source.index_name();
            // In another account, an unrelated stream can have the name.
            let is_doubted = link.source.external.is_some() && copy.has_read_another(&source, origin);
            let max = origin.last_seq.max(origin.last_saved_seq()) + if is_doubted { 0 } else { RAISE_MAX };
            if let Some(seq) = copy.position_in(&source, origin).filter(|seq| *seq <= max) {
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
            // Otherwise the identity decides: the source continues in the original, and starts over in a new stream.
            if !origin.exists || origin.restored_up_to().await? >= Some(*seq) {
                self.members[index].backup.adaptation.continue_source(&link.source.index_name());
            }
        }
        let Member { backup, invocation, replaces, .. } = &self.members[index];
        if *replaces && !how.dry_run {
            invocation.jetstream().await?.delete_stream(&backup.config.name).await?;
        }
        let messages = if *replaces && how.dry_run {
            backup.adaptation.survey.kept.msgs
        } else {
            backup.restore(how, invocation).await?
        };
        self.failed.pop();
        Ok(Some(messages))
    }
}

impl Member<'_> {
    /// Fails if the existing stream is only the beginning of its backup. nats-server keeps that after an interrupted restore.
    pub(super) async fn check_whole(&self) -> Result<(), CommandError> {
        let end = self.backup.adaptation.survey.kept.last_seq;
        let Some(seq) = self.restored_up_to().await?.filter(|seq| *seq < end && self.backup.config.mirror.is_none())
        else {
            return Ok(());
        };
        let text = format!("an earlier restore has ended at sequence {seq} of {end}; delete the stream to repeat it");
        Err(CommandError::message(CommandErrorKind::Failed, text))
    }

    /// Returns the last sequence of the existing stream if that comes from a restore: it has messages older than itself.
    async fn restored_up_to(&self) -> Result<Option<u64>, CommandError> {
        let info = self.invocation.jetstream().await?.stream(&self.backup.config.name).await?;
        Ok((info.state.messages > 0 && info.state.first_ts < info.created).then_some(info.state.last_seq))
    }
}
