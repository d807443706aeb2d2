//! [`Journal`]: what was replaced, written ahead, and putting it back.
//!
//! `nats-rs/undo/ID/journal.jsonl` holds one JSON object a line: first a head, then one step each, synced before the
//! step is done. What a step replaces or removes is copied to `nats-rs/undo/ID/N` before that. The last line is a status that
//! all is done; another one is appended when an undo of the change begins.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::Timestamp;
use disk::{File, OpenMode};
use serde::{Deserialize, Serialize};

use super::later_use;
use super::plan::{Fingerprint, Plan};
use crate::digest::sha256_text;
use crate::finding::{Finding, FindingKind, FindingPlace, Severity};
use crate::layout::{StoreRoot, list_or_none, read_or_none};
use crate::stream::BLOCK_FILE_LEN_MAX;
use crate::{InspectError, Result, store_error};

const JOURNAL: &str = "journal.jsonl";
const JOURNAL_LEN_MAX: u64 = 256 << 20;
/// Date and time to the second: `20260131T120000`.
pub(super) const STAMP_LEN: usize = 15;
const UNDONE: &str = ".undone";
/// The form of journals, and since which one they end with a status.
const SCHEMA_VERSION: u32 = 2;

/// The first line.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Head {
    schema_version: u32,
    title: String,
    created: String,
}

impl Head {
    /// Parses the name of a change, see [`Journal::begin`].
    fn of_name(id: &str) -> Self {
        let (stamp, title) = id.split_at_checked(STAMP_LEN).unwrap_or((id, ""));
        let title = title.strip_suffix(UNDONE).unwrap_or(title).trim_start_matches('-').to_owned();
        let digits = |range: std::ops::Range<usize>| stamp.get(range).unwrap_or_default();
        let date = [digits(0..4), digits(4..6), digits(6..8)];
        let time = [digits(9..11), digits(11..13), digits(13..15)];
        Self { schema_version: 1, title, created: format!("{}T{}Z", date.join("-"), time.join(":")) }
    }
}

/// One step. Hashes are SHA-256; `None` stands for a file that is not there.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "step", rename_all = "kebab-case")]
pub(super) enum Step {
    Replace { file: String, kept: Option<String>, old: Option<String>, new: Option<String> },
    Move { from: String, to: String },
}

/// How far a change is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "mark", rename_all = "kebab-case")]
enum Status {
    /// All steps are done.
    Done,
    /// They are being taken back.
    Undoing,
}

/// Each line but the first.
#[derive(Deserialize)]
#[serde(untagged)]
enum Line {
    Step(Step),
    Status(Status),
}

/// Writes steps ahead and does them.
#[derive(Debug)]
pub(super) struct Journal {
    root: StoreRoot,
    id: String,
    dir: PathBuf,
    file: Arc<dyn File>,
    len: u64,
    steps: u64,
    /// Files that were not touched yet, as the plan knows them.
    inputs: BTreeMap<String, Fingerprint>,
}

impl Journal {
    /// Begins an undo folder that is named after the time and the plan's title.
    pub(super) fn begin(root: &StoreRoot, plan: &Plan, now: Timestamp) -> Result<Self> {
        let title = plan.title.as_str();
        let time: String = now.to_string().chars().filter(char::is_ascii_alphanumeric).take(STAMP_LEN).collect();
        let undo = undo_dir(root);
        root.disk.create_dir_all(&undo)?;
        let taken: Vec<String> = list_or_none(root.disk.as_ref(), &undo)?.into_iter().map(|entry| entry.name).collect();
        let is_free = |id: &String| !taken.contains(id) && !taken.contains(&format!("{id}{UNDONE}"));
        let first = format!("{time}-{title}");
        let id = if is_free(&first) {
            first
        } else {
            let names = (2..u32::MAX).map(|number| format!("{first}-{number}"));
            names.into_iter().find(is_free).unwrap_or(first)
        };
        let dir = undo.join(&id);
        root.disk.create_dir_all(&dir)?;
        let file = root.disk.open(&dir.join(JOURNAL), OpenMode::CreateNew)?;
        let inputs = plan.inputs.iter().map(|print| (print.file.clone(), print.clone())).collect();
        let mut journal = Self { root: root.clone(), id, dir, file, len: 0, steps: 0, inputs };
        let head = Head { schema_version: SCHEMA_VERSION, title: title.to_owned(), created: now.to_string() };
        journal.append(&head)?;
        for dir in [&journal.dir, &undo, &root.own_dir(), &root.paths().own_parent()] {
            root.disk.sync_dir(dir)?;
        }
        Ok(journal)
    }

