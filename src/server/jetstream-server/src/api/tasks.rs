//! [`Tasks`]: work for the API threads that is not a new request, in the order in which it is due.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use server_core::Batch;

use super::call::Api;

type Run = Box<dyn FnOnce(&Arc<Api>, &mut Batch) + Send>;

/// Something that an API thread does. Unlike the thread that asks for it, that one may wait for a stream.
pub(super) struct Task {
    pub(super) run: Run,
}

impl std::fmt::Debug for Task {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Task").finish_non_exhaustive()
    }
}

/// Names a task that waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TaskKey(Instant, u64);

/// The tasks that wait.
#[derive(Debug, Default)]
pub(super) struct Tasks {
    waiting: BTreeMap<TaskKey, Task>,
    last_number: u64,
}

impl Tasks {
    pub(super) fn insert(&mut self, delay: Duration, task: Task) -> TaskKey {
        self.last_number += 1;
        let key = TaskKey(Instant::now() + delay, self.last_number);
        self.waiting.insert(key, task);
        key
    }

    pub(super) fn remove(&mut self, key: TaskKey) -> Option<Task> {
        self.waiting.remove(&key)
    }

    pub(super) fn next_due(&self) -> Option<Instant> {
        self.waiting.first_key_value().map(|(key, _)| key.0)
    }

    /// Takes the first task if it is due.
    pub(super) fn pop_due(&mut self) -> Option<Task> {
        let key = *self.waiting.first_key_value().filter(|(key, _)| key.0 <= Instant::now())?.0;
        self.remove(key)
    }
}
