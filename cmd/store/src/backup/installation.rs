//! The list of the accounts and streams in the backup of an installation. It is written last.

use std::fs::File;
use std::path::{Path, PathBuf};

use cmd_base::error::{CommandError, CommandErrorKind};
use serde::{Deserialize, Serialize};

use super::directory::{is_file_name, write_json};

/// The manifest, beside the directories of the accounts.
pub const FILE: &str = "nats-rs-installation.json";
pub const SCHEMA_VERSION: u32 = 1;

#[derive(Debug, Serialize, Deserialize)]
pub struct Manifest {
    pub schema_version: u32,
    pub created: String,
    pub accounts: Vec<Account>,
    /// In the order in which they were backed up.
    pub streams: Vec<Stream>,
    /// What the backup lacks, each with the reason.
    pub missing: Vec<String>,
    /// Whether the streams were compared with the list of the system account.
    pub is_coverage_checked: bool,
}

/// An account in one JetStream domain.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Account {
    /// The name of its context, and of its directory in the backup.
    pub directory: String,
    /// Its name or public key; `None` if its user may not request that.
    pub id: Option<String>,
    /// Its name for people.
    pub name: String,
    pub domain: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Stream {
    /// See [`Account::directory`].
    pub directory: String,
    pub name: String,
    pub messages: u64,
    pub last_seq: u64,
    pub consumers: u64,
    /// The streams of other accounts and domains that were sourcing it. Only a login of the system account finds them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub readers: Vec<String>,
}

impl Stream {
    pub fn path(&self, root: &Path) -> PathBuf {
        root.join(&self.directory).join(&self.name)
    }
}

/// Returns the directories of the streams that a manifest names, below `root`; `None` if it is not valid.
pub fn manifest_paths(text: &[u8], root: &Path) -> Option<Vec<PathBuf>> {
    Some(Manifest::decode(text).ok()?.streams.iter().map(|stream| stream.path(root)).collect())
}

/// Fails for the backup of an installation, which a single login cannot restore.
pub fn refuse_without_contexts(root: &Path) -> Result<(), CommandError> {
    if !root.join(FILE).exists() {
        return Ok(());
    }
    let contexts: Vec<String> = Manifest::read(root)?.accounts.into_iter().map(|it| it.directory).collect();
    Err(CommandError::usage(format!("{} is the backup of a whole installation", root.display()))
        .hint(format!("name one context for each account, such as --contexts {}", contexts.join(","))))
}

impl Manifest {
    pub fn read(root: &Path) -> Result<Self, CommandError> {
        let path = root.join(FILE);
        let text = std::fs::read(&path).map_err(|error| {
            CommandError::unreadable(&path, &error)
                .hint("'backup create --contexts' writes this file when it ends")
                .hint("restore the directory of a single account with --all instead of --contexts")
        })?;
        Self::decode(&text).map_err(|reason| {
            CommandError::message(CommandErrorKind::Failed, format!("{} is not valid: {reason}", path.display()))
        })
    }

    fn decode(text: &[u8]) -> Result<Self, String> {
        let manifest: Self = serde_json::from_slice(text).map_err(|error| error.to_string())?;
        if manifest.schema_version != SCHEMA_VERSION {
            return Err(format!("this build does not know its version {}", manifest.schema_version));
        }
        for Stream { directory, name, .. } in &manifest.streams {
            let has_account = manifest.accounts.iter().any(|account| account.directory == *directory);
            if !(has_account && is_file_name(directory) && is_file_name(name)) {
                return Err(format!("{name:?} in {directory:?} is not a stream of one of its accounts"));
            }
        }
        Ok(manifest)
    }

    pub fn write(&self, root: &Path) -> std::io::Result<()> {
        let partial = root.join(FILE).with_added_extension("partial");
        write_json(&partial, self)?;
        std::fs::rename(partial, root.join(FILE))?;
        File::open(root)?.sync_all()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"{"schema_version":1,"created":"","missing":[],"is_coverage_checked":true,
        "accounts":[{"directory":"app","id":"APP","name":"APP","domain":""}],
        "streams":[{"directory":"app","name":"ORDERS","messages":1,"last_seq":1,"consumers":0}]}"#;

    #[test]
    fn a_manifest_names_no_path_outside_the_backup() {
        assert_eq!(
            Manifest::decode(TEXT.as_bytes()).unwrap().streams[0].path(Path::new("b")),
            Path::new("b/app/ORDERS")
        );
        for name in ["app", "ORDERS"] {
            for path in ["", ".", "..", "/x", "../x", "x/"] {
                assert!(Manifest::decode(TEXT.replace(name, path).as_bytes()).is_err(), "{name}: {path}");
            }
        }
    }
}
