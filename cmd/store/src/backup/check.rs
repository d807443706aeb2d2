//! The check of a stream's backup that `create`, `validate` and `restore` share.

use std::error::Error;
use std::fs::File;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::quantity::counted;
use disk::RealDisk;
use jetstream_api::StreamConfig;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use store_backup::{BackupItem, Contents, Sourcing};
use store_inspect::InspectError;
use store_inspect::backup::{Backup, BackupFormat, BackupSummary, examine};
use store_inspect::digest::sha256_of;
use store_inspect::finding::{Finding, FindingKind, FindingPlace, Severity, messages_text};
use store_inspect::runs::Runs;
use store_inspect::shortfall::Shortfall;

use super::directory::{HEAD_FILE, MANIFEST_FILE, StreamManifest, data_file, has_backup, is_file_name, read_json};
use super::{Warning, installation};
use crate::store::inspect_error;

/// What a backup must have besides its messages.
#[derive(Clone, Debug)]
pub enum Expected {
    /// Nothing, because the configuration comes from elsewhere.
    Messages,
    Config,
    /// What the manifest of an installation lists.
    Listed(installation::Stream),
}

/// The result of [`check`].
#[derive(Debug)]
pub struct Checked {
    pub format: BackupFormat,
    /// The saved configuration; null if there is none.
    pub config: Value,
    pub contents: Contents,
    /// How many of the messages that it lacks are known to have been erased.
    pub erased: u64,
    /// Files that are missing, or differ from a manifest.
    pub(super) of_manifests: Vec<Finding>,
    pub(super) of_data: Vec<Finding>,
    pub(super) of_config: Option<Finding>,
    /// Whether the manifest of its installation has other figures.
    is_of_another_run: bool,
}

/// Reads a whole backup, and shows its items to `observe`.
///
/// # Errors
/// There is no backup, or it cannot be opened. What is wrong with one is in the result.
pub fn check(path: &Path, expected: &Expected, observe: &mut dyn FnMut(BackupItem)) -> Result<Checked, CommandError> {
    let mut checked = Checked {
        format: BackupFormat::V2,
        config: Value::Null,
        contents: Contents::default(),
        erased: StreamManifest::erased_in(path),
        of_manifests: compare_with_manifest(path),
        of_data: Vec::new(),
        of_config: None,
        is_of_another_run: false,
    };
    let data = data_file(path);
    let is_listed = matches!(expected, Expected::Listed(_));
    if (is_listed || has_backup(path)) && data.try_exists().is_ok_and(|exists| !exists) {
        if checked.of_manifests.is_empty() {
            checked.of_manifests.push(fault(&data, "it is missing"));
        }
        return Ok(checked);
    }
    let examined = Backup::read(Arc::new(RealDisk), path).and_then(|backup| {
        checked.format = backup.format();
        checked.config = backup.config().unwrap_or_default();
        examine(&backup, observe)
    });
    match examined {
        Ok((contents, findings)) => {
            checked.contents = contents;
            checked.of_data = findings;
        }
        Err(error) => checked.of_data.push(unreadable(path, error)?),
    }
    if let Expected::Listed(listed) = expected {
        let Contents { found, consumers, .. } = &checked.contents;
        checked.is_of_another_run = (listed.messages, listed.last_seq, listed.consumers)
            != (found.msgs, found.last_seq, consumers.len() as u64);
    }
    checked.of_config = checked.read_config(&data.with_file_name(HEAD_FILE), expected);
    Ok(checked)
}

impl Checked {
    /// Fails unless the backup can be restored.
    pub fn restorable(self) -> Result<Self, CommandError> {
        let mut others = self.of_data.iter().chain(&self.of_config).filter(|it| it.kind == FindingKind::Backup);
        let (kind, found) = match (self.of_manifests.first(), others.next()) {
            (Some(found), _) => (CommandErrorKind::Findings, found),
            (None, Some(found)) => (CommandErrorKind::Failed, found),
            (None, None) => return Ok(self),
        };
        Err(CommandError::message(kind, format!("{}: {}", found.file, found.message)).hint(&found.next))
    }

