//! Describes many consumers of a stream without stopping it for long.

use jetstream::{Stream, StreamContext};
use jetstream_api::ConsumerInfo;
use server_core::Batch;

use crate::stream_owner::StreamOwner;

/// Removes what only users of the consumer's account may see: a key is the subject of a message, or a part of it.
pub(crate) fn hide_subjects(info: &mut ConsumerInfo) {
    if let Some(oldest) = info.nats_rs.as_mut().and_then(|switches| switches.oldest_key.as_mut()) {
        oldest.key.clear();
    }
}

/// Returns what `describe` says of the consumers that still exist; `None` if the stream does not serve here.
///
/// A description may have to count the consumer's pending messages, which takes long among many subjects. So the stream first
/// starts to count for all of them together, and runs between any two descriptions.
pub(crate) fn describe_each(
    owner: &StreamOwner,
    names: &[String],
    batch: &mut Batch,
    describe: impl Fn(&mut Stream, &str, &mut StreamContext<'_>) -> Option<ConsumerInfo>,
) -> Option<Vec<ConsumerInfo>> {
    for some in names.chunks(jetstream_api::response::INFOS_MAX) {
        owner.with_stream(batch, |stream, turn| {
            for name in some {
                stream.with_consumer(name, turn, |consumer, upstream, _| consumer.count_pending(upstream));
            }
        })?;
    }
    let mut infos = Vec::with_capacity(names.len());
    for name in names {
        infos.extend(owner.with_stream(batch, |stream, turn| describe(stream, name, turn))?);
    }
    Some(infos)
}
