//! [`Writer`]: the thread that writes the log, so that a file or pipe that hangs stops no other thread.
//!
//! A thread that logs still waits a moment for its line: the log then has the reason for an error before the client has the error,
//! and a kill loses no line. Once that wait has timed out, no thread waits until the writer has caught up.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

use super::line::Severity;

/// How long a thread waits for its line.
const WAIT_MAX: Duration = Duration::from_millis(50);

/// Lines that exceed this are dropped and counted.
const QUEUED_BYTES_MAX: usize = 8 << 20;

/// Traces are too many to wait for each, so their threads wait only beyond this.
const TRACE_BYTES_MAX: usize = 256 << 10;

/// What the thread writes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Entry {
    Line(Severity, String),
    /// So many lines were dropped here.
    Dropped(u64),
    /// Open the file again.
    Reopen,
}

/// The queue of the thread.
#[derive(Debug, Default)]
pub(super) struct Writer {
    queue: Mutex<Queue>,
    arrived: Condvar,
    written: Condvar,
}

#[derive(Debug, Default)]
struct Queue {
    entries: Vec<Entry>,
    bytes: usize,
    /// Entries since the start: all, and those that are written.
    pushed: u64,
    written: u64,
    is_behind: bool,
}

impl Writer {
    /// Starts the thread, which runs until the process ends. `write` must not log.
    pub(super) fn start(self: &Arc<Self>, mut write: impl FnMut(Entry) + Send + 'static) -> std::io::Result<()> {
        let writer = Arc::clone(self);
        let main = move || {
            let mut queue = writer.queue.lock();
            loop {
                queue.is_behind &= !queue.entries.is_empty();
                writer.arrived.wait_while(&mut queue, |queue| queue.entries.is_empty());
                let entries = std::mem::take(&mut queue.entries);
                let pushed = queue.pushed;
                queue.bytes = 0;
                drop(queue);
                for entry in entries {
                    write(entry);
                }
                queue = writer.queue.lock();
                queue.written = pushed;
                writer.written.notify_all();
            }
        };
        threads::tasks::start_plain_thread("log".to_owned(), || {}, main).map(drop)
    }

    /// Queues an entry, and waits a moment for its write.
    pub(super) fn push(&self, mut entry: Entry) {
        let mut queue = self.queue.lock();
        if let Entry::Line(_, text) = &entry {
            if queue.bytes < QUEUED_BYTES_MAX {
                queue.bytes += text.len();
            } else if let Some(Entry::Dropped(count)) = queue.entries.last_mut() {
                return *count += 1;
            } else {
                entry = Entry::Dropped(1);
            }
        }
        let is_trace = matches!(entry, Entry::Line(Severity::Trace, _));
        let waits = !queue.is_behind && (!is_trace || queue.bytes > TRACE_BYTES_MAX);
        queue.entries.push(entry);
        queue.pushed += 1;
        drop(queue);
        self.arrived.notify_one();
        if waits {
            self.flush(WAIT_MAX);
        }
    }

    /// Waits until all entries so far are written.
    pub(super) fn flush(&self, at_most: Duration) {
        let mut queue = self.queue.lock();
        let pushed = queue.pushed;
        self.written.wait_while_for(&mut queue, |queue| queue.written < pushed, at_most);
        queue.is_behind |= queue.written < pushed;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_wait_within_a_limit_while_the_output_hangs() {
        let (writer, (output, written)) = (Arc::new(Writer::default()), std::sync::mpsc::channel());
        let line = |number: usize| Entry::Line(Severity::Info, number.to_string().repeat(QUEUED_BYTES_MAX / 2));
        (0..7).for_each(|number| writer.push(line(number)));
        writer.start(move |entry| output.send(entry).unwrap()).unwrap();
        writer.flush(Duration::from_secs(60));
        writer.push(line(7));
        assert!(written.iter().take(4).eq([line(0), line(1), Entry::Dropped(5), line(7)]));
    }
}
