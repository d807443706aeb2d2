//! Changes of a consumer's stored state other than deliveries and acknowledgements: after a start, a purge or a clock jump.

use clock::Timestamp;
use jetstream_api::switches::{OrderBy, Switches};
use jetstream_api::{ConsumerConfig, DeliverPolicy};
use store::{ConsumerStore, StoredMessage, StreamStore};
use store_format::consumer::{ConsumerState, SequencePair};
use store_format::consumer_switches::SwitchState;

use super::consumer_clock::CHANGE_MIN;
use super::settings::Settings;

/// Writes down where a new consumer starts, for it to start there again; durable with the store's next sync.
pub(super) fn keep_start(store: &mut dyn ConsumerStore, config: &ConsumerConfig, below: u64) -> store::Result<()> {
    store.set_starting(below)?;
    let starts_anew = matches!(config.deliver_policy, DeliverPolicy::All) || config.opt_start_seq > 0;
    if below == 0 && !starts_anew {
        // Without a file this is no state, and after a restart the policy would choose a later start.
        store.reset(0)?;
        store.write_start()?;
    }
    Ok(())
}

/// Messages that are out and have left the stream. It reads no message.
///
/// A message that a replica has to fetch from its peers has not left. Forgetting it would count it as acknowledged, and
/// it would not be delivered after the repair.
pub(super) fn vanished(state: &ConsumerState, stream: &dyn StreamStore) -> Vec<u64> {
    state.pending.keys().copied().filter(|seq| !stream.is_stored(*seq) && !stream.is_being_fetched(*seq)).collect()
}

