//! Which versions of keys and objects a completed backup still lacks, and which it has in excess.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cmd_base::error::CommandError;
use jetstream_api::headers::{ROLLUP, Rollup};
use jetstream_api::key_value::BucketName;
use jetstream_api::object_store::chunk_subject;
use jetstream_api::{DiscardPolicy, StorageType, StreamConfig};
use serde_json::Value;
use store::header_value;
use store_backup::count_message;
use store_format::SequenceSet;
use store_inspect::contents::Totals;

use super::merged::Merged;

/// Returns the subjects whose last message may be missing. `live` has the stream's number of messages on each.
pub(super) fn lacking_subjects(
    merged: &Merged,
    objects: Option<&BucketName>,
    mut live: BTreeMap<String, u64>,
) -> Result<Vec<String>, CommandError> {
    if let Some(bucket) = objects {
        let objects = Objects::read(merged, bucket)?;
        return Ok(live.into_keys().filter(|subject| objects.newest_whole(subject).is_none()).collect());
    }
    merged.for_each(|message| {
        if let Some(count) = live.get_mut(&*String::from_utf8_lossy(&message.subject)) {
            *count = count.saturating_sub(1);
        }
    })?;
    Ok(live.into_iter().filter(|(_, count)| *count > 0).map(|(subject, _)| subject).collect())
}

/// Returns the messages that later ones have replaced. A restore applies no rollups, so it would bring purged values back.
pub(super) fn superseded(
    merged: &Merged,
    objects: Option<&BucketName>,
    config: &StreamConfig,
) -> Result<SequenceSet, CommandError> {
    if let Some(bucket) = objects {
        return Ok(Objects::read(merged, bucket)?.superseded());
    }
    let mut superseded = SequenceSet::new();
    let mut histories: BTreeMap<&[u8], VecDeque<u64>> =
        merged.later_subjects().map(|it| (it, VecDeque::new())).collect();
    merged.for_each(|message| {
        let Some(history) = histories.get_mut(&message.subject[..]) else { return };
        let rollup = header_value(&message.headers, ROLLUP).and_then(|it| Rollup::parse(&String::from_utf8_lossy(it)));
        let rollup = rollup.filter(|_| config.allow_rollup_hdrs && merged.is_later(message.seq));
        if rollup == Some(Rollup::All) {
            superseded.insert_range(0, message.seq - 1);
        }
        let kept = if rollup.is_some() { 1 } else { config.msgs_per_subject_max().unwrap_or(u64::MAX) };
        history.push_back(message.seq);
        while history.len() as u64 > kept
            && let Some(oldest) = history.pop_front()
        {
            superseded.insert(oldest);
        }
    })?;
    if config.discard == DiscardPolicy::Old && config.msgs_max().or(config.bytes_max()).is_some() {
        add_pushed_out(merged, config, &mut superseded)?;
    }
    Ok(superseded)
}

/// Adds the oldest messages, as far as the others exceed the limits of the stream.
fn add_pushed_out(merged: &Merged, config: &StreamConfig, superseded: &mut SequenceSet) -> std::io::Result<()> {
    let all = merged.totals(superseded)?;
    let excess = |total: u64, max: Option<u64>| total.saturating_sub(max.unwrap_or(u64::MAX));
    let mut out = Totals::default();
    merged.for_each(|message| {
        // In memory, nats-server counts fewer bytes for a message.
        let bytes_max = config.bytes_max().filter(|_| config.storage == StorageType::File);
        let is_over = out.msgs < excess(all.msgs, config.msgs_max()) || out.bytes < excess(all.bytes, bytes_max);
        if is_over && superseded.insert(message.seq) {
            count_message(&mut out, &message);
        }
    })
}

/// The chunks that the description of an object names. Links and deleted objects have none.
pub(super) struct Chunks {
    pub(super) subject: String,
    pub(super) count: u64,
}

impl Chunks {
    pub(super) fn of(bucket: &BucketName, description: &[u8]) -> Self {
        let description: Value = serde_json::from_slice(description).unwrap_or_default();
        let count = description["chunks"].as_u64().filter(|_| description["deleted"] != true).unwrap_or(0);
        Self { subject: chunk_subject(bucket, description["nuid"].as_str().unwrap_or_default()), count }
    }
}

/// The messages of an object store, by subject.
#[derive(Default)]
struct Objects {
    descriptions: BTreeMap<String, Vec<(u64, Chunks)>>,
    chunks: BTreeMap<String, Vec<u64>>,
}

impl Objects {
    fn read(merged: &Merged, bucket: &BucketName) -> std::io::Result<Self> {
        let mut objects = Self::default();
        let [of_chunks, of_descriptions] = ["C", "M"].map(|kind| format!("$O.{}.{kind}.", bucket.as_str()));
        merged.for_each(|message| {
            let subject = String::from_utf8_lossy(&message.subject).into_owned();
            if subject.starts_with(&of_chunks) {
                objects.chunks.entry(subject).or_default().push(message.seq);
            } else if subject.starts_with(&of_descriptions) {
                objects
                    .descriptions
                    .entry(subject)
                    .or_default()
                    .push((message.seq, Chunks::of(bucket, &message.payload)));
            }
        })?;
        Ok(objects)
    }

    /// Returns the newest version of an object that has all its chunks.
    fn newest_whole(&self, subject: &str) -> Option<&(u64, Chunks)> {
        let is_whole = |chunks: &Chunks| self.chunks.get(&chunks.subject).map_or(0, Vec::len) as u64 >= chunks.count;
        self.descriptions.get(subject)?.iter().rfind(|(_, chunks)| is_whole(chunks))
    }

    /// Returns all messages but those of one version of each object.
    fn superseded(&self) -> SequenceSet {
        let mut superseded = Vec::new();
        let mut used = BTreeSet::new();
        for (subject, versions) in &self.descriptions {
            let Some((kept, chunks)) = self.newest_whole(subject).or(versions.last()) else { continue };
            superseded.extend(versions.iter().map(|(seq, _)| *seq).filter(|seq| seq != kept));
            if chunks.count > 0 {
                used.insert(&chunks.subject);
            }
        }
        superseded.extend(self.chunks.iter().filter(|(subject, _)| !used.contains(subject)).flat_map(|(_, seqs)| seqs));
        superseded.into_iter().collect()
    }
}
