//! [`SwitchState`]: what order by key and dead letters add to the state of a consumer. It has format level 2.
//!
//! | field | type |
//! |---|---|
//! | 1 with order by key, otherwise 0 | u8 |
//! | the token positions of its keys; none for whole subjects | counted bytes |
//! | heads: count; then sequence and key | uvarint; uvarint, counted bytes |
//! | dying messages: count; then sequence and reason | the same |
//!
//! A backup has the state of such a consumer twice. `state` has it [without switches](ConsumerState::without_switches), for
//! nats-server and releases up to 0.7.0. They ignore [`WHOLE_STATE`], which has [all of it](ConsumerState::to_backup_text).

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use data_encoding::BASE64;

use crate::FormatError;
use crate::consumer::{ConsumerState, SequencePair};
use crate::cursor::{Cursor, put_counted, put_uvarint};
use crate::record::SEQUENCE_MAX;
use crate::sequence_set::SequenceSet;

/// The field of a consumer in a backup that has its state with the switches.
pub const WHOLE_STATE: &str = "nats_rs_state";

/// The heads and the dying messages of a consumer.
///
/// With order by key, the last delivered stream sequence is the *scan position*. A message that matches the filters is unfinished if
/// it is after that position, or at or after the head of its key. Only heads can be pending.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SwitchState {
    /// Whether the consumer has order by key.
    pub is_ordered: bool,
    /// The token positions of its keys; none for whole subjects. Another server may have changed the configuration.
    pub positions: Vec<u8>,
    /// The oldest unfinished message of each key that has one up to the scan position. The key is stored because the message may be
    /// removed while the consumer does not run.
    pub heads: BTreeMap<u64, Arc<[u8]>>,
    /// The pending messages whose dead letters are not known to be stored, with their reasons.
    pub dying: BTreeMap<u64, Arc<[u8]>>,
    /// With order by key, the consumer sequences of the pending messages, whose order differs from that of the stream. Not stored.
    pub first_deliveries: SequenceSet,
}

impl SwitchState {
    /// Returns the state with the same keys, and no heads or dying messages.
    pub fn cleared(&self) -> Self {
        Self { is_ordered: self.is_ordered, positions: self.positions.clone(), ..Self::default() }
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        out.push(self.is_ordered.into());
        put_counted(out, &self.positions);
        for table in [&self.heads, &self.dying] {
            put_uvarint(out, table.len() as u64);
            for (seq, text) in table {
                put_uvarint(out, *seq);
                put_counted(out, text);
            }
        }
    }

    pub(crate) fn decode(cursor: &mut Cursor<'_>) -> Result<Self, FormatError> {
        let is_ordered = cursor.u8("the order of a consumer")? != 0;
        let positions = cursor.counted("the key of a consumer")?.to_vec();
        let mut table = |part| -> Result<_, FormatError> {
            (0..cursor.uvarint(part)?).map(|_| Ok((cursor.uvarint(part)?, cursor.counted(part)?.into()))).collect()
        };
        Ok(Self { is_ordered, positions, heads: table("a head")?, dying: table("a dying message")?, ..Self::default() })
    }
}

impl ConsumerState {
    /// Returns the heads and dying messages, if the consumer has order by key.
    #[inline]
    pub fn ordered(&self) -> Option<&SwitchState> {
        self.switches.as_deref().filter(|switches| switches.is_ordered)
    }

    /// Whether a message waits for its dead letter to be stored.
    #[inline]
    pub fn is_dying(&self, seq: u64) -> bool {
        self.switches.as_ref().is_some_and(|switches| switches.dying.contains_key(&seq))
    }

