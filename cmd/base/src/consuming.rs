//! Receiving from a consumer, which `sub` and `consumer` both do.

use bytes::Bytes;
use client::Message;
use jetstream_api::api_subjects::AckSubject;

use crate::error::{CommandError, CommandErrorKind};
use crate::lookup::Lookup;
use crate::shell;

/// Returns the result of a pull. "No responders" means an unknown consumer only if JetStream responds and the stream has a leader.
pub async fn pulled<T>(
    jetstream: &client::JetStream,
    stream: &str,
    consumer: &str,
    result: Result<T, client::Error>,
) -> Result<T, CommandError> {
    if !matches!(result, Err(client::Error::NoResponders { .. })) {
        return Ok(result?);
    }
    // A worker may have the permission to pull, but not to look at the stream.
    if let Err(cause) = jetstream.stream(stream).await.map_err(CommandError::from)
        && !matches!(cause.kind(), CommandErrorKind::NotFound | CommandErrorKind::Denied)
    {
        return Err(cause);
    }
    let text = format!("the stream {stream} has no pull consumer {consumer}");
    Err(CommandError::message(CommandErrorKind::NotFound, text)
        .look_up(Lookup::StreamOrConsumer)
        .hint_command("list the consumers", shell::Command::new(["consumer", "ls"]).name(stream)))
}

/// Sends an acknowledgement and waits until it has arrived.
pub async fn acknowledge_message(
    message: &Message,
    body: &'static [u8],
    jetstream: &client::JetStream,
) -> Result<(), CommandError> {
    // A consumer without acknowledgements hears none.
    let Some(reply) = message.reply.as_ref().filter(|reply| AckSubject::parse(reply).is_some()) else { return Ok(()) };
    match jetstream.acknowledge(reply, Bytes::from_static(body)).await {
        Ok(()) | Err(client::Error::NoResponders { .. }) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
