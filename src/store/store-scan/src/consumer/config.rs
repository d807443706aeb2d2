//! What the rules of a consumer's state depend on, and what they refuse. Its log records the configuration.

use clock::Timestamp;

/// When a change counts as durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// When the device has it. The default.
    Synced,
    /// When the operating system has it: it survives the death of the process, not of the machine.
    Written,
}

/// Which acknowledgements a consumer expects.
///
/// Source: NATS documentation, "Consumers": AckPolicy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AckPolicy {
    /// None: what is delivered is done.
    None,
    /// One for each message.
    Explicit,
    /// One for a message and all before it.
    All,
    /// As [`AckPolicy::All`], sent by the flow control of mirrors and sources.
    FlowControl,
}

impl AckPolicy {
    /// Whether an acknowledgement stands for all messages before it too.
    pub const fn is_cumulative(self) -> bool {
        match self {
            Self::All | Self::FlowControl => true,
            Self::None | Self::Explicit => false,
        }
    }
}

/// What a store has to know of a consumer's configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConsumerStoreConfig {
    pub ack_policy: AckPolicy,
    /// How often a message is delivered at most; `None` for as often as it takes.
    pub max_deliver: Option<u64>,
    /// When a change counts as durable.
    pub durability: Durability,
}

impl ConsumerStoreConfig {
    /// No bound on deliveries, durable when synced.
    pub const fn new(ack_policy: AckPolicy) -> Self {
        Self { ack_policy, max_deliver: None, durability: Durability::Synced }
    }
}

/// One delivery of one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delivery {
    /// The count of this consumer's deliveries, this one included.
    pub consumer_seq: u64,
    pub stream_seq: u64,
    /// How often this message was delivered, this time included: 1 for the first.
    pub count: u64,
    pub at: Timestamp,
}

/// Why a consumer's state is not changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConsumerRefusal {
    /// The consumer expects no acknowledgements, so there are neither redeliveries nor acknowledgements.
    #[error("the consumer expects no acknowledgements")]
    NoAckPolicy,
    /// The message is not waiting for an acknowledgement.
    #[error("message {stream_seq} is not waiting for an acknowledgement")]
    NotPending { stream_seq: u64 },
    /// The ack floor is above the last delivery.
    #[error("the ack floor is above the last delivery")]
    BadAckFloor,
    /// A message is said to be out that is not between ack floor and last delivery.
    #[error("pending message {stream_seq} is not between the ack floor and the last delivery")]
    BadPending { stream_seq: u64 },
    /// The largest consumer sequence has no successor, and marks an encoded state with switches.
    #[error("the consumer sequence is too large")]
    SequenceTooLarge,
    /// The change is one of order by key or of dead letters, which the state does not have.
    #[error("the consumer does not have this switch")]
    NoSwitch,
    /// The state is older than the one that is held.
    #[error("the state is older than the one that is held")]
    OldUpdate,
}
