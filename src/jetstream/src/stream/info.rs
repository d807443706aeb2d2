//! What a stream says of itself.

use std::collections::BTreeMap;

use clock::{Now, Timestamp};
use jetstream_api::{LostStreamData, StreamInfo, StreamState};
use store::{Filter, StreamStore};

use super::Stream;

impl Stream {
    /// The stream with its configuration and state. Subjects are listed page by page with [`Stream::subjects`]; what the
    /// server adds to metadata (see [`jetstream_api::add_answer_metadata`]) is left to whoever answers.
    pub fn info(&self, wants_deleted: bool, now: Now) -> StreamInfo {
        StreamInfo {
            state: self.state(wants_deleted),
            domain: self.domain.as_deref().unwrap_or_default().to_owned(),
            ts: Some(now.wall),
            mirror: self.sourcing.mirror_info(now.mono),
            sources: self.sourcing.source_infos(now.mono),
            ..StreamInfo::of(self.config(), self.created)
        }
    }

    /// The state, durable messages only.
    pub fn state(&self, wants_deleted: bool) -> StreamState {
        let state = store_state(&*self.store, wants_deleted);
        let first_seq = state.first_seq.max(u64::from(self.is_purged));
        StreamState { first_seq, consumer_count: self.consumer_counts().listed, ..state }
    }

    /// Messages by subject, for the subjects that a filter stands for: a page of them, and how many there are in all.
    pub fn subjects(&self, filter: &str, offset: usize, limit: usize) -> (BTreeMap<String, u64>, u64) {
        let totals = self.store.subject_totals(&Filter::new(filter.as_bytes()));
        let count = totals.len() as u64;
        let page = totals.into_iter().skip(offset).take(limit);
        (page.map(|(subject, msgs)| (String::from_utf8_lossy(&subject).into_owned(), msgs)).collect(), count)
    }
}

/// Returns the state of a store, without the consumers of its stream.
pub fn store_state(store: &dyn StreamStore, wants_deleted: bool) -> StreamState {
    let state = store.state();
    let lost = store.lost();
    let deleted = if wants_deleted { store.deleted().iter().collect() } else { Vec::new() };
    let faults = lost.faults();
    let has_lost = lost.bytes > 0 || lost.seqs.first().is_some() || !faults.is_empty();
    StreamState {
        messages: state.msgs,
        bytes: state.bytes,
        first_seq: state.first_seq,
        first_ts: (state.msgs > 0).then_some(state.first_time),
        last_seq: state.last_seq,
        // A stream that begins at a later sequence has no last message.
        last_ts: (state.last_seq > 0).then_some(state.last_time).filter(|time| *time != Timestamp::EPOCH),
        num_subjects: state.subjects,
        subjects: BTreeMap::new(),
        num_deleted: state.deleted,
        deleted,
        lost: has_lost.then(|| {
            let msgs = Vec::from_iter(lost.seqs.iter().take(LostStreamData::LISTED_MAX));
            LostStreamData { omitted: lost.seqs.len() - msgs.len() as u64, msgs, bytes: lost.bytes, faults }
        }),
        consumer_count: 0,
    }
}
