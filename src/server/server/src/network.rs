//! Network threads: each runs its connections on a runtime of its own. Their loops are in `accept.rs`.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use clock::Rng;
use server_core::{Batch, Touched};
use threads::fault;
use threads::polling::PollTrial;
use tokio::sync::{Notify, mpsc};

use crate::session::ConnectionSetup;
use crate::shared::Shared;
use crate::slices::{Order, Slices};
use crate::tls::INCOMING_MAX;
use crate::turns::Turns;

/// Bytes of one read at the most; a large buffer makes large batches and so few wake-ups and system calls.
pub(crate) const READ_BYTES: usize = 256 * 1024;

/// Where in the scratch buffer a read begins; in front of it is room for the start of an incomplete record.
pub(crate) const READ_START: usize = INCOMING_MAX;

/// Accepted sockets that may wait for a network thread; the accepting one waits when there are more.
const ACCEPTED_MAX: usize = 1024;

/// OCSP checks of one network thread at a time. Each has a thread, which mostly waits for the responder.
const OCSP_CHECKS_MAX: usize = 16;

/// A socket that has been accepted or opened.
#[derive(Debug)]
pub(crate) struct Accepted {
    pub(crate) socket: std::net::TcpStream,
    pub(crate) remote: SocketAddr,
    pub(crate) setup: ConnectionSetup,
}

/// The door to one network thread.
#[derive(Debug, Clone)]
pub(crate) struct NetworkThread {
    accepted: mpsc::Sender<Accepted>,
    connections: Arc<AtomicUsize>,
}

impl NetworkThread {
    /// Makes the door and what stands behind it.
    pub(crate) fn new() -> (Self, mpsc::Receiver<Accepted>) {
        let (accepted, receiver) = mpsc::channel(ACCEPTED_MAX);
        (Self { accepted, connections: Arc::new(AtomicUsize::new(0)) }, receiver)
    }

    /// Connections on the thread.
    pub(crate) fn load(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }

    /// Counts a connection as this thread's, before it gets there.
    pub(crate) fn reserve(&self) {
        self.connections.fetch_add(1, Ordering::Relaxed);
    }

    /// Gives a connection's place on the thread back.
    pub(crate) fn release(&self) {
        self.connections.fetch_sub(1, Ordering::Relaxed);
    }

    /// Hands a socket over; waits while the thread has too many to begin with.
    pub(crate) async fn hand_over(&self, accepted: Accepted) {
        if self.accepted.send(accepted).await.is_err() {
            self.release();
        }
    }
}

/// What the connections of one thread share.
pub(crate) struct ThreadContext {
    pub(crate) shared: Arc<Shared>,
    pub(crate) door: NetworkThread,
    /// The working space of the read that is being handled; never borrowed across an await.
    pub(crate) batch: RefCell<Batch>,
    /// Where reads go, behind [`READ_START`] bytes for the start of a record; never borrowed across an await.
    pub(crate) scratch: RefCell<Box<[u8]>>,
    /// Where records are decrypted to; never borrowed across an await.
    pub(crate) plain: RefCell<Vec<u8>>,
    /// Where compressed WebSocket messages are inflated to; empty until it is needed, and never borrowed across an await.
    pub(crate) inflated: RefCell<Vec<u8>>,
    pub(crate) polling: RefCell<PollTrial>,
    pub(crate) login_slices: Rc<Slices>,
    /// For the interest of leafnodes that come and go.
    pub(crate) leafnode_slices: Rc<Slices>,
    /// One at a time, because there is a network thread for each core.
    pub(crate) password_turns: Arc<Turns>,
    pub(crate) ocsp_turns: Arc<Turns>,
    /// Separate, so that a responder that hangs delays no peer whose status is cached.
    pub(crate) ocsp_cache_turns: Arc<Turns>,
    later: RefCell<Touched>,
    flush: Notify,
    flush_asked: Cell<bool>,
}

impl ThreadContext {
    pub(crate) fn new(index: u16, shared: Arc<Shared>, door: NetworkThread) -> Rc<Self> {
        Rc::new(Self {
            shared,
            door,
            batch: RefCell::new(Batch::new(index, Rng::from_system())),
            scratch: RefCell::new(vec![0; READ_START + READ_BYTES].into_boxed_slice()),
            plain: RefCell::new(Vec::new()),
            inflated: RefCell::default(),
            polling: RefCell::default(),
            login_slices: Slices::new(Order::NewestFirst),
            leafnode_slices: Slices::new(Order::OldestFirst),
            password_turns: Turns::new(1),
            ocsp_turns: Turns::new(OCSP_CHECKS_MAX),
            ocsp_cache_turns: Turns::new(OCSP_CHECKS_MAX),
            later: RefCell::default(),
            flush: Notify::new(),
            flush_asked: Cell::new(false),
        })
    }

    /// Leaves the touched queues of `batch` to the end of the turn, behind the readers that are ready already.
    pub(crate) fn flush_later(&self, batch: &mut Batch) {
        batch.move_touched(&mut self.later.borrow_mut());
        if !self.flush_asked.replace(true) {
            self.flush.notify_one();
        }
    }

    /// Writes what the readers of a turn have left, over and over.
    pub(crate) async fn run_flusher(&self) {
        loop {
            self.flush.notified().await;
            self.flush_asked.set(false);
            self.flush_turn();
            let Some(mut poll) = self.polling.borrow().begin_poll() else { continue };
            // While a task yields, the runtime checks its sockets without sleeping.
            while !self.flush_asked.get() && poll.step() {
                tokio::task::yield_now().await;
            }
            self.polling.borrow_mut().end_poll(&poll);
        }
    }

    fn flush_turn(&self) {
        let mut batch = self.batch.borrow_mut();
        // The time of the turn's last read, which was just now.
        let now = batch.now;
        batch.begin(now);
        batch.take_touched(&mut self.later.borrow_mut());
        while batch.has_touched() {
            if let Err(fault) = fault::catch(|| batch.flush()) {
                fault.report("writing what was left to the end of a turn has failed");
            }
        }
    }

    /// Puts the working space in order after a fault.
    pub(crate) fn recover(&self) {
        if let Err(fault) = fault::catch(|| self.batch.borrow_mut().recover()) {
            fault.report("what had been read is lost");
        }
    }
}
