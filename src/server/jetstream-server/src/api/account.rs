//! Requests about an account as a whole.

use jetstream_api::response::{AccountInfoGiven, AccountPurged};
use jetstream_api::{ApiError, ErrorCode};
use jetstream_node::EndKind;

use super::answer::Outcome;
use super::call::Call;
use super::stream;
use crate::context::JetStreamContext;

/// `INFO`: what the account uses and may use.
pub(super) fn info(call: &mut Call<'_>) -> Outcome<AccountInfoGiven> {
    let account = call.admit()?;
    let streams = account.streams();
    let counts =
        streams.iter().map(|owner| call.read_stream(owner, |stream| stream.consumer_counts().all).unwrap_or(0));
    let consumers = counts.sum();
    Ok(AccountInfoGiven { info: Some(account.info(consumers)) }.into())
}

/// `ACCOUNT.PURGE`, which the system account asks for: every stream of an account goes, also those that `keep_deleted` keeps.
pub(super) fn purge(call: &mut Call<'_>, name: &str) -> Outcome<AccountPurged> {
    if name.contains(['\\', '/']) {
        return Err(ErrorCode::StreamGeneral.because("account name can not contain path separators"));
    }
    let context = call.api.context();
    // Until then, an account with streams looks like one without.
    if !context.is_recovered() {
        return Err(ErrorCode::ClusterNotAvail.error());
    }
    let opening = context.opening.lock();
    let account = call.api.account(name);
    let streams = account.as_ref().map_or(0, |account| account.stream_count());
    tracing::info!(
        "Purge request for account {name} (streams: {streams}, hasAccount: {}) by {}",
        call.api.has_account(name),
        call.requester()
    );
    if let Some(account) = account {
        drop(opening);
        let _changing = account.lock_changes()?;
        for owner in account.streams() {
            stream::remove(call, &account, owner.name())?;
        }
        for offline in account.offline_streams().keys() {
            stream::remove(call, &account, offline)?;
        }
    } else {
        delete_files(&context, name)?;
    }
    context.deleted.discard_all_of(name).map_err(|error| ErrorCode::StreamDelete.because(error))?;
    Ok(AccountPurged { initiated: true }.into())
}

/// Deletes the streams of an account that was removed, or has no JetStream any more.
fn delete_files(context: &JetStreamContext, account: &str) -> Result<(), ApiError> {
    let directory = &context.directory;
    let failed = |error: store::Error| ErrorCode::StreamDelete.because(error);
    // A file system that ignores case would find the directory of another account.
    if directory.accounts().map_err(failed)?.iter().any(|found| found == account) {
        for stream in directory.streams(account).map_err(failed)? {
            context.end_files((account, &stream.name), EndKind::Drop, None).map_err(failed)?;
        }
    }
    Ok(())
}
