//! [`ScheduleScan`]: finds the schedules among the messages of a stream that did not allow them so far, such as a promoted mirror.
//!
//! It reads a few messages in each turn. No schedule fires before it has ended, because a later message may show that it has
//! fired in the mirror's origin. The store learns of no schedule either, so a start or a new leader reads all messages again.

use std::time::Duration;

use clock::Timestamp;

use super::Stream;
use super::header_block::Fields;

/// Bytes that are read in one turn, and what each message counts beside its own.
const BYTES_PER_TURN: usize = 4 << 20;
const MESSAGE_BYTES: usize = 4096;

/// How long the search waits after a message could not be read, as while a replica is repaired.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// The sequences that are still to be read. Later messages are noted when they are stored.
#[derive(Debug, Clone, Copy)]
pub(super) struct ScheduleScan {
    next_seq: u64,
    last_seq: u64,
    not_before: Timestamp,
}

impl ScheduleScan {
    /// Begins the search, when an update allows schedules; `None` if the stream never had a message.
    pub(super) fn up_to(last_seq: u64) -> Option<Box<Self>> {
        (last_seq > 0).then(|| Box::new(Self { next_seq: 1, last_seq, not_before: Timestamp::EPOCH }))
    }

    /// When it continues; `None` while the next message is not durable, and so cannot be read.
    pub(super) fn next_deadline(&self, durable_seq: u64, now: Timestamp) -> Option<Timestamp> {
        (self.next_seq <= durable_seq).then_some(self.not_before.max(now))
    }
}

impl Stream {
    /// Reads the next messages.
    pub(super) fn scan_schedules(&mut self, now: Timestamp) {
        let Some(mut scan) = self.publishing.schedules.scan.clone().filter(|scan| scan.not_before <= now) else {
            return;
        };
        let (mut loaded, mut bytes) = (std::mem::take(&mut self.loaded), 0);
        while bytes < BYTES_PER_TURN {
            let Ok(is_found) = self.store.load_next_into(&[], scan.next_seq, &mut loaded) else {
                scan.not_before = now + FAILURE_PAUSE;
                break;
            };
            if !is_found || loaded.seq > scan.last_seq {
                scan.next_seq = scan.next_seq.max(self.durable_seq + 1);
                break;
            }
            scan.next_seq = loaded.seq + 1;
            bytes += MESSAGE_BYTES + loaded.headers.len() + loaded.payload.len();
            let fields = Fields::read(&loaded.headers).schedule;
            // A message that came after the update has replaced or cancelled this schedule.
            if fields.pattern.is_empty()
                || !self.checks().last_seq_on(&loaded.subject).is_ok_and(|last| last > scan.last_seq)
            {
                self.publishing.schedules.record(loaded.seq, loaded.timestamp, &loaded.subject, &fields, now);
            }
        }
        self.loaded = loaded;
        // A full disk may have taken messages back.
        self.publishing.schedules.scan = Some(scan).filter(|scan| scan.next_seq <= scan.last_seq.min(self.last.seq));
    }
}
