//! [`RequestState`]: what becomes of a request to a cluster between its arrival and its response.
//!
//! [`Routing`](crate::Routing) chooses the server for each [`Stage`]. The state travels with the request:
//!
//! | when | call | then the request |
//! |---|---|---|
//! | another server must respond | [`RequestState::count_hop`] | is relayed, or held |
//! | no server can, or an error [repeats](RequestState::is_repeated_after) it | [`RequestState::hold`] | is routed again after a pause |
//! | it cannot wait any longer | [`RequestState::give_up`] | gets the error [`unavailable`] here |
//! | it is an update | [`RequestState::plan_update`] | goes to the stream's leader, or to the meta group |
//! | it goes to the meta group | [`RequestState::submit`] | is routed with [`Submission::next`], or gets an error |

use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use jetstream::{Consumer, Stream};
use jetstream_api::api_subjects::{ApiRequest, ConsumerVerb};
use jetstream_api::{ApiError, ErrorCode, Placement, StreamConfig, changes_consumer_limits, check_consumer_limits};
use jetstream_meta::{Attempt, ClusterMetadata, Done, Request, StreamRecord};
use jetstream_replica::can_replicate;
use raft_group::{Refusal, SILENCE_MAX, ServerId, StreamId};
use serde::{Deserialize, Serialize};
use store::StoreDirectory;

use crate::{ClusterView, Host, Stage, StreamRunner, not_leading};

/// After so many relays, servers disagree about a leader, and the request waits. A request for a stream that was just created
/// in another cluster needs four.
const HOPS_MAX: u8 = 4;

/// How long a request waits for a leader. The official clients wait for 5 s.
pub const HOLD_TIMEOUT: Duration = Duration::from_secs(2);

/// The same if a server was silent meanwhile. A leader rejects requests from the first second of a silence on, and after an
/// outage of 2.5 s, that can last for 4.67 s.
const SILENCE_TIMEOUT: Duration = SILENCE_MAX;

/// How long a request waits for an election or a new replica if it can also get its response without them.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns the pause before a request that was `held` so long is routed again. Most waits are short, and long ones must not keep
/// the API threads busy.
pub fn pause_after(held: Duration) -> Duration {
    (held / 4).clamp(Duration::from_millis(1), Duration::from_millis(40))
}

/// How long a relayed request waits for the interest in its reply subject. That covers five repetitions of a lost TCP segment.
const INTEREST_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the pause before a server looks again for the interest in the reply subject of a relayed request. `None` once it has
/// `waited` so long that the client must have gone.
pub fn pause_for_interest(waited: Duration) -> Option<Duration> {
    (waited < INTEREST_TIMEOUT).then(|| pause_after(waited))
}

/// How far a request has come. Servers exchange it as JSON.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestState {
    stage: Stage,
    /// How long it has waited for a leader in this stage, on all servers together.
    held: Duration,
    /// How often it was relayed since it last waited.
    hops: u8,
    /// The stream that had the name when the request first went to the meta group, or 0, and that time in nanoseconds. No server
    /// reads the stream, but release 0.7.0 expects the pair.
    #[serde(rename = "deleting", default, skip_serializing_if = "Option::is_none")]
    first_attempt: Option<(u64, i64)>,
    /// The bytes of the stream that an update is about, according to its leader; 0 if they are unknown.
    #[serde(default, skip_serializing_if = "is_zero")]
    stored_bytes: u64,
    /// The stream whose name the meta group has reserved for this restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    reserved: Option<u64>,
    /// Whether a server was silent while it waited.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_met_silence: bool,
}

/// What a server does with an update that the meta group has not made yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpdateStep {
    /// Route it with this state.
    PassOn(RequestState),
    /// Run an [`UpdateCheck`].
    Check,
    /// Submit it to the meta group.
    Submit,
}

/// The check of an update on the stream's leader, which alone knows the consumers and the size.
#[derive(Debug)]
#[must_use]
pub struct UpdateCheck {
    /// The bytes of the stream's messages.
    pub stored_bytes: u64,
    /// The offline consumers that have to follow the stream to other servers.
    consumers: Vec<String>,
}

/// A request for which the meta group has not responded yet.
#[derive(Clone, Copy, Debug)]
pub struct Submission(Submitted);

