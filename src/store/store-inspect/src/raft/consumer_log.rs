//! The state of a nats-server's consumer after the last entry of its Raft log.
//!
//! `o.dat` is written up to ten times a second, so it lags behind after a kill. Like a start of nats-server, this applies the snapshot
//! and the whole log to it. Entries that it already has change nothing.

use clock::Timestamp;
use serde_json::Value;
use store::{AckPolicy, ConsumerStore, ConsumerStoreConfig, Delivery, MemoryConsumerStore};
use store_format::consumer::ConsumerState;
use store_format::cursor::Cursor;
use store_format::inventory::LogEnd;

use super::{EntryKind, GroupReader};
use crate::Result;

/// Applies the log of `group` to `state`, and returns where it ends. `config` is that of the consumer's assignment.
pub(crate) fn complete_consumer(
    group: &GroupReader,
    config: &Value,
    state: &mut Option<ConsumerState>,
) -> Result<LogEnd> {
    let ack_policy = match config["ack_policy"].as_str() {
        Some("explicit") => AckPolicy::Explicit,
        Some("all") => AckPolicy::All,
        Some("flow_control") => AckPolicy::FlowControl,
        Some(_) | None => AckPolicy::None,
    };
    let max_deliver = config["max_deliver"].as_u64().filter(|max| *max > 0);
    let rules = ConsumerStoreConfig { max_deliver, ..ConsumerStoreConfig::new(ack_policy) };
    let mut store = MemoryConsumerStore::with_state(rules, state.clone().unwrap_or_default(), state.is_some());
    let end = group.walk(|kind, data| {
        // The store refuses what its state has passed, as that of nats-server does.
        if kind == EntryKind::Snapshot {
            let _ = ConsumerState::decode(data).map(|snapshot| store.update(snapshot));
        } else if kind == EntryKind::Normal {
            apply(&mut store, &mut Cursor::new(data));
        }
    })?;
    *state = store.has_state().then(|| store.state().clone());
    Ok(end)
}

fn apply(store: &mut MemoryConsumerStore, cursor: &mut Cursor<'_>) -> Option<()> {
    let code = cursor.u8("an operation").ok()?;
    let mut number = || cursor.uvarint("a number").ok();
    let result = match code {
        7 => {
            let consumer_seq = number()?;
            let stream_seq = number()?;
            let count = number()?;
            let at = Timestamp::from_nanos(cursor.varint("a time").ok()?);
            store.update_delivered(Delivery { consumer_seq, stream_seq, count, at })
        }
        8 => store.update_acks(number()?, number()?),
        10 => store.update_starting(cursor.u64("the next sequence").ok()?.checked_sub(1)?),
        18 => store.reset(cursor.u64("the next sequence").ok()?.checked_sub(1)?),
        _ => return None,
    };
    result.ok().map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutate::fuzz;
    use crate::raft::tests::{CONSUMER_STATE, SEPARATOR};

    /// Applies entries and snapshots. Returns the state, and whether the store has accepted all of them.
    fn replay(log: &[u8], ack_policy: AckPolicy) -> (ConsumerState, bool) {
        let rules = ConsumerStoreConfig { max_deliver: Some(2), ..ConsumerStoreConfig::new(ack_policy) };
        let (mut store, mut is_accepted) = (MemoryConsumerStore::new(rules), true);
        for entry in log.split(|byte| *byte == SEPARATOR) {
            is_accepted &= match ConsumerState::decode(entry) {
                Ok(snapshot) => store.update(snapshot).is_ok(),
                Err(_) => apply(&mut store, &mut Cursor::new(entry)).is_some(),
            };
        }
        (store.state().clone(), is_accepted)
    }

    #[test]
    fn a_mutated_log_leaves_a_state_that_can_be_written() {
        let (next, largest) = (9_u64.to_le_bytes(), [0xff_u8, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1]);
        // The store refuses the largest consumer sequence, which mutations reach.
        let below_largest = [&[0xfd][..], &largest[1..]].concat();
        let after_snapshot = [
            CONSUMER_STATE.to_vec(),
            vec![7, 3, 3, 1, 2],
            vec![7, 4, 2, 2, 4],
            vec![8, 3, 3],
            vec![8, 4, 2],
            [&[10_u8][..], &next].concat(),
        ];
        let after_reset = [
            [&[18_u8][..], &next].concat(),
            vec![7, 1, 9, 1, 2],
            [&[7_u8][..], &below_largest, &largest, &[1, 2]].concat(),
            vec![8, 1, 9],
            [&[8_u8][..], &below_largest, &largest].concat(),
        ];
        fuzz(vec![after_snapshot.join(&SEPARATOR), after_reset.join(&SEPARATOR)], &[], 2000, |input| {
            let replayed = [AckPolicy::Explicit, AckPolicy::All, AckPolicy::None].map(|policy| replay(input, policy));
            for (state, _) in &replayed {
                let last_seq = state.delivered.stream_seq;
                assert!(state.ack_floor.stream_seq <= last_seq && state.pending.keys().all(|seq| *seq <= last_seq));
                let mut bytes = Vec::new();
                state.encode_exact(&mut bytes);
                assert_eq!(ConsumerState::decode_exact(&mut Cursor::new(&bytes)).as_ref(), Ok(state));
            }
            replayed[0].1
        });
    }
}
