//! The packets of MQTT 3.1.1 and 5. Decoded packets borrow from the input.
//!
//! A packet is one byte with its type and flags, its remaining length in one to four bytes of seven bits each (lowest
//! first), and that many bytes. Numbers are big-endian; texts and binary data follow their length of two bytes.
//!
//! Source: OASIS, "MQTT Version 3.1.1" and "MQTT Version 5.0", chapters 2 and 3.

mod decode;
pub(crate) mod encode;
mod reader;

pub(crate) use decode::announced_length;
pub use decode::{decode, version_of};
pub(crate) use reader::as_text;

/// The largest remaining length.
pub const LENGTH_MAX: usize = (1 << 28) - 1;

/// The protocol level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// MQTT 3.1.1.
    V3,
    /// MQTT 5.
    V5,
}

/// The quality of service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Qos {
    /// QoS 0.
    #[default]
    AtMostOnce,
    /// QoS 1.
    AtLeastOnce,
    /// QoS 2.
    ExactlyOnce,
}

impl Qos {
    pub(crate) const fn from_number(number: u8) -> Option<Self> {
        match number {
            0 => Some(Self::AtMostOnce),
            1 => Some(Self::AtLeastOnce),
            2 => Some(Self::ExactlyOnce),
            _ => None,
        }
    }

    /// Whether messages are acknowledged, and therefore stored.
    pub(crate) const fn is_acknowledged(self) -> bool {
        !matches!(self, Self::AtMostOnce)
    }
}

/// What a client sends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Packet<'a> {
    Connect(Box<Connect<'a>>),
    Publish(Publish<'a>),
    /// PUBACK, PUBREC, PUBREL or PUBCOMP.
    Ack {
        kind: AckKind,
        id: u16,
        /// Whether its reason code is an error.
        is_refusal: bool,
    },
    Subscribe {
        id: u16,
        /// At least one topic filter.
        filters: Vec<(&'a str, SubscriptionOptions)>,
    },
    Unsubscribe {
        id: u16,
        /// At least one topic filter.
        filters: Vec<&'a str>,
    },
    /// PINGREQ.
    Ping,
    Disconnect {
        /// Whether the will is published all the same.
        keeps_will: bool,
        /// A new session expiry interval, in seconds.
        session_expiry: Option<u32>,
    },
}

/// The packets that acknowledge a PUBLISH, with their first byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AckKind {
    /// PUBACK.
    Acknowledged = 0x40,
    /// PUBREC.
    Received = 0x50,
    /// PUBREL.
    Released = 0x62,
    /// PUBCOMP.
    Complete = 0x70,
}

impl AckKind {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Acknowledged => "PUBACK",
            Self::Received => "PUBREC",
            Self::Released => "PUBREL",
            Self::Complete => "PUBCOMP",
        }
    }
}

/// CONNECT.
#[derive(Clone, PartialEq, Eq)]
pub struct Connect<'a> {
    /// The protocol level.
    pub version: Version,
    /// Whether the client is another broker, which must not get its own messages back.
    pub is_bridge: bool,
    /// Whether an existing session is discarded.
    pub is_clean: bool,
    /// In seconds; 0 for none.
    pub keep_alive: u16,
    /// Unchecked, because an invalid one has a CONNACK of its own.
    pub client_id: &'a [u8],
    /// The will, with packet ID 0.
    pub will: Option<Publish<'a>>,
    /// The user name, unchecked.
    pub user: Option<&'a [u8]>,
    /// The password, a token or a JWT.
    pub password: &'a [u8],
    pub properties: Properties<'a>,
}

/// The password does not show.
impl std::fmt::Debug for Connect<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let client_id = String::from_utf8_lossy(self.client_id);
        out.debug_struct("Connect").field("client_id", &client_id).finish_non_exhaustive()
    }
}

/// PUBLISH.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Publish<'a> {
    /// The topic; with an alias, it may be empty.
    pub topic: &'a str,
    pub qos: Qos,
    /// The RETAIN flag.
    pub is_retained: bool,
    /// The packet ID; 0 with QoS 0.
    pub id: u16,
    /// The properties, if there are any.
    pub properties: Option<Box<Properties<'a>>>,
    pub payload: &'a [u8],
}

