//! Doing what a plan says.

use std::collections::BTreeSet;
use std::path::Path;

use clock::Timestamp;
use serde::Serialize;
use serde_json::Value;
use store::Evidence;
use store_format::checksum::Hasher;
use store_format::cipher::{AssetKey, ServerKey};
use store_format::consumer::{ConsumerState, SequencePair};
use store_format::cursor::Cursor;
use store_format::high_water::HighWater;
use store_format::meta;
use store_scan::paths::LOST;

use super::journal::{Journal, invalid};
use super::metadata::{sealing_key, second_copies};
use super::plan::{Action, AssetRef, Plan, PlannedAction};
use super::rewrite::{
    append_records, block_path, file_of, is_last, key_path, rename_blocks, restore_messages, valid_records,
};
use super::{compaction, index_build, keys};
use crate::asset::{AssetMeta, AssetNames, Lock};
use crate::consumer::{ConsumerReader, StateFile};
use crate::contents::StreamContents;
use crate::key_ring::KeyRing;
use crate::layout::{Scope, StoreRoot, StreamEntry};
use crate::stream::{BLOCK_FILE_LEN_MAX, StreamReader};
use crate::{InspectError, Result, store_error};

/// What actions are done with.
#[derive(Clone, Debug)]
pub struct Changer {
    pub root: StoreRoot,
    /// The keys that open it.
    pub keys: KeyRing,
    /// The key to seal key files with.
    pub new_key: Option<ServerKey>,
    /// The present time.
    pub now: Timestamp,
}

/// What was done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Applied {
    /// The name under which it can be undone.
    pub undo_id: String,
    /// Files and directories that were changed.
    pub steps: u64,
}

/// Does what a plan says, keeping everything that is replaced.
///
/// # Errors
/// A file has changed since the plan was made (then nothing was touched), or the disk fails in between; what was done
/// until then can be undone.
pub fn apply(changer: &Changer, plan: &Plan) -> Result<Applied> {
    plan.check(&changer.root)?;
    if plan.actions.iter().any(|it| matches!(it.action, Action::MoveDir { .. } | Action::RemoveDir { .. })) {
        changer.root.refuse_if_apart()?;
    }
    for asset in plan.actions.iter().filter_map(|planned| planned.action.asset()) {
        asset.check()?;
    }
    let streams: BTreeSet<(&str, &str)> = plan
        .actions
        .iter()
        .filter_map(|planned| planned.action.asset())
        .map(|of| (&*of.account, &*of.stream))
        .collect();
    let mut marks: Vec<_> = streams
        .into_iter()
        .filter_map(|(account, stream)| HighWaterMark::read(&changer.root, account, stream))
        .collect();
    let mut journal = Journal::begin(&changer.root, plan, changer.now)?;
    for together in plan.actions.chunk_by(|planned, next| is_one_pass(&planned.action, &next.action)) {
        let Some(planned) = together.first() else { continue };
        changer.act(&planned.action, together, &mut journal)?;
        if let Action::RestoreMeta { asset: AssetRef { account, stream, consumer: None } } = &planned.action
            && !marks.iter().any(|mark| (mark.account, mark.stream) == (account, stream))
        {
            marks.extend(HighWaterMark::read_restored(&changer.root, account, stream)?);
        }
        // The next action looks at it, too.
        let changed = planned.action.asset();
        let mut of_changed = marks.iter_mut().filter(|mark| changed.is_some_and(|asset| mark.is_of(asset)));
        of_changed.try_for_each(|mark| mark.keep(&changer.root))?;
    }
    journal.finish()?;
    Ok(Applied { undo_id: journal.id().to_owned(), steps: journal.steps() })
}

/// Whether two actions are done in one pass over their stream. One by one, each would read all of it.
fn is_one_pass(action: &Action, next: &Action) -> bool {
    action.asset() == next.asset()
        && matches!(
            (action, next),
            (Action::CompactBlock { .. }, Action::CompactBlock { .. } | Action::RebuildIndex { .. })
                | (Action::RestoreMessages { .. }, Action::RestoreMessages { .. })
        )
}