#[derive(Clone, Copy, Debug)]
enum Submitted {
    /// With the creation time that an earlier attempt has given its stream.
    Creation(Option<Timestamp>),
    Restore,
    /// With the stream's leader. After the deletion, no record leads to it.
    Deletion(Option<ServerId>),
    Other,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(bytes: &u64) -> bool {
    *bytes == 0
}

impl RequestState {
    fn at(stage: Stage) -> Self {
        Self { stage, ..Self::default() }
    }

    /// Returns its stage.
    pub fn stage(&self) -> Stage {
        self.stage
    }

    /// Returns the bytes of the stream that an update is about, according to its leader; 0 if they are unknown.
    pub fn stored_bytes(&self) -> u64 {
        self.stored_bytes
    }

    /// Returns the stream that the meta group has reserved for this restore.
    pub fn reserved_stream(&self) -> Option<StreamId> {
        self.reserved.map(StreamId)
    }

    /// Whether it has waited in this stage.
    pub fn was_held(&self) -> bool {
        !self.held.is_zero()
    }

    /// Whether a request that can also get a response without a leader or a new replica still waits for them.
    pub fn awaits_election(&self) -> bool {
        self.held < ELECTION_TIMEOUT
    }

    /// Counts a relay, and returns its number since the request last waited. `None` if the request is held instead.
    pub fn count_hop(&mut self) -> Option<u8> {
        self.hops = self.hops.saturating_add(1);
        Some(self.hops).filter(|hops| *hops <= HOPS_MAX)
    }

    /// Whether a request that ends with this error is held, and not answered.
    pub fn is_repeated_after(&self, error: &ApiError) -> bool {
        error.is(ErrorCode::ClusterNotAvail) && self.stage != Stage::Overdue
    }

    /// Returns the pause after which the request is routed again. `None` if it has waited too long: the caller gives up.
    pub fn hold(&mut self, has_silent_server: bool) -> Option<Duration> {
        self.has_met_silence |= has_silent_server;
        let timeout = if self.has_met_silence { SILENCE_TIMEOUT } else { HOLD_TIMEOUT };
        if self.held >= timeout {
            return None;
        }
        let pause = pause_after(self.held);
        self.held += pause;
        self.hops = 0;
        Some(pause)
    }

    /// Ends the waiting. This server handles the request next.
    pub fn give_up(&mut self) {
        // A stream that is deleted stays deleted, whether or not its leader confirms it.
        if !matches!(self.stage, Stage::Deleted { .. }) {
            self.stage = Stage::Overdue;
        }
    }

    /// Returns the stream that the request has deleted. The server [retires](crate::retires) it before it responds.
    ///
    /// A server that lags behind the meta group responds when the request cannot wait any longer. It would otherwise confirm the
    /// deletion, and still acknowledge messages for the stream.
    pub fn deleted_stream(&self) -> Option<StreamId> {
        if let Stage::Deleted { stream, .. } = self.stage { Some(StreamId(stream)) } else { None }
    }

    /// Decides the next step of an update from `old` to `new`.
    pub fn plan_update(
        &self,
        cluster: &impl ClusterView,
        old: Option<&StreamRecord>,
        new: &StreamConfig,
    ) -> UpdateStep {
        // Fewer replicas or other servers may be the way out for a stream without a leader, so such an update does not wait for one.
        let needs_leader = |old: &StreamRecord| {
            changes_consumer_limits(&old.config, new)
                || new.num_replicas > old.config.num_replicas
                || (changes_servers(&old.config, new) && cluster.leader_of(old).is_some())
        };
        if self.stage == Stage::ChecksConsumers {
            UpdateStep::Check
        } else if self.stage == Stage::New && old.is_some_and(needs_leader) {
            UpdateStep::PassOn(Self::at(Stage::ChecksConsumers))
        } else {
            UpdateStep::Submit
        }
    }

    /// Completes a request for the meta group. If an error repeats it, it must have this state: see [`Attempt`].
    pub fn submit(
        &mut self,
        request: &mut Request,
        cluster: &impl ClusterView,
        metadata: &ClusterMetadata,
        now: Timestamp,
    ) -> Submission {
        let earlier = self.first_attempt.map(|(_, nanos)| Timestamp::from_nanos(nanos));
        let this = Attempt { first_at: earlier.unwrap_or(now), is_repeated: earlier.is_some() };
        let (submitted, stream) = if let Request::Delete { account, stream, attempt } = request {
            *attempt = Some(this);
            let record = metadata.find(account, stream);
            (Submitted::Deletion(record.and_then(|record| cluster.leader_of(record))), record.map_or(0, |it| it.id.0))
        } else if let Request::Create(new) = request {
            new.attempt = Some(this);
            (Submitted::Creation(earlier), 0)
        } else if let Request::Restore(new) = request {
            new.attempt = Some(this);
            (Submitted::Restore, 0)
        } else {
            return Submission(Submitted::Other);
        };
        self.first_attempt.get_or_insert((stream, now.nanos()));
        Submission(submitted)
    }

