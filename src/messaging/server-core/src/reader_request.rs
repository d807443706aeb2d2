//! [`ReaderRequest`]: a request that only a reading role allows, on the server that knows its user.
//!
//! JetStream publishes the response to the reply subject, and the messages of a consumer to its deliver subject. A reader could
//! publish anywhere that way, so both must be subjects that it may subscribe to. Only JetStream knows the streams and consumers,
//! and it may be on another server. So the request gets the mark of [`jetstream_api::reader`] for the remaining checks.

use account::{Permissions, SubscribeVerdict};
use jetstream_api::api_subjects::ApiRequest;
use jetstream_api::json::Strictness;
use jetstream_api::reader;
use jetstream_api::request::{CreateConsumerRequest, decode_request};
use protocol::{ServerError, set_header};

/// The request as its user has sent it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReaderRequest<'a> {
    pub(crate) subject: &'a [u8],
    pub(crate) reply: &'a [u8],
    pub(crate) header_length: Option<usize>,
    /// Headers, payload, CR LF.
    pub(crate) body: &'a [u8],
}

/// Why a [`ReaderRequest`] is denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ReaderDenied {
    #[error("a reading role needs a reply subject that the user may subscribe to")]
    Reply,
    #[error("a reading role needs a deliver subject that the user may subscribe to")]
    DeliverSubject,
    /// Another release might read a deliver subject from it.
    #[error("the configuration of the consumer is not valid JSON")]
    Unreadable,
    /// The next server would close its connection.
    #[error("the request exceeds max_payload with the header of a reading role")]
    TooLarge,
}

impl ReaderRequest<'_> {
    /// Checks the request, and returns its body with the mark, and the length of its headers.
    pub(crate) fn mark(&self, user: &Permissions, payload_max: usize) -> Result<(Vec<u8>, usize), ReaderDenied> {
        let (headers, rest) = self.body.split_at(self.header_length.unwrap_or(0));
        let payload = &rest[..rest.len() - 2];
        if !self.reply.is_empty() && user.client_may_subscribe(self.reply, None) != SubscribeVerdict::Allowed {
            return Err(ReaderDenied::Reply);
        }
        if matches!(ApiRequest::parse(&String::from_utf8_lossy(self.subject)), Some(ApiRequest::ConsumerCreate(_))) {
            let CreateConsumerRequest { config, .. } =
                decode_request(payload, Strictness::Lenient).map_err(|_| ReaderDenied::Unreadable)?;
            let verdict =
                user.client_may_subscribe(config.deliver_subject.as_bytes(), Some(config.deliver_group.as_bytes()));
            if !config.is_pull() && verdict != SubscribeVerdict::Allowed {
                return Err(ReaderDenied::DeliverSubject);
            }
        }
        let mut body = set_header(headers, reader::MARK, b"true");
        let header_length = body.len();
        if header_length + payload.len() > payload_max {
            return Err(ReaderDenied::TooLarge);
        }
        body.extend_from_slice(rest);
        Ok((body, header_length))
    }

    /// Returns the error for a client whose request is denied.
    pub(crate) fn violation(&self, denied: ReaderDenied) -> ServerError {
        match denied {
            ReaderDenied::Reply => ServerError::ReplyViolation(String::from_utf8_lossy(self.reply).into_owned()),
            ReaderDenied::DeliverSubject | ReaderDenied::Unreadable | ReaderDenied::TooLarge => {
                ServerError::PublishViolation(String::from_utf8_lossy(self.subject).into_owned())
            }
        }
    }
}
