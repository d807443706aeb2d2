//! [`Balancer`]: gives a server that returns its share of the stream leaders.
//!
//! Each server decides about the groups that it leads, from the leaders that all have announced. It does so only for a while
//! after another server has returned, or can lead again. So it moves no leader in a cluster whose servers stay healthy.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::Moment;
use jetstream_meta::ClusterMetadata;
use raft_group::{Incarnation, ServerId, ServerState, StreamId};

/// How often it looks whether its moves have ended.
const MOVE_PAUSE: Duration = Duration::from_millis(250);
/// A move that has given its stream no other leader after this time has failed.
const MOVE_MAX: Duration = Duration::from_secs(10);
/// How often, and for how long after the last move, refused moves are tried again. Their replicas may still be catching up.
const RETRY_PAUSE: Duration = Duration::from_secs(2);
const RETRY_SPAN: Duration = Duration::from_mins(10);
/// For how long a server with its share keeps looking. The moves of the others can end here, also those meant for a third server.
const SETTLE_SPAN: Duration = Duration::from_secs(10);
/// Moves that one server begins together.
const MOVES_MAX: usize = 32;

/// Decides when and where this server hands leaderships over.
#[derive(Debug, Default)]
pub struct Balancer {
    /// The servers that have been willing to lead.
    servers: BTreeMap<ServerId, Candidate>,
    rounds: Option<Rounds>,
    /// The streams of the last moves, until they have another leader.
    moving: BTreeSet<StreamId>,
    /// The servers that were being drained at the last review.
    drained: BTreeSet<ServerId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Candidate {
    /// Its process when it was last willing to lead.
    incarnation: Incarnation,
    is_willing: bool,
}

#[derive(Clone, Copy, Debug)]
struct Rounds {
    next: Moment,
    /// The first round, or the last one that has begun a move.
    since: Moment,
}

/// A server as this one knows it from its server heartbeats.
#[derive(Clone, Copy, Debug)]
pub struct KnownServer<'a> {
    id: ServerId,
    /// A new disk does not change it.
    name: &'a str,
    incarnation: Incarnation,
    /// Whether it is live, and does not avoid leadership.
    is_willing: bool,
    is_draining: bool,
}

impl<'a> KnownServer<'a> {
    pub fn of(state: &'a ServerState, is_live: bool) -> Self {
        Self {
            id: state.id,
            name: &state.name,
            incarnation: state.incarnation,
            is_willing: is_live && !state.avoids_leadership,
            is_draining: state.is_draining,
        }
    }
}

/// A replicated stream that has a leader.
#[derive(Clone, Copy, Debug)]
struct LedGroup<'a> {
    stream: StreamId,
    leader: ServerId,
    /// The servers that could lead it.
    voters: &'a [ServerId],
}

