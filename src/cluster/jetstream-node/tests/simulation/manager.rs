//! A client that creates, changes, deletes and restores streams and consumers under the same few names, amid the faults.

use jetstream_api::{RetentionPolicy, StorageType};
use jetstream_meta::{Phase, StreamRecord};

use crate::api::Command;
use crate::consumers::{BUSY, IDLE};
use crate::operator::KINDS;
use crate::world::{Event, MS, World};

/// The names of the streams that come and go.
pub(crate) const NAMES: [&str; 2] = ["T", "U"];

impl World {
    pub(crate) fn manage(&mut self) {
        if !self.chaos.contains(&self.now) {
            return;
        }
        let name = NAMES[self.below(3) / 2];
        let operation = match self.records().into_iter().find(|record| record.name() == name) {
            None => self.fill_name(name),
            Some(record) if record.phase == Phase::Restoring && !self.one_in(4) => return,
            Some(record) => self.change_stream(name, &record),
        };
        self.count_fault(operation, 0);
    }

    /// Brings a stream under a name, which may still be in use.
    pub(crate) fn fill_name(&mut self, name: &'static str) -> &'static str {
        let replicas = [1, 1, 2, 3, 3][self.below(5)];
        match (self.below(6), self.backups.get(name).cloned()) {
            (0..=2, Some(backup)) => {
                self.restore(backup, replicas);
                "restore"
            }
            (3 | 4, Some(backup)) if self.chaos.contains(&self.now) && self.bring_along(&backup) => {
                "stream brought along"
            }
            _ => {
                // Some faults are left out if a stream is in memory, so the first streams decide whether there is one.
                let kind = if !self.oracle.memory_streams.is_empty() && self.one_in(2) { 4 } else { self.below(4) };
                self.create_stream((name, KINDS[kind].1), replicas);
                "create"
            }
        }
    }

    fn change_stream(&mut self, name: &'static str, record: &StreamRecord) -> &'static str {
        // A work queue allows only one consumer.
        let consumer = if record.config.retention == RetentionPolicy::Limits && self.one_in(2) { IDLE } else { BUSY };
        if record.phase != Phase::Restoring {
            let messages = (0..2).map(|_| self.publish(record)).collect();
            self.send_to_leaders(record.id, messages);
        }
        match self.below(16) {
            0..=2 => {
                if record.config.storage == StorageType::File {
                    self.request(record, Command::Backup);
                }
                let delay = self.between(0, 40 * MS);
                self.schedule(delay, Event::Replace(name));
                "delete"
            }
            3..=7 => {
                let replicas = if record.config.num_replicas > 1 { [1, 1, 1, 2, 3] } else { [2, 3, 3, 3, 3] };
                let replicas = replicas[self.below(5)];
                self.scale(record, replicas);
                // These meet the stream while it changes its role.
                if self.one_in(4) {
                    let delay = self.between(10 * MS, 150 * MS);
                    self.schedule(delay, Event::Replace(name));
                } else {
                    self.replace_consumer(record, consumer);
                }
                "scale"
            }
            8 => {
                self.update(record);
                "update"
            }
            9 => {
                self.move_stream(record);
                "move"
            }
            10 | 11 => {
                self.request(record, Command::AddConsumer(consumer));
                "creation of a consumer"
            }
            12 | 13 => {
                self.request(record, Command::UpdateConsumer(consumer));
                "update of a consumer"
            }
            _ => {
                self.replace_consumer(record, consumer);
                "deletion of a consumer"
            }
        }
    }

    /// Deletes the busy consumer, which other clients create again. The idle one mostly stays, with all that it has to deliver.
    fn replace_consumer(&mut self, record: &StreamRecord, consumer: &'static str) {
        if consumer == BUSY || self.one_in(3) {
            self.request(record, Command::DeleteConsumer(consumer));
        }
        let (slot, delay) = (self.any_server(), self.between(MS, 8 * MS));
        self.request_through(slot, delay, record, Command::AddConsumer(consumer));
    }

    /// Deletes a stream, and often asks for the next one without waiting.
    pub(crate) fn replace_stream(&mut self, name: &'static str) {
        self.delete_stream(name);
        if self.one_in(2) {
            let delay = self.between(MS, 30 * MS);
            self.schedule(delay, Event::FillName(name));
        }
    }
}