/// How far a stream had come, as its server has noted. Without this the note would mean nothing once blocks are other files.
struct HighWaterMark<'a> {
    account: &'a str,
    stream: &'a str,
    evidence: Evidence,
    mark: HighWater,
}

impl<'a> HighWaterMark<'a> {
    /// The note of a stream, if it counts.
    fn read(root: &StoreRoot, account: &'a str, stream: &'a str) -> Option<Self> {
        let mut evidence = Evidence::new(&root.layout, &root.stream_dir(account, stream), stream);
        let mark = evidence.read_high_water(root.disk.as_ref())?;
        Some(Self { account, stream, evidence, mark })
    }

    /// The note of a stream whose metadata was restored: it is known by that, too.
    fn read_restored(root: &StoreRoot, account: &'a str, stream: &'a str) -> Result<Option<Self>> {
        Evidence::new(&root.layout, &root.stream_dir(account, stream), stream)
            .follow_restored_meta(root.disk.as_ref())?;
        Ok(Self::read(root, account, stream))
    }

    fn is_of(&self, asset: &AssetRef) -> bool {
        self.account == asset.account && self.stream == asset.stream
    }

    /// Lets it count for what is there now.
    fn keep(&mut self, root: &StoreRoot) -> Result<()> {
        Ok(self.evidence.renew_mark(root.disk.as_ref(), &self.mark)?)
    }
}

impl Changer {
    /// Does an action, which is the first of those that are done `together`.
    fn act(&self, action: &Action, together: &[PlannedAction], journal: &mut Journal) -> Result<()> {
        match action {
            Action::RewriteBlock { asset, block } => self.rewrite(&self.reader(asset)?.1, *block, journal),
            Action::CompactBlock { asset, .. } => {
                let numbers = together.iter().filter_map(|planned| {
                    if let Action::CompactBlock { block, .. } = planned.action { Some(block) } else { None }
                });
                compaction::compact(&self.reader(asset)?.1, &numbers.collect(), journal)
            }
            Action::RenameBlocks { asset, numbers } => rename_blocks(&self.reader(asset)?.1, numbers, journal),
            Action::RemoveBlock { asset, block } => {
                let reader = self.reader(asset)?.1;
                journal.remove(&block_path(&reader, *block))?;
                journal.remove(&key_path(&reader, *block))
            }
            Action::RestoreMessages { asset, .. } => {
                let (entry, reader) = self.reader(asset)?;
                crate::replica::refuse_if_replica(&self.root, &entry, &self.keys)?;
                let parts = together.iter().filter_map(|planned| {
                    let Action::RestoreMessages { block, copy, sequences, .. } = &planned.action else { return None };
                    Some((*block, copy.as_str(), sequences))
                });
                restore_messages(&reader, &parts.collect::<Vec<_>>(), journal)
            }
            Action::RecordLosses { asset, record } => {
                let reader = self.reader(asset)?.1;
                let mut record = record.clone();
                record.advance_to(&StreamContents::load(&reader)?.totals);
                let path = self.root.own_stream_dir(&asset.account, &asset.stream).join(LOST);
                self.create_dirs_above(&path)?;
                journal.write(&path, record.encode(reader.name()).as_bytes())
            }
            Action::AppendRecords { asset, records } => {
                append_records(&self.reader(asset)?.1, &asset.account, records, journal)
            }
            Action::RebuildIndex { asset } => index_build::rebuild(&self.reader(asset)?.1, journal),
            Action::RemoveFile { file } => journal.remove(&self.root.absolute(file)?),
            Action::WriteText { file, text } => {
                let path = self.root.absolute(file)?;
                self.create_dirs_above(&path)?;
                journal.write(&path, text.as_bytes())
            }
            Action::WriteMetaSum { asset } => self.write_sum(asset, journal),
            Action::RestoreMeta { asset } => self.restore_meta(asset, journal),
            Action::NewKey { asset } => self.new_key(asset, journal),
            Action::WriteMeta { asset, config } => self.write_meta(asset, config, journal),
            Action::PutConsumer { asset, config, state } => self.put_consumer(asset, config, state.as_deref(), journal),
            Action::FoldConsumer { asset } => self.fold_consumer(asset, journal),
            Action::SetConsumer { asset, next_seq } => self.set_consumer(asset, *next_seq, journal),
            Action::SealKey { file, key_account, key_context } => {
                let new_key = self.new_key.as_ref().ok_or_else(|| InspectError::refused("the new key is missing"))?;
                keys::seal_key(&self.root, &self.keys, new_key, file, key_account, key_context, journal)
            }
            Action::Decrypt { asset } => {
                let (entry, reader) = self.reader(asset)?;
                keys::decrypt(&self.root, &entry, &reader, self.now, journal)
            }
            Action::MoveDir { from, to } => journal.move_path(&self.root.absolute(from)?, &self.root.absolute(to)?),
            Action::RemoveDir { dir } => journal.remove_dir(&self.root.absolute(dir)?),
            Action::Guard { account } => {
                crate::replica::directory(&self.root).place_guard(account).map_err(store_error(account.clone()))
            }
            Action::CopyStream { from, asset } => self.copy_stream(Path::new(from), asset, journal),
        }
    }

