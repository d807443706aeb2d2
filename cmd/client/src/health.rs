//! The rules of health that several tools apply: `doctor`, `top`, `server check`, `audit analyze` and `stream check`.
//!
//! A function here decides, and each tool words the result. Thresholds are parameters where tools differ, because
//! `server check` and `audit` have those of the official tool. The rules that only `doctor` has are in [`crate::diagnosis`].

use std::time::Duration;

use jetstream_api::{ClusterInfo, ConsumerConfig, ConsumerInfo, PeerInfo, StreamConfig, StreamInfo, StreamState};
use monitor_api::{AccountInfo, Healthz};

use crate::check::{Bounds, CheckStatus, Limits};
use crate::survey::{PeerState, RaftMember, StreamReplica, number};

/// The share of a limit, in percent, from which it is nearly reached.
pub const LIMIT_PERCENT: u64 = 90;
/// A member that lacks more entries of its group's log is critical.
pub const LAG_ENTRIES_MAX: u64 = 1000;
/// So is one that lacks an entry that was committed longer ago.
const LAG_TIME_MAX: Duration = Duration::from_secs(5);
/// A certificate or JWT that expires within this time is a warning.
pub const EXPIRY_WARNING: Duration = Duration::from_secs(30 * 86_400);
/// A certificate or JWT that expires within this time is critical.
pub const EXPIRY_CRITICAL: Duration = Duration::from_secs(7 * 86_400);

/// Returns the used share of a limit, rounded down; `None` without a limit.
pub fn percent(used: u64, limit: i64) -> Option<u64> {
    let limit = u128::try_from(limit).ok().filter(|limit| *limit > 0)?;
    Some(u64::try_from(u128::from(used) * 100 / limit).unwrap_or(u64::MAX))
}

/// Whether a limit is nearly reached. One that is 0 or negative never is.
pub fn is_near_limit(used: u64, limit: i64) -> bool {
    percent(used, limit) >= Some(LIMIT_PERCENT)
}

/// Returns how much of its limit of messages or bytes a stream uses, whichever is more; `None` without a limit.
pub fn full_percent(config: &StreamConfig, state: &StreamState) -> Option<u64> {
    percent(state.messages, config.max_msgs).max(percent(state.bytes, config.max_bytes))
}

/// Whether so many messages wait for their acknowledgements that no others are delivered.
pub fn is_at_ack_limit(info: &ConsumerInfo) -> bool {
    let limit = info.config.as_ref().and_then(ConsumerConfig::ack_pending_max);
    limit.is_some_and(|limit| info.num_ack_pending >= limit as u64)
}

/// Returns a limit in the JWT of an account, such as `conn`; 0 without one.
pub fn jwt_limit(account: &AccountInfo, name: &str) -> u64 {
    let limits = account.claims.decoded_jwt.as_ref().and_then(|claims| claims.get("nats")?.get("limits"));
    limits.map_or(0, |limits| number(limits, name))
}

/// Whether a server reports that its own health check has failed.
pub fn has_failed(health: &Healthz) -> bool {
    !matches!(health.status.as_str(), "ok" | "")
}

/// Judges the time that is left of a certificate or JWT. One that has expired is critical, whatever the limits.
pub fn judge_expiry(left: Duration, limits: Limits) -> CheckStatus {
    if left.is_zero() { CheckStatus::Critical } else { limits.judge(left.as_secs_f64(), Bounds::AtLeast) }
}

/// Whether a replicated stream has no leader. A stream with one replica is led by the server that reports it.
pub fn is_leaderless(info: &StreamInfo) -> bool {
    info.config.num_replicas > 1 && info.cluster.as_ref().is_none_or(|cluster| cluster.leader.is_empty())
}

/// How far a member of a group may be behind its leader. A limit of 0 allows everything.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tolerance {
    /// Entries that it may lack, which is normal while clients write.
    pub lag_max: u64,
    /// For how long the leader may not have heard from it.
    pub silence_max: Duration,
}

