//! The sending side of the connections to other servers.

use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use parking_lot::{Mutex, MutexGuard};
use protocol::{ClosedReason, Frame};
use raft_group::{FRAME_KIND, FrameContent, Handshake, Item, LinkState};
use server_core::{Batch, BufferPool, Connection, ConnectionCommand, Owner};

use crate::relay::frame_start;

/// While more bytes wait for a server, appends to it are dropped. A server that lacks memory allows a quarter.
const CONGESTION_BYTES: usize = 16 << 20;

/// Items that may wait cause one write in this period, unless they have so many bytes.
const GATHER_PERIOD: Duration = Duration::from_millis(4);
const GATHERED_BYTES_MAX: usize = 192 << 10;

/// The first item after that period takes the others along. If none comes within this time, the server heartbeat thread writes them.
const GATHER_GRACE: Duration = Duration::from_millis(1);

/// One connection, or a relayed link inside one. The items of all groups that run in one batch become one frame, and one write.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) state: LinkState,
    pub(crate) connection: Arc<Connection>,
    /// Unless the link is direct, what precedes the content of each frame.
    head: Vec<u8>,
    frame: Mutex<OpenFrame>,
}

#[derive(Debug, Default)]
struct OpenFrame {
    content: FrameContent,
    line: Vec<u8>,
    /// The batch that has last listed the link.
    batch: Option<u64>,
    /// The end of the period in which items are gathered, and whether any wait for it.
    gathers_until: Moment,
    has_gathered: bool,
}

impl raft_group::Link for Link {
    fn state(&self) -> &LinkState {
        &self.state
    }
}

impl Link {
    pub(crate) fn new(handshake: Handshake, connection: Arc<Connection>, head: Vec<u8>) -> Self {
        Self { state: LinkState::new(handshake), connection, head, frame: Mutex::default() }
    }

    pub(crate) fn is_congested(&self) -> bool {
        let pending = self.connection.outbound.pending_bytes();
        pending > CONGESTION_BYTES || (pending > CONGESTION_BYTES / 4 && self.connection.outbound.is_budget_tight())
    }

    /// Adds an item to the frame that leaves when the batch is flushed.
    pub(crate) fn send(self: &Arc<Self>, item: &Item, batch: &mut Batch) {
        let mut frame = self.frame.lock();
        frame.content.push(item);
        if frame.content.is_full() {
            self.write(frame, &mut batch.pool);
        } else if frame.batch.replace(batch.number()) != Some(batch.number()) {
            batch.touch_owner_last(Arc::clone(self) as _);
        }
    }

    /// The same for an item that waits if another such item has just left. Returns when [`Self::write_gathered`] is due, unless
    /// an earlier call has.
    pub(crate) fn send_soon(self: &Arc<Self>, item: &Item, batch: &mut Batch) -> Option<Moment> {
        let mut frame = self.frame.lock();
        if batch.now.mono >= frame.gathers_until || self.connection.outbound.pending_bytes() >= GATHERED_BYTES_MAX {
            frame.gathers_until = batch.now.mono + GATHER_PERIOD;
            drop(frame);
            self.send(item, batch);
            return None;
        }
        frame.content.push(item);
        if frame.content.is_full() {
            self.finish(&mut frame, &mut batch.pool);
        }
        (!std::mem::replace(&mut frame.has_gathered, true)).then_some(frame.gathers_until + GATHER_GRACE)
    }

    /// Writes the items that have waited long enough. Returns when to call again.
    pub(crate) fn write_gathered(&self, now: Moment) -> Option<Moment> {
        let frame = Some(self.frame.lock()).filter(|frame| frame.has_gathered)?;
        let due = frame.gathers_until + GATHER_GRACE;
        if now < due {
            return Some(due);
        }
        self.write(frame, &mut BufferPool::default());
        None
    }

    /// Sends an item at once, for callers without a batch.
    pub(crate) fn send_now(&self, item: &Item) {
        let mut frame = self.frame.lock();
        frame.content.push(item);
        self.write(frame, &mut BufferPool::default());
    }

    fn write(&self, mut frame: MutexGuard<'_, OpenFrame>, pool: &mut BufferPool) {
        self.finish(&mut frame, pool);
        frame.has_gathered = false;
        drop(frame);
        self.connection.outbound.flush(pool);
    }

    /// Appends the frame under its lock, so that frames keep their order.
    fn finish(&self, OpenFrame { content, line, .. }: &mut OpenFrame, pool: &mut BufferPool) {
        content.finish(|content| {
            // The connection outlives a relayed link, and its other end would take the frame for one of the next link.
            if self.state.is_relayed() && !self.state.is_open() {
                return;
            }
            line.clear();
            if self.state.is_relayed() {
                *line = frame_start(&self.head, content.len());
            } else {
                Frame { kind: FRAME_KIND, content }.write_line(line);
            }
            self.connection.outbound.append_protocol_parts(&[line, content], 0, pool);
        });
    }

    pub(crate) fn close(&self, reason: ClosedReason) {
        if self.state.close() {
            self.connection.send(ConnectionCommand::Close(reason));
        }
    }
}

impl Owner for Link {
    fn run(&self, batch: &mut Batch) {
        let mut frame = self.frame.lock();
        frame.batch = None;
        self.write(frame, &mut batch.pool);
    }
}
