//! The guard: a file that keeps a clustered nats-server from starting on the store of a nats-rs cluster.
//!
//! nats-server would find none of its own metadata there, begin a new cluster, and delete every stream as an orphan 30 s later.
//! It keeps that metadata in `jetstream/SYSTEM_ACCOUNT/_js_/_meta_/`, and exits if it cannot create this directory. So the guard
//! is a regular file in the place of `jetstream/SYSTEM_ACCOUNT`.
//!
//! Earlier versions of nats-rs must still work on the store. They skip files among the accounts, but their server takes any
//! `_meta_` for the store of a nats-server, and their offline commands fail on a file `_js_`. That second place is therefore
//! used only if the system account has streams from a time when it was an ordinary one, or if its directory has our state.
//!
//! The error of nats-server says only "not a directory", so the file itself has the explanation.

use std::path::{Path, PathBuf};

use super::labels::SET_ASIDE;
use super::{StoreDirectory, check_name};
use crate::error::Result;
use crate::meta_pair::create_dir_durably;

/// The directory of an account in which nats-server has its Raft groups.
const GROUPS: &str = "_js_";

/// What identifies a guard. It must not change.
const FIRST_LINE: &str = "This store belongs to a cluster of nats-rs servers.\n";
const EXPLANATION: &str = "\
This file keeps nats-server from starting. It cannot read the cluster's metadata, and would delete all streams.
To move streams to nats-server, back them up with 'nats-rs backup create' and restore them there.
";
const FILE_LEN_MAX: u64 = 4096;

impl StoreDirectory {
    /// Places the guard for this system account, and removes that of any other. Durable on return.
    ///
    /// Files in its place move to `nats-rs/set-aside`.
    ///
    /// # Errors
    /// The name is invalid, or the disk fails.
    pub fn place_guard(&self, system_account: &str) -> Result<()> {
        check_name(system_account)?;
        let account = self.account_dir(system_account);
        let guards = self.guards()?;
        let has_streams = !guards.contains(&account) && !self.list(&self.streams_dir(system_account))?.is_empty();
        let has_own = self.paths.hosts_own(&*self.disk, system_account)?;
        let path = if has_streams || has_own { account.join(GROUPS) } else { account };
        if !guards.contains(&path) {
            create_dir_durably(&*self.disk, &self.paths.jetstream)?;
            self.clear_for_guard(&path)?;
            self.disk.replace(&path, [FIRST_LINE, EXPLANATION].concat().as_bytes())?;
        }
        guards.iter().filter(|other| **other != path).try_for_each(|other| self.remove_guard(other))
    }

    /// Removes the guard, if there is one. Durable on return.
    pub fn lift_guard(&self) -> Result<()> {
        self.guards()?.iter().try_for_each(|guard| self.remove_guard(guard))
    }

    /// Returns the files that are guards: one at most, except after a crash during a change of the system account.
    pub fn guards(&self) -> Result<Vec<PathBuf>> {
        let dir = &self.paths.jetstream;
        let entries = if self.disk.exists(dir)? { self.disk.list(dir)? } else { Vec::new() };
        let places = entries.iter().map(|entry| dir.join(&entry.name)).flat_map(|path| [path.join(GROUPS), path]);
        let is_guard = |path: &PathBuf| {
            self.disk.metadata(path).is_ok_and(|found| !found.is_dir)
                && self.disk.read(path, FILE_LEN_MAX).is_ok_and(|text| text.starts_with(FIRST_LINE.as_bytes()))
        };
        Ok(places.filter(is_guard).collect())
    }

    fn remove_guard(&self, guard: &Path) -> Result<()> {
        self.disk.remove_file(guard)?;
        Ok(self.disk.sync_dir(guard.parent().unwrap_or(guard))?)
    }

    /// Frees the name of a directory. After a take-over it has nothing but the empty directory of nats-server's groups.
    fn clear_for_guard(&self, path: &Path) -> Result<()> {
        if !self.disk.metadata(path).is_ok_and(|found| found.is_dir) {
            return Ok(());
        }
        // Neither call removes a directory that has contents.
        let _ = self.disk.remove_dir(&path.join(GROUPS));
        if self.disk.remove_dir(path).is_ok() {
            return Ok(());
        }
        let aside = self.paths.kept_dir(SET_ASIDE);
        let mut number = 1_u64;
        while self.disk.exists(&aside.join(format!("system-account-{number}")))? {
            number += 1;
        }
        create_dir_durably(&*self.disk, &aside)?;
        self.disk.move_tree(path, &aside.join(format!("system-account-{number}")))?;
        Ok(self.disk.sync_dir(&aside)?)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use disk::{Disk, RealDisk};

    use super::*;

    #[test]
    fn the_guard_takes_the_place_of_the_system_account_and_deletes_no_file() {
        let root = tempfile::tempdir().unwrap();
        let (directory, at) = (StoreDirectory::new(Arc::new(RealDisk), root.path(), None), |it| root.path().join(it));
        for dir in ["jetstream/SYS/_js_", "jetstream/LEFT/_js_/S-R3F-x", "jetstream/USED/streams/S"] {
            RealDisk.create_dir_all(&at(dir)).unwrap();
        }
        RealDisk.replace(&at("jetstream/LEFT/_js_/S-R3F-x/tav.idx"), b"vote").unwrap();
        for (account, guard) in [
            ("SYS", "jetstream/SYS"),
            ("SYS", "jetstream/SYS"),
            ("LEFT", "jetstream/LEFT"),
            ("USED", "jetstream/USED/_js_"),
        ] {
            directory.place_guard(account).unwrap();
            assert_eq!(directory.guards().unwrap(), [at(guard)]);
            assert!(RealDisk.create_dir_all(&at("jetstream").join(account).join("_js_/_meta_")).is_err());
            assert_eq!(directory.accounts().unwrap(), ["USED"]);
        }
        assert!(at("nats-rs/set-aside/system-account-1/_js_/S-R3F-x/tav.idx").exists());
        directory.lift_guard().unwrap();
        assert!(directory.guards().unwrap().is_empty() && at("jetstream/USED/streams/S").exists());
    }
}
