//! A connection that is not read, because it feeds a stream or a link that is behind. [`RoomWait`] decides for how long.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::Waker;

use memory_budget::{Queue, Receiver, RoomWait, Sender};
use monitor_api::Symptom;
use protocol::ClosedReason;
use server_core::Batch;

use crate::connection::{Driver, Event};
use crate::memory::describe_wait;
use crate::session::Session;

impl Driver {
    #[inline]
    pub(crate) fn read_bytes_max(&self) -> usize {
        match self.session.peer() {
            Some(_) => self.read_bytes,
            None => self.read_bytes.min(self.room.read_bytes_max(&self.context.shared.published.memory)),
        }
    }

    /// Takes what the session has done with a read.
    #[inline]
    pub(crate) fn record_read(&mut self, batch: &mut Batch) {
        let sender = self.session.peer().map_or(Sender::Client, server_links::PeerSession::sender);
        self.room.handle_read(&mut batch.awaited, self.connection.id.0, sender);
        let budget = &self.context.shared.published.memory;
        let account = || Some(self.connection.account()?.memory(budget));
        let incomplete = (self.session.bytes_kept(), self.session.bytes_announced());
        self.room.handle_incomplete(incomplete, batch.now.mono, budget, account);
        self.link.change_receive_buffer(self.receive_buffer.end_wait());
    }

    /// Ends the wait, or handles one event. The connection is written to and obeys commands meanwhile.
    pub(crate) async fn wait_for_room(&mut self) -> Option<ClosedReason> {
        let now = self.now();
        let waited = self.room.poll(now, &Waker::from(Arc::clone(&self.link)));
        let nanos = u64::try_from(waited.more.as_nanos()).unwrap_or(u64::MAX);
        self.connection.counters.room_wait.fetch_add(nanos, Relaxed);
        if let Some(queue) = waited.queue.as_deref().filter(|it| matches!(it.receiver(), Receiver::Stream { .. })) {
            let detail =
                || format!("it waits for {}", describe_wait(Some(queue), self.connection.account().as_deref()));
            self.connection.record(Symptom::PublishersSlowed, now, detail);
        }
        self.show_wait(waited.check_at.is_some(), waited.queue);
        let Some(check_at) = waited.check_at else {
            self.link.change_receive_buffer(self.receive_buffer.end_wait());
            return None;
        };
        if let Session::Peer(peer) = &mut self.session {
            peer.excuse_silence();
        } else if !self.receive_buffer.is_counted()
            && let Some(account) = self.connection.account()
        {
            let account = account.memory(&self.context.shared.published.memory);
            self.receive_buffer.begin_wait(&account, self.link.receive_buffer_bytes());
        }
        match self.next_event_until(check_at).await {
            Event::Read(_) | Event::FramesLeft => None,
            Event::Writable => {
                self.handle_writable();
                None
            }
            Event::Woken => self.handle_woken(),
            Event::Deadline => self.handle_deadline(),
        }
    }

    /// Leaves the queues, and gives back the room of an incomplete message. Taking leave of the peer may last seconds.
    pub(crate) fn end_room_wait(&mut self) {
        self.room = RoomWait::default();
        self.show_wait(false, None);
    }

    fn show_wait(&self, is_waiting: bool, queue: Option<Arc<Queue>>) {
        if self.connection.counters.is_waiting_for_room.swap(is_waiting, Relaxed) || is_waiting {
            self.connection.update_details(|details| details.awaited = queue);
        }
    }
}
