//! [`PurgeSteps`]: a purge of many messages as a series of small ones, between which the stream takes messages.
//!
//! Each step is an ordinary purge below a sequence, so replicas apply it like any other. The oldest messages go first. If the server
//! or its leadership ends midway, the client gets no success, and the newer ones are left for the next request.
//!
//! For writers, all messages are gone with the first step. Otherwise a counter or a condition would build on a value that a later step
//! removes, and the new message would carry that value past the purge.

use std::sync::Arc;

use jetstream_api::request::PurgeRequest;
use jetstream_api::{ApiError, ErrorCode, check_purge};
use store::{Filter, Position};

use super::Stream;
use super::remove::Purged;
use super::rounds::PurgeExtent;
use crate::environment::StreamContext;
use crate::step_pace::STEP_WORK;

/// What finding a message and writing its tombstone add. A purge without a filter removes whole blocks.
const FILTERED_WORK: u64 = 31;

/// A purge that a request has begun.
#[derive(Debug)]
pub struct PurgeSteps {
    request: PurgeRequest,
    /// The last sequence at the first step. Later messages stay, and `keep` does not count those that are durable.
    last_seq: Option<u64>,
    /// The last change before the request.
    preceding: Option<Position>,
    /// Where the next step begins; 0 before the first.
    from: u64,
    /// The last step, until its messages are counted.
    uncounted: Option<Purged>,
    msgs: u64,
    /// Exists from the first step to the last.
    extent: Option<Arc<PurgeExtent>>,
}

impl PurgeSteps {
    pub fn new(request: PurgeRequest) -> Self {
        Self { request, last_seq: None, preceding: None, from: 0, uncounted: None, msgs: 0, extent: None }
    }

    /// Takes the next step. Returns the result of the whole purge with the last one, and otherwise is due again after a
    /// [`STEP_PAUSE`](crate::STEP_PAUSE).
    ///
    /// # Errors
    /// As [`Stream::purge`]. The earlier steps have taken effect.
    pub fn step(&mut self, stream: &mut Stream, context: &mut StreamContext<'_>) -> Result<Option<Purged>, ApiError> {
        check_purge(&stream.config, &self.request)?;
        let last_seq = *self.last_seq.get_or_insert(stream.last.seq);
        // `keep` counts durable messages, or a crash could take the kept ones. Those that came before the request must count.
        let preceding = *self.preceding.get_or_insert(stream.store.assigned());
        if self.request.keep > 0 && !stream.rounds.are_held() && !stream.is_settled(preceding) {
            return Ok(None);
        }
        if let Some(step) = self.uncounted {
            // A leader that ran ahead would fill the log with steps, and messages would wait for all of them.
            if stream.rounds.has_purge_step() {
                return Ok(None);
            }
            self.msgs += stream.purged_msgs(step);
            self.uncounted = None;
        }
        let filter = Filter::new(self.request.filter.as_bytes());
        let mut keep = self.request.keep;
        if keep > 0 && last_seq < stream.last.seq {
            let later = stream.store.count_matches(std::slice::from_ref(&filter), last_seq + 1);
            keep = keep.saturating_add(later.map_err(|error| ErrorCode::StreamGeneral.because(error))?);
        }
        let mut to = if self.request.seq == 0 { last_seq } else { last_seq.min(self.request.seq - 1) };
        if let Some(end) = self.next_end(stream, &filter, to, keep) {
            if keep > 0 {
                to = stream
                    .last_to_go(&filter, end..to, keep)
                    .map_err(|error| ErrorCode::StreamGeneral.because(error))?;
                self.request.seq = to + 1;
                self.request.keep = 0;
            }
            stream.rounds.hide(self.extent.get_or_insert_with(|| Arc::new(PurgeExtent { filter, last_seq: to })));
            let step = PurgeRequest { seq: end + 1, keep: 0, ..self.request.clone() };
            self.uncounted = Some(stream.purge_part(&step, true, context)?);
            self.from = end + 1;
            stream.rounds.has_stepped = true;
            return Ok(None);
        }
        if self.from > 0 && self.request.keep == 0 && !filter.is_all() {
            self.request.seq = to + 1;
        }
        self.extent = None;
        let purged = stream.purge(&PurgeRequest { keep, ..self.request.clone() }, context)?;
        Ok(Some(Purged { msgs: self.msgs + purged.msgs, ..purged }))
    }

    /// Returns the last sequence of the next step, unless that is the last step of a purge up to `to`.
    fn next_end(&self, stream: &mut Stream, filter: &Filter, to: u64, keep: u64) -> Option<u64> {
        // A purge of everything reads no block.
        if filter.is_all() && self.request.seq == 0 && keep == 0 {
            return None;
        }
        let work = 1 + stream.consumers.set.unfiltered_len() as u64 + if filter.is_all() { 0 } else { FILTERED_WORK };
        let name = &stream.config.name;
        let warn = |error: &store::Error| tracing::warn!("JetStream stream '{name}' is purged in one step: {error}");
        let end = stream.store.purge_step_end(filter, self.from, STEP_WORK / work).inspect_err(warn).ok()?;
        // Consumers know only of durable messages.
        let end = end.filter(|end| *end < to.min(stream.durable_seq))?;
        let mut left = || stream.store.count_matches(std::slice::from_ref(filter), end + 1).inspect_err(warn).ok();
        (keep == 0 || left()? >= keep).then_some(end)
    }
}

impl Stream {
    /// Returns the last of `seqs` after which `keep` messages match. That holds for the first.
    fn last_to_go(&mut self, filter: &Filter, mut seqs: std::ops::Range<u64>, keep: u64) -> store::Result<u64> {
        while seqs.start + 1 < seqs.end {
            let middle = seqs.start.midpoint(seqs.end);
            if self.store.count_matches(std::slice::from_ref(filter), middle + 1)? >= keep {
                seqs.start = middle;
            } else {
                seqs.end = middle;
            }
        }
        Ok(seqs.start)
    }
}
