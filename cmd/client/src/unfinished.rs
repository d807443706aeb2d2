//! [`UnfinishedStream`]: a new stream on its way to what it should become.

use jetstream_api::{StreamConfig, StreamInfo};

use crate::error::Error;
use crate::jetstream::JetStream;

/// Deletes a new stream when it is dropped, because of an error or a signal, unless [`UnfinishedStream::finish`] was called.
#[must_use = "the stream is deleted when this is dropped"]
pub struct UnfinishedStream {
    jetstream: JetStream,
    /// Empty for a stream that is not to be deleted.
    name: String,
    /// What a stream that existed before gets back.
    config: Option<StreamConfig>,
}

impl JetStream {
    /// Watches over a stream that is about to be created. One that exists already is never deleted.
    pub async fn unfinished_stream(&self, name: &str) -> Result<UnfinishedStream, Error> {
        let name = match self.stream(name).await {
            Err(error) if error.is_unknown_stream() => name.to_owned(),
            Err(error) => return Err(error),
            Ok(_) => String::new(),
        };
        Ok(UnfinishedStream { jetstream: self.clone(), name, config: None })
    }
}

impl UnfinishedStream {
    /// Whether the stream did not exist before.
    pub fn is_new(&self) -> bool {
        !self.name.is_empty()
    }

    /// Creates the stream. If another client has taken its name meanwhile, that client's stream is never deleted.
    pub async fn create(&mut self, config: &StreamConfig) -> Result<StreamInfo, Error> {
        let created = self.jetstream.create_stream(config).await;
        if matches!(&created, Err(Error::Api { error }) if !error.leaves_outcome_open()) {
            self.name.clear();
        }
        Ok(created?.0)
    }

    /// Lets a stream that existed before get this configuration back, in place of one that is only for the meantime.
    pub fn return_to(&mut self, config: &StreamConfig) {
        self.config = Some(config.clone());
    }

    /// Keeps the stream.
    pub fn finish(mut self) {
        self.name = String::new();
        self.config = None;
    }
}

impl Drop for UnfinishedStream {
    fn drop(&mut self) {
        let jetstream = self.jetstream.clone();
        let name = std::mem::take(&mut self.name);
        if !name.is_empty() {
            self.jetstream.connection().bid_farewell(async move {
                if let Err(error) = jetstream.delete_stream(&name).await
                    && !error.is_unknown_stream()
                {
                    jetstream
                        .connection()
                        .remark(&format!("warning: the unfinished stream {name} may remain: {error}"));
                }
            });
        } else if let Some(config) = self.config.take() {
            self.jetstream.connection().bid_farewell(async move {
                if let Err(error) = jetstream.update_stream(&config).await {
                    let text = format!("warning: the stream {} may keep temporary settings: {error}", config.name);
                    jetstream.connection().remark(&text);
                }
            });
        }
    }
}