    /// Returns the state that delivers everything after the ack floor again. Any server can continue from it.
    ///
    /// It also repeats messages that were given up at the floor. `o.dat` has no room for the count of that one message, and without
    /// it a work queue would take the message for acknowledged.
    pub fn at_ack_floor(&self) -> Self {
        let mut edge =
            SequencePair { consumer_seq: self.delivered.consumer_seq, stream_seq: self.ack_floor.stream_seq };
        while edge.stream_seq > 0 && self.redelivered.contains_key(&edge.stream_seq) {
            edge.stream_seq -= 1;
        }
        let redelivered = self.redelivered.range(..=edge.stream_seq).map(|(seq, count)| (*seq, *count)).collect();
        Self { delivered: edge, ack_floor: edge, redelivered, ..Self::default() }
    }

    /// Returns the state for `o.dat` and for servers that do not know the switches. Messages may repeat, but none is lost.
    ///
    /// With order by key, that is the state at the ack floor: messages that were passed over would count as finished. With dead
    /// letters, pending messages lose their counts: after a last delivery, they would be given up without a copy.
    pub fn without_switches(&self) -> Cow<'_, Self> {
        match &self.switches {
            None => Cow::Borrowed(self),
            Some(switches) if switches.is_ordered => Cow::Owned(self.at_ack_floor()),
            Some(_) => {
                let mut plain = Self { switches: None, ..self.clone() };
                plain.redelivered.retain(|seq, _| !self.pending.contains_key(seq));
                Cow::Owned(plain)
            }
        }
    }

    /// Returns the value of [`WHOLE_STATE`]: the [exact bytes](Self::encode_exact) in base64. A state without switches needs none.
    pub fn to_backup_text(&self) -> Option<String> {
        self.switches.as_ref()?;
        let mut bytes = Vec::new();
        self.encode_exact(&mut bytes);
        Some(BASE64.encode(&bytes))
    }

    /// Reads the value of [`WHOLE_STATE`]; `None` if no consumer can have such a state.
    ///
    /// Any client may upload a backup, so this checks what a consumer assumes of its own files.
    pub fn from_backup_text(text: &str) -> Option<Self> {
        let bytes = BASE64.decode(text.as_bytes()).ok()?;
        let state = Self::decode_exact(&mut Cursor::new(&bytes)).ok()?;
        let SwitchState { is_ordered, heads, dying, .. } = state.switches.as_deref()?;
        if state.delivered.stream_seq > SEQUENCE_MAX || !dying.keys().all(|seq| state.pending.contains_key(seq)) {
            return None;
        }
        if !is_ordered {
            return heads.is_empty().then_some(state);
        }
        let has_one_head_per_key = heads.values().collect::<BTreeSet<_>>().len() == heads.len();
        let are_heads_scanned = heads.keys().all(|seq| (1..=state.delivered.stream_seq).contains(seq));
        let are_only_heads_pending = state.pending.keys().all(|seq| heads.contains_key(seq));
        (has_one_head_per_key && are_heads_scanned && are_only_heads_pending).then_some(state)
    }

    /// With order by key, sets the ack floor from the heads and the pending messages.
    pub fn follow_heads(&mut self) {
        let Some(switches) = self.ordered() else { return };
        let below = |lowest: Option<u64>, last| lowest.map_or(last, |lowest| lowest.saturating_sub(1));
        self.ack_floor = SequencePair {
            consumer_seq: below(switches.first_deliveries.first(), self.delivered.consumer_seq),
            stream_seq: below(switches.heads.first_key_value().map(|(head, _)| *head), self.delivered.stream_seq),
        };
    }

    /// Rebuilds [`SwitchState::first_deliveries`], after the pending messages were replaced.
    pub fn index_pending(&mut self) {
        if let Some(switches) = self.switches.as_mut().filter(|switches| switches.is_ordered) {
            switches.first_deliveries = self.pending.values().map(|pending| pending.consumer_seq).collect();
        }
    }
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;

    use super::*;
    use crate::consumer::Pending;

    fn state() -> ConsumerState {
        let (heads, dying) = ([(4, b"a"), (7, b"b")], [(7, b"term")]);
        let (heads, dying) = (heads.map(|(seq, it)| (seq, it[..].into())), dying.map(|(seq, it)| (seq, it[..].into())));
        let switches = SwitchState { is_ordered: true, heads: heads.into(), dying: dying.into(), ..Default::default() };
        let mut state = ConsumerState {
            delivered: SequencePair { consumer_seq: 6, stream_seq: 9 },
            pending: [(7, Pending { consumer_seq: 5, delivered_at: Timestamp::from_nanos(1) })].into(),
            switches: Some(Box::new(switches)),
            ..ConsumerState::default()
        };
        state.index_pending();
        state.follow_heads();
        state
    }

    #[test]
    fn the_bytes_of_heads_and_dying_messages_stay() {
        let mut bytes = Vec::new();
        state().encode_exact(&mut bytes);
        let switches = [&[1, 0, 2, 4, 1, b'a', 7, 1, b'b', 1, 7, 4][..], b"term"].concat();
        assert_eq!(bytes, [&[0xff; 9][..], &[1], &switches, &[4, 3, 6, 9, 1, 7, 5, 2, 0]].concat());
        assert_eq!(ConsumerState::decode_exact(&mut Cursor::new(&bytes)), Ok(state()));
        assert!((0..bytes.len()).all(|len| ConsumerState::decode_exact(&mut Cursor::new(&bytes[..len])).is_err()));
    }

    #[test]
    fn the_bytes_of_the_whole_state_in_a_backup_stay() {
        let text = "////////////AQEAAgQBYQcBYgEHBHRlcm0EAwYJAQcFAgA=";
        assert_eq!(state().to_backup_text().as_deref(), Some(text));
        assert_eq!(ConsumerState::from_backup_text(text), Some(state()));
        assert_eq!(ConsumerState::default().to_backup_text(), None);
    }

    #[test]
    fn a_backup_cannot_bring_heads_that_contradict_the_state() {
        let damages: [fn(&mut SwitchState); 6] = [
            |it| drop(it.heads.insert(10, b"c"[..].into())),
            |it| drop(it.heads.insert(0, b"c"[..].into())),
            |it| drop(it.heads.insert(5, b"a"[..].into())),
            |it| drop(it.heads.remove(&7)),
            |it| drop(it.dying.insert(4, b"term"[..].into())),
            |it| it.is_ordered = false,
        ];
        for (index, damage) in damages.into_iter().enumerate() {
            let mut state = state();
            damage(state.switches.as_mut().expect("it has switches"));
            let text = state.to_backup_text().expect("it has switches");
            assert_eq!(ConsumerState::from_backup_text(&text), None, "{index}");
        }
    }

    #[test]
    fn the_bytes_of_each_kind_of_key_stay() {
        let kinds: [(bool, &[u8], &[u8]); 3] =
            [(false, &[], &[0, 0, 0, 0]), (true, &[], &[1, 0, 0, 0]), (true, &[2, 3], &[1, 2, 2, 3, 0, 0])];
        for (is_ordered, positions, bytes) in kinds {
            let switches = SwitchState { is_ordered, positions: positions.to_vec(), ..SwitchState::default() };
            let mut encoded = Vec::new();
            switches.encode(&mut encoded);
            assert_eq!(encoded, bytes);
            assert_eq!(SwitchState::decode(&mut Cursor::new(bytes)), Ok(switches));
        }
    }

    #[test]
    fn other_servers_do_not_take_a_given_up_message_for_acknowledged() {
        let given_up = ConsumerState { redelivered: [(1, 2), (3, 2)].into(), ..state() };
        let other = ConsumerState::decode(&given_up.encode(Timestamp::EPOCH)).expect("it was encoded");
        assert_eq!((other.delivered.stream_seq, other.redelivered), (2, [(1, 2)].into()));
    }

    #[test]
    fn other_servers_continue_at_the_lowest_head() {
        let other = ConsumerState::decode(&state().encode(Timestamp::EPOCH)).expect("it was encoded");
        assert_eq!((other.delivered.stream_seq, other.ack_floor.stream_seq, other.pending.len()), (3, 3, 0));
    }
}
