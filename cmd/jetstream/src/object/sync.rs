//! `nats-rs object sync`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};

use client::{NewObject, ObjectStore, has_content};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::object_store::ObjectInfo;

use super::put_many::put_many;

/// How deep folders may lie in each other.
const DEPTH_MAX: usize = 64;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Directory to store; objects are named after the paths in it
    directory: PathBuf,
    /// Name of the store
    bucket: String,
    /// Delete objects that do not exist in the directory
    #[arg(long, visible_alias = "delete")]
    prune: bool,
    #[command(flatten)]
    guard: Guard,
}

/// What a directory has, by the names of objects.
#[derive(Debug, Default)]
struct Files {
    regular: BTreeMap<String, PathBuf>,
    /// Links, pipes and devices.
    skipped: BTreeSet<String>,
}

impl Files {
    /// Whether a name is known not to exist. A link can stand for a file, or for a directory with any files.
    fn lacks(&self, name: &str) -> bool {
        let mut paths = Path::new(name).ancestors().filter_map(Path::to_str);
        !self.regular.contains_key(name) && !paths.any(|path| self.skipped.contains(path))
    }
}

/// What is to be done.
#[derive(Debug, Default)]
struct Plan {
    added: Vec<String>,
    changed: Vec<String>,
    deleted: Vec<ObjectInfo>,
    unchanged: u64,
}

/// Stores files that are missing or differ by size or digest.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut files = Files::default();
    collect(&args.directory, "", 0, &mut files)?;
    for name in &files.skipped {
        incomplete::warn(&format!("skipped {name}, which is a link or a special file"));
    }
    let jetstream = invocation.jetstream().await?;
    let store = ObjectStore::open(&jetstream, &args.bucket).await?;
    let mut plan = plan(&files, &store.list().await?, args.prune)?;
    let added = plan.added.len();
    let changed = plan.changed.len();
    let deleted = plan.deleted.len();
    let what = format!("add {added}, replace {changed} and delete {deleted} objects of the store {}", args.bucket);
    let is_harmless = changed == 0 && deleted == 0 && !args.guard.is_dry();
    if is_harmless || args.guard.allows(invocation, &format!("Confirm: {what}?")).await? {
        let progress = |done| format!("the sync has changed {}; another sync continues", counted(done, "object"));
        let mut wanted = Vec::new();
        for name in plan.added.iter().chain(&plan.changed) {
            let Some(path) = files.regular.remove(name) else { continue };
            wanted.push((path, NewObject { name: name.clone(), ..NewObject::default() }));
        }
        let (stored, ended) = put_many(&store, &wanted, invocation).await;
        ended.map_err(|error| error.hint(progress(stored)))?;
        for info in std::mem::take(&mut plan.deleted) {
            match store.delete_version(&info).await {
                Ok(()) => plan.deleted.push(info),
                Err(client::Error::ObjectChanged { object }) => {
                    invocation.remark(&format!("kept {object}, which was replaced meanwhile"))
                }
                Err(error) => {
                    let error = CommandError::from(error).at(&format!("the object {}", info.name));
                    return Err(error.hint(progress(stored + plan.deleted.len() as u64)));
                }
            }
        }
    }
    let deleted: Vec<String> = plan.deleted.into_iter().map(|info| info.name).collect();
    let done =
        format!("added {added}, replaced {changed} and deleted {} objects of the store {}", deleted.len(), args.bucket);
    let change_report = ChangeReport::new("sync", args.guard.is_dry(), done)
        .with("bucket", args.bucket.clone())
        .with("added", plan.added)
        .with("changed", plan.changed)
        .with("deleted", deleted)
        .with("skipped", Vec::from_iter(files.skipped))
        .with("unchanged", plan.unchanged);
    Ok(invocation.output.show(&change_report)?)
}

fn plan(files: &Files, objects: &[ObjectInfo], is_pruning: bool) -> Result<Plan, CommandError> {
    let mut plan = Plan::default();
    let by_name: BTreeMap<_, _> = objects.iter().map(|info| (&info.name, info)).collect();
    for (name, path) in &files.regular {
        match by_name.get(name) {
            None => plan.added.push(name.clone()),
            Some(info) if is_same(info, path)? => plan.unchanged += 1,
            Some(_) => plan.changed.push(name.clone()),
        }
    }
    if is_pruning {
        plan.deleted = objects.iter().filter(|info| files.lacks(&info.name)).cloned().collect();
    }
    Ok(plan)
}

fn is_same(info: &ObjectInfo, path: &Path) -> Result<bool, CommandError> {
    if std::fs::metadata(path).map_err(|error| CommandError::unreadable(path, &error))?.len() != info.size {
        return Ok(false);
    }
    File::open(path).and_then(|file| has_content(file, info)).map_err(|error| CommandError::unreadable(path, &error))
}

/// The files below a directory by their names as objects.
fn collect(folder: &Path, prefix: &str, depth: usize, files: &mut Files) -> Result<(), CommandError> {
    if depth > DEPTH_MAX {
        return Err(CommandError::message(
            CommandErrorKind::Failed,
            format!("{} is nested too deeply", folder.display()),
        ));
    }
    for entry in std::fs::read_dir(folder).map_err(|error| CommandError::unreadable(folder, &error))? {
        let entry = entry?;
        let name = entry.file_name();
        let Some(name) = name.to_str() else {
            let text = format!("{} has a name that is not UTF-8", entry.path().display());
            return Err(CommandError::message(CommandErrorKind::Failed, text));
        };
        let kind = entry.file_type()?;
        if kind.is_dir() {
            collect(&entry.path(), &format!("{prefix}{name}/"), depth + 1, files)?;
        } else if kind.is_file() {
            files.regular.insert(format!("{prefix}{name}"), entry.path());
        } else {
            files.skipped.insert(format!("{prefix}{name}"));
        }
    }
    Ok(())
}
