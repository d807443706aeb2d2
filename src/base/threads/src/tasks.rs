//! The only place that starts threads and tasks. A thread belongs to the [`ThreadGroup`] of the one that starts it.

use std::future::Future;
use std::io;
use std::thread::JoinHandle;

use disk::ThreadGroup;
use tokio::runtime::{Builder, LocalOptions, LocalRuntime};

use crate::fault::{self, Fault};

/// Threads that each network thread may use for work that takes long, such as password hashes.
const BLOCKING_THREADS_MAX: usize = 2;

/// Bytes of a thread's stack.
const STACK_BYTES: usize = 1024 * 1024;

/// Starts a thread called `name` with a runtime of its own and runs `main` on it.
///
/// Should a fault end it, `failed` is called, and joining the thread gives the fault.
///
/// # Errors
/// The system has no thread left, or no descriptors for the runtime.
pub fn start_thread<F, T>(
    name: String,
    failed: impl FnOnce() + Send + 'static,
    main: impl FnOnce() -> F + Send + 'static,
) -> io::Result<JoinHandle<Result<T, Fault>>>
where
    F: Future<Output = T> + 'static,
    T: Send + 'static,
{
    let runtime = move || -> io::Result<LocalRuntime> {
        Builder::new_current_thread()
            .enable_all()
            .max_blocking_threads(BLOCKING_THREADS_MAX)
            .build_local(LocalOptions::default())
    };
    let thread = name.clone();
    let (report, started) = std::sync::mpsc::sync_channel(1);
    let handle = spawn(name, move || {
        let runtime = match runtime() {
            Ok(runtime) => runtime,
            Err(error) => {
                drop(report.send(Err(error)));
                return Err(Fault::new("the start of a runtime"));
            }
        };
        drop(report.send(Ok(())));
        let ended = runtime.block_on(async move { fault::contain(Box::pin(async { main().await }).as_mut()).await });
        drop(runtime);
        if let Err(fault) = &ended {
            fault.report(format_args!("the thread {thread} has ended"));
            failed();
        }
        ended
    })?;
    started.recv().map_err(|_| io::Error::other("its runtime has failed to start"))??;
    Ok(handle)
}

fn spawn<T: Send + 'static>(name: String, main: impl FnOnce() -> T + Send + 'static) -> io::Result<JoinHandle<T>> {
    builder(name).spawn(ThreadGroup::current().enlist(main))
}

fn builder(name: String) -> std::thread::Builder {
    std::thread::Builder::new().name(name).stack_size(STACK_BYTES)
}

/// Threads that their starter joins when it stops.
pub type Threads = Vec<JoinHandle<Result<(), Fault>>>;

/// Starts a thread called `name` without a runtime; should a fault end it, `failed` is called.
pub fn start_plain_thread(
    name: String,
    failed: impl FnOnce() + Send + 'static,
    main: impl FnOnce() + Send + 'static,
) -> io::Result<JoinHandle<Result<(), Fault>>> {
    let thread = name.clone();
    spawn(name, move || {
        let ended = fault::catch(main);
        if let Err(fault) = &ended {
            fault.report(format_args!("the thread {thread} has ended"));
            failed();
        }
        ended
    })
}

/// Starts a task on this thread; a fault ends only the task.
pub fn spawn_local(name: &'static str, task: impl Future<Output = ()> + 'static) {
    let mut task = Box::pin(task);
    tokio::task::spawn_local(async move {
        if let Err(fault) = fault::contain(task.as_mut()).await {
            fault.report(format_args!("the task {name} has ended"));
        }
    });
}

/// Runs work that takes long off this thread; none if a fault has ended it.
pub async fn run_blocking<R: Send + 'static>(work: impl FnOnce() -> R + Send + 'static) -> Option<R> {
    match tokio::task::spawn_blocking(ThreadGroup::current().enlist(move || fault::catch(work))).await.ok()? {
        Ok(result) => Some(result),
        Err(fault) => {
            fault.report("work that takes long was cut short");
            None
        }
    }
}

/// Runs work that may take long on a thread of its own, so that it delays no other work.
pub async fn run_alone<R: Send + 'static>(name: &str, work: impl FnOnce() -> R + Send + 'static) -> io::Result<R> {
    let (sender, result) = tokio::sync::oneshot::channel();
    start_plain_thread(name.to_owned(), || {}, move || drop(sender.send(work())))?;
    result.await.map_err(io::Error::other)
}

/// As [`run_alone`], but [`ThreadGroup::wait`] does not wait for it. That is for work which holds nothing of the server and
/// has no time limit of ours, such as a name lookup.
pub async fn run_detached<R: Send + 'static>(name: &str, work: impl FnOnce() -> R + Send + 'static) -> io::Result<R> {
    let (sender, result) = tokio::sync::oneshot::channel();
    builder(name.to_owned()).spawn(move || drop(sender.send(fault::catch(work))))?;
    result.await.map_err(io::Error::other)?.map_err(|fault| {
        fault.report(format_args!("the thread {name} has ended"));
        io::Error::other("an internal fault")
    })
}
