//! Requests that take messages away, or show one.

use clock::Timestamp;
use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, PurgeRequest};
use jetstream_api::{
    ApiError, DiscardPolicy, ErrorCode, RetentionPolicy, StorageType, StoredMessage, StreamConfig, StreamState,
    check_message_delete, check_purge, missing_message,
};
use store::{Filter, Position, Purge, Removal, StreamStore};

use super::Stream;
use super::in_flight::OVERDUE;
use super::rounds::{PendingPurge, PurgeKind};
use crate::consumer::Departure;
use crate::environment::StreamContext;

/// What a purge did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Purged {
    /// How many messages went, as far as the store knows that at once; see [`Stream::purged_msgs`].
    pub msgs: u64,
    /// The answer follows once this is durable; see [`Stream::is_durable`].
    pub position: Position,
}

/// The deletion of a message. If it is an erasure, others in the same block can share its syncs.
///
/// The stream must not change between [`Deletions::add`] and [`Deletions::run`].
#[derive(Debug)]
pub struct Deletions {
    how: Removal,
    /// In the order of the requests; never empty.
    seqs: Vec<u64>,
}

/// The stream takes no messages while so many are overwritten.
const ERASURES_MAX: usize = 128;

impl Deletions {
    pub fn new(request: MsgDeleteRequest) -> Self {
        Self { how: if request.no_erase { Removal::Tombstone } else { Removal::Erase }, seqs: vec![request.seq] }
    }

    /// Whether a request has the same outcome before and after the earlier changes of the stream are durable.
    ///
    /// Its message must be durable, and no publish or acknowledgement may be able to remove it. Erasures always wait.
    pub fn is_independent(request: MsgDeleteRequest, stream: &Stream) -> bool {
        let config = &stream.config;
        let keeps_messages = config.retention == RetentionPolicy::Limits
            && config.discard == DiscardPolicy::New
            && (config.max_msgs_per_subject <= 0 || config.discard_new_per_subject)
            && !config.allow_rollup_hdrs;
        keeps_messages && request.no_erase && request.seq <= stream.durable_seq
    }

    /// Adds a request if it erases another durable message with the same syncs. Returns whether it does.
    pub fn add(&mut self, request: MsgDeleteRequest, stream: &Stream) -> bool {
        let is_shared = self.how == Removal::Erase
            && !request.no_erase
            && self.seqs.len() < ERASURES_MAX
            && !self.seqs.contains(&request.seq)
            && self.seqs[0].max(request.seq) <= stream.store.state().last_seq
            && stream.store.can_erase_together(self.seqs[0], request.seq);
        if is_shared {
            self.seqs.push(request.seq);
        }
        is_shared
    }

    pub fn seqs(&self) -> &[u64] {
        &self.seqs
    }

    /// Returns the result of [`Stream::delete_message`] for each request.
    pub fn run(self, stream: &mut Stream, context: &mut StreamContext<'_>) -> Vec<Result<Position, ApiError>> {
        let Self { how, seqs } = self;
        if let Err(error) = check_message_delete(&stream.config) {
            return vec![Err(error); seqs.len()];
        }
        if let Err(error) = stream.store.check_removal(&seqs, how) {
            return vec![Err(ErrorCode::StreamMsgDeleteFailed.because(error)); seqs.len()];
        }
        let removed = match *seqs.as_slice() {
            [seq] if seq > stream.store.state().last_seq && stream.config.storage == StorageType::File => {
                return vec![Err(missing(&stream.config, stream.store.as_ref(), seq))];
            }
            [seq] => stream.store.remove(seq, how),
            _ => stream.store.erase_together(&seqs),
        };
        if matches!(removed, Ok(Some(_))) {
            for seq in &seqs {
                stream.consumers.record_deleting(*seq);
            }
        }
        stream.handle_removed(context);
        stream.left_ids.keep(stream.store.as_mut(), stream.created, context.now.wall, true);
        let outcome = |seq: u64| match &removed {
            Ok(Some(position)) => {
                stream.removed = stream.removed.max(*position);
                Ok(*position)
            }
            Ok(None) => Err(missing(&stream.config, stream.store.as_ref(), seq)),
            Err(error) => {
                let is_gone = matches!(stream.store.load_seq(seq), Ok(None));
                let effect = if is_gone { "the message is deleted, but its bytes are not erased: " } else { "" };
                Err(ErrorCode::StreamMsgDeleteFailed.because(format_args!("{effect}{error}")))
            }
        };
        seqs.into_iter().map(outcome).collect()
    }
}

/// The error for a message that the stream does not have.
fn missing(config: &StreamConfig, store: &dyn StreamStore, seq: u64) -> ApiError {
    let state = store.state();
    let state = StreamState {
        messages: state.msgs,
        first_seq: state.first_seq,
        last_seq: state.last_seq,
        ..StreamState::default()
    };
    missing_message(config.storage, &state, seq)
}

