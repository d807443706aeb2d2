//! Finds out who has sent a pull request.

use jetstream::ClientOrigin;
use monitor_api::ClientConnection;
use protocol::HeaderBlock;
use server_core::AccountState;

/// Returns `None` for a client of another server in the same account.
pub(crate) fn client_of(account: &AccountState, inbox: &[u8], headers: &[u8]) -> Option<ClientOrigin> {
    // Only an import gives a request such an inbox. It has also replaced whatever the client had in the header, by no more than
    // the client's account shares.
    if !inbox.starts_with(b"_R_.") {
        return account.requester_of(inbox).map(|id| ClientOrigin::Connection(id.0));
    }
    let header = HeaderBlock::new(headers).request_info();
    let client: ClientConnection = header.and_then(|it| serde_json::from_slice(it).ok()).unwrap_or_default();
    let monitor_api::Party { name, user, .. } = monitor_api::Party::client(&client.name, &client.user);
    Some(ClientOrigin::Imported { account: client.account, name, user, address: client.host })
}
