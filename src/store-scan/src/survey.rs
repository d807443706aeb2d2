//! [`BlockSurvey`]: the findings in one block; several blocks are read at once where the disk allows.

use std::hash::BuildHasher;

use clock::Timestamp;
use disk::Buffers;
use hashbrown::DefaultHashBuilder;
use store_format::record::RecordKind;

use crate::block::{BlockBytes, BlockFault, DamagedBytes, Step};
use crate::error::Result;
use crate::stream::StreamReader;

/// Buffers that wait for the next block; one for each that is worked on is enough.
const BUFFERS_MAX: usize = 16;
/// No server makes larger blocks, but of one record.
const BUFFER_LEN_MAX: usize = 16 << 20;

/// How subjects are hashed, and when a message with some headers and a time expires.
pub type Details<'a> = (&'a DefaultHashBuilder, fn(&[u8], Timestamp) -> Option<Timestamp>);

/// What is known of a block once its records are walked, without them.
#[derive(Debug)]
pub struct BlockSurvey {
    pub file_len: u64,
    /// Why the file cannot be read as a whole.
    pub fault: Option<BlockFault>,
    /// Bytes that belong to no record.
    pub damage: Vec<DamagedBytes>,
    /// Messages, the first one with its sequence.
    pub messages: Vec<SurveyedMessage>,
    /// When those of them expire that have a time to live, ascending by sequence.
    pub expiries: Vec<(u64, Timestamp)>,
    /// What its tombstones name.
    pub dead: Vec<u64>,
    /// Valid records of any kind.
    pub records: u64,
    /// The lowest and the highest sequence of a record that is no tombstone.
    pub edges: Option<(u64, u64)>,
    /// The highest sequence of any record, with its time.
    pub highest: (u64, Timestamp),
}

/// A message of a block.
#[derive(Clone, Copy, Debug)]
pub struct SurveyedMessage {
    pub seq: u64,
    pub time: Timestamp,
    /// Where its record begins in the plain block.
    pub offset: u32,
    /// The length of its record.
    pub len: u32,
    /// The hash of its subject; 0 if the survey has no hasher.
    pub subject: u64,
    /// Whether its subject is not empty.
    pub has_subject: bool,
}

/// Takes a sequence with its time for the highest if it is. Erased records have no time of their own: that is in the tombstone
/// behind them, or else the one of the message before.
pub fn reach(highest: &mut (u64, Timestamp), (seq, time): (u64, Timestamp)) {
    if seq > highest.0 {
        *highest = (seq, if time == Timestamp::EPOCH { highest.1 } else { time });
    } else if seq == highest.0 || highest.1 == Timestamp::EPOCH {
        highest.1 = highest.1.max(time);
    }
}

impl StreamReader {
    /// Surveys blocks and hands over the results, in the order of `numbers`. At most a few are in memory at once. Subjects
    /// are hashed if a hasher is given.
    ///
    /// # Errors
    /// What `take` fails with.
    pub fn survey<E>(
        &self,
        numbers: &[u64],
        hasher: Option<Details<'_>>,
        mut take: impl FnMut(u64, Result<BlockSurvey>) -> std::result::Result<(), E>,
    ) -> std::result::Result<(), E> {
        let buffers = Buffers::new(BUFFERS_MAX, BUFFER_LEN_MAX);
        let survey = |number: &u64| (*number, self.survey_block(*number, hasher, &buffers));
        disk::work_in_order(self.disk().workers(), numbers, survey, |(number, outcome)| take(number, outcome))
    }

    fn survey_block(&self, number: u64, hasher: Option<Details<'_>>, buffers: &Buffers) -> Result<BlockSurvey> {
        let block = self.read_block_into(number, buffers.take())?;
        let survey = self.survey_bytes(&block, hasher);
        buffers.give(block.plain);
        Ok(survey)
    }

    /// Surveys the file `file` as the block `number`.
    pub fn survey_block_as(&self, file: u64, number: u64, hasher: Option<Details<'_>>) -> Result<BlockSurvey> {
        Ok(self.survey_bytes(&self.read_block_as(file, number, Vec::new())?, hasher))
    }

    fn survey_bytes(&self, block: &BlockBytes, hasher: Option<Details<'_>>) -> BlockSurvey {
        let mut survey = BlockSurvey {
            file_len: block.file_len,
            fault: block.fault,
            damage: Vec::new(),
            messages: Vec::new(),
            expiries: Vec::new(),
            dead: Vec::new(),
            records: 0,
            edges: None,
            highest: (0, Timestamp::default()),
        };
        survey.damage = block.walk(&self.hasher(block.number), |step| survey.note(step, hasher));
        survey
    }
}

impl BlockSurvey {
    fn note(&mut self, step: Step<'_>, hasher: Option<Details<'_>>) {
        let record = step.record();
        self.records += 1;
        reach(&mut self.highest, (record.seq, record.timestamp));
        if record.kind == RecordKind::Tombstone {
            self.dead.push(record.seq);
            return;
        }
        let (first, last) = self.edges.unwrap_or((record.seq, record.seq));
        self.edges = Some((first.min(record.seq), last.max(record.seq)));
        if let Step::Message { offset, len, record } = step {
            let short = |len: usize| u32::try_from(len).unwrap_or(u32::MAX);
            let (seq, time) = (record.seq, record.timestamp);
            self.expiries.extend(hasher.and_then(|(_, expiry)| expiry(record.headers, time)).map(|at| (seq, at)));
            self.messages.push(SurveyedMessage {
                seq,
                time,
                offset: short(offset),
                len: short(len),
                subject: hasher.map_or(0, |(hasher, _)| hasher.hash_one(record.subject)),
                has_subject: !record.subject.is_empty(),
            });
        }
    }
}
