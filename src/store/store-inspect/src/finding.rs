//! [`Finding`]: one thing that is wrong with a store, where it is, what it costs and what to do.

use serde::Serialize;

/// How bad a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Messages, a stream or a consumer are lost, or a server will not load them.
    Error,
    /// Something is wrong that can be put right without loss.
    Warning,
    /// Normal, but good to know.
    Note,
}

/// What kind of thing was found. The texts are stable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// Bytes within a block are no record.
    RecordDamaged,
    /// The last block ends within a record.
    TailTorn,
    /// Zeros or noise behind the last record of the last block, with nothing that vouches for messages in it.
    TailUnused,
    /// A block's compressed form is damaged.
    BlockCompression,
    /// The length of a subject or of headers differs from its second copy.
    LengthDamaged,
    /// A block's key file is missing or cannot be opened.
    BlockKey,
    /// A block that the index lists is missing.
    BlockMissing,
    /// Without an index: numbers of blocks and sequences both leave something out, as deleted messages do and a lost file does.
    BlockGap,
    /// A block holds fewer live messages than the index says, without a trace of damage.
    MessagesMissing,
    /// A message is on another subject than it was stored on.
    SubjectDamaged,
    /// A subject has more messages than the stream's limit allows.
    SubjectSurplus,
    /// A block is there that the index does not know.
    BlockUnlisted,
    /// A block's file has the number of another one, so that not one of its records is valid.
    BlockMisnamed,
    /// A block's file is a copy of another one, which is there.
    BlockCopied,
    /// A block cannot be read.
    BlockUnreadable,
    /// A block that was set aside or put back has messages that the stream has lost.
    BlockKept,
    /// The same, but it is unknown whether the stream would still have them.
    BlockNotRevived,
    /// The list of the messages that a stream has lost is damaged, or cannot be read.
    LostRecord,
    /// A stream's directory is missing.
    StreamMissing,
    /// A consumer's directory is missing.
    ConsumerMissing,
    /// `index.db` is missing.
    IndexMissing,
    /// `index.db` is older than the blocks.
    IndexStale,
    /// `index.db` is damaged.
    IndexDamaged,
    /// `index.db` fits the blocks' ends, but counts other messages than there are.
    IndexDiffers,
    /// `meta.inf` is missing.
    MetaMissing,
    /// `meta.inf` is no JSON, or does not decrypt.
    MetaDamaged,
    /// `meta.sum` is missing or does not fit.
    MetaSum,
    /// `meta.inf` names another stream or consumer than its directory.
    MetaName,
    /// The configuration needs a newer server. What it may hold is for the caller to judge, who knows it.
    MetaLevel,
    /// `meta.key` is damaged, or no given key opens it.
    KeyUnusable,
    /// `o.dat` is damaged.
    ConsumerDamaged,
    /// `o.dat` is older than the log of ours beside it.
    ConsumerStale,
    /// A consumer's positions contradict each other or the stream.
    ConsumerRange,
    /// `thw.db`, `sched.db` or `sources.db` is damaged, or ahead of the stream.
    SmallFile,
    /// A file that a server left behind when it was stopped in the middle of something.
    Leftover,
    /// A change of the store was stopped half-way.
    ChangeCutShort,
    /// The journal of the latest messages cannot be read or replayed.
    Journal,
    /// A consensus group's file is damaged.
    RaftDamaged,
    /// A consensus group's log does not continue its snapshot, or has a hole.
    RaftGap,
    /// A backup is damaged or cut short.
    Backup,
}

