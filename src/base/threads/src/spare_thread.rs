//! [`SpareThread`]: runs work on threads of its own, and keeps one of them for a moment.
//!
//! Starting and ending a thread takes longer than most reports do. Work never waits for the spare thread: if that is busy or has
//! ended, a new one starts. So work that hangs delays no other work, and the caller has to limit how much runs at once.

use std::io;
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::tasks::start_plain_thread;

/// With longer pauses between two pieces of work, starting a thread takes less than a thousandth of the time.
const IDLE_MAX: Duration = Duration::from_millis(200);

type Work = Box<dyn FnOnce() + Send>;

/// As [`run_alone`](crate::tasks::run_alone), for frequent work. Dropping it ends the spare thread.
#[derive(Debug)]
pub struct SpareThread {
    /// The channel has no buffer, so it takes work only while a thread waits for it.
    offers: SyncSender<Work>,
    /// The thread that has this lock is the spare one.
    place: Arc<Mutex<Receiver<Work>>>,
}

impl Default for SpareThread {
    fn default() -> Self {
        let (offers, receiver) = sync_channel(0);
        Self { offers, place: Arc::new(Mutex::new(receiver)) }
    }
}

impl SpareThread {
    /// Runs `work` on the spare thread, or else on a new one called `name`.
    ///
    /// # Errors
    /// The system has no thread left, or a fault has ended the work.
    pub async fn run<R: Send + 'static>(&self, name: &str, work: impl FnOnce() -> R + Send + 'static) -> io::Result<R> {
        let (sender, result) = tokio::sync::oneshot::channel();
        self.start(name, Box::new(move || drop(sender.send(work()))))?;
        result.await.map_err(io::Error::other)
    }

    fn start(&self, name: &str, work: Work) -> io::Result<()> {
        let Err(TrySendError::Full(first) | TrySendError::Disconnected(first)) = self.offers.try_send(work) else {
            return Ok(());
        };
        let place = Arc::clone(&self.place);
        let main = move || {
            first();
            while let Some(work) = wait_for_work(&place) {
                work();
            }
        };
        start_plain_thread(name.to_owned(), || {}, main).map(drop)
    }
}

/// Returns `None` if another thread is the spare one, or no work arrives in time.
fn wait_for_work(place: &Mutex<Receiver<Work>>) -> Option<Work> {
    place.try_lock().ok()?.recv_timeout(IDLE_MAX).ok()
}

#[cfg(test)]
mod tests {
    use std::thread;

    use disk::ThreadGroup;
    use tracing::Span;

    use super::*;

    fn run<R: Send + 'static>(spare: &SpareThread, work: impl FnOnce() -> R + Send + 'static) -> io::Result<R> {
        tokio::runtime::Builder::new_current_thread().build()?.block_on(spare.run("test", work))
    }

    #[test]
    fn a_thread_takes_further_work_and_then_ends() {
        let group = ThreadGroup::new(Span::none());
        let spare = SpareThread::default();
        let thread_id = || group.run(|| run(&spare, || thread::current().id())).unwrap();
        // Work that arrives before the thread waits again gets a new one.
        assert!((0..1000).any(|_| thread_id() == thread_id()));
        assert!(group.wait(Duration::from_secs(60)));
    }

    #[test]
    fn work_that_hangs_or_fails_delays_no_other() {
        let spare = SpareThread::default();
        let (release, released) = sync_channel::<()>(0);
        for _ in 0..3 {
            assert!(run::<()>(&spare, || panic!("on purpose")).is_err());
        }
        spare.start("test", Box::new(move || released.recv().unwrap())).unwrap();
        assert_eq!(run(&spare, || 7).unwrap(), 7);
        release.send(()).unwrap();
    }
}
