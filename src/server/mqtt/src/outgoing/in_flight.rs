//! The packet IDs of messages that a client has not acknowledged.
//!
//! A kill must not repeat a message with `Qos::ExactlyOnce`. So its ID derives from its sequence, and PUBREL waits
//! until its acknowledgement is durable. This costs a persistent session one more sync for each group of messages.

use hashbrown::HashMap;
use jetstream_api::api_subjects::AckSubject;

use crate::codec::Qos;
use crate::names::{MESSAGES_STREAM, SHARED_CONSUMER};
use crate::offline_memory::Reservation;

const ID_COUNT: u64 = u16::MAX as u64;

/// A message of a consumer; the same for each of its deliveries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Key {
    consumer: u64,
    seq: u64,
    pub(super) is_shared: bool,
}

impl Key {
    /// The message that an acknowledgement subject is for, and whether it was delivered before.
    pub(super) fn of(ack: &[u8]) -> Option<(Self, bool)> {
        let ack = AckSubject::parse(std::str::from_utf8(ack).ok()?).filter(|ack| ack.stream == MESSAGES_STREAM)?;
        let is_shared = ack.consumer.starts_with(SHARED_CONSUMER);
        Some((Self { consumer: name_hash(ack.consumer), seq: ack.stream_seq, is_shared }, ack.delivered > 1))
    }
}

/// FNV-1a, which is the same after a restart.
pub(super) fn name_hash(name: &str) -> u64 {
    name.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

/// A PUBLISH without PUBACK, or whose PUBREL is not stored yet.
#[derive(Debug)]
struct Sent {
    /// `None` for a retained message.
    delivery: Option<(Key, Box<[u8]>)>,
    qos: Qos,
    /// It was sent on an earlier connection only.
    is_parked: bool,
    is_received: bool,
}

/// A stored PUBREL without PUBCOMP.
#[derive(Debug)]
struct Release {
    ack: Box<[u8]>,
    delivery: Option<(Key, Box<[u8]>)>,
    is_sent: bool,
}

/// How far the delivery of a message is.
///
/// | From | Event | To |
/// |---|---|---|
/// | `New`, `Parked` | the PUBLISH is sent with QoS 1 or 2 | `Sent` |
/// | `New` | the session's last server hands over its claim | `Parked` |
/// | `New`, `Parked`, `Sent` | its stored PUBREL comes back from the consumer | `Released` |
/// | `Sent`, `Parked` | PUBACK, or a PUBREC with an error | `New` |
/// | `Sent`, `Parked` | the message cannot be sent again, or its consumer will not repeat it | `New` |
/// | `Released` | PUBCOMP | `New` |
/// | `Sent` | the connection ends | `Parked`; `New` if it is shared and has QoS 1 |
/// | `Released` | the connection ends | `Parked`; `New` if the PUBREL was sent |
///
/// `New` means that the message has no packet ID, so a finished delivery is `New` again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The client does not have it.
    New,
    /// It was sent with this ID on an earlier connection.
    Parked(u16),
    Sent(u16),
    /// The client has it.
    Released(u16),
}

/// What follows a PUBREC.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Received {
    /// A PUBREL is stored, with the acknowledgement subject of the message; that of a retained one is empty.
    Store(Box<[u8]>),
    /// The PUBREL is on its way.
    Wait,
    /// The PUBREL is sent again.
    Repeat,
    Unknown,
}

#[derive(Debug, Default)]
pub(crate) struct InFlight {
    sent: HashMap<u16, Sent>,
    releases: HashMap<u16, Release>,
    ids: HashMap<Key, u16>,
    parked: usize,
    last_id: u16,
    /// Its memory, while the session has no connection.
    pub(crate) reservation: Option<Box<Reservation>>,
}

impl InFlight {
    /// Messages that count towards the client's limit.
    pub(super) fn len(&self) -> usize {
        self.sent.len() - self.parked + self.releases.len()
    }

    /// About how much memory it takes after [`InFlight::park`].
    pub(crate) fn len_bytes(&self) -> usize {
        let acks = self.sent.values().filter_map(|sent| sent.delivery.as_ref()).map(|(_, ack)| ack.len());
        let tables = self.sent.capacity() * size_of::<(u16, Sent)>() + self.ids.capacity() * size_of::<(Key, u16)>();
        size_of::<Self>() + tables + acks.sum::<usize>()
    }

    pub(super) fn stage(&self, key: Key) -> Stage {
        let Some(&id) = self.ids.get(&key) else { return Stage::New };
        match self.sent.get(&id).filter(|sent| sent.delivery.as_ref().is_some_and(|(own, _)| *own == key)) {
            Some(sent) if sent.is_parked => Stage::Parked(id),
            Some(_) => Stage::Sent(id),
            None => Stage::Released(id),
        }
    }