    pub(super) fn id(&self) -> &str {
        &self.id
    }

    pub(super) const fn steps(&self) -> u64 {
        self.steps
    }

    /// Notes that all steps are done.
    pub(super) fn finish(&mut self) -> Result<()> {
        self.append(&Status::Done)
    }

    /// Where a directory may be prepared that a step then moves to its place.
    pub(super) fn staging(&self) -> PathBuf {
        self.dir.join("incoming")
    }

    /// Puts bytes in the place of a file, or a new file.
    pub(super) fn write(&mut self, path: &Path, bytes: &[u8]) -> Result<()> {
        let old = read_or_none(self.root.disk.as_ref(), path, BLOCK_FILE_LEN_MAX)?;
        self.replace(path, old.as_deref(), Some(bytes))
    }

    /// Takes a file away, if it is there.
    pub(super) fn remove(&mut self, path: &Path) -> Result<()> {
        let Some(old) = read_or_none(self.root.disk.as_ref(), path, BLOCK_FILE_LEN_MAX)? else { return Ok(()) };
        self.replace(path, Some(&old), None)
    }

    /// Writes or removes a file whose present content the caller knows.
    pub(super) fn replace(&mut self, path: &Path, old: Option<&[u8]>, new: Option<&[u8]>) -> Result<()> {
        self.note(path, old, new)?;
        if let Some(bytes) = new {
            return Ok(self.root.disk.replace(path, bytes)?);
        }
        self.root.disk.remove_file(path)?;
        Ok(self.root.disk.sync_dir(path.parent().unwrap_or(path))?)
    }

    /// Takes a directory away. It is moved, not copied, so that this works on a full disk.
    pub(super) fn remove_dir(&mut self, path: &Path) -> Result<()> {
        let kept = self.dir.join((self.steps + 1).to_string());
        self.move_path(path, &kept)
    }

    /// Moves a directory or a file to a place where nothing is.
    pub(super) fn move_path(&mut self, from: &Path, to: &Path) -> Result<()> {
        if self.root.disk.exists(to)? {
            return Err(InspectError::refused(format!("{} already exists", self.root.relative(to))));
        }
        self.append(&Step::Move { from: self.root.name_of(from), to: self.root.name_of(to) })?;
        self.steps += 1;
        move_path(&self.root, from, to)
    }

    fn note(&mut self, path: &Path, old: Option<&[u8]>, new: Option<&[u8]>) -> Result<()> {
        // Another process may have written it since the plan was checked.
        if let Some(print) = self.inputs.remove(&self.root.relative(path)) {
            print.check(&self.root)?;
        }
        self.steps += 1;
        let kept = old.map(|_| self.steps.to_string());
        if let (Some(name), Some(old)) = (&kept, old) {
            self.root.disk.replace(&self.dir.join(name), old)?;
        }
        let file = self.root.name_of(path);
        self.append(&Step::Replace { file, kept, old: old.map(sha256_text), new: new.map(sha256_text) })
    }

    fn append(&mut self, line: &impl Serialize) -> Result<()> {
        let mut text = serde_json::to_vec(line).map_err(|source| json_error(&self.dir, source))?;
        text.push(b'\n');
        self.file.write_all_at(&text, self.len)?;
        self.len += text.len() as u64;
        Ok(self.file.sync_data()?)
    }
}

/// A change that can be undone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct UndoEntry {
    pub id: String,
    /// What was done.
    pub title: String,
    pub created: String,
    /// Files and directories that it changed.
    pub steps: u64,
    /// Bytes that are kept for it.
    pub bytes: u64,
    /// Whether it was undone already.
    pub is_undone: bool,
    /// Whether it was stopped half-way, while it was made or while it was undone.
    pub is_cut_short: bool,
}

/// What a journal holds.
struct Written {
    head: Head,
    steps: Vec<Step>,
    status: Option<Status>,
    /// Length of the whole lines.
    len: u64,
}

impl Written {
    fn is_cut_short(&self) -> bool {
        let has_status = self.head.schema_version >= SCHEMA_VERSION;
        !self.steps.is_empty() && has_status && self.status != Some(Status::Done)
    }
}