    /// Returns the error for a step-down that the stream's leader has refused.
    pub fn step_down_error(&self, refusal: Refusal) -> ApiError {
        // A replica of a new stream may still be joining. The request waits for it, as for a leader.
        if refusal == Refusal::NoSuccessor && !self.awaits_election() {
            ErrorCode::ClusterNoPeers.because("no replacement peer connected")
        } else {
            not_leading()
        }
    }
}

impl Submission {
    /// Returns the state with which a request that has succeeded goes to the server that responds for its stream.
    pub fn next(self, done: &Done) -> RequestState {
        let record = done.streams.first();
        let reserved = record.filter(|_| matches!(self.0, Submitted::Restore)).map(|it| it.id.0);
        let stage = match self.0 {
            Submitted::Creation(earlier) => {
                Stage::Done { is_changed: done.is_changed || record.is_some_and(|it| Some(it.created) == earlier) }
            }
            Submitted::Restore => done.responder.map_or(Stage::Overdue, |server| Stage::Restoring { server: server.0 }),
            // Without a record, an earlier attempt has deleted the stream, and `leader` is that of its successor.
            Submitted::Deletion(leader) => {
                Stage::Deleted { stream: record.map_or(0, |it| it.id.0), leader: record.and(leader).map(|it| it.0) }
            }
            Submitted::Other => Stage::Done { is_changed: done.is_changed },
        };
        RequestState { reserved, ..RequestState::at(stage) }
    }
}

impl UpdateCheck {
    /// Checks what needs the runner.
    ///
    /// # Errors
    /// As [`check_consumers`]; 10008 if the stream does not serve here.
    pub fn begin(runner: &mut StreamRunner, new: &StreamConfig, host: &mut impl Host) -> Result<Self, ApiError> {
        let check = |stream: &Stream| {
            let moves = changes_servers(stream.config(), new);
            check_consumers(stream, new).map(|()| (stream.store().held_bytes(), moves))
        };
        let (stored_bytes, moves) = runner.read(host, check).ok_or_else(not_leading)??;
        Ok(Self { stored_bytes, consumers: if moves { runner.local_offline_consumers() } else { Vec::new() } })
    }

