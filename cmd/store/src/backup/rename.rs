//! [`BucketRename`]: what else changes when the stream of a bucket or an object store gets another name.
//!
//! Clients derive the subjects from the name, so they would find no key under the old ones.
//!
//! Source: ADR-8 and ADR-20.

use jetstream_api::{key_value, object_store};
use serde_json::Value;
use store_backup::BackupItem;
use store_format::consumer::ConsumerState;
use store_format::consumer_switches::WHOLE_STATE;

use super::Warning;

/// The prefixes of the stream and of the subjects, for buckets and for object stores.
const KINDS: [(&str, &str); 2] = [(key_value::STREAM_PREFIX, "$KV."), (object_store::STREAM_PREFIX, OBJECTS)];
const OBJECTS: &str = "$O.";

#[derive(Clone, Debug)]
pub struct BucketRename {
    old_prefix: String,
    new_prefix: String,
    old_bucket: String,
    new_bucket: String,
}

impl BucketRename {
    /// Returns `None` unless the names differ, and both are those of buckets or both of object stores.
    pub fn of(old_stream: &str, new_stream: &str) -> Option<Self> {
        let (stream_prefix, subject_prefix) = KINDS.into_iter().find(|(prefix, _)| old_stream.starts_with(prefix))?;
        let old_bucket = old_stream.strip_prefix(stream_prefix)?.to_owned();
        let new_bucket = new_stream.strip_prefix(stream_prefix).filter(|new| *new != old_bucket)?.to_owned();
        let [old_prefix, new_prefix] = [&old_bucket, &new_bucket].map(|bucket| format!("{subject_prefix}{bucket}."));
        Some(Self { old_prefix, new_prefix, old_bucket, new_bucket })
    }

    /// Returns a warning if the new name makes an ordinary stream of a bucket or an object store.
    pub fn warning(old_stream: &str, new_stream: &str) -> Option<Warning> {
        let (prefix, _) =
            KINDS.into_iter().find(|(it, _)| old_stream.starts_with(it) && !new_stream.starts_with(it))?;
        let text = format!("clients find a bucket only if its stream is named {prefix}{new_stream}, not {new_stream}");
        Some(Warning::remark(text))
    }

    /// Returns the stream of the bucket or object store to which a subject belongs.
    pub fn stream_of(subject: &str) -> Option<String> {
        KINDS.into_iter().find_map(|(stream_prefix, subject_prefix)| {
            let (bucket, _) = subject.strip_prefix(subject_prefix)?.split_once('.')?;
            Some(format!("{stream_prefix}{bucket}"))
        })
    }

    /// Changes the subjects that the stream stores. Those of other streams and subscribers stay.
    pub fn change_config(&self, config: &mut Value) {
        let paths = [
            "subjects",
            "republish/src",
            "subject_transform/src",
            "subject_transform/dest",
            "mirror/subject_transforms/dest",
            "sources/subject_transforms/dest",
        ];
        for path in paths {
            self.change_subjects(config, path);
        }
    }

    /// Whether a consumer is restored. The copy of a push consumer would send old values to the application that watches the
    /// original bucket.
    pub fn keeps(consumer: &Value) -> bool {
        consumer["config"]["deliver_subject"].as_str().is_none_or(str::is_empty)
    }

    /// Returns an item as the renamed stream has it; `None` if it is left out.
    pub fn change(&self, mut item: BackupItem) -> Option<BackupItem> {
        match &mut item {
            BackupItem::Consumer { json, .. } => {
                let mut consumer = Some(serde_json::from_slice(json).unwrap_or_default()).filter(Self::keeps)?;
                self.change_subjects(&mut consumer, "config/filter_subject");
                self.change_subjects(&mut consumer, "config/filter_subjects");
                self.change_heads(&mut consumer);
                *json = consumer.to_string().into_bytes();
            }
            BackupItem::Message(message) => {
                if let Some(rest) = message.subject.strip_prefix(self.old_prefix.as_bytes()) {
                    if self.old_prefix.starts_with(OBJECTS) && rest.starts_with(b"M.") {
                        self.change_description(&mut message.payload);
                    }
                    message.subject = [self.new_prefix.as_bytes(), rest].concat();
                }
            }
            BackupItem::State(_) | BackupItem::File { .. } => {}
        }
        Some(item)
    }

    /// A consumer with order by key stores the keys that have unfinished messages. It would not recognise those messages under
    /// another key, and skip them.
    fn change_heads(&self, consumer: &mut Value) {
        let Some(mut state) = consumer[WHOLE_STATE].as_str().and_then(ConsumerState::from_backup_text) else { return };
        let Some(switches) = &mut state.switches else { return };
        let positions = &switches.positions;
        for key in switches.heads.values_mut() {
            let mut tokens: Vec<&[u8]> = key.split(|byte| *byte == b'.').collect();
            // The bucket is the second token of a subject. See `OrderBy::key_of` for the forms of a key.
            let index = if tokens.len() > positions.len() {
                Some(positions.len() + 1)
            } else {
                positions.iter().position(|position| *position == 2)
            };
            if let Some(token) = index.and_then(|index| tokens.get_mut(index))
                && *token == self.old_bucket.as_bytes()
            {
                *token = self.new_bucket.as_bytes();
                *key = tokens.join(&b'.').into();
            }
        }
        consumer[WHOLE_STATE] = state.to_backup_text().into();
    }

    /// The description of an object names its store, and that of a link also the store of its target.
    fn change_description(&self, json: &mut Vec<u8>) {
        let Ok(mut description) = serde_json::from_slice::<Value>(json) else { return };
        for pointer in ["/bucket", "/options/link/bucket"] {
            if let Some(bucket) = description.pointer_mut(pointer).filter(|bucket| **bucket == self.old_bucket) {
                *bucket = self.new_bucket.as_str().into();
            }
        }
        *json = description.to_string().into_bytes();
    }

    /// Changes the subjects at a path of fields, in each element of the lists on the way.
    fn change_subjects(&self, value: &mut Value, path: &str) {
        let (field, rest) = path.split_once('/').unwrap_or((path, ""));
        if let Some(list) = value.as_array_mut() {
            for element in list {
                self.change_subjects(element, path);
            }
        } else if let Some(tokens) = value.as_str().and_then(|subject| subject.strip_prefix(&self.old_prefix)) {
            *value = format!("{}{tokens}", self.new_prefix).into();
        } else if let Some(inner) = value.get_mut(field) {
            self.change_subjects(inner, rest);
        }
    }
}