impl Stream {
    /// Purges what a request names, at once.
    ///
    /// # Errors
    /// What the client is told: the stream is sealed or denies purges, the request contradicts itself, or the store fails.
    ///
    /// Source: NATS documentation, "JetStream wire API reference", purging.
    pub fn purge(&mut self, request: &PurgeRequest, context: &mut StreamContext<'_>) -> Result<Purged, ApiError> {
        check_purge(&self.config, request)?;
        self.purge_part(request, false, context)
    }

    /// Does what follows from a purge that has taken effect.
    pub(super) fn finish_purge(&mut self, filter: &Filter, kind: PurgeKind, context: &mut StreamContext<'_>) {
        self.durable_seq = self.durable_seq.max(self.store.state().last_seq);
        self.is_purged |= kind == PurgeKind::All;
        if kind != PurgeKind::Step {
            return self.handle_purged(filter, context);
        }
        // Consumers follow the single messages. Otherwise each would count its pending ones again after every step.
        while let Some(removed) = self.store.next_removed() {
            self.record_left(removed.seq);
            self.report_removed(&removed, Departure::Purged, context);
        }
    }

    /// How many messages a purge has removed, for its response. To be called once, when its position is durable.
    pub fn purged_msgs(&mut self, purged: Purged) -> u64 {
        purged.msgs + self.store.take_purge_count(purged.position).unwrap_or(0)
    }

    /// Deletes a message; erases it unless the request says otherwise. The answer follows once the position is durable.
    ///
    /// # Errors
    /// What the client is told: the stream is sealed or denies it, there is no such message, or the store fails.
    pub fn delete_message(
        &mut self,
        request: MsgDeleteRequest,
        context: &mut StreamContext<'_>,
    ) -> Result<Position, ApiError> {
        Deletions::new(request).run(self, context).swap_remove(0)
    }

    /// Whether ids outlive their messages: a mirror checks none, memory keeps nothing, and a log has all of them anyway.
    fn keeps_ids(&self) -> bool {
        !self.rounds.are_held()
            && self.config.storage == StorageType::File
            && self.config.mirror.is_none()
            && self.dedupe.len() > 0
    }

    /// Has the store report messages that leave the stream, if consumers or message ids need that.
    pub(super) fn follow_removals(&mut self) {
        let has_schedules = self.config.allow_msg_schedules;
        self.store.set_reports_removed(self.consumers.follow_removals() || self.keeps_ids() || has_schedules);
    }

    /// Takes note of a message that has left the stream.
    pub(super) fn record_left(&mut self, seq: u64) {
        self.publishing.schedules.remove_seq(seq);
        if self.keeps_ids() {
            self.left_ids.add(self.dedupe.leave(seq));
        }
    }

    /// Gives the store the IDs of the messages below `seq`, before a purge or a rollup removes those.
    ///
    /// Whole blocks go at once, and the IDs in them. The other way round, a power failure in between would lose them, and a
    /// repeated message would be stored again. Without `is_synced`, the store syncs them when it removes a block.
    pub(super) fn keep_ids_below(&mut self, seq: u64, now: Timestamp, is_synced: bool) {
        // A purge is also the way to drop a block that cannot be read, so a failure does not stop it.
        if !self.store.config().duplicate_window.is_zero()
            && let Err(error) = self.read_ids(now)
        {
            let (account, name) = (self.consumers.account(), &self.config.name);
            tracing::warn!("JetStream stream '{account} > {name}' may accept duplicates of purged messages: {error}");
        }
        if self.keeps_ids() {
            self.left_ids.add(self.dedupe.leave_below(seq));
        }
        self.left_ids.keep(self.store.as_mut(), self.created, now, is_synced);
    }

    /// The message that a request of `STREAM.MSG.GET` names.
    ///
    /// # Errors
    /// 10003 if the request says too much or too little, 10037 if there is no such message, 10077 if it cannot be read.
    pub fn message(&mut self, request: &MsgGetRequest) -> Result<StoredMessage, ApiError> {
        let MsgGetRequest { seq, last_by_subj, next_by_subj, start_time, .. } = request;
        request.check_single()?;
        let has_next = !next_by_subj.is_empty();
        let none = || ErrorCode::NoMessageFound.error();
        // While a replica fetches damaged messages from its peers, it cannot tell which ones exist.
        let failed = |error| {
            if matches!(error, store::Error::Missing { .. }) {
                ErrorCode::ClusterNotAvail.error()
            } else {
                ErrorCode::StreamStoreFailed.because(error)
            }
        };
        let seq = match start_time {
            Some(time) => self.store.seq_from_time(*time).map_err(failed)?,
            None => *seq,
        };
        let found = if seq > 0 && !has_next {
            self.store.load_seq(seq)
        } else if has_next {
            self.store.load_next(&[Filter::new(next_by_subj.as_bytes())], seq)
        } else {
            self.store.load_last(&Filter::new(last_by_subj.as_bytes()))
        };
        let found = found.map_err(failed)?.ok_or_else(none)?;
        let headers = if request.no_hdr { Vec::new() } else { found.headers };
        Ok(StoredMessage {
            subject: String::from_utf8_lossy(&found.subject).into_owned(),
            seq: found.seq,
            headers,
            data: found.payload,
            time: found.timestamp,
        })
    }

