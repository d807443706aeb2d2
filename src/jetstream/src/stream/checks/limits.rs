//! Checks that depend on what limits, rollups and purges are about to remove.

use jetstream_api::{ApiError, DiscardPolicy, StorageType};
use store::{Filter, NewMessage, Occupancy};

use super::Checks;
use crate::stream::forecast::Forecast;
use crate::stream::message::store_error;
use crate::stream::rules::limits_of;

impl Checks<'_> {
    /// Checks a message against limits that refuse new ones, if messages in flight may make room for it. Returns false if the store
    /// can decide.
    #[inline]
    pub(in crate::stream) fn admit(&mut self, message: NewMessage<'_>) -> Result<bool, ApiError> {
        if self.config.discard != DiscardPolicy::New {
            return Ok(false);
        }
        let len = self.store.config().counted_len(message);
        if !self.may_get_room(1, len) {
            return Ok(false);
        }
        let limits = limits_of(self.config);
        self.with_forecast(|forecast, store| {
            let occupancy = forecast.occupancy(message.subject, store);
            limits.check(occupancy, message.headers, len, || forecast.oldest_len(message.subject, store))
        })
        .map(|admitted| admitted.is_some())
    }

    /// Returns what such limits count before a batch. It is exact if the batch may not fit.
    pub(super) fn occupancy(&mut self, subject: &[u8], msgs: u64, bytes: u64) -> Result<Occupancy, ApiError> {
        let held = self.store.occupancy(subject);
        if !self.may_get_room(msgs, bytes) {
            return Ok(held);
        }
        Ok(self.with_forecast(|forecast, store| Ok(forecast.occupancy(subject, store)))?.unwrap_or(held))
    }

    /// Whether the subjects of a filter, whose last message is `seq`, will have none when the next message is stored.
    pub(super) fn is_emptied(&mut self, filter: &Filter, seq: u64) -> Result<bool, ApiError> {
        let is_purged = self.rounds.purges_in_steps(seq, |purged| subject::overlap::is_subset(filter, purged));
        if is_purged || (!self.rounds.are_held() && !self.store.is_stored(seq)) {
            return Ok(true);
        }
        let may_go = self.has_effects_to_come()
            && (self.rounds.replaced_others > self.store.durable()
                || (self.config.discard == DiscardPolicy::Old && self.is_exceeded_with(0, 0)));
        Ok(may_go && self.with_forecast(|forecast, _| Ok(forecast.empties(filter, seq)))? == Some(true))
    }

    fn may_get_room(&self, msgs: u64, bytes: u64) -> bool {
        let has_rollups = || self.rounds.replaced > self.store.durable();
        self.has_effects_to_come()
            && if self.is_exceeded_with(msgs, bytes) {
                self.config.msgs_per_subject_max().is_some() || has_rollups()
            } else {
                self.config.discard_new_per_subject && has_rollups()
            }
    }

    /// In the memory of one server, each message has its effects at once.
    fn has_effects_to_come(&self) -> bool {
        !self.in_flight.is_empty() && (self.rounds.are_held() || self.config.storage == StorageType::File)
    }

    fn is_exceeded_with(&self, msgs: u64, bytes: u64) -> bool {
        if self.config.msgs_max().or(self.config.bytes_max()).is_none() {
            return false;
        }
        let held = self.store.occupancy(b"");
        limits_of(self.config).are_exceeded_by(held.msgs + msgs, held.bytes + bytes)
    }

    /// Returns `None` while a replica fetches damaged messages. It cannot read then, but continues to take messages.
    fn with_forecast<T>(
        &mut self,
        read: impl FnOnce(&mut Forecast, &mut dyn store::StreamStore) -> store::Result<T>,
    ) -> Result<Option<T>, ApiError> {
        let made = Forecast::make(self.rounds.forecast.take(), limits_of(self.config), self.in_flight, self.store);
        match made.and_then(|forecast| read(self.rounds.forecast.insert(forecast), self.store)) {
            Ok(found) => Ok(Some(found)),
            Err(store::Error::Missing { .. }) => Ok(None),
            Err(error) => Err(store_error(&error)),
        }
    }
}