    fn create_dirs_above(&self, file: &Path) -> Result<()> {
        for dir in file.ancestors().skip(1).take_while(|dir| self.root.paths().name_of(dir).is_some()) {
            self.root.disk.create_dir_all(dir)?;
            self.root.disk.sync_dir(dir)?;
        }
        Ok(())
    }

    fn reader(&self, asset: &AssetRef) -> Result<(StreamEntry, StreamReader)> {
        let account = asset.account.clone();
        let name = asset.stream.clone();
        // A search lists all streams of the store, which takes too long for each step of a large plan.
        let entry = match self.root.disk.list_dirs(&self.root.stream_dir(&account, &name).join("obs")) {
            Ok(consumers) => {
                let consumers = consumers.into_iter().filter(|name| !name.starts_with('.')).collect();
                StreamEntry { account, name, consumers }
            }
            Err(_) => self.root.stream(&Scope { account: Some(account), stream: Some(name) })?,
        };
        let reader = StreamReader::open(&self.root, &entry, &self.keys)?;
        Ok((entry, reader))
    }

    fn rewrite(&self, reader: &StreamReader, number: u64, journal: &mut Journal) -> Result<()> {
        let block = reader.read_block(number)?;
        let content = valid_records(reader, &block);
        let is_last = is_last(reader, number)?;
        // What the damaged bytes had used up stays so without them.
        let before = if is_last { Some(StreamContents::load(reader)?) } else { None };
        // A server deletes a block in which it finds nothing; the last one stays, so that numbers only grow.
        if content.is_empty() && !is_last {
            journal.remove(&block_path(reader, number))?;
            return journal.remove(&key_path(reader, number));
        }
        journal.write(&block_path(reader, number), &file_of(&block, content, is_last))?;
        before.map_or(Ok(()), |contents| index_build::pin_last(reader, &contents, journal))
    }

    fn asset_dir(&self, asset: &AssetRef) -> (std::path::PathBuf, AssetNames) {
        let dir = self.root.stream_dir(&asset.account, &asset.stream);
        match &asset.consumer {
            None => (dir, AssetNames::of_stream(&asset.account, &asset.stream)),
            Some(name) => (dir.join("obs").join(name), AssetNames::of_consumer(&asset.account, &asset.stream, name)),
        }
    }

    fn write_sum(&self, asset: &AssetRef, journal: &mut Journal) -> Result<()> {
        let (dir, names) = self.asset_dir(asset);
        let meta = AssetMeta::read(&self.root, &dir, &names, &self.keys)?;
        if meta.json().is_none() {
            return Err(invalid(&dir.join("meta.inf"), "it is not readable, so a checksum would be useless"));
        }
        let sum = meta::sum_text(&Hasher::named(&names.hashed), &meta.raw);
        journal.write(&dir.join("meta.sum"), sum.as_bytes())
    }

