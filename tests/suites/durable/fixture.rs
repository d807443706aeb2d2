//! Stores that nats-server or an earlier nats-rs wrote, in their own directory.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

/// A store and what its server reported of it.
pub struct Fixture {
    folder: TempDir,
    truth: Value,
}

impl Fixture {
    pub fn unpack(name: &str) -> Self {
        let from: PathBuf = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(name);
        let folder = tempfile::tempdir().expect("a folder");
        let status = Command::new("tar")
            .args(["-xzf".as_ref(), from.join("store.tar.gz").as_os_str(), "-C".as_ref(), folder.path().as_os_str()])
            .status();
        assert!(status.expect("tar is installed").success(), "{name} can be unpacked");
        let truth = Command::new("gzip").args(["-dc".as_ref(), from.join("truth.json.gz").as_os_str()]).output();
        let truth = serde_json::from_slice(&truth.expect("gzip is installed").stdout).expect("JSON");
        Self { folder, truth }
    }

    /// What to configure as `store_dir`.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// What its server reported before it ended.
    pub fn truth(&self) -> &Value {
        &self.truth
    }

    /// Returns the content of the block `jetstream` for a server on this store, or on its part in a cluster.
    pub fn settings(&self, store_dir: &Path) -> String {
        let mut settings = format!("store_dir: \"{}\"", store_dir.display());
        if let Some(encryption) = self.truth["encryption"].as_object() {
            settings += &format!(", cipher: {}, key: {}", encryption["cipher"], encryption["key"]);
        }
        if !self.truth["deleted"].is_null() {
            // 100 years, counted from the deletion.
            settings += ", keep_deleted: 876000h";
        }
        settings
    }

    /// All streams, with what was said of them.
    pub fn all_streams(&self) -> &serde_json::Map<String, Value> {
        self.truth["streams"].as_object().expect("an object")
    }

    /// The streams that are kept in files, with what was said of them. Those with an age are left out: it has passed.
    pub fn streams(&self) -> Vec<(String, Value)> {
        let streams = self.all_streams().iter();
        let wanted = streams.filter(|(_, truth)| {
            let config = &truth["config"];
            let is_aging = config["max_age"].as_u64().unwrap_or(0) > 0 || config["allow_msg_ttl"] == true;
            let follows = !config["mirror"].is_null() || !config["sources"].is_null();
            config["storage"] != "memory" && !is_aging && !follows
        });
        wanted.map(|(name, truth)| (name.clone(), truth.clone())).collect()
    }
}
