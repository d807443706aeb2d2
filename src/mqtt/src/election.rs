//! [`ElectionWait`]: a packet waits while the stream that must store it has no leader.
//!
//! Only a leader subscribes to the subjects of its stream. A message that is published without one is lost, later messages
//! overtake it, and its client is disconnected after `js_api_timeout`.

use std::time::Duration;

use clock::Moment;

use crate::account_sessions::AccountSessions;
use crate::codec::{AckKind, Packet, Qos};

/// After this wait, packets are handled without a leader. The stream may have been deleted.
const WAIT_MAX: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(10);

/// One subject of each stream that packets are stored in.
const OF_MESSAGES: &str = "$MQTT.msgs._";
const OF_RETAINED: &str = "$MQTT.rmsgs._";
const OF_UNRELEASED: &str = "$MQTT.qos2.in._";
const OF_RELEASES: &str = "$MQTT.out._";

/// Since when the packets of a session have found no leader.
#[derive(Debug, Default)]
pub(crate) struct ElectionWait(Option<Moment>);

impl ElectionWait {
    /// Returns when to try a packet again; `None` if it can be handled now.
    #[inline]
    pub(crate) fn check(&mut self, packet: &Packet<'_>, account: &AccountSessions, now: Moment) -> Option<Moment> {
        let subjects = subjects_of(packet);
        if subjects.is_empty() || !account.server.is_clustered() {
            return None;
        }
        if subjects.iter().all(|subject| account.state.interest.has_interest(subject.as_bytes())) {
            self.0 = None;
            return None;
        }
        (now < *self.0.get_or_insert(now) + WAIT_MAX).then(|| now + PAUSE)
    }
}

/// Returns a subject of each stream that a packet is stored in.
#[inline]
fn subjects_of(packet: &Packet<'_>) -> &'static [&'static str] {
    if let Packet::Publish(publish) = packet {
        return match (publish.qos, publish.is_retained) {
            (Qos::AtMostOnce, false) => &[],
            (Qos::AtMostOnce, true) => &[OF_RETAINED],
            (Qos::AtLeastOnce, false) => &[OF_MESSAGES],
            (Qos::AtLeastOnce, true) => &[OF_MESSAGES, OF_RETAINED],
            (Qos::ExactlyOnce, _) => &[OF_UNRELEASED],
        };
    }
    let Packet::Ack { kind, .. } = packet else { return &[] };
    match kind {
        AckKind::Released => &[OF_MESSAGES, OF_RETAINED],
        AckKind::Received => &[OF_RELEASES],
        AckKind::Acknowledged | AckKind::Complete => &[],
    }
}
