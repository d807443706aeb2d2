//! [`ForAccount`]: a request that the system account makes about the streams of another account. nats-server has none.

use crate::api_subjects::{API_PREFIX, ApiRequest, ConsumerVerb, StreamVerb};
use crate::{ApiError, ErrorCode};

const PREFIX: &str = "ACCOUNT.FOR.";

/// `$JS.API.ACCOUNT.FOR.<account>.<request>`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ForAccount<'a> {
    /// The name of the account; in operator mode, its key.
    pub account: &'a str,
    /// `None` unless the system account may make it.
    pub request: Option<ApiRequest<'a>>,
}

impl<'a> ForAccount<'a> {
    /// Parses a subject without a domain.
    pub fn parse(subject: &'a str) -> Option<Self> {
        let rest = subject.strip_prefix(API_PREFIX)?.strip_prefix('.')?.strip_prefix(PREFIX)?;
        let (account, path) = rest.split_once('.')?;
        Some(Self { account, request: ApiRequest::parse_path(path).filter(is_allowed) })
    }

    /// Returns what follows `$JS.API.` in such a request; `None` if the account's name is not a token of a subject.
    pub fn path(account: &str, request: &str) -> Option<String> {
        let is_plain = |it: char| !it.is_whitespace() && !it.is_control() && !".*>".contains(it);
        (!account.is_empty() && account.chars().all(is_plain)).then(|| format!("{PREFIX}{account}.{request}"))
    }

    /// Returns the error for a request that the system account may not make.
    pub fn refusal() -> ApiError {
        let description = "only a user of the account may make this request".to_owned();
        ApiError { code: 403, description, ..ErrorCode::BadRequest.error() }
    }
}

/// The system account never learns what messages contain. So it can neither create nor update anything, since a source, a
/// consumer or `republish` would send them elsewhere, nor get hashes, which would confirm a guess.
fn is_allowed(request: &ApiRequest<'_>) -> bool {
    use {ApiRequest as Request, ConsumerVerb as Consumer, StreamVerb as Stream};
    matches!(
        request,
        Request::AccountInfo
            | Request::StreamNames
            | Request::StreamList
            | Request::ConsumerNames(_)
            | Request::ConsumerList(_)
            | Request::Stream(Stream::Info | Stream::LeaderStepDown | Stream::Rescue | Stream::CancelMove, _)
            | Request::Stream(Stream::PeerPlan | Stream::PeerRemove | Stream::PeerEvacuate, _)
            | Request::Consumer(Consumer::Info | Consumer::Pending | Consumer::Pause | Consumer::LeaderStepDown, ..)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_an_account_cannot_change_the_request() {
        for name in ["", "A.STREAM", "A B", "A\r\n", "*", ">"] {
            assert_eq!(ForAccount::path(name, "INFO"), None, "{name:?}");
        }
        let subject = format!("$JS.API.{}", ForAccount::path("$G", "INFO").expect("a token"));
        let expected = ForAccount { account: "$G", request: Some(ApiRequest::AccountInfo) };
        assert_eq!((ForAccount::parse(&subject), ApiRequest::parse(&subject)), (Some(expected), None));
    }
}
