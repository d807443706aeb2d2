//! Receiving from a consumer, which `sub` and `consumer` both do.

use async_nats::Message;
use bytes::Bytes;
use jetstream_api::api_subjects::AckSubject;

use crate::error::{CommandError, CommandErrorKind};
use crate::lookup::Lookup;
use crate::shell;

/// The request of an unknown consumer has no subscriber.
pub fn unheard(stream: &str, consumer: &str, error: client::Error) -> CommandError {
    if matches!(error, client::Error::NoResponders { .. }) {
        let text = format!("the stream {stream} has no pull consumer {consumer}");
        return CommandError::message(CommandErrorKind::NotFound, text)
            .look_up(Lookup::StreamOrConsumer)
            .hint_command("list the consumers", shell::Command::new(["consumer", "ls"]).name(stream));
    }
    error.into()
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
