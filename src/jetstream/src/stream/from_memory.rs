//! Requests that a stream in files serves from memory, on a thread that must not wait for the disk.
//!
//! Waking a worker takes longer than a direct get or the delivery of one message. This is a short list of what certainly needs no
//! file. Everything else, and whatever follows from these requests beyond it, is left to a worker.

use jetstream_api::RetentionPolicy;
use jetstream_api::api_subjects::AckSubject;

use super::Stream;
use super::direct_get::only_key;
use crate::consumer::{Delivered, is_plain};
use crate::environment::StreamContext;
use crate::header_block::text;
use crate::input::{Input, InputKind};

/// What an input needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    /// [`FromMemory::handle`] can take it.
    Memory,
    /// It needs the disk, but neither a client nor a delivery waits for it, so it can wait for the next input.
    DiskLater,
    Disk,
}

/// A stream on a thread that must not wait.
#[derive(Debug)]
pub struct FromMemory<'a>(&'a mut Stream);

impl<'a> FromMemory<'a> {
    /// `None` if the stream has unfinished work, on which the responses may depend.
    pub fn of(stream: &'a mut Stream) -> Option<Self> {
        (!stream.has_unfinished() && stream.consumers.are_settled() && !stream.store.has_overdue_removals())
            .then_some(Self(stream))
    }

    /// The result also holds after other inputs that need only memory.
    pub fn need(&self, input: &Input<'_>) -> Need {
        let stream = &*self.0;
        let plain = |name| stream.consumer(name).filter(|consumer| is_plain(consumer));
        // With any other retention, acknowledgements and deliveries remove messages.
        let removes = stream.config.retention != RetentionPolicy::Limits;
        match input.kind {
            InputKind::DirectGet => {
                let key = only_key(input).filter(|key| !key.contains(&b'*') && !key.contains(&b'>'));
                let seq = key.and_then(|key| stream.store.newest_on(key));
                if seq.is_some_and(|seq| seq == 0 || stream.store.memory_end(seq).is_some()) {
                    Need::Memory
                } else {
                    Need::Disk
                }
            }
            InputKind::Pull if !removes && text(input.subject).rsplit('.').next().and_then(plain).is_some() => {
                Need::Memory
            }
            InputKind::Ack if input.reply.is_empty() && matches!(input.payload, b"" | b"+ACK") => {
                let Some(consumer) = AckSubject::consumer_of(text(input.subject)).and_then(plain) else {
                    return Need::Disk;
                };
                let out_max = usize::try_from(consumer.config().max_ack_pending).ok().filter(|max| *max > 0);
                match removes {
                    false => Need::Memory,
                    true if out_max.is_none_or(|max| consumer.store_state().pending.len() < max) => Need::DiskLater,
                    true => Need::Disk,
                }
            }
            InputKind::Pull | InputKind::Ack | InputKind::Publish | InputKind::FlowReply | InputKind::Heard(_) => {
                Need::Disk
            }
        }
    }

    /// Takes an input with [`Need::Memory`]. [`Self::deliver`] is due after the last one.
    pub fn handle(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        if input.kind != InputKind::DirectGet {
            self.0.take_consumer_input(input, context);
        } else if !input.reply.is_empty() {
            self.0.direct_gets().answer(input, context);
        }
    }

    /// As [`Stream::deliver`]. The [environment](crate::Environment::may_read_files) must forbid reading files: consumers then stop
    /// before a message that is not in memory, and the result is [`Delivered::More`].
    pub fn deliver(&mut self, budget: usize, context: &mut StreamContext<'_>) -> Delivered {
        if self.0.consumers.set.has_ready() { self.0.deliver(budget, context) } else { Delivered::Idle }
    }
}