    /// An unused ID. With QoS 2, it follows from the message if it can, because the client recognizes a repeated message
    /// by its ID, also after a restart of the server.
    pub(super) fn free_id(&mut self, key: Option<Key>, qos: Qos) -> Option<u16> {
        let derived = key.filter(|_| qos == Qos::ExactlyOnce).map(|key| key.consumer % ID_COUNT + key.seq % ID_COUNT);
        let start = derived.unwrap_or(self.last_id.into());
        let mut candidates = (start..start + ID_COUNT).filter_map(|number| u16::try_from(number % ID_COUNT + 1).ok());
        let id = candidates.find(|id| !self.sent.contains_key(id) && !self.releases.contains_key(id))?;
        if derived.is_none() {
            self.last_id = id;
        }
        Some(id)
    }

    pub(super) fn record_sent(&mut self, id: u16, qos: Qos, delivery: Option<(Key, &[u8])>) {
        self.remove(id);
        self.ids.extend(delivery.map(|(key, _)| (key, id)));
        let delivery = delivery.map(|(key, ack)| (key, ack.into()));
        self.sent.insert(id, Sent { delivery, qos, is_parked: false, is_received: false });
    }

    /// Ends the delivery of a PUBLISH, and returns its acknowledgement subject.
    pub(crate) fn remove(&mut self, id: u16) -> Option<Box<[u8]>> {
        let sent = self.sent.remove(&id)?;
        self.parked -= usize::from(sent.is_parked);
        let (key, ack) = sent.delivery?;
        self.ids.remove(&key);
        Some(ack)
    }

    pub(crate) fn handle_received(&mut self, id: u16) -> Received {
        // A repeated PUBREC must not get a PUBREL early. The consumer may still repeat the message, and after a PUBREL
        // the client would take that for a new one.
        if let Some(release) = self.releases.get(&id) {
            return if release.is_sent { Received::Repeat } else { Received::Wait };
        }
        let Some(sent) = self.sent.get_mut(&id).filter(|sent| sent.qos == Qos::ExactlyOnce) else {
            return Received::Unknown;
        };
        if std::mem::replace(&mut sent.is_received, true) {
            return Received::Wait;
        }
        Received::Store(sent.delivery.as_ref().map(|(_, ack)| ack.clone()).unwrap_or_default())
    }

    /// Notes the delivery of a stored PUBREL. Returns the acknowledgement subject of an earlier one with the same ID.
    pub(super) fn record_release(&mut self, id: u16, ack: &[u8], of_message: &[u8]) -> Option<Box<[u8]>> {
        let seq = |ack: &[u8]| std::str::from_utf8(ack).ok().and_then(AckSubject::parse).map(|ack| ack.stream_seq);
        let delivery = Key::of(of_message).map(|(key, _)| (key, Box::from(of_message)));
        let key = delivery.as_ref().map(|(key, _)| *key);
        // The ID may have been given to another message, if the PUBREL is older than this start of the server.
        let is_its_message =
            |sent: &Sent| sent.qos == Qos::ExactlyOnce && sent.delivery.as_ref().map(|(key, _)| *key) == key;
        if self.sent.get(&id).is_some_and(is_its_message) {
            self.remove(id);
        }
        let earlier = self.end_release(id);
        let is_sent = earlier.as_ref().is_some_and(|earlier| earlier.is_sent && seq(&earlier.ack) == seq(ack));
        self.ids.extend(key.map(|key| (key, id)));
        self.releases.insert(id, Release { ack: ack.into(), delivery, is_sent });
        earlier.filter(|earlier| seq(&earlier.ack) != seq(ack)).map(|earlier| earlier.ack)
    }

    /// The acknowledgement subject of the message that a PUBREL is for.
    pub(crate) fn released_message(&self, id: u16) -> Option<Box<[u8]>> {
        self.releases.get(&id)?.delivery.as_ref().map(|(_, ack)| ack.clone())
    }

    /// Notes that a PUBREL is being sent, and returns whether it was before; `None` if it is complete.
    pub(crate) fn record_release_sent(&mut self, id: u16) -> Option<bool> {
        Some(std::mem::replace(&mut self.releases.get_mut(&id)?.is_sent, true))
    }

    /// Takes a PUBCOMP, and returns the acknowledgement subject of the stored PUBREL.
    pub(crate) fn complete(&mut self, id: u16) -> Option<Box<[u8]>> {
        self.end_release(id).map(|release| release.ack)
    }

    fn end_release(&mut self, id: u16) -> Option<Release> {
        let release = self.releases.remove(&id)?;
        if let Some((key, _)) = &release.delivery {
            self.ids.remove(key);
        }
        Some(release)
    }

    /// Frees the IDs of a consumer that will not deliver their messages again: all, or those of earlier connections.
    pub(crate) fn forget(&mut self, consumer: &str, is_parked_only: bool) {
        let consumer = name_hash(consumer);
        let is_meant = |sent: &Sent| {
            (sent.is_parked || !is_parked_only)
                && sent.delivery.as_ref().is_some_and(|(key, _)| key.consumer == consumer)
        };
        let ids: Vec<u16> = self.sent.iter().filter(|(_, sent)| is_meant(sent)).map(|(id, _)| *id).collect();
        for id in ids {
            self.remove(id);
        }
    }

    /// The acknowledgement subjects of the claimed deliveries, oldest first: those of shared subscriptions with QoS 2. The
    /// client may have their messages, so no other member may get them.
    ///
    /// Source: MQTT 5, section 4.8.2.
    pub(crate) fn claimed(&self) -> Vec<Box<[u8]>> {
        self.claims().map(|(_, ack)| ack.into()).collect()
    }

