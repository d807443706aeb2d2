//! Random damage to a file.

use std::fs;
use std::path::Path;

use crate::{Error, Random, Result};

/// Flips a bit of a file, zeroes a page, cuts the file or removes it. Returns what was done.
///
/// # Errors
/// [`Error::Io`] if the file cannot be read or changed.
pub fn damage_file(path: &Path, random: &mut Random) -> Result<&'static str> {
    let failed = || Error::io(format!("damaging {}", path.display()));
    let mut bytes = fs::read(path).map_err(failed())?;
    let at = random.below(bytes.len().max(1) as u64) as usize;
    let what = match (random.below(4), bytes.get_mut(at..).unwrap_or_default()) {
        (0, [byte, ..]) => {
            *byte ^= 1 << random.below(8);
            "a bit flipped"
        }
        (1, rest) => {
            rest.iter_mut().take(4096).for_each(|byte| *byte = 0);
            "a page zeroed"
        }
        (2, _) => {
            bytes.truncate(at);
            "cut"
        }
        _ => return fs::remove_file(path).map(|()| "removed").map_err(failed()),
    };
    fs::write(path, bytes).map(|()| what).map_err(failed())
}
