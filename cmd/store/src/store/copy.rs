//! `nats-rs store snapshot`: a copy of a store, with a manifest of hashes.

use std::path::PathBuf;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::quantity;
use disk::{Disk, RealDisk};
use serde::Serialize;
use store_inspect::digest::sha256_text;

use super::place::{StoreArgs, inspect_error, now};

const MANIFEST: &str = "nats-rs-manifest.json";
const FILE_LEN_MAX: u64 = 1 << 34;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    store: StoreArgs,
    /// Destination directory; must be empty or not exist
    target: PathBuf,
}

/// What is in a copy.
#[derive(Debug, Serialize)]
struct Manifest {
    schema_version: u32,
    source: String,
    created: String,
    files: Vec<FileRow>,
    bytes: u64,
    /// Whether a server had the store open: then files may not fit each other.
    in_use: bool,
    /// The files that could not be read, or only in part, each with the reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unreadable: Vec<String>,
}

#[derive(Debug, Serialize)]
struct FileRow {
    file: String,
    bytes: u64,
    sha256: String,
}

/// Copies the whole store.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.find()?.into_view_of(&[], invocation);
    let target = std::path::absolute(&args.target)?;
    let is_taken = RealDisk.list(&target).is_ok_and(|entries| !entries.is_empty());
    if is_taken || target.starts_with(&place.root.store_dir) {
        let message = format!("{} is not empty, or is inside the store", target.display());
        return Err(CommandError::message(CommandErrorKind::Refused, message));
    }
    let mut files = place.root.files_below(&place.root.jetstream).map_err(inspect_error)?;
    files.extend(place.root.files_of_streams_beside().map_err(inspect_error)?);
    // Without its log and the cluster metadata, the copy of a replica would lack its latest changes.
    for part in store::CLUSTER_DIRECTORIES {
        files.extend(place.root.files_below(&place.root.resolve(part)).map_err(inspect_error)?);
    }
    for path in ["level", "inventory"].map(|name| place.root.own_dir().join(name)) {
        files.extend(RealDisk.metadata(&path).ok().map(|found| (path, found.len)));
    }
    let progress = invocation.progress(true);
    let bar = progress.byte_bar("copy", files.iter().map(|(_, len)| len).sum());
    let mut manifest = Manifest {
        schema_version: 1,
        source: place.root.store_dir.display().to_string(),
        created: now().to_string(),
        files: Vec::new(),
        bytes: 0,
        in_use: place.is_in_use(),
        unreadable: Vec::new(),
    };
    let failed = |error: disk::Error| CommandError::new(CommandErrorKind::Failed, error);
    for (path, _) in files {
        let file = place.root.relative(&path);
        let bytes = match place.root.disk.read(&path, FILE_LEN_MAX) {
            Ok(bytes) => bytes,
            // A server at work may have removed it meanwhile.
            Err(error) if error.is_not_found() && manifest.in_use => continue,
            Err(error) => {
                manifest.unreadable.push(error.to_string());
                let Ok(readable) = place.root.disk.read_past_damage(&path, FILE_LEN_MAX) else { continue };
                readable
            }
        };
        let copy = target.join(&file);
        RealDisk.create_dir_all(copy.parent().unwrap_or(&target)).map_err(failed)?;
        RealDisk.replace(&copy, &bytes).map_err(failed)?;
        bar.inc(bytes.len() as u64);
        manifest.bytes += bytes.len() as u64;
        manifest.files.push(FileRow { file, bytes: bytes.len() as u64, sha256: sha256_text(&bytes) });
    }
    progress.clear();
    let text =
        serde_json::to_vec_pretty(&manifest).map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
    // The manifest says that the copy is complete.
    disk::sync_tree(&RealDisk, &target, 0).map_err(failed)?;
    RealDisk.replace(&target.join(MANIFEST), &text).map_err(failed)?;
    disk::sync_path(&RealDisk, &target).map_err(failed)?;
    invocation.output.show(&manifest)?;
    if manifest.unreadable.is_empty() {
        return Ok(());
    }
    let message = format!("the copy is not complete: {}", manifest.unreadable.join("; "));
    Err(CommandError::message(CommandErrorKind::Findings, message)
        .hint("it has all that could be read; keep the store"))
}

impl View for Manifest {
    fn view(&self) -> Vec<Block> {
        let files = quantity::counted(self.files.len() as u64, "file");
        let note = if self.in_use { " A server was using it: check the copy with 'store verify'." } else { "" };
        vec![Block::sentence(format!("{files}, {} copied.{note}", quantity::bytes(self.bytes)))]
    }
}