    /// Checks what needs the disk, and returns the state with which the request is routed.
    ///
    /// # Errors
    /// 10069 for other servers if a standalone stream has a damaged consumer. Replicas would not have it, nor keep messages for it.
    pub fn finish(self, directory: &StoreDirectory, names: (&str, &str)) -> Result<RequestState, ApiError> {
        if let Some(name) = self.consumers.iter().find(|name| !can_replicate(directory, names, name)) {
            return Err(
                ErrorCode::StreamUpdate.because(format!("consumer {name} is damaged; repair or delete it first"))
            );
        }
        Ok(RequestState { stored_bytes: self.stored_bytes, ..RequestState::at(Stage::Checked) })
    }
}

/// Checks the consumers of a stream against the limits of its next configuration.
///
/// # Errors
/// 10069.
pub fn check_consumers(stream: &Stream, new: &StreamConfig) -> Result<(), ApiError> {
    if !changes_consumer_limits(stream.config(), new) {
        return Ok(());
    }
    check_consumer_limits(new, stream.consumers().map(Consumer::config))
}

fn changes_servers(old: &StreamConfig, new: &StreamConfig) -> bool {
    old.num_replicas != new.num_replicas.max(1) || (new.placement.is_some() && new.placement != old.placement)
}

/// Returns the servers for [`StreamRunner::step_down`]; `None` for a standalone stream, whose request succeeds without effect.
///
/// # Errors
/// Those of `placement`, which reads the request; 10005 if it leaves no server.
pub fn successors(
    cluster: &impl ClusterView,
    metadata: &ClusterMetadata,
    record: &StreamRecord,
    placement: impl FnOnce() -> Result<Option<Placement>, ApiError>,
) -> Result<Option<Vec<ServerId>>, ApiError> {
    if record.is_standalone {
        return Ok(None);
    }
    let is_live = |server| cluster.is_live(server);
    metadata.successors(&record.assignment.voters, cluster.id(), placement()?.as_ref(), is_live).map(Some)
}

/// Returns the error for a request of `account` that is [`Stage::Overdue`].
pub fn unavailable(
    cluster: &impl ClusterView,
    metadata: &ClusterMetadata,
    account: &str,
    request: Option<ApiRequest<'_>>,
) -> ApiError {
    let record = request.and_then(stream_of).and_then(|stream| metadata.find(account, stream));
    let is_offline = cluster.meta_leader().is_some() && record.is_some_and(|record| cluster.is_offline(record));
    match request {
        _ if !is_offline => {
            let mut error = ErrorCode::ClusterNotAvail.error();
            let too_early = || Some(cluster.why_too_early(metadata, account, request?)?.to_owned());
            error
                .description
                .extend(missing_leader(cluster, metadata, record).or_else(too_early).map(|cause| format!(": {cause}")));
            error
        }
        Some(ApiRequest::Consumer(ConsumerVerb::Info, ..)) => ErrorCode::ConsumerOffline.error(),
        Some(_) | None => ErrorCode::StreamOffline.error(),
    }
}

/// Names the group that has no leader, and its servers that are offline.
fn missing_leader(
    cluster: &impl ClusterView,
    metadata: &ClusterMetadata,
    record: Option<&Arc<StreamRecord>>,
) -> Option<String> {
    let (group, servers) = match record.filter(|record| cluster.leader_of(record).is_none()) {
        Some(record) => (format!("the stream {}", record.name()), record.assignment.servers_with_data.clone()),
        None if cluster.meta_leader().is_some() => return None,
        None => {
            let voters = metadata.servers().filter(|server| server.is_voter);
            ("the meta group".to_owned(), voters.map(|server| server.id).collect())
        }
    };
    let offline = servers.into_iter().filter(|server| !cluster.is_live(*server));
    let mut names: Vec<_> = offline.filter_map(|server| Some(metadata.server(server)?.info.name.as_str())).collect();
    names.sort_unstable();
    let list = if names.is_empty() { String::new() } else { format!("; offline: {}", names.join(", ")) };
    Some(format!("{group} has no leader{list}"))
}

/// The stream in the requester's account that a request names.
pub(crate) fn stream_of(request: ApiRequest<'_>) -> Option<&str> {
    use ApiRequest as Request;
    match request {
        Request::Stream(_, stream) | Request::Consumer(_, stream, _) => Some(stream),
        Request::ConsumerNames(stream) | Request::ConsumerList(stream) => Some(stream),
        Request::DirectGet(stream) | Request::DirectGetLast(stream, _) => Some(stream),
        Request::ConsumerCreate(subject) => Some(subject.stream()),
        Request::AccountInfo
        | Request::StreamNames
        | Request::StreamList
        | Request::DeletedStreams
        | Request::System(_) => None,
        Request::AccountPurge(_) | Request::AccountStreamMove(..) | Request::AccountStreamCancelMove(..) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_waits_for_a_bounded_time_and_is_then_answered() {
        let deleted = Stage::Deleted { stream: 1, leader: Some(2) };
        for (stage, last) in [(Stage::New, Stage::Overdue), (deleted, deleted)] {
            let mut state = RequestState::at(stage);
            assert_eq!(std::iter::from_fn(|| state.count_hop()).count(), usize::from(HOPS_MAX));
            assert!(
                state.is_repeated_after(&not_leading()) && !state.is_repeated_after(&ErrorCode::BadRequest.error())
            );
            let waited: Duration = std::iter::from_fn(|| state.hold(false)).sum();
            assert!((HOLD_TIMEOUT..HOLD_TIMEOUT + pause_after(HOLD_TIMEOUT)).contains(&waited), "{waited:?}");
            assert_eq!(state.count_hop(), Some(1));
            state.give_up();
            assert_eq!((state.stage(), state.deleted_stream()), (last, (stage == deleted).then_some(StreamId(1))));
        }
        assert!(!RequestState::at(Stage::Overdue).is_repeated_after(&not_leading()));
    }

    #[test]
    fn a_request_outlasts_a_silence_but_not_its_client() {
        let mut state = RequestState::default();
        let first = state.hold(true).expect("it has not waited yet");
        let waited = first + std::iter::from_fn(|| state.hold(false)).sum();
        assert!((Duration::from_millis(3800)..Duration::from_millis(4500)).contains(&waited), "{waited:?}");
    }
}
