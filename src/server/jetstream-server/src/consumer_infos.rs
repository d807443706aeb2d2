//! Describes many consumers of a stream without stopping it for long.
//!
//! A description needs the stream's claim, and the stream stores no message while another thread holds that. Most of a description
//! is quick, but `num_pending` may need a count among many subjects. So [`describe_each`] takes the claim many times:
//!
//! ```text
//! for each page of names    claim: start the counts of all these consumers
//! for each consumer         claim: one step of its count     (`count_ahead`)
//!                           pause: the stream runs           (repeated until the count is complete)
//!                           claim: describe it               (`described`)
//! ```
//!
//! Between any two claims, a consumer can be deleted, and the stream can stop serving on this server.

use jetstream::{CountAhead, Counted, Lookup, Stream, StreamContext};
use jetstream_api::{ConsumerInfo, StreamConfig};
use server_core::Batch;

use crate::stream_owner::{StreamOwner, yield_claim};

/// Describes a consumer as lists and monitoring show it; `None` if it does not exist.
pub(crate) fn described(stream: &mut Stream, name: &str, turn: &mut StreamContext<'_>) -> Option<ConsumerInfo> {
    let (mut info, skipped_to) = stream
        .with_consumer(name, turn, |consumer, upstream, turn| (consumer.info(upstream, turn), consumer.skipped_to()))?;
    count_skipped(&mut info, skipped_to, stream.config());
    Some(info)
}

/// Adds the recent past to the description of a consumer.
pub(crate) fn add_history(info: &mut ConsumerInfo, lookup: Lookup, stream: &mut Stream, turn: &mut StreamContext<'_>) {
    info.history = stream
        .with_consumer(&info.name, turn, |consumer, upstream, turn| Box::new(consumer.history(lookup, upstream, turn)));
}

/// Reports the messages up to `skipped_to` as delivered, if the consumer [does so](jetstream_api::ConsumerConfig::counts_skipped).
///
/// `skipped_to` is where the stream ended when the consumer last found no further message for its filters. Only the report changes.
pub(crate) fn count_skipped(info: &mut ConsumerInfo, skipped_to: u64, stream: &StreamConfig) {
    if stream.num_replicas <= 1 {
        // nats-server does this only for replicated consumers, and clients expect the same numbers.
        return;
    }
    let Some(config) = &info.config else { return };
    if config.counts_skipped(stream.retention) {
        info.delivered.stream_seq = info.delivered.stream_seq.max(skipped_to);
    }
}

/// Removes what only users of the consumer's account may see: a key is the subject of a message, or a part of it.
pub(crate) fn hide_subjects(info: &mut ConsumerInfo) {
    let Some(switches) = &mut info.nats_rs else { return };
    if let Some(oldest) = &mut switches.oldest_key {
        oldest.key.clear();
    }
}

/// Reads what the description of a consumer has to count, in steps between which the stream takes messages.
pub(crate) fn count_ahead(owner: &StreamOwner, counted: Counted<'_>, batch: &mut Batch) {
    let mut ahead = CountAhead::new(counted);
    loop {
        let Some(has_more) = owner.with_stream(batch, |stream, _| ahead.step(stream)) else {
            // The stream no longer serves here. The caller notices that at its next claim.
            return;
        };
        if !has_more {
            return;
        }
        yield_claim(owner, batch);
    }
}

/// Describes the consumers that still exist; `None` if the stream does not serve here.
///
/// A description may have to count the consumer's pending messages, which takes long among many subjects. So the stream first
/// starts to count for all of them together, and runs between any two descriptions.
pub(crate) fn describe_each(
    owner: &StreamOwner,
    names: &[String],
    history: Option<Lookup>,
    batch: &mut Batch,
) -> Option<Vec<ConsumerInfo>> {
    for page in names.chunks(jetstream_api::response::INFOS_MAX) {
        owner.with_stream(batch, |stream, turn| {
            for name in page {
                stream.with_consumer(name, turn, |consumer, upstream, _| consumer.count_pending(upstream));
            }
        })?;
    }

    let mut infos = Vec::with_capacity(names.len());
    for name in names {
        count_ahead(owner, Counted::Existing(name), batch);
        let outcome = owner.with_stream(batch, |stream, turn| {
            let mut info = described(stream, name, turn)?;
            if let Some(lookup) = history {
                add_history(&mut info, lookup, stream, turn);
            }
            Some(info)
        });
        // If the stream has stopped serving, the consumers so far must not pass for the whole list.
        let description = outcome?;
        let Some(info) = description else {
            // The consumer was deleted after the caller had listed it.
            continue;
        };
        infos.push(info);
    }
    Some(infos)
}
