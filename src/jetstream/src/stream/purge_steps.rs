//! [`PurgeSteps`]: a purge of many messages as a series of small ones, between which the stream takes messages.
//!
//! Each step is an ordinary purge below a sequence, so replicas apply it like any other. The oldest messages go first. If the server
//! or its leadership ends midway, the client gets no success, and the newer ones are left for the next request.
//!
//! For writers, all messages are gone with the first step. Otherwise a counter or a condition would build on a value that a later step
//! removes, and the new message would carry that value past the purge.

use std::ops::Range;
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
                let count_after = |seq: u64| stream.store.count_matches(std::slice::from_ref(&filter), seq + 1);
                to = last_to_go(end..to, keep, count_after).map_err(|error| ErrorCode::StreamGeneral.because(error))?;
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

/// Returns the last of `seqs` after which at least `keep` messages match. That holds for the first.
///
/// Each count may pass all subjects of the stream, while publishers wait. So the search uses by how much a count misses `keep`: a
/// sequence has at most one message, and the result is at least that far away. If all messages match, two counts are enough.
fn last_to_go(
    mut seqs: Range<u64>,
    keep: u64,
    mut count_after: impl FnMut(u64) -> store::Result<u64>,
) -> store::Result<u64> {
    while seqs.start + 1 < seqs.end {
        let middle = seqs.start.midpoint(seqs.end);
        let count = count_after(middle)?;
        if count >= keep {
            seqs.start = middle.saturating_add(count - keep).min(seqs.end - 1);
        } else {
            seqs.end = (middle + 1).saturating_sub(keep - count);
        }
    }
    Ok(seqs.start)
}

#[cfg(test)]
mod tests {
    use super::last_to_go;

    #[test]
    fn the_search_for_the_kept_messages_agrees_with_a_pass_over_all_sequences() {
        // Bit `n` says whether sequence `n` matches. Those from 8 on came after the request.
        for matches in 0..1_u32 << 10 {
            let count_after = |seq: u64| u64::from((matches >> (seq + 1)).count_ones());
            for keep in 1..=count_after(0) {
                let expected = (0..8).rfind(|seq| count_after(*seq) >= keep);
                assert_eq!(last_to_go(0..8, keep, |seq| Ok(count_after(seq))).ok(), expected, "{matches:b}, {keep}");
            }
        }
    }

    #[test]
    fn two_counts_find_the_kept_messages_if_all_match() {
        for keep in [1, 1000, 500_000, 999_000] {
            let mut counts = 0;
            let found = last_to_go(0..1_000_000, keep, |seq| {
                counts += 1;
                Ok(1_000_000 - seq)
            });
            assert_eq!(found.ok(), Some(1_000_000 - keep));
            assert!(counts <= 2, "{counts} counts to keep {keep}");
        }
    }
}