    fn restore_meta(&self, asset: &AssetRef, journal: &mut Journal) -> Result<()> {
        let (dir, _) = self.asset_dir(asset);
        let files = second_copies(&self.root, asset, &self.keys)?;
        if files.is_empty() {
            return Err(invalid(&dir.join("meta.inf"), "its backup copy no longer exists"));
        }
        files.iter().try_for_each(|(name, bytes)| journal.write(&dir.join(name), bytes))
    }

    fn new_key(&self, asset: &AssetRef, journal: &mut Journal) -> Result<()> {
        let (dir, names) = self.asset_dir(asset);
        let path = dir.join("meta.key");
        let file = self.root.relative(&path);
        let keys = sealing_key(&self.root, asset, &self.keys)?.ok_or(InspectError::Key { file: file.clone() })?;
        let sealed = AssetKey::generate(keys.cipher).to_file(&keys.current, &names.key_account, &names.key_context);
        journal.write(&path, &sealed.map_err(InspectError::format(file))?)
    }

    fn write_meta(&self, asset: &AssetRef, config: &Value, journal: &mut Journal) -> Result<()> {
        let (dir, names) = self.asset_dir(asset);
        let meta = AssetMeta::read(&self.root, &dir, &names, &self.keys)?;
        let path = dir.join("meta.inf");
        let file = self.root.relative(&path);
        let plain = serde_json::to_vec(config).map_err(|source| InspectError::Json { file: file.clone(), source })?;
        let raw = match &meta.lock {
            Lock::Plain => plain,
            Lock::Locked => return Err(InspectError::Key { file: self.root.relative(&dir.join("meta.key")) }),
            Lock::Open(opened) => opened.key.seal(&plain).map_err(InspectError::format(file))?,
        };
        journal.write(&path, &raw)?;
        journal.write(&dir.join("meta.sum"), meta::sum_text(&Hasher::named(&names.hashed), &raw).as_bytes())
    }

    fn set_consumer(&self, asset: &AssetRef, next_seq: u64, journal: &mut Journal) -> Result<()> {
        let (entry, reader) = self.reader(asset)?;
        let name = asset.consumer.as_deref().unwrap_or_default();
        let consumer = ConsumerReader::open(&self.root, &entry, name, reader.keys())?;
        let old = match consumer.state()? {
            StateFile::Decoded(state) => state,
            StateFile::Missing | StateFile::Damaged(_) => ConsumerState::default(),
            StateFile::Locked => return Err(InspectError::Key { file: consumer.rel("meta.key") }),
        };
        let position =
            SequencePair { consumer_seq: old.delivered.consumer_seq, stream_seq: next_seq.saturating_sub(1) };
        let state = ConsumerState { delivered: position, ack_floor: position, ..ConsumerState::default() };
        self.write_consumer(&consumer, &state, journal)?;
        self.remove_switch_log(&consumer, &old, journal)
    }

    fn put_consumer(
        &self,
        asset: &AssetRef,
        config: &Value,
        state: Option<&[u8]>,
        journal: &mut Journal,
    ) -> Result<()> {
        let (dir, _) = self.asset_dir(asset);
        self.create_dirs_above(&dir.join("o.dat"))?;
        let (entry, reader) = self.reader(asset)?;
        if matches!(reader.meta().lock, Lock::Open(_)) && !self.root.disk.exists(&dir.join("meta.key"))? {
            self.new_key(asset, journal)?;
        }
        self.write_meta(asset, config, journal)?;
        let consumer =
            ConsumerReader::open(&self.root, &entry, asset.consumer.as_deref().unwrap_or_default(), &self.keys)?;
        if let Some(log) = consumer.log_rel()? {
            journal.remove(&self.root.absolute(&log)?)?;
        }
        let Some(state) = state else { return journal.remove(&consumer.path("o.dat")) };
        let state = ConsumerState::decode_exact(&mut Cursor::new(state));
        self.write_consumer(&consumer, &state.map_err(InspectError::format(consumer.rel("o.dat")))?, journal)
    }

