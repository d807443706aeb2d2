//! The sending side of the connections to other servers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use clock::Moment;
use level::Level;
use parking_lot::{Mutex, MutexGuard};
use protocol::{ClosedReason, Frame};
use raft_group::{FRAME_KIND, FrameContent, Item, Lane, LinkKind, ServerId, StreamId};
use server_core::{Batch, BufferPool, ConnectionCommand, Owner, ReplicationSender};

use crate::relay::frame_start;

/// While more bytes wait for a server, appends to it are dropped.
const CONGESTION_BYTES: usize = 16 << 20;

/// Items that may wait cause one write in this period, unless they have so many bytes.
const GATHER_PERIOD: Duration = Duration::from_millis(4);
const GATHERED_BYTES_MAX: usize = 192 << 10;

/// The first item after that period takes the others along. If none comes within this time, the server heartbeat thread writes them.
const GATHER_GRACE: Duration = Duration::from_millis(1);

/// One connection, or a relayed link inside one. The items of all groups that run in one batch become one frame, and one write.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) peer: ReplicationSender,
    pub(crate) kind: LinkKind,
    /// Unless the link is direct, what precedes the content of each frame.
    head: Vec<u8>,
    frame: Mutex<OpenFrame>,
    /// Cleared when the connection is closed or replaced; what still arrives on it is dropped.
    is_open: AtomicBool,
    is_foreign: AtomicBool,
    /// The level of the cluster.
    level: Arc<AtomicU8>,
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

impl Link {
    pub(crate) fn new(peer: ReplicationSender, level: Arc<AtomicU8>) -> Self {
        Self::relayed(peer, level, LinkKind::Direct, Vec::new())
    }

    /// A link that shares its connection, and carries both lanes.
    pub(crate) fn relayed(peer: ReplicationSender, level: Arc<AtomicU8>, kind: LinkKind, head: Vec<u8>) -> Self {
        Self {
            peer,
            kind,
            head,
            frame: Mutex::default(),
            is_open: AtomicBool::new(true),
            is_foreign: AtomicBool::new(false),
            level,
        }
    }

    pub(crate) fn lane(&self) -> Lane {
        if self.peer.is_bulk { Lane::Bulk } else { Lane::Log }
    }

    pub(crate) fn is_relayed(&self) -> bool {
        self.kind != LinkKind::Direct
    }

    pub(crate) fn is_open(&self) -> bool {
        self.is_open.load(Ordering::Acquire)
    }

    pub(crate) fn is_foreign(&self) -> bool {
        self.is_foreign.load(Ordering::Acquire)
    }

    pub(crate) fn set_foreign(&self, is_foreign: bool) {
        self.is_foreign.store(is_foreign, Ordering::Release);
    }

    /// Whether the item may pass, in either direction. The numbers of groups mean nothing in another cluster.
    pub(crate) fn carries(&self, item: &Item) -> bool {
        !self.is_foreign() || matches!(item, Item::Hello(_) | Item::Control(Some(StreamId::META), _))
    }

    pub(crate) fn is_congested(&self) -> bool {
        self.peer.connection.outbound.pending_bytes() > CONGESTION_BYTES
    }

    /// Adds an item to the frame that leaves when the batch is flushed.
    pub(crate) fn send(self: &Arc<Self>, item: &Item, batch: &mut Batch) {
        let mut frame = self.frame.lock();
        self.push(&mut frame, item);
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
        if batch.now.mono >= frame.gathers_until || self.peer.connection.outbound.pending_bytes() >= GATHERED_BYTES_MAX
        {
            frame.gathers_until = batch.now.mono + GATHER_PERIOD;
            drop(frame);
            self.send(item, batch);
            return None;
        }
        self.push(&mut frame, item);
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
        self.push(&mut frame, item);
        self.write(frame, &mut BufferPool::default());
    }

    /// Adds an item, unless it is above the cluster's level: an older server would close the connection.
    fn push(&self, frame: &mut OpenFrame, item: &Item) {
        let level = item.level();
        if level > Level::FIRST && level > Level(self.level.load(Ordering::Acquire)) {
            return tracing::error!("JetStream cluster does not send a message of format level {level}");
        }
        frame.content.push(item);
    }

    fn write(&self, mut frame: MutexGuard<'_, OpenFrame>, pool: &mut BufferPool) {
        self.finish(&mut frame, pool);
        frame.has_gathered = false;
        drop(frame);
        self.peer.connection.outbound.flush(pool);
    }

    /// Appends the frame under its lock, so that frames keep their order.
    fn finish(&self, OpenFrame { content, line, .. }: &mut OpenFrame, pool: &mut BufferPool) {
        content.finish(|content| {
            // The connection outlives a relayed link, and its other end would take the frame for one of the next link.
            if self.is_relayed() && !self.is_open() {
                return;
            }
            line.clear();
            if self.is_relayed() {
                *line = frame_start(&self.head, content.len());
            } else {
                Frame { kind: FRAME_KIND, content }.write_line(line);
            }
            self.peer.connection.outbound.append_protocol_parts(&[line, content], 0, pool);
        });
    }

    pub(crate) fn close(&self, reason: ClosedReason) {
        if self.is_open.swap(false, Ordering::AcqRel) && !self.is_relayed() {
            self.peer.connection.send(ConnectionCommand::Close(reason));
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

/// The current links. Senders read them without a lock; changes are made under the lock of the servers.
#[derive(Debug, Default)]
pub(crate) struct Links(ArcSwap<BTreeMap<(ServerId, Lane), Arc<Link>>>);

impl Links {
    pub(crate) fn get(&self, server: ServerId, lane: Lane) -> Option<Arc<Link>> {
        self.0.load().get(&(server, lane)).cloned()
    }

    /// Returns the link that carries a lane.
    pub(crate) fn carrying(&self, server: ServerId, lane: Lane) -> Option<Arc<Link>> {
        self.get(server, lane).or_else(|| self.get(server, Lane::Log).filter(|link| link.is_relayed()))
    }

    /// Calls `act` with the link for the log of each server of this cluster.
    pub(crate) fn for_each_member(&self, mut act: impl FnMut(ServerId, &Arc<Link>)) {
        for ((server, lane), link) in self.0.load().iter() {
            if *lane == Lane::Log && !link.is_foreign() {
                act(*server, link);
            }
        }
    }

    /// Replaces or removes a link, and closes the old one.
    pub(crate) fn set(&self, server: ServerId, lane: Lane, link: Option<Arc<Link>>) {
        let mut links = BTreeMap::clone(&self.0.load());
        let old = match link {
            Some(link) => links.insert((server, lane), link),
            None => links.remove(&(server, lane)),
        };
        self.0.store(Arc::new(links));
        old.iter().for_each(|old| old.close(ClosedReason::DuplicateRoute));
    }

    pub(crate) fn close_all(&self) {
        self.0.swap(Arc::default()).values().for_each(|link| link.close(ClosedReason::ServerShutdown));
    }
}
