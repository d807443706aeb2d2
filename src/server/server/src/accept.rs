//! The loops of a network thread: they accept connections, spread them over the threads, and start their tasks.

use std::net::SocketAddr;
use std::os::fd::AsRawFd;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use disk::{Disk, RealDisk};
use monitor_api::Symptom;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

use crate::connection;
use crate::network::{Accepted, NetworkThread, ThreadContext};
use crate::session::ConnectionSetup;

/// Pauses after a failed accept (no more files, say): from the first to the last, doubling.
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// How many connections more than another thread one may have before it hands new ones over.
///
/// A hand-over costs a wake-up of the other thread; the kernel spreads connections well enough by itself where there
/// are many.
const IMBALANCE_MAX: usize = 1;

/// How far away a thread's next timer is at the most; less than any connection waits for at first.
const TIMEKEEPER_PERIOD: Duration = Duration::from_secs(1);

/// Runs one network thread: begins with every socket it is handed, until the door closes.
pub(crate) async fn run(context: Rc<ThreadContext>, mut accepted: mpsc::Receiver<Accepted>) {
    threads::tasks::spawn_local("timekeeper", keep_time());
    threads::tasks::spawn_local("logins", Rc::clone(&context.login_slices).run());
    threads::tasks::spawn_local("leafnodes", Rc::clone(&context.leafnode_slices).run());
    let flusher = Rc::clone(&context);
    threads::tasks::spawn_local("flusher", async move { flusher.run_flusher().await });
    while let Some(socket) = accepted.recv().await {
        connection::begin_handed_over(&context, socket);
    }
}

/// Sees to it that the thread's next timer is never far away.
///
/// The runtime wakes its thread by a system call whenever a timer is set that is due before all others. Without this,
/// that were so for most connections of a server that has few at a time; their own timers are due later.
async fn keep_time() {
    loop {
        tokio::time::sleep(TIMEKEEPER_PERIOD).await;
    }
}

/// Accepts until `closed` is ready; connections stay on the thread that accepts them unless it has too many.
pub(crate) async fn accept(
    context: &Rc<ThreadContext>,
    listener: std::net::TcpListener,
    threads: Arc<[NetworkThread]>,
    setup: ConnectionSetup,
    closed: impl Future<Output = ()>,
) {
    let listener = match TcpListener::from_std(listener) {
        Ok(listener) => listener,
        Err(error) => {
            tracing::error!("Can't accept connections: {error}");
            return;
        }
    };
    let mut pause = PAUSE_MIN;
    let mut closed = std::pin::pin!(closed);
    loop {
        let accepted = tokio::select! {
            // First, so that a client that learns of the shutdown cannot connect again.
            biased;
            () = &mut closed => return,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((socket, remote)) if context.shared.published.view().info.jetstream && is_for_stores(&socket) => {
                tracing::error!("Rejected {remote}: JetStream needs the remaining open files");
                let example = || format!("client at {remote}: JetStream needs the remaining open files");
                context.shared.published.symptoms.record(
                    Symptom::NoFileDescriptors,
                    "",
                    context.shared.clock.mono(),
                    example,
                );
                drop(socket);
                // Each costs a line of the log.
                tokio::time::sleep(PAUSE_MIN).await;
            }
            Ok((socket, remote)) => {
                pause = PAUSE_MIN;
                hand_over(context, &threads, socket, remote, setup.clone()).await;
            }
            Err(error) => {
                tracing::error!("Temporary Client Accept Error ({error}), sleeping {}ms", pause.as_millis());
                crate::symptoms::record_accept_error(&context.shared, &error);
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(PAUSE_MAX);
            }
        }
    }
}

/// Whether a connection takes one of the last open files, which JetStream needs to store anything. The system gives the lowest
/// number that is free.
fn is_for_stores(socket: &TcpStream) -> bool {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    let number = u64::try_from(socket.as_raw_fd()).unwrap_or(0);
    limit.is_some_and(|limit| number.saturating_add(RealDisk.open_files().reserve() as u64) >= limit)
}

async fn hand_over(
    context: &Rc<ThreadContext>,
    threads: &[NetworkThread],
    socket: TcpStream,
    remote: SocketAddr,
    setup: ConnectionSetup,
) {
    let own = context.door.load();
    match threads.iter().min_by_key(|thread| thread.load()) {
        Some(thread) if thread.load() + IMBALANCE_MAX < own => {
            if let Ok(socket) = socket.into_std() {
                thread.reserve();
                thread.hand_over(Accepted { socket, remote, setup }).await;
            }
        }
        Some(_) | None => {
            context.door.reserve();
            connection::begin(context, socket, remote, setup);
        }
    }
}
