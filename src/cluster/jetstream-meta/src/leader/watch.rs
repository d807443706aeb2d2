//! [`Watch`]: what the meta leader does without a request.
//!
//! It scans all servers and streams periodically, so no event can be missed and a new leader needs nothing from the one
//! before. The pause between two scans grows with the number of streams.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use raft_group::ServerId;

use super::Effect;
use super::candidates::{Candidates, Verdict};
use super::draft::Draft;
use crate::change::Change;
use crate::message::MetaMessage;
use crate::planner::{Context, Planner, label};
use crate::record::{Phase, ServerRecord, StreamRecord};

const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(10);
const PAUSE_PER_STREAM: Duration = Duration::from_micros(400);

/// The time from a server event to the next scan, in which most groups elect a leader.
const AFTER_NEWS: Duration = Duration::from_millis(250);

/// A restore whose server is offline for this long is abandoned.
const RESTORE_SILENCE_MAX: Duration = Duration::from_secs(10);

const FORGET_PAUSE: Duration = Duration::from_secs(10);

/// Evidence of deletions is kept for this long, and for at most this many streams. Without it, files become orphans.
const DROPPED_AGE_MAX: Duration = Duration::from_secs(30 * 24 * 3600);
const DROPPED_MAX: usize = 200_000;

pub(super) struct Watch {
    pub(super) due: Moment,
    forget_due: Moment,
    /// Servers that are offline, since this leader noticed.
    offline: BTreeMap<ServerId, Moment>,
    /// Why live servers are not admitted.
    pub(super) refused: BTreeMap<ServerId, String>,
    pub(super) candidates: Candidates,
}

impl Watch {
    pub(super) fn new(now: Moment) -> Self {
        Self {
            due: now,
            forget_due: now + FORGET_PAUSE,
            offline: Default::default(),
            refused: Default::default(),
            candidates: Default::default(),
        }
    }

    pub(super) fn handle_news(&mut self, now: Moment) {
        self.due = self.due.min(now + AFTER_NEWS);
    }

    /// Raises a level that is too low, admits the servers that want to join, and chooses the voters.
    pub(super) fn review_servers(&mut self, draft: &mut Draft, context: Context<'_>, effects: &mut VecDeque<Effect>) {
        let cluster = draft.metadata.head.cluster;
        let now = context.turn.now.mono;
        let is_offline = |server: &ServerId| !context.turn.is_live(*server);
        let offline = draft.metadata.servers().map(|server| server.id).filter(is_offline);
        self.offline = offline.map(|server| (server, self.offline.get(&server).copied().unwrap_or(now))).collect();
        let before = std::mem::take(&mut self.refused);
        let lost = self.offline_for(context.settings.tuning.lost_after, now);
        // A seed server that has lost its disk cannot know of this cluster, and may have begun one of its own.
        for (server, hello) in context.peers.iter() {
            let is_its_place = |it: &ServerRecord| it.id == server || is_offline(&it.id);
            if hello.cluster.as_ref().is_some_and(|its| its.id != cluster && its.has_metadata)
                && draft.metadata.servers().any(|it| it.info.name == hello.info.name && is_its_place(it))
            {
                effects.push_back(Effect::Control(server, MetaMessage::claim(&hello.info.name, cluster)));
            }
        }
        draft.decide(context, |planner| {
            planner.raise_to_required_level();
            for (server, hello) in context.peers.iter().filter(|(server, _)| !is_offline(server)) {
                if hello.cluster.as_ref().is_none_or(|its| its.id != cluster) || planner.metadata.has_removed(server) {
                    continue;
                }
                let (control, reason) = match self.candidates.verdict(&planner.metadata, context, server) {
                    Verdict::Open => continue,
                    Verdict::Cleared => match planner.admit_server(server, hello) {
                        Ok(()) => continue,
                        Err(reason) => (MetaMessage::Refused(reason.clone()), reason),
                    },
                    Verdict::Collides(reason) => (MetaMessage::Collides(reason.clone()), reason),
                };
                if before.get(&server) != Some(&reason) {
                    tracing::error!("JetStream cluster refuses a server: {reason}");
                }
                effects.push_back(Effect::Control(server, control));
                self.refused.insert(server, reason);
            }
            planner.review_servers(&lost);
        });
    }

