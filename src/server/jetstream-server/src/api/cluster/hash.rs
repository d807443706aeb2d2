//! `STREAM.HASH`: a replica hashes a page of its messages, so that a client can compare it with the others.

use jetstream_api::ErrorCode;
use jetstream_api::recovery::{StreamHashRequest, StreamHashed};
use jetstream_replica::Applied;
use sha2::{Digest, Sha256};
use store::{Filter, StoredMessage};

use crate::api::answer::Outcome;
use crate::api::call::Call;
use crate::api::stream::not_found;

/// A page ends after this many messages or bytes, because the replica does nothing else meanwhile.
const PAGE_MESSAGES_MAX: u64 = 2048;
const PAGE_BYTES_MAX: usize = 1 << 20;

/// Responds on the server that the request names.
pub(in crate::api) fn hash(call: &mut Call<'_>, name: &str) -> Outcome<StreamHashed> {
    let account = call.admit()?;
    call.check_not_empty()?;
    let request: StreamHashRequest = call.decode()?;
    if request.server != call.api.server_name() {
        return Err(ErrorCode::ClusterPeerNotMember.error());
    }
    let owner = account.stream(name).ok_or_else(not_found)?;
    match owner.with_applied(call.batch, |applied| hash_page(applied, &request)) {
        Some(Ok(page)) => Ok(page.into()),
        Some(Err(error)) => Err(ErrorCode::StreamGeneral.because(error)),
        None => Err(ErrorCode::StreamGeneral.because("the stream has no open replica on this server")),
    }
}

fn hash_page(applied: &mut Applied, request: &StreamHashRequest) -> store::Result<StreamHashed> {
    let mut page =
        StreamHashed { last_seq: request.last_seq, applied: applied.settled().index, ..StreamHashed::default() };
    let mut hasher = Sha256::new();
    let mut message = StoredMessage::default();
    let filters = [Filter::new(b">")];
    let mut next = request.first_seq;
    let mut bytes = 0;
    while applied.store_mut().load_next_into(&filters, next, &mut message)? && message.seq <= request.last_seq {
        hasher.update(message.seq.to_le_bytes());
        hasher.update(message.timestamp.nanos().to_le_bytes());
        for part in [&message.subject, &message.headers, &message.payload] {
            hasher.update((part.len() as u64).to_le_bytes());
            hasher.update(part);
            bytes += part.len();
        }
        page.messages += 1;
        if page.messages == PAGE_MESSAGES_MAX || bytes >= PAGE_BYTES_MAX || message.seq == request.last_seq {
            page.last_seq = message.seq;
            break;
        }
        next = message.seq + 1;
    }
    page.sha256 = hasher.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
    Ok(page)
}