/// One thing that was found. Fields without a value are left out of JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Finding {
    pub severity: Severity,
    /// What kind of thing it is.
    pub kind: FindingKind,
    pub account: String,
    /// The stream, or the consensus group.
    pub stream: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consumer: Option<String>,
    /// The file, relative to the configured directory.
    pub file: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub block: Option<u64>,
    /// Where in the file it is; in an encrypted or compressed block, where in its decoded form.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offset: Option<u64>,
    /// How many bytes are concerned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub len: Option<u64>,
    /// The sequences that are lost, or concerned if none is, as runs of first and last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sequences: Vec<(u64, u64)>,
    /// How many messages are lost.
    pub lost: u64,
    /// Whether index or tombstones vouch for the lost sequences; otherwise they are what fits into the bytes.
    pub is_exact: bool,
    /// What it is, as a sentence.
    pub message: String,
    /// What is lost, or what a server will do.
    pub effect: String,
    /// What to do next.
    pub next: String,
}

impl Finding {
    /// Whether it is an error in a block, which other replicas can repair without a loss.
    pub(crate) fn is_damaged_block(&self) -> bool {
        self.severity == Severity::Error && self.block.is_some()
    }

    /// Whether the server of a replica repairs it, and would undo or reject an offline repair.
    pub(crate) fn is_repaired_by_cluster(&self) -> bool {
        use FindingKind::{
            ConsumerDamaged, ConsumerRange, IndexDamaged, IndexDiffers, IndexStale, SmallFile, TailTorn,
        };
        self.is_damaged_block()
            || matches!(
                self.kind,
                ConsumerDamaged | ConsumerRange | IndexDamaged | IndexDiffers | IndexStale | SmallFile | TailTorn
            )
    }

    /// A finding about a file of a stream, without place and loss.
    pub fn new(severity: Severity, kind: FindingKind, place: &FindingPlace<'_>, message: impl Into<String>) -> Self {
        Self {
            severity,
            kind,
            account: place.account.to_owned(),
            stream: place.stream.to_owned(),
            consumer: place.consumer.map(str::to_owned),
            file: place.file.clone(),
            block: None,
            offset: None,
            len: None,
            sequences: Vec::new(),
            lost: 0,
            is_exact: true,
            message: message.into(),
            effect: String::new(),
            next: String::new(),
        }
    }

    /// Says what it costs.
    #[must_use]
    pub fn effect(mut self, effect: impl Into<String>) -> Self {
        self.effect = effect.into();
        self
    }

    /// Says what to do next.
    #[must_use]
    pub fn next(mut self, next: impl Into<String>) -> Self {
        self.next = next.into();
        self
    }

    /// Says which bytes of which block.
    #[must_use]
    pub const fn at(mut self, block: u64, offset: u64, len: u64) -> Self {
        self.block = Some(block);
        self.offset = Some(offset);
        self.len = Some(len);
        self
    }

    /// Says which messages are lost.
    #[must_use]
    pub fn losing(mut self, sequences: Vec<(u64, u64)>, is_exact: bool) -> Self {
        self.lost = sequences
            .iter()
            .fold(0, |sum: u64, (first, last)| sum.saturating_add(last.saturating_sub(*first).saturating_add(1)));
        self.sequences = sequences;
        self.is_exact = is_exact;
        self
    }
}

/// What a finding is about.
#[derive(Clone, Debug)]
pub struct FindingPlace<'a> {
    pub account: &'a str,
    /// The stream or group.
    pub stream: &'a str,
    pub consumer: Option<&'a str>,
    /// The file, relative to the configured directory.
    pub file: String,
}

/// Sequences with their noun: `message 5`, `messages 5-7, 9`.
pub fn messages_text(runs: &[(u64, u64)]) -> String {
    let is_one = matches!(runs, [(first, last)] if first == last);
    format!("message{} {}", if is_one { "" } else { "s" }, sequence_text(runs))
}

/// Sequences as `5`, `5-7, 9`.
pub fn sequence_text(runs: &[(u64, u64)]) -> String {
    const RUNS_MAX: usize = 8;
    let one = |(first, last): &(u64, u64)| if first == last { first.to_string() } else { format!("{first}-{last}") };
    let mut parts: Vec<String> = runs.iter().take(RUNS_MAX).map(one).collect();
    if runs.len() > RUNS_MAX {
        parts.push(format!("... {} more runs", runs.len() - RUNS_MAX));
    }
    parts.join(", ")
}