    fn fold_consumer(&self, asset: &AssetRef, journal: &mut Journal) -> Result<()> {
        let (entry, reader) = self.reader(asset)?;
        let name = asset.consumer.as_deref().unwrap_or_default();
        let consumer = ConsumerReader::open(&self.root, &entry, name, reader.keys())?;
        match consumer.state()? {
            StateFile::Decoded(state) => {
                self.write_consumer(&consumer, &state, journal)?;
                self.remove_switch_log(&consumer, &state, journal)
            }
            StateFile::Missing | StateFile::Damaged(_) => Ok(()),
            StateFile::Locked => Err(InspectError::Key { file: consumer.rel("meta.key") }),
        }
    }

    /// Removes the log of a consumer with order by key or dead letters, whose `o.dat` is rewritten.
    ///
    /// That file has only a part of such a state, so the new one may have the bytes of the old one. The log would then still
    /// continue it, and undo the change.
    fn remove_switch_log(&self, consumer: &ConsumerReader, state: &ConsumerState, journal: &mut Journal) -> Result<()> {
        match consumer.log_rel()?.filter(|_| state.switches.is_some()) {
            Some(log) => journal.remove(&self.root.absolute(&log)?),
            None => Ok(()),
        }
    }

    fn write_consumer(&self, consumer: &ConsumerReader, state: &ConsumerState, journal: &mut Journal) -> Result<()> {
        journal.write(&consumer.path("o.dat"), &self.state_file(consumer, state)?)
    }

    /// The file of a consumer's state, sealed as its metadata is.
    fn state_file(&self, consumer: &ConsumerReader, state: &ConsumerState) -> Result<Vec<u8>> {
        let plain = state.encode(self.now);
        match &consumer.meta().lock {
            Lock::Open(opened) => opened.key.seal(&plain).map_err(InspectError::format(consumer.rel("o.dat"))),
            Lock::Plain | Lock::Locked => Ok(plain),
        }
    }

    fn copy_stream(&self, from: &Path, asset: &AssetRef, journal: &mut Journal) -> Result<()> {
        let staging = journal.staging().join(&asset.stream);
        let disk = self.root.disk.as_ref();
        for (path, _) in self.root.files_below(from)? {
            let Ok(relative) = path.strip_prefix(from) else { continue };
            let target = staging.join(relative);
            let dir = target.parent().unwrap_or(&staging);
            disk.create_dir_all(dir)?;
            let bytes = disk.read(&path, BLOCK_FILE_LEN_MAX)?;
            disk.replace(&target, &bytes)?;
        }
        for dir in ["msgs", "obs"] {
            disk.create_dir_all(&staging.join(dir))?;
        }
        self.fold_copied(from, &staging)?;
        disk::sync_tree(disk, &staging, 0)?;
        journal.move_path(&staging, &self.root.stream_dir(&asset.account, &asset.stream))
    }
}

impl Changer {
    /// Writes the states of copied consumers with the changes that are only in their logs: those are in the store that the
    /// stream comes from, and stay there.
    fn fold_copied(&self, from: &Path, copy: &Path) -> Result<()> {
        let Some((root, scope)) = super::adopt::store_around(&self.root, from)? else { return Ok(()) };
        let Ok(entry) = root.stream(&scope) else { return Ok(()) };
        for name in &entry.consumers {
            let consumer = ConsumerReader::open(&root, &entry, name, &self.keys)?;
            if consumer.is_ahead_of_file()?
                && let StateFile::Decoded(state) = consumer.state()?
            {
                let file = self.state_file(&consumer, &state)?;
                self.root.disk.replace(&copy.join("obs").join(name).join("o.dat"), &file)?;
            }
        }
        Ok(())
    }
}
