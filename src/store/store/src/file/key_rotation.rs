//! Wrapping the keys of a stream with the current key of the server.

use store_scan::quarantine::key_files;

use super::backing::{FileBacking, KEY_FILE_LEN_MAX};
use crate::error::{Error, Result};

const META_KEY: &str = "meta.key";

impl FileBacking {
    /// Rotates the keys if a previous one is configured.
    pub(super) fn leave_previous_key(&self) -> Result<()> {
        if self.location.keys.as_ref().is_none_or(|keys| keys.previous.is_none()) {
            return Ok(());
        }
        match self.rotate_keys() {
            // The previous key opens the rest at the next start, too.
            Err(error) if error.is_disk_full() => Ok(()),
            rotated => rotated.map(|_| ()),
        }
    }

    /// Seals the key files that only the previous key opens with the current key. Each is replaced in one step, so a
    /// crash leaves it readable with one of the two. Blocks and their own keys stay as they are. Returns how many files
    /// were written.
    pub(super) fn rotate_keys(&self) -> Result<u64> {
        let Some(keys) = &self.location.keys else { return Ok(0) };
        let blocks = self.list_blocks()?.into_iter().map(|number| (self.key_path(number), self.key_context(number)));
        // A repair may need the blocks in the quarantine.
        let kept = key_files(self.files())?.into_iter().map(|(number, path)| (path, self.key_context(number)));
        let mut written = 0;
        for (path, context) in blocks.chain(kept).chain([(self.location.dir.join(META_KEY), self.stream().to_owned())])
        {
            let file = match self.disk().read_past_damage(&path, KEY_FILE_LEN_MAX) {
                Ok(file) => file,
                Err(error) if error.is_not_found() || error.source.kind() == std::io::ErrorKind::FileTooLarge => {
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
            match keys.rewrap(&context, &file) {
                Ok(Some(rewrapped)) => {
                    self.disk().replace(&path, &rewrapped)?;
                    written += 1;
                }
                // A file that neither key opens stays as it is. Reading its block reports the error.
                Ok(None) | Err(Error::Key { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(written)
    }
}