impl Balancer {
    /// Takes all servers, also `own`, and runs a round if one is due. Returns whether the caller must review again soon, and not only
    /// when a server changes.
    ///
    /// `delay` is how long a server that returns waits for leaders. `begin` starts a move, and returns whether it has.
    pub fn review(
        &mut self,
        (own, now, delay): (ServerId, Moment, Duration),
        (servers, metadata): (&[KnownServer<'_>], &ClusterMetadata),
        leader_of: impl Fn(StreamId) -> Option<ServerId>,
        begin: impl FnMut(StreamId, ServerId) -> bool,
    ) -> bool {
        // A server with a new disk has a new ID. It has returned when the metadata gives it the replicas of the old one.
        let is_replacing =
            |it: &&KnownServer<'_>| metadata.servers().any(|old| old.id != it.id && old.info.name == it.name);
        let (replacing, willing): (Vec<&KnownServer<'_>>, Vec<_>) =
            servers.iter().filter(|it| it.is_willing).partition(is_replacing);
        let willing = willing.iter().map(|it| (it.id, it.incarnation)).collect();
        let draining = servers.iter().filter(|it| it.is_draining).map(|it| it.id).collect();
        let drained = std::mem::replace(&mut self.drained, draining);
        let has_replicas = |server| metadata.streams().any(|it| !it.is_standalone && it.assignment.wants(server));
        self.handle_servers(&willing, |server| drained.contains(&server), has_replicas, now, delay);
        if self.next_deadline().is_some_and(|due| due <= now) {
            let groups = metadata.streams().filter_map(|record| {
                Some(LedGroup { stream: record.id, leader: leader_of(record.id)?, voters: &record.assignment.voters })
            });
            self.run(own, now, &groups.collect::<Vec<_>>(), begin);
        }
        self.next_deadline().is_some() || !replacing.is_empty()
    }

    /// Takes the servers that are live and willing to lead. A server that returns gets leaders after `delay`, in which a rolling
    /// restart may continue, or at once if `was_drained` and has kept running. A delay of zero turns balancing off.
    ///
    /// A server that this process sees for the first time returns if it `has_replicas`, as after a restart of all servers.
    fn handle_servers(
        &mut self,
        willing: &BTreeMap<ServerId, Incarnation>,
        was_drained: impl Fn(ServerId) -> bool,
        has_replicas: impl Fn(ServerId) -> bool,
        now: Moment,
        delay: Duration,
    ) {
        for (server, candidate) in &mut self.servers {
            candidate.is_willing &= willing.contains_key(server);
        }
        for (&server, &incarnation) in willing {
            let candidate = Candidate { incarnation, is_willing: true };
            let before = self.servers.insert(server, candidate);
            let has_returned = before.map_or_else(|| has_replicas(server), |before| before != candidate);
            if has_returned && !delay.is_zero() {
                let has_kept_running = before.is_some_and(|before| before.incarnation == incarnation);
                let first = if has_kept_running && was_drained(server) { now } else { now + delay };
                self.rounds = Some(Rounds { next: first, since: first });
                self.moving.clear();
            }
        }
    }

    /// Returns when [`Self::run`] is due.
    fn next_deadline(&self) -> Option<Moment> {
        self.rounds.map(|rounds| rounds.next)
    }

    /// Proposes moves from `own` to servers that lead at least two streams less. `begin` returns whether it has begun one.
    fn run(
        &mut self,
        own: ServerId,
        now: Moment,
        groups: &[LedGroup<'_>],
        mut begin: impl FnMut(StreamId, ServerId) -> bool,
    ) {
        let Some(Rounds { since, .. }) = self.rounds.take_if(|rounds| rounds.next <= now) else { return };
        for group in groups.iter().filter(|group| group.leader != own) {
            self.moving.remove(&group.stream);
        }
        // A move takes seconds under load. Until it ends, its goal seems to lack leaders, and would get more with each round.
        if !self.moving.is_empty() && now < since + MOVE_MAX {
            self.rounds = Some(Rounds { next: now + MOVE_PAUSE, since });
            return;
        }
        self.moving.clear();
        let willing = self.servers.iter().filter(|(_, candidate)| candidate.is_willing);
        let mut counts: BTreeMap<ServerId, usize> = willing.map(|(server, _)| (*server, 0)).collect();
        for group in groups {
            if let Some(count) = counts.get_mut(&group.leader) {
                *count += 1;
            }
        }
        let Some(led) = counts.remove(&own) else { return };
        let mut moves = 0;
        let mut is_uneven = false;
        // All other servers may give to the same one at this moment, so each move counts for all of them.
        let givers = counts.len();
        for group in groups.iter().filter(|group| group.leader == own) {
            let fewest = group.voters.iter().filter_map(|server| Some((*counts.get(server)?, *server))).min();
            if let Some((count, server)) = fewest.filter(|(count, _)| count + 2 <= led - moves && moves < MOVES_MAX) {
                is_uneven = true;
                if begin(group.stream, server) {
                    counts.insert(server, count + givers);
                    self.moving.insert(group.stream);
                    moves += 1;
                }
            }
        }
        let span = if is_uneven { RETRY_SPAN } else { SETTLE_SPAN };
        if moves > 0 {
            self.rounds = Some(Rounds { next: now + MOVE_PAUSE, since: now });
        } else if now < since + span {
            self.rounds = Some(Rounds { next: now + RETRY_PAUSE, since });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DELAY: Duration = Duration::from_secs(30);
    const VOTERS: [ServerId; 3] = [ServerId(0), ServerId(1), ServerId(2)];

    /// Returns a balancer that has seen these incarnations of the last server; `None` while that is absent.
    fn after(incarnations: &[Option<u64>], was_drained: bool, delay: Duration) -> Balancer {
        let mut balancer = Balancer::default();
        for last in incarnations {
            let willing = VOTERS.into_iter().zip([1, 1].into_iter().chain(*last).map(Incarnation)).collect();
            balancer.handle_servers(&willing, |_| was_drained, |_| false, Moment::default(), delay);
        }
        balancer
    }

    #[test]
    fn only_a_return_starts_it() {
        let (start, returned) = (Moment::default(), [Some(1), None, Some(1)]);
        assert_eq!(after(&[None, Some(1), Some(1), None], false, DELAY).next_deadline(), None);
        assert_eq!(after(&[Some(1), Some(2)], true, DELAY).next_deadline(), Some(start + DELAY));
        assert_eq!(after(&returned, false, DELAY).next_deadline(), Some(start + DELAY));
        assert_eq!(after(&returned, true, DELAY).next_deadline(), Some(start));
        assert_eq!(after(&returned, true, Duration::ZERO).next_deadline(), None);
    }

    #[test]
    fn a_server_with_its_share_passes_on_a_leader_that_has_missed_its_goal() {
        let mut balancer = after(&[Some(1), Some(2)], false, DELAY);
        let mut goals = Vec::new();
        for leaders in [[0, 1, 1], [0, 0, 1]] {
            let group = |(n, leader)| LedGroup { stream: StreamId(n), leader: ServerId(leader), voters: &VOTERS };
            let groups: Vec<_> = (0..).zip(leaders).map(group).collect();
            balancer.run(VOTERS[0], balancer.next_deadline().unwrap(), &groups, |_, to| {
                goals.push(to);
                true
            });
        }
        assert_eq!(goals, [VOTERS[2]]);
    }

    #[test]
    fn slow_moves_give_no_server_more_than_its_share() {
        let mut balancer = after(&[Some(1), Some(2)], false, DELAY);
        let group = |n| LedGroup { stream: StreamId(n), leader: ServerId((n >= 6).into()), voters: &VOTERS };
        let mut groups: Vec<_> = (0..10).map(group).collect();
        let mut under_way = BTreeMap::new();
        while let Some(now) = balancer.next_deadline() {
            for group in &mut groups {
                if let Some((to, _)) = under_way.get(&group.stream).filter(|(_, end)| *end <= now) {
                    group.leader = *to;
                }
            }
            balancer.run(VOTERS[0], now, &groups, |stream, to| {
                let is_new = !under_way.contains_key(&stream);
                under_way.entry(stream).or_insert((to, now + Duration::from_secs(3)));
                is_new
            });
        }
        assert_eq!(VOTERS.map(|server| groups.iter().filter(|group| group.leader == server).count()), [3, 4, 3]);
    }

    #[test]
    fn servers_that_decide_at_the_same_time_reach_even_shares_and_stop() {
        for (first, all) in [(1, 1), (3, 3), (5, 9), (150, 300), (290, 300)] {
            let group = |n| LedGroup { stream: StreamId(n), leader: ServerId((n >= first).into()), voters: &VOTERS };
            let mut groups: Vec<_> = (0..all).map(group).collect();
            let mut balancers = [(); 2].map(|()| after(&[Some(1), Some(2)], false, DELAY));
            while let Some(now) = balancers.iter().filter_map(Balancer::next_deadline).min() {
                let seen = groups.clone();
                for (balancer, own) in balancers.iter_mut().zip(VOTERS) {
                    balancer.run(own, now, &seen, |stream, to| {
                        groups.iter_mut().filter(|it| it.stream == stream).for_each(|it| it.leader = to);
                        true
                    });
                }
            }
            let counts = VOTERS.map(|server| groups.iter().filter(|group| group.leader == server).count() as u64);
            assert!(counts.iter().all(|count| count.abs_diff(all / 3) <= 1), "{counts:?}");
        }
    }
}
