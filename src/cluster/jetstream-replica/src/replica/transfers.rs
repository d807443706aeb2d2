//! Connects a replica with its [`StoreSync`](crate::store_sync::StoreSync): catch-up, comparison and repair.

use clock::Moment;
use jetstream::StreamContext;
use jetstream_api::StorageType;
use raft_group::{HostEffect, Liveness, LocalPeer, RaftSnapshot, Retention};
use store::DiskRoom;

use super::contents::{Contents, is_damage};
use super::output::{Job, Work};
use super::{ReplicaOutput, StreamReplica};
use crate::applied::GroupPoint;
use crate::store_sync::{Context, SyncOutput};
use crate::{Applied, LocalFault};

impl StreamReplica {
    /// Takes the next steps. The local peer has no outputs left, and may have new ones afterwards. Returns whether anything
    /// has happened, so that another step of the replica is due.
    pub(super) fn sync_stores(&mut self, servers: &Liveness, disk_room: DiskRoom, now: Moment) -> bool {
        if let Some(urgency) = self.snapshots.take_erased() {
            self.outputs.push_back(ReplicaOutput::EraseLog(urgency));
        }
        let is_related = self.local_peer.as_ref().is_some_and(LocalPeer::has_earlier_state);
        let unapplied = |it: &LocalPeer| Some(GroupPoint { group: it.store_group(), point: it.last_unapplied()? });
        let last_committed = self.local_peer.as_ref().and_then(unapplied).or_else(|| self.contents.last_entry());
        let Some(group) = self.local_peer.as_mut().and_then(|local_peer| local_peer.group_mut()) else {
            self.sync.pause();
            return false;
        };
        let is_in_files = self.spec.config.storage == StorageType::File;
        let disk_room = if is_in_files { disk_room } else { DiskRoom::UNLIMITED };
        let mut outputs = Vec::new();
        let turn = raft_group::RaftContext { now, servers };
        let settings = &self.settings.sync;
        let files = &self.files;
        let applied = self.contents.applied_mut();
        let servers_with_data = &self.spec.assignment.servers_with_data;
        self.sync.advance(&mut Context {
            settings,
            files,
            servers_with_data,
            is_related,
            last_committed,
            disk_room,
            group,
            applied,
            turn,
            outputs: &mut outputs,
        });
        let has_happened = !outputs.is_empty();
        let mut divergence = None;
        for output in outputs {
            match output {
                SyncOutput::Control(to, lane, bytes) => {
                    self.outputs.push_back(ReplicaOutput::Host(HostEffect::Control(to, lane, bytes)))
                }
                SyncOutput::Work(work) => self.outputs.push_back(ReplicaOutput::Work(Work(Job::Sync(Box::new(work))))),
                SyncOutput::CheckDue => {
                    let is_open = !self.is_ending() && self.group().is_some_and(|group| !group.is_handing_over());
                    if let Some(leader) = self.contents.leader().filter(|_| is_open) {
                        leader.check();
                    }
                }
                SyncOutput::SnapshotDue => self.snapshots.want_again(),
                SyncOutput::MaintenanceDue => self.maintenance.ask(&mut self.outputs),
                SyncOutput::SlowingFor(server) => self.outputs.push_back(ReplicaOutput::SlowingFor(server)),
                SyncOutput::Diverged(cause) => divergence = Some(cause),
                // Reads have failed meanwhile, and a new leader reopens the consumers. Without a successor it continues.
                SyncOutput::Repaired => _ = self.step_down(servers, now, |_| true),
            }
        }
        if let Some((local_peer, cause)) = self.local_peer.as_mut().zip(divergence) {
            local_peer.handle_data_loss(cause);
        }
        has_happened
    }

    /// Opens the store of a replica that has not joined its group yet, when another replica asks it for damaged
    /// messages. It may have the only good copy, if the group was bootstrapped again from the damaged one.
    pub(super) fn open_for_repair(&mut self, turn: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        let Some(local_peer) = self.local_peer.as_mut().filter(|it| self.sync.is_asked() && it.has_earlier_state())
        else {
            return Ok(());
        };
        let is_snapshotted = matches!(self.contents, Contents::WithSnapshot(_));
        let opened = match self.contents {
            // Blocks that do not fit the snapshot are no reason to withhold the others.
            Contents::WithSnapshot(_) => self.contents.open(&self.files, &self.spec.config, turn).map(drop),
            Contents::Empty
            | Contents::WithoutSnapshot
            | Contents::Following(_)
            | Contents::Leading(_)
            | Contents::Ended => self.contents.open_known(&self.files, &self.spec.config),
        };
        match opened {
            Ok(()) => local_peer.apply_committed(),
            Err(fault) if is_snapshotted && is_damage(&fault) => self.contents = Contents::find(&self.files, &[])?,
            Err(fault) => return Err(fault),
        }
        Ok(())
    }

    /// Replaces the contents by those that were fetched.
    pub(super) fn install(&mut self, snapshot: RaftSnapshot, turn: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        self.resign(true, turn);
        let erasures = self.applied().map_or(0, Applied::cleared_erasures);
        self.contents = Contents::WithoutSnapshot;
        let applied = self.sync.install(&self.files, &snapshot)?;
        let state = applied.store().state();
        let label = self.label();
        tracing::info!(
            "JetStream stream '{label}' has caught up with its leader: {} messages up to sequence {}",
            state.msgs,
            state.last_seq
        );
        self.snapshots.reset(Some(snapshot));
        if applied.cleared_erasures() != erasures {
            // The log that the installation compacts may have those messages.
            self.snapshots.want(Retention::Nothing);
            self.snapshots.record_erased();
        }
        self.contents = Contents::Following(Box::new(applied));
        self.record_applied(0, turn.now.mono)
    }

    /// Whether damaged messages are being repaired. A leader delivers nothing meanwhile.
    pub(super) fn lacks_messages(&self) -> bool {
        self.applied().is_some_and(|applied| !applied.is_exact())
    }
}
