//! Requests about one message: show and delete.

use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest};
use jetstream_api::response::{MsgDeleted, MsgGot};
use jetstream_api::{ErrorCode, StorageType};
use jetstream_node::ChangeKind;

use super::answer::{Answer, Noted, Outcome};
use super::call::Call;
use super::cluster::survey::announce_erasure;
use super::stream::find;
use crate::leftovers::erasures::Erasure;
use crate::leftovers::files::stamp_of;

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
    let outcome = remove(call, stream);
    let counts = outcome.as_ref().err().is_some_and(|error| {
        error.is(ErrorCode::SequenceNotFound)
            || (error.is(ErrorCode::StreamMsgDeleteFailed) && error.description != DENIED)
    });
    let answer = Answer::of(outcome);
    if counts { answer.noted(Noted::Granted) } else { answer }
}

fn remove(call: &mut Call<'_>, stream: &str) -> Outcome<MsgDeleted> {
    let account = call.admit()?;
    call.check_not_empty()?;
    let request: MsgDeleteRequest = call.decode()?;
    let owner = find(call.api.cluster(), account, stream)?;
    let (deleted, receipt) = call.run_with_receipt(&owner, |stream, turn| {
        let is_erased = !request.no_erase && stream.config().storage == StorageType::File;
        let erased =
            is_erased.then(|| stream.messages_between(request.seq, request.seq, 1).ok()?.first().map(stamp_of));
        stream.delete_message(request, turn).map(|_| erased.flatten())
    })?;
    if let Some(message) = deleted? {
        let erasure = Erasure { account: account.name().to_owned(), stream: stream.to_owned(), message };
        if let Some(cluster) = call.api.cluster() {
            announce_erasure(cluster, erasure.clone(), call.batch);
        }
        account.context().erasures.push(erasure);
    }
    call.record_change(&owner, receipt, ChangeKind::Stream);
    Ok(MsgDeleted::DONE.into())
}
