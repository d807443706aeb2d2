//! [`Picture`]: everything that can be seen of a replica.

use clock::Timestamp;
use jetstream_api::StreamConfig;
use jetstream_replica::Applied;
use store::{Filter, StoredMessage, StreamState};
use store_format::consumer::ConsumerState;
use store_format::message_ids::MessageId;
use store_format::schedule::Schedules;
use store_format::sources::Sources;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Picture {
    pub(crate) config: StreamConfig,
    pub(crate) state: StreamState,
    pub(crate) messages: Vec<StoredMessage>,
    pub(crate) subjects: Vec<(Vec<u8>, u64)>,
    pub(crate) consumers: Vec<(u64, String, Timestamp, Vec<u8>, ConsumerState)>,
    pub(crate) ids: Vec<MessageId>,
    pub(crate) schedules: Schedules,
    pub(crate) sources: Sources,
    pub(crate) expiry: Option<Timestamp>,
    pub(crate) time: Timestamp,
}

impl Picture {
    pub(crate) fn of(applied: &mut Applied) -> Self {
        let (picture, lost) = (Self::with_losses(applied), applied.store().lost());
        assert!(lost.seqs.is_empty() && lost.bytes == 0, "{lost:?}");
        picture
    }

    pub(crate) fn with_losses(applied: &mut Applied) -> Self {
        let mut messages: Vec<StoredMessage> = Vec::new();
        while let Some(message) =
            applied.store_mut().load_next(&[], messages.last().map_or(1, |last| last.seq + 1)).expect("readable")
        {
            messages.push(message);
        }
        let store = applied.store();
        let mut subjects = store.subject_totals(&Filter::all());
        subjects.sort();
        let consumers = applied.consumers();
        Self {
            config: applied.config().clone(),
            state: store.state(),
            messages,
            subjects,
            consumers: consumers
                .map(|(slot, of)| (slot, of.name.clone(), of.created, of.json.clone(), of.state().clone()))
                .collect(),
            ids: applied.message_ids().collect(),
            schedules: store.schedules(),
            sources: store.sources(),
            expiry: store.next_deadline().map(|(due_at, _)| due_at),
            time: applied.time(),
        }
    }

    pub(crate) fn has(&self, seq: u64) -> bool {
        self.messages.binary_search_by_key(&seq, |message| message.seq).is_ok()
    }
}