/// Waits no longer for messages, ascending, and for them alone, whatever an acknowledgement of them would stand for. Heads are
/// left to the keys, which must name their successors.
pub(super) fn forget(store: &mut dyn ConsumerStore, gone: &[u64]) -> store::Result<()> {
    if store.state().ordered().is_some() {
        return Ok(());
    }
    let is_cumulative = store.config().ack_policy.is_cumulative();
    for (index, seq) in gone.iter().enumerate() {
        let state = store.state();
        let Some(pending) = state.pending.get(seq) else { continue };
        // With the policy `all`, acknowledging this message would also acknowledge the earlier ones, which still wait
        // for their client and would never be delivered again. So the state is rewritten without it.
        if is_cumulative && state.pending.first_key_value().is_some_and(|(first, _)| first < seq) {
            let rest = gone.get(index..).unwrap_or_default();
            return store.force_update(without(state, rest)).map(|_| ());
        }
        let consumer_seq = pending.consumer_seq;
        match store.update_acks(consumer_seq, *seq) {
            Ok(_) | Err(store::Error::ConsumerRefused(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn without(state: &ConsumerState, gone: &[u64]) -> ConsumerState {
    let mut left = state.clone();
    for seq in gone {
        left.pending.remove(seq);
        left.redelivered.remove(seq);
    }
    if left.pending.is_empty() {
        left.ack_floor = left.delivered;
    }
    left
}

/// Lets both edges of a consumer that has nothing out follow the first message that it may need.
pub(super) fn raise_floor(store: &mut dyn ConsumerStore, first_seq: u64) -> store::Result<()> {
    let state = store.state();
    let edge = first_seq.saturating_sub(1);
    if !state.pending.is_empty() || state.ack_floor.stream_seq >= edge {
        return Ok(());
    }
    let stream_seq = state.delivered.stream_seq.max(edge);
    let delivered = SequencePair { consumer_seq: state.delivered.consumer_seq, stream_seq };
    store.update(ConsumerState { delivered, ack_floor: delivered, ..state.clone() })?;
    Ok(())
}

/// Brings the state of a consumer in line with a stream that changed while the consumer was away: messages that are gone
/// are not waited for, and where the stream lost its end the consumer goes back to it. Whether messages are out that its filters
/// don't stand for.
pub(super) fn reconcile(
    store: &mut dyn ConsumerStore,
    settings: &Settings,
    stream: &mut dyn StreamStore,
) -> store::Result<bool> {
    let stream_state = stream.state();
    // The stream has lost its last messages and will assign their sequences again. A consumer that stayed ahead would
    // take the new messages for delivered, and skip them.
    if store.state().delivered.stream_seq > stream_state.last_seq {
        store.force_update(cut_back(store.state(), stream_state.last_seq))?;
    }
    let mut message = StoredMessage::default();
    let mut has_strays = false;
    for seq in store.state().pending.keys() {
        // The store reports a message that cannot be read, which may be on any subject.
        let loaded = stream.load_seq_into(*seq, &mut message);
        has_strays |= loaded.map_or(true, |exists| exists && !settings.matches(&message.subject));
    }
    let gone = vanished(store.state(), stream);
    forget(store, &gone)?;
    store.remove_redelivered_below(stream_state.first_seq)?;
    Ok(has_strays)
}

/// A state that doesn't reach behind the end of the stream; sequences of deliveries are not used again.
fn cut_back(state: &ConsumerState, last_seq: u64) -> ConsumerState {
    let mut cut = state.clone();
    cut.pending.split_off(&(last_seq + 1));
    cut.redelivered.split_off(&(last_seq + 1));
    cut.delivered.stream_seq = last_seq;
    if let Some(switches) = &mut cut.switches {
        switches.heads.split_off(&(last_seq + 1));
        switches.dying.split_off(&(last_seq + 1));
    }
    if cut.ordered().is_some() {
        cut.index_pending();
        cut.follow_heads();
    } else if cut.ack_floor.stream_seq > last_seq || cut.pending.is_empty() {
        cut.ack_floor = cut.delivered;
        cut.pending.clear();
    }
    cut
}

/// Gives a stored state the form that the configuration needs, and returns the switches that are in force.
pub(super) fn adapt_state(store: &mut dyn ConsumerStore, config: &ConsumerConfig) -> store::Result<Switches> {
    let state = store.state();
    let switches = Switches::of(config).unwrap_or_default();
    let positions = switches.order_by.as_ref().map(|by| match by {
        OrderBy::Subject => Vec::new(),
        OrderBy::Tokens(positions) => positions.clone(),
    });
    let is_other_order = positions.as_ref() != state.ordered().map(|stored| &stored.positions);
    if !is_other_order && state.switches.is_some() == switches.have_state() {
        return Ok(switches);
    }
    // Only the ack floor means the same with other keys, or without any. A scan position lies beyond the messages that
    // wait behind a head, so a consumer that continued there would never deliver them.
    let mut adapted = if is_other_order { state.at_ack_floor() } else { state.clone() };
    for seq in adapted.switches.take().into_iter().flat_map(|old| old.dying.into_keys()) {
        // It is given up, as after `max_deliver`.
        adapted.pending.remove(&seq);
        *adapted.redelivered.entry(seq).or_default() += 1;
    }
    let is_ordered = positions.is_some();
    let positions = positions.unwrap_or_default();
    adapted.switches =
        switches.have_state().then(|| Box::new(SwitchState { is_ordered, positions, ..SwitchState::default() }));
    store.force_update(adapted)?;
    Ok(switches)
}

/// Moves the delivery times of pending messages, after the wall clock was set by `nanos` and shows `now`.
///
/// A time that was in the future stays if the clock has advanced, unless the message `is_delayed` by a NAK. It was stored before
/// the consumer was opened on a clock that was behind, as on a machine that starts before it has asked a time server.
pub(super) fn shift_times(
    store: &mut dyn ConsumerStore,
    nanos: i64,
    now: Timestamp,
    is_delayed: impl Fn(u64) -> bool,
) -> store::Result<()> {
    if store.state().pending.is_empty() {
        return Ok(());
    }
    let mut state = store.state().clone();
    for (seq, pending) in &mut state.pending {
        let shifted = Timestamp::from_nanos(pending.delivered_at.nanos().saturating_add(nanos));
        if nanos < 0 || shifted <= now + CHANGE_MIN || is_delayed(*seq) {
            pending.delivered_at = shifted;
        }
    }
    store.force_update(state)?;
    Ok(())
}

/// How often a message was delivered.
#[inline]
pub(super) fn deliveries(state: &ConsumerState, seq: u64) -> u64 {
    1 + state.redelivered.get(&seq).copied().unwrap_or(0)
}