/// The properties of MQTT 5 that a server uses. Intervals are in seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Properties<'a> {
    /// Payload Format Indicator: the payload is UTF-8.
    pub is_text: bool,
    pub message_expiry: Option<u32>,
    pub content_type: Option<&'a str>,
    pub response_topic: Option<&'a str>,
    pub correlation: Option<&'a [u8]>,
    /// Subscription Identifier; 0 for none.
    pub subscription_id: u32,
    pub session_expiry: Option<u32>,
    pub has_authentication_method: bool,
    pub will_delay: u32,
    pub receive_max: Option<u16>,
    pub topic_alias_max: u16,
    pub topic_alias: Option<u16>,
    pub packet_bytes_max: Option<u32>,
    /// User Properties, in order.
    pub user: Vec<(&'a str, &'a str)>,
}

/// The identifiers of properties.
pub(crate) mod property {
    pub(crate) const PAYLOAD_FORMAT: u8 = 0x01;
    pub(crate) const MESSAGE_EXPIRY: u8 = 0x02;
    pub(crate) const CONTENT_TYPE: u8 = 0x03;
    pub(crate) const RESPONSE_TOPIC: u8 = 0x08;
    pub(crate) const CORRELATION: u8 = 0x09;
    pub(crate) const SUBSCRIPTION_ID: u8 = 0x0b;
    pub(crate) const SESSION_EXPIRY: u8 = 0x11;
    pub(crate) const ASSIGNED_CLIENT_ID: u8 = 0x12;
    pub(crate) const SERVER_KEEP_ALIVE: u8 = 0x13;
    pub(crate) const AUTHENTICATION_METHOD: u8 = 0x15;
    pub(crate) const AUTHENTICATION_DATA: u8 = 0x16;
    pub(crate) const REQUEST_PROBLEM: u8 = 0x17;
    pub(crate) const WILL_DELAY: u8 = 0x18;
    pub(crate) const REQUEST_RESPONSE: u8 = 0x19;
    pub(crate) const SERVER_REFERENCE: u8 = 0x1c;
    pub(crate) const REASON_STRING: u8 = 0x1f;
    pub(crate) const RECEIVE_MAX: u8 = 0x21;
    pub(crate) const TOPIC_ALIAS_MAX: u8 = 0x22;
    pub(crate) const TOPIC_ALIAS: u8 = 0x23;
    pub(crate) const QOS_MAX: u8 = 0x24;
    pub(crate) const USER: u8 = 0x26;
    pub(crate) const PACKET_BYTES_MAX: u8 = 0x27;
}

/// What a client wants of a subscription.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SubscriptionOptions {
    /// The highest QoS of its messages.
    pub qos: Qos,
    /// The client's own messages are left out.
    pub no_local: bool,
    /// Messages keep their RETAIN flag.
    pub retain_as_published: bool,
    /// When retained messages are sent.
    pub retain_handling: RetainHandling,
    /// The Subscription Identifier; 0 for none.
    pub identifier: u32,
}

/// When a SUBSCRIBE is followed by retained messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RetainHandling {
    /// Each time.
    #[default]
    Always,
    /// If the subscription did not exist.
    IfNew,
    /// Not at all.
    Never,
}

/// The reason codes of MQTT 5 that this server sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    Success = 0x00,
    NoSubscriptionExisted = 0x11,
    Unspecified = 0x80,
    MalformedPacket = 0x81,
    ProtocolError = 0x82,
    UnsupportedVersion = 0x84,
    ClientIdInvalid = 0x85,
    BadUserOrPassword = 0x86,
    NotAuthorized = 0x87,
    ServerUnavailable = 0x88,
    ServerBusy = 0x89,
    ServerShuttingDown = 0x8b,
    BadAuthenticationMethod = 0x8c,
    KeepAliveTimeout = 0x8d,
    SessionTakenOver = 0x8e,
    TopicFilterInvalid = 0x8f,
    TopicNameInvalid = 0x90,
    PacketIdNotFound = 0x92,
    ReceiveMaxExceeded = 0x93,
    TopicAliasInvalid = 0x94,
    PacketTooLarge = 0x95,
    QuotaExceeded = 0x97,
    AdministrativeAction = 0x98,
    QosNotSupported = 0x9b,
}

/// Why bytes are not a packet that a client may send now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// They do not follow the format.
    #[error("malformed packet: {0}")]
    Malformed(&'static str),
    /// They follow the format, but break a rule.
    #[error("protocol error: {0}")]
    Protocol(&'static str),
    /// The packet is above the limit.
    #[error("a packet of {length} bytes exceeds the maximum of {max}, which follows from max_payload")]
    TooLarge {
        /// Its length, as far as it is known.
        length: usize,
        max: usize,
    },
    /// CONNECT has another protocol level.
    #[error("unacceptable protocol version of {0}")]
    Version(u8),
    #[error("MQTT 3.1 is not supported; use 3.1.1 or 5")]
    OldVersion,
}

#[cfg(test)]
mod tests;
