//! [`Scan`]: reads a stream to its end while applications change it.
//!
//! The end is the stream's last sequence at the start. That is not enough if new messages replace old ones, as in a bucket: a key
//! that is updated before the reader reaches it moves beyond that end. So if such a stream has lost messages meanwhile, the scan
//! compares its subjects with those that it has read, and continues in further passes until it has them all.
//!
//! A subject that is written faster than the reader advances stays ahead of it forever. After a few passes, the scan therefore
//! requests the last message of each missing subject. It keeps subjects in memory, but no payloads.

use std::collections::BTreeSet;

use hashbrown::HashSet;
use jetstream_api::object_store::bucket_of_stream;
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{StreamConfig, StreamInfo, StreamState};

use super::continuity::{across_outage, same_stream};
use super::{ReadMessage, ReadMethod, ReadOptions, ReadStart, StreamReader};
use crate::error::Error;
use crate::jetstream::JetStream;

/// The passes after which missing subjects are requested one by one.
const PASSES_BEFORE_GETS: u32 = 3;
/// The passes after which a scan fails, if it cannot do that.
const PASSES_MAX: u32 = 20;

/// Whether a new message can remove an older one of its subject.
pub fn replaces_by_subject(config: &StreamConfig) -> bool {
    config.max_msgs_per_subject > 0 || config.allow_rollup_hdrs
}

/// Counts the messages that a stream has lost between two states.
pub fn removed_count(earlier: &StreamState, later: &StreamState) -> u64 {
    let added = later.last_seq.saturating_sub(earlier.last_seq);
    earlier.messages.saturating_add(added).saturating_sub(later.messages)
}

/// A reading that ends, and has every message and subject that existed throughout.
///
/// With [`ReadStart::LastPerSubject`], it returns each subject once, with a message that was its last one during the scan.
pub struct Scan {
    jetstream: JetStream,
    reader: StreamReader,
    options: ReadOptions,
    /// The stream at the start of this pass.
    info: StreamInfo,
    /// The caller's last sequence.
    seq_max: u64,
    phase: Phase,
    passes: u32,
    /// The last sequence that was read, and the number of messages.
    position: u64,
    count: u64,
    /// The first message beyond the end of this pass.
    ahead: Option<ReadMessage>,
    seen: HashSet<String>,
    /// The subjects that existed after the first pass and still do, and were not read.
    missing: BTreeSet<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Passes,
    Gets,
    Done,
}

/// Returns the subjects of a stream's messages that match one of the filters; none are all.
pub async fn stored_subjects(
    jetstream: &JetStream,
    stream: &str,
    filters: &[String],
) -> Result<BTreeSet<String>, Error> {
    let all = [">".to_owned()];
    let mut subjects = BTreeSet::new();
    for filter in if filters.is_empty() { &all } else { filters } {
        let info = across_outage(jetstream, stream, || jetstream.stream_with_subjects(stream, filter)).await?;
        subjects.extend(info.state.subjects.into_keys());
    }
    Ok(subjects)
}

impl Scan {
    /// Begins a scan of a stream that was just looked up.
    pub async fn open(
        jetstream: &JetStream,
        info: StreamInfo,
        method: ReadMethod,
        options: ReadOptions,
    ) -> Result<Self, Error> {
        let reader = StreamReader::open(jetstream, &info, method, options.clone()).await?;
        Ok(Self {
            jetstream: jetstream.clone(),
            reader,
            options,
            info,
            seq_max: u64::MAX,
            phase: Phase::Passes,
            passes: 0,
            position: 0,
            count: 0,
            ahead: None,
            seen: HashSet::new(),
            missing: BTreeSet::new(),
        })
    }

    /// Leaves out all messages after a sequence, even those that replace earlier ones.
    pub fn end_at(&mut self, seq: u64) {
        self.seq_max = seq;
    }

    /// Lets it continue with gets if permissions or imports block the flow control of its consumer.
    pub fn allow_gets(&mut self) {
        self.reader.allow_gets();
    }

    /// The sequence at which it ends, as far as that is known.
    pub fn last_seq(&self) -> u64 {
        self.info.state.last_seq.min(self.seq_max)
    }

    /// The sequence up to which it has read every message. One that was requested by its subject is beyond that.
    pub const fn position(&self) -> u64 {
        self.position
    }

    /// Returns the next message, or `None` at the end.
    ///
    /// # Errors
    /// [`Error::StreamReplaced`], [`Error::StreamTooBusy`], and as of [`StreamReader::next`].
    pub async fn next(&mut self) -> Result<Option<ReadMessage>, Error> {
        loop {
            let found = match self.phase {
                Phase::Passes => self.next_of_pass().await?,
                Phase::Gets => Box::pin(self.next_missing()).await?,
                Phase::Done => return Ok(None),
            };
            let Some(message) = found.filter(|message| message.seq <= self.seq_max) else { continue };
            self.missing.remove(&message.subject);
            let is_repeated = self.tracks_subjects() && !self.seen.insert(message.subject.clone());
            if !(is_repeated && self.is_last_per_subject()) {
                return Ok(Some(message));
            }
        }
    }

