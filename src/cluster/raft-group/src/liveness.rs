//! Which servers are silent or offline. Server heartbeats between servers replace the heartbeats of idle groups.
//!
//! | A server is | while its silence is below | It decides |
//! |---|---|---|
//! | *heard* | [`HEARD_MAX`], in elapsed time | who may respond to clients, and who may succeed a leader |
//! | *live* | [`SILENCE_MAX`], in the time that this process has run | who leads. A server that is not live is *offline* |
//!
//! A server that is live but not heard is *silent*. Virtual machines and networks pause for seconds in ordinary operation, and a
//! leader that is replaced loses the messages that wait for it. So silence only makes messages and requests wait. Evidence that
//! a server has ended makes it offline at once.
//!
//! A silence can last much longer than the outage that has caused it. Before Linux 6.15, TCP retransmits after 1, 3, 7 and 15 times
//! its timeout, which is 0.25 s at a round trip of 50 ms. An outage of 2.5 s swallows the first three, so the link stays silent for:
//!
//! | | up to |
//! |---|---|
//! | the time until the next server heartbeat | 0.2 s |
//! | the probe for a lost tail, after which the timeout begins | 0.25 s |
//! | 15 timeouts | 3.75 s |
//! | the kernel's timers, which may be late by an eighth | 0.47 s |
//!
//! That is 4.67 s, and a silent leader must have a successor after 4.5 s. No one limit meets both. But a new connection works as
//! soon as the outage is over, so a server that responds on one gets [`STUCK_LINK_MAX`].

use std::time::Duration;

use bytes::Bytes;
use clock::Moment;

use crate::ids::{Incarnation, ServerId};
use crate::message::ServerHeartbeat;

/// How often a server sends a server heartbeat to each other server.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(200);

/// A server from which nothing has arrived for this long is silent.
pub const HEARD_MAX: Duration = Duration::from_secs(1);

/// After this long, it is offline. The official clients wait for 5 s.
pub const SILENCE_MAX: Duration = Duration::from_secs(4);

/// The same if only its link seems to be stuck. TCP's pauses double, so whatever its timeout is, a link that has had an outage of
/// 2.5 s resumes within a little more than twice that time.
const STUCK_LINK_MAX: Duration = Duration::from_secs(6);

/// A round of server heartbeats that takes longer counts only for this long. The rest was a pause of this process, and what
/// the other servers have sent meanwhile is still unread.
pub(crate) const ROUND_MAX: Duration = HEARTBEAT_INTERVAL.saturating_mul(2);

/// What a server allows for each of many elections at once, and for all together.
const ELECTION_COST: Duration = Duration::from_micros(400);
const ELECTIONS_MAX: Duration = Duration::from_secs(10);

/// The syncs that a response can wait for: a write that is under way and its own, of which each takes five if it begins a new file.
const SYNCS_OF_RESPONSE: u32 = 10;
const DISK_ALLOWANCE_MAX: Duration = Duration::from_secs(30);

/// The time and the liveness of the servers, for one call.
#[derive(Clone, Copy, Debug)]
pub struct RaftContext<'a> {
    /// The time. It must not go back.
    pub now: Moment,
    pub servers: &'a Liveness,
}

impl RaftContext<'_> {
    pub(crate) fn is_live(&self, server: ServerId) -> bool {
        self.servers.is_live(server)
    }

    pub(crate) fn is_heard(&self, server: ServerId) -> bool {
        self.servers.is_heard(server, self.now)
    }
}

/// An event about a server, for all local peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerChange {
    /// It has been silent for too long, or refuses connections.
    Offline(ServerId),
    /// It has a new incarnation number.
    Restarted(ServerId),
    /// It is no longer offline, or has a new connection. Messages may have been lost.
    Connected(ServerId),
    /// It is heard again after a silence in which it stayed live.
    Heard(ServerId),
    /// Appends to it were dropped, because too many bytes wait for it.
    Congested(ServerId),
}

