//! What streams and consumers may ask and use while they are run.

use std::time::Duration;

use clock::{Now, Rng};
use jetstream_api::{ApiError, StorageType};
use store::{DiskFill, DiskRoom};

use crate::outputs::Outputs;

/// What keeps notices of subscriptions coming until it is dropped.
pub type InterestWatch = Box<dyn std::fmt::Debug + Send + Sync>;

/// What can be asked of the account that a stream belongs to.
pub trait Environment {
    /// Whether anybody subscribes to a subject. A push consumer without a listener waits, and a pull request whose asker has
    /// gone is dropped.
    fn has_interest(&self, subject: &[u8]) -> bool;

    /// Whether a request would reach any server. That of another domain is only reachable while a leafnode connects it.
    fn is_reachable(&self, _subject: &[u8]) -> bool {
        true
    }

    /// Whether the other streams of the account may be on other servers.
    fn is_clustered(&self) -> bool {
        false
    }

    /// While no majority of the servers confirms the time: by how much the latest of their clocks is ahead of the stream's.
    fn clock_doubt(&self) -> Option<Duration> {
        None
    }

    /// Whether a stream of this JetStream in this account stores a subject, even without a leader.
    fn has_stream_on(&self, _subject: &str) -> bool {
        true
    }

    /// Whether anybody subscribes to precisely this subject, in the queue group `group` unless that is empty, as those do who want
    /// to be served by a push consumer. Subscriptions with wildcards, which only look on, don't count where that is known.
    fn has_listener(&self, subject: &[u8], _group: &[u8]) -> bool {
        self.has_interest(subject)
    }

    /// Has [`Stream::handle_interest`] called for a consumer whenever a client subscribes to precisely `subject`, for as long as
    /// the result is kept. `None` where that is not supported; then the consumer checks from time to time.
    ///
    /// [`Stream::handle_interest`]: crate::Stream::handle_interest
    fn watch_interest(&self, _subject: &[u8], _stream: &str, _consumer: &str) -> Option<InterestWatch> {
        None
    }

    /// How many bytes wait in front of the fullest subscriber of a subject, as a share of what it may hold, in per cent; a
    /// consumer pauses when it is much.
    fn pressure(&self, subject: &[u8]) -> u8;

    /// Whether a consumer must send nothing more to a subject for now: a stream or a link that receives it is behind, or a
    /// client is and the server has no memory for more.
    fn holds_deliveries(&self, _subject: &[u8]) -> bool {
        false
    }

    /// Checks that the memory budget has room for a message of a stream in memory. One that `replaces` others needs none.
    ///
    /// # Errors
    /// 10023.
    fn admit_to_memory(&self, _replaces: &dyn Fn() -> bool) -> Result<(), ApiError> {
        Ok(())
    }

    /// The state of the disk, as it was last measured.
    fn disk_room(&self) -> DiskRoom {
        DiskRoom::UNLIMITED
    }

    /// How full the disk is for a message of `bytes`. They count towards the next measurement, which may wait for the disk.
    fn disk_fill_for(&self, _bytes: u64) -> DiskFill {
        self.disk_room().fill
    }

    /// Counts a stream that holds `held` with `more` on top, if server and account have room for that; otherwise with `held`.
    /// That replaces what the stream was counted with before. Unlimited unless said otherwise.
    ///
    /// # Errors
    /// 10023 if the server is full, 10002 or what the account's tier says if the account is.
    fn admit(&self, _storage: StorageType, _held: Footprint, _more: Footprint) -> Result<(), ApiError> {
        Ok(())
    }

    /// Whether the subjects of acknowledgements and flow control name the domain and the account.
    fn has_long_ack_subjects(&self) -> bool {
        false
    }

    /// What publishers may do; the server's defaults unless said otherwise.
    fn publish_limits(&self) -> PublishLimits {
        PublishLimits::default()
    }

    /// Counts a batch that begins; false if the server has too many. Uncounted unless said otherwise.
    fn open_batch(&self, _kind: BatchKind) -> bool {
        true
    }

    /// Counts a batch that is over.
    fn close_batch(&self, _kind: BatchKind) {}

    /// Who has sent a pull request with this reply subject and these headers, if this server knows.
    fn client_of(&self, _inbox: &[u8], _headers: &[u8]) -> Option<crate::ClientOrigin> {
        None
    }

    /// Counts something that the stream rejects, drops or repeats.
    fn record(&self, _occurrence: crate::Occurrence<'_>) {}

    /// False while a stream in files runs on a thread that must not wait, see [`FromMemory`](crate::FromMemory).
    fn may_read_files(&self) -> bool {
        true
    }
}

/// The bytes with which a stream counts against the limits of its account and its server.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Footprint {
    /// Messages: those that are stored, durable or not, and those of open atomic batches.
    pub message_bytes: u64,
    /// The part of them that waits in open atomic batches, and so in memory.
    pub batch_bytes: u64,
    /// The lists in which those wait. They count only for the memory budget.
    pub batch_list_bytes: u64,
    /// The message IDs of the duplicate window. They are in memory, and may outlive their messages.
    pub id_bytes: u64,
}

impl Footprint {
    /// Stored messages alone.
    pub const fn of_messages(message_bytes: u64) -> Self {
        Self { message_bytes, batch_bytes: 0, batch_list_bytes: 0, id_bytes: 0 }
    }

    /// The sum of both.
    #[must_use]
    pub const fn plus(self, other: Self) -> Self {
        Self {
            message_bytes: self.message_bytes.saturating_add(other.message_bytes),
            batch_bytes: self.batch_bytes.saturating_add(other.batch_bytes),
            batch_list_bytes: self.batch_list_bytes.saturating_add(other.batch_list_bytes),
            id_bytes: self.id_bytes.saturating_add(other.id_bytes),
        }
    }
}

/// The two ways of publishing many messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BatchKind {
    /// All or nothing.
    Atomic,
    /// One after the other, acknowledged every so often.
    Fast,
}

/// What publishers may do: the server's `max_payload` and `jetstream.limits`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PublishLimits {
    /// Bytes of headers and payload.
    pub payload_max: usize,
    /// Messages in an atomic batch.
    pub batch_size_max: u64,
    /// Atomic batches in one stream at a time.
    pub atomic_batches_max: usize,
    /// Fast batches in one stream at a time.
    pub fast_batches_max: usize,
    /// How long a batch may be silent.
    pub batch_timeout: Duration,
    /// Bytes that one direct get is answered with, unless it says otherwise.
    pub get_bytes_max: usize,
}

impl Default for PublishLimits {
    fn default() -> Self {
        Self {
            payload_max: 1 << 20,
            batch_size_max: 1000,
            atomic_batches_max: 50,
            fast_batches_max: 1000,
            batch_timeout: Duration::from_secs(10),
            get_bytes_max: 64 << 20,
        }
    }
}

/// The working space of one turn: the time, what was said, and whom to ask.
pub struct StreamContext<'a> {
    /// The time of the turn.
    pub now: Now,
    /// What is to be published, in order.
    pub outputs: &'a mut Outputs,
    pub rng: &'a mut Rng,
    /// The account.
    pub environment: &'a dyn Environment,
}

impl std::fmt::Debug for StreamContext<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("StreamContext")
            .field("now", &self.now)
            .field("outputs", &self.outputs)
            .finish_non_exhaustive()
    }
}
