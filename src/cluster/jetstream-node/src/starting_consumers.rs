//! [`StartingConsumers`]: the new consumers of a standalone stream whose start positions are being synced.
//!
//! Without its position, the policy of a consumer would choose a later one after a crash, and it would skip messages. So the
//! response to its creation waits for that sync. The stream does not.

use std::collections::BTreeMap;

use jetstream::{ConsumerId, Stream, StreamContext};
use jetstream_api::{ApiError, ErrorCode};

#[derive(Default)]
pub(crate) struct StartingConsumers {
    syncing: BTreeMap<ConsumerId, String>,
    /// The latest consumer whose sync has failed.
    failed: Option<ConsumerId>,
}

impl StartingConsumers {
    pub(crate) fn insert(&mut self, id: ConsumerId, name: String) {
        self.syncing.insert(id, name);
    }

    pub(crate) fn contains(&self, id: ConsumerId) -> bool {
        self.syncing.contains_key(&id)
    }

    /// Due after the stream has taken the outcome of a consumer's sync.
    pub(crate) fn handle_synced(
        &mut self,
        id: ConsumerId,
        stream: &mut Stream,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let name = self.syncing.remove(&id).filter(|name| stream.consumer_id(name) == Some(id));
        let checked = name.map_or(Ok(()), |name| delete_if_failed(&name, stream, context));
        checked.inspect_err(|_| self.failed = self.failed.max(Some(id)))
    }

    /// Returns whether a creation has succeeded, once that is known.
    pub(crate) fn has_started(&self, id: ConsumerId, stream: &Stream) -> Option<bool> {
        let exists = || stream.consumers().any(|consumer| stream.consumer_id(consumer.name()) == Some(id));
        (!self.contains(id)).then(|| Some(id) > self.failed || exists())
    }
}

/// Deletes a new consumer whose store has failed, and returns why.
pub(crate) fn delete_if_failed(
    name: &str,
    stream: &mut Stream,
    context: &mut StreamContext<'_>,
) -> Result<(), ApiError> {
    let failure = stream.with_consumer(name, context, |consumer, _, _| consumer.take_failure());
    let Some(error) = failure.flatten() else { return Ok(()) };
    // It stops running in any case, and the next consumer of its name removes what is left of its files.
    drop(stream.delete_consumer(name, context));
    Err(ErrorCode::ConsumerStoreFailed.because(error))
}
