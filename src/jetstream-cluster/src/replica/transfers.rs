//! Connects a replica with its [`StoreSync`](crate::store_sync::StoreSync): catch-up, comparison and repair.

use clock::Moment;
use jetstream::Turn;
use raft_group::{Evidence, HostEffect, Liveness, Mark, Participant, Retention};

use super::contents::{Contents, is_damage};
use super::output::{Job, Work};
use super::{Replica, ReplicaOutput};
use crate::store_sync::{Context, SyncOutput};
use crate::{Applied, LocalFault};

impl Replica {
    /// Takes the next steps. The participant has no outputs left, and may have new ones afterwards. Returns whether anything
    /// has happened, so that another step of the replica is due.
    pub(super) fn sync_stores(&mut self, servers: &Liveness, now: Moment) -> bool {
        if self.marks.take_erased() {
            self.outputs.push_back(ReplicaOutput::EraseLog);
        }
        let is_related = self.participant.as_ref().is_some_and(Participant::has_earlier_state);
        let Some(group) = self.participant.as_mut().and_then(|participant| participant.group_mut()) else {
            self.sync.pause();
            return false;
        };
        let (mut outputs, turn) = (Vec::new(), raft_group::Turn { now, servers });
        let (settings, home, applied) = (&self.settings.sync, &self.home, self.contents.applied_mut());
        let holders = &self.spec.assignment.holders;
        self.sync.advance(&mut Context {
            settings,
            home,
            holders,
            is_related,
            level: self.spec.level,
            group,
            applied,
            turn,
            outputs: &mut outputs,
        });
        let (has_happened, mut has_diverged) = (!outputs.is_empty(), false);
        for output in outputs {
            match output {
                SyncOutput::Note(to, lane, bytes) => {
                    self.outputs.push_back(ReplicaOutput::Host(HostEffect::Note(to, lane, bytes)))
                }
                SyncOutput::Work(work) => self.outputs.push_back(ReplicaOutput::Work(Work(Job::Sync(Box::new(work))))),
                SyncOutput::CheckDue => {
                    let is_open = !self.is_ending() && self.group().is_some_and(|group| !group.is_handing_over());
                    self.contents.leading().filter(|_| is_open).into_iter().for_each(|leading| leading.leader.check());
                }
                SyncOutput::MarkDue => self.marks.want_anew(),
                SyncOutput::UpkeepDue => self.upkeep.ask(&mut self.outputs),
                SyncOutput::SlowingFor(server) => self.outputs.push_back(ReplicaOutput::SlowingFor(server)),
                SyncOutput::Diverged => has_diverged = true,
                // Reads have failed meanwhile, and a new leader reopens the consumers. Without a successor it continues.
                SyncOutput::Repaired => _ = self.step_down(servers, now, |_| true),
            }
        }
        if let Some(participant) = self.participant.as_mut().filter(|_| has_diverged) {
            participant.handle_doubt(Evidence::StateDiffers);
        }
        has_happened
    }

    /// Opens the store of a replica that has not joined its group yet, when another replica asks it for damaged messages. It may
    /// have the only good copy, if the group has begun again from the damaged one.
    pub(super) fn open_for_repair(&mut self, turn: &mut Turn<'_>) -> Result<(), LocalFault> {
        let Some(participant) = self.participant.as_mut().filter(|it| self.sync.is_asked() && it.has_earlier_state())
        else {
            return Ok(());
        };
        let is_marked = matches!(self.contents, Contents::Marked(_));
        let opened = match self.contents {
            // Blocks that do not fit the mark are no reason to withhold the others.
            Contents::Marked(_) => self.contents.open(&self.home, &self.spec.config, turn).map(drop),
            Contents::Empty | Contents::Unmarked | Contents::Following(_) | Contents::Leading(_) | Contents::Ended => {
                self.contents.open_known(&self.home, &self.spec.config)
            }
        };
        match opened {
            Ok(()) => participant.apply_committed(),
            Err(fault) if is_marked && is_damage(&fault) => self.contents = Contents::find(&self.home, &[])?,
            Err(fault) => return Err(fault),
        }
        Ok(())
    }

    /// Replaces the contents by those that were fetched.
    pub(super) fn install(&mut self, mark: Mark, turn: &mut Turn<'_>) -> Result<(), LocalFault> {
        self.resign(true, turn);
        let erasures = self.applied().map_or(0, Applied::cleared_erasures);
        self.contents = Contents::Unmarked;
        let applied = self.sync.install(&self.home, &mark)?;
        let (state, label) = (applied.store().state(), self.label());
        tracing::info!(
            "JetStream stream '{label}' has caught up with its leader: {} messages up to sequence {}",
            state.msgs,
            state.last_seq
        );
        self.marks.reset(Some(mark));
        if applied.cleared_erasures() != erasures {
            // The log that the installation compacts may have those messages.
            self.marks.want(Retention::Nothing);
            self.marks.note_erased();
        }
        self.contents = Contents::Following(Box::new(applied));
        self.note_applied(0, turn.now.mono)
    }

    /// Whether damaged messages are being repaired. A leader delivers nothing meanwhile.
    pub(super) fn lacks_messages(&self) -> bool {
        self.applied().is_some_and(|applied| !applied.is_exact())
    }
}
