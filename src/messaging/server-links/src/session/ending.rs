//! Counts why the connection to another server has ended.

use clock::Moment;
use monitor_api::{Symptom, without_quoted};
use protocol::ClosedReason;

use super::{PeerSession, Role};

/// The ends that a server chooses in normal operation.
const INTENDED: [ClosedReason; 4] =
    [ClosedReason::DuplicateRoute, ClosedReason::RouteRemoved, ClosedReason::ServerShutdown, ClosedReason::Kicked];

/// How bytes that are no login are rejected.
const NO_LOGIN: [ClosedReason; 4] = [
    ClosedReason::ProtocolViolation,
    ClosedReason::ParseError,
    ClosedReason::AuthenticationFailure,
    ClosedReason::MaxControlLineExceeded,
];

impl PeerSession {
    pub(super) fn record_end(&self, reason: ClosedReason, now: Moment) {
        let wire = &self.wire;
        let logged = self.failure.as_ref().map(|failure| failure.logged.as_str()).filter(|text| !text.is_empty());
        let cause = || logged.map_or_else(|| reason.to_string(), without_quoted);
        let is_stranger = self.has_to_log_in() && self.login.connect.is_none();
        let symptom = match &wire.established {
            _ if INTENDED.contains(&reason) => return,
            // It ends together with a route, which is counted.
            _ if matches!(self.role, Role::ReplicationLink(_)) && logged.is_none() => return,
            _ if reason == ClosedReason::MaxAccountConnectionsExceeded => Symptom::AccountMaxConnections,
            _ if logged.is_some_and(|text| text.contains(crate::leafnode::LOOP_ERROR)) => Symptom::LeafnodeLoop,
            Some(link) => {
                let symptom = wire.peering.losses.lock().judge(link, now);
                let detail = || format!("the {} connection to {:?}: {}", wire.kind.name(), link.name, cause());
                return wire.connection.record_end(symptom, now, detail);
            }
            None if reason == ClosedReason::AuthenticationTimeout => Symptom::LoginTimeout,
            None if is_stranger && logged.is_none() => return,
            None if is_stranger && NO_LOGIN.contains(&reason) => Symptom::Probe,
            None if logged.is_none() || reason == ClosedReason::StaleConnection => Symptom::LinkUnreachable,
            None => Symptom::LinkRefused,
        };
        wire.connection.record_end(symptom, now, || format!("a {} connection: {}", wire.kind.name(), cause()));
    }
}
