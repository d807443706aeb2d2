//! The streams, subjects and headers of MQTT.
//!
//! Observed: nats-server 2.15.1. Its stores continue under nats-rs and the reverse, so these names are fixed.

pub(crate) use account::mqtt_subjects::{
    MESSAGE_DELIVERIES, MESSAGES, MESSAGES_STREAM, OUT, RELEASE_DELIVERIES, RESERVED, RESPONSES, RETAINED, SESSIONS,
    SHARE_PREFIX, UNRELEASED,
};

pub(crate) const SESSIONS_STREAM: &str = "$MQTT_sess";
pub(crate) const RETAINED_STREAM: &str = "$MQTT_rmsgs";
/// Messages with QoS 2 that their publishers have not released.
pub(crate) const UNRELEASED_STREAM: &str = "$MQTT_qos2in";
/// PUBRELs that subscribers have not completed.
pub(crate) const RELEASES_STREAM: &str = "$MQTT_out";

pub(crate) const RELEASES: &str = "$MQTT.out.pubrel.";

pub(crate) const RELEASES_CONSUMER: &str = "$MQTT_PUBREL_";
/// The consumer of a shared subscription; nats-server has none.
pub(crate) const SHARED_CONSUMER: &str = "$MQTT_SHARE_";

/// Follows the parent of a filter with `#`, as the ID of its subscription and the key of its consumer.
pub(crate) const PARENT_SUFFIX: &str = " fwc";

/// Letters and digits of a generated name.
pub(crate) const ID_LENGTH: usize = 22;

/// Header names. nats-server ignores those from [`header::RETAIN`] on.
pub(crate) mod header {
    pub(crate) const PREFIX: &str = "Nmqtt-";
    /// The QoS; before the release, also the flags of PUBLISH as a hexadecimal digit.
    pub(crate) const PUBLISHED: &str = "Nmqtt-Pub";
    pub(crate) const SUBJECT: &str = account::mqtt_subjects::UNRELEASED_TOPIC;
    /// The subject before a mapping.
    pub(crate) const MAPPED: &str = "Nmqtt-Mapped";
    pub(crate) const RELEASE: &str = "Nmqtt-PubRel";
    pub(crate) const RETAINED_TOPIC: &str = "Nmqtt-RTopic";
    pub(crate) const RETAINED_FLAGS: &str = "Nmqtt-RFlags";
    pub(crate) const RETAINED_ORIGIN: &str = "Nmqtt-ROrigin";
    pub(crate) const RETAINED_SOURCE: &str = "Nmqtt-RSource";
    /// The message was published with RETAIN.
    pub(crate) const RETAIN: &str = "Nmqtt-Retain";
    /// The cluster of the server that has stored a retained message.
    pub(crate) const RETAINED_CLUSTER: &str = "Nmqtt-RCluster";
    /// Servers add it to a message that passes a service import.
    pub(crate) const REQUEST_INFO: &str = "Nats-Request-Info";
    /// Of a will that waits: the sequence of its session's record, its time, QoS, expiry interval and user.
    pub(crate) const WILL: &str = "Nmqtt-Will";
    /// The session hash of the publisher, for No Local.
    pub(crate) const FROM: &str = "Nmqtt-From";
    /// Of a PUBREL: the acknowledgement subject of its message.
    pub(crate) const ACK: &str = "Nmqtt-Ack";
    pub(crate) const FORMAT: &str = "Nmqtt-Format";
    pub(crate) const CONTENT_TYPE: &str = "Nmqtt-Content-Type";
    pub(crate) const RESPONSE: &str = "Nmqtt-Response";
    pub(crate) const CORRELATION: &str = "Nmqtt-Correlation";
    /// Milliseconds since 1970.
    pub(crate) const EXPIRES: &str = "Nmqtt-Expires";
    /// A user property that cannot be a header: `<name>:<value>`.
    pub(crate) const PROPERTY: &str = "Nmqtt-Prop";
}