/// What this server has heard from the others.
#[derive(Clone, Debug)]
pub struct Liveness {
    server: ServerId,
    incarnation: Incarnation,
    started: Moment,
    /// Up to when the silences are counted.
    counted: Moment,
    eligibility: LeaderEligibility,
    sync_latency: Duration,
    elections_end: Moment,
    /// See [`Self::returns`].
    returns: u64,
    /// Ordered by ID.
    others: Vec<Other>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Other {
    server: ServerId,
    /// Incarnation and synced position in its last server heartbeat.
    current: (Incarnation, u64),
    /// The same pair for an earlier incarnation, see [`Other::for_next_incarnation`].
    earlier: Option<(Incarnation, u64)>,
    /// Whether the position has risen in the current incarnation.
    has_written: bool,
    /// `None` while it is offline.
    heard: Option<Moment>,
    /// How much of the time since then has counted towards [`SILENCE_MAX`].
    silence: Duration,
    /// Whether [`STUCK_LINK_MAX`] applies instead, until it is heard again.
    is_link_suspected: bool,
    /// When it was last heard before it last fell silent or went offline.
    lost: Option<Moment>,
    /// See [`Liveness::last_return`].
    last_return: u64,
    /// When its last silence ended, if it stayed live.
    resumed: Option<Moment>,
    eligibility: LeaderEligibility,
    sync_latency: Duration,
    /// See [`ServerStats::free_bytes`](crate::ServerStats::free_bytes).
    free_bytes: Option<u64>,
}

impl Other {
    /// Returns what its next incarnation must compare with its log.
    ///
    /// One that has started on an old image writes nothing before it has recorded that. If it ends first, the next one needs the
    /// same evidence.
    fn for_next_incarnation(&self) -> (Incarnation, u64) {
        let is_unrecorded = |(_, position): &(Incarnation, u64)| !self.has_written && *position > self.current.1;
        self.earlier.filter(is_unrecorded).unwrap_or(self.current)
    }

    /// Returns how much more silence makes it offline.
    fn silence_left(&self) -> Duration {
        let limit = if self.is_link_suspected { STUCK_LINK_MAX } else { SILENCE_MAX };
        limit.saturating_sub(self.silence)
    }

    /// Takes the server for offline. Returns whether it was not before.
    fn lose(&mut self) -> bool {
        self.lost = self.heard.or(self.lost);
        self.heard.take().is_some()
    }
}

/// How well a server can take part in groups.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeaderEligibility {
    /// It should lead no group.
    pub avoids_leadership: bool,
    /// Its disk is almost full.
    pub lacks_space: bool,
    /// It has no space for any message, not even for a delete marker.
    pub is_full: bool,
    /// Its disk is close to its reserve, and it is about to free much of it. Publishers wait for that.
    pub awaits_rewrites: bool,
}

impl Liveness {
    /// Begins with no other server.
    pub fn new(server: ServerId, incarnation: Incarnation, now: Moment) -> Self {
        Self {
            server,
            incarnation,
            started: now,
            counted: now,
            eligibility: LeaderEligibility::default(),
            sync_latency: Duration::ZERO,
            elections_end: Moment::default(),
            returns: 0,
            others: Vec::new(),
        }
    }

    /// Takes the number of groups of this server that an offline one has led.
    ///
    /// With thousands, each message of their elections waits for seconds behind the others. Timers that are meant for one group
    /// would take that for losses: they would repeat requests and start second candidates, and so double the work. Until the
    /// elections should be over, a group therefore has one campaign, and an idle one does not begin to tick.
    pub(crate) fn expect_elections(&mut self, groups: usize, now: Moment) {
        let time = ELECTION_COST.saturating_mul(u32::try_from(groups).unwrap_or(u32::MAX));
        self.elections_end = (self.elections_end.max(now) + time).min(now + ELECTIONS_MAX);
    }

    pub(crate) fn elections_end(&self) -> Moment {
        self.elections_end
    }

    /// Returns the ID of this server.
    pub fn server(&self) -> ServerId {
        self.server
    }

    /// Returns the number of this incarnation.
    pub fn incarnation(&self) -> Incarnation {
        self.incarnation
    }

    /// Returns how many known servers have a lower ID than this one.
    pub fn rank(&self) -> usize {
        self.others.iter().filter(|other| other.server < self.server).count()
    }

    /// Whether `server` is this one, or is not offline.
    pub fn is_live(&self, server: ServerId) -> bool {
        server == self.server || self.other(server).is_some_and(|other| other.heard.is_some())
    }

    /// Whether `server` is this one, or was heard within the last second. A pause of this process counts as silence.
    pub fn is_heard(&self, server: ServerId, now: Moment) -> bool {
        server == self.server || self.other(server).and_then(|other| other.heard).is_some_and(|at| now < at + HEARD_MAX)
    }

    /// Whether any server is live but not heard, or was within the last second. TCP may resume later in the direction to it.
    pub fn has_silent_server(&self, now: Moment) -> bool {
        self.others.iter().any(|other| {
            other.heard.is_some_and(|at| now >= at + HEARD_MAX) || other.resumed.is_some_and(|at| now < at + HEARD_MAX)
        })
    }

    /// Returns when the next server falls silent, unless something arrives from it.
    pub fn next_silence(&self, now: Moment) -> Option<Moment> {
        self.others.iter().filter_map(|other| other.heard).map(|at| at + HEARD_MAX).filter(|at| now < *at).min()
    }

    /// Returns when `server` was last heard before its latest silence or absence, which may continue; `None` if it has had none.
    pub fn last_lost(&self, server: ServerId, now: Moment) -> Option<Moment> {
        let other = self.other(server)?;
        other.heard.filter(|at| now >= *at + HEARD_MAX).or(other.lost)
    }

