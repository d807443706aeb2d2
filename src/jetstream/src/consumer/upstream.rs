//! [`Upstream`]: what a consumer may use of its stream.

use jetstream_api::RetentionPolicy;
use store::StreamStore;

use crate::environment::StreamContext;

/// Why a message has left its stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Departure {
    /// By a limit, by its age, or because no consumer needs it.
    Unrequested,
    Deleted,
    /// In a step of a long purge. As in a short one, no advisory is published for it.
    Purged,
}

/// The stream of a consumer, lent for one call.
#[derive(Debug)]
pub struct Upstream<'a> {
    /// The account, which some advisories name.
    pub account: &'a str,
    pub name: &'a str,
    pub domain: Option<&'a str>,
    /// What keeps messages in the stream.
    pub retention: RetentionPolicy,
    /// The largest message that the stream takes: what a consumer with a rate limit may send at once.
    pub message_bytes_max: u64,
    pub store: &'a mut dyn StreamStore,
    /// Takes the messages that the consumer needs no longer. Filled only where `retention` asks consumers. The stream looks
    /// whether another one needs them.
    pub released: &'a mut Vec<u64>,
}

impl Upstream<'_> {
    /// The tokens that name a consumer in the subjects of acknowledgements and flow control.
    pub(super) fn address(&self, consumer: &str, context: &StreamContext<'_>) -> String {
        if context.environment.has_long_ack_subjects() {
            format!("{}{}.{consumer}", ack_route(self.domain, self.account), self.name)
        } else {
            format!("{}.{consumer}", self.name)
        }
    }

    /// Notes that a message is not needed any more.
    pub(super) fn release(&mut self, seq: u64) {
        if self.asks_consumers() {
            self.released.push(seq);
        }
    }

    pub(super) fn asks_consumers(&self) -> bool {
        match self.retention {
            RetentionPolicy::Limits => false,
            RetentionPolicy::Interest | RetentionPolicy::WorkQueue => true,
        }
    }
}

/// Returns the tokens that precede the stream in the long form of acknowledgements and flow control, each with its dot.
///
/// Observed: nats-server 2.15.1 writes `_` where there is no domain.
pub fn ack_route(domain: Option<&str>, account: &str) -> String {
    format!("{}.{}.", domain.unwrap_or("_"), jetstream_api::short_hash(account))
}
