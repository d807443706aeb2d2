//! A TCP proxy that counts connections and bytes, and breaks connections on request.

use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::network::{Network, eventually};

pub struct Proxy {
    listener: TcpListener,
    state: Arc<State>,
}

#[derive(Default)]
struct State {
    /// The accepted side of each open connection.
    sockets: Mutex<Vec<Arc<TcpStream>>>,
    is_blocked: AtomicBool,
    accepted: AtomicUsize,
    bytes: AtomicUsize,
}

impl Proxy {
    /// Listens on the address `own` and forwards to the address `target`.
    pub fn start(network: &Network, own: &str, target: &str) -> Self {
        let listener = TcpListener::bind(network.address(own)).expect("the port is reserved");
        let (target, state) = (network.address(target), Arc::new(State::default()));
        let proxy = Self { listener: listener.try_clone().expect("the socket is open"), state: Arc::clone(&state) };
        thread::spawn(move || {
            while let Ok((socket, _)) = listener.accept() {
                state.accepted.fetch_add(1, SeqCst);
                state.forward(Arc::new(socket), target);
            }
        });
        proxy
    }

    /// Closes the connections for which `is_chosen` returns true.
    pub fn cut_some(&self, mut is_chosen: impl FnMut() -> bool) {
        for socket in self.state.sockets.lock().unwrap().iter().filter(|_| is_chosen()) {
            close(socket);
        }
    }

    /// Closes all connections, and new ones until [`Proxy::heal`].
    pub fn block(&self) {
        self.state.is_blocked.store(true, SeqCst);
        self.cut_some(|| true);
    }

    pub fn heal(&self) {
        self.state.is_blocked.store(false, SeqCst);
    }

    pub fn accepted(&self) -> usize {
        self.state.accepted.load(SeqCst)
    }

    /// Waits until servers have opened `count` more connections.
    #[track_caller]
    pub fn await_attempts(&self, count: usize) {
        let before = self.accepted();
        eventually("attempts to connect", count, || (self.accepted() - before).min(count));
    }

    /// Returns the bytes that were forwarded in both directions.
    pub fn bytes(&self) -> usize {
        self.state.bytes.load(SeqCst)
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.block();
        // This ends the thread that accepts connections.
        let _ = socket2::SockRef::from(&self.listener).shutdown(Shutdown::Both);
    }
}

impl State {
    fn forward(self: &Arc<Self>, near: Arc<TcpStream>, target: SocketAddr) {
        let mut sockets = self.sockets.lock().unwrap();
        if self.is_blocked.load(SeqCst) {
            return;
        }
        let Ok(far) = TcpStream::connect(target).map(Arc::new) else { return };
        sockets.push(Arc::clone(&near));
        for (from, to) in [(Arc::clone(&near), Arc::clone(&far)), (far, near)] {
            let state = Arc::clone(self);
            thread::spawn(move || {
                let _ = to.set_nodelay(true);
                let mut buffer = vec![0; 32 * 1024];
                while let Ok(count @ 1..) = (&*from).read(&mut buffer) {
                    state.bytes.fetch_add(count, SeqCst);
                    // If this fails, the other thread forwards the last bytes of `to` and then closes `from`.
                    let _ = (&*to).write_all(&buffer[..count]);
                }
                close(&to);
                state.sockets.lock().unwrap().retain(|socket| !Arc::ptr_eq(socket, &from));
            });
        }
    }
}

fn close(socket: &TcpStream) {
    // The other side may have closed it already.
    let _ = socket.shutdown(Shutdown::Both);
}
