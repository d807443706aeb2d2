//! [`SwitchChange`]: the changes that only consumers with order by key or dead letters make, and their rules.
//!
//! With order by key, only the oldest unfinished message of each key, its *head*, may be delivered. The *scan position* is the
//! sequence up to which the consumer has looked for heads; the state keeps it in `delivered.stream_seq`. A message is *dying* while
//! it waits for its dead letter.

use std::sync::Arc;

use store_format::FormatError;
use store_format::consumer::{ConsumerState, Pending};
use store_format::cursor::{Cursor, put_counted, put_uvarint};

use super::{ConsumerRefusal, Delivery};

/// One change of the heads or the dying messages. Applying it reads no message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SwitchChange {
    /// Ends the head of a key, names its next one, or both. One change does it all: if a crash could keep the end without the
    /// successor or the scan position, the key's other messages would count as finished.
    Head {
        /// The scan position, which never goes back.
        scan: u64,
        /// The head that ends; 0 for none.
        ended: u64,
        /// Whether that has reached `max_deliver`, and so stays in a stream that keeps what consumers need.
        is_given_up: bool,
        /// The new head; 0 for none.
        next: u64,
        /// The key of the new head.
        key: Arc<[u8]>,
    },
    /// Notes that a pending message gets a dead letter.
    Dying {
        seq: u64,
        /// The value of its header `Nats-Dead-Reason`.
        reason: Arc<[u8]>,
    },
}

impl SwitchChange {
    /// Returns the change that only records the scan position.
    pub fn scanned(scan: u64) -> Self {
        Self::Head { scan, ended: 0, is_given_up: false, next: 0, key: Arc::default() }
    }

    /// Appends the fields in their order. Returns the kind: `first_kind` for a head, and the next one for a dying message.
    pub fn encode(&self, first_kind: u8, out: &mut Vec<u8>) -> u8 {
        match self {
            Self::Head { scan, ended, is_given_up, next, key } => {
                for number in [*scan, *ended, u64::from(*is_given_up), *next] {
                    put_uvarint(out, number);
                }
                put_counted(out, key);
                first_kind
            }
            Self::Dying { seq, reason } => {
                put_uvarint(out, *seq);
                put_counted(out, reason);
                first_kind + 1
            }
        }
    }

    /// Reads the fields of [`Self::Head`], or otherwise those of [`Self::Dying`].
    ///
    /// # Errors
    /// The bytes end too early.
    pub fn decode(is_head: bool, cursor: &mut Cursor<'_>) -> Result<Self, FormatError> {
        if !is_head {
            return Ok(Self::Dying {
                seq: cursor.uvarint("a dying message")?,
                reason: cursor.counted("a reason")?.into(),
            });
        }
        let mut number = || cursor.uvarint("a head");
        let scan = number()?;
        let ended = number()?;
        let is_given_up = number()? != 0;
        let next = number()?;
        Ok(Self::Head { scan, ended, is_given_up, next, key: cursor.counted("a key")?.into() })
    }

    /// Changes nothing if it returns an error.
    pub(super) fn apply(&self, state: &mut ConsumerState) -> Result<(), ConsumerRefusal> {
        let switches = state.switches.as_mut().ok_or(ConsumerRefusal::NoSwitch)?;
        match self {
            Self::Dying { seq, reason } => {
                if !state.pending.contains_key(seq) {
                    return Err(ConsumerRefusal::NotPending { stream_seq: *seq });
                }
                switches.dying.insert(*seq, reason.clone());
            }
            Self::Head { scan, ended, is_given_up, next, key } => {
                if !switches.is_ordered {
                    return Err(ConsumerRefusal::NoSwitch);
                }
                state.delivered.stream_seq = state.delivered.stream_seq.max(*scan).max(*next);
                // A head ends only once. A repeated change would otherwise count another delivery.
                let was_head = *ended > 0 && switches.heads.remove(ended).is_some();
                if was_head {
                    switches.dying.remove(ended);
                    if let Some(pending) = state.pending.remove(ended) {
                        switches.first_deliveries.remove(pending.consumer_seq);
                    }
                    let redeliveries = state.redelivered.remove(ended).unwrap_or(0);
                    // A count without a pending entry marks a message as given up. Without it, the message would count as
                    // acknowledged, and its stream could remove it.
                    if *is_given_up {
                        state.redelivered.insert(*ended, redeliveries.saturating_add(1));
                    }
                }
                if *next > 0 {
                    switches.heads.insert(*next, key.clone());
                }
                state.follow_heads();
            }
        }
        Ok(())
    }
}

/// Notes the delivery of a head. Heads are delivered in any order, and the scan position stays.
pub(super) fn apply_delivered_head(state: &mut ConsumerState, delivery: Delivery) -> Result<bool, ConsumerRefusal> {
    let Delivery { consumer_seq, stream_seq, count, at } = delivery;
    let switches = state.switches.as_mut().filter(|switches| switches.heads.contains_key(&stream_seq));
    let switches = switches.ok_or(ConsumerRefusal::NotPending { stream_seq })?;
    // A redelivery keeps the consumer sequence of the first delivery, which the ack floor must not pass.
    let pending = state.pending.entry(stream_seq).or_insert_with(|| {
        switches.first_deliveries.insert(consumer_seq);
        Pending { consumer_seq, delivered_at: at }
    });
    pending.delivered_at = at;
    state.delivered.consumer_seq = state.delivered.consumer_seq.max(consumer_seq);
    if count > 1 {
        let beyond_first = state.redelivered.entry(stream_seq).or_default();
        *beyond_first = (*beyond_first).max(count - 1);
    }
    Ok(true)
}
