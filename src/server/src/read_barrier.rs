//! Lets a network thread wait until the others have finished the reads that they are handling.
//!
//! A thread matches a message, and appends it to its receivers a moment later. If it is descheduled in between, the message
//! follows interest that has changed long ago. A stream that changes its leader must know when no such message is left.

use parking_lot::RwLock;
use server_core::Batch;

/// One cache line, so that threads do not slow each other down.
#[repr(align(64))]
struct Reading(RwLock<()>);

static READING: [Reading; 128] = [const { Reading(RwLock::new(())) }; 128];

/// Handles one read, and then waits for the other threads if [`Batch::awaits_other_threads`]. `handle` must not wait.
#[inline]
pub(crate) fn handle_read(batch: &mut Batch, handle: impl FnOnce(&mut Batch)) {
    let reading = READING[usize::from(batch.thread()) % READING.len()].0.read();
    handle(batch);
    drop(reading);
    if std::mem::take(&mut batch.awaits_other_threads) {
        READING.iter().for_each(|other| drop(other.0.write()));
    }
}
