//! [`KeyWriter`]: stores many entries in a bucket, in their order.

use client::{Confirmation, KeyValue, KeyValueEntry, OrderedPublisher, Unconfirmed};
use cmd_base::error::CommandError;
use cmd_base::quantity::listed;
use cmd_base::sending::failure_hints;
use hashbrown::HashMap;

use super::key_state::KeyState;

/// Which entries a new one may follow.
#[derive(Clone, Copy, Debug)]
pub(super) enum Condition {
    Always,
    /// Only the last entry that the command has read, or has written since. If that is no value, any entry without a value.
    Unchanged(Option<KeyState>),
}

pub(super) struct KeyWriter<'a> {
    bucket: &'a KeyValue,
    publisher: OrderedPublisher<Write>,
    /// The keys that were written under a condition.
    progress: HashMap<String, Progress>,
    /// Writes whose condition has failed, until they are looked into.
    conflicts: Vec<Write>,
    stored: u64,
    changed: Vec<KeyValueEntry>,
}

#[derive(Clone)]
struct Write {
    entry: KeyValueEntry,
    /// Whether the condition is only that the key has no value.
    needs_no_value: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Progress {
    UnderWay,
    Written(u64),
    /// Another client has written the key.
    Changed,
}

impl<'a> KeyWriter<'a> {
    pub(super) async fn open(bucket: &'a KeyValue) -> Result<Self, CommandError> {
        let publisher = bucket.ordered_publisher().await?;
        Ok(Self { bucket, publisher, progress: HashMap::new(), conflicts: Vec::new(), stored: 0, changed: Vec::new() })
    }

    /// Sends an entry. After an error, only [`KeyWriter::finish`] may be called.
    pub(super) async fn write(&mut self, entry: KeyValueEntry, condition: Condition) -> Result<(), CommandError> {
        let mut expected = None;
        let mut needs_no_value = false;
        if let Condition::Unchanged(read) = condition {
            // The condition names the revision of the key's previous entry.
            if self.progress.get(&entry.key) == Some(&Progress::UnderWay) {
                self.settle().await?;
            }
            match self.progress.get(&entry.key) {
                Some(Progress::Written(revision)) => expected = Some(*revision),
                Some(Progress::Changed) => return Ok(()),
                Some(Progress::UnderWay) | None => {
                    expected = Some(read.map_or(0, |state| state.revision));
                    needs_no_value = !read.is_some_and(|state| state.has_value());
                }
            }
            self.progress.insert(entry.key.clone(), Progress::UnderWay);
        }
        let message = self.bucket.entry_message(&entry, expected).map_err(|error| about_key(error, &entry))?;
        let sent = self.publisher.publish(Write { entry, needs_no_value }, message).await;
        self.note_confirmed();
        sent.map_err(unconfirmed)?;
        if self.conflicts.is_empty() { Ok(()) } else { self.settle().await }
    }

    /// Waits for all entries. Returns the error that has ended the writing, or a later one, with the keys that have failed.
    pub(super) async fn finish(&mut self, ended: Result<(), CommandError>) -> Result<(), CommandError> {
        if ended.is_err() {
            self.publisher.settle().await.ok();
            self.note_confirmed();
        }
        let outcome = if ended.is_ok() { self.settle().await } else { ended };
        let hints = failure_hints(&self.publisher, |writes| listed(writes.iter().map(|write| &write.entry.key)));
        outcome.map_err(|error| hints.into_iter().fold(error, CommandError::hint))
    }

    pub(super) fn stored(&self) -> u64 {
        self.stored
    }

    /// The entries, without their values, that were not stored because another client has written the key. One for each key.
    pub(super) fn changed(&self) -> &[KeyValueEntry] {
        &self.changed
    }

    async fn settle(&mut self) -> Result<(), CommandError> {
        let settled = self.publisher.settle().await;
        self.note_confirmed();
        settled.map_err(unconfirmed)?;
        for Write { entry, needs_no_value } in std::mem::take(&mut self.conflicts) {
            let mut revision = None;
            if needs_no_value {
                // The key may only have been deleted again, or have lost its marker.
                revision = self.bucket.store_if(&entry, None).await.map_err(|error| about_key(error, &entry))?;
            }
            self.progress.insert(entry.key.clone(), revision.map_or(Progress::Changed, Progress::Written));
            match revision {
                Some(_) => self.stored += 1,
                None => self.changed.push(KeyValueEntry { value: bytes::Bytes::new(), ..entry }),
            }
        }
        Ok(())
    }

    fn note_confirmed(&mut self) {
        while let Some((write, confirmation)) = self.publisher.take_confirmed() {
            let Confirmation::Stored(ack) = confirmation else {
                self.conflicts.push(write);
                continue;
            };
            self.stored += 1;
            if let Some(progress) = self.progress.get_mut(&write.entry.key) {
                *progress = Progress::Written(ack.seq);
            }
        }
    }
}

fn unconfirmed(failure: Unconfirmed<Write>) -> CommandError {
    about_key(*failure.error, &failure.item.entry)
}

fn about_key(error: client::Error, entry: &KeyValueEntry) -> CommandError {
    CommandError::from(error).at(&format!("the key {}", entry.key))
}