    /// Describes what a restored stream would lack.
    pub fn warnings(&self) -> Vec<Warning> {
        let damage = self.of_data.iter().find(|found| found.severity == Severity::Error);
        let damage = damage.map(|found| format!("the saved file {} is damaged: {}", found.file, found.message));
        let mixed = self.is_of_another_run.then(|| {
            "it is from another run than the manifest, so messages that moved between streams can be missing".to_owned()
        });
        let salvaged = Salvaged::of_state(&self.contents.state).warning();
        let losses = damage.into_iter().chain(mixed).map(Warning::incomplete);
        losses.chain(salvaged).chain(absence_warning(&self.config, &self.contents, self.erased)).collect()
    }

    /// Returns the figures of a backup that can be restored.
    pub fn summary(&self) -> BackupSummary {
        BackupSummary {
            format: self.format,
            stream: self.config["name"].as_str().map(str::to_owned),
            messages: self.contents.found.msgs,
            first_seq: self.contents.found.first_seq,
            last_seq: self.contents.found.last_seq,
            consumers: self.contents.consumers.keys().cloned().collect(),
            is_complete: true,
        }
    }

    /// Prefers the configuration in the head to that in the data, and returns what is wrong with it.
    fn read_config(&mut self, head: &Path, expected: &Expected) -> Option<Finding> {
        match read_json::<Value>(head) {
            Ok(Some(saved)) if saved["config"].is_object() => self.config = saved["config"].clone(),
            Ok(_) => {}
            Err(error) => return Some(fault(head, format!("it is not valid: {error}"))),
        }
        let name = &self.config["name"];
        match expected {
            Expected::Messages => None,
            _ if !name.is_string() => Some(
                fault(head, "the stream's configuration is unknown")
                    .next("name a file with the configuration with 'backup restore --config'"),
            ),
            Expected::Listed(installation::Stream { name: wanted, .. }) if name != wanted.as_str() => {
                Some(fault(head, format!("it describes the stream {name} instead of {wanted:?}")))
            }
            Expected::Config | Expected::Listed(_) => None,
        }
    }
}

/// What the store lacked from which a backup was made. It is in the state at the head of the backup, where servers ignore it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Salvaged {
    lost: Runs,
    /// Whether the store had damage, which may have taken other messages too.
    is_damaged: bool,
}

impl Salvaged {
    const FIELD: &str = "nats_rs_salvaged";

    pub(super) fn of(shortfall: &Shortfall) -> Self {
        Self { lost: shortfall.lost.union(&shortfall.recorded), is_damaged: shortfall.has_damage() }
    }

    /// The caller reads the backup next, and reports what prevents that.
    pub(super) fn of_backup(backup: &Backup) -> Self {
        if backup.format() == BackupFormat::V1 {
            return Self::default();
        }
        let mut state = Value::Null;
        let _ = backup.items(&mut |item| {
            if let BackupItem::State(json) = item {
                state = serde_json::from_slice(&json).unwrap_or_default();
            }
            Ok(std::ops::ControlFlow::Break(()))
        });
        Self::of_state(&state)
    }

    /// Adds what damage has taken from the backup itself.
    pub(super) fn add_damage(&mut self, damage: &store_backup::BackupDamage) {
        self.lost = self.lost.union(&damage.seqs.ranges().collect());
        self.is_damaged |= *damage != store_backup::BackupDamage::default();
    }

    fn of_state(state: &Value) -> Self {
        Self::deserialize(&state[Self::FIELD]).unwrap_or_default()
    }

    pub(super) fn add_to(&self, state: &mut Value) {
        if *self != Self::default() {
            state[Self::FIELD] = serde_json::json!(self);
        }
    }

    pub(super) fn warning(&self) -> Option<Warning> {
        let lack = match (self.lost.is_empty(), self.is_damaged) {
            (true, false) => return None,
            (true, true) => "may lack messages".to_owned(),
            (false, _) => format!("lacks {}", messages_text(&self.lost.to_vec())),
        };
        Some(Warning::incomplete(format!("it was made from a damaged store, and {lack}")))
    }
}

