//! Moving the whole contents of a store directory out of the way, for a server that joins its cluster as a new one.
//!
//! That takes many renames, and a server must never run on a part of its old files. So the target directory is created
//! first, under a name that marks the move as unfinished, and every start completes such a move before it reads a file.

use std::path::{Path, PathBuf};

use store_scan::store_paths::{HOST_ACCOUNT, JETSTREAM_DIR, Layout, OWN_DIR};

use super::StoreDirectory;
use super::labels::SET_ASIDE;
use crate::StorePaths;
use crate::error::Result;
use crate::meta_pair::create_dir_durably;

const UNFINISHED: &str = "unfinished";

/// Our own files that belong to the directory, and not to the server that has used it.
const STAYING: [&str; 6] =
    ["lock", store_scan::store_paths::SPARE, "level", ".levels", SET_ASIDE, super::deleted::DELETED];

impl StoreDirectory {
    /// Makes the next [`StoreDirectory::finish_fresh_start`] move everything. Durable on return.
    pub fn request_fresh_start(&self) -> Result<()> {
        create_dir_durably(&*self.disk, &self.paths.kept_dir(SET_ASIDE).join(UNFINISHED))
    }

    /// Moves all streams and the server's identity to `nats-rs/set-aside/N`, if that was requested. Returns that directory,
    /// which is a store directory itself. Durable on return.
    ///
    /// # Errors
    /// The disk fails. The next call continues.
    pub fn finish_fresh_start(&self) -> Result<Option<PathBuf>> {
        for aside in self.paths.kept_dirs(&*self.disk, SET_ASIDE)? {
            let target = aside.join(UNFINISHED);
            if !self.disk.exists(&target)? {
                continue;
            }
            self.move_contents(&StorePaths::beside(&target))?;
            let mut number = 1_u64;
            while self.disk.exists(&aside.join(number.to_string()))? {
                number += 1;
            }
            let place = aside.join(number.to_string());
            self.disk.rename(&target, &place)?;
            self.disk.sync_dir(&aside)?;
            return Ok(Some(place));
        }
        Ok(None)
    }

    fn move_contents(&self, target: &StorePaths) -> Result<()> {
        let own_dir = self.paths.own_dir();
        let mut parts = Vec::new();
        for account in self.list(&self.paths.jetstream)? {
            parts.extend(self.paths.parts_of_account(&*self.disk, &account)?);
        }
        let own = self.disk.list(&own_dir)?.into_iter().filter(|entry| !STAYING.contains(&entry.name.as_str()));
        parts.extend(own.map(|entry| own_dir.join(entry.name)));
        // A killed process may have left moves without a sync, and this comes before `sync_names`.
        let host = Path::new(JETSTREAM_DIR).join(HOST_ACCOUNT);
        let mut dirs = vec![Path::new(JETSTREAM_DIR), Path::new(OWN_DIR)];
        if self.paths.hosts_own(&*self.disk, HOST_ACCOUNT)? {
            dirs.push(&host);
        }
        for dir in &dirs {
            create_dir_durably(&*self.disk, &self.paths.resolve(dir))?;
            self.disk.create_dir_all(&target.resolve(dir))?;
            disk::sync_path(&*self.disk, &target.resolve(dir))?;
        }
        for from in parts {
            let to = target.resolve(self.paths.name_of(&from).expect("it is in the store"));
            // A move between file systems has arrived whole, and a crash has left some of the original.
            if self.paths.layout == Layout::Apart && from.starts_with(&own_dir) && self.disk.exists(&to)? {
                self.disk.remove_any(&from)?;
            } else {
                self.disk.move_tree(&from, &to)?;
            }
        }
        for dir in &dirs {
            self.disk.sync_dir(&target.resolve(dir))?;
            self.disk.sync_dir(&self.paths.resolve(dir))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use disk::{CrashOutcome, SimDisk};

    use super::*;

    #[test]
    fn a_fresh_start_moves_everything_to_one_place_on_the_volume_after_a_crash_at_any_step() {
        let beside = StorePaths::beside(Path::new("/data"));
        let layouts = [
            (beside.inside(), "/data/jetstream/$G/nats-rs/set-aside/1"),
            (StorePaths { layout: Layout::Apart, ..beside.clone() }, "/data/jetstream/$G/nats-rs.kept/set-aside/1"),
            (beside, "/data/nats-rs/set-aside/1"),
        ];
        for ((paths, place), steps) in layouts.iter().flat_map(|layout| (0..60).map(move |steps| (layout, steps))) {
            let open = |disk: &SimDisk| StoreDirectory::of(Arc::new(disk.clone()), paths.clone(), None);
            let disk = SimDisk::new(0);
            for account in ["$G", "A"] {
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
            assert_eq!(places, [Path::new(place); 2], "after {steps} steps");
            assert!(directory.at(Path::new(place)).is_adopting().unwrap(), "after {steps} steps");

            directory.create_stream("A", "LATER", b"{}").unwrap();
            assert_eq!(directory.set_aside("A", "LATER").unwrap(), Path::new(place));
        }
    }
}