/// The changes made to a store, oldest first.
pub fn undo_entries(root: &StoreRoot) -> Result<Vec<UndoEntry>> {
    let mut entries = Vec::new();
    for entry in list_or_none(root.disk.as_ref(), &undo_dir(root))?.into_iter().filter(|entry| entry.is_dir) {
        let dir = undo_dir(root).join(&entry.name);
        let Ok(written) = read_journal(root, &dir) else { continue };
        let bytes = root.files_below(&dir)?.iter().map(|(_, len)| len).sum();
        let is_undone = entry.name.ends_with(UNDONE);
        let id = entry.name.strip_suffix(UNDONE).unwrap_or(&entry.name).to_owned();
        let is_cut_short = !is_undone && written.is_cut_short();
        let Written { head: Head { title, created, .. }, steps, .. } = written;
        let steps = steps.len() as u64;
        entries.push(UndoEntry { id, title, created, steps, bytes, is_undone, is_cut_short });
    }
    entries.sort_by(|a, b| a.created.cmp(&b.created).then_with(|| a.id.cmp(&b.id)));
    Ok(entries)
}

/// What is wrong with a store because a change was stopped half-way.
pub fn cut_short(root: &StoreRoot) -> Result<Vec<Finding>> {
    let entries = undo_entries(root)?.into_iter().filter(|entry| entry.is_cut_short);
    let finding = |entry: UndoEntry| {
        let UndoEntry { id, title, created, .. } = entry;
        let file = root.relative(&undo_dir(root).join(&id).join(JOURNAL));
        let place = FindingPlace { account: "", stream: "", consumer: None, file };
        let message = format!("the change {title:?} of {created} is incomplete");
        Finding::new(Severity::Warning, FindingKind::ChangeCutShort, &place, message)
            .effect("some files are changed, others are not")
            .next(format!("undo it with 'store repair undo' and {id}; or repeat the change, then delete the saved files with --discard"))
    };
    Ok(entries.map(finding).collect())
}

/// Returns what undoing a change would lose because a server has used the store since, if anything.
///
/// # Errors
/// There is no such change, [`undo`] would refuse for that reason, or the disk fails.
pub fn undo_loss(root: &StoreRoot, id: &str) -> Result<Option<String>> {
    let dir = find(root, id)?;
    let written = read_journal(root, &dir)?;
    if written.is_cut_short() {
        return Ok(None);
    }
    later_use::refuse_if_taken_over(root, &written.steps)?;
    later_use::loss(root, &written.steps, root.disk.metadata(&dir.join(JOURNAL))?.modified)
}

/// Returns the directory of a change that was not undone.
fn find(root: &StoreRoot, id: &str) -> Result<PathBuf> {
    let dir = undo_dir(root).join(id);
    if id.is_empty() || id.contains(['/', '\\']) || id.ends_with(UNDONE) || !root.disk.exists(&dir)? {
        return Err(InspectError::NotFound { what: "change", name: id.to_owned() });
    }
    Ok(dir)
}

/// Puts back everything that a change replaced, last step first; returns how many steps were taken back.
///
/// # Errors
/// There is no such change, a file was changed after it, or the disk fails. Nothing is touched unless all can be undone.
pub fn undo(root: &StoreRoot, id: &str) -> Result<u64> {
    let dir = find(root, id)?;
    let written = read_journal(root, &dir)?;
    if !written.is_cut_short() {
        later_use::refuse_if_taken_over(root, &written.steps)?;
    }
    let Written { steps, len, .. } = written;
    let mut is_moved = false;
    let mut seen = BTreeSet::new();
    for step in steps.iter().rev() {
        match step {
            Step::Move { .. } => is_moved = true,
            // Files below a moved directory are looked at when it is back; of several steps the last one counts.
            Step::Replace { file, .. } if is_moved || !seen.insert(file) => {}
            Step::Replace { file, old, new, .. } => check_unchanged(root, file, old.as_deref(), new.as_deref())?,
        }
    }
    if !steps.is_empty() {
        record_undoing(root, &dir, len)?;
    }
    if later_use::restores_nats_server(&steps) {
        crate::replica::directory(root).lift_guard().map_err(store_error(root.relative(&root.jetstream)))?;
    }
    for step in steps.iter().rev() {
        take_back(root, &dir, step)?;
    }
    root.disk.rename(&dir, &undo_dir(root).join(format!("{id}{UNDONE}")))?;
    root.disk.sync_dir(&undo_dir(root))?;
    Ok(steps.len() as u64)
}