    /// Returns how often a server that was not heard has been heard again. It orders such returns without a clock.
    pub fn returns(&self) -> u64 {
        self.returns
    }

    /// Returns [`Self::returns`] as of the last return of `server`; 0 for this one.
    pub(crate) fn last_return(&self, server: ServerId) -> u64 {
        self.other(server).map_or(0, |other| other.last_return)
    }

    /// Records the leader eligibility of this server, or of another one that has sent a server heartbeat.
    ///
    /// A server that avoids leadership campaigns only if no other has won within a second, since it may hold the only log that
    /// can win. The caller transfers the leaderships that it has or gains.
    pub fn set_eligibility(&mut self, server: ServerId, eligibility: LeaderEligibility) {
        if server == self.server {
            self.eligibility = eligibility;
        } else if let Some(other) = self.other_mut(server) {
            other.eligibility = eligibility;
        }
    }

    /// Records the space that messages may still take on the disk of another server.
    pub(crate) fn set_free_bytes(&mut self, server: ServerId, free_bytes: u64) {
        if let Some(other) = self.other_mut(server) {
            other.free_bytes = Some(free_bytes);
        }
    }

    /// Whether another server has reported less space than `bytes`.
    pub(crate) fn has_less_free(&self, server: ServerId, bytes: u64) -> bool {
        self.other(server).and_then(|other| other.free_bytes).is_some_and(|free_bytes| free_bytes < bytes)
    }

    /// Records how long the last sync of this or another server took, or the one under way; zero if its disk is idle.
    pub(crate) fn set_sync_latency(&mut self, server: ServerId, latency: Duration) {
        if server == self.server {
            self.sync_latency = latency;
        } else if let Some(other) = self.other_mut(server) {
            other.sync_latency = latency;
        }
    }

    /// Returns how much longer than usual a change of leader waits for this or another server, because of its disk.
    ///
    /// If all disks take seconds for a sync, fixed timeouts would end each attempt before its votes are written, and the messages
    /// that wait for the next leader would be lost. A server whose disk hangs, or is much slower than the others, avoids
    /// leadership, and gets no allowance.
    pub fn disk_allowance(&self, server: ServerId, now: Moment) -> Duration {
        if self.avoids_leadership(server) { Duration::ZERO } else { self.allowance_if_needed(server, now) }
    }

    /// The same for a server that no other can replace: one without which there is no quorum, or the receiver of a transfer.
    pub fn allowance_if_needed(&self, server: ServerId, now: Moment) -> Duration {
        let latency = if server == self.server {
            self.sync_latency
        } else {
            self.other(server).map(|it| it.sync_latency).unwrap_or_default()
        };
        if !self.is_heard(server, now) {
            return Duration::ZERO;
        }
        disk::sync_allowance(latency, SYNCS_OF_RESPONSE).min(DISK_ALLOWANCE_MAX)
    }

    /// Whether this or another server should lead no group.
    pub fn avoids_leadership(&self, server: ServerId) -> bool {
        self.eligibility(server).avoids_leadership
    }

    /// Whether the disk of this or another server is almost full.
    pub fn lacks_space(&self, server: ServerId) -> bool {
        self.eligibility(server).lacks_space
    }

    /// Whether this or another server has no space for any message.
    pub(crate) fn is_full(&self, server: ServerId) -> bool {
        self.eligibility(server).is_full
    }

    /// Whether publishers wait for this or another server to free space.
    pub(crate) fn awaits_rewrites(&self, server: ServerId) -> bool {
        self.eligibility(server).awaits_rewrites
    }

    fn eligibility(&self, server: ServerId) -> LeaderEligibility {
        if server == self.server {
            self.eligibility
        } else {
            self.other(server).map(|it| it.eligibility).unwrap_or_default()
        }
    }

    /// Whether groups may start: each of `expected` other servers has sent a server heartbeat, or has had a second to do so.
    ///
    /// Only their server heartbeats can show that this server's disk was restored from an image.
    pub fn may_start_groups(&self, expected: usize, now: Moment) -> bool {
        self.others.len() >= expected || now >= self.started + HEARD_MAX
    }

    /// Returns the server heartbeat for `to`, which has this `incarnation` according to the handshake of the
    /// connection.
    pub fn heartbeat(
        &self,
        to: ServerId,
        incarnation: Incarnation,
        synced_position: u64,
        stats: Bytes,
    ) -> ServerHeartbeat {
        let remembered = self.other(to).and_then(|other| {
            if other.current.0 == incarnation { other.earlier } else { Some(other.for_next_incarnation()) }
        });
        ServerHeartbeat { incarnation: self.incarnation, synced_position, remembered, stats }
    }