    /// Waits for the next message without regard to the end.
    pub(crate) async fn follow(&mut self) -> Result<ReadMessage, Error> {
        match self.ahead.take() {
            Some(message) => Ok(message),
            None => self.reader.next().await,
        }
    }

    pub(crate) fn waiting_at_start(&self) -> Option<u64> {
        self.reader.waiting_at_start()
    }

    /// Ends the reading, and waits until its consumer is deleted.
    pub async fn close(self) {
        self.reader.close().await;
    }

    fn is_last_per_subject(&self) -> bool {
        self.options.start == ReadStart::LastPerSubject
    }

    /// Whether it must return a message of every subject. One that starts in the middle cannot tell which subjects it needs.
    fn tracks_subjects(&self) -> bool {
        self.is_last_per_subject() || (self.options.start == ReadStart::First && replaces_by_subject(&self.info.config))
    }

    async fn next_of_pass(&mut self) -> Result<Option<ReadMessage>, Error> {
        if self.ahead.is_none() {
            self.ahead = self.reader.next_present().await?;
        }
        if self.ahead.is_none() && self.has_ended_early() {
            self.reader.expect_more();
            self.ahead = self.reader.next_present().await?;
        }
        let end = self.last_seq();
        let Some(message) = self.ahead.take_if(|message| message.seq <= end) else {
            self.phase = Box::pin(self.end_pass()).await?;
            return Ok(None);
        };
        self.position = message.seq;
        self.count += 1;
        Ok(Some(message))
    }

    /// Whether the stream had more than was read. The consumer's count may be outdated, or from a replica that lags.
    fn has_ended_early(&self) -> bool {
        let StreamInfo { config, state, .. } = &self.info;
        let expected = match self.options.start {
            ReadStart::First => state.messages,
            ReadStart::LastPerSubject => state.num_subjects,
            ReadStart::New | ReadStart::Last | ReadStart::Sequence(_) | ReadStart::Time(_) => 0,
        };
        let is_whole = self.options.filters.is_empty() || self.options.filters == config.subjects;
        (!self.missing.is_empty() || (is_whole && self.count < expected)) && self.position < self.last_seq()
    }

    /// Decides what follows a pass.
    async fn end_pass(&mut self) -> Result<Phase, Error> {
        let now = same_stream(&self.jetstream, &self.info).await?;
        let before = std::mem::replace(&mut self.info, now).state;
        self.passes += 1;
        if before.last_seq >= self.seq_max || self.is_complete(&before).await? {
            return Ok(Phase::Done);
        }
        let stream = &self.info.config.name;
        // The description of an object is useless without the chunks before it.
        let can_get = self.is_last_per_subject() || (self.tracks_subjects() && bucket_of_stream(stream).is_none());
        if self.ahead.is_none() {
            self.reader.expect_more();
        }
        if can_get && self.passes >= PASSES_BEFORE_GETS {
            if self.ahead.is_none() {
                self.ahead = self.reader.next_present().await?;
            }
            return Ok(Phase::Gets);
        }
        if self.passes < PASSES_MAX {
            return Ok(Phase::Passes);
        }
        let error = Error::StreamTooBusy { stream: stream.clone() };
        if self.tracks_subjects() {
            return Err(error);
        }
        let text = format!("{error}; subjects that were written after sequence {} may be missing", self.position);
        self.jetstream.connection().report_omission(&text);
        Ok(Phase::Done)
    }

    /// Whether no subject has escaped the pass that began at the state `before`.
    async fn is_complete(&mut self, before: &StreamState) -> Result<bool, Error> {
        let StreamInfo { config, state, .. } = &self.info;
        let has_grown = state.last_seq > before.last_seq;
        let has_lost = removed_count(before, state) > 0;
        let may_have_moved = if self.is_last_per_subject() {
            has_grown || has_lost
        } else {
            has_grown && has_lost && replaces_by_subject(config)
        };
        let is_first = self.passes == 1;
        if !self.tracks_subjects() {
            let has_caught_up = self.ahead.is_none() && !is_first;
            return Ok(!may_have_moved || has_caught_up);
        }
        let has_all = if is_first {
            !may_have_moved || self.seen.len() as u64 >= before.num_subjects
        } else {
            self.missing.is_empty()
        };
        if has_all {
            return Ok(true);
        }
        let mut present = stored_subjects(&self.jetstream, &config.name, &self.options.filters).await?;
        present.retain(|subject| if is_first { !self.seen.contains(subject) } else { self.missing.contains(subject) });
        self.missing = present;
        Ok(self.missing.is_empty())
    }

    /// Requests a missing subject. The next message in order comes last, so that an export that is resumed after its last line
    /// skips nothing.
    async fn next_missing(&mut self) -> Result<Option<ReadMessage>, Error> {
        let Some(last_by_subj) = self.missing.pop_first() else {
            self.phase = Phase::Done;
            return Ok(self.ahead.take().inspect(|message| self.position = message.seq));
        };
        if self.ahead.as_ref().is_some_and(|message| message.subject == last_by_subj) {
            return Ok(None);
        }
        let config = &self.info.config;
        let request = MsgGetRequest { last_by_subj, ..MsgGetRequest::default() };
        across_outage(&self.jetstream, &config.name, || self.jetstream.read_one(config, &request)).await
    }
}
