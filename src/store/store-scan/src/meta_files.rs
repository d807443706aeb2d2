//! [`MetaFiles`]: `meta.inf`, its checksum `meta.sum`, and the second copy that decides if the two do not fit each other.
//!
//! The copy holds the checksum of what follows (8 bytes), that of the `meta.inf` that it takes the place of (8 bytes,
//! zeros for none), and the bytes of `meta.inf`. That of `meta.key` is a file of its own, see [`crate::key_copy`].

use std::io::ErrorKind;
use std::path::Path;

use disk::{Disk, Result};
use store_format::checksum::{CHECKSUM_LEN, Checksum, Hasher};
use store_format::meta::{checksum_text, is_sum, sum_fits};

use crate::paths::{META, SUM};

/// Far more than any configuration takes; longer files are none.
pub const META_LEN_MAX: u64 = 16 << 20;

/// Why metadata cannot be used. The files are as they were.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetaProblem {
    /// A file is missing.
    #[error("{file} is missing")]
    Missing { file: &'static str },
    /// The disk fails, or something else is in the place of a file.
    #[error("it can't be read: {reason}")]
    Unreadable { reason: String },
    /// `meta.sum` does not fit `meta.inf`, and there is no second copy that would show which is right.
    #[error("meta.sum does not fit meta.inf")]
    Mismatch,
    /// There is a `meta.key`, so that the store is encrypted, and no key is configured.
    #[error("it is encrypted, and no key is configured")]
    NoKey,
    /// The configured keys do not open `meta.key`.
    #[error("meta.key cannot be opened with the configured key")]
    Key,
    /// The sealed bytes do not open with the key in `meta.key`.
    #[error("meta.inf does not decrypt")]
    Sealed,
}

/// The metadata files of one stream or consumer.
#[derive(Clone, Copy, Debug)]
pub struct MetaFiles<'a> {
    pub disk: &'a dyn Disk,
    /// The directory with `meta.inf`.
    pub dir: &'a Path,
    /// The second copy.
    pub copy: &'a Path,
    /// Keyed with `STREAM` or `STREAM/CONSUMER`.
    pub hasher: Hasher,
}

/// The bytes that `meta.inf` should have.
#[derive(Debug)]
pub struct MetaBytes {
    pub inf: Vec<u8>,
    /// Whether the files are damaged or missing, so that the second copy was read.
    pub is_from_copy: bool,
}

/// What the second copy says.
pub struct SecondCopy {
    pub inf: Vec<u8>,
    /// The checksum of `meta.inf` before it.
    pub follows: Checksum,
}

impl MetaFiles<'_> {
    pub fn read_file(&self, path: &Path, len_max: u64) -> Result<Option<Vec<u8>>> {
        match self.disk.read_past_damage(path, len_max) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.is_not_found() => Ok(None),
            // A file that is longer than any fits nothing.
            Err(error) if error.source.kind() == ErrorKind::FileTooLarge => Ok(Some(Vec::new())),
            Err(error) => Err(error),
        }
    }

    /// The checksum of `meta.inf` as it is on disk.
    pub fn checksum(&self) -> Result<Option<Checksum>> {
        let bytes = self.read_file(&self.dir.join(META), META_LEN_MAX)?;
        Ok(bytes.map(|bytes| self.hasher.checksum(&[&bytes])))
    }

    /// The checksum that `meta.inf` has once a server has repaired it.
    pub fn checksum_if_repaired(&self, is_sealed: impl Fn(&[u8]) -> bool) -> Result<Option<Checksum>> {
        self.read_fitting(is_sealed)?
            .map_or_else(|_| self.checksum(), |found| Ok(Some(self.hasher.checksum(&[&found.inf]))))
    }

    /// The bytes of `meta.inf` if its checksum fits, else those of the second copy if it fits either of the two.
    /// `is_sealed` returns whether the key of an encrypted store opens some bytes.
    pub fn read_fitting(
        &self,
        is_sealed: impl Fn(&[u8]) -> bool,
    ) -> Result<std::result::Result<MetaBytes, MetaProblem>> {
        let inf = self.read_file(&self.dir.join(META), META_LEN_MAX)?;
        let sum = self.read_file(&self.dir.join(SUM), META_LEN_MAX)?;
        if let (Some(inf), Some(sum)) = (&inf, &sum)
            && sum_fits(&self.hasher, inf, sum)
        {
            return Ok(Ok(MetaBytes { inf: inf.clone(), is_from_copy: false }));
        }
        let problem = match (&inf, &sum) {
            (None, _) => MetaProblem::Missing { file: META },
            (Some(_), None) => MetaProblem::Missing { file: SUM },
            (Some(_), Some(_)) => MetaProblem::Mismatch,
        };
        let Some(copy) = self.read_copy()? else { return Ok(Err(problem)) };
        let is_known = |sum: Checksum| sum == self.hasher.checksum(&[&copy.inf]) || sum == copy.follows;
        let fits_inf = inf.as_ref().is_some_and(|inf| is_known(self.hasher.checksum(&[inf])));
        let fits_sum = sum.as_ref().is_some_and(|sum| {
            sum_fits(&self.hasher, &copy.inf, sum) || checksum_text(copy.follows).as_bytes() == sum.as_slice()
        });
        // One of the two has to vouch for the copy, unless a power cut has left nothing of either.
        let is_lost = !sum.is_some_and(|sum| is_sum(&sum)) && !inf.is_some_and(|inf| is_json(&inf) || is_sealed(&inf));
        if fits_inf || fits_sum || is_lost {
            Ok(Ok(MetaBytes { inf: copy.inf, is_from_copy: true }))
        } else {
            Ok(Err(problem))
        }
    }

    pub fn read_copy(&self) -> Result<Option<SecondCopy>> {
        let Some(file) = self.read_file(self.copy, META_LEN_MAX)? else { return Ok(None) };
        let whole =
            file.split_first_chunk::<CHECKSUM_LEN>().filter(|(sum, rest)| self.hasher.checksum(&[rest]) == **sum);
        let parts = whole.and_then(|(_, rest)| rest.split_first_chunk::<CHECKSUM_LEN>());
        Ok(parts.map(|(follows, inf)| SecondCopy { inf: inf.to_vec(), follows: *follows }))
    }
}

pub fn is_json(bytes: &[u8]) -> bool {
    bytes.trim_ascii_start().starts_with(b"{") && serde_json::from_slice::<serde::de::IgnoredAny>(bytes).is_ok()
}
