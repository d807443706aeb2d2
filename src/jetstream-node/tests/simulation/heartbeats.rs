//! What a server does with the items of other servers, and its server heartbeats.

use std::sync::Arc;

use bytes::Bytes;
use jetstream_meta::Routes;
use raft_group::{
    HEARTBEAT_INTERVAL, HostInput, Item, LeaderEligibility, LinkKind, RaftLog, ServerChange, ServerHeartbeat, ServerId,
    ServerStats,
};

use crate::server::Process;
use crate::world::World;

impl World {
    pub(crate) fn tell(&mut self, slot: usize, change: Option<ServerChange>) {
        if let Some(change) = change {
            self.log_line(format_args!("s{slot} {change:?}"));
            self.pass_all(slot, || HostInput::Server(change));
        }
    }

    pub(crate) fn greet(&mut self, slot: usize, other: usize) {
        let (own, id) = (self.servers[slot].id, self.servers[other].id);
        self.heartbeat(slot, other);
        let leaders = self.process(slot).leaders.of(own);
        self.send(slot, id, Item::Leaders(leaders));
        self.tell(slot, Some(ServerChange::Connected(id)));
        self.add_direct_carrier(slot, other);
        self.report_routes(slot);
    }

    pub(crate) fn report_routes(&mut self, slot: usize) {
        let is_missing = |other: &usize| *other != slot && !self.links[slot][*other].is_connected;
        let missing = self.neighbours(slot).filter(is_missing).map(|other| format!("s{other}"));
        // A hub counts as missing for good, so that its leafnodes never begin a cluster.
        let missing = missing.chain(self.is_leafnode(slot).then(|| "the hub".to_owned())).collect();
        let direct = self.neighbours(slot).filter(|other| self.links[slot][*other].is_connected);
        let relayed = self.servers[slot].process.iter().flat_map(|process| process.relay.linked());
        let routes = Routes { linked: direct.map(|it| self.servers[it].id).chain(relayed).collect(), missing };
        self.with_meta(slot, |meta, _| meta.handle_routes(routes));
    }

    pub(crate) fn heartbeat(&mut self, slot: usize, to: usize) {
        let (server, other) = (&self.servers[slot], &self.servers[to]);
        if let (Some(own), Some(its)) = (&server.process, &other.process) {
            let revision = own.metadata.as_ref().map_or(0, |metadata| metadata.revision());
            let avoids_leadership = own.liveness.avoids_leadership(server.id);
            let stats = ServerStats {
                eligibility: LeaderEligibility { avoids_leadership, lacks_space: false },
                usage: Some(Bytes::from_iter(revision.to_le_bytes())),
                ..ServerStats::default()
            };
            let heartbeat = own.liveness.heartbeat(
                other.id,
                its.log_trust.incarnation(),
                server.files.log.synced_position(),
                stats.encode(),
            );
            self.send(slot, other.id, Item::ServerHeartbeat(heartbeat));
        }
    }

    pub(crate) fn wake(&mut self, slot: usize) {
        let now = self.servers[slot].clock(self.now).mono;
        let process = self.process(slot);
        process.wake_due.take_if(|due| *due <= now);
        if now >= process.heartbeat_due {
            process.heartbeat_due = now + HEARTBEAT_INTERVAL;
            self.slots().filter(|other| *other != slot).for_each(|other| self.heartbeat(slot, other));
            self.review_relay(slot);
            self.balance(slot);
        }
        while let Some(change) = self.process(slot).liveness.handle_deadline(now) {
            self.tell(slot, Some(change));
        }
    }

    pub(crate) fn receive(&mut self, slot: usize, sender: ServerId, item: Item) {
        let now = self.servers[slot].clock(self.now).mono;
        self.oracle.heard.insert((slot, sender), self.now);
        if let Item::ServerHeartbeat(heartbeat) = &item {
            self.receive_heartbeat(slot, sender, heartbeat);
        }
        let change = self.process(slot).liveness.handle_traffic(sender, now);
        self.tell(slot, change);
        match item {
            Item::ServerHeartbeat(_) | Item::Hello(_) => {}
            Item::Control(None, control) => self.take_carried(slot, &control),
            Item::Leaders(leaders) => {
                self.process(slot).leaders.record(sender, &leaders);
                if self.profile.loses_resignations
                    && !leaders.is_complete
                    && leaders.groups.first().is_some_and(|it| !it.leads)
                {
                    return;
                }
                let leaders = Arc::new(leaders);
                self.pass_all(slot, || HostInput::Leaders(sender, leaders.clone()));
            }
            Item::Message(stream, message) => {
                self.oracle.record_received(self.servers[slot].id, stream, &message);
                self.pass(slot, stream, HostInput::Message(sender, message));
            }
            Item::Control(Some(stream), control) => self.pass(slot, stream, HostInput::Control(sender, control)),
            Item::Report(stream, report) => {
                self.with_meta(slot, |meta, context| meta.handle_recovery_report(context, stream, sender, report));
            }
        }
    }

    fn receive_heartbeat(&mut self, slot: usize, sender: ServerId, heartbeat: &ServerHeartbeat) {
        let Process { log_trust, liveness, revisions, incarnations, relay, .. } = self.process(slot);
        let ServerStats { eligibility, usage, .. } = ServerStats::decode(&heartbeat.stats).expect("our own");
        incarnations.insert(sender, heartbeat.incarnation);
        revisions.insert(sender, u64::from_le_bytes(*usage.unwrap_or_default().first_chunk().expect("our own")));
        let change = liveness.handle_heartbeat(sender, heartbeat);
        liveness.set_eligibility(sender, eligibility);
        let is_believed = relay.kinds.get(&sender) != Some(&LinkKind::Leafnode);
        match if is_believed { log_trust.handle_heartbeat(heartbeat) } else { Ok(false) } {
            Ok(false) => {}
            Ok(true) => self.pass_all(slot, || HostInput::EarlierLogsUntrusted),
            Err(_) => self.fail_log(slot),
        }
        self.tell(slot, change);
    }
}
