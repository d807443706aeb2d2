//! A TCP proxy that counts connections and bytes, and breaks, delays or holds connections on request.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread;
use std::time::Duration;

use crate::{Error, Result, wait_until};

/// What precedes the name of a server in its INFO.
const NAME_FIELD: &[u8] = b"\"server_name\":\"";

/// A proxy. Dropping it closes its connections.
pub struct Proxy {
    listener: TcpListener,
    state: Arc<State>,
}

/// What happens to the bytes in one direction of a connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Passage {
    /// They are forwarded.
    #[default]
    Open,
    /// Each read is forwarded this much later.
    Delayed(Duration),
    /// They wait, as if the network dropped the packets. So does the end of the connection.
    Held,
    /// They close the connection.
    Reset,
}

#[derive(Default)]
struct State {
    /// The accepted side of each open connection.
    sockets: Mutex<Vec<Arc<TcpStream>>>,
    /// By the name of the server that has connected: the passages from it and to it.
    passages: Mutex<BTreeMap<String, [Passage; 2]>>,
    passages_changed: Condvar,
    is_blocked: AtomicBool,
    /// 0 is unlimited.
    bytes_per_second: AtomicUsize,
    accepted: AtomicUsize,
    bytes: AtomicUsize,
}

impl Proxy {
    /// Listens on the address `own` and forwards to the address `target`.
    ///
    /// # Errors
    /// [`Error::Io`] if the port is in use.
    pub fn start(own: SocketAddr, target: SocketAddr) -> Result<Self> {
        Self::balance(own, vec![target])
    }

    /// Listens on the address `own` and forwards to each of `targets` in turn.
    ///
    /// # Errors
    /// [`Error::Io`] if the port is in use.
    pub fn balance(own: SocketAddr, targets: Vec<SocketAddr>) -> Result<Self> {
        let listener = TcpListener::bind(own).map_err(Error::io("listening as a proxy"))?;
        let (state, copy) = (Arc::new(State::default()), listener.try_clone());
        let proxy = Self { listener: copy.map_err(Error::io("listening as a proxy"))?, state: Arc::clone(&state) };
        thread::spawn(move || {
            for (socket, target) in listener.incoming().map_while(std::io::Result::ok).zip(targets.into_iter().cycle())
            {
                state.accepted.fetch_add(1, SeqCst);
                state.forward(Arc::new(socket), target);
            }
        });
        Ok(proxy)
    }

    /// Closes the connections for which `is_chosen` returns true.
    pub fn cut_some(&self, mut is_chosen: impl FnMut() -> bool) {
        for socket in lock(&self.state.sockets).iter().filter(|_| is_chosen()) {
            close(socket);
        }
    }

    /// Closes all connections, and new ones until [`Proxy::heal`].
    pub fn block(&self) {
        self.state.is_blocked.store(true, SeqCst);
        self.cut_some(|| true);
    }

    /// Sets the passage from the server of this name (`is_inbound`) or to it, on the connections that it opens.
    ///
    /// A connection belongs to a server from its INFO on, so it must not use TLS.
    pub fn set_passage(&self, server_name: &str, is_inbound: bool, passage: Passage) {
        lock(&self.state.passages).entry(server_name.to_owned()).or_default()[usize::from(!is_inbound)] = passage;
        self.state.passages_changed.notify_all();
    }

    /// Limits the bytes that each connection forwards in each direction.
    pub fn set_bytes_per_second(&self, bytes: usize) {
        self.state.bytes_per_second.store(bytes, SeqCst);
    }

    /// Accepts connections again, and opens all passages.
    pub fn heal(&self) {
        self.state.is_blocked.store(false, SeqCst);
        lock(&self.state.passages).clear();
        self.state.passages_changed.notify_all();
    }

    /// Returns how many connections were opened.
    pub fn accepted(&self) -> usize {
        self.state.accepted.load(SeqCst)
    }

    /// Waits until servers have opened `count` more connections.
    ///
    /// # Panics
    /// They have not within 60 s.
    #[track_caller]
    pub fn await_attempts(&self, count: usize) {
        let wanted = self.accepted() + count;
        let look = || Ok((self.accepted() >= wanted).then_some(()));
        wait_until("attempts to connect", Duration::from_secs(60), look).expect("the servers try again");
    }

    /// Returns the bytes that were forwarded in both directions.
    pub fn bytes(&self) -> usize {
        self.state.bytes.load(SeqCst)
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        // This ends the threads that hold bytes, and the one that accepts connections.
        self.block();
        lock(&self.state.passages).clear();
        self.state.passages_changed.notify_all();
        let _ = socket2::SockRef::from(&self.listener).shutdown(Shutdown::Both);
    }
}

impl State {
    fn forward(self: &Arc<Self>, near: Arc<TcpStream>, target: SocketAddr) {
        let mut sockets = lock(&self.sockets);
        if self.is_blocked.load(SeqCst) {
            return;
        }
        let Ok(far) = TcpStream::connect(target).map(Arc::new) else { return };
        sockets.push(Arc::clone(&near));
        let server_name = Arc::new(OnceLock::new());
        for (from, to, is_inbound) in [(Arc::clone(&near), Arc::clone(&far), true), (far, near, false)] {
            let (state, server_name) = (Arc::clone(self), Arc::clone(&server_name));
            thread::spawn(move || {
                let _ = to.set_nodelay(true);
                let mut buffer = vec![0; 32 * 1024];
                loop {
                    let count = (&*from).read(&mut buffer).unwrap_or(0);
                    if is_inbound && server_name.get().is_none() {
                        name_in(&buffer[..count]).into_iter().for_each(|name| _ = server_name.set(name));
                    }
                    let may_pass = server_name.get().is_none_or(|name| state.await_passage(name, is_inbound));
                    if count == 0 || !may_pass {
                        break;
                    }
                    if let Some(millis) = (count * 1000).checked_div(state.bytes_per_second.load(SeqCst)) {
                        thread::sleep(Duration::from_millis(millis as u64));
                    }
                    state.bytes.fetch_add(count, SeqCst);
                    // If this fails, the other thread forwards the last bytes of `to` and then closes `from`.
                    let _ = (&*to).write_all(&buffer[..count]);
                }
                close(&to);
                lock(&state.sockets).retain(|socket| !Arc::ptr_eq(socket, &from));
            });
        }
    }

    /// Waits until bytes may pass. Returns false if they close the connection.
    fn await_passage(&self, server_name: &str, is_inbound: bool) -> bool {
        let find = |all: &BTreeMap<String, [Passage; 2]>| all.get(server_name).map(|it| it[usize::from(!is_inbound)]);
        let waited = self.passages_changed.wait_while(lock(&self.passages), |all| find(all) == Some(Passage::Held));
        let passage = find(&waited.unwrap_or_else(PoisonError::into_inner));
        if let Some(Passage::Delayed(delay)) = passage {
            thread::sleep(delay);
        }
        passage != Some(Passage::Reset)
    }
}

fn name_in(bytes: &[u8]) -> Option<String> {
    let rest = &bytes[memchr::memmem::find(bytes, NAME_FIELD)? + NAME_FIELD.len()..];
    Some(String::from_utf8_lossy(&rest[..memchr::memchr(b'"', rest)?]).into_owned())
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn close(socket: &TcpStream) {
    // The other side may have closed it already.
    let _ = socket.shutdown(Shutdown::Both);
}
