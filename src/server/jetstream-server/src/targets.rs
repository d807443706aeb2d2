//! Finds the target of dead letters on other servers and in other accounts.

use jetstream_meta::ClusterMetadata;
use server_core::{AccountState, Matches, Receiver, ServerView};
use subject::overlap::{filters_overlap, is_subset};

/// Whether a stream of this JetStream stores subjects of `filter`, in an account from which `account` imports them as a service.
pub(crate) fn is_imported(
    view: &ServerView,
    metadata: Option<&ClusterMetadata>,
    account: &AccountState,
    filter: &str,
) -> bool {
    let Some(entry) = view.accounts.get(&account.name) else { return false };
    entry.view.service_imports().iter().filter(|import| is_subset(filter, &import.local)).any(|import| {
        let remote = import.remote_subject(filter.as_bytes());
        view.accounts.get(&import.account).is_some_and(|exporter| runs_here(&exporter.state, &remote))
            || is_in_cluster(metadata, import.account.as_str(), &remote)
    })
}

/// Whether the cluster has a stream of the account that stores subjects of `filter`.
pub(crate) fn is_in_cluster(metadata: Option<&ClusterMetadata>, account: &str, filter: &[u8]) -> bool {
    let streams = metadata.into_iter().flat_map(|metadata| metadata.streams_of(account));
    streams.flat_map(|record| &record.config.subjects).any(|subject| filters_overlap(subject, filter))
}

/// Whether a stream on this server subscribes to the subject.
fn runs_here(account: &AccountState, subject: &[u8]) -> bool {
    let mut matches = Matches::default();
    account.interest.matches(subject, &mut matches);
    matches.plain.iter().any(|it| matches!(&it.receiver, Receiver::Internal(receiver) if !receiver.is_importer()))
}