    /// Records a server heartbeat. The caller then treats it as any other item, with [`Self::handle_traffic`].
    pub fn handle_heartbeat(&mut self, from: ServerId, heartbeat: &ServerHeartbeat) -> Option<ServerChange> {
        let current = (heartbeat.incarnation, heartbeat.synced_position);
        let other = match self.others.binary_search_by_key(&from, |other| other.server) {
            Ok(at) => &mut self.others[at],
            Err(at) => {
                self.others.insert(at, Other { server: from, current, ..Other::default() });
                return None;
            }
        };
        if heartbeat.incarnation == other.current.0 {
            other.has_written |= current > other.current;
            other.current = other.current.max(current);
            return None;
        }
        // A lower number is a restart too: from an image of the disk, with a clock that is behind.
        other.earlier = Some(other.for_next_incarnation());
        other.current = current;
        other.has_written = false;
        other.lose();
        Some(ServerChange::Restarted(from))
    }

    /// Whether a connection is with the latest known incarnation of its server. The caller drops the items of any
    /// other.
    pub fn is_current(&self, from: ServerId, incarnation: Incarnation) -> bool {
        self.other(from).is_some_and(|other| other.current.0 == incarnation)
    }

    /// Records that bytes have arrived, before their items are handled.
    pub fn handle_traffic(&mut self, from: ServerId, now: Moment) -> Option<ServerChange> {
        let was_live = self.is_live(from);
        let was_heard = self.is_heard(from, now);
        let lost = self.last_lost(from, now);
        let next_return = self.returns + 1;
        let other = self.other_mut(from)?;
        other.lost = lost;
        other.heard = Some(now);
        other.silence = Duration::ZERO;
        other.is_link_suspected = false;
        if was_heard {
            return None;
        }
        other.last_return = next_return;
        other.resumed = was_live.then_some(now);
        self.returns = next_return;
        Some(if was_live { ServerChange::Heard(from) } else { ServerChange::Connected(from) })
    }

    /// Blames the link for the silence of a server since it was last heard, and so gives TCP the time to resume.
    pub(crate) fn suspect_link(&mut self, server: ServerId) {
        if let Some(other) = self.other_mut(server) {
            other.is_link_suspected = true;
        }
    }

    /// Records that the connection to a server has closed and that it refuses a new one.
    pub fn handle_refused(&mut self, server: ServerId) -> Option<ServerChange> {
        self.other_mut(server)?.lose().then_some(ServerChange::Offline(server))
    }

    /// Returns the next server that has been silent for too long. The caller repeats this until it returns `None`, and does so
    /// in each round of server heartbeats.
    pub fn handle_deadline(&mut self, now: Moment) -> Option<ServerChange> {
        let counted = std::mem::replace(&mut self.counted, now);
        for other in &mut self.others {
            if let Some(heard) = other.heard {
                other.silence += now.since(heard.max(counted)).min(ROUND_MAX);
            }
        }
        let other = self.others.iter_mut().find(|other| other.heard.is_some() && other.silence_left().is_zero())?;
        other.lose();
        Some(ServerChange::Offline(other.server))
    }

    /// Returns when the next server is offline at the earliest, unless something arrives from it.
    pub fn next_deadline(&self) -> Option<Moment> {
        let end_of = |other: &Other| Some(other.heard?.max(self.counted) + other.silence_left());
        self.others.iter().filter_map(end_of).min()
    }

    /// Forgets a server that was removed from the cluster.
    pub fn forget(&mut self, server: ServerId) {
        self.others.retain(|other| other.server != server);
    }

    fn other(&self, server: ServerId) -> Option<&Other> {
        self.others.binary_search_by_key(&server, |other| other.server).ok().map(|at| &self.others[at])
    }

    fn other_mut(&mut self, server: ServerId) -> Option<&mut Other> {
        self.others.binary_search_by_key(&server, |other| other.server).ok().map(|at| &mut self.others[at])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_image_is_remembered_until_its_server_writes_again() {
        let mut liveness = Liveness::new(ServerId(1), Incarnation(1), Moment::default());
        let mut hear = |incarnation, synced_position| {
            let incarnation = Incarnation(incarnation);
            let sent = |liveness: &Liveness| liveness.heartbeat(ServerId(2), incarnation, 0, Bytes::new()).remembered;
            let before = sent(&liveness);
            let heartbeat = ServerHeartbeat { incarnation, synced_position, remembered: None, stats: Bytes::new() };
            liveness.handle_heartbeat(ServerId(2), &heartbeat);
            assert_eq!(sent(&liveness), before, "the order of the first heartbeats does not matter");
            before.map(|(incarnation, position)| (incarnation.0, position))
        };
        assert_eq!(hear(5, 100), None);
        assert_eq!([hear(6, 40), hear(7, 40), hear(7, 41)], [Some((5, 100)); 3]);
        assert_eq!(hear(8, 41), Some((7, 41)));
    }
}
