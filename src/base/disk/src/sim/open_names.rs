//! [`OpenNames`]: a removed file keeps a hidden name until it is closed, as on NFS and FUSE.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

use super::names::NameChange;
use super::state::State;
use crate::error::{Error, Operation, Result};

#[derive(Debug, Default)]
pub(super) struct OpenNames {
    pub(super) is_on: bool,
    /// The number of handles of each open file.
    handles: BTreeMap<u64, usize>,
    /// The files that have a hidden name.
    hidden: BTreeSet<u64>,
}

fn hidden_name(inode: u64) -> String {
    format!(".nfs{inode}")
}

impl State {
    pub(super) fn add_handle(&mut self, inode: u64) {
        *self.open_names.handles.entry(inode).or_default() += 1;
    }

    pub(super) fn drop_handle(&mut self, inode: u64) {
        let OpenNames { handles, hidden, .. } = &mut self.open_names;
        let others = handles.remove(&inode).unwrap_or(1) - 1;
        if others > 0 {
            handles.insert(inode, others);
        } else if hidden.remove(&inode) && !self.crashed {
            let name = hidden_name(inode);
            for (path, _) in self.files().into_iter().filter(|(path, _)| path.ends_with(&name)) {
                self.change_names(NameChange::Remove(path));
            }
        }
    }

    /// Removes a name of a file, or hides it.
    pub(super) fn unlink(&mut self, path: &Path, inode: u64) -> Result<()> {
        if !self.open_names.is_on || !self.open_names.handles.contains_key(&inode) {
            self.change_names(NameChange::Remove(path.to_owned()));
            return Ok(());
        }
        let hidden = path.with_file_name(hidden_name(inode));
        if hidden == path {
            return Err(Error::new(Operation::Remove, path, ErrorKind::ResourceBusy.into()));
        }
        self.open_names.hidden.insert(inode);
        self.change_names(NameChange::Rename { from: path.to_owned(), to: hidden });
        Ok(())
    }
}
