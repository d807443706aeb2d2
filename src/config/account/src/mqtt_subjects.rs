//! The subjects under which servers store and pass on MQTT messages, and the topics that these contain.
//!
//! Rules name topics, such as `secret.>`. A message with that topic also travels as `$MQTT.msgs.secret.x` and in the subjects
//! of sessions, where the rules must still apply to it.
//!
//! Routes are the exception: their deny lists apply to these subjects, and their allow lists do not.
//!
//! Observed: nats-server 2.15.1. Its stores continue under nats-rs and the reverse, so these names are fixed.

use subject::overlap::filters_overlap;

/// What all these subjects start with.
pub const RESERVED: &str = "$MQTT.";
/// Messages with QoS 1 and 2; the subject of the topic follows.
pub const MESSAGES: &str = "$MQTT.msgs.";
/// Retained messages; the subject of the topic follows.
pub const RETAINED: &str = "$MQTT.rmsgs.";
/// Messages with QoS 2 before their release. [`UNRELEASED_TOPIC`] has the subject of the topic.
pub const UNRELEASED: &str = "$MQTT.qos2.in.";
/// Session records.
pub const SESSIONS: &str = "$MQTT.sess.";
/// Packets that subscribers have not completed.
pub const OUT: &str = "$MQTT.out.";
/// Where consumers deliver messages.
pub const MESSAGE_DELIVERIES: &str = "$MQTT.sub.";
/// Where consumers deliver PUBRELs.
pub const RELEASE_DELIVERIES: &str = "$MQTT.deliver.pubrel.";
/// Responses of JetStream: `<server hash>.<kind>.<token>` follows.
pub const RESPONSES: &str = "$MQTT.JSA.";

/// The stream of [`MESSAGES`].
pub const MESSAGES_STREAM: &str = "$MQTT_msgs";
/// The header with the subject of an unreleased message.
pub const UNRELEASED_TOPIC: &str = "Nmqtt-Subject";

/// What a shared subscription starts with: `$share/<group>/<filter>`. The queue group of a filter with wildcards has this form.
pub const SHARE_PREFIX: &str = "$share/";

/// The subjects that end with a topic.
const OF_TOPICS: [&str; 2] = [MESSAGES, RETAINED];
/// The subjects that carry messages of any topic, or decide which ones a session receives.
const OF_SESSIONS: [&str; 6] = [UNRELEASED, SESSIONS, OUT, MESSAGE_DELIVERIES, RELEASE_DELIVERIES, RESPONSES];

/// The subject of the topic that a subject ends with, if it is that of a stored message.
pub fn topic_of(subject: &[u8]) -> Option<&[u8]> {
    OF_TOPICS.iter().find_map(|prefix| subject.strip_prefix(prefix.as_bytes()))
}

/// Whether a subject belongs to sessions, and does not show which topics it concerns.
pub(crate) fn is_of_sessions(subject: &[u8]) -> bool {
    OF_SESSIONS.iter().any(|prefix| subject.starts_with(prefix.as_bytes()))
}

/// Whether an import of `imported` takes a subject that it matches. A wide one, such as `>`, has each message under its topic
/// already; the copies would repeat it, and put it into the streams and sessions of the other account.
#[inline]
pub(crate) fn is_imported_by(imported: &str, subject: &[u8]) -> bool {
    !subject.starts_with(RESERVED.as_bytes()) || imported.starts_with(RESERVED)
}

/// The group in the name of a shared subscription's queue group.
pub(crate) fn group_of(queue: &[u8]) -> Option<&[u8]> {
    queue.strip_prefix(SHARE_PREFIX.as_bytes())?.split(|byte| *byte == b'/').next()
}

/// Whether a filter matches some of these subjects.
pub(crate) fn overlap(filter: &[u8]) -> bool {
    matches!(filter.first(), Some(b'$' | b'*' | b'>'))
        && OF_TOPICS.iter().chain(&OF_SESSIONS).any(|prefix| filters_overlap(filter, format!("{prefix}>")))
}
