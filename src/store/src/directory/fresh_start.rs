//! Moving the whole contents of a store directory out of the way, for a server that joins its cluster as a new one.
//!
//! That takes many renames, and a server must never run on a part of its old files. So the target directory is created
//! first, under a name that marks the move as unfinished, and every start completes such a move before it reads a file.

use std::path::PathBuf;

use super::labels::SET_ASIDE;
use super::{JETSTREAM, OWN, StoreDirectory};
use crate::error::Result;
use crate::meta_pair::create_dir_durably;

const UNFINISHED: &str = "unfinished";

/// Our own files that belong to the directory, and not to the server that has used it.
const STAYING: [&str; 5] = ["lock", "level", ".levels", "set-aside", super::deleted::DELETED];

impl StoreDirectory {
    /// Makes the next [`StoreDirectory::finish_fresh_start`] move everything. Durable on return.
    pub fn request_fresh_start(&self) -> Result<()> {
        create_dir_durably(&*self.disk, &self.root.join(SET_ASIDE).join(UNFINISHED))
    }

    /// Moves all streams and the server's identity to `nats-rs/set-aside/N`, if that was requested. Returns that directory,
    /// which is a store directory itself. Durable on return.
    ///
    /// # Errors
    /// The disk fails. The next call continues.
    pub fn finish_fresh_start(&self) -> Result<Option<PathBuf>> {
        let aside = self.root.join(SET_ASIDE);
        let mut number = 1_u64;
        let target = aside.join(UNFINISHED);
        if !self.disk.exists(&target)? {
            return Ok(None);
        }
        let own = self.disk.list(&self.root.join(OWN))?.into_iter().map(|entry| entry.name);
        let own = own.filter(|name| !STAYING.contains(&name.as_str()));
        for (part, names) in [(JETSTREAM, self.list(&self.root.join(JETSTREAM))?), (OWN, own.collect())] {
            let from = self.root.join(part);
            let to = target.join(part);
            create_dir_durably(&*self.disk, &from)?;
            // A killed process may have left the target without a sync, and this comes before `sync_names`.
            self.disk.create_dir_all(&to)?;
            disk::sync_path(&*self.disk, &to)?;
            for name in names {
                self.disk.move_tree(&from.join(&name), &to.join(&name))?;
            }
            self.disk.sync_dir(&to)?;
            self.disk.sync_dir(&from)?;
        }
        while self.disk.exists(&aside.join(number.to_string()))? {
            number += 1;
        }
        let place = aside.join(number.to_string());
        self.disk.rename(&target, &place)?;
        self.disk.sync_dir(&aside)?;
        Ok(Some(place))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use disk::{CrashOutcome, SimDisk};

    use super::*;

    #[test]
    fn a_fresh_start_moves_everything_to_one_place_after_a_crash_at_any_step() {
        for steps in 0..30 {
            let open = |disk: &SimDisk| StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
            let disk = SimDisk::new(0);
            for account in ["A", "B"] {
                open(&disk).create_stream(account, "S", b"{}").unwrap();
            }
            open(&disk).set_adopting(true).unwrap();
            assert_eq!(open(&disk).finish_fresh_start().unwrap(), None);
            open(&disk).request_fresh_start().unwrap();
            disk.crash_at(disk.changes() + steps);
            let _fails_at_the_crash = open(&disk).finish_fresh_start();
            let directory = open(&disk.after_crash(CrashOutcome::Kept));
            directory.finish_fresh_start().unwrap();
            assert!(
                directory.accounts().unwrap().is_empty() && !directory.is_adopting().unwrap(),
                "after {steps} steps"
            );
            let places: Vec<_> = directory.streams_set_aside().unwrap().into_iter().map(|(dir, ..)| dir).collect();
            assert_eq!(places, [Path::new("/data/nats-rs/set-aside/1"); 2], "after {steps} steps");
        }
    }
}
