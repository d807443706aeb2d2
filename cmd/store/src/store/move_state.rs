//! `nats-rs store move-state`: moves the directory `nats-rs` into a volume at `store_dir/jetstream`.

use std::os::unix::fs::{MetadataExt, lchown};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use disk::{Operation, RealDisk};
use serde::Serialize;
use store::{Layout, LayoutError};
use store_inspect::InspectError;
use store_inspect::layout::StoreRoot;

use super::changing::StoppedArgs;
use super::in_use;
use super::place::inspect_error;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The server's store_dir
    dir: PathBuf,
    #[command(flatten)]
    stopped: StoppedArgs,
}

#[derive(Debug, Serialize)]
struct Moved {
    /// Where the state is now.
    state_dir: String,
    /// False if it was there already.
    moved: bool,
}

/// Moves the state, or finishes a move that was interrupted.
pub(super) fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let is_stopped = args.stopped.server_stopped;
    let (paths, _held) = match StoreRoot::find(Arc::new(RealDisk), &std::path::absolute(&args.dir)?) {
        // A success would invite the user to replace the container that has the state.
        Ok((root, _)) if !root.own_dir().try_exists()? => {
            let text = format!("the state of nats-rs cannot be seen from {}", args.dir.display());
            let hint = "run this where both 'nats-rs' and 'jetstream' of the server's store_dir are visible; keep its container until then";
            return Err(CommandError::message(CommandErrorKind::Refused, text).hint(hint));
        }
        Ok((root, _)) if matches!(root.layout, Layout::Inside(_)) => {
            let state_dir = root.own_dir().display().to_string();
            return Ok(invocation.output.show(&Moved { state_dir, moved: false })?);
        }
        Ok((root, _)) => (root.paths(), in_use::hold(&root, is_stopped, |line| invocation.remark(line))?),
        Err(InspectError::Layout(LayoutError::Moving(paths))) => {
            let held = in_use::lock(&StoreRoot::new(Arc::new(RealDisk), (*paths).clone()), is_stopped)?;
            (*paths, held)
        }
        Err(error) => return Err(inspect_error(error)),
    };
    let adapt = |copy: &Path| {
        keep_owner(&paths.own_dir(), copy).map_err(|error| disk::Error::new(Operation::Write, copy, error))
    };
    store::move_state(&RealDisk, &paths, adapt).map_err(|error| {
        CommandError::new(CommandErrorKind::Failed, error).hint("remove the cause, and repeat the command")
    })?;
    let state_dir = paths.inside().own_dir().display().to_string();
    Ok(invocation.output.show(&Moved { state_dir, moved: true })?)
}

/// Gives a copy that root has made, and the directory around it, to the owner of the original. The server could not read it otherwise.
fn keep_owner(original: &Path, copy: &Path) -> io::Result<()> {
    let owner = original.metadata()?;
    if owner.uid() == 0 || copy.metadata()?.uid() != 0 {
        return Ok(());
    }
    let give = |path: &Path| lchown(path, Some(owner.uid()), Some(owner.gid()));
    if let Some(parent) = copy.parent()
        && parent.metadata()?.uid() == 0
    {
        give(parent)?;
    }
    let mut paths = vec![copy.to_owned()];
    while let Some(path) = paths.pop() {
        give(&path)?;
        if path.is_dir() {
            for entry in fs::read_dir(&path)? {
                paths.push(entry?.path());
            }
        }
    }
    Ok(())
}

impl View for Moved {
    fn view(&self) -> Vec<Block> {
        let dir = &self.state_dir;
        let text =
            if self.moved { format!("Moved the state to {dir}.") } else { format!("The state is in {dir} already.") };
        vec![Block::sentence(text)]
    }
}
