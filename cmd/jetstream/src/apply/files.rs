//! Which files the arguments of `apply` and `diff` name.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use cmd_base::error::CommandError;

const EXTENSIONS: [&str; 3] = ["yaml", "yml", "json"];

/// The named files, and those in the named directories.
#[derive(Debug, Default)]
pub(super) struct Files {
    pub(super) paths: Vec<PathBuf>,
    /// A directory that should have had files. A failed checkout or mount looks like that.
    pub(super) empty_directory: Option<PathBuf>,
}

impl Files {
    pub(super) fn find(named: &[PathBuf]) -> Result<Self, CommandError> {
        let mut files = Self::default();
        for path in named {
            if path.as_os_str() == "-" || !path.is_dir() {
                files.paths.push(path.clone());
                continue;
            }
            let count = files.paths.len();
            files.add_directory(path, &mut BTreeSet::new())?;
            if files.paths.len() == count {
                files.empty_directory = Some(path.clone());
            }
        }
        Ok(files)
    }

    /// Subdirectories count too, because `--prune` would otherwise delete what they describe. Hidden entries do not: a volume of
    /// Kubernetes has each file a second time below `..data`.
    fn add_directory(&mut self, directory: &Path, visited: &mut BTreeSet<PathBuf>) -> Result<(), CommandError> {
        let unreadable = |error: io::Error| CommandError::unreadable(directory, &error);
        // Links can form a circle.
        if !visited.insert(directory.canonicalize().map_err(unreadable)?) {
            return Ok(());
        }
        let mut entries = directory.read_dir().and_then(Iterator::collect::<io::Result<Vec<_>>>).map_err(unreadable)?;
        if entries.is_empty() {
            self.empty_directory = Some(directory.to_owned());
        }
        entries.retain(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
        entries.sort_by_key(std::fs::DirEntry::file_name);
        for entry in entries {
            let path = entry.path();
            // A broken link may stand for a directory with files.
            let metadata = path.metadata().map_err(|error| CommandError::unreadable(&path, &error))?;
            let extension = path.extension().unwrap_or_default();
            if metadata.is_dir() {
                self.add_directory(&path, visited)?;
            } else if EXTENSIONS.iter().any(|known| extension.eq_ignore_ascii_case(known)) {
                self.paths.push(path);
            }
        }
        Ok(())
    }
}