/// Removes what is kept for a change, undone or not; returns how many bytes that frees. It cannot be undone after that.
///
/// # Errors
/// There is no such change, or the disk fails.
pub fn discard(root: &StoreRoot, id: &str) -> Result<u64> {
    let entry = undo_entries(root)?.into_iter().find(|entry| entry.id == id);
    let entry = entry.ok_or_else(|| InspectError::NotFound { what: "change", name: id.to_owned() })?;
    let suffix = if entry.is_undone { UNDONE } else { "" };
    root.disk.remove_tree(&undo_dir(root).join(format!("{id}{suffix}")))?;
    root.disk.sync_dir(&undo_dir(root))?;
    Ok(entry.bytes)
}

/// Notes that a change is being taken back, behind the whole lines of its journal.
fn record_undoing(root: &StoreRoot, dir: &Path, len: u64) -> Result<()> {
    let mut text = serde_json::to_vec(&Status::Undoing).map_err(|source| json_error(dir, source))?;
    text.push(b'\n');
    let file = root.disk.open(&dir.join(JOURNAL), OpenMode::Write)?;
    file.set_len(len)?;
    file.write_all_at(&text, len)?;
    Ok(file.sync_data()?)
}

fn check_unchanged(root: &StoreRoot, file: &str, old: Option<&str>, new: Option<&str>) -> Result<()> {
    let now = read_or_none(root.disk.as_ref(), &root.absolute(file)?, BLOCK_FILE_LEN_MAX)?;
    let now = now.as_deref().map(sha256_text);
    if now.as_deref() == new || now.as_deref() == old {
        return Ok(());
    }
    Err(InspectError::refused(format!("{file} was changed later, so the change cannot be undone")))
}

fn take_back(root: &StoreRoot, dir: &Path, step: &Step) -> Result<()> {
    match step {
        Step::Move { from, to } => {
            let from = root.absolute(from)?;
            let to = root.absolute(to)?;
            // After a crash between journal and move there is nothing to take back.
            if root.disk.exists(&to)? && !root.disk.exists(&from)? { move_path(root, &to, &from) } else { Ok(()) }
        }
        Step::Replace { file, kept, old, new } => {
            check_unchanged(root, file, old.as_deref(), new.as_deref())?;
            let path = root.absolute(file)?;
            match kept {
                Some(name) => {
                    let bytes = root.disk.read(&dir.join(name), BLOCK_FILE_LEN_MAX)?;
                    root.disk.create_dir_all(path.parent().unwrap_or(&path))?;
                    root.disk.replace(&path, &bytes)?;
                }
                None if root.disk.exists(&path)? => root.disk.remove_file(&path)?,
                None => return Ok(()),
            }
            Ok(disk::sync_path(root.disk.as_ref(), path.parent().unwrap_or(&path))?)
        }
    }
}

fn move_path(root: &StoreRoot, from: &Path, to: &Path) -> Result<()> {
    let target = to.parent().unwrap_or(to);
    root.disk.create_dir_all(target)?;
    disk::sync_path(root.disk.as_ref(), target)?;
    root.disk.rename(from, to)?;
    root.disk.sync_dir(target)?;
    Ok(root.disk.sync_dir(from.parent().unwrap_or(from))?)
}

fn read_journal(root: &StoreRoot, dir: &Path) -> Result<Written> {
    let bytes = root.disk.read(&dir.join(JOURNAL), JOURNAL_LEN_MAX)?;
    let len = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
    let mut lines = bytes.get(..len).unwrap_or_default().split_inclusive(|byte| *byte == b'\n');
    let head = match lines.next() {
        Some(line) => serde_json::from_slice(line).map_err(|source| json_error(dir, source))?,
        // It was stopped before it had done anything.
        None => Head::of_name(&dir.file_name().unwrap_or_default().to_string_lossy()),
    };
    let mut written = Written { head, steps: Vec::new(), status: None, len: len as u64 };
    for line in lines {
        match serde_json::from_slice(line).map_err(|source| json_error(dir, source))? {
            Line::Step(step) => written.steps.push(step),
            Line::Status(status) => written.status = Some(status),
        }
    }
    Ok(written)
}

fn json_error(dir: &Path, source: serde_json::Error) -> InspectError {
    InspectError::Json { file: dir.join(JOURNAL).display().to_string(), source }
}

fn undo_dir(root: &StoreRoot) -> PathBuf {
    root.own_dir().join("undo")
}

/// A disk error for a file that cannot be what it should be.
pub(super) fn invalid(path: &Path, what: &'static str) -> InspectError {
    InspectError::Disk(disk::Error::new(disk::Operation::Read, path, io::Error::new(io::ErrorKind::InvalidData, what)))
}
