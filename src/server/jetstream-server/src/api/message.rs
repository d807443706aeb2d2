//! Requests about one message: show and delete.

use std::sync::Arc;

use jetstream::Deletions;
use jetstream_api::api_subjects::{ApiRequest, StreamVerb};
use jetstream_api::leftovers::MessageStamp;
use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, decode_request};
use jetstream_api::response::{MsgDeleted, MsgGot};
use jetstream_api::{ApiError, ErrorCode, StorageType};
use jetstream_node::{ChangeKind, Receipt};

use super::answer::{Answer, Noted, Outcome};
use super::call::Call;
use super::cluster::survey::announce_erasure;
use super::stream::find;
use crate::leftovers::erasures::Erasure;
use crate::leftovers::files::stamp_of;
use crate::stream_owner::StreamOwner;

/// What is said where messages may not be deleted.
const DENIED: &str = "message delete not permitted";

/// `STREAM.MSG.GET`. A message that was found is neither counted nor told of.
pub(super) fn get(call: &mut Call<'_>, stream: &str) -> Answer {
    let outcome = load(call, stream);
    let is_found = outcome.is_ok();
    let answer = Answer::of(outcome);
    if is_found { answer.noted(Noted::Silently) } else { answer }
}

fn load(call: &mut Call<'_>, stream: &str) -> Outcome<MsgGot> {
    let account = call.admit()?;
    call.check_not_empty()?;
    let request: MsgGetRequest = call.decode()?;
    request.check_single()?;
    let owner = find(call.api.cluster(), account, stream)?;
    let message = call.run(&owner, |stream, _| stream.message(&request))??;
    Ok(MsgGot { message: Some(message) }.into())
}

/// `STREAM.MSG.DELETE`. What comes of it counts as an answer, also that there is no such message.
pub(super) fn delete(call: &mut Call<'_>, stream: &str) -> Answer {
    deletion_answer(remove(call, stream))
}

fn deletion_answer(outcome: Outcome<MsgDeleted>) -> Answer {
    let counts = outcome.as_ref().err().is_some_and(|error| {
        error.is(ErrorCode::SequenceNotFound)
            || (error.is(ErrorCode::StreamMsgDeleteFailed) && error.description != DENIED)
    });
    let answer = Answer::of(outcome);
    if counts { answer.noted(Noted::Granted) } else { answer }
}

/// Also answers the erasures that follow in the queue and can share its syncs.
fn remove(call: &mut Call<'_>, stream: &str) -> Outcome<MsgDeleted> {
    let account = call.admit()?;
    call.check_not_empty()?;
    let request: MsgDeleteRequest = call.decode()?;
    let owner = find(call.api.cluster(), account, stream)?;
    let first = call.defer();
    let strictness = call.strictness();
    let mut following = Vec::new();
    let mut is_erased_by_log = false;
    let (mut outcomes, receipt) = call.run_with_receipt(&owner, |stream, turn| {
        let is_erased = !request.no_erase && stream.config().storage == StorageType::File;
        is_erased_by_log = is_erased && stream.store().holds_rounds_together();
        let mut deletions = Deletions::new(request);
        let mut add = |next: ApiRequest<'_>, body: &[u8]| {
            let ApiRequest::Stream(StreamVerb::MsgDelete, name) = next else { return None };
            (name == owner.name() && deletions.add(decode_request(body, strictness).ok()?, stream)).then_some(())
        };
        // They leave the queue under the claim, so a later request waits for their effects.
        while is_erased && let Some((next, ())) = first.take_following(&mut add) {
            following.push(next);
        }
        let mut stamp = |seq: u64| stream.messages_between(seq, seq, 1).ok()?.first().map(stamp_of);
        let stamps: Vec<_> = deletions.seqs().iter().map(|seq| if is_erased { stamp(*seq) } else { None }).collect();
        let outcomes = deletions.run(stream, turn).into_iter().zip(stamps);
        outcomes.map(|(deleted, stamp)| deleted.map(|_| stamp)).collect::<Vec<_>>()
    })?;
    let own = outcomes.remove(0);
    if own.is_err() && is_erased_by_log {
        // Replicas also erase a message that is not found. The client would not repeat its request if that entry were lost.
        call.record_change(&owner, receipt, ChangeKind::Stream);
    }
    for (next, deleted) in following.into_iter().zip(outcomes) {
        next.resume(call.batch, |call| Some(deletion_answer(finish_deletion(call, &owner, deleted, receipt))));
    }
    finish_deletion(call, &owner, own, receipt)
}

/// `deleted` has the message if it was erased, so that orphans erase it too.
fn finish_deletion(
    call: &mut Call<'_>,
    owner: &Arc<StreamOwner>,
    deleted: Result<Option<MessageStamp>, ApiError>,
    receipt: Receipt,
) -> Outcome<MsgDeleted> {
    if let Some(message) = deleted? {
        let account = owner.account();
        let erasure = Erasure { account: account.name().to_owned(), stream: owner.name().to_owned(), message };
        if let Some(cluster) = call.api.cluster() {
            announce_erasure(cluster, erasure.clone(), call.batch);
        }
        account.context().erasures.push(erasure);
    }
    call.record_change(owner, receipt, ChangeKind::Stream);
    Ok(MsgDeleted::DONE.into())
}
