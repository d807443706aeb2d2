//! What a session knows of the leaders of the streams. [`ElectionWait`] lets a packet wait while its stream has none, and
//! [`Leaders`] notices that they have changed.
//!
//! Only a leader subscribes to the subjects of its stream. A message that is published without one, or to one that has failed,
//! is lost. No later message may overtake it.
//!
//! With `js_domain`, a leafnode may not notice that a leader in the hub's cluster hangs. Later messages can then be stored
//! before earlier ones that their publisher has to repeat.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use clock::Moment;
use server_core::{AccountState, Matches};
use subject::Shard;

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
const OF_SESSIONS: &str = "$MQTT.sess._";

/// Whether the streams of sessions and of delayed wills exist and have leaders.
pub(crate) fn can_survey(account: &AccountState) -> bool {
    account.has_mqtt_leader()
        && [OF_SESSIONS, OF_UNRELEASED].iter().all(|it| account.interest.has_interest(it.as_bytes()))
}

/// Since when the packets of a session have found no leader.
#[derive(Debug, Default)]
pub(crate) struct ElectionWait(Option<Moment>);

impl ElectionWait {
    /// Returns when to try a packet again; `None` if it can be handled now.
    #[inline]
    pub(crate) fn check(&mut self, packet: &Packet<'_>, account: &AccountSessions, now: Moment) -> Option<Moment> {
        let subjects = subjects_of(packet);
        if subjects.is_empty() || !account.may_lose_requests {
            return None;
        }
        if subjects.iter().all(|subject| account.state.interest.has_interest(subject.as_bytes())) {
            self.0 = None;
            return None;
        }
        (now < *self.0.get_or_insert(now) + WAIT_MAX).then(|| now + PAUSE)
    }
}

/// The receivers that the subjects of the streams had when the oldest request without a response was sent.
#[derive(Debug, Default)]
pub(crate) struct Leaders {
    /// Changes with any interest below `$MQTT`, and is cheap to read.
    generation: Option<u64>,
    receivers: u64,
}

impl Leaders {
    /// Notes the leaders, before a request that follows no other.
    #[inline]
    pub(crate) fn note(&mut self, account: &AccountSessions) {
        if self.may_have_changed(account) {
            self.generation = Some(generation(account));
            self.receivers = receivers(account);
        }
    }

    /// `false` if a request would go the same way as those since [`Self::note`].
    #[inline]
    pub(crate) fn may_have_changed(&self, account: &AccountSessions) -> bool {
        account.may_lose_requests && self.generation != Some(generation(account))
    }

    /// Notes the leaders, and returns whether they differ from those of the last call.
    pub(crate) fn update(&mut self, account: &AccountSessions) -> bool {
        if !self.may_have_changed(account) {
            return false;
        }
        self.generation = Some(generation(account));
        self.have_changed(account)
    }

    /// Whether the subjects have other receivers than at the last look.
    pub(crate) fn have_changed(&mut self, account: &AccountSessions) -> bool {
        let now = receivers(account);
        std::mem::replace(&mut self.receivers, now) != now
    }
}

fn generation(account: &AccountSessions) -> u64 {
    account.state.interest.generation(Shard::of(OF_MESSAGES))
}

fn receivers(account: &AccountSessions) -> u64 {
    let mut hasher = DefaultHasher::new();
    for subject in [OF_MESSAGES, OF_RETAINED, OF_UNRELEASED, OF_RELEASES] {
        let mut matches = Matches::default();
        account.state.interest.matches(subject.as_bytes(), &mut matches);
        let mut receivers: Vec<_> = matches.receivers().collect();
        receivers.sort_unstable();
        receivers.hash(&mut hasher);
    }
    hasher.finish()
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
