//! The directory of a replica, whose metadata follows from its snapshot or its leader.

use store_scan::key_copy::STREAM_KEY;
use store_scan::paths::{MSGS, QUARANTINE};

use super::{StoreDirectory, check_name};
use crate::error::Result;
use crate::meta_pair::create_dir_durably;
use crate::snapshot_write::SNAPSHOT;

impl StoreDirectory {
    /// Makes a replica's directory exist with this metadata, whatever is missing or damaged. With `replaces_key`, a key that cannot be
    /// opened moves to the quarantine. Writes nothing if all is as it should be.
    ///
    /// # Errors
    /// [`crate::Error::BadName`]; [`crate::Error::Key`]; the disk fails or is full.
    pub fn mend_stream(&self, account: &str, stream: &str, meta: &[u8], replaces_key: bool) -> Result<()> {
        check_name(account)?;
        check_name(stream)?;
        let pair = self.stream_meta(account, stream);
        let own = self.own_stream_dir(account, stream);
        self.create_account_dirs(account)?;
        create_dir_durably(&*self.disk, &pair.dir.join(MSGS))?;
        match pair.read()? {
            Ok(found) if found.json == meta && !found.is_restored && found.is_plain == self.keys.is_none() => {
                return pair.keep_copy();
            }
            Ok(_) => {}
            Err(_) if !replaces_key || pair.has_usable_key()? => {}
            Err(_) => {
                create_dir_durably(&*self.disk, &own.join(QUARANTINE))?;
                let key = pair.dir.join("meta.key");
                let bytes = self.disk.read_past_damage(&key, u64::MAX)?;
                self.disk.replace(&own.join(QUARANTINE).join(STREAM_KEY), &bytes)?;
                self.disk.remove_file(&key)?;
            }
        }
        pair.write(meta).map(|_| ())
    }

    /// Whether a stream has a block with bytes, or a consumer.
    pub fn has_contents(&self, account: &str, stream: &str) -> Result<bool> {
        let dir = self.streams_dir(account).join(stream);
        let blocks = match self.disk.list(&dir.join(MSGS)) {
            Err(error) if error.is_not_found() => Vec::new(),
            entries => entries?,
        };
        for entry in blocks.iter().filter(|entry| entry.name.ends_with(".blk")) {
            match self.disk.metadata(&dir.join(MSGS).join(&entry.name)) {
                Ok(found) if found.len > 0 => return Ok(true),
                Err(error) if !error.is_not_found() => return Err(error.into()),
                Ok(_) | Err(_) => {}
            }
        }
        Ok(!self.list(&dir.join(super::CONSUMERS))?.is_empty())
    }

    /// Removes a stream's snapshot, durably. Its files are those of a stream with one replica from then on.
    pub fn remove_snapshot(&self, account: &str, stream: &str) -> Result<()> {
        let own = self.own_stream_dir(account, stream);
        match self.disk.remove_file(&own.join(SNAPSHOT)) {
            Err(error) if error.is_not_found() => Ok(()),
            removed => Ok(removed.and_then(|()| self.disk.sync_dir(&own))?),
        }
    }
}
