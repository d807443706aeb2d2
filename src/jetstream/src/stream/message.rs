//! [`Message`]: a message on its way into a stream, where it is stored, and why it may be refused.

use std::borrow::Cow;

use clock::Timestamp;
use jetstream_api::headers::{self, Rollup};
use jetstream_api::{ApiError, ErrorCode, StoreFailure};
use store::{NewMessage, Refusal};
use store_format::record::encoded_len;

use crate::environment::Footprint;
use crate::header_block::{self, Fields};
use crate::input::Input;
use crate::unstored;

/// A message on its way in; what changes on the way is owned.
#[derive(Debug, Clone)]
pub(super) struct Message<'a> {
    pub(super) subject: Cow<'a, [u8]>,
    pub(super) reply: &'a [u8],
    pub(super) headers: Cow<'a, [u8]>,
    pub(super) payload: Cow<'a, [u8]>,
    /// What the headers said when it came.
    pub(super) fields: Fields<'a>,
    /// The room that it need not ask for: it was admitted before, or what the message replaces frees it.
    pub(super) covered: Footprint,
}

impl<'a> Message<'a> {
    /// A message for which no publisher waits.
    pub(super) fn new(subject: Cow<'a, [u8]>, headers: &'a [u8], payload: &'a [u8]) -> Self {
        Self {
            subject,
            reply: b"",
            headers: Cow::Borrowed(headers),
            payload: Cow::Borrowed(payload),
            fields: Fields::read(headers),
            covered: Footprint::default(),
        }
    }

    /// A message as it was published, with the headers that are stored of it.
    pub(super) fn published(input: &Input<'a>, block: &'a [u8]) -> Self {
        Self {
            subject: Cow::Borrowed(input.subject),
            reply: input.reply,
            headers: Cow::Borrowed(block),
            payload: Cow::Borrowed(input.payload),
            fields: Fields::read(block),
            covered: Footprint::default(),
        }
    }

    /// Bytes of headers and payload.
    pub(super) fn len(&self) -> usize {
        self.headers.len() + self.payload.len()
    }

    /// The length of its record.
    pub(super) fn stored_bytes(&self) -> u64 {
        encoded_len(self.subject.len(), self.headers.len(), self.payload.len()) as u64
    }

    #[inline]
    pub(super) fn contents(&self) -> NewMessage<'_> {
        NewMessage { subject: &self.subject, headers: &self.headers, payload: &self.payload }
    }
}

/// Under which sequence a message is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    /// The next one, at the time of the turn.
    Next,
    /// That of the stream that this one is a mirror of.
    At {
        /// The sequence; has to be the next.
        seq: u64,
        /// When the message was stored there.
        timestamp: Timestamp,
    },
}

/// Why a message is not stored.
#[derive(Debug)]
pub(super) enum Refused {
    /// The publisher is told.
    Because(ApiError),
    /// It was stored before, under this sequence.
    Duplicate(u64),
}

impl From<ApiError> for Refused {
    fn from(error: ApiError) -> Self {
        Self::Because(error)
    }
}

/// What is stored of a header block: not a status, nor what servers have noted of the client, nor the header of [`unstored`].
pub(super) fn stored_headers(block: &[u8]) -> Cow<'_, [u8]> {
    let block = header_block::without_status(block);
    let block = unstored::unmarked(&block).map_or(block, Cow::Owned);
    if !block.is_empty() && Fields::read(&block).has_client_info {
        return header_block::without(&block, |name| name == headers::CLIENT_INFO.as_bytes()).into();
    }
    block
}

pub(super) fn parse_rollup(value: &[u8]) -> Result<Option<Rollup>, ApiError> {
    if value.is_empty() {
        return Ok(None);
    }
    let value = String::from_utf8_lossy(value).to_ascii_lowercase();
    let invalid = || ErrorCode::StreamRollupFailed.because(format!("rollup value invalid: {value:?}"));
    Rollup::parse(&value).map(Some).ok_or_else(invalid)
}

/// What a publisher is told when the store doesn't take a message.
pub(super) fn store_error(error: &store::Error) -> ApiError {
    match error {
        store::Error::TooLarge { .. } => StoreFailure::TooLarge.error(),
        store::Error::Refused(Refusal::MaxMsgs) => StoreFailure::MaxMsgs.error(),
        store::Error::Refused(Refusal::MaxBytes) => StoreFailure::MaxBytes.error(),
        store::Error::Refused(Refusal::MaxMsgsPerSubject) => StoreFailure::MaxMsgsPerSubject.error(),
        _ if error.is_disk_full() => ErrorCode::StorageResourcesExceeded.error(),
        store::Error::Disk(_)
        | store::Error::Full { .. }
        | store::Error::Poisoned { .. }
        | store::Error::Overdue { .. }
        | store::Error::Format { .. }
        | store::Error::Key { .. }
        | store::Error::BadSubject
        | store::Error::TooManyResults { .. }
        | store::Error::Damaged { .. }
        | store::Error::OutOfOrder { .. }
        | store::Error::BeginsTooHigh { .. }
        | store::Error::ConsumerRefused(_)
        | store::Error::Meta { .. }
        | store::Error::BadName { .. }
        | store::Error::Missing { .. }
        | store::Error::AlreadyThere { .. }
        | store::Error::Backup(_)
        | store::Error::NotAsWritten { .. } => ErrorCode::StreamStoreFailed.because(error),
    }
}
