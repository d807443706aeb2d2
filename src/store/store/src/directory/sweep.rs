//! Removes what a crash has left, once, before anything is opened.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use disk::Disk;
use store_scan::meta_files::MetaProblem;
use store_scan::paths::{CONSUMERS, OWN_CONSUMERS};

use super::{REMOVED, RESTORING, STREAMS, StoreDirectory, hidden_name};
use crate::consumer::{FileConsumerStore, REMOVED_CONSUMER};
use crate::error::{Error, Result};
use crate::meta_pair::{MetaPair, is_half_named};

/// What the files begin with that backups come to before they are restored.
const UPLOAD: &str = ".upload-";

/// Whether a directory is that of a stream or consumer which a crash has kept from being made: no file is in it but, at the
/// most, a key and metadata that was never completed.
pub fn is_unmade(disk: &dyn Disk, dir: &Path) -> std::result::Result<bool, disk::Error> {
    let entries = disk.list(dir)?;
    let is_made = |name: &str| name != "meta.key" && !name.ends_with(".tmp") && !is_half_named(name, &entries);
    if entries.iter().any(|entry| !entry.is_dir && is_made(&entry.name)) {
        return Ok(false);
    }
    for entry in entries.iter().filter(|entry| entry.is_dir) {
        if !is_unmade(disk, &dir.join(&entry.name))? {
            return Ok(false);
        }
    }
    Ok(true)
}

impl StoreDirectory {
    /// Where the bytes of a backup are kept until they are restored; `id` is in the file's name.
    pub fn upload_path(&self, id: &str) -> PathBuf {
        self.paths.own_dir().join(format!("{UPLOAD}{id}"))
    }

    /// Finishes removals and undoes restores that a crash has cut: streams under a hidden name, and what is ours in
    /// `.removed/` and `.restoring/`. Streams and consumers that were never made whole are none.
    ///
    /// The directory must not be in use: what is being made or removed looks the same. Returns what went wrong; each
    /// failure leaves one thing as it is.
    pub fn sweep(&self) -> Vec<Error> {
        let mut errors = Vec::new();
        let mut note = |done: Result<()>| errors.extend(done.err());
        note(self.disk.remove_tree(&self.paths.own_dir().join(RESTORING)).map_err(Into::into));
        note(self.remove_uploads());
        match self.list(&self.paths.jetstream) {
            Ok(accounts) => {
                for account in &accounts {
                    self.sweep_account(account, &mut note);
                }
            }
            Err(error) => note(Err(error)),
        }
        // Last, since what was finished above has passed through it.
        note(self.disk.remove_tree(&self.paths.own_dir().join(REMOVED)).map_err(Into::into));
        errors
    }

    fn remove_uploads(&self) -> Result<()> {
        let own = self.paths.own_dir();
        let entries = match self.disk.list(&own) {
            Err(error) if error.is_not_found() => return Ok(()),
            entries => entries?,
        };
        for entry in entries.iter().filter(|entry| !entry.is_dir && entry.name.starts_with(UPLOAD)) {
            self.disk.remove_file(&own.join(&entry.name))?;
        }
        Ok(())
    }

    fn sweep_account(&self, account: &str, note: &mut impl FnMut(Result<()>)) {
        let streams = self.streams_dir(account);
        let names = match self.disk.list_dirs(&streams) {
            Ok(names) => names,
            // The folder of a cluster's group.
            Err(error) if error.is_not_found() => return,
            Err(error) => return note(Err(error.into())),
        };
        for name in &names {
            if name.starts_with('.') {
                note(self.finish_deletion(account, name, &names));
            } else {
                note(self.sweep_stream(account, name));
            }
        }
    }

    /// Removes a stream that has its hidden name already, with what is ours of it.
    fn finish_deletion(&self, account: &str, hidden: &str, streams: &[String]) -> Result<()> {
        let own = self.list(&self.paths.own_dir().join(account).join(STREAMS))?;
        // There may be a new stream of this name by now, which another server has made.
        let is_gone = |name: &&String| hidden_name(name) == hidden && !streams.contains(name);
        if let Some(stream) = own.iter().find(is_gone) {
            self.remove_own(account, stream)?;
        }
        Ok(self.disk.remove_tree(&self.streams_dir(account).join(hidden))?)
    }

    fn sweep_stream(&self, account: &str, stream: &str) -> Result<()> {
        let dir = self.streams_dir(account).join(stream);
        if self.is_unmade(&dir)? && is_missing(&self.stream_meta(account, stream))? {
            return self.remove_unmade(&dir).map(|_| ());
        }
        for consumer in self.list(&dir.join(CONSUMERS))? {
            let dir = dir.join(CONSUMERS).join(&consumer);
            if self.is_unmade(&dir)? && is_missing(&self.consumer_location(account, stream, &consumer).meta_pair())? {
                self.remove_unmade(&dir)?;
            }
        }
        let own = self.own_stream_dir(account, stream).join(OWN_CONSUMERS);
        for name in self.list(&own)? {
            let Some(consumer) = name.strip_suffix(REMOVED_CONSUMER) else { continue };
            if !self.disk.exists(&dir.join(CONSUMERS).join(consumer))? {
                FileConsumerStore::remove(&self.consumer_location(account, stream, consumer))?;
            }
            self.disk.remove_tree(&own.join(name))?;
        }
        Ok(())
    }

    /// See [`is_unmade`].
    pub(super) fn is_unmade(&self, dir: &Path) -> Result<bool> {
        Ok(is_unmade(&*self.disk, dir)?)
    }

    /// Removes the directory of a stream or consumer that was never made; whether it was one. A link to another place stays, and
    /// is empty then.
    pub(super) fn remove_unmade(&self, dir: &Path) -> Result<bool> {
        if !self.is_unmade(dir)? {
            return Ok(false);
        }
        let entries = self.disk.list(dir)?;
        let (half_named, others): (Vec<_>, Vec<_>) =
            entries.iter().partition(|entry| is_half_named(&entry.name, &entries));
        // First, because without the staging file beside it, it would look like damaged metadata.
        for entry in half_named {
            self.disk.remove_file(&dir.join(&entry.name))?;
            self.disk.sync_dir(dir)?;
        }
        for entry in others {
            let path = dir.join(&entry.name);
            if entry.is_dir { self.disk.remove_tree(&path)? } else { self.disk.remove_file(&path)? }
        }
        match self.disk.remove_dir(dir) {
            Err(error) if error.source.kind() == ErrorKind::NotADirectory => {}
            removed => removed?,
        }
        dir.parent().map_or(Ok(()), |parent| self.disk.sync_dir(parent))?;
        Ok(true)
    }
}

/// Whether there is no metadata, and no second copy of any.
fn is_missing(pair: &MetaPair) -> Result<bool> {
    Ok(matches!(pair.read()?, Err(MetaProblem::Missing { .. })))
}