    /// The same, each with its packet ID.
    pub(crate) fn claims(&self) -> impl Iterator<Item = (u16, &[u8])> {
        let deliveries = self.sent.iter().filter(|(_, sent)| sent.qos == Qos::ExactlyOnce);
        let mut claims: Vec<_> = deliveries
            .filter_map(|(id, sent)| sent.delivery.as_ref().map(|(key, ack)| (key, *id, &**ack)))
            .filter(|(key, ..)| key.is_shared)
            .collect();
        claims.sort_unstable_by_key(|(key, id, _)| (key.seq, *id));
        claims.into_iter().map(|(_, id, ack)| (id, ack))
    }

    /// Parks a claim of the session's last server; `false` if it is none, or if its message or its packet ID is in use here.
    pub(crate) fn park_claim(&mut self, id: u16, ack: &[u8]) -> bool {
        let is_free = id != 0 && !self.sent.contains_key(&id) && !self.releases.contains_key(&id);
        let key = Key::of(ack).map(|(key, _)| key);
        let Some(key) = key.filter(|key| is_free && key.is_shared && !self.ids.contains_key(key)) else { return false };
        let delivery = Some((key, ack.into()));
        self.sent.insert(id, Sent { delivery, qos: Qos::ExactlyOnce, is_parked: true, is_received: false });
        self.ids.insert(key, id);
        self.parked += 1;
        true
    }

    /// What the next connection needs to use the same IDs, and the deliveries that other members of a group can take.
    ///
    /// The client may have received these messages. With QoS 2 it recognizes a repetition only by the packet ID, so the
    /// same message under another ID would reach the application twice.
    pub(super) fn park(self) -> (Option<Self>, Vec<Box<[u8]>>) {
        let mut parked = Self { last_id: self.last_id, ..Self::default() };
        let mut shared = Vec::new();
        let released = self.releases.into_iter().filter(|(_, release)| !release.is_sent).map(|(id, release)| {
            (id, Sent { delivery: release.delivery, qos: Qos::ExactlyOnce, is_parked: true, is_received: true })
        });
        for (id, Sent { delivery, qos, .. }) in released.chain(self.sent) {
            match delivery {
                Some((key, ack)) if key.is_shared && qos != Qos::ExactlyOnce => shared.push((key.seq, ack)),
                Some((key, _)) if !parked.sent.contains_key(&id) => {
                    parked.ids.insert(key, id);
                    parked.sent.insert(id, Sent { delivery, qos, is_parked: true, is_received: false });
                }
                Some(_) | None => {}
            }
        }
        parked.parked = parked.sent.len();
        shared.sort_unstable();
        (Some(parked).filter(|parked| parked.parked > 0), shared.into_iter().map(|(_, ack)| ack).collect())
    }

    pub(super) fn release_memory(&mut self) {
        self.sent.shrink_to_fit();
        self.releases.shrink_to_fit();
        self.ids.shrink_to_fit();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delivery(seq: u64) -> (Key, Vec<u8>) {
        let ack = format!("$JS.ACK.$MQTT_msgs.c.1.{seq}.{seq}.0.0").into_bytes();
        (Key::of(&ack).unwrap().0, ack)
    }

    fn send(in_flight: &mut InFlight, seq: u64, qos: Qos) -> u16 {
        let (key, ack) = delivery(seq);
        let id = in_flight.free_id(Some(key), qos).unwrap();
        in_flight.record_sent(id, qos, Some((key, &ack)));
        id
    }

    #[test]
    fn an_id_returns_after_all_others_and_never_while_it_is_in_use() {
        let mut in_flight = InFlight::default();
        assert_eq!(send(&mut in_flight, 1, Qos::AtLeastOnce), 1);
        for (seq, expected) in (2..).zip((2..=u16::MAX).chain([2])) {
            assert_eq!(send(&mut in_flight, seq, Qos::AtLeastOnce), expected);
            assert_eq!(in_flight.remove(expected).as_deref(), Some(&*delivery(seq).1));
        }
        let parked = in_flight.park().0.unwrap();
        assert_eq!((parked.stage(delivery(1).0), parked.len()), (Stage::Parked(1), 0));
    }

    #[test]
    fn a_message_with_qos_2_is_recognized_after_a_restart() {
        let (mut before, mut after) = (InFlight::default(), InFlight::default());
        send(&mut before, 6, Qos::ExactlyOnce);
        let (id, (key, ack)) = (send(&mut before, 7, Qos::ExactlyOnce), delivery(7));
        assert_eq!(before.handle_received(id), Received::Store(ack.clone().into()));
        assert_eq!(after.free_id(Some(key), Qos::ExactlyOnce), Some(id));
        after.record_release(id, b"$JS.ACK.$MQTT_out.p.1.1.1.0.0", &ack);
        assert_eq!(after.stage(key), Stage::Released(id));
        assert!(after.complete(id).is_some());
        assert_eq!((after.stage(key), after.len()), (Stage::New, 0));
    }
}