/// The numbers of a stream's followers that have each problem. One follower can have several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TroubledFollowers {
    pub offline: usize,
    pub lagging: usize,
    pub silent: usize,
}

impl Tolerance {
    pub const fn is_lagging(self, lag: u64) -> bool {
        self.lag_max > 0 && lag > self.lag_max
    }

    pub fn is_silent(self, silence: Duration) -> bool {
        !self.silence_max.is_zero() && silence > self.silence_max
    }

    /// Judges the followers in the information of a stream.
    pub fn followers(self, cluster: &ClusterInfo) -> TroubledFollowers {
        let mut troubled = TroubledFollowers::default();
        for peer in &cluster.replicas {
            troubled.offline += usize::from(peer.offline);
            troubled.lagging += usize::from(self.is_lagging(peer.lag));
            troubled.silent += usize::from(self.is_silent(peer.active.to_duration()));
        }
        troubled
    }
}

/// What a survey knows about a member of a group.
#[derive(Clone, Copy, Debug)]
pub struct Member<'a> {
    state: PeerState,
    lag: u64,
    /// The time since the first entry that it lacks was committed.
    lag_ns: Option<u64>,
    condition: &'a str,
}

/// What is wrong with a member of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MemberTrouble<'a> {
    /// Its server does not respond.
    Offline,
    /// It lacks too many entries, or an old one.
    Lagging,
    /// It joins, catches up or is repaired, for this reason.
    Recovering(&'a str),
}

impl<'a> Member<'a> {
    pub fn of_stream(replica: &'a StreamReplica) -> Self {
        Self { state: replica.state, lag: replica.lag, lag_ns: replica.lag_ns, condition: &replica.condition }
    }

    /// A follower in the information of a stream.
    pub fn of_peer(peer: &PeerInfo) -> Self {
        Self { state: PeerState::of(peer), lag: peer.lag, lag_ns: None, condition: "" }
    }

    pub fn of_group(member: &'a RaftMember) -> Self {
        Self { state: member.state, lag: member.lag, lag_ns: member.lag_ns, condition: &member.condition }
    }

    /// Judges it by [`Tolerance::lag_max`]. The age of the oldest missing entry counts too, unless an operator has allowed
    /// more than [`LAG_ENTRIES_MAX`] entries, and so expects a replica that stays behind.
    pub fn trouble(self, lag_max: u64) -> Option<MemberTrouble<'a>> {
        let has_age_limit = (1..=LAG_ENTRIES_MAX).contains(&lag_max);
        let is_old = has_age_limit && self.lag_ns.map(Duration::from_nanos) > Some(LAG_TIME_MAX);
        let tolerance = Tolerance { lag_max, ..Tolerance::default() };
        match self.state {
            PeerState::Offline => Some(MemberTrouble::Offline),
            PeerState::Joining => Some(MemberTrouble::Recovering("joining")),
            PeerState::Lagging if tolerance.is_lagging(self.lag) || is_old => Some(MemberTrouble::Lagging),
            PeerState::Lagging | PeerState::Current | PeerState::Leader if !self.condition.is_empty() => {
                Some(MemberTrouble::Recovering(self.condition))
            }
            PeerState::Lagging | PeerState::Current | PeerState::Leader | PeerState::Unknown => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_lags_by_its_entries_or_their_age() {
        let lags = |lag, seconds: u64, lag_max| {
            let lag_ns = Some(seconds * 1_000_000_000);
            Member { state: PeerState::Lagging, lag, lag_ns, condition: "" }.trouble(lag_max).is_some()
        };
        assert!(!lags(1000, 5, 1000) && lags(1001, 0, 1000) && lags(1, 6, 1000));
        assert!(!lags(1, 6, 1001), "a larger lag was allowed");
        assert!(!lags(5000, 6, 0), "any lag was allowed");
    }

    #[test]
    fn what_has_expired_is_critical_without_limits() {
        assert_eq!(judge_expiry(Duration::ZERO, Limits::default()), CheckStatus::Critical);
        assert_eq!(judge_expiry(Duration::from_secs(1), Limits::default()), CheckStatus::Ok);
    }
}
