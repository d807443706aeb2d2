//! Creating and removing the standalone streams of an account. The requests have been checked before.

use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use jetstream_node::EndKind;
pub(crate) use jetstream_replica::{consumer_meta, stream_meta};
use server_core::Batch;

use super::account::{JsAccount, OfflineStream};
use super::stream_owner::StreamOwner;

impl JsAccount {
    /// Makes a stream and lets its subjects lead to it. Durable after the next commit of the journal.
    ///
    /// # Errors
    /// 10077 if its store can't be made.
    pub(crate) fn create_stream(
        self: &Arc<Self>,
        identity: (StreamConfig, Timestamp),
        past: jetstream_node::Past,
        batch: &mut Batch,
    ) -> Result<Arc<StreamOwner>, ApiError> {
        let context = self.context();
        let domain = self.context().settings().domain.clone();
        let stream = context.storage().create_stream(self.name(), identity, domain, context.clock.wall());
        let stream = stream.map_err(|error| ErrorCode::StreamStoreFailed.because(error))?;
        let owner = StreamOwner::new(stream, past, Arc::clone(self));
        self.insert(Arc::clone(&owner));
        owner.start(batch);
        Ok(owner)
    }

    /// Ends a stream, with its consumers, and removes its files; whether it was there. Durable on return, unless nothing is
    /// synced.
    ///
    /// # Errors
    /// 10050 if the files can't be removed; the stream stays offline then, and can be deleted again.
    pub(crate) fn delete_stream(&self, name: &str, batch: &mut Batch) -> Result<bool, ApiError> {
        let Some(owner) = self.stream(name) else { return Ok(false) };
        owner.end(EndKind::Drop, batch).map_err(|error| self.keep_undeletable(&owner, &error.to_string()))?;
        Ok(true)
    }

    /// Keeps a stream offline that has ended, but whose files can't be removed. Returns the error for the client.
    pub(crate) fn keep_undeletable(&self, owner: &StreamOwner, error: &str) -> ApiError {
        let config = Some((*owner.config()).clone());
        let reason = format!("it can't be deleted: {error}");
        self.insert_offline(owner.name(), OfflineStream { config, reason });
        ErrorCode::StreamDelete.because(error)
    }

    /// Removes the files of a stream that can't be run. Durable on return.
    ///
    /// # Errors
    /// 10050 if they can't be removed; they are at the next start, then.
    pub(crate) fn delete_offline_stream(&self, name: &str) -> Result<(), ApiError> {
        let removed = self.context().end_files((self.name(), name), EndKind::Drop, None);
        removed.map_err(|error| ErrorCode::StreamDelete.because(error))?;
        self.remove_offline(name);
        Ok(())
    }
}