    /// Stops the stream and its consumers, so that nothing is left to be written.
    pub fn stop(&mut self, context: &mut StreamContext<'_>) -> Result<(), store::Error> {
        self.stop_sourcing();
        self.abandon_batches(context.environment);
        let consumers = self.stop_consumers(context);
        // What follows from the last messages, such as what they replace, has to be written as well.
        while self.has_unfinished()
            && let Some(request) = self.start_sync(context)
        {
            self.handle_synced(request.run(), context);
        }
        self.publishing.schedules.keep(&self.config, self.store.as_mut(), &self.rounds);
        self.left_ids.keep(self.store.as_mut(), self.created, context.now.wall, false);
        self.store.stop()?;
        self.handle_durable(context);
        if self.removed == OVERDUE {
            let (account, name) = (self.consumers.account(), &self.config.name);
            tracing::error!(
                "JetStream stream '{account} > {name}' keeps the messages of rollups that it has not acknowledged"
            );
        }
        consumers
    }

    /// As [`Stream::purge`], also if the stream denies purges.
    ///
    /// `is_step`: it is one of the [`PurgeSteps`](crate::PurgeSteps), and others follow.
    pub(super) fn purge_part(
        &mut self,
        request: &PurgeRequest,
        is_step: bool,
        context: &mut StreamContext<'_>,
    ) -> Result<Purged, ApiError> {
        // Below the first sequence is nothing.
        if request.seq == 1 && !self.rounds.are_held() {
            return Ok(Purged { msgs: 0, position: self.store.assigned() });
        }
        let filter = Filter::new(request.filter.as_bytes());
        let what = match (request.seq, request.keep) {
            (0, 0) if filter.is_all() => Purge::All,
            (0, 0) => Purge::Matching { filter: filter.clone(), below: None },
            (0, keep) => Purge::Keeping { filter: filter.clone(), keep },
            (seq, _) if filter.is_all() => Purge::Below(seq),
            (seq, _) => Purge::Matching { filter: filter.clone(), below: Some(seq) },
        };
        let all_below =
            (filter.is_all() && request.keep == 0).then_some(if request.seq == 0 { u64::MAX } else { request.seq });
        if let Some(seq) = all_below {
            self.keep_ids_below(seq, context.now.wall, true);
        }
        let purged = self.store.purge_on_request(&what).map_err(|error| ErrorCode::StreamGeneral.because(error))?;
        self.publishing.schedules.remove_below(all_below.unwrap_or(0));
        let below = match (request.seq, request.keep) {
            (0, 0) => u64::MAX,
            (seq, 0) => seq,
            _ => 0,
        };
        // Otherwise the next increment would continue from a value that the purge has removed.
        self.counters.retain(|subject, counter| counter.seq >= below || !filter.matches(subject));
        let kind = match what {
            Purge::All => PurgeKind::All,
            _ if is_step => PurgeKind::Step,
            Purge::Below(_) | Purge::Matching { .. } | Purge::Keeping { .. } => PurgeKind::Some,
        };
        if self.rounds.are_held() {
            self.last.seq = what.last_seq_after(self.last.seq).unwrap_or(self.last.seq);
            let below = below.min(self.last.seq + 1);
            self.rounds.push_purge(PendingPurge { position: purged.position, filter, below, kind });
            return Ok(Purged { msgs: 0, position: purged.position });
        }
        self.in_flight.purge(|seq, subject| seq < below && filter.matches(subject));
        // A purge beyond the end moves the end.
        self.last.seq = self.last.seq.max(request.seq.saturating_sub(1).min(self.store.state().last_seq));
        if purged.msgs > 0 {
            self.removed = purged.position;
        }
        let position = self.store.durable();
        if self.in_flight.first_position().is_some_and(|first| first <= position) {
            // The purge has synced messages. Consumers must hear of them first, or they would count them twice.
            self.rounds.push_purge(PendingPurge { position, filter, below: 0, kind });
            self.handle_durable(context);
        } else {
            self.finish_purge(&filter, kind, context);
        }
        self.left_ids.keep(self.store.as_mut(), self.created, context.now.wall, true);
        Ok(Purged { msgs: purged.msgs, position: purged.position })
    }
}
