//! [`Order`]: notices that deliveries were lost with a leader or a link, before later ones overtake them.
//!
//! A consumer numbers its deliveries without gaps. After a resumption, it first repeats the unacknowledged ones; a new leader
//! does not know that it should.

use hashbrown::HashMap;
use jetstream_api::api_subjects::AckSubject;

use super::in_flight::name_hash;
use crate::stored::Position;

/// After this many attempts without a delivery in order, the next one is accepted. Something else takes the missing ones.
const ATTEMPTS_MAX: u8 = 3;

#[derive(Debug, Default)]
pub(crate) struct Order {
    /// By the hash of their names.
    consumers: HashMap<u64, Expected>,
}

#[derive(Debug, Default)]
struct Expected {
    last_seq: u64,
    /// Redeliveries that must precede the next new message.
    owed: u64,
    is_remote: bool,
    attempts: u8,
}

impl Order {
    /// Follows a consumer from here on. One that `is_remote` may be a nats-server's, which repeats nothing before `ack_wait`,
    /// and the link may leave out denied topics. Its redeliveries are accepted as they come.
    pub(crate) fn expect(&mut self, position: &Position, is_remote: bool) {
        let expected = self.consumers.entry(name_hash(&position.consumer)).or_default();
        let owed = if is_remote { 0 } else { position.unacknowledged };
        *expected = Expected { last_seq: position.consumer_seq, owed, is_remote, attempts: expected.attempts };
    }

    pub(crate) fn forget(&mut self, consumer: &str) {
        self.consumers.remove(&name_hash(consumer));
    }

    /// Whether a consumer has not repeated all that it should.
    pub(crate) fn misses_redeliveries(&self) -> bool {
        self.consumers.values().any(|expected| expected.owed > 0)
    }

    /// Notes the delivery with this acknowledgement subject; `false` if an earlier one is missing.
    #[inline]
    pub(super) fn accept(&mut self, ack: &[u8]) -> bool {
        if self.consumers.is_empty() {
            return true;
        }
        let Some(ack) = std::str::from_utf8(ack).ok().and_then(AckSubject::parse) else { return true };
        let Some(expected) = self.consumers.get_mut(&name_hash(ack.consumer)) else { return true };
        let is_next = ack.consumer_seq == expected.last_seq.wrapping_add(1);
        let is_in_order = if ack.delivered > 1 { is_next || expected.is_remote } else { is_next && expected.owed == 0 };
        if !is_in_order && expected.attempts < ATTEMPTS_MAX {
            expected.attempts += 1;
            return false;
        }
        expected.owed = if is_in_order { expected.owed.saturating_sub(1) } else { 0 };
        expected.last_seq = ack.consumer_seq;
        expected.attempts = 0;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Which deliveries are accepted after the consumer sequence 10. Each is a count and a consumer sequence.
    fn accepted(unacknowledged: u64, is_remote: bool, deliveries: &[(u64, u64)]) -> Vec<bool> {
        let mut order = Order::default();
        order.expect(&Position { consumer: "c".to_owned(), consumer_seq: 10, unacknowledged }, is_remote);
        let ack = |(count, seq): &(u64, u64)| format!("$JS.ACK.$MQTT_msgs.c.{count}.1.{seq}.0.0");
        deliveries.iter().map(|delivery| order.accept(ack(delivery).as_bytes())).collect()
    }

    #[test]
    fn a_delivery_after_a_lost_one_is_rejected() {
        assert_eq!(accepted(0, false, &[(1, 11), (2, 12), (1, 14)]), [true, true, false]);
        assert_eq!(accepted(0, false, &[(2, 12)]), [false]);
        assert_eq!(accepted(0, true, &[(1, 12), (2, 14), (1, 15)]), [false, true, true]);
    }

    #[test]
    fn a_new_message_follows_the_unacknowledged_ones() {
        assert_eq!(accepted(2, false, &[(2, 11), (1, 12)]), [true, false]);
        assert_eq!(accepted(2, false, &[(2, 11), (2, 12), (1, 13)]), [true; 3]);
        assert_eq!(accepted(2, true, &[(1, 11)]), [true]);
    }

    #[test]
    fn deliveries_that_never_come_do_not_stop_the_others() {
        assert_eq!(
            accepted(1, false, &[(1, 12), (1, 13), (1, 14), (1, 15), (1, 16)]),
            [false, false, false, true, true]
        );
    }
}
