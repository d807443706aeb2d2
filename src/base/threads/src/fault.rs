//! Faults: panics are stopped at the border of the task in which they happen, counted, and told in the log.
//!
//! What a panic says may hold what a client sent, so that only its place is told.

use std::cell::{Cell, RefCell};
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::task::Poll;

use disk::ThreadGroup;

thread_local! {
    /// Whether what runs on this thread is contained.
    static CONTAINED: Cell<bool> = const { Cell::new(false) };
    /// Where the last contained panic of this thread happened.
    static PLACE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// A panic that was stopped.
#[derive(Debug)]
pub struct Fault {
    place: String,
}

impl Fault {
    /// A fault without a panic.
    pub fn new(place: impl Into<String>) -> Self {
        Self { place: place.into() }
    }

    /// Counts the fault and tells the log what it has ended.
    pub fn report(&self, ended: impl std::fmt::Display) {
        ThreadGroup::current().faults.fetch_add(1, Ordering::Relaxed);
        tracing::error!("Internal fault at {}: {ended}", self.place);
    }
}

/// Faults of the caller's [`ThreadGroup`] since its start.
pub fn reported() -> u64 {
    ThreadGroup::current().faults.load(Ordering::Relaxed)
}

/// Makes panics inside of `catch` and `contain` silent, so that their owners tell of them; others are told as before.
///
/// For a program that runs a server and nothing else; it changes the hook of the whole process.
pub fn report_faults_in_log() {
    let others = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        if CONTAINED.try_with(Cell::get).unwrap_or(false) { record_place(info) } else { others(info) }
    }));
}

fn record_place(info: &PanicHookInfo<'_>) {
    let place = info.location().map(ToString::to_string);
    let _ = PLACE.try_with(|noted| noted.replace(place));
}

/// Returns where the last panic of this thread happened, if other code than [`catch`] has stopped it.
pub fn take_place() -> Option<String> {
    PLACE.take()
}

/// Does `work`; a panic in it is given back as a value.
///
/// The caller must put in order or throw away whatever `work` had a mutable hold of.
pub fn catch<R>(work: impl FnOnce() -> R) -> Result<R, Fault> {
    let before = CONTAINED.replace(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    CONTAINED.set(before);
    result.map_err(|_| Fault::new(take_place().unwrap_or_else(|| "an unknown place".to_owned())))
}

/// Runs a future; after a panic in it, it is not run any further. The caller has the same duty as that of [`catch`].
pub async fn contain<F: Future>(mut future: Pin<&mut F>) -> Result<F::Output, Fault> {
    poll_fn(|context| match catch(|| future.as_mut().poll(context)) {
        Ok(Poll::Pending) => Poll::Pending,
        Ok(Poll::Ready(output)) => Poll::Ready(Ok(output)),
        Err(fault) => Poll::Ready(Err(fault)),
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_becomes_a_value_with_its_place() {
        report_faults_in_log();
        let fault = catch(|| panic!("secret {}", 7)).expect_err("it panicked");
        assert!(fault.place.contains("src/fault.rs") && !fault.place.contains("secret"), "{}", fault.place);
        assert_eq!(catch(|| 5).expect("no panic"), 5);
        assert_eq!(take_place(), None);
        assert!(catch(|| catch_unwind(|| panic!("in a library")).is_err()).expect("it was stopped inside"));
        assert!(take_place().is_some_and(|place| place.contains("src/fault.rs")));
    }
}
