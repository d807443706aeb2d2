//! The accounts in which a subject has subscribers. A publisher in the wrong account is the usual cause of a message without a receiver.

use std::collections::BTreeSet;

use client::{Connection, ServerSelection, ask_servers};
use monitor_api::server_subject::ServerRequest;
use monitor_api::{Subsz, SubszOptions};

/// Returns the readable names of the accounts, other than `own`, in which a client or a stream subscribes to a literal subject.
///
/// # Errors
/// The user is not in the system account, or may not request subscriptions.
pub(crate) async fn with_subscribers(
    connection: &Connection,
    subject: &str,
    own: &str,
) -> Result<BTreeSet<String>, client::Error> {
    let options = SubszOptions { subscriptions: true, test: subject.to_owned(), ..SubszOptions::default() };
    let answers = ask_servers::<Subsz>(connection, ServerRequest::Subsz, &options, &ServerSelection::All, None).await?;
    let subscriptions =
        answers.into_iter().filter_map(|answer| answer.report.ok()).flat_map(|it| it.subscriptions_list);
    let others = subscriptions.filter(|subscription| subscription.account != own);
    Ok(others.map(|it| if it.account_tag.is_empty() { it.account } else { it.account_tag }).collect())
}