    /// Repairs what needs no quorum recovery, and returns the streams that need one.
    ///
    /// `members`: the servers that the meta group may still depend on.
    pub(super) fn review_streams(
        &mut self,
        draft: &mut Draft,
        context: Context<'_>,
        members: Option<&[ServerId]>,
    ) -> Vec<Arc<StreamRecord>> {
        let metadata = draft.metadata.clone();
        let now = context.turn.now.mono;
        let streams = u32::try_from(metadata.stream_count()).unwrap_or(u32::MAX);
        self.due = now + PAUSE_PER_STREAM.saturating_mul(streams).clamp(PAUSE_MIN, PAUSE_MAX);
        let lost = self.offline_for(context.settings.tuning.lost_after, now);
        let silent = self.offline_for(RESTORE_SILENCE_MAX, now);
        // A server that leaves is dropped only when neither the meta group nor a stream depends on it. It then switches
        // JetStream off, which would otherwise take a vote or a replica away before its successor has caught up.
        let mut unneeded: BTreeSet<_> = metadata.servers().filter(|it| it.is_leaving).map(|server| server.id).collect();
        unneeded.retain(|server| members.is_some_and(|members| !members.contains(server)));
        let mut leads = BTreeMap::new();
        let mut leaderless = Vec::new();
        draft.decide(context, |planner| {
            for record in metadata.streams() {
                unneeded.retain(|server| !record.assignment.servers_with_data.contains(server));
                let leader = if record.is_standalone { None } else { context.turn.observations.leader(record.id) };
                if let Some(leader) = leader {
                    *leads.entry(leader).or_default() += 1;
                }
                let bootstrap_server = record.assignment.bootstrap_server;
                match record.phase {
                    Phase::Restoring => {
                        let has_restarted = context
                            .peers
                            .hello(bootstrap_server.server)
                            .is_some_and(|it| it.incarnation != bootstrap_server.incarnation);
                        if has_restarted
                            || silent.contains(&bootstrap_server.server)
                            || metadata.server(bootstrap_server.server).is_none()
                        {
                            tracing::warn!("JetStream cluster abandons the restore of stream {}", label(record));
                            planner.drop_stream(record);
                        }
                    }
                    Phase::Bootstrapping { is_empty }
                        if leader.is_none() && planner.replace_bootstrap_server(record, is_empty) => {}
                    Phase::Closing => leaderless.push(record.clone()),
                    _ if leader.is_none() && !record.is_standalone => leaderless.push(record.clone()),
                    Phase::Bootstrapping { .. } => {}
                    Phase::Running if record.assignment.voters.len() < record.replicas() => planner.refill(record),
                    Phase::Running if lost.is_empty() || record.is_standalone || record.assignment.is_complete() => {}
                    Phase::Running => planner.evict_lost(record, &lost),
                }
            }
            for server in unneeded {
                tracing::info!("JetStream cluster has removed server {}", metadata.name_of(server));
                planner.change(Change::DropServer { server, is_removed: true });
            }
        });
        draft.leads = leads;
        leaderless
    }

    /// Forgets old deletions, if that is due.
    pub(super) fn review_slowly(&mut self, draft: &mut Draft, context: Context<'_>) {
        let now = context.turn.now;
        if now.mono < self.forget_due {
            return;
        }
        self.forget_due = now.mono + FORGET_PAUSE;
        draft.decide(context, |planner: &mut Planner<'_>| {
            let metadata = planner.metadata.clone();
            let surplus = metadata.all_dropped().len().saturating_sub(DROPPED_MAX);
            // They are ordered by creation, so an expired one may wait for a stream that was deleted after it.
            let is_old = |at: usize, time| at < surplus || now.wall.since(time) > DROPPED_AGE_MAX;
            for (_, dropped) in metadata.all_dropped().enumerate().take_while(|(at, dropped)| is_old(*at, dropped.time))
            {
                planner.change(Change::Forget(dropped.id));
            }
        });
    }

    fn offline_for(&self, span: Duration, now: Moment) -> Vec<ServerId> {
        self.offline.iter().filter(|(_, since)| now >= **since + span).map(|(server, _)| *server).collect()
    }
}
