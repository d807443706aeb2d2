//! [`Answer`]: what a handler's result becomes on the wire.

use std::sync::Arc;

use jetstream_api::response::{Response, ResponseBody, encode_system_refusal};
use jetstream_api::{ApiError, json};
use jetstream_node::Receipt;
use server_core::Batch;

use crate::stream_owner::StreamOwner;

/// A change of a stream that has to be durable before anybody is told.
pub(super) type Pending = (Arc<StreamOwner>, Receipt);

/// A consumer that sends its messages after the response, see [`jetstream::Consumer::hold`].
pub(super) type Held = (Arc<StreamOwner>, String);

/// The rest of the deletion of a consumer, which is due when its files are gone.
pub(super) struct AfterRemovals(pub(super) Box<dyn FnOnce(&mut Batch)>);

impl std::fmt::Debug for AfterRemovals {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("AfterRemovals")
    }
}

/// What was done for a request.
#[derive(Debug)]
pub(super) struct Done<T> {
    /// The body of the answer.
    pub(super) body: T,
    /// The header block of the answer; empty for none.
    pub(super) headers: Vec<u8>,
    /// The consumer that is held until the answer is sent.
    pub(super) holds: Option<Held>,
}

impl<T> From<T> for Done<T> {
    fn from(body: T) -> Self {
        Self { body, headers: Vec::new(), holds: None }
    }
}

/// What a handler returns.
pub(super) type Outcome<T> = Result<Done<T>, ApiError>;

/// How an answer is noted besides being sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Noted {
    /// It counts, and is told in the audit.
    Granted,
    /// The same, as an error.
    Refused,
    /// It is neither counted nor told, as hot requests are.
    Silently,
}

/// An answer, ready to be sent.
#[derive(Debug)]
pub(super) struct Answer {
    pub(super) payload: Vec<u8>,
    pub(super) headers: Vec<u8>,
    pub(super) noted: Noted,
    pub(super) waits_for: Option<Pending>,
    /// See [`Done::holds`].
    pub(super) holds: Option<Held>,
    /// Its error, unless that must be sent. In a cluster, the request may be repeated instead.
    pub(super) error: Option<ApiError>,
    /// Writes a refusal of the same type, should what the answer waits for fail.
    pub(super) refuse: fn(ApiError) -> Vec<u8>,
}

impl Answer {
    /// The answer of a request's own type.
    pub(super) fn of<T: ResponseBody>(outcome: Outcome<T>) -> Self {
        Self::typed(T::TYPE, outcome)
    }

    /// The same with another type.
    pub(super) fn typed<T: ResponseBody>(r#type: &'static str, outcome: Outcome<T>) -> Self {
        let refuse = |error| Response::<T>::refused(error).encode();
        match outcome {
            Ok(Done { body, headers, holds }) => {
                let payload = json::encode(&Response { r#type, error: None, body });
                Self { payload, headers, noted: Noted::Granted, waits_for: None, holds, error: None, refuse }
            }
            Err(error) => Self::refusal(r#type, error, T::default()),
        }
    }

    /// An error together with a body.
    pub(super) fn refusal<T: ResponseBody>(r#type: &'static str, error: ApiError, body: T) -> Self {
        let refuse = |error| Response::<T>::refused(error).encode();
        let response = Response { r#type, error: Some(error), body };
        let payload = json::encode(&response);
        Self { payload, noted: Noted::Refused, error: response.error, refuse, ..Self::bare(Vec::new()) }
    }

    /// The error of a handler that responds later, with type `T`, if it succeeds.
    pub(super) fn unless_deferred<T: ResponseBody>(begun: Result<(), ApiError>) -> Option<Self> {
        begun.err().map(|error| Self::of::<T>(Err(error)))
    }

    /// A refusal of a request that has no type of its own.
    pub(super) fn system_refusal(error: ApiError) -> Self {
        let payload = encode_system_refusal(error);
        Self { payload, noted: Noted::Refused, ..Self::bare(Vec::new()) }
    }

    /// An answer of headers alone, which nobody is told of.
    pub(super) fn bare(headers: Vec<u8>) -> Self {
        Self {
            payload: Vec::new(),
            headers,
            noted: Noted::Silently,
            waits_for: None,
            holds: None,
            error: None,
            refuse: encode_system_refusal,
        }
    }

    /// The same answer, noted otherwise.
    pub(super) fn noted(self, noted: Noted) -> Self {
        Self { noted, ..self }
    }
}

/// A header block with one line.
pub(super) fn header_line(name: &str, value: impl std::fmt::Display) -> Vec<u8> {
    protocol::set_header(b"", name, value.to_string().as_bytes())
}
