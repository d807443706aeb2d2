//! Receiving from a consumer, which `sub` and `consumer` both do.

use std::pin::pin;

use client::JetStream;
use jetstream_api::api_subjects::AckSubject;
use rustix::fs::FileType;

use crate::error::{CommandError, CommandErrorKind};
use crate::lookup::Lookup;
use crate::output::{Output, if_ready};
use crate::quantity::counted;
use crate::shell;

/// The printed messages that wait for their acknowledgement at most.
const PRINTED_MAX: usize = 1024;

/// Returns the result of a pull. "No responders" means an unknown consumer only if JetStream responds and the stream has a leader.
pub async fn pulled<T>(
    jetstream: &JetStream,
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

/// The messages that a command has printed and not acknowledged yet.
///
/// An acknowledgement can remove a message for good. So it is sent only after the output was flushed, and a command whose reader
/// has gone acknowledges nothing more. Nothing is printed while confirmations are awaited, because blocked output stops the
/// connection too, and they would time out.
pub struct Printed {
    jetstream: JetStream,
    body: &'static [u8],
    replies: Vec<String>,
    replies_max: usize,
}

impl Printed {
    /// `body` is that of the acknowledgements, such as `+ACK`.
    pub fn new(jetstream: &JetStream, body: &'static [u8]) -> Self {
        // A reader such as `head` discards the rest of what it has read from a pipe, and a work queue would lose those
        // messages. So a program gets one message at a time, and can end while that one's confirmation is awaited.
        let replies_max = if is_read_by_program() { 1 } else { PRINTED_MAX };
        Self { jetstream: jetstream.clone(), body, replies: Vec::new(), replies_max }
    }

    /// Notes the reply subject of a message that was written to the output. One that is not from a consumer needs nothing.
    pub fn add(&mut self, reply: Option<String>) {
        self.replies.extend(reply.filter(|reply| AckSubject::parse(reply).is_some()));
    }

    /// Waits for the next message. If it has not arrived, the printed ones are flushed and acknowledged first: the consumer may
    /// be waiting for that.
    pub async fn before<T>(&mut self, next: impl Future<Output = T>, output: &mut Output) -> Result<T, CommandError> {
        if self.replies.len() >= self.replies_max {
            self.acknowledge(output).await?;
        }
        let mut next = pin!(next);
        if !self.replies.is_empty() {
            if let Some(ready) = if_ready(next.as_mut()).await {
                return Ok(ready);
            }
            // The connection runs on this thread, and passes on only a part of a burst in each turn.
            tokio::task::yield_now().await;
            if let Some(ready) = if_ready(next.as_mut()).await {
                return Ok(ready);
            }
            self.acknowledge(output).await?;
        }
        Ok(output.flush_unless_ready(next).await?)
    }

    /// Flushes the output, acknowledges its messages, and waits for the confirmations.
    ///
    /// Call it before each pull request, which could otherwise receive those again whose `ack_wait` has passed.
    pub async fn acknowledge(&mut self, output: &mut Output) -> Result<(), CommandError> {
        let replies = std::mem::take(&mut self.replies);
        if replies.is_empty() {
            return Ok(());
        }
        output.flush()?;
        self.jetstream.acknowledge(&replies, self.body).await.map_err(|error| {
            let count = counted(replies.len() as u64, "printed message");
            CommandError::from(error).hint(format!("the last {count} may be delivered again"))
        })
    }
}

/// Whether standard output is a pipe or a socket. Some shells build their pipes from sockets.
fn is_read_by_program() -> bool {
    let Ok(status) = rustix::fs::fstat(std::io::stdout()) else { return true };
    matches!(FileType::from_raw_mode(status.st_mode), FileType::Fifo | FileType::Socket)
}
