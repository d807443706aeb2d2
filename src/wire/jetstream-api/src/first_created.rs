//! The time of creation that an undeleted stream keeps for its clients.
//!
//! A cluster recognises the files of a deleted stream by its time of creation, so the undeleted one needs a new time. Otherwise
//! a server could take one stream's files for the other's, and delete or serve the wrong ones. But mirrors and sources recognise
//! their origin by that time, too. So the stored configuration has the first time in its metadata. Clients see that time in
//! place of the new one; they neither see nor set the key.

use clock::Timestamp;

use crate::{StreamConfig, StreamInfo};

const KEY: &str = "_nats.undeleted.created";

impl StreamConfig {
    /// Returns when an undeleted stream was first created, unless it has returned as a new stream.
    pub fn first_created(&self) -> Option<Timestamp> {
        Timestamp::parse(self.metadata.get(KEY)?)
    }

    /// Sets or removes that time.
    pub fn set_first_created(&mut self, time: Option<Timestamp>) {
        if let Some(time) = time {
            self.metadata.insert(KEY.to_owned(), time.to_string());
        } else if self.metadata.contains_key(KEY) {
            self.metadata.remove(KEY);
        }
    }
}

impl StreamInfo {
    /// Returns the configuration and the time of creation of a stream as clients see them.
    pub fn of(stored: &StreamConfig, created: Timestamp) -> Self {
        let mut config = stored.clone();
        config.set_first_created(None);
        Self { config, created: stored.first_created().or(Some(created)), ..Self::default() }
    }
}