/// Whether a backup can lack the last message of a subject, although the stream had one all the time.
///
/// nats-server 2.15 and nats-rs before 0.5.0 read the live stream up to its last sequence at the start. If a key is updated
/// before they reach it, they send neither the old value nor the new one.
pub fn may_lack_keys(config: &Value, contents: &Contents) -> bool {
    let config = StreamConfig::deserialize(config).ok();
    let replaces = config.is_none_or(|config| config.msgs_per_subject_max().is_some() || config.allow_rollup_hdrs);
    replaces && contents.absent() > 0 && Sourcing::of_state(&contents.state).is_none()
}

/// Describes the messages that a backup lists but lacks, unless they have only expired or were consumed meanwhile.
pub fn absence_warning(config: &Value, contents: &Contents, erased: u64) -> Option<Warning> {
    let messages = counted(contents.absent(), "message");
    if may_lack_keys(config, contents) {
        return Some(Warning::incomplete(format!(
            "{messages} left the stream during the backup, so keys or objects that were updated meanwhile can be missing"
        )));
    }
    let is_of_one_moment = Sourcing::of_state(&contents.state).is_some();
    if !is_of_one_moment || contents.absent() == 0 {
        return None;
    }
    if contents.absent() <= erased {
        return Some(Warning::remark(format!("the backup lacks {messages}, erased during the backup")));
    }
    Some(Warning::incomplete(format!("the backup lacks {messages}, damaged on the server or erased during the backup")))
}

pub(super) fn fault(file: &Path, message: impl Into<String>) -> Finding {
    let place = FindingPlace { account: "", stream: "", consumer: None, file: file.display().to_string() };
    Finding::new(Severity::Error, FindingKind::Backup, &place, message).next("create a new backup, or use another copy")
}

fn compare_with_manifest(backup: &Path) -> Vec<Finding> {
    let manifest = backup.join(MANIFEST_FILE);
    let if_intended = format!("if the change was intended, remove {}", manifest.display());
    let files = match StreamManifest::read(backup) {
        Ok(read) => read.unwrap_or_default().files,
        Err(error) => return vec![fault(&manifest, format!("it is not valid: {error}")).next(if_intended)],
    };
    let mut findings = Vec::new();
    for listed in files {
        if !is_file_name(&listed.file) {
            findings.push(fault(&manifest, format!("{:?} is not a file of the backup", listed.file)));
            continue;
        }
        let path = backup.join(listed.file);
        match File::open(&path).and_then(|mut file| sha256_of(&mut file)) {
            Ok(sha256) if sha256 == listed.sha256 => {}
            Ok(_) => findings.push(fault(&path, "it differs from what was backed up").next(&if_intended)),
            Err(error) if error.kind() == ErrorKind::NotFound => findings.push(fault(&path, "it is missing")),
            Err(error) => findings.push(fault(&path, format!("it cannot be read: {error}"))),
        }
    }
    findings
}

/// A backup that can't be read because of what is in it is a finding; a file that isn't there is none.
fn unreadable(path: &Path, error: InspectError) -> Result<Finding, CommandError> {
    let is_content = match &error {
        InspectError::Backup { source, .. } => {
            matches!(source.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof)
        }
        InspectError::Format { .. } | InspectError::Json { .. } => true,
        InspectError::NotAStore { .. }
        | InspectError::NotFound { .. }
        | InspectError::Ambiguous { .. }
        | InspectError::Key { .. }
        | InspectError::Changed { .. }
        | InspectError::Layout(_)
        | InspectError::Refused { .. }
        | InspectError::Disk(_) => false,
    };
    if !is_content {
        return Err(inspect_error(error));
    }
    let source = error.source().map_or_else(|| error.to_string(), ToString::to_string);
    Ok(fault(path, source).effect("servers reject the whole backup"))
}
