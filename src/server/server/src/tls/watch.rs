//! Decides when the files of a `tls` block have changed and should be read again.
//!
//! It polls by path and follows symbolic links, so it also sees a link that is swapped anywhere in the path, as Kubernetes
//! does with the volume of a secret.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;

use options::TlsOptions;

/// Polls between two attempts with files that were rejected. The cause may pass: an OCSP responder returns, or a certificate
/// becomes valid.
const RETRY_POLLS: u64 = 30;

/// What distinguishes two versions of a file. The time of the last change also moves with the owner and the mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Version {
    device: u64,
    inode: u64,
    bytes: u64,
    changed: (i64, i64),
}

impl Version {
    /// `None` if the file is missing, or is something like a pipe, which can be read only once.
    fn of(path: &str) -> Option<Self> {
        let file = std::fs::metadata(path).ok().filter(std::fs::Metadata::is_file)?;
        Some(Self {
            device: file.dev(),
            inode: file.ino(),
            bytes: file.len(),
            changed: (file.ctime(), file.ctime_nsec()),
        })
    }
}

/// The files of one block, in the versions that are in use.
#[derive(Debug)]
pub(super) struct LoadedFiles(BTreeMap<String, Option<Version>>);

impl LoadedFiles {
    /// Notes the versions. If a file changes between this call and its reading, it is only read once more.
    pub(super) fn before_reading(block: &TlsOptions) -> Self {
        let pairs = block.certificates.iter().flat_map(|pair| [&pair.cert_file, &pair.key_file]);
        Self(pairs.chain(&block.verification.ca_file).map(|path| (path.clone(), Version::of(path))).collect())
    }
}

/// Files of one block that should be read again.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Due {
    /// The paths of those that have changed, for the log.
    pub(super) paths: String,
    /// These versions were rejected before.
    pub(super) is_retry: bool,
}

/// The latest version of each file, and the number of polls since it appeared.
#[derive(Debug, Default)]
pub(super) struct FileWatch(BTreeMap<String, (Option<Version>, u64)>);

impl FileWatch {
    /// Looks at the files of these blocks, and forgets all others.
    pub(super) fn poll<'a>(&mut self, blocks: impl Iterator<Item = &'a LoadedFiles>) {
        let before = std::mem::take(&mut self.0);
        for path in blocks.flat_map(|files| files.0.keys()) {
            self.0.entry(path.clone()).or_insert_with(|| {
                let version = Version::of(path);
                let unchanged = before.get(path).filter(|(earlier, _)| *earlier == version);
                (version, unchanged.map_or(0, |(_, polls)| polls + 1))
            });
        }
    }

    /// Returns the changed files of a block, if it is time to read them.
    ///
    /// They must be the same in two polls. A writer may be between the certificate and the key, or in the middle of a chain or
    /// a bundle, whose first part would be valid by itself.
    pub(super) fn due(&self, files: &LoadedFiles) -> Option<Due> {
        let changed = files.0.iter().filter_map(|(path, loaded)| {
            self.0.get(path).filter(|(version, _)| version != loaded).map(|(_, polls)| (path.as_str(), *polls))
        });
        let (paths, polls): (Vec<_>, Vec<_>) = changed.unzip();
        let polls = polls.into_iter().min()?;
        (polls % RETRY_POLLS == 1).then(|| Due { paths: paths.join(", "), is_retry: polls > 1 })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_file_is_due_when_it_has_settled_and_again_while_it_is_not_loaded() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("ca.pem").to_string_lossy().into_owned();
        std::fs::write(&path, "a").unwrap();
        let mut block = TlsOptions::default();
        block.verification.ca_file = Some(path.clone());
        let (files, mut watch) = (LoadedFiles::before_reading(&block), FileWatch::default());
        let mut poll = || {
            // Blocks may share a file.
            watch.poll([&files, &files].into_iter());
            watch.due(&files)
        };
        assert_eq!([poll(), poll(), poll()], [None, None, None]);
        for text in ["ab", "abc"] {
            std::fs::write(&path, text).unwrap();
            assert_eq!(poll(), None, "the writer may not have finished");
        }
        assert_eq!(poll(), Some(Due { paths: path.clone(), is_retry: false }));
        let later: Vec<_> = (0..RETRY_POLLS).filter_map(|_| poll()).collect();
        assert_eq!(later, [Due { paths: path, is_retry: true }]);
    }
}
