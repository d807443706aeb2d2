//! Requests of the system account about the streams of another account.
//!
//! They use the routing and the handlers of that account's own requests, but stay messages of the system account. So do their
//! responses and audit advisories: the users of the other account can neither see nor forge any of them.

use jetstream_api::api_subjects::ApiRequest;
use jetstream_api::for_account::ForAccount;
use server_core::InternalDelivery;

use crate::context::JetStreamContext;

/// Returns what a message requests for another account, if a user of the system account has sent it.
pub(super) fn read<'a>(context: &JetStreamContext, message: &InternalDelivery<'a>) -> Option<ForAccount<'a>> {
    let found = ForAccount::parse(std::str::from_utf8(message.subject).ok()?)?;
    (context.published.view().is_system_account(message.account) && !is_of_other_account(message)).then_some(found)
}

/// Returns the account that a message is about, and its request.
pub(super) fn request_of<'a>(
    context: &JetStreamContext,
    message: &InternalDelivery<'a>,
) -> (&'a str, Option<ApiRequest<'a>>) {
    match read(context, message) {
        Some(ForAccount { account, request }) => (account, request),
        None => (message.account.name.as_str(), std::str::from_utf8(message.subject).ok().and_then(ApiRequest::parse)),
    }
}

/// Whether a message in the system account is the request of a user in another account, who has no rights there.
///
/// A nats-server without JetStream imports all requests into the system account. They also arrive in their own account.
pub(crate) fn is_of_other_account(message: &InternalDelivery<'_>) -> bool {
    if !message.is_imported() {
        return false;
    }
    let info = protocol::HeaderBlock::new(message.headers).request_info().unwrap_or_default();
    let info: serde_json::Value = serde_json::from_slice(info).unwrap_or_default();
    info["acc"] != message.account.name.as_str()
}
